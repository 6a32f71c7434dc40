//! A home with two uplinks, each with its own router and address.

use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab, PacketAction, echo};

/// The second router.
pub(super) const SECOND: LabHost = LabHost("second");

/// The public addresses of both uplinks.
const FIBRE: &str = "203.0.113.5";
const LTE: &str = "192.0.2.66";
const FIBRE_V6: &str = "2001:db8:1:100::50";
const LTE_V6: &str = "2001:db8:88::50";

/// A home with two routers: `fibre` is `lan0` and the default route, `lte` is `lan1`.
pub(super) struct Site {
    pub(super) lab: NetworkLab,
    folder: Folder,
    fake: FakeCloudflare,
    _servers: Vec<TestHttpServer>,
}

impl Site {
    pub(super) fn new() -> Option<Self> {
        let mut lab = NetworkLab::new(LabTopology::Plain)?;
        lab.add(SECOND);
        lab.cable((LabHost::HOME, "lan1"), (SECOND, "lan0"));
        lab.cable((SECOND, "wan0"), (LabHost::INTERNET, "isp1"));
        lab.ip(
            LabHost::INTERNET,
            "addr add 192.0.2.1/24 dev isp1
             addr add 2001:db8:fffd::1/64 dev isp1 nodad
             link set isp1 up
             route add 2001:db8:88::/48 via 2001:db8:fffd::2",
        );
        lab.ip(
            SECOND,
            "addr add 192.168.88.1/24 dev lan0
             addr add 192.0.2.66/24 dev wan0
             addr add 2001:db8:88::1/64 dev lan0 nodad
             addr add 2001:db8:fffd::2/64 dev wan0 nodad
             link set lan0 up
             link set wan0 up
             route add default via 192.0.2.1
             route add ::/0 via 2001:db8:fffd::1",
        );
        lab.forward(SECOND);
        lab.nft(
            SECOND,
            "table ip nat {\n\
             chain post {\n\
             type nat hook postrouting priority 100;\n\
             oifname \"wan0\" masquerade\n\
             }\n\
             }",
        );
        lab.ip(
            LabHost::HOME,
            "addr add 192.168.88.50/24 dev lan1
             addr add 2001:db8:88::50/64 dev lan1 nodad
             link set lan1 up
             route add default via 192.168.88.1 dev lan1 metric 500
             route add default via 192.168.88.1 dev lan1 table 88
             rule add from 192.168.88.50 table 88
             rule add fwmark 0x10 table 88
             route add ::/0 via 2001:db8:88::1 dev lan1 metric 2048
             route add ::/0 via 2001:db8:88::1 dev lan1 table 88",
        );
        let lax = "for file in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 > $file; done";
        lab.run_in(LabHost::HOME, &["sh", "-c", lax]);
        let fake = FakeCloudflare::new();
        fake.add_token(
            "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno",
            FakePermissions::all(),
        );
        fake.add_zone(FakeZone::new("example.com"));
        // `ip -batch` determines the address family of rules from the first line, so IPv6 rules are
        // added separately.
        for rule in [["from", "2001:db8:88::50"], ["fwmark", "0x10"]] {
            let argv = [["ip", "-6", "rule", "add"].as_slice(), &rule, &["table", "88"]].concat();
            lab.run_in(LabHost::HOME, &argv).exits(0);
        }
        let places = (1..=5).flat_map(|number| {
            let name = format!("echo{number}.example.org");
            [
                (name.clone(), format!("198.51.100.{number}0")),
                (name, format!("2001:db8:cafe::{number}0")),
            ]
        });
        let places: Vec<(String, String)> = places.collect();
        let hosts: Vec<(&str, &str)> =
            places.iter().map(|(name, address)| (name.as_str(), address.as_str())).collect();
        lab.hosts(LabHost::HOME, &hosts);
        let listen = |address: &str| {
            let bracketed =
                if address.contains(':') { format!("[{address}]") } else { address.to_owned() };
            echo(lab.listen(LabHost::INTERNET, &format!("{bracketed}:80")))
        };
        let mut servers: Vec<TestHttpServer> =
            hosts.iter().map(|(_, address)| listen(address)).collect();
        servers.push(TestHttpServer::http_on(
            lab.listen(LabHost::INTERNET, "198.51.100.90:80"),
            fake.handler(),
        ));
        let folder = Folder::new();
        Some(Self { lab, folder, fake, _servers: servers })
    }

    /// Runs the program with these records and uplinks.
    pub(super) fn run(&self, command: &str, records: &str, uplinks: &str) -> TestOutput {
        let pool: Vec<String> =
            (1..=5).map(|number| format!("\"url:http://echo{number}.example.org/\"")).collect();
        let text = format!(
            "version = 1\n\
             records = [{records}]\n\
             pool = [{}]\n\
             allow = [\"203.0.113.0/24\", \"192.0.2.0/24\", \"2001:db8::/32\"]\n\
             state_dir = \"{}\"\n\
             [providers.cloudflare]\n\
             base_url = \"http://198.51.100.90/client/v4\"\n\
             token = \"cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno\"\n\
             {uplinks}",
            pool.join(", "),
            self.folder.path().display()
        );
        let file = self.folder.path().join("dynflare.toml");
        std::fs::write(&file, text).expect("the file can be written");
        let file = file.display().to_string();
        self.lab.run(LabHost::HOME, dynflare([command, "--config", &file, "-v"]))
    }

    pub(super) fn contents(&self, name: &str) -> Vec<String> {
        self.contents_of(name, "A")
    }

    fn contents_of(&self, name: &str, rtype: &str) -> Vec<String> {
        let mut contents = self.fake.contents("example.com", &format!("{name}.example.com"), rtype);
        contents.sort();
        contents
    }
}

/// Both uplinks, selected by their interfaces.
pub(super) const BOTH: &str = "[uplink.fibre]\n\
                    interface = \"lan0\"\n\
                    [uplink.lte]\n\
                    interface = \"lan1\"\n\
                    provider_calls = true\n";

#[dynflare_testkit::test(multi_thread)]
async fn detects_the_addresses_of_two_uplinks_in_both_families() {
    let Some(site) = Site::new() else { return };
    let records = ["default", "fibre?uplink=fibre", "lte?uplink=lte", "all?uplink=all"]
        .map(|name| format!("\"cloudflare:example.com:A+AAAA:{name}\""));
    let output = site.run("update", &records.join(", "), BOTH).exits(0);
    for (name, v4, v6) in [
        ("default", vec![FIBRE], vec![FIBRE_V6]),
        ("fibre", vec![FIBRE], vec![FIBRE_V6]),
        ("lte", vec![LTE], vec![LTE_V6]),
        ("all", vec![LTE, FIBRE], vec![FIBRE_V6, LTE_V6]),
    ] {
        assert_eq!(site.contents(name), v4, "{name}: {}", output.text());
        assert_eq!(site.contents_of(name, "AAAA"), v6, "{name}: {}", output.text());
    }
    let shown = site.run("detect", "\"cloudflare:example.com:A+AAAA:x?uplink=all\"", BOTH).text();
    for (family, uplink, address) in [
        ("IPv4", "fibre", FIBRE),
        ("IPv4", "lte", LTE),
        ("IPv6", "fibre", FIBRE_V6),
        ("IPv6", "lte", LTE_V6),
    ] {
        assert!(shown.contains(&format!("{family} over {uplink}: {address} (")), "{shown}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn contacts_the_provider_over_the_uplink_only_if_configured() {
    let Some(site) = Site::new() else { return };
    // Blocks the provider at the first router.
    site.lab.block(LabHost::ROUTER, "ip daddr 198.51.100.90", PacketAction::Reject);
    let record = "\"cloudflare:example.com:A:lte?uplink=lte\"";
    let output = site.run("update", record, &BOTH.replace("provider_calls = true", ""));
    assert_ne!(output.code, 0, "{}", output.text());
    assert_eq!(site.contents("lte"), [""; 0]);
    site.run("update", record, BOTH).exits(0);
    assert_eq!(site.contents("lte"), [LTE]);
}

#[dynflare_testkit::test(multi_thread)]
async fn an_uplink_can_be_selected_by_interface_address_or_mark() {
    let Some(site) = Site::new() else { return };
    for binding in [
        "address = [\"192.168.88.50\", \"2001:db8:88::50\"]",
        "mark = 0x10",
        "interface = \"lan1\"",
    ] {
        let shown = site
            .run(
                "detect",
                "\"cloudflare:example.com:A+AAAA:x?uplink=w\"",
                &format!("[uplink.w]\n{binding}\n"),
            )
            .text();
        for (family, here, there) in [("IPv4", FIBRE, LTE), ("IPv6", FIBRE_V6, LTE_V6)] {
            assert!(shown.contains(&format!("{family}: {here} (")), "{binding}: {shown}");
            assert!(shown.contains(&format!("{family} over w: {there} (")), "{binding}: {shown}");
        }
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn an_unavailable_uplink_fails_and_does_not_use_another_one() {
    let Some(site) = Site::new() else { return };
    for binding in ["interface = \"gone0\"", "address = \"192.168.99.9\""] {
        let uplinks = format!("[uplink.w]\n{binding}\n");
        let output =
            site.run("update", "\"cloudflare:example.com:A:w?uplink=w\"", &uplinks).exits(3);
        assert!(output.text().contains("cannot connect through"), "{}", output.text());
        assert_eq!(site.contents("w"), [""; 0]);
    }
    // The same applies to an existing uplink without a connection.
    site.fake.add_record(
        "example.com",
        FakeRecord::new("A", "lte.example.com", LTE).comment("dynflare"),
    );
    site.lab.link(LabHost::HOME, "lan1", "down");
    let output = site.run(
        "update",
        "\"cloudflare:example.com:A:lte?uplink=lte\"",
        &BOTH.replace("provider_calls = true", ""),
    );
    assert_ne!(output.code, 0, "{}", output.text());
    assert_eq!(site.contents("lte"), [LTE]);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_record_with_a_list_of_uplinks_fails_over_and_returns_after_the_hold_down() {
    let Some(site) = Site::new() else { return };
    let held = |hold_down: &str| {
        format!(
            "[uplink.fibre]\n\
             interface = \"lan0\"\n\
             hold_down = \"{hold_down}\"\n\
             [uplink.lte]\n\
             interface = \"lan1\"\n"
        )
    };
    let record = "\"cloudflare:example.com:A:home?uplink=fibre%2Clte\", \
                  \"cloudflare:example.com:A:all?uplink=all\"";
    let update = |hold_down: &str| {
        site.run("update", record, &held(hold_down)).exits(0);
    };
    update("1h");
    assert_eq!(
        (site.contents("home"), site.contents("all")),
        (vec![FIBRE.into()], vec![LTE.into(), FIBRE.into()])
    );
    // The first uplink goes down, and the provider is reachable over the second one.
    site.lab.link(LabHost::HOME, "lan0", "down");
    update("1h");
    assert_eq!(site.contents("home"), [LTE]);
    assert_eq!(site.contents("all"), [LTE, FIBRE], "a silent uplink keeps its value");
    site.lab.link(LabHost::HOME, "lan0", "up");
    site.lab.ip(LabHost::HOME, "route add default via 192.168.77.1 dev lan0");
    update("1h");
    update("1h");
    assert_eq!(site.contents("home"), [LTE], "the hold-down is not over");
    update("0s");
    assert_eq!(site.contents("home"), [FIBRE]);
}
