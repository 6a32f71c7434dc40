//! A user has the override `*.example.org`, and wants another address for `example.org`, or the
//! reverse. OPNsense stores both under `example.org`, so every app would get both addresses. The
//! same happens to a new override whose name is the alias of another one.
//!
//! This module only allows such an override with the address that the name already has.

use crate::rest::api::opnsense::overrides::{Overrides, wildcard_of};
use crate::rest::prelude::*;
use crate::{AccountPlan, RecordRestriction};
use std::collections::BTreeSet;
use std::net::IpAddr;

/// The overrides with which a new one would share its answer, each with its address.
pub(super) struct SharedAnswer(Vec<(RrSetKey, IpAddr)>);

impl SharedAnswer {
    /// `None` if there are none, or if the override exists and must follow its address.
    pub(super) fn find(new: &RrSetKey, overrides: &Overrides) -> Option<Self> {
        let name = &new.name;
        let twin = if name.is_wildcard() { name.parent() } else { wildcard_of(name) };
        let of_twin = twin.map_or_default(|twin| overrides.entries(&twin));

        let mut others = Vec::new();
        for entry in overrides.entries(name).iter().chain(of_twin) {
            let Some(key) = &entry.key else { continue };
            if key == new {
                return None;
            }
            if key.rtype == new.rtype
                && let Some(address) = entry.address
            {
                others.push((key.clone(), address));
            }
        }
        (!others.is_empty()).then_some(Self(others))
    }

    /// An override that the plan may change is only compared right before the write.
    pub(super) fn restriction(&self, plan: &AccountPlan) -> Option<RecordRestriction> {
        let may_change =
            |key: &RrSetKey| plan.needed.contains(&key.name) || plan.deleted.contains(key);
        let fixed = self.0.iter().filter(|(key, _)| !may_change(key)).collect_vec();
        let (other, _) = fixed.first()?;
        let addresses: BTreeSet<_> = fixed.iter().map(|(_, address)| address.to_string()).collect();

        let cause = format!(
            "Unbound would also return {} for this hostname, from the override for {}",
            addresses.iter().join(", "),
            other.name
        );
        let hint = "give both the same IP address, or use another hostname; OPNsense cannot \
                    separate a wildcard from its domain, or an alias from its override";
        Some(RecordRestriction::SharedValues(addresses, Fault::invalid(cause).with_hint(hint)))
    }
}
