//! The last step for a group of records: adds what DNS shows to those that are unchanged.

use super::dns_look::{DnsView, MAX_RECORDS, TIME_LIMIT, run_lookups};
use super::{IndexedRecordEvents, RecordGroup, RoundContext};
use crate::event::{KnowledgeOrigin, RecordEvent, RecordOutcome};
use dynflare_core::dns_finding::{DnsAnswers, DnsFinding};
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use tokio::time::Instant;

impl RoundContext {
    pub(super) async fn check_dns(&self, group: &RecordGroup, events: &mut IndexedRecordEvents) {
        let all_answers = self.collect_answers(events).await;

        for (index, event) in events.iter_mut() {
            if let (Some(values), Some(answers)) = (unchanged_values(event), all_answers.get(index)) {
                event.dns = Some(self.finding(*index, event, values, answers));
            } else if event.outcome.fault().is_some() {
                event.dns = self.unrepaired_difference(*index, event);
            }
        }

        if self.is_write_only(group) {
            self.correct(group, events, &all_answers).await;
        }
    }

    /// The difference that a regular check has seen in DNS before the provider failed.
    fn unrepaired_difference(&self, index: usize, event: &RecordEvent) -> Option<DnsFinding> {
        let last_read = self.round.records[index].up_to_date_rrset.as_ref()?;
        let finding = self.finding(index, event, &last_read.values, self.first_look.answers.get(&index)?);
        finding.difference().is_some().then_some(finding)
    }

    /// The answers about the unchanged records: those from the start of the round, or new ones.
    async fn collect_answers(&self, events: &IndexedRecordEvents) -> BTreeMap<usize, DnsAnswers> {
        let has_changes = events.values().any(|event| matches!(event.outcome, RecordOutcome::Changed(..)));
        let deadline = Instant::now() + TIME_LIMIT;

        let mut all_answers = BTreeMap::new();
        let mut lookups = Vec::new();
        for (&index, event) in events {
            let Some(values) = unchanged_values(event) else { continue };
            if let Some(answers) = self.first_look.answers.get(&index) {
                all_answers.insert(index, answers.clone());
            } else if let Err(obstacle) = self.round.dns_view(index) {
                all_answers.insert(index, Err(obstacle));
            } else if self.needs_look(index, event, has_changes) {
                let zone =
                    event.zone.as_ref().or_else(|| self.round.regular_check.as_ref()?.zones.get(&index));
                lookups.push((index, async move {
                    Some(self.round.look_up(index, zone, values, deadline).await)
                }));
            }
        }

        all_answers.extend(self.wait_for_dns(run_lookups(lookups, deadline)).await);
        all_answers
    }

    /// Waits for lookups, unless the round is interrupted.
    pub(super) async fn wait_for_dns(
        &self,
        lookups: impl Future<Output = BTreeMap<usize, DnsAnswers>>,
    ) -> BTreeMap<usize, DnsAnswers> {
        self.groups_asking_dns.fetch_add(1, Ordering::Relaxed);
        let answers = tokio::select! {
            answers = lookups => answers,
            () = self.round.interrupt.wait() => BTreeMap::new(),
        };
        self.groups_asking_dns.fetch_sub(1, Ordering::Relaxed);
        answers
    }

    /// Whether an unchanged record is looked up now. `has_changes` is about the other records of its group.
    fn needs_look(&self, index: usize, event: &RecordEvent, has_changes: bool) -> bool {
        if self.round.is_write_only(index) {
            let was_just_sent = event.knowledge_origin == KnowledgeOrigin::Provider;
            let waits_for_its_turn = self.round.records[index].up_to_date_rrset.is_some();
            return !was_just_sent && !waits_for_its_turn;
        }

        match self.state().dns_finding(&event.account_rrset_key()) {
            Some(DnsFinding::Differs(_) | DnsFinding::Publishing { .. }) => true,
            Some(_) if self.round.has_turn_in_other_checks(index) => false,
            Some(_) | None => !has_changes && self.dns_lookups.fetch_add(1, Ordering::Relaxed) < MAX_RECORDS,
        }
    }

    fn finding(
        &self,
        index: usize,
        event: &RecordEvent,
        values: &[String],
        answers: &DnsAnswers,
    ) -> DnsFinding {
        let has_own_server_answered = self.round.dns_view(index) == Ok(DnsView::OwnServer)
            && !matches!(self.first_look.answers.get(&index), Some(Err(_)));

        match self.round.judge_answers(index, values, event.is_proxied(), answers) {
            // The provider's answer is that of a name server.
            DnsFinding::Unknown { .. } if has_own_server_answered => DnsFinding::Agrees,
            finding => finding,
        }
    }
}

/// The values of a record that has some, and needs no change.
fn unchanged_values(event: &RecordEvent) -> Option<&[String]> {
    match &event.outcome {
        RecordOutcome::Unchanged(values) if !values.is_empty() => Some(values),
        _ => None,
    }
}
