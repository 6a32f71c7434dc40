//! Parses server addresses of protocols without URLs (`HOST[:PORT][#NAME]`), and connects to them
//! over TCP, with or without TLS.

use crate::error::host_and_port;
use crate::text::encoding::is_decimal;
use crate::{ByteStream, ConnectionRoute, NetError, Network, RequestPhase};
use std::net::{IpAddr, Ipv6Addr};
use std::time::Duration;

/// A server address with the expected certificate name.
#[derive(Clone, Debug, PartialEq, Eq, derive_more::Display)]
#[display("{}", host_and_port(host, *port))]
pub struct Endpoint {
    /// A name in lower case, or an IP address without brackets.
    pub host: String,
    /// The port.
    pub port: u16,
    /// The name that the certificate must contain, if it differs from the host.
    pub certificate_name: Option<String>,
}

/// Why a text is not a valid server address.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("expected a server such as dns.example.net, 192.0.2.1:5353 or [2001:db8::1]:853")]
pub struct EndpointError;

/// Whether the connection uses TLS.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransportSecurity {
    /// Plain TCP, where answers can be forged on the way.
    Plain,
    /// TLS with a certificate for the server's name.
    Tls,
}

impl Endpoint {
    /// Parses `HOST[:PORT][#NAME]`. An IPv6 address needs brackets if a port follows. `#NAME` is
    /// the certificate name of a server given by its IP address, as in the configuration of
    /// resolvers.
    pub fn parse(text: &str, port: u16) -> Result<Self, EndpointError> {
        let (text, certificate_name) = match text.split_once('#') {
            Some((text, name)) => (text, Some(host(name)?)),
            None => (text, None),
        };
        let (host_text, port_text) = match text
            .strip_prefix('[')
            .and_then(|rest| rest.split_once(']'))
        {
            Some((inside, after)) => {
                inside.parse::<Ipv6Addr>().map_err(|_| EndpointError)?;
                let port = match after {
                    "" => None,
                    _ => Some(after.strip_prefix(':').ok_or(EndpointError)?),
                };
                (inside, port)
            }
            None if text.parse::<Ipv6Addr>().is_ok() => (text, None),
            None => text.split_once(':').map_or((text, None), |(host, port)| (host, Some(port))),
        };
        let port = match port_text {
            None => port,
            Some(digits) if is_decimal(digits) => {
                digits.parse().ok().filter(|port| *port != 0).ok_or(EndpointError)?
            }
            Some(_) => return Err(EndpointError),
        };
        Ok(Self { host: host(host_text)?, port, certificate_name })
    }

    /// The name that the certificate must contain.
    pub fn certificate_name(&self) -> &str {
        self.certificate_name.as_deref().unwrap_or(&self.host)
    }

    /// The address as users write it, without the port if it is `default_port`.
    pub fn format_with_default_port(&self, default_port: u16) -> String {
        let name =
            self.certificate_name.as_ref().map_or_else(String::new, |name| format!("#{name}"));
        let server = self.to_string();
        format!("{}{name}", server.strip_suffix(&format!(":{default_port}")).unwrap_or(&server))
    }

    /// The error for a server that did not respond in time.
    pub fn timeout_error(
        &self,
        network: &Network,
        phase: RequestPhase,
        after: Duration,
    ) -> NetError {
        match network.proxies().for_other(&self.host) {
            Some(proxy) if phase == RequestPhase::Connect => {
                proxy.timeout_error(self.to_string(), after)
            }
            _ => NetError::TimedOut { to: self.to_string(), phase, after },
        }
    }

    /// Connects, through the network's proxy if it has one. Stores the current phase in `phase`.
    pub async fn connect(
        &self,
        network: &Network,
        route: ConnectionRoute,
        security: TransportSecurity,
        phase: &mut RequestPhase,
    ) -> Result<Box<dyn ByteStream>, NetError> {
        if security == TransportSecurity::Tls {
            // The CA certificates are loaded while the connection is being established.
            network.trust_store().start_loading();
        }
        let server = (self.host.as_str(), self.port);
        let tcp = match network.proxies().for_other(&self.host) {
            Some(proxy) => proxy.connect(network, server, route).await?,
            None => Box::new(network.dial(server, route, |begun| *phase = begun).await?),
        };
        match security {
            TransportSecurity::Plain => Ok(tcp),
            TransportSecurity::Tls => {
                *phase = network.trust_store().handshake_phase();
                Ok(Box::new(network.handshake(tcp, self.certificate_name(), &[]).await?))
            }
        }
    }
}

fn host(text: &str) -> Result<String, EndpointError> {
    let is_address = text.parse::<IpAddr>().is_ok();
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'.' | b'_');
    let is_name =
        (1..=253).contains(&text.len()) && text.bytes().all(is_allowed) && !text.starts_with('.');
    if is_address || is_name { Ok(text.to_ascii_lowercase()) } else { Err(EndpointError) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn formats_a_server_address_in_canonical_form() {
        for (text, expected) in [
            ("DNS.example.net", "dns.example.net"),
            ("dns.example.net:853", "dns.example.net"),
            ("192.0.2.1:5353", "192.0.2.1:5353"),
            ("2001:db8::1", "[2001:db8::1]"),
            ("[2001:db8::1]", "[2001:db8::1]"),
            ("[2001:db8::1]:53", "[2001:db8::1]:53"),
            ("192.0.2.1#dns.example.net", "192.0.2.1#dns.example.net"),
            ("[2001:db8::1]:53#dns.example.net", "[2001:db8::1]:53#dns.example.net"),
        ] {
            let endpoint = Endpoint::parse(text, 853).expect(text);
            assert_eq!(endpoint.format_with_default_port(853), expected);
            assert_eq!(Endpoint::parse(expected, 853), Ok(endpoint), "{text}");
        }
    }

    #[test]
    fn rejects_an_invalid_server_address() {
        for text in [
            "",
            ":53",
            "a b",
            "host:",
            "host:0",
            "host:65536",
            "host:+1",
            "[192.0.2.1]:53",
            "[2001:db8::1]53",
            "user@host",
            "host/path",
            "host#",
            ".example.net",
            "bücher.example",
        ] {
            assert_eq!(Endpoint::parse(text, 53), Err(EndpointError), "{text}");
        }
    }
}
