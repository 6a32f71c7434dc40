//! Consecutive single runs, as cron starts them: notifications, state kept between runs, and
//! messages that are not repeated.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use crate::support::state::pass_time;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::sync::{Arc, Mutex};

const RECORD: &str = "records = [\"cloudflare:example.org:A:home\"]";
/// A token that the fake Cloudflare does not know.
const REVOKED: &str = "cfut_nobodyKnowsThisTokenAnyMore0123456789abcdefghijk";
const HOME: &str = "home.example.org A at cloudflare: ";

/// A lab with a notification server: messages arrive at `/news/KIND` and pings at `/ping`. The
/// server refuses requests to paths that begin with `/no`.
struct CronJob {
    lab: Lab,
    told: Arc<Mutex<Vec<String>>>,
    server: TestHttpServer,
}

impl CronJob {
    async fn new() -> Self {
        let lab = Lab::new().await;
        lab.cloudflare.add_zone(FakeZone::new("example.org"));
        let told: Arc<Mutex<Vec<String>>> = Arc::default();
        let log = Arc::clone(&told);
        let server = TestHttpServer::http(handler(move |request| {
            let path = request.uri().path().to_owned();
            let status = if path.starts_with("/no") { 403 } else { 200 };
            log.lock().expect("the mutex is not poisoned").push(path);
            async move { reply(status, "") }
        }));
        Self { lab, told, server: server.await }
    }

    async fn run(&self, tables: &str, token: &str, arguments: &[&str]) -> TestOutput {
        self.run_for(RECORD, tables, token, arguments).await
    }

    async fn run_for(
        &self,
        records: &str,
        tables: &str,
        token: &str,
        arguments: &[&str],
    ) -> TestOutput {
        let path = self
            .lab
            .folder
            .file("dynflare.toml", &format!("{}\n{tables}", self.lab.config(records)));
        fs::set_permissions(&path, Permissions::from_mode(0o600)).expect("the test owns the file");
        let mut all = vec!["--config".to_owned(), path.display().to_string()];
        all.extend(arguments.iter().map(|argument| (*argument).to_owned()));
        let state = self.lab.folder.path().join("state").display().to_string();
        let variables = [("CLOUDFLARE_API_TOKEN", token), ("STATE_DIRECTORY", &state)];
        dynflare(all).envs(&variables).run().await
    }

    /// Runs the program with all notification targets. Returns the requests they received, sorted
    /// because they are sent in parallel.
    async fn tells(&self, token: &str, code: i32) -> Vec<String> {
        let base = self.server.base();
        let tables = format!(
            "[notify.webhook]\n\
             webhook_url = \"{base}/news/{{kind}}\"\n\
             [notify.healthchecks]\n\
             ping_url = \"{base}/ping\"\n"
        );
        self.run(&tables, token, &[]).await.exits(code);
        let mut told = std::mem::take(&mut *self.told.lock().expect("the mutex is not poisoned"));
        told.sort();
        told
    }

    fn says(&self, address: &str) {
        (0..5).for_each(|source| self.lab.say(source, address));
    }
}

#[dynflare_testkit::test]
async fn notifies_once_per_change_and_incident_and_pings_on_every_run() {
    let world = CronJob::new().await;
    assert_eq!(world.tells(TOKEN, 0).await, ["/news/changed", "/ping", "/ping/start"]);
    assert_eq!(world.tells(TOKEN, 0).await, ["/ping", "/ping/start"]);
    world.says("203.0.113.8");
    assert_eq!(world.tells(REVOKED, 1).await, ["/news/failing", "/ping/fail", "/ping/start"]);
    assert_eq!(world.tells(REVOKED, 1).await, ["/ping/fail", "/ping/start"]);
    assert_eq!(
        world.tells(TOKEN, 0).await,
        ["/news/changed", "/news/recovered", "/ping", "/ping/start"]
    );
}

#[dynflare_testkit::test]
async fn a_new_address_after_the_alarm_causes_one_more() {
    let world = CronJob::new().await;
    let alarm = ["/news/failing", "/ping/fail", "/ping/start"];
    world.tells(TOKEN, 0).await;
    assert_eq!(world.tells(REVOKED, 1).await, alarm);
    assert_eq!(world.tells(REVOKED, 1).await, alarm[1..]);

    world.says("203.0.113.8");
    assert_eq!(world.tells(REVOKED, 1).await, alarm);
    world.says("203.0.113.9");
    assert_eq!(world.tells(REVOKED, 1).await, alarm[1..]);
}

#[dynflare_testkit::test]
async fn an_alarm_does_not_rely_on_a_state_that_cannot_be_saved() {
    let world = CronJob::new().await;
    let tables = format!("[notify.webhook]\nwebhook_url = \"{}/{{text}}\"\n", world.server.base());
    let config = format!("{}\n{tables}", world.lab.config(RECORD));
    world.lab.command(&config, &[]).run().await.exits(0);

    // Unlike the rights of a folder, this limit also applies to root.
    let on_full_disk = || {
        let update = world.lab.command(&config, &[]);
        update.behind(["sh", "-c", "trap '' XFSZ; ulimit -f 0; exec \"$0\" \"$@\""])
    };
    world.says("203.0.113.8");
    on_full_disk().run().await.exits(0);

    world.lab.cloudflare.remove_token(TOKEN);
    on_full_disk().run().await.exits(1);
    let told = world.told.lock().expect("the mutex is not poisoned").concat();
    assert!(told.contains("cannot%20tell"), "{told}");
}

#[dynflare_testkit::test]
async fn notifies_about_each_record_if_many_fail_in_one_run() {
    let world = CronJob::new().await;
    let records: Vec<String> =
        (0..30).map(|host| format!("\"cloudflare:example.org:A:host{host}\"")).collect();
    let records = format!("records = [{}]", records.join(", "));
    let tables =
        format!("[notify.webhook]\nwebhook_url = \"{}/news/{{kind}}\"\n", world.server.base());
    world.run_for(&records, &tables, REVOKED, &[]).await.exits(1);
    assert_eq!(*world.told.lock().expect("the mutex is not poisoned"), ["/news/failing"; 30]);
    world.run_for(&records, &tables, REVOKED, &[]).await.exits(1);
    assert_eq!(
        world.told.lock().expect("the mutex is not poisoned").len(),
        30,
        "once for each incident"
    );
}

#[dynflare_testkit::test]
async fn status_lists_records_that_never_needed_an_update() {
    let world = CronJob::new().await;
    let ours = FakeRecord::new("A", "home.example.org", "203.0.113.7").comment("dynflare");
    world.lab.cloudflare.add_record("example.org", ours);
    world.run("", TOKEN, &[]).await.exits(0).says("");
    let shown = world.run("", TOKEN, &["status"]).await.exits(0);
    assert!(shown.stdout.starts_with("up to date: 1 hostname · last run "), "{shown:?}");
    assert!(shown.stdout.contains("\n  home.example.org  A  203.0.113.7\n"), "{shown:?}");
    let others =
        world.run("", TOKEN, &["-r", "cloudflare:example.org:A:other", "status"]).await.exits(0);
    assert!(
        others.stdout.contains("\n  other.example.org  A               not checked yet\n"),
        "{others:?}"
    );
}

#[dynflare_testkit::test]
async fn notifies_about_a_temporary_failure_after_enough_failed_runs() {
    let world = CronJob::new().await;
    let base = world.server.base();
    let tables = format!("[notify.webhook]\nwebhook_url = \"{base}/news/{{kind}}\"\n");
    (0..5).for_each(|source| world.lab.say(source, "no address"));
    for told in [0, 0, 1, 1] {
        world.run(&tables, TOKEN, &[]).await.exits(3);
        assert_eq!(world.told.lock().expect("the mutex is not poisoned").len(), told);
    }
    let history = world.run("", TOKEN, &["history", "home.example.org"]).await.exits(0);
    assert!(
        history
            .stdout
            .contains(" (3 times in a row): no IP lookup service reported an IPv4 address"),
        "{history:?}"
    );
    assert_eq!(history.stdout.lines().count(), 1, "{history:?}");
}

#[dynflare_testkit::test]
async fn history_shows_each_answer_that_led_to_an_incident() {
    let world = CronJob::new().await;
    let said = ["203.0.113.1", "203.0.113.1", "203.0.113.2", "203.0.113.2", "203.0.113.3"];
    said.iter().enumerate().for_each(|(source, address)| world.lab.say(source, address));
    for _ in 0..3 {
        world.run("", TOKEN, &[]).await.exits(3);
    }
    let history = world.run("", TOKEN, &["history", "--json"]).await.exits(0);
    let news: serde_json::Value = serde_json::from_str(&history.stdout).expect("one object");
    assert_eq!(news["kind"], "failing");
    let ballots = news["ballots"].as_array().expect("the answers of the sources");
    let mut told: Vec<&str> = ballots.iter().filter_map(|ballot| ballot["said"].as_str()).collect();
    told.sort_unstable();
    assert_eq!(told, said, "{history:?}");
    let shown = world.run("", TOKEN, &["history", "-v"]).await.exits(0);
    assert_eq!(shown.stdout.lines().count(), 1 + said.len(), "{shown:?}");
    assert_eq!(shown.stdout.matches(" (IPv4): 203.0.113.").count(), said.len(), "{shown:?}");
}

#[dynflare_testkit::test]
async fn status_says_whether_failed_runs_leave_an_outdated_address() {
    let world = CronJob::new().await;
    let impact_after_run = async || {
        world.run("", REVOKED, &[]).await.exits(1);
        let shown = world.run("", TOKEN, &["status"]).await.exits(0);
        shown.stdout.lines().nth(1).expect("a second line").to_owned()
    };
    world.run("", TOKEN, &[]).await.exits(0);

    // After the notification, runs that fail in the same way no longer replace the state file.
    for _ in 0..3 {
        assert_eq!(impact_after_run().await, "your IP address was the same as at the last update");
    }

    world.says("203.0.113.8");
    let outdated = "home.example.org should have 203.0.113.8, but last had 203.0.113.7";
    assert!(impact_after_run().await.starts_with(outdated));

    pass_time(&world.lab.folder.path().join("state"), 3 * 60 * 60);
    assert_eq!(impact_after_run().await, format!("{outdated} (outdated for at least 3 hours)"));

    // A run that cannot look up the address does not restart that time.
    world.says("no address");
    world.run("", REVOKED, &[]).await;
    world.says("203.0.113.8");
    assert!(impact_after_run().await.ends_with("for at least 3 hours)"));
    let json = world.run("", TOKEN, &["status", "--json"]).await.exits(0);
    let status: serde_json::Value = serde_json::from_str(&json.stdout).expect("one object");
    assert_eq!(status["records"][0]["impact"]["result"], "wrong-address");
}

#[dynflare_testkit::test]
async fn status_shows_no_failure_once_a_new_token_has_updated_the_record() {
    let world = CronJob::new().await;
    let token_file = world.lab.folder.file("token", TOKEN).display().to_string();
    let login = ["login", "cloudflare", "--token-file", &token_file, "--yes"];
    let status = async || world.run("", TOKEN, &["status"]).await.exits(0).stdout;
    world.run("", TOKEN, &[]).await.exits(0);
    world.says("203.0.113.8");
    for _ in 0..3 {
        world.run("", REVOKED, &[]).await.exits(1);
    }

    world.run("", "", &login).await.exits(0);
    let shown = status().await;
    assert!(shown.starts_with("up to date: 1 hostname"), "{shown}");

    // The same failure can return before a run has reported the recovery.
    world.run("", REVOKED, &[]).await.exits(1);
    let shown = status().await;
    assert!(shown.starts_with("1 hostname failing"), "{shown}");

    world.run("", "", &login).await.exits(0);
    let next = world.run("", TOKEN, &[]).await.exits(0);
    assert!(next.stdout.contains("home.example.org A: up to date again after "), "{next:?}");
}

#[dynflare_testkit::test]
async fn history_and_status_show_failed_runs_until_one_succeeds() {
    let world = CronJob::new().await;
    world.run("", TOKEN, &[]).await.exits(0);
    world.says("203.0.113.8");
    world.run("", REVOKED, &[]).await.exits(1);
    world.run("", REVOKED, &[]).await.exits(1);
    let shown = world.run("", TOKEN, &["status"]).await.exits(0);
    let lines: Vec<&str> = shown.stdout.lines().collect();
    assert!(lines[0].starts_with("1 hostname failing · last run "), "{shown:?}");
    assert!(lines[1].starts_with("home.example.org should have 203.0.113.8"), "{shown:?}");
    assert_eq!(lines[2], "error: cannot update home.example.org A at cloudflare");
    assert!(lines[3].starts_with("  cause: your Cloudflare token has expired"), "{shown:?}");
    assert!(lines[4].starts_with("  hint: replace the credentials"), "{shown:?}");
    assert!(lines[5].starts_with("  home.example.org  A  203.0.113.7  failing for "), "{shown:?}");
    let right = world.run("", TOKEN, &[]).await.exits(0);
    assert!(right.stdout.contains("\nhome.example.org A: up to date again after "), "{right:?}");
    let shown = world.run("", TOKEN, &["status"]).await.exits(0);
    assert!(!shown.stdout.contains("failing") && !shown.stdout.contains("cause"), "{shown:?}");
    let history = world.run("", TOKEN, &["history", "home.example.org"]).await.exits(0);
    let told: Vec<&str> = history
        .stdout
        .lines()
        .filter_map(|line| line.split_once(HOME))
        .map(|(_, told)| told)
        .collect();
    assert_eq!(
        (told.len(), told[0], told[2]),
        (4, "created 203.0.113.7", "203.0.113.7 -> 203.0.113.8"),
        "{history:?}"
    );
    assert!(
        told[1].starts_with("failed: ") && told[1].contains("token has expired"),
        "{history:?}"
    );
    assert!(told[3].starts_with("up to date again after "), "{history:?}");
}

#[dynflare_testkit::test]
async fn names_an_unreachable_notification_target_and_still_updates_the_records() {
    let world = CronJob::new().await;
    let tables =
        format!("[notify.webhook]\nwebhook_url = \"{}/no/s3cret-s3cret\"\n", world.server.base());
    let ran = world.run(&tables, TOKEN, &[]).await.exits(0);
    assert!(ran.stdout.starts_with("home.example.org A: created 203.0.113.7"), "{ran:?}");
    assert!(
        ran.stderr.starts_with("error: cannot notify webhook (any HTTP endpoint)\n  cause: "),
        "{ran:?}"
    );
    assert!(!ran.stderr.contains("s3cret"), "{ran:?}");
    world.run(&tables, TOKEN, &[]).await.exits(0).says("").warns("");
}

#[dynflare_testkit::test]
async fn names_a_notification_target_with_an_unreadable_secret_and_still_updates_the_records() {
    let world = CronJob::new().await;
    let tables = "[notify.healthchecks]\nping_url = \"env:HEALTHCHECKS_URL\"\n";
    let ran = world.run(tables, TOKEN, &[]).await.exits(0);
    assert!(ran.stdout.starts_with("home.example.org A: created 203.0.113.7"), "{ran:?}");
    let note = "the environment variable `HEALTHCHECKS_URL` is not set; no notifications are \
                sent to `healthchecks`";
    assert!(ran.stderr.starts_with("note: ") && ran.stderr.contains(note), "{ran:?}");
    // `check` reports the same problem as an error.
    let checked = world.run(tables, TOKEN, &["check"]).await.exits(2);
    assert!(
        checked.stderr.contains("the environment variable `HEALTHCHECKS_URL` is not set\n"),
        "{checked:?}"
    );
}

#[dynflare_testkit::test]
async fn shows_a_notice_once_in_unattended_runs_and_always_on_request() {
    let world = CronJob::new().await;
    let token = world.lab.folder.file("token", &format!("'{TOKEN}'"));
    fs::set_permissions(&token, Permissions::from_mode(0o644)).expect("the test owns the file");
    let config =
        world.lab.folder.file("dynflare.toml", &world.lab.config(RECORD)).display().to_string();
    let run = async |arguments: &[&str]| {
        let state = world.lab.folder.path().join("state").display().to_string();
        let file = token.display().to_string();
        let variables = [("CLOUDFLARE_API_TOKEN_FILE", file), ("STATE_DIRECTORY", state)];
        dynflare([&["--config", &config], arguments].concat()).envs(&variables).run().await.exits(0)
    };
    let first = run(&[]).await;
    let notes =
        |ran: &TestOutput| ran.stderr.lines().filter(|line| line.starts_with("note: ")).count();
    assert_eq!(
        notes(&first),
        2,
        "one note about the file's permissions and one about the quotes: {first:?}"
    );
    run(&[]).await.says("").warns("");
    for asking in ["plan", "check", "--dry-run", "-v"] {
        assert_eq!(notes(&run(&[asking]).await), 2, "{asking}");
    }
    run(&[]).await.says("").warns("");
}

#[dynflare_testkit::test]
async fn simultaneous_runs_do_not_lose_each_others_state() {
    let world = CronJob::new().await;
    let config =
        world.lab.folder.file("dynflare.toml", &world.lab.config("")).display().to_string();
    let state = world.lab.folder.path().join("state").display().to_string();
    let runs = (0..8).map(|line| {
        let record = format!("cloudflare:example.org:A:host{line}");
        let variables = [("CLOUDFLARE_API_TOKEN", TOKEN), ("STATE_DIRECTORY", &state)];
        tokio::spawn(dynflare(["--config", &config, "-r", &record]).envs(&variables).run())
    });
    for run in runs.collect::<Vec<_>>() {
        run.await.expect("the task does not panic").exits(0).warns("");
    }
    let memory = fs::read_to_string(world.lab.folder.path().join("state/memory.json"))
        .expect("the saved state");
    for field in ["\"published\"", "\"options\""] {
        assert_eq!(memory.matches(field).count(), 8, "{memory}");
    }
}

#[dynflare_testkit::test]
async fn a_daemon_continues_with_the_state_of_single_runs() {
    let world = CronJob::new().await;
    let state = Daemon::state(&world.lab);
    let config = world.lab.config(RECORD);
    let path = world.lab.folder.file("dynflare.toml", &config).display().to_string();
    let variables =
        [("CLOUDFLARE_API_TOKEN", REVOKED), ("STATE_DIRECTORY", &state.display().to_string())];
    dynflare(["--config", &path]).envs(&variables).run().await.exits(1);
    let left = || fs::read_to_string(state.join("memory.json")).expect("the saved state");
    assert!(left().contains("\"told\": \"failing\""), "{}", left());
    let mut daemon = Daemon::start_in(world.lab, &Start { config: &config, ..Start::default() });
    daemon.says(&format!("{HOME}up to date again after ")).await;
    let history = daemon.asked(&["history", "home.example.org"]).await.exits(0).stdout;
    assert_eq!(history.matches("failed: ").count(), 1, "{history}");
    assert!(!left().contains("troubles"), "{}", left());
    daemon.stop().await;
}
