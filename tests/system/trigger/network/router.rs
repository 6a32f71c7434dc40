//! The trigger for router events with a real router, and with forged announcements of other hosts.

use super::{PATIENCE, Watched, at};
use dynflare_daemon::trigger::{RouterEventMode, Trigger, TriggerKind};
use dynflare_testkit::deadline::LoopDeadline;
use dynflare_testkit::harness::wait_until_blocking;
use dynflare_testkit::lab::{LabHost, LabTopology, Miniupnpd, NetworkLab, PacketAction};
use socket2::SockRef;
use std::assert_matches;
use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

/// Addresses that miniupnpd considers public. No packet can leave the lab, so their real owners are
/// never contacted.
const WANS: [[u8; 4]; 4] = [[11, 22, 33, 44], [11, 22, 33, 45], [11, 22, 33, 46], [11, 22, 33, 47]];

fn wan(number: usize) -> IpAddr {
    IpAddr::V4(WANS[number].into())
}

/// A NAT-PMP announcement of a router.
fn announcement(address: IpAddr) -> Vec<u8> {
    let IpAddr::V4(address) = address else { panic!("NAT-PMP is for IPv4") };
    [[0, 128, 0, 0, 0, 0, 1, 44].as_slice(), &address.octets()].concat()
}

impl Watched {
    /// Waits until the router has reported this address. Earlier reports are skipped.
    async fn router_tells(&mut self, address: IpAddr) {
        let deadline = LoopDeadline::start();
        loop {
            deadline.check();
            match self.next().await {
                Trigger::Router(Some(told)) if told == address => return,
                Trigger::Router(_) | Trigger::Interfaces => {}
                other => panic!("{other:?}"),
            }
        }
    }
}

/// Waits for the answer to a NAT-PMP request. miniupnpd reports its start before it watches its
/// interfaces, so it can miss an earlier change.
fn wait_until_router_answers(lab: &NetworkLab) {
    let socket = lab.udp(LabHost::HOME, "0.0.0.0:0");
    socket.set_nonblocking(true).expect("the option is supported");
    wait_until_blocking("the router answers", || {
        socket.send_to(&[0, 0], "192.168.77.1:5351").expect("the packet can be sent");
        socket.recv(&mut [0; 16]).is_ok()
    });
}

#[test]
fn receives_the_announcements_of_a_real_router() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    lab.set_wan(wan(0));
    let Some(_router) = Miniupnpd::start(&lab) else { return };
    wait_until_router_answers(&lab);

    at(&lab, LabHost::HOME, async || {
        let mut watched = Watched::start(RouterEventMode::Listen);
        watched.watches(TriggerKind::Router).await;
        for number in [1, 2] {
            lab.set_wan(wan(number));
            watched.router_tells(wan(number)).await;
        }
    });
}

#[test]
fn accepts_only_multicast_announcements_of_the_gateway() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    lab.ip(LabHost::ROUTER, "addr add 192.168.77.9/24 dev lan0");
    at(&lab, LabHost::HOME, async || {
        let mut watched = Watched::start(RouterEventMode::Listen);
        watched.watches(TriggerKind::Router).await;
        let say = |from: &str, to: Ipv4Addr, address: &[u8]| {
            let socket = lab.udp(LabHost::ROUTER, from);
            let own = Ipv4Addr::new(192, 168, 77, 1);
            SockRef::from(&socket)
                .set_multicast_if_v4(&own)
                .expect("the address belongs to the router");
            socket.send_to(address, (to, 5350)).expect("the packet can be sent");
        };
        let all_hosts = Ipv4Addr::new(224, 0, 0, 1);
        say("192.168.77.9:5351", all_hosts, &announcement(wan(0)));
        say("192.168.77.1:5351", Ipv4Addr::new(192, 168, 77, 50), &announcement(wan(1)));
        say("192.168.77.1:5351", all_hosts, b"anything else");
        watched.quiet().await;
        say("192.168.77.1:5351", all_hosts, &announcement(wan(2)));
        assert_eq!(watched.next().await, Trigger::Router(Some(wan(2))));
        say("192.168.77.1:5351", all_hosts, &announcement(wan(2)));
        watched.quiet().await;
    });
}

/// Changes the address until the router reports a change. miniupnpd ignores a change while it is
/// sending a report, so a single one may not be enough.
async fn reports(lab: &NetworkLab, watched: &mut Watched, first: u8) {
    const SOON: Duration = Duration::from_secs(5);
    for last in first..first + 8 {
        let address = IpAddr::from([11, 22, 33, last]);
        lab.set_wan(address);
        if tokio::time::timeout(SOON, watched.router_tells(address)).await.is_ok() {
            return watched.quiet().await;
        }
    }
    panic!("the router reported none of eight changes");
}

#[test]
fn receives_upnp_events_and_subscribes_again_after_the_router_restarted() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    lab.set_wan(wan(0));
    let Some(router) = Miniupnpd::start(&lab) else { return };
    // Blocks announcements, so that every event comes from UPnP.
    lab.block(LabHost::HOME, "udp dport 5350", PacketAction::Drop);
    at(&lab, LabHost::HOME, async || {
        let mut watched = Watched::start(RouterEventMode::Subscribe);
        watched.watches(TriggerKind::Router).await;
        for first in [60, 80] {
            reports(&lab, &mut watched, first).await;
        }
        // The router restarts with another address and without subscriptions. The network change
        // makes the trigger renew its subscription, which fails.
        drop(router);
        lab.ip(LabHost::HOME, "addr add 192.0.2.5/24 dev lan0");
        assert_eq!(watched.next().await, Trigger::Interfaces);
        let mut states = watched.triggers.states();
        let lost =
            states.wait_for(|states| matches!(states.get(&TriggerKind::Router), Some(Err(_))));
        let lost =
            tokio::time::timeout(PATIENCE, lost).await.expect("the failure is reported in time");
        let why = lost.expect("the triggers run").get(&TriggerKind::Router).cloned();
        assert_matches!(&why, Some(Err(why)) if why.contains("no UPnP events: "));
        lab.set_wan(wan(3));
        let router = Miniupnpd::start(&lab).expect("the program is installed");
        watched.router_tells(wan(3)).await;
        watched.watches(TriggerKind::Router).await;
        watched.triggers.stop().await;
        drop(router);
    });
}

#[test]
fn sends_no_packet_to_the_router_if_it_only_listens() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    lab.nft(
        LabHost::HOME,
        "add rule inet lab leaving ip daddr { 192.168.77.1, 239.255.255.250 } counter comment \"to \
         the router\"",
    );
    at(&lab, LabHost::HOME, async || {
        let mut watched = Watched::start(RouterEventMode::Listen);
        watched.watches(TriggerKind::Router).await;
        watched.quiet().await;
    });
    let rules = lab.run_in(LabHost::HOME, &["nft", "list", "table", "inet", "lab"]).stdout;
    assert!(rules.contains("counter packets 0 bytes 0"), "{rules}");
}
