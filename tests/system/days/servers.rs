//! The sockets of the providers, the address service, DNS and the notification targets. They have
//! no threads of their own, because the clock may only move once it is certain that they have
//! nothing to do.

use super::accounts::{Account, Name};
use super::clock::{Time, format_time};
use super::providers::{ProviderRequest, Providers};
use domain::base::iana::Rcode;
use domain::base::{Message, MessageBuilder, Name as DnsName, Rtype};
use domain::rdata::{A, Aaaa, Ns};
use dynflare_core::address::Family;
use dynflare_testkit::harness::wait_for_blocking;
use dynflare_testkit::http_server::reply;
use dynflare_testkit::lab::{LabHost, NetworkLab};
use hyper::body::Bytes;
use hyper::{Request, Response};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{ErrorKind, Read as _, Write as _};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpListener, TcpStream, UdpSocket};

/// The resolver, which is also the name server of all zones.
pub(super) const NAME_SERVER: Ipv4Addr = Ipv4Addr::new(198, 51, 100, 53);
const NAME_SERVER_NAME: &str = "ns.example.com";

/// The address of a parked domain.
pub(super) const PARKING_ADDRESS: Ipv4Addr = Ipv4Addr::new(198, 51, 100, 99);

/// The ports are the same in each day, because the saved state has digests of the URLs.
const FIRST_PORT: u16 = 8100;

/// What the name server returns for the names of the accounts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DnsBehavior {
    Current,
    /// The records after the last update that is at least this old.
    Delayed(Time),
    /// No records, as for a private zone.
    Empty,
    Parked,
    /// No response, as behind a firewall.
    Silent,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WebService {
    /// Answers with the address of the machine whose name is the path.
    Address(Family),
    Provider(Account),
    Webhook,
    /// Receives notifications like the webhook, but has its own port, which can be blocked.
    PushService,
    /// Receives pings.
    Monitor,
}

/// What the servers have received from the program.
pub(super) enum ServerEvent {
    Provider(ProviderRequest),
    /// A request for a machine's public address, with the answer if there is one.
    Lookup(Family, Option<IpAddr>),
    /// The name and the type.
    DnsQuery(String, Rtype),
    /// The body.
    Notification(String),
    /// The path.
    Ping(String),
}

struct Connection {
    service: WebService,
    stream: TcpStream,
    input: Vec<u8>,
}

pub(super) struct Servers {
    pub(super) providers: Providers,
    /// The public addresses of each machine.
    addresses: BTreeMap<(String, Family), IpAddr>,
    /// The address service does not answer over these.
    pub(super) broken_families: BTreeSet<Family>,
    listeners: Vec<(WebService, TcpListener)>,
    connections: Vec<Connection>,
    dns: UdpSocket,
    pub(super) dns_behavior: DnsBehavior,
    /// The addresses of a name after each of its updates.
    updates: Vec<(Time, Name, Vec<IpAddr>)>,
    /// The requests to the providers, as text.
    pub(super) requests: Vec<(Account, String)>,
}

impl Servers {
    /// Must be called on the lab's home machine.
    pub(super) fn start(lab: &NetworkLab, providers: Providers) -> Self {
        let mut services = vec![WebService::Webhook, WebService::Monitor];
        services.extend([Family::V4, Family::V6].map(WebService::Address));
        services.extend(Account::ALL.map(WebService::Provider));
        services.push(WebService::PushService);
        let listen = |(service, port)| {
            let is_ipv6 = service == WebService::Address(Family::V6);
            let address: IpAddr =
                if is_ipv6 { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::LOCALHOST.into() };
            let listener = bind(SocketAddr::new(address, port));
            listener.set_nonblocking(true).expect("a socket can be set up");
            (service, listener)
        };
        let listeners = services.into_iter().zip(FIRST_PORT..).map(listen).collect();

        let dns = lab.udp(LabHost::HOME, &format!("{NAME_SERVER}:53"));
        dns.set_nonblocking(true).expect("a socket can be set up");
        Self {
            providers,
            addresses: BTreeMap::new(),
            broken_families: BTreeSet::new(),
            listeners,
            connections: Vec::new(),
            dns,
            dns_behavior: DnsBehavior::Current,
            updates: Vec::new(),
            requests: Vec::new(),
        }
    }

    /// Replaces `WEBHOOK`, `PUSH_SERVICE` and `MONITOR` in settings with the URLs of these servers.
    pub(super) fn insert_urls(&self, settings: &str) -> String {
        let url = |service| format!("http://{}", self.address_of(service));
        settings
            .replace("WEBHOOK", &url(WebService::Webhook))
            .replace("PUSH_SERVICE", &url(WebService::PushService))
            .replace("MONITOR", &url(WebService::Monitor))
    }

    pub(super) fn address_of(&self, service: WebService) -> SocketAddr {
        let (_, listener) =
            self.listeners.iter().find(|(other, _)| *other == service).expect("a listener");
        let mut address = listener.local_addr().expect("a bound listener has an address");
        if address.is_ipv6() {
            address.set_ip(Ipv6Addr::LOCALHOST.into());
        }
        address
    }

    /// The table of an account in the configuration.
    pub(super) fn account_table(&self, account: Account) -> String {
        format!(
            "[providers.{}]\nbase_url = \"http://{}\"\n{}",
            account.provider(),
            self.address_of(WebService::Provider(account)),
            account.credentials()
        )
    }

    /// The URL at which a machine learns its public address.
    pub(super) fn address_url(&self, machine: &str, family: Family) -> String {
        format!("http://{}/{machine}", self.address_of(WebService::Address(family)))
    }

    /// Replaces a machine's public address of this family. Its interfaces do not change.
    pub(super) fn set_address(&mut self, machine: &str, address: IpAddr) {
        let family = if address.is_ipv4() { Family::V4 } else { Family::V6 };
        self.addresses.insert((machine.to_owned(), family), address);
    }

    pub(super) fn close_connections(&mut self, service: WebService) {
        self.connections.retain(|connection| connection.service != service);
    }

    /// Answers all that has arrived, and returns whether there was anything. `note` gets each
    /// event, and the records afterwards.
    pub(super) fn serve(
        &mut self,
        now: Time,
        mut note: impl FnMut(ServerEvent, &Providers),
    ) -> bool {
        let mut has_served = self.serve_dns(now, &mut note);
        has_served |= self.accept();

        let Self { providers, addresses, broken_families, connections, updates, requests, .. } =
            self;
        connections.retain_mut(|Connection { service, stream, input }| {
            let known = input.len();
            let result = stream.read_to_end(input);
            has_served |= input.len() > known;

            while let Some(http) = take_request(input) {
                let response = match *service {
                    WebService::Address(family) => {
                        let machine = http.uri().path().trim_start_matches('/');
                        let is_broken = broken_families.contains(&family);
                        let address =
                            (!is_broken).then(|| addresses[&(machine.to_owned(), family)]);
                        note(ServerEvent::Lookup(family, address), providers);
                        address.map(|address| reply(200, address.to_string()))
                    }
                    WebService::Provider(account) => {
                        let (request, response) = providers.answer(account, &http, now);
                        requests.push((account, describe_request(&http, now)));
                        for name in &request.names {
                            updates.push((now, *name, providers.addresses_of(*name)));
                        }
                        note(ServerEvent::Provider(request), providers);
                        response
                    }
                    WebService::Webhook | WebService::PushService => {
                        let body = String::from_utf8_lossy(http.body()).into_owned();
                        note(ServerEvent::Notification(body), providers);
                        Some(reply(200, "OK"))
                    }
                    WebService::Monitor => {
                        note(ServerEvent::Ping(http.uri().path().to_owned()), providers);
                        Some(reply(200, "OK"))
                    }
                };
                if let Some(response) = response {
                    // The program may have ended.
                    stream.write_all(&format_response(&response)).ok();
                }
            }
            result.is_err_and(|error| error.kind() == ErrorKind::WouldBlock)
        });
        has_served
    }

    fn accept(&mut self) -> bool {
        let known = self.connections.len();
        for (service, listener) in &self.listeners {
            while let Ok((stream, _)) = listener.accept() {
                stream.set_nonblocking(true).expect("a socket can be set up");
                stream.set_nodelay(true).expect("a socket can be set up");
                self.connections.push(Connection { service: *service, stream, input: Vec::new() });
            }
        }
        self.connections.len() > known
    }

    fn serve_dns(&self, now: Time, mut note: impl FnMut(ServerEvent, &Providers)) -> bool {
        let mut has_served = false;
        let mut buffer = [0; 1500];
        while let Ok((length, peer)) = self.dns.recv_from(&mut buffer) {
            let query = Message::from_octets(&buffer[..length]).expect("a DNS message");
            if let Some(response) = self.answer_query(&query, now) {
                self.dns.send_to(&response, peer).ok();
            }
            has_served = true;

            let question = query.sole_question().expect("one question");
            let name = question.qname().to_string().to_lowercase();
            note(ServerEvent::DnsQuery(name, question.qtype()), &self.providers);
        }
        has_served
    }

    /// The addresses that DNS has for a name. `None` if it does not respond.
    fn published_addresses(&self, name: Name, now: Time) -> Option<Vec<IpAddr>> {
        match self.dns_behavior {
            DnsBehavior::Current => Some(self.providers.served_addresses(name, now)),
            DnsBehavior::Delayed(delay) => {
                let mut updates = self.updates.iter();
                let last = updates.rfind(|(at, updated, _)| *updated == name && at + delay <= now);
                Some(last.map_or_default(|(.., addresses)| addresses.clone()))
            }
            DnsBehavior::Empty => Some(Vec::new()),
            DnsBehavior::Parked => Some(vec![PARKING_ADDRESS.into()]),
            DnsBehavior::Silent => None,
        }
    }

    fn answer_query(&self, query: &Message<&[u8]>, now: Time) -> Option<Vec<u8>> {
        let question = query.sole_question().expect("one question");
        let owner = question.qname();
        let text = owner.to_string().to_lowercase();

        // The program takes a server that answers for the root for the home's router.
        let rcode = if owner.is_root() { Rcode::REFUSED } else { Rcode::NOERROR };
        let mut response =
            MessageBuilder::new_vec().start_answer(query, rcode).expect("a short message");
        response.header_mut().set_aa(true);

        let is_zone = Account::ALL.iter().any(|account| account.zone() == text);
        if question.qtype() == Rtype::NS && is_zone {
            let server = DnsName::vec_from_str(NAME_SERVER_NAME).expect("a name");
            response.push((owner, 60, Ns::new(server))).expect("a short message");
        }

        let addresses = match Name::find(&text) {
            Some(_) if question.qtype() == Rtype::NS => Vec::new(),
            Some(name) => self.published_addresses(name, now)?,
            None if text == NAME_SERVER_NAME => vec![NAME_SERVER.into()],
            None => Vec::new(),
        };
        for address in addresses {
            let result = match (address, question.qtype()) {
                (IpAddr::V4(address), Rtype::A) => response.push((owner, 60, A::new(address))),
                (IpAddr::V6(address), Rtype::AAAA) => {
                    response.push((owner, 60, Aaaa::new(address)))
                }
                _ => Ok(()),
            };
            result.expect("a short message");
        }
        Some(response.finish())
    }
}

/// Waits for the port. A process that another test is starting has copies of the sockets of the
/// previous day, until it runs its program.
fn bind(address: SocketAddr) -> TcpListener {
    wait_for_blocking(|| TcpListener::bind(address), Result::is_ok).expect("the port is free")
}

fn describe_request(http: &Request<Bytes>, now: Time) -> String {
    let body = String::from_utf8_lossy(http.body());
    format!("{} {} {} {body}", format_time(now), http.method(), http.uri())
}

/// Removes the first request from the input, if it is complete.
fn take_request(input: &mut Vec<u8>) -> Option<Request<Bytes>> {
    let (head, rest) = std::str::from_utf8(input).ok()?.split_once("\r\n\r\n")?;
    let mut lines = head.lines();
    let mut words = lines.next()?.split(' ');

    let mut request = Request::builder().method(words.next()?).uri(words.next()?);
    let mut length = 0;
    for (name, value) in lines.filter_map(|line| line.split_once(": ")) {
        request = request.header(name, value);
        if name.eq_ignore_ascii_case("content-length") {
            length = value.parse().expect("a number");
        }
    }

    let body = Bytes::from(rest.get(..length)?.to_owned());
    let end = input.len() - rest.len() + length;
    input.drain(..end);
    Some(request.body(body).expect("a valid request"))
}

fn format_response(response: &Response<Bytes>) -> Vec<u8> {
    let mut lines = vec![format!("HTTP/1.1 {}", response.status())];
    for (name, value) in response.headers() {
        lines.push(format!("{name}: {}", value.to_str().expect("a header is text")));
    }
    lines.push(format!("content-length: {}\r\n\r\n", response.body().len()));
    [lines.join("\r\n").as_bytes(), response.body()].concat()
}
