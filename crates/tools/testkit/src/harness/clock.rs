//! Lets tests use a paused clock together with real sockets and programs.
//!
//! When all tasks wait, Tokio's paused clock jumps to the next timer. If a request is still on its
//! way through the kernel, that timer is its timeout. Linux usually delivers on loopback within the
//! sending call, but it can queue the packet instead, and gVisor always does.
//!
//! So the harness first sends bytes over connections of its own. They pass the same queues, and
//! therefore arrive after the test's packets, however busy the machine is.

use std::io::{self, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{LazyLock, mpsc};
use tokio::time::Instant;

/// The kernel has a queue for each CPU, and chooses one by the ports of a connection.
const CONNECTIONS: usize = 8;

/// A packet can cause further ones before a task notices it: the TCP handshake has three.
const HOPS: usize = 3;

/// Whether this kernel regularly delivers packets after the sending call has returned.
static QUEUES_PACKETS: LazyLock<bool> = LazyLock::new(|| {
    let mut probes = (0..4 * CONNECTIONS).map(|_| Probe::connect());
    probes.any(|probe| (0..8).any(|_| !probe.arrives_at_once()))
});

thread_local! {
    static PROBES: Vec<Probe> = {
        // Otherwise, a packet can only wait at the sender's own CPU.
        let count = if *QUEUES_PACKETS { CONNECTIONS } else { 1 };
        (0..count).map(|_| Probe::connect()).collect()
    };
}

/// Keeps a paused clock from jumping until this is dropped, for example while a program starts. The
/// test can still move the clock with `tokio::time::advance`.
#[must_use]
pub struct ClockHold {
    _held: mpsc::Sender<()>,
}

impl ClockHold {
    /// Holds the clock of the current runtime.
    pub fn start() -> Self {
        // Tokio's clock does not jump while a blocking task runs.
        let (held, released) = mpsc::channel();
        tokio::task::spawn_blocking(move || released.recv());
        Self { _held: held }
    }
}

/// The runtime calls this when all tasks wait, before it checks their sockets.
pub(super) fn wait_for_packets_if_paused() {
    if !is_paused() {
        return;
    }

    let hops = if *QUEUES_PACKETS { HOPS } else { 1 };
    PROBES.with(|probes| {
        for _ in 0..hops {
            probes.iter().for_each(Probe::send);
            probes.iter().try_for_each(Probe::receive).expect("loopback delivers");
        }
    });
}

/// Tokio has no function for this, but a paused clock shows the same time twice.
fn is_paused() -> bool {
    Instant::now().elapsed().is_zero()
}

/// Both ends of a connection on loopback.
struct Probe {
    sender: TcpStream,
    receiver: TcpStream,
}

impl Probe {
    fn connect() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("loopback has free ports");
        let sender = listener.local_addr().and_then(TcpStream::connect).expect("it listens");
        sender.set_nodelay(true).expect("the option is supported");

        let (receiver, _) = listener.accept().expect("a connection");
        Self { sender, receiver }
    }

    fn send(&self) {
        (&self.sender).write_all(&[0]).expect("the connection is open");
    }

    fn receive(&self) -> io::Result<()> {
        (&self.receiver).read_exact(&mut [0])
    }

    fn arrives_at_once(&self) -> bool {
        self.receiver.set_nonblocking(true).expect("the option is supported");
        self.send();
        self.receive().is_ok()
    }
}
