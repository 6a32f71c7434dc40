//! A daemon or single runs that discover apps, and the records that they create.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::harness::{TestOutput, wait_for};
use std::time::Duration;
use tokio::time::sleep;

/// The grace period of the tests, in seconds.
pub(crate) const GRACE: u64 = 2;

pub(crate) async fn lab() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

/// The table that asks this platform.
fn discovery(platform: &str) -> String {
    format!("[discovery]\ndomains = [\"example.org\"]\ngrace = \"{GRACE}s\"\n{platform}\n")
}

/// A daemon without configured records.
pub(crate) fn daemon(lab: Lab, platform: &str) -> Daemon {
    let config = format!("{}\n{}", lab.config(""), discovery(platform));
    Daemon::start_in(lab, &Start { config: &config, ..Start::default() })
}

/// A single run on the machine with this name. `platform` continues the table `[discovery]`.
pub(crate) async fn single_run(
    lab: &Lab,
    machine: &str,
    platform: &str,
    arguments: &[&str],
) -> TestOutput {
    let file = lab.folder.file(
        "services.toml",
        &format!("{}\n{}", lab.config("confirm = false"), discovery(platform)),
    );
    let variables = [
        ("CLOUDFLARE_API_TOKEN", TOKEN.to_owned()),
        ("DYNFLARE_CONFIG", file.display().to_string()),
        ("STATE_DIRECTORY", lab.folder.path().join(machine).display().to_string()),
    ];
    dynflare(arguments).envs(&variables).run().await
}

/// Repeats single runs for longer than the grace period. Returns their messages.
pub(crate) async fn run_beyond_grace(lab: &Lab, machine: &str, platform: &str) -> String {
    let mut messages = single_run(lab, machine, platform, &["update"]).await.stderr;
    for _ in 0..=GRACE {
        sleep(Duration::from_secs(1)).await;
        messages += &single_run(lab, machine, platform, &["update"]).await.stderr;
    }
    messages
}

/// The names of all address records.
pub(crate) fn names(lab: &Lab) -> Vec<String> {
    let mut names: Vec<String> =
        lab.cloudflare.records("example.org").into_iter().map(|record| record.name).collect();
    names.sort();
    names
}

/// Waits until exactly these names have a record.
pub(crate) async fn reaches(lab: &Lab, expected: &[&str]) {
    wait_for(async || names(lab), |names| names == expected).await;
}

/// Checks that these names keep their records for longer than the grace period.
pub(crate) async fn keeps(lab: &Lab, expected: &[&str]) {
    sleep(Duration::from_secs(GRACE * 2)).await;
    assert_eq!(names(lab), expected);
}
