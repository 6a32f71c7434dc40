//! Finds what the provider has for a hostname: its records, or else its wildcard.
//!
//! Only a missing record causes further requests, and all hostnames share these. So once the records
//! exist, a check needs nothing but the usual listing.

use crate::round::readable::admission::apps::{is_running_app, rules};
use crate::round::readable::admission::own_records::{alias_key, listed_records};
use crate::round::readable::admission::wildcards::{self, WildcardsByName};
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use dynflare_core::decision::admission::WildcardFact;
use dynflare_core::desired::app_rules::ExistingNamePolicy;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::Record;
use dynflare_provider::RrSetAdapter;
use std::collections::{BTreeMap, BTreeSet};

/// What answers for the hostnames of a zone before the round.
#[derive(Default)]
pub(super) struct ExistingNames<'a> {
    of_apps: OwnRecords<'a>,
    wildcards: WildcardsByName<'a>,
}

/// For each record of an app, the alias and the addresses of its hostname. A and AAAA have one entry
/// each, because some providers are asked for each type separately, and only one request may fail.
type OwnRecords<'a> = BTreeMap<RoundRecord<'a>, Result<Vec<Record>, Fault>>;

impl<'a> ExistingNames<'a> {
    /// Reads the aliases and wildcards of the apps that have no addresses in the listing.
    pub(super) async fn read(
        zone: &ReadableZone<'a>,
        listing: &ExistingRecords,
        records: &[RoundRecord<'a>],
    ) -> Self {
        let apps: Vec<_> = records.iter().copied().filter(|one| is_running_app(*one)).collect();

        // All apps have the same policy.
        let Some(policy) = apps.first().map(|app| rules(*app).policy) else {
            return Self::default();
        };

        let of_apps = read_own_records(zone, listing, &apps).await;
        let wildcards = wildcards::read(zone, names_without_records(&of_apps), policy).await;
        Self { of_apps, wildcards }
    }

    /// Reads the wildcards above further hostnames.
    pub(super) async fn read_wildcards(
        &mut self,
        zone: &ReadableZone<'a>,
        hostnames: BTreeSet<&'a DomainName>,
    ) {
        self.wildcards.extend(wildcards::read(zone, hostnames, ExistingNamePolicy::Adopt).await);
    }

    pub(super) fn was_wildcard_read(&self, name: &DomainName) -> bool {
        self.wildcards.contains_key(name)
    }

    /// The alias or the addresses of a record's hostname.
    pub(super) fn records(
        &self,
        zone: &ReadableZone,
        listing: &ExistingRecords,
        record: RoundRecord<'a>,
    ) -> Result<Vec<Record>, Fault> {
        let of_app = self.of_apps.get(&record).cloned();
        of_app.unwrap_or_else(|| listed_records(zone, listing, record))
    }

    pub(super) fn wildcard(&self, name: &DomainName) -> WildcardFact<'_> {
        match self.wildcards.get(name) {
            Some(Ok(Some(wildcard))) => WildcardFact::Found(wildcard),
            Some(Ok(None)) => WildcardFact::Absent,
            Some(Err(_)) | None => WildcardFact::Unread,
        }
    }

    pub(super) fn wildcard_fault(&self, name: &DomainName) -> Option<Fault> {
        self.wildcards.get(name)?.as_ref().err().cloned()
    }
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

fn names_without_records<'a>(own_records: &OwnRecords<'a>) -> BTreeSet<&'a DomainName> {
    let empty = own_records.iter().filter(|(_, records)| records.as_ref().is_ok_and(Vec::is_empty));
    empty.map(|(app, _)| app.name()).collect()
}
