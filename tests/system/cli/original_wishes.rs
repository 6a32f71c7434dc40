//! Runs each example of the page about the original wishes, in a home whose Internet has the
//! default IP lookup services, two providers, and the reader's server.

use crate::support::lab::TOKEN;
use crate::support::program::BINARY;
use dynflare_source::SOURCES;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::{Folder, write_program};
use dynflare_testkit::harness::{TestCommand, TestOutput};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::lab::{
    LabBind, LabHost, LabServer, LabSshServer, LabTopology, LabUnbound, NetworkLab, PemFiles,
    PublicServices, ServiceAnswer,
};
use dynflare_testkit::requirements::installed;
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use std::fs;
use std::future::ready;
use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::time::Duration;

const PAGE: &str = include_str!("../../../docs/guide/original-wishes.md");

const PRIVACY: &str = "Let nobody but your provider learn the address";
const SCRIPTS: &str = "Run your own scripts";
const TWO_PROVIDERS: &str = "Update several types at two providers";
const OWN_SERVER: &str = "Ask your own server";
const TUNNEL: &str = "Find your address through a tunnel";

/// The default settings refuse the addresses for documentation. No packet leaves the lab.
const ADDRESS: &str = "11.22.33.44";
const OLD_ADDRESS: &str = "11.22.33.1";

const CLOUDFLARE: &str = "198.51.100.40";
const DUCK_DNS: &str = "198.51.100.30";
const VPS: &str = "198.51.100.10";
const DUCK_DNS_TOKEN: &str = "a7c4d0ad-114e-40ef-ba1d-d217904a50f2";

/// The code blocks of a section, which must have exactly this many.
fn examples<const N: usize>(heading: &str) -> [&'static str; N] {
    let mut sections = PAGE.split("\n## ");
    let section = sections.find(|section| section.starts_with(heading)).expect(heading);

    let blocks = section.split("```").skip(1).step_by(2);
    let blocks: Vec<&str> = blocks.filter_map(|block| Some(block.split_once('\n')?.1)).collect();
    blocks.try_into().expect("the test runs every block of the section")
}

/// A list to which a test server appends.
type SharedLog = Arc<Mutex<Vec<String>>>;

fn entries(log: &SharedLog) -> Vec<String> {
    log.lock().expect("no panic").clone()
}

/// A reader whose hostname has an old address, and who has saved their tokens.
struct Reader {
    folder: Folder,
    cloudflare: FakeCloudflare,
    /// The hostname of each IP lookup service that was asked. It is empty for an IP address.
    lookups: SharedLog,
    duck_dns_queries: SharedLog,
    authority: CertificateAuthority,
    pem: PemFiles,
    _servers: (PublicServices, LabUnbound, LabBind, [TestHttpServer; 2]),
    lab: NetworkLab,
}

impl Reader {
    fn new() -> Option<Self> {
        let lab = NetworkLab::new(LabTopology::Plain)?;
        let (bind, resolver) = (LabBind::start(&lab)?, LabUnbound::without_cache(&lab)?);
        lab.set_wan(ADDRESS.parse().expect("an address"));
        lab.ip(LabHost::HOME, "route del ::/0\naddr flush dev lan0 to ::/0");
        lab.resolver(LabHost::HOME, LabBind::RESOLVER);
        let hosts = [
            ("api.cloudflare.com", CLOUDFLARE),
            ("www.duckdns.org", DUCK_DNS),
            ("vps.example.org", VPS),
        ];
        lab.hosts(LabHost::HOME, &hosts);

        let urls = SOURCES.iter().flat_map(|source| [source.v4, source.v6]).flatten();
        let names = urls.filter_map(|url| url.split('/').nth(2)?.rsplit('#').next());
        let names: Vec<&str> =
            names.chain(hosts.map(|(name, _)| name)).chain(["api64.ipify.org"]).collect();
        let authority = CertificateAuthority::new();
        let identity = authority.issue(&names, CertificateValidity::Current);

        let lookups = SharedLog::default();
        let log = Arc::clone(&lookups);
        let script = move |name: &str, address| {
            log.lock().expect("no panic").push(name.to_owned());
            ServiceAnswer { address, delay: Duration::ZERO }
        };
        let services = PublicServices::with_script(&lab, &identity, Arc::new(script));

        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        cloudflare.add_zone(FakeZone::new("example.org"));
        cloudflare.add_record("example.org", FakeRecord::new("A", "home.example.org", OLD_ADDRESS));

        let duck_dns_queries = SharedLog::default();
        let log = Arc::clone(&duck_dns_queries);
        let duck_dns = handler(move |request| {
            log.lock().expect("no panic").extend(request.uri().query().map(str::to_owned));
            ready(reply(200, format!("OK\n{ADDRESS}\n\nUPDATED")))
        });
        let providers =
            [(CLOUDFLARE, cloudflare.handler()), (DUCK_DNS, duck_dns)].map(|(address, api)| {
                let listener = lab.listen(LabHost::INTERNET, &format!("{address}:443"));
                TestHttpServer::https_on(listener, &identity, api)
            });

        let folder = Folder::new();
        folder.file("cloudflare-token", TOKEN);
        folder.file("duckdns-token", DUCK_DNS_TOKEN);
        fs::create_dir(folder.path().join("bin")).expect("the folder can be created");
        std::os::unix::fs::symlink(BINARY, folder.path().join("bin/dynflare")).expect("a link");

        let pem = PemFiles::new(&identity);
        let servers = (services, resolver, bind, providers);
        Some(Self {
            folder,
            cloudflare,
            lookups,
            duck_dns_queries,
            authority,
            pem,
            _servers: servers,
            lab,
        })
    }

    /// The folder that stands for `/usr/local/bin`.
    fn bin(&self) -> String {
        format!("{}/bin", self.folder.path().display())
    }

    fn install(&self, name: &str, script: &str) {
        write_program(&self.folder.path().join("bin").join(name), script);
    }

    fn shell(&self, line: &str) -> TestCommand {
        TestCommand::new("/bin/sh")
            .args(["-ec", line])
            .current_dir(self.folder.path())
            .env("PATH", format!("{}:/usr/bin:/bin", self.bin()))
            .env("HOME", self.folder.path())
            .env("STATE_DIRECTORY", self.folder.path().join("state"))
            .env("SSL_CERT_FILE", self.authority.file())
    }

    #[track_caller]
    fn paste(&self, line: &str) -> TestOutput {
        self.lab.run(LabHost::HOME, self.shell(line)).exits(0)
    }

    /// Saves a configuration, and runs the page's command for it.
    #[track_caller]
    fn apply(&self, config: &str) {
        let [_, _, _, command] = examples(SCRIPTS);
        self.folder.file("dynflare.toml", &config.replace("/usr/local/bin", &self.bin()));
        self.paste(command);
    }

    /// Starts nginx on the reader's server, with a location in its HTTPS site.
    fn start_nginx(&self, location: &str) -> Option<LabServer> {
        let PemFiles { certificate, key, .. } = &self.pem;
        let site = format!(
            "server {{ listen {VPS}:443 ssl; ssl_certificate {certificate}; \
             ssl_certificate_key {key}; {location} }}"
        );
        LabServer::nginx(&self.lab, LabHost::INTERNET, &site, &format!("{VPS}:443"))
    }

    fn published(&self, record_type: &str) -> Vec<String> {
        self.cloudflare.contents("example.org", "home.example.org", record_type)
    }
}

#[test]
fn every_example_has_a_test() {
    let with_examples = PAGE.split("\n## ").filter(|section| section.contains("```"));
    let headings: Vec<&str> = with_examples.filter_map(|section| section.lines().next()).collect();

    assert_eq!(headings, [PRIVACY, SCRIPTS, TWO_PROVIDERS, OWN_SERVER, TUNNEL]);
}

#[dynflare_testkit::test(multi_thread)]
async fn only_cloudflare_learns_the_address() {
    let Some(reader) = Reader::new() else { return };
    let [command] = examples(PRIVACY);

    reader.paste(command);

    assert_eq!(reader.published("A"), [ADDRESS]);
    let lookups = entries(&reader.lookups);
    assert!(matches!(&lookups[..], [name] if name.contains("cloudflare")), "{lookups:?}");
}

#[dynflare_testkit::test(multi_thread)]
async fn one_script_finds_the_address_and_another_runs_after_the_update() {
    let Some(reader) = Reader::new().filter(|_| installed(&["curl"])) else { return };
    let [find_address, after_update, config, _] = examples(SCRIPTS);
    reader.install("find-address", find_address);
    reader.install("after-update", after_update);

    reader.apply(config);

    assert_eq!(reader.published("A"), [ADDRESS]);
    assert_eq!(entries(&reader.lookups), ["api64.ipify.org"]);
    let log = fs::read_to_string(reader.folder.path().join("addresses.log")).expect("a log");
    assert_eq!(log, format!("home.example.org is now {ADDRESS}\n"));
}

#[dynflare_testkit::test(multi_thread)]
async fn updates_several_types_at_two_providers() {
    let Some(reader) = Reader::new() else { return };
    let [config] = examples(TWO_PROVIDERS);

    reader.apply(config);

    assert_eq!(reader.published("A"), [ADDRESS]);
    assert_eq!(reader.published("TXT"), ["\"v=spf1 a -all\""]);
    let queries = entries(&reader.duck_dns_queries);
    let [query] = &queries[..] else { panic!("{queries:?}") };
    for part in ["domains=myhome", &format!("ip={ADDRESS}"), DUCK_DNS_TOKEN] {
        assert!(query.contains(part), "{query}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_own_server_replaces_the_lookup_services() {
    let Some(reader) = Reader::new() else { return };
    let [location, command] = examples(OWN_SERVER);
    let Some(_nginx) = reader.start_nginx(location) else { return };

    reader.paste(command);

    assert_eq!(reader.published("A"), [ADDRESS]);
    assert_eq!(entries(&reader.lookups), [""; 0]);
}

#[dynflare_testkit::test(multi_thread)]
async fn the_tunnel_replaces_the_lookup_services() {
    let Some(reader) = Reader::new() else { return };
    let [location, config] = examples(TUNNEL);
    let Some(_nginx) = reader.start_nginx(location) else { return };
    let Some(server) = LabSshServer::start(&reader.lab, &format!("{VPS}:22")) else { return };

    // The options for the keys and the user stand for the reader's `~/.ssh`.
    let command = server.command(0);
    let (with_keys, destination) = command.split_once(" -R ").expect("a forwarding");
    let user = destination.split([' ', '@']).nth(1).expect("a user");
    reader.install("ssh", &format!("#!/bin/sh\nexec /usr/bin/{with_keys} -l {user} \"$@\"\n"));

    reader.apply(config);

    assert_eq!(reader.published("A"), [ADDRESS]);
    assert_eq!(entries(&reader.lookups), [""; 0]);
}

#[dynflare_testkit::test(multi_thread)]
async fn init_mentions_privacy_before_it_asks_a_lookup_service() {
    let Some(reader) = Reader::new() else { return };
    let init = "dynflare init home.example.org --provider cloudflare --config new/dynflare.toml";

    // The command waits for the token. It would not save a pool from a variable.
    for variable in ["", "DYNFLARE_POOL=ipify"] {
        let line = format!("exec env {variable} {init} --token-file -");
        let mut waiting =
            reader.lab.spawn(LabHost::HOME, reader.shell(&line).stdin(Stdio::piped()));
        waiting.warns("unless you start with `--privacy provider-only`").await;
        assert_eq!(entries(&reader.lookups), [""; 0]);
        waiting.kill();
    }

    let ran =
        reader.paste(&format!("{init} --token-file cloudflare-token --privacy provider-only"));
    assert!(!ran.stderr.contains("unless you start with"), "{ran:?}");
    let lookups = entries(&reader.lookups);
    assert!(lookups.iter().all(|name| name.contains("cloudflare")), "{lookups:?}");
}
