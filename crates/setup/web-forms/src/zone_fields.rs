//! The fields for the other hostnames of a zone, and for the proxy of new hostnames.

use crate::form::FormData;
use crate::layout::{self, EarlierTicks, FormPage, choice};
use dynflare_core::name::DomainName;
use dynflare_edit::add::questions::{
    AddAnswers, AddQuestions, FOLLOW_WARNING, OfferedName, PROXY_EXPLANATION, ProxyQuestion,
};
use dynflare_edit::prepared::PreparedEdit;
use dynflare_net::text::idn::to_unicode;
use dynflare_web_pages::page::{GUIDED_FIELD, PageRoute, hidden, prose};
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
        @if let Some(questions) = questions { (question_fields(questions, page)) }
    }
}

/// Why a change concerns other hostnames than the typed ones. This comes first on a page.
pub(super) fn explanations(edit: &PreparedEdit) -> Html {
    html! { @for explanation in &edit.explanations { (layout::note(explanation)) } }
}

/// The button with this label, unless the user must decide about an offer. The Enter key presses
/// the first button, so that one only takes the hostnames that the user sees ticked, and
/// [needs at least one](lacks_answer).
///
/// After an error, the ticks show what the user has decided, even if that is none of them.
pub fn submit_buttons(questions: Option<&AddQuestions>, label: &str, page: &FormPage) -> Html {
    let is_open = |questions: &AddQuestions| {
        let has_offer = !questions.offered.is_empty() && questions.offer_default.is_none();
        has_offer && !has_declined_all(questions, page)
    };
    html! {
        @if questions.is_some_and(is_open) {
            button.primary name=(SELECTION_FIELD) value=(ONLY_TICKED) { "Update the ticked ones" }
            button.secondary name=(SELECTION_FIELD) value=(ALL_OFFERED) { "Update all" }
            button.secondary name=(SELECTION_FIELD) value=(NONE_OFFERED) { "None of them" }
        } @else {
            button.primary { (label) }
        }
        @if questions.is_some_and(|one| !one.offered.is_empty() && one.offers_following) {
            button.secondary name=(SELECTION_FIELD) value=(FUTURE_SITES) {
                "Update all, and future sites too"
            }
        }
    }
}

fn has_declined_all(questions: &AddQuestions, page: &FormPage) -> bool {
    let is_declined = |offered: &OfferedName| {
        page.earlier_ticks.get(OFFERED_FIELD, offered.name().as_str()) == Some(false)
    };
    if is_shown_again(page) {
        page.form.text(SELECTION_FIELD) == NONE_OFFERED
    } else {
        questions.offered.iter().all(is_declined)
    }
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

/// What the user has chosen before this form is shown.
fn earlier_proxy_choice(question: &ProxyQuestion, page: &FormPage) -> Option<bool> {
    if is_shown_again(page) {
        return uses_proxy(question, &page.form);
    }
    page.earlier_ticks.get(PROXY_FIELD, question.name.as_str())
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

/// Whether the request has the user's answers to the form that is now shown again.
pub(super) fn is_shown_again(page: &FormPage) -> bool {
    page.is_submitted && page.frame.route != PageRoute::Add
}

/// The answers in a submitted form.
pub(super) fn read_answers(questions: &AddQuestions, form: &FormData) -> AddAnswers {
    let is_selected = |name: &DomainName| match form.text(SELECTION_FIELD) {
        ALL_OFFERED | FUTURE_SITES => true,
        NONE_OFFERED => false,
        _ => form.has_value(OFFERED_FIELD, name.as_str()),
    };

    let lets_future_sites_follow = form.text(SELECTION_FIELD) == FUTURE_SITES;
    let mut answers = AddAnswers { lets_future_sites_follow, ..AddAnswers::default() };
    for name in questions.offered.iter().map(OfferedName::name) {
        if is_selected(name) {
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

/// Notes the answers in a submitted form, in case the change fails.
pub(super) fn note_ticks(questions: &AddQuestions, form: &FormData, ticks: &mut EarlierTicks) {
    let answers = read_answers(questions, form);
    for name in questions.offered.iter().map(OfferedName::name) {
        ticks.note(OFFERED_FIELD, name.as_str(), answers.selected.contains(name));
    }
    ticks.accepted.clone_from(&questions.offered);
    ticks.accepted.retain(|offered| answers.selected.contains(offered.name()));

    for question in &questions.proxies {
        if let Some(is_on) = uses_proxy(question, form) {
            ticks.note(PROXY_FIELD, question.name.as_str(), is_on);
        }
    }
}

/// The preselected answers, except where the user has decided before a failure.
fn initial_answers(questions: &AddQuestions, ticks: &EarlierTicks) -> AddAnswers {
    let mut answers = questions.preselected_answers();
    for name in questions.offered.iter().map(OfferedName::name) {
        match ticks.get(OFFERED_FIELD, name.as_str()) {
            Some(true) => answers.selected.insert(name.clone()),
            Some(false) => answers.selected.remove(name),
            None => continue,
        };
    }
    for name in questions.proxies.iter().map(|question| &question.name) {
        match ticks.get(PROXY_FIELD, name.as_str()) {
            Some(true) => answers.without_proxy.remove(name),
            Some(false) => answers.without_proxy.insert(name.clone()),
            None => continue,
        };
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

fn question_fields(questions: &AddQuestions, page: &FormPage) -> Html {
    // A form that is shown again keeps the user's answers.
    let answers = if is_shown_again(page) {
        read_answers(questions, &page.form)
    } else {
        initial_answers(questions, &page.earlier_ticks)
    };

    html! {
        @if !questions.proxies.is_empty() { (proxy_fields(questions, &answers, page)) }
        @if !questions.offered.is_empty() { (offered_fields(questions, &answers, &page.form)) }
    }
}

fn proxy_fields(questions: &AddQuestions, answers: &AddAnswers, page: &FormPage) -> Html {
    html! {
        @if is_shown_again(page) && lacks_proxy_choice(questions, &page.form) {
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
                @if proxy.has_default() {
                    @let label = format!("Use the proxy for {}", to_unicode(name));
                    @let is_checked = !answers.without_proxy.contains(&proxy.name);
                    (choice("checkbox", PROXY_FIELD, name, is_checked, &label))
                } @else {
                    @let field = proxy_choice_field(proxy);
                    @let answer = earlier_proxy_choice(proxy, page).map(|is_on| is_on.to_string());
                    @for (value, text) in PROXY_CHOICES {
                        @let label = format!("{text} for {}", to_unicode(name));
                        (choice("radio", &field, value, answer.as_deref() == Some(value), &label))
                    }
                }
                @for remark in proxy.remarks() { p.quiet { (remark) } }
            }
        }
    }
}

fn offered_fields(questions: &AddQuestions, answers: &AddAnswers, form: &FormData) -> Html {
    html! {
        @if lacks_selection(questions, form) {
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
                    @let is_checked = answers.selected.contains(name);
                    (choice("checkbox", OFFERED_FIELD, name.as_str(), is_checked, &offered.label()))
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
