//! Sends an update to a write-only provider again if DNS differs. The record may have expired, or another client may
//! have replaced it.

use super::dns_look::{TIME_LIMIT, run_lookups};
use super::reconcile::{RecordTarget, ZoneReconciler};
use super::{IndexedRecordEvents, RecordGroup, RoundContext};
use crate::event::{ExistingValues, KnowledgeOrigin, RecordEvent, RecordOutcome};
use dynflare_core::dns_finding::{DnsAnswers, DnsFinding, DnsObstacle};
use dynflare_core::record::{RrSet, RrSetKey};
use dynflare_core::saved_state::MIN_REPEAT_INTERVAL;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long after a correction the name servers are asked for its effect.
const EFFECT_DELAY: Duration = Duration::from_secs(1);

impl RoundContext {
    /// Sends the values again that a write-only provider seems to have lost, as far as its limits allow that.
    pub(super) async fn correct(
        &self,
        group: &RecordGroup,
        events: &mut IndexedRecordEvents,
        all_answers: &BTreeMap<usize, DnsAnswers>,
    ) {
        let mut in_dns = BTreeMap::new();
        let mut targets = Vec::new();
        for (&index, event) in events.iter_mut() {
            let (RecordOutcome::Unchanged(_), Some(desired)) = (&event.outcome, event.desired.clone()) else {
                continue;
            };
            let answer = all_answers.get(&index).and_then(|answers| answers.as_ref().ok()?.first());
            let is_forced = self.is_forced(event);
            self.note_answer(index, event, &desired.values, answer);

            if is_forced {
                self.state().note_push_outdated(&event.account_rrset_key());
            }
            if let (Some(_), Some(answer)) = (event.dns_difference(), answer) {
                in_dns.insert(event.key.clone(), answer.clone());
            }
            if is_forced || in_dns.contains_key(&event.key) {
                targets.push(RecordTarget { index, desired, absent: None });
            }
        }

        for (index, sent) in self.send_again(group, targets, in_dns).await {
            let Some(event) = events.get_mut(&index) else { continue };
            if !matches!(sent.outcome, RecordOutcome::Unchanged(_)) {
                event.knowledge_origin = sent.knowledge_origin;
            }
            event.outcome = sent.outcome;
            event.notes = sent.notes;
            event.is_superseded = sent.is_superseded;
            event.is_suspended = sent.is_suspended;
            event.rejected_credentials = sent.rejected_credentials;
        }

        self.note_effects(events, all_answers).await;
    }

    /// Looks at the corrected records again, so that an alarm ends at once if the provider is quick.
    async fn note_effects(&self, events: &mut IndexedRecordEvents, earlier: &BTreeMap<usize, DnsAnswers>) {
        let mut corrected = BTreeMap::new();
        for (index, event) in &*events {
            if let (RecordOutcome::Changed(..), Some(desired), Some(Ok(_))) =
                (&event.outcome, &event.desired, earlier.get(index))
            {
                corrected.insert(*index, desired.values.clone());
            }
        }
        if corrected.is_empty() {
            return;
        }

        let deadline = Instant::now() + EFFECT_DELAY + TIME_LIMIT;
        let lookups = corrected.iter().map(|(&index, values)| {
            (index, async move { Some(self.round.look_up(index, None, values, deadline).await) })
        });
        let lookups: Vec<_> = lookups.collect();
        let delayed = async {
            sleep(EFFECT_DELAY).await;
            run_lookups(lookups, deadline).await
        };
        let latest = self.wait_for_dns(delayed).await;

        for (index, event) in events {
            let Some(values) = corrected.get(index) else { continue };
            let answers = latest.get(index).filter(|answers| answers.is_ok()).unwrap_or(&earlier[index]);
            event.dns = Some(self.round.judge_answers(*index, values, None, answers));
        }
    }

    /// Lets the answer of a name server stand in for a read. Without one, the last update counts as in effect.
    fn note_answer(&self, index: usize, event: &mut RecordEvent, sent: &[String], answer: Option<&RrSet>) {
        let Some(answer) = answer else {
            event.existing = Some(ExistingValues { values: sent.to_vec(), ..ExistingValues::default() });
            return;
        };

        self.note(|state| state.note_rrset_in_dns(&event.account_rrset_key(), answer));
        event.existing =
            Some(ExistingValues { values: answer.values.clone(), is_proxied: false, ttl: answer.ttl });
        if self.round.records[index].up_to_date_rrset.is_none() {
            // The next complete check is due after the audit interval.
            event.knowledge_origin = KnowledgeOrigin::Provider;
        }
    }

    /// Whether `update --force` sends a record again. If DNS cannot tell, that happens once an hour at most, because
    /// the command may be in a crontab.
    fn is_forced(&self, event: &RecordEvent) -> bool {
        if !self.round.is_forced || event.knowledge_origin == KnowledgeOrigin::Provider {
            return false;
        }

        match event.dns {
            Some(DnsFinding::Agrees | DnsFinding::Unknown { reason: DnsObstacle::NotPublic }) | None => false,
            Some(DnsFinding::Differs(_) | DnsFinding::Publishing { .. }) => true,
            Some(DnsFinding::Unknown { .. }) => {
                let state = self.state();
                let Some(last) = state.changes(&event.account_rrset_key()).last() else { return true };
                let was_repetition = last.from.is_empty() && last.to.is_empty();
                !was_repetition || last.at.abs_diff(self.round.now) >= MIN_REPEAT_INTERVAL
            }
        }
    }

    async fn send_again(
        &self,
        group: &RecordGroup,
        targets: Vec<RecordTarget>,
        in_dns: BTreeMap<RrSetKey, RrSet>,
    ) -> IndexedRecordEvents {
        let Some(first) = targets.first() else { return IndexedRecordEvents::new() };
        let account = &self.round.records[first.index].account;
        let adapter = self.adapter(&group.account);

        let reconciler = ZoneReconciler { context: self, account, adapter, zone: None, in_dns };
        reconciler.reconcile_push(targets, &BTreeSet::new()).await
    }
}
