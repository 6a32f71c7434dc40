//! A configuration file with changes that are not saved yet.

mod differences;
mod saving;
mod secrets;
pub(crate) mod target_secrets;
pub mod variables;

use crate::entries::entry_texts;
use crate::{EditError, config_keys};
use dynflare_config::{
    self as config, ConfigArguments, ConfigEditor, ConfigNotice, Diagnostic, Environment,
    Installation, MAX_CONFIG_SIZE, SecretsToRead, Settings, default_config_paths,
};
use dynflare_messages::step::ReplacedClient;
use dynflare_net::secret::Secret;
use dynflare_net::text::encoding::decode_text;
use dynflare_net::text::quantity::format_size;
use dynflare_provider::registry::{AdapterKind, ProviderInfo};
use dynflare_round_setup::open_adapters::OpenAdapters;
use parking_lot::Mutex;
pub use secrets::BackupPolicy;
use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::sync::Arc;

/// The variables that can contain the records. The last one that is set applies.
const RECORDS_VARIABLES: [&str; 2] = ["RECORDS", "DYNFLARE_RECORDS"];

/// The prefix of the variables that contain the new secrets while the draft is tested.
const VARIABLE_PREFIX: &str = "draft.";

/// A configuration with its changes.
#[derive(Clone, Default)]
pub struct ConfigDraft {
    /// Where the configuration is saved.
    pub path: PathBuf,
    /// The text, with the changes.
    pub file: ConfigEditor,
    /// The secrets to save, by the paths of their files. A relative one starts next to the
    /// configuration.
    pub secrets: Vec<(String, Secret)>,
    /// The new secrets that are in the text itself.
    inline_secrets: Vec<Secret>,
    /// Which replaced files are kept.
    pub backups: BackupPolicy,
    /// The variables with which the draft is loaded.
    pub environment: Environment,
    /// The settings on the command line. They apply to the tests, and are not saved.
    pub arguments: ConfigArguments,
    /// The sessions at the providers. The owner of the command closes them.
    pub adapters: OpenAdapters,
    /// Whether only the changes are accepted that the browser may make.
    pub is_for_browser: bool,
    /// The content of the file, if it exists.
    previous: Option<Vec<u8>>,
    /// The text of the draft before its first change.
    initial_text: String,
    /// The variable that has the records, which the file then does not have.
    records_variable: Option<&'static str>,
    /// Whether the text is converted from the settings of another client, and so cannot change.
    is_converted: bool,
    /// The client whose variables the text is converted from.
    replaced_client: Option<ReplacedClient>,
    /// Loading takes long for a large file, and runs the programs of secrets.
    last_loaded: Arc<Mutex<Option<CachedSettings>>>,
}

struct CachedSettings {
    input: LoadInput,
    settings: Arc<Settings>,
}

/// Everything that the settings of a draft depend on.
#[derive(PartialEq, Eq)]
struct LoadInput {
    text: String,
    new_secrets: Vec<String>,
    variable_names: String,
    secrets: SecretsToRead,
}

impl ConfigDraft {
    /// A configuration without records, which replaces the file if it exists.
    pub fn new(path: PathBuf, environment: &Environment, arguments: &ConfigArguments) -> Self {
        let mut file = ConfigEditor::default();
        file.set(&["version"], 1);
        file.comment(
            &["version"],
            "Dynflare updates these records with this machine's public IP address.",
        );
        file.set(&["records"], toml_edit::Array::new());
        file.begin_paragraph(
            &["records"],
            "To change them: dynflare add, dynflare set, dynflare remove",
        );

        Self {
            previous: config::read_config_bytes(&path).ok(),
            path,
            file,
            environment: environment.clone(),
            arguments: arguments.without_file_and_records(),
            ..Self::default()
        }
    }

    /// The configuration that is in effect, or a new one if there is none.
    pub fn open(environment: &Environment, arguments: &ConfigArguments) -> Result<Self, EditError> {
        let draft = Self::open_any_format(environment, arguments)?;
        if draft.is_converted { Err(draft.other_client_error()) } else { Ok(draft) }
    }

    /// The same for a task that may only change the saved state or DNS. The file of another client
    /// is accepted until the task changes the text.
    pub fn open_any_format(
        environment: &Environment,
        arguments: &ConfigArguments,
    ) -> Result<Self, EditError> {
        let path = config::config_path(environment, arguments)
            .unwrap_or_else(|| default_path(environment));
        let mut draft = Self::new(path, environment, arguments);

        let mut loaded = None;
        let is_missing =
            draft.path.symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound);
        if !is_missing {
            // Reports errors with their locations.
            let (settings, _) = config::load(environment, arguments, SecretsToRead::None)
                .map_err(EditError::Invalid)?;
            loaded = Some(Arc::new(settings));

            let converted =
                config::converted_text(&draft.path, &draft.previous_text(), environment);
            let converted = converted.and_then(|text| ConfigEditor::from_bytes(text.as_bytes()));
            draft.is_converted = converted.is_some();
            draft.file = converted.map_or_else(|| draft.parse_previous(), Ok)?;
        }

        if let Some(variables) = config::client_variables(environment, arguments) {
            draft.use_client_variables(variables)?;
        }
        draft.take_records_from_variables(environment);
        draft.initial_text = draft.file.to_string();

        if let Some(settings) = loaded {
            let input = draft.load_input(SecretsToRead::None);
            *draft.last_loaded.lock() = Some(CachedSettings { input, settings });
        }
        Ok(draft)
    }

    /// The file, unless a variable has the records.
    pub(crate) fn file_with_records(&self) -> Option<&std::path::Path> {
        if self.records_variable.is_some() { None } else { Some(&self.path) }
    }

    /// Moves the records of a variable into the text, where a task can change them.
    fn take_records_from_variables(&mut self, environment: &Environment) {
        for name in RECORDS_VARIABLES {
            if let Some(value) = environment.get(name) {
                let records =
                    value.split([',', '\n']).map(str::trim).filter(|record| !record.is_empty());
                self.file.set(&["records"], records.collect::<toml_edit::Value>());
                self.environment = self.environment.clone().without(name);
                self.records_variable = Some(name);
            }
        }
    }

    fn parse_previous(&self) -> Result<ConfigEditor, EditError> {
        match self.previous.as_deref().and_then(ConfigEditor::from_bytes) {
            Some(file) if file.get(&["version"]).is_some() => Ok(file),
            Some(mut file) if file.keys(&[]).is_empty() => {
                file.begin("version", 1);
                Ok(file)
            }
            _ => Err(self.other_client_error()),
        }
    }

    fn other_client_error(&self) -> EditError {
        if let Some(client) = self.replaced_client {
            return variables::replaced_client_error(client);
        }

        let cause = "it is the configuration of another client";
        EditError::usage(
            &self.cannot_change(),
            cause,
            Some("convert it with `dynflare import FILE`"),
        )
    }

    /// Ignores the credentials in variables if the file works without them. They are then free for
    /// a new account.
    pub fn prefer_saved_credentials(&mut self) {
        let plain = Self { environment: self.environment.without_accounts(), ..self.clone() };
        let has_variables =
            plain.environment.setting_variables() != self.environment.setting_variables();
        if has_variables
            && self.records_variable.is_none()
            && !self.refers_to_variable_missing_in(&plain.environment)
            && plain.settings(SecretsToRead::ReadRecords).is_ok()
        {
            *self = plain;
        }
    }

    /// Whether the file has an `env:` reference to a variable that is set, but not in `other`.
    /// Loading does not show that for an account without records, whose secrets are not read.
    fn refers_to_variable_missing_in(&self, other: &Environment) -> bool {
        let texts = self.file.strings();
        let mut names =
            texts.iter().filter_map(|text| text.trim().strip_prefix("env:")).map(str::trim);
        names.any(|name| self.environment.get(name).is_some() && other.get(name).is_none())
    }

    /// Whether the file does not exist yet.
    pub fn is_new(&self) -> bool {
        self.previous.is_none()
    }

    /// Whether saving would change something.
    pub fn has_changes(&self) -> bool {
        !self.secrets.is_empty() || self.has_changed_text()
    }

    fn has_changed_text(&self) -> bool {
        self.initial_text != self.file.to_string()
    }

    /// The text of the file when it was read. Empty if it did not exist.
    pub fn previous_text(&self) -> String {
        decode_text(self.previous.as_deref().unwrap_or_default())
    }

    /// The settings that would result from saving.
    pub fn settings(&self, secrets: SecretsToRead) -> Result<Arc<Settings>, EditError> {
        if self.is_converted && self.has_changes() {
            return Err(self.other_client_error());
        }

        let input = self.load_input(secrets);
        if let Some(cached) = self.last_loaded.lock().as_ref()
            && cached.input == input
        {
            return Ok(Arc::clone(&cached.settings));
        }

        let (settings, _) = self.load(secrets).map_err(EditError::in_draft)?;
        let settings = Arc::new(settings);
        *self.last_loaded.lock() = Some(CachedSettings { input, settings: Arc::clone(&settings) });
        Ok(settings)
    }

    /// The same without reading any secrets.
    pub fn settings_without_secrets(&self) -> Result<Arc<Settings>, EditError> {
        self.settings(SecretsToRead::None)
    }

    /// The provider of an account.
    pub fn provider_of(&self, account: &str) -> Option<&'static ProviderInfo> {
        config_keys::provider_of(&self.file, account)
    }

    /// The same for a message.
    pub(crate) fn provider_name(&self, account: &str) -> &'static str {
        self.provider_of(account).map_or("the provider", |info| info.name)
    }

    /// Whether the provider of an account can neither return nor delete records.
    pub(crate) fn is_write_only(&self, account: &str) -> bool {
        self.provider_of(account).is_some_and(|info| info.adapter == AdapterKind::Push)
    }

    /// Whether the text has a table for this account.
    pub fn has_account_table(&self, account: &str) -> bool {
        self.file.get(&["providers", account]).is_some()
    }

    /// The text of a key in the table of an account.
    pub fn account_setting(&self, account: &str, key: &str) -> Option<&str> {
        self.file.get(&["providers", account, key])?.as_str()
    }

    /// Fails if the draft is not a valid configuration. Secrets are not read.
    pub(crate) fn check_valid(&self) -> Result<(), EditError> {
        self.settings_without_secrets()?;
        Ok(())
    }

    /// The settings with the secrets of these accounts. If those of another account cannot be read,
    /// its records are left out.
    pub(crate) fn settings_for(
        &self,
        is_needed: impl Fn(&str) -> bool,
    ) -> Result<Arc<Settings>, EditError> {
        if let Ok(settings) = self.settings(SecretsToRead::ReadRecords) {
            return Ok(settings);
        }

        let settings = self.settings_without_secrets()?;
        let others = settings.all_records().filter(|record| !is_needed(&record.account));
        let texts: BTreeSet<String> = others.flat_map(entry_texts).collect();

        let mut reduced = self.clone();
        reduced.file.remove_records(|text| texts.contains(text));
        reduced.file.remove(&["discovery"]);
        reduced.settings(SecretsToRead::ReadRecords)
    }

    fn load_input(&self, secrets: SecretsToRead) -> LoadInput {
        LoadInput {
            text: self.file.to_string(),
            new_secrets: self
                .secrets
                .iter()
                .map(|(name, secret)| format!("{name} {}", secret.expose()))
                .collect(),
            variable_names: format!("{:?}", self.environment),
            secrets,
        }
    }

    /// Loads the draft, and returns the errors with their locations.
    pub fn load(
        &self,
        secrets: SecretsToRead,
    ) -> Result<(Settings, Vec<ConfigNotice>), Vec<Diagnostic>> {
        if self.replaced_client.is_some() {
            return config::load(&self.environment, &self.arguments, secrets);
        }

        let variable = |name: &str| format!("{VARIABLE_PREFIX}{name}");
        let text = self.text_with_references(|name| format!("env:{}", variable(name)));
        if text.len() as u64 > MAX_CONFIG_SIZE {
            let message =
                format!("the configuration would be larger than {}", format_size(MAX_CONFIG_SIZE));
            return Err(vec![Diagnostic::without_location(message)]);
        }

        let mut environment = self.environment.clone();
        for (name, secret) in &self.secrets {
            environment = environment.with(&variable(name), secret.expose());
        }

        let (mut settings, notices) =
            config::load_text(&environment, &self.arguments, (&self.path, &text), secrets)?;
        settings
            .credential_sources
            .retain(|_, source| !source.description.contains(VARIABLE_PREFIX));
        Ok((settings, notices))
    }

    /// Whether this is the configuration of the service. A container has none.
    pub fn is_of_service(&self) -> bool {
        Installation::current().is_service_config(&self.path)
    }

    fn cannot_change(&self) -> String {
        format!("cannot change {}", self.path.display())
    }
}

/// Whether the command line contains records.
pub fn has_records_argument(arguments: &ConfigArguments) -> bool {
    arguments.values().any(|(key, _)| key == "records")
}

/// Whether a variable contains the records.
pub fn has_records_variable(environment: &Environment) -> bool {
    RECORDS_VARIABLES.iter().any(|name| environment.get(name).is_some())
}

/// The path of a new configuration: the system-wide one for root, otherwise the user's. A container
/// only keeps what is in a volume.
pub fn default_path(environment: &Environment) -> PathBuf {
    if Installation::current().container().is_some()
        && let Some(path) = config::path_for_daemon(environment)
    {
        return path;
    }

    let paths = default_config_paths(environment);
    // On Windows, other users could read a new file in the system's folder until the installation
    // of the service protects it.
    let has_system_folder =
        cfg!(unix) || Installation::current().kind == config::InstallationKind::Service;
    let path = if config::is_root() && has_system_folder { paths.last() } else { paths.first() };
    path.cloned().unwrap_or_else(|| PathBuf::from("dynflare.toml"))
}
