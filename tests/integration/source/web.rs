//! Web sources: which responses are accepted as an address, and which are not.

use crate::source::{alone, detect, network, result_of};
use crate::support::detection::{TRUE, filters, opinion, panel};
use dynflare_core::address::Family;
use dynflare_core::fault::FaultClass;
use dynflare_core::quorum::{QuorumOutcome, QuorumTimeouts};
use dynflare_net::{Network, NetworkSettings};
use dynflare_source::{BuiltInSource, DetectionContext, Source, SourceKind, SourceSettings};
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::http_server::{
    TestHttpServer, handler, loopback, loopback6, reply, serve_http,
};
use dynflare_testkit::port;
use dynflare_testkit::tls::CertificateAuthority;
use hyper::header::HeaderValue;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

/// A user-defined source with a vote at this base URL.
fn source(base: &str) -> Source {
    let source = Source::parse_spec(&format!("url:{base}/ip")).expect("a source");
    let id = source.id.clone();
    source.with_operator(id)
}

/// A built-in source with another base URL.
fn built_in(id: &str, base: &str) -> Source {
    let row = BuiltInSource::find(id).expect("a row of the table").source();
    row.with_base(&Family::BOTH, &base.parse().expect("a base")).expect("a source with a URL")
}

async fn echo(text: &str) -> FakeEcho {
    FakeEcho::http(EchoAnswer::address(text)).await
}

/// A server that answers each request with these bytes, and then repeats more bytes with a pause.
async fn raw(head: &'static str, more: Option<(&'static [u8], Duration)>) -> TestHttpServer {
    TestHttpServer::with_connection_handler("http", loopback().await, move |mut tcp| async move {
        let mut question = [0; 1024];
        let _ = tcp.read(&mut question).await;
        let mut alive = tcp.write_all(head.as_bytes()).await.is_ok();
        while let (true, Some((bytes, pause))) = (alive, more) {
            alive = tcp.write_all(bytes).await.is_ok();
            tokio::time::sleep(pause).await;
        }
    })
}

const NOT_ONE: &str = "the answer is not an IP address";

#[dynflare_testkit::test]
async fn a_request_uses_one_connection() {
    let echo = echo(TRUE).await;
    assert_eq!(alone(source(echo.base())).await, Ok(opinion(TRUE)));
    assert_eq!((echo.request_count(), echo.connection_count()), (1, 1));
}

#[dynflare_testkit::test]
async fn rejects_the_page_of_a_captive_portal() {
    let page = format!("<!DOCTYPE html><html><p>Log in. Your address is {TRUE}</p></html>");
    let echo = FakeEcho::http(EchoAnswer::Text(page)).await;
    let detection = detect(&[source(echo.base())], &panel(1)).await;
    assert_eq!(detection.verdict.outcome, QuorumOutcome::Unknown);
    let failure = detection.answers[0].result.clone().expect_err("refused");
    assert_eq!(failure.fault.what, "answered with a web page instead of an address");
    let hint = failure.fault.hint.unwrap_or_default();
    assert!(
        hint.starts_with("look for a captive portal or a proxy between this machine"),
        "{hint}"
    );
}

#[dynflare_testkit::test]
async fn rejects_an_address_in_an_unsuccessful_response() {
    for (status, expected) in [
        (201, "answered with an unexpected status (HTTP 201)"),
        (302, "answered with a redirect, which is not followed (HTTP 302)"),
        (403, "refuses requests from this machine (HTTP 403)"),
        (404, "rejected the request (HTTP 404)"),
        (429, "too many requests (HTTP 429)"),
        (503, "temporarily unavailable (HTTP 503)"),
    ] {
        let echo = FakeEcho::http(EchoAnswer::Reply(status, TRUE.into())).await;
        assert_eq!(alone(source(echo.base())).await, Err(expected.to_owned()));
    }
    let page = "error code: 1034 for 198.51.100.7";
    let edge = FakeEcho::http(EchoAnswer::Reply(200, page.into())).await;
    assert_eq!(alone(source(edge.base())).await, Err(format!("{NOT_ONE} ({page:?})")));
}

#[dynflare_testkit::test]
async fn masks_credentials_of_the_request_that_a_page_repeats() {
    let reply = "error /my?key=k+ey/se%2Fcret9: no key k ey/se/cret9, nor hunter2-hunter2";
    let server = FakeEcho::http(EchoAnswer::Reply(200, reply.into())).await;
    let key = "Authorization".parse().expect("a name");
    let mut bearer = HeaderValue::from_static("Bearer hunter2-hunter2");
    bearer.set_sensitive(true);
    let settings = SourceSettings { headers: vec![(key, bearer)], ..SourceSettings::default() };
    let spec = format!("url:{}/my?key=k+ey/se%2Fcret9", server.base());
    let source = Source::parse_with(&spec, &settings).expect("a source");
    let expected = format!("{NOT_ONE} (\"error /my?key=***: no key ***, nor ***\")");
    assert_eq!(alone(source).await, Err(expected));
}

#[dynflare_testkit::test]
async fn does_not_follow_redirects() {
    let elsewhere = echo(TRUE).await;
    let to = format!("{}/ip", elsewhere.base());
    let server = TestHttpServer::http(handler(move |_| {
        let mut response = reply(302, "");
        response.headers_mut().insert("location", to.parse().expect("a header value"));
        async move { response }
    }))
    .await;
    assert!(alone(source(server.base())).await.is_err());
    assert_eq!(elsewhere.connection_count(), 0);
}

#[dynflare_testkit::test]
async fn reports_the_requested_waiting_time() {
    let server = TestHttpServer::http(handler(|_| async {
        let mut response = reply(429, "");
        response.headers_mut().insert("retry-after", "37".parse().expect("a header value"));
        response
    }))
    .await;
    let detection = detect(&[source(server.base())], &panel(1)).await;
    let failure = detection.answers[0].result.clone().expect_err("refused");
    assert_eq!(failure.fault.class, FaultClass::RateLimited);
    assert_eq!(failure.fault.retry_after, Some(Duration::from_secs(37)));
}

#[dynflare_testkit::test]
async fn ignores_addresses_in_headers() {
    let server = TestHttpServer::http(handler(|_| async {
        let mut response = reply(200, "");
        for name in ["set-cookie", "x-real-ip", "cf-connecting-ip"] {
            response.headers_mut().insert(name, TRUE.parse().expect("a header value"));
        }
        response
    }))
    .await;
    assert_eq!(alone(source(server.base())).await, Err("the response is empty".to_owned()));
}

#[dynflare_testkit::test]
async fn rejects_an_address_of_cloudflares_network() {
    let trace =
        FakeEcho::http(EchoAnswer::Text("h=127.0.0.1\nip=104.18.0.0\nwarp=off\n".to_owned())).await;
    assert_eq!(
        alone(built_in("cloudflare", trace.base())).await,
        Err("answered with 104.18.0.0, which is not accepted: Cloudflare (104.16.0.0/13)"
            .to_owned())
    );
    let (one, other) = (echo(TRUE).await, echo(TRUE).await);
    let sources = [built_in("cloudflare", trace.base()), source(one.base()), source(other.base())];
    let detection = detect(&sources, &panel(3)).await;
    assert_eq!(detection.verdict.outcome, QuorumOutcome::Agreed(opinion(TRUE)));
    assert_eq!(detection.verdict.ballots.len(), 2);
}

#[dynflare_testkit::test]
async fn rejects_addresses_that_are_not_public() {
    let v4 = ["10.20.10.22", "192.168.1.2", "100.64.0.9", "169.254.7.7", "127.0.0.1", "0.0.0.0"];
    for address in v4 {
        let echo = echo(address).await;
        let outcome = alone(source(echo.base())).await.expect_err("refused");
        assert!(
            outcome.starts_with(&format!("answered with {address}, which is not accepted: ")),
            "{outcome}"
        );
    }
    // Without an exception, documentation addresses are rejected too, with a hint on how to allow
    // them.
    let (echo, network) = (echo("192.0.2.1").await, network());
    let (sources, rules, none) =
        ([source(echo.base())], panel(1), dynflare_source::AddressFilters::default());
    let context =
        DetectionContext { sources: &sources, rules: &rules, filters: &none, network: &network };
    let detection =
        context.detect_parts(Family::V4, &[], 1).await.expect("the pool has enough operators");
    let failure = detection.answers[0].result.clone().expect_err("refused");
    assert_eq!(
        failure.fault.what,
        "answered with 192.0.2.1, which is not accepted: documentation (RFC 5737) (192.0.2.0/24)"
    );
    assert_eq!(
        failure.fault.hint.as_deref(),
        Some(
            "to publish this address anyway, use `--allow 192.0.2.0/24`, or set `allow = \
             [\"192.0.2.0/24\"]` in the configuration file"
        )
    );
}

#[dynflare_testkit::test]
async fn over_ipv6_accepts_only_public_ipv6_addresses() {
    let network = network();
    for (text, believed) in [
        ("2001:db8::7", true),
        ("fd5e::1", false),
        ("fe80::1", false),
        ("::ffff:1.2.3.4", false),
        ("::1", false),
        (TRUE, false),
    ] {
        let Some(listener) = loopback6().await else { return };
        let behaviour = handler(move |_| async move { reply(200, text) });
        let server = TestHttpServer::with_connection_handler("http", listener, move |tcp| {
            serve_http(tcp, Arc::clone(&behaviour))
        });
        let (sources, rules, filters) = ([source(server.base())], panel(1), filters());
        let context = DetectionContext {
            sources: &sources,
            rules: &rules,
            filters: &filters,
            network: &network,
        };
        let detection =
            context.detect_parts(Family::V6, &[], 1).await.expect("the pool has enough operators");
        assert_eq!(result_of(&detection).is_ok(), believed, "{text}");
        assert!(
            context.detect_parts(Family::V4, &[], 1).await.is_err(),
            "a source with an IPv6 address is not asked over IPv4"
        );
    }
}

#[dynflare_testkit::test]
async fn rejects_an_address_of_the_other_family_and_uses_only_the_requested_one() {
    let echo = echo("2001:db8::7").await;
    assert_eq!(
        alone(source(echo.base())).await,
        Err("answered with an IPv6 address instead of IPv4 (\"2001:db8::7\")".to_owned())
    );
    // The server listens only on IPv4, so a request over IPv6 must fail.
    let port = echo.base().rsplit_once(':').expect("a port").1;
    let both = Source::parse_spec(&format!("url:http://localhost:{port}")).expect("a source");
    let (rules, filters, network) = (panel(1), filters(), network());
    let context =
        DetectionContext { sources: &[both], rules: &rules, filters: &filters, network: &network };
    let before = echo.connection_count();
    let detection =
        context.detect_parts(Family::V6, &[], 1).await.expect("the pool has enough operators");
    assert!(result_of(&detection).is_err());
    assert_eq!(echo.connection_count(), before);
}

#[dynflare_testkit::test]
async fn rejects_two_addresses() {
    for text in ["203.0.113.7\n203.0.113.8\n", "203.0.113.7203.0.113.8", "203.0.113.7, 203.0.113.8"]
    {
        let echo = FakeEcho::http(EchoAnswer::Text(text.to_owned())).await;
        let outcome = alone(source(echo.base())).await.expect_err("refused");
        assert!(outcome.starts_with(NOT_ONE), "{outcome}");
    }
}

#[dynflare_testkit::test]
async fn refuses_a_response_that_is_too_long() {
    const ENDLESS: &str = "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n";
    const CHUNK: &[u8] = b"10\r\n203.0.113.7     \r\n";
    const HUGE: &str = "HTTP/1.1 200 OK\r\ncontent-length: 1073741824\r\n\r\n203.0.113.7";
    for server in [raw(ENDLESS, Some((CHUNK, Duration::ZERO))).await, raw(HUGE, None).await] {
        let outcome = alone(source(server.base())).await.expect_err("refused");
        assert!(outcome.ends_with("is larger than 4096 bytes"), "{outcome}");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_slow_response_ends_at_the_timeout_and_the_other_sources_decide() {
    const DRIP: &str = "HTTP/1.1 200 OK\r\ncontent-length: 4000\r\n\r\n";
    let slow = raw(DRIP, Some((b"2", Duration::from_secs(1)))).await;
    assert_eq!(
        alone(source(slow.base())).await,
        Err("did not answer in time".to_owned()),
        "the detection ends at its deadline"
    );
    let (one, other) = (echo(TRUE).await, echo(TRUE).await);
    let sources = [source(slow.base()), source(one.base()), source(other.base())];
    assert_eq!(
        detect(&sources, &panel(3)).await.verdict.outcome,
        QuorumOutcome::Agreed(opinion(TRUE))
    );
}

#[dynflare_testkit::test]
async fn a_source_over_tls_uses_one_connection() {
    let authority = CertificateAuthority::new();
    let echo = FakeEcho::https(&authority.loopback(), EchoAnswer::address(TRUE)).await;
    let ca_files = vec![authority.file().to_owned()];
    let network = Network::new(NetworkSettings { ca_files, ..NetworkSettings::default() });
    let (sources, rules, filters) = ([source(echo.base())], panel(1), filters());
    let context =
        DetectionContext { sources: &sources, rules: &rules, filters: &filters, network: &network };
    let detection =
        context.detect_parts(Family::V4, &[], 1).await.expect("the pool has enough operators");
    assert_eq!(result_of(&detection), Ok(opinion(TRUE)));
    assert_eq!((echo.request_count(), echo.connection_count()), (1, 1));
}

#[dynflare_testkit::test]
async fn every_built_in_source_supports_another_base_url() {
    let by_url = |row: &&BuiltInSource| matches!(row.kind, SourceKind::Web(_));
    for row in dynflare_source::SOURCES.iter().filter(by_url) {
        let server = TestHttpServer::http(handler(|request| async move {
            let path = request.uri().path().to_owned();
            let body = match path.as_str() {
                "/cdn-cgi/trace" => format!("h=127.0.0.1\nip={TRUE}\nwarp=off\n"),
                "/json" => format!(r#"{{"ip":"{TRUE}","mullvad_exit_ip":false}}"#),
                "/data/whats-my-ip/data.json" => format!(r#"{{"data":{{"ip":"{TRUE}"}}}}"#),
                _ => TRUE.to_owned(),
            };
            reply(200, body)
        }))
        .await;
        let expected = match row.id {
            // These two need text around the address that this server does not return.
            "dynu" | "myip.com" => None,
            _ => Some(opinion(TRUE)),
        };
        assert_eq!(alone(built_in(row.id, server.base())).await.ok(), expected, "{}", row.id);
    }
    let dynu = FakeEcho::http(EchoAnswer::Text(format!("Current IP Address: {TRUE}"))).await;
    assert_eq!(alone(built_in("dynu", dynu.base())).await, Ok(opinion(TRUE)));
    let myip =
        FakeEcho::http(EchoAnswer::Text(format!(r#"{{"ip":"{TRUE}","country":"","cc":"XX"}}"#)))
            .await;
    assert_eq!(alone(built_in("myip.com", myip.base())).await, Ok(opinion(TRUE)));
}

#[dynflare_testkit::test]
async fn the_fragment_of_a_custom_url_selects_a_json_field() {
    let echo = FakeEcho::http(EchoAnswer::Text(format!(r#"{{"wan":[{{"v4":"{TRUE}"}}]}}"#))).await;
    let spec = format!("url:{}/status?full=1#/wan/0/v4", echo.base());
    assert_eq!(alone(Source::parse_spec(&spec).expect("a source")).await, Ok(opinion(TRUE)));
}

/// Set in the child process of the following test. Its value is the URL of a proxy.
const PROXY: &str = "DYNFLARE_TEST_PROXY";

#[dynflare_testkit::test]
#[expect(
    clippy::disallowed_methods,
    reason = "the test starts itself in a child process with other variables"
)]
async fn a_proxy_in_the_environment_is_not_used() {
    if std::env::var_os(PROXY).is_some() {
        let echo = echo(TRUE).await;
        assert_eq!(alone(source(echo.base())).await, Ok(opinion(TRUE)));
        return;
    }
    let proxy = echo("198.51.100.66").await;
    let myself = std::env::current_exe().expect("a test is a program");
    let mut child = tokio::process::Command::new(myself);
    child.args(["--exact", "source::web::a_proxy_in_the_environment_is_not_used"]).env(PROXY, "1");
    for name in ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY"] {
        child.env(name, proxy.base()).env(name.to_lowercase(), proxy.base());
    }
    child.env_remove("NO_PROXY").env_remove("no_proxy");
    let ended = child.output().await.expect("the test runs again");
    assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stdout));
    assert!(String::from_utf8_lossy(&ended.stdout).contains("1 passed"));
    assert_eq!(proxy.connection_count(), 0);
}

#[dynflare_testkit::test]
async fn a_refused_connection_does_not_mean_that_there_is_no_route() {
    let gone = format!("http://{}", port::refusing_tcp());
    let detection = detect(&[source(&gone)], &panel(1)).await;
    assert!(result_of(&detection).expect_err("refused").ends_with("refused the connection"));
    assert!(!detection.has_no_route());
}

#[dynflare_testkit::test(start_paused)]
async fn asks_three_of_five_sources_and_a_fourth_only_if_one_does_not_answer() {
    let times = QuorumTimeouts { hedge: Duration::from_secs(1), ..QuorumTimeouts::default() };
    let rules = panel(5).with_timeouts(times).expect("rules");
    let echoes =
        [echo(TRUE).await, echo(TRUE).await, echo(TRUE).await, echo(TRUE).await, echo(TRUE).await];
    let sources: Vec<Source> = echoes.iter().map(|echo| source(echo.base())).collect();
    assert_eq!(
        detect(&sources, &rules).await.verdict.outcome,
        QuorumOutcome::Agreed(opinion(TRUE))
    );
    assert_eq!(echoes.iter().map(FakeEcho::request_count).sum::<usize>(), 3);
    let asked = echoes
        .iter()
        .find(|echo| echo.request_count() == 1)
        .expect("at least one source was asked");
    asked.set_answer(EchoAnswer::Nothing);
    let detection = detect(&sources, &rules).await;
    assert_eq!(detection.verdict.outcome, QuorumOutcome::Agreed(opinion(TRUE)));
    assert_eq!((detection.verdict.asked(), detection.verdict.dropped.len()), (4, 1));
}
