//! What the keys and values of a configuration file stand for.

use dynflare_config::{ConfigEditor, account_keys};
use dynflare_core::record::notation::split_options;
use dynflare_notification_services::kinds;
use dynflare_provider::registry::{self, FieldVisibility, ProviderInfo};
use toml_edit::Item;

/// The beginnings of texts that make Dynflare read a file or a variable, run a program or open a
/// local socket.
const REFERENCES: [&str; 5] = ["cmd:", "credential:", "env:", "file:", "unix:"];

/// Whether a text refers to a secret instead of containing it.
pub fn is_reference(text: &str) -> bool {
    REFERENCES.iter().any(|prefix| text.trim().starts_with(prefix))
}

/// Whether the text of a record starts with its account or provider.
pub fn names_account(record: &str) -> bool {
    split_options(record).0.contains(':')
}

/// The provider of an account in this file.
pub fn provider_of(file: &ConfigEditor, account: &str) -> Option<&'static ProviderInfo> {
    registry::find(
        file.get(&["providers", account, "type"]).and_then(Item::as_str).unwrap_or(account),
    )
}

/// The keys of an account that can contain secrets.
pub(super) fn secret_keys(info: &ProviderInfo) -> Vec<&'static str> {
    let own_keys =
        account_keys(info).into_iter().filter(|key| key.visibility == FieldVisibility::Secret);
    let fields = info.fields.iter().filter(|field| field.visibility == FieldVisibility::Secret);
    let field_keys = fields.flat_map(|field| field.aliases.iter().copied().chain([field.key]));
    own_keys.map(|key| key.name).chain(field_keys).collect()
}

/// The keys that contain a secret in at least one kind of notification target.
pub(super) fn notification_secret_keys() -> Vec<&'static str> {
    let fields = kinds::KINDS.iter().flat_map(|kind| kind.fields);
    fields
        .filter(|field| field.kind.visibility() == FieldVisibility::Secret)
        .map(|field| field.key)
        .collect()
}
