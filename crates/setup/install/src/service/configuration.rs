//! Reads and checks the configuration of the service, with the rights that the service has.

use crate::service::daemon::{ask_for_status, service_arguments, with_service_rights};
use crate::service::init_system::InitSystem;
use crate::service::systemd::{has_additions, is_lost_at_restart};
use dynflare_cli_common::failure::to_diagnostic;
use dynflare_cli_common::output_file::{FileMode, FileToWrite};
use dynflare_config::{
    self as config, ConfigEditor, ConfigNotice, Diagnostic, Environment, Installation, Origin,
    SERVICE_CONFIG, SecretsToRead, Settings,
};
use dynflare_edit::draft::ConfigDraft;
use std::collections::BTreeSet;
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
        files: draft.map_or_default(changed_files),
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
    let status = ask_for_status(init_system.state_dir(), environment).unwrap_or_default();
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
