//! Finds the servers of a zone: asks the system's resolvers for its NS records and the addresses of the
//! servers.

use super::resolvers::Resolvers;
use domain::base::iana::{Class, Rcode};
use domain::base::name::{FlattenInto, ToName};
use domain::base::{Message, Rtype};
use domain::rdata::{A, Aaaa, Ns};
use dynflare_core::name::DomainName;
use dynflare_net::dns::exchange::{DnsTimeouts, ask};
use dynflare_net::dns::{CaseMatching, DnsLookup, DnsQuery, EncodedName, PAYLOAD, Recursion, encode_name};
use dynflare_net::{ConnectionRoute, SocketBinding};
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::time::Instant;

/// Longer limits, because a resolver may have to ask many other servers first.
const TIMEOUTS: DnsTimeouts =
    DnsTimeouts { first: Duration::from_secs(1), udp: Duration::from_secs(3), tcp: Duration::from_secs(3) };

/// The maximum number of servers that are asked. Ordinary zones have fewer. The limit prevents a zone from
/// causing many queries.
const MAX_SERVERS: usize = 32;

/// How long the result of a search is used again. Many names of a zone change together, and resolvers limit the number of
/// queries.
const REUSE_TIME: Duration = Duration::from_secs(10);

/// The results of searches by zone, with their times.
pub(super) type RecentSearches = Arc<Mutex<BTreeMap<DomainName, (Instant, ServerSearchOutcome)>>>;

/// Finds the servers of one zone.
pub(super) struct ZoneServerFinder {
    pub(super) zone: DomainName,
    pub(super) resolvers: Resolvers,
    pub(super) port: u16,
    pub(super) binding: SocketBinding,
    pub(super) recent: RecentSearches,
}

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ServerSearchOutcome {
    /// The servers with their names. There is at least one.
    Found(Vec<(SocketAddr, String)>),
    /// The zone has no servers, for this reason. Another search would soon have the same result.
    NoServers(String),
    /// The search failed, for this reason.
    Failed(String),
}

impl ZoneServerFinder {
    /// Searches once, unless there is a recent result.
    pub(super) async fn search(&self) -> ServerSearchOutcome {
        let is_recent = |time: &Instant| time.elapsed() < REUSE_TIME;
        if let Some((_, outcome)) =
            self.recent.lock().await.get(&self.zone).filter(|(time, _)| is_recent(time))
        {
            return outcome.clone();
        }
        let outcome = self.ask_resolvers().await;
        if !matches!(outcome, ServerSearchOutcome::Failed(_)) {
            let mut recent = self.recent.lock().await;
            recent.retain(|_, (time, _)| is_recent(time));
            recent.insert(self.zone.clone(), (Instant::now(), outcome.clone()));
        }
        outcome
    }

    async fn ask_resolvers(&self) -> ServerSearchOutcome {
        let zone = encode_name(&self.zone);
        let message = match self.resolve(&zone, Rtype::NS).await {
            Ok(message) => message,
            Err(reason) => return ServerSearchOutcome::Failed(reason),
        };
        let names = names(&message, &zone);
        if names.is_empty() {
            return ServerSearchOutcome::NoServers(format!(
                "the resolver returned no name servers for {}",
                self.zone
            ));
        }
        let mut servers = Vec::new();
        let mut failure = None;
        for name in &names {
            let (v4, v6) = tokio::join!(self.resolve(name, Rtype::A), self.resolve(name, Rtype::AAAA));
            for message in [v4, v6] {
                match message {
                    Ok(message) => servers.extend(
                        addresses(&message)
                            .into_iter()
                            .map(|address| (SocketAddr::new(address, self.port), name.to_string())),
                    ),
                    Err(reason) => failure = Some(reason),
                }
            }
        }
        servers.truncate(MAX_SERVERS);
        match failure {
            // With an incomplete list, a change would be confirmed before all servers have it.
            Some(reason) => ServerSearchOutcome::Failed(reason),
            None if servers.is_empty() => {
                ServerSearchOutcome::NoServers(format!("the name servers of {} have no addresses", self.zone))
            }
            None => ServerSearchOutcome::Found(servers),
        }
    }

    /// Asks the resolvers in order until one answers.
    pub(super) async fn resolve(&self, name: &EncodedName, rtype: Rtype) -> Result<Message<Vec<u8>>, String> {
        let lookup = DnsLookup {
            name,
            rtype,
            class: Class::IN,
            recursion: Recursion::Desired,
            // The resolvers of some home routers answer in lower case.
            case: CaseMatching::Any,
            payload: Some(PAYLOAD),
        };
        let route = ConnectionRoute { binding: self.binding, ..ConnectionRoute::default() };
        let mut failure = "no resolver is configured".to_owned();
        for resolver in self.resolvers.addresses().await? {
            match ask(resolver, route, &DnsQuery::new(&lookup), TIMEOUTS).await {
                Ok(message) => match message.header().rcode() {
                    Rcode::NOERROR | Rcode::NXDOMAIN => return Ok(message),
                    rcode => failure = format!("the resolver {} returned {rcode}", resolver.ip()),
                },
                Err(error) => failure = format!("cannot query the resolver: {error}"),
            }
        }
        Err(failure)
    }
}

/// The names of the servers, without duplicates.
fn names(message: &Message<Vec<u8>>, zone: &EncodedName) -> Vec<EncodedName> {
    let mut names: Vec<EncodedName> = Vec::new();
    for record in message.answer().into_iter().flatten().filter_map(Result::ok) {
        if !record.owner().name_eq(zone) || record.class() != Class::IN {
            continue;
        }
        let Ok(Some(record)) = record.into_record::<Ns<_>>() else { continue };
        let name: EncodedName = record.data().nsdname().flatten_into();
        if !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

/// The addresses in an answer. Their owner names are not compared with the question, because the resolver is
/// trusted and has followed aliases.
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
