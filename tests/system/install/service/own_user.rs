//! The init script `etc/openrc/dynflare`, and `dynflare run --user`: when the daemon gives up root.

use super::{FakeSystem, TOKEN};
use dynflare_testkit::requirements::installed;

/// Starts the service as the init system does, and waits until it runs. Afterwards, the commands in
/// `$1` run.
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
const PLAIN: &str = "version = 1\n\
                     records = [\"home.example.org\"]\n\
                     providers.cloudflare.token = \"file:cloudflare-token\"\n";

/// An installation whose secret and state only root can read.
fn installation() -> Option<FakeSystem> {
    let system = FakeSystem::new("openrc").filter(|_| installed(&["useradd"]))?;
    system.write("etc/group", "root:x:0:\n");
    system.write(
        "etc/init.d/dynflare",
        &include_str!("../../../../etc/openrc/dynflare").replace("/usr/bin", "/opt"),
    );
    system.write(CONFIG, PLAIN);
    system.write("etc/dynflare/cloudflare-token", TOKEN);
    let earlier = "umask 077; echo private | tee /root/token /etc/dynflare/other; mkdir \
                   /var/lib/dynflare; chmod go= /root /etc/dynflare/cloudflare-token; : > \
                   /var/lib/dynflare/history.jsonl";
    assert_eq!(system.run(&[], &["sh", "-ec", earlier]).code, 0);
    Some(system)
}

fn start(system: &FakeSystem, commands: &str) -> String {
    let ran = system.run(&[], &["sh", "-c", START, "sh", commands]);
    assert_eq!(ran.code, 0, "{}{}", ran.stdout, ran.stderr);
    ran.stdout
}

#[test]
fn an_existing_installation_continues_as_its_own_user_which_can_only_change_the_state() {
    let Some(system) = installation() else { return };
    let commands = "sed -i 's/home.example.org/renamed.example.org/' /etc/dynflare/dynflare.toml; \
                    wait_for reloaded; stat -Lc '%n %U:%G %a' /etc/dynflare/* /var/lib/dynflare \
                    /var/lib/dynflare/history.jsonl";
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
}

#[test]
fn the_script_can_reload_the_daemon() {
    let Some(system) = installation() else { return };
    system
        .write("run/supervise-daemon", "[ \"$1 $2\" = 'dynflare --signal' ] && kill -s $3 $daemon");
    let commands = "ebegin() { :; }; eend() { return $1; }; chmod +x /run/supervise-daemon; \
                    export daemon; PATH=/run:$PATH; RC_SVCNAME=dynflare; \
                    $extra_started_commands; wait_for reloaded";

    assert!(start(&system, commands).contains("reloaded"));
}

#[test]
fn with_the_page_the_service_saves_changes_itself_and_root_no_longer_loads_its_configuration() {
    let Some(system) = installation() else { return };
    system.write(CONFIG, &format!("{PLAIN}page_password = \"0123456789\"\n"));
    let output = start(&system, "stat -c '%n %U' /etc/dynflare /etc/dynflare/*");
    assert!(output.starts_with("runs as dynflare"), "{output}");
    for line in [
        "dynflare root",
        "dynflare.toml dynflare",
        "cloudflare-token dynflare",
        "managed dynflare",
        "other root",
    ] {
        assert!(output.contains(&format!("/{line}\n")), "{line}: {output}");
    }

    // The service chooses neither to stay root, nor what root shares or starts.
    system.write("opt/secret.sh", "id -un >> /var/lib/dynflare/users; echo topic");
    let settings = "notify.phone = { type = \"ntfy\", topic = \"cmd:sh /opt/secret.sh\" }\n\
                    sources.own.spec = \"file:/etc/dynflare/other\"";
    system.write(CONFIG, &format!("{PLAIN}{settings}\n"));
    assert!(start(&system, "").starts_with("runs as dynflare"));
    assert_eq!(
        (system.read("var/lib/dynflare/users"), system.mode("etc/dynflare/other")),
        ("dynflare\n".to_owned(), 0o600)
    );
}

#[test]
fn a_service_that_keeps_root_has_no_page() {
    let Some(system) = installation() else { return };
    let config = format!("{PLAIN}uplink.second.mark = 2\n");
    system.write(CONFIG, &format!("{config}page_password = \"0123456789\"\n"));
    let output = start(&system, "");
    assert!(output.starts_with("runs as root") && output.contains("the web UI is off"), "{output}");
    assert!(!output.contains("9153"), "{output}");

    system.write(CONFIG, &config);
    system.write("root/password", "0123456789");
    let ran = system.run(&[], &["/opt/dynflare", "page", "--password-file", "/root/password"]);
    assert!(
        ran.stderr.contains("the service would run as root: only root can use the `mark`"),
        "{ran:?}"
    );
    assert_eq!(system.read(CONFIG), config);
}

#[test]
fn the_service_keeps_root_and_says_why_if_its_configuration_needs_it() {
    let Some(system) = installation() else { return };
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
    ] {
        system.write(CONFIG, &format!("{PLAIN}{setting}\n"));
        let output = start(&system, "");
        assert!(output.starts_with("runs as root"), "{setting}: {output}");
        assert!(
            output
                .contains(&format!("note: the daemon does not run as the user dynflare: {reason}")),
            "{output}"
        );
    }
    assert_eq!(system.mode("root/token"), 0o600);
}
