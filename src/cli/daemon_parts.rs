//! The parts of a running daemon besides its loop: triggers, notifications, history and status
//! pages.
//!
//! All of them are used by the single thread of the loop, so no locks are necessary.

use crate::cli::daemon_listeners::StatusPageListeners;
use crate::cli::notifications::Notifications;
use dynflare_cli_common::event_logger::EventLogger;
use dynflare_config::Settings;
use dynflare_core::Timestamp;
use dynflare_core::saved_state::SavedState;
use dynflare_daemon::trigger::{Trigger, TriggerSender, TriggerWatchers, WatchTargets};
use dynflare_daemon::{DaemonHost, RoundEvent};
use dynflare_messages::clean::Cleaner;
use dynflare_report::event::LogEvent;
use dynflare_report::history::{self, History};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::DaemonStatus;
use dynflare_round_setup as round_setup;
use dynflare_web_pages::page::RecentEvents;
use std::cell::RefCell;
use std::future::poll_fn;
use std::sync::Arc;

/// The parts around the daemon's loop.
pub(super) struct DaemonParts {
    reporter: EventLogger,
    pub(super) watchers: TriggerWatchers,
    triggers: TriggerSender,
    notifications: Notifications,
    history: Option<History>,
    /// The recent events for the status page.
    pub(super) recent_events: Arc<RecentEvents>,
    /// `None` until the first status report exists.
    pub(super) pages: Option<StatusPageListeners>,
}

impl DaemonParts {
    /// Starts all parts except the status pages.
    pub(super) fn start(
        settings: &Settings,
        reporter: EventLogger,
        triggers: TriggerSender,
    ) -> Self {
        let recent_events = Arc::new(RecentEvents::new(settings.state_dir.value.clone()));
        let mut watchers = TriggerWatchers::start(targets_to_watch(settings), triggers.clone());
        watchers.watch_records(settings);

        Self {
            reporter,
            watchers,
            triggers,
            notifications: Notifications::new(settings, &round_setup::network(settings)),
            history: settings.state_dir.value.as_deref().map(History::open),
            recent_events,
            pages: None,
        }
    }

    pub(super) fn log_notice(&self, text: String, cleaner: &Cleaner) {
        self.reporter.event(&LogEvent::Notice(text), cleaner);
    }

    /// Reports that the configuration is valid again, if an earlier process has reported an error
    /// and ended before the correction.
    pub(super) fn report_corrected_config(&mut self, settings: &Settings, cleaner: &Cleaner) {
        if settings.state_dir.value.as_deref().is_some_and(history::ends_with_invalid_config) {
            let event =
                HistoryEvent::new(dynflare_engine::now(), None, HistoryEventDetails::ConfigRight);
            self.reporter.event(&LogEvent::Incident(Box::new(event.clone())), cleaner);
            self.publish_events(&[event], cleaner);
        }
    }

    /// Stops all parts gracefully.
    pub(super) async fn stop(self) {
        // Unsubscribing from the router and delivering notifications run in parallel, to end the
        // process quickly.
        tokio::join!(self.watchers.stop(), self.notifications.stop());
    }
}

impl DaemonHost for DaemonParts {
    fn log_events(&self, events: &[LogEvent], cleaner: &Cleaner) {
        self.reporter.events(events, cleaner);
    }

    fn publish_events(&mut self, events: &[HistoryEvent], cleaner: &Cleaner) {
        if let Some(warning) = self.history.as_mut().and_then(|history| history.extend(events)) {
            self.log_notice(warning.to_string(), cleaner);
        }
        for event in events {
            self.recent_events.add(event);
        }
        self.notifications.notify(events);
    }

    fn note_known_addresses(&mut self, settings: &Settings, state: &SavedState) {
        self.notifications.note_known_addresses(settings, state);
    }

    fn note_results(&mut self, status: &DaemonStatus) {
        self.notifications.note_check(status);
    }

    fn reconfigure(&mut self, settings: &Settings) {
        self.watchers.reconfigure(targets_to_watch(settings));
        self.watchers.watch_records(settings);
        self.notifications.reconfigure(settings);
        if let Some(pages) = &mut self.pages {
            pages.reconfigure(settings);
        }
    }

    fn notify_round(&mut self, event: &RoundEvent) {
        match event {
            RoundEvent::Began => self.notifications.round_began(),
            RoundEvent::Ended(status) => self.notifications.round_ended(status),
            RoundEvent::EndedOnStandby(status) => self.notifications.repeat_alarms(status),
        }
    }

    fn next_report(&self) -> Option<Timestamp> {
        self.notifications.next_report()
    }

    fn is_changing_config(&self) -> bool {
        self.pages.as_ref().is_some_and(StatusPageListeners::has_running_task)
    }

    /// Adds the results of notifications, and the problems of the pages.
    fn complete_status(&mut self, status: &mut DaemonStatus) {
        status.counters.notifications = self.notifications.delivery_counts();
        status.problems.extend(self.notifications.warnings());
        if let Some(pages) = &self.pages {
            status.problems.extend(pages.problems());
        }
    }
}

/// Logs and shows the notification targets that cannot be reached. Never completes.
pub(super) async fn follow_deliveries(parts: &RefCell<DaemonParts>) {
    loop {
        let report = poll_fn(|context| parts.borrow_mut().notifications.poll_report(context)).await;
        let mut parts = parts.borrow_mut();

        if let Some(text) = parts.notifications.log_line(&report) {
            // The text contains no secrets.
            parts.log_notice(text, &Cleaner::default());
        }
        if parts.notifications.note_result(&report) {
            // If the queue is full, the loop publishes a status anyway.
            parts.triggers.try_send(Trigger::HostStatus).ok();
        }
    }
}

/// What the triggers watch with this configuration.
fn targets_to_watch(settings: &Settings) -> WatchTargets {
    WatchTargets {
        network: round_setup::network(settings),
        files: settings.files(),
        router: settings.router_events.value,
    }
}
