//! Determines the address of a client: that of the connection, or the one that a trusted proxy
//! forwards.
//!
//! Only the configured forwarding method is used. A proxy that appends to `X-Forwarded-For`
//! forwards the client's own `Forwarded` header unchanged, so reading both headers would let any
//! client choose its address.

use crate::http_server::forwarded;
use crate::http_server::proxy_protocol::ProxyHeader;
use crate::http_server::{IncomingRequest, header_values};
use dynflare_core::address::Prefix;
use itertools::Itertools;
use std::net::IpAddr;

/// The message if the address of the client cannot be determined.
pub const UNKNOWN_CLIENT: &str = "the proxy does not forward the client's address correctly";

/// How a proxy forwards the client's address.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ForwardingMethod {
    /// It appends the address to `X-Forwarded-For`.
    #[default]
    XForwardedFor,
    /// It appends the address to `Forwarded` (RFC 7239).
    Forwarded,
    /// It replaces `CF-Connecting-IP`, even if the client sent one.
    CfConnectingIp,
    /// It starts the connection with a PROXY protocol header, version 1 or 2.
    ProxyProtocol,
}

impl ForwardingMethod {
    /// The values of the setting.
    pub const WORDS: &'static [(&'static str, Self)] = &[
        ("x-forwarded-for", Self::XForwardedFor),
        ("forwarded", Self::Forwarded),
        ("cf-connecting-ip", Self::CfConnectingIp),
        ("proxy-protocol", Self::ProxyProtocol),
    ];

    /// The value of the setting.
    pub fn as_str(self) -> &'static str {
        Self::WORDS.iter().find(|(_, method)| *method == self).map_or("", |(word, _)| word)
    }

    /// The addresses before the peer, the client's own first. `None` stands for one that cannot be
    /// parsed.
    pub fn hops(self, request: &IncomingRequest<'_>) -> Vec<Option<IpAddr>> {
        // The methods that use a header are named after it.
        let lines = header_values(request.headers, self.as_str());
        match self {
            Self::XForwardedFor => forwarded::x_forwarded_for(lines),
            Self::Forwarded => forwarded::forwarded(lines),
            // The proxy replaces this header, so several values mean that the client has added one.
            Self::CfConnectingIp => match lines.at_most_one() {
                Ok(None) => Vec::new(),
                Ok(Some(one)) => vec![one.trim().parse().ok().as_ref().map(IpAddr::to_canonical)],
                Err(_) => vec![None],
            },
            Self::ProxyProtocol => match request.proxy_header {
                Some(ProxyHeader::From(address)) => vec![Some(address)],
                Some(ProxyHeader::Unknown) => vec![None],
                Some(ProxyHeader::Local) | None => Vec::new(),
            },
        }
    }
}

/// The trusted proxies and their forwarding method.
#[derive(Clone, Debug, Default)]
pub struct TrustedProxies {
    /// The addresses of the trusted proxies. None by default.
    pub proxies: Vec<Prefix>,
    /// How they forward the client's address.
    pub method: ForwardingMethod,
}

impl TrustedProxies {
    /// Whether an address belongs to a trusted proxy.
    pub fn is_trusted(&self, address: IpAddr) -> bool {
        let address = address.to_canonical();
        self.proxies.iter().any(|proxy| proxy.contains(address))
    }

    /// The rightmost address that is not a trusted proxy, including the peer. `None` if it cannot
    /// be parsed.
    pub fn client(&self, request: &IncomingRequest<'_>) -> Option<IpAddr> {
        let mut client = request.peer.ip().to_canonical();
        if !self.is_trusted(client) {
            return Some(client);
        }
        for hop in self.method.hops(request).into_iter().rev() {
            client = hop?;
            if !self.is_trusted(client) {
                break;
            }
        }
        Some(client)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::header::{HeaderName, HeaderValue};
    use hyper::{HeaderMap, Method};

    fn client(
        method: ForwardingMethod,
        peer: &str,
        header_values: &[(&'static str, &str)],
    ) -> Option<String> {
        let mut headers = HeaderMap::new();
        for (name, value) in header_values {
            let value = HeaderValue::from_str(value).expect("a value");
            headers.append(HeaderName::from_static(name), value);
        }
        let proxies = vec![
            "192.0.2.0/24".parse().expect("a prefix"),
            "2001:db8::/64".parse().expect("a prefix"),
        ];
        let peer = peer.parse().expect("a socket address");
        let request = IncomingRequest {
            peer,
            proxy_header: None,
            method: &Method::GET,
            path: "/",
            query: None,
            headers: &headers,
            body: &[],
        };
        TrustedProxies { proxies, method }.client(&request).map(|address| address.to_string())
    }

    const PROXY: &str = "192.0.2.1:1";

    #[test]
    fn a_forwarded_address_only_counts_from_a_trusted_proxy() {
        let headers = [("x-forwarded-for", "203.0.113.7")];
        let of =
            |peer| client(ForwardingMethod::XForwardedFor, peer, &headers).expect("an address");
        assert_eq!(of("198.51.100.9:1"), "198.51.100.9");
        assert_eq!(of(PROXY), "203.0.113.7");
        assert_eq!(of("[2001:db8::5]:1"), "203.0.113.7");
        assert_eq!(of("[::ffff:192.0.2.1]:1"), "203.0.113.7");
        assert_eq!(of("[::ffff:198.51.100.9]:1"), "198.51.100.9");
    }

    #[test]
    fn the_rightmost_untrusted_address_is_the_client() {
        for (line, expected) in [
            ("203.0.113.7", Some("203.0.113.7")),
            ("1.1.1.1, 203.0.113.7", Some("203.0.113.7")),
            ("1.1.1.1, 203.0.113.7, 192.0.2.2", Some("203.0.113.7")),
            ("1.1.1.1, unknown, 203.0.113.7", Some("203.0.113.7")),
            ("1.1.1.1, unknown", None),
            ("1.1.1.1, ", None),
            ("192.0.2.9, 192.0.2.2", Some("192.0.2.9")),
        ] {
            let address =
                client(ForwardingMethod::XForwardedFor, PROXY, &[("x-forwarded-for", line)]);
            assert_eq!(address.as_deref(), expected, "{line}");
        }
        assert_eq!(
            client(ForwardingMethod::XForwardedFor, PROXY, &[]).as_deref(),
            Some("192.0.2.1")
        );
        let lines = [("x-forwarded-for", "1.1.1.1"), ("x-forwarded-for", "203.0.113.7")];
        assert_eq!(
            client(ForwardingMethod::XForwardedFor, PROXY, &lines).as_deref(),
            Some("203.0.113.7")
        );
    }

    #[test]
    fn only_the_configured_forwarding_method_is_used() {
        let headers = [
            ("x-forwarded-for", "203.0.113.7"),
            ("forwarded", "for=1.1.1.1"),
            ("cf-connecting-ip", "2.2.2.2"),
        ];
        assert_eq!(
            client(ForwardingMethod::XForwardedFor, PROXY, &headers).as_deref(),
            Some("203.0.113.7")
        );
        assert_eq!(
            client(ForwardingMethod::Forwarded, PROXY, &headers).as_deref(),
            Some("1.1.1.1")
        );
        assert_eq!(
            client(ForwardingMethod::CfConnectingIp, PROXY, &headers).as_deref(),
            Some("2.2.2.2")
        );
        assert_eq!(
            client(ForwardingMethod::ProxyProtocol, PROXY, &headers).as_deref(),
            Some("192.0.2.1")
        );
        let twice = [("cf-connecting-ip", "1.1.1.1"), ("cf-connecting-ip", "2.2.2.2")];
        assert_eq!(client(ForwardingMethod::CfConnectingIp, PROXY, &twice), None);
    }
}
