//! All kinds of sources, each with its real server across the lab network. All of them must return
//! the correct address.

use crate::daemon::clock;
use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestProcess;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{
    LabHost, LabLocaltunnelServer, LabServer, LabSshServer, LabTopology, Miniupnpd, NetworkLab,
    PemFiles, echo, echo_tls,
};
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use parking_lot::{Mutex, MutexGuard};
use serde_json::Value;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};

/// The hosts on the simulated Internet. The number is the last part of their IPv4 and IPv6
/// addresses.
const NAMES: [(&str, u8); 7] = [
    ("echo.example.com", 10),
    ("lt.example.org", 20),
    ("stun.example.org", 30),
    ("own.example.org", 40),
    ("dns.example.org", 50),
    ("nginx.example.org", 70),
    ("haproxy.example.org", 80),
];

/// The sources: name, specification, and other settings. [`SourceServers::new`] replaces the
/// placeholders `{…}`.
const SOURCES: [(&str, &str, &str); 15] = [
    ("http", "url:http://echo.example.com/", ""),
    ("https", "url:https://echo.example.com/", ""),
    ("doh", "dns:https://dns.example.org/dns-query?name=whoami.example.org", ""),
    ("doh-text", "dns:https://dns.example.org/dns-query?name=whoami.example.org&type=TXT", ""),
    ("dot", "dns:tls://dns.example.org/whoami.example.org", ""),
    ("dns-tcp", "dns:tcp://dns.example.org/whoami.example.org/TXT", ""),
    ("dns-udp", "dns:udp://dns.example.org/whoami.example.org", ""),
    ("stun-udp", "stun:stun.example.org", ""),
    ("stun-tcp", "stun:tcp://stun.example.org", ""),
    ("stun-tls", "stun:tls://stun.example.org", ""),
    ("own", "echo:https://own.example.org", "{key}"),
    ("ssh-nginx", "tunnel:https://nginx.example.org", "command = \"{ssh 9001}\""),
    (
        "ssh-haproxy",
        "tunnel:https://haproxy.example.org",
        "command = \"{ssh 9002}\"\nclient = \"proxy-protocol\"",
    ),
    ("localtunnel", "tunnel:https://lt.example.org", "command = \"{lt}\""),
    ("spoken", "tunnel:sh {script} {port}", ""),
];

/// Sources that need no server on the Internet.
const AT_HOME: [&str; 5] = ["interface", "router", "pcp", "nat-pmp", "upnp"];

/// A lab with servers for all sources.
struct SourceServers {
    lab: NetworkLab,
    config: String,
    faketime: PathBuf,
    _authority: CertificateAuthority,
    _servers: [TestHttpServer; 4],
    _daemons: Vec<LabServer>,
    _tunnels: (LabSshServer, LabLocaltunnelServer),
    _router: Miniupnpd,
    _own: TestProcess,
    _pem: PemFiles,
    _folder: Folder,
    // The last field, so that the next lab starts only after this one has been removed.
    _turn: MutexGuard<'static, ()>,
}

impl SourceServers {
    fn new(shape: LabTopology) -> Option<Self> {
        let turn = TURN.lock();
        let faketime = clock::library()?;
        let lab = NetworkLab::new(shape)?;
        let hosts = NAMES.map(|(name, number)| {
            [(name, format!("198.51.100.{number}")), (name, format!("2001:db8:cafe::{number}"))]
        });
        let hosts: Vec<(&str, &str)> =
            hosts.iter().flatten().map(|(name, address)| (*name, address.as_str())).collect();
        lab.hosts(LabHost::HOME, &hosts);
        let folder = Folder::new();
        let authority = CertificateAuthority::new();
        let identity = authority.issue(&NAMES.map(|(name, _)| name), CertificateValidity::Current);
        let pem = PemFiles::new(&identity);
        let listen = |address: &str| lab.listen(LabHost::INTERNET, address);
        let servers = [
            echo(listen("198.51.100.10:80")),
            echo(listen("[2001:db8:cafe::10]:80")),
            echo_tls(listen("198.51.100.10:443"), &identity),
            echo_tls(listen("[2001:db8:cafe::10]:443"), &identity),
        ];
        let daemons = vec![
            LabServer::dnsdist(&lab, ["198.51.100.50", "2001:db8:cafe::50"], &pem)?,
            LabServer::coturn(&lab, ["198.51.100.30", "2001:db8:cafe::30"], &pem)?,
            LabServer::nginx(&lab, LabHost::INTERNET, &edges(&pem), "198.51.100.70:443")?,
            LabServer::haproxy(
                &lab,
                LabHost::INTERNET,
                &format!(
                    "frontend f\n  mode tcp\n  bind 198.51.100.80:443,[2001:db8:cafe::80]:443 ssl \
                     crt {}\n  default_backend b\n\
                     backend b\n  mode tcp\n  server s 127.0.0.1:9002 send-proxy-v2",
                    pem.both()
                ),
                "198.51.100.80:443",
            )?,
        ];
        let tunnels = (
            LabSshServer::start(&lab, "198.51.100.90:22")?,
            LabLocaltunnelServer::start(&lab, "198.51.100.90:3000")?,
        );
        let router = Miniupnpd::start(&lab)?;
        let (own, key) = own_server(&lab, &pem, folder.path());
        let script = folder.path().join("open.sh");
        let text = format!(
            "echo 'terms: https://example.org/terms'\n\
             echo 'your url is: https://nginx.example.org:8443'\n\
             exec {}\n",
            tunnels.0.command(9003).replace("{port}", "$1")
        );
        std::fs::write(&script, text).expect("the file can be written");
        let mut config = format!(
            "version = 1\n\
             ca_file = \"{}\"\n\
             allow = [\"203.0.113.0/24\", \"2001:db8::/32\"]\n\
             state_dir = \"{}\"\n\
             pool = [\n",
            authority.file().display(),
            folder.path().display()
        );
        let names = SOURCES.iter().map(|(name, ..)| *name).chain(AT_HOME);
        config.extend(names.map(|name| format!("  \"{name}\",\n")));
        config.push_str("]\n");
        for (name, spec, more) in SOURCES {
            let spec = spec.replace("{script}", &script.display().to_string());
            let more = more
                .replace("{key}", &key)
                .replace("{ssh 9001}", &tunnels.0.command(9001))
                .replace("{ssh 9002}", &tunnels.0.command(9002))
                .replace("{lt}", &tunnels.1.command("calmcat"));
            writeln!(config, "[sources.{name}]\nspec = \"{spec}\"\n{more}")
                .expect("writing to a String");
        }
        let file = folder.path().join("dynflare.toml");
        std::fs::write(&file, config).expect("the file can be written");
        Some(Self {
            lab,
            config: file.display().to_string(),
            faketime,
            _authority: authority,
            _servers: servers,
            _daemons: daemons,
            _tunnels: tunnels,
            _router: router,
            _own: own,
            _pem: pem,
            _folder: folder,
            _turn: turn,
        })
    }

    /// Runs `dynflare detect`, checks that each of these sources returns the address, and returns
    /// the JSON output. The clock is slow, because a tunnel takes long to open on a busy machine.
    fn detect(&self, v4: (&str, &[&str]), v6: (&str, &[&str])) -> Value {
        let command = dynflare(["detect", "--json", "--config", &self.config]);
        let output = self.lab.run(LabHost::HOME, clock::slowed(command, &self.faketime));
        let found: Value =
            serde_json::from_str(&output.stdout).unwrap_or_else(|_| panic!("{}", output.text()));

        for (family, (address, names)) in [("IPv4", v4), ("IPv6", v6)] {
            let answers = answers(&found, family);
            for name in names {
                let answer = answers.iter().find(|(source, _)| source == name);
                assert_eq!(answer, Some(&(*name, Ok(address))), "over {family}");
            }
        }
        found
    }

    /// Selects another subdomain at the localtunnel server. After a change of the address, the
    /// server reserves the old one for connections that it considers active.
    fn rename_localtunnel(&self) {
        let text = std::fs::read_to_string(&self.config).expect("the file can be read");
        let text =
            text.replace("calmcat", "calmdog").replace("lt.example.org", "lt.example.org:8443");
        std::fs::write(&self.config, text).expect("the file can be written");
    }
}

/// Only one of these labs runs at a time, because two are too much for a small machine.
static TURN: Mutex<()> = Mutex::new(());

/// The configuration of nginx as the public end of some tunnels. It also adds a forged header from
/// a client.
fn edges(pem: &PemFiles) -> String {
    let forged = "proxy_set_header X-Forwarded-For \"198.51.100.66, $proxy_add_x_forwarded_for\";";
    let server = |number: u8, port: u16, to: &str, more: &str| {
        format!(
            "server {{ listen 198.51.100.{number}:{port} ssl; listen \
             [2001:db8:cafe::{number}]:{port} ssl;\n\
             ssl_certificate {}; ssl_certificate_key {};\n\
             location / {{ proxy_pass http://{to}; {forged} {more} }} }}\n",
            pem.certificate, pem.key
        )
    };
    [
        server(70, 443, "127.0.0.1:9001", ""),
        server(70, 8443, "127.0.0.1:9003", ""),
        server(20, 443, "198.51.100.90:3000", "proxy_set_header Host calmcat.tun.test;"),
        server(20, 8443, "198.51.100.90:3000", "proxy_set_header Host calmdog.tun.test;"),
    ]
    .concat()
}

/// Starts `dynflare serve --echo` with a signing key on the simulated Internet. Also returns the
/// client's setting for the key.
fn own_server(lab: &NetworkLab, pem: &PemFiles, folder: &Path) -> (TestProcess, String) {
    let made = lab.run(LabHost::INTERNET, dynflare(["serve", "--echo", "--new-key", "ed25519"]));
    let text = made.text();
    let lines: Vec<&str> = text.lines().collect();
    let key = folder.join("server.key");
    std::fs::write(&key, lines[1]).expect("the file can be written");
    let key = format!("file:{}", key.display());
    let listen = ["--listen", "198.51.100.40:443", "--listen", "[2001:db8:cafe::40]:443"];
    let tls = ["--tls-cert", &pem.certificate, "--tls-key", &pem.key, "--key", &key];
    let own = lab.spawn(LabHost::INTERNET, dynflare(["serve", "--echo"]).args(listen).args(tls));
    lab.wait_until_listening(LabHost::INTERNET, "[2001:db8:cafe::40]:443", &own);
    (own, (*lines.last().expect("lines")).to_owned())
}

/// The answer or the error of each source for one address family.
fn answers<'a>(found: &'a Value, family: &str) -> Vec<(&'a str, Result<&'a str, &'a str>)> {
    let detections = found["detections"].as_array().expect("a list");
    let one = detections
        .iter()
        .find(|one| one["family"] == family)
        .expect("both families are asked about");
    let asked = one["asked"].as_array().expect("a list");
    let answer = |one: &'a Value| {
        let fault = || one["fault"]["what"].as_str().unwrap_or_default();
        (one["source"].as_str().unwrap_or_default(), one["answer"].as_str().ok_or_else(fault))
    };
    asked.iter().map(answer).collect()
}

/// All sources that use a server on the Internet, and these.
fn outside_and(more: &[&'static str]) -> Vec<&'static str> {
    SOURCES.iter().map(|(name, ..)| *name).chain(more.iter().copied()).collect()
}

#[dynflare_testkit::test(multi_thread)]
async fn every_kind_of_source_returns_the_correct_address_and_follows_a_change() {
    let Some(world) = SourceServers::new(LabTopology::Plain) else { return };
    let (four, six) =
        (outside_and(&["router", "pcp", "nat-pmp", "upnp"]), outside_and(&["interface"]));
    // miniupnpd does not report addresses that are reserved for documentation.
    for (v4, v6) in [("11.22.33.44", "2001:db8:1:100::50"), ("11.22.33.45", "2001:db8:2::7")] {
        for address in [v4, v6] {
            world.lab.set_wan(address.parse().expect("an address"));
        }
        let found = world.detect((v4, &four), (v6, &six));
        for (detection, address) in
            found["detections"].as_array().expect("a list").iter().zip([v4, v6])
        {
            assert_eq!(detection["outcome"], "agreed", "{found:#}");
            assert_eq!(detection["address"], address, "{found:#}");
        }
        assert_eq!(found["nat"][0]["standing"], "behind-nat", "{found:#}");
        world.rename_localtunnel();
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn behind_carrier_grade_nat_all_sources_return_the_carriers_address_with_a_remark() {
    let Some(world) = SourceServers::new(LabTopology::CarrierGrade) else { return };
    let (four, six) = (outside_and(&[]), outside_and(&["interface"]));
    let found = world.detect(("203.0.113.5", &four), ("2001:db8:1:100::50", &six));
    let answers = answers(&found, "IPv4");
    for name in ["router", "pcp"] {
        let answer = answers.iter().find(|(source, _)| *source == name).map(|(_, answer)| *answer);
        let words = "the router's external address 100.64.9.2 is not public";
        assert!(
            answer.is_some_and(|answer| answer.is_err_and(|why| why.starts_with(words))),
            "{found:#}"
        );
    }
    let report = &found["nat"][0];
    assert_eq!(report["standing"], "carrier-grade-nat", "{found:#}");
    assert_eq!(
        (&report["reachable"], &report["router"]),
        (&false.into(), &"100.64.9.2".into()),
        "{found:#}"
    );
}
