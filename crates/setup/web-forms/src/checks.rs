//! Waits for the next check of the daemon, so that the page after an action shows its result.

use crate::layout::FormPage;
use dynflare_report::status::{DaemonStatus, RecordState};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::timeout;

/// How long the browser waits. After a slower check, the page updates itself.
const MAX_WAIT: Duration = Duration::from_secs(4);

/// The status of the daemon, and the number of its checks at an earlier time.
pub(super) struct DaemonChecks {
    status: Option<watch::Receiver<Arc<DaemonStatus>>>,
    earlier: u64,
}

impl DaemonChecks {
    pub(super) fn new(page: &FormPage) -> Self {
        let status = page.status.as_ref().map(|data| data.status.clone());

        // A check that is running has started too early.
        let earlier = match &status {
            Some(receiver) => {
                let current = receiver.borrow();
                current.counters.rounds + u64::from(current.in_round)
            }
            None => 0,
        };
        Self { status, earlier }
    }

    /// Whether no later check has ended yet.
    pub(super) fn is_waiting(&self) -> bool {
        self.status.as_ref().is_some_and(|status| status.borrow().counters.rounds <= self.earlier)
    }

    /// Returns whether a later check has ended in time. Without names to update, there is none.
    pub(super) async fn wait_for_next(&self) -> bool {
        let Some(mut status) = self.status.clone() else { return false };
        timeout(MAX_WAIT, status.wait_for(|status| self.has_ended(status))).await.is_ok()
    }

    /// The same after a change of the configuration. A check that has started just before still
    /// used the old one. The daemon starts the next one in the same step in which it loads the new.
    pub(super) async fn wait_for_new_config(self) {
        let Some(mut status) = self.status.clone() else { return };
        let is_checked = |status: &Arc<DaemonStatus>| {
            self.has_ended(status) && !status.in_round && !status.config.files.have_changed()
        };
        timeout(MAX_WAIT, status.wait_for(is_checked)).await.ok();
    }

    fn has_ended(&self, status: &DaemonStatus) -> bool {
        status.counters.rounds > self.earlier
            || status.records.iter().all(|record| record.state == RecordState::Paused)
    }
}
