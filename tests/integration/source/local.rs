//! Sources on this machine: configured addresses, files and programs.

use crate::source::{alone, detect, network, result_of};
use crate::support::detection::{TRUE, filters, opinion, panel};
use crate::support::program_timeout::time_out_when_ready;
use dynflare_core::address::Family;
use dynflare_core::quorum::{Opinion, QuorumOutcome, QuorumTimeouts};
use dynflare_source::{DetectionContext, Source};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::wait_until;
use dynflare_testkit::signal::is_running;
use std::time::Duration;

fn command(argv: &[&str]) -> Source {
    let argv: Vec<String> = argv.iter().map(|word| (*word).to_owned()).collect();
    Source::command(&argv).expect("a program")
}

fn shell(script: &str) -> Source {
    command(&["sh", "-c", script])
}

#[dynflare_testkit::test]
async fn a_static_source_knows_both_families() {
    let fixed = Source::parse_spec("static:203.0.113.7").expect("a source");
    assert_eq!(alone(fixed.clone()).await, Ok(opinion(TRUE)));
    let (sources, rules, filters, network) = ([fixed], panel(1), filters(), network());
    let context =
        DetectionContext { sources: &sources, rules: &rules, filters: &filters, network: &network };
    let detection =
        context.detect_parts(Family::V6, &[], 1).await.expect("the pool has enough operators");
    assert_eq!(detection.verdict.outcome, QuorumOutcome::Agreed(Opinion::NoAddress));
}

#[dynflare_testkit::test]
async fn reads_a_file_again_in_each_round() {
    let folder = Folder::new();
    let path = folder.file("reread", "203.0.113.7\n");
    let source = Source::file(&path);
    assert_eq!(alone(source.clone()).await, Ok(opinion(TRUE)));
    std::fs::write(&path, "203.0.113.8\n").expect("the file can be written");
    assert_eq!(alone(source.clone()).await, Ok(opinion("203.0.113.8")));
    std::fs::write(&path, "").expect("the file can be written");
    assert_eq!(alone(source.clone()).await, Ok(Opinion::NoAddress));
    std::fs::write(&path, "down").expect("the file can be written");
    assert_eq!(
        alone(source).await,
        Err("the file contains text that is not an address (\"down\")".to_owned())
    );
}

#[dynflare_testkit::test]
async fn an_unreadable_file_does_not_mean_that_there_is_no_address() {
    let missing = alone(Source::file("/nowhere/address")).await.expect_err("refused");
    assert_eq!(missing, "cannot read /nowhere/address: no such file or directory");
    let endless = alone(Source::file("/dev/zero")).await.expect_err("refused");
    assert_eq!(endless, "cannot read /dev/zero: it is not a regular file");
    let folder = Folder::new();
    let large = folder.file("large", &"203.0.113.7\n".repeat(400));
    let large = alone(Source::file(&large)).await.expect_err("refused");
    assert!(large.ends_with("it is larger than 4096 bytes"), "{large}");
}

#[dynflare_testkit::test]
async fn accepts_a_single_address_from_a_program() {
    assert_eq!(alone(command(&["echo", TRUE])).await, Ok(opinion(TRUE)));
    assert_eq!(
        alone(command(&["printf", "203.0.113.%s", "{family}"])).await,
        Ok(opinion("203.0.113.4"))
    );
    for script in ["echo 203.0.113.7 203.0.113.8", "true", "echo down", "echo 2001:db8::7"] {
        assert!(alone(shell(script)).await.is_err(), "{script}");
    }
}

#[dynflare_testkit::test]
async fn runs_a_program_without_a_shell() {
    let text = alone(command(&["echo", "203.0.113.7; true"])).await.expect_err("refused");
    assert_eq!(text, "the answer is not an IP address (\"203.0.113.7; true\")");
}

#[dynflare_testkit::test]
async fn reports_a_failed_program_with_its_last_line_of_errors() {
    assert_eq!(
        alone(shell("echo 203.0.113.7; echo started >&2; echo no modem >&2; exit 3")).await,
        Err("sh failed (exit status: 3 \"no modem\")".to_owned())
    );
    assert_eq!(
        alone(command(&["/nowhere/program"])).await,
        Err("cannot start /nowhere/program: no such file or directory".to_owned())
    );
}

#[dynflare_testkit::test]
async fn stops_a_program_with_endless_output() {
    for script in ["while :; do echo 203.0.113.7; done", "while :; do echo 203.0.113.7 >&2; done"] {
        assert!(alone(shell(script)).await.is_err(), "{script}");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn kills_a_program_after_the_timeout() {
    let folder = Folder::new();
    let pid = folder.file("pid", "");
    let hang = shell(&format!("echo $$ > {}; exec sleep 600", pid.display()));
    let times =
        QuorumTimeouts { source_timeout: Duration::from_millis(300), ..QuorumTimeouts::default() };
    let rules = panel(1).with_timeouts(times).expect("rules");
    let detection =
        time_out_when_ready(times.source_timeout, pid.clone(), detect(&[hang], &rules)).await;
    tokio::time::resume();
    assert!(result_of(&detection).is_err());
    let pid = std::fs::read_to_string(&pid).expect("the program began");

    // A killed process takes a moment to end.
    let pid = pid.trim().parse().expect("a process ID");
    wait_until("the program has ended", async || !is_running(pid)).await;
}
