//! Name servers on loopback whose answers a test scripts.

use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_engine::confirm::{ConfirmationRequest, ConfirmationSettings, Confirmer, Resolvers};
use dynflare_net::{Network, NetworkSettings};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, UdpSocket};

pub(crate) const NEW: &str = "203.0.113.7";
pub(crate) const OLD: &str = "203.0.113.6";

pub(crate) const ZONE: &str = "example.org";

pub(crate) const HOME: &str = "home.example.org";

pub(crate) fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

pub(crate) fn question(values: &[&str], extra_servers: &[SocketAddr]) -> ConfirmationRequest {
    ConfirmationRequest {
        zone: name(ZONE),
        key: RrSetKey { name: name(HOME), rtype: RecordType::A },
        values: values.iter().map(ToString::to_string).collect(),
        removed_values: Vec::new(),
        extra_servers: extra_servers.to_vec(),
    }
}

pub(crate) fn confirming(resolver: SocketAddr, port: u16) -> Confirmer {
    let options = ConfirmationSettings {
        resolvers: Resolvers::Addresses(vec![resolver]),
        port,
        ..ConfirmationSettings::default()
    };
    Confirmer::new(Network::new(NetworkSettings::default()), options)
}

/// The end of the question section of a message.
pub(crate) fn question_end(message: &[u8]) -> usize {
    let mut at = 12;
    while message[at] != 0 {
        at += usize::from(message[at]) + 1;
    }
    at + 5
}

/// The name in lower case and the type that a message asks for.
pub(crate) fn asked(message: &[u8]) -> (String, u16) {
    let (mut at, mut labels) = (12, Vec::new());
    while message[at] != 0 {
        let length = usize::from(message[at]);
        labels.push(String::from_utf8_lossy(&message[at + 1..=at + length]).to_lowercase());
        at += length + 1;
    }
    (labels.join("."), u16::from_be_bytes([message[at + 1], message[at + 2]]))
}

/// A response with these records, given as type and data. All have the name in the question.
pub(crate) fn answer(message: &[u8], records: &[(u16, Vec<u8>)]) -> Vec<u8> {
    let mut octets = message[..question_end(message)].to_vec();
    octets[2] |= 0x84;
    octets[7] = u8::try_from(records.len()).expect("few");
    octets[8..12].fill(0);
    for (rtype, data) in records {
        octets.extend([0xc0, 12]);
        octets.extend(rtype.to_be_bytes());
        octets.extend([0, 1, 0, 0, 0, 60]);
        octets.extend(u16::try_from(data.len()).expect("short").to_be_bytes());
        octets.extend(data);
    }
    octets
}

pub(crate) fn server_failure(message: &[u8]) -> Vec<u8> {
    let mut octets = answer(message, &[]);
    octets[3] |= 2;
    octets
}

pub(crate) fn wire_name(text: &str) -> Vec<u8> {
    let labels = text
        .split('.')
        .map(|label| [&[u8::try_from(label.len()).expect("short")], label.as_bytes()].concat());
    labels.chain([vec![0]]).collect::<Vec<_>>().concat()
}

/// Returns a simulated server's responses to a message. The second argument is true for TCP.
pub(crate) type Play = dyn Fn(&[u8], bool) -> Vec<Vec<u8>> + Send + Sync;

/// A port for several simulated servers, each with its own address.
pub(crate) struct Place {
    pub(crate) port: u16,
    pub(crate) next: u8,
    pub(crate) names: Arc<Mutex<Vec<(String, Ipv4Addr)>>>,
}

impl Place {
    pub(crate) fn at(port: u16) -> Self {
        Self { port, next: 2, names: Arc::default() }
    }

    /// The port stays reserved, because the servers can run longer than this value exists.
    pub(crate) fn anywhere() -> Self {
        Self::at(dynflare_testkit::port::free().expect("a free port"))
    }

    /// Lists a server for the zone without starting it.
    pub(crate) fn list(&mut self, address: Ipv4Addr) {
        let mut names = self.names.lock().expect("the mutex is not poisoned");
        let name = format!("ns{}.example.net", names.len() + 1);
        names.push((name, address));
    }

    /// Starts another server of the zone.
    pub(crate) async fn play(
        &mut self,
        play: impl Fn(&[u8], bool) -> Vec<Vec<u8>> + Send + Sync + 'static,
    ) -> SocketAddr {
        let address = Ipv4Addr::new(127, 0, 53, self.next);
        self.next += 1;
        self.list(address);
        serve((address, self.port).into(), Arc::new(play)).await
    }

    /// Starts the resolver.
    pub(crate) async fn resolver(&self) -> SocketAddr {
        self.resolver_with(|_| None).await
    }

    /// Starts a resolver that prefers the responses of `exception`.
    pub(crate) async fn resolver_with(
        &self,
        exception: impl Fn(&[u8]) -> Option<Vec<Vec<u8>>> + Send + Sync + 'static,
    ) -> SocketAddr {
        let names = Arc::clone(&self.names);
        let play = move |message: &[u8], _| {
            if let Some(responses) = exception(message) {
                return responses;
            }

            let names = names.lock().expect("the mutex is not poisoned");
            let records = match asked(message) {
                (zone, 2) if zone == ZONE => {
                    names.iter().map(|(name, _)| (2, wire_name(&name.to_uppercase()))).collect()
                }
                (host, 1) => {
                    let of = names.iter().filter(|(name, _)| *name == host);
                    of.map(|(_, address)| (1, address.octets().to_vec())).collect()
                }
                _ => Vec::new(),
            };
            vec![answer(message, &records)]
        };
        serve("127.0.0.1:0".parse().expect("an address"), Arc::new(play)).await
    }

    pub(crate) async fn confirming(&self) -> Confirmer {
        confirming(self.resolver().await, self.port)
    }

    /// A confirmer whose resolver prefers the responses of `exception`.
    pub(crate) async fn confirming_with(
        &self,
        exception: impl Fn(&[u8]) -> Option<Vec<Vec<u8>>> + Send + Sync + 'static,
    ) -> Confirmer {
        confirming(self.resolver_with(exception).await, self.port)
    }
}

/// Binds a UDP and a TCP socket to the same port.
async fn bound(at: SocketAddr) -> (UdpSocket, TcpListener) {
    for _ in 0..20 {
        let socket = UdpSocket::bind(at).await.expect("the address is free");
        let at = socket.local_addr().expect("a bound socket has an address");
        // The port may be in use for TCP. Then another one is tried.
        if let Ok(listener) = TcpListener::bind(at).await {
            return (socket, listener);
        }
    }
    panic!("no port is free at {at}");
}

pub(crate) async fn serve(at: SocketAddr, play: Arc<Play>) -> SocketAddr {
    let (socket, listener) = bound(at).await;
    let at = socket.local_addr().expect("a bound socket has an address");
    let over_tcp = Arc::clone(&play);
    tokio::spawn(async move {
        let mut buffer = [0; 1500];
        while let Ok((length, from)) = socket.recv_from(&mut buffer).await {
            for answer in play(&buffer[..length], false) {
                let _ = socket.send_to(&answer, from).await;
            }
        }
    });
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            let Ok(length) = stream.read_u16().await else { continue };
            let mut message = vec![0; usize::from(length)];
            if stream.read_exact(&mut message).await.is_ok() {
                for answer in over_tcp(&message, true) {
                    let length = u16::try_from(answer.len()).expect("short").to_be_bytes();
                    let _ = stream.write_all(&[&length, answer.as_slice()].concat()).await;
                }
            }
        }
    });
    at
}
