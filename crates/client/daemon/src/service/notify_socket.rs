//! The datagram socket of the service manager: a path, or an abstract name that starts with `@`.

use rustix::time::{ClockId, clock_gettime};
use std::io;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::time::Duration;

/// The maximum time that sending may block the loop if the service manager does not read.
const SEND_TIMEOUT: Duration = Duration::from_millis(100);

#[derive(Debug)]
pub(super) struct NotifySocket {
    socket: UnixDatagram,
    address: SocketAddr,
}

impl NotifySocket {
    pub(super) fn open(name: &str) -> Result<Self, String> {
        let address = match name.as_bytes() {
            [b'/', ..] => SocketAddr::from_pathname(name),
            [b'@', rest @ ..] => abstract_name(rest),
            _ => return Err(format!("`{name}` is neither a path nor an abstract name")),
        };
        let open = || {
            let socket = UnixDatagram::unbound()?;
            socket.set_write_timeout(Some(SEND_TIMEOUT))?;
            Ok(Self { socket, address: address? })
        };
        open().map_err(|error: io::Error| error.to_string())
    }

    /// Sends lines of `KEY=VALUE`. Errors are ignored, because a service manager that has ended
    /// needs no notifications.
    pub(super) fn send(&self, lines: &str) {
        let _sent = self.socket.send_to_addr(lines.as_bytes(), &self.address);
    }
}

#[cfg(target_os = "linux")]
fn abstract_name(name: &[u8]) -> io::Result<SocketAddr> {
    <SocketAddr as std::os::linux::net::SocketAddrExt>::from_abstract_name(name)
}

#[cfg(not(target_os = "linux"))]
fn abstract_name(_: &[u8]) -> io::Result<SocketAddr> {
    Err(io::Error::new(io::ErrorKind::Unsupported, "only Linux has abstract names"))
}

/// `CLOCK_MONOTONIC` in microseconds, with which the service manager distinguishes reloads.
pub(super) fn monotonic_microseconds() -> u128 {
    Duration::try_from(clock_gettime(ClockId::Monotonic)).unwrap_or_default().as_micros()
}
