//! Settings of a user-defined source besides its `spec`: the keys of its table `[sources.NAME]`,
//! parsed.
//!
//! [`KEYS`] lists which keys each kind of source accepts.

use crate::pattern::LinePattern;
use dynflare_net::BaseUrl;
use dynflare_net::connection::proxy::Proxy;
use dynflare_net::echo::echo_signature::EchoVerifier;
use dynflare_net::http::header::{HeaderName, HeaderValue};
use dynflare_net::http_server::client_address::ForwardingMethod;
use std::num::NonZeroUsize;

/// All settings that a spec can be combined with.
#[derive(Clone, Debug, Default)]
pub struct SourceSettings {
    /// `echo:`, `url:`: a different URL for IPv4.
    pub ipv4: Option<String>,
    /// `url:`: request headers. Their values are marked as sensitive.
    pub headers: Vec<(HeaderName, HeaderValue)>,
    /// `url:`: the text before and after the address in its line, from a line with the placeholder
    /// `{ip}`.
    pub line: Option<(String, String)>,
    /// `url:`: a pattern for the line that contains the address.
    pub pattern: Option<LinePattern>,
    /// `url:`: the proxy for the requests.
    pub proxy: Option<Proxy>,
    /// `echo:`, `url:`: a different URL for IPv6.
    pub ipv6: Option<String>,
    /// `echo:`: the key that verifies the answers.
    pub verifier: Option<EchoVerifier>,
    /// `tunnel:`: the URL of the ngrok agent.
    pub agent: Option<BaseUrl>,
    /// `tunnel:`: how the edge server forwards the client's address.
    pub client: Option<ForwardingMethod>,
    /// `tunnel:`: the command that opens a tunnel whose URL is known.
    pub command: Option<String>,
    /// `tunnel:`: how many of the last hops belong to the tunnel.
    pub hops: Option<NonZeroUsize>,
    /// `tunnel:`: the local port that the tunnel forwards to.
    pub port: Option<u16>,
    /// `tunnel:`: text that the URL printed by the command must contain.
    pub url_contains: Option<String>,
}

/// The keys besides `spec`, `operator` and `trust`, and the kinds of source that accept them.
/// Sorted.
pub const KEYS: &[(&str, &[&str])] = &[
    ("agent", &["tunnel"]),
    ("client", &["tunnel"]),
    ("command", &["tunnel"]),
    ("headers", &["url"]),
    ("hops", &["tunnel"]),
    ("ipv4", &["echo", "url"]),
    ("ipv6", &["echo", "url"]),
    ("key", &["echo"]),
    ("line", &["url"]),
    ("match", &["url"]),
    ("port", &["tunnel"]),
    ("proxy", &["url"]),
    ("public_key", &["echo"]),
    ("url_contains", &["tunnel"]),
];
