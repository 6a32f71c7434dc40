//! Groups updates into calls, and refuses updates that the provider does not support.
//!
//! A call only contains an address if an update asks for it, or if the saved state contains it and the call
//! would otherwise delete it.

use super::definition::{CredentialReach, RequestVariant, UpdateUrlDefinition, WildcardHandling};
use super::stored_definition::OfflineRequestFamilies;
use crate::push::{PushFamilyScope, PushUpdate, PushUpdateError};
use dynflare_core::address::Family;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use itertools::Itertools;
use std::collections::BTreeMap;

/// The content of one request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct UpdateUrlCall {
    /// The names, each with the indices of its updates.
    pub(super) names: Vec<(DomainName, Vec<usize>)>,
    /// The common zone of the names, if the request contains it.
    pub(super) zone: Option<DomainName>,
    pub(super) ipv4: Option<String>,
    pub(super) ipv6: Option<String>,
    /// The address families, IPv4 first.
    pub(super) families: Vec<Family>,
    pub(super) kind: UpdateUrlCallKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UpdateUrlCallKind {
    /// Sends addresses.
    Update,
    /// Sends addresses, with the zone as the name and the rest of the name in the definition's `label_parameter`.
    UpdateByLabel,
    /// Removes the addresses of the name.
    Offline,
}

/// The updates of one name: IPv4, then IPv6.
#[derive(Default)]
struct NameSteps<'a>(BTreeMap<Family, (usize, &'a PushUpdate)>);

type Refusals = Vec<(usize, PushUpdateError)>;

/// Groups updates into calls. Returns updates that cannot be sent separately, each with the reason.
pub(super) fn plan(
    definition: &UpdateUrlDefinition,
    variant: &RequestVariant,
    steps: &[PushUpdate],
) -> (Vec<UpdateUrlCall>, Refusals) {
    let mut refusals = Refusals::new();
    let mut names: BTreeMap<&DomainName, NameSteps<'_>> = BTreeMap::new();
    for (index, step) in steps.iter().enumerate() {
        match suits(definition, variant, step) {
            Ok(family) => drop(names.entry(&step.key.name).or_default().0.insert(family, (index, step))),
            Err(description) => refusals.push((index, refused(description))),
        }
    }
    let indices: Vec<usize> =
        names.values().flat_map(|of_name| of_name.steps().map(|(index, _)| index)).collect();
    let description = if definition.reach == CredentialReach::Record && indices.len() > 1 {
        Some("these credentials are for one record only: configure a separate account for each record")
    } else if names.len() > 1 && !variant.says_names() {
        Some("these credentials are for one name only: configure a separate account for each name")
    } else {
        None
    };
    if let Some(description) = description {
        refusals.extend(indices.into_iter().map(|index| (index, refused(description.to_owned()))));
        return (Vec::new(), refusals);
    }
    let mut calls: Vec<UpdateUrlCall> = Vec::new();
    for (name, of_name) in names {
        let (of_name, refusal) = of_name.calls(definition, variant, name);
        for call in of_name {
            add(&mut calls, call, definition, variant);
        }
        if let Some((indices, description)) = refusal {
            refusals.extend(indices.into_iter().map(|index| (index, refused(description.clone()))));
        }
    }
    (calls, refusals)
}

/// A refusal of an update that the provider does not support.
fn refused(description: String) -> PushUpdateError {
    PushUpdateError::unsent(Fault::new(FaultClass::Invalid, description))
}

/// Checks that the provider supports the update, and returns its address family.
fn suits(
    definition: &UpdateUrlDefinition,
    variant: &RequestVariant,
    step: &PushUpdate,
) -> Result<Family, String> {
    let name = &definition.name;
    if let Some(date) = &definition.closed {
        return Err(format!("{name} was shut down on {date}"));
    }
    let family = step.key.rtype.family().filter(|family| definition.families.contains(family));
    let family = family.ok_or_else(|| format!("{name} does not support {} records", step.key.rtype))?;
    let count = step.values.len();
    if count > 1 {
        return Err(format!("{name} supports one address per name, but this record has {count}"));
    }
    if step.key.name.is_wildcard() && matches!(variant.wildcard, WildcardHandling::None) {
        return Err(format!("{name} does not support wildcard names"));
    }
    if let Some(description) = definition.unsupported_name_reason(&step.key.name) {
        return Err(format!("{name} does not support {description}"));
    }
    if definition.needs_zone() && zone(definition, step).is_none() {
        return Err(format!(
            "{name} needs a zone that contains the name: set it in the record instead of `auto`"
        ));
    }
    Ok(family)
}

/// The zone of an update: one of the provider's own zones if it has any, otherwise the zone in the record.
pub(super) fn zone<'a>(definition: &'a UpdateUrlDefinition, step: &'a PushUpdate) -> Option<&'a DomainName> {
    let name = &step.key.name;
    let own = step.zone.as_ref().filter(|zone| name.is_within(zone));
    if definition.zones.is_empty() { own } else { name.longest_zone(&definition.zones) }
}

/// The zone that a request can contain names of, if it is known.
fn common_zone(definition: &UpdateUrlDefinition, step: &PushUpdate) -> Option<DomainName> {
    let zone = zone(definition, step)?;
    if !definition.public_zones.contains(zone) {
        return Some(zone.clone());
    }
    // Every subdomain of a public zone is a zone of its own.
    let below = step.key.name.as_str().strip_suffix(zone.as_str())?.strip_suffix('.')?;
    DomainName::parse(&format!("{}.{zone}", below.rsplit('.').next()?)).ok()
}

/// The name without `*.`.
pub(super) fn bare_name(name: &DomainName) -> &str {
    name.as_str().strip_prefix("*.").unwrap_or(name.as_str())
}

impl<'a> NameSteps<'a> {
    fn steps(&self) -> impl Iterator<Item = (usize, &'a PushUpdate)> {
        self.0.values().copied()
    }

    fn of(&self, family: Family) -> Option<(usize, &'a PushUpdate)> {
        self.0.get(&family).copied()
    }

    /// The address that the name has in this family after its updates, if it is known.
    fn after(&self, family: Family) -> Option<&'a String> {
        match self.of(family) {
            Some((_, step)) => step.values.first(),
            None => self.steps().next().and_then(|(_, step)| step.other_family_values.first()),
        }
    }

    /// The calls for these updates, and the updates that cannot be sent, with the reason.
    fn calls(
        &self,
        definition: &UpdateUrlDefinition,
        variant: &RequestVariant,
        name: &DomainName,
    ) -> (Vec<UpdateUrlCall>, Option<(Vec<usize>, String)>) {
        let first = self.steps().next().map(|(_, step)| step).expect("invariant: a name has an update");
        let zone = if definition.one_zone {
            common_zone(definition, first)
        } else {
            zone(definition, first)
                .filter(|_| variant.says_zones() || definition.label_parameter.is_some())
                .cloned()
        };
        let call = |families: &[Family], kind| {
            let has = |family| families.contains(&family);
            let address = |family| {
                self.after(family).filter(|_| has(family) && kind == UpdateUrlCallKind::Update).cloned()
            };
            let indices = self.steps().filter(|(_, step)| step.key.rtype.family().is_some_and(has));
            UpdateUrlCall {
                names: vec![(name.clone(), indices.map(|(index, _)| index).collect())],
                zone: zone.clone(),
                ipv4: address(Family::V4),
                ipv6: address(Family::V6),
                families: families.to_vec(),
                kind,
            }
        };
        let wanted = |empty: bool| {
            let fits = move |family: &Family| {
                self.of(*family).is_some_and(|(_, step)| step.values.is_empty() == empty)
            };
            Family::BOTH.into_iter().filter(fits).collect::<Vec<Family>>()
        };
        let (put, removed) = (wanted(false), wanted(true));
        let mut calls = Vec::new();
        match definition.per_call {
            PushFamilyScope::OneFamily => {
                calls.extend(put.iter().map(|family| call(&[*family], UpdateUrlCallKind::Update)));
            }
            PushFamilyScope::BothFamilies if !put.is_empty() => {
                calls.push(call(&put, UpdateUrlCallKind::Update));
            }
            PushFamilyScope::BothFamilies => {}
            PushFamilyScope::WholeName => {
                let known = |family: &&Family| self.after(**family).is_some();
                let known: Vec<Family> = definition.families.iter().filter(known).copied().collect();
                if !known.is_empty() {
                    // The provider deletes the family that a call omits.
                    let mut complete = call(&known, UpdateUrlCallKind::Update);
                    complete.names = vec![(name.clone(), self.steps().map(|(index, _)| index).collect())];
                    return (vec![complete], None);
                }
            }
        }
        if removed.is_empty() {
            return (calls, None);
        }
        match self.offline(definition, variant, &removed) {
            Ok(families) => {
                calls.extend(families.iter().map(|gone| call(gone, UpdateUrlCallKind::Offline)));
                (calls, None)
            }
            Err(description) => {
                let indices = removed.iter().filter_map(|family| self.of(*family)).map(|(index, _)| index);
                (calls, Some((indices.collect(), description)))
            }
        }
    }

    /// The address families of each call that removes addresses.
    fn offline(
        &self,
        definition: &UpdateUrlDefinition,
        variant: &RequestVariant,
        removed: &[Family],
    ) -> Result<Vec<Vec<Family>>, String> {
        let name = &definition.name;
        let Some(offline) = &variant.offline else { return Err(format!("{name} cannot remove addresses")) };
        if let Some(family) = removed.iter().find(|family| !offline.removes(**family)) {
            return Err(format!("{name} cannot remove {family} addresses"));
        }
        if offline.families != OfflineRequestFamilies::Both {
            return Ok(removed.iter().map(|family| vec![*family]).collect());
        }
        match Family::BOTH.into_iter().find(|family| self.after(*family).is_some()) {
            None => Ok(vec![removed.to_vec()]),
            Some(left) => Err(format!(
                "{name} can only remove both addresses of a name, and the {left} address is still needed"
            )),
        }
    }
}

/// Adds a call, or adds its name to another call with the same addresses that has room for it.
fn add(
    calls: &mut Vec<UpdateUrlCall>,
    call: UpdateUrlCall,
    definition: &UpdateUrlDefinition,
    variant: &RequestVariant,
) {
    let alone = |call: &UpdateUrlCall| {
        matches!(variant.wildcard, WildcardHandling::Query(_))
            && call.names.iter().any(|(name, _)| name.is_wildcard())
    };
    let same = |other: &UpdateUrlCall| {
        let UpdateUrlCall { names: _, zone, ipv4, ipv6, families, kind } = other;
        (zone, ipv4, ipv6, families, kind) == (&call.zone, &call.ipv4, &call.ipv6, &call.families, &call.kind)
    };
    let room = |other: &UpdateUrlCall| {
        let zone_fits = !definition.one_zone || other.zone.is_some();
        other.names.len() < definition.names_per_call && !alone(other) && zone_fits
    };
    // One request sets a name and its wildcard. A second one without the parameter for wildcards could disable
    // the wildcard again.
    let pair = |other: &UpdateUrlCall| {
        matches!(variant.wildcard, WildcardHandling::Query(_))
            && other.names.iter().chain(&call.names).map(|(name, _)| bare_name(name)).all_equal()
    };
    let fits = |other: &UpdateUrlCall| same(other) && (pair(other) || (!alone(&call) && room(other)));
    match calls.iter_mut().find(|other| fits(other)) {
        Some(other) => other.names.extend(call.names),
        None => calls.push(call),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::record::{RecordType, RrSetKey};

    fn definition(more: &str) -> UpdateUrlDefinition {
        let text = format!(
            r#"
id = "mine"
name = "Mine"
docs = "https://example.com/api"
verified = "documentation"
like = "dyndns2"
url = "https://example.com/update"
{more}
"#
        );
        UpdateUrlDefinition::parse(&text).unwrap_or_else(|errors| panic!("{errors:?}"))
    }

    fn step(name: &str, value: &str, beside: &str) -> PushUpdate {
        let rtype = if value.contains(':') || value == "6" { RecordType::Aaaa } else { RecordType::A };
        let values =
            |text: &str| text.split(' ').filter(|value| value.len() > 1).map(str::to_owned).collect();
        PushUpdate {
            zone: Some(DomainName::parse("example.org").expect("a name")),
            key: RrSetKey { name: DomainName::parse(name).expect("a name"), rtype },
            values: values(value),
            other_family_values: values(beside),
        }
    }

    /// The calls as text: names and addresses, with `!` for removals, followed by the refusals.
    fn shown(more: &str, steps: &[PushUpdate]) -> Vec<String> {
        let definition = definition(more);
        let (calls, refusals) = plan(&definition, &definition.variants[0], steps);
        let text = |call: UpdateUrlCall| {
            let names: Vec<String> =
                call.names.iter().map(|(name, steps)| format!("{name}{steps:?}")).collect();
            let addresses: Vec<String> = [call.ipv4, call.ipv6].into_iter().flatten().collect();
            let kind = if call.kind == UpdateUrlCallKind::Offline { "!" } else { "" };
            format!("{kind}{} {}", names.join(","), addresses.join(","))
        };
        let refusals = refusals.into_iter().map(|(index, error)| format!("{index}: {}", error.fault.what));
        calls.into_iter().map(text).chain(refusals).collect()
    }

    #[test]
    fn sends_one_call_per_family_unless_a_call_takes_both() {
        let both = [step("a.example.org", "192.0.2.1", ""), step("a.example.org", "2001:db8::1", "")];
        assert_eq!(
            shown("per_call = \"one-family\"", &both),
            ["a.example.org[0] 192.0.2.1", "a.example.org[1] 2001:db8::1"]
        );
        for more in ["per_call = \"both-families\"", "per_call = \"whole-name\"", ""] {
            assert_eq!(shown(more, &both), ["a.example.org[0, 1] 192.0.2.1,2001:db8::1"], "{more}");
        }
    }

    #[test]
    fn includes_the_known_other_address_if_the_call_replaces_both() {
        let known = [step("a.example.org", "192.0.2.1", "2001:db8::9")];
        assert_eq!(shown("per_call = \"one-family\"", &known), ["a.example.org[0] 192.0.2.1"]);
        assert_eq!(shown("per_call = \"both-families\"", &known), ["a.example.org[0] 192.0.2.1"]);
        assert_eq!(shown("per_call = \"whole-name\"", &known), ["a.example.org[0] 192.0.2.1,2001:db8::9"]);
        let unknown = [step("a.example.org", "192.0.2.1", "")];
        assert_eq!(shown("per_call = \"whole-name\"", &unknown), ["a.example.org[0] 192.0.2.1"]);
    }

    #[test]
    fn refuses_names_outside_the_zones_of_the_provider() {
        let more = "zones = [\"example.net\"]\nquery = [[\"domain\", \"{host}\"], [\"ip\", \"{ip}\"]]";
        assert_eq!(shown(more, &[step("a.example.net", "192.0.2.1", "")]), ["a.example.net[0] 192.0.2.1"]);
        assert_eq!(
            shown(more, &[step("a.example.org", "192.0.2.1", "")]),
            ["0: Mine does not support names outside example.net"]
        );
    }

    #[test]
    fn combines_names_with_equal_addresses_up_to_the_limit() {
        let steps = ["a", "b", "c"].map(|name| step(&format!("{name}.example.org"), "192.0.2.1", ""));
        assert_eq!(
            shown("limits = { hosts = 2 }", &steps),
            ["a.example.org[0],b.example.org[1] 192.0.2.1", "c.example.org[2] 192.0.2.1"]
        );
        let differ = [step("a.example.org", "192.0.2.1", ""), step("b.example.org", "192.0.2.2", "")];
        assert_eq!(
            shown("limits = { hosts = 2 }", &differ),
            ["a.example.org[0] 192.0.2.1", "b.example.org[1] 192.0.2.2"]
        );
    }

    #[test]
    fn omits_the_removed_address_if_the_call_replaces_both() {
        let gone = [step("a.example.org", "6", "192.0.2.1")];
        assert_eq!(shown("per_call = \"whole-name\"", &gone), ["a.example.org[0] 192.0.2.1"]);
        assert_eq!(shown("per_call = \"one-family\"", &gone), ["0: Mine cannot remove addresses"]);
    }

    #[test]
    fn refuses_to_remove_one_address_if_the_call_removes_both() {
        let offline = "per_call = \"one-family\"\n\
            offline = { query = [[\"hostname\", \"{fqdn}\"], [\"offline\", \"YES\"]], families = \"both\" }";
        let one = [step("a.example.org", "6", "192.0.2.1")];
        assert_eq!(
            shown(offline, &one),
            ["0: Mine can only remove both addresses of a name, and the IPv4 address is still needed"]
        );
        let both = [step("a.example.org", "4", ""), step("a.example.org", "6", "")];
        assert_eq!(shown(offline, &both), ["!a.example.org[0, 1] "]);
    }

    #[test]
    fn sends_an_address_although_the_other_one_cannot_be_removed() {
        let steps = [step("a.example.org", "192.0.2.2", ""), step("a.example.org", "6", "")];
        assert_eq!(
            shown("per_call = \"both-families\"", &steps),
            ["a.example.org[0] 192.0.2.2", "1: Mine cannot remove addresses"]
        );
    }

    #[test]
    fn removes_only_the_families_that_the_provider_can_remove() {
        let offline = "per_call = \"both-families\"\n\
            offline = { query = [[\"hostname\", \"{fqdn}\"], [\"myip\", \"-\"]], families = \"ipv4\" }";
        assert_eq!(shown(offline, &[step("a.example.org", "4", "")]), ["!a.example.org[0] "]);
        assert_eq!(
            shown(offline, &[step("a.example.org", "6", "")]),
            ["0: Mine cannot remove IPv6 addresses"]
        );
    }

    #[test]
    fn one_request_sets_a_name_and_its_wildcard() {
        let steps = ["*.a", "a", "b"].map(|name| step(&format!("{name}.example.org"), "192.0.2.1", ""));
        assert_eq!(
            shown("wildcard = [[\"wildcard\", \"ON\"]]", &steps),
            ["*.a.example.org[0],a.example.org[1] 192.0.2.1", "b.example.org[2] 192.0.2.1"]
        );
    }

    #[test]
    fn combines_only_names_of_the_same_zone_if_the_provider_requires_it() {
        let limits = "limits = { hosts = 9, one_zone = true, public_zones = [\"example.org\"] }";
        let steps = ["a", "x.a", "b"].map(|name| step(&format!("{name}.example.org"), "192.0.2.1", ""));
        assert_eq!(
            shown(limits, &steps),
            ["a.example.org[0],x.a.example.org[1] 192.0.2.1", "b.example.org[2] 192.0.2.1"]
        );
        let unknown = steps.map(|step| PushUpdate { zone: None, ..step });
        assert_eq!(shown(limits, &unknown).len(), 3, "names of unknown zones are sent separately");
    }

    #[test]
    fn sends_nothing_to_a_provider_that_was_shut_down() {
        assert_eq!(
            shown("closed = \"1 May 2024\"", &[step("a.example.org", "192.0.2.1", "")]),
            ["0: Mine was shut down on 1 May 2024"]
        );
    }

    #[test]
    fn sends_nothing_for_two_records_with_credentials_for_one() {
        let both = [step("a.example.org", "192.0.2.1", ""), step("a.example.org", "2001:db8::1", "")];
        let limited = "scope = \"record\"\nper_call = \"one-family\"";
        let refusal =
            "these credentials are for one record only: configure a separate account for each record";
        assert_eq!(shown(limited, &both), [format!("0: {refusal}"), format!("1: {refusal}")]);
        assert_eq!(shown(limited, &both[..1]), ["a.example.org[0] 192.0.2.1"]);
    }

    #[test]
    fn refuses_unsupported_updates_before_sending() {
        let wildcard = [step("*.example.org", "192.0.2.1", "")];
        assert_eq!(shown("", &wildcard), ["0: Mine does not support wildcard names"]);
        assert_eq!(shown("wildcard = \"as-is\"", &wildcard), ["*.example.org[0] 192.0.2.1"]);
        let v6 = [step("a.example.org", "2001:db8::1", "")];
        assert_eq!(shown("families = [\"ipv4\"]", &v6), ["0: Mine does not support AAAA records"]);
        let two = [step("a.example.org", "192.0.2.1 192.0.2.2", "")];
        assert_eq!(shown("", &two), ["0: Mine supports one address per name, but this record has 2"]);
    }
}
