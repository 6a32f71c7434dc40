//! Parses and formats the specs of DNS sources.
//!
//! * `dns:udp://SERVER/NAME[/TYPE[/CLASS]]`, also with `tcp` or `tls`. SERVER is `HOST[:PORT]`.
//!   Over TLS, a server given by its IP address can be followed by the name in its certificate:
//!   `dns:tls://192.0.2.1#dns.example.net/…`
//! * `dns:https://HOST/PATH?name=NAME[&type=TYPE][&class=CLASS]`
//!
//! TYPE is `A`, `AAAA` or `TXT`. The default is `A` over IPv4 and `AAAA` over IPv6. CLASS is `IN`
//! (default) or `CH`.

use crate::server::SourceServer;
use crate::text::spec_excerpt;
use domain::base::iana::{Class, Rtype};
use dynflare_core::address::Family;
use dynflare_net::EndpointError;
use dynflare_net::connection::base_url::{BaseUrl, BaseUrlError, UrlScheme};
use dynflare_net::dns::EncodedName;
use std::str::FromStr;

/// The name, type and class to query.
#[derive(Clone, Debug)]
pub(super) struct WhoamiQuestion {
    pub(super) name: EncodedName,
    /// `None` stands for A over IPv4, and for AAAA over IPv6.
    record_type: Option<Rtype>,
    pub(super) class: Class,
}

/// The transport and the server.
#[derive(Clone, Debug)]
pub(super) enum WhoamiServer {
    /// UDP, TCP or TLS.
    Direct(SourceServer),
    /// HTTPS (RFC 8484), with the path and query of the URL.
    Https(BaseUrl, String),
}

/// Why a spec is not a valid DNS source.
#[derive(Debug, thiserror::Error)]
pub enum DnsSpecError {
    /// The transport is unknown.
    #[error(
        "dns: unknown transport; write dns:udp://SERVER/NAME, or use tcp, tls or https instead of \
         udp"
    )]
    Transport,
    /// The server is invalid.
    #[error("dns: {0}")]
    Server(#[from] EndpointError),
    /// A certificate name without TLS.
    #[error("dns: a certificate name after `#` requires tls://")]
    Certificate,
    /// The URL is invalid.
    #[error("dns: {0}")]
    Url(#[from] BaseUrlError),
    /// An `http://` URL.
    #[error("dns: use https:// instead of http://")]
    Http,
    /// The name is missing, or there are too many parts.
    #[error("dns: expected /NAME, /NAME/TYPE or /NAME/TYPE/CLASS after the server")]
    Parts,
    /// The parameter `name` is missing, or another one is unknown or repeated.
    #[error("dns: expected ?name=NAME after the path, optionally with &type=TYPE and &class=CLASS")]
    Parameters,
    /// The name is invalid.
    #[error("dns: invalid name `{0}`")]
    Name(String),
    /// The record type cannot contain an address.
    #[error("dns: the type must be A, AAAA or TXT")]
    Type,
    /// The class is neither IN nor CH.
    #[error("dns: the class must be IN or CH")]
    Class,
}

impl WhoamiQuestion {
    fn new(
        name: &str,
        record_type: Option<&str>,
        class: Option<&str>,
    ) -> Result<Self, DnsSpecError> {
        let invalid = || DnsSpecError::Name(spec_excerpt(name));
        let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '.' | '_');
        if name.is_empty() || !name.chars().all(is_allowed) {
            return Err(invalid());
        }
        let encoded_name = EncodedName::from_str(&name.to_ascii_lowercase()).ok();
        let encoded_name = encoded_name.filter(|name| !name.is_root()).ok_or_else(invalid)?;
        let record_type = match record_type.map(str::to_ascii_uppercase).as_deref() {
            None => None,
            Some("A") => Some(Rtype::A),
            Some("AAAA") => Some(Rtype::AAAA),
            Some("TXT") => Some(Rtype::TXT),
            Some(_) => return Err(DnsSpecError::Type),
        };
        let class = match class.map(str::to_ascii_uppercase).as_deref() {
            None | Some("IN") => Class::IN,
            Some("CH") => Class::CH,
            Some(_) => return Err(DnsSpecError::Class),
        };
        Ok(Self { name: encoded_name, record_type, class })
    }

    /// The record type to query over this family.
    pub(super) fn rtype(&self, family: Family) -> Rtype {
        self.record_type.unwrap_or(if family == Family::V4 { Rtype::A } else { Rtype::AAAA })
    }

    /// Whether records of the requested type can contain an address of this family.
    pub(super) fn is_for_family(&self, family: Family) -> bool {
        !matches!(
            (self.record_type, family),
            (Some(Rtype::A), Family::V6) | (Some(Rtype::AAAA), Family::V4)
        )
    }
}

impl WhoamiServer {
    /// Whether the server is authenticated.
    pub(super) fn is_authenticated(&self) -> bool {
        match self {
            Self::Direct(server) => server.is_authenticated(),
            Self::Https(base, _) => base.scheme() == UrlScheme::Https,
        }
    }

    /// The name of the server. If it is asked at an IP address, this is the name in its
    /// certificate.
    pub(super) fn server_name(&self) -> &str {
        match self {
            Self::Direct(server) => server.endpoint.certificate_name(),
            Self::Https(base, _) => base.host(),
        }
    }

    /// The host that the query is sent to.
    pub(super) fn server_host(&self) -> &str {
        match self {
            Self::Direct(server) => &server.endpoint.host,
            Self::Https(base, _) => base.host(),
        }
    }
}

/// The default ports of DNS (RFC 1035 §4.2) and of DNS over TLS (RFC 7858 §3.1).
const PORTS: [u16; 2] = [53, 853];

/// Parses what follows `dns:`.
pub(super) fn parse_spec(text: &str) -> Result<(WhoamiServer, WhoamiQuestion), DnsSpecError> {
    let (scheme, rest) = text.split_once("://").ok_or(DnsSpecError::Transport)?;
    let transport = match scheme {
        "https" => return over_https(text),
        "http" => return Err(DnsSpecError::Http),
        _ => scheme.parse().map_err(|_| DnsSpecError::Transport)?,
    };
    let (server, question) = rest.split_once('/').ok_or(DnsSpecError::Parts)?;
    let server = SourceServer::parse(transport, server, PORTS)?;
    let parts: Vec<&str> = question.split('/').collect();
    if question.is_empty() || parts.len() > 3 {
        return Err(DnsSpecError::Parts);
    }
    let query = WhoamiQuestion::new(parts[0], parts.get(1).copied(), parts.get(2).copied())?;
    if server.endpoint.certificate_name.is_some() && !server.is_authenticated() {
        return Err(DnsSpecError::Certificate);
    }
    Ok((WhoamiServer::Direct(server), query))
}

fn over_https(url: &str) -> Result<(WhoamiServer, WhoamiQuestion), DnsSpecError> {
    let (base, path) = BaseUrl::split(url)?;
    let (path, parameters) = path.split_once('?').ok_or(DnsSpecError::Parameters)?;
    let [mut name, mut record_type, mut class] = [None, None, None];
    for (key, value) in form_urlencoded::parse(parameters.as_bytes()) {
        let slot = match key.as_ref() {
            "name" => &mut name,
            "type" => &mut record_type,
            "class" => &mut class,
            _ => return Err(DnsSpecError::Parameters),
        };
        if slot.replace(value.into_owned()).is_some() {
            return Err(DnsSpecError::Parameters);
        }
    }
    let name = name.ok_or(DnsSpecError::Parameters)?;
    let query = WhoamiQuestion::new(&name, record_type.as_deref(), class.as_deref())?;
    Ok((WhoamiServer::Https(base, path.to_owned()), query))
}

/// The query in canonical spec syntax.
pub(super) fn format_spec(server: &WhoamiServer, query: &WhoamiQuestion) -> String {
    let WhoamiQuestion { name, record_type, class } = query;
    match server {
        WhoamiServer::Direct(server) => {
            let kind = match (record_type, *class) {
                (None, Class::IN) => String::new(),
                (Some(record_type), Class::IN) => format!("/{record_type}"),
                // The class is the third part, so the type must be written before it. `A` stands
                // for the default.
                (record_type, class) => format!("/{}/{class}", record_type.unwrap_or(Rtype::A)),
            };
            format!("dns:{}://{}/{name}{kind}", server.transport, server.spec())
        }
        WhoamiServer::Https(base, path) => {
            let record_type =
                record_type.map_or_else(String::new, |record_type| format!("&type={record_type}"));
            let class = if *class == Class::IN { String::new() } else { format!("&class={class}") };
            format!("dns:{base}{path}?name={name}{record_type}{class}")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn again(text: &str) -> String {
        parse_spec(text)
            .map_or_else(|error| error.to_string(), |(server, query)| format_spec(&server, &query))
    }

    #[test]
    fn formats_a_query_in_canonical_form() {
        for (text, expected) in [
            ("udp://192.0.2.53/myip.example.net", "dns:udp://192.0.2.53/myip.example.net"),
            ("udp://192.0.2.53:53/MyIP.Example.net./a", "dns:udp://192.0.2.53/myip.example.net/A"),
            ("tcp://[2001:db8::53]:5353/who/aaaa/in", "dns:tcp://[2001:db8::53]:5353/who/AAAA"),
            (
                "tls://192.0.2.53#dns.example.net/who/TXT",
                "dns:tls://192.0.2.53#dns.example.net/who/TXT",
            ),
            (
                "udp://ns.example.net/whoami.cloudflare/txt/ch",
                "dns:udp://ns.example.net/whoami.cloudflare/TXT/CH",
            ),
            (
                "https://dns.example.net/dns-query?class=CH&name=who&type=TXT",
                "dns:https://dns.example.net/dns-query?name=who&type=TXT&class=CH",
            ),
        ] {
            assert_eq!(again(text), expected);
            assert_eq!(again(expected.strip_prefix("dns:").expect("a kind")), expected);
        }
    }

    #[test]
    fn an_invalid_query_is_rejected_with_a_hint_at_the_correct_form() {
        const TRANSPORT: &str = "dns: unknown transport; write dns:udp://SERVER/NAME, or use tcp, \
                                 tls or https instead of udp";
        const PARTS: &str = "dns: expected /NAME, /NAME/TYPE or /NAME/TYPE/CLASS after the server";
        const PARAMETERS: &str =
            "dns: expected ?name=NAME after the path, optionally with &type=TYPE and &class=CLASS";
        for (text, expected) in [
            ("192.0.2.53/who", TRANSPORT),
            ("quic://192.0.2.53/who", TRANSPORT),
            ("http://192.0.2.53/?name=who", "dns: use https:// instead of http://"),
            ("udp://192.0.2.53", PARTS),
            ("udp://192.0.2.53/", PARTS),
            ("udp://192.0.2.53/who/A/IN/1", PARTS),
            ("udp://192.0.2.53/who/MX", "dns: the type must be A, AAAA or TXT"),
            ("udp://192.0.2.53/who/A/HS", "dns: the class must be IN or CH"),
            ("udp://192.0.2.53/a b", "dns: invalid name `a b`"),
            ("udp://192.0.2.53/a..b", "dns: invalid name `a..b`"),
            ("udp://192.0.2.53/.", "dns: invalid name `.`"),
            ("https://dns.example.net/dns-query", PARAMETERS),
            ("https://dns.example.net/dns-query?name=a&name=b", PARAMETERS),
            ("https://dns.example.net/dns-query?name=a&key=b", PARAMETERS),
            (
                "https://u:p@dns.example.net/?name=a",
                "dns: a URL must not contain a user name or password",
            ),
            (
                "udp://192.0.2.53#dns.example.net/who",
                "dns: a certificate name after `#` requires tls://",
            ),
            (
                "tls:///who",
                "dns: expected a server such as dns.example.net, 192.0.2.1:5353 or \
                 [2001:db8::1]:853",
            ),
        ] {
            assert_eq!(again(text), expected, "{text}");
        }
    }
}
