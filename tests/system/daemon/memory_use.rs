//! Memory use stays constant over many rounds. `DYNFLARE_TEST_ROUNDS` sets their number (default
//! 450, or 3,000 in a long run). `cargo xtask soak` measures a release build.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use dynflare_testkit::length::length;
use dynflare_testkit::nameserver::{KEYS, NameServerKind, TestNameServer, ZONE};
use rustix::process::Signal;
use std::fs;

/// How much the memory may grow after the first third of the rounds, in KiB, because of the
/// allocator. A leak of 100 bytes per round exceeds this within 2,000 rounds.
const UNREST: u64 = 192;

#[expect(clippy::disallowed_methods, reason = "a variable sets the length of the test")]
fn rounds() -> u32 {
    std::env::var("DYNFLARE_TEST_ROUNDS")
        .ok()
        .map_or(length(450, 3_000), |text| text.parse().expect("a number"))
}

/// The private memory of the process in KiB, without the program's code.
fn own_memory(pid: u32) -> u64 {
    let status = fs::read_to_string(format!("/proc/{pid}/status")).expect("the process is running");
    let line = status
        .lines()
        .find_map(|line| line.strip_prefix("RssAnon:"))
        .expect("Linux reports this value");
    line.trim_end_matches("kB").trim().parse().expect("a number")
}

#[dynflare_testkit::test]
#[expect(clippy::print_stderr, reason = "the measured values are useful in the test's output")]
async fn memory_does_not_grow_over_many_rounds() {
    let Some(bind) = TestNameServer::start(NameServerKind::Bind) else { return };
    let lab = Lab::new().await;
    let more = format!(
        "records = [\"rfc2136:{ZONE}:A:home\"]\n\
         confirm = false\n\
         router_events = \"off\"\n\
         sentinel = \"off\""
    );
    let config = lab.config(&more);
    let key = &KEYS[0];
    let variables = [
        ("RFC2136_SERVER", bind.v4().to_string()),
        ("RFC2136_KEY", format!("{}:{}:{}", key.algorithm, key.name, key.secret)),
    ];
    let mut daemon = Daemon::start_in(
        lab,
        &Start { config: &config, arguments: &["-v"], variables: &variables, behind: &[] },
    );
    daemon.says("created 203.0.113.7").await;
    let (pid, rounds) = (daemon.process.id(), rounds());
    let mut early = 0;
    for round in 0..rounds {
        if round == rounds / 3 {
            early = own_memory(pid);
        }
        daemon.signal(Signal::USR1);
        daemon.says("up to date").await;
    }
    let late = own_memory(pid);
    eprintln!("{rounds} rounds: {early} KiB of its own after a third, {late} KiB at the end");
    assert!(
        late <= early + UNREST,
        "{early} KiB after a third of {rounds} rounds, {late} KiB at the end"
    );
    daemon.stop().await;
}
