//! Who can reach the web UI with each kind of value in `listen`, in a simulated network.

use crate::support::program::dynflare;
use crate::support::web_ui::PASSWORD;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestProcess;
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab};
use dynflare_testkit::requirements::installed;

const CLOSED: &str = "the web UI is off, because it has no password and `listen` only sets a port";

/// A public address. No packet leaves the machine, which has it.
const PUBLIC: &str = "11.22.33.99";

/// A machine without names, so that its daemon contacts nothing.
struct Machine {
    lab: NetworkLab,
    folder: Folder,
}

impl Machine {
    fn new() -> Option<Self> {
        let lab = NetworkLab::new(LabTopology::Plain)?;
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
        daemon.logs_blocking("web UI at http");
        Some([9153, 8001].map(|port| machine.statuses(port)))
    };
    let closed = [[0; 4]; 2];

    let Some([usual, other]) = statuses("", &[], &[]) else { return };
    assert!(usual[0][0] == 200 && !usual[0][1..].contains(&200), "{usual:?}");
    assert_eq!((usual[1], other), ([403; 4], closed));

    assert_eq!(statuses("listen = \":8001\"", &[], &[]), Some([closed, usual]));
    assert_eq!(statuses("", &[("DYNFLARE_LISTEN", ":8001")], &[]), Some([closed, usual]));
    assert_eq!(statuses("", &[], &["--listen", ":8001"]), Some([closed, usual]));
}

#[test]
fn public_visitors_only_read_the_status_without_a_login_at_an_address_that_the_user_has_named() {
    const OPEN: [u16; 4] = [200, 303, 200, 200];
    const WITH_LOGIN: [u16; 4] = [200, 303, 303, 303];

    let Some(machine) = Machine::new() else { return };
    let listen = format!("listen = ['0.0.0.0:8001', '[::]:8002', '{PUBLIC}:8003']");
    let daemon = machine.start(&listen, &[("DYNFLARE_PAGE_PASSWORD", PASSWORD)], &[]);
    daemon.logs_blocking("started");

    assert_eq!(machine.statuses(8001), [OPEN, WITH_LOGIN]);
    assert_eq!(machine.statuses(8002), [OPEN, WITH_LOGIN]);
    assert_eq!(machine.statuses(8003), [[0; 4], OPEN]);
    assert_eq!(machine.status(&format!("{PUBLIC}:8001"), "/healthz"), 200);
}

#[test]
fn a_port_without_a_password_opens_nothing() {
    let Some(machine) = Machine::new() else { return };
    let daemon = machine.start("listen = \":8001\"", &[], &[]);
    daemon.logs_blocking(CLOSED);
    daemon.logs_blocking("started");

    assert_eq!([9153, 8001].map(|port| machine.statuses(port)), [[[0; 4]; 2]; 2]);
}

#[dynflare_testkit::test]
async fn the_error_about_a_used_port_names_the_setting() {
    let Some(machine) = Machine::new() else { return };
    let _other = machine.lab.listen(LabHost::HOME, "0.0.0.0:9153");

    let daemon = machine.start("", &[("DYNFLARE_PAGE_PASSWORD", PASSWORD)], &[]);
    daemon.logs_blocking("choose another port with `listen = \":PORT\"`");
}
