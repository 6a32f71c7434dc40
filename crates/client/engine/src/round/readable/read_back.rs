//! Reads a record after its creation, until the provider lists it.
//!
//! If an API lists names in another form than its adapter expects, the record always seems to be
//! missing. Each check would create another one, and report a success.

use crate::round::desired::target::RecordTarget;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use dynflare_provider::RrSetAdapter;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::timeout;

/// The waits before each further read. Together, they exceed the 30 seconds that Tencent Cloud
/// documents for its lists.
const READ_INTERVALS: [Duration; 4] = [
    Duration::from_secs(2),
    Duration::from_secs(4),
    Duration::from_secs(10),
    Duration::from_secs(20),
];

/// Whether a record needs values, and had none when it was read.
pub(super) fn is_missing(listing: &ExistingRecords, target: &RecordTarget) -> bool {
    let existing = listing.values(&target.record.template);
    !target.desired.values.is_empty() && existing.is_some_and(|existing| existing.values.is_empty())
}

/// Notes the records that the provider lists after all.
pub(super) fn note_listed(listing: &ExistingRecords, records: &[RoundRecord]) {
    for record in records {
        let key = record.account_rrset_key();
        let was_unlisted = record.state().is_never_listed(&key);
        if was_unlisted
            && listing.values(&record.template).is_some_and(|existing| !existing.values.is_empty())
        {
            record.context.note(|state| state.note_never_listed(&key, false));
        }
    }
}

/// The written records that were missing `before`, and stay missing. If the first read fails, the
/// response to the write counts.
pub(super) async fn find_unlisted<'a>(
    zone: &ReadableZone<'a>,
    before: &ExistingRecords,
    mut targets: Vec<&RecordTarget<'a>>,
) -> BTreeSet<RoundRecord<'a>> {
    targets.retain(|target| is_missing(before, target));
    if targets.is_empty() {
        return BTreeSet::new();
    }

    let after = zone.read(targets.iter().map(|target| target.desired.key.clone()).collect()).await;
    targets.retain(|target| is_missing(&after, target));

    let mut missing: Vec<RoundRecord> = targets.iter().map(|target| target.record).collect();
    if zone.rrset_adapter().is_some_and(RrSetAdapter::may_list_late) && !missing.is_empty() {
        wait_until_listed(zone, &mut missing).await;
    }
    BTreeSet::from_iter(missing)
}

/// Reads the records again at growing intervals, and removes those that appear.
async fn wait_until_listed(zone: &ReadableZone<'_>, records: &mut Vec<RoundRecord<'_>>) {
    let context = zone.context;

    // If this process ends while it waits, the next one must not create them again.
    for record in &*records {
        context.state().note_never_listed(&record.account_rrset_key(), true);
    }
    context.round.state.save().await;

    for interval in READ_INTERVALS {
        let interrupt = context.round.interrupt.wait();
        if records.is_empty() || timeout(interval, interrupt).await.is_ok() {
            return;
        }

        let listing = zone.read(records.iter().map(|record| record.key().clone()).collect()).await;
        note_listed(&listing, records);
        records.retain(|record| context.state().is_never_listed(&record.account_rrset_key()));
    }
}
