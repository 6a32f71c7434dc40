//! Finds what the provider has for the hostname of an app: its records, or else its wildcard.
//!
//! Only hostnames without addresses cause further requests, and all of them share these. So once
//! the apps have their records, a check needs nothing but the usual listing.

use crate::round::readable::apps::admission::rules;
use crate::round::readable::apps::wildcards;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use dynflare_core::decision::app_names::CoveringWildcard;
use dynflare_core::desired::TakeoverPolicy;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::answering_keys;
use dynflare_core::record::{Record, RecordType, RrSetKey};
use dynflare_provider::RrSetAdapter;
use std::collections::{BTreeMap, BTreeSet};

/// What answers for the hostname of an app before the round.
pub(super) enum ExistingName {
    /// Its own alias or addresses.
    Records(Vec<Record>),
    /// A wildcard, because the hostname has no records.
    Wildcard(CoveringWildcard),
    /// The hostname does not resolve.
    Nothing,
    /// Its records or its wildcard could not be read.
    Unreadable(Fault),
}

/// For each record of an app, the alias and the addresses of its hostname.
type OwnRecords<'a> = Vec<(RoundRecord<'a>, Result<Vec<Record>, Fault>)>;

/// Returns an entry for each of these records. A and AAAA have one each, because some providers are
/// asked for each type separately, and only one of the requests may fail.
pub(super) async fn read<'a>(
    zone: &ReadableZone<'a>,
    listing: &ExistingRecords,
    apps: &[RoundRecord<'a>],
) -> BTreeMap<RoundRecord<'a>, ExistingName> {
    // All apps have the same policy.
    let Some(policy) = apps.first().map(|app| rules(*app).policy) else { return BTreeMap::new() };

    let own_records = read_own_records(zone, listing, apps).await;
    let wildcards = wildcards::read(zone, names_without_records(&own_records), policy).await;

    let mut names = BTreeMap::new();
    for (app, records) in own_records {
        let existing = match records {
            Err(fault) => ExistingName::Unreadable(fault),
            Ok(records) if !records.is_empty() => ExistingName::Records(records),
            Ok(_) => match wildcards.get(app.name()) {
                Some(Ok(wildcard)) => ExistingName::Wildcard(wildcard.clone()),
                Some(Err(fault)) => ExistingName::Unreadable(fault.clone()),
                None => ExistingName::Nothing,
            },
        };
        names.insert(app, existing);
    }
    names
}

/// Takes the records from the listing. A provider such as Pi-hole has a separate list of aliases,
/// which is only read if a hostname has no addresses.
async fn read_own_records<'a>(
    zone: &ReadableZone<'a>,
    listing: &ExistingRecords,
    apps: &[RoundRecord<'a>],
) -> OwnRecords<'a> {
    let mut own_records: OwnRecords =
        apps.iter().map(|app| (*app, listed_records(zone, listing, *app))).collect();

    let unlisted_names = names_without_records(&own_records);
    let has_alias_list = zone.rrset_adapter().is_some_and(RrSetAdapter::lists_aliases_separately);
    if unlisted_names.is_empty() || !has_alias_list {
        return own_records;
    }

    let aliases = zone.read(unlisted_names.into_iter().map(alias_key).collect()).await;
    for (app, records) in &mut own_records {
        if records.as_ref().is_ok_and(Vec::is_empty) {
            *records = zone.records_in(&aliases, &[alias_key(app.name())]);
        }
    }
    own_records
}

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
        of_own_family.is_empty() && record.template.takeover() == TakeoverPolicy::Forbidden;
    if needs_other_family {
        of_both_families
    } else {
        Ok(of_both_families.unwrap_or(of_own_family))
    }
}

fn alias_key(name: &DomainName) -> RrSetKey {
    RrSetKey { name: name.clone(), rtype: RecordType::Cname }
}

fn names_without_records<'a>(own_records: &OwnRecords<'a>) -> BTreeSet<&'a DomainName> {
    let empty = own_records.iter().filter(|(_, records)| records.as_ref().is_ok_and(Vec::is_empty));
    empty.map(|(app, _)| app.name()).collect()
}
