//! The daemon as a systemd service from start to stop, with failures and changes in between.

use crate::service::servers::{PROVIDER, ServiceNetwork};
use dynflare_testkit::lab::{LabHost, PacketAction};
use dynflare_testkit::machine::SystemdMachine;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;

const UNIT: &str = "dynflare.service";

/// Shortens the waiting times of the unit. Nothing else is changed.
const IMPATIENT: &str = "WatchdogSec=3s\nRestartSec=100ms\nTimeoutStopSec=5s";

#[track_caller]
fn wait_until_running(machine: &SystemdMachine) {
    machine.wait_for_property(UNIT, "SubState", "running");
}

/// Waits until the record has this address.
#[track_caller]
fn holds(world: &ServiceNetwork, machine: &SystemdMachine, name: &str, address: &str) {
    machine.wait_until(&format!("{name} holds {address}"), |_| world.contents(name) == [address]);
}

#[track_caller]
fn says(machine: &SystemdMachine, text: &str) {
    machine.wait_until(&format!("the status holds {text:?}"), |machine| {
        machine.property(UNIT, "StatusText").contains(text)
    });
}

/// Waits until the journal has an entry about this record that contains the text.
#[track_caller]
fn has_entry(machine: &SystemdMachine, name: &str, text: &str) {
    let about = format!("RECORD={name}");
    machine.wait_until(&format!("{about} finds {text:?}"), |machine| {
        let found = machine.run(&["journalctl", "--no-pager", "--output=cat", &about]);
        found.stdout.contains(text)
    });
}

/// The response of the status pages to a request from inside the machine.
fn page(world: &ServiceNetwork, path: &str) -> String {
    world.lab.enter(LabHost::HOME, || {
        let mut answer = String::new();
        let mut stream = TcpStream::connect("127.0.0.1:9353").expect("the socket listens");
        let request =
            format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
        stream.write_all(request.as_bytes()).expect("the connection is open");
        stream.read_to_string(&mut answer).expect("an answer");
        answer
    })
}

fn move_to(world: &ServiceNetwork, address: &str) {
    world.lab.set_wan(address.parse().expect("an address"));
}

#[dynflare_testkit::test(multi_thread)]
async fn the_service_starts_reloads_recovers_from_failures_and_stops() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = world.machine(&ServiceNetwork::config(&["home"], ""), IMPATIENT) else {
        return;
    };

    // systemd considers the service started when it reports readiness. The unit gives it a user, a
    // directory and a credential.
    machine.run_checked(&["systemctl", "start", UNIT]);
    wait_until_running(&machine);
    holds(&world, &machine, "home", "203.0.113.5");
    says(&machine, "1 of 1 hostname up to date; 203.0.113.5");
    has_entry(&machine, "home.example.org", "created 203.0.113.5");
    let first = machine.property(UNIT, "MainPID");
    machine.wait_until("the state is saved", |machine| {
        machine.run_checked(&["ls", "/var/lib/dynflare/"]).contains("memory.json")
    });

    // With an arena for each thread, a large configuration would outgrow `MemoryMax`.
    let variables = machine.run_checked(&["cat", &format!("/proc/{first}/environ")]);
    assert!(variables.split('\0').any(|one| one == "MALLOC_ARENA_MAX=1"), "{variables}");

    // The watchdog restarts a process that hangs.
    machine.run_checked(&["kill", "-STOP", &first]);
    machine.wait_for_property(UNIT, "NRestarts", "1");
    wait_until_running(&machine);
    assert_ne!(machine.property(UNIT, "MainPID"), first);
    says(&machine, "1 of 1 hostname up to date");

    // A reload applies a changed configuration. An invalid one is reported and changes nothing.
    let process = machine.property(UNIT, "MainPID");
    machine.write("etc/dynflare/dynflare.toml", &ServiceNetwork::config(&["home", "more"], ""));
    machine.run_checked(&["systemctl", "reload", UNIT]);
    holds(&world, &machine, "more", "203.0.113.5");
    machine.write("etc/dynflare/dynflare.toml", "version = 1\nrecordz = []\n");
    machine.run_checked(&["systemctl", "reload", UNIT]);
    says(&machine, "the new configuration is invalid");
    wait_until_running(&machine);

    // The service survives a network failure during which the address changes.
    world.lab.block(LabHost::HOME, "ip daddr 198.51.100.0/24", PacketAction::Drop);
    machine.run_checked(&["systemctl", "kill", "--signal=USR1", UNIT]);
    move_to(&world, "203.0.113.9");
    says(&machine, "0 of 2 hostnames up to date");
    // The daemon gets no event when the network is back. It retries within seconds.
    world.lab.unblock(LabHost::HOME);
    holds(&world, &machine, "home", "203.0.113.9");
    says(&machine, "2 of 2 hostnames up to date");

    // The service also survives an outage of the provider.
    world.lab.block(LabHost::HOME, &format!("ip daddr {PROVIDER}"), PacketAction::Reject);
    move_to(&world, "203.0.113.21");
    machine.run_checked(&["systemctl", "kill", "--signal=USR1", UNIT]);
    says(&machine, "0 of 2 hostnames up to date");
    world.lab.unblock(LabHost::HOME);
    holds(&world, &machine, "more", "203.0.113.21");
    holds(&world, &machine, "home", "203.0.113.21");
    assert_eq!(machine.property(UNIT, "MainPID"), process, "the process was not restarted");
    assert_eq!(machine.property(UNIT, "NRestarts"), "1");

    // The service stops within `TimeoutStopSec`. Otherwise `Result` would not be `success`.
    machine.run_checked(&["systemctl", "stop", UNIT]);
    assert_eq!(machine.property(UNIT, "Result"), "success", "{}", machine.journal());
    assert_eq!(world.contents("home"), ["203.0.113.21"], "kept unless asked for");

    // A request to the socket of the status pages starts the service.
    machine.write(
        "etc/dynflare/dynflare.toml",
        &ServiceNetwork::config(&["home"], "on_stop = \"delete\""),
    );
    machine.run_checked(&["systemctl", "start", "dynflare.socket"]);
    let health = page(&world, "/healthz");
    assert!(health.starts_with("HTTP/1.1 "), "{health}");
    wait_until_running(&machine);
    says(&machine, "1 of 1 hostname up to date");
    let metrics = page(&world, "/metrics");
    assert!(metrics.contains("# TYPE"), "{metrics}");

    // With `on_stop = "delete"`, the service deletes its records when it stops.
    machine.run_checked(&["systemctl", "stop", "dynflare.socket", UNIT]);
    assert_eq!(machine.property(UNIT, "Result"), "success", "{}", machine.journal());
    assert!(world.contents("home").is_empty(), "{}", machine.journal());
    assert_eq!(
        world.contents("more"),
        ["203.0.113.21"],
        "the record is no longer configured and not deleted"
    );
}

#[dynflare_testkit::test(multi_thread)]
async fn a_normal_start_reload_and_stop_log_no_warnings() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = world.machine(&ServiceNetwork::config(&["home"], ""), "") else { return };
    machine.run_checked(&["systemctl", "start", UNIT]);
    says(&machine, "1 of 1 hostname up to date");
    machine.write("etc/dynflare/dynflare.toml", &ServiceNetwork::config(&["home", "more"], ""));
    machine.run_checked(&["systemctl", "reload", UNIT]);
    says(&machine, "2 of 2 hostnames up to date");
    machine.run_checked(&["systemctl", "stop", UNIT]);
    let entries = |priority: &str| {
        let priority = format!("--priority={priority}");
        let filter =
            ["journalctl", "--no-pager", "--output=cat", "--identifier=dynflare", &priority];
        machine.run(&filter).stdout
    };
    for text in ["started, managing 1 hostname", "the configuration was reloaded", "stopping"] {
        machine
            .wait_until(&format!("the journal has {text:?}"), |_| entries("notice").contains(text));
    }
    assert_eq!(entries("warning"), "");
}
