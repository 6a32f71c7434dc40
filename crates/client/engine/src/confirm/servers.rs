//! Finds the servers of a zone: asks the system's resolvers for its NS records and the addresses of
//! the servers.

use crate::confirm::Confirmer;
use crate::confirm::resolver_queries::ResolverError;
use domain::base::name::{FlattenInto, ToName};
use domain::base::{Message, RecordSection, Rtype};
use domain::rdata::{A, Aaaa, Ns};
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_net::BoxFuture;
use dynflare_net::connection::local_address::is_available;
use dynflare_net::dns::{EncodedName, encode_name};
use futures_util::{StreamExt, stream};
use itertools::Itertools;
use parking_lot::Mutex;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout, timeout_at};

/// The maximum number of servers that are asked. Ordinary zones have fewer. The limit prevents a
/// zone from causing many queries.
const MAX_SERVERS: usize = 32;

/// How many addresses of servers are looked up at the same time: both families for nine servers.
const MAX_ADDRESS_LOOKUPS: usize = 18;

/// How long a search for some servers waits for further addresses once it has a usable one.
const EXTRA_ADDRESS_TIME: Duration = Duration::from_millis(500);

/// How long the search for the servers of a name may take before that for its parent starts.
const PARENT_DELAY: Duration = Duration::from_secs(1);

/// The addresses of servers, with their names.
pub(super) type ServerList = Vec<(SocketAddr, String)>;

/// The results of searches by zone, with their times.
pub(super) type RecentSearches = Arc<Mutex<BTreeMap<DomainName, (Instant, ServerSearchOutcome)>>>;

/// The zones whose last search has used an answer of a later resolver.
pub(super) type FallbackZones = Arc<Mutex<BTreeSet<DomainName>>>;

/// The addresses of one server.
#[derive(Clone)]
struct ServerAddresses {
    addresses: Vec<IpAddr>,
    is_from_later_resolver: bool,
}

/// Which servers a search waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ServerSearchScope {
    /// All servers, as a confirmation needs them.
    Complete,
    /// Those whose addresses arrive soon.
    Sample,
}

/// The result of a search.
#[derive(Clone, Debug)]
pub(super) enum ServerSearchOutcome {
    /// All servers. There is at least one.
    Found(ServerList),
    /// At least one server, and why others may be missing.
    Incomplete(ServerList, String),
    /// The zone has no servers, for this reason. Another search would soon have the same result.
    NoServers(String),
    /// The search failed.
    Failed(ResolverError),
}

impl ServerSearchOutcome {
    /// The servers that were found, even if others are missing.
    pub(super) fn into_servers(self) -> Option<ServerList> {
        match self {
            Self::Found(servers) | Self::Incomplete(servers, _) => Some(servers),
            Self::NoServers(_) | Self::Failed(_) => None,
        }
    }

    /// Whether another search would soon have the same result.
    pub(super) fn is_final(&self) -> bool {
        matches!(self, Self::Found(_) | Self::NoServers(_))
    }
}

impl Confirmer {
    /// The closest zone that contains the name, and some of its servers with their names.
    pub async fn find_zone(&self, name: DomainName) -> Option<(DomainName, ServerList)> {
        let mut zone = name;
        loop {
            match self.search(&zone, ServerSearchScope::Sample).await {
                ServerSearchOutcome::NoServers(_) => zone = zone.parent()?,
                outcome => return Some((zone, outcome.into_servers()?)),
            }
        }
    }

    /// Like [`Self::find_zone`], but skips names for which the resolver fails or is slow, as some
    /// are for the NS records of a name at Duck DNS. A skipped name may be a zone, so the servers
    /// may respond with a referral.
    pub(super) fn find_enclosing_zone(
        &self,
        name: DomainName,
    ) -> BoxFuture<'_, Option<(DomainName, ServerList)>> {
        Box::pin(async move {
            let mut own_search = pin!(self.search(&name, ServerSearchScope::Sample));
            let mut parent_search = pin!(async { self.find_enclosing_zone(name.parent()?).await });
            let own_zone =
                |outcome: ServerSearchOutcome| Some((name.clone(), outcome.into_servers()?));

            let outcome = if let Ok(outcome) = timeout(PARENT_DELAY, &mut own_search).await {
                outcome
            } else {
                tokio::select! {
                    biased;
                    outcome = &mut own_search => outcome,
                    parent = &mut parent_search => {
                        return if parent.is_some() { parent } else { own_zone(own_search.await) };
                    }
                }
            };

            // A resolver that has answered neither search until now is silent, and is not waited
            // for any longer.
            match outcome {
                ServerSearchOutcome::NoServers(_)
                | ServerSearchOutcome::Failed(ResolverError { is_server_failure: true, .. }) => {
                    parent_search.await
                }
                outcome => own_zone(outcome),
            }
        })
    }

    /// Searches once for the servers of a zone, unless there is a recent result.
    pub(super) async fn search(
        &self,
        zone: &DomainName,
        scope: ServerSearchScope,
    ) -> ServerSearchOutcome {
        let is_recent = |time: &Instant| time.elapsed() < self.reuse_time;
        if let Some((_, outcome)) =
            self.searches.lock().get(zone).filter(|(time, _)| is_recent(time))
        {
            return outcome.clone();
        }
        let outcome = self.find_servers(zone, scope).await;
        if outcome.is_final() {
            let mut recent = self.searches.lock();
            recent.retain(|_, (time, _)| is_recent(time));
            recent.insert(zone.clone(), (Instant::now(), outcome.clone()));
        }
        outcome
    }

    async fn find_servers(
        &self,
        zone: &DomainName,
        scope: ServerSearchScope,
    ) -> ServerSearchOutcome {
        let encoded = encode_name(zone);
        let answer = match self.race_resolvers(&encoded, Rtype::NS).await {
            Ok(answer) => answer,
            Err(error) => return ServerSearchOutcome::Failed(error),
        };
        let names = names(&answer.message, &encoded);
        if names.is_empty() {
            self.note_fallback(zone, false);
            return ServerSearchOutcome::NoServers(format!(
                "the resolver returned no name servers for {zone}"
            ));
        }

        let questions =
            names.iter().take(MAX_SERVERS).cartesian_product([Rtype::A, Rtype::AAAA]).collect_vec();
        let results = self.find_addresses(&questions, scope).await;

        let is_fallback = answer.is_from_later_resolver
            || results.iter().flatten().any(|found| found.is_from_later_resolver);
        self.note_fallback(zone, is_fallback);

        let mut servers = Vec::new();
        let mut failure = None;
        for ((name, _), result) in questions.iter().zip(results) {
            // Compressed names repeat the random letter case of the query.
            let label = name.to_string().to_lowercase();
            let server = |address| (SocketAddr::new(address, self.options.port), label.clone());
            match result {
                Ok(found) => servers.extend(found.addresses.into_iter().map(server)),
                Err(error) => failure = Some(error),
            }
        }
        servers.truncate(MAX_SERVERS);

        match failure {
            Some(error) if servers.is_empty() => ServerSearchOutcome::Failed(error),
            Some(error) => ServerSearchOutcome::Incomplete(servers, error.reason),
            None if servers.is_empty() => ServerSearchOutcome::NoServers(format!(
                "the name servers of {zone} have no addresses"
            )),
            None => ServerSearchOutcome::Found(servers),
        }
    }

    fn note_fallback(&self, zone: &DomainName, is_fallback: bool) {
        let mut zones = self.fallback_zones.lock();
        if is_fallback {
            zones.insert(zone.clone());
        } else {
            zones.remove(zone);
        }
    }

    /// Looks up addresses in parallel. Returns one result per question, in order.
    async fn find_addresses(
        &self,
        questions: &[(&EncodedName, Rtype)],
        scope: ServerSearchScope,
    ) -> Vec<Result<ServerAddresses, ResolverError>> {
        let mut lookups = Vec::new();
        for (index, &(name, rtype)) in questions.iter().enumerate() {
            lookups.push(async move { (index, self.race_resolvers(name, rtype).await) });
        }
        let mut lookups = stream::iter(lookups).buffer_unordered(MAX_ADDRESS_LOOKUPS);

        let families = self.available_families();
        let mut results =
            vec![Err(ResolverError::new("the resolver did not answer in time")); questions.len()];
        let mut deadline = None;
        loop {
            let next = match deadline {
                Some(deadline) => timeout_at(deadline, lookups.next()).await.unwrap_or_default(),
                None => lookups.next().await,
            };
            let Some((index, response)) = next else { return results };
            results[index] = response.map(|answer| ServerAddresses {
                addresses: addresses(&answer.message),
                is_from_later_resolver: answer.is_from_later_resolver,
            });

            let is_usable = results[index]
                .iter()
                .flat_map(|found| &found.addresses)
                .any(|address| families.contains(&Family::of(*address)));
            if is_usable && scope == ServerSearchScope::Sample {
                deadline.get_or_insert(Instant::now() + EXTRA_ADDRESS_TIME);
            }
        }
    }

    /// The address families in which this machine can ask servers.
    pub(super) fn available_families(&self) -> Vec<Family> {
        let binding = self.network.socket_binding();
        Family::BOTH.into_iter().filter(|family| is_available(*family, binding)).collect()
    }
}

/// The names of the servers, without duplicates.
fn names(message: &Message<Vec<u8>>, zone: &EncodedName) -> Vec<EncodedName> {
    let records = message.answer().into_iter().flat_map(RecordSection::limit_to_in::<Ns<_>>);
    let of_zone = records.flatten().filter(|record| record.owner().name_eq(zone));
    of_zone.map(|record| record.data().nsdname().flatten_into()).unique().collect()
}

/// The addresses in an answer. Their owner names are not compared with the question, because the
/// resolver is trusted and has followed aliases.
pub(super) fn addresses(message: &Message<Vec<u8>>) -> Vec<IpAddr> {
    let mut addresses = Vec::new();
    for record in message.answer().into_iter().flatten().filter_map(Result::ok) {
        if let Ok(Some(a)) = record.to_record::<A>() {
            addresses.push(a.data().addr().into());
        } else if let Ok(Some(aaaa)) = record.to_record::<Aaaa>() {
            addresses.push(aaaa.data().addr().into());
        }
    }
    addresses
}
