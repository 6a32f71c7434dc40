//! Asks one account whether it has the zones of new names, and writes the entries for those that it has.

use super::account_search::with_parents;
use super::moves::EntryMoves;
use super::{AccountRefusal, AddOptions, NewEntry};
use crate::EditError;
use crate::entries::list_names;
use crate::entry_parts::EntryHead;
use crate::file_edit::FileEdit;
use crate::long_ttl::LongTtl;
use crate::lookup::{self, LookupResult, RecordPlace};
use crate::name_answer::NameAnswer;
use crate::prepared::{NamedRecord, PreparedEdit};
use dynflare_command::exit::Exit;
use dynflare_config::{AUTOMATIC_TTL, RecordSelector, RecordSettings, Settings};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, Record, RecordType, RrSetKey};
use dynflare_provider::registry::{AdapterKind, AttributeKind, ProviderInfo};
use dynflare_provider::{NEW_RECORD_TTL, rest};
use dynflare_report::hint::{Hint, HintAction};
use dynflare_report::words::join_and;
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// What the automatic TTL of Cloudflare means, in seconds.
const AUTOMATIC_SECONDS: u32 = 300;

/// Why an account is tried.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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

/// A new entry with the zone and the types that it would have in this account.
struct Candidate {
    entry: NewEntry,
    /// The zone, if the entry must contain it.
    zone: Option<DomainName>,
    /// Whether neither the user, the provider nor DNS has named this zone.
    is_zone_assumed: bool,
    types: Vec<RecordType>,
}

impl AccountTrial<'_> {
    /// Adds the entries that the account can update, and returns the others. An error ends the search for an account.
    pub(super) async fn run(
        &self,
        edit: &mut PreparedEdit,
        entries: Vec<NewEntry>,
    ) -> Result<Vec<NewEntry>, EditError> {
        let (candidates, mut rest) = self.candidates(entries).await;
        if candidates.is_empty() {
            return Ok(rest);
        }

        let (adapter, settings) = match lookup::open(&edit.draft, self.account) {
            Ok(opened) => opened,
            // The user would be asked for credentials that the configuration has.
            Err(error) if self.has_all_records() && self.records().next().is_some() => return Err(error),
            Err(error) => {
                rest.extend(
                    candidates
                        .into_iter()
                        .map(|candidate| self.refuse(candidate.entry, error.clone(), false)),
                );
                return Ok(rest);
            }
        };

        let places = candidates.iter().flat_map(|Candidate { entry, zone, types, .. }| {
            let zone_id = entry.record.zone_id.clone().filter(|_| entry.moved.is_empty());
            let place = |rtype: &RecordType| RecordPlace {
                key: self.key(entry, *rtype),
                zone: zone.clone(),
                zone_id: zone_id.clone(),
                adapter: adapter.clone(),
            };
            types.iter().map(place).collect_vec()
        });
        let mut results = lookup::records(&places.collect_vec()).await.into_iter();

        let (mut untested, mut ipv4_only, mut moves) = (Vec::new(), Vec::new(), EntryMoves::to(self.info));
        for candidate in candidates {
            let name = candidate.entry.record.key().name.to_string();
            let found = results.by_ref().take(candidate.types.len()).collect_vec();

            if let Some(refusal) = self.refusal(edit, &candidate, &found, &settings)? {
                rest.push(self.refuse(candidate.entry, refusal.0, refusal.1));
                continue;
            }
            if found.iter().any(Result::is_err) {
                untested.push(name.clone());
            }
            if candidate.entry.types.is_none() && candidate.types != self.all_types() {
                ipv4_only.push(name);
            }
            self.accept(edit, &candidate, &found, &mut moves)?;
        }

        moves.apply(self.account, edit)?;
        if !untested.is_empty() {
            edit.note(format!(
                "{} could not be tested, because {} does not answer",
                list_names(&untested),
                self.info.name
            ));
        }
        if self.kind == TrialKind::New
            && self.options.accepts_untested
            && self.info.adapter == AdapterKind::Push
        {
            let provider = self.info.name;
            edit.note(format!(
                "the credentials were not tested, because {provider} only checks them in an update"
            ));
        }
        if let [first, ..] = ipv4_only.as_slice() {
            let note =
                format!("only IPv4 is published for {}, as for your other names", list_names(&ipv4_only));
            let command = format!("to add IPv6, run `dynflare set {first} type=A+AAAA`");
            edit.note(Hint::from(note).and_command(command, HintAction::set(first, "type", "A+AAAA")));
        }
        Ok(rest)
    }

    /// The records that the account has already.
    fn records(&self) -> impl Iterator<Item = &RecordSettings> {
        self.before.all_records().filter(|record| record.account == self.account)
    }

    fn has_all_records(&self) -> bool {
        self.before.all_records().all(|record| record.account == self.account)
    }

    fn key(&self, entry: &NewEntry, rtype: RecordType) -> AccountRrSetKey {
        AccountRrSetKey {
            account: self.account.to_owned(),
            key: RrSetKey { name: entry.record.key().name.clone(), rtype },
        }
    }

    fn refuse(&self, mut entry: NewEntry, error: EditError, lacks_zone: bool) -> NewEntry {
        entry.refusals.push(AccountRefusal { account: self.account.to_owned(), error, lacks_zone });
        entry
    }

    /// The entries for which the account is worth trying, and the others.
    async fn candidates(&self, entries: Vec<NewEntry>) -> (Vec<Candidate>, Vec<NewEntry>) {
        let parents: BTreeSet<_> = self.records().map(|record| record.key().name.parent()).collect();
        let names = self.records().map(|record| &record.key().name);
        let domains: BTreeSet<_> =
            self.records().filter_map(|record| record.zone.as_ref()).chain(names).collect();
        let is_related = |name: &DomainName| {
            parents.contains(&name.parent())
                || parents.contains(&Some(name.clone()))
                || with_parents(name).any(|domain| domains.contains(&domain))
        };
        let is_only_account = self.has_all_records();

        let mut zones = self
            .records()
            .filter_map(|record| record.zone.clone())
            .chain(self.info.own_zones())
            .unique()
            .collect_vec();
        let default_types = self.default_types();

        let (mut candidates, mut rest) = (Vec::new(), Vec::new());
        for entry in entries {
            // A resolver in the own network accepts every name, so it only gets names that are like its others.
            let has_related_name =
                is_related(entry.name()) && (self.info.has_public_zones() || is_only_account);
            if self.is_plausible(&entry, has_related_name) {
                let mut zone = self.zone(&entry, &mut zones).await;

                // Scripts also set up machines that are not connected yet.
                let is_zone_assumed =
                    zone.is_none() && !self.info.capabilities.zone_lookup && self.info.may_need_zone();
                if is_zone_assumed {
                    zone = Some(lookup::likely_domain(entry.name()));
                    zones.extend(zone.clone());
                }
                candidates.push(Candidate {
                    types: entry.types.clone().unwrap_or_else(|| default_types.clone()),
                    entry,
                    zone,
                    is_zone_assumed,
                });
            } else {
                rest.push(entry);
            }
        }
        (candidates, rest)
    }

    fn is_plausible(&self, entry: &NewEntry, has_related_name: bool) -> bool {
        if self.kind == TrialKind::New {
            return entry.provider.is_none_or(|provider| provider.id == self.info.id);
        }
        let is_source = entry.moved.first().is_some_and(|record| record.account == self.account);
        if is_source || !entry.accepts(self.account, Some(self.info)) {
            return false;
        }

        let (name, own_zones) = (&entry.record.key().name, self.info.own_zones());
        let is_chosen = entry.account.is_some()
            || self.kind == TrialKind::Guessed
            || self.options.accepts_untested
            || entry.provider.is_some() && !self.info.has_public_zones();
        let belongs_to_other = entry.provider.is_none()
            && lookup::domain_owner(name).is_some_and(|owner| owner.id != self.info.id);
        let can_be_asked =
            self.info.adapter != AdapterKind::Push && self.info.has_public_zones() && !belongs_to_other;
        can_be_asked
            || name.longest_zone(&own_zones).is_some()
            || is_chosen && own_zones.is_empty()
            || has_related_name
    }

    /// The zone, if the entry must contain it. It is added to the `known` ones.
    async fn zone(&self, entry: &NewEntry, known: &mut Vec<DomainName>) -> Option<DomainName> {
        let given = entry.record.zone.as_ref().or(self.options.zone.as_ref());
        if given.is_some() || self.info.capabilities.zone_lookup {
            return given.cloned();
        }

        let name = &entry.record.key().name;
        if name.longest_zone(&*known).is_none() && self.info.may_need_zone() {
            known.extend(lookup::public_zone(self.before, name).await.map(|(zone, _)| zone));
        }
        name.longest_zone(&*known).cloned()
    }

    /// The address types that one entry can have at this provider.
    fn all_types(&self) -> Vec<RecordType> {
        let count = if self.info.needs_account_per_record() { 1 } else { usize::MAX };
        self.info.families().map(RecordType::from).take(count).collect()
    }

    /// All types, unless the user has left out IPv6 for all other names.
    fn default_types(&self) -> Vec<RecordType> {
        let has_type = |rtype| self.before.all_records().any(|record| record.key().rtype == rtype);
        let mut types = self.all_types();
        if types.len() > 1 && has_type(RecordType::A) && !has_type(RecordType::Aaaa) {
            types.truncate(1);
        }
        types
    }

    /// Why the account cannot update a name, and whether it only lacks the zone.
    fn refusal(
        &self,
        edit: &PreparedEdit,
        candidate: &Candidate,
        found: &[LookupResult],
        settings: &Settings,
    ) -> Result<Option<(EditError, bool)>, EditError> {
        let (name, own_zones) = (&candidate.entry.record.key().name, self.info.own_zones());
        if !own_zones.is_empty() && name.longest_zone(&own_zones).is_none() {
            let cause = format!("{} only has names below {}", self.info.name, join_and(&own_zones));
            return Ok(Some((EditError::usage(&format!("cannot add {name}"), &cause, None), true)));
        }

        // Only the configuration shows whether such an account can have a further name.
        if self.info.adapter == AdapterKind::Push {
            let mut draft = edit.draft.clone();
            draft.file.add_record(&self.head(candidate, None).to_string());
            return Ok(draft
                .settings_for(|account| account == self.account)
                .err()
                .map(|error| (error, false)));
        }

        let Some(fault) = found.iter().find_map(|result| result.as_ref().err()) else { return Ok(None) };
        let error = |fault: &Fault| {
            EditError::of_fault(
                &format!("cannot add {name} with the account `{}`", self.account),
                fault,
                settings,
            )
        };
        match fault.class {
            FaultClass::NoSuchZone => {
                Ok(Some((EditError::Failed(error(fault).problems(), Exit::Usage), true)))
            }
            FaultClass::Denied => Ok(Some((error(fault), false))),
            _ if self.options.accepts_untested => Ok(None),
            _ => Err(error(fault)),
        }
    }

    /// The part before the options. A name is enough if it has all types and the provider finds its zone.
    fn head(
        &self,
        Candidate { entry, zone, types, .. }: &Candidate,
        found_zone: Option<&DomainName>,
    ) -> EntryHead {
        let info = self.info;
        let is_zone_found = !info.may_need_zone() || info.capabilities.zone_lookup && zone.is_none();
        let has_all_types = !info.needs_account_per_record() && *types == self.all_types();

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

    fn accept(
        &self,
        edit: &mut PreparedEdit,
        candidate: &Candidate,
        found: &[LookupResult],
        moves: &mut EntryMoves,
    ) -> Result<(), EditError> {
        let Candidate { entry, types, .. } = candidate;
        let found = found.iter().flatten().flatten().collect_vec();
        let head = self.head(candidate, found.first().map(|found| &found.zone.name));

        // Other providers have confirmed the zone by now.
        if let Some(zone) = &candidate.zone
            && candidate.is_zone_assumed
            && found.is_empty()
        {
            edit.note(format!(
                "DNS does not show the zone of {}; if it is not {zone}, correct `{head}` in the file",
                entry.name()
            ));
        }

        let mut named =
            NamedRecord { is_account_guessed: self.kind == TrialKind::Guessed, ..NamedRecord::default() };
        named.note_options(&entry.options);
        if let Some(moved) = entry.moved.first() {
            let was_proxied = edit.moved.get(entry.name()).into_iter().flatten().any(NameAnswer::is_proxied);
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

    /// The TTL of a new record. The TTL of an existing one only changes if the user agrees.
    fn choose_ttl(&self, entry: &NewEntry, existing: &[&Record], edit: &mut PreparedEdit) -> Option<u32> {
        let decides_ttl = |option| matches!(option, ("ttl", _) | ("proxied", "true"));
        if !self.info.supports(AttributeKind::Ttl) || entry.options.pairs().any(decides_ttl) {
            return None;
        }

        let recommended = rest::nearest_ttl(self.info.id, NEW_RECORD_TTL.max(self.info.min_ttl));
        let direct = existing
            .iter()
            .filter(|record| record.attributes.proxied != Some(true) && record.key.rtype.family().is_some());
        let seconds = |ttl| match ttl {
            AUTOMATIC_TTL => self.info.supports(AttributeKind::Proxied).then_some(AUTOMATIC_SECONDS),
            ttl => Some(ttl),
        };
        let ttls = direct.filter_map(|record| record.attributes.ttl).map(seconds);
        if let Some(current) = ttls.filter(|ttl| ttl.is_none_or(|ttl| ttl > recommended)).max() {
            let selector = RecordSelector::for_addresses(
                self.needs_prefix.then_some(self.account),
                entry.name().as_str(),
            );
            edit.long_ttls.push(LongTtl { selector, current, recommended });
        }

        // If the minimum depends on the zone, the adapter chooses it.
        let is_shortest = recommended == NEW_RECORD_TTL || !self.info.has_variable_min_ttl();
        (existing.is_empty() && is_shortest && self.info.check_ttl(recommended).is_ok())
            .then_some(recommended)
    }
}
