//! What `add` knows about the new hostnames, their zones and this machine. [`gather`] collects it,
//! and the [`decision`] depends on nothing else.
//!
//! [`gather`]: crate::add::gather
//! [`decision`]: crate::add::decision

use crate::add::www::RemainingWww;
use crate::address_visibility::AddressVisibility;
use crate::further_zones::FurtherZones;
use crate::own_addresses::OwnAddresses;
use crate::unlisted_names::UnlistedName;
use dynflare_core::address::{Prefix, is_local_address};
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::{PlannedAddresses, has_proxy};
use dynflare_core::record::{AccountRrSetKey, Record, RecordType, RrSetKey};
use dynflare_engine::zone_listing::ZoneListing;
use dynflare_report::nat::{NatReport, Reachability};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// The facts. They are empty if the task adds no hostname with an address.
#[derive(Default)]
#[expect(clippy::struct_excessive_bools, reason = "these facts are independent of each other")]
pub(super) struct AddFacts {
    pub(super) hostnames: Vec<NewHostname>,
    pub(super) zones: Vec<ZoneFacts>,
    /// The zones of typed hostnames whose listing has failed, each with the provider's error.
    pub(super) unread_zones: BTreeMap<DomainName, String>,
    /// What the search of further zones has left out. Its listings are among the `zones`.
    pub(super) further_zones: FurtherZones,
    /// The other hostnames with one of our addresses, about which the user has not decided yet.
    pub(super) unlisted: Vec<UnlistedName>,
    /// Whether `update_unlisted` is off, and would have an effect.
    pub(super) can_follow: bool,
    /// The `www` hostnames that do not follow a typed domain to this machine.
    pub(super) remaining_www: Vec<RemainingWww>,
    /// They also have an IP version that only the unlisted hostnames use.
    pub(super) addresses: OwnAddresses,
    /// Whether an interface has a public IPv6 address, or the user's own sources may report one. This
    /// needs no request, so it is also known if no hostname has IPv6.
    pub(super) may_have_ipv6: bool,
    /// How IPv4 is connected, if that is known.
    pub(super) nat: Option<NatReport>,
    /// Whether CGNAT or a VPN gives other connections the same address.
    pub(super) is_address_shared: bool,
    /// Whether the user has left out IPv6 for all hostnames that are already configured.
    pub(super) others_have_only_ipv4: bool,
    pub(super) visibility: AddressVisibility,
    /// The special blocks that the user has declared to be public.
    pub(super) allowed: Vec<Prefix>,
}

/// A hostname that gets a new entry with an A record, an AAAA record or both.
pub(super) struct NewHostname {
    pub(super) account: String,
    pub(super) name: DomainName,
    /// The name in messages. It has the account if the name is in several.
    pub(super) label: String,
    /// The alias that the user has typed instead of this hostname.
    pub(super) typed_alias: Option<DomainName>,
    pub(super) zone: Option<DomainName>,
    /// Whether it gets the public address, and the account has no hostname in its zone yet.
    pub(super) is_first_in_zone: bool,
    pub(super) type_request: TypeRequest,
    /// Whether its entry is only a name so far, so that each round chooses its types.
    pub(super) is_name_only: bool,
    /// Whether it has Cloudflare's proxy without a question: by an option, or as before.
    pub(super) is_proxied: bool,
    /// The records that were planned. An automatic entry lacks AAAA if the other hostnames only
    /// have IPv4, and this one has no AAAA record either.
    pub(super) records: BTreeMap<RecordType, NewRecordFacts>,
}

/// Who chooses the record types of a hostname.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TypeRequest {
    /// The user has named them.
    Given,
    /// The user has named none, but the provider leaves no choice.
    Implied,
    /// The option `host_id` needs AAAA, so Dynflare only chooses whether there is also an A record.
    WithIpv6,
    /// Dynflare chooses between A, AAAA and both.
    Automatic,
}

/// One type of a new hostname.
pub(super) struct NewRecordFacts {
    pub(super) content: RecordContent,
    /// The addresses that the provider lists for it.
    pub(super) existing: BTreeSet<IpAddr>,
    /// The addresses that it would get. There are none if the machine lacks this IP version.
    pub(super) desired: BTreeSet<IpAddr>,
    /// Whether they come from the default route, and not from a source or an uplink of its own.
    pub(super) has_public_address: bool,
    /// Whether its first update would fail, because the IP lookup services do not answer or do not
    /// agree.
    pub(super) finds_no_address: bool,
    pub(super) first_update: PlannedAddresses,
    pub(super) objection: Option<Objection>,
}

/// What the [admission](dynflare_core::decision::admission) says against a record.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Objection {
    /// It is left out, because its hostname keeps the other IP version.
    OmitsVersion,
    /// It is left out, because its wildcard only has the other IP version.
    WildcardLacksVersion,
    /// It is left out, because it would reveal the IPv6 address of a LAN hostname.
    HidesIpv6,
    /// It is refused.
    RevealsAddress,
}

/// What a record contains now.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RecordContent {
    Unknown,
    Nothing,
    OwnAddress,
    OtherAddress,
}

/// A zone that was listed.
pub(super) struct ZoneFacts {
    pub(super) listing: ZoneListing,
    /// The addresses of its hostnames with Cloudflare's proxy.
    pub(super) proxied: BTreeSet<IpAddr>,
    /// The addresses of its other hostnames, which everyone can look up.
    pub(super) direct: BTreeSet<IpAddr>,
    /// The addresses of its proxied hostnames and aliases that only lead to an AAAA record.
    pub(super) proxied_without_ipv4: BTreeSet<IpAddr>,
}

impl AddFacts {
    /// The zone of a hostname, if it was listed.
    pub(super) fn zone_of(&self, hostname: &NewHostname) -> Option<&ZoneFacts> {
        self.zones.iter().find(|ZoneFacts { listing, .. }| {
            listing.account == hostname.account
                && hostname.zone.as_ref() == Some(listing.zone.name())
        })
    }

    /// Whether the listing of a hostname's zone has failed.
    pub(super) fn is_zone_unread(&self, hostname: &NewHostname) -> bool {
        hostname.zone.as_ref().is_some_and(|zone| self.unread_zones.contains_key(zone))
    }

    /// Whether a hostname is at Cloudflare, whose zones alone are listed.
    pub(super) fn can_have_proxy(&self, hostname: &NewHostname) -> bool {
        self.zone_of(hostname).is_some() || self.is_zone_unread(hostname)
    }

    /// The records of a hostname in the listing of its zone, including those of unplanned types.
    pub(super) fn existing_records(&self, hostname: &NewHostname) -> &[Record] {
        let zone = self.zone_of(hostname).map(|zone| &zone.listing.zone);
        zone.and_then(|zone| zone.hostnames().get(&hostname.name)).map_or(&[], Vec::as_slice)
    }

    /// Whether the Internet provider seems to share our IPv4 address among its customers.
    pub(super) fn is_behind_cgnat(&self) -> bool {
        self.nat.as_ref().is_some_and(|nat| nat.reachability == Reachability::CarrierGrade)
    }

    /// Whether the listed zones have one of these addresses, and all of them only behind the proxy.
    pub(super) fn hides_everywhere(&self, addresses: &BTreeSet<IpAddr>) -> bool {
        self.zones.iter().any(|zone| !addresses.is_disjoint(&zone.proxied))
            && self.zones.iter().all(|zone| addresses.is_disjoint(&zone.direct))
    }

    /// Whether the user has left the types of any hostname to Dynflare.
    pub(super) fn has_hostname_without_types(&self) -> bool {
        self.hostnames.iter().any(|hostname| hostname.type_request != TypeRequest::Given)
    }
}

impl NewHostname {
    pub(super) fn key(&self, rtype: RecordType) -> AccountRrSetKey {
        let key = RrSetKey { name: self.name.clone(), rtype };
        AccountRrSetKey { account: self.account.clone(), key }
    }

    pub(super) fn planned_types(&self) -> Vec<RecordType> {
        self.records.keys().copied().collect()
    }

    pub(super) fn content(&self, rtype: RecordType) -> RecordContent {
        self.records.get(&rtype).map_or(RecordContent::Unknown, |record| record.content)
    }

    /// Whether one of its records has this objection.
    pub(super) fn has_objection(&self, objection: &Objection) -> bool {
        self.records.values().any(|record| record.objection.as_ref() == Some(objection))
    }

    /// The only type that a round would give it, if the other one is left out.
    pub(super) fn kept_type(&self) -> Option<RecordType> {
        let mut records = self.records.iter();
        let omitted = records.find(|(_, record)| record.is_omitted())?;
        Some(omitted.0.family()?.other().into())
    }

    /// Whether it has no address records of its own yet.
    pub(super) fn is_new(&self) -> bool {
        self.records.values().all(|record| record.content == RecordContent::Nothing)
    }
}

impl NewRecordFacts {
    /// Whether a round leaves it out unless its type is written.
    pub(super) fn is_omitted(&self) -> bool {
        matches!(self.objection, Some(Objection::OmitsVersion | Objection::WildcardLacksVersion))
    }

    /// Whether it is going to have an address outside of the LAN.
    pub(super) fn gets_public_address(&self) -> bool {
        self.desired.iter().any(|address| !is_local_address(*address))
    }

    /// Whether it has that address already.
    pub(super) fn shows_own_address(&self) -> bool {
        self.gets_public_address() && self.content == RecordContent::OwnAddress
    }

    /// Whether it lacks that address so far, and no option decides about the proxy.
    pub(super) fn gets_direct_address(&self) -> bool {
        self.gets_public_address()
            && self.content != RecordContent::OwnAddress
            && self.first_update.proxy.is_none()
    }
}

impl TypeRequest {
    /// Whether Dynflare may leave out the A record.
    pub(super) fn allows_only_ipv6(self) -> bool {
        matches!(self, Self::WithIpv6 | Self::Automatic)
    }
}

impl From<ZoneListing> for ZoneFacts {
    fn from(listing: ZoneListing) -> Self {
        let zone = &listing.zone;
        let mut proxied_without_ipv4 = BTreeSet::new();
        for records in zone.hostnames().values().filter(|records| has_proxy(*records)) {
            let addresses = zone.follow(records).addresses();
            if addresses.iter().all(IpAddr::is_ipv6) {
                proxied_without_ipv4.extend(addresses);
            }
        }

        let proxied = zone.addresses(true);
        let direct = zone.addresses(false);
        Self { listing, proxied, direct, proxied_without_ipv4 }
    }
}

impl ZoneFacts {
    /// The records of the wildcard that would answer for a hostname without its own records.
    pub(super) fn wildcard_for(&self, name: &DomainName) -> Option<&[Record]> {
        self.listing.zone.answer_without_records(name).wildcard()
    }

    /// Whether any hostname has one of these addresses.
    pub(super) fn has_any(&self, addresses: &BTreeSet<IpAddr>) -> bool {
        !addresses.is_disjoint(&self.proxied) || !addresses.is_disjoint(&self.direct)
    }
}
