//! Reads what answers for a whole name: its addresses of both families, an alias or a wildcard, and
//! the proxy. [`ZoneView`] decides which of these it is.

use crate::draft::ConfigDraft;
use crate::lookup::{self, PARALLEL_REQUESTS, RecordPlace};
use dynflare_config::Settings;
use dynflare_core::address::has_only_local_addresses;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::{ZoneAnswer, ZoneView, answering_keys, has_proxy};
use dynflare_core::record::{AccountRrSetKey, Record, RecordAttributes, RecordType, RrSetKey};
use dynflare_engine::confirm::{Confirmer, DnsQuestion, NameServers as _};
use dynflare_engine::event::ExistingValues;
use dynflare_provider::Adapter;
use dynflare_report::words::join_some;
use futures_util::{StreamExt as _, stream};
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::fmt;
use std::slice;
use std::time::Duration;
use tokio::time::Instant;

pub(super) const ADDRESS_TYPES: [RecordType; 2] = [RecordType::A, RecordType::Aaaa];

/// How long the name servers of write-only providers may take for all names.
const DNS_TIMEOUT: Duration = Duration::from_secs(3);

/// What visitors get for a name.
#[derive(Clone, Default)]
pub(super) struct NameAnswer {
    /// The types that have been read. Some may have no records.
    pub(super) sets: BTreeMap<RecordType, Vec<Record>>,
    /// The wildcard that has these records, if the name has none of its own.
    pub(super) wildcard: Option<DomainName>,
}

impl NameAnswer {
    /// The records of the name, or else those of the closest wildcard. `None` if they are unknown.
    pub(super) fn of(name: &DomainName, zone: &ZoneView) -> Option<Self> {
        let wildcard = match zone.answer(name) {
            ZoneAnswer::Own(_) | ZoneAnswer::Nothing => None,
            ZoneAnswer::Wildcard(records) => Some(records[0].key.name.clone()),
            ZoneAnswer::Unread(_) => return None,
        };

        let keys = answering_keys(wildcard.as_ref().unwrap_or(name));
        let sets = keys.iter().filter_map(|key| Some((key.rtype, zone.rrset(key)?))).collect();
        Some(Self { sets, wildcard })
    }

    pub(super) fn records(&self) -> Vec<Record> {
        self.sets.values().flatten().cloned().collect()
    }

    pub(super) fn values(&self) -> Vec<String> {
        self.sets.values().flat_map(|set| contents(set)).collect()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.sets.values().all(Vec::is_empty)
    }

    /// Whether the name has records that do not come from a wildcard.
    pub(super) fn has_own_records(&self) -> bool {
        !self.is_empty() && self.wildcard.is_none()
    }

    pub(super) fn is_proxied(&self) -> bool {
        has_proxy(self.sets.values().flatten())
    }
}

impl fmt::Display for NameAnswer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.is_empty() {
            return formatter.write_str("no address");
        }
        formatter.write_str(&join_some(&self.values()))?;
        if self.is_proxied() {
            formatter.write_str(" via Cloudflare's proxy")?;
        }
        if let Some(wildcard) = &self.wildcard {
            write!(formatter, " (from {wildcard})")?;
        }
        Ok(())
    }
}

pub(super) fn contents(records: &[Record]) -> Vec<String> {
    records.iter().map(|record| record.content.clone()).collect()
}

pub(super) fn values_of(records: &[Record]) -> ExistingValues {
    let values = contents(records).into_iter().sorted().collect();
    ExistingValues { values, is_proxied: has_proxy(records), ttl: None }
}

/// The values as records. If one of them has the proxy, all of them get it.
pub(super) fn to_records(key: &RrSetKey, set: &ExistingValues) -> Vec<Record> {
    let attributes =
        RecordAttributes { proxied: Some(set.is_proxied), ..RecordAttributes::default() };
    let record =
        |value: &String| Record { attributes: attributes.clone(), ..Record::plain(key, value) };
    set.values.iter().map(record).collect()
}

/// The record sets that a task has read so far, in all accounts and zones. None of them is
/// requested again, because providers limit requests.
#[derive(Default)]
pub(super) struct KnownRecords {
    pub(super) sets: BTreeMap<AccountRrSetKey, ExistingValues>,
    /// The answers of DNS that the local network may have made. They only lead to a question.
    pub(super) local_answers: BTreeMap<AccountRrSetKey, ExistingValues>,
}

impl KnownRecords {
    /// Reads both families of the names of these places.
    pub(super) async fn read_names(
        &mut self,
        names: &[RecordPlace],
        draft: &ConfigDraft,
        settings: &Settings,
    ) -> Result<(), Fault> {
        let mut places = names.to_vec();
        places.extend(
            names.iter().flat_map(|place| ADDRESS_TYPES.map(|rtype| place.with_type(rtype))),
        );
        // Other providers report an alias themselves.
        let write_only = names.iter().filter(|place| place.is_write_only());
        places.extend(write_only.map(|place| place.with_type(RecordType::Cname)));
        let places = places.into_iter().unique_by(identity).collect_vec();

        for (key, answer) in ask_name_servers(&places, settings).await {
            let known = if is_trusted(&answer) { &mut self.sets } else { &mut self.local_answers };
            known.insert(key, answer);
        }
        self.read(places, draft).await
    }

    /// Reads the wildcards above these names.
    pub(super) async fn read_wildcards(
        &mut self,
        names: &[&RecordPlace],
        draft: &ConfigDraft,
    ) -> Result<(), Fault> {
        let covering = names.iter().copied().flat_map(covering_places).unique_by(identity);

        // Most providers refuse to return the addresses of an alias, so the aliases come first.
        let (aliases, mut others): (Vec<_>, Vec<_>) = covering.partition(|place: &RecordPlace| {
            place.key.key.rtype == RecordType::Cname && !place.may_be_proxied()
        });
        self.read(aliases, draft).await?;
        others.retain(|place| {
            place.may_be_proxied() || self.zone_around(place).own_records(place.name()).is_err()
        });
        self.read(others, draft).await
    }

    /// What cannot be read stays unknown, because credentials may be limited to a name. That is
    /// only an error if a proxy could be overlooked.
    async fn read(&mut self, places: Vec<RecordPlace>, draft: &ConfigDraft) -> Result<(), Fault> {
        let mut missing = Vec::new();
        for place in places {
            if self.sets.contains_key(&place.key) || place.is_write_only() {
                continue;
            }
            if is_supported(&place.key, draft) {
                missing.push(place);
            } else {
                self.sets.insert(place.key, ExistingValues::default());
            }
        }

        for (place, result) in missing.iter().zip(lookup::records(&missing).await) {
            match result {
                Ok(Some(found)) => {
                    self.sets.insert(place.key.clone(), values_of(&found.records));
                }
                Err(fault) if place.may_be_proxied() => return Err(fault),
                Ok(None) | Err(_) => {}
            }
        }
        Ok(())
    }

    /// The known part of the zone that decides what answers for the name of a place.
    pub(super) fn zone_around(&self, place: &RecordPlace) -> ZoneView {
        let mut zone = unread_zone(place);
        for name in deciding_names(place) {
            let [alias, ipv4, ipv6] = answering_keys(&name);
            for key in [&alias, &ipv4, &ipv6] {
                if let Some(set) = self.sets.get(&place.with_key(key.clone()).key) {
                    zone.note_read(slice::from_ref(key), to_records(key, set));
                }
            }

            // Providers report an alias themselves, by refusing to read or to write its addresses.
            if zone.own_records(&name).is_err_and(|unread| unread == slice::from_ref(&alias)) {
                zone.note_read(&[alias], []);
            }
        }
        zone
    }
}

/// The zone of a place. If its wildcards cannot or need not be read, the name stands for the zone.
/// Answers from DNS already include the wildcards of a write-only provider.
fn unread_zone(place: &RecordPlace) -> ZoneView {
    let zone = place.zone.as_ref().filter(|_| !place.is_write_only());
    ZoneView::unread(zone.unwrap_or(place.name()).clone())
}

/// The name of a place, and the names above it that decide which wildcard answers.
pub(super) fn deciding_names(place: &RecordPlace) -> Vec<DomainName> {
    let mut names = vec![place.name().clone()];
    names.extend(unread_zone(place).covering_names(place.name()));
    names
}

fn identity(place: &RecordPlace) -> (String, RrSetKey) {
    (place.key.account.clone(), place.key.key.clone())
}

fn is_supported(AccountRrSetKey { account, key }: &AccountRrSetKey, draft: &ConfigDraft) -> bool {
    let Some(info) = draft.provider_of(account) else { return true };
    info.types.contains(&key.rtype) && (info.capabilities.wildcard || !key.name.is_wildcard())
}

/// The record sets above a name.
fn covering_places(place: &RecordPlace) -> Vec<RecordPlace> {
    let names = unread_zone(place).covering_names(place.name());
    names.iter().flat_map(answering_keys).map(|key| place.with_key(key)).collect()
}

/// What the name servers return for those of the places that are at write-only providers, as far as
/// DNS can tell.
pub async fn read_from_dns(
    places: &[RecordPlace],
    settings: &Settings,
) -> BTreeMap<AccountRrSetKey, ExistingValues> {
    let mut answers = ask_name_servers(places, settings).await;
    answers.retain(|_, answer| is_trusted(answer));
    answers
}

/// The local network may have made an answer with only local addresses.
fn is_trusted(answer: &ExistingValues) -> bool {
    !has_only_local_addresses(&answer.values)
}

async fn ask_name_servers(
    places: &[RecordPlace],
    settings: &Settings,
) -> BTreeMap<AccountRrSetKey, ExistingValues> {
    let confirmer = lookup::confirmer(settings);
    let deadline = Instant::now() + DNS_TIMEOUT;
    let mut lookups = Vec::new();
    for RecordPlace { key, adapter, .. } in places.iter().filter(|place| place.is_compared_with_dns)
    {
        if matches!(adapter, Some(Adapter::Push(adapter)) if adapter.is_in_dns(&key.key.name)) {
            lookups.push(async { Some((key.clone(), ask(&confirmer, &key.key, deadline).await?)) });
        }
    }

    let answers: Vec<_> = stream::iter(lookups).buffered(PARALLEL_REQUESTS).collect().await;
    answers.into_iter().flatten().collect()
}

/// What a name server returns for a record. `None` if DNS cannot tell.
pub(super) async fn look_up(
    confirmer: &Confirmer,
    key: &RrSetKey,
    deadline: Instant,
) -> Option<ExistingValues> {
    ask(confirmer, key, deadline).await.filter(is_trusted)
}

async fn ask(confirmer: &Confirmer, key: &RrSetKey, deadline: Instant) -> Option<ExistingValues> {
    if Instant::now() >= deadline {
        return None;
    }

    let start = lookup::search_start(&key.name);
    let question = DnsQuestion { zone: Some(&start), key, expected: &[], deadline };
    let values = confirmer.look_up(question).await.ok()?.pop()?.values;

    Some(ExistingValues { values, ..ExistingValues::default() })
}
