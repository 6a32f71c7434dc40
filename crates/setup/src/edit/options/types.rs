//! Changes a name between A, AAAA and both.

use super::TYPE;
use super::receivers::require_one_account;
use crate::edit::EditError;
use crate::edit::entries::{ConfigEntries, ConfigEntry};
use crate::edit::file_edit::{FileEdit, provider_of};
use crate::edit::prepared::{NamedRecord, PreparedEdit};
use crate::edit::removal::{self, RemovalKind};
use dynflare_config::{RecordSelector, SecretsToRead};
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_core::record_notation::split_options;
use dynflare_provider::registry::AdapterKind;
use itertools::Itertools as _;
use std::collections::BTreeMap;

/// A request that selects the address records, whatever their types are now.
pub(super) fn without_types(request: &str, has_new_types: bool) -> String {
    let RecordSelector { account, name, .. } = RecordSelector::parse(request);
    let account = account.map(|account| format!("{account}:")).unwrap_or_default();
    if has_new_types {
        format!("{account}{name}:A+AAAA?{}", split_options(request).1)
    } else {
        request.to_owned()
    }
}

/// The address entries of a name in one account.
fn address_entries<'s>(
    entries: &ConfigEntries<'s>,
    request: &str,
) -> Result<Vec<ConfigEntry<'s>>, EditError> {
    let found = entries.find(&RecordSelector::parse(&without_types(request, true)));
    require_one_account(&found.iter().collect_vec(), TYPE)?;
    if found.is_empty() {
        let head = format!("cannot set `{TYPE}` for {}", split_options(request).0);
        return Err(EditError::usage(&head, "it has no A or AAAA record", Some("`dynflare add` adds one")));
    }
    Ok(found)
}

pub(super) fn add_types(
    edit: &mut PreparedEdit,
    requests: &[(&str, &[RecordType])],
) -> Result<(), EditError> {
    let settings = edit.draft.settings(SecretsToRead::None)?;
    let entries = ConfigEntries::new(&settings);

    let mut heads = BTreeMap::new();
    for (request, types) in requests {
        let found = address_entries(&entries, request)?;
        let Some(rtype) = types.iter().find(|rtype| found.iter().all(|entry| !entry.types.contains(rtype)))
        else {
            continue;
        };

        let (entry, record) = (&found[0], found[0].record);
        heads.extend(
            entry.texts().map(|text| (text, entry.head_with_types(&[RecordType::A, RecordType::Aaaa]))),
        );
        let key = RrSetKey { name: record.key().name.clone(), rtype: *rtype };
        let named = NamedRecord { options: vec![TYPE.to_owned()], keeps_values: false };
        edit.named.insert(AccountRrSetKey { account: record.account.clone(), key }, named);
    }
    if heads.is_empty() { Ok(()) } else { edit.apply(&FileEdit::SetHeads(heads)) }
}

pub(super) fn remove_types(
    edit: &mut PreparedEdit,
    requests: &[(&str, &[RecordType])],
    kind: RemovalKind,
) -> Result<(), EditError> {
    let settings = edit.draft.settings(SecretsToRead::None)?;
    let entries = ConfigEntries::new(&settings);

    let mut dropped = Vec::new();
    for (request, types) in requests {
        for mut entry in address_entries(&entries, request)? {
            entry.selected.retain(|record| !types.contains(&record.key().rtype));
            dropped.extend((!entry.selected.is_empty()).then_some(entry));
        }
    }

    let is_write_only = |entry: &ConfigEntry<'_>| {
        provider_of(&edit.draft.file, &entry.record.account)
            .is_some_and(|info| info.adapter == AdapterKind::Push)
    };
    let kind = if dropped.iter().any(is_write_only) { RemovalKind::KeepRecords } else { kind };
    removal::remove_entries(edit, &dropped, kind)?;
    removal::keep_shared_records(edit)
}
