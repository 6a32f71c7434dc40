//! Reads the secrets of sources, notification targets and the server, if the command needs them.

use super::accounts::parse_secret_reference;
use super::diagnostic::{ConfigNotice, Diagnostic};
use super::environment::Environment;
use super::layers::ConfigTable;
use super::secret::{SecretReference, SecretReferenceFormat};
use super::value::LocatedValue;
use dynflare_net::secret::Secret;
use hyper::header::{HeaderName, HeaderValue};

/// The context for reading secrets, and the results.
#[derive(Default)]
pub(super) struct SecretReader<'a> {
    /// The environment for references to secrets, or `None` to leave all secrets unread.
    pub(super) environment: Option<&'a Environment>,
    /// The notes so far.
    pub(super) notes: Vec<ConfigNotice>,
    /// The secrets that were read.
    pub(super) secrets: Vec<Secret>,
    /// The number of secrets that could not be read.
    pub(super) unreadable: usize,
}

/// Replaces a secret that is not read. It is never sent.
const PLACEHOLDER: &str = "00000000000000000000000000000000";

impl SecretReader<'_> {
    /// Reads a secret. If secrets are not read, it returns a placeholder. `noun` is its name in messages.
    pub(super) fn read(&mut self, value: &LocatedValue, noun: &'static str) -> Result<Secret, Diagnostic> {
        self.secret(&parse_secret_reference(value, noun)?)
    }

    /// Reads the key `headers` of a table.
    pub(super) fn headers(
        &mut self,
        table: &ConfigTable,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<(HeaderName, HeaderValue)> {
        let example = "headers = { Authorization = \"file:…\" }";
        let entries = table.read("headers", |value| value.entries(example).map(<[_]>::to_vec), errors);
        let headers = entries.iter().flatten().map(|(name, value)| self.header(name, value));
        headers.filter_map(|header| header.map_err(|error| errors.push(error)).ok()).collect()
    }

    fn header(
        &mut self,
        name: &LocatedValue,
        value: &LocatedValue,
    ) -> Result<(HeaderName, HeaderValue), Diagnostic> {
        let invalid = |noun: &str, location| {
            Err(Diagnostic::error(format!("`headers`: invalid header {noun}"), location))
        };
        let Ok(parsed) = name.text().unwrap_or_default().parse::<HeaderName>() else {
            return invalid("name", &name.location);
        };
        let reference = SecretReference {
            kind: SecretReferenceFormat::Header,
            ..parse_secret_reference(value, "the value of the header")?
        };
        let secret = self.secret(&reference)?;
        let Ok(mut header_value) = HeaderValue::from_str(secret.expose()) else {
            return invalid("value", &value.location);
        };
        header_value.set_sensitive(true);
        Ok((parsed, header_value))
    }

    fn secret(&mut self, reference: &SecretReference) -> Result<Secret, Diagnostic> {
        let Some(environment) = self.environment else { return Ok(Secret::new(PLACEHOLDER)) };
        let secret = reference.read(environment, &mut self.notes).inspect_err(|_| self.unreadable += 1)?;
        self.secrets.push(secret.clone());
        Ok(secret)
    }
}
