//! The sources that users choose: the pool, their own sources, and other URLs for built-in sources.

use super::accounts;
use super::diagnostic::{ConfigNotice, Diagnostic};
use super::environment::NOTIFICATION_URLS;
use super::layers::{ConfigTable, Layers, with_key_name};
use super::origin::{ConfigLocation, Setting};
use super::privacy::AllowedOperators;
use super::record::RecordSettings;
use super::record_sources::RecordSources;
use super::secret_reader::SecretReader;
use super::source_settings::read_source_settings;
use super::value::{ConfigValue, LocatedValue};
use dynflare_core::address::Family;
use dynflare_core::quorum::VotingRight;
use dynflare_net::BaseUrl;
use dynflare_provider::registry::{self, FieldVisibility, ProviderInfo};
use dynflare_source::{SOURCES, Source, SourceSettings};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// The values of `trust`.
const TRUST_VALUES: &[(&str, VotingRight)] =
    &[("vote", VotingRight::Full), ("witness", VotingRight::Witness)];

/// The values of `family`.
const FAMILIES: &[(&str, Family)] = &[("ipv4", Family::V4), ("ipv6", Family::V6)];

/// The pool for detections, which has the built-in sources unless the user has chosen others, and the sources that
/// records can name.
pub(super) fn configured_sources(
    layers: &Layers,
    (records, allowed): (&[RecordSettings], Option<&AllowedOperators>),
    secrets: &mut SecretReader<'_>,
    errors: &mut Vec<Diagnostic>,
) -> (Setting<Vec<Source>>, RecordSources) {
    let named: BTreeSet<&str> = records.iter().filter_map(RecordSettings::source_name).collect();
    // The label of a service can name any of the user's own sources.
    let is_for_records =
        |name: &str| named.contains(name) || (layers.discovery.is_some() && !is_built_in(name));
    let tables =
        read_tables(layers, |name| is_for_records(name) || is_in_pool(name, layers), secrets, errors);
    let mut pool = Setting::from_default(None);
    for value in layers.values("pool") {
        if let Some(selected) = read_pool(value, &tables, errors) {
            pool = Setting::at(Some(selected), &value.location);
        }
    }
    if let (Some(allowed), Some(selected), Some(value)) = (allowed, &pool.value, layers.values("pool").last())
    {
        allowed.check_sources(selected, &join_addresses(value.items().unwrap_or_default()), errors);
    }
    let mut built_in = allowed.map_or_else(Source::default_pool, AllowedOperators::pool);
    for source in &mut built_in {
        if let Some(Some(configured)) = tables.get(source.id.as_str()) {
            // The source keeps its groups in the default pool.
            let groups = source.groups;
            source.clone_from(configured);
            source.groups = groups;
        }
    }
    let secret_names = || all_credential_variables(layers);
    let value = pool
        .value
        .unwrap_or(built_in)
        .into_iter()
        .map(|source| source.without_environment_variables(&secret_names));
    let mut value: Vec<Source> = value.collect();
    if allowed.is_some() {
        for source in &mut value {
            AllowedOperators::trust_router(source, layers);
        }
    }
    let used: BTreeSet<&str> = value.iter().map(|source| source.id.as_str()).collect();
    let mut for_records = RecordSources::default();
    for ((name, table), source) in layers.sources.iter().zip(tables.into_values()) {
        let source = source.map(|source| source.without_environment_variables(&secret_names));
        for_records.add(name, source.clone(), allowed);
        if is_for_records(name) {
            for_records.used.extend(source);
        } else if !used.contains(name.as_str()) {
            let message = format!("the source `{name}` is not used because `pool` does not contain it");
            let note = ConfigNotice::new_note(message, Some(&table.location));
            secrets.notes.push(note.with_hint("add it to `pool`"));
        }
    }
    (Setting { value, origin: pool.origin }, for_records)
}

/// The variables that contain a credential or refer to one. The user's programs do not get them, because each of
/// them only needs its own credentials, which can be in any other variable. Settings such as `RECORDS` are passed on,
/// because a program can run `dynflare`. This function needs the definitions of all providers, so it is only called
/// if a program is run.
pub(super) fn all_credential_variables(layers: &Layers) -> Vec<String> {
    let tables = layers.providers.values().chain(layers.notify.values()).chain(layers.sources.values());
    let entries = tables.chain(&layers.serve).flat_map(|table| &table.entries);
    // An argument of a program is not a reference.
    let values =
        entries.filter(|(key, _)| !key.text().is_ok_and(|key| key == "command")).map(|(_, value)| value);
    let values = values.chain(layers.values("page_password"));
    let credentials = layers.credentials.values();
    let references = credentials.flat_map(|all| all.environment.values().chain(all.arguments.values()));
    let references = references.chain(&layers.notification_urls);
    let texts = values.flat_map(texts_of).chain(references.map(|reference| reference.text.expose()));
    let referenced = texts.filter_map(|text| Some(text.trim().strip_prefix("env:")?.trim().to_owned()));
    let field_variables = |info: &'static ProviderInfo| {
        let secret = info.fields.iter().filter(|field| field.visibility == FieldVisibility::Secret);
        secret.flat_map(|field| field.variables(info.id)).flat_map(|name| [format!("{name}_FILE"), name])
    };
    let fields = registry::all().into_iter().flat_map(field_variables);
    let others = [
        "CREDENTIALS_DIRECTORY",
        "DYNFLARE_PAGE_PASSWORD",
        NOTIFICATION_URLS,
        &format!("{NOTIFICATION_URLS}_FILE"),
    ];
    let built_in = accounts::key_variables().flat_map(|name| [name.to_owned(), format!("{name}_FILE")]);
    built_in.chain(others.map(str::to_owned)).chain(fields).chain(referenced).collect()
}

/// All texts in a value, also inside lists and tables.
fn texts_of(value: &LocatedValue) -> Vec<&str> {
    match &value.value {
        ConfigValue::Secret(text) => vec![text.expose()],
        ConfigValue::Untyped(text) | ConfigValue::Text(text) => vec![text],
        ConfigValue::List(items) => items.iter().flat_map(texts_of).collect(),
        ConfigValue::Table(entries) => entries.iter().flat_map(|(_, value)| texts_of(value)).collect(),
        ConfigValue::Integer(_) | ConfigValue::Boolean(_) | ConfigValue::Unsupported(_) => Vec::new(),
    }
}

/// The sources in the tables `[sources.NAME]`. One with errors, which are already reported, is `None`.
fn read_tables(
    layers: &Layers,
    is_used: impl Fn(&str) -> bool,
    reader: &mut SecretReader<'_>,
    errors: &mut Vec<Diagnostic>,
) -> BTreeMap<String, Option<Source>> {
    let mut sources = BTreeMap::new();
    for (name, table) in &layers.sources {
        let mut errors_found = Vec::new();
        // The secrets of a source that is not queried are not read.
        let environment = reader.environment.filter(|_| is_used(name));
        let mut table_reader = SecretReader { environment, ..SecretReader::default() };
        let source = if is_built_in(name) {
            with_other_url(name, table, &mut errors_found)
        } else {
            custom_source(name, table, &mut table_reader, &mut errors_found)
        };
        reader.secrets.extend(table_reader.secrets);
        reader.notes.extend(table_reader.notes);
        sources.insert(name.clone(), source.filter(|_| errors_found.is_empty()));
        errors.append(&mut errors_found);
    }
    sources
}

/// Whether the pool of any layer contains this source.
fn is_in_pool(name: &str, layers: &Layers) -> bool {
    let names = |value: &LocatedValue| value.items().unwrap_or_default();
    layers.values("pool").flat_map(names).any(|item| item.text().is_ok_and(|text| text.trim() == name))
}

pub(super) fn is_built_in(name: &str) -> bool {
    SOURCES.iter().any(|row| row.id == name)
}

/// A built-in source with other URLs.
fn with_other_url(name: &str, table: &ConfigTable, errors: &mut Vec<Diagnostic>) -> Option<Source> {
    let mut source = Source::parse_spec(name).ok()?;
    let reason = format!("cannot be changed for the built-in source `{name}`");
    let forbidden = ["spec", "operator"].iter().filter_map(|key| table.forbid(key, &reason));
    errors.extend(forbidden.map(|error| error.with_hint("use another name for your own source")));
    for (key, families) in
        [("url", Family::BOTH.as_slice()), ("ipv4", &[Family::V4]), ("ipv6", &[Family::V6])]
    {
        let parse = |value: &LocatedValue| {
            source.with_base(families, &value.parse::<BaseUrl>()?).ok_or_else(|| {
                let message = format!("the built-in source `{name}` has no URL that can be replaced");
                let hint = "define your own source with `spec = \"dns:…\"` or `spec = \"stun:…\"`";
                Diagnostic::error(message, &value.location).with_hint(hint)
            })
        };
        source = table.read(key, parse, errors).unwrap_or(source);
    }
    Some(with_family_and_trust(source, table, errors))
}

/// A source that the user defines.
fn custom_source(
    name: &str,
    table: &ConfigTable,
    reader: &mut SecretReader<'_>,
    errors: &mut Vec<Diagnostic>,
) -> Option<Source> {
    let url =
        table.forbid("url", &format!("is only supported for built-in sources, and `{name}` is not one"));
    errors.extend(url.map(|error| error.with_hint("set `spec = \"url:https://…\"` for your own source")));
    let Some(value) = table.get("spec") else {
        errors.push(
            table.error(format!("the source `{name}` has no `spec`"), "add `spec = \"url:https://…\"`"),
        );
        return None;
    };
    let settings = read_source_settings(value.text().unwrap_or_default(), table, reader, errors);
    let mut source = table.read("spec", |value| parse_spec(value, &settings), errors)?.with_id(name);
    let parse_operator = |value: &LocatedValue| match value.text()?.trim() {
        "" => Err(Diagnostic::error("the value is empty", &table.location)),
        // `Hetzner` and `hetzner` are the same operator, with one vote.
        operator => Ok(operator.to_lowercase()),
    };
    if let Some(operator) = table.read("operator", parse_operator, errors) {
        source = source.with_operator(operator);
    }
    Some(with_family_and_trust(source, table, errors))
}

/// Applies the keys that all sources have.
fn with_family_and_trust(mut source: Source, table: &ConfigTable, errors: &mut Vec<Diagnostic>) -> Source {
    if let Some(family) = table.read("family", |value| value.one_of(FAMILIES), errors) {
        source = source.limited_to(family);
    }
    source.vote = table.read("trust", |value| value.one_of(TRUST_VALUES), errors).unwrap_or(source.vote);
    source
}

pub(super) fn parse_spec(value: &LocatedValue, settings: &SourceSettings) -> Result<Source, Diagnostic> {
    Source::parse_with(value.text()?, settings).map_err(|error| {
        // In the library's message, a hint follows the semicolon.
        let text = error.to_string();
        let (message, hint) = text
            .split_once("; ")
            .map_or((text.as_str(), None), |(message, hint)| (message, Some(hint.to_owned())));
        Diagnostic::error(message, &value.location).with_optional_hint(hint)
    })
}

/// The sources in a list, or `None` if one of them is invalid.
fn read_pool(
    value: &LocatedValue,
    tables: &BTreeMap<String, Option<Source>>,
    errors: &mut Vec<Diagnostic>,
) -> Option<Vec<Source>> {
    let items = match value.items() {
        Ok(items) => join_addresses(items),
        Err(error) => {
            errors.push(with_key_name("pool", error));
            return None;
        }
    };
    if items.is_empty() {
        errors.push(Diagnostic::error("`pool`: the list is empty", &value.location));
        return None;
    }
    let mut sources: Vec<Source> = Vec::new();
    let mut is_complete = true;
    for item in &items {
        let source = match item.text().ok().and_then(|text| tables.get(text.trim())) {
            Some(table) => table.clone(),
            None => parse_spec(item, &SourceSettings::default())
                .map_err(|error| errors.push(with_key_name("pool", error)))
                .ok(),
        };
        match source {
            Some(source) if sources.iter().any(|existing| existing.id == source.id) => {
                let message = format!("`pool`: `{}` is listed twice", source.id);
                errors.push(Diagnostic::error(message, &item.location));
            }
            Some(source) => sources.push(source),
            None => is_complete = false,
        }
    }
    is_complete.then_some(sources)
}

/// In a comma-separated text, an address after a comma belongs to the `static:` before it.
fn join_addresses(items: Vec<LocatedValue>) -> Vec<LocatedValue> {
    let mut result: Vec<LocatedValue> = Vec::new();
    for item in items {
        let is_address = item.text().is_ok_and(|text| text.parse::<IpAddr>().is_ok());
        if let (
            true,
            Some(LocatedValue { value: ConfigValue::Untyped(previous), .. }),
            ConfigValue::Untyped(text),
        ) = (is_address, result.last_mut(), &item.value)
            && previous.starts_with("static:")
        {
            previous.push(',');
            previous.push_str(text);
        } else {
            result.push(item);
        }
    }
    result
}

/// The location of the pool, for errors that are found later.
pub(super) fn pool_location(layers: &Layers) -> Option<&ConfigLocation> {
    layers.location("pool")
}
