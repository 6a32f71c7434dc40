//! A provider that the user describes: `type = "get"`, with the definition in the account's table.
//!
//! The keys are those of a built-in definition (docs/guide/own-provider.md), except for those that
//! only the built-in table needs. `credentials` contains the values instead of descriptions. This
//! module converts the table to a definition.

use crate::accounts::{AccountFormat, AccountReader, FIELDS, parse_credential};
use crate::keys::key::declare_keys;
use crate::values::diagnostic::Diagnostic;
use crate::values::table::ConfigTable;
use crate::values::value::{ConfigValue, LocatedValue, TableEntry};
use dynflare_net::BaseUrl;
use dynflare_provider::update_url::{self, DefinitionError, UpdateUrlDefinition};
use dynflare_provider::{AccountSettings, ProviderAccount};
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};

declare_keys! {
    /// The keys without a type belong to the definition.
    pub(super) const KEYS;
    struct UpdateUrlTable;
    fn read(table, reader);

    alternatives { visibility: Secret, description: "other requests, for other sets of \
        credentials" }
    apex { visibility: Secret, description: "value of `{host}` for the zone itself (default: `@`)" }
    base_url: BaseUrl {
        parse: LocatedValue::parse,
        description: "replaces scheme, host and port of `url`",
    }
    basic {
        visibility: Secret,
        description: "user name and password for HTTP Basic authentication, as a template such as \
            `{username}:{password}`",
    }
    credentials: Vec<TableEntry> {
        parse: |value| value.entries("credentials = { key = \"env:MY_KEY\" }"),
        visibility: Secret,
        description: "table of secrets; templates use them as placeholders, such as `{key}`",
    }
    echo { visibility: Secret, description:
        "`true`: a successful response must repeat the IP address" }
    expect {
        visibility: Secret,
        description: "examples of responses and their meaning, checked when the configuration is \
                      loaded",
    }
    families { visibility: Secret, description:
        "supported IP versions: `ipv4`, `ipv6` (default: both)" }
    headers { visibility: Secret, description: "HTTP headers, as a list of [name, template]" }
    insecure { visibility: Secret, description: "reason why the URL does not use https" }
    like { visibility: Secret, description: "`dyndns2`: use query, credentials and responses of \
        this protocol" }
    limits { description: "table with `cooldown`, `refresh`, `hosts` and `rate`" }
    method { description: "`GET` (default), or `POST` to send `query` as a form" }
    offline { visibility: Secret, description:
        "request that removes the IP addresses of a hostname" }
    per_call {
        visibility: Secret,
        description:
            "which IP addresses of a hostname one request updates: `one-family`, `both-families` \
             or `whole-name`",
    }
    query { visibility: Secret, description: "query parameters, as a list of [key, template]" }
    reply { visibility: Secret, description: "rules that determine the meaning of a response" }
    scope {
        description:
            "what the credentials can update: `account` (default), `zone`, `name` or `record` (the \
             A or AAAA record of a hostname)",
    }
    url { description: "URL of the request, as a template, or a table with separate URLs for \
                        `ipv4` and `ipv6`" }
    wildcard {
        visibility: Secret,
        description:
            "how to update hostnames that begin with `*`: `as-is`, or additional query parameters",
    }
    zones {
        visibility: Secret,
        description: "the provider's own zones, if it supports no others; records can then use the \
                      zone `auto`",
    }
}

pub(super) const FORMAT: AccountFormat = AccountFormat {
    provider: update_url::OWN.id,
    keys: KEYS,
    secret_tables: Some(&["credentials"]),
    read,
    ..FIELDS
};

fn read(account: &mut AccountReader<'_, '_>) -> Option<AccountSettings> {
    let (name, table) = (account.name, account.table);
    if !account.has_table() {
        let message = format!("the provider `{name}` requires a table that describes its requests");
        let hint = "add `[providers.NAME]` with `type = \"get\"` \
                    (https://github.com/dynflare/dynflare/blob/main/docs/guide/own-provider.md)";
        return account.refuse(message, hint);
    }

    let values = UpdateUrlTable::read(table, account.reader);
    let has_invalid_credentials = values.credentials.is_none() && table.has("credentials");
    let credentials = values.credentials.unwrap_or_default();
    let mut references = Vec::new();
    for TableEntry { key, value, .. } in &credentials {
        let reference = account.reader.report_key(key, parse_credential(value, key.clone()));
        references.extend(reference.map(|reference| (key, reference)));
    }

    let definition = parse_definition(account, &credentials)?;
    if !account.is_used {
        return None;
    }

    let mut fields = BTreeMap::new();
    for (key, reference) in references {
        if let Some(secret) = account.read_credential(&reference) {
            fields.insert(intern(key), secret);
        }
    }
    if has_invalid_credentials || fields.len() < credentials.len() {
        return None;
    }

    let settings = ProviderAccount { provider: &update_url::OWN, base: values.base_url, fields };
    if let Err(error) = update_url::check_account(&definition, &settings) {
        let message = format!("the account `{name}`: {error}");
        account.reader.add(Diagnostic::error(message, &table.location));
        return None;
    }
    Some(AccountSettings::CustomUpdateUrl(Box::new((definition, settings))))
}

/// Converts a table to a definition.
fn parse_definition(
    account: &mut AccountReader<'_, '_>,
    credentials: &[TableEntry],
) -> Option<UpdateUrlDefinition> {
    let (name, table) = (account.name, account.table);
    let mut definition_table = toml::Table::new();
    for key in KEYS {
        let belongs_to_account = matches!(key.name, "base_url" | "credentials");
        if !belongs_to_account && let Some(value) = table.get(key.name) {
            definition_table.insert(key.name.to_owned(), to_toml(value));
        }
    }

    let entry = |key: &str, text: &str| (key.to_owned(), toml::Value::from(text));
    definition_table.extend([
        entry("id", update_url::OWN.id),
        entry("name", name),
        entry("docs", update_url::OWN.docs),
        entry("verified", "documentation"),
    ]);

    if !credentials.is_empty() {
        let credential = |TableEntry { key, .. }: &TableEntry| {
            let secret = !account.reader.known_keys.is_harmless(key);
            let field = [entry("about", "as configured"), ("secret".to_owned(), secret.into())];
            (key.clone(), toml::Value::Table(field.into_iter().collect()))
        };
        let credentials = credentials.iter().map(credential).collect();
        definition_table.insert("credentials".to_owned(), toml::Value::Table(credentials));
    }

    match UpdateUrlDefinition::of_table(definition_table) {
        Ok(definition) => Some(definition),
        Err(errors) => {
            account.reader.add_all(errors.into_iter().map(|error| to_diagnostic(&error, table)));
            None
        }
    }
}

/// Gives an error the location of the key that it is about.
fn to_diagnostic(error: &DefinitionError, table: &ConfigTable) -> Diagnostic {
    let key = error.key.split(['.', '[']).next().unwrap_or_default();
    let diagnostic = Diagnostic::error(error, table.location_of(key));
    let Some((word, known)) = &error.unknown_word else { return diagnostic };
    diagnostic.with_suggestion(word, known.iter().map(String::as_str))
}

/// Converts a value back to TOML.
fn to_toml(value: &LocatedValue) -> toml::Value {
    match &value.value {
        ConfigValue::Untyped(text) | ConfigValue::Text(text) => toml::Value::from(text.as_str()),
        ConfigValue::Secret(text) => toml::Value::from(text.expose()),
        ConfigValue::Integer(number) => toml::Value::from(*number),
        ConfigValue::Boolean(value) => toml::Value::from(*value),
        ConfigValue::List(items) => toml::Value::Array(items.iter().map(to_toml).collect()),
        ConfigValue::Table(entries) => toml::Value::Table(
            entries.iter().map(|entry| (entry.key.clone(), to_toml(&entry.value))).collect(),
        ),
        // No key accepts this type, and the definition reports that.
        ConfigValue::Unsupported(name) => toml::Value::from(*name),
    }
}

/// Returns the name of a field with a static lifetime, like the names of built-in fields. Each name
/// is stored only once, so that a daemon does not use more memory with every reload.
fn intern(key: &str) -> &'static str {
    static INTERNED: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    let mut interned = INTERNED.lock();
    if let Some(key) = interned.get(key) {
        return key;
    }
    let key: &'static str = key.to_owned().leak();
    interned.insert(key);
    key
}
