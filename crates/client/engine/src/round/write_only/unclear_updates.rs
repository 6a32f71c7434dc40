//! Looks at DNS before a write-only provider gets an update again whose result is unclear. A slow
//! provider, or one with new words, has usually applied it, and counts repeats as abuse.
//!
//! The first pass of a round holds such an update back, so that no new address waits for the look.

use crate::round::dns::look::{TIME_LIMIT, run_lookups};
use crate::round::readable::reconcile::{RecordTarget, RepeatReasons, ZoneReconciler};
use crate::round::{IndexedRecordEvents, RecordGroup, Round, RoundContext};
use dynflare_core::decision::PUBLICATION_TIME;
use dynflare_core::plan::RefreshState;
use dynflare_core::record::RrSet;
use dynflare_core::saved_state::PushCertainty;
use std::collections::{BTreeMap, BTreeSet};
use tokio::time::Instant;

impl ZoneReconciler<'_> {
    /// Whether DNS can show that the last, unclear update with these values was applied. For a
    /// first update, a wrong set-up would then look healthy. And DNS cannot show a refresh.
    pub(crate) fn can_settle_in_dns(&self, index: usize, values: &[String]) -> bool {
        let round = &self.context.round;
        let key = round.records[index].account_rrset_key();
        let state = self.state();

        let is_unclear =
            state.last_push(&key).is_some_and(|sent| sent.outcome == PushCertainty::No);
        let update = state.failed_update(&key).filter(|update| !update.is_known_refusal());
        let attempt = update.and_then(|update| update.attempt.as_ref());
        if !is_unclear || values.is_empty() || attempt.is_none_or(|sent| sent.values != values) {
            return false;
        }

        let Some(accepted) = self.accepted_values(&state, &key) else { return false };
        let is_refresh = accepted == values
            && round.refresh_state(&round.records[index], &state) == RefreshState::Due;
        !is_refresh && round.dns_view(index).is_ok()
    }
}

impl RoundContext {
    /// Takes the held updates for accepted that DNS shows, and sends the others if they are due.
    pub(crate) async fn settle_unclear_updates(
        &self,
        group: &RecordGroup,
        events: &mut IndexedRecordEvents,
    ) {
        let mut held = Vec::new();
        for (&index, event) in &*events {
            if let Some(desired) = event.desired.as_ref().filter(|_| event.was_held) {
                held.push(RecordTarget { index, desired: desired.clone(), absent: None });
            }
        }
        let Some(first) = held.first() else { return };

        let reconciler = self.push_reconciler(group, first.index, RepeatReasons::default());
        let mut unclear = Vec::new();
        let mut names = BTreeSet::new();
        for RecordTarget { index, desired, .. } in &held {
            if reconciler.can_settle_in_dns(*index, &desired.values) {
                unclear.push((*index, desired.values.as_slice()));
                names.insert(desired.key.name.clone());
            }
        }
        if unclear.is_empty() {
            return;
        }

        let mut in_dns = self.wait_for_dns(self.round.find_in_dns(&unclear)).await;
        in_dns.retain(|index, answer| !self.round.may_be_stale(*index, answer));
        if self.round.interrupt.is_set() && in_dns.is_empty() {
            // Another round follows, and looks again.
            return;
        }

        // One request can contain both families of a name.
        held.retain(|target| names.contains(&target.desired.key.name));
        let applied = Some(in_dns.into_keys().collect());
        let reasons = RepeatReasons { applied, ..RepeatReasons::default() };
        self.update_again(group, held, reasons, events).await;
    }
}

impl Round {
    /// Whether an answer may be from an earlier time at which the record had the same values. It
    /// proves nothing then, because the provider may not have published what was sent in between.
    fn may_be_stale(&self, index: usize, answer: &RrSet) -> bool {
        let key = self.records[index].account_rrset_key();
        let publication_time = self.dns_facts(index, &answer.values, None).publication_time;
        let delay =
            publication_time.unwrap_or(PUBLICATION_TIME) + u64::from(answer.ttl.unwrap_or(0));

        let state = self.state.lock();
        let attempt = state.failed_update(&key).and_then(|update| update.attempt.as_ref());
        let Some(attempt) = attempt else { return true };

        let mut changes = state.changes(&key).iter();
        let replaced_at = changes.rfind(|change| change.from == attempt.values).map(|old| old.at);
        let is_published = state.published(&key) == Some(&attempt.values);
        let left_at = if is_published { attempt.other_values_at } else { replaced_at };
        left_at.is_some_and(|at| at.abs_diff(self.now) < delay)
    }

    /// The answers of name servers that contain these values of the records.
    pub(crate) async fn find_in_dns(
        &self,
        records: &[(usize, &[String])],
    ) -> BTreeMap<usize, RrSet> {
        let deadline = Instant::now() + TIME_LIMIT;

        let mut lookups = Vec::new();
        for &(index, values) in records {
            let facts = self.dns_facts(index, values, None);
            lookups.push((index, async move {
                let answers = self.look_once(index, None, facts, deadline).await.ok()?;
                answers.into_iter().find(|answer| answer.contains_all(values))
            }));
        }
        run_lookups(lookups, deadline).await
    }
}
