//! The note about proxied hostnames whose HTTPS queries Pi-hole forwards.

use super::{BOTH, PublicAndLocalDns};
use dynflare_testkit::harness::wait_for;

const NOTE: &str = "browsers at home may be unable to open";
const RULE: &str = r"`(^|\.)example\.org$;querytype=AAAA,HTTPS;reply=nodata`";
const DIRECT: &str = "cloudflare:example.org,pihole:example.org?source=lan";

#[dynflare_testkit::test(multi_thread)]
async fn plan_always_has_the_note_and_cron_only_when_it_creates_a_record() {
    let home = PublicAndLocalDns::new().await;
    for (command, domains, notes) in [
        ("plan", DIRECT, 0),
        ("plan", BOTH, 1),
        ("update", "cloudflare:example.org?proxied=true", 0),
        // The records keep their proxy without the option.
        ("update", DIRECT, 1),
        ("update", DIRECT, 0),
        ("plan", DIRECT, 1),
    ] {
        let output = home.run(command, domains).await;
        assert_eq!(output.matches(RULE).count(), notes, "{command} {domains}: {output}");
    }

    home.change_addresses(2, 2).await;
    let update = home.run("update", BOTH).await;
    assert_eq!(home.addresses("cloud"), ["203.0.113.2", "192.168.1.2"]);
    assert!(!update.contains(NOTE), "{update}");
}

#[dynflare_testkit::test(multi_thread)]
async fn the_rule_does_not_hide_local_ipv6_addresses() {
    let home = PublicAndLocalDns::new().await;
    let plan = home.run("plan", &BOTH.replace("=lan", "=fd00::2")).await;
    assert!(plan.contains("$;querytype=HTTPS;reply=nodata`"), "{plan}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_proxied_wildcard_counts_for_hostnames_without_a_public_record() {
    let home = PublicAndLocalDns::new().await;
    home.set_records(&["cloudflare:*.example.org?proxied=true", "cloudflare:admin.example.org"]);
    let plan = home.run("plan", "pihole:example.org?source=lan").await;
    assert!(plan.contains(&format!("{NOTE} cloud.example.org, because")), "{plan}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_task_gives_the_note_for_either_record() {
    let home = PublicAndLocalDns::new().await;
    home.set_records(&[
        "cloudflare:example.org:A:nas?proxied=true",
        "cloudflare:example.org:A:tv",
        "pihole:example.org:A:tv?source=lan",
    ]);
    home.run("update", DIRECT).await;

    for task in [
        "add pihole:example.org:A:nas?source=lan --yes",
        "set cloudflare:tv.example.org proxied=true --yes",
    ] {
        let output = home.run(task, DIRECT).await;
        assert_eq!(output.matches(RULE).count(), 1, "{task}: {output}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_daemon_logs_the_note_once_and_stays_healthy() {
    let home = PublicAndLocalDns::new().await;
    let daemon = home.start("");
    home.wait_for_status("up to date: 2 hostnames").await;
    home.add_site("shop.conf", "shop.example.org");
    home.wait_for_status("up to date: 3 hostnames").await;

    let log = wait_for(async || daemon.log(), |log| log.contains("shop.example.org")).await;
    assert_eq!(log.matches(RULE).count(), 1, "{log}");
}
