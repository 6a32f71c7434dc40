//! Finds the problems of the daemon that do not concern a single record, and notifies the user of
//! failures.

use crate::discovery::{quote_labels, silent_platform};
use crate::run::{BackgroundOutcome, Daemon};
use crate::trigger::TriggerKind;
use dynflare_check::{platforms, problem_ends};
use dynflare_config::Installation;
use dynflare_core::Timestamp;
use dynflare_core::failure::problem::ProblemKey;
use dynflare_net::text::quantity::pluralize;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails, ProblemEnd};
use dynflare_report::status::DaemonProblem;
use std::time::Duration;

/// How long a platform may be silent before the user is notified. A restart takes less time.
const NOTIFICATION_DELAY: Duration = Duration::from_secs(30);

/// The time in which a platform does not answer.
#[derive(Clone, Copy, Debug)]
pub(super) struct PlatformOutage {
    since: Timestamp,
    is_reported: bool,
}

impl Daemon {
    /// The current problems.
    pub(super) fn problems(&self) -> Vec<DaemonProblem> {
        let restart_hint = Installation::current().restart_hint();
        let mut problems = self.silent_platforms();
        problems.extend(self.settings.has_lost_config().then(DaemonProblem::lost_config));
        if let Some(reason) = &self.settings.restart_reason {
            let title = "a part of the configuration is not active";
            problems.push(DaemonProblem::new(title, reason, Some(restart_hint)));
        }
        if let Some(cause) = self.state.failure() {
            let hint = format!(
                "check the disk and the state directory; if the directory was deleted, \
                 {restart_hint}"
            );
            problems.push(DaemonProblem::new("the state file cannot be saved", cause, Some(&hint)));
        }
        problems.extend(self.refused_app_names());

        let saved = self.recorder.daemon.open_problems.iter();
        let saved = saved.filter_map(|one| DaemonProblem::of_saved(&one.key, &one.problem));
        problems.extend(saved.filter(DaemonProblem::is_about_unlisted));
        problems
    }

    /// One warning for all names that get no records. They have no row in the status.
    fn refused_app_names(&self) -> Option<DaemonProblem> {
        let refused = &self.settings.refused_app_names;
        let cause = quote_labels(refused.first()?, &self.cleaner);

        let title =
            format!("cannot update {} found in your apps", pluralize(refused.len(), "hostname"));
        let hint = "correct the app's hostname or label; `dynflare plan` shows all errors";
        Some(DaemonProblem { is_warning: true, ..DaemonProblem::new(title, cause, Some(hint)) })
    }

    /// A problem for each platform that does not answer.
    fn silent_platforms(&self) -> Vec<DaemonProblem> {
        let states = self.dependencies.watcher_states.borrow();
        let problem = |platform| {
            let reason = states.get(&TriggerKind::of_platform(platform))?.as_ref().err()?;
            Some(silent_platform(platform, &self.cleaner.clean(reason)))
        };
        self.settings.platforms().iter().filter_map(problem).collect()
    }

    /// Logs the platforms that the last status did not have as silent, and notes that an outage has
    /// begun or ended.
    pub(super) fn note_platform_outage(&mut self) {
        let (silent, known) = (self.silent_platforms(), &self.recorder.daemon.problems);
        for problem in
            silent.iter().filter(|problem| known.iter().all(|other| other.title != problem.title))
        {
            self.log_notice(format!(
                "{}; {}",
                problem.sentence(),
                problem.hint.as_deref().unwrap_or_default()
            ));
        }

        let now = self.clock.now().wall;
        self.save_platform_problem(&silent, now);
        match (silent.is_empty(), self.platform_outage) {
            (false, None) => {
                self.platform_outage = Some(PlatformOutage { since: now, is_reported: false });
                self.background.spawn(async move {
                    tokio::time::sleep(NOTIFICATION_DELAY).await;
                    BackgroundOutcome::OutageHasLasted { since: now }
                });
            }
            (true, Some(PlatformOutage { since, is_reported })) => {
                self.platform_outage = None;
                if is_reported {
                    self.publish_events(&[HistoryEvent::new(
                        now,
                        None,
                        HistoryEventDetails::Recovered { since, skipped: false, left_alone: false },
                    )]);
                }
            }
            (false, Some(_)) | (true, None) => {}
        }
    }

    /// The saved problem outlasts a restart, until each platform has answered.
    fn save_platform_problem(&self, silent: &[DaemonProblem], now: Timestamp) {
        let is_open = self.state.lock().problems().get(&ProblemKey::Discovery).is_some();
        if silent.is_empty() && (!is_open || !self.has_asked_platforms()) {
            return;
        }

        if !self.settings.platforms().is_empty() {
            platforms::note_silent(silent, &mut self.state.lock(), now);
        } else if self.platform_outage.is_some() {
            platforms::note_disabled(&mut self.state.lock(), now);
        } else {
            // The problem belongs to another job.
            return;
        }

        if silent.is_empty() {
            self.publish_ended_problems(now);
        }
    }

    /// Writes the problems that are over to the history, and then saves the state.
    pub(super) fn publish_ended_problems(&self, now: Timestamp) {
        let events = problem_ends::take_events(&mut self.state.lock(), now);
        self.publish_events(&events);
        self.save_state_if_changed();
    }

    /// Ends the incident of a reported outage in the history, because the next process starts its
    /// own.
    pub(super) fn end_platform_outage_at_stop(&self) {
        if let Some(PlatformOutage { since, is_reported: true }) = self.platform_outage {
            let details = HistoryEventDetails::Ended { since, reason: ProblemEnd::Stopped };
            self.publish_events(&[HistoryEvent::new(self.clock.now().wall, None, details)]);
        }
    }

    /// Notifies the user if the outage that began at this time has not ended.
    pub(super) fn report_platform_outage(&mut self, since: Timestamp) {
        let outage = self
            .platform_outage
            .as_mut()
            .filter(|outage| outage.since == since && !outage.is_reported);
        let Some(outage) = outage else { return };
        outage.is_reported = true;
        platforms::note_reported(&mut self.state.lock());
        self.save_state_if_changed();

        let now = self.clock.now().wall;
        let event = |problem: DaemonProblem| {
            let details = HistoryEventDetails::Failing {
                times: 1,
                since,
                cause: problem.sentence(),
                hint: problem.hint,
            };
            HistoryEvent { key: problem.key, ..HistoryEvent::new(now, None, details) }
        };
        let events: Vec<HistoryEvent> = self.silent_platforms().into_iter().map(event).collect();
        self.publish_events(&events);
    }
}
