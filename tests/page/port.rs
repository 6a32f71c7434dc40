//! `listen` with a port alone, and how it differs from a full address.

use crate::support::configured_user::ConfiguredUser;
use crate::support::program::dynflare;
use crate::support::web_ui::{PASSWORD, start_web_ui};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestProcess, wait_until};
use dynflare_testkit::lab::{Lab, LabHost, LabTopology};
use dynflare_testkit::requirements::installed;

const OPEN_ROUTES: &str = "programs can read /status and /metrics without a login";

const CLOSED: &str = "the page stays closed, because `listen` only has a port";

/// A public address. No packet leaves the machine, which has it.
const PUBLIC: &str = "11.22.33.99";

/// A machine without names, so that its daemon contacts nothing.
struct Machine {
    lab: Lab,
    folder: Folder,
}

impl Machine {
    fn new() -> Option<Self> {
        let lab = Lab::new(LabTopology::Plain)?;
        lab.ip(LabHost::HOME, &format!("address add {PUBLIC}/32 dev lo"));
        installed(&["curl", "env"]).then(|| Self { lab, folder: Folder::new() })
    }

    /// Starts a daemon with these settings, variables and arguments.
    fn start(&self, settings: &str, variables: &[(&str, &str)], arguments: &[&str]) -> TestProcess {
        let text = format!("version = 1\nrecords = []\n{settings}");
        let config = self.folder.file("dynflare.toml", &text).display().to_string();
        let state = self.folder.path().join("state").display().to_string();

        let run = dynflare(["run", "--config", &config, "--state-dir", &state]);
        self.lab.spawn(LabHost::HOME, run.args(arguments).envs(variables))
    }

    /// The status of the response, or 0 without a connection. The sender has the server's address.
    fn status(&self, address: &str, path: &str) -> u16 {
        let url = format!("http://{address}{path}");
        let curl = ["curl", "-s", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", &url];
        let output = self.lab.run_in(LabHost::HOME, &curl);
        output.stdout.parse().expect("a status")
    }

    /// The statuses of all kinds of routes, for a local and for a public sender.
    fn statuses(&self, port: u16) -> [[u16; 4]; 2] {
        ["127.0.0.1", PUBLIC].map(|host| {
            ["/login", "/", "/status", "/metrics"]
                .map(|path| self.status(&format!("{host}:{port}"), path))
        })
    }
}

#[test]
fn a_port_alone_moves_the_page_with_all_its_protections() {
    let password = ("DYNFLARE_PAGE_PASSWORD", PASSWORD);
    let statuses = |settings: &str, variables: &[(&str, &str)], arguments: &[&str]| {
        let machine = Machine::new()?;
        let daemon = machine.start(settings, &[&[password], variables].concat(), arguments);
        daemon.logs_blocking("status pages at http");
        Some([9153, 8001].map(|port| machine.statuses(port)))
    };
    let closed = [[0; 4]; 2];

    let Some([usual, other]) = statuses("", &[], &[]) else { return };
    assert!(usual[0][0] == 200 && !usual[0][1..].contains(&200), "{usual:?}");
    assert_eq!((usual[1], other), ([403; 4], closed));

    assert_eq!(statuses("listen = \":8001\"", &[], &[]), Some([closed, usual]));
    assert_eq!(statuses("", &[("DYNFLARE_LISTEN", ":8001")], &[]), Some([closed, usual]));
    assert_eq!(statuses("", &[], &["--listen", ":8001"]), Some([closed, usual]));

    let open = [200, usual[0][1], 200, 200];
    assert_eq!(statuses("", &[], &["--listen", "0.0.0.0:8001"]), Some([closed, [open; 2]]));
}

#[test]
fn a_port_without_a_password_opens_nothing() {
    let Some(machine) = Machine::new() else { return };
    let daemon = machine.start("listen = \":8001\"", &[], &[]);
    daemon.logs_blocking(CLOSED);
    daemon.logs_blocking("started");

    assert_eq!([9153, 8001].map(|port| machine.statuses(port)), [[[0; 4]; 2]; 2]);
}

#[tokio::test]
async fn the_error_about_a_used_port_names_the_setting() {
    let Some(machine) = Machine::new() else { return };
    let _other = machine.lab.listen(LabHost::HOME, "0.0.0.0:9153");

    let daemon = machine.start("", &[("DYNFLARE_PAGE_PASSWORD", PASSWORD)], &[]);
    daemon.logs_blocking("choose another port with `listen = \":PORT\"`");
}

#[tokio::test]
async fn the_command_saves_a_port_and_the_page_closes_with_its_password() {
    let home = ConfiguredUser::new().await;
    let file = home.lab.folder.file("new", PASSWORD).display().to_string();
    let ran = home.run(&["page", "--password-file", &file, "--listen", ":8001"]).await.exits(0);
    assert!(ran.stderr.contains(":8001/") && !ran.stderr.contains(OPEN_ROUTES), "{ran:?}");
    assert!(!ran.stderr.contains(CLOSED), "{ran:?}");
    home.run(&["check"]).await.exits(0).warns("");

    let shown = home.run(&["config"]).await.exits(0).stdout;
    let is_port = |line: &str| line.starts_with("listen ") && line.contains(" :8001 ");
    assert!(shown.lines().any(is_port), "{shown}");

    let ran = home.run(&["page", "--off"]).await.exits(0);
    assert!(!ran.stderr.contains("stays open"), "{ran:?}");
    let ran = home.run(&["check"]).await.exits(0);
    assert!(ran.stderr.contains(CLOSED), "{ran:?}");
}

#[tokio::test]
async fn a_port_alone_excludes_other_values() {
    let home = ConfiguredUser::new().await;
    for (listen, expected) in [
        (":8001,:8002", "`:8001` is one of several"),
        ("127.0.0.1:9153,:8001", "`:8001` is one of several"),
        ("8001", "write a port like `:8001`"),
        (":65536", "write a port like `:8001`"),
    ] {
        let ran = home.run_with(&["check"], &[("DYNFLARE_LISTEN", listen)]).await.exits(2);
        assert!(ran.stderr.contains(expected), "{ran:?}");
    }
}

#[tokio::test]
async fn doctor_says_once_that_a_full_address_lets_programs_read_without_a_login() {
    let home = ConfiguredUser::new().await;
    for (listen, password, expected) in
        [("127.0.0.1:8001,[::1]:8001", PASSWORD, 1), (":8001", PASSWORD, 0), ("127.0.0.1:1", "", 0)]
    {
        let variables = [("DYNFLARE_LISTEN", listen), ("DYNFLARE_PAGE_PASSWORD", password)];
        let ran = home.run_with(&["doctor", "-v"], &variables).await;
        let words = ran.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
        assert_eq!(words.matches(OPEN_ROUTES).count(), expected, "{ran:?}");
    }
}

#[tokio::test]
async fn the_log_says_so_once_when_the_page_gets_a_password() {
    let home = ConfiguredUser::new().await;
    let (daemon, _) = start_web_ui(home.words(&["run"]), &[]).await;

    for password in [PASSWORD, "battery-staple"] {
        let file = home.lab.folder.file("new", password).display().to_string();
        home.run(&["page", "--password-file", &file]).await.exits(0);
    }

    let count = |text: &str| daemon.log().matches(text).count();
    wait_until("both passwords are loaded", async || count("reloaded") >= 2).await;
    assert_eq!(count(OPEN_ROUTES), 1);
}
