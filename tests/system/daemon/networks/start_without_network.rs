//! The daemon starts before the network is available.

use super::{DaemonNetwork, PROVIDER, SOURCES, v4};
use dynflare_testkit::lab::{LabHost, PacketAction};

/// A host without a network link.
const BOOTING: LabHost = LabHost("booting");

#[dynflare_testkit::test(multi_thread)]
async fn a_daemon_started_before_its_network_writes_nothing_and_updates_the_record_later() {
    let Some(mut world) = DaemonNetwork::new() else { return };
    world.lab.add(BOOTING);
    let sources = SOURCES.map(v4);
    let daemon = world.run(BOOTING, sources.each_ref().map(String::as_str), &v4(PROVIDER));
    daemon.logs_blocking("cannot update home.example.com A");
    assert!(world.fake.log().is_empty(), "{}", daemon.log());

    // The network becomes available in steps: first the provider is reachable, but no source.
    let lab = &world.lab;
    lab.cable((BOOTING, "eth0"), (LabHost::INTERNET, "booting0"));
    for source in &sources {
        lab.block(BOOTING, &format!("ip daddr {source}"), PacketAction::Reject);
    }
    lab.ip(LabHost::INTERNET, "addr add 192.0.2.1/24 dev booting0\nlink set booting0 up");
    lab.ip(
        BOOTING,
        "link set eth0 up\naddr add 192.0.2.9/24 dev eth0\nroute add default via 192.0.2.1",
    );
    world.until_asked();
    assert_eq!((world.contents(), world.fake.writes().len()), (vec!["203.0.113.99".to_owned()], 0));

    // Then the sources are reachable as well. The daemon gets no event for this.
    lab.unblock(BOOTING);
    daemon.logs_blocking("home.example.com A at cloudflare: 203.0.113.99 -> 192.0.2.9");
    assert_eq!((world.contents(), world.fake.writes().len()), (vec!["192.0.2.9".to_owned()], 1));
}
