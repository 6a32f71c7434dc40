//! The everyday tasks with the installed service: as commands of root, and in the browser.

use crate::machine::servers::World;
use dynflare_testkit::cloudflare::{FakePermissions, FakeZone};
use dynflare_testkit::machine::{MachineBuilder, PROGRAM, SystemdMachine};

/// Tokens for one zone each: the first one, its replacement, and those for two further zones.
const TOKENS: [(&str, &str); 4] = [
    ("cfut_forTheZoneExampleOrg0123456789abcdefghijklmnopq", "example.org"),
    ("cfut_alsoForTheZoneExampleOrg0123456789abcdefghijklm", "example.org"),
    ("cfut_forTheZoneExampleNet0123456789abcdefghijklmnopq", "example.net"),
    ("cfut_forTheZoneExampleCom0123456789abcdefghijklmnopq", "example.com"),
];

/// Runs a line in a shell. Returns whether it has succeeded, and its output.
fn shell(machine: &SystemdMachine, line: &str) -> (bool, String) {
    let output = machine.run(&["sh", "-c", &format!("PATH=$PATH:/usr/local/bin; {{ {line}; }} 2>&1")]);
    (output.status.success(), String::from_utf8_lossy(&output.stdout).into_owned())
}

#[track_caller]
fn succeed(machine: &SystemdMachine, line: &str) -> String {
    let (has_succeeded, shown) = shell(machine, line);
    assert!(has_succeeded, "{line}: {shown}\n{}", machine.journal());
    shown
}

/// Sends a form as a browser would, and returns the page.
fn submit(machine: &SystemdMachine, path: &str, fields: &str) -> String {
    let curl = "curl -sSL --retry 20 --retry-delay 1 --retry-connrefused -b /root/cookies -c /root/cookies";
    let page = succeed(machine, &format!("{curl} http://127.0.0.1:9153/"));
    let token = page.split("name=\"form_token\" value=\"").nth(1).and_then(|rest| rest.split('"').next());
    succeed(
        machine,
        &format!("{curl} -d 'form_token={}&{fields}' http://127.0.0.1:9153/{path}", token.expect(&page)),
    )
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_task_is_one_command_and_the_service_follows_it() {
    let Some(world) = World::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    for (token, zone) in TOKENS {
        world.cloudflare.add_token(token, FakePermissions::on([zone]));
    }
    for zone in ["example.net", "example.com"] {
        world.cloudflare.add_zone(FakeZone::new(zone));
    }
    machine.write("root/home.toml", &World::config(&["home"], "").replace("\"credential:", "\"file:"));
    machine.write("root/cloudflare-token", TOKENS[0].0);
    let Some(machine) = world.start(machine) else { return };
    let with = |token: usize, line: &str| format!("CLOUDFLARE_API_TOKEN={} dynflare {line}", TOKENS[token].0);
    let read = |name: &str| machine.run_checked(&["cat", &format!("/etc/dynflare/{name}")]);
    succeed(&machine, &format!("{PROGRAM} --config /root/home.toml service install"));

    let shown = succeed(&machine, "dynflare cloudflare:example.org:A:nas");
    assert!(shown.contains("updates nas.example.org only once") && shown.contains("dynflare add"), "{shown}");
    succeed(&machine, "dynflare add nas.example.org");
    let before = read("dynflare.toml");
    for line in [
        "dynflare service install nas2.exmaple.org",
        "CLOUDFLARE_API_TOKEN=mistyped dynflare service install",
    ] {
        let (has_succeeded, shown) = shell(&machine, line);
        assert!(!has_succeeded && read("dynflare.toml") == before, "{line}: {shown}");
    }
    // A token for another domain becomes a further account, and one for the same domain replaces the saved one.
    succeed(&machine, &with(2, "service install vpn.example.net"));
    assert_eq!(read("cloudflare-token"), TOKENS[0].0);
    succeed(&machine, &with(1, "service install"));
    assert_eq!([read("cloudflare-token"), read("cloudflare-token.backup")], [TOKENS[1].0, TOKENS[0].0]);
    succeed(&machine, &with(0, "login cloudflare"));
    assert_eq!(
        machine.run_checked(&["cat", "/run/credentials/dynflare.service/cloudflare-token"]),
        TOKENS[0].0
    );

    // An account that has lost its last name gets its secret back with the next one.
    succeed(&machine, "dynflare remove vpn.example.net --delete-records");
    succeed(
        &machine,
        "test ! -e /run/credentials/dynflare.service/cloudflare-2-token || systemctl restart dynflare",
    );
    succeed(&machine, "dynflare add vpn.example.net");
    assert!(succeed(&machine, "dynflare status").contains("vpn.example.net"));

    // The service cannot write its configuration, so root saves what the browser has changed.
    succeed(&machine, "echo correct-horse | dynflare page --password-file -");
    assert!(submit(&machine, "login", "password=correct-horse").contains("Add a name"));
    let fields =
        format!("names=git.example.com&provider=cloudflare&has_credentials=true&token={}", TOKENS[3].0);
    let page = submit(&machine, "add", &fields);
    assert!(page.contains("Added git.example.com"), "{page}\n{}", machine.journal());
    let modes = succeed(&machine, "cd /etc/dynflare; stat -c '%U %a' dynflare.toml cloudflare-3-token");
    assert_eq!(modes, "root 644\nroot 600\n");
    let wait_for_secret = |name: &str| {
        let line = format!("test -e /run/credentials/dynflare.service/{name} && dynflare status --alive");
        machine.wait_until("the service has the new secret", |machine| shell(machine, &line).0);
    };
    wait_for_secret("cloudflare-3-token");
    let page = submit(&machine, "name", "name=nas.example.org&task=pause");
    assert!(page.contains("Paused nas.example.org"), "the session survives the restart: {page}");
    // Until its restart, the service would use the old secret for the same file name.
    submit(&machine, "credentials", &format!("account=cloudflare&0.token={}", TOKENS[1].0));
    assert_eq!([read("cloudflare-token"), read("cloudflare-token-3")], [TOKENS[0].0, TOKENS[1].0]);
    wait_for_secret("cloudflare-token-3");

    // Root does not trust the service.
    let before = read("dynflare.toml");
    let request = r#"[{"AddRecord":"cloudflare:a.example.org?source=command:id"}]"#;
    succeed(&machine, &format!("cd /var/lib/dynflare; echo '{request}' > new; mv new edit.json"));
    machine.wait_until("root rejects it", |machine| {
        shell(machine, "test -e /var/lib/dynflare/edit-rejected.json").0
    });
    assert_eq!(read("dynflare.toml"), before);

    world.lab.set_wan("203.0.113.9".parse().expect("an address"));
    succeed(&machine, "dynflare kick");
    machine.wait_until("the service updates the names of all accounts", |_| {
        let names = [("example.org", "home"), ("example.net", "vpn"), ("example.com", "git")];
        names.iter().all(|(zone, name)| {
            world.cloudflare.contents(zone, &format!("{name}.{zone}"), "A") == ["203.0.113.9"]
        })
    });
    assert_eq!(world.contents("nas"), ["203.0.113.5"], "it is paused");

    // Without names, the service waits for new ones.
    succeed(
        &machine,
        "dynflare remove --delete-records home.example.org nas.example.org vpn.example.net git.example.com",
    );
    succeed(
        &machine,
        "systemctl restart dynflare && dynflare service uninstall --purge && test ! -e /etc/dynflare",
    );
    assert!(world.cloudflare.records("example.org").is_empty());
}
