//! The router as a source: a real miniupnpd with PCP, NAT-PMP and UPnP, directly on the Internet
//! and behind carrier-grade NAT.

use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{LabHost, LabTopology, Miniupnpd, NetworkLab, PacketAction};

/// An address that miniupnpd considers public. No packet can leave the lab, so its real owner is
/// never contacted.
const WAN: &str = "11.22.33.44";

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

/// The output of `dynflare detect` at home with a single source.
pub(crate) fn detect(lab: &NetworkLab, source: &str) -> String {
    lab.run(LabHost::HOME, dynflare(["detect", "-v", "--panel", "1", "-s", source])).text()
}

#[test]
fn reads_the_address_of_a_real_router_with_every_protocol() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    lab.set_wan(WAN.parse().expect("an address"));
    let Some(_router) = Miniupnpd::start(&lab) else { return };
    let described = "upnp:http://192.168.77.1:5000/rootDesc.xml";
    for source in
        ["pcp", "nat-pmp", "upnp", "router", "pcp:192.168.77.1", "nat-pmp:192.168.77.1", described]
    {
        let output_text = detect(&lab, source);
        assert!(output_text.contains("ms  11.22.33.44\n"), "{source}: {output_text}");
    }
    lab.set_wan("11.22.33.45".parse().expect("an address"));
    for source in ["pcp", "nat-pmp", "upnp", "router"] {
        let output_text = detect(&lab, source);
        assert!(output_text.contains("ms  11.22.33.45\n"), "{source}: {output_text}");
    }
}

#[test]
fn deletes_a_port_mapping_that_was_created_to_read_the_address() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    lab.set_wan(WAN.parse().expect("an address"));
    let Some(router) = Miniupnpd::start(&lab) else { return };
    for source in ["pcp", "router"] {
        detect(&lab, source);
        // One mapping is for the source, and one for the report about NAT.
        for _ in 0..2 {
            router.process.logs_blocking("PCP MAP: added mapping");
            router.process.logs_blocking("mapping removed");
        }
    }
    let rules = lab.run_in(LabHost::ROUTER, &["nft", "list", "table", "inet", "upnp"]).stdout;
    assert!(rules.contains("chain prerouting_miniupnpd") && !rules.contains("dnat"), "{rules}");
}

#[test]
fn explains_why_a_router_behind_carrier_grade_nat_is_not_reachable() {
    let Some(lab) = NetworkLab::new(LabTopology::CarrierGrade) else { return };
    let Some(_router) = Miniupnpd::start(&lab) else { return };
    let behind = "the router's external address 100.64.9.2 is not public: shared address space of \
                  carrier-grade NAT";
    for (source, words) in [
        ("pcp", behind),
        ("router", behind),
        ("nat-pmp", "the router has no public address or no connection (NAT-PMP result 3)"),
        ("upnp", "the router reports no external address"),
    ] {
        let output_text = detect(&lab, source);
        assert!(output_text.contains(words), "{source}: {output_text}");
    }
}

#[test]
fn detect_distinguishes_carrier_grade_nat_from_nat_at_home() {
    let Some(lab) = NetworkLab::new(LabTopology::CarrierGrade) else { return };
    let Some(_router) = Miniupnpd::start(&lab) else { return };
    let public = "static:198.51.100.200";
    let arguments =
        ["detect", "--quorum", "1", "--allow", "198.51.100.0/24", "-s", public, "-s", "router"];
    let behind_carrier = lab.run(LabHost::HOME, dynflare(arguments)).text();
    assert!(behind_carrier.contains("carrier-grade NAT"), "{behind_carrier}");
    assert!(behind_carrier.contains("cannot be reached from outside"), "{behind_carrier}");

    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    lab.set_wan(WAN.parse().expect("an address"));
    let Some(_router) = Miniupnpd::start(&lab) else { return };
    let arguments = ["detect", "--quorum", "1", "-s", &format!("static:{WAN}"), "-s", "router"];
    let at_home = lab.run(LabHost::HOME, dynflare(arguments)).text();
    assert!(at_home.contains("behind a router (NAT)"), "{at_home}");
    assert!(!at_home.contains("carrier-grade"), "{at_home}");
}

#[test]
fn queries_the_router_for_the_nat_report_only_if_requested() {
    let Some(lab) = NetworkLab::new(LabTopology::CarrierGrade) else { return };
    let public = ["--quorum", "1", "--allow", "198.51.100.0/24", "-s", "static:198.51.100.200"];
    let run = |more: &[&str]| {
        lab.run(LabHost::HOME, dynflare([&["detect"], more, &public].concat())).text()
    };
    let silent = run(&["--router"]);
    assert!(
        silent.contains("router: 192.168.77.1 does not report its external IP address (pcp: "),
        "{silent}"
    );
    let Some(_router) = Miniupnpd::start(&lab) else { return };
    let (without, with) = (run(&[]), run(&["--router"]));
    assert!(!without.contains("carrier-grade NAT") && !without.contains("router:"), "{without}");
    assert!(with.contains("carrier-grade NAT"), "{with}");
    let value: serde_json::Value =
        serde_json::from_str(&run(&["--router", "--json"])).expect("JSON alone");
    assert_eq!(value["router"]["gateway"], "192.168.77.1", "{value:#}");
    assert_eq!(value["router"]["external"], "100.64.9.2", "{value:#}");
    assert_eq!(value["nat"][0]["standing"], "carrier-grade-nat", "{value:#}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_router_decides_alone_only_if_the_user_gives_it_a_vote() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    lab.set_wan(WAN.parse().expect("an address"));
    let Some(_router) = Miniupnpd::start(&lab) else { return };
    let fake = FakeCloudflare::new();
    fake.add_token(TOKEN, FakePermissions::all());
    fake.add_zone(FakeZone::new("example.com"));
    let _provider =
        TestHttpServer::http_on(lab.listen(LabHost::HOME, "192.168.77.50:80"), fake.handler());
    let folder = Folder::new();
    let config = folder.path().join("dynflare.toml").display().to_string();
    let update = |trust: &str| {
        let lines = format!(
            "version = 1\n\
             records = [\"cloudflare:example.com:A:home\"]\n\
             pool = [\"mine\"]\n\
             quorum = 1\n\
             state_dir = \"{}\"\n\
             [sources.mine]\n\
             spec = \"nat-pmp\"\n\
             trust = \"{trust}\"\n\
             [providers.cloudflare]\n\
             base_url = \"http://192.168.77.50/client/v4\"\n\
             token = \"{TOKEN}\"\n",
            folder.path().join("state").display()
        );
        std::fs::write(&config, lines).expect("the file can be written");
        lab.run(LabHost::HOME, dynflare(["update", "--config", &config]))
    };
    let heard = update("witness");
    assert_ne!(heard.code, 0, "{}", heard.text());
    assert_eq!(fake.contents("example.com", "home.example.com", "A"), [""; 0]);
    update("vote").exits(0);
    assert_eq!(fake.contents("example.com", "home.example.com", "A"), [WAN]);
}

#[dynflare_testkit::test(multi_thread)]
async fn provider_only_opens_no_port_while_the_lookups_of_the_provider_fail() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    lab.set_wan(WAN.parse().expect("an address"));
    lab.resolver(LabHost::HOME, "127.0.0.1");
    let Some(router) = Miniupnpd::start(&lab) else { return };

    let fake = FakeCloudflare::new();
    fake.add_token(TOKEN, FakePermissions::all());
    fake.add_zone(FakeZone::new("example.com"));
    let _provider =
        TestHttpServer::http_on(lab.listen(LabHost::HOME, "192.168.77.50:80"), fake.handler());

    let folder = Folder::new();
    let text = format!(
        "version = 1\n\
         records = ['cloudflare:example.com:A:home']\n\
         privacy = 'provider-only'\n\
         confirm = false\n\
         state_dir = '{}'\n\
         [providers.cloudflare]\n\
         base_url = 'http://192.168.77.50/client/v4'\n\
         token = '{TOKEN}'\n",
        folder.path().join("state").display()
    );
    let config = folder.file("dynflare.toml", &text).display().to_string();
    let update = || {
        lab.run(LabHost::HOME, dynflare(["update", "--config", &config])).exits(0);
        fake.contents("example.com", "home.example.com", "A")
    };
    assert_eq!(update(), [WAN]);

    // Many routers only have UPnP.
    lab.block(LabHost::ROUTER, "udp dport 5351", PacketAction::Reject);
    lab.set_wan("11.22.33.45".parse().expect("an address"));
    assert_eq!(update(), ["11.22.33.45"]);

    router.process.logs_blocking("GetExternalIPAddress");
    assert!(!router.process.log().contains("PCP MAP"), "{}", router.process.log());
}

/// The output of `dynflare doctor -v --router`.
fn doctor(lab: &NetworkLab, seen: &str) -> String {
    run_doctor(lab, seen, "", &["-v", "--router"]).text()
}

/// Runs `dynflare doctor` at home for a record whose provider is a script.
fn run_doctor(lab: &NetworkLab, seen: &str, setting: &str, arguments: &[&str]) -> TestOutput {
    let folder = Folder::new();
    let (script, config) = (folder.path().join("provider"), folder.path().join("dynflare.toml"));
    let answers = "#!/bin/sh\n\
                   case $(cat) in\n\
                   *list-zones*) echo '{\"zones\": [\"example.org\"]}' ;;\n\
                   *) echo '{\"values\": [], \"ttl\": null}' ;;\n\
                   esac\n";
    let lines = format!(
        "version = 1\n\
         records = [\"mine:example.org:A:home\"]\n\
         pool = [\"static:{seen}\"]\n\
         quorum = 1\n\
         allow = [\"198.51.100.0/24\"]\n\
         {setting}\n\
         [providers.mine]\n\
         type = \"exec\"\n\
         command = [\"/bin/sh\", \"{}\"]\n",
        script.display()
    );
    std::fs::write(&script, answers).expect("the file can be written");
    std::fs::write(&config, lines).expect("the file can be written");
    let (config, state) =
        (config.display().to_string(), folder.path().join("state").display().to_string());
    let command = ["doctor", "--config", &config, "--state-dir", &state];
    lab.run(LabHost::HOME, dynflare([&command, arguments].concat()))
}

/// What the router's empty answer means.
const NO_PUBLIC_ADDRESS: &str = "the router has no public IPv4 address";

#[test]
fn doctor_notes_a_shared_address_unless_it_must_not_ask_the_router() {
    let Some(lab) = NetworkLab::new(LabTopology::CarrierGrade) else { return };
    let Some(router) = Miniupnpd::start(&lab) else { return };

    let unasked = run_doctor(&lab, "198.51.100.200", "router_events = 'off'", &[]);
    assert!(!unasked.text().contains("connection:"), "{}", unasked.text());
    let log = router.process.log();
    assert!(!log.contains("192.168.77.50"), "{log}");

    let asked = run_doctor(&lab, "198.51.100.200", "", &[]);
    let text = asked.text();
    assert!(text.lines().next().is_some_and(|line| line.ends_with("; 1 note")), "{text}");
    assert!(text.contains(&format!("note: connection: IPv4: {NO_PUBLIC_ADDRESS}")), "{text}");
    assert_eq!(asked.code, unasked.code, "{text}");
    let log = router.process.log();
    assert!(log.contains("192.168.77.50") && !log.contains("PCP MAP"), "{log}");
}

#[test]
fn the_option_router_understands_an_empty_answer() {
    let Some(lab) = NetworkLab::new(LabTopology::CarrierGrade) else { return };
    let Some(_router) = Miniupnpd::start(&lab) else { return };
    lab.block(LabHost::ROUTER, "udp dport 5351", PacketAction::Reject);

    let text = doctor(&lab, "198.51.100.200");
    assert!(text.contains(&format!("note: connection: IPv4: {NO_PUBLIC_ADDRESS}")), "{text}");

    let detect = |format: &str| {
        let command = format!("detect --router --quorum 1 -s static:{WAN} {format}");
        lab.run(LabHost::HOME, dynflare(command.split(' '))).text()
    };
    let text = detect("-v");
    assert!(text.contains(NO_PUBLIC_ADDRESS) && text.contains("ask your Internet"), "{text}");
    assert!(!text.contains("forward their ports"), "{text}");

    let value: serde_json::Value = serde_json::from_str(&detect("--json")).expect("JSON alone");
    assert_eq!(value["nat"][0]["standing"], "no-public-address", "{value:#}");
    let addresses = [&value["router"]["external"], &value["nat"][0]["router"]];
    assert!(addresses.iter().all(|address| address.is_null()), "{value:#}");
}

#[test]
fn doctor_with_router_reports_nat_between_this_machine_and_the_internet() {
    let Some(lab) = NetworkLab::new(LabTopology::CarrierGrade) else { return };
    let silent = doctor(&lab, "198.51.100.200");
    assert!(silent.contains("behind a router (NAT)"), "{silent}");
    let Some(_router) = Miniupnpd::start(&lab) else { return };
    let output_text = doctor(&lab, "198.51.100.200");
    let line = output_text
        .lines()
        .find(|line| line.contains("connection: ") && line.contains("carrier-grade NAT"));
    assert!(line.is_some_and(|line| line.starts_with("warning:")), "{output_text}");
    assert!(!output_text.contains("behind a router (NAT)"), "{output_text}");
    assert!(
        output_text.contains("pending change: create 198.51.100.200"),
        "the other checks run as well: {output_text}"
    );
}

#[test]
fn reports_a_router_that_supports_none_of_the_protocols() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    for (source, words) in [
        ("pcp", "192.168.77.1 does not support PCP"),
        ("nat-pmp", "192.168.77.1 does not support NAT-PMP"),
        ("upnp", "192.168.77.1 does not respond to UPnP"),
        ("router", "192.168.77.1 does not respond to PCP, NAT-PMP or UPnP"),
    ] {
        let output_text = detect(&lab, source);
        assert!(output_text.contains(words), "{source}: {output_text}");
    }
    lab.block(LabHost::ROUTER, "iifname lan0 udp dport { 1900, 5351 }", PacketAction::Drop);
    let output_text = detect(&lab, "nat-pmp");
    assert!(output_text.contains("192.168.77.1 does not respond to NAT-PMP"), "{output_text}");
    lab.ip(LabHost::HOME, "route del default");
    let output_text = detect(&lab, "router");
    assert!(output_text.contains("IPv4: none (no IPv4 connection)"), "{output_text}");
}
