//! A TLS 1.3 server that simulates the latency of a network.
//!
//! This works without support of the kernel. Bytes from the client reach the server one round trip
//! R after they were sent, and at least R after the start of the connection, to account for the TCP
//! handshake. Bytes to the client are not delayed. So the first request takes 3 R: TCP, the TLS
//! handshake and the request. Simultaneous requests take R together. The bandwidth is not limited,
//! and there is no congestion window.

use crate::http_server::{Handler, TestHttpServer, loopback, serve_http};
use crate::tls::TestCertificate;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream};
use tokio::net::tcp::OwnedReadHalf;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio::time::Instant;
use tokio_rustls::TlsAcceptor;

/// The buffer for bytes in transit in one direction.
const WINDOW: usize = 256 * 1024;

/// The latency of a simulated network.
#[derive(Clone, Copy, Debug)]
pub struct Latency {
    round_trip: Duration,
    is_exact: bool,
}

impl Latency {
    /// A latency that is correct to a fraction of a millisecond, for measurements. It ignores a
    /// paused clock.
    pub fn exact(round_trip: Duration) -> Self {
        Self { round_trip, is_exact: true }
    }

    async fn wait_until(self, due: Instant) {
        if self.is_exact {
            let sleep = move || std::thread::sleep(due.saturating_duration_since(Instant::now()));
            tokio::task::spawn_blocking(sleep).await.expect("sleeping does not panic");
        } else {
            tokio::time::sleep_until(due).await;
        }
    }
}

/// A latency on the clock of the runtime, which tests can pause. Its timers take up to two
/// milliseconds too long.
impl From<Duration> for Latency {
    fn from(round_trip: Duration) -> Self {
        Self { round_trip, is_exact: false }
    }
}

/// Starts an HTTPS server on 127.0.0.1 with this latency.
pub async fn https(
    identity: &TestCertificate,
    latency: impl Into<Latency>,
    behaviour: Handler,
) -> TestHttpServer {
    https_on(loopback().await, identity, latency.into(), behaviour)
}

/// The same on this listener.
pub fn https_on(
    listener: TcpListener,
    identity: &TestCertificate,
    latency: Latency,
    behaviour: Handler,
) -> TestHttpServer {
    let acceptor = TlsAcceptor::from(identity.server_config());
    TestHttpServer::with_connection_handler("https", listener, move |tcp| {
        let (acceptor, behaviour) = (acceptor.clone(), Arc::clone(&behaviour));
        async move {
            if let Ok(stream) = acceptor.accept(far(tcp, latency)).await {
                serve_http(stream, behaviour).await;
            }
        }
    })
}

/// The server's end of a connection with this latency.
pub(crate) fn far(tcp: TcpStream, latency: Latency) -> DuplexStream {
    let connected = Instant::now() + latency.round_trip;
    let (server, wire) = tokio::io::duplex(WINDOW);
    let (from_client, mut to_client) = tcp.into_split();
    let (mut from_server, mut to_server) = tokio::io::split(wire);
    let (sent, mut arriving) = mpsc::unbounded_channel();
    tokio::spawn(collect(from_client, sent, connected, latency.round_trip));
    tokio::spawn(async move {
        while let Some((due, bytes)) = arriving.recv().await {
            latency.wait_until(due).await;
            let bytes: Vec<u8> = bytes;
            if to_server.write_all(&bytes).await.is_err() {
                return;
            }
        }
        let _ = to_server.shutdown().await;
    });
    tokio::spawn(async move {
        let _ = tokio::io::copy(&mut from_server, &mut to_client).await;
        let _ = to_client.shutdown().await;
    });
    server
}

/// Reads bytes from the client and sends them to the other task with the time of their arrival.
async fn collect(
    mut from_client: OwnedReadHalf,
    sent: mpsc::UnboundedSender<(Instant, Vec<u8>)>,
    connected: Instant,
    round_trip: Duration,
) {
    let mut buffer = vec![0; 16 * 1024];
    while let Ok(length @ 1..) = from_client.read(&mut buffer).await {
        let due = Instant::now().max(connected) + round_trip;
        if sent.send((due, buffer[..length].to_vec())).is_err() {
            return;
        }
    }
}
