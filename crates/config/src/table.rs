//! Reads the values of a table, and checks its keys and their combinations. Errors are collected, so that one run
//! reports all of them.

use super::diagnostic::Diagnostic;
use super::file::unknown;
use super::layers::{ConfigTable, with_key_name};
use super::origin::{ConfigInput, ConfigLocation, Setting};
use super::value::LocatedValue;

impl ConfigTable {
    /// Whether a key is set, even if its value is invalid.
    pub(super) fn has(&self, key: &str) -> bool {
        self.get(key).is_some()
    }

    /// The location of a value, or that of the table if the key is not set.
    pub(super) fn location_of(&self, key: &str) -> &ConfigLocation {
        self.get(key).map_or(&self.location, |value| &value.location)
    }

    /// Parses the value of a key. `None` if it is missing or invalid.
    pub(super) fn read<T>(
        &self,
        key: &str,
        parse: impl FnOnce(&LocatedValue) -> Result<T, Diagnostic>,
        errors: &mut Vec<Diagnostic>,
    ) -> Option<T> {
        read_value(key, self.get(key), parse, errors)
    }

    /// Parses the value of a key. The default applies if it is missing or invalid.
    pub(super) fn setting<T>(
        &self,
        key: &str,
        default: &str,
        parse: impl Fn(&LocatedValue) -> Result<T, Diagnostic>,
        errors: &mut Vec<Diagnostic>,
    ) -> Setting<T> {
        match self.read(key, &parse, errors) {
            Some(value) => Setting::at(value, self.location_of(key)),
            None => Setting::from_default(parse_default(key, default, parse)),
        }
    }

    /// The errors for all other keys than these. `place` describes the table in messages.
    pub(super) fn unknown_keys(&self, place: &str, known_keys: &[&'static str]) -> Vec<Diagnostic> {
        let keys = self.entries.iter().map(|(key, _)| (key.text().unwrap_or_default(), &key.location));
        keys.filter(|(name, _)| !known_keys.contains(name))
            .map(|(name, location)| unknown(&format!("key in {place}:"), name, location, known_keys))
            .collect()
    }

    /// An error about the whole table.
    pub(super) fn error(&self, message: impl Into<String>, hint: impl Into<String>) -> Diagnostic {
        Diagnostic::error(message, &self.location).with_hint(hint)
    }

    /// The error if a key is set. `reason` continues the sentence after the key.
    pub(super) fn forbid(&self, key: &str, reason: &str) -> Option<Diagnostic> {
        Some(Diagnostic::error(format!("`{key}` {reason}"), &self.get(key)?.location))
    }

    /// The error if a key is set without the other one.
    pub(super) fn require(&self, key: &str, other: &str) -> Option<Diagnostic> {
        self.forbid(key, &format!("requires `{other}`")).filter(|_| !self.has(other))
    }

    /// The error if both keys are set.
    pub(super) fn exclude(&self, key: &str, other: &str) -> Option<Diagnostic> {
        self.forbid(key, &format!("and `{other}` cannot be used together")).filter(|_| self.has(other))
    }
}

/// Parses a value, if there is one. An error gets the name of the key.
pub(super) fn read_value<T>(
    key: &str,
    value: Option<&LocatedValue>,
    parse: impl FnOnce(&LocatedValue) -> Result<T, Diagnostic>,
    errors: &mut Vec<Diagnostic>,
) -> Option<T> {
    parse(value?).map_err(|error| errors.push(with_key_name(key, error))).ok()
}

/// Parses a default like a value from the user; `none` is an empty list.
pub(super) fn parse_default<T>(
    key: &str,
    default: &str,
    parse: impl FnOnce(&LocatedValue) -> Result<T, Diagnostic>,
) -> T {
    let text = if default == "none" { "" } else { default };
    parse(&LocatedValue::from_input(ConfigInput::Argument(key.into()), text))
        .expect("invariant: every default is valid")
}
