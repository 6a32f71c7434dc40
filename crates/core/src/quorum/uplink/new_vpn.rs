//! A user tries Dynflare for the first time while a VPN is on. No saved route shows whether they
//! want to publish its address, so the existing records must.
//!
//! This is one verdict for all records. If a single new hostname got the VPN's address, that VPN
//! would look usual afterwards, and the next round would replace the home's address everywhere.
//!
//! A transparent proxy is judged in the same way, with [one exception](VpnVerdict::for_detours).

use crate::address::{Prefix, is_placeholder};
use crate::quorum::uplink::detour::Detour;
use alloc::vec::Vec;
use core::net::IpAddr;

/// What a configured record contains before it would get the address of a new VPN.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExistingAddresses {
    /// The provider, DNS or the saved state has shown its addresses.
    Known {
        /// All of them.
        all: Vec<IpAddr>,
        /// Those that an update would replace, because they belong to no other owner.
        replaceable: Vec<IpAddr>,
    },
    /// Its request has failed, and may succeed in the next round.
    Unavailable,
    /// This round can neither read nor write it, for example because its token is wrong.
    Inaccessible,
}

/// What happens to the address of a new VPN.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VpnVerdict {
    /// It is published, and the VPN becomes the usual route.
    Usual,
    /// It is published, but the next round decides again.
    Provisional,
    /// No record gets it, because one would lose its address, or cannot be read now.
    Hold,
    /// No record gets it, although none would lose an address. A task may ask its user.
    Unproven,
}

impl VpnVerdict {
    /// Whether no record gets the address.
    pub fn holds_back(self) -> bool {
        matches!(self, Self::Hold | Self::Unproven)
    }

    /// The verdict for the detours of a round. A transparent proxy often lets the lookups pass, so
    /// it needs no proof. Otherwise, its user could not publish a first hostname.
    #[must_use]
    pub fn for_detours<'d>(self, mut detours: impl Iterator<Item = &'d Detour>) -> Self {
        let has_vpn = detours.any(|detour| matches!(detour, Detour::Vpn(_)));
        if self == Self::Unproven && !has_vpn { Self::Usual } else { self }
    }
}

impl ExistingAddresses {
    /// A record whose addresses would all be replaced.
    pub fn own(addresses: Vec<IpAddr>) -> Self {
        Self::Known { replaceable: addresses.clone(), all: addresses }
    }
}

/// Accepts a VPN if a record already has an address in its `networks`, and no other one would lose
/// a public address. Placeholders do not count. `allowed` are the special blocks that the user has
/// declared to be public.
pub fn judge_new_vpn(
    records: &[ExistingAddresses],
    networks: &[Prefix],
    allowed: &[Prefix],
) -> VpnVerdict {
    let has_vpn_address = records.iter().any(|record| has_address_in(record, networks));
    let loses_address = records.iter().any(|record| has_other_address(record, networks, allowed));

    if loses_address || records.contains(&ExistingAddresses::Unavailable) {
        return VpnVerdict::Hold;
    }

    match (has_vpn_address, records.contains(&ExistingAddresses::Inaccessible)) {
        (true, false) => VpnVerdict::Usual,
        (true, true) => VpnVerdict::Provisional,
        (false, false) => VpnVerdict::Unproven,
        (false, true) => VpnVerdict::Hold,
    }
}

/// Whether a record would lose a public address to one in these networks.
pub fn has_other_address(
    record: &ExistingAddresses,
    networks: &[Prefix],
    allowed: &[Prefix],
) -> bool {
    let ExistingAddresses::Known { replaceable, .. } = record else { return false };
    !has_address_in(record, networks)
        && replaceable.iter().any(|address| !is_placeholder(*address, allowed))
}

fn has_address_in(record: &ExistingAddresses, networks: &[Prefix]) -> bool {
    let ExistingAddresses::Known { all, .. } = record else { return false };
    all.iter().any(|address| networks.iter().any(|network| network.contains(*address)))
}

#[cfg(test)]
mod tests {
    use super::ExistingAddresses::{Inaccessible, Known, Unavailable};
    use super::VpnVerdict::{Hold, Provisional, Unproven, Usual};
    use super::*;
    use alloc::vec;

    const VPN: &str = "198.51.100.77";
    const HOME: &str = "203.0.113.7";

    fn address(text: &str) -> IpAddr {
        text.parse().expect("an address")
    }

    fn with(text: &str) -> ExistingAddresses {
        ExistingAddresses::own(vec![address(text)])
    }

    #[test]
    fn a_vpn_is_only_accepted_if_the_records_already_follow_it() {
        let missing = || ExistingAddresses::own(Vec::new());
        let of_other_owner = Known { all: vec![address(HOME)], replaceable: Vec::new() };
        let networks = [Prefix::covering(address(VPN), 32).expect("a prefix")];
        let allowed = [Prefix::covering(address(HOME), 24).expect("a prefix")];

        for (records, expected) in [
            (vec![missing(), with("1.1.1.1")], Unproven),
            (vec![missing(), with(HOME)], Hold),
            (vec![missing(), Inaccessible], Hold),
            (vec![with(VPN), with(HOME)], Hold),
            (vec![with(VPN), Unavailable], Hold),
            (vec![with(VPN), Inaccessible], Provisional),
            (vec![with(VPN), missing(), with("1.1.1.1"), of_other_owner], Usual),
        ] {
            assert_eq!(judge_new_vpn(&records, &networks, &allowed), expected, "{records:?}");
        }
    }
}
