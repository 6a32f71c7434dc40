//! The notification targets: the tables `[notify.NAME]`.
//!
//! The `type` of a table determines its keys, which are listed in the table of channel kinds. This module
//! reads their values.

use super::diagnostic::{ConfigNotice, Diagnostic, Severity};
use super::layers::{ConfigTable, Layers, with_key_name};
use super::proxies::parse_override;
use super::secret_reader::SecretReader;
use super::sources::all_credential_variables;
use super::value::{ConfigValue, LocatedValue};
use dynflare_net::secret::Secret;
use dynflare_net::suggest;
use dynflare_notify::NotificationSettings;
use dynflare_notify::kinds::{
    self, ChannelField, ChannelFieldCheck, ChannelFieldKind, ChannelFieldRequirement, ChannelKind,
    ChannelPurpose, ChannelTransport, KINDS,
};
use dynflare_notify::settings::{ChannelFieldValue, NewsKind};
use std::collections::BTreeMap;

/// The keys that all targets have. `proxy` has no effect on programs, so they do not have it.
const COMMON_KEYS: [&str; 3] = ["on", "proxy", "type"];

/// How to handle a secret that cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum UnreadableSecretPolicy {
    /// Report an error.
    Error,
    /// Skip the target, because updating the records is more important.
    Skip,
}

/// Reads the tables. A table with errors is left out.
pub(super) fn read(
    layers: &Layers,
    policy: UnreadableSecretPolicy,
    secrets: &mut SecretReader<'_>,
    errors: &mut Vec<Diagnostic>,
) -> BTreeMap<String, NotificationSettings> {
    let mut targets = BTreeMap::new();
    for (name, table) in &layers.notify {
        let (mut errors_found, unreadable_before) = (Vec::new(), secrets.unreadable);
        if let Ok(kind) = read_kind(name, table).map_err(|error| errors_found.push(error)) {
            let settings = read_target(kind, name, table, secrets, &mut errors_found);
            if errors_found.is_empty() {
                let is_program = matches!(settings.kind.transport, ChannelTransport::Program);
                let excluded_variables =
                    if is_program { all_credential_variables(layers) } else { Vec::new() };
                targets.insert(name.clone(), NotificationSettings { excluded_variables, ..settings });
            }
        }
        if policy == UnreadableSecretPolicy::Skip
            && errors_found.len() == secrets.unreadable - unreadable_before
        {
            let to_notice = |error: Diagnostic| {
                let message = format!("{}; no notifications are sent to `{name}`", error.message);
                ConfigNotice { severity: Severity::Note, message, ..error }
            };
            secrets.notes.extend(errors_found.drain(..).map(to_notice));
        }
        errors.append(&mut errors_found);
    }
    targets
}

/// The kind of a target: its `type`, or its name if that is a kind.
fn read_kind(name: &str, table: &ConfigTable) -> Result<&'static ChannelKind, Diagnostic> {
    let names = || KINDS.iter().map(|kind| kind.name);
    let Some(value) = table.get("type") else {
        if let Some(kind) = kinds::find(name) {
            return Ok(kind);
        }
        let message = format!("the notification target `{name}` has no `type`");
        let instruction = format!("set `type` to {}", suggest::quoted_alternatives(names()));
        let hint = match suggest::nearest(name, names()) {
            Some(suggestion) => format!("did you mean `[notify.{suggestion}]`? if not, {instruction}"),
            None => instruction,
        };
        return Err(table.error(message, hint));
    };
    let words: Vec<(&str, &'static ChannelKind)> = KINDS.iter().map(|kind| (kind.name, kind)).collect();
    value.one_of(&words).map_err(|error| with_key_name("type", error))
}

fn read_target(
    kind: &'static ChannelKind,
    name: &str,
    table: &ConfigTable,
    secrets: &mut SecretReader<'_>,
    errors: &mut Vec<Diagnostic>,
) -> NotificationSettings {
    let mut settings = NotificationSettings::new(kind);
    let is_program = matches!(kind.transport, ChannelTransport::Program);
    let common_keys = COMMON_KEYS.into_iter().filter(|key| !is_program || *key != "proxy");
    let known_keys: Vec<&str> = kind.fields.iter().map(|field| field.key).chain(common_keys).collect();
    errors.extend(table.unknown_keys(&format!("`[notify.{name}]` (type {})", kind.name), &known_keys));
    for (key, value) in &table.entries {
        let Some(field) = kind.fields.iter().find(|field| key.text() == Ok(field.key)) else { continue };
        match read_value(field, value, table, secrets, errors) {
            Ok(value) => settings = settings.with_value(field.key, value),
            Err(error) => errors.push(with_key_name(field.key, error)),
        }
    }
    let parse_on = |value: &LocatedValue| match kind.purpose {
        ChannelPurpose::Events => parse_events(value),
        ChannelPurpose::Pings => {
            let message = "this target is pinged after every check and cannot select events";
            Err(Diagnostic::error(message, &value.location))
        }
    };
    if let Some(kinds) = table.read("on", parse_on, errors) {
        settings.event_kinds = kinds;
    }
    if !is_program {
        settings.proxies = table.read("proxy", parse_override, errors);
    }
    for field in kind.fields {
        if field.requirement == ChannelFieldRequirement::Required && !table.has(field.key) {
            let message = format!("the notification target `{name}` has no `{}`", field.key);
            errors.push(table.error(message, format!("add `{}`: {}", field.key, field.description)));
        }
    }
    errors.extend(kind.dependent.iter().filter_map(|(key, other)| table.require(key, other)));
    errors.extend(kind.exclusive.iter().filter_map(|(other, key)| table.exclude(key, other)));
    settings
}

/// The kinds of events that a target receives.
fn parse_events(value: &LocatedValue) -> Result<Vec<NewsKind>, Diagnostic> {
    let words = NewsKind::ALL.map(|kind| (kind.as_str(), kind));
    let items = value.items()?;
    if items.is_empty() {
        return Err(Diagnostic::error(
            "the list is empty, so no notifications would be sent",
            &value.location,
        ));
    }
    items.iter().map(|item| item.one_of(&words)).collect()
}

fn read_value(
    field: &ChannelField,
    located: &LocatedValue,
    table: &ConfigTable,
    reader: &mut SecretReader<'_>,
    errors: &mut Vec<Diagnostic>,
) -> Result<ChannelFieldValue, Diagnostic> {
    let parse_text = |text: &str, check: ChannelFieldCheck, item: &LocatedValue| {
        check(text).map(|()| text.to_owned()).map_err(|reason| Diagnostic::error(reason, &item.location))
    };
    Ok(match field.kind {
        ChannelFieldKind::Text(check) => ChannelFieldValue::Text(match &located.value {
            // The number of a chat needs no quotes.
            ConfigValue::Integer(number) => parse_text(&number.to_string(), check, located)?,
            _ => parse_text(located.text()?.trim(), check, located)?,
        }),
        ChannelFieldKind::Secret(check) => {
            let secret = reader.read(located, "the value")?;
            if reader.environment.is_some() {
                check(secret.expose()).map_err(|reason| Diagnostic::error(reason, &located.location))?;
                reader.secrets.extend(secret_parts(secret.expose()));
            }
            ChannelFieldValue::Secret(secret)
        }
        ChannelFieldKind::List(check) => {
            ChannelFieldValue::List(located.non_empty_list(|item| parse_text(item.text()?, check, item))?)
        }
        ChannelFieldKind::Number(min, max) => match located.value {
            ConfigValue::Integer(number) if (min..=max).contains(&number) => {
                ChannelFieldValue::Number(number)
            }
            _ => {
                let message = format!("expected a whole number from {min} to {max}");
                return Err(Diagnostic::error(message, &located.location));
            }
        },
        ChannelFieldKind::Words(words) => {
            let words: Vec<(&str, &str)> = words.iter().map(|word| (*word, *word)).collect();
            ChannelFieldValue::Text(located.one_of(&words)?.to_owned())
        }
        ChannelFieldKind::Headers => ChannelFieldValue::Headers(reader.headers(table, errors)),
        ChannelFieldKind::Duration(min, max) => ChannelFieldValue::Duration(located.duration(min..=max)?),
    })
}

/// The secret parts of a secret URL, which may appear alone in an error: its longer path segments and query
/// values.
fn secret_parts(secret: &str) -> impl Iterator<Item = Secret> {
    let path = secret.split_once("://").and_then(|(_, rest)| rest.split_once('/')).map(|(_, path)| path);
    let parts = path.unwrap_or_default().split(['/', '?', '&', '=']);
    parts.filter(|part| part.len() >= MIN_SECRET_LENGTH).map(Secret::new)
}

/// Shorter parts are words such as `services`, not keys.
const MIN_SECRET_LENGTH: usize = 12;

#[cfg(test)]
mod tests;
