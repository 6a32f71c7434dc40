//! The last step for a group of records: looks up those that are unchanged, and lets the rule judge
//! all of them.

use crate::event::{KnowledgeOrigin, OutcomeSeverity, RecordEvent, RecordOutcome};
use crate::round::dns::look::{MAX_RECORDS, TIME_LIMIT, run_lookups};
use crate::round::{IndexedRecordEvents, RecordGroup, RoundContext};
use dynflare_core::dns_finding::{DnsAnswers, DnsFinding, DnsObstacle};
use dynflare_core::dns_rule::DnsObservation;
use dynflare_core::dns_state::DnsState;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use itertools::Itertools;
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use tokio::time::Instant;

/// A record that needed no change, and the results of this round's looks at it. There may be none.
pub(crate) struct UnchangedRecord {
    pub(crate) values: Vec<String>,
    pub(crate) looks: Vec<DnsAnswers>,
}

/// Such records by their index.
pub(crate) type UnchangedRecords = BTreeMap<usize, UnchangedRecord>;

impl RoundContext {
    pub(crate) async fn check_dns(&self, group: &RecordGroup, events: &mut IndexedRecordEvents) {
        if self.is_write_only(group) {
            self.settle_unclear_updates(group, events).await;
            self.resume_restored_names(group, events).await;
        }

        let mut unchanged = self.look_at_unchanged(events).await;
        if self.is_write_only(group) {
            self.correct(group, events, &mut unchanged).await;
        }

        // The verdict about an AAAA record needs that about the A record of its name.
        let mut ipv4_states: BTreeMap<DomainName, DnsState> = BTreeMap::new();
        for (&index, event) in
            events.iter_mut().sorted_by_key(|(_, event)| event.key.rtype != RecordType::A)
        {
            let Some(record) = unchanged.get(&index) else {
                event.dns = self.unrepaired_difference(index, event).or(event.dns.take());
                continue;
            };

            let mut facts = self.round.dns_facts(index, &record.values, event.is_proxied());
            facts.has_working_ipv4 =
                event.key.rtype == RecordType::Aaaa && self.has_working_ipv4(event, &ipv4_states);
            let state =
                facts.judge(&self.round.dns_state(index), DnsObservation::Unchanged(&record.looks));

            if event.key.rtype == RecordType::A {
                ipv4_states.insert(event.key.name.clone(), state.clone());
            }
            event.dns = Some(state);
            event.has_looked_at_dns = record.looks.iter().any(Result::is_ok);
            event.dns_ttl =
                record.looks.iter().flatten().flatten().filter_map(|answer| answer.ttl).max();
        }
    }

    /// Judges a record that was not compared with DNS, once its outcome is final.
    pub(crate) fn judge_without_look(&self, index: usize, event: &RecordEvent) -> Option<DnsState> {
        let values = event.desired.as_ref().map_or(&[][..], |desired| &desired.values);
        let observation = match &event.outcome {
            RecordOutcome::Changed(steps, _) if steps.is_refresh() => {
                DnsObservation::Unchanged(&[])
            }
            RecordOutcome::Changed(..) if !values.is_empty() => DnsObservation::Changed,
            RecordOutcome::Changed(..) => DnsObservation::NoValues,
            outcome if outcome.severity() == OutcomeSeverity::UpToDate => DnsObservation::NoValues,
            _ if self.round.dns_view(index) == Err(DnsObstacle::NotAsked) => {
                DnsObservation::NoValues
            }
            _ if self.round.mode.writes() => DnsObservation::Failed,
            // A plan only shows what it has seen itself.
            _ => return None,
        };

        let facts = self.round.dns_facts(index, values, event.is_proxied());
        Some(facts.judge(&self.round.dns_state(index), observation))
    }

    /// The difference that a regular check has seen in DNS before the provider failed.
    fn unrepaired_difference(&self, index: usize, event: &RecordEvent) -> Option<DnsState> {
        event.outcome.fault()?;
        let last_read = self.round.records[index].up_to_date_rrset.as_ref()?;
        let looks = self.first_look.looks.get(&index)?;

        let facts = self.round.dns_facts(index, &last_read.values, event.is_proxied());
        let state = facts.judge(&self.round.dns_state(index), DnsObservation::Unchanged(looks));
        state.error().is_some().then_some(state)
    }

    /// Whether the A record of this name works, according to this round or an earlier one.
    fn has_working_ipv4(
        &self,
        event: &RecordEvent,
        ipv4_states: &BTreeMap<DomainName, DnsState>,
    ) -> bool {
        let mut key = event.account_rrset_key();
        key.key.rtype = RecordType::A;
        match ipv4_states.get(&event.key.name) {
            Some(state) => state.is_working(),
            None => self.state().dns_state(&key).is_working(),
        }
    }

    /// The unchanged records, with the looks from the start of the round or with new ones.
    async fn look_at_unchanged(&self, events: &IndexedRecordEvents) -> UnchangedRecords {
        let has_changes =
            events.values().any(|event| matches!(event.outcome, RecordOutcome::Changed(..)));

        let mut unchanged = UnchangedRecords::new();
        let mut due = Vec::new();
        for (&index, event) in events {
            let Some(values) = unchanged_values(event) else { continue };
            let mut looks = Vec::new();
            if let Some(first) = self.first_look.looks.get(&index) {
                looks.clone_from(first);
            } else if let Err(obstacle) = self.round.dns_view(index) {
                looks.push(Err(obstacle));
            } else if self.needs_look(index, event, has_changes) {
                due.push((index, event, values));
            }
            unchanged.insert(index, UnchangedRecord { values: values.to_vec(), looks });
        }

        for (index, looks) in self.look_at(&due).await {
            unchanged.entry(index).and_modify(|record| record.looks = looks);
        }
        unchanged
    }

    /// Looks up these records, as far as the limits of a round allow.
    async fn look_at(
        &self,
        due: &[(usize, &RecordEvent, &[String])],
    ) -> BTreeMap<usize, Vec<DnsAnswers>> {
        let deadline = Instant::now() + TIME_LIMIT;
        let mut lookups = Vec::new();
        for &(index, event, values) in due.iter().filter(|(index, ..)| self.fits_into_round(*index))
        {
            let zone = event
                .zone
                .as_ref()
                .or_else(|| self.round.regular_check.as_ref()?.zones.get(&index));
            let facts = self.round.dns_facts(index, values, event.is_proxied());
            lookups.push((index, async move {
                Some(self.round.look(index, zone, facts, deadline).await)
            }));
        }
        let mut all_looks = self.wait_for_dns(run_lookups(lookups, deadline)).await;

        // If no server has answered, the remaining records would only make the next run wait, too.
        let is_silent =
            |look: &DnsAnswers| matches!(look, Err(DnsObstacle::Silence | DnsObstacle::NoServers));
        if all_looks.values().flatten().all(is_silent)
            && let Some(silence) = all_looks.values().next().cloned()
        {
            for (index, ..) in due {
                all_looks.entry(*index).or_insert_with(|| silence.clone());
            }
        }
        all_looks
    }

    /// Waits for lookups, unless the round is interrupted.
    pub(crate) async fn wait_for_dns<T: Default>(&self, lookups: impl Future<Output = T>) -> T {
        self.groups_asking_dns.fetch_add(1, Ordering::Relaxed);
        let answers = tokio::select! {
            answers = lookups => answers,
            () = self.round.interrupt.wait() => T::default(),
        };
        self.groups_asking_dns.fetch_sub(1, Ordering::Relaxed);
        answers
    }

    /// Whether an unchanged record is looked up now. `has_changes` is about the other records of
    /// its group.
    fn needs_look(&self, index: usize, event: &RecordEvent, has_changes: bool) -> bool {
        let round = &self.round;
        let earlier = round.dns_state(index);

        let is_too_soon = (round.spares_looks() || round.asks_own_server_first(index))
            && !earlier.is_look_due(round.now);
        if is_too_soon {
            return false;
        }

        if round.is_write_only(index) {
            let was_just_sent = event.knowledge_origin == KnowledgeOrigin::Provider;
            let waits_for_its_turn = round.records[index].up_to_date_rrset.is_some();
            return !was_just_sent && !waits_for_its_turn;
        }

        match earlier.finding() {
            Some(DnsFinding::Differs(_) | DnsFinding::Publishing { .. }) => true,
            Some(_) if round.has_turn_in_other_checks(index) => false,
            Some(_) | None => !has_changes,
        }
    }

    /// Counts a look towards the limit of the round, unless it has a special reason.
    fn fits_into_round(&self, index: usize) -> bool {
        let differs =
            self.round.dns_state(index).finding().and_then(DnsFinding::other_values).is_some();
        differs
            || self.round.is_write_only(index)
            || self.dns_lookups.fetch_add(1, Ordering::Relaxed) < MAX_RECORDS
    }
}

/// The values of a record that has some, and needs no change.
fn unchanged_values(event: &RecordEvent) -> Option<&[String]> {
    match &event.outcome {
        RecordOutcome::Unchanged(values) if !values.is_empty() => Some(values),
        _ => None,
    }
}
