//! The checkboxes for the other hostnames of a zone, and for the proxy of new hostnames.

use crate::form::FormData;
use crate::layout::{FormPage, choice};
use dynflare_daemon::page::{GUIDED_FIELD, PageRoute, hidden, prose};
use dynflare_edit::add::questions::{AddAnswers, AddQuestions, OfferedName, PROXY_EXPLANATION};
use dynflare_edit::prepared::PreparedEdit;
use dynflare_net::idn::to_unicode;
use maud::{Markup, html};

/// The checkbox that adds an offered hostname. Its value is that hostname.
const OFFERED_FIELD: &str = "also";

/// The radio buttons that an offer without a default needs. Without this field, the checkboxes
/// count.
const SELECTION_FIELD: &str = "update";
const ALL_OFFERED: &str = "all";
const ONLY_TICKED: &str = "ticked";

/// The checkbox that turns on the proxy. Its value is the new hostname.
const PROXY_FIELD: &str = "use_proxy";

/// The warnings of a change, and its questions if it adds hostnames.
pub fn render(edit: &PreparedEdit, questions: Option<&AddQuestions>, page: &FormPage) -> Markup {
    html! {
        (warnings(edit))
        (hidden(GUIDED_FIELD, "true"))
        @if let Some(questions) = questions { (question_fields(questions, page)) }
    }
}

/// The answers in a submitted form.
pub fn read_answers(questions: &AddQuestions, form: &FormData) -> AddAnswers {
    let takes_all = form.has_value(SELECTION_FIELD, ALL_OFFERED);

    let mut answers = AddAnswers::default();
    for name in questions.offered.iter().map(OfferedName::name) {
        if takes_all || form.has_value(OFFERED_FIELD, name.as_str()) {
            answers.selected.insert(name.clone());
        }
    }
    for name in questions.proxies.iter().map(|question| &question.name) {
        if !form.has_value(PROXY_FIELD, name.as_str()) {
            answers.without_proxy.insert(name.clone());
        }
    }
    answers
}

pub(super) fn warnings(edit: &PreparedEdit) -> Markup {
    html! {
        @for warning in &edit.warnings {
            p {
                strong { "Warning: " } (prose(&warning.sentence()))
                @if let Some(hint) = warning.hint() { "; " (prose(hint)) }
                "."
            }
        }
    }
}

fn question_fields(questions: &AddQuestions, page: &FormPage) -> Markup {
    // A form that is shown again keeps the user's answers.
    let answers = if page.is_submitted && page.frame.route != PageRoute::Add {
        read_answers(questions, &page.form)
    } else {
        questions.preselected_answers()
    };

    html! {
        @if !questions.proxies.is_empty() { (proxy_fields(questions, &answers)) }
        @if !questions.offered.is_empty() {
            (offered_fields(questions, &answers))
            @if questions.offer_default.is_none() { (selection_fields(&page.form)) }
        }
    }
}

fn proxy_fields(questions: &AddQuestions, answers: &AddAnswers) -> Markup {
    html! {
        fieldset.hostnames {
            legend { "Cloudflare's proxy" }
            p.quiet { (PROXY_EXPLANATION) " Without it, your address becomes public." }
            @for proxy in &questions.proxies {
                @let name = proxy.name.as_str();
                @let label = format!("Use the proxy for {}", to_unicode(name));
                @let is_checked = !answers.without_proxy.contains(&proxy.name);
                (choice("checkbox", PROXY_FIELD, name, is_checked, &label))
                @if let Some(warning) = proxy.certificate_warning() { p.quiet { (warning) } }
            }
        }
    }
}

fn offered_fields(questions: &AddQuestions, answers: &AddAnswers) -> Markup {
    html! {
        fieldset.hostnames {
            legend { "Other hostnames to update" }
            p.quiet { (questions.offer_introduction()) }
            div.fields {
                @for offered in &questions.offered {
                    @let name = offered.name();
                    @let is_checked = answers.selected.contains(name);
                    (choice("checkbox", OFFERED_FIELD, name.as_str(), is_checked, &offered.label()))
                }
            }
        }
    }
}

/// Neither button is selected at first, so the browser does not send the form without a decision.
fn selection_fields(form: &FormData) -> Markup {
    html! {
        fieldset.hostnames {
            legend { "Which of these should follow your IP address?" }
            @for (value, text) in
                [(ALL_OFFERED, "Update all"), (ONLY_TICKED, "Update only the ticked ones")]
            {
                label.choice {
                    input type="radio" name=(SELECTION_FIELD) value=(value) required
                        checked[form.has_value(SELECTION_FIELD, value)];
                    span { (text) }
                }
            }
        }
    }
}
