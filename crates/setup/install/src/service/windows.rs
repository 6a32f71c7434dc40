//! `dynflare service` on Windows.
//!
//! The service runs a copy of the binary under the virtual account `NT SERVICE\dynflare`, which has
//! no password and no administrator rights. [`folders`] decides what that account may use.

pub(super) mod created_files;
mod folders;
mod install;
mod log;
mod manager;
pub(super) mod tasks;
mod uninstall;

use crate::service::report::ServiceState;
use crate::service::{ConfigChanger, ServiceCommand};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::Invocation;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::reader_files;
use dynflare_config::{Environment, SERVICE_STATE_DIR, is_root};
use dynflare_messages::problem::Problem;
use dynflare_net::error::os_error_text;
use dynflare_net::system::windows::service;
use std::io;
use std::path::Path;

/// Where Windows keeps the task of `dynflare generate windows`.
const SCHEDULED_TASK: &str = r"C:\Windows\System32\Tasks\Dynflare";

/// Runs the command. All but `status` need an administrator.
pub(super) fn run(
    command: &ServiceCommand,
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
    change_config: ConfigChanger<'_>,
) -> Exit {
    let fail = |problem: Problem| output.fail(&problem, Exit::Failed);
    if *command != ServiceCommand::Status && !is_root() {
        return fail(Problem::error("only an administrator can do this").with_hint(
            "open a terminal with \"Run as administrator\", and repeat the command there",
        ));
    }

    let state_dir = Path::new(SERVICE_STATE_DIR);
    match command {
        ServiceCommand::Install { yes, from_setup, .. } => {
            if let Err(problem) = check_can_install(environment) {
                return fail(problem.with_line("nothing was changed"));
            }

            let installed = change_config(*yes).and_then(|change| {
                let report = install::run(change.draft.as_ref(), invocation, output)?;
                reader_files::use_service(environment);
                let exit = report.print_with_records(change, state_dir, invocation, output);
                Ok(if *from_setup { Exit::Success } else { exit })
            });
            installed.unwrap_or_else(|exit| exit)
        }
        ServiceCommand::Uninstall { purge } => {
            uninstall::run(*purge, invocation, output).unwrap_or_else(fail)
        }
        ServiceCommand::Status => {
            let state = ServiceState {
                is_installed: service::is_installed(),
                is_running: service::is_running(),
                is_restarting: false,
                is_enabled: Some(manager::starts_with_system()),
            };
            state.print(state_dir, output)
        }
        ServiceCommand::Logs { follow } => log::show(*follow, output),
        ServiceCommand::Upgrade | ServiceCommand::Repair => fail(
            Problem::error("this command is only for the units and packages of Linux")
                .with_hint("run `sudo dynflare service install`"),
        ),
    }
}

/// Whether the task of `dynflare generate windows` is installed.
pub(super) fn has_scheduled_task() -> bool {
    Path::new(SCHEDULED_TASK).exists()
}

/// Fails if the service could not be installed safely. Nothing may read its configuration before.
fn check_can_install(environment: &Environment) -> Result<(), Problem> {
    let refusal = Problem::error("cannot install the service");
    if has_scheduled_task() {
        return Err(refusal
            .with_cause("the scheduled task `Dynflare` would update the same records")
            .with_hint("run `schtasks /End /TN Dynflare`, then `schtasks /Delete /TN Dynflare`"));
    }

    let data_dir = environment.get("ProgramData").or_else(|| environment.get("PROGRAMDATA"));
    if let Some(data_dir) = data_dir.filter(|path| !path.eq_ignore_ascii_case(r"C:\ProgramData")) {
        return Err(refusal
            .with_cause(format!(r"it needs C:\ProgramData, but this system uses {data_dir}"))
            .with_hint("run `dynflare generate windows`, which creates a scheduled task instead"));
    }

    folders::check_owners().map_err(|error| refusal.with_cause(os_error_text(&error)))
}

/// Adds the path to an error of the system.
fn at_path(path: &Path) -> impl Fn(io::Error) -> io::Error {
    move |error| {
        let text = format!("cannot change {}: {}", path.display(), os_error_text(&error));
        io::Error::new(error.kind(), text)
    }
}
