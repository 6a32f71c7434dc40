//! Writes a [decision](crate::add::decision) into the draft.

use crate::EditError;
use crate::add::decision::{AddDecision, DecidedEntry, ProxyDecision};
use crate::add::notes;
use crate::entries::{ConfigEntries, ConfigEntry, list_names};
use crate::entry_parts::{EntryEdit, EntryHead, EntryOptions};
use crate::file_edit::FileEdit;
use crate::prepared::{NamedRecord, PreparedEdit};
use crate::unlisted_names::UnlistedName;
use dynflare_config::RecordSelector;
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RrSetKey};
use std::collections::{BTreeMap, BTreeSet};

/// `edit` has the entries as the search for their accounts has written them.
pub(super) fn apply(
    decision: &AddDecision<'_>,
    mut edit: PreparedEdit,
) -> Result<PreparedEdit, EditError> {
    change_typed_entries(&decision.entries, &mut edit)?;
    withdraw_ttl_offers(&decision.entries, &mut edit);
    add_further_entries(&decision.further, &mut edit)?;
    if decision.turns_following_on {
        edit.apply(&FileEdit::SetUpdateUnlisted(true))?;
        edit.summary.append(", and let future sites follow");
    }

    notes::add(decision, &mut edit)?;
    Ok(edit)
}

fn change_typed_entries(
    decided_entries: &[DecidedEntry<'_>],
    edit: &mut PreparedEdit,
) -> Result<(), EditError> {
    let settings = edit.draft.settings_without_secrets()?;
    let entries = ConfigEntries::new(&settings);

    let mut changes = BTreeMap::new();
    for decided in decided_entries {
        let hostname = decided.hostname;
        let selector = RecordSelector {
            account: Some(hostname.account.clone()),
            name: hostname.name.to_string(),
            types: hostname.planned_types(),
        };

        for entry in entries.find(&selector) {
            let mut named = take_named_record(&entry, edit);
            let options = proxy_options(decided.proxy, &named);
            named.note_options(&options);
            named.has_matching_wildcard = decided.has_matching_wildcard;
            named.has_automatic_types &= !decided.needs_written_types();

            // The task updates the decided types instead of the planned ones.
            edit.named.extend(decided.types.iter().map(|rtype| (entry.key(*rtype), named.clone())));

            let change = EntryEdit { head: new_head(decided, &entry), options };
            if change.head.is_some() || !change.options.is_empty() {
                changes.extend(entry.edits(change));
            }
        }
    }

    if changes.is_empty() { Ok(()) } else { edit.apply(&FileEdit::ChangeEntries(changes)) }
}

/// Removes the records of an entry from the task, and returns the facts that they all have.
fn take_named_record(entry: &ConfigEntry<'_>, edit: &mut PreparedEdit) -> NamedRecord {
    let mut named = NamedRecord::default();
    for rtype in &entry.types {
        named = edit.named.remove(&entry.key(*rtype)).unwrap_or(named);
    }
    named
}

/// The head with the decided types. It has the zone, which saves a request in each update check.
fn new_head(decided: &DecidedEntry<'_>, entry: &ConfigEntry<'_>) -> Option<EntryHead> {
    if !decided.needs_written_types() {
        return None;
    }

    Some(EntryHead::Complete {
        account: entry.record.account.clone(),
        zone: entry.record.zone.clone().or_else(|| decided.hostname.zone.clone()),
        types: decided.types.clone(),
        name: entry.record.name().clone(),
    })
}

/// The file keeps the answer, because an update check would otherwise refuse a direct record.
fn proxy_options(proxy: ProxyDecision, named: &NamedRecord) -> EntryOptions {
    let mut options = EntryOptions::default();
    if proxy != ProxyDecision::AsTyped {
        options.push("proxied", proxy == ProxyDecision::On);
    }
    // A proxied record has no TTL of its own. An empty value removes the one that we have chosen.
    if proxy == ProxyDecision::On && !named.has_option("ttl") {
        options.push("ttl", "");
    }
    options
}

/// Visitors of a proxied hostname never get its address, so its TTL does not delay a change.
fn withdraw_ttl_offers(decided_entries: &[DecidedEntry<'_>], edit: &mut PreparedEdit) {
    let proxied = decided_entries.iter().filter(|entry| entry.is_proxied());
    let names: BTreeSet<_> = proxied.map(|entry| entry.hostname.name.as_str()).collect();
    edit.long_ttls.retain(|long| !names.contains(long.selector.name.as_str()));
}

/// These entries get none of the typed options, so that their records stay as they are.
fn add_further_entries(names: &[&UnlistedName], edit: &mut PreparedEdit) -> Result<(), EditError> {
    if names.is_empty() {
        return Ok(());
    }

    for unlisted in names {
        for rtype in unlisted.types() {
            let key = RrSetKey { name: unlisted.name.clone(), rtype };
            let named =
                NamedRecord { is_new_entry: true, was_offered: true, ..NamedRecord::default() };
            edit.named.insert(AccountRrSetKey { account: unlisted.account.clone(), key }, named);
        }
        edit.apply(&FileEdit::AddEntry(unlisted.head(), unlisted.options()))?;
    }
    summarize_entries(edit)
}

/// Takes offered hostnames out of the change again, after the user has seen what they would reveal.
pub(crate) fn leave_out(
    names: &BTreeSet<DomainName>,
    edit: &mut PreparedEdit,
) -> Result<(), EditError> {
    let is_left_out = |key: &AccountRrSetKey, named: &mut NamedRecord| {
        named.was_offered && names.contains(&key.key.name)
    };
    let keys: BTreeSet<_> = edit.named.extract_if(.., is_left_out).map(|(key, _)| key).collect();

    let settings = edit.draft.settings_without_secrets()?;
    let records = settings.all_records().filter(|one| keys.contains(&one.account_rrset_key()));
    edit.apply(&FileEdit::RemoveRecords(records.map(|one| one.text.clone()).collect()))?;

    for note in names.iter().filter_map(|name| edit.notes_of_offer.get(name)) {
        edit.notes.retain(|other| other != note);
    }
    edit.note(format!(
        "left out {}, which would have made your IP address public",
        list_names(names)
    ));
    summarize_entries(edit)
}

fn summarize_entries(edit: &mut PreparedEdit) -> Result<(), EditError> {
    let added = edit.named.iter().filter(|(_, named)| named.is_new_entry);
    edit.summary.replace_names(list_names(added.map(|(key, _)| &key.key.name)));
    edit.draft.check_valid()
}
