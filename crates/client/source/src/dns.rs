//! DNS servers that answer a "who am I" query with the client's address.
//!
//! Over TLS and HTTPS the server is authenticated, so its answer counts. Plain UDP and TCP answers
//! can be forged on the way, and some routers and Internet providers do that. Such a source is
//! therefore only a witness, unless the user decides otherwise. The server and the query must have
//! the same address family, so each family is asked over its own transport.
//!
//! [`query`] parses specs, [`message`] encodes and decodes messages, and [`exchange`] sends them.

mod exchange;
mod message;
mod query;

pub use message::fuzz;

pub(super) use query::DnsSpecError;

use crate::family_endpoints::{FamilyEndpoints, is_reachable_over};
use crate::server::ServerTransport;
use crate::{Engine, SourceError, SourceQuestion};
use async_trait::async_trait;
use dynflare_core::address::Family;
use dynflare_core::quorum::Opinion;
use dynflare_net::BaseUrl;
use dynflare_net::dns::CaseMatching;
use dynflare_net::resource::Resource;
use message::WhoamiQuery;
use query::{WhoamiQuestion, WhoamiServer};
use std::sync::Arc;

/// One service, with a query for each family it serves.
#[derive(Clone, Debug)]
pub(super) struct WhoamiEngine {
    servers: FamilyEndpoints<(WhoamiServer, WhoamiQuestion)>,
}

impl WhoamiEngine {
    /// Creates a service from one spec per family, written as after `dns:`. A server given by its
    /// IP address only serves the family of that address, and a query for A or AAAA records only
    /// serves the family of that type.
    pub(super) fn new(v4: Option<&str>, v6: Option<&str>) -> Result<Self, DnsSpecError> {
        let specs =
            [v4.map(query::parse_spec).transpose()?, v6.map(query::parse_spec).transpose()?];
        let servers = FamilyEndpoints::new(specs, |(server, query), family| {
            is_reachable_over(server.server_host(), family) && query.is_for_family(family)
        });
        Ok(Self { servers })
    }

    /// For each server, its name and the host that the queries are sent to. For a server that is
    /// asked at an IP address, the name is that in its certificate.
    pub(super) fn names_and_hosts(&self) -> impl Iterator<Item = (&str, &str)> {
        self.servers.all().map(|(server, _)| (server.server_name(), server.server_host()))
    }

    /// The query in canonical spec syntax. If the families differ, the first one is used.
    pub(super) fn spec(&self) -> String {
        let first = self.servers.all().next();
        first.map_or_else(String::new, |(server, query)| query::format_spec(server, query))
    }
}

#[async_trait]
impl Engine for WhoamiEngine {
    fn kind(&self) -> &'static str {
        match self.servers.all().next() {
            Some((WhoamiServer::Direct(server), _)) => match server.transport {
                ServerTransport::Udp => "dns-udp",
                ServerTransport::Tcp => "dns-tcp",
                ServerTransport::Tls => "dot",
            },
            Some((WhoamiServer::Https(..), _)) => "doh",
            None => "dns-udp",
        }
    }

    fn supports_family(&self, family: Family) -> bool {
        self.servers.get(family).is_ok()
    }

    fn is_trusted(&self) -> bool {
        self.servers.all().all(|(server, _)| server.is_authenticated())
    }

    fn resources(&self) -> Vec<Resource> {
        self.names_and_hosts().map(|(_, host)| Resource::host(host)).collect()
    }

    async fn ask(&self, question: SourceQuestion<'_>) -> Result<Opinion, SourceError> {
        let (server, query) = self.servers.get(question.family)?;
        let case = if server.is_authenticated() { CaseMatching::Any } else { CaseMatching::Exact };
        let query = WhoamiQuery::new(query, question.family, case);
        Ok(Opinion::Address(match server {
            WhoamiServer::Direct(server) => server.ask(&query, question).await?,
            WhoamiServer::Https(base, path) => {
                exchange::https(base, path, &query, question).await?
            }
        }))
    }

    /// Only DNS over HTTPS has a base URL.
    fn with_base(&self, families: &[Family], base: &BaseUrl) -> Option<Arc<dyn Engine>> {
        let mut other = self.clone();
        for (server, _) in other.servers.select_mut(families) {
            let WhoamiServer::Https(current, _) = server else { return None };
            *current = base.clone();
        }
        Some(Arc::new(other))
    }
}
