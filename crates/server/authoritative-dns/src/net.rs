//! Connects the name server to the network: UDP, TCP, and NOTIFY messages to secondaries.
//!
//! [`bind`] opens sockets unless the caller already has them, and [`DnsListener`] serves them until
//! it is dropped. `udp` uses one thread per socket. `tcp` and `notify` share another thread with
//! its own runtime, so that a long transfer does not delay answers over UDP. `request_handler`
//! contains the state that they share, and `limit` and `whoami` handle requests before the name
//! server does.

mod limit;
mod notify;
mod request_handler;
mod tcp;
mod udp;
mod whoami;

use self::request_handler::{DnsBackend, DnsRequestHandler};
use self::tcp::TcpSlots;
use crate::server::NameServer;
use dynflare_datagram::{DatagramServer, JoinedThread};
use socket2::{Domain, Protocol, Socket, Type};
use std::io;
use std::net::{SocketAddr, TcpListener, UdpSocket};
use std::sync::Arc;
use tokio::sync::oneshot;

pub use crate::settings::SecondaryServer;
pub use limit::ResponseRateLimits;
pub use request_handler::{DnsCounters, DnsListenerSettings};
pub use tcp::TcpLimits;

/// How many connections the kernel queues.
const TCP_BACKLOG: i32 = 1024;

/// The sockets of a name server.
#[derive(Debug, Default)]
pub struct Sockets {
    /// UDP sockets, served by one thread each.
    pub udp: Vec<UdpSocket>,
    /// TCP listeners.
    pub tcp: Vec<TcpListener>,
}

/// Opens UDP and TCP sockets at an address. It gets as many UDP sockets as the machine has cores,
/// at most four, if the system distributes datagrams among them. With port 0, the kernel chooses a
/// port that is free for both protocols.
pub fn bind(address: SocketAddr) -> io::Result<Sockets> {
    let count = std::thread::available_parallelism().map_or(1, usize::from).min(4);
    let mut attempts_left = 20;
    loop {
        let tcp = listen(address)?;
        match dynflare_datagram::bind(tcp.local_addr()?, count) {
            Ok(udp) => return Ok(Sockets { udp, tcp: vec![tcp] }),
            // The TCP port that the kernel chose is in use for UDP.
            Err(_) if address.port() == 0 && attempts_left > 0 => attempts_left -= 1,
            Err(error) => return Err(error),
        }
    }
}

/// Opens a TCP listener. An IPv6 wildcard address also receives IPv4, whatever the default of the
/// system.
pub fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP))?;
    #[cfg(unix)]
    socket.set_reuse_address(true)?;
    if address.is_ipv6() && address.ip().is_unspecified() {
        socket.set_only_v6(false)?;
    }
    socket.bind(&address.into())?;
    socket.listen(TCP_BACKLOG)?;
    Ok(socket.into())
}

/// A name server on the network. Its threads and connections end when it is dropped.
pub struct DnsListener {
    addresses: Vec<SocketAddr>,
    // Fields are dropped in this order.
    _datagrams: DatagramServer,
    /// Nothing is sent on this channel. The thread ends when it closes.
    _stop: oneshot::Sender<()>,
    _thread: JoinedThread,
    handler: Arc<DnsRequestHandler>,
}

impl DnsListener {
    /// Serves the sockets, and notifies the secondaries of changes.
    pub fn start(
        server: NameServer,
        sockets: Sockets,
        streams: TcpLimits,
        settings: DnsListenerSettings,
    ) -> io::Result<Self> {
        let addresses =
            sockets.tcp.iter().map(TcpListener::local_addr).collect::<io::Result<_>>()?;
        let handler = Arc::new(DnsRequestHandler::new(DnsBackend::new(server, settings)));
        // Done before the runtime is created: if this fails, no runtime is dropped inside the
        // caller's own runtime, which would panic.
        let datagrams = udp::serve(sockets.udp, &handler)?;
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let slots = Arc::new(TcpSlots::new(streams));
        for listener in sockets.tcp {
            let _inside = runtime.enter();
            listener.set_nonblocking(true)?;
            let listener = tokio::net::TcpListener::from_std(listener)?;
            runtime.spawn(tcp::accept_connections(
                listener,
                Arc::clone(&slots),
                Arc::clone(&handler),
            ));
        }
        runtime.spawn(notify::notify_secondaries(handler.backend.subscribe()));
        let (stop, stopped) = oneshot::channel();
        let thread = JoinedThread::spawn("dns-tcp", move || drop(runtime.block_on(stopped)))?;
        Ok(Self { addresses, _datagrams: datagrams, _stop: stop, _thread: thread, handler })
    }

    /// The TCP addresses. They are also the UDP addresses if [`bind`] opened the sockets.
    pub fn addresses(&self) -> &[SocketAddr] {
        &self.addresses
    }

    /// Replaces the name server and its settings behind the sockets. Connections stay open, and the
    /// secondaries are notified again.
    pub fn replace_name_server(&self, server: NameServer, settings: DnsListenerSettings) {
        self.handler.backend.send_replace(DnsBackend::new(server, settings));
    }

    /// The counters since the start.
    pub fn counters(&self) -> DnsCounters {
        self.handler.counters()
    }
}
