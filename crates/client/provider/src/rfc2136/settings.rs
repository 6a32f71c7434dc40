//! Settings of an RFC 2136 account and their text format: server, key and transport.

use crate::info::AccountField;
use domain::base::name::Name;
use domain::tsig;
use dynflare_core::name::DomainName;
use dynflare_net::Endpoint;
use dynflare_net::secret::Secret;
use dynflare_net::text::encoding::from_base64;
use dynflare_net::text::encoding::is_decimal;
use dynflare_record_data::TsigAlgorithm;
use std::net::{IpAddr, SocketAddr};
use std::str::FromStr;
use std::sync::Arc;

/// The environment variables for an account, each with a description.
pub(super) const VARIABLES: &[(&str, &str)] = &[
    ("RFC2136_SERVER", "the zone's primary server: hostname or IP address, with an optional port"),
    ("RFC2136_KEY", "the TSIG key: the output of tsig-keygen, or [ALGORITHM:]NAME:SECRET"),
];

/// The fields that interactive setup asks for.
pub(super) const SETUP_FIELDS: &[AccountField] = &[
    AccountField::plain(
        "server",
        "the zone's primary server: hostname or IP address, with an optional port",
    ),
    AccountField::key_file(
        "key",
        "the TSIG key: the output of tsig-keygen, or ALGORITHM:NAME:SECRET; not needed if the \
         server allows updates from this machine's address",
    )
    .optional(),
];

/// Example settings of an account, as lines of its TOML table.
pub const EXAMPLE: &str = "server = \"ns1.example.org\"\nkey = \"file:/etc/dynflare/tsig-key\"\n";

/// A primary server and the key for updates.
#[derive(Clone, Debug)]
pub struct Rfc2136Settings {
    /// Name or address, with an optional port: `ns1.example.org`, `192.0.2.53:5353`,
    /// `2001:db8::53`, `[2001:db8::53]:5353`. With TLS, `#NAME` can follow, the name in the
    /// certificate.
    pub server: String,
    /// The key for signatures. Without a key, the server must accept updates from this machine's
    /// address.
    pub key: Option<TsigKey>,
    /// The transport protocol for messages.
    pub transport: Rfc2136Transport,
}

/// A shared TSIG key (RFC 8945).
#[derive(Clone, Debug)]
pub struct TsigKey {
    /// The name of the key on the server.
    pub name: String,
    /// Its algorithm.
    pub algorithm: TsigAlgorithm,
    /// The secret in base64.
    pub secret: Secret,
}

/// The transport protocol for messages.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, strum::EnumString)]
#[strum(
    ascii_case_insensitive,
    parse_err_ty = Rfc2136SettingsError,
    parse_err_fn = unknown_transport
)]
pub enum Rfc2136Transport {
    /// UDP first. TCP for large or truncated messages, and if there is no response over UDP.
    #[default]
    Auto,
    /// UDP only.
    Udp,
    /// TCP only.
    Tcp,
    /// TLS, with a certificate for the server's name (RFC 7858).
    Tls,
}

impl Rfc2136Transport {
    /// The port of servers for which none is set.
    pub fn default_port(self) -> u16 {
        if self == Self::Tls { 853 } else { 53 }
    }
}

/// An invalid setting.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum Rfc2136SettingsError {
    /// The server is neither a name nor an address, or its port is invalid.
    #[error("{0:?} is not a server: expected NAME, ADDRESS, NAME:PORT, IPV4:PORT or [IPV6]:PORT")]
    Server(String),
    /// The key's name is not a valid domain name.
    #[error("{0:?} is not a key name: expected a name such as dynflare or key.example.org")]
    KeyName(String),
    /// The secret is not valid base64. The message does not contain it.
    #[error(
        "the key's secret is not base64: copy the value between the quotes of `secret` in the \
         server's key"
    )]
    Secret,
    /// The transport is not `auto`, `udp`, `tcp` or `tls`.
    #[error("{0:?} is not a transport: use auto, udp, tcp or tls")]
    Transport(String),
}

fn unknown_transport(text: &str) -> Rfc2136SettingsError {
    Rfc2136SettingsError::Transport(text.to_owned())
}

impl TsigKey {
    /// The decoded secret.
    pub fn octets(&self) -> Result<Vec<u8>, Rfc2136SettingsError> {
        let octets: Vec<u8> =
            from_base64(self.secret.expose()).ok_or(Rfc2136SettingsError::Secret)?;
        if octets.is_empty() { Err(Rfc2136SettingsError::Secret) } else { Ok(octets) }
    }

    /// The key for signing messages. It is shared, so that memory contains the secret only once.
    pub fn signer(&self) -> Result<Arc<tsig::Key>, Rfc2136SettingsError> {
        let name = Name::from_str(&self.name)
            .map_err(|_| Rfc2136SettingsError::KeyName(self.name.clone()))?;
        let secret = self.octets()?;
        let algorithm = match self.algorithm {
            TsigAlgorithm::Sha256 => tsig::Algorithm::Sha256,
            TsigAlgorithm::Sha384 => tsig::Algorithm::Sha384,
            TsigAlgorithm::Sha512 => tsig::Algorithm::Sha512,
            TsigAlgorithm::Sha1 => tsig::Algorithm::Sha1,
        };
        let key = tsig::Key::new(algorithm, &secret, name, None, None);
        Ok(Arc::new(key.expect("no signature length is set that could be invalid")))
    }
}

/// The address of a server.
#[derive(Debug, PartialEq, Eq, derive_more::Deref)]
pub struct Rfc2136Server(pub Endpoint);

impl Rfc2136Settings {
    /// The server's address for DNS queries without TLS. `None` if the setting contains a name, or
    /// the port for TLS.
    pub fn address(&self) -> Option<SocketAddr> {
        if self.transport == Rfc2136Transport::Tls {
            return None;
        }
        let Rfc2136Server(Endpoint { host, port, .. }) = self.server.parse().ok()?;
        Some(SocketAddr::new(host.parse().ok()?, port))
    }
}

impl FromStr for Rfc2136Server {
    type Err = Rfc2136SettingsError;

    fn from_str(text: &str) -> Result<Self, Rfc2136SettingsError> {
        Self::parse(text, Rfc2136Transport::default().default_port())
    }
}

impl Rfc2136Server {
    /// Parses a server, which has this port unless it names another one.
    pub fn parse(text: &str, default_port: u16) -> Result<Self, Rfc2136SettingsError> {
        let text = text.trim();
        let invalid = || Rfc2136SettingsError::Server(text.to_owned());
        let (text, certificate_name) = match text.split_once('#') {
            Some((text, name)) => {
                let name = DomainName::parse(name).map_err(|_| invalid())?;
                (text, Some(name.to_string()))
            }
            None => (text, None),
        };

        let (host, port) = parse_host_and_port(text, default_port).ok_or_else(invalid)?;
        Ok(Self(Endpoint { host, port, certificate_name }))
    }
}

fn parse_host_and_port(text: &str, default_port: u16) -> Option<(String, u16)> {
    if let Ok(address) = text.parse::<SocketAddr>() {
        return Some((address.ip().to_string(), address.port()));
    }

    let without_brackets =
        text.strip_prefix('[').and_then(|text| text.strip_suffix(']')).unwrap_or(text);
    if let Ok(address) = without_brackets.parse::<IpAddr>() {
        return Some((address.to_string(), default_port));
    }

    let (host, port) = match text.split_once(':') {
        Some((host, port)) => (host, port.parse().ok()?),
        None => (text, default_port),
    };

    // Text that looks like an IP address but is invalid is an error, not a name.
    let last_label = host.trim_end_matches('.').rsplit('.').next()?;
    if is_decimal(last_label) || port == 0 {
        return None;
    }
    Some((DomainName::parse(host).ok()?.to_string(), port))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_a_name_or_an_address_with_an_optional_port() {
        let table = [
            ("ns1.example.org", "ns1.example.org:53"),
            ("NS1.Example.org.:5353", "ns1.example.org:5353"),
            ("localhost", "localhost:53"),
            ("192.0.2.53", "192.0.2.53:53"),
            ("192.0.2.53:5353", "192.0.2.53:5353"),
            ("2001:db8::53", "[2001:db8::53]:53"),
            ("[2001:db8::53]", "[2001:db8::53]:53"),
            ("[2001:db8::53]:5353", "[2001:db8::53]:5353"),
            ("192.0.2.53#ns1.example.org", "192.0.2.53:53"),
        ];
        for (given, expected) in table {
            assert_eq!(
                given.parse::<Rfc2136Server>().map(|server| server.to_string()),
                Ok(expected.to_owned()),
                "{given}"
            );
        }
        for wrong in [
            "",
            "192.0.2.300",
            "192.0.2.1:dns",
            "ns1.example.org:0",
            "ns1.example.org:70000",
            "a b",
            "[::1",
            "192.0.2.53#",
        ] {
            assert_eq!(
                wrong.parse::<Rfc2136Server>(),
                Err(Rfc2136SettingsError::Server(wrong.to_owned()))
            );
        }
    }

    #[test]
    fn a_server_with_tls_has_another_default_port_and_can_have_a_certificate_name() {
        let parse = |text| Rfc2136Server::parse(text, Rfc2136Transport::Tls.default_port());
        let server = parse("[2001:db8::53]#NS1.example.org").expect("a server");
        assert_eq!(server.to_string(), "[2001:db8::53]:853");
        assert_eq!(server.certificate_name.as_deref(), Some("ns1.example.org"));
        assert_eq!(parse("ns1.example.org:5353").expect("a server").port, 5353);
    }

    #[test]
    fn errors_and_debug_output_do_not_contain_the_secret() {
        let key = |secret: &str| TsigKey {
            name: "dynflare".into(),
            algorithm: TsigAlgorithm::Sha256,
            secret: Secret::new(secret),
        };
        let error = key("not-base64-Zm9v").signer().map(|_| ()).expect_err("refused");
        assert_eq!(
            error.to_string(),
            "the key's secret is not base64: copy the value between the quotes of `secret` in the \
             server's key"
        );
        let settings = Rfc2136Settings {
            server: "ns1.example.org".into(),
            key: Some(key("c2VjcmV0")),
            transport: Rfc2136Transport::Auto,
        };
        assert!(!format!("{settings:?}{:?}", key("c2VjcmV0").signer()).contains("c2VjcmV0"));
    }
}
