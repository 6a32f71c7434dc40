//! The effective settings as rows of name, value and origin. Secrets are already masked.

use super::general::RULES;
use super::layers::{ConfigTable, Layers};
use super::mask;
use super::origin::{MASK, Origin};
use super::privacy::AddressDisclosure;
use super::record::RecordSettings;
use super::record_policy::CLEANUP_POLICIES;
use super::schedule;
use super::settings::Settings;
use super::value::{ConfigValue, LocatedValue};
use dynflare_core::quantity::show_duration;
use dynflare_core::quorum::VotingRule;
use dynflare_core::record_policy::CleanupPolicy;
use serde_json::json;
use std::collections::BTreeSet;
use std::fmt::Display;
use std::time::Duration;

/// One setting in the output of the command `config`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EffectiveSetting {
    /// The name, such as `panel`, `providers.cloudflare.token` or `records[0]`.
    pub name: String,
    /// The value in the notation of the configuration file.
    pub value: String,
    /// The layer that the value comes from.
    pub origin: Origin,
}

impl EffectiveSetting {
    /// The row as JSON.
    pub fn to_json(&self) -> serde_json::Value {
        json!({ "name": self.name, "value": self.value, "origin": self.origin.to_string() })
    }

    pub(super) fn new(name: impl Into<String>, value: impl Into<String>, origin: &Origin) -> Self {
        Self { name: name.into(), value: value.into(), origin: origin.clone() }
    }
}

/// A value that the command `config` can show.
pub(super) trait ShownValue {
    /// The value in the notation of the configuration file.
    fn to_text(&self) -> String;
}

impl ShownValue for bool {
    fn to_text(&self) -> String {
        self.to_string()
    }
}

impl ShownValue for u32 {
    fn to_text(&self) -> String {
        self.to_string()
    }
}

impl ShownValue for Duration {
    fn to_text(&self) -> String {
        show_duration(*self)
    }
}

impl ShownValue for Option<Duration> {
    fn to_text(&self) -> String {
        self.map_or_else(|| "off".to_owned(), show_duration)
    }
}

impl ShownValue for Option<String> {
    fn to_text(&self) -> String {
        self.clone().unwrap_or_else(|| "none".to_owned())
    }
}

impl<T: Display> ShownValue for Vec<T> {
    fn to_text(&self) -> String {
        let items: Vec<String> = self.iter().map(ToString::to_string).collect();
        if items.is_empty() { "none".to_owned() } else { items.join(", ") }
    }
}

impl ShownValue for AddressDisclosure {
    fn to_text(&self) -> String {
        self.to_string()
    }
}

impl ShownValue for CleanupPolicy {
    fn to_text(&self) -> String {
        word(CLEANUP_POLICIES, self)
    }
}

impl ShownValue for VotingRule {
    fn to_text(&self) -> String {
        word(RULES, self)
    }
}

/// The word for a value.
fn word<T: PartialEq>(words: &[(&str, T)], value: &T) -> String {
    words.iter().find(|(_, other)| other == value).map_or_else(String::new, |(word, _)| (*word).to_owned())
}

/// The rows of all settings, sorted by key, with the records last.
pub(super) fn rows(settings: &Settings, layers: &Layers) -> Vec<EffectiveSetting> {
    let pool: Vec<String> = settings.pool.value.iter().map(|source| mask::mask_value(&source.id)).collect();
    let directory = settings.state_dir.value.as_ref().map(|path| path.display().to_string());
    let mut rows = settings.general.effective();
    rows.extend(
        settings
            .ca_files
            .iter()
            .map(|file| EffectiveSetting::new("ca_file", file.value.display().to_string(), &file.origin)),
    );
    rows.push(settings.proxies.effective());
    rows.extend(schedule::effective_settings(&settings.schedule, layers));
    rows.extend([
        EffectiveSetting::new("owner_mark", settings.owner.value.to_string(), &settings.owner.origin),
        EffectiveSetting::new("panel", settings.panel.value.to_string(), &settings.panel.origin),
        EffectiveSetting::new("pool", pool.join(", "), &settings.pool.origin),
        EffectiveSetting::new("quorum", settings.quorum.value.to_string(), &settings.quorum.origin),
        EffectiveSetting::new(
            "router_events",
            settings.router_events.value.to_string(),
            &settings.router_events.origin,
        ),
        EffectiveSetting::new(
            "state_dir",
            directory.unwrap_or_else(|| "none".to_owned()),
            &settings.state_dir.origin,
        ),
    ]);
    let password = settings.page_password.as_ref();
    let (shown, origin) = password.map_or(("none", &Origin::Default), |password| (MASK, &password.origin));
    rows.push(EffectiveSetting::new("page_password", shown.to_owned(), origin));
    rows.sort_by(|first, second| first.name.cmp(&second.name));
    for (name, table) in &layers.providers {
        rows.extend(table_rows(&format!("providers.{name}"), table));
    }
    for (account, credentials) in &layers.credentials {
        for (part, reference) in credentials.environment.iter().chain(&credentials.arguments) {
            rows.push(EffectiveSetting::new(
                format!("providers.{account}.{part}"),
                MASK,
                &reference.location.origin(),
            ));
        }
    }
    rows.extend(
        layers
            .notification_urls
            .iter()
            .map(|reference| EffectiveSetting::new("notify", MASK, &reference.location.origin())),
    );
    for (name, table) in &layers.notify {
        rows.extend(table_rows(&format!("notify.{name}"), table));
    }
    for (name, table) in &layers.sources {
        rows.extend(table_rows(&format!("sources.{name}"), table));
    }
    for (name, table) in &layers.uplinks {
        rows.extend(table_rows(&format!("uplink.{name}"), table));
    }
    if let Some(table) = &layers.discovery {
        nested_rows("discovery", &table.entries, &mut rows);
    }
    if let Some(table) = &layers.serve {
        nested_rows("serve", &table.entries, &mut rows);
    }
    // A name without a type is one row, as the user has written it.
    let mut records: Vec<&RecordSettings> = settings.records.iter().collect();
    records.dedup_by(|next, first| next.is_name_only() && next.location == first.location);
    rows.extend(records.into_iter().enumerate().map(|(index, record)| {
        EffectiveSetting::new(format!("records[{index}]"), single_type_text(record), &record.origin)
    }));
    // If several layers contain the same credential, only the topmost one is used.
    let mut names = BTreeSet::new();
    rows.reverse();
    rows.retain(|row| names.insert(row.name.clone()) || row.name == "ca_file");
    rows.reverse();
    rows
}

/// The record as it is configured, but only with its own type: `A+AAAA` stands for two records.
fn single_type_text(record: &RecordSettings) -> String {
    let mut fields: Vec<&str> = record.text.splitn(4, ':').collect();
    if let Some(types) = fields.get_mut(2).filter(|types| types.contains('+')) {
        *types = record.key().rtype.as_str();
    }
    fields.join(":")
}

fn table_rows<'t>(owner: &'t str, table: &'t ConfigTable) -> impl Iterator<Item = EffectiveSetting> + 't {
    table.entries.iter().map(move |(key, value)| {
        let key = key.text().unwrap_or_default();
        EffectiveSetting::new(format!("{owner}.{key}"), display_value(key, value), &value.location.origin())
    })
}

/// Adds the rows of a table such as `[serve]` and its subtables.
fn nested_rows(owner: &str, entries: &[(LocatedValue, LocatedValue)], rows: &mut Vec<EffectiveSetting>) {
    for (key, value) in entries {
        let name = format!("{owner}.{}", key.text().unwrap_or_default());
        match &value.value {
            ConfigValue::Table(entries) => nested_rows(&name, entries, rows),
            ConfigValue::List(items) => {
                let items: Vec<String> =
                    items.iter().map(|item| display_value(key.text().unwrap_or_default(), item)).collect();
                rows.push(EffectiveSetting::new(name, items.join(", "), &value.location.origin()));
            }
            _ => {
                rows.push(EffectiveSetting::new(
                    name,
                    display_value(key.text().unwrap_or_default(), value),
                    &value.location.origin(),
                ));
            }
        }
    }
}

/// Formats a value of the file. For a secret, it only shows the reference.
fn display_value(key: &str, value: &LocatedValue) -> String {
    match &value.value {
        ConfigValue::Secret(text) if mask::is_secret(key) && mask::is_reference(text.expose()) => {
            text.expose().to_owned()
        }
        ConfigValue::List(_) | ConfigValue::Table(_) | ConfigValue::Unsupported(_) => "…".to_owned(),
        ConfigValue::Boolean(value) => value.to_string(),
        ConfigValue::Text(text) | ConfigValue::Untyped(text) if mask::is_harmless(key) => {
            mask::mask_value(text)
        }
        ConfigValue::Integer(number) if mask::is_harmless(key) => number.to_string(),
        ConfigValue::Text(_) | ConfigValue::Untyped(_) | ConfigValue::Integer(_) | ConfigValue::Secret(_) => {
            MASK.to_owned()
        }
    }
}
