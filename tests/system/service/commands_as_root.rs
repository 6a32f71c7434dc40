//! Commands that root runs next to the service: they use its configuration, credentials and state,
//! and the service can still read its files afterwards.

use crate::service::servers::ServiceNetwork;
use dynflare_testkit::machine::{PROGRAM, SystemdMachine};

const UNIT: &str = "dynflare.service";

/// Runs a command as a user, and returns its exit code and all of its output.
fn run_as(machine: &SystemdMachine, user: &str, arguments: &[&str]) -> (i32, String) {
    let home = if user == "root" { "HOME=/root" } else { "HOME=/tmp/home" };
    let user = ["setpriv", "--reuid", user, "--clear-groups", "env", home, PROGRAM];
    let output = machine.run(&[&user, arguments].concat());
    (output.code, output.text())
}

#[dynflare_testkit::test(multi_thread)]
async fn commands_of_root_share_the_configuration_credentials_and_state_of_the_service() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = world.machine(&ServiceNetwork::config(&["home"], ""), "") else { return };
    let run = |arguments: &[&str]| run_as(&machine, "root", arguments);
    machine.run_checked(&["systemctl", "start", UNIT]);
    machine.wait_until("the record is created", |_| world.contents("home") == ["203.0.113.5"]);
    machine.wait_until("the first check has ended", |_| run(&["status"]).1.contains("up to date"));
    // Only the running service has the credential, as with `LoadCredentialEncrypted=`.
    machine.run_checked(&["rm", "/etc/dynflare/cloudflare-token"]);

    let expected = [
        (&["status"][..], 0, "up to date: 1 hostname"),
        (&["history"], 0, "home.example.org"),
        (&["check"], 0, "the configuration is valid"),
        (&["records"], 0, "203.0.113.5"),
        (&["plan"], 0, ""),
        (&["config"], 0, "/var/lib/dynflare"),
        (&["run"], 1, "already running"),
    ];
    for (arguments, exit, part) in expected {
        let (code, text) = run(arguments);
        assert!(code == exit && text.contains(part), "{arguments:?}: {code:?} {text}");
    }

    // Other users are told what to do.
    for (command, part) in
        [("plan", "or with `sudo`"), ("status", "run `sudo /opt/dynflare status`")]
    {
        let (_, text) = run_as(&machine, "nobody", &[command]);
        assert!(text.contains(part), "{command}: {text}");
        assert!(!text.contains("no daemon is running"), "the service is running: {text}");
    }
    let (_, json) = run_as(&machine, "nobody", &["status", "--json"]);
    assert!(
        json.contains("\"running\": true") && json.contains("only root can read its status"),
        "{json}"
    );

    // A change by root is part of the service's history, and all files still belong to the service.
    world.lab.set_wan("203.0.113.9".parse().expect("an address"));
    let (code, text) = run(&["update"]);
    assert_eq!((code, world.contents("home")), (0, vec!["203.0.113.9".to_owned()]), "{text}");
    machine.run_checked(&["systemctl", "stop", UNIT]);
    assert!(run(&["history"]).1.contains("203.0.113.9"));
    let foreign = "find /var/lib/dynflare/ ! -user $(stat -c %u /var/lib/dynflare/)";
    assert_eq!(machine.run_checked(&["sh", "-c", foreign]), "");
    assert_eq!(
        machine.run_checked(&["find", "/root", "-name", "memory.json"]),
        "",
        "root has no separate state"
    );
}
