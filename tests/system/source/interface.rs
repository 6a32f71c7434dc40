//! Addresses of a network interface with a real kernel: several addresses, and several routers.

use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestProcess, wait_for_blocking};
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab};
use dynflare_testkit::requirements::installed;
use dynflare_testkit::skipped::{MachineLimit, skip};
use std::path::Path;

/// A provider program that stores one RRset in the file `set`.
const PROVIDER: &str = r#"
cd "$1" && read -r request
case "$request" in
*'"operation":"list-zones"'*) echo '{"zones":["example.org"]}' ;;
*'"operation":"get"'*) cat set 2>/dev/null || echo '{"values":[],"ttl":null}' ;;
*) echo "$request" | sed 's/.*"values":\(\[[^]]*\]\).*/{"values":\1,"ttl":300}/' > set && echo '{}' ;;
esac
"#;

/// Updates the AAAA record, and returns what the provider has stored.
fn updated(lab: &NetworkLab, folder: &Path, config: &str) -> String {
    lab.run(LabHost::HOME, dynflare(["update", "--config", config])).exits(0);
    std::fs::read_to_string(folder.join("set")).expect("the provider has stored the record")
}

#[test]
fn renewals_do_not_change_which_of_two_addresses_is_published() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    let folder = Folder::new();
    let provider = folder.file("provider.sh", PROVIDER).display().to_string();
    let config = folder
        .file(
            "dynflare.toml",
            &format!(
                "version = 1\n\
                 records = [\"mine:example.org:AAAA:home\"]\n\
                 pool = [\"interface\"]\n\
                 quorum = 1\n\
                 allow = [\"2001:db8::/32\"]\n\
                 confirm = false\n\
                 state_dir = \"{0}/state\"\n\
                 [providers.mine]\n\
                 type = \"exec\"\n\
                 command = [\"/bin/sh\", \"{provider}\", \"{0}\"]\n",
                folder.path().display()
            ),
        )
        .display()
        .to_string();
    // DHCPv6 (RFC 8415) and SLAAC (RFC 4862) renew their addresses independently.
    let renew = |address: &str, lifetime: u32| {
        let line = format!(
            "addr replace {address} dev lan0 nodad valid_lft 86400 preferred_lft {lifetime}"
        );
        lab.ip(LabHost::HOME, &line);
    };
    let (dhcp, slaac) = ("2001:db8:1:100::dc/128", "2001:db8:1:100::51/64");
    lab.ip(LabHost::HOME, "addr del 2001:db8:1:100::50/64 dev lan0");
    renew(slaac, 3600);
    renew(dhcp, 7200);
    let published = "{\"values\":[\"2001:db8:1:100::dc\"],\"ttl\":300}\n";
    assert_eq!(updated(&lab, folder.path(), &config), published);
    renew(slaac, 14400);
    assert_eq!(updated(&lab, folder.path(), &config), published);
    renew(dhcp, 0);
    let other = published.replace("::dc", "::51");
    assert_eq!(updated(&lab, folder.path(), &config), other);
    renew(dhcp, 43200);
    assert_eq!(updated(&lab, folder.path(), &config), other);
}

/// Starts a router that advertises a prefix and this preference (RFC 4191 §2.1).
fn advertise(
    lab: &NetworkLab,
    folder: &Folder,
    host: LabHost,
    device: &str,
    preference: &str,
) -> TestProcess {
    let text = format!(
        "interface {device} {{ AdvSendAdvert on; MinRtrAdvInterval 3; MaxRtrAdvInterval 4;\n\
         AdvDefaultPreference {preference}; prefix ::/64 {{ }}; }};\n"
    );
    let config = folder.file(&format!("{}.conf", host.0), &text).display().to_string();
    let pid = folder.path().join(format!("{}.pid", host.0)).display().to_string();
    lab.spawn_in(host, &["radvd", "-n", "-m", "stderr", "-C", &config, "-p", &pid])
}

#[test]
fn uses_the_interface_of_the_router_with_the_highest_preference() {
    let Some(mut lab) = NetworkLab::new(LabTopology::Plain) else { return };
    if !installed(&["radvd"]) {
        return;
    }
    if !Path::new("/proc/sys/net/ipv6/conf/all/accept_ra_rtr_pref").exists() {
        return skip(MachineLimit::NoRouterPreference);
    }
    let (folder, second) = (Folder::new(), LabHost("second"));
    lab.add(second);
    // Without the preference, this interface would be the first one by name.
    lab.cable((LabHost::HOME, "aux0"), (second, "lan0"));
    lab.forward(second);
    lab.ip(second, "addr add 2001:db8:1:200::1/64 dev lan0 nodad\nlink set lan0 up");
    lab.ip(LabHost::HOME, "route del ::/0\nlink set aux0 up");
    for device in ["lan0", "aux0"] {
        let file = format!("/proc/sys/net/ipv6/conf/{device}/accept_ra");
        let set = lab.run_in(LabHost::HOME, &["sh", "-c", &format!("echo 1 > {file}")]);
        assert_eq!(set.code, 0, "{}", set.text());
    }
    let _routers = [
        advertise(&lab, &folder, LabHost::ROUTER, "lan0", "high"),
        advertise(&lab, &folder, second, "lan0", "low"),
    ];
    let routes = || lab.run_in(LabHost::HOME, &["ip", "-6", "route", "show", "default"]).text();
    wait_for_blocking(routes, |routes| routes.contains("lan0") && routes.contains("aux0"));
    let arguments =
        ["detect", "--json", "--quorum", "1", "--allow", "2001:db8::/32", "-s", "interface"];
    let output = lab.run(LabHost::HOME, dynflare(arguments));
    let found: serde_json::Value = serde_json::from_str(&output.stdout).expect("JSON");
    let detections = found["detections"].as_array().expect("both families are detected");
    let v6 =
        detections.iter().find(|one| one["family"] == "IPv6").expect("both families are detected");
    let address = v6["address"].as_str().unwrap_or_default();
    assert!(address.starts_with("2001:db8:1:100:"), "{v6:#}");
}
