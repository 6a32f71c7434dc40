//! Looks up which records the public name servers of a zone return, without waiting for a change.

use crate::confirm::Confirmer;
use crate::confirm::ask::query_server;
use crate::confirm::origin::{check_origin, is_resolver};
use crate::confirm::servers::{ServerList, ServerSearchOutcome, ServerSearchScope, addresses};
use async_trait::async_trait;
use domain::base::Message;
use dynflare_core::address::Family;
use dynflare_core::address::has_only_local_addresses;
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_core::saved_state::dns_finding::{DnsAnswers, DnsObstacle};
use dynflare_net::NetError;
use dynflare_net::dns::{answer_values, delegated_zone, encode_name};
use itertools::Itertools;
use std::iter::successors;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

/// How many servers should answer for a record.
const SAMPLE_SIZE: usize = 3;

/// After this time, further servers are asked in place of those that have not answered.
const REPLACEMENT_DELAY: Duration = Duration::from_millis(500);

/// How long all of them may take to answer.
const ANSWER_TIME: Duration = Duration::from_secs(2);

/// How long the others may take once a server has returned the expected values.
const EXTRA_TIME: Duration = Duration::from_millis(300);

/// A record that is looked up.
#[derive(Clone, Copy, Debug)]
pub struct DnsQuestion<'a> {
    /// Its zone, if the provider has confirmed one.
    pub zone: Option<&'a DomainName>,
    /// Its name and type.
    pub key: &'a RrSetKey,
    /// The values that it should have.
    pub expected: &'a [String],
    /// When the lookup ends at the latest.
    pub deadline: Instant,
}

/// The public name servers.
#[async_trait]
pub trait NameServers: Send + Sync {
    /// What a few servers of its zone return for a record.
    async fn look_up(&self, question: DnsQuestion<'_>) -> DnsAnswers;

    /// The part of the zone that contains this name and is delegated to other name servers. `None`
    /// if there is none, or if no server answers before the deadline.
    async fn find_delegation(
        &self,
        zone: &DomainName,
        key: &RrSetKey,
        deadline: Instant,
    ) -> Option<DomainName>;

    /// The name that has the addresses of this one, after following its aliases. `None` if the
    /// resolvers do not answer.
    async fn canonical_name(&self, key: &RrSetKey) -> Option<DomainName>;

    /// Whether only a later resolver has named the servers that were last asked for this name.
    fn is_fallback(&self, _name: &DomainName) -> bool {
        false
    }
}

/// How the servers of one zone have responded.
#[derive(Debug)]
pub enum ZoneResponse {
    /// What they return for the record.
    Answers(DnsAnswers),
    /// The name is in this zone below theirs.
    Referral(DomainName),
}

/// A response with its server.
type QueryOutcome = Result<(SocketAddr, Message<Vec<u8>>), NetError>;

/// The running queries.
type Queries = JoinSet<QueryOutcome>;

#[async_trait]
impl NameServers for Confirmer {
    async fn look_up(&self, question: DnsQuestion<'_>) -> DnsAnswers {
        let closest = question.zone.unwrap_or(&question.key.name);
        let mut response = self.ask_zone(closest, question).await;

        // Each referral is to a longer part of the name, so the loop ends.
        loop {
            match response {
                ZoneResponse::Answers(answers) => return answers,
                ZoneResponse::Referral(zone) => {
                    response = self.follow_referral(&zone, question).await;
                }
            }
        }
    }

    async fn canonical_name(&self, key: &RrSetKey) -> Option<DomainName> {
        Some(self.resolve(key).await.ok()?.name)
    }

    fn is_fallback(&self, name: &DomainName) -> bool {
        let zones = self.fallback_zones.lock();
        successors(Some(name.clone()), DomainName::parent).any(|zone| zones.contains(&zone))
    }

    /// The resolvers are not asked for the name. They would remember for a while that it does not
    /// exist.
    async fn find_delegation(
        &self,
        zone: &DomainName,
        key: &RrSetKey,
        deadline: Instant,
    ) -> Option<DomainName> {
        let servers = timeout_at(deadline, self.search(zone, ServerSearchScope::Sample))
            .await
            .ok()?
            .into_servers()?;
        let mut queries = self.query_all(servers, key);
        while let Ok(Some(response)) = timeout_at(deadline, queries.join_next()).await {
            let Ok(Ok((_, message))) = response else { continue };
            let delegated = delegated_zone(&message, zone, &key.name);
            if delegated.is_some() || message.header().aa() {
                return delegated;
            }
        }
        None
    }
}

impl Confirmer {
    /// Asks the servers of the zone that contains `closest`.
    pub async fn ask_zone(&self, closest: &DomainName, question: DnsQuestion<'_>) -> ZoneResponse {
        let search = async {
            match question.zone {
                Some(_) => self.find_zone(closest.clone()).await,
                None => self.find_enclosing_zone(closest.clone()).await,
            }
        };

        match timeout_at(question.deadline, search).await {
            Ok(Some((zone, servers))) => self.ask_sample(&zone, servers, question).await,
            Ok(None) | Err(_) => ZoneResponse::Answers(Err(DnsObstacle::NoServers)),
        }
    }

    /// Asks the servers of a zone that its parent has delegated.
    async fn follow_referral(&self, zone: &DomainName, question: DnsQuestion<'_>) -> ZoneResponse {
        match timeout_at(question.deadline, self.search(zone, ServerSearchScope::Sample)).await {
            Ok(
                ServerSearchOutcome::Found(servers) | ServerSearchOutcome::Incomplete(servers, _),
            ) => self.ask_sample(zone, servers, question).await,
            // The resolver hides the servers of a zone that exists.
            Ok(ServerSearchOutcome::NoServers(_)) => {
                ZoneResponse::Answers(Err(DnsObstacle::LocalAnswer))
            }
            Ok(ServerSearchOutcome::Failed(_)) | Err(_) => {
                ZoneResponse::Answers(Err(DnsObstacle::NoServers))
            }
        }
    }

    /// Asks a few servers of a zone. Others replace those that fail or are slow, until one returns
    /// the expected values.
    async fn ask_sample(
        &self,
        zone: &DomainName,
        servers: ServerList,
        question: DnsQuestion<'_>,
    ) -> ZoneResponse {
        let mut deadline = question.deadline.min(Instant::now() + ANSWER_TIME);
        let mut unasked = self.one_address_each(servers);
        let mut next_start = Instant::now();
        let mut queries = Queries::new();

        let mut missing = SAMPLE_SIZE;
        let mut answers = Vec::new();
        let mut obstacle = DnsObstacle::Silence;
        while missing > 0 && Instant::now() < deadline {
            if queries.is_empty() || Instant::now() >= next_start {
                for (server, _) in unasked.drain(..missing.min(unasked.len())) {
                    queries.spawn(self.query(server, question.key));
                }
                next_start = Instant::now() + REPLACEMENT_DELAY;
            }

            let (server, message) =
                match timeout_at(deadline.min(next_start), queries.join_next()).await {
                    Ok(Some(Ok(Ok(response)))) => response,
                    Ok(None) => break,
                    Ok(Some(_)) | Err(_) => continue,
                };
            if let Some(delegated) = delegated_zone(&message, zone, &question.key.name) {
                return ZoneResponse::Referral(delegated);
            }

            match self.read_answer(server, &message, question).await {
                Ok(answer) => {
                    if answer.contains_all(question.expected) {
                        deadline = deadline.min(Instant::now() + EXTRA_TIME);
                        unasked.clear();
                    }
                    answers.push(answer);
                }
                Err(DnsObstacle::Silence) => continue,
                Err(found) => obstacle = obstacle.min(found),
            }
            missing -= 1;
        }
        ZoneResponse::Answers(if answers.is_empty() { Err(obstacle) } else { Ok(answers) })
    }

    /// One address of each server. Those in a family that this machine has come first.
    fn one_address_each(&self, mut servers: ServerList) -> ServerList {
        let families = self.available_families();

        servers.sort_by_key(|(server, _)| !families.contains(&Family::of(server.ip())));
        servers.into_iter().unique_by(|(_, name)| name.clone()).collect()
    }

    /// The records in a response, if visitors get the same.
    async fn read_answer(
        &self,
        server: SocketAddr,
        message: &Message<Vec<u8>>,
        question: DnsQuestion<'_>,
    ) -> Result<RrSet, DnsObstacle> {
        check_origin(server, message)?;
        let answer = read_rrset(message, question.key)?;

        // Either the local network has an entry for the name, or another client has published a
        // private address.
        if has_only_local_addresses(&answer.values) && !answer.contains_all(question.expected) {
            let test = is_resolver(server, self.network.socket_binding());
            if timeout_at(question.deadline, test).await.unwrap_or(true) {
                return Err(DnsObstacle::LocalAnswer);
            }
        }
        Ok(answer)
    }

    /// The addresses of a name at each public name server that answers before the deadline. A
    /// server may return none.
    pub async fn look_up_addresses(&self, key: &RrSetKey, deadline: Instant) -> Vec<Vec<IpAddr>> {
        let search = self.find_enclosing_zone(key.name.clone());
        let Ok(Some((_, servers))) = timeout_at(deadline, search).await else { return Vec::new() };

        let mut answers = self.query_all(servers, key);
        let mut found = Vec::new();
        while let Ok(Some(answer)) = timeout_at(deadline, answers.join_next()).await {
            let Ok(Ok((server, message))) = answer else { continue };
            if check_origin(server, &message).is_ok() {
                found.push(addresses(&message));
            }
        }
        found
    }

    /// Sends one query to each server.
    fn query_all(&self, servers: ServerList, key: &RrSetKey) -> Queries {
        servers.into_iter().map(|(server, _)| self.query(server, key)).collect()
    }

    fn query(
        &self,
        server: SocketAddr,
        key: &RrSetKey,
    ) -> impl Future<Output = QueryOutcome> + use<> {
        let binding = self.network.socket_binding();
        let key = key.clone();
        async move { Ok((server, query_server(server, binding, &key).await?)) }
    }
}

/// The records in an answer, which can be empty.
fn read_rrset(message: &Message<Vec<u8>>, key: &RrSetKey) -> Result<RrSet, DnsObstacle> {
    let read = |rtype| {
        answer_values(message, &encode_name(&key.name), rtype).map_err(|_| DnsObstacle::Silence)
    };
    if key.rtype != RecordType::Cname && !read(RecordType::Cname)?.is_empty() {
        return Err(DnsObstacle::Alias);
    }

    let (ttls, mut values): (Vec<u32>, Vec<String>) = read(key.rtype)?.into_iter().unzip();
    values.sort();
    values.dedup();
    Ok(RrSet { key: key.clone(), ttl: ttls.into_iter().max(), values })
}
