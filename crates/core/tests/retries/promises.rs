//! Checks what `waits.rs` and `docs/reference/retries.md` promise: no attempt before the
//! end of a wait, and no delay after it.

use crate::records::{RECORDS, RecordResult, is_readable, of_same_account};
use crate::{MINUTE, SECOND};
use dynflare_core::failure::suspension::waits::{Wait, WaitReason};
use dynflare_core::scheduler::{AttemptOutcome, CurrentTime, RoundCause, WaitOutcome};

/// The longest delay during an outage.
const OUTAGE_DELAY: u64 = 5 * MINUTE;
/// The longest delay after a round without an address.
const DETECTION_DELAY: u64 = MINUTE;
/// The longest delay after a change of the interfaces. The rate of such rounds is limited.
const TRIGGER_DELAY: u64 = 10 * SECOND;

/// What is promised for one record.
#[derive(Clone, Copy, Debug, Default)]
struct Promise {
    /// The wait after its last round, unless there is a reason to end that early.
    wait: Option<Wait>,
    /// When its next round begins at the latest, after a failure.
    retry_due: Option<u64>,
    /// The same after a change of the address.
    address_due: Option<u64>,
    has_failed: bool,
}

#[derive(Default)]
pub(crate) struct Promises([Promise; RECORDS]);

impl Promises {
    /// Checks that the daemon may sleep until this time, although it could process the record.
    pub(crate) fn check_sleep(&self, index: usize, until: u64) {
        let promise = self.0[index];
        let is_late =
            [promise.retry_due, promise.address_due].iter().flatten().any(|due| until > *due);
        assert!(!is_late, "record {index} gets no round before {until}: {promise:?}");
    }

    /// Checks that the record may get a request, or cause a round.
    pub(crate) fn check_attempt(&self, index: usize, now: CurrentTime) {
        if let Some(wait) = self.0[index].wait {
            let has_ended = wait.until().is_some_and(|until| until <= now.wall);
            assert!(has_ended, "record {index} is tried at {now:?}, during {wait:?}");
        }
    }

    /// Notes that a round includes the record.
    pub(crate) fn note_round(&mut self, index: usize, cause: RoundCause, now: CurrentTime) {
        if cause == RoundCause::Retry {
            self.check_attempt(index, now);
        }

        let promise = &mut self.0[index];
        promise.retry_due = None;
        // A new address does not wait for the failure of an old one.
        let has_new_address = promise.address_due.take().is_some();
        if has_new_address || (cause == RoundCause::Kick && is_readable(index)) {
            promise.wait = None;
        }
    }

    pub(crate) fn note_results(&mut self, results: &[RecordResult], now: CurrentTime) {
        let mut recovered = Vec::new();
        for result in results {
            let promise = &mut self.0[result.index];
            if promise.has_failed && result.outcome == AttemptOutcome::Changed {
                recovered.push(result.index);
            }

            promise.has_failed = !result.outcome.is_up_to_date();
            promise.retry_due = retry_due(result, now);
            promise.wait = match result.wait() {
                Some(WaitOutcome::Failed(wait)) => wait,
                Some(WaitOutcome::Held(wait)) => Some(wait),
                // A round without an address also ends the wait.
                None => None,
            };
        }

        // The other record of the account may have had the same problem.
        for index in recovered.into_iter().flat_map(of_same_account) {
            self.0[index].wait = None;
        }
    }

    /// Rounds may have skipped the account of this record until now. Its records then get a round
    /// of their own, except those that are retried soon anyway.
    pub(crate) fn note_late_answer(&mut self, index: usize, time: u64) {
        for index in of_same_account(index) {
            let promise = &mut self.0[index];
            promise.wait = None;
            if let (Some(address_due), Some(retry_due)) = (promise.address_due, promise.retry_due) {
                promise.address_due = Some(retry_due.clamp(address_due, time + OUTAGE_DELAY));
            }
        }
    }

    pub(crate) fn note_new_address(&mut self, time: u64) {
        for promise in &mut self.0 {
            promise.address_due.get_or_insert(time + TRIGGER_DELAY);
        }
    }

    /// A reload ends the waits, and its round can be delayed like that of any other trigger.
    pub(crate) fn note_reload(&mut self, time: u64) {
        for promise in &mut self.0 {
            promise.wait = None;
            promise.retry_due = Some(time + TRIGGER_DELAY);
        }
    }
}

/// When the next round for a record begins at the latest; `None` if it needs none.
fn retry_due(result: &RecordResult, now: CurrentTime) -> Option<u64> {
    let delay = match result.wait() {
        None if result.outcome == AttemptOutcome::NotAgreed => DETECTION_DELAY,
        None => return None,
        Some(WaitOutcome::Failed(None)) => OUTAGE_DELAY,
        // A brief wait that the provider demands counts as an outage.
        Some(WaitOutcome::Failed(Some(Wait::Timed {
            remaining,
            reason: WaitReason::Requested | WaitReason::MinimumInterval,
            ..
        }))) if remaining.as_secs() <= 61 => OUTAGE_DELAY,
        Some(WaitOutcome::Failed(Some(wait)) | WaitOutcome::Held(wait)) => {
            wait.until()?.since(now.wall).as_secs() * SECOND
        }
    };
    Some(now.at.millis() + delay)
}
