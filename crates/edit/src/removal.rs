//! Removes names, and accounts without names.

use super::EditError;
use super::accounts::may_share_records;
use super::deletion::DeletionRequest;
use super::draft::ConfigDraft;
use super::entries::{ConfigEntries, ConfigEntry, list_names, require_names};
use super::entry_parts::EntryEdit;
use super::file_edit::FileEdit;
use super::lookup::{self, RecordPlace};
use super::prepared::PreparedEdit;
use super::summary::TaskSummary;
use dynflare_command::status;
use dynflare_config::{RecordSelector, SecretsToRead, Settings, round_setup};
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_net::suggest::quoted_list;
use dynflare_report::history_event::RecordIdentity;
use itertools::Itertools as _;
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

/// Whether the DNS records of a removed name are deleted, too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RemovalKind {
    DeleteRecords,
    KeepRecords,
}

/// Removes names and accounts. A name need not be in the file: an earlier run may have left its records.
pub fn remove(draft: ConfigDraft, words: &[String], kind: RemovalKind) -> Result<PreparedEdit, EditError> {
    require_names(words, "remove")?;
    let mut edit = PreparedEdit::new(draft);
    let settings = edit.draft.settings(SecretsToRead::None)?;
    let entries = ConfigEntries::new(&settings);
    let earlier = LazyCell::new(|| earlier_records(&settings));

    let (mut found, mut leftovers, mut accounts, mut labels) =
        (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for word in words {
        let selector = RecordSelector::parse(word);
        let configured = entries.find(&selector);
        if !configured.is_empty() {
            labels.extend(configured.iter().map(label));
            found.extend(configured);
        } else if edit.draft.file.get(&["providers", word]).is_some() {
            accounts.push(word.clone());
        } else {
            let known = earlier.get(&selector.name).into_iter().flatten();
            let known =
                known.filter(|key| selector.matches(&RecordIdentity::from(*key))).cloned().collect_vec();
            if known.is_empty() || entries.is_requested_by_service(&selector.name) {
                return Err(entries.missing_error(word, "remove"));
            }
            labels.push(word.clone());
            leftovers.extend(known);
        }
    }

    remove_leftovers(&mut edit, &leftovers, kind)?;
    remove_entries(&mut edit, &found, kind)?;
    keep_shared_records(&mut edit)?;

    if !labels.is_empty() {
        edit.summary = TaskSummary::of_names("removed", list_names(&labels));
    }
    forget_accounts(&mut edit, &accounts)?;
    Ok(edit)
}

/// The name in messages, with the type if the entry keeps its other one.
fn label(entry: &ConfigEntry<'_>) -> String {
    if entry.is_partly_selected() {
        format!("{} {}", entry.label, entry.selected[0].key().rtype)
    } else {
        entry.label.clone()
    }
}

/// The records that earlier runs have updated or tried to update, by name.
fn earlier_records(settings: &Settings) -> BTreeMap<String, BTreeSet<AccountRrSetKey>> {
    let parse = |RecordIdentity { account, name, rtype }| {
        Some(AccountRrSetKey {
            account,
            key: RrSetKey { name: DomainName::parse(&name).ok()?, rtype: rtype.parse().ok()? },
        })
    };
    let shown =
        settings.state_dir.value.iter().flat_map(|folder| status::of_last_run(folder, settings).records);
    let state = round_setup::read_saved_state(settings).saved_state;
    let with_values =
        state.entries().map(|(key, _)| key.clone()).filter(|key| !state.managed_values(key).is_empty());

    let mut by_name: BTreeMap<String, BTreeSet<AccountRrSetKey>> = BTreeMap::new();
    for key in shown.filter_map(|status| parse(status.record)).chain(with_values) {
        by_name.entry(key.key.name.to_string()).or_default().insert(key);
    }
    by_name
}

fn remove_leftovers(
    edit: &mut PreparedEdit,
    keys: &[AccountRrSetKey],
    kind: RemovalKind,
) -> Result<(), EditError> {
    edit.removed.extend(keys.iter().cloned());
    if kind == RemovalKind::KeepRecords {
        note_kept_records(edit, &keys.iter().map(|key| key.key.name.to_string()).collect_vec());
        return Ok(());
    }

    for (account, keys) in keys.iter().into_group_map_by(|key| &key.account) {
        let (adapter, settings) = lookup::open(&edit.draft, account)?;
        let siblings = settings.all_records().filter(|record| record.account == *account);
        let zones = siblings.filter_map(|record| record.zone.clone()).unique().collect_vec();

        let place = |key: &AccountRrSetKey| RecordPlace {
            key: key.clone(),
            zone: key.key.name.longest_zone(&zones).cloned(),
            zone_id: None,
            adapter: adapter.clone(),
        };
        let places = keys.into_iter().map(place).collect_vec();
        edit.deletion.get_or_insert_with(|| DeletionRequest::new(settings)).places.extend(places);
    }
    Ok(())
}

/// Removes the selected records of these entries. An entry with another type stays.
pub(super) fn remove_entries(
    edit: &mut PreparedEdit,
    entries: &[ConfigEntry<'_>],
    kind: RemovalKind,
) -> Result<(), EditError> {
    if entries.is_empty() {
        return Ok(());
    }
    let keys: BTreeSet<_> =
        entries.iter().flat_map(|entry| &entry.selected).map(|record| record.account_rrset_key()).collect();

    if kind == RemovalKind::DeleteRecords {
        let accounts: BTreeSet<&str> = keys.iter().map(|key| key.account.as_str()).collect();
        let settings = edit.draft.settings_for(|account| accounts.contains(account))?;
        let records = settings.all_records().filter(|record| keys.contains(&record.account_rrset_key()));
        let mut places = lookup::places(records, &settings, &edit.draft.adapters);
        places.extend(edit.deletion.take().into_iter().flat_map(|earlier| earlier.places));
        edit.deletion = Some(DeletionRequest { places, ..DeletionRequest::new(settings) });
    } else {
        note_kept_records(edit, &entries.iter().map(label).collect_vec());
    }

    let mut texts = BTreeSet::new();
    let mut edits = BTreeMap::new();
    for entry in entries {
        let AccountRrSetKey { account, key } = entry.record.account_rrset_key();
        let stays = |rtype: &RecordType| {
            !keys.contains(&AccountRrSetKey {
                account: account.clone(),
                key: RrSetKey { rtype: *rtype, ..key.clone() },
            })
        };
        let staying = entry.types.iter().copied().filter(stays).collect_vec();

        if staying.is_empty() {
            texts.extend(entry.texts());
            continue;
        }

        let mut changed = EntryEdit::of_head(entry.head_with_types(&staying));
        if staying == [RecordType::A] && entry.record.option_keys().contains("host_id") {
            changed.options = [("host_id", ""), ("prefix_len", "")].into_iter().collect();
            edit.note(format!(
                "removed `host_id` from {}, because only an AAAA record can have it",
                entry.label
            ));
        }
        edits.extend(entry.edits(changed));
    }

    edit.apply(&FileEdit::RemoveRecords(texts))?;
    edit.apply(&FileEdit::ChangeEntries(edits))?;
    edit.removed.extend(keys);
    edit.draft.settings(SecretsToRead::None).map(drop)
}

/// Takes the records out of the deletion that a remaining entry may reach through another account.
pub(super) fn keep_shared_records(edit: &mut PreparedEdit) -> Result<(), EditError> {
    let settings = edit.draft.settings(SecretsToRead::None)?;
    let remaining = settings.all_records().into_group_map_by(|record| record.key());
    let Some(deletion) = &mut edit.deletion else { return Ok(()) };

    let is_shared = |place: &mut RecordPlace| {
        let mut others = remaining.get(&place.key.key).into_iter().flatten();
        others.any(|other| may_share_records(&edit.draft, &other.account, &place.key.account))
    };
    let shared =
        deletion.places.extract_if(.., is_shared).map(|place| place.key.key.name.to_string()).collect_vec();

    if !shared.is_empty() {
        edit.note(format!("the DNS records of {} were not deleted, because another account at the same provider updates them", list_names(&shared)));
    }
    Ok(())
}

fn note_kept_records(edit: &mut PreparedEdit, names: &[String]) {
    if !names.is_empty() {
        edit.note(format!("the DNS records of {} keep their last address", list_names(names)));
    }
}

/// The accounts in the file that nothing uses.
pub fn unused_accounts(draft: &ConfigDraft) -> Result<Vec<String>, EditError> {
    let settings = draft.settings(SecretsToRead::None)?;
    let names = settings.unused_accounts.iter().map(|account| account.value.clone());
    Ok(names.filter(|name| draft.file.get(&["providers", name]).is_some()).collect())
}

/// The accounts that have lost their last name in this change.
pub fn emptied_accounts(edit: &PreparedEdit) -> Result<Vec<String>, EditError> {
    let mut accounts = unused_accounts(&edit.draft)?;
    accounts.retain(|account| edit.removed.iter().any(|key| key.account == *account));
    Ok(accounts)
}

/// Removes accounts, which must be unused.
pub fn forget_accounts(edit: &mut PreparedEdit, accounts: &[String]) -> Result<(), EditError> {
    if accounts.is_empty() {
        return Ok(());
    }

    let unused = unused_accounts(&edit.draft)?;
    for account in accounts {
        if !unused.contains(account) {
            let settings = edit.draft.settings(SecretsToRead::None)?;
            let records = settings.all_records().filter(|record| record.account == *account);
            let names = records.map(|record| record.key().name.to_string()).collect_vec();
            let users =
                if names.is_empty() { "`[discovery]` or `[serve]`".to_owned() } else { list_names(&names) };
            let head = format!("cannot remove the account `{account}`");
            return Err(EditError::usage(
                &head,
                &format!("it is used for {users}"),
                Some("remove these names first"),
            ));
        }
        edit.apply(&FileEdit::RemoveAccount(account.clone()))?;
    }

    let forgotten = format!("removed the account {}", quoted_list(accounts.iter().map(String::as_str)));
    edit.summary.add_step(forgotten);
    edit.draft.settings(SecretsToRead::None).map(drop)
}
