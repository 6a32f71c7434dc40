//! Opens TCP connections that use a [`ConnectionRoute`]: over the forced address family, or over
//! both families in parallel (RFC 8305).

use crate::error::{host_and_port, os_error_text};
use crate::{
    ConnectionRoute, NetError, Network, RequestPhase, SocketBinding, connection::local_address,
};
use itertools::Itertools;
use socket2::SockRef;
use std::collections::VecDeque;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;
use tokio::net::{TcpSocket, TcpStream};
use tokio::task::JoinSet;
use tokio::time::Instant;

/// The delay before the next address is tried in parallel (RFC 8305 §8 recommends 250 ms).
const STAGGER: Duration = Duration::from_millis(250);

impl Network {
    /// Connects to `host`, a name or an IP address without brackets, and reports each phase when it
    /// begins.
    ///
    /// Returns the first successful connection and drops the other attempts. The caller sets a time
    /// limit.
    pub(crate) async fn dial(
        &self,
        (host, port): (&str, u16),
        route: ConnectionRoute,
        mut begin: impl FnMut(RequestPhase),
    ) -> Result<TcpStream, NetError> {
        let to_error = |error| connect_error(host, port, route, &error);
        let family = route.family.or_else(|| route.binding.only_family());
        if let Some(family) = family {
            // Check the socket binding first, so that an invalid one is reported without a DNS
            // query.
            route.binding.probe(family).map_err(to_error)?;
        }
        begin(RequestPhase::Resolve);
        let addresses = self.resolve(host, port, family).await.map_err(|error| match error {
            // The resolver may leave out AAAA records because IPv6 does not work here.
            NetError::NoAddress { family: Some(family), .. }
                if host.parse::<IpAddr>().is_err()
                    && !local_address::is_available(family, route.binding) =>
            {
                NetError::NoRoute { to: format!("{host}:{port}"), family: Some(family) }
            }
            error => error,
        })?;
        begin(RequestPhase::Connect);
        let stream = connect_first(interleave(addresses), route).await.map_err(to_error)?;
        if let Ok(server) = stream.peer_addr() {
            self.note_connection(server, stream.local_addr().ok());
        }
        Ok(stream)
    }
}

/// Connects to one address.
pub async fn dial_address(
    address: SocketAddr,
    route: ConnectionRoute,
) -> Result<TcpStream, NetError> {
    let host = address.ip().to_string();
    connect(address, route)
        .await
        .map_err(|error| connect_error(&host, address.port(), route, &error))
}

/// Alternates the address families, starting with the one that the system prefers (RFC 8305 §4).
pub(crate) fn interleave(addresses: Vec<SocketAddr>) -> VecDeque<SocketAddr> {
    let first = addresses.first().map(SocketAddr::is_ipv4);
    let (preferred, other): (Vec<_>, Vec<_>) =
        addresses.into_iter().partition(|address| Some(address.is_ipv4()) == first);
    preferred.into_iter().interleave(other).collect()
}

async fn connect_first(
    mut waiting: VecDeque<SocketAddr>,
    route: ConnectionRoute,
) -> io::Result<TcpStream> {
    // A single address needs no parallel attempts.
    if let (1, Some(address)) = (waiting.len(), waiting.front()) {
        return connect(*address, route).await;
    }
    let mut attempts = JoinSet::new();
    let mut last_error: Option<io::Error> = None;
    loop {
        if let Some(address) = waiting.pop_front() {
            attempts.spawn(connect(address, route));
        }
        let next = Instant::now() + STAGGER;
        let ended = tokio::select! {
            ended = attempts.join_next() => ended,
            () = tokio::time::sleep_until(next), if !waiting.is_empty() => continue,
        };

        let error = match ended {
            Some(Ok(Ok(stream))) => return Ok(stream),
            Some(Ok(Err(error))) => error,
            Some(Err(join_error)) => io::Error::other(join_error),
            None => {
                return Err(last_error.unwrap_or_else(|| io::Error::other("no address was tried")));
            }
        };
        last_error = Some(more_specific(last_error, error));
    }
}

async fn connect(address: SocketAddr, route: ConnectionRoute) -> io::Result<TcpStream> {
    let stream = match (connect_from(address, route).await, route.source_address) {
        // There may be no route for the selected source address, or the machine no longer has it.
        (Err(error), Some(_)) if is_no_route(&error) => {
            connect_from(address, ConnectionRoute { source_address: None, ..route }).await?
        }
        (outcome, _) => outcome?,
    };
    stream.set_nodelay(true)?;
    Ok(stream)
}

async fn connect_from(address: SocketAddr, route: ConnectionRoute) -> io::Result<TcpStream> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    route.bind(&SockRef::from(&socket), address.ip())?;
    socket.connect(address).await
}

/// Selects the more informative of two errors. "No route" for one family must not hide another
/// error.
fn more_specific(current: Option<io::Error>, new: io::Error) -> io::Error {
    match current {
        Some(current) if is_no_route(&new) || !is_no_route(&current) => current,
        _ => new,
    }
}

/// Whether the machine has no route to the address, no address of the family, or no support for the
/// family.
pub(crate) fn is_no_route(error: &io::Error) -> bool {
    use io::ErrorKind::{AddrNotAvailable, HostUnreachable, NetworkUnreachable, Unsupported};
    /// `EAFNOSUPPORT`, for which the standard library has no stable kind (on Linux; on macOS and
    /// BSD).
    const NO_FAMILY: i32 = if cfg!(target_os = "linux") { 97 } else { 47 };
    matches!(error.kind(), AddrNotAvailable | HostUnreachable | NetworkUnreachable | Unsupported)
        || error.raw_os_error() == Some(NO_FAMILY)
}

pub(crate) fn connect_error(
    host: &str,
    port: u16,
    route: ConnectionRoute,
    error: &io::Error,
) -> NetError {
    if let Some(binding_error) = SocketBinding::extract_binding_error(error) {
        return binding_error;
    }
    let to = host_and_port(host, port);
    if is_no_route(error) {
        NetError::NoRoute { to, family: route.family }
    } else if error.kind() == io::ErrorKind::ConnectionRefused {
        NetError::Refused { to }
    } else {
        NetError::Connect { to, reason: os_error_text(error) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> SocketAddr {
        text.parse().expect("a socket address")
    }

    /// An address that never answers: its connection queue is full, so the kernel drops new
    /// requests. The other return values keep the queue full.
    async fn black_hole() -> (SocketAddr, Vec<TcpStream>, tokio::net::TcpListener) {
        let socket = TcpSocket::new_v4().expect("this machine has IPv4");
        socket.bind(address("127.0.0.1:0")).expect("loopback has free ports");
        let listener = socket.listen(0).expect("a bound socket can listen");
        let address = listener.local_addr().expect("a bound listener has an address");
        let mut queued = Vec::new();
        while let Ok(Ok(stream)) = tokio::time::timeout(STAGGER, TcpStream::connect(address)).await
        {
            queued.push(stream);
        }
        (address, queued, listener)
    }

    #[dynflare_testkit::test(start_paused)]
    async fn an_unresponsive_address_only_delays_the_next_one_by_250_ms() {
        let (address, _queued, _listener) = black_hole().await;
        let good =
            tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("loopback has free ports");
        let good = good.local_addr().expect("a bound listener has an address");
        let started = Instant::now();
        let stream = connect_first([address, good].into(), ConnectionRoute::default())
            .await
            .expect("the second address answers");
        assert_eq!(stream.peer_addr().ok(), Some(good));
        assert_eq!(started.elapsed().as_millis(), STAGGER.as_millis());
    }

    #[dynflare_testkit::test(start_paused)]
    async fn an_address_that_refuses_causes_no_delay() {
        let good =
            tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("loopback has free ports");
        let good = good.local_addr().expect("a bound listener has an address");
        let refusing = dynflare_testkit::port::refusing_tcp();
        let started = Instant::now();
        let stream = connect_first([refusing, good].into(), ConnectionRoute::default())
            .await
            .expect("the second address answers");
        assert_eq!((stream.peer_addr().ok(), started.elapsed()), (Some(good), Duration::ZERO));
    }

    #[test]
    fn address_families_alternate_starting_with_the_preferred_one() {
        let found =
            ["[2001:db8::1]:1", "[2001:db8::2]:1", "192.0.2.1:1", "192.0.2.2:1", "192.0.2.3:1"];
        let expected =
            ["[2001:db8::1]:1", "192.0.2.1:1", "[2001:db8::2]:1", "192.0.2.2:1", "192.0.2.3:1"];
        assert_eq!(
            interleave(found.map(address).into()),
            expected.map(address).into_iter().collect::<VecDeque<_>>()
        );
    }

    #[test]
    fn a_refused_connection_is_reported_rather_than_a_missing_route() {
        let no_route = || io::Error::from(io::ErrorKind::NetworkUnreachable);
        let refused = || io::Error::from(io::ErrorKind::ConnectionRefused);
        assert!(!is_no_route(&more_specific(Some(no_route()), refused())));
        assert!(!is_no_route(&more_specific(Some(refused()), no_route())));
        assert!(is_no_route(&more_specific(Some(no_route()), no_route())));
    }
}
