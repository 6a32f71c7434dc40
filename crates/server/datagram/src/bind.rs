//! Opens several sockets with the same address, while other processes cannot bind to it.

use socket2::{Domain, Protocol, Socket, Type};
use std::io;
use std::net::{SocketAddr, UdpSocket};

/// The requested receive buffer, in bytes. The kernel uses less if its own limit is lower.
const QUEUE: usize = 1 << 20;

/// Opens up to `count` sockets (at least one) at one address. With port 0, the kernel chooses one
/// port for all of them.
///
/// Only Linux distributes datagrams evenly among sockets, so other systems get one socket. An IPv6
/// wildcard address also receives IPv4. If the address is already in use, even by another instance
/// of this program, the error is `AddrInUse`.
pub fn bind(address: SocketAddr, count: usize) -> io::Result<Vec<UdpSocket>> {
    let first = open(address)?;
    first.bind(&address.into())?;
    Ok(share(first.into(), count))
}

/// The addresses that need sockets of their own. A wildcard address with the same port also
/// receives what is sent to the others, and `[::]` also receives IPv4. Two sockets for the same
/// address could not be opened.
pub fn distinct_addresses(addresses: &[SocketAddr]) -> Vec<SocketAddr> {
    let receives = |socket: &SocketAddr, address: &SocketAddr| {
        let is_wildcard = socket.ip().is_unspecified() && (socket.is_ipv6() || address.is_ipv4());
        socket.port() == address.port() && socket != address && is_wildcard
    };
    let mut distinct: Vec<SocketAddr> = Vec::with_capacity(addresses.len());
    for address in addresses {
        // The kernel chooses a different port for each address with port 0.
        let is_needed = address.port() == 0
            || !(distinct.contains(address)
                || addresses.iter().any(|socket| receives(socket, address)));
        if is_needed {
            distinct.push(*address);
        }
    }
    distinct
}

/// Adds sockets at the address of the first one. They only spread the load, so the server continues
/// with fewer if the kernel refuses them.
#[cfg(target_os = "linux")]
fn share(first: UdpSocket, count: usize) -> Vec<UdpSocket> {
    let mut sockets = vec![first];
    while sockets.len() < count {
        let Ok(next) = open_next_to(&sockets[0]) else { break };
        sockets.push(next);
    }
    sockets
}

#[cfg(not(target_os = "linux"))]
fn share(first: UdpSocket, _one_is_all: usize) -> Vec<UdpSocket> {
    vec![first]
}

#[cfg(target_os = "linux")]
fn open_next_to(first: &UdpSocket) -> io::Result<UdpSocket> {
    // If the first socket had this option before binding, it could share the address with another
    // process. Linux also accepts the option afterwards, but socket(7) does not promise that.
    socket2::SockRef::from(first).set_reuse_port(true)?;

    let address = first.local_addr()?;
    let next = open(address)?;
    next.set_reuse_port(true)?;
    next.bind(&address.into())?;
    Ok(next.into())
}

fn open(address: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::DGRAM, Some(Protocol::UDP))?;
    if address.is_ipv6() {
        socket.set_only_v6(!address.ip().is_unspecified())?;
    }
    // A smaller buffer is not an error.
    let _less = socket.set_recv_buffer_size(QUEUE);
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wildcard_address_replaces_the_others_with_its_port() {
        for (addresses, expected) in [
            (&["0.0.0.0:53", "[::]:53"][..], &["[::]:53"][..]),
            (&["[::]:53", "0.0.0.0:53", "127.0.0.1:53", "[::1]:53"], &["[::]:53"]),
            (&["127.0.0.1:53", "0.0.0.0:53", "[::1]:53"], &["0.0.0.0:53", "[::1]:53"]),
            (
                &["0.0.0.0:53", "[::]:54", "127.0.0.1:55"],
                &["0.0.0.0:53", "[::]:54", "127.0.0.1:55"],
            ),
            (&["127.0.0.1:53", "127.0.0.1:53"], &["127.0.0.1:53"]),
            (&["0.0.0.0:0", "[::]:0", "[::]:0"], &["0.0.0.0:0", "[::]:0", "[::]:0"]),
        ] {
            let addresses: Vec<SocketAddr> =
                addresses.iter().map(|address| address.parse().expect("an address")).collect();
            let distinct: Vec<String> =
                distinct_addresses(&addresses).iter().map(ToString::to_string).collect();
            assert_eq!(distinct, expected);
        }
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn keeps_the_first_socket_if_the_kernel_refuses_further_ones() {
        // With this option, two sockets have the same address. The second lacks `SO_REUSEPORT`, and
        // therefore blocks further ones.
        let bind_reusable = |address: SocketAddr| {
            let socket = open(address).expect("a socket");
            socket.set_reuse_address(true).expect("the option is supported");
            socket.bind(&address.into()).expect("the address can be shared");
            UdpSocket::from(socket)
        };
        let first = bind_reusable(([127, 0, 0, 1], 0).into());
        let _obstacle = bind_reusable(first.local_addr().expect("a bound socket has an address"));

        assert_eq!(share(first, 3).len(), 1);
    }

    #[test]
    fn sockets_share_a_port_that_no_other_process_can_bind() {
        let sockets =
            bind("127.0.0.1:0".parse().expect("an address"), 3).expect("loopback has free ports");
        let address = sockets[0].local_addr().expect("a bound socket has an address");
        assert!(sockets.iter().all(|socket| socket.local_addr().expect("bound") == address));
        let again = bind(address, 3).expect_err("the port is taken");
        assert_eq!(again.kind(), io::ErrorKind::AddrInUse);
    }
}
