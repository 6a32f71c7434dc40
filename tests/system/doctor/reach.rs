//! `dynflare doctor NAME:PORT` behind a real NAT router with miniupnpd, with a name server, a
//! caching resolver and the user's own server outside. Each case has its own name and port.

mod apps;
mod certificate;
mod guide;
mod site;

use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeZone};
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{LabHost, LabTopology, PacketAction};
use serde_json::Value;
use site::{DEVICE_HOST, HOME, HOME6, OTHER_DEVICE, Site, TOKEN, WAN};
use std::net::TcpListener;

const WORKS: &str = "visitors can connect";
const NO_IPV6: &str = "has no AAAA record";

#[test]
fn reports_no_broken_link_if_all_work_and_changes_nothing() {
    let Some(mut site) = Site::new(LabTopology::Plain) else { return };
    let _service = site.working_service("home", 8000, &[WAN, HOME6]);
    let rules = site.router_rules();
    site.doctor("home", "home.example.org:8000").reports(0, [WORKS, WORKS]);
    site.change("update add www.example.org 60 CNAME home.example.org.");
    site.doctor("home", "http://www.example.org:8000/photos").reports(0, [WORKS, WORKS]);
    assert_eq!(site.router_rules(), rules);
    assert!(!site.router_log().contains("PCP MAP"), "{}", site.router_log());

    site.add_device();
    let _other = site
        .lab
        .enter(DEVICE_HOST, || TcpListener::bind("0.0.0.0:8001"))
        .expect("the port is free");
    site.publish("nas", &[WAN]);
    site.forward_by_upnp(8002, OTHER_DEVICE, 8001);
    site.add_nat_loopback(8002, &format!("{OTHER_DEVICE}:8001"));
    let result = site.doctor("A:nas", "nas.example.org:8002");
    result
        .reports(0, [WORKS, NO_IPV6])
        .shows("192.168.77.60:8001, where the router forwards the port");
}

#[test]
fn names_a_wrong_record_an_old_answer_of_the_resolver_and_the_proxy() {
    let Some(site) = Site::new(LabTopology::Plain) else { return };
    let _service = site.working_service("home", 8000, &["11.22.33.1", HOME6]);
    let result = site.doctor("home", "home.example.org:8000");
    result
        .reports(1, ["the hostname does not resolve to your IP address: ", WORKS])
        .shows("11.22.33.1 for home.example.org instead of 11.22.33.44");
    result.hints("run `dynflare update --force --config ");

    site.publish("home", &[WAN, HOME6]);
    let result = site.doctor("home", "home.example.org:8000");
    result.reports(
        1,
        [
            "the hostname does not resolve to your IP address: this machine's DNS resolver returns \
             11.22.33.1, cached for another ",
            WORKS,
        ],
    );
    result.hints("wait ").shows(" min");

    let result = site.doctor("home", "typo.example.org:8000");
    result
        .reports(1, ["the hostname does not resolve to your IP address: ", NO_IPV6])
        .hints("`dynflare add typo.example.org --config ");

    site.publish("hidden", &["104.16.0.1", "2606:4700::1"]);
    let result = site.doctor("A:hidden", "hidden.example.org:8000");
    result
        .reports(1, ["visitors from the Internet cannot connect: Cloudflare"; 2])
        .hints("`dynflare set hidden.example.org proxied=false --config ");
    let _web = site.working_service("other", 8443, &[WAN]);
    let result = site.doctor("A:hidden", "hidden.example.org:8443");
    result
        .reports(0, ["not tested: cannot read the address behind Cloudflare's proxy: "; 2])
        .shows("proxy forwards TCP port 8443");

    let result = site.doctor("A:home", "hidden.example.org:8443");
    result
        .reports(0, ["not tested: Dynflare does not update hidden.example.org"; 2])
        .hints("`dynflare add hidden.example.org");

    site.publish("dead", &[WAN, "2001:db8:dead::1"]);
    site.doctor("A:dead", "dead.example.org:8443")
        .hints("`dynflare set dead.example.org type=A+AAAA");
}

#[test]
fn names_a_program_that_is_missing_or_listens_at_the_wrong_address() {
    let Some(mut site) = Site::new(LabTopology::Plain) else { return };
    drop(site.working_service("home", 8000, &[WAN, HOME6]));
    site.add_device();
    let doctor = |port: u16| site.doctor("home", &format!("home.example.org:{port}"));
    doctor(8001).reports(1, ["visitors cannot connect: no app answers"; 2]).hints("start your app");
    site.doctor_with("home", "home.example.org:8001", &[("DYNFLARE_IN_CONTAINER", "true")])
        .shows("start your app on TCP port 8001\n");

    let _loopback = site.listen("127.0.0.1:8002");
    doctor(8002).reports(1, ["only on loopback"; 2]).hints("listen on 0.0.0.0:8002");

    let _ipv4 = site.listen("0.0.0.0:8003");
    site.add_nat_loopback(8003, HOME);
    doctor(8003).reports(1, [WORKS, "listens only for IPv4"]).hints("listen on [::]:8003");

    let _here = site.listen("[::]:8004");
    site.forward_by_upnp(8004, OTHER_DEVICE, 8004);
    let result = doctor(8004);
    result.reports(1, ["visitors cannot connect: no app answers at 192.168.77.60:8004", WORKS]);
    result.hints("correct the forwarding");
}

#[test]
fn names_a_port_that_is_closed_from_outside_or_from_inside() {
    let Some(mut site) = Site::new(LabTopology::Plain) else { return };
    site.publish("home", &[WAN, HOME6]);
    let _service = site.listen("[::]:8000");
    site.lab.block(LabHost::ROUTER, "iifname wan0 tcp dport 8000", PacketAction::Drop);
    let result = site.doctor("home", "home.example.org:8000");
    result
        .reports(1, ["cannot connect: your Dynflare server"; 2])
        .hints("in the router, forward TCP port 8000 to 192.168.77.50");
    result.hints("in the router's IPv6 firewall, allow TCP port 8000 to 2001:db8:1:100::50");

    site.lab.unblock(LabHost::ROUTER);
    site.has_key = false;
    let result = site.doctor("home", "home.example.org:8000");
    result
        .shows("visitors may be unable to connect")
        .hints("over mobile data")
        .hints("if it works, visitors can connect; use ");
    result.shows("your router does not forward TCP port 8000 to 192.168.77.50, or has no NAT");

    site.has_key = true;
    site.forward_by_upnp(8000, HOME, 8000);
    let result = site.doctor("home", "home.example.org:8000");
    result
        .reports(1, ["visitors in your own network cannot connect", WORKS])
        .shows("(no NAT loopback)");
    result.hints("`dynflare add 'lan.home.example.org?source=interface:lan0' --config ");

    site.publish("lan.home", &[HOME]);
    let result = site.doctor("A:lan.home?source=interface:lan0", "lan.home.example.org:8000");
    result.reports(
        0,
        ["no problems found; not tested: Public IP address, From the Internet", NO_IPV6],
    );
}

#[test]
fn names_the_first_of_two_broken_links_and_lists_both_as_json() {
    let Some(site) = Site::new(LabTopology::Plain) else { return };
    site.publish("old", &["11.22.33.1"]);
    site.doctor("A:old", "old.example.org:8000")
        .reports(1, ["the hostname does not resolve to your IP address: ", NO_IPV6]);
    let result = site.doctor("A:old", "old.example.org:8000 --json");
    let value: Value = serde_json::from_str(&result.text).expect("JSON alone");
    let field = |family: usize, name: &str| -> Vec<Value> {
        let links = value["families"][family]["links"].as_array().expect("a list");
        links.iter().map(|link| link[name].clone()).collect()
    };
    assert_eq!(
        field(0, "link"),
        ["record", "resolver", "proxy", "connection", "listener", "outside", "inside"]
    );
    assert_eq!(field(0, "state")[..6], ["broken", "ok", "ok", "ok", "broken", "broken"]);
    assert_eq!(field(0, "hint").iter().filter(|hint| hint.is_string()).count(), 1, "{value:#}");
    assert_eq!(field(1, "state"), ["not-tested"; 7]);
    assert_eq!(
        (&value["families"][0]["first_broken"], &value["exit"]),
        (&"record".into(), &1.into())
    );

    site.publish("home", &[WAN, HOME6]);
    let _loopback = site.listen("127.0.0.1:8001");
    site.lab.block(LabHost::ROUTER, "iifname wan0 tcp dport 8001", PacketAction::Reject);
    site.doctor("home", "home.example.org:8001").reports(1, ["visitors cannot connect"; 2]);
}

#[test]
fn names_a_connection_without_a_public_address_unless_visitors_get_through() {
    let Some(mut site) = Site::new(LabTopology::CarrierGrade) else { return };
    site.publish("home", &[WAN, HOME6]);
    let _service = site.listen("[::]:8000");
    let broken = "visitors from the Internet cannot connect: the router has no public IPv4 address";
    let result = site.doctor("home", "home.example.org:8000");
    result.reports(1, [broken, WORKS]).hints("ask your Internet provider");
    assert!(!result.text.contains("does not forward"), "{}", result.text);
    site.doctor("home", "home.example.org:8001").reports(1, [broken, "visitors cannot connect"]);

    // NAT-PMP alone has an empty answer, too.
    site.lab.block(LabHost::ROUTER, "tcp dport 5000", PacketAction::Reject);
    site.doctor("home", "home.example.org:8000").reports(1, [broken, WORKS]);

    site.lab.block(LabHost::ROUTER, "udp dport 5351", PacketAction::Reject);
    let result = site.doctor("home", "home.example.org:8000");
    result
        .reports(1, ["cannot connect: your Dynflare server", WORKS])
        .hints("does not show 11.22.33.44 as its WAN address, you are behind carrier-grade NAT");
    site.has_key = false;
    site.doctor("home", "home.example.org:8000")
        .hints("add this port forwarding")
        .hints("does not show 11.22.33.44 as its WAN address, you are behind carrier-grade NAT");
    site.has_key = true;
    site.lab.unblock(LabHost::ROUTER);

    // DS-Lite, and a second router.
    for (outer, inner) in [("192.0.0.1", "192.0.0.2"), ("192.168.1.1", "192.168.1.2")] {
        site.lab.ip(LabHost::CARRIER, &format!("addr add {outer}/29 dev sub0"));
        let lines = format!(
            "addr flush dev wan0 to 0.0.0.0/0\n\
             addr add {inner}/29 dev wan0\n\
             route add default via {outer}"
        );
        site.lab.ip(LabHost::ROUTER, &lines);
        site.doctor("home", "home.example.org:8000")
            .reports(1, [broken, WORKS])
            .hints("forward the port on both");
    }
    site.add_nat_loopback(8000, HOME);
    let rule =
        "type nat hook prerouting priority -100; iifname pub0 tcp dport 8000 dnat to 192.168.1.2;";
    site.lab.nft(LabHost::CARRIER, &format!("table ip outer {{ chain ports {{ {rule} }}; }}"));
    site.doctor("home", "home.example.org:8000").reports(0, [WORKS, WORKS]);
}

#[test]
fn does_not_blame_the_connection_if_the_port_answers_at_the_public_address() {
    let Some(mut site) = Site::new(LabTopology::CarrierGrade) else { return };
    let _service = site.working_service("home", 8000, &[WAN]);
    let answers = "the port answers at 11.22.33.44 from your network";

    site.has_key = false;
    let result = site.doctor("A:home", "home.example.org:8000");
    result.reports(0, ["no problems found", NO_IPV6]).shows(answers).hints("mobile data");

    let _silent = site.lab.udp(LabHost::HOME, "0.0.0.0:51820");
    site.add_nat_loopback(51820, HOME);
    let result = site.doctor("A:home", "home.example.org:51820/udp");
    result.reports(0, ["not tested: Public IP address", NO_IPV6]).hints("forward the port on both");

    // The user's server shows that only the inner router forwards the port.
    site.has_key = true;
    let result = site.doctor("A:home", "home.example.org:8000");
    result.reports(1, ["cannot connect: your Dynflare server", NO_IPV6]).shows(answers);
    result.hints("ask your Internet provider");
}

#[test]
fn does_not_confirm_what_it_cannot_test() {
    let Some(mut site) = Site::new(LabTopology::Plain) else { return };
    let service = site.working_service("home", 8000, &[WAN, HOME6]);
    service.set_nonblocking(true).expect("a socket can be set up");
    let untested = "no problems found; not tested: From the Internet";
    site.connects_back = false;
    site.doctor("home", "home.example.org:8000").reports(0, [untested; 2]).shows("--connect-back");
    site.has_key = false;
    let result = site.doctor("home", "home.example.org:8000");
    result
        .reports(0, [untested; 2])
        .shows("needs a second Dynflare as a server")
        .hints("mobile data");
    let mut peers = std::iter::from_fn(|| service.accept().ok())
        .map(|(_, peer)| peer.ip().to_canonical().to_string());
    assert!(
        !peers.any(|peer| peer == "198.51.100.10" || peer.starts_with("2001:db8:cafe")),
        "the server has connected"
    );

    let _silent = site.lab.udp(LabHost::HOME, "0.0.0.0:51820");
    site.add_nat_loopback(51820, HOME);
    let result = site.doctor("home", "home.example.org:51820/udp");
    result.reports(
        1,
        ["not tested: Your app, From the Internet, From your network", "listens only for IPv4"],
    );
}

#[test]
fn does_not_claim_that_a_record_is_missing_if_the_resolver_fails() {
    let Some(site) = Site::new(LabTopology::Plain) else { return };
    site.publish("home", &[WAN, HOME6]);
    site.lab.block(LabHost::INTERNET, "ip daddr 198.51.100.70 udp dport 53", PacketAction::Reject);
    let result = site.doctor("A:home", "home.example.org:8000");
    result
        .reports(
            1,
            ["the hostname does not resolve to your IP address: cannot query the resolver"; 2],
        )
        .hints("/etc/resolv.conf");
}

#[test]
fn a_complete_server_connects_back_to_the_published_ipv6_address_and_sends_nothing() {
    let Some(mut site) = Site::new(LabTopology::Plain) else { return };
    site.is_complete_server = true;
    // The system prefers the other address for requests.
    let published = "2001:db8:1:100::99";
    site.lab.ip(LabHost::HOME, &format!("addr add {published}/64 dev lan0 nodad preferred_lft 0"));
    site.publish("home", &[published]);
    let service = site.listen(&format!("[{published}]:8000"));
    let result = site.doctor("AAAA:home?host_id=::99", "home.example.org:8000");
    result.reports(0, ["has no A record", WORKS]).shows("your Dynflare server has connected");
    let from_server = |(_, peer): &(_, std::net::SocketAddr)| peer.ip().to_string() != published;
    let (stream, _) =
        std::iter::from_fn(|| service.accept().ok()).find(from_server).expect("a connection");
    assert_eq!(std::io::read_to_string(stream).expect("an orderly end"), "");
}

#[dynflare_testkit::test(multi_thread)]
async fn init_and_add_warn_only_if_the_router_has_no_public_address() {
    for (topology, is_shared) in [(LabTopology::CarrierGrade, true), (LabTopology::Plain, false)] {
        let Some(site) = Site::new(topology) else { return };
        let fake = FakeCloudflare::new();
        fake.add_token(TOKEN, FakePermissions::all());
        fake.add_zone(FakeZone::new("example.org"));
        let _provider = TestHttpServer::http_on(
            site.lab.listen(LabHost::HOME, "192.168.77.50:80"),
            fake.handler(),
        );
        let _server = site.start_server();
        let (config, token) = (site.path("new.toml"), site.file("token", TOKEN));
        let init = format!(
            "init home.example.org --provider cloudflare --base-url http://192.168.77.50/client/v4 \
             --token-file {token} --source url:http://198.51.100.10:8053/ip --quorum 1 --deadline \
             300s --state-dir {}",
            site.path("state")
        );
        let warns = |command: &str| {
            let words: Vec<&str> = command.split(' ').chain(["--config", &config]).collect();
            let output = site.lab.run(LabHost::HOME, dynflare(words)).exits(0);
            output.text().contains("may not reach the hostname over IPv4: the router has no public")
        };
        assert_eq!([warns(&init), warns("add nas.example.org")], [is_shared; 2]);

        // The router misses the first search, and so answers after half a second.
        if is_shared {
            let warns_with_slow_router = |attempt| {
                site.lab.unblock(LabHost::ROUTER);
                site.lab.block(LabHost::ROUTER, "udp dport 5351", PacketAction::Reject);
                let first_search = "udp dport 1900 numgen inc mod 1000 < 4";
                site.lab.block(LabHost::ROUTER, first_search, PacketAction::Drop);
                warns(&format!("add slow{attempt}.example.org --deadline 12s"))
            };

            // Only one second of the router's time remains, which a busy machine can use up.
            assert!((0..5).any(warns_with_slow_router));
        }
    }
}

#[test]
fn the_page_checks_a_port_of_a_configured_name() {
    let Some(site) = Site::new(LabTopology::Plain) else { return };
    site.publish("home", &[WAN, HOME6]);
    let (_service, _server) = (site.listen("[::]:8000"), site.start_server());
    let (config, cookies) = (site.config("home"), site.path("cookies"));
    let run = dynflare(["run", "--config", &config, "--listen", "127.0.0.1:9153"]);
    let daemon = site.lab.spawn(LabHost::HOME, run.env("DYNFLARE_PAGE_PASSWORD", "correct-horse"));
    daemon.logs_blocking("web UI at");
    let request = |path: &str, form: &[&str]| {
        let url = format!("http://127.0.0.1:9153/{path}");
        let curl = [
            "curl",
            "--silent",
            "--noproxy",
            "*",
            "--cookie",
            &cookies,
            "--cookie-jar",
            &cookies,
            &url,
        ];
        site.lab.run_in(LabHost::HOME, &[curl.as_slice(), form].concat()).text()
    };
    request("login", &["--data", "password=correct-horse"]);
    let page = request("name?name=home.example.org", &[]);
    assert!(page.contains("action=\"reach\""), "{page}");
    let token =
        page.split("name=\"form_token\" value=\"").nth(1).and_then(|rest| rest.split('"').next());
    let token = token.expect("a form");
    for (fields, expected) in [
        (
            "name=home.example.org&port=8000",
            "In the router, forward TCP port 8000 to 192.168.77.50",
        ),
        ("name=home.example.org&port=8000", "From the Internet: works"),
        ("name=home.example.org&port=8000", "From the Internet: broken"),
        ("name=home.example.org&port=%3Cb%3E", "Expected a port from 1 to 65535"),
        ("name=ns1.example.org&port=53", "not in the configuration"),
    ] {
        let page = request("reach", &["--data", &format!("form_token={token}&{fields}")]);
        assert!(page.contains(expected) && page.matches("<b>").count() == 1, "{fields}: {page}");
    }
}
