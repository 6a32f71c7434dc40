//! Runs the program with `--debug`, and compares its entries with patterns.

use crate::support::lab::Lab;
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::harness::TestOutput;
use regex_lite::Regex;

pub(crate) const HOME: &str = "records = [\"cloudflare:example.org:A:home\"]";

/// A secret that looks like a word, so that only the intended protection hides it.
pub(crate) const WORDLIKE: &str = "sesame";

pub(crate) async fn lab() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

/// Runs the program with this configuration. The variables can replace the token.
pub(crate) async fn run(
    lab: &Lab,
    config: &str,
    words: &str,
    variables: &[(&str, &str)],
) -> TestOutput {
    let config = lab.folder.file("dynflare.toml", config).display().to_string();
    let state = lab.folder.path().join("state").display().to_string();
    let usual = [("DYNFLARE_CONFIG", config.as_str()), ("STATE_DIRECTORY", &state)];
    dynflare(words.split(' ')).envs(&usual).envs(variables).run().await
}

/// The lines of `--debug`, and the others.
pub(crate) fn split(errors: &str) -> (Vec<&str>, Vec<&str>) {
    errors.lines().partition(|line| line.starts_with("debug: "))
}

#[track_caller]
pub(crate) fn assert_matches(text: &str, pattern: &str) {
    assert!(Regex::new(pattern).expect("a pattern").is_match(text), "no {pattern} in:\n{text}");
}
