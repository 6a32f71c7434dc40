//! Two instances of `dynflare serve` with one database, as in the guide "Several servers": its
//! commands and configurations are used with the real servers.

mod faults;
mod seeded;

use crate::support::serving::{Serving, dynflare_in, get};
use crate::support::update_requests::{base64, update, word};
use dynflare_testkit::cluster::{ServerCluster, ZONE};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestOutput, wait_until_blocking};
use dynflare_testkit::nameserver::{dig, read};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// How long to wait for an expected state on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(120);

/// The simulated routers, and what they send.
const CLIENTS: usize = 20;
const NAMES_PER_CLIENT: usize = 10;
const UPDATES_PER_NAME: usize = 3;

fn cluster() -> Option<ServerCluster> {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/reference/several-servers.md");
    ServerCluster::start(
        &std::fs::read_to_string(page).expect("the guide is part of the repository"),
    )
}

/// One instance, with its own configuration and state.
struct Instance {
    serving: Serving,
    folder: Folder,
}

impl Instance {
    fn start(cluster: &ServerCluster, index: usize) -> Self {
        let folder = Folder::new();
        let serving = Serving::start(&folder, &config(cluster, index), &["web", "status"]);
        Self { serving, folder }
    }

    /// Sends an update and returns the response.
    fn set(&self, host: &str, address: &str, login: &str) -> String {
        word(&get(&self.serving.at("web"), &update(host, address), login)).to_owned()
    }

    fn account(&self, arguments: &[&str]) -> TestOutput {
        let config = self.folder.path().join("serve.toml").display().to_string();
        let arguments =
            [&["serve", "account"], arguments, &["--json", "--config", &config]].concat();
        dynflare_in(&self.folder, &arguments).run_blocking()
    }

    /// Adds an account to the database. Returns the headers of its client.
    fn add_account(&self, name: &str, host: &str) -> String {
        let output = self.account(&["add", name, "--host", host]).exits(0);
        let made: serde_json::Value = serde_json::from_str(&output.stdout).expect("JSON");
        login(name, made["password"].as_str().expect("a password"))
    }
}

fn config(cluster: &ServerCluster, index: usize) -> String {
    // The tests send the same addresses again.
    cluster.serve_config(index).replace("[serve]\n", "[serve]\nflap_window = \"0s\"\n")
}

fn login(user: &str, password: &str) -> String {
    format!(
        "Authorization: Basic {}\r\nUser-Agent: test\r\n",
        base64(&format!("{user}:{password}"))
    )
}

/// The addresses of a name at a PowerDNS server.
fn addresses(cluster: &ServerCluster, index: usize, host: &str) -> Vec<String> {
    read(cluster.name_server(index), host, "A").into_iter().map(|(_, value)| value).collect()
}

fn is_acknowledged(answer: &str) -> bool {
    answer.starts_with("good ") || answer.starts_with("nochg ")
}

/// The number of records that are not written.
fn open_records(cluster: &ServerCluster) -> String {
    cluster.sql("SELECT count(*) FROM dynflare.record WHERE done < sequence").trim().to_owned()
}

#[test]
fn no_update_is_lost_when_an_instance_is_killed() {
    let Some(cluster) = cluster() else { return };
    let (mut first, second) = (Instance::start(&cluster, 0), Instance::start(&cluster, 1));
    let login = second.add_account("router", &format!("*.{ZONE}"));
    let balancer = cluster.balancer().to_string();
    let accepted = AtomicUsize::new(0);
    let name = |client: usize, number: usize| format!("n{number}.c{client}.{ZONE}");
    // Every update has another address.
    let address = |client: usize, number: usize, version: usize| {
        let index = (client * NAMES_PER_CLIENT + number) * UPDATES_PER_NAME + version;
        let first = u32::from(Ipv4Addr::new(198, 18, 0, 1));
        Ipv4Addr::from(first + u32::try_from(index).expect("a small number")).to_string()
    };
    std::thread::scope(|scope| {
        for client in 0..CLIENTS {
            let (accepted, balancer, login) = (&accepted, &balancer, &login);
            scope.spawn(move || {
                for version in 0..UPDATES_PER_NAME {
                    for number in 0..NAMES_PER_CLIENT {
                        let (host, address) =
                            (name(client, number), address(client, number, version));
                        // Like a router, it repeats an update until the server has accepted it.
                        wait_until_blocking(&format!("{host} is updated"), || {
                            let answer = get(balancer, &update(&host, &address), login);
                            is_acknowledged(word(&answer))
                        });
                        accepted.fetch_add(1, Ordering::Relaxed);
                    }
                }
            });
        }
        let total = CLIENTS * NAMES_PER_CLIENT * UPDATES_PER_NAME;
        wait_until_blocking("updates are accepted", || {
            accepted.load(Ordering::Relaxed) > total / 3
        });
        first.serving.process.kill();
        wait_until_blocking("updates continue without the first instance", || {
            accepted.load(Ordering::Relaxed) > 2 * total / 3
        });
        // It returns, as after an upgrade.
        first = Instance::start(&cluster, 0);
    });
    // A request of the killed instance may reach the name server late. Therefore, its last records
    // are checked again.
    let (late, old) = (name(0, 0), address(0, 0, 0));
    cluster.sql(&format!(
        "\\connect pdns
        UPDATE records SET content = '{old}' WHERE type = 'A' AND name = '{late}';
        \\connect dynflare
        UPDATE dynflare.record SET recheck = now() WHERE name = '{late}'"
    ));
    wait_until_blocking("the late write is undone", || {
        addresses(&cluster, 0, &late) != [old.as_str()]
    });
    wait_until_blocking("no update is open", || open_records(&cluster) == "0");
    let numbers =
        (0..CLIENTS).flat_map(|client| (0..NAMES_PER_CLIENT).map(move |number| (client, number)));
    let expected: BTreeMap<String, String> = numbers
        .map(|(client, number)| {
            (name(client, number), address(client, number, UPDATES_PER_NAME - 1))
        })
        .collect();
    for server in [0, 1].map(|index| cluster.name_server(index)) {
        let queries = expected.keys().flat_map(|name| [name.as_str(), "A"]);
        let output = dig(
            server,
            &["+tcp", "+noall", "+answer"].into_iter().chain(queries).collect::<Vec<_>>(),
        );
        let lines = output.lines().filter(|line| !line.is_empty());
        let records: Vec<(String, String)> = lines
            .map(|line| {
                let fields: Vec<&str> = line.split_whitespace().collect();
                (fields[0].trim_end_matches('.').to_owned(), fields[4].to_owned())
            })
            .collect();
        assert_eq!(records, expected.clone().into_iter().collect::<Vec<_>>());
    }
}

#[test]
fn instances_share_values_accounts_and_lockouts_and_wait_for_the_database() {
    let Some(mut cluster) = cluster() else { return };
    let (first, second) = (Instance::start(&cluster, 0), Instance::start(&cluster, 1));
    let host = format!("home.{ZONE}");
    let home = first.add_account("home", &host);
    assert_eq!(first.set(&host, "198.18.0.1", &home), "good 198.18.0.1");
    assert_eq!(second.set(&host, "198.18.0.1", &home), "nochg 198.18.0.1");
    assert_eq!(second.set(&host, "198.18.0.2", &home), "good 198.18.0.2");
    // An instance must not rely on what it has written itself.
    assert_eq!(first.set(&host, "198.18.0.1", &home), "good 198.18.0.1");
    assert_eq!(addresses(&cluster, 1, &host), ["198.18.0.1"]);
    // Resolvers remember for only a minute that a name does not exist.
    let (_, soa) = &read(cluster.name_server(1), ZONE, "SOA")[0];
    assert!(soa.starts_with("ns1.example.org. ") && soa.ends_with(" 60"), "{soa}");

    // Without the database, nothing changes, and everything continues as soon as it is back.
    cluster.stop_database();
    for instance in [&first, &second] {
        assert!(instance.set(&host, "198.18.0.3", &home).starts_with("911"));
    }
    let health = get(&second.serving.at("status"), "/healthz", "");
    assert!(health.starts_with("HTTP/1.1 503"), "{health}");
    // The load balancer no longer uses the instances, and answers in the same way.
    let balancer = cluster.balancer().to_string();
    wait_until_blocking("the instances count as unhealthy", || {
        get(&balancer, &update(&host, "198.18.0.3"), &home)
            == "HTTP/1.1 503 Service Unavailable\n911"
    });
    cluster.start_database();
    wait_until_blocking("updates work after the outage", || {
        first.set(&host, "198.18.0.3", &home) == "good 198.18.0.3"
    });
    wait_until_blocking("updates work after the outage", || {
        second.set(&host, "198.18.0.3", &home) == "nochg 198.18.0.3"
    });
    let health = get(&second.serving.at("status"), "/healthz", "");
    assert!(health.starts_with("HTTP/1.1 200"), "{health}");

    // Wrong passwords count for both instances.
    for attempt in 0..5 {
        let instance = [&first, &second][attempt % 2];
        let answer = instance.set(&host, "198.18.0.4", &login("home", &format!("wrong{attempt}")));
        assert_eq!(answer, "badauth", "{attempt}");
    }
    for instance in [&first, &second] {
        assert!(instance.set(&host, "198.18.0.4", &login("home", "another")).starts_with("911"));
    }

    // A removed account stops working everywhere, even where its password was accepted before.
    let other = format!("other.{ZONE}");
    let login = second.add_account("other", &other);
    for (instance, address) in [(&first, "198.18.0.5"), (&second, "198.18.0.6")] {
        assert_eq!(instance.set(&other, address, &login), format!("good {address}"));
    }
    let listed = first.account(&["list"]);
    assert!(listed.stdout.contains(&other), "{listed:?}");
    let again = first.account(&["add", "other", "--host", &other]);
    assert!(again.code != 0 && again.stdout.contains("already"), "{again:?}");
    assert_eq!(first.account(&["remove", "other"]).code, 0);
    for instance in [&first, &second] {
        let answer = instance.set(&other, "198.18.0.7", &login);
        assert!(!answer.starts_with("good"), "{answer}");
        assert_eq!(instance.set(&other, "198.18.0.7", &login), "badauth");
    }
    assert_eq!(read(cluster.name_server(0), &other, "A").len(), 1);
}

#[test]
fn older_instances_work_with_newer_tables_until_these_exclude_them() {
    let Some(cluster) = cluster() else { return };
    let host = format!("home.{ZONE}");
    let first = Instance::start(&cluster, 0);
    let home = first.add_account("home", &host);
    cluster.sql(
        "UPDATE dynflare.settings SET version = 2;
         ALTER TABLE dynflare.record ADD COLUMN later text NOT NULL DEFAULT 'x';
         ALTER TABLE dynflare.account ADD COLUMN later text NOT NULL DEFAULT 'x';",
    );
    let second = Instance::start(&cluster, 1);
    assert_eq!(first.set(&host, "198.18.0.1", &home), "good 198.18.0.1");
    assert_eq!(second.set(&host, "198.18.0.2", &home), "good 198.18.0.2");
    cluster.sql("UPDATE dynflare.settings SET version = 3, least_version = 3");
    drop(second);
    let mut second = Instance::start(&cluster, 1);
    assert!(second.set(&host, "198.18.0.3", &home).starts_with("911"));
    second.serving.says("it belongs to a newer version of Dynflare");
}
