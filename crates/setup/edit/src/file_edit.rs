//! The changes to the text of a configuration, as data.
//!
//! The browser can only cause these changes, and only those that pass
//! [`FileEdit::check_for_browser`]. None of them can name a file or a program, or pair a saved
//! secret with another server.

use crate::EditError;
use crate::config_keys::{
    is_reference, names_account, notification_secret_keys, provider_of, secret_keys,
};
use crate::draft::{ConfigDraft, target_secrets};
use crate::entry_parts::{EntryEdit, EntryHead, EntryOptions};
use dynflare_config::record::{option_pairs, with_options};
use dynflare_config::{ConfigEditor, account_keys};
use dynflare_core::record::notation::split_options;
use dynflare_net::secret::Secret;
use dynflare_net::text::encoding::from_form;
use dynflare_notification_services::kinds::{self, ChannelKind, ChannelTransport};
use dynflare_provider::name_servers::sibling_adapter;
use dynflare_provider::registry::{FieldVisibility, ProviderInfo};
use std::collections::{BTreeMap, BTreeSet};
use toml_edit::Item;

/// The options that the browser may set.
const BROWSER_OPTIONS: [&str; 8] =
    ["comment", "confirm", "enforce", "host_id", "paused", "proxied", "source", "ttl"];

/// The keys of accounts that describe a secret with another key: a global API key, or the secret of
/// a TSIG key.
const PARTS_OF_SECRETS: [&str; 3] = ["email", "key_algorithm", "key_name"];

/// A change. It has no `Debug`, because it can contain secrets.
pub(crate) enum FileEdit {
    /// Adds an entry to the list `records`.
    AddEntry(EntryHead, EntryOptions),
    /// Changes the entries with these texts.
    ChangeEntries(BTreeMap<String, EntryEdit>),
    /// Adds a changed copy of each of these entries.
    CopyEntries(BTreeMap<String, EntryEdit>),
    /// Removes the entries with these texts.
    RemoveRecords(BTreeSet<String>),
    /// Writes this account in front of all names that have none.
    NameAccount(String),
    /// Adds an account, or replaces its credentials. No earlier secret stays in it.
    SetAccount {
        name: String,
        info: &'static ProviderInfo,
        values: BTreeMap<String, String>,
        /// The references that are saved instead of some of the values. The browser cannot set
        /// them.
        references: BTreeMap<String, String>,
    },
    /// Adds an account with the credentials of `model`, for the other adapter of the same provider.
    AddSiblingAccount { name: String, model: String },
    /// Removes the account with this name.
    RemoveAccount(String),
    /// Adds a notification target, whose keys and values are TOML.
    AddNotification { name: String, kind: String, table: String },
    /// Removes the notification target with this name.
    RemoveNotification(String),
    /// Sets `update_unlisted`.
    SetUpdateUnlisted(bool),
    /// Sets `allow_vpn`.
    AllowVpn,
}

/// The other adapter that can share the token of an account. The token of another server is not
/// shared.
pub(super) fn sibling_provider(
    file: &ConfigEditor,
    account: &str,
) -> Option<&'static ProviderInfo> {
    let keys = file.keys(&["providers", account]);
    if !keys.contains(&"token")
        || keys.iter().any(|key| !matches!(*key, "proxy" | "token" | "type"))
    {
        return None;
    }
    sibling_adapter(provider_of(file, account)?)
}

impl FileEdit {
    /// Changes the draft. Whether the result is valid shows when it is loaded.
    pub(crate) fn apply(&self, draft: &mut ConfigDraft) -> Result<(), EditError> {
        if draft.is_for_browser {
            self.check_for_browser()?;
        }

        match self {
            Self::AddEntry(head, options) => {
                draft.file.add_record(&with_options(&head.to_string(), &options.to_string()));
            }
            Self::ChangeEntries(edits) => {
                draft.file.change_records(|text| with_new_head(text, edits));
                set_entry_options(&mut draft.file, edits);
            }
            Self::CopyEntries(edits) => {
                draft.file.copy_records(|text| with_new_head(text, edits));
                set_entry_options(&mut draft.file, edits);
            }
            Self::RemoveRecords(texts) => draft.file.remove_records(|text| texts.contains(text)),
            Self::NameAccount(account) => name_account(&mut draft.file, account),
            Self::SetAccount { name, info, values, references } => {
                if !is_editable(draft, name, info) {
                    return Err(refusal(
                        "this account can only be set up in the configuration file",
                    ));
                }
                set_account(draft, name, info, values, references);
            }
            Self::AddSiblingAccount { name, model } => {
                add_sibling_account(&mut draft.file, name, model)?;
            }
            Self::RemoveAccount(name) => {
                let keys = draft.provider_of(name).map_or_default(secret_keys);
                remove_table(draft, "providers", name, &keys);
            }
            Self::AddNotification { name, kind, table } => {
                if draft.file.get(&["notify", name]).is_none()
                    && let Some(kind) = kinds::find(kind)
                    && let Some(table) = ConfigEditor::parse(table)
                {
                    add_notification(draft, name, kind, &table);
                } else {
                    return Err(refusal("the notification target is invalid"));
                }
            }
            Self::RemoveNotification(name) => {
                remove_table(draft, "notify", name, &notification_secret_keys());
            }
            Self::SetUpdateUnlisted(is_on) => draft.file.set(&["update_unlisted"], *is_on),
            Self::AllowVpn => draft.file.set(&["allow_vpn"], true),
        }
        Ok(())
    }

    /// Fails if the browser may not make this change.
    fn check_for_browser(&self) -> Result<(), EditError> {
        match self {
            Self::AddEntry(head, options) => check_entry(Some(head), options),
            Self::ChangeEntries(edits) | Self::CopyEntries(edits) => {
                edits.values().try_for_each(|edit| check_entry(edit.head.as_ref(), &edit.options))
            }
            // It becomes part of the records.
            Self::NameAccount(account) if account.contains(['?', ':']) => {
                Err(refusal("the account is invalid"))
            }
            Self::NameAccount(_)
            | Self::RemoveRecords(_)
            | Self::AddSiblingAccount { .. }
            | Self::RemoveAccount(_)
            | Self::RemoveNotification(_)
            | Self::SetUpdateUnlisted(_)
            | Self::AllowVpn => Ok(()),
            Self::SetAccount { values, .. } => {
                values.iter().try_for_each(|(key, value)| check_value(key, value))
            }
            Self::AddNotification { kind, table, .. } => check_notification(kind, table),
        }
    }
}

fn refusal(cause: &str) -> EditError {
    EditError::usage("cannot make this change here", cause, None)
}

/// Fails if a setting names a file, a variable or a program.
fn check_value(key: &str, value: &str) -> Result<(), EditError> {
    if key.ends_with("_file") || is_reference(value) {
        return Err(refusal(&format!(
            "enter the value of `{key}` itself, not a file or a program"
        )));
    }
    Ok(())
}

fn check_notification(kind: &str, table: &str) -> Result<(), EditError> {
    let needs_file =
        || refusal("this notification target can only be set up in the configuration file");
    let kind = kinds::find(kind).ok_or_else(needs_file)?;
    let table = ConfigEditor::parse(table).ok_or_else(needs_file)?;
    if matches!(kind.transport, ChannelTransport::Program) {
        return Err(needs_file());
    }

    for key in table.keys(&[]) {
        check_value(key, "")?;
    }
    for value in table.strings() {
        check_value(kind.name, &value)?;
    }
    Ok(())
}

/// Checks the text that the file gets, because a part could contain separators.
fn check_entry(head: Option<&EntryHead>, options: &EntryOptions) -> Result<(), EditError> {
    if head.is_some_and(|head| head.to_string().contains('?')) {
        return Err(refusal("the account is invalid"));
    }

    for (key, value) in option_pairs(&options.to_string()) {
        let value = from_form(value);
        // Other kinds of sources read files, run programs or contact servers.
        let is_safe = key != "source" || !value.contains(':') || value.starts_with("interface:");
        // An A record that is copied from an entry with `host_id` cannot keep its prefix length.
        let is_allowed =
            BROWSER_OPTIONS.contains(&key) || (key == "prefix_len" && value.is_empty());
        if !is_allowed || !is_safe {
            return Err(refusal(&format!("set `{key}` with the command `set` instead")));
        }
    }
    Ok(())
}

fn with_new_head(text: &str, edits: &BTreeMap<String, EntryEdit>) -> Option<String> {
    let head = edits.get(text)?.head.as_ref()?;
    Some(format!("{head}{}", &text[split_options(text).0.len()..]))
}

/// Sets the options of entries that have their new heads already.
fn set_entry_options(file: &mut ConfigEditor, edits: &BTreeMap<String, EntryEdit>) {
    let mut options = BTreeMap::new();
    for (text, edit) in edits.iter().filter(|(_, edit)| !edit.options.is_empty()) {
        options.insert(
            with_new_head(text, edits).unwrap_or_else(|| text.clone()),
            edit.options.to_string(),
        );
    }
    file.set_record_options(|text| options.get(text).map(String::as_str));
}

fn remove_table(draft: &mut ConfigDraft, section: &str, name: &str, secret_keys: &[&str]) {
    for key in secret_keys {
        draft.keep_secrets_at(&[section, name, key]);
    }
    draft.file.remove(&[section, name]);
}

fn name_account(file: &mut ConfigEditor, account: &str) {
    let with_account =
        |text: &str| (!names_account(text)).then(|| format!("{account}:{}", text.trim()));
    file.change_records(with_account);
    file.replace_strings_in(&["discovery", "domains"], with_account);
}

/// Lets a further account reach its provider in the same way as the first.
pub fn copy_connection_settings(file: &mut ConfigEditor, first: &str, further: &str) {
    for key in ["base_url", "proxy"] {
        let value = file.get(&["providers", first, key]).and_then(Item::as_str).map(str::to_owned);
        if let Some(value) = value
            && file.get(&["providers", further, key]).is_none()
        {
            file.set(&["providers", further, key], value);
        }
    }
}

/// Whether the credentials of an account can be entered. An existing account cannot get another
/// provider.
fn is_editable(draft: &ConfigDraft, account: &str, info: &ProviderInfo) -> bool {
    let keeps_provider = !draft.has_account_table(account)
        || draft.provider_of(account).is_some_and(|own| own.id == info.id);
    keeps_provider && !info.setup_fields().is_empty()
}

fn set_account(
    draft: &mut ConfigDraft,
    name: &str,
    info: &ProviderInfo,
    values: &BTreeMap<String, String>,
    references: &BTreeMap<String, String>,
) {
    let is_new = !draft.has_account_table(name);
    if is_new {
        add_account_table(&mut draft.file, name, info);
    }
    remove_other_secrets(draft, name, info, values);

    for field in info.setup_fields() {
        let Some(value) = values.get(field.key) else { continue };
        let key = ["providers", name, field.key];
        match (field.visibility, references.get(field.key)) {
            (FieldVisibility::Secret, Some(reference)) => {
                draft.keep_secrets_at(&key);
                draft.file.set(&key, reference);
            }
            (FieldVisibility::Secret, None) => {
                draft.set_secret(
                    &key,
                    &format!("{name}-{}", field.key),
                    &Secret::new(value.as_str()),
                );
            }
            (FieldVisibility::Plain, _) => draft.file.set(&key, value),
        }
        if is_new {
            draft.file.comment(&key, field.description);
        }
    }
}

fn add_account_table(file: &mut ConfigEditor, name: &str, info: &ProviderInfo) {
    let table = ["providers", name];
    let comment = format!(
        "An account at {}. To list its settings: dynflare providers {}",
        info.name, info.id
    );
    file.add_table(&table);
    file.comment(&table, &comment);

    if name != info.id {
        file.set(&["providers", name, "type"], info.id);
    }
    copy_connection_settings(file, info.id, name);
}

/// Removes the secrets of an account that `values` do not replace.
fn remove_other_secrets(
    draft: &mut ConfigDraft,
    name: &str,
    info: &ProviderInfo,
    values: &BTreeMap<String, String>,
) {
    for key in secret_keys(info) {
        let is_replaced =
            values.contains_key(key) && info.setup_fields().iter().any(|field| field.key == key);
        if !is_replaced {
            draft.keep_secrets_at(&["providers", name, key]);
            draft.file.remove(&["providers", name, key]);
        }
    }

    // These are only valid together with a secret that was removed.
    for key in account_keys(info) {
        if PARTS_OF_SECRETS.contains(&key.name) {
            draft.file.remove(&["providers", name, key.name]);
        }
    }
}

fn add_sibling_account(file: &mut ConfigEditor, name: &str, model: &str) -> Result<(), EditError> {
    let info = sibling_provider(file, model)
        .ok_or_else(|| refusal("this account can only be set up in the configuration file"))?;

    let previous = file.clone();
    file.copy_table_to(&previous, &["providers", model], &["providers", name]);
    file.comment(&["providers", name], "The same account, with the provider's other API.");
    file.set(&["providers", name, "type"], info.id);
    Ok(())
}

fn add_notification(draft: &mut ConfigDraft, name: &str, kind: &ChannelKind, table: &ConfigEditor) {
    draft.file.add_table(&["notify", name]);
    draft.file.comment(&["notify", name], "To test this notification target: dynflare notify test");
    if name != kind.name {
        draft.file.set(&["notify", name, "type"], kind.name);
    }
    if let Some(events) = table.get(&["on"]).and_then(Item::as_value) {
        draft.file.set(&["notify", name, "on"], events.clone());
    }

    for field in kind.fields {
        let Some(item) = table.get(&[field.key]) else { continue };
        let key = ["notify", name, field.key];
        let file_name = target_secrets::default_file_name(name, field.key);

        match (field.kind.visibility(), item.as_str()) {
            (FieldVisibility::Secret, Some(text)) => {
                draft.set_secret(&key, &file_name, &Secret::new(text));
            }
            // A table of headers.
            (FieldVisibility::Secret, None) => {
                for header in table.keys(&[field.key]) {
                    let text =
                        table.get(&[field.key, header]).and_then(Item::as_str).unwrap_or_default();
                    draft.set_secret(
                        &["notify", name, field.key, header],
                        &file_name,
                        &Secret::new(text),
                    );
                }
            }
            (FieldVisibility::Plain, _) => {
                if let Some(value) = item.as_value() {
                    draft.file.set(&key, value.clone());
                }
            }
        }
    }
}

#[cfg(test)]
pub(crate) mod tests;
