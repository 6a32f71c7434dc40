//! Listens for announcements of NAT-PMP and PCP without sending anything.
//!
//! A router repeats each announcement up to ten times (RFC 6886 §3.2.1). Only a new address or a
//! restart of the router is reported. A restart is recognized by the age of the router's state.

use crate::trigger::watcher::{WatcherExit, WatcherOutcome, WatcherReporter};
use crate::trigger::{RouterEventMode, Trigger};
use dynflare_source::router::announce::{
    self, GROUP_V4, GROUP_V6, LARGEST, PORT, RouterAnnouncement,
};
use dynflare_source::router::{RouterProtocol, gateways};
use futures_util::future::OptionFuture;
use socket2::{Domain, Socket, Type};
use std::collections::BTreeMap;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::time::Duration;
use tokio::net::UdpSocket;
use tokio::time::Instant;

/// How long the gateways are cached, so that many datagrams do not cause many system calls.
const GATEWAY_CACHE_TIME: Duration = Duration::from_secs(1);

/// The maximum number of routers that are remembered.
const MAX_ROUTERS: usize = 16;

/// Listens for announcements until an error occurs.
pub(super) async fn watch_announcements(
    reporter: &WatcherReporter,
    events: RouterEventMode,
) -> WatcherOutcome {
    gateways().map_err(|fault| WatcherExit::NotNeeded(fault.what))?;
    let v4 = group_v4().map_err(|error| {
        WatcherExit::Failed(format!("cannot listen on port {PORT}: {}", error.kind()))
    })?;
    // IPv6 may not be available.
    let v6 = group_v6().ok();
    if events == RouterEventMode::Listen {
        reporter.report_watching();
    }
    let mut routers = Routers::default();
    let mut gateways = Gateways::default();
    let [mut buffer_v4, mut buffer_v6] = [[0; LARGEST + 1]; 2];
    loop {
        let over_v6 = v6.as_ref().map(|socket| socket.recv_from(&mut buffer_v6));
        let (received, buffer) = tokio::select! {
            received = v4.recv_from(&mut buffer_v4) => (received, &buffer_v4),
            Some(received) = OptionFuture::from(over_v6) => (received, &buffer_v6),
        };
        let (length, from) = received?;
        let from = from.ip().to_canonical();
        let Some(announcement) = announce::read(&buffer[..length]) else { continue };
        if !gateways.contains(from).await {
            continue;
        }
        if routers.is_new(from, announcement, Instant::now()) {
            // A restarted router has forgotten its UPnP subscriptions, so they must be renewed.
            reporter.network_changes.send_replace(());
            reporter.fire(Trigger::Router(announcement.external.map(IpAddr::V4))).await;
        }
    }
}

/// Opens a socket for IPv4 announcements. On Linux, it only receives multicasts.
fn group_v4() -> io::Result<UdpSocket> {
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, None)?;
    // Other programs on this machine may listen, too (RFC 6886 §3.2.1).
    socket.set_reuse_address(true)?;
    let address = if cfg!(target_os = "linux") { GROUP_V4 } else { Ipv4Addr::UNSPECIFIED };
    socket.bind(&SocketAddr::from((address, PORT)).into())?;
    // Every machine is a member of this group. Some systems require joining anyway, others reject
    // it.
    let _joined = socket.join_multicast_v4(&GROUP_V4, &Ipv4Addr::UNSPECIFIED);
    runtime_socket(socket)
}

fn group_v6() -> io::Result<UdpSocket> {
    let socket = Socket::new(Domain::IPV6, Type::DGRAM, None)?;
    socket.set_reuse_address(true)?;
    socket.set_only_v6(true)?;
    socket.bind(&SocketAddr::from((Ipv6Addr::UNSPECIFIED, PORT)).into())?;
    let _joined = socket.join_multicast_v6(&GROUP_V6, 0);
    runtime_socket(socket)
}

fn runtime_socket(socket: Socket) -> io::Result<UdpSocket> {
    socket.set_nonblocking(true)?;
    UdpSocket::from_std(socket.into())
}

/// The cached gateways of the routing table.
#[derive(Default)]
struct Gateways(Option<(Instant, Vec<IpAddr>)>);

impl Gateways {
    async fn contains(&mut self, address: IpAddr) -> bool {
        if self.0.as_ref().is_none_or(|(checked_at, _)| checked_at.elapsed() >= GATEWAY_CACHE_TIME)
        {
            let found = tokio::task::spawn_blocking(gateways).await;
            self.0 = Some((Instant::now(), found.ok().and_then(Result::ok).unwrap_or_default()));
        }
        self.0.as_ref().is_some_and(|(_, known)| known.contains(&address))
    }
}

/// The last announcement of each router and protocol, with its time.
#[derive(Default)]
struct Routers(BTreeMap<(IpAddr, &'static str), (RouterAnnouncement, Instant)>);

impl Routers {
    /// Stores an announcement and returns whether it contains a change.
    fn is_new(&mut self, from: IpAddr, announcement: RouterAnnouncement, now: Instant) -> bool {
        if self.0.len() >= MAX_ROUTERS {
            self.0.clear();
        }
        let before = self.0.insert((from, announcement.protocol.as_str()), (announcement, now));
        before.is_none_or(|(earlier, received)| {
            let has_moved = announcement.protocol == RouterProtocol::NatPmp
                && announcement.external != earlier.external;
            has_moved
                || announcement.is_after_restart(&earlier, now.saturating_duration_since(received))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn announcement_of(
        protocol: RouterProtocol,
        epoch: u32,
        external: Option<[u8; 4]>,
    ) -> RouterAnnouncement {
        RouterAnnouncement { protocol, epoch, external: external.map(Ipv4Addr::from) }
    }

    #[test]
    fn only_reports_new_addresses_and_restarts() {
        let router = IpAddr::V4(Ipv4Addr::new(192, 168, 77, 1));
        let started = Instant::now();
        let mut routers = Routers::default();
        let mut is_new = |seconds: u64, announcement| {
            routers.is_new(router, announcement, started + Duration::from_secs(seconds))
        };
        let (first_address, second_address) = ([203, 0, 113, 5], [203, 0, 113, 77]);
        let nat_pmp =
            |epoch, address| announcement_of(RouterProtocol::NatPmp, epoch, Some(address));
        assert!(is_new(0, nat_pmp(0, first_address)), "the first announcement");
        assert!(!is_new(1, nat_pmp(1, first_address)), "a repetition");
        assert!(
            is_new(1, announcement_of(RouterProtocol::Pcp, 1, None)),
            "the first one by the other protocol"
        );
        assert!(!is_new(1, announcement_of(RouterProtocol::Pcp, 1, None)), "a repetition");
        assert!(is_new(60, nat_pmp(60, second_address)), "another address");
        assert!(is_new(600, nat_pmp(2, second_address)), "a restart");
        assert!(
            is_new(600, announcement_of(RouterProtocol::Pcp, 2, None)),
            "the restart reported by the other protocol"
        );
        assert!(
            is_new(700, announcement_of(RouterProtocol::NatPmp, 102, None)),
            "the address is gone"
        );
    }

    #[test]
    fn the_number_of_remembered_routers_is_limited() {
        let mut routers = Routers::default();
        let now = Instant::now();
        for number in 0..=255 {
            let from = IpAddr::V4(Ipv4Addr::new(192, 0, 2, number));
            routers.is_new(from, announcement_of(RouterProtocol::Pcp, 1, None), now);
        }
        assert!(routers.0.len() <= MAX_ROUTERS);
    }
}
