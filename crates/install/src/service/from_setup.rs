//! What the other commands do with the service: `init` installs it, and the tasks tell it about their changes.

use super::commands::program;
use super::files::{self, CreatedFiles};
use super::init_system::{InitSystem, InitSystemCommand, succeeds};
use super::{NewServiceConfig, ServiceInstallation, systemd};
use crate::generate::{DeploymentKind, absolute_path};
use dynflare_command::exit::Exit;
use dynflare_command::options::OutputFormat;
use dynflare_command::output::Output;
use dynflare_command::output_file::{FileError, WrittenFiles};
use dynflare_command::privileges::daemon_user::{is_privileged_port, need_for_root};
use dynflare_command::privileges::handover::hand_over;
use dynflare_command::privileges::sandbox::is_root;
use dynflare_command::privileges::service_access::share;
use dynflare_config::{
    Installation, SERVICE_CONFIG, SERVICE_CONFIG_DIR, SERVICE_CREDENTIALS_DIR, SERVICE_STATE_DIR,
    SecretsToRead, credential_name, is_service_running,
};
use dynflare_daemon::status_server::control;
use dynflare_edit::EditError;
use dynflare_edit::draft::ConfigDraft;
use dynflare_report::problem::Problem;
use dynflare_report::shell;
use itertools::Itertools as _;
use std::fs;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

const NO_PAGE: &str = "cannot turn on changes in the browser";

const NOT_RUNNING: &str = "the service is not running; start it with `sudo dynflare service install`";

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
    let _lock = files::lock();
    let adopted = InitSystem::find()
        .filter(|_| is_root())
        .map(|init_system| CreatedFiles::load(init_system).and_then(|mut created| created.adopt(written)));
    if let Some(Err(error)) = adopted {
        output.error(&format!("note: `service uninstall --purge` will keep the new files: {error}"));
    }
}

/// Cleans up after the installation. If it has failed, the error says what the user has now.
fn finish(mut config: NewServiceConfig, has_succeeded: bool, output: &Output) -> Result<(), String> {
    if has_succeeded {
        adopt(&config.files.written(), output);
        // What is left is named by `service uninstall --purge`.
        if config.obsolete.iter().filter(|path| fs::remove_file(path).is_ok()).count() > 0 {
            output.error(&format!(
                "note: the configuration and its secrets have moved to {SERVICE_CONFIG_DIR}"
            ));
        }
        for note in &config.last_notes {
            output.error(note);
        }
        config.obsolete.first().and_then(|path| fs::remove_dir(path.parent()?).ok());
        return Ok(());
    }
    if config.path != Path::new(SERVICE_CONFIG) || config.files.written().backups.is_empty() {
        let line = complete_command_line(&config);
        return Err(format!(
            "the configuration is complete, but the service is not installed; to try again, run: {line}"
        ));
    }

    if let Err(FileError { path, error }) = config.files.restore() {
        return Err(format!(
            "the service does not start, and {} cannot be restored: {error}",
            path.display()
        ));
    }
    let restarted = install_command(&config).0.stdin(Stdio::null()).output();
    let state = if restarted.is_ok_and(|output| output.status.success()) {
        "and the service is running with it"
    } else {
        "but the service does not start; `sudo dynflare service logs` may show the reason"
    };
    Err(format!("the previous configuration was restored, {state}"))
}

/// Runs `service install` as root with this configuration, unless `sudo` would ask for a password.
pub fn install_without_password(config: NewServiceConfig, output: &Output) -> ServiceInstallation {
    // With `--json`, the setup has already printed its only value.
    let print = |text: &str| {
        if output.format == OutputFormat::Text && !text.is_empty() {
            output.line(text);
        }
    };
    if !is_root() && !succeeds(&["sudo", "--non-interactive", "true"]) {
        let line = complete_command_line(&config);
        print(&format!("\nTo install the service, run: {line}"));
        return ServiceInstallation::Command(line);
    }
    let (mut command, line) = install_command(&config);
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
pub fn install_new_config(config: NewServiceConfig, output: &Output) -> Exit {
    let (mut command, line) = install_command(&config);
    output.line(&format!("\nInstalling the service: {line}"));
    // The program has reported its errors.
    let result = finish(config, command.status().is_ok_and(|status| status.success()), output);
    result.map_err(|state| output.error(&state)).map_or(Exit::Failed, |()| Exit::Success)
}

/// Runs `dynflare add` as root.
pub fn add_names(names: &[String], output: &Output) -> Exit {
    let (mut command, line) =
        as_root(&["add"].into_iter().chain(names.iter().map(String::as_str)).collect_vec());
    output.error(&format!("Running: {line}"));
    if command.status().is_ok_and(|status| status.success()) { Exit::Success } else { Exit::Failed }
}

/// Tells the service about the files of a task. Returns a note if the user must do something.
pub fn apply_saved_config(draft: &ConfigDraft, written: &WrittenFiles, output: &Output) -> Option<String> {
    let init_system = InitSystem::find()?;
    if init_system.state_dir().symlink_metadata().is_err() {
        let note = "to keep the names up to date, run `sudo dynflare service install`";
        return draft.is_new().then(|| note.to_owned());
    }
    if !draft.is_of_service() {
        return None;
    }

    // As the service's user, a command can neither change the list of files nor ask the init system.
    if !is_root() {
        let is_running =
            is_service_running() || UnixStream::connect(init_system.state_dir().join(control::NAME)).is_ok();
        return (!is_running).then(|| NOT_RUNNING.to_owned());
    }
    adopt(written, output);
    if !succeeds(init_system.is_running) {
        return Some(NOT_RUNNING.to_owned());
    }

    let is_passed = |path: PathBuf| {
        let names = [credential_name(&path).into(), path.file_name().unwrap_or_default().to_owned()];
        let has_copy = names.iter().any(|name| Path::new(SERVICE_CREDENTIALS_DIR).join(name).exists());
        has_copy && systemd::needs_credential(&path)
    };
    if draft.secrets.iter().any(|(name, _)| is_passed(draft.path.with_file_name(name))) {
        let restarted =
            init_system.reload.iter().chain(init_system.restart).try_for_each(InitSystemCommand::run);
        return Some(format!("cannot restart the service for the new secret: {}", restarted.err()?));
    }
    None
}

/// Fails if the service could not open the page with this configuration.
pub fn check_page_is_possible(draft: &ConfigDraft) -> Result<(), EditError> {
    let Some(init_system) = InitSystem::find().filter(|_| draft.is_of_service()) else { return Ok(()) };
    let refuse = |cause: &str, hint| Err(EditError::failed(NO_PAGE, cause, Some(hint)));
    let settings = draft.settings(SecretsToRead::None)?;

    // The user's additions to the unit can allow this.
    let has_low_port = settings.page_addresses().iter().any(|address| is_privileged_port(address.port()));
    if has_low_port && init_system.kind != DeploymentKind::Launchd && !systemd::has_additions() {
        return refuse(
            "the service cannot listen on a port below 1024",
            "choose another one with `--listen`",
        );
    }

    if init_system.is_systemd() && Installation::current().system_state_dir.is_some() {
        systemd::link_drop_in().map_err(|cause| EditError::failed(NO_PAGE, &cause, None))?;
    }

    let chooses_user = matches!(init_system.kind, DeploymentKind::Openrc | DeploymentKind::Procd);
    if chooses_user
        && draft.service_user().is_some()
        && let Some(reason) = need_for_root(&draft.settings(SecretsToRead::Run).unwrap_or(settings))
    {
        return refuse(&format!("the service would run as root: {reason}"), "remove this setting first");
    }
    Ok(())
}

/// Lets the installed service change its configuration, after the page was turned on.
pub fn let_page_save(draft: &ConfigDraft) -> Result<(), EditError> {
    let incomplete = |problem: Problem| {
        EditError::Incomplete(vec![problem.with_line("the page is on, but cannot save changes")])
    };
    if let Some(user) = draft.service_user().filter(|user| user.owns(Path::new(SERVICE_STATE_DIR))) {
        hand_over(user, draft.referenced_secrets()).map_err(|reason| incomplete(Problem::error(reason)))?;
    }

    let is_installed = draft.is_of_service() && Installation::current().system_state_dir.is_some();
    if is_installed
        && InitSystem::find().is_some_and(InitSystem::is_systemd)
        && systemd::link_drop_in()
            .map_err(|reason| incomplete(Problem::error(reason)))?
            .is_some_and(|file| !file.is_up_to_date())
    {
        let problem = Problem::error(format!("{SERVICE_CONFIG} is a new link"));
        return Err(incomplete(problem.with_hint("run `sudo dynflare service install`")));
    }
    Ok(())
}

/// Lets the service read those of these new files that are in its directory.
pub fn share_files(paths: &[PathBuf]) {
    if let Some(user) = Installation::current().service_user.filter(|_| is_root()) {
        share(user, paths);
    }
}
