//! Network errors, with their messages, hints and fault classes.

pub(crate) mod local_names;

use crate::error::local_names::{is_default_device_name, is_local_name};
use crate::system::resolv_conf;
use crate::system::resolv_conf::search_domain_hint;
use crate::text::quantity::format_size;
use crate::time::http_date;
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::address::is_local_address;
use dynflare_core::fault::{Fault, FaultClass};
use std::io;
use std::net::IpAddr;
use std::time::Duration;

mod proxy;

pub use proxy::ProxyError;

/// The end of the hint if a name cannot be resolved. Their addresses follow.
pub const OWN_NAME_SERVERS: &str = "the name servers in /etc/resolv.conf";

/// Its beginning if they have not answered.
const CHECK_CONNECTION: &str = "check the Internet connection, and ";

/// The reason of a lookup that no name server has answered.
pub(crate) const NO_ANSWER: &str = "temporary failure";

/// Why a request failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NetError {
    /// A configured CA file cannot be read or contains no certificate.
    #[error("cannot use the CA file {path}: {reason}")]
    CaFile {
        /// The configured path.
        path: String,
        /// The reason.
        reason: String,
    },
    /// The name could not be resolved.
    #[error("cannot resolve {name}: {reason}")]
    Resolve {
        /// The name.
        name: String,
        /// The resolver's message.
        reason: String,
    },
    /// The name has no address of the forced family.
    #[error("{name} has no {} address", family.map_or("usable", Family::as_str))]
    NoAddress {
        /// The name.
        name: String,
        /// The forced family.
        family: Option<Family>,
    },
    /// The machine has no route to the server, or no address of the family. See
    /// [`NetError::unroutable_family`].
    #[error("no {}route to {to}", family.map_or(String::new(), |family| format!("{family} ")))]
    NoRoute {
        /// Host and port.
        to: String,
        /// The forced family.
        family: Option<Family>,
    },
    /// The socket could not be bound to the configured interface or address. Nothing was sent over
    /// another one.
    #[error("cannot connect through {binding}: {reason}")]
    BindingFailed {
        /// The socket binding.
        binding: String,
        /// The system's message.
        reason: String,
        /// A suggestion for the user.
        hint: Option<&'static str>,
    },
    /// The port is closed, or a firewall rejected the connection.
    #[error("{to} refused the connection")]
    Refused {
        /// Host and port.
        to: String,
    },
    /// Any other connection error.
    #[error("cannot connect to {to}: {reason}")]
    Connect {
        /// Host and port.
        to: String,
        /// The system's message.
        reason: String,
    },
    /// The certificate of the server is invalid.
    #[error("the certificate of {name} {reason}")]
    Certificate {
        /// The expected name.
        name: String,
        /// The reason.
        reason: ServerCertificateError,
    },
    /// Any other error during the TLS handshake.
    #[error("cannot set up TLS with {to}: {reason}")]
    Tls {
        /// Host and port.
        to: String,
        /// The message of the TLS library.
        reason: String,
    },
    /// The time limit of the request was exceeded.
    #[error("{to} {phase} within {} s", after.as_secs_f64())]
    TimedOut {
        /// Host and port.
        to: String,
        /// The phase at that time.
        phase: RequestPhase,
        /// The time limit.
        after: Duration,
    },
    /// The response body exceeds the caller's limit.
    #[error("the answer from {to} is larger than {}", format_size(*limit as u64))]
    TooLarge {
        /// Host and port.
        to: String,
        /// The limit in bytes.
        limit: usize,
    },
    /// The connection closed after the request may have been sent, and before the response was
    /// complete.
    #[error("{to} closed the connection before the answer was complete")]
    ConnectionClosed {
        /// Host and port.
        to: String,
    },
    /// The proxy did not connect to the server.
    #[error("the proxy {proxy} {reason}")]
    Proxy {
        /// The proxy, without its password.
        proxy: String,
        /// The reason.
        reason: ProxyError,
    },
    /// The server could not be reached directly, and the configuration specifies a proxy, which is
    /// not used here.
    #[error("{error}")]
    ProxyNotUsed {
        /// The error.
        error: Box<Self>,
        /// The setting or environment variable with the proxy.
        proxy: &'static str,
    },
    /// The request is not valid HTTP.
    #[error("invalid request to {to}: {reason}")]
    InvalidRequest {
        /// Host and port.
        to: String,
        /// The reason.
        reason: String,
    },
    /// The response is not valid HTTP.
    #[error("invalid HTTP response from {to}: {reason}")]
    Protocol {
        /// Host and port.
        to: String,
        /// The message of the HTTP library.
        reason: String,
    },
}

/// Why a certificate is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ServerCertificateError {
    /// The issuer is not trusted.
    #[error("was issued by an authority that this machine does not trust")]
    UnknownIssuer,
    /// The certificate is for other names.
    #[error(
        "is for {}",
        if presented.is_empty() { "another hostname".to_owned() } else { presented.join(", ") }
    )]
    WrongName {
        /// The names in the certificate, at most four.
        presented: Vec<String>,
    },
    /// The certificate has expired.
    #[error(
        "expired on {}; this machine's clock says {}",
        http_date::format_utc_minutes(*end),
        http_date::format_utc_minutes(*now)
    )]
    Expired {
        /// The end of its validity.
        end: Timestamp,
        /// This machine's time.
        now: Timestamp,
    },
    /// The certificate is not valid yet. In most cases, this machine's clock is wrong.
    #[error(
        "is not valid before {}; this machine's clock says {}",
        http_date::format_utc_minutes(*begin),
        http_date::format_utc_minutes(*now)
    )]
    NotYetValid {
        /// The start of its validity.
        begin: Timestamp,
        /// This machine's time.
        now: Timestamp,
    },
    /// Any other reason, with the message of the TLS library.
    #[error("is invalid: {0}")]
    Other(String),
}

/// The phase of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RequestPhase {
    /// Resolving the name.
    #[error("could not be resolved")]
    Resolve,
    /// Connecting over TCP.
    #[error("could not be reached")]
    Connect,
    /// The TLS handshake, without the post-quantum key exchange.
    #[error("did not finish the TLS handshake")]
    TlsHandshake,
    /// The TLS handshake with the post-quantum key exchange, which some networks drop because of
    /// its size.
    #[error("did not finish the TLS handshake")]
    PostQuantumHandshake,
    /// The request may have been sent.
    #[error("did not answer")]
    Exchange,
}

/// The effect of a request on the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestEffect {
    /// It changes nothing and can be repeated.
    Read,
    /// It changes something. If it may have been sent, the change may have been made.
    Write,
}

impl RequestEffect {
    /// The class of the fault if the response is not understood. A write may have been applied
    /// nevertheless.
    pub fn unclear_class(self) -> FaultClass {
        match self {
            Self::Read => FaultClass::Unexpected,
            Self::Write => FaultClass::Unconfirmed,
        }
    }
}

impl NetError {
    /// Whether the server may have received the request.
    pub fn may_have_been_sent(&self) -> bool {
        match self {
            Self::ProxyNotUsed { error, .. } => error.may_have_been_sent(),
            Self::TimedOut { phase, .. } => *phase == RequestPhase::Exchange,
            Self::TooLarge { .. } | Self::ConnectionClosed { .. } | Self::Protocol { .. } => true,
            Self::CaFile { .. }
            | Self::Resolve { .. }
            | Self::NoAddress { .. }
            | Self::NoRoute { .. }
            | Self::BindingFailed { .. }
            | Self::Refused { .. }
            | Self::Connect { .. }
            | Self::Certificate { .. }
            | Self::Tls { .. }
            | Self::Proxy { .. }
            | Self::InvalidRequest { .. } => false,
        }
    }

    /// The forced address family, if this machine has no route for it.
    pub fn unroutable_family(&self) -> Option<Family> {
        match self {
            Self::NoRoute { family, .. } => *family,
            Self::ProxyNotUsed { error, .. } => error.unroutable_family(),
            _ => None,
        }
    }

    /// Converts the error to a fault. A write request that may have been sent becomes
    /// [`FaultClass::Unconfirmed`].
    pub fn into_fault(self, effect: RequestEffect) -> Fault {
        if let Self::ProxyNotUsed { error, proxy } = self {
            let hint = "allow this machine to connect to the Internet directly";
            return error
                .into_fault(effect)
                .with_hint(format!("{hint}: the proxy in {proxy} is not used"));
        }
        let class = if effect == RequestEffect::Write && self.may_have_been_sent() {
            FaultClass::Unconfirmed
        } else {
            self.class()
        };
        let fault = Fault::new(class, self.to_string());
        let hint = match &self {
            Self::Resolve { reason, .. } if reason != NO_ANSWER => Some(format!(
                "check the spelling of the server, and {OWN_NAME_SERVERS}{}",
                name_server_list()
            )),
            Self::Resolve { .. } | Self::TimedOut { phase: RequestPhase::Resolve, .. } => {
                Some(format!("{CHECK_CONNECTION}{OWN_NAME_SERVERS}{}", name_server_list()))
            }
            _ if self.may_be_wrong_server() => match (search_domain_hint(), self.hint()) {
                (Some(first), Some(usual)) => Some(format!("{first}; otherwise, {usual}")),
                (first, usual) => first.or(usual.map(str::to_owned)),
            },
            _ => self.hint().map(str::to_owned),
        };
        Fault { hint, ..fault }
    }

    /// Whether the handshake has failed as it would if a public hostname led to another server.
    /// That server has a certificate for other names, or a self-signed one, or refuses the name.
    fn may_be_wrong_server(&self) -> bool {
        use ServerCertificateError::{UnknownIssuer, WrongName};
        let (Self::Certificate { name, reason: UnknownIssuer | WrongName { .. } }
        | Self::Tls { to: name, .. }) = self
        else {
            return false;
        };
        name.parse::<IpAddr>().is_err() && !is_own_server(name)
    }

    fn class(&self) -> FaultClass {
        match self {
            Self::ProxyNotUsed { error, .. } => error.class(),
            Self::CaFile { .. } | Self::InvalidRequest { .. } => FaultClass::Invalid,
            Self::Resolve { .. }
            | Self::NoAddress { .. }
            | Self::NoRoute { .. }
            | Self::BindingFailed { .. }
            | Self::Refused { .. }
            | Self::Connect { .. }
            | Self::Certificate { .. }
            | Self::Tls { .. }
            | Self::TimedOut { .. }
            | Self::Proxy { .. }
            | Self::ConnectionClosed { .. } => FaultClass::Unavailable,
            Self::TooLarge { .. } | Self::Protocol { .. } => FaultClass::Unexpected,
        }
    }

    fn hint(&self) -> Option<&'static str> {
        match self {
            Self::CaFile { .. } => {
                Some("correct `ca_file` or SSL_CERT_FILE: a PEM file with at least one certificate")
            }
            Self::BindingFailed { hint, .. } => *hint,
            Self::Certificate { name, reason } => match reason {
                // On Windows, SSL_CERT_FILE would replace all other certificates.
                ServerCertificateError::UnknownIssuer if cfg!(windows) => Some(
                    "for your own server or authority, add its certificate with `ca_file`; for a \
                     public service, upgrade Dynflare, and check that SSL_CERT_FILE and \
                     SSL_CERT_DIR are not set; otherwise the TLS connection may be intercepted",
                ),
                ServerCertificateError::UnknownIssuer if is_own_server(name) => Some(
                    "set `ca_file` or SSL_CERT_FILE to a copy of the server's certificate if it \
                     is self-signed, or else to the certificate of the authority that issued it",
                ),
                ServerCertificateError::UnknownIssuer => Some(
                    "update the package `ca-certificates`, or the image of a container; for your \
                     own authority, add its certificate with `ca_file` or SSL_CERT_FILE; \
                     otherwise the TLS connection may be intercepted",
                ),
                ServerCertificateError::WrongName { .. } if name.parse::<IpAddr>().is_ok() => Some(
                    "use a name from the certificate instead of the address; if this machine \
                     cannot resolve that name, add it to the hosts file",
                ),
                ServerCertificateError::WrongName { .. } => {
                    Some("check the URL, and that its hostname leads to the right server")
                }
                ServerCertificateError::Expired { .. }
                | ServerCertificateError::NotYetValid { .. } => {
                    Some("check this machine's clock and its time synchronisation")
                }
                ServerCertificateError::Other(_) => None,
            },
            Self::TimedOut { phase: RequestPhase::PostQuantumHandshake, .. } => Some(
                "look for a proxy or a firewall in your network; if there is none, set \
                 `post_quantum = false` (DYNFLARE_POST_QUANTUM=false)",
            ),
            Self::TimedOut { phase: RequestPhase::TlsHandshake, .. }
            | Self::Tls { .. }
            | Self::Connect { .. } => Some("look for a proxy or a firewall in your network"),
            Self::Proxy { reason, .. } => Some(reason.hint()),
            _ => None,
        }
    }
}

/// Whether a server has a private address or name, for which no public authority issues
/// certificates.
fn is_own_server(host: &str) -> bool {
    match host.parse() {
        Ok(address) => is_local_address(address),
        Err(_) => is_local_name(host) || is_default_device_name(host),
    }
}

/// The addresses of this machine's name servers after a colon. Empty if they are unknown.
pub fn name_server_list() -> String {
    let servers = resolv_conf::name_servers();
    if servers.is_empty() { String::new() } else { format!(": {}", servers.join(", ")) }
}

/// Whether no name server has said if the server's name exists. A [`Fault`] has no field for this,
/// so its hint tells.
pub fn is_unanswered_lookup(fault: &Fault) -> bool {
    let hint = fault.hint.as_deref().and_then(|hint| hint.strip_prefix(CHECK_CONNECTION));
    hint.is_some_and(|rest| rest.starts_with(OWN_NAME_SERVERS))
}

/// A server as messages and URLs name it: `example.org:443`, or `[2001:db8::1]:443`.
pub(super) fn host_and_port(host: &str, port: u16) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

/// The system's error message, without the error number and the capital letter.
pub fn os_error_text(error: &io::Error) -> String {
    plain_os_error_text(error) + crate::system::process_limits::sandbox_remark(error)
}

/// The same for a path that the sandbox always allows, so that it cannot be the cause.
pub fn plain_os_error_text(error: &io::Error) -> String {
    let text = error.to_string();
    let mut characters = text.split(" (os error").next().unwrap_or(&text).chars();
    let first = characters.next().into_iter().flat_map(char::to_lowercase);
    first.chain(characters).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn to() -> String {
        "api.example.com:443".to_owned()
    }

    #[test]
    fn only_a_write_that_may_have_been_sent_is_unconfirmed() {
        let timed_out =
            |phase| NetError::TimedOut { to: to(), phase, after: Duration::from_secs(10) };
        for (error, read, write) in [
            (NetError::Refused { to: to() }, FaultClass::Unavailable, FaultClass::Unavailable),
            (timed_out(RequestPhase::Connect), FaultClass::Unavailable, FaultClass::Unavailable),
            (
                timed_out(RequestPhase::TlsHandshake),
                FaultClass::Unavailable,
                FaultClass::Unavailable,
            ),
            (timed_out(RequestPhase::Exchange), FaultClass::Unavailable, FaultClass::Unconfirmed),
            (
                NetError::ConnectionClosed { to: to() },
                FaultClass::Unavailable,
                FaultClass::Unconfirmed,
            ),
            (
                NetError::TooLarge { to: to(), limit: 1 },
                FaultClass::Unexpected,
                FaultClass::Unconfirmed,
            ),
        ] {
            assert_eq!(error.clone().into_fault(RequestEffect::Read).class, read, "{error}");
            assert_eq!(error.clone().into_fault(RequestEffect::Write).class, write, "{error}");
        }
    }

    #[test]
    fn messages_contain_the_server_and_the_reason() {
        let timed_out =
            |phase| NetError::TimedOut { to: to(), phase, after: Duration::from_millis(2500) };
        let no_route = |family| NetError::NoRoute { to: to(), family };
        for (error, expected) in [
            (
                timed_out(RequestPhase::Connect),
                "api.example.com:443 could not be reached within 2.5 s",
            ),
            (
                timed_out(RequestPhase::TlsHandshake),
                "api.example.com:443 did not finish the TLS handshake within 2.5 s",
            ),
            (timed_out(RequestPhase::Exchange), "api.example.com:443 did not answer within 2.5 s"),
            (no_route(None), "no route to api.example.com:443"),
            (no_route(Some(Family::V6)), "no IPv6 route to api.example.com:443"),
            (
                NetError::NoAddress { name: "api.example.com".into(), family: Some(Family::V6) },
                "api.example.com has no IPv6 address",
            ),
        ] {
            assert_eq!(error.to_string(), expected);
        }
    }

    #[test]
    fn the_first_advice_for_an_unknown_issuer_depends_on_where_the_server_is() {
        let hint = |name: &str| {
            let reason = ServerCertificateError::UnknownIssuer;
            NetError::Certificate { name: name.to_owned(), reason }.hint().expect("a hint")
        };

        for name in ["192.168.1.2", "fd00::2", "nas", "nas.lan", "pi.hole", "router.localdomain"] {
            assert!(hint(name).starts_with("set `ca_file`"), "{name}");
        }
        for name in ["203.0.113.7", "api.example.com"] {
            assert!(hint(name).starts_with("update the package `ca-certificates`"), "{name}");
        }
    }

    #[test]
    fn a_wrong_clock_is_reported_and_the_request_is_retried() {
        let error = NetError::Certificate {
            name: "api.example.com".to_owned(),
            reason: ServerCertificateError::NotYetValid {
                begin: Timestamp::from_secs(1_767_225_600),
                now: Timestamp::from_secs(60),
            },
        };
        assert_eq!(
            error.to_string(),
            "the certificate of api.example.com is not valid before 2026-01-01 00:00 UTC; \
             this machine's clock says 1970-01-01 00:01 UTC"
        );
        let fault = error.into_fault(RequestEffect::Write);
        assert!(fault.class.policy().is_temporary());
        assert_eq!(
            fault.hint.as_deref(),
            Some("check this machine's clock and its time synchronisation")
        );
    }
}
