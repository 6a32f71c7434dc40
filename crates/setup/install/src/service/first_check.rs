//! The result of the service's first update check, for which `service install` waits.
//!
//! A playbook copies a configuration with a wrong token. The service starts with it, so only this
//! check shows that nothing is updated.

use crate::service::daemon::{daemon_status, wait_until};
use dynflare_cli_common::exit::Exit;
use dynflare_core::fault::FaultClass;
use serde_json::Value;
use std::path::Path;
use std::time::Duration;

/// How long to wait after the start. A check may take longer if a provider is slow.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The status of the daemon. It is `null` if the daemon does not answer.
#[derive(Default)]
pub(super) struct FirstCheck(Value);

impl FirstCheck {
    /// Waits until the check has ended, or the daemon has.
    pub(super) fn wait(state_dir: &Path) -> Self {
        let mut check = Self::default();
        wait_until(TIMEOUT, || {
            check = Self(daemon_status(state_dir).unwrap_or_default());
            check.0.is_null() || check.has_ended()
        });
        check
    }

    /// The records, as `dynflare status --json` shows them.
    pub(super) fn records(&self) -> &[Value] {
        self.0["records"].as_array().map_or(&[], Vec::as_slice)
    }

    pub(super) fn has_changed_records(&self) -> bool {
        self.0["counters"]["changes"].as_u64().is_some_and(|changes| changes > 0)
    }

    /// A failure only counts if the user must act. The service gets over an outage by itself.
    pub(super) fn exit(&self) -> Exit {
        let has_state = |state: &str| self.records().iter().any(|record| record["state"] == state);
        let has_occurred = |class: &FaultClass| {
            self.0["counters"]["failures"][class.as_str()].as_u64().is_some_and(|count| count > 0)
        };
        let mut occurred = FaultClass::ALL.into_iter().filter(has_occurred);
        let has_lasting_fault = occurred.any(|class| !class.policy().is_temporary());

        let has_failed = has_state("refused") || has_state("failed") && has_lasting_fault;
        Exit::success_if(!has_failed)
    }

    /// A slow provider answers after the end of the round.
    fn has_ended(&self) -> bool {
        let is_answered = |record: &Value| record["unanswered"].is_null();
        !self.0["round"].is_null() && self.records().iter().all(is_answered)
    }
}
