//! A person types `www.example.org`, because that is their website's address, but it is an alias
//! (CNAME) of `example.org`. An alias cannot have an address, so its entry would always fail.
//!
//! This module follows the alias at the provider. If its target gets an entry anyway, the alias is
//! left out. Otherwise, the target takes its place, and the [decision](crate::add::decision) refuses
//! it unless it already has our address. A script only gets the hostnames that it has named.

pub(super) mod in_dns;

use crate::add::candidates::EntryCandidate;
use crate::add::trial::AccountTrial;
use crate::add::{AddAudience, NewEntry};
use crate::entry_parts::EntryOptions;
use crate::lookup::FoundRecords;
use crate::prepared::PreparedEdit;
use crate::{EditError, lookup};
use dynflare_config::record::{full_name, parse_typed};
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::{MAX_ALIASES, has_proxy};
use dynflare_core::record::{AccountRrSetKey, RecordType};
use dynflare_provider::Adapter;
use dynflare_provider::registry::ProviderInfo;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};

/// A typed alias whose target is not added in its place.
#[derive(Debug)]
pub(super) struct RefusedAlias {
    pub(super) alias: DomainName,
    pub(super) target: DomainName,
    pub(super) reason: AliasRefusal,
}

/// Why the target is not added.
#[derive(Debug)]
pub(super) enum AliasRefusal {
    /// The account cannot update it, or the chain has no end.
    Elsewhere,
    /// It may belong to another machine.
    OtherAddress,
    /// It cannot be compared with our address, or a script has not named it.
    NeedsConsent,
    /// The options of the alias may not suit it. For example, the proxy would cut off a VPN.
    Options,
}

/// The hostname at the end of a chain of aliases.
enum ChainEnd {
    /// It is typed or configured.
    Updated,
    /// The account can update it with this entry.
    InAccount(Box<EntryCandidate>),
    Elsewhere(DomainName),
}

impl AccountTrial<'_> {
    /// Leaves out or replaces the candidates that are aliases. Returns whether there are any.
    pub(super) async fn resolve_aliases(
        &self,
        edit: &mut PreparedEdit,
        candidates: &mut Vec<EntryCandidate>,
        adapter: Option<&Adapter>,
        settings: &Settings,
    ) -> Result<bool, EditError> {
        // The plan refuses a script's alias, but the setup also saves entries whose plan fails.
        let is_write_only = matches!(adapter, Some(Adapter::Push(_)));
        if self.options.audience == AddAudience::Script
            && (is_write_only || !self.options.accepts_untested)
        {
            return Ok(false);
        }
        if is_write_only {
            return Ok(in_dns::leave_out_aliases(candidates, edit, self.options, settings).await);
        }

        let aliases = self.read_aliases(candidates, adapter).await;
        if aliases.is_empty() {
            return Ok(false);
        }
        let mut updated = self.updated_names(edit);
        updated.retain(|name| !aliases.contains_key(name));

        for candidate in std::mem::take(candidates) {
            let alias = candidate.entry.name().clone();
            let found = aliases.get(alias.as_str()).filter(|_| candidate.entry.is_new_address());
            let Some((found, target)) = found.and_then(|one| Some((one, alias_target(one)?)))
            else {
                candidates.push(candidate);
                continue;
            };

            let is_granted = |option| option == ("proxied", "true") && has_proxy(&found.records);
            let has_options = !candidate.entry.options.pairs().all(is_granted);
            let end = self.follow(&candidate, &target, &updated, adapter).await;
            let head = format!("cannot add {alias}");

            match end.map_err(|fault| EditError::of_fault(&head, &fault, settings))? {
                ChainEnd::Updated => {
                    note_left_out(&alias, &target, edit);
                    if has_options {
                        edit.note(format!("the options of {alias} were not applied"));
                    }
                }
                ChainEnd::InAccount(replacement) => {
                    self.replace(alias, replacement.entry.name(), has_options, edit)?;
                    updated.insert(replacement.entry.name().to_string());
                    candidates.push(*replacement);
                }
                ChainEnd::Elsewhere(target) => {
                    let reason = AliasRefusal::Elsewhere;
                    return Err(RefusedAlias { alias, target, reason }.into());
                }
            }
        }
        Ok(true)
    }

    /// Whether a read has failed because of the provider's own kind of alias, as at Route 53.
    pub(super) fn is_blocked(&self, candidate: &EntryCandidate, adapter: Option<&Adapter>) -> bool {
        let Some(Adapter::RrSets(rrsets)) = adapter else { return false };
        let mut keys = candidate.types.iter().map(|rtype| self.key(&candidate.entry, *rtype).key);
        keys.any(|key| rrsets.blocking_alias(&key).is_some())
    }

    /// The CNAME records of the candidates, by hostname.
    async fn read_aliases(
        &self,
        candidates: &[EntryCandidate],
        adapter: Option<&Adapter>,
    ) -> BTreeMap<String, FoundRecords> {
        if !can_read_aliases(self.info, adapter) {
            return BTreeMap::new();
        }

        let new = candidates.iter().filter(|candidate| candidate.entry.is_new_address());
        let places = new.map(|one| self.place(one, RecordType::Cname, adapter)).collect_vec();
        let sets = lookup::records(&places).await.into_iter().flatten().flatten();
        let aliases = sets.filter(|set| !set.records.is_empty());
        aliases.map(|set| (set.key.name.to_string(), set)).collect()
    }

    /// The hostnames that have an entry with an address, or are going to get one.
    fn updated_names(&self, edit: &PreparedEdit) -> BTreeSet<String> {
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

        let configured = keys.iter().filter(counts).map(|key| key.key.name.to_string());
        configured.chain(self.options.records.iter().map(|record| full_name(record))).collect()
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
        for _ in 0..MAX_ALIASES {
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

    /// The candidate that takes the place of an alias. It gets its types, but none of its options.
    /// `None` if no entry can have this name.
    fn candidate_for(&self, target: &DomainName, alias: &EntryCandidate) -> Option<EntryCandidate> {
        let records = parse_typed(target.as_str(), &self.before.owner.value).ok()?;
        let entry = NewEntry {
            record: records.into_iter().next()?,
            options: EntryOptions::default(),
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

    /// Explains that the target takes the place of its alias. Fails if it may not.
    fn replace(
        &self,
        alias: DomainName,
        target: &DomainName,
        has_options: bool,
        edit: &mut PreparedEdit,
    ) -> Result<(), RefusedAlias> {
        if has_options || self.options.audience == AddAudience::Script {
            let reason =
                if has_options { AliasRefusal::Options } else { AliasRefusal::NeedsConsent };
            return Err(RefusedAlias { alias, target: target.clone(), reason });
        }

        edit.explanations.push(format!(
            "{alias} is an alias (CNAME) of {target}, so Dynflare updates that hostname instead, \
             and both follow your IP address"
        ));
        Ok(())
    }
}

impl From<RefusedAlias> for EditError {
    fn from(RefusedAlias { alias, target, reason }: RefusedAlias) -> Self {
        let (remark, way_out) = match reason {
            AliasRefusal::Elsewhere => (
                ", which this account cannot update",
                format!("if {target} is your own hostname, use that instead"),
            ),
            AliasRefusal::OtherAddress => (
                ", which does not have this machine's IP address",
                format!("to point both to this machine, use {target} instead"),
            ),
            AliasRefusal::NeedsConsent => ("", format!("to update both, use {target} instead")),
            AliasRefusal::Options => (
                ", and an alias cannot get options, such as the proxy or a TTL",
                format!("leave the options out, or use {target} instead if they are meant for it"),
            ),
        };

        let cause = format!("the hostname is an alias (CNAME) of {target}{remark}");
        let hint = match dynflare_provider::alias_hint::for_locked_parking_page(&target) {
            Some(hint) => hint.to_owned(),
            None => format!(
                "{way_out}; to give {alias} its own IP address, delete its CNAME record at the \
                 provider"
            ),
        };
        Self::failed(&format!("cannot add {alias}"), &cause, Some(&hint))
    }
}

fn note_left_out(alias: &DomainName, target: &DomainName, edit: &mut PreparedEdit) {
    edit.note(format!(
        "{alias} was left out, because it is an alias (CNAME) of {target}, and gets the same IP \
         address"
    ));
}

/// Most providers show aliases, although Dynflare cannot write them there.
pub(super) fn can_read_aliases(info: &ProviderInfo, adapter: Option<&Adapter>) -> bool {
    matches!(adapter, Some(Adapter::RrSets(rrsets)) if rrsets.lists_aliases_separately())
        || info.types.contains(&RecordType::Cname)
}

/// Some providers write a target relative to the zone, such as `@` at GoDaddy. In the home network,
/// a single label can also be a complete hostname.
pub(super) fn alias_target(set: &FoundRecords) -> Option<DomainName> {
    let target = &set.records.first()?.content;
    let is_public = matches!(&set.adapter, Adapter::RrSets(rrsets) if rrsets.has_public_zones());
    if is_public && !target.contains('.') {
        return DomainName::parse_in(target, &set.zone.name).ok();
    }
    DomainName::parse(target).ok()
}
