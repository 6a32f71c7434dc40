//! The fields for the other hostnames of a zone, and for the proxy of new hostnames.

use crate::earlier_input::marker;
use crate::form::FormData;
use crate::layout::{self, FormPage, question_choice};
use dynflare_core::name::DomainName;
use dynflare_edit::add::questions::{
    AddAnswers, AddQuestions, FOLLOW_WARNING, OfferedName, PROXY_EXPLANATION, ProxyQuestion,
};
use dynflare_edit::prepared::PreparedEdit;
use dynflare_net::text::idn::to_unicode;
use dynflare_web_pages::page::{GUIDED_FIELD, hidden, prose};
use maud::{Html, html};

/// The checkbox that adds an offered hostname. Its value is that hostname.
const OFFERED_FIELD: &str = "also";

/// The submit buttons of an offer without a default. Without this field, the checkboxes count.
const SELECTION_FIELD: &str = "update";
const ALL_OFFERED: &str = "all";
const FUTURE_SITES: &str = "future";
const ONLY_TICKED: &str = "ticked";
const NONE_OFFERED: &str = "none";

/// The checkbox that turns on the proxy. Its value is the new hostname.
const PROXY_FIELD: &str = "use_proxy";

/// The values and the labels of the radio buttons that replace it if there is no default.
const PROXY_CHOICES: [(&str, &str); 2] = [("true", "Use the proxy"), ("false", "Bypass the proxy")];

/// The warnings of a change, and its questions if it adds hostnames.
pub(super) fn render(
    edit: &PreparedEdit,
    questions: Option<&AddQuestions>,
    page: &FormPage,
) -> Html {
    html! {
        (warnings(edit))
        (hidden(GUIDED_FIELD, "true"))
        (question_fields(questions, page))
    }
}

/// Why a change concerns other hostnames than the typed ones. This comes first on a page.
pub(super) fn explanations(edit: &PreparedEdit) -> Html {
    html! { @for explanation in &edit.explanations { (layout::note(explanation)) } }
}

/// The button with this label, unless the user must decide about an offer. The Enter key presses
/// the first button, so that one only takes the hostnames that the user sees ticked, and
/// [needs at least one](lacks_answer).
pub(super) fn submit_buttons(
    questions: Option<&AddQuestions>,
    label: &str,
    page: &FormPage,
) -> Html {
    let Some(questions) = questions.filter(|one| !one.offered.is_empty()) else {
        return html! { button.primary { (label) } };
    };

    let is_open = questions.offer_default.is_none() && !has_declined_all(questions, page);
    html! {
        @if is_open {
            button.primary name=(SELECTION_FIELD) value=(ONLY_TICKED) { "Update the ticked ones" }
            button.secondary name=(SELECTION_FIELD) value=(ALL_OFFERED) { "Update all" }
            button.secondary name=(SELECTION_FIELD) value=(NONE_OFFERED) { "None of them" }
        } @else {
            button.primary { (label) }
        }
        @if questions.offers_following {
            button.secondary name=(SELECTION_FIELD) value=(FUTURE_SITES) {
                "Update all, and future sites too"
            }
        }
    }
}

fn has_declined_all(questions: &AddQuestions, page: &FormPage) -> bool {
    let is_declined = |offered| earlier_selection(offered, page) == Some(false);
    questions.offered.iter().all(is_declined) && !has_ticked_nothing(questions, page)
}

/// Whether the latest answer to the offer was incomplete.
fn has_ticked_nothing(questions: &AddQuestions, page: &FormPage) -> bool {
    page.earlier.answer_to(SELECTION_FIELD).is_some_and(|form| lacks_selection(questions, form))
}

/// Whether the user has accepted an offered hostname. `None` if they have not seen it.
fn earlier_selection(offered: &OfferedName, page: &FormPage) -> Option<bool> {
    let form = page.earlier.answer_to(&subject(OFFERED_FIELD, offered.name()))?;
    Some(is_selected(offered.name(), form))
}

/// Identifies the choice about one hostname in all questions of a task.
fn subject(field: &str, name: &DomainName) -> String {
    format!("{field} {name}")
}

/// Whether a question without a default is still open, so that the form must be shown again.
pub(super) fn lacks_answer(questions: &AddQuestions, form: &FormData) -> bool {
    lacks_selection(questions, form) || lacks_proxy_choice(questions, form)
}

fn lacks_proxy_choice(questions: &AddQuestions, form: &FormData) -> bool {
    questions.proxies.iter().any(|question| uses_proxy(question, form).is_none())
}

/// The answer to a question about the proxy, if the form has one.
fn uses_proxy(question: &ProxyQuestion, form: &FormData) -> Option<bool> {
    if question.has_default() {
        return Some(form.has_value(PROXY_FIELD, question.name.as_str()));
    }
    form.text(&proxy_choice_field(question)).parse().ok()
}

/// The latest form with this question. One with a default differs from one without.
fn earlier_proxy_answer<'p>(question: &ProxyQuestion, page: &'p FormPage) -> Option<&'p FormData> {
    page.earlier.answer_to(&proxy_subject(question))
}

fn proxy_subject(question: &ProxyQuestion) -> String {
    if question.has_default() {
        subject(PROXY_FIELD, &question.name)
    } else {
        proxy_choice_field(question)
    }
}

fn proxy_choice_field(question: &ProxyQuestion) -> String {
    format!("{PROXY_FIELD}.{}", question.name)
}

/// Whether the user has chosen the ticked hostnames, but has ticked none. That is usually an Enter
/// meant for another question, which would leave every site behind, so the form is shown again.
fn lacks_selection(questions: &AddQuestions, form: &FormData) -> bool {
    !questions.offered.is_empty()
        && form.has_value(SELECTION_FIELD, ONLY_TICKED)
        && read_answers(questions, form).selected.is_empty()
}

fn is_selected(name: &DomainName, form: &FormData) -> bool {
    match form.text(SELECTION_FIELD) {
        ALL_OFFERED | FUTURE_SITES => true,
        NONE_OFFERED => false,
        _ => form.has_value(OFFERED_FIELD, name.as_str()),
    }
}

/// The offered hostnames that a submitted form accepts.
pub(super) fn accepted_names(questions: &AddQuestions, form: &FormData) -> Vec<OfferedName> {
    questions.offered.iter().filter(|offered| is_selected(offered.name(), form)).cloned().collect()
}

/// The answers in a submitted form.
pub(super) fn read_answers(questions: &AddQuestions, form: &FormData) -> AddAnswers {
    let lets_future_sites_follow = form.text(SELECTION_FIELD) == FUTURE_SITES;
    let mut answers = AddAnswers { lets_future_sites_follow, ..AddAnswers::default() };
    for name in questions.offered.iter().map(OfferedName::name) {
        if is_selected(name, form) {
            answers.selected.insert(name.clone());
        }
    }
    for question in &questions.proxies {
        if uses_proxy(question, form) == Some(false) {
            answers.without_proxy.insert(question.name.clone());
        }
    }
    answers
}

pub(super) fn warnings(edit: &PreparedEdit) -> Html {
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

/// Each field has the user's latest answer, or else its default.
pub(super) fn question_fields(questions: Option<&AddQuestions>, page: &FormPage) -> Html {
    let Some(questions) = questions else { return html! {} };
    html! {
        @if !questions.proxies.is_empty() { (proxy_fields(questions, page)) }
        @if !questions.offered.is_empty() { (offered_fields(questions, page)) }
    }
}

fn proxy_fields(questions: &AddQuestions, page: &FormPage) -> Html {
    let was_left_open = |question| {
        earlier_proxy_answer(question, page)
            .is_some_and(|form| uses_proxy(question, form).is_none())
    };
    html! {
        @if questions.proxies.iter().any(was_left_open) {
            (answer_request(
                "proxy-choice",
                "a question about the proxy is still open",
                "Choose for each hostname below whether it uses the proxy.",
            ))
        }
        fieldset.hostnames {
            legend { "Cloudflare's proxy" }
            p.quiet { (PROXY_EXPLANATION) " Without it, your address becomes public." }
            @for proxy in &questions.proxies {
                @let name = proxy.name.as_str();
                @let form = earlier_proxy_answer(proxy, page);
                @let earlier = form.and_then(|form| uses_proxy(proxy, form));
                (marker(&proxy_subject(proxy), PROXY_FIELD))
                @if proxy.has_default() {
                    @let label = format!("Use the proxy for {}", to_unicode(name));
                    @let is_checked = earlier.unwrap_or(true);
                    (question_choice("checkbox", PROXY_FIELD, name, is_checked, &label))
                } @else {
                    @let field = proxy_choice_field(proxy);
                    @let answer = earlier.map(|is_on| is_on.to_string());
                    @for (value, text) in PROXY_CHOICES {
                        @let label = format!("{text} for {}", to_unicode(name));
                        @let is_checked = answer.as_deref() == Some(value);
                        (question_choice("radio", &field, value, is_checked, &label))
                    }
                }
                @for remark in proxy.remarks() { p.quiet { (remark) } }
            }
        }
    }
}

fn offered_fields(questions: &AddQuestions, page: &FormPage) -> Html {
    let is_ticked =
        |offered: &OfferedName| earlier_selection(offered, page).unwrap_or(offered.is_preselected);
    html! {
        (marker(SELECTION_FIELD, SELECTION_FIELD))
        @if has_ticked_nothing(questions, page) {
            (answer_request(
                "selection",
                "none of the hostnames below is ticked",
                "Tick the hostnames to update, or choose \"Update all\" or \"None of them\".",
            ))
        }
        fieldset.hostnames {
            legend { "Other hostnames to update" }
            p.quiet { (questions.offer_introduction()) }
            div.fields {
                @for offered in &questions.offered {
                    @let name = offered.name();
                    @let is_checked = is_ticked(offered);
                    (marker(&subject(OFFERED_FIELD, name), OFFERED_FIELD))
                    @let label = offered.label();
                    (question_choice("checkbox", OFFERED_FIELD, name.as_str(), is_checked, &label))
                }
            }
            @if questions.offers_following {
                p.quiet { "Dynflare can also update the sites that you create later. " (FOLLOW_WARNING) }
            }
        }
    }
}

/// It has the focus, so that the browser scrolls to the open question.
fn answer_request(id: &str, reason: &str, advice: &str) -> Html {
    html! {
        div.problem id=(id) role="alert" tabindex="-1" autofocus {
            p { strong { "Nothing was saved yet, because " (reason) } }
            p { (advice) }
        }
    }
}
