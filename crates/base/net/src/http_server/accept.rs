//! Accepts connections with limits on their number and duration.
//!
//! While the limit is reached, no connection is accepted. The kernel queues some and rejects the
//! others.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::{TcpListener, TcpStream};
#[cfg(unix)]
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

/// The pause after `accept` has failed, for example because there are too many open files.
const RETRY_DELAY: Duration = Duration::from_millis(50);

/// A source of incoming connections.
pub trait ConnectionListener: Send + 'static {
    /// The type of a connection.
    type Stream: Send + 'static;
    /// The address of the remote end.
    type Peer: Send + 'static;

    /// Accepts the next connection.
    fn next(&self) -> impl Future<Output = io::Result<(Self::Stream, Self::Peer)>> + Send;
}

impl ConnectionListener for TcpListener {
    type Stream = TcpStream;
    type Peer = SocketAddr;

    async fn next(&self) -> io::Result<(TcpStream, SocketAddr)> {
        self.accept().await
    }
}

#[cfg(unix)]
impl ConnectionListener for UnixListener {
    type Stream = UnixStream;
    type Peer = tokio::net::unix::SocketAddr;

    async fn next(&self) -> io::Result<(UnixStream, Self::Peer)> {
        self.accept().await
    }
}

/// The limits for connections.
#[derive(Clone, Copy, Debug)]
pub struct AcceptLimits {
    /// The maximum number of simultaneous connections.
    pub connections: usize,
    /// The maximum duration of a connection.
    pub timeout: Duration,
}

/// Accepts connections forever and calls `serve` for each. Dropping the future closes all
/// connections.
pub async fn accept_connections<L: ConnectionListener, F: Future<Output = ()> + Send + 'static>(
    listener: L,
    limits: AcceptLimits,
    serve: impl Fn(L::Stream, L::Peer) -> F,
) {
    accept_until(listener, limits, serve, std::future::pending()).await;
}

/// Accepts connections until `stop` completes, and then waits until all connections have ended.
pub(crate) async fn accept_until<L: ConnectionListener, F: Future<Output = ()> + Send + 'static>(
    listener: L,
    limits: AcceptLimits,
    serve: impl Fn(L::Stream, L::Peer) -> F,
    stop: impl Future<Output = ()>,
) {
    let permits = Arc::new(Semaphore::new(limits.connections));
    let mut connections = JoinSet::new();
    let mut stop = std::pin::pin!(stop);
    loop {
        let accepted = async {
            let permit = Arc::clone(&permits).acquire_owned().await;
            (permit, listener.next().await)
        };
        tokio::select! {
            (permit, accepted) = accepted => match accepted {
                Ok((stream, peer)) => {
                    let serve = serve(stream, peer);
                    connections.spawn(async move {
                        let _in_time = tokio::time::timeout(limits.timeout, serve).await;
                        drop(permit);
                    });
                }
                Err(_) => tokio::time::sleep(RETRY_DELAY).await,
            },
            Some(_) = connections.join_next() => {}
            () = &mut stop => break,
        }
    }
    // The system rejects further connections.
    drop(listener);
    while connections.join_next().await.is_some() {}
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::io::AsyncReadExt;
    use tokio::time::Instant;

    #[dynflare_testkit::test(start_paused)]
    async fn a_connection_above_the_limit_waits_until_another_one_times_out() {
        let listener = TcpListener::bind(("127.0.0.1", 0)).await.expect("loopback has free ports");
        let address = listener.local_addr().expect("a bound listener has an address");
        // Both wait in the kernel's queue, so only the limit can delay the second one.
        let _first = TcpStream::connect(address).await.expect("the kernel queues it");
        let _second = TcpStream::connect(address).await.expect("the kernel queues it");

        let (sender, mut starts) = tokio::sync::mpsc::unbounded_channel();
        let serve = move |mut stream: TcpStream, _| {
            sender.send(Instant::now()).expect("the receiver is open");
            // No data ever arrives, so this lasts until the time limit.
            async move { drop(stream.read_u8().await) }
        };
        let timeout = Duration::from_secs(5);
        tokio::spawn(accept_connections(listener, AcceptLimits { connections: 1, timeout }, serve));

        let first = starts.recv().await.expect("the first connection is served");
        let second = starts.recv().await.expect("the second connection is served");
        assert_eq!((second - first).as_secs(), timeout.as_secs());
    }
}
