//! A user behind CGNAT points the A record of a name to a relay, and lets Dynflare update only its
//! AAAA record. INWX's DynDNS service would then set the A record to 127.0.0.1, and an update of
//! IPv4 alone would delete the AAAA record of another device.
//!
//! At providers that reset a family in this way, this module looks up that record, so that the
//! request can contain its address. A forged answer could thus be published, but without an answer,
//! the record is certainly lost. The address is not saved, because it is not Dynflare's to manage.
//!
//! While a domain is parked, DNS shows the parking address, which must not be published for good.
//! The updated record is the witness for that. If DNS lacks its last address:
//!
//! | the other family | the request has |
//! |---|---|
//! | has a saved address | that address |
//! | is IPv4 | what DNS shows, because the record would otherwise get a wrong address in any case |
//! | is IPv6 | nothing, if DNS has shown the witness before; most names have no AAAA record |

use crate::round::dns::look::{TIME_LIMIT, run_lookups};
use crate::round::record::RoundRecord;
use crate::round::write_only::MAX_DNS_LAG;
use crate::round::write_only::gone_records::{follows_provider, has_no_sent_value};
use crate::round::write_only::pass::{FamilyInDns, PendingPush, PushPass, PushTarget};
use dynflare_core::address::is_public_address;
use dynflare_core::record::{RrSet, RrSetKey};
use dynflare_provider::push::OmittedFamily;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use tokio::time::Instant;

/// A record that a request would reset.
pub(super) struct UnknownRecord {
    key: RrSetKey,
    /// What the request has for it without DNS.
    saved: Vec<String>,
}

/// The record of the other family, if an update needs its address from DNS.
pub(super) fn unknown_record(pass: &PushPass, push: &PendingPush) -> Option<UnknownRecord> {
    let account = pass.account;
    if account.adapter.omitted_family() != OmittedFamily::Reset
        || push.target.record.dns_view().is_err()
    {
        return None;
    }

    let state = account.state();
    let (key, other) = pass.other_family_of(push, &state)?;
    let is_updated = pass.input.with_address.contains(&key.key);

    // Another job may have just sent the saved address, which DNS does not show yet.
    let is_recent =
        state.last_push(&key).is_some_and(|sent| sent.at.distance(account.now()) < MAX_DNS_LAG);
    if other.is_in_request() && (is_updated || is_recent) {
        return None;
    }
    Some(UnknownRecord { key: key.key, saved: other.values_to_keep(None).to_vec() })
}

/// Looks up these records for the due updates. An update is missing if DNS has not answered.
pub(super) async fn look_up<'a>(pass: &PushPass<'a, '_>) -> BTreeMap<RoundRecord<'a>, FamilyInDns> {
    let deadline = Instant::now() + TIME_LIMIT;
    let due: BTreeSet<&RrSetKey> = pass.due.iter().map(|push| &push.step.key).collect();

    let mut lookups = Vec::new();
    for push in &pass.due {
        if let Some(other) = unknown_record(pass, push).filter(|other| !due.contains(&other.key)) {
            lookups.push((push.target.record, examine(&push.target, other, deadline)));
        }
    }

    let mut found = run_lookups(lookups, deadline).await;
    if found.is_empty() {
        return found;
    }

    // A cron line for the other family may have just changed it. That run saves its request first.
    pass.account.round().state.refresh();
    for push in pass.due.iter().filter(|push| unknown_record(pass, push).is_none()) {
        found.remove(&push.target.record);
    }
    found
}

/// `None` if DNS has not answered.
async fn examine(
    target: &PushTarget<'_>,
    other: UnknownRecord,
    deadline: Instant,
) -> Option<FamilyInDns> {
    let UnknownRecord { key, saved } = other;
    let answers = target.record.look_at_name(&key, &saved, deadline).await.ok()?;

    let values = answers.iter().flat_map(|answer| &answer.values);
    let addresses: Vec<IpAddr> = values.filter_map(|value| value.parse().ok()).collect();
    let allowed = &target.record.round().limits.allow;
    let public = addresses.iter().find(|address| is_public_address(**address, allowed));

    if !saved.is_empty() {
        let is_replaced = !answers.iter().any(|answer| answer.contains_all(&saved));
        if let Some(address) = public
            && is_replaced
            && shows_last_address(target, deadline).await
        {
            return Some(FamilyInDns::Address(*address));
        }
        return Some(FamilyInDns::NoNews);
    }

    let can_be_left_out = !target.account.adapter.omitted_family().gives_wrong_address(key.rtype);
    Some(match public {
        Some(_) if can_be_left_out && seems_parked(target, deadline).await => FamilyInDns::Unusable,
        Some(address) => FamilyInDns::Address(*address),
        None if addresses.is_empty() => FamilyInDns::Missing,
        None if addresses.iter().all(IpAddr::is_loopback) => FamilyInDns::NoNews,
        None => FamilyInDns::Unusable,
    })
}

/// Whether DNS has the address that the provider has last accepted for the updated record. Before
/// its first request, nothing speaks against DNS.
async fn shows_last_address(target: &PushTarget<'_>, deadline: Instant) -> bool {
    let accepted = accepted_values(target);
    if accepted.is_empty() {
        return true;
    }

    let answers = look_at_witness(target, deadline).await;
    follows_provider(&accepted, &target.values, &answers)
}

/// Whether DNS has shown the updated record before, and now has none of the addresses that Dynflare
/// has given it. A slow name server still has an earlier one.
async fn seems_parked(target: &PushTarget<'_>, deadline: Instant) -> bool {
    if !target.record.dns_state().is_proven() {
        return false;
    }

    let answers = look_at_witness(target, deadline).await;
    let own = [accepted_values(target), target.values.clone()].concat();
    has_no_sent_value(&target.key, &own, &answers, &target.account.state())
}

fn accepted_values(target: &PushTarget<'_>) -> Vec<String> {
    target.account.state().published(&target.key).unwrap_or_default().to_vec()
}

/// What the name servers return for the updated record. Empty if none has answered.
async fn look_at_witness(target: &PushTarget<'_>, deadline: Instant) -> Vec<RrSet> {
    let accepted = accepted_values(target);
    target.record.look_at_name(&target.key.key, &accepted, deadline).await.unwrap_or_default()
}
