//! Reserves ports for servers that cannot use a port selected by the kernel.

use crate::requirements::loopback_addresses;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::ops::Range;
use std::sync::{Mutex, PoisonError};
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

/// The reservations of this process, until it ends.
static RESERVATIONS: Mutex<Vec<UdpSocket>> = Mutex::new(Vec::new());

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
        match bind_all(port) {
            Ok(()) => {
                RESERVATIONS.lock().unwrap_or_else(PoisonError::into_inner).push(reservation);
                return Ok(port);
            }
            Err(error) => last = error,
        }
    }
    Err(last)
}

/// Waits until connections to an address are refused. A closed listener may continue for a moment
/// if another test is starting a program: the child process has a copy of every socket until it
/// executes the program.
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

fn bind_all(port: u16) -> io::Result<()> {
    for address in loopback_addresses() {
        UdpSocket::bind((address, port))?;
        probe_tcp(SocketAddr::new(address, port))?;
    }
    Ok(())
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
    fn reserves_a_port_only_once_even_if_no_server_listens() {
        let ports: BTreeSet<u16> =
            (0..50).map(|_| free().expect("loopback has free ports")).collect();
        assert_eq!(ports.len(), 50);
        assert!(ports.iter().all(|port| PORTS.contains(port)), "{ports:?}");
    }
}
