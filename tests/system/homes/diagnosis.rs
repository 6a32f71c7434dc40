//! `dynflare doctor` must agree with what a visitor gets, also behind Cloudflare's proxy.

use super::home::{Operation, SimulatedHome};
use super::network::HomeNetwork;
use super::provider::{NAME, OTHER_ADDRESS, PROXY, ProviderKind};
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::lab::{LabBind, LabHost};
use itertools::iproduct;
use serde_json::Value;
use std::net::{IpAddr, SocketAddr, TcpListener, TcpStream};
use std::time::Duration;

const TYPES: [&str; 2] = ["A", "AAAA"];
const OLD_ADDRESSES: [&str; 2] = [OTHER_ADDRESS, "2a00:1122:99::50"];
const SERVICE: &str = "home.example.org:8080";

/// A home whose router forwards the port from both sides.
fn start_home() -> Option<SimulatedHome> {
    let home =
        SimulatedHome::new(HomeNetwork::BothFamilies, ProviderKind::Direct, Operation::Cron)?;
    let rules = format!(
        "table ip web {{\n\
         chain ports {{ type nat hook prerouting priority -90; \
         ip daddr {} tcp dport 8080 dnat to 192.168.77.50; }}\n\
         chain back {{ type nat hook postrouting priority 80; \
         iifname lan0 oifname lan0 masquerade; }}\n\
         }}",
        home.lab.wan()
    );
    home.lab.nft(LabHost::ROUTER, &rules);

    // The router's cache would keep the answers of the previous case.
    home.lab.resolver(LabHost::HOME, LabBind::RESOLVER);
    Some(home)
}

fn listen(home: &SimulatedHome, address: &str) -> TcpListener {
    home.lab.enter(LabHost::HOME, || TcpListener::bind((address, 8080))).expect("a free port")
}

/// Gives the hostname these records. Each is missing, current (`true`) or outdated.
fn set_records(home: &SimulatedHome, records: [Option<bool>; 2], is_proxied: bool) {
    home.provider.delete_records(&home.lab);
    let current = home.network.addresses(&home.lab);

    let mut types = Vec::new();
    for (index, is_current) in records.into_iter().enumerate() {
        let Some(is_current) = is_current else { continue };
        let address =
            if is_current { current[index].to_string() } else { OLD_ADDRESSES[index].to_owned() };
        let record = FakeRecord::new(TYPES[index], NAME, &address);
        home.provider.add_record(if is_proxied { record.proxied() } else { record });
        types.push(TYPES[index]);
    }

    home.provider.publish(&home.lab);
    home.set_records(&[&format!("cloudflare:example.org:{}:home", types.join("+"))]);
}

/// Whether a visitor with this IP version gets to the web server. `None` if DNS has no address.
fn visit(home: &SimulatedHome, rtype: &str) -> Option<bool> {
    let query = ["+recurse", "+short", NAME, rtype];
    let answer = home.lab.dig(LabHost::INTERNET, LabBind::RESOLVER, &query);
    let mut address = answer.lines().next()?.to_owned();
    if PROXY.contains(&address.as_str()) {
        // The proxy prefers IPv4, which comes first.
        address.clone_from(&home.provider.records()[0].content);
    }

    let server = SocketAddr::new(address.parse::<IpAddr>().expect("an address"), 8080);
    let is_old = OLD_ADDRESSES.contains(&address.as_str());
    let connect = || TcpStream::connect_timeout(&server, Duration::from_secs(20));
    Some(!is_old && home.lab.enter(LabHost::INTERNET, connect).is_ok())
}

#[dynflare_testkit::test(multi_thread)]
async fn the_port_check_agrees_with_visitors_for_each_kind_of_hostname() {
    let Some(home) = start_home() else { return };
    let states = [None, Some(true), Some(false)];

    for listener in ["::", "0.0.0.0"] {
        let _server = listen(&home, listener);
        for (is_proxied, ipv4, ipv6) in iproduct!([false, true], states, states) {
            if ipv4.is_none() && ipv6.is_none() || listener != "::" && ipv6 != Some(true) {
                continue;
            }
            set_records(&home, [ipv4, ipv6], is_proxied);

            let output = home.run(&["doctor", SERVICE, "--json"]);
            let report: Value = serde_json::from_str(&output.stdout).expect("JSON");
            let case = format!("{listener}, {ipv4:?}, {ipv6:?}, proxied: {is_proxied}: {report}");

            let visits = TYPES.map(|rtype| visit(&home, rtype));
            for (family, visit) in visits.into_iter().enumerate() {
                let path = &report["families"][family];
                assert_eq!(path["first_broken"].is_string(), visit == Some(false), "{case}");
                assert!(visit != Some(true) || path["links"][0]["state"] == "ok", "{case}");
            }
            assert_eq!(output.code, i32::from(visits.contains(&Some(false))), "{case}");
        }
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_port_check_only_misses_an_ipv6_record_that_an_update_would_create() {
    let Some(home) = start_home() else { return };
    let _server = listen(&home, "::");
    let is_ipv6_broken = || {
        let output = home.run(&["doctor", SERVICE, "--json"]);
        let report: Value = serde_json::from_str(&output.stdout).expect("JSON");
        let is_broken = report["families"][1]["first_broken"].is_string();
        assert_eq!(output.code, i32::from(is_broken), "{report}");
        is_broken
    };

    for is_proxied in [false, true] {
        set_records(&home, [Some(true), None], is_proxied);
        home.set_records(&[NAME]);
        assert!(!is_ipv6_broken(), "proxied: {is_proxied}");
    }

    set_records(&home, [Some(true), None], false);
    home.set_records(&["cloudflare:example.org:A+AAAA:home"]);
    assert!(is_ipv6_broken());

    for (rtype, address) in TYPES.into_iter().zip(home.network.addresses(&home.lab)) {
        home.provider.add_record(FakeRecord::new(rtype, "*.example.org", &address.to_string()));
    }
    home.provider.publish(&home.lab);
    home.set_records(&["*.example.org"]);
    assert!(!is_ipv6_broken());
}

#[dynflare_testkit::test(multi_thread)]
async fn the_diagnosis_names_the_repair_for_a_pause_a_hidden_proxy_a_tunnel_and_a_token() {
    let Some(home) = start_home() else { return };
    let _server = listen(&home, "0.0.0.0");
    let says = |arguments: &[&str], texts: &[&str]| {
        let output = home.run(arguments).text();
        assert!(texts.iter().all(|text| output.contains(text)), "{texts:?} in {output}");
        output
    };

    set_records(&home, [Some(true); 2], true);
    says(&["doctor", SERVICE], &["note: Cloudflare's proxy connects", "listens only for IPv4"]);

    set_records(&home, [Some(false), None], true);
    home.set_records(&["cloudflare:example.org:A:home?paused=true", "cloudflare:example.org:A:b"]);
    says(&["doctor", SERVICE], &["connects to 11.22.44.55", "paused=false"]);
    says(&["doctor"], &["home.example.org is paused, and still points to the old address"]);

    set_records(&home, [Some(true), None], false);
    home.provider.add_proxied_record(OLD_ADDRESSES[1]);
    home.provider.publish(&home.lab);
    home.set_records(&["cloudflare:example.org:A:home?proxied=false"]);
    says(&["doctor"], &["the proxy stays on for home.example.org, because its AAAA record"]);
    says(&["doctor", "home.example.org:22"], &["also for the AAAA record of home.example.org"]);

    home.provider.delete_records(&home.lab);
    home.provider.add_proxied_record("abc.cfargotunnel.com");
    home.provider.publish(&home.lab);
    for command in [&["doctor"][..], &["doctor", SERVICE], &["plan"]] {
        says(command, &["Cloudflare Tunnel", "dynflare remove home.example.org --keep-records"]);
    }

    home.provider.revoke_token();
    for is_proxied in [false, true] {
        set_records(&home, [Some(false), None], is_proxied);
        let output = says(&["doctor", SERVICE], &["dynflare login cloudflare"]);
        assert!(!output.contains("--force"), "{output}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_hostname_that_only_follows_with_ipv4_says_so_in_the_diagnosis_and_the_web_ui() {
    let Some(mut home) = start_home() else { return };
    set_records(&home, [Some(true), None], false);
    for (rtype, address) in TYPES.into_iter().zip(home.network.addresses(&home.lab)) {
        home.provider.add_record(FakeRecord::new(rtype, "shop.example.org", &address.to_string()));
    }
    home.variables = vec![("DYNFLARE_UPDATE_UNLISTED", "true")];

    let text = home.run(&["doctor"]).text();
    assert!(text.contains("shop.example.org will only follow your IPv4 address"), "{text}");
    assert!(text.contains("dynflare add cloudflare:example.org:A+AAAA:shop"), "{text}");
    assert!(!text.contains("will follow") && !text.contains("will not be updated"), "{text}");

    let page = super::web_ui::open_as_owner(&home, "unlisted");
    assert!(page.contains("your IPv6 address, but none of your listed hostnames"), "{page}");
}
