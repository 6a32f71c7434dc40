//! Adds names, accounts and credentials to the configuration of the service. Everything else in it
//! is kept, and so is every secret that works. A note names the given settings that are therefore
//! ignored.

use crate::terminal::TerminalSession;
use dynflare_cli_common::options::StepMode;
use dynflare_cli_common::output_file::unused_name;
use dynflare_config::record::full_name;
use dynflare_config::{ConfigEditor, SERVICE_CONFIG, SeparatedConfig};
use dynflare_edit::accounts::name_default_account;
use dynflare_edit::add::{self, AddError, AddOptions};
use dynflare_edit::config_keys::{names_account, provider_of};
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::file_edit::copy_connection_settings;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::{EditError, login, transaction};
use dynflare_net::secret::Secret;
use dynflare_net::text::suggest::quoted_list;
use dynflare_report::block::Block;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use toml::{Table, Value};

/// Adds the records, and the accounts and notification targets of `new`.
pub(super) async fn extend(
    draft: ConfigDraft,
    new: &SeparatedConfig,
    mut records: Vec<String>,
    terminal: &TerminalSession<'_>,
) -> Result<PreparedEdit, EditError> {
    let existing = draft.file.records();
    let mut edit = PreparedEdit::new(draft);
    let known_names: BTreeSet<String> = existing.iter().map(|text| full_name(text)).collect();
    let is_new = |record: &String| !known_names.contains(&full_name(record));

    let mut not_copied = new.clone();
    for name in new.file.keys(&["providers"]) {
        let table = ["providers", name];
        if edit.draft.has_account_table(name) {
            match replace_credentials(&mut edit, new, name, terminal).await {
                Ok(()) => continue,
                // Credentials that cannot update the names of the account can be those for the new
                // names.
                Err(_) if records.iter().any(is_new) => {}
                Err(error) => return Err(error),
            }
        }

        let account = copy_account(&mut edit, new, name)?;
        not_copied.file.remove(&table);
        for record in records.iter_mut().filter(|record| is_new(record)) {
            assign_account(record, name, &account);
        }
    }

    for name in new.file.keys(&["notify"]) {
        if edit.draft.file.get(&["notify", name]).is_none() {
            copy_table(&mut edit.draft, new, ["notify", name], name);
            not_copied.file.remove(&["notify", name]);
        }
    }
    edit.note_all(note_ignored_settings(&edit.draft, &not_copied));

    let options = AddOptions { records, accepts_untested: true, ..AddOptions::default() };
    let added = terminal.wait("reading the records", add::prepare(edit.draft, &options)).await;
    let addition = added.map_err(|error| match error {
        AddError::Other(error) => error,
        AddError::NoAccount(missing) => missing.error(),
    })?;
    let mut added = terminal.ask_about_zone(addition).await?;

    if !existing.is_empty() && added.draft.file.records().len() > existing.len() {
        added.notes.insert(0, added.summary.to_string().into());
    }
    added.notes.extend(edit.notes);
    Ok(added)
}

/// Copies an account of `new`. Returns its name in the draft, which differs if `name` is taken.
fn copy_account(
    edit: &mut PreparedEdit,
    new: &SeparatedConfig,
    name: &str,
) -> Result<String, EditError> {
    name_default_account(edit)?;
    let account = unused_name(name, |name| !edit.draft.has_account_table(name));
    copy_table(&mut edit.draft, new, ["providers", name], &account);

    if account != name
        && let Some(info) = provider_of(&new.file, name)
    {
        edit.draft.file.set(&["providers", &account, "type"], info.id);
        copy_connection_settings(&mut edit.draft.file, name, &account);
        edit.note(format!("kept the credentials of `{name}`, and added the account `{account}`"));
    }
    Ok(account)
}

/// Makes a record use `account`, if it names the `previous` account or none.
fn assign_account(record: &mut String, previous: &str, account: &str) {
    if let Some(rest) = record.strip_prefix(&format!("{previous}:")) {
        *record = format!("{account}:{rest}");
    } else if !names_account(record) {
        *record = format!("{account}:{record}");
    }
}

/// Uses the new secrets of an account if they can update all of its names.
async fn replace_credentials(
    edit: &mut PreparedEdit,
    new: &SeparatedConfig,
    account: &str,
    terminal: &TerminalSession<'_>,
) -> Result<(), EditError> {
    let secrets = new_secrets(&edit.draft, new, account);
    if secrets.is_empty() {
        return Ok(());
    }

    let mut replaced = PreparedEdit::new(edit.draft.clone());
    for (key, secret) in secrets {
        replaced.draft.set_secret(
            &["providers", account, key],
            &format!("{account}-{key}"),
            secret,
        );
    }
    let mut replaced = login::with_new_credentials(replaced, account).await?;

    let (lines, notes) = match terminal.invocation.steps {
        StepMode::Apply => {
            let lock = terminal.lock(&replaced.draft).await?;
            let tested = terminal
                .wait("testing the credentials", transaction::test_credentials(&replaced, lock))
                .await?;
            (tested.lines, tested.notes)
        }
        StepMode::Show => (terminal.plan(&mut replaced).await?.lines, Vec::new()),
    };

    edit.note_all(lines.iter().map(Block::plain));
    edit.note(replaced.summary.to_string());
    edit.note_all(notes);
    edit.draft = replaced.draft;
    Ok(())
}

/// The keys of an account in `new` whose secrets the service does not have in any file.
fn new_secrets<'n>(
    draft: &ConfigDraft,
    new: &'n SeparatedConfig,
    account: &str,
) -> Vec<(&'n str, &'n Secret)> {
    let saved = saved_secrets(draft);
    let mut secrets = Vec::new();
    for key in new.file.keys(&["providers", account]) {
        if let Some(item) = new.file.get(&["providers", account, key])
            && let Some(reference) = item.as_str()
            && let Some((_, secret)) = new.secret(reference)
            && saved.iter().all(|text| text.trim() != secret.expose())
        {
            secrets.push((key, secret));
        }
    }
    secrets
}

/// The contents of the files to which a draft refers.
fn saved_secrets(draft: &ConfigDraft) -> Vec<String> {
    let files = draft.file.strings().into_iter().filter_map(|text| draft.secret_file_name(&text));
    files.filter_map(|name| fs::read_to_string(draft.path.with_file_name(name)).ok()).collect()
}

/// The note for the settings of `new`, other than its records, that the draft lacks or sets to
/// another value.
pub(super) fn note_ignored_settings(draft: &ConfigDraft, new: &SeparatedConfig) -> Option<String> {
    let mut known_secrets = [saved_secrets(draft), draft.file.strings()].concat();
    known_secrets.extend(draft.secrets.iter().map(|(_, secret)| secret.expose().to_owned()));
    // The service has its own names for the files of secrets.
    let is_same =
        |given: &Value, kept: &Value| match given.as_str().and_then(|text| new.secret(text)) {
            Some((_, secret)) => known_secrets.iter().any(|text| text.trim() == secret.expose()),
            None => given == kept,
        };

    let mut given: Table = new.file.to_string().parse().ok()?;
    given.remove("records");
    let keys = differing_keys(&given, &draft.file.to_string().parse().ok()?, &is_same);
    if keys.is_empty() {
        return None;
    }
    Some(format!(
        "ignored {}, because the service keeps its settings; to change them, edit {SERVICE_CONFIG}",
        quoted_list(keys.iter().map(String::as_str))
    ))
}

/// The keys of `given`, with those of their tables, that are missing or different in `kept`.
fn differing_keys(
    given: &Table,
    kept: &Table,
    is_same: &impl Fn(&Value, &Value) -> bool,
) -> Vec<String> {
    let mut keys = Vec::new();
    for (key, value) in given {
        match (value, kept.get(key)) {
            (Value::Table(given), Some(Value::Table(kept))) => {
                keys.extend(
                    differing_keys(given, kept, is_same)
                        .iter()
                        .map(|inner| format!("{key}.{inner}")),
                );
            }
            (_, Some(kept)) if is_same(value, kept) => {}
            _ => keys.push(key.clone()),
        }
    }
    keys
}

fn copy_table(draft: &mut ConfigDraft, new: &SeparatedConfig, table: [&str; 2], new_name: &str) {
    let mut copy = ConfigEditor::default();
    copy.copy_table(&new.file, &table);
    add_secrets(draft, &mut copy, new);
    draft.file.copy_table_to(&copy, &table, &[table[0], new_name]);
}

/// Adds each secret of `new` that `file` refers to as a new file of the draft, and updates the
/// references in `file`.
pub(super) fn add_secrets(draft: &mut ConfigDraft, file: &mut ConfigEditor, new: &SeparatedConfig) {
    let mut references = BTreeMap::new();
    for text in file.strings() {
        if let Some((name, secret)) = new.secret(&text) {
            references
                .entry(text)
                .or_insert_with(|| format!("file:{}", draft.add_secret(name, secret)));
        }
    }
    file.replace_strings(|text| references.get(text).cloned());
}
