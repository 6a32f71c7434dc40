//! Real tunnels behind real proxies: `ssh -R` and localtunnel behind nginx and haproxy.

use crate::support::tunnel_source::{ask, free_port, source};
use dynflare_net::http_server::client_address::ForwardingMethod;
use dynflare_source::SourceSettings;
use dynflare_testkit::proxy::{LocaltunnelServer, ReverseProxy, SshServer};
use std::num::NonZeroUsize;

/// Makes nginx forward a forged address before the real one.
const EDGE: &str = "proxy_set_header X-Forwarded-For \"203.0.113.66, $proxy_add_x_forwarded_for\";";

#[dynflare_testkit::test(multi_thread)]
async fn ssh_behind_nginx_returns_the_address_that_nginx_added() {
    let Some(sshd) = SshServer::start() else { return };
    let far = free_port();
    let Some(nginx) = ReverseProxy::nginx(far, EDGE) else { return };
    let settings = SourceSettings { command: Some(sshd.command(far)), ..SourceSettings::default() };
    let tunnel = source(&format!("tunnel:{}", nginx.base()), &settings);
    assert_eq!(ask(&tunnel).await, Ok("127.0.0.1".to_owned()), "{}", nginx.log());
    // The command has ended, and starts again for the next request.
    assert_eq!(ask(&tunnel).await, Ok("127.0.0.1".to_owned()), "{}", nginx.log());
    // With one trusted hop too many, the forged address is used. The user is responsible for this
    // number.
    let settings = SourceSettings { hops: NonZeroUsize::new(2), ..settings };
    let trusting = source(&format!("tunnel:{}", nginx.base()), &settings);
    assert_eq!(ask(&trusting).await, Ok("203.0.113.66".to_owned()));
}

#[dynflare_testkit::test(multi_thread)]
async fn ssh_behind_haproxy_returns_the_address_in_the_proxy_header() {
    let Some(sshd) = SshServer::start() else { return };
    for option in ["send-proxy", "send-proxy-v2"] {
        let far = free_port();
        let Some(haproxy) = ReverseProxy::haproxy(far, "tcp", option) else { return };
        let settings = SourceSettings {
            command: Some(sshd.command(far)),
            client: Some(ForwardingMethod::ProxyProtocol),
            ..SourceSettings::default()
        };
        let tunnel = source(&format!("tunnel:{}", haproxy.base()), &settings);
        assert_eq!(ask(&tunnel).await, Ok("127.0.0.1".to_owned()), "{option}: {}", haproxy.log());
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn localtunnel_behind_nginx_returns_the_address_that_nginx_added() {
    let Some(server) = LocaltunnelServer::start() else { return };
    let lines = format!("{EDGE} proxy_set_header Host calmcat.tun.test;");
    let Some(nginx) = ReverseProxy::nginx(server.port(), &lines) else { return };
    let settings =
        SourceSettings { command: Some(server.command("calmcat")), ..SourceSettings::default() };
    let tunnel = source(&format!("tunnel:{}", nginx.base()), &settings);
    assert_eq!(ask(&tunnel).await, Ok("127.0.0.1".to_owned()), "{}", nginx.log());
}
