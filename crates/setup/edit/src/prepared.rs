//! A change that is ready to be made. [`round`] updates its records, and [`outcomes`] evaluates the
//! results.

mod outcomes;
mod recent_detections;
mod round;

use crate::EditError;
use crate::deletion::DeletionRequest;
use crate::draft::ConfigDraft;
use crate::entry_parts::EntryOptions;
use crate::file_edit::FileEdit;
use crate::forgetting::ForgettingTime;
use crate::long_ttl::LongTtl;
use crate::name_answer::NameAnswer;
use crate::summary::TaskSummary;
use dynflare_config::Settings;
use dynflare_config::record::removes_option;
use dynflare_core::name::DomainName;
use dynflare_core::record::AccountRrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::zone_listing::ZoneListings;
use dynflare_messages::hint::Hint;
use dynflare_messages::problem::Problem;
use dynflare_round_setup as round_setup;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// What the user wants, as far as the steps of a task depend on it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TaskKind {
    /// Adds or moves names. The user also repeats this to try a name again.
    Add,
    /// Replaces the credentials of an account.
    Login,
    /// Replaces or removes the password of the page. That is never undone, because the previous one
    /// may have leaked.
    PagePassword,
    /// Changes or removes names, accounts or notification targets.
    #[default]
    Change,
}

/// A change to the configuration, and the records that it concerns.
#[derive(Clone, Default)]
pub struct PreparedEdit {
    /// The task that the change belongs to.
    pub kind: TaskKind,
    /// The changed configuration.
    pub draft: ConfigDraft,
    /// What has been done once the draft is saved, such as "added home.example.org". Empty if that
    /// is nothing.
    pub summary: TaskSummary,
    /// Why the change concerns other hostnames than the typed ones. The user reads this before any
    /// question about them.
    pub explanations: Vec<String>,
    /// What the user should know afterwards.
    pub notes: Vec<Hint>,
    /// Those of the notes that only apply while an offered hostname is part of the change.
    pub(super) notes_of_offer: BTreeMap<DomainName, Hint>,
    /// What the user should know beforehand about the zones of new hostnames.
    pub warnings: Vec<Problem>,
    /// The consequences to which the user must agree, apart from those in DNS.
    pub consequences: Vec<String>,
    /// The records that the user has named. They are updated unless they are paused.
    pub(super) named: BTreeMap<AccountRrSetKey, NamedRecord>,
    /// The records that Dynflare no longer manages.
    pub(super) removed: BTreeSet<AccountRrSetKey>,
    /// The records that the user gives up at a write-only provider. An update of the other family
    /// must not send them again.
    pub(super) forgotten: BTreeMap<AccountRrSetKey, ForgettingTime>,
    /// The records of a family that the user leaves out and keeps, whether they exist or not.
    pub(super) kept_families: BTreeSet<AccountRrSetKey>,
    /// The names that move, with what their previous account answers if that is known.
    pub(super) moved: BTreeMap<DomainName, Option<NameAnswer>>,
    /// The new hostnames that only have the proxy because the user has not answered yet.
    pub(super) undecided_proxies: BTreeSet<DomainName>,
    /// The records that are deleted.
    pub(crate) deletion: Option<DeletionRequest>,
    /// The account that gets new credentials. All its records are updated.
    pub(crate) new_credentials: Option<String>,
    /// The new names whose existing records have a long TTL.
    pub long_ttls: Vec<LongTtl>,
    /// Those for which the user has accepted the recommended one.
    pub(super) shortened_ttls: Vec<LongTtl>,
    /// Whether the setup only saves the configuration, and leaves the first update to a check.
    pub(super) is_left_to_checks: bool,
    /// A round that has planned the current draft. The next [plan](Self::plan) uses it instead of
    /// asking the providers again.
    planned: Option<Vec<RecordEvent>>,
    /// The whole zones that the task and its rounds have listed.
    pub(super) zone_listings: ZoneListings,
    /// The votes that later rounds need not hold again.
    detections: recent_detections::RecentDetections,
    /// The interface of a VPN for which the draft has got `allow_vpn`, until the user has agreed.
    pub(super) vpn: Option<String>,
}

/// What the user has asked for one record.
#[derive(Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "these facts are independent of each other")]
pub(super) struct NamedRecord {
    /// The keys of the options. They are applied even if the file has them already.
    pub(super) options: Vec<String>,
    /// Whether a check with the previous configuration would write the same values.
    pub(super) keeps_values: bool,
    /// Whether the user has decided against the proxy in this task.
    pub(super) turns_proxy_off: bool,
    /// Whether this task adds its entry to the configuration.
    pub(super) is_new_entry: bool,
    /// Whether the user has accepted it from an offer, instead of typing it.
    pub(super) was_offered: bool,
    /// Whether the user has named no types for that entry, and `add` has not chosen any yet.
    pub(super) has_automatic_types: bool,
    /// The alias that the user has typed instead of its hostname.
    pub(super) typed_alias: Option<DomainName>,
    /// Whether its hostname keeps all addresses that it has from a wildcard.
    pub(super) has_matching_wildcard: bool,
    /// Whether only its provider suggests that the account has this name.
    pub(super) is_account_guessed: bool,
}

impl NamedRecord {
    /// A record that the previous configuration updates, too.
    pub(super) fn existing() -> Self {
        Self { keeps_values: true, ..Self::default() }
    }

    /// Whether the user has given the option with this key.
    pub(super) fn has_option(&self, key: &str) -> bool {
        self.options.iter().any(|option| option == key)
    }

    /// Notes the options that the user has given.
    pub(super) fn note_options(&mut self, options: &EntryOptions) {
        let set = options.pairs().filter(|option| !removes_option(*option));
        self.options.extend(set.map(|(key, _)| key.to_owned()));
        self.turns_proxy_off |= options.get("proxied") == Some("false");
    }
}

impl PreparedEdit {
    /// A change that concerns no records yet.
    pub fn new(draft: ConfigDraft) -> Self {
        Self { draft, ..Self::default() }
    }

    /// The same for another kind of task.
    pub(crate) fn of_kind(kind: TaskKind, draft: ConfigDraft) -> Self {
        Self { kind, draft, ..Self::default() }
    }

    /// Adds something that the user should know afterwards.
    pub fn note(&mut self, note: impl Into<Hint>) {
        self.notes.push(note.into());
    }

    /// Adds several such notes.
    pub fn note_all(&mut self, notes: impl IntoIterator<Item = impl Into<Hint>>) {
        self.notes.extend(notes.into_iter().map(Into::into));
    }

    /// Applies a change to the draft.
    pub(crate) fn apply(&mut self, edit: &FileEdit) -> Result<(), EditError> {
        edit.apply(&mut self.draft)?;
        self.discard_plan();
        Ok(())
    }

    /// Makes the next plan ask the providers.
    pub(crate) fn discard_plan(&mut self) {
        self.planned = None;
    }

    /// Makes the next plan look up the addresses and list the zones again, because they may have
    /// changed while the user was asked something.
    pub(crate) fn forget_lookups(&mut self) {
        self.discard_plan();
        self.detections.forget_addresses();
        self.zone_listings = self.zone_listings.renewed();
    }

    /// Uses the addresses and the zones that another version of this change has just looked up.
    pub(crate) fn share_lookups(&mut self, other: &Self) {
        self.detections = other.detections.clone();
        self.zone_listings = other.zone_listings.clone();
    }

    /// Whether Dynflare no longer manages some records afterwards.
    pub fn removes_records(&self) -> bool {
        !self.removed.is_empty()
    }

    /// Whether a record is removed from the configuration, or deleted at the user's request.
    pub(super) fn gives_up(&self, key: &AccountRrSetKey) -> bool {
        self.removed.contains(key)
            || self.deletion.as_ref().is_some_and(|request| request.chosen_values.contains_key(key))
    }

    /// A copy of the saved state, which is never written.
    pub(super) fn saved_state(&self) -> Result<SavedState, EditError> {
        let settings = self.draft.settings_without_secrets()?;
        Ok(round_setup::read_saved_state(&settings).saved_state)
    }

    /// The settings with the secrets that the round needs.
    pub(super) fn round_settings(&self) -> Result<Arc<Settings>, EditError> {
        let mut accounts: BTreeSet<&str> =
            self.named.keys().map(|key| key.account.as_str()).collect();
        accounts.extend(self.new_credentials.as_deref());
        self.draft.settings_for(|account| accounts.contains(account))
    }

    /// Whether the task needs a round. Pausing needs none, so it also works while a provider is
    /// down.
    pub(super) fn updates_records(&self) -> bool {
        let Ok(settings) = self.draft.settings_without_secrets() else { return false };
        settings.records.iter().any(|record| self.is_updated(&record.account_rrset_key()))
    }

    pub(super) fn is_updated(&self, key: &AccountRrSetKey) -> bool {
        self.named.contains_key(key) || self.has_new_credentials(&key.account)
    }

    fn has_new_credentials(&self, account: &str) -> bool {
        self.new_credentials.as_deref() == Some(account)
    }
}
