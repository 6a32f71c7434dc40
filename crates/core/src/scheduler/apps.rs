//! Records of apps, which change while the configuration stays the same.

use crate::scheduler::events::{CurrentTime, SchedulerSettings};
use crate::scheduler::{Phase, Scheduler};

impl Scheduler {
    /// Notes that apps request other names. The answer is a
    /// [`Load`](crate::scheduler::SchedulerAction::Load) at the next time at which the records can
    /// be replaced.
    pub fn note_apps_changed(&mut self, now: CurrentTime) {
        self.file.note(now.at);
    }

    /// Replaces the records instead of loading the configuration, and requests a round. Unlike a
    /// new configuration, this does not end the suspension of the other records.
    pub fn replace_records(&mut self, settings: SchedulerSettings, now: CurrentTime) {
        if !self.is_loading_config() {
            return;
        }
        self.phase = Phase::Idle;
        self.replace_settings(settings, now, core::convert::identity);
    }
}
