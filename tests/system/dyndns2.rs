//! The update endpoint with real clients: ddclient, inadyn, the `PyPI` program `ddns`, and Dynflare
//! itself.
//!
//! Each client sets an address and gets `good`, repeats it and gets `nochg`, and is refused with a
//! wrong password or a name that the account may not update.

use crate::support::program::dynflare;
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_ddns_server::update::account::UpdateAccount;
use dynflare_ddns_server::update::audit::{AuditLog, NAME};
use dynflare_ddns_server::update::counters::UpdateCounters;
use dynflare_ddns_server::update::endpoint::{UpdateEndpoint, UpdateEndpointSettings};
use dynflare_ddns_server::update::handler::{
    DesiredAddress, HostnameUpdate, UpdateHandler, UpdateOutcome,
};
use dynflare_ddns_server::update::rate::ClientRateLimit;
use dynflare_login::password::{HashedPassword, HashedToken};
use dynflare_net::BoxFuture;
use dynflare_net::http_server::client_address::TrustedProxies;
use dynflare_net::http_server::listen::{HttpServer, HttpServerLimits};
use dynflare_net::http_server::metrics;
use dynflare_net::secret::Secret;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestCommand;
use dynflare_testkit::requirements::{downloaded, installed};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use tokio::net::TcpListener;

const ADDRESS: &str = "203.0.113.7";

/// Stores the addresses that clients set.
#[derive(Default)]
struct Shelf(Mutex<BTreeMap<(DomainName, &'static str), IpAddr>>);

impl UpdateHandler for Shelf {
    fn set(&self, wishes: Vec<HostnameUpdate>) -> BoxFuture<'_, Vec<UpdateOutcome>> {
        let mut held = self.0.lock().expect("the mutex is not poisoned");
        let one = |wish: &HostnameUpdate| {
            let mut set = UpdateOutcome::Unchanged;
            for family in Family::BOTH {
                let key = (wish.name.clone(), family.as_str());
                let before = held.get(&key).copied();
                let after = match wish.for_family(family) {
                    DesiredAddress::Keep => before,
                    DesiredAddress::Address(address) => Some(address),
                    DesiredAddress::Offline => None,
                };
                if before != after {
                    set = UpdateOutcome::Changed;
                    held.remove(&key);
                    held.extend(after.map(|address| (key, address)));
                }
            }
            set
        };
        let sets = wishes.iter().map(one).collect();
        Box::pin(async move { sets })
    }
}

struct Stage {
    server: HttpServer,
    shelf: Arc<Shelf>,
    counters: Arc<UpdateCounters>,
    endpoint: Option<Arc<UpdateEndpoint>>,
    folder: Arc<Folder>,
}

fn account(own: &str, password: Option<&str>, token: Option<&str>, name: &str) -> UpdateAccount {
    UpdateAccount {
        name: own.into(),
        password: password
            .map(|text| HashedPassword::from_password(&Secret::new(text)).expect("randomness")),
        token: token.map(|text| HashedToken::from_token(&Secret::new(text))),
        names: vec![name.parse().expect("a pattern")],
        reserved_names: Arc::default(),
        families: Family::BOTH.to_vec(),
    }
}

impl Stage {
    async fn new() -> Self {
        let folder = Arc::new(Folder::new());
        let counters = Arc::new(UpdateCounters::default());
        // The log can outlive the stage, and would create a deleted folder again.
        let kept = Arc::clone(&folder);
        let audit = AuditLog::open(folder.path(), counters.clone(), move |warning| {
            panic!("{kept:?}: {warning}")
        })
        .expect("a thread");
        let settings = UpdateEndpointSettings {
            accounts: vec![
                account("router", Some("right"), None, "home.example.org"),
                account("fleet", None, Some("a-token"), "*.fleet.example.org"),
            ],
            trusted_proxies: TrustedProxies::default(),
            allow: ["203.0.113.0/24", "2001:db8::/32"]
                .map(|block| block.parse().expect("a prefix"))
                .to_vec(),
            shared_logins: None,
            per_account: ClientRateLimit::per_minute(60),
            per_address: ClientRateLimit::per_minute(120),
        };
        let shelf = Arc::new(Shelf::default());
        let endpoint =
            UpdateEndpoint::new(settings, shelf.clone(), Some(Arc::new(audit)), counters.clone())
                .expect("randomness");
        let endpoint = Arc::new(endpoint);
        let listener = TcpListener::bind(("127.0.0.1", 0)).await.expect("loopback has free ports");
        let server = HttpServer::start(
            listener,
            None,
            HttpServerLimits::for_public_listener(),
            endpoint.clone(),
        )
        .expect("the server starts");
        Self { server, shelf, counters, endpoint: Some(endpoint), folder }
    }

    fn at(&self) -> String {
        self.server.address().to_string()
    }

    fn held(&self, name: &str) -> Option<String> {
        let key = (DomainName::parse(name).expect("a name"), Family::V4.as_str());
        self.shelf.0.lock().expect("the mutex is not poisoned").get(&key).map(ToString::to_string)
    }

    fn file(&self, name: &str, text: &str) -> PathBuf {
        let path = self.folder.file(name, text);
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o600))
            .expect("the test owns the file");
        path
    }

    fn count(&self, answer: &str) -> u64 {
        let text = metrics::text(&self.counters.read(), metrics::MetricsFormat::Prometheus);
        let sample = format!("dynflare_serve_answers_total{{answer=\"{answer}\"}} ");
        let count = text.lines().find_map(|line| line.strip_prefix(&sample)?.parse().ok());
        count.expect("every answer has a counter")
    }

    /// Stops the server and returns the lines of the audit log.
    fn end(mut self) -> String {
        drop(self.server);
        // The log is closed when its last owner is dropped.
        drop(self.endpoint.take());
        std::fs::read_to_string(self.folder.path().join(NAME)).unwrap_or_default()
    }
}

/// Runs a program to its end while the server continues. Returns its output, as an error if the
/// exit code is not 0.
async fn run(command: TestCommand) -> Result<String, String> {
    let output = command.run().await;
    if output.code == 0 { Ok(output.text()) } else { Err(output.text()) }
}

/// Tests a client that sets the address of a name with a password. Each call uses a client without
/// saved state. It must not log its traffic, so that its output shows what it has understood.
async fn walk(stage: &Stage, set: impl AsyncFn(&str, &str) -> Result<String, String>) {
    let first = set("home.example.org", "right").await.expect("the client accepts `good`");
    assert_eq!(stage.held("home.example.org").as_deref(), Some(ADDRESS), "{first}");
    assert_eq!((stage.count("good"), stage.count("nochg")), (1, 0), "{first}");

    let second = set("home.example.org", "right").await.expect("the client accepts `nochg`");
    assert_eq!((stage.count("good"), stage.count("nochg")), (1, 1), "{second}");

    let before = stage.count("badauth");
    let wrong = set("home.example.org", "wrong").await.expect_err("the client fails");
    assert!(stage.count("badauth") > before, "{wrong}");
    assert!(wrong.contains("badauth"), "the client reports the reason: {wrong}");

    let foreign = set("other.example.org", "right").await.expect_err("the client fails");
    assert_eq!((stage.count("nohost"), stage.held("other.example.org")), (1, None), "{foreign}");
    assert!(foreign.contains("nohost"), "the client reports the reason: {foreign}");

    assert_eq!(
        (stage.count("good"), stage.count("nochg")),
        (1, 1),
        "there was no other update: {foreign}"
    );
}

#[dynflare_testkit::test]
async fn ddclient_updates_a_name_and_reports_errors() {
    if !installed(&["/usr/bin/ddclient"]) {
        return;
    }
    let stage = Stage::new().await;
    let at = stage.at();
    walk(&stage, async |name, password| {
        let text = format!(
            "daemon=0\n\
             use=cmd, cmd='echo {ADDRESS}'\n\
             ssl=no\n\
             protocol=dyndns2\n\
             server={at}\n\
             login=router\n\
             password='{password}'\n\
             {name}\n"
        );
        let file = stage.file("ddclient.conf", &text);
        let cache = stage.folder.path().join("ddclient.cache");
        std::fs::remove_file(&cache).ok();
        let command = TestCommand::new("/usr/bin/ddclient")
            .args(["-daemon=0", "-noquiet", "-file"])
            .arg(file)
            .arg("-cache")
            .arg(cache);
        run(command).await
    })
    .await;
    let log = stage.end();
    assert!(
        log.contains(
            r#""account":"router","from":"127.0.0.1","answer":"good","name":"home.example.org""#
        ),
        "{log}"
    );
    assert!(!log.contains("right") && !log.contains("wrong"), "no secret is logged: {log}");
}

#[dynflare_testkit::test]
async fn inadyn_updates_a_name_and_reports_errors() {
    if !installed(&["/usr/sbin/inadyn"]) {
        return;
    }
    let stage = Stage::new().await;
    let at = stage.at();
    walk(&stage, async |name, password| {
        let text = format!(
            "allow-ipv6 = false\ncustom own {{\n  username = router\n  password = {password}\n  \
             hostname = {name}\n  ssl = false\n  ddns-server = {at}\n  ddns-path = \
             \"/nic/update?hostname=%h&myip=%i\"\n  checkip-command = \"echo {ADDRESS}\"\n}}\n"
        );
        let file = stage.file("inadyn.conf", &text);
        let cache = stage.folder.path().join("inadyn");
        std::fs::remove_dir_all(&cache).ok();
        std::fs::create_dir_all(&cache).expect("a folder");
        let command = TestCommand::new("/usr/sbin/inadyn")
            .args(["-1", "-n", "--no-pidfile", "-f"])
            .arg(file)
            .arg(format!("--cache-dir={}", cache.display()));
        run(command).await
    })
    .await;
}

#[dynflare_testkit::test]
async fn the_pypi_client_ddns_updates_a_name_and_reports_errors() {
    let Some(home) = downloaded("ddns") else { return };
    let program = home.join("bin/ddns");
    let stage = Stage::new().await;
    let at = stage.at();
    walk(&stage, async |name, password| {
        let command = TestCommand::new(&program)
            .args(["--dns", "noip", "--id", "router", "--token", password, "--no-cache"])
            .args([
                "--endpoint",
                &format!("http://{at}"),
                "--index4",
                &format!("shell:echo {ADDRESS}"),
            ])
            .args(["--ipv4", name]);
        run(command).await
    })
    .await;
}

#[dynflare_testkit::test]
async fn dynflare_updates_a_name_with_a_password_or_a_token() {
    for (provider, credentials, name) in [
        (
            "dyndns2",
            "server = \"ddns.example.org\"\nusername = \"router\"\npassword = \"PASSWORD\"",
            "home",
        ),
        ("dynflare", "server = \"ddns.example.org\"\ntoken = \"PASSWORD\"", "a.fleet"),
    ] {
        let stage = Stage::new().await;
        let (base, right) = (stage.at(), if provider == "dyndns2" { "right" } else { "a-token" });
        let run_with = async |password: &str, name: &str, run_of: &str| {
            let text = format!(
                "version = 1\n\
                 records = [\"{provider}:example.org:A:{name}\", \
                 \"{provider}:example.org:AAAA:{name}\"]\n\
                 pool = [\"here\"]\n\
                 quorum = 1\n\
                 allow = [\"203.0.113.0/24\", \"2001:db8::/32\"]\n\
                 [sources.here]\n\
                 spec = \"static:{ADDRESS},2001:db8::7\"\n\
                 [providers.{provider}]\n\
                 base_url = \"http://{base}\"\n\
                 {}\n",
                credentials.replace("PASSWORD", password)
            );
            let file = stage.file("dynflare.toml", &text);

            // Each run has its own state directory, so that it sends the update again.
            let state = stage.folder.path().join(run_of);
            run(dynflare(["--config"]).arg(file).env("STATE_DIRECTORY", state)).await
        };
        let first = run_with(right, name, "first").await.expect(provider);
        let whole = format!("{name}.example.org");
        assert_eq!(stage.held(&whole).as_deref(), Some(ADDRESS), "{provider}: {first}");
        let (good, nochg) = (stage.count("good"), stage.count("nochg"));
        assert!(good >= 1 && nochg == 0, "{provider}: {first}");
        let second = run_with(right, name, "second").await.expect(provider);
        assert!(stage.count("good") == good && stage.count("nochg") >= 1, "{provider}: {second}");
        let wrong = run_with("wrong", name, "wrong").await.expect_err(provider);
        assert!(
            wrong.contains("the server rejected the credentials (HTTP 401"),
            "{provider}: {wrong}"
        );
        let foreign = run_with(right, "other", "foreign").await.expect_err(provider);
        assert!(
            foreign.contains("does not have this hostname in your account"),
            "{provider}: {foreign}"
        );
        assert_eq!(stage.held("other.example.org"), None);
    }
}
