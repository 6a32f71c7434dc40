//! Follows the aliases of a hostname through its zone.
//!
//! `*.example.org` may be an alias of `www.example.org`, and that one an alias of the proxied
//! domain. The wildcard's own record then shows neither the address nor the proxy.

use crate::name::DomainName;
use crate::record::zone::{ZoneView, has_proxy};
use crate::record::{Record, RecordType, RrSetKey};
use alloc::collections::BTreeSet;
use alloc::vec;
use alloc::vec::Vec;
use core::net::IpAddr;

/// How many aliases in a row are followed. They can form a loop.
pub const MAX_ALIASES: usize = 8;

/// The way from a hostname through its aliases.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AliasChain<'z> {
    /// The records of the first hostname, and then those of each target in the zone.
    pub links: Vec<&'z [Record]>,
    /// Why there are no further links.
    pub end: AliasEnd<'z>,
}

/// Where the aliases of a hostname end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AliasEnd<'z> {
    /// At these address records. There are none if the last hostname has no records of its own.
    Addresses(&'z [Record]),
    /// At this name in another zone.
    OtherZone(DomainName),
    /// The aliases form a loop, there are too many, or a target is no valid name.
    Broken,
    /// At a target of which these keys have not been read. They all have the same name.
    Unread(Vec<RrSetKey>),
}

impl ZoneView {
    /// Follows the aliases from the records of one hostname, which need not be an alias.
    pub fn follow<'z>(&'z self, mut records: &'z [Record]) -> AliasChain<'z> {
        let mut links = vec![records];
        let end = loop {
            if find_alias(records).is_none() {
                break AliasEnd::Addresses(records);
            }
            let Some(target) = alias_target(records).filter(|_| links.len() <= MAX_ALIASES) else {
                break AliasEnd::Broken;
            };
            if !target.is_within(self.name()) {
                break AliasEnd::OtherZone(target);
            }

            records = match self.own_records(&target) {
                Ok(of_target) => of_target,
                Err(unread) => break AliasEnd::Unread(unread),
            };
            links.push(records);
        };
        AliasChain { links, end }
    }
}

impl<'z> AliasChain<'z> {
    /// The first hostname on the way for which the proxy answers. If there is none, and the chain
    /// ends at unread keys or in another zone, a later hostname may still have the proxy.
    pub fn proxied_name(&self) -> Option<&'z DomainName> {
        let proxied = self.links.iter().find(|records| has_proxy(**records))?;
        Some(&proxied.first()?.key.name)
    }

    /// Whether the proxy passes its visitors on to Cloudflare Tunnel.
    pub fn ends_at_tunnel(&self) -> bool {
        self.proxied_name().is_some()
            && matches!(&self.end, AliasEnd::OtherZone(target) if is_tunnel(target.as_str()))
    }

    /// The addresses in its records.
    pub fn addresses(&self) -> BTreeSet<IpAddr> {
        self.links.iter().copied().flatten().filter_map(Record::address).collect()
    }
}

/// The alias among the records of a hostname.
pub fn find_alias(records: &[Record]) -> Option<&Record> {
    records.iter().find(|record| record.key.rtype == RecordType::Cname)
}

/// The target of the alias among the records of a hostname.
pub fn alias_target(records: &[Record]) -> Option<DomainName> {
    DomainName::parse(&find_alias(records)?.content).ok()
}

/// Whether the target of an alias is a tunnel of Cloudflare.
pub fn is_tunnel(alias_target: &str) -> bool {
    alias_target.trim_end_matches('.').ends_with(".cfargotunnel.com")
}
