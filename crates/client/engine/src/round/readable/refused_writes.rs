//! deSEC allows 300 writes a day for a domain, and counts refused ones. A cron job that repeated a
//! refused update in every run would use them up, and so block the domain's other hostnames.
//!
//! At such a provider, a single run therefore saves the wait that the daemon only remembers. The
//! record is still read in each run. Another address, TTL or token is sent at once.

use crate::event::{RecordEvent, RetryFacts};
use crate::round::desired::target::RecordTarget;
use crate::round::readable::zone::ReadableZone;
use crate::round::record::RoundRecord;
use crate::round::shared::saved_reply::saved_reply;
use dynflare_core::failure::suspension::waits::{
    FailedAttempt, FailureKind, WaitFacts, WaitPeriod, decide_wait,
};
use dynflare_core::plan::PlannedChange;
use dynflare_core::saved_state::{FailedUpdate, SettingsFingerprint};

/// The write of one record.
pub(super) struct QuotaWrite<'a> {
    pub(super) zone: &'a ReadableZone<'a>,
    pub(super) target: &'a RecordTarget<'a>,
    pub(super) change: &'a PlannedChange,
}

impl QuotaWrite<'_> {
    /// The event of the record, if the write must wait.
    pub(super) fn held_event(&self) -> Option<RecordEvent> {
        let earlier = self.earlier_refusal()?;
        let retry = self.retry_after(earlier.attempt.as_ref()?);
        retry.wait?;

        let event = self.target.record.failed_event(earlier.fault());
        Some(RecordEvent { retry: RetryFacts { was_held: true, ..retry }, ..event })
    }

    /// Saves the wait after the write, and adds it to the event, if the provider has refused it.
    pub(super) fn note_failure(&self, event: &mut RecordEvent) {
        let record = self.target.record;
        let Some(settings) = self.fingerprint(record.round().detection.seed) else { return };
        let Some(fault) = event.outcome.fault() else { return };
        let kind = FailureKind::at_readable(fault.class, false);
        if kind == FailureKind::Outage {
            return;
        }

        let earlier = self.earlier_refusal().and_then(|earlier| earlier.attempt);
        let values = &self.target.desired.values;
        let attempt = FailedAttempt::new(kind, values, earlier.as_ref(), record.now());
        let mut suspension = saved_reply(fault, settings, record.now());
        suspension.until = attempt.period().map(WaitPeriod::end);

        let retry = self.retry_after(&attempt);
        let update = FailedUpdate {
            attempt: Some(attempt),
            status: fault.status.clone(),
            hint: fault.hint.clone(),
            ..FailedUpdate::new(suspension)
        };
        record.state().note_failed_update(&record.account_rrset_key(), update);
        if record.round().state.is_usable() {
            event.retry = retry;
        }
    }

    /// The saved refusal of the record, if it was about the same settings.
    fn earlier_refusal(&self) -> Option<FailedUpdate> {
        let record = self.target.record;
        let earlier = record.state().failed_update(&record.account_rrset_key())?.clone();

        let reply = &earlier.suspension;
        (self.fingerprint(reply.salt)?.mark == reply.mark).then_some(earlier)
    }

    /// Identifies the account's settings and the TTL. `None` if no wait is saved for this write.
    fn fingerprint(&self, salt: u64) -> Option<SettingsFingerprint> {
        // The daemon has its own waits, and a task is the user's request.
        let state = &self.target.record.round().state;
        if !state.is_single_run || state.is_for_task {
            return None;
        }

        let ttl = u64::from(self.change.steps.replace()?.ttl);
        let mark = self.zone.rrset_adapter()?.write_quota_digest(salt ^ ttl)?;
        Some(SettingsFingerprint { salt, mark })
    }

    fn retry_after(&self, attempt: &FailedAttempt) -> RetryFacts {
        let wait = decide_wait(&WaitFacts {
            values: &self.target.desired.values,
            failure: Some(attempt),
            now: self.target.record.now(),
            ..WaitFacts::default()
        });
        RetryFacts { wait, is_saved_for_quota: true, ..RetryFacts::default() }
    }
}

/// Forgets the refusal of a record once it has its values.
pub(super) fn forget_if_solved(record: RoundRecord, event: &RecordEvent) {
    if event.outcome.is_unchanged() || event.outcome.is_changed() {
        record.context.note(|state| state.lift_refusal(&record.account_rrset_key()));
    }
}
