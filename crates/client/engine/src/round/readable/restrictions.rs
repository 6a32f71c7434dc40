//! A provider may accept a record that has no effect or breaks its name server. If the adapter has
//! seen that in the listing, the record fails, also in a plan and if it already has its values.
//!
//! At some providers, a wildcard and the hostnames below it exclude each other. If both are new,
//! the hostnames are created, whichever address is detected first.

use crate::round::desired::target::RecordTarget;
use crate::round::managed_record::AddressInput;
use crate::round::readable::zone::ReadableZone;
use dynflare_core::decision::UpdateDecision;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_provider::{RecordRestriction, is_below_wildcard};
use std::collections::BTreeSet;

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

    let key = target.record.key();
    let fault = match zone.rrset_adapter().and_then(|adapter| adapter.restriction(key)) {
        Some(RecordRestriction::ExcludesHostnames) => excluded_hostname_fault(zone, &key.name),
        Some(restriction) => restriction.into_fault(),
        None => None,
    };
    fault.map_or(Ok(decision), Err)
}

/// The fault of a new wildcard, if its account also needs a hostname below it.
fn excluded_hostname_fault(zone: &ReadableZone<'_>, wildcard: &DomainName) -> Option<Fault> {
    let needed = zone.context.round.records.iter().filter(|record| {
        record.account == zone.account && !matches!(record.addresses, AddressInput::Withdrawn)
    });
    let (wildcards, hostnames): (Vec<_>, Vec<_>) =
        needed.map(|record| &record.template.key().name).partition(|name| name.is_wildcard());

    // A hostname with a wildcard of its own is outside of the outer wildcard's zone.
    let tops: BTreeSet<DomainName> = wildcards.iter().filter_map(|name| name.parent()).collect();
    let hostname = hostnames
        .into_iter()
        .find(|name| is_below_wildcard(name, wildcard) && !tops.contains(name))?;

    let cause = format!(
        "the provider's DNS server would stop working with both this wildcard and {hostname}"
    );
    Some(Fault::invalid(cause).with_hint("use either the wildcard or the hostnames below it"))
}
