//! What a task would do in DNS, as one line for each name. The page shows this before it asks.

use crate::deletion::RecordDeletion;
use crate::lookup::RecordPlace;
use crate::name_answer::ANSWERING_TYPES;
use crate::name_change::AnswerChange;
use dynflare_core::name::DomainName;
use dynflare_core::record::AccountRrSetKey;
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_messages::clean::Cleaner;
use dynflare_report::outcome_text::step_lines;
use std::collections::BTreeMap;

/// For each name, its changes without secrets, such as `198.51.100.4 -> 203.0.113.7`.
pub type NamePreviews = BTreeMap<DomainName, Vec<String>>;

/// Compares what visitors get before and afterwards. A step that this does not show is listed
/// itself: it concerns another type or an option, or the previous address is unknown.
pub(super) fn describe(
    answers: &[AnswerChange],
    events: &[RecordEvent],
    deletions: &[RecordDeletion],
    cleaner: &Cleaner,
) -> NamePreviews {
    let mut previews = NamePreviews::new();
    let mut add = |key: &AccountRrSetKey, text: String| {
        previews.entry(key.key.name.clone()).or_default().push(cleaner.clean(&text));
    };

    let mut shown = Vec::new();
    for AnswerChange { place, before, after, .. } in answers {
        let (Some(before), Some(after)) = (before, after) else { continue };
        if before.to_string() != after.to_string() {
            add(&place.key, format!("{before} -> {after}"));
            shown.extend(ANSWERING_TYPES.map(|rtype| place.with_type(rtype).key));
        }
    }

    for event in events {
        let key = event.account_rrset_key();
        if let RecordOutcome::Pending(steps, _) = &event.outcome
            && !shown.contains(&key)
        {
            add(&key, format!("{}: {}", key.key.rtype, step_lines(steps, cleaner).join(", ")));
        }
    }

    for RecordDeletion { place: RecordPlace { key, .. }, deleted, .. } in deletions {
        for record in deleted.iter().filter(|_| !shown.contains(key)) {
            add(key, format!("{}: delete {}", key.key.rtype, cleaner.excerpt(&record.content)));
        }
    }
    previews
}
