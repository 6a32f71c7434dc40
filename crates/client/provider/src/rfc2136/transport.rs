//! Exchanges messages with the server over UDP with retransmission, or over TCP (RFC 1035 §4.2, RFC
//! 7766). Each of these requests uses its own socket. `connections` contains TLS and proxies.
//!
//! The UDP socket is connected, so that the operating system drops datagrams from other addresses.
//! The response is still compared with the request. A retransmission has the same ID and signature.
//! If the server already applied the first copy of an update, the second copy fails its
//! prerequisites, and the caller reads the RRset again.

use crate::rfc2136::attempt_error::AttemptError;
use crate::rfc2136::message::{Rfc2136Request, Rfc2136Response, Rfc2136ResponseMatch};
use crate::rfc2136::settings::Rfc2136Transport;
use crate::rfc2136::{Rfc2136, connections};
use domain::base::iana::TsigRcode;
use dynflare_core::fault::Fault;
use dynflare_net::connection::dial;
use dynflare_net::connection::resolve::resolve;
use dynflare_net::connection::udp::connect_udp;
use dynflare_net::debug_log::DebugEntry;
use dynflare_net::dns::PAYLOAD;
use dynflare_net::{NetError, RequestEffect, RequestPhase};
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

type AttemptResult = Result<Rfc2136Response, AttemptError>;

/// Time to wait for a response before the datagram is sent again.
const RESEND_AFTER: Duration = Duration::from_secs(1);
/// How many times a datagram is sent at most.
const MAX_SENDS: u32 = 3;
/// The time limit for opening a TCP connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

impl Rfc2136 {
    /// Sends a request and returns the server's answer.
    pub(super) async fn send(
        &self,
        request: &Rfc2136Request,
        effect: RequestEffect,
    ) -> Result<Rfc2136Response, Fault> {
        let _permit = self.permits.acquire().await;

        let entry = DebugEntry::for_dns(&request.octets, &self.server);
        let result = self.send_over_transport(request, effect).await;
        match &result {
            Ok(response) => entry.finish(|| match response.tsig {
                None | Some(TsigRcode::NOERROR) => response.rcode.to_string(),
                Some(error) => format!("{}, TSIG error {error}", response.rcode),
            }),
            Err(fault) => entry.finish_with_fault(Some(fault)),
        }
        result
    }

    async fn send_over_transport(
        &self,
        request: &Rfc2136Request,
        effect: RequestEffect,
    ) -> Result<Rfc2136Response, Fault> {
        let server = &self.server;
        let proxy = self.network.proxies().for_other(&server.host);
        match (self.transport, proxy) {
            (Rfc2136Transport::Udp, Some(proxy)) => {
                let description = format!("the proxy {proxy} does not support UDP");
                let hint = "set `transport` to tcp or tls, or `proxy` to none in the table of this \
                            account";
                return Err(Fault::invalid(description).with_hint(hint));
            }
            (Rfc2136Transport::Tls, _) | (_, Some(_)) => {
                let response = self.exchange_on_connection(request).await;
                return response.map_err(|error| error.fault(server, effect));
            }
            (_, None) => {}
        }

        let addresses = resolve(&server.host, server.port, self.route.binding.only_family())
            .await
            .map_err(|error| error.into_fault(effect))?;

        let mut failure = None;
        for address in addresses {
            match self.exchange_at(address, request).await {
                Ok(response) => return Ok(response),
                // An update is only sent to the next address if this server certainly did not
                // receive it.
                Err(error) => {
                    let may_have_been_sent = error.may_have_been_sent();
                    failure = Some(error);
                    if may_have_been_sent && effect == RequestEffect::Write {
                        break;
                    }
                }
            }
        }
        Err(failure.expect("resolving yields at least one address").fault(server, effect))
    }

    async fn exchange_at(&self, address: SocketAddr, request: &Rfc2136Request) -> AttemptResult {
        let fits_datagram = request.octets.len() <= usize::from(PAYLOAD);
        let response = match self.transport {
            Rfc2136Transport::Tcp | Rfc2136Transport::Tls => {
                self.over_tcp(address, request).await?
            }
            Rfc2136Transport::Auto if !fits_datagram => self.over_tcp(address, request).await?,
            Rfc2136Transport::Udp => self.over_udp(address, request).await?,
            Rfc2136Transport::Auto => match self.over_udp(address, request).await {
                Ok(response) if response.message.header().tc() => {
                    self.over_tcp(address, request).await?
                }
                // A firewall may drop UDP.
                Err(AttemptError::Net(NetError::TimedOut { .. })) => {
                    // The server may have received the request over UDP, so a TCP error must not
                    // hide that.
                    self.over_tcp(address, request).await.map_err(|error| match error {
                        AttemptError::Net(_) => self.timeout_error(address),
                        AttemptError::Unverified(_) | AttemptError::Truncated => error,
                    })?
                }
                other => other?,
            },
        };
        if response.message.header().tc() { Err(AttemptError::Truncated) } else { Ok(response) }
    }

    async fn over_udp(&self, address: SocketAddr, request: &Rfc2136Request) -> AttemptResult {
        let socket = connect_udp(address, self.route).await?;
        let mut verify_error = None;
        let mut buffer = vec![0; usize::from(u16::MAX)];

        for copy in 0..MAX_SENDS {
            // After a copy without response, a later error does not show whether the server
            // processed the first one.
            let failed = |error| {
                if copy == 0 { socket_error(address, &error) } else { self.timeout_error(address) }
            };
            self.network.request_counter().increment();
            socket.send(&request.octets).await.map_err(failed)?;

            let end = Instant::now() + self.udp_time_limit() / MAX_SENDS;
            while let Ok(received) = timeout_at(end, socket.recv(&mut buffer)).await {
                let length = received.map_err(failed)?;
                match request.match_response(&buffer[..length]) {
                    Rfc2136ResponseMatch::Answer(response) => return Ok(response),
                    Rfc2136ResponseMatch::Unverified(reason) => verify_error = Some(reason),
                    Rfc2136ResponseMatch::Unrelated => {}
                }
            }
        }

        Err(verify_error.map_or_else(|| self.timeout_error(address), AttemptError::Unverified))
    }

    async fn over_tcp(&self, address: SocketAddr, request: &Rfc2136Request) -> AttemptResult {
        let timed_out = |after| NetError::TimedOut {
            to: address.to_string(),
            phase: RequestPhase::Connect,
            after,
        };
        self.network.request_counter().increment();

        let connected =
            self.network.timeout(CONNECT_TIMEOUT, dial::dial_address(address, self.route)).await;
        let mut stream = connected.map_err(timed_out)??;
        connections::exchange(&self.network, &mut stream, &address.to_string(), request).await
    }

    /// The time for all copies of a datagram.
    fn udp_time_limit(&self) -> Duration {
        self.network.time_limit(RESEND_AFTER * MAX_SENDS)
    }

    fn timeout_error(&self, address: SocketAddr) -> AttemptError {
        let after = self.udp_time_limit();
        NetError::TimedOut { to: address.to_string(), phase: RequestPhase::Exchange, after }.into()
    }
}

/// Converts an operating system error that occurs before a response. If the port is closed, no
/// server received the datagram.
fn socket_error(address: SocketAddr, error: &io::Error) -> AttemptError {
    let to = address.to_string();
    AttemptError::Net(match error.kind() {
        io::ErrorKind::ConnectionRefused => NetError::Refused { to },
        io::ErrorKind::NetworkUnreachable | io::ErrorKind::HostUnreachable => {
            NetError::NoRoute { to, family: None }
        }
        _ => NetError::Connect { to, reason: error.to_string() },
    })
}
