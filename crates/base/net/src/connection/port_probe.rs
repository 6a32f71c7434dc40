//! Finds out whether a program accepts connections or datagrams at an address, without sending it
//! any data.

use crate::{ConnectionRoute, connection::udp};
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::Interest;
use tokio::net::TcpStream;
use tokio::time::timeout;

/// How long a probe waits. This includes one retransmission, which follows after a second (RFC 6298
/// §2.1).
const TIMEOUT: Duration = Duration::from_millis(1500);

/// The transport protocol of a service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PortProtocol {
    /// TCP.
    Tcp,
    /// UDP.
    Udp,
}

impl PortProtocol {
    /// The name in upper case.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Tcp => "TCP",
            Self::Udp => "UDP",
        }
    }
}

/// The result of a probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PortState {
    /// The connection has opened, or the datagram was answered.
    Open,
    /// The other side has refused, or a TCP connection has not opened in time.
    Closed,
    /// The datagram was neither answered nor refused. Most UDP services and many firewalls behave
    /// like this.
    Silent,
    /// This machine cannot send the probe, for example because it has no route.
    Unknown,
}

/// Opens a connection and closes it again, or sends an empty datagram.
pub async fn probe(address: SocketAddr, protocol: PortProtocol) -> PortState {
    let result = match protocol {
        PortProtocol::Tcp => {
            timeout(TIMEOUT, async { TcpStream::connect(address).await.map(drop) }).await
        }
        PortProtocol::Udp => timeout(TIMEOUT, exchange_datagram(address)).await,
    };
    match result.map(|result| result.map_err(|error| error.kind())) {
        Ok(Ok(())) => PortState::Open,
        // Firewalls reject packets with ICMP messages, which the system reports as any of these
        // errors.
        Ok(Err(
            ErrorKind::ConnectionRefused
            | ErrorKind::ConnectionReset
            | ErrorKind::HostUnreachable
            | ErrorKind::PermissionDenied,
        )) => PortState::Closed,
        Ok(Err(_)) => PortState::Unknown,
        Err(_) if protocol == PortProtocol::Tcp => PortState::Closed,
        Err(_) => PortState::Silent,
    }
}

async fn exchange_datagram(address: SocketAddr) -> io::Result<()> {
    let socket = udp::connected(address, ConnectionRoute::default())?;
    socket.send(&[]).await?;
    // A refusal does not make the socket readable.
    socket.ready(Interest::READABLE | Interest::ERROR).await?;
    match socket.take_error()? {
        Some(error) => Err(error),
        None => socket.recv(&mut [0; 2048]).await.map(drop),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::net::UdpSocket;

    #[dynflare_testkit::test]
    async fn a_udp_port_is_only_open_if_it_answers() {
        let service = UdpSocket::bind("127.0.0.1:0").await.expect("loopback has free ports");
        let address = service.local_addr().expect("an address");
        let answer = async {
            let (length, client) = service.recv_from(&mut [0; 8]).await.expect("a datagram");
            service.send_to(b"hello", client).await.expect("the client waits");
            length
        };
        assert_eq!(tokio::join!(probe(address, PortProtocol::Udp), answer), (PortState::Open, 0));
        tokio::time::pause();
        assert_eq!(probe(address, PortProtocol::Udp).await, PortState::Silent);
    }
}
