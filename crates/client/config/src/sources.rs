//! The sources that users choose: the pool, their own sources, and other URLs for built-in sources.

pub(crate) mod privacy;
pub(crate) mod record_sources;
pub(crate) mod source_settings;

use crate::accounts::all_credential_variables;
use crate::keys::layers::Layers;
use crate::keys::reader::{ConfigReader, SecretAccess};
use crate::records::record::RecordSettings;
use crate::sources::privacy::AllowedOperators;
use crate::sources::record_sources::RecordSources;
use crate::sources::source_settings::{is_built_in, parse_spec, read_source_settings};
use crate::values::diagnostic::Diagnostic;
use crate::values::origin::Setting;
use crate::values::table::ConfigTable;
use crate::values::value::{ConfigValue, LocatedValue};
use dynflare_core::address::Family;
use dynflare_core::quorum::VotingRight;
use dynflare_net::BaseUrl;
use dynflare_source::{Source, SourceSettings};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

/// The values of `trust`.
const TRUST_VALUES: &[(&str, VotingRight)] =
    &[("vote", VotingRight::Full), ("witness", VotingRight::Witness)];

/// The values of `family`.
const FAMILIES: &[(&str, Family)] = &[("ipv4", Family::V4), ("ipv6", Family::V6)];

/// The pool for detections, which has the built-in sources unless the user has chosen others, and
/// the sources that records can name.
pub(super) fn configured_sources(
    records: &[RecordSettings],
    allowed: Option<&AllowedOperators>,
    secret_access: SecretAccess,
    reader: &mut ConfigReader<'_>,
) -> (Setting<Vec<Source>>, RecordSources) {
    let layers = reader.layers;
    let named: BTreeSet<&str> = records.iter().filter_map(RecordSettings::source_name).collect();

    // The label of an app can name any of the user's own sources.
    let is_for_labels = |name: &str| layers.discovery.is_some() && !is_built_in(name);
    // A server with a key also tests ports for `dynflare reach`.
    let is_for_ports = |name: &str| layers.sources[name].has("key") && !is_in_pool(name, layers);
    let is_for_records =
        |name: &str| named.contains(name) || is_for_labels(name) || is_for_ports(name);
    let tables =
        read_tables(|name| is_for_records(name) || is_in_pool(name, layers), secret_access, reader);

    let Setting { value: sources, origin } = choose_pool(&tables, allowed, reader);
    let secret_names = || all_credential_variables(layers);
    let mut pool: Vec<Source> = sources
        .into_iter()
        .map(|source| source.without_environment_variables(&secret_names))
        .collect();
    if allowed.is_some() {
        for source in &mut pool {
            AllowedOperators::trust_router(source, layers);
        }
    }

    let mut for_records = RecordSources::default();
    for ((name, table), source) in layers.sources.iter().zip(tables.into_values()) {
        let source = source.map(|source| source.without_environment_variables(&secret_names));
        for_records.add(name, source.clone(), allowed);
        if is_for_records(name) {
            for_records.used.extend(source);
        } else if pool.iter().all(|member| member.id != *name) {
            let message =
                format!("the source `{name}` is not used because `pool` does not contain it");
            reader.add_note(message, &table.location, "add it to `pool`");
        }
    }
    (Setting { value: pool, origin }, for_records)
}

/// The sources of the topmost valid `pool`, or the built-in ones.
fn choose_pool(
    tables: &BTreeMap<String, Option<Source>>,
    allowed: Option<&AllowedOperators>,
    reader: &mut ConfigReader<'_>,
) -> Setting<Vec<Source>> {
    let layers = reader.layers;
    let mut chosen = None;
    for value in layers.values("pool") {
        if let Some(sources) = read_pool(value, tables, reader) {
            chosen = Some(Setting::at(sources, &value.location));
        }
    }
    let Some(pool) = chosen else { return Setting::from_default(built_in_pool(tables, allowed)) };

    if let Some(allowed) = allowed
        && let Some(value) = layers.values("pool").last()
    {
        let items = join_addresses(value.items().unwrap_or_default());
        allowed.check_sources(&pool.value, &items, reader);
    }
    pool
}

/// The built-in sources, with the changes that their tables make.
fn built_in_pool(
    tables: &BTreeMap<String, Option<Source>>,
    allowed: Option<&AllowedOperators>,
) -> Vec<Source> {
    let mut pool = allowed.map_or_else(Source::default_pool, AllowedOperators::pool);
    for source in &mut pool {
        if let Some(Some(configured)) = tables.get(source.id.as_str()) {
            // The source keeps its groups in the default pool.
            let groups = source.groups;
            source.clone_from(configured);
            source.groups = groups;
        }
    }
    pool
}

/// The sources in the tables `[sources.NAME]`. One with errors, which are already reported, is
/// `None`.
fn read_tables(
    is_used: impl Fn(&str) -> bool,
    secret_access: SecretAccess,
    reader: &mut ConfigReader<'_>,
) -> BTreeMap<String, Option<Source>> {
    let mut sources = BTreeMap::new();
    for (name, table) in &reader.layers.sources {
        // The secrets of a source that is not queried are not read.
        let secret_access = if is_used(name) { secret_access } else { SecretAccess::Skip };

        let start = reader.diagnostics.len();
        let source = if is_built_in(name) {
            with_other_url(name, table, reader)
        } else {
            custom_source(name, table, secret_access, reader)
        };
        let valid_source = if reader.has_errors_since(start) { None } else { source };
        sources.insert(name.clone(), valid_source);
    }
    sources
}

/// Whether the pool of any layer contains this source.
fn is_in_pool(name: &str, layers: &Layers) -> bool {
    let names = |value: &LocatedValue| value.items().unwrap_or_default();
    layers.values("pool").flat_map(names).any(|item| item.trimmed_text() == Ok(name))
}

/// A built-in source with other URLs.
fn with_other_url(
    name: &str,
    table: &ConfigTable,
    reader: &mut ConfigReader<'_>,
) -> Option<Source> {
    let mut source = Source::parse_spec(name).ok()?;
    let reason = format!("cannot be changed for the built-in source `{name}`");
    let forbidden = ["spec", "operator"].iter().filter_map(|key| table.forbid(key, &reason));
    reader.add_all(forbidden.map(|error| error.with_hint("use another name for your own source")));

    for (key, families) in
        [("url", Family::BOTH.as_slice()), ("ipv4", &[Family::V4]), ("ipv6", &[Family::V6])]
    {
        let parse = |value: &LocatedValue| {
            source.with_base(families, &value.parse::<BaseUrl>()?).ok_or_else(|| {
                let message =
                    format!("the built-in source `{name}` has no URL that can be replaced");
                let hint = "define your own source with `spec = \"dns:…\"` or `spec = \"stun:…\"`";
                value.error(message).with_hint(hint)
            })
        };
        source = reader.read(table, key, parse).unwrap_or(source);
    }
    Some(with_common_keys(source, table, reader))
}

/// A source that the user defines.
fn custom_source(
    name: &str,
    table: &ConfigTable,
    secret_access: SecretAccess,
    reader: &mut ConfigReader<'_>,
) -> Option<Source> {
    let reason = format!("is only supported for built-in sources, and `{name}` is not one");
    if let Some(error) = table.forbid("url", &reason) {
        reader.add(error.with_hint("set `spec = \"url:https://…\"` for your own source"));
    }
    let Some(value) = table.get("spec") else {
        let hint = "add `spec = \"url:https://…\"`";
        reader.add(table.error(format!("the source `{name}` has no `spec`"), hint));
        return None;
    };

    let settings =
        read_source_settings(value.text().unwrap_or_default(), table, secret_access, reader);
    let mut source =
        reader.read(table, "spec", |value| parse_spec(value, &settings))?.with_id(name);

    let parse_operator = |value: &LocatedValue| match value.trimmed_text()? {
        "" => Err(Diagnostic::error("the value is empty", &table.location)),
        // `Hetzner` and `hetzner` are the same operator, with one vote.
        operator => Ok(operator.to_lowercase()),
    };
    if let Some(operator) = reader.read(table, "operator", parse_operator) {
        source = source.with_operator(operator);
    }
    Some(with_common_keys(source, table, reader))
}

/// Applies the keys that all sources have.
fn with_common_keys(
    mut source: Source,
    table: &ConfigTable,
    reader: &mut ConfigReader<'_>,
) -> Source {
    if let Some(family) = reader.read(table, "family", |value| value.one_of(FAMILIES)) {
        source = source.limited_to(family);
    }
    source.vote =
        reader.read(table, "trust", |value| value.one_of(TRUST_VALUES)).unwrap_or(source.vote);
    source.allows_private =
        reader.read(table, "allow_private", LocatedValue::boolean).unwrap_or(true);
    source
}

/// The sources in a list, or `None` if one of them is invalid.
fn read_pool(
    value: &LocatedValue,
    tables: &BTreeMap<String, Option<Source>>,
    reader: &mut ConfigReader<'_>,
) -> Option<Vec<Source>> {
    let items = join_addresses(reader.report_key("pool", value.items())?);
    if items.is_empty() {
        reader.add(value.error("`pool`: the list is empty"));
        return None;
    }

    let mut sources: Vec<Source> = Vec::new();
    let mut is_complete = true;
    for item in &items {
        let source = match item.text().ok().and_then(|text| tables.get(text.trim())) {
            Some(table) => table.clone(),
            None => reader.report_key("pool", parse_spec(item, &SourceSettings::default())),
        };
        match source {
            Some(source) if sources.iter().any(|existing| existing.id == source.id) => {
                let message = format!("`pool`: `{}` is listed twice", source.id);
                reader.add(item.error(message));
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
        if let ConfigValue::Untyped(text) = &item.value
            && let Some(LocatedValue { value: ConfigValue::Untyped(previous), .. }) =
                result.last_mut()
            && text.parse::<IpAddr>().is_ok()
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
