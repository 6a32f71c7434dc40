//! Compose services of favonia, oznu and linuxserver, in which only the image has been replaced.
//!
//! The services differ in the ways in which those of public repositories do.

use super::{API, DUCKDNS, Host, MIGRATION_GUIDE, README, TOKEN, WEBHOOK, block, span};
use dynflare_testkit::cloudflare::{FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::harness::wait_for_blocking;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::lab::LabHost;
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::sync::{Arc, Mutex};

/// `BUILD` and `IMAGE` stand for the lines that replace the old client's image.
const SERVICES: &str = r#"services:
  favonia-template:
BUILD
    network_mode: host
    restart: always
    user: "1000:1000"
    read_only: true
    cap_drop: [all]
    security_opt: [no-new-privileges:true]
    environment:
      - CLOUDFLARE_API_TOKEN=${CF_TOKEN}
      - DOMAINS=example.org, www.example.org,dual.example.org
      - PROXIED=true
  favonia-secret:
IMAGE
    network_mode: host
    user: "1000:1000"
    read_only: true
    cap_drop: [all]
    secrets: [cloudflare]
    environment:
      CLOUDFLARE_API_TOKEN_FILE: /run/secrets/cloudflare
      DOMAINS: secret.example.org
      IP6_PROVIDER: none
      PROXIED: "false"
      TZ: Europe/Berlin
  favonia-former-names:
IMAGE
    cap_add: [SETUID, SETGID]
    cap_drop: [all]
    environment:
      - CF_API_TOKEN=${CF_TOKEN}
      - DOMAINS=former.example.org
      - IP4_PROVIDER=cloudflare
      - PGID=1000
      - PUID=1000
  favonia-lists:
IMAGE
    network_mode: host
    environment:
      - CLOUDFLARE_API_TOKEN=${CF_TOKEN}
      - IP4_DOMAINS=*.lists.example.org,vpn.example.org
      - IP6_DOMAINS=six.example.org
      - PROXIED=!is(vpn.example.org)
      - UPDATE_CRON=@every 5m
      - CACHE_EXPIRATION=6h
      - TTL=300
      - RECORD_COMMENT=at home
  favonia-shared-file:
IMAGE
    user: "0:0"
    cap_drop: [all]
    env_file: shared.env
    environment:
      - DOMAINS=shared.example.org
      - UPDATE_CRON=*/10 * * * *
  oznu-template:
IMAGE
    restart: always
    environment:
      - API_KEY=${CF_TOKEN}
      - ZONE=example.org
      - SUBDOMAIN=cloud
      - PROXIED=false
  oznu-global-key:
IMAGE
    environment:
      - EMAIL=admin@example.net
      - API_KEY=0123456789abcdef0123456789abcdef01234
      - ZONE=example.net
      - PROXIED=true
      - RRTYPE=A
      - CRON=*/5 * * * *
      - TTL=120
  oznu-ipv6:
IMAGE
    network_mode: host
    user: "1000:1000"
    secrets: [cloudflare]
    environment:
      - API_KEY_FILE=/run/secrets/cloudflare
      - ZONE=example.org
      - SUBDOMAIN=nas
      - RRTYPE=AAAA
      - DNS_SERVER=1.0.0.1
  duckdns-template:
IMAGE
    network_mode: host
    restart: unless-stopped
    volumes: ["./config:/config"]
    environment:
      - PUID=1000
      - PGID=1000
      - TZ=Etc/UTC
      - SUBDOMAINS=first,second
      - TOKEN=duckdns-token
      - UPDATE_IP=ipv4
      - LOG_FILE=false
  duckdns-secret:
IMAGE
    secrets: [duckdns]
    environment:
      - SUBDOMAINS=third.duckdns.org
      - FILE__TOKEN=/run/secrets/duckdns
secrets:
  cloudflare: {file: ./cloudflare-token}
  duckdns: {file: ./duckdns-token}
"#;

/// Has variables for other containers, for no program at all, and a time zone that does not exist.
const SHARED_VARIABLES: &str = "POSTGRES_PASSWORD=secret\nDUCKDNS_TOKEN=other\nCF_ZONE=example.org\n\
                                CF_TTL=1\nIP_VERSION=4\nTZ=Europe/Home\n";

/// The hostnames with an A record, and whether that uses the proxy.
const IPV4_NAMES: [(&str, bool); 11] = [
    ("example.org", false),
    ("www.example.org", true),
    ("dual.example.org", true),
    ("secret.example.org", true),
    ("former.example.org", false),
    ("*.lists.example.org", true),
    ("vpn.example.org", false),
    ("shared.example.org", true),
    ("cloud.example.org", false),
    ("example.net", false),
    ("other.example.org", false),
];
const IPV6_NAMES: [(&str, bool); 3] =
    [("dual.example.org", true), ("six.example.org", false), ("nas.example.org", false)];

/// The hostname that no service has.
const OTHER_NAME: &str = "other.example.org";

/// The addresses of the home, which end with this number.
fn addresses(number: u8) -> [String; 2] {
    [format!("11.22.33.{number}"), format!("2a00:1:2:{number}::50")]
}

fn duckdns_names(address: &str) -> BTreeMap<String, String> {
    ["first", "second", "third"].map(|name| (name.to_owned(), address.to_owned())).into()
}

fn service_names() -> impl Iterator<Item = &'static str> {
    let names = SERVICES.lines().filter_map(|line| line.strip_prefix("  ")?.strip_suffix(':'));
    names.filter(|name| !name.starts_with(' '))
}

/// The Compose file with the lines that the manual gives.
fn compose_file() -> String {
    let service = block(README, "services:");
    let build = service.lines().skip(2).take_while(|line| !line.contains("pull_policy"));
    let image = block(MIGRATION_GUIDE, "image: dynflare");
    SERVICES.replace("BUILD", &build.collect::<Vec<_>>().join("\n")).replace("IMAGE\n", &image)
}

/// Leads the services to the servers of the lab.
fn override_file() -> String {
    let mut file = "services:\n".to_owned();
    for name in service_names() {
        let hosts = format!("['{}:{}', '{}:{}']", API.0, API.1, DUCKDNS.0, DUCKDNS.1);
        let variables = format!("['DYNFLARE_NOTIFY=generic+http://{WEBHOOK}/']");
        writeln!(file, "  {name}: {{extra_hosts: {hosts}, environment: {variables}}}")
            .expect("writing to a String");
    }
    file
}

struct SwitchedHost {
    host: Host,
    /// The address of each name at Duck DNS.
    duckdns: Arc<Mutex<BTreeMap<String, String>>>,
    notifications: Arc<Mutex<Vec<String>>>,
    _servers: [TestHttpServer; 2],
}

impl SwitchedHost {
    fn new() -> Option<Self> {
        let host = Host::with_ipv6()?;
        host.cloudflare.add_zone(FakeZone::new("example.net"));
        let key = "0123456789abcdef0123456789abcdef01234";
        host.cloudflare.global_key("admin@example.net", key, FakePermissions::on(["example.net"]));

        let duckdns = Arc::new(Mutex::new(duckdns_names(&addresses(44)[0])));
        let notifications = Arc::<Mutex<Vec<String>>>::default();
        let received = Arc::clone(&notifications);
        let webhook = TestHttpServer::http_on(
            host.lab.listen(LabHost::INTERNET, &format!("{WEBHOOK}:80")),
            handler(move |request| {
                let message = String::from_utf8_lossy(request.body()).into_owned();
                received.lock().expect("no panic").push(message);
                async { reply(200, "") }
            }),
        );
        let servers = [duckdns_server(&host, Arc::clone(&duckdns)), webhook];
        Some(Self { host, duckdns, notifications, _servers: servers })
    }

    fn write_files(&self) {
        let docker = &self.host.docker;
        docker.write("compose.yaml", &compose_file());
        docker.write("compose.override.yaml", &override_file());
        docker.write(".env", &format!("CF_TOKEN={TOKEN}\n"));
        docker.write("shared.env", &format!("{SHARED_VARIABLES}CLOUDFLARE_API_TOKEN={TOKEN}\n"));
        docker.write("cloudflare-token", &format!("{TOKEN}\n"));
        docker.write("duckdns-token", "duckdns-token\n");
        docker.succeed(
            "chown 1000 cloudflare-token; chmod 600 cloudflare-token; chmod 644 duckdns-token",
        );

        let clone = span(README, "git clone").split_whitespace().last().expect("a folder");
        docker.succeed("docker tag dynflare built");
        self.host.replace_image_by_clone(clone);
        docker.succeed("docker tag built dynflare");
    }

    fn set_addresses(&self, number: u8) {
        for address in addresses(number) {
            self.host.lab.set_wan(address.parse().expect("an address"));
        }
    }

    fn records(&self) -> Vec<FakeRecord> {
        ["example.org", "example.net"].map(|zone| self.host.cloudflare.records(zone)).concat()
    }

    /// Starts all services, which must not change anything at Cloudflare.
    fn start(&self) {
        self.host.cloudflare.clear_log();
        self.notifications.lock().expect("no panic").clear();
        self.host.docker.succeed(span(MIGRATION_GUIDE, "docker compose up --detach"));
        self.wait_until_healthy();

        assert_eq!(self.host.cloudflare.writes().len(), 0, "{}", self.logs());
    }

    /// Changes the addresses. Nothing else may change in the records.
    fn follow_new_addresses(&self, number: u8) {
        let [ipv4, ipv6] = addresses(number);
        let mut expected = self.records();
        for record in expected.iter_mut().filter(|record| record.name != OTHER_NAME) {
            record.content.clone_from(if record.rtype == "A" { &ipv4 } else { &ipv6 });
        }

        self.set_addresses(number);
        self.host.docker.succeed("docker kill --signal USR1 $(docker ps --quiet)");
        wait_for_blocking(|| self.records(), |records| *records == expected);

        let duckdns = || self.duckdns.lock().expect("no panic").clone();
        wait_for_blocking(duckdns, |found| *found == duckdns_names(&ipv4));
        self.wait_until_healthy();

        // The start has not sent a notification.
        let notifications = || self.notifications.lock().expect("no panic").clone();
        for message in wait_for_blocking(notifications, |all| all.len() >= service_names().count())
        {
            assert!(message.contains(&ipv4) || message.contains(&ipv6), "{message}");
        }
    }

    /// Edits a variable of one service of each client, and recreates these containers.
    fn edit_hostnames(&self, number: u8) {
        let [ipv4, _] = addresses(number);
        let edited = compose_file()
            .replace("dual.example.org\n", "dual.example.org added.example.org\n")
            .replace("SUBDOMAIN=cloud", "SUBDOMAIN=renamed")
            .replace("SUBDOMAINS=first,second", "SUBDOMAINS=first,second,fourth");
        self.host.docker.write("compose.yaml", &edited);
        self.host.docker.succeed(span(MIGRATION_GUIDE, "docker compose up --detach"));

        for (name, is_proxied) in [("added.example.org", true), ("renamed.example.org", false)] {
            let find = || {
                let mut records = self.records().into_iter();
                records.find(|record| record.name == name && record.rtype == "A")
            };
            let record = wait_for_blocking(find, Option::is_some).expect("a record");
            assert_eq!((&record.content, record.proxied), (&ipv4, is_proxied), "{name}");
        }
        let fourth = || self.duckdns.lock().expect("no panic").get("fourth").cloned();
        wait_for_blocking(fourth, |address| address.as_ref() == Some(&ipv4));

        let status = "docker exec work-oznu-template-1 dynflare status";
        self.host.docker.wait_for(status, "cloud.example.org A is no longer updated");
    }

    fn wait_until_healthy(&self) {
        for name in service_names() {
            let status = format!("docker exec work-{name}-1 dynflare status");
            self.host.docker.wait_for(&format!("echo status; {status}"), "status\nup to date: ");
            self.host.docker.succeed(&format!("{status} --check"));
        }
    }

    fn logs(&self) -> String {
        self.host.docker.succeed("docker compose logs")
    }
}

fn duckdns_server(host: &Host, addresses: Arc<Mutex<BTreeMap<String, String>>>) -> TestHttpServer {
    let listener = host.lab.listen(LabHost::INTERNET, &format!("{}:443", DUCKDNS.1));
    let update = handler(move |request| {
        let query = request.uri().query().unwrap_or_default().replace("%2C", ",");
        let query: BTreeMap<_, _> =
            query.split('&').filter_map(|one| one.split_once('=')).collect();
        assert_eq!(query["token"], "duckdns-token");

        let mut addresses = addresses.lock().expect("no panic");
        let before = addresses.clone();
        addresses.extend(query["domains"].split(',').map(|name| (name.into(), query["ip"].into())));

        let result = if *addresses == before { "NOCHANGE" } else { "UPDATED" };
        let answer = format!("OK\n{}\n\n{result}", query["ip"]);
        async { reply(200, answer) }
    });
    TestHttpServer::https_on(listener, &host.identity, update)
}

#[dynflare_testkit::test(multi_thread)]
async fn the_services_keep_their_records_and_follow_the_address_even_without_their_volumes() {
    let Some(switched) = SwitchedHost::new() else { return };
    let Host { docker, cloudflare, .. } = &switched.host;
    let [ipv4, ipv6] = addresses(44);
    for (rtype, address, names) in [("A", ipv4, &IPV4_NAMES[..]), ("AAAA", ipv6, &IPV6_NAMES)] {
        for (name, is_proxied) in names {
            let record = FakeRecord::new(rtype, name, &address);
            let zone = if *name == "example.net" { name } else { "example.org" };
            cloudflare.add_record(zone, if *is_proxied { record.proxied() } else { record });
        }
    }
    switched.set_addresses(44);
    switched.write_files();

    switched.start();
    switched.follow_new_addresses(45);
    assert_logs_name_the_clients(&switched.logs());

    docker.succeed("docker compose down --volumes");
    switched.start();
    switched.follow_new_addresses(46);
    assert_logs_name_the_clients(&switched.logs());

    switched.edit_hostnames(46);
}

#[track_caller]
fn assert_logs_name_the_clients(logs: &str) {
    for (client, count) in [("favonia", 5), ("oznu", 3), ("linuxserver", 2)] {
        let note = format!("using the environment variables of {client}/");
        assert_eq!(logs.matches(&note).count(), count, "{logs}");
    }
    for unwanted in ["warning", "error", "dynflare set", "proxied=", TOKEN, "duckdns-token"] {
        assert!(!logs.contains(unwanted), "{unwanted}: {logs}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn behind_a_vpn_the_hint_names_a_variable_that_works() {
    let Some(host) = Host::new() else { return };
    host.cloudflare.add_record("example.org", FakeRecord::new("A", "example.org", "11.22.33.44"));
    host.lab.cable((LabHost::HOME, "wg0"), (LabHost::INTERNET, "vpn0"));
    host.lab.ip(LabHost::INTERNET, "addr add 11.22.44.1/24 dev vpn0\nlink set vpn0 up");
    host.lab.ip(
        LabHost::HOME,
        "addr add 11.22.44.66/24 dev wg0\nlink set wg0 up\nroute add 0.0.0.0/1 via 11.22.44.1\n\
         route add 128.0.0.0/1 via 11.22.44.1",
    );
    let run = |options: &str| {
        host.docker.shell(&format!(
            "docker run --rm --network host --env CLOUDFLARE_API_TOKEN={TOKEN} --env \
             DOMAINS=example.org --env UPDATE_CRON=@once {options} dynflare"
        ))
    };
    let contents = || host.cloudflare.contents("example.org", "example.org", "A");

    let setting = span(MIGRATION_GUIDE, "DYNFLARE_ALLOW_VPN");
    let (has_succeeded, log) = run("");
    assert!(!has_succeeded && log.contains(setting) && !log.contains("allow_vpn"), "{log}");
    assert_eq!(contents(), ["11.22.33.44"]);

    let (has_succeeded, log) = run(&format!("--env {setting}"));
    assert!(has_succeeded, "{log}");
    assert_eq!(contents(), ["11.22.44.66"]);
}
