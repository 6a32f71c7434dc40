//! The threads that receive and answer datagrams.

use crate::joined_thread::JoinedThread;
use crate::stop::{StopReceiver, StopSender, pipe};
use quinn_udp::{BATCH_SIZE, RecvMeta, Transmit, UdpSocketState};
use rustix::event::{PollFd, PollFlags, poll};
use std::io::{self, IoSliceMut};
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// Buffer size for one datagram, or for several that the kernel has combined (`UDP_GRO`). Memory
/// pages that are never written cost nothing.
const BUFFER_SIZE: usize = 1 << 16;
/// The pause after a receive error, for example if the system has no memory or the network is down.
const ERROR_PAUSE: Duration = Duration::from_millis(50);

/// A received datagram.
#[derive(Debug)]
pub struct IncomingDatagram<'a> {
    /// Its contents.
    pub octets: &'a [u8],
    /// The sender. An IPv4 address is never reported as an IPv4-mapped IPv6 address.
    pub from: SocketAddr,
    addresses: AddressPair,
    socket: &'a Arc<Socket>,
}

impl IncomingDatagram<'_> {
    /// A handle for sending the answer later.
    pub fn later(&self) -> ReplyHandle {
        ReplyHandle { socket: Arc::clone(self.socket), addresses: self.addresses }
    }
}

/// Sends an answer to the client at a later time.
#[derive(Debug)]
pub struct ReplyHandle {
    socket: Arc<Socket>,
    addresses: AddressPair,
}

impl ReplyHandle {
    /// Sends the answer. It is lost if the system cannot send it now.
    pub fn send(&self, octets: &[u8]) {
        self.socket.send(self.addresses, octets);
    }
}

#[derive(Clone, Copy, Debug)]
struct AddressPair {
    /// The addresses in the form in which the kernel reported them.
    peer: SocketAddr,
    local: Option<IpAddr>,
}

#[derive(Debug)]
struct Socket {
    socket: UdpSocket,
    /// `None` if the system does not support batches and destination addresses, such as Wine.
    state: Option<UdpSocketState>,
}

impl Socket {
    /// Without destination addresses, only a socket with a single address answers from the correct
    /// one.
    fn new(socket: UdpSocket) -> io::Result<Self> {
        let state = match UdpSocketState::new((&socket).into()) {
            Err(error) if socket.local_addr()?.ip().is_unspecified() => return Err(error),
            state => state.ok(),
        };
        socket.set_nonblocking(true)?;
        Ok(Self { socket, state })
    }

    /// Receives datagrams, and returns how many buffers they fill.
    fn receive(&self, buffers: &mut [IoSliceMut<'_>], meta: &mut [RecvMeta]) -> io::Result<usize> {
        if let Some(state) = &self.state {
            return state.recv((&self.socket).into(), buffers, meta);
        }
        let (length, from) = self.socket.recv_from(&mut buffers[0])?;
        meta[0] = RecvMeta::default();
        (meta[0].addr, meta[0].len, meta[0].stride) = (from, length, length);
        Ok(1)
    }

    fn send(&self, addresses: AddressPair, contents: &[u8]) {
        let transmit = Transmit {
            destination: addresses.peer,
            ecn: None,
            contents,
            segment_size: None,
            src_ip: addresses.local,
        };
        // Datagrams can get lost anyway; the client repeats its request.
        let _lost = match &self.state {
            Some(state) => state.try_send((&self.socket).into(), &transmit),
            None => self.socket.send_to(contents, addresses.peer).map(drop),
        };
    }
}

/// Serves sockets, each on its own thread. The threads end when this is dropped.
#[derive(Debug)]
pub struct DatagramServer {
    // Fields are dropped in this order.
    /// Wakes the waiting threads when it is dropped.
    _wake: StopSender,
    /// Stops threads that are too busy to wait.
    stop: Arc<AtomicBool>,
    threads: Vec<JoinedThread>,
}

impl DatagramServer {
    /// Serves every socket on a thread with this name and its own handler.
    ///
    /// A handler appends the answer to the vector, which is empty. If it stays empty, nothing is
    /// sent. After a panic, only this datagram stays unanswered.
    pub fn serve<A: FnMut(&IncomingDatagram<'_>, &mut Vec<u8>) + Send + 'static>(
        name: &str,
        sockets: Vec<UdpSocket>,
        mut new_handler: impl FnMut() -> A,
    ) -> io::Result<Self> {
        let (stop_receiver, stop_sender) = pipe()?;
        let mut serving = Self { _wake: stop_sender, stop: Arc::default(), threads: Vec::new() };
        for socket in sockets {
            let socket = Arc::new(Socket::new(socket)?);
            let (stop, stop_receiver, answer) =
                (Arc::clone(&serving.stop), stop_receiver.try_clone()?, new_handler());
            let work = move || serve(&socket, &stop, &stop_receiver, answer);
            serving.threads.push(JoinedThread::spawn(name, work)?);
        }
        Ok(serving)
    }
}

impl Drop for DatagramServer {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
    }
}

fn serve(
    socket: &Arc<Socket>,
    stop: &AtomicBool,
    stop_receiver: &StopReceiver,
    mut answer: impl FnMut(&IncomingDatagram<'_>, &mut Vec<u8>),
) {
    let mut buffers = vec![0; BUFFER_SIZE * BATCH_SIZE];
    let mut out = Vec::with_capacity(4096);
    let mut meta = [RecvMeta::default(); BATCH_SIZE];
    while !stop.load(Ordering::Relaxed) {
        let mut chunks = buffers.chunks_mut(BUFFER_SIZE);
        let mut slices: [IoSliceMut<'_>; BATCH_SIZE] =
            std::array::from_fn(|_| IoSliceMut::new(chunks.next().unwrap_or_default()));
        match socket.receive(&mut slices, &mut meta) {
            Ok(count) => {
                for (buffer, meta) in slices.iter().zip(&meta).take(count) {
                    let datagram = buffer.get(..meta.len).unwrap_or_default();
                    // An answer cannot be sent to port 0.
                    if meta.addr.port() == 0 {
                        continue;
                    }
                    let addresses = AddressPair { peer: meta.addr, local: meta.dst_ip };
                    let from = SocketAddr::new(meta.addr.ip().to_canonical(), meta.addr.port());
                    for octets in datagram.chunks(meta.stride.max(1)) {
                        let datagram = IncomingDatagram { octets, from, addresses, socket };
                        out.clear();
                        // After a panic, the answer may be incomplete and is not sent.
                        let is_complete =
                            catch_unwind(AssertUnwindSafe(|| answer(&datagram, &mut out))).is_ok();
                        if is_complete && !out.is_empty() {
                            socket.send(addresses, &out);
                        }
                    }
                }
            }
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => wait(socket, stop_receiver),
            // On Windows: the port of an earlier client is closed.
            Err(error) if error.kind() == io::ErrorKind::ConnectionReset => {}
            Err(_) => std::thread::sleep(ERROR_PAUSE),
        }
    }
}

/// Waits for a datagram or the stop signal.
fn wait(socket: &Socket, stop_receiver: &StopReceiver) {
    let mut both =
        [PollFd::new(&socket.socket, PollFlags::IN), PollFd::new(stop_receiver, PollFlags::IN)];
    // After an interruption, the next receive finds no datagram and the thread waits again.
    let _woken = poll(&mut both, None);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bind;
    use dynflare_testkit::harness::uninterrupted;
    use dynflare_testkit::skipped::{MachineLimit, skip};

    fn served(address: &str, count: usize) -> (DatagramServer, u16) {
        let sockets =
            bind(address.parse().expect("an address"), count).expect("there are free ports");
        let port = sockets[0].local_addr().expect("a bound socket has an address").port();
        let answer = || {
            |datagram: &IncomingDatagram<'_>, out: &mut Vec<u8>| match datagram.octets {
                b"panic" => panic!("the test causes this panic"),
                b"later" => datagram.later().send(b"now"),
                b"silence" => {}
                _ => out.extend(datagram.from.to_string().into_bytes()),
            }
        };
        (DatagramServer::serve("test", sockets, answer).expect("threads start"), port)
    }

    /// A socket that only receives from this peer.
    fn client(own: &str, peer: (&str, u16)) -> UdpSocket {
        let socket = UdpSocket::bind((own, 0)).expect("there are free ports");
        socket.connect(peer).expect("connecting on loopback works");
        socket.set_read_timeout(Some(Duration::from_secs(20))).expect("a time-out");
        socket
    }

    fn ask(socket: &UdpSocket, octets: &[u8]) -> String {
        socket.send(octets).expect("sending on loopback works");
        let mut answer = [0; 100];
        let length = uninterrupted(|| socket.recv(&mut answer)).expect("an answer");
        String::from_utf8_lossy(&answer[..length]).into_owned()
    }

    /// Whether the kernel lets a socket with a wildcard address choose the source of a datagram.
    fn can_choose_source_address() -> bool {
        let sender = UdpSocket::bind("0.0.0.0:0").expect("there are free ports");
        let receiver = UdpSocket::bind("127.0.0.1:0").expect("there are free ports");
        let source = IpAddr::from([127, 0, 0, 2]);
        let transmit = Transmit {
            destination: receiver.local_addr().expect("a bound socket has an address"),
            ecn: None,
            contents: b"probe",
            segment_size: None,
            src_ip: Some(source),
        };

        let state = UdpSocketState::new((&sender).into());
        state.and_then(|state| state.try_send((&sender).into(), &transmit)).is_ok()
            && receiver.recv_from(&mut [0; 5]).expect("loopback delivers").1.ip() == source
    }

    #[test]
    fn answers_from_the_address_that_received_the_request() {
        if !can_choose_source_address() {
            return skip(MachineLimit::NoSourceAddress);
        }

        for (address, peers) in [
            ("0.0.0.0:0", &["127.0.0.1", "127.0.0.2", "127.1.2.3"][..]),
            ("[::]:0", &["127.0.0.2", "::1"]),
            ("127.0.0.2:0", &["127.0.0.2"]),
        ] {
            let (_serving, port) = served(address, 2);
            // Some containers lack `::1`.
            for peer in peers.iter().filter(|peer| UdpSocket::bind((**peer, 0)).is_ok()) {
                let own = if peer.contains(':') { "::1" } else { "127.0.0.9" };
                let socket = client(own, (peer, port));
                let me = socket.local_addr().expect("a bound socket has an address");
                assert_eq!(ask(&socket, b"who"), me.to_string(), "{address} asked at {peer}");
                assert_eq!(ask(&socket, b"later"), "now");
            }
        }
    }

    #[test]
    fn a_socket_answers_on_a_system_without_batches() {
        let socket = UdpSocket::bind("127.0.0.1:0").expect("there are free ports");
        let port = socket.local_addr().expect("a bound socket has an address").port();
        let (plain, client) =
            (Socket { socket, state: None }, client("127.0.0.1", ("127.0.0.1", port)));
        client.send(b"question").expect("sending on loopback works");
        let (mut buffer, mut meta) = ([0; 16], [RecvMeta::default()]);
        let count =
            plain.receive(&mut [IoSliceMut::new(&mut buffer)], &mut meta).expect("a datagram");
        assert_eq!((count, meta[0].stride, &buffer[..meta[0].len]), (1, 8, &b"question"[..]));
        plain.send(AddressPair { peer: meta[0].addr, local: None }, b"answer");
        assert_eq!(ask(&client, b"question"), "answer");
    }

    #[test]
    fn a_panic_or_an_empty_datagram_does_not_stop_the_server() {
        let (_serving, port) = served("127.0.0.1:0", 1);
        let socket = client("127.0.0.1", ("127.0.0.1", port));
        for octets in [&b"panic"[..], b"", b"silence"] {
            socket.send(octets).expect("sending on loopback works");
        }
        // A single thread answers in order, so this is the first answer.
        assert_eq!(ask(&socket, b"later"), "now");
    }

    #[test]
    fn several_sockets_answer_all_clients() {
        let (serving, port) = served("127.0.0.1:0", 4);
        for _ in 0..64 {
            let socket = client("127.0.0.1", ("127.0.0.1", port));
            assert_eq!(ask(&socket, b"who"), socket.local_addr().expect("bound").to_string());
        }
        drop(serving);
        let again = bind(("127.0.0.1".parse::<IpAddr>().expect("an address"), port).into(), 1);
        assert!(again.is_ok(), "the threads have ended and closed their sockets");
    }
}
