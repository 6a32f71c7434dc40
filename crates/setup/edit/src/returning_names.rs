//! A user removes a name, deletes its records at a write-only provider, and later adds the name
//! again. Dynflare still has its old IPv6 address. If the machine has no IPv6 now, the first
//! request would repeat that address, and visitors would get a dead one.
//!
//! A check only notices a deleted record while DNS has the name's other record. So this module
//! keeps the old address from returning with the name.

use crate::lookup::omitted_family;
use crate::name_answer::{ADDRESS_TYPES, contents};
use crate::name_change::{AnswerChange, events_by_key};
use dynflare_core::record::{AccountRrSetKey, RrSet};
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::round::is_gone_without_witness;
use dynflare_provider::Adapter;
use dynflare_provider::push::OmittedFamily;

/// Returns the records of such names that get no address now, and whose saved one DNS no longer
/// has. If the provider deletes what a request leaves out, the planned answers lose them, too.
pub(super) fn leave_out_gone(
    changes: &mut [AnswerChange],
    events: &[RecordEvent],
    state: &SavedState,
) -> Vec<AccountRrSetKey> {
    let events = events_by_key(events);
    let gets_address =
        |key: &_| events.get(key).is_some_and(|event| !event.desired_values().is_empty());

    let mut gone = Vec::new();
    for change in changes {
        let keys = ADDRESS_TYPES.map(|rtype| change.place.with_type(rtype).key);
        let was_removed = keys.iter().all(|key| state.is_kept(key));

        for key in keys {
            if !was_removed || gets_address(&key) || !is_gone(&key, change, state) {
                continue;
            }

            if omitted_family(change.place.adapter.as_ref()) != OmittedFamily::Kept
                && let Some(after) = &mut change.after
            {
                after.sets.insert(key.key.rtype, Vec::new());
            }
            gone.push(key);
        }
    }
    gone
}

fn is_gone(key: &AccountRrSetKey, change: &AnswerChange, state: &SavedState) -> bool {
    let Some(Adapter::Push(adapter)) = &change.place.adapter else { return false };
    let rtype = key.key.rtype;
    let Some(in_dns) = change.before.as_ref().and_then(|answer| answer.sets.get(&rtype)) else {
        return false;
    };

    let answer = RrSet { key: key.key.clone(), ttl: None, values: contents(in_dns) };
    is_gone_without_witness(key, &answer, adapter.as_ref(), state)
}
