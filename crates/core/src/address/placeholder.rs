//! Users often create a record with any address, and let a client correct it. Such a value says
//! nothing about where the hostname should lead.

use crate::address::{Prefix, check_publishable, is_local_address};
use core::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The addresses that guides suggest for a record until a client has updated it.
const USUAL_PLACEHOLDERS: [IpAddr; 9] = [
    IpAddr::V4(Ipv4Addr::new(1, 0, 0, 1)),
    IpAddr::V4(Ipv4Addr::new(1, 1, 1, 1)),
    IpAddr::V4(Ipv4Addr::new(1, 2, 3, 4)),
    IpAddr::V4(Ipv4Addr::new(8, 8, 4, 4)),
    IpAddr::V4(Ipv4Addr::new(8, 8, 8, 8)),
    IpAddr::V4(Ipv4Addr::new(9, 9, 9, 9)),
    IpAddr::V4(Ipv4Addr::new(192, 0, 2, 1)),
    IpAddr::V6(Ipv6Addr::new(0x2001, 0x4860, 0x4860, 0, 0, 0, 0, 0x8888)),
    IpAddr::V6(Ipv6Addr::new(0x2606, 0x4700, 0x4700, 0, 0, 0, 0, 0x1111)),
];

/// Whether a machine on the Internet can have an address. `allowed` are the special blocks that the
/// user has declared to be public.
pub fn is_public_address(address: IpAddr, allowed: &[Prefix]) -> bool {
    let is_allowed = allowed.iter().any(|block| block.contains(address));
    (check_publishable(address).is_ok() || is_allowed) && !is_local_address(address)
}

/// Whether a record's value cannot have been the address of the user's home.
pub fn is_placeholder(address: IpAddr, allowed: &[Prefix]) -> bool {
    !is_public_address(address, allowed) || USUAL_PLACEHOLDERS.contains(&address)
}

/// The same without the addresses of a LAN, which lead to a device.
pub fn is_unused_placeholder(address: IpAddr, allowed: &[Prefix]) -> bool {
    let is_device =
        is_local_address(address) && !address.is_loopback() && !address.is_unspecified();
    is_placeholder(address, allowed) && !is_device
}
