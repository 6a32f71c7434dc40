//! The init script `etc/openrc/dynflare`, and `dynflare run --user`: when the daemon gives up root.

use super::{FakeSystem, TOKEN};
use crate::install::text;
use dynflare_testkit::requirements::installed;

/// Starts the service as the init system does, and waits until it runs. Afterwards, the commands in `$1` run.
const START: &str = r#"set -e
checkpath() { mkdir -p -m "$3" "$4"; }
. /etc/init.d/dynflare
start_pre
: > /run/output
eval "exec timeout 60 $command $command_args" > /run/output 2>&1 &
trap 'kill $! && wait; cat /run/output' EXIT
wait_for() { until grep -q "$1" /run/output; do kill -0 $!; sleep 0.05; done; }
wait_for 'started, managing'
daemon=$(tr -d ' ' < /proc/$!/task/$!/children)
echo "runs as $(stat -c %U /proc/$daemon), with $(grep CapEff /proc/$daemon/status | tr -d '\t')"
eval "$1"
"#;

const CONFIG: &str = "etc/dynflare/dynflare.toml";

/// An installation whose secret and state only root can read.
fn installation(name: &str) -> Option<FakeSystem> {
    let system = FakeSystem::new(name, "openrc").filter(|_| installed(&["useradd"]))?;
    system.write("etc/group", "root:x:0:\n");
    system.service(&[&format!("CLOUDFLARE_API_TOKEN={TOKEN}")], &["install", "home.example.org"]);
    let earlier = "umask 077; echo private | tee /root/token /etc/dynflare/other; chmod 700 /root /var/lib/dynflare; \
                   : > /var/lib/dynflare/history.jsonl";
    assert!(system.run(&[], &["sh", "-ec", earlier]).status.success());
    Some(system)
}

fn start(system: &FakeSystem, commands: &str) -> String {
    let ran = system.run(&[], &["sh", "-c", START, "sh", commands]);
    assert!(ran.status.success(), "{}{}", text(&ran.stdout), text(&ran.stderr));
    text(&ran.stdout)
}

#[test]
fn an_existing_installation_continues_as_its_own_user_which_can_only_change_the_state() {
    let Some(system) = installation("own-user") else { return };
    let commands = "sed -i 's/home.example.org/renamed.example.org/' /etc/dynflare/dynflare.toml; wait_for reloaded; \
                    stat -Lc '%n %U:%G %a' /etc/dynflare/* /var/lib/dynflare /var/lib/dynflare/history.jsonl";
    let output = start(&system, commands);
    for line in [
        "runs as dynflare, with CapEff:0000000000000000",
        "/etc/dynflare/cloudflare-token root:dynflare 640",
        "/etc/dynflare/dynflare.toml root:root 644",
        "/etc/dynflare/other root:root 600",
        "/var/lib/dynflare dynflare:dynflare 700",
        "/var/lib/dynflare/history.jsonl dynflare:dynflare 600",
    ] {
        assert!(output.lines().any(|found| found == line), "{line}: {output}");
    }

    // Only a start shares a new secret.
    system.write("run/log", "");
    system.write("root/password", "0123456789");
    let ran = system.run(&[], &["/opt/dynflare", "page", "--password-file", "/root/password"]);
    assert!(system.read("run/log").contains("rc-service dynflare restart"), "{ran:?}");
}

#[test]
fn the_service_keeps_root_and_says_why_if_its_configuration_needs_it() {
    let Some(system) = installation("own-user-root") else { return };
    let plain = "version = 1\nrecords = [\"home.example.org\"]\nproviders.cloudflare.token = \"file:cloudflare-token\"\n";
    for (setting, reason) in [
        (
            "notify.log = { type = \"program\", command = [\"/usr/bin/env\"] }",
            "the configuration names a program",
        ),
        (
            "notify.phone = { type = \"ntfy\", topic = \"cmd:echo topic\" }",
            "the configuration names a program",
        ),
        (
            "notify.phone = { type = \"ntfy\", topic = \"file:/root/token\" }",
            "/root/token: permission denied",
        ),
        (
            "discovery = { docker = \"unix:///run/docker.sock\", domains = [\"example.org\"] }",
            "`[discovery]` uses a socket",
        ),
        ("uplink.second.mark = 2", "only root can use the `mark`"),
        ("listen = \"0.0.0.0:80\"", "only root can listen on a port below 1024"),
        ("page_password = \"0123456789\"", "only root can save changes in the browser"),
    ] {
        system.write(CONFIG, &format!("{plain}{setting}\n"));
        let output = start(&system, "");
        assert!(output.starts_with("runs as root"), "{setting}: {output}");
        assert!(
            output.contains(&format!("note: the daemon does not run as the user dynflare: {reason}")),
            "{output}"
        );
    }
    assert_eq!(system.mode("root/token"), 0o600);
}
