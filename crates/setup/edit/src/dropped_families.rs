//! Decides whether updates at a write-only provider still send a family that a name has lost, and
//! tells the user. They send it as long as the saved state has its address.

use crate::EditError;
use crate::draft::ConfigDraft;
use crate::lookup;
use crate::prepared::{PreparedEdit, TaskKind};
use crate::removal::RemovalKind;
use dynflare_core::record::{AccountRrSetKey, RrSetKey};
use dynflare_provider::Adapter;
use dynflare_report::address_notes::{self, advice};

/// Forgets the addresses of these records, because another client may update them from now on. If
/// the provider would certainly reset a kept record, no client can do that, and its address stays.
pub(super) fn stop_sending(edit: &mut PreparedEdit, keys: Vec<AccountRrSetKey>, kind: RemovalKind) {
    for key in keys {
        let must_be_repeated = kind == RemovalKind::KeepRecords
            && matches!(
                write_only_adapter(&key, &edit.draft),
                Some(Adapter::Push(adapter)) if adapter.resets_omitted_family()
            );
        if !must_be_repeated {
            edit.forgotten.insert(key);
        }
    }
}

/// Forgets those of these records that have already left the list, unless the user has kept them
/// or another job has them.
pub(super) fn forget_unlisted(
    edit: &mut PreparedEdit,
    keys: Vec<AccountRrSetKey>,
) -> Result<(), EditError> {
    let settings = edit.draft.settings_without_secrets()?;
    let unlisted = address_notes::removed_keys(&edit.saved_state()?, &settings);

    for key in keys {
        if unlisted.contains(&key) && edit.draft.is_write_only(&key.account) {
            describe(edit, &key, RemovalKind::DeleteRecords)?;
            edit.removed.insert(key.clone());
            edit.forgotten.insert(key);
        }
    }
    Ok(())
}

/// Says what happens to a record that the task does not delete. `wanted` is the user's choice.
pub(super) fn describe(
    edit: &mut PreparedEdit,
    key: &AccountRrSetKey,
    wanted: RemovalKind,
) -> Result<(), EditError> {
    let RrSetKey { name, rtype } = &key.key;
    if edit.kind == TaskKind::Add {
        edit.note(format!(
            "{name} {rtype} is no longer updated, and the provider may delete it; to update both \
             families, add the name with the type A+AAAA"
        ));
    }

    let effect = match wanted {
        RemovalKind::KeepRecords => effect_of_keeping(edit, key)?,
        RemovalKind::DeleteRecords => format!(
            "delete it at {}; otherwise, some visitors may get an old address",
            edit.draft.provider_name(&key.account)
        ),
    };
    edit.note(format!("if {name} has an {rtype} record, {effect}"));
    Ok(())
}

fn effect_of_keeping(edit: &PreparedEdit, key: &AccountRrSetKey) -> Result<String, EditError> {
    if !lookup::replaces_whole_names(write_only_adapter(key, &edit.draft).as_ref()) {
        let provider = edit.draft.provider_name(&key.account);
        return Ok(format!("it stays at {provider}, and some visitors get its address"));
    }

    let risk = "the provider may delete it with the next update";
    if edit.saved_state()?.managed_values(key).is_empty() {
        Ok(risk.to_owned())
    } else if edit.forgotten.contains(key) {
        let settings = edit.draft.settings_without_secrets()?;
        let steps = advice::for_repeated_family(&key.key, &settings);
        Ok(format!("{risk}; to let updates repeat its address, {steps}"))
    } else {
        Ok("updates repeat its last address, so that the provider keeps it".to_owned())
    }
}

fn write_only_adapter(key: &AccountRrSetKey, draft: &ConfigDraft) -> Option<Adapter> {
    if !draft.is_write_only(&key.account) {
        return None;
    }
    lookup::open(draft, &key.account).ok()?.0
}
