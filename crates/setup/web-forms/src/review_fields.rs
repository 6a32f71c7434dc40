//! Shows a [review](dynflare_edit::review) in a form, and reads its answers.

use crate::form::FormData;
use crate::layout::{self, EarlierTicks, FormPage, choice};
use crate::zone_fields;
use dynflare_edit::entries::list_names;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::review::{Answers, Question, Review};
use dynflare_report::words::capitalize;
use dynflare_web_pages::page::prose;
use maud::{Html, html};

/// The checkbox that shortens long TTLs.
const SHORTEN_TTL_FIELD: &str = "shorten_ttl";

/// The checkbox that answers the questions which [need their own answer](Question::needs_own_answer).
const PUBLISH_FIELD: &str = "publish";

/// What the change would do, and the offers to delete a record.
pub fn plan(review: &Review, page: &FormPage) -> Html {
    let planned = review.planned();
    let offers = review.deletion_offers();
    html! {
        @if review.is_outdated() {
            p { strong { "The records have changed in the meantime, so nothing was done yet." } }
        }
        (zone_fields::explanations(review.edit()))
        @if let Some(error) = review.failure() { (page.problems(&error.problems())) }
        (layout::preview(planned))
        @for question in review.questions() {
            @if matches!(question, Question::Consequence(_)) || question.needs_own_answer() {
                p { (prose(&question.statement())) }
            }
        }
        @for (index, concern) in planned.concerns.iter().enumerate() {
            (layout::concern(concern))
            @for (_, offer) in offers.iter().filter(|(position, _)| *position == index) {
                // The message has the values, so a tick never passes to another record.
                @let is_checked = page.earlier_ticks.get("delete", &concern.message) == Some(true);
                (choice("checkbox", &deletion_field(index), "true", is_checked, offer))
            }
        }
    }
}

/// The offer to shorten TTLs, and the questions about the zones.
pub fn choices(review: &Review, page: &FormPage) -> Html {
    html! {
        (ttl_choice(review.edit(), page))
        (zone_fields::render(review.edit(), review.zone_questions(), page))
    }
}

/// The answer to the questions that need their own, for a page whose button also does other things.
pub fn own_answer_field(review: &Review) -> Html {
    let questions = review.questions();
    let label = match questions.iter().rfind(|question| question.needs_own_answer()) {
        Some(Question::Reveal(names)) => format!("Make my IP address public with {}", names.list()),
        Some(_) => "Publish the address of my VPN".to_owned(),
        None => return html! {},
    };
    html! {
        div.problem role="alert" tabindex="-1" autofocus {
            p { strong { "Nothing is saved until you agree to this:" } }
            (choice("checkbox", PUBLISH_FIELD, "true", false, &label))
        }
    }
}

/// The answers in a submitted form.
pub fn read_answers(review: &Review, form: &FormData) -> Answers {
    let answered = review.zone_questions().filter(|one| !zone_fields::lacks_answer(one, form));
    let offers = review.deletion_offers().into_iter().map(|(index, _)| index);
    Answers {
        zone: answered.map(|questions| zone_fields::read_answers(questions, form)),
        agrees_to_publish: form.has(PUBLISH_FIELD),
        deletions: offers.filter(|index| form.has(&deletion_field(*index))).collect(),
        shortens_ttls: form.has(SHORTEN_TTL_FIELD),
    }
}

/// Notes the answers in a submitted form, in case the change fails.
pub(super) fn note_ticks(review: &Review, form: &FormData, ticks: &mut EarlierTicks) {
    if let Some(questions) = review.zone_questions() {
        zone_fields::note_ticks(questions, form, ticks);
    }
    if !review.edit().long_ttls.is_empty() {
        ticks.note(SHORTEN_TTL_FIELD, "", form.has(SHORTEN_TTL_FIELD));
    }
    for (index, _) in review.deletion_offers() {
        let message = &review.planned().concerns[index].message;
        ticks.note("delete", message, form.has(&deletion_field(index)));
    }
}

/// The field with which the user chooses to delete the record of a concern.
fn deletion_field(index: usize) -> String {
    format!("delete_{index}")
}

/// The offer to shorten long TTLs, if there are any.
fn ttl_choice(edit: &PreparedEdit, page: &FormPage) -> Html {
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
