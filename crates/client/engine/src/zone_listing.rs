//! All hostnames of a zone, with their addresses and aliases.

use dynflare_core::decision::covering_keys;
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RecordType};
use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;
use std::net::IpAddr;

/// How many aliases in a row are followed. They can form a loop.
const MAX_ALIASES: usize = 8;

/// The addresses and aliases of a zone.
pub struct ZoneListing {
    /// The account, as in the configuration.
    pub account: String,
    /// The name of the zone.
    pub zone: DomainName,
    /// The option `zone_id`, if the user's entries need it.
    pub zone_id: Option<String>,
    /// The A, AAAA and CNAME records of each hostname.
    pub names: BTreeMap<DomainName, Vec<Record>>,
}

impl ZoneListing {
    /// The listing of a zone with these records. Those of other types are left out.
    pub fn new(account: &str, zone: &DomainName, records: Vec<Record>) -> Self {
        let mut listing = Self {
            account: account.to_owned(),
            zone: zone.clone(),
            zone_id: None,
            names: BTreeMap::new(),
        };
        for record in records {
            listing.insert(record);
        }
        listing
    }

    /// Adds a record, if it is an address or an alias.
    fn insert(&mut self, record: Record) {
        if record.key.rtype.is_address() || record.key.rtype == RecordType::Cname {
            let records = self.names.entry(record.key.name.clone()).or_default();
            // Most hostnames have one record, and a zone can have tens of thousands.
            if records.is_empty() {
                records.reserve_exact(1);
            }
            records.push(record);
        }
    }

    /// The addresses of the hostnames with the proxy, or of those without it.
    pub fn addresses(&self, with_proxy: bool) -> BTreeSet<IpAddr> {
        let names = self.names.values().filter(|records| has_proxy(records) == with_proxy);
        names.flatten().filter_map(|record| record.content.parse().ok()).collect()
    }

    /// The addresses in the records of a hostname.
    pub(crate) fn own_addresses(&self, name: &DomainName) -> impl Iterator<Item = IpAddr> {
        let records = self.names.get(name).into_iter().flatten();
        records.filter_map(|record| record.content.parse().ok())
    }

    /// Whether a hostname has records, and the proxy answers for them.
    pub(crate) fn is_proxied(&self, name: &DomainName) -> bool {
        self.names.get(name).is_some_and(|records| has_proxy(records))
    }

    /// Whether a proxied wildcard would answer for this hostname without its own records.
    pub fn has_proxied_wildcard_for(&self, name: &DomainName) -> bool {
        self.wildcard_for(name).is_some_and(has_proxy)
    }

    /// The proxied name that answers for a hostname without records: its wildcard, or a hostname of
    /// which that wildcard is an alias.
    pub(crate) fn proxy_behind_wildcard(&self, name: &DomainName) -> Option<&DomainName> {
        if self.names.contains_key(name) {
            return None;
        }

        let records = self.follow(self.wildcard_for(name)?).find(|records| has_proxy(records))?;
        Some(&records.first()?.key.name)
    }

    /// The addresses to which a wildcard leads this hostname.
    pub fn wildcard_addresses(&self, name: &DomainName) -> BTreeSet<IpAddr> {
        self.wildcard_for(name).map(|records| self.final_addresses(records)).unwrap_or_default()
    }

    /// The addresses in the records of one hostname, or at the end of its aliases in this zone.
    pub fn final_addresses(&self, records: &[Record]) -> BTreeSet<IpAddr> {
        self.follow(records).flatten().filter_map(|record| record.content.parse().ok()).collect()
    }

    /// These records, and then those of each alias target in the zone.
    fn follow<'l>(&'l self, records: &'l [Record]) -> impl Iterator<Item = &'l [Record]> {
        successors(Some(records), |records| self.alias_target(records)).take(MAX_ALIASES)
    }

    fn wildcard_for(&self, name: &DomainName) -> Option<&[Record]> {
        let covering = covering_keys(name, &self.zone);
        let (closest, records) =
            covering.iter().find_map(|key| self.names.get_key_value(&key.name))?;
        closest.is_wildcard().then_some(records)
    }

    fn alias_target(&self, records: &[Record]) -> Option<&[Record]> {
        let alias = records.iter().find(|record| record.key.rtype == RecordType::Cname)?;
        self.names.get(&DomainName::parse(&alias.content).ok()?).map(Vec::as_slice)
    }
}

/// Whether the proxy answers for a hostname. One proxied record hides all of them.
pub fn has_proxy(records: &[Record]) -> bool {
    records.iter().any(|record| record.attributes.proxied == Some(true))
}
