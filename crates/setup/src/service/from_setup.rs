//! What the other commands do with the service: `init` installs it, and the changes let it use new secrets.

use super::commands::program;
use super::files::CreatedFiles;
use super::init_system::{InitSystem, succeeds};
use super::{NewServiceConfig, ServiceInstallation, secrets};
use crate::edit::draft::ConfigDraft;
use crate::generate::{SERVICE_CONFIG, absolute_path};
use crate::output_file::{WrittenFiles, is_root};
use dynflare_command::exit::Exit;
use dynflare_command::options::OutputFormat;
use dynflare_command::output::Output;
use dynflare_config::{NEW_SECRET_HINT, SECRETS_WATCHER};
use dynflare_report::shell;
use itertools::Itertools as _;
use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

/// This program with these arguments as root, and its command line.
fn as_root(arguments: &[&str]) -> (Command, String) {
    let program = program();
    let mut words = if is_root() { Vec::new() } else { vec!["sudo"] };
    words.push(&program);
    words.extend(arguments);
    let mut command = Command::new(words[0]);
    command.args(&words[1..]);
    (command, words.into_iter().map(shell::quote).join(" "))
}

fn install_command(config: &NewServiceConfig) -> (Command, String) {
    let path = absolute_path(&config.path).display().to_string();
    as_root(&["service", "install", "--yes", "--config", &path])
}

/// The command line that also deletes the obsolete files, for the user.
fn complete_command_line(config: &NewServiceConfig) -> String {
    let files: Vec<String> = config.obsolete.iter().map(|path| shell::quote_path(path)).collect();
    let (_, line) = install_command(config);
    if files.is_empty() { line } else { format!("{line} && rm {}", files.join(" ")) }
}

/// Lets `service uninstall --purge` also delete the files that a command has written as root.
fn adopt(written: &WrittenFiles, output: &Output) {
    let _lock = secrets::lock();
    let adopted = InitSystem::find()
        .filter(|_| is_root())
        .map(|init_system| CreatedFiles::load(init_system).and_then(|mut created| created.adopt(written)));
    if let Some(Err(error)) = adopted {
        output.error(&format!("note: `service uninstall --purge` will keep the new files: {error}"));
    }
}

/// Cleans up after the installation. If it has failed, the error says what the user has now.
fn finish(config: &NewServiceConfig, has_succeeded: bool, output: &Output) -> Result<(), String> {
    if has_succeeded {
        adopt(&config.written, output);
        // What is left is named by `service uninstall --purge`.
        for path in config.obsolete.iter().filter(|path| fs::remove_file(path).is_ok()) {
            output.error(&format!("note: deleted {}, because the service has its own copy", path.display()));
        }
        config.obsolete.first().and_then(|path| fs::remove_dir(path.parent()?).ok());
        return Ok(());
    }
    if config.path != Path::new(SERVICE_CONFIG) || config.written.backups.is_empty() {
        let line = complete_command_line(config);
        return Err(format!(
            "the configuration is complete, but the service is not installed; to try again, run: {line}"
        ));
    }
    config.written.undo();
    let restarted = install_command(config).0.stdin(Stdio::null()).output();
    let state = if restarted.is_ok_and(|output| output.status.success()) {
        "and the service is running with it"
    } else {
        "but the service does not start; `sudo dynflare service logs` may show the reason"
    };
    Err(format!("the previous configuration was restored, {state}"))
}

/// Runs `service install` as root with this configuration, unless `sudo` would ask for a password.
pub(crate) fn install_without_password(config: &NewServiceConfig, output: &Output) -> ServiceInstallation {
    // With `--json`, the setup has already printed its only value.
    let print = |text: &str| {
        if output.format == OutputFormat::Text && !text.is_empty() {
            output.line(text);
        }
    };
    if !is_root() && !succeeds(&["sudo", "--non-interactive", "true"]) {
        let line = complete_command_line(config);
        print(&format!("\nTo install the service, run: {line}"));
        return ServiceInstallation::Command(line);
    }
    let (mut command, line) = install_command(config);
    print(&format!("\nInstalling the service: {line}"));
    let (has_succeeded, errors) = match command.stdin(Stdio::null()).output() {
        Ok(ended) => {
            print(String::from_utf8_lossy(&ended.stdout).trim_end());
            (ended.status.success(), String::from_utf8_lossy(&ended.stderr).into_owned())
        }
        Err(error) => (false, format!("error: cannot start `{line}`: {error}\n")),
    };
    let result = finish(config, has_succeeded, output);
    let errors = errors + result.as_ref().err().map_or("", String::as_str);
    output.error(errors.trim_end());
    if result.is_ok() { ServiceInstallation::Done } else { ServiceInstallation::Failed { errors } }
}

/// Runs `service install` as root with this configuration.
pub(crate) fn install_new_config(config: &NewServiceConfig, output: &Output) -> Exit {
    let (mut command, line) = install_command(config);
    output.line(&format!("\nInstalling the service: {line}"));
    // The program has reported its errors.
    let result = finish(config, command.status().is_ok_and(|status| status.success()), output);
    result.map_err(|state| output.error(&state)).map_or(Exit::Failed, |()| Exit::Success)
}

/// Runs `dynflare add` as root.
pub(crate) fn add_names(names: &[String], output: &Output) -> Exit {
    let (mut command, line) =
        as_root(&["add"].into_iter().chain(names.iter().map(String::as_str)).collect_vec());
    output.error(&format!("Running: {line}"));
    if command.status().is_ok_and(|status| status.success()) { Exit::Success } else { Exit::Failed }
}

/// Passes new secrets to the service. Returns a note if the user must do something.
pub(crate) fn apply_saved_config(
    draft: &ConfigDraft,
    written: &WrittenFiles,
    output: &Output,
) -> Option<String> {
    let init_system = InitSystem::find()?;
    let is_installed = init_system.state_dirs.iter().any(|path| Path::new(path).symlink_metadata().is_ok());
    if !is_installed {
        let note = "to keep the names up to date, run `sudo dynflare service install`";
        return draft.is_new().then(|| note.to_owned());
    }
    if draft.path != Path::new(SERVICE_CONFIG) {
        return None;
    }
    adopt(written, output);
    let has_watcher = Path::new(SECRETS_WATCHER).exists();
    if has_watcher {
        // The watcher would do this a moment later, but the task waits for the result. An account that gets a name again
        // also needs its secret again.
        as_root(&["service", "refresh"]).0.stdin(Stdio::null()).output().ok();
    }
    if !succeeds(init_system.is_running) {
        return Some("the service is not running; start it with `sudo dynflare service install`".to_owned());
    }
    if let Some(restart) = init_system.restart_for_secrets().filter(|_| !draft.secrets.is_empty()) {
        return Some(format!("cannot restart the service for the new secrets: {}", restart.run().err()?));
    }
    (init_system.passes_secrets() && !has_watcher && !draft.secrets.is_empty())
        .then(|| NEW_SECRET_HINT.to_owned())
}
