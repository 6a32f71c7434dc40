//! The certificate of the web server: `[serve.tls]`.

use crate::keys::key::declare_keys;
use crate::keys::reader::{ConfigReader, SecretAccess};
use crate::serve::subtable;
use crate::values::diagnostic::Diagnostic;
use crate::values::relative_path::{beside_config, parse_path};
use crate::values::table::ConfigTable;
use crate::values::value::LocatedValue;
use dynflare_server_settings::{ExternalAccountBinding, ServeAcmeSettings, ServeTlsSettings};
use std::path::PathBuf;

declare_keys! {
    /// The keys of `[serve.tls]`.
    pub const SERVE_TLS_KEYS;
    struct TlsTable;
    fn read(table, reader);

    acme: bool {
        parse: LocatedValue::boolean,
        default: "false",
        description: "`true`: request a certificate with ACME, and agree to the certificate \
                      authority's terms of service",
    }
    ca_file: PathBuf {
        parse: parse_file,
        description: "with `acme`: file with CA certificates (PEM) to trust for the ACME \
                      directory, in addition to the system's",
    }
    certificate: PathBuf {
        parse: parse_file,
        description: "certificate chain (PEM); reloaded when the file changes",
    }
    certificate_key: PathBuf {
        parse: parse_file,
        description: "private key of the certificate (PEM)",
    }
    contact: Vec<String> {
        parse: |value| value.list(parse_contact),
        description: "with `acme`: contact e-mail address, or a list",
    }
    directory: String {
        parse: parse_directory,
        description: "with `acme`: URL of the ACME directory (default: Let's Encrypt)",
    }
    eab_key {
        visibility: Secret,
        description: "with `acme`: key (a secret) for external account binding, if the certificate \
                      authority requires it",
    }
    eab_key_id: String {
        parse: |value| match value.trimmed_text()? {
            "" => Err(value.error("the key ID is empty")),
            key_id => Ok(key_id.to_owned()),
        },
        description: "with `acme`: key ID for external account binding",
    }
}

pub(super) fn read(
    serve: &ConfigTable,
    secret_access: SecretAccess,
    reader: &mut ConfigReader<'_>,
) -> Option<ServeTlsSettings> {
    let table = subtable(serve, "tls", SERVE_TLS_KEYS, reader)?;
    let values = TlsTable::read(&table, reader);
    if let Some(error) = check_pair(&table, "certificate", "certificate_key") {
        reader.add(error);
        return None;
    }

    match (values.certificate, values.certificate_key, values.acme.value) {
        (Some(certificate), Some(key), false) => {
            let acme_keys = ["contact", "directory", "ca_file", "eab_key_id", "eab_key"];
            reader.add_all(
                acme_keys.iter().filter_map(|key| table.forbid(key, "requires `acme = true`")),
            );
            Some(ServeTlsSettings::Files { certificate, key })
        }
        (None, None, true) => Some(ServeTlsSettings::Acme(ServeAcmeSettings {
            contact: values.contact.unwrap_or_default(),
            directory: values.directory,
            ca_file: values.ca_file,
            binding: read_binding(&table, values.eab_key_id, secret_access, reader),
        })),
        (Some(_), Some(_), true) => {
            reader.add_all(table.exclude("acme", "certificate"));
            None
        }
        _ => {
            let hint = "add `certificate` and `certificate_key`, or `acme = true`";
            reader.add(table.error("`[serve.tls]` has no certificate", hint));
            None
        }
    }
}

/// The error if only one of two keys is set.
fn check_pair(table: &ConfigTable, first: &str, second: &str) -> Option<Diagnostic> {
    let single = table.get(first).xor(table.get(second))?;
    Some(single.error(format!("`{first}` and `{second}` must be set together")))
}

/// Reads the account at the certificate authority.
fn read_binding(
    table: &ConfigTable,
    key_id: Option<String>,
    secret_access: SecretAccess,
    reader: &mut ConfigReader<'_>,
) -> Option<ExternalAccountBinding> {
    let noun = "the key for external account binding";
    let key = table.parse("eab_key", |value| reader.secret(value, noun, secret_access));
    let key = reader.report(key).flatten();
    reader.add_all(check_pair(table, "eab_key_id", "eab_key"));

    let binding = ExternalAccountBinding { key_id: key_id?, key: key? };
    // If secrets are not read, there is no key to check.
    if secret_access == SecretAccess::Read && !binding.has_valid_key() {
        reader.add(Diagnostic::error(
            "`eab_key`: expected a key in base64url",
            table.location_of("eab_key"),
        ));
        return None;
    }
    Some(binding)
}

/// Parses a path. A relative path is relative to the file's directory.
fn parse_file(value: &LocatedValue) -> Result<PathBuf, Diagnostic> {
    Ok(beside_config(parse_path(value)?, &value.location))
}

fn parse_contact(value: &LocatedValue) -> Result<String, Diagnostic> {
    let text = value.trimmed_text()?;
    let address = text.strip_prefix("mailto:").unwrap_or(text);
    if address.split_once('@').is_some_and(|(user, domain)| !user.is_empty() && !domain.is_empty())
    {
        return Ok(format!("mailto:{address}"));
    }
    Err(value.error(format!("expected an e-mail address, found `{text}`")))
}

fn parse_directory(value: &LocatedValue) -> Result<String, Diagnostic> {
    let text = value.trimmed_text()?;
    if text.starts_with("https://") {
        return Ok(text.to_owned());
    }
    Err(value.error("expected a URL that starts with https://"))
}
