//! The notification targets: the tables `[notify.NAME]`.
//!
//! The `type` of a table determines its keys, which are listed in the table of channel kinds. This
//! module reads their values.

use crate::accounts::all_credential_variables;
use crate::keys::proxies::parse_override;
use crate::keys::reader::{ConfigReader, SecretAccess};
use crate::values::diagnostic::{ConfigNotice, Diagnostic};
use crate::values::table::ConfigTable;
use crate::values::value::{ConfigValue, LocatedValue};
use dynflare_net::secret::Secret;
use dynflare_net::text::suggest;
use dynflare_notification_services::kinds::{
    self, ChannelField, ChannelFieldCheck, ChannelFieldKind, ChannelFieldRequirement, ChannelKind,
    ChannelPurpose, ChannelTransport, KINDS,
};
use dynflare_notification_services::settings::{ChannelFieldValue, NewsKind, NotificationSettings};
use itertools::Itertools;
use std::collections::BTreeMap;

/// The keys that all targets have. `proxy` has no effect on programs, so they do not have it.
const COMMON_KEYS: [&str; 3] = ["on", "proxy", "type"];

/// Reads the tables. A table with errors is left out. With `skips_unreadable`, secrets that cannot
/// be read are no error, because updating the records is more important.
pub(super) fn read(
    skips_unreadable: bool,
    secret_access: SecretAccess,
    reader: &mut ConfigReader<'_>,
) -> BTreeMap<String, NotificationSettings> {
    let mut targets = BTreeMap::new();
    for (name, table) in &reader.layers.notify {
        let start = reader.diagnostics.len();
        let unreadable_before = reader.unreadable;
        let Some(kind) = reader.report(read_kind(name, table)) else { continue };
        let settings = read_target(kind, name, table, secret_access, reader);

        let errors = reader.diagnostics.extract_if(start.., |found| found.is_error()).collect_vec();
        if errors.is_empty() {
            targets.insert(name.clone(), settings);
        } else if skips_unreadable && errors.len() == reader.unreadable - unreadable_before {
            reader.add_all(
                errors.into_iter().map(|error| skipped_notice(error, &format!("`{name}`"))),
            );
        } else {
            reader.add_all(errors);
        }
    }
    targets
}

/// The note instead of the error about a secret of these targets.
pub(super) fn skipped_notice(error: Diagnostic, targets: &str) -> ConfigNotice {
    let message = format!("{}; no notifications are sent to {targets}", error.message());
    error.with_message(message).into_note()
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
        let hint = suggest::nearest(name, names()).map(|suggestion| {
            format!("did you mean `[notify.{suggestion}]`? if not, {instruction}")
        });
        return Err(table.error(message, instruction).with_optional_hint(hint));
    };

    let words = KINDS.iter().map(|kind| (kind.name, kind)).collect_vec();
    value.one_of(&words).map_err(|error| error.with_key("type"))
}

fn read_target(
    kind: &'static ChannelKind,
    name: &str,
    table: &ConfigTable,
    secret_access: SecretAccess,
    reader: &mut ConfigReader<'_>,
) -> NotificationSettings {
    let mut settings = NotificationSettings::new(kind);
    let is_program = matches!(kind.transport, ChannelTransport::Program);
    let mut known_keys = kind.fields.iter().map(|field| field.key).collect_vec();
    known_keys.extend(COMMON_KEYS.into_iter().filter(|key| !is_program || *key != "proxy"));
    reader.check_keys(table, &format!("`[notify.{name}]` (type {})", kind.name), &known_keys);

    for entry in &table.entries {
        let Some(field) = kind.fields.iter().find(|field| field.key == entry.key) else { continue };
        let value = read_value(field, &entry.value, table, secret_access, reader);
        settings.values.extend(reader.report_key(field.key, value).map(|value| (field.key, value)));
    }

    let parse_on = |value: &LocatedValue| match kind.purpose {
        ChannelPurpose::Events => parse_events(value),
        ChannelPurpose::Pings => {
            let message = "this notification target is pinged after every update check, so you \
                           cannot select events";
            Err(value.error(message))
        }
    };
    if let Some(kinds) = reader.read(table, "on", parse_on) {
        settings.event_kinds = kinds;
    }
    if is_program {
        settings.excluded_variables = all_credential_variables(reader.layers);
    } else {
        settings.proxies = reader.read(table, "proxy", parse_override);
    }

    check_key_combinations(kind, name, table, reader);
    settings
}

/// Reports missing keys, and keys that cannot be used together.
fn check_key_combinations(
    kind: &ChannelKind,
    name: &str,
    table: &ConfigTable,
    reader: &mut ConfigReader<'_>,
) {
    for field in kind.fields {
        if field.requirement == ChannelFieldRequirement::Required && !table.has(field.key) {
            let message = format!("the notification target `{name}` has no `{}`", field.key);
            reader.add(table.error(message, format!("add `{}`: {}", field.key, field.description)));
        }
    }
    reader.add_all(kind.dependent.iter().filter_map(|(key, other)| table.require(key, other)));
    reader.add_all(kind.exclusive.iter().filter_map(|(other, key)| table.exclude(key, other)));
}

/// The kinds of events that a target receives.
fn parse_events(value: &LocatedValue) -> Result<Vec<NewsKind>, Diagnostic> {
    let words = NewsKind::SELECTABLE.map(|kind| (kind.as_str(), kind));
    let items = value.items()?;
    if items.is_empty() {
        return Err(value.error("the list is empty, so no notifications would be sent"));
    }
    items.iter().map(|item| item.one_of(&words)).collect()
}

fn read_value(
    field: &ChannelField,
    located: &LocatedValue,
    table: &ConfigTable,
    secret_access: SecretAccess,
    reader: &mut ConfigReader<'_>,
) -> Result<ChannelFieldValue, Diagnostic> {
    let parse_text = |text: &str, check: ChannelFieldCheck, item: &LocatedValue| {
        check(text).map(|()| text.to_owned()).map_err(|reason| item.error(reason))
    };
    Ok(match field.kind {
        ChannelFieldKind::Text(check) => ChannelFieldValue::Text(match &located.value {
            // The number of a chat needs no quotes.
            ConfigValue::Integer(number) => parse_text(&number.to_string(), check, located)?,
            _ => parse_text(located.trimmed_text()?, check, located)?,
        }),
        ChannelFieldKind::Secret(check) => {
            let secret = reader.secret(located, "the value", secret_access)?;
            if secret_access == SecretAccess::Read {
                check(secret.expose()).map_err(|reason| located.error(reason))?;
                reader.secrets.extend(secret_parts(secret.expose()));
            }
            ChannelFieldValue::Secret(secret)
        }
        ChannelFieldKind::List(check) => ChannelFieldValue::List(
            located.non_empty_list(|item| parse_text(item.text()?, check, item))?,
        ),
        ChannelFieldKind::Number(min, max) => match located.value {
            ConfigValue::Integer(number) if (min..=max).contains(&number) => {
                ChannelFieldValue::Text(number.to_string())
            }
            _ => {
                let message = format!("expected a whole number from {min} to {max}");
                return Err(located.error(message));
            }
        },
        ChannelFieldKind::Words(words) => {
            let words = words.iter().map(|word| (*word, *word)).collect_vec();
            ChannelFieldValue::Text(located.one_of(&words)?.to_owned())
        }
        ChannelFieldKind::Headers => {
            ChannelFieldValue::Headers(reader.headers(table, secret_access))
        }
        ChannelFieldKind::Duration(min, max) => {
            ChannelFieldValue::Duration(located.duration(min..=max)?)
        }
    })
}

/// The secret parts of a secret URL, which may appear alone in an error: its longer path segments
/// and query values.
pub(super) fn secret_parts(secret: &str) -> impl Iterator<Item = Secret> {
    let path =
        secret.split_once("://").and_then(|(_, rest)| rest.split_once('/')).map(|(_, path)| path);
    let parts = path.unwrap_or_default().split(['/', '?', '&', '=']);
    parts.filter(|part| part.len() >= MIN_SECRET_LENGTH).map(Secret::new)
}

/// Shorter parts are words such as `services`, not keys.
const MIN_SECRET_LENGTH: usize = 12;
