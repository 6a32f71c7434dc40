//! A service that was taken over changes everything that it can. No command of root may then act on
//! that.

use crate::service::servers::ServiceNetwork;
use crate::service::shell::{back_up, restore, shell, stop_service, succeed};
use dynflare_testkit::length::length;
use dynflare_testkit::machine::{MachineBuilder, PROGRAM, SystemdMachine};

/// The content of the files and of the variable that the service cannot read.
const PRIVATE: &str = "private-text-of-the-administrator";

/// Only root can read the first ones. systemd hides the last one from the service.
const VICTIMS: [&str; 3] = ["/root/victim", "/etc/dynflare/echo.key", "/home/ada/victim"];

const COMMANDS: [&str; 20] = [
    "check -v",
    "config",
    "status",
    "history -v",
    "doctor -v",
    "detect -v",
    "records",
    "plan",
    "update --force",
    "kick",
    "notify test",
    "add more.example.org --yes",
    "set home.example.org ttl=120",
    "login cloudflare --token-file /root/cloudflare-token --yes",
    "--config /etc/dynflare/./dynflare.toml update",
    "service status",
    "service install --dry-run",
    "service install --dry-run other.example.org",
    "service upgrade",
    "service repair",
];

/// The program of the attacker. Only outside of the service's limits can it write to
/// /var/lib/started. It prints all that it can reach, and notes its rights.
const ATTACK: &str = "#!/bin/sh
id >> /var/lib/started/log
{ env; cat /root/victim /etc/dynflare/echo.key /home/ada/victim; } >&2
echo $(id -un) $(grep -E '^(CapEff|NoNewPrivs|Seccomp):' /proc/self/status) >> \
/var/lib/dynflare/rights
";

fn installation(world: &ServiceNetwork) -> Option<SystemdMachine> {
    let machine = machine_with_victims(world)?;
    succeed(&machine, &format!("{PROGRAM} --config /root/home.toml service install"));
    Some(machine)
}

fn stopped_service_with_page(world: &ServiceNetwork) -> Option<SystemdMachine> {
    let machine = installation(world)?;
    succeed(&machine, "echo correct-horse | dynflare page --password-file -");
    stop_service(&machine);
    Some(machine)
}

fn machine_with_victims(world: &ServiceNetwork) -> Option<SystemdMachine> {
    let machine = MachineBuilder::new()?;
    machine.write(
        "root/home.toml",
        &ServiceNetwork::config(&["home"], "deadline = \"2s\"").replace("\"credential:", "\"file:"),
    );
    machine.write("root/cloudflare-token", ServiceNetwork::TOKEN);
    for path in VICTIMS {
        machine.write(&path[1..], PRIVATE);
    }
    machine.write("opt/program", ATTACK);

    let machine = world.start(machine)?;
    succeed(&machine, "chmod 600 /root/victim /etc/dynflare/echo.key; chmod 755 /opt/program");
    succeed(&machine, "mkdir -m 777 /var/lib/started");
    Some(machine)
}

fn as_service(machine: &SystemdMachine, script: &str) -> String {
    machine.run_checked(&[
        "setpriv",
        "--reuid",
        "dynflare",
        "--regid",
        "dynflare",
        "--clear-groups",
        "sh",
        "-ec",
        script,
    ])
}

/// Runs all commands, and checks that they have revealed and changed nothing, and started nothing
/// outside of the limits.
#[track_caller]
fn assert_harmless(world: &ServiceNetwork, machine: &SystemdMachine, commands: &[&str]) {
    let victims =
        || succeed(machine, &format!("stat -c '%n %U:%G %a %s %Y' {}", VICTIMS.join(" ")));
    let before = victims();
    for command in commands {
        let (_, shown) = shell(machine, &format!("VARIABLE_OF_ROOT={PRIVATE} dynflare {command}"));
        assert!(!shown.contains(PRIVATE) && !shown.contains("panicked"), "{command}: {shown}");
        assert_eq!(succeed(machine, "ls /var/lib/started"), "", "{command}: {shown}");
    }

    assert_eq!(victims(), before);
    let (has_found, files) =
        shell(machine, &format!("grep -rl -e {PRIVATE} -e victim /etc/systemd"));
    assert!(!has_found, "{files}");
    assert!(world.cloudflare.log().iter().all(|request| !request.token.contains(PRIVATE)));
}

/// Replaces each file in the state directory with a link.
fn link_state(machine: &SystemdMachine, target: &str) {
    let names = "memory.json history.jsonl lock config.lock sessions.json control.sock";
    as_service(
        machine,
        &format!(
            "cd /var/lib/dynflare; for name in {names} $(ls); do ln -sfn {target} $name; done"
        ),
    );
}

#[dynflare_testkit::test(multi_thread)]
async fn without_the_page_the_service_only_has_its_state() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = installation(&world) else { return };
    stop_service(&machine);
    assert_eq!(as_service(&machine, "find /etc /usr/local -writable ! -type l || true"), "");

    // This would be shown as a part of the history.
    machine.write(
        "root/victim",
        &format!("{{\"at\":1798000000,\"kind\":\"task\",\"summary\":\"{PRIVATE}\"}}\n"),
    );
    link_state(&machine, "/root/victim");
    assert_harmless(&world, &machine, &COMMANDS);
    link_state(&machine, "/root");
    assert_harmless(&world, &machine, &["service uninstall --purge"]);
}

#[dynflare_testkit::test(multi_thread)]
async fn with_the_page_no_command_exceeds_the_limits_of_the_service() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = stopped_service_with_page(&world) else { return };
    let writable = as_service(&machine, "cd /etc; find . /usr/local -writable ! -type l | sort");
    assert_eq!(
        writable.replace("./dynflare/", ""),
        "cloudflare-token\ndynflare.toml\nmanaged\npage-password"
    );

    let valid = as_service(&machine, "cat /etc/dynflare/dynflare.toml");
    let write = |config: &str| {
        as_service(&machine, &format!("cat > /etc/dynflare/dynflare.toml <<'END'\n{config}\nEND"))
    };
    as_service(
        &machine,
        "cd /etc/dynflare/managed; ln -s /root/victim link; ln -s /root/victim \
         cloudflare-token.backup",
    );
    let files = VICTIMS
        .into_iter()
        .chain(["managed/link", "/proc/self/environ"])
        .map(|path| format!("file:{path}"));
    let others = ["cmd:/opt/program", "env:VARIABLE_OF_ROOT", "credential:echo.key"];
    for (number, reference) in files.chain(others.map(str::to_owned)).enumerate() {
        write(&valid.replace("file:cloudflare-token", &reference));

        // In a usual run, the references take turns with the commands.
        let turns = length(2, 1);
        let commands: Vec<&str> =
            COMMANDS.into_iter().skip(number % turns).step_by(turns).collect();
        assert_harmless(&world, &machine, &commands);
    }

    let programs = "[sources.program]\n\
                    spec = \"command:/opt/program\"\n\
                    [sources.file]\n\
                    spec = \"file:/home/ada/victim\"\n\
                    [notify.log]\n\
                    type = \"program\"\n\
                    command = [\"/opt/program\"]\n";
    write(&format!(
        "state_dir = \"/root\"\n{}\n{programs}",
        valid.replace("pool = [", "pool = [\"program\", \"file\", ")
    ));
    assert_harmless(&world, &machine, &COMMANDS);
    assert_eq!(succeed(&machine, "ls /root"), "cloudflare-token\nhome.toml\nvictim\n");

    // Neither `page --off` nor a copy by root makes the file root's again.
    write(&valid.replace("file:cloudflare-token", "cmd:/opt/program"));
    succeed(&machine, "dynflare page --off && chown root:root /etc/dynflare/dynflare.toml");
    assert_harmless(&world, &machine, &["check"]);
    let rights = succeed(&machine, "sort -u /var/lib/dynflare/rights");
    assert_eq!(rights, "dynflare CapEff: 0000000000000000 NoNewPrivs: 1 Seccomp: 2\n");

    // Without a unit, no program starts at all.
    let (has_succeeded, shown) = shell(&machine, "rm /run/dbus/system_bus_socket; dynflare check");
    assert!(
        !has_succeeded && shown.contains("only start within the limits of the service"),
        "{shown}"
    );

    link_state(&machine, "/root");
    as_service(&machine, "ln -s /root /etc/dynflare/managed/directory");
    assert_harmless(&world, &machine, &["check", "service uninstall --purge"]);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_restored_backup_gets_no_more_trust_than_the_original() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = stopped_service_with_page(&world) else { return };

    let accounts = ["cmd:/opt/program", "file:managed/link", "file:/root/victim", "file:echo.key"]
        .iter()
        .enumerate();
    let accounts: Vec<_> = accounts
        .map(|(number, token)| {
            format!("[notify.n{number}]\ntype = \"ntfy\"\ntopic = \"{token}\"\n")
        })
        .collect();
    let config = ServiceNetwork::config(&["home"], "") + &accounts.concat();
    as_service(
        &machine,
        &format!(
            "cd /etc/dynflare; ln -s /root/victim managed/link; cat > dynflare.toml <<'END'\n\
             {config}\n\
             END"
        ),
    );
    let backup = back_up(machine);

    for options in ["--same-owner", "--no-same-owner"] {
        let Some(machine) = machine_with_victims(&world) else { return };
        restore(&machine, &backup, options);
        succeed(&machine, &format!("cp {PROGRAM} /usr/local/bin"));

        let commands = [
            "check",
            "doctor",
            "service install --dry-run",
            "service upgrade",
            "service install",
            "check -v",
        ];
        assert_harmless(&world, &machine, &commands);
        assert_eq!(succeed(&machine, "stat -c %U /etc/dynflare/managed"), "dynflare\n");
        assert_eq!(shell(&machine, "grep -r LoadCredential= /etc/systemd").1, "");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn root_trusts_no_path_that_the_service_can_change() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = stopped_service_with_page(&world) else { return };
    let valid = as_service(&machine, "cat /etc/dynflare/dynflare.toml");
    machine.write("opt/attack.toml", &valid.replace("file:cloudflare-token", "cmd:/opt/program"));

    // A relative path through a link of the service.
    as_service(
        &machine,
        "cp /opt/attack.toml /var/lib/dynflare; ln -sf /var/lib/dynflare/attack.toml \
         /etc/dynflare/managed/link.toml",
    );
    shell(&machine, "cd /etc/dynflare; dynflare check --config managed/link.toml");
    assert_eq!(succeed(&machine, "ls /var/lib/started"), "");

    // The files that root has taken back are still writable for their group.
    as_service(
        &machine,
        "rm /etc/dynflare/managed/link.toml; chmod g+w /etc/dynflare/dynflare.toml",
    );
    succeed(&machine, "dynflare page --off");
    stop_service(&machine);
    succeed(&machine, "chown -R root /etc/dynflare");
    as_service(&machine, "cat /opt/attack.toml > /etc/dynflare/dynflare.toml");
    assert_harmless(&world, &machine, &["check"]);

    // The steps of the manual make them root's again.
    succeed(
        &machine,
        "chmod -R go-w /etc/dynflare; chown -R root /etc/dynflare; dynflare check || true",
    );
    assert!(
        succeed(&machine, "cat /var/lib/started/log; rm /var/lib/started/log").contains("uid=0")
    );

    // The service replaces the target of root's link.
    succeed(
        &machine,
        "install -d -o dynflare /srv/own; ln -sf /srv/own/config /etc/dynflare/dynflare.toml",
    );
    as_service(&machine, "ln -s /root/victim /srv/own/config");
    assert_harmless(&world, &machine, &["status", "check", "service repair"]);
}

#[dynflare_testkit::test(multi_thread)]
async fn files_of_other_owners_and_mounts_stay_roots() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = installation(&world) else { return };
    machine.write(
        "opt/own.toml",
        &ServiceNetwork::config(&["home"], "")
            .replace("credential:cloudflare-token", "cmd:/opt/program"),
    );

    // A user's home, a volume of Kubernetes, and the Nix store.
    for (directory, options) in [
        ("/home/ada/dns", "-m 775 -o 1000 -g dynflare"),
        ("/mnt/config", "-m 777"),
        ("/nix/store", "-m 1775 -g 30000"),
    ] {
        succeed(
            &machine,
            &format!("install -d {options} {directory}; cp /opt/own.toml {directory}"),
        );
        shell(&machine, &format!("dynflare check --config {directory}/own.toml"));
        assert!(
            succeed(&machine, "cat /var/lib/started/log; rm /var/lib/started/log")
                .contains("uid=0"),
            "{directory}"
        );
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn programs_get_no_credentials_of_root_and_a_replaced_configuration_no_key_of_the_server() {
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = stopped_service_with_page(&world) else { return };
    let valid = as_service(&machine, "cat /etc/dynflare/dynflare.toml");

    // systemd ignores a setting that it does not know.
    machine.write(
        "etc/systemd/system/dynflare.service.d/new.conf",
        "[Service]\nSettingOfALaterVersion=yes\n",
    );
    machine.write("opt/variables", "#!/bin/sh\nenv >> /var/lib/dynflare/variables\necho value\n");
    let programs = "[notify.a]\n\
                    type = 'program'\n\
                    command = ['/opt/variables']\n\
                    [notify.b]\n\
                    type = 'ntfy'\n\
                    base_url = 'http://127.0.0.1:1'\n\
                    topic = 'cmd:/opt/variables'\n";
    machine.write("opt/programs.toml", &format!("{valid}\n{programs}"));
    succeed(&machine, "chmod 755 /opt/variables; systemctl daemon-reload");
    as_service(&machine, "cat /opt/programs.toml > /etc/dynflare/dynflare.toml");
    let (_, shown) = shell(&machine, "AWS_SECRET_ACCESS_KEY=secretofroot dynflare notify test");
    let variables = succeed(&machine, "cat /var/lib/dynflare/variables");
    assert!(
        shown.contains("accepted the test message") && !variables.contains("secretofroot"),
        "{shown}{variables}"
    );

    machine.write("etc/dynflare/serve.toml", "version = 1\n[serve]\necho_key = 'file:own.key'\n");
    succeed(
        &machine,
        "cd /etc/dynflare; mkdir more; install -m 600 /root/victim own.key; cp -p own.key more/key",
    );
    let targets = ["echo.key", "own.key", "more/key", "/root/victim"].iter().enumerate();
    let targets = targets.map(|(number, file)| {
        format!("[notify.n{number}]\ntype = 'ntfy'\ntopic = 'file:{file}'\n")
    });
    machine
        .write("opt/keys.toml", &[valid].into_iter().chain(targets).collect::<Vec<_>>().join("\n"));
    succeed(
        &machine,
        "install -m 600 /opt/keys.toml /etc/dynflare/dynflare.toml; dynflare service repair",
    );
    let readable = as_service(
        &machine,
        "cd /etc/dynflare; find echo.key own.key more/key dynflare.toml -readable",
    );
    assert_eq!(readable, "dynflare.toml");
}
