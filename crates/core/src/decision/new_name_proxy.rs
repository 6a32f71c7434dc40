//! The option `proxied=new`, which only turns on the proxy for new hostnames.
//!
//! A user wants the proxy for their websites, but has turned it off for `vpn.example.org` in
//! Cloudflare's dashboard. One proxied record proxies the whole hostname, so `vpn` must not get the
//! proxy with a new AAAA record either, or when its deleted records are created again.
//!
//! It is different if the hostname only lacked the proxy because of `proxied=false`, and the user
//! has replaced that option: its next new record gets the proxy.

use crate::desired::{DesiredRrSet, DriftPolicy};
use crate::plan::{PlannedChange, RecordChange};
use crate::record::{AccountRrSetKey, RecordAttributes, RecordType};
use crate::saved_state::SavedState;

/// Whether the option proxies the desired records, given that their hostname has no addresses.
pub fn starts_proxied(key: &AccountRrSetKey, desired: &DesiredRrSet, state: &SavedState) -> bool {
    desired.proxies_new_name && !was_without_proxy(key, state)
}

/// The options that the state remembers. With another client's variables, leaving out `PROXIED`
/// means false, so setting it later is the same change as from false to true.
pub fn options_to_save(desired: &DesiredRrSet) -> RecordAttributes {
    let mut options = desired.attributes.clone();
    if desired.on_drift == DriftPolicy::Ignore && !desired.proxies_new_name {
        options.proxied.get_or_insert(false);
    }
    options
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
    if !desired.proxies_new_name || !change.steps.changes().iter().any(creates_proxied) {
        return;
    }

    state.details_mut(key).proxied = true;
    // From now on, only the dashboard can turn the proxy off.
    for key in keys_of_hostname(key) {
        if had_option_off(&key, state)
            && let Some(options) = &mut state.details_mut(&key).options
        {
            options.proxied = None;
        }
    }
}

/// Whether the hostname has had records, and none of them had the proxy when it was last seen.
/// Unlike for [`SavedState::was_direct`], a LAN address counts too: Cloudflare would refuse to
/// restore it with the proxy.
fn was_without_proxy(key: &AccountRrSetKey, state: &SavedState) -> bool {
    let keys = keys_of_hostname(key);

    let had_records = keys.iter().any(|key| state.published(key).is_some());
    let had_proxy = keys.iter().filter_map(|key| state.details(key)).any(|details| details.proxied);
    let has_new_option =
        keys.iter().any(|key| had_option_off(key, state) && state.had_public_address(key));
    had_records && !had_proxy && !has_new_option
}

/// Whether the record has had the option `proxied=false`.
fn had_option_off(key: &AccountRrSetKey, state: &SavedState) -> bool {
    let options = state.details(key).and_then(|details| details.options.as_ref());
    options.is_some_and(|options| options.proxied == Some(false))
}

fn keys_of_hostname(key: &AccountRrSetKey) -> [AccountRrSetKey; 3] {
    [key.key.rtype, RecordType::A, RecordType::Aaaa].map(|rtype| key.with_type(rtype))
}
