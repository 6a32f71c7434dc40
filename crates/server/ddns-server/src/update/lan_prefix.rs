//! Calculates the addresses of devices behind a router from the IPv6 prefix that the router
//! reports.
//!
//! A FRITZ!Box sends it as `<ip6lanprefix>`: the network of its LAN, but with the length of the
//! prefix that the Internet provider has assigned, such as `2001:db8:1:4567::/59`.

use dynflare_core::address::{HostId, Prefix};
use std::net::Ipv6Addr;

/// The length of the prefix of a LAN (RFC 4291 §2.5.4).
const LAN_LENGTH: u8 = 64;

/// The prefix of a home network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LanPrefix {
    /// The network of the router's LAN.
    lan: Prefix,
    /// The prefix that the Internet provider has assigned, which may include more networks.
    assigned: Prefix,
}

impl LanPrefix {
    /// Parses an address with or without the length of the prefix. `None` if it is invalid or
    /// longer than /64.
    pub fn parse(text: &str) -> Option<Self> {
        let (address, length) = match text.split_once('/') {
            Some((address, length)) => (address, length.parse().ok()?),
            None => (text, LAN_LENGTH),
        };
        let address = address.parse::<Ipv6Addr>().ok()?.into();
        let prefix = |length| Prefix::covering(address, length).ok();
        (length <= LAN_LENGTH).then_some(())?;
        Some(Self { lan: prefix(LAN_LENGTH)?, assigned: prefix(length)? })
    }

    /// The address of a device. A host ID with more than 64 bits also selects the network, for
    /// devices behind another router. `None` if it does not fit.
    pub fn address_of(self, host_id: HostId) -> Option<Ipv6Addr> {
        [self.lan, self.assigned].into_iter().find_map(|prefix| host_id.address_in(prefix).ok())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(prefix: &str, host_id: &str) -> Option<String> {
        let host_id = host_id.parse().expect("a host ID");
        Some(LanPrefix::parse(prefix)?.address_of(host_id)?.to_string())
    }

    #[test]
    fn a_device_is_in_the_lan_unless_its_host_id_selects_another_network() {
        for (prefix, host_id, expected) in [
            ("2001:db8:1:2::/64", "::1234", Some("2001:db8:1:2::1234")),
            ("2001:db8:1:2::", "::1234", Some("2001:db8:1:2::1234")),
            ("2001:db8:1:4567::/59", "::1234", Some("2001:db8:1:4567::1234")),
            ("2001:db8:1:4567::/59", "::3:0:0:0:1234", Some("2001:db8:1:4563::1234")),
            ("2001:db8:1:2::/64", "mac(02:00:5e:00:53:01)", Some("2001:db8:1:2:0:5eff:fe00:5301")),
            ("2001:db8:1:2::/64", "::3:0:0:0:1234", None),
            ("2001:db8:1:2::/65", "::1234", None),
            ("203.0.113.0/24", "::1234", None),
            ("<ip6lanprefix>", "::1234", None),
        ] {
            assert_eq!(address(prefix, host_id).as_deref(), expected, "{prefix} {host_id}");
        }
    }
}
