//! The data of one pass over some records of a write-only provider.

use crate::event::{KnowledgeOrigin, RecordEvent, RecordOutcome};
use crate::round::desired::target::RecordTarget;
use crate::round::record::{RecordEvents, RoundRecord};
use crate::round::write_only::account::{WriteOnlyAccount, other_family};
use crate::round::write_only::other_family::{FamilyAddress, OtherFamily};
use dynflare_core::Timestamp;
use dynflare_core::failure::suspension::waits::{FailedAttempt, FailureKind};
use dynflare_core::plan::{PlanEffect, PlanNote, PushStep};
use dynflare_core::record::{AccountRrSetKey, RrSet, RrSetKey};
use dynflare_core::saved_state::{FailedUpdate, LastPush, PushCertainty, SavedState};
use dynflare_provider::push::{PushOutcome, PushUpdateError};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// The records of a pass. The last five fields are only set for a second pass.
#[derive(Default)]
pub(super) struct PassInput<'a> {
    pub(super) targets: Vec<RecordTarget<'a>>,
    /// The other records, whose address is unknown for now.
    pub(super) undecided: BTreeSet<RrSetKey>,
    /// The records that have a current address, whether they are among the targets or not.
    pub(super) with_address: BTreeSet<RrSetKey>,
    /// Whether the unclear updates among the targets have been looked up in DNS.
    pub(super) has_looked_up_unclear: bool,
    /// The records whose unclear update DNS shows.
    pub(super) applied: BTreeSet<RoundRecord<'a>>,
    /// What the name servers return instead of values that the provider has accepted.
    pub(super) in_dns: BTreeMap<RoundRecord<'a>, RrSet>,
    /// Those of them whose request would contain a saved address that this round has not confirmed.
    pub(super) with_unconfirmed_family: BTreeSet<RoundRecord<'a>>,
    /// The records that `--force` sends again.
    pub(super) forced: BTreeSet<RoundRecord<'a>>,
}

/// A running pass. Each step moves records from `due` to `events`.
pub(super) struct PushPass<'a, 'i> {
    pub(super) account: WriteOnlyAccount<'a>,
    pub(super) input: &'i PassInput<'a>,
    /// The updates that are still to be sent.
    pub(super) due: Vec<PendingPush<'a>>,
    /// The records that are finished.
    pub(super) events: RecordEvents<'a>,
    /// What planning has found out about the addresses of the targets.
    pub(super) addresses: BTreeMap<RrSetKey, FamilyAddress>,
}

impl<'a, 'i> PushPass<'a, 'i> {
    pub(super) fn new(account: WriteOnlyAccount<'a>, input: &'i PassInput<'a>) -> Self {
        Self {
            account,
            input,
            due: Vec::new(),
            events: RecordEvents::new(),
            addresses: BTreeMap::new(),
        }
    }

    /// The facts about a record, if the other family of its name gets a request in this pass.
    pub(super) fn family_facts<'s>(
        &self,
        key: &AccountRrSetKey,
        state: &'s SavedState,
    ) -> OtherFamily<'s> {
        let address = match self.addresses.get(&key.key) {
            Some(address) => *address,
            None if self.input.undecided.contains(&key.key) => FamilyAddress::Undecided,
            None => FamilyAddress::Missing,
        };
        self.account.family_facts(key, address, state)
    }

    /// The key and the facts of the other family of a due update.
    pub(super) fn other_family_of<'s>(
        &self,
        push: &PendingPush<'_>,
        state: &'s SavedState,
    ) -> Option<(AccountRrSetKey, OtherFamily<'s>)> {
        let (_, key) = other_family(&push.target.key)?;
        let mut facts = self.family_facts(&key, state);
        if push.changed_family.is_some() {
            facts.address = FamilyAddress::Replaced;
        }
        Some((key, facts))
    }

    /// Finishes the due updates without sending them.
    pub(super) fn finish_all(&mut self, event: impl Fn(PendingPush) -> RecordEvent) {
        self.events.extend(self.due.drain(..).map(|push| (push.target.record, event(push))));
    }
}

/// The values that a record of a write-only account should have.
pub(super) struct PushTarget<'a> {
    pub(super) account: WriteOnlyAccount<'a>,
    pub(super) record: RoundRecord<'a>,
    /// The record's key in the saved state.
    pub(super) key: AccountRrSetKey,
    pub(super) values: Vec<String>,
}

impl<'a> PushTarget<'a> {
    pub(super) fn new(account: WriteOnlyAccount<'a>, target: &RecordTarget<'a>) -> Self {
        let RecordTarget { record, desired, .. } = target;
        Self {
            account,
            record: *record,
            key: record.account_rrset_key(),
            values: desired.values.clone(),
        }
    }

    /// The event that says that the provider has the values already.
    pub(super) fn unchanged_event(&self) -> RecordEvent {
        self.record.event(RecordOutcome::Unchanged(self.values.clone()))
    }
}

/// The update that a record needs.
pub(super) struct PendingPush<'a> {
    pub(super) target: PushTarget<'a>,
    /// The planned request, with its reason.
    pub(super) step: PushStep,
    pub(super) effect: PlanEffect,
    pub(super) notes: Vec<PlanNote>,

    /// The record of the other family, if someone else has changed it. The request leaves out its
    /// saved address, which is only forgotten after a success, so that a retry gets the same note.
    pub(super) changed_family: Option<AccountRrSetKey>,
    /// What DNS shows for the other family, if the provider would reset it.
    pub(super) other_in_dns: FamilyInDns,
    /// The previous request. It is set just before this one is sent.
    pub(super) previous: Option<LastPush>,
    /// The previous update, if it has failed.
    pub(super) last_failure: Option<FailedUpdate>,
    /// Whether `--force` is the only reason for it.
    pub(super) is_only_forced: bool,
}

/// What DNS adds to the saved state's knowledge about the other family of a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FamilyInDns {
    /// Nothing, or it was not asked.
    NoNews,
    /// The name has no such record.
    Missing,
    /// It has this address, which the request must contain.
    Address(IpAddr),
    /// It has an address that is not public, or may be that of a parked domain.
    Unusable,
}

impl PendingPush<'_> {
    /// Whether the request leaves out an address that DNS has shown for the other family.
    pub(super) fn loses_other_family(&self) -> bool {
        match self.other_in_dns {
            FamilyInDns::Address(_) => false,
            FamilyInDns::Unusable => true,
            FamilyInDns::NoNews | FamilyInDns::Missing => self.changed_family.is_some(),
        }
    }

    pub(super) fn last_attempt(&self) -> Option<&FailedAttempt> {
        self.last_failure.as_ref()?.attempt.as_ref()
    }

    /// This update as an attempt that has failed now.
    pub(super) fn failed_attempt(&self, kind: FailureKind, now: Timestamp) -> FailedAttempt {
        let mut attempt = FailedAttempt::new(kind, &self.target.values, self.last_attempt(), now);

        // An interrupted run or an earlier version has not saved which values it has sent.
        if self.last_attempt().is_none() {
            let unclear = self.previous.filter(|push| push.outcome == PushCertainty::No);
            attempt.other_values_at = unclear.map(|push| push.at);
        }
        attempt
    }
}

/// The response to one update.
pub(super) type PushResult = Result<PushOutcome, PushUpdateError>;

/// Marks an event as not based on an answer of the provider.
pub(super) fn from_saved_state(event: RecordEvent) -> RecordEvent {
    RecordEvent { knowledge_origin: KnowledgeOrigin::EarlierRound, ..event }
}
