//! The configuration of the service: an existing one is kept. Otherwise, it is created from the user's configuration, or
//! from names and credentials on the command line. Secrets get files of their own, which only root can read.

use super::extension::{add_secrets, extend};
use super::files::{InstalledFile, SECRET};
use super::init_system::InitSystem;
use crate::argument_settings::{arguments_for, set_arguments};
use crate::edit::EditError;
use crate::edit::draft::ConfigDraft;
use crate::generate::{SERVICE_CONFIG, SERVICE_CONFIG_DIR, absolute_path};
use crate::output_file::paths_in;
use crate::providers;
use crate::terminal::TerminalSession;
use dynflare_command::file_mode::FileMode;
use dynflare_command::options::Invocation;
use dynflare_config::{
    self as config, ConfigArguments, ConfigNotice, Diagnostic, Environment, SecretsToRead, SeparatedConfig,
    Settings, default_config_paths, separate_secrets, systemd_credentials,
};
use dynflare_core::record_notation::RecordNotation;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

/// Where systemd keeps the credentials of running services.
const PASSED_CREDENTIALS: &str = "/run/credentials";

/// The configuration of the service.
#[derive(Debug, Default)]
pub(super) struct ServiceConfig {
    /// The files to create.
    pub(super) files: Vec<InstalledFile>,
    /// The secrets that the init system must pass to the service: their names and files.
    pub(super) credentials: Vec<(String, PathBuf)>,
    /// What the user should know.
    pub(super) notes: Vec<String>,
}

/// Where the configuration comes from.
#[derive(Debug, PartialEq, Eq)]
enum ConfigSource {
    /// The service already has one.
    Installed,
    /// This file.
    File(PathBuf),
    /// Names and credentials in arguments and variables.
    CommandLine,
}

/// The arguments that select the configuration of the service.
pub(super) fn service_arguments() -> ConfigArguments {
    arguments_for(Path::new(SERVICE_CONFIG))
}

/// Creates the configuration of the service, or adds what the command names to the existing one. Nothing is written.
/// `None` if the existing one is used as it is.
pub(super) async fn change(
    terminal: &TerminalSession<'_>,
    is_confirmed: bool,
) -> Result<(Option<ConfigDraft>, Vec<String>), EditError> {
    let (invocation, environment) = (terminal.invocation, terminal.environment);
    let source = find_source(invocation, environment).map_err(EditError::Invalid)?;
    let mut notes = ignored_settings(&source, invocation, environment);
    let exists = Path::new(SERVICE_CONFIG).exists();
    let (new, records) = match &source {
        ConfigSource::File(path) if exists && invocation.arguments.file().is_none() => {
            let path = path.display();
            notes.push(format!(
                "the service uses {SERVICE_CONFIG}; to add the names in {path}, add `--config {path}`"
            ));
            return Ok((None, notes));
        }
        ConfigSource::File(path) => from_file(path, environment),
        ConfigSource::Installed | ConfigSource::CommandLine => {
            from_command_line(&invocation.arguments, environment, exists)
        }
    }
    .map_err(EditError::Invalid)?;
    if exists && records.is_empty() && new.secrets.is_empty() {
        return Ok((None, notes));
    }
    let mut draft = ConfigDraft::open(&Environment::default(), &service_arguments())?;
    draft.adapters = terminal.adapters.clone();
    if !exists {
        notes.push(format!(
            "the service uses {SERVICE_CONFIG}; change it with `sudo dynflare add`, `set` and `remove`"
        ));
        if let ConfigSource::File(_) = source {
            let mut file = new.file.clone();
            add_secrets(&mut draft, &mut file, &new);
            draft.file = file;
            return Ok((Some(draft), notes));
        }
        set_arguments(&mut draft.file, &invocation.arguments.without_file_and_records());
    } else if has_additions() && new.secrets.is_empty() && draft.settings(SecretsToRead::ReadRecords).is_err()
    {
        // The user's own additions pass credentials that only the service has, so the names cannot be tested.
        let known = draft.file.records();
        for record in records.iter().filter(|record| !known.contains(record)) {
            draft.file.add_record(record);
        }
        return Ok((Some(draft), notes));
    }
    let mut edit = extend(draft, &new, records, terminal).await?;
    terminal.review_before_start(&mut edit, is_confirmed).await?;
    Ok((Some(edit.draft), [notes, edit.notes].concat()))
}

/// The files of a draft, and the copies of the secrets that it replaces.
fn changed_files(draft: &ConfigDraft) -> Vec<InstalledFile> {
    let mut files = Vec::new();
    for file in draft.files() {
        let existing = InstalledFile::read(&file.path).ok();
        if let Some(replaced) =
            existing.as_ref().filter(|existing| file.needs_backup && existing.content != file.content)
        {
            files.push(InstalledFile::new(
                format!("{}.backup", file.path.display()),
                replaced.content.clone(),
                SECRET,
            ));
        }

        let mode = if file.mode == FileMode::Secret { SECRET } else { 0o644 };
        let mut new = existing.unwrap_or_else(|| InstalledFile::new(file.path, [], mode));
        new.content = file.content;
        files.push(new);
    }
    files
}

fn find_source(invocation: &Invocation, environment: &Environment) -> Result<ConfigSource, Vec<Diagnostic>> {
    let arguments = &invocation.arguments;
    let has_names = arguments.values().any(|(key, _)| key == "records");
    let variable = |name: &str| environment.get(name);
    let selected =
        arguments.file().map(Path::to_owned).or_else(|| variable("DYNFLARE_CONFIG").map(PathBuf::from));
    if let Some(path) = selected {
        if has_names {
            let message = "`--config` cannot be combined with names";
            let hint = format!("add the names to `records` in {}", path.display());
            return Err(vec![Diagnostic::without_location(message).with_hint(hint)]);
        }
        let path = absolute_path(&path);
        let is_installed = path == Path::new(SERVICE_CONFIG);
        return Ok(if is_installed { ConfigSource::Installed } else { ConfigSource::File(path) });
    }
    if has_names || variable("RECORDS").or_else(|| variable("DYNFLARE_RECORDS")).is_some() {
        return Ok(ConfigSource::CommandLine);
    }
    if Path::new(SERVICE_CONFIG).exists() {
        return Ok(ConfigSource::Installed);
    }
    user_config(environment).map(ConfigSource::File).ok_or_else(|| {
        let hint = "run `dynflare init`, which also installs the service, or name what to update: \
                    `sudo CLOUDFLARE_API_TOKEN=… dynflare service install home.example.org`";
        vec![Diagnostic::without_location("there is no configuration for the service").with_hint(hint)]
    })
}

/// The configuration of the current user, or of the user who runs this command with `sudo`.
pub(super) fn user_config(environment: &Environment) -> Option<PathBuf> {
    let of_sudo_user = sudo_home(environment).map(|home| Environment::default().with("HOME", &home));
    std::iter::once(environment)
        .chain(&of_sudo_user)
        .flat_map(default_config_paths)
        .find(|path| path.exists())
}

/// The home directory of the user who runs this command with `sudo`, according to `/etc/passwd` (passwd(5)).
pub(super) fn sudo_home(environment: &Environment) -> Option<String> {
    let user = environment.get("SUDO_USER")?;
    let users = fs::read_to_string("/etc/passwd").ok()?;
    let fields =
        users.lines().map(|line| line.split(':').collect::<Vec<_>>()).find(|fields| fields[0] == user)?;
    fields.get(5).map(|home| (*home).to_owned())
}

/// Notes settings in arguments and variables that the service will not have.
fn ignored_settings(
    source: &ConfigSource,
    invocation: &Invocation,
    environment: &Environment,
) -> Vec<String> {
    let is_ignored = |name: &&str| {
        name.starts_with("DYNFLARE_") && !matches!(*name, "DYNFLARE_CONFIG" | "DYNFLARE_RECORDS")
    };
    let variables =
        environment.setting_variables().into_iter().filter(is_ignored).map(|name| format!("${name}"));
    let arguments = invocation.arguments.without_file_and_records();
    let arguments = arguments.values().filter(|_| *source != ConfigSource::CommandLine);
    let arguments = arguments.map(|(key, _)| format!("the argument for `{key}`"));
    let note = |origin| format!("the service does not use {origin}; write the setting into {SERVICE_CONFIG}");
    variables.chain(arguments).map(note).collect()
}

/// The configuration in a file, and its records.
fn from_file(
    path: &Path,
    environment: &Environment,
) -> Result<(SeparatedConfig, Vec<String>), Vec<Diagnostic>> {
    // Reports errors with their locations.
    let (settings, _) = config::load(environment, &arguments_for(path), SecretsToRead::Run)?;
    let mut new = separate_secrets(path, environment)?;
    new.add_accounts(&settings.accounts, environment);
    Ok((new, record_texts(&settings)))
}

/// The accounts in arguments and variables, and the records there. With an `installed` configuration, both are optional.
fn from_command_line(
    arguments: &ConfigArguments,
    environment: &Environment,
    installed: bool,
) -> Result<(SeparatedConfig, Vec<String>), Vec<Diagnostic>> {
    let load = |arguments: &ConfigArguments, secrets| {
        config::load_text(environment, arguments, (Path::new(SERVICE_CONFIG), "version = 1\n"), secrets)
    };
    let mut arguments = arguments.clone();
    let written = arguments.values().find(|(key, _)| *key == "records").map(|(_, records)| records.to_vec());
    // A record can name an account that only the installed configuration has.
    let records = written
        .map_or_else(|| load(&arguments, SecretsToRead::None).map(|(found, _)| record_texts(&found)), Ok)?;
    let in_variables = providers::in_variables(environment);
    if records.is_empty() {
        // Only the accounts of records are read.
        let example = in_variables.first().map(|info| info.example_record());
        arguments.set_values("records", "--record", example.into_iter().collect());
    } else if installed && !in_variables.is_empty() {
        // The other records use the saved credentials.
        let has_variables = |record: &&String| {
            let account = RecordNotation::parse(record).and_then(|notation| notation.account);
            account.is_none_or(|account| in_variables.iter().any(|info| info.id == account.text))
        };
        arguments.set_values("records", "--record", records.iter().filter(has_variables).cloned().collect());
    }
    let mut new = SeparatedConfig::default();
    match load(&arguments, SecretsToRead::Run) {
        Ok((settings, _)) => new.add_accounts(&settings.accounts, environment),
        Err(_) if installed && in_variables.is_empty() => {}
        Err(errors) => return Err(errors),
    }
    Ok((new, crate::edit::entries::split_records(records.iter().map(String::as_str))))
}

/// The records as the user has written them.
fn record_texts(settings: &Settings) -> Vec<String> {
    // `A+AAAA` results in two records with the same text.
    settings.all_records().map(|record| record.text.clone()).unique().collect()
}

/// Checks the configuration of the service, or the draft that replaces it, as the service will load it.
pub(super) fn prepare(
    init_system: &InitSystem,
    draft: Option<&ConfigDraft>,
) -> Result<ServiceConfig, Vec<Diagnostic>> {
    let mut config =
        ServiceConfig { files: draft.map(changed_files).unwrap_or_default(), ..ServiceConfig::default() };
    let loaded = match draft {
        Some(draft) => draft.load(SecretsToRead::Run),
        None => config::load(&Environment::default(), &service_arguments(), SecretsToRead::Run),
    };
    let mut files: BTreeSet<PathBuf> = match loaded {
        Ok((settings, _)) if settings.has_nothing_to_run() => return Err(vec![settings.no_records()]),
        Ok((settings, notices)) => {
            config.notes.extend(notices.iter().map(ConfigNotice::sentence));
            let is_authority = |path: &PathBuf| settings.ca_files.iter().any(|file| file.value == *path);
            settings.files().into_iter().filter(|path| !is_authority(path)).collect()
        }
        // The user's own additions may set variables and pass credentials that only the service has.
        Err(_) if has_additions() => {
            let names = systemd_credentials(Path::new(SERVICE_CONFIG)).into_iter();
            names.map(|name| Path::new(SERVICE_CONFIG_DIR).join(name)).filter(|path| path.exists()).collect()
        }
        Err(errors) => return Err(errors),
    };
    files.extend(
        draft.iter().flat_map(|draft| draft.secrets.iter().map(|(name, _)| draft.path.with_file_name(name))),
    );
    if !init_system.passes_secrets() {
        return Ok(config);
    }
    let is_public =
        |path: &Path| fs::metadata(path).is_ok_and(|metadata| metadata.permissions().mode() & 0o004 != 0);
    if Path::new(SERVICE_CONFIG).exists() && !is_public(Path::new(SERVICE_CONFIG)) {
        let message = format!("the service has its own user, which cannot read {SERVICE_CONFIG}");
        let hint = format!(
            "move secrets to separate files, such as `token = \"file:cloudflare-token\"`, and run `sudo chmod 644 \
             {SERVICE_CONFIG}`"
        );
        return Err(vec![Diagnostic::without_location(message).with_hint(hint)]);
    }
    files.retain(|path| path != Path::new(SERVICE_CONFIG) && !path.starts_with(PASSED_CREDENTIALS));
    for path in files {
        let Some(name) = path.file_name().map(|name| name.to_string_lossy().into_owned()) else { continue };
        if let Some((_, other)) = config.credentials.iter().find(|(known, _)| *known == name) {
            let message =
                format!("the secrets {} and {} have the same file name", other.display(), path.display());
            return Err(vec![Diagnostic::without_location(message).with_hint("rename one of the files")]);
        }
        config.credentials.push((name, absolute_path(&path)));
    }
    Ok(config)
}

/// Whether the user has added settings to the unit, such as with `systemctl edit`.
fn has_additions() -> bool {
    paths_in(super::install::DROP_IN_DIRECTORY).any(|path| path != Path::new(super::install::DROP_IN))
}
