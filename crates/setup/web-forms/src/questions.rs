//! The page that asks the user to agree to a change.

use crate::layout::{CANCEL_FIELD, FormPage};
use crate::page_task::ReviewedTask;
use crate::sessions::hash;
use crate::start_address::{START_FIELD, start_address};
use crate::{review_fields, zone_fields};
use dynflare_net::http_server::ServerResponse;
use dynflare_web_pages::page::{PageRoute, hidden};
use itertools::Itertools as _;
use maud::html;

/// `page` has the task's own form.
pub(super) fn render(task: &ReviewedTask, page: &FormPage) -> ServerResponse {
    let heading = task.heading().expect("invariant: a draft only keeps a task that has a question");
    let start = start_address(page.frame.route, &page.form);
    let review = &task.review;

    let mut page = page.clone();
    page.frame.route = PageRoute::Confirm;
    let return_address = page.return_address(&task.texts.return_address);
    let fields = html! {
        (review_fields::plan(review, &page))
        (review_fields::choices(review, &page))
        div.buttons {
            (review_fields::buttons(review, heading.button, &page))
            button.secondary name=(CANCEL_FIELD) value=(return_address) { "Cancel" }
        }
        (hidden(START_FIELD, &start))
    };
    page.respond(&heading.title, &[], &page.form(&fields))
}

/// A hash of all that a question says about its change. The causes of warnings are left out,
/// because a provider's error can differ each time.
pub(super) fn fingerprint(task: &ReviewedTask) -> String {
    let page = &FormPage::default();
    let review = &task.review;

    let title = task.heading().map_or_default(|heading| heading.title);
    let warnings = review.edit().warnings.iter().map(|warning| &warning.title).join("\n");
    let content = html! {
        (review_fields::effects(review, page))
        (review_fields::ttl_choice(review.edit(), page))
        (zone_fields::question_fields(review.zone_questions(), page))
    };
    hash(&[&title, &warnings, &content.into_string()])
}

/// The response to an answer whose question the server no longer has.
pub(super) fn closed_question(page: &FormPage) -> ServerResponse {
    let content = html! {
        p {
            "Nothing was saved just now. The task has already ended, or Dynflare has restarted \
             since. "
            a href=(PageRoute::History.address()) { "The history" } " shows what was changed."
        }
        div.buttons {
            a.secondary href=(start_address(PageRoute::Confirm, &page.form)) { "Start again" }
        }
    };
    page.respond("This question is no longer open", &[], &content)
}
