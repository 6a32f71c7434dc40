//! A router answers "network unreachable", which programs cannot tell from a missing route.

use super::uplinks::{BOTH, SECOND, Site};
use dynflare_testkit::lab::LabHost;

const HOME: &str = "\"home.example.com\"";
const ONLY_A: &str = "\"cloudflare:example.com:A:home\"";
const OVER_LTE: &str = "\"cloudflare:example.com:A:home?uplink=lte\"";

const PROVIDER: &str = "198.51.100.90";

/// Lets a router answer these packets with "network unreachable".
fn reject(site: &Site, router: LabHost, packets: &str) {
    let unlimited = "echo 0 > /proc/sys/net/ipv4/icmp_ratemask; \
                     echo 0 > /proc/sys/net/ipv6/icmp/ratelimit";
    assert_eq!(site.lab.run_in(router, &["sh", "-c", unlimited]).code, 0);

    let rule = format!("add rule inet lab passing {packets} reject with icmpx no-route");
    site.lab.nft(router, &rule);
}

/// The output of a command, which must end with this code.
#[track_caller]
fn output(site: &Site, command: &str, records: &str, uplinks: &str, code: i32) -> String {
    let output = site.run(command, records, uplinks);
    let text = output.text();
    assert_eq!(output.code, code, "{command}: {text}");
    text
}

/// The status shows one problem for both IP versions, and the other commands one for each.
fn cause_of_full_outage(command: &str) -> &'static str {
    match command {
        "status" => "this machine cannot reach the Internet\n",
        _ => "this machine cannot reach the Internet over IPv4",
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn all_commands_blame_the_line_and_not_this_machine() {
    let Some(site) = Site::new() else { return };
    output(&site, "update", HOME, "", 0);

    reject(&site, LabHost::ROUTER, "meta nfproto ipv6");

    // At first, the provider still answers, as one in the own network does.
    for packets in [&format!("iifname lan0 ip daddr != {PROVIDER}"), "iifname lan0"] {
        reject(&site, LabHost::ROUTER, packets);

        for (command, code) in [("update", 3), ("status", 0), ("detect", 3), ("doctor", 1)] {
            let text = output(&site, command, HOME, "", code);
            assert!(text.contains(cause_of_full_outage(command)), "{text}");
            assert!(text.contains("check the router and the Internet connection"), "{text}");
            for blame in [
                "has no",
                "do not use",
                "connect this machine",
                "connection of this machine",
                "outdated",
                "still points",
            ] {
                assert!(!text.contains(blame), "{blame}: {text}");
            }
        }
    }
    assert_eq!(site.contents("home"), ["203.0.113.5"]);
}

#[dynflare_testkit::test(multi_thread)]
async fn an_address_is_not_called_gone_if_the_router_only_rejects_its_family() {
    let Some(site) = Site::new() else { return };
    output(&site, "update", HOME, "", 0);

    reject(&site, LabHost::ROUTER, &format!("iifname lan0 ip daddr != {PROVIDER}"));
    site.lab.nft(LabHost::ROUTER, "add rule inet lab passing meta nfproto ipv6 drop");

    for (command, code) in [("update", 3), ("status", 0)] {
        let text = output(&site, command, HOME, "", code);
        assert!(text.contains(cause_of_full_outage(command)), "{text}");
        assert!(!text.contains("is gone"), "{text}");
    }
}

/// It fails before it needs an address, because it must look up the zone.
#[dynflare_testkit::test(multi_thread)]
async fn a_first_run_blames_the_line_too() {
    let Some(site) = Site::new() else { return };
    reject(&site, LabHost::ROUTER, "iifname lan0");

    let text = output(&site, "update", ONLY_A, "", 75);
    assert!(text.contains("cause: this machine cannot reach the Internet over IPv4"), "{text}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_machine_without_a_route_still_lacks_the_family() {
    let Some(site) = Site::new() else { return };
    site.lab.ip(
        LabHost::HOME,
        &format!("route add {PROVIDER} via 192.168.88.1\nroute del default\nroute del default"),
    );

    let text = output(&site, "update", ONLY_A, "", 3);
    assert!(text.contains("cause: this machine has no IPv4 connection"), "{text}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_unique_local_address_without_ipv6_internet_is_no_dead_line() {
    let Some(site) = Site::new() else { return };
    site.lab.ip(LabHost::ROUTER, "addr add fd00::1/64 dev lan0 nodad");
    site.lab.link(LabHost::HOME, "lan1", "down");
    site.lab.ip(
        LabHost::HOME,
        "addr flush dev lan0 to 2000::/3
         addr add fd00::50/64 dev lan0 nodad
         route replace ::/0 via fd00::1 dev lan0",
    );
    reject(&site, LabHost::ROUTER, "meta nfproto ipv6");

    for (command, reason) in
        [("update", "(this machine has no IPv6 connection)"), ("detect", "(no IPv6 connection)")]
    {
        let text = output(&site, command, HOME, "", 0);
        assert!(text.contains(reason) && !text.contains("cannot reach"), "{text}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_line_without_ipv6_is_no_error_while_ipv4_works() {
    let Some(site) = Site::new() else { return };
    reject(&site, LabHost::ROUTER, "meta nfproto ipv6");

    let text = output(&site, "update", HOME, "", 0);
    assert!(text.contains("skipped (this machine cannot reach the Internet over IPv6)"), "{text}");
}

#[dynflare_testkit::test(multi_thread)]
async fn an_address_that_the_machine_still_has_is_not_called_outdated() {
    let Some(site) = Site::new() else { return };
    output(&site, "update", HOME, "", 0);
    reject(&site, LabHost::ROUTER, "meta nfproto ipv6");

    output(&site, "update", HOME, "", 0);
    let text = site.run("doctor", HOME, "").text();
    let cause = "::50 could not be confirmed: this machine cannot reach the Internet over IPv6";
    assert!(text.contains(cause), "{text}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_failed_uplink_is_named_with_its_interface() {
    let Some(site) = Site::new() else { return };
    let direct_calls = BOTH.replace("provider_calls = true", "");

    reject(&site, SECOND, "iifname lan0");
    let lte = "the uplink `lte` (interface lan1) cannot reach the Internet over IPv4";
    for (command, uplinks, code) in
        [("update", BOTH, 75), ("update", &*direct_calls, 3), ("doctor", &*direct_calls, 1)]
    {
        let text = output(&site, command, OVER_LTE, uplinks, code);
        assert!(text.contains(lte) && !text.contains("this machine cannot"), "{text}");
    }

    let gone = output(&site, "update", OVER_LTE, &direct_calls.replace("lan1", "tun0"), 3);
    let expected = "cause: the uplink `lte` is not available: cannot connect through interface \
                    tun0: no such device\n  \
                    hint: start this connection, or correct `[uplink.lte]`\n";
    assert!(gone.contains(expected), "{gone}");

    reject(&site, LabHost::ROUTER, &format!("iifname lan0 ip daddr != {PROVIDER}"));
    let both = output(&site, "update", &OVER_LTE.replace("lte", "fibre,lte"), &direct_calls, 3);
    let fibre = "the uplink `fibre` (interface lan0) cannot reach the Internet over IPv4";
    assert!(both.contains(&format!("cause: {fibre}; {lte}\n")), "{both}");
}
