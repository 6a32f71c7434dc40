//! Runs the commands with the init system of this system.

use super::init_system::{InitSystem, succeeds};
use super::{ServiceCommand, configuration, install, secrets, uninstall};
use crate::generate::absolute_path;
use crate::output_file::is_root;
use crate::terminal::{TerminalSession, until_interrupted};
use dynflare_command::daemon_config::DaemonConfig;
use dynflare_command::exit::Exit;
use dynflare_command::options::{Invocation, OutputFormat, StepMode};
use dynflare_command::output::Output;
use dynflare_command::state_dirs::StateDirs;
use dynflare_command::status;
use dynflare_config::{Environment, Setting};
use dynflare_daemon::status_server::control::{ControlRequest, ask};
use dynflare_report::human::error_text;
use dynflare_report::shell;
use serde_json::json;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// How long to wait for the first check after the start. A check may take longer if a provider is slow.
const FIRST_CHECK_TIMEOUT: Duration = Duration::from_secs(30);

/// Runs the command. Changes need root.
pub(super) async fn run(
    init_system: &'static InitSystem,
    command: &ServiceCommand,
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
) -> Exit {
    let is_reading = matches!(command, ServiceCommand::Status | ServiceCommand::Logs { .. });
    if !is_reading && invocation.steps == StepMode::Apply && !is_root() {
        let command = sudo_command(command, invocation, environment);
        return output.fail(&format!("error: only root can do this; run: {command}"), Exit::Failed);
    }
    match command {
        ServiceCommand::Install { yes, .. } => {
            let terminal = TerminalSession::new(invocation, environment, output);
            let change = until_interrupted(Box::pin(configuration::change(&terminal, *yes))).await;
            terminal.adapters.close().await;
            let change = change.map_err(|error| error.report("the service was not changed", output));
            if let Err(exit) = change.and_then(|change| install::run(init_system, change, invocation, output))
            {
                return exit;
            }
            if invocation.steps == StepMode::Apply && output.format == OutputFormat::Text {
                wait_for_first_check(init_system).await;
                show_records(init_system, output).await;
            }
            Exit::Success
        }
        ServiceCommand::Refresh => secrets::refresh(init_system, output),
        ServiceCommand::Uninstall { purge } => {
            uninstall::run(init_system, *purge, (invocation, environment), output)
        }
        ServiceCommand::Status => show_status(init_system, output).await,
        ServiceCommand::Logs { follow } => show_log(init_system, *follow, output),
    }
}

/// How to call this program with `sudo`, which only searches system directories.
pub(super) fn program() -> String {
    let program = std::env::current_exe().unwrap_or_default();
    let is_in_path =
        ["/usr/bin", "/usr/local/bin"].iter().any(|path| program.parent() == Some(Path::new(path)));
    if is_in_path { "dynflare".to_owned() } else { program.display().to_string() }
}

/// The same command with `sudo`. Variables are named, but their values are not shown.
fn sudo_command(command: &ServiceCommand, invocation: &Invocation, environment: &Environment) -> String {
    let program = shell::quote(&program());
    match command {
        ServiceCommand::Install { .. } => {}
        ServiceCommand::Uninstall { purge: true } => {
            return format!("sudo {program} service uninstall --purge");
        }
        ServiceCommand::Uninstall { purge: false } => return format!("sudo {program} service uninstall"),
        _ => return format!("sudo {program} service install"),
    }
    let variables = environment.setting_variables();
    let arguments = &invocation.arguments;
    let mut words = vec!["sudo".to_owned()];
    words.extend((!variables.is_empty()).then(|| format!("--preserve-env={}", variables.join(","))));
    words.push(format!("{program} service install"));
    words.extend(arguments.words().iter().map(|word| shell::quote(word)));
    words.extend(arguments.has_credentials().then(|| "--cloudflare-api-token …".to_owned()));
    words
        .extend(arguments.file().map(|path| format!("--config {}", shell::quote_path(&absolute_path(path)))));
    words.join(" ")
}

/// The directory with the daemon's control socket.
fn state_dir(init_system: &InitSystem) -> PathBuf {
    init_system.state_dirs.first().map(PathBuf::from).unwrap_or_default()
}

async fn wait_for_first_check(init_system: &InitSystem) {
    let directory = state_dir(init_system);
    let is_checked = async {
        loop {
            match ask(&directory, ControlRequest::Status).await {
                Ok(status) if !status["round"].is_null() => return,
                // The daemon has ended again.
                Err(_) if init_system.waits_until_ready() => return,
                Ok(_) | Err(_) => {}
            }
            sleep(Duration::from_millis(100)).await;
        }
    };
    // The status shows whether the check is still in progress.
    timeout(FIRST_CHECK_TIMEOUT, is_checked).await.ok();
}

/// Prints the status of the daemon.
async fn show_records(init_system: &InitSystem, output: &Output) -> Exit {
    let state_dirs = StateDirs::of(&Setting::from_default(Some(state_dir(init_system))));
    let (environment, arguments) = (Environment::default(), configuration::service_arguments());
    let records = || status::configured_records(&environment, &arguments);
    let daemon_config = DaemonConfig::find(&environment, &arguments);
    status::run(&status::Args::default(), &state_dirs, daemon_config, records, output).await
}

async fn show_status(init_system: &InitSystem, output: &Output) -> Exit {
    let is_running = succeeds(init_system.is_running);
    let is_enabled = init_system.is_enabled.map(succeeds);
    let exit = if is_running { Exit::Success } else { Exit::Failed };
    if output.format == OutputFormat::Json {
        output.json(&json!({ "running": is_running, "starts_with_system": is_enabled, "exit": exit.code() }));
        return exit;
    }
    let start = match is_enabled {
        Some(true) => ", and starts with the system",
        Some(false) => ", and does not start with the system",
        None => "",
    };
    let state = if is_running { "running" } else { "not running" };
    output.line(&format!("the service is {state}{start}"));
    if !is_running {
        let hint = if is_enabled == Some(true) || Path::new(init_system.definition.0).exists() {
            "`sudo dynflare service logs` may show the reason"
        } else {
            "to install it, run `sudo dynflare service install`"
        };
        output.error(&format!("hint: {hint}"));
    } else if is_root() {
        show_records(init_system, output).await;
    } else {
        output.error("hint: for the status of the records, run `sudo dynflare service status`");
    }
    exit
}

/// Continues as the program that shows the log, so that both end together, also after a signal. Only returns if it
/// cannot be started.
fn show_log(init_system: &InitSystem, follow: bool, output: &Output) -> Exit {
    let (program, arguments) =
        init_system.show_log.split_first().expect("invariant: a command has a first word");
    let follow_argument = follow.then_some(init_system.follow_argument);
    if !is_root() {
        output.error("hint: if there are no messages, run `sudo dynflare service logs`");
    }
    let error = Command::new(program).args(follow_argument).args(arguments).exec();
    output.fail(&error_text(&format!("cannot start {program}"), &error.to_string(), None, ""), Exit::Failed)
}
