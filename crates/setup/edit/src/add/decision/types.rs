//! Chooses between A, AAAA and both. A hostname gets both types, unless a [`TypeLimit`] applies.

use crate::add::AddAudience;
use crate::add::facts::{AddFacts, FirstUpdate, NewHostname, RecordContent, TypeRequest};
use dynflare_core::record::RecordType;

/// Why a hostname only gets one type.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::add) enum TypeLimit {
    /// The hostname works with only this type. With the other one, some visitors could be sent to
    /// an address at which the server does not answer.
    AsBefore(RecordType),
    /// The user has left out IPv6 for all other hostnames.
    LikeOtherNames,
    /// The IPv6 address cannot be found, which every update check would report as a failure. In
    /// contrast, a machine that certainly has none just skips the AAAA record until it gets one.
    BrokenIpv6,
}

impl TypeLimit {
    pub(in crate::add) fn kept_type(self) -> RecordType {
        match self {
            Self::AsBefore(rtype) => rtype,
            Self::LikeOtherNames | Self::BrokenIpv6 => RecordType::A,
        }
    }
}

/// The first limit that applies.
pub(super) fn choose(
    hostname: &NewHostname,
    facts: &AddFacts,
    audience: AddAudience,
) -> Option<TypeLimit> {
    if hostname.type_request == TypeRequest::Automatic {
        if audience == AddAudience::Person
            && let Some(limit) = for_existing_records(hostname)
        {
            return Some(limit);
        }

        let has_own_ipv6 = hostname.content(RecordType::Aaaa) == RecordContent::OwnAddress;
        if facts.others_have_only_ipv4 && !has_own_ipv6 {
            return Some(TypeLimit::LikeOtherNames);
        }
    }

    if has_broken_ipv6(hostname) && facts.has_hostname_without_types() {
        return Some(TypeLimit::BrokenIpv6);
    }
    None
}

fn for_existing_records(hostname: &NewHostname) -> Option<TypeLimit> {
    use RecordContent::{Nothing, OwnAddress};

    match (hostname.content(RecordType::A), hostname.content(RecordType::Aaaa)) {
        (OwnAddress, Nothing) => Some(TypeLimit::AsBefore(RecordType::A)),
        (Nothing, OwnAddress) => Some(TypeLimit::AsBefore(RecordType::Aaaa)),
        _ => None,
    }
}

/// If the IPv4 address is unknown too, the machine is probably just offline.
fn has_broken_ipv6(hostname: &NewHostname) -> bool {
    let has_ipv4 = hostname
        .first_update(RecordType::A)
        .is_some_and(|update| update != FirstUpdate::FindsNoAddress);
    has_ipv4 && hostname.first_update(RecordType::Aaaa) == Some(FirstUpdate::FindsNoAddress)
}
