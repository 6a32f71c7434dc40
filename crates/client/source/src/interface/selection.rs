//! Selects which address of an interface to publish, and explains why the others are not. No I/O.
//!
//! An address is skipped if it is for special use (RFC 6890), deprecated (RFC 4862 §5.5.4),
//! temporary (RFC 8981), or tentative or duplicate (RFC 4862 §5.4), and if the router now
//! advertises another prefix. Among the others, stable addresses come before temporary ones. Then a
//! published address stays selected, or its ending. Without one, the longest preferred lifetime
//! wins, then the lowest address. Lifetimes alone would not be enough: each renewal can change
//! which one is the longest.

use crate::AddressFilters;
use crate::interface::stale_prefix::stale_addresses;
use dynflare_core::address::{Family, Prefix, SpecialPurposeBlock};
use dynflare_core::quorum::{AddressRefusal, check_address};
use dynflare_net::interfaces::{AddressLifetime, InterfaceAddress, NetworkLink, NetworkSnapshot};
use std::cmp::Reverse;
use std::net::IpAddr;

/// The user's criteria for the address.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AddressCriteria {
    /// The interface. `None` selects the interface of the default route.
    pub name: Option<String>,
    /// Only addresses in one of these prefixes qualify, if the list has any for the family.
    pub prefixes: Vec<Prefix>,
    /// Whether temporary addresses qualify. They are used after all others.
    pub allows_temporary: bool,
    /// Whether all qualifying addresses are selected, the best one first. Otherwise, only the best
    /// one is.
    pub selects_all: bool,
    /// The addresses in the records. The first one that qualifies stays selected.
    pub published: Vec<IpAddr>,
}

/// Why an address is not selected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, derive_more::Display)]
pub enum UnselectedReason {
    /// Another machine on the link uses it.
    #[display("another machine on this network uses it, too (duplicate)")]
    Duplicate,
    /// Duplicate address detection is not finished.
    #[display("still being checked for duplicates (tentative)")]
    Tentative,
    /// It is in `deny`, or not public.
    Refused(AddressRefusal),
    /// It is in none of the requested prefixes.
    #[display("not in the configured prefix")]
    OutsidePrefixes,
    /// It is deprecated: no new connections should use it.
    #[display("deprecated")]
    Deprecated,
    /// It is temporary and will be replaced soon.
    #[display("temporary")]
    Temporary,
    /// The router no longer advertises its prefix, but that of another address.
    #[display("the router no longer advertises its prefix")]
    StalePrefix,
    /// This stable or non-secondary address comes first.
    #[display("{_0} comes first because it is stable")]
    AfterStable(IpAddr),
    /// This address is published already, or has the ending of the published one.
    #[display("{_0} comes first because it matches the published address")]
    AfterPublished(IpAddr),
    /// Another address has a longer preferred lifetime.
    #[display("preferred for {_0}, but {_1} for {_2}")]
    ShorterLifetime(AddressLifetime, IpAddr, AddressLifetime),
    /// This address is lower and otherwise equal.
    #[display("{_0} comes first because it is lower")]
    HigherAddress(IpAddr),
}

/// The evaluation of all addresses of one family on one interface.
#[derive(Debug, PartialEq, Eq)]
pub struct AddressSelection {
    /// The interface.
    pub link: String,
    /// The address to publish.
    pub chosen: Option<InterfaceAddress>,
    /// Additional addresses to publish, the best one first. Empty unless the user wants all
    /// addresses.
    pub additional: Vec<InterfaceAddress>,
    /// The other addresses and the reasons, sorted by address.
    pub unselected: Vec<(InterfaceAddress, UnselectedReason)>,
}

/// Why there is no interface to evaluate.
#[derive(Debug, PartialEq, Eq)]
pub enum NoInterface {
    /// No interface was named, and there is no default route for the family.
    NoDefaultRoute(Family),
    /// No interface has this name. The existing ones follow.
    NotFound(String, Vec<String>),
    /// The interface is disabled or not connected.
    Down(String),
}

/// How well an address matches the published ones: the same address is best, and then the same
/// ending with another prefix. `None` if it matches neither.
pub fn published_match(address: IpAddr, published: &[IpAddr]) -> Option<usize> {
    let has_same_ending = |other: &IpAddr| match (address, other) {
        (IpAddr::V6(one), IpAddr::V6(other)) => one.segments()[4..] == other.segments()[4..],
        _ => false,
    };

    let same = published.iter().position(|other| *other == address);
    same.or_else(|| {
        published.iter().position(has_same_ending).map(|position| published.len() + position)
    })
}

impl AddressSelection {
    /// The chosen address, and the permanent ones that have only lost the comparison with it.
    pub(super) fn equivalents(&self) -> Vec<IpAddr> {
        use UnselectedReason::{AfterPublished, HigherAddress, ShorterLifetime};
        let lost = self.unselected.iter().filter(|(_, reason)| {
            matches!(reason, AfterPublished(_) | HigherAddress(_) | ShorterLifetime(..))
        });
        let all = self.chosen.iter().chain(lost.map(|(candidate, _)| candidate));
        all.filter(|one| one.address.is_ipv6() && !one.flags.is_temporary())
            .map(|one| one.address)
            .collect()
    }

    /// Whether there is certainly no address to publish: no existing address can ever qualify. A
    /// private IPv4 address does not prove that, because there may be a public address behind
    /// address translation.
    pub(super) fn is_certainly_none(&self) -> bool {
        let is_permanent = |(candidate, reason): &(InterfaceAddress, UnselectedReason)| match reason
        {
            UnselectedReason::OutsidePrefixes
            | UnselectedReason::Refused(AddressRefusal::Denied(_)) => true,
            UnselectedReason::Refused(AddressRefusal::Special(special)) => {
                Family::of(candidate.address) == Family::V6 || is_link_local(special)
            }
            _ => false,
        };
        self.chosen.is_none() && self.unselected.iter().all(is_permanent)
    }
}

fn is_link_local(special: &SpecialPurposeBlock) -> bool {
    special.purpose.starts_with("link-local") || special.purpose.starts_with("loopback")
}

impl AddressCriteria {
    /// Evaluates the addresses of one family.
    pub fn judge(
        &self,
        snapshot: &NetworkSnapshot,
        family: Family,
        filters: &AddressFilters,
    ) -> Result<AddressSelection, NoInterface> {
        let link = self.link(snapshot, family)?;
        if !link.is_up() {
            return Err(NoInterface::Down(link.name.clone()));
        }
        let mut unselected = Vec::new();
        let mut usable = Vec::new();
        for candidate in &snapshot.addresses {
            if candidate.index != link.index || Family::of(candidate.address) != family {
                continue;
            }
            match self.rejection_reason(candidate, filters) {
                Some(reason) => unselected.push((*candidate, reason)),
                None => usable.push(*candidate),
            }
        }
        let (mut usable, stale) = self.split_stale(snapshot, usable);
        unselected
            .extend(stale.into_iter().map(|candidate| (candidate, UnselectedReason::StalePrefix)));
        usable.sort_by_key(|candidate| {
            (
                candidate.flags.is_temporary(),
                self.published_rank(candidate),
                candidate.flags.is_secondary(),
                Reverse(candidate.preferred),
                candidate.address,
            )
        });
        let chosen = (!usable.is_empty()).then(|| usable.remove(0));
        let mut additional = usable;
        if let Some(chosen) = chosen
            && !self.selects_all
        {
            unselected.extend(
                additional.drain(..).map(|other| (other, self.comparison_reason(&other, &chosen))),
            );
        }
        unselected.sort_by_key(|(candidate, _)| candidate.address);
        Ok(AddressSelection { link: link.name.clone(), chosen, additional, unselected })
    }

    fn link<'a>(
        &self,
        snapshot: &'a NetworkSnapshot,
        family: Family,
    ) -> Result<&'a NetworkLink, NoInterface> {
        let Some(name) = &self.name else {
            return Ok(snapshot
                .default_route(family)
                .ok_or(NoInterface::NoDefaultRoute(family))?
                .0);
        };
        snapshot.link(name).ok_or_else(|| {
            let existing = snapshot.links.iter().filter(|link| !link.is_loopback());
            NoInterface::NotFound(name.clone(), existing.map(|link| link.name.clone()).collect())
        })
    }

    /// The reason why an address does not qualify, if any. Permanent reasons come before temporary
    /// ones.
    fn rejection_reason(
        &self,
        candidate: &InterfaceAddress,
        filters: &AddressFilters,
    ) -> Option<UnselectedReason> {
        if let Err(refusal) = check_address(candidate.address, &filters.allow, &filters.deny) {
            return Some(UnselectedReason::Refused(refusal));
        }
        let family = Family::of(candidate.address);
        let mut prefixes =
            self.prefixes.iter().filter(|prefix| Family::of(prefix.address()) == family).peekable();
        if prefixes.peek().is_some() && !prefixes.any(|prefix| prefix.contains(candidate.address)) {
            return Some(UnselectedReason::OutsidePrefixes);
        }
        if candidate.flags.is_duplicate() {
            return Some(UnselectedReason::Duplicate);
        }
        if candidate.flags.is_tentative() {
            return Some(UnselectedReason::Tentative);
        }
        if candidate.flags.is_deprecated() || candidate.preferred.is_over() {
            return Some(UnselectedReason::Deprecated);
        }
        (candidate.flags.is_temporary() && !self.allows_temporary)
            .then_some(UnselectedReason::Temporary)
    }

    /// Splits the addresses into those to choose from and those with stale prefixes. If all
    /// prefixes are stale, the second part is empty.
    fn split_stale(
        &self,
        snapshot: &NetworkSnapshot,
        usable: Vec<InterfaceAddress>,
    ) -> (Vec<InterfaceAddress>, Vec<InterfaceAddress>) {
        let stale = stale_addresses(snapshot);
        let (current, stale): (Vec<_>, Vec<_>) = usable.into_iter().partition(|candidate| {
            // A static address does not need advertisements. If it is published, it stays selected.
            let is_kept =
                candidate.flags.is_static() && self.published.contains(&candidate.address);
            is_kept || !stale.contains(&(candidate.index, candidate.address))
        });
        if current.is_empty() { (stale, current) } else { (current, stale) }
    }

    /// Addresses that match no published one come last.
    fn published_rank(&self, candidate: &InterfaceAddress) -> usize {
        published_match(candidate.address, &self.published).unwrap_or(usize::MAX)
    }

    /// Why the chosen address comes before this one.
    fn comparison_reason(
        &self,
        candidate: &InterfaceAddress,
        chosen: &InterfaceAddress,
    ) -> UnselectedReason {
        if candidate.flags.is_temporary() != chosen.flags.is_temporary() {
            UnselectedReason::AfterStable(chosen.address)
        } else if self.published_rank(candidate) != self.published_rank(chosen) {
            UnselectedReason::AfterPublished(chosen.address)
        } else if candidate.flags.is_secondary() != chosen.flags.is_secondary() {
            UnselectedReason::AfterStable(chosen.address)
        } else if candidate.preferred != chosen.preferred {
            UnselectedReason::ShorterLifetime(candidate.preferred, chosen.address, chosen.preferred)
        } else {
            UnselectedReason::HigherAddress(chosen.address)
        }
    }
}

#[cfg(test)]
mod tests;
