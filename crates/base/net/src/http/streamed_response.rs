//! GET requests whose response can be read while it arrives, such as a stream of events. The server
//! has a URL or a Unix socket.
//!
//! Each request opens its own HTTP/1.1 connection. [`crate::http::Client`] is better for many
//! requests, and for changes.

use crate::connection::base_url::{BaseUrl, BaseUrlError, UrlScheme};
use crate::debug_log::DebugEntry;
use crate::error::os_error_text;
use crate::http::connection_pool::{Body, convert_hyper_error, read_body, read_part, start_http1};
use crate::{ByteStream, ConnectionRoute, NetError, Network};
use hyper::body::Incoming;
use hyper::client::conn::http1::SendRequest;
use hyper::header::{HOST, HeaderMap, HeaderName, HeaderValue, USER_AGENT};
use hyper::{Request, Uri};
use std::path::PathBuf;
use std::str::FromStr;

/// Only HTTP/1.1, because a stream needs a connection of its own anyway.
const HTTP1: &[&[u8]] = &[b"http/1.1"];

/// The address of a server.
#[derive(Clone, Debug, PartialEq, Eq, derive_more::Display)]
pub enum ServerAddress {
    /// `http://HOST:PORT` or `https://HOST`.
    Url(BaseUrl),
    /// `unix:///PATH`.
    #[display("unix://{}", _0.display())]
    Socket(PathBuf),
}

impl FromStr for ServerAddress {
    type Err = BaseUrlError;

    fn from_str(text: &str) -> Result<Self, BaseUrlError> {
        match text.strip_prefix("unix://") {
            Some(path) if path.starts_with('/') => Ok(Self::Socket(PathBuf::from(path))),
            Some(_) => Err(BaseUrlError::Form),
            None => text.parse().map(Self::Url),
        }
    }
}

/// A response whose body is still arriving. Dropping it closes the connection.
#[derive(Debug)]
pub struct StreamedResponse {
    /// The HTTP status.
    pub status: u16,
    /// The headers.
    pub headers: HeaderMap,
    body: Incoming,
    /// What has arrived after the last line that was read.
    buffer: Vec<u8>,
    /// The name of the server in messages.
    server: String,
    _connection: SendRequest<Body>,
}

impl StreamedResponse {
    /// The next line of the body, or `None` at its end. `limit` is the maximum size of a line in
    /// bytes.
    pub async fn next_line(&mut self, limit: usize) -> Result<Option<Vec<u8>>, NetError> {
        let mut searched = 0;
        loop {
            if let Some(end) = self.buffer[searched..].iter().position(|byte| *byte == b'\n') {
                return Ok(Some(self.buffer.drain(..=searched + end).collect()));
            }
            searched = self.buffer.len();
            if searched > limit {
                return Err(NetError::TooLarge { to: self.server.clone(), limit });
            }
            let Some(part) = read_part(&mut self.body, &self.server).await? else {
                return Ok(None);
            };
            self.buffer.extend_from_slice(&part);
        }
    }

    /// The complete body, instead of its lines. `limit` is its maximum size in bytes.
    pub async fn read_all(self, limit: usize) -> Result<Vec<u8>, NetError> {
        read_body(self.body, &self.server, limit).await
    }
}

/// Sends a request and waits for the headers of the response. The caller sets a time limit. `path`
/// begins with `/`. `headers` replace the default ones.
pub async fn get(
    network: &Network,
    server: &ServerAddress,
    path: &str,
    headers: &[(HeaderName, HeaderValue)],
) -> Result<StreamedResponse, NetError> {
    let entry = match server {
        ServerAddress::Url(base) => DebugEntry::for_server("GET", base.authority()),
        ServerAddress::Socket(path) => DebugEntry::for_path("GET", path.display()),
    };
    let result = send(network, server, path, headers).await;
    entry.finish_with(&result, |response| response.status.to_string());
    result
}

async fn send(
    network: &Network,
    server: &ServerAddress,
    path: &str,
    headers: &[(HeaderName, HeaderValue)],
) -> Result<StreamedResponse, NetError> {
    let (base, name) = match server {
        ServerAddress::Url(base) => (base.clone(), base.authority()),
        // Servers on a socket expect a host name, but ignore which one.
        ServerAddress::Socket(path) => (
            "http://localhost".parse().expect("invariant: this is a URL"),
            path.display().to_string(),
        ),
    };
    let to_error = |error| convert_hyper_error(&name, &error);
    let mut sender = start_http1(connect(network, server).await?).await.map_err(to_error)?;
    let invalid =
        |reason: &str| NetError::InvalidRequest { to: name.clone(), reason: reason.to_owned() };
    let url: Uri = format!("{base}{path}").parse().map_err(|_| invalid("the path is invalid"))?;
    let mut request = Request::new(Body::default());
    let path = url.path_and_query().map_or("/", |path| path.as_str());
    *request.uri_mut() = path.parse().map_err(|_| invalid("the path is invalid"))?;
    let host =
        HeaderValue::from_str(&base.authority()).map_err(|_| invalid("the hostname is invalid"))?;
    request.headers_mut().insert(HOST, host);
    if let Ok(agent) = HeaderValue::from_bytes(network.user_agent.as_bytes()) {
        request.headers_mut().insert(USER_AGENT, agent);
    }
    request.headers_mut().extend(headers.iter().cloned().collect::<HeaderMap>());
    network.request_counter().increment();
    let (head, body) = sender.send_request(request).await.map_err(to_error)?.into_parts();
    let (status, headers) = (head.status.as_u16(), head.headers);
    Ok(StreamedResponse {
        status,
        headers,
        body,
        buffer: Vec::new(),
        server: name,
        _connection: sender,
    })
}

async fn connect(
    network: &Network,
    address: &ServerAddress,
) -> Result<Box<dyn ByteStream>, NetError> {
    match address {
        ServerAddress::Url(base) => {
            let route =
                ConnectionRoute { binding: network.socket_binding(), ..ConnectionRoute::default() };
            let tcp = Box::new(network.dial((base.host(), base.port()), route, |_| {}).await?);
            match base.scheme() {
                UrlScheme::Http => Ok(tcp),
                UrlScheme::Https => {
                    Ok(Box::new(network.trust_store().handshake(tcp, base.host(), HTTP1).await?))
                }
            }
        }
        ServerAddress::Socket(path) => match connect_socket(path).await {
            Ok(stream) => Ok(Box::new(stream)),
            Err(error) => Err(NetError::Connect {
                to: path.display().to_string(),
                reason: os_error_text(&error),
            }),
        },
    }
}

#[cfg(unix)]
async fn connect_socket(path: &std::path::Path) -> std::io::Result<tokio::net::UnixStream> {
    tokio::net::UnixStream::connect(path).await
}

#[cfg(not(unix))]
async fn connect_socket(_: &std::path::Path) -> std::io::Result<tokio::net::TcpStream> {
    std::future::ready(Err(std::io::Error::other("this system has no Unix sockets"))).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn reads_and_shows_addresses() {
        for text in [
            "unix:///run/podman/podman.sock",
            "http://127.0.0.1:2375",
            "https://docker.example.org",
        ] {
            assert_eq!(text.parse::<ServerAddress>().expect(text).to_string(), text);
        }
        for text in ["unix://docker.sock", "/var/run/docker.sock", "ftp://127.0.0.1", ""] {
            assert!(text.parse::<ServerAddress>().is_err(), "{text}");
        }
    }

    #[cfg(unix)]
    #[dynflare_testkit::test]
    async fn reads_a_response_over_a_socket_while_it_arrives() {
        use tokio::io::{AsyncReadExt, AsyncWriteExt};
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = folder.path().join("api.sock");
        let listener = tokio::net::UnixListener::bind(&path).expect("a socket");
        let (sender, more) = tokio::sync::oneshot::channel::<()>();
        let server = tokio::spawn(async move {
            let (mut stream, _) = listener.accept().await.expect("a connection");
            let mut request = [0; 1024];
            let length = stream.read(&mut request).await.expect("a request");
            let head = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\none\nt\r\n";
            stream.write_all(head.as_bytes()).await.expect("the client reads");
            more.await.expect("the test continues");
            stream.write_all(b"3\r\nwo\n\r\n0\r\n\r\n").await.expect("the client reads");
            String::from_utf8_lossy(&request[..length]).into_owned()
        });
        let network = Network::new(crate::NetworkSettings::default());
        let response = get(&network, &ServerAddress::Socket(path), "/events?a=b", &[]).await;
        let mut response = response.expect("a response");
        assert_eq!(response.next_line(9).await.expect("a line").as_deref(), Some(&b"one\n"[..]));
        sender.send(()).expect("the server waits");
        assert_eq!(response.next_line(9).await.expect("a line").as_deref(), Some(&b"two\n"[..]));
        assert_eq!(response.next_line(9).await.expect("the end"), None);
        let request = server.await.expect("the server ends");
        assert!(
            request.starts_with("GET /events?a=b HTTP/1.1\r\nhost: localhost\r\n"),
            "{request}"
        );
    }
}
