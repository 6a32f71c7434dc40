//! A user's websites are behind Cloudflare's proxy, and they add `vpn.example.org`. The new record
//! does not get the proxy by itself, so DNS shows the address that was hidden so far.
//!
//! [`ZoneView::exposures`] decides this for the setup and for every round. A new record reveals an
//! address in two cases:
//!
//! * The zone has the hostname's connection behind the proxy, and no direct record has its IPv4 or
//!   IPv6 address. A direct record with a LAN address, or with that of another server, shows
//!   nothing about this connection.
//! * A wildcard has led the hostname to the proxy so far. The first record of a name hides the
//!   wildcard (RFC 4592 §2.2.1).

use crate::address::{Family, is_local_address, parse_addresses};
use crate::name::DomainName;
use crate::record::Record;
use crate::record::zone::{AliasChain, Coverage, ZoneView, has_proxy};
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::vec::Vec;
use core::net::IpAddr;

/// What an update does with the A or AAAA record of a hostname.
#[derive(Clone, Debug)]
pub struct PlannedAddresses {
    /// The hostname.
    pub name: DomainName,
    /// The addresses that it has afterwards. There are none if the update is not possible.
    pub addresses: BTreeSet<IpAddr>,
    /// The addresses that it loses.
    pub replaced: BTreeSet<IpAddr>,
    /// Whether it is created, or has only had LAN addresses so far.
    pub is_new: bool,
    /// Whether it gets the proxy. `None` unless it does, or the user has turned that off.
    pub proxy: Option<bool>,
    /// Whether it names a source or an uplink, so that its addresses may not be the machine's usual
    /// ones.
    pub has_own_source: bool,
}

/// What a zone has shown so far about the connection of a new direct record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Exposure {
    /// No direct record has its addresses, and a proxied hostname has them, or a wildcard has led
    /// its hostname to the proxy. Without the user's consent, such a record is refused.
    Hidden(RevealedAddress),
    /// A direct record has one of its addresses, but a wildcard has led its hostname to the proxy.
    BehindWildcard(RevealedAddress),
    /// A direct record has one of its addresses.
    Public,
    /// No record has any of them.
    Absent,
}

/// The facts for the message about a new direct record.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RevealedAddress {
    /// A proxied hostname or wildcard that has hidden the address.
    pub proxied_name: DomainName,
    /// Whether the record's hostname also has a LAN address, which Cloudflare cannot proxy.
    pub has_local_address: bool,
    /// What the proxied hostname does for the record's hostname.
    pub protection: ProxyProtection,
}

/// What a new direct record would put an end to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProxyProtection {
    /// The proxy hides its address.
    Address,
    /// The same, but only the saved state knows that.
    Remembered,
    /// Its address is public, but a wildcard leads its visitors to the proxy.
    Wildcard,
    /// A wildcard leads its visitors to Cloudflare Tunnel.
    Tunnel,
}

impl PlannedAddresses {
    /// A record that keeps these values. For one that changes, see
    /// [`Steps::planned_addresses`](crate::plan::Steps::planned_addresses).
    pub fn unchanged(name: &DomainName, values: &[String], proxy: Option<bool>) -> Self {
        Self {
            name: name.clone(),
            addresses: parse_addresses(values),
            replaced: BTreeSet::new(),
            is_new: false,
            proxy,
            has_own_source: false,
        }
    }

    /// Whether it publishes a public address without the proxy, although the user has not asked for
    /// that. Only such a record needs the listing of its zone.
    pub fn may_reveal_address(&self) -> bool {
        self.is_new && self.proxy.is_none() && public(&self.addresses).next().is_some()
    }

    /// Whether it gets the machine's usual public address of this family.
    fn has_usual_address(&self, family: Family) -> bool {
        !self.has_own_source && public(&self.addresses).any(|one| Family::of(one) == family)
    }
}

/// Whether a hostname leaves the proxy, and then shows more than local addresses. `before` are the
/// records that have answered for it, and `after` its own new ones.
pub fn reveals_address(before: &[Record], after: &[Record]) -> bool {
    let is_local = |record: &Record| record.address().is_some_and(is_local_address);
    has_proxy(before) && !has_proxy(after) && !after.iter().all(is_local)
}

impl ZoneView {
    /// The exposure of each planned hostname that may reveal an address. The zone must not contain
    /// the new records yet. For a hostname in another zone, the result says what this zone has
    /// shown. `earlier` are the addresses that this machine has had, which the proxied sites may
    /// still have.
    ///
    /// # Panics
    ///
    /// Panics unless the zone is [complete](Self::complete), because any hostname can hide or show
    /// the address.
    pub fn exposures<'p>(
        &self,
        planned: &'p [PlannedAddresses],
        earlier: &BTreeSet<IpAddr>,
    ) -> BTreeMap<&'p DomainName, Exposure> {
        assert!(matches!(self.coverage, Coverage::WholeZone), "invariant: the zone is complete");

        let mut hostnames: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for record in planned.iter().filter(|record| !record.addresses.is_empty()) {
            hostnames.entry(&record.name).or_default().push(record);
        }
        let addresses = ZoneAddresses::new(self, &hostnames);
        let outdated = Family::BOTH.map(|family| (family, addresses.hidden_by(earlier, family)));

        let mut exposures = BTreeMap::new();
        for (name, records) in &hostnames {
            let has_choice = records.iter().any(|record| record.proxy.is_some());
            let is_direct = !has_choice && !has_proxy(self.known_records(name));
            if is_direct && records.iter().any(|record| record.may_reveal_address()) {
                let gets = |family| records.iter().any(|record| record.has_usual_address(family));
                let mut outdated = outdated.iter().filter(|(family, _)| gets(*family));
                let outdated = outdated.find_map(|(_, proxied_name)| *proxied_name);
                exposures.insert(*name, addresses.exposure(name, records, outdated));
            }
        }
        exposures
    }

    fn own_addresses(&self, name: &DomainName) -> impl Iterator<Item = IpAddr> {
        self.known_records(name).iter().filter_map(Record::address)
    }

    /// The way of a hostname without records through its wildcard, and the aliases of that wildcard.
    fn follow_wildcard(&self, name: &DomainName) -> Option<AliasChain<'_>> {
        Some(self.follow(self.answer(name).wildcard()?))
    }
}

/// The addresses that a zone has after the update, apart from those of the records in question.
struct ZoneAddresses<'z> {
    known: &'z ZoneView,
    /// The addresses behind the proxy, each with its first hostname.
    proxied: BTreeMap<IpAddr, &'z DomainName>,
    direct: BTreeSet<IpAddr>,
    /// The public addresses that each address replaces. They belong to the same connection.
    previous: BTreeMap<IpAddr, BTreeSet<IpAddr>>,
}

impl<'z> ZoneAddresses<'z> {
    fn new(
        known: &'z ZoneView,
        planned: &BTreeMap<&'z DomainName, Vec<&PlannedAddresses>>,
    ) -> Self {
        let mut zone = Self {
            known,
            proxied: BTreeMap::new(),
            direct: BTreeSet::new(),
            previous: BTreeMap::new(),
        };
        let gets_proxy =
            |name| planned.get(name).into_iter().flatten().any(|one| one.proxy == Some(true));

        for (name, records) in &known.hostnames {
            zone.insert(name, known.own_addresses(name), has_proxy(records) || gets_proxy(name));
        }

        for (&name, records) in planned {
            let is_proxied = has_proxy(known.known_records(name)) || gets_proxy(name);
            for record in records {
                if name.is_within(&known.name) && (is_proxied || !record.may_reveal_address()) {
                    zone.insert(name, record.addresses.iter().copied(), is_proxied);
                }
                for address in &record.addresses {
                    zone.previous.entry(*address).or_default().extend(public(&record.replaced));
                }
            }
        }
        zone
    }

    fn insert(
        &mut self,
        name: &'z DomainName,
        addresses: impl Iterator<Item = IpAddr>,
        is_proxied: bool,
    ) {
        for address in addresses {
            if is_proxied {
                self.proxied.entry(address).or_insert(name);
            } else {
                self.direct.insert(address);
            }
        }
    }

    /// A proxied hostname with one of these addresses of a family, unless a direct record shows
    /// one of them.
    fn hidden_by(&self, addresses: &BTreeSet<IpAddr>, family: Family) -> Option<&'z DomainName> {
        if !addresses.is_disjoint(&self.direct) {
            return None;
        }

        let mut of_family = addresses.iter().filter(|address| Family::of(**address) == family);
        of_family.find_map(|address| self.proxied.get(address).copied())
    }

    /// `outdated` is a proxied hostname that still has an earlier address of this machine.
    fn exposure(
        &self,
        name: &DomainName,
        records: &[&PlannedAddresses],
        outdated: Option<&DomainName>,
    ) -> Exposure {
        let mut connection = BTreeSet::new();
        for address in records.iter().flat_map(|record| public(&record.addresses)) {
            connection.insert(address);
            connection.extend(&self.previous[&address]);
        }

        let mut kept: BTreeSet<_> = self.known.own_addresses(name).collect();
        kept.retain(|address| records.iter().all(|record| !record.replaced.contains(address)));
        let mut all = kept.iter().chain(records.iter().flat_map(|record| &record.addresses));
        let has_local_address = all.any(|address| is_local_address(*address));

        // The update may only know one IP version, but a proxied hostname can show the other one.
        let proxied_name = connection.iter().find_map(|address| self.proxied.get(address).copied());
        let mut siblings = proxied_name.into_iter().flat_map(|one| self.known.own_addresses(one));
        let is_public =
            !connection.is_disjoint(&self.direct) || siblings.any(|one| kept.contains(&one));

        let chain = self.known.follow_wildcard(name);
        let wildcard = chain.as_ref().and_then(AliasChain::proxied_name);
        let protection = match chain {
            Some(chain) if chain.ends_at_tunnel() => ProxyProtection::Tunnel,
            _ if is_public => ProxyProtection::Wildcard,
            _ => ProxyProtection::Address,
        };
        let revealed = |proxied_name: &DomainName| RevealedAddress {
            proxied_name: proxied_name.clone(),
            has_local_address,
            protection,
        };

        if is_public {
            return wildcard
                .map_or(Exposure::Public, |one| Exposure::BehindWildcard(revealed(one)));
        }

        let tunnel = wildcard.filter(|_| protection == ProxyProtection::Tunnel);
        let hiding_name = tunnel.or(proxied_name).or(wildcard).or(outdated);
        hiding_name.map_or(Exposure::Absent, |one| Exposure::Hidden(revealed(one)))
    }
}

fn public(addresses: &BTreeSet<IpAddr>) -> impl Iterator<Item = IpAddr> {
    addresses.iter().copied().filter(|address| !is_local_address(*address))
}
