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
    pub(crate) fn insert(&mut self, record: Record) {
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

    /// The addresses that only proxied hostnames have, each with the first of these.
    pub(crate) fn hidden_addresses(&self) -> BTreeMap<IpAddr, &DomainName> {
        let direct = self.addresses(false);

        let mut hidden = BTreeMap::new();
        for record in self.names.values().flatten() {
            if let Ok(address) = record.content.parse()
                && !direct.contains(&address)
            {
                hidden.entry(address).or_insert(&record.key.name);
            }
        }
        hidden
    }

    /// The proxied wildcard that answers for this hostname, which has no records of its own.
    pub(crate) fn proxied_wildcard_for(&self, name: &DomainName) -> Option<&DomainName> {
        let records = self.wildcard_for(name).filter(|records| has_proxy(records))?;
        Some(&records.first()?.key.name)
    }

    /// Whether there is such a wildcard.
    pub fn has_proxied_wildcard_for(&self, name: &DomainName) -> bool {
        self.proxied_wildcard_for(name).is_some()
    }

    /// The same, but the wildcard may also be an alias of a proxied hostname.
    pub fn wildcard_leads_to_proxy(&self, name: &DomainName) -> bool {
        self.follow_wildcard(name).any(has_proxy)
    }

    /// The addresses to which a wildcard leads this hostname.
    pub fn wildcard_addresses(&self, name: &DomainName) -> BTreeSet<IpAddr> {
        let records = self.follow_wildcard(name).flatten();
        records.filter_map(|record| record.content.parse().ok()).collect()
    }

    /// The records of this hostname's wildcard, and then those of each alias target in the zone.
    fn follow_wildcard(&self, name: &DomainName) -> impl Iterator<Item = &[Record]> {
        successors(self.wildcard_for(name), |records| self.alias_target(records)).take(MAX_ALIASES)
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
