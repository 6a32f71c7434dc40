//! Tests of the lab itself: each server must see the address that the other tests expect.

use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{LabBind, LabHost, LabTopology, NetworkLab, PacketAction, echo};
use dynflare_testkit::nameserver::KEYS;
use std::collections::BTreeSet;
use std::path::Path;

/// The output of `dynflare detect` at home with an echo server on the simulated Internet.
fn seen(lab: &NetworkLab) -> String {
    let source = ["detect", "--panel", "1", "-s", "url:http://echo.example.com/"];
    let allow = ["--allow", "203.0.113.0/24", "--allow", "2001:db8::/32"];
    lab.run(LabHost::HOME, dynflare([source.as_slice(), &allow].concat())).text()
}

/// Starts an echo server for each address family and adds its name to the hosts at home.
fn echoes(lab: &NetworkLab) -> [TestHttpServer; 2] {
    let (v4, v6) = ("198.51.100.10", "2001:db8:cafe::10");
    lab.hosts(LabHost::HOME, &[("echo.example.com", v4), ("echo.example.com", v6)]);
    let listen = |address: &str| echo(lab.listen(LabHost::INTERNET, address));
    [listen("198.51.100.10:80"), listen("[2001:db8:cafe::10]:80")]
}

#[dynflare_testkit::test(multi_thread)]
async fn servers_see_the_routers_ipv4_address_and_the_machines_own_ipv6_address() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    let _echoes = echoes(&lab);
    let output_text = seen(&lab);
    assert!(output_text.contains("IPv4: 203.0.113.5 ("), "{output_text}");
    assert!(output_text.contains("IPv6: 2001:db8:1:100::50 ("), "{output_text}");
}

#[dynflare_testkit::test(multi_thread)]
async fn servers_see_a_changed_wan_address_in_every_topology() {
    for shape in [LabTopology::Plain, LabTopology::CarrierGrade, LabTopology::Direct] {
        let Some(lab) = NetworkLab::new(shape) else { return };
        let _echoes = echoes(&lab);
        for address in ["203.0.113.5", "203.0.113.77", "203.0.113.5"] {
            lab.set_wan(address.parse().expect("an address"));
            let output_text = seen(&lab);
            assert!(
                output_text.contains(&format!("IPv4: {address} (")),
                "{shape:?}: {output_text}"
            );
        }
        for address in
            ["2001:db8:1:100::51", "2001:db8:1:2::9", "2001:db8:77::1:9", "2001:db8:1:100::50"]
        {
            lab.set_wan(address.parse().expect("an address"));
            assert_eq!(lab.wan6().to_string(), address);
            let output_text = seen(&lab);
            assert!(
                output_text.contains(&format!("IPv6: {address} (")),
                "{shape:?}: {output_text}"
            );
        }
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_machine_directly_on_the_internet_has_the_address_that_servers_see() {
    let Some(lab) = NetworkLab::new(LabTopology::Direct) else { return };
    let _echoes = echoes(&lab);
    lab.set_wan("203.0.113.77".parse().expect("an address"));
    let allow = ["--allow", "203.0.113.0/24", "--allow", "2001:db8::/32"];
    let arguments = ["detect", "--quorum", "1", "-s", "interface"];
    let output_text =
        lab.run(LabHost::HOME, dynflare([arguments.as_slice(), &allow].concat())).text();
    assert!(output_text.contains("IPv4: 203.0.113.77 ("), "{output_text}");
    assert!(output_text.contains("IPv6: 2001:db8:ffff::5 ("), "{output_text}");
}

#[dynflare_testkit::test(multi_thread)]
async fn updates_a_real_name_server_from_home() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    let Some(bind) = LabBind::start(&lab) else { return };
    let _echoes = echoes(&lab);
    let key = format!("{}:{}:{}", KEYS[0].algorithm, KEYS[0].name, KEYS[0].secret);
    let folder = Folder::new();
    let file = folder.path().join("dynflare.toml").display().to_string();
    let text = format!(
        "version = 1\n\
         records = [\"rfc2136:example.org:A+AAAA:home\"]\n\
         quorum = 1\n\
         pool = [\"url:http://echo.example.com/\"]\n\
         allow = [\"203.0.113.0/24\", \"2001:db8::/32\"]\n\
         state_dir = \"{}\"\n\
         [providers.rfc2136]\n\
         server = \"{}\"\n\
         key = \"{key}\"\n",
        folder.path().display(),
        LabBind::V4,
    );
    std::fs::write(&file, text).expect("the file can be written");
    for (v4, v6) in [("203.0.113.5", "2001:db8:1:100::50"), ("203.0.113.9", "2001:db8:2::7")] {
        for address in [v4, v6] {
            lab.set_wan(address.parse().expect("an address"));
        }
        let output_text = lab.run(LabHost::HOME, dynflare(["update", "--config", &file])).text();
        for place in [LabHost::HOME, LabHost::INTERNET] {
            assert_eq!(
                bind.read(&lab, place, ("home.example.org", "A")),
                [v4],
                "{output_text}{}",
                bind.log()
            );
            assert_eq!(
                bind.read(&lab, place, ("home.example.org", "AAAA")),
                [v6],
                "{output_text}{}",
                bind.log()
            );
        }
    }
    bind.change(&lab, "update add other.example.org 60 TXT \"by hand\"");
    let output_text = lab.dig(LabHost::HOME, LabBind::V6, &["+short", "other.example.org", "TXT"]);
    assert_eq!(output_text.trim(), "\"by hand\"");
}

#[dynflare_testkit::test(multi_thread)]
async fn pool_nat_uses_different_addresses_for_different_connections() {
    let Some(lab) = NetworkLab::new(LabTopology::PoolNat) else { return };
    let _echoes = echoes(&lab);
    let (mut addresses, mut output_text) = (BTreeSet::new(), String::new());
    for _ in 0..4 {
        output_text = seen(&lab);
        for address in ["203.0.113.200", "203.0.113.201"] {
            if output_text.contains(&format!("IPv4: {address} (")) {
                addresses.insert(address);
            }
        }
    }
    assert_eq!(addresses.len(), 2, "{output_text}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_blocked_connection_fails_and_works_again_after_unblocking() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    let _echoes = echoes(&lab);
    lab.block(LabHost::ROUTER, "ip daddr 198.51.100.10 tcp dport 80", PacketAction::Reject);
    let output_text = seen(&lab);
    assert!(output_text.contains("refused the connection"), "{output_text}");
    assert!(output_text.contains("IPv6: 2001:db8:1:100::50 ("), "{output_text}");
    lab.unblock(LabHost::ROUTER);
    assert!(seen(&lab).contains("IPv4: 203.0.113.5 ("));
    lab.link(LabHost::HOME, "lan0", "down");
    let output_text = seen(&lab);
    assert!(output_text.contains("IPv4: none (no IPv4 connection)"), "{output_text}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_unique_local_address_without_a_working_router_is_no_connection() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    let _echoes = echoes(&lab);
    // This router accepts all packets and never answers.
    lab.ip(
        LabHost::HOME,
        "addr flush dev lan0 to 2001:db8::/32
         addr add fd5e::50/64 dev lan0 nodad
         neigh replace fe80::99 lladdr 02:00:00:00:00:99 dev lan0
         route replace ::/0 via fe80::99 dev lan0",
    );
    let output_text = seen(&lab);
    assert!(output_text.contains("IPv6: none (no IPv6 connection)"), "{output_text}");
    assert!(output_text.contains("IPv4: 203.0.113.5 ("), "{output_text}");
}

#[test]
fn a_dropped_lab_leaves_no_namespaces_behind() {
    let Some(lab) = NetworkLab::new(LabTopology::CarrierGrade) else { return };
    lab.resolver(LabHost::HOME, "198.51.100.50");
    let names: Vec<String> = [LabHost::HOME, LabHost::ROUTER, LabHost::CARRIER, LabHost::INTERNET]
        .iter()
        .map(|place| lab.name(*place).to_owned())
        .collect();
    let there = |name: &String| {
        ["/run/netns", "/etc/netns"].iter().any(|folder| Path::new(folder).join(name).exists())
    };
    assert!(names.iter().all(there));
    drop(lab);
    assert!(!names.iter().any(there));
}
