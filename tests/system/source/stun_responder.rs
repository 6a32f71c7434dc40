//! The STUN responder of `dynflare serve`, queried by STUN sources and by coturn's clients.

use crate::support::dns_source::ask_over;
use dynflare_core::address::Family;
use dynflare_ddns_server::stun::StunResponder;
use dynflare_net::{Network, NetworkSettings};
use dynflare_testkit::requirements::{installed, ipv6_loopback};
use std::net::SocketAddr;
use tokio::process::Command;

fn responder() -> Option<([StunResponder; 2], SocketAddr, SocketAddr)> {
    if !ipv6_loopback() {
        return None;
    }
    let any = ["127.0.0.1:0", "[::1]:0"].map(|address| address.parse().expect("an address"));
    let stun = any.map(|address| StunResponder::bind(address).expect("loopback has free ports"));
    let [v4, v6] = stun.each_ref().map(|responder| responder.addresses()[0]);
    Some((stun, v4, v6))
}

#[dynflare_testkit::test]
async fn stun_sources_get_their_address_from_the_responder() {
    let Some((_stun, v4, v6)) = responder() else { return };
    let network = Network::new(NetworkSettings::default());
    for (family, server, me) in [(Family::V4, v4, "127.0.0.1"), (Family::V6, v6, "::1")] {
        for scheme in ["", "udp://", "tcp://"] {
            let spec = format!("stun:{scheme}{server}");
            assert_eq!(ask_over(&spec, family, &network).await.as_deref(), Ok(me), "{spec}");
        }
    }
}

#[dynflare_testkit::test]
async fn coturns_client_gets_its_address_from_the_responder() {
    if !installed(&["/usr/bin/turnutils_stunclient"]) {
        return;
    }
    let Some((_stun, v4, v6)) = responder() else { return };
    for (server, me) in [(v4, "127.0.0.1:"), (v6, "::1:")] {
        let mut client = Command::new("/usr/bin/turnutils_stunclient");
        client.args(["-p", &server.port().to_string(), &server.ip().to_string()]);
        let output = client.output().await.expect("the program is installed");
        let output_text = String::from_utf8_lossy(&output.stdout).into_owned();
        let line =
            output_text.lines().find(|line| line.contains("reflexive addr")).unwrap_or_default();
        assert!(line.contains(me), "{output_text}");
    }
    // The client also looks for a second address of the server. There is none, but it still finds
    // the mapping.
    let mut client = Command::new("/usr/bin/turnutils_natdiscovery");
    client.args(["-m", "-p", &v4.port().to_string(), "-L", "127.0.0.1", "127.0.0.1"]);
    let output = client.output().await.expect("it belongs to the same package as the other client");
    let output_text = String::from_utf8_lossy(&output.stdout).into_owned();
    assert!(output_text.contains("127.0.0.1"), "{output_text}");
}
