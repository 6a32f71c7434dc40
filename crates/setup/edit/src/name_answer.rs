//! Reads what answers for a whole name: its addresses of both families, an alias or a wildcard, and
//! the proxy.
//!
//! Other types are not read. A name that only has those hides a wildcard (RFC 4592 §2.2.1), but
//! counts as covered here.

use crate::draft::ConfigDraft;
use crate::lookup::{self, PARALLEL_REQUESTS, RecordPlace};
use dynflare_config::Settings;
use dynflare_core::address::has_only_local_addresses;
use dynflare_core::decision::covering_keys;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, Record, RecordType, RrSetKey};
use dynflare_engine::confirm::{Confirmer, DnsQuestion, NameServers as _};
use dynflare_engine::event::ExistingValues;
use dynflare_provider::Adapter;
use dynflare_report::words::join_some;
use futures_util::{StreamExt as _, stream};
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;
use tokio::time::Instant;

/// The most aliases in a row that are followed.
pub(crate) const MAX_ALIAS_CHAIN: usize = 8;

/// The types that lead visitors to a machine.
pub(super) const ANSWERING_TYPES: [RecordType; 3] =
    [RecordType::A, RecordType::Aaaa, RecordType::Cname];

pub(super) const ADDRESS_TYPES: [RecordType; 2] = [RecordType::A, RecordType::Aaaa];

/// How long the name servers of write-only providers may take for all names.
const DNS_TIMEOUT: Duration = Duration::from_secs(3);

/// What visitors get for a name.
#[derive(Clone, Default)]
pub(super) struct NameAnswer {
    pub(super) sets: BTreeMap<RecordType, ExistingValues>,
    /// The wildcard that has these records, if the name has none of its own.
    pub(super) wildcard: Option<DomainName>,
}

impl NameAnswer {
    pub(super) fn values(&self) -> Vec<String> {
        self.sets.values().flat_map(|set| set.values.clone()).collect()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.sets.values().all(|set| set.values.is_empty())
    }

    /// Whether the name has records that do not come from a wildcard.
    pub(super) fn has_own_records(&self) -> bool {
        !self.is_empty() && self.wildcard.is_none()
    }

    /// One proxied record hides all of them.
    pub(super) fn is_proxied(&self) -> bool {
        self.sets.values().any(|set| set.is_proxied && !set.values.is_empty())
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

pub(super) fn values_of(records: &[Record]) -> ExistingValues {
    ExistingValues {
        values: records.iter().map(|record| record.content.clone()).sorted().collect(),
        is_proxied: records.iter().any(|record| record.attributes.proxied == Some(true)),
        ttl: None,
    }
}

/// The record sets that a task has read so far. None of them is requested again, because providers
/// limit requests.
#[derive(Clone, Default)]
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
        others.retain(|place| self.own_answer(place).is_none() || place.may_be_proxied());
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

    /// The records of the name itself. `None` if they are unknown.
    pub(super) fn own_answer(&self, place: &RecordPlace) -> Option<NameAnswer> {
        let mut answer = NameAnswer::default();
        for rtype in ANSWERING_TYPES {
            if let Some(set) = self.sets.get(&place.with_type(rtype).key) {
                answer.sets.insert(rtype, set.clone());
            }
        }

        let is_alias =
            answer.sets.get(&RecordType::Cname).is_some_and(|set| !set.values.is_empty());
        let has_both_families = ADDRESS_TYPES.iter().all(|rtype| answer.sets.contains_key(rtype));
        (is_alias || has_both_families).then_some(answer)
    }

    /// The records of the name, or else those of the closest wildcard. `None` if they are unknown.
    pub(super) fn answer(&self, place: &RecordPlace) -> Option<NameAnswer> {
        let own = self.own_answer(place)?;
        if !own.is_empty() {
            return Some(own);
        }

        for covering in covering_places(place) {
            let answer = self.own_answer(&covering)?;
            if answer.is_empty() {
                continue;
            }

            let name = covering.key.key.name;
            if name.is_wildcard() {
                return Some(NameAnswer { wildcard: Some(name), ..answer });
            }
            // Another name hides the wildcards above it.
            break;
        }
        Some(own)
    }
}

fn identity(place: &RecordPlace) -> (String, RrSetKey) {
    (place.key.account.clone(), place.key.key.clone())
}

fn is_supported(AccountRrSetKey { account, key }: &AccountRrSetKey, draft: &ConfigDraft) -> bool {
    let Some(info) = draft.provider_of(account) else { return true };
    info.types.contains(&key.rtype) && (info.capabilities.wildcard || !key.name.is_wildcard())
}

/// The record sets above a name. A write-only provider needs none, because answers from DNS include
/// the wildcards.
fn covering_places(place: &RecordPlace) -> Vec<RecordPlace> {
    match &place.zone {
        Some(zone) if !place.is_write_only() => covering_keys(&place.key.key.name, zone)
            .into_iter()
            .map(|key| place.with_key(key))
            .collect(),
        _ => Vec::new(),
    }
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
