//! A configuration file with changes that are not saved yet, and its new secrets.

use super::EditError;
use crate::generate::SERVICE_CONFIG;
use crate::output_file::{self, FileToWrite, WrittenFiles, unused_name};
use dynflare_command::exit::Exit;
use dynflare_config::{
    self as config, ConfigArguments, ConfigEditor, ConfigNotice, Diagnostic, Environment, SecretsToRead,
    Settings, default_config_paths,
};
use dynflare_net::secret::Secret;
use dynflare_report::human::error_text;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

/// The variables that can contain the records. The last one that is set applies.
pub(crate) const RECORDS_VARIABLES: [&str; 2] = ["RECORDS", "DYNFLARE_RECORDS"];

/// The prefix of the variables that contain the new secrets while the draft is tested.
const VARIABLE_PREFIX: &str = "draft.";

/// A configuration with its changes.
#[derive(Clone, Debug, Default)]
pub(crate) struct ConfigDraft {
    pub(crate) path: PathBuf,
    pub(crate) file: ConfigEditor,
    /// The secrets to save, by the names of their files next to the configuration.
    pub(crate) secrets: Vec<(String, Secret)>,
    pub(crate) environment: Environment,
    /// The settings on the command line. They apply to the tests, and are not saved.
    pub(crate) arguments: ConfigArguments,
    /// Whether only the changes are accepted that the browser may make.
    pub(crate) is_for_browser: bool,
    /// The text of the file, if it exists.
    previous: Option<Secret>,
    /// The variable that has the records, which the file then does not have.
    records_variable: Option<&'static str>,
}

impl ConfigDraft {
    /// A configuration without records, which replaces the file if it exists.
    pub(crate) fn new(path: PathBuf, environment: &Environment, arguments: &ConfigArguments) -> Self {
        let mut file = ConfigEditor::default();
        file.set(&["version"], 1);
        file.comment(&["version"], "Dynflare updates these records with this machine's public address.");
        file.set(&["records"], toml_edit::Array::new());
        file.begin_paragraph(&["records"], "To change them: dynflare add, dynflare set, dynflare remove");
        let previous = config::read_config_text(&path).ok().map(Secret::new);
        let environment = environment.clone();
        let arguments = arguments.without_file_and_records();
        Self { path, file, environment, arguments, previous, ..Self::default() }
    }

    /// The configuration that is in effect, or a new one if there is none.
    pub(crate) fn open(environment: &Environment, arguments: &ConfigArguments) -> Result<Self, EditError> {
        let path = config::config_path(environment, arguments).unwrap_or_else(|| default_path(environment));
        let mut draft = Self::new(path, environment, arguments);
        if !draft.path.symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound) {
            // Reports errors with their locations.
            config::load(environment, arguments, SecretsToRead::None).map_err(EditError::Invalid)?;
            let file = draft.previous.as_ref().and_then(|text| ConfigEditor::parse(text.expose()));
            draft.file = file.filter(|file| file.get(&["version"]).is_some()).ok_or_else(|| {
                let hint = "convert it with `dynflare import`";
                let cause = "it is the configuration of another client";
                EditError::usage(&draft.cannot_change(), cause, Some(hint))
            })?;
        }
        for name in RECORDS_VARIABLES {
            if let Some(value) = environment.get(name) {
                let records = value.split([',', '\n']).map(str::trim).filter(|record| !record.is_empty());
                draft.file.set(&["records"], records.collect::<toml_edit::Value>());
                draft.environment = draft.environment.with(name, "");
                draft.records_variable = Some(name);
            }
        }
        Ok(draft)
    }

    /// Ignores the credentials in variables if the file works without them. They are then free for a new account.
    pub(crate) fn prefer_saved_credentials(&mut self) {
        let plain = Self { environment: self.environment.without_accounts(), ..self.clone() };
        if self.records_variable.is_none() && plain.load(SecretsToRead::ReadRecords).is_ok() {
            *self = plain;
        }
    }

    /// Whether the file does not exist yet.
    pub(crate) fn is_new(&self) -> bool {
        self.previous.is_none()
    }

    /// Whether saving would change something.
    pub(crate) fn has_changes(&self) -> bool {
        !self.secrets.is_empty() || self.previous_text() != self.file.to_string()
    }

    pub(crate) fn previous_text(&self) -> &str {
        self.previous.as_ref().map_or("", Secret::expose)
    }

    /// The settings that would result from saving.
    pub(crate) fn settings(&self, secrets: SecretsToRead) -> Result<Settings, EditError> {
        self.load(secrets).map(|(settings, _)| settings).map_err(EditError::in_draft)
    }

    /// The same with the notices.
    pub(crate) fn load(
        &self,
        secrets: SecretsToRead,
    ) -> Result<(Settings, Vec<ConfigNotice>), Vec<Diagnostic>> {
        let variable = |name: &str| format!("{VARIABLE_PREFIX}{name}");
        let text = self.text_with_references(|name| format!("env:{}", variable(name)));
        let environment =
            self.secrets.iter().fold(self.environment.clone(), |environment, (name, secret)| {
                environment.with(&variable(name), secret.expose())
            });
        let (mut settings, notices) =
            config::load_text(&environment, &self.arguments, (&self.path, &text), secrets)?;
        settings.credential_sources.retain(|_, source| !source.contains(VARIABLE_PREFIX));
        Ok((settings, notices))
    }

    /// The text with other references to the new secrets. `reference` returns one for the name of a file.
    pub(crate) fn text_with_references(&self, reference: impl Fn(&str) -> String) -> String {
        let mut file = self.file.clone();
        file.replace_strings(|text| {
            let name = self.secret_file_name(text)?;
            self.secrets.iter().any(|(new, _)| *new == name).then(|| reference(&name))
        });
        file.to_string()
    }

    /// The name of the file to which a text refers, if that is next to the configuration.
    pub(crate) fn secret_file_name(&self, reference: &str) -> Option<String> {
        let (kind, target) = reference.trim().split_once(':')?;
        let directory = self.path.parent()?;
        let path = directory.join(target.trim());
        let is_beside = matches!(kind, "file" | "credential") && path.parent() == Some(directory);
        path.file_name().filter(|_| is_beside).map(|name| name.to_string_lossy().into_owned())
    }

    /// Sets a key to a secret, which gets a file. The key keeps its file if no other key uses it.
    pub(crate) fn set_secret(&mut self, key: &[&str], default_name: &str, secret: &Secret) {
        let reference = self.file.get(key).and_then(toml_edit::Item::as_str);
        let own = reference.and_then(|reference| self.secret_file_name(reference));
        let own = own.filter(|name| self.count_references(&self.file, name) == 1);
        // A credential without a file comes from another place, which the unit of the service names.
        let is_file = |name: &String| {
            reference.is_some_and(|text| text.starts_with("file:")) || self.path.with_file_name(name).exists()
        };
        if let Some(name) = own.filter(is_file).filter(|_| !self.needs_unused_file_names()) {
            self.secrets.retain(|(other, _)| *other != name);
            self.secrets.push((name, secret.clone()));
        } else {
            let name = self.add_secret(default_name, secret);
            self.file.set(key, format!("file:{name}"));
        }
    }

    /// Adds a secret, and returns the name of its file. It has a number if something else uses the usual name.
    pub(crate) fn add_secret(&mut self, default_name: &str, secret: &Secret) -> String {
        let default_name = default_name.replace(|c: char| !c.is_ascii_alphanumeric(), "-");
        let previous = ConfigEditor::parse(self.previous_text()).unwrap_or_default();
        let is_free = |name: &str| {
            let path = self.path.with_file_name(name);
            let is_same = || std::fs::read_to_string(&path).is_ok_and(|text| text.trim() == secret.expose());
            let is_passed = config::service_credential(name).exists();
            if self.needs_unused_file_names() && (is_passed || path.symlink_metadata().is_ok()) {
                return false;
            }
            // A file that only the replaced configuration needs can be used again.
            (path.symlink_metadata().is_err()
                || is_same() && !self.is_for_browser
                || self.count_references(&previous, name) > 0)
                && self.count_references(&self.file, name) == 0
                && self.secrets.iter().all(|(other, _)| other != name)
        };
        let name = unused_name(&default_name, is_free);
        self.secrets.push((name.clone(), secret.clone()));
        name
    }

    /// Until its restart, the service has the old secret for a name, and would send it to a server from the browser.
    fn needs_unused_file_names(&self) -> bool {
        self.is_for_browser && self.path == Path::new(SERVICE_CONFIG)
    }

    fn count_references(&self, file: &ConfigEditor, name: &str) -> usize {
        file.strings().iter().filter(|text| self.secret_file_name(text).as_deref() == Some(name)).count()
    }

    /// The secrets and the configuration, in this order, so that the configuration never refers to missing files.
    pub(crate) fn files(&self) -> Vec<FileToWrite> {
        let secrets = self.secrets.iter().map(|(name, secret)| (self.path.with_file_name(name), secret));
        let secrets = secrets.map(|(path, secret)| FileToWrite::secret(path, secret.expose()));
        secrets.chain([FileToWrite::usual(self.path.clone(), self.file.to_string())]).collect()
    }

    fn cannot_change(&self) -> String {
        format!("cannot change {}", self.path.display())
    }

    /// Fails if only root can change the file, and the user is another one.
    pub(crate) fn check_user(&self) -> Result<(), EditError> {
        let is_denied = output_file::check_writable(&self.path)
            .is_err_and(|error| error.kind() == ErrorKind::PermissionDenied);
        if is_denied && self.path == Path::new(SERVICE_CONFIG) && self.records_variable.is_none() {
            let cause = "it is the configuration of the service, which only root can change";
            return Err(EditError::failed(&self.cannot_change(), cause, Some("run the command with `sudo`")));
        }
        Ok(())
    }

    /// Fails if the file was changed since it was read.
    pub(crate) fn check_unchanged(&self) -> Result<(), EditError> {
        if config::read_config_text(&self.path).unwrap_or_default() == self.previous_text() {
            return Ok(());
        }
        Err(EditError::failed(&self.cannot_change(), "it was edited in the meantime", Some("try again")))
    }

    /// Fails if the draft cannot be saved. The message says what the user must change instead.
    pub(crate) fn check_writable(&self) -> Result<(), EditError> {
        self.check_unchanged()?;
        let cause = match self.records_variable {
            Some(name) => format!("it is in variables, such as {name}"),
            None => match output_file::check_writable(&self.path) {
                Ok(()) => return Ok(()),
                Err(error) => format!("{}: {error}", self.path.display()),
            },
        };
        let hint = "make this change where the configuration comes from:";
        let text = error_text("cannot change the configuration", &cause, Some(hint), &self.differences());
        Err(EditError::Failed(text, Exit::Failed))
    }

    /// The lines to add and to remove, and the files to create.
    pub(crate) fn differences(&self) -> String {
        let (mut text, mut new) = (String::new(), self.file.clone());
        let mut old = ConfigEditor::parse(self.previous_text()).unwrap_or_default();
        if let Some(name) = self.records_variable {
            let _ = writeln!(text, "    {name}={}", new.records().join(","));
            if self.is_new() {
                new.remove(&["version"]);
            }
            new.remove(&["records"]);
            old.remove(&["records"]);
        }
        if self.is_for_browser {
            // Other lines can contain saved secrets, which the browser never gets.
            text += &line_differences(&old.records().join("\n"), &new.records().join("\n"), |line| line);
        } else {
            text += &line_differences(&old.to_string(), &new.to_string(), without_value);
        }
        for (name, _) in &self.secrets {
            let _ = writeln!(text, "  save the new secret in {}", self.path.with_file_name(name).display());
        }
        text.trim_end().to_owned()
    }

    /// Writes the files, or none of them. A replaced secret is kept in a copy.
    pub(crate) fn save(&self) -> Result<WrittenFiles, EditError> {
        self.check_writable()?;
        let mut written = write(&self.files())?;
        written.delete_backup_of(&self.path);
        Ok(written)
    }
}

/// The removed lines, as `shorten` returns them, and the added ones.
fn line_differences(old: &str, new: &str, shorten: fn(&str) -> &str) -> String {
    let only_in = |text: &str, other: &str, mark: char, shorten: fn(&str) -> &str| {
        let others: BTreeSet<&str> = other.lines().collect();
        let lines = text.lines().filter(|line| !others.contains(line) && !line.trim().is_empty());
        lines.map(|line| format!("  {mark} {}\n", shorten(line))).join("")
    };
    only_in(old, new, '-', shorten) + &only_in(new, old, '+', |line| line)
}

/// The key of a setting, whose value can be a secret. A record stays complete.
fn without_value(line: &str) -> &str {
    let is_quoted_value = |start: &str| start.matches(['"', '\'']).count() == 1;
    match line.split_once('=') {
        Some((key, _)) if !line.starts_with("record") && !is_quoted_value(key) => key.trim_end(),
        _ => line,
    }
}

/// Writes all files, or none.
pub(crate) fn write(files: &[FileToWrite]) -> Result<WrittenFiles, EditError> {
    output_file::write(files).map_err(|(path, error)| {
        EditError::failed(&format!("cannot write {}", path.display()), &error.to_string(), None)
    })
}

/// The path of a new configuration: the system-wide one for root, otherwise the user's.
pub(crate) fn default_path(environment: &Environment) -> PathBuf {
    let paths = default_config_paths(environment);
    let path = if output_file::is_root() { paths.last() } else { paths.first() };
    path.cloned().unwrap_or_else(|| PathBuf::from("dynflare.toml"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_differences_omit_saved_secrets() {
        let old = "version = 1\nrecords = [\n  \"a.example.org?ttl=60\",\n]\ntoken=\"abc\"\n\"Authorization\" = \"abc\"\n";
        let mut draft =
            ConfigDraft::new(PathBuf::new(), &Environment::default(), &ConfigArguments::default());
        draft.previous = Some(Secret::new(old));
        let shown = draft.differences();
        assert!(
            shown.contains("-   \"a.example.org?ttl=60\",\n  - ]\n  - token\n  - \"Authorization\"\n"),
            "{shown}"
        );
        draft.is_for_browser = true;
        assert_eq!(draft.differences(), "  - a.example.org?ttl=60");
    }
}
