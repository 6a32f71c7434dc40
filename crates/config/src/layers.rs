//! The values from the file, the environment and the arguments, before they are interpreted.
//!
//! Each layer adds its values here, in this order. Every value is checked, even if a higher layer overrides
//! it. Otherwise, an error in the file would only show up when the variable is removed.

use super::diagnostic::{ConfigNotice, Diagnostic};
use super::general::find_setting;
use super::mask;
use super::origin::{ConfigInput, ConfigLocation, ConfigText, Origin, Setting};
use super::secret::{SecretReference, SecretReferenceFormat};
use super::value::{ConfigValue, LocatedValue};
use dynflare_net::secret::Secret;
use dynflare_provider::cloudflare;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// Values by key, lowest layer first.
#[derive(Debug, Default)]
pub(super) struct Layers {
    values: Vec<(&'static str, LocatedValue)>,
    /// Whether the file has a syntax error, so that its values may be incomplete.
    pub(super) has_syntax_error: bool,
    /// Whether the file has an unknown key or table that may contain the credentials of an account.
    pub(super) has_misplaced_credentials: bool,
    /// The credentials of built-in accounts from variables and arguments, by account.
    pub(super) credentials: BTreeMap<&'static str, Credentials>,
    /// The tables `[providers.NAME]`.
    pub(super) providers: BTreeMap<String, ConfigTable>,
    /// The tables `[notify.NAME]`.
    pub(super) notify: BTreeMap<String, ConfigTable>,
    /// The URLs of more notification targets, from a variable.
    pub(super) notification_urls: Option<SecretReference>,
    /// The tables `[sources.NAME]`.
    pub(super) sources: BTreeMap<String, ConfigTable>,
    /// The tables `[uplink.NAME]`.
    pub(super) uplinks: BTreeMap<String, ConfigTable>,
    /// The table `[discovery]`.
    pub(super) discovery: Option<ConfigTable>,
    /// The table `[serve]` with its subtables.
    pub(super) serve: Option<ConfigTable>,
}

/// The credentials of one account outside the file, by name.
#[derive(Debug, Default)]
pub(super) struct Credentials {
    /// From variables.
    pub(super) environment: BTreeMap<&'static str, SecretReference>,
    /// From arguments.
    pub(super) arguments: BTreeMap<&'static str, SecretReference>,
}

/// A named table of the file. Its keys are known and unique.
#[derive(Debug)]
pub(super) struct ConfigTable {
    /// The location of the name.
    pub(super) location: ConfigLocation,
    /// Keys and values.
    pub(super) entries: Vec<(LocatedValue, LocatedValue)>,
}

impl ConfigTable {
    /// The value of a key.
    pub(super) fn get(&self, key: &str) -> Option<&LocatedValue> {
        self.entries
            .iter()
            .find(|(name, _)| name.text().is_ok_and(|name| name == key))
            .map(|(_, value)| value)
    }
}

impl Layers {
    /// Adds a value above the others.
    pub(super) fn add_value(&mut self, key: &'static str, value: LocatedValue) {
        self.values.push((key, value));
    }

    /// Parses all values of a key and returns the topmost valid one.
    pub(super) fn setting<T>(
        &self,
        key: &str,
        default: T,
        read: impl Fn(&LocatedValue) -> Result<T, Diagnostic>,
        errors: &mut Vec<Diagnostic>,
    ) -> Setting<T> {
        let mut setting = Setting::from_default(default);
        for located in self.values(key) {
            match read(located) {
                Ok(value) => setting = Setting::at(value, &located.location),
                Err(error) => errors.push(with_key_name(key, error)),
            }
        }
        setting
    }

    /// Every value of a key, lowest layer first.
    pub(super) fn values(&self, key: &str) -> impl Iterator<Item = &LocatedValue> {
        self.values.iter().filter(move |(name, _)| *name == key).map(|(_, value)| value)
    }

    /// The location of the topmost value of a key.
    pub(super) fn location(&self, key: &str) -> Option<&ConfigLocation> {
        self.values(key).last().map(|value| &value.location)
    }
}

/// Adds the name of the setting to an error.
pub(super) fn with_key_name(key: &str, error: Diagnostic) -> Diagnostic {
    let message = format!("`{key}`: {}", error.message);
    Diagnostic { message, ..error }
}

/// The arguments that are part of the configuration.
#[derive(Clone, Debug, Default)]
pub struct ConfigArguments {
    config: Option<PathBuf>,
    values: Vec<(&'static str, &'static str, Vec<String>)>,
    credentials: Vec<(&'static str, &'static str, Secret)>,
}

impl ConfigArguments {
    /// Sets the path of the file (`--config`).
    pub fn set_config(&mut self, path: Option<PathBuf>) {
        self.config = path;
    }

    pub(super) fn config(&self) -> Option<&Path> {
        self.config.as_deref()
    }

    /// Sets the values of an argument, which is named with its dashes. Without values, nothing changes.
    ///
    /// `key` is the setting's key in the file.
    pub fn set_values(&mut self, key: &'static str, argument: &'static str, values: Vec<String>) {
        if !values.is_empty() {
            self.values.push((key, argument, values));
        }
    }

    /// Sets a credential of the Cloudflare account: `token`, `email` or `key`.
    pub fn set_cloudflare(&mut self, field: &'static str, argument: &'static str, value: Option<Secret>) {
        self.credentials.extend(value.map(|value| (field, argument, value)));
    }

    /// The path of the file (`--config`), if it is given.
    pub fn file(&self) -> Option<&Path> {
        self.config()
    }

    /// Whether the command line contains a credential.
    pub fn has_credentials(&self) -> bool {
        !self.credentials.is_empty()
    }

    /// A copy without the path of the file and without records.
    #[must_use]
    pub fn without_file_and_records(&self) -> Self {
        let values = self.values.iter().filter(|(key, ..)| *key != "records").cloned().collect();
        Self { config: None, values, credentials: self.credentials.clone() }
    }

    /// The given values, by their keys in the file.
    pub fn values(&self) -> impl Iterator<Item = (&'static str, &[String])> {
        self.values.iter().map(|(key, _, values)| (*key, values.as_slice()))
    }

    /// The command-line arguments, without the path of the file and without credentials.
    #[cfg(feature = "setup")]
    pub fn words(&self) -> Vec<String> {
        let words = |(key, argument, values): &(&'static str, &'static str, Vec<String>)| {
            let with_argument = |value: &String| match *key {
                "records" => vec![value.clone()],
                _ => vec![(*argument).to_owned(), value.clone()],
            };
            values.iter().flat_map(with_argument).collect::<Vec<_>>()
        };
        self.values.iter().flat_map(words).collect()
    }

    /// Adds the arguments to the layers.
    pub(super) fn add_to_layers(&self, layers: &mut Layers, notes: &mut Vec<ConfigNotice>) {
        for (key, argument, values) in &self.values {
            let Some(row) = find_setting(key) else { continue };
            let to_located = |value: &String| {
                let text = ConfigText::hiding(
                    ConfigInput::Argument((*argument).into()),
                    value,
                    mask::secret_ranges(value),
                );
                LocatedValue::new_untyped(value.as_str(), ConfigLocation::new(&text, 0..value.len()))
            };
            let mut items: Vec<LocatedValue> = values.iter().map(to_located).collect();
            let combined = match (*key, items.len()) {
                // A record, a source or a path is a single value, even if it contains commas.
                ("ca_file" | "pool" | "records", _) => combine(items),
                (_, 1) => items.remove(0),
                _ => combine(items.iter().flat_map(|item| item.items().unwrap_or_default()).collect()),
            };
            layers.add_value(row.name, combined);
        }
        for (field, argument, value) in &self.credentials {
            let location = ConfigText::secret_location(ConfigInput::Argument((*argument).into()));
            let noun = match *field {
                "email" => "the e-mail address",
                "token" => "the token",
                _ => "the key",
            };
            let reference = SecretReference {
                text: value.clone(),
                kind: SecretReferenceFormat::Value,
                location,
                noun: noun.into(),
            };
            if *field != "email" {
                let message = format!("every user on this machine can see {noun} on the command line");
                let hint = "set CLOUDFLARE_API_TOKEN, or use a configuration file";
                notes.push(ConfigNotice::new_note(message, Some(&reference.location)).with_hint(hint));
            }
            layers.credentials.entry(cloudflare::INFO.id).or_default().arguments.insert(field, reference);
        }
    }
}

fn combine(items: Vec<LocatedValue>) -> LocatedValue {
    let location = items.first().map(|item| item.location.clone());
    let location = location.unwrap_or_else(|| {
        let text = ConfigText::new(ConfigInput::Argument("".into()), "");
        ConfigLocation::new(&text, 0..0)
    });
    LocatedValue { value: ConfigValue::List(items), location }
}

/// The origin of a value from a variable of the system.
pub(super) fn variable_origin(name: &str) -> Origin {
    Origin::Variable(name.into())
}
