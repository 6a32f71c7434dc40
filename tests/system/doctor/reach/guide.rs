//! Follows the manual's example of a port test, and its recipes for tests and tunnels.

use super::site::{HOME6, KEY, Site, WAN};
use crate::support::program::{BINARY, dynflare};
use dynflare_testkit::harness::TestProcess;
use dynflare_testkit::lab::{LabHost, LabSshServer, LabTopology, NetworkLab};
use dynflare_testkit::requirements::installed;
use std::net::TcpListener;
use std::time::Duration;

const GUIDE: &str = include_str!("../../../../docs/guide/reach.md");
const SOURCES_REFERENCE: &str = include_str!("../../../../docs/reference/sources.md");

/// What the guide asks users to set in their router: a forwarding for IPv4, and a rule for the
/// second half of the IPv6 address.
const OPEN_THE_PORT: &str = "\
    nft 'add table ip home; add chain ip home ports { type nat hook prerouting priority -100; }'
    nft add rule ip home ports iifname wan0 tcp dport 443 dnat to 192.168.77.50
    nft insert rule inet filter forward 'ip6 daddr & ::ffff:ffff:ffff:ffff == ::50 tcp dport 443 \
        accept'";

/// The code blocks of a section of the guide, without their first line.
fn recipes(heading: &str) -> Vec<&'static str> {
    blocks(GUIDE, heading)
}

fn blocks(page: &'static str, heading: &str) -> Vec<&'static str> {
    let section = page
        .split("\n#")
        .find(|section| section.trim_start_matches(['#', ' ']).starts_with(heading))
        .expect("the heading exists");
    section
        .split("```")
        .skip(1)
        .step_by(2)
        .filter_map(|block| Some(block.split_once('\n')?.1))
        .collect()
}

#[track_caller]
fn run(lab: &NetworkLab, host: LabHost, script: &str) -> String {
    let output = lab.run_in(host, &["sh", "-ec", &format!("PATH=$PATH:/usr/sbin\n{script}")]);
    assert_eq!(output.code, 0, "{script}: {}", output.text());
    output.text().trim().to_owned()
}

#[test]
fn the_own_server_confirms_the_port_forwarding_and_the_ipv6_firewall_rule() {
    let Some(site) = Site::new(LabTopology::Plain) else { return };
    site.publish("home", &[WAN, HOME6]);
    site.publish("vps", &["198.51.100.10", "2001:db8:cafe::10"]);
    let _service = site.listen("[::]:443");
    let firewall =
        "type filter hook forward priority 0; iifname wan0 meta nfproto ipv6 ct state new reject;";
    site.lab
        .nft(LabHost::ROUTER, &format!("table inet filter {{ chain forward {{ {firewall} }}; }}"));

    let adapt = |text: &str| {
        let text = text.replace("/etc/dynflare/echo.key", &site.file("echo.key", KEY));
        text.replace("dynflare serve", &format!("exec env -i '{BINARY}' serve"))
    };
    let [command, table] = blocks(SOURCES_REFERENCE, "Your own server")[..] else {
        panic!("two blocks")
    };
    let server = site.lab.spawn_in(LabHost::INTERNET, &["sh", "-c", &adapt(command)]);
    server.logs_blocking("listening on");
    let config = format!(
        "version = 1\nrecords = ['home.example.org']\n\
         providers.cloudflare.token = 'file:cloudflare-token'\n{table}"
    );
    let config = site.file("guide.toml", &adapt(&config));
    let arguments = [
        "doctor",
        "home.example.org:443",
        "--config",
        &config,
        "--allow",
        "2001:db8::/32",
        "--deadline",
        "60s",
    ];
    let doctor = || site.lab.run(LabHost::HOME, dynflare(arguments)).text();

    let before = doctor();
    assert_eq!(before.matches("visitors from the Internet cannot connect").count(), 2, "{before}");

    run(&site.lab, LabHost::ROUTER, OPEN_THE_PORT);
    let after = doctor();
    assert_eq!(after.matches("your Dynflare server has connected").count(), 2, "{after}");
}

#[test]
fn the_guide_shows_the_real_answer_to_a_missing_port_forwarding() {
    let Some(mut site) = Site::new(LabTopology::Plain) else { return };
    site.has_key = false;
    site.publish("home", &[WAN]);
    let _service = site.listen("[::]:443");

    let (_, example) = GUIDE.split_once("\n$ sudo dynflare doctor ").expect("the guide has it");
    let (example, _) = example.split_once("```").expect("the block ends");
    let (arguments, shown) = example.split_once('\n').expect("output follows the command");
    assert!(shown.contains("does not forward"), "{shown}");

    let printed = site.doctor("A:home", arguments).text;
    // Without a terminal, the hint continues with its details.
    let expected = shown.replace(" (`-v` shows more)\n", "; ");
    assert!(printed.starts_with(&expected), "the guide shows\n{shown}instead of\n{printed}");
}

#[test]
fn the_tunnel_leads_visitors_through_carrier_grade_nat() {
    let Some(lab) = NetworkLab::new(LabTopology::CarrierGrade) else { return };
    let Some(server) = LabSshServer::start(&lab, "198.51.100.10:22") else { return };
    let service =
        lab.enter(LabHost::HOME, || TcpListener::bind("[::]:443")).expect("the port is free");
    // The test's own command has the options for its keys.
    let forwarding =
        recipes("Carrier-grade NAT")[1].split(' ').skip_while(|word| *word != "-R").nth(1);
    let command = server
        .command(8443)
        .replace("127.0.0.1:8443:127.0.0.1:{port}", forwarding.expect("an argument"));
    let tunnel = lab.spawn_in(LabHost::HOME, &["sh", "-c", &format!("exec {command}")]);
    lab.wait_until_listening(LabHost::INTERNET, "198.51.100.10:8443", &tunnel);
    service.set_nonblocking(true).expect("a socket can be set up");
    let arrives = |_| {
        std::thread::sleep(Duration::from_millis(20));
        service.accept().is_ok()
    };
    assert!((0..1000).any(arrives), "{}", tunnel.log());
}

#[test]
fn the_wireguard_peer_follows_the_name() {
    let Some(lab) = NetworkLab::new(LabTopology::Direct) else { return };
    if !installed(&["wg", "wireguard-go"]) {
        return;
    }
    // All namespaces share the directory of the control sockets.
    let interface = format!("dfl{}", std::process::id());
    let wireguard: TestProcess = lab.spawn_in(
        LabHost::INTERNET,
        &["env", "LOG_LEVEL=verbose", "wireguard-go", "--foreground", &interface],
    );
    wireguard.logs_blocking("UAPI listener started");
    let key = run(&lab, LabHost::INTERNET, "wg genkey | wg pubkey");
    let command = recipes("Let WireGuard follow the name")[0]
        .replace("wg0", &interface)
        .replace("PUBLIC-KEY", &key);
    for address in ["203.0.113.5", "203.0.113.6"] {
        lab.hosts(LabHost::INTERNET, &[("home.example.org", address)]);
        run(&lab, LabHost::INTERNET, &command);
        let endpoints = run(&lab, LabHost::INTERNET, &format!("wg show {interface} endpoints"));
        assert_eq!(endpoints, format!("{key}\t{address}:51820"));
    }
    let _gone = std::fs::remove_file(format!("/var/run/wireguard/{interface}.sock"));
}
