//! Tests the time limit of transfers. The server shares the test's runtime, and so its paused clock.

use super::*;
use crate::net::request_handler::{DnsBackend, DnsListenerSettings};
use crate::{
    NameServer, NameServerSettings, ServedZoneSettings, StorageLocation, TransferPermission,
};
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_testkit::harness::ClockHold;
use tokio::net::TcpSocket;

/// A query for `example.org` of the type AXFR.
const TRANSFER_REQUEST: &[u8] = b"\x12\x34\0\0\0\x01\0\0\0\0\0\0\x07example\x03org\0\0\xfc\0\x01";

/// A name server with a zone of 6 MB.
fn large_server() -> NameServer {
    let name = |text: &str| DomainName::parse(text).expect(text);
    let texts = |host| RrSet {
        key: RrSetKey { name: name(&format!("n{host}.example.org")), rtype: RecordType::Txt },
        ttl: Some(60),
        values: (0..100).map(|number| format!("{number:0500}")).collect(),
    };

    let mut zone = ServedZoneSettings::new(name("example.org"), name("ns1.example.net"));
    zone.initial = (0..120).map(texts).collect();
    zone.transfer = vec![TransferPermission { key: None, from: "127.0.0.0/8".parse().ok() }];

    let settings =
        NameServerSettings { zones: vec![zone], keys: Vec::new(), store: StorageLocation::Memory };
    NameServer::open(settings).expect("it opens")
}

async fn serve(server: NameServer, limits: TcpLimits) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("loopback has free ports");
    let address = listener.local_addr().expect("a bound listener has an address");

    let handler = DnsRequestHandler::new(DnsBackend::new(server, DnsListenerSettings::default()));
    tokio::spawn(accept_connections(listener, Arc::new(TcpSlots::new(limits)), Arc::new(handler)));
    address
}

/// Requests the zone and reads it slowly for this long, then fast. Returns the number of bytes.
async fn transfer_slowly(server: SocketAddr, duration: Duration) -> usize {
    let socket = TcpSocket::new_v4().expect("a socket");
    socket.set_recv_buffer_size(1 << 14).expect("the option is supported");
    let mut stream = socket.connect(server).await.expect("it listens");

    let mut request = Vec::new();
    counted::push(&mut request, TRANSFER_REQUEST);
    stream.write_all(&request).await.expect("the server reads");
    stream.shutdown().await.expect("it is open");

    let start = Instant::now();
    let mut count = 0;
    while start.elapsed() < duration {
        count += stream.read_exact(&mut [0; 8192]).await.expect("the server sends");
        tokio::time::advance(Duration::from_millis(50)).await;
    }
    count + stream.read_to_end(&mut Vec::new()).await.expect("the server sends")
}

#[dynflare_testkit::test(start_paused)]
async fn a_transfer_continues_as_long_as_the_client_reads() {
    // With a full buffer, TCP waits for the kernel's own timers, so only the client moves the clock.
    let _hold = ClockHold::start();
    let timeout = Duration::from_secs(2);
    let limits =
        TcpLimits { progress_timeout: timeout, transfer_timeout: timeout, ..TcpLimits::default() };
    let address = serve(large_server(), limits).await;

    let complete = transfer_slowly(address, Duration::ZERO).await;
    assert!(complete > 6_000_000, "{complete}");

    // At this speed, a third of the largest default send buffer takes longer than the time limit.
    assert_eq!(transfer_slowly(address, timeout * 3).await, complete);
}
