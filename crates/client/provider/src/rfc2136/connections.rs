//! Exchanges messages over TLS (RFC 7858, RFC 9103 §9.3) or through a proxy. Such connections take
//! several round trips to open, so they are used again for the next requests (RFC 7766 §6.2.1).

use crate::rfc2136::Rfc2136;
use crate::rfc2136::attempt_error::AttemptError;
use crate::rfc2136::message::{Rfc2136Request, Rfc2136Response, Rfc2136ResponseMatch};
use crate::rfc2136::settings::Rfc2136Transport;
use dynflare_net::dns::exchange::{read_message, write_message};
use dynflare_net::{ByteStream, NetError, Network, RequestPhase, TransportSecurity};
use parking_lot::Mutex;
use std::io;
use std::time::Duration;
use tokio::time::Instant;

/// The time limit for opening a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(8);

/// The time limit for a response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);

/// How long an idle connection is used again. Servers close theirs after 10 seconds or more.
const IDLE_TIMEOUT: Duration = Duration::from_secs(5);

/// The idle connections to a server, each with the time of its last response.
#[derive(Default)]
pub(super) struct IdleConnections(Mutex<Vec<(Box<dyn ByteStream>, Instant)>>);

impl IdleConnections {
    fn take(&self) -> Option<Box<dyn ByteStream>> {
        let mut idle = self.0.lock();
        idle.retain(|(_, last_used)| last_used.elapsed() < IDLE_TIMEOUT);
        idle.pop().map(|(stream, _)| stream)
    }

    fn put(&self, stream: Box<dyn ByteStream>) {
        self.0.lock().push((stream, Instant::now()));
    }
}

impl Rfc2136 {
    /// Sends a request to the server and waits for the response.
    pub(super) async fn exchange_on_connection(
        &self,
        request: &Rfc2136Request,
    ) -> Result<Rfc2136Response, AttemptError> {
        let network = &self.network;
        let to = self.server.to_string();

        let mut is_repeated = false;
        while let Some(mut stream) = self.connections.take() {
            network.request_counter().increment();
            match exchange(network, &mut stream, &to, request).await {
                // The connection may have ended while it was idle. If the server has processed an
                // update nevertheless, the repeated one fails its prerequisites.
                Err(AttemptError::Net(_)) => is_repeated = true,
                result => {
                    self.connections.put(stream);
                    return result;
                }
            }
        }
        network.request_counter().increment();
        match self.exchange_on_new_connection(&to, request).await {
            // The server may have received the first copy of the request.
            Err(error) if is_repeated && !error.may_have_been_sent() => {
                Err(NetError::ConnectionClosed { to }.into())
            }
            result => result,
        }
    }

    async fn exchange_on_new_connection(
        &self,
        to: &str,
        request: &Rfc2136Request,
    ) -> Result<Rfc2136Response, AttemptError> {
        let mut stream = self.connect().await?;
        let response = exchange(&self.network, &mut stream, to, request).await?;
        self.connections.put(stream);
        Ok(response)
    }

    async fn connect(&self) -> Result<Box<dyn ByteStream>, NetError> {
        let Self { server, transport, network, route, .. } = self;
        let security = if *transport == Rfc2136Transport::Tls {
            TransportSecurity::Tls
        } else {
            TransportSecurity::Plain
        };

        let mut phase = RequestPhase::Connect;
        let connected = network
            .timeout(CONNECT_TIMEOUT, server.connect(network, *route, security, &mut phase))
            .await;
        connected.unwrap_or_else(|after| Err(server.timeout_error(network, phase, after)))
    }
}

/// Sends a request on an open connection, and waits for the response.
pub(super) async fn exchange(
    network: &Network,
    stream: &mut impl ByteStream,
    to: &str,
    request: &Rfc2136Request,
) -> Result<Rfc2136Response, AttemptError> {
    let closed = |_: io::Error| NetError::ConnectionClosed { to: to.to_owned() };
    let exchange = async {
        write_message(stream, &request.octets).await.map_err(|error| match error.kind() {
            io::ErrorKind::InvalidInput => {
                let reason = "it is longer than 65535 octets".to_owned();
                NetError::InvalidRequest { to: to.to_owned(), reason }
            }
            _ => closed(error),
        })?;
        loop {
            let answer = read_message(stream, usize::from(u16::MAX)).await.map_err(closed)?;
            match request.match_response(&answer) {
                Rfc2136ResponseMatch::Answer(response) => return Ok(response),
                // The server sends no other response on this connection.
                Rfc2136ResponseMatch::Unverified(reason) => return Err(reason.into()),
                Rfc2136ResponseMatch::Unrelated => {}
            }
        }
    };

    let timed_out =
        |after| NetError::TimedOut { to: to.to_owned(), phase: RequestPhase::Exchange, after };
    network.timeout(RESPONSE_TIMEOUT, exchange).await.map_err(timed_out)?
}
