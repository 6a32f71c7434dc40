//! Decides what a zone answers for a hostname. The setup, the rounds and discovery all ask
//! [`ZoneView`], so they agree on the facts. What they do about a fact is their own policy: a
//! hostname that the user has typed may replace a wildcard, and a discovered one may not.
//!
//! | question | decided by |
//! |---|---|
//! | Do its own records answer for a hostname, a wildcard, or nothing? | [`ZoneView::answer`] |
//! | Where do its aliases lead? | [`ZoneView::follow`] |
//! | Does the proxy answer for it? | [`has_proxy`], and [`AliasChain::proxied_name`] behind aliases |
//! | What does the zone have after a plan? | [`Steps::apply_to`](crate::plan::Steps::apply_to) |
//! | Does a change reveal an address? | [`reveals_address`] for one hostname, and [`ZoneView::exposures`] for the whole zone |
//!
//! Providers limit requests, so often only a part of the zone has been read. If a result depends on
//! the rest, it names the unread keys. The caller can then read them and ask again.
//!
//! Only addresses and aliases count. A name that only has other types hides a wildcard
//! (RFC 4592 §2.2.1), but counts as covered here.

use crate::name::DomainName;
use crate::record::{Record, RecordType, RrSetKey, contains_content};
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::vec::Vec;
use core::iter::successors;
use core::net::IpAddr;

mod aliases;
mod exposure;
mod query;
#[cfg(test)]
mod tests;

pub use aliases::{AliasChain, AliasEnd, MAX_ALIASES, alias_target, find_alias, is_tunnel};
pub use exposure::{Exposure, PlannedAddresses, ProxyProtection, RevealedAddress, reveals_address};
pub use query::ZoneQuery;

/// The types that lead visitors to a machine. An alias excludes the others, so it comes first.
pub const ANSWERING_TYPES: [RecordType; 3] = [RecordType::Cname, RecordType::A, RecordType::Aaaa];

/// The addresses and aliases of a zone, as far as they have been read.
#[derive(Clone, Debug)]
pub struct ZoneView {
    name: DomainName,
    /// Each hostname has at least one record.
    hostnames: BTreeMap<DomainName, Vec<Record>>,
    coverage: Coverage,
}

/// The part of a zone that has been read.
#[derive(Clone, Debug)]
enum Coverage {
    WholeZone,
    Keys(BTreeSet<RrSetKey>),
}

/// What a zone answers for a hostname.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ZoneAnswer<'z> {
    /// Its own alias or addresses. There is at least one record.
    Own(&'z [Record]),
    /// The alias or the addresses of a wildcard. There is at least one record.
    Wildcard(&'z [Record]),
    /// The hostname does not resolve.
    Nothing,
    /// That depends on these keys, which have not been read. They all have the same name.
    Unread(Vec<RrSetKey>),
}

impl ZoneView {
    /// A zone of which nothing has been read yet.
    pub fn unread(name: DomainName) -> Self {
        Self { name, hostnames: BTreeMap::new(), coverage: Coverage::Keys(BTreeSet::new()) }
    }

    /// A zone with no other records than these.
    pub fn complete(name: DomainName, records: impl IntoIterator<Item = Record>) -> Self {
        let mut zone = Self { name, hostnames: BTreeMap::new(), coverage: Coverage::WholeZone };
        for record in records {
            zone.push(record);
        }
        zone
    }

    /// Notes that these keys have been read, and have no other records than these. The records may
    /// include an alias that the provider has returned in their place.
    pub fn note_read(&mut self, keys: &[RrSetKey], records: impl IntoIterator<Item = Record>) {
        for key in keys {
            self.edit(&key.name, |known| known.retain(|record| record.key != *key));
        }
        if let Coverage::Keys(read) = &mut self.coverage {
            read.extend(keys.iter().cloned());
        }

        for record in records {
            self.push(record);
        }
    }

    /// Only keeps the hostnames with such records. All other names count as unread afterwards.
    pub fn retain(&mut self, is_needed: impl Fn(&[Record]) -> bool) {
        self.hostnames.retain(|_, records| is_needed(records));
        let keys = self.hostnames.keys().flat_map(answering_keys);
        self.coverage = Coverage::Keys(keys.filter(|key| self.is_read(key)).collect());
    }

    /// The name of the zone.
    pub fn name(&self) -> &DomainName {
        &self.name
    }

    /// The hostnames that are known to have records, with these records.
    pub fn hostnames(&self) -> &BTreeMap<DomainName, Vec<Record>> {
        &self.hostnames
    }

    /// The addresses of the hostnames with the proxy, or of those without it.
    pub fn addresses(&self, with_proxy: bool) -> BTreeSet<IpAddr> {
        let names = self.hostnames.values().filter(|records| has_proxy(*records) == with_proxy);
        names.flatten().filter_map(Record::address).collect()
    }

    /// The records with this name and type. `None` if they have not been read.
    pub fn rrset(&self, key: &RrSetKey) -> Option<Vec<Record>> {
        let of_key = self.known_records(&key.name).iter().filter(|record| record.key == *key);
        self.is_read(key).then(|| of_key.cloned().collect())
    }

    /// The alias or the addresses of the hostname itself.
    ///
    /// # Errors
    ///
    /// Returns the keys of the hostname that have not been read, unless it has an alias.
    pub fn own_records(&self, name: &DomainName) -> Result<&[Record], Vec<RrSetKey>> {
        let records = self.known_records(name);
        if matches!(self.coverage, Coverage::WholeZone) || find_alias(records).is_some() {
            return Ok(records);
        }

        let mut unread = Vec::from(answering_keys(name));
        unread.retain(|key| !self.is_read(key));
        if unread.is_empty() { Ok(records) } else { Err(unread) }
    }

    /// What visitors of a hostname get: its own records, or else those of a wildcard. The first
    /// record of either address type hides the wildcard for both.
    pub fn answer(&self, name: &DomainName) -> ZoneAnswer<'_> {
        match self.own_records(name) {
            Ok([]) => self.answer_without_records(name),
            Ok(records) => ZoneAnswer::Own(records),
            Err(unread) => ZoneAnswer::Unread(unread),
        }
    }

    /// What visitors would get if the hostname had no records. The first of its
    /// [covering names](Self::covering_names) with records decides: a wildcard answers, and another
    /// name hides the wildcards above it (RFC 4592 §3.3.1).
    pub fn answer_without_records(&self, name: &DomainName) -> ZoneAnswer<'_> {
        for covering in self.covering_names(name) {
            match self.own_records(&covering) {
                Ok([]) => {}
                Ok(records) if covering.is_wildcard() => return ZoneAnswer::Wildcard(records),
                Ok(_) => return ZoneAnswer::Nothing,
                Err(unread) => return ZoneAnswer::Unread(unread),
            }
        }
        ZoneAnswer::Nothing
    }

    /// The wildcards and other names between a hostname and the zone, the closest first. A caller
    /// that reads all of them at once saves round trips.
    pub fn covering_names(&self, name: &DomainName) -> Vec<DomainName> {
        successors(name.parent(), DomainName::parent)
            .take_while(|ancestor| ancestor.is_within(&self.name))
            .flat_map(|ancestor| [DomainName::parse_in("*", &ancestor).ok(), Some(ancestor)])
            .flatten()
            .filter(|other| other != name && *other != self.name)
            .collect()
    }

    /// Adds a record, or replaces its earlier version. A key that has not been read stays unread,
    /// because it may have further records.
    pub fn add(&mut self, record: Record) {
        if !self.is_read(&record.key) {
            return;
        }

        let mut known = self.hostnames.get_mut(&record.key.name).into_iter().flatten();
        match known.find(|known| is_same_record(known, &record)) {
            Some(earlier) => *earlier = record,
            None => self.push(record),
        }
    }

    /// Removes a record.
    pub fn remove(&mut self, record: &Record) {
        self.edit(&record.key.name, |known| {
            if let Some(position) = known.iter().position(|known| is_same_record(known, record)) {
                known.remove(position);
            }
        });
    }

    /// Turns the proxy on or off for all records with this name and type.
    pub fn set_proxy(&mut self, key: &RrSetKey, is_on: bool) {
        let known = self.hostnames.get_mut(&key.name).into_iter().flatten();
        for record in known.filter(|record| record.key == *key) {
            record.attributes.proxied = Some(is_on);
        }
    }

    fn is_read(&self, key: &RrSetKey) -> bool {
        match &self.coverage {
            Coverage::WholeZone => true,
            Coverage::Keys(read) => read.contains(key),
        }
    }

    fn known_records(&self, name: &DomainName) -> &[Record] {
        self.hostnames.get(name).map_or(&[], Vec::as_slice)
    }

    fn push(&mut self, record: Record) {
        if ANSWERING_TYPES.contains(&record.key.rtype) {
            // Most hostnames have one record, and a zone can have tens of thousands.
            let entry = self.hostnames.entry(record.key.name.clone());
            entry.or_insert_with(|| Vec::with_capacity(1)).push(record);
        }
    }

    /// Changes the records of a hostname, and forgets the hostname if none remains.
    fn edit(&mut self, name: &DomainName, change: impl FnOnce(&mut Vec<Record>)) {
        let Some(records) = self.hostnames.get_mut(name) else { return };
        change(records);
        if records.is_empty() {
            self.hostnames.remove(name);
        }
    }
}

impl<'z> ZoneAnswer<'z> {
    /// The records of the wildcard, if one is known to answer.
    pub fn wildcard(&self) -> Option<&'z [Record]> {
        if let Self::Wildcard(records) = self { Some(records) } else { None }
    }
}

/// The keys of the alias and the addresses of a hostname, in this order.
pub fn answering_keys(name: &DomainName) -> [RrSetKey; 3] {
    ANSWERING_TYPES.map(|rtype| RrSetKey { name: name.clone(), rtype })
}

/// Whether the proxy answers for a hostname with these records. One proxied record hides all of
/// them: <https://developers.cloudflare.com/dns/proxy-status/#mix-proxied-and-unproxied>.
pub fn has_proxy<'r>(records: impl IntoIterator<Item = &'r Record>) -> bool {
    records.into_iter().any(Record::is_proxied)
}

/// A record without an identifier is recognized by its content.
fn is_same_record(one: &Record, other: &Record) -> bool {
    if one.key != other.key {
        false
    } else if one.id.is_empty() || other.id.is_empty() {
        contains_content(one.key.rtype, &[&one.content], &other.content)
    } else {
        one.id == other.id
    }
}
