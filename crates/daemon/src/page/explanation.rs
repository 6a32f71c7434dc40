//! Shows the reason for a problem as one sentence, with one action. Technical details are folded.

use super::buttons::PageButton;
use super::frame::PageFrame;
use super::prose;
use dynflare_report::cause::Explanation;
use dynflare_report::hint::{Hint, HintAction};
use dynflare_report::words::capitalize;
use maud::{Markup, html};

impl PageFrame {
    /// The cause, the advice, the button and the details. `fallback` applies if the hint has no action.
    pub fn explanation(&self, explanation: &Explanation, fallback: Option<&HintAction>) -> Markup {
        let Explanation { cause, short_cause, hint } = explanation;
        let sentence = short_cause.as_ref().unwrap_or(cause);

        html! {
            (paragraph(sentence))
            (self.advice_or(&hint.clone().unwrap_or_default(), fallback))
            @if sentence != cause { details { summary { "Details" } (paragraph(cause)) } }
        }
    }

    /// A hint with its button. A user who gets no button reads the command instead.
    pub fn advice(&self, hint: &Hint) -> Markup {
        self.advice_or(hint, None)
    }

    fn advice_or(&self, hint: &Hint, fallback: Option<&HintAction>) -> Markup {
        match hint.action().or(fallback).and_then(PageButton::of) {
            Some(button) if self.is_for_owner() => {
                html! { (paragraph(hint.advice())) (self.buttons(&[button])) }
            }
            Some(_) | None => paragraph(hint),
        }
    }
}

/// A sentence of a message as a paragraph, unless it is empty.
pub fn paragraph(sentence: &str) -> Markup {
    html! { @if !sentence.is_empty() { p { (prose(&capitalize(sentence))) } } }
}
