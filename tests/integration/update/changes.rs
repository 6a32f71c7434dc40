//! What an update changes, keeps and prints.

use crate::support::lab::{Lab, TOKEN};
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use hyper::Method;
use serde_json::{Value, json};

/// The output of `plan` for one record that is up to date.
const NO_CHANGE: &str = "no changes pending · 1 hostname is up to date\n";

async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab
}

#[dynflare_testkit::test]
async fn sends_only_the_content_and_keeps_all_other_fields() {
    let lab = world().await;
    let settings = json!({ "ipv4_only": true });
    let record = FakeRecord::new("A", "home.example.org", "198.51.100.4")
        .proxied()
        .comment("my house")
        .settings(settings);
    lab.cloudflare.add_record("example.org", record);
    let before = lab.cloudflare.records("example.org");
    lab.update(&["cloudflare:example.org:A:home?ttl=300"], &[]).await.exits(0);
    let writes = lab.cloudflare.writes();
    assert_eq!(writes.len(), 1);
    assert_eq!(writes[0].method, Method::PATCH);
    assert_eq!(
        serde_json::from_str::<Value>(&writes[0].body).expect("JSON"),
        json!({ "content": "203.0.113.7" })
    );
    let mut after = lab.cloudflare.records("example.org");
    after[0].content = "198.51.100.4".to_owned();
    assert_eq!(after, before);
}

#[dynflare_testkit::test]
async fn never_writes_a_proxied_record_whose_address_is_correct() {
    let lab = world().await;
    lab.cloudflare.add_record(
        "example.org",
        FakeRecord::new("A", "home.example.org", "203.0.113.7").proxied(),
    );
    for _ in 0..20 {
        lab.update(&["cloudflare:example.org:A:home"], &[]).await.exits(0).says("").warns("");
    }
    assert_eq!(lab.cloudflare.writes(), []);
}

#[dynflare_testkit::test]
async fn dry_run_and_plan_only_read() {
    let lab = world().await;
    lab.cloudflare
        .add_record("example.org", FakeRecord::new("A", "home.example.org", "198.51.100.4"));
    let records =
        ["cloudflare:example.org:A:home", "cloudflare:example.org:A:new?ttl=120&proxied=true"];
    let plan = lab.update(&records, &["plan"]).await.exits(4).warns("");
    plan.says(
        "2 hostnames will change\n\
         home.example.org A: 198.51.100.4 -> 203.0.113.7\n\
         new.example.org A: create 203.0.113.7 with TTL 120 s, proxy on and comment \"dynflare\"\n\
         to apply them, run the same command with `update` instead of `plan`\n",
    );
    lab.update(&records, &["--dry-run"]).await.exits(0);
    assert_eq!(lab.cloudflare.writes(), []);
    lab.update(&records, &[]).await.exits(0);
    lab.update(&records, &["plan"])
        .await
        .exits(0)
        .says("no changes pending · 2 hostnames are up to date\n");
}

#[dynflare_testkit::test]
async fn a_failing_record_does_not_affect_the_others() {
    let lab = world().await;
    let records = ["cloudflare:nowhere.example:A:home", "cloudflare:example.org:A:home"];
    let ran = lab.update(&records, &[]).await.exits(1);
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);
    assert!(
        ran.stderr
            .starts_with("error: cannot update home.nowhere.example A at cloudflare\n  cause: "),
        "{}",
        ran.stderr
    );
    assert!(ran.stderr.contains("\n  hint: "), "{}", ran.stderr);
    assert!(ran.stderr.ends_with("\nthe record was not changed\n"), "{}", ran.stderr);
}

#[dynflare_testkit::test]
async fn writes_records_at_the_apex_a_wildcard_and_a_template_in_one_batch() {
    let lab = world().await;
    let records = [
        "cloudflare:example.org:A:@",
        "cloudflare:example.org:A:*",
        "cloudflare:example.org:TXT:@?content=v%3Dspf1%20ip4:{ipv4}%20-all",
    ];
    lab.update(&records, &[]).await.exits(0);
    let writes = lab.cloudflare.writes();
    assert_eq!(writes.len(), 1, "{writes:?}");
    assert!(writes[0].path.ends_with("/dns_records/batch"));
    assert_eq!(lab.cloudflare.contents("example.org", "example.org", "A"), ["203.0.113.7"]);
    assert_eq!(lab.cloudflare.contents("example.org", "*.example.org", "A"), ["203.0.113.7"]);
    let spf = lab.cloudflare.contents("example.org", "example.org", "TXT");
    assert_eq!(spf[0].trim_matches('"'), "v=spf1 ip4:203.0.113.7 -all");
    lab.update(&records, &["plan"])
        .await
        .exits(0)
        .says("no changes pending · 2 hostnames are up to date\n");
}

#[dynflare_testkit::test]
async fn different_spellings_of_a_name_are_the_same_record() {
    let lab = world().await;
    lab.cloudflare.add_zone(FakeZone::new("xn--bcher-kva.example"));
    lab.update(&["cloudflare:Example.ORG.:a:HOME.example.org."], &[]).await.exits(0);
    lab.update(&["cloudflare:example.org:A:home"], &["plan"]).await.exits(0).says(NO_CHANGE);
    lab.update(&["cloudflare:bücher.example:A:@"], &[]).await.exits(0);
    let apex = lab.cloudflare.contents("xn--bcher-kva.example", "xn--bcher-kva.example", "A");
    assert_eq!(apex, ["203.0.113.7"]);
}

#[dynflare_testkit::test]
async fn json_output_contains_the_same_results() {
    let lab = world().await;
    let ran = lab.update(&["cloudflare:example.org:A:home"], &["--json"]).await.exits(0).warns("");
    let value: Value = serde_json::from_str(&ran.stdout).expect("one JSON value");
    assert_eq!(value["exit"], 0);
    assert_eq!(value["records"][0]["outcome"], "changed");
    assert_eq!(value["records"][0]["added"], json!(["203.0.113.7"]));
    assert_eq!(value["detections"][0]["address"], "203.0.113.7");
    assert_eq!(value["detections"][0]["quorum"], 3);
}

#[dynflare_testkit::test]
async fn no_command_prints_the_token() {
    let lab = world().await;
    lab.cloudflare.add_record(
        "example.org",
        FakeRecord::new("A", "home.example.org", "198.51.100.4").comment(TOKEN),
    );
    let commands: [&[&str]; 8] = [
        &["plan", "-v"],
        &["records"],
        &["records", "--json"],
        &["config"],
        &["config", "--json"],
        &["check", "--json"],
        &["update", "-v", "--json"],
        &["detect", "--json"],
    ];
    for arguments in commands {
        let ran = lab.update(&["cloudflare:example.org:A:home"], arguments).await;
        assert!(
            !ran.stdout.contains(TOKEN) && !ran.stderr.contains(TOKEN),
            "{arguments:?}: {ran:?}"
        );
    }
}
