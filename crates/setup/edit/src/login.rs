//! Replaces the credentials of an account.

use crate::accounts::{self, NewAccount};
use crate::draft::ConfigDraft;
use crate::file_edit::FileEdit;
use crate::prepared::{PreparedEdit, TaskKind};
use crate::{EditError, lookup};
use dynflare_config::{Environment, Settings};
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::shell::quote;
use dynflare_provider::AccountSettings;
use dynflare_provider::registry::{FieldVisibility, ProviderInfo};
use std::collections::BTreeMap;

/// The accounts whose credentials can be entered, with their providers.
pub fn accounts(draft: &ConfigDraft) -> Result<Vec<(String, &'static ProviderInfo)>, EditError> {
    Ok(accounts::all(draft)?
        .into_iter()
        .filter(|(_, info)| !info.setup_fields().is_empty())
        .collect())
}

/// The values of an account that need not be entered again, such as the server.
pub fn saved_plain_values(
    draft: &ConfigDraft,
    account: &str,
    info: &ProviderInfo,
) -> BTreeMap<&'static str, String> {
    let fields =
        info.setup_fields().iter().filter(|field| field.visibility == FieldVisibility::Plain);
    fields
        .filter_map(|field| {
            Some((field.key, draft.account_setting(account, field.key)?.to_owned()))
        })
        .collect()
}

/// Replaces the credentials. For some of the secrets, `references` can have the variable or the
/// program to save instead.
pub async fn replace(
    draft: ConfigDraft,
    account: &str,
    NewAccount { info, values }: NewAccount,
    references: BTreeMap<String, String>,
) -> Result<PreparedEdit, EditError> {
    let mut edit = PreparedEdit::new(draft);
    let environment = edit.draft.environment.clone();

    for field in info.setup_fields() {
        let is_saved = values.contains_key(field.key) && !references.contains_key(field.key);
        if field.visibility == FieldVisibility::Secret && is_saved {
            note_replaced_secret(&mut edit, account, field.key);
        }
    }
    for (key, reference) in &references {
        let origin = if reference.starts_with("env:") {
            "this environment variable"
        } else {
            "this command"
        };
        edit.note(format!(
            "`{key}` now comes from {origin}, which Dynflare needs whenever it starts"
        ));
    }

    // The new credentials are tested alone, and not together with those in variables.
    if account == info.id {
        ignore_variables(&mut edit.draft, info, &references);
    }

    edit.apply(&FileEdit::SetAccount { name: account.to_owned(), info, values, references })?;
    check_variables(&mut edit, account, &environment)?;
    with_new_credentials(edit, account).await
}

/// Notes where the previous secret comes from, and which other accounts keep it.
fn note_replaced_secret(edit: &mut PreparedEdit, account: &str, key: &str) {
    if let Some(origin) = edit.draft.fixed_origin(&["providers", account, key]) {
        edit.consequences.push(format!(
            "`{key}` comes from {origin}, and the new one would be saved in a file instead"
        ));
    }

    for other in accounts::with_same_secret(&edit.draft, account, key) {
        let note = Hint::from(format!("the account `{other}` keeps the previous `{key}`"));
        let command = format!("to replace that too, run `dynflare login {}`", quote(&other));
        edit.note(note.and_command(command, HintAction::LogIn(other)));
    }
}

/// Removes the variables of a provider from the draft, except for those that `references` name.
fn ignore_variables(
    draft: &mut ConfigDraft,
    info: &ProviderInfo,
    references: &BTreeMap<String, String>,
) {
    for name in accounts::variables(info) {
        let is_referenced =
            references.values().any(|reference| *reference == format!("env:{name}"));
        if !is_referenced {
            draft.environment =
                draft.environment.clone().without(&name).without(&format!("{name}_FILE"));
        }
    }
}

fn secrets_of(account: &str, settings: &Settings) -> Vec<String> {
    let secrets = settings.accounts.get(account).into_iter().flat_map(AccountSettings::secrets);
    secrets.map(|secret| secret.expose().to_owned()).collect()
}

/// Fails if variables would override the new credentials with other ones.
fn check_variables(
    edit: &mut PreparedEdit,
    account: &str,
    environment: &Environment,
) -> Result<(), EditError> {
    if environment.setting_variables() == edit.draft.environment.setting_variables() {
        return Ok(());
    }

    let mut with_variables = edit.draft.clone();
    with_variables.environment = environment.clone();
    let (_, overridden) = lookup::open(&with_variables, account)?;
    let Some(variable) = overridden.credential_overrides.get(account) else { return Ok(()) };

    let (_, saved) = lookup::open(&edit.draft, account)?;
    if secrets_of(account, &overridden) != secrets_of(account, &saved) || edit.draft.is_new() {
        let head = format!("cannot replace the credentials of `{account}`");
        let hint = "give this environment variable the new value, or remove it and try again";
        return Err(EditError::failed(&head, &format!("{variable} overrides them"), Some(hint)));
    }

    edit.note(format!("{variable} overrides the saved credentials wherever it is set"));
    Ok(())
}

/// Completes a change of credentials: they must update all names of the account.
pub async fn with_new_credentials(
    mut edit: PreparedEdit,
    account: &str,
) -> Result<PreparedEdit, EditError> {
    edit.kind = TaskKind::Login;
    edit.new_credentials = Some(account.to_owned());
    edit.summary = format!("replaced the credentials of `{account}`").into();
    if edit.updates_records() {
        return Ok(edit);
    }

    // Its names are paused, or come from services.
    let (adapter, settings) = lookup::open(&edit.draft, account)?;
    let untested = match lookup::zones(adapter.as_ref()).await {
        Ok(Some(_)) => "write access was",
        Ok(None) => "the credentials were",
        Err(_) if can_read_paused_record(account, &settings, &edit.draft).await => {
            "write access was"
        }
        Err(fault) => return Err(EditError::of_fault("cannot list the zones", &fault, &settings)),
    };
    edit.note(format!("{untested} not tested, because no hostname uses the account now"));

    edit.draft.check_valid()?;
    Ok(edit)
}

/// Tests credentials that may not list zones, with a record that names its zone.
async fn can_read_paused_record(account: &str, settings: &Settings, draft: &ConfigDraft) -> bool {
    let record =
        settings.paused.iter().find(|record| record.account == account && record.zone.is_some());
    let places = lookup::places(record, settings, &draft.adapters);
    lookup::records(&places).await.iter().any(Result::is_ok)
}
