//! Hostnames that keep an old address, because the user has not listed them.

use crate::support::lab::Lab;
use crate::support::program::dynflare;
use crate::support::receiver::{receiver, wait_for_request};
use crate::support::state::pass_time;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::harness::{TestCommand, TestOutput};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use serde_json::{Value, json};
use std::path::PathBuf;

const HOME: &str = "cloudflare:example.org:A:home";
const OLD: &str = "203.0.113.7";
const NEW: &str = "203.0.113.8";

/// The seconds after a change at which the zone is listed.
const WAIT: u64 = 65 * 60;
const HOUR: u64 = 60 * 60;

fn old(name: &str) -> FakeRecord {
    FakeRecord::new("A", name, OLD)
}

/// A zone in which `home` and these hostnames have the old address.
async fn lab_with(labels: &[&str]) -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    for label in ["home"].iter().chain(labels) {
        lab.cloudflare.add_record("example.org", old(&format!("{label}.example.org")));
    }
    lab
}

fn state(lab: &Lab) -> PathBuf {
    lab.folder.path().join("state")
}

fn say(lab: &Lab, address: &str) {
    (0..5).for_each(|source| lab.say(source, address));
}

/// Runs an update before and after a change of address.
async fn change_address(lab: &Lab, update: impl Fn() -> TestCommand) {
    for address in [OLD, NEW] {
        say(lab, address);
        let ran = update().run().await.exits(0);
        assert!(!ran.stderr.contains("old IP address"), "{ran:?}");
    }
}

/// The same, followed by the run that lists the zone.
async fn announce(lab: &Lab, update: impl Fn() -> TestCommand) -> TestOutput {
    change_address(lab, &update).await;
    pass_time(&state(lab), WAIT);
    update().run().await.exits(0)
}

/// An update with these records in the variable `RECORDS`.
fn with_variable(lab: &Lab, records: &str) -> TestCommand {
    lab.command(&lab.config(""), &["update"]).env("RECORDS", records)
}

/// Runs a command, and returns how many requests Cloudflare has received.
async fn count_requests(lab: &Lab, command: TestCommand) -> usize {
    lab.cloudflare.clear_log();
    command.run().await.exits(0);
    lab.cloudflare.log().len()
}

/// `dynflare status` without the variables of the job.
async fn status(lab: &Lab, options: &[&str]) -> String {
    let command = dynflare(["status"]).args(options).env("STATE_DIRECTORY", state(lab));
    command.run().await.exits(0).stdout
}

#[dynflare_testkit::test]
async fn the_hint_for_a_variable_repairs_the_hostname_and_keeps_its_proxy() {
    let lab = lab_with(&[]).await;
    lab.cloudflare.add_record("example.org", old("cloud.example.org").proxied());
    let other_device = FakeRecord::new("AAAA", "cloud.example.org", "2001:db8::99").proxied();
    lab.cloudflare.add_record("example.org", other_device);

    announce(&lab, || with_variable(&lab, HOME)).await.says("").warns(
        "note: 1 hostname still has your old IP address\n  \
         cause: cloud.example.org still points to 203.0.113.7, and Dynflare does not update it\n  \
         hint: if no other device updates it, add `cloudflare:example.org:A:cloud` to RECORDS; to \
         end this note, write `dynflare:other` into the comment of its record; to let all your \
         hostnames follow future changes, set `DYNFLARE_UPDATE_UNLISTED=true`; this message is not \
         repeated\n",
    );
    assert_eq!(lab.cloudflare.contents("example.org", "cloud.example.org", "A"), [OLD]);

    let shown = status(&lab, &[]).await;
    assert!(shown.starts_with("up to date: 1 hostname; 1 other hostname still has"), "{shown}");
    assert!(shown.contains("add `cloudflare:example.org:A:cloud` to RECORDS"), "{shown}");
    let report: Value = serde_json::from_str(&status(&lab, &["--json"]).await).expect("JSON");
    assert_eq!(
        report["left_behind"]["records"],
        json!([{
            "account": "cloudflare", "name": "cloud.example.org", "type": "A", "address": OLD
        }])
    );

    let both = format!("{HOME},cloudflare:example.org:A:cloud");
    with_variable(&lab, &both).run().await.exits(0);
    let mut records = lab.cloudflare.records("example.org");
    records.retain(|record| record.name == "cloud.example.org");
    let values: Vec<_> = records.iter().map(|one| (one.content.as_str(), one.proxied)).collect();
    assert_eq!(values, [(NEW, true), ("2001:db8::99", true)]);
    assert!(!status(&lab, &[]).await.contains("old IP address"));
}

#[dynflare_testkit::test]
async fn the_hint_for_a_variable_with_plain_hostnames_only_has_the_types_that_matter() {
    let lab = lab_with(&["cloud", "git"]).await;
    let other_device = FakeRecord::new("AAAA", "cloud.example.org", "2001:db8::99");
    lab.cloudflare.add_record("example.org", other_device);

    let hint = "add `cloudflare:example.org:A:cloud,git.example.org` to RECORDS";
    let ran = announce(&lab, || with_variable(&lab, "home.example.org")).await;
    assert!(ran.stderr.contains(hint), "{ran:?}");
    assert!(status(&lab, &[]).await.contains(hint));
}

#[dynflare_testkit::test]
async fn the_entry_has_both_types_if_ipv6_has_changed_later() {
    let lab = lab_with(&["nas"]).await;
    lab.cloudflare
        .add_record("example.org", FakeRecord::new("AAAA", "nas.example.org", "2001:db8:1::7"));
    let update = async |ipv4: &str, ipv6: &str| {
        let source = format!("static:{ipv4},{ipv6}");
        let options = ["--source", &source, "--panel", "1", "--quorum", "1"];
        lab.update(&["cloudflare:auto:A+AAAA:home.example.org"], &options).await.exits(0)
    };

    update(OLD, "2001:db8:1::7").await;
    update(NEW, "2001:db8:1::7").await;
    pass_time(&state(&lab), WAIT - 600);
    update(NEW, "2001:db8:2::7").await;
    pass_time(&state(&lab), 600);

    let ran = update(NEW, "2001:db8:2::7").await;
    assert!(ran.stderr.contains("`dynflare add cloudflare:example.org:A+AAAA:nas"), "{ran:?}");
    pass_time(&state(&lab), HOUR);
    update(NEW, "2001:db8:2::7").await.warns("");
}

#[dynflare_testkit::test]
async fn a_look_costs_one_listing_for_each_zone_and_other_runs_cost_nothing() {
    let lab = lab_with(&["mc"]).await;
    lab.cloudflare.add_zone(FakeZone::new("example.net"));
    lab.cloudflare.add_zone(FakeZone::new("unused.example"));
    lab.cloudflare.add_record("example.net", old("example.net"));
    let records = format!("{HOME},cloudflare:auto:A:example.net");
    let update = || with_variable(&lab, &records);
    change_address(&lab, update).await;

    pass_time(&state(&lab), WAIT - 300);
    assert_eq!(count_requests(&lab, update()).await, 2, "each hostname is read");
    pass_time(&state(&lab), 300);
    assert_eq!(count_requests(&lab, update().arg("--dry-run")).await, 2);
    // The further zone needs the list of zones, the token's permissions, and its own listing.
    assert_eq!(count_requests(&lab, update()).await, 7);
    assert_eq!(count_requests(&lab, update()).await, 2);

    // Only the zone with the forgotten hostname is listed again, until that is deleted.
    pass_time(&state(&lab), HOUR);
    assert_eq!(count_requests(&lab, update()).await, 3);
    let zone = lab.cloudflare.records("example.org");
    let forgotten = zone.iter().find(|record| record.content == OLD).expect("it is unchanged");
    lab.cloudflare.remove_record(&forgotten.id);
    for expected in [3, 2] {
        pass_time(&state(&lab), HOUR);
        assert_eq!(count_requests(&lab, update()).await, expected);
    }
    assert!(!status(&lab, &[]).await.contains("old IP address"));
}

#[dynflare_testkit::test]
async fn a_marked_hostname_in_a_further_zone_is_reported_unless_the_mark_names_another_owner() {
    let lab = lab_with(&[]).await;
    lab.cloudflare.add_zone(FakeZone::new("example.net"));
    lab.cloudflare.add_record("example.net", old("ours.example.net").comment("dynflare"));
    lab.cloudflare.add_record("example.net", old("theirs.example.net").comment("dynflare:vps"));
    let config = lab.config(&format!("records = ['{HOME}']"));

    let announced = announce(&lab, || lab.command(&config, &["update"])).await.stderr;
    let shown = lab.command(&config, &["status"]).run().await.stdout;
    let diagnosis = lab.command(&config, &["doctor", "-v"]).run().await.text();
    for text in [announced, shown, diagnosis] {
        assert!(text.contains("ours.example.net still points to 203.0.113.7"), "{text}");
        assert!(text.contains("this note ends when that one runs"), "{text}");
        assert!(!text.contains("theirs.") && !text.contains("dynflare:other"), "{text}");
    }
}

#[dynflare_testkit::test]
async fn a_refused_listing_causes_no_message_and_is_tried_again() {
    let lab = lab_with(&["mc"]).await;
    let cloudflare = lab.cloudflare.handler();
    let api = TestHttpServer::http(handler(move |request| {
        let url = request.uri().to_string();
        let is_listing = url.contains("/dns_records?") && !url.contains("name.exact=");
        let response = cloudflare(request);
        let refusal = r#"{"success":false,"errors":[{"code":10000,"message":"Forbidden"}]}"#;
        async move { if is_listing { reply(403, refusal) } else { response.await } }
    }))
    .await;
    let config = lab.config_at("", api.base());

    announce(&lab, || lab.command(&config, &[HOME])).await.says("").warns("");
    assert_eq!(count_requests(&lab, lab.command(&config, &[HOME])).await, 1);
    assert!(status(&lab, &[]).await.starts_with("up to date: 1 hostname · "));

    pass_time(&state(&lab), HOUR);
    let ran = lab.run("", &[HOME]).await.exits(0);
    let hint = "add `cloudflare:example.org:A:mc` to the hostnames in your command";
    assert!(ran.stderr.contains(hint), "{ran:?}");
}

#[dynflare_testkit::test]
async fn jobs_with_one_state_report_a_hostname_once_and_keep_their_own_address() {
    const VPS: &str = "198.51.100.80";
    let lab = lab_with(&["mc"]).await;
    lab.cloudflare.add_zone(FakeZone::new("example.net"));
    lab.cloudflare.add_record("example.net", old("shop.example.net"));
    lab.cloudflare.add_record("example.net", FakeRecord::new("A", "mail.example.net", VPS));
    let second_job = || with_variable(&lab, "cloudflare:example.net:A:home");
    let source = format!("static:{VPS}");
    let for_vps = ["--source", &source, "--panel", "1", "--quorum", "1"];
    with_variable(&lab, "cloudflare:example.net:A:vps").args(for_vps).run().await.exits(0);

    let first = announce(&lab, || with_variable(&lab, HOME)).await;
    let cause = "cause: shop.example.net and mc.example.org still point to 203.0.113.7,";
    assert!(first.stderr.contains(cause), "{first:?}");
    second_job().run().await.exits(0).warns("");
}

#[dynflare_testkit::test]
async fn programs_get_a_warning_for_each_of_the_first_fifty_records() {
    let labels: Vec<String> = (10..70).map(|number| format!("site{number}")).collect();
    let mut labels: Vec<&str> = labels.iter().map(String::as_str).collect();
    labels.extend(["<b>x", "$(id)", "a`b", "a,b", "a\u{1b}[31m"]);
    let lab = lab_with(&labels).await;
    let (server, mut messages) = receiver().await;
    let settings =
        format!("records = ['{HOME}']\nnotify.webhook.webhook_url = '{}'", server.base());

    let ran = announce(&lab, || lab.command(&lab.config(&settings), &["update"])).await;
    assert!(ran.stderr.contains("note: 60 hostnames still have your old IP"), "{ran:?}");
    assert!(ran.stderr.contains("site14.example.org and 55 more still point"), "{ran:?}");
    assert!(ran.stderr.contains("; this adds the first 50 hostnames; "), "{ran:?}");

    let request = wait_for_request(&mut messages, "old IP address").await;
    let message: Value = serde_json::from_str(request.trim_start_matches("/ ")).expect("JSON");
    assert_eq!(message["title"], "site10.example.org A still has your old IP address");
    assert_eq!((&message["what"], &message["left_behind"]), (&json!("warning"), &json!(60)));
    let hint = message["hint"].as_str().expect("a hint");
    assert!(hint.contains("` shows how; to end this note, write `dynflare:other`"), "{hint}");
    assert!(hint.ends_with("; this message is not repeated"), "{hint}");
    assert_eq!(messages.len(), 49);
}

#[cfg(target_os = "linux")]
#[dynflare_testkit::test]
async fn home_assistant_is_told_to_use_its_configuration_tab() {
    let lab = lab_with(&["mc"]).await;
    let update =
        || lab.command(&lab.config(""), &[HOME]).env("DYNFLARE_IN_CONTAINER", "home-assistant");

    let ran = announce(&lab, update).await;
    let hint = "add `cloudflare:example.org:A:mc` to the hostnames on the app's Configuration tab";
    assert!(ran.stderr.contains(hint), "{ran:?}");
}

/// Version 0.10.0 has written this file, after a change from the old address to the new one.
#[dynflare_testkit::test]
async fn an_upgrade_keeps_the_whole_state_and_announces_nothing() {
    const SAVED: &str = include_str!("../state/released/changed-address-0.10.json");
    let lab = lab_with(&["mc"]).await;
    std::fs::create_dir(state(&lab)).expect("a new folder");
    std::fs::write(state(&lab).join("memory.json"), SAVED).expect("a new file");

    let loaded = dynflare_engine::state_file::StateFile::open(&state(&lab));
    let mut read = json!(loaded.saved_state);
    read["version"] = json!(1);
    assert_eq!(read, serde_json::from_str::<Value>(SAVED).expect("JSON"));

    say(&lab, NEW);
    for _ in 0..3 {
        with_variable(&lab, HOME).run().await.exits(0).warns("");
        pass_time(&state(&lab), WAIT);
    }
}

#[cfg(target_os = "linux")]
#[dynflare_testkit::test]
async fn the_button_in_the_web_ui_adds_the_hostname_and_clears_the_note() {
    use crate::support::lab::TOKEN;
    use crate::support::web_ui::{PASSWORD, log_in, start_web_ui};
    use crate::tasks::whole_name::question_id;
    use dynflare_testkit::harness::wait_for;

    let lab = lab_with(&[]).await;
    lab.cloudflare.add_record("example.org", old("cloud.example.org").proxied());
    let config = lab.config(&format!("records = ['{HOME}']"));
    change_address(&lab, || lab.command(&config, &["update"])).await;
    pass_time(&state(&lab), WAIT);

    let file = lab.folder.path().join("dynflare.toml").display().to_string();
    let state_dir = state(&lab).display().to_string();
    let words = ["run", "--config", &file, "--state-dir", &state_dir].map(str::to_owned);
    let variables = [("DYNFLARE_PAGE_PASSWORD", PASSWORD), ("CLOUDFLARE_API_TOKEN", TOKEN)];
    let (daemon, mut visitor) = start_web_ui(words.into(), &variables).await;
    daemon.warns("1 hostname still has your old IP address: cloud.example.org still points").await;

    let page = log_in(&mut visitor).await;
    page.shows(&[
        "href=\"#left-behind\"",
        "cloud.example.org points to",
        "Add this hostname",
        "name=\"names\" value=\"cloudflare:example.org:A:cloud\"",
    ]);
    let form = visitor.get("/add?names=cloudflare:example.org:A:cloud").await;
    form.shows(&["A hostname that already uses the proxy keeps it."]);
    let question = visitor.submit(&form, "/add", "names=cloudflare:example.org:A:cloud").await;
    question.shows(&["Replace the address"]);
    visitor.submit(&question, "/confirm", &question_id(&question)).await;

    let mut records = lab.cloudflare.records("example.org");
    records.retain(|record| record.name == "cloud.example.org");
    let values: Vec<_> = records.iter().map(|one| (one.content.as_str(), one.proxied)).collect();
    assert_eq!(values, [(NEW, true)]);
    wait_for(async || status(&lab, &[]).await, |shown| !shown.contains("old IP address")).await;
}
