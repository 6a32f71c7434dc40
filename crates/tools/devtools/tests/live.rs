//! Runs `cargo xtask live` in a lab whose servers have the names of the real services. The tests
//! need the program, which `cargo test --workspace` builds.

use dynflare_provider::registry;
use dynflare_source::SOURCES;
use dynflare_testkit::cloudflare::{
    FakeCloudflare, FakePermissions, FakeZone, RequestFilter, ScriptedFailure,
};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::{Handler, TestHttpServer, handler, reply};
use dynflare_testkit::lab::{
    LabBind, LabHost, LabTopology, LabUnbound, NetworkLab, PacketAction, PublicServices,
};
use dynflare_testkit::nameserver::ZONE;
use dynflare_testkit::requirements::installed;
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use serde_json::json;
use std::collections::BTreeSet;
use std::fs;
use std::future::ready;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard};

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";
const NAME: &str = "home.example.org";

/// They must look public, because the default settings refuse those for documentation. No packet
/// leaves the lab.
const HOME_ADDRESSES: [&str; 2] = ["11.22.33.1", "2a00:1122:1::50"];

/// This host is also the address service `cloudflare`.
const API: &str = "api.cloudflare.com";
const API_ADDRESSES: [&str; 2] = ["198.51.100.40", "2001:db8:cafe::40"];
const TRACE_PATH: &str = "/cdn-cgi/trace";
const RANGES_PATH: &str = "/client/v4/ips";

/// An address for a further server on the Internet.
const OTHER_SERVER: &str = "198.51.100.90";

/// The list at <https://www.cloudflare.com/ips/>.
const RANGES: &str = "173.245.48.0/20 103.21.244.0/22 103.22.200.0/22 103.31.4.0/22 \
    141.101.64.0/18 108.162.192.0/18 190.93.240.0/20 188.114.96.0/20 197.234.240.0/22 \
    198.41.128.0/17 162.158.0.0/15 104.16.0.0/13 104.24.0.0/14 172.64.0.0/13 131.0.72.0/22 \
    2400:cb00::/32 2606:4700::/32 2803:f800::/32 2405:b500::/32 2405:8100::/32 2a06:98c0::/29 \
    2c0f:f248::/32";

const REFUSAL_ROW: &str = "Cloudflare, invalid token";
const RANGES_ROW: &str = "Cloudflare, address ranges";
const WRITE_ROW: &str = "Cloudflare, doctor --write";
const HOSTS_ROW: &str = "provider hosts";

/// What the host [`API`] answers apart from zones and records, and the paths of its requests.
struct ApiState {
    reported_addresses: [&'static str; 2],
    ranges: String,
    paths: Vec<String>,
    /// Whether the next question for the address fails.
    fails_once: bool,
}

/// A machine with both families, and the services on its Internet.
struct Setup {
    cloudflare: FakeCloudflare,
    state: Arc<Mutex<ApiState>>,
    /// Replaces the machine's `/etc`.
    etc: Folder,
    authority: CertificateAuthority,
    _servers: (PublicServices, [TestHttpServer; 2], LabBind, LabUnbound),
    lab: NetworkLab,
}

impl Setup {
    fn new() -> Option<Self> {
        let lab = NetworkLab::new(LabTopology::Plain)?;
        if !installed(&["mount", "sh", "unshare"]) {
            return None;
        }
        for address in HOME_ADDRESSES {
            lab.set_wan(address.parse().expect("an address"));
        }

        // The fake API publishes nothing, so the zone already has the last value of the write test.
        let bind = LabBind::start(&lab)?;
        let server =
            format!("update delete ns1.{ZONE}\nupdate add ns1.{ZONE} 60 A {}", LabBind::V4);
        bind.change(
            &lab,
            &format!("{server}\nupdate add dynflare-write-test.{ZONE} 60 A 192.0.2.2"),
        );
        let resolver = LabUnbound::without_cache(&lab)?;

        let urls = SOURCES.iter().flat_map(|source| [source.v4, source.v6]).flatten();
        let hosts: Vec<&str> =
            urls.filter_map(|url| url.split('/').nth(2)?.rsplit('#').next()).collect();
        let authority = CertificateAuthority::new();
        // The server of the host `API` also stands for the other providers.
        let mut providers = provider_hosts();
        providers.retain(|host| !hosts.contains(&host.as_str()));
        let mut certified = hosts.clone();
        certified.extend(providers.iter().map(String::as_str));
        let identity = authority.issue(&certified, CertificateValidity::Current);
        let services = PublicServices::start(&lab, &identity);

        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        cloudflare.add_zone(FakeZone::new(ZONE));
        let state = Arc::new(Mutex::new(ApiState {
            reported_addresses: HOME_ADDRESSES,
            ranges: RANGES.to_owned(),
            paths: Vec::new(),
            fails_once: false,
        }));
        let [v4, v6] = API_ADDRESSES;
        let api =
            [(0, format!("{v4}:443")), (1, format!("[{v6}]:443"))].map(|(family, address)| {
                let handler = api_handler(&cloudflare, Arc::clone(&state), family);
                TestHttpServer::https_on(
                    lab.listen(LabHost::INTERNET, &address),
                    &identity,
                    handler,
                )
            });

        let etc = Folder::new();
        for folder in ["dynflare", "ssl/certs"] {
            fs::create_dir_all(etc.path().join(folder)).expect("a new folder");
        }
        etc.file("dynflare/dynflare.toml", "this file must not be read");
        etc.file("host.conf", "multi on\n");
        let mut lines = vec![format!("{v4} {API}\n{v6} {API}\n")];
        lines.extend(providers.iter().map(|host| format!("{v4} {host}\n")));
        etc.file("hosts", &lines.concat());
        etc.file("nsswitch.conf", "hosts: files dns\n");
        etc.file("resolv.conf", &format!("nameserver {}\n", LabBind::RESOLVER));
        etc.file("ssl/certs/ca-certificates.crt", authority.pem());

        Some(Self {
            cloudflare,
            state,
            etc,
            authority,
            _servers: (services, api, bind, resolver),
            lab,
        })
    }

    fn state(&self) -> MutexGuard<'_, ApiState> {
        self.state.lock().expect("no handler panics")
    }

    /// Gives the host of a provider another address, or none.
    fn move_host(&self, host: &str, address: Option<&str>) {
        let hosts = fs::read_to_string(self.etc.path().join("hosts")).expect("the file exists");
        let old = format!("{} {host}\n", API_ADDRESSES[0]);
        assert!(hosts.contains(&old), "{host} is not checked");

        let new = address.map_or_default(|address| format!("{address} {host}\n"));
        self.etc.file("hosts", &hosts.replace(&old, &new));
    }

    /// Runs the task, and checks that it prints no secret and that its exit code fits the table.
    #[track_caller]
    fn run(&self, token: &str, name: &str) -> Table {
        let devtools = Path::new(env!("CARGO_BIN_EXE_devtools"));
        let mut command = self.lab.command_in(LabHost::HOME, "unshare");
        command.args(["--mount", "sh", "-c", r#"mount -n --bind "$0" /etc && exec "$@""#]);
        command.arg(self.etc.path()).arg(devtools).arg("live");
        command.arg(devtools.with_file_name("dynflare"));
        command.env("LIVE_CLOUDFLARE_TOKEN", token).env("LIVE_CLOUDFLARE_NAME", name);
        command.env("LIVE_RETRY_SECONDS", "0");
        // The machine's own variables must have no effect.
        command.env("CLOUDFLARE_API_TOKEN", TOKEN).env("DYNFLARE_PANEL", "invalid");

        let output = command.output().expect("the task can be started");
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        assert!(text.starts_with("CHECK "), "{text}");
        assert!(!text.contains(TOKEN) && !text.contains(ZONE), "{text}");

        let table = Table(text);
        assert_eq!(output.status.success(), table.checks("FAILED").is_empty(), "{}", table.0);
        table
    }
}

/// The hosts that the lab needs for the providers.
fn provider_hosts() -> BTreeSet<String> {
    let open = registry::all().into_iter().filter(|info| info.closed().is_none());
    let servers = open.flat_map(registry::ProviderInfo::fixed_servers);
    let with_tls = servers.filter(|server| server.to_string().starts_with("https://"));
    with_tls.map(|server| server.host().to_owned()).collect()
}

/// The host [`API`]. `family` is 0 for IPv4 and 1 for IPv6.
fn api_handler(cloudflare: &FakeCloudflare, state: Arc<Mutex<ApiState>>, family: usize) -> Handler {
    let zones_and_records = cloudflare.handler();
    handler(move |request| {
        let mut state = state.lock().expect("no test panics with the lock");
        state.paths.push(request.uri().path().to_owned());

        let body = match request.uri().path() {
            TRACE_PATH if std::mem::take(&mut state.fails_once) => String::new(),
            TRACE_PATH => format!("h={API}\nip={}\nwarp=off\n", state.reported_addresses[family]),
            RANGES_PATH => {
                let (v6, v4): (Vec<_>, Vec<_>) =
                    state.ranges.split_whitespace().partition(|range| range.contains(':'));
                json!({ "result": { "ipv4_cidrs": v4, "ipv6_cidrs": v6 } }).to_string()
            }
            _ => return zones_and_records(request),
        };
        Box::pin(ready(reply(200, body)))
    })
}

/// The output of a run.
struct Table(String);

impl Table {
    /// The checks with this result.
    fn checks(&self, result: &str) -> Vec<&str> {
        let rows = self.0.lines().filter_map(|line| line.split_once("  "));
        rows.filter(|(_, rest)| rest.trim_start().starts_with(result)).map(|row| row.0).collect()
    }

    /// Expects that only this check has failed, with these details.
    #[track_caller]
    fn assert_failure(&self, check: &str, details: &str) {
        assert_eq!(self.checks("FAILED"), [check], "{}", self.0);
        let row = self.0.lines().find(|line| line.starts_with(check)).expect("it has a row");
        assert!(row.contains(details), "{row}");
    }
}

/// The checks of the default services for IPv4, and those for IPv6.
fn service_checks() -> [Vec<String>; 2] {
    let pool = || SOURCES.iter().filter(|source| source.in_default_pool);
    [
        pool().filter(|one| one.v4.is_some()).map(|one| format!("{}, IPv4", one.id)).collect(),
        pool().filter(|one| one.v6.is_some()).map(|one| format!("{}, IPv6", one.id)).collect(),
    ]
}

#[dynflare_testkit::test(multi_thread)]
async fn every_default_service_and_cloudflare_pass() {
    let Some(setup) = Setup::new() else { return };

    let table = setup.run(TOKEN, NAME);

    let mut expected = service_checks().concat();
    expected.extend([REFUSAL_ROW, RANGES_ROW, WRITE_ROW, HOSTS_ROW].map(str::to_owned));
    expected.extend(["stun-google, IPv4", "stun-google, IPv6"].map(str::to_owned));
    let passed = table.checks("ok");
    assert!(expected.iter().all(|check| passed.contains(&check.as_str())), "{}", table.0);
    assert!(table.checks("FAILED").is_empty(), "{}", table.0);
    assert!(table.0.contains("create ok, change ok, name servers ok, delete ok"), "{}", table.0);
    assert_eq!(setup.cloudflare.records(ZONE), []);

    let all_hosts = format!("{0} of {0} accept a TLS connection", provider_hosts().len());
    assert!(table.0.contains(&all_hosts), "{}", table.0);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_missing_family_and_empty_secrets_are_not_checked_and_no_request_is_repeated() {
    let Some(setup) = Setup::new() else { return };
    setup.lab.ip(LabHost::HOME, "route del ::/0\naddr flush dev lan0 to ::/0");

    let table = setup.run("", "");

    assert_eq!(table.checks("not checked"), ["IP lookup services, IPv6", WRITE_ROW], "{}", table.0);
    assert!(table.checks("FAILED").is_empty(), "{}", table.0);
    assert_eq!(setup.state().paths, [TRACE_PATH, "/client/v4/zones", RANGES_PATH]);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_service_with_another_address_or_without_one_fails() {
    let Some(setup) = Setup::new() else { return };

    setup.state().reported_addresses = ["11.22.44.55", HOME_ADDRESSES[1]];
    setup.run("", "").assert_failure("cloudflare, IPv4", "11.22.44.55, but the others 11.22.33.1");

    setup.state().reported_addresses = [HOME_ADDRESSES[0], "unknown"];
    setup.run("", "").assert_failure("cloudflare, IPv6", "unexpected");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_family_with_a_route_but_no_answers_fails_and_so_does_a_machine_without_a_network() {
    let Some(setup) = Setup::new() else { return };

    setup.lab.block(
        LabHost::INTERNET,
        "meta nfproto ipv6 meta l4proto { tcp, udp }",
        PacketAction::Reject,
    );
    let table = setup.run("", "");
    let failed = table.checks("FAILED");
    assert!(service_checks()[1].iter().all(|check| failed.contains(&check.as_str())), "{failed:?}");
    assert!(failed.contains(&"stun-google, IPv6"), "{failed:?}");
    assert!(failed.iter().all(|check| check.ends_with("IPv6")), "{failed:?}");

    setup.lab.link(LabHost::HOME, "lan0", "down");
    let table = setup.run("", "");
    assert_eq!(
        table.checks("FAILED"),
        ["IP lookup services", REFUSAL_ROW, RANGES_ROW, HOSTS_ROW],
        "{}",
        table.0
    );
}

#[dynflare_testkit::test(multi_thread)]
async fn a_refusal_with_another_class_or_from_a_firewall_fails() {
    let Some(setup) = Setup::new() else { return };

    for (failure, details) in [
        (ScriptedFailure::refusal(400, 12345, "Unknown token"), "HTTP 400, 12345"),
        (ScriptedFailure::html(403, "<p>Forbidden</p>"), "does not come from the API"),
    ] {
        setup.cloudflare.fail_next(RequestFilter::Any, failure);
        setup.run("", "").assert_failure(REFUSAL_ROW, details);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_new_or_withdrawn_range_fails() {
    let Some(setup) = Setup::new() else { return };
    setup.state().ranges = RANGES.replace("2c0f:f248::/32", "198.51.100.0/24");

    let details = "198.51.100.0/24 is not built in; 2c0f:f248::/32 is not published";
    setup.run("", "").assert_failure(RANGES_ROW, details);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_token_that_cannot_write_or_an_invalid_name_fails() {
    let Some(setup) = Setup::new() else { return };
    setup.cloudflare.add_token(TOKEN, FakePermissions::all().read_only());

    setup.run(TOKEN, NAME).assert_failure(WRITE_ROW, "create failed (denied)");
    setup.run(TOKEN, "home..example.org").assert_failure(WRITE_ROW, "did not start");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_service_that_fails_once_passes_at_the_second_attempt() {
    let Some(setup) = Setup::new() else { return };
    setup.state().fails_once = true;

    let table = setup.run("", "");
    assert!(table.checks("FAILED").is_empty(), "{}", table.0);
    assert_eq!(table.0.matches("at the second attempt").count(), 1, "{}", table.0);
}

#[test]
fn only_the_fixed_hosts_of_open_providers_are_checked() {
    let hosts = provider_hosts();

    for host in [API, "api.porkbun.com", "auth.mythic-beasts.com", "v6.sync.afraid.org"] {
        assert!(hosts.contains(host), "{host}");
    }
    let placeholders = ["local", "akamai", "kubernetes", "pi.hole", "router.lan", "unifi"];
    for word in placeholders.into_iter().chain(["twodns", "ddo.jp"]) {
        assert!(!hosts.iter().any(|host| host.contains(word)), "{word}: {hosts:?}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn an_unreachable_provider_is_a_warning_but_a_wrong_certificate_fails() {
    let Some(setup) = Setup::new() else { return };

    setup.move_host("api.porkbun.com", Some("127.0.0.1"));
    let table = setup.run("", "");
    assert_eq!(table.checks("warning"), ["api.porkbun.com"], "{}", table.0);
    assert!(table.checks("FAILED").is_empty(), "{}", table.0);

    let identity = setup.authority.issue(&["other.example.net"], CertificateValidity::Current);
    let listener = setup.lab.listen(LabHost::INTERNET, &format!("{OTHER_SERVER}:443"));
    let server = TestHttpServer::https_on(listener, &identity, handler(|_| ready(reply(200, ""))));
    setup.move_host("reseller.enom.com", Some(OTHER_SERVER));

    let details = "the certificate of reseller.enom.com is for other.example.net (used by enom)";
    setup.run("", "").assert_failure("reseller.enom.com", details);
    assert_eq!(server.connection_count(), 1);
}

/// The lab's DNS has an address for every name, so these runs do without it. The IP lookup services
/// then fail, too.
#[dynflare_testkit::test(multi_thread)]
async fn a_provider_host_that_does_not_exist_fails_but_a_silent_resolver_is_a_warning() {
    const HOST: &str = "api.gandi.net";
    let Some(setup) = Setup::new() else { return };
    setup.move_host(HOST, None);

    setup.etc.file("resolv.conf", "nameserver 127.0.0.1\n");
    let table = setup.run("", "");
    assert!(table.checks("warning").contains(&HOST), "{}", table.0);

    setup.etc.file("nsswitch.conf", "hosts: files\n");
    let table = setup.run("", "");
    assert!(table.checks("FAILED").contains(&HOST), "{}", table.0);
    assert!(table.0.contains("cannot resolve api.gandi.net"), "{}", table.0);
}
