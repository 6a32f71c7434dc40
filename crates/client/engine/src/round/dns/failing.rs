//! Looks up the records that cannot be read at their provider.
//!
//! After an alarm about a revoked token, the user enters the new address in the provider's
//! dashboard. Only the name servers can show that. Their answer is saved as the record's last known
//! value, so that the record no longer counts as outdated.

use crate::event::RecordEvent;
use crate::round::dns::look::{MAX_RECORDS, TIME_LIMIT, run_lookups};
use crate::round::record::{RecordEvents, RoundRecord};
use dynflare_core::decision::dns_rule::{DnsFacts, DnsObservation};
use dynflare_core::saved_state::DnsLook;
use dynflare_core::saved_state::dns_finding::DnsAnswers;
use itertools::Itertools as _;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::time::Instant;

/// The time between two looks. It leaves room for the next check within the hour.
const LOOK_INTERVAL: Duration = Duration::from_mins(50);

/// Looks up the failing records of a group whose turn it is, and saves what DNS shows.
pub(crate) async fn look_at_failing(events: &mut RecordEvents<'_>) {
    let due = events.iter().filter(|(record, event)| needs_look(**record, event));
    let oldest_first = due.sorted_by_cached_key(|(record, _)| last_look(**record).at);
    let deadline = Instant::now() + TIME_LIMIT;

    let mut lookups = Vec::new();
    for (&record, event) in oldest_first {
        if record.context.dns_lookups.fetch_add(1, Ordering::Relaxed) >= MAX_RECORDS {
            break;
        }
        let look = record.look_once(event.zone.as_ref(), facts(record, event), deadline);
        lookups.push((record, async move { Some(look.await) }));
    }
    let Some(context) = lookups.first().map(|(record, _)| record.context) else { return };

    for (record, answers) in context.wait_for_dns(run_lookups(lookups, deadline)).await {
        if let Some(event) = events.get_mut(&record) {
            note_look(record, event, &[answers]);
        }
    }
}

/// An outdated record is looked up in each check, because the user is probably correcting it. If
/// DNS has shown nothing, it waits like the others.
fn needs_look(record: RoundRecord, event: &RecordEvent) -> bool {
    let is_unread = event.outcome.fault().is_some() && event.existing.is_none();
    let has_address = event.is_address() && !event.desired_values().is_empty();
    if !is_unread || !has_address || !record.round().mode.writes() {
        return false;
    }
    if record.dns_view().is_err() || record.was_proxied() {
        return false;
    }

    let DnsLook { at, values } = last_look(record);
    let is_outdated = values.is_some_and(|values| {
        event.desired_values().iter().any(|desired| !values.contains(desired))
    });
    is_outdated || at.distance(record.now()) >= LOOK_INTERVAL
}

fn last_look(record: RoundRecord) -> DnsLook {
    let state = record.state();
    let details = state.details(&record.account_rrset_key());
    details.and_then(|details| details.dns_look.clone()).unwrap_or_default()
}

/// The name servers may still return what the record had before its last write, whichever values
/// that has published.
fn facts<'a>(record: RoundRecord<'a>, event: &'a RecordEvent) -> DnsFacts<'a> {
    let written = record.state().last_written(&record.account_rrset_key());
    DnsFacts { written, ..record.dns_facts(event.desired_values(), Some(false)) }
}

fn note_look(record: RoundRecord, event: &mut RecordEvent, looks: &[DnsAnswers]) {
    let earlier = record.dns_state();
    let facts = facts(record, event);

    let mut look = last_look(record);
    let shown = facts.shown_values(&earlier, looks);
    let is_corrected = shown.as_deref() == Some(event.desired_values());
    look.values = shown.or(look.values);
    if look.at.distance(record.now()) >= LOOK_INTERVAL {
        look.at = record.now();
    }
    record.state().details_mut(&record.account_rrset_key()).dns_look = Some(look);

    // DNS may have been wrong before the provider failed.
    if is_corrected && earlier.error().is_some() {
        let state = facts.judge(&earlier, DnsObservation::Unchanged(looks));
        event.dns.set_state(state);
    }
}
