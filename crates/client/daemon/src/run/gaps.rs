//! Gives the daemon's sign of life, and tells the history if the daemon has not run for hours.

use crate::run::Daemon;
use crate::sign_of_life::INTERVAL;
use dynflare_check::interruptions;
use dynflare_engine::state_file;
use tokio::time::Instant;

impl Daemon {
    /// The system time decides, because timers stand still while the machine sleeps.
    pub(super) fn give_sign_of_life_if_due(&mut self) {
        let now = self.clock.now().wall;
        if self.sign_of_life.as_ref().is_some_and(|sign| sign.is_due(now)) {
            self.give_sign_of_life();
        }
    }

    pub(super) fn give_sign_of_life(&mut self) {
        let now = self.clock.now().wall;
        self.next_sign_of_life = Instant::now() + INTERVAL;

        let Some(sign) = &mut self.sign_of_life else { return };
        let folder = self.settings.state_dir.value.as_deref();
        let last_run =
            folder.and_then(|folder| state_file::last_run(folder, &self.state.lock(), now));
        let Some(start) = sign.give(last_run, now) else { return };

        let events =
            interruptions::note_gap(&mut self.recorder, &mut self.state.lock(), start, now);
        self.publish_events(&events);
        self.save_state_if_changed();
    }
}
