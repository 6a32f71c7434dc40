//! Reads and checks the configuration of the service, with the rights that the service has.

use crate::argument_settings::arguments_for;
use crate::service::init_system::InitSystem;
use crate::service::systemd::{has_additions, is_lost_at_restart};
use dynflare_command::exit::Exit;
use dynflare_command::failure::to_diagnostic;
use dynflare_command::options::OutputFormat;
use dynflare_command::output::Output;
use dynflare_command::output_file::{FileMode, FileToWrite};
use dynflare_command::privileges::service_identity::{IdentityScope, with_rights_for};
use dynflare_command::runtime::try_block_on;
use dynflare_config::{
    self as config, ConfigArguments, ConfigEditor, ConfigNotice, Diagnostic, Environment,
    Installation, Origin, SERVICE_CONFIG, SecretsToRead, Settings,
};
use dynflare_daemon::status_server::control::{ControlRequest, ask};
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::transaction::lock_for_saving;
use dynflare_engine::config_lock::ConfigLock;
use dynflare_messages::problem::Problem;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How long a running service needs to notice and load a file that has just been changed.
const RELOAD_TIME: Duration = Duration::from_millis(1_500);

/// The configuration of the service.
pub(super) struct ServiceConfig {
    /// The files to create.
    pub(super) files: Vec<FileToWrite>,
    /// The files that the service must be able to read. `None` if it can change its configuration,
    /// and could name any file.
    pub(super) secrets: Option<BTreeSet<PathBuf>>,
    /// Whether the browser can change it.
    pub(super) has_page: bool,
    /// What the user should know.
    pub(super) notes: Vec<String>,
}

/// The arguments that select the configuration of the service.
pub fn service_arguments() -> ConfigArguments {
    arguments_for(Path::new(SERVICE_CONFIG))
}

/// Runs `work` as the service's user if that can change the configuration. It gets no variables of
/// this command.
pub fn with_service_rights<T: Send>(
    work: impl FnOnce(&Environment) -> T + Send,
) -> Result<T, Problem> {
    with_rights_for(
        Path::new(SERVICE_CONFIG),
        (&Environment::default(), &[]),
        IdentityScope::Thread,
        work,
    )
}

/// The state directory of the service, which its configuration can set.
pub(super) fn state_dir(init_system: &InitSystem, environment: &Environment) -> PathBuf {
    let (configured, _) = config::state_dir(environment, &service_arguments());
    match configured.value {
        Some(directory) if matches!(configured.origin, Origin::File { .. }) => directory,
        _ => init_system.state_dir().to_owned(),
    }
}

/// The status of the service, if it answers.
pub(super) fn daemon_status(init_system: &InitSystem) -> Option<serde_json::Value> {
    with_service_rights(|environment| ask_for_status(init_system, environment)).ok()?
}

fn ask_for_status(
    init_system: &InitSystem,
    environment: &Environment,
) -> Option<serde_json::Value> {
    let directory = state_dir(init_system, environment);
    let answer = try_block_on(OutputFormat::Text, ask(&directory, ControlRequest::Status)).ok()?;
    answer.ok()
}

/// The files of a draft. The service can read a new configuration, whatever root's umask is.
fn changed_files(draft: &ConfigDraft) -> Vec<FileToWrite> {
    let mut files = draft.files();
    for file in &mut files {
        if draft.is_new() && file.path == draft.path {
            file.mode = FileMode::Installed(0o644);
        }
    }
    files
}

/// Waits until the running service writes no record, and no other command changes its
/// configuration. The error is the exit code after a reported failure.
pub fn lock(draft: &ConfigDraft, output: &Output) -> Result<ConfigLock, Exit> {
    let locked =
        try_block_on(output.format, lock_for_saving(&draft.environment, &service_arguments()))?;
    locked.map_err(|error| error.report("the service was not changed", output))
}

/// The home directory of the user who runs this command with `sudo`, according to `/etc/passwd`
/// (passwd(5)).
pub fn sudo_home(environment: &Environment) -> Option<String> {
    let user = environment.get("SUDO_USER")?;
    let users = fs::read_to_string("/etc/passwd").ok()?;
    let line = users.lines().find(|line| line.split(':').next() == Some(user))?;
    line.split(':').nth(5).map(str::to_owned)
}

/// Checks the configuration of the service, or the draft that replaces it, as the service will load
/// it.
pub(super) fn prepare(
    init_system: &InitSystem,
    draft: Option<&ConfigDraft>,
) -> Result<ServiceConfig, Vec<Diagnostic>> {
    let checked =
        with_service_rights(|environment| check_as_service(init_system, draft, environment));
    let CheckedConfig { config, secrets } =
        checked.map_err(|problem| vec![to_diagnostic(&problem)])??;

    // Only root can see the files that systemd passes.
    let is_new = |path: &PathBuf| config.files.iter().any(|file| file.path == *path);
    if let Some(lost) = secrets.iter().find(|path| is_lost_at_restart(path) && !is_new(path)) {
        let message = format!(
            "the secret {} is missing, so the service would not start again",
            lost.display()
        );
        return Err(vec![Diagnostic::without_location(message).with_hint("restore this file")]);
    }
    Ok(config)
}

struct CheckedConfig {
    config: ServiceConfig,
    /// The files that the configuration names, even if the service may have chosen them.
    secrets: BTreeSet<PathBuf>,
}

/// The part of [`prepare`] that runs with the rights of the service.
fn check_as_service(
    init_system: &InitSystem,
    draft: Option<&ConfigDraft>,
    environment: &Environment,
) -> Result<CheckedConfig, Vec<Diagnostic>> {
    let path = Path::new(SERVICE_CONFIG);
    let loaded = match draft {
        Some(draft) => draft.load(SecretsToRead::Run),
        None => config::load(environment, &service_arguments(), SecretsToRead::Run),
    };
    let text = match draft {
        Some(draft) => draft.file.to_string(),
        None => config::read_config_text(path).unwrap_or_default(),
    };
    let mut secrets = config::secret_files(path, &text);
    let mut notes = Vec::new();

    match loaded {
        Ok((settings, _)) if settings.has_nothing_to_run() => {
            return Err(vec![settings.no_records()]);
        }
        Ok((settings, notices)) => {
            notes.extend(notices.iter().map(ConfigNotice::sentence));
            notes.extend(describe_unwritable_state(init_system, &settings));
            secrets.extend(settings.loaded_files.paths().cloned());
            // A program can work for root, and fail in the service.
            if draft.is_none() && !settings.secret_programs.is_empty() {
                check_service_accepts(init_system, environment)?;
            }
        }
        // Only the service may have some variables and credentials, or start the programs.
        Err(_) if has_additions() || environment.is_for_service() => {
            if draft.is_none() {
                check_service_accepts(init_system, environment)?;
            }
        }
        Err(errors) => return Err(errors),
    }

    let config = ServiceConfig {
        files: draft.map(changed_files).unwrap_or_default(),
        secrets: (!environment.is_for_service()).then(|| secrets.clone()),
        has_page: ConfigEditor::parse(&text)
            .is_some_and(|file| file.get(&["page_password"]).is_some()),
        notes,
    };
    Ok(CheckedConfig { config, secrets })
}

/// The note for a `state_dir` that the unit does not let the service write.
fn describe_unwritable_state(init_system: &InitSystem, settings: &Settings) -> Option<String> {
    let directory = settings.state_dir.value.as_ref()?;
    if directory.starts_with(init_system.state_dir()) {
        return None;
    }

    let is_set = matches!(settings.state_dir.origin, Origin::File { .. });
    let is_allowed = has_additions()
        && Installation::current().service_user.is_some_and(|user| user.owns(directory));
    if !is_set || !init_system.is_systemd() || is_allowed {
        return None;
    }

    Some(format!(
        "the service cannot save its state file in {}; remove `state_dir` from {SERVICE_CONFIG}, \
         or give that directory to the user `dynflare`, and allow it with `ReadWritePaths=` in \
         `sudo systemctl edit dynflare`",
        directory.display()
    ))
}

/// Fails if the service would not start with a configuration that this command cannot judge.
fn check_service_accepts(
    init_system: &InitSystem,
    environment: &Environment,
) -> Result<(), Vec<Diagnostic>> {
    let errors = config::file_errors(environment, &service_arguments());
    if !errors.is_empty() {
        return Err(errors);
    }

    std::thread::sleep(RELOAD_TIME);
    let status = ask_for_status(init_system, environment).unwrap_or_default();
    let Some(reason) = status["config_mistake"].as_str() else { return Ok(()) };
    let error =
        Diagnostic::without_location(format!("the service rejects its configuration: {reason}"));

    let mut hints = Vec::from_iter(status["config_hint"].as_str());
    if has_additions() {
        // The running daemon does not have their variables and credentials.
        hints.push("if you have changed its unit, first run `sudo systemctl restart dynflare`");
    }
    let hint = if hints.is_empty() { None } else { Some(hints.join("; ")) };
    Err(vec![error.with_optional_hint(hint)])
}
