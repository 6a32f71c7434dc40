//! Adds what the provider has listed to the facts about a record, and asks [`decide_record`] what
//! happens to it. That fails if the record could not be read.

use crate::round::desired::target::RecordTarget;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::readable::{non_addresses, read_back};
use crate::round::shared::decision::DecisionBasis;
use dynflare_core::decision::app_names::AppTreatment;
use dynflare_core::decision::{RecordDecision, decide_record};
use dynflare_core::fault::Fault;
use dynflare_core::plan::PlannedChange;

/// Why a decision is needed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum DecisionPurpose {
    /// To write the record. Only then does the rule for unlisted records apply.
    Write,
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
    let mut addresses_of_name = listing.addresses(record.name());
    if basis.target.treatment == Some(AppTreatment::Usual) && last_attempt.is_none() {
        // The table for apps has already judged the other family, which may be written by now.
        addresses_of_name.retain(|address| address.key == record.key());
    }

    let state = zone.context.state();
    let mut facts = basis.facts(listing.observed(record.key())?, &state);
    facts.input.desired = for_parked_name.as_ref().unwrap_or(desired);
    facts.input.last_attempt = last_attempt;
    facts.addresses_of_name = &addresses_of_name;
    facts.is_missing =
        purpose == DecisionPurpose::Write && read_back::is_missing(listing, basis.target);

    Ok(decide_record(&facts))
}
