//! Asks one account whether it has the zones of new names, and writes the entries for those that it
//! has.

use crate::EditError;
use crate::add::candidates::{EntryCandidate, address_types};
use crate::add::moves::EntryMoves;
use crate::add::{AccountRefusal, AddAudience, AddOptions, NewEntry};
use crate::entries::list_names;
use crate::entry_parts::EntryHead;
use crate::file_edit::FileEdit;
use crate::long_ttl::{LongTtl, zone_ttl_notes};
use crate::lookup::{self, FoundRecords, LookupResult, RecordPlace};
use crate::name_answer::NameAnswer;
use crate::prepared::{NamedRecord, PreparedEdit};
use dynflare_command::exit::Exit;
use dynflare_config::{AUTOMATIC_TTL, RecordSelector, RecordSettings, Settings};
use dynflare_core::fault::FaultClass;
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, Record, RecordType, RrSetKey};
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::shell::quote;
use dynflare_provider::registry::{AdapterKind, AttributeKind, ProviderInfo};
use dynflare_provider::update_url::CredentialReach;
use dynflare_provider::{Adapter, NEW_RECORD_TTL, rest, update_url};
use dynflare_report::words::join_and;
use itertools::Itertools as _;

/// What the automatic TTL of Cloudflare means, in seconds.
const AUTOMATIC_SECONDS: u32 = 300;

/// Why an account is tried.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TrialKind {
    /// The configuration has it.
    Saved,
    /// The configuration has it, and the names are at its provider.
    Guessed,
    /// The task adds it.
    New,
}

/// The attempt to add names with one account.
pub(super) struct AccountTrial<'t> {
    pub(super) account: &'t str,
    pub(super) info: &'static ProviderInfo,
    pub(super) options: &'t AddOptions,
    /// The settings without the new names.
    pub(super) before: &'t Settings,
    pub(super) kind: TrialKind,
    /// Whether a name needs its account, because there are several.
    pub(super) needs_prefix: bool,
}

impl AccountTrial<'_> {
    /// Adds the entries that the account can update, and returns the others. An error ends the
    /// search for an account.
    pub(super) async fn run(
        &self,
        edit: &mut PreparedEdit,
        entries: Vec<NewEntry>,
    ) -> Result<Vec<NewEntry>, EditError> {
        let (plausible, mut rest) = self.partition_plausible(entries);
        let mut candidates = self.candidates(plausible).await;
        if candidates.is_empty() {
            return Ok(rest);
        }

        let (adapter, settings) = match lookup::open(&edit.draft, self.account) {
            Ok(opened) => opened,
            // The user would be asked for credentials that the configuration has.
            Err(error) if self.has_all_records() && self.records().next().is_some() => {
                return Err(error);
            }
            Err(error) => {
                for EntryCandidate { mut entry, .. } in candidates {
                    entry.refusals.push(self.refusal(error.clone()));
                    rest.push(entry);
                }
                return Ok(rest);
            }
        };
        let results = self.read_and_adapt(edit, &mut candidates, adapter.as_ref(), &settings);
        let mut results = Box::pin(results).await?.into_iter();

        let mut untested = Vec::new();
        let mut with_zone_ttl = Vec::new();
        let mut moves = EntryMoves::to(self.info);
        for mut candidate in candidates {
            let found = results.by_ref().take(candidate.types.len()).collect_vec();
            if let Some(refusal) = self.find_refusal(edit, &candidate, &found, &settings)? {
                candidate.entry.refusals.push(refusal);
                rest.push(candidate.entry);
                continue;
            }

            if found.iter().any(Result::is_err) {
                untested.push(candidate.entry.name().to_string());
            }
            self.accept(edit, &candidate, &found, &mut moves)?;

            if self.has_ttl_only_in_dns(&candidate.entry) {
                let sets = found.into_iter().flatten().flatten();
                with_zone_ttl.extend(sets.filter(|set| set.key.rtype.is_address()));
            }
        }

        moves.apply(self.account, edit)?;
        self.note_untested(edit, &untested);
        self.note_reused_credentials(edit);
        edit.note_all(zone_ttl_notes(with_zone_ttl, &settings).await);
        Ok(rest)
    }

    /// Reads the records of the candidates. For a person, aliases are resolved, and existing
    /// AAAA records are included.
    async fn read_and_adapt(
        &self,
        edit: &mut PreparedEdit,
        candidates: &mut Vec<EntryCandidate>,
        adapter: Option<&Adapter>,
        settings: &Settings,
    ) -> Result<Vec<LookupResult>, EditError> {
        let results = self.read_records(candidates, adapter).await;

        // Some providers refuse to read the addresses of an alias.
        let is_answer = |result: &LookupResult| match result {
            Ok(_) => true,
            Err(fault) => fault.class == FaultClass::Invalid,
        };
        if self.options.audience == AddAudience::Script || !results.iter().any(is_answer) {
            return Ok(results);
        }

        let has_other_names = self.resolve_aliases(edit, candidates, adapter, settings).await?;
        let has_more_types = self.include_existing_ipv6(candidates, adapter, settings).await;
        if has_other_names || has_more_types {
            return Ok(self.read_records(candidates, adapter).await);
        }
        Ok(results)
    }

    /// Reads the records of the candidates. Credentials that may only change records cannot look up
    /// a zone, so after a refusal, the candidates get the zones of the account's other records.
    async fn read_records(
        &self,
        candidates: &mut [EntryCandidate],
        adapter: Option<&Adapter>,
    ) -> Vec<LookupResult> {
        let mut results = lookup::find_zones(&self.places(candidates, adapter)).await;
        let is_denied = |result: &LookupResult| {
            result.as_ref().is_err_and(|fault| fault.class == FaultClass::Denied)
        };
        if self.info.adapter == AdapterKind::RrSet
            && results.iter().any(is_denied)
            && self.use_configured_zones(candidates)
        {
            results = lookup::find_zones(&self.places(candidates, adapter)).await;
        }
        lookup::with_records(results).await
    }

    /// Returns whether a candidate has got a zone.
    fn use_configured_zones(&self, candidates: &mut [EntryCandidate]) -> bool {
        let zones = self.records().filter_map(|record| record.zone.clone()).unique().collect_vec();
        let mut has_new_zone = false;
        for candidate in candidates.iter_mut().filter(|candidate| candidate.zone.is_none()) {
            candidate.zone = candidate.entry.name().longest_zone(&zones).cloned();
            has_new_zone |= candidate.zone.is_some();
        }
        has_new_zone
    }

    /// One place for each type of each candidate, in their order.
    fn places(&self, candidates: &[EntryCandidate], adapter: Option<&Adapter>) -> Vec<RecordPlace> {
        let mut places = Vec::new();
        for candidate in candidates {
            places
                .extend(candidate.types.iter().map(|rtype| self.place(candidate, *rtype, adapter)));
        }
        places
    }

    pub(super) fn place(
        &self,
        EntryCandidate { entry, zone, .. }: &EntryCandidate,
        rtype: RecordType,
        adapter: Option<&Adapter>,
    ) -> RecordPlace {
        RecordPlace {
            key: self.key(entry, rtype),
            zone: zone.clone(),
            // The zone ID of a moved entry belongs to its previous account.
            zone_id: if entry.moved.is_empty() { entry.record.zone_id.clone() } else { None },
            adapter: adapter.cloned(),
            is_compared_with_dns: entry.record.is_compared_with_dns,
        }
    }

    fn note_untested(&self, edit: &mut PreparedEdit, untested: &[String]) {
        if !untested.is_empty() {
            edit.note(format!(
                "{} could not be tested, because {} does not answer",
                list_names(untested),
                self.info.name
            ));
        }

        if self.kind == TrialKind::New
            && self.options.accepts_untested
            && self.info.adapter == AdapterKind::Push
        {
            let provider = self.info.name;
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

        if is_first_name && update_url::credential_reach(self.info.id) == CredentialReach::Name {
            let note = format!(
                "the credentials of `{account}` only update the hostname that they were made for"
            );
            let command =
                format!("if that is another one, run `dynflare login {}`", quote(account));
            edit.note(Hint::from(note).and_command(command, HintAction::LogIn(account.to_owned())));
        }
    }

    /// The records that the account has already.
    pub(super) fn records(&self) -> impl Iterator<Item = &RecordSettings> {
        self.before.all_records().filter(|record| record.account == self.account)
    }

    pub(super) fn has_all_records(&self) -> bool {
        self.before.all_records().all(|record| record.account == self.account)
    }

    fn key(&self, entry: &NewEntry, rtype: RecordType) -> AccountRrSetKey {
        AccountRrSetKey {
            account: self.account.to_owned(),
            key: RrSetKey { name: entry.name().clone(), rtype },
        }
    }

    fn refusal(&self, error: EditError) -> AccountRefusal {
        AccountRefusal { account: self.account.to_owned(), error, lacks_zone: false }
    }

    fn missing_zone_refusal(&self, error: EditError) -> AccountRefusal {
        AccountRefusal { lacks_zone: true, ..self.refusal(error) }
    }

    /// Why the account cannot update a name. `None` if it gets the name.
    fn find_refusal(
        &self,
        edit: &PreparedEdit,
        candidate: &EntryCandidate,
        found: &[LookupResult],
        settings: &Settings,
    ) -> Result<Option<AccountRefusal>, EditError> {
        let name = candidate.entry.name();
        let head = format!("cannot add {name}");
        let own_zones = self.info.own_zones();
        if !own_zones.is_empty() && name.longest_zone(&own_zones).is_none() {
            let cause =
                format!("{} only offers hostnames below {}", self.info.name, join_and(&own_zones));
            let error = EditError::usage(&head, &cause, None);
            return Ok(Some(self.missing_zone_refusal(error)));
        }

        if let Some(fault) = update_url::subdomain_fault(self.info.id, name) {
            let error = EditError::usage(&head, &fault.what, fault.hint.as_deref());
            // Another account would not help, but the user can correct the name for a new one.
            return if self.kind == TrialKind::New {
                Ok(Some(self.refusal(error)))
            } else {
                Err(error)
            };
        }

        // Only the configuration shows whether such an account can have a further name.
        if self.info.adapter == AdapterKind::Push {
            let mut draft = edit.draft.clone();
            draft.file.add_record(&self.head(candidate, None).to_string());
            let error = draft.settings_for(|account| account == self.account).err();
            return Ok(error.map(|error| self.refusal(error)));
        }

        let Some(fault) = found.iter().find_map(|result| result.as_ref().err()) else {
            return Ok(None);
        };
        let head = format!("cannot add {name} with the account `{}`", self.account);
        let error = EditError::of_fault(&head, fault, settings);
        match fault.class {
            FaultClass::NoSuchZone => Ok(Some(
                self.missing_zone_refusal(EditError::Failed(error.problems(), Exit::Usage)),
            )),
            FaultClass::Denied => Ok(Some(self.refusal(error))),
            _ if self.options.accepts_untested => Ok(None),
            _ => Err(error),
        }
    }

    /// The part before the options. A name is enough if it has all types and the provider finds its
    /// zone.
    fn head(&self, candidate: &EntryCandidate, found_zone: Option<&DomainName>) -> EntryHead {
        let EntryCandidate { entry, zone, types, .. } = candidate;
        let info = self.info;
        let is_zone_found =
            !info.may_need_zone() || (info.capabilities.zone_lookup && zone.is_none());
        let has_all_types = !info.needs_account_per_record() && *types == address_types(info);

        let account = self.account.to_owned();
        let name = entry.name().clone();
        if has_all_types && is_zone_found && entry.record.zone.is_none() {
            return EntryHead::Name { account: self.needs_prefix.then_some(account), name };
        }

        // The zone saves a request in each run.
        EntryHead::Complete {
            account,
            zone: zone.as_ref().or(found_zone).cloned(),
            types: types.clone(),
            name,
        }
    }

    /// Adds a new entry to the draft, or an existing one to `moves`.
    fn accept(
        &self,
        edit: &mut PreparedEdit,
        candidate: &EntryCandidate,
        found: &[LookupResult],
        moves: &mut EntryMoves,
    ) -> Result<(), EditError> {
        let EntryCandidate { entry, types, .. } = candidate;
        let found: Vec<&FoundRecords> = found.iter().flatten().flatten().collect();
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
            let was_proxied =
                edit.moved.get(entry.name()).into_iter().flatten().any(NameAnswer::is_proxied);
            named.options.extend(moved.option_keys().map(str::to_owned));
            edit.removed.extend(entry.moved.iter().map(RecordSettings::account_rrset_key));
            moves.add(moved, &head, &entry.options, was_proxied);
        } else {
            let existing = found.iter().flat_map(|found| &found.records).collect_vec();
            let mut options = entry.options.clone();
            if !found.is_empty()
                && let Some(ttl) = self.choose_ttl(entry, &existing, edit)
            {
                options.push("ttl", ttl);
            }
            edit.apply(&FileEdit::AddEntry(head, options))?;
        }

        edit.named.extend(types.iter().map(|rtype| (self.key(entry, *rtype), named.clone())));
        Ok(())
    }

    /// Whether only the name servers show the TTL of an entry, and may be asked.
    fn has_ttl_only_in_dns(&self, entry: &NewEntry) -> bool {
        !self.info.supports(AttributeKind::Ttl)
            && self.info.has_public_zones()
            && entry.record.is_compared_with_dns
    }

    /// The TTL of a new record. The TTL of an existing one only changes if the user agrees.
    fn choose_ttl(
        &self,
        entry: &NewEntry,
        existing: &[&Record],
        edit: &mut PreparedEdit,
    ) -> Option<u32> {
        let decides_ttl = |option| matches!(option, ("ttl", _) | ("proxied", "true"));
        if !self.info.supports(AttributeKind::Ttl) || entry.options.pairs().any(decides_ttl) {
            return None;
        }

        let recommended = rest::nearest_ttl(self.info.id, NEW_RECORD_TTL.max(self.info.min_ttl));
        edit.long_ttls.extend(self.find_long_ttl(entry, existing, recommended));

        // If the minimum depends on the zone, the adapter chooses it.
        let is_shortest = recommended == NEW_RECORD_TTL || !self.info.has_variable_min_ttl();
        let applies =
            existing.is_empty() && is_shortest && self.info.check_ttl(recommended).is_ok();
        applies.then_some(recommended)
    }

    /// The longest TTL of the address records without a proxy, if it may exceed the recommended
    /// one.
    fn find_long_ttl(
        &self,
        entry: &NewEntry,
        existing: &[&Record],
        recommended: u32,
    ) -> Option<LongTtl> {
        let mut long_ttls = Vec::new();
        for record in existing {
            if record.attributes.proxied == Some(true) || !record.key.rtype.is_address() {
                continue;
            }

            let seconds = match record.attributes.ttl {
                None => continue,
                Some(AUTOMATIC_TTL) if self.info.supports(AttributeKind::Proxied) => {
                    Some(AUTOMATIC_SECONDS)
                }
                // The record inherits the TTL of its zone, which is unknown.
                Some(AUTOMATIC_TTL) => None,
                Some(ttl) => Some(ttl),
            };
            if seconds.is_none_or(|seconds| seconds > recommended) {
                long_ttls.push(seconds);
            }
        }

        let current = long_ttls.into_iter().max()?;
        let account = self.needs_prefix.then_some(self.account);
        let selector = RecordSelector::for_addresses(account, entry.name().as_str());
        Some(LongTtl { selector, current, recommended })
    }
}
