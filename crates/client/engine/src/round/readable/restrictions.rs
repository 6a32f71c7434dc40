//! A provider may accept a record that has no effect or breaks its name server. If the adapter has
//! seen that in the listing, the record fails, also in a plan and if it already has its values.
//!
//! At OPNsense, the listing does not settle that for some new records, such as a wildcard. These
//! are *in doubt* until a further request has shown the served names. Other records never wait for
//! that request, so they follow the address even if it hangs.

use crate::round::desired::target::RecordTarget;
use crate::round::desired::waiting_records::WaitingRecords;
use crate::round::managed_record::AddressInput;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use dynflare_core::decision::UpdateDecision;
use dynflare_core::fault::Fault;
use dynflare_core::record::RrSetKey;
use dynflare_provider::{AccountPlan, RecordRestriction, ServedNames};
use itertools::Itertools;
use std::sync::OnceLock;

/// What the restrictions in a zone depend on, apart from its listing. Most zones need neither.
#[derive(Default)]
pub(super) struct RestrictionFacts {
    plan: OnceLock<AccountPlan>,
    served_names: OnceLock<Result<ServedNames, Fault>>,
}

/// Whether a record needs [`prepare`] before it is decided.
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

/// Waits for everything that the decisions about the records in doubt need.
pub(super) async fn prepare(zone: &ReadableZone<'_>, in_doubt: &[RoundRecord<'_>]) {
    // One hostname may only be allowed once another one exists. The adapter writes them in the
    // right order, but only if it gets them together.
    if !in_doubt.iter().map(|record| record.name()).all_equal() {
        let mut waiting = WaitingRecords::new(in_doubt);
        while waiting.next().await.is_some() {}
    }

    if let Some(request) = zone.rrset_adapter().and_then(|adapter| adapter.served_names()) {
        let served_names = request.await;
        zone.restriction_facts.served_names.get_or_init(|| served_names);
    }
}

/// The restriction of a record as long as no other record changes.
pub(super) fn current(zone: &ReadableZone<'_>, key: &RrSetKey) -> Option<RecordRestriction> {
    let rule = zone.rrset_adapter()?.restriction(key)?;
    rule(&AccountPlan::default(), served_names(zone))
}

/// Returns the decision, unless it gives or leaves the record values that it cannot have.
pub(super) fn check(
    zone: &ReadableZone<'_>,
    listing: &ExistingRecords,
    target: &RecordTarget<'_>,
    decision: UpdateDecision,
) -> Result<UpdateDecision, Fault> {
    let is_accepted = matches!(decision, UpdateDecision::Change(_) | UpdateDecision::Keep(_));
    if !is_accepted || target.desired.values.is_empty() {
        return Ok(decision);
    }

    let facts = &zone.restriction_facts;
    if let Some(Err(outage)) = facts.served_names.get()
        && is_in_doubt(zone, listing, target.record)
    {
        return Err(outage.clone());
    }

    let rule = zone.rrset_adapter().and_then(|adapter| adapter.restriction(target.record.key()));
    let Some(rule) = rule else { return Ok(decision) };

    let plan = facts.plan.get_or_init(|| account_plan(zone));
    let restriction = rule(plan, served_names(zone));
    restriction.and_then(RecordRestriction::into_fault).map_or(Ok(decision), Err)
}

fn served_names<'z>(zone: &'z ReadableZone<'_>) -> &'z ServedNames {
    const UNKNOWN: &ServedNames = &ServedNames::new();

    match zone.restriction_facts.served_names.get() {
        Some(Ok(names)) => names,
        Some(Err(_)) | None => UNKNOWN,
    }
}

/// The names that the round needs at the account of this zone.
fn account_plan(zone: &ReadableZone<'_>) -> AccountPlan {
    let records = zone.context.round.records.iter().filter(|record| {
        record.account == zone.account && !matches!(record.addresses, AddressInput::Withdrawn)
    });
    let needed = records.map(|record| record.template.key().name.clone()).collect();
    AccountPlan { needed, ..AccountPlan::default() }
}
