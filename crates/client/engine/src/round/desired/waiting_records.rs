//! Hands out each record as soon as its own addresses are known, so that a slow detection does not
//! delay other records.

use crate::detection::DetectionKey;
use crate::round::address::detections::DetectionProgress;
use crate::round::address::record_address::awaited_address;
use crate::round::desired::evidence::{KnownAddresses, UplinkSelector};
use crate::round::managed_record::ManagedRecord;
use crate::round::record::RoundRecord;
use std::collections::BTreeSet;
use std::net::IpAddr;

/// Records whose detections have ended.
pub(crate) type ReadyRecords<'a> = Vec<(RoundRecord<'a>, KnownAddresses)>;

/// Records that are waiting for their detections.
pub(crate) struct WaitingRecords<'a> {
    records: Vec<RoundRecord<'a>>,
    /// Their detections that were still running at the last call.
    pending: BTreeSet<DetectionKey>,
}

impl<'a> WaitingRecords<'a> {
    pub(crate) fn new(records: &[RoundRecord<'a>]) -> Self {
        let pending = records.iter().flat_map(|record| record.detection_keys()).collect();
        Self { records: records.to_vec(), pending }
    }

    /// Waits for the next detection, and returns the records whose addresses are known then,
    /// possibly none. `None` after the last record.
    pub(crate) async fn next(&mut self) -> Option<ReadyRecords<'a>> {
        self.next_listed(|_| None).await
    }

    /// The same for records whose provider has just listed their values.
    pub(crate) async fn next_listed(
        &mut self,
        listed_values: impl Fn(&ManagedRecord) -> Option<Vec<String>>,
    ) -> Option<ReadyRecords<'a>> {
        let context = self.records.first()?.context;
        context.detections.next(&self.pending).await;
        self.pending
            .retain(|key| matches!(context.detections.progress(key), DetectionProgress::Pending));

        let mut ready = Vec::new();
        for record in std::mem::take(&mut self.records) {
            let preferred = &preferred_addresses(record, listed_values(&record));
            let selector = UplinkSelector { record, preferred };
            match selector.known_addresses() {
                Some(known) => ready.push((record, known)),
                None => self.records.push(record),
            }
        }
        Some(ready)
    }
}

/// The addresses that a record prefers if the machine has several, best first. This keeps it from
/// changing needlessly.
pub(crate) fn preferred_addresses(record: RoundRecord, listed: Option<Vec<String>>) -> Vec<IpAddr> {
    let key = record.account_rrset_key();
    let saved = record.state().managed_values(&key);
    let last_read = || Some(record.up_to_date_rrset.as_ref()?.values.clone());
    let existing = listed.or_else(last_read).unwrap_or_default();

    // Next to its own value, the record can have those of other machines.
    let (own, others): (Vec<_>, Vec<_>) =
        existing.into_iter().partition(|value| saved.contains(value));
    let mut addresses: Vec<IpAddr> =
        [own, others, saved].concat().iter().filter_map(|value| value.parse().ok()).collect();

    // After a new prefix, an address from DHCP such as `…::10` appears late. If the record got
    // a substitute meanwhile, it returns to its usual ending.
    let last_change = record.state().changes(&key).last().and_then(awaited_address);
    if let Some((substitute, usual)) = last_change
        && addresses.first() == Some(&substitute)
    {
        addresses.insert(0, usual);
    }
    addresses
}
