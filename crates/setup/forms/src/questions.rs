//! The questions that wait for the user's answer. They stay on the server, because their tasks can
//! contain secrets.
//!
//! If a change fails after the answer, the user gets the form from which the question came, to try
//! again or to correct it. The next question then has the same ticks.

use crate::form::FormData;
use crate::layout::{self, EarlierTicks, FormPage, choice};
use crate::page_task::{PageQuestion, PageTask};
use crate::unsaved_forms::{START_FIELD, start_address};
use crate::{sessions, zone_fields};
use dynflare_daemon::page::{PageRoute, hidden, prose};
use dynflare_edit::entries::list_names;
use dynflare_edit::plan::DnsEffect;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_net::http_server::ServerResponse;
use dynflare_report::words::capitalize;
use maud::{Markup, html};
use std::collections::VecDeque;

/// The checkbox that shortens long TTLs.
pub(super) const SHORTEN_TTL_FIELD: &str = "shorten_ttl";

/// Each tab can have a question. A further one replaces the oldest.
const MAX_QUESTIONS: usize = 4;

/// The last questions whose changes are not made yet.
#[derive(Default)]
pub(super) struct OpenQuestions(VecDeque<Entry>);

struct Entry {
    id: String,
    /// The form that has started the task.
    route: PageRoute,
    form: FormData,
    ticks: EarlierTicks,
    /// The task, and what the question has shown. `None` once it is answered.
    pending: Option<(PageTask, DnsEffect)>,
}

impl OpenQuestions {
    /// The page with a question. It replaces the one that `page` has answered or tries again.
    pub(super) fn ask(
        &mut self,
        question: &PageQuestion,
        task: PageTask,
        shown: DnsEffect,
        page: &FormPage,
    ) -> ServerResponse {
        let origin = self.origin(page).unwrap_or_else(|| page.clone());
        let ticks = self.find(page).map(|entry| entry.ticks.clone()).unwrap_or_default();
        self.close(page);

        let id = sessions::random_text().expose().to_owned();
        let page = FormPage { earlier_ticks: ticks.clone(), ..page.clone() };
        let fields = html! {
            (render_fields(question, &task, &shown, &page))
            (hidden("id", &id))
            (hidden(START_FIELD, &start_address(origin.frame.route, &origin.form)))
        };

        let (route, form) = (origin.frame.route, origin.form);
        self.0.push_front(Entry { id, route, form, ticks, pending: Some((task, shown)) });
        self.0.truncate(MAX_QUESTIONS);
        page.respond(&question.title, &[], &page.frame.form(PageRoute::Confirm, &fields))
    }

    /// The task that this page answers, and what its question has shown. Only returns them once.
    pub(super) fn take(&mut self, page: &FormPage) -> Option<(PageTask, DnsEffect)> {
        let id = question_id(page)?;
        let entry = self.0.iter_mut().find(|entry| entry.id == id)?;
        let (task, shown) = entry.pending.take()?;

        note_ticks(&task, &shown, &page.form, &mut entry.ticks);
        Some((task, shown))
    }

    /// The form from which the question came that this page answers.
    pub(super) fn origin(&self, page: &FormPage) -> Option<FormPage> {
        let entry = self.find(page).filter(|_| page.frame.route == PageRoute::Confirm)?;
        let form = page.with_form(entry.route, entry.form.clone());
        Some(FormPage { failed_question: Some(entry.id.clone()), ..form })
    }

    /// Forgets the question that this page has answered or tries again.
    pub(super) fn close(&mut self, page: &FormPage) {
        self.0.retain(|entry| Some(entry.id.as_str()) != question_id(page));
    }

    fn find(&self, page: &FormPage) -> Option<&Entry> {
        self.0.iter().find(|entry| Some(entry.id.as_str()) == question_id(page))
    }
}

fn question_id(page: &FormPage) -> Option<&str> {
    match page.frame.route {
        _ if !page.is_submitted => None,
        PageRoute::Confirm => page.form.get("id"),
        _ => page.failed_question.as_deref(),
    }
}

fn note_ticks(task: &PageTask, shown: &DnsEffect, form: &FormData, ticks: &mut EarlierTicks) {
    if let Some(questions) = task.zone_questions() {
        zone_fields::note_ticks(questions, form, ticks);
    }
    if !task.edit.long_ttls.is_empty() {
        ticks.note(SHORTEN_TTL_FIELD, "", form.has(SHORTEN_TTL_FIELD));
    }
    for (index, concern) in shown.concerns.iter().enumerate() {
        ticks.note("delete", &concern.message, form.has(&deletion_field(index)));
    }
}

fn render_fields(
    question: &PageQuestion,
    task: &PageTask,
    planned: &DnsEffect,
    page: &FormPage,
) -> Markup {
    let edit = &task.edit;
    html! {
        @if task.is_asked_again {
            p { strong { "The records have changed in the meantime, so nothing was done yet." } }
        }
        (zone_fields::explanations(edit))
        (layout::preview(planned))
        @for consequence in &edit.consequences { p { (prose(&capitalize(consequence))) "." } }
        @for (index, concern) in planned.concerns.iter().enumerate() {
            (layout::concern(concern))
            @if let Some(offer) = concern.deletion_offer() {
                // The message has the values, so a tick never passes to another record.
                @let is_checked = page.earlier_ticks.get("delete", &concern.message) == Some(true);
                (choice("checkbox", &deletion_field(index), "true", is_checked, &offer))
            }
        }
        (ttl_choice(edit, page))
        (zone_fields::render(edit, task.zone_questions(), page))
        div.buttons {
            (zone_fields::submit_buttons(task.zone_questions(), question.button))
            a.secondary href=(page.return_address(&task.return_address)) { "Cancel" }
        }
    }
}

/// The response to an answer whose question the server no longer has.
pub(super) fn closed_question(page: &FormPage) -> ServerResponse {
    let content = html! {
        p {
            "Nothing was saved just now. The question was already answered, or Dynflare has \
             restarted since. "
            a href=(PageRoute::History.address()) { "The history" } " shows what was changed."
        }
        div.buttons {
            a.secondary href=(start_address(PageRoute::Confirm, &page.form)) { "Start again" }
        }
    };
    page.respond("This question is no longer open", &[], &content)
}

/// The field with which the user chooses to delete the record of a concern.
pub(super) fn deletion_field(index: usize) -> String {
    format!("delete_{index}")
}

/// The offer to shorten long TTLs, if there are any.
pub fn ttl_choice(edit: &PreparedEdit, page: &FormPage) -> Markup {
    let Some(first) = edit.long_ttls.first() else { return html! {} };
    let ttl = first.recommended;
    let effect = if edit.long_ttls.len() == 1 {
        first.description()
    } else {
        let names = list_names(edit.long_ttls.iter().map(|long| &long.selector.name));
        format!(
            "after an IP address change, visitors of {names} may get the old address for \
                 more than {ttl} seconds"
        )
    };

    let is_checked = if zone_fields::is_shown_again(page) {
        page.form.has(SHORTEN_TTL_FIELD)
    } else {
        page.earlier_ticks.get(SHORTEN_TTL_FIELD, "").unwrap_or(true)
    };
    html! {
        p { (prose(&capitalize(&effect))) "." }
        @let offer = format!("Shorten the TTL to {ttl} seconds");
        (choice("checkbox", SHORTEN_TTL_FIELD, "true", is_checked, &offer))
    }
}
