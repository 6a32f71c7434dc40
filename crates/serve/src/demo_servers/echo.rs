//! The sources of the demo: small HTTP servers on loopback that return an address.
//!
//! The address can be changed while a source runs, so that the demo can change the "public" address and let
//! some sources return a wrong one.

use dynflare_core::address::Family;
use dynflare_net::http_server::listen::{HttpServer, HttpServerLimits};
use dynflare_net::http_server::{EventualResponse, HttpService, IncomingRequest, ServerResponse};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::{Arc, Mutex, PoisonError};
use tokio::net::TcpListener;

/// The answer of one or more sources. Clones share it.
#[derive(Clone, Debug)]
pub struct DemoAddress(Arc<Mutex<String>>);

impl DemoAddress {
    /// Creates an answer.
    pub fn new(text: impl Into<String>) -> Self {
        Self(Arc::new(Mutex::new(text.into())))
    }

    /// Replaces the answer.
    pub fn set(&self, text: impl Into<String>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = text.into();
    }

    /// The current answer.
    pub fn get(&self) -> String {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

impl HttpService for DemoAddress {
    fn answer<'a>(&'a self, _: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        ServerResponse::text(200, self.get()).into()
    }

    fn begins_with_proxy_header(&self, _: SocketAddr) -> bool {
        false
    }
}

/// A running source; it stops when dropped.
#[derive(Debug)]
pub struct DemoEchoServer(HttpServer);

impl DemoEchoServer {
    /// Listens on a free port of the family's loopback address and answers every request with `answer` and a newline.
    /// Must be called inside a tokio runtime.
    pub async fn start(family: Family, answer: DemoAddress) -> io::Result<Self> {
        let loopback = match family {
            Family::V4 => IpAddr::V4(Ipv4Addr::LOCALHOST),
            Family::V6 => IpAddr::V6(Ipv6Addr::LOCALHOST),
        };
        let listener = TcpListener::bind((loopback, 0)).await?;
        HttpServer::start(listener, None, HttpServerLimits::default(), Arc::new(answer)).map(Self)
    }

    /// Its URL, `http://127.0.0.1:PORT/`.
    pub fn url(&self) -> String {
        format!("http://{}/", self.0.address())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpStream;

    async fn ask(source: &DemoEchoServer) -> io::Result<String> {
        let mut stream = TcpStream::connect(source.0.address()).await?;
        stream.write_all(b"GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n").await?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer).await?;
        Ok(answer)
    }

    #[tokio::test]
    async fn a_source_returns_the_current_answer_until_it_is_dropped() {
        for (family, host) in [(Family::V4, "http://127.0.0.1:"), (Family::V6, "http://[::1]:")] {
            let current = DemoAddress::new("203.0.113.7");
            let source = DemoEchoServer::start(family, current.clone()).await.expect("the source starts");
            assert!(source.url().starts_with(host), "{}", source.url());
            let answer = ask(&source).await.expect("the source answers");
            assert!(answer.starts_with("HTTP/1.1 200 OK\r\n"), "{answer}");
            assert!(answer.ends_with("\r\n\r\n203.0.113.7\n"), "{answer}");
            current.set("203.0.113.8");
            assert!(ask(&source).await.expect("the source answers").ends_with("\r\n\r\n203.0.113.8\n"));
            let address = source.0.address();
            drop(source);
            dynflare_testkit::port::wait_until_closed(address).await;
        }
    }
}
