//! Looks for [hostnames that were left behind](left_behind) after rounds. The zones are listed in
//! the background, so no update waits for them.

use crate::run::{BackgroundOutcome, Daemon};
use dynflare_core::lease::LeaseRole;
use dynflare_engine::round::RoundOutcome;
use dynflare_engine::zone_listing::ZoneListing;
use dynflare_report::left_behind;
use dynflare_report::status::RecordCondition;
use dynflare_round_setup::due_zones::DueZones;

impl Daemon {
    /// Saves the addresses of a round. Returns whether due zones should be listed after it.
    pub(super) fn note_own_addresses(&self, round: &RoundOutcome, now: u64) -> bool {
        // Other replicas get the results with the writer's state.
        if self.role() != LeaseRole::Writer || !self.setup.can_list_zones() {
            return false;
        }
        left_behind::note_round(round, &mut self.state.lock(), now)
    }

    /// Starts to list the zones that are due.
    pub(super) fn list_due_zones(&mut self, now: u64) {
        // A provider that refuses all updates in a zone gets no further requests for it.
        let zones = self.recorder.records.iter().map(|record| {
            let is_failing = record.status.condition() == RecordCondition::Failing;
            if is_failing { None } else { record.status.zone.as_deref() }
        });

        let mut state = self.state.lock();
        let Some(due) = DueZones::find(&self.settings, &self.setup, zones, &state, now) else {
            return;
        };
        due.note_attempt(&mut state, now);
        drop(state);

        self.background.spawn(async move {
            BackgroundOutcome::ZonesListed { listings: due.list().await, started: now }
        });
    }

    /// Saves what the listings show, and tells the user about new hostnames.
    pub(super) fn report_left_behind(&mut self, listings: &[ZoneListing], started: u64) {
        // Another replica may have taken over in the meantime.
        if self.role() != LeaseRole::Writer {
            return;
        }

        let now = self.clock.now().wall;
        let news = left_behind::take_announcement(
            listings,
            &self.settings,
            &mut self.state.lock(),
            started,
            now,
        );
        self.save_state_if_changed();

        if let Some(news) = news {
            self.log_notice(news.note.sentence());
            self.publish_events(&news.warnings);
        }
        self.find_left_behind();
        self.publish_status();
    }

    /// Updates the note in the status.
    pub(super) fn find_left_behind(&mut self) {
        self.recorder.daemon.left_behind =
            left_behind::find(&self.state.lock(), Some(&self.settings));
    }
}
