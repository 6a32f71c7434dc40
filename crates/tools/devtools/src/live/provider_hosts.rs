//! Opens one TLS connection to the host of each built-in provider, and sends no request.
//!
//! If a provider gives up its host, or the certificate does not fit, Dynflare fails for all users
//! of that provider, and no fake server can show that. Among so many hosts, one is often down for a
//! while, so an unreachable host is only a warning.

use crate::live::row::LiveRow;
use dynflare_net::connection::base_url::UrlScheme;
use dynflare_net::{
    ConnectionRoute, Endpoint, NetError, Network, NetworkSettings, RequestEffect, RequestPhase,
    TransportSecurity, is_unanswered_lookup,
};
use dynflare_provider::registry;
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

const SUMMARY: &str = "provider hosts";

/// The time limit for the lookup, the connection and the handshake of one host.
const TIMEOUT: Duration = Duration::from_secs(15);
const MAX_PARALLEL: usize = 16;

/// A server of one or more providers.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Server {
    host: String,
    port: u16,
}

/// A server without a working TLS connection.
struct Failure {
    server: Server,
    error: NetError,
}

/// A row for each host that has a problem, and one that counts the others.
pub(super) fn check() -> Vec<LiveRow> {
    let providers = providers_by_server();
    let failures = match tokio::runtime::Runtime::new() {
        Ok(runtime) => runtime.block_on(connect_to_all(providers.keys())),
        Err(error) => return vec![LiveRow::new(SUMMARY, Err(error.to_string()))],
    };

    let total = providers.len();
    let working = total - failures.len();
    let summary = format!("{working} of {total} accept a TLS connection");

    // The cause is then this machine or its network, and the hosts have not been checked.
    if let Some(example) = failures.first()
        && working < total / 2
    {
        return vec![LiveRow::new(SUMMARY, Err(format!("only {summary}; {}", example.error)))];
    }

    let mut rows = vec![LiveRow::new(SUMMARY, Ok(summary))];
    for Failure { server, error } in failures {
        let details = format!("{error} (used by {})", providers[&server].iter().join(", "));
        rows.push(if is_lasting(error) {
            LiveRow::new(&server.host, Err(details))
        } else {
            LiveRow::warning(&server.host, details)
        });
    }
    rows
}

/// The IDs of the providers that use each server.
fn providers_by_server() -> BTreeMap<Server, BTreeSet<&'static str>> {
    let mut providers = BTreeMap::<_, BTreeSet<_>>::new();
    for info in registry::all().into_iter().filter(|info| info.closed().is_none()) {
        for url in info.fixed_servers().iter().filter(|url| url.scheme() == UrlScheme::Https) {
            let server = Server { host: url.host().to_owned(), port: url.port() };
            providers.entry(server).or_default().insert(info.id);
        }
    }
    providers
}

/// The failures, sorted by server.
async fn connect_to_all(servers: impl Iterator<Item = &Server>) -> Vec<Failure> {
    let network = Network::new(NetworkSettings::default());
    let permits = Arc::new(Semaphore::new(MAX_PARALLEL));

    let mut tasks = JoinSet::new();
    for server in servers {
        let server = server.clone();
        let network = network.clone();
        let permit = Arc::clone(&permits).acquire_owned().await;
        tasks.spawn(async move {
            let _permit = permit;
            let error = connect(&server, &network).await.err()?;
            Some(Failure { server, error })
        });
    }

    let failures = tasks.join_all().await.into_iter().flatten();
    failures.sorted_by(|one, other| one.server.cmp(&other.server)).collect()
}

/// Uses the program's own TLS settings and certificate authorities.
async fn connect(server: &Server, network: &Network) -> Result<(), NetError> {
    let endpoint =
        Endpoint { host: server.host.clone(), port: server.port, certificate_name: None };
    let route = ConnectionRoute::default();
    let mut phase = RequestPhase::Connect;

    let connection = endpoint.connect(network, route, TransportSecurity::Tls, &mut phase);
    match tokio::time::timeout(TIMEOUT, connection).await {
        Ok(result) => result.map(drop),
        Err(_) => Err(endpoint.timeout_error(network, phase, TIMEOUT)),
    }
}

/// Whether the name does not exist, or the certificate does not fit.
fn is_lasting(error: NetError) -> bool {
    match error {
        NetError::Certificate { .. } | NetError::NoAddress { .. } => true,
        NetError::Resolve { .. } => !is_unanswered_lookup(&error.into_fault(RequestEffect::Read)),
        _ => false,
    }
}
