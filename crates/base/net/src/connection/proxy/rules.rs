//! Selects the proxy for a connection.

use crate::connection::base_url::UrlScheme;
use crate::connection::local_address::is_in_local_network;
use crate::connection::proxy::Proxy;
use crate::error::local_names::is_local_name;
use crate::text::encoding::is_decimal;
use dynflare_core::address::{Family, Prefix};
use std::net::IpAddr;

/// The proxies for connections. The default uses none.
#[derive(Debug, Default)]
pub struct ProxyRules {
    /// For `http://` URLs.
    http: Option<Proxy>,
    /// For `https://` URLs.
    https: Option<Proxy>,
    /// For all other protocols.
    other: Option<Proxy>,
    /// The servers that need no proxy.
    exceptions: Option<ProxyExceptions>,
}

/// Servers that are contacted directly: those in the own network, and those in a list.
#[derive(Debug, Default)]
pub struct ProxyExceptions(Vec<Exception>);

#[derive(Debug)]
enum Exception {
    /// `*`
    Everything,
    /// An IP address or an address block.
    Block(Prefix),
    /// A name and all names below it, in lower case.
    Domain(String),
}

impl ProxyRules {
    /// Uses a proxy for all connections.
    pub fn always(proxy: Proxy) -> Self {
        Self {
            http: Some(proxy.clone()),
            https: Some(proxy.clone()),
            other: Some(proxy),
            exceptions: None,
        }
    }

    /// Uses a proxy for all connections, except for these servers.
    pub fn except(proxy: Proxy, exceptions: ProxyExceptions) -> Self {
        Self { exceptions: Some(exceptions), ..Self::always(proxy) }
    }

    /// Uses proxies for HTTP requests, except for these servers.
    pub fn for_http(
        http: Option<Proxy>,
        https: Option<Proxy>,
        exceptions: ProxyExceptions,
    ) -> Self {
        Self { http, https, other: None, exceptions: Some(exceptions) }
    }

    /// The proxy for a URL.
    pub fn for_url(&self, scheme: UrlScheme, host: &str) -> Option<&Proxy> {
        let proxy = match scheme {
            UrlScheme::Http => &self.http,
            UrlScheme::Https => &self.https,
        };
        self.unless_excepted(proxy.as_ref(), host)
    }

    /// The proxy for a server with another protocol than HTTP.
    pub fn for_other(&self, host: &str) -> Option<&Proxy> {
        self.unless_excepted(self.other.as_ref(), host)
    }

    fn unless_excepted<'a>(&self, proxy: Option<&'a Proxy>, host: &str) -> Option<&'a Proxy> {
        proxy.filter(|_| {
            !self.exceptions.as_ref().is_some_and(|exceptions| exceptions.contain(host))
        })
    }

    /// All proxies.
    pub fn proxies(&self) -> impl Iterator<Item = &Proxy> {
        [&self.https, &self.http, &self.other].into_iter().flatten()
    }
}

impl ProxyExceptions {
    /// Reads a list such as `NO_PROXY`: names, IP addresses, address blocks and `*`, separated by
    /// commas or spaces. A name includes all names below it, with or without a leading dot. Ports
    /// are ignored.
    pub fn parse(list: &str) -> Self {
        let items = list.split([',', ' ', '\t', '\n']).filter(|item| !item.is_empty());
        Self(items.map(Exception::parse).collect())
    }

    /// Whether a server needs no proxy. `host` is a name or an IP address without brackets.
    fn contain(&self, host: &str) -> bool {
        let host = host.strip_suffix('.').unwrap_or(host).to_ascii_lowercase();
        let address = host.parse::<IpAddr>().ok();
        is_in_own_network(&host, address)
            || self.0.iter().any(|exception| exception.matches(&host, address))
    }
}

impl Exception {
    fn parse(item: &str) -> Self {
        if item == "*" {
            return Self::Everything;
        }
        let without_port = match item.rsplit_once(':') {
            Some((host, port))
                if is_decimal(port) && (!host.contains(':') || host.ends_with(']')) =>
            {
                host
            }
            _ => item,
        };
        let host = without_port.trim_start_matches('[').trim_end_matches(']');
        let (address, length) =
            host.split_once('/').map_or((host, None), |(host, length)| (host, Some(length)));
        if let Ok(address) = address.parse::<IpAddr>() {
            let length = length.map_or(Ok(Family::of(address).bits()), str::parse);
            if let Some(block) =
                length.ok().and_then(|length| Prefix::covering(address, length).ok())
            {
                return Self::Block(block);
            }
        }
        let name = host.strip_prefix('*').unwrap_or(host);
        Self::Domain(name.trim_matches('.').to_ascii_lowercase())
    }

    fn matches(&self, host: &str, address: Option<IpAddr>) -> bool {
        match (self, address) {
            (Self::Everything, _) => true,
            (Self::Block(block), Some(address)) => block.contains(address),
            (Self::Domain(name), None) => host
                .strip_suffix(name.as_str())
                .is_some_and(|rest| rest.is_empty() || rest.ends_with('.')),
            (Self::Block(_), None) | (Self::Domain(_), Some(_)) => false,
        }
    }
}

/// Whether a proxy on the way to the Internet cannot reach a server, because it is in the own
/// network.
fn is_in_own_network(host: &str, address: Option<IpAddr>) -> bool {
    match address {
        Some(address) => is_in_local_network(address),
        None => is_local_name(host),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn excepted(list: &str, hosts: &[&str]) -> Vec<bool> {
        let exceptions = ProxyExceptions::parse(list);
        hosts.iter().map(|host| exceptions.contain(host)).collect()
    }

    #[test]
    fn servers_in_the_own_network_need_no_proxy() {
        for host in [
            "localhost",
            "nas",
            "pi.local",
            "Router.LAN.",
            "x.home.arpa",
            "127.0.0.1",
            "192.168.1.2",
            "10.0.0.1",
            "169.254.1.1",
            "::1",
            "fd00::1",
            "fe80::1",
        ] {
            assert_eq!(excepted("", &[host]), [true], "{host}");
        }
        for host in ["api.example.com", "local.example.com", "203.0.113.7", "2001:db8::1"] {
            assert_eq!(excepted("", &[host]), [false], "{host}");
        }
    }

    #[test]
    fn the_list_contains_names_with_everything_below_them_and_address_blocks() {
        let hosts =
            ["example.org", "api.example.org", "notexample.org", "203.0.113.7", "2001:db8::7"];
        for (list, expected) in [
            ("example.org", [true, true, false, false, false]),
            (".Example.org", [true, true, false, false, false]),
            ("*.example.org", [true, true, false, false, false]),
            ("example.org:443", [true, true, false, false, false]),
            ("api.example.org, 203.0.113.7", [false, true, false, true, false]),
            ("203.0.113.9/24,2001:db8::/32", [false, false, false, true, true]),
            ("[2001:db8::7]:443 x.example", [false, false, false, false, true]),
            ("2001:db8::7", [false, false, false, false, true]),
            ("*", [true; 5]),
            (",", [false; 5]),
        ] {
            assert_eq!(excepted(list, &hosts), expected, "{list}");
        }
    }

    #[test]
    fn each_kind_of_connection_has_its_own_proxy() {
        let proxy = |text: &str| text.parse::<Proxy>().expect("a proxy");
        let for_http = ProxyRules::for_http(
            Some(proxy("http://a:1")),
            Some(proxy("http://b:2")),
            ProxyExceptions::parse("x.example"),
        );
        let shown = |proxy: Option<&Proxy>| proxy.map(ToString::to_string);
        assert_eq!(
            shown(for_http.for_url(UrlScheme::Http, "api.example.com")).as_deref(),
            Some("http://a:1")
        );
        assert_eq!(
            shown(for_http.for_url(UrlScheme::Https, "api.example.com")).as_deref(),
            Some("http://b:2")
        );
        assert!(for_http.for_url(UrlScheme::Https, "x.example").is_none());
        assert!(for_http.for_other("api.example.com").is_none());
        let always = ProxyRules::always(proxy("http://a:1"));
        assert!(always.for_url(UrlScheme::Http, "localhost").is_some());
        assert!(always.for_other("localhost").is_some());
        assert!(
            ProxyRules::except(proxy("http://a:1"), ProxyExceptions::default())
                .for_other("localhost")
                .is_none()
        );
    }
}
