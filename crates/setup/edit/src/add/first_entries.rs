//! Writes the first entry of each name that an account has accepted. The
//! [decision](crate::add::decision) may still change its types and its proxy.

use crate::EditError;
use crate::add::NewEntry;
use crate::add::candidates::{EntryCandidate, address_types};
use crate::add::moves::EntryMoves;
use crate::add::trial::{AccountTrial, TrialKind};
use crate::entries::list_names;
use crate::entry_parts::{EntryHead, EntryOptions};
use crate::file_edit::FileEdit;
use crate::long_ttl::{LongTtl, ttl_for_new_entry, zone_ttl_notes};
use crate::lookup::{FoundRecords, LookupResult};
use crate::prepared::{NamedRecord, PreparedEdit};
use dynflare_config::{RecordSelector, Settings};
use dynflare_core::name::DomainName;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::shell::quote;
use dynflare_provider::registry::{AdapterKind, AttributeKind, ProviderInfo};
use dynflare_provider::update_url::{CredentialReach, credential_reach};
use itertools::Itertools as _;

/// What remains to be done for the entries that one account has accepted.
pub(super) struct WrittenEntries {
    /// The hostnames whose records could not be read.
    untested: Vec<DomainName>,
    /// The address records whose TTL only the name servers show.
    with_zone_ttl: Vec<FoundRecords>,
    moves: EntryMoves,
}

impl WrittenEntries {
    pub(super) fn at(info: &'static ProviderInfo) -> Self {
        Self { untested: Vec::new(), with_zone_ttl: Vec::new(), moves: EntryMoves::to(info) }
    }
}

impl AccountTrial<'_> {
    /// Writes the entry of a candidate. `results` are those of reading its records.
    pub(super) fn accept(
        &self,
        edit: &mut PreparedEdit,
        candidate: &EntryCandidate,
        results: Vec<LookupResult>,
        written: &mut WrittenEntries,
    ) -> Result<(), EditError> {
        if results.iter().any(Result::is_err) {
            written.untested.push(candidate.entry.name().clone());
        }

        let found = results.into_iter().flatten().flatten().collect_vec();
        self.write_entry(edit, candidate, &found, &mut written.moves)?;

        let has_zone_ttl = !self.info.supports(AttributeKind::Ttl) && self.info.has_public_zones();
        if has_zone_ttl && candidate.entry.record.is_compared_with_dns {
            let addresses = found.into_iter().filter(|set| set.key.rtype.is_address());
            written.with_zone_ttl.extend(addresses);
        }
        Ok(())
    }

    /// Moves the existing entries, and adds the notes about all of them.
    pub(super) async fn finish_entries(
        &self,
        edit: &mut PreparedEdit,
        WrittenEntries { untested, with_zone_ttl, moves }: WrittenEntries,
        settings: &Settings,
    ) -> Result<(), EditError> {
        moves.apply(self.account, edit)?;
        self.note_untested(edit, &untested);
        self.note_reused_credentials(edit);
        edit.note_all(zone_ttl_notes(with_zone_ttl, settings).await);
        Ok(())
    }

    /// The part before the options. A name is enough if it has all types, the user has not asked
    /// for both, and the provider finds its zone.
    pub(super) fn head(
        &self,
        EntryCandidate { entry, zone, types, .. }: &EntryCandidate,
        found_zone: Option<&DomainName>,
    ) -> EntryHead {
        let info = self.info;
        let is_zone_found =
            !info.may_need_zone() || (info.capabilities.zone_lookup && zone.is_none());
        let has_all_types = !info.needs_account_per_record() && *types == address_types(info);

        let account = self.account.to_owned();
        let name = entry.name().clone();
        if has_all_types
            && !entry.names_both_types()
            && is_zone_found
            && entry.record.zone.is_none()
        {
            return EntryHead::Name { account: self.needs_prefix.then_some(account), name };
        }

        // The zone saves a request in each run.
        let zone = zone.as_ref().or(found_zone).cloned();
        EntryHead::Complete { account, zone, types: types.clone(), name }
    }

    /// Adds a new entry to the draft, or an existing one to `moves`.
    fn write_entry(
        &self,
        edit: &mut PreparedEdit,
        candidate: &EntryCandidate,
        found: &[FoundRecords],
        moves: &mut EntryMoves,
    ) -> Result<(), EditError> {
        let EntryCandidate { entry, types, .. } = candidate;
        let head = self.head(candidate, found.first().map(|found| &found.zone.name));

        // Other providers have confirmed the zone by now.
        if let Some(zone) = &candidate.zone
            && candidate.is_zone_assumed
            && found.is_empty()
        {
            edit.note(format!(
                "DNS does not show the zone of {}; if it is not {zone}, correct `{head}` in the \
                 file",
                entry.name()
            ));
        }

        let mut named = NamedRecord {
            is_new_entry: true,
            has_automatic_types: entry.types.is_none(),
            typed_alias: entry.typed_alias.clone(),
            is_account_guessed: self.kind == TrialKind::Guessed,
            ..NamedRecord::default()
        };
        named.note_options(&entry.options);

        if let Some(moved) = entry.moved.first() {
            named.options.extend(moved.option_keys().map(str::to_owned));
            moves.add(entry, &head, edit);
        } else {
            let options = self.options_with_ttl(entry, found, edit);
            edit.apply(&FileEdit::AddEntry(head, options))?;
        }

        edit.named.extend(types.iter().map(|rtype| (self.key(entry, *rtype), named.clone())));
        Ok(())
    }

    /// A new record gets a short TTL. That of an existing one only changes if the user agrees.
    fn options_with_ttl(
        &self,
        entry: &NewEntry,
        found: &[FoundRecords],
        edit: &mut PreparedEdit,
    ) -> EntryOptions {
        let mut options = entry.options.clone();
        let decides_ttl = |option| matches!(option, ("ttl", _) | ("proxied", "true"));
        if found.is_empty() || options.pairs().any(decides_ttl) {
            return options;
        }

        let existing = found.iter().flat_map(|found| &found.records).collect_vec();
        if !existing.is_empty() {
            let account = self.needs_prefix.then_some(self.account);
            let selector = RecordSelector::for_addresses(account, entry.name().as_str());
            edit.long_ttls.extend(LongTtl::find(selector, &existing, self.info));
        } else if let Some(ttl) = ttl_for_new_entry(self.info) {
            options.push("ttl", ttl);
        }
        options
    }

    fn note_untested(&self, edit: &mut PreparedEdit, untested: &[DomainName]) {
        let provider = self.info.name;
        if !untested.is_empty() {
            let names = list_names(untested);
            edit.note(format!("{names} could not be tested, because {provider} does not answer"));
        }

        if self.kind == TrialKind::New
            && self.options.accepts_untested
            && self.info.adapter == AdapterKind::Push
        {
            edit.note(format!(
                "the credentials were not tested, because {provider} only checks them during an \
                 update"
            ));
        }
    }

    /// A saved key for one name may be that of a removed name, and its provider cannot tell.
    fn note_reused_credentials(&self, edit: &mut PreparedEdit) {
        let account = self.account;
        let is_first_name = self.kind != TrialKind::New
            && self.records().next().is_none()
            && edit.named.keys().any(|key| key.account == account);

        if is_first_name && credential_reach(self.info.id) == CredentialReach::Name {
            let note = format!(
                "the credentials of `{account}` only update the hostname that they were made for"
            );
            let command =
                format!("if that is another one, run `dynflare login {}`", quote(account));
            edit.note(Hint::from(note).and_command(command, HintAction::LogIn(account.to_owned())));
        }
    }
}
