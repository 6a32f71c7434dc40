//! Passes requests from all sockets and connections to the name server, after rate limits and `whoami` names,
//! and counts them.
//!
//! The name server and its settings can be replaced while sockets and connections stay open. Each
//! [`DnsRequestHandler`] checks for a replacement on every request, which costs one atomic load.

use super::limit::{RateLimitAction, ResponseRateLimiter, ResponseRateLimits, truncate_answer};
use super::whoami::Whoami;
use crate::server::{DnsRequestOutcome, DnsTransport, NameServer};
use arc_swap::{ArcSwap, Cache};
use dynflare_core::name::DomainName;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Instant;

/// How the listener treats requests before the name server sees them.
#[derive(Clone, Debug, Default)]
pub struct DnsListenerSettings {
    /// Limits the answers over UDP. `None` disables the limit.
    pub rate: Option<ResponseRateLimits>,
    /// Names that resolve to the address of the client. Each should be the name of a zone without address records.
    pub whoami: Vec<DomainName>,
}

/// Counters since the start. They wrap around.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DnsCounters {
    /// Received datagrams.
    pub datagrams: usize,
    /// Requests over TCP.
    pub requests: usize,
    /// Answers over UDP that were dropped because of the rate limit.
    pub dropped: usize,
    /// Answers over UDP that were replaced by a truncated one because of the rate limit.
    pub truncated: usize,
}

/// The counters of one thread. Threads have separate ones, so that they do not write to the same memory.
#[derive(Debug, Default)]
struct Count {
    datagrams: AtomicUsize,
    requests: AtomicUsize,
    dropped: AtomicUsize,
    truncated: AtomicUsize,
}

/// The name server with its request limits.
struct Backend {
    server: NameServer,
    limiter: Option<ResponseRateLimiter>,
    whoami: Whoami,
}

/// The state that all sockets and connections share.
pub(super) struct DnsListenerState {
    backend: Arc<ArcSwap<Backend>>,
    started: Instant,
    /// One entry for all TCP connections, then one for each UDP thread.
    counts: Mutex<Vec<Arc<Count>>>,
}

/// Handles the requests of one connection or one UDP thread.
pub(super) struct DnsRequestHandler {
    backend: Cache<Arc<ArcSwap<Backend>>, Arc<Backend>>,
    started: Instant,
    count: Arc<Count>,
}

impl DnsListenerState {
    pub(super) fn new(server: NameServer, settings: DnsListenerSettings) -> Self {
        Self {
            backend: Arc::new(ArcSwap::from_pointee(Backend::new(server, settings))),
            started: Instant::now(),
            counts: Mutex::new(vec![Arc::default()]),
        }
    }

    pub(super) fn replace_name_server(&self, server: NameServer, settings: DnsListenerSettings) {
        self.backend.store(Arc::new(Backend::new(server, settings)));
    }

    /// Creates the handler for a TCP connection.
    pub(super) fn tcp_handler(&self) -> DnsRequestHandler {
        let count = self.counts.lock().unwrap_or_else(PoisonError::into_inner)[0].clone();
        self.open(count)
    }

    /// Creates the handler for a UDP thread.
    pub(super) fn udp_handler(&self) -> DnsRequestHandler {
        let count = Arc::new(Count::default());
        self.counts.lock().unwrap_or_else(PoisonError::into_inner).push(Arc::clone(&count));
        self.open(count)
    }

    fn open(&self, count: Arc<Count>) -> DnsRequestHandler {
        DnsRequestHandler { backend: Cache::new(Arc::clone(&self.backend)), started: self.started, count }
    }

    pub(super) fn counters(&self) -> DnsCounters {
        let counts = self.counts.lock().unwrap_or_else(PoisonError::into_inner);
        let sum = |of: fn(&Count) -> &AtomicUsize| {
            counts.iter().fold(0_usize, |sum, count| sum.wrapping_add(of(count).load(Ordering::Relaxed)))
        };
        DnsCounters {
            datagrams: sum(|count| &count.datagrams),
            requests: sum(|count| &count.requests),
            dropped: sum(|count| &count.dropped),
            truncated: sum(|count| &count.truncated),
        }
    }
}

impl Backend {
    fn new(server: NameServer, settings: DnsListenerSettings) -> Self {
        let limiter = settings.rate.map(ResponseRateLimiter::new);
        Self { server, limiter, whoami: Whoami::new(&settings.whoami) }
    }
}

impl DnsRequestHandler {
    /// Answers a request; see [`NameServer::answer`].
    pub(super) fn answer(
        &mut self,
        request: &[u8],
        from: SocketAddr,
        transport: DnsTransport,
        out: &mut Vec<u8>,
    ) -> DnsRequestOutcome {
        let backend = self.backend.load();
        let counter = match transport {
            DnsTransport::Udp => &self.count.datagrams,
            DnsTransport::Tcp => &self.count.requests,
        };
        counter.fetch_add(1, Ordering::Relaxed);
        if backend.whoami.answer(request, from.ip(), out) {
            return DnsRequestOutcome::Done;
        }
        backend.server.answer(request, from, transport, out)
    }

    /// Applies the rate limit to the answer to a datagram. The result is empty if nothing may be sent.
    pub(super) fn limit(&mut self, answer: &mut Vec<u8>, to: IpAddr) {
        let Some(limiter) = self.backend.load().limiter.as_ref().filter(|_| !answer.is_empty()) else {
            return;
        };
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
