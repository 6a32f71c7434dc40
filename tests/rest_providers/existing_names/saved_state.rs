//! State files that earlier versions have written, with apps at two accounts.

use super::homelab::{FIRST, Homelab, SECOND};
use super::zone::HostedZone;
use dynflare_testkit::cloudflare::FakeRecord;
use serde_json::Value;
use std::fs;
use std::path::PathBuf;

/// Returns the path of the state file, and its text for this lab.
fn install_state(lab: &Homelab, sample: &str) -> (PathBuf, String) {
    let text = sample
        .replace("FOLDER", &lab.folder.path().display().to_string())
        .replace("DOCKER", lab.docker.base());
    fs::create_dir(lab.folder.path().join("state")).expect("a new folder");
    (lab.folder.file("state/memory.json", &text), text)
}

/// In this state of 0.8.0, the container `private` has stopped, and the AAAA record of `web` is
/// outdated.
#[dynflare_testkit::test]
async fn the_state_of_an_earlier_version_is_kept_and_causes_no_write() {
    let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    let pihole = HostedZone::at("pihole").await;
    lab.domains.push_str(",pihole:example.org?source=192.168.1.2");
    lab.settings = pihole.settings() + "\nno_address_grace = '0s'";
    lab.set_sites(["private"]);
    lab.set_containers(["web source=wan"]);
    lab.set_source("wan", FIRST);

    for (host, rtype, address) in [
        ("always", "A", FIRST),
        ("private", "A", "100.64.0.1"),
        ("web", "A", FIRST),
        ("web", "AAAA", "2001:db8::1"),
    ] {
        let record = FakeRecord::new(rtype, &format!("{host}.example.org"), address);
        lab.zone.cloudflare().add_record("example.org", record.comment("dynflare"));
        pihole.set(&format!("{host} A 192.168.1.2"));
    }

    let (file, old) = install_state(&lab, include_str!("state-0.8.0.json"));
    lab.run("update", 0).await;
    assert_eq!([lab.zone.request_counts()[1], pihole.request_counts()[1]], [0, 0]);

    // Each run saves the current wording of a hint.
    let old = old.replace("if IPv6 does not come back,", "if that is intended,");
    let [old, new] = [old, fs::read_to_string(file).expect("the state")]
        .map(|text| serde_json::from_str::<Value>(&text).expect("JSON"));
    for part in ["services", "details", "outdated"] {
        assert!(old[part].is_array(), "{part}");
        assert_eq!(new[part], old[part], "{part}");
    }

    // The records still count as created, and not as adopted.
    lab.set_containers([""; 0]);
    lab.run("update", 0).await;
    assert_eq!([lab.zone.visit("web"), pihole.visit("web")], ["", ""]);
}

/// In this state of 0.9.0, all address records are adopted. The site `board` and the container
/// `private`, with the label `source=vpn`, have ended.
#[dynflare_testkit::test]
async fn the_adoptions_of_an_earlier_version_are_kept() {
    let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
    let pihole = HostedZone::at("pihole").await;
    lab.domains.push_str(",pihole:example.org?source=192.168.1.2");
    lab.settings = pihole.settings();
    lab.set_sites(["wiki"]);

    lab.zone.set(&format!("always A {FIRST} proxied"));
    lab.zone.set(&format!("board A {FIRST}"));
    lab.zone.set("private A 100.64.0.1");
    lab.zone.set("wiki CNAME board.example.org");
    for host in ["always", "board", "private", "wiki"] {
        pihole.set(&format!("{host} A 192.168.1.2"));
    }

    let (file, old) = install_state(&lab, include_str!("state-0.9.0.json"));
    assert!(!lab.run("update", 0).await.contains("example.org"));
    assert_eq!([lab.zone.request_counts()[1], pihole.request_counts()[1]], [0, 0]);

    let [old, new] = [old, fs::read_to_string(file).expect("the state")]
        .map(|text| serde_json::from_str::<Value>(&text).expect("JSON"));
    for part in ["places", "services", "details", "adopted", "left_alone"] {
        assert!(old[part].is_array(), "{part}");
        assert_eq!(new[part], old[part], "{part}");
    }

    lab.change_address();
    let update = lab.run("update", 0).await;
    assert!(update.contains("warning: board.example.org A at cloudflare"));
    assert_eq!(update.matches("warning").count(), 1);
    assert_eq!(lab.zone.visit("always"), format!("{SECOND} proxied"));
    assert!(lab.run("status -v", 0).await.contains(":A:private.example.org?source=vpn"));

    lab.set_sites(["board", "wiki"]);
    lab.run("update", 0).await;
    assert_eq!(lab.zone.visit("wiki"), SECOND);
}
