//! What the commands of `dynflare service` print, which is the same on every system.

use crate::service::ConfigChange;
use crate::service::daemon::{self, with_service_rights};
use crate::service::first_check::FirstCheck;
use dynflare_cli_common::daemon_config::DaemonConfig;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::{Invocation, OutputFormat, StepMode};
use dynflare_cli_common::output::Output;
use dynflare_cli_common::runtime::block_on;
use dynflare_cli_common::state_dirs::StateDirs;
use dynflare_cli_common::status;
use dynflare_config::{Environment, SERVICE_CONFIG, Setting, is_root};
use dynflare_messages::problem::Problem;
use serde_json::json;
use std::path::Path;

/// What an installation has done, or would do.
#[derive(Default)]
pub(super) struct InstallReport {
    pub(super) steps: Vec<String>,
    /// What the user should know.
    pub(super) notes: Vec<String>,
    /// Whether it has done more than to restart a running service.
    pub(super) has_changed: bool,
}

impl InstallReport {
    pub(super) fn print(&self, output: &Output) {
        let Self { steps, notes, .. } = self;
        match output.format {
            OutputFormat::Json => {
                output.json(&json!({ "steps": steps, "notes": notes, "exit": 0 }));
            }
            OutputFormat::Text => {
                for step in steps {
                    output.line(step);
                }
                for note in notes {
                    output.error(&format!("note: {note}"));
                }
            }
        }
    }

    /// Prints the result of `service install`, and the records after the service's first check.
    /// Returns the exit code for that check.
    pub(super) fn print_with_records(
        self,
        change: ConfigChange,
        state_dir: &Path,
        invocation: &Invocation,
        output: &Output,
    ) -> Exit {
        let is_applied = invocation.steps == StepMode::Apply;
        let mut steps = self.steps;
        if output.detail.is_brief() && output.format == OutputFormat::Text && is_applied {
            steps =
                vec![format!("the service uses {SERVICE_CONFIG}, and also starts with the system")];
        }
        let report = Self {
            has_changed: self.has_changed || is_applied && change.has_changed_files,
            steps: [change.steps, steps].concat(),
            notes: [change.notes, self.notes].concat(),
        };

        if output.format == OutputFormat::Json {
            let check =
                if is_applied { FirstCheck::wait(state_dir) } else { FirstCheck::default() };
            output.json(&json!({
                "steps": report.steps,
                "notes": report.notes,
                "changed": report.has_changed || check.has_changed_records(),
                "records": check.records(),
                "exit": check.exit().code(),
            }));
            return check.exit();
        }

        report.print(output);
        if !is_applied {
            output.line("nothing was changed");
            return Exit::Success;
        }

        // The status shows whether the check is still in progress, or the daemon has ended again.
        let exit = FirstCheck::wait(state_dir).exit();
        show_records(state_dir, output);
        if exit != Exit::Success {
            output.problem(&Problem::error(
                "the service is installed and running, but cannot update all records",
            ));
        }
        exit
    }
}

/// What the init system knows about the service.
#[derive(Clone, Copy)]
pub(super) struct ServiceState {
    pub(super) is_installed: bool,
    pub(super) is_running: bool,
    /// Whether it has ended, and the init system waits before the next start.
    pub(super) is_restarting: bool,
    /// Whether it starts with the system, if that is known.
    pub(super) is_enabled: Option<bool>,
}

impl ServiceState {
    /// Prints the result of `service status`.
    pub(super) fn print(self, state_dir: &Path, output: &Output) -> Exit {
        let Self { is_installed, is_running, is_restarting, is_enabled } = self;
        let exit = Exit::success_if(is_running);
        if output.format == OutputFormat::Json {
            output.json(&json!({
                "running": is_running, "starts_with_system": is_enabled, "exit": exit.code()
            }));
            return exit;
        }

        let start = match is_enabled {
            _ if is_restarting => ", because it has ended, but will be restarted soon",
            Some(true) if !is_running => ", but will start with the system",
            Some(true) => ", and starts with the system",
            Some(false) => ", and does not start with the system",
            None => "",
        };
        let state = if is_running { "running" } else { "not running" };
        output.line(&format!("the service is {state}{start}"));

        if !is_running {
            let hint = if is_installed {
                "`sudo dynflare service logs` may show the reason"
            } else {
                "to install it, run `sudo dynflare service install`"
            };
            output.hint(hint);
        } else if is_root() {
            show_records(state_dir, output);
        } else {
            output.hint("for the status of the records, run `sudo dynflare service status`");
        }
        exit
    }
}

/// Prints the status of the daemon.
fn show_records(state_dir: &Path, output: &Output) {
    let show = |environment: &Environment| {
        let state_dirs =
            StateDirs::of(&Setting::from_default(Some(daemon::state_dir(state_dir, environment))));
        let arguments = daemon::service_arguments();

        let daemon_config = DaemonConfig::find(environment, &arguments);
        block_on(
            output.format,
            status::run(
                &status::Args::default(),
                &state_dirs,
                daemon_config,
                &arguments,
                environment,
                output,
            ),
        )
    };
    if let Err(problem) = with_service_rights(show) {
        output.problem(&problem);
    }
}

/// Prints the result of `service uninstall`.
pub(super) fn print_removal(steps: &[String], notes: &[String], output: &Output) -> Exit {
    match output.format {
        OutputFormat::Json => output.json(&json!({ "steps": steps, "notes": notes, "exit": 0 })),
        OutputFormat::Text => {
            for line in steps.iter().chain(notes) {
                output.line(line);
            }
        }
    }
    Exit::Success
}
