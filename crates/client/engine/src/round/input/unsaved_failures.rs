//! Holds back the records of providers that can be read, while the daemon waits after a failure.
//!
//! These failures are not saved, because a run by hand after a repair must ask at once. A held
//! record still gets its address in each round, since a new one ends the wait.

use crate::event::RetryFacts;
use crate::event::{ApplyProgress, KnowledgeOrigin, RecordEvent, RecordOutcome};
use dynflare_core::Timestamp;
use dynflare_core::failure::suspension::waits::{
    FailedAttempt, FailureKind, Wait, WaitFacts, WaitPeriod, WaitReason, decide_wait,
};
use dynflare_core::fault::Fault;
use dynflare_core::record::AccountRrSetKey;
use std::collections::BTreeMap;
use std::time::Duration;

/// The failures that the saved state does not have.
#[derive(Clone, Debug, Default)]
pub struct UnsavedFailures {
    by_record: BTreeMap<AccountRrSetKey, (FailedAttempt, FailureReport)>,
    /// The waits that providers have named. Their limits are for the whole account.
    by_account: BTreeMap<String, (WaitPeriod, Fault)>,
}

/// What the rounds during a wait repeat about a failure.
#[derive(Clone, Debug)]
struct FailureReport {
    outcome: RecordOutcome,
    conflict_hint: Option<String>,
}

impl UnsavedFailures {
    /// Notes that a request for a record has failed, and returns its wait.
    pub fn note_failure(
        &mut self,
        event: &RecordEvent,
        mut kind: FailureKind,
        now: Timestamp,
    ) -> Option<Wait> {
        let key = event.account_rrset_key();
        let values = event.desired_values();

        if let Some(fault @ Fault { retry_after: Some(wait), .. }) = event.outcome.fault() {
            // Rounds up the wait and the current time, because the adapter counts milliseconds.
            let seconds = wait.as_secs().saturating_add(u64::from(wait.subsec_nanos() > 0) + 1);
            let period = WaitPeriod { start: now, length: Duration::from_secs(seconds) };
            self.note_requested_wait(&key.account, period, fault);

            // The provider's wait replaces Dynflare's own.
            kind = FailureKind::Outage;
        }

        let earlier = self.by_record.get(&key).map(|(attempt, _)| attempt);
        let attempt = FailedAttempt::new(kind, values, earlier, now);
        let report = FailureReport {
            outcome: event.outcome.clone(),
            conflict_hint: event.refusal.conflict_hint.clone(),
        };
        self.by_record.insert(key.clone(), (attempt, report));
        self.wait(&key, values, now)
    }

    fn note_requested_wait(&mut self, account: &str, period: WaitPeriod, fault: &Fault) {
        let ends_later = |(earlier, _): &(WaitPeriod, Fault)| {
            earlier.is_running(period.start) && earlier.end() >= period.end()
        };
        if !self.by_account.get(account).is_some_and(ends_later) {
            self.by_account.insert(account.to_owned(), (period, fault.clone()));
        }
    }

    /// Forgets the failure of a record.
    pub fn forget(&mut self, key: &AccountRrSetKey) {
        self.by_record.remove(key);
    }

    /// Forgets the failures of records that are no longer configured.
    pub fn retain(&mut self, is_configured: impl Fn(&AccountRrSetKey) -> bool) {
        self.by_record.retain(|key, _| is_configured(key));
    }

    /// Ends the wait after the failure of a record. One that the provider has named stays.
    pub fn release(&mut self, key: &AccountRrSetKey) {
        if let Some((attempt, _)) = self.by_record.get_mut(key) {
            attempt.is_released = true;
        }
    }

    /// Whether a record waits, unless it needs other values than before.
    pub fn is_waiting(&self, key: &AccountRrSetKey, now: Timestamp) -> bool {
        let values = self.by_record.get(key).map_or(&[][..], |(attempt, _)| &attempt.values);
        self.wait(key, values, now).is_some()
    }

    fn wait(&self, key: &AccountRrSetKey, values: &[String], now: Timestamp) -> Option<Wait> {
        decide_wait(&WaitFacts {
            values,
            requested: self.by_account.get(&key.account).map(|(period, _)| *period),
            minimum_interval: None,
            failure: self.by_record.get(key).map(|(attempt, _)| attempt),
            now,
        })
    }

    /// The event of a record, if these values must wait. `event` creates one from its outcome.
    pub(crate) fn held_event(
        &self,
        key: &AccountRrSetKey,
        values: &[String],
        now: Timestamp,
        event: impl FnOnce(RecordOutcome) -> RecordEvent,
    ) -> Option<RecordEvent> {
        let wait = self.wait(key, values, now)?;
        let event = if let Wait::Timed { reason: WaitReason::Requested, remaining, .. } = wait {
            let fault = self.by_account[&key.account].1.clone().with_retry_after(Some(remaining));
            event(RecordOutcome::Failed(fault, ApplyProgress::Nothing))
        } else {
            let report = self.by_record[key].1.clone();
            let mut event = event(report.outcome);
            event.refusal.conflict_hint = report.conflict_hint;
            event
        };

        Some(RecordEvent {
            retry: RetryFacts { wait: Some(wait), was_held: true, ..RetryFacts::default() },
            knowledge_origin: KnowledgeOrigin::EarlierRound,
            ..event
        })
    }
}
