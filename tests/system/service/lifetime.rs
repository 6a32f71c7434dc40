//! The life of an installation: an upgrade, new tokens, a reboot, and a restore on another machine.
//! After each step, a new address reaches all names.

use crate::service::everyday::LXC_DROP_IN;
use crate::service::servers::ServiceNetwork;
use crate::service::shell::{back_up, restore, shell, submit, succeed};
use crate::service::upgrade::{start_installation, write_installation};
use dynflare_testkit::cloudflare::{FakePermissions, FakeZone};
use dynflare_testkit::length::length;
use dynflare_testkit::machine::{MachineBuilder, PROGRAM, SystemdMachine};

const LXC_FILE: &str = "etc/systemd/system/service.d/zzz-lxc-service.conf";
const TOKEN_FILE: &str = "/etc/dynflare/cloudflare-token";

#[derive(Clone, Copy, Debug)]
struct SetUp {
    version: &'static str,
    is_lxc: bool,
    has_page: bool,
}

#[dynflare_testkit::test(multi_thread)]
async fn the_service_of_0_1_0_keeps_working() {
    for (is_lxc, has_page) in
        [(false, false), (false, true), (true, false), (true, true)].into_iter().take(length(1, 4))
    {
        live_through(SetUp { version: "0.1.0-late", is_lxc, has_page });
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_service_of_0_2_0_keeps_working() {
    for (is_lxc, has_page) in
        [(true, true), (true, false), (false, true), (false, false)].into_iter().take(length(1, 4))
    {
        live_through(SetUp { version: "0.2.0", is_lxc, has_page });
    }
}

/// Starts the service as the released version has left it.
fn start_released(world: &ServiceNetwork, set_up: SetUp) -> Option<SystemdMachine> {
    let machine = MachineBuilder::new()?;
    let page = if set_up.has_page { "page_password = \"correct-horse\"" } else { "" };
    write_installation(&machine, set_up.version, &format!("max_changes_per_hour = 100\n{page}"));
    let machine = world.start(machine)?;

    if set_up.version == "0.1.0-late" {
        start_installation(world, &machine);
        return Some(machine);
    }

    succeed(
        &machine,
        &format!("cp {PROGRAM} /usr/local/bin; systemd-sysusers --inline 'u dynflare'"),
    );
    succeed(&machine, &format!("chgrp dynflare {TOKEN_FILE}; chmod 640 {TOKEN_FILE}"));
    if set_up.has_page {
        succeed(
            &machine,
            "cd /etc/dynflare; mkdir -m 700 managed; chown dynflare: managed dynflare.toml \
             cloudflare-token",
        );
    }
    succeed(&machine, "systemctl enable --now dynflare");
    Some(machine)
}

fn live_through(set_up: SetUp) -> Option<()> {
    let world = ServiceNetwork::new()?;
    let mut machine = start_released(&world, set_up)?;
    let drop_in = if set_up.is_lxc { LXC_DROP_IN } else { "" };
    let token =
        |number: u8| format!("cfut_tokenNumber{number}OfThisTest0123456789abcdefghijklmnop");

    // A playbook has restored the mode that it knows.
    let reset_mode = format!("chown root:root {TOKEN_FILE}; chmod 600 {TOKEN_FILE}");
    machine.write(LXC_FILE, drop_in);
    succeed(&machine, &format!("{reset_mode}; dynflare service install"));
    world.follow_new_address(&machine, &["home.example.org"]);

    let mut previous = ServiceNetwork::TOKEN.to_owned();
    let by_script = format!("install -m 600 /dev/stdin {TOKEN_FILE}");
    for (number, command) in [(1, by_script.as_str()), (2, "dynflare login --token-file -")] {
        world.cloudflare.add_token(&token(number), FakePermissions::on(["example.org"]));
        succeed(&machine, &format!("echo {} | {command}", token(number)));
        world.cloudflare.remove_token(&std::mem::replace(&mut previous, token(number)));

        world.follow_new_address(&machine, &["home.example.org"]);
        assert_eq!(machine.run_checked(&["cat", TOKEN_FILE]), token(number), "{set_up:?}");
    }

    // With the page, this secret is in `managed`.
    let names = ["home.example.org", "vpn.example.net"];
    world.cloudflare.add_zone(FakeZone::new("example.net"));
    world.cloudflare.add_token(&token(3), FakePermissions::on(["example.net"]));
    succeed(&machine, &format!("CLOUDFLARE_API_TOKEN={} dynflare add vpn.example.net", token(3)));

    succeed(&machine, &format!("systemctl stop dynflare '*.timer'; {reset_mode}"));
    machine.reboot();
    world.follow_new_address(&machine, &names);

    let earlier_number = succeed(&machine, "id -u dynflare");
    let backup = back_up(machine);
    let second = MachineBuilder::new()?;
    second.write(LXC_FILE, drop_in);
    let second = world.start(second)?;
    restore(&second, &backup, "");
    succeed(&second, &format!("{PROGRAM} service install"));
    assert_ne!(succeed(&second, "id -u dynflare"), earlier_number);
    world.follow_new_address(&second, &names);
    assert_eq!(shell(&second, "grep -r 'LoadCredential=.' /etc/systemd").1, "", "{set_up:?}");

    if set_up.has_page {
        succeed(&second, "cd /etc/dynflare; cp dynflare.toml new; mv new dynflare.toml");
        second.wait_until("the page can save again", |machine| {
            succeed(machine, "stat -c %U /etc/dynflare/dynflare.toml") == "dynflare\n"
        });
        submit(&second, "login", "password=correct-horse");
        let page = submit(&second, "name", "name=home.example.org&task=pause");
        assert!(page.contains("Updates are paused"), "{set_up:?}: {page}");
    }
    Some(())
}
