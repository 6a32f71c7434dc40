//! After a change, the daemon asks the name servers of the zone, and `status` shows how many have
//! the new value. The option `confirm` of a name decides whether they are asked.

use super::{DaemonNetwork, PROVIDER, SOURCES, v4};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::harness::wait_for_blocking;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::lab::{LabBind, LabHost};
use dynflare_testkit::nameserver::{KEYS, ZONE};
use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// Waits until `dynflare status` shows this text, and returns its output.
fn until_shown(world: &DaemonNetwork, text: &str) -> String {
    let state = world.folder.path().join("state").display().to_string();
    let status =
        || world.lab.run(LabHost::HOME, dynflare(["status", "-v", "--state-dir", &state])).text();
    wait_for_blocking(status, |shown| shown.contains(text))
}

#[dynflare_testkit::test(multi_thread)]
async fn confirms_a_change_at_the_name_server_listed_in_the_zone() {
    let Some(world) = DaemonNetwork::new() else { return };
    let Some(bind) = LabBind::start(&world.lab) else { return };
    // Gives the zone's name server an address that is reachable from home, and uses it as the
    // resolver there.
    let server = format!("ns1.{ZONE}");
    bind.change(
        &world.lab,
        &format!("update delete {server} A\nupdate add {server} 60 A {}", LabBind::V4),
    );
    world.lab.resolver(LabHost::HOME, LabBind::V4);
    let pool = SOURCES.map(|source| format!("\"url:http://{}/\"", v4(source))).join(", ");
    let key = &KEYS[0];
    let daemon = world.run_with(
        LabHost::HOME,
        &format!(
            "version = 1\n\
             records = [\"rfc2136:{ZONE}:A:away\", \"rfc2136:{ZONE}:A:home?confirm=true\"]\n\
             pool = [{pool}]\n\
             panel = 3\n\
             allow = [\"203.0.113.0/24\"]\n\
             confirm = false\n\
             router_events = \"off\"\n\
             state_dir = \"{}\"\n\
             [providers.rfc2136]\n\
             server = \"{}\"\n\
             key = \"{}:{}:{}\"\n",
            world.folder.path().join("state").display(),
            LabBind::V4,
            key.algorithm,
            key.name,
            key.secret,
        ),
    );
    daemon.logs_blocking(&format!("home.{ZONE} A at rfc2136: created 203.0.113.5"));
    let shown = until_shown(&world, "1 of 1 name servers in ");
    assert_eq!(
        shown.matches(" of 1 name servers").count(),
        1,
        "only one name has `confirm` on: {shown}"
    );
}

#[dynflare_testkit::test(multi_thread)]
async fn the_write_test_excuses_slow_name_servers_only_if_they_are_those_of_the_provider() {
    let Some(world) = DaemonNetwork::new() else { return };
    // This server never learns what the provider has saved.
    let Some(bind) = LabBind::start(&world.lab) else { return };
    world.lab.resolver(LabHost::HOME, LabBind::V4);
    world.fake.add_zone(FakeZone::new(ZONE));
    let config = world.usual_config().replace("example.com", ZONE);
    let config = config.replace("confirm = false", "confirm_deadline = \"1s\"");
    let write_test = ["doctor", "--write", "--yes"];

    let server = format!("ns1.{ZONE}");
    bind.change(
        &world.lab,
        &format!("update delete {server} A\nupdate add {server} 60 A {}", LabBind::V4),
    );
    let output = world.command(&write_test, &config, 5);
    assert!(
        output.contains("check that the domain uses the name servers of this provider"),
        "{output}"
    );

    let server = format!("ns1.cloudflare.{ZONE}");
    bind.change(
        &world.lab,
        &format!("update add {server} 60 A {}\nupdate add {ZONE} 60 NS {server}", LabBind::V4),
    );
    let output = world.command(&write_test, &config, 0);
    assert!(output.contains("these are the provider's own name servers"), "{output}");
    assert!(output.contains("name servers not confirmed"), "{output}");

    let output = world.command(&write_test, &config.replace(":A:home", ":A:home?confirm=false"), 0);
    assert!(output.contains("name servers not asked"), "{output}");
}

/// What DNS returns instead of the home's address.
const OTHER_ADDRESS: &str = "198.51.100.99";

/// Starts the zone's name server, which has another address for the name `home`.
fn start_wrong_name_server(world: &DaemonNetwork) -> Option<LabBind> {
    let bind = LabBind::start(&world.lab)?;
    let server = format!("ns1.{ZONE}");
    bind.change(
        &world.lab,
        &format!("update delete {server} A\nupdate add {server} 60 A {}", LabBind::V4),
    );
    let name = format!("home.{ZONE}");
    bind.change(
        &world.lab,
        &format!("update delete {name} A\nupdate add {name} 60 A {OTHER_ADDRESS}"),
    );

    world.lab.resolver(LabHost::HOME, LabBind::V4);
    Some(bind)
}

/// Runs a command with the file that the previous command has left. Returns its exit code and its
/// output.
fn run_again(world: &DaemonNetwork, arguments: &[&str]) -> (i32, String) {
    let file = world.folder.path().join("command.toml").display().to_string();
    let output = world.lab.run(LabHost::HOME, dynflare([arguments, &["--config", &file]].concat()));
    (output.code, output.text())
}

/// Checks that `confirm=false` ends the difference of the name `home` at once, and that later runs
/// find none.
fn assert_option_ends_difference(world: &DaemonNetwork) {
    let (_, status) = run_again(world, &["status"]);
    assert!(status.contains(OTHER_ADDRESS), "{status}");

    let name = format!("home.{ZONE}");
    for arguments in [&["set", &name, "confirm=false"][..], &["status"], &["update"]] {
        let (code, output) = run_again(world, arguments);
        assert!(code == 0 && !output.contains(OTHER_ADDRESS), "{arguments:?}: {code:?} {output}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn turning_confirm_off_for_a_name_ends_its_difference_without_an_update() {
    let Some(world) = DaemonNetwork::new() else { return };
    let Some(bind) = start_wrong_name_server(&world) else { return };
    world.fake.add_zone(FakeZone::new(ZONE));
    world.fake.add_record(ZONE, FakeRecord::new("A", &format!("home.{ZONE}"), "203.0.113.5"));
    world.fake.add_record(ZONE, FakeRecord::new("A", &format!("away.{ZONE}"), "203.0.113.5"));

    // The second name is correct, and is still compared afterwards.
    bind.change(&world.lab, &format!("update add away.{ZONE} 60 A 203.0.113.5"));
    let config = world.usual_config().replace("example.com", ZONE).replace("confirm = false\n", "");
    let config = config.replace(":A:home\"", &format!(":A:home\", \"cloudflare:{ZONE}:A:away\""));
    world.command(&["check"], &config, 0);
    run_again(&world, &["update"]);

    assert_option_ends_difference(&world);
    assert_eq!(world.fake.writes(), []);

    assert_eq!(run_again(&world, &["set", &format!("home.{ZONE}"), "confirm="]).0, 0);
    let (_, output) = run_again(&world, &["plan"]);
    assert!(output.contains(OTHER_ADDRESS), "without the option, the setting applies: {output}");
}

#[dynflare_testkit::test(multi_thread)]
async fn turning_confirm_off_sends_nothing_to_a_write_only_provider() {
    let Some(world) = DaemonNetwork::new() else { return };
    let Some(_bind) = start_wrong_name_server(&world) else { return };
    let updates = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&updates);
    let provider = format!("{}:8080", v4(PROVIDER));
    let accept = handler(move |_| {
        counter.fetch_add(1, Ordering::Relaxed);
        async { reply(200, "good 203.0.113.5") }
    });
    let _server = TestHttpServer::http_on(world.lab.listen(LabHost::INTERNET, &provider), accept);

    let usual = world.usual_config().replace("cloudflare:example.com", &format!("noip:{ZONE}"));
    let (general, _) = usual.split_once("[providers.").expect("an account");
    let account =
        format!("base_url = \"http://{provider}\"\nusername = \"somebody\"\npassword = \"s3cret\"");
    let config =
        format!("{}[providers.noip]\n{account}\n", general.replace("confirm = false\n", ""));
    world.command(&["update"], &config, 0);

    // After the time to publish, a check finds the difference. Later, a repetition is due.
    move_updates_back(&world);
    run_again(&world, &["update"]);
    move_updates_back(&world);

    let before = updates.load(Ordering::Relaxed);
    assert_option_ends_difference(&world);
    assert_eq!(updates.load(Ordering::Relaxed), before);

    // The preview of a change follows the option, too.
    let name = format!("home.{ZONE}");
    for (option, is_asked) in [("confirm=false", false), ("confirm=true", true)] {
        let (_, output) =
            run_again(&world, &["set", &name, "source=203.0.113.9", option, "--dry-run"]);
        assert_eq!(
            output.contains(&format!("now points to {OTHER_ADDRESS},")),
            is_asked,
            "{option}: {output}"
        );
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn turning_confirm_off_ends_the_difference_in_a_running_daemon() {
    let Some(world) = DaemonNetwork::new() else { return };
    let Some(_bind) = start_wrong_name_server(&world) else { return };
    let name = format!("home.{ZONE}");
    world.fake.add_zone(FakeZone::new(ZONE));
    world.fake.add_record(ZONE, FakeRecord::new("A", &name, "203.0.113.5"));

    let config = world.usual_config().replace("example.com", ZONE).replace("confirm = false\n", "");
    let _daemon = world.run_with(LabHost::HOME, &config);
    until_shown(&world, OTHER_ADDRESS);

    let file = world.folder.path().join("dynflare.toml").display().to_string();
    for arguments in [&["set", &name, "confirm=false"][..], &["status"], &["status", "--check"]] {
        let output =
            world.lab.run(LabHost::HOME, dynflare([arguments, &["--config", &file]].concat()));
        let text = output.text();
        assert!(output.code == 0 && !text.contains(OTHER_ADDRESS), "{arguments:?}: {text}");
    }
    assert_eq!(world.fake.writes(), []);
}

/// Makes the updates in the saved state two hours older.
fn move_updates_back(world: &DaemonNetwork) {
    let file = world.folder.path().join("state/memory.json");
    let text = fs::read_to_string(&file).expect("the run has saved its state");
    let mut state: serde_json::Value = serde_json::from_str(&text).expect("JSON");

    for pointer in ["/places/0/written", "/places/0/sent/at"] {
        let time = state.pointer_mut(pointer).expect("an update");
        *time = (time.as_u64().expect("a time") - 2 * 60 * 60).into();
    }
    fs::write(file, state.to_string()).expect("the file can be written");
}
