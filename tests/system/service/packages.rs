//! The distribution packages: installed on a running machine, used there, and removed again.

use crate::service::servers::ServiceNetwork;
use crate::service::shell::succeed;
use crate::support::program::BINARY;
use dynflare_testkit::cargo::cargo;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::machine::{PROGRAM, SystemdMachine};
use dynflare_testkit::requirements::installed;
use std::path::{Path, PathBuf};

const UNIT: &str = "dynflare.service";

/// The path of the package file before the installation.
const PACKAGE: &str = "/opt/package";

/// Files that every package contains.
const FILES: &[&str] = &[
    "/usr/bin/dynflare",
    "/usr/lib/systemd/system/dynflare.service",
    "/usr/lib/systemd/system/dynflare.socket",
    "/usr/lib/sysusers.d/dynflare.conf",
    "/usr/share/bash-completion/completions/dynflare",
    "/usr/share/man/man1/dynflare.1",
];

/// Builds a package of this kind from the tested program.
fn packed(kind: &str) -> PathBuf {
    let place = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("machine-{kind}"));
    let ran = TestOutput::of(
        cargo(Path::new(env!("CARGO_MANIFEST_DIR")))
            .args(["run", "--quiet", "--package", "xtask", "--", "package", kind, BINARY])
            .arg(place),
    )
    .exits(0);
    ran.stdout.trim().into()
}

/// Starts a machine with the package file and everything that the installation needs.
fn machine(world: &ServiceNetwork, kind: &str) -> Option<SystemdMachine> {
    let machine = ServiceNetwork::configured(&ServiceNetwork::config(&["home"], ""), "")?;
    machine.copy(&packed(kind), &PACKAGE[1..]);
    for file in ["status", "available"] {
        machine.write(&format!("var/lib/dpkg/{file}"), "");
    }
    machine.write("var/lib/dpkg/info/format", "1\n");
    world.start(machine)
}

/// Checks the installed files, starts the service, and upgrades and removes the package again.
#[track_caller]
fn lives(world: &ServiceNetwork, machine: &SystemdMachine, upgrade: &[&str], remove: &[&str]) {
    machine.run_checked(&[&["ls"], FILES].concat());
    assert_eq!(
        machine.run_checked(&["dynflare", "--version"]),
        format!("dynflare {}", env!("CARGO_PKG_VERSION"))
    );
    assert_eq!(
        machine.property(UNIT, "ActiveState"),
        "inactive",
        "the installation does not start the service"
    );
    machine.run_checked(&["systemctl", "enable", "--now", UNIT]);
    machine.wait_until("the record is written", |_| world.contents("home") == ["203.0.113.5"]);
    assert!(machine.run_checked(&["dynflare", "status"]).contains("home.example.org"));
    // The service of an earlier package has a temporary user, and the units that `service install`
    // has added.
    let earlier = "[Service]\nDynamicUser=yes\n";
    succeed(
        machine,
        "systemctl stop dynflare; sed -i /^dynflare:/d /etc/passwd /etc/group /etc/shadow \
         /etc/gshadow",
    );
    machine.write("etc/systemd/system/dynflare.service.d/service-install.conf", earlier);
    machine.write(
        "etc/systemd/system/dynflare-secrets.path",
        include_str!("released/0.1.0-late/dynflare-secrets.path"),
    );
    machine.write(
        "etc/systemd/system/dynflare-secrets.service",
        "[Service]\nType=oneshot\nExecStart=true\n",
    );
    succeed(
        machine,
        "systemctl daemon-reload; systemctl enable --now dynflare dynflare-secrets.path",
    );
    world.follow_new_address(machine, &["home.example.org"]);

    machine.run_checked(upgrade);
    assert_eq!(machine.property(UNIT, "DynamicUser"), "no");
    assert_eq!(machine.property("dynflare-secrets.path", "LoadState"), "not-found");
    world.follow_new_address(machine, &["home.example.org"]);

    machine.run_checked(remove);
    assert_eq!(succeed(machine, "find /etc/systemd -name 'dynflare*' ! -type d"), "");
    assert_eq!(
        machine.property(UNIT, "ActiveState"),
        "inactive",
        "removing the package stops the service"
    );
    assert_eq!(machine.property(UNIT, "LoadState"), "not-found");
    for file in FILES {
        assert_ne!(machine.run(&["ls", file]).code, 0, "{file}");
    }
    assert_eq!(world.contents("home"), ["203.0.113.11"], "the record is kept");
}

#[dynflare_testkit::test(multi_thread)]
async fn the_debian_package_installs_a_working_service() {
    if !installed(&["dpkg", "dpkg-deb", "strip"]) {
        return;
    }
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = machine(&world, "deb") else { return };
    // The package database of the machine is empty, so dependencies cannot be resolved.
    machine.run_checked(&["dpkg", "--force-depends", "--install", PACKAGE]);
    let status = machine.run_checked(&["dpkg", "--status", "dynflare"]);
    assert!(status.contains("Status: install ok installed"), "{status}");
    assert!(status.contains("Depends: libc6 (>= 2."), "{status}");
    lives(
        &world,
        &machine,
        &["dpkg", "--force-depends", "--install", PACKAGE],
        &["dpkg", "--purge", "dynflare"],
    );

    // A service with its own copy of the program stays.
    succeed(&machine, &format!("{PROGRAM} service install"));
    succeed(&machine, &format!("dpkg --force-depends --install {PACKAGE}; dpkg --purge dynflare"));
    succeed(
        &machine,
        "ls /usr/local/bin/dynflare /etc/dynflare/service-files /var/lib/dynflare/memory.json",
    );
    world.follow_new_address(&machine, &["home.example.org"]);

    // One with the unit of the package ends with it.
    succeed(
        &machine,
        &format!("dynflare service uninstall; dpkg --force-depends --install {PACKAGE}"),
    );
    succeed(&machine, &format!("{PROGRAM} service install; dpkg --purge dynflare"));
    assert_eq!(machine.property("dynflare.service", "ActiveState"), "inactive");
}

#[dynflare_testkit::test(multi_thread)]
async fn the_rpm_package_installs_a_working_service() {
    if !installed(&["rpm", "rpmbuild", "strip"]) {
        return;
    }
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = machine(&world, "rpm") else { return };
    machine.run_checked(&["rpm", "--nodeps", "--install", PACKAGE]);
    lives(
        &world,
        &machine,
        &["rpm", "--nodeps", "--reinstall", PACKAGE],
        &["rpm", "--nodeps", "--erase", "dynflare"],
    );
}
