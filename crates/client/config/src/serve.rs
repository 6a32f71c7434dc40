//! `dynflare serve`: the table `[serve]` and its subtables.
//!
//! A typical configuration needs a name, listeners, one zone and one account; everything else has a
//! default. [`settings`] declares its keys, [`tls`] reads the certificate, [`zones`] the zones, and
//! [`access`] the accounts and keys. [`consistency`] checks their combinations. The result
//! ([`ServeSettings`]) consists of plain values and does not depend on the servers.

mod access;
mod consistency;
mod limits;
mod settings;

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

use crate::keys::key::{ConfigKey, key_names};
use crate::keys::key_index::is_word_with;
use crate::keys::reader::{ConfigReader, SecretAccess};
use crate::values::diagnostic::Diagnostic;
use crate::values::names;
use crate::values::table::ConfigTable;
use crate::values::value::{ConfigValue, LocatedValue, TableEntry};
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
    secret_access: SecretAccess,
    reader: &mut ConfigReader<'_>,
) -> Option<ServeSettings> {
    let table = reader.layers.serve.as_ref()?;
    reader.check_keys(table, "`[serve]`", &key_names(keys::SERVE_KEYS));
    let serve = ServeSettings::read(table, reader, secret_access);
    consistency::check(&serve, table, reader);
    Some(serve)
}

/// The tables `[serve.SECTION.NAME]`, by name. Reports their unknown keys.
fn named_tables(
    serve: &ConfigTable,
    section: &str,
    keys: &[ConfigKey],
    reader: &mut ConfigReader<'_>,
) -> Vec<(String, ConfigTable)> {
    let parse = |value: &LocatedValue| {
        let message = format!("expected tables, such as `[serve.{section}.NAME]`");
        as_table(value).ok_or_else(|| value.error(message))
    };

    let mut tables = Vec::new();
    let entries = reader.read(serve, section, parse).into_iter().flat_map(|table| table.entries);
    for TableEntry { key: name, key_location, value } in entries {
        let header = format!("`[serve.{section}.{}]`", display_name(&name));
        let Some(table) = as_table(&value) else {
            let message = format!("`{section}`: expected a table, such as {header}");
            reader.add(Diagnostic::error(message, &key_location));
            continue;
        };
        reader.check_keys(&table, &header, &key_names(keys));
        tables.push((name, ConfigTable { location: key_location, ..table }));
    }
    tables
}

/// The single table `[serve.SECTION]`. Reports its unknown keys.
fn subtable(
    serve: &ConfigTable,
    section: &str,
    keys: &[ConfigKey],
    reader: &mut ConfigReader<'_>,
) -> Option<ConfigTable> {
    let header = format!("`[serve.{section}]`");
    let parse = |value: &LocatedValue| {
        as_table(value).ok_or_else(|| value.error(format!("expected a table, {header}")))
    };
    let table = reader.read(serve, section, parse)?;
    reader.check_keys(&table, &header, &key_names(keys));
    Some(table)
}

/// The table in a value, or `None` if the value has another type.
fn as_table(value: &LocatedValue) -> Option<ConfigTable> {
    let ConfigValue::Table(entries) = &value.value else { return None };
    Some(ConfigTable { location: value.location.clone(), entries: entries.clone() })
}

fn parse_name(value: &LocatedValue) -> Result<DomainName, Diagnostic> {
    let name =
        names::parse_absolute(value.trimmed_text()?).map_err(|message| value.error(message))?;
    if name.is_wildcard() { Err(value.error("a wildcard is not allowed here")) } else { Ok(name) }
}

/// A name for use in messages. If it contains other characters, it may be a secret.
fn display_name(name: &str) -> &str {
    if is_word_with(name, "-_.*") { name } else { "…" }
}
