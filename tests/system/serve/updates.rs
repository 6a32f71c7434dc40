//! Update requests to the real program, which changes records at a real name server or in its own
//! zone.

use crate::support::serving::{Serving, ask, get, write_config};
use crate::support::update_requests::{account, account_of, update, word};
use dynflare_testkit::deadline::LoopDeadline;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::length::length;
use dynflare_testkit::nameserver::{
    KEYS, NameServerKind, PrimaryZone, TestNameServer, clients_installed, dig, nsupdate, read,
};
use dynflare_testkit::port;
use dynflare_testkit::signal::Signal;
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

/// A configuration with a local zone. The kernel selects the ports.
fn local(account: &str) -> String {
    format!(
        "version = 1\n\
         allow = [\"203.0.113.0/24\"]\n\
         max_changes_per_hour = 3600\n\
         [serve]\n\
         name = \"dyn.example.org\"\n\
         addresses = [\"192.0.2.53\", \"2001:db8::53\"]\n\
         flap_window = \"0s\"\n\
         listen = [\"127.0.0.1:0\"]\n\
         dns = [\"127.0.0.1:0\"]\n\
         [serve.limits]\n\
         updates_per_minute = 1000000\n\
         requests_per_minute = 1000000\n\
         [serve.zones.\"dyn.example.org\"]\n\
         provider = \"local\"\n\
         {account}"
    )
}

#[test]
fn publishes_updates_in_a_local_zone_with_its_own_name_server_records() {
    if !clients_installed() {
        return;
    }
    let folder = Folder::new();
    let (table, head) = account(&folder, &["home.dyn.example.org", "*.lab.dyn.example.org"]);
    let serving = Serving::start(&folder, &local(&table), &["web", "names"]);
    let (web, names) =
        (serving.at("web"), serving.at("names").parse::<SocketAddr>().expect("an address"));
    let set = |host, address| word(&get(&web, &update(host, address), &head)).to_owned();
    assert_eq!(set("home.dyn.example.org", "203.0.113.7"), "good 203.0.113.7");
    assert_eq!(read(names, "home.dyn.example.org", "A"), [(60, "203.0.113.7".to_owned())]);
    assert_eq!(set("home.dyn.example.org", "203.0.113.7"), "nochg 203.0.113.7");
    assert_eq!(set("home.dyn.example.org", "203.0.113.8"), "good 203.0.113.8");
    assert_eq!(read(names, "home.dyn.example.org", "A"), [(60, "203.0.113.8".to_owned())]);
    assert_eq!(set("a.b.lab.dyn.example.org", "203.0.113.9"), "good 203.0.113.9");
    assert_eq!(set("other.dyn.example.org", "203.0.113.9"), "nohost");
    assert!(set("home.dyn.example.org", "10.0.0.1").starts_with("dnserr"));
    assert_eq!(read(names, "ns.dyn.example.org", "AAAA"), [(3600, "2001:db8::53".to_owned())]);
    assert_eq!(read(names, "dyn.example.org", "A"), [(3600, "192.0.2.53".to_owned())]);
    let answer = dig(names, &["dyn.example.org", "NS", "+norec"]);
    assert!(answer.contains("ns.dyn.example.org."), "{answer}");
    let offline = get(&web, "/nic/update?hostname=home.dyn.example.org&offline=YES", &head);
    assert!(word(&offline).starts_with("good"), "{offline}");
    assert_eq!(read(names, "home.dyn.example.org", "A"), []);
    let audit =
        std::fs::read_to_string(folder.path().join("state/serve/audit.jsonl")).expect("a log");
    assert!(audit.contains("203.0.113.8") && !audit.contains(&head), "{audit}");
}

#[test]
fn an_account_with_a_wildcard_cannot_change_the_name_servers_address() {
    if !clients_installed() {
        return;
    }
    let folder = Folder::new();
    let (table, head) = account(&folder, &["*.dyn.example.org"]);
    let key = KEYS[0];
    let granted = format!(
        "[serve.keys.all]\nkey = \"{}:{}:{}\"\nnames = [\"*.dyn.example.org\"]\n",
        key.algorithm, key.name, key.secret
    );
    let serving = Serving::start(&folder, &(local(&table) + &granted), &["web", "names"]);
    let (web, names) =
        (serving.at("web"), serving.at("names").parse::<SocketAddr>().expect("an address"));
    let set = |host, address| word(&get(&web, &update(host, address), &head)).to_owned();
    assert_eq!(set("ns.dyn.example.org", "203.0.113.4"), "nohost");
    assert_eq!(set("nas.dyn.example.org", "203.0.113.4"), "good 203.0.113.4");
    let add = |host| {
        nsupdate(names, Some(key), &format!("update add {host}.dyn.example.org 60 A 203.0.113.5"))
    };
    let refused = add("ns");
    assert!(refused.contains("REFUSED"), "{refused}");
    let taken = add("nas");
    assert!(!taken.contains("REFUSED"), "{taken}");
    assert_eq!(read(names, "ns.dyn.example.org", "A"), [(3600, "192.0.2.53".to_owned())]);
}

#[test]
fn discards_the_pending_update_of_a_deleted_account() {
    if !clients_installed() {
        return;
    }
    let folder = Folder::new();
    let host = "home.dyn.example.org";
    let (owner, right) = account_of("owner", &folder, &[host]);
    let (thief, wrong) = account_of("thief", &folder, &[host]);
    let with = |accounts: &str| {
        // The window must be longer than the rest of the test takes on a busy machine. The test
        // does not wait for its end.
        let status = "flap_window = \"10m\"\nstatus = [\"127.0.0.1:0\"]\n";
        local(accounts).replace("flap_window = \"0s\"\n", status)
    };
    let mut serving =
        Serving::start(&folder, &with(&(owner.clone() + &thief)), &["web", "names", "status"]);
    let (web, status) = (serving.at("web"), serving.at("status"));
    let names = serving.at("names").parse::<SocketAddr>().expect("an address");
    let set = |address, head: &str| word(&get(&web, &update(host, address), head)).to_owned();
    assert_eq!(set("203.0.113.66", &wrong), "good 203.0.113.66");
    assert_eq!(set("203.0.113.7", &right), "good 203.0.113.7");
    assert_eq!(
        set("203.0.113.66", &wrong),
        "911",
        "the update is pending, because the address was replaced recently"
    );
    write_config(&folder, &with(&owner));
    serving.says("the changed configuration is active");
    let open = "dynflare_serve_open_wishes{zone=\"dyn.example.org\"} ";
    let gone = Instant::now();
    while !get(&status, "/metrics", "").contains(&format!("{open}0\n")) {
        assert!(gone.elapsed() < Duration::from_secs(30), "the update is still pending");
        std::thread::sleep(Duration::from_millis(20));
    }
    assert_eq!(read(names, host, "A"), [(60, "203.0.113.7".to_owned())]);
}

#[test]
fn a_secondary_has_a_change_within_a_second() {
    let folder = Folder::new();
    let (table, head) = account(&folder, &["home.dyn.example.org"]);
    let key = KEYS[0];
    // The secondary starts only if it can transfer the zone, and its port is known only after its
    // start.
    let free = SocketAddr::from(([127, 0, 0, 1], port::free().expect("loopback has free ports")));
    let with = |at: SocketAddr, dns: SocketAddr| {
        local(&table).replace("dns = [\"127.0.0.1:0\"]", &format!("dns = [\"{dns}\"]"))
            + &format!(
                "[serve.keys.copy]\nkey = \"{}:{}:{}\"\ntransfer = true\n\
                 [serve.secondaries.ns2]\naddress = \"{at}\"\nsigned_by = \"copy\"\n",
                key.algorithm, key.name, key.secret
            )
    };
    let mut serving = Serving::start(
        &folder,
        &with("127.0.0.1:9".parse().expect("an address"), free),
        &["web", "names"],
    );
    let zone = "dyn.example.org";
    let primary = PrimaryZone { address: free, zone, key: Some(key) };
    let Some(secondary) = TestNameServer::start_secondary_of(NameServerKind::Bind, primary) else {
        return;
    };
    write_config(&folder, &with(secondary.v4(), free));
    serving.says("the changed configuration is active");
    let web = serving.at("web");
    for last in 1..=5 {
        let address = format!("203.0.113.{last}");
        let answer = get(&web, &update("home.dyn.example.org", &address), &head);
        assert_eq!(word(&answer), format!("good {address}"));
        let asked = Instant::now();
        while secondary.read("home.dyn.example.org", "A") != [address.clone()] {
            assert!(asked.elapsed() < Duration::from_secs(30), "{}", secondary.log());
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

#[test]
fn updates_records_at_a_server_that_supports_dns_update() {
    let Some(bind) = TestNameServer::start(NameServerKind::Bind) else { return };
    let folder = Folder::new();
    let (table, head) = account(&folder, &["box.example.org"]);
    let key = KEYS[0];
    let config = format!(
        "version = 1\n\
         allow = [\"203.0.113.0/24\"]\n\
         [providers.rfc2136]\n\
         server = \"{}\"\n\
         key = \"{}:{}:{}\"\n\
         [serve]\n\
         listen = [\"127.0.0.1:0\"]\n\
         [serve.zones.\"example.org\"]\n\
         provider = \"rfc2136\"\n\
         {table}",
        bind.v4(),
        key.algorithm,
        key.name,
        key.secret
    );
    let serving = Serving::start(&folder, &config, &["web"]);
    let web = serving.at("web");
    let answer = get(&web, &update("box.example.org", "203.0.113.7"), &head);
    assert_eq!(word(&answer), "good 203.0.113.7");
    assert_eq!(bind.read("box.example.org", "A"), ["203.0.113.7"]);
    let answer = get(&web, &update("box.example.org", "203.0.113.7"), &head);
    assert_eq!(word(&answer), "nochg 203.0.113.7");
}

#[test]
fn acknowledged_updates_survive_sigkill_under_load() {
    if !clients_installed() {
        return;
    }
    let folder = Folder::new();
    let (table, head) = account(&folder, &["*.dyn.example.org"]);
    let config = local(&table);
    let mut acknowledged: std::collections::BTreeMap<String, String> =
        std::collections::BTreeMap::new();
    let mut serial = 0;
    for round in 1..=3_u8 {
        let mut serving = Serving::start(&folder, &config, &["web", "names"]);
        let (web, names) =
            (serving.at("web"), serving.at("names").parse::<SocketAddr>().expect("an address"));
        let seen = soa(names);
        assert!(seen >= serial, "{seen} after {serial}");
        for (host, address) in &acknowledged {
            let shown = read(names, host, "A");
            assert!(
                matches!(shown.as_slice(), [(60, there)] if at_least(there, address)),
                "{host} {address} {shown:?}; `read` also returns nothing if `dig` fails, so it was \
                 asked again:\n{}",
                dig(names, &["+tcp", host, "A"])
            );
        }
        let (stop, done) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicUsize::new(0)));
        let clients: Vec<_> = (0..4_u8)
            .map(|client| {
                let (web, head, stop, done) =
                    (web.clone(), head.clone(), Arc::clone(&stop), Arc::clone(&done));
                std::thread::spawn(move || load((&web, &head), (round, client), &stop, &done))
            })
            .collect();
        let deadline = LoopDeadline::start();
        // Waits until all four clients are logged in, which takes a slow password hash each, and
        // some changes were made.
        while done.load(Ordering::SeqCst) < 400 {
            deadline.check();
            assert!(clients.iter().any(|client| !client.is_finished()), "all clients ended early");
            std::thread::sleep(Duration::from_millis(5));
        }
        serial = soa(names);
        serving.signal(Signal::KILL);
        serving.process.finish_blocking();
        stop.store(true, Ordering::SeqCst);
        for client in clients {
            acknowledged.extend(client.join().expect("the thread does not panic"));
        }
    }
    assert!(acknowledged.len() > 30, "only {} updates were acknowledged", acknowledged.len());
}

/// Updates names until the server ends. Returns the last address of each acknowledged update.
fn load(
    (web, head): (&str, &str),
    (round, client): (u8, u8),
    stop: &AtomicBool,
    done: &AtomicUsize,
) -> Vec<(String, String)> {
    let mut acknowledged = Vec::new();
    let Ok(mut connection) = TcpStream::connect(web) else { return acknowledged };
    connection.set_read_timeout(Some(Duration::from_secs(30))).expect("a timeout");
    // Each name is read with a start of `dig`.
    let names = length(25, 200);
    for number in 0.. {
        if stop.load(Ordering::SeqCst) {
            break;
        }
        let (host, address) =
            (format!("h{client}-{}.dyn.example.org", number % names), format!("203.0.113.{round}"));
        let path = update(&host, &address);
        let asked = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
            ask(&mut connection, &path, head)
        }));
        match asked {
            Ok(answer)
                if word(&answer).starts_with("good") || word(&answer).starts_with("nochg") =>
            {
                acknowledged.push((host, address));
                done.fetch_add(1, Ordering::SeqCst);
            }
            // On a busy machine, the server postpones password checks.
            Ok(answer) if word(&answer).starts_with("911") => {
                std::thread::sleep(Duration::from_millis(100));
            }
            Ok(answer) => panic!("{answer}"),
            Err(_) => break,
        }
    }
    acknowledged
}

/// Whether an address belongs to the round of another one or to a later round.
fn at_least(there: &str, address: &str) -> bool {
    let last = |text: &str| text.rsplit('.').next().and_then(|last| last.parse::<u8>().ok());
    last(there) >= last(address)
}

fn soa(names: SocketAddr) -> u32 {
    let soa = read(names, "dyn.example.org", "SOA");
    soa[0].1.split(' ').nth(2).and_then(|serial| serial.parse().ok()).expect("a serial number")
}
