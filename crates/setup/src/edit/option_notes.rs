//! Explains why an option does not have the effect that the user may expect.

use super::entries::list_names;
use super::prepared::PreparedEdit;
use dynflare_core::address::check_publishable;
use dynflare_core::record::RecordType;
use dynflare_engine::event::{RecordEvent, RecordOutcome};

/// The notes that depend on the records at the provider.
pub(super) fn after_update(edit: &PreparedEdit, events: &[RecordEvent]) -> Vec<String> {
    let proxied_with = |option: &'static str| {
        events.iter().filter(move |event| {
            let named = edit.named.get(&event.account_rrset_key());
            event.is_proxied() == Some(true)
                && named.is_some_and(|named| named.options.iter().any(|key| key == option))
        })
    };
    let has_ttl =
        |event: &&RecordEvent| event.desired.as_ref().is_some_and(|desired| desired.attributes.ttl.is_some());
    let is_private = |event: &&RecordEvent| {
        let mut addresses =
            event.desired.iter().flat_map(|desired| &desired.values).filter_map(|value| value.parse().ok());
        addresses.any(|address| check_publishable(address).is_err())
    };

    let note = |events: Vec<&RecordEvent>, text: &str| {
        let names: Vec<String> = events.iter().map(|event| event.key.name.to_string()).collect();
        (!names.is_empty()).then(|| format!("{}: {text}", list_names(&names)))
    };
    let ttl = note(
        proxied_with("ttl").filter(has_ttl).collect(),
        "the TTL has no effect while Cloudflare's proxy is on",
    );
    let private = proxied_with("proxied").chain(proxied_with("source")).filter(is_private).collect();
    let private = note(
        private,
        "Cloudflare's proxy cannot reach a private address; to turn it off, set `proxied=false`",
    );

    let left_over = events
        .iter()
        .filter(|event| matches!(event.outcome, RecordOutcome::LeftOver(..)) && event.named_source.is_some());
    let left_over = left_over.map(|RecordEvent { key, .. }| {
        let other_type = if key.rtype == RecordType::A { RecordType::Aaaa } else { RecordType::A };
        format!("{key} keeps its old address, because the source has none for it; to delete it, run `dynflare set {} type={other_type}`", key.name)
    });
    ttl.into_iter().chain(private).chain(left_over).collect()
}
