//! Name servers and a resolver with faults. They forward queries to the real ones, unless a test
//! gives them a script.

use super::home::SimulatedHome;
use super::provider::OTHER_ADDRESS;
use domain::base::iana::Rcode;
use domain::base::{Message, MessageBuilder, Rtype};
use domain::rdata::A;
use dynflare_testkit::lab::{LabBind, LabHost, NetworkLab};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::net::UdpSocket;
use tokio::task::JoinHandle;
use tokio::time::timeout;

const RESOLVER: &str = "198.51.100.100";

/// A generous time limit for the real server on a busy machine.
const PATIENCE: Duration = Duration::from_secs(20);

/// What a server does with a query.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reaction {
    /// It returns the answer of the real server.
    Forward,
    /// It only has an A record with [`OTHER_ADDRESS`].
    OtherAddress,
    NoSuchName,
    Refuse,
    ServerFailure,
    Ignore,
}

pub(super) struct Query {
    /// In lower case, without the final dot.
    pub(super) name: String,
    pub(super) rtype: Rtype,
}

type Script = Arc<Mutex<Box<dyn FnMut(&Query) -> Reaction + Send>>>;

/// A server on the Internet, for UDP over IPv4. It ends when the value is dropped.
pub(super) struct ScriptedServer {
    script: Script,
    task: JoinHandle<()>,
}

impl ScriptedServer {
    /// Starts servers that become the public name servers of the zone.
    pub(super) fn start_name_servers<const COUNT: usize>(home: &SimulatedHome) -> [Self; COUNT] {
        let addresses: [String; COUNT] =
            std::array::from_fn(|index| format!("198.51.100.{}", 101 + index));
        home.provider.set_name_servers(&home.lab, &addresses);
        addresses.map(|address| Self::start(&home.lab, &address, LabBind::V4))
    }

    /// Starts a server that becomes the resolver of the home machine.
    pub(super) fn start_resolver(home: &SimulatedHome) -> Self {
        home.lab.resolver(LabHost::HOME, RESOLVER);
        Self::start(&home.lab, RESOLVER, LabBind::RESOLVER)
    }

    pub(super) fn always(&self, reaction: Reaction) {
        self.follow(move |_| reaction);
    }

    pub(super) fn follow(&self, script: impl FnMut(&Query) -> Reaction + Send + 'static) {
        *self.script.lock().expect("the mutex is not poisoned") = Box::new(script);
    }

    /// Uses these reactions in turn, one for each query.
    pub(super) fn cycle(&self, reactions: &'static [Reaction]) {
        let mut reactions = reactions.iter().cycle();
        self.follow(move |_| *reactions.next().expect("a reaction"));
    }

    fn start(lab: &NetworkLab, address: &str, real_server: &str) -> Self {
        lab.ip(LabHost::INTERNET, &format!("addr add {address} dev lo"));
        let sockets = [53, 0].map(|port| lab.udp(LabHost::INTERNET, &format!("{address}:{port}")));
        sockets[1].connect((real_server, 53)).expect("the server has a route");

        let [socket, upstream] = sockets.map(|socket| {
            socket.set_nonblocking(true).expect("a socket can be set up");
            UdpSocket::from_std(socket).expect("a runtime")
        });
        let script: Script = Arc::new(Mutex::new(Box::new(|_| Reaction::Forward)));
        Self { task: tokio::spawn(serve(socket, upstream, Arc::clone(&script))), script }
    }
}

impl Drop for ScriptedServer {
    fn drop(&mut self) {
        self.task.abort();
    }
}

async fn serve(socket: UdpSocket, upstream: UdpSocket, script: Script) {
    let mut buffer = vec![0; 1500];
    while let Ok((length, peer)) = socket.recv_from(&mut buffer).await {
        let request = Message::from_octets(buffer[..length].to_vec()).expect("a DNS message");
        let question = request.sole_question().expect("one question");
        let query =
            Query { name: question.qname().to_string().to_lowercase(), rtype: question.qtype() };

        let reaction = script.lock().expect("the mutex is not poisoned")(&query);
        let response = match reaction {
            Reaction::Forward => forward(&upstream, request.as_slice()).await,
            Reaction::OtherAddress => Some(respond(&request, Rcode::NOERROR)),
            Reaction::NoSuchName => Some(respond(&request, Rcode::NXDOMAIN)),
            Reaction::Refuse => Some(respond(&request, Rcode::REFUSED)),
            Reaction::ServerFailure => Some(respond(&request, Rcode::SERVFAIL)),
            Reaction::Ignore => None,
        };
        if let Some(response) = response {
            socket.send_to(&response, peer).await.ok();
        }
    }
}

async fn forward(upstream: &UdpSocket, request: &[u8]) -> Option<Vec<u8>> {
    upstream.send(request).await.ok()?;

    let mut response = vec![0; 4096];
    let length = timeout(PATIENCE, upstream.recv(&mut response)).await.ok()?.ok()?;
    response.truncate(length);
    Some(response)
}

fn respond(request: &Message<Vec<u8>>, rcode: Rcode) -> Vec<u8> {
    let mut response =
        MessageBuilder::new_vec().start_answer(request, rcode).expect("a short message");
    response.header_mut().set_aa(matches!(rcode, Rcode::NOERROR | Rcode::NXDOMAIN));

    let question = request.sole_question().expect("one question");
    if rcode == Rcode::NOERROR && question.qtype() == Rtype::A {
        let address = A::new(OTHER_ADDRESS.parse().expect("an address"));
        response.push((question.qname(), 60, address)).expect("a short message");
    }
    response.finish()
}
