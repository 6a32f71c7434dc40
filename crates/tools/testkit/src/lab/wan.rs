//! The public addresses of the home machine, and how a test changes them.

use crate::lab::{LabHost, NetworkLab};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The addresses of the home machine as seen from the Internet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct PublicAddresses {
    pub(super) v4: Ipv4Addr,
    pub(super) v6: Ipv6Addr,
}

impl NetworkLab {
    /// The public IPv4 address. It is not meaningful with
    /// [`LabTopology::PoolNat`](crate::lab::LabTopology::PoolNat).
    pub fn wan(&self) -> IpAddr {
        IpAddr::V4(self.seen().v4)
    }

    /// The public IPv6 address.
    pub fn wan6(&self) -> IpAddr {
        IpAddr::V6(self.seen().v6)
    }

    /// Changes a public address immediately, like an Internet provider. Existing connections hang.
    /// Every address is possible, because the hosts on the Internet get a route to it.
    ///
    /// An IPv4 address is assigned to the outermost router (`wan0` of the home router or `pub0` of
    /// the carrier), or to `wan0` of the home machine with
    /// [`LabTopology::Direct`](crate::lab::LabTopology::Direct).
    ///
    /// An IPv6 address replaces the previous one of the home machine at `lan0`, or at `wan0` with
    /// [`LabTopology::Direct`](crate::lab::LabTopology::Direct). An address in another /64 means
    /// another delegated prefix: the router gets its `::1`, and the default route of the home
    /// machine uses it.
    #[track_caller]
    pub fn set_wan(&self, address: IpAddr) {
        let old = self.seen();
        let new = match address {
            IpAddr::V4(v4) => {
                self.move_v4(v4);
                PublicAddresses { v4, ..old }
            }
            IpAddr::V6(v6) => {
                if self.edge.0 == LabHost::HOME {
                    self.move_own_v6(old.v6, v6);
                } else {
                    self.move_v6(old.v6, v6);
                }
                PublicAddresses { v6, ..old }
            }
        };
        *self.wan.lock() = new;
    }

    fn seen(&self) -> PublicAddresses {
        *self.wan.lock()
    }

    fn move_v4(&self, address: Ipv4Addr) {
        let (host, device) = self.edge;
        self.ip(LabHost::INTERNET, &format!("route replace {address}/32 dev isp0"));
        self.ip(
            host,
            &format!(
                "addr flush dev {device} to 0.0.0.0/0 scope global
                 addr add {address}/32 dev {device}
                 route replace default via 203.0.113.1 dev {device} onlink"
            ),
        );
    }

    /// For a home machine that is directly on the Internet.
    fn move_own_v6(&self, old: Ipv6Addr, new: Ipv6Addr) {
        self.ip(LabHost::INTERNET, &format!("route replace {new}/128 dev isp0"));
        self.ip(
            LabHost::HOME,
            &format!(
                "addr flush dev wan0 to {old}/128
                 addr add {new}/64 dev wan0 nodad
                 route replace ::/0 via 2001:db8:ffff::1 dev wan0 onlink"
            ),
        );
    }

    /// For a home machine behind a router, with or without carrier-grade NAT.
    fn move_v6(&self, old: Ipv6Addr, new: Ipv6Addr) {
        let (before, prefix) = (network(old), network(new));
        let router = Ipv6Addr::from(u128::from(prefix) | 1);
        if before != prefix {
            let carrier = self.edge.0 == LabHost::CARRIER;
            let next = if carrier { "2001:db8:fffe::5" } else { "2001:db8:ffff::5" };
            self.ip(LabHost::INTERNET, &format!("route replace {prefix}/64 via {next}"));
            if carrier {
                self.ip(
                    LabHost::CARRIER,
                    &format!("route replace {prefix}/64 via 2001:db8:ffff::5"),
                );
            }
            let gone = Ipv6Addr::from(u128::from(before) | 1);
            self.ip(
                LabHost::ROUTER,
                &format!("addr flush dev lan0 to {gone}/128\naddr add {router}/64 dev lan0 nodad"),
            );
        }
        self.ip(
            LabHost::HOME,
            &format!(
                "addr flush dev lan0 to {old}/128
                 addr add {new}/64 dev lan0 nodad
                 route replace ::/0 via {router} dev lan0"
            ),
        );
    }
}

/// The /64 network of an address.
fn network(address: Ipv6Addr) -> Ipv6Addr {
    Ipv6Addr::from(u128::from(address) & !u128::from(u64::MAX))
}
