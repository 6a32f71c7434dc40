//! Shows the reason for a problem as one sentence, with one action. Technical details are folded.

use crate::page::buttons::PageButton;
use crate::page::frame::PageFrame;
use crate::page::prose;
use dynflare_messages::explanation::Explanation;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_report::words::capitalize;
use maud::{Html, html};

impl PageFrame {
    /// The cause, the advice, the button and the details. `fallback` applies if the hint has no
    /// action.
    pub fn explanation(&self, explanation: &Explanation, fallback: Option<&HintAction>) -> Html {
        html! { (paragraph(main_sentence(explanation))) (self.solution(explanation, fallback)) }
    }

    /// The same without the cause, which the caller has shown.
    pub(super) fn solution(
        &self,
        explanation: &Explanation,
        fallback: Option<&HintAction>,
    ) -> Html {
        let Explanation { cause, hint, .. } = explanation;
        let hint = hint.clone().unwrap_or_default();
        let full_cause = if main_sentence(explanation) == cause { "" } else { cause };

        html! {
            (self.steps(&hint, fallback))
            (details(&[full_cause, hint.details()]))
        }
    }

    /// A hint with its button. A user who gets no button reads the command instead.
    pub fn advice(&self, hint: &Hint) -> Html {
        html! { (self.steps(hint, None)) (details(&[hint.details()])) }
    }

    /// The same for a note after a success. Its button must not look like the next step.
    pub fn optional_advice(&self, hint: &Hint) -> Html {
        match hint.action().and_then(PageButton::of) {
            Some(button) if self.offers(&button) => html! {
                (paragraph(hint.advice()))
                (self.secondary_buttons(&[button]))
                (details(&[hint.details()]))
            },
            _ => self.advice(hint),
        }
    }

    fn steps(&self, hint: &Hint, fallback: Option<&HintAction>) -> Html {
        match hint.action().or(fallback).and_then(PageButton::of) {
            Some(button) if self.offers(&button) => {
                html! { (paragraph(hint.advice())) (self.buttons(&[button])) }
            }
            _ => paragraph(hint.steps()),
        }
    }
}

/// The cause without technical details.
pub(super) fn main_sentence(explanation: &Explanation) -> &str {
    explanation.short_cause.as_ref().unwrap_or(&explanation.cause)
}

/// Folds these sentences away, unless all are empty.
fn details(sentences: &[&str]) -> Html {
    html! {
        @if sentences.iter().any(|sentence| !sentence.is_empty()) {
            details { summary { "Details" } @for sentence in sentences { (paragraph(sentence)) } }
        }
    }
}

/// A sentence of a message as a paragraph, unless it is empty.
pub fn paragraph(sentence: &str) -> Html {
    html! { @if !sentence.is_empty() { p { (prose(&capitalize(sentence))) } } }
}
