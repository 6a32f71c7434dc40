//! The sources of the demo: small HTTP servers on loopback that return an address.
//!
//! The address can be changed while a source runs, so that the demo can change the "public" address
//! and let some sources return a wrong one.

use dynflare_net::http_server::listen::{HttpServer, HttpServerLimits};
use dynflare_net::http_server::{EventualResponse, HttpHandler, IncomingRequest, ServerResponse};
use parking_lot::Mutex;
use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;
use tokio::net::TcpListener;

/// The answer of one or more sources.
#[derive(Debug)]
pub struct DemoAddress(pub Mutex<Ipv4Addr>);

impl DemoAddress {
    /// Starts a source on a free port of 127.0.0.1, which answers every request with the address
    /// and a newline. It stops when it is dropped.
    pub async fn start_source(self: &Arc<Self>) -> io::Result<HttpServer> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        HttpServer::start(listener, None, HttpServerLimits::default(), self.clone())
    }
}

impl HttpHandler for DemoAddress {
    fn answer<'a>(&'a self, _: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        ServerResponse::text(200, self.0.lock()).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpStream;

    async fn ask(source: &HttpServer) -> io::Result<String> {
        let mut stream = TcpStream::connect(source.address()).await?;
        stream.write_all(b"GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n").await?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer).await?;
        Ok(answer)
    }

    #[dynflare_testkit::test]
    async fn a_source_returns_the_current_answer_until_it_is_dropped() {
        let current = Arc::new(DemoAddress(Mutex::new(Ipv4Addr::new(203, 0, 113, 7))));
        let source = current.start_source().await.expect("the source starts");
        let answer = ask(&source).await.expect("the source answers");
        assert!(answer.starts_with("HTTP/1.1 200 OK\r\n"), "{answer}");
        assert!(answer.ends_with("\r\n\r\n203.0.113.7\n"), "{answer}");
        *current.0.lock() = Ipv4Addr::new(203, 0, 113, 8);
        assert!(ask(&source).await.expect("the source answers").ends_with("\r\n\r\n203.0.113.8\n"));
        let address = source.address();
        drop(source);
        dynflare_testkit::port::wait_until_closed(address).await;
    }
}
