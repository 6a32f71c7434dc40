//! Runs `service install` and `add` as root for the setup, and cleans up afterwards.

use crate::generate::absolute_path;
#[cfg(unix)]
use crate::service::files::{self, CreatedFiles};
#[cfg(unix)]
use crate::service::init_system::{InitSystem, succeeds};
#[cfg(windows)]
use crate::service::windows::created_files::adopt;
use crate::service::{NewServiceConfig, ServiceInstallation};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::other_instances;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::output_file::FileError;
#[cfg(unix)]
use dynflare_cli_common::output_file::WrittenFiles;
use dynflare_cli_common::privileges::sandbox::is_root;
use dynflare_cli_common::reader_files;
use dynflare_config::{Installation, SERVICE_CONFIG, SERVICE_CONFIG_DIR};
use dynflare_messages::problem::Problem;
use dynflare_messages::shell;
use dynflare_net::error::os_error_text;
use dynflare_report::human::DetailLevel;
use itertools::Itertools as _;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

/// A command that runs this program as root.
struct RootCommand {
    command: Command,
    /// Its command line, for the user.
    line: String,
}

fn as_root(arguments: &[&str]) -> RootCommand {
    // `sudo` may not search the folder of this program.
    let program = std::env::current_exe().unwrap_or_default().display().to_string();
    let mut words = if is_root() { Vec::new() } else { vec!["sudo"] };
    words.push(&program);
    words.extend(arguments);

    let mut command = Command::new(words[0]);
    command.args(&words[1..]);

    let mut quoted = words.into_iter().map(shell::quote).collect_vec();
    if cfg!(windows) {
        // PowerShell needs more than quotes to start a program.
        quoted[0].clone_from(&shell::CommandReader::current().program.path);
    }
    RootCommand { command, line: quoted.join(" ") }
}

fn install_command(config: &NewServiceConfig) -> RootCommand {
    let path = absolute_path(&config.path).display().to_string();
    let mut install = as_root(&["service", "install", "--yes", "--config", &path]);
    install.command.arg("--from-setup");
    install
}

/// The command line that also deletes the obsolete files, for the user.
fn complete_command_line(config: &NewServiceConfig) -> String {
    let files = config.obsolete.iter().map(|path| shell::quote_path(path)).join(" ");
    let line = install_command(config).line;
    // cmd and PowerShell have no common way to join two commands.
    if config.obsolete.is_empty() || cfg!(windows) { line } else { format!("{line} && rm {files}") }
}

/// Lets `service uninstall --purge` also delete the files that a command has written as root.
#[cfg(unix)]
pub(super) fn adopt(written: &WrittenFiles, output: &Output) {
    let _lock = files::lock();
    let Some(init_system) = InitSystem::find() else { return };
    if !is_root() {
        return;
    }

    if let Err(error) =
        CreatedFiles::load(init_system).and_then(|mut created| created.adopt(written))
    {
        output
            .error(&format!("note: `service uninstall --purge` will keep the new files: {error}"));
    }
}

/// Cleans up after the installation. If it has failed, the error says what the user has now.
fn finish(
    mut config: NewServiceConfig,
    has_succeeded: bool,
    output: &Output,
) -> Result<(), String> {
    if has_succeeded {
        reader_files::use_service(&config.environment);
    }
    for note in &config.name_notes {
        output.problem(note);
    }

    if has_succeeded {
        clean_up(&config, output);
        return Ok(());
    }

    if config.path != Path::new(SERVICE_CONFIG) || config.files.written().backups.is_empty() {
        let line = complete_command_line(&config);
        return Err(format!(
            "the configuration is complete, but the service does not run with it yet; to try \
             again, run `{line}`"
        ));
    }

    if let Err(FileError { path, error }) = config.files.restore() {
        return Err(format!(
            "the service does not start, and {} cannot be restored: {error}",
            path.display()
        ));
    }

    let restarted = install_command(&config).command.stdin(Stdio::null()).output();
    let state = if restarted.is_ok_and(|output| output.status.success()) {
        "and the service is running with it"
    } else {
        "but the service does not start; `sudo dynflare service logs` may show the reason"
    };
    Err(format!("the previous configuration was restored, {state}"))
}

/// Deletes the files of which the running service has copies, and prints the last notes.
fn clean_up(config: &NewServiceConfig, output: &Output) {
    adopt(&config.files.written(), output);

    // What is left is named by `service uninstall --purge`.
    let mut has_deleted = false;
    for path in &config.obsolete {
        has_deleted |= fs::remove_file(path).is_ok();
    }

    if has_deleted && !output.detail.is_brief() {
        output.error(&format!(
            "note: the configuration and its secrets have moved to {SERVICE_CONFIG_DIR}"
        ));
    }
    for note in &config.last_notes {
        output.error(note);
    }

    if let Some(directory) = config.obsolete.first().and_then(|path| path.parent()) {
        fs::remove_dir(directory).ok();
    }
}

/// Runs `service install` as root with this configuration, unless `sudo` would ask for a password.
pub fn install_without_password(config: NewServiceConfig, output: &Output) -> ServiceInstallation {
    // With `--json`, the setup has already printed its only value.
    let print = |text: &str| {
        if output.format == OutputFormat::Text && !text.is_empty() {
            output.line(text);
        }
    };
    #[cfg(unix)]
    if !is_root() && !succeeds(&["sudo", "--non-interactive", "true"]) {
        let line = complete_command_line(&config);
        print(&format!("\nTo install the service, run: {line}"));
        return ServiceInstallation::Command(line);
    }

    let RootCommand { mut command, line } = install_command(&config);
    print(&format!("\nInstalling the service: {line}"));
    let ended = command.stdin(Stdio::null()).output();
    let has_succeeded = ended.as_ref().is_ok_and(|ended| ended.status.success());
    let mut errors = match ended {
        Ok(ended) => {
            print(String::from_utf8_lossy(&ended.stdout).trim_end());
            String::from_utf8_lossy(&ended.stderr).into_owned()
        }
        Err(error) => format!("error: cannot start `{line}`: {error}\n"),
    };

    let result = finish(config, has_succeeded, output);
    if let Err(state) = &result {
        errors.push_str(state);
    }
    output.error(errors.trim_end());
    if result.is_ok() { ServiceInstallation::Done } else { ServiceInstallation::Failed { errors } }
}

/// Runs `service install` as root with this configuration.
pub fn install_new_config(config: NewServiceConfig, output: &Output) -> Exit {
    let RootCommand { mut command, line } = install_command(&config);
    if output.detail.is_brief() {
        // The user must know why `sudo` may ask for a password.
        output.line(if is_root() {
            "\nInstalling the service"
        } else {
            "\nInstalling the service with sudo"
        });
    } else {
        output.line(&format!("\nInstalling the service: {line}"));
    }
    if output.detail == DetailLevel::Verbose {
        command.arg("--verbose");
    }

    let has_succeeded = match command.status() {
        // The program has reported its errors.
        Ok(status) => status.success(),
        Err(error) => {
            let problem =
                Problem::error(format!("cannot start `{}`", command.get_program().display()));
            output.problem(
                &problem.with_cause(os_error_text(&error)).with_hint("install the service as root"),
            );
            false
        }
    };

    match finish(config, has_succeeded, output) {
        Ok(()) => Exit::Success,
        Err(state) => {
            output.error(&state);
            Exit::Failed
        }
    }
}

/// Runs `dynflare add` as root.
pub fn add_names(names: &[String], output: &Output) -> Exit {
    let RootCommand { mut command, line } =
        as_root(&["add"].into_iter().chain(names.iter().map(String::as_str)).collect_vec());
    output.error(&format!("Running `{line}`"));
    Exit::success_if(command.status().is_ok_and(|status| status.success()))
}

/// Whether this machine could have the service, and nothing else updates the names. `command_names`
/// are those of all commands.
pub fn is_missing(command_names: &[String]) -> bool {
    #[cfg(unix)]
    let has_no_service =
        InitSystem::find().is_some_and(|init_system| init_system.existing_definition().is_none());
    #[cfg(windows)]
    let has_no_service = !dynflare_net::system::windows::service::is_installed()
        && !crate::service::windows::has_scheduled_task();

    has_no_service
        && Installation::current().container().is_none()
        && other_instances::find(command_names, &[]).is_empty()
}

/// Runs `service install` as root with the configuration that the service already has.
pub fn install_again(output: &Output) -> Exit {
    let RootCommand { mut command, line } = as_root(&["service", "install"]);
    output.line(&format!("\nInstalling the service: {line}"));
    Exit::success_if(command.status().is_ok_and(|status| status.success()))
}
