//! The configuration of the service: an existing one is kept. Otherwise, it is created from the user's configuration, or
//! from names and credentials on the command line. Secrets get files of their own, which only root can read.

use super::extension::extend;
use super::files::{CreatedFiles, InstalledFile, SECRET};
use super::init_system::InitSystem;
use crate::argument_settings::set_arguments;
use crate::generate::{SERVICE_CONFIG, SERVICE_CONFIG_DIR, absolute_path};
use dynflare_command::options::Invocation;
use dynflare_config::{
    self as config, ConfigArguments, ConfigNotice, Diagnostic, Environment, SecretsToRead, SeparatedConfig,
    Settings, default_config_paths, separate_secrets, systemd_credentials,
};
use dynflare_net::secret::Secret;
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

/// Finds or creates the configuration of the service, and checks it. Nothing is written.
pub(super) fn prepare(
    init_system: &InitSystem,
    created: &CreatedFiles,
    invocation: &Invocation,
    environment: &Environment,
) -> Result<ServiceConfig, Vec<Diagnostic>> {
    let source = find_source(invocation, environment)?;
    let mut notes = ignored_settings(&source, invocation, environment);
    let installed = fs::read(SERVICE_CONFIG).ok().map(|text| String::from_utf8_lossy(&text).into_owned());
    let new = match &source {
        ConfigSource::Installed => return installed_config(init_system, notes),
        ConfigSource::File(path) => from_file(path, environment)?,
        ConfigSource::CommandLine => match from_command_line(&invocation.arguments, environment) {
            // The saved credentials are enough for further names.
            Err(_) if installed.is_some() => SeparatedConfig::default(),
            new => new?,
        },
    };
    let text = new.file.to_string();
    if let Some(installed) = installed.filter(|installed| *installed != text) {
        let change = ConfigChange { source: &source, installed: &installed, new: &new, created };
        return change.apply(init_system, (invocation, environment), notes);
    }
    check(&new, &mut notes)?;
    let is_new = !Path::new(SERVICE_CONFIG).exists();
    let directory = Path::new(SERVICE_CONFIG_DIR);
    let mut config = ServiceConfig { notes, ..ServiceConfig::default() };
    // The secrets come first, so that the configuration never refers to missing files.
    for (name, secret) in &new.secrets {
        let path = directory.join(name);
        config.files.push(secret_file(&path, secret, created)?);
        config.credentials.push((name.clone(), path));
    }
    if let (ConfigSource::File(path), true) = (&source, is_new) {
        config.notes.push(format!(
            "the service uses a copy of {}; to change its settings, edit {SERVICE_CONFIG}",
            path.display()
        ));
    }
    config.files.push(InstalledFile::new(SERVICE_CONFIG, text, 0o644));
    Ok(config)
}

/// A change to the existing configuration of the service.
struct ConfigChange<'c> {
    source: &'c ConfigSource,
    installed: &'c str,
    new: &'c SeparatedConfig,
    created: &'c CreatedFiles,
}

impl ConfigChange<'_> {
    /// Adds what is missing to the existing configuration, and keeps everything else in it.
    fn apply(
        &self,
        init_system: &InitSystem,
        (invocation, environment): (&Invocation, &Environment),
        mut notes: Vec<String>,
    ) -> Result<ServiceConfig, Vec<Diagnostic>> {
        if let ConfigSource::File(path) = self.source
            && invocation.arguments.file().is_none()
        {
            notes.push(format!(
                "the service uses {SERVICE_CONFIG}; to add the names in {0}, add `--config {0}`",
                path.display()
            ));
            return installed_config(init_system, notes);
        }
        let records = self.records((invocation, environment))?;
        let extension = extend(self.installed, &records, self.new).ok_or_else(|| {
            let message = format!("cannot add {} to {SERVICE_CONFIG}", records.join(", "));
            vec![
                Diagnostic::without_location(message)
                    .with_hint("correct this file first; `dynflare check` shows its errors"),
            ]
        })?;
        check_extension(&extension.config)?;
        let mut config = installed_config(init_system, notes)?;
        for (name, secret) in &extension.config.secrets {
            let path = Path::new(SERVICE_CONFIG_DIR).join(name);
            config.files.push(secret_file(&path, secret, self.created)?);
            config.credentials.push((name.clone(), path));
        }
        for (path, secret) in &extension.replaced {
            if self.replaces(path) {
                config.files.push(InstalledFile::new(path, format!("{}\n", secret.expose()), SECRET));
            } else {
                let path = path.display();
                config.notes.push(format!("kept the secret in {path}; to change it, save the new one there"));
            }
        }
        if extension.added.is_empty() {
            config
                .notes
                .push(format!("kept the existing {SERVICE_CONFIG}, which already contains these names"));
            return Ok(config);
        }
        let existing = InstalledFile::read(Path::new(SERVICE_CONFIG));
        let mut file = existing.map_err(|error| {
            vec![Diagnostic::without_location(format!("cannot read {SERVICE_CONFIG}: {error}"))]
        })?;
        file.content = extension.config.file.to_string().into_bytes();
        config.files.push(file);
        let added = extension.added.join(", ");
        config.notes.push(format!("added {added} to {SERVICE_CONFIG}, and kept everything else in it"));
        Ok(config)
    }

    /// The records that the user wants, as written.
    fn records(
        &self,
        (invocation, environment): (&Invocation, &Environment),
    ) -> Result<Vec<String>, Vec<Diagnostic>> {
        let mut arguments = invocation.arguments.clone();
        let (path, text) = match self.source {
            ConfigSource::File(path) => {
                arguments = arguments.without_file_and_records();
                (path.as_path(), self.new.file.to_string())
            }
            ConfigSource::Installed | ConfigSource::CommandLine => {
                (Path::new(SERVICE_CONFIG), "version = 1\n".to_owned())
            }
        };
        let (settings, _) = config::load_text(environment, &arguments, (path, &text), SecretsToRead::None)?;
        Ok(record_texts(&settings))
    }

    /// Whether the new secret is used in place of that in an existing file: the user has just entered it.
    fn replaces(&self, path: &Path) -> bool {
        let time = |path: &Path| fs::metadata(path).and_then(|metadata| metadata.modified()).ok();
        match self.source {
            ConfigSource::File(new) => time(new) > time(path),
            ConfigSource::Installed | ConfigSource::CommandLine => self.created.contains(path),
        }
    }
}

/// Loads the extended configuration as the service will.
fn check_extension(extended: &SeparatedConfig) -> Result<(), Vec<Diagnostic>> {
    let (text, environment) = extended.with_secrets_in_variables();
    let file = (Path::new(SERVICE_CONFIG), text.as_str());
    match config::load_text(&environment, &ConfigArguments::default(), file, SecretsToRead::Run) {
        // The user's own additions may set variables and pass credentials that only the service has.
        Err(errors) if !has_additions() => Err(errors),
        Ok(_) | Err(_) => Ok(()),
    }
}

/// The file for a new secret, unless the user has a file with this name.
fn secret_file(
    path: &Path,
    secret: &Secret,
    created: &CreatedFiles,
) -> Result<InstalledFile, Vec<Diagnostic>> {
    let file = InstalledFile::new(path, format!("{}\n", secret.expose()), SECRET);
    let is_foreign = path.symlink_metadata().is_ok() && !created.contains(path);
    if is_foreign && !file.is_up_to_date() {
        let message = format!("cannot save a secret in {}: the file already exists", path.display());
        return Err(vec![Diagnostic::without_location(message).with_hint("rename the existing file")]);
    }
    Ok(file)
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
    let of_sudo_user =
        || Some(default_config_paths(&Environment::default().with("HOME", &sudo_home(environment)?)));
    let paths = default_config_paths(environment).into_iter().chain(of_sudo_user().into_iter().flatten());
    paths.into_iter().find(|path| path.exists())
}

/// The home directory of the user who runs this command with `sudo`.
pub(super) fn sudo_home(environment: &Environment) -> Option<String> {
    home_directory(environment.get("SUDO_USER")?)
}

/// The home directory of a user in `/etc/passwd` (passwd(5)).
fn home_directory(user: &str) -> Option<String> {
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

fn from_file(path: &Path, environment: &Environment) -> Result<SeparatedConfig, Vec<Diagnostic>> {
    let mut arguments = ConfigArguments::default();
    arguments.set_config(Some(path.to_owned()));
    // Reports errors with their locations.
    let (settings, _) = config::load(environment, &arguments, SecretsToRead::Run)?;
    let mut new = separate_secrets(path, environment)?;
    new.add_accounts(&settings.accounts, environment);
    Ok(new)
}

fn from_command_line(
    arguments: &ConfigArguments,
    environment: &Environment,
) -> Result<SeparatedConfig, Vec<Diagnostic>> {
    let empty = (Path::new(SERVICE_CONFIG), "version = 1\n");
    let (settings, _) = config::load_text(environment, arguments, empty, SecretsToRead::Run)?;
    let mut new = SeparatedConfig::default();
    new.file.set(&["version"], 1);
    new.file.comment(
        &["version"],
        "Dynflare updates these records with this machine's public address. Created by `dynflare service install`.",
    );
    new.file.set_lines(&["records"], &record_texts(&settings));
    set_arguments(&mut new.file, &arguments.without_file_and_records());
    new.add_accounts(&settings.accounts, environment);
    Ok(new)
}

/// The records as the user has written them.
fn record_texts(settings: &Settings) -> Vec<String> {
    // `A+AAAA` results in two records with the same text.
    let mut seen = BTreeSet::new();
    settings.all_records().map(|record| &record.text).filter(|text| seen.insert(*text)).cloned().collect()
}

/// Loads the new configuration as the service will, without the user's variables.
fn check(new: &SeparatedConfig, notes: &mut Vec<String>) -> Result<(), Vec<Diagnostic>> {
    let (text, environment) = new.with_secrets_in_variables();
    let file = (Path::new(SERVICE_CONFIG), text.as_str());
    let (settings, notices) =
        config::load_text(&environment, &ConfigArguments::default(), file, SecretsToRead::Run)?;
    notes.extend(notices.iter().map(ConfigNotice::sentence));
    has_records(&settings)
}

fn has_records(settings: &Settings) -> Result<(), Vec<Diagnostic>> {
    if settings.is_without_records() { Err(vec![settings.no_records()]) } else { Ok(()) }
}

/// The existing configuration of the service.
fn installed_config(init_system: &InitSystem, notes: Vec<String>) -> Result<ServiceConfig, Vec<Diagnostic>> {
    let mut config = ServiceConfig { notes, ..ServiceConfig::default() };
    let mut arguments = ConfigArguments::default();
    arguments.set_config(Some(PathBuf::from(SERVICE_CONFIG)));
    let files: Vec<PathBuf> = match config::load(&Environment::default(), &arguments, SecretsToRead::Run) {
        Ok((settings, notices)) => {
            has_records(&settings)?;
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
    if !init_system.has_own_user() {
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
    for path in files {
        let is_secret = path != Path::new(SERVICE_CONFIG) && !path.starts_with(PASSED_CREDENTIALS);
        let Some(name) =
            path.file_name().map(|name| name.to_string_lossy().into_owned()).filter(|_| is_secret)
        else {
            continue;
        };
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
    let entries = fs::read_dir(super::install::DROP_IN_DIRECTORY).into_iter().flatten().flatten();
    entries.into_iter().any(|entry| entry.path() != Path::new(super::install::DROP_IN))
}
