//! Where the new secrets of a draft are saved, and what happens to the previous ones.

use crate::config_keys::is_reference;
use crate::draft::ConfigDraft;
use dynflare_cli_common::output_file::{self, FileToWrite, unused_name};
use dynflare_cli_common::privileges::sandbox::is_root;
use dynflare_config::{self as config, ConfigEditor, MANAGED_DIR};
use dynflare_net::secret::Secret;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use toml_edit::Item;

/// Which of the replaced files are kept as `NAME.backup`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum BackupPolicy {
    /// The files with secrets, and a configuration that is converted to UTF-8.
    #[default]
    Secrets,
    /// The configuration, too, because it loses a secret.
    SecretsAndConfig,
    /// None: the password of the page may be replaced because it has leaked.
    Nothing,
}

impl ConfigDraft {
    /// The text with other references to the new secrets. `reference` returns one for the name of a
    /// file.
    pub fn text_with_references(&self, reference: impl Fn(&str) -> String) -> String {
        let mut file = self.file.clone();
        file.replace_strings(|text| {
            let name = self.secret_file_name(text)?;
            self.secrets.iter().any(|(new, _)| *new == name).then(|| reference(&name))
        });
        file.to_string()
    }

    /// The file to which a text refers, relative to the directory of the configuration if it is in
    /// there.
    pub fn secret_file_name(&self, reference: &str) -> Option<String> {
        let (kind, target) = reference.trim().split_once(':')?;
        if !matches!(kind, "file" | "credential") {
            return None;
        }

        let target = target.trim();
        let target = match (target.strip_prefix("~/"), self.environment.get("HOME")) {
            (Some(in_home), Some(home)) => Path::new(home).join(in_home),
            _ => PathBuf::from(target),
        };

        let config = std::path::absolute(&self.path).ok()?;
        let path = config.with_file_name(target);
        Some(path.strip_prefix(config.parent()?).unwrap_or(&path).to_string_lossy().into_owned())
    }

    /// Sets a key to a secret. It stays in the text or in its file, unless another key uses that. A
    /// new one gets a file.
    pub fn set_secret(&mut self, key: &[&str], default_name: &str, secret: &Secret) {
        let current = self.file.get(key).and_then(Item::as_str);
        if current.is_some_and(|text| !is_reference(text)) {
            self.keep_secrets_at(key);
            self.file.set(key, secret.expose());
            self.inline_secrets.push(secret.clone());
            return;
        }

        if let Some(reference) = current
            && self.fixed_origin(key).is_none()
            && let Some(name) = self.secret_file_name(reference)
            && self.count_references(&self.file, name.as_str()) == 1
        {
            self.secrets.retain(|(other, _)| *other != name);
            self.secrets.push((name, secret.clone()));
        } else {
            let name = self.add_secret(default_name, secret);
            self.file.set(key, format!("file:{name}"));
        }
    }

    /// Where the secret of a key comes from, if Dynflare cannot put another one there.
    pub fn fixed_origin(&self, key: &[&str]) -> Option<String> {
        let reference = self.file.get(key)?.as_str().filter(|text| is_reference(text))?;
        let (kind, target) = reference.trim().split_once(':')?;
        let path = self.path.with_file_name(self.secret_file_name(reference).unwrap_or_default());
        let is_writable = |path: &Path| output_file::check_writable(path).is_ok();

        match kind {
            // The arguments may contain secrets.
            "cmd" => Some(format!(
                "the command `{}`",
                target.split_whitespace().next().unwrap_or_default()
            )),
            "env" => Some(format!("the environment variable `{target}`")),
            "credential" if !path.exists() => Some(format!("the systemd credential `{target}`")),
            _ if is_writable(&path) || is_writable(&path.with_file_name(".")) => None,
            _ => Some(format!("the read-only file {}", path.display())),
        }
    }

    /// Call this before a key or a table is removed or replaced. A copy of the file then keeps the
    /// secrets in its text.
    pub(crate) fn keep_secrets_at(&mut self, path: &[&str]) {
        let is_literal = |item: &Item| {
            item.is_table_like() || item.as_str().is_some_and(|text| !is_reference(text))
        };
        if self.backups == BackupPolicy::Secrets && self.file.get(path).is_some_and(is_literal) {
            self.backups = BackupPolicy::SecretsAndConfig;
        }
    }

    /// Adds a secret, and returns the name of its file. It has a number if something else uses the
    /// usual name.
    pub fn add_secret(&mut self, default_name: &str, secret: &Secret) -> String {
        let default_name = default_name.replace(|c: char| !c.is_ascii_alphanumeric(), "-");
        let default_name = self.new_files_dir().join(default_name).to_string_lossy().into_owned();
        let previous = self.previous_file();

        let name = unused_name(&default_name, |name| {
            self.may_write_secret(name, secret, &previous) && !self.uses_secret_file(name)
        });
        self.secrets.push((name.clone(), secret.clone()));
        name
    }

    /// Whether a file is missing, has this secret already, or belongs to the configuration that is
    /// replaced.
    fn may_write_secret(&self, name: &str, secret: &Secret, previous: &ConfigEditor) -> bool {
        let path = self.path.with_file_name(name);
        if path.symlink_metadata().is_err() {
            return true;
        }

        let has_same_secret =
            std::fs::read_to_string(&path).is_ok_and(|text| text.trim() == secret.expose());
        (has_same_secret && !self.is_for_browser) || self.count_references(previous, name) > 0
    }

    fn uses_secret_file(&self, name: &str) -> bool {
        self.count_references(&self.file, name) > 0
            || self.secrets.iter().any(|(other, _)| other == name)
    }

    /// The files for the new secrets. The same users can read a new one as an existing one, because
    /// the daemon may be among them.
    pub(super) fn secret_files(&self) -> Vec<FileToWrite> {
        let existing = self.existing_secret_files(&self.file);
        let model = existing
            .into_iter()
            .find(|path| path.parent() == self.path.parent() && !is_public(path));
        let file = |(name, secret): &(String, Secret)| FileToWrite {
            model: model.clone(),
            #[cfg(unix)]
            group: self.service_user().map(|user| user.group),
            needs_backup: self.backups != BackupPolicy::Nothing,
            ..FileToWrite::secret(self.path.with_file_name(name), secret.expose())
        };
        self.secrets.iter().map(file).collect()
    }

    /// The files with secrets that only the previous configuration refers to.
    pub(crate) fn abandoned_secrets(&self) -> BTreeSet<PathBuf> {
        &self.existing_secret_files(&self.previous_file()) - &self.existing_secret_files(&self.file)
    }

    fn existing_secret_files(&self, file: &ConfigEditor) -> BTreeSet<PathBuf> {
        let names = file.strings().into_iter().filter_map(|text| self.secret_file_name(&text));
        names.map(|name| self.path.with_file_name(name)).filter(|path| path.is_file()).collect()
    }

    pub(super) fn previous_file(&self) -> ConfigEditor {
        self.previous.as_deref().and_then(ConfigEditor::from_bytes).unwrap_or_default()
    }

    /// The directory for new files, relative to that of the configuration. On Unix, the service
    /// cannot create any next to it.
    pub(super) fn new_files_dir(&self) -> &'static Path {
        let is_managed = cfg!(unix)
            && self.is_of_service()
            && !is_root()
            && output_file::check_writable(Path::new(MANAGED_DIR)).is_ok();
        Path::new(if is_managed { "managed" } else { "" })
    }

    /// The user who must be able to read the secrets, if root changes the configuration of the
    /// service.
    #[cfg(unix)]
    pub fn service_user(&self) -> Option<config::ServiceUser> {
        if self.is_of_service() && is_root() {
            config::Installation::current().service_user
        } else {
            None
        }
    }

    /// The files with secrets that the draft refers to.
    #[cfg(unix)]
    pub fn referenced_secrets(&self) -> BTreeSet<PathBuf> {
        config::secret_files(&self.path, &self.file.to_string())
    }

    /// Lets the service read the existing secrets. If that fails, it rejects the configuration with
    /// the reason.
    #[cfg_attr(not(unix), expect(clippy::unused_self, reason = "only Unix has such a service"))]
    pub(crate) fn share_secrets(&self) {
        #[cfg(unix)]
        if let Some(user) = self.service_user() {
            dynflare_cli_common::privileges::service_access::share(
                user,
                &self.referenced_secrets(),
            );
        }
    }

    fn count_references(&self, file: &ConfigEditor, name: &str) -> usize {
        file.strings()
            .iter()
            .filter(|text| self.secret_file_name(text).as_deref() == Some(name))
            .count()
    }
}

fn is_public(path: &Path) -> bool {
    std::fs::File::open(path).is_ok_and(|file| config::is_readable_by_all(&file))
}
