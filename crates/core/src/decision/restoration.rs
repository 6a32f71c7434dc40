//! Restores a value that was deleted at the provider, and gives a new record the proxy of its name.
//!
//! For the plan, such a record looks like one that Dynflare has never seen. Only the saved state
//! knows that the remaining value belongs to others, and that the proxy was on.

use crate::address::Family;
use crate::address::has_only_local_addresses;
use crate::decision::new_name_proxy::starts_proxied;
use crate::decision::{DecisionInput, UpdateDecision, decide, decide_with_changed_options};
use crate::plan::{ObservedRecords, PlanNote, PlannedChange, RecordChange, Steps};
use crate::record::zone::has_proxy;
use crate::record::{Record, RrSet};
use alloc::string::String;
use alloc::vec::Vec;

/// Decides about a record, and creates a deleted value again as it was.
pub(super) fn decide_and_restore(input: &DecisionInput, is_requested: bool) -> UpdateDecision {
    let mut decision = decide_with_options(input, is_requested);
    if let Some(value) = adopted_value_of_others(input, &decision) {
        decision = decide_without(value, input, is_requested);
    }

    // Without the proxy, DNS would show an address that the user wants to hide.
    if (is_name_proxied(input) || is_new_and_proxied(input))
        && let UpdateDecision::Change(change) = &mut decision
    {
        proxy_new_records(change);
    }
    decision
}

/// Options that the user has changed only apply to configured records.
fn decide_with_options(input: &DecisionInput, is_requested: bool) -> UpdateDecision {
    if is_requested { decide(input) } else { decide_with_changed_options(input) }
}

/// Turns on the proxy for the records that a change creates, unless the user has set `proxied`.
pub(super) fn proxy_new_records(change: &mut PlannedChange) {
    let Steps::Records(steps) = &mut change.steps else { return };
    for step in steps {
        if let RecordChange::Create { attributes, .. } = step {
            attributes.proxied.get_or_insert(true);
        }
    }
}

/// Whether the proxy answers for the name, or did so before its records were deleted.
fn is_name_proxied(input: &DecisionInput) -> bool {
    let ObservedRecords::Records(records) = input.observed else { return false };
    let was_proxied = |rtype| {
        let mut key = input.key.clone();
        key.key.rtype = rtype;
        input.state.details(&key).is_some_and(|details| details.proxied)
    };

    let own = &input.key.key;
    if own.rtype.family().is_none() {
        return was_proxied(own.rtype);
    }

    let addresses: Vec<&Record> = records
        .iter()
        .filter(|record| record.key.name == own.name && record.key.rtype.family().is_some())
        .collect();
    if addresses.is_empty() {
        // An app can return with a LAN address, for which Cloudflare would refuse the proxy.
        return !has_only_local_addresses(&input.desired.values)
            && Family::BOTH.into_iter().any(|family| was_proxied(family.into()));
    }
    was_proxied(own.rtype) || has_proxy(addresses)
}

/// Whether the name has no addresses, and `proxied=new` applies to it.
fn is_new_and_proxied(input: &DecisionInput) -> bool {
    let ObservedRecords::Records(records) = input.observed else { return false };
    let is_own_address =
        |record: &Record| record.key.name == input.key.key.name && record.key.rtype.is_address();

    starts_proxied(input.key, input.desired, input.state) && !records.iter().any(is_own_address)
}

fn adopted_value_of_others<'a>(
    input: &DecisionInput<'a>,
    decision: &UpdateDecision,
) -> Option<&'a String> {
    let UpdateDecision::Change(change) = decision else { return None };
    let adopted = change.notes.iter().find_map(|note| match note {
        PlanNote::Adopted(adopted) if !input.desired.contains_value(&adopted.content) => {
            Some(adopted)
        }
        _ => None,
    })?;
    input.state.unmanaged_values(input.key).iter().find(|value| **value == adopted.content)
}

/// Decides as if a value did not exist, and keeps it.
fn decide_without(value: &String, input: &DecisionInput, is_requested: bool) -> UpdateDecision {
    match input.observed {
        ObservedRecords::Records(records) => {
            let others: Vec<_> =
                records.iter().filter(|record| record.content != *value).cloned().collect();
            let observed = ObservedRecords::Records(&others);
            decide_with_options(&DecisionInput { observed, ..*input }, is_requested)
        }
        ObservedRecords::RrSet(set) => {
            let values = set.values.iter().filter(|other| *other != value).cloned().collect();
            let others = RrSet { values, ..set.clone() };
            let observed = ObservedRecords::RrSet(&others);
            let mut decision =
                decide_with_options(&DecisionInput { observed, ..*input }, is_requested);

            if let UpdateDecision::Change(PlannedChange { steps: Steps::RrSet(step), .. }) =
                &mut decision
            {
                step.expect.clone_from(set);
                step.values.push(value.clone());
            }
            decision
        }
        ObservedRecords::Accepted { .. } => decide_with_options(input, is_requested),
    }
}
