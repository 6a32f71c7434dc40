//! What makes a regular check of the daemon cheap: name servers instead of the provider, and one
//! source instead of a vote.
//!
//! Both can only show that nothing has changed. If a name server returns something else, the
//! provider is read, and only its answer leads to a write. As soon as any record is read, the
//! address gets a complete vote.
//!
//! The name servers and the source are asked at the same time, and a new address ends the wait for
//! the name servers.

use crate::round::context::{FirstLook, RoundContext};
use crate::round::desired::waiting_records::WaitingRecords;
use crate::round::dns::look::{MAX_RECORDS, TIME_LIMIT, run_lookups};
use crate::round::input::sightings::{ExpectedAnswer, HOUR};
use crate::round::input::{DnsView, RegularCheck};
use crate::round::record::RoundRecord;
use crate::round::shared::other_addresses::{self, AnswerOrigin};
use dynflare_core::Timestamp;
use dynflare_core::desired::{DesiredRrSet, DesiredRrSetOutcome};
use dynflare_core::name::DomainName;
use dynflare_core::saved_state::dns_finding::{DnsAnswers, DnsObstacle};
use dynflare_provider::Adapter;
use std::future::pending;
use tokio::time::{Instant, timeout_at};

/// Looks up the records that would not be read otherwise. The result is empty if one of them needs
/// a new address first.
pub(crate) async fn look_first(context: &RoundContext, check: &RegularCheck) -> FirstLook {
    let records = RoundRecord::all(context);
    tokio::select! {
        first_look = look_at_settled(&records, check) => first_look,
        () = wait_for_new_values(&records) => FirstLook::default(),
        () = context.round.interrupt.wait() => FirstLook::default(),
    }
}

/// Completes when a record needs other values than it had in the last round, which may never
/// happen.
async fn wait_for_new_values(records: &[RoundRecord<'_>]) {
    let mut waiting = WaitingRecords::new(records);
    while let Some(ready) = waiting.next().await {
        for (record, known) in ready {
            if let DesiredRrSetOutcome::Desired(desired) =
                record.template.derive_for_uplinks(&known.addresses)
                && record.up_to_date_rrset.as_ref().is_some_and(|last_read| *last_read != desired)
                && record.left_name().is_none()
            {
                return;
            }
        }
    }
    pending::<()>().await;
}

async fn look_at_settled(records: &[RoundRecord<'_>], check: &RegularCheck) -> FirstLook {
    let deadline = Instant::now() + TIME_LIMIT;
    let mut lookups = Vec::new();
    for record in longest_unseen(records) {
        lookups.push((record, look_up_settled(record, deadline)));
    }

    let mut first_look = FirstLook::default();
    for (record, looks) in run_lookups(lookups, deadline).await {
        if note_sighting(record, &looks, check) {
            first_look.doubted.insert(record.index);
        }
        if !asks_own_server_first(record) {
            first_look.looks.insert(record.index, looks);
        }
    }
    first_look
}

/// The records whose turn it is.
fn longest_unseen<'a>(records: &[RoundRecord<'a>]) -> Vec<RoundRecord<'a>> {
    let mut records = records.to_vec();
    records.retain(|record| {
        let has_values =
            record.up_to_date_rrset.as_ref().is_some_and(|known| !known.values.is_empty());
        has_values && record.dns_view().is_ok()
    });
    records.sort_by_cached_key(|record| last_asked(*record));
    records.truncate(MAX_RECORDS);
    records
}

async fn look_up_settled(record: RoundRecord<'_>, deadline: Instant) -> Option<Vec<DnsAnswers>> {
    let DesiredRrSet { key, values, .. } = record.up_to_date_rrset.as_ref()?;
    let zone = known_zone(record);

    if asks_own_server_first(record)
        && let Adapter::RrSets(adapter) = record.adapter()
    {
        let read = async { adapter.get(&adapter.find_zone(zone, &key.name).await?, key).await };
        let answer = timeout_at(deadline, read).await.ok().and_then(Result::ok);
        return Some(vec![answer.map(|answer| vec![answer]).ok_or(DnsObstacle::Silence)]);
    }
    Some(record.look(zone, record.dns_facts(values, None), deadline).await)
}

/// Notes the answers about a record. Returns whether it may have changed at the provider.
fn note_sighting(record: RoundRecord, looks: &[DnsAnswers], check: &RegularCheck) -> bool {
    let (Some(desired), Some(answers)) = (&record.up_to_date_rrset, looks.first()) else {
        return false;
    };

    let origin =
        if asks_own_server_first(record) { AnswerOrigin::OwnServer } else { AnswerOrigin::Public };
    other_addresses::forget_deleted(record, &desired.values, looks, origin);

    let key = record.account_rrset_key();
    let unmanaged = record.state().unmanaged_values(&key).to_vec();
    let expected =
        ExpectedAnswer { desired, unmanaged: &unmanaged, is_proxied: record.was_proxied() };
    let needs_read =
        check.sightings.lock().entry(key).or_default().note(answers, &expected, record.now());

    // There is nothing to read, and updates that are sent again have limits of their own.
    if record.is_write_only() {
        record.needs_correction(&desired.values, looks)
    } else {
        needs_read
    }
}

/// Whether this check asks the account's server for a record. That shows a change at the provider,
/// but not what visitors get.
pub(super) fn asks_own_server_first(record: RoundRecord) -> bool {
    record.round().regular_check.is_some() && record.dns_view() == Ok(DnsView::OwnServer)
}

/// Whether other regular checks look up a record at the public name servers, so that this one need
/// not. With a long interval, they do not, because each of them reads the provider.
pub(super) fn has_turn_in_other_checks(record: RoundRecord) -> bool {
    if record.round().regular_check.is_none() || asks_own_server_first(record) {
        return false;
    }

    record.up_to_date_rrset.is_some()
        || last_asked(record).is_some_and(|asked| asked.distance(record.now()) < HOUR)
}

/// When a regular check has last looked up a record.
fn last_asked(record: RoundRecord) -> Option<Timestamp> {
    let sightings = record.round().regular_check.as_ref()?.sightings.lock();
    Some(sightings.get(&record.account_rrset_key())?.asked)
}

/// The zone of a record, if this is a regular check and the daemon knows it.
pub(super) fn known_zone(record: RoundRecord<'_>) -> Option<&DomainName> {
    record.round().regular_check.as_ref()?.zones.get(&record.index)
}
