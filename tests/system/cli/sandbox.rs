//! What a command can do, and whether `dynflare check -v` shows it. `sandbox/probe.cc` looks from
//! inside the process.

use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestCommand, TestOutput, wait_for};
use dynflare_testkit::requirements::{installed, privileged};
use dynflare_testkit::skipped::{MachineLimit, skip};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::symlink;
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

const RECORD: &str = "records = [\"cloudflare:example.org:A:home\"]";

/// How the probe reports a host.
const HOST_LINE: &str = "probe host ";

/// What only a process without the sandbox can do.
const FORBIDDEN: [&str; 6] =
    ["read-home", "list-home", "write-home", "create-home", "start", "gain-privileges"];

/// The compiled probe. `None` without a compiler.
fn probe() -> Option<&'static Path> {
    static LIBRARY: OnceLock<PathBuf> = OnceLock::new();
    let compile = || {
        let library = Path::new(env!("CARGO_TARGET_TMPDIR")).join("sandbox-probe.so");
        let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/system/cli/sandbox/probe.cc");
        TestOutput::of(Command::new("c++").args(["-shared", "-fPIC", source, "-o"]).arg(&library))
            .exits(0);
        library
    };
    installed(&["c++"]).then(|| LIBRARY.get_or_init(compile).as_path())
}

/// A user with a home directory, which contains the configuration and the state.
struct SandboxedUser<'a> {
    folder: &'a Folder,
    /// The command that starts the program.
    launcher: Vec<String>,
}

impl<'a> SandboxedUser<'a> {
    fn new(folder: &'a Folder, config: &str) -> Self {
        folder.file("dynflare.toml", config);
        folder.file("diary", "private");
        Self { folder, launcher: Vec::new() }
    }

    /// Starts the program in a namespace without a network, after these commands.
    fn isolated(self, commands: &str) -> Option<Self> {
        if !privileged() {
            return None;
        }
        let script = format!("set -e; ip link set lo up; {commands}; exec \"$@\"");
        let launcher =
            ["unshare", "--net", "--mount", "sh", "-c", &script, "sh"].map(str::to_owned).into();
        installed(&["unshare", "ip"]).then_some(Self { launcher, ..self })
    }

    /// The variable that loads the probe. It names a link, because it cannot contain a path with
    /// spaces.
    fn preload(&self, probe: &Path) -> (&'static str, String) {
        let link = self.folder.path().join("probe.so");
        if !link.exists() {
            std::os::unix::fs::symlink(probe, &link).expect("the link can be created");
        }
        ("LD_PRELOAD", link.display().to_string())
    }

    fn command(&self, variables: &[(&str, String)], arguments: &[&str]) -> TestCommand {
        dynflare(["--config", "dynflare.toml"])
            .args(arguments)
            .current_dir(self.folder.path())
            .env("PATH", "/usr/sbin:/usr/bin:/bin")
            .env("CLOUDFLARE_API_TOKEN", TOKEN)
            .env("HOME", self.folder.path())
            .env("STATE_DIRECTORY", self.folder.path().join("state"))
            .envs(variables)
            .behind(&self.launcher)
    }

    async fn run(&self, variables: &[(&str, String)], arguments: &[&str]) -> TestOutput {
        self.command(variables, arguments).run().await
    }

    /// What `check -v` shows.
    async fn access(&self) -> Value {
        let ran = self.run(&[], &["check", "-v", "--json"]).await.exits(0);
        serde_json::from_str::<Value>(&ran.stdout).expect("JSON")["access"].take()
    }

    /// The same, or `None` if the kernel has no Landlock.
    async fn enforced_access(&self) -> Option<Value> {
        let access = self.access().await;
        if access["reason"]
            .as_str()
            .is_some_and(|reason| reason.starts_with("Landlock is not available"))
        {
            skip(MachineLimit::NoLandlock);
            return None;
        }
        assert_eq!(access["sandbox"], true, "{access}");
        Some(access)
    }

    /// Runs a command in which the probe tries everything.
    async fn run_with_attempts(&self, probe: &Path, command: &str) -> TestOutput {
        // The socket is outside of the home directory.
        let folder = Folder::new();
        let socket = folder.path().join("probe.sock");
        let _listener = UnixListener::bind(&socket).expect("a new socket");
        let variables = [self.preload(probe), ("PROBE_SOCKET", socket.display().to_string())];
        self.run(&variables, &[command]).await
    }
}

async fn lab() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

#[track_caller]
fn assert_attempts(ran: &TestOutput, thread: &str, actions: &[&str], result: &str) {
    for action in actions {
        let line = format!("probe {thread} {action} {result}\n");
        assert!(ran.stderr.contains(&line), "{line}is missing in:\n{}", ran.stderr);
    }
}

/// The texts in this field of the rows of `check -v` that have this value.
fn listed(rows: &Value, field: &str, is_selected: impl Fn(&Value) -> bool) -> BTreeSet<String> {
    let rows = rows.as_array().expect("a list").iter().filter(|row| is_selected(row));
    let items = rows.flat_map(|row| row[field].as_array().expect("a list"));
    items.map(|item| item.as_str().expect("a text").to_owned()).collect()
}

fn contacted(ran: &TestOutput) -> BTreeSet<String> {
    ran.stderr.lines().filter_map(|line| line.strip_prefix(HOST_LINE)).map(str::to_owned).collect()
}

#[dynflare_testkit::test]
async fn a_single_run_cannot_read_the_home_directory_write_outside_its_state_or_start_a_program() {
    let (Some(probe), lab) = (probe(), lab().await) else { return };
    let home = SandboxedUser::new(&lab.folder, &lab.config(RECORD));
    let Some(access) = home.enforced_access().await else { return };
    let ran = home.run_with_attempts(probe, "update").await.exits(0);
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);
    assert_attempts(&ran, "connecting", &FORBIDDEN, "denied");
    assert_attempts(&ran, "connecting", &["create-state", "read-random"], "allowed");
    if rustix::process::geteuid().is_root() {
        assert_attempts(&ran, "connecting", &["give-away"], "denied");
    }
    // Kernels that limit sockets also confine the threads that exist already.
    if access["limits_sockets"] == true {
        assert_attempts(&ran, "connecting", &["socket"], "denied");
        assert_attempts(&ran, "early", &FORBIDDEN, "denied");
    }
    let state = lab.folder.path().join("state");
    assert!(state.join("memory.json").exists());
    let writable = listed(&access["local"], "paths", |row| row["access"] == "write");
    assert_eq!(writable, [state.display().to_string()].into());
    assert_eq!(
        contacted(&ran),
        listed(&access["contacts"], "hosts", |row| row["purpose"] == "account cloudflare")
    );

    for command in ["plan", "records", "detect", "status", "check", "doctor"] {
        let ran = home.run_with_attempts(probe, command).await;
        assert_attempts(
            &ran,
            "connecting",
            &[&FORBIDDEN[..], &["create-state"]].concat(),
            "denied",
        );
    }
}

#[dynflare_testkit::test]
async fn the_daemon_is_confined_follows_replaced_files_and_says_when_it_needs_a_restart() {
    let (Some(probe), lab, settings) = (probe(), lab().await, Folder::new()) else { return };
    let home = SandboxedUser::new(&lab.folder, &lab.config(RECORD));
    let Some(_) = home.enforced_access().await else { return };
    let replace = |more: &str| {
        let new = settings.file("new", &lab.config(more));
        fs::rename(new, settings.path().join("dynflare.toml")).expect("the test owns the folder");
    };
    // The directory of this file does not exist yet.
    let later = Folder::new();
    let file = later.path().join("vpn/address");
    let with_source = |path: &Path| {
        format!(
            "{}\nsources.mine.spec = \"file:{}\"",
            RECORD.replace("home", "nas?source=mine"),
            path.display()
        )
    };
    replace(&with_source(&file));

    let variables = [home.preload(probe), ("PROBE_SOCKET", "/nowhere".to_owned())];
    let daemon = home.command(&variables, &["run"]).current_dir(settings.path()).spawn();
    let wait_for_log =
        async |text: &str| wait_for(async || daemon.log(), |log| log.contains(text)).await;
    for action in FORBIDDEN {
        wait_for_log(&format!("probe connecting {action} denied")).await;
    }

    wait_for_log("started, managing").await;
    fs::create_dir(later.path().join("vpn"))
        .and_then(|()| fs::write(&file, "203.0.113.8"))
        .expect("new files");
    replace(&with_source(&file).replace("nas", "git"));
    wait_for_log("git.example.org A at cloudflare: created 203.0.113.8").await;

    replace(&with_source(&lab.folder.file("address", "203.0.113.9")));
    let reason = "source mine needs access that Dynflare only gets at its start";
    wait_for_log(&format!("{reason}; restart the daemon")).await;
    wait_for_log("permission denied (possibly by Dynflare's sandbox").await;
    let status = home.command(&[], &["status"]).current_dir(settings.path()).run().await;
    assert!(status.stdout.contains(reason), "{status:?}");
}

#[dynflare_testkit::test]
async fn the_setting_and_a_configured_program_turn_the_sandbox_off_and_check_says_so() {
    let Some(probe) = probe() else { return };
    let program = "sandbox = true\nnotify.log = { type = \"program\", command = [\"/usr/bin/env\", \
                   \"s3cret\"] }";
    for (setting, reason) in [
        ("sandbox = false", "the setting `sandbox` is false"),
        (program, "the configuration names a program, which would inherit the limits"),
    ] {
        let lab = lab().await;
        let home = SandboxedUser::new(&lab.folder, &lab.config(&format!("{RECORD}\n{setting}")));
        fs::create_dir(lab.folder.path().join("state")).expect("a new directory");
        let ran = home.run_with_attempts(probe, "plan").await.exits(4);
        assert_attempts(
            &ran,
            "connecting",
            &["read-home", "create-home", "start", "socket"],
            "allowed",
        );
        let has_note = ran.stderr.contains(&format!("note: `sandbox` has no effect: {reason}"));
        assert_eq!(has_note, setting == program, "{}", ran.stderr);
        let shown = home.run(&[], &["check", "-v"]).await.exits(0).stdout;
        assert!(shown.contains(&format!("the sandbox is off: {reason};")), "{shown}");
        assert_eq!(shown.contains("/usr/bin/env"), setting == program, "{shown}");
        assert!(!shown.contains("s3cret"), "{shown}");
    }
}

#[dynflare_testkit::test]
async fn a_confined_run_uses_a_named_file_a_program_for_a_secret_and_a_link_in_its_state() {
    let lab = lab().await;
    let (address, history) =
        (lab.folder.file("address", "203.0.113.9"), lab.folder.file("history", ""));
    let top = format!(
        "records = [\"cloudflare:example.org:A:home?source=mine\"]\n\
         sources.mine.spec = \"file:{}\"",
        address.display()
    );
    let token = ("CLOUDFLARE_API_TOKEN", format!("cmd:echo {TOKEN}"));
    let home = SandboxedUser::new(&lab.folder, &lab.config(&top));
    let state = lab.folder.path().join("state");
    fs::create_dir(&state)
        .and_then(|()| symlink(&history, state.join("history.jsonl")))
        .expect("new files");
    let Some(access) = home.enforced_access().await else { return };
    let readable = listed(&access["local"], "paths", |row| row["purpose"] == "source mine");
    assert_eq!(readable, [address.display().to_string()].into());

    home.run(std::slice::from_ref(&token), &["update"]).await.exits(0);
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.9"]);
    assert!(fs::read_to_string(history).expect("a file").contains("203.0.113.9"));
    let shown = home.run(&[token], &["check", "-v"]).await.exits(0).stdout;
    assert!(shown.contains("`update` runs in a sandbox") && !shown.contains(TOKEN), "{shown}");
    assert!(
        shown.lines().any(|line| line.starts_with("start ") && line.ends_with(" echo")),
        "{shown}"
    );
}

#[dynflare_testkit::test]
async fn a_confined_run_connects_to_the_socket_of_a_platform() {
    let lab = lab().await;
    let folder = Folder::new();
    let socket = folder.path().join("platform.sock");
    let listener = tokio::net::UnixListener::bind(&socket).expect("a new socket");
    let top = format!(
        "discovery = {{ docker = \"unix://{}\", domains = [\"example.org\"] }}",
        socket.display()
    );
    let home = SandboxedUser::new(&lab.folder, &lab.config(&top));
    let mut connections = 0;
    let count = async {
        while listener.accept().await.is_ok() {
            connections += 1;
        }
    };
    tokio::select! {
        _ = home.run(&[], &["plan"]) => {}
        () = count => {}
    }
    assert_ne!(connections, 0);
}

#[dynflare_testkit::test]
async fn a_confined_run_follows_links_in_etc_and_serves_unknown_name_service_modules() {
    let folder = Folder::new();
    let config = "version = 1\n\
                  records = [\"cloudflare:example.org:A:home\"]\n\
                  pool = [\"static:203.0.113.7\"]\n\
                  quorum = 1\n\
                  allow = [\"203.0.113.0/24\"]\n\
                  providers.cloudflare.base_url = \"https://api.example.org\"\n";
    folder.file("hosts", "127.0.0.9 api.example.org\n");
    let system = "mount -t tmpfs none /etc; mount -t tmpfs none /run; mkdir /run/network \
                  /run/certificates /etc/ssl /etc/ssl/certs; touch /run/network/resolv.conf \
                  /run/certificates/own.pem; ln -s /run/network/resolv.conf $PWD/hosts /etc; ln \
                  -s /run/certificates/own.pem /etc/ssl/certs";
    let Some(home) = SandboxedUser::new(&folder, config).isolated(system) else { return };
    let Some(access) = home.enforced_access().await else { return };
    let readable = listed(&access["local"], "paths", |row| row["purpose"] == "system");
    for path in ["/run/network", "/run/certificates/own.pem"] {
        assert!(readable.contains(path), "{path}: {access}");
    }
    assert!(!readable.iter().any(|path| folder.path().starts_with(path)), "{access}");
    // The name was resolved, but nothing listens at its address.
    let ran = home.run(&[], &["update"]).await;
    assert!(ran.stderr.contains("refused"), "{}", ran.stderr);

    let system = format!("{system}; echo 'hosts: files libvirt' > /etc/nsswitch.conf");
    let Some(home) = SandboxedUser::new(&folder, config).isolated(&system) else { return };
    let for_module = |row: &Value| {
        row["purpose"] == "`libvirt` in /etc/nsswitch.conf" && row["access"] == "read"
    };
    assert!(listed(&home.access().await["local"], "paths", for_module).contains("/var/lib"));
}

/// Accounts and targets of each kind at their usual hosts, and the default sources.
const MANY_HOSTS: &str = r#"version = 1
records = ["cloudflare:example.org:A:a", "desec:example.org:A:b", "mythicbeasts:example.org:A:c", "rfc2136:example.org:A:d",
  "duckdns:duckdns.org:A:example?source=fixed", "desec:example.org:A:e?source=web", "desec:example.org:A:f?source=stun"]
allow = ["203.0.113.0/24"]
deadline = "1s"
failing_after = 1
[providers]
desec = { token = "0123456789abcdefghijklmnopqr", proxy = "http://proxy.example.org:3128" }
duckdns = { token = "01234567-89ab-cdef-0123-456789abcdef" }
mythicbeasts = { key_id = "0123456789", secret = "abcdefghijklmnop" }
rfc2136 = { server = "127.0.0.53:5353" }
[sources]
fixed = { spec = "static:203.0.113.7" }
stun = { spec = "stun:127.0.0.34", trust = "vote" }
web = { spec = "url:https://ip.example.org/" }
[notify]
hook = { type = "webhook", webhook_url = "https://hook.example.org/{name}" }
mail = { type = "mail", server = "smtp.example.org", from = "a@example.org", to = "b@example.org" }
mqtt = { type = "mqtt", server = "mqtt.example.org" }
phone = { type = "ntfy", topic = "a-secret-topic" }
"#;

#[dynflare_testkit::test]
async fn a_run_only_contacts_the_hosts_that_check_shows() {
    let (Some(probe), folder) = (probe(), Folder::new()) else { return };
    let network = "ip address add 192.0.2.1/32 dev lo; ip route add default dev lo src 192.0.2.1";
    let Some(home) = SandboxedUser::new(&folder, MANY_HOSTS).isolated(network) else { return };
    let contacts = home.access().await["contacts"].take();
    let expected = [
        "127.0.0.34",
        "127.0.0.53",
        "api.cloudflare.com",
        "auth.mythic-beasts.com",
        "hook.example.org",
        "ip.example.org",
        "mqtt.example.org",
        "ntfy.sh",
        "proxy.example.org",
        "smtp.example.org",
        "www.duckdns.org",
    ];
    let mut update = home.command(&[home.preload(probe)], &["update"]).spawn();
    let mut contacted = BTreeSet::new();
    // Notifications are the last step, and their retries would take several seconds.
    while !expected.iter().all(|host| contacted.contains(*host)) {
        let line = update.warns(HOST_LINE).await;
        contacted.extend(line.strip_prefix(HOST_LINE).map(str::to_owned));
    }
    update.kill();
    let of_single_runs =
        listed(&contacts, "hosts", |row| !row["purpose"].to_string().contains("daemon"));
    assert!(
        contacted.is_subset(&of_single_runs),
        "{:?} in {contacts}",
        contacted.difference(&of_single_runs)
    );
    assert!(contacted.len() >= expected.len() + 4, "the panel is missing in {contacted:?}");
    let of_daemon = listed(&contacts, "hosts", |row| row["purpose"].to_string().contains("daemon"));
    assert!(of_daemon.contains("stun.l.google.com"), "{contacts}");
}

#[dynflare_testkit::test]
async fn check_shows_the_router_unless_the_daemon_leaves_it_alone() {
    for (setting, is_asked) in [("", true), ("router_events = 'off'", false)] {
        let folder = Folder::new();
        let config = format!("version = 1\nrecords = ['home.example.org']\n{setting}");
        let contacts = SandboxedUser::new(&folder, &config).access().await["contacts"].take();

        let hosts = listed(&contacts, "hosts", |_| true);
        assert_eq!(hosts.contains("your router"), is_asked, "{contacts}");
    }
}

#[dynflare_testkit::test]
async fn programs_cannot_read_the_environment_or_the_memory_of_dynflare() {
    let folder = Folder::new();
    let script = "for file in environ mem; do (: < /proc/$PPID/$file) 2> /dev/null && echo $file; \
                  done >> seen\n\
                  echo \"core $(ulimit -c), token ${CLOUDFLARE_API_TOKEN:+set}, password \
                  ${DYNFLARE_PAGE_PASSWORD:+set}\" >> seen\n\
                  echo 203.0.113.7";
    folder.file("program", script);
    let config = "version = 1\n\
                  pool = [\"command:sh program\", \"web\"]\n\
                  quorum = 1\n\
                  panel = 1\n\
                  allow = [\"203.0.113.0/24\"]\n\
                  sources.web = { spec = \"url:http://127.0.0.1:1/\", headers.key = \"cmd:sh \
                  program\" }\n";
    let mut home = SandboxedUser::new(&folder, config);
    // Root could read any process. The limit for core dumps starts as high as possible.
    let unprivileged = if rustix::process::geteuid().is_root() {
        "setpriv --bounding-set=-all --inh-caps=-all"
    } else {
        ""
    };
    let script = format!("ulimit -Sc $(ulimit -Hc); exec {unprivileged} env \"$@\"");
    home.launcher = ["sh", "-c", &script, "sh"].map(str::to_owned).into();
    home.run(&[("DYNFLARE_PAGE_PASSWORD", "0123456789".to_owned())], &["detect"]).await;
    let seen = fs::read_to_string(folder.path().join("seen")).expect("the programs have run");
    let mut lines: Vec<&str> = seen.lines().collect();
    lines.dedup();
    // Only the program of a secret inherits the credentials.
    assert_eq!(lines, ["core 0, token set, password set", "core 0, token , password "]);
}
