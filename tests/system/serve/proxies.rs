//! The echo service behind real proxies: it uses the address that the proxy reports, and ignores
//! forged headers of clients.

use crate::support::echo_server::{body, get, serve};
use dynflare_net::http_server::client_address::ForwardingMethod;
use dynflare_testkit::proxy::{PROXY, ReverseProxy};
use std::net::SocketAddr;

const FORGED: &str = "X-Forwarded-For: 203.0.113.66\r\nForwarded: for=203.0.113.66\r\n";

async fn through(front: &ReverseProxy, headers: &str) -> String {
    let to: SocketAddr = front.base().trim_start_matches("http://").parse().expect("an address");
    body(&get(to, "/ip", headers).await).to_owned()
}

fn proxy() -> String {
    format!("{PROXY}/32")
}

#[dynflare_testkit::test(multi_thread)]
async fn accepts_the_address_from_nginx_in_x_forwarded_for() {
    let server = serve(None, &[&proxy()], ForwardingMethod::XForwardedFor).await;
    let lines = "proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;";
    let Some(nginx) = ReverseProxy::nginx(server.address().port(), lines) else { return };
    assert_eq!(through(&nginx, "").await, "127.0.0.1");
    assert_eq!(through(&nginx, FORGED).await, "127.0.0.1");
    // Without a trusted proxy in its settings, the server reports the address of the proxy.
    let strict = serve(None, &[], ForwardingMethod::XForwardedFor).await;
    let Some(nginx) = ReverseProxy::nginx(strict.address().port(), lines) else { return };
    assert_eq!(through(&nginx, FORGED).await, PROXY);
}

#[dynflare_testkit::test(multi_thread)]
async fn accepts_the_address_from_nginx_in_forwarded() {
    let server = serve(None, &[&proxy()], ForwardingMethod::Forwarded).await;
    let lines = "proxy_set_header Forwarded \"$http_forwarded, for=$remote_addr\";";
    let Some(nginx) = ReverseProxy::nginx(server.address().port(), lines) else { return };
    assert_eq!(through(&nginx, "").await, "127.0.0.1");
    assert_eq!(through(&nginx, FORGED).await, "127.0.0.1");
    // An unclosed quote from the client makes the header unreadable, but cannot change the address.
    let refused = through(&nginx, "Forwarded: for=\"\r\n").await;
    assert_eq!(refused, "the proxy does not forward the client's address correctly");
}

#[dynflare_testkit::test(multi_thread)]
async fn accepts_the_address_from_haproxy_in_both_versions_of_the_proxy_protocol() {
    for option in ["send-proxy", "send-proxy-v2"] {
        let server = serve(None, &[&proxy()], ForwardingMethod::ProxyProtocol).await;
        let Some(haproxy) = ReverseProxy::haproxy(server.address().port(), "tcp", option) else {
            return;
        };
        assert_eq!(through(&haproxy, "").await, "127.0.0.1", "{option}");
        assert_eq!(through(&haproxy, FORGED).await, "127.0.0.1", "{option}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn accepts_the_address_from_haproxy_in_a_separate_header_line() {
    let server = serve(None, &[&proxy()], ForwardingMethod::XForwardedFor).await;
    let mode = "http\n  option forwardfor";
    let Some(haproxy) = ReverseProxy::haproxy(server.address().port(), mode, "") else { return };
    assert_eq!(through(&haproxy, FORGED).await, "127.0.0.1");
}
