//! Finds the servers of a zone: asks the system's resolvers for its NS records and the addresses of the
//! servers.

use super::Confirmer;
use domain::base::iana::{Class, Rcode};
use domain::base::name::{FlattenInto, ToName};
use domain::base::{Message, Rtype};
use domain::rdata::{A, Aaaa, Ns};
use dynflare_core::name::DomainName;
use dynflare_net::ConnectionRoute;
use dynflare_net::dns::exchange::{DnsTimeouts, ask};
use dynflare_net::dns::{CaseMatching, DnsLookup, DnsQuery, EncodedName, PAYLOAD, Recursion, encode_name};
use itertools::Itertools;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Longer limits, because a resolver may have to ask many other servers first.
const TIMEOUTS: DnsTimeouts =
    DnsTimeouts { first: Duration::from_secs(1), udp: Duration::from_secs(3), tcp: Duration::from_secs(3) };

/// The maximum number of servers that are asked. Ordinary zones have fewer. The limit prevents a zone from
/// causing many queries.
const MAX_SERVERS: usize = 32;

/// The results of searches by zone, with their times.
pub(super) type RecentSearches = Arc<Mutex<BTreeMap<DomainName, (Instant, ServerSearchOutcome)>>>;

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

impl ServerSearchOutcome {
    pub(super) fn into_servers(self) -> Option<Vec<(SocketAddr, String)>> {
        if let Self::Found(servers) = self { Some(servers) } else { None }
    }
}

impl Confirmer {
    /// Searches once for the servers of a zone, unless there is a recent result.
    pub(super) async fn search(&self, zone: &DomainName) -> ServerSearchOutcome {
        let is_recent = |time: &Instant| time.elapsed() < self.reuse_time;
        if let Some((_, outcome)) = self.searches.lock().get(zone).filter(|(time, _)| is_recent(time)) {
            return outcome.clone();
        }
        let outcome = self.find_servers(zone).await;
        if !matches!(outcome, ServerSearchOutcome::Failed(_)) {
            let mut recent = self.searches.lock();
            recent.retain(|_, (time, _)| is_recent(time));
            recent.insert(zone.clone(), (Instant::now(), outcome.clone()));
        }
        outcome
    }

    async fn find_servers(&self, zone: &DomainName) -> ServerSearchOutcome {
        let encoded = encode_name(zone);
        let names = match self.ask_resolvers(&encoded, Rtype::NS).await {
            Ok(message) => names(&message, &encoded),
            Err(reason) => return ServerSearchOutcome::Failed(reason),
        };
        if names.is_empty() {
            return ServerSearchOutcome::NoServers(format!(
                "the resolver returned no name servers for {zone}"
            ));
        }
        let mut servers = Vec::new();
        let mut failure = None;
        for name in &names {
            let (v4, v6) =
                tokio::join!(self.ask_resolvers(name, Rtype::A), self.ask_resolvers(name, Rtype::AAAA));
            // Compressed names repeat the random letter case of the query.
            let label = name.to_string().to_lowercase();
            let server = |address| (SocketAddr::new(address, self.options.port), label.clone());
            for message in [v4, v6] {
                match message {
                    Ok(message) => servers.extend(addresses(&message).into_iter().map(server)),
                    Err(reason) => failure = Some(reason),
                }
            }
        }
        servers.truncate(MAX_SERVERS);
        match failure {
            // With an incomplete list, a change would be confirmed before all servers have it.
            Some(reason) => ServerSearchOutcome::Failed(reason),
            None if servers.is_empty() => {
                ServerSearchOutcome::NoServers(format!("the name servers of {zone} have no addresses"))
            }
            None => ServerSearchOutcome::Found(servers),
        }
    }

    /// Asks the resolvers in order until one answers.
    pub(super) async fn ask_resolvers(
        &self,
        name: &EncodedName,
        rtype: Rtype,
    ) -> Result<Message<Vec<u8>>, String> {
        let lookup = DnsLookup {
            name,
            rtype,
            class: Class::IN,
            recursion: Recursion::Desired,
            // The resolvers of some home routers answer in lower case.
            case: CaseMatching::Any,
            payload: Some(PAYLOAD),
        };
        let route = ConnectionRoute { binding: self.network.socket_binding(), ..ConnectionRoute::default() };
        let mut failure = "no resolver is configured".to_owned();
        for resolver in self.options.resolvers.addresses().await? {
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
    let records = message.answer().into_iter().flatten().filter_map(Result::ok);
    let of_zone = records.filter(|record| record.owner().name_eq(zone) && record.class() == Class::IN);
    let servers = of_zone.filter_map(|record| record.into_record::<Ns<_>>().ok()?);
    servers.map(|record| record.data().nsdname().flatten_into()).unique().collect()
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
