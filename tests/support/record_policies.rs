//! Single runs for the tests of record policies.

use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::harness::TestOutput;

/// The lab's configuration with a file as its only source, because a file can report that there is
/// no address.
fn config(lab: &Lab, more: &str) -> String {
    let file = lab.folder.path().join("address").display().to_string();
    let text = lab.config(&format!("quorum = 1\n{more}"));
    let text = text.split_once("\n[sources.").map_or(text.as_str(), |(before, _)| before);
    let pool = text.lines().find(|line| line.starts_with("pool = ")).expect("a pool");
    text.replace(pool, &format!("pool = [\"file:{file}\"]"))
}

pub(crate) async fn run(lab: &Lab, more: &str, variables: &[(&str, String)]) -> TestOutput {
    run_command(lab, "update", more, variables).await
}

pub(crate) async fn run_command(
    lab: &Lab,
    command: &str,
    more: &str,
    variables: &[(&str, String)],
) -> TestOutput {
    let config = lab.folder.file("dynflare.toml", &config(lab, more));
    let state = lab.folder.path().join("state").display().to_string();
    let mut all = vec![
        ("CLOUDFLARE_API_TOKEN".to_owned(), TOKEN.to_owned()),
        ("STATE_DIRECTORY".to_owned(), state),
    ];
    all.extend(variables.iter().map(|(name, value)| ((*name).to_owned(), value.clone())));
    let mut words: Vec<String> = command.split(' ').map(str::to_owned).collect();
    words.extend(["--config".to_owned(), config.display().to_string()]);
    dynflare(words).envs(&all).run().await
}

pub(crate) async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.folder.file("address", "203.0.113.7\n");
    lab
}
