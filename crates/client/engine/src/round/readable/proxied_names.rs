//! Cloudflare's proxy belongs to the name: if one of its address records is proxied, DNS hides all
//! of them (<https://developers.cloudflare.com/dns/proxy-status/#mix-proxied-and-unproxied>).
//! The CDN of another provider belongs to the single record.

use crate::event::ProviderFacts;
use crate::event::{OutcomeSeverity, RecordEvent, RecordOutcome};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RecordEvents;
use dynflare_core::address::is_local_address;
use dynflare_core::record::zone::{ZoneView, has_proxy};
use dynflare_core::saved_state::HiddenAddressKey;
use dynflare_provider::Adapter;
use std::collections::BTreeSet;

/// Notes in the events of address records whether their name is proxied after all changes.
pub(super) fn note_proxied_names(
    zone: &ReadableZone,
    listing: &ExistingRecords,
    events: &mut RecordEvents,
) {
    note_cdn(events);
    let ExistingRecords::Records(Ok(listed)) = listing else { return };

    let mut addresses: Vec<&mut RecordEvent> =
        events.values_mut().filter(|event| event.is_address()).collect();
    let keys: Vec<_> = addresses.iter().map(|event| event.key.clone()).collect();
    let records = listed.values().flatten().filter(|record| record.key.rtype.is_address());

    let mut after = ZoneView::unread(zone.identity.name.clone());
    after.note_read(&keys, records.cloned());
    for event in &addresses {
        if let RecordOutcome::Changed(steps, _) = &event.outcome {
            steps.apply_to(&mut after);
        }
    }

    for event in &mut addresses {
        // Someone has deleted a proxied A record, and creating it again has failed. The name's
        // direct AAAA record must not make Dynflare forget the proxy, so this event gets no value.
        let has_succeeded = matches!(
            event.outcome.severity(),
            OutcomeSeverity::UpToDate | OutcomeSeverity::Updated
        );
        let exists = event.is_proxied().is_some();
        if (has_succeeded || exists)
            && let ProviderFacts::Readable(facts) = &mut event.provider
        {
            facts.is_name_proxied = after.hostnames().get(&event.key.name).map(has_proxy);
        }
    }
}

/// Saves whether the zone hides the addresses that the round has published there.
pub(super) fn remember_hidden_addresses(zone: &ReadableZone, events: &RecordEvents) {
    if !zone.adapter.has_proxy() || !zone.context.round.mode.writes() {
        return;
    }

    // One cron line may have a proxied hostname, and another a direct one. If every run of the
    // second said that the address is shown, the two would undo each other's note forever.
    let checked: BTreeSet<_> = events.values().map(|event| &event.key.name).collect();
    let is_hidden_by_other_job = {
        let state = zone.context.state();
        let mut hidden = state.hidden_addresses();
        hidden.any(|(key, hostname)| {
            key.account == zone.account
                && key.zone == zone.identity.name
                && !checked.contains(hostname)
        })
    };

    let mut shown = BTreeSet::new();
    for (record, event) in events {
        let Some(family) = event.key.rtype.family() else { continue };
        let mut addresses = event.planned_addresses().addresses.into_iter();
        if !record.is_detected() || addresses.all(is_local_address) {
            continue;
        }

        let key = HiddenAddressKey {
            account: zone.account.clone(),
            zone: zone.identity.name.clone(),
            origin: record.origin(),
            family,
        };
        if event.is_proxied() == Some(true) {
            record.state().note_hidden_address(key, record.name());
        } else if event.outcome.is_changed() || !is_hidden_by_other_job {
            shown.insert(key);
        }
    }

    for key in &shown {
        zone.context.state().note_shown_address(key);
    }
}

fn note_cdn(events: &mut RecordEvents) {
    for (record, event) in events {
        if let Adapter::RrSets(adapter) = record.adapter()
            && let ProviderFacts::Readable(facts) = &mut event.provider
        {
            facts.is_behind_cdn = adapter.is_behind_cdn(&event.key);
        }
    }
}
