//! Looks up the names on the command line in the configuration, so that they keep their accounts,
//! types and options.

use crate::records::record::{RecordDefinition, RecordSettings, option_pairs, with_options};
use crate::records::selector::RecordSelector;
use crate::values::value::{ConfigValue, LocatedValue, TableEntry};
use dynflare_core::record::notation::{RecordNotation, split_options};
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};

/// The entries of one layer, by their names.
pub(super) struct ConfiguredNames<'l>(
    BTreeMap<&'l str, Vec<(&'l RecordSettings, &'l LocatedValue)>>,
);

impl<'l> ConfiguredNames<'l> {
    /// `records` were read from `items`.
    pub(super) fn new(records: &'l [RecordSettings], items: &'l [LocatedValue]) -> Self {
        // Of equal texts, the first one counts.
        let by_text: BTreeMap<&str, &LocatedValue> =
            items.iter().rev().filter_map(|item| Some((record_text(item)?, item))).collect();

        let mut names = Self(BTreeMap::new());
        for record in records {
            let entry = by_text.get(record.text.as_str()).map(|item| (record, *item));
            names.0.entry(record.name().as_str()).or_default().extend(entry);
        }
        names
    }

    /// The entries that an item stands for, each with its account. A record with all four fields
    /// stands for itself, and so does a name that is not configured.
    pub(super) fn resolve(&self, item: &LocatedValue) -> Vec<(LocatedValue, Option<&'l str>)> {
        let text = item.text().unwrap_or_default();
        let is_name =
            RecordNotation::parse(text).is_none_or(|notation| notation.zone_and_types.is_none());
        let selector = RecordSelector::parse(text);
        let (_, options) = split_options(text);

        let mut resolved = Vec::new();
        if is_name && let Some(entries) = self.0.get(selector.name.as_str()) {
            let selected = entries.iter().filter(|(record, _)| selector.selects(record));
            // An entry with two types has two records.
            for (record, entry) in selected.unique_by(|(record, _)| &record.text) {
                resolved.push((with_given_options(entry, options), Some(record.account.as_str())));
            }
        }
        if resolved.is_empty() { vec![(item.clone(), None)] } else { resolved }
    }
}

/// Notes in each argument whether its name is configured, and which entry says something else.
pub(super) fn note_definitions(arguments: &mut [RecordSettings], configured: &[RecordSettings]) {
    let by_name = configured.iter().into_group_map_by(|record| record.name());
    for argument in arguments {
        let entries = by_name.get(argument.name()).map_or_default(Vec::as_slice);
        argument.definition = match find_overridden(argument, entries) {
            Some(entry) => RecordDefinition::Overriding(entry.location.origin()),
            None if entries.is_empty() => RecordDefinition::NewName,
            None => RecordDefinition::Configured,
        };
    }
}

/// The record of the same type, unless the argument agrees with it. An address of a family that the
/// configuration leaves out contradicts the record of the other one.
fn find_overridden<'r>(
    argument: &RecordSettings,
    of_name: &[&'r RecordSettings],
) -> Option<&'r RecordSettings> {
    let agrees = |entry: &&RecordSettings| {
        let has_account = entry.account.is_empty() || entry.account == argument.account;
        has_account && entry.has_same_effect(argument)
    };
    if of_name.iter().any(agrees) {
        return None;
    }

    let rtype = argument.key().rtype;
    let same_type = of_name.iter().find(|entry| entry.key().rtype == rtype);
    let other_family =
        || of_name.iter().find(|entry| entry.key().rtype.is_address() && rtype.is_address());
    same_type.or_else(other_family).copied()
}

/// The configured records that no argument stands for.
pub(super) fn without_selected(
    mut configured: Vec<RecordSettings>,
    arguments: &[RecordSettings],
) -> Vec<RecordSettings> {
    let selected: BTreeSet<_> = arguments.iter().map(RecordSettings::account_rrset_key).collect();
    configured.retain(|record| !selected.contains(&record.account_rrset_key()));
    configured
}

/// The text of an entry, which can be a table.
fn record_text(entry: &LocatedValue) -> Option<&str> {
    match &entry.value {
        ConfigValue::Table(keys) => keys.iter().find(|key| key.key == "record")?.value.text().ok(),
        _ => entry.text().ok(),
    }
}

/// An entry whose options are replaced by those on the command line.
fn with_given_options(entry: &LocatedValue, options: &str) -> LocatedValue {
    if options.is_empty() {
        return entry.clone();
    }

    let text = with_options(record_text(entry).unwrap_or_default(), options);
    let record = LocatedValue::from_argument("command line", &text);
    let ConfigValue::Table(keys) = &entry.value else { return record };

    let is_kept = |key: &&TableEntry| {
        key.key != "record" && option_pairs(options).all(|(given, _)| given != key.key)
    };
    let location = record.location.clone();
    let record =
        TableEntry { key: "record".to_owned(), key_location: location.clone(), value: record };
    let keys = keys.iter().filter(is_kept).cloned().chain([record]).collect();
    LocatedValue { value: ConfigValue::Table(keys), location }
}
