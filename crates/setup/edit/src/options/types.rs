//! Changes a name between A, AAAA and both.

use crate::EditError;
use crate::draft::ConfigDraft;
use crate::entries::{ConfigEntries, ConfigEntry};
use crate::entry_parts::EntryEdit;
use crate::file_edit::FileEdit;
use crate::lookup;
use crate::name_answer::ADDRESS_TYPES;
use crate::options::receivers::require_one_account;
use crate::options::{OptionRequest, TYPE};
use crate::prepared::{NamedRecord, PreparedEdit, TaskKind};
use crate::removal::{self, RemovalKind};
use dynflare_config::Settings;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_report::address_notes::advice::remove_step;
use itertools::Itertools as _;
use std::collections::BTreeMap;

/// The address entries of a name in one account.
fn address_entries<'s>(
    entries: &ConfigEntries<'s>,
    request: &OptionRequest,
) -> Result<Vec<ConfigEntry<'s>>, EditError> {
    let found = request.find(entries);
    require_one_account(&found.iter().collect_vec(), TYPE)?;
    if found.is_empty() {
        let head = format!("cannot set `{TYPE}` for {}", request.selector.label());
        return Err(EditError::usage(
            &head,
            "it has no A or AAAA record",
            Some("`dynflare add` adds one"),
        ));
    }
    Ok(found)
}

/// Gives an entry both types if its name lacks a requested one.
pub(super) fn add_types(
    edit: &mut PreparedEdit,
    requests: &[OptionRequest],
) -> Result<(), EditError> {
    let settings = edit.draft.settings_without_secrets()?;
    let entries = ConfigEntries::new(&settings);

    let mut heads = BTreeMap::new();
    for request in requests {
        let Some(types) = &request.types else { continue };
        let found = address_entries(&entries, request)?;
        let is_missing =
            |rtype: &RecordType| found.iter().all(|entry| !entry.types.contains(rtype));
        let Some(rtype) = types.iter().copied().find(is_missing) else { continue };

        let entry = &found[0];
        let head = entry.head_with_types(&[RecordType::A, RecordType::Aaaa]);
        heads.extend(entry.edits(EntryEdit::of_head(head)));

        let named = NamedRecord { options: vec![TYPE.to_owned()], ..NamedRecord::default() };
        edit.named.insert(entry.key(rtype), named);
    }
    if heads.is_empty() { Ok(()) } else { edit.apply(&FileEdit::ChangeEntries(heads)) }
}

/// Removes the address types that the requests leave out. A write-only provider keeps their
/// records.
pub(super) fn remove_types(
    edit: &mut PreparedEdit,
    requests: &[OptionRequest],
    kind: RemovalKind,
) -> Result<(), EditError> {
    let settings = edit.draft.settings_without_secrets()?;
    let entries = ConfigEntries::new(&settings);

    let mut dropped = Vec::new();
    for request in requests {
        let Some(types) = &request.types else { continue };
        for mut entry in address_entries(&entries, request)? {
            if kind == RemovalKind::KeepRecords {
                let left_out = ADDRESS_TYPES.into_iter().filter(|rtype| !types.contains(rtype));
                edit.kept_families.extend(left_out.map(|rtype| entry.key(rtype)));
            }

            entry.selected.retain(|record| !types.contains(&record.key().rtype));
            if !entry.selected.is_empty() {
                dropped.push(entry);
            }
        }
    }

    let is_write_only = |entry: &&ConfigEntry<'_>| edit.draft.is_write_only(&entry.record.account);
    let write_only = dropped.iter().filter(is_write_only).flat_map(|entry| &entry.selected);
    let undeletable: Vec<_> = write_only.map(|record| record.account_rrset_key()).collect();

    // Some providers delete a family that a request leaves out, so a kept one stays in the state.
    let is_deletion = kind == RemovalKind::DeleteRecords;
    let kind = if undeletable.is_empty() { kind } else { RemovalKind::KeepRecords };
    removal::remove_entries(edit, &dropped, kind)?;
    if is_deletion {
        edit.forgotten.extend(undeletable);
    }

    if kind == RemovalKind::KeepRecords {
        for entry in &dropped {
            let key = entry.selected[0].account_rrset_key();
            if edit.kind == TaskKind::Add {
                edit.note(format!(
                    "{} is no longer updated, and the provider may delete it; to update both \
                     families, add the name with the type A+AAAA",
                    key.key
                ));
            }
            edit.note(if is_deletion {
                removal::manual_deletion_note(&key, &edit.draft)
            } else {
                kept_family_note(&key, &edit.draft, &settings)
            });
        }
    }
    removal::keep_shared_records(edit)
}

/// What happens to a family that the user keeps.
pub(super) fn kept_family_note(
    key: &AccountRrSetKey,
    draft: &ConfigDraft,
    settings: &Settings,
) -> String {
    let AccountRrSetKey { account, key: RrSetKey { name, rtype } } = key;
    let provider = draft.provider_name(account);
    let replaces_name = draft.is_write_only(account)
        && lookup::open(draft, account)
            .is_ok_and(|(adapter, _)| lookup::replaces_whole_names(adapter.as_ref()));

    let was_sent = || {
        let state = dynflare_round_setup::read_saved_state(settings).saved_state;
        !state.managed_values(key).is_empty()
    };

    if replaces_name && was_sent() {
        let stop = remove_step(name.as_str(), rtype.as_str(), "--delete-records", settings);
        format!(
            "updates of {name} repeat its last {rtype} record, because the provider may otherwise \
             delete it; before you or another client change that record, {stop}"
        )
    } else if replaces_name {
        format!("if {name} has an {rtype} record, the provider may delete it with the next update")
    } else {
        format!(
            "if {name} has an {rtype} record, it stays at {provider}, and some visitors get its \
             address"
        )
    }
}
