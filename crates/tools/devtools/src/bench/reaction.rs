//! Measures how soon DNS follows an address change. The daemon runs in a lab of network namespaces.
//! The time is measured from the change to the first correct answer that `dig` receives from a real
//! BIND.

use crate::bench::page::PageRow;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestProcess;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{LabBind, LabHost, LabTopology, Miniupnpd, NetworkLab, echo_tls};
use dynflare_testkit::nameserver::{KEYS, ZONE};
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use std::fmt::Write as _;
use std::net::IpAddr;
use std::path::Path;
use std::time::{Duration, Instant};

/// The number of address changes in each case.
const CHANGES: u8 = 30;
/// The number of address changes before the daemon is restarted. More changes would not be
/// realistic: after six rounds in quick succession, the daemon starts only one every 10 s, and a
/// router may announce the loss of the old address and the new address separately.
const CHANGES_PER_RUN: u8 = 3;

/// How long a change may take before the measurement gives up.
const TIMEOUT: Duration = Duration::from_secs(120);

/// The interval of the sentinel if only it can notice the change. This is the shortest possible
/// one.
const SENTINEL: Duration = Duration::from_secs(10);

/// The sources of five operators.
const SOURCES: [(&str, &str); 5] = [
    ("ip.example.com", "198.51.100.10"),
    ("ip.example.net", "198.51.100.20"),
    ("ip.example.org", "198.51.100.30"),
    ("ip.example.edu", "198.51.100.40"),
    ("ip.example.info", "198.51.100.50"),
];

/// A way in which the daemon notices the change.
struct BenchCase {
    /// The title of its row on the page.
    title: &'static str,
    shape: LabTopology,
    announces: bool,
    sentinel: Option<Duration>,
    target: Duration,
}

impl BenchCase {
    /// The pause before a change. It is long enough for the daemon's triggers to settle, and varies
    /// so that the changes are not in step with the daemon's timers. If only the sentinel can
    /// notice the change, the changes are distributed evenly over its interval, as in practice.
    fn pause(&self, change: u8) -> Duration {
        let spread = self.sentinel.unwrap_or(Duration::from_secs(1));
        Duration::from_secs(2) + spread * u32::from(change) / u32::from(CHANGES)
    }
}

const CASES: [BenchCase; 3] = [
    BenchCase {
        title: "New address in DNS, address on this machine",
        shape: LabTopology::Direct,
        announces: false,
        sentinel: None,
        target: Duration::from_millis(500),
    },
    BenchCase {
        title: "New address in DNS, behind a router that announces it",
        shape: LabTopology::Plain,
        announces: true,
        sentinel: None,
        target: Duration::from_secs(1),
    },
    BenchCase {
        title: "New address in DNS, behind any other router, `sentinel = \"10s\"`",
        shape: LabTopology::Plain,
        announces: false,
        sentinel: Some(SENTINEL),
        target: Duration::from_secs(SENTINEL.as_secs() + 2),
    },
];

/// The result of one case.
pub(super) struct Reaction {
    title: &'static str,
    target: Duration,
    /// The times from the change to the first correct answer, sorted.
    durations: Vec<Duration>,
}

impl Reaction {
    fn worst(&self) -> Duration {
        self.durations.last().copied().unwrap_or_default()
    }

    fn median(&self) -> Duration {
        self.durations.get(self.durations.len() / 2).copied().unwrap_or_default()
    }

    fn row(&self) -> String {
        let (worst, median) = (self.worst(), self.median());
        let met = crate::bench::page::verdict(worst <= self.target);
        format!(
            "| {} | {} | {} | {} | {} | {met} |",
            self.title,
            self.durations.len(),
            seconds(self.target),
            seconds(median),
            seconds(worst)
        )
    }
}

fn seconds(span: Duration) -> String {
    format!("{:.2} s", span.as_secs_f64())
}

/// The titles of all cases.
#[cfg(test)]
pub(super) fn titles() -> impl Iterator<Item = &'static str> {
    CASES.iter().map(|case| case.title)
}

/// The results for the page.
pub(super) fn rows(reactions: &[Reaction]) -> Vec<PageRow> {
    reactions
        .iter()
        .map(|reaction| PageRow::new(reaction.title, seconds(reaction.median())))
        .collect()
}

/// The cases as Markdown.
pub(super) fn section(reactions: &[Reaction]) -> String {
    let mut text = String::from(
        "| case | changes | target (worst) | median | worst | |\n|---|--:|--:|--:|--:|---|\n",
    );
    for reaction in reactions {
        writeln!(text, "{}", reaction.row()).expect("writing to a String");
    }
    text
}

/// Measures every case with this program.
pub(super) fn measure(program: &Path) -> Result<Vec<Reaction>, String> {
    let runtime =
        tokio::runtime::Runtime::new().map_err(|error| format!("cannot start: {error}"))?;
    let _inside = runtime.enter();
    CASES.iter().map(|case| measure_case(case, program)).collect()
}

fn measure_case(case: &BenchCase, program: &Path) -> Result<Reaction, String> {
    let lab =
        NetworkLab::new(case.shape).ok_or("cannot create network namespaces on this machine")?;
    lab.set_wan(wan(0));
    let _router = if case.announces {
        Some(Miniupnpd::start(&lab).ok_or("miniupnpd is not installed")?)
    } else {
        None
    };
    let bind = LabBind::start(&lab).ok_or("BIND is not installed")?;
    let mut durations = Vec::new();
    let mut home = HomeDaemon::start(&lab, case, program);
    for change in 1..=CHANGES {
        if change % CHANGES_PER_RUN == 1 {
            home.start_again(&lab);
            // The first update after the start is not measured.
            home.wait_for_address(&lab, &bind, wan(change - 1))?;
        }
        std::thread::sleep(case.pause(change));
        let before = Instant::now();
        lab.set_wan(wan(change));
        home.wait_for_address(&lab, &bind, wan(change))?;
        durations.push(before.elapsed());
    }
    durations.sort();
    let reaction = Reaction { title: case.title, target: case.target, durations };
    // The measurement takes ten minutes. Results are printed early, so that they are not lost if a
    // later case fails.
    println!("{}", reaction.row());
    Ok(reaction)
}

/// Addresses that look public. The lab has no connection to the Internet, so nothing reaches their
/// owners.
fn wan(number: u8) -> IpAddr {
    IpAddr::from([11, 22, 33, 100 + number])
}

/// The daemon in the home network, and its sources.
struct HomeDaemon {
    command: [String; 4],
    /// `None` only during a restart.
    daemon: Option<TestProcess>,
    _folder: Folder,
    _servers: Vec<TestHttpServer>,
    _authority: CertificateAuthority,
}

impl HomeDaemon {
    fn start(lab: &NetworkLab, case: &BenchCase, program: &Path) -> Self {
        let folder = Folder::new();
        std::fs::create_dir_all(folder.path().join("state")).expect("the folder can be created");
        let authority = CertificateAuthority::new();
        let names = SOURCES.map(|(name, _)| name);
        let identity = authority.issue(&names, CertificateValidity::Current);
        lab.hosts(LabHost::HOME, &SOURCES);
        let serve = |(_, address): (&str, &str)| {
            echo_tls(lab.listen(LabHost::INTERNET, &format!("{address}:443")), &identity)
        };
        let servers = SOURCES.map(serve).into();
        let pool = names.map(|name| format!("\"url:https://{name}/\""));
        let key = KEYS[0];
        let sentinel =
            case.sentinel.map_or("off".to_owned(), |span| format!("{}s", span.as_secs()));
        let provider = format!(
            "[providers.bind]\ntype = \"rfc2136\"\nserver = \"{}\"\nkey = \"{}:{}:{}\"\n",
            LabBind::V4,
            key.algorithm,
            key.name,
            key.secret
        );
        let text = format!(
            "version = 1\n\
             records = [\"bind:{ZONE}:A:home\"]\n\
             pool = [{}]\n\
             ca_file = \"{}\"\n\
             state_dir = \"{}\"\n\
             interval = \"1h\"\n\
             sentinel = \"{sentinel}\"\n\
             confirm = false\n\
             max_changes_per_hour = 3600\n\
             {provider}",
            pool.join(", "),
            authority.file().display(),
            folder.path().join("state").display()
        );
        let file = folder.path().join("dynflare.toml").display().to_string();
        std::fs::write(&file, text).expect("the file can be written");
        let command =
            [program.display().to_string(), "run".to_owned(), "--config".to_owned(), file];
        let mut home = Self {
            command,
            daemon: None,
            _folder: folder,
            _servers: servers,
            _authority: authority,
        };
        home.start_again(lab);
        home
    }

    fn start_again(&mut self, lab: &NetworkLab) {
        self.daemon = None;
        let command = self.command.each_ref().map(String::as_str);
        self.daemon = Some(lab.spawn_in(LabHost::HOME, &command));
    }

    /// Queries the server until it returns this address and no other.
    fn wait_for_address(
        &self,
        lab: &NetworkLab,
        bind: &LabBind,
        address: IpAddr,
    ) -> Result<(), String> {
        let end = Instant::now() + TIMEOUT;
        let right = [address.to_string()];
        while bind.read(lab, LabHost::INTERNET, (&format!("home.{ZONE}"), "A")) != right {
            if Instant::now() > end {
                let log = self.daemon.as_ref().map_or_default(TestProcess::log);
                return Err(format!("the name server did not return {address} in time: {log}"));
            }
        }
        Ok(())
    }
}
