//! The endpoints of a service, which may differ between IPv4 and IPv6.

use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use std::collections::BTreeMap;

/// One endpoint for each family that a service serves.
#[derive(Clone, Debug)]
pub(super) struct FamilyEndpoints<T>(BTreeMap<Family, T>);

impl<T> FamilyEndpoints<T> {
    /// Takes the endpoints for IPv4 and IPv6, except those that cannot serve their family.
    pub(super) fn new(endpoints: [Option<T>; 2], serves: impl Fn(&T, Family) -> bool) -> Self {
        let given = Family::BOTH
            .into_iter()
            .zip(endpoints)
            .filter_map(|(family, endpoint)| Some((family, endpoint?)));
        Self(given.filter(|(family, endpoint)| serves(endpoint, *family)).collect())
    }

    /// The endpoint for this family.
    pub(super) fn get(&self, family: Family) -> Result<&T, Fault> {
        self.0.get(&family).ok_or_else(|| Fault::invalid(format!("does not support {family}")))
    }

    /// All endpoints, the one for IPv4 first.
    pub(super) fn all(&self) -> impl Iterator<Item = &T> {
        self.0.values()
    }

    /// The endpoints for these families.
    pub(super) fn select_mut(&mut self, families: &[Family]) -> impl Iterator<Item = &mut T> {
        self.0
            .iter_mut()
            .filter(|(family, _)| families.contains(family))
            .map(|(_, endpoint)| endpoint)
    }
}

/// Whether a host can be reached over this family: it is a name, or an IP address of the family.
pub(super) fn is_reachable_over(host: &str, family: Family) -> bool {
    host.parse().map_or(true, |address| Family::of(address) == family)
}
