//! The trigger for network interfaces with events of a real kernel.

use super::{Watched, at};
use dynflare_daemon::trigger::{RouterEventMode, Trigger, TriggerKind};
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab};

/// Arguments of `ip` that change an address or a default route. Each must cause one event.
const CHANGES: &[&str] = &[
    "addr add 192.0.2.5/24 dev lan0",
    "addr del 192.0.2.5/24 dev lan0",
    "addr add 2001:db8:7::5/64 dev lan0 nodad",
    "addr change 2001:db8:7::5/64 dev lan0 valid_lft 3600 preferred_lft 0",
    "addr del 2001:db8:7::5/64 dev lan0",
    "route replace default via 192.168.77.2",
    "route del default",
    "route add default via 192.168.77.1",
    "route del ::/0",
    "route add ::/0 via 2001:db8:1:100::1",
];

/// Changes that are not relevant.
const CHATTER: &str = "addr change 2001:db8:1:100::50/64 dev lan0 valid_lft 7200 preferred_lft 3600
    addr change 2001:db8:1:100::50/64 dev lan0 valid_lft 7200 preferred_lft 7200
    neigh replace 192.168.77.9 lladdr 02:00:00:00:00:09 dev lan0
    route add 198.51.100.0/24 via 192.168.77.1
    route add default via 192.168.77.1 table 77
    link add chatter0 type veth peer name chatter1
    link set chatter0 up
    link set chatter1 up
    link del chatter0
    route replace default via 192.168.77.1
    link set lan0 txqueuelen 900";

#[test]
fn each_change_of_an_address_or_default_route_causes_one_event() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    at(&lab, LabHost::HOME, async || {
        let mut watched = Watched::start(RouterEventMode::Off);
        watched.watches(TriggerKind::Interfaces).await;
        for change in CHANGES {
            lab.ip(LabHost::HOME, change);
            assert_eq!(watched.next().await, Trigger::Interfaces, "{change}");
        }
        watched.quiet().await;
    });
}

#[test]
fn a_vpn_that_only_changes_other_routes_or_rules_causes_an_event() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    let through_vpn = "via 192.168.77.1 src 192.168.77.51";
    lab.ip(
        LabHost::HOME,
        &format!("addr add 192.168.77.51/24 dev lan0\nroute add default {through_vpn} table 77"),
    );
    at(&lab, LabHost::HOME, async || {
        let mut watched = Watched::start(RouterEventMode::Off);
        watched.watches(TriggerKind::Interfaces).await;
        let route = format!("route add 128.0.0.0/1 {through_vpn}");
        for change in
            [&route, "route del 128.0.0.0/1", "rule add table 77 priority 9", "rule del priority 9"]
        {
            lab.ip(LabHost::HOME, change);
            assert_eq!(watched.next().await, Trigger::Interfaces, "{change}");
        }
        watched.quiet().await;
    });
}

#[test]
fn ignores_irrelevant_changes() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    at(&lab, LabHost::HOME, async || {
        let mut watched = Watched::start(RouterEventMode::Off);
        watched.watches(TriggerKind::Interfaces).await;
        lab.ip(LabHost::HOME, CHATTER);
        watched.quiet().await;
        lab.link(LabHost::HOME, "lan0", "down");
        assert_eq!(watched.next().await, Trigger::Interfaces);
    });
}

/// A host whose network is not available yet.
const BOOTING: LabHost = LabHost("booting");

#[test]
fn reports_a_network_that_becomes_available_after_boot() {
    let Some(mut lab) = NetworkLab::new(LabTopology::Plain) else { return };
    lab.add(BOOTING);
    at(&lab, BOOTING, async || {
        let mut watched = Watched::start(RouterEventMode::Off);
        watched.watches(TriggerKind::Interfaces).await;
        lab.cable((BOOTING, "eth0"), (LabHost::INTERNET, "booting0"));
        lab.ip(LabHost::INTERNET, "link set booting0 up");
        lab.ip(BOOTING, "link set eth0 up");
        watched.quiet().await;
        lab.ip(BOOTING, "addr add 192.0.2.9/24 dev eth0");
        assert_eq!(watched.next().await, Trigger::Interfaces, "an address");
        lab.ip(BOOTING, "route add default via 192.0.2.1");
        assert_eq!(watched.next().await, Trigger::Interfaces, "a default route");
        watched.quiet().await;
    });
}

#[test]
fn reports_an_event_after_the_kernels_queue_overflowed() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    at(&lab, LabHost::HOME, async || {
        let mut watched = Watched::start(RouterEventMode::Off);
        watched.watches(TriggerKind::Interfaces).await;
        // The runtime of this thread is blocked meanwhile, so the events are not read and the queue
        // overflows. In the end, addresses and default routes are the same as before.
        let route = |number: u32| {
            let (high, low) = (number / 250, number % 250);
            format!("route add 10.{high}.{low}.0/24 via 192.168.77.1")
        };
        let flood: Vec<String> = (0..3000).map(route).collect();
        lab.ip(LabHost::HOME, &flood.join("\n"));
        assert_eq!(watched.next().await, Trigger::Interfaces);
        watched.quiet().await;
    });
}
