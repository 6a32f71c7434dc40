//! Requests a connection from a proxy, with HTTP CONNECT (RFC 9110 §9.3.6) or SOCKS 5 (RFC 1928,
//! RFC 1929).

use crate::ByteStream;
use crate::connection::proxy::ProxyLogin;
use crate::error::{ProxyError, host_and_port, os_error_text};
use std::io;
use std::net::IpAddr;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// The maximum size of the response headers of a proxy, in bytes.
const MAX_HEAD_SIZE: usize = 8 * 1024;

/// The server to connect to.
#[derive(Clone, Copy, derive_more::Display)]
#[display("{}", host_and_port(host, *port))]
pub(super) struct Destination<'a> {
    /// A name, or an IP address without brackets.
    pub(super) host: &'a str,
    pub(super) port: u16,
}

impl Destination<'_> {
    fn not_allowed(self, reason: impl Into<String>) -> ProxyError {
        ProxyError::NotAllowed { to: self.to_string(), reason: reason.into() }
    }

    fn failed(self, reason: impl Into<String>) -> ProxyError {
        ProxyError::Failed { to: self.to_string(), reason: reason.into() }
    }
}

/// The error if the connection to the proxy ends during the exchange.
impl From<io::Error> for ProxyError {
    fn from(error: io::Error) -> Self {
        let is_closed = error.kind() == io::ErrorKind::UnexpectedEof;
        Self::Invalid(if is_closed {
            "it closed the connection".to_owned()
        } else {
            os_error_text(&error)
        })
    }
}

async fn send(stream: &mut impl ByteStream, request: &[u8]) -> io::Result<()> {
    stream.write_all(request).await?;
    stream.flush().await
}

fn invalid(reason: &str) -> ProxyError {
    ProxyError::Invalid(reason.to_owned())
}

/// The error if a proxy does not accept the login.
pub(super) fn login_error(login: Option<&ProxyLogin>) -> ProxyError {
    if login.is_some() { ProxyError::LoginRejected } else { ProxyError::LoginRequired }
}

/// Requests a connection with HTTP CONNECT.
pub(super) async fn http(
    stream: &mut impl ByteStream,
    to: Destination<'_>,
    login: Option<&ProxyLogin>,
) -> Result<(), ProxyError> {
    let mut request = format!("CONNECT {to} HTTP/1.1\r\nHost: {to}\r\n").into_bytes();
    if let Some(login) = login {
        request.extend([b"Proxy-Authorization: ", login.header().as_bytes(), b"\r\n"].concat());
    }
    request.extend(b"\r\n");
    send(stream, &request).await?;
    let mut head = Vec::new();
    // Read single bytes, because the data after the headers belongs to the connection.
    // RFC 9112 §2.2 allows servers that end lines with LF alone.
    while !head.ends_with(b"\n\r\n") && !head.ends_with(b"\n\n") {
        if head.len() == MAX_HEAD_SIZE {
            return Err(invalid("its answer is too long"));
        }
        head.push(stream.read_u8().await?);
    }
    let head = String::from_utf8_lossy(&head);
    let mut words = head.split_ascii_whitespace();
    let status = match (words.next(), words.next().map(str::parse::<u16>)) {
        (Some(version), Some(Ok(status))) if version.starts_with("HTTP/1.") => status,
        _ => return Err(invalid("its answer is not HTTP")),
    };
    match status {
        200..300 => Ok(()),
        407 => Err(unsupported_methods(&head).unwrap_or_else(|| login_error(login))),
        500 | 502..600 => Err(to.failed(format!("HTTP {status}"))),
        _ => Err(to.not_allowed(format!("HTTP {status}"))),
    }
}

/// The error if a proxy does not accept a login with HTTP Basic (RFC 7617), but only with other
/// methods.
fn unsupported_methods(head: &str) -> Option<ProxyError> {
    let headers = head.lines().filter_map(|line| line.split_once(':'));
    let offers = headers.filter(|(name, _)| name.eq_ignore_ascii_case("Proxy-Authenticate"));
    let methods: Vec<&str> = offers
        .filter_map(|(_, offer)| offer.split([' ', ',']).find(|word| !word.is_empty()))
        .collect();
    let is_basic = |method: &&str| method.eq_ignore_ascii_case("Basic");
    let is_unsupported = !methods.is_empty() && !methods.iter().any(is_basic);
    is_unsupported.then(|| ProxyError::LoginUnsupported { methods: methods.join(", ") })
}

/// Requests a connection with SOCKS 5.
pub(super) async fn socks5(
    stream: &mut impl ByteStream,
    to: Destination<'_>,
    login: Option<&ProxyLogin>,
) -> Result<(), ProxyError> {
    // RFC 1928 §3: offer "no authentication", and "user name and password" if they are known.
    let greeting: &[u8] = if login.is_some() { &[5, 2, 0, 2] } else { &[5, 1, 0] };
    send(stream, greeting).await?;
    let mut answer = [0; 2];
    stream.read_exact(&mut answer).await?;
    match (answer, login) {
        ([5, 0], _) => {}
        ([5, 2], Some(login)) => log_in(stream, login).await?,
        ([5, _], _) => return Err(login_error(login)),
        _ => return Err(invalid("its answer is not SOCKS 5")),
    }
    // §4: CONNECT.
    let address = match to.host.parse() {
        Ok(IpAddr::V4(address)) => [&[1], address.octets().as_slice()].concat(),
        Ok(IpAddr::V6(address)) => [&[4], address.octets().as_slice()].concat(),
        Err(_) => {
            let length =
                u8::try_from(to.host.len()).map_err(|_| to.failed("the name is too long"))?;
            [&[3, length], to.host.as_bytes()].concat()
        }
    };
    let request = [&[5, 1, 0], address.as_slice(), &to.port.to_be_bytes()].concat();
    send(stream, &request).await?;
    let mut head = [0; 4];
    stream.read_exact(&mut head).await?;
    let [5, reply, _, kind] = head else { return Err(invalid("its answer is not SOCKS 5")) };
    if reply != 0 {
        return Err(refusal(to, reply));
    }
    // §6: skip the address and port that the proxy uses.
    let rest = match kind {
        1 => 4,
        4 => 16,
        3 => usize::from(stream.read_u8().await?),
        _ => return Err(invalid("its answer is not SOCKS 5")),
    };
    stream.read_exact(&mut vec![0; rest + 2]).await?;
    Ok(())
}

/// Sends user name and password (RFC 1929).
async fn log_in(stream: &mut impl ByteStream, login: &ProxyLogin) -> Result<(), ProxyError> {
    let mut request = vec![1];
    for text in [login.user.as_str(), login.password.expose()] {
        request.push(u8::try_from(text.len()).expect("invariant: a login is short"));
        request.extend(text.as_bytes());
    }
    send(stream, &request).await?;
    let mut answer = [0; 2];
    // Some servers close the connection instead of answering.
    match stream.read_exact(&mut answer).await {
        Ok(_) if answer[1] == 0 => Ok(()),
        Err(error) if error.kind() != io::ErrorKind::UnexpectedEof => Err(error.into()),
        _ => Err(ProxyError::LoginRejected),
    }
}

/// The meaning of a reply code (RFC 1928 §6).
fn refusal(to: Destination<'_>, reply: u8) -> ProxyError {
    let reason = match reply {
        1 => "unknown reason",
        2 => return to.not_allowed("SOCKS error 2"),
        3 => "the network is unreachable",
        4 => "the host is unreachable, or its name does not exist",
        5 => "the connection was refused",
        6 => "the time to live has expired",
        7 => "it does not support outgoing connections",
        8 => "it does not support this type of address",
        _ => return to.failed(format!("SOCKS error {reply}")),
    };
    to.failed(format!("{reason} (SOCKS error {reply})"))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Requests a connection from a proxy that sends this answer.
    async fn request(answer: &str) -> Result<(), ProxyError> {
        let (mut client, mut proxy) = tokio::io::duplex(MAX_HEAD_SIZE);
        proxy.write_all(answer.as_bytes()).await.expect("the answer is short");
        let to = Destination { host: "api.example.org", port: 443 };
        let result = http(&mut client, to, None).await;
        if result.is_ok() {
            assert_eq!(
                client.read_u8().await.ok(),
                Some(b'>'),
                "the data after the headers is left"
            );
        }
        result
    }

    #[dynflare_testkit::test]
    async fn reads_the_headers_of_all_proxies() {
        for answer in [
            "HTTP/1.1 200 OK\r\nVia: a\r\n\r\n>",
            "HTTP/1.0 200\nVia: a\n\n>",
            "HTTP/1.0 200 OK\r\n\r\n>",
        ] {
            assert_eq!(request(answer).await, Ok(()), "{answer:?}");
        }
    }

    #[dynflare_testkit::test]
    async fn names_the_login_methods_if_none_is_supported() {
        let refusing = async |headers: &str| {
            let answer = format!("HTTP/1.1 407 Proxy Authentication Required\r\n{headers}\r\n");
            request(&answer).await.expect_err("a login is required")
        };
        let basic = "proxy-authenticate: Basic realm=\"a, b\"\r\n";
        let others = "Proxy-Authenticate: Negotiate\r\nProxy-Authenticate: NTLM\r\n";
        assert_eq!(refusing("").await, ProxyError::LoginRequired);
        assert_eq!(refusing(basic).await, ProxyError::LoginRequired);
        assert_eq!(refusing(&format!("{others}{basic}")).await, ProxyError::LoginRequired);
        let methods = "Negotiate, NTLM".to_owned();
        assert_eq!(refusing(others).await, ProxyError::LoginUnsupported { methods });
    }
}
