//! Determines whether an address can be published as the public address of a machine.
//!
//! The tables contain all blocks of the IANA IPv4 and IPv6 Special-Purpose Address Registries (RFC
//! 6890, RFC 8190) that are not globally reachable, and the reachable ones that belong to a service
//! and not to a single machine (AS112, AMT, translation). They also contain multicast addresses,
//! and the blocks of Cloudflare's edge and tunnels (<https://www.cloudflare.com/ips/>): a source
//! that reports one of those has seen a proxy, not the machine.

use crate::address::Prefix;
use core::fmt;
use core::net::{IpAddr, Ipv6Addr};

/// The purpose of the blocks of Cloudflare's proxy.
const PROXY: &str = "Cloudflare";

/// Why an address cannot be the public address of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SpecialPurposeBlock {
    /// The purpose of the block, as in the registry: "private use".
    pub purpose: &'static str,
    /// The block.
    pub block: Prefix,
}

impl fmt::Display for SpecialPurposeBlock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", self.purpose, self.block)
    }
}

/// Fails with the reason if an address must not be published.
pub fn check_publishable(address: IpAddr) -> Result<(), SpecialPurposeBlock> {
    let found = match address {
        IpAddr::V4(_) if find_block(REACHABLE4, address).is_some() => None,
        IpAddr::V4(_) => find_block(BLOCKS4, address),
        IpAddr::V6(v6) => find_block(BLOCKS6, address).or_else(|| unassigned_block(v6)),
    };
    found.map_or(Ok(()), Err)
}

/// Whether an address is in the blocks of Cloudflare's proxy.
pub(crate) fn is_proxy_address(address: IpAddr) -> bool {
    check_publishable(address).is_err_and(|block| block.purpose == PROXY)
}

/// The blocks of Cloudflare's proxy, for a comparison with the published ones.
pub fn proxy_blocks() -> impl Iterator<Item = Prefix> {
    let all = blocks(BLOCKS4).chain(blocks(BLOCKS6));
    all.filter(|special| special.purpose == PROXY).map(|special| special.block)
}

/// The first block of a table that contains the address.
fn find_block<A: Copy + Into<IpAddr>>(
    table: &[(A, u8, &'static str)],
    address: IpAddr,
) -> Option<SpecialPurposeBlock> {
    blocks(table).find(|special| special.block.contains(address))
}

fn blocks<A: Copy + Into<IpAddr>>(
    table: &[(A, u8, &'static str)],
) -> impl Iterator<Item = SpecialPurposeBlock> {
    table.iter().map(|&(first, length, purpose)| SpecialPurposeBlock {
        purpose,
        block: Prefix { address: first.into(), length },
    })
}

/// Global unicast addresses have only been assigned from `2000::/3` (RFC 4291 §2.4, RFC 3587).
fn unassigned_block(address: Ipv6Addr) -> Option<SpecialPurposeBlock> {
    let is_global = matches!(address.segments()[0], 0x2000..=0x3fff);
    (!is_global).then_some(SpecialPurposeBlock {
        purpose: "not assigned for global unicast",
        block: Prefix { address: IpAddr::V6(Ipv6Addr::UNSPECIFIED), length: 0 },
    })
}

pub(super) type Ipv4BlockRow = ([u8; 4], u8, &'static str);
pub(super) type Ipv6BlockRow = ([u16; 8], u8, &'static str);

/// Globally reachable parts of special-purpose blocks.
pub(super) const REACHABLE4: &[Ipv4BlockRow] = &[
    ([192, 0, 0, 9], 32, "PCP anycast (RFC 7723)"),
    ([192, 0, 0, 10], 32, "TURN anycast (RFC 8155)"),
];

pub(super) const BLOCKS4: &[Ipv4BlockRow] = &[
    ([0, 0, 0, 0], 8, "this network (RFC 791)"),
    // The proxy also answers from these two blocks, which its published list lacks
    // (<https://github.com/Ground-Zerro/DomainMapper/issues/99>).
    ([8, 6, 112, 0], 24, PROXY),
    ([8, 47, 69, 0], 24, PROXY),
    ([10, 0, 0, 0], 8, "private use (RFC 1918)"),
    ([100, 64, 0, 0], 10, "shared address space of carrier-grade NAT (RFC 6598)"),
    ([103, 21, 244, 0], 22, PROXY),
    ([103, 22, 200, 0], 22, PROXY),
    ([103, 31, 4, 0], 22, PROXY),
    ([104, 16, 0, 0], 13, PROXY),
    ([104, 24, 0, 0], 14, PROXY),
    ([104, 28, 0, 0], 16, "Cloudflare WARP"),
    ([108, 162, 192, 0], 18, PROXY),
    ([127, 0, 0, 0], 8, "loopback (RFC 1122)"),
    ([131, 0, 72, 0], 22, PROXY),
    ([141, 101, 64, 0], 18, PROXY),
    ([162, 158, 0, 0], 15, PROXY),
    ([169, 254, 0, 0], 16, "link-local (RFC 3927)"),
    ([172, 16, 0, 0], 12, "private use (RFC 1918)"),
    ([172, 64, 0, 0], 13, PROXY),
    ([173, 245, 48, 0], 20, PROXY),
    ([188, 114, 96, 0], 20, PROXY),
    ([190, 93, 240, 0], 20, PROXY),
    ([192, 0, 0, 0], 24, "IETF protocol assignments (RFC 6890)"),
    ([192, 0, 2, 0], 24, "documentation (RFC 5737)"),
    ([192, 31, 196, 0], 24, "AS112 (RFC 7535)"),
    ([192, 52, 193, 0], 24, "AMT (RFC 7450)"),
    ([192, 88, 99, 0], 24, "deprecated 6to4 relay anycast (RFC 7526)"),
    ([192, 168, 0, 0], 16, "private use (RFC 1918)"),
    ([192, 175, 48, 0], 24, "AS112 (RFC 7534)"),
    ([197, 234, 240, 0], 22, PROXY),
    ([198, 18, 0, 0], 15, "benchmarking (RFC 2544)"),
    ([198, 41, 128, 0], 17, PROXY),
    ([198, 51, 100, 0], 24, "documentation (RFC 5737)"),
    ([203, 0, 113, 0], 24, "documentation (RFC 5737)"),
    ([224, 0, 0, 0], 4, "multicast (RFC 5771)"),
    ([240, 0, 0, 0], 4, "reserved (RFC 1112)"),
];

pub(super) const BLOCKS6: &[Ipv6BlockRow] = &[
    ([0, 0, 0, 0, 0, 0, 0, 0], 128, "unspecified (RFC 4291)"),
    ([0, 0, 0, 0, 0, 0, 0, 1], 128, "loopback (RFC 4291)"),
    ([0, 0, 0, 0, 0, 0xffff, 0, 0], 96, "IPv4-mapped (RFC 4291)"),
    ([0x64, 0xff9b, 0, 0, 0, 0, 0, 0], 96, "IPv4/IPv6 translation (RFC 6052)"),
    ([0x64, 0xff9b, 1, 0, 0, 0, 0, 0], 48, "IPv4/IPv6 translation (RFC 8215)"),
    ([0x100, 0, 0, 0, 0, 0, 0, 0], 64, "discard-only (RFC 6666)"),
    ([0x100, 0, 0, 1, 0, 0, 0, 0], 64, "dummy prefix (RFC 9780)"),
    ([0x2001, 0, 0, 0, 0, 0, 0, 0], 23, "IETF protocol assignments (RFC 2928)"),
    ([0x2001, 0xdb8, 0, 0, 0, 0, 0, 0], 32, "documentation (RFC 3849)"),
    ([0x2002, 0, 0, 0, 0, 0, 0, 0], 16, "6to4 (RFC 3056)"),
    ([0x2400, 0xcb00, 0, 0, 0, 0, 0, 0], 32, PROXY),
    ([0x2405, 0x8100, 0, 0, 0, 0, 0, 0], 32, PROXY),
    ([0x2405, 0xb500, 0, 0, 0, 0, 0, 0], 32, PROXY),
    ([0x2606, 0x4700, 0, 0, 0, 0, 0, 0], 32, PROXY),
    ([0x2620, 0x4f, 0x8000, 0, 0, 0, 0, 0], 48, "AS112 (RFC 7534)"),
    ([0x2803, 0xf800, 0, 0, 0, 0, 0, 0], 32, PROXY),
    ([0x2a06, 0x98c0, 0, 0, 0, 0, 0, 0], 29, PROXY),
    ([0x2a09, 0xbac0, 0, 0, 0, 0, 0, 0], 29, "Cloudflare WARP"),
    ([0x2c0f, 0xf248, 0, 0, 0, 0, 0, 0], 32, PROXY),
    ([0x3fff, 0, 0, 0, 0, 0, 0, 0], 20, "documentation (RFC 9637)"),
    ([0x5f00, 0, 0, 0, 0, 0, 0, 0], 16, "segment routing identifiers (RFC 9602)"),
    ([0xfc00, 0, 0, 0, 0, 0, 0, 0], 7, "unique local (RFC 4193)"),
    ([0xfe80, 0, 0, 0, 0, 0, 0, 0], 10, "link-local (RFC 4291)"),
    ([0xfec0, 0, 0, 0, 0, 0, 0, 0], 10, "deprecated site-local (RFC 3879)"),
    ([0xff00, 0, 0, 0, 0, 0, 0, 0], 8, "multicast (RFC 4291)"),
];
