//! A user may change a name at a write-only provider from `A+AAAA` to `A`. Dynflare cannot delete
//! the AAAA record directly there: depending on the provider, it stays, disappears with the next
//! update, or gets a placeholder.
//!
//! This module collects the facts for [`forgetting_time`], and tells the user what will happen to
//! the record.

use crate::EditError;
use crate::draft::ConfigDraft;
use crate::forgetting::{
    DroppedFamily, DroppingCommand, EarlierUsage, ForgettingTime, forgetting_time,
};
use crate::lookup;
use crate::prepared::{PreparedEdit, TaskKind};
use crate::removal::RemovalKind;
use dynflare_core::record::{AccountRrSetKey, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_provider::push::OmittedFamily;
use std::collections::BTreeSet;

/// Plans when the addresses of the records that are `left_out` are forgotten. The file has had
/// those that are `configured`.
pub(super) fn plan(
    edit: &mut PreparedEdit,
    left_out: &BTreeSet<AccountRrSetKey>,
    configured: &BTreeSet<AccountRrSetKey>,
    kind: RemovalKind,
) -> Result<(), EditError> {
    let write_only: Vec<_> =
        left_out.iter().filter(|key| edit.draft.is_write_only(&key.account)).collect();
    if write_only.is_empty() {
        return Ok(());
    }

    let state = edit.saved_state()?;
    let command = match (edit.kind, kind) {
        (TaskKind::Add, _) => DroppingCommand::Add,
        (_, RemovalKind::KeepRecords) => DroppingCommand::SetKeepingRecords,
        (_, RemovalKind::DeleteRecords) => DroppingCommand::Set,
    };

    for key in write_only {
        let usage = if configured.contains(key) {
            EarlierUsage::Configured
        } else if state.is_kept_by_set(key) {
            EarlierUsage::KeptBySet
        } else {
            EarlierUsage::NotConfigured
        };
        let omitted = omitted_family(key, &edit.draft);

        if let Some(time) =
            forgetting_time(DroppedFamily { rtype: key.key.rtype, usage, command, omitted })
        {
            edit.forgotten.insert(key.clone(), time);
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
    state.published(key).is_some_and(|values| !values.is_empty())
        && !edit.forgotten.contains_key(key)
}

/// The records that even the task's own update must not restore.
pub(super) fn unwanted(edit: &PreparedEdit) -> impl Iterator<Item = &AccountRrSetKey> {
    let early = edit.forgotten.iter().filter(|(_, time)| **time == ForgettingTime::BeforeUpdate);
    early.map(|(key, _)| key)
}

/// Says what happens to a record that the task does not delete. `wanted` is the user's choice.
pub(super) fn describe(
    edit: &mut PreparedEdit,
    key: &AccountRrSetKey,
    wanted: RemovalKind,
) -> Result<(), EditError> {
    let RrSetKey { name, rtype } = &key.key;
    let effect = match wanted {
        RemovalKind::KeepRecords => effect_of_keeping(edit, key)?,
        RemovalKind::DeleteRecords => format!(
            "delete it at {}; otherwise, some visitors may get an old IP address",
            edit.draft.provider_name(&key.account)
        ),
    };
    edit.note(format!("if {name} has an {rtype} record, {effect}"));
    Ok(())
}

fn effect_of_keeping(edit: &PreparedEdit, key: &AccountRrSetKey) -> Result<String, EditError> {
    if !may_be_deleted(key, &edit.draft) {
        let provider = edit.draft.provider_name(&key.account);
        return Ok(format!("it stays at {provider}, and some visitors get its IP address"));
    }

    if has_address_to_repeat(edit, key, &edit.saved_state()?) {
        Ok("Dynflare keeps sending its last IP address with each update, which may replace an \
            address that you set elsewhere"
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
