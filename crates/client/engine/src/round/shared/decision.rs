//! Prepares the facts with which [`decide_record`](dynflare_core::decision::decide_record) decides
//! about a record at any provider, and explains the decisions that lead to no write.

use crate::event::{RecordEvent, RecordOutcome};
use crate::round::address::named_source::accepted_blocks;
use crate::round::desired::target::RecordTarget;
use crate::round::managed_record::AddressInput;
use dynflare_core::decision::safety::SafetyLimits;
use dynflare_core::decision::{
    DecisionInput, RecordDecision, RecordFacts, RecordRole, RemovalCause, UpdateDecision,
};
use dynflare_core::desired::record_policy::{CleanupPolicy, GraceState, RecordPolicy};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::{KnownValues, ObservedRecords};
use dynflare_core::quorum::uplink::UplinkSelection;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_provider::NEW_RECORD_TTL;

/// The facts about a record that do not depend on its provider.
pub(crate) struct DecisionBasis<'a> {
    pub(crate) target: &'a RecordTarget<'a>,
    pub(crate) key: AccountRrSetKey,
    policy: RecordPolicy,
    limits: SafetyLimits,
}

impl<'a> DecisionBasis<'a> {
    pub(crate) fn new(target: &'a RecordTarget<'a>) -> Self {
        let record = target.record;
        let mut limits = record.round().limits.clone();
        if let Some(source) = record.named_source() {
            limits.allow.extend(accepted_blocks(source));
        }
        Self {
            target,
            key: record.account_rrset_key(),
            policy: record.round().policy(&record),
            limits,
        }
    }

    /// Lets a record without an address keep its values.
    pub(super) fn without_deletion(mut self) -> Self {
        self.policy.on_no_address = CleanupPolicy::Keep;
        self
    }

    /// The facts for a decision. `observed` is what the provider has.
    pub(crate) fn facts(
        &'a self,
        observed: ObservedRecords<'a>,
        state: &'a SavedState,
    ) -> RecordFacts<'a> {
        let RecordTarget { record, desired, absent, .. } = self.target;
        let removal = match record.addresses {
            AddressInput::Withdrawn => Some(RemovalCause::Stop),
            AddressInput::Pool | AddressInput::Source(_) | AddressInput::Given(_) => {
                absent.map(|_| RemovalCause::NoAddress)
            }
        };

        let mut facts = RecordFacts::new(DecisionInput {
            key: &self.key,
            observed,
            desired,
            removal,
            state,
            policy: self.policy,
            limits: &self.limits,
            last_attempt: None,
            now: record.now(),
        });
        facts.lists_both_families = record.other_family_key().is_some();
        facts.is_requested = record.is_requested();
        facts.switches_uplinks =
            matches!(&record.uplink_selection, UplinkSelection::InTurn(names) if names.len() > 1);
        facts.value_count = record.value_count();
        facts.new_rrset_ttl = Some(NEW_RECORD_TTL);
        facts.role = match self.target.treatment {
            Some(treatment) => RecordRole::App(treatment),
            None if record.round().state.only_replaces => RecordRole::Unlisted,
            None => RecordRole::Listed,
        };
        facts
    }
}

/// The event of a record that is not written now.
pub(crate) fn event_without_write(target: RecordTarget, decision: UpdateDecision) -> RecordEvent {
    let record = target.record;
    let (outcome, notes) = match decision {
        UpdateDecision::Keep(kept) => (kept_outcome(target, kept.current), kept.notes),
        UpdateDecision::Change(change) => {
            (RecordOutcome::Pending(change.steps, change.effect), change.notes)
        }
        UpdateDecision::DeleteLater(remaining) => {
            let family = target
                .absent
                .expect("invariant: only records without an address are deleted later");
            (RecordOutcome::Grace(family, remaining), Vec::new())
        }
        UpdateDecision::Refuse(refusal) => (RecordOutcome::Refused(refusal), Vec::new()),
        UpdateDecision::Block(refusal) => (RecordOutcome::Guarded(refusal), Vec::new()),
    };
    RecordEvent { notes, ..record.event(outcome) }
}

/// The outcome of a record that is not changed. If it has no address, its remaining values are
/// left over: those that Dynflare has created would have led to a deletion.
fn kept_outcome(target: RecordTarget, known: KnownValues) -> RecordOutcome {
    // A client of `dynflare serve` can request a deletion although this machine has an address.
    let is_requested = target.record.is_requested();
    match target.absent {
        Some(family) if !is_requested && !known.managed.is_empty() => {
            RecordOutcome::LeftOver(family, known.managed, GraceState::NotYet)
        }
        _ => RecordOutcome::Unchanged(target.desired.values),
    }
}

/// What happens to a record, or the fault that explains why it stays unchanged.
pub(crate) fn update_or_fault(decision: RecordDecision) -> Result<UpdateDecision, Fault> {
    match decision {
        RecordDecision::Update(update) => Ok(update),
        RecordDecision::NeverListed => Err(unlisted_fault()),
        RecordDecision::UnconfirmedApp => Err(unconfirmed_app_fault()),
    }
}

/// The fault of a record that was created, but not found.
pub(crate) fn unlisted_fault() -> Fault {
    let cause = "the provider has accepted the new record, but does not list it";
    Fault::new(FaultClass::Unconfirmed, cause).with_hint(
        "look at the provider: if the record exists, report this as a bug; otherwise, run \
         `dynflare update --retry-stopped` to create it again",
    )
}

/// The fault of a record whose app may have moved to another machine.
fn unconfirmed_app_fault() -> Fault {
    let what = "the record was deleted or changed elsewhere, and its app may no longer run here";
    Fault::new(FaultClass::Unavailable, what)
        .with_hint("check that the app's platform answers and lists the app")
}
