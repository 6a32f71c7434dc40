//! A user behind CGNAT points the A record of a name to a relay, and lets Dynflare update only its
//! AAAA record. INWX's DynDNS service would then set the A record to 127.0.0.1. If Dynflare has
//! updated that record before, the request would restore the saved address instead.
//!
//! This module looks up that record, so that the request can contain its address. A forged answer
//! could thus be published, but without an answer, the record is certainly lost. The address is not
//! saved, because it is not Dynflare's to manage.

use crate::round::dns::look::{TIME_LIMIT, run_lookups};
use crate::round::record::RoundRecord;
use crate::round::write_only::MAX_DNS_LAG;
use crate::round::write_only::pass::{PendingPush, PushPass};
use dynflare_core::address::is_public_address;
use dynflare_core::record::{RecordType, RrSetKey};
use std::collections::{BTreeMap, BTreeSet};
use tokio::time::Instant;

/// The A record of a name, if an update needs its address from DNS.
pub(super) fn unknown_record(pass: &PushPass, push: &PendingPush) -> Option<RrSetKey> {
    let account = pass.account;
    if !account.adapter.sends_ipv4_from_dns() || push.target.record.dns_view().is_err() {
        return None;
    }

    let state = account.state();
    let (key, other) = pass.other_family_of(push, &state)?;
    let is_updated =
        account.round().listed_records.contains(&key) || pass.input.with_address.contains(&key.key);

    // Another job may have just sent the saved address, which DNS does not show yet.
    let is_recent =
        state.last_push(&key).is_some_and(|sent| sent.at.abs_diff(account.now()) < MAX_DNS_LAG);
    let keeps_saved_address = other.is_in_request() && (is_updated || is_recent);

    (other.rtype == RecordType::A && !keeps_saved_address).then_some(key.key)
}

/// Looks up these records for the due updates. Returns the public address of each name, if it has
/// one. A name is missing if DNS has not answered.
pub(super) async fn look_up<'a>(
    pass: &PushPass<'a, '_>,
) -> BTreeMap<RoundRecord<'a>, Option<String>> {
    let deadline = Instant::now() + TIME_LIMIT;
    let due: BTreeSet<&RrSetKey> = pass.due.iter().map(|push| &push.step.key).collect();

    let mut lookups = Vec::new();
    for push in &pass.due {
        if let Some(key) = unknown_record(pass, push).filter(|key| !due.contains(key)) {
            let record = push.target.record;
            lookups.push((record, public_address(record, key, deadline)));
        }
    }
    run_lookups(lookups, deadline).await
}

/// `None` if DNS has not answered.
async fn public_address(
    record: RoundRecord<'_>,
    key: RrSetKey,
    deadline: Instant,
) -> Option<Option<String>> {
    let answers = record.look_at_name(&key, &[], deadline).await.ok()?;

    let allowed = &record.round().limits.allow;
    let is_public = |value: &String| value.parse().is_ok_and(|ip| is_public_address(ip, allowed));
    Some(answers.into_iter().flat_map(|answer| answer.values).find(is_public))
}
