//! The handle with which the steps of a round pass a record.

use crate::event::{ApplyProgress, RecordEvent, RecordOutcome};
use crate::event::{EntryFacts, ProviderFacts, ReadableFacts, RefusalFacts, WriteOnlyFacts};
use crate::round::context::RoundContext;
use crate::round::input::Round;
use crate::round::managed_record::{AddressInput, ManagedRecord};
use dynflare_core::Timestamp;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_core::saved_state::left_name::LeftName;
use dynflare_provider::Adapter;
use parking_lot::MutexGuard;
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ops::Deref;

/// A record of a running round. It dereferences to its settings, and sorts by its index.
#[derive(Clone, Copy)]
pub(super) struct RoundRecord<'a> {
    pub(super) context: &'a RoundContext,
    /// The position in [`Round::records`], by which the caller of the round knows it.
    pub(super) index: usize,
}

/// The events of some records.
pub(super) type RecordEvents<'a> = BTreeMap<RoundRecord<'a>, RecordEvent>;

impl<'a> RoundRecord<'a> {
    /// All records of a round.
    pub(super) fn all(context: &'a RoundContext) -> Vec<Self> {
        (0..context.round.records.len()).map(|index| Self { context, index }).collect()
    }

    /// The first record with this account and name.
    pub(super) fn first(
        context: &'a RoundContext,
        account: &str,
        name: &DomainName,
    ) -> Option<Self> {
        let index = *context.first_records.get(&(account.to_owned(), name.clone()))?;
        Some(Self { context, index })
    }

    pub(super) fn round(self) -> &'a Round {
        &self.context.round
    }

    /// The time at which the round has started.
    pub(super) fn now(self) -> Timestamp {
        self.round().now
    }

    /// Locks the state.
    pub(super) fn state(self) -> MutexGuard<'a, SavedState> {
        self.context.state()
    }

    pub(super) fn settings(self) -> &'a ManagedRecord {
        &self.round().records[self.index]
    }

    /// Its name and type.
    pub(super) fn key(self) -> &'a RrSetKey {
        self.settings().template.key()
    }

    pub(super) fn name(self) -> &'a DomainName {
        &self.key().name
    }

    /// The adapter of its account.
    pub(super) fn adapter(self) -> &'a Adapter {
        self.context.adapter(&self.adapter_key())
    }

    /// Whether its provider does not return records.
    pub(super) fn is_write_only(self) -> bool {
        self.round().push_limits(&self).is_some()
    }

    /// Whether its values are requested, for example by a client of `dynflare serve`, and not
    /// detected.
    pub(super) fn is_requested(self) -> bool {
        matches!(self.addresses, AddressInput::Given(_))
    }

    /// Whether its values follow a detection, and are neither requested nor withdrawn.
    pub(super) fn is_detected(self) -> bool {
        matches!(self.addresses, AddressInput::Pool | AddressInput::Source(_))
    }

    /// The key of its hostname's record of the other IP version, if the configuration has that.
    pub(super) fn other_family_key(self) -> Option<AccountRrSetKey> {
        let family = self.key().rtype.family()?;
        let key = self.account_rrset_key().with_type(family.other().into());
        self.round().listed_records.contains(&key).then_some(key)
    }

    /// Whether it is left out, because its hostname keeps only the other IP version.
    pub(super) fn is_omitted(self) -> bool {
        self.has_automatic_types && self.context.has_omitted(&self.account_rrset_key())
    }

    /// Whether its hostname keeps only this IP version.
    pub(super) fn is_only_family(self) -> bool {
        self.has_automatic_types
            && self.other_family_key().is_some_and(|key| self.context.has_omitted(&key))
    }

    /// The values that Dynflare has created in a record set of its account.
    pub(super) fn created_values(self, key: &AccountRrSetKey) -> Vec<String> {
        match self.adapter() {
            Adapter::RrSets(_) => self.state().known_rrset_values(key).created,
            Adapter::Records(_) | Adapter::Push(_) => self.state().known_values(key).created,
        }
    }

    /// Why this record was left alone when it was last read.
    pub(super) fn left_name(self) -> Option<LeftName> {
        let left = self.state().left_name(&self.account_rrset_key())?.clone();
        let has_ended =
            left.is_single_family() && !self.template.is_for_app() && !self.is_omitted();
        (!has_ended).then_some(left)
    }

    pub(super) fn event(self, outcome: RecordOutcome) -> RecordEvent {
        let is_denied = outcome
            .fault()
            .is_some_and(|fault| fault.class == FaultClass::Denied && !fault.is_from_gateway);
        let credentials = self.round().credential_sources.get(&self.account);
        let rejected_credentials = credentials.filter(|_| is_denied).cloned();
        let named_source = self.named_source().map(|source| source.id.clone());
        let provider = if self.is_write_only() {
            ProviderFacts::WriteOnly(WriteOnlyFacts::default())
        } else {
            ProviderFacts::Readable(ReadableFacts::default())
        };

        RecordEvent {
            zone: self.zone.clone(),
            entry: EntryFacts { text: self.text.clone(), named_source, ..EntryFacts::default() },
            refusal: RefusalFacts { rejected_credentials, ..RefusalFacts::default() },
            provider,
            ..RecordEvent::new(self.account.clone(), self.key().clone(), outcome)
        }
    }

    /// The event of an update that has failed without changing anything.
    pub(super) fn failed_event(self, fault: Fault) -> RecordEvent {
        self.event(RecordOutcome::Failed(fault, ApplyProgress::Nothing))
    }

    /// The event of a write that the guard of the configuration has not permitted.
    pub(super) fn unpermitted_event(self, fault: &Fault) -> RecordEvent {
        let mut event = self.failed_event(fault.clone());
        event.write.is_superseded = self.round().state.guard.is_outdated();
        event
    }

    /// The event of an update that was interrupted. It is unknown what was already written.
    pub(super) fn aborted_event(self, fault: &Fault) -> RecordEvent {
        if self.round().mode.writes() {
            self.event(RecordOutcome::Unconfirmed(fault.clone()))
        } else {
            self.failed_event(fault.clone())
        }
    }
}

/// Gives each of these records an event.
pub(super) fn events_of<'a>(
    records: &[RoundRecord<'a>],
    event: impl Fn(RoundRecord) -> RecordEvent,
) -> RecordEvents<'a> {
    records.iter().map(|&record| (record, event(record))).collect()
}

/// Sorts groups of records by their oldest write. The others are more likely to be up to date, so
/// they can wait.
pub(super) fn oldest_first<K>(groups: BTreeMap<K, Vec<RoundRecord>>) -> Vec<(K, Vec<RoundRecord>)> {
    let written = |record: &RoundRecord| record.state().last_written(&record.account_rrset_key());
    let mut groups = Vec::from_iter(groups);
    groups.sort_by_cached_key(|(_, records)| records.iter().map(written).min().flatten());
    groups
}

impl Deref for RoundRecord<'_> {
    type Target = ManagedRecord;

    fn deref(&self) -> &ManagedRecord {
        self.settings()
    }
}

impl Ord for RoundRecord<'_> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.index.cmp(&other.index)
    }
}

impl PartialOrd for RoundRecord<'_> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for RoundRecord<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.index == other.index
    }
}

impl Eq for RoundRecord<'_> {}
