//! Requests through real proxies: squid, tinyproxy and microsocks.

use crate::support::http_client::{client, get, network};
use dynflare_core::fault::FaultClass;
use dynflare_net::connection::proxy::Proxy;
use dynflare_net::{NetError, Network, ProxyRules, RequestEffect};
use dynflare_testkit::http_server::{TestHttpServer, handler, loopback, reply, serve_http};
use dynflare_testkit::proxy::PROXY;
use dynflare_testkit::proxy::forward::{ForwardProxy, NAME_AT_PROXY, TunnelPorts};
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use std::sync::{Arc, Mutex};

/// The addresses of a server's clients.
type Clients = Arc<Mutex<Vec<String>>>;

/// A plain HTTP server that notes the addresses of its clients, and answers with the path.
async fn server() -> (TestHttpServer, Clients) {
    let clients = Clients::default();
    let noted = Arc::clone(&clients);
    let server = TestHttpServer::with_connection_handler("http", loopback().await, move |tcp| {
        let client = tcp.peer_addr().expect("the client is connected").ip().to_string();
        noted.lock().expect("no test panics with this lock").push(client);
        serve_http(
            tcp,
            handler(|request| async move { reply(200, request.uri().path().to_owned()) }),
        )
    });
    (server, clients)
}

fn through(network: &Network, proxy: &str) -> Network {
    let proxy: Proxy = proxy.parse().expect("a valid proxy");
    network.with_proxies(Arc::new(ProxyRules::always(proxy)))
}

/// Sends two requests, and returns the last answer.
async fn ask(network: &Network, base: &str) -> Result<String, NetError> {
    let client = client(network, base);
    client.send(get("/first")).await?;
    let response = client.send(get("/second")).await?;
    assert_eq!(response.status, 200, "{}", String::from_utf8_lossy(&response.body));
    Ok(String::from_utf8(response.body).expect("text"))
}

#[dynflare_testkit::test]
async fn squid_resolves_the_name_and_connects() {
    let authority = CertificateAuthority::new();
    let identity = authority.issue(&["127.0.0.1", NAME_AT_PROXY], CertificateValidity::Current);
    let Some(squid) = ForwardProxy::squid(TunnelPorts::All, Some(&identity)) else { return };
    let answering = handler(|request| async move { reply(200, request.uri().path().to_owned()) });
    let server = TestHttpServer::https(&identity, answering).await;
    let base = format!("https://{NAME_AT_PROXY}:{}", server.address().port());
    let network = network(&authority);
    for scheme in ["http", "https"] {
        let before = server.connection_count();
        let result = ask(&through(&network, &squid.url(scheme)), &base).await;
        assert_eq!(result.as_deref(), Ok("/second"), "{scheme}");
        assert_eq!(
            server.connection_count(),
            before + 1,
            "{scheme}: both requests use one connection"
        );
    }
    // The certificate of the proxy is verified, too.
    let another = CertificateAuthority::new();
    let stranger = crate::support::http_client::network(&another);
    let error = ask(&through(&stranger, &squid.url("https")), &base)
        .await
        .expect_err("an unknown authority");
    let expected = format!(
        "the proxy {} cannot be reached: the certificate",
        squid.url_without_login("https")
    );
    assert!(error.to_string().starts_with(&expected), "{error}");
}

#[dynflare_testkit::test]
async fn a_proxy_that_only_allows_https_forwards_http_requests() {
    let network = network(&CertificateAuthority::new());
    let proxies = [
        ForwardProxy::squid(TunnelPorts::HttpsOnly, None),
        ForwardProxy::tinyproxy(TunnelPorts::HttpsOnly),
        ForwardProxy::tinyproxy(TunnelPorts::All),
    ];
    for proxy in proxies.into_iter().flatten() {
        let (server, clients) = server().await;
        let result = ask(&through(&network, &proxy.url("http")), server.base()).await;
        assert_eq!(result.as_deref(), Ok("/second"), "{proxy:?}");
        let clients = clients.lock().expect("no test panics with this lock").clone();
        assert!(!clients.is_empty() && clients.iter().all(|client| client == PROXY), "{clients:?}");
    }
}

#[dynflare_testkit::test]
async fn microsocks_connects_by_name_and_by_address() {
    let Some(socks) = ForwardProxy::microsocks() else { return };
    let network = network(&CertificateAuthority::new());
    let (server, clients) = server().await;
    let by_name = format!("http://localhost:{}", server.address().port());
    for scheme in ["socks5", "socks5h"] {
        for base in [server.base(), &by_name] {
            let result = ask(&through(&network, &socks.url(scheme)), base).await;
            assert_eq!(result.as_deref(), Ok("/second"), "{scheme} {base}");
        }
    }
    assert_eq!(*clients.lock().expect("no test panics with this lock"), [PROXY; 4]);
}

#[dynflare_testkit::test]
async fn a_refusal_names_the_proxy_and_the_reason() {
    let network = network(&CertificateAuthority::new());
    let (server, clients) = server().await;
    let closed = dynflare_testkit::port::free().expect("loopback has free ports");
    let (open, closed_url) = (server.base().to_owned(), format!("https://127.0.0.1:{closed}"));
    let mut cases = vec![(
        format!("http://127.0.0.1:{closed}"),
        open.clone(),
        format!("cannot be reached: 127.0.0.1:{closed} refused the connection"),
    )];
    let squid = ForwardProxy::squid(TunnelPorts::HttpsOnly, None);
    let socks = ForwardProxy::microsocks();
    for (proxy, scheme) in [(&squid, "http"), (&socks, "socks5h")] {
        let Some(proxy) = proxy else { continue };
        let wrong = proxy.url(scheme).replace("s3cret", "another");
        cases.push((wrong, open.clone(), "rejected the user name or password".to_owned()));
        let without = proxy.url_without_login(scheme);
        cases.push((without, open.clone(), "requires a user name and password".to_owned()));
    }
    if let Some(squid) = &squid {
        let reason = format!("does not allow connections to 127.0.0.1:{closed} (HTTP 403)");
        cases.push((squid.url("http"), closed_url.clone(), reason));
    }
    if let Some(socks) = &socks {
        let reason = format!(
            "could not connect to 127.0.0.1:{closed}: the connection was refused (SOCKS error 5)"
        );
        cases.push((socks.url("socks5h"), closed_url, reason));
    }
    for (proxy, base, reason) in cases {
        let shown = proxy.parse::<Proxy>().expect("a valid proxy").to_string();
        let error = ask(&through(&network, &proxy), &base).await.expect_err(&reason);
        assert_eq!(error.to_string(), format!("the proxy {shown} {reason}"));
        let fault = error.into_fault(RequestEffect::Write);
        assert!(fault.class == FaultClass::Unavailable && fault.hint.is_some(), "{fault:?}");
    }
    assert!(clients.lock().expect("no test panics with this lock").is_empty());
}

#[dynflare_testkit::test]
async fn a_proxy_that_does_not_answer_is_named() {
    let silent =
        TestHttpServer::with_connection_handler("http", loopback().await, |tcp| async move {
            let _open = tcp;
            std::future::pending::<()>().await;
        });
    let network = through(&network(&CertificateAuthority::new()), silent.base());
    let request = dynflare_net::http::HttpRequest {
        timeout: std::time::Duration::from_millis(50),
        ..get("/")
    };
    let error =
        client(&network, "https://api.example.org").send(request).await.expect_err("no answer");
    let expected =
        format!("the proxy {} did not connect to api.example.org within 0.05 s", silent.base());
    assert_eq!(error.to_string(), expected);
}
