//! With the page, the commands of root have the variables, groups and programs of the service.

use crate::service::everyday::LXC_DROP_IN;
use crate::service::servers::ServiceNetwork;
use crate::service::shell::{shell, succeed};
use dynflare_testkit::machine::{MachineBuilder, PROGRAM};

const ADDITIONS: &str = "[Service]\nSupplementaryGroups=vault\nEnvironmentFile=/root/variables\n";

#[dynflare_testkit::test(multi_thread)]
async fn commands_can_use_what_the_service_can() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    let notification = "[notify.log]\n\
                        type = \"program\"\n\
                        command = [\"/usr/bin/touch\", \"/var/lib/dynflare/notified\"]\n";
    let config =
        ServiceNetwork::config(&["home"], "page_password = \"correct-horse\"") + notification;
    machine.write(
        "etc/dynflare/dynflare.toml",
        &config.replace("credential:cloudflare-token", "cmd:/usr/bin/cat /opt/token"),
    );
    machine.write("opt/token", ServiceNetwork::TOKEN);
    machine.write("root/variables", &format!("OWN_TOKEN={}\n", ServiceNetwork::TOKEN));
    machine.write("etc/systemd/system/dynflare.service.d/override.conf", ADDITIONS);
    let Some(machine) = world.start(machine) else { return };

    // The group does not exist yet.
    let (has_succeeded, shown) = shell(&machine, &format!("{PROGRAM} service install"));
    assert!(!has_succeeded && shown.contains("supplementary groups"), "{shown}");
    succeed(
        &machine,
        "systemd-sysusers --inline 'g vault'; chgrp vault /opt/token; chmod 640 /opt/token; \
         dynflare service install",
    );

    succeed(
        &machine,
        "dynflare check && dynflare plan && dynflare update && dynflare add nas.example.org",
    );
    for command in ["dynflare plan --debug", "DYNFLARE_DEBUG=1 dynflare plan"] {
        let entries = succeed(&machine, &format!("{command} 2>&1 > /dev/null"));
        assert!(entries.contains("RUN /usr/bin/cat: exit status: 0"), "{entries}");
        assert!(
            entries.contains("/dns_records") && !entries.contains(ServiceNetwork::TOKEN),
            "{entries}"
        );
    }
    succeed(
        &machine,
        "rm -f /var/lib/dynflare/notified; dynflare notify test && test -e \
         /var/lib/dynflare/notified",
    );
    assert_eq!(
        succeed(&machine, "dynflare set typo.example.org ttl=60 2> /dev/null; echo $?"),
        "2\n"
    );
    assert!(shell(&machine, "dynflare doctor -v").1.contains("the token is valid"));

    machine.write("etc/systemd/system/service.d/zzz-lxc-service.conf", LXC_DROP_IN);
    succeed(
        &machine,
        "sed -i 's#cmd:/usr/bin/cat /opt/token#env:OWN_TOKEN#' /etc/dynflare/dynflare.toml; \
         dynflare service install",
    );
    let dialogue = "(until grep -qs 'too?' /root/screen; do sleep 0.1; done; echo y; until grep -q \
                    removed /root/screen; do sleep 0.1; done) | script -qefc 'dynflare remove \
                    nas.example.org' /root/screen";
    machine.write("root/dialogue", dialogue);
    succeed(&machine, "timeout 60 sh /root/dialogue");
    assert_eq!(world.contents("nas"), [""; 0]);

    succeed(
        &machine,
        "cp /opt/token /root/token; chmod 600 /root/token; dynflare login --yes --token-file \
         /root/token",
    );
    succeed(&machine, "dynflare login --token-file - < /root/token");
    world.follow_new_address(&machine, &["home.example.org"]);
    assert!(!machine.journal().contains(ServiceNetwork::TOKEN));
    assert_eq!(succeed(&machine, "find /run -maxdepth 1 -name '*dynflare*'"), "");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_secret_of_root_outside_of_the_directory_also_works_in_lxc() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    machine.write(
        "etc/dynflare/dynflare.toml",
        &ServiceNetwork::config(&["home"], "").replace("credential:cloudflare-", "file:/opt/"),
    );
    machine.write("opt/token", ServiceNetwork::TOKEN);
    machine.write("etc/systemd/system/service.d/zzz-lxc-service.conf", LXC_DROP_IN);
    let Some(machine) = world.start(machine) else { return };

    succeed(&machine, &format!("chmod 600 /opt/token; {PROGRAM} service install"));
    succeed(
        &machine,
        "echo correct-horse | dynflare page --password-file - && dynflare service install && \
         dynflare plan",
    );
    world.follow_new_address(&machine, &["home.example.org"]);
}

#[dynflare_testkit::test(multi_thread)]
async fn init_offers_the_service_that_was_uninstalled_and_doctor_finds_another_client() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    machine.write("etc/dynflare/dynflare.toml", &ServiceNetwork::config(&["home"], ""));
    machine.write("etc/dynflare/cloudflare-token", ServiceNetwork::TOKEN);
    let Some(machine) = world.start(machine) else { return };
    succeed(&machine, &format!("{PROGRAM} service install && {PROGRAM} service uninstall"));

    let dialogue = format!(
        "(until grep -qs 'service now?' /root/screen; do sleep 0.1; done; echo; until systemctl \
         -q is-active dynflare; do sleep 0.1; done) | script -qefc '{PROGRAM} init \
         home.example.org' /root/screen"
    );
    machine.write("root/dialogue", &dialogue);
    succeed(&machine, "timeout 60 sh /root/dialogue || { cat /root/screen; false; }");
    world.follow_new_address(&machine, &["home.example.org"]);

    succeed(
        &machine,
        "ln -s /dev/null /etc/systemd/system/multi-user.target.wants/ddclient.service",
    );
    for (config, is_reported) in
        [("# home.example.org\nother.example.org", false), ("a.example.org,home.example.org", true)]
    {
        machine.write("etc/ddclient.conf", config);
        let (_, shown) = shell(&machine, "dynflare doctor");
        assert_eq!(shown.contains("systemctl disable --now ddclient"), is_reported, "{shown}");
    }
}
