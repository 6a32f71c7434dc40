//! Runs `dynflare init` against a fake Cloudflare, and uses the configuration that it writes.

use crate::support::lab::Lab;
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::harness::TestOutput;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

pub(crate) async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.cloudflare.add_zone(FakeZone::new("example.com"));
    lab.cloudflare
        .add_record("example.org", FakeRecord::new("A", "home.example.org", "198.51.100.4"));
    lab
}

/// The arguments that select the test servers instead of the real ones.
pub(crate) fn of_world(lab: &Lab) -> Vec<String> {
    let config = lab.folder.path().join("new/dynflare.toml").display().to_string();
    let words = [
        "init",
        "--base-url",
        &format!("{}/client/v4", lab.api()),
        "--quorum",
        "1",
        "--panel",
        "1",
    ];
    let words = words.into_iter().map(str::to_owned);
    let source = format!("url:{}/", lab.sources[0].base());
    let more =
        ["--allow", "203.0.113.0/24", "--config", &config, "--source", &source].map(str::to_owned);
    words.chain(more).collect()
}

pub(crate) async fn init(lab: &Lab, more: &[&str], variables: &[(&str, &str)]) -> TestOutput {
    dynflare(of_world(lab)).args(more).envs(variables).env("HOME", lab.folder.path()).run().await
}

/// Runs a command with only the new configuration.
pub(crate) async fn with_written(lab: &Lab, command: &str) -> TestOutput {
    let config = lab.folder.path().join("new/dynflare.toml").display().to_string();
    let state =
        ("STATE_DIRECTORY".to_owned(), lab.folder.path().join("state").display().to_string());
    dynflare([command, "--config", &config]).envs(&[state]).run().await
}

pub(crate) fn mode(path: &Path) -> u32 {
    fs::metadata(path).expect("a file").permissions().mode() & 0o777
}

pub(crate) const ALL: [&str; 6] =
    ["--provider", "cloudflare", "--zone", "example.org", "--name", "home"];
