//! Shows a [review](dynflare_edit::review) in a form, and reads its answers.

use crate::earlier_input::marker;
use crate::form::FormData;
use crate::layout::{self, FormPage, question_choice};
use crate::zone_fields;
use dynflare_edit::entries::list_names;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::review::{Answers, Question, Review};
use dynflare_report::words::capitalize;
use dynflare_web_pages::page::{prose, text};
use maud::{Html, html};

/// The checkbox that shortens long TTLs.
const SHORTEN_TTL_FIELD: &str = "shorten_ttl";

/// The checkbox that answers the questions which [need their own answer](Question::needs_own_answer).
const PUBLISH_FIELD: &str = "publish";

/// The button that leaves out the offered hostnames which would make the address public.
const LEAVE_OUT_FIELD: &str = "leave_out";

/// What the change would do, and the offers to delete a record.
pub fn plan(review: &Review, page: &FormPage) -> Html {
    html! {
        @if review.is_outdated() {
            p { strong { "The records have changed in the meantime, so nothing was done yet." } }
        }
        (effects(review, page))
    }
}

/// The same without the remark about an earlier plan.
pub(super) fn effects(review: &Review, page: &FormPage) -> Html {
    let planned = review.planned();
    let offers = review.deletion_offers();
    html! {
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
                @let is_checked = page.earlier.tick(&concern.message, "true") == Some(true);
                (marker(&concern.message, &deletion_field(index)))
                (question_choice("checkbox", &deletion_field(index), "true", is_checked, offer))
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

/// The buttons that answer the questions. The first one has this label, unless an offer is open, or
/// the user has pressed another one before.
pub fn buttons(review: &Review, label: &str, page: &FormPage) -> Html {
    let Some(names) = review.revealing_offer() else {
        return zone_fields::submit_buttons(review.zone_questions(), label, page);
    };

    let leave_out = |class| {
        html! {
            button class=(class) name=(LEAVE_OUT_FIELD) value="true" {
                "Continue without " (text(&names))
            }
        }
    };
    html! {
        @if page.earlier.tick(LEAVE_OUT_FIELD, "true") == Some(true) {
            (leave_out("primary")) button.secondary { (label) }
        } @else {
            button.primary { (label) } (leave_out("secondary"))
        }
        (marker(LEAVE_OUT_FIELD, LEAVE_OUT_FIELD))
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
            (question_choice("checkbox", PUBLISH_FIELD, "true", false, &label))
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
        leaves_out_offered: form.has(LEAVE_OUT_FIELD),
        deletions: offers.filter(|index| form.has(&deletion_field(*index))).collect(),
        shortens_ttls: form.has(SHORTEN_TTL_FIELD),
    }
}

/// The field with which the user chooses to delete the record of a concern.
fn deletion_field(index: usize) -> String {
    format!("delete_{index}")
}

/// The offer to shorten long TTLs, if there are any.
pub(super) fn ttl_choice(edit: &PreparedEdit, page: &FormPage) -> Html {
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

    let is_checked = page.earlier.tick(SHORTEN_TTL_FIELD, "true").unwrap_or(true);
    html! {
        p { (prose(&capitalize(&effect))) "." }
        (marker(SHORTEN_TTL_FIELD, SHORTEN_TTL_FIELD))
        @let offer = format!("Shorten the TTL to {ttl} seconds");
        (question_choice("checkbox", SHORTEN_TTL_FIELD, "true", is_checked, &offer))
    }
}
