//! `dynflare serve`: the table `[serve]` and its subtables.
//!
//! A typical configuration needs a name, listeners, one zone and one account; everything else has a default.
//! [`settings`] declares its keys, [`tls`] reads the certificate, [`zones`] the zones, and [`access`] the accounts and keys.
//! [`consistency`] checks their combinations. The result ([`ServeSettings`]) consists of plain values and
//! does not depend on the servers.

mod access;
mod consistency;
mod limits;
mod settings;
#[cfg(test)]
mod tests;
mod tls;
mod zones;

/// The keys of `[serve]` and of its subtables.
pub mod keys {
    pub use super::access::{SERVE_ACCOUNT_KEYS, SERVE_KEY_KEYS, SERVE_SECONDARY_KEYS};
    pub use super::limits::SERVE_LIMIT_KEYS;
    pub use super::settings::SERVE_KEYS;
    pub use super::tls::SERVE_TLS_KEYS;
    pub use super::zones::SERVE_ZONE_KEYS;
}

pub use access::ServeAccountSettings;
pub use settings::ServeSettings;
pub use zones::{LocalZoneSettings, ServeZoneSettings, ZoneBackend};

use super::diagnostic::Diagnostic;
use super::key::{ConfigKey, key_names};
use super::layers::{ConfigTable, Layers};
use super::names;
use super::secret_reader::SecretReader;
use super::value::{ConfigValue, LocatedValue};
use dynflare_core::name::DomainName;

/// The keys of all tables.
pub(super) const TABLES: &[&[ConfigKey]] = &[
    keys::SERVE_ACCOUNT_KEYS,
    keys::SERVE_KEY_KEYS,
    keys::SERVE_KEYS,
    keys::SERVE_LIMIT_KEYS,
    keys::SERVE_SECONDARY_KEYS,
    keys::SERVE_TLS_KEYS,
    keys::SERVE_ZONE_KEYS,
];

/// Reads the table, if there is one.
pub(super) fn read(
    layers: &Layers,
    secrets: &mut SecretReader<'_>,
    errors: &mut Vec<Diagnostic>,
) -> Option<ServeSettings> {
    let table = layers.serve.as_ref()?;
    errors.extend(table.unknown_keys("`[serve]`", &key_names(keys::SERVE_KEYS)));
    let serve = ServeSettings::read(table, errors, layers, secrets);
    consistency::check(&serve, table, errors);
    Some(serve)
}

/// The tables `[serve.SECTION.NAME]`, by name. Reports their unknown keys.
fn named_tables(
    serve: &ConfigTable,
    section: &str,
    keys: &[ConfigKey],
    errors: &mut Vec<Diagnostic>,
) -> Vec<(String, ConfigTable)> {
    let parse = |value: &LocatedValue| {
        let message = format!("expected tables, such as `[serve.{section}.NAME]`");
        as_table(value).ok_or_else(|| Diagnostic::error(message, &value.location))
    };
    let mut tables = Vec::new();
    for (key, value) in serve.read(section, parse, errors).into_iter().flat_map(|table| table.entries) {
        let name = key.text().unwrap_or_default().to_owned();
        let header = format!("`[serve.{section}.{}]`", display_name(&name));
        let Some(table) = as_table(&value) else {
            errors.push(Diagnostic::error(
                format!("`{section}`: expected a table, such as {header}"),
                &key.location,
            ));
            continue;
        };
        errors.extend(table.unknown_keys(&header, &key_names(keys)));
        tables.push((name, ConfigTable { location: key.location, ..table }));
    }
    tables
}

/// The single table `[serve.SECTION]`. Reports its unknown keys.
fn subtable(
    serve: &ConfigTable,
    section: &str,
    keys: &[ConfigKey],
    errors: &mut Vec<Diagnostic>,
) -> Option<ConfigTable> {
    let header = format!("`[serve.{section}]`");
    let parse = |value: &LocatedValue| {
        as_table(value)
            .ok_or_else(|| Diagnostic::error(format!("expected a table, {header}"), &value.location))
    };
    let table = serve.read(section, parse, errors)?;
    errors.extend(table.unknown_keys(&header, &key_names(keys)));
    Some(table)
}

/// The table in a value, or `None` if the value has another type.
fn as_table(value: &LocatedValue) -> Option<ConfigTable> {
    let ConfigValue::Table(entries) = &value.value else { return None };
    Some(ConfigTable { location: value.location.clone(), entries: entries.clone() })
}

fn parse_name(value: &LocatedValue) -> Result<DomainName, Diagnostic> {
    let to_error = |message| Diagnostic::error(message, &value.location);
    let name = names::parse_absolute(value.text()?.trim()).map_err(to_error)?;
    if name.is_wildcard() {
        return Err(to_error("a wildcard is not allowed here".to_owned()));
    }
    Ok(name)
}

/// A name for use in messages. If it contains other characters, it may be a secret.
fn display_name(name: &str) -> &str {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.' | '*');
    if !name.is_empty() && name.chars().all(is_allowed) { name } else { "…" }
}
