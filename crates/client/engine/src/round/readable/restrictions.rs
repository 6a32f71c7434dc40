//! A provider may accept a record that has no effect or breaks its name server. If the adapter has
//! seen that in the listing, the record fails, also in a plan and if it already has its values.

use crate::round::desired::target::RecordTarget;
use crate::round::managed_record::AddressInput;
use crate::round::readable::zone::ReadableZone;
use dynflare_core::decision::UpdateDecision;
use dynflare_core::fault::Fault;
use dynflare_provider::{AccountPlan, RecordRestriction};

/// The names that the round needs at the account of this zone.
fn account_plan(zone: &ReadableZone<'_>) -> AccountPlan {
    let records = zone.context.round.records.iter().filter(|record| {
        record.account == zone.account && !matches!(record.addresses, AddressInput::Withdrawn)
    });
    let needed = records.map(|record| record.template.key().name.clone()).collect();
    AccountPlan { needed, ..AccountPlan::default() }
}

/// Returns the decision, unless it gives or leaves the record values that it cannot have.
pub(super) fn check(
    zone: &ReadableZone<'_>,
    target: &RecordTarget<'_>,
    decision: UpdateDecision,
) -> Result<UpdateDecision, Fault> {
    let is_accepted = matches!(decision, UpdateDecision::Change(_) | UpdateDecision::Keep(_));
    if !is_accepted || target.desired.values.is_empty() {
        return Ok(decision);
    }

    let rule = zone.rrset_adapter().and_then(|adapter| adapter.restriction(target.record.key()));
    let restriction = rule.and_then(|rule| rule(&account_plan(zone)));
    restriction.and_then(RecordRestriction::into_fault).map_or(Ok(decision), Err)
}
