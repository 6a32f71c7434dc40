//! The `interface` source with addresses of a real kernel, set manually or by the advertisements of
//! a real router.

use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::wait_for_blocking;
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab};
use dynflare_testkit::requirements::installed;
use serde_json::Value;

/// The result of detecting one address family with this source, as JSON.
fn detected(lab: &NetworkLab, family: &str, spec: &str) -> Value {
    let arguments = [
        "detect",
        "--json",
        "--quorum",
        "1",
        "--allow",
        "2001:db8::/32",
        "--allow",
        "203.0.113.0/24",
    ];
    let output = lab.run(LabHost::HOME, dynflare([arguments.as_slice(), &["-s", spec]].concat()));
    let value: Value =
        serde_json::from_str(&output.stdout).unwrap_or_else(|_| panic!("{}", output.text()));
    let detections = value["detections"].as_array().cloned().unwrap_or_default();
    detections
        .into_iter()
        .find(|one| one["family"] == family)
        .expect("both families are asked about")
}

fn notes(detection: &Value) -> String {
    let notes = detection["asked"][0]["notes"].as_array().cloned().unwrap_or_default();
    notes.iter().filter_map(Value::as_str).collect::<Vec<_>>().join("\n")
}

#[test]
fn selects_the_stable_global_address_among_addresses_of_all_kinds() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    lab.ip(
        LabHost::HOME,
        "addr add fd5e::50/64 dev lan0 nodad
         addr add 2001:db8:1:100::dead/64 dev lan0 nodad valid_lft 3600 preferred_lft 0
         addr add 2001:db8:1:100::30/64 dev lan0 nodad valid_lft 3600 preferred_lft 1800",
    );
    let v6 = detected(&lab, "IPv6", "interface");
    assert_eq!(v6["address"], "2001:db8:1:100::50", "{v6:#}");
    assert_eq!(v6["asked"][0]["network"], "2001:db8:1:100::/64");
    let notes = notes(&v6);
    for note in [
        "lan0: 2001:db8:1:100::50/64 selected (preferred for ever)",
        "lan0: 2001:db8:1:100::dead skipped: deprecated",
        "lan0: fd5e::50 skipped: unique local (RFC 4193) (fc00::/7)",
    ] {
        assert!(notes.contains(note), "{notes}");
    }
    assert!(notes.contains("lan0: 2001:db8:1:100::30 skipped: preferred for 1"), "{notes}");

    lab.ip(LabHost::HOME, "addr del 2001:db8:1:100::50/64 dev lan0");
    assert_eq!(detected(&lab, "IPv6", "interface:lan0")["address"], "2001:db8:1:100::30");
    let filtered = detected(&lab, "IPv6", "interface:lan0?prefix=2001:db8:2::/48");
    assert_eq!(filtered["address"], "no address", "{filtered:#}");
    let down = detected(&lab, "IPv6", "interface:wan7");
    assert_eq!(down["asked"][0]["fault"]["what"], "interface wan7 does not exist", "{down:#}");
}

#[test]
fn returns_all_addresses_of_an_interface_if_configured() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    lab.ip(
        LabHost::HOME,
        "addr add fd5e::50/64 dev lan0 nodad
         addr add 2001:db8:1:200::50/64 dev lan0 nodad valid_lft 3600 preferred_lft 1800",
    );
    let v6 = detected(&lab, "IPv6", "interface:lan0?all");
    assert_eq!(v6["address"], "2001:db8:1:100::50", "{v6:#}");
    assert_eq!(v6["beside"], serde_json::json!(["2001:db8:1:200::50"]), "{v6:#}");
    let notes = notes(&v6);
    assert!(notes.contains("2001:db8:1:200::50/64 also selected"), "{notes}");
    assert!(notes.contains("fd5e::50 skipped: unique local"), "{notes}");
}

#[test]
fn rejects_a_private_address_behind_nat_and_accepts_a_public_one() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    let v4 = detected(&lab, "IPv4", "interface");
    let what = v4["asked"][0]["fault"]["what"].as_str().unwrap_or_default();
    assert!(what.contains("192.168.77.50: private use"), "{v4:#}");
    lab.ip(LabHost::HOME, "addr add 203.0.113.9/24 dev lan0");
    assert_eq!(detected(&lab, "IPv4", "interface")["address"], "203.0.113.9");
}

/// The advertisements of a router: the old prefix is deprecated, and the new one is preferred.
const ADVERTISING: &str = "interface lan0 {
  AdvSendAdvert on; MinRtrAdvInterval 3; MaxRtrAdvInterval 4;
  prefix 2001:db8:1:100::/64 { AdvValidLifetime 600; AdvPreferredLifetime 0; DecrementLifetimes \
      off; };
  prefix 2001:db8:1:200::/64 { AdvValidLifetime 600; AdvPreferredLifetime 300; };
};
";

#[test]
fn selects_the_stable_address_in_the_advertised_preferred_prefix() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    if !installed(&["radvd"]) {
        return;
    }
    let folder = Folder::new();
    let config = folder.file("radvd.conf", ADVERTISING);
    let process = folder.path().join("radvd.pid");
    let proc = "cd /proc/sys/net/ipv6/conf/lan0 && echo 2 > use_tempaddr && echo 1 > accept_ra";
    lab.run_in(LabHost::HOME, &["sh", "-c", proc]).exits(0);
    lab.ip(LabHost::HOME, "addr del 2001:db8:1:100::50/64 dev lan0");
    let (config, process) = (config.display().to_string(), process.display().to_string());
    let _radvd = lab
        .spawn_in(LabHost::ROUTER, &["radvd", "-n", "-m", "stderr", "-C", &config, "-p", &process]);

    let complete = ["skipped: temporary", "skipped: deprecated", "selected"];
    let found = wait_for_blocking(
        || detected(&lab, "IPv6", "interface"),
        |found| complete.iter().all(|part| notes(found).contains(part)),
    );
    let address = found["address"].as_str().unwrap_or_default();
    assert!(address.starts_with("2001:db8:1:200:"), "{found:#}");
    // The stable address contains the hardware address (RFC 4291, appendix A).
    assert!(address.contains("ff:fe"), "{found:#}");
}
