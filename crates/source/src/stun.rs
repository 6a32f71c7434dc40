//! STUN servers: Binding requests over UDP, TCP and TLS (RFC 8489).
//!
//! Over TLS the server is authenticated, so its answer counts. Answers over UDP and TCP can be forged on the
//! way, so such a source is only a witness unless the user decides otherwise. The configured host is used
//! directly: no SRV records are looked up (§8.1), and redirects to another server (§10) are not followed.
//!
//! Specs: `stun:HOST[:PORT]`, `stun:tcp://HOST[:PORT]`, `stun:tls://HOST[:PORT][#NAME]`.

mod message;

pub use message::fuzz;

use super::{Engine, LIMIT, SourceError, SourceQuestion};
use dynflare_core::address::Family;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::quorum::Opinion;
use dynflare_net::BoxFuture;
use dynflare_net::udp::{connect_udp, udp_error};
use dynflare_net::{Endpoint, EndpointError, NetError, RequestPhase, TransportSecurity};
use message::{HEADER, StunRequest, StunResponseMatch, body_length};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, timeout_at};

/// The default ports of STUN and of STUN over TLS (§18.6).
const PORT: u16 = 3478;
const TLS_PORT: u16 = 5349;

/// The initial retransmission timeout over UDP (§6.2.1: RTO, at least 500 ms). It doubles after each
/// retransmission.
const RTO: Duration = Duration::from_millis(500);
/// The maximum number of transmissions (§6.2.1: Rc).
const MAX_REQUESTS: u32 = 7;
/// How many RTOs to wait after the last transmission (§6.2.1: Rm).
const LAST_WAIT_FACTOR: u32 = 16;

/// The transport of the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Transport {
    Udp,
    Tcp,
    Tls,
}

/// One STUN server.
#[derive(Clone, Debug)]
pub(super) struct StunEngine {
    transport: Transport,
    server: Endpoint,
}

/// Why a spec is not a valid STUN server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StunSpecError {
    /// The transport is unknown.
    #[error("stun: unknown transport; write stun:HOST, stun:tcp://HOST or stun:tls://HOST")]
    Transport,
    /// The server is invalid.
    #[error("stun: {0}")]
    Server(#[from] EndpointError),
    /// A certificate name without TLS.
    #[error("stun: a certificate name after `#` requires tls://")]
    Certificate,
}

impl StunEngine {
    /// Parses what follows `stun:`.
    pub(super) fn parse(text: &str) -> Result<Self, StunSpecError> {
        let (transport, server) = match text.split_once("://") {
            None | Some(("udp", _)) => (Transport::Udp, text.strip_prefix("udp://").unwrap_or(text)),
            Some(("tcp", server)) => (Transport::Tcp, server),
            Some(("tls", server)) => (Transport::Tls, server),
            Some(_) => return Err(StunSpecError::Transport),
        };
        let server = Endpoint::parse(server, transport.port())?;
        if server.certificate_name.is_some() && transport != Transport::Tls {
            return Err(StunSpecError::Certificate);
        }
        Ok(Self { transport, server })
    }

    /// The server in canonical spec syntax.
    pub(super) fn spec(&self) -> String {
        let scheme = match self.transport {
            Transport::Udp => "",
            Transport::Tcp => "tcp://",
            Transport::Tls => "tls://",
        };
        format!("stun:{scheme}{}", self.server.format_with_default_port(self.transport.port()))
    }

    /// Whether the server is authenticated.
    pub(super) fn is_authenticated(&self) -> bool {
        self.transport == Transport::Tls
    }

    /// The name of the server. If it is asked at an IP address, this is the name in its certificate.
    pub(super) fn server_name(&self) -> &str {
        self.server.certificate_name()
    }

    /// The host that the request is sent to.
    pub(super) fn server_host(&self) -> &str {
        &self.server.host
    }

    async fn address(&self, question: SourceQuestion<'_>) -> Result<IpAddr, SourceError> {
        let request = StunRequest::new(question.family);
        let mut phase = RequestPhase::Resolve;
        let exchange = async {
            match self.transport {
                Transport::Udp => self.over_udp(&request, question, &mut phase).await,
                Transport::Tcp => {
                    self.over_stream(&request, question, TransportSecurity::Plain, &mut phase).await
                }
                Transport::Tls => {
                    self.over_stream(&request, question, TransportSecurity::Tls, &mut phase).await
                }
            }
        };
        match question.network.timeout(question.timeout, exchange).await {
            Ok(result) => result,
            Err(after) => Err(self.timeout_error(question, phase, after)),
        }
    }

    async fn over_udp(
        &self,
        request: &StunRequest,
        question: SourceQuestion<'_>,
        phase: &mut RequestPhase,
    ) -> Result<IpAddr, SourceError> {
        let addresses =
            question.network.resolve(&self.server.host, self.server.port, question.route.family).await?;
        *phase = RequestPhase::Exchange;
        let end = Instant::now() + question.timeout;
        let mut failure = None;
        for (done, address) in addresses.iter().enumerate() {
            // Divide the remaining time among the remaining addresses.
            let remaining = u32::try_from(addresses.len() - done).unwrap_or(u32::MAX);
            let attempt_end = end.saturating_duration_since(Instant::now()) / remaining;
            question.network.note_server(address.ip());
            match transaction(*address, request, question, Instant::now() + attempt_end).await {
                Ok(Some(result)) => return Ok(result?),
                Ok(None) => {}
                Err(error) => failure = Some(error),
            }
        }
        Err(failure.map_or_else(|| self.timeout_error(question, *phase, question.timeout), SourceError::from))
    }

    /// Sends one request over a connection, without retransmissions (§6.2.2).
    async fn over_stream(
        &self,
        request: &StunRequest,
        question: SourceQuestion<'_>,
        security: TransportSecurity,
        phase: &mut RequestPhase,
    ) -> Result<IpAddr, SourceError> {
        let mut stream = self.server.connect(question.network, question.route, security, phase).await?;
        *phase = RequestPhase::Exchange;
        let to_cut_error = |_| NetError::ConnectionClosed { to: self.server.to_string() };
        stream.write_all(request.octets()).await.map_err(to_cut_error)?;
        stream.flush().await.map_err(to_cut_error)?;
        let mut header = [0; HEADER];
        stream.read_exact(&mut header).await.map_err(to_cut_error)?;
        let Some(length) = body_length(&header) else {
            return Err(Fault::new(FaultClass::Unexpected, "answered with something other than STUN").into());
        };
        if length > LIMIT {
            return Err(NetError::TooLarge { to: self.server.to_string(), limit: LIMIT }.into());
        }
        let mut message = header.to_vec();
        message.resize(HEADER + length, 0);
        stream.read_exact(&mut message[HEADER..]).await.map_err(to_cut_error)?;
        match request.match_response(&message) {
            StunResponseMatch::Answer(result) => Ok(result?),
            StunResponseMatch::Foreign => {
                Err(Fault::new(FaultClass::Unexpected, "the answer does not match the request").into())
            }
        }
    }

    fn timeout_error(
        &self,
        question: SourceQuestion<'_>,
        phase: RequestPhase,
        after: Duration,
    ) -> SourceError {
        question.route.timeout_error(self.server.to_string(), phase, after).into()
    }
}

impl Transport {
    fn port(self) -> u16 {
        match self {
            Self::Udp | Self::Tcp => PORT,
            Self::Tls => TLS_PORT,
        }
    }
}

/// Runs a transaction with one address, with the timing of §6.2.1 as far as the time allows. `None` if no
/// answer arrives in time.
async fn transaction(
    address: SocketAddr,
    request: &StunRequest,
    question: SourceQuestion<'_>,
    end: Instant,
) -> Result<Option<Result<IpAddr, Fault>>, NetError> {
    let to_error = |error| udp_error(address, question.route, &error);
    let socket = connect_udp(address, question.route).await?;
    let mut buffer = vec![0; LIMIT];
    let mut wait = RTO;
    for attempt in 1..=MAX_REQUESTS {
        if Instant::now() >= end {
            break;
        }
        socket.send(request.octets()).await.map_err(to_error)?;
        let next =
            end.min(Instant::now() + if attempt == MAX_REQUESTS { RTO * LAST_WAIT_FACTOR } else { wait });
        while let Ok(received) = timeout_at(next, socket.recv(&mut buffer)).await {
            if let StunResponseMatch::Answer(result) =
                request.match_response(&buffer[..received.map_err(to_error)?])
            {
                return Ok(Some(result));
            }
        }
        wait *= 2;
    }
    Ok(None)
}

impl Engine for StunEngine {
    fn kind(&self) -> &'static str {
        match self.transport {
            Transport::Udp => "stun",
            Transport::Tcp => "stun-tcp",
            Transport::Tls => "stun-tls",
        }
    }

    fn supports_family(&self, family: Family) -> bool {
        self.server.ip_address().is_none_or(|address| Family::of(address) == family)
    }

    fn is_remote(&self) -> bool {
        true
    }

    fn ask<'a>(&'a self, question: SourceQuestion<'a>) -> BoxFuture<'a, Result<Opinion, SourceError>> {
        Box::pin(async move { Ok(Opinion::Address(self.address(question).await?)) })
    }
}
