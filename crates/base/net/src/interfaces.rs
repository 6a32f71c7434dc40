//! Reads this machine's network interfaces, addresses and default routes.
//!
//! [`network_snapshot`] reads the current state, and [`NetworkWatcher`] reports changes. On Linux,
//! both use rtnetlink(7), whose messages are parsed by [`wire`] without I/O. On other systems,
//! libraries provide the data, and `portable` converts it to the same types. The callers decide
//! which address or gateway to use.

#[cfg(target_os = "linux")]
mod events;
pub mod own_machine;
#[cfg(any(not(target_os = "linux"), test))]
mod portable;
#[cfg(target_os = "linux")]
mod socket;
mod vpn;
pub mod wire;

#[cfg(target_os = "linux")]
pub use events::{NetworkChangeReport, NetworkWatcher};
#[cfg(not(target_os = "linux"))]
pub use portable::libraries::{NetworkWatcher, network_snapshot};
#[cfg(target_os = "linux")]
pub use socket::network_snapshot;
pub use wire::NetworkChange;

use dynflare_core::address::Family;
use std::cmp::Reverse;
use std::fmt;
use std::net::IpAddr;

mod sample;

/// The name of this machine's interface that has the address.
pub fn interface_with(address: IpAddr) -> Option<String> {
    let snapshot = network_snapshot().ok()?;
    let (link, _) = snapshot.find_address(address)?;
    Some(link.name.clone())
}

/// The interfaces, addresses and default routes at one time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NetworkSnapshot {
    /// The network interfaces.
    pub links: Vec<NetworkLink>,
    /// The addresses of the interfaces.
    pub addresses: Vec<InterfaceAddress>,
    /// The default routes of the main routing table.
    pub routes: Vec<DefaultRoute>,
    /// Whether the kernel changed the data while it was read.
    interrupted: bool,
}

/// A network interface.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetworkLink {
    /// The interface number.
    pub index: u32,
    /// Its name.
    pub name: String,
    /// `IFF_…` (netdevice(7)).
    flags: u32,
    is_vpn: bool,
}

impl NetworkLink {
    /// Whether it is enabled (`IFF_UP`) and can transmit packets (`IFF_RUNNING`).
    pub fn is_up(&self) -> bool {
        self.flags & 0x41 == 0x41
    }

    /// Whether it is a loopback interface (`IFF_LOOPBACK`).
    pub fn is_loopback(&self) -> bool {
        self.flags & 0x8 != 0
    }

    /// Whether it belongs to a VPN.
    pub fn is_vpn(&self) -> bool {
        self.is_vpn
    }
}

/// An address of an interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InterfaceAddress {
    /// The interface number.
    pub index: u32,
    /// The address.
    pub address: IpAddr,
    /// The prefix length of the network, in bits.
    pub length: u8,
    /// The properties of the address.
    pub flags: AddressFlags,
    /// How long new connections may use it.
    pub preferred: AddressLifetime,
    /// How long the address stays valid.
    pub valid: AddressLifetime,
    /// When it was created and renewed. `None` if the system does not report it reliably.
    pub times: Option<AddressTimes>,
}

impl InterfaceAddress {
    /// Whether it was created for a prefix that a router advertises (RFC 4862 §5.5.3), and each
    /// advertisement renews it. False for temporary addresses, which depend on such an address, and
    /// for those from DHCP.
    pub fn is_autoconfigured(&self) -> bool {
        // The kernel sets IFA_F_MANAGETEMPADDR. Network managers set IFA_F_NOPREFIXROUTE or both.
        // With DHCPv6, the length is 128 or both flags are missing.
        let flags = self.flags.0;
        let is_advertised = self.length == 64 && flags & (0x100 | 0x200) != 0;
        self.address.is_ipv6()
            && is_advertised
            && !self.flags.is_static()
            && !self.flags.is_temporary()
    }
}

/// The properties of an address (`IFA_F_…`, `linux/if_addr.h`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AddressFlags(u32);

impl AddressFlags {
    /// A bit that the kernel does not use. The kernel has twelve flags.
    const SECONDARY: u32 = 1 << 31;

    /// For IPv4, the first bit marks another address of the same network.
    fn of(family: Family, bits: u32) -> Self {
        match family {
            Family::V4 if bits & 0x1 != 0 => Self(bits & !0x1 | Self::SECONDARY),
            Family::V4 | Family::V6 => Self(bits & !Self::SECONDARY),
        }
    }

    /// Whether it is a secondary IPv4 address of its network (`IFA_F_SECONDARY`).
    pub fn is_secondary(self) -> bool {
        self.0 & Self::SECONDARY != 0
    }

    /// Whether it is a temporary address (RFC 8981).
    pub fn is_temporary(self) -> bool {
        self.0 & 0x1 != 0
    }

    /// Whether it has no lifetime (`IFA_F_PERMANENT`).
    pub fn is_static(self) -> bool {
        self.0 & 0x80 != 0
    }

    /// Whether another machine on the link uses it (RFC 4862 §5.4).
    pub fn is_duplicate(self) -> bool {
        self.0 & 0x8 != 0
    }

    /// Whether it is deprecated: no new connections should use it (RFC 4862 §5.5.4).
    pub fn is_deprecated(self) -> bool {
        self.0 & 0x20 != 0
    }

    /// Whether duplicate address detection is still running (RFC 4862 §5.4). With optimistic
    /// detection, the address is already in use (RFC 4429).
    pub fn is_tentative(self) -> bool {
        self.0 & (0x40 | 0x4) != 0
    }
}

/// A duration in seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AddressLifetime(u32);

impl AddressLifetime {
    /// `INFINITY_LIFE_TIME`, which is greater than any other value.
    pub const FOREVER: Self = Self(u32::MAX);

    /// Whether the lifetime has ended.
    pub fn is_over(self) -> bool {
        self.0 == 0
    }
}

impl fmt::Display for AddressLifetime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Self::FOREVER { f.write_str("ever") } else { write!(f, "{} s", self.0) }
    }
}

/// When an address was created and renewed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AddressTimes {
    /// When it was created.
    pub created: KernelTime,
    /// When its lifetimes were last set.
    pub renewed: KernelTime,
}

/// A time since the start of the system, in hundredths of a second. It starts again at 0 after 497
/// days.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KernelTime(u32);

impl KernelTime {
    /// The seconds from `earlier` to this time. Negative if `earlier` is later.
    pub fn seconds_since(self, earlier: Self) -> i32 {
        self.0.wrapping_sub(earlier.0).cast_signed() / 100
    }
}

/// A default route.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DefaultRoute {
    /// The address family.
    pub family: Family,
    /// The number of the interface.
    pub index: u32,
    /// The router, with an address of the same family. `None` if the interface needs none.
    pub gateway: Option<IpAddr>,
    /// The priority. The route with the lowest metric is used.
    pub metric: u32,
    /// The preference among IPv6 routes with the same metric.
    pub preference: RouterPreference,
}

/// The preference that an IPv6 router advertises (RFC 4191 §2.1).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum RouterPreference {
    /// Another router is better.
    Low,
    /// The usual value.
    #[default]
    Medium,
    /// This router is better than others.
    High,
}

impl NetworkSnapshot {
    /// The interface with this name.
    pub fn link(&self, name: &str) -> Option<&NetworkLink> {
        self.links.iter().find(|link| link.name == name)
    }

    /// The interface that has this address, with the properties of the address.
    pub fn find_address(&self, address: IpAddr) -> Option<(&NetworkLink, &InterfaceAddress)> {
        let entry = self.addresses.iter().find(|entry| entry.address == address)?;
        Some((self.links.iter().find(|link| link.index == entry.index)?, entry))
    }

    /// The default route that the kernel uses: the one with the lowest metric, then with the
    /// highest router preference, then the first by interface name.
    pub fn default_route(&self, family: Family) -> Option<(&NetworkLink, &DefaultRoute)> {
        let routes = self.routes.iter().filter(|route| route.family == family);
        let with_link =
            |route: &'_ DefaultRoute| self.links.iter().find(|link| link.index == route.index);
        let found = routes.filter_map(|route| Some((with_link(route)?, route)));
        found.min_by_key(|(link, route)| {
            (route.metric, Reverse(route.preference), link.name.as_str(), route.gateway)
        })
    }
}
