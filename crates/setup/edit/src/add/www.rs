//! A person adds `example.org`, which was parked at its registrar. Many registrars give `www` a
//! record of its own, so `www.example.org` still shows the parking page afterwards.
//!
//! This module finds out where `www` leads, so that the result can say so. That is only a note, so
//! whatever cannot be read in time is left out.

use crate::add::aliases::{alias_target, can_read_aliases};
use crate::add::facts::{AddFacts, NewHostname, RecordContent};
use crate::draft::ConfigDraft;
use crate::lookup::{self, FoundRecords, RecordPlace};
use crate::name_answer::{ADDRESS_TYPES, contents, read_from_dns, to_records};
use crate::planned_zones::TIME_FOR_NOTES;
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::{self, AliasEnd, ZoneAnswer, ZoneView, has_proxy};
use dynflare_core::record::{Record, RecordType, RrSetKey};
use futures_util::future::join_all;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::net::IpAddr;
use tokio::time::timeout;

/// A hostname `www` that does not follow its domain.
pub(super) struct RemainingWww {
    pub(super) name: DomainName,
    pub(super) domain: DomainName,
    pub(super) target: WwwTarget,
}

/// Where a hostname leads.
#[derive(PartialEq, Eq)]
pub(super) enum WwwTarget {
    Alias(DomainName),
    /// Those of its A and AAAA records, or of the wildcard that answers for it.
    Values(Vec<String>),
}

impl WwwTarget {
    fn of(records: &[Record]) -> Self {
        zone::alias_target(records).map_or_else(|| Self::Values(contents(records)), Self::Alias)
    }
}

/// The search in one domain.
struct WwwSearch<'s> {
    /// The typed hostname, which is the domain itself.
    domain: &'s NewHostname,
    /// One of its records.
    place: RecordPlace,
    /// The hostnames that are typed, configured or offered.
    known: &'s BTreeSet<&'s DomainName>,
    settings: &'s Settings,
    draft: &'s ConfigDraft,
}

/// Searches the typed domains that do not have this machine's address yet.
pub(super) async fn find(
    facts: &AddFacts,
    settings: &Settings,
    draft: &ConfigDraft,
) -> Vec<RemainingWww> {
    let configured = settings.all_records().filter(|record| record.key().rtype.is_address());
    let mut known: BTreeSet<_> = configured.map(RecordSettings::name).collect();
    known.extend(facts.unlisted.iter().map(|unlisted| &unlisted.name));

    let domains = facts.hostnames.iter().filter(|hostname| is_moving_domain(hostname));
    let mut searches = Vec::new();
    for domain in domains.unique_by(|domain| &domain.name) {
        let key = domain.key(domain.planned_types()[0]);
        let record = settings.records.iter().find(|record| record.account_rrset_key() == key);
        for mut place in lookup::places(record, settings, &draft.adapters) {
            place.zone.clone_from(&domain.zone);
            let search = WwwSearch { domain, place, known: &known, settings, draft };
            searches.push(timeout(TIME_FOR_NOTES, search.run()));
        }
    }
    join_all(searches).await.into_iter().flatten().flatten().collect()
}

/// Whether a hostname is a whole domain, and gets this machine's public address for the first time.
fn is_moving_domain(hostname: &NewHostname) -> bool {
    let name = &hostname.name;
    let zone = hostname.zone.clone().unwrap_or_else(|| lookup::likely_domain(name));
    let records = || hostname.records.values();

    zone == *name
        && records().any(|record| record.has_public_address && !record.desired.is_empty())
        && records().all(|record| record.content != RecordContent::OwnAddress)
}

impl WwwSearch<'_> {
    async fn run(self) -> Option<RemainingWww> {
        let domain = &self.domain.name;
        let name = DomainName::parse_in("www", domain).ok()?;
        let wildcard = DomainName::parse_in("*", domain).ok()?;

        let mut zone = ZoneView::unread(domain.clone());
        let records = self.answer(&name, &mut zone).await?;
        let mut target = WwwTarget::of(&records);
        if self.place.is_write_only() && self.may_change_with_domain(&target, &wildcard).await {
            return None;
        }

        let values = self.final_values(&records, &mut zone).await?;
        if records[0].key.name == wildcard {
            // The user cannot change an alias that only the wildcard has.
            target = WwwTarget::Values(contents(&records));
        }
        let leads_elsewhere = !values.is_empty() && !values.iter().any(|value| self.is_own(value));
        leads_elsewhere.then(|| RemainingWww { name, domain: domain.clone(), target })
    }

    /// Some write-only providers update a wildcard together with its hostname. DNS then also cannot
    /// tell whether the domain already has our address.
    async fn may_change_with_domain(&self, target: &WwwTarget, wildcard: &DomainName) -> bool {
        let in_dns = self.read_from_dns(&self.domain.name).await;
        let Some(WwwTarget::Values(values)) = in_dns.as_deref().map(WwwTarget::of) else {
            return true;
        };
        if values.iter().any(|value| self.is_own(value)) {
            return true;
        }

        let in_dns = self.read_from_dns(wildcard).await;
        let is_from_wildcard = in_dns.is_some_and(|records| WwwTarget::of(&records) == *target);
        is_from_wildcard && (self.known.contains(wildcard) || *target == WwwTarget::Values(values))
    }

    /// The records that answer for a hostname. `None` if there are none, or they need no note.
    async fn answer(&self, name: &DomainName, zone: &mut ZoneView) -> Option<Vec<Record>> {
        loop {
            match zone.answer(name) {
                ZoneAnswer::Own(found) | ZoneAnswer::Wildcard(found) => {
                    return Some(found.to_vec());
                }
                ZoneAnswer::Nothing => return None,
                ZoneAnswer::Unread(keys) => zone.note_read(&keys, self.read(&keys[0].name).await?),
            }
        }
    }

    /// The values at the end of the aliases, or the first target outside of the domain. `None` if
    /// one of these hostnames needs no note.
    async fn final_values(&self, start: &[Record], zone: &mut ZoneView) -> Option<Vec<String>> {
        loop {
            match zone.follow(start).end {
                AliasEnd::Addresses(records) => return Some(contents(records)),
                AliasEnd::OtherZone(name) if self.known.contains(&name) => return None,
                AliasEnd::OtherZone(name) => return Some(vec![name.to_string()]),
                AliasEnd::Broken => return None,
                AliasEnd::Unread(keys) => zone.note_read(&keys, self.read(&keys[0].name).await?),
            }
        }
    }

    /// The records of a hostname in the domain. `None` if they are unknown, or need no note: the
    /// hostname is known, or uses the proxy, which can redirect visitors by itself.
    async fn read(&self, name: &DomainName) -> Option<Vec<Record>> {
        if self.known.contains(name) {
            return None;
        }
        if self.place.is_write_only() {
            return self.read_from_dns(name).await;
        }

        // Most providers refuse to return the addresses of an alias, so that comes first.
        let info = self.draft.provider_of(&self.domain.account)?;
        if can_read_aliases(info, self.place.adapter.as_ref()) {
            let aliases = self.read_unproxied(name, &[RecordType::Cname]).await?;
            if let Some(target) = aliases.iter().find_map(alias_target) {
                return Some(vec![alias(name, &target)]);
            }
        }

        let mut types = ADDRESS_TYPES.to_vec();
        types.retain(|rtype| info.types.contains(rtype));
        let sets = self.read_unproxied(name, &types).await?;
        Some(sets.into_iter().flat_map(|set| set.records).collect())
    }

    async fn read_unproxied(
        &self,
        name: &DomainName,
        types: &[RecordType],
    ) -> Option<Vec<FoundRecords>> {
        let results = lookup::records(&self.places(name, types)).await;
        let sets: Vec<_> = results.into_iter().map(|set| set.ok()?).collect::<Option<_>>()?;
        sets.iter().all(|set| !has_proxy(&set.records)).then_some(sets)
    }

    /// The addresses of an alias would have to be asked from the name servers of its target.
    async fn read_from_dns(&self, name: &DomainName) -> Option<Vec<Record>> {
        if let Some(record) = self.records_in_dns(name, &[RecordType::Cname]).await?.first() {
            return Some(vec![alias(name, &DomainName::parse(&record.content).ok()?)]);
        }
        self.records_in_dns(name, &ADDRESS_TYPES).await
    }

    async fn records_in_dns(&self, name: &DomainName, types: &[RecordType]) -> Option<Vec<Record>> {
        let answers = read_from_dns(&self.places(name, types), self.settings).await;
        let records = answers.iter().flat_map(|(key, set)| to_records(&key.key, set));
        let sorted = records.sorted_by(|one, other| one.content.cmp(&other.content));
        (answers.len() == types.len()).then(|| sorted.collect())
    }

    fn places(&self, name: &DomainName, types: &[RecordType]) -> Vec<RecordPlace> {
        let keys = types.iter().map(|&rtype| RrSetKey { name: name.clone(), rtype });
        keys.map(|key| self.place.with_key(key)).collect()
    }

    fn is_own(&self, value: &str) -> bool {
        let mut desired = self.domain.records.values().flat_map(|record| &record.desired);
        value.parse::<IpAddr>().is_ok_and(|address| desired.any(|own| *own == address))
    }
}

/// An alias with the complete name of its target, which not every provider returns.
fn alias(name: &DomainName, target: &DomainName) -> Record {
    Record::plain(&RrSetKey { name: name.clone(), rtype: RecordType::Cname }, target.as_str())
}
