//! Sends the notifications and pings of a single run.

use crate::cli::notifications::Notifications;
use crate::cli::update::{RoundCommand, SingleRun, note};
use dynflare_check::SingleRunOutcome;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::state_dirs::StateDirs;
use dynflare_cli_common::{progress, status};
use dynflare_config::{RecordSettings, Settings};
use dynflare_engine::state::StateHandle;
use dynflare_net::Network;
use dynflare_report::status::{DaemonProblem, DaemonStatus, FailureImpact};
use dynflare_report::words::join_some;
use std::collections::BTreeSet;
use std::io::{self, IsTerminal};

/// Starts the notifier and reports the start of the round. `None` if the command only shows the
/// changes.
pub(super) async fn start(run: &SingleRun<'_>, notes: &mut Vec<String>) -> Option<Notifications> {
    let SingleRun { settings, setup, state, .. } = run;
    if run.command != RoundCommand::Update {
        return None;
    }
    let mut notifications = Notifications::new(settings, setup.network());
    notifications.note_known_addresses(settings, &state.lock());

    // A success would end the monitor's alarm. A cron line may be the only job that pings.
    if notifications.sends_pings() && io::stderr().is_terminal() {
        let failing = find_other_failures(settings).await;
        if !failing.is_empty() {
            notifications.omit_pings();
            let records = join_some(&failing);
            notes.push(note(format!(
                "no ping is sent to your monitor, because of the failure of {records}"
            )));
        }
    }

    notifications.round_began();
    Some(notifications)
}

/// The failing records among those that the names on the command line leave out.
async fn find_other_failures(settings: &Settings) -> Vec<String> {
    let others: BTreeSet<_> = settings.unselected.iter().map(RecordSettings::identity).collect();
    let Some(folder) = settings.state_dir.value.as_deref().filter(|_| !others.is_empty()) else {
        return Vec::new();
    };

    let status = status::failures(&StateDirs::of(&settings.state_dir), folder, settings).await;
    let failing = status.records.iter().filter(|status| others.contains(&status.record));
    failing.map(|status| status.record.name_and_type()).collect()
}

/// Sends the notifications and pings of an update whose state has been saved, if that is possible.
pub(super) fn notify(
    notifications: &mut Notifications,
    evaluation: SingleRunOutcome,
    platform_failures: Vec<DaemonProblem>,
    state: &StateHandle,
) {
    let SingleRunOutcome { mut events, remembered_events, status, has_urgent_failure, .. } =
        evaluation;
    if state.is_usable() {
        events.extend(remembered_events);
    } else {
        // Earlier runs may have published another address than the one in the file.
        for alarm in events.iter_mut().filter(|event| event.impact.is_some()) {
            alarm.impact = Some(FailureImpact::Unknown);
            alarm.outdated = None;
        }
    }
    notifications.note_check(&status);
    notifications.notify(&events);

    let can_wait = state.is_usable() && !has_urgent_failure && platform_failures.is_empty();
    let status = DaemonStatus { problems: platform_failures, ..status };
    notifications.run_ended(&status, can_wait);
}

/// Waits until the notifications are sent, and prints the targets that could not be reached.
pub(super) async fn finish(
    notifications: Notifications,
    settings: &Settings,
    network: &Network,
    output: &Output,
) {
    let delivery = notifications.finish(settings, network);
    let errors = progress::show_while("sending notifications", output, delivery).await;
    for error in errors {
        output.error(&error);
    }
}
