//! Circuit breakers of sources across several runs: the saved state carries them from one run to
//! the next. The tests simulate elapsed time by moving the times in that file back.

use crate::support::lab::{Lab, OPERATED};
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::deadline::LoopDeadline;
use dynflare_testkit::echo::EchoAnswer;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::http_server::{TestHttpServer, handler};
use hyper::body::Bytes;
use hyper::{Request, Response};
use serde_json::Value;
use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

const RECORD: &str = "cloudflare:example.org:A:home";
/// The index of the failing source among the lab's five.
const BAD: usize = 3;

async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

/// Runs an update that needs four answers. It asks four of the five sources, and the fifth only if
/// one of them fails.
async fn round(lab: &Lab, arguments: &[&str]) -> TestOutput {
    let config = format!("records = [{RECORD:?}]\npanel = 4\nquorum = 4");
    lab.run(&config, &[&["update"], arguments].concat()).await.exits(0)
}

/// Simulates that this many seconds have passed.
fn wait(lab: &Lab, seconds: u64) {
    let path = lab.folder.path().join("state/memory.json");
    let mut saved_state: Value =
        serde_json::from_slice(&fs::read(&path).expect("the run has saved its state"))
            .expect("JSON");
    for track in saved_state["sources"].as_array_mut().expect("the sources") {
        for key in ["asked", "answered", "until"] {
            if let Some(at) = track[key].as_u64() {
                track[key] = (at - seconds).into();
            }
        }
    }
    fs::write(&path, saved_state.to_string()).expect("the state file is writable");
}

/// Returns what `dynflare sources` reports about one source over IPv4.
async fn breaker_state(lab: &Lab, id: &str, arguments: &[&str]) -> Value {
    let ran = lab.run("", &[&["sources", "--json"], arguments].concat()).await.exits(0);
    let value: Value = serde_json::from_str(&ran.stdout).expect("JSON");
    let pool = value["pool"].as_array().expect("the pool");
    pool.iter().find(|one| one["source"] == id).expect("the source is in the pool")["memory"][0]
        .clone()
}

#[dynflare_testkit::test]
async fn a_failing_source_is_asked_last_causes_one_warning_and_can_recover() {
    let lab = world().await;
    lab.sources[BAD].set_answer(EchoAnswer::Reply(500, Vec::new()));
    let asked = || lab.sources[BAD].request_count();
    let mut warnings = Vec::new();
    let deadline = LoopDeadline::start();
    // A run does not always ask the failing source, so runs are repeated until it has been asked
    // three times.
    while asked() < 3 {
        deadline.check();
        let ran = round(&lab, &["-v"]).await;
        warnings
            .extend(ran.stderr.lines().filter(|line| line.contains("in a row")).map(str::to_owned));
        wait(&lab, 600);
    }
    assert_eq!(warnings.len(), 1, "{warnings:?}");
    assert!(
        warnings[0].starts_with(
            "note: the source ipify failed 3 times in a row over IPv4, so it is asked last for 5 \
             min"
        ),
        "{warnings:?}"
    );
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);

    // The breaker was open for 5 minutes, and 10 have passed. The source gets one trial request,
    // fails again, and is paused for longer without another warning.
    assert_eq!(breaker_state(&lab, OPERATED[BAD], &[]).await["breaker"], "on trial");
    let deadline = LoopDeadline::start();
    while asked() < 4 {
        deadline.check();
        assert!(!round(&lab, &["-v"]).await.stderr.contains("in a row"));
        wait(&lab, 301);
    }
    let open = breaker_state(&lab, OPERATED[BAD], &[]).await;
    assert_eq!(
        (&open["breaker"], &open["failures_in_a_row"]),
        (&"open".into(), &4.into()),
        "{open}"
    );
    assert_eq!(open["why"], "4 failures in a row");

    // While the breaker is open, the other four sources are enough, and this one is not asked.
    for _ in 0..3 {
        round(&lab, &[]).await;
        assert_eq!(asked(), 4);
    }
    let text = lab.run("", &["sources"]).await.exits(0).stdout;
    let row = text
        .lines()
        .find(|line| line.trim_start().starts_with("ipify "))
        .expect("a row for the source");
    assert!(
        row.contains("never") && row.contains("paused for") && row.contains("4 failures in a row"),
        "{row}"
    );

    // The pause is over and the source answers again, so the breaker closes.
    lab.say(BAD, "203.0.113.7");
    wait(&lab, 3_600);
    let deadline = LoopDeadline::start();
    while asked() < 5 {
        deadline.check();
        round(&lab, &[]).await;
        wait(&lab, 3_600);
    }
    let closed = breaker_state(&lab, OPERATED[BAD], &[]).await;
    assert_eq!(
        (&closed["breaker"], &closed["failures_in_a_row"]),
        (&"closed".into(), &0.into()),
        "{closed}"
    );
    assert!(closed["last_success_seconds_ago"].as_u64().expect("a number") >= 3_600, "{closed}");
}

#[dynflare_testkit::test]
async fn does_not_ask_a_source_again_before_its_retry_after_has_passed() {
    let lab = world().await;
    let asked = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&asked);
    let strict = TestHttpServer::http(handler(move |_: Request<Bytes>| {
        let first = counter.fetch_add(1, Ordering::SeqCst) == 0;
        async move {
            let answer = Response::builder();
            let answer =
                if first { answer.status(429).header("retry-after", "1800") } else { answer };
            answer.body(Bytes::from_static(b"203.0.113.7\n")).expect("a response")
        }
    }))
    .await;
    let spec = format!("url:{}/", strict.base());
    let id = strict.base().trim_start_matches("http://");
    let pool =
        ["-s", "akamai", "-s", "amazon", "-s", "hetzner", "-s", "ipify", "-s", spec.as_str()];
    let asked = || asked.load(Ordering::SeqCst);
    let deadline = LoopDeadline::start();
    while asked() == 0 {
        deadline.check();
        round(&lab, &pool).await;
        wait(&lab, 300);
    }
    let open = breaker_state(&lab, id, &pool).await;
    assert_eq!(
        (&open["breaker"], &open["failures_in_a_row"]),
        (&"open".into(), &1.into()),
        "{open}"
    );
    assert_eq!(open["why"], "requested by the service (Retry-After)");
    // `Retry-After` was half an hour, and 5 minutes have passed. The other four sources are asked,
    // however recently they were asked before.
    for _ in 0..4 {
        let warnings = round(&lab, &pool).await.stderr;
        assert!(asked() == 1 && !warnings.contains("in a row"), "{warnings}");
    }
    wait(&lab, 1_500);
    assert_eq!(breaker_state(&lab, id, &pool).await["breaker"], "on trial");
    let deadline = LoopDeadline::start();
    while asked() == 1 {
        deadline.check();
        round(&lab, &pool).await;
        wait(&lab, 300);
    }
    assert_eq!(breaker_state(&lab, id, &pool).await["breaker"], "closed");
}
