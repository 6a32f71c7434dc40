//! Notes how the connections of one request went: how long name resolution took, which server was
//! reached, and whether its TLS handshake has ended.
//!
//! If the first name server is down, the system waits 5 s before it asks the next one. That is not
//! the fault of the server, so [`Network::timeout`] adds this time to the limit of the request.

use crate::connection::resolve::resolve;
use crate::connection::tls::{Alpn, TlsStream};
use crate::{ByteStream, NetError, Network, RequestPhase};
use dynflare_core::address::Family;
use parking_lot::Mutex;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// The log of one request. Clones share it.
#[derive(Clone, Debug)]
pub struct ConnectionLog {
    entries: Arc<Mutex<LogEntries>>,
    max_extra_time: Duration,
}

#[derive(Debug, Default)]
struct LogEntries {
    /// The duration of the look-ups that have ended.
    lookup_time: Duration,
    /// The name that is being resolved, and since when.
    lookup: Option<(String, Instant)>,
    /// The server whose TLS handshake is running, and the kind of handshake.
    handshake: Option<(String, RequestPhase)>,
    server: Option<IpAddr>,
    local_address: Option<IpAddr>,
}

impl ConnectionLog {
    /// Creates a log. At most `max_extra_time` of name resolution is added to time limits.
    pub fn new(max_extra_time: Duration) -> Self {
        Self { entries: Arc::default(), max_extra_time }
    }

    /// The time of name resolution so far that is added to time limits.
    pub fn extra_time(&self) -> Duration {
        let entries = self.entries.lock();
        let running = entries.lookup.as_ref().map_or(Duration::ZERO, |(_, since)| since.elapsed());
        (entries.lookup_time + running).min(self.max_extra_time)
    }

    /// The name that is being resolved.
    pub fn unresolved_name(&self) -> Option<String> {
        self.entries.lock().lookup.as_ref().map(|(name, _)| name.clone())
    }

    /// The server and the phase, if the request waits for name resolution or for a TLS handshake.
    pub fn unfinished_phase(&self) -> Option<(String, RequestPhase)> {
        let lookup = self.unresolved_name().map(|name| (name, RequestPhase::Resolve));
        lookup.or_else(|| self.entries.lock().handshake.clone())
    }

    /// The address of the server or proxy that was contacted last.
    pub fn server(&self) -> Option<IpAddr> {
        self.entries.lock().server
    }

    /// The address of this machine in that connection.
    pub fn local_address(&self) -> Option<IpAddr> {
        self.entries.lock().local_address
    }
}

impl Network {
    /// Notes that the resolution of a name begins.
    pub fn note_lookup(&self, name: &str) {
        if let Some(log) = &self.connection_log
            && name.parse::<IpAddr>().is_err()
        {
            log.entries.lock().lookup = Some((name.to_owned(), Instant::now()));
        }
    }

    /// Notes that the resolution of a name has ended.
    pub fn note_lookup_end(&self) {
        if let Some(log) = &self.connection_log {
            let mut entries = log.entries.lock();
            if let Some((_, since)) = entries.lookup.take() {
                entries.lookup_time += since.elapsed();
            }
        }
    }

    /// Notes both ends of a connection. Code that uses UDP must call this.
    pub fn note_connection(&self, server: SocketAddr, local: Option<SocketAddr>) {
        if let Some(log) = &self.connection_log {
            let mut entries = log.entries.lock();
            (entries.server, entries.local_address) =
                (Some(server.ip()), local.map(|local| local.ip()));
        }
    }

    /// Like [`resolve`], and notes the time.
    pub async fn resolve(
        &self,
        host: &str,
        port: u16,
        family: Option<Family>,
    ) -> Result<Vec<SocketAddr>, NetError> {
        self.note_lookup(host);
        let addresses = resolve(host, port, family).await;
        self.note_lookup_end();
        addresses
    }

    /// Performs the TLS handshake with a server, and notes it while it runs.
    pub(crate) async fn handshake(
        &self,
        stream: Box<dyn ByteStream>,
        host: &str,
        alpn: Alpn,
    ) -> Result<TlsStream<Box<dyn ByteStream>>, NetError> {
        let note = |handshake| {
            if let Some(log) = &self.connection_log {
                log.entries.lock().handshake = handshake;
            }
        };

        note(Some((host.to_owned(), self.trust_store.handshake_phase())));
        let result = self.trust_store.handshake(stream, host, alpn).await;
        note(None);
        result
    }

    /// Waits for a request until [`Network::time_limit`], plus the extra time of the log if there
    /// is one. The error is the duration for the message.
    pub async fn timeout<T>(
        &self,
        limit: Duration,
        request: impl Future<Output = T>,
    ) -> Result<T, Duration> {
        let (start, limit) = (Instant::now(), self.time_limit(limit));
        let log = self.connection_log.as_ref();
        let extended = || limit + log.map_or(Duration::ZERO, ConnectionLog::extra_time);
        let mut request = std::pin::pin!(request);
        loop {
            let allowed = extended();
            match timeout_at(start + allowed, &mut request).await {
                Ok(result) => return Ok(result),
                Err(_) if extended() > allowed => {}
                Err(_) if log.and_then(ConnectionLog::unresolved_name).is_some() => {
                    return Err(allowed);
                }
                Err(_) => return Err(limit),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::NetworkSettings;
    use tokio::time::sleep;

    /// The result of a request with a limit of 5 s that needs these seconds for the look-up and the
    /// answer, and its duration.
    async fn request(network: &Network, lookup: u64, answer: u64) -> (Result<(), u64>, u64) {
        let start = Instant::now();
        let request = async {
            network.note_lookup("ip.example.net");
            sleep(Duration::from_secs(lookup)).await;
            network.note_lookup_end();
            sleep(Duration::from_secs(answer)).await;
        };
        let result = network.timeout(Duration::from_secs(5), request).await;
        (result.map_err(|after| after.as_secs()), start.elapsed().as_secs())
    }

    #[dynflare_testkit::test(start_paused)]
    async fn name_resolution_extends_the_time_limit_up_to_a_maximum() {
        let network = Network::new(NetworkSettings::default());
        let logged = || network.with_connection_log(ConnectionLog::new(Duration::from_secs(5)));
        assert_eq!(request(&logged(), 5, 4).await, (Ok(()), 9));
        assert_eq!(request(&logged(), 0, 60).await, (Err(5), 5));
        assert_eq!(request(&logged(), 2, 60).await, (Err(5), 7));
        assert_eq!(request(&logged(), 60, 0).await, (Err(10), 10));
        assert_eq!(request(&network, 5, 1).await, (Err(5), 5));
    }

    #[dynflare_testkit::test(start_paused)]
    async fn a_network_can_give_every_request_more_time() {
        let network =
            Network::new(NetworkSettings::default()).with_extra_time(Duration::from_secs(8));
        assert_eq!(request(&network, 0, 12).await, (Ok(()), 12));
        assert_eq!(request(&network, 0, 60).await, (Err(13), 13));
    }
}
