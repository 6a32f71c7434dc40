//! Reads the report of `dynflare doctor`.

use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::harness::TestOutput;

pub(crate) const RECORD: &str = "records = [\"cloudflare:example.org:A:home\"]";

/// A lab whose only record is up to date.
pub(crate) async fn right() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.cloudflare.add_record(
        "example.org",
        FakeRecord::new("A", "home.example.org", "203.0.113.7").comment("dynflare"),
    );
    lab
}

/// Checks that each finding that is not `ok` is followed by a hint.
#[track_caller]
pub(crate) fn advises(ran: &TestOutput) {
    let mut lines = ran.stdout.lines().peekable();
    while let Some(line) = lines.next() {
        let told = ["error:", "warning:", "note:"].iter().any(|level| line.starts_with(level));
        let advised = lines.peek().is_some_and(|next| next.starts_with("  hint:"));
        assert!(advised || !told, "no hint for: {line}\n{}", ran.stdout);
    }
}

/// Checks the exit code. A warning about the test machine's own connection is ignored: a machine
/// with a public address gets one, because the sources of the lab report a different address.
#[track_caller]
pub(crate) fn exits(ran: TestOutput, code: i32) -> TestOutput {
    advises(&ran);
    let warned = ran.stdout.contains("warning: connection");
    ran.exits(if warned && code == 0 { 5 } else { code })
}
