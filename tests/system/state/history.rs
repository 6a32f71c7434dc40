//! How `dynflare history` shows changes at a terminal.

use crate::cli::terminal::at_terminal;
use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeZone;

const RECORDS: &[&str] = &["cloudflare:example.org:A:home", "cloudflare:example.org:A:other"];

async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

/// Each line without its time.
fn sentences(text: &str) -> Vec<&str> {
    text.lines().map(|line| line.split_once("  ").map_or(line, |(_, sentence)| sentence)).collect()
}

#[dynflare_testkit::test]
async fn history_contains_every_change_with_its_votes_and_nothing_else() {
    let lab = world().await;
    let nothing = lab.run("", &["history"]).await.exits(0).says("");
    assert!(nothing.stderr.starts_with("no events are recorded in "), "{}", nothing.stderr);
    lab.update(RECORDS, &["--dry-run"]).await.exits(0);
    lab.update(RECORDS, &[]).await.exits(0);
    lab.update(RECORDS, &[]).await.exits(0);
    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    lab.update(&RECORDS[..1], &[]).await.exits(0);
    let shown = lab.run("", &["history"]).await.exits(0).warns("");
    let entries = [
        "IPv4 address: 203.0.113.7 (2 hostnames)",
        "home.example.org and other.example.org: created 203.0.113.7",
        "new IPv4 address: 203.0.113.7 -> 203.0.113.8 (home.example.org)",
    ];
    assert_eq!(sentences(&shown.stdout), entries);
    let state = lab.folder.path().join("state").display().to_string();
    let asked = ["history", "--state-dir", &state];
    if let Some((columns, code)) = at_terminal(120, &asked, &[("NO_COLOR", "1")]).await {
        assert_eq!(code, 0);
        assert_eq!(sentences(&columns), entries);
    }
    let one = lab.run("", &["history", "--name", "other.example.org", "-v"]).await.exits(0);
    let lines = sentences(&one.stdout);
    assert_eq!(lines.len(), 4, "the change and the three answers that decided it: {lines:?}");
    assert!(
        lines[1..].iter().all(|line| line.trim().ends_with(" (IPv4): 203.0.113.7")),
        "{lines:?}"
    );
    let json = lab.run("", &["history", "--json", "--since", "1h"]).await.exits(0);
    let values: Vec<serde_json::Value> = json
        .stdout
        .lines()
        .map(|line| serde_json::from_str(line).expect("an object a line"))
        .collect();
    assert_eq!(values.len(), 5);
    assert_eq!(values[3]["kind"], "address");
    assert_eq!(values[4]["kind"], "changed");
    assert_eq!(values[4]["record"]["name"], "home.example.org");
    assert_eq!(
        (&values[4]["from"][0], &values[4]["to"][0]),
        (&"203.0.113.7".into(), &"203.0.113.8".into())
    );
    assert!(values[4]["ballots"].as_array().is_some_and(|ballots| ballots.len() == 3));
    let none = lab.run("", &["history", "--since", "2100-01-01"]).await.exits(0).says("");
    assert!(none.stderr.starts_with("no matching events are recorded in "), "{}", none.stderr);
}
