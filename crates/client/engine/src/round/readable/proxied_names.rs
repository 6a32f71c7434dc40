//! Cloudflare's proxy belongs to the name: if one of its address records is proxied, DNS hides all
//! of them (<https://developers.cloudflare.com/dns/proxy-status/#mix-proxied-and-unproxied>).
//! The CDN of another provider belongs to the single record.

use crate::event::ProviderFacts;
use crate::event::{OutcomeSeverity, RecordEvent, RecordOutcome};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::record::RecordEvents;
use dynflare_core::name::DomainName;
use dynflare_core::plan::RecordChange;
use dynflare_provider::Adapter;
use std::collections::BTreeMap;

/// Notes in the events of address records whether their name is proxied after all changes.
pub(super) fn note_proxied_names(listing: &ExistingRecords, events: &mut RecordEvents) {
    note_cdn(events);
    let ExistingRecords::Records(Ok(listed)) = listing else { return };

    // For each name, whether each of its address records is proxied. A new record has its value in
    // place of an ID.
    let mut names: BTreeMap<DomainName, BTreeMap<String, bool>> = BTreeMap::new();
    for record in listed.values().flatten().filter(|record| record.key.rtype.is_address()) {
        let is_proxied = record.attributes.proxied == Some(true);
        names.entry(record.key.name.clone()).or_default().insert(record.id.clone(), is_proxied);
    }

    let mut addresses: Vec<&mut RecordEvent> =
        events.values_mut().filter(|event| event.is_address()).collect();
    for event in &addresses {
        if let RecordOutcome::Changed(steps, _) = &event.outcome {
            apply(steps.changes(), names.entry(event.key.name.clone()).or_default());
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
            facts.is_name_proxied =
                names.get(&event.key.name).and_then(|records| records.values().copied().max());
        }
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

fn apply(changes: &[RecordChange], records: &mut BTreeMap<String, bool>) {
    for change in changes {
        match change {
            RecordChange::Create { content, attributes, .. } => {
                records.insert(content.clone(), attributes.proxied == Some(true))
            }
            RecordChange::Update { record, attributes, .. } => records.insert(
                record.id.clone(),
                attributes.proxied.or(record.attributes.proxied) == Some(true),
            ),
            RecordChange::Delete { record } => records.remove(&record.id),
        };
    }
}
