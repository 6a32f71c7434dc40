//! Runs the commands with the init system of this system.

use crate::generate::absolute_path;
use crate::service::init_system::{InitSystem, succeeds};
use crate::service::install::{self, StartPolicy};
use crate::service::report::ServiceState;
use crate::service::{
    ConfigChange, ConfigChanger, ServiceCommand, files, sudo_marker, systemd, uninstall, upgrade,
};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::{Invocation, StepMode};
use dynflare_cli_common::output::Output;
use dynflare_cli_common::privileges::sandbox::is_root;
use dynflare_cli_common::privileges::service_secrets;
use dynflare_cli_common::reader_files;
use dynflare_config::{Environment, is_service_restarting};
use dynflare_messages::problem::Problem;
use dynflare_messages::shell;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

/// Runs the command. Changes need root.
pub(super) fn run(
    init_system: &'static InitSystem,
    command: &ServiceCommand,
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
    change_config: ConfigChanger<'_>,
) -> Exit {
    let is_reading = matches!(command, ServiceCommand::Status | ServiceCommand::Logs { .. });
    if !is_reading && invocation.steps == StepMode::Apply && !is_root() {
        let line = sudo_command(command, invocation, environment);
        let mut problem = Problem::error(format!("only root can do this; run `{line}`"));
        let has_secrets =
            !environment.secret_variables().is_empty() || invocation.arguments.has_credentials();
        if has_secrets && matches!(command, ServiceCommand::Install { .. }) {
            problem = problem.with_hint(
                "replace PATH with a file that contains the secret, because `sudo` would write the \
                 secret itself to the system log",
            );
        }
        return output.fail(&problem, Exit::Failed);
    }

    match command {
        ServiceCommand::Install { yes, from_setup, .. } => {
            match install(init_system, || change_config(*yes), invocation, environment, output) {
                Ok(_) if *from_setup => Exit::Success,
                Ok(exit) | Err(exit) => exit,
            }
        }
        ServiceCommand::Repair => {
            let _lock = files::lock_for_repair();
            service_secrets::repair();
            Exit::Success
        }
        ServiceCommand::Upgrade => match upgrade::run(init_system, invocation, output) {
            Ok(report) => {
                report.print(output);
                Exit::Success
            }
            Err(exit) => exit,
        },
        ServiceCommand::Uninstall { purge } => {
            uninstall::run(init_system, *purge, invocation, environment, output)
                .unwrap_or_else(|problem| output.fail(&problem, Exit::Failed))
        }
        ServiceCommand::Status => show_status(init_system, output),
        ServiceCommand::Logs { follow } => show_log(init_system, *follow, output),
    }
}

/// Returns the exit code for the first check. The error is the one after a failed installation.
fn install(
    init_system: &'static InitSystem,
    change_config: impl FnOnce() -> Result<ConfigChange, Exit>,
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
) -> Result<Exit, Exit> {
    // A restored configuration can only be checked by the user that may have written it.
    if invocation.steps == StepMode::Apply
        && dynflare_config::is_handed_over()
        && let Err(cause) = systemd::create_user()
    {
        let problem = Problem::error("cannot create the user of the service")
            .with_cause(cause)
            .with_hint("create a system user `dynflare` with a group of the same name");
        return Err(output.fail(&problem, Exit::Failed));
    }

    let change = change_config()?;
    let marker = sudo_marker::find(init_system, environment);
    let draft = change.draft.as_ref();
    let installed =
        install::run(init_system, draft, StartPolicy::Enable, marker, invocation, output)?;
    reader_files::use_service(environment);

    Ok(installed.print_with_records(change, init_system.state_dir(), invocation, output))
}

/// The same command with `sudo`.
fn sudo_command(
    command: &ServiceCommand,
    invocation: &Invocation,
    environment: &Environment,
) -> String {
    match command {
        ServiceCommand::Install { .. } => sudo_install_command(invocation, environment),
        ServiceCommand::Uninstall { purge: true } => {
            "sudo dynflare service uninstall --purge".to_owned()
        }
        ServiceCommand::Uninstall { purge: false } => "sudo dynflare service uninstall".to_owned(),
        _ => "sudo dynflare service install".to_owned(),
    }
}

/// `sudo … service install` with the same arguments. `sudo` logs the values of the variables that it
/// passes on, so a file takes the place of each secret.
fn sudo_install_command(invocation: &Invocation, environment: &Environment) -> String {
    let mut secrets = environment.secret_variables();
    let mut variables = environment.setting_variables();
    // The service does not use the proxy's variable, which can contain a password.
    variables.retain(|name| !secrets.contains(name) && *name != "DYNFLARE_PROXY");
    if invocation.arguments.has_credentials() && secrets.is_empty() {
        secrets.push("CLOUDFLARE_API_TOKEN");
    }

    let mut words = vec!["sudo".to_owned()];
    if !variables.is_empty() {
        words.push(format!("--preserve-env={}", variables.join(",")));
    }
    words.extend(secrets.iter().map(|name| format!("{name}_FILE=PATH")));
    words.push("dynflare service install".to_owned());

    let arguments = &invocation.arguments;
    words.extend(arguments.words().iter().map(|word| shell::quote(word)));
    if let Some(path) = arguments.file() {
        words.push(format!("--config {}", shell::quote_path(&absolute_path(path))));
    }
    words.join(" ")
}

fn show_status(init_system: &InitSystem, output: &Output) -> Exit {
    let is_started = succeeds(init_system.is_running);
    let is_running = is_started && !is_service_restarting();
    let is_enabled = init_system.is_enabled.map(succeeds);
    let is_installed = is_enabled == Some(true) || Path::new(init_system.definition_path).exists();
    let is_restarting = is_started && !is_running;

    let state = ServiceState { is_installed, is_running, is_restarting, is_enabled };
    state.print(init_system.state_dir(), output)
}

/// Continues as the program that shows the log, so that both end together, also after a signal.
/// Only returns if it cannot be started.
fn show_log(init_system: &InitSystem, follow: bool, output: &Output) -> Exit {
    let (program, arguments) =
        init_system.show_log.split_first().expect("invariant: a command has a first word");
    let follow_argument = follow.then_some(init_system.follow_argument);
    if !is_root() {
        output.hint("if there are no messages, run `sudo dynflare service logs`");
    }

    let error = Command::new(program).args(follow_argument).args(arguments).exec();
    output.fail(&Problem::error(format!("cannot start {program}")).with_cause(error), Exit::Failed)
}
