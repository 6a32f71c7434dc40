//! Dynflare on the machine of a home, with its files and the servers that it talks to.

use super::network::{HomeLine, PYTHON};
use super::random_home::Step;
use crate::support::fake_docker::FakeDocker;
use crate::support::lab::TOKEN;
use crate::support::visitor::Visitor;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestCommand, TestOutput, TestProcess, wait_for, wait_until};
use dynflare_testkit::home_zones::{self, ZONES, zone_of};
use dynflare_testkit::http_server::{Handler, TestHttpServer, handler, reply};
use dynflare_testkit::lab::{LabHost, NetworkLab};
use dynflare_testkit::signal::Signal;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::sync::watch;

// Each trial has a machine to itself, so the ports can be fixed. Saved installations need that.
pub(super) const API: &str = "127.0.0.1:8001";
pub(super) const WEBHOOK: &str = "127.0.0.1:8002";
pub(super) const LISTEN: &str = "127.0.0.1:8003";

pub(super) const CONFIG: &str = "dynflare.toml";

/// A server needs one turn to accept a connection, and further ones to read and to answer.
const SERVER_TURNS: usize = 5;

/// What the user passes to each update check, as in a crontab or a Compose file.
#[derive(Clone, Debug, Default, Deserialize, Serialize)]
pub(super) struct Job {
    pub(super) arguments: Vec<String>,
    pub(super) variables: Vec<(String, String)>,
    pub(super) is_daemon: bool,
}

/// The result of an update check.
pub(super) struct CheckOutput {
    /// `None` for the daemon.
    pub(super) code: Option<i32>,
    /// For the daemon, this is the whole log since its start.
    pub(super) text: String,
}

/// The result of a command at a terminal.
#[derive(Deserialize)]
pub(super) struct Conversation {
    pub(super) code: i32,
    /// The output, with the answers in between.
    pub(super) shown: String,
}

pub(super) struct Installation<'l> {
    pub(super) program: String,
    pub(super) job: Job,
    pub(super) line: HomeLine<'l>,
    pub(super) cloudflare: FakeCloudflare,
    /// Cloudflare answers with a 502 when this counts down to zero.
    requests_until_failure: Arc<AtomicUsize>,
    pub(super) docker: Option<FakeDocker>,
    /// The bodies that the webhook has received.
    pub(super) notifications: watch::Receiver<Vec<Value>>,
    transcript: Vec<String>,
    daemon: Option<TestProcess>,
    _servers: [TestHttpServer; 2],
    pub(super) folder: Folder,
}

impl<'l> Installation<'l> {
    pub(super) fn new(lab: &'l NetworkLab, program: &str, records: &[FakeRecord]) -> Self {
        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        for zone in ZONES {
            cloudflare.add_zone(FakeZone::new(zone));
        }
        for record in records {
            cloudflare.add_record(zone_of(&record.name).expect("a zone"), record.clone());
        }

        let (sender, notifications) = watch::channel(Vec::new());
        let webhook = handler(move |request| {
            let body = serde_json::from_slice(request.body()).expect("JSON");
            sender.send_modify(|bodies| bodies.push(body));
            async { reply(200, "OK") }
        });
        let requests_until_failure = Arc::new(AtomicUsize::new(0));
        let api = failing_once(cloudflare.handler(), Arc::clone(&requests_until_failure));
        let servers = [(API, api), (WEBHOOK, webhook)].map(|(address, answer)| {
            TestHttpServer::http_on(lab.listen(LabHost::HOME, address), answer)
        });

        Self {
            program: program.to_owned(),
            job: Job::default(),
            line: HomeLine::new(lab),
            cloudflare,
            requests_until_failure,
            docker: None,
            notifications,
            transcript: Vec::new(),
            daemon: None,
            _servers: servers,
            folder: Folder::new(),
        }
    }

    pub(super) fn records(&self) -> Vec<FakeRecord> {
        ZONES.iter().flat_map(|zone| self.cloudflare.records(zone)).collect()
    }

    /// Lets one of the next requests to Cloudflare fail, counting from 1. With 0, none fails.
    pub(super) fn fail_request(&self, number: usize) {
        self.requests_until_failure.store(number, Ordering::Relaxed);
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// Adds a text to the configuration file.
    pub(super) fn append(&self, text: &str) {
        let config = fs::read_to_string(self.path(CONFIG)).expect("the configuration");
        let path = self.folder.file(CONFIG, &format!("{config}{text}\n"));
        fs::set_permissions(path, Permissions::from_mode(0o600)).expect("an own file");
    }

    pub(super) fn set_variable(&mut self, name: &str, value: &str) {
        self.job.variables.push((name.to_owned(), value.to_owned()));
    }

    pub(super) fn note(&mut self, text: String) {
        self.transcript.push(text);
    }

    /// Brings about the situation of the next check.
    pub(super) async fn begin(&mut self, step: &Step) {
        if step.loses_state {
            self.stop_daemon().await;
            // A refused check need not have saved anything.
            let _absent = fs::remove_dir_all(self.path("state"));
        }

        // The pool stands in for a transparent proxy's DNS server, and a daemon only reads it once.
        let pool = self.line.pool();
        self.line.connect(step.connection);
        if self.line.pool() != pool {
            self.stop_daemon().await;
        }
        self.note(format!("--- {step:?}"));
    }

    /// The program, with the variables that connect it with the test.
    pub(super) fn command(&self, arguments: &[&str]) -> TestCommand {
        self.with_variables(TestCommand::new(&self.program).args(arguments))
    }

    pub(super) fn with_variables(&self, command: TestCommand) -> TestCommand {
        command
            .current_dir(self.folder.path())
            .env("DYNFLARE_CONFIG", self.path(CONFIG))
            .env("STATE_DIRECTORY", self.path("state"))
            .env("CLOUDFLARE_API_TOKEN", TOKEN)
            .env("DYNFLARE_POOL", self.line.pool())
            .env("DYNFLARE_PANEL", "1")
            .env("DYNFLARE_QUORUM", "1")
            .env("DYNFLARE_ALLOW", "203.0.113.0/24,198.51.100.0/24,2001:db8::/32")
            .env("DYNFLARE_CONFIRM", "false")
            .env("DYNFLARE_ROUTER_EVENTS", "off")
            .env("DYNFLARE_SENTINEL", "off")
            .envs(&self.job.variables)
    }

    /// Runs a command. The harness would print the output of all trials if one of them failed.
    pub(super) async fn run(&mut self, title: &str, command: TestCommand) -> TestOutput {
        let output = tokio::task::spawn_blocking(|| TestOutput::of(&mut command.into_command()));
        let output = output.await.expect("the program has run");

        // JSON takes one line instead of a hundred.
        let json = serde_json::from_str::<Value>(&output.stdout).map(|json| format!("{json}\n"));
        let stdout = json.as_ref().unwrap_or(&output.stdout);
        self.note(format!("$ {title} (exit code {})\n{stdout}{}", output.code, output.stderr));
        output
    }

    pub(super) async fn run_program(&mut self, arguments: &[&str]) -> TestOutput {
        self.run(&arguments.join(" "), self.command(arguments)).await
    }

    /// Runs the program at a terminal. Each rule has the end of a question, and its answer.
    pub(super) async fn converse(
        &mut self,
        words: &[&str],
        rules: &[(&str, &str)],
    ) -> Conversation {
        // The first pair makes the script answer the questions in any order.
        let steps = [&[("*", "")], rules].concat();
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/support/conversation.py");
        let command = TestCommand::new(PYTHON)
            .args([script, &json!(steps).to_string(), &self.program])
            .args(words)
            .env("TERM", "dumb");

        let output = self.run(&words.join(" "), self.with_variables(command)).await.exits(0);
        serde_json::from_str(&output.stdout).expect("JSON")
    }

    async fn run_job(&mut self, words: &[&str]) -> TestOutput {
        let arguments = self.job.arguments.clone();
        let arguments: Vec<_> = arguments.iter().map(String::as_str).collect();
        self.run_program(&[words, &arguments].concat()).await
    }

    /// `None` if a daemon runs, which may already be making the changes.
    pub(super) async fn plan(&mut self) -> Option<TestOutput> {
        if self.daemon.is_some() {
            return None;
        }
        Some(self.run_job(&["plan", "--json"]).await)
    }

    /// Makes one update check. A daemon is started if necessary.
    pub(super) async fn check(&mut self) -> CheckOutput {
        let output = if self.job.is_daemon {
            if self.daemon.is_some() {
                let checks = self.wait_for_checks(1).await;
                self.run_program(&["kick"]).await.exits(0);
                self.wait_for_checks(checks + 1).await;
            } else {
                self.start_daemon(&[]).await;
                self.wait_for_checks(1).await;
            }
            CheckOutput { code: None, text: self.daemon.as_ref().expect("a daemon").log() }
        } else {
            let output = self.run_job(&[]).await;
            CheckOutput { code: Some(output.code), text: output.text() }
        };

        self.note(format!("the zone is now `{}`", home_zones::describe(&self.records())));
        output
    }

    /// Makes the first check after the user has edited the configuration.
    pub(super) async fn reload(&mut self) {
        let Some(daemon) = &self.daemon else {
            self.check().await;
            return;
        };

        let checks = self.wait_for_checks(1).await;
        daemon.signal(Signal::HUP);
        self.wait_for_checks(checks + 1).await;
    }

    /// Makes a check that reads the files and all records.
    pub(super) async fn check_everything(&mut self) -> CheckOutput {
        if self.daemon.is_some() {
            self.reload().await;
        }
        self.check().await
    }

    pub(super) fn has_daemon(&self) -> bool {
        self.daemon.is_some()
    }

    /// Starts the daemon, and waits until it listens.
    pub(super) async fn start_daemon(&mut self, variables: &[(&str, PathBuf)]) -> Visitor {
        let mut daemon = self.command(&["run", "--listen", LISTEN]).envs(variables).spawn();
        wait_until("the daemon listens", async || {
            assert!(daemon.is_running(), "the daemon has ended");
            TcpStream::connect(LISTEN).await.is_ok()
        })
        .await;

        self.daemon = Some(daemon);
        visitor()
    }

    /// Waits until the daemon has made this many checks and is idle, and returns their number.
    pub(super) async fn wait_for_checks(&self, count: u64) -> u64 {
        let read_status = async || {
            let body = visitor().send("GET", "/status", "", "").await.body;
            let report: Value = serde_json::from_str(&body).unwrap_or_default();
            report.get("status").unwrap_or(&report).clone()
        };
        let checks = |status: &Value| status["counters"]["rounds"].as_u64().unwrap_or_default();

        let is_done = |status: &Value| checks(status) >= count && status["in_round"] == false;
        checks(&wait_for(read_status, is_done).await)
    }

    /// Waits until no request of the daemon is open, which a jump of its clock would time out. After
    /// a check, it may still verify its token, or send a notification.
    ///
    /// The servers run on this thread and answer at once. So if the daemon keeps sleeping while they
    /// get their turns, it waits for none of them.
    pub(super) async fn wait_until_quiet(&self) {
        let daemon = self.daemon.as_ref().expect("a daemon").id();
        wait_until("the daemon is quiet", async || {
            let before = sleeping_threads(daemon);
            for _ in 0..SERVER_TURNS {
                tokio::time::sleep(Duration::from_millis(1)).await;
            }
            before.is_some() && sleeping_threads(daemon) == before
        })
        .await;
    }

    /// Returns the daemon's log once it contains a text. A thread of its own writes the log, so a
    /// line can arrive after the end of its check.
    pub(super) async fn wait_for_log(&self, text: &str) -> String {
        let daemon = self.daemon.as_ref().expect("a daemon");
        wait_for(async || daemon.log(), |log| log.contains(text)).await
    }

    /// Lets a daemon send its last notifications. Returns its log.
    pub(super) async fn stop_daemon(&mut self) -> String {
        let Some(mut daemon) = self.daemon.take() else { return String::new() };
        daemon.signal(Signal::TERM);
        wait_until("the daemon ends", async || !daemon.is_running()).await;

        let log = daemon.log();
        self.note(format!("$ run\n{log}"));
        log
    }

    /// Returns all commands with their output.
    pub(super) async fn finish(mut self) -> String {
        self.stop_daemon().await;
        self.transcript.join("\n")
    }
}

/// How often each thread of a process has fallen asleep. `None` unless all of them sleep now.
fn sleeping_threads(process: u32) -> Option<Vec<String>> {
    let mut counts = Vec::new();
    for thread in fs::read_dir(format!("/proc/{process}/task")).ok()? {
        let status = fs::read_to_string(thread.ok()?.path().join("status")).ok()?;
        if !status.contains("State:\tS") {
            return None;
        }
        counts.extend(status.lines().find(|line| line.starts_with("voluntary")).map(str::to_owned));
    }
    Some(counts)
}

fn failing_once(api: Handler, countdown: Arc<AtomicUsize>) -> Handler {
    Arc::new(move |request| {
        let count = |left: usize| left.checked_sub(1);
        match countdown.try_update(Ordering::Relaxed, Ordering::Relaxed, count) {
            Ok(1) => Box::pin(async { reply(502, "Bad gateway") }),
            _ => api(request),
        }
    })
}

pub(super) fn visitor() -> Visitor {
    Visitor { address: LISTEN.to_owned(), ..Visitor::default() }
}
