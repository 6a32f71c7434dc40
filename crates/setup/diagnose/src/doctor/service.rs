//! Checks of the running daemon and of the installed service.

use crate::findings::Finding;
use crate::findings::FindingSubject::{Configuration, OtherClients, Service};
use dynflare_cli_common::daemon_config::DaemonConfig;
use dynflare_cli_common::machine_report::MachineReport;
use dynflare_cli_common::state_dirs::StateDirs;
use dynflare_cli_common::status;
use dynflare_cli_common::taken_ports::TakenPorts;
use dynflare_config::Settings;
use dynflare_messages::problem::{Problem, ProblemLevel};

/// Adds the daemon's problems that are not among the findings yet, or that the service does not
/// answer. Without either, Dynflare probably runs from cron, so the `cron_warnings` apply.
pub(super) async fn add_daemon_problems(
    findings: &mut Vec<Finding>,
    folders: &StateDirs,
    cron_warnings: Vec<Problem>,
) {
    let Some(daemon) = status::of_daemon(folders).await else {
        if folders.have_installed_service() {
            findings.push(
                Finding::error(Service, status::silent_service())
                    .hint(status::STOPPED_SERVICE_HINT),
            );
        } else {
            findings.extend(cron_warnings.into_iter().map(cron_note));
        }
        return;
    };

    for problem in daemon.problems {
        let level = if problem.is_failure { ProblemLevel::Error } else { ProblemLevel::Warning };
        let finding = Finding::new(level, Service, problem.sentence()).optional_hint(problem.hint);

        if findings.iter().all(|known| known.message() != finding.message()) {
            findings.push(finding);
        }
    }
}

/// The user's own cron job may run less often than the generated one, so this is only a note.
fn cron_note(warning: Problem) -> Finding {
    Finding::prominent_note(Configuration, warning.title).optional_hint(warning.explanation.hint)
}

/// The finding if the daemon does not use the configuration that was checked.
pub(super) fn judge_daemon_config(daemon_config: &DaemonConfig) -> Option<Finding> {
    let (message, hint) = daemon_config.problem()?;
    if daemon_config.needs_restart() {
        return None;
    }

    let level = match daemon_config {
        DaemonConfig::Rejected { .. } => ProblemLevel::Error,
        DaemonConfig::Outdated => ProblemLevel::Warning,
        // The user may have chosen this.
        _ => ProblemLevel::Note,
    };
    Some(Finding::new(level, Service, message).hint(hint))
}

/// Warns about the parts of the service that belong to an earlier version.
pub(super) fn check_version(machine: &MachineReport) -> Vec<Finding> {
    let mut findings = Vec::new();
    if machine.runs_replaced_program {
        let message =
            "the Dynflare binary was replaced, but the service still runs the previous one";
        findings
            .push(Finding::warning(Service, message).hint("run `sudo dynflare service install`"));
    }

    #[cfg(unix)]
    if let Some(problem) = dynflare_cli_common::obsolete_units::warning() {
        findings.push(Finding { subject: Service, problem, is_prominent: false });
    }
    findings
}

/// Notes that the service has its configuration although it does not need to write it.
#[cfg(unix)]
pub(super) fn check_handover() -> Option<Finding> {
    let message = "the user `dynflare` has been given the configuration although the web UI is \
                   off, so root does not trust these files";
    Some(Finding::note(Service, message).hint(dynflare_config::needless_handover_steps()?))
}

/// Warns about the instances that run next to the service.
pub(super) fn add_other_instances(findings: &mut Vec<Finding>, machine: &MachineReport) {
    for other in &machine.other_instances {
        // The finding "no sign of another client" would contradict the warning.
        findings.retain(|finding| {
            finding.subject != OtherClients || finding.problem.level != ProblemLevel::Ok
        });
        findings.push(Finding::warning(OtherClients, other.message()).hint(other.hint()));
    }
}

/// Warns about ports of `dynflare serve` that another program has taken.
pub(super) fn check_server_ports(settings: &Settings) -> Vec<Finding> {
    let Some(serve) = &settings.serve else { return Vec::new() };

    let mut taken = TakenPorts::find(&serve.listen_addresses());
    // An unknown program is most likely the server itself.
    taken.retain(|ports| ports.program.is_some());

    let finding = |problem| Finding { subject: Service, problem, is_prominent: false };
    taken.iter().map(TakenPorts::warning).map(finding).collect()
}
