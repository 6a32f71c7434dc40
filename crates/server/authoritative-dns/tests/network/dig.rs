//! Tests with dig and kdig: IPv4 and IPv6, UDP and TCP, EDNS, truncation, the case of names, and
//! `whoami` names.

use crate::{WHOAMI, ZONE, serve};
use dynflare_testkit::nameserver::{clients_installed, dig};
use dynflare_testkit::requirements::installed;
use std::net::SocketAddr;
use std::process::Command;

#[test]
#[ignore = "needs a real DNS client"]
fn answers_dig_over_ipv4_and_ipv6_udp_and_tcp() {
    if !clients_installed() {
        return;
    }
    let served = serve(None, Vec::new());
    let Some(v6) = served.v6() else { return };
    for server in [served.v4, v6] {
        for transport in ["+notcp", "+tcp"] {
            for edns in ["+noedns", "+edns=0", "+dnssec", "+nsid", "+cookie"] {
                let output = dig(server, &[transport, edns, "+short", "home.dyn.example.org", "A"]);
                assert_eq!(output, "203.0.113.7\n", "{server} {transport} {edns}");
            }
            let output = dig(server, &[transport, "nowhere.dyn.example.org", "A"]);
            assert!(output.contains("status: NXDOMAIN") && output.contains("SOA"), "{output}");
            let output = dig(server, &[transport, "example.net", "A"]);
            assert!(output.contains("status: REFUSED"), "{output}");
        }
    }
    let tally = served.server.counters();
    assert!(tally.datagrams >= 14 && tally.requests >= 14, "{tally:?}");
}

#[test]
#[ignore = "needs a real DNS client"]
fn dig_repeats_a_truncated_query_over_tcp() {
    if !clients_installed() {
        return;
    }
    let served = serve(None, Vec::new());
    let cut = dig(served.v4, &["+ignore", "+bufsize=4096", "many.dyn.example.org", "A"]);
    assert!(cut.contains(" tc") && cut.contains("ANSWER: 0"), "{cut}");
    let complete = dig(served.v4, &["+short", "many.dyn.example.org", "A"]);
    assert_eq!(complete.lines().count(), 90, "dig repeats the query over TCP");
}

#[test]
#[ignore = "needs a real DNS client"]
fn answers_keep_the_case_of_the_query() {
    if !clients_installed() {
        return;
    }
    let served = serve(None, Vec::new());
    for asked in ["HoMe.dYn.EXAMPLE.oRg", "wHOaMI.sUb.dyn.example.ORG"] {
        let output = dig(served.v4, &[asked, "A"]);
        // The name occurs in the question, and in the owner of the answer, which points to it.
        assert_eq!(output.matches(&format!("{asked}.")).count(), 2, "{output}");
    }
}

#[test]
#[ignore = "needs a real DNS client"]
fn whoami_names_return_the_client_address_uncached() {
    if !clients_installed() {
        return;
    }
    let served = serve(None, Vec::new());
    let Some(v6) = served.v6() else { return };
    let short = |server: SocketAddr, arguments: &[&str]| {
        dig(server, &[&["+short", WHOAMI], arguments].concat())
    };
    for transport in ["+notcp", "+tcp"] {
        assert_eq!(short(served.v4, &[transport, "A"]), "127.0.0.1\n");
        assert_eq!(short(served.v4, &[transport, "AAAA"]), "");
        assert_eq!(short(served.v4, &[transport, "TXT"]), "\"127.0.0.1\"\n");
        assert_eq!(short(v6, &[transport, "AAAA"]), "::1\n");
        assert_eq!(short(v6, &[transport, "A"]), "");
        assert_eq!(short(v6, &[transport, "TXT"]), "\"::1\"\n");
    }
    let output = dig(served.v4, &["+noall", "+answer", WHOAMI, "A"]);
    assert_eq!(output.split_whitespace().nth(1), Some("0"), "{output}");
    let nothing = dig(served.v4, &[WHOAMI, "AAAA"]);
    let soa = format!("{WHOAMI}. 0\tIN\tSOA");
    assert!(
        nothing.contains("NOERROR") && nothing.contains("flags: qr aa") && nothing.contains(&soa),
        "the answer cannot be cached: {nothing}"
    );
    let below = dig(served.v4, &[&format!("a.{WHOAMI}"), "A"]);
    assert!(below.contains("NXDOMAIN"), "names below it do not exist: {below}");
    let above = dig(served.v4, &[WHOAMI.split_once('.').expect("a name").1, "A"]);
    assert!(above.contains("NOERROR"), "names above it exist (RFC 8020 §2): {above}");
    let copy = dig(served.v4, &["+tcp", ZONE, "AXFR"]);
    assert!(copy.contains(&format!("{WHOAMI}.")), "secondaries delegate it to this server: {copy}");
}

#[test]
#[ignore = "needs a real DNS client"]
fn answers_many_queries_on_one_connection() {
    if !installed(&["kdig"]) {
        return;
    }
    let served = serve(None, Vec::new());
    let mut kdig = Command::new("kdig");
    kdig.args([&format!("@{}", served.v4.ip()), "-p", &served.v4.port().to_string()]);
    kdig.args(["+tcp", "+keepopen", "+short"]);
    for rtype in ["SOA", "NS"] {
        kdig.args([ZONE, rtype]);
    }
    for _ in 0..50 {
        kdig.args(["home.dyn.example.org", "AAAA"]);
    }
    let output = kdig.output().expect("kdig can be started");
    let reported = String::from_utf8_lossy(&output.stdout);
    assert_eq!(reported.matches("2001:db8::7").count(), 50, "{reported}");
}
