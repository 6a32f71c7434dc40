//! What is stored for the setting `update_unlisted`, with which hostnames that the configuration
//! does not list follow this machine's address.
//!
//! When the address changes from A to B, the hostnames that have A should get B. But a hostname can
//! also have had A for another reason: A is the address of the user's VPS, through which this
//! machine has briefly connected. So for each *stay* at an address, the state *lists* the hostnames
//! that already had it when the stay began, and holds them back. A zone is *open* if its other
//! hostnames may follow. No hostname follows an address that is in [doubt](AddressDoubt).
//!
//! This file only stores and reads these facts. `rules.rs` in the crate `dynflare-unlisted` decides.

use crate::address::Family;
use crate::name::DomainName;
use crate::record::zone::ZoneQuery;
use crate::saved_state::{UnlistedState, WaitingHostnames};
use alloc::collections::BTreeSet;
use core::net::IpAddr;

/// Why a current address may not be that of this machine's only Internet connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(
    feature = "serde",
    derive(serde::Serialize, serde::Deserialize),
    serde(rename_all = "kebab-case")
)]
pub enum AddressDoubt {
    /// It is from a `static:` source.
    Static,
    /// The machine has another one of the same family, or another job has.
    OneOfSeveral,
}

impl UnlistedState {
    /// Whether this is the only current address of its family.
    pub fn is_only_current(&self, address: IpAddr) -> bool {
        let current = self.current_addresses().into_iter();
        current.filter(|other| Family::of(*other) == Family::of(address)).eq([address])
    }

    /// Why no hostname follows a current address.
    pub fn doubt(&self, address: IpAddr) -> Option<AddressDoubt> {
        let own = self.addresses.get(&address).filter(|own| own.replaced.is_none())?;
        own.doubt.or_else(|| (!self.is_only_current(address)).then_some(AddressDoubt::OneOfSeveral))
    }

    /// Notes what a check has found out about a current address.
    pub fn note_doubt(&mut self, address: IpAddr, doubt: Option<AddressDoubt>) {
        if let Some(own) = self.addresses.get_mut(&address) {
            own.doubt = doubt;
        }
    }

    /// If the lists of an address's stay are ignored, the addresses whose return ends that.
    pub fn ignores_lists_until(&self, address: IpAddr) -> Option<&BTreeSet<IpAddr>> {
        self.addresses.get(&address)?.ignores_lists_until.as_ref()
    }

    /// Ignores the lists of an address's stay until the machine has one of these addresses again.
    pub fn ignore_lists(&mut self, address: IpAddr, until: BTreeSet<IpAddr>) {
        if let Some(own) = self.addresses.get_mut(&address) {
            own.ignores_lists_until = Some(until);
        }
    }

    /// Stops ignoring the lists of an address's stay.
    pub fn apply_lists(&mut self, address: IpAddr) {
        if let Some(own) = self.addresses.get_mut(&address) {
            own.ignores_lists_until = None;
        }
    }

    /// Whether any hostname of a zone may follow when the machine leaves an address.
    pub fn is_zone_open(&self, from: IpAddr, zone: &ZoneQuery) -> bool {
        let Some(stay) = self.following.stays.get(&from) else {
            // If the user has just turned the setting on, the next check begins the first stay.
            return !self.following.families.contains(&Family::of(from))
                && self.is_only_current(from);
        };

        let needs_no_list = self.ignores_lists_until(from).is_some();
        stay.is_open(zone) || (needs_no_list && !stay.zones.contains_key(zone))
    }

    /// The hostnames of each zone that had an address before this machine, and do not follow it.
    pub fn held_back(
        &self,
        from: IpAddr,
    ) -> impl Iterator<Item = (&ZoneQuery, &BTreeSet<DomainName>)> {
        let stay = self.following.stays.get(&from);
        let stay = stay.filter(|_| self.ignores_lists_until(from).is_none());
        let zones = stay.into_iter().flat_map(|stay| &stay.zones);
        zones.map(|(zone, progress)| (zone, &progress.earlier_hostnames))
    }

    /// Those that are only held back until the first address is a day old, with that address.
    pub fn waiting_hostnames(
        &self,
    ) -> impl Iterator<Item = (IpAddr, &ZoneQuery, &WaitingHostnames)> {
        let stays = self.following.stays.iter();
        let held = stays.filter(|(_, stay)| stay.replaced_at_start.is_some() && !stay.has_ended);
        held.flat_map(|(address, stay)| {
            stay.zones.iter().map(move |(zone, progress)| (*address, zone, &progress.waiting))
        })
    }

    /// Whether the saved lists let a hostname follow when the machine leaves an address.
    pub fn lets_follow(&self, from: IpAddr, zone: &ZoneQuery, name: &DomainName) -> bool {
        match self.following.stays.get(&from) {
            Some(stay) if self.ignores_lists_until(from).is_none() => stay.lets_follow(zone, name),
            Some(_) | None => self.is_zone_open(from, zone),
        }
    }
}
