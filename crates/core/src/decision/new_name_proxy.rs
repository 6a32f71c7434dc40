//! The option `proxied=new`, which only turns on the proxy for new hostnames.
//!
//! A user wants the proxy for their websites, but has turned it off for `vpn.example.org` in
//! Cloudflare's dashboard. One proxied record proxies the whole hostname, so `vpn` must not get the
//! proxy with a new AAAA record either, or when its deleted records are created again.

use crate::desired::DesiredRrSet;
use crate::plan::{PlannedChange, RecordChange};
use crate::record::{AccountRrSetKey, RecordType};
use crate::saved_state::SavedState;

/// Whether the option proxies the desired records, given that their hostname has no addresses.
pub fn starts_proxied(key: &AccountRrSetKey, desired: &DesiredRrSet, state: &SavedState) -> bool {
    desired.proxies_new_name && !was_without_proxy(key, state)
}

/// Notes that a change has created a proxied record for this option. The hostname's other IP
/// version can follow in the same round, with a listing that does not have this record yet.
pub fn note_creation(
    key: &AccountRrSetKey,
    desired: &DesiredRrSet,
    change: &PlannedChange,
    state: &mut SavedState,
) {
    let creates_proxied = |step: &RecordChange| match step {
        RecordChange::Create { attributes, .. } => attributes.proxied == Some(true),
        RecordChange::Update { .. } | RecordChange::Delete { .. } => false,
    };
    if desired.proxies_new_name && change.steps.changes().iter().any(creates_proxied) {
        state.details_mut(key).proxied = true;
    }
}

/// Whether the hostname has had records, and none of them had the proxy when it was last seen.
/// Unlike for [`SavedState::was_direct`], a LAN address counts too: Cloudflare would refuse to
/// restore it with the proxy.
fn was_without_proxy(key: &AccountRrSetKey, state: &SavedState) -> bool {
    let keys = [key.key.rtype, RecordType::A, RecordType::Aaaa].map(|rtype| key.with_type(rtype));

    let had_records = keys.iter().any(|key| state.published(key).is_some());
    let had_proxy = keys.iter().filter_map(|key| state.details(key)).any(|details| details.proxied);
    had_records && !had_proxy
}
