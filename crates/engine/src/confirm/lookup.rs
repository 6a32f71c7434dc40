//! Looks up which records the public name servers of a zone return, without waiting for a change.

use super::Confirmer;
use super::ask::query_server;
use super::origin::{check_origin, is_resolver};
use super::servers::{ServerSearchOutcome, addresses};
use async_trait::async_trait;
use domain::base::Message;
use dynflare_core::address::Family;
use dynflare_core::dns_finding::{DnsAnswers, DnsObstacle, has_only_local_addresses};
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_net::NetError;
use dynflare_net::dns::{answer_values, delegated_zone, encode_name};
use dynflare_net::local_address::is_available;
use itertools::Itertools;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

/// How many servers are asked for a record.
const SAMPLE_SIZE: usize = 3;

/// How long they may take to answer.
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

    /// The part of the zone that contains this name and is delegated to other name servers. `None` if there is none, or
    /// if no server answers before the deadline.
    async fn find_delegation(
        &self,
        zone: &DomainName,
        key: &RrSetKey,
        deadline: Instant,
    ) -> Option<DomainName>;
}

/// How the servers of one zone have responded.
#[derive(Debug)]
pub enum ZoneResponse {
    /// What they return for the record.
    Answers(DnsAnswers),
    /// The name is in this zone below theirs.
    Referral(DomainName),
}

/// The running queries, each with its server.
type Queries = JoinSet<Result<(SocketAddr, Message<Vec<u8>>), NetError>>;

#[async_trait]
impl NameServers for Confirmer {
    async fn look_up(&self, question: DnsQuestion<'_>) -> DnsAnswers {
        let closest = question.zone.unwrap_or(&question.key.name);
        let delegated = match self.ask_zone(closest, question).await {
            ZoneResponse::Answers(answers) => return answers,
            ZoneResponse::Referral(zone) => zone,
        };

        match self.ask_zone(&delegated, question).await {
            ZoneResponse::Answers(answers) => answers,
            // The resolver hides the servers of a zone that exists.
            ZoneResponse::Referral(_) => Err(DnsObstacle::LocalAnswer),
        }
    }

    /// The resolvers are not asked for the name. They would remember for a while that it does not exist.
    async fn find_delegation(
        &self,
        zone: &DomainName,
        key: &RrSetKey,
        deadline: Instant,
    ) -> Option<DomainName> {
        let servers = timeout_at(deadline, self.search(zone)).await.ok()?.into_servers()?;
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
        let Ok(Some((zone, servers))) = timeout_at(question.deadline, self.find_zone(closest.clone())).await
        else {
            return ZoneResponse::Answers(Err(DnsObstacle::NoServers));
        };

        let mut deadline = question.deadline.min(Instant::now() + ANSWER_TIME);
        let mut queries = self.query_all(self.sample(servers), question.key);
        let mut answers = Vec::new();
        let mut obstacle = DnsObstacle::Silence;
        while let Ok(Some(response)) = timeout_at(deadline, queries.join_next()).await {
            let Ok(Ok((server, message))) = response else { continue };
            if let Some(delegated) = delegated_zone(&message, &zone, &question.key.name) {
                return ZoneResponse::Referral(delegated);
            }

            match self.read_answer(server, &message, question).await {
                Ok(answer) => {
                    if answer.contains_all(question.expected) {
                        deadline = deadline.min(Instant::now() + EXTRA_TIME);
                    }
                    answers.push(answer);
                }
                Err(found) => obstacle = obstacle.min(found),
            }
        }
        ZoneResponse::Answers(if answers.is_empty() { Err(obstacle) } else { Ok(answers) })
    }

    /// One address each of a few servers, in a family that this machine has.
    fn sample(&self, mut servers: Vec<(SocketAddr, String)>) -> Vec<(SocketAddr, String)> {
        let binding = self.network.socket_binding();
        let families: Vec<Family> =
            Family::BOTH.into_iter().filter(|family| is_available(*family, binding)).collect();

        servers.sort_by_key(|(server, _)| !families.contains(&Family::of(server.ip())));
        servers.into_iter().unique_by(|(_, name)| name.clone()).take(SAMPLE_SIZE).collect()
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

        // Either the local network has an entry for the name, or another client has published a private address.
        if has_only_local_addresses(&answer.values) && !answer.contains_all(question.expected) {
            let test = is_resolver(server, self.network.socket_binding());
            if timeout_at(question.deadline, test).await.unwrap_or(true) {
                return Err(DnsObstacle::LocalAnswer);
            }
        }
        Ok(answer)
    }

    /// The addresses of a name at each public name server that answers before the deadline. A server may return none.
    pub async fn look_up_addresses(&self, key: &RrSetKey, deadline: Instant) -> Vec<Vec<IpAddr>> {
        let zone = timeout_at(deadline, self.find_zone(key.name.clone())).await.ok().flatten();
        let mut answers = self.query_all(zone.map(|(_, servers)| servers).unwrap_or_default(), key);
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
    fn query_all(&self, servers: Vec<(SocketAddr, String)>, key: &RrSetKey) -> Queries {
        let binding = self.network.socket_binding();
        let query = |(server, _)| {
            let key = key.clone();
            async move { Ok((server, query_server(server, binding, &key).await?)) }
        };
        servers.into_iter().map(query).collect()
    }

    /// The closest zone that contains the name, and its servers with their names. Records at write-only providers often
    /// have no configured zone.
    pub async fn find_zone(&self, name: DomainName) -> Option<(DomainName, Vec<(SocketAddr, String)>)> {
        let mut zone = name;
        loop {
            match self.search(&zone).await {
                ServerSearchOutcome::Found(servers) => return Some((zone, servers)),
                ServerSearchOutcome::NoServers(_) => zone = zone.parent()?,
                ServerSearchOutcome::Failed(_) => return None,
            }
        }
    }
}

/// The records in an answer, which can be empty.
fn read_rrset(message: &Message<Vec<u8>>, key: &RrSetKey) -> Result<RrSet, DnsObstacle> {
    let read =
        |rtype| answer_values(message, &encode_name(&key.name), rtype).map_err(|_| DnsObstacle::Silence);
    if key.rtype != RecordType::Cname && !read(RecordType::Cname)?.is_empty() {
        return Err(DnsObstacle::Alias);
    }

    let (ttls, mut values): (Vec<u32>, Vec<String>) = read(key.rtype)?.into_iter().unzip();
    values.sort();
    values.dedup();
    Ok(RrSet { key: key.clone(), ttl: ttls.into_iter().max(), values })
}
