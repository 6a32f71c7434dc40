//! Converts the layers to settings: reads and checks all values, and collects all errors.

use super::accounts::{self, AccountReader};
use super::cluster;
use super::credential_source;
use super::default_paths;
use super::diagnostic::{ConfigNotice, Diagnostic};
use super::effective;
use super::environment::{self, Environment};
use super::file::{self, ConfigFilePath};
use super::general::GeneralSettings;
use super::layers::{ConfigArguments, ConfigTable, Layers, variable_origin, with_key_name};
use super::leftover_variables;
use super::notify::UnreadableSecretPolicy;
use super::origin::{ConfigLocation, Origin, Setting};
use super::pasted;
use super::paths::{self, NamedFile};
use super::privacy::AllowedOperators;
use super::proxies::ProxySettings;
use super::record_policy;
use super::relative_path::relative_path_notice;
use super::schedule;
use super::secret_reader::SecretReader;
use super::serve::ServeSettings;
use super::settings::Settings;
use super::sources;
use super::uplinks;
use super::value::{ConfigValue, LocatedValue};
use dynflare_core::desired::OwnerMark;
use dynflare_core::quorum::QuorumRules;
use dynflare_net::secret::Secret;
use dynflare_provider::{AccountSettings, registry};
use dynflare_source::router::events::RouterEventMode;
use dynflare_source::{Source, time_limits};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

mod default_account;
mod discovery;
mod pool;
mod records;

/// The maximum for panel and quorum. There are fewer operators than that.
const MAX_OPERATORS: u32 = 99;

/// The minimum number of characters in the password of the page.
pub const MIN_PASSWORD_LENGTH: usize = 8;

/// Which secrets are read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecretsToRead {
    /// All secrets, for a check of the complete configuration.
    All,
    /// The secrets of accounts that a record uses, and of notifications, for the daemon.
    Run,
    /// The same for a single run, which skips notification targets whose secrets cannot be read.
    Update,
    /// The secrets of `[serve]` and of the accounts that its zones use.
    Serve,
    /// The secrets of accounts that a record uses.
    ReadRecords,
    /// Only the secrets of notifications.
    Notifications,
    /// Only the secrets of the sources in the pool, for commands that query sources but no provider.
    Sources,
    /// No secrets, for commands that send no requests. Accounts are not opened.
    None,
}

impl SecretsToRead {
    /// Whether the command needs at least one record.
    pub fn requires_records(self) -> bool {
        self.includes_records()
    }

    fn includes_records(self) -> bool {
        matches!(self, Self::All | Self::Run | Self::Update | Self::ReadRecords)
    }

    fn includes_serve(self) -> bool {
        matches!(self, Self::All | Self::Serve)
    }

    fn includes_sources(self) -> bool {
        self.includes_records() || self == Self::Sources
    }

    fn includes_notifications(self) -> bool {
        matches!(self, Self::All | Self::Run | Self::Update | Self::Notifications)
    }

    fn unreadable_policy(self) -> UnreadableSecretPolicy {
        if self == Self::Update { UnreadableSecretPolicy::Skip } else { UnreadableSecretPolicy::Error }
    }
}

/// Loads the complete configuration. Returns all errors, in the order of the layers.
pub fn load(
    environment: &Environment,
    arguments: &ConfigArguments,
    secrets: SecretsToRead,
) -> Result<(Settings, Vec<ConfigNotice>), Vec<Diagnostic>> {
    let environment = &environment.with_cleared_opened_files();
    let mut loader = SettingsLoader::default();
    let config_path = file::find(arguments.file(), environment);
    if let Some(path) = config_path.path() {
        environment.note_opened_file(path);
    }
    loader.read_file(&config_path);
    loader.notes.extend(service_notice(environment, arguments));
    loader.read_upper_layers(environment, arguments);
    let (mut settings, notes) = loader.settings(environment, secrets)?;
    settings.config_file =
        config_path.path().map(Path::to_owned).ok_or_else(|| file::default_config_paths(environment));
    Ok((settings, notes))
}

/// The path of the configuration file that is in effect, if there is one.
pub fn config_path(environment: &Environment, arguments: &ConfigArguments) -> Option<PathBuf> {
    file::find(arguments.file(), environment).path().map(Path::to_owned)
}

/// The note for a user whose own configuration is used, although the installed service has another one.
pub fn service_notice(environment: &Environment, arguments: &ConfigArguments) -> Option<ConfigNotice> {
    let ConfigFilePath::Default(path) = file::find(arguments.file(), environment) else { return None };
    let service = Path::new(default_paths::SYSTEM_CONFIG);
    let has_service =
        || service.exists() && Path::new(default_paths::SERVICE_STATE_DIR).symlink_metadata().is_ok();
    (path != service && has_service()).then(|| {
        let message =
            format!("this command uses {}, but the service uses {}", path.display(), service.display());
        let hint = format!(
            "to move your names there, run `sudo dynflare service install --config {}`, and delete that file",
            path.display()
        );
        ConfigNotice::new_note(message, None).with_hint(hint)
    })
}

/// Loads a configuration from a text, as if it were the file `path`.
pub fn load_text(
    environment: &Environment,
    arguments: &ConfigArguments,
    (path, text): (&Path, &str),
    secrets: SecretsToRead,
) -> Result<(Settings, Vec<ConfigNotice>), Vec<Diagnostic>> {
    let environment = &environment.with_cleared_opened_files();
    let uses_system_config = path == Path::new(default_paths::SYSTEM_CONFIG);
    let mut loader = SettingsLoader { uses_system_config, ..SettingsLoader::default() };
    let name = path.to_string_lossy().into();
    let _literal = file::parse_file(&name, text, &mut loader.layers, &mut loader.errors, &mut loader.notes);
    loader.read_upper_layers(environment, arguments);
    loader.settings(environment, secrets)
}

/// Reads only the state directory, and returns it with the errors in the layers. Commands use it to contact a
/// daemon, which may have started with an older configuration than the current one.
pub fn state_dir(
    environment: &Environment,
    arguments: &ConfigArguments,
) -> (Setting<Option<PathBuf>>, Vec<Diagnostic>) {
    let mut loader = SettingsLoader::default();
    loader.read_file(&file::find(arguments.file(), environment));
    loader.read_upper_layers(environment, arguments);
    let directory = loader.state_dir(environment);
    (directory, loader.errors)
}

/// Reads settings from existing layers. `errors` are the errors from creating them.
#[cfg(test)]
pub(super) fn from_layers(
    layers: Layers,
    errors: Vec<Diagnostic>,
    environment: &Environment,
) -> Result<(Settings, Vec<ConfigNotice>), Vec<Diagnostic>> {
    SettingsLoader { layers, errors, ..SettingsLoader::default() }.settings(environment, SecretsToRead::None)
}

/// The input for a fuzz target.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FuzzInputKind {
    /// A file.
    File,
    /// A record and a source among the arguments.
    Arguments,
}

/// For the fuzz targets: reads the text as a file, or as a record and a source on the command line, and
/// renders all errors and notes. It opens no files.
pub fn fuzz(text: &str, input: FuzzInputKind) {
    let mut loader = SettingsLoader::default();
    if input == FuzzInputKind::File {
        let name = std::sync::Arc::from("dynflare.toml");
        let _literal = file::parse(&name, text, &mut loader.layers, &mut loader.errors);
    } else {
        let mut arguments = ConfigArguments::default();
        arguments.set_values("records", "--record", vec![text.to_owned()]);
        arguments.set_values("pool", "--source", vec![text.to_owned()]);
        arguments.add_to_layers(&mut loader.layers, &mut loader.notes);
    }
    match loader.settings(&Environment::default(), SecretsToRead::None) {
        Ok((settings, _)) => assert!(settings.effective().iter().all(|row| !row.to_json().is_null())),
        Err(errors) => {
            assert!(!errors.is_empty());
            for error in errors {
                assert!(!error.render(super::ColourMode::Never).is_empty());
                assert!(!error.to_json().is_null());
            }
        }
    }
}

/// The names of accounts, each with the location of a record or zone that uses it.
type AccountUses<'a> = Vec<(&'a str, &'a ConfigLocation)>;

/// The layers, and the errors and notes so far.
#[derive(Default)]
struct SettingsLoader {
    layers: Layers,
    errors: Vec<Diagnostic>,
    notes: Vec<ConfigNotice>,
    named_files: Vec<NamedFile>,
    /// Whether the system service uses the same configuration file.
    uses_system_config: bool,
}

impl SettingsLoader {
    fn read_file(&mut self, config_path: &ConfigFilePath) {
        self.uses_system_config = config_path.path() == Some(Path::new(default_paths::SYSTEM_CONFIG));
        file::read_config(config_path, &mut self.layers, &mut self.errors, &mut self.notes);
    }

    /// Adds the layers above the file.
    fn read_upper_layers(&mut self, environment: &Environment, arguments: &ConfigArguments) {
        environment::read(environment, &mut self.layers, &mut self.errors, &mut self.notes);
        arguments.add_to_layers(&mut self.layers, &mut self.notes);
        self.named_files = paths::complete(&mut self.layers, environment, &mut self.errors);
    }

    fn settings(
        mut self,
        environment: &Environment,
        secrets: SecretsToRead,
    ) -> Result<(Settings, Vec<ConfigNotice>), Vec<Diagnostic>> {
        // Most other errors would follow from it.
        if self.layers.has_syntax_error {
            return Err(self.errors);
        }
        let general = GeneralSettings::read(&self.layers, &mut self.errors);
        let owner = self.setting("owner", OwnerMark::unnamed(), parse_owner);
        let panel = self.setting("panel", None, parse_operators);
        let quorum = self.setting("quorum", None, parse_operators);
        let environment_of_sources = secrets.includes_sources().then_some(environment);
        let mut secrets_reader =
            SecretReader { environment: environment_of_sources, ..SecretReader::default() };
        let mut records = self.records(&owner.value, environment, secrets);
        let mut discovery = self.discovery(&owner.value, environment, secrets);
        // The examples are checked and completed with the other records.
        let configured = records.len();
        records.extend(discovery.iter_mut().flat_map(|table| std::mem::take(&mut table.examples)));
        let allowed = AllowedOperators::of(general.privacy.value, &records, &self.layers);
        let (pool, record_sources) = sources::configured_sources(
            &self.layers,
            (&records, allowed.as_ref()),
            &mut secrets_reader,
            &mut self.errors,
        );
        self.errors.extend(record_sources.assign(&mut records));
        let proxies = ProxySettings::read(&self.layers, environment, &mut self.errors, &mut self.notes);
        secrets_reader.environment = secrets.includes_notifications().then_some(environment);
        let policy = secrets.unreadable_policy();
        file::add_notification_tables(&mut self.layers, policy, &mut secrets_reader, &mut self.errors);
        let mut notify = super::notify::read(&self.layers, policy, &mut secrets_reader, &mut self.errors);
        for target in notify.values_mut() {
            target.proxies.get_or_insert_with(|| proxies.for_notifications());
        }
        secrets_reader.environment = secrets.includes_serve().then_some(environment);
        let serve = super::serve::read(&self.layers, &mut secrets_reader, &mut self.errors);
        secrets_reader.environment =
            matches!(secrets, SecretsToRead::All | SecretsToRead::Run).then_some(environment);
        let page_password = self.page_password(&mut secrets_reader);
        self.notes.append(&mut secrets_reader.notes);
        let rules = match (&allowed, panel.value, quorum.value) {
            (Some(_), None, None) => self.rules((Some(1), Some(1)), &general),
            (Some(_) | None, panel, quorum) => self.rules((panel, quorum), &general),
        };
        self.check_pool(&pool, &rules, (&records, allowed.as_ref()));
        if let Some(allowed) = &allowed {
            allowed.check_families(&pool, &records, (&self.layers, &mut self.errors));
            self.notes.push(allowed.notice(&pool.value, &rules));
        }
        let uplinks = uplinks::read(&self.layers, &mut self.errors);
        uplinks::validate(&mut records, &uplinks, &self.layers, &mut self.errors, &mut self.notes);
        record_policy::apply_to_records(&general, &mut records, &self.layers, &mut self.errors);
        self.notes.extend(record_policy::ineffective_on_no_address_notice(&records, &pool.value));
        record_policy::check_cleanup_policies(
            &records,
            &general.max_deletions,
            &self.layers,
            &mut self.errors,
        );
        cluster::check_lease(general.lease.value.as_deref(), &records, &self.layers, &mut self.errors);
        let record_accounts: AccountUses<'_> =
            records.iter().map(|record| (record.account.as_str(), &record.location)).collect();
        let zone_accounts: AccountUses<'_> =
            serve.iter().flat_map(ServeSettings::accounts_of_zones).collect();
        let unused_accounts = self.unused_accounts(record_accounts.iter().chain(&zone_accounts));
        let record_accounts = record_accounts.into_iter().filter(|_| secrets.includes_records());
        let zone_accounts = zone_accounts.into_iter().filter(|_| secrets.includes_serve());
        let (accounts, credential_sources) =
            self.accounts(&record_accounts.chain(zone_accounts).collect::<AccountUses<'_>>(), environment);
        let router_events = self.router_events(&pool.value);
        let examples = records.split_off(configured);
        let max_deletions = general.max_deletions.value;
        let discovery = discovery.map(|table| self.discovery_settings(table, examples, max_deletions));
        let leftovers = leftover_variables::notices(environment, &self.layers);
        let mut settings = Settings {
            has_leftover_variables: !leftovers.is_empty(),
            named_files: std::mem::take(&mut self.named_files),
            general,
            records,
            paused: Vec::new(),
            discovery,
            unused_accounts,
            uplinks,
            accounts,
            credential_sources,
            notify,
            serve,
            other_secrets: secrets_reader.secrets,
            pool,
            record_sources,
            rules,
            panel: Setting { value: rules.panel_size(), origin: panel.origin },
            quorum: Setting { value: rules.quorum(), origin: quorum.origin },
            router_events,
            page_password,
            has_record_list: self
                .layers
                .location("records")
                .is_some_and(|list| matches!(list.origin(), Origin::File { .. })),
            config_file: Err(Vec::new()),
            // All secrets are read by now, so the list is complete.
            loaded_files: environment.opened_files(),
            secret_programs: environment.started_programs(),
            owner,
            ca_files: self.ca_files(),
            proxies,
            state_dir: self.state_dir(environment),
            schedule: schedule::read(&self.layers, environment, &mut self.errors),
            rows: Vec::new(),
        };
        settings.rows = effective::rows(&settings, &self.layers);
        settings.paused = settings.records.extract_if(.., |record| record.is_paused).collect();
        if self.errors.is_empty() {
            return Ok((settings, [self.notes, leftovers].concat()));
        }
        let mut errors = sorted(self.errors);
        for error in errors.iter_mut().filter(|error| error.hint.is_none()) {
            let text = error
                .location
                .as_ref()
                .map(|location| &location.config_text().shown()[location.shown_range()]);
            error.hint = text.and_then(pasted::lookalike_hint);
        }
        environment.explain_removed_variables(&mut errors);
        Err(errors)
    }

    fn setting<T>(
        &mut self,
        key: &str,
        default: T,
        read: impl Fn(&LocatedValue) -> Result<T, Diagnostic>,
    ) -> Setting<T> {
        self.layers.setting(key, default, read, &mut self.errors)
    }

    fn page_password(&mut self, secrets: &mut SecretReader<'_>) -> Option<Setting<Secret>> {
        let value = self.layers.values("page_password").last()?;
        let password =
            secrets.read(value, "the password of the page").map_err(|error| self.errors.push(error)).ok()?;
        if password.expose().chars().count() < MIN_PASSWORD_LENGTH {
            let message =
                format!("the password of the page must have at least {MIN_PASSWORD_LENGTH} characters");
            self.errors.push(Diagnostic::error(message, &value.location));
        }
        if !cfg!(feature = "setup") {
            let message =
                "this program was built without changes in the browser; use a build with the feature `setup`";
            self.errors.push(Diagnostic::error(message, &value.location));
        }
        Some(Setting::at(password, &value.location))
    }

    fn router_events(&mut self, pool: &[Source]) -> Setting<RouterEventMode> {
        self.setting("router_events", RouterEventMode::default_for_sources(pool), |value| {
            value.one_of(RouterEventMode::WORDS)
        })
    }

    fn rules(
        &mut self,
        (panel, quorum): (Option<usize>, Option<usize>),
        general: &GeneralSettings,
    ) -> QuorumRules {
        let times = time_limits::for_deadline(general.deadline.value);
        QuorumRules::new(panel, quorum, general.rule.value)
            .and_then(|rules| rules.with_timeouts(times))
            .unwrap_or_else(|error| {
                let location = self.layers.location("quorum").or_else(|| self.layers.location("panel"));
                self.errors.push(Diagnostic::without_location(error.to_string()).at(location));
                QuorumRules::default()
            })
    }

    /// The accounts that neither a record nor a zone of `[serve]` uses: tables, and built-in accounts with
    /// variables.
    fn unused_accounts<'a>(
        &self,
        used_names: impl Iterator<Item = &'a (&'a str, &'a ConfigLocation)>,
    ) -> Vec<Setting<String>> {
        let used_names: BTreeSet<&str> = used_names.map(|(name, _)| *name).collect();
        let tables = self.layers.providers.iter().map(|(name, table)| (name.as_str(), &table.location));
        let from_credentials = self.layers.credentials.iter().filter_map(|(name, credentials)| {
            let value = credentials.environment.values().chain(credentials.arguments.values()).next()?;
            Some((*name, &value.location))
        });
        let from_credentials =
            from_credentials.filter(|(name, _)| !self.layers.providers.contains_key(*name));
        let unused = tables.chain(from_credentials).filter(|(name, _)| !used_names.contains(name));
        unused.map(|(name, location)| Setting::at(name.to_owned(), location)).collect()
    }

    fn ca_files(&mut self) -> Vec<Setting<PathBuf>> {
        let mut files = Vec::new();
        for value in self.layers.values("ca_file") {
            let items = match &value.value {
                // A path may contain commas.
                ConfigValue::Untyped(_) => vec![value.clone()],
                _ => value.items().unwrap_or_else(|error| {
                    self.errors.push(with_key_name("ca_file", error));
                    Vec::new()
                }),
            };
            for item in items {
                match item.text() {
                    Ok("") => {
                        self.errors.push(Diagnostic::error("`ca_file`: the path is empty", &item.location));
                    }
                    Ok(path) => {
                        self.notes.extend(relative_path_notice("ca_file", Path::new(path), &item.location));
                        files.push(Setting::at(PathBuf::from(path), &item.location));
                    }
                    Err(error) => self.errors.push(with_key_name("ca_file", error)),
                }
            }
        }
        files
    }

    fn state_dir(&mut self, environment: &Environment) -> Setting<Option<PathBuf>> {
        let configured = self.setting("state_dir", None, |value| match value.text()? {
            "" => Err(Diagnostic::error("the path is empty", &value.location)),
            path => Ok(Some(PathBuf::from(path))),
        });
        if configured.origin != Origin::Default {
            if let (Some(path), Some(location)) = (&configured.value, self.layers.location("state_dir")) {
                self.notes.extend(relative_path_notice("state_dir", path, location));
            }
            return configured;
        }
        let default_dir = default_paths::state_dir(default_paths::CURRENT_PLATFORM, environment);
        let is_service = matches!(default_dir, Some(("STATE_DIRECTORY", _)));
        if self.uses_system_config
            && !is_service
            && let Some(path) = default_paths::writable_directory(Path::new(default_paths::SERVICE_STATE_DIR))
        {
            // Commands next to the service continue with its state, instead of one of their own.
            return Setting::from_default(Some(path));
        }
        default_dir.map_or(Setting::from_default(None), |(name, path)| Setting {
            value: Some(path),
            origin: variable_origin(name),
        })
    }

    /// Opens the accounts that are used, and checks the tables of all others.
    fn accounts(
        &mut self,
        used: &[(&str, &ConfigLocation)],
        environment: &Environment,
    ) -> (BTreeMap<String, AccountSettings>, BTreeMap<String, String>) {
        let (mut accounts, mut credential_sources) = (BTreeMap::new(), BTreeMap::new());
        // Missing credentials would be reported as a second error with the same cause.
        let used = if self.layers.has_misplaced_credentials { &[] } else { used };
        let used = used.iter().map(|&(name, location)| (name, location, true));
        let tables =
            self.layers.providers.iter().map(|(name, table)| (name.as_str(), &table.location, false));
        let mut seen = BTreeSet::new();
        for (name, location, is_used) in used.chain(tables).filter(|(name, ..)| seen.insert(*name)) {
            let table = self.layers.providers.get(name);
            // An unknown account without a table is reported with its record.
            let provider = accounts::provider_of(name, &self.layers)
                .map_err(|error| self.errors.extend(table.map(|_| error)));
            let Some(provider) = provider.ok().and_then(registry::find) else { continue };
            let empty = ConfigTable { location: location.clone(), entries: Vec::new() };
            let mut reader = AccountReader {
                name,
                provider,
                table: table.unwrap_or(&empty),
                is_used,
                layers: &self.layers,
                environment,
                credential_sources: BTreeMap::new(),
                errors: &mut self.errors,
                notes: &mut self.notes,
            };
            accounts.extend(reader.read().map(|account| (name.to_owned(), account)));
            let description = credential_source::describe(&reader.credential_sources);
            credential_sources.extend(description.map(|description| (name.to_owned(), description)));
        }
        (accounts, credential_sources)
    }
}

fn parse_operators(value: &LocatedValue) -> Result<Option<usize>, Diagnostic> {
    value.integer(1..=MAX_OPERATORS).map(|number| usize::try_from(number).ok())
}

fn parse_owner(value: &LocatedValue) -> Result<OwnerMark, Diagnostic> {
    OwnerMark::of(value.text()?.trim()).map_err(|error| Diagnostic::error(error.to_string(), &value.location))
}

/// Sorts the errors by layer, and within the file by position.
fn sorted(mut errors: Vec<Diagnostic>) -> Vec<Diagnostic> {
    use super::origin::ConfigInput;
    errors.sort_by_key(|error| {
        error.location.as_ref().map(|location| match &location.config_text().input {
            ConfigInput::File(_) => (0, String::new(), location.shown_range().start),
            ConfigInput::Variable(name) => (1, name.to_string(), location.shown_range().start),
            ConfigInput::Argument(_) => (2, String::new(), 0),
        })
    });
    errors
}
