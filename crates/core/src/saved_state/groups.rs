//! The maps that have an entry for a record, in three groups. The groups differ in whether replicas
//! share them, and in whether a task saves its changes to them.
//!
//! Each map is merged on its own, so that two jobs which change different facts about one record
//! do not overwrite each other. Each function takes its group apart without `..`, so that a new
//! map does not compile until it is handled, or ignored with a reason.

use crate::record::AccountRrSetKey;
use crate::saved_state::SavedRrSetState;
use crate::saved_state::apps::Adoption;
use crate::saved_state::details::{RecordDetails, UnmanagedValues};
use crate::saved_state::dns::DnsStates;
use crate::saved_state::hidden_addresses::{HiddenAddress, HiddenAddressKey};
use crate::saved_state::listed_addresses::ListedAddresses;
use crate::saved_state::notice::wording::Wording;
use crate::saved_state::other_addresses::{KeptRecord, RecordJob, SeenAddresses};
use crate::saved_state::public_addresses::SavedPublicAddresses;
use crate::saved_state::refusals::{FailedUpdate, ReportedWait};
use crate::saved_state::takeovers::ReplacedAddress;
use crate::serialization::map_changes::apply_changes;
use alloc::collections::BTreeMap;

/// One fact about each record that has it.
pub(super) type RecordMap<V> = BTreeMap<AccountRrSetKey, V>;

/// What has happened to records in earlier rounds, and decides about later requests and
/// notifications. Replicas share it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct PastOutcomes {
    pub(super) failed_updates: RecordMap<FailedUpdate>,
    pub(super) adoptions: RecordMap<Adoption>,
}

impl PastOutcomes {
    pub(super) fn merge(&mut self, before: &Self, after: &Self) {
        let Self { failed_updates, adoptions } = self;

        apply_changes(failed_updates, &before.failed_updates, &after.failed_updates);
        apply_changes(adoptions, &before.adoptions, &after.adoptions);
    }

    /// Forgets deleted records. A failed update stays, because it ends by the rules for retries.
    pub(super) fn retain(&mut self, is_needed: impl Fn(&AccountRrSetKey) -> bool) {
        let Self { adoptions, failed_updates: _ } = self;

        adoptions.retain(|key, _| is_needed(key));
    }
}

/// What describes the records at their providers. Replicas share it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct SharedDetails {
    pub(super) details: RecordMap<RecordDetails>,
    /// Of the warnings in `details`.
    pub(super) wordings: RecordMap<Wording>,
    pub(super) unmanaged: RecordMap<UnmanagedValues>,
    pub(super) public_addresses: RecordMap<SavedPublicAddresses>,
    pub(super) takeovers: RecordMap<ReplacedAddress>,
    pub(super) kept: RecordMap<KeptRecord>,
    /// The records that a task has forgotten, although their provider keeps them. Only reports
    /// read this.
    pub(super) dropped: RecordMap<SavedRrSetState>,
    /// These outlast the records that they were learned from.
    pub(super) hidden_addresses: BTreeMap<HiddenAddressKey, HiddenAddress>,
}

impl SharedDetails {
    pub(super) fn merge(&mut self, before: &Self, after: &Self) {
        let Self {
            details,
            wordings,
            unmanaged,
            public_addresses,
            takeovers,
            kept,
            dropped,
            hidden_addresses,
        } = self;

        apply_changes(details, &before.details, &after.details);
        apply_changes(wordings, &before.wordings, &after.wordings);
        apply_changes(unmanaged, &before.unmanaged, &after.unmanaged);
        apply_changes(public_addresses, &before.public_addresses, &after.public_addresses);
        apply_changes(takeovers, &before.takeovers, &after.takeovers);
        apply_changes(kept, &before.kept, &after.kept);
        apply_changes(dropped, &before.dropped, &after.dropped);
        apply_changes(hidden_addresses, &before.hidden_addresses, &after.hidden_addresses);
    }

    /// Forgets deleted records. Kept and dropped ones still exist at their provider.
    pub(super) fn retain(&mut self, is_needed: impl Fn(&AccountRrSetKey) -> bool) {
        let Self {
            details,
            wordings,
            unmanaged,
            public_addresses,
            takeovers,
            kept: _,
            dropped: _,
            hidden_addresses: _,
        } = self;

        details.retain(|key, _| is_needed(key));
        wordings.retain(|key, _| is_needed(key));
        unmanaged.retain(|key, _| is_needed(key));
        public_addresses.retain(|key, _| is_needed(key));
        takeovers.retain(|key, _| is_needed(key));
    }

    /// Copies one record. The values of others stay, because only a listing can correct them.
    pub(super) fn copy_record(&mut self, key: &AccountRrSetKey, source: &Self) {
        let Self {
            details,
            wordings,
            public_addresses,
            takeovers,
            kept,
            dropped,
            unmanaged: _,
            hidden_addresses: _,
        } = self;

        copy_entry(details, &source.details, key);
        copy_entry(wordings, &source.wordings, key);
        copy_entry(public_addresses, &source.public_addresses, key);
        copy_entry(takeovers, &source.takeovers, key);
        copy_entry(kept, &source.kept, key);
        copy_entry(dropped, &source.dropped, key);
    }
}

/// What each machine finds out about the records in its own rounds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct LocalDetails {
    pub(super) dns: DnsStates,
    pub(super) waits: RecordMap<ReportedWait>,
    /// Unlike [`SharedDetails::unmanaged`], these forbid no takeover.
    pub(super) other_addresses: RecordMap<SeenAddresses>,
    pub(super) listed_addresses: RecordMap<ListedAddresses>,
    pub(super) jobs: RecordMap<RecordJob>,
}

impl LocalDetails {
    pub(super) fn merge(&mut self, before: &Self, after: &Self) {
        let Self { dns, waits, other_addresses, listed_addresses, jobs } = self;

        dns.merge(&before.dns, &after.dns);
        apply_changes(waits, &before.waits, &after.waits);
        apply_changes(other_addresses, &before.other_addresses, &after.other_addresses);
        apply_changes(listed_addresses, &before.listed_addresses, &after.listed_addresses);
        apply_changes(jobs, &before.jobs, &after.jobs);
    }

    /// Forgets deleted records.
    pub(super) fn retain(&mut self, is_needed: impl Fn(&AccountRrSetKey) -> bool) {
        let Self { dns, waits, other_addresses, listed_addresses, jobs } = self;

        dns.retain(&is_needed);
        waits.retain(|key, _| is_needed(key));
        other_addresses.retain(|key, _| is_needed(key));
        listed_addresses.retain(|key, _| is_needed(key));
        jobs.retain(|key, _| is_needed(key));
    }

    /// Copies one record. Its wait stays, because its failure does.
    pub(super) fn copy_record(&mut self, key: &AccountRrSetKey, source: &Self) {
        let Self { dns, other_addresses, listed_addresses, jobs, waits: _ } = self;

        dns.put(key, source.dns.get(key));
        copy_entry(other_addresses, &source.other_addresses, key);
        copy_entry(listed_addresses, &source.listed_addresses, key);
        copy_entry(jobs, &source.jobs, key);
    }

    /// Whether later processes would report the same with both.
    pub(super) fn is_equivalent_to(&self, other: &Self) -> bool {
        let Self { dns, waits, other_addresses, listed_addresses, jobs } = self;

        dns.is_equivalent_to(&other.dns)
            && *waits == other.waits
            && *other_addresses == other.other_addresses
            && *listed_addresses == other.listed_addresses
            && *jobs == other.jobs
    }
}

/// Gives a key the value that it has in `source`, or removes it if it has none there.
pub(super) fn copy_entry<V: Clone>(
    map: &mut RecordMap<V>,
    source: &RecordMap<V>,
    key: &AccountRrSetKey,
) {
    match source.get(key) {
        Some(value) => map.insert(key.clone(), value.clone()),
        None => map.remove(key),
    };
}
