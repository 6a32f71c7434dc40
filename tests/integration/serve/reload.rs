//! Configuration reloads of a running server: every client request is answered, and a configuration
//! that cannot be applied changes nothing.

use crate::support::serving::{Serving, get, write_config};
use dynflare_testkit::deadline::LoopDeadline;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::uninterrupted;
use dynflare_testkit::harness::wait_until_blocking;
use dynflare_testkit::port;
use dynflare_testkit::requirements::ipv6_loopback;
use dynflare_testkit::signal::Signal;
use std::net::{SocketAddr, TcpListener, TcpStream, UdpSocket};
use std::slice::from_ref;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// A generous time limit for a response on a busy machine.
const PATIENCE: Duration = Duration::from_secs(60);

/// A query for the SOA record of a zone.
fn question(number: u16, zone: &str) -> Vec<u8> {
    let mut octets = number.to_be_bytes().to_vec();
    octets.extend([0, 0, 0, 1, 0, 0, 0, 0, 0, 0]);
    for label in zone.split('.') {
        octets.push(u8::try_from(label.len()).expect("a label"));
        octets.extend(label.as_bytes());
    }
    octets.extend([0, 0, 6, 0, 1]);
    octets
}

/// Sends a query. Returns the response code and the number of answers.
fn asked(socket: &UdpSocket, (number, zone): (u16, &str)) -> (u8, u8) {
    socket.send(&question(number, zone)).expect("loopback accepts datagrams");
    let mut answer = [0; 512];
    loop {
        let length = uninterrupted(|| socket.recv(&mut answer))
            .unwrap_or_else(|error| panic!("{zone}, {number}: {error}"));
        if length > 12 && answer[..2] == number.to_be_bytes() {
            return (answer[3] & 15, answer[7]);
        }
    }
}

fn client(to: SocketAddr) -> UdpSocket {
    let socket =
        UdpSocket::bind(if to.is_ipv4() { "127.0.0.1:0" } else { "[::1]:0" }).expect("loopback");
    socket
        .connect(to)
        .and_then(|()| socket.set_read_timeout(Some(PATIENCE)))
        .expect("a socket can be set up");
    socket
}

fn config(listen: &[String], dns: &[String], zones: &[&str], more: &str) -> String {
    let quoted = |items: &[String]| {
        items.iter().map(|item| format!("\"{item}\"")).collect::<Vec<_>>().join(", ")
    };
    let zones: Vec<String> = zones
        .iter()
        .map(|zone| format!("[serve.zones.\"{zone}\"]\nprovider = \"local\"\n"))
        .collect();
    let zones = zones.concat();
    format!(
        "version = 1\n\
         [serve]\n\
         name = \"ns.example.org\"\n\
         addresses = [\"192.0.2.53\"]\n\
         listen = [{}]\n\
         dns = [{}]\n\
         {zones}[serve.limits]\n\
         dns_responses_per_second = 1000000\n\
         {more}",
        quoted(listen),
        quoted(dns)
    )
}

/// Changes the configuration and reloads it by signal. Other tests check that a changed file is
/// detected.
fn turn_to(serving: &mut Serving, folder: &Folder, text: &str) {
    write_config(folder, text);
    serving.signal(Signal::HUP);
    serving.says("the configuration was reloaded");
}

const KEY: &str = "[serve.keys.copy]\nkey = \"file:KEY\"\ntransfer = true\n\
                   [serve.secondaries.ns2]\naddress = \"127.0.0.1:9\"\nsigned_by = \"copy\"\n";

#[test]
fn answers_every_query_while_zones_keys_secondaries_and_addresses_change() {
    if !ipv6_loopback() {
        return;
    }
    let folder = Folder::new();
    let key = folder.path().join("key");
    std::fs::write(&key, "hmac-sha256:copy:MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE=")
        .expect("a file");
    let key = KEY.replace("KEY", key.to_str().expect("UTF-8"));
    let (port, other) = (port::free().expect("a port"), port::free().expect("a port"));
    let listen = [format!("127.0.0.1:{}", port::free().expect("a port"))];
    let (v4, both) =
        ([format!("127.0.0.1:{port}")], [format!("127.0.0.1:{port}"), format!("[::1]:{other}")]);
    let plain = config(&listen, &v4, &["example.org"], "");
    let mut serving = Serving::start(&folder, &plain, &["web", "names"]);
    let to: SocketAddr = v4[0].parse().expect("an address");
    let over = AtomicBool::new(false);
    let answers = std::thread::scope(|scope| {
        let asking = scope.spawn(|| {
            let (socket, mut number) = (client(to), 0_u16);
            let deadline = LoopDeadline::start();
            while !over.load(Ordering::Relaxed) {
                deadline.check();
                number = number.wrapping_add(1);
                assert_eq!(asked(&socket, (number, "example.org")), (0, 1), "question {number}");
            }
            number
        });
        for _ in 0..5 {
            for next in [
                config(&listen, &v4, &["example.org", "example.com"], ""),
                config(&listen, &v4, &["example.org"], &key),
                config(&listen, &both, &["example.org"], &key),
                plain.clone(),
            ] {
                turn_to(&mut serving, &folder, &next);
            }
        }
        over.store(true, Ordering::Relaxed);
        asking.join().expect("every question was answered")
    });
    assert!(answers > 0);
    // The new configuration is in use: a second zone and a second address.
    turn_to(&mut serving, &folder, &config(&listen, &both, &["example.org", "example.com"], ""));
    let second = client(both[1].parse().expect("an address"));
    assert_eq!(asked(&second, (1, "example.com")), (0, 1));
    turn_to(&mut serving, &folder, &plain);
    assert_eq!(
        asked(&client(to), (2, "example.com")).0,
        5,
        "refused, because the zone is no longer served"
    );
    assert!(UdpSocket::bind(&*both[1]).is_ok(), "the unused address is closed");
}

#[test]
fn a_changed_name_needs_a_new_certificate_and_the_status_pages_are_updated() {
    let folder = Folder::new();
    let [web, status, dns, last] =
        [(); 4].map(|()| format!("127.0.0.1:{}", port::free().expect("a port")));
    let with = |more: &str| {
        format!("version = 1\n[serve]\nlisten = [\"{web}\"]\nstatus = [\"{status}\"]\n{more}")
    };
    // No server listens at this address, so a certificate is never issued.
    let named = |name: &str, more: &str| {
        let tls = "[serve.tls]\nacme = true\ndirectory = \"https://127.0.0.1:9/directory\"\n";
        with(&format!("name = \"{name}\"\n{more}{tls}"))
    };
    let whoami = |at: &str| format!("dns = [\"{at}\"]\nwhoami = \"whoami.example.org\"\n");
    let mut serving = Serving::start(&folder, &with(""), &["web", "status"]);
    let healthy = || get(&status, "/healthz", "").contains("\"healthy\":true");
    assert!(healthy());
    turn_to(&mut serving, &folder, &named("one.example.org", ""));
    assert!(!healthy(), "handshakes are refused");
    turn_to(&mut serving, &folder, &with(&whoami(&dns)));
    assert!(healthy(), "no certificate is needed any more");
    assert!(
        get(&status, "/metrics", "").contains("dynflare_dns_requests_total{transport=\"udp\"} 0\n")
    );
    turn_to(&mut serving, &folder, &named("one.example.org", ""));
    write_config(&folder, &named("two.example.org", &whoami(&last)));
    wait_until_blocking("the server listens", || TcpStream::connect(&last).is_ok());
    // If the message never appears, the end of the program ends the wait.
    serving.signal(Signal::TERM);
    serving.says("no certificate for two.example.org yet");
}

#[test]
fn an_unavailable_listen_address_leaves_the_old_configuration_in_use() {
    let folder = Folder::new();
    let taken = TcpListener::bind("127.0.0.1:0").expect("loopback has free ports");
    let taken = taken
        .local_addr()
        .map(|at| (taken, at.to_string()))
        .expect("a bound listener has an address");
    let [web, more, dns] = [(); 3].map(|()| format!("127.0.0.1:{}", port::free().expect("a port")));
    let plain = config(from_ref(&web), from_ref(&dns), &["example.org"], "");
    let mut serving = Serving::start(&folder, &plain, &["web", "names"]);
    let (mut number, socket) = (0, client(dns.parse().expect("an address")));
    for (listen, names) in [
        (vec![more.clone(), taken.1.clone()], vec![dns.clone()]),
        (vec![more.clone()], vec![dns.clone(), taken.1.clone()]),
    ] {
        // The server notices the change. A signal would load the file a second time, while the test
        // checks the addresses.
        write_config(&folder, &config(&listen, &names, &["example.com"], ""));
        let message = serving.says("the previous one stays active") + &serving.says("cause: ");
        let phrase = format!("cannot listen on {}", taken.1);
        assert_eq!(message.matches(&phrase).count(), 1, "{message}");
        number += 2;
        assert_eq!(asked(&socket, (number, "example.org")), (0, 1), "the old zone");
        assert_eq!(asked(&socket, (number + 1, "example.com")).0, 5, "the new zone is not served");
        assert!(get(&web, "/", "").contains("127.0.0.1"), "the old listener is open");
        assert!(std::net::TcpStream::connect(&more).is_err(), "the new listener is closed");
    }
    drop(taken);
    write_config(&folder, &config(&[web.clone(), more.clone()], &[dns], &["example.com"], ""));
    serving.says("the changed configuration is active");
    assert_eq!(asked(&socket, (90, "example.com")), (0, 1));
    assert!(get(&more, "/", "").contains("127.0.0.1"));
}

#[test]
fn a_reload_repeats_a_failed_order_of_the_certificate() {
    let folder = Folder::new();
    let authority = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    authority.set_nonblocking(true).expect("a socket can be set up");
    let config = format!(
        "version = 1\n[serve]\nlisten = [\"127.0.0.1:0\"]\nname = \"one.example.org\"\n\
         [serve.tls]\nacme = true\ndirectory = \"https://{}/directory\"\n",
        authority.local_addr().expect("an address")
    );
    let serving = Serving::start(&folder, &config, &["web"]);

    // Each connection ends at once. Without a reload, the next attempt is two minutes later.
    let count_attempts = || {
        let accepted = (0..150).filter(|_| {
            std::thread::sleep(Duration::from_millis(20));
            authority.accept().is_ok()
        });
        accepted.count()
    };
    assert!((0..20).any(|_| count_attempts() > 0));
    while count_attempts() > 0 {}

    serving.signal(Signal::HUP);
    assert!((0..10).any(|_| count_attempts() > 0));
}
