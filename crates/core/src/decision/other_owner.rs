//! Keeps Dynflare away from a hostname that the user has marked with `dynflare:other`.
//!
//! The user has written that mark into the record of a server elsewhere, and later lists the
//! hostname by mistake, or starts an app with it. Or they move a listed site to that server. A
//! second address would send half of the visitors to this machine. Instances with a named owner do
//! share a hostname, so their marks are no obstacle.

use crate::address::Family;
use crate::decision::{ExistingAddress, RecordFacts, UpdateDecision};
use crate::plan::{ObservedValue, PlanRefusal, RecordChange};
use alloc::borrow::ToOwned;
use alloc::vec::Vec;

/// The refusal of an update that would write or take over a record of a marked hostname.
pub(super) fn refuse(facts: &RecordFacts, update: &UpdateDecision) -> Option<PlanRefusal> {
    let desired = facts.input.desired;
    let family = desired.key.rtype.family()?;
    if facts.is_requested || desired.values.is_empty() {
        return None;
    }

    let changes = match update {
        UpdateDecision::Change(change) => change.steps.changes(),
        UpdateDecision::Keep(kept) if !kept.current.managed.is_empty() => &[],
        _ => return None,
    };

    let mut marked = marked_rrset(facts, family);

    // Our A record keeps working if another client takes over the hostname's AAAA record.
    if !is_established(facts, family) {
        if facts.lists_both_families {
            marked.extend(marked_rrset(facts, family.other()));
        }
        if marked.is_empty() {
            marked.extend(changes.iter().filter_map(|change| replaced_marked_value(facts, change)));
        }
    }

    marked.sort();
    (!marked.is_empty()).then_some(PlanRefusal::OtherOwner(marked))
}

/// The values of one type, if all of them have the mark.
fn marked_rrset(facts: &RecordFacts, family: Family) -> Vec<ObservedValue> {
    let is_of_family = |address: &&ExistingAddress| address.key.rtype == family.into();
    let addresses = facts.addresses_of_name.iter().filter(is_of_family);
    if !addresses.clone().all(|address| has_mark(facts, address.comment)) {
        return Vec::new();
    }

    addresses
        .map(|address| ObservedValue { content: address.content.to_owned(), id: None })
        .collect()
}

/// For a plan, a loosely typed mark such as `dynflare: other` looks like that of this instance.
fn replaced_marked_value(facts: &RecordFacts, change: &RecordChange) -> Option<ObservedValue> {
    let (RecordChange::Update { record, .. } | RecordChange::Delete { record }) = change else {
        return None;
    };
    has_mark(facts, record.attributes.comment.as_deref())
        .then(|| ObservedValue { content: record.content.clone(), id: None })
}

fn has_mark(facts: &RecordFacts, comment: Option<&str>) -> bool {
    facts.input.desired.owner.is_marked_as_other(comment.unwrap_or_default())
}

/// Whether Dynflare has published this type, and the hostname still has a record of it.
fn is_established(facts: &RecordFacts, family: Family) -> bool {
    facts.input.state.was_published(facts.input.key)
        && facts.addresses_of_name.iter().any(|address| address.key.rtype == family.into())
}
