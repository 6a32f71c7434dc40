//! Network access for address sources and providers over TCP, TLS and HTTP.
//!
//! Contains name resolution, connections over a chosen route, the trust store and a small HTTP
//! client. The callers interpret the results: they decide about an HTTP status, and specify whether
//! a request was a read or a write when a [`NetError`] becomes a fault. This crate does not read
//! the environment, follow redirects, choose a proxy or retry. The only exception is a persistent
//! connection that has closed: it is opened again if there is no risk that the request takes
//! effect twice.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

pub mod account_field;
pub mod connection;
pub mod debug_log;
pub mod dns;
pub mod echo;
pub mod error;
pub mod files;
pub mod http;
pub mod http_server;
pub mod interfaces;
pub mod program;
pub mod resource;
pub mod secret;
pub mod system;
pub mod text;
pub mod time;

pub use connection::base_url::BaseUrl;
pub use connection::connection_log::ConnectionLog;
pub use connection::endpoint::{Endpoint, EndpointError, TransportSecurity};
pub use connection::proxy::ProxyRules;
pub use connection::request_counter::RequestCounter;
pub use connection::socket_binding::{InterfaceName, SocketBinding};
pub use error::{
    NetError, OWN_NAME_SERVERS, RequestEffect, RequestPhase, is_unanswered_lookup, name_server_list,
};

use crate::connection::{local_address, tls};
use crate::time::server_clocks;
use dynflare_core::address::Family;
use socket2::SockRef;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};

/// The future that a method of a trait object returns.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// A connection, with or without TLS and a proxy.
pub trait ByteStream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> ByteStream for T {}

/// The common settings of connections: trust store, user agent and socket binding.
///
/// Cheap to clone. The trust store is loaded for the first TLS connection.
#[derive(Clone, Debug, Default)]
pub struct Network {
    trust_store: Arc<tls::TrustStore>,
    user_agent: Arc<str>,
    binding: SocketBinding,
    request_counter: RequestCounter,
    proxies: Arc<ProxyRules>,
    unused_proxy: Option<&'static str>,
    server_clocks: server_clocks::ServerClocks,
    connection_log: Option<ConnectionLog>,
    extra_time: Duration,
    debug_filter: Option<Arc<debug_log::DebugFilter>>,
}

/// The settings for a [`Network`].
#[derive(Debug, Default)]
pub struct NetworkSettings {
    /// PEM files with CA certificates that are trusted in addition to those of the system
    /// (`SSL_CERT_FILE`, `ca_file`).
    pub ca_files: Vec<PathBuf>,
    /// The `User-Agent` of requests. Omitted if it is empty or invalid.
    pub user_agent: String,
}

impl Network {
    /// Creates a network. Nothing is loaded yet.
    pub fn new(settings: NetworkSettings) -> Self {
        let trust_store =
            Arc::new(tls::TrustStore::new(settings.ca_files, tls::KeyExchange::default()));
        Self { trust_store, user_agent: settings.user_agent.into(), ..Self::default() }
    }

    /// Uses another socket binding.
    #[must_use]
    pub fn with_socket_binding(&self, binding: SocketBinding) -> Self {
        Self { binding, ..self.clone() }
    }

    /// Connects through these proxies. A network that determines this machine's address must not
    /// use any, because it would find the address of the proxy.
    #[must_use]
    pub fn with_proxies(&self, proxies: Arc<ProxyRules>) -> Self {
        Self { proxies, ..self.clone() }
    }

    /// The proxies for connections.
    pub fn proxies(&self) -> &ProxyRules {
        &self.proxies
    }

    /// Stores the name of the setting that specifies a proxy. If a server cannot be reached
    /// directly, the error mentions that the proxy is not used.
    #[must_use]
    pub fn with_unused_proxy(&self, proxy: Option<&'static str>) -> Self {
        Self { unused_proxy: proxy, ..self.clone() }
    }

    /// Counts requests in this counter.
    #[must_use]
    pub fn with_request_counter(&self, request_counter: RequestCounter) -> Self {
        Self { request_counter, ..self.clone() }
    }

    /// Collects the times that servers report.
    #[must_use]
    pub fn with_server_clocks(&self, server_clocks: server_clocks::ServerClocks) -> Self {
        Self { server_clocks, ..self.clone() }
    }

    /// Notes the connections in this log. The network must then only be used for one request.
    #[must_use]
    pub fn with_connection_log(&self, log: ConnectionLog) -> Self {
        Self { connection_log: Some(log), ..self.clone() }
    }

    /// Adds this time to the limit of every request, for slow networks.
    #[must_use]
    pub fn with_extra_time(&self, extra_time: Duration) -> Self {
        Self { extra_time, ..self.clone() }
    }

    /// Lets `--debug` show the paths, queries and bodies of requests, through this filter. Without
    /// one, it only shows their hosts.
    #[must_use]
    pub fn with_debug_filter(&self, filter: debug_log::DebugFilter) -> Self {
        Self { debug_filter: Some(Arc::new(filter)), ..self.clone() }
    }

    /// The time limit on this network for a request that usually has this one.
    pub fn time_limit(&self, usual: Duration) -> Duration {
        usual.saturating_add(self.extra_time)
    }

    /// The request counter. [`http::Client`] uses it. Code that opens connections directly must
    /// count its own requests.
    pub fn request_counter(&self) -> &RequestCounter {
        &self.request_counter
    }

    /// Trusts the certificates in another PEM file, too.
    #[must_use]
    pub fn with_ca_file(&self, file: PathBuf) -> Self {
        let files = [self.trust_store.ca_files.as_slice(), &[file]].concat();
        let trust_store = tls::TrustStore::new(files, self.trust_store.key_exchange);
        Self { trust_store: Arc::new(trust_store), ..self.clone() }
    }

    /// Offers these key exchanges in all TLS connections.
    #[must_use]
    pub fn with_key_exchange(&self, key_exchange: tls::KeyExchange) -> Self {
        let trust_store = tls::TrustStore::new(self.trust_store.ca_files.clone(), key_exchange);
        Self { trust_store: Arc::new(trust_store), ..self.clone() }
    }

    /// The socket binding. Code that does not use [`http::Client`] must add it to its
    /// [`ConnectionRoute`].
    pub fn socket_binding(&self) -> SocketBinding {
        self.binding
    }

    /// The CA certificates.
    pub fn trust_store(&self) -> &tls::TrustStore {
        &self.trust_store
    }
}

/// The route of a connection.
#[derive(Clone, Copy, Debug, Default)]
pub struct ConnectionRoute {
    /// The only allowed address family. `None` tries both in parallel.
    pub family: Option<Family>,
    /// The preferred source address. It is ignored if the machine no longer has it or it cannot
    /// reach the destination.
    pub source_address: Option<IpAddr>,
    /// The interface and address that sockets are bound to. If this fails, nothing is sent. The
    /// default uses the binding of the [`Network`].
    pub binding: SocketBinding,
}

impl ConnectionRoute {
    /// A route for one address family.
    pub fn for_family(family: Family) -> Self {
        Self { family: Some(family), ..Self::default() }
    }

    /// Applies the interface and the source address to a socket that will be connected to this
    /// address.
    fn bind(self, socket: &SockRef<'_>, to: IpAddr) -> io::Result<()> {
        let family = Family::of(to);
        self.binding.bind(socket, family)?;
        // A socket can only be bound to one address, and that of the socket binding takes
        // precedence.
        match self.source_address.filter(|_| self.binding.source(family).is_none()) {
            Some(from) if local_address::is_usable_source(from, to) => {
                socket.bind(&SocketAddr::new(from, 0).into())
            }
            _ => Ok(()),
        }
    }

    /// Whether the best IPv6 source address is a unique local or a link-local one.
    pub fn has_local_source(&self) -> bool {
        matches!(
            self.source_address, Some(IpAddr::V6(from)) if from.is_unique_local() ||
                from.is_unicast_link_local()
        )
    }

    /// The error for a server that did not respond in time. If the best source address is a unique
    /// local address (RFC 4193), only address translation could make the server reachable, and a
    /// link-local one cannot reach it. A failed connection then means that there is no route, even
    /// if no router reports that.
    pub fn timeout_error(&self, to: String, phase: RequestPhase, after: Duration) -> NetError {
        if self.has_local_source() && phase == RequestPhase::Connect {
            NetError::NoRoute { to, family: self.family }
        } else {
            NetError::TimedOut { to, phase, after }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timeout_from_a_unique_local_address_means_no_route() {
        let after = Duration::from_secs(5);
        let unroutable_family_from = |from: &str, phase| {
            let route = ConnectionRoute {
                source_address: from.parse().ok(),
                ..ConnectionRoute::for_family(Family::V6)
            };
            route.timeout_error("echo.example.com:443".to_owned(), phase, after).unroutable_family()
        };
        assert_eq!(unroutable_family_from("fd5e::50", RequestPhase::Connect), Some(Family::V6));
        assert_eq!(unroutable_family_from("fe80::50", RequestPhase::Connect), Some(Family::V6));
        assert_eq!(
            unroutable_family_from("fd5e::50", RequestPhase::Exchange),
            None,
            "the server was reached"
        );
        assert_eq!(unroutable_family_from("2001:db8::50", RequestPhase::Connect), None);
        assert_eq!(unroutable_family_from("", RequestPhase::Connect), None);
    }
}
