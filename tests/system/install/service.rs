//! `dynflare service`: what it creates, keeps and deletes, on a system with fake init systems.
//! `tests/system/service/installation.rs` uses a real systemd.

use crate::support::program::BINARY;
use dynflare_testkit::folder::{Folder, write_program};
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::requirements::{installed, privileged};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::process::Command;

mod own_user;
mod repeated;

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

/// A program in place of `systemctl`, `rc-service` and others. It logs its arguments and remembers
/// the state. The service cannot start if its configuration contains the text in `/run/broken`.
const FAKE_MANAGER: &str = "#!/bin/sh
echo \"${0##*/} $*\" >> /run/log
case \" $* \" in
*' is-active '*|*' status '*) [ -e /run/active ] ;;
*'=ExecMainStatus '*) cat /run/exit-status ;;
*' is-failed '*) [ -e /run/failed ] ;;
*' is-enabled '*) [ -e /run/enabled ] ;;
*' restart '*)
    if [ -e /run/broken ] && grep -q \"$(cat /run/broken)\" /etc/dynflare/dynflare.toml; then
        echo 'Job for dynflare.service failed.' >&2; exit 1
    fi
    touch /run/active
    mkdir -p /var/lib/dynflare
    if [ \"${0##*/}\" = rc-service ] && [ ! -e /run/ends-at-once ]; then
        . /etc/init.d/dynflare
        timeout 30 $command $command_args < /dev/null > /dev/null 2>&1 &
        echo $! > /run/daemon
    fi ;;
*' enable '*|*' add '*) touch /run/enabled ;;
*' disable '*|*' delete '*) rm -f /run/enabled ;;
*' stop '*) rm -f /run/active; [ ! -e /run/daemon ] || { kill $(cat /run/daemon); sleep 1; } ;;
*' --follow '*) echo $$ > /run/follower ;;
esac
";

/// Runs a command in the directory `$1` as the root directory, with the programs of the test
/// machine and no network.
const ENTER: &str = "mount --bind /usr \"$1/usr\" && mount --bind \"$1/local\" \"$1/usr/local\" && \
                     mount --bind /proc \"$1/proc\" && mount --rbind /dev \"$1/dev\" && exec \
                     chroot \"$@\"";

/// A system with a root directory of its own.
struct FakeSystem {
    root: Folder,
}

impl FakeSystem {
    /// Creates a system with this directory in `/run`, by which the init system is recognized.
    fn new(manager: &str) -> Option<Self> {
        if !privileged() {
            return None;
        }
        if !installed(&["unshare", "chroot", "setpriv"]) {
            return None;
        }
        let system = Self { root: Folder::new() };
        for directory in [
            "bin",
            "dev",
            "etc/init.d",
            "etc/systemd/system",
            "local/bin",
            "proc",
            "root",
            "tmp",
            "usr",
            "var/lib",
            "var/log",
        ] {
            fs::create_dir_all(system.root.path().join(directory)).expect("a new directory");
        }
        fs::create_dir_all(system.root.path().join("run").join(manager)).expect("a new directory");
        fs::remove_dir(system.root.path().join("bin")).expect("the directory is empty");
        for directory in ["bin", "lib", "lib64", "sbin"] {
            symlink(format!("usr/{directory}"), system.root.path().join(directory))
                .expect("a new link");
        }
        for program in ["systemctl", "rc-service", "rc-update", "journalctl"] {
            let folder = system.root.path().join("opt/fake");
            fs::create_dir_all(&folder).expect("the test owns the directory");
            write_program(&folder.join(program), FAKE_MANAGER);
        }
        system.write(
            "etc/passwd",
            "root:x:0:0:root:/root:/bin/sh\nada:x:1000:1000::/home/ada:/bin/sh\n",
        );
        if manager.starts_with("systemd") {
            system.write(
                "etc/passwd",
                &(system.read("etc/passwd") + "dynflare:x:990:990::/:/bin/false\n"),
            );
        }
        let program = system.root.path().join("opt/dynflare");
        // If this process opened the file, children of other tests could inherit it, and the
        // program would be "busy".
        let copied = Command::new("cp").arg(BINARY).arg(program).status();
        assert!(copied.expect("cp starts").success());
        Some(system)
    }

    fn write(&self, path: &str, text: &str) {
        let path = self.root.path().join(path);
        let directory = path.parent().expect("a file is in a directory");
        fs::create_dir_all(directory)
            .and_then(|()| fs::write(&path, text))
            .expect("the file can be written");
    }

    fn read(&self, path: &str) -> String {
        fs::read_to_string(self.root.path().join(path))
            .unwrap_or_else(|error| panic!("{path}: {error}"))
    }

    fn mode(&self, path: &str) -> u32 {
        fs::metadata(self.root.path().join(path)).expect("the file exists").mode() & 0o777
    }

    /// Runs a command as root, with these variables.
    fn run(&self, variables: &[&str], words: &[&str]) -> TestOutput {
        TestOutput::of(&mut self.command(variables, words))
    }

    fn command(&self, variables: &[&str], words: &[&str]) -> Command {
        let mut command = Command::new("unshare");
        command.args(["--mount", "--net", "sh", "-c", ENTER, "sh"]).arg(self.root.path());
        command.args(["env", "-i", "HOME=/root", "PATH=/opt/fake:/usr/bin:/usr/sbin:/bin"]);
        command.args(variables).args(words);
        command
    }

    /// Runs `dynflare service`, which must succeed, and returns its steps and notes.
    #[track_caller]
    fn service(&self, variables: &[&str], words: &[&str]) -> (Vec<String>, Vec<String>) {
        let ran = self.run(variables, &[&["/opt/dynflare", "--json", "service"], words].concat());
        let output = ran.stdout;
        assert_eq!(ran.code, 0, "{words:?}: {output}{}", ran.stderr);
        assert!(!output.contains(TOKEN), "{output}");
        let value: Value = serde_json::from_str(&output).expect("one JSON value");
        let list = |key: &str| {
            let items = value[key].as_array().expect("a list").iter();
            items.map(|item| item.as_str().expect("a text").to_owned()).collect()
        };
        (list("steps"), list("notes"))
    }

    /// All files below these directories, with their content, except the logs of the fakes.
    fn files(&self) -> BTreeSet<(PathBuf, Vec<u8>)> {
        let mut found = BTreeSet::new();
        let mut directories =
            ["etc", "local", "var"].map(|name| self.root.path().join(name)).to_vec();
        while let Some(directory) = directories.pop() {
            for entry in fs::read_dir(directory).expect("the directory exists") {
                let path = entry.expect("a readable entry").path();
                let is_directory = path.symlink_metadata().expect("the entry exists").is_dir();
                let content =
                    if is_directory { Vec::new() } else { fs::read(&path).unwrap_or_default() };
                directories.extend(is_directory.then(|| path.clone()));
                found.insert((path, content));
            }
        }
        found
    }
}

const RESTARTED: &str = "restarted the service, which also starts with the system";
const STARTED: &str = "started the service, which also starts with the system";
const UNTESTED: &str = "could not be tested, because Cloudflare does not answer";
const UNIT: &str = "etc/systemd/system/dynflare.service";

#[test]
fn installs_a_name_and_a_token_and_removes_everything_again() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    let before = system.files();
    let token = format!("CLOUDFLARE_API_TOKEN={TOKEN}");
    let install = ["install", "home.example.org"];
    let (planned, _) = system.service(&[&token], &[&["--dry-run"], &install[..]].concat());
    assert_eq!(system.files(), before, "--dry-run changes nothing");

    let (steps, notes) = system.service(&[&token], &install);
    let created = [
        "/usr/local/bin/dynflare",
        "/etc/dynflare/cloudflare-token",
        "/etc/dynflare/dynflare.toml",
        "/etc/systemd/system/dynflare.service",
        "/etc/systemd/system/dynflare-access.path",
        "/etc/systemd/system/dynflare-access.service",
    ];
    let expected: Vec<String> = created.iter().map(|path| format!("created {path}")).collect();
    assert_eq!((&steps[..6], steps[6].as_str()), (&expected[..], STARTED));
    assert_eq!(notes, [format!("home.example.org {UNTESTED}")]);
    assert_eq!(planned[..6], created.map(|path| format!("create {path}")));

    let config = system.read("etc/dynflare/dynflare.toml");
    assert!(config.contains("\"home.example.org\""), "{config}");
    assert!(
        config.contains("[providers.cloudflare]\ntoken = \"file:cloudflare-token\"\n"),
        "{config}"
    );
    assert_eq!(system.read("etc/dynflare/cloudflare-token"), format!("{TOKEN}\n"));
    let modes =
        ["etc/dynflare/cloudflare-token", "etc/dynflare/dynflare.toml", "local/bin/dynflare"];
    assert_eq!(modes.map(|path| system.mode(path)), [0o640, 0o644, 0o755]);
    let unit = system.read(UNIT);
    assert!(
        unit.contains("\nExecStart=/usr/local/bin/dynflare run\n") && !unit.contains("Credential"),
        "{unit}"
    );
    for path in [UNIT, "etc/dynflare/dynflare.toml", "run/log"] {
        assert!(!system.read(path).contains(TOKEN), "{path}");
    }

    // The same command changes nothing and restarts the service. A token that cannot be tested
    // replaces nothing.
    assert_eq!(system.service(&[&token], &install).0, [RESTARTED]);
    let ran = system.run(
        &["CLOUDFLARE_API_TOKEN=cfut_another0123456789"],
        &["/opt/dynflare", "service", "install"],
    );
    assert_ne!(ran.code, 0, "{ran:?}");
    assert_eq!(system.read("etc/dynflare/cloudflare-token"), format!("{TOKEN}\n"));
    assert_eq!(
        system.service(&[], &["install"]).0,
        [RESTARTED],
        "the existing configuration is used"
    );

    let (steps, notes) = system.service(&[], &["uninstall"]);
    assert_eq!(
        steps,
        [
            "stopped the service",
            "deleted /usr/local/bin/dynflare",
            "deleted /etc/systemd/system/dynflare.service",
            "deleted /etc/systemd/system/dynflare-access.service",
            "deleted /etc/systemd/system/dynflare-access.path",
        ]
    );
    assert_eq!(
        notes,
        ["kept /etc/dynflare/dynflare.toml and /var/lib/dynflare; to delete the configuration \
             and the state directory, add `--purge`"]
    );
    assert!(system.read("run/log").contains("systemctl --quiet disable dynflare.service"));
    let status = system.run(&[], &["/opt/dynflare", "status"]);
    assert!(!status.stderr.contains("the service is not running"), "{status:?}");
    assert_eq!(system.service(&[], &["uninstall"]).0.len(), 1, "there is nothing left to remove");

    let kept = system.files();
    let purge = ["/opt/dynflare", "service", "uninstall", "--purge"];
    let with_option = system.run(&[], &[&purge[..], &["--config", "other.toml"]].concat());
    for ran in [with_option, system.run(&["DYNFLARE_CONFIG=other.toml"], &purge)] {
        assert!(ran.stderr.starts_with("error: cannot purge other.toml"), "{ran:?}");
        assert_eq!((ran.code, &system.files()), (2, &kept));
    }
    system.service(&[], &["uninstall", "--purge", "--config", "/etc/dynflare/dynflare.toml"]);
    assert_eq!(system.files(), before);
}

#[test]
fn keeps_the_configuration_and_the_unit_that_the_user_has_created() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    let config = "version = 1\nrecords = [\"cloudflare:example.org:A:home\"]\n\
                  [providers.cloudflare]\ntoken = \"file:my-token\"\n";
    system.write("etc/dynflare/dynflare.toml", config);
    system.write("etc/dynflare/my-token", TOKEN);
    let token = system.root.path().join("etc/dynflare/my-token");
    fs::set_permissions(token, fs::Permissions::from_mode(0o600)).expect("the test owns the file");
    system
        .write("root/other.toml", &config.replace("home", "other").replace("file:my-token", TOKEN));
    system.write(UNIT, "[Service]\nExecStart=/usr/bin/dynflare run\n");
    let before = system.files();
    let (steps, notes) = system.service(&[], &["install", "--config", "/root/other.toml"]);
    let drop_in = "etc/systemd/system/dynflare.service.d/service-install.conf";
    assert_eq!(
        steps[1..3],
        ["replaced /etc/dynflare/dynflare.toml", &format!("created /{drop_in}")]
    );
    let untested = format!("other.example.org {UNTESTED}");
    assert_eq!(
        notes,
        [
            "added other.example.org",
            &untested,
            "kept the existing /etc/systemd/system/dynflare.service"
        ]
    );
    let extended = config.replace("A:home\"", "A:home\", \"cloudflare:example.org:A:other\"");
    assert_eq!(system.read("etc/dynflare/dynflare.toml"), extended);
    system.write("etc/dynflare/dynflare.toml", config);
    assert!(
        system
            .read(drop_in)
            .contains("[Service]\nExecStart=\nExecStart=/usr/local/bin/dynflare run\n[Unit]"),
        "{}",
        system.read(drop_in)
    );
    let (_, notes) = system.service(&[], &["uninstall", "--purge"]);
    let expected = "kept /etc/dynflare/dynflare.toml, /etc/systemd/system/dynflare.service and \
                    /etc/dynflare/my-token, which `service install` did not create";
    assert_eq!(notes, [expected]);
    assert_eq!(system.files(), before);
}

#[test]
fn uses_the_configuration_of_the_user_who_runs_sudo_and_separates_its_secrets() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    system.write(
        "home/ada/.config/dynflare/dynflare.toml",
        &format!(
            "version = 1\n\
             records = [\"home.example.org\"]\n\
             \n\
             # token = \"an-old-secret\"\n\
             [providers.cloudflare]\n\
             token = \"{TOKEN}\" # from the web page\n\
             \n\
             [notify.ntfy]\n\
             topic = \"file:topic\"\n"
        ),
    );
    system.write("home/ada/.config/dynflare/topic", "s3cret-topic\n");
    system.service(&["SUDO_USER=ada"], &["install"]);
    assert_eq!(
        system.read("etc/dynflare/dynflare.toml"),
        "version = 1\n\
         records = [\"home.example.org\"]\n\
         \n\
         [providers.cloudflare]\n\
         token = \"file:cloudflare-token\" # from the web page\n\
         \n\
         [notify.ntfy]\n\
         topic = \"file:ntfy-topic\"\n"
    );
    assert_eq!(system.read("etc/dynflare/ntfy-topic"), "s3cret-topic\n");
}

#[test]
fn adds_a_name_with_the_saved_credentials_and_keeps_the_rest_of_the_configuration() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    let config = "etc/dynflare/dynflare.toml";
    let token = format!("CLOUDFLARE_API_TOKEN={TOKEN}");
    system.service(&[&token], &["install", "home.example.org"]);
    let text = system.read(config).replace("version = 1\n", "version = 1\npanel = 7 # more\n");
    system.write(config, &text);

    let (steps, notes) = system.service(&[], &["install", "nas.example.org"]);
    assert_eq!(steps, ["replaced /etc/dynflare/dynflare.toml", RESTARTED]);
    assert_eq!(notes, ["added nas.example.org", &format!("nas.example.org {UNTESTED}")]);
    let extended =
        text.replace("\"home.example.org\"", "\"home.example.org\", \"nas.example.org\"");
    assert_eq!(system.read(config), extended);
    let (steps, notes) = system.service(&[], &["install", "nas.example.org"]);
    assert_eq!(steps, [RESTARTED]);
    assert_eq!(notes, ["nas.example.org is already in the configuration"]);

    // A new account gets a table and a secret. With two accounts, each name needs one.
    let extended =
        extended.replace("\"home.", "\"cloudflare:home.").replace("\"nas.", "\"cloudflare:nas.");
    system.service(
        &["DUCKDNS_TOKEN=a-b-c"],
        &["install", "duckdns:duckdns.org:A:home", "cloudflare:example.org:A:office"],
    );
    let text = system.read(config);
    // The list has become too long for one line.
    let extended = extended.replace("[\"", "[\n  \"").replace("\", \"", "\",\n  \"");
    assert!(text.starts_with(&extended[..extended.find(']').expect("a list")]), "{text}");
    assert!(text.ends_with("\n[providers.duckdns]\ntoken = \"file:duckdns-token\"\n"), "{text}");
    assert_eq!(system.read("etc/dynflare/duckdns-token"), "a-b-c\n");
    assert_eq!(system.read("etc/dynflare/cloudflare-token"), format!("{TOKEN}\n"));

    // A name whose account has no credentials changes nothing.
    let before = system.files();
    system
        .run(&[], &["/opt/dynflare", "service", "install", "hetzner-cloud:example.com:A:x"])
        .exits(2);
    assert_eq!(system.files(), before);
}

#[test]
fn a_failure_names_what_was_done_and_how_to_undo_it() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    let before = system.files();
    system.write("run/broken", "");
    let token = format!("CLOUDFLARE_API_TOKEN={TOKEN}");
    let ran = system.run(&[&token], &["/opt/dynflare", "service", "install", "home.example.org"]);
    let error = ran.stderr;
    assert_eq!(ran.code, 1, "{error}");
    for part in [
        "error: cannot start the service\n  cause: `systemctl restart dynflare.service`: Job for \
         dynflare.service failed.\n",
        "already done: created /usr/local/bin/dynflare, created /etc/dynflare/cloudflare-token, ",
        // Root needs no `sudo`, but the program is not in its `PATH`.
        "to undo this, run `/opt/dynflare service uninstall --purge`",
    ] {
        assert!(error.contains(part), "{part}: {error}");
    }
    system.service(&[], &["uninstall", "--purge"]);
    assert_eq!(system.files(), before);

    // An invalid configuration is reported before anything is changed.
    system.write(
        "etc/dynflare/dynflare.toml",
        "version = 1\nrecords = [\"cloudflare:example.org:A:home\"]\n",
    );
    let before = system.files();
    let ran = system.run(&[], &["/opt/dynflare", "service", "install"]);
    assert!(ran.code == 2, "{ran:?}");
    assert!(ran.stderr.contains("no credentials are set for the account `cloudflare`"), "{ran:?}");
    assert_eq!(system.files(), before);
}

#[test]
fn a_package_neither_starts_a_stopped_service_nor_loads_a_configuration_of_another_user() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    assert_eq!(system.service(&[], &["upgrade"]).0, [""; 0], "nothing is installed");
    system.service(
        &[&format!("CLOUDFLARE_API_TOKEN={TOKEN}")],
        &["install", "cloudflare:example.org:A:home"],
    );
    assert_eq!(system.service(&[], &["upgrade"]).0, ["restarted the service"]);

    fs::remove_file(system.root.path().join("run/active")).expect("the service is running");
    system.write(UNIT, "an earlier version");
    assert_eq!(system.service(&[], &["upgrade"]).0, [format!("replaced /{UNIT}")]);
    assert!(!system.root.path().join("run/active").exists());

    system.write("run/failed", "");
    assert_eq!(system.service(&[], &["upgrade"]).0, ["restarted the service"]);

    std::os::unix::fs::chown(
        system.root.path().join("etc/dynflare/dynflare.toml"),
        Some(1000),
        None,
    )
    .expect("root can do this");
    let ran = system.run(&[], &["/opt/dynflare", "service", "upgrade"]);
    assert!(ran.code != 0 && ran.stderr.contains("other users than root can change"), "{ran:?}");
}

#[test]
fn other_users_get_the_command_with_sudo() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    let before = system.files();
    let token = format!("CLOUDFLARE_API_TOKEN={TOKEN}");
    let user = ["setpriv", "--reuid", "1000", "--clear-groups", "/opt/dynflare", "service"];
    let ran = system.run(&[&token], &[&user[..], &["install", "home.example.org"]].concat());
    let expected = "error: only root can do this; run `sudo CLOUDFLARE_API_TOKEN_FILE=PATH \
                    /opt/dynflare service install home.example.org`\n  hint: replace PATH with a \
                    file that contains the secret, because `sudo` would write the secret itself to \
                    the system log\n";
    assert_eq!((ran.code, ran.stderr), (1, expected.to_owned()));
    let ran = system.run(&[], &[&user[..], &["uninstall", "--purge"]].concat());
    assert!(
        ran.stderr.ends_with("run `sudo /opt/dynflare service uninstall --purge`\n"),
        "{ran:?}"
    );
    assert_eq!(system.files(), before);
}

#[test]
fn a_read_only_folder_for_the_hints_does_not_prevent_the_installation() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    let token = format!("CLOUDFLARE_API_TOKEN={TOKEN}");
    let script = "mkdir /usr/local/share && mount -t tmpfs -o ro none /usr/local/share && \
                  /opt/dynflare --json service install home.example.org";

    system.run(&[&token, "SUDO_USER=ada"], &["sh", "-c", script]).exits(0);
    assert!(system.read("run/log").contains("systemctl restart dynflare.service"));
}

#[test]
fn shows_the_state_and_the_log_of_the_service() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    let status = || system.run(&[], &["/opt/dynflare", "service", "status"]);
    let ran = status().exits(1);
    assert!(ran.stdout.starts_with("the service is not running"), "{ran:?}");
    assert!(ran.stderr.contains("run `/opt/dynflare service install`"), "{ran:?}");
    for state in ["run/active", "run/enabled"] {
        system.write(state, "");
    }
    let ran = status().exits(0);
    assert!(
        ran.stdout.starts_with("the service is running, and starts with the system\n"),
        "{ran:?}"
    );
    assert_eq!(system.run(&[], &["/opt/dynflare", "service", "logs"]).code, 0);
    let log = "journalctl --unit=dynflare.service --lines=50 --no-pager\n";
    assert!(system.read("run/log").ends_with(log), "{}", system.read("run/log"));
}

#[test]
fn a_followed_log_ends_with_the_program() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    let mut program = system.command(&[], &["/opt/dynflare", "service", "logs", "--follow"]);
    let mut program = program.spawn().expect("unshare is installed");
    assert!(program.wait().expect("the program has ended").success());
    // A separate process would continue after a signal to the program.
    assert_eq!(system.read("run/follower").trim(), program.id().to_string());
    let log = "journalctl --follow --unit=dynflare.service --lines=50 --no-pager\n";
    assert_eq!(system.read("run/log"), log);
}

/// The answers of a user without a network who accepts all defaults of `init`.
const LAST_ANSWERS: &str = r#"[
    ["Continue anyway?", "y"],
    ["URL (press Enter to skip): ", ""],
    ["not shown; press Enter to skip): ", ""],
    ["be started? [", ""]
]"#;

#[test]
fn the_last_question_of_init_installs_the_service() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    if !installed(&["/usr/bin/python3"]) {
        return;
    }
    system.write("opt/conversation.py", include_str!("../../support/conversation.py"));
    system.write("root/token", TOKEN);
    let init = [
        "/opt/dynflare",
        "init",
        "--provider",
        "duckdns",
        "--name",
        "home",
        "--type",
        "A",
        "--token-file",
        "/root/token",
        "--config",
        "/root/home.toml",
    ];
    let ran = system.run(
        &["TERM=dumb"],
        &[&["python3", "/opt/conversation.py", LAST_ANSWERS], &init[..]].concat(),
    );
    let value: Value = serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{ran:?}"));
    let shown = value["shown"].as_str().expect("a text");
    assert!(value["code"] == 0 && !shown.contains(TOKEN), "{shown}");
    assert!(
        shown.contains("Installing the service\nthe service uses /etc/dynflare/dynflare.toml"),
        "{shown}"
    );
    assert!(!shown.contains("created "), "completed steps need `-v`: {shown}");
    assert!(system.read("run/log").contains("systemctl restart dynflare.service"), "{shown}");
}

#[test]
fn a_second_setup_replaces_the_configuration_of_the_service_only_if_it_can_start() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    if !installed(&["/usr/bin/python3"]) {
        return;
    }
    let config = "etc/dynflare/dynflare.toml";
    system.write("opt/conversation.py", include_str!("../../support/conversation.py"));
    system.write("root/token", "first-token");
    system.service(&["DUCKDNS_TOKEN=0ld-token"], &["install", "duckdns:duckdns.org:A:home"]);
    let previous = system
        .read(config)
        .replace("version = 1\n", "version = 1\nlisten = [\"127.0.0.1:9353\"]\n");
    system.write(config, &previous);
    let set_up = |name: &str| {
        let conversation =
            ["python3", "/opt/conversation.py", LAST_ANSWERS, "/opt/dynflare", "init", "--force"];
        let provider =
            ["--provider", "duckdns", "--type", "A", "--token-file", "/root/token", "--name", name];
        let ran = system.run(&["TERM=dumb"], &[&conversation[..], &provider].concat());
        let value: Value = serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{ran:?}"));
        (value["code"].clone(), value["shown"].as_str().expect("a text").replace("\r\n", "\n"))
    };

    let (code, shown) = set_up("office");
    assert_eq!(code, 0, "{shown}");
    for part in [
        "saved the previous /etc/dynflare/dynflare.toml as /etc/dynflare/dynflare.toml.backup\n",
        "warning: the new configuration does not contain home.duckdns.org, `listen` from the \
         previous one\n",
        "the service uses /etc/dynflare/dynflare.toml",
    ] {
        assert!(shown.contains(part), "{part}: {shown}");
    }
    assert_eq!(system.read("etc/dynflare/dynflare.toml.backup"), previous);
    assert_eq!(system.read("etc/dynflare/duckdns-token"), "first-token\n");
    assert_eq!(system.read("etc/dynflare/duckdns-token.backup"), "0ld-token\n");
    assert_eq!(system.mode("etc/dynflare/duckdns-token"), 0o640);

    // The service continues with its configuration and its token if it cannot start with the new
    // ones.
    let previous = system.read(config);
    system.write("run/broken", "garden");
    system.write("root/token", "second-token");
    let (code, shown) = set_up("garden");
    assert_eq!(code, 1, "{shown}");
    let restored = "the previous configuration was restored, and the service is running with it";
    assert!(shown.contains("cannot start the service") && shown.contains(restored), "{shown}");
    assert_eq!(system.read(config), previous);
    assert_eq!(system.read("etc/dynflare/duckdns-token"), "first-token\n");
}

#[test]
fn init_mentions_the_configuration_of_the_service_that_it_extends() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    if !installed(&["/usr/bin/python3"]) {
        return;
    }
    system.write("opt/conversation.py", include_str!("../../support/conversation.py"));
    system.write("etc/dynflare/dynflare.toml", "version = 1\n");
    let conversation = [
        "python3",
        "/opt/conversation.py",
        "[[\"Hostnames to update\", \"^C\"]]",
        "/opt/dynflare",
        "init",
    ];
    let user = ["setpriv", "--reuid", "1000", "--clear-groups"];
    let ran = system.run(&["TERM=dumb", "HOME=/tmp"], &[&user[..], &conversation].concat());
    let shown = &ran.stdout;
    assert!(
        shown.contains("/etc/dynflare/dynflare.toml exists, so new hostnames are added to it"),
        "{ran:?}"
    );
}

/// Starts a setup in the browser, accepts the last page as it is, and prints the next page and the
/// output of the setup.
const ACCEPT_LAST_PAGE: &str = "
import http.cookiejar, re, subprocess, sys, urllib.parse, urllib.request
setup = subprocess.Popen(sys.argv[1:], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
lines = iter(setup.stdout.readline, '')
link = next(line for line in lines if 'http://' in line).strip()
browser = \
urllib.request.build_opener(urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar()))
page = browser.open(link).read().decode()
token = re.search('name=\"form_token\" value=\"([^\"]+)\"', page)[1]
start = re.search('name=\"start\" value=\"([^\"]+)\" checked', page)[1]
answers = urllib.parse.urlencode({'form_token': token, 'notify': '', 'start': start}).encode()
print(browser.open(urllib.parse.urljoin(link, '/save'), answers).read().decode())
print(setup.communicate()[0])
sys.exit(setup.returncode)
";

#[test]
fn the_last_page_of_the_setup_in_the_browser_installs_the_service_or_shows_the_command() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    if !installed(&["ip", "python3"]) {
        return;
    }
    system.write("opt/accept.py", ACCEPT_LAST_PAGE);
    system.write("opt/token", TOKEN);
    let accept_name = |user: &str, name: &str| {
        let line = format!(
            "ip link set lo up && chmod 777 /tmp && exec {user} python3 /opt/accept.py \
             /opt/dynflare init --browser --provider duckdns --name {name} --type A --token-file \
             /opt/token --config /tmp/home.toml"
        );
        let ran = system.run(&[], &["sh", "-c", &line]);
        let shown = ran.stdout;
        assert!(ran.code == 0 && !shown.contains(TOKEN), "{shown}{}", ran.stderr);
        fs::remove_dir_all(system.root.path().join("tmp")).expect("the test owns the directory");
        fs::create_dir(system.root.path().join("tmp")).expect("a new directory");
        shown
    };
    let accept = |user: &str| accept_name(user, "home");
    // Other users than root need a password, or have no `sudo` at all, as here.
    let shown = accept("setpriv --reuid 1000 --clear-groups");
    assert!(shown.contains("One step is left"), "{shown}");
    assert!(
        shown.contains(
            "<pre>sudo /opt/dynflare service install --yes --config /tmp/home.toml</pre>"
        ),
        "{shown}"
    );
    assert!(!system.root.path().join(UNIT).exists(), "{shown}");

    let shown = accept("");
    assert!(shown.contains("Dynflare is running") && shown.contains(STARTED), "{shown}");
    assert!(system.read("run/log").contains("systemctl restart dynflare.service"), "{shown}");

    // A second setup adds its name, and replaces an existing file after saving a copy.
    system.write("tmp/home.toml", "version = 1\n");
    let shown = accept_name("", "office");
    assert!(shown.contains("Dynflare is running"), "{shown}");
    assert!(shown.contains("added office.duckdns.org"), "{shown}");
    let config = system.read("etc/dynflare/dynflare.toml");
    assert!(["A:home\"", "A:office\""].iter().all(|record| config.contains(record)), "{config}");

    system.write("run/broken", "");
    fs::remove_file(system.root.path().join(UNIT)).expect("the service is installed");
    let shown = accept("sh -c '\"$@\" || test $? = 1' sh");
    assert!(shown.contains("The service could not be installed"), "{shown}");
    assert!(shown.contains("Job for dynflare.service failed"), "{shown}");
}

#[test]
fn the_service_may_save_changes_from_the_browser_in_the_target_of_a_linked_configuration() {
    let Some(system) = FakeSystem::new("systemd/system") else { return };
    system.write("srv/my files/dynflare.toml", "version = 1\nrecords = []\n");
    fs::create_dir(system.root.path().join("etc/dynflare")).expect("a new directory");
    symlink("/srv/my files/dynflare.toml", system.root.path().join("etc/dynflare/dynflare.toml"))
        .expect("a new link");
    system.service(&[], &["install"]);
    let drop_in = system.read("etc/systemd/system/dynflare.service.d/service-install-link.conf");
    assert!(drop_in.ends_with("\nReadWritePaths=\"-/srv/my files\"\n"), "{drop_in}");
}

#[test]
fn only_a_start_that_fails_for_lack_of_namespaces_gets_the_hint_about_nesting() {
    if !installed(&["/usr/bin/python3"]) {
        return;
    }
    for (status, has_hint) in [("226\n", true), ("1\n", false)] {
        let Some(system) = FakeSystem::new("systemd/system") else { return };
        system.write("opt/conversation.py", include_str!("../../support/conversation.py"));
        system.write("root/token", TOKEN);
        system.write("run/broken", "home");
        system.write("run/exit-status", status);
        let init = ["python3", "/opt/conversation.py", LAST_ANSWERS, "/opt/dynflare", "init"];
        let provider =
            ["--provider=duckdns", "--name=home", "--type=A", "--token-file=/root/token"];

        let shown = system.run(&["TERM=dumb"], &[&init[..], &provider].concat()).stdout;

        assert_eq!(shown.contains("nesting"), has_hint, "{shown}");
        assert!(shown.contains("but the service does not run with it yet"), "{shown}");
    }
}

#[test]
fn installs_an_init_script_for_openrc() {
    let Some(system) = FakeSystem::new("openrc") else { return };
    let before = system.files();
    let token = format!("CLOUDFLARE_API_TOKEN={TOKEN}");
    let (steps, _) = system.service(&[&token], &["install", "home.example.org"]);
    assert!(steps.contains(&"created /etc/init.d/dynflare".to_owned()), "{steps:?}");
    let script = system.read("etc/init.d/dynflare");
    assert!(
        script.starts_with("#!/sbin/openrc-run\n# Created by `dynflare service install`"),
        "{script}"
    );
    assert!(script.contains("\ncommand=/usr/local/bin/dynflare\n"), "{script}");
    assert_eq!(system.mode("etc/init.d/dynflare"), 0o755);
    let log = system.read("run/log");
    assert!(
        log.ends_with("rc-update --quiet add dynflare default\nrc-service dynflare restart\n"),
        "{log}"
    );
    // Root reads the secrets next to the configuration, also as a service.
    assert_eq!(system.run(&[], &["/opt/dynflare", "check"]).code, 0);
    system.service(&[], &["uninstall", "--purge"]);
    assert_eq!(system.files(), before);
}

#[test]
fn a_service_of_openrc_that_ends_at_once_is_no_success() {
    let Some(system) = FakeSystem::new("openrc") else { return };
    system.write("run/ends-at-once", "");
    let token = format!("CLOUDFLARE_API_TOKEN={TOKEN}");
    let ran = system
        .run(&[&token], &["/opt/dynflare", "service", "install", "home.example.org"])
        .exits(1);
    assert!(ran.stderr.contains("it was started, but does not answer"), "{ran:?}");

    // The init system counts it as running.
    system.write("run/broken", "");
    let ran = system.run(&[], &["/opt/dynflare", "service", "install"]);
    assert!(ran.stderr.contains("no file was changed, but the service was stopped"), "{ran:?}");
}

#[test]
fn a_service_that_openrc_is_about_to_restart_is_not_running() {
    let Some(system) = FakeSystem::new("openrc") else { return };
    system.write("etc/init.d/dynflare", "");
    system.write("run/active", "");
    let status = |process: u32| {
        system.write("run/openrc/options/dynflare/child_pid", &process.to_string());
        system.run(&[], &["/opt/dynflare", "service", "status"])
    };

    // No process can have an ID above 2^22.
    status(1 << 23)
        .exits(1)
        .says("the service is not running, because it has ended, but will be restarted soon\n");

    let silent = status(std::process::id()).exits(0);
    assert!(silent.stdout.starts_with("the service is running\n"), "{silent:?}");
    assert!(!format!("{silent:?}").contains("the service is not running"), "{silent:?}");
}

#[test]
fn a_system_without_a_supported_init_system_gets_a_hint() {
    let Some(system) = FakeSystem::new("nothing") else { return };
    let ran = system.run(&[], &["/opt/dynflare", "service", "install"]).exits(1);
    assert!(ran.stderr.contains("hint: run `/opt/dynflare generate cron`"), "{ran:?}");
    assert!(Path::new(&system.root.path().join("etc")).exists());
}
