//! Real DNS and STUN servers that report the address they see, queried from home. Also detects a
//! router that intercepts DNS queries.

use crate::support::program::dynflare;
use dynflare_core::address::Family;
use dynflare_net::{ConnectionRoute, Network, NetworkSettings};
use dynflare_source::interception::{
    InterceptionFinding, InterceptionProbes, ProbeAnswer, judge, observe,
};
use dynflare_source::{AddressFilters, SourceQuestion};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestProcess;
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab};
use dynflare_testkit::requirements::installed;
use parking_lot::Mutex;
use std::fs;
use std::path::Path;
use std::time::Duration;

const ZONE: &str = "whoami.example.org";
const NAME_SERVERS: [&str; 2] = ["198.51.100.50", "2001:db8:cafe::50"];
const STUN_SERVERS: [&str; 2] = ["198.51.100.30", "2001:db8:cafe::30"];

/// Starts Knot on port 53 with a zone that returns the client's address.
fn knot(lab: &NetworkLab, folder: &Path) -> TestProcess {
    let path = folder.display();
    fs::write(
        folder.join(format!("{ZONE}.zone")),
        format!(
            "$TTL 60\n\
             {ZONE}. SOA ns.{ZONE}. hostmaster.{ZONE}. 1 3600 600 86400 60\n\
             {ZONE}. NS ns.{ZONE}.\n"
        ),
    )
    .expect("the folder can be written");
    let listen = NAME_SERVERS.map(|address| format!("\"{address}@53\"")).join(", ");
    let text = format!(
        "server:\n  rundir: \"{path}\"\n  listen: [{listen}]\n  udp-workers: 1\n  tcp-workers: 1\n\
         log:\n  - target: stderr\n    any: info\n\
         database:\n  storage: \"{path}\"\n  journal-db-max-size: 16M\n  kasp-db-max-size: 16M\n  \
         timer-db-max-size: 16M\n\
         template:\n  - id: default\n    storage: \"{path}\"\n    file: \"%s.zone\"\n\
         zone:\n  - domain: {ZONE}\n    module: mod-whoami\n"
    );
    let file = folder.join("knot.conf");
    fs::write(&file, text).expect("the folder can be written");
    let knot = lab.spawn_in(LabHost::INTERNET, &["knotd", "-c", &file.to_string_lossy()]);
    knot.logs_blocking("server started");
    knot
}

/// Starts coturn on its default port.
fn coturn(lab: &NetworkLab, folder: &Path) -> TestProcess {
    let file = |name: &str| folder.join(name).to_string_lossy().into_owned();
    let [v4, v6] = STUN_SERVERS;
    let fixed =
        ["turnserver", "-n", "--stun-only", "--no-cli", "--no-tls", "--no-dtls", "--no-rfc5780"];
    let (pid, users) = (file("turnserver.pid"), file("users.db"));
    let given = ["--log-file", "stdout", "-L", v4, "-L", v6, "--pidfile", &pid, "--userdb", &users];
    let coturn = lab.spawn_in(LabHost::INTERNET, &[fixed.as_slice(), given.as_slice()].concat());
    coturn.logs_blocking("Total General servers");
    coturn
}

/// The output of `dynflare detect` at home for a source without a vote. Another source has the
/// vote.
fn seen(lab: &NetworkLab, source: &str) -> String {
    let voter = "static:203.0.113.99,2001:db8::99";
    let allow = ["--allow", "203.0.113.0/24", "--allow", "2001:db8::/32"];
    let arguments = ["detect", "-v", "--panel", "1", "-s", voter, "-s", source];
    let output_text =
        lab.run(LabHost::HOME, dynflare([arguments.as_slice(), &allow].concat())).text();
    let rows: Vec<&str> =
        output_text.lines().filter(|line| line.contains("://") || line.contains("stun:")).collect();
    if rows.is_empty() { output_text } else { rows.join("\n") }
}

#[test]
fn dns_and_stun_servers_return_the_routers_address_and_follow_a_change() {
    if !installed(&["knotd"]) || !installed(&["turnserver"]) {
        return;
    }
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    let folder = Folder::new();
    let _servers = (knot(&lab, folder.path()), coturn(&lab, folder.path()));
    for address in ["203.0.113.5", "203.0.113.77"] {
        lab.set_wan(address.parse().expect("an address"));
        for transport in ["udp", "tcp"] {
            let [v4, v6] = NAME_SERVERS;
            let text = seen(&lab, &format!("dns:{transport}://{v4}/{ZONE}"));
            assert!(text.contains(address), "{text}");
            let text = seen(&lab, &format!("dns:{transport}://[{v6}]/{ZONE}"));
            assert!(text.contains("2001:db8:1:100::50"), "{text}");
            let [v4, v6] = STUN_SERVERS;
            let text = seen(&lab, &format!("stun:{transport}://{v4}"));
            assert!(text.contains(address), "{text}");
            let text = seen(&lab, &format!("stun:{transport}://[{v6}]"));
            assert!(text.contains("2001:db8:1:100::50"), "{text}");
        }
    }
}

#[test]
fn detects_a_router_that_intercepts_dns_queries() {
    if !installed(&["knotd"]) {
        return;
    }
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    let folder = Folder::new();
    let _knot = knot(&lab, folder.path());
    let wan = lab.wan();
    let find = || {
        lab.enter(LabHost::HOME, || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
            let service = format!("udp://{}/{ZONE}", NAME_SERVERS[0]);
            let nowhere = format!("udp://198.51.100.90/{ZONE}");
            let specs = [service.as_str(), service.as_str(), nowhere.as_str()];
            let probes = InterceptionProbes::new(specs, specs).expect("questions");
            let (network, family) = (Network::new(NetworkSettings::default()), Family::V4);
            let (filters, aside) = (AddressFilters::default(), Mutex::default());
            let (route, timeout) = (ConnectionRoute::for_family(family), Duration::from_secs(2));
            let question = SourceQuestion {
                family,
                route,
                network: &network,
                timeout,
                filters: &filters,
                details: &aside,
            };
            let asked = observe(&probes, Some(wan), question);
            judge(&runtime.expect("a runtime").block_on(asked))
        })
    };
    assert_eq!(find(), InterceptionFinding::Clear);
    let steal = format!(
        "table ip steal {{ chain pre {{ type nat hook prerouting priority -110; \
         iifname lan0 udp dport 53 dnat to {}; }}; }}",
        NAME_SERVERS[0]
    );
    lab.nft(LabHost::ROUTER, &steal);
    assert_eq!(find(), InterceptionFinding::UnusedAddressAnswered(ProbeAnswer::Address(wan)));
}
