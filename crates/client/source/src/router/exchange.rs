//! Sends a request to a router over UDP and repeats it until an answer is accepted or the time is
//! up.

use crate::failure::{unavailable, unexpected};
use crate::router::RouterError;
use crate::router::announce::LARGEST;
use dynflare_core::fault::Fault;
use dynflare_net::connection::udp::{self, RetransmitTiming, connect_udp, udp_error};
use dynflare_net::debug_log::DebugEntry;
use dynflare_net::{ConnectionRoute, NetError};
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use tokio::net::UdpSocket;

/// A socket that is connected to the router, so that the kernel drops datagrams from other senders.
pub(super) struct RouterSocket {
    pub(super) socket: UdpSocket,
    /// The address and port that the kernel has selected to reach the router.
    pub(super) local: SocketAddrV4,
    to: SocketAddr,
    route: ConnectionRoute,
}

impl RouterSocket {
    /// Connects the socket without sending anything.
    pub(super) async fn connect(
        to: (Ipv4Addr, u16),
        route: ConnectionRoute,
    ) -> Result<Self, RouterError> {
        let socket = connect_udp(to.into(), route).await?;
        let SocketAddr::V4(local) = socket.local_addr().map_err(|error| socket_fault(&error))?
        else {
            return Err(unexpected("an IPv4 socket has no IPv4 address").into());
        };
        Ok(Self { socket, local, to: to.into(), route })
    }

    /// Sends a request of the named protocol. `read` returns `None` for a datagram that does not
    /// answer it.
    pub(super) async fn ask(
        &self,
        protocol: &str,
        request: &[u8],
        timing: RetransmitTiming,
        read: impl Fn(&[u8]) -> Option<Result<Ipv4Addr, RouterError>>,
    ) -> Result<Ipv4Addr, RouterError> {
        // This is the limit of PCP. NAT-PMP answers are much shorter.
        let read = |message: &[u8]| if message.len() <= LARGEST { read(message) } else { None };

        let entry = DebugEntry::for_server(protocol, self.to);
        let answer = udp::exchange(&self.socket, request, timing, read).await;
        let answer = answer.map_err(|error| udp_error(self.to, self.route, &error));
        entry.finish_with(&answer, |answer| match answer {
            Some(Ok(_)) => "ok".to_owned(),
            Some(Err(_)) => "no address".to_owned(),
            None => "no answer".to_owned(),
        });

        let problem = match answer {
            Ok(Some(result)) => return result,
            Ok(None) => "does not respond to",
            // If the port is closed, the router responds with an ICMP error, which a connected
            // socket reports.
            Err(NetError::Refused { .. }) => "does not support",
            Err(error) => return Err(error.into()),
        };
        Err(unavailable(format!("{} {problem} {protocol}", self.to.ip())).into())
    }
}

/// The fault if a socket cannot be prepared.
pub(super) fn socket_fault(error: &std::io::Error) -> Fault {
    unavailable(format!("cannot use a socket: {}", error.kind()))
}
