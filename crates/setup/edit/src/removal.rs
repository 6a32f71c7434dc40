//! Removes names, and accounts without names.

use crate::accounts::may_share_records;
use crate::deletion::DeletionRequest;
use crate::draft::ConfigDraft;
use crate::entries::{ConfigEntries, ConfigEntry, entry_texts, list_names, require_names};
use crate::file_edit::FileEdit;
use crate::lookup::{self, RecordPlace};
use crate::prepared::PreparedEdit;
use crate::summary::TaskSummary;
use crate::{EditError, follow_setting};
use dynflare_cli_common::status;
use dynflare_config::{RecordSelector, RecordSettings, Settings};
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RrSetKey};
use dynflare_messages::record::RecordIdentity;
use dynflare_net::text::suggest::quoted_list;
use dynflare_provider::registry::AdapterKind;
use dynflare_report::address_notes::may_have_other_job;
use dynflare_report::address_notes::text::describe_takeover;
use dynflare_report::words::group;
use dynflare_round_setup as round_setup;
use itertools::Itertools as _;
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet, HashMap};

/// Whether the DNS records of a removed name are deleted, too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RemovalKind {
    /// The values that Dynflare manages are deleted at the provider.
    DeleteRecords,
    /// The records keep their last address.
    KeepRecords,
}

/// What the user's words refer to.
#[derive(Default)]
struct Selection<'s> {
    entries: Vec<ConfigEntry<'s>>,
    /// The records of earlier runs that the file no longer has.
    leftovers: Vec<AccountRrSetKey>,
    accounts: Vec<String>,
    /// The names of the entries in messages.
    labels: Vec<String>,
    /// The same for the leftovers.
    leftover_labels: Vec<String>,
}

/// Removes names and accounts. A name need not be in the file: an earlier run may have left its
/// records.
pub fn remove(
    draft: ConfigDraft,
    words: &[String],
    kind: RemovalKind,
) -> Result<PreparedEdit, EditError> {
    require_names(words, "remove")?;
    let mut edit = PreparedEdit::new(draft);
    let settings = edit.draft.settings_without_secrets()?;
    let selection = select(words, &edit.draft, &settings)?;

    remove_leftovers(&mut edit, &selection.leftovers, kind)?;
    note_leftovers(&mut edit, &selection, kind, &settings);
    remove_entries(&mut edit, &selection.entries, kind)?;
    if kind == RemovalKind::KeepRecords && !selection.labels.is_empty() {
        let names = list_names(&selection.labels);
        edit.note(format!("any DNS records of {names} keep their last IP address"));
    }
    keep_shared_records(&mut edit)?;
    note_takeovers(&mut edit, &settings);

    if !selection.labels.is_empty() {
        edit.summary = TaskSummary::of_names("removed", list_names(&selection.labels));
    } else if !selection.leftover_labels.is_empty() {
        edit.summary = TaskSummary::of_names("forgot", list_names(&selection.leftover_labels));
    }
    forget_accounts(&mut edit, &selection.accounts)?;
    follow_setting::note_end(&mut edit, &settings)?;
    Ok(edit)
}

/// Looks for each word among the entries, the accounts and the records of earlier runs, in this
/// order.
fn select<'s>(
    words: &[String],
    draft: &ConfigDraft,
    settings: &'s Settings,
) -> Result<Selection<'s>, EditError> {
    let entries = ConfigEntries::new(settings);
    let earlier = LazyCell::new(|| earlier_records(settings));

    let mut selection = Selection::default();
    for word in words {
        let selector = RecordSelector::parse(word);
        let configured = entries.find(&selector);

        if !configured.is_empty() {
            selection
                .labels
                .extend(configured.iter().map(|entry| label(entry, &selector, &entries)));
            selection.entries.extend(configured);
        } else if draft.has_account_table(word) {
            selection.accounts.push(word.clone());
        } else {
            let mut known = earlier.get(&selector.name).cloned().unwrap_or_default();
            known.retain(|key| selector.matches(&RecordIdentity::from(key)));
            if let Some(discovery) = &settings.discovery
                && entries.is_requested_by_app(&selector.name)
            {
                known
                    .retain(|key| discovery.has_dropped_account(&key.account, true, &key.key.name));
            }
            if known.is_empty() {
                return Err(entries.removal_error(word));
            }
            selection.leftover_labels.push(word.clone());
            selection.leftovers.extend(known);
        }
    }
    Ok(selection)
}

/// The name in messages, with the selected types if it has others, too.
fn label(
    entry: &ConfigEntry<'_>,
    selector: &RecordSelector,
    entries: &ConfigEntries<'_>,
) -> String {
    let whole_name = entries.find(&RecordSelector { types: Vec::new(), ..selector.clone() });
    let mut records = whole_name.iter().flat_map(|entry| &entry.selected);
    if records.all(|record| selector.selects(record)) {
        return entry.label.clone();
    }

    let types = entry.selected.iter().map(|record| record.key().rtype).join("+");
    format!("{} {types}", entry.label)
}

/// The records that earlier runs have updated or tried to update, by name.
fn earlier_records(settings: &Settings) -> HashMap<String, Vec<AccountRrSetKey>> {
    let state = round_setup::read_saved_state(settings).saved_state;

    let mut keys = BTreeSet::new();
    if let Some(folder) = &settings.state_dir.value {
        for status in status::of_last_run(folder, settings).records {
            keys.extend(parse_key(status.record));
        }
    }
    for (key, entry) in state.entries() {
        // The state forgets a sent address once the user has deleted its record.
        let was_sent = entry.sent.is_some() && entry.written.is_some();
        if was_sent || !state.managed_values(key).is_empty() {
            keys.insert(key.clone());
        }
    }

    keys.extend(state.dropped_records().map(|(key, _)| key.clone()));

    keys.into_iter().into_group_map_by(|key| key.key.name.to_string())
}

fn parse_key(record: RecordIdentity) -> Option<AccountRrSetKey> {
    let name = DomainName::parse(&record.name).ok()?;
    let rtype = record.rtype.parse().ok()?;
    Some(AccountRrSetKey { account: record.account, key: RrSetKey { name, rtype } })
}

fn remove_leftovers(
    edit: &mut PreparedEdit,
    keys: &[AccountRrSetKey],
    kind: RemovalKind,
) -> Result<(), EditError> {
    edit.removed.extend(keys.iter().cloned());
    if kind == RemovalKind::KeepRecords {
        return Ok(());
    }

    for (account, keys) in keys.iter().into_group_map_by(|key| &key.account) {
        let (adapter, settings) = lookup::open(&edit.draft, account)?;
        let siblings = settings.all_records().filter(|record| record.account == *account);
        let zones = siblings.filter_map(|record| record.zone.clone()).unique().collect_vec();
        let is_compared_with_dns = settings.general.confirm.value;

        let deletion = edit.deletion.get_or_insert_with(|| DeletionRequest::new(settings));
        for key in keys {
            let zone = key.key.name.longest_zone(&zones).cloned();
            deletion.places.push(RecordPlace {
                key: key.clone(),
                zone,
                zone_id: None,
                adapter: adapter.clone(),
                is_compared_with_dns,
            });
        }
    }
    Ok(())
}

/// Says that the task does not stop the updates of these names. The user may have meant another
/// configuration with the same state.
fn note_leftovers(
    edit: &mut PreparedEdit,
    selection: &Selection<'_>,
    kind: RemovalKind,
    settings: &Settings,
) {
    let labels = selection.leftover_labels.as_slice();
    let (verb, pronoun) = match labels {
        [] => return,
        [_] => ("was", "it"),
        _ => ("were", "them"),
    };
    let place = match edit.draft.file_with_records() {
        Some(path) if edit.draft.is_new() => format!(" ({} does not exist)", path.display()),
        Some(path) if !edit.draft.is_for_browser => format!(" ({})", path.display()),
        Some(_) | None => String::new(),
    };

    let mut clauses =
        vec![format!("{} {verb} not in this configuration{place}", list_names(labels))];
    if kind == RemovalKind::KeepRecords {
        clauses.push("the DNS records stay".to_owned());
    }

    let state = round_setup::read_saved_state(settings).saved_state;
    let mut written = selection.leftovers.iter().filter(|key| state.published(key).is_some());
    if written.any(|key| may_have_other_job(key, &state, settings)) {
        clauses.push(format!("another Dynflare job may still update {pronoun}"));
    }
    edit.note(clauses.join("; "));
}

/// Names the addresses that the removed records had before Dynflare took them over. The user may be
/// undoing a typing mistake.
fn note_takeovers(edit: &mut PreparedEdit, settings: &Settings) {
    let state = round_setup::read_saved_state(settings).saved_state;
    let with_address =
        |key: &AccountRrSetKey| Some((key.key.name.to_string(), state.replaced_address(key)?));

    for (name, replaced) in group(edit.removed.iter().filter_map(with_address)) {
        if let Some(text) = describe_takeover(&name, &replaced) {
            edit.note(text);
        }
    }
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
    let keys: BTreeSet<_> = entries
        .iter()
        .flat_map(|entry| &entry.selected)
        .map(|record| record.account_rrset_key())
        .collect();

    if kind == RemovalKind::DeleteRecords {
        request_deletion(edit, &keys)?;
    }

    let mut texts = BTreeSet::new();
    let mut edits = BTreeMap::new();
    for entry in entries {
        let mut staying = entry.types.clone();
        staying.retain(|rtype| !keys.contains(&entry.key(*rtype)));
        if staying.is_empty() {
            texts.extend(entry_texts(entry.record));
            continue;
        }

        let changed = entry.change_to_types(&staying);
        if !changed.options.is_empty() {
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
    edit.draft.check_valid()
}

/// Adds records to the deletion. The draft must still contain them.
fn request_deletion(
    edit: &mut PreparedEdit,
    keys: &BTreeSet<AccountRrSetKey>,
) -> Result<(), EditError> {
    let accounts: BTreeSet<&str> = keys.iter().map(|key| key.account.as_str()).collect();
    let settings = edit.draft.settings_for(|account| accounts.contains(account))?;
    let records =
        settings.all_records().filter(|record| keys.contains(&record.account_rrset_key()));

    let mut places = lookup::places(records, &settings, &edit.draft.adapters);
    if let Some(earlier) = edit.deletion.take() {
        places.extend(earlier.places);
    }
    edit.deletion = Some(DeletionRequest { places, ..DeletionRequest::new(settings) });
    Ok(())
}

/// Takes the records out of the deletion that a remaining entry may reach through another account.
pub(super) fn keep_shared_records(edit: &mut PreparedEdit) -> Result<(), EditError> {
    let settings = edit.draft.settings_without_secrets()?;
    let remaining = settings.all_records().into_group_map_by(|record| record.key());
    let Some(deletion) = &mut edit.deletion else { return Ok(()) };

    let is_shared = |place: &mut RecordPlace| {
        let mut others = remaining.get(&place.key.key).into_iter().flatten();
        others.any(|other| may_share_records(&edit.draft, &other.account, &place.key.account))
    };
    let shared =
        deletion.places.extract_if(.., is_shared).map(|place| place.key.key.name).collect_vec();

    if !shared.is_empty() {
        let reason = "another account at the same provider updates them";
        edit.note(format!(
            "the DNS records of {} were not deleted, because {reason}",
            list_names(&shared)
        ));
    }
    Ok(())
}

/// What the user must know if a wildcard would answer for these hostnames without their records.
/// They often remove such a hostname because they think that the wildcard takes care of it.
pub fn effect_of_keeping<'n>(names: impl IntoIterator<Item = &'n DomainName>) -> String {
    format!(
        "If you keep the DNS records of {}, they override the wildcard, and will still lead to \
         your old IP address after it changes.",
        list_names(names)
    )
}

/// The provider of a removed record that the user can only delete by hand, if there is one.
pub fn write_only_provider(edit: &PreparedEdit) -> Option<&'static str> {
    let accounts = edit.removed.iter().map(|key| &key.account).dedup();
    let mut providers = accounts.filter_map(|account| edit.draft.provider_of(account));
    providers.find(|info| info.adapter == AdapterKind::Push).map(|info| info.name)
}

/// The accounts in the file that nothing uses.
pub fn unused_accounts(draft: &ConfigDraft) -> Result<Vec<String>, EditError> {
    let settings = draft.settings_without_secrets()?;
    let names = settings.unused_accounts.iter().map(|account| account.value.clone());
    Ok(names.filter(|name| draft.has_account_table(name)).collect())
}

/// The accounts that have lost their last name in this change.
pub fn emptied_accounts(edit: &PreparedEdit) -> Result<Vec<String>, EditError> {
    let mut accounts = unused_accounts(&edit.draft)?;
    accounts.retain(|account| edit.removed.iter().any(|key| key.account == *account));
    Ok(accounts)
}

fn used_account_error(account: &str, settings: &Settings) -> EditError {
    let records = settings.all_records().filter(|record| record.account == account);
    let names = records.map(RecordSettings::name).collect_vec();
    let users =
        if names.is_empty() { "`[discovery]` or `[serve]`".to_owned() } else { list_names(names) };

    let head = format!("cannot remove the account `{account}`");
    EditError::usage(
        &head,
        &format!("it is used for {users}"),
        Some("remove these hostnames first"),
    )
}

/// Removes accounts, which must be unused.
pub fn forget_accounts(edit: &mut PreparedEdit, accounts: &[String]) -> Result<(), EditError> {
    if accounts.is_empty() {
        return Ok(());
    }

    let unused = unused_accounts(&edit.draft)?;
    for account in accounts {
        if !unused.contains(account) {
            let settings = edit.draft.settings_without_secrets()?;
            return Err(used_account_error(account, &settings));
        }
        edit.apply(&FileEdit::RemoveAccount(account.clone()))?;
    }

    let forgotten =
        format!("removed the account {}", quoted_list(accounts.iter().map(String::as_str)));
    edit.summary.add_step(forgotten);
    edit.draft.check_valid()
}
