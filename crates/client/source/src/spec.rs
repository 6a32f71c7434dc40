//! Parses the specs of sources: the id of a built-in source, or a kind, a colon and its parameters.

use crate::dns::{DnsSpecError, WhoamiEngine};
use crate::http::{AnswerFormat, HttpEngine};
use crate::settings::SourceSettings;
use crate::stun::{StunEngine, StunSpecError};
use crate::table::{BuiltInSource, SOURCES, operator_of};
use crate::text::{spec_excerpt, split_spec};
use crate::tunnel::{TunnelSpecError, parse_tunnel_source};
use crate::{InterfaceSpecError, Source, router};
use dynflare_core::address::Family;
use dynflare_net::connection::base_url::{BaseUrl, BaseUrlError};
use dynflare_net::echo::echo_signature::{EchoVerifier, SigningKeyError};
use dynflare_net::text::suggest::nearest;
use percent_encoding::percent_decode_str;
use std::net::IpAddr;

/// Why a spec is invalid. The messages are shown to the user and never contain a URL, which may
/// include a password.
#[derive(Debug, thiserror::Error)]
pub enum SpecError {
    /// Neither a built-in source nor a known kind.
    #[error("unknown source `{word}`{}", suggestion(*nearest))]
    Unknown {
        /// The unknown id or kind.
        word: String,
        /// The most similar id or kind.
        nearest: Option<&'static str>,
    },
    /// A URL without its kind.
    #[error("a source cannot be a bare URL; write `url:` before it")]
    BareUrl,
    /// An address without `static:`.
    #[error("a source cannot be a bare address; write `static:{0}`")]
    BareAddress(IpAddr),
    /// `url:` with an invalid URL.
    #[error("{0}")]
    Url(#[from] BaseUrlError),
    /// `url:…#…` with a fragment that is not a JSON pointer.
    #[error("the part after `#` must be a JSON pointer, such as #/ip")]
    Pointer,
    /// `echo:` with a query, which is reserved for the nonce.
    #[error(
        "the URL of an echo source cannot have a query; set a shared secret with `key = \
         \"file:…\"` in `[sources.NAME]`"
    )]
    EchoQuery,
    /// `echo:…#…` with a fragment that is not a public key.
    #[error("the public key {0}")]
    PublicKey(SigningKeyError),
    /// An invalid tunnel.
    #[error("{0}")]
    Tunnel(#[from] TunnelSpecError),
    /// `static:` with something other than an address.
    #[error("`{0}` is not an address")]
    NotAnAddress(String),
    /// `static:` with two addresses of the same family.
    #[error("static accepts only one {0} address")]
    TwoAddresses(Family),
    /// `file:` with a relative path, which would depend on the working directory.
    #[error("file needs an absolute path, such as file:/run/address")]
    Path,
    /// `dns:` with an invalid query.
    #[error("{0}")]
    Dns(#[from] DnsSpecError),
    /// `stun:` with an invalid server.
    #[error("{0}")]
    Stun(#[from] StunSpecError),
    /// An invalid router source.
    #[error("{0}")]
    Router(router::RouterSpecError),
    /// `command:` without a program.
    #[error("command needs a program, such as command:/usr/local/bin/address")]
    Program,
    /// `interface` with invalid parameters.
    #[error(transparent)]
    Interface(InterfaceSpecError),
}

/// The trace path exists on every site behind Cloudflare. Cloudflare answers it, whatever the
/// domain.
const TRACE: &str = "/cdn-cgi/trace";

const KINDS: [&str; 10] = [
    "url:",
    "static:",
    "file:",
    "command:",
    "dns:",
    "stun:",
    "echo:",
    "tunnel:",
    "interface",
    "router",
];

fn suggestion(nearest: Option<&str>) -> String {
    match nearest {
        Some(nearest) => format!("; did you mean `{nearest}`?"),
        None => format!("; choose one from `dynflare sources`, or start with {}", KINDS.join(", ")),
    }
}

impl Source {
    /// Parses `ipify`, `url:https://…`, `dns:tls://…`, `stun:…`, `static:192.0.2.1,2001:db8::1`,
    /// `file:/path`, `command:program argument …` and the other forms of a spec.
    ///
    /// A built-in source that the user names has no group, so no group limit applies to it.
    pub fn parse_spec(text: &str) -> Result<Self, SpecError> {
        Self::parse_with(text, &SourceSettings::default())
    }

    /// Like [`Source::parse_spec`], with the other settings of the source.
    pub fn parse_with(text: &str, settings: &SourceSettings) -> Result<Self, SpecError> {
        let text = text.trim();
        if let Some(row) = BuiltInSource::find(text) {
            return Ok(Self { groups: &[], ..row.source() });
        }
        if let Some(rest) = text.strip_prefix("interface")
            && (rest.is_empty() || rest.starts_with([':', '?']))
        {
            return Self::interface(rest).map_err(SpecError::Interface);
        }
        if let Some(router) = router::parse_spec(text) {
            return router.map_err(SpecError::Router);
        }
        match text.split_once(':') {
            Some(("echo", rest)) => of_echo_server(rest, settings),
            Some(("tunnel", rest)) => Ok(parse_tunnel_source(rest, settings)?),
            Some(("url", url)) => of_url(url, settings),
            Some(("static", addresses)) => of_addresses(addresses),
            Some(("file", path)) if path.starts_with('/') => Ok(Self::file(path)),
            Some(("file", _)) => Err(SpecError::Path),
            Some(("command", line)) => {
                let argv: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
                Self::command(&argv).ok_or(SpecError::Program)
            }
            Some(("dns", question)) => of_question(question),
            Some(("stun", server)) => of_stun(server),
            Some(("http" | "https", _)) => Err(SpecError::BareUrl),
            _ => Err(unknown(text)),
        }
    }
}

fn unknown(text: &str) -> SpecError {
    if let Ok(address) = text.parse() {
        return SpecError::BareAddress(address);
    }
    let word = text.split_inclusive(':').next().unwrap_or_default();
    let nearest = nearest(word, SOURCES.iter().map(|row| row.id).chain(KINDS));
    SpecError::Unknown { word: spec_excerpt(word), nearest }
}

fn of_url(text: &str, settings: &SourceSettings) -> Result<Source, SpecError> {
    let (url, fragment) = split_spec(text, '#');
    let (base, path) = BaseUrl::split(url)?;
    let format = match (fragment, settings.line.clone(), settings.pattern.clone()) {
        (Some(fragment), ..) => {
            AnswerFormat::Json(pointer(fragment).ok_or(SpecError::Pointer)?.into())
        }
        (None, Some((before, after)), _) => AnswerFormat::Line(before, after),
        (None, None, Some(pattern)) => AnswerFormat::Match(pattern),
        (None, None, None) if path == TRACE => AnswerFormat::Trace,
        (None, None, None) => AnswerFormat::OwnText,
    };
    let (v4, v6) =
        (settings.ipv4.as_deref().unwrap_or(url), settings.ipv6.as_deref().unwrap_or(url));
    let mut http = HttpEngine::new(Some(v4), Some(v6), format)?;
    http.headers.clone_from(&settings.headers);
    http.proxy.clone_from(&settings.proxy);
    // The id omits the query, which may contain a key.
    let path = path.split('?').next().unwrap_or_default().trim_end_matches('/');
    let host_name = canonical_host(base.host());
    let operator =
        if path == TRACE { "cloudflare" } else { operator_of(&host_name).unwrap_or(&host_name) };
    Ok(Source::new(format!("{}{path}", base.authority()), http).with_operator(operator))
}

/// Normalizes a host, so that a trailing dot or another spelling of an IP address does not give a
/// second vote.
fn canonical_host(host: &str) -> String {
    let host = host.strip_suffix('.').unwrap_or(host);
    host.parse()
        .map_or_else(|_| host.to_owned(), |address: IpAddr| address.to_canonical().to_string())
}

/// Parses the part after `echo:`, a URL. The server's public key may follow as `#ed25519=DIGITS`.
fn of_echo_server(text: &str, settings: &SourceSettings) -> Result<Source, SpecError> {
    let (url, fragment) = split_spec(text, '#');
    if url.contains('?') {
        return Err(SpecError::EchoQuery);
    }
    let verifier = match fragment {
        Some(digits) => Some(EchoVerifier::from_public_key(digits).map_err(SpecError::PublicKey)?),
        None => settings.verifier.clone(),
    };
    let base = |other: &Option<String>| other.as_deref().unwrap_or(url).parse::<BaseUrl>();
    Ok(Source::echo(base(&settings.ipv4)?, base(&settings.ipv6)?, verifier))
}

fn of_question(text: &str) -> Result<Source, SpecError> {
    let dns = WhoamiEngine::new(Some(text), Some(text))?;
    let operator = operator_of_either(dns.names_and_hosts().next().unwrap_or_default());
    Ok(Source::new(dns.spec(), dns).with_operator(operator))
}

fn of_stun(text: &str) -> Result<Source, SpecError> {
    let stun = StunEngine::parse(text)?;
    let server = &stun.server.endpoint;
    let operator = operator_of_either((server.certificate_name(), &server.host));
    Ok(Source::new(stun.spec(), stun).with_operator(operator))
}

/// The operator of a server, by the name in its certificate or by its address. An unknown server is
/// its own operator.
fn operator_of_either((name, server_host): (&str, &str)) -> String {
    let name = canonical_host(name);
    let server_host = canonical_host(server_host);
    operator_of(&name).or_else(|| operator_of(&server_host)).unwrap_or(&name).to_owned()
}

/// Decodes a JSON pointer from a URL fragment (RFC 6901 §6).
fn pointer(fragment: &str) -> Option<String> {
    let is_escape = |after: &str| {
        after.len() >= 2 && after.bytes().take(2).all(|byte| byte.is_ascii_hexdigit())
    };
    if !fragment.split('%').skip(1).all(is_escape) {
        return None;
    }
    let pointer = percent_decode_str(fragment).decode_utf8().ok()?;
    let has_valid_escapes = pointer.split('~').skip(1).all(|after| after.starts_with(['0', '1']));
    (pointer.starts_with('/') && has_valid_escapes).then(|| pointer.into_owned())
}

fn of_addresses(text: &str) -> Result<Source, SpecError> {
    let (mut v4, mut v6) = (None, None);
    for word in text.split(',').map(str::trim) {
        let duplicate = match word.parse() {
            Ok(IpAddr::V4(address)) => v4.replace(address).map(|_| Family::V4),
            Ok(IpAddr::V6(address)) => v6.replace(address).map(|_| Family::V6),
            Err(_) => return Err(SpecError::NotAnAddress(spec_excerpt(word))),
        };
        if let Some(family) = duplicate {
            return Err(SpecError::TwoAddresses(family));
        }
    }
    Ok(Source::fixed(v4, v6))
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::quorum::VotingRight;

    fn parse(text: &str) -> Result<Source, SpecError> {
        Source::parse_spec(text)
    }

    fn says(text: &str) -> String {
        parse(text).expect_err("refused").to_string()
    }

    fn read(text: &str) -> (String, String) {
        let source = parse(text).expect("a source");
        (source.id, source.operator)
    }

    fn pair(id: &str, operator: &str) -> (String, String) {
        (id.to_owned(), operator.to_owned())
    }

    #[test]
    fn parses_every_kind_of_spec() {
        assert_eq!(read("ipify"), pair("ipify", "ipify"));
        assert_eq!(read("tnedi.me"), pair("tnedi.me", "ident.me"));
        assert_eq!(read("static:192.0.2.1, 2001:db8::1").0, "static:192.0.2.1,2001:db8::1");
        assert_eq!(read("file:/run/address").0, "file:/run/address");
        assert_eq!(read("command:curl -{family} https://example.com").0, "command:curl");
    }

    #[test]
    fn a_url_source_has_its_host_as_operator_and_no_query_in_its_id() {
        assert_eq!(read("url:https://ip.example.com/"), pair("ip.example.com", "ip.example.com"));
        assert_eq!(
            read("url:https://ip.example.com:8443/me?key=hidden#/data/ip"),
            pair("ip.example.com:8443/me", "ip.example.com")
        );
    }

    #[test]
    fn a_url_of_a_built_in_operator_shares_its_vote() {
        assert_eq!(read("url:https://api64.ipify.org?format=json#/ip").1, "ipify");
        assert_eq!(read("url:https://www.cloudflare.com/cdn-cgi/trace").1, "cloudflare");
        assert_eq!(read("url:https://icanhazip.com").1, "cloudflare");
        assert_eq!(read("url:https://www.example.com/cdn-cgi/trace").1, "cloudflare");
        assert_eq!(read("url:https://home.dedyn.io/ip").1, "home.dedyn.io");
    }

    #[test]
    fn another_spelling_of_a_host_gives_no_second_vote() {
        for (one, other) in [
            ("https://icanhazip.com", "https://ICANHAZIP.com."),
            ("https://icanhazip.com", "https://icanhazip.com.:8443/other"),
            ("https://ip.example.com/a", "http://ip.example.com./b"),
            ("https://1.1.1.1/ip", "https://1.1.1.1./ip"),
            ("https://[2606:4700:4700::1111]/ip", "https://[2606:4700:4700:0:0::1111]/ip"),
            ("https://[2001:db8::1]/", "https://[2001:DB8:0:0::1]:8443/"),
            ("https://192.0.2.1/", "https://[::ffff:192.0.2.1]/"),
        ] {
            let operator = |url: &str| read(&format!("url:{url}")).1;
            assert_eq!(operator(one), operator(other), "{one} and {other}");
        }
        for host in
            ["127.1", "2130706433", "0x7f.0.0.1", "0x7f000001", "192.0.2.01", "ip.example.7"]
        {
            assert_eq!(
                says(&format!("url:https://{host}/")),
                "expected a URL such as https://api.example.com/v1",
                "{host}: a legacy form of an IPv4 address that some resolvers accept"
            );
        }
    }

    #[test]
    fn dns_and_stun_sources_vote_only_over_tls_and_https() {
        for (text, operator, vote) in [
            ("dns:udp://192.0.2.53/who.example.net", "192.0.2.53", VotingRight::Witness),
            ("dns:tcp://ns.example.net/who.example.net", "ns.example.net", VotingRight::Witness),
            (
                "dns:tls://192.0.2.53#dns.example.net/who.example.net",
                "dns.example.net",
                VotingRight::Full,
            ),
            (
                "dns:https://dns.example.net/dns-query?name=who.example.net",
                "dns.example.net",
                VotingRight::Full,
            ),
            ("stun:192.0.2.3", "192.0.2.3", VotingRight::Witness),
            ("stun:tcp://stun.example.net:3479", "stun.example.net", VotingRight::Witness),
            ("stun:tls://stun.example.net", "stun.example.net", VotingRight::Full),
        ] {
            let source = parse(text).expect(text);
            assert_eq!(
                (source.id.as_str(), source.operator.as_str(), source.vote),
                (text, operator, vote)
            );
        }
        assert_eq!(
            says("stun:"),
            "stun: expected a server such as dns.example.net, 192.0.2.1:5353 or [2001:db8::1]:853"
        );
        assert_eq!(
            says("stun:quic://a"),
            "stun: unknown transport; write stun:HOST, stun:tcp://HOST or stun:tls://HOST"
        );
    }

    #[test]
    fn a_name_server_of_a_built_in_operator_shares_its_vote() {
        assert_eq!(read("dns:tls://1.1.1.1/whoami.cloudflare/TXT/CH").1, "cloudflare");
        assert_eq!(read("dns:tls://1.1.1.1#example.net/whoami.cloudflare/TXT/CH").1, "cloudflare");
        assert_eq!(read("dns:https://one.one.one.one/dns-query?name=a").1, "cloudflare");
        assert_eq!(read("stun:tls://stun.cloudflare.com").1, "cloudflare");
    }

    #[test]
    fn a_built_in_source_that_is_named_has_no_groups() {
        assert_eq!(Source::parse_spec("cloudflare").expect("a source").groups, []);
    }

    #[test]
    fn suggests_the_nearest_source_for_a_typo() {
        assert_eq!(says("ipfy"), "unknown source `ipfy`; did you mean `ipify`?");
        assert_eq!(says("Cloudflare"), "unknown source `Cloudflare`; did you mean `cloudflare`?");
        assert_eq!(says("ur:https://example.com"), "unknown source `ur:`; did you mean `url:`?");
        assert_eq!(
            says("whatever"),
            "unknown source `whatever`; choose one from `dynflare sources`, or start with \
             url:, static:, file:, command:, dns:, stun:, echo:, tunnel:, interface, router"
        );
    }

    #[test]
    fn an_invalid_spec_is_rejected_with_a_hint_at_the_correct_form() {
        for (text, expected) in [
            ("https://ip.example.com", "a source cannot be a bare URL; write `url:` before it"),
            ("192.0.2.1", "a source cannot be a bare address; write `static:192.0.2.1`"),
            ("2001:db8::1", "a source cannot be a bare address; write `static:2001:db8::1`"),
            ("url:ftp://ip.example.com", "expected a URL that starts with https:// or http://"),
            ("url:https://u:p@ip.example.com", "a URL must not contain a user name or password"),
            (
                "url:https://ip.example.com#ip",
                "the part after `#` must be a JSON pointer, such as #/ip",
            ),
            (
                "url:https://ip.example.com#/a~2",
                "the part after `#` must be a JSON pointer, such as #/ip",
            ),
            ("static:", "`` is not an address"),
            ("static:192.0.2.1,down", "`down` is not an address"),
            ("static:192.0.2.1,192.0.2.2", "static accepts only one IPv4 address"),
            ("file:address", "file needs an absolute path, such as file:/run/address"),
            ("command:  ", "command needs a program, such as command:/usr/local/bin/address"),
        ] {
            assert_eq!(says(text), expected, "{text}");
        }
    }

    #[test]
    fn a_pointer_in_a_fragment_is_percent_decoded_once() {
        assert_eq!(pointer("/a%20b/c~1d").as_deref(), Some("/a b/c~1d"));
        assert_eq!(pointer("/%2525").as_deref(), Some("/%25"));
        assert_eq!(pointer(""), None);
        assert_eq!(pointer("/%4"), None);
    }
}
