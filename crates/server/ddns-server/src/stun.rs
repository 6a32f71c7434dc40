//! The STUN responder: Binding requests over UDP and TCP (RFC 8489 §6.3), also in the older form of
//! RFC 3489 §8.1.
//!
//! It has no authentication and keeps no state about clients. Because UDP sender addresses can be
//! forged, a response is hardly longer than its request, is only sent to the sender, and the rate
//! for each network is limited. Messages other than Binding requests are ignored. The SOFTWARE
//! attribute is omitted, because it would mainly help attackers (§16.1.2).

use dynflare_datagram::{
    AllowedRate, DatagramServer, IncomingDatagram, KeyedRateLimiter, client_subnet,
};
use dynflare_net::echo::stun::{
    ERROR, ERROR_CODE, FINGERPRINT, HEADER, MAPPED_ADDRESS, MESSAGE_INTEGRITY,
    MESSAGE_INTEGRITY_SHA256, REQUEST, SUCCESS, UNKNOWN_ATTRIBUTES, XOR_MAPPED_ADDRESS,
    append_fingerprint, attributes, body_length, body_length_any_version, encode_address, push,
};
use dynflare_net::http_server::accept::{AcceptLimits, accept_connections};
use dynflare_net::http_server::connection_slots::{ConnectionSlot, ConnectionSlots};
use std::io;
use std::net::{SocketAddr, TcpListener, UdpSocket};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::task::JoinSet;

/// The attribute by which clients of RFC 3489 request a response from another address or port.
const CHANGE_REQUEST: u16 = 0x0003;
/// The longest accepted request, in bytes.
const LIMIT: usize = 1024;
/// The maximum number of requests on one TCP connection.
const MAX_REQUESTS: usize = 16;
/// The maximum number of unknown attributes listed in an error response.
const MAX_LISTED: usize = 8;
/// The limit for each IPv4 /24 and IPv6 /56. This machine has no limit.
const RATE: AllowedRate = AllowedRate { per_second: 50, burst: 100 };
/// The maximum number of networks in the rate limiter.
const MAX_SUBNETS: usize = 1 << 13;
/// The maximum number of TCP connections.
const MAX_CONNECTIONS: usize = 64;
/// The maximum number of TCP connections from one IPv4 address or IPv6 /64.
const MAX_PER_CLIENT: usize = 16;
/// The maximum duration of a TCP connection. It suffices for a client with a slow connection.
const TIMEOUT: Duration = Duration::from_secs(10);

/// A running responder. Dropping it stops the responder.
#[derive(Debug)]
pub struct StunResponder {
    addresses: Vec<SocketAddr>,
    _datagrams: DatagramServer,
    _connections: JoinSet<()>,
}

impl StunResponder {
    /// Opens a UDP and a TCP socket at an address and serves them. Needs a tokio runtime.
    pub fn bind(address: SocketAddr) -> io::Result<Self> {
        let tcp = dynflare_authoritative_dns::net::listen(address)?;
        Self::start(dynflare_datagram::bind(tcp.local_addr()?, 1)?, tcp)
    }

    /// Serves sockets that are already open. Needs a tokio runtime.
    pub fn start(udp: Vec<UdpSocket>, tcp: TcpListener) -> io::Result<Self> {
        let addresses = udp.iter().map(UdpSocket::local_addr).collect::<io::Result<_>>()?;
        let (rates, started) = (Arc::new(KeyedRateLimiter::new(MAX_SUBNETS)), Instant::now());
        let datagrams = DatagramServer::serve("stun", udp, || {
            let rates = Arc::clone(&rates);
            move |datagram: &IncomingDatagram<'_>, output: &mut Vec<u8>| {
                let from = datagram.from.ip();
                let is_allowed = || {
                    from.is_loopback() || rates.take(client_subnet(from), started.elapsed(), RATE)
                };
                if let Some(response) =
                    answer(datagram.octets, datagram.from).filter(|_| is_allowed())
                {
                    output.extend(response);
                }
            }
        })?;

        tcp.set_nonblocking(true)?;
        let listener = tokio::net::TcpListener::from_std(tcp)?;
        let slots = ConnectionSlots::new(MAX_CONNECTIONS, MAX_PER_CLIENT);
        // The last connection waits for a free slot.
        let limits = AcceptLimits { connections: MAX_CONNECTIONS + 1, timeout: TIMEOUT };
        let mut connections = JoinSet::new();
        connections.spawn(accept_connections(listener, limits, move |stream, peer| {
            let slots = slots.clone();
            async move {
                slots.wait_for_free_slot().await;
                let Some(slot) = slots.acquire(Some(peer.ip())).filter(|slot| !slot.is_excess())
                else {
                    return;
                };
                tokio::select! {
                    // An error only concerns this client.
                    _ended = serve(stream, peer, &slot) => {}
                    () = slot.evicted() => {}
                }
            }
        }));
        Ok(Self { addresses, _datagrams: datagrams, _connections: connections })
    }

    /// The UDP addresses of the responder.
    pub fn addresses(&self) -> &[SocketAddr] {
        &self.addresses
    }
}

/// Responds to the requests on a TCP connection in order (§6.2.2), until the first invalid one.
async fn serve(mut stream: TcpStream, peer: SocketAddr, slot: &ConnectionSlot) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let peer = SocketAddr::new(peer.ip().to_canonical(), peer.port());
    for _ in 0..MAX_REQUESTS {
        let mut header = [0; HEADER];
        stream.read_exact(&mut header).await?;
        let Some(length) = body_length(&header).filter(|length| *length <= LIMIT) else { break };
        let mut message = header.to_vec();
        message.resize(HEADER + length, 0);
        stream.read_exact(&mut message[HEADER..]).await?;
        if !slot.mark_active() {
            break;
        }
        let Some(response) = answer(&message, peer) else { break };
        stream.write_all(&response).await?;
    }
    stream.shutdown().await
}

/// The response to a complete message. `None` if it is not a Binding request.
fn answer(octets: &[u8], from: SocketAddr) -> Option<Vec<u8>> {
    let (header, body) = octets.split_first_chunk::<HEADER>()?;
    let is_request = u16::from_be_bytes([header[0], header[1]]) == REQUEST;
    if !is_request || octets.len() > LIMIT || body_length_any_version(header) != Some(body.len()) {
        return None;
    }
    let (mut unknown, mut is_signed, mut has_fingerprint) = (Vec::new(), false, false);
    for attribute in attributes(octets) {
        let attribute = attribute.ok()?;
        has_fingerprint |= attribute.kind == FINGERPRINT;
        match attribute.kind {
            MESSAGE_INTEGRITY | MESSAGE_INTEGRITY_SHA256 => is_signed = true,
            // Attributes after the message integrity are ignored (§14.5).
            _ if is_signed => {}
            // RFC 3489 §11.2.4: the flags request a response from another address or port.
            CHANGE_REQUEST if attribute.value == [0; 4] => {}
            kind if is_unknown(kind) && !unknown.contains(&kind) => unknown.push(kind),
            _ => {}
        }
    }
    let mut response = header.to_vec();
    let kind = if unknown.is_empty() { SUCCESS } else { ERROR };
    response[..2].copy_from_slice(&kind.to_be_bytes());
    if unknown.is_empty() {
        match body_length(header) {
            Some(_) => {
                let key = header.last_chunk().expect(
                    "invariant: a header ends with the magic cookie and the transaction ID",
                );
                push(&mut response, XOR_MAPPED_ADDRESS, &encode_address(from, Some(key)));
            }
            // RFC 3489 only supports IPv4, and only the address without XOR (§11.2.1).
            None if from.is_ipv4() => {
                push(&mut response, MAPPED_ADDRESS, &encode_address(from, None));
            }
            None => return None,
        }
    } else {
        // §6.3.1: error 420 with the list of unknown attributes. The optional reason phrase would
        // only make the response longer.
        push(&mut response, ERROR_CODE, &[0, 0, 4, 20]);
        unknown.truncate(MAX_LISTED);
        if body_length(header).is_none() && unknown.len() % 2 == 1 {
            // RFC 3489 has no padding. Instead, an attribute is listed twice (§11.2.10).
            unknown.extend(unknown.last().copied());
        }
        let kinds: Vec<u8> = unknown.iter().flat_map(|kind| kind.to_be_bytes()).collect();
        push(&mut response, UNKNOWN_ATTRIBUTES, &kinds);
    }
    if has_fingerprint {
        append_fingerprint(&mut response);
    }
    Some(response)
}

/// Whether a client requires the server to understand this attribute (§14) and it does not.
/// Attributes for credentials are known, but ignored.
fn is_unknown(kind: u16) -> bool {
    const CREDENTIALS: [u16; 5] = [0x0006, 0x0014, 0x0015, 0x001d, 0x001e];
    kind < 0x8000 && !CREDENTIALS.contains(&kind)
}

/// Entry point of the fuzz target. It checks that a response is valid, belongs to the same
/// transaction and is not much longer than the request.
pub fn fuzz(octets: &[u8]) {
    for from in ["192.0.2.1:1234", "[2001:db8::1]:1234"] {
        let from = from.parse().expect("invariant: an address");
        let Some(response) = answer(octets, from) else { continue };
        assert_eq!(response[4..HEADER], octets[4..HEADER]);
        assert!(response.len() <= octets.len() + 24);
        assert!(attributes(&response).all(|attribute| attribute.is_ok()));
        assert!(self::answer(&response, from).is_none(), "an answer is never answered");
    }
}

#[cfg(test)]
mod tests;
