//! A person types `www.example.org`, because that is their website's address, but it is an alias
//! (CNAME) of `example.org`. An alias cannot have an address, so its entry would always fail.
//!
//! This module follows the alias at the provider. If its target gets an entry anyway, the alias is
//! left out. Otherwise, the target takes its place, and the [decision](crate::add::decision) refuses
//! it unless it already has our address.

use crate::add::candidates::EntryCandidate;
use crate::add::trial::AccountTrial;
use crate::add::{NewEntry, followed_name};
use crate::lookup::FoundRecords;
use crate::name_answer::MAX_ALIAS_CHAIN;
use crate::prepared::PreparedEdit;
use crate::{EditError, lookup};
use dynflare_config::record::{full_name, parse_typed};
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RecordType};
use dynflare_provider::Adapter;
use dynflare_provider::registry::ProviderInfo;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// The target of each alias.
type Aliases = BTreeMap<DomainName, DomainName>;

/// The hostname at the end of a chain of aliases.
enum ChainEnd {
    /// It is typed or configured.
    Updated,
    /// The account can update it with this entry.
    InAccount(Box<EntryCandidate>),
    /// The account cannot update it, or the chain has no end.
    Elsewhere(DomainName),
}

impl AccountTrial<'_> {
    /// Leaves out or replaces the candidates that are aliases. Returns whether the list may have
    /// changed.
    pub(super) async fn resolve_aliases(
        &self,
        edit: &mut PreparedEdit,
        candidates: &mut Vec<EntryCandidate>,
        adapter: Option<&Adapter>,
        settings: &Settings,
    ) -> Result<bool, EditError> {
        if matches!(adapter, Some(Adapter::Push(_))) {
            let options = self.options;
            return Ok(followed_name::leave_out_aliases(candidates, edit, options, settings).await);
        }

        let aliases = self.read_aliases(candidates, adapter).await;
        if aliases.is_empty() {
            return Ok(false);
        }
        let mut updated = self.updated_names(edit, &aliases);

        for candidate in std::mem::take(candidates) {
            let name = candidate.entry.name().clone();
            let Some(target) = aliases.get(&name).filter(|_| candidate.entry.is_new_address())
            else {
                candidates.push(candidate);
                continue;
            };

            let end =
                self.follow(&candidate, target, &updated, adapter).await.map_err(|fault| {
                    EditError::of_fault(&format!("cannot add {name}"), &fault, settings)
                })?;
            match end {
                ChainEnd::Updated => edit.note(followed_name::left_out_note(&name, target)),
                // The options may not suit the target, so the alias stays, and the plan refuses it.
                _ if has_options(&candidate.entry) => candidates.push(candidate),
                ChainEnd::InAccount(replacement) => {
                    updated.insert(replacement.entry.name().to_string());
                    candidates.push(*replacement);
                }
                ChainEnd::Elsewhere(end) => return Err(foreign_target_error(&name, &end)),
            }
        }
        Ok(true)
    }

    async fn read_aliases(
        &self,
        candidates: &[EntryCandidate],
        adapter: Option<&Adapter>,
    ) -> Aliases {
        if !self.info.types.contains(&RecordType::Cname) {
            return Aliases::new();
        }

        let new = candidates.iter().filter(|candidate| candidate.entry.is_new_address());
        let places = new.map(|one| self.place(one, RecordType::Cname, adapter)).collect_vec();
        let sets = lookup::records(&places).await.into_iter().flatten().flatten();
        sets.filter_map(|set| Some((set.key.name.clone(), alias_target(&set)?))).collect()
    }

    /// The hostnames that have an entry with an address, or are going to get one.
    fn updated_names(&self, edit: &PreparedEdit, aliases: &Aliases) -> BTreeSet<String> {
        let mut keys =
            self.before.all_records().map(RecordSettings::account_rrset_key).collect_vec();
        keys.extend(edit.named.keys().cloned());

        // An entry in another account only counts if visitors get it, and not just the home network.
        let is_public = |account: &str| {
            edit.draft.provider_of(account).is_some_and(ProviderInfo::has_public_zones)
        };
        let counts = |key: &&AccountRrSetKey| {
            key.key.rtype.is_address() && (key.account == self.account || is_public(&key.account))
        };

        let mut names: BTreeSet<_> =
            keys.iter().filter(counts).map(|key| key.key.name.to_string()).collect();
        names.extend(self.options.records.iter().map(|record| full_name(record)));
        for alias in aliases.keys() {
            names.remove(alias.as_str());
        }
        names
    }

    /// Fails if the provider does not answer.
    async fn follow(
        &self,
        alias: &EntryCandidate,
        first_target: &DomainName,
        updated: &BTreeSet<String>,
        adapter: Option<&Adapter>,
    ) -> Result<ChainEnd, Fault> {
        let mut name = first_target.clone();
        for _ in 0..MAX_ALIAS_CHAIN {
            if updated.contains(name.as_str()) {
                return Ok(ChainEnd::Updated);
            }

            let Some(candidate) = self.candidate_for(&name, alias) else { break };
            let place = self.place(&candidate, RecordType::Cname, adapter);
            let found = match lookup::records(&[place]).await.remove(0) {
                Ok(Some(found)) => found,
                Err(fault) if fault.class.policy().is_temporary() => return Err(fault),
                Ok(None) | Err(_) => break,
            };

            match alias_target(&found) {
                Some(next) => name = next,
                None => return Ok(ChainEnd::InAccount(Box::new(candidate))),
            }
        }
        Ok(ChainEnd::Elsewhere(name))
    }

    /// The candidate that takes the place of an alias. `None` if no entry can have this name.
    fn candidate_for(&self, target: &DomainName, alias: &EntryCandidate) -> Option<EntryCandidate> {
        let records = parse_typed(target.as_str(), &self.before.owner.value).ok()?;
        let entry = NewEntry {
            record: records.into_iter().next()?,
            typed_alias: Some(alias.entry.name().clone()),
            ..alias.entry.clone()
        };

        // The target can be in another zone of the account.
        let mut zones = Vec::from_iter(&alias.zone);
        if !self.info.capabilities.zone_lookup {
            zones.extend(self.records().filter_map(|record| record.zone.as_ref()));
        }
        let zone = target.longest_zone(zones).cloned();
        Some(EntryCandidate { entry, zone, ..alias.clone() })
    }
}

/// The error for an alias whose target is in the account, but does not have our address.
pub(super) fn other_address_error(alias: &DomainName, target: &DomainName) -> EditError {
    let way_out = format!("to point both to this machine, use {target} instead");
    refusal(alias, &format!("{target}, which does not have this machine's IP address"), &way_out)
}

/// The error if our address is unknown, so that it cannot be compared with the target's.
pub(super) fn unknown_address_error(alias: &DomainName, target: &DomainName) -> EditError {
    refusal(alias, target.as_str(), &format!("to update both, use {target} instead"))
}

fn foreign_target_error(alias: &DomainName, target: &DomainName) -> EditError {
    let way_out = format!("if {target} is your own hostname, use that instead");
    refusal(alias, &format!("{target}, which this account cannot update"), &way_out)
}

fn refusal(alias: &DomainName, target: &str, way_out: &str) -> EditError {
    let cause = format!("the hostname is an alias (CNAME) of {target}");
    let hint = format!(
        "{way_out}; to give {alias} its own IP address, delete its CNAME record at the provider"
    );
    EditError::failed(&format!("cannot add {alias}"), &cause, Some(&hint))
}

fn has_options(entry: &NewEntry) -> bool {
    !entry.options.is_empty() || entry.types.is_some()
}

fn alias_target(set: &FoundRecords) -> Option<DomainName> {
    DomainName::parse(&set.records.first()?.content).ok()
}
