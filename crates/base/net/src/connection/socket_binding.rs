//! Binds sockets to an interface, a source address or a routing mark. This happens before anything
//! is sent. If it fails, there is no socket.
//!
//! Host names are resolved by the system, which chooses its own route to the name servers.

use crate::NetError;
use crate::error::os_error_text;
use dynflare_core::address::Family;
use itertools::Itertools;
use socket2::{Domain, SockRef, Socket, Type};
use std::fmt;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

/// The maximum length of an interface name, in bytes (`IFNAMSIZ` without the terminating zero).
const MAX_LENGTH: usize = 15;

/// The name of a network interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InterfaceName([u8; MAX_LENGTH]);

impl InterfaceName {
    /// Returns `None` if the text cannot be an interface name.
    pub fn new(name: &str) -> Option<Self> {
        let is_allowed = |byte: u8| byte.is_ascii_graphic() && !matches!(byte, b'/' | b':');
        let has_valid_length = (1..=MAX_LENGTH).contains(&name.len());
        if !has_valid_length || matches!(name, "." | "..") || !name.bytes().all(is_allowed) {
            return None;
        }
        let mut bytes = [0; MAX_LENGTH];
        bytes[..name.len()].copy_from_slice(name.as_bytes());
        Some(Self(bytes))
    }

    /// The name.
    pub fn name(&self) -> &str {
        let end = self.0.iter().position(|byte| *byte == 0).unwrap_or(MAX_LENGTH);
        std::str::from_utf8(&self.0[..end]).expect("invariant: made from ASCII")
    }
}

/// How sockets are bound. If this fails, nothing is sent. The default does not bind them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SocketBinding {
    /// The source address for IPv4.
    pub v4: Option<Ipv4Addr>,
    /// The source address for IPv6.
    pub v6: Option<Ipv6Addr>,
    /// The interface (`SO_BINDTODEVICE`, Linux). All packets use this interface.
    pub device: Option<InterfaceName>,
    /// The mark for policy routing (`SO_MARK`, Linux).
    pub mark: Option<u32>,
}

impl SocketBinding {
    /// Sets the source address for its family.
    #[must_use]
    pub fn with_local_address(mut self, address: IpAddr) -> Self {
        match address {
            IpAddr::V4(address) => self.v4 = Some(address),
            IpAddr::V6(address) => self.v6 = Some(address),
        }
        self
    }

    /// The source address for this family.
    pub fn source(&self, family: Family) -> Option<IpAddr> {
        match family {
            Family::V4 => self.v4.map(IpAddr::V4),
            Family::V6 => self.v6.map(IpAddr::V6),
        }
    }

    /// Whether sockets of this family can be bound. A binding that only has a source address only
    /// supports its family.
    pub fn supports_family(&self, family: Family) -> bool {
        self.source(family).is_some()
            || self.device.is_some()
            || self.mark.is_some()
            || (self.v4.is_none() && self.v6.is_none())
    }

    /// The supported address family, if there is only one.
    pub fn only_family(&self) -> Option<Family> {
        Family::BOTH.into_iter().filter(|family| self.supports_family(*family)).exactly_one().ok()
    }

    /// Binds a socket of this family. It must not be connected yet.
    ///
    /// The error contains a [`NetError::BindingFailed`], which `extract_binding_error` extracts.
    pub fn bind(&self, socket: &SockRef<'_>, family: Family) -> io::Result<()> {
        if !self.supports_family(family) {
            let binding = self.to_string();
            let reason = format!("it has no {family} address");
            return Err(io::Error::other(NetError::BindingFailed { binding, reason, hint: None }));
        }
        let source = self.source(family).map(|source| SocketAddr::new(source, 0).into());
        let result = self
            .set_device_and_mark(socket)
            .and_then(|()| source.map_or(Ok(()), |source| socket.bind(&source)));
        result.map_err(|error| io::Error::other(self.binding_failure(&error)))
    }

    /// Checks whether sockets of this family can be bound.
    pub(crate) fn probe(&self, family: Family) -> io::Result<()> {
        if *self == Self::default() {
            return Ok(());
        }
        let domain = match family {
            Family::V4 => Domain::IPV4,
            Family::V6 => Domain::IPV6,
        };
        self.bind(&SockRef::from(&Socket::new(domain, Type::DGRAM, None)?), family)
    }

    /// Why sockets of this family cannot be bound now. `None` if they can.
    pub fn error(&self, family: Family) -> Option<NetError> {
        Self::extract_binding_error(&self.probe(family).err()?)
    }

    /// Extracts the error of [`bind`](Self::bind).
    pub(crate) fn extract_binding_error(error: &io::Error) -> Option<NetError> {
        error.get_ref()?.downcast_ref::<NetError>().cloned()
    }

    #[cfg(target_os = "linux")]
    fn set_device_and_mark(&self, socket: &SockRef<'_>) -> io::Result<()> {
        if let Some(device) = &self.device {
            socket.bind_device(Some(device.name().as_bytes()))?;
        }
        self.mark.map_or(Ok(()), |mark| socket.set_mark(mark))
    }

    #[cfg(not(target_os = "linux"))]
    fn set_device_and_mark(&self, _socket: &SockRef<'_>) -> io::Result<()> {
        if self.device.is_none() && self.mark.is_none() {
            Ok(())
        } else {
            Err(io::ErrorKind::Unsupported.into())
        }
    }

    fn binding_failure(&self, error: &io::Error) -> NetError {
        let hint = match error.kind() {
            io::ErrorKind::PermissionDenied => Some(
                "run Dynflare as root, or add the missing capability to `AmbientCapabilities=` of \
                 the service: CAP_NET_ADMIN for a mark, CAP_NET_RAW for an interface on kernels \
                 before 5.7",
            ),
            io::ErrorKind::AddrNotAvailable => {
                Some("check the address: no interface of this machine has it")
            }
            io::ErrorKind::Unsupported => {
                Some("set `address` instead: interfaces and marks work only on Linux")
            }
            _ => None,
        };
        NetError::BindingFailed { binding: self.to_string(), reason: os_error_text(error), hint }
    }
}

impl fmt::Display for SocketBinding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let parts = [
            self.device.as_ref().map(|device| format!("interface {}", device.name())),
            self.v4.map(|address| address.to_string()),
            self.v6.map(|address| address.to_string()),
            self.mark.map(|mark| format!("mark {mark:#x}")),
        ];
        let text = parts.iter().flatten().join(", ");
        f.write_str(if text.is_empty() { "the default route" } else { &text })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn binding_to(address: &str) -> SocketBinding {
        SocketBinding::default().with_local_address(address.parse().expect("an address"))
    }

    #[test]
    fn a_source_address_only_supports_its_own_family() {
        assert_eq!(binding_to("192.0.2.1").only_family(), Some(Family::V4));
        assert_eq!(binding_to("2001:db8::1").only_family(), Some(Family::V6));
        assert_eq!(SocketBinding { mark: Some(1), ..binding_to("192.0.2.1") }.only_family(), None);
        assert!(
            Family::BOTH.into_iter().all(|family| SocketBinding::default().supports_family(family))
        );
    }

    #[test]
    fn an_unavailable_address_or_interface_is_an_error() {
        let absent = [
            binding_to("192.0.2.77"),
            binding_to("2001:db8::77"),
            SocketBinding { device: InterfaceName::new("dfl-none"), ..SocketBinding::default() },
            SocketBinding { device: InterfaceName::new("dfl-none"), ..binding_to("127.0.0.1") },
        ];
        for binding in absent {
            let error = SocketBinding::extract_binding_error(
                &binding.probe(Family::V4).expect_err("the binding is not available"),
            )
            .expect("a binding error");
            assert!(matches!(error, NetError::BindingFailed { .. }), "{error}");
            assert!(!error.may_have_been_sent() && error.unroutable_family().is_none());
        }
        assert!(binding_to("127.0.0.9").probe(Family::V4).is_ok(), "all of 127/8 is local");
    }

    #[test]
    fn an_interface_name_is_short_and_printable() {
        for name in ["", "a/b", "a b", "..", "eth0:1", "sixteencharacter", "größe"] {
            assert_eq!(InterfaceName::new(name), None, "{name}");
        }
        for name in ["wan0", "fifteencharacte", "enp1s0.7"] {
            assert_eq!(InterfaceName::new(name).expect("a name").name(), name);
        }
    }
}
