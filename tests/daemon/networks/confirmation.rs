//! After a change, the daemon asks the name servers of the zone, and `status` shows how many have the new value.

use super::{PATIENCE, SOURCES, World, v4};
use crate::support::network::{combined_output, dynflare};
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::lab::{LabBind, LabHost, LabProcess};
use dynflare_testkit::nameserver::{KEYS, ZONE};
use std::time::{Duration, Instant};

/// Waits until `dynflare status` shows this text.
fn until_shown(world: &World, daemon: &LabProcess, text: &str) {
    let state = world.folder.path().join("state").display().to_string();
    let end = Instant::now() + PATIENCE;
    loop {
        let shown =
            combined_output(&dynflare(&world.lab, LabHost::HOME, &["status", "-v", "--state-dir", &state]));
        if shown.contains(text) {
            return;
        }
        assert!(Instant::now() < end, "{text:?} is never in\n{shown}\n{}", daemon.log());
        std::thread::sleep(Duration::from_millis(50));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn confirms_a_change_at_the_name_server_listed_in_the_zone() {
    let Some(world) = World::new() else { return };
    let Some(bind) = LabBind::start(&world.lab) else { return };
    // Gives the zone's name server an address that is reachable from home, and uses it as the resolver there.
    let server = format!("ns1.{ZONE}");
    bind.change(&world.lab, &format!("update delete {server} A\nupdate add {server} 60 A {}", LabBind::V4));
    world.lab.resolver(LabHost::HOME, LabBind::V4);
    let pool = SOURCES.map(|source| format!("\"url:http://{}/\"", v4(source))).join(", ");
    let key = &KEYS[0];
    let daemon = world.run_with(
        LabHost::HOME,
        &format!(
            "version = 1\nrecords = [\"rfc2136:{ZONE}:A:home\"]\npool = [{pool}]\npanel = 3\n\
             allow = [\"203.0.113.0/24\"]\nconfirm = true\nrouter_events = \"off\"\nstate_dir = \"{}\"\n\
             [providers.rfc2136]\nserver = \"{}\"\nkey = \"{}:{}:{}\"\n",
            world.folder.path().join("state").display(),
            LabBind::V4,
            key.algorithm,
            key.name,
            key.secret,
        ),
    );
    daemon.wait_for(&format!("home.{ZONE} A at rfc2136: created 203.0.113.5"));
    until_shown(&world, &daemon, "1 of 1 name servers in ");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_write_test_excuses_slow_name_servers_only_if_they_are_those_of_the_provider() {
    let Some(world) = World::new() else { return };
    // This server never learns what the provider has saved.
    let Some(bind) = LabBind::start(&world.lab) else { return };
    world.lab.resolver(LabHost::HOME, LabBind::V4);
    world.fake.add_zone(FakeZone::new(ZONE));
    let config = world.usual_config().replace("example.com", ZONE);
    let config = config.replace("confirm = false", "confirm_deadline = \"1s\"");
    let write_test = ["doctor", "--write", "--yes"];

    let server = format!("ns1.{ZONE}");
    bind.change(&world.lab, &format!("update delete {server} A\nupdate add {server} 60 A {}", LabBind::V4));
    let output = world.command(&write_test, &config, 5);
    assert!(output.contains("check that the domain uses the name servers of this provider"), "{output}");

    let server = format!("ns1.cloudflare.{ZONE}");
    bind.change(
        &world.lab,
        &format!("update add {server} 60 A {}\nupdate add {ZONE} 60 NS {server}", LabBind::V4),
    );
    let output = world.command(&write_test, &config, 0);
    assert!(output.contains("these are the provider's own name servers"), "{output}");
    assert!(output.contains("name servers not confirmed"), "{output}");
}
