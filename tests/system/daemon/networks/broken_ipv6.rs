//! The machine has an IPv6 address, but packets over IPv6 are lost.

use super::{DaemonNetwork, PROVIDER, SOURCES, v4, v6};
use dynflare_testkit::lab::{LabHost, NetworkLab, PacketAction};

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
