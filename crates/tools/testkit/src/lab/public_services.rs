//! Stands in for the built-in address services, so that Dynflare can run with its default sources.

use crate::folder::Folder;
use crate::harness::TestProcess;
use crate::http_server::{TestHttpServer, handler, reply, serve_http};
use crate::lab::{LabBind, LabHost, NetworkLab};
use crate::nameserver::ZONE;
use crate::requirements::installed;
use crate::slow::{self, Latency};
use crate::tls::TestCertificate;
use hyper::body::Bytes;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::{Request, Response};
use std::future::ready;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;

/// The addresses of every service that has a name.
const NAMED: [&str; 2] = ["198.51.100.80", "2001:db8:cafe::80"];

/// The name servers that the built-in sources reach by their addresses.
const NAME_SERVERS: [&str; 6] = [
    "1.1.1.1",
    "216.239.32.10",
    "208.67.222.222",
    "2606:4700:4700::1111",
    "2001:4860:4802:32::a",
    "2620:119:35::35",
];

/// What a service reports over TLS, and when.
pub struct ServiceAnswer {
    /// The reported address.
    pub address: IpAddr,
    /// How long the service waits before it answers.
    pub delay: Duration,
}

/// Chooses an answer, from the hostname of the service and the address of the client.
pub type ServiceScript = Arc<dyn Fn(&str, IpAddr) -> ServiceAnswer + Send + Sync>;

/// The services. They end when the value is dropped.
pub struct PublicServices {
    _tcp: Vec<TestHttpServer>,
    _udp: JoinSet<()>,
}

impl PublicServices {
    /// Starts them with a certificate for all of their names. Must be called inside a tokio
    /// runtime.
    pub fn start(lab: &NetworkLab, identity: &TestCertificate) -> Self {
        let honest = |_: &str, address| ServiceAnswer { address, delay: Duration::ZERO };
        Self::with_script(lab, identity, Arc::new(honest))
    }

    /// Starts only the services with TLS, on a listener for HTTPS and one for DNS over TLS.
    pub fn on_listeners(
        [web, dns]: [TcpListener; 2],
        identity: &TestCertificate,
        latency: Option<Latency>,
        script: ServiceScript,
    ) -> Self {
        let behaviour = Behaviour { script, latency };
        let tcp = vec![
            web_server(web, identity, behaviour.clone()),
            dns_over_tls(dns, identity, behaviour),
        ];
        Self { _tcp: tcp, _udp: JoinSet::new() }
    }

    /// Like [`Self::start`], with other answers over TLS. Those over UDP stay correct.
    pub fn with_script(
        lab: &NetworkLab,
        identity: &TestCertificate,
        script: ServiceScript,
    ) -> Self {
        let behaviour = Behaviour { script, latency: None };
        lab.ip(
            LabHost::INTERNET,
            &NAME_SERVERS.map(|address| format!("addr add {address} dev lo")).join("\n"),
        );
        let at = |address: &str, port| {
            SocketAddr::new(address.parse().expect("an address"), port).to_string()
        };

        let mut tcp = Vec::new();
        let mut udp = JoinSet::new();
        for address in NAME_SERVERS.into_iter().chain(NAMED) {
            udp.spawn(answer_datagrams(lab.udp(LabHost::INTERNET, &at(address, 53)), dns_response));
            tcp.push(dns_over_tls(
                lab.listen(LabHost::INTERNET, &at(address, 853)),
                identity,
                behaviour.clone(),
            ));
        }
        for address in NAMED {
            tcp.push(web_server(
                lab.listen(LabHost::INTERNET, &at(address, 443)),
                identity,
                behaviour.clone(),
            ));
            for port in [3478, 19302] {
                udp.spawn(answer_datagrams(
                    lab.udp(LabHost::INTERNET, &at(address, port)),
                    stun_response,
                ));
            }
        }
        Self { _tcp: tcp, _udp: udp }
    }
}

/// Unbound at [`LabBind::RESOLVER`]. It asks [`LabBind`] for its zone, and leads all other
/// names to the [`PublicServices`].
pub struct LabUnbound {
    _process: TestProcess,
    _directory: Folder,
}

impl LabUnbound {
    /// Its IPv6 address, if it has one.
    pub const V6: &str = "2001:db8:cafe::70";

    /// Starts it for IPv4, with its default caching. Returns `None` if it is not installed.
    pub fn start(lab: &NetworkLab) -> Option<Self> {
        Self::with_settings(lab, "do-ip6: no")
    }

    /// Starts it for both families, so that it always returns what a new visitor gets.
    pub fn without_cache(lab: &NetworkLab) -> Option<Self> {
        let settings = format!(
            "cache-max-ttl: 0\n cache-max-negative-ttl: 0\n interface: {}\n access-control: ::/0 \
             allow\n\
             local-data: \". 300 AAAA {}\"",
            Self::V6,
            NAMED[1]
        );
        Self::with_settings(lab, &settings)
    }

    fn with_settings(lab: &NetworkLab, more: &str) -> Option<Self> {
        if !installed(&["unbound"]) {
            return None;
        }

        let directory = Folder::new();
        let settings = format!(
            "server:\n interface: {}\n access-control: 0.0.0.0/0 allow\n username: \"\"\n chroot: \
             \"\"\n\
             pidfile: \"\"\n use-syslog: no\n {more}\n module-config: \"iterator\"\n\
             local-zone: \".\" redirect\n local-data: \". 300 A {}\"\n local-zone: \"{ZONE}\" \
             transparent\n\
             stub-zone:\n name: \"{ZONE}\"\n stub-addr: {}\n",
            LabBind::RESOLVER,
            NAMED[0],
            LabBind::V4
        );
        let file = directory.file("unbound.conf", &settings).display().to_string();
        let process = lab.spawn_in(LabHost::INTERNET, &["unbound", "-d", "-c", &file]);
        process.logs_blocking("start of service");
        Some(Self { _process: process, _directory: directory })
    }
}

fn octets(address: IpAddr) -> Vec<u8> {
    match address {
        IpAddr::V4(address) => address.octets().to_vec(),
        IpAddr::V6(address) => address.octets().to_vec(),
    }
}

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// How the services with TLS behave.
#[derive(Clone)]
struct Behaviour {
    script: ServiceScript,
    latency: Option<Latency>,
}

impl Behaviour {
    /// Accepts a connection, and waits until the answer is due. Returns the address to report.
    async fn accept(
        &self,
        acceptor: TlsAcceptor,
        tcp: TcpStream,
    ) -> std::io::Result<(SocketAddr, impl Stream + use<>)> {
        let peer = tcp.peer_addr()?;
        let stream: Box<dyn Stream> = match self.latency {
            Some(latency) => Box::new(slow::far(tcp, latency)),
            None => Box::new(tcp),
        };
        let stream = acceptor.accept(stream).await?;

        let answer = (self.script)(stream.get_ref().1.server_name().unwrap_or_default(), peer.ip());
        if !answer.delay.is_zero() {
            tokio::time::sleep(answer.delay).await;
        }
        Ok((SocketAddr::new(answer.address, peer.port()), stream))
    }
}

fn web_server(
    listener: TcpListener,
    identity: &TestCertificate,
    behaviour: Behaviour,
) -> TestHttpServer {
    let acceptor = TlsAcceptor::from(identity.server_config());
    TestHttpServer::with_connection_handler("https", listener, move |tcp| {
        let acceptor = acceptor.clone();
        let behaviour = behaviour.clone();
        async move {
            let Ok((peer, stream)) = behaviour.accept(acceptor, tcp).await else { return };
            let respond = move |request| ready(web_response(&request, peer));
            serve_http(stream, handler(respond)).await;
        }
    })
}

/// Answers in the format of the service that the request names.
fn web_response(request: &Request<Bytes>, peer: SocketAddr) -> Response<Bytes> {
    if request.uri().path() == "/dns-query" {
        let mut response = reply(200, dns_response(request.body(), peer).unwrap_or_default());
        let media_type = HeaderValue::from_static("application/dns-message");
        response.headers_mut().insert(CONTENT_TYPE, media_type);
        return response;
    }

    let peer = peer.ip();
    let target = format!("{} {:?}", request.uri(), request.headers().get("host"));
    let host = request.uri().host().or_else(|| request.headers().get("host")?.to_str().ok());
    let text = if target.contains("/cdn-cgi/trace") {
        format!("h={}\nip={peer}\nwarp=off\n", host.unwrap_or_default())
    } else if target.contains("dynu.com") {
        format!("Current IP Address: {peer}")
    } else if target.contains("mullvad.net") || target.contains("api.myip.com") {
        format!("{{\"ip\":\"{peer}\",\"mullvad_exit_ip\":false}}")
    } else {
        format!("{peer}\n")
    };
    reply(200, text)
}

fn dns_over_tls(
    listener: TcpListener,
    identity: &TestCertificate,
    behaviour: Behaviour,
) -> TestHttpServer {
    let acceptor = TlsAcceptor::from(identity.clone().without_alpn().server_config());
    TestHttpServer::with_connection_handler("tls", listener, move |tcp| {
        let acceptor = acceptor.clone();
        let behaviour = behaviour.clone();
        async move {
            let exchange = async {
                let (peer, mut stream) = behaviour.accept(acceptor, tcp).await?;
                let mut query = vec![0; stream.read_u16().await?.into()];
                stream.read_exact(&mut query).await?;

                let response = dns_response(&query, peer).unwrap_or_default();
                let length = u16::try_from(response.len()).unwrap_or_default();
                stream.write_all(&[&length.to_be_bytes(), &response[..]].concat()).await?;
                stream.shutdown().await
            };
            exchange.await.ok();
        }
    })
}

async fn answer_datagrams(
    socket: std::net::UdpSocket,
    respond: fn(&[u8], SocketAddr) -> Option<Vec<u8>>,
) {
    socket.set_nonblocking(true).expect("a socket can be set up");
    let socket = tokio::net::UdpSocket::from_std(socket).expect("a runtime");
    let mut request = [0; 1500];
    while let Ok((length, peer)) = socket.recv_from(&mut request).await {
        if let Some(response) = respond(&request[..length], peer) {
            socket.send_to(&response, peer).await.ok();
        }
    }
}

/// The sender's address as an A, AAAA or TXT record for any name (RFC 1035 §4.1).
fn dns_response(query: &[u8], peer: SocketAddr) -> Option<Vec<u8>> {
    const TXT: u8 = 16;
    let name_end = 12 + query.get(12..)?.iter().position(|byte| *byte == 0)? + 1;
    let type_and_class = query.get(name_end..name_end + 4)?;

    let text = peer.ip().to_string();
    let data = match type_and_class[1] {
        TXT => [&[u8::try_from(text.len()).ok()?], text.as_bytes()].concat(),
        _ => octets(peer.ip()),
    };

    let header = [query[0], query[1], 0x84 | query[2] & 1, 0x80, 0, 1, 0, 1, 0, 0, 0, 0];
    let ttl_and_length = [0, 0, 0, 0, 0, u8::try_from(data.len()).ok()?];
    Some(
        [&header, &query[12..name_end + 4], &[0xc0, 12], type_and_class, &ttl_and_length, &data]
            .concat(),
    )
}

/// A binding response with XOR-MAPPED-ADDRESS (RFC 8489 §14.2).
fn stun_response(request: &[u8], peer: SocketAddr) -> Option<Vec<u8>> {
    let cookie_and_id = request.get(4..20)?;
    let address: Vec<u8> =
        octets(peer.ip()).iter().zip(cookie_and_id).map(|(octet, mask)| octet ^ mask).collect();
    let (family, length) = if peer.is_ipv4() { (1, 8) } else { (2, 20) };

    let attribute =
        [&[0, 0x20, 0, length, 0, family][..], &(peer.port() ^ 0x2112).to_be_bytes(), &address]
            .concat();
    Some([&[1, 1, 0, length + 4], cookie_and_id, &attribute].concat())
}
