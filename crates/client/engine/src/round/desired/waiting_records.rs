//! Hands out each record as soon as its own addresses are known, so that a slow detection does not
//! delay other records.

use crate::detection::DetectionKey;
use crate::round::address::detections::DetectionProgress;
use crate::round::address::record_address::awaited_address;
use crate::round::desired::evidence::{KnownAddresses, UplinkSelector};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::{ManagedRecord, RoundContext};
use std::collections::BTreeSet;
use std::net::IpAddr;

/// Records that are waiting for their detections.
pub(crate) struct WaitingRecords<'a> {
    context: &'a RoundContext,
    /// `None` if the provider was not asked.
    listing: Option<&'a ExistingRecords>,
    /// Their detections that were still running at the last call.
    pending: BTreeSet<DetectionKey>,
    records: Vec<usize>,
}

impl<'a> WaitingRecords<'a> {
    pub(crate) fn new(
        context: &'a RoundContext,
        records: &[usize],
        listing: Option<&'a ExistingRecords>,
    ) -> Self {
        let keys = records.iter().flat_map(|index| context.round.records[*index].detection_keys());
        Self { context, listing, pending: keys.collect(), records: records.to_vec() }
    }

    /// Waits for the next detection, and returns the records whose addresses are known then,
    /// possibly none. `None` after the last record.
    pub(crate) async fn next(&mut self) -> Option<Vec<(usize, KnownAddresses)>> {
        if self.records.is_empty() {
            return None;
        }
        let context = self.context;
        context.detections.next(&self.pending).await;
        self.pending
            .retain(|key| matches!(context.detections.progress(key), DetectionProgress::Pending));

        let mut ready = Vec::new();
        for index in std::mem::take(&mut self.records) {
            let managed = &context.round.records[index];
            let selector =
                UplinkSelector { context, managed, preferred: &self.preferred_addresses(managed) };
            match selector.known_addresses() {
                Some(known) => ready.push((index, known)),
                None => self.records.push(index),
            }
        }
        Some(ready)
    }

    /// The addresses that a record prefers if the machine has several, best first. This keeps it
    /// from changing needlessly.
    fn preferred_addresses(&self, managed: &ManagedRecord) -> Vec<IpAddr> {
        let key = managed.account_rrset_key();
        let saved = self.context.state().managed_values(&key);

        // Next to its own value, the record can have those of other machines.
        let (own, others): (Vec<_>, Vec<_>) =
            self.existing_values(managed).into_iter().partition(|value| saved.contains(value));
        let mut addresses: Vec<IpAddr> =
            [own, others, saved].concat().iter().filter_map(|value| value.parse().ok()).collect();

        // After a new prefix, an address from DHCP such as `…::10` appears late. If the record got
        // a substitute meanwhile, it returns to its usual ending.
        let last_change = self.context.state().changes(&key).last().and_then(awaited_address);
        if let Some((substitute, usual)) = last_change
            && addresses.first() == Some(&substitute)
        {
            addresses.insert(0, usual);
        }
        addresses
    }

    /// The values of a record as they were read now, or else in the last round.
    fn existing_values(&self, managed: &ManagedRecord) -> Vec<String> {
        let listed = self.listing.and_then(|listing| listing.values(&managed.template));
        match (listed, &managed.up_to_date_rrset) {
            (Some(listed), _) => listed.values,
            (None, Some(earlier)) => earlier.values.clone(),
            (None, None) => Vec::new(),
        }
    }
}
