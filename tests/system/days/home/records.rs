//! Changes the records at the providers, like the user in a dashboard or like another client.

use super::SimulatedHome;
use crate::days::accounts::Name;
use crate::days::providers::AddressRecord;
use crate::days::referee::{Observation, Referee};
use dynflare_core::address::Family;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use std::net::{IpAddr, Ipv4Addr};

/// A further domain, and its only hostname, which the configuration does not list.
const OTHER_ZONE: &str = "example.com";
pub(crate) const UNLISTED: &str = "shop.example.com";

/// The address of a provider's forwarding.
pub(crate) const FURTHER_ADDRESS: IpAddr = IpAddr::V4(Ipv4Addr::new(198, 51, 100, 77));

impl<R: Referee> SimulatedHome<'_, R> {
    /// Gives each configured name an A record with the home's address.
    pub(crate) fn add_records(&mut self, comment: Option<&str>) {
        let address = self.addresses[&Family::V4];
        for own in self.config.names.clone() {
            let comment = comment.map(str::to_owned);
            self.servers.providers.add(AddressRecord { name: own.name, address, comment });
            if own.is_proxied {
                self.servers.providers.turn_on_proxy(own.name);
            }
            self.observe(Observation::OutsideChange(own.name, Family::V4, Some(address)));
        }
    }

    pub(super) fn add_forwarding(&mut self, name: Name) {
        self.servers.providers.further_addresses.push((name, FURTHER_ADDRESS));
    }

    pub(super) fn delete_record(&mut self, name: Name, family: Family) {
        self.servers.providers.delete(name, family);
        self.observe(Observation::OutsideChange(name, family, None));
    }

    pub(super) fn replace_record(&mut self, name: Name, address: IpAddr) {
        self.servers.providers.set_address(name, address);
        self.observe(Observation::OutsideChange(name, Family::of(address), Some(address)));
    }

    pub(super) fn correct_records(&mut self, is_corrected: impl Fn(Name) -> bool) {
        for record in self.config.active_records() {
            if is_corrected(record.name) {
                self.replace_record(record.name, self.addresses[&record.family]);
            }
        }
    }

    pub(super) fn correct_unlisted(&mut self) {
        let cloudflare = self.servers.providers.cloudflare();
        self.other_zone_id.get_or_insert_with(|| cloudflare.add_zone(FakeZone::new(OTHER_ZONE)));
        for old in cloudflare.records(OTHER_ZONE) {
            cloudflare.remove_record(&old.id);
        }

        let address = self.addresses[&Family::V4].to_string();
        cloudflare.add_record(OTHER_ZONE, FakeRecord::new("A", UNLISTED, &address));
    }
}
