//! The providers whose requests fail: the fakes of the REST APIs and of Cloudflare, and a name
//! server.

use super::{Failure, NOW, OLD, Origin, Update};
use crate::fake::{Fake, Reply};
use crate::fake_request::Asked;
use crate::running_fake::ZONE;
use crate::store::{FakeRecord, Store};
use domain::base::iana::{Opcode, Rcode};
use domain::base::{Header, Message, MessageBuilder};
use dynflare_net::Network;
use dynflare_net::dns::exchange::{read_message, write_message};
use dynflare_net::secret::Secret;
use dynflare_provider::cloudflare::{Cloudflare, CloudflareCredential, CloudflareSettings};
use dynflare_provider::rfc2136::Rfc2136;
use dynflare_provider::rfc2136::settings::{Rfc2136Settings, Rfc2136Transport, TsigKey};
use dynflare_provider::{Adapter, ProviderAccount, RequestBudgets, registry, rest};
use dynflare_testkit::cloudflare::{self, FakeCloudflare, FakePermissions, FakeResponse, FakeZone};
use dynflare_testkit::harness::uninterrupted;
use dynflare_testkit::http_server::{Handler, TestHttpServer, reply};
use dynflare_testkit::nameserver::{KEYS, NameServerKind, TestNameServer, TestTsigKey};
use hyper::Request;
use hyper::body::Bytes;
use std::net::UdpSocket;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

/// A provider with one zone.
pub(super) trait Provider: Send + 'static {
    fn serve(&self, listener: TcpListener, handler: Handler) -> TestHttpServer {
        TestHttpServer::http_on(listener, handler)
    }

    fn open(&self, server: &TestHttpServer, network: &Network) -> Adapter;

    /// Restores the zone before an update.
    fn reset(&mut self, update: Update);

    fn is_write(&self, request: &Request<Bytes>) -> bool;

    fn process(&mut self, request: &Request<Bytes>) -> Reply;

    /// The names and values of the A records that its name servers return, sorted.
    fn published(&self) -> Vec<(String, String)>;

    fn error(&self, _: &Request<Bytes>, failure: Failure) -> Reply {
        match failure {
            Failure::Refused => reply(403, ""),
            Failure::RateLimited => reply(429, ""),
            _ => reply(503, ""),
        }
    }
}

/// A record that no update may change.
pub(super) const NEIGHBOUR: (&str, &str) = ("other.example.org", "192.0.2.200");

pub(super) struct RestFake {
    fake: &'static dyn Fake,
    store: Store,
    published: Vec<FakeRecord>,
}

impl RestFake {
    pub(super) fn new(fake: &'static dyn Fake) -> Self {
        Self { fake, store: Store::default(), published: Vec::new() }
    }
}

impl Provider for RestFake {
    fn open(&self, server: &TestHttpServer, network: &Network) -> Adapter {
        let account = ProviderAccount {
            provider: registry::find(self.fake.id()).expect("a provider"),
            base: Some(server.base().parse().expect("a base")),
            fields: self
                .fake
                .fields()
                .iter()
                .map(|(key, value)| (*key, Secret::new(*value)))
                .collect(),
        };
        rest::open(&account, network, &RequestBudgets::new(), || NOW).expect("a REST provider")
    }

    fn reset(&mut self, update: Update) {
        self.store = Store::default();
        self.store.add_zone(ZONE);
        self.store.add(NEIGHBOUR.0, "A", NEIGHBOUR.1, 3600);
        if update.origin != Origin::Missing {
            let value = if update.origin == Origin::EmptySet { "" } else { OLD };
            self.store.add(update.name, "A", value, 3600);
        }
        self.published.clone_from(&self.store.records);
    }

    fn is_write(&self, request: &Request<Bytes>) -> bool {
        self.fake.writes(&Asked::new(request))
    }

    fn process(&mut self, request: &Request<Bytes>) -> Reply {
        let asked = Asked::new(request);
        let response = self.fake.answer(&mut self.store, &asked);
        if self.fake.publishes(&asked) {
            self.published.clone_from(&self.store.records);
        }
        response
    }

    fn published(&self) -> Vec<(String, String)> {
        let addresses = self.published.iter().filter(|record| record.rtype == "A");
        sorted(addresses.map(|record| (record.name.clone(), record.value.clone())))
    }

    fn error(&self, _: &Request<Bytes>, failure: Failure) -> Reply {
        match failure {
            Failure::Refused => self.fake.shut_out(),
            Failure::RateLimited => self.fake.busy(),
            _ => self.fake.broken(),
        }
    }
}

impl Provider for FakeCloudflare {
    fn open(&self, server: &TestHttpServer, network: &Network) -> Adapter {
        let credential = CloudflareCredential::Token(Secret::new(TOKEN));
        let base = format!("{}/client/v4", server.base()).parse().expect("a base");
        Adapter::Records(Arc::new(Cloudflare::new(
            CloudflareSettings { credential, base },
            network,
            &RequestBudgets::new(),
        )))
    }

    fn reset(&mut self, update: Update) {
        *self = Self::new();
        self.add_token(TOKEN, FakePermissions::all());
        self.add_zone(FakeZone::new(ZONE));
        self.add_record(ZONE, cloudflare::FakeRecord::new("A", NEIGHBOUR.0, NEIGHBOUR.1));
        let record = cloudflare::FakeRecord::new("A", update.name, OLD);
        match update.origin {
            Origin::Missing | Origin::EmptySet => {}
            Origin::User => drop(self.add_record(ZONE, record)),
            Origin::Dynflare => drop(self.add_record(ZONE, record.comment("dynflare"))),
        }
    }

    fn is_write(&self, request: &Request<Bytes>) -> bool {
        request.method() != "GET"
    }

    fn process(&mut self, request: &Request<Bytes>) -> Reply {
        let FakeResponse::Answer(response) = self.reply(request) else {
            panic!("no failure is scripted")
        };
        response
    }

    fn published(&self) -> Vec<(String, String)> {
        sorted(self.records(ZONE).into_iter().map(|record| (record.name, record.content)))
    }
}

/// A real server behind a TCP relay. The bodies of requests and responses are DNS messages.
pub(super) struct NameServer {
    server: TestNameServer,
    /// The name of the current update.
    name: &'static str,
}

impl NameServer {
    pub(super) fn start() -> Option<Self> {
        Some(Self { server: TestNameServer::start(NameServerKind::Knot)?, name: NEIGHBOUR.0 })
    }
}

impl Provider for NameServer {
    fn serve(&self, listener: TcpListener, handler: Handler) -> TestHttpServer {
        TestHttpServer::with_connection_handler("tcp", listener, move |mut stream| {
            let handler = Arc::clone(&handler);
            async move {
                while let Ok(message) = read_message(&mut stream, u16::MAX.into()).await {
                    let response = handler(Request::new(message.into())).await;
                    let _closed = write_message(&mut stream, response.body()).await;
                }
            }
        })
    }

    fn open(&self, server: &TestHttpServer, network: &Network) -> Adapter {
        let TestTsigKey { name, algorithm, secret } = KEYS[0];
        let settings = Rfc2136Settings {
            server: server.address().to_string(),
            key: Some(TsigKey {
                name: name.to_owned(),
                algorithm: algorithm.parse().expect("an algorithm"),
                secret: Secret::new(secret),
            }),
            transport: Rfc2136Transport::Tcp,
        };
        Adapter::RrSets(Arc::new(Rfc2136::new(settings, network).expect("valid settings")))
    }

    fn reset(&mut self, Update { name, origin, .. }: Update) {
        let (previous, (other, value)) = (std::mem::replace(&mut self.name, name), NEIGHBOUR);
        let old = if origin == Origin::Missing {
            String::new()
        } else {
            format!("update add {name} 300 A {OLD}\n")
        };
        self.server.change(&format!(
            "update delete {previous} A\nupdate add {other} 300 A {value}\n{old}send\n"
        ));
    }

    fn is_write(&self, request: &Request<Bytes>) -> bool {
        Header::for_message_slice(request.body()).opcode() == Opcode::UPDATE
    }

    fn process(&mut self, request: &Request<Bytes>) -> Reply {
        let (socket, mut response) = (UdpSocket::bind("127.0.0.1:0").expect("a socket"), [0; 4096]);
        socket.set_read_timeout(Some(Duration::from_secs(30))).expect("a time limit");
        socket.send_to(request.body(), self.server.v4()).expect("the server listens");
        let length = uninterrupted(|| socket.recv(&mut response)).expect("the server responds");
        Reply::new(Bytes::copy_from_slice(&response[..length]))
    }

    fn published(&self) -> Vec<(String, String)> {
        let values = |name: &'static str| {
            self.server.read(name, "A").into_iter().map(move |value| (name.to_owned(), value))
        };
        sorted([self.name, NEIGHBOUR.0].into_iter().flat_map(values))
    }

    fn error(&self, request: &Request<Bytes>, failure: Failure) -> Reply {
        let rcode = if failure == Failure::Refused { Rcode::REFUSED } else { Rcode::SERVFAIL };
        let request = Message::from_slice(request.body()).expect("a message");
        Reply::new(MessageBuilder::new_vec().start_error(request, rcode).finish().into())
    }
}

pub(super) fn sorted(records: impl Iterator<Item = (String, String)>) -> Vec<(String, String)> {
    let mut records: Vec<_> = records.collect();
    records.sort();
    records
}
