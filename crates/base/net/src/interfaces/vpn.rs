//! Recognizes the interfaces of VPNs, by their driver where the system reports it, and otherwise by
//! their name. On Windows, the adapter's description names the driver.
//!
//! Tunnels of Internet providers, such as PPPoE, 6in4 and DS-Lite, are the normal connection. A VPN
//! that uses PPP cannot be distinguished from them.

/// The drivers of VPNs (`IFLA_INFO_KIND`), except `tun`.
const VPN_DRIVERS: [&str; 7] =
    ["amneziawg", "ovpn", "ovpn-dco", "vti", "vti6", "wireguard", "xfrm"];

/// The drivers of tunnels without encryption.
const CARRIER_DRIVERS: [&str; 6] = ["gre", "ip6gre", "ip6tnl", "ipip", "ppp", "sit"];

/// The beginnings of the names of interfaces that translate between IPv4 and IPv6 (464XLAT, RFC
/// 6877).
const TRANSLATOR_PREFIXES: [&str; 4] = ["464", "clat", "nat64", "v4-"];

/// The beginnings of the names that VPN programs give to their interfaces.
const VPN_PREFIXES: [&str; 5] = ["ipsec", "tun", "utun", "wg", "zt"];

/// Parts of such names. Windows shows the name of the product.
const VPN_WORDS: [&str; 9] = [
    "cloudflarewarp",
    "mullvad",
    "nordlynx",
    "proton",
    "tailscale",
    "vpn",
    "wintun",
    "wireguard",
    "zerotier",
];

/// Parts of the descriptions of further adapters on Windows: those of Cisco, of Palo Alto Networks
/// and of older versions of OpenVPN.
#[cfg(any(not(target_os = "linux"), test))]
const VPN_ADAPTERS: [&str; 3] = ["anyconnect", "pangp", "tap-windows"];

/// `ARPHRD_ETHER` (`linux/if_arp.h`).
const ETHERNET: u16 = 1;

/// Whether an interface belongs to a VPN. `driver` is its `IFLA_INFO_KIND` with its `ARPHRD_…`
/// type.
pub(super) fn is_vpn(name: &str, driver: Option<(&str, u16)>) -> bool {
    let name = name.to_ascii_lowercase();
    let starts_with = |prefixes: &[&str]| prefixes.iter().any(|prefix| name.starts_with(prefix));
    match driver {
        Some((driver, _)) if VPN_DRIVERS.contains(&driver) => true,
        Some((driver, _)) if CARRIER_DRIVERS.contains(&driver) => false,
        // With Ethernet frames, the driver also connects virtual machines and containers without
        // root.
        Some(("tun", link_type)) if link_type != ETHERNET => !starts_with(&TRANSLATOR_PREFIXES),
        _ => starts_with(&VPN_PREFIXES) || VPN_WORDS.iter().any(|word| name.contains(word)),
    }
}

/// Whether an adapter's description, such as "WireGuard Tunnel", is that of a VPN. It starts with
/// the name of a vendor, so [`VPN_PREFIXES`] would mistake a modem of ZTE for one.
#[cfg(any(not(target_os = "linux"), test))]
pub(super) fn is_vpn_description(description: &str) -> bool {
    let description = description.to_ascii_lowercase();
    VPN_WORDS.iter().chain(&VPN_ADAPTERS).any(|word| description.contains(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `ARPHRD_NONE`.
    const RAW: u16 = 0xfffe;

    #[test]
    fn recognizes_a_vpn_by_its_driver_or_its_name() {
        for (name, driver) in [
            ("office", Some(("wireguard", RAW))),
            ("se-sto-001", Some(("tun", RAW))),
            ("ztks5abcde", Some(("tun", ETHERNET))),
            ("utun4", None),
            ("wg0", None),
            ("OpenVPN Data Channel Offload", None),
        ] {
            assert!(is_vpn(name, driver), "{name}");
        }
    }

    #[test]
    fn the_tunnels_of_internet_providers_and_containers_are_not_vpns() {
        for (name, driver) in [
            ("pppoe-wan", Some(("ppp", 512))),
            ("tun6in4", Some(("sit", 776))),
            ("ds-wan", Some(("ip6tnl", 769))),
            ("tunl0", Some(("ipip", 768))),
            ("clat", Some(("tun", RAW))),
            ("tap0", Some(("tun", ETHERNET))),
            ("eth0", Some(("veth", ETHERNET))),
            ("wwan0", None),
            ("Wi-Fi", None),
        ] {
            assert!(!is_vpn(name, driver), "{name}");
        }
    }
}
