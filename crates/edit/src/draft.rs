//! A configuration file with changes that are not saved yet.

mod differences;
mod secrets;

use super::EditError;
use dynflare_command::exit::Exit;
use dynflare_command::output_file::{self, FileToWrite, StagedFiles};
use dynflare_config::open_adapters::OpenAdapters;
use dynflare_config::{
    self as config, ConfigArguments, ConfigEditor, ConfigNotice, Diagnostic, Environment, Installation,
    MAX_CONFIG_SIZE, SecretsToRead, Settings, default_config_paths,
};
use dynflare_core::encoding::decode_text;
use dynflare_core::quantity::format_size;
use dynflare_engine::config_lock::ConfigLock;
use dynflare_net::error::os_error_text;
use dynflare_net::secret::Secret;
use dynflare_report::problem::Problem;
use parking_lot::Mutex;
pub use secrets::BackupPolicy;
use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The variables that can contain the records. The last one that is set applies.
pub const RECORDS_VARIABLES: [&str; 2] = ["RECORDS", "DYNFLARE_RECORDS"];

/// The prefix of the variables that contain the new secrets while the draft is tested.
const VARIABLE_PREFIX: &str = "draft.";

/// A configuration with its changes.
#[derive(Clone, Default)]
pub struct ConfigDraft {
    pub path: PathBuf,
    pub file: ConfigEditor,
    /// The secrets to save, by the paths of their files. A relative one starts next to the configuration.
    pub secrets: Vec<(String, Secret)>,
    /// The new secrets that are in the text itself.
    inline_secrets: Vec<Secret>,
    pub backups: BackupPolicy,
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
    /// Loading takes long for a large file, and runs the programs of secrets.
    last_loaded: Arc<Mutex<Option<LoadResult>>>,
}

type LoadResult = (LoadInput, Arc<Settings>);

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
        file.comment(&["version"], "Dynflare updates these records with this machine's public address.");
        file.set(&["records"], toml_edit::Array::new());
        file.begin_paragraph(&["records"], "To change them: dynflare add, dynflare set, dynflare remove");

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
        let path = config::config_path(environment, arguments).unwrap_or_else(|| default_path(environment));
        let mut draft = Self::new(path, environment, arguments);

        let mut loaded = None;
        if !draft.path.symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound) {
            // Reports errors with their locations.
            loaded = Some(
                config::load(environment, arguments, SecretsToRead::None).map_err(EditError::Invalid)?.0,
            );
            draft.file = draft.parse_previous()?;
        }

        for name in RECORDS_VARIABLES {
            if let Some(value) = environment.get(name) {
                let records = value.split([',', '\n']).map(str::trim).filter(|record| !record.is_empty());
                draft.file.set(&["records"], records.collect::<toml_edit::Value>());
                draft.environment = draft.environment.without(name);
                draft.records_variable = Some(name);
            }
        }

        draft.initial_text = draft.file.to_string();
        *draft.last_loaded.lock() =
            loaded.map(|settings| (draft.load_input(SecretsToRead::None), Arc::new(settings)));
        Ok(draft)
    }

    fn parse_previous(&self) -> Result<ConfigEditor, EditError> {
        match self.previous.as_deref().and_then(ConfigEditor::from_bytes) {
            Some(file) if file.get(&["version"]).is_some() => Ok(file),
            Some(mut file) if file.keys(&[]).is_empty() => {
                file.begin("version", 1);
                Ok(file)
            }
            Some(_) | None => {
                let cause = "it is the configuration of another client";
                Err(EditError::usage(&self.cannot_change(), cause, Some("convert it with `dynflare import`")))
            }
        }
    }

    /// Ignores the credentials in variables if the file works without them. They are then free for a new account.
    pub fn prefer_saved_credentials(&mut self) {
        let plain = Self { environment: self.environment.without_accounts(), ..self.clone() };
        let has_variables = plain.environment.setting_variables() != self.environment.setting_variables();
        if has_variables
            && self.records_variable.is_none()
            && plain.settings(SecretsToRead::ReadRecords).is_ok()
        {
            *self = plain;
        }
    }

    /// Whether the file does not exist yet.
    pub fn is_new(&self) -> bool {
        self.previous.is_none()
    }

    /// Whether saving would change something.
    pub(crate) fn has_changes(&self) -> bool {
        !self.secrets.is_empty() || self.has_changed_text()
    }

    fn has_changed_text(&self) -> bool {
        self.initial_text != self.file.to_string()
    }

    pub fn previous_text(&self) -> String {
        decode_text(self.previous.as_deref().unwrap_or_default())
    }

    /// The settings that would result from saving.
    pub fn settings(&self, secrets: SecretsToRead) -> Result<Arc<Settings>, EditError> {
        let input = self.load_input(secrets);
        if let Some((_, settings)) = self.last_loaded.lock().as_ref().filter(|(last, _)| *last == input) {
            return Ok(Arc::clone(settings));
        }

        let settings = Arc::new(self.load(secrets).map_err(EditError::in_draft)?.0);
        *self.last_loaded.lock() = Some((input, Arc::clone(&settings)));
        Ok(settings)
    }

    /// The settings with the secrets of these accounts. If those of another account cannot be read, its records are left out.
    pub(crate) fn settings_for(&self, is_needed: impl Fn(&str) -> bool) -> Result<Arc<Settings>, EditError> {
        self.settings(SecretsToRead::ReadRecords).or_else(|_| {
            let settings = self.settings(SecretsToRead::None)?;
            let others = settings.all_records().filter(|record| !is_needed(&record.account));
            let texts: BTreeSet<&String> =
                others.flat_map(|record| record.duplicate_texts.iter().chain([&record.text])).collect();

            let mut reduced = self.clone();
            reduced.file.remove_records(|text| texts.contains(&text.to_owned()));
            reduced.file.remove(&["discovery"]);
            reduced.settings(SecretsToRead::ReadRecords)
        })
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
    pub fn load(&self, secrets: SecretsToRead) -> Result<(Settings, Vec<ConfigNotice>), Vec<Diagnostic>> {
        let variable = |name: &str| format!("{VARIABLE_PREFIX}{name}");
        let text = self.text_with_references(|name| format!("env:{}", variable(name)));
        if text.len() as u64 > MAX_CONFIG_SIZE {
            let message = format!("the configuration would be larger than {}", format_size(MAX_CONFIG_SIZE));
            return Err(vec![Diagnostic::without_location(message)]);
        }

        let environment =
            self.secrets.iter().fold(self.environment.clone(), |environment, (name, secret)| {
                environment.with(&variable(name), secret.expose())
            });
        let (mut settings, notices) =
            config::load_text(&environment, &self.arguments, (&self.path, &text), secrets)?;
        settings.credential_sources.retain(|_, source| !source.description.contains(VARIABLE_PREFIX));
        Ok((settings, notices))
    }

    /// The secrets and the configuration, in this order, so that the configuration never refers to missing files.
    pub fn files(&self) -> Vec<FileToWrite> {
        let mut files = self.secret_files();
        if self.has_changed_text() {
            let needs_backup = self.backups == BackupPolicy::SecretsAndConfig;
            files.push(FileToWrite {
                needs_backup,
                ..FileToWrite::usual(self.path.clone(), self.file.to_bytes())
            });
        }

        let backup_dir = self.new_files_dir();
        for file in files.iter_mut().filter(|_| backup_dir != Path::new("")) {
            file.backup_dir = Some(self.path.with_file_name(backup_dir));
        }
        files
    }

    /// Whether this is the configuration of the service. A container has none.
    pub fn is_of_service(&self) -> bool {
        Installation::current().is_service_config(&self.path)
    }

    fn cannot_change(&self) -> String {
        format!("cannot change {}", self.path.display())
    }

    /// Fails if only root can change the file, and the user is another one.
    pub fn check_user(&self) -> Result<(), EditError> {
        let is_denied = output_file::check_writable(&self.path)
            .is_err_and(|error| error.kind() == ErrorKind::PermissionDenied);
        if !is_denied || !self.is_of_service() || self.records_variable.is_some() {
            return Ok(());
        }

        let (cause, hint) = if self.environment.is_for_service() {
            ("the service's user may not write it", "allow that with `sudo chmod u+w`, or edit the file")
        } else {
            (
                "it is the configuration of the service, which only root can change",
                "run the command with `sudo`",
            )
        };
        Err(EditError::failed(&self.cannot_change(), cause, Some(hint)))
    }

    /// Fails if the file was changed since it was read.
    pub fn check_unchanged(&self) -> Result<(), EditError> {
        if config::read_config_bytes(&self.path).ok() == self.previous {
            return Ok(());
        }
        Err(EditError::failed(&self.cannot_change(), "it was edited in the meantime", Some("try again")))
    }

    /// Fails if the text has changed and cannot be saved. The message says what the user must change instead.
    pub fn check_writable(&self) -> Result<(), EditError> {
        if self.has_changed_text() { self.check_can_change() } else { Ok(()) }
    }

    /// Fails if a new secret could not be saved, which also needs a new file or a backup. Call this before asking for one.
    pub fn check_can_save_secret(&self) -> Result<(), EditError> {
        self.check_can_change()?;
        self.check_path(&Path::new(".").join(&self.path).with_file_name(self.new_files_dir()))
    }

    /// Fails if no change of the text could be saved.
    pub fn check_can_change(&self) -> Result<(), EditError> {
        if let Some(name) = self.records_variable {
            return Err(self.read_only_error(&format!("it is in variables, such as {name}"), None));
        }

        self.check_path(&self.path)
    }

    fn check_path(&self, path: &Path) -> Result<(), EditError> {
        output_file::check_writable(path).map_err(|error| {
            self.read_only_error(
                &format!("{}: {}", path.display(), os_error_text(&error)),
                Some((path, error.kind())),
            )
        })
    }

    /// `denied` is the file that cannot be written, with the reason.
    fn read_only_error(&self, cause: &str, denied: Option<(&Path, ErrorKind)>) -> EditError {
        let remedy = match (Installation::current().container(), denied) {
            (Some(container), Some((path, ErrorKind::PermissionDenied))) => Some(container.file_hint(path)),
            (Some(_), Some(_)) => Some("mount a volume or a folder there: no single file, and without `:ro`".to_owned()),
            (Some(_), None) => Some("to make changes with commands or in a browser, start the container with DYNFLARE_PAGE_PASSWORD in place of RECORDS".to_owned()),
            (None, _) if self.is_for_browser && self.is_of_service() => {
                Some("let the service save changes with `sudo dynflare service install`".to_owned())
            }
            (None, _) => None,
        };

        // The differences of a new file are all of it.
        let has_differences =
            self.has_changed_text() && (remedy.is_none() || denied.is_none() || !self.is_new());
        let (end, differences) = if has_differences { (":", self.differences()) } else { Default::default() };
        let by_hand = format!("make this change where the configuration comes from{end}");
        let hint = match remedy {
            Some(remedy) if has_differences => format!("{remedy}; or {by_hand}"),
            remedy => remedy.unwrap_or(by_hand),
        };
        let problem = Problem::error("cannot change the configuration").with_cause(cause).with_hint(hint);
        EditError::Failed(vec![problem.with_listing(differences)], Exit::Failed)
    }

    /// Writes the files under temporary names.
    pub(crate) fn stage(&self) -> Result<StagedFiles, EditError> {
        StagedFiles::prepare(&self.files()).map_err(|failure| match failure.error.kind() {
            ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem => {
                let cause =
                    format!("{} or its directory: {}", failure.path.display(), os_error_text(&failure.error));
                self.read_only_error(
                    &cause,
                    Some((failure.path.parent().unwrap_or(&failure.path), failure.error.kind())),
                )
            }
            _ => failure.into(),
        })
    }

    /// Writes the files, or none of them. This does not involve DNS, and does not wait for the daemon.
    pub fn save(&self, _lock: &ConfigLock) -> Result<StagedFiles, EditError> {
        self.check_unchanged()?;
        self.check_writable()?;
        Ok(output_file::write(&self.files())?)
    }
}

/// The path of a new configuration: the system-wide one for root, otherwise the user's.
pub fn default_path(environment: &Environment) -> PathBuf {
    let paths = default_config_paths(environment);
    let path = if dynflare_command::privileges::sandbox::is_root() { paths.last() } else { paths.first() };
    path.cloned().unwrap_or_else(|| PathBuf::from("dynflare.toml"))
}
