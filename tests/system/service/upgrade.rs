//! Upgrades of the services that released versions have installed. `released` has the files that
//! they have written. Several releases had the version 0.1.0: the early one brought the service,
//! and the late one the password of the web UI.

use crate::service::servers::ServiceNetwork;
use crate::service::shell::{shell, submit, succeed};
use dynflare_testkit::machine::{MachineBuilder, PROGRAM, SystemdMachine};
use std::path::Path;

const UNIT: &str = "dynflare.service";
const HOME: [&str; 1] = ["home.example.org"];

/// Writes the files of a released version, with a drop-in of the user and these settings.
pub(crate) fn write_installation(machine: &MachineBuilder, version: &str, settings: &str) {
    let folder =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/system/service/released").join(version);
    for entry in std::fs::read_dir(folder).expect("the version is released").flatten() {
        let name = entry.file_name().into_string().expect("UTF-8");
        let directory = if name == "service-files" { "etc/dynflare" } else { "etc/systemd/system" };
        machine.copy(&entry.path(), &format!("{directory}/{name}"));
    }
    machine.write("etc/dynflare/dynflare.toml", &ServiceNetwork::config(&["home"], settings));
    machine.write("etc/dynflare/cloudflare-token", ServiceNetwork::TOKEN);
    machine.write("etc/systemd/system/dynflare.service.d/override.conf", "[Service]\nNice=5\n");
}

/// Starts such a service. Its program has already been replaced.
pub(crate) fn start_installation(world: &ServiceNetwork, machine: &SystemdMachine) {
    succeed(
        machine,
        &format!("chmod 600 /etc/dynflare/cloudflare-token; cp {PROGRAM} /usr/local/bin"),
    );
    succeed(machine, "systemctl enable --now dynflare dynflare-secrets.path");
    world.follow_new_address(machine, &HOME);
    assert!(
        succeed(machine, "getent passwd dynflare").contains("Dynamic User"),
        "this needs libnss-systemd"
    );
}

fn released(world: &ServiceNetwork, version: &str, settings: &str) -> Option<SystemdMachine> {
    let machine = MachineBuilder::new()?;
    write_installation(&machine, version, settings);
    let machine = world.start(machine)?;
    start_installation(world, &machine);
    Some(machine)
}

#[track_caller]
fn assert_upgraded(world: &ServiceNetwork, machine: &SystemdMachine) {
    for (name, value) in
        [("DynamicUser", "no"), ("User", "dynflare"), ("Nice", "5"), ("SubState", "running")]
    {
        machine.wait_for_property(UNIT, name, value);
    }
    machine.wait_for_property("dynflare-secrets.path", "ActiveState", "inactive");
    assert_eq!(succeed(machine, "find /etc/systemd -name 'dynflare-secrets*'"), "");
    assert!(succeed(machine, "dynflare history").contains("203.0.113.10"), "the history stays");
    world.follow_new_address(machine, &HOME);
}

#[dynflare_testkit::test(multi_thread)]
async fn service_install_keeps_the_page_and_a_failure_keeps_the_previous_service() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = released(&world, "0.1.0-late", "page_password = \"correct-horse\"") else {
        return;
    };

    let refusal =
        "[Service]\nExecStartPre=grep -q DynamicUser=yes /etc/systemd/system/dynflare.service\n";
    machine.write("etc/systemd/system/dynflare.service.d/refusal.conf", refusal);
    let (has_succeeded, shown) = shell(&machine, "dynflare service install");
    assert!(!has_succeeded && shown.contains("was restored, and is running again"), "{shown}");
    assert_eq!(machine.property(UNIT, "DynamicUser"), "yes");
    assert!(
        shell(&machine, "dynflare doctor")
            .1
            .contains("still has the systemd units of an earlier version")
    );
    world.follow_new_address(&machine, &HOME);

    succeed(
        &machine,
        "rm /etc/systemd/system/dynflare.service.d/refusal.conf; dynflare service install",
    );
    assert_upgraded(&world, &machine);
    submit(&machine, "login", "password=correct-horse");
    let page = submit(&machine, "name", "name=home.example.org&task=pause");
    assert!(page.contains("Updates are paused"), "{page}");

    // A playbook replaces the configuration, and then adds the token that it names.
    let replace = "cd /etc/dynflare; sed 's/credential:cloudflare-token/credential:new-token/; \
                   s/?paused=true//' dynflare.toml > /root/new; install -m 600 /root/new \
                   dynflare.toml; dynflare service repair; install -m 600 cloudflare-token \
                   new-token";
    succeed(&machine, replace);
    machine.wait_until("the service has access to the token", |machine| {
        succeed(machine, "stat -c '%G %a' /etc/dynflare/new-token") == "dynflare 640\n"
    });
    succeed(&machine, "systemctl restart dynflare");
    world.follow_new_address(&machine, &HOME);

    // The token is still a `credential:`, although systemd passes none, and hides their folder.
    succeed(&machine, "echo 'mistake =' >> /etc/dynflare/dynflare.toml");
    machine.wait_until("the daemon has noticed the edit", |machine| {
        succeed(machine, "journalctl --unit dynflare").contains("the new configuration is invalid")
    });
}

#[dynflare_testkit::test(multi_thread)]
async fn the_units_of_0_1_0_keep_running_and_name_the_command_that_replaces_them() {
    for version in ["0.1.0-early", "0.1.0-late"] {
        let Some(world) = ServiceNetwork::new() else { return };
        let Some(machine) = released(&world, version, "") else { return };

        let (has_succeeded, shown) = shell(&machine, "dynflare set home.example.org ttl=120");
        assert!(has_succeeded, "{shown}");
        assert!(shown.contains("units of an earlier version"), "{shown}");
        assert!(shown.contains("dynflare service install"), "{shown}");
        assert_eq!(machine.property(UNIT, "DynamicUser"), "yes");
        world.follow_new_address(&machine, &HOME);

        succeed(&machine, "dynflare service install");
        assert_upgraded(&world, &machine);
        let failed = succeed(&machine, "systemctl --failed");
        assert!(!failed.contains("dynflare"), "{failed}");
    }
}
