//! Asks a DNS or STUN server: over UDP with retransmissions, or over a connection with or without
//! TLS.
//!
//! Only a message that matches the request is accepted. Over UDP, other datagrams are ignored,
//! because anyone can send them. On a connection, only the server can send data, so a message that
//! does not match is an error.

use crate::{SourceError, SourceQuestion};
use dynflare_core::fault::Fault;
use dynflare_net::connection::udp::{self, RetransmitTiming, connect_udp, udp_error};
use dynflare_net::debug_log::DebugEntry;
use dynflare_net::{
    ByteStream, Endpoint, EndpointError, NetError, RequestPhase, TransportSecurity,
};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use tokio::time::Instant;

/// The transport of a request. A spec names it before `://`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display, strum::EnumString)]
#[strum(serialize_all = "lowercase")]
pub(super) enum ServerTransport {
    Udp,
    Tcp,
    Tls,
}

/// How a message relates to a request.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum ServerResponseMatch {
    /// It does not answer the request. The answer may still arrive.
    Foreign,
    /// The answer is truncated, so the request must be repeated over TCP.
    Truncated,
    /// The answer: an address, or why there is none.
    Answer(Result<IpAddr, Fault>),
}

/// The address that a server has reported, or why there is none.
pub(super) type AddressResult = Result<IpAddr, SourceError>;

/// A request for the client's address, which can be sent several times.
pub(super) trait AddressRequest {
    /// The name of the protocol, for `--debug`.
    const PROTOCOL: &str;
    /// The wait before the first retransmission over UDP. It doubles each time.
    const FIRST_WAIT: Duration;
    /// How long one address of the server is asked over UDP at most.
    const MAX_WAIT: Duration;

    /// The encoded message.
    fn octets(&self) -> &[u8];

    /// Checks whether a complete message answers this request, and reads it.
    fn match_response(&self, octets: &[u8]) -> ServerResponseMatch;

    /// Sends the request once over a connection to `server`, and reads the answer.
    async fn over_stream(&self, stream: Box<dyn ByteStream>, server: &Endpoint) -> AddressResult;
}

/// A server and the transport to it.
#[derive(Clone, Debug)]
pub(super) struct SourceServer {
    pub(super) transport: ServerTransport,
    pub(super) endpoint: Endpoint,
    default_port: u16,
}

impl SourceServer {
    /// Parses `HOST[:PORT][#NAME]`. `ports` are the default ports without and with TLS.
    pub(super) fn parse(
        transport: ServerTransport,
        text: &str,
        ports: [u16; 2],
    ) -> Result<Self, EndpointError> {
        let default_port = if transport == ServerTransport::Tls { ports[1] } else { ports[0] };
        Ok(Self { transport, endpoint: Endpoint::parse(text, default_port)?, default_port })
    }

    /// The server in canonical spec syntax, without the transport.
    pub(super) fn spec(&self) -> String {
        self.endpoint.format_with_default_port(self.default_port)
    }

    /// Whether the server is authenticated.
    pub(super) fn is_authenticated(&self) -> bool {
        self.transport == ServerTransport::Tls
    }

    /// Sends the request, within the time limit of the question.
    pub(super) async fn ask<R: AddressRequest>(
        &self,
        request: &R,
        question: SourceQuestion<'_>,
    ) -> AddressResult {
        let SourceQuestion { network, route, timeout, .. } = question;
        let mut phase = RequestPhase::Resolve;
        let exchange = async {
            if self.transport == ServerTransport::Udp {
                let addresses =
                    network.resolve(&self.endpoint.host, self.endpoint.port, route.family).await?;
                phase = RequestPhase::Exchange;
                match over_udp(&addresses, request, question).await? {
                    ServerResponseMatch::Answer(result) => return Ok(result?),
                    ServerResponseMatch::Foreign => {
                        return Err(route
                            .timeout_error(self.endpoint.to_string(), phase, timeout)
                            .into());
                    }
                    // The request is repeated over TCP (RFC 7766 §5).
                    ServerResponseMatch::Truncated => {}
                }
            }
            let security = if self.is_authenticated() {
                TransportSecurity::Tls
            } else {
                TransportSecurity::Plain
            };
            let stream = self.endpoint.connect(network, route, security, &mut phase).await?;
            phase = RequestPhase::Exchange;
            request.over_stream(stream, &self.endpoint).await
        };

        let entry = DebugEntry::for_server(R::PROTOCOL, &self.endpoint);
        let result: AddressResult = match network.timeout(timeout, exchange).await {
            Ok(result) => result,
            Err(after) => Err(route.timeout_error(self.endpoint.to_string(), phase, after).into()),
        };
        entry.finish_with_fault(result.as_ref().err().map(|error| &error.fault));
        result
    }
}

/// Asks one address after the other. The result is [`ServerResponseMatch::Foreign`] if none answers
/// in time.
async fn over_udp<R: AddressRequest>(
    addresses: &[SocketAddr],
    request: &R,
    question: SourceQuestion<'_>,
) -> Result<ServerResponseMatch, NetError> {
    let SourceQuestion { network, route, timeout, .. } = question;
    let read_response = |octets: &[u8]| {
        Some(request.match_response(octets)).filter(|found| *found != ServerResponseMatch::Foreign)
    };
    let end = Instant::now() + timeout;
    let mut outcome = Ok(ServerResponseMatch::Foreign);
    for (done, address) in addresses.iter().enumerate() {
        // Divide the remaining time among the remaining addresses.
        let remaining = u32::try_from(addresses.len() - done).unwrap_or(u32::MAX);
        let share = end.saturating_duration_since(Instant::now()) / remaining;
        let timing =
            RetransmitTiming { first: R::FIRST_WAIT, end: Instant::now() + share.min(R::MAX_WAIT) };
        let attempt = async {
            let socket = connect_udp(*address, route).await?;
            network.note_connection(*address, socket.local_addr().ok());
            let response = udp::exchange(&socket, request.octets(), timing, read_response).await;
            response.map_err(|error| udp_error(*address, route, &error))
        };
        match attempt.await {
            Ok(Some(response)) => return Ok(response),
            Ok(None) => {}
            Err(error) => outcome = Err(error),
        }
    }
    outcome
}
