//! An outage or a refusal of the credentials ends all requests of a round. If one bad record went
//! first, it would keep the good ones from being updated.
//!
//! This module therefore sends the updates in a safe order: first the records that have worked,
//! IPv4 before IPv6, and failed records last. Failed records take turns, because one of them may
//! always fail.

use crate::round::shared::write_permit::send_write;
use crate::round::write_only::account::WriteOnlyAccount;
use crate::round::write_only::pass::{FamilyInDns, PendingPush, PushPass, PushResult};
use dynflare_core::Timestamp;
use dynflare_core::fault::FaultClass;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_provider::push::{PushUpdate, PushUpdateError};
use std::collections::{BTreeMap, BTreeSet};

/// The position of the updates that share a request. `None` and `false` come first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    last_failure: Option<Timestamp>,
    has_new_record: bool,
    has_only_new_records: bool,
    has_only_ipv6: bool,
}

/// Sends the due updates of a pass, and returns their results in the same order.
pub(super) async fn send(pass: &PushPass<'_, '_>) -> Vec<PushResult> {
    let mut results = BTreeMap::new();
    let mut sent: BTreeMap<&RrSetKey, &[String]> = BTreeMap::new();
    // The result of all remaining updates, once an error has ended the requests.
    let mut ended: Option<PushUpdateError> = None;

    for positions in batches(pass.account, &pass.due).into_values() {
        let pushes: Vec<&PendingPush> =
            positions.iter().map(|position| &pass.due[*position]).collect();
        let updates: Vec<PushUpdate> =
            pushes.iter().map(|push| to_update(pass, push, &sent)).collect();
        sent.extend(pushes.iter().map(|push| (&push.step.key, push.step.values.as_slice())));

        let batch = match &ended {
            Some(error) => vec![Err(error.clone()); updates.len()],
            None => send_batch(pass.account, &updates).await,
        };
        if ended.is_none() {
            ended = batch.iter().find_map(|result| result.as_ref().err()?.for_remaining_updates());
        }
        results.extend(positions.into_iter().zip(batch));
    }
    results.into_values().collect()
}

/// The positions of the updates by rank. Both families of a name share a request if the provider
/// allows that. If only one of them is new, they only do so because a second request would come too
/// soon.
fn batches(account: WriteOnlyAccount, pushes: &[PendingPush]) -> BTreeMap<Rank, Vec<usize>> {
    let state = account.state();
    let is_new = |push: &PendingPush| account.is_new(&push.target.key, &state);

    // A removal is only new after a change of the settings. It stays with the other family, because
    // some providers can only remove both.
    let new_removals = pushes.iter().filter(|push| push.step.values.is_empty() && is_new(push));
    let joined: BTreeSet<_> = new_removals.map(|push| &push.step.key.name).collect();

    let mut requests: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for (position, push) in pushes.iter().enumerate() {
        let RrSetKey { name, rtype } = &push.step.key;
        let rtype = if account.joins_families() { None } else { Some(rtype) };
        let is_separate =
            account.adapter.limits().cooldown.is_zero() && is_new(push) && !joined.contains(name);
        requests.entry((name, rtype, is_separate)).or_default().push(position);
    }

    let mut batches: BTreeMap<Rank, Vec<usize>> = BTreeMap::new();
    for positions in requests.into_values() {
        let request = || positions.iter().map(|position| &pushes[*position]);
        let rank = Rank {
            last_failure: request().map(|push| Some(push.last_attempt()?.at)).min().flatten(),
            has_new_record: request().any(is_new),
            has_only_new_records: request().all(is_new),
            has_only_ipv6: request().all(|push| push.step.key.rtype == RecordType::Aaaa),
        };
        batches.entry(rank).or_default().extend(positions);
    }

    for positions in batches.values_mut() {
        positions.sort_unstable();
    }
    batches
}

/// An update for the adapter, with the values that the other family of its name must keep. The
/// state does not know yet what earlier batches have `sent`.
fn to_update(
    pass: &PushPass,
    push: &PendingPush,
    sent: &BTreeMap<&RrSetKey, &[String]>,
) -> PushUpdate {
    let state = pass.account.state();
    let other = pass.other_family_of(push, &state);
    let other_values = other.map(|(key, facts)| facts.values_to_keep(sent.get(&key.key).copied()));
    let other_family_values = match push.other_in_dns {
        FamilyInDns::Address(address) => vec![address.to_string()],
        _ => other_values.unwrap_or_default().to_vec(),
    };

    PushUpdate {
        zone: push.target.record.zone.clone(),
        key: push.step.key.clone(),
        values: push.step.values.clone(),
        other_family_values,
    }
}

async fn send_batch(account: WriteOnlyAccount<'_>, updates: &[PushUpdate]) -> Vec<PushResult> {
    let write = async { account.adapter.push(updates).await };
    let (mut results, rest) = match send_write(&account.round().state, write).await {
        Ok(results) => {
            (results, PushUpdateError::unconfirmed("the result of this change is unknown"))
        }
        Err(fault) if fault.class == FaultClass::Unconfirmed => {
            (Vec::new(), PushUpdateError::retryable(fault))
        }
        // The permission had ended before the first request.
        Err(fault) => (Vec::new(), PushUpdateError::unsent(fault)),
    };
    results.resize(updates.len(), Err(rest));
    results
}
