//! The questions that wait for the user's answer. They stay on the server, because their tasks can
//! contain secrets.
//!
//! If a change fails after the answer, the user gets the form from which the question came, to try
//! again or to correct it. The next question then has the same ticks, also if the user starts anew
//! with the same hostnames.

use crate::form::FormData;
use crate::layout::{EarlierTicks, FormPage};
use crate::page_task::{PageQuestion, ReviewedTask};
use crate::unsaved_forms::{START_FIELD, start_address};
use crate::{review_fields, sessions, zone_fields};
use dynflare_net::http_server::ServerResponse;
use dynflare_web_pages::page::{PageRoute, hidden};
use maud::{Html, html};
use std::collections::VecDeque;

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
    task: ReviewedTask,
    is_answered: bool,
}

impl OpenQuestions {
    /// The page with a question. It replaces the one that `page` has answered or tries again.
    pub(super) fn ask(
        &mut self,
        question: &PageQuestion,
        task: ReviewedTask,
        page: &FormPage,
    ) -> ServerResponse {
        let origin = self.origin(page).unwrap_or_else(|| page.clone());
        let ticks = self.ticks(page);
        self.close(page);

        let id = sessions::random_text().expose().to_owned();
        let page = FormPage { earlier_ticks: ticks.clone(), ..page.clone() };
        let fields = html! {
            (render_fields(question, &task, &page))
            (hidden("id", &id))
            (hidden(START_FIELD, &start_address(origin.frame.route, &origin.form)))
        };

        let (route, form) = (origin.frame.route, origin.form);
        self.0.push_front(Entry { id, route, form, ticks, task, is_answered: false });
        self.0.truncate(MAX_QUESTIONS);
        page.respond(&question.title, &[], &page.frame.form(PageRoute::Confirm, &fields))
    }

    /// The task that this page answers. Only returns it once, but notes the ticks of each answer,
    /// because the user may have gone back to change them.
    pub(super) fn take(&mut self, page: &FormPage) -> Option<ReviewedTask> {
        let id = question_id(page).filter(|_| page.frame.route == PageRoute::Confirm)?;
        let entry = self.0.iter_mut().find(|entry| entry.id == id)?;
        review_fields::note_ticks(&entry.task.review, &page.form, &mut entry.ticks);

        let was_answered = std::mem::replace(&mut entry.is_answered, true);
        (!was_answered).then(|| entry.task.clone())
    }

    /// What the user has chosen in the earlier questions of this page's task.
    pub(super) fn ticks(&self, page: &FormPage) -> EarlierTicks {
        self.find(page).map_or_default(|entry| entry.ticks.clone())
    }

    /// The form from which the question came that this page answers.
    pub(super) fn origin(&self, page: &FormPage) -> Option<FormPage> {
        let entry = self.find(page).filter(|_| page.frame.route == PageRoute::Confirm)?;
        let form = page.with_form(entry.route, entry.form.clone());
        Some(FormPage { failed_question: Some(entry.id.clone()), ..form })
    }

    /// Forgets the question that this page has answered or tries again.
    pub(super) fn close(&mut self, page: &FormPage) {
        self.0.retain(|entry| !entry.belongs_to(page));
    }

    fn find(&self, page: &FormPage) -> Option<&Entry> {
        self.0.iter().find(|entry| entry.belongs_to(page))
    }
}

impl Entry {
    /// Whether a page answers this question, or tries its task again.
    fn belongs_to(&self, page: &FormPage) -> bool {
        let adds_same_names = page.frame.route == PageRoute::Add
            && self.route == PageRoute::Add
            && page.form.text("names").trim() == self.form.text("names").trim();
        question_id(page) == Some(&self.id) || (adds_same_names && !self.ticks.is_empty())
    }
}

fn question_id(page: &FormPage) -> Option<&str> {
    match page.frame.route {
        _ if !page.is_submitted => None,
        PageRoute::Confirm => page.form.get("id"),
        _ => page.failed_question.as_deref(),
    }
}

fn render_fields(question: &PageQuestion, reviewed: &ReviewedTask, page: &FormPage) -> Html {
    let review = &reviewed.review;
    html! {
        (review_fields::plan(review, page))
        (review_fields::choices(review, page))
        div.buttons {
            (zone_fields::submit_buttons(review.zone_questions(), question.button, page))
            a.secondary href=(page.return_address(&reviewed.texts.return_address)) { "Cancel" }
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
