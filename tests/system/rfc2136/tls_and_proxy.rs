//! Updates over TLS and through a proxy, with BIND.

use super::*;
use dynflare_core::fault::FaultClass;
use dynflare_net::ProxyRules;
use dynflare_testkit::http_server::{TestHttpServer, loopback};
use dynflare_testkit::proxy::forward::ForwardProxy;
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use std::sync::Arc;
use tokio::net::TcpStream;
use tokio::sync::Notify;

const SERVER: &str = "ns1.example.org";

/// An adapter with the first key.
fn secure_adapter(server: String, transport: Rfc2136Transport, network: &Network) -> Rfc2136 {
    let key = TsigKey {
        name: KEYS[0].name.into(),
        algorithm: KEYS[0].algorithm.parse().expect("a supported algorithm"),
        secret: Secret::new(KEYS[0].secret),
    };
    let settings = Rfc2136Settings { server, key: Some(key), transport };
    Rfc2136::new(settings, network).expect("valid settings")
}

fn trusting(authority: &CertificateAuthority) -> Network {
    Network::new(NetworkSettings {
        ca_files: vec![authority.file().to_owned()],
        user_agent: String::new(),
    })
}

/// Creates, changes and deletes a record, and checks each result at the server.
async fn change_record(server: &TestNameServer, adapter: Rfc2136, label: &str) {
    let case = TestCase { server, adapter, label: label.into() };
    let name = case.name("");
    for values in [&["198.51.100.1"] as &[&str], &["198.51.100.2"], &[]] {
        assert_eq!(case.set(&name, RecordType::A, values).await, Ok(()), "{label} {values:?}");
        assert_eq!(case.server.read(&name, "A"), values, "{label}");
    }
}

#[dynflare_testkit::test]
async fn updates_over_tls_and_verifies_the_name_of_the_server() {
    let authority = CertificateAuthority::new();
    let identity = authority.issue(&[SERVER], CertificateValidity::Current);
    let Some((server, ports)) = TestNameServer::start_secured(&identity) else { return };
    let by_address = format!("127.0.0.1:{}", ports.tls);
    let network = trusting(&authority);
    let adapter = secure_adapter(format!("{by_address}#{SERVER}"), Rfc2136Transport::Tls, &network);
    change_record(&server, adapter, "tls").await;
    let get = async |server: &str, network: &Network| {
        let adapter = secure_adapter(server.to_owned(), Rfc2136Transport::Tls, network);
        RrSetAdapter::get(&adapter, &zone("example.org"), &key("example.org", RecordType::A)).await
    };
    let fault = get(&by_address, &network).await.expect_err("the certificate is for a name");
    assert_eq!(fault.what, format!("the certificate of 127.0.0.1 is for {SERVER}"));
    let another = CertificateAuthority::new();
    let stranger = trusting(&another);
    let fault =
        get(&format!("{by_address}#{SERVER}"), &stranger).await.expect_err("an unknown authority");
    assert!(
        fault.what.ends_with("was issued by an authority that this machine does not trust"),
        "{fault}"
    );
}

#[dynflare_testkit::test]
async fn opens_a_new_connection_if_the_server_has_closed_an_idle_one() {
    let authority = CertificateAuthority::new();
    let identity = authority.issue(&[SERVER], CertificateValidity::Current);
    let Some((server, ports)) = TestNameServer::start_secured(&identity) else { return };
    let close = Arc::new(Notify::new());
    let closing = Arc::clone(&close);
    let relay =
        TestHttpServer::with_connection_handler("tls", loopback().await, move |mut outside| {
            let closing = Arc::clone(&closing);
            async move {
                let mut inside =
                    TcpStream::connect(("127.0.0.1", ports.tls)).await.expect("BIND listens");
                tokio::select! {
                    _ = tokio::io::copy_bidirectional(&mut outside, &mut inside) => {}
                    () = closing.notified() => {}
                }
            }
        });
    let address = format!("{}#{SERVER}", relay.address());
    let adapter = secure_adapter(address, Rfc2136Transport::Tls, &trusting(&authority));
    let case = TestCase { server: &server, adapter, label: "idle".into() };
    let name = case.name("");
    let before = case.get(&name, RecordType::A).await.expect("the RRset can be read");
    let opened = relay.connection_count();
    assert_eq!(case.get(&name, RecordType::A).await, Ok(before.clone()));
    assert_eq!(relay.connection_count(), opened, "the connections are used again");
    close.notify_waiters();
    assert_eq!(case.replace(before, &["198.51.100.1"]).await, Ok(()));
    assert_eq!(server.read(&name, "A"), ["198.51.100.1"]);
    assert!(relay.connection_count() > opened);
}

#[dynflare_testkit::test]
async fn updates_through_a_socks_proxy() {
    let Some(proxy) = ForwardProxy::microsocks() else { return };
    let authority = CertificateAuthority::new();
    let identity = authority.issue(&[SERVER], CertificateValidity::Current);
    let Some((server, ports)) = TestNameServer::start_secured(&identity) else { return };
    let rules = ProxyRules::always(proxy.url("socks5h").parse().expect("a proxy"));
    let network = trusting(&authority).with_proxies(Arc::new(rules));
    for (label, address, transport) in [
        ("auto", server.v4().to_string(), Rfc2136Transport::Auto),
        ("tcp", server.v4().to_string(), Rfc2136Transport::Tcp),
        ("tls", format!("127.0.0.1:{}#{SERVER}", ports.tls), Rfc2136Transport::Tls),
    ] {
        change_record(&server, secure_adapter(address, transport, &network), label).await;
    }
    let adapter = secure_adapter(server.v4().to_string(), Rfc2136Transport::Udp, &network);
    let case = TestCase { server: &server, adapter, label: "udp".into() };
    let fault = case.get("example.org", RecordType::A).await.expect_err("no UDP");
    let expected = format!("the proxy {} does not support UDP", proxy.url_without_login("socks5h"));
    assert_eq!((fault.class, fault.what), (FaultClass::Invalid, expected));
}
