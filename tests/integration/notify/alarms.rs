//! Failures that last: what monitors learn across restarts, and alarms that did not arrive.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakePermissions, FakeZone};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use rustix::process::Signal;
use serde_json::Value;
use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

const RECORD: &str = "records = ['cloudflare:example.org:A:home']";
const HOUR: u64 = 60 * 60;

/// The server of all targets. It refuses requests for `/phone` until it is repaired.
struct Targets {
    server: TestHttpServer,
    is_repaired: Arc<AtomicBool>,
    /// The path and body of each request.
    requests: watch::Receiver<Vec<String>>,
}

impl Targets {
    async fn start() -> Self {
        let is_repaired = Arc::new(AtomicBool::new(false));
        let (sender, requests) = watch::channel(Vec::new());
        let works = Arc::clone(&is_repaired);
        let server = TestHttpServer::http(handler(move |request| {
            let (path, body) = (request.uri().path(), String::from_utf8_lossy(request.body()));
            let status = if path != "/phone" || works.load(Ordering::SeqCst) { 200 } else { 401 };
            sender.send_modify(|requests| requests.push(format!("{path} {body}")));
            async move { reply(status, "OK") }
        }));
        Self { server: server.await, is_repaired, requests }
    }

    fn monitor(&self) -> String {
        format!("[notify.healthchecks]\nping_url = '{}/ping'\n", self.server.base())
    }

    fn webhook(&self, name: &str) -> String {
        let url = format!("{}/{name}", self.server.base());
        format!("[notify.{name}]\ntype = 'webhook'\nwebhook_url = '{url}'\non = ['failing']\n")
    }

    fn received(&self, start: &str) -> Vec<String> {
        let requests = self.requests.borrow();
        requests.iter().filter(|request| request.starts_with(start)).cloned().collect()
    }

    async fn wait_for(&self, start: &str, count: usize) {
        let mut changes = self.requests.clone();
        while self.received(start).len() < count {
            let change = timeout(Duration::from_secs(60), changes.changed()).await;
            assert!(change.is_ok(), "{count} times {start}: {:?}", self.received(""));
        }
    }
}

async fn lab() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

/// Runs an update with the daemon's state directory.
async fn update(lab: &Lab, config: &str) {
    let file = lab.folder.file("dynflare.toml", config).display().to_string();
    let state = Daemon::state(lab).display().to_string();
    let variables = [("STATE_DIRECTORY", state), ("CLOUDFLARE_API_TOKEN", TOKEN.to_owned())];
    dynflare(["update", "--config", &file]).envs(&variables).run().await;
}

/// Changes a time in each entry of a list in a file. Returns the number of entries.
fn change_times(file: &Path, [list, field]: [&str; 2], change: impl Fn(u64) -> u64) -> usize {
    let text = fs::read_to_string(file).expect("the file exists");
    let mut content: Value = serde_json::from_str(&text).expect("JSON");
    let Some(entries) = content.get_mut(list).and_then(Value::as_array_mut) else { return 0 };

    let count = entries.len();
    for entry in entries {
        entry[field] = change(entry[field].as_u64().expect("a time")).into();
    }
    fs::write(file, content.to_string()).expect("the file can be written");
    count
}

/// Lets this time pass for the alarms that targets lack. Returns their number.
fn age_alarms(lab: &Lab, seconds: u64) -> usize {
    let file = Daemon::state(lab).join("notifications.json");
    change_times(&file, ["alarms", "due"], |due| due - seconds)
}

/// Restarts the daemon as if its record had been failing for this time.
async fn restart_after(daemon: &mut Daemon, seconds: u64) {
    daemon.signal(Signal::TERM);
    daemon.process.finish().await;

    let since = dynflare_engine::now().as_secs() - seconds;
    let file = daemon.state.join("memory.json");
    assert_eq!(change_times(&file, ["troubles", "since"], |_| since), 1);
    daemon.again(&[]);
}

#[dynflare_testkit::test]
async fn a_failure_is_pinged_five_minutes_after_its_saved_start_and_no_restart_pings_a_success() {
    let (lab, targets) = (Lab::new().await, Targets::start().await);
    let config = lab.config(&format!("interval = '1d'\n{RECORD}")) + &targets.monitor();
    let mut daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });

    // The account lacks the zone.
    daemon.shows("failing").await;
    restart_after(&mut daemon, 298).await;
    assert_eq!(targets.received("/ping/fail"), [""; 0]);
    targets.wait_for("/ping/fail", 1).await;
    daemon.asked(&["status", "--check"]).await.exits(0);

    // The five minutes do not apply to a failure that the monitor already has.
    restart_after(&mut daemon, 0).await;
    targets.wait_for("/ping/fail", 2).await;
    assert_eq!(targets.received("/ping "), [""; 0]);

    daemon.lab.cloudflare.add_zone(FakeZone::new("example.org"));
    restart_after(&mut daemon, HOUR).await;
    targets.wait_for("/ping OK", 1).await;
}

#[dynflare_testkit::test]
async fn the_first_ping_waits_for_a_platform_that_is_slow_to_fail() {
    let (lab, targets) = (lab().await, Targets::start().await);
    let docker = TestHttpServer::http(handler(|_| async {
        sleep(Duration::from_secs(1)).await;
        reply(500, "")
    }))
    .await;
    let discovery =
        format!("[discovery]\ndomains = ['example.org']\ndocker = '{}'\n", docker.base());
    let config = lab.config(RECORD) + &discovery + &targets.monitor();
    let _daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });

    targets.wait_for("/ping/fail", 1).await;
    assert_eq!(targets.received("/ping "), [""; 0]);
}

#[dynflare_testkit::test]
async fn single_runs_repeat_a_missing_alarm_hourly_with_the_current_cause_until_it_arrives() {
    let (lab, targets) = (Lab::new().await, Targets::start().await);
    let config = lab.config(RECORD) + &targets.webhook("phone") + &targets.webhook("other");
    let attempts_after = async |seconds| {
        age_alarms(&lab, seconds);
        update(&lab, &config).await;
        targets.received("/phone").len()
    };

    // The account lacks the zone.
    update(&lab, &config).await;
    assert_eq!(attempts_after(HOUR - 300).await, 1);
    assert_eq!(attempts_after(300).await, 2);
    assert_eq!(attempts_after(300).await, 2);

    lab.cloudflare.remove_token(TOKEN);
    targets.is_repaired.store(true, Ordering::SeqCst);
    assert_eq!(attempts_after(HOUR).await, 3);
    assert_eq!(attempts_after(HOUR).await, 3);

    let alarms = targets.received("/phone");
    let [first, last] = [0, 2].map(|index| alarms[index].contains("expired"));
    assert!(!first && last, "{alarms:?}");
    assert_eq!(targets.received("/other").len(), 1);
}

#[dynflare_testkit::test]
async fn an_alarm_is_not_repeated_after_its_failure_has_ended_or_to_a_program_that_has_run() {
    let (lab, targets) = (lab().await, Targets::start().await);
    let script = "[notify.program]\ncommand = ['/bin/sh', '-c', 'exit 1']\n";
    let config = lab.config(RECORD) + &targets.webhook("phone") + script;

    lab.cloudflare.remove_token(TOKEN);
    update(&lab, &config).await;
    assert_eq!(age_alarms(&lab, HOUR), 1);

    lab.cloudflare.add_token(TOKEN, FakePermissions::all());
    update(&lab, &config).await;
    assert_eq!((age_alarms(&lab, HOUR), targets.received("/phone").len()), (0, 1));
}

#[dynflare_testkit::test]
async fn the_daemon_repeats_a_missing_alarm_without_waiting_for_its_next_check() {
    let (lab, targets) = (Lab::new().await, Targets::start().await);
    let config = lab.config(&format!("interval = '1d'\n{RECORD}")) + &targets.webhook("phone");
    let mut daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });

    // The account lacks the zone.
    daemon.shows("cannot notify phone").await;
    daemon.process.kill();
    let (file, soon) =
        (daemon.state.join("notifications.json"), dynflare_engine::now().as_secs() + 2);
    assert_eq!(change_times(&file, ["alarms", "due"], |_| soon), 1);

    targets.is_repaired.store(true, Ordering::SeqCst);
    daemon.again(&[]);
    targets.wait_for("/phone", 2).await;

    daemon.signal(Signal::TERM);
    daemon.process.finish().await;
    assert_eq!(change_times(&file, ["alarms", "due"], |due| due), 0);
}
