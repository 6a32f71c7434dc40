//! The everyday tasks with the installed service: as commands of root, and in the browser.

use crate::service::servers::ServiceNetwork;
use crate::service::shell::{shell, submit, succeed};
use dynflare_testkit::cloudflare::{FakePermissions, FakeZone};
use dynflare_testkit::machine::{MachineBuilder, PROGRAM};

/// Tokens for one zone each: the first one, its replacement, and those for two further zones.
const TOKENS: [(&str, &str); 4] = [
    ("cfut_forTheZoneExampleOrg0123456789abcdefghijklmnopq", "example.org"),
    ("cfut_alsoForTheZoneExampleOrg0123456789abcdefghijklm", "example.org"),
    ("cfut_forTheZoneExampleNet0123456789abcdefghijklmnopq", "example.net"),
    ("cfut_forTheZoneExampleCom0123456789abcdefghijklmnopq", "example.com"),
];

/// What the images of distrobuilder add to every service in a privileged LXC container.
pub(crate) const LXC_DROP_IN: &str = "[Service]\n\
                                      ProcSubset=all\n\
                                      ProtectProc=default\n\
                                      ProtectControlGroups=no\n\
                                      ProtectKernelTunables=no\n\
                                      NoNewPrivileges=no\n\
                                      LoadCredential=\n\
                                      PrivateNetwork=no\n\
                                      ProtectHome=no\n\
                                      ProtectSystem=no\n\
                                      PrivateDevices=no\n\
                                      PrivateTmp=no\n\
                                      ProtectKernelLogs=no\n\
                                      ProtectKernelModules=no\n\
                                      ReadWritePaths=\n";

#[dynflare_testkit::test(multi_thread)]
async fn each_task_is_one_command_and_the_service_follows_it() {
    do_all_tasks("");
}

#[dynflare_testkit::test(multi_thread)]
async fn the_same_works_in_a_container_of_lxc() {
    do_all_tasks(LXC_DROP_IN);
}

fn do_all_tasks(drop_in: &str) {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    for (token, zone) in TOKENS {
        world.cloudflare.add_token(token, FakePermissions::on([zone]));
    }
    for zone in ["example.net", "example.com"] {
        world.cloudflare.add_zone(FakeZone::new(zone));
    }
    let config = ServiceNetwork::config(&["home"], "max_changes_per_hour = 100");
    machine.write("root/home.toml", &config.replace("\"credential:", "\"file:"));
    machine.write("root/cloudflare-token", TOKENS[0].0);
    machine.write("etc/systemd/system/service.d/zzz-lxc-service.conf", drop_in);
    let Some(mut machine) = world.start(machine) else { return };
    let with = |token: usize, line: &str| {
        format!("CLOUDFLARE_API_TOKEN={} dynflare {line}", TOKENS[token].0)
    };
    let read = |name: &str| machine.run_checked(&["cat", &format!("/etc/dynflare/{name}")]);
    succeed(
        &machine,
        &format!("chmod 700 /root; {PROGRAM} --config /root/home.toml service install"),
    );

    let shown = succeed(&machine, "dynflare cloudflare:example.org:A:nas");
    assert!(
        shown.contains("updates nas.example.org only once") && shown.contains("dynflare add"),
        "{shown}"
    );
    succeed(&machine, "dynflare add nas.example.org");
    let before = read("dynflare.toml");
    for line in [
        "dynflare service install nas2.exmaple.org",
        "CLOUDFLARE_API_TOKEN=mistyped dynflare service install",
    ] {
        let (has_succeeded, shown) = shell(&machine, line);
        assert!(!has_succeeded && read("dynflare.toml") == before, "{line}: {shown}");
    }

    // A token for the same domain replaces the saved one.
    succeed(&machine, &with(1, "service install"));
    assert_eq!(
        [read("cloudflare-token"), read("cloudflare-token.backup")],
        [TOKENS[1].0, TOKENS[0].0]
    );

    // New secrets need no restart, and change no unit.
    let service = || {
        (
            machine.property("dynflare.service", "MainPID"),
            succeed(&machine, "systemctl cat dynflare"),
        )
    };
    let before = service();
    let names = ["home.example.org", "nas.example.org", "vpn.example.net", "git.example.com"];
    succeed(&machine, &with(2, "add vpn.example.net"));
    succeed(&machine, &with(0, "login cloudflare"));
    world.follow_new_address(&machine, &names[..3]);
    succeed(
        &machine,
        "dynflare remove vpn.example.net --delete-records && dynflare add vpn.example.net",
    );
    world.follow_new_address(&machine, &names[..3]);
    let modes =
        |names: &str| succeed(&machine, &format!("cd /etc/dynflare; stat -c '%U:%G %a' {names}"));
    assert_eq!(
        modes(". dynflare.toml cloudflare-2-token"),
        "root:root 755\nroot:root 644\nroot:dynflare 640\n"
    );

    // The service saves what the browser changes.
    succeed(&machine, "echo correct-horse | dynflare page --password-file -");
    assert!(submit(&machine, "login", "password=correct-horse").contains("Add a hostname"));
    let fields = format!(
        "names=git.example.com&provider=cloudflare&has_credentials=true&token={}",
        TOKENS[3].0
    );
    let page = submit(&machine, "add", &fields);
    assert!(page.contains("Added git.example.com"), "{page}\n{}", machine.journal());
    assert_eq!(read("managed/cloudflare-3-token"), TOKENS[3].0);
    assert_eq!(
        modes(". service-files dynflare.toml"),
        "root:root 755\nroot:root 644\ndynflare:dynflare 644\n"
    );
    let page =
        submit(&machine, "credentials", &format!("account=cloudflare&0.token={}", TOKENS[1].0));
    assert_eq!(
        [read("cloudflare-token"), read("managed/cloudflare-token.backup")],
        [TOKENS[1].0, TOKENS[0].0],
        "{page}"
    );
    submit(&machine, "name", "name=git.example.com&task=keep");
    let page = submit(&machine, "add", "names=git.example.com");
    assert!(
        page.contains("Added git.example.com"),
        "the account without names is used again: {page}"
    );
    world.follow_new_address(&machine, &names);

    // The commands continue to work, also with files that only root can read, and after root has
    // replaced the file.
    succeed(
        &machine,
        "cd /etc/dynflare; cp dynflare.toml /root/copy; rm dynflare.toml; cp /root/copy \
         dynflare.toml",
    );
    succeed(&machine, "dynflare --config /etc/dynflare/dynflare.toml set nas.example.org ttl=120");
    succeed(&machine, "dynflare login cloudflare --token-file /root/cloudflare-token");
    assert_eq!(read("cloudflare-token"), TOKENS[0].0);
    succeed(
        &machine,
        "dynflare check -v && dynflare records && dynflare update && dynflare history && dynflare \
         config",
    );
    assert_eq!(service(), before);
    succeed(&machine, &with(1, "service install"));
    assert_eq!(read("cloudflare-token"), TOKENS[1].0);

    machine.reboot();
    world.follow_new_address(&machine, &names);

    // Without names, the service waits for new ones.
    succeed(&machine, &format!("dynflare remove --delete-records {}", names.join(" ")));

    // The repair that follows each start can run at any moment of the deletion.
    succeed(
        &machine,
        "systemctl restart dynflare && cp /usr/local/bin/dynflare /opt/copy && { while \
         /opt/copy service repair; do :; done 2>/dev/null & } && dynflare service uninstall \
         --purge && rm /opt/copy && wait && test ! -e /etc/dynflare",
    );
    assert_eq!(world.cloudflare.records("example.org"), []);
}

#[dynflare_testkit::test(multi_thread)]
async fn the_status_shows_what_keeps_the_service_from_a_part_of_its_work() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    machine.write(
        "etc/dynflare/dynflare.toml",
        &ServiceNetwork::config(&["home"], "max_changes_per_hour = 100"),
    );
    machine.write("etc/dynflare/cloudflare-token", ServiceNetwork::TOKEN);
    machine.write("etc/systemd/system/other.socket", "[Socket]\nListenStream=0.0.0.0:9153\n");
    machine.write("etc/systemd/system/other.service", "[Service]\nExecStart=true\n");
    let Some(machine) = world.start(machine) else { return };
    let wait_for_status = |text: &str, is_shown: bool| {
        machine.wait_until(&format!("{text}: {is_shown}"), |machine| {
            let shown = succeed(machine, "dynflare kick; dynflare status");
            shown.contains("last checked") && shown.contains(text) == is_shown
        });
    };

    // The service can read a token that root has copied from another user.
    succeed(
        &machine,
        "chown 1234:1234 /etc/dynflare/cloudflare-token; chmod 600 /etc/dynflare/cloudflare-token",
    );
    succeed(&machine, &format!("{PROGRAM} service install"));
    world.follow_new_address(&machine, &["home.example.org"]);

    let set_password = "echo correct-horse | dynflare page --password-file -";
    succeed(&machine, &format!("systemctl start other.socket; {set_password}"));
    let taken = "the web UI cannot listen on 0.0.0.0:9153";
    wait_for_status(taken, true);
    assert!(shell(&machine, "dynflare doctor").1.contains(taken));
    succeed(&machine, "systemctl stop other.socket");
    wait_for_status(taken, false);

    succeed(&machine, "mv /etc/dynflare /root/old; cp -a /root/old /etc/dynflare");
    let read_only = "saving changes in the web UI needs access";
    let shown = succeed(&machine, set_password);
    let restart = "restart the service with `dynflare service install`";
    assert!(shown.contains(read_only) && shown.contains(restart), "{shown}");
    wait_for_status(read_only, true);
    succeed(&machine, "dynflare service install");
    wait_for_status(read_only, false);

    succeed(&machine, "rm -r /etc/dynflare/managed; dynflare status");
    assert_eq!(succeed(&machine, "stat -c %U /etc/dynflare/managed").trim(), "dynflare");

    succeed(&machine, "rm -r /var/lib/dynflare");
    world.follow_new_address(&machine, &["home.example.org"]);
    machine.wait_until("the daemon is found", |machine| shell(machine, "dynflare kick").0);
    wait_for_status("the state file cannot be saved", true);
}
