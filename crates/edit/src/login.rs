//! Replaces the credentials of an account.

use super::accounts::{self, NewAccount};
use super::draft::ConfigDraft;
use super::file_edit::FileEdit;
use super::prepared::{PreparedEdit, TaskKind};
use super::{EditError, lookup};
use dynflare_config::{Environment, SecretsToRead, Settings};
use dynflare_provider::AccountSettings;
use dynflare_provider::registry::{FieldVisibility, ProviderInfo};
use dynflare_report::hint::{Hint, HintAction};
use std::collections::BTreeMap;

/// The accounts whose credentials can be entered, with their providers.
pub fn accounts(draft: &ConfigDraft) -> Result<Vec<(String, &'static ProviderInfo)>, EditError> {
    Ok(accounts::all(draft)?.into_iter().filter(|(_, info)| !info.setup_fields().is_empty()).collect())
}

/// Replaces the credentials. For some of the secrets, `references` can have the variable or the program to save instead.
pub async fn replace(
    draft: ConfigDraft,
    account: &str,
    NewAccount { info, values }: NewAccount,
    references: BTreeMap<String, String>,
) -> Result<PreparedEdit, EditError> {
    let mut edit = PreparedEdit::new(draft);
    let environment = edit.draft.environment.clone();

    let secrets = info.setup_fields().iter().filter(|field| field.visibility == FieldVisibility::Secret);
    for key in secrets
        .map(|field| field.key)
        .filter(|key| values.contains_key(*key) && !references.contains_key(*key))
    {
        if let Some(origin) = edit.draft.fixed_origin(&["providers", account, key]) {
            edit.consequences.push(format!(
                "`{key}` comes from {origin}, and the new one would be saved in a file instead"
            ));
        }
        for other in accounts::with_same_secret(&edit.draft, account, key) {
            let note = Hint::from(format!("the account `{other}` keeps the previous `{key}`"));
            let command = format!("to replace that too, run `dynflare login {other}`");
            edit.note(note.and_command(command, HintAction::LogIn(other)));
        }
    }
    for (key, reference) in &references {
        let origin = if reference.starts_with("env:") { "this variable" } else { "this command" };
        edit.note(format!("`{key}` now comes from {origin}, which the daemon and every later run need"));
    }

    // The new credentials are tested alone, and not together with those in variables.
    let is_referenced =
        |name: &String| references.values().any(|reference| *reference == format!("env:{name}"));
    for name in accounts::variables(info).iter().filter(|name| account == info.id && !is_referenced(name)) {
        edit.draft.environment = edit.draft.environment.without(name).without(&format!("{name}_FILE"));
    }
    edit.apply(&FileEdit::SetAccount {
        name: account.to_owned(),
        provider: info.id.to_owned(),
        values,
        references,
    })?;
    check_variables(&mut edit, account, &environment)?;
    with_new_credentials(edit, account).await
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

    let secrets = |settings: &Settings| {
        let secrets = settings.accounts.get(account).into_iter().flat_map(AccountSettings::secrets);
        secrets.map(|secret| secret.expose().to_owned()).collect::<Vec<_>>()
    };
    if secrets(&overridden) != secrets(&lookup::open(&edit.draft, account)?.1) || edit.draft.is_new() {
        let head = format!("cannot replace the credentials of `{account}`");
        let hint = "give this variable the new value, or remove it and try again";
        return Err(EditError::failed(&head, &format!("{variable} overrides them"), Some(hint)));
    }

    edit.note(format!("{variable} overrides the saved credentials wherever it is set"));
    Ok(())
}

/// Completes a change of credentials: they must update all names of the account.
pub async fn with_new_credentials(mut edit: PreparedEdit, account: &str) -> Result<PreparedEdit, EditError> {
    edit.kind = TaskKind::Login;
    edit.new_credentials = Some(account.to_owned());
    edit.summary = format!("replaced the credentials of `{account}`").into();
    if edit.updates_records() {
        return Ok(edit);
    }

    // Its names are paused, or come from services.
    let (adapter, settings) = lookup::open(&edit.draft, account)?;
    let listed = lookup::zones(adapter.as_ref()).await;
    let listed = listed.map_err(|fault| EditError::of_fault("cannot list the zones", &fault, &settings))?;
    let untested = if listed.is_some() { "writing was" } else { "the credentials were" };
    edit.note(format!("{untested} not tested, because no name uses the account now"));

    edit.draft.settings(SecretsToRead::None)?;
    Ok(edit)
}
