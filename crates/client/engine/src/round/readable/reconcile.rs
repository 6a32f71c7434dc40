//! Lists the records of one zone, and updates those whose addresses are known.
//!
//! One attempt (`attempt.rs`) is usually enough. If it is unclear whether a write succeeded, the
//! records are listed again, and a second attempt applies what is missing. A later round does the
//! rest.

use crate::event::{ApplyProgress, RecordEvent, RecordOutcome};
use crate::round::isolation::{isolate, read_all};
use crate::round::readable::attempt::{PendingRecord, UpdateAttempt};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::{IndexedRecordEvents, RoundContext};
use dynflare_core::address::Family;
use dynflare_core::decision::UpdateDecision;
use dynflare_core::desired::{DesiredRrSet, TakeoverPolicy};
use dynflare_core::fault::Fault;
use dynflare_core::plan::KnownValues;
use dynflare_core::record::{AccountRrSetKey, Record, RrSet, RrSetKey};
use dynflare_core::record_policy::GraceState;
use dynflare_core::saved_state::SavedState;
use dynflare_provider::{Adapter, ProviderZone, RecordFilter, SharedResponses};
use itertools::Itertools;
use parking_lot::MutexGuard;
use std::collections::{BTreeMap, BTreeSet};
use std::convert::identity;

/// Reads and updates the records of one zone. Its methods are in the modules of the steps.
pub(crate) struct ZoneReconciler<'a> {
    pub(crate) context: &'a RoundContext,
    /// The account name in the saved state.
    pub(crate) account: &'a str,
    pub(crate) adapter: &'a Adapter,
    /// `None` if the provider only knows names, not zones.
    pub(crate) zone: Option<&'a ProviderZone>,
    pub(crate) repeats: RepeatReasons,
}

/// Why a write-only provider gets unchanged values again.
#[derive(Default)]
pub(crate) struct RepeatReasons {
    /// What the name servers return instead of them.
    pub(crate) in_dns: BTreeMap<RrSetKey, RrSet>,
    /// The records for which the user has requested it.
    pub(crate) forced: BTreeSet<RrSetKey>,
    /// The indexes of the records whose unclear update DNS shows. `None` before that look.
    pub(crate) applied: Option<BTreeSet<usize>>,
}

/// The values that a record should have.
pub(crate) struct RecordTarget {
    /// The position in the records of the round.
    pub(crate) index: usize,
    pub(crate) desired: DesiredRrSet,
    /// The address family that the machine certainly does not have, if the record has no values for
    /// this reason.
    pub(crate) absent: Option<Family>,
}

impl ZoneReconciler<'_> {
    pub(crate) fn account_rrset_key(&self, key: &RrSetKey) -> AccountRrSetKey {
        AccountRrSetKey { account: self.account.to_owned(), key: key.clone() }
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, SavedState> {
        self.context.state()
    }

    /// Creates an event about a record of this zone.
    pub(crate) fn event(&self, index: usize, outcome: RecordOutcome) -> RecordEvent {
        self.context.event(index, self.zone, outcome)
    }

    /// The event of a record whose update has failed without changing anything.
    pub(crate) fn failed_event(&self, index: usize, fault: Fault) -> RecordEvent {
        self.event(index, RecordOutcome::Failed(fault, ApplyProgress::Nothing))
    }

    /// The event of a record that the guard of the configuration did not let this round write.
    pub(crate) fn unpermitted_event(&self, index: usize, fault: &Fault) -> RecordEvent {
        let is_superseded = self.context.round.state.guard.is_outdated();
        RecordEvent { is_superseded, ..self.failed_event(index, fault.clone()) }
    }

    /// Lists the existing records with these names and types.
    pub(crate) async fn list(&self, indices: &[usize]) -> ExistingRecords {
        let listing = self.read_and_forget_deleted(indices).await;
        self.note_listed(&listing, indices);
        listing
    }

    /// The names and types on which the decisions about these records depend.
    fn keys_to_read(&self, indices: &[usize]) -> Vec<RrSetKey> {
        let mut keys = BTreeSet::new();
        for index in indices {
            let template = &self.context.round.records[*index].template;
            keys.insert(template.key().clone());

            // Whether a name is proxied or belongs to others depends on its records of both types.
            // Cloudflare returns them in one response.
            let may_be_proxied = matches!(self.adapter, Adapter::Records(_))
                && template.key().rtype.family().is_some();
            if may_be_proxied || template.takeover() == TakeoverPolicy::Forbidden {
                for family in Family::BOTH {
                    keys.insert(RrSetKey {
                        name: template.key().name.clone(),
                        rtype: family.into(),
                    });
                }
            }
        }
        keys.into_iter().collect()
    }

    /// Reads records, and updates the saved state with what exists.
    async fn read_and_forget_deleted(&self, indices: &[usize]) -> ExistingRecords {
        let keys = self.keys_to_read(indices);
        let listing = self.read(keys.clone()).await;
        if self.context.round.mode.writes() {
            self.forget_deleted_values(&listing, &keys).await;
        }
        listing
    }

    /// Reads records from the provider.
    pub(crate) async fn read(&self, keys: Vec<RrSetKey>) -> ExistingRecords {
        match self.adapter {
            Adapter::Records(adapter) => {
                let listed = isolate(async {
                    adapter.list_records(self.required_zone(), RecordFilter::Keys(&keys)).await
                })
                .await;
                let by_name = |records: Vec<Record>| {
                    records.into_iter().into_group_map_by(|record| record.key.name.clone())
                };
                ExistingRecords::Records(listed.and_then(identity).map(by_name))
            }
            Adapter::RrSets(adapter) => {
                let responses = &SharedResponses::default();
                let read = |key: RrSetKey| {
                    (key.clone(), async move {
                        adapter.get_shared(self.required_zone(), &key, responses).await
                    })
                };
                let sets = read_all(keys.into_iter().map(read).collect()).await;
                ExistingRecords::RrSets(sets.into_iter().collect())
            }
            Adapter::Push(_) => ExistingRecords::Unavailable,
        }
    }

    /// The zone of a provider that returns records.
    pub(crate) fn required_zone(&self) -> &ProviderZone {
        self.zone.expect("invariant: these providers require a zone")
    }

    /// Updates records whose values are known. The values of the `undecided` ones are currently
    /// unknown.
    pub(crate) async fn reconcile(
        &self,
        listing: &ExistingRecords,
        targets: Vec<RecordTarget>,
        undecided: &BTreeSet<RrSetKey>,
    ) -> IndexedRecordEvents {
        if matches!(listing, ExistingRecords::Unavailable) {
            return self.reconcile_push(targets, undecided).await;
        }

        let records = targets.into_iter().map(PendingRecord::new).collect();
        let first = UpdateAttempt::new(self, listing).update(records).await;

        let mut events = first.events;
        for (index, event) in self.resolve_unclear_writes(first.unclear).await {
            events.insert(index, RecordEvent { had_unclear_write: true, ..event });
        }
        events
    }

    /// Lists the records again, and writes what is missing. If that is unclear too, a last listing
    /// determines the outcome.
    async fn resolve_unclear_writes(&self, records: Vec<PendingRecord>) -> IndexedRecordEvents {
        if records.is_empty() {
            return IndexedRecordEvents::new();
        }

        let listing = self.list_again(&records).await;
        let second = UpdateAttempt::new(self, &listing).update(records).await;

        let mut events = second.events;
        if !second.unclear.is_empty() {
            let listing = self.list_again(&second.unclear).await;
            events.extend(UpdateAttempt::new(self, &listing).verify(second.unclear).await);
        }
        events
    }

    async fn list_again(&self, records: &[PendingRecord]) -> ExistingRecords {
        let indices: Vec<usize> = records.iter().map(PendingRecord::index).collect();
        self.read_and_forget_deleted(&indices).await
    }

    /// The event of a record that is not written now.
    pub(crate) fn event_without_write(
        &self,
        target: RecordTarget,
        decision: UpdateDecision,
    ) -> RecordEvent {
        let index = target.index;
        let (outcome, notes) = match decision {
            UpdateDecision::Keep(kept) => (self.kept_outcome(target, kept.current), kept.notes),
            UpdateDecision::Change(change) => {
                (RecordOutcome::Pending(change.steps, change.effect), change.notes)
            }
            UpdateDecision::DeleteLater(seconds) => {
                let family = target
                    .absent
                    .expect("invariant: only records without an address are deleted later");
                (RecordOutcome::Grace(family, seconds), Vec::new())
            }
            UpdateDecision::Refuse(refusal) => (RecordOutcome::Refused(refusal), Vec::new()),
            UpdateDecision::Block(refusal) => (RecordOutcome::Guarded(refusal), Vec::new()),
        };
        RecordEvent { notes, ..self.event(index, outcome) }
    }

    /// The outcome of a record that is not changed. If it has no address, its remaining values are
    /// left over: those that Dynflare has created would have led to a deletion.
    fn kept_outcome(&self, target: RecordTarget, known: KnownValues) -> RecordOutcome {
        // A client of `dynflare serve` can request a deletion although this machine has an address.
        let is_requested = self.is_requested(target.index);
        match target.absent {
            Some(family) if !is_requested && !known.managed.is_empty() => {
                RecordOutcome::LeftOver(family, known.managed, GraceState::NotYet)
            }
            Some(_) | None => RecordOutcome::Unchanged(target.desired.values),
        }
    }
}
