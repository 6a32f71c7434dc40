//! Passes the waits of failed records between the rounds and the scheduler. A round knows those at
//! write-only providers from the saved state. For the others, the daemon remembers the failures.

use crate::recorder::Recorder;
use crate::translate;
use dynflare_core::Timestamp;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::scheduler::{AttemptOutcome, CurrentTime, RoundCause, WaitOutcome};
use dynflare_report::event::RecordEvent;

impl Recorder {
    /// Notes an attempt, and returns its outcome for the scheduler. The event of a failed record
    /// gets its wait, unless the round has found that already.
    pub(super) fn note_attempt(
        &mut self,
        index: usize,
        event: &mut RecordEvent,
        now: Timestamp,
    ) -> AttemptOutcome {
        let mut wait = translate::wait_outcome(event);

        match self.records[index].failure_kind(&event.outcome) {
            Some(kind) if event.retry.wait.is_none() => {
                event.retry.wait = self.failures.note_failure(event, kind, now);
                wait = WaitOutcome::Failed(event.retry.wait);
            }
            // Without an address, nothing was learned about the provider.
            None if !event.outcome.is_not_agreed() => {
                self.failures.forget(&event.account_rrset_key());
            }
            Some(_) | None => {}
        }

        self.records[index].note_attempt(event, wait)
    }

    /// Ends the remembered wait of a record before a round, if the user asks for a check or the
    /// scheduler knows another reason.
    pub fn release_if_due(
        &mut self,
        index: usize,
        key: &AccountRrSetKey,
        cause: RoundCause,
        now: CurrentTime,
    ) {
        if cause == RoundCause::Kick || !self.scheduler.is_waiting(index, now) {
            self.failures.release(key);
        }
    }

    /// When the next request for a failing record is sent. `None` if it waits for the user.
    pub fn next_try(&self, index: usize, now: CurrentTime) -> Option<Timestamp> {
        if self.records[index].status.waits_for_user {
            return None;
        }

        let planned = translate::wall_time(now, self.scheduler.next_try(index)?);
        Some(self.records[index].not_before.map_or(planned, |time| time.max(planned)))
    }
}
