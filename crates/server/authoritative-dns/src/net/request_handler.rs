//! Passes requests from all sockets and connections to the name server, after rate limits and
//! `whoami` names, and counts them.
//!
//! The name server and its settings can be replaced while sockets and connections stay open.

use crate::name::WireName;
use crate::net::limit::{
    RateLimitAction, ResponseRateLimiter, ResponseRateLimits, truncate_answer,
};
use crate::net::whoami;
use crate::server::{DnsRequestOutcome, DnsTransport, NameServer};
use crate::settings::SecondaryServer;
use dynflare_core::name::DomainName;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;
use tokio::sync::watch;

/// What the listener does in addition to the name server.
#[derive(Debug, Default)]
pub struct DnsListenerSettings {
    /// Limits the answers over UDP. `None` disables the limit.
    pub rate: Option<ResponseRateLimits>,
    /// A name that resolves to the address of the client. It should be the name of a zone without
    /// address records.
    pub whoami: Option<DomainName>,
    /// The servers that are notified of changes.
    pub secondaries: Vec<SecondaryServer>,
}

/// Counters since the start. They wrap around.
#[derive(Clone, Copy, Debug, Default)]
pub struct DnsCounters<T = usize> {
    /// Received datagrams.
    pub datagrams: T,
    /// Requests over TCP.
    pub requests: T,
    /// Answers over UDP that were dropped because of the rate limit.
    pub dropped: T,
    /// Answers over UDP that were replaced by a truncated one because of the rate limit.
    pub truncated: T,
}

/// The name server with the settings of its listener.
pub(super) struct DnsBackend {
    pub(super) server: NameServer,
    pub(super) secondaries: Vec<SecondaryServer>,
    limiter: Option<ResponseRateLimiter>,
    whoami: Option<WireName>,
}

impl DnsBackend {
    pub(super) fn new(server: NameServer, settings: DnsListenerSettings) -> Self {
        let limiter = settings.rate.map(ResponseRateLimiter::new);
        let whoami = settings.whoami.as_ref().map(WireName::from_name);
        Self { server, secondaries: settings.secondaries, limiter, whoami }
    }
}

/// Handles the requests of all sockets and connections.
pub(super) struct DnsRequestHandler {
    pub(super) backend: watch::Sender<DnsBackend>,
    started: Instant,
    count: DnsCounters<AtomicUsize>,
}

impl DnsRequestHandler {
    pub(super) fn new(backend: DnsBackend) -> Self {
        Self {
            backend: watch::Sender::new(backend),
            started: Instant::now(),
            count: DnsCounters::default(),
        }
    }

    pub(super) fn counters(&self) -> DnsCounters {
        DnsCounters {
            datagrams: self.count.datagrams.load(Ordering::Relaxed),
            requests: self.count.requests.load(Ordering::Relaxed),
            dropped: self.count.dropped.load(Ordering::Relaxed),
            truncated: self.count.truncated.load(Ordering::Relaxed),
        }
    }

    /// Answers a request; see [`NameServer::answer`].
    pub(super) fn answer(
        &self,
        request: &[u8],
        from: SocketAddr,
        transport: DnsTransport,
        out: &mut Vec<u8>,
    ) -> DnsRequestOutcome {
        let backend = self.backend.borrow();
        let counter = match transport {
            DnsTransport::Udp => &self.count.datagrams,
            DnsTransport::Tcp => &self.count.requests,
        };
        counter.fetch_add(1, Ordering::Relaxed);
        if backend.whoami.as_ref().is_some_and(|name| whoami::answer(name, request, from.ip(), out))
        {
            return DnsRequestOutcome::Done;
        }
        backend.server.answer(request, from, transport, out)
    }

    /// Applies the rate limit to the answer to a datagram. The result is empty if nothing may be
    /// sent.
    pub(super) fn limit(&self, answer: &mut Vec<u8>, to: IpAddr) {
        let backend = self.backend.borrow();
        let Some(limiter) = backend.limiter.as_ref().filter(|_| !answer.is_empty()) else { return };
        match limiter.decide(answer, to, self.started.elapsed()) {
            RateLimitAction::Send => {}
            RateLimitAction::Slip => {
                self.count.truncated.fetch_add(1, Ordering::Relaxed);
                truncate_answer(answer);
            }
            RateLimitAction::Drop => {
                self.count.dropped.fetch_add(1, Ordering::Relaxed);
                answer.clear();
            }
        }
    }
}
