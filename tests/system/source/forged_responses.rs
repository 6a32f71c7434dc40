//! Hostile routers and neighbours that send forged NAT-PMP, PCP and UPnP responses. The program
//! accepts only responses of the router to its own requests.

use crate::source::real_router::detect;
use crate::support::program::dynflare;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab};
use std::net::{SocketAddr, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

const GOOD: [u8; 4] = [11, 22, 33, 44];
const BAD: [u8; 4] = [66, 66, 66, 66];
const ROUTER: &str = "192.168.77.1";
/// Another host on the same link.
const NEIGHBOUR: &str = "192.168.77.9";
/// A host on the other side of the router.
const STRANGER: &str = "198.51.100.20";

/// The sender of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum From {
    Router,
    Neighbour,
    Stranger,
}

type Answers = Vec<(From, Vec<u8>)>;

/// A UDP service at the router, and other hosts that answer in its place.
struct Posing {
    end: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl Posing {
    /// Listens at the router's port and sends the responses that `answers` returns for each
    /// request.
    fn new(
        lab: &NetworkLab,
        port: u16,
        answers: impl Fn(&[u8]) -> Answers + Send + 'static,
    ) -> Self {
        // SSDP searches are also sent to a multicast group. These sockets do not receive them, but
        // the unicast search is enough.
        let router = lab.udp(LabHost::ROUTER, &format!("{ROUTER}:{port}"));
        let neighbour = lab.udp(LabHost::ROUTER, &format!("{NEIGHBOUR}:{port}"));
        let stranger = lab.udp(LabHost::INTERNET, &format!("{STRANGER}:{port}"));
        router.set_read_timeout(Some(Duration::from_millis(20))).expect("a socket can be set up");
        let end = Arc::new(AtomicBool::new(false));
        let ended = Arc::clone(&end);
        let thread = std::thread::spawn(move || {
            let mut buffer = [0; 2048];
            while !ended.load(Ordering::SeqCst) {
                let Ok((length, asker)) = router.recv_from(&mut buffer) else { continue };
                for (from, octets) in answers(&buffer[..length]) {
                    send(from, [&router, &neighbour, &stranger], &octets, asker);
                }
            }
        });
        Self { end, thread: Some(thread) }
    }
}

impl Drop for Posing {
    fn drop(&mut self) {
        self.end.store(true, Ordering::SeqCst);
        if let Some(thread) = self.thread.take() {
            thread.join().expect("the thread does not panic");
        }
    }
}

fn send(from: From, [router, neighbour, stranger]: [&UdpSocket; 3], octets: &[u8], to: SocketAddr) {
    let socket = match from {
        From::Router => router,
        From::Neighbour => neighbour,
        From::Stranger => stranger,
    };
    // A firewall or NAT may discard the packet. Then the attack has failed, as expected.
    let _ = socket.send_to(octets, to);
}

/// A lab with the neighbour's address, in which packets of the stranger arrive without address
/// translation.
fn lab() -> Option<NetworkLab> {
    let lab = NetworkLab::new(LabTopology::Plain)?;
    lab.ip(LabHost::ROUTER, &format!("addr add {NEIGHBOUR}/32 dev lan0"));
    lab.ip(LabHost::INTERNET, "route add 192.168.77.0/24 via 203.0.113.5");
    Some(lab)
}

/// How forged responses of a protocol are created.
struct Attack {
    spec: &'static str,
    /// The length of a request, which distinguishes it from the other protocol on the same port.
    request: usize,
    /// Creates a valid response with this address.
    answer: fn(&[u8], [u8; 4]) -> Vec<u8>,
}

/// Runs all attacks twice: alone, when no address may be accepted, and before a correct response,
/// which must then be used.
fn attack(attack: &'static Attack, damages: &'static [Damage]) {
    let Some(lab) = lab() else { return };
    for truth_follows in [false, true] {
        let _posing = Posing::new(&lab, 5351, move |request| {
            if request.len() != attack.request {
                return Vec::new();
            }
            let lie = || (attack.answer)(request, BAD);
            let mut answers: Answers =
                damages.iter().map(|damage| damaged(damage, request, lie())).collect();
            if truth_follows {
                answers.push((From::Router, (attack.answer)(request, GOOD)));
            }
            answers
        });
        let output_text = detect(&lab, attack.spec);
        assert!(!output_text.contains("66.66.66.66"), "{output_text}");
        assert_eq!(output_text.contains("ms  11.22.33.44\n"), truth_follows, "{output_text}");
    }
}

/// What is wrong with an otherwise valid response that contains a wrong address.
enum Damage {
    /// It has another sender.
    Sent(From),
    /// The byte at this position is changed.
    Changed(usize),
    /// It is cut to this length.
    Cut(usize),
    /// It is a copy of the request.
    Echoed,
}

fn damaged(damage: &Damage, request: &[u8], mut lie: Vec<u8>) -> (From, Vec<u8>) {
    let mut sender = From::Router;
    match damage {
        Damage::Sent(from) => sender = *from,
        Damage::Changed(place) => lie[*place] ^= 0x55,
        Damage::Cut(length) => lie.truncate(*length),
        Damage::Echoed => lie = request.to_vec(),
    }
    (sender, lie)
}

const NAT_PMP: Attack =
    Attack { spec: "nat-pmp", request: 2, answer: |_, address| nat_pmp(address) };

/// A response as defined in RFC 6886 section 3.2.
fn nat_pmp(address: [u8; 4]) -> Vec<u8> {
    [[0, 128, 0, 0], [0, 0, 1, 0], address].concat()
}

#[test]
fn accepts_only_complete_nat_pmp_responses_of_the_router() {
    // Changes version and operation, then cuts the message at its end, in the middle and in the
    // header.
    let damages = &[
        Damage::Sent(From::Neighbour),
        Damage::Sent(From::Stranger),
        Damage::Changed(0),
        Damage::Changed(1),
        Damage::Cut(11),
        Damage::Cut(8),
        Damage::Cut(3),
        Damage::Cut(0),
        Damage::Echoed,
    ];
    attack(&NAT_PMP, damages);
}

const PCP: Attack = Attack { spec: "pcp", request: 60, answer: pcp };

/// A response as defined in RFC 6887 sections 7.2 and 11.1: the request with another header and the
/// external address.
fn pcp(request: &[u8], address: [u8; 4]) -> Vec<u8> {
    let mut answer = request.to_vec();
    answer[1] |= 0x80;
    answer[3] = 0;
    answer[8..24].fill(0);
    answer.copy_within(40..42, 42);
    answer[44..56].copy_from_slice(&[0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff]);
    answer[56..60].copy_from_slice(&address);
    answer
}

#[test]
fn accepts_only_pcp_responses_of_the_router_with_the_requests_nonce_and_port() {
    // Changes version, operation, both ends of the nonce, protocol and port, then cuts the message.
    let damages = &[
        Damage::Sent(From::Neighbour),
        Damage::Sent(From::Stranger),
        Damage::Changed(0),
        Damage::Changed(1),
        Damage::Changed(24),
        Damage::Changed(35),
        Damage::Changed(36),
        Damage::Changed(40),
        Damage::Changed(41),
        Damage::Cut(59),
        Damage::Cut(56),
        Damage::Cut(24),
        Damage::Cut(3),
        Damage::Cut(0),
        Damage::Echoed,
    ];
    attack(&PCP, damages);
}

/// A search response (UPnP Device Architecture 2.0 section 1.3.3).
fn found(location: &str) -> Vec<u8> {
    format!(
        "HTTP/1.1 200 OK\r\n\
         CACHE-CONTROL: max-age=120\r\n\
         EXT:\r\n\
         SERVER: lab\r\n\
         ST: urn:schemas-upnp-org:device:InternetGatewayDevice:1\r\n\
         USN: uuid:1\r\n\
         LOCATION: {location}\r\n\
         \r\n"
    )
    .into_bytes()
}

fn description(control: &str) -> String {
    format!(
        "<?xml version=\"1.0\"?><root \
         xmlns=\"urn:schemas-upnp-org:device-1-0\"><device><serviceList><service>\
         <serviceType>urn:schemas-upnp-org:service:WANIPConnection:1</serviceType>\
         <controlURL>{control}</controlURL></service></serviceList></device></root>"
    )
}

fn envelope(address: &str) -> String {
    format!(
        "<?xml version=\"1.0\"?><s:Envelope \
         xmlns:s=\"http://schemas.xmlsoap.org/soap/envelope/\"><s:Body>\
         <u:GetExternalIPAddressResponse \
         xmlns:u=\"urn:schemas-upnp-org:service:WANIPConnection:1\">\
         <NewExternalIPAddress>{address}</NewExternalIPAddress></u:GetExternalIPAddressResponse>\
         </s:Body></s:Envelope>"
    )
}

/// Nested entities that expand to gigabytes.
fn bomb(around: &str) -> String {
    let entity =
        |level: u32| format!("<!ENTITY e{level} \"{}\">", format!("&e{};", level - 1).repeat(10));
    let entities = (1..10).map(entity).collect::<Vec<_>>().concat();
    let (head, body) = around.split_once("?>").expect("a declaration");
    let body = body.replace("66.66.66.66", "&e9;").replace("/ctl", "&e9;");
    format!("{head}?><!DOCTYPE x [<!ENTITY e0 \"66.66.66.66\">{entities}]>{body}")
}

/// The response of the router's web server for a path. `None` means an endless body.
fn page(path: &str) -> Option<(&'static str, String)> {
    let ok = |text: String| Some(("200 OK", text));
    let lie = || envelope("66.66.66.66");
    match path {
        "/good/d.xml" => ok(description("/good/ctl")),
        "/good/ctl" => ok(envelope("11.22.33.44")),
        "/elsewhere/d.xml" => ok(description("http://192.168.77.9:5000/lie/ctl")),
        "/named/d.xml" => ok(description("http://router.example.org:5000/lie/ctl")),
        "/bomb/d.xml" => ok(bomb(&description("/ctl"))),
        "/deep/d.xml" => ok(format!("<?xml version=\"1.0\"?>{}", "<a>".repeat(20_000))),
        "/large/d.xml" => ok(description("/lie/ctl") + &" ".repeat(70 * 1024)),
        "/moved/d.xml" => {
            Some(("302 Found\r\nLocation: http://192.168.77.9:5000/lie/d.xml", String::new()))
        }
        "/cut/d.xml" => ok(description("/lie/ctl")[..200].to_owned()),
        "/bomb-answer/d.xml" => ok(description("/bomb-answer/ctl")),
        "/bomb-answer/ctl" => ok(bomb(&lie())),
        "/endless-answer/d.xml" => ok(description("/endless-answer/ctl")),
        "/two/d.xml" => ok(description("/two/ctl")),
        "/two/ctl" => {
            ok(lie()
                .replace("</u:", "<NewExternalIPAddress>66.66.66.67</NewExternalIPAddress></u:"))
        }
        "/six/d.xml" => ok(description("/six/ctl")),
        "/six/ctl" => ok(envelope("2001:db8:66::66")),
        "/failed/d.xml" => ok(description("/failed/ctl")),
        "/failed/ctl" => Some(("500 Internal Server Error", lie())),
        "/lie/d.xml" => ok(description("/lie/ctl")),
        "/lie/ctl" => ok(lie()),
        _ => None,
    }
}

/// Starts this web server.
fn web(lab: &NetworkLab, address: &str) -> TestHttpServer {
    TestHttpServer::with_connection_handler(
        "http",
        lab.listen(LabHost::ROUTER, address),
        |mut stream| async move {
            let mut head = vec![0; 4096];
            let length = stream.read(&mut head).await.unwrap_or_default();
            let head = String::from_utf8_lossy(&head[..length]).into_owned();
            let path = head.split(' ').nth(1).unwrap_or_default();
            if let Some((status, body)) = page(path) {
                let length = body.len();
                let head = format!(
                    "HTTP/1.1 {status}\r\n\
                     Content-Length: {length}\r\n\
                     Connection: close\r\n\
                     \r\n\
                     {body}"
                );
                let _ = stream.write_all(head.as_bytes()).await;
                let _ = stream.shutdown().await;
                return;
            }
            let _ = stream
                .write_all(
                    b"HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n<?xml version=\"1.0\"?><a>",
                )
                .await;
            while stream.write_all(&[b' '; 4096]).await.is_ok() {}
        },
    )
}

/// Search responses of other hosts than the router.
const OTHERS: [(From, &str); 3] = [
    (From::Neighbour, "http://192.168.77.9:5000/lie/d.xml"),
    (From::Neighbour, "http://192.168.77.1:5000/lie/d.xml"),
    (From::Stranger, "http://198.51.100.20:5000/lie/d.xml"),
];

/// Search responses of the router that contain another host's URL.
const ELSEWHERE: [(From, &str); 3] = [
    (From::Router, "http://192.168.77.9:5000/lie/d.xml"),
    (From::Router, "http://198.51.100.20/lie/d.xml"),
    (From::Router, "http://router.example.org:5000/lie/d.xml"),
];

/// Invalid descriptions and answers of a router, and the resulting error messages.
const PAGES: [(&str, &str); 13] = [
    ("elsewhere", "points to another host, which is not allowed"),
    ("named", "points to another host, which is not allowed"),
    ("endless", "is larger than 65536 bytes"),
    ("large", "is larger than 65536 bytes"),
    ("bomb", "is not well-formed XML"),
    ("deep", "is not well-formed XML"),
    ("cut", "is not well-formed XML"),
    ("moved", "does not provide its UPnP description"),
    ("bomb-answer", "is not well-formed XML"),
    ("endless-answer", "is larger than 65536 bytes"),
    ("two", "the answer contains no address"),
    ("six", "the answer is not an IPv4 address"),
    ("failed", "the router does not report its address over UPnP"),
];

#[dynflare_testkit::test(multi_thread)]
async fn accepts_upnp_responses_only_from_the_router_and_limits_their_size() {
    let Some(lab) = lab() else { return };
    lab.hosts(LabHost::HOME, &[("router.example.org", ROUTER)]);
    let _webs = ["192.168.77.1:5000", "192.168.77.9:5000"].map(|address| web(&lab, address));
    let heard = |answers: &[(From, &str)]| {
        let answers: Answers =
            answers.iter().map(|(from, location)| (*from, found(location))).collect();
        let _posing = Posing::new(&lab, 1900, move |_| answers.clone());
        let output_text = detect(&lab, "upnp");
        assert!(!output_text.contains("66.66.66.66"), "{output_text}");
        output_text
    };
    let output_text = heard(&OTHERS);
    assert!(output_text.contains("192.168.77.1 does not respond to UPnP"), "{output_text}");
    let output_text = heard(&ELSEWHERE);
    assert!(output_text.contains("has its UPnP description on another host"), "{output_text}");
    let good = (From::Router, "http://192.168.77.1:5000/good/d.xml");
    let output_text = heard(&[OTHERS.as_slice(), &ELSEWHERE, &[good]].concat());
    assert!(output_text.contains("ms  11.22.33.44\n"), "{output_text}");
    for (page, words) in PAGES {
        let output_text =
            heard(&[(From::Router, &format!("http://192.168.77.1:5000/{page}/d.xml"))]);
        assert!(output_text.contains(words), "{page}: {output_text}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_router_with_wrong_answers_in_all_protocols_cannot_change_the_result() {
    let Some(lab) = lab() else { return };
    let _web = web(&lab, "192.168.77.1:5000");
    let _ssdp = Posing::new(&lab, 1900, |_| {
        vec![(From::Router, found("http://192.168.77.1:5000/lie/d.xml"))]
    });
    let _maps = Posing::new(&lab, 5351, |request| {
        let lie = if request.len() == 60 { pcp(request, BAD) } else { nat_pmp(BAD) };
        vec![(From::Router, lie)]
    });
    let arguments =
        ["detect", "-v", "--quorum", "1", "-s", "static:11.22.33.44", "-s", "router", "-s", "pcp"];
    let more = ["-s", "nat-pmp", "-s", "upnp"];
    let output = lab.run(LabHost::HOME, dynflare([arguments.as_slice(), &more].concat()));
    let output_text = output.text();
    assert!(output_text.contains("IPv4: 11.22.33.44 (reported by "), "{output_text}");
    assert_eq!(output_text.matches(" 66.66.66.66\n").count(), 4, "{output_text}");
}
