//! One daemon publishes the public address, the address in the home network, and that of a mesh
//! VPN.

use crate::daemon::networks::DaemonNetwork;
use dynflare_testkit::lab::LabHost;

const RECORDS: &str = "\"cloudflare:example.com:A:home\", \
                       \"lan.example.com?source=interface:lan0\", \
                       \"mesh.example.com?source=interface:mesh0\"";

fn config(world: &DaemonNetwork) -> String {
    let config = world.usual_config().replace("\"cloudflare:example.com:A:home\"", RECORDS);
    config.replace("allow = [", "allow = [\"2001:db8::/32\", ")
}

fn addresses(world: &DaemonNetwork, host: &str) -> Vec<String> {
    ["A", "AAAA"]
        .map(|rtype| world.fake.contents("example.com", &format!("{host}.example.com"), rtype))
        .concat()
}

#[dynflare_testkit::test(multi_thread)]
async fn each_name_follows_its_own_interface() {
    let Some(world) = DaemonNetwork::new() else { return };
    let daemon = world.run_with(LabHost::HOME, &config(&world));
    daemon.logs_blocking("the source `interface:mesh0` failed: interface mesh0 does not exist");
    assert_eq!(world.contents(), [world.lab.wan().to_string()]);
    assert_eq!(addresses(&world, "lan"), ["192.168.77.50", "2001:db8:1:100::50"]);

    world.lab.ip(
        LabHost::HOME,
        "link add mesh0 type veth peer name mesh1
         addr add 100.100.1.3/32 dev mesh0
         addr add fd7a:115c:a1e0::3/128 dev mesh0 nodad
         link set mesh1 up
         link set mesh0 up",
    );
    daemon.logs_blocking("created 100.100.1.3");
    daemon.logs_blocking("created fd7a:115c:a1e0::3");
    // No retry is due any more, so only the trigger starts the next check.
    world
        .lab
        .ip(LabHost::HOME, "addr add 100.100.1.4/32 dev mesh0\naddr del 100.100.1.3/32 dev mesh0");
    daemon.logs_blocking("100.100.1.3 -> 100.100.1.4");
    assert_eq!(addresses(&world, "mesh"), ["100.100.1.4", "fd7a:115c:a1e0::3"]);
    assert_eq!(world.contents(), [world.lab.wan().to_string()]);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_private_address_is_only_used_if_the_interface_has_no_public_one() {
    let Some(world) = DaemonNetwork::new() else { return };
    let config = config(&world).replace("interface:mesh0", "interface:lan0?prefix=fd00::/8");
    // The unique local address has the longest lifetime.
    world.lab.ip(
        LabHost::HOME,
        "addr add fd5e::50/64 dev lan0 nodad
         addr change 2001:db8:1:100::50/64 dev lan0 valid_lft 7200 preferred_lft 3600",
    );
    world.command(&["update"], &config, 0);
    assert_eq!(addresses(&world, "lan"), ["192.168.77.50", "2001:db8:1:100::50"]);
    assert_eq!(addresses(&world, "mesh"), ["192.168.77.50", "fd5e::50"]);

    world.lab.ip(
        LabHost::HOME,
        "addr change 2001:db8:1:100::50/64 dev lan0 valid_lft 7200 preferred_lft 0",
    );
    world.command(&["update"], &config, 3);
    assert_eq!(addresses(&world, "lan")[1], "2001:db8:1:100::50", "a new prefix usually follows");
    world.lab.ip(LabHost::HOME, "addr del 2001:db8:1:100::50/64 dev lan0");
    world.command(&["update"], &config, 0);
    assert_eq!(addresses(&world, "lan")[1], "fd5e::50");
}
