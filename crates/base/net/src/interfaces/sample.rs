//! Sample data for tests.

use crate::interfaces::{
    AddressFlags, AddressLifetime, AddressTimes, DefaultRoute, InterfaceAddress, KernelTime,
    NetworkLink, NetworkSnapshot, RouterPreference,
};
use dynflare_core::address::Family;

impl NetworkSnapshot {
    /// The interface `lan0` with default routes and these addresses. Each has a text, the kernel's
    /// flags and the preferred lifetime in seconds.
    pub fn sample(addresses: &[(&str, u32, u32)]) -> Self {
        let interface_address = |(text, flags, preferred): &(&str, u32, u32)| {
            let (address, length) = text.split_once('/').expect("an address and a length");
            let address = address.parse().expect("an address");
            InterfaceAddress {
                index: 2,
                address,
                length: length.parse().expect("a length"),
                flags: AddressFlags::of(Family::of(address), *flags),
                preferred: AddressLifetime(*preferred),
                valid: AddressLifetime::FOREVER,
                times: None,
            }
        };
        let preference = RouterPreference::default();
        let route =
            |family| DefaultRoute { family, index: 2, gateway: None, metric: 100, preference };
        Self {
            links: vec![
                NetworkLink { index: 1, name: "lo".to_owned(), flags: 0x49, is_vpn: false },
                NetworkLink { index: 2, name: "lan0".to_owned(), flags: 0x1043, is_vpn: false },
                NetworkLink { index: 3, name: "off0".to_owned(), flags: 0x1002, is_vpn: false },
            ],
            addresses: addresses.iter().map(interface_address).collect(),
            routes: Family::BOTH.map(route).to_vec(),
            interrupted: false,
        }
    }

    /// Sets when each address was created and renewed, in seconds since the start of the system.
    #[must_use]
    pub fn with_times(mut self, times: &[(u32, u32)]) -> Self {
        let time = |seconds: u32| KernelTime(seconds.wrapping_mul(100));
        for (address, (created, renewed)) in self.addresses.iter_mut().zip(times) {
            address.times = Some(AddressTimes { created: time(*created), renewed: time(*renewed) });
        }
        self
    }
}
