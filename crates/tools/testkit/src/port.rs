//! Ports for servers that cannot use one selected by the kernel, and ports without a server.
//!
//! Closing a socket does not free its port at once. If another test is starting a program, the child
//! process has a copy of every socket until it executes that program.

use crate::requirements::loopback_addresses;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::ops::Range;
use std::os::fd::AsFd;
use std::time::Duration;
use tokio::net::{TcpSocket, TcpStream};
use tokio::time::{sleep, timeout};

/// Below the ports that Linux assigns to outgoing connections (`ip_local_port_range`, 32768 to
/// 60999). Otherwise, a connection could use the port before the server starts, or during its
/// restart.
const PORTS: Range<u16> = 15_000..23_500;

/// A process reserves a port by binding the one that is this much higher. That needs no file, and
/// works across users.
const RESERVATION_OFFSET: u16 = PORTS.end - PORTS.start;

/// Reserves a port that is free for UDP and TCP on the loopback addresses. Other tests in this and
/// other processes get different ports, even while no server listens on it.
pub fn free() -> io::Result<u16> {
    // Each process starts its search at a different port, so that processes rarely try the same
    // ones.
    let count = PORTS.end - PORTS.start;
    let first =
        u16::try_from(std::process::id() % u32::from(count)).unwrap_or_default().wrapping_mul(97)
            % count;
    let mut last = io::Error::from(io::ErrorKind::AddrInUse);
    for port in (0..count).map(|step| PORTS.start + (first + step) % count) {
        let Ok(reservation) = UdpSocket::bind((Ipv4Addr::LOCALHOST, port + RESERVATION_OFFSET))
        else {
            continue;
        };
        match check_unused(port) {
            Ok(()) => {
                keep_open(reservation);
                return Ok(port);
            }
            Err(error) => last = error,
        }
    }
    Err(last)
}

/// An address that refuses TCP connections until the process ends. Its socket never listens.
pub fn refusing_tcp() -> SocketAddr {
    let socket = TcpSocket::new_v4().expect("a socket");
    socket.bind((Ipv4Addr::LOCALHOST, 0).into()).expect("loopback has free ports");
    let address = socket.local_addr().expect("a bound socket has an address");

    keep_open(socket);
    address
}

/// An address that refuses datagrams until the process ends. Its socket only accepts its own.
pub fn refusing_udp() -> SocketAddr {
    let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0)).expect("loopback has free ports");
    let address = socket.local_addr().expect("a bound socket has an address");
    socket.connect(address).expect("connecting on loopback works");

    keep_open(socket);
    address
}

/// Keeps other tests from getting the port of this socket.
fn keep_open(socket: impl AsFd) {
    std::mem::forget(socket);
}

/// Waits until connections to the address of a closed listener are refused.
///
/// # Panics
/// If a server still listens after a minute.
pub async fn wait_until_closed(address: SocketAddr) {
    let refused = async {
        while TcpStream::connect(address).await.is_ok() {
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(Duration::from_secs(60), refused).await.expect("no server listens at the address");
}

fn check_unused(port: u16) -> io::Result<()> {
    if has_udp_socket(port) {
        return Err(io::ErrorKind::AddrInUse.into());
    }
    for address in loopback_addresses() {
        probe_tcp(SocketAddr::new(address, port))?;
    }
    Ok(())
}

/// Reads the kernel's list of sockets, because binding the port as a trial could keep it in use.
fn has_udp_socket(port: u16) -> bool {
    let suffix = format!(":{port:04X}");
    ["/proc/net/udp", "/proc/net/udp6"].into_iter().any(|path| {
        let table = std::fs::read_to_string(path).unwrap_or_default();
        let mut local_addresses = table.lines().filter_map(|row| row.split_whitespace().nth(1));
        local_addresses.any(|address| address.ends_with(&suffix))
    })
}

/// Fails if a server has the address. The socket does not listen, because its copy in a starting
/// program would then keep the test's own server from the port.
fn probe_tcp(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4()? } else { TcpSocket::new_v6()? };
    socket.set_reuseaddr(cfg!(unix))?;
    socket.bind(address)?;
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use super::{PORTS, free};
    use std::collections::BTreeSet;

    #[test]
    #[cfg(target_os = "linux")]
    fn a_probe_finds_a_server_but_does_not_block_one() {
        let address = ([127, 0, 0, 1], free().expect("loopback has free ports")).into();
        let _still_open = super::probe_tcp(address).expect("the port is free");

        let _server = std::net::TcpListener::bind(address).expect("the probe does not block it");
        assert!(super::probe_tcp(address).is_err());
    }

    #[test]
    fn a_port_with_a_udp_socket_is_in_use() {
        let port = free().expect("loopback has free ports");
        assert!(super::check_unused(port).is_ok());

        let _server = std::net::UdpSocket::bind(("127.0.0.1", port)).expect("the port is free");
        assert!(super::check_unused(port).is_err());
    }

    #[test]
    fn reserves_a_port_only_once_even_if_no_server_listens() {
        let ports: BTreeSet<u16> =
            (0..50).map(|_| free().expect("loopback has free ports")).collect();
        assert_eq!(ports.len(), 50);
        assert!(ports.iter().all(|port| PORTS.contains(port)), "{ports:?}");
    }
}
