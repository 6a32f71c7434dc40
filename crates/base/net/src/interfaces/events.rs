//! Receives the kernel's notifications about changes of interfaces, addresses, routes and routing
//! rules.

use crate::interfaces::socket::{MAX_DATAGRAM_SIZE, receive};
use crate::interfaces::wire::{NetworkChange, parse_network_changes};
use crate::system::descriptor::Descriptor;
use rustix::io::Errno;
use rustix::net::netlink::SocketAddrNetlink;
use rustix::net::{AddressFamily, SocketFlags, SocketType, bind, socket_with};
use std::io;
use std::os::fd::OwnedFd;

/// `RTMGRP_LINK`, `RTMGRP_IPV4_IFADDR`, `RTMGRP_IPV4_ROUTE`, `RTMGRP_IPV6_IFADDR`,
/// `RTMGRP_IPV6_ROUTE`, `RTMGRP_IPV4_RULE` and the bit of `RTNLGRP_IPV6_RULE` (rtnetlink(7),
/// linux/rtnetlink.h).
const GROUPS: u32 = 0x1 | 0x10 | 0x40 | 0x100 | 0x400 | 0x80 | 0x4_0000;

/// The maximum number of datagrams read at once, so that other tasks are not blocked.
const MAX_DATAGRAMS: usize = 64;

/// A subscription to the notifications.
#[derive(Debug)]
pub struct NetworkWatcher {
    socket: Descriptor,
}

/// The result of reading notifications.
#[derive(Debug, PartialEq, Eq)]
pub enum NetworkChangeReport {
    /// These changes in their order. Empty if the notifications concerned other things.
    Changes(Vec<NetworkChange>),
    /// Notifications were lost, because the queue was full.
    Missed,
}

impl NetworkWatcher {
    /// Starts a subscription. Needs a tokio runtime.
    pub fn subscribe() -> io::Result<Self> {
        let flags = SocketFlags::CLOEXEC | SocketFlags::NONBLOCK;
        let socket = socket_with(AddressFamily::NETLINK, SocketType::RAW, flags, None)?;
        bind(&socket, &SocketAddrNetlink::new(0, GROUPS))?;
        Ok(Self { socket: Descriptor::new(socket)? })
    }

    /// Waits for changes and returns all that are available. The future may be dropped at any time.
    pub async fn next(&self) -> io::Result<NetworkChangeReport> {
        self.socket.read(receive_changes).await
    }
}

/// Reads the available notifications, at most [`MAX_DATAGRAMS`]. Fails with `WouldBlock` if there
/// are none.
fn receive_changes(socket: &OwnedFd) -> io::Result<NetworkChangeReport> {
    let mut found = Vec::new();
    let mut buffer = vec![0; MAX_DATAGRAM_SIZE];
    for count in 0..MAX_DATAGRAMS {
        let length = match receive(socket, &mut buffer) {
            Ok(Some(length)) => length,
            Ok(None) | Err(Errno::INTR) => continue,
            Err(Errno::AGAIN) if count > 0 => break,
            // netlink(7): the queue has overflowed.
            Err(Errno::NOBUFS) => return Ok(NetworkChangeReport::Missed),
            Err(error) => return Err(error.into()),
        };
        match buffer.get(..length).and_then(parse_network_changes) {
            Some(parsed) => found.extend(parsed),
            None => return Ok(NetworkChangeReport::Missed),
        }
    }
    Ok(NetworkChangeReport::Changes(found))
}
