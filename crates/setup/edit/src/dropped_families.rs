//! Decides whether updates at a write-only provider still send a family that a name has lost, and
//! tells the user. They send it as long as the saved state has its address.

use crate::EditError;
use crate::draft::ConfigDraft;
use crate::lookup;
use crate::prepared::{PreparedEdit, TaskKind};
use crate::removal::RemovalKind;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_provider::push::OmittedFamily;

/// Forgets the addresses of these records, because another client may update them from now on. If
/// the provider would certainly reset a kept record, no client can do that, and its address stays.
pub(super) fn stop_sending(edit: &mut PreparedEdit, keys: Vec<AccountRrSetKey>, kind: RemovalKind) {
    for key in keys {
        let must_be_repeated = kind == RemovalKind::KeepRecords
            && omitted_family(&key, &edit.draft) == OmittedFamily::Reset;
        if !must_be_repeated {
            edit.forgotten.insert(key);
        }
    }
}

/// Forgets those of these addresses that only stay because of an earlier `set --keep-records`. An
/// IPv4 address stays, because the provider would replace it with a wrong one.
pub(super) fn stop_keeping(
    edit: &mut PreparedEdit,
    keys: Vec<AccountRrSetKey>,
) -> Result<(), EditError> {
    for key in keys.into_iter().filter(|key| key.key.rtype == RecordType::Aaaa) {
        if edit.saved_state()?.is_kept_by_set(&key)
            && omitted_family(&key, &edit.draft) == OmittedFamily::Reset
        {
            describe(edit, &key, RemovalKind::DeleteRecords)?;
            edit.forgotten.insert(key);
        }
    }
    Ok(())
}

/// Whether updates can repeat the address of a record after the task.
pub(super) fn has_address_to_repeat(
    edit: &PreparedEdit,
    key: &AccountRrSetKey,
    state: &SavedState,
) -> bool {
    state.published(key).is_some_and(|values| !values.is_empty()) && !edit.forgotten.contains(key)
}

/// The records that even the task's own update must not restore. After `add`, the user first gets
/// the chance to read that a family is dropped. A record that would get a wrong address is still
/// sent, because the task may fail.
pub(super) fn unwanted(edit: &PreparedEdit) -> impl Iterator<Item = &AccountRrSetKey> {
    let dropped = edit.forgotten.difference(&edit.kept_families);
    dropped.filter(|key| {
        edit.kind != TaskKind::Add
            && !omitted_family(key, &edit.draft).gives_wrong_address(key.key.rtype)
    })
}

/// Says what happens to a record that the task does not delete. `wanted` is the user's choice.
pub(super) fn describe(
    edit: &mut PreparedEdit,
    key: &AccountRrSetKey,
    wanted: RemovalKind,
) -> Result<(), EditError> {
    let RrSetKey { name, rtype } = &key.key;
    if edit.kind == TaskKind::Add {
        let risk =
            if may_be_deleted(key, &edit.draft) { ", and the provider may delete it" } else { "" };
        edit.note(format!(
            "{name} {rtype} is no longer updated{risk}; to update both families, add the name \
             with the type A+AAAA"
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
    if !may_be_deleted(key, &edit.draft) {
        let provider = edit.draft.provider_name(&key.account);
        return Ok(format!("it stays at {provider}, and some visitors get its address"));
    }

    if has_address_to_repeat(edit, key, &edit.saved_state()?) {
        Ok("updates repeat the address that Dynflare has last sent; any other may be lost"
            .to_owned())
    } else {
        Ok("the provider may delete it with the next update, despite `--keep-records`".to_owned())
    }
}

/// Whether the provider may delete the record if an update of its name leaves it out.
pub(super) fn may_be_deleted(key: &AccountRrSetKey, draft: &ConfigDraft) -> bool {
    omitted_family(key, draft) != OmittedFamily::Kept
}

fn omitted_family(key: &AccountRrSetKey, draft: &ConfigDraft) -> OmittedFamily {
    if !draft.is_write_only(&key.account) {
        return OmittedFamily::Kept;
    }

    let adapter = lookup::open(draft, &key.account).ok().and_then(|(adapter, _)| adapter);
    lookup::omitted_family(adapter.as_ref())
}
