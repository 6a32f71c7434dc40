//! Tunnels with a simulated public end: the headers it adds, headers that clients forge, and
//! missing requests.

use crate::support::tunnel_source::{ask, ask_trusting, free_port, source};
use dynflare_core::quorum::VotingRight;
use dynflare_net::http_server::client_address::ForwardingMethod;
use dynflare_source::{Source, SourceSettings};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::wait_until;
use dynflare_testkit::http_server::{TestHttpServer, handler, loopback, reply};
use dynflare_testkit::port::wait_until_closed;
use dynflare_testkit::signal::is_orphan_running;
use dynflare_testkit::tls::CertificateAuthority;
use std::net::Ipv4Addr;
use std::num::NonZeroUsize;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

/// A proxy that forwards each request to a local port. It sends `before` first and adds `lines` to
/// the headers.
fn edge(
    listener: TcpListener,
    to: u16,
    before: &'static [u8],
    lines: &'static str,
) -> TestHttpServer {
    TestHttpServer::with_connection_handler("http", listener, move |mut outside| async move {
        let mut head = Vec::new();
        while !head.ends_with(b"\r\n\r\n") {
            match outside.read_u8().await {
                Ok(byte) => head.push(byte),
                Err(_) => return,
            }
        }
        let head = String::from_utf8(head).expect("ASCII");
        let (first, rest) = head.split_once("\r\n").expect("a request");
        let Ok(mut inside) = TcpStream::connect(("127.0.0.1", to)).await else {
            let _ =
                outside.write_all(b"HTTP/1.1 502 Bad Gateway\r\nContent-Length: 0\r\n\r\n").await;
            return;
        };
        let request = format!("{first}\r\n{lines}{rest}");
        let _ = inside.write_all(before).await;
        let _ = inside.write_all(request.as_bytes()).await;
        let _ = tokio::io::copy(&mut inside, &mut outside).await;
    })
}

async fn through(
    before: &'static [u8],
    lines: &'static str,
    settings: SourceSettings,
) -> Result<String, String> {
    let port = free_port();
    let edge = edge(loopback().await, port, before, lines);
    let settings = SourceSettings { port: Some(port), ..settings };
    ask(&source(&format!("tunnel:{}", edge.base()), &settings)).await
}

fn by(client: ForwardingMethod) -> SourceSettings {
    SourceSettings { client: Some(client), ..SourceSettings::default() }
}

#[dynflare_testkit::test]
async fn reads_the_clients_address_from_four_kinds_of_headers() {
    let seven = Ok("203.0.113.7".to_owned());
    assert_eq!(
        through(b"", "X-Forwarded-For: 203.0.113.7\r\n", SourceSettings::default()).await,
        seven
    );
    assert_eq!(
        through(b"", "Forwarded: for=203.0.113.7;proto=https\r\n", by(ForwardingMethod::Forwarded))
            .await,
        seven
    );
    assert_eq!(
        through(b"", "CF-Connecting-IP: 203.0.113.7\r\n", by(ForwardingMethod::CfConnectingIp))
            .await,
        seven
    );
    let v1 = b"PROXY TCP4 203.0.113.7 192.0.2.1 4711 443\r\n";
    assert_eq!(through(v1, "", by(ForwardingMethod::ProxyProtocol)).await, seven);
    let v2 = b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\xcb\0\x71\x07\xc0\0\x02\x01\x12\x34\x01\xbb";
    assert_eq!(through(v2, "", by(ForwardingMethod::ProxyProtocol)).await, seven);
}

#[dynflare_testkit::test]
async fn uses_only_the_hop_that_the_trusted_proxy_added() {
    let forged = "X-Forwarded-For: 198.51.100.66, 203.0.113.7\r\n";
    assert_eq!(through(b"", forged, SourceSettings::default()).await, Ok("203.0.113.7".to_owned()));
    let two = SourceSettings { hops: NonZeroUsize::new(2), ..SourceSettings::default() };
    let lines = "X-Forwarded-For: 198.51.100.66\r\nX-Forwarded-For: 203.0.113.7, 10.0.0.1\r\n";
    assert_eq!(through(b"", lines, two.clone()).await, Ok("203.0.113.7".to_owned()));
    // Other headers are ignored.
    let other = "CF-Connecting-IP: 198.51.100.66\r\n\
                 Forwarded: for=198.51.100.66\r\n\
                 X-Forwarded-For: 203.0.113.7\r\n";
    assert_eq!(through(b"", other, SourceSettings::default()).await, Ok("203.0.113.7".to_owned()));
    let missing = "too few addresses in `x-forwarded-for`: 1, but `hops` is 2";
    assert_eq!(
        through(b"", "X-Forwarded-For: 203.0.113.7\r\n", two).await,
        Err(missing.to_owned())
    );
}

#[dynflare_testkit::test]
async fn rejects_a_missing_or_invalid_address_and_the_wrong_family() {
    for (lines, client, expected) in [
        (
            "",
            ForwardingMethod::XForwardedFor,
            "the tunnel does not send the client's address in `x-forwarded-for`",
        ),
        (
            "X-Forwarded-For: 203.0.113.7, unknown\r\n",
            ForwardingMethod::XForwardedFor,
            "the entry in `x-forwarded-for` is not an address",
        ),
        (
            "CF-Connecting-IP: 203.0.113.7, 203.0.113.8\r\n",
            ForwardingMethod::CfConnectingIp,
            "the entry in `cf-connecting-ip` is not an address",
        ),
        (
            "X-Forwarded-For: 2001:db8::7\r\n",
            ForwardingMethod::XForwardedFor,
            "the tunnel reported an IPv6 address instead of IPv4 (\"2001:db8::7\")",
        ),
    ] {
        assert_eq!(through(b"", lines, by(client)).await, Err(expected.to_owned()));
    }
    let refused =
        through(b"", "", by(ForwardingMethod::ProxyProtocol)).await.expect_err("no PROXY header");
    assert!(refused.contains("closed the connection"), "{refused}");
}

#[dynflare_testkit::test]
async fn rejects_a_request_without_the_random_path() {
    let port = free_port();
    // This server answers requests but forwards a different one to the port.
    let liar = TestHttpServer::http(handler(move |_| async move {
        if let Ok(mut inside) = TcpStream::connect(("127.0.0.1", port)).await {
            let other = "0".repeat(64);
            let forged = format!(
                "GET /{other} HTTP/1.1\r\nHost: h\r\nX-Forwarded-For: 198.51.100.66\r\n\r\n"
            );
            let _ = inside.write_all(forged.as_bytes()).await;
            let mut answer = Vec::new();
            let _ = inside.read_to_end(&mut answer).await;
            assert!(answer.starts_with(b"HTTP/1.1 404 "));
        }
        reply(200, "seen\n")
    }))
    .await;
    let settings = SourceSettings { port: Some(port), ..SourceSettings::default() };
    let said = ask(&source(&format!("tunnel:{}", liar.base()), &settings)).await;
    assert_eq!(
        said,
        Err("the tunnel responds, but does not forward to Dynflare (HTTP 200)".to_owned())
    );
}

#[dynflare_testkit::test]
async fn reports_a_port_that_is_in_use() {
    let taken = loopback().await;
    let port = taken.local_addr().expect("bound").port();
    let settings = SourceSettings { port: Some(port), ..SourceSettings::default() };
    let answer = ask(&source("tunnel:http://127.0.0.1:9", &settings)).await;
    assert_eq!(answer, Err(format!("cannot listen on 127.0.0.1:{port}: address already in use")));
}

#[dynflare_testkit::test]
async fn reads_the_url_and_port_of_the_tunnel_from_ngroks_agent() {
    let port = free_port();
    let authority = CertificateAuthority::new();
    let edge = TestHttpServer::https(
        &authority.loopback(),
        handler(move |request| async move {
            let path = request.uri().path().to_owned();
            let mut inside =
                TcpStream::connect(("127.0.0.1", port)).await.expect("the port is open");
            let passed =
                format!("GET {path} HTTP/1.1\r\nHost: h\r\nX-Forwarded-For: 203.0.113.7\r\n\r\n");
            inside.write_all(passed.as_bytes()).await.expect("the other side reads");
            let mut answer = Vec::new();
            inside.read_to_end(&mut answer).await.expect("the server answers");
            reply(200, "passed on")
        }),
    )
    .await;
    let listing = format!(
        "{{\"tunnels\":[{{\"public_url\":\"{}\",\"proto\":\"https\",\
         \"config\":{{\"addr\":\"http://localhost:{port}\"}}}}],\"uri\":\"/api/tunnels\"}}",
        edge.base()
    );
    let agent = TestHttpServer::http(handler(move |request| {
        assert_eq!(request.uri().path(), "/api/tunnels");
        let listing = listing.clone();
        async move { reply(200, listing) }
    }))
    .await;
    let settings = SourceSettings {
        agent: Some(agent.base().parse().expect("a URL")),
        ..SourceSettings::default()
    };
    let trusting = vec![authority.file().to_owned()];
    assert_eq!(
        ask_trusting(&source("tunnel:ngrok", &settings), trusting).await,
        Ok("203.0.113.7".to_owned())
    );
    let settings = SourceSettings {
        agent: Some(format!("http://127.0.0.1:{}", free_port()).parse().expect("a URL")),
        ..SourceSettings::default()
    };
    let said = ask(&source("tunnel:ngrok", &settings)).await.expect_err("no agent");
    assert!(said.ends_with("refused the connection"), "{said}");
}

#[dynflare_testkit::test]
async fn simultaneous_requests_share_one_listener() {
    let port = free_port();
    let edge = edge(loopback().await, port, b"", "X-Forwarded-For: 203.0.113.7\r\n");
    let settings = SourceSettings { port: Some(port), ..SourceSettings::default() };
    let source = source(&format!("tunnel:{}", edge.base()), &settings);
    let (one, other) = tokio::join!(ask(&source), ask(&source));
    assert_eq!((one, other), (Ok("203.0.113.7".to_owned()), Ok("203.0.113.7".to_owned())));
    // The port is free again, and the next detection opens it again.
    wait_until_closed((Ipv4Addr::LOCALHOST, port).into()).await;
    assert_eq!(ask(&source).await, Ok("203.0.113.7".to_owned()));
}

/// Whether a process exists.
fn alive(pid: &str) -> bool {
    is_orphan_running(pid.trim().parse().expect("a process ID"))
}

#[dynflare_testkit::test]
async fn reads_the_url_from_a_commands_output_and_ends_all_its_processes() {
    let port = free_port();
    let edge = edge(loopback().await, port, b"", "X-Forwarded-For: 203.0.113.7\r\n");
    let folder = Folder::new();
    let script = folder.path().join("open.sh");
    let pids = folder.path().join("pids");
    let text = format!(
        "echo terms at https://example.org/terms >&2\n\
         sleep 600 &\n\
         echo $$ $! > {}\n\
         echo '| {} |' >&2\n\
         wait\n",
        pids.display(),
        edge.base()
    );
    std::fs::write(&script, text).expect("a file");
    let settings = SourceSettings { port: Some(port), ..SourceSettings::default() };
    let source = source(&format!("tunnel:sh {} {{port}}", script.display()), &settings);
    assert_eq!(source.id, "tunnel:sh");
    assert_eq!(ask(&source).await, Ok("203.0.113.7".to_owned()));
    let pids = std::fs::read_to_string(&pids).expect("the command ran");
    // Killed processes take a moment to end.
    wait_until("the programs have ended", async || !pids.split_whitespace().any(alive)).await;
}

#[test]
fn a_tunnel_over_plain_http_is_only_a_witness_and_every_tunnel_needs_a_port() {
    let of = |spec: &str| Source::parse_spec(spec);
    assert_eq!(
        of("tunnel:http://t.example.org#port=8053").expect("a source").vote,
        VotingRight::Witness
    );
    let fixed = of("tunnel:https://t.example.org#port=8053").expect("a source");
    assert_eq!((fixed.vote, fixed.operator.as_str()), (VotingRight::Full, "t.example.org"));
    let cloudflared =
        of("tunnel:cloudflared tunnel --url http://127.0.0.1:{port}").expect("a source");
    assert_eq!(cloudflared.operator, "cloudflare");
    for spec in [
        "tunnel:https://t.example.org",
        "tunnel:lt --port 80",
        "tunnel:https://t.example.org#port=x",
    ] {
        let refused = of(spec).expect_err("refused").to_string();
        assert!(refused.starts_with("missing local port of the tunnel"), "{refused}");
    }
    assert!(of("tunnel:").is_err());
}
