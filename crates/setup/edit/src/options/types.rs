//! Changes a name between A, AAAA and both.

use crate::EditError;
use crate::dropped_families;
use crate::entries::{ConfigEntries, ConfigEntry, entry_texts};
use crate::entry_parts::EntryEdit;
use crate::file_edit::FileEdit;
use crate::name_answer::ADDRESS_TYPES;
use crate::options::receivers::require_one_account;
use crate::options::{OptionRequest, TYPE};
use crate::prepared::{NamedRecord, PreparedEdit};
use crate::removal::{self, RemovalKind};
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::SavedState;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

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
            Some("the command `add` adds one"),
        ));
    }
    Ok(found)
}

/// Gives an entry both types if its name lacks a requested one, or if the user asks for both and
/// they are not written yet.
pub(super) fn add_types(
    edit: &mut PreparedEdit,
    requests: &[OptionRequest],
) -> Result<(), EditError> {
    let settings = edit.draft.settings_without_secrets()?;
    let entries = ConfigEntries::new(&settings);
    let state = edit.saved_state()?;

    let mut heads = BTreeMap::new();
    for request in requests {
        let Some(types) = &request.types else { continue };
        let found = address_entries(&entries, request)?;
        let added = added_types(types, &found, &state);
        let entry = &found[0];
        let needs_written_types = entry.has_automatic_types() && types.len() > 1;
        if added.is_empty() && !needs_written_types {
            continue;
        }

        heads.extend(entry.edits(EntryEdit::of_head(entry.head_with_types(&ADDRESS_TYPES))));
        let named = NamedRecord { options: vec![TYPE.to_owned()], ..NamedRecord::default() };
        edit.named.extend(added.into_iter().map(|rtype| (entry.key(rtype), named.clone())));
    }
    if heads.is_empty() { Ok(()) } else { edit.apply(&FileEdit::ChangeEntries(heads)) }
}

/// The requested types that these entries may not have updated so far.
fn added_types(
    requested: &[RecordType],
    entries: &[ConfigEntry<'_>],
    state: &SavedState,
) -> Vec<RecordType> {
    let updates = |entry: &ConfigEntry<'_>, rtype| {
        if entry.has_automatic_types() && requested.len() > 1 {
            !state.managed_values(&entry.key(rtype)).is_empty()
        } else {
            entry.types.contains(&rtype)
        }
    };

    let mut added = requested.to_vec();
    added.retain(|rtype| !entries.iter().any(|entry| updates(entry, *rtype)));
    added
}

/// Replaces separate entries for A and AAAA with one for both. A separate AAAA entry fails while
/// the machine has no IPv6, whereas an `A+AAAA` entry skips it.
pub(super) fn join_types(
    edit: &mut PreparedEdit,
    requests: &[OptionRequest],
) -> Result<(), EditError> {
    let settings = edit.draft.settings_without_secrets()?;
    let entries = ConfigEntries::new(&settings);

    let mut heads = BTreeMap::new();
    let mut removed = BTreeSet::new();
    for request in requests {
        if request.types.as_deref() != Some(&ADDRESS_TYPES) {
            continue;
        }
        let mut found = address_entries(&entries, request)?;
        found.sort_by_key(|entry| entry.types != [RecordType::A]);
        let [ipv4, ipv6] = found.as_slice() else { continue };

        if !ipv4.record.can_join(ipv6.record) {
            edit.note(format!(
                "{} has separate entries for A and AAAA, so it needs both addresses; they stay \
                 separate, because their options differ",
                ipv4.label
            ));
            continue;
        }

        // The A entry is usually the first, and has the user's comment. It lacks `host_id`.
        let needs_ipv6_entry = ipv6.record.option_keys().contains("host_id")
            || (ipv4.record.zone.is_none() && ipv6.record.zone.is_some());
        let (kept, other) = if needs_ipv6_entry { (ipv6, ipv4) } else { (ipv4, ipv6) };
        heads.extend(kept.edits(EntryEdit::of_head(kept.head_with_types(&ADDRESS_TYPES))));
        removed.extend(entry_texts(other.record));
        edit.note(format!("the entries of {} for A and AAAA were joined", ipv4.label));
    }

    if heads.is_empty() {
        return Ok(());
    }
    edit.apply(&FileEdit::RemoveRecords(removed))?;
    edit.apply(&FileEdit::ChangeEntries(heads))?;
    edit.draft.check_valid()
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

    let mut left_out = BTreeSet::new();
    let mut dropped = Vec::new();
    for request in requests {
        let Some(types) = &request.types else { continue };
        for mut entry in address_entries(&entries, request)? {
            let other_types = ADDRESS_TYPES.into_iter().filter(|rtype| !types.contains(rtype));
            left_out.extend(other_types.map(|rtype| entry.key(rtype)));

            entry.selected.retain(|record| !types.contains(&record.key().rtype));
            if !entry.selected.is_empty() {
                dropped.push(entry);
            }
        }
    }

    let records = dropped.iter().flat_map(|entry| &entry.selected);
    let configured: BTreeSet<_> = records.map(|record| record.account_rrset_key()).collect();
    let can_delete = configured.iter().all(|key| !edit.draft.is_write_only(&key.account));
    let possible_kind = if can_delete { kind } else { RemovalKind::KeepRecords };

    removal::remove_entries(edit, &dropped, possible_kind)?;
    dropped_families::plan(edit, &left_out, &configured, kind)?;

    for key in &left_out {
        let stays = possible_kind == RemovalKind::KeepRecords && configured.contains(key);
        if stays || edit.forgotten.contains_key(key) {
            dropped_families::describe(edit, key, kind)?;
        }
    }
    if kind == RemovalKind::KeepRecords {
        edit.kept_families.extend(left_out);
    }
    removal::keep_shared_records(edit)
}
