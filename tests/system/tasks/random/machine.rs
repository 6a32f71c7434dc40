//! A machine with a small disk, the fake Cloudflare, Knot and a write-only provider. The first two
//! have the zone `example.org`.

use super::model::{Account, DnsRecord, INITIAL_RECORDS, Slot, TaskOutcome};
use super::{variable, whole_names};
use crate::support::lab::Lab;
use crate::support::program::BINARY;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::dyndns2::FakeDyndns2;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestCommand, TestProcess};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::nameserver::{self, KEYS, NameServerKind, TestNameServer, TestTsigKey, ZONE};
use dynflare_testkit::requirements::is_privileged;
use serde_json::Value;
use std::cell::{Cell, RefCell};
use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::{Instant, sleep};

/// The files with tokens for `login`, and their contents. The last one cannot write.
pub(super) const TOKENS: [(&str, &str); 3] = [
    ("first", "cfut_theFirstTokenOfTheRandomTest0123456789abcdefghi"),
    ("second", "cfut_theSecondTokenOfTheRandomTest0123456789abcdefgh"),
    ("read-only", "cfut_theReadOnlyTokenOfTheRandomTest0123456789abcdef"),
];

/// Mounts a small file system on `$0` in a mount namespace, and keeps it until standard input ends.
const MOUNT: &str = "mount -t tmpfs -o size=1m none \"$0\" && echo mounted && exec cat";

/// How Cloudflare answers. The numbers are the requests that still succeed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ProviderBehaviour {
    Slow(Duration),
    RefusesWritesAfter(u64),
    FailsAfter(u64),
}

pub(super) struct Machine {
    seed: u64,
    lab: Lab,
    knot: TestNameServer,
    pub(super) write_only: FakeDyndns2,
    behaviour: Arc<Mutex<Option<ProviderBehaviour>>>,
    _api: TestHttpServer,
    /// The directory with the configuration and the state, as the program sees it.
    folder: Folder,
    /// The process that keeps the small disk. Only root can mount it.
    disk: Option<std::process::Child>,
    daemon: RefCell<Option<TestProcess>>,
    has_daemon: bool,
    address_number: u8,
    /// How long the last undisturbed task has taken.
    task_time: Cell<Duration>,
    log: RefCell<Vec<String>>,
}

pub(super) struct RunningCommand<'m> {
    machine: &'m Machine,
    line: String,
    process: TestProcess,
}

pub(super) struct EndedCommand {
    /// `None` if it was killed.
    pub(super) code: Option<i32>,
    pub(super) text: String,
}

impl Machine {
    /// `None` if Knot is not installed.
    pub(super) async fn new(seed: u64, has_daemon: bool) -> Option<Self> {
        let (knot, lab) = (TestNameServer::start(NameServerKind::Knot)?, Lab::new().await);
        lab.cloudflare.add_zone(FakeZone::new(ZONE));
        whole_names::add_records(&lab.cloudflare);
        let write_only = whole_names::start_write_only_provider().await;
        let behaviour = Arc::default();
        let api = serve_cloudflare(&lab, Arc::clone(&behaviour)).await;

        let folder = Folder::new();
        let disk = is_privileged().then(|| mount_disk(folder.path()));

        let TestTsigKey { name, algorithm, secret } = KEYS[0];
        let settings = format!(
            "confirm = false\n\
             router_events = \"off\"\n\
             max_changes_per_hour = 1000\n\
             {INITIAL_RECORDS}\n\
             providers.rfc2136 = {{ server = \"{}\", key = \"{algorithm}:{name}:{secret}\" }}\n\
             providers.noip = {{ base_url = \"{}\", username = \"me\", password = \"made-up\" }}",
            knot.v4(),
            write_only.base()
        );
        let table = "[providers.cloudflare]\n";
        let config = lab
            .config_at(&settings, api.base())
            .replace(table, &format!("{table}token = \"file:token\"\n"));

        let (daemon, task_time, log) =
            (RefCell::default(), Cell::new(Duration::from_millis(100)), RefCell::default());
        let machine = Self {
            seed,
            lab,
            knot,
            write_only,
            behaviour,
            _api: api,
            folder,
            disk,
            daemon,
            has_daemon,
            address_number: 7,
            task_time,
            log,
        };
        machine.write("dynflare.toml", &config);
        machine.write("token", TOKENS[0].1);
        for (file, token) in TOKENS {
            let permissions = if file == "read-only" {
                FakePermissions::all().read_only()
            } else {
                FakePermissions::all()
            };
            machine.lab.cloudflare.add_token(token, permissions);
            machine.write(file, token);
        }

        machine
            .lab
            .cloudflare
            .add_record(ZONE, FakeRecord::new("A", "foreign.example.org", "198.51.100.4"));
        machine
            .lab
            .cloudflare
            .add_record(ZONE, FakeRecord::new("TXT", "both.example.org", "\"foreign\""));
        machine.knot.change(
            "update add foreign.example.org 300 A 198.51.100.4\n\
             update add both.example.org 300 TXT foreign\n",
        );
        Some(machine)
    }

    pub(super) fn cloudflare(&self) -> &FakeCloudflare {
        &self.lab.cloudflare
    }

    pub(super) fn log(&self, line: String) {
        self.log.borrow_mut().push(line);
    }

    /// Fails with everything that has happened, unless the condition is true.
    #[track_caller]
    pub(super) fn expect(&self, condition: bool, problem: impl FnOnce() -> String) {
        let context = || [self.log.borrow().join("\n"), self.read("dynflare.toml")].join("\n\n");
        assert!(condition, "{}\n\nseed {} failed: {}", context(), self.seed, problem());
    }

    /// The path of a file for this process, which is outside the mount namespace.
    fn path(&self, name: &str) -> PathBuf {
        let root = self.disk.as_ref().map_or_default(|disk| format!("/proc/{}/root", disk.id()));
        format!("{root}{}", self.folder.path().join(name).display()).into()
    }

    pub(super) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect("the file exists")
    }

    /// Saves a file as an editor does.
    pub(super) fn write(&self, name: &str, text: &str) {
        fs::write(self.path("edited"), text)
            .and_then(|()| fs::rename(self.path("edited"), self.path(name)))
            .expect("the disk has room");
    }

    pub(super) fn address(&self) -> String {
        format!("203.0.113.{}", self.address_number)
    }

    pub(super) fn change_address(&mut self) {
        self.address_number += 1;
        self.log(format!("the address is {}", self.address()));
        (0..self.lab.sources.len()).for_each(|source| self.lab.say(source, &self.address()));
    }

    pub(super) fn set_provider(&self, behaviour: ProviderBehaviour) {
        *self.behaviour.lock().expect("no handler panics") = Some(behaviour);
    }

    pub(super) fn fill_disk(&self) {
        if self.disk.is_some() {
            fs::write(self.path("filler"), vec![1; 2 << 20]).expect_err("the disk is smaller");
        }
    }

    pub(super) fn end_trouble(&self) {
        *self.behaviour.lock().expect("no handler panics") = None;
        fs::remove_file(self.path("filler")).ok();
    }

    /// Waits until Knot has applied an update that a killed process has sent. It applies them in
    /// order.
    pub(super) fn wait_for_knot(&self) {
        self.knot.change("update add foreign.example.org 300 A 198.51.100.4");
    }

    pub(super) fn task_time(&self) -> Duration {
        self.task_time.get()
    }

    pub(super) fn has_daemon(&self) -> bool {
        self.has_daemon
    }

    fn command(&self, words: &[impl AsRef<str>]) -> TestCommand {
        let program = variable("DYNFLARE_TEST_PROGRAM").unwrap_or_else(|| BINARY.to_owned());
        let mut command = TestCommand::new(program);
        if let Some(disk) = &self.disk {
            command = command.behind(["nsenter", "--mount", "--target", &disk.id().to_string()]);
        }

        let in_folder =
            |word: &str| word.replace("./", &format!("{}/", self.folder.path().display()));
        let words = words.iter().map(AsRef::as_ref).chain([
            "--config",
            "./dynflare.toml",
            "--state-dir",
            "./state",
        ]);
        command.args(words.map(in_folder))
    }

    pub(super) fn start(&self, words: &[impl AsRef<str>]) -> RunningCommand<'_> {
        RunningCommand {
            machine: self,
            line: words.iter().map(AsRef::as_ref).collect::<Vec<_>>().join(" "),
            process: self.command(words).spawn(),
        }
    }

    /// Runs a single check, or starts one in the daemon. A daemon that was killed is started again
    /// first.
    pub(super) async fn check(&self, kill_after: Option<Duration>) {
        if !self.has_daemon {
            self.start(&["update"]).finish(kill_after).await;
            return;
        }

        if self.daemon.borrow().is_none() {
            *self.daemon.borrow_mut() = Some(self.command(&["run"]).spawn());
        }
        self.start(&["kick"]).finish(None).await;

        if let Some(time) = kill_after {
            sleep(time).await;
            let mut daemon = self.daemon.take().expect("it was started");
            daemon.kill();
            self.log(format!("the daemon is killed after:\n{}", daemon.log()));
        }
    }

    /// The A records of a name.
    pub(super) fn records(&self, Slot { account, name }: Slot) -> Vec<DnsRecord> {
        let name = format!("{name}.{ZONE}");
        match account {
            Account::Cloudflare => {
                let records = self
                    .lab
                    .cloudflare
                    .records(ZONE)
                    .into_iter()
                    .filter(|record| record.name == name && record.rtype == "A");
                records
                    .map(|record| DnsRecord { address: record.content, ttl: record.ttl })
                    .collect()
            }
            Account::Knot => nameserver::read(self.knot.v4(), &name, "A")
                .into_iter()
                .map(|(ttl, address)| DnsRecord { address, ttl })
                .collect(),
        }
    }

    /// The records that no task names, and all options other than the TTL.
    pub(super) fn foreign_data(&self) -> Vec<String> {
        let is_foreign =
            |record: &FakeRecord| record.name.starts_with("foreign.") || record.rtype != "A";
        let has_options = |record: &FakeRecord| {
            record.proxied
                || !record.tags.is_empty()
                || record.comment.as_deref() != Some("dynflare")
        };
        let records = self
            .lab
            .cloudflare
            .records(ZONE)
            .into_iter()
            .filter(|record| is_foreign(record) || has_options(record));

        let at_knot = [("foreign", "A"), ("both", "TXT")].map(|(name, rtype)| {
            nameserver::read(self.knot.v4(), &format!("{name}.{ZONE}"), rtype)
        });
        records.map(|record| format!("{record:?}")).chain([format!("{at_knot:?}")]).collect()
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        drop(self.daemon.take());
        if let Some(mut disk) = self.disk.take() {
            disk.wait().expect("it ends with its standard input");
        }
    }
}

fn mount_disk(folder: &std::path::Path) -> std::process::Child {
    let mut command = std::process::Command::new("unshare");
    command
        .args(["--mount", "sh", "-c", MOUNT])
        .arg(folder)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped());
    let mut child = command.spawn().expect("unshare is installed");

    let line = BufReader::new(child.stdout.as_mut().expect("a pipe")).lines().next();
    assert_eq!(line.and_then(Result::ok).as_deref(), Some("mounted"));
    child
}

async fn serve_cloudflare(
    lab: &Lab,
    behaviour: Arc<Mutex<Option<ProviderBehaviour>>>,
) -> TestHttpServer {
    let cloudflare = lab.cloudflare.handler();
    let answer = move |request: hyper::Request<_>| {
        let is_write = request.method() != hyper::Method::GET;
        let mut behaviour = behaviour.lock().expect("no handler panics");
        let (delay, failure) = match &mut *behaviour {
            Some(ProviderBehaviour::Slow(delay)) => (*delay, None),
            Some(ProviderBehaviour::RefusesWritesAfter(0)) if is_write => {
                (Duration::ZERO, Some(503))
            }
            Some(ProviderBehaviour::FailsAfter(0)) => (Duration::ZERO, Some(500)),
            Some(ProviderBehaviour::RefusesWritesAfter(_)) if !is_write => (Duration::ZERO, None),
            Some(
                ProviderBehaviour::RefusesWritesAfter(count) | ProviderBehaviour::FailsAfter(count),
            ) => {
                *count -= 1;
                (Duration::ZERO, None)
            }
            None => (Duration::ZERO, None),
        };

        let cloudflare = Arc::clone(&cloudflare);
        async move {
            sleep(delay).await;
            let response = match failure {
                Some(status) => reply(status, "the test lets this request fail"),
                None => cloudflare(request).await,
            };
            sleep(delay).await;
            response
        }
    };
    TestHttpServer::http(handler(answer)).await
}

impl RunningCommand<'_> {
    /// Waits for the end, or kills the command after some time.
    pub(super) async fn finish(mut self, kill_after: Option<Duration>) -> EndedCommand {
        let start = Instant::now();
        if let Some(time) = kill_after {
            sleep(time).await;
            self.process.kill();
        }
        let output = self.process.finish().await;
        let text = output.text();
        let code = (output.code >= 0).then_some(output.code);

        if !self.line.starts_with("status") && self.line != "kick" {
            self.machine.log(format!("$ dynflare {}: {code:?}\n{text}", self.line));
        }
        if self.line.starts_with("add")
            && code == Some(0)
            && self.machine.behaviour.lock().is_ok_and(|behaviour| behaviour.is_none())
        {
            self.machine.task_time.set(start.elapsed());
        }
        EndedCommand { code, text }
    }
}

impl EndedCommand {
    pub(super) fn outcome(&self) -> TaskOutcome {
        match self.code {
            Some(0) => TaskOutcome::Acknowledged,
            Some(_) => TaskOutcome::Failed { lists_remains: self.text.contains("may remain") },
            None => TaskOutcome::Killed,
        }
    }

    /// The value at the start of the output.
    pub(super) fn json(&self) -> Value {
        serde_json::Deserializer::from_str(&self.text)
            .into_iter()
            .next()
            .and_then(Result::ok)
            .unwrap_or_default()
    }
}
