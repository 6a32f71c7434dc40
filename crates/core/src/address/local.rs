//! Addresses that only work in a local network.

use alloc::string::String;
use core::net::IpAddr;

/// Whether there are values, and all of them are addresses that only work in a local network.
pub fn has_only_local_addresses(values: &[String]) -> bool {
    !values.is_empty() && values.iter().all(|value| value.parse().is_ok_and(is_local_address))
}

/// Whether an address only works on this machine, in a private network, or in a VPN such as
/// Tailscale.
pub fn is_local_address(address: IpAddr) -> bool {
    let is_private = match address {
        // Also the blocks of RFC 6598, and of RFC 2544, from which transparent proxies invent
        // addresses.
        IpAddr::V4(address) => {
            address.is_private()
                || address.is_link_local()
                || matches!(address.octets(), [100, 64..=127, ..] | [198, 18 | 19, ..])
        }
        IpAddr::V6(address) => address.is_unique_local() || address.is_unicast_link_local(),
    };
    is_private || address.is_loopback() || address.is_unspecified()
}
