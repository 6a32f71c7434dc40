//! `dynflare service install` on a running machine, and what is left after a restart and after `service uninstall`.

use crate::machine::servers::World;
use dynflare_testkit::machine::{MachineBuilder, PROGRAM, SystemdMachine};

const INSTALLED: &str = "/usr/local/bin/dynflare";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn one_command_installs_a_service_that_survives_a_restart_and_another_removes_it() {
    let Some(world) = World::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    // The user's own configuration, as `dynflare init` creates it.
    machine.write("root/home.toml", &World::config(&["home"], "").replace("\"credential:", "\"file:"));
    machine.write("root/cloudflare-token", World::TOKEN);
    let Some(mut machine) = world.start(machine) else { return };
    let files = ["find", "/etc", "/usr/local", "/var/lib", "/root", "/run", "-name", "*dynflare*"];
    assert_eq!(machine.run_checked(&files), "");

    let shown = machine.run_checked(&[PROGRAM, "--config", "/root/home.toml", "service", "install"]);
    assert_eq!(world.contents("home"), ["203.0.113.5"], "the command waits for the first check: {shown}");
    for part in
        ["created /usr/local/bin/dynflare\n", "started the service", "home.example.org", "203.0.113.5"]
    {
        assert!(shown.contains(part), "{part}: {shown}");
    }
    machine.run_checked(&["rm", "-r", "/root/home.toml", "/root/cloudflare-token"]);

    machine.reboot();
    world.lab.set_wan("203.0.113.9".parse().expect("an address"));
    machine.wait_until("the service updates the record again", |_| world.contents("home") == ["203.0.113.9"]);
    let shown = machine.run_checked(&[INSTALLED, "service", "status"]);
    assert!(shown.starts_with("the service is running, and starts with the system\n"), "{shown}");
    assert!(shown.contains("home.example.org"), "{shown}");
    // The installed program upgrades itself, which only restarts the service.
    assert!(machine.run_checked(&[INSTALLED, "service", "install"]).starts_with("started the service"));

    // A service that does not run is reported first, although the last run has succeeded.
    machine.run_checked(&["systemctl", "stop", "dynflare.service"]);
    let shown = machine.run_checked(&["sh", "-c", &format!("{INSTALLED} status 2>&1")]);
    assert!(
        shown.starts_with("error: the service is not running\n") && shown.contains("home.example.org"),
        "{shown}"
    );

    let shown = machine.run_checked(&["sh", "-c", &format!("{INSTALLED} doctor 2>&1 || true")]);
    assert!(shown.contains("error: service: the service is not running\n"), "{shown}");

    // A crontab and a second daemon would update the same records.
    machine.run_checked(&["systemctl", "start", "dynflare.service"]);
    machine.write("var/spool/cron/crontabs/ada", "0 * * * * dynflare home.example.org\n");
    machine.write("root/home.toml", &World::config(&["home"], "").replace("\"credential:", "\"file:"));
    machine.write("root/cloudflare-token", World::TOKEN);
    let daemon = [INSTALLED, "--config", "/root/home.toml", "--state-dir", "/root/state", "run"];
    machine.run_checked(&[&["systemd-run", "--quiet", "--unit=second"], &daemon[..]].concat());
    machine
        .wait_until("the second daemon runs", |machine| machine.property("second.service", "MainPID") != "0");
    let process = machine.property("second.service", "MainPID");
    let shown = machine.run_checked(&["sh", "-c", &format!("{INSTALLED} doctor 2>&1 || true")]);
    for part in [
        "the crontab of ada also updates records",
        &format!("another daemon (process {process}) also updates records"),
    ] {
        assert!(shown.contains(part), "{part}: {shown}");
    }
    machine.run_checked(&["systemctl", "stop", "second.service"]);
    machine.run_checked(&["rm", "-r", "/root/home.toml", "/root/cloudflare-token", "/root/state"]);

    let shown = machine.run_checked(&[INSTALLED, "service", "uninstall", "--purge"]);
    assert!(
        shown.contains("the crontab of ada still updates records; run `sudo crontab -u ada -e`"),
        "{shown}"
    );
    assert_eq!(machine.property("dynflare.service", "LoadState"), "not-found");
    assert_eq!(machine.run_checked(&files), "");
    assert_eq!(world.contents("home"), ["203.0.113.9"], "the record is kept");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_service_can_read_secret_files_of_an_existing_configuration() {
    let Some(world) = World::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    let config =
        World::config(&["home"], "").replace("\"credential:cloudflare-token", "\"file:cloudflare-token-2");
    machine.write("etc/dynflare/dynflare.toml", &config);
    machine.write("etc/dynflare/cloudflare-token-2", World::TOKEN);
    let Some(machine) = world.start(machine) else { return };
    machine.run_checked(&["chmod", "600", "/etc/dynflare/cloudflare-token-2"]);
    machine.run_checked(&[PROGRAM, "service", "install"]);
    assert_eq!(world.contents("home"), ["203.0.113.5"], "{}", machine.journal());

    // The service uses a secret that is added later, and a changed one, as soon as they are saved.
    let passed = |name: &str| format!("/run/credentials/dynflare.service/{name}");
    let config = config + "\n[notify.ntfy]\ntopic = \"file:ntfy-topic\"\n";
    machine.write("etc/dynflare/dynflare.toml", &config);
    machine.run_checked(&["sh", "-c", "umask 077; echo home > /etc/dynflare/ntfy-topic"]);
    let has_secret = |machine: &SystemdMachine, name: &str, secret: &str| {
        String::from_utf8_lossy(&machine.run(&["cat", &passed(name)]).stdout).trim() == secret
            && machine.property("dynflare.service", "ActiveState") == "active"
    };
    machine.wait_until("the service has the new secret", |machine| has_secret(machine, "ntfy-topic", "home"));
    // systemd would give up after five starts in ten seconds.
    for topic in ["one", "two", "three", "four", "five", "six", "other"] {
        machine.run_checked(&["sh", "-c", &format!("echo {topic} > /etc/dynflare/ntfy-topic")]);
        machine.wait_until("the service has the changed secret", |machine| {
            has_secret(machine, "ntfy-topic", topic)
        });
    }

    // The service cannot read another new secret before its restart, which is no reason for an alarm.
    let config = config + "\n[notify.partner]\ntype = \"ntfy\"\ntopic = \"file:ntfy-partner\"\n";
    machine.run_checked(&["sh", "-c", "umask 077; echo partner > /etc/dynflare/ntfy-partner"]);
    machine.write("etc/dynflare/dynflare.toml", &config);
    machine.wait_until("the service has another secret", |machine| {
        has_secret(machine, "ntfy-partner", "partner")
    });
    let history = machine.run_checked(&[INSTALLED, "history"]);
    assert!(history.contains("203.0.113.5") && !history.contains("permission denied"), "{history}");

    // It continues without the file of a secret that it has.
    let process = machine.property("dynflare.service", "MainPID");
    machine.run_checked(&["mv", "/etc/dynflare/cloudflare-token-2", "/root/token"]);
    machine.wait_until("the missing file is reported", |machine| {
        let log = machine.run_checked(&[INSTALLED, "service", "logs"]);
        log.contains("not restarted: /etc/dynflare/cloudflare-token-2 does not exist")
    });
    assert_eq!(machine.property("dynflare.service", "MainPID"), process, "{}", machine.journal());
    machine.run_checked(&["mv", "/root/token", "/etc/dynflare/cloudflare-token-2"]);

    // The second check runs by itself, and its sandbox does not hide the secrets that the service has.
    machine.wait_until("the second check has run", |machine| {
        machine.run_checked(&["journalctl", "--unit=dynflare-secrets-again.service"]).contains("Finished")
    });
    machine.run_checked(&["systemctl", "start", "dynflare-secrets-again.service"]);
    assert_eq!(machine.property("dynflare.service", "MainPID"), process, "{}", machine.journal());

    // An unchanged secret and an invalid configuration do not restart it.
    machine.write("etc/dynflare/dynflare.toml", "nonsense");
    machine.run_checked(&["touch", "/etc/dynflare/ntfy-topic"]);
    let runs = || machine.property("dynflare-secrets.service", "ExecMainExitTimestampMonotonic");
    let before = runs();
    machine.run_checked(&["touch", "/etc/dynflare/ntfy-topic"]);
    machine.wait_until("the secrets were checked", |_| runs() != before);
    assert_eq!(machine.property("dynflare.service", "MainPID"), process, "{}", machine.journal());

    // A service that has ended because of an invalid configuration starts after the correction.
    assert!(!machine.run(&["systemctl", "restart", "dynflare.service"]).status.success());
    machine.write("etc/dynflare/dynflare.toml", &config);
    machine.wait_until("the service starts", |machine| has_secret(machine, "ntfy-topic", "other"));

    machine.run_checked(&[INSTALLED, "service", "uninstall", "--purge"]);
    assert_eq!(machine.run_checked(&["cat", "/etc/dynflare/dynflare.toml"]), config.trim());
}
