//! User-defined web sources: headers, selecting a line, a URL per address family, and proxies.

use crate::source::alone;
use crate::support::detection::{TRUE, opinion};
use dynflare_source::{Source, SourceSettings};
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::http_server::{TestHttpServer, handler, loopback, reply};
use hyper::header::{HeaderName, HeaderValue};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

fn source(base: &str, settings: &SourceSettings) -> Source {
    Source::parse_with(&format!("url:{base}/ip"), settings).expect("a source")
}

#[dynflare_testkit::test]
async fn sends_configured_headers_and_does_not_show_them() {
    let server = TestHttpServer::http(handler(|request| async move {
        let sent =
            request.headers().get("authorization").is_some_and(|value| value == "Bearer s3cret");
        if sent { reply(200, TRUE) } else { reply(403, "") }
    }))
    .await;
    let mut value = HeaderValue::from_static("Bearer s3cret");
    value.set_sensitive(true);
    let headers = vec![(HeaderName::from_static("authorization"), value)];
    let with = source(server.base(), &SourceSettings { headers, ..SourceSettings::default() });
    assert!(!format!("{with:?}").contains("s3cret"));
    assert_eq!(alone(with).await, Ok(opinion(TRUE)));
    assert!(alone(source(server.base(), &SourceSettings::default())).await.is_err());
}

#[dynflare_testkit::test]
async fn uses_the_configured_line_and_the_url_for_the_family() {
    let page =
        FakeEcho::http(EchoAnswer::Text(format!("<html>\n<td>{TRUE}</td>\n<td>up</td>\n</html>")))
            .await;
    let line = Some(("<td>2".to_owned(), "</td>".to_owned()));
    let cut = source(page.base(), &SourceSettings { line, ..SourceSettings::default() });
    assert!(alone(cut).await.is_err());
    let one = FakeEcho::http(EchoAnswer::Text(format!("<html>\n WAN: {TRUE} \n</html>"))).await;
    let line = Some(("WAN: ".to_owned(), String::new()));
    let elsewhere =
        SourceSettings { line, ipv4: Some(one.base().to_owned()), ..SourceSettings::default() };
    assert_eq!(alone(source("https://v6.example.org", &elsewhere)).await, Ok(opinion(TRUE)));
}

/// An HTTP proxy that connects to the requested address if `status` is a success.
async fn connecting(status: &'static str) -> TestHttpServer {
    TestHttpServer::with_connection_handler(
        "http",
        loopback().await,
        move |mut outside| async move {
            let mut head = Vec::new();
            while !head.ends_with(b"\r\n\r\n") {
                let Ok(byte) = outside.read_u8().await else { return };
                head.push(byte);
            }
            let head = String::from_utf8(head).expect("ASCII");
            let to = head
                .strip_prefix("CONNECT ")
                .and_then(|rest| rest.split(' ').next())
                .expect("a CONNECT");
            let _ = outside
                .write_all(format!("HTTP/1.1 {status}\r\nVia: test\r\n\r\n").as_bytes())
                .await;
            if status.starts_with('2') {
                let mut inside = TcpStream::connect(to).await.expect("the port is open");
                let _ = tokio::io::copy_bidirectional(&mut outside, &mut inside).await;
            }
        },
    )
}

#[dynflare_testkit::test]
async fn uses_a_configured_proxy_and_reports_its_refusal() {
    let echo = FakeEcho::http(EchoAnswer::address(TRUE)).await;
    let through = |proxy: &TestHttpServer| SourceSettings {
        proxy: Some(proxy.base().parse().expect("a proxy")),
        ..SourceSettings::default()
    };
    let willing = connecting("200 Connection established").await;
    assert_eq!(alone(source(echo.base(), &through(&willing))).await, Ok(opinion(TRUE)));
    assert_eq!(willing.connection_count(), 1);
    let refusing = connecting("407 Proxy Authentication Required").await;
    let answer = alone(source(echo.base(), &through(&refusing))).await.expect_err("refused");
    assert!(
        answer
            .ends_with(&format!("the proxy {} requires a user name and password", refusing.base())),
        "{answer}"
    );
    let babbling =
        TestHttpServer::with_connection_handler("http", loopback().await, |mut tcp| async move {
            let _ = tcp.write_all(&[b'x'; 10_000]).await;
            let mut rest = Vec::new();
            let _ = tcp.read_to_end(&mut rest).await;
        });
    let answer = alone(source(echo.base(), &through(&babbling))).await;
    assert!(answer.expect_err("refused").ends_with("its answer is too long"));
}

#[dynflare_testkit::test]
async fn a_socks_proxy_resolves_the_name() {
    let echo = FakeEcho::http(EchoAnswer::address(TRUE)).await;
    let port: u16 =
        echo.base().rsplit(':').next().and_then(|port| port.parse().ok()).expect("a port");
    let socks = TestHttpServer::with_connection_handler(
        "socks5h",
        loopback().await,
        |mut outside| async move {
            let mut hello = [0; 3];
            outside.read_exact(&mut hello).await.expect("a greeting");
            assert_eq!(hello, [5, 1, 0]);
            outside.write_all(&[5, 0]).await.expect("the other side reads");
            let mut head = [0; 5];
            outside.read_exact(&mut head).await.expect("a request");
            assert_eq!(head[..4], [5, 1, 0, 3]);
            let mut name = vec![0; usize::from(head[4])];
            outside.read_exact(&mut name).await.expect("a name");
            assert_eq!(name, b"ip.example.org");
            let to = outside.read_u16().await.expect("a port");
            outside.write_all(&[5, 0, 0, 1, 0, 0, 0, 0, 0, 0]).await.expect("the other side reads");
            let mut inside = TcpStream::connect(("127.0.0.1", to)).await.expect("the port is open");
            let _ = tokio::io::copy_bidirectional(&mut outside, &mut inside).await;
        },
    );
    let proxy = Some(socks.base().parse().expect("a proxy"));
    let named = source(
        &format!("http://ip.example.org:{port}"),
        &SourceSettings { proxy, ..SourceSettings::default() },
    );
    assert_eq!(alone(named).await, Ok(opinion(TRUE)));
}
