//! One daemon with one state gives the sites of Nginx Proxy Manager their public address at
//! Cloudflare, and their LAN address at Pi-hole.

mod forwarded_https;
mod notes;

use crate::fakes::pihole::PiHole;
use crate::program::dynflare;
use crate::running_fake::{RunningFake, Trouble, With};
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::deadline::LoopDeadline;
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestCommand, TestProcess, wait_for};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";
const BOTH: &str = "cloudflare:example.org?proxied=true,pihole:example.org?source=lan";

struct PublicAndLocalDns {
    cloudflare: FakeCloudflare,
    is_cloudflare_down: Arc<AtomicBool>,
    pihole: RunningFake,
    echo: FakeEcho,
    folder: Folder,
    _api: TestHttpServer,
}

impl PublicAndLocalDns {
    async fn new() -> Self {
        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        cloudflare.add_zone(FakeZone::new("example.org"));

        let is_cloudflare_down = Arc::new(AtomicBool::new(false));
        let (fake, is_down) = (cloudflare.clone(), Arc::clone(&is_cloudflare_down));
        let (working, broken) = (fake.handler(), handler(|_| async { reply(503, "") }));
        let api = TestHttpServer::http(handler(move |request| {
            if is_down.load(Ordering::Relaxed) { broken(request) } else { working(request) }
        }))
        .await;

        let pihole = RunningFake::new(&PiHole).await;
        let echo = FakeEcho::http(EchoAnswer::address("203.0.113.1")).await;
        let folder = Folder::new();
        let config = format!(
            "version = 1\nconfirm = false\npool = [\"echo\"]\npanel = 1\nquorum = 1\n\
             allow = [\"203.0.113.0/24\"]\n\
             sources.echo.spec = \"url:{}/\"\nsources.lan.spec = \"file:{}\"\n\
             providers.cloudflare = {{ base_url = \"{}/client/v4\", token = \"{TOKEN}\" }}\n\
             providers.pihole = {{ base_url = \"{}\", server = \"pi.hole\", \
             password = \"s3cr3t-password\" }}\n\
             discovery = {{ nginx = \"nginx\", grace = \"2s\" }}\n",
            echo.base(),
            folder.file("lan", "192.168.1.1").display(),
            api.base(),
            pihole.base()
        );
        folder.file("dynflare.toml", &config);

        fs::create_dir_all(folder.path().join("nginx/proxy_host")).expect("a new folder");
        for site in ["cloud", "admin"] {
            let text = format!("server {{ server_name {site}.example.org; }}");
            folder.file(&format!("nginx/proxy_host/{site}.conf"), &text);
        }
        Self { cloudflare, is_cloudflare_down, pihole, echo, folder, _api: api }
    }

    fn command(&self, arguments: &str, domains: &str, exclude: &str) -> TestCommand {
        dynflare(arguments.split(' '))
            .env("DYNFLARE_CONFIG", self.folder.path().join("dynflare.toml"))
            .env("STATE_DIRECTORY", self.folder.path().join("state"))
            .env("DYNFLARE_DISCOVERY_DOMAINS", domains)
            .env("DYNFLARE_DISCOVERY_EXCLUDE", exclude)
    }

    fn start(&self, exclude: &str) -> TestProcess {
        self.command("run", BOTH, exclude).spawn()
    }

    /// Replaces the list `records`.
    fn set_records(&self, records: &[&str]) {
        let config = fs::read_to_string(self.folder.path().join("dynflare.toml")).expect("a file");
        let others = config.split("records = ").next().unwrap_or_default();
        self.folder.file("dynflare.toml", &format!("{others}records = {records:?}\n"));
    }

    fn add_site(&self, file: &str, name: &str) -> PathBuf {
        self.folder.file(&format!("nginx/{file}"), &format!("server {{ server_name {name}; }}"))
    }

    async fn run(&self, arguments: &str, domains: &str) -> String {
        self.command(arguments, domains, "").run().await.text()
    }

    async fn change_addresses(&self, public: u8, local: u8) {
        self.echo.set_answer(EchoAnswer::address(&format!("203.0.113.{public}")));
        self.folder.file("lan", &format!("192.168.1.{local}"));
        self.run("kick", BOTH).await;
    }

    /// The addresses of a site at Cloudflare and at Pi-hole.
    fn addresses(&self, site: &str) -> [String; 2] {
        let name = format!("{site}.example.org");
        [self.cloudflare.contents("example.org", &name, "A"), self.pihole.values(&name, "A")]
            .map(|values| values.join(" "))
    }

    async fn wait_for(&self, site: &str, expected: [&str; 2]) {
        wait_for(async || self.addresses(site), |addresses| *addresses == expected).await;
    }

    async fn wait_for_status(&self, wanted: &str) -> String {
        wait_for(async || self.run("status", BOTH).await, |status| status.contains(wanted)).await
    }

    fn assert_no_address_has_crossed(&self) {
        assert!(!format!("{:?}", self.cloudflare.log()).contains("192.168."));
        let state = self.pihole.state.lock().expect("the mutex is not poisoned");
        assert!(state.asked.iter().all(|(asked, _)| !asked.target.contains("203.0.113.")));
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn each_account_gets_its_own_address_through_a_day() {
    let home = PublicAndLocalDns::new().await;
    let mut daemon = home.start("");
    home.wait_for("cloud", ["203.0.113.1", "192.168.1.1"]).await;
    home.wait_for("admin", ["203.0.113.1", "192.168.1.1"]).await;
    assert!(home.cloudflare.records("example.org").iter().all(|record| record.proxied));

    let status = home.wait_for_status("up to date").await;
    for row in [["cloudflare", "203.0.113.1"], ["pihole", "192.168.1.1"]] {
        let is_row = |line: &str| row.iter().chain(&["cloud."]).all(|cell| line.contains(cell));
        assert!(status.lines().any(is_row), "{status}");
    }

    // Each address changes during an outage of the other account.
    home.pihole.trouble(With::Everything, Trouble::Broken);
    home.change_addresses(2, 2).await;
    home.wait_for("cloud", ["203.0.113.2", "192.168.1.1"]).await;
    home.pihole.at_peace();
    home.is_cloudflare_down.store(true, Ordering::Relaxed);
    home.change_addresses(3, 2).await;
    home.wait_for("cloud", ["203.0.113.2", "192.168.1.2"]).await;
    home.is_cloudflare_down.store(false, Ordering::Relaxed);
    home.wait_for("admin", ["203.0.113.3", "192.168.1.2"]).await;
    home.wait_for("cloud", ["203.0.113.3", "192.168.1.2"]).await;

    // After a restart with an empty mount, the records stay and follow their addresses. The daemon
    // must first have noted its writes, because it only deletes values that it knows to be its own.
    home.wait_for_status("up to date: 2 hostnames").await;
    daemon.kill();
    let [sites, hidden] = ["nginx/proxy_host", "hidden"].map(|name| home.folder.path().join(name));
    fs::rename(&sites, &hidden).expect("an own folder");
    let mut daemon = home.start("");
    home.wait_for_status("has no nginx configuration").await;
    home.change_addresses(3, 3).await;
    tokio::time::sleep(Duration::from_secs(4)).await;
    home.wait_for("admin", ["203.0.113.3", "192.168.1.3"]).await;
    fs::rename(&hidden, &sites).expect("an own folder");

    // One app becomes private.
    daemon.kill();
    let _daemon = home.start("cloudflare:admin.example.org");
    home.wait_for("admin", ["", "192.168.1.3"]).await;
    home.wait_for("cloud", ["203.0.113.3", "192.168.1.3"]).await;
    let deadline = LoopDeadline::start();
    while home.run("status", BOTH).await.matches("admin.").count() != 1 {
        deadline.check();
    }
    home.assert_no_address_has_crossed();
}

#[dynflare_testkit::test(multi_thread)]
async fn the_records_of_a_removed_entry_get_a_note_whose_command_works() {
    let home = PublicAndLocalDns::new().await;
    let plan = home.run("plan", BOTH).await;
    assert!(plan.contains("cloud.example.org A at pihole: create 192.168.1.1"), "{plan}");
    assert!(plan.contains("cloud.example.org A at cloudflare: create 203.0.113.1"), "{plan}");
    home.run("update", BOTH).await;

    let public = "cloudflare:example.org?proxied=true";
    let plan = home.run("plan", public).await;
    assert!(plan.contains("remove cloud.example.org:A --delete-records"), "{plan}");

    let removed = home.run("remove cloud.example.org:A --delete-records --yes", public).await;
    assert_eq!(home.addresses("cloud"), ["203.0.113.1", ""], "{removed}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_fixed_ipv4_address_ends_the_aaaa_records_that_dynflare_has_created() {
    const IPV4: &str = "cloudflare:example.org?source=192.168.1.2";
    let home = PublicAndLocalDns::new().await;
    let ipv6_of = |name| home.cloudflare.contents("example.org", name, "AAAA");
    home.run("update", "cloudflare:example.org?source=fd00::2").await;
    assert_eq!(ipv6_of("cloud.example.org"), ["fd00::2"]);

    let update = home.run("update", IPV4).await;
    assert!(update.contains("because the configuration no longer requests it"), "{update}");
    assert!(ipv6_of("cloud.example.org").is_empty(), "{update}");
    assert_eq!(home.addresses("cloud")[0], "192.168.1.2");

    home.cloudflare.clear_log();
    home.run("update", IPV4).await;
    assert_eq!(home.cloudflare.writes(), []);
    let status = home.run("status", IPV4).await;
    assert!(status.contains("up to date: 2 hostnames"), "{status}");
}

#[dynflare_testkit::test(multi_thread)]
async fn no_deletion_is_announced_for_a_name_that_has_no_account() {
    let home = PublicAndLocalDns::new().await;
    let update =
        || home.command("update", "cloudflare:example.org", "cloudflare:admin.example.org").run();
    let shop = home.folder.file("nginx/shop.conf", "server { server_name shop.example.org; }");
    update().await;

    for file in [shop, home.folder.path().join("nginx/proxy_host/admin.conf")] {
        fs::remove_file(file).expect("an own file");
    }
    let errors = update().await.stderr;
    assert!(errors.contains("no longer requests shop.example.org"), "{errors}");
    assert!(!errors.contains("admin.example.org"), "{errors}");
}

#[dynflare_testkit::test(multi_thread)]
async fn an_excluded_record_that_was_taken_over_gets_a_note_whose_command_works() {
    // A record that already has the right address is taken over without a write.
    for address in ["198.51.100.1", "203.0.113.1"] {
        check_exclusion_of_existing_record(address).await;
    }
}

async fn check_exclusion_of_existing_record(address: &str) {
    let home = PublicAndLocalDns::new().await;
    let existing = FakeRecord::new("A", "admin.example.org", address);
    home.cloudflare.add_record("example.org", FakeRecord { proxied: true, ..existing });
    let run = async |arguments, exclude| {
        let command = home.command(arguments, BOTH, exclude);
        command.env("DYNFLARE_DISCOVERY_TAKE_OVER", "true").run().await.text()
    };
    run("update", "").await;

    let exclude = "cloudflare:admin.example.org";
    run("update", exclude).await;
    assert_eq!(home.addresses("admin"), ["203.0.113.1", "192.168.1.1"]);
    let plan = run("plan", exclude).await;
    assert!(plan.contains("remove admin.example.org:A --delete-records"), "{plan}");

    let removed = run("remove admin.example.org:A --delete-records --yes", exclude).await;
    assert_eq!(home.addresses("admin"), ["", "192.168.1.1"], "{removed}");
}
