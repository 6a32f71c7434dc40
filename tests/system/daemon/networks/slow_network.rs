//! Networks that work, but slowly or only over TCP.

use super::{DaemonNetwork, PROVIDER, SOURCES, v4};
use dynflare_testkit::lab::{LabBind, LabHost, PacketAction};

/// The address of a name server that never answers.
const DEAD: &str = "198.51.100.50";

/// Gives the servers names, which only the second name server of the home machine resolves. Returns
/// the configuration.
fn with_dead_name_server(world: &DaemonNetwork, bind: &LabBind, options: &str) -> String {
    let name = |server: u8| format!("server{server}.example.org");
    for server in SOURCES.iter().chain([&PROVIDER]) {
        bind.change(&world.lab, &format!("update add {} 60 A {}", name(*server), v4(*server)));
    }
    world.lab.block(LabHost::ROUTER, &format!("ip daddr {DEAD}"), PacketAction::Drop);
    world.lab.resolv_conf(
        LabHost::HOME,
        &format!("nameserver {DEAD}\nnameserver {}\n{options}", LabBind::V4),
    );
    world.config(SOURCES.map(name).each_ref().map(String::as_str), &name(PROVIDER))
}

#[dynflare_testkit::test(multi_thread)]
async fn the_default_settings_update_the_record_if_the_first_name_server_is_dead() {
    let Some(world) = DaemonNetwork::new() else { return };
    let Some(bind) = LabBind::start(&world.lab) else { return };
    let config = with_dead_name_server(&world, &bind, "");
    world.command(&["update"], &config, 0);
    assert_eq!(world.contents(), ["203.0.113.5"]);
    let output = world.command(&["detect"], &config, 0);
    assert!(output.contains("IPv4: 203.0.113.5 (3 services agree)"), "{output}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_longer_deadline_gives_the_sources_and_the_provider_more_time() {
    let Some(world) = DaemonNetwork::new() else { return };
    let Some(bind) = LabBind::start(&world.lab) else { return };
    let config = with_dead_name_server(&world, &bind, "options timeout:13\n");
    // Only the sources need a name server.
    let sources_only = config.replace(&format!("server{PROVIDER}.example.org"), &v4(PROVIDER));
    let output = world.command(&["update"], &sources_only, 3);
    // The words depend on how many sources are late when the vote ends.
    assert!(output.contains("name servers") && output.contains(DEAD), "{output}");
    world.command(&["update", "--deadline", "30s"], &config, 0);
    assert_eq!(world.contents(), ["203.0.113.5"]);
}

#[dynflare_testkit::test(multi_thread)]
async fn the_first_question_of_the_sentinel_notices_a_change_if_udp_is_blocked() {
    let Some(world) = DaemonNetwork::new() else { return };
    world.lab.block(LabHost::ROUTER, "meta l4proto udp", PacketAction::Drop);
    let stun = [50, 70, 80, 90].map(|server| format!("\"stun:{}\", ", v4(server))).concat();
    let config =
        world.usual_config().replace("pool = [", &format!("sentinel = \"10s\"\npool = [{stun}"));
    let daemon = world.run_with(LabHost::HOME, &config);
    daemon.logs_blocking("-> 203.0.113.5");
    world.lab.set_wan("203.0.113.6".parse().expect("an address"));
    // Four questions over UDP would take longer than the test waits.
    daemon.logs_blocking("203.0.113.5 -> 203.0.113.6");
    assert_eq!(world.contents(), ["203.0.113.6"]);
}
