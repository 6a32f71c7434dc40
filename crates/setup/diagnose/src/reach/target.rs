//! The service that the user wants to reach: `NAME:PORT`, `NAME:PORT/udp` or a URL.

use dynflare_core::name::DomainName;
use dynflare_net::connection::port_probe::PortProtocol;
use dynflare_net::text::idn;
use dynflare_net::text::url_parts::UrlParts;
use std::net::IpAddr;

/// A name with a port.
#[derive(Debug, PartialEq, Eq)]
pub struct ReachTarget {
    /// The name that visitors use.
    pub name: DomainName,
    pub(super) port: u16,
    pub(super) protocol: PortProtocol,
}

impl ReachTarget {
    /// Whether an argument stands for a service. In a record, a colon follows an account, and a
    /// full name comes later.
    pub fn is_meant(word: &str) -> bool {
        let head = word.split('?').next().unwrap_or_default();
        let is_dotted = |text: &str| text.contains(['.', '。']);
        let has_port =
            |(name, port): (&str, &str)| is_dotted(name) && !is_dotted(port) && !port.contains(':');
        head.contains("://") || head.split_once(':').is_some_and(has_port)
    }

    /// Parses a service. The error is a clause, and never contains the password of a URL.
    pub fn parse(text: &str) -> Result<Self, String> {
        let UrlParts { scheme: Some(scheme), server: address, .. } =
            UrlParts::split_with_fragment(text)
        else {
            let (address, protocol) = text.split_once('/').unwrap_or((text, "tcp"));
            return Self::from_parts(address, "", protocol);
        };

        match scheme.to_lowercase().as_str() {
            "http" => Self::from_parts(address, "80", "tcp"),
            "https" => Self::from_parts(address, "443", "tcp"),
            "udp" => Self::from_parts(address, "", "udp"),
            _ => Self::from_parts(address, "", "tcp"),
        }
    }

    /// The service of a hostname at `PORT`, `PORT/tcp` or `PORT/udp`. The error is a clause.
    pub fn at_port(name: &DomainName, text: &str) -> Result<Self, String> {
        let (port, protocol) = text.split_once('/').unwrap_or((text, "tcp"));
        Self::from_parts(name.as_str(), port, protocol)
    }

    /// `address` is `NAME:PORT`. It may lack the port unless `default_port` is empty.
    fn from_parts(address: &str, default_port: &str, protocol: &str) -> Result<Self, String> {
        let (host, port) = address.rsplit_once(':').unwrap_or((address, default_port));
        let is_ip_address = host.parse::<IpAddr>().is_ok() || address.starts_with('[');

        let name = match idn::to_ascii(host).map(|host| DomainName::parse(&host)) {
            Some(Ok(name)) if !is_ip_address => name,
            _ => {
                return Err(
                    "expected a hostname before the port, such as home.example.org:443".to_owned()
                );
            }
        };
        let port =
            port.parse().ok().filter(|port| *port > 0).ok_or("expected a port from 1 to 65535")?;
        let protocol = match protocol.to_lowercase().as_str() {
            "tcp" => PortProtocol::Tcp,
            "udp" => PortProtocol::Udp,
            _ => return Err("expected /tcp or /udp after the port".to_owned()),
        };
        Ok(Self { name, port, protocol })
    }

    /// The port in a sentence: `TCP port 443`.
    pub(super) fn port_text(&self) -> String {
        format!("{} port {}", self.protocol.as_str(), self.port)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_names_with_ports_and_urls() {
        for (text, expected) in [
            ("Home.example.org:8080", "home.example.org TCP port 8080"),
            ("home.example.org.:51820/UDP", "home.example.org UDP port 51820"),
            ("bücher.example:22/tcp", "xn--bcher-kva.example TCP port 22"),
            ("https://home.example.org/udp?a=b:1#c", "home.example.org TCP port 443"),
            ("http://home.example.org", "home.example.org TCP port 80"),
            ("ssh://me:secret@home.example.org:2222", "home.example.org TCP port 2222"),
            ("udp://home.example.org:53", "home.example.org UDP port 53"),
        ] {
            let target = ReachTarget::parse(text).expect(text);
            assert_eq!(format!("{} {}", target.name, target.port_text()), expected);
            assert!(ReachTarget::is_meant(text), "{text}");
        }
    }

    #[test]
    fn says_which_part_is_invalid() {
        for (text, expected) in [
            ("home.example.org:0", "a port"),
            ("home.example.org:65536", "a port"),
            ("home.example.org:ssh", "a port"),
            ("ssh://home.example.org", "a port"),
            ("home.example.org:53/sctp", "/udp"),
            ("192.0.2.1:80", "a hostname"),
            ("https://[2001:db8::1]/", "a hostname"),
            ("https://", "a hostname"),
        ] {
            assert!(ReachTarget::is_meant(text), "{text}");
            assert!(ReachTarget::parse(text).expect_err(text).contains(expected), "{text}");
        }
    }

    #[test]
    fn a_port_cannot_name_another_host() {
        let name = DomainName::parse("home.example.org").expect("a name");
        for (text, expected) in [
            ("443", Some("TCP port 443")),
            ("51820/udp", Some("UDP port 51820")),
            ("https://other.example.net", None),
            ("//other.example.net:443", None),
            ("1/tcp://other.example.net:443", None),
            ("other.example.net:443", None),
        ] {
            let target = ReachTarget::at_port(&name, text).ok();
            assert_eq!(target.as_ref().map(ReachTarget::port_text).as_deref(), expected, "{text}");
            assert!(target.is_none_or(|target| target.name == name));
        }
    }

    #[test]
    fn a_record_is_not_a_service() {
        for record in [
            "home.example.org",
            "cloudflare:home.example.org",
            "my.account:home.example.org",
            "cloudflare:example.org:A:443",
            "my.account:auto:A:443",
            "home.example.org?source=interface:eth0",
            "home.example.org?comment=https://example.org",
        ] {
            assert!(!ReachTarget::is_meant(record), "{record}");
        }
    }
}
