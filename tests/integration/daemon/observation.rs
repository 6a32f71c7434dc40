//! A daemon observed from outside: its log, control socket, status pages and history.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeZone, RequestFilter, ScriptedFailure};
use dynflare_testkit::deadline::LoopDeadline;
use dynflare_testkit::echo::EchoAnswer;
use dynflare_testkit::harness::wait_for;
use dynflare_testkit::port;
use dynflare_testkit::skipped::{MachineLimit, skip};
use std::fs;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

async fn get(at: &str, path: &str) -> String {
    let mut stream = TcpStream::connect(at).await.expect("the server listens");
    let request = format!("GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await.expect("the other side reads");
    let mut answer = String::new();
    stream.read_to_string(&mut answer).await.expect("text");
    answer
}

#[dynflare_testkit::test]
async fn a_daemon_answers_status_kick_metrics_and_history() {
    let mut daemon = Daemon::start(&["--json", "--listen", "127.0.0.1:0"]).await;
    let note = daemon.says("web UI at http://").await;
    let note: serde_json::Value = serde_json::from_str(&note).expect("an object a line");
    assert_eq!(note["event"], "note");
    let at =
        note["text"].as_str().expect("a text").rsplit('/').next().expect("an address").to_owned();
    let line = daemon.says("\"event\":\"record\"").await;
    let record: serde_json::Value = serde_json::from_str(&line).expect("an object a line");
    assert_eq!(
        (&record["outcome"], &record["name"]),
        (&"changed".into(), &"home.example.org".into())
    );
    assert!(record["at"].as_u64().is_some() && record["detections"][0]["address"] == "203.0.113.7");

    let shown = daemon.asked(&["status"]).await.exits(0);
    assert!(shown.stdout.starts_with("up to date: 1 hostname · "), "{shown:?}");
    assert!(shown.stdout.contains("  home.example.org  A  203.0.113.7  changed "), "{shown:?}");
    daemon.asked(&["status", "--check"]).await.exits(0);
    assert!(get(&at, "/healthz").await.starts_with("HTTP/1.1 200 "));
    let metrics = get(&at, "/metrics").await;
    let right =
        "dynflare_record_right{account=\"cloudflare\",name=\"home.example.org\",type=\"A\"} 1\n";
    assert!(
        metrics.contains(right) && metrics.contains("\ndynflare_changes_total 1\n"),
        "{metrics}"
    );
    assert!(metrics.contains("\ndynflare_round_duration_seconds_count 1\n"), "{metrics}");

    (0..5).for_each(|source| daemon.lab.say(source, "203.0.113.8"));
    daemon.asked(&["kick"]).await.exits(0);
    daemon.says("203.0.113.8").await;
    assert_eq!(
        daemon.lab.cloudflare.contents("example.org", "home.example.org", "A"),
        ["203.0.113.8"]
    );
    let history = daemon.asked(&["history", "home.example.org"]).await.exits(0);
    assert!(
        history.stdout.contains("home.example.org A at cloudflare: 203.0.113.7 -> 203.0.113.8"),
        "{history:?}"
    );
    daemon.stop().await;
}

#[cfg(target_os = "linux")]
#[dynflare_testkit::test]
async fn updates_records_while_nothing_reads_its_log() {
    let mut daemon = Daemon::start(&[]).await;
    daemon.says("created 203.0.113.7").await;
    daemon.process.block_output();
    let current =
        |daemon: &Daemon| daemon.lab.cloudflare.contents("example.org", "home.example.org", "A");
    for address in ["203.0.113.8", "203.0.113.9"] {
        (0..5).for_each(|source| daemon.lab.say(source, address));
        daemon.asked(&["kick"]).await.exits(0);
        wait_for(async || current(&daemon), |values| values == &[address]).await;
    }
    daemon.process.unblock_output();
    daemon.says("203.0.113.7 -> 203.0.113.8").await;
    daemon.says("203.0.113.8 -> 203.0.113.9").await;
    daemon.stop().await;
}

#[dynflare_testkit::test]
async fn the_status_page_shows_changes_from_before_a_restart() {
    let arguments = ["--json", "--listen", "127.0.0.1:0"];
    let mut daemon = Daemon::start(&arguments).await;
    // The change is logged before it is saved.
    let history = async || daemon.asked(&["history"]).await.stdout;
    wait_for(history, |history| history.contains("created 203.0.113.7")).await;
    daemon.process.kill();
    daemon.again(&arguments);
    let note = daemon.says("web UI at http://").await;
    let note: serde_json::Value = serde_json::from_str(&note).expect("an object per line");
    let at =
        note["text"].as_str().expect("a text").rsplit('/').next().expect("an address").to_owned();
    // The history is read in the background.
    wait_for(async || get(&at, "/").await, |page| !page.contains("not changed yet")).await;
    assert!(get(&at, "/").await.contains("home.example.org"));
    daemon.stop().await;
}

#[dynflare_testkit::test]
async fn names_the_records_that_a_new_configuration_no_longer_contains() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let records = |names: &[&str]| {
        let records: Vec<String> =
            names.iter().map(|name| format!("cloudflare:example.org:A:{name}")).collect();
        lab.config(&format!("records = {records:?}"))
    };
    let (both, one) = (records(&["home", "nas"]), records(&["home"]));
    let mut daemon = Daemon::start_in(lab, &Start { config: &both, ..Start::default() });
    daemon.says("created 203.0.113.7").await;
    daemon.lab.folder.file("dynflare.toml", &one);
    let status = async || daemon.asked(&["status"]).await.stdout;
    wait_for(status, |status| status.starts_with("up to date; 1 hostname is no")).await;
    let output = daemon.stop().await;
    let notice = "nas.example.org A is no longer updated, and was last set to 203.0.113.7";
    assert_eq!(output.matches(notice).count(), 1, "{output}");
    assert!(!output.contains("home.example.org A is no longer updated"), "{output}");
}

#[dynflare_testkit::test]
async fn refuses_to_start_a_second_daemon_with_the_same_state_directory() {
    let mut daemon = Daemon::start(&[]).await;
    daemon.says("created 203.0.113.7").await;
    let config = daemon.lab.folder.path().join("dynflare.toml").display().to_string();
    let state = daemon.state.display().to_string();
    let second = dynflare(["run", "--config", &config])
        .env("STATE_DIRECTORY", &state)
        .env("CLOUDFLARE_API_TOKEN", TOKEN)
        .run()
        .await
        .exits(1)
        .says("");
    daemon.asked(&["status", "--check"]).await.exits(0);

    // Some kernels report the caller itself as the peer of a socket.
    let socket = tokio::net::UnixStream::connect(daemon.state.join("control.sock")).await;
    let peer = socket.and_then(|socket| socket.peer_cred()).expect("the daemon listens");
    if peer.pid() == i32::try_from(std::process::id()).ok() {
        return skip(MachineLimit::NoPeerProcess);
    }

    let pid = daemon.process.id();
    let expected = format!(
        "error: cannot start\n  cause: already running (pid {pid}) with the state directory \
         {state}\n  hint: stop the other daemon, or give each daemon its own `state_dir`\n"
    );
    assert_eq!(second.stderr, expected);
    daemon.stop().await;
}

#[dynflare_testkit::test]
async fn log_lines_start_with_the_time_and_an_open_listener_is_noted() {
    let mut daemon = Daemon::start(&["--listen", "0.0.0.0:0"]).await;
    let line = daemon.says("created 203.0.113.7").await;
    let (stamp, rest) = line.split_at(26);
    assert!(stamp.starts_with("20") && stamp.ends_with("+00:00 "), "{line}");
    assert!(rest.starts_with("home.example.org A at cloudflare: created 203.0.113.7"), "{line}");
    let output = daemon.stop().await;
    let notice = "the web UI at 0.0.0.0:0 has no password: anyone who can connect can see your \
                  hostnames and IP addresses";
    assert!(output.contains(notice), "{output}");
}

#[dynflare_testkit::test]
async fn retries_a_listen_address_that_is_in_use() {
    let at = format!("127.0.0.1:{}", port::free().expect("loopback has free ports"));
    let taken = TcpListener::bind(&at).await.expect("the port is free");
    let mut daemon = Daemon::start(&["--json", "--listen", &at]).await;
    let note = daemon.says("cannot listen on").await;
    assert!(note.contains("; Dynflare keeps trying"), "{note}");
    drop(taken);
    daemon.says(&format!("web UI at http://{at}")).await;
    assert!(get(&at, "/healthz").await.starts_with("HTTP/1.1 200 "));
    daemon.stop().await;
}

#[dynflare_testkit::test]
async fn a_new_daemon_replaces_the_socket_of_a_killed_one() {
    let mut daemon = Daemon::start(&[]).await;
    daemon.says("created 203.0.113.7").await;
    daemon.process.kill();
    assert!(daemon.state.join("control.sock").exists());
    daemon.asked(&["status", "--check"]).await.exits(1);
    daemon.again(&["-v"]);
    daemon.says("up to date").await;
    daemon.asked(&["status", "--check"]).await.exits(0);
}

/// The provider's message after the repeated token was masked.
const MASKED: &str = "Invalid access token ***";

/// Returns all output up to the line that contains `wanted`.
async fn up_to(daemon: &mut Daemon, wanted: &str) -> String {
    let mut output = String::new();
    let deadline = LoopDeadline::start();
    while !output.contains(wanted) {
        deadline.check();
        output.extend([daemon.says("").await.as_str(), "\n"]);
    }
    output
}

#[dynflare_testkit::test]
async fn a_daemon_never_logs_shows_or_saves_the_token() {
    let forms: [(&[&str], &str); 2] = [
        (&["-vv"], "created 203.0.113.7"),
        (&["-v", "--json", "--listen", "127.0.0.1:0"], "\"outcome\":\"changed\""),
    ];
    for (arguments, changed) in forms {
        let lab = Lab::new().await;
        lab.cloudflare.add_zone(FakeZone::new("example.org"));
        // The first request to Cloudflare is refused with a message that repeats the token.
        let refusal = ScriptedFailure::refusal(403, 9109, &format!("Invalid access token {TOKEN}"));
        lab.cloudflare.fail_next(RequestFilter::Any, refusal);
        lab.sources[0].set_answer(EchoAnswer::Text(TOKEN.to_owned()));
        let config = lab.config("records = [\"cloudflare:example.org:A:home\"]");
        let start = Start { config: &config, arguments, ..Start::default() };
        let mut daemon = Daemon::start_in(lab, &start);
        let (mut output, mut shown) = (String::new(), String::new());
        daemon.shows(MASKED).await;
        for words in
            [["status", "-v"], ["status", "--json"], ["history", "-v"], ["history", "--json"]]
        {
            let ran = daemon.asked(&words).await.exits(0);
            assert!(ran.stdout.contains(MASKED), "{words:?}: {ran:?}");
            shown.extend([ran.stdout, ran.stderr]);
        }
        if arguments.contains(&"--listen") {
            output.push_str(&up_to(&mut daemon, "web UI at http://").await);
            let at = output.rsplit("http://").next().and_then(|rest| rest.split('"').next());
            for path in ["/", "/healthz", "/metrics", "/status"] {
                shown.push_str(&get(at.expect("an address"), path).await);
            }
        }
        daemon.asked(&["kick"]).await.exits(0);
        output.push_str(&up_to(&mut daemon, changed).await);
        for file in ["history.jsonl", "memory.json"] {
            shown.push_str(&fs::read_to_string(daemon.state.join(file)).expect("the file exists"));
        }
        output.push_str(&daemon.stop().await);
        assert!(output.contains(MASKED) && !output.contains(TOKEN), "{output}");
        assert!(!shown.contains(TOKEN), "{shown}");
    }
}
