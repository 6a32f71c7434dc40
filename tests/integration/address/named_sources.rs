//! Records that name their own source.

use crate::support::daemon::{Daemon, Start};
use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::harness::TestOutput;
use serde_json::{Value, json};
use std::time::Duration;

/// A name with the public address, and one with the addresses in the file `lan`.
const RECORDS: &str = "records = [\"cloudflare:example.org:A:home\", \
                       \"lan.example.org?source=lan\"]\nconfirm = false";

async fn lab(addresses: &str) -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.folder.file("lan", addresses);
    lab
}

/// These settings with the source `lan`.
fn with_file(lab: &Lab, settings: &str) -> String {
    format!("{settings}\nsources.lan.spec = \"file:{}\"", lab.folder.path().join("lan").display())
}

async fn run(lab: &Lab, arguments: &[&str]) -> TestOutput {
    lab.run(&with_file(lab, RECORDS), arguments).await
}

fn addresses(lab: &Lab, host: &str) -> Vec<String> {
    ["A", "AAAA"]
        .map(|rtype| lab.cloudflare.contents("example.org", &format!("{host}.example.org"), rtype))
        .concat()
}

fn parse(ran: &TestOutput) -> Value {
    serde_json::from_str(&ran.stdout).expect("the output is JSON")
}

#[dynflare_testkit::test]
async fn publishes_a_private_address_next_to_the_public_one() {
    for private in ["10.1.2.3", "172.16.0.3", "192.168.1.3", "100.100.1.3"] {
        let lab = lab(&format!("{private} fd7a:115c:a1e0::3")).await;
        run(&lab, &[]).await.exits(0).warns("");
        assert_eq!(addresses(&lab, "home"), ["203.0.113.7"]);
        assert_eq!(addresses(&lab, "lan"), [private, "fd7a:115c:a1e0::3"]);
    }
}

#[dynflare_testkit::test]
async fn reports_show_which_address_comes_from_the_source() {
    let lab = lab("192.168.1.3").await;
    let updated = parse(&run(&lab, &["--json"]).await.exits(0));
    let sources = |list: &Value| {
        list.as_array().expect("a list").iter().map(|one| one["source"].clone()).collect::<Value>()
    };
    assert_eq!(sources(&updated["records"]), json!([null, "lan", "lan"]));
    assert_eq!(sources(&updated["detections"]), json!([null, "lan", "lan"]));

    let status = run(&lab, &["status"]).await.exits(0).stdout;
    assert!(status.contains("192.168.1.3 (from lan)") && !status.contains("no IPv6"), "{status}");
    let detected = run(&lab, &["detect"]).await.exits(0).stdout;
    let expected =
        "IPv4 from lan: 192.168.1.3\nIPv6 from lan: none (the source `lan` has no IPv6 address)\n";
    assert!(
        detected.starts_with("IPv4: 203.0.113.7 (") && detected.contains(expected),
        "{detected}"
    );
    let diagnosis = run(&lab, &["doctor", "-v"]).await.stdout;
    assert!(diagnosis.contains("IPv4 from lan: 192.168.1.3"), "{diagnosis}");
}

#[dynflare_testkit::test]
async fn a_private_address_needs_a_local_source_that_the_record_names() {
    let lab = lab("192.168.1.3").await;
    (0..5).for_each(|source| lab.say(source, "192.168.1.3"));
    run(&lab, &[]).await.exits(75);
    assert_eq!(
        (addresses(&lab, "home"), addresses(&lab, "lan")),
        (vec![], vec!["192.168.1.3".to_owned()])
    );

    let service = FakeEcho::http(EchoAnswer::address("192.168.1.3")).await;
    let remote = format!(
        "records = [\"cloudflare:example.org:A:web?source=web\"]\nsources.web.spec = \"url:{}\"",
        service.base()
    );
    let refused = lab.run(&remote, &[]).await.exits(3);
    assert!(
        refused.stderr.contains("the source `web` failed: answered with 192.168.1.3"),
        "{refused:?}"
    );
    service.set_answer(EchoAnswer::address("198.51.100.3"));
    lab.run(&remote, &[]).await.exits(0);
    assert_eq!(addresses(&lab, "web"), ["198.51.100.3"]);
}

#[dynflare_testkit::test]
async fn denied_and_unusable_addresses_are_still_refused() {
    for (address, settings) in
        [("192.168.1.3", "deny = [\"192.168.1.0/24\"]"), ("127.0.0.1", ""), ("169.254.1.3", "")]
    {
        let lab = lab(address).await;
        let refused =
            lab.run(&with_file(&lab, &format!("{RECORDS}\n{settings}")), &[]).await.exits(75);
        assert!(
            refused.stderr.contains(&format!("{address}, which is not accepted")),
            "{refused:?}"
        );
        assert_eq!(addresses(&lab, "lan"), [""; 0]);
    }
}

#[dynflare_testkit::test]
async fn a_failing_source_only_affects_its_records() {
    let lab = lab("192.168.1.3").await;
    run(&lab, &[]).await.exits(0);
    // The public address does not hide that the source has no address at all.
    for (content, address, cause) in
        [("down", "203.0.113.8", "failed: "), ("", "203.0.113.9", "has no IPv4 address")]
    {
        lab.folder.file("lan", content);
        (0..5).for_each(|source| lab.say(source, address));
        let failed = run(&lab, &[]).await.exits(75);
        assert!(failed.stderr.contains(&format!("cause: the source `lan` {cause}")), "{failed:?}");
        assert_eq!([addresses(&lab, "home"), addresses(&lab, "lan")], [[address], ["192.168.1.3"]]);
    }
}

#[dynflare_testkit::test]
async fn the_program_of_a_named_source_gets_no_credentials() {
    let lab = lab("").await;
    let script =
        lab.folder.file("address.sh", "test -z \"$CLOUDFLARE_API_TOKEN\" && echo 10.1.2.3\n");
    let source = format!("sources.own.spec = \"command:/bin/sh {}\"", script.display());
    lab.run(&format!("records = [\"cloudflare:example.org:A:lan?source=own\"]\n{source}"), &[])
        .await
        .exits(0);
    assert_eq!(addresses(&lab, "lan"), ["10.1.2.3"]);
}

#[dynflare_testkit::test]
async fn the_daemon_follows_the_file_and_only_shows_the_public_address_as_its_own() {
    let lab = lab("192.168.1.3").await;
    let config = lab.config(&with_file(&lab, RECORDS));
    let mut daemon = Daemon::start_in(lab, &Start { config: &config, ..Start::default() });
    daemon.says("created 192.168.1.3 (from lan)").await;
    daemon.lab.folder.file("lan", "192.168.1.4");
    daemon.says("192.168.1.3 -> 192.168.1.4").await;

    let text = daemon.shows("192.168.1.4 (from lan)").await;
    assert!(text.contains("\nIPv4 203.0.113.7\n"), "{text}");
    let fired = async || {
        let status = parse(&daemon.asked(&["status", "--json"]).await);
        let triggers = status["status"]["triggers"].as_array().expect("a list").clone();
        triggers.into_iter().find(
            |one| one["name"] == "source-files"
        ).expect("it is watched")["fired"]
            .clone()
    };
    let before = fired().await;
    let same = daemon.lab.folder.file("lan.new", "192.168.1.4");
    std::fs::rename(same, daemon.lab.folder.path().join("lan")).expect("the file can be replaced");
    tokio::time::sleep(Duration::from_millis(300)).await;
    assert_eq!(fired().await, before, "the same content is no reason for a check");
    daemon.stop().await;
}

#[dynflare_testkit::test]
async fn a_source_can_refuse_private_addresses() {
    let lab = lab("192.168.1.3 fd7a:115c:a1e0::3").await;
    lab.run(&with_file(&lab, &format!("{RECORDS}\nsources.lan.allow_private = false")), &[]).await;
    assert_eq!(addresses(&lab, "home"), ["203.0.113.7"]);
    assert_eq!(addresses(&lab, "lan"), [""; 0]);
}
