//! The context in which settings and tables are read. It collects all errors, so that one run
//! reports all of them, and only reads the secrets that the command needs.

use crate::keys::key_index::KeyIndex;
use crate::keys::layers::Layers;
use crate::secrets::secret::{PLACEHOLDER, SecretReference, SecretReferenceFormat};
use crate::values::diagnostic::Diagnostic;
use crate::values::environment::Environment;
use crate::values::origin::{ConfigLocation, Setting};
use crate::values::table::ConfigTable;
use crate::values::value::{LocatedValue, TableEntry};
use dynflare_net::secret::Secret;
use hyper::header::{HeaderName, HeaderValue};
use std::fmt::Display;

/// Whether the secrets in a part of the configuration are read. That depends on the command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SecretAccess {
    /// They are read and checked.
    Read,
    /// Only their references are checked. A placeholder replaces each secret.
    Skip,
}

/// The sources of the settings, and what has been found so far.
pub(crate) struct ConfigReader<'a> {
    pub(crate) layers: &'a Layers,
    pub(crate) environment: &'a Environment,
    /// The keys of all tables.
    pub(crate) known_keys: &'a KeyIndex,
    /// The errors and notes.
    pub(crate) diagnostics: Vec<Diagnostic>,
    /// The secrets that [`Self::secret`] has read.
    pub(crate) secrets: Vec<Secret>,
    /// The number of secrets that it could not read.
    pub(crate) unreadable: usize,
}

impl ConfigReader<'_> {
    /// Adds an error or a note.
    pub(crate) fn add(&mut self, diagnostic: Diagnostic) {
        self.diagnostics.push(diagnostic);
    }

    /// Adds an error with a hint.
    pub(crate) fn add_error(
        &mut self,
        message: impl Display,
        location: &ConfigLocation,
        hint: impl Into<String>,
    ) {
        self.add(Diagnostic::error(message, location).with_hint(hint));
    }

    /// Adds a note with a hint.
    pub(crate) fn add_note(
        &mut self,
        message: impl Display,
        location: &ConfigLocation,
        hint: impl Into<String>,
    ) {
        self.add(Diagnostic::note(message, location).with_hint(hint));
    }

    /// Adds errors or notes.
    pub(crate) fn add_all(&mut self, diagnostics: impl IntoIterator<Item = Diagnostic>) {
        self.diagnostics.extend(diagnostics);
    }

    /// Returns a value, or adds the error.
    pub(crate) fn report<T>(&mut self, result: Result<T, Diagnostic>) -> Option<T> {
        result.map_err(|error| self.add(error)).ok()
    }

    /// The same for the value of a key, whose name is added to the error.
    pub(crate) fn report_key<T>(&mut self, key: &str, result: Result<T, Diagnostic>) -> Option<T> {
        self.report(result.map_err(|error| error.with_key(key)))
    }

    /// Whether there is an error after this number of diagnostics.
    pub(crate) fn has_errors_since(&self, start: usize) -> bool {
        self.diagnostics[start..].iter().any(Diagnostic::is_error)
    }

    /// Parses the value of a key. `None` if it is missing or invalid.
    pub(crate) fn read<T>(
        &mut self,
        table: &ConfigTable,
        key: &str,
        parse: impl FnOnce(&LocatedValue) -> Result<T, Diagnostic>,
    ) -> Option<T> {
        self.report(table.parse(key, parse)).flatten()
    }

    /// Parses the values of a setting outside of tables in all layers, and returns the topmost
    /// valid one.
    pub(crate) fn setting<T>(
        &mut self,
        key: &str,
        default: T,
        parse: impl Fn(&LocatedValue) -> Result<T, Diagnostic>,
    ) -> Setting<T> {
        self.topmost(key, self.layers.values(key), default, parse)
    }

    /// Parses all values of a key, and returns the last valid one.
    pub(crate) fn topmost<'v, T>(
        &mut self,
        key: &str,
        values: impl IntoIterator<Item = &'v LocatedValue>,
        default: T,
        parse: impl Fn(&LocatedValue) -> Result<T, Diagnostic>,
    ) -> Setting<T> {
        let mut setting = Setting::from_default(default);
        for value in values {
            if let Some(parsed) = self.report_key(key, parse(value)) {
                setting = Setting::at(parsed, &value.location);
            }
        }
        setting
    }

    /// Reports all other keys than these. `place` describes the table in messages.
    pub(crate) fn check_keys(&mut self, table: &ConfigTable, place: &str, keys: &[&'static str]) {
        self.add_all(self.known_keys.unknown_keys(table, place, keys));
    }

    /// Reads the value to which a reference refers, whichever secrets the command needs.
    pub(crate) fn resolve(&mut self, reference: &SecretReference) -> Result<Secret, Diagnostic> {
        reference.read(self.environment, &mut self.diagnostics)
    }

    /// Reads a secret. If it is skipped, the result is a placeholder. `noun` is its name in
    /// messages.
    pub(crate) fn secret(
        &mut self,
        value: &LocatedValue,
        noun: &'static str,
        secret_access: SecretAccess,
    ) -> Result<Secret, Diagnostic> {
        self.secret_or_placeholder(&SecretReference::parse(value, noun)?, secret_access)
    }

    /// Like [`Self::secret`], for a key that can have several lines.
    #[cfg(feature = "serve")]
    pub(crate) fn key_file(
        &mut self,
        value: &LocatedValue,
        noun: &'static str,
        secret_access: SecretAccess,
    ) -> Result<Secret, Diagnostic> {
        let lines = dynflare_provider::registry::FieldLines::Several;
        let reference = SecretReference::parse(value, noun)?.with_lines(lines);
        self.secret_or_placeholder(&reference, secret_access)
    }

    /// Reads the key `headers` of a table.
    pub(crate) fn headers(
        &mut self,
        table: &ConfigTable,
        secret_access: SecretAccess,
    ) -> Vec<(HeaderName, HeaderValue)> {
        let entries = self.read(table, "headers", |value| {
            value.entries("headers = { Authorization = \"file:…\" }")
        });

        let mut headers = Vec::new();
        for entry in entries.unwrap_or_default() {
            let header = self.header(&entry, secret_access);
            headers.extend(self.report(header));
        }
        headers
    }

    fn header(
        &mut self,
        entry: &TableEntry,
        secret_access: SecretAccess,
    ) -> Result<(HeaderName, HeaderValue), Diagnostic> {
        let invalid_name =
            |_| Diagnostic::error("`headers`: invalid header name", &entry.key_location);
        let name = entry.key.parse().map_err(invalid_name)?;

        let reference = SecretReference::parse(&entry.value, "the value of the header")?;
        let reference = SecretReference { kind: SecretReferenceFormat::Header, ..reference };
        let secret = self.secret_or_placeholder(&reference, secret_access)?;

        let mut value = HeaderValue::from_bytes(secret.expose().as_bytes())
            .map_err(|_| entry.value.error("`headers`: invalid header value"))?;
        value.set_sensitive(true);
        Ok((name, value))
    }

    fn secret_or_placeholder(
        &mut self,
        reference: &SecretReference,
        secret_access: SecretAccess,
    ) -> Result<Secret, Diagnostic> {
        if secret_access == SecretAccess::Skip {
            return Ok(Secret::new(PLACEHOLDER));
        }

        let secret = self.resolve(reference).inspect_err(|_| self.unreadable += 1)?;
        self.secrets.push(secret.clone());
        Ok(secret)
    }
}
