//! The sockets that a service manager passes to this process (`sd_listen_fds(3)`), with their
//! names.

use crate::values::environment::Environment;
use std::net::{TcpListener, UdpSocket};
#[cfg(unix)]
use std::os::unix::net::UnixListener;

/// A socket that is already open.
#[derive(Debug)]
pub enum InheritedSocket {
    /// TCP.
    Tcp(TcpListener),
    /// UDP.
    Udp(UdpSocket),
    /// A Unix stream socket.
    #[cfg(unix)]
    Unix(UnixListener),
}

/// Returns the passed sockets, each with its name (`FileDescriptorName=`, or the name of its unit).
/// Later calls return nothing.
#[cfg(unix)]
pub fn inherited(environment: &Environment) -> Vec<(String, InheritedSocket)> {
    if environment.get("LISTEN_FDS").is_none() {
        return Vec::new();
    }
    let mut inherited = listenfd::ListenFd::from_env();
    let mut names = environment.get("LISTEN_FDNAMES").unwrap_or_default().split(':');

    let mut sockets = Vec::new();
    for index in 0..inherited.len() {
        let name = names.next().unwrap_or_default().to_owned();
        if let Some(socket) = take_socket(&mut inherited, index) {
            sockets.push((name, socket));
        }
    }
    sockets
}

/// Ignores other kinds of sockets. A request for the wrong kind leaves the socket in place.
#[cfg(unix)]
fn take_socket(inherited: &mut listenfd::ListenFd, index: usize) -> Option<InheritedSocket> {
    if let Ok(listener) = inherited.take_tcp_listener(index) {
        return listener.map(InheritedSocket::Tcp);
    }
    if let Ok(socket) = inherited.take_udp_socket(index) {
        return socket.map(InheritedSocket::Udp);
    }
    inherited.take_unix_listener(index).ok()?.map(InheritedSocket::Unix)
}

/// Other systems do not support this.
#[cfg(not(unix))]
pub fn inherited(_: &Environment) -> Vec<(String, InheritedSocket)> {
    Vec::new()
}
