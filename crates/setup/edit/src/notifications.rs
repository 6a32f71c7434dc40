//! Adds, tests and removes notification targets.

use crate::EditError;
use crate::draft::ConfigDraft;
use crate::file_edit::FileEdit;
use crate::prepared::PreparedEdit;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::notification_targets::{monitor_advice, note_tests};
use dynflare_cli_common::output_file::unused_name;
use dynflare_config::{SecretsToRead, Settings};
use dynflare_core::fault::Fault;
use dynflare_import::{NotificationTable, notification_tables};
use dynflare_messages::shell;
use dynflare_net::text::suggest::quoted_list;
use dynflare_notify as notify;
use dynflare_round_setup as round_setup;
use itertools::Itertools as _;

/// Converts the notification URLs that the user has entered. There is at least one target.
pub fn parse_urls(urls: &str) -> Result<Vec<NotificationTable>, EditError> {
    let hint =
        "see https://github.com/dynflare/dynflare/blob/main/docs/reference/notifications.md#urls";
    let refusal =
        |reason: &str| EditError::usage("cannot add the notification target", reason, Some(hint));

    let tables = notification_tables(urls).map_err(|reason| refusal(&reason))?;
    if tables.is_empty() {
        return Err(refusal("the URL is empty"));
    }
    if let Some(reason) = tables.iter().find_map(NotificationTable::example_remark) {
        return Err(refusal(reason));
    }
    Ok(tables)
}

/// Adds a target unless the configuration has the same one, and returns its name. `table` has its
/// keys and values, and `label` is the name that the user wants.
pub fn add(
    edit: &mut PreparedEdit,
    kind: &str,
    table: String,
    label: &str,
) -> Result<String, EditError> {
    let mut extended = edit.clone();

    // The name is also part of the names of files.
    let label = label
        .to_lowercase()
        .split(|character: char| !character.is_alphanumeric())
        .filter(|word| !word.is_empty())
        .join("-");
    let name = unused_name(if label.is_empty() { kind } else { &label }, |name| {
        edit.draft.file.get(&["notify", name]).is_none()
    });
    extended.apply(&FileEdit::AddNotification {
        name: name.clone(),
        kind: kind.to_owned(),
        table,
    })?;

    let settings = extended.draft.settings(SecretsToRead::Notifications)?;
    if let Some(existing) = find_duplicate(&settings, &name) {
        if settings.notify[existing].event_kinds == settings.notify[&name].event_kinds {
            edit.note(format!("the notification target `{existing}` has these settings already"));
        } else {
            let removal = if edit.draft.is_for_browser {
                "remove it".to_owned()
            } else {
                format!("run `dynflare notify remove {}`", shell::quote(existing))
            };
            edit.note(format!(
                "`{existing}` is the same notification target, but with other events; to change \
                 its events, {removal}, and add it again"
            ));
        }
        return Ok(existing.clone());
    }

    *edit = extended;
    if let Some(advice) = monitor_advice(&settings, &name) {
        edit.note(advice);
    }
    Ok(name)
}

/// The name of another target with the same kind and values.
fn find_duplicate<'s>(settings: &'s Settings, name: &str) -> Option<&'s String> {
    let target = settings.notify.get(name)?;
    let (duplicate, _) = settings.notify.iter().find(|(other_name, other)| {
        *other_name != name && other.kind.name == target.kind.name && other.values == target.values
    })?;
    Some(duplicate)
}

/// Removes targets.
pub fn remove(draft: ConfigDraft, names: &[String]) -> Result<PreparedEdit, EditError> {
    let known = draft.file.keys(&["notify"]);
    if let Some(name) = names.iter().find(|name| !known.contains(&name.as_str())) {
        let cause = format!("it is not in {}", draft.path.display());
        let hint = (!known.is_empty()).then(|| format!("the file has {}", quoted_list(known)));
        return Err(EditError::usage(
            &format!("cannot remove the notification target `{name}`"),
            &cause,
            hint.as_deref(),
        ));
    }

    let mut edit = PreparedEdit::new(draft);
    for name in names {
        edit.apply(&FileEdit::RemoveNotification(name.clone()))?;
    }
    edit.summary = format!(
        "removed the notification target {}",
        quoted_list(names.iter().map(String::as_str))
    )
    .into();
    Ok(edit)
}

/// Sends a test message to targets that are in the configuration file.
pub async fn test(settings: &Settings, names: &[String]) -> Result<(), EditError> {
    let results = send_test(settings, names).await;
    note_tests(settings, &results).await;
    first_failure(settings, &results)
}

/// Sends a test message to targets that are only saved if it succeeds.
pub async fn test_new(edit: &mut PreparedEdit, names: &[String]) -> Result<(), EditError> {
    let settings = edit.draft.settings(SecretsToRead::Notifications)?;
    let results = send_test(&settings, names).await;
    first_failure(&settings, &results)?;

    // An earlier target with the same name may have lost a message.
    note_tests(&settings, &results).await;
    edit.note("a test message was sent; check that it has arrived");
    Ok(())
}

async fn send_test(settings: &Settings, names: &[String]) -> Vec<(String, Result<(), Fault>)> {
    let mut targets = settings.notify.clone();
    targets.retain(|name, _| names.contains(name));
    notify::test(&targets, &round_setup::network(settings), dynflare_engine::now()).await
}

fn first_failure(
    settings: &Settings,
    results: &[(String, Result<(), Fault>)],
) -> Result<(), EditError> {
    for (name, result) in results {
        if let Err(fault) = result {
            let cleaner = settings.cleaner();
            let problem =
                notify::failure::problem(name, settings.notify[name].kind.title, fault, &cleaner);
            return Err(EditError::Failed(vec![problem], Exit::Failed));
        }
    }
    Ok(())
}
