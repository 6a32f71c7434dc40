//! The name server of `dynflare serve`: its addresses, zones inside each other, the `whoami` name,
//! and its file.

use crate::support::served_zones::config;
use crate::support::serving::{Serving, dynflare_in, get, write_config};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::nameserver::{clients_installed, dig};
use dynflare_testkit::port;
use dynflare_testkit::requirements::ipv6_loopback;
use dynflare_testkit::signal::Signal;
use std::fs;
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

#[test]
fn check_reports_a_name_server_without_an_address() {
    let folder = Folder::new();
    let zone = |servers: &str| {
        format!(
            "version = 1\n\
             [serve]\n\
             addresses = [\"192.0.2.53\"]\n\
             dns = [\"127.0.0.1:0\"]\n\
             [serve.zones.\"dyn.example.org\"]\n\
             provider = \"local\"\n\
             name_servers = [\"ns1.dyn.example.org\", \"{servers}\"]\n"
        )
    };
    let check = |text: &str| {
        let file = write_config(&folder, text);
        let ran = dynflare_in(&folder, &["check", "--config", file.to_str().expect("UTF-8")])
            .run_blocking();
        (ran.code, ran.stderr)
    };
    let (code, errors) = check(&zone("ns2.dyn.example.org"));
    assert_eq!(code, 2, "{errors}");
    assert!(
        errors
            .contains("the name server `ns2.dyn.example.org` of `dyn.example.org` has no address"),
        "{errors}"
    );
    assert_eq!(check(&zone("ns2.example.net")).0, 0, "another server is responsible for this name");
    let account = "[serve.accounts.ns2]\n\
                   token = \
                   \"sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855\"\n\
                   names = [\"ns2.dyn.example.org\"]\n";
    let (code, errors) = check(&(zone("ns2.dyn.example.org") + account));
    assert_eq!(code, 0, "the account sets the address: {errors}");
    // A server that runs with such a configuration continues to do so.
    let mut serving = Serving::start(&folder, &zone("ns2.dyn.example.org"), &[]);
    serving.says("the name server `ns2.dyn.example.org` of `dyn.example.org` has no address");
}

#[test]
fn a_zone_file_of_a_newer_version_is_reported_as_a_permanent_error_and_not_changed() {
    let folder = Folder::new();
    let text = config("\"127.0.0.1:0\"", "");
    let mut serving = Serving::start(&folder, &text, &["web", "names"]);
    serving.signal(Signal::TERM);
    serving.process.finish_blocking().exits(0);
    let zones = folder.path().join("state/serve/zones.db");
    let mut octets = fs::read(&zones).expect("the file was written");
    octets[15] += 1;
    fs::write(&zones, &octets).expect("a file");
    let file = write_config(&folder, &text);
    let ran =
        dynflare_in(&folder, &["serve", "--config", file.to_str().expect("UTF-8")]).run_blocking();
    let errors = ran.stderr;
    assert_eq!(ran.code, 1, "another attempt would not help: {errors}");
    assert!(errors.contains("was written by a newer version of this program"), "{errors}");
    assert_eq!(fs::read(&zones).expect("the file exists"), octets);
}
