//! The last steps for a group of records: looks up those that are unchanged, and lets the rule
//! judge all of them.

use crate::event::DnsKnowledge;
use crate::event::{KnowledgeOrigin, OutcomeSeverity, RecordEvent, RecordOutcome};
use crate::round::dns::look::{MAX_RECORDS, TIME_LIMIT, run_lookups};
use crate::round::dns::regular_check::{
    asks_own_server_first, has_turn_in_other_checks, known_zone,
};
use crate::round::record::{RecordEvents, RoundRecord};
use crate::round::shared::other_addresses;
use dynflare_core::Timestamp;
use dynflare_core::decision::dns_rule::{DnsFacts, DnsObservation};
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::dns_finding::{DnsAnswers, DnsFinding, DnsObstacle};
use dynflare_core::saved_state::dns_state::DnsState;
use itertools::Itertools;
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use tokio::time::Instant;

/// A record that needed no change, and the results of this round's looks at it. There may be none.
pub(crate) struct UnchangedRecord {
    pub(crate) values: Vec<String>,
    pub(crate) looks: Vec<DnsAnswers>,
    /// When the values were written, before this round could repeat them.
    written: Option<Timestamp>,
}

impl UnchangedRecord {
    /// The facts after a possible repeat. A state that cannot be saved forgets each repeat, which
    /// must not make an old difference look new in every run.
    pub(crate) fn facts<'a>(
        &'a self,
        record: RoundRecord,
        is_proxied: Option<bool>,
    ) -> DnsFacts<'a> {
        let facts = record.dns_facts(&self.values, is_proxied);
        DnsFacts { written: facts.written.or(self.written), ..facts }
    }
}

pub(crate) type UnchangedRecords<'a> = BTreeMap<RoundRecord<'a>, UnchangedRecord>;

/// The unchanged records, with the looks from the start of the round or with new ones.
pub(crate) async fn look_at_unchanged<'a>(events: &RecordEvents<'a>) -> UnchangedRecords<'a> {
    let has_changes = events.values().any(|event| event.outcome.is_changed());

    let mut unchanged = UnchangedRecords::new();
    let mut due = Vec::new();
    for (&record, event) in events {
        let Some(values) = unchanged_values(event) else { continue };
        let mut looks = Vec::new();
        if let Some(first) = record.context.first_look.looks.get(&record.index) {
            looks.clone_from(first);
        } else if let Err(obstacle) = record.dns_view() {
            looks.push(Err(obstacle));
        } else if needs_look(record, event, has_changes) {
            due.push((record, event, values));
        }

        let written = record.written_at(values, &record.state());
        unchanged.insert(record, UnchangedRecord { values: values.to_vec(), looks, written });
    }

    for (record, looks) in look_at(&due).await {
        unchanged.entry(record).and_modify(|unchanged| unchanged.looks = looks);
    }
    unchanged
}

/// The values of a record that has some, and needs no change.
fn unchanged_values(event: &RecordEvent) -> Option<&[String]> {
    match &event.outcome {
        RecordOutcome::Unchanged(values) if !values.is_empty() => Some(values),
        _ => None,
    }
}

/// Whether an unchanged record is looked up now. `has_changes` is about the other records of its
/// group.
fn needs_look(record: RoundRecord, event: &RecordEvent, has_changes: bool) -> bool {
    let round = record.round();
    let earlier = record.dns_state();

    let is_too_soon =
        (round.spares_looks() || asks_own_server_first(record)) && !earlier.is_look_due(round.now);
    if is_too_soon {
        return false;
    }

    if record.is_write_only() {
        let was_just_sent = event.knowledge_origin == KnowledgeOrigin::Provider;
        let waits_for_its_turn = record.up_to_date_rrset.is_some();
        return !was_just_sent && !waits_for_its_turn;
    }

    // A task's update follows its plan, and checks DNS anyway.
    if round.state.is_for_task && !round.mode.writes() {
        return false;
    }

    match earlier.finding() {
        Some(DnsFinding::Differs(_) | DnsFinding::Publishing { .. }) => true,
        Some(_) if has_turn_in_other_checks(record) => false,
        Some(DnsFinding::Agrees | DnsFinding::Unknown { .. }) | None => !has_changes,
    }
}

/// Looks up these records, as far as the limits of a round allow.
async fn look_at<'a>(
    due: &[(RoundRecord<'a>, &RecordEvent, &[String])],
) -> BTreeMap<RoundRecord<'a>, Vec<DnsAnswers>> {
    let Some((first, ..)) = due.first() else { return BTreeMap::new() };
    let deadline = Instant::now() + TIME_LIMIT;

    let mut lookups = Vec::new();
    for &(record, event, values) in due.iter().filter(|(record, ..)| fits_into_round(*record)) {
        let zone = event.zone.as_ref().or(known_zone(record));
        let facts = record.dns_facts(values, event.is_proxied());
        lookups.push((record, async move { Some(record.look(zone, facts, deadline).await) }));
    }
    let mut all_looks = first.context.wait_for_dns(run_lookups(lookups, deadline)).await;

    // If no server has answered, the remaining records would only make the next run wait, too.
    let is_silent =
        |look: &DnsAnswers| matches!(look, Err(DnsObstacle::Silence | DnsObstacle::NoServers));
    if all_looks.values().flatten().all(is_silent)
        && let Some(silence) = all_looks.values().next().cloned()
    {
        for (record, ..) in due {
            all_looks.entry(*record).or_insert_with(|| silence.clone());
        }
    }
    all_looks
}

/// Counts a look towards the limit of the round, unless it has a special reason.
fn fits_into_round(record: RoundRecord) -> bool {
    let differs = record.dns_state().finding().and_then(DnsFinding::other_values).is_some();
    differs
        || record.is_write_only()
        || record.context.dns_lookups.fetch_add(1, Ordering::Relaxed) < MAX_RECORDS
}

/// Adds the verdicts about DNS to the events of a group.
pub(crate) fn judge_looks<'a>(events: &mut RecordEvents<'a>, unchanged: &UnchangedRecords<'a>) {
    // The verdict about an AAAA record needs that about the A record of its name.
    let ipv4_first = events.iter_mut().sorted_by_key(|(_, event)| event.key.rtype != RecordType::A);
    let mut ipv4_states: BTreeMap<&DomainName, DnsState> = BTreeMap::new();

    for (&record, event) in ipv4_first {
        let Some(seen @ UnchangedRecord { looks, .. }) = unchanged.get(&record) else {
            if let Some(state) = unrepaired_difference(record, event) {
                event.dns.set_state(state);
            }
            continue;
        };

        let mut facts = seen.facts(record, event.is_proxied());
        facts.has_working_ipv4 =
            event.key.rtype == RecordType::Aaaa && has_working_ipv4(record, &ipv4_states);
        let state = facts.judge(&record.dns_state(), DnsObservation::Unchanged(looks));

        if event.key.rtype == RecordType::A {
            ipv4_states.insert(record.name(), state.clone());
        }
        event.dns = if looks.iter().any(Result::is_ok) {
            let ttl = looks.iter().flatten().flatten().filter_map(|answer| answer.ttl).max();
            DnsKnowledge::Answered { state, ttl }
        } else {
            DnsKnowledge::Inferred(state)
        };
        if !event.provider.is_write_only() {
            other_addresses::add_unlisted(record, event, &seen.values, looks);
        } else if event.is_address() {
            event.other_addresses = other_addresses::in_dns(&seen.values, looks);
        }
    }
}

/// The difference that a regular check has seen in DNS before the provider failed.
fn unrepaired_difference(record: RoundRecord, event: &RecordEvent) -> Option<DnsState> {
    event.outcome.fault()?;
    let last_read = record.up_to_date_rrset.as_ref()?;
    let looks = record.context.first_look.looks.get(&record.index)?;

    let facts = record.dns_facts(&last_read.values, event.is_proxied());
    let state = facts.judge(&record.dns_state(), DnsObservation::Unchanged(looks));
    state.error().is_some().then_some(state)
}

/// Whether the A record of this name works, according to this round or an earlier one.
fn has_working_ipv4(record: RoundRecord, ipv4_states: &BTreeMap<&DomainName, DnsState>) -> bool {
    let mut key = record.account_rrset_key();
    key.key.rtype = RecordType::A;
    match ipv4_states.get(record.name()) {
        Some(state) => state.is_working(),
        None => record.state().dns_state(&key).is_working(),
    }
}

/// Judges a record that was not compared with DNS, once its outcome is final.
pub(crate) fn judge_without_look(record: RoundRecord, event: &RecordEvent) -> Option<DnsState> {
    let values = event.desired_values();
    let observation = match &event.outcome {
        RecordOutcome::Changed(steps, _) if steps.is_refresh() => DnsObservation::Unchanged(&[]),
        RecordOutcome::Changed(..) if !values.is_empty() => DnsObservation::Changed,
        RecordOutcome::Changed(..) => DnsObservation::NoValues,
        outcome if outcome.severity() == OutcomeSeverity::UpToDate => DnsObservation::NoValues,
        _ if record.dns_view() == Err(DnsObstacle::NotAsked) => DnsObservation::NoValues,
        _ if record.round().mode.writes() => DnsObservation::Failed,
        // A plan only shows what it has seen itself.
        _ => return None,
    };

    let facts = record.dns_facts(values, event.is_proxied());
    Some(facts.judge(&record.dns_state(), observation))
}
