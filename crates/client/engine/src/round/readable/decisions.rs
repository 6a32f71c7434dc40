//! Adds what the provider has listed to the facts about a record, and asks [`decide_record`] what
//! happens to it. That fails if the record could not be read.

use crate::round::desired::target::RecordTarget;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::readable::{non_addresses, read_back};
use crate::round::shared::decision::DecisionBasis;
use dynflare_core::decision::{RecordDecision, WildcardFacts, decide_record};
use dynflare_core::fault::Fault;
use dynflare_core::plan::PlannedChange;

/// Why a decision is needed.
#[derive(Clone, Copy)]
pub(super) enum DecisionPurpose<'a> {
    /// To write the record. Only then do the rules for services and for unlisted records apply.
    Write(Option<WildcardFacts<'a>>),
    /// To compare the desired values with those that were read.
    Compare,
}

/// `last_attempt` is the change of an earlier attempt in this round, whose result is unclear.
pub(super) fn decide(
    zone: &ReadableZone,
    listing: &ExistingRecords,
    basis: &DecisionBasis,
    last_attempt: Option<&PlannedChange>,
    purpose: DecisionPurpose,
) -> Result<RecordDecision, Fault> {
    let RecordTarget { record, desired, .. } = basis.target;
    let for_parked_name = non_addresses::with_parking_template(zone, listing, desired);
    let addresses_of_name = listing.addresses(record.name());

    let state = zone.context.state();
    let mut facts = basis.facts(listing.observed(record.key())?, &state);
    facts.input.desired = for_parked_name.as_ref().unwrap_or(desired);
    facts.input.last_attempt = last_attempt;
    facts.addresses_of_name = &addresses_of_name;

    if let DecisionPurpose::Write(wildcard) = purpose {
        facts.is_missing = read_back::is_missing(listing, basis.target);
        facts.wildcard = wildcard;
        if record.template.is_for_service() {
            facts.service_zone = Some(&zone.identity.name);
        }
    }
    Ok(decide_record(&facts))
}
