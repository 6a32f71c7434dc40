//! Connects the loop with the [`UnlistedWorker`], which looks after the hostnames that the
//! configuration does not list. Only the writer runs it, and other replicas get its results with
//! the writer's state.

use crate::run::Daemon;
use dynflare_core::Timestamp;
use dynflare_core::scheduler::lease::LeaseRole;
use dynflare_report::event::LogEvent;
use dynflare_report::follow_status::FollowStatus;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::left_behind;
use dynflare_unlisted::follow::FollowNews;
use dynflare_unlisted::{DueListings, UnlistedContext, UnlistedEvent, UnlistedWorker};
use itertools::Itertools as _;

impl Daemon {
    /// Calls the worker, unless another replica may write.
    pub(super) fn with_unlisted(
        &mut self,
        call: impl FnOnce(&mut UnlistedWorker, UnlistedContext<'_>),
    ) {
        if self.role() == LeaseRole::Writer {
            let state = &self.guarded_state();
            call(
                &mut self.unlisted,
                UnlistedContext { settings: &self.settings, setup: &self.setup, state },
            );
        }
    }

    /// Starts the requests for unlisted hostnames that are due after new results.
    pub(super) fn start_unlisted_work(&mut self, now: Timestamp) {
        if self.role() == LeaseRole::Writer {
            let state = &self.guarded_state();
            let context = UnlistedContext { settings: &self.settings, setup: &self.setup, state };
            self.unlisted.start_due_work(context, &self.recorder.working_zones(), now);
        }
        self.recorder.daemon.awaits_unlisted = self.unlisted.is_updating();
    }

    pub(super) fn handle_unlisted_event(&mut self, event: UnlistedEvent) {
        match event {
            UnlistedEvent::Following(FollowNews::Changed(changes)) => {
                self.report_followers(changes);
            }
            UnlistedEvent::Following(FollowNews::Failed(text) | FollowNews::Refused(text)) => {
                self.log_notice(text);
            }
            UnlistedEvent::Following(FollowNews::HeldBack(note)) => {
                self.log_notice(note.sentence().to_string());
                self.publish_events(&note.warnings(self.clock.now().wall));
            }
            UnlistedEvent::FollowingEnded => {
                let now = self.clock.now().wall;
                self.start_unlisted_work(now);
                self.publish_ended_problems(now);
                self.report_other_addresses();
                self.show_unlisted_hostnames();
                self.share_results();
                self.publish_status();
            }
            UnlistedEvent::Listed(listings) => self.report_left_behind(listings),
            UnlistedEvent::FirstRun(note) => {
                self.log_notice(format!("{}; {}", note.message, note.hint));
            }
        }
    }

    fn report_followers(&self, changes: Vec<HistoryEvent>) {
        self.publish_events(&changes);

        let lines = changes.into_iter().map(|change| LogEvent::Incident(Box::new(change)));
        self.log_events(&lines.collect_vec());
    }

    /// Saves what the listings show, and announces new hostnames.
    fn report_left_behind(&mut self, listings: DueListings) {
        // Another replica may have taken over in the meantime.
        if self.role() != LeaseRole::Writer {
            return;
        }

        let now = self.clock.now().wall;
        let news = listings.take_announcement(&self.settings, &mut self.state.lock(), now);
        self.publish_ended_problems(now);
        self.show_unlisted_hostnames();
        self.share_results();

        if let Some(note) = &news.note {
            self.log_notice(note.sentence());
        }
        self.publish_events(&news.warnings);
        self.publish_status();
    }

    /// Updates what the status says about these hostnames.
    pub(super) fn show_unlisted_hostnames(&mut self) {
        let Self { settings, setup, state, recorder, .. } = self;
        let saved = state.lock();
        let effect = UnlistedContext { settings, setup, state }.effect(saved.unlisted());
        recorder.daemon.following = FollowStatus::new(effect, Some(settings), &saved);
        recorder.daemon.left_behind = left_behind::find(&saved, Some(settings));
    }
}
