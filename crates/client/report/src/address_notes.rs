//! Notes about the addresses that visitors get for a name besides those that Dynflare updates.
//!
//! Dynflare cannot tell a dead address from a wanted one. A note is therefore no warning: it
//! changes no exit code, health or ping, and causes no notification and no output from cron. Only
//! the record of an ended app gets a warning as well ([`stranded`]).
//!
//! [`find`] creates the notes for all reports from the saved state, to which [`saving`] adds what
//! each check has seen. Its table is "Other addresses of a name" in `docs/reference/health.md`.

pub mod advice;
pub mod group;
mod jobs;
pub mod saving;
mod seen;
pub mod stranded;
#[cfg(test)]
mod tests;
pub mod text;

use crate::address_notes::advice::{DeletionMethod, RemovedRecords};
use crate::event::ExistingValues;
use crate::hostname_search::is_from_configuration_tab;
use crate::words;
use dynflare_config::following::SavedFollowers;
use dynflare_config::{Origin, RecordSettings, Settings};
use dynflare_core::Timestamp;
use dynflare_core::address::has_only_local_addresses;
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RrSetKey, contains_content};
use dynflare_core::saved_state::dns_finding::DnsFinding;
use dynflare_core::saved_state::{ReplacedAddress, SavedRrSetState, SavedState, SeenAddresses};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::record::RecordIdentity;
use dynflare_provider::ProviderEntry;
use dynflare_provider::push::OmittedFamily;
use dynflare_provider::update_url;
use itertools::Itertools as _;
pub use jobs::may_have_other_job;
use serde::{Deserialize, Serialize};
use std::cell::LazyCell;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Values of one record that Dynflare does not update.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddressNote {
    /// The record.
    #[serde(flatten)]
    pub record: RecordIdentity,
    /// Why they are not updated.
    pub kind: AddressNoteKind,
    /// The values. Empty if the reader may not see them.
    pub values: Vec<String>,
    /// What the text calls them, unless all are ordinary records of the type.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub term: Option<String>,
    /// Whether the provider's proxy hides them from visitors.
    pub proxied: bool,
    /// When Dynflare last wrote them, if it did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub written: Option<Timestamp>,
    /// The address of another machine from which Dynflare has taken a removed record over.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaced: Option<ReplacedAddress>,
    /// Whether a removed record still gets new addresses because of `update_unlisted`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub follows: bool,
    /// How to delete them, and how to keep them.
    pub hint: String,
    /// Whether the configuration still has another record of a removed record's name.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub name_configured: bool,
    /// What the page says about a removed record next to its button.
    #[serde(skip)]
    pub page_advice: String,
}

/// Why Dynflare does not update a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AddressNoteKind {
    /// Dynflare has written the record, and the configuration no longer has it.
    Removed,
    /// This machine has no address of the record's family.
    Skipped,
    /// The configuration only has the other family of the name.
    NotConfigured,
    /// It is next to the value that Dynflare updates. Also stands for the kinds of a newer daemon.
    #[serde(other)]
    Unmanaged,
}

/// What the provider or DNS has returned for [`keys_to_look_up`], as far as they have answered.
pub type LookedUpRecords = BTreeMap<AccountRrSetKey, ExistingValues>;

/// The notes, in the order of their names. `settings` is `None` if the configured records are
/// unknown. Only `doctor` has `looked_up` any records.
pub fn find(
    state: &SavedState,
    settings: Option<&Settings>,
    looked_up: &LookedUpRecords,
) -> Vec<AddressNote> {
    let configured = settings.map(|settings| ConfiguredKeys::new(settings, state));

    let mut notes = BTreeMap::new();
    for (key, seen) in state.seen_addresses() {
        if configured.as_ref().is_none_or(|configured| configured.is_updated(key)) {
            notes.insert(key.clone(), seen_note(key, seen));
        }
    }

    if let Some(configured) = &configured {
        for (key, record) in configured.missing_families() {
            if let Some(found) = looked_up.get(&key)
                && !is_lan_address_of_device(record, &found.values)
            {
                let note = configured.missing_family_note(&key, record, found);
                notes.insert(key, note);
            }
        }
        // If both apply to a record, this note is the more exact one.
        notes.extend(configured.removed_notes(looked_up));
    }

    let mut notes: Vec<AddressNote> = notes.into_values().collect();
    notes.retain(|note| !note.values.is_empty());
    notes.sort_by(|one, other| one.record.name.cmp(&other.record.name));
    notes
}

/// Whether a hostname's A record has these values on purpose. With `host_id`, the `updated` AAAA
/// record is that of another device, which the LAN reaches at its private IPv4 address.
pub fn is_lan_address_of_device(updated: &RecordSettings, values: &[String]) -> bool {
    updated.template.has_host_id() && has_only_local_addresses(values)
}

/// The records that may have other addresses, and that no check reads.
pub fn keys_to_look_up(state: &SavedState, settings: &Settings) -> BTreeSet<AccountRrSetKey> {
    let configured = ConfiguredKeys::new(settings, state);

    let mut keys: BTreeSet<_> = configured.missing_families().map(|(key, _)| key).collect();
    keys.extend(configured.removed_records().map(|(key, _)| key.clone()));
    keys
}

/// The note about the provider's entries for a record that the configuration does not have.
pub fn of_provider_entries(
    key: &AccountRrSetKey,
    entries: &[ProviderEntry],
    cleaner: &Cleaner,
) -> Option<AddressNote> {
    let seen = seen::of_entries(entries, cleaner)?;
    Some(AddressNote { kind: AddressNoteKind::NotConfigured, ..seen_note(key, &seen) })
}

fn seen_note(key: &AccountRrSetKey, seen: &SeenAddresses) -> AddressNote {
    AddressNote {
        record: key.into(),
        kind: if seen.is_skipped { AddressNoteKind::Skipped } else { AddressNoteKind::Unmanaged },
        values: seen.values.clone(),
        term: seen.term.clone(),
        proxied: seen.is_proxied,
        written: None,
        replaced: None,
        follows: false,
        hint: seen.hint.clone(),
        name_configured: false,
        page_advice: String::new(),
    }
}

/// The saved values are only a memory, so those that a lookup has not found are left out.
fn remaining_values(
    key: &AccountRrSetKey,
    entry: &SavedRrSetState,
    looked_up: &LookedUpRecords,
) -> Vec<String> {
    let mut values = entry.published.clone();
    if let Some(found) = looked_up.get(key) {
        values.retain(|value| contains_content(key.key.rtype, &found.values, value));
    }
    values
}

/// The record of the other family of the same name. `None` for other types than A and AAAA.
fn other_family(key: &AccountRrSetKey) -> Option<AccountRrSetKey> {
    let mut other = key.clone();
    other.key.rtype = key.key.rtype.family()?.other().into();
    Some(other)
}

/// Compares a configuration with the saved state.
struct ConfiguredKeys<'a> {
    settings: &'a Settings,
    state: &'a SavedState,
    /// All records, without their accounts: an account may have been renamed.
    listed: BTreeSet<&'a RrSetKey>,
    /// Those that are not paused, with their accounts. An unknown account is empty.
    updated: BTreeMap<(&'a str, &'a RrSetKey), &'a RecordSettings>,
    /// The names of apps, including those that have stopped.
    app_names: BTreeSet<DomainName>,
    /// The accounts with which a command can delete records.
    accounts: BTreeSet<&'a str>,
}

impl<'a> ConfiguredKeys<'a> {
    fn new(settings: &'a Settings, state: &'a SavedState) -> Self {
        let mut app_names = BTreeSet::new();
        if settings.discovery.is_some() {
            app_names.extend(state.apps.requests(Duration::MAX).into_keys());
            for record in settings.all_records().filter(|record| record.app.is_none()) {
                app_names.remove(record.name());
            }
        }

        let mut accounts: BTreeSet<&str> = settings.accounts.keys().map(String::as_str).collect();
        accounts.extend(settings.all_records().map(|record| record.account.as_str()));
        accounts.extend(settings.unused_accounts.iter().map(|account| account.value.as_str()));

        let updated =
            settings.records.iter().map(|record| ((record.account.as_str(), record.key()), record));
        Self {
            settings,
            state,
            listed: settings.all_records().map(RecordSettings::key).collect(),
            updated: updated.collect(),
            app_names,
            accounts,
        }
    }

    fn is_updated(&self, AccountRrSetKey { account, key }: &AccountRrSetKey) -> bool {
        // Only a run knows the records of apps.
        let is_unlisted_app = !self.listed.contains(key) && self.app_names.contains(&key.name);

        self.updated.contains_key(&(account, key))
            || self.updated.contains_key(&("", key))
            || is_unlisted_app
    }

    /// Whether a command has only named some records, and other commands may update the others.
    fn has_arguments(&self) -> bool {
        matches!(self.settings.records_origin, Origin::Argument(_))
            && !is_from_configuration_tab(self.settings)
    }

    /// Whether neither the configuration, nor another job, nor a choice of the user covers a
    /// record.
    fn is_unclaimed(&self, key: &AccountRrSetKey) -> bool {
        let is_listed = self.listed.contains(&key.key) || self.app_names.contains(&key.key.name);
        (!is_listed || self.is_at_dropped_account(key))
            && !self.state.is_kept(key)
            && !self.is_of_other_job(key)
    }

    /// Whether an app still has this name, but `domains` no longer has this account for it.
    fn is_at_dropped_account(&self, AccountRrSetKey { account, key }: &AccountRrSetKey) -> bool {
        let Some(discovery) = &self.settings.discovery else { return false };
        let is_known = self.accounts.contains(account.as_str());
        self.app_names.contains(&key.name)
            && discovery.has_dropped_account(account, is_known, &key.name)
    }

    fn is_of_other_job(&self, key: &AccountRrSetKey) -> bool {
        self.state.job(key).is_some_and(|job| jobs::is_other(job, self.settings))
    }

    /// Whether this job has its records in variables, and another one may do the same, because the
    /// state has further records.
    fn may_have_similar_job(&self) -> bool {
        let is_further_record = |(key, entry): (&AccountRrSetKey, &SavedRrSetState)| {
            !entry.published.is_empty()
                && !self.listed.contains(&key.key)
                && !self.app_names.contains(&key.key.name)
                && !self.is_of_other_job(key)
        };
        matches!(self.settings.records_origin, Origin::Variable(_))
            && self.state.entries().any(is_further_record)
    }

    /// The records that Dynflare has written, and that are neither configured nor kept.
    fn removed_records(&self) -> impl Iterator<Item = (&'a AccountRrSetKey, &'a SavedRrSetState)> {
        let entries = self.state.entries().chain(self.state.dropped_records());
        let unlisted = entries.filter(|(key, entry)| {
            let was_written = entry.written.is_some() && !entry.published.is_empty();
            let is_unlisted = !self.listed.contains(&key.key) || self.is_at_dropped_account(key);
            was_written && !self.has_arguments() && is_unlisted
        });

        // The state also has the values from before an account was renamed.
        let newest_first = unlisted.sorted_by_key(|(_, entry)| Reverse(entry.written));
        let identity =
            |(key, _): &(&'a AccountRrSetKey, _)| (&key.key, self.is_at_dropped_account(key));
        newest_first.unique_by(identity).filter(|(key, _)| self.is_unclaimed(key))
    }

    /// The address records that the configuration leaves out, each with that of the other family.
    fn missing_families(&self) -> impl Iterator<Item = (AccountRrSetKey, &'a RecordSettings)> {
        self.settings.records.iter().filter_map(|record| {
            let key = other_family(&record.account_rrset_key())?;
            let has_own_command = self.has_arguments() && self.state.published(&key).is_some();
            (self.is_unclaimed(&key) && !has_own_command).then_some((key, record))
        })
    }

    /// The notes about these records. Both families of a name share one hint.
    fn removed_notes(&self, looked_up: &LookedUpRecords) -> Vec<(AccountRrSetKey, AddressNote)> {
        let followers = LazyCell::new(|| SavedFollowers::new(self.settings, self.state));
        let follows = |key: &AccountRrSetKey, entry: &SavedRrSetState| {
            followers.as_ref().is_some_and(|followers| followers.contains(key, entry))
        };
        let existing = self.removed_records().filter(|(key, entry)| {
            !remaining_values(key, entry, looked_up).is_empty()
                && !followers.as_ref().is_some_and(|followers| followers.needs_no_note(key, entry))
        });
        let groups = words::group(existing.map(|(key, entry)| {
            ((&key.account, &key.key.name, key.key.rtype.is_address()), (key, entry))
        }));
        let configured_names: BTreeSet<_> = self.listed.iter().map(|key| &key.name).collect();
        let stranded = self.settings.stranded_records(self.state);

        let mut notes = Vec::new();
        for ((_, name, _), records) in groups {
            let (first, first_entry) = records[0];
            let types = records.iter().map(|(key, _)| key.key.rtype.as_str());
            let removed = RemovedRecords {
                selector: group::selector(name.as_str(), types),
                stranded: stranded.get(name).map_or(&[], Vec::as_slice),
                follows: records.iter().all(|(key, entry)| follows(key, entry)),
                deletion: self.deletion_method(first, first_entry),
                may_have_other_job: records
                    .iter()
                    .any(|(key, _)| may_have_other_job(key, self.state, self.settings)),
            };

            for (key, entry) in records {
                let note = AddressNote {
                    record: key.into(),
                    kind: AddressNoteKind::Removed,
                    values: remaining_values(key, entry, looked_up),
                    term: None,
                    proxied: self.is_name_proxied(key),
                    // The state also has a time for a record that was correct from the start.
                    written: entry
                        .written
                        .filter(|_| entry.sent.is_some() || !entry.changes.is_empty()),
                    replaced: self.state.replaced_address(key),
                    follows: removed.follows,
                    hint: removed.hint(self.settings),
                    name_configured: configured_names.contains(name),
                    page_advice: removed.page_advice(self.settings),
                };
                notes.push((key.clone(), note));
            }
        }
        notes
    }

    fn deletion_method(&self, key: &AccountRrSetKey, entry: &SavedRrSetState) -> DeletionMethod {
        if self.state.is_dropped(key) {
            DeletionMethod::ByHand
        } else if entry.sent.is_some() {
            self.write_only_deletion(key)
        } else if self.accounts.contains(key.account.as_str()) {
            DeletionMethod::Command
        } else {
            DeletionMethod::ByHand
        }
    }

    /// At a write-only provider, the updates of the other family can bring a deleted record back.
    fn write_only_deletion(&self, key: &AccountRrSetKey) -> DeletionMethod {
        let Some(other) = other_family(key) else { return DeletionMethod::ByHand };
        let Some(staying) = self.updated.get(&(&other.account, &other.key)) else {
            return DeletionMethod::ByHand;
        };

        let provider = self.settings.provider_ids.get(&key.account);
        let omitted =
            provider.map_or(OmittedFamily::MayBeDeleted, |id| update_url::omitted_family(id));
        if omitted == OmittedFamily::Kept {
            return DeletionMethod::ByHand;
        }

        let is_hidden =
            matches!(self.state.dns_state(&other).finding(), Some(DnsFinding::Unknown { .. }));

        if omitted.gives_wrong_address(key.key.rtype) {
            DeletionMethod::Impossible
        } else if is_hidden || !staying.is_compared_with_dns {
            DeletionMethod::ByHandUnnoticed
        } else {
            DeletionMethod::ByHand
        }
    }

    fn missing_family_note(
        &self,
        key: &AccountRrSetKey,
        configured: &RecordSettings,
        found: &ExistingValues,
    ) -> AddressNote {
        AddressNote {
            record: key.into(),
            kind: AddressNoteKind::NotConfigured,
            values: found.values.clone(),
            term: None,
            proxied: found.is_proxied || self.is_name_proxied(key),
            written: None,
            replaced: None,
            follows: false,
            hint: advice::for_missing_family(configured, self.settings),
            name_configured: false,
            page_advice: String::new(),
        }
    }

    /// One proxied record hides both families.
    fn is_name_proxied(&self, key: &AccountRrSetKey) -> bool {
        let is_proxied = |key: &_| self.state.details(key).is_some_and(|details| details.proxied);
        is_proxied(key) || other_family(key).is_some_and(|other| is_proxied(&other))
    }
}
