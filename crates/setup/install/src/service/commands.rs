//! Runs the commands with the init system of this system.

use crate::generate::absolute_path;
use crate::service::configuration::{self, with_service_rights};
use crate::service::init_system::{InitSystem, succeeds, wait_until};
use crate::service::install::{self, InstallReport, StartPolicy};
use crate::service::{
    ConfigChange, ConfigChanger, ServiceCommand, files, sudo_marker, systemd, uninstall, upgrade,
};
use dynflare_command::daemon_config::DaemonConfig;
use dynflare_command::exit::Exit;
use dynflare_command::options::{Invocation, OutputFormat, StepMode};
use dynflare_command::output::Output;
use dynflare_command::privileges::sandbox::is_root;
use dynflare_command::reader_files;
use dynflare_command::runtime::block_on;
use dynflare_command::state_dirs::StateDirs;
use dynflare_command::{privileges::service_secrets, status};
use dynflare_config::{Environment, SERVICE_CONFIG, Setting, is_service_restarting};
use dynflare_messages::problem::Problem;
use dynflare_messages::shell;
use serde_json::json;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// How long to wait for the first check after the start. A check may take longer if a provider is
/// slow.
const FIRST_CHECK_TIMEOUT: Duration = Duration::from_secs(30);

/// Runs the command. Changes need root.
pub(super) fn run(
    init_system: &'static InitSystem,
    command: &ServiceCommand,
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
    change_config: ConfigChanger<'_>,
) -> Exit {
    // The command in the next error has no `--config`, so this comes first.
    if matches!(command, ServiceCommand::Uninstall { purge: true })
        && let Err(problem) = uninstall::check_chosen_config(invocation, environment)
    {
        return output.fail(&problem, Exit::Usage);
    }

    let is_reading = matches!(command, ServiceCommand::Status | ServiceCommand::Logs { .. });
    if !is_reading && invocation.steps == StepMode::Apply && !is_root() {
        let command = sudo_command(command, invocation, environment);
        return output.fail(
            &Problem::error(format!("only root can do this; run `{command}`")),
            Exit::Failed,
        );
    }

    match command {
        ServiceCommand::Install { yes, .. } => {
            match install(init_system, || change_config(*yes), invocation, environment, output) {
                Ok(()) => Exit::Success,
                Err(exit) => exit,
            }
        }
        ServiceCommand::Refresh => upgrade::start_in_own_unit(),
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

/// The error is the exit code after a reported failure.
fn install(
    init_system: &'static InitSystem,
    change_config: impl FnOnce() -> Result<ConfigChange, Exit>,
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
) -> Result<(), Exit> {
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

    let mut steps = installed.steps;
    if output.detail.is_brief()
        && output.format == OutputFormat::Text
        && invocation.steps == StepMode::Apply
    {
        steps = vec![format!("the service uses {SERVICE_CONFIG}, and also starts with the system")];
    }
    let report = InstallReport {
        steps: [change.steps, steps].concat(),
        notes: [change.notes, installed.notes].concat(),
    };
    report.print(output);

    match (output.format, invocation.steps) {
        (OutputFormat::Json, _) => {}
        (OutputFormat::Text, StepMode::Show) => output.line("nothing was changed"),
        (OutputFormat::Text, StepMode::Apply) => {
            // The status shows whether the check is still in progress, or the daemon has ended
            // again.
            wait_until(FIRST_CHECK_TIMEOUT, || {
                configuration::daemon_status(init_system)
                    .is_none_or(|status| has_first_result(&status))
            });
            show_records(init_system, output);
        }
    }
    Ok(())
}

/// Whether the first check has ended. A slow provider answers after that.
fn has_first_result(status: &serde_json::Value) -> bool {
    let mut records = status["records"].as_array().into_iter().flatten();
    !status["round"].is_null() && records.all(|record| record["unanswered"].is_null())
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

/// `sudo … service install` with the same arguments. Variables are named, but their values are not
/// shown.
fn sudo_install_command(invocation: &Invocation, environment: &Environment) -> String {
    let mut words = vec!["sudo".to_owned()];
    let variables = environment.setting_variables();
    if !variables.is_empty() {
        words.push(format!("--preserve-env={}", variables.join(",")));
    }
    words.push("dynflare service install".to_owned());

    let arguments = &invocation.arguments;
    words.extend(arguments.words().iter().map(|word| shell::quote(word)));
    if arguments.has_credentials() {
        words.push("--cloudflare-api-token …".to_owned());
    }
    if let Some(path) = arguments.file() {
        words.push(format!("--config {}", shell::quote_path(&absolute_path(path))));
    }
    words.join(" ")
}

/// Prints the status of the daemon.
fn show_records(init_system: &InitSystem, output: &Output) {
    let show = |environment: &Environment| {
        let state_dirs = StateDirs::of(&Setting::from_default(Some(configuration::state_dir(
            init_system,
            environment,
        ))));
        let arguments = configuration::service_arguments();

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

fn show_status(init_system: &InitSystem, output: &Output) -> Exit {
    let is_started = succeeds(init_system.is_running);
    let is_running = is_started && !is_service_restarting();
    let is_enabled = init_system.is_enabled.map(succeeds);
    let exit = Exit::success_if(is_running);
    if output.format == OutputFormat::Json {
        output.json(&json!({
            "running": is_running, "starts_with_system": is_enabled, "exit": exit.code()
        }));
        return exit;
    }

    let start = match is_enabled {
        _ if is_started && !is_running => ", because it has ended, but will be restarted soon",
        Some(true) if !is_running => ", but will start with the system",
        Some(true) => ", and starts with the system",
        Some(false) => ", and does not start with the system",
        None => "",
    };
    let state = if is_running { "running" } else { "not running" };
    output.line(&format!("the service is {state}{start}"));

    if !is_running {
        let hint = if is_enabled == Some(true) || Path::new(init_system.definition_path).exists() {
            "`sudo dynflare service logs` may show the reason"
        } else {
            "to install it, run `sudo dynflare service install`"
        };
        output.hint(hint);
    } else if is_root() {
        show_records(init_system, output);
    } else {
        output.hint("for the status of the records, run `sudo dynflare service status`");
    }
    exit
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
