//! A single run next to replicas that share a Kubernetes lease. The run does not use the lease, so
//! only the daemon can pass its changes on. Without the setting `lease`, nothing here has an effect.

use crate::cli::update::{RoundCommand, note};
use dynflare_config::Settings;
use dynflare_engine::config_lock::ConfigLock;
use dynflare_report::event::{OutcomeSeverity, RecordEvent};

/// Waits for the daemon's current update. That can wait for the API server for seconds, and would
/// then replace a newer update of this run.
pub(super) async fn wait_for_daemon(settings: &Settings, command: RoundCommand) {
    if settings.general.lease.value.is_some() && command == RoundCommand::Update {
        ConfigLock::if_used(settings.state_dir.value.as_deref()).await.ok();
    }
}

/// Whether there are replicas, and this run has changed a record.
pub(super) fn have_missed_change(settings: &Settings, records: &[RecordEvent]) -> bool {
    settings.general.lease.value.is_some()
        && records.iter().any(|record| record.outcome.severity() == OutcomeSeverity::Updated)
}

/// Tells the user that the replicas may not learn of a change.
pub(super) fn note_about_change(settings: &Settings, records: &[RecordEvent]) -> Option<String> {
    let text = "`update` does not use the lease; the other replicas only learn of this change if \
                it ran in the pod that `dynflare status` names as the writer";
    have_missed_change(settings, records).then(|| note(text))
}
