//! Looks up which records the name servers of a zone return, without waiting for a change.

use super::Confirmer;
use super::ask::query_server;
use super::servers::{ServerSearchOutcome, addresses};
use domain::base::Message;
use domain::base::iana::Rcode;
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_core::record::{RrSet, RrSetKey};
use dynflare_net::NetError;
use dynflare_net::dns::{answer_values, delegated_zone, encode_name};
use dynflare_net::local_address::is_available;
use itertools::Itertools;
use std::net::{IpAddr, SocketAddr};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout_at};

/// How many servers [`Confirmer::sample`] asks.
const SAMPLE_SIZE: usize = 3;

impl Confirmer {
    /// Asks name servers for the records of a name. Some of them receive changes late, so an answer with `values`
    /// takes precedence. `None` if no server returns a record before the deadline.
    pub async fn look_up(&self, key: &RrSetKey, values: &[String], deadline: Instant) -> Option<RrSet> {
        let (_, servers) = timeout_at(deadline, self.find_zone(key.name.clone())).await.ok()??;
        let mut answers = self.query_all(servers, key);
        let mut other = None;
        while let Ok(Some(answer)) = timeout_at(deadline, answers.join_next()).await {
            let Ok(Ok(message)) = answer else { continue };
            let Some(rrset) = read_rrset(&message, key).filter(|rrset| !rrset.values.is_empty()) else {
                continue;
            };
            if rrset.contains_all(values) {
                return Some(rrset);
            }
            other.get_or_insert(rrset);
        }
        other
    }

    /// The records of a name at a few name servers of its zone, as far as they answer before the deadline.
    pub async fn sample(&self, zone: Option<&DomainName>, key: &RrSetKey, deadline: Instant) -> Vec<RrSet> {
        let search = async {
            match zone {
                Some(zone) => self.search(zone).await.into_servers(),
                None => self.find_zone(key.name.clone()).await.map(|(_, servers)| servers),
            }
        };
        let servers = timeout_at(deadline, search).await.ok().flatten().unwrap_or_default();

        // Most servers have several addresses, and this machine may lack a family.
        let binding = self.network.socket_binding();
        let families = Family::BOTH.map(|family| is_available(family, binding).then_some(family));
        let servers = servers
            .into_iter()
            .sorted_by_key(|(server, _)| !families.contains(&Some(Family::of(server.ip()))));
        let servers = servers.unique_by(|(_, name)| name.clone()).take(SAMPLE_SIZE);

        let mut answers = self.query_all(servers.collect(), key);
        let mut found = Vec::new();
        while let Ok(Some(answer)) = timeout_at(deadline, answers.join_next()).await {
            let Ok(Ok(message)) = answer else { continue };
            found.extend(read_rrset(&message, key));
        }
        found
    }

    /// The addresses of a name at each name server that answers before the deadline. A server may return none.
    pub async fn look_up_addresses(&self, key: &RrSetKey, deadline: Instant) -> Vec<Vec<IpAddr>> {
        let zone = timeout_at(deadline, self.find_zone(key.name.clone())).await.ok().flatten();
        let mut answers = self.query_all(zone.map(|(_, servers)| servers).unwrap_or_default(), key);
        let mut found = Vec::new();
        while let Ok(Some(answer)) = timeout_at(deadline, answers.join_next()).await {
            let Ok(Ok(message)) = answer else { continue };
            if is_authoritative(&message) {
                found.push(addresses(&message));
            }
        }
        found
    }

    /// Sends one query to each server.
    fn query_all(
        &self,
        servers: Vec<(SocketAddr, String)>,
        key: &RrSetKey,
    ) -> JoinSet<Result<Message<Vec<u8>>, NetError>> {
        let binding = self.network.socket_binding();
        let query = |(server, _)| {
            let key = key.clone();
            async move { query_server(server, binding, &key).await }
        };
        servers.into_iter().map(query).collect()
    }

    /// The part of the zone that contains this name and is delegated to other name servers. `None` if there is none, or
    /// if no server answers before the deadline.
    ///
    /// The resolvers are not asked for the name. They would remember for a while that it does not exist.
    pub async fn find_delegation(
        &self,
        zone: &DomainName,
        key: &RrSetKey,
        deadline: Instant,
    ) -> Option<DomainName> {
        let servers = timeout_at(deadline, self.search(zone)).await.ok()?.into_servers()?;
        let mut answers = self.query_all(servers, key);
        while let Ok(Some(answer)) = timeout_at(deadline, answers.join_next()).await {
            let Ok(Ok(message)) = answer else { continue };
            let delegated = delegated_zone(&message, zone, &key.name);
            if delegated.is_some() || message.header().aa() {
                return delegated;
            }
        }
        None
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

/// The records in an answer, which can be empty. `None` if the answer has no authority.
fn read_rrset(message: &Message<Vec<u8>>, key: &RrSetKey) -> Option<RrSet> {
    if !is_authoritative(message) {
        return None;
    }

    let (ttls, mut values): (Vec<u32>, Vec<String>) =
        answer_values(message, &encode_name(&key.name), key.rtype).ok()?.into_iter().unzip();
    values.sort();
    values.dedup();
    Some(RrSet { key: key.clone(), ttl: ttls.into_iter().max(), values })
}

fn is_authoritative(message: &Message<Vec<u8>>) -> bool {
    message.header().aa() && matches!(message.header().rcode(), Rcode::NOERROR | Rcode::NXDOMAIN)
}
