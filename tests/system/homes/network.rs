//! The networks of the homes. Their addresses must look public, because the default settings refuse
//! those that are reserved for documentation. No packet leaves the lab.

use super::provider::NAME;
use dynflare_testkit::harness::TestProcess;
use dynflare_testkit::lab::{LabBind, LabHost, LabTopology, LabUnbound, NetworkLab, PacketAction};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

const ROUTER: &str = "192.168.77.1";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum HomeNetwork {
    OnlyIpv4,
    BothFamilies,
    OnlyIpv6,
    CarrierGradeNat,
    /// The firewall drops port 53, except to the router.
    DnsBlocked,
    /// The router answers all queries itself, and gives the name its address in the home network.
    DnsRedirected,
    /// Without an exit node.
    Tailscale,
}

impl HomeNetwork {
    pub(super) fn topology(self) -> LabTopology {
        if self == Self::CarrierGradeNat { LabTopology::CarrierGrade } else { LabTopology::Plain }
    }

    pub(super) fn filters_dns(self) -> bool {
        matches!(self, Self::DnsBlocked | Self::DnsRedirected)
    }

    /// Sets it up. Returns the resolver on the router.
    pub(super) fn build(self, lab: &NetworkLab) -> TestProcess {
        self.reconnect(lab, 1);
        lab.hosts(LabHost::HOME, &[]);
        lab.resolver(LabHost::HOME, if self == Self::OnlyIpv6 { LabUnbound::V6 } else { ROUTER });

        let from_home = "iifname lan0 meta l4proto { tcp, udp } th dport 53";
        let mut entries = Vec::new();
        match self {
            Self::BothFamilies | Self::CarrierGradeNat => {}
            Self::OnlyIpv4 => lab.ip(LabHost::HOME, "route del ::/0\naddr flush dev lan0 to ::/0"),
            Self::OnlyIpv6 => lab.ip(LabHost::HOME, "addr flush dev lan0 to 0.0.0.0/0"),
            Self::DnsBlocked => {
                lab.block(
                    LabHost::ROUTER,
                    &format!("oifname wan0 {from_home}"),
                    PacketAction::Drop,
                );
            }
            Self::DnsRedirected => {
                let chain = format!(
                    "chain dns {{ type nat hook prerouting priority -100; {from_home} redirect; }}"
                );
                lab.nft(LabHost::ROUTER, &format!("table inet home {{ {chain}; }}"));
                entries =
                    vec![format!("--address=/{NAME}/192.168.77.50"), format!("--local=/{NAME}/")];
            }
            Self::Tailscale => lab.add_tailscale(),
        }

        let upstream = format!("--server={}", LabBind::RESOLVER);
        let mut dnsmasq = vec![
            "dnsmasq",
            "--no-daemon",
            "--conf-file=/dev/null",
            "--no-resolv",
            "--no-hosts",
            &upstream,
        ];
        dnsmasq.extend(entries.iter().map(String::as_str));
        let resolver = lab.spawn_in(LabHost::ROUTER, &dnsmasq);
        resolver.logs_blocking("using nameserver");
        resolver
    }

    /// Gives the home the public addresses with this number.
    pub(super) fn reconnect(self, lab: &NetworkLab, number: u8) {
        lab.set_wan(Ipv4Addr::new(11, 22, 33, number).into());
        if self != Self::OnlyIpv4 {
            lab.set_wan(Ipv6Addr::new(0x2a00, 0x1122, number.into(), 0, 0, 0, 0, 0x50).into());
        }
    }

    /// The addresses that visitors need, IPv4 first.
    pub(super) fn addresses(self, lab: &NetworkLab) -> Vec<IpAddr> {
        match self {
            Self::OnlyIpv4 => vec![lab.wan()],
            Self::OnlyIpv6 => vec![lab.wan6()],
            _ => vec![lab.wan(), lab.wan6()],
        }
    }
}
