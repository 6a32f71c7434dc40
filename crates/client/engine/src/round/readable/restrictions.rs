//! A provider may accept a record that has no effect or breaks its name server. If the adapter has
//! seen that in the listing, the record fails, also in a plan and if it already has its values.
//!
//! At OPNsense, the listing does not settle that for some new records, such as a wildcard. These
//! are *in doubt* until a further request has shown the served names. They come last, so the other
//! records follow the address even if that request hangs, and their deletions can make room.
//!
//! For example, a new `*.example.org` would stop Unbound if that also serves `nas.example.org`,
//! which can come from a DHCP lease and is then missing from the listing.

use crate::event::{RecordEvent, RecordOutcome};
use crate::round::desired::target::RecordTarget;
use crate::round::desired::waiting_records::WaitingRecords;
use crate::round::managed_record::{AddressInput, ManagedRecord};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::{ReadableZone, RestrictionFacts};
use crate::round::record::{RecordEvents, RoundRecord};
use dynflare_core::decision::UpdateDecision;
use dynflare_core::desired::DesiredRrSetOutcome;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSetKey;
use dynflare_provider::{AccountPlan, RecordRestriction};
use itertools::Itertools;
use std::collections::BTreeSet;

/// Whether a record needs [`find_facts`] before it is decided.
pub(super) fn is_in_doubt(
    zone: &ReadableZone<'_>,
    listing: &ExistingRecords,
    record: RoundRecord<'_>,
) -> bool {
    let Some(adapter) = zone.rrset_adapter() else { return false };
    adapter.restriction(record.key()).is_some()
        && adapter.served_names().is_some()
        && listing.values(&record.template).is_some_and(|existing| existing.values.is_empty())
}

/// Waits for everything that the decisions about the records in doubt need. `others` are the
/// results of the zone's remaining records.
pub(super) async fn find_facts(
    zone: &ReadableZone<'_>,
    in_doubt: &[RoundRecord<'_>],
    others: &RecordEvents<'_>,
) -> RestrictionFacts {
    // One hostname may only be allowed once another one exists. The adapter writes them in the
    // right order, but only if it gets them together.
    if !in_doubt.iter().map(|record| record.name()).all_equal() {
        let mut waiting = WaitingRecords::new(in_doubt);
        while waiting.next().await.is_some() {}
    }

    let deleted = deleted_records(others);
    let mut facts = RestrictionFacts {
        plan: AccountPlan { needed: needed_names(zone), deleted: deleted.clone() },
        deletions: AccountPlan { deleted, ..AccountPlan::default() },
        ..RestrictionFacts::default()
    };

    if let Some(request) = zone.rrset_adapter().and_then(|adapter| adapter.served_names()) {
        match request.await {
            Ok(names) => facts.served_names = names,
            Err(fault) => facts.outage = Some(fault),
        }
    }
    facts
}

/// The restriction of a record as long as no other record is created.
pub(super) fn current(zone: &ReadableZone<'_>, key: &RrSetKey) -> Option<RecordRestriction> {
    let RestrictionFacts { deletions, served_names, .. } = &zone.restriction_facts;
    let rule = zone.rrset_adapter()?.restriction(key)?;
    rule(deletions, served_names)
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

    let RestrictionFacts { plan, served_names, outage, .. } = &zone.restriction_facts;
    if let Some(fault) = outage {
        return Err(fault.clone());
    }

    let rule = zone.rrset_adapter().and_then(|adapter| adapter.restriction(target.record.key()));
    let restriction = rule.and_then(|rule| rule(plan, served_names));
    let fault = restriction.and_then(|restriction| restriction.into_fault(&target.desired.values));
    fault.map_or(Ok(decision), Err)
}

/// The names that the round needs at the account of this zone.
fn needed_names(zone: &ReadableZone<'_>) -> BTreeSet<DomainName> {
    let records = zone.context.round.records.iter();
    let records = records.filter(|record| record.account == zone.account && may_get_values(record));
    records.map(|record| record.template.key().name.clone()).collect()
}

fn may_get_values(record: &ManagedRecord) -> bool {
    match &record.addresses {
        AddressInput::Pool | AddressInput::Source(_) => true,
        // The record of an app that has ended is given no addresses.
        AddressInput::Given(addresses) => {
            !matches!(record.template.derive(addresses), DesiredRrSetOutcome::Absent(_))
        }
        AddressInput::Withdrawn => false,
    }
}

/// The records that have lost all their values, or would lose them if this were not a plan.
fn deleted_records(events: &RecordEvents<'_>) -> BTreeSet<RrSetKey> {
    let is_deleted = |event: &&RecordEvent| match &event.outcome {
        RecordOutcome::Changed(steps, _) | RecordOutcome::Pending(steps, _) => {
            steps.replace().is_some_and(|step| step.values.is_empty())
        }
        _ => false,
    };
    events.values().filter(is_deleted).map(|event| event.key.clone()).collect()
}
