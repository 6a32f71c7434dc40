//! The effective settings as rows of name, value and origin. Secrets are already masked.

use crate::file::mask;
use crate::keys::layers::Layers;
use crate::records::record::RecordSettings;
use crate::secrets::secret::SecretReference;
use crate::settings::Settings;
use crate::settings::schedule;
use crate::values::environment::Environment;
use crate::values::origin::{MASK, Origin};
use crate::values::secret_detection::mask_value;
use crate::values::shown_value::EffectiveSetting;
use crate::values::table::ConfigTable;
use crate::values::value::{ConfigValue, LocatedValue, TableEntry};
use dynflare_provider::registry::{FieldVisibility, ProviderInfo};
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::path::Path;

/// The rows of all settings, sorted by key, with the records last.
pub(crate) fn rows(
    settings: &Settings,
    layers: &Layers,
    environment: &Environment,
) -> Vec<EffectiveSetting> {
    let mut rows = top_level_rows(settings, layers);
    add_table_rows("providers", &layers.providers, &mut rows);
    for provider in built_in_accounts(settings, layers) {
        add_field_rows(provider, environment, &mut rows);
    }
    add_variable_rows(layers, &mut rows);
    add_table_rows("notify", &layers.notify, &mut rows);
    add_table_rows("sources", &layers.sources, &mut rows);
    add_table_rows("uplink", &layers.uplinks, &mut rows);
    if let Some(table) = &layers.discovery {
        add_nested_rows("discovery", &table.entries, &mut rows);
    }
    if let Some(table) = &layers.serve {
        add_nested_rows("serve", &table.entries, &mut rows);
    }
    add_record_rows(settings, &mut rows);

    remove_overridden(&mut rows);
    rows
}

/// The rows of the settings outside of tables, sorted by key.
fn top_level_rows(settings: &Settings, layers: &Layers) -> Vec<EffectiveSetting> {
    let mut rows = settings.general.effective();
    rows.extend(schedule::effective_settings(&settings.schedule, layers));
    rows.push(settings.proxies.effective());

    let mut add = |name: &str, value: &dyn Display, origin: &Origin| {
        rows.push(EffectiveSetting::new(name, value.to_string(), origin));
    };
    for file in &settings.ca_files {
        add("ca_file", &file.value.display(), &file.origin);
    }
    let Settings { owner, panel, pool, quorum, router_events, state_dir, .. } = settings;
    add("owner_mark", &owner.value, &owner.origin);
    add("panel", &panel.value, &panel.origin);
    add("pool", &pool.value.iter().map(|source| mask_value(&source.id)).join(", "), &pool.origin);
    add("quorum", &quorum.value, &quorum.origin);
    add("router_events", &router_events.value, &router_events.origin);
    add(
        "state_dir",
        &state_dir.value.as_deref().unwrap_or(Path::new("none")).display(),
        &state_dir.origin,
    );
    match &settings.page_password {
        Some(password) => add("page_password", &MASK, &password.origin),
        None => add("page_password", &"none", &Origin::Default),
    }

    rows.sort_by(|first, second| first.name.cmp(&second.name));
    rows
}

/// Adds the rows of the secrets that variables and arguments set.
fn add_variable_rows(layers: &Layers, rows: &mut Vec<EffectiveSetting>) {
    let masked = |name, reference: &SecretReference| {
        EffectiveSetting::new(name, MASK, &reference.location.origin())
    };
    for (account, credentials) in &layers.credentials {
        for (key, value) in credentials.all() {
            rows.push(masked(format!("providers.{account}.{key}"), value));
        }
    }
    if let Some(urls) = &layers.notification_urls {
        rows.push(masked("notify".to_owned(), urls));
    }
}

/// The accounts of this configuration that are named after their provider, so that variables apply
/// to them.
fn built_in_accounts(settings: &Settings, layers: &Layers) -> Vec<&'static ProviderInfo> {
    let mut names: BTreeSet<&String> = layers.providers.keys().collect();
    names.extend(settings.provider_ids.keys());
    if let Some(discovery) = &settings.discovery {
        names.extend(discovery.domains.iter().map(|domain| &domain.account));
    }

    let built_in = |name: &String| layers.provider(name).filter(|provider| provider.id == name);
    names.into_iter().filter_map(built_in).collect()
}

/// Adds the rows of a provider's fields that variables set, such as `AWS_ACCESS_KEY_ID`.
fn add_field_rows(
    provider: &ProviderInfo,
    environment: &Environment,
    rows: &mut Vec<EffectiveSetting>,
) {
    let row_name = |key: &str| format!("providers.{}.{key}", provider.id);

    for field in provider.fields {
        let variables = field.variables(provider.id);
        let references = SecretReference::all_from_variables(&variables, field.key, environment);
        let Some(reference) = references.first() else { continue };

        // The file may have the overridden value under an earlier key.
        rows.retain(|row| field.aliases.iter().all(|alias| row.name != row_name(alias)));

        let is_shown = field.visibility == FieldVisibility::Plain
            && mask::is_harmless(field.key)
            && reference.target().is_none();
        let value = if is_shown { mask_value(reference.text.expose()) } else { MASK.to_owned() };
        rows.push(EffectiveSetting::new(row_name(field.key), value, &reference.location.origin()));
    }
}

fn add_record_rows(settings: &Settings, rows: &mut Vec<EffectiveSetting>) {
    // A name without a type is one row, as the user has written it. The hostnames in a variable of
    // another client all have the same location.
    let mut records = settings.records.iter().collect_vec();
    records.dedup_by(|next, first| {
        next.is_name_only() && next.location == first.location && next.text == first.text
    });

    for (index, record) in records.into_iter().enumerate() {
        let name = format!("records[{index}]");
        rows.push(EffectiveSetting::new(name, single_type_text(record), &record.location.origin()));
    }
}

/// Keeps the last row of each name: if several layers contain the same credential, only the topmost
/// one is used.
fn remove_overridden(rows: &mut Vec<EffectiveSetting>) {
    let mut names = BTreeSet::new();
    rows.reverse();
    rows.retain(|row| names.insert(row.name.clone()) || row.name == "ca_file");
    rows.reverse();
}

/// The record as it is configured, but only with its own type: `A+AAAA` stands for two records.
fn single_type_text(record: &RecordSettings) -> String {
    let mut fields = record.text.splitn(4, ':').collect_vec();
    if let Some(types) = fields.get_mut(2).filter(|types| types.contains('+')) {
        *types = record.key().rtype.as_str();
    }
    fields.join(":")
}

/// Adds the rows of the tables `[SECTION.NAME]`.
fn add_table_rows(
    section: &str,
    tables: &BTreeMap<String, ConfigTable>,
    rows: &mut Vec<EffectiveSetting>,
) {
    for (name, table) in tables {
        for TableEntry { key, value, .. } in &table.entries {
            let name = format!("{section}.{name}.{key}");
            rows.push(EffectiveSetting::new(
                name,
                display_value(key, value),
                &value.location.origin(),
            ));
        }
    }
}

/// Adds the rows of a table such as `[serve]` and its subtables.
fn add_nested_rows(owner: &str, entries: &[TableEntry], rows: &mut Vec<EffectiveSetting>) {
    for TableEntry { key, value, .. } in entries {
        let name = format!("{owner}.{key}");
        let text = match &value.value {
            ConfigValue::Table(entries) => {
                add_nested_rows(&name, entries, rows);
                continue;
            }
            ConfigValue::List(items) => {
                items.iter().map(|item| display_value(key, item)).join(", ")
            }
            _ => display_value(key, value),
        };
        rows.push(EffectiveSetting::new(name, text, &value.location.origin()));
    }
}

/// Formats a value of the file. For a secret, it only shows the reference.
fn display_value(key: &str, value: &LocatedValue) -> String {
    match &value.value {
        ConfigValue::Secret(text) if mask::is_secret(key) && mask::is_reference(text.expose()) => {
            text.expose().to_owned()
        }
        ConfigValue::List(_) | ConfigValue::Table(_) | ConfigValue::Unsupported(_) => {
            "…".to_owned()
        }
        ConfigValue::Boolean(value) => value.to_string(),
        ConfigValue::Text(text) | ConfigValue::Untyped(text) if mask::is_harmless(key) => {
            mask_value(text)
        }
        ConfigValue::Integer(number) if mask::is_harmless(key) => number.to_string(),
        ConfigValue::Text(_)
        | ConfigValue::Untyped(_)
        | ConfigValue::Integer(_)
        | ConfigValue::Secret(_) => MASK.to_owned(),
    }
}
