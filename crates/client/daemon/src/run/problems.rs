//! Finds the problems of the daemon that do not concern a single record, and notifies the user of
//! failures.

use crate::discovery::{quote_labels, silent_platform};
use crate::run::{BackgroundOutcome, Daemon};
use crate::trigger::TriggerKind;
use dynflare_config::Installation;
use dynflare_core::quantity::pluralize;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails, ProblemEnd};
use dynflare_report::status::DaemonProblem;
use std::time::Duration;

/// How long a platform may be silent before the user is notified. A restart takes less time.
const NOTIFICATION_DELAY: Duration = Duration::from_secs(30);

/// The time in which a platform does not answer.
#[derive(Clone, Copy, Debug)]
pub(super) struct PlatformOutage {
    /// In seconds since 1970-01-01 UTC.
    since: u64,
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

    /// Gives a reported outage its end in the history, because the next process will not know it.
    pub(super) fn end_platform_outage_at_stop(&self) {
        if let Some(PlatformOutage { since, is_reported: true }) = self.platform_outage {
            let details = HistoryEventDetails::Ended { since, reason: ProblemEnd::Stopped };
            self.publish_events(&[HistoryEvent::new(self.clock.now().wall, None, details)]);
        }
    }

    /// Notifies the user if the outage that began at this time has not ended.
    pub(super) fn report_platform_outage(&mut self, since: u64) {
        let outage = self
            .platform_outage
            .as_mut()
            .filter(|outage| outage.since == since && !outage.is_reported);
        let Some(outage) = outage else { return };
        outage.is_reported = true;

        let now = self.clock.now().wall;
        let event = |problem: DaemonProblem| {
            let details = HistoryEventDetails::Failing {
                times: 1,
                since,
                cause: problem.sentence(),
                hint: problem.hint,
            };
            HistoryEvent::new(now, None, details)
        };
        let events: Vec<HistoryEvent> = self.silent_platforms().into_iter().map(event).collect();
        self.publish_events(&events);
    }
}
