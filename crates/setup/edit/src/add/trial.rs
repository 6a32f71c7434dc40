//! Asks one account whether it can update new names. Those that it accepts get their
//! [first entries](crate::add::first_entries).

use crate::EditError;
use crate::add::candidates::EntryCandidate;
use crate::add::first_entries::WrittenEntries;
use crate::add::{AccountRefusal, AddOptions, NewEntry};
use crate::lookup::{self, LookupResult, RecordPlace};
use crate::prepared::PreparedEdit;
use dynflare_cli_common::exit::Exit;
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::fault::FaultClass;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_provider::registry::{AdapterKind, ProviderInfo};
use dynflare_provider::{Adapter, update_url};
use dynflare_report::words::join_and;
use itertools::Itertools as _;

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

        // Each entry is written at once, because credentials for one domain or one hostname must
        // refuse a later candidate.
        let mut written = WrittenEntries::at(self.info);
        for mut candidate in candidates {
            let found = results.by_ref().take(candidate.types.len()).collect_vec();
            match self.find_refusal(edit, &candidate, &found, adapter.as_ref(), &settings)? {
                Some(refusal) => {
                    candidate.entry.refusals.push(refusal);
                    rest.push(candidate.entry);
                }
                None => self.accept(edit, &candidate, found, &mut written)?,
            }
        }

        Box::pin(self.finish_entries(edit, written, &settings)).await?;
        Ok(rest)
    }

    /// Reads the records of the candidates, after aliases are resolved. Existing AAAA records are
    /// included.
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
        if !results.iter().any(is_answer) {
            return Ok(results);
        }

        let has_other_names = self.resolve_aliases(edit, candidates, adapter, settings).await?;
        let has_more_types =
            self.include_existing_ipv6(candidates, &results, adapter, settings).await;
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

    /// The records that the account has already.
    pub(super) fn records(&self) -> impl Iterator<Item = &RecordSettings> {
        self.before.all_records().filter(|record| record.account == self.account)
    }

    pub(super) fn has_all_records(&self) -> bool {
        self.before.all_records().all(|record| record.account == self.account)
    }

    pub(super) fn key(&self, entry: &NewEntry, rtype: RecordType) -> AccountRrSetKey {
        AccountRrSetKey {
            account: self.account.to_owned(),
            key: RrSetKey { name: entry.name().clone(), rtype },
        }
    }

    fn refusal(&self, error: EditError) -> AccountRefusal {
        AccountRefusal { account: self.account.to_owned(), error, lacks_zone: false }
    }

    /// Why the account cannot update a name. `None` if it gets the name.
    fn find_refusal(
        &self,
        edit: &PreparedEdit,
        candidate: &EntryCandidate,
        found: &[LookupResult],
        adapter: Option<&Adapter>,
        settings: &Settings,
    ) -> Result<Option<AccountRefusal>, EditError> {
        let name = candidate.entry.name();
        let head = format!("cannot add {name}");
        let without_zone = |error| AccountRefusal { lacks_zone: true, ..self.refusal(error) };

        let own_zones = self.info.own_zones();
        if !own_zones.is_empty() && name.longest_zone(&own_zones).is_none() {
            let cause =
                format!("{} only offers hostnames below {}", self.info.name, join_and(&own_zones));
            return Ok(Some(without_zone(EditError::usage(&head, &cause, None))));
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
            FaultClass::NoSuchZone => {
                Ok(Some(without_zone(EditError::Failed(error.problems(), Exit::Usage))))
            }
            FaultClass::Denied => Ok(Some(self.refusal(error))),
            _ if self.options.accepts_untested && !self.is_blocked(candidate, adapter) => Ok(None),
            _ => Err(error),
        }
    }
}
