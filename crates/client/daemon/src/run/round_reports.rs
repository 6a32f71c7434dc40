//! Decides when the host gets the status for its pings and alarms: after each round, and at the
//! times that it asks for.

use crate::dependencies::RoundEvent;
use crate::run::Daemon;
use crate::trigger::TriggerKind;
use tokio::time::Instant;

impl Daemon {
    /// Reports the start of a round, unless another replica does that.
    pub(super) fn report_round_start(&self) {
        self.dependencies
            .host
            .borrow_mut()
            .note_known_addresses(&self.settings, &self.state.lock());
        if !self.was_standby {
            self.dependencies.host.borrow_mut().notify_round(&RoundEvent::Began);
        }
    }

    /// Shows new results of records to the host, whose messages about incidents depend on them.
    pub(super) fn share_results(&self) {
        if !self.settings.notify.is_empty() {
            let status = self.recorder.status(self.clock.now());
            self.dependencies.host.borrow_mut().note_results(&status);
        }
    }

    /// Sends the published status, unless a failure could still be missing from it.
    pub(super) fn report_round_if_due(&mut self) {
        if self.has_asked_platforms()
            && std::mem::take(&mut self.round_report_due)
            && self.recorder.is_complete()
        {
            let status = self.snapshot.borrow().clone();
            if let Some(result) = self.recorder.take_first_result(&status) {
                self.log_lifecycle(result);
            }

            let ended =
                if self.was_standby { RoundEvent::EndedOnStandby } else { RoundEvent::Ended };
            self.dependencies.host.borrow_mut().notify_round(&ended(status));
        }
    }

    /// When the host gets the status even if no round ends.
    pub(super) fn next_report(&self) -> Option<Instant> {
        let at = self.dependencies.host.borrow().next_report()?;
        let is_on_its_way = self.round_report_due || self.running.is_some();
        if is_on_its_way || !self.recorder.is_complete() {
            return None;
        }

        let now = self.clock.now();
        Some(self.clock.instant_of(now.at + at.since(now.wall)))
    }

    /// Whether each platform has answered or failed.
    pub(super) fn has_asked_platforms(&self) -> bool {
        let states = self.dependencies.watcher_states.borrow();
        self.settings
            .platforms()
            .iter()
            .all(|platform| states.contains_key(&TriggerKind::of_platform(platform)))
    }
}
