//! Connects through a proxy. The caller decides which connections use one: this crate does not read
//! the environment.
//!
//! [`rules`] selects the proxy for a connection, and `handshake` contains the protocols. Except
//! with `socks5://`, the proxy resolves the server's name and chooses the address family.

use crate::error::{ProxyError, host_and_port};
use crate::secret::Secret;
use crate::text::encoding::to_base64;
use crate::{
    BaseUrl, ByteStream, ConnectionRoute, NetError, Network, connection::dial, text::encoding,
};
use hyper::header::HeaderValue;
use std::collections::VecDeque;
use std::net::SocketAddr;
use std::str::FromStr;
use std::time::Duration;
use tokio::time::timeout;

mod handshake;
pub mod rules;

pub use rules::ProxyRules;

/// How long a SOCKS proxy may take to connect to an address before it is asked for the next one.
const ADDRESS_LIMIT: Duration = Duration::from_secs(3);

/// A proxy server. `Display` omits the user name and the password.
#[derive(Clone, Debug, derive_more::Display)]
#[display("{}{}", self.url(), variable.map_or(String::new(), |name| format!(" from ${name}")))]
pub struct Proxy {
    protocol: ProxyProtocol,
    /// Host and port. The scheme has no meaning.
    server: BaseUrl,
    login: Option<ProxyLogin>,
    variable: Option<&'static str>,
}

/// The protocol of a proxy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display, strum::EnumString)]
#[strum(serialize_all = "lowercase", ascii_case_insensitive)]
enum ProxyProtocol {
    /// HTTP CONNECT (RFC 9110 §9.3.6).
    Http,
    /// The same, with TLS between this machine and the proxy.
    Https,
    /// SOCKS 5 (RFC 1928). This machine resolves the server's name.
    Socks5,
    /// SOCKS 5. The proxy resolves the server's name.
    Socks5h,
}

/// The user name and password for a proxy.
#[derive(Clone, Debug)]
pub(crate) struct ProxyLogin {
    pub(crate) user: String,
    pub(crate) password: Secret,
}

/// Why a text is not a valid proxy. The message does not contain the text, which may include a
/// password.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "expected a URL such as http://proxy.example.org:3128, with the scheme http, https, socks5 or \
     socks5h"
)]
pub struct ProxyUrlError;

impl FromStr for Proxy {
    type Err = ProxyUrlError;

    fn from_str(text: &str) -> Result<Self, ProxyUrlError> {
        // Many programs accept proxies without a scheme.
        let (scheme, rest) = text.trim().split_once("://").unwrap_or(("http", text.trim()));
        let protocol = scheme.parse().map_err(|_| ProxyUrlError)?;
        let default_port = match protocol {
            ProxyProtocol::Http => 80,
            ProxyProtocol::Https => 443,
            ProxyProtocol::Socks5 | ProxyProtocol::Socks5h => 1080,
        };
        // A password may contain any character, even if it should be encoded.
        let (login, server) = match rest.rsplit_once('@') {
            Some((login, server)) => (Some(ProxyLogin::parse(login).ok_or(ProxyUrlError)?), server),
            None => (None, rest),
        };
        let server = server.strip_suffix('/').unwrap_or(server);
        let has_port = server.rsplit(']').next().is_some_and(|end| end.contains(':'));
        let port = if has_port { String::new() } else { format!(":{default_port}") };
        let server: BaseUrl =
            format!("http://{server}{port}").parse().map_err(|_| ProxyUrlError)?;
        if server.prefix().is_empty() {
            Ok(Self { protocol, server, login, variable: None })
        } else {
            Err(ProxyUrlError)
        }
    }
}

impl ProxyLogin {
    fn parse(text: &str) -> Option<Self> {
        let (user, password) = text.split_once(':').unwrap_or((text, ""));
        let [user, password] = [user, password].map(encoding::from_percent);
        // The longest values that SOCKS supports (RFC 1929 §2).
        let is_valid = !user.is_empty() && user.len() <= 255 && password.len() <= 255;
        is_valid.then(|| Self { user, password: Secret::new(password) })
    }

    /// The value of `Proxy-Authorization` (RFC 7617).
    pub(crate) fn header(&self) -> HeaderValue {
        let text = format!("{}:{}", self.user, self.password.expose());
        let text = format!("Basic {}", to_base64(text.as_bytes()));
        let mut header =
            HeaderValue::from_str(&text).expect("invariant: base64 is valid in headers");
        header.set_sensitive(true);
        header
    }
}

impl Proxy {
    /// The URL without user name and password.
    pub fn url(&self) -> String {
        format!("{}://{}", self.protocol, host_and_port(self.server.host(), self.server.port()))
    }

    /// The name or the address of its server.
    pub(crate) fn host(&self) -> &str {
        self.server.host()
    }

    /// Names the environment variable that contains the proxy in messages.
    #[must_use]
    pub fn from_variable(self, variable: &'static str) -> Self {
        Self { variable: Some(variable), ..self }
    }

    /// The texts that must not appear in output.
    pub fn secrets(&self) -> impl Iterator<Item = Secret> {
        self.login.iter().map(|login| login.password.clone())
    }

    pub(crate) fn error(&self, reason: ProxyError) -> NetError {
        NetError::Proxy { proxy: self.to_string(), reason }
    }

    /// The error for a server to which the proxy did not connect in time.
    pub(crate) fn timeout_error(&self, to: String, after: Duration) -> NetError {
        self.error(ProxyError::TimedOut { to, after })
    }

    /// Connects to `host`, a name or an IP address without brackets, through the proxy. The caller
    /// sets a time limit.
    pub async fn connect(
        &self,
        network: &Network,
        (host, port): (&str, u16),
        route: ConnectionRoute,
    ) -> Result<Box<dyn ByteStream>, NetError> {
        if self.protocol != ProxyProtocol::Socks5 {
            return self.connect_to(network, (host, port), route).await;
        }
        let addresses = dial::interleave(network.resolve(host, port, route.family).await?);
        self.connect_to_first(network, addresses, route).await
    }

    /// Connects to the first address that the proxy can reach.
    async fn connect_to_first(
        &self,
        network: &Network,
        mut addresses: VecDeque<SocketAddr>,
        route: ConnectionRoute,
    ) -> Result<Box<dyn ByteStream>, NetError> {
        loop {
            let address = addresses.pop_front().expect("invariant: a resolved name has an address");
            let host = address.ip().to_string();
            let attempt = self.connect_to(network, (&host, address.port()), route);
            if addresses.is_empty() {
                return attempt.await;
            }
            match timeout(ADDRESS_LIMIT, attempt).await {
                // Another address can only help if the proxy could not reach this one.
                Err(_) | Ok(Err(NetError::Proxy { reason: ProxyError::Failed { .. }, .. })) => {}
                Ok(result) => return result,
            }
        }
    }

    async fn connect_to(
        &self,
        network: &Network,
        (host, port): (&str, u16),
        route: ConnectionRoute,
    ) -> Result<Box<dyn ByteStream>, NetError> {
        let mut stream = self.connect_to_proxy(network, route).await?;
        let to = handshake::Destination { host, port };
        let result = if self.is_http() {
            handshake::http(&mut stream, to, self.login.as_ref()).await
        } else {
            handshake::socks5(&mut stream, to, self.login.as_ref()).await
        };
        result.map_err(|reason| self.error(reason))?;
        Ok(stream)
    }

    /// Connects to the proxy itself.
    pub(crate) async fn connect_to_proxy(
        &self,
        network: &Network,
        route: ConnectionRoute,
    ) -> Result<Box<dyn ByteStream>, NetError> {
        let unreachable = |error| self.error(ProxyError::Unreachable(Box::new(error)));
        let host = self.server.host();
        // The forced family applies to the request, not to the connection to the proxy.
        let tcp = network
            .dial((host, self.server.port()), ConnectionRoute { family: None, ..route }, |_| {})
            .await;
        let tcp = Box::new(tcp.map_err(unreachable)?);
        if self.protocol != ProxyProtocol::Https {
            return Ok(tcp);
        }
        let tls = network.trust_store().handshake(tcp, host, &[]).await.map_err(unreachable)?;
        Ok(Box::new(tls))
    }

    /// Whether it is an HTTP proxy, which can also send unencrypted requests itself.
    pub(crate) fn is_http(&self) -> bool {
        matches!(self.protocol, ProxyProtocol::Http | ProxyProtocol::Https)
    }

    /// The header with the login for forwarded requests.
    pub(crate) fn authorization(&self) -> Option<HeaderValue> {
        self.login.as_ref().map(ProxyLogin::header)
    }

    /// The error if the proxy requires another login.
    pub(crate) fn login_error(&self) -> NetError {
        self.error(handshake::login_error(self.login.as_ref()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::NetworkSettings;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    #[test]
    fn a_proxy_is_displayed_with_scheme_and_port_but_without_login() {
        for (text, expected) in [
            ("http://proxy.example.org:3128", "http://proxy.example.org:3128"),
            ("http://proxy.example.org/", "http://proxy.example.org:80"),
            ("proxy.example.org:3128", "http://proxy.example.org:3128"),
            ("https://Proxy.Example.org", "https://proxy.example.org:443"),
            ("socks5://127.0.0.1", "socks5://127.0.0.1:1080"),
            ("socks5h://127.0.0.1:9050", "socks5h://127.0.0.1:9050"),
            ("http://[2001:db8::1]", "http://[2001:db8::1]:80"),
            ("http://[2001:db8::1]:3128", "http://[2001:db8::1]:3128"),
            ("http://me:secret@proxy:3128", "http://proxy:3128"),
            ("socks5h://me:se/cr:et@x#@proxy", "socks5h://proxy:1080"),
        ] {
            assert_eq!(
                text.parse::<Proxy>().map(|proxy| proxy.to_string()).as_deref(),
                Ok(expected)
            );
        }
        let proxy: Proxy = "http://proxy:3128".parse().expect("a proxy");
        assert_eq!(
            proxy.from_variable("ALL_PROXY").to_string(),
            "http://proxy:3128 from $ALL_PROXY"
        );
    }

    #[test]
    fn an_invalid_proxy_is_rejected_without_repeating_it() {
        for bad in [
            "",
            "http://",
            "http://a/b",
            "http://a:1/b?c",
            "http://a:0x",
            "ftp://me:secret@a",
            "socks4://a:1",
            "http://:secret@a:1",
            "http://me:secret@",
        ] {
            let error = bad.parse::<Proxy>().expect_err(bad).to_string();
            assert!(!error.contains("secret"), "{error}");
        }
        let proxy: Proxy = "http://me:secret@a:1".parse().expect("a proxy");
        assert!(!format!("{proxy:?}").contains("secret"));
    }

    #[test]
    fn the_login_may_be_percent_encoded() {
        for (text, user, password) in [
            ("http://me:p%40ss%3Aword@a", "me", "p@ss:word"),
            ("http://me:p@ss:w%rd+1@a", "me", "p@ss:w%rd+1"),
            ("http://me@a", "me", ""),
        ] {
            let proxy: Proxy = text.parse().expect("a proxy");
            let login = proxy.login.expect("a login");
            assert_eq!((login.user.as_str(), login.password.expose()), (user, password), "{text}");
        }
        // The example of RFC 7617 §2.
        let login = ProxyLogin::parse("Aladdin:open sesame").expect("a login");
        assert_eq!(login.header(), "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==");
    }

    /// Starts a SOCKS proxy that never answers requests for 192.0.2.1, cannot connect to 192.0.2.2,
    /// and connects to all other addresses.
    async fn socks_proxy() -> Proxy {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("loopback has free ports");
        let address = listener.local_addr().expect("a bound socket has an address");
        tokio::spawn(async move {
            let mut open = Vec::new();
            while let Ok((mut stream, _)) = listener.accept().await {
                let (mut greeting, mut request) = ([0; 3], [0; 10]);
                stream.read_exact(&mut greeting).await.expect("a greeting");
                stream.write_all(&[5, 0]).await.expect("the client waits");
                stream.read_exact(&mut request).await.expect("a request with an IPv4 address");
                let reply = u8::from(request[7] == 2);
                if request[7] != 1 {
                    let answer = [5, reply, 0, 1, 0, 0, 0, 0, 0, 0, request[7]];
                    stream.write_all(&answer).await.expect("the client waits");
                }
                open.push(stream);
            }
        });
        format!("socks5://{address}").parse().expect("a proxy")
    }

    #[dynflare_testkit::test(start_paused)]
    async fn an_address_that_the_proxy_cannot_reach_is_replaced_by_the_next_one() {
        let proxy = socks_proxy().await;
        let network = Network::new(NetworkSettings::default());
        let connect = async |last_bytes: &[u8]| {
            let addresses =
                last_bytes.iter().map(|byte| SocketAddr::from(([192, 0, 2, *byte], 443)));
            let route = ConnectionRoute::default();
            let mut stream = proxy.connect_to_first(&network, addresses.collect(), route).await?;
            Ok::<u8, NetError>(stream.read_u8().await.expect("the first byte of the connection"))
        };
        assert_eq!(connect(&[1, 2, 7]).await, Ok(7));
        let error =
            connect(&[1, 2]).await.expect_err("the proxy reaches neither address").to_string();
        assert!(
            error.ends_with("could not connect to 192.0.2.2:443: unknown reason (SOCKS error 1)"),
            "{error}"
        );
    }
}
