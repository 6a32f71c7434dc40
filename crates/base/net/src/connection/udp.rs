//! UDP sockets that use a [`ConnectionRoute`]. They are connected, so that the kernel drops
//! datagrams from other senders and reports closed ports, and have a random port (RFC 5452 §9.2).
//!
//! The caller decides which datagram is an answer. Others are ignored, because anyone can send them
//! and the real answer may still arrive.

use crate::connection::dial::{connect_error, is_no_route};
use crate::{ConnectionRoute, NetError};
use socket2::{Domain, Protocol, SockRef, Socket, Type};
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::net::UdpSocket;
use tokio::time::{Instant, timeout_at};

/// The largest datagram that is read, in bytes. The answers of all protocols are much smaller.
const MAX_DATAGRAM_SIZE: usize = 4096;

/// The timing of retransmissions.
#[derive(Clone, Copy, Debug)]
pub struct RetransmitTiming {
    /// The wait before the first retransmission. It doubles each time.
    pub first: Duration,
    /// The time at which the attempt ends.
    pub end: Instant,
}

/// A socket that only communicates with this address.
pub async fn connect_udp(to: SocketAddr, route: ConnectionRoute) -> Result<UdpSocket, NetError> {
    connected(to, route).map_err(|error| udp_error(to, route, &error))
}

pub(crate) fn connected(to: SocketAddr, route: ConnectionRoute) -> io::Result<UdpSocket> {
    match (connected_from(to, route), route.source_address) {
        // As for TCP: there may be no route for the selected source address, or the machine no
        // longer has it.
        (Err(error), Some(_)) if is_no_route(&error) => {
            connected_from(to, ConnectionRoute { source_address: None, ..route })
        }
        (outcome, _) => outcome,
    }
}

fn connected_from(to: SocketAddr, route: ConnectionRoute) -> io::Result<UdpSocket> {
    let socket = Socket::new(Domain::for_address(to), Type::DGRAM, Some(Protocol::UDP))?;
    socket.set_nonblocking(true)?;
    route.bind(&SockRef::from(&socket), to.ip())?;
    socket.connect(&to.into())?;
    UdpSocket::from_std(socket.into())
}

/// Sends `request` repeatedly until `read_response` accepts a received datagram. `None` if this
/// does not happen in time.
pub async fn exchange<T>(
    socket: &UdpSocket,
    request: &[u8],
    timing: RetransmitTiming,
    read_response: impl Fn(&[u8]) -> Option<T>,
) -> io::Result<Option<T>> {
    let mut buffer = vec![0; MAX_DATAGRAM_SIZE];
    let mut wait = timing.first;
    while Instant::now() < timing.end {
        socket.send(request).await?;
        let next = timing.end.min(Instant::now() + wait);
        while let Ok(received) = timeout_at(next, socket.recv(&mut buffer)).await {
            if let Some(response) = read_response(&buffer[..received?]) {
                return Ok(Some(response));
            }
        }
        wait = wait.saturating_mul(2);
    }
    Ok(None)
}

/// Converts the error of a send or receive on such a socket. The kernel reports ICMP errors this
/// way.
pub fn udp_error(to: SocketAddr, route: ConnectionRoute, error: &io::Error) -> NetError {
    connect_error(&to.ip().to_string(), to.port(), route, error)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::SocketBinding;
    use dynflare_core::address::Family;

    #[dynflare_testkit::test]
    async fn ignores_datagrams_from_other_senders() {
        let server = UdpSocket::bind("127.0.0.1:0").await.expect("loopback has free ports");
        let stranger = UdpSocket::bind("127.0.0.1:0").await.expect("loopback has free ports");
        let to = server.local_addr().expect("a bound socket has an address");
        let socket =
            connect_udp(to, ConnectionRoute::for_family(Family::V4)).await.expect("a socket");
        let own = socket.local_addr().expect("a bound socket has an address");
        stranger.send_to(b"forged", own).await.expect("loopback delivers");
        server.send_to(b"true", own).await.expect("loopback delivers");
        let mut buffer = [0; 16];
        let length = socket.recv(&mut buffer).await.expect("a datagram");
        assert_eq!(&buffer[..length], b"true");
    }

    #[dynflare_testkit::test]
    async fn reports_a_closed_port() {
        let to = dynflare_testkit::port::refusing_udp();
        let route = ConnectionRoute::for_family(Family::V4);
        let socket = connect_udp(to, route).await.expect("a socket");
        socket.send(b"question").await.expect("loopback delivers");
        let error = socket.recv(&mut [0; 16]).await.expect_err("refused");
        assert_eq!(udp_error(to, route, &error), NetError::Refused { to: to.to_string() });
    }

    #[dynflare_testkit::test]
    async fn uses_the_bound_address_or_fails() {
        let server = UdpSocket::bind("127.0.0.1:0").await.expect("loopback has free ports");
        let to = server.local_addr().expect("a bound socket has an address");
        let by = |address: &str| {
            let binding =
                SocketBinding::default().with_local_address(address.parse().expect("an address"));
            ConnectionRoute { binding, ..ConnectionRoute::for_family(Family::V4) }
        };
        let socket = connect_udp(to, by("127.0.0.9")).await.expect("all of 127/8 is local");
        socket.send(b"x").await.expect("loopback delivers");
        let (_, from) = server.recv_from(&mut [0; 8]).await.expect("the datagram arrives");
        assert_eq!(from.ip().to_string(), "127.0.0.9");
        let error =
            connect_udp(to, by("192.0.2.77")).await.expect_err("not an address of this machine");
        assert!(matches!(error, NetError::BindingFailed { .. }), "{error}");
    }
}
