//! `dynflare service install` on a running machine, and what is left after a restart and after
//! `service uninstall`.

use crate::service::servers::ServiceNetwork;
use crate::service::shell::{shell, submit, succeed};
use dynflare_testkit::cloudflare::FakePermissions;
use dynflare_testkit::machine::{MachineBuilder, PROGRAM};

const INSTALLED: &str = "/usr/local/bin/dynflare";

#[dynflare_testkit::test(multi_thread)]
async fn one_command_installs_a_service_that_survives_a_restart_and_another_removes_it() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    // The user's own configuration, as `dynflare init` creates it.
    machine.write(
        "root/home.toml",
        &ServiceNetwork::config(&["home"], "").replace("\"credential:", "\"file:"),
    );
    machine.write("root/cloudflare-token", ServiceNetwork::TOKEN);
    let Some(mut machine) = world.start(machine) else { return };
    let files = ["find", "/etc", "/usr/local", "/var/lib", "/root", "/run", "-name", "*dynflare*"];
    assert_eq!(machine.run_checked(&files), "");

    let shown =
        machine.run_checked(&[PROGRAM, "--config", "/root/home.toml", "service", "install"]);
    assert_eq!(
        world.contents("home"),
        ["203.0.113.5"],
        "the command waits for the first check: {shown}"
    );
    for part in [
        "created /usr/local/bin/dynflare\n",
        "started the service",
        "home.example.org",
        "203.0.113.5",
    ] {
        assert!(shown.contains(part), "{part}: {shown}");
    }
    machine.run_checked(&["rm", "-r", "/root/home.toml", "/root/cloudflare-token"]);

    machine.reboot();
    world.lab.set_wan("203.0.113.9".parse().expect("an address"));
    machine.wait_until("the service updates the record again", |_| {
        world.contents("home") == ["203.0.113.9"]
    });
    let shown = machine.run_checked(&[INSTALLED, "service", "status"]);
    assert!(shown.starts_with("the service is running, and starts with the system\n"), "{shown}");
    assert!(shown.contains("home.example.org"), "{shown}");
    // The installed program upgrades itself, which only restarts the service.
    assert!(
        machine
            .run_checked(&[INSTALLED, "service", "install"])
            .starts_with("restarted the service")
    );

    // A service that does not run is reported first, although the last run has succeeded.
    machine.run_checked(&["systemctl", "stop", "dynflare.service"]);
    let shown = machine.run_checked(&["sh", "-c", &format!("{INSTALLED} status 2>&1")]);
    assert!(
        shown.starts_with("error: the service is not running\n")
            && shown.contains("home.example.org"),
        "{shown}"
    );

    let shown = machine.run_checked(&["sh", "-c", &format!("{INSTALLED} doctor 2>&1 || true")]);
    assert!(shown.contains("error: service: the service is not running\n"), "{shown}");

    assert!(
        shell(&machine, "dynflare kick").1.contains("dynflare service install` starts it again")
    );

    // A crontab and a second daemon would update the same records.
    machine.run_checked(&["systemctl", "start", "dynflare.service"]);
    machine.write("var/spool/cron/crontabs/ada", "0 * * * * dynflare home.example.org\n");
    machine.write(
        "root/home.toml",
        &ServiceNetwork::config(&["home"], "").replace("\"credential:", "\"file:"),
    );
    machine.write("root/cloudflare-token", ServiceNetwork::TOKEN);
    let daemon = [INSTALLED, "--config", "/root/home.toml", "--state-dir", "/root/state", "run"];
    machine.run_checked(&[&["systemd-run", "--quiet", "--unit=second"], &daemon[..]].concat());
    machine.wait_until("the second daemon runs", |machine| {
        machine.property("second.service", "MainPID") != "0"
    });
    let process = machine.property("second.service", "MainPID");
    let parts = [
        "the crontab of ada also updates records",
        &format!("another daemon (process {process}) also updates records"),
    ];
    machine.wait_until(&format!("the doctor reports {parts:?}"), |machine| {
        let (_, shown) = shell(machine, &format!("{INSTALLED} doctor"));
        parts.iter().all(|part| shown.contains(part))
    });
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

#[dynflare_testkit::test(multi_thread)]
async fn the_service_can_read_secret_files_of_an_existing_configuration() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    let config = ServiceNetwork::config(&["home"], "")
        .replace("\"credential:cloudflare-token", "\"file:cloudflare-token-2");
    machine.write("etc/dynflare/dynflare.toml", &config);
    machine.write("etc/dynflare/cloudflare-token-2", ServiceNetwork::TOKEN);
    let Some(machine) = world.start(machine) else { return };
    machine.run_checked(&["chmod", "600", "/etc/dynflare/cloudflare-token-2"]);
    machine.run_checked(&[PROGRAM, "service", "install"]);
    assert_eq!(world.contents("home"), ["203.0.113.5"], "{}", machine.journal());

    let process = machine.property("dynflare.service", "MainPID");

    // A secret that is added later needs no restart.
    machine.run_checked(&["sh", "-c", "umask 077; echo home > /etc/dynflare/ntfy-topic"]);
    let config = config + "\n[notify.ntfy]\ntopic = \"file:ntfy-topic\"\non = [\"refused\"]\n";
    machine.write("etc/dynflare/dynflare.toml", &config);
    machine.wait_until("the service can read it", |machine| {
        succeed(machine, "stat -c '%U:%G %a' /etc/dynflare/ntfy-topic") == "root:dynflare 640\n"
    });
    // If the service was faster than the repair, it tries again with its next check.
    succeed(&machine, "dynflare kick");
    machine.wait_until("the service accepts it", |machine| {
        !shell(machine, "dynflare status").1.contains("ntfy-topic")
    });
    succeed(
        &machine,
        "echo other | install -m 640 -g dynflare /dev/stdin /etc/dynflare/ntfy-topic",
    );
    assert_eq!(
        succeed(
            &machine,
            "setpriv --reuid dynflare --regid dynflare --clear-groups cat /etc/dynflare/ntfy-topic"
        ),
        "other\n"
    );
    assert_eq!(machine.property("dynflare.service", "MainPID"), process, "{}", machine.journal());

    // systemd passes a secret from a home directory, so a new one needs a restart. One from a
    // drop-in of the user does not.
    let new_token = "cfut_theReplacementOfTheToken0123456789abcdefghijklm";
    world.cloudflare.add_token(new_token, FakePermissions::all());
    let drop_in = "[Service]\nLoadCredential=passed:/etc/dynflare/passed\n";
    machine.write("etc/systemd/system/dynflare.service.d/own.conf", drop_in);
    for reference in ["file:/root/token", "credential:passed"] {
        for path in ["root/token", "etc/dynflare/passed"] {
            machine.write(path, ServiceNetwork::TOKEN);
        }
        machine.write(
            "etc/dynflare/dynflare.toml",
            &config.replace("file:cloudflare-token-2", reference),
        );
        succeed(&machine, "dynflare service install");
        succeed(&machine, &format!("CLOUDFLARE_API_TOKEN={new_token} dynflare login"));
        world.follow_new_address(&machine, &["home.example.org"]);
        assert_eq!(
            world.cloudflare.writes().last().map(|request| request.token.as_str()),
            Some(new_token),
            "{reference}"
        );
    }

    // The copy of a passed secret does not stand in for another file with the same name.
    for (path, is_rejected) in [("/root/token", false), ("/root/other/token", true)] {
        machine.write("root/other/token", new_token);
        machine.write("etc/dynflare/dynflare.toml", &config.replace("cloudflare-token-2", path));
        if is_rejected {
            machine.wait_until("the service rejects it", |machine| {
                shell(machine, "dynflare status").1.contains(path)
            });
        } else {
            succeed(&machine, "dynflare service install");
        }
    }

    // A passed secret that is no longer used can be deleted.
    machine.write(
        "etc/dynflare/dynflare.toml",
        &config.replace("file:cloudflare-token-2", "file:/root/token"),
    );
    succeed(&machine, "dynflare service install");
    machine.write("etc/dynflare/dynflare.toml", &config);
    succeed(&machine, "rm /root/token; systemctl restart dynflare");
    machine.wait_until("the first check has ended", |machine| {
        shell(machine, "dynflare status").1.contains("up to date")
    });

    // A link to a file that the service cannot see is reported before the next start.
    succeed(&machine, "cd /etc/dynflare; cp -p ntfy-topic /root; ln -sf /root/ntfy-topic .");
    machine.wait_until("the status names it", |machine| {
        shell(machine, "dynflare status").1.contains("ntfy-topic")
    });
    succeed(&machine, "cd /etc/dynflare; mv /root/ntfy-topic .; systemctl restart dynflare");

    // Commands that would break the service are refused, and it continues.
    let link = "mv /etc/dynflare/dynflare.toml /root; ln -s /root/dynflare.toml /etc/dynflare";
    for (line, cause) in [
        (
            "printf 'protocol=unknown\\nhome.example.org\\n' > /root/old; dynflare import --from \
             ddclient /root/old --force --output /etc/dynflare/dynflare.toml",
            "was not replaced",
        ),
        (
            "rm /etc/systemd/system/dynflare.service.d/own.conf; echo correct-horse | dynflare \
             page --password-file - --listen 127.0.0.1:80",
            "port below 1024",
        ),
        (&format!("{link}; dynflare add more.example.org"), "cannot read home directories"),
        ("dynflare service install", "cannot read home and temporary directories"),
        ("echo correct-horse | dynflare page --password-file -", "cannot turn on the web UI"),
    ] {
        let (has_succeeded, shown) = shell(&machine, line);
        assert!(!has_succeeded && shown.contains(cause), "{line}: {shown}");
    }
    world.follow_new_address(&machine, &["home.example.org"]);

    // The page needs access to the target of a link.
    succeed(&machine, "mv /root/dynflare.toml /opt; ln -sf /opt/dynflare.toml /etc/dynflare");
    let (has_succeeded, shown) =
        shell(&machine, "echo correct-horse | dynflare page --password-file -");
    assert!(!has_succeeded && shown.contains("dynflare service install"), "{shown}");
    succeed(&machine, "dynflare service install");
    submit(&machine, "login", "password=correct-horse");
    let page = submit(&machine, "name", "name=home.example.org&task=pause");
    assert!(page.contains("Updates are paused"), "{page}");

    machine.run_checked(&[INSTALLED, "service", "uninstall", "--purge"]);
    assert!(machine.run_checked(&["cat", "/etc/dynflare/dynflare.toml"]).contains("ntfy-topic"));
}

#[dynflare_testkit::test(multi_thread)]
async fn a_service_with_the_page_is_not_restarted_without_its_passed_secret() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    let config = ServiceNetwork::config(&["home"], "")
        .replace("credential:cloudflare-token", "file:/root/token");
    machine.write("etc/dynflare/dynflare.toml", &config);
    machine.write("root/token", ServiceNetwork::TOKEN);
    let Some(machine) = world.start(machine) else { return };
    machine.run_checked(&[PROGRAM, "service", "install"]);
    succeed(&machine, "echo correct-horse | dynflare page --password-file -");

    let (has_succeeded, shown) = shell(&machine, "rm /root/token; dynflare service install");
    assert!(!has_succeeded && shown.contains("the secret /root/token is missing"), "{shown}");
    machine.wait_for_property("dynflare.service", "ActiveState", "active");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_configuration_of_the_user_works_with_its_own_state_directory_and_after_a_purge() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    machine.write(
        "etc/dynflare/dynflare.toml",
        &ServiceNetwork::config(&["home"], "state_dir = \"/srv/state\""),
    );
    machine.write("etc/dynflare/cloudflare-token", ServiceNetwork::TOKEN);
    let Some(machine) = world.start(machine) else { return };

    let shown = succeed(&machine, &format!("{PROGRAM} service install"));
    assert!(
        shown.contains("cannot save its state file in /srv/state")
            && !shown.contains("does not answer"),
        "{shown}"
    );

    succeed(&machine, "sed -i /state_dir/d /etc/dynflare/dynflare.toml; dynflare service install");
    succeed(
        &machine,
        "echo correct-horse | dynflare page --password-file -; dynflare service uninstall --purge",
    );
    succeed(&machine, &format!("{PROGRAM} service install"));
    world.follow_new_address(&machine, &["home.example.org"]);

    let shown = succeed(&machine, "dynflare service uninstall --purge");
    assert!(
        shown.contains("deleted /var/lib/dynflare")
            && shown.contains("/etc/dynflare/page-password"),
        "{shown}"
    );
}

#[dynflare_testkit::test(multi_thread)]
async fn the_generated_steps_keep_a_token_private_and_uninstall_stops_their_units() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    machine.write(
        "root/home.toml",
        &ServiceNetwork::config(&["home"], "")
            .replace("credential:cloudflare-token", ServiceNetwork::TOKEN),
    );
    let Some(machine) = world.start(machine) else { return };

    let generate =
        format!("{INSTALLED} generate systemd --config /root/home.toml --output /root/units");
    succeed(&machine, &format!("cp {PROGRAM} {INSTALLED}; {generate} | grep '^  ' | sh -e"));
    machine.wait_until("the record is written", |_| world.contents("home") == ["203.0.113.5"]);
    let access = machine.run_checked(&["stat", "-c", "%U:%G %a", "/etc/dynflare/dynflare.toml"]);
    assert_eq!(access, "root:dynflare 640");

    succeed(
        &machine,
        "systemctl stop dynflare; systemctl enable --now dynflare.socket; systemctl start dynflare",
    );
    let shown = succeed(&machine, "dynflare service uninstall --purge");
    for unit in ["dynflare.service", "dynflare.socket"] {
        let states = ["ActiveState", "UnitFileState"].map(|name| machine.property(unit, name));
        assert_eq!(states, ["inactive", "disabled"], "{unit}: {shown}");
        assert!(shown.contains(&format!("/etc/systemd/system/{unit}")), "{shown}");
    }
    assert!(
        shown.contains(&format!("{INSTALLED}, which `service install` did not create")),
        "{shown}"
    );
}

#[dynflare_testkit::test(multi_thread)]
async fn two_first_installations_at_once_can_be_purged() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    machine.write(
        "root/home.toml",
        &ServiceNetwork::config(&["home"], "").replace("credential:", "file:"),
    );
    machine.write("root/cloudflare-token", ServiceNetwork::TOKEN);
    let Some(machine) = world.start(machine) else { return };

    let install = format!("{PROGRAM} service install --config /root/home.toml");
    succeed(&machine, &format!("{install} & {install}; wait; dynflare service uninstall --purge"));
    assert_eq!(succeed(&machine, "find /etc -name '*dynflare*'"), "");
}

#[dynflare_testkit::test(multi_thread)]
async fn the_installation_names_a_proxy_that_the_service_will_lack() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    let config = ServiceNetwork::config(&["home"], "")
        .replace("credential:cloudflare-token", ServiceNetwork::TOKEN);
    machine.write("etc/dynflare/dynflare.toml", &config);
    let Some(machine) = world.start(machine) else { return };

    let line = format!("HTTPS_PROXY=http://ada:hunter2@192.0.2.1:3128 {PROGRAM} service install");
    let (_, shown) = shell(&machine, &line);
    assert!(shown.contains("does not get $HTTPS_PROXY from your shell"), "{shown}");
    assert!(shown.contains("set `proxy`") && !shown.contains("hunter2"), "{shown}");
}
