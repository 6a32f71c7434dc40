//! Examines names before they get their first record, at providers that manage whole RRsets.
//!
//! An alias (CNAME) allows no other records (RFC 1034 §3.6.2), so the update is refused before
//! anything is written. If the zone delegates the name, its name servers never return the record.
//! They are only asked for a short time, and those that this machine reaches may not be the public
//! ones, so this is just a note.

use crate::round::dns::look::{answers, run_lookups};
use crate::round::isolation::run_all;
use crate::round::readable::zone::ReadableZone;
use dynflare_core::decision::UpdateDecision;
use dynflare_core::name::DomainName;
use dynflare_core::plan::{ObservedValue, PlanNote, PlanRefusal, RrSetReplacement};
use dynflare_core::record::{RecordType, RrSetKey};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// The time limit for the name servers, because the update waits for them.
const LIMIT: Duration = Duration::from_millis(900);

/// What prevents new names from having records, or makes these ineffective.
#[derive(Default)]
pub(super) struct NewNames {
    /// The targets of aliases.
    aliases: BTreeMap<DomainName, String>,
    /// The delegated zones that contain the names.
    delegations: BTreeMap<DomainName, DomainName>,
}

impl NewNames {
    /// The decision about a record, which depends on whether its name can have one.
    pub(super) fn reconsider(&self, decision: UpdateDecision) -> UpdateDecision {
        let Some(key) = new_key(&decision).cloned() else { return decision };
        let UpdateDecision::Change(mut change) = decision else { return decision };
        if let Some(target) = self.aliases.get(&key.name) {
            let target = ObservedValue { content: target.clone(), id: None };
            return UpdateDecision::Refuse(PlanRefusal::Cname(target));
        }
        if let Some(zone) = self.delegations.get(&key.name) {
            change.notes.push(PlanNote::Delegated(zone.clone()));
        }
        UpdateDecision::Change(change)
    }
}

/// The name and type of the records that a decision creates. `None` if there are some already, or
/// if only the alias itself is created.
fn new_key(decision: &UpdateDecision) -> Option<&RrSetKey> {
    let UpdateDecision::Change(change) = decision else { return None };
    let RrSetReplacement { expect, values, .. } = change.steps.replace()?;
    let is_new =
        expect.values.is_empty() && !values.is_empty() && expect.key.rtype != RecordType::Cname;
    is_new.then_some(&expect.key)
}

/// Examines the names that get their first record by these decisions.
pub(super) async fn examine_new_names(
    zone: &ReadableZone<'_>,
    decisions: Vec<&UpdateDecision>,
) -> NewNames {
    let Some(adapter) = zone.rrset_adapter() else {
        return NewNames::default();
    };
    // One query for each name is sufficient.
    let names: BTreeMap<&DomainName, &RrSetKey> =
        decisions.into_iter().filter_map(new_key).map(|key| (&key.name, key)).collect();
    if names.is_empty() {
        return NewNames::default();
    }

    let compared_names = names_compared_with_dns(zone);
    let name_servers = match &zone.context.round.dns {
        Some(access) if adapter.has_public_zones() => Some(&access.name_servers),
        Some(_) | None => None,
    };

    let zone = &zone.identity;
    let deadline = Instant::now() + LIMIT;
    let mut aliases = Vec::new();
    let mut delegations = Vec::new();
    for (name, key) in names {
        if let Some(name_servers) = name_servers
            && *name != zone.name
            && compared_names.contains(name)
        {
            delegations
                .push((name.clone(), name_servers.find_delegation(&zone.name, key, deadline)));
        }
        aliases.push((name.clone(), async move { adapter.find_alias(zone, name).await }));
    }

    let (aliases, delegations) = tokio::join!(run_all(aliases), run_lookups(delegations, deadline));
    NewNames { aliases: answers(aliases), delegations }
}

/// The names of this account for which the public name servers may be asked.
fn names_compared_with_dns<'a>(zone: &ReadableZone<'a>) -> BTreeSet<&'a DomainName> {
    let records = zone.context.round.records.iter();
    let compared =
        records.filter(|record| record.account == zone.account && record.is_compared_with_dns);
    compared.map(|record| &record.template.key().name).collect()
}
