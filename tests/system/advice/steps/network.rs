//! The steps for a network in which visitors cannot connect.

use super::home::Reader::{Records, Terminal};
use super::home::{Home, IPV4, Reader};
use super::{ALL, AT_CLOUDFLARE, HOME, publish};
use crate::advice::assert_no_file_syntax;
use crate::support::visitor::Visitor;
use crate::support::web_ui::{PASSWORD, log_in};
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::harness::{TestProcess, wait_until_blocking};
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{LabHost, LabTopology, Miniupnpd, echo};
use dynflare_testkit::signal::Signal;
use serde_json::Value;

const NOTE: &str = "your router has the CGNAT address";

/// A home with IPv6, whose router reports a shared IPv4 address.
struct SharedAddress {
    _router: Miniupnpd,
    _services: [TestHttpServer; 2],
    home: Home,
}

impl SharedAddress {
    fn new(reader: Reader) -> Option<Self> {
        let mut home = Home::with_topology(reader, LabTopology::CarrierGrade)?;
        let router = Miniupnpd::start(&home.lab)?;
        let services = ["198.51.100.10:80", "[2001:db8:cafe::10]:80"]
            .map(|address| echo(home.lab.listen(LabHost::INTERNET, address)));

        home.variables.remove("DYNFLARE_ROUTER_EVENTS");
        home.set(
            "DYNFLARE_POOL=url:http://198.51.100.10/,url:http://[2001:db8:cafe::10]/; \
             DYNFLARE_ALLOW=203.0.113.0/24,2001:db8::/32",
        );
        Some(Self { _router: router, _services: services, home })
    }

    fn start_until_note(&self) -> TestProcess {
        let daemon = self.home.spawn_daemon();
        daemon.logs_blocking(NOTE);
        daemon
    }

    /// Takes the step after `purpose` in the daemon's note.
    fn follow(&mut self, purpose: &str) {
        let mut daemon = self.start_until_note();
        let shown = self.home.read("status");
        daemon.signal(Signal::TERM);
        let log = daemon.finish_blocking().exits(0).text();
        if self.home.reader != Terminal {
            assert_no_file_syntax(&log);
        }

        let step = shown.split_once(purpose).expect(&shown).1;
        assert!(self.home.reader == Terminal || !step.contains("NAME"), "{step}");
        self.home.take(&step.replace("set NAME", &format!("set {HOME}")));
        self.home.assert_gone("status", NOTE);
    }

    fn updates_type(&self, rtype: &str) -> bool {
        let plan = self.home.run("plan --json").stdout;
        let plan: Value = serde_json::from_str(&plan).expect("JSON");
        let records = plan["records"].as_array().expect("a list");
        records.iter().any(|record| record["type"] == rtype)
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_note_about_cgnat_can_be_ended() {
    for mut network in ALL.into_iter().filter_map(SharedAddress::new) {
        network.follow("if visitors can connect, ");

        let settings = network.home.read("config");
        assert!(settings.contains("router_events off"), "{settings}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn behind_cgnat_a_hostname_can_be_limited_to_ipv6() {
    for mut network in AT_CLOUDFLARE.into_iter().filter_map(SharedAddress::new) {
        let is_terminal = network.home.reader == Terminal;
        let subject = if is_terminal { "a hostname" } else { HOME };

        network.follow(&format!("to publish only IPv6 for {subject}, "));
        assert!(network.updates_type("AAAA") && !network.updates_type("A"));
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn in_the_web_ui_the_note_about_cgnat_leads_to_the_hostnames_ip_versions() {
    let Some(mut network) = SharedAddress::new(Terminal) else { return };

    // The web UI of a container saves its file in the volume.
    let home = &mut network.home;
    home.variables.remove("DYNFLARE_CONFIG");
    std::fs::create_dir(home.folder.path().join("dynflare")).expect("an own folder");
    home.folder.file("dynflare/dynflare.toml", &format!("version = 1\nrecords = [\"{HOME}\"]\n"));
    home.set(&format!("DYNFLARE_IN_CONTAINER=true; DYNFLARE_PAGE_PASSWORD={PASSWORD}"));
    let mut daemon = network.start_until_note();

    network.home.lab.enter(LabHost::HOME, || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.expect("a runtime").block_on(choose_ipv6());
    });
    wait_until_blocking("the note has ended", || !network.home.read("status").contains(NOTE));
    assert!(daemon.is_running() && !network.updates_type("A"));
}

async fn choose_ipv6() {
    let mut visitor = Visitor { address: "127.0.0.1:9153".to_owned(), ..Visitor::default() };
    let status = log_in(&mut visitor).await;
    let note = status.body.split("id=\"cgnat\"").nth(1).expect("the note");
    let (note, _) = note.split_once("</details>").expect("its details");
    assert!(
        note.contains("DYNFLARE_ROUTER_EVENTS=off") && !note.contains("dynflare set"),
        "{note}"
    );

    let link = note.split("href=\"").nth(1).and_then(|rest| rest.split('"').next()).expect(note);
    let settings = visitor.get(&format!("/{}", link.replace("&amp;", "&"))).await;
    settings.shows(&["IP versions"]);

    let answers = format!("name=cloudflare:{HOME}&type=AAAA&shown.type=Automatic");
    let question = visitor.submit(&settings, "/name", &answers).await;
    visitor.press(&question, |button| button.is_main).await;
}

#[dynflare_testkit::test(multi_thread)]
async fn a_port_is_forwarded_to_the_docker_host_and_not_to_the_containers_own_address() {
    let Some(home) = Home::new(Records) else { return };
    let Some(_dns) = publish(&home, IPV4) else { return };
    home.lab.set_wan(IPV4.parse().expect("an address"));
    home.create(FakeRecord::new("A", HOME, IPV4));
    let hints = |port: u16| {
        let report = home.run(&format!("doctor {HOME}:{port} --json")).stdout;
        let report: Value = serde_json::from_str(&report).expect("JSON");
        let links = report["families"][0]["links"].as_array().expect("a list");
        links.iter().filter_map(|link| link["hint"].as_str()).collect::<Vec<_>>().join("\n")
    };
    let _app = home.lab.listen(LabHost::HOME, "0.0.0.0:8001");
    assert!(hints(8001).contains("use 192.168.77.50:8001 at home"), "{}", hints(8001));

    // These are the addresses of Docker's own network.
    home.lab.ip(LabHost::ROUTER, "addr add 172.17.0.1/16 dev lan0");
    home.lab.ip(LabHost::HOME, "addr add 172.17.0.2/16 dev lan0");
    home.lab.ip(LabHost::HOME, "route replace default via 172.17.0.1");

    for shown in [8000, 8001].map(hints) {
        assert!(shown.contains("the Docker host's IP address"), "{shown}");
        assert!(!shown.contains("172.17.") && !shown.contains("interface:"), "{shown}");
    }
}
