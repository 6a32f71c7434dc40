//! Finds what the provider has for the hostname of an app: its records, or else its wildcard.
//!
//! Only hostnames without addresses cause further requests, and all of them share these. So once
//! the apps have their records, a check needs nothing but the usual listing.

use crate::round::readable::apps::admission::rules;
use crate::round::readable::apps::planned_records::PlannedRecords;
use crate::round::readable::apps::updated_names::is_updated;
use crate::round::readable::existing_records::ExistingRecords;
use crate::round::readable::restrictions;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use dynflare_core::address::Family;
use dynflare_core::app_names::{CoveringWildcard, ExistingNamePolicy};
use dynflare_core::decision::covering_keys;
use dynflare_core::desired::TakeoverPolicy;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RecordType, RrSetKey};
use dynflare_provider::registry::AttributeKind;
use dynflare_provider::{RecordRestriction, RrSetAdapter};
use std::collections::{BTreeMap, BTreeSet};

/// The records that decide about the apps of a zone.
pub(super) struct ExistingNames<'a, 'z> {
    zone: &'z ReadableZone<'a>,
    listing: &'z ExistingRecords,
    /// The aliases that `listing` does not show, by hostname.
    aliases: BTreeMap<&'a DomainName, Result<Vec<Record>, Fault>>,
    /// The wildcards of the hostnames without any record.
    wildcards: BTreeMap<&'a DomainName, Result<Option<CoveringWildcard>, Fault>>,
}

impl<'a, 'z> ExistingNames<'a, 'z> {
    pub(super) async fn read(
        zone: &'z ReadableZone<'a>,
        listing: &'z ExistingRecords,
        apps: &[RoundRecord<'a>],
    ) -> Self {
        let mut existing =
            Self { zone, listing, aliases: BTreeMap::new(), wildcards: BTreeMap::new() };

        if zone.rrset_adapter().is_some_and(RrSetAdapter::lists_aliases_separately) {
            existing.read_aliases(existing.names_without_records(apps)).await;
        }

        // With `take_over`, a wildcard only matters if it has a proxy, or cannot be hidden.
        let takes_over = apps.iter().all(|app| rules(*app).policy == ExistingNamePolicy::TakeOver);
        let mut names = existing.names_without_records(apps);
        if takes_over && !zone.has_attribute(AttributeKind::Proxied) {
            names.retain(|name| exclusive_wildcard(zone, name).is_some());
        }

        existing.read_wildcards(names).await;
        existing.read_wildcard_targets(takes_over).await;
        existing
    }

    /// The alias and the addresses of a record's hostname.
    pub(super) fn records(&self, record: RoundRecord) -> Result<Vec<Record>, Fault> {
        if let Err(fault) = self.listing.observed(record.key()) {
            let alias = self.zone.blocking_alias(record.key(), &fault);
            return alias.map(|alias| vec![alias]).ok_or(fault);
        }
        if let Some(alias) = self.aliases.get(record.name()) {
            return alias.clone();
        }

        let mut keys = vec![alias_key(record.name()), record.key().clone()];
        let own = self.zone.records_in(self.listing, &keys)?;

        keys.splice(1.., address_keys(record.name()));
        match self.zone.records_in(self.listing, &keys) {
            // A failure of the other family must not keep an existing record from its update.
            Err(_) if !own.is_empty() || record.template.takeover() == TakeoverPolicy::Allowed => {
                Ok(own)
            }
            both => both,
        }
    }

    pub(super) fn wildcard(&self, name: &DomainName) -> Result<Option<CoveringWildcard>, Fault> {
        self.wildcards.get(name).cloned().unwrap_or(Ok(None))
    }

    fn names_without_records(&self, apps: &[RoundRecord<'a>]) -> BTreeSet<&'a DomainName> {
        let has_none = |app: &&RoundRecord| self.records(**app).is_ok_and(|found| found.is_empty());
        apps.iter().filter(has_none).map(|app| app.name()).collect()
    }

    async fn read_aliases(&mut self, names: BTreeSet<&'a DomainName>) {
        let keys = names.iter().map(|name| alias_key(name)).collect();
        let Some(listing) = read_if_any(self.zone, &keys).await else { return };

        for name in names {
            self.aliases.insert(name, self.zone.records_in(&listing, &[alias_key(name)]));
        }
    }

    async fn read_wildcards(&mut self, names: BTreeSet<&'a DomainName>) {
        let zone = self.zone;
        let keys_above = |name: &DomainName| match exclusive_wildcard(zone, name) {
            Some(wildcard) => [&[alias_key(&wildcard)][..], &address_keys(&wildcard)].concat(),
            None => covering_keys(name, &zone.identity.name),
        };
        let mut keys: BTreeSet<_> = names.iter().flat_map(|name| keys_above(name)).collect();
        let Some(listing) = read_if_any(zone, &keys).await else { return };

        // A new name between a hostname and its wildcard must not end the wildcard's protection.
        keys.retain(|key| key.name.is_wildcard());
        let planned = PlannedRecords::find(zone, &keys).await;

        for name in names {
            let keys = keys_above(name);
            let covering =
                zone.records_in(&listing, &keys).map(|found| planned.apply(&keys, &found));
            self.wildcards
                .insert(name, covering.map(|covering| closest_wildcard(zone, name, covering)));
        }
    }

    /// Reads the targets of wildcard aliases, because the first run has no state that shows whether
    /// they are local or proxied. A target in another zone stays unknown, so its sites are left
    /// alone.
    async fn read_wildcard_targets(&mut self, takes_over: bool) {
        let zone = self.zone;
        let target_keys = |wildcard: &CoveringWildcard| {
            let target = alias_target(&wildcard.records)?;
            let is_needed = wildcard.is_updated || takes_over;
            (is_needed && target.is_within(&zone.identity.name)).then(|| address_keys(&target))
        };

        let mut keys = BTreeSet::new();
        for wildcard in self.wildcards.values().flatten().flatten() {
            keys.extend(target_keys(wildcard).into_iter().flatten());
        }
        let Some(listing) = read_if_any(zone, &keys).await else { return };
        let planned = PlannedRecords::find(zone, &keys).await;

        for result in self.wildcards.values_mut() {
            let Ok(Some(wildcard)) = result else { continue };
            let Some(keys) = target_keys(wildcard) else { continue };

            match zone.records_in(&listing, &keys) {
                Ok(records) => wildcard.target = planned.apply(&keys, &records),
                Err(fault) => *result = Err(fault),
            }
        }
    }
}

async fn read_if_any(
    zone: &ReadableZone<'_>,
    keys: &BTreeSet<RrSetKey>,
) -> Option<ExistingRecords> {
    if keys.is_empty() {
        return None;
    }
    Some(zone.read(keys.iter().cloned().collect()).await)
}

/// The wildcard among the records above a hostname, unless a closer name hides it.
fn closest_wildcard(
    zone: &ReadableZone,
    hostname: &DomainName,
    mut records: Vec<Record>,
) -> Option<CoveringWildcard> {
    let name = records.first()?.key.name.clone();
    if !name.is_wildcard() {
        return None;
    }
    records.retain(|record| record.key.name == name);

    let is_updated = match alias_target(&records) {
        Some(target) => is_updated(zone.context, &zone.account, &target, None),
        None => is_updated(zone.context, &zone.account, &name, Some(&records)),
    };
    let excludes_hosts = exclusive_wildcard(zone, hostname).is_some();
    Some(CoveringWildcard { records, target: Vec::new(), is_updated, excludes_hosts })
}

/// The wildcard because of which the provider cannot have this hostname, as at OPNsense.
fn exclusive_wildcard(zone: &ReadableZone, name: &DomainName) -> Option<DomainName> {
    address_keys(name).iter().find_map(|key| match restrictions::current(zone, key)? {
        RecordRestriction::BelowWildcard(wildcard, _) => Some(wildcard),
        RecordRestriction::Conflict(_) | RecordRestriction::Required(_) => None,
    })
}

fn alias_target(records: &[Record]) -> Option<DomainName> {
    let alias = records.iter().find(|record| record.key.rtype == RecordType::Cname)?;
    DomainName::parse(&alias.content).ok()
}

fn alias_key(name: &DomainName) -> RrSetKey {
    RrSetKey { name: name.clone(), rtype: RecordType::Cname }
}

fn address_keys(name: &DomainName) -> [RrSetKey; 2] {
    Family::BOTH.map(|family| RrSetKey { name: name.clone(), rtype: family.into() })
}
