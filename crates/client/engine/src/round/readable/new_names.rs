//! Examines names before they get their first record, at providers that manage whole RRsets.
//!
//! An alias (CNAME) allows no other records (RFC 1034 §3.6.2), so the update is refused before
//! anything is written. If the zone delegates the name, its name servers never return the record.
//! They are only asked for a short time, and those that this machine reaches may not be the public
//! ones, so this is just a note.

use crate::round::desired::target::RecordTarget;
use crate::round::dns::look::{answers, run_lookups};
use crate::round::isolation::run_all;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use dynflare_core::decision::UpdateDecision;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::plan::{ObservedValue, PlanNote, PlanRefusal, RrSetReplacement, Steps};
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_provider::SharedResponses;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::Instant;

/// The time limit for the name servers, because the update waits for them.
const LIMIT: Duration = Duration::from_millis(900);

/// The name and type of the records that a decision creates. `None` if there are some already, or
/// if only the alias itself is created.
fn new_key(decision: &UpdateDecision) -> Option<&RrSetKey> {
    let UpdateDecision::Change(change) = decision else { return None };
    let RrSetReplacement { expect, values, .. } = change.steps.replace()?;
    let is_new =
        expect.values.is_empty() && !values.is_empty() && expect.key.rtype != RecordType::Cname;
    is_new.then_some(&expect.key)
}

/// Examines the names that get their first record by these decisions. The decision for an alias
/// becomes a refusal, and that for a delegated name gets a note.
pub(super) async fn reconsider(
    zone: &ReadableZone<'_>,
    decisions: &mut [Result<UpdateDecision, Fault>],
) {
    let Some(adapter) = zone.rrset_adapter() else { return };
    // One query for each name is sufficient.
    let names: BTreeMap<&DomainName, &RrSetKey> =
        decisions.iter().flatten().filter_map(new_key).map(|key| (&key.name, key)).collect();
    if names.is_empty() {
        return;
    }

    let compared_names = names_compared_with_dns(zone);
    let dns = zone.context.round.dns.as_ref().filter(|_| adapter.has_public_zones());

    // The aliases of apps have been read before the decisions.
    let is_app = |name| {
        let record = RoundRecord::first(zone.context, &zone.account, name);
        record.is_some_and(|record| record.template.is_for_app())
    };

    let zone = &zone.identity;
    let deadline = Instant::now() + LIMIT;
    let keys: Vec<RrSetKey> = names.values().copied().cloned().collect();
    let responses = &SharedResponses::new(&keys);
    let mut alias_lookups = Vec::new();
    let mut delegation_lookups = Vec::new();
    for (name, key) in names {
        if let Some(dns) = dns
            && *name != zone.name
            && compared_names.contains(name)
        {
            let lookup = dns.name_servers.find_delegation(&zone.name, key, deadline);
            delegation_lookups.push((name.clone(), lookup));
        }
        if !is_app(name) {
            let lookup = async move { adapter.find_alias_shared(zone, name, responses).await };
            alias_lookups.push((name.clone(), lookup));
        }
    }
    let (aliases, delegations) =
        tokio::join!(run_all(alias_lookups), run_lookups(delegation_lookups, deadline));
    let aliases = answers(aliases);

    for decision in decisions.iter_mut().flatten() {
        let Some(key) = new_key(decision) else { continue };
        if let Some(target) = aliases.get(&key.name) {
            let target = ObservedValue { content: target.clone(), id: None };
            *decision = UpdateDecision::Refuse(PlanRefusal::Cname(target));
        } else if let Some(delegated) = delegations.get(&key.name)
            && let UpdateDecision::Change(change) = decision
        {
            change.notes.push(PlanNote::Delegated(delegated.clone()));
        }
    }
}

/// Gives a new record the TTL that its zone needs, unless the user has chosen one. Asking for it
/// while reading would cost a request in every run of a machine that lacks IPv6.
pub(super) async fn apply_zone_ttl(
    zone: &ReadableZone<'_>,
    target: &RecordTarget<'_>,
    decision: &mut UpdateDecision,
) {
    let UpdateDecision::Change(change) = decision else { return };
    let Steps::RrSet(step) = &mut change.steps else { return };

    if step.expect.values.is_empty()
        && target.desired.attributes.ttl.is_none()
        && let Some(adapter) = zone.rrset_adapter()
        && let Some(ttl) = adapter.new_record_ttl(&zone.identity).await
    {
        step.expect.ttl = Some(ttl);
        step.ttl = ttl;
    }
}

/// The names of this account for which the public name servers may be asked.
fn names_compared_with_dns<'a>(zone: &ReadableZone<'a>) -> BTreeSet<&'a DomainName> {
    let records = zone.context.round.records.iter();
    let compared =
        records.filter(|record| record.account == zone.account && record.is_compared_with_dns);
    compared.map(|record| &record.template.key().name).collect()
}
