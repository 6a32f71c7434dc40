//! Converts the text of a configuration file to values with their locations.
//!
//! Each table is processed separately, so one run reports all errors with their exact locations.
//! After a syntax error, only this error is reported, because others would follow from it. This
//! module does not interpret the values.

use crate::accounts::account_key_names;
use crate::file::known_keys::KNOWN_KEYS;
use crate::file::mask;
use crate::file::syntax;
use crate::keys::general::{KEYS, find_setting};
use crate::keys::key::{ConfigKey, key_names};
use crate::keys::key_index::{display_name, is_word};
use crate::keys::layers::Layers;
use crate::records::uplinks::UPLINK_KEYS;
use crate::secrets::secret::split_reference;
use crate::sources::source_settings::{SOURCE_KEYS, is_built_in};
use crate::values::diagnostic::Diagnostic;
use crate::values::origin::{ConfigInput, ConfigLocation, ConfigText};
use crate::values::pasted;
use crate::values::table::ConfigTable;
use crate::values::value::{ConfigValue, LocatedValue, TableEntry};
use dynflare_net::secret::Secret;
use dynflare_net::text::encoding::UNREADABLE;
use dynflare_net::text::url_parts::UrlParts;
use dynflare_provider::registry::{self, FieldVisibility, ProviderInfo};
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use toml::Spanned;
use toml::de::{DeString, DeTable, DeValue};

/// The number of errors after which unknown settings get no hint, because finding one takes time.
const MAX_HINTS: usize = 200;

/// The first parts of the names of all tables.
pub(super) const SECTIONS: [&str; 6] =
    ["discovery", "notify", "providers", "serve", "sources", "uplink"];

/// The position of a character that is not UTF-8. In a comment, such a character does not matter.
fn unreadable_position(text: &str, table: &DeTable<'_>) -> Option<usize> {
    fn in_range(text: &str, range: Range<usize>) -> Option<usize> {
        text.get(range.clone())?.find(UNREADABLE).map(|at| range.start + at)
    }
    fn in_value(text: &str, value: &Spanned<DeValue<'_>>) -> Option<usize> {
        match value.get_ref() {
            DeValue::Array(items) => items.iter().find_map(|item| in_value(text, item)),
            DeValue::Table(table) => unreadable_position(text, table),
            _ => in_range(text, value.span()),
        }
    }
    let in_entry = |(key, value): (&Spanned<DeString<'_>>, &Spanned<DeValue<'_>>)| {
        in_range(text, key.span()).or_else(|| in_value(text, value))
    };
    table.iter().filter_map(in_entry).min()
}

/// The position of a character that is not UTF-8 in the line that contains this position.
fn unreadable_position_in_line(text: &str, position: usize) -> Option<usize> {
    let line_start = text[..position].rfind('\n').map_or(0, |end| end + 1);
    let line = text[line_start..].lines().next()?;
    Some(line_start + line.find(UNREADABLE)?)
}

/// Where a document comes from.
pub(crate) enum DocumentSource {
    /// The document is this text.
    Own(Arc<ConfigText>),
    /// It was converted to TOML. Contains the offset of each line in the document, beginning with
    /// 0, and the location from which the line was created.
    Converted(Vec<(usize, ConfigLocation)>),
}

impl DocumentSource {
    pub(super) fn new(name: &str, text: &str) -> Self {
        let input = ConfigInput::File(name.into());
        Self::Own(ConfigText::hiding(input, text, mask::hidden_ranges(text)))
    }

    /// The location of a range of the document.
    fn location(&self, range: Range<usize>) -> ConfigLocation {
        self.literal_location(range).into_indivisible()
    }

    /// The location of a range that contains a value literally.
    fn literal_location(&self, range: Range<usize>) -> ConfigLocation {
        match self {
            Self::Own(text) => ConfigLocation::new(text, range),
            Self::Converted(lines) => {
                let next_line = lines.partition_point(|(start, _)| *start <= range.start);
                lines[next_line - 1].1.clone().into_indivisible()
            }
        }
    }
}

/// Parses the text of Dynflare's own configuration file. Returns the location of the first secret
/// that the file contains literally.
pub(crate) fn parse(name: &str, text: &str, layers: &mut Layers) -> Option<ConfigLocation> {
    parse_document(text, &DocumentSource::new(name, text), layers)
}

pub(crate) fn parse_document(
    text: &str,
    source: &DocumentSource,
    layers: &mut Layers,
) -> Option<ConfigLocation> {
    let (document, errors) = DeTable::parse_recoverable(text);
    let error_span = errors.first().and_then(toml::de::Error::span);
    let error_span = error_span.map(|span| span.start.min(text.len())..span.end.min(text.len()));
    let unreadable = match &error_span {
        Some(span) => unreadable_position_in_line(text, span.start),
        None => unreadable_position(text, document.get_ref()),
    };

    if let Some(at) = unreadable {
        let location = source.literal_location(at..at + UNREADABLE.len_utf8());
        let error =
            Diagnostic::error("this line contains characters that are not UTF-8", &location);
        layers.diagnostics.push(error.with_hint("save the file as UTF-8"));
        layers.has_syntax_error = true;
    } else if let Some(error) = errors.first() {
        let span = error_span.unwrap_or(0..0);
        let to_location = |range| source.literal_location(range);
        layers.diagnostics.push(syntax::to_diagnostic(error.message(), text, span, to_location));
        layers.has_syntax_error = true;
    }

    let errors = errors.iter().filter_map(toml::de::Error::span).map(|span| span.start).collect();
    let mut reader = DocumentReader {
        text,
        source,
        errors,
        layers,
        diagnostics: Vec::new(),
        literal_secrets: Vec::new(),
    };
    reader.read_document(document.get_ref());

    // After a syntax error, the values are only used to find a running daemon.
    if !reader.layers.has_syntax_error {
        reader.layers.diagnostics.extend(reader.diagnostics);
    }
    reader.literal_secrets.into_iter().next()
}

struct DocumentReader<'w> {
    text: &'w str,
    source: &'w DocumentSource,
    /// The positions of the parser's errors.
    errors: Vec<usize>,
    layers: &'w mut Layers,
    diagnostics: Vec<Diagnostic>,
    /// The locations of the secrets that the file contains literally.
    literal_secrets: Vec<ConfigLocation>,
}

impl DocumentReader<'_> {
    fn read_document(&mut self, document: &DeTable<'_>) {
        for (key, value) in document {
            if !self.is_written(value) {
                continue;
            }
            let name: &str = key.get_ref();
            let location = self.source.location(key.span());
            match name {
                "version" => self.check_version(value),
                "providers" => {
                    for (name, table) in self.tables(name, value) {
                        self.check_account_keys(&name, &table);
                        self.layers.providers.insert(name, table);
                    }
                }
                // The allowed keys depend on the type of the target, and are checked later.
                "notify" => {
                    let tables = self.tables(name, value);
                    self.layers.notify.extend(tables);
                }
                "sources" => self.layers.sources = self.checked_tables(name, value, SOURCE_KEYS),
                "uplink" => self.layers.uplinks = self.checked_tables(name, value, UPLINK_KEYS),
                "serve" => self.layers.serve = self.table(name, location, value),
                "discovery" => self.layers.discovery = self.table(name, location, value),
                _ => match find_setting(name) {
                    Some(setting) => {
                        let value = self.value(value, !mask::is_secret(name));
                        self.layers.values.push((setting.name, value));
                    }
                    None => self.report_unknown_setting(name, &location, value.get_ref()),
                },
            }
        }

        if self.errors.is_empty() && !document.is_empty() && !document.contains_key("version") {
            let location = self.source.literal_location(0..0);
            let hint = "add `version = 1` at the top of the file";
            self.diagnostics
                .push(Diagnostic::error("`version` is missing", &location).with_hint(hint));
        }
    }

    fn report_unknown_setting(
        &mut self,
        name: &str,
        location: &ConfigLocation,
        value: &DeValue<'_>,
    ) {
        // `[provider.NAME]`, or `token` outside its table.
        self.layers.has_misplaced_credentials |=
            matches!(value, DeValue::Table(_)) || KNOWN_KEYS.is_account_key(name);

        let error = if self.diagnostics.len() < MAX_HINTS {
            KNOWN_KEYS.unknown_key("setting", name, location, &top_level_keys())
        } else {
            Diagnostic::error(format!("unknown setting `{}`", display_name(name)), location)
        };
        self.diagnostics.push(error);
    }

    fn check_version(&mut self, value: &Spanned<DeValue<'_>>) {
        let value = self.value(value, true);
        let message = match value.value {
            ConfigValue::Integer(1) => return,
            ConfigValue::Integer(_) => "`version`: only version 1 is supported",
            _ => "`version`: expected a whole number without quotes",
        };
        self.diagnostics.push(value.error(message).with_hint("set `version = 1`"));
    }

    /// Reads a table such as `[serve]`.
    fn table(
        &mut self,
        section: &str,
        location: ConfigLocation,
        value: &Spanned<DeValue<'_>>,
    ) -> Option<ConfigTable> {
        let DeValue::Table(entries) = value.get_ref() else {
            let message = format!("`{section}`: expected a table, `[{section}]`");
            self.diagnostics.push(Diagnostic::error(message, &location));
            return None;
        };
        Some(ConfigTable { location, entries: self.entries(entries, true) })
    }

    /// Reads tables that all have the same keys, and reports other keys.
    fn checked_tables(
        &mut self,
        section: &str,
        value: &Spanned<DeValue<'_>>,
        keys: &[ConfigKey],
    ) -> BTreeMap<String, ConfigTable> {
        let tables = self.tables(section, value);
        for (name, table) in &tables {
            let place = format!("`[{section}.{name}]`");
            self.diagnostics.extend(KNOWN_KEYS.unknown_keys(table, &place, &key_names(keys)));
        }
        tables.into_iter().collect()
    }

    /// Reads the tables below `[providers]`, `[sources]` and others.
    fn tables(
        &mut self,
        section: &str,
        value: &Spanned<DeValue<'_>>,
    ) -> Vec<(String, ConfigTable)> {
        let DeValue::Table(tables) = value.get_ref() else {
            let location = self.source.location(value.span());
            let message = format!("`{section}`: expected tables, such as `[{section}.NAME]`");
            self.diagnostics.push(Diagnostic::error(message, &location));
            return Vec::new();
        };

        let mut result = Vec::new();
        for (name, value) in tables {
            let location = self.source.location(name.span());
            let DeValue::Table(entries) = value.get_ref() else {
                let message = format!(
                    "`{section}`: expected a table, such as `[{section}.{}]`",
                    display_name(name.get_ref())
                );
                self.diagnostics.push(Diagnostic::error(message, &location));
                continue;
            };
            if let Some(error) = table_name_error(section, name.get_ref(), entries, &location) {
                self.diagnostics.push(error);
                continue;
            }
            let table = ConfigTable { location, entries: self.entries(entries, true) };
            result.push((name.get_ref().clone().into_owned(), table));
        }
        result
    }

    /// Reports keys that the provider of an account does not have. An unknown provider is reported
    /// elsewhere.
    fn check_account_keys(&mut self, name: &str, table: &ConfigTable) {
        let type_name = table.get("type").and_then(|value| value.text().ok());
        let Some(info) = registry::find(type_name.unwrap_or(name)) else { return };
        self.exempt_plain_fields(table, info);

        let mut table = table.clone();
        let is_useless = |entry: &mut TableEntry| {
            info.capabilities.permanent_records && entry.key == "refresh_after"
        };
        for entry in table.entries.extract_if(.., is_useless) {
            let message = format!("`refresh_after`: records do not expire at {}", info.name);
            self.diagnostics.push(
                Diagnostic::error(message, &entry.key_location).with_hint("remove `refresh_after`"),
            );
        }

        let place = format!("`[providers.{name}]`");
        let errors = KNOWN_KEYS.unknown_keys(&table, &place, &account_key_names(info));
        self.layers.has_misplaced_credentials |= !errors.is_empty();
        self.diagnostics.extend(errors);
    }

    /// Messages hide the value of every key that only some providers have, but only its provider
    /// knows whether it is secret.
    fn exempt_plain_fields(&mut self, table: &ConfigTable, info: &ProviderInfo) {
        let fields = info.fields.iter().filter(|field| field.visibility == FieldVisibility::Plain);
        let keys = fields.flat_map(|field| field.aliases.iter().chain([&field.key]));

        for value in keys.filter_map(|key| table.get(key)) {
            // In a converted file, several values can have the same location.
            if matches!(&value.value, ConfigValue::Secret(text) if !has_login(text.expose()))
                && let Some(index) =
                    self.literal_secrets.iter().position(|location| *location == value.location)
            {
                self.literal_secrets.remove(index);
            }
        }
    }

    /// `is_public` is false if the table is below a key that may contain secrets.
    fn entries(&mut self, table: &DeTable<'_>, is_public: bool) -> Vec<TableEntry> {
        let mut entries = Vec::new();
        for (key, value) in table {
            if !self.is_written(value) {
                continue;
            }
            let name: &str = key.get_ref();
            let is_table = matches!(value.get_ref(), DeValue::Table(_));
            let is_harmless =
                if is_table { !mask::is_secret_table(name) } else { mask::is_text_key(name) };
            let key_location = self.source.location(key.span());
            let value = self.value(value, is_public && is_harmless);
            entries.push(TableEntry { key: name.to_owned(), key_location, value });
        }
        entries.sort_by_key(|entry| entry.key_location.shown_range().start);
        entries
    }

    /// Whether the file really contains the value. The parser invents missing values, and an error
    /// inside a multi-line value can make it include the following lines.
    fn is_written(&self, value: &Spanned<DeValue<'_>>) -> bool {
        let span = value.span();
        let can_span_lines = matches!(value.get_ref(), DeValue::Array(_) | DeValue::String(_))
            && self.text.get(span.clone()).is_some_and(|text| text.contains('\n'));
        let is_broken =
            can_span_lines && self.errors.iter().any(|at| (span.start..=span.end).contains(at));
        !span.is_empty() && !is_broken
    }

    fn value(&mut self, value: &Spanned<DeValue<'_>>, is_harmless: bool) -> LocatedValue {
        let span = value.span();
        let mut location = self.source.location(span.clone());
        let value = match value.get_ref() {
            DeValue::String(text) if is_harmless => {
                let text = pasted::without_invisible(text);
                // The exact location of a string is between its quotes, unless it contains escapes.
                let inner_span = span.start + 1..(span.end.saturating_sub(1)).max(span.start + 1);
                if self.text.get(inner_span.clone()) == Some(text.as_str()) {
                    location = self.source.literal_location(inner_span);
                }
                if has_login(&text) {
                    self.literal_secrets.push(location.clone());
                }
                ConfigValue::Text(text)
            }
            DeValue::String(text) => {
                if split_reference(text).is_none() {
                    self.literal_secrets.push(location.clone());
                }
                ConfigValue::Secret(Secret::new(text.clone().into_owned()))
            }
            DeValue::Integer(number) => {
                let digits = number.as_str().replace('_', "");
                i64::from_str_radix(&digits, number.radix()).map_or(
                    ConfigValue::Unsupported("a number that is too large"),
                    ConfigValue::Integer,
                )
            }
            DeValue::Float(_) => ConfigValue::Unsupported("a number with a fraction"),
            DeValue::Boolean(value) => ConfigValue::Boolean(*value),
            DeValue::Datetime(_) => ConfigValue::Unsupported("a date"),
            DeValue::Array(items) => {
                ConfigValue::List(items.iter().map(|item| self.value(item, is_harmless)).collect())
            }
            DeValue::Table(table) => ConfigValue::Table(self.entries(table, is_harmless)),
        };
        LocatedValue { value, location }
    }
}

fn top_level_keys() -> Vec<&'static str> {
    [&SECTIONS[..], &["version"], &key_names(KEYS)].concat()
}

/// Whether the text is a URL with a password, such as that of a proxy.
fn has_login(text: &str) -> bool {
    let url = UrlParts::split(text);
    url.scheme.is_some() && url.login.is_some_and(|login| login.contains(':'))
}

/// Checks the name of a table. Only the ID of a built-in source, such as `ident.me`, may contain a
/// dot. Without quotes, TOML reads that ID as the table `ident` with the key `me`.
fn table_name_error(
    section: &str,
    name: &str,
    entries: &DeTable<'_>,
    location: &ConfigLocation,
) -> Option<Diagnostic> {
    if section == "sources" {
        if is_built_in(name) {
            return None;
        }

        let mut ids = entries.keys().map(|key| format!("{name}.{}", key.get_ref()));
        if let Some(id) = ids.find(|id| is_built_in(id)) {
            let error = Diagnostic::error(format!("`sources`: `{id}` needs quotes"), location);
            return Some(error.with_hint(format!("write `[sources.\"{id}\"]`")));
        }
    }

    // Unlike other names, that of a notification target is only a label for people.
    let is_label = section == "notify"
        && !name.is_empty()
        && name.chars().all(|character| character.is_alphanumeric() || "-_".contains(character));
    if is_word(name) || is_label {
        return None;
    }
    let message = format!("`{section}`: a name can only contain letters, digits, `-` and `_`");
    Some(Diagnostic::error(message, location))
}
