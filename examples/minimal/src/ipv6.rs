//! Linux often sends requests from a temporary IPv6 address, which expires within days (RFC 8981).
//! A record needs the permanent address that the machine has beside it.

use std::net::{IpAddr, Ipv6Addr};

/// Linux lists the machine's IPv6 addresses in this file. Other systems lack it.
pub(crate) const TABLE: &str = "/proc/net/if_inet6";

// Flags from `linux/if_addr.h`. An address is unusable if it is duplicate, deprecated or tentative.
const TEMPORARY: u32 = 0x01;
const UNUSABLE: u32 = 0x08 | 0x20 | 0x40;

struct Row<'a> {
    address: IpAddr,
    /// The first 64 bits of the address.
    network: u128,
    flags: u32,
    interface: &'a str,
}

/// If the services have `seen` a temporary address, returns a permanent one of the same interface
/// and network, preferably the one that is already `published`. Otherwise, returns `seen`.
pub(crate) fn prefer_permanent(table: &str, seen: IpAddr, published: Option<IpAddr>) -> IpAddr {
    let rows: Vec<Row> = table.lines().filter_map(parse_row).collect();
    let sender = rows.iter().find(|row| row.address == seen && row.flags & TEMPORARY != 0);
    let Some(sender) = sender else { return seen };

    let beside = |row: &&Row| row.interface == sender.interface && row.network == sender.network;
    let usable = rows.iter().filter(beside).filter(|row| row.flags & (TEMPORARY | UNUSABLE) == 0);
    let permanent: Vec<IpAddr> = usable.map(|row| row.address).collect();

    match published {
        Some(address) if permanent.contains(&address) => address,
        _ => permanent.into_iter().min().unwrap_or(seen),
    }
}

fn parse_row(line: &str) -> Option<Row<'_>> {
    let columns: Vec<&str> = line.split_whitespace().collect();
    let [address, _, _, _, flags, interface] = columns[..] else { return None };

    let bits = u128::from_str_radix(address, 16).ok()?;
    let flags = u32::from_str_radix(flags, 16).ok()?;
    Some(Row { address: Ipv6Addr::from_bits(bits).into(), network: bits >> 64, flags, interface })
}
