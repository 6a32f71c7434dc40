//! Determines how this machine is connected to the Internet, by comparing the addresses of the
//! router, the interface and the outside view. No I/O, one address family at a time.
//!
//! The router's answer is unreliable as an address, but useful as a hint. If it reports a private
//! or shared address, there is another address translation in front of it (RFC 1918, RFC 6598).

use dynflare_config::RecordSettings;
use dynflare_core::address::{Family, Prefix};
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::RecordListKind;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::step::HintStep;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::{IpAddr, Ipv4Addr};

const CGNAT_ADVICE: &str = "ask your Internet provider for a public IPv4 address, or use a tunnel";

/// The known addresses of one family.
#[derive(Clone, Debug)]
pub struct NatObservation {
    /// The address family.
    pub family: Family,
    /// The external address that the router reports, if any. `0.0.0.0` if it reports that it has
    /// none.
    pub router: Option<IpAddr>,
    /// The addresses of the interface with the default route, with their prefix lengths.
    pub local_addresses: Vec<(IpAddr, u8)>,
    /// The address that the sources agree on.
    pub public: Option<IpAddr>,
}

/// How this machine is connected for one address family.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum Reachability {
    /// This machine has the public address.
    Public,
    /// The router has the public address and translates.
    BehindNat,
    /// The address is translated. It is unknown how often, because the router does not report its
    /// address.
    Translated,
    /// The router is behind another one.
    DoubleNat,
    /// The Internet provider shares one address among several customers.
    #[strum(serialize = "carrier-grade-nat")]
    CarrierGrade,
    /// The router reports that it has no public address, but not why.
    NoPublicAddress,
    /// The traffic leaves through another connection, such as a VPN or proxy.
    VpnOrProxy,
    /// The interface has an address of this family, but no external service can be reached.
    #[strum(serialize = "unseen")]
    Unknown,
    /// This machine does not have this family.
    None,
}

/// The result, with the addresses it is based on.
#[derive(Clone, Debug)]
pub struct NatReport {
    /// The known addresses.
    pub observation: NatObservation,
    /// The result.
    pub reachability: Reachability,
    /// Whether visitors could reach this machine over IPv6 instead. Only set behind CGNAT.
    pub has_ipv6: bool,
}

/// Tells the user of a daemon that the router has an address which the Internet provider shares.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CgnatNote {
    /// The external address that the router reports.
    pub router: IpAddr,
    /// What that means. Some such connections are reachable anyway, so it claims no certainty.
    pub message: String,
    /// What the user can do.
    pub hint: String,
    /// The same hint with a link to the hostname's page.
    #[serde(skip)]
    pub page_hint: Hint,
}

impl CgnatNote {
    /// `None` unless the router's address is a shared one, and differs from the public one.
    /// `record` is one of the listed A records, as an example.
    pub fn find(
        router: IpAddr,
        public: IpAddr,
        has_ipv6: bool,
        record: Option<&RecordSettings>,
    ) -> Option<Self> {
        let observation = NatObservation {
            family: Family::V4,
            router: Some(router),
            local_addresses: Vec::new(),
            public: Some(public),
        };
        let report = NatReport { has_ipv6, ..observation.judge() };
        if report.reachability != Reachability::CarrierGrade || router == public {
            return None;
        }

        let message = format!(
            "visitors probably cannot connect over IPv4: your router has the CGNAT address {router}"
        );

        // A command needs no example, because it takes any hostname.
        let example = record.filter(|record| record.list() != RecordListKind::File);
        let mut hint = report.advice_for(example)?;
        if let Some(record) = record.filter(|_| has_ipv6) {
            let page = HintAction::ShowHostname(format!("{}:{}", record.account, record.name()));
            let advice = format!("{CGNAT_ADVICE}; you can also let a hostname publish only IPv6");
            hint = hint.with_action(page).with_advice(advice);
        }

        let step = HintStep::Setting("router_events", "off".to_owned()).current_words();
        let hint = hint.with_detail(format!("if visitors can connect, {step} to end this note"));
        Some(Self { router, message, hint: hint.to_string(), page_hint: hint })
    }
}

/// The scope in which an address can be used.
#[derive(Clone, Copy, PartialEq, Eq)]
enum AddressScope {
    /// Within a private network (RFC 1918, RFC 4193).
    Private,
    /// Between an Internet provider and its customers (RFC 6598; for IPv4 over IPv6 RFC 6333 §5.7
    /// and RFC 7335).
    Carrier,
    /// Only on one link or machine, or not at all.
    NotRoutable,
    /// On the Internet.
    Global,
}

fn address_scope(address: IpAddr) -> AddressScope {
    match address {
        IpAddr::V4(address) => ipv4_scope(address),
        IpAddr::V6(address) if address.is_unique_local() => AddressScope::Private,
        IpAddr::V6(address) if address.segments()[0] & 0xe000 == 0x2000 => AddressScope::Global,
        IpAddr::V6(_) => AddressScope::NotRoutable,
    }
}

/// Whether an address can be reached from the Internet.
pub fn is_global(address: IpAddr) -> bool {
    address_scope(address) == AddressScope::Global
}

fn ipv4_scope(address: Ipv4Addr) -> AddressScope {
    let [first, second, third, fourth] = address.octets();
    if address.is_private() {
        AddressScope::Private
    } else if (first == 100 && second & 0xc0 == 64)
        || ([first, second, third] == [192, 0, 0] && fourth < 8)
    {
        AddressScope::Carrier
    } else if address.is_loopback() || address.is_link_local() || first == 0 || first >= 224 {
        AddressScope::NotRoutable
    } else {
        AddressScope::Global
    }
}

impl NatObservation {
    /// Determines how this machine is connected.
    pub fn judge(self) -> NatReport {
        let reachability = self.reachability();
        NatReport { observation: self, reachability, has_ipv6: false }
    }

    fn reachability(&self) -> Reachability {
        let has_scope = |scope| self.local_address(scope).is_some();
        let router = self.router.map(address_scope);
        // An address from the provider's shared range is sufficient proof, even without an external
        // answer.
        if router == Some(AddressScope::Carrier)
            || (router.is_none()
                && has_scope(AddressScope::Carrier)
                && !has_scope(AddressScope::Global))
        {
            return Reachability::CarrierGrade;
        }
        let Some(public) = self.public else {
            let any = [AddressScope::Private, AddressScope::Carrier, AddressScope::Global]
                .into_iter()
                .any(has_scope);
            return if any { Reachability::Unknown } else { Reachability::None };
        };
        if self.has_address(public) {
            return Reachability::Public;
        }
        match router {
            _ if self.router.is_some_and(|router| router.is_unspecified()) => {
                Reachability::NoPublicAddress
            }
            Some(AddressScope::Private) => Reachability::DoubleNat,
            Some(AddressScope::Global) if self.router == Some(public) => Reachability::BehindNat,
            Some(AddressScope::Global) => Reachability::VpnOrProxy,
            _ if has_scope(AddressScope::Global) => Reachability::VpnOrProxy,
            Some(AddressScope::Carrier | AddressScope::NotRoutable) | None => {
                Reachability::Translated
            }
        }
    }

    /// The first address of the interface with this scope.
    fn local_address(&self, scope: AddressScope) -> Option<IpAddr> {
        self.local_addresses
            .iter()
            .map(|(address, _)| *address)
            .find(|address| address_scope(*address) == scope)
    }

    /// Whether the interface has this address, or recently had it: a temporary address in the same
    /// IPv6 network.
    fn has_address(&self, public: IpAddr) -> bool {
        let is_same = |(address, length): &(IpAddr, u8)| {
            let network = Prefix::covering(*address, (*length).max(64));
            *address == public
                || (public.is_ipv6() && network.is_ok_and(|network| network.contains(public)))
        };
        self.local_addresses.iter().any(is_same)
    }
}

impl Reachability {
    /// The identifier for machine-readable output.
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Whether this machine can be reached at its public address, possibly after forwarding ports.
    /// `None` if unknown.
    pub fn is_reachable(self) -> Option<bool> {
        match self {
            Self::Public | Self::BehindNat | Self::DoubleNat => Some(true),
            Self::CarrierGrade | Self::VpnOrProxy | Self::None => Some(false),
            Self::Translated | Self::NoPublicAddress | Self::Unknown => None,
        }
    }
}

impl NatReport {
    /// Whether visitors cannot reach this machine even if the nearest router forwards a port.
    pub fn is_obstructed(&self) -> bool {
        use Reachability::{CarrierGrade, DoubleNat, NoPublicAddress, VpnOrProxy};
        matches!(self.reachability, CarrierGrade | DoubleNat | NoPublicAddress | VpnOrProxy)
    }

    /// A suggestion, if something can be improved.
    pub fn advice(&self) -> Option<String> {
        let advice = match self.reachability {
            Reachability::Public | Reachability::None => return None,
            Reachability::BehindNat => {
                "to reach apps on this machine from outside, forward their ports on the router"
            }
            Reachability::Translated => {
                "to reach apps on this machine from outside, forward their ports on the router; \
                 add `--router` to check whether your Internet provider prevents that with CGNAT"
            }
            Reachability::DoubleNat => {
                "forward the ports on both routers, or switch one of them to bridge mode; if the \
                 outer one belongs to your Internet provider, ask for a public address"
            }
            Reachability::CarrierGrade if self.has_ipv6 => {
                let step = HintStep::set("NAME", "type", RecordType::Aaaa).current_words();
                &format!("{CGNAT_ADVICE}; to publish only IPv6 for a hostname, {step}")
            }
            Reachability::CarrierGrade => CGNAT_ADVICE,
            Reachability::NoPublicAddress => {
                "ask your Internet provider for a public IPv4 address; if you have two routers, \
                 forward the port on both instead"
            }
            Reachability::VpnOrProxy => {
                "exclude Dynflare from the VPN or proxy (for example with an uplink for the \
                 interface), so that IP lookup services see your own address"
            }
            Reachability::Unknown => {
                "check for a firewall, or whether your Internet provider supports this IP version"
            }
        };
        Some(advice.to_owned())
    }

    /// The same for a hostname with this A record. Behind CGNAT, it says how to switch that
    /// hostname to IPv6.
    pub fn advice_for(&self, record: Option<&RecordSettings>) -> Option<Hint> {
        let can_switch = self.reachability == Reachability::CarrierGrade && self.has_ipv6;
        let Some(record) = record.filter(|record| can_switch && record.app.is_none()) else {
            return self.advice().map(Hint::from);
        };

        let name = record.name();
        let list = record.list();
        let step = HintStep::set(record.step_hostname(), "type", RecordType::Aaaa);

        let mut clause = format!("to publish only IPv6 for {name}, {}", step.words(&list));
        // The command offers that itself.
        if list != RecordListKind::File {
            clause.push_str(", and delete its A record at the provider");
        }
        let advice = format!("you can also publish only IPv6 for {name}");
        Some(Hint::from(CGNAT_ADVICE).and(step.hint_in(clause).with_advice(advice)))
    }

    /// The result in one line, without the address family.
    pub fn description(&self) -> String {
        let NatObservation { family, router, public, .. } = &self.observation;
        let describe = |address: Option<IpAddr>| {
            address.map_or_else(|| "an unknown address".to_owned(), |address| address.to_string())
        };
        let own_address = |scope| router.or_else(|| self.observation.local_address(scope));
        match self.reachability {
            Reachability::Public => "direct, this machine has the public address itself".to_owned(),
            Reachability::BehindNat => {
                format!("behind a router (NAT) with the public address {}", describe(*router))
            }
            Reachability::Translated => "behind a router (NAT)".to_owned(),
            Reachability::DoubleNat => format!(
                "behind two routers (double NAT): the nearer one has the private address {}",
                describe(*router)
            ),
            Reachability::CarrierGrade => format!(
                "carrier-grade NAT (CGNAT): this machine cannot be reached from outside over \
                 {family}, because the Internet provider assigned the shared address {}",
                describe(own_address(AddressScope::Carrier))
            ),
            Reachability::NoPublicAddress => {
                format!(
                    "the router has no public {family} address of its own, probably because of \
                     carrier-grade NAT (CGNAT)"
                )
            }
            Reachability::VpnOrProxy => {
                let own = own_address(AddressScope::Global).filter(|own| Some(*own) != *public);
                let own = own.map_or_default(|own| format!(", but the connection has {own}"));
                format!(
                    "probably through a VPN or proxy: IP lookup services see {}{own}",
                    describe(*public)
                )
            }
            Reachability::Unknown => "connected, but the public address is unknown".to_owned(),
            Reachability::None => "none".to_owned(),
        }
    }
}

impl fmt::Display for NatReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.observation.family, self.description())
    }
}

/// How this machine is connected, one line for each family that it has.
pub fn lines(reports: &[NatReport]) -> Vec<String> {
    let has_ipv6 = |report: &NatReport| {
        let works = !matches!(report.reachability, Reachability::None | Reachability::Unknown);
        report.observation.family == Family::V6 && works
    };
    let line = |report: &NatReport| {
        let family = report.observation.family;
        match (report.reachability, report.advice()) {
            (Reachability::None, _) if family == Family::V4 && reports.iter().any(has_ipv6) => {
                Some("this machine only has IPv6, so publish AAAA records".to_owned())
            }
            (Reachability::None | Reachability::Unknown, _) => None,
            (_, Some(advice)) => {
                Some(format!("{family} connection: {}; {advice}", report.description()))
            }
            (_, None) => Some(format!("{family} connection: {}", report.description())),
        }
    };
    reports.iter().filter_map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(router: &str, local_addresses: &[&str], public: &str) -> NatReport {
        let local_addresses: Vec<(IpAddr, u8)> = local_addresses
            .iter()
            .map(|text| {
                let (address, length) = text.split_once('/').expect("with a length");
                (address.parse().expect("an address"), length.parse().expect("a length"))
            })
            .collect();
        let family = if [router, public].iter().any(|text| text.contains(':'))
            || local_addresses.iter().any(|(address, _)| address.is_ipv6())
        {
            Family::V6
        } else {
            Family::V4
        };
        NatObservation {
            family,
            router: router.parse().ok(),
            local_addresses,
            public: public.parse().ok(),
        }
        .judge()
    }

    #[test]
    fn recognizes_every_combination_of_addresses() {
        let private = "192.168.77.50/24";
        for (router, local_addresses, public, expected) in [
            ("", "203.0.113.5/24", "203.0.113.5", "public"),
            ("203.0.113.5", private, "203.0.113.5", "behind-nat"),
            ("", private, "203.0.113.5", "translated"),
            ("0.0.0.0", private, "203.0.113.5", "no-public-address"),
            ("0.0.0.0", private, "", "unseen"),
            ("192.168.1.2", private, "203.0.113.5", "double-nat"),
            ("10.7.7.7", private, "203.0.113.5", "double-nat"),
            ("100.64.9.2", private, "203.0.113.200", "carrier-grade-nat"),
            ("100.127.255.254", private, "", "carrier-grade-nat"),
            ("192.0.0.2", private, "203.0.113.200", "carrier-grade-nat"),
            ("", "100.64.9.2/24", "203.0.113.200", "carrier-grade-nat"),
            ("100.128.0.1", private, "203.0.113.5", "vpn-or-proxy"),
            ("203.0.113.5", private, "198.51.100.9", "vpn-or-proxy"),
            ("", "203.0.113.5/24", "198.51.100.9", "vpn-or-proxy"),
            ("", private, "", "unseen"),
            ("", "169.254.7.7/16", "", "none"),
        ] {
            let report = report(router, &[local_addresses], public);
            assert_eq!(
                report.reachability.as_str(),
                expected,
                "{router} {local_addresses} {public}"
            );
        }
        assert_eq!(report("", &[], "").reachability, Reachability::None);
    }

    #[test]
    fn an_ipv6_machine_is_public_even_if_its_temporary_address_changes() {
        let local_addresses = ["2001:db8:1:200::50/64", "fe80::1/64"];
        assert_eq!(
            report("", &local_addresses, "2001:db8:1:200::50").reachability,
            Reachability::Public
        );
        assert_eq!(
            report("", &local_addresses, "2001:db8:1:200:a:b:c:d").reachability,
            Reachability::Public
        );
        assert_eq!(
            report("", &local_addresses, "2001:db8:2::1").reachability,
            Reachability::VpnOrProxy
        );
        assert_eq!(
            report("", &["fd5e::50/64"], "2001:db8:2::1").reachability,
            Reachability::Translated
        );
        assert_eq!(report("", &["fe80::1/64"], "").reachability, Reachability::None);
        // A DHCPv6 lease has a prefix length of 128.
        assert_eq!(
            report("", &["2001:db8:1:200::50/128"], "2001:db8:1:200::50").reachability,
            Reachability::Public
        );
    }

    #[test]
    fn carrier_grade_nat_is_reported_with_a_suggestion() {
        let report = report("100.64.9.2", &["192.168.77.50/24"], "203.0.113.200");
        assert_eq!(
            report.to_string(),
            "IPv4: carrier-grade NAT (CGNAT): this machine cannot be reached from outside over \
             IPv4, because the Internet provider assigned the shared address 100.64.9.2"
        );
        let advice = "ask your Internet provider for a public IPv4 address, or use a tunnel";
        assert_eq!(report.advice().as_deref(), Some(advice));
        assert_eq!(report.reachability.is_reachable(), Some(false));
    }

    #[test]
    fn an_ipv6_only_machine_gets_a_suggestion() {
        let v6 = report("", &["2001:db8:1:200::50/64"], "2001:db8:1:200::50");
        let v4 = report("", &[], "");
        let only_ipv6 = "this machine only has IPv6, so publish AAAA records";
        let direct = "IPv6 connection: direct, this machine has the public address itself";
        assert_eq!(lines(&[v4.clone(), v6]), [only_ipv6, direct]);
        let no_ipv6 = NatReport {
            observation: NatObservation { family: Family::V6, ..v4.observation.clone() },
            ..v4.clone()
        };
        assert_eq!(lines(&[v4, no_ipv6]), [""; 0]);
    }

    #[test]
    fn a_unique_local_address_without_a_connection_does_not_count_as_ipv6() {
        let reports = [report("", &[], ""), report("", &["fd5e::50/64"], "")];
        assert_eq!(lines(&reports), [""; 0]);
    }

    #[test]
    fn every_result_has_a_sentence_and_advice_only_if_needed() {
        let addresses = [
            "",
            "192.168.1.2",
            "100.64.9.2",
            "203.0.113.5",
            "198.51.100.9",
            "0.0.0.0",
            "169.254.1.1",
        ];
        for router in addresses {
            for local_addresses in addresses {
                let local_addresses: Vec<String> = (!local_addresses.is_empty())
                    .then(|| format!("{local_addresses}/24"))
                    .into_iter()
                    .collect();
                let local_addresses: Vec<&str> =
                    local_addresses.iter().map(String::as_str).collect();
                for public in ["", "203.0.113.5", "198.51.100.9"] {
                    let report = report(router, &local_addresses, public);
                    assert!(report.to_string().starts_with("IPv4: "));
                    let needs_no_advice =
                        matches!(report.reachability, Reachability::Public | Reachability::None);
                    assert_eq!(report.advice().is_none(), needs_no_advice, "{report}");
                }
            }
        }
    }
}
