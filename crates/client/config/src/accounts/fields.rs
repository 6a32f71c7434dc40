//! An account that only consists of fields, which the provider's definition lists. The values come
//! from its table or from variables.

use crate::accounts::{AccountReader, parse_credential};
use crate::installed::cluster::{SERVICE_ACCOUNT, server_url};
use crate::keys::key::declare_keys;
use crate::secrets::secret::{SecretReference, SecretReferenceFormat};
use crate::values::diagnostic::Diagnostic;
use crate::values::origin::ConfigLocation;
use crate::values::value::LocatedValue;
use dynflare_net::BaseUrl;
use dynflare_provider::registry::{AccountField, FieldRequirement, FieldVisibility};
use dynflare_provider::{AccountSettings, ProviderAccount, rest, update_url};
use itertools::Itertools;
use std::collections::BTreeMap;

declare_keys! {
    pub(super) const KEYS;
    struct FieldsTable;
    fn read(table, reader);

    base_url: BaseUrl {
        parse: LocatedValue::parse,
        description: "URL of the API, if it is not the default",
    }
}

pub(super) fn read(account: &mut AccountReader<'_, '_>) -> Option<AccountSettings> {
    let (info, table) = (account.provider, account.table);
    let base = FieldsTable::read(table, account.reader).base_url;

    let start = account.reader.diagnostics.len();
    let in_table = info.fields.iter().map(|field| table_reference(field, account)).collect_vec();
    if !account.is_used {
        return None;
    }

    let mut fields = BTreeMap::new();
    for (field, in_table) in info.fields.iter().zip(in_table) {
        let in_variable = variable_reference(field, account);
        // The user may not expect a variable that overrides the file, or that is set for another
        // program. A refusal names it even if it is no secret, such as `AWS_ACCESS_KEY_ID`.
        if let Some(variable) = &in_variable
            && (in_table.is_some() || !field.variables.is_empty())
        {
            account.sources.insert(noun(field), variable.source(account.reader.environment));
        }

        let reference = in_variable.or(in_table);
        let Some(reference) = reference.or_else(|| cluster_default(field, account)) else {
            continue;
        };
        let reference = reference.with_lines(field.lines);
        let secret = match field.visibility {
            FieldVisibility::Secret => account.read_credential(&reference),
            FieldVisibility::Plain => account.read_value(&reference),
        };
        fields.extend(secret.map(|secret| (field.key, secret)));
    }
    if account.reader.has_errors_since(start) {
        return None;
    }

    let required =
        info.fields.iter().filter(|field| field.requirement == FieldRequirement::Required);
    let missing = required.filter(|field| !fields.contains_key(field.key)).collect_vec();
    if !missing.is_empty() {
        account.reader.add(missing_fields_error(&missing, account));
        return None;
    }

    let settings = ProviderAccount { provider: info, base, fields };
    if let Some(message) = find_account_error(account.name, &settings) {
        account.reader.add(Diagnostic::error(message, &table.location));
        return None;
    }
    Some(AccountSettings::Fields(settings))
}

/// The message if the provider's definition does not accept the values.
fn find_account_error(name: &str, settings: &ProviderAccount) -> Option<String> {
    let account_name = format!("the account `{}` at {}", name, settings.provider.name);
    if let Some(error_text) = rest::find_base_url_error(settings) {
        return Some(format!("{account_name} has no valid URL: {error_text}"));
    }
    if let Some(error) = rest::find_settings_error(settings) {
        return Some(format!("{account_name}: {error}"));
    }
    let error = update_url::check_builtin_account(settings)?.err()?;
    Some(format!("{account_name}: {error}"))
}

/// The value that a Kubernetes cluster provides for a field, if the account does not name a server.
fn cluster_default(
    field: &AccountField,
    account: &AccountReader<'_, '_>,
) -> Option<SecretReference> {
    let environment = account.reader.environment;
    let server = server_url(environment)?;
    let names_server =
        account.table.has("server") || environment.get("EXTERNALDNS_SERVER").is_some();
    if !account.provider.is_kubernetes_api || names_server {
        return None;
    }

    let location = ConfigLocation::of_secret_variable("KUBERNETES_SERVICE_HOST");
    let (text, kind) = match field.key {
        "ca_file" => (format!("{SERVICE_ACCOUNT}/ca.crt"), SecretReferenceFormat::Value),
        "namespace" | "token" => {
            (format!("{SERVICE_ACCOUNT}/{}", field.key), SecretReferenceFormat::Path)
        }
        "server" => (server, SecretReferenceFormat::Value),
        _ => return None,
    };
    Some(SecretReference { kind, ..SecretReference::new(&text, location, noun(field)) })
}

/// The name of a field in messages.
fn noun(field: &AccountField) -> String {
    format!("`{}`", field.key)
}

/// The value of a field in the table. Its key has priority over earlier keys, whose values are
/// checked as well.
fn table_reference(
    field: &AccountField,
    account: &mut AccountReader<'_, '_>,
) -> Option<SecretReference> {
    let parse = |value: &LocatedValue| parse_credential(value, noun(field));
    let mut reference = account.reader.read(account.table, field.key, parse);
    for alias in field.aliases {
        let of_alias = account.reader.read(account.table, alias, parse);
        reference = reference.or(of_alias);
    }
    reference
}

/// The value of a field in a variable.
fn variable_reference(
    field: &AccountField,
    account: &mut AccountReader<'_, '_>,
) -> Option<SecretReference> {
    if !account.is_built_in() || account.reader.layers.replaced_client.is_some() {
        return None;
    }

    let names = field.variables(account.provider.id);
    let environment = account.reader.environment;
    let unreadable = environment.unreadable_errors(|name| names.iter().any(|other| other == name));
    account.reader.add_all(unreadable);

    SecretReference::from_variables(
        &names,
        &noun(field),
        environment,
        &mut account.reader.diagnostics,
    )
}

fn missing_fields_error(missing: &[&AccountField], account: &AccountReader<'_, '_>) -> Diagnostic {
    let (name, info) = (account.name, account.provider);
    let keys = missing.iter().map(|field| noun(field)).join(" and ");
    let message = format!("the account `{name}` at {} requires {keys}", info.name);

    let instruction = |field: &&AccountField| {
        let setting = format!("`{}` in `[providers.{name}]`", field.key);
        match field.variables(info.id).first() {
            Some(variable) if account.is_built_in() => {
                format!("set {variable}, or {setting}: {}", field.description)
            }
            _ => format!("set {setting}: {}", field.description),
        }
    };
    account.table.error(message, missing.iter().map(instruction).join("; "))
}
