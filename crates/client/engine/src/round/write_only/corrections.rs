//! Sends an update to a write-only provider again if DNS differs, or if the user forces it. The
//! record may have expired, or another client may have replaced it.

use crate::event::{ExistingValues, KnowledgeOrigin, RecordEvent, RecordOutcome, RepeatObstacle};
use crate::round::dns::check::{UnchangedRecord, UnchangedRecords};
use crate::round::dns::look::{TIME_LIMIT, run_lookups};
use crate::round::readable::reconcile::{RecordTarget, RepeatReasons, ZoneReconciler};
use crate::round::{IndexedRecordEvents, RecordGroup, Round, RoundContext};
use dynflare_core::dns_finding::{DnsAnswers, DnsFinding, DnsObstacle};
use dynflare_core::dns_rule::DnsObservation;
use dynflare_core::record::RrSet;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// How long after a correction the name servers are asked for its effect.
const EFFECT_DELAY: Duration = Duration::from_secs(1);

impl Round {
    /// Whether a write-only provider gets these values again, because of what the looks show.
    pub(crate) fn needs_correction(
        &self,
        index: usize,
        values: &[String],
        looks: &[DnsAnswers],
    ) -> bool {
        let repeats = self.state.lock().push_repeats(&self.records[index].account_rrset_key());
        self.dns_facts(index, values, None).needs_repeat(&self.dns_state(index), looks, repeats)
    }
}

impl RoundContext {
    /// Sends the values again that a write-only provider seems to have lost, as far as the limits
    /// allow that.
    pub(crate) async fn correct(
        &self,
        group: &RecordGroup,
        events: &mut IndexedRecordEvents,
        unchanged: &mut UnchangedRecords,
    ) {
        let mut reasons = RepeatReasons::default();
        let mut targets = Vec::new();
        for (&index, event) in events.iter_mut() {
            let (Some(record), Some(desired)) = (unchanged.get(&index), event.desired.clone())
            else {
                continue;
            };
            let answer = record.looks.iter().flatten().flatten().next();

            if self.should_force(index, event, record) {
                let wait = self.round.dns_state(index).forced_repeat_wait(self.round.now);
                if wait == 0 {
                    reasons.forced.insert(event.key.clone());
                } else {
                    event.repeat_obstacle = Some(RepeatObstacle::RecentlyForced(wait));
                }
            }
            if let Some(answer) = answer
                && self.round.needs_correction(index, &record.values, &record.looks)
            {
                reasons.in_dns.insert(event.key.clone(), answer.clone());
            }

            self.note_answer(index, event, &desired.values, answer);
            if reasons.forced.contains(&event.key) || reasons.in_dns.contains_key(&event.key) {
                targets.push(RecordTarget { index, desired, absent: None });
            }
        }

        for (index, sent) in self.send_again(group, targets, reasons).await {
            let Some(event) = events.get_mut(&index) else { continue };
            if !matches!(sent.outcome, RecordOutcome::Unchanged(_)) {
                event.knowledge_origin = sent.knowledge_origin;
            }
            event.outcome = sent.outcome;
            event.notes = sent.notes;
            event.repeat_obstacle = sent.repeat_obstacle;
            event.is_superseded = sent.is_superseded;
            event.wait = sent.wait;
            event.was_held = sent.was_held;
            event.is_suspended = sent.is_suspended;
            event.rejected_credentials = sent.rejected_credentials;
        }

        self.look_for_effects(events, unchanged).await;
    }

    /// Looks at the corrected records again, so that an alarm ends at once if the provider is
    /// quick.
    async fn look_for_effects(
        &self,
        events: &IndexedRecordEvents,
        unchanged: &mut UnchangedRecords,
    ) {
        let deadline = Instant::now() + EFFECT_DELAY + TIME_LIMIT;
        let mut lookups = Vec::new();
        for (&index, record) in &*unchanged {
            if matches!(events[&index].outcome, RecordOutcome::Changed(..))
                && has_answer(&record.looks)
            {
                let facts = self.round.dns_facts(index, &record.values, None);
                lookups.push((index, async move {
                    Some(self.round.look(index, None, facts, deadline).await)
                }));
            }
        }
        if lookups.is_empty() {
            return;
        }

        let delayed = async {
            sleep(EFFECT_DELAY).await;
            run_lookups(lookups, deadline).await
        };
        for (index, looks) in self.wait_for_dns(delayed).await {
            if has_answer(&looks) {
                unchanged.entry(index).and_modify(|record| record.looks = looks);
            }
        }
    }

    /// Lets the answer of a name server stand in for a read. Without one, the last update counts as
    /// in effect.
    fn note_answer(
        &self,
        index: usize,
        event: &mut RecordEvent,
        sent: &[String],
        answer: Option<&RrSet>,
    ) {
        let Some(answer) = answer else {
            event.existing =
                Some(ExistingValues { values: sent.to_vec(), ..ExistingValues::default() });
            return;
        };

        self.note(|state| state.note_rrset_in_dns(&event.account_rrset_key(), answer));
        event.existing = Some(ExistingValues {
            values: answer.values.clone(),
            is_proxied: false,
            ttl: answer.ttl,
        });
        if self.round.records[index].up_to_date_rrset.is_none() {
            // The next complete check is due after the audit interval.
            event.knowledge_origin = KnowledgeOrigin::Provider;
        }
    }

    /// Whether `update --force` has a reason to send a record again: DNS lacks it, or cannot tell.
    fn should_force(&self, index: usize, event: &RecordEvent, record: &UnchangedRecord) -> bool {
        let was_just_sent = event.knowledge_origin == KnowledgeOrigin::Provider;
        if !self.round.is_forced || was_just_sent {
            return false;
        }

        let facts = self.round.dns_facts(index, &record.values, None);
        let state =
            facts.judge(&self.round.dns_state(index), DnsObservation::Unchanged(&record.looks));
        !matches!(
            state.finding(),
            None | Some(
                DnsFinding::Agrees | DnsFinding::Unknown { reason: DnsObstacle::NotPublic }
            )
        )
    }

    /// Decides about these records again, and sends what they need.
    async fn send_again(
        &self,
        group: &RecordGroup,
        targets: Vec<RecordTarget>,
        repeats: RepeatReasons,
    ) -> IndexedRecordEvents {
        let Some(first) = targets.first() else { return IndexedRecordEvents::new() };
        let reconciler = self.push_reconciler(group, first.index, repeats);
        reconciler.reconcile_push(targets, &BTreeSet::new()).await
    }

    /// The same for records that have failed. Replaces their events.
    pub(crate) async fn update_again(
        &self,
        group: &RecordGroup,
        targets: Vec<RecordTarget>,
        repeats: RepeatReasons,
        events: &mut IndexedRecordEvents,
    ) {
        for (index, new) in self.send_again(group, targets, repeats).await {
            let Some(event) = events.get_mut(&index) else { continue };
            let detections = std::mem::take(&mut event.detections);
            *event = RecordEvent { desired: event.desired.take(), detections, ..new };
        }
    }

    /// The reconciler for the write-only account of this record.
    pub(crate) fn push_reconciler(
        &self,
        group: &RecordGroup,
        index: usize,
        repeats: RepeatReasons,
    ) -> ZoneReconciler<'_> {
        let account = &self.round.records[index].account;
        let adapter = self.adapter(&group.account);
        ZoneReconciler { context: self, account, adapter, zone: None, repeats }
    }
}

fn has_answer(looks: &[DnsAnswers]) -> bool {
    looks.iter().any(Result::is_ok)
}
