//! The arguments of the command line, as the topmost layer of the configuration.

use crate::accounts;
use crate::keys::layers::Layers;
use crate::secrets::secret::SecretReference;
use crate::values::diagnostic::ConfigNotice;
use crate::values::origin::{ConfigInput, ConfigText};
use crate::values::value::{ConfigValue, LocatedValue};
use dynflare_core::record::notation::{RecordNotation, split_options};
use dynflare_net::secret::Secret;
use dynflare_provider::registry::FieldVisibility;
use std::path::{Path, PathBuf};

/// The arguments that are part of the configuration.
#[derive(Clone, Debug, Default)]
pub struct ConfigArguments {
    config: Option<PathBuf>,
    /// The key in the file, the name of the argument, and its values.
    values: Vec<(&'static str, &'static str, Vec<String>)>,
    /// The name of the argument, and its value.
    credentials: Vec<(&'static str, Secret)>,
    /// The arguments whose values before the command were replaced by those after it.
    pub replaced_lists: Vec<String>,
}

impl ConfigArguments {
    /// Sets the path of the file (`--config`).
    pub fn set_config(&mut self, path: Option<PathBuf>) {
        self.config = path;
    }

    /// Sets the values of an argument, which is named with its dashes. Without values, nothing
    /// changes.
    ///
    /// `key` is the setting's key in the file.
    pub fn set_values(&mut self, key: &'static str, argument: &'static str, values: Vec<String>) {
        let values = if key == "records" {
            values.iter().flat_map(|text| split_records(text)).collect()
        } else {
            values
        };
        if !values.is_empty() {
            self.values.push((key, argument, values));
        }
    }

    /// Sets the value of an argument that the key of an account declares.
    pub fn set_credential(&mut self, argument: &'static str, value: Option<Secret>) {
        self.credentials.extend(value.map(|value| (argument, value)));
    }

    /// The path of the file (`--config`), if it is given.
    pub fn file(&self) -> Option<&Path> {
        self.config.as_deref()
    }

    /// Whether the command line contains a credential.
    pub fn has_credentials(&self) -> bool {
        !self.credentials.is_empty()
    }

    /// The names of the arguments with credentials.
    pub fn credential_options(&self) -> impl Iterator<Item = &'static str> {
        self.credentials.iter().map(|(argument, _)| *argument)
    }

    /// The credentials as they were written.
    pub fn credential_texts(&self) -> impl Iterator<Item = String> {
        self.credentials.iter().map(|(_, text)| text.expose().to_owned())
    }

    /// A copy without the path of the file and without records.
    #[must_use]
    pub fn without_file_and_records(&self) -> Self {
        let values = self.values.iter().filter(|(key, ..)| *key != "records").cloned().collect();
        Self { config: None, values, ..self.clone() }
    }

    /// A copy with only the path of the file.
    #[must_use]
    pub fn only_file(&self) -> Self {
        Self { config: self.config.clone(), ..Self::default() }
    }

    /// The given values, by their keys in the file.
    pub fn values(&self) -> impl Iterator<Item = (&'static str, &[String])> {
        self.values.iter().map(|(key, _, values)| (*key, values.as_slice()))
    }

    /// The command-line arguments, without the path of the file and without credentials.
    #[cfg(feature = "setup")]
    pub fn words(&self) -> Vec<String> {
        let mut words = Vec::new();
        for (key, argument, values) in &self.values {
            for value in values {
                // Records are positional arguments.
                if *key != "records" {
                    words.push((*argument).to_owned());
                }
                words.push(value.clone());
            }
        }
        words
    }

    /// Adds the arguments to the layers.
    pub(crate) fn add_to_layers(&self, layers: &mut Layers) {
        for (key, argument, values) in &self.values {
            layers.values.push((key, combine_values(key, argument, values)));
        }
        for (argument, value) in &self.credentials {
            add_credential(argument, value, layers);
        }

        for argument in &self.replaced_lists {
            let message = format!("`{argument}` before the command is ignored");
            let hint = format!("to keep it, write each `{argument}` after the command");
            let note = ConfigNotice::new_note(message, None);
            layers.diagnostics.push(note.with_hint(hint));
        }
    }
}

/// Combines the values of an argument that can be repeated. There is at least one.
fn combine_values(key: &str, argument: &str, values: &[String]) -> LocatedValue {
    let mut items: Vec<LocatedValue> =
        values.iter().map(|value| LocatedValue::from_argument(argument, value)).collect();
    let location = items[0].location.clone();

    let list = match key {
        // The options of a record, a source and a path can contain commas.
        "ca_file" | "pool" | "records" => items,
        _ if items.len() == 1 => return items.remove(0),
        _ => items.iter().flat_map(|item| item.items().unwrap_or_default()).collect(),
    };
    LocatedValue { value: ConfigValue::List(list), location }
}

/// Adds a credential to the built-in account that declares its argument.
fn add_credential(argument: &'static str, value: &Secret, layers: &mut Layers) {
    let declared =
        accounts::variable_keys().into_iter().find(|(_, key)| key.argument == Some(argument));
    let (account, key) = declared.expect("invariant: a key declares each argument");
    let location = ConfigText::secret_location(ConfigInput::Argument(argument.into()));

    if key.visibility == FieldVisibility::Secret {
        let message =
            format!("every user on this machine can see {} on the command line", key.noun);
        let hint = format!("set {}, or use a configuration file", key.variables[0]);
        layers.diagnostics.push(ConfigNotice::note(message, &location).with_hint(hint));
    }

    let reference = SecretReference::new(value.expose(), location, key.noun);
    layers.credentials.entry(account).or_default().arguments.insert(key.name, reference);
}

/// Splits an argument at the commas before its options, if all parts are records.
fn split_records(text: &str) -> Vec<String> {
    let names = split_options(text).0;
    let mut records: Vec<String> = names.split(',').map(|name| name.trim().to_owned()).collect();
    let count = records.len();
    // The options belong to the last record.
    records[count - 1].push_str(&text[names.len()..]);
    records.retain(|record| !record.is_empty());

    let is_list = count > 1
        && !records.is_empty()
        && records.iter().all(|record| RecordNotation::parse(record).is_some());
    if is_list { records } else { vec![text.to_owned()] }
}
