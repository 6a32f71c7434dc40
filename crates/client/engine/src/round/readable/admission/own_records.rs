//! Takes the alias or the addresses of a hostname from the zone's listing, without a request.

use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use dynflare_core::desired::TakeoverPolicy;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::answering_keys;
use dynflare_core::record::{Record, RecordType, RrSetKey};

/// The alias and the addresses that the listing shows for the hostname of a record.
pub(super) fn listed_records(
    zone: &ReadableZone,
    listing: &ExistingRecords,
    record: RoundRecord,
) -> Result<Vec<Record>, Fault> {
    if let Err(fault) = listing.observed(record.key()) {
        let alias = zone.blocking_alias(record.key(), &fault);
        return alias.map(|alias| vec![alias]).ok_or(fault);
    }

    let of_own_family =
        zone.records_in(listing, &[alias_key(record.name()), record.key().clone()])?;
    let of_both_families = zone.records_in(listing, &answering_keys(record.name()));

    // A failure of the other family must not keep an existing record from its update.
    let needs_other_family =
        record.template.takeover() == TakeoverPolicy::Forbidden || may_be_omitted(record);
    if needs_other_family && of_own_family.is_empty() {
        of_both_families
    } else {
        Ok(of_both_families.unwrap_or(of_own_family))
    }
}

/// Whether a record can be left out at all. Only then must the other type be read too.
pub(crate) fn may_be_omitted(record: RoundRecord) -> bool {
    record.has_automatic_types
        && record.other_family_key().is_some()
        && !record.state().was_published(&record.account_rrset_key())
}

pub(super) fn alias_key(name: &DomainName) -> RrSetKey {
    RrSetKey { name: name.clone(), rtype: RecordType::Cname }
}
