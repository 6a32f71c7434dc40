//! Options of existing records: those that the user changes are applied, and changes at the
//! provider are kept and shown.

use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::harness::TestOutput;
use serde_json::Value;

const ADDRESS: &str = "203.0.113.7";

fn record(content: &str) -> FakeRecord {
    FakeRecord::new("A", "home.example.org", content)
}

async fn lab_with(record: FakeRecord) -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.cloudflare.add_record("example.org", record);
    lab
}

/// Runs a command for the record with these options.
async fn run(lab: &Lab, command: &[&str], options: &str) -> TestOutput {
    let record = format!("cloudflare:example.org:A:home?{options}");
    lab.update(&[record.trim_end_matches('?')], command).await
}

fn current(lab: &Lab) -> FakeRecord {
    lab.cloudflare.records("example.org").remove(0)
}

fn edit_in_dashboard(lab: &Lab, edit: impl FnOnce(FakeRecord) -> FakeRecord) {
    let record = current(lab);
    lab.cloudflare.remove_record(&record.id);
    lab.cloudflare.add_record("example.org", edit(record));
}

#[dynflare_testkit::test]
async fn applies_each_option_that_the_user_changes_and_lists_it_in_the_history() {
    let lab = lab_with(record(ADDRESS).ttl(600)).await;
    run(&lab, &[], "").await.exits(0).says("");
    for (options, change) in [
        ("ttl=120", "set TTL 120 s"),
        ("ttl=120&proxied=true", "set proxy on"),
        ("ttl=120&proxied=false", "set TTL 120 s and proxy off"),
        ("ttl=120&comment=dynflare+nas", "set comment \"dynflare nas\""),
    ] {
        let plan = run(&lab, &["plan"], options).await.exits(4);
        assert!(plan.stdout.contains(&format!("home.example.org A: {change}\n")), "{plan:?}");
        run(&lab, &[], options)
            .await
            .exits(0)
            .says(&format!("home.example.org A: corrected ({change})\n"));
        assert_eq!(current(&lab).proxied, options.contains("proxied=true"));
        let status = run(&lab, &["status"], options).await.stdout;
        assert!(status.starts_with("up to date: 1 hostname"), "{status}");
        assert_eq!(
            status.contains("203.0.113.7 (proxied)"),
            options.contains("proxied=true"),
            "{status}"
        );
        let history = run(&lab, &["history"], options).await.stdout;
        assert!(
            history.ends_with(&format!("home.example.org A at cloudflare: {change}\n")),
            "{history}"
        );
        run(&lab, &[], options).await.exits(0).says("").warns("");
    }
    assert_eq!((current(&lab).ttl, lab.cloudflare.writes().len()), (120, 4));
}

#[dynflare_testkit::test]
async fn applies_changed_tags() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org").paid());
    for tag in ["home:nas", "home:router"] {
        run(&lab, &[], &format!("tags={tag}")).await.exits(0).warns("");
        assert_eq!(current(&lab).tags, [tag]);
    }
}

#[dynflare_testkit::test]
async fn keeps_a_change_in_the_dashboard_and_shows_it_everywhere_in_the_same_words() {
    let lab = lab_with(record(ADDRESS)).await;
    run(&lab, &[], "proxied=true").await.exits(0);
    edit_in_dashboard(&lab, |record| FakeRecord { proxied: false, ..record });
    let cause = "the proxy is off at the provider, but the configuration has `proxied=true`";
    let to_copy = "`cloudflare:example.org:A:home?proxied=true&enforce=true`";
    for (command, code) in [("update", 0), ("update", 0), ("plan", 0), ("status", 0), ("doctor", 5)]
    {
        let ran = run(&lab, &[command], "proxied=true").await.exits(code);
        let text = ran.stdout + &ran.stderr;
        assert!(text.contains(cause) && text.contains(to_copy), "{command}: {text}");
        assert!(!text.replace("not up to date", "").contains("up to date"), "{command}: {text}");
    }
    let history = run(&lab, &["history"], "proxied=true").await.stdout;
    assert_eq!(history.matches(cause).count(), 1, "{history}");
    let json: Value =
        serde_json::from_str(&run(&lab, &["--json"], "proxied=true").await.stdout).expect("JSON");
    assert_eq!(json["records"][0]["warnings"][0]["cause"], cause);

    // Neither a new address nor another option undoes the change.
    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    let ran = run(&lab, &[], "proxied=true&comment=dynflare+nas").await.exits(0);
    assert!(ran.stderr.contains(cause), "{ran:?}");
    let after = current(&lab);
    assert_eq!((after.content.as_str(), after.proxied), ("203.0.113.8", false));
    assert_eq!(after.comment.as_deref(), Some("dynflare nas"));

    run(&lab, &[], "proxied=true&enforce=true").await.exits(0).warns("");
    assert!(current(&lab).proxied);
    assert!(
        run(&lab, &["status"], "proxied=true").await.stdout.starts_with("up to date: 1 hostname")
    );
}

#[dynflare_testkit::test]
async fn without_a_saved_state_the_proxy_is_turned_on_but_never_off() {
    for content in [ADDRESS, "198.51.100.4"] {
        let lab = lab_with(record(content).proxied()).await;
        for _ in 0..2 {
            let ran = run(&lab, &[], "proxied=false").await.exits(0);
            assert!(
                current(&lab).proxied && ran.stderr.contains("the proxy is on at the provider"),
                "{ran:?}"
            );
        }
        let lab = lab_with(record(content)).await;
        run(&lab, &[], "proxied=true").await.exits(0).warns("");
        assert!(current(&lab).proxied);
    }
}

#[dynflare_testkit::test]
async fn without_a_saved_state_other_options_are_only_applied_when_the_record_is_taken_over() {
    for (existing, ttl) in [
        (record("198.51.100.4"), 120),
        (record("198.51.100.4").comment("dynflare"), 600),
        (record(ADDRESS), 600),
    ] {
        let lab = lab_with(existing.ttl(600)).await;
        let ran = run(&lab, &[], "ttl=120").await.exits(0);
        assert_eq!(current(&lab).ttl, ttl);
        assert_eq!(ran.stderr.contains("the TTL is 600 s at the provider"), ttl == 600, "{ran:?}");
    }
}

#[dynflare_testkit::test]
async fn a_run_without_options_does_not_let_the_next_one_turn_the_proxy_off() {
    let lab = lab_with(record(ADDRESS)).await;
    run(&lab, &[], "proxied=false").await.exits(0);
    edit_in_dashboard(&lab, FakeRecord::proxied);
    run(&lab, &[], "").await.exits(0);
    run(&lab, &[], "proxied=false").await.exits(0);
    assert!(current(&lab).proxied);
}

#[dynflare_testkit::test]
async fn an_upgrade_changes_no_record_but_later_changes_are_applied() {
    let lab = lab_with(record(ADDRESS).ttl(600)).await;
    std::fs::create_dir(lab.folder.path().join("state")).expect("a folder");
    lab.folder
        .file("state/memory.json", include_str!("../state/released/memory-without-options.json"));
    for _ in 0..2 {
        let ran = run(&lab, &[], "proxied=true").await.exits(0).says("");
        assert!(ran.stderr.contains("the proxy is off at the provider"), "{ran:?}");
    }
    assert_eq!(lab.cloudflare.writes(), []);
    run(&lab, &[], "ttl=120").await.exits(0);
    assert_eq!(current(&lab).ttl, 120);
}

#[dynflare_testkit::test]
async fn an_option_that_the_provider_rejects_does_not_stop_later_updates() {
    let lab = lab_with(record(ADDRESS)).await;
    run(&lab, &[], "").await.exits(0);
    // The free plan has no tags.
    let ran = run(&lab, &[], "tags=home:nas").await.exits(1);
    assert!(ran.stderr.contains("exceeding the quota of 0"), "{ran:?}");
    (0..5).for_each(|source| lab.say(source, "203.0.113.8"));
    let ran = run(&lab, &[], "tags=home:nas").await.exits(0);
    assert!(ran.stderr.contains("but the configuration has `tags=home:nas`"), "{ran:?}");
    let after = current(&lab);
    assert_eq!((after.content.as_str(), after.tags.len()), ("203.0.113.8", 0));
}
