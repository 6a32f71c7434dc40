//! A user's websites are behind Cloudflare's proxy, and they add `vpn.example.org`. The new record
//! does not get the proxy by itself, so DNS shows the address that was hidden so far.
//!
//! [`find_exposures`] decides this for the setup and for every round. A new record reveals an
//! address in two cases:
//!
//! * The zone has the hostname's connection behind the proxy, and no direct record has its IPv4 or
//!   IPv6 address. A direct record with a LAN address, or with that of another server, shows
//!   nothing about this connection.
//! * A wildcard has led the hostname to the proxy so far. The first record of a name hides the
//!   wildcard (RFC 4592 §2.2.1).

use crate::event::{RecordEvent, RecordOutcome, RevealedAddress};
use crate::zone_listing::{ZoneListing, has_proxy};
use dynflare_core::address::is_local_address;
use dynflare_core::name::DomainName;
use dynflare_core::plan::RecordChange;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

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
}

/// What a zone has shown so far about the connection of a new direct record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Exposure {
    /// Only proxied hostnames have its addresses.
    Hidden(RevealedAddress),
    /// That is not the case, but a wildcard has led its hostname to the proxy.
    BehindWildcard(RevealedAddress),
    /// A direct record has one of its addresses.
    Public,
    /// No record has any of them.
    Absent,
}

impl PlannedAddresses {
    /// The planned or completed update of a record. Those of other types have no addresses.
    pub fn of(event: &RecordEvent) -> Self {
        let (addresses, changes, removed): (&[String], &[RecordChange], &[String]) =
            match &event.outcome {
                _ if !event.is_address() => (&[], &[], &[]),
                RecordOutcome::Changed(steps, effect) | RecordOutcome::Pending(steps, effect) => {
                    (event.desired_values(), steps.changes(), &effect.removed)
                }
                RecordOutcome::Unchanged(_) => (event.desired_values(), &[], &[]),
                _ => (&[], &[], &[]),
            };
        let replaced = parse_addresses(removed);

        let mut is_new = !changes.is_empty() && !replaced.is_empty() && !has_public(&replaced);
        let mut proxy = event.desired.as_ref().and_then(|desired| desired.attributes.proxied);
        for change in changes {
            if let RecordChange::Create { attributes, .. } = change {
                is_new = true;
                proxy = attributes.proxied.filter(|is_on| *is_on).or(proxy);
            }
        }

        let name = event.key.name.clone();
        Self { name, addresses: parse_addresses(addresses), replaced, is_new, proxy }
    }

    /// Whether it publishes a public address without the proxy, although the user has not asked for
    /// that. Only such a record needs the listing of its zone.
    pub fn may_reveal_address(&self) -> bool {
        self.is_new && self.proxy.is_none() && has_public(&self.addresses)
    }
}

/// The exposure of each planned hostname that may reveal an address. `listing` must not contain the
/// new records yet. If it is that of another zone, the result says what that zone has shown.
pub fn find_exposures<'p>(
    listing: &ZoneListing,
    planned: &'p [PlannedAddresses],
) -> BTreeMap<&'p DomainName, Exposure> {
    let mut hostnames: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for record in planned.iter().filter(|record| !record.addresses.is_empty()) {
        hostnames.entry(&record.name).or_default().push(record);
    }
    let zone = ZoneAddresses::new(listing, &hostnames);

    let mut exposures = BTreeMap::new();
    for (name, records) in &hostnames {
        let has_choice = records.iter().any(|record| record.proxy.is_some());
        let is_direct = !has_choice && !listing.is_proxied(name);
        if is_direct && records.iter().any(|record| record.may_reveal_address()) {
            exposures.insert(*name, zone.exposure(name, records));
        }
    }
    exposures
}

/// The addresses that a zone has after the update, apart from those of the records in question.
struct ZoneAddresses<'z> {
    listing: &'z ZoneListing,
    /// The addresses behind the proxy, each with its first hostname.
    proxied: BTreeMap<IpAddr, &'z DomainName>,
    direct: BTreeSet<IpAddr>,
    /// The public addresses that each address replaces. They belong to the same connection.
    previous: BTreeMap<IpAddr, BTreeSet<IpAddr>>,
}

impl<'z> ZoneAddresses<'z> {
    fn new(
        listing: &'z ZoneListing,
        planned: &BTreeMap<&'z DomainName, Vec<&PlannedAddresses>>,
    ) -> Self {
        let mut zone = Self {
            listing,
            proxied: BTreeMap::new(),
            direct: BTreeSet::new(),
            previous: BTreeMap::new(),
        };
        let gets_proxy =
            |name| planned.get(name).into_iter().flatten().any(|one| one.proxy == Some(true));

        for (name, records) in &listing.names {
            zone.insert(name, listing.own_addresses(name), has_proxy(records) || gets_proxy(name));
        }

        for (&name, records) in planned {
            let is_proxied = listing.is_proxied(name) || gets_proxy(name);
            for record in records {
                if name.is_within(&listing.zone) && (is_proxied || !record.may_reveal_address()) {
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

    fn exposure(&self, name: &DomainName, records: &[&PlannedAddresses]) -> Exposure {
        let mut connection = BTreeSet::new();
        for address in records.iter().flat_map(|record| public(&record.addresses)) {
            connection.insert(address);
            connection.extend(&self.previous[&address]);
        }

        let mut kept: BTreeSet<_> = self.listing.own_addresses(name).collect();
        kept.retain(|address| records.iter().all(|record| !record.replaced.contains(address)));
        let mut all = kept.iter().chain(records.iter().flat_map(|record| &record.addresses));
        let has_local_address = all.any(|address| is_local_address(*address));
        let revealed = |proxied_name: &DomainName| RevealedAddress {
            proxied_name: proxied_name.clone(),
            has_local_address,
        };

        // The update may only know one IP version, but a proxied hostname can show the other one.
        let proxied_name = connection.iter().find_map(|address| self.proxied.get(address).copied());
        let mut siblings = proxied_name.into_iter().flat_map(|one| self.listing.own_addresses(one));
        let is_public =
            !connection.is_disjoint(&self.direct) || siblings.any(|one| kept.contains(&one));

        match (proxied_name, self.listing.proxy_behind_wildcard(name)) {
            (Some(proxied_name), _) if !is_public => Exposure::Hidden(revealed(proxied_name)),
            (_, Some(wildcard)) => Exposure::BehindWildcard(revealed(wildcard)),
            _ if is_public => Exposure::Public,
            _ => Exposure::Absent,
        }
    }
}

fn public(addresses: &BTreeSet<IpAddr>) -> impl Iterator<Item = IpAddr> {
    addresses.iter().copied().filter(|address| !is_local_address(*address))
}

fn has_public(addresses: &BTreeSet<IpAddr>) -> bool {
    public(addresses).next().is_some()
}

/// The addresses among the values of a record.
pub fn parse_addresses(values: &[String]) -> BTreeSet<IpAddr> {
    values.iter().filter_map(|value| value.parse().ok()).collect()
}
