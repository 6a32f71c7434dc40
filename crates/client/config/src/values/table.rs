//! A table of the file: its values, and the errors about combinations of its keys.

use crate::values::diagnostic::Diagnostic;
use crate::values::origin::ConfigLocation;
use crate::values::value::{LocatedValue, TableEntry};
use std::fmt::Display;

/// A named table of the file. Its keys are known and unique.
#[derive(Clone, Debug)]
pub(crate) struct ConfigTable {
    /// The location of the name.
    pub(crate) location: ConfigLocation,
    /// Keys and values.
    pub(crate) entries: Vec<TableEntry>,
}

impl ConfigTable {
    /// A table without keys.
    pub(crate) fn empty(location: &ConfigLocation) -> Self {
        Self { location: location.clone(), entries: Vec::new() }
    }

    /// The value of a key.
    pub(crate) fn get(&self, key: &str) -> Option<&LocatedValue> {
        self.entries.iter().find(|entry| entry.key == key).map(|entry| &entry.value)
    }

    /// Whether a key is set, even if its value is invalid.
    pub(crate) fn has(&self, key: &str) -> bool {
        self.get(key).is_some()
    }

    /// The location of a value, or that of the table if the key is not set.
    pub(crate) fn location_of(&self, key: &str) -> &ConfigLocation {
        self.get(key).map_or(&self.location, |value| &value.location)
    }

    /// Parses the value of a key, if it is set. An error gets the name of the key.
    pub(crate) fn parse<T>(
        &self,
        key: &str,
        parse: impl FnOnce(&LocatedValue) -> Result<T, Diagnostic>,
    ) -> Result<Option<T>, Diagnostic> {
        self.get(key).map(parse).transpose().map_err(|error| error.with_key(key))
    }

    /// An error about the whole table.
    pub(crate) fn error(&self, message: impl Display, hint: impl Into<String>) -> Diagnostic {
        Diagnostic::error(message, &self.location).with_hint(hint)
    }

    /// The error if a key is set. `reason` continues the sentence after the key.
    pub(crate) fn forbid(&self, key: &str, reason: &str) -> Option<Diagnostic> {
        Some(self.get(key)?.error(format!("`{key}` {reason}")))
    }

    /// The error if a key is set without the other one.
    pub(crate) fn require(&self, key: &str, other: &str) -> Option<Diagnostic> {
        if self.has(other) {
            return None;
        }
        self.forbid(key, &format!("requires `{other}`"))
    }

    /// The error if both keys are set.
    pub(crate) fn exclude(&self, key: &str, other: &str) -> Option<Diagnostic> {
        if !self.has(other) {
            return None;
        }
        self.forbid(key, &format!("and `{other}` cannot be used together"))
    }
}
