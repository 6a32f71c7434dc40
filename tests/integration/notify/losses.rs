//! A target that has lost a message: the reports, and the message to the other targets.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::harness::{TestOutput, wait_for};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use hyper::Request;
use hyper::body::Bytes;
use serde_json::Value;
use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

const WARNING: &str = "cannot notify dead (any HTTP endpoint)";

/// The server of three targets. `dead` refuses messages until it is repaired. `script` only expects
/// records.
struct Targets {
    server: TestHttpServer,
    is_repaired: Arc<AtomicBool>,
    /// The messages that `other` and `script` have received.
    messages: Arc<Mutex<Vec<String>>>,
}

impl Targets {
    async fn start() -> Self {
        let is_repaired = Arc::new(AtomicBool::new(false));
        let messages = Arc::new(Mutex::new(Vec::new()));
        let (works, received) = (Arc::clone(&is_repaired), Arc::clone(&messages));
        let server = TestHttpServer::http(handler(move |request: Request<Bytes>| {
            let path = request.uri().path();
            if path == "/other" {
                received
                    .lock()
                    .expect("no panic")
                    .push(String::from_utf8_lossy(request.body()).into_owned());
            }
            let is_accepted = path == "/other" || works.load(Ordering::SeqCst);
            let response = if is_accepted {
                reply(204, "")
            } else {
                reply(401, format!("unknown hook {path}"))
            };
            async move { response }
        }));
        Self { server: server.await, is_repaired, messages }
    }

    fn config(&self, lab: &Lab) -> String {
        let base = self.server.base();
        let config = lab.config("records = ['cloudflare:example.org:A:home']");
        format!(
            "{config}\n\
             [notify.dead]\n\
             type = 'webhook'\n\
             webhook_url = '{base}/hooks/s3cret-s3cret'\n\
             [notify.other]\n\
             type = 'webhook'\n\
             webhook_url = '{base}/other'\n\
             body = '\"{{message}}\"'\n\
             [notify.script]\n\
             type = 'webhook'\n\
             webhook_url = '{base}/other'\n"
        )
    }

    /// The messages about `dead`.
    fn reports(&self) -> Vec<String> {
        let messages = self.messages.lock().expect("no panic");
        messages.iter().filter(|message| message.contains(WARNING)).cloned().collect()
    }
}

async fn lab() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

/// Runs a command with this configuration and state directory.
async fn run(lab: &Lab, config: &str, state: &str, arguments: &[&str]) -> TestOutput {
    let config = lab.folder.file("dynflare.toml", config).display().to_string();
    let state = lab.folder.path().join(state).display().to_string();
    let variables =
        [("STATE_DIRECTORY", state.as_str()), ("CLOUDFLARE_API_TOKEN", crate::support::lab::TOKEN)];
    dynflare(["--config", &config].into_iter().chain(arguments.iter().copied()))
        .envs(&variables)
        .run()
        .await
}

#[dynflare_testkit::test]
async fn single_runs_show_a_dead_target_until_a_test_succeeds_and_report_it_once() {
    let (lab, targets) = (lab().await, Targets::start().await);
    let config = targets.config(&lab);
    let run = async |arguments: &[&str]| run(&lab, &config, "state", arguments).await;
    let file = lab.folder.path().join("state/notifications.json");

    run(&["update"]).await.exits(0);
    let saved = (
        fs::read_to_string(&file).expect("the file"),
        fs::metadata(&file).and_then(|file| file.modified()).ok(),
    );
    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    run(&["update"]).await.exits(0);
    assert_eq!(fs::metadata(&file).and_then(|file| file.modified()).ok(), saved.1);

    let [report] = &targets.reports()[..] else { panic!("{:?}", targets.reports()) };
    assert!(!report.contains("s3cret") && !saved.0.contains("s3cret"), "{report}\n{}", saved.0);
    for command in [&["status"][..], &["doctor"], &["notify", "list"]] {
        let ran = run(command).await;
        assert!([&ran.stdout, &ran.stderr].iter().any(|text| text.contains(WARNING)), "{ran:?}");
    }
    let listed: Value =
        serde_json::from_str(&run(&["notify", "list", "--json"]).await.stdout).expect("JSON");
    assert_eq!(listed["targets"][0]["problem"]["title"], WARNING);
    assert_eq!(listed["targets"][1]["problem"], Value::Null);

    targets.is_repaired.store(true, Ordering::SeqCst);
    run(&["notify", "test"]).await.exits(0);
    let status = run(&["status"]).await.exits(0);
    assert!(!status.stdout.contains(WARNING), "{status:?}");
}

#[dynflare_testkit::test]
async fn without_a_usable_state_the_other_targets_get_no_report() {
    let (lab, targets) = (lab().await, Targets::start().await);
    lab.folder.file("file", "");

    let ran = run(&lab, &targets.config(&lab), "file/state", &["update"]).await;
    assert!(ran.stderr.contains(WARNING), "{ran:?}");
    assert_eq!(targets.reports(), [""; 0]);
}

#[dynflare_testkit::test]
async fn the_daemon_stays_healthy_and_shows_a_dead_target_until_a_test_succeeds() {
    let (lab, targets) = (lab().await, Targets::start().await);
    let config = targets.config(&lab);
    let daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });

    daemon.shows(&format!("warning: {WARNING}")).await;
    daemon.asked(&["status", "--check"]).await.exits(0);

    targets.is_repaired.store(true, Ordering::SeqCst);
    daemon
        .asked(&[
            "--config",
            &daemon.lab.folder.path().join("dynflare.toml").to_string_lossy(),
            "notify",
            "test",
        ])
        .await
        .exits(0);
    let status = async || daemon.asked(&["status"]).await.stdout;
    wait_for(status, |status| !status.contains(WARNING)).await;

    daemon.stop().await;
    assert_eq!(targets.reports().len(), 1);
}
