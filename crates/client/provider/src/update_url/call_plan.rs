//! Groups updates into calls, and refuses updates that the provider does not support.
//!
//! A call only contains an address if an update asks for it, or if the saved state contains it and
//! the call would otherwise delete it.

use crate::push::{PushFamilyScope, PushUpdate, PushUpdateError};
use crate::update_url::call::{UpdateUrlCall, UpdateUrlCallKind, bare_name};
use crate::update_url::definition::UpdateUrlDefinition;
use crate::update_url::request_variant::{
    OfflineRequestFamilies, RequestVariant, WildcardHandling,
};
use crate::update_url::stored_definition::CredentialReach;
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use itertools::Itertools;
use std::collections::BTreeMap;
use std::iter::successors;

/// The updates that cannot be sent: the index of each, with the reason.
type Refusals = Vec<(usize, PushUpdateError)>;

/// Groups updates into calls. Also returns the updates that cannot be sent.
pub(super) fn plan(
    definition: &UpdateUrlDefinition,
    variant: &RequestVariant,
    steps: &[PushUpdate],
) -> (Vec<UpdateUrlCall>, Refusals) {
    let mut planner = Planner { definition, variant, calls: Vec::new(), refusals: Refusals::new() };
    let names = planner.group_by_name(steps);

    let indices: Vec<usize> =
        names.iter().flat_map(|updates| updates.indices(&Family::BOTH)).collect();
    if definition.stored.scope == CredentialReach::Record && indices.len() > 1 {
        let reason = "these credentials are for one record only: configure a separate account for \
                      each record";
        planner.refuse(&indices, reason);
    } else if names.len() > 1 && !variant.contains_names() {
        let reason = "these credentials are for one hostname only: configure a separate account \
                      for each hostname";
        planner.refuse(&indices, reason);
    } else {
        for updates in &names {
            planner.plan_name(updates);
        }
    }
    (planner.calls, planner.refusals)
}

/// An update with its position among all updates.
struct IndexedUpdate<'a> {
    index: usize,
    update: &'a PushUpdate,
}

/// The updates of one name. There is at least one.
#[derive(Default)]
struct NameUpdates<'a> {
    by_family: BTreeMap<Family, IndexedUpdate<'a>>,
}

impl NameUpdates<'_> {
    fn first(&self) -> &PushUpdate {
        self.by_family.values().next().expect("invariant: a name has an update").update
    }

    /// The indices of the updates for these families, IPv4 first.
    fn indices(&self, families: &[Family]) -> Vec<usize> {
        let selected = self.by_family.iter().filter(|(family, _)| families.contains(family));
        selected.map(|(_, indexed)| indexed.index).collect()
    }

    /// The address that the name has in this family after its updates, if it is known.
    fn final_address(&self, family: Family) -> Option<&String> {
        match self.by_family.get(&family) {
            Some(indexed) => indexed.update.values.first(),
            None => self.first().other_family_values.first(),
        }
    }

    fn has_final_address(&self, family: Family) -> bool {
        self.final_address(family).is_some()
    }
}

/// Collects the calls and refusals for one account.
struct Planner<'a> {
    definition: &'a UpdateUrlDefinition,
    variant: &'a RequestVariant,
    calls: Vec<UpdateUrlCall>,
    refusals: Refusals,
}

impl Planner<'_> {
    /// Groups the supported updates in the order of their names, and refuses the others.
    fn group_by_name<'u>(&mut self, updates: &'u [PushUpdate]) -> Vec<NameUpdates<'u>> {
        let mut names: BTreeMap<&DomainName, NameUpdates<'_>> = BTreeMap::new();
        for (index, update) in updates.iter().enumerate() {
            if let Some(fault) = self.definition.subdomain_fault(&update.key.name) {
                self.refusals.push((index, PushUpdateError::unsent(fault)));
                continue;
            }

            match check_support(self.definition, self.variant, update) {
                Ok(family) => {
                    let of_name = names.entry(&update.key.name).or_default();
                    of_name.by_family.insert(family, IndexedUpdate { index, update });
                }
                Err(reason) => self.refuse(&[index], &reason),
            }
        }
        names.into_values().collect()
    }

    /// Plans the calls that set the addresses of a name, and then those that remove addresses.
    fn plan_name(&mut self, updates: &NameUpdates<'_>) {
        let (to_set, to_remove): (Vec<Family>, Vec<Family>) =
            updates.by_family.keys().partition(|family| updates.has_final_address(**family));

        match self.definition.per_call {
            PushFamilyScope::OneFamily => {
                for family in to_set {
                    self.add(self.update_call(updates, &[family]));
                }
            }
            PushFamilyScope::BothFamilies => {
                if !to_set.is_empty() {
                    self.add(self.update_call(updates, &to_set));
                }
            }
            PushFamilyScope::WholeName => {
                if let Some(call) = self.whole_name_call(updates) {
                    // The provider deletes the family that a call omits, so nothing is left to
                    // remove.
                    self.add(call);
                    return;
                }
            }
        }

        if !to_remove.is_empty()
            && let Err(reason) = self.plan_removal(updates, &to_remove)
        {
            self.refuse(&updates.indices(&to_remove), &reason);
        }
    }

    /// Plans the calls that remove the addresses of these families, or returns why the provider
    /// cannot do that.
    fn plan_removal(
        &mut self,
        updates: &NameUpdates<'_>,
        families: &[Family],
    ) -> Result<(), String> {
        let name = &self.definition.name;
        let Some(offline) = &self.variant.offline else {
            return Err(format!("{name} cannot remove IP addresses"));
        };
        if let Some(family) = families.iter().find(|family| !offline.removes(**family)) {
            return Err(format!("{name} cannot remove {family} addresses"));
        }

        if offline.families == OfflineRequestFamilies::Both {
            if let Some(left) =
                Family::BOTH.into_iter().find(|family| updates.has_final_address(*family))
            {
                return Err(format!(
                    "{name} can only remove both IP addresses of a hostname together, and the \
                     {left} address is still needed"
                ));
            }
            self.add(self.call_without_addresses(updates, families, UpdateUrlCallKind::Offline));
        } else {
            for &family in families {
                self.add(self.call_without_addresses(
                    updates,
                    &[family],
                    UpdateUrlCallKind::Offline,
                ));
            }
        }
        Ok(())
    }

    /// The call that makes all updates of a name by sending all its known addresses. `None` if
    /// there are none.
    fn whole_name_call(&self, updates: &NameUpdates<'_>) -> Option<UpdateUrlCall> {
        let supported = self.definition.families.iter().copied();
        let known: Vec<Family> =
            supported.filter(|family| updates.has_final_address(*family)).collect();
        if known.is_empty() {
            return None;
        }

        let names = vec![(updates.first().key.name.clone(), updates.indices(&Family::BOTH))];
        Some(UpdateUrlCall { names, ..self.update_call(updates, &known) })
    }

    /// The call that sends the addresses of these families.
    fn update_call(&self, updates: &NameUpdates<'_>, families: &[Family]) -> UpdateUrlCall {
        let mut call = self.call_without_addresses(updates, families, UpdateUrlCallKind::Update);
        for &family in families {
            let address = updates.final_address(family).cloned();
            match family {
                Family::V4 => call.ipv4 = address,
                Family::V6 => call.ipv6 = address,
            }
        }
        call
    }

    fn call_without_addresses(
        &self,
        updates: &NameUpdates<'_>,
        families: &[Family],
        kind: UpdateUrlCallKind,
    ) -> UpdateUrlCall {
        let first = updates.first();
        let zone = if self.definition.stored.limits.one_zone {
            common_zone(self.definition, first)
        } else if self.variant.contains_zones() || self.definition.stored.label_parameter.is_some()
        {
            zone(self.definition, first).cloned()
        } else {
            None
        };

        let names = vec![(first.key.name.clone(), updates.indices(families))];
        UpdateUrlCall { names, zone, ipv4: None, ipv6: None, families: families.to_vec(), kind }
    }

    /// Adds a call, or adds its name to an earlier call that can take it.
    fn add(&mut self, call: UpdateUrlCall) {
        match self.calls.iter().position(|earlier| self.can_merge(earlier, &call)) {
            Some(index) => self.calls[index].names.extend(call.names),
            None => self.calls.push(call),
        }
    }

    fn can_merge(&self, earlier: &UpdateUrlCall, call: &UpdateUrlCall) -> bool {
        if !is_same_except_names(earlier, call) {
            return false;
        }

        if matches!(self.variant.wildcard, WildcardHandling::Query(_)) {
            let mut names = earlier.names.iter().chain(&call.names).map(|(name, _)| name);
            // One request sets a name and its wildcard. A second one without the parameter for
            // wildcards could disable the wildcard again.
            if names.clone().map(bare_name).all_equal() {
                return true;
            }
            // The parameter would also apply to the other names.
            if names.any(DomainName::is_wildcard) {
                return false;
            }
        }

        let has_room = earlier.names.len() < self.definition.names_per_call;
        let lacks_zone = self.definition.stored.limits.one_zone && earlier.zone.is_none();
        has_room && !lacks_zone
    }

    fn refuse(&mut self, indices: &[usize], reason: &str) {
        for &index in indices {
            let fault = Fault::invalid(reason.to_owned());
            self.refusals.push((index, PushUpdateError::unsent(fault)));
        }
    }
}

fn is_same_except_names(call: &UpdateUrlCall, other: &UpdateUrlCall) -> bool {
    let UpdateUrlCall { names: _, zone, ipv4, ipv6, families, kind } = call;
    *zone == other.zone
        && *ipv4 == other.ipv4
        && *ipv6 == other.ipv6
        && *families == other.families
        && *kind == other.kind
}

/// Checks that the provider supports the update, and returns its address family.
fn check_support(
    definition: &UpdateUrlDefinition,
    variant: &RequestVariant,
    step: &PushUpdate,
) -> Result<Family, String> {
    let name = &definition.name;
    if let Some(date) = &definition.stored.closed {
        return Err(format!("{name} was shut down on {date}"));
    }

    let family = step.key.rtype.family().filter(|family| definition.families.contains(family));
    let family =
        family.ok_or_else(|| format!("{name} does not support {} records", step.key.rtype))?;
    let count = step.values.len();
    if count > 1 {
        return Err(format!(
            "{name} supports one IP address per hostname, but this record has {count}"
        ));
    }

    if step.key.name.is_wildcard() && matches!(variant.wildcard, WildcardHandling::None) {
        return Err(format!("{name} does not support wildcard hostnames"));
    }
    if let Some(description) = definition.unsupported_name_reason(&step.key.name) {
        return Err(format!("{name} does not support {description}"));
    }
    if definition.needs_zone() && zone(definition, step).is_none() {
        return Err(format!(
            "{name} needs a zone that contains the hostname: set it in the record instead of `auto`"
        ));
    }
    Ok(family)
}

/// The zone of an update: one of the provider's own zones if it has any, otherwise the zone in the
/// record.
pub(super) fn zone<'a>(
    definition: &'a UpdateUrlDefinition,
    step: &'a PushUpdate,
) -> Option<&'a DomainName> {
    let name = &step.key.name;
    let own = step.zone.as_ref().filter(|zone| name.is_within(zone));
    if definition.zones.is_empty() { own } else { name.longest_zone(&definition.zones) }
}

/// The zone that a request can contain names of. For a record without a zone, the last two labels
/// are a guess that is never sent. If the provider refuses such a request, the adapter sends each
/// name alone.
fn common_zone(definition: &UpdateUrlDefinition, step: &PushUpdate) -> Option<DomainName> {
    let guess = || {
        successors(Some(step.key.name.clone()), DomainName::parent)
            .find(|name| name.labels().count() == 2)
    };
    let zone = zone(definition, step).cloned().or_else(guess)?;
    if !definition.public_zones.contains(&zone) {
        return Some(zone);
    }

    // Every subdomain of a public zone is a zone of its own.
    let below = step.key.name.relative_to(&zone)?;
    DomainName::parse(&format!("{}.{zone}", below.rsplit('.').next()?)).ok()
}

#[cfg(test)]
mod tests;
