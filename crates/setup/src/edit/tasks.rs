//! The changes to what a configuration has already: options, names, credentials and notification targets.

use super::add::{account_names, has_variables};
use super::draft::ConfigDraft;
use super::file_edit::{FileEdit, provider_of, selects};
use super::prepared::PreparedEdit;
use super::{EditError, lookup};
use crate::output_file::unused_name;
use dynflare_command::exit::Exit;
use dynflare_config::record::full_name;
use dynflare_config::{SecretsToRead, Settings, round_setup};
use dynflare_core::record_notation::split_options;
use dynflare_net::suggest::nearest;
use dynflare_notify as notify;
use dynflare_provider::registry::ProviderInfo;
use dynflare_report::clean::Cleaner;
use dynflare_report::human::fault_block;
use dynflare_report::words::join_and;
use std::collections::BTreeMap;

/// Fails if the configuration has no such record.
fn require_record(draft: &ConfigDraft, selector: &str, verb: &str) -> Result<(), EditError> {
    let records = draft.file.records();
    if records.iter().any(|text| selects(selector, text)) {
        return Ok(());
    }
    let names: Vec<String> = records.iter().map(|text| full_name(text)).collect();
    let hint = nearest(selector, names.iter().map(String::as_str)).map_or_else(
        || "`dynflare status` lists the names, and `dynflare add` adds one".to_owned(),
        |name| format!("did you mean `{name}`?"),
    );
    let cause = format!("it is not in {}", draft.path.display());
    Err(EditError::usage(&format!("cannot {verb} {selector}"), &cause, Some(&hint)))
}

/// Sets options, which are written as in a record.
pub(crate) fn set_options(
    draft: ConfigDraft,
    selector: &str,
    options: &str,
) -> Result<PreparedEdit, EditError> {
    require_record(&draft, selector, "change")?;
    let mut edit = PreparedEdit::new(draft);
    edit.apply(FileEdit::SetOptions { selector: selector.to_owned(), options: options.to_owned() })?;
    let settings = edit.draft.settings(SecretsToRead::None)?;
    let name = full_name(selector);
    // Pausing also works while the provider does not.
    let is_paused = !settings.records.iter().any(|record| selects(selector, &record.text));
    edit.updated.extend((!is_paused).then(|| selector.to_owned()));
    edit.notes.extend(is_paused.then(|| format!("{name} is paused, and keeps its last address")));
    edit.summary = format!("set {} for {name}", options.replace('&', ", "));
    Ok(edit)
}

/// Whether the DNS records of a removed name are deleted, too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RemovalKind {
    DeleteRecords,
    KeepRecords,
}

/// Removes names.
pub(crate) fn remove(
    draft: ConfigDraft,
    selectors: &[String],
    kind: RemovalKind,
) -> Result<PreparedEdit, EditError> {
    selectors.iter().try_for_each(|selector| require_record(&draft, selector, "remove"))?;
    let mut edit = PreparedEdit::new(draft);
    let names = join_and(&selectors.iter().map(|selector| full_name(selector)).collect::<Vec<_>>());
    if kind == RemovalKind::DeleteRecords {
        let settings = edit.draft.settings(SecretsToRead::ReadRecords)?;
        let records = settings.all_records();
        let records =
            records.filter(|record| selectors.iter().any(|selector| selects(selector, &record.text)));
        edit.deleted = Some((Box::new(settings.clone()), records.cloned().collect()));
    } else {
        edit.notes.push(format!("the DNS records of {names} keep their last address"));
    }
    for selector in selectors {
        edit.apply(FileEdit::RemoveRecords(selector.clone()))?;
    }
    edit.draft.settings(SecretsToRead::None)?;
    edit.summary = format!("removed {names}");
    Ok(edit)
}

/// The accounts whose credentials can be entered, with their providers.
pub(crate) fn accounts(draft: &ConfigDraft) -> Result<Vec<(String, &'static ProviderInfo)>, EditError> {
    let names = account_names(draft, &draft.settings(SecretsToRead::None)?).into_iter();
    let accounts = names.filter_map(|name| provider_of(&draft.file, &name).map(|info| (name, info)));
    Ok(accounts.filter(|(_, info)| !info.setup_fields().is_empty()).collect())
}

/// Replaces the credentials of an account.
pub(crate) async fn login(
    draft: ConfigDraft,
    (account, info): (&str, &ProviderInfo),
    values: BTreeMap<String, String>,
) -> Result<PreparedEdit, EditError> {
    if account == info.id && has_variables(info, &draft.environment) {
        let head = format!("cannot replace the credentials of `{account}`");
        let hint = format!("change the variables that `dynflare providers {}` lists", info.id);
        return Err(EditError::failed(&head, "they are in variables", Some(&hint)));
    }
    let mut edit = PreparedEdit::new(draft);
    edit.apply(FileEdit::SetAccount { name: account.to_owned(), provider: info.id.to_owned(), values })?;
    with_new_credentials(edit, account).await
}

/// Completes a change of credentials: they must update all names of the account.
pub(crate) async fn with_new_credentials(
    mut edit: PreparedEdit,
    account: &str,
) -> Result<PreparedEdit, EditError> {
    let settings = edit.draft.settings(SecretsToRead::ReadRecords)?;
    let records = settings.records.iter().filter(|record| record.account == account);
    edit.updated = records.map(|record| split_options(&record.text).0.to_owned()).collect();
    edit.summary = format!("replaced the credentials of `{account}`");
    if !edit.updated.is_empty() {
        return Ok(edit);
    }
    // Its names are paused, or come from services.
    let listed = match lookup::open(&settings, account) {
        Some(adapter) => lookup::zones(&adapter).await,
        None => Ok(None),
    };
    let cleaner = Cleaner::new(settings.secrets());
    let to_error =
        |fault| EditError::Failed(fault_block("cannot list the zones", &fault, &cleaner), Exit::Failed);
    if listed.map_err(to_error)?.is_none() {
        edit.notes.push("the credentials were not tested, because no name uses them".to_owned());
    }
    Ok(edit)
}

/// Adds a notification target, and returns its name. `table` has its keys and values.
pub(crate) fn add_notification(
    edit: &mut PreparedEdit,
    kind: &str,
    table: String,
) -> Result<String, EditError> {
    let name = unused_name(kind, |name| edit.draft.file.get(&["notify", name]).is_none());
    edit.apply(FileEdit::AddNotification { name: name.clone(), kind: kind.to_owned(), table })?;
    Ok(name)
}

/// Sends a test message to these targets.
pub(crate) async fn test_notifications(settings: &Settings, names: &[String]) -> Result<(), EditError> {
    let mut targets = settings.notify.clone();
    targets.retain(|name, _| names.contains(name));
    for (name, result) in
        notify::test(&targets, &round_setup::network(settings), dynflare_engine::now()).await
    {
        result.map_err(|fault| {
            let (kind, cleaner) = (targets[&name].kind.title, Cleaner::new(settings.secrets()));
            EditError::Failed(notify::failure::error_text(&name, kind, &fault, &cleaner), Exit::Failed)
        })?;
    }
    Ok(())
}
