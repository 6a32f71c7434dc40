//! Runs the commands with the init system of this system.

use super::files::CreatedFiles;
use super::init_system::{InitSystem, succeeds};
use super::{ServiceCommand, ServiceInstallation, install, secrets, uninstall};
use crate::generate::{SERVICE_CONFIG, absolute_path};
use crate::output_file::WrittenFiles;
use dynflare_command::exit::Exit;
use dynflare_command::options::{Invocation, OutputFormat, StepMode};
use dynflare_command::output::Output;
use dynflare_command::state_dirs::StateDirs;
use dynflare_command::status;
use dynflare_config::{ConfigArguments, Environment, Setting};
use dynflare_daemon::status_server::control::{ControlRequest, ask};
use dynflare_report::human::error_text;
use dynflare_report::shell;
use serde_json::json;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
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
        ServiceCommand::Install { .. } => {
            if let Err(exit) = install::run(init_system, invocation, environment, output) {
                return exit;
            }
            if invocation.steps == StepMode::Apply && output.format == OutputFormat::Text {
                wait_for_first_check(init_system).await;
                show_records(init_system, output).await;
            }
            Exit::Success
        }
        ServiceCommand::Refresh => secrets::refresh(init_system, invocation, output),
        ServiceCommand::Uninstall { purge } => {
            uninstall::run(init_system, *purge, (invocation, environment), output)
        }
        ServiceCommand::Status => show_status(init_system, output).await,
        ServiceCommand::Logs { follow } => show_log(init_system, *follow, output),
    }
}

/// The words of `service install` with this configuration, and the command line with `sudo` if it is necessary.
fn install_command(config: &Path) -> (Vec<String>, String) {
    let mut words = vec![program()];
    words.extend(["service", "install", "--config"].map(str::to_owned));
    words.push(absolute_path(config).display().to_string());
    if !is_root() {
        words.insert(0, "sudo".to_owned());
    }
    let line = words.iter().map(|word| shell::quote(word)).collect::<Vec<_>>().join(" ");
    (words, line)
}

/// Lets `service uninstall --purge` also delete the files that the setup has written as root.
fn adopt(written: &WrittenFiles, output: &Output) {
    let _lock = secrets::lock();
    let adopted = InitSystem::find()
        .filter(|_| is_root())
        .map(|init_system| CreatedFiles::load(init_system).and_then(|mut created| created.adopt(written)));
    if let Some(Err(error)) = adopted {
        output.error(&format!("note: `service uninstall --purge` will keep the new files: {error}"));
    }
}

/// Restores the previous configuration of the service, which cannot start with the new one. Returns what happened, or
/// `None` if the service had no other configuration.
fn restore_config(config: &Path, written: &WrittenFiles) -> Option<&'static str> {
    let is_replaced = config == Path::new(SERVICE_CONFIG) && !written.backups.is_empty();
    is_replaced.then(|| {
        written.undo();
        let (words, _) = install_command(config);
        let output = Command::new(&words[0]).args(&words[1..]).stdin(Stdio::null()).output();
        if output.is_ok_and(|output| output.status.success()) {
            "the previous configuration was restored, and the service is running with it"
        } else {
            "the previous configuration was restored, but the service does not start; `sudo dynflare service logs` may show \
             the reason"
        }
    })
}

/// Runs `service install` as root with this configuration, unless `sudo` would ask for a password.
pub(super) async fn install_without_password(
    config: &Path,
    written: &WrittenFiles,
    output: &Output,
) -> ServiceInstallation {
    let (mut words, command) = install_command(config);
    // With `--json`, the setup has already printed its only value.
    let print = |text: &str| {
        if output.format == OutputFormat::Text && !text.is_empty() {
            output.line(text);
        }
    };
    if !is_root() {
        if !succeeds(&["sudo", "--non-interactive", "true"]) {
            print(&format!("\nTo install the service, run: {command}"));
            return ServiceInstallation::Command(command);
        }
        words.insert(1, "--non-interactive".to_owned());
    }
    print(&format!("\nInstalling the service: {command}"));
    let ended = tokio::process::Command::new(&words[0]).args(&words[1..]).stdin(Stdio::null()).output().await;
    let errors = match ended {
        Ok(ended) => {
            let [text, errors] = [&ended.stdout, &ended.stderr]
                .map(|text| String::from_utf8_lossy(text).trim_end().to_owned());
            print(&text);
            if !errors.is_empty() {
                output.error(&errors);
            }
            if ended.status.success() {
                adopt(written, output);
                return ServiceInstallation::Done { notes: errors };
            }
            errors
        }
        Err(error) => format!("error: cannot start {}: {error}", words[0]),
    };
    if let Some(restored) = restore_config(config, written) {
        output.error(restored);
        return ServiceInstallation::Restored { errors: format!("{errors}\n{restored}") };
    }
    ServiceInstallation::Failed { errors, command }
}

/// Runs `service install` as root with this configuration.
pub(super) fn install_new_config(config: &Path, written: &WrittenFiles, output: &Output) -> Exit {
    let (words, line) = install_command(config);
    output.line(&format!("\nInstalling the service: {line}"));
    // The program has reported its errors.
    if Command::new(&words[0]).args(&words[1..]).status().is_ok_and(|status| status.success()) {
        adopt(written, output);
        return Exit::Success;
    }
    let not_installed = || {
        format!("the configuration is complete, but the service is not installed; to try again, run: {line}")
    };
    output.error(&restore_config(config, written).map_or_else(not_installed, str::to_owned));
    Exit::Failed
}

/// How to call this program with `sudo`, which only searches system directories.
fn program() -> String {
    let program = std::env::current_exe().unwrap_or_default();
    let is_in_path =
        ["/usr/bin", "/usr/local/bin"].iter().any(|path| program.parent() == Some(Path::new(path)));
    if is_in_path { "dynflare".to_owned() } else { program.display().to_string() }
}

fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// The same command with `sudo`. Variables are named, but their values are not shown.
fn sudo_command(command: &ServiceCommand, invocation: &Invocation, environment: &Environment) -> String {
    let mut words = vec!["sudo".to_owned()];
    let is_install = matches!(command, ServiceCommand::Install { .. });
    let variables = environment.setting_variables();
    if is_install && !variables.is_empty() {
        words.push(format!("--preserve-env={}", variables.join(",")));
    }
    words.push(shell::quote(&program()));
    words.push("service".to_owned());
    match command {
        ServiceCommand::Uninstall { purge: true } => {
            words.extend(["uninstall", "--purge"].map(str::to_owned));
        }
        ServiceCommand::Uninstall { purge: false } => words.push("uninstall".to_owned()),
        _ => words.push("install".to_owned()),
    }
    if is_install {
        let arguments = &invocation.arguments;
        words.extend(arguments.words().iter().map(|word| shell::quote(word)));
        if arguments.has_credentials() {
            words.push("--cloudflare-api-token …".to_owned());
        }
        if let Some(path) = arguments.file() {
            words.extend(["--config".to_owned(), shell::quote_path(&absolute_path(path))]);
        }
    }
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
    let mut arguments = ConfigArguments::default();
    arguments.set_config(Some(PathBuf::from(SERVICE_CONFIG)));
    let state_dirs = StateDirs::of(&Setting::from_default(Some(state_dir(init_system))));
    let records = || status::configured_records(&Environment::default(), &arguments);
    status::run(status::Args { check: false, alive: false }, &state_dirs, records, output).await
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
    let error = Command::new(program).args(follow_argument).args(arguments).exec();
    output.fail(&error_text(&format!("cannot start {program}"), &error.to_string(), None, ""), Exit::Failed)
}
