//! The echo service of `dynflare serve` inside the test, and requests to it.

use dynflare_ddns_server::echo::EchoHandler;
use dynflare_net::echo::echo_signature::EchoSigner;
use dynflare_net::http_server::client_address::{ForwardingMethod, TrustedProxies};
use dynflare_net::http_server::listen::{HttpServer, HttpServerLimits};
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

/// An echo server on loopback that trusts these proxies.
pub(crate) async fn serve(
    signer: Option<EchoSigner>,
    proxies: &[&str],
    method: ForwardingMethod,
) -> HttpServer {
    let proxies = proxies.iter().map(|text| text.parse().expect("a prefix")).collect();
    start(
        "127.0.0.1:0",
        EchoHandler {
            trusted_proxies: TrustedProxies { proxies, method },
            signer,
            connect_back: None,
        },
        HttpServerLimits::default(),
    )
    .await
}

pub(crate) async fn start(
    address: &str,
    echo: EchoHandler,
    limits: HttpServerLimits,
) -> HttpServer {
    let listener = TcpListener::bind(address).await.expect("loopback has free ports");
    HttpServer::start(listener, None, limits, Arc::new(echo)).expect("the server starts")
}

/// Sends these bytes and returns the whole response.
pub(crate) async fn exchange(to: SocketAddr, bytes: &[u8]) -> String {
    let mut stream = TcpStream::connect(to).await.expect("the server listens");
    // The server may close the connection before it has read everything.
    let _ = stream.write_all(bytes).await;
    let mut answer = Vec::new();
    let _ = stream.read_to_end(&mut answer).await;
    String::from_utf8_lossy(&answer).into_owned()
}

pub(crate) async fn get(to: SocketAddr, path: &str, headers: &str) -> String {
    exchange(
        to,
        format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{headers}\r\n")
            .as_bytes(),
    )
    .await
}

pub(crate) fn body(answer: &str) -> &str {
    answer.split_once("\r\n\r\n").map_or("", |(_, body)| body.trim_end())
}
