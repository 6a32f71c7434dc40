//! A VPN or a transparent proxy starts, so that services see its address instead of that of the
//! connection.

use crate::daemon::networks::{DaemonNetwork, PATIENCE, PROVIDER, v4};
use crate::support::program::dynflare;
use crate::support::state::pass_time;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::lab::{LabHost, echo};
use dynflare_testkit::requirements::installed;
use serde_json::json;

const PYTHON: &str = "/usr/bin/python3";
const OWN: &str = "203.0.113.5";
const EXIT: &str = "192.0.2.66";
const CAUSE: &str = "probably belongs to your VPN on the interface `wg0`";

/// The routes of OpenVPN, which leave the default route alone.
const START: &str = "route add 0.0.0.0/1 via 192.0.2.1\nroute add 128.0.0.0/1 via 192.0.2.1";

/// The kind of the history's event for a public address.
const NEW_ADDRESS: &str = r#""kind":"address""#;

/// A home with the interface `wg0`, which has no routes to the Internet yet.
fn with_vpn() -> Option<DaemonNetwork> {
    let world = DaemonNetwork::new()?;
    world.lab.cable((LabHost::HOME, "wg0"), (LabHost::INTERNET, "vpn0"));
    world.lab.ip(LabHost::INTERNET, "addr add 192.0.2.1/24 dev vpn0\nlink set vpn0 up");
    world.lab.ip(LabHost::HOME, &format!("addr add {EXIT}/24 dev wg0\nlink set wg0 up"));
    Some(world)
}

/// Deletes the outdated record that the provider starts with.
fn delete_record(world: &DaemonNetwork) {
    for record in world.fake.records("example.com") {
        world.fake.remove_record(&record.id);
    }
}

/// Replaces that record with one that was made by hand.
fn set_record(world: &DaemonNetwork, address: &str) {
    delete_record(world);
    world.fake.add_record("example.com", FakeRecord::new("A", "home.example.com", address));
}

#[dynflare_testkit::test(multi_thread)]
async fn every_command_shows_that_the_address_of_a_vpn_is_not_published() {
    let Some(world) = with_vpn() else { return };
    let config = format!("failing_after = 1\n{}", world.usual_config());
    world.command(&["update"], &config, 0);
    world.lab.ip(LabHost::HOME, START);
    for (command, exit) in [("update", 3), ("plan", 3), ("doctor", 1), ("detect", 0)] {
        let output = world.command(&[command], &config, exit);
        assert!(output.contains(&format!("{EXIT} {CAUSE}")), "{command}: {output}");
        assert!(output.contains("set `allow_vpn = true`"), "{command}: {output}");
    }
    for command in ["status", "history"] {
        let output = world.command(&[command], &config, 0);
        assert!(
            output.contains(CAUSE) && output.contains("`allow_vpn = true`"),
            "{command}: {output}"
        );
    }
    assert_eq!(world.contents(), [OWN]);

    let history = world.command(&["history", "--json"], &config, 0);
    let addresses: Vec<_> = history.lines().filter(|line| line.contains(NEW_ADDRESS)).collect();
    assert!(matches!(addresses[..], [line] if line.contains(OWN)), "{history}");

    world.command(&["update", "--source", "static:203.0.113.8", "--panel", "1"], &config, 0);
    assert_eq!(world.contents(), ["203.0.113.8"], "the user has chosen this address");
    world.command(&["update"], &format!("allow_vpn = true\n{config}"), 0);
    assert_eq!(world.contents(), [EXIT]);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_vpn_that_was_always_there_is_published_with_a_warning_that_stays() {
    let Some(world) = with_vpn() else { return };
    set_record(&world, EXIT);
    let config = world.usual_config();
    world.lab.ip(LabHost::HOME, START);
    for (command, exit) in
        [("update", 0), ("update", 0), ("plan", 0), ("status", 0), ("doctor", 5), ("history", 0)]
    {
        let output = world.command(&[command], &config, exit);
        assert_eq!(
            output.matches(&format!("the IPv4 address {CAUSE}")).count(),
            1,
            "{command}: {output}"
        );
    }
    assert_eq!(world.contents(), [EXIT]);
    let config = format!("allow_vpn = true\n{config}");
    for command in ["update", "status"] {
        let output = world.command(&[command], &config, 0);
        assert!(!output.contains("warning"), "{command}: {output}");
    }
}

/// A home whose record was made by hand, and whose VPN is on before Dynflare first runs.
fn with_vpn_before_first_run() -> Option<DaemonNetwork> {
    let world = with_vpn()?;
    set_record(&world, OWN);
    world.lab.ip(LabHost::HOME, START);
    Some(world)
}

#[dynflare_testkit::test(multi_thread)]
async fn no_command_replaces_the_address_of_the_home_if_the_vpn_is_on_at_the_first_run() {
    let Some(world) = with_vpn_before_first_run() else { return };
    let config = world.usual_config();
    for (command, exit) in [
        (&["plan"][..], 3),
        (&["doctor"], 1),
        (&["add", "home.example.com", "--type", "A", "--yes"], 3),
        (&["update"], 3),
        (&["update", "--force"], 3),
    ] {
        let output = world.command(command, &config, exit);
        assert!(output.contains(&format!("{EXIT} {CAUSE}")), "{command:?}: {output}");
        assert!(output.contains("or set `allow_vpn = true`"), "{command:?}: {output}");
    }
    assert_eq!(world.contents(), [OWN]);

    world.command(&["update"], &format!("allow_vpn = true\n{config}"), 0);
    assert_eq!(world.contents(), [EXIT]);
}

/// Adds a hostname at a terminal. Returns the configuration afterwards, and what the terminal shows.
fn add_at_terminal(world: &DaemonNetwork, config: &str, steps: &[[&str; 2]]) -> (String, String) {
    let file = world.folder.file("dynflare.toml", config);
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/support/conversation.py");
    let add = dynflare(["add", "new.example.com", "--type", "A", "--config"]).arg(&file);
    let add = add.env("TERM", "dumb").behind([PYTHON, script, &json!(steps).to_string()]);

    let shown = world.lab.run(LabHost::HOME, add).exits(0).stdout;
    (std::fs::read_to_string(file).expect("the configuration"), shown)
}

#[dynflare_testkit::test(multi_thread)]
async fn a_person_may_allow_the_vpn_unless_a_hostname_would_lose_its_address() {
    const QUESTION: &str = "Publish the VPN's address? [y/N]: ";
    let Some(world) = with_vpn_before_first_run().filter(|_| installed(&[PYTHON])) else { return };

    let with_home = world.usual_config();
    let (config, shown) = add_at_terminal(&world, &with_home, &[]);
    assert!(config == with_home && shown.contains(CAUSE) && !shown.contains(QUESTION), "{shown}");

    let empty = with_home.replace("\"cloudflare:example.com:A:home\"", "");
    let (config, shown) = add_at_terminal(&world, &empty, &[[QUESTION, ""]]);
    assert!(config == empty && shown.contains("all your hostnames"), "{shown}");
    assert_eq!(world.contents(), [OWN]);

    let (config, shown) = add_at_terminal(&world, &empty, &[[QUESTION, "y"]]);
    assert!(config.contains("allow_vpn = true"), "{shown}");
    let records = world.fake.records("example.com");
    assert_eq!(records.iter().map(|record| &record.content).collect::<Vec<_>>(), [OWN, EXIT]);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_hostname_that_is_held_at_the_first_run_causes_one_alarm() {
    let Some(world) = with_vpn_before_first_run() else { return };
    let (sender, alarms) = std::sync::mpsc::channel();
    let address = format!("{}:81", v4(PROVIDER));
    let webhook = handler(move |request| {
        sender.send(String::from_utf8_lossy(request.body()).into_owned()).ok();
        async { reply(200, "OK") }
    });
    let _webhook = TestHttpServer::http_on(world.lab.listen(LabHost::INTERNET, &address), webhook);
    let target = format!("[notify.webhook]\nwebhook_url = 'http://{address}/'\n");
    let config = format!("failing_after = 1\n{}{target}", world.usual_config());

    for _ in 0..6 {
        world.command(&["update"], &config, 3);
        pass_time(&world.folder.path().join("state"), 300);
    }
    let alarms: Vec<String> = alarms.try_iter().collect();
    assert!(alarms.len() == 1 && alarms[0].contains("allow_vpn"), "{alarms:?}");
}

#[dynflare_testkit::test(multi_thread)]
async fn the_daemon_holds_a_hostname_from_its_first_check_until_the_vpn_ends() {
    let Some(world) = with_vpn_before_first_run() else { return };
    let daemon = world.run_with(LabHost::HOME, &world.usual_config());
    daemon.logs_blocking(&format!("{EXIT} {CAUSE}"));

    world.lab.set_wan("203.0.113.6".parse().expect("an address"));
    world.lab.ip(LabHost::HOME, &START.replace("add", "del"));
    daemon.logs_blocking(&format!("{OWN} -> 203.0.113.6"));
    assert_eq!(world.fake.writes().len(), 1, "{}", daemon.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn the_daemon_keeps_the_address_until_the_vpn_ends() {
    let Some(world) = with_vpn() else { return };
    let config =
        format!("schedule = \"on events only\"\nsentinel = \"off\"\n{}", world.usual_config());
    let daemon = world.run_with(LabHost::HOME, &config);
    daemon.logs_blocking(&format!("-> {OWN}"));
    // The rule of wg-quick and Tailscale. No address and no route of the main table changes.
    world.lab.ip(
        LabHost::HOME,
        "route add default via 192.0.2.1 table 77\nrule add table 77 priority 100",
    );
    daemon.logs_blocking(CAUSE);
    assert_eq!(world.contents(), [OWN]);
    let status = world.command(&["status"], &config, 0);
    assert!(
        status.contains(CAUSE) && status.contains(&format!("IPv4 unknown (last {OWN})")),
        "{status}"
    );
    world.lab.set_wan("203.0.113.6".parse().expect("an address"));
    world.lab.ip(LabHost::HOME, "rule del priority 100");
    daemon.logs_blocking(&format!("{OWN} -> 203.0.113.6"));
    assert_eq!(world.fake.writes().len(), 2, "{}", daemon.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn five_minutes_of_a_hold_are_no_reason_to_ping_a_failure() {
    let Some(world) = with_vpn() else { return };
    let config = world.usual_config();
    world.command(&["update"], &config, 0);
    world.lab.ip(LabHost::HOME, START);
    world.command(&["update"], &config, 3);

    let file = world.folder.path().join("state/memory.json");
    let text = std::fs::read_to_string(&file).expect("the file exists");
    let mut state: serde_json::Value = serde_json::from_str(&text).expect("JSON");
    state["troubles"][0]["since"] = (dynflare_engine::now().as_secs() - 301).into();
    std::fs::write(file, state.to_string()).expect("the file can be written");

    let (sender, paths) = std::sync::mpsc::channel();
    let address = format!("{}:81", v4(PROVIDER));
    let monitor = handler(move |request| {
        sender.send(request.uri().path().to_owned()).ok();
        async { reply(200, "OK") }
    });
    let _monitor = TestHttpServer::http_on(world.lab.listen(LabHost::INTERNET, &address), monitor);
    let config = format!("{config}[notify.healthchecks]\nping_url = 'http://{address}/ping'\n");
    let _daemon = world.run_with(LabHost::HOME, &config);

    let mut pings = std::iter::from_fn(|| paths.recv_timeout(PATIENCE).ok());
    assert_eq!(pings.find(|path| path != "/ping/start").as_deref(), Some("/ping"));
}

#[dynflare_testkit::test(multi_thread)]
async fn a_tunnel_with_an_unusual_name_is_recognized_by_its_driver() {
    let Some(world) = DaemonNetwork::new() else { return };
    set_record(&world, OWN);
    // No program reads from the tunnel, so only the source address of the connections is in it.
    world.lab.ip(
        LabHost::HOME,
        "tuntap add office mode tun\naddr add 192.168.77.51/32 dev office\nlink set office up
         route add 198.51.100.0/24 via 192.168.77.1 src 192.168.77.51",
    );
    let config = world.usual_config();
    world.command(&["update"], &config, 0);
    assert_eq!(world.contents(), [OWN], "there was no saved state");
    let output = world.command(&["detect"], &config, 0);
    assert!(
        output.contains("warning: the IPv4 address probably") && output.contains("`office`"),
        "{output}"
    );
}

#[dynflare_testkit::test(multi_thread)]
async fn only_the_connections_to_the_services_decide_whether_a_vpn_is_in_the_way() {
    let Some(world) = with_vpn() else { return };
    let config = world.usual_config();
    world.command(&["update"], &config, 0);

    world.lab.ip(LabHost::HOME, "route add 198.51.100.0/24 via 192.0.2.1");
    assert!(world.command(&["update"], &config, 3).contains(CAUSE));
    assert_eq!(world.contents(), [OWN]);

    world
        .lab
        .ip(LabHost::HOME, &format!("{START}\nroute replace 198.51.100.0/24 via 192.168.77.1"));
    world.lab.set_wan("203.0.113.6".parse().expect("an address"));
    assert!(!world.command(&["update"], &config, 0).contains("VPN"));
    assert_eq!(world.contents(), ["203.0.113.6"]);
}

#[dynflare_testkit::test(multi_thread)]
async fn the_address_of_a_transparent_proxy_is_not_published() {
    let Some(world) = DaemonNetwork::new() else { return };
    let names = ["a.example.net", "b.example.org", "c.example.com"];
    let config = world.config(names, &v4(PROVIDER));
    let resolve_to = |addresses: [&str; 3]| {
        world.lab.hosts(LabHost::HOME, &names.into_iter().zip(addresses).collect::<Vec<_>>());
    };
    resolve_to(["198.51.100.10", "198.51.100.20", "198.51.100.30"]);
    world.command(&["update"], &config, 0);

    world.lab.ip(LabHost::INTERNET, "addr add 198.18.0.4/32 dev lo");
    let _proxy = echo(world.lab.listen(LabHost::INTERNET, "198.18.0.4:80"));
    resolve_to(["198.18.0.4"; 3]);
    world.lab.set_wan("203.0.113.109".parse().expect("an address"));
    for (command, exit) in [("update", 3), ("doctor", 1)] {
        let output = world.command(&[command], &config, exit);
        assert!(
            output.contains("203.0.113.109 probably belongs to a transparent proxy"),
            "{output}"
        );
        assert!(!output.contains("forward their ports"), "{output}");
    }
    assert_eq!(world.contents(), [OWN]);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_source_that_was_reached_is_not_said_to_be_blocked() {
    let Some(world) = DaemonNetwork::new() else { return };
    for (source, hint) in [
        ("static:104.28.0.7", "hint: turn off Cloudflare WARP"),
        ("interface:pppoe-wan", "hint: start the connection that creates pppoe-wan"),
    ] {
        let output = world.command(
            &["update", "--source", source, "--panel", "1"],
            &world.usual_config(),
            3,
        );
        assert!(output.contains(hint) && !output.contains("blocks"), "{output}");
    }
}
