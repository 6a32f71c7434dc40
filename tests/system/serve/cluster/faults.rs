//! Single faults of the servers: a locked table, a paused instance and a stopped PowerDNS.

use super::*;
use crate::support::update_requests::account;
use dynflare_testkit::harness::wait_until_blocking;
use dynflare_testkit::signal::Signal;
use std::io::{Read as _, Write as _};
use std::net::TcpStream;

const HOST: &str = "home.dyn.example.org";

impl Instance {
    /// Starts a server without a database. Also returns the headers of a client.
    fn start_single(cluster: &ServerCluster) -> (Self, String) {
        let folder = Folder::new();
        let (table, login) = account(&folder, &[HOST]);
        let config = config(cluster, 0).replace("\ndatabase = ", "\n# ") + &table;
        let serving = Serving::start(&folder, &config, &["web", "status"]);
        (Self { serving, folder }, login)
    }

    /// Repeats an update until it is acknowledged.
    fn publish(&self, address: &str, login: &str) {
        wait_until_blocking(address, || is_acknowledged(&self.set(HOST, address, login)));
    }

    fn is_healthy(&self) -> bool {
        get(&self.serving.at("status"), "/healthz", "").starts_with("HTTP/1.1 200")
    }
}

#[test]
fn a_write_that_waited_for_a_lock_does_not_replace_a_newer_address() {
    let Some(cluster) = cluster() else { return };
    let (first, second) = (Instance::start(&cluster, 0), Instance::start(&cluster, 1));
    let login = &first.add_account("home", HOST);
    first.publish("198.18.0.1", login);
    let lock = cluster.lock_table("pdns", "records");
    assert_eq!(first.set(HOST, "198.18.0.2", login), "911");
    assert_eq!(second.set(HOST, "198.18.0.1", login), "911");
    drop(lock);
    // The router sends nothing more.
    let writing =
        "SELECT count(*) FROM pg_stat_activity WHERE usename = 'pdns' AND xact_start IS NOT NULL";
    wait_until_blocking("PowerDNS has written", || cluster.sql(writing).trim() == "0");
    let finished = format!("dynflare_serve_open_wishes{{zone=\"{ZONE}\"}} 0\n");
    wait_until_blocking("the late write is undone", || {
        get(&second.serving.at("status"), "/metrics", "").contains(&finished)
            && addresses(&cluster, 1, HOST) == ["198.18.0.1"]
    });
    first.publish("198.18.0.1", login);
    assert_eq!(addresses(&cluster, 1, HOST), ["198.18.0.1"]);
}

/// Sends an update to a paused instance, and returns its response after the pause.
fn send_during_a_pause(
    instance: &Instance,
    address: &str,
    login: &str,
    meanwhile: impl FnOnce(),
) -> String {
    instance.serving.signal(Signal::STOP);
    // Like a proxy, this keeps the connection open after the router has given up.
    let mut connection =
        TcpStream::connect(instance.serving.at("web")).expect("the kernel accepts it");
    let path = update(HOST, address);
    write!(
        connection,
        "GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{login}\r\n"
    )
    .expect("the connection is open");
    std::thread::sleep(Duration::from_secs(4));
    meanwhile();
    instance.serving.signal(Signal::CONT);
    let mut response = String::new();
    connection.read_to_string(&mut response).expect("a response");
    response
}

#[test]
fn a_paused_instance_refuses_the_requests_from_before() {
    let Some(cluster) = cluster() else { return };
    let (first, second) = (Instance::start(&cluster, 0), Instance::start(&cluster, 1));
    let login = first.add_account("home", HOST);
    first.publish("198.18.0.1", &login);
    let response =
        send_during_a_pause(&first, "198.18.0.2", &login, || second.publish("198.18.0.3", &login));
    assert!(response.contains("\r\n\r\n911 "), "{response}");
    assert_eq!(addresses(&cluster, 0, HOST), ["198.18.0.3"]);
    first.publish("198.18.0.4", &login);

    drop((first, second));
    let (single, login) = Instance::start_single(&cluster);
    single.publish("198.18.0.5", &login);
    let response = send_during_a_pause(&single, "198.18.0.6", &login, || {});
    assert!(response.contains("\r\n\r\n911 "), "{response}");
    assert_eq!(addresses(&cluster, 0, HOST), ["198.18.0.5"]);
}

#[test]
fn an_instance_without_its_name_server_is_unhealthy_and_leaves_the_updates_to_the_other() {
    let Some(cluster) = cluster() else { return };
    let (first, second) = (Instance::start(&cluster, 0), Instance::start(&cluster, 1));
    let login = first.add_account("home", HOST);
    for instance in [&first, &second] {
        instance.publish("198.18.0.1", &login);
    }
    cluster.kill_name_server(0);
    for (instance, last) in [&first, &second, &first, &second, &second].into_iter().zip(2..) {
        let address = format!("198.18.0.{last}");
        assert_eq!(instance.set(HOST, &address, &login), format!("good {address}"));
        assert_eq!(addresses(&cluster, 1, HOST), [address]);
    }
    assert_eq!((first.is_healthy(), second.is_healthy()), (false, true));

    // Both recover without a request, and write what they have stored.
    cluster.kill_name_server(1);
    assert_eq!(second.set(HOST, "198.18.0.7", &login), "911");
    assert!(!second.is_healthy());
    cluster.start_name_server(0);
    wait_until_blocking("the update is written", || addresses(&cluster, 0, HOST) == ["198.18.0.7"]);
    assert_eq!((first.is_healthy(), second.is_healthy()), (true, false));
    cluster.start_name_server(1);
    wait_until_blocking("the instance is healthy", || second.is_healthy());
}
