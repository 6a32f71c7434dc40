//! Serves TCP connections (RFC 7766). A connection can carry many requests, each answered as soon
//! as its answer is ready.
//!
//! A connection is closed when it is idle, when a message takes too long to arrive, or when the
//! client does not read its answers. A transfer continues as long as the client reads, however
//! slowly. If more than half of the connections are in use, idle ones are closed after one second.
//! Answers are sent before more requests are read, which limits the memory that a client can use.

use crate::counted;
use crate::net::request_handler::DnsRequestHandler;
use crate::server::{DnsRequestOutcome, DnsTransport};
use dynflare_datagram::client_subnet;
use parking_lot::Mutex;
use socket2::SockRef;
use std::collections::HashMap;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};

/// Limits for TCP clients.
#[derive(Clone, Copy, Debug)]
pub struct TcpLimits {
    /// The most connections at the same time.
    pub connections: usize,
    /// How long a connection may be idle.
    pub idle: Duration,
    /// How long a message may take to arrive after its first byte, and how long the client may
    /// accept no data while answers are waiting.
    pub progress_timeout: Duration,
    /// How long the client may accept no data during a transfer.
    pub transfer_timeout: Duration,
}

impl Default for TcpLimits {
    fn default() -> Self {
        Self {
            connections: 256,
            idle: Duration::from_secs(10),
            progress_timeout: Duration::from_secs(5),
            transfer_timeout: Duration::from_secs(60),
        }
    }
}

/// The most connections from one network (an IPv4 /24, an IPv6 /56). Loopback connections are not
/// counted.
const MAX_PER_NETWORK: usize = 32;
/// The most transfers at the same time.
const MAX_TRANSFERS: usize = 8;
/// The idle timeout while more than half of the connections are in use.
const BUSY_IDLE_TIMEOUT: Duration = Duration::from_secs(1);
/// The pause after the system could not accept a connection.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);
/// How many bytes are collected before they are sent.
const WRITE_SIZE: usize = 1 << 16;
/// The send buffer of a connection, in bytes. By default, Linux uses up to 4 MiB, and accepts no
/// data until a third of that has arrived. A slow client that reads would then look like one that
/// does not.
const SEND_BUFFER_SIZE: usize = 1 << 17;
/// How many updates of one connection may wait for the disk.
const MAX_WAITING: usize = 256;

/// The connections in use.
pub(super) struct TcpSlots {
    limits: TcpLimits,
    free: Arc<Semaphore>,
    transfers: Semaphore,
    networks: Mutex<HashMap<IpAddr, usize>>,
}

/// One of the limited number of connections; released on drop.
struct TcpSlot {
    _free: OwnedSemaphorePermit,
    slots: Arc<TcpSlots>,
    network: Option<IpAddr>,
}

impl TcpSlots {
    pub(super) fn new(limits: TcpLimits) -> Self {
        let free = Arc::new(Semaphore::new(limits.connections));
        Self { limits, free, transfers: Semaphore::new(MAX_TRANSFERS), networks: Mutex::default() }
    }

    /// Takes a slot. `None` if the client's network has too many connections.
    fn take(self: &Arc<Self>, free: OwnedSemaphorePermit, peer: IpAddr) -> Option<TcpSlot> {
        let peer = peer.to_canonical();
        let network = (!peer.is_loopback()).then(|| client_subnet(peer));
        if let Some(network) = network {
            let mut networks = self.networks.lock();
            let count = networks.entry(network).or_default();
            if *count >= MAX_PER_NETWORK {
                return None;
            }
            *count += 1;
        }
        Some(TcpSlot { _free: free, slots: Arc::clone(self), network })
    }

    fn idle(&self) -> Duration {
        let is_crowded = self.free.available_permits() * 2 < self.limits.connections;
        if is_crowded { BUSY_IDLE_TIMEOUT.min(self.limits.idle) } else { self.limits.idle }
    }
}

impl Drop for TcpSlot {
    fn drop(&mut self) {
        let Some(network) = self.network else { return };
        let mut networks = self.slots.networks.lock();
        if let Some(count) = networks.get_mut(&network) {
            *count -= 1;
            if *count == 0 {
                networks.remove(&network);
            }
        }
    }
}

/// Accepts connections until the task is dropped, which also closes them.
pub(super) async fn accept_connections(
    listener: TcpListener,
    slots: Arc<TcpSlots>,
    handler: Arc<DnsRequestHandler>,
) {
    let mut connections = JoinSet::new();
    loop {
        let accepted = async {
            // Nothing is accepted while all slots are in use. The kernel queues a few connections.
            let free = Arc::clone(&slots.free).acquire_owned().await;
            (free, listener.accept().await)
        };
        tokio::select! {
            accepted = accepted => match accepted {
                (Ok(free), Ok((stream, peer))) => {
                    let Some(slot) = slots.take(free, peer.ip()) else { continue };
                    let connection = TcpConnection::new(stream, peer, slot, Arc::clone(&handler));
                    // An error only concerns this client, so the result is ignored.
                    connections.spawn(connection.run());
                }
                (_, _) => tokio::time::sleep(ACCEPT_PAUSE).await,
            },
            Some(_) = connections.join_next() => {}
        }
    }
}

/// One connection.
struct TcpConnection {
    stream: TcpStream,
    from: SocketAddr,
    slot: TcpSlot,
    handler: Arc<DnsRequestHandler>,
    /// Received data that has not been processed.
    received: Vec<u8>,
    /// Data to be sent.
    output: Vec<u8>,
    /// Answers that are not ready yet.
    waiting: JoinSet<Vec<u8>>,
}

impl TcpConnection {
    fn new(
        stream: TcpStream,
        peer: SocketAddr,
        slot: TcpSlot,
        handler: Arc<DnsRequestHandler>,
    ) -> Self {
        let from = SocketAddr::new(peer.ip().to_canonical(), peer.port());
        let (received, output) = (Vec::with_capacity(1024), Vec::with_capacity(1024));
        Self { stream, from, slot, handler, received, output, waiting: JoinSet::new() }
    }

    async fn run(mut self) -> io::Result<()> {
        self.stream.set_nodelay(true)?;
        SockRef::from(&self.stream).set_send_buffer_size(SEND_BUFFER_SIZE)?;
        // When the first byte of an incomplete message arrived.
        let mut message_since = None;
        loop {
            self.requests().await?;
            self.send().await?;
            let limits = self.slot.slots.limits;
            if self.received.is_empty() {
                message_since = None;
            } else if message_since.is_none() {
                message_since = Some(Instant::now());
            }
            let deadline = match message_since {
                Some(since) => Some(since + limits.progress_timeout),
                None if self.waiting.is_empty() => Some(Instant::now() + self.slot.slots.idle()),
                // The client is waiting for an answer, so the connection is not idle.
                None => None,
            };
            let full = self.waiting.len() >= MAX_WAITING;
            let quiet = tokio::time::sleep_until(deadline.unwrap_or_else(Instant::now));
            let before = self.received.len();
            tokio::select! {
                biased;
                Some(done) = self.waiting.join_next() => self.push(&done.unwrap_or_default()),
                count = self.stream.read_buf(&mut self.received), if !full => {
                    if count? == 0 {
                        return self.last_answers().await;
                    }
                    // A complete message restarts the timeout for the next one.
                    if before > 0 && self.has_message() {
                        message_since = None;
                    }
                }
                () = quiet, if deadline.is_some() => return Ok(()),
            }
        }
    }

    /// The client has closed its sending side, but may still read answers.
    async fn last_answers(&mut self) -> io::Result<()> {
        while let Some(done) = self.waiting.join_next().await {
            self.push(&done.unwrap_or_default());
            self.send().await?;
        }
        Ok(())
    }

    fn has_message(&self) -> bool {
        counted::take(&mut self.received.as_slice()).is_some()
    }

    /// Answers all complete requests that have arrived.
    async fn requests(&mut self) -> io::Result<()> {
        let mut received = std::mem::take(&mut self.received);
        let mut at = 0;
        while self.waiting.len() < MAX_WAITING {
            let Some(request) = counted::take(&mut &received[at..]) else { break };
            at += 2 + request.len();
            self.request(request).await?;
            if self.output.len() >= WRITE_SIZE {
                self.send().await?;
            }
        }
        received.drain(..at);
        // Frees the memory that a large number of requests needed.
        received.shrink_to(WRITE_SIZE);
        self.received = received;
        Ok(())
    }

    async fn request(&mut self, request: &[u8]) -> io::Result<()> {
        let start = self.output.len();
        self.output.extend_from_slice(&[0, 0]);
        match self.handler.answer(request, self.from, DnsTransport::Tcp, &mut self.output) {
            DnsRequestOutcome::Done => {
                let length = u16::try_from(self.output.len() - start - 2).unwrap_or_default();
                if length == 0 {
                    // The request gets no answer. An answer that is too long for a message cannot
                    // occur.
                    self.output.truncate(start);
                } else {
                    self.output[start..start + 2].copy_from_slice(&length.to_be_bytes());
                }
            }
            DnsRequestOutcome::Update(prepared) => {
                self.output.truncate(start);
                self.waiting.spawn(async { prepared.submit_and_wait().await.unwrap_or_default() });
            }
            DnsRequestOutcome::Transfer(messages) => {
                self.output.truncate(start);
                let slots = Arc::clone(&self.slot.slots);
                let _permit = timeout(slots.limits.idle * 3, slots.transfers.acquire()).await?;
                // Messages are created only as fast as the client reads them.
                let limit = slots.limits.transfer_timeout;
                for message in messages {
                    self.push(&message);
                    if self.output.len() >= WRITE_SIZE {
                        self.send_within(limit).await?;
                    }
                }
                self.send_within(limit).await?;
            }
        }
        Ok(())
    }

    fn push(&mut self, message: &[u8]) {
        if (1..=usize::from(u16::MAX)).contains(&message.len()) {
            counted::push(&mut self.output, message);
        }
    }

    async fn send(&mut self) -> io::Result<()> {
        self.send_within(self.slot.slots.limits.progress_timeout).await
    }

    /// Sends the waiting data. Fails if the client accepts none of it for this long.
    async fn send_within(&mut self, progress_timeout: Duration) -> io::Result<()> {
        let mut rest = self.output.as_slice();
        while !rest.is_empty() {
            match timeout(progress_timeout, self.stream.write(rest)).await?? {
                0 => return Err(io::ErrorKind::WriteZero.into()),
                sent => rest = &rest[sent..],
            }
        }
        self.output.clear();
        self.output.shrink_to(WRITE_SIZE);
        Ok(())
    }
}

#[cfg(test)]
mod tests;
