//! Finds the problems of the daemon that do not concern a single record.

use super::Daemon;
use dynflare_report::status::DaemonProblem;

impl Daemon {
    /// The current problems.
    pub(super) fn problems(&self) -> Vec<DaemonProblem> {
        let restart = self.settings.restart_reason.as_ref().map(|reason| {
            DaemonProblem::new(
                "a part of the configuration is not active",
                reason,
                Some("restart the daemon"),
            )
        });
        let state = self.state.failure().map(|cause| {
            let hint = "check the disk and the state directory; if that was deleted, restart the daemon";
            DaemonProblem::new("the state is not saved", cause, Some(hint))
        });

        restart.into_iter().chain(state).collect()
    }
}
