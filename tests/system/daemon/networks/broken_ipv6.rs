//! The machine has an IPv6 address, but packets over IPv6 are lost.

use super::{DaemonNetwork, PROVIDER, SOURCES, v4, v6};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::lab::{LabHost, NetworkLab, PacketAction};
use std::future::ready;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

const API: &str = "api.example.com";

/// The number of IPv6 packets from home to the provider.
fn sent(lab: &NetworkLab) -> u32 {
    let rules = lab.run_in(LabHost::HOME, &["nft", "list", "table", "inet", "lab"]).stdout;
    let count = rules
        .split("counter packets ")
        .nth(1)
        .and_then(|rest| rest.split(' ').next()?.parse().ok());
    count.unwrap_or_else(|| panic!("no count: {rules}"))
}

#[dynflare_testkit::test(multi_thread)]
async fn lost_ipv6_packets_delay_the_daemon_by_less_than_a_second() {
    let Some(world) = DaemonNetwork::new() else { return };
    let lab = &world.lab;
    lab.hosts(LabHost::HOME, &[(API, &v4(PROVIDER)), (API, &v6(PROVIDER))]);
    lab.block(LabHost::ROUTER, &format!("ip6 daddr {}", v6(PROVIDER)), PacketAction::Drop);
    let sources = SOURCES.map(v4);
    // The kernel repeats the first packet of a connection after one second (RFC 6298 section 2.1).
    // A single packet therefore means that the attempt ended earlier. The test is repeated in case
    // the machine was too busy.
    let mut packets = Vec::new();
    for last in 11..=13 {
        lab.unblock(LabHost::HOME);
        lab.nft(
            LabHost::HOME,
            &format!("add rule inet lab leaving ip6 daddr {} counter", v6(PROVIDER)),
        );
        let address = format!("203.0.113.{last}");
        lab.set_wan(address.parse().expect("an address"));
        let daemon = world.run(LabHost::HOME, sources.each_ref().map(String::as_str), API);
        daemon.logs_blocking(&format!("-> {address}"));
        assert_eq!(world.contents(), [address]);
        packets.push(sent(lab));
        if packets.last() == Some(&1) {
            return;
        }
    }
    panic!("the IPv6 attempt took longer than a second; packets: {packets:?}");
}

#[dynflare_testkit::test(multi_thread)]
async fn add_only_looks_for_a_missing_ipv6_address_once() {
    let Some(world) = DaemonNetwork::new() else { return };
    let lab = &world.lab;
    let names = SOURCES.map(|source| format!("www.source{source}.example"));
    let addresses = [SOURCES.map(v4), SOURCES.map(v6)].concat();
    let hosts = names.iter().cycle().zip(&addresses).map(|(name, ip)| (name.as_str(), ip.as_str()));
    lab.hosts(LabHost::HOME, &hosts.collect::<Vec<_>>());

    // Errors stand in for lost packets, because they can be counted and take no time.
    let requests = Arc::new(AtomicUsize::new(0));
    let _servers = SOURCES.map(|source| {
        let requests = Arc::clone(&requests);
        let fail = handler(move |_| {
            requests.fetch_add(1, Ordering::Relaxed);
            ready(reply(503, ""))
        });
        TestHttpServer::http_on(
            lab.listen(LabHost::INTERNET, &format!("[{}]:80", v6(source))),
            fail,
        )
    });

    let config = world.config(names.each_ref().map(String::as_str), &v4(PROVIDER));
    world.command(&["add", "cloudflare:example.com:A+AAAA:nas", "--yes"], &config, 0);
    assert_eq!(world.fake.contents("example.com", "nas.example.com", "A"), ["203.0.113.5"]);

    // A vote can end after two errors, before the third request arrives. Two votes need four.
    let requests = requests.load(Ordering::Relaxed);
    assert!(matches!(requests, 2 | 3), "{requests} requests");
}
