//! The name server of `dynflare serve`, asked with `dig`: its addresses and its delegations.

use crate::support::served_zones::config;
use crate::support::serving::{Serving, get};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::nameserver::{clients_installed, dig};
use dynflare_testkit::port;
use dynflare_testkit::requirements::ipv6_loopback;
use std::net::SocketAddr;

#[test]
fn listens_on_ipv4_and_ipv6_wildcard_addresses_with_the_same_port() {
    if !ipv6_loopback() {
        return;
    }
    let folder = Folder::new();
    let [dns, web, status, stun] = [(); 4].map(|()| port::free().expect("a port"));
    let both = |port: u16| format!("[\"0.0.0.0:{port}\", \"[::]:{port}\"]");
    let text = format!(
        "version = 1\n\
         [serve]\n\
         listen = {}\n\
         trusted_proxies = [\"127.0.0.0/8\", \"::1/128\"]\n\
         status = {}\n\
         stun = {}\n\
         dns = {}\n\
         whoami = \"whoami.example.org\"\n",
        both(web),
        both(status),
        both(stun),
        both(dns),
    );
    let _serving = Serving::start(&folder, &text, &["web", "names", "stun", "status"]);
    for loopback in ["127.0.0.1", "[::1]"] {
        assert!(
            get(&format!("{loopback}:{web}"), "/healthz", "").starts_with("HTTP/1.1 404"),
            "{loopback}"
        );
        assert!(
            get(&format!("{loopback}:{status}"), "/healthz", "").starts_with("HTTP/1.1 200"),
            "{loopback}"
        );
    }
    if clients_installed() {
        let ask = |server: &str, rtype: &str| {
            let server: SocketAddr = format!("{server}:{dns}").parse().expect("an address");
            dig(server, &["+short", "whoami.example.org", rtype])
        };
        assert_eq!(
            (ask("127.0.0.1", "A").trim(), ask("[::1]", "AAAA").trim()),
            ("127.0.0.1", "::1")
        );
    }
}

#[test]
fn a_zone_and_the_whoami_name_are_delegated_from_the_zone_above() {
    if !clients_installed() {
        return;
    }
    let folder = Folder::new();
    let whoami = "whoami = \"whoami.sub.dyn.example.org\"";
    let serving = Serving::start(&folder, &config("\"127.0.0.1:0\"", whoami), &["web", "names"]);
    let server: SocketAddr = serving.at("names").parse().expect("an address");
    let ask = |arguments: &[&str]| {
        dig(server, &[&["+noall", "+comments", "+answer", "+authority"], arguments].concat())
    };
    let ds = ask(&["dyn.example.org", "DS"]);
    assert!(
        ds.contains("NOERROR") && ds.contains("example.org.\t\t60\tIN\tSOA\tns.example.org."),
        "{ds}"
    );
    let copy = ask(&["+tcp", "example.org", "AXFR"]);
    assert!(copy.contains("IN\tNS\tns.dyn.example.org.") && copy.contains("192.0.2.53"), "{copy}");
    // The secondary of the inner zone delegates the `whoami` name to this server.
    let copy = ask(&["+tcp", "dyn.example.org", "AXFR"]);
    assert!(copy.contains("whoami.sub.dyn.example.org."), "{copy}");
    assert!(ask(&["sub.dyn.example.org", "A"]).contains("NOERROR"), "RFC 8020 §2");
    assert!(ask(&["whoami.sub.dyn.example.org", "A"]).contains("127.0.0.1"));
    let empty = ask(&["whoami.sub.dyn.example.org", "AAAA"]);
    assert!(empty.contains("NOERROR") && empty.contains(" 0\tIN\tSOA"), "{empty}");
}
