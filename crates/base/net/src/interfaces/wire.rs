//! Parses interfaces, addresses and default routes (rtnetlink(7), linux/rtnetlink.h).
//!
//! No I/O. All lengths are checked. Numbers are in native byte order (netlink(7)).

use crate::interfaces::{
    AddressFlags, AddressLifetime, AddressTimes, DefaultRoute, InterfaceAddress, KernelTime,
    NetworkLink, NetworkSnapshot, RouterPreference, vpn,
};
use dynflare_core::address::Family;
use std::net::IpAddr;

/// The progress of reading a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DumpProgress {
    /// More datagrams follow.
    More,
    /// The table is complete.
    Done,
    /// The table is complete, but the kernel changed it in the meantime. It must be read again.
    Interrupted,
    /// The kernel refuses the request with this `errno`.
    Refused(i32),
    /// The answer is truncated or invalid.
    Broken,
}

/// The size of the header of every message (`nlmsghdr`).
pub(super) const HEADER: usize = 16;
/// The size of the fixed part of a message about an interface (`ifinfomsg`).
pub(super) const LINK_HEADER: usize = 16;
/// The size of the fixed part of a message about an address (`ifaddrmsg`).
pub(super) const ADDRESS_HEADER: usize = 8;
/// The size of the fixed part of a message about a route (`rtmsg`).
pub(super) const ROUTE_HEADER: usize = 12;
const DUMP_INTERRUPTED: u16 = 0x10;
const ERROR: u16 = 2;
const DONE: u16 = 3;
const NEW_LINK: u16 = 16;
const NEW_ADDRESS: u16 = 20;
const NEW_ROUTE: u16 = 24;
/// The difference between the message types `RTM_DEL…` and `RTM_NEW…`.
const GONE: u16 = 1;
const TABLE_MAIN: u32 = 254;
const UNICAST: u8 = 1;
/// A route that the kernel created for a single destination (`RTM_F_CLONED`).
const CLONED: u32 = 0x200;

/// Parses one datagram of the answer to the request with this sequence number.
pub fn parse_dump(
    mut datagram: &[u8],
    sequence: u32,
    snapshot: &mut NetworkSnapshot,
) -> DumpProgress {
    while !datagram.is_empty() {
        let Some(message) = Message::take(&mut datagram) else { return DumpProgress::Broken };
        // The rest of an answer to an earlier request that was abandoned.
        if message.sequence != sequence {
            continue;
        }
        snapshot.interrupted |= message.flags & DUMP_INTERRUPTED != 0;
        match message.kind {
            DONE if snapshot.interrupted => return DumpProgress::Interrupted,
            DONE => return DumpProgress::Done,
            ERROR => {
                let code = number(message.body, 0).map(u32::cast_signed);
                return code.map_or(DumpProgress::Broken, |code| {
                    DumpProgress::Refused(code.saturating_neg())
                });
            }
            NEW_LINK => snapshot.links.extend(link(message.body)),
            NEW_ADDRESS => snapshot.addresses.extend(address(message.body)),
            NEW_ROUTE => snapshot.routes.extend(routes(message.body)),
            _ => {}
        }
    }
    DumpProgress::More
}

/// A change that the kernel reports.
#[derive(Debug, PartialEq, Eq)]
pub enum NetworkChange {
    /// The interface is new or has changed.
    Link(NetworkLink),
    /// The interface with this number was removed, or has left a bridge.
    LinkGone(u32),
    /// The address is new or has changed.
    Address(InterfaceAddress),
    /// The address was removed.
    AddressGone(InterfaceAddress),
    /// The default route is new. A route that it replaces is not reported.
    Route(DefaultRoute),
    /// The default route was removed.
    RouteGone(DefaultRoute),
}

/// Parses one datagram with notifications. `None` if it is truncated, which means that something
/// was missed. Notifications about anything except interfaces, addresses and default routes are
/// ignored.
pub fn parse_network_changes(mut datagram: &[u8]) -> Option<Vec<NetworkChange>> {
    const LINK_GONE: u16 = NEW_LINK + GONE;
    const ADDRESS_GONE: u16 = NEW_ADDRESS + GONE;
    const ROUTE_GONE: u16 = NEW_ROUTE + GONE;
    let mut found = Vec::new();
    while !datagram.is_empty() {
        let message = Message::take(&mut datagram)?;
        match message.kind {
            NEW_LINK => found.extend(link(message.body).map(NetworkChange::Link)),
            LINK_GONE => found.push(NetworkChange::LinkGone(number(message.body, 4)?)),
            NEW_ADDRESS => found.extend(address(message.body).map(NetworkChange::Address)),
            ADDRESS_GONE => found.extend(address(message.body).map(NetworkChange::AddressGone)),
            NEW_ROUTE => found.extend(routes(message.body).into_iter().map(NetworkChange::Route)),
            ROUTE_GONE => {
                found.extend(routes(message.body).into_iter().map(NetworkChange::RouteGone));
            }
            _ => {}
        }
    }
    Some(found)
}

struct Message<'a> {
    kind: u16,
    flags: u16,
    sequence: u32,
    body: &'a [u8],
}

impl<'a> Message<'a> {
    /// Reads the message at the start of `rest`, and skips it.
    fn take(rest: &mut &'a [u8]) -> Option<Self> {
        let bytes = *rest;
        let length = usize::try_from(number(bytes, 0)?).ok()?;
        *rest = bytes.get(aligned(length)..).unwrap_or_default();
        let body = bytes.get(HEADER..length)?;
        Some(Self {
            kind: short(bytes, 4)?,
            flags: short(bytes, 6)?,
            sequence: number(bytes, 8)?,
            body,
        })
    }
}

/// Messages and attributes start at multiples of four.
fn aligned(length: usize) -> usize {
    length.saturating_add(3) & !3
}

fn short(bytes: &[u8], offset: usize) -> Option<u16> {
    Some(u16::from_ne_bytes(*bytes.get(offset..)?.first_chunk()?))
}

fn number(bytes: &[u8], offset: usize) -> Option<u32> {
    Some(u32::from_ne_bytes(*bytes.get(offset..)?.first_chunk()?))
}

/// The type and value of each attribute, up to the first truncated one.
fn attributes(mut bytes: &[u8]) -> impl Iterator<Item = (u16, &[u8])> {
    std::iter::from_fn(move || {
        let length = usize::from(short(bytes, 0)?);
        let value = bytes.get(4..length)?;
        // The two highest bits describe the encoding of the value, which is already known.
        let kind = short(bytes, 2)? & 0x3fff;
        bytes = bytes.get(aligned(length)..).unwrap_or_default();
        Some((kind, value))
    })
}

fn ip(value: &[u8]) -> Option<IpAddr> {
    let v4 = <[u8; 4]>::try_from(value).map(IpAddr::from);
    v4.or_else(|_| <[u8; 16]>::try_from(value).map(IpAddr::from)).ok()
}

/// `AF_INET`, `AF_INET6`.
fn family(number: u8) -> Option<Family> {
    match number {
        2 => Some(Family::V4),
        10 => Some(Family::V6),
        _ => None,
    }
}

/// Parses `RTM_NEWLINK`: `struct ifinfomsg`, `IFLA_IFNAME` (3), and `IFLA_INFO_KIND` (1) in
/// `IFLA_LINKINFO` (18).
fn link(body: &[u8]) -> Option<NetworkLink> {
    let index = number(body, 4)?;
    let flags = number(body, 8)?;
    let link_attributes = body.get(LINK_HEADER..)?;
    let name = text(find_attribute(link_attributes, 3)?);
    let driver =
        find_attribute(link_attributes, 18).and_then(|info| find_attribute(info, 1)).map(text);
    let is_vpn = vpn::is_vpn(&name, driver.as_deref().zip(short(body, 2)));
    Some(NetworkLink { index, name, flags, is_vpn })
}

fn find_attribute(bytes: &[u8], kind: u16) -> Option<&[u8]> {
    attributes(bytes).find(|(other, _)| *other == kind).map(|(_, value)| value)
}

fn text(value: &[u8]) -> String {
    String::from_utf8_lossy(value.strip_suffix(b"\0").unwrap_or(value)).into_owned()
}

/// Parses `RTM_NEWADDR`: `struct ifaddrmsg`, `IFA_ADDRESS` (1), `IFA_LOCAL` (2), `IFA_CACHEINFO`
/// (6), `IFA_FLAGS` (8).
fn address(body: &[u8]) -> Option<InterfaceAddress> {
    let (family, length) = (family(*body.first()?)?, *body.get(1)?);
    let index = number(body, 4)?;
    // This field only has room for the first eight flags. `IFA_FLAGS` replaces it.
    let mut flags = u32::from(*body.get(2)?);
    let (mut local, mut peer) = (None, None);
    let (mut preferred, mut valid) = (AddressLifetime::FOREVER, AddressLifetime::FOREVER);
    let mut times = None;
    for (kind, value) in attributes(body.get(ADDRESS_HEADER..)?) {
        match kind {
            1 => peer = ip(value),
            2 => local = ip(value),
            6 => {
                // struct ifa_cacheinfo: ifa_prefered, ifa_valid, cstamp, tstamp.
                (preferred, valid) =
                    (AddressLifetime(number(value, 0)?), AddressLifetime(number(value, 4)?));
                let (created, renewed) =
                    (KernelTime(number(value, 8)?), KernelTime(number(value, 12)?));
                times = Some(AddressTimes { created, renewed });
            }
            8 => flags = number(value, 0)?,
            _ => {}
        }
    }
    // On a point-to-point link, IFA_ADDRESS is the address of the peer.
    let address = local.or(peer)?;
    (Family::of(address) == family && length <= family.bits()).then_some(InterfaceAddress {
        index,
        address,
        length,
        flags: AddressFlags::of(family, flags),
        preferred,
        valid,
        times,
    })
}

/// Parses `RTM_NEWROUTE`: `struct rtmsg`, `RTA_OIF` (4), `RTA_GATEWAY` (5), `RTA_PRIORITY` (6),
/// `RTA_MULTIPATH` (9), `RTA_TABLE` (15), `RTA_PREF` (20).
fn routes(body: &[u8]) -> Vec<DefaultRoute> {
    let fixed = (|| {
        let (family, destination) = (family(*body.first()?)?, *body.get(1)?);
        let (table, kind) = (*body.get(4)?, *body.get(7)?);
        let default = destination == 0 && kind == UNICAST && number(body, 8)? & CLONED == 0;
        default.then_some((family, u32::from(table)))
    })();
    let Some((family, mut table)) = fixed else { return Vec::new() };
    let (mut link, mut gateway, mut metric) = (None, None, 0);
    let mut preference = RouterPreference::default();
    let mut hops: Vec<(u32, Option<IpAddr>)> = Vec::new();
    for (kind, value) in attributes(body.get(ROUTE_HEADER..).unwrap_or_default()) {
        match kind {
            4 => link = number(value, 0),
            5 => gateway = ip(value),
            6 => metric = number(value, 0).unwrap_or_default(),
            9 => hops = next_hops(value),
            15 => table = number(value, 0).unwrap_or(table),
            20 => preference = router_preference(value),
            _ => {}
        }
    }
    if table != TABLE_MAIN {
        return Vec::new();
    }
    hops.extend(link.map(|link| (link, gateway)));
    let of_family = |gateway: &IpAddr| Family::of(*gateway) == family;
    let route = |(index, gateway): (u32, Option<IpAddr>)| DefaultRoute {
        family,
        index,
        gateway: gateway.filter(of_family),
        metric,
        preference,
    };
    hops.into_iter().map(route).collect()
}

/// `ICMPV6_ROUTER_PREF_…` (linux/icmpv6.h), with the values of RFC 4191 §2.1. The reserved one
/// means medium.
fn router_preference(value: &[u8]) -> RouterPreference {
    match value {
        [1] => RouterPreference::High,
        [3] => RouterPreference::Low,
        _ => RouterPreference::Medium,
    }
}

/// The `struct rtnexthop`s of a multipath route, each with its own attributes.
fn next_hops(mut bytes: &[u8]) -> Vec<(u32, Option<IpAddr>)> {
    let mut found = Vec::new();
    while let Some((length, index)) = short(bytes, 0).map(usize::from).zip(number(bytes, 4)) {
        let Some(inner) = bytes.get(8..length) else { break };
        let gateway = find_attribute(inner, 5).and_then(ip);
        found.push((index, gateway));
        bytes = bytes.get(aligned(length)..).unwrap_or_default();
    }
    found
}

#[cfg(test)]
mod tests;
