//! The environment variables that the user's programs do not get.

use crate::accounts::key_variables;
use crate::keys::layers::Layers;
use crate::values::environment::NOTIFICATION_URLS;
use crate::values::value::{ConfigValue, LocatedValue};
use dynflare_provider::registry::{self, FieldVisibility};
use std::collections::BTreeMap;

/// The variables that contain a credential or refer to one. The user's programs do not get them,
/// because each of them only needs its own credentials, which can be in any other variable.
/// Settings such as `RECORDS` are passed on, because a program can run `dynflare`. This function
/// needs the definitions of all providers, so it is only called if a program is run.
pub(crate) fn all_credential_variables(layers: &Layers) -> Vec<String> {
    let mut names = Vec::new();
    for name in built_in_variables() {
        names.push(format!("{name}_FILE"));
        names.push(name);
    }
    names.push("CREDENTIALS_DIRECTORY".to_owned());

    for text in possible_references(layers) {
        if let Some(name) = text.trim().strip_prefix("env:") {
            names.push(name.trim().to_owned());
        }
    }
    names
}

/// The variables from which Dynflare reads credentials by default, without the suffix `_FILE`.
fn built_in_variables() -> Vec<String> {
    let mut names: Vec<String> = key_variables().map(str::to_owned).collect();
    names.push(NOTIFICATION_URLS.to_owned());
    names.push("DYNFLARE_PAGE_PASSWORD".to_owned());

    for provider in registry::all() {
        for field in provider.fields {
            if field.visibility == FieldVisibility::Secret {
                names.extend(field.variables(provider.id));
            }
        }
    }
    names
}

/// All texts of the configuration that can refer to a secret.
fn possible_references(layers: &Layers) -> Vec<&str> {
    let sections = [&layers.providers, &layers.notify, &layers.sources];
    let tables = sections.into_iter().flat_map(BTreeMap::values);

    let mut texts = Vec::new();
    for table in tables.chain(&layers.serve) {
        for entry in &table.entries {
            // An argument of a program is not a reference.
            if entry.key != "command" {
                texts.extend(texts_of(&entry.value));
            }
        }
    }
    for password in layers.values("page_password") {
        texts.extend(texts_of(password));
    }

    for credentials in layers.credentials.values() {
        texts.extend(credentials.all().map(|(_, reference)| reference.text.expose()));
    }
    if let Some(urls) = &layers.notification_urls {
        texts.push(urls.text.expose());
    }
    texts
}

/// All texts in a value, also inside lists and tables.
fn texts_of(value: &LocatedValue) -> Vec<&str> {
    match &value.value {
        ConfigValue::Secret(text) => vec![text.expose()],
        ConfigValue::Untyped(text) | ConfigValue::Text(text) => vec![text],
        ConfigValue::List(items) => items.iter().flat_map(texts_of).collect(),
        ConfigValue::Table(entries) => {
            entries.iter().flat_map(|entry| texts_of(&entry.value)).collect()
        }
        ConfigValue::Integer(_) | ConfigValue::Boolean(_) | ConfigValue::Unsupported(_) => {
            Vec::new()
        }
    }
}
