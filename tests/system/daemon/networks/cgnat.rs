//! The daemon's note about carrier-grade NAT, with a real router.

use super::DaemonNetwork;
use dynflare_testkit::harness::{TestProcess, wait_until_blocking};
use dynflare_testkit::lab::{LabHost, LabTopology, Miniupnpd};
use serde_json::Value;

/// The configuration with the default of `router_events`.
fn config(world: &DaemonNetwork) -> String {
    world.usual_config().replace("router_events = \"off\"\n", "")
}

fn status(world: &DaemonNetwork) -> Value {
    let output = world.command(&["status", "--json"], &config(world), 0);
    let mut report: Value = serde_json::from_str(&output).expect("JSON");
    report.get_mut("status").map(Value::take).unwrap_or(report)
}

fn start_daemon(world: &DaemonNetwork) -> TestProcess {
    let daemon = world.run_with(LabHost::HOME, &config(world));
    daemon.logs_blocking("-> 203.0.113.5");
    daemon
}

#[dynflare_testkit::test(multi_thread)]
async fn a_router_with_a_shared_address_gives_a_note_until_the_user_ends_it() {
    let Some(world) = DaemonNetwork::with_topology(LabTopology::CarrierGrade) else { return };
    let Some(_router) = Miniupnpd::start(&world.lab) else { return };
    let daemon = start_daemon(&world);

    daemon.logs_blocking("visitors probably cannot connect over IPv4");
    assert_eq!(status(&world)["cgnat"]["router"], "100.64.9.2");
    let text = world.command(&["status"], &config(&world), 0);
    assert!(text.starts_with("up to date") && text.contains("note: visitors probably"), "{text}");
    assert!(text.contains("hint: ask your Internet provider for a public IPv4 address"), "{text}");

    world.folder.file("dynflare.toml", &world.usual_config());
    wait_until_blocking("the note has ended", || status(&world)["cgnat"].is_null());
}

/// `prepare` must not make the router report a shared address.
fn assert_no_note(topology: LabTopology, prepare: impl Fn(&DaemonNetwork) -> Option<Miniupnpd>) {
    let Some(world) = DaemonNetwork::with_topology(topology) else { return };
    let _router = prepare(&world);
    let daemon = start_daemon(&world);

    // The daemon asks up to two questions, and gives each 1.5 seconds.
    let asked = status(&world)["at"].as_u64().expect("a time");
    wait_until_blocking("the router has had its time", || {
        world.command(&["kick"], &config(&world), 0);
        status(&world)["round"]["at"].as_u64() > Some(asked + 4)
    });
    assert!(
        status(&world)["cgnat"].is_null() && !daemon.log().contains("CGNAT"),
        "{}",
        daemon.log()
    );
}

#[dynflare_testkit::test(multi_thread)]
async fn a_second_router_gives_no_note() {
    assert_no_note(LabTopology::CarrierGrade, |world| {
        // The router reports the first address of its interface.
        world.lab.ip(
            LabHost::ROUTER,
            "addr add 192.168.1.2/24 dev wan0
             addr del 100.64.9.2/24 dev wan0
             addr add 100.64.9.2/24 dev wan0
             route replace default via 100.64.9.1",
        );
        let router = Miniupnpd::start(&world.lab)?;
        let log = router.process.log();
        assert!(log.contains("private IP address 192.168.1.2"), "{log}");
        Some(router)
    });
}

#[dynflare_testkit::test(multi_thread)]
async fn a_pod_with_a_shared_address_gives_no_note() {
    assert_no_note(LabTopology::Plain, |world| {
        world.lab.ip(LabHost::HOME, "addr add 100.64.0.5/24 dev lan0");
        None
    });
}

#[dynflare_testkit::test(multi_thread)]
async fn tailscale_gives_no_note() {
    assert_no_note(LabTopology::Plain, |world| {
        world.lab.add_tailscale();
        Miniupnpd::start(&world.lab)
    });
}
