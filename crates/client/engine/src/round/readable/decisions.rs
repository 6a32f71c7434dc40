//! Collects the facts about a record, and asks [`decide_record`] what happens to it.

use crate::round::AddressInput;
use crate::round::address::named_source;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::read_back::unlisted_fault;
use crate::round::readable::reconcile::{RecordTarget, ZoneReconciler};
use crate::round::readable::service_checks::{hidden_wildcard_fault, unconfirmed_service_fault};
use dynflare_core::address::Family;
use dynflare_core::decision::{
    DecisionInput, RecordDecision, RecordFacts, RemovalCause, UpdateDecision, WildcardFacts,
    decide_record,
};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::{ObservedRecords, PlannedChange};
use dynflare_core::record_policy::CleanupPolicy;
use dynflare_core::safety::SafetyLimits;
use dynflare_core::uplink::UplinkSelection;
use dynflare_provider::NEW_RECORD_TTL;

/// Why a decision is needed.
#[derive(Clone, Copy)]
enum Purpose<'a> {
    /// To write records that were read. Only then do the rules for services and for unlisted
    /// records apply.
    Write(Option<WildcardFacts<'a>>),
    /// To compare the desired values with those that were read or last sent.
    Compare,
    /// To find the managed values of a record without an address.
    FindRemaining,
}

impl ZoneReconciler<'_> {
    /// Decides whether a record is written. Fails if it could not be read.
    pub(crate) fn decide_write(
        &self,
        listing: &ExistingRecords,
        target: &RecordTarget,
        last_attempt: Option<&PlannedChange>,
        wildcard: Option<WildcardFacts>,
    ) -> Result<RecordDecision, Fault> {
        self.decide(listing, target, last_attempt, Purpose::Write(wildcard))
    }

    /// Decides about a record without the rules for services and for unlisted records. Fails if it
    /// could not be read.
    pub(crate) fn compare(
        &self,
        listing: &ExistingRecords,
        target: &RecordTarget,
        last_attempt: Option<&PlannedChange>,
    ) -> Result<UpdateDecision, Fault> {
        self.decide(listing, target, last_attempt, Purpose::Compare).and_then(update_or_fault)
    }

    /// The managed values that a record still has. If the provider does not show that, the saved
    /// state does.
    pub(crate) fn remaining_values(
        &self,
        listing: &ExistingRecords,
        index: usize,
        family: Family,
    ) -> Vec<String> {
        let desired = self.context.round.records[index].template.empty_rrset();
        let target = RecordTarget { index, desired, absent: Some(family) };
        match self.decide(listing, &target, None, Purpose::FindRemaining) {
            Ok(RecordDecision::Update(UpdateDecision::Keep(kept))) => kept.current.managed,
            Ok(_) | Err(_) => {
                self.state().managed_values(&self.account_rrset_key(&target.desired.key))
            }
        }
    }

    fn decide(
        &self,
        listing: &ExistingRecords,
        target: &RecordTarget,
        last_attempt: Option<&PlannedChange>,
        purpose: Purpose,
    ) -> Result<RecordDecision, Fault> {
        let round = &self.context.round;
        let managed = &round.records[target.index];
        let for_parked_name = self.with_parking_template(listing, &target.desired);
        let desired = for_parked_name.as_ref().unwrap_or(&target.desired);
        let key = self.account_rrset_key(&desired.key);

        let mut policy = round.policy(managed);
        if matches!(purpose, Purpose::FindRemaining) {
            policy.on_no_address = CleanupPolicy::Keep;
        }

        let state = self.state();
        let observed = match listing.observed(&desired.key) {
            Some(observed) => observed?,
            None => ObservedRecords::Accepted {
                values: self.accepted_values(&state, &key),
                in_dns: self.repeats.in_dns.get(&desired.key),
            },
        };
        let addresses_of_name = listing.addresses(&desired.key.name);
        let limits = self.configured_limits(target.index);

        let mut facts = RecordFacts::new(DecisionInput {
            key: &key,
            observed,
            desired,
            removal: self.removal_cause(target),
            state: &state,
            policy,
            limits: &limits,
            last_attempt,
            now: round.now,
        });
        facts.addresses_of_name = &addresses_of_name;
        facts.is_requested = self.is_requested(target.index);
        facts.switches_uplinks =
            matches!(&managed.uplink_selection, UplinkSelection::InTurn(names) if names.len() > 1);
        facts.value_count = managed.value_count();
        facts.new_rrset_ttl = Some(NEW_RECORD_TTL);

        if let Purpose::Write(wildcard) = purpose {
            facts.is_missing = self.is_missing(listing, target);
            facts.wildcard = wildcard;
            if managed.template.is_for_service() {
                facts.service_zone = self.zone.map(|zone| &zone.name);
            }
        }
        Ok(decide_record(&facts))
    }

    /// Whether the values of a record are requested, for example by a client of `dynflare serve`,
    /// and not detected.
    pub(crate) fn is_requested(&self, index: usize) -> bool {
        matches!(self.context.round.records[index].addresses, AddressInput::Given(_))
    }

    /// Why a record should have no values. `None` if it should have some.
    fn removal_cause(&self, target: &RecordTarget) -> Option<RemovalCause> {
        if matches!(self.context.round.records[target.index].addresses, AddressInput::Withdrawn) {
            Some(RemovalCause::Stop)
        } else if target.absent.is_some() {
            Some(RemovalCause::NoAddress)
        } else {
            None
        }
    }

    /// The limits of the round, with the blocks that are accepted from the source that a record
    /// names.
    fn configured_limits(&self, index: usize) -> SafetyLimits {
        let mut limits = self.context.round.limits.clone();
        if let Some(source) = self.context.round.records[index].named_source() {
            limits.allow.extend(named_source::accepted_blocks(source));
        }
        limits
    }
}

/// What happens to a record, or the fault that explains why it stays unchanged.
pub(crate) fn update_or_fault(decision: RecordDecision) -> Result<UpdateDecision, Fault> {
    match decision {
        RecordDecision::Update(update) => Ok(update),
        RecordDecision::NeverListed => Err(unlisted_fault()),
        RecordDecision::UnconfirmedService => Err(unconfirmed_service_fault()),
        RecordDecision::HidesWildcard(wildcard) => Err(hidden_wildcard_fault(&wildcard)),
        _ => Err(Fault::new(FaultClass::Unexpected, "the checks of this change are incomplete")),
    }
}
