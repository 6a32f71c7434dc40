//! Examines names before they get their first record, at providers that manage whole RRsets.
//!
//! An alias (CNAME) allows no other records (RFC 1034 §3.6.2), so the update is refused before anything is written. If
//! the zone delegates the name, its name servers never return the record. They are only asked for a short time, and
//! those that this machine reaches may not be the public ones, so this is just a note.

use super::dns_check::{LIMIT, MAX_LOOKUPS};
use super::isolated_tasks;
use super::reconcile::ZoneReconciler;
use dynflare_core::decision::UpdateDecision;
use dynflare_core::name::DomainName;
use dynflare_core::plan::{ObservedValue, PlanNote, PlanRefusal, RrSetReplacement};
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_provider::Adapter;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout_at};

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
        change.notes.extend(self.delegations.get(&key.name).cloned().map(PlanNote::Delegated));
        UpdateDecision::Change(change)
    }
}

/// The name and type of the records that a decision creates. `None` if there are some already, or if only the alias
/// itself is created.
fn new_key(decision: &UpdateDecision) -> Option<&RrSetKey> {
    let UpdateDecision::Change(change) = decision else { return None };
    let RrSetReplacement { expect, values, .. } = change.steps.replace()?;
    let is_new = expect.values.is_empty() && !values.is_empty() && expect.key.rtype != RecordType::Cname;
    is_new.then_some(&expect.key)
}

/// The names that get their first record by these decisions, each with one of its types. One query for each name is
/// sufficient.
pub(super) fn new_names<'d>(
    decisions: impl Iterator<Item = &'d UpdateDecision>,
) -> BTreeMap<DomainName, RrSetKey> {
    decisions.filter_map(new_key).map(|key| (key.name.clone(), key.clone())).collect()
}

impl ZoneReconciler<'_> {
    /// Examines names that get their first record.
    pub(super) async fn examine(&self, names: BTreeMap<DomainName, RrSetKey>) -> NewNames {
        let (Adapter::RrSets(adapter), Some(zone)) = (self.context.adapter(self.adapter), self.zone) else {
            return NewNames::default();
        };
        if names.is_empty() {
            return NewNames::default();
        }
        let name_servers = self.context.round.name_servers.as_ref().filter(|_| adapter.has_public_zones());
        let (permits, deadline) = (Arc::new(Semaphore::new(MAX_LOOKUPS)), Instant::now() + LIMIT);
        let (mut aliases, mut delegations) = (Vec::new(), Vec::new());
        for (name, key) in names {
            if let Some(name_servers) = name_servers.filter(|_| name != zone.name) {
                let (name_servers, permits) = (name_servers.clone(), Arc::clone(&permits));
                let zone = zone.name.clone();
                let lookup = async move {
                    let _permit = timeout_at(deadline, permits.acquire()).await.ok()?;
                    name_servers.find_delegation(&zone, &key, deadline).await
                };
                delegations.push((name.clone(), lookup));
            }
            let (adapter, zone, asked) = (Arc::clone(adapter), zone.clone(), name.clone());
            aliases.push((name, async move { adapter.find_alias(&zone, &asked).await }));
        }
        let (aliases, delegations) =
            tokio::join!(isolated_tasks::run_all(aliases), isolated_tasks::run_all(delegations));
        NewNames { aliases: answers(aliases), delegations: answers(delegations) }
    }
}

fn answers<T, F>(results: Vec<(DomainName, Result<Option<T>, F>)>) -> BTreeMap<DomainName, T> {
    results.into_iter().filter_map(|(name, result)| Some((name, result.ok()??))).collect()
}
