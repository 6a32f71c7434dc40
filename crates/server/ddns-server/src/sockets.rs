//! The sockets of the server. Sockets from the service manager have priority over new ones.
//!
//! They are matched by address, not by name, and stay open while the program runs: without root
//! privileges, it could not open them again after a reload.

use crate::start_error::ServerStartError;
use dynflare_authoritative_dns::net::listen;
use dynflare_net::error::os_error_text;
use std::io;
use std::net::{SocketAddr, TcpListener, UdpSocket};

/// The sockets from the service manager, with their addresses.
#[derive(Debug, Default)]
pub struct InheritedSockets {
    tcp: Vec<(SocketAddr, TcpListener)>,
    udp: Vec<(SocketAddr, UdpSocket)>,
    used: Vec<SocketAddr>,
}

impl InheritedSockets {
    /// Adds a TCP listener.
    pub fn add_tcp(&mut self, listener: TcpListener) -> io::Result<()> {
        self.tcp.push((listener.local_addr()?, listener));
        Ok(())
    }

    /// Adds a UDP socket.
    pub fn add_udp(&mut self, socket: UdpSocket) -> io::Result<()> {
        self.udp.push((socket.local_addr()?, socket));
        Ok(())
    }

    /// A TCP listener for an address: from the service manager, or a new one.
    pub(crate) fn inherit_or_open_tcp(&mut self, address: SocketAddr) -> io::Result<TcpListener> {
        let listener = match self.inherit_tcp(address) {
            Some(listener) => listener?,
            None => listen(address)?,
        };
        listener.set_nonblocking(true)?;
        Ok(listener)
    }

    /// The configured addresses that need a socket of their own. An address that a wildcard address
    /// includes only has one if the service manager provides it.
    pub(crate) fn distinct_addresses(&self, addresses: &[SocketAddr]) -> Vec<SocketAddr> {
        let mut distinct = dynflare_datagram::distinct_addresses(addresses);
        for address in addresses {
            if !distinct.contains(address) && self.bound_addresses().any(|bound| bound == *address)
            {
                distinct.push(*address);
            }
        }
        distinct
    }

    fn bound_addresses(&self) -> impl Iterator<Item = SocketAddr> {
        self.tcp.iter().map(|(bound, _)| *bound).chain(self.udp.iter().map(|(bound, _)| *bound))
    }

    /// The address of the sockets from the service manager that serve an address. On a machine
    /// without IPv6, a service manager opens 0.0.0.0 for `[::]`.
    fn provided_address(&self, address: SocketAddr) -> Option<SocketAddr> {
        let is_wildcard = |bound: &SocketAddr| {
            bound.port() == address.port()
                && bound.ip().is_unspecified()
                && address.ip().is_unspecified()
        };
        let exact = self.bound_addresses().find(|bound| *bound == address);
        exact.or_else(|| self.bound_addresses().find(is_wildcard))
    }

    /// The TCP listener from the service manager for an address.
    pub(crate) fn inherit_tcp(&mut self, address: SocketAddr) -> Option<io::Result<TcpListener>> {
        let provided = self.provided_address(address)?;
        let (_, listener) = self.tcp.iter().find(|(bound, _)| *bound == provided)?;
        self.used.push(provided);
        Some(listener.try_clone())
    }

    /// All UDP sockets from the service manager for an address.
    pub(crate) fn inherit_udp(&mut self, address: SocketAddr) -> io::Result<Vec<UdpSocket>> {
        let Some(provided) = self.provided_address(address) else { return Ok(Vec::new()) };
        self.used.push(provided);
        let sockets = self.udp.iter().filter(|(bound, _)| *bound == provided);
        sockets.map(|(_, socket)| socket.try_clone()).collect()
    }

    /// Messages about the sockets that were not used so far.
    pub(crate) fn unused(&self) -> Vec<String> {
        let tcp = self.tcp.iter().map(|(address, _)| ("TCP", address));
        let sockets = tcp.chain(self.udp.iter().map(|(address, _)| ("UDP", address)));
        sockets
            .filter(|(_, address)| !self.used.contains(address))
            .map(|(protocol, address)| {
                format!(
                    "the service manager provides a socket for {protocol} {address}, but the \
                     configuration does not use it"
                )
            })
            .collect()
    }
}

/// Opens each address with `open`. Optional addresses are skipped if this machine does not have
/// them, unless none is left: a machine without IPv6 has no `::1`.
pub(crate) fn open_each<T>(
    addresses: &[SocketAddr],
    are_optional: bool,
    mut open: impl FnMut(SocketAddr) -> io::Result<T>,
) -> Result<Vec<(SocketAddr, T)>, ServerStartError> {
    let (mut opened, mut last_error) = (Vec::with_capacity(addresses.len()), None);
    for address in addresses {
        match open(*address) {
            Ok(socket) => opened.push((*address, socket)),
            Err(error) if are_optional && error.kind() != io::ErrorKind::AddrInUse => {
                last_error = Some(listen_error(*address, &error));
            }
            Err(error) => return Err(listen_error(*address, &error)),
        }
    }
    match last_error {
        Some(error) if opened.is_empty() => Err(error),
        _ => Ok(opened),
    }
}

/// The error message for an address, with a hint.
pub(crate) fn listen_error(address: SocketAddr, error: &io::Error) -> ServerStartError {
    let hint = match error.kind() {
        io::ErrorKind::PermissionDenied if address.port() < 1024 => Some(
            "ports below 1024 need root, CAP_NET_BIND_SERVICE, or a socket unit: create one with \
             `dynflare serve init NAME`",
        ),
        io::ErrorKind::AddrInUse => {
            Some("another program uses this address; if it is Dynflare itself, restart it")
        }
        io::ErrorKind::AddrNotAvailable => Some("this machine does not have that address"),
        _ => None,
    };
    ServerStartError {
        hint,
        ..ServerStartError::with_cause(format!("cannot listen on {address}"), os_error_text(error))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_optional_addresses_that_this_machine_does_not_have_are_skipped() {
        let [v4, v6] = crate::options::DEFAULT_LISTEN;
        let failing_v6 = |kind: io::ErrorKind| {
            move |address: SocketAddr| {
                if address == v6 { Err(io::Error::from(kind)) } else { Ok(()) }
            }
        };
        let missing = io::ErrorKind::AddrNotAvailable;
        assert_eq!(open_each(&[v4, v6], true, failing_v6(missing)), Ok(vec![(v4, ())]));
        for (addresses, are_optional, kind) in [
            (&[v4, v6][..], false, missing),
            (&[v4, v6][..], true, io::ErrorKind::AddrInUse),
            (&[v6][..], true, missing),
        ] {
            let error =
                open_each(addresses, are_optional, failing_v6(kind)).expect_err("::1 is necessary");
            assert!(
                error.to_string().starts_with("cannot listen on [::1]:8053\n  cause: "),
                "{error}"
            );
        }
    }
}
