//! The shared database, with a real PostgreSQL server.
#![cfg(unix)]

use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_ddns_server::database::{
    Database, DatabaseError, FinishedRecord, OpenRecord, RequestedUpdate, StoreOutcome,
    ZoneClaimState,
};
use dynflare_ddns_server::update::handler::UpdateAccountIdentity;
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_server_settings::UpdateAccountOptions;
use dynflare_testkit::postgres::PostgresServer;
use dynflare_testkit::tls::CertificateAuthority;
use std::assert_matches;
use std::sync::Arc;
use std::time::{Duration, Instant};

const HOUR: Duration = Duration::from_secs(3600);

const LEASE: Duration = Duration::from_secs(20);

/// How long to wait for an expected state on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(120);

fn connect(url: &str) -> Database {
    connect_over(url, Network::new(NetworkSettings::default()))
}

fn connect_over(url: &str, network: Network) -> Database {
    Database::new(&Secret::new(url), network, Vec::new(), Arc::new(|_| {})).expect("a valid URL")
}

/// Repeats a query until it returns this value.
async fn wait_for(server: &PostgresServer, query: &str, expected: &str) {
    let start = Instant::now();
    while server.sql("dynflare", query).trim() != expected {
        assert!(start.elapsed() < TIMEOUT, "{query}");
        // Otherwise, the connections of the test would not continue.
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

fn zone() -> DomainName {
    DomainName::parse("dyn.example.org").expect("a name")
}

fn update(host: &str, address: &str) -> RequestedUpdate {
    let name = DomainName::parse_in(host, &zone()).expect("a name");
    RequestedUpdate {
        key: RrSetKey { name, rtype: RecordType::A },
        address: Some(address.parse().expect("an address")),
        identity: UpdateAccountIdentity { account: "home".into(), credentials: 1 },
    }
}

async fn store(
    database: &Database,
    updates: &[RequestedUpdate],
) -> Result<StoreOutcome, DatabaseError> {
    let known = database.accounts().version.unwrap_or(-1);
    match database.store(&zone(), updates, known, HOUR).await? {
        StoreOutcome::AccountsChanged(version) => {
            database.refresh_accounts(version).await?;
            database.store(&zone(), updates, version, HOUR).await
        }
        stored @ StoreOutcome::Stored(_) => Ok(stored),
    }
}

/// The number of values that were stored, and not already up to date.
async fn stored_count(database: &Database, updates: &[RequestedUpdate]) -> usize {
    match store(database, updates).await.expect("the database works") {
        StoreOutcome::Stored(stored) => stored.len(),
        StoreOutcome::AccountsChanged(version) => panic!("the accounts have changed to {version}"),
    }
}

async fn claim(database: &Database, holder: &str) -> Vec<OpenRecord> {
    match database.claim(&zone(), holder, LEASE).await.expect("the database works").state {
        ZoneClaimState::Held(records) => records,
        other => panic!("{other:?}"),
    }
}

/// Marks all values as written.
async fn finish(database: &Database, holder: &str) {
    let records = claim(database, holder).await;
    let finished: Vec<FinishedRecord> = records.into_iter().map(finished_record).collect();
    assert!(database.finish((&zone(), holder), &finished, None).await.expect("the database works"));
}

fn finished_record(record: OpenRecord) -> FinishedRecord {
    FinishedRecord {
        key: record.update.key,
        sequence: record.sequence,
        is_recheck: record.is_recheck,
        is_current: true,
        answer: String::new(),
        wait: None,
        recheck: None,
        state: None,
    }
}

#[dynflare_testkit::test]
#[ignore = "needs PostgreSQL"]
async fn after_a_restored_backup_no_record_counts_as_up_to_date() {
    let Some(server) = PostgresServer::start() else { return };
    let database = connect(&server.add_database("dynflare"));
    let (old, new) = ([update("home", "198.18.0.1")], [update("home", "198.18.0.2")]);
    assert_eq!(stored_count(&database, &old).await, 1);
    finish(&database, "first").await;
    assert_eq!(stored_count(&database, &old).await, 0, "it is up to date");
    server.sql("dynflare", "UPDATE dynflare.record SET recheck = now()");
    let backup = server.run("pg_dump --clean dynflare", "");
    assert_eq!(stored_count(&database, &new).await, 1);
    finish(&database, "first").await;
    let accounts = database.accounts().version;

    // The connection stays open, and the restored tables contain the old value again.
    server.sql("dynflare", &format!("BEGIN;\n{backup}\nCOMMIT;"));
    let error = store(&database, &old).await.expect_err("the tables are others");
    assert!(error.to_string().contains("restored from a backup"), "{error}");
    let state = database.claim(&zone(), "first", LEASE).await.expect("the database works").state;
    assert!(matches!(state, ZoneClaimState::Idle), "a check would write the old value: {state:?}");
    assert_eq!(stored_count(&database, &old).await, 1, "the provider may have a newer value");
    assert!(database.accounts().version > accounts);
}

#[dynflare_testkit::test]
#[ignore = "needs PostgreSQL"]
async fn an_update_that_waits_for_a_lock_is_not_stored_after_its_error() {
    let Some(server) = PostgresServer::start().map(Arc::new) else { return };
    let database = connect(&server.add_database("dynflare"));
    let updates = |address| [update("first", address), update("second", address)];
    assert_eq!(stored_count(&database, &updates("198.18.0.1")).await, 2);
    // Another program locks the first record until a table exists.
    let lock = "DO $$ BEGIN
        PERFORM FROM dynflare.record WHERE name LIKE 'first%' FOR UPDATE;
        WHILE NOT EXISTS (SELECT FROM pg_class WHERE relname = 'unlocked') LOOP
            PERFORM pg_sleep(0.02);
        END LOOP;
    END $$";
    let other = Arc::clone(&server);
    let locked = tokio::task::spawn_blocking(move || other.sql("dynflare", lock));
    let is_locked = "SELECT count(*) FROM pg_locks WHERE relation = 'dynflare.record'::regclass \
                     AND mode = 'RowShareLock'";
    wait_for(&server, is_locked, "1").await;
    store(&database, &updates("198.18.0.2")).await.expect_err("the record is locked");
    server.sql("dynflare", "CREATE TABLE unlocked ()");
    locked.await.expect("the lock ends");
    let running = "SELECT count(*) FROM pg_stat_activity WHERE usename = 'dynflare'";
    wait_for(&server, running, "0").await;
    let values = server.sql("dynflare", "SELECT DISTINCT address FROM dynflare.record");
    assert_eq!(values.trim(), "198.18.0.1");
}

#[dynflare_testkit::test]
#[ignore = "needs PostgreSQL"]
async fn the_next_instance_checks_the_records_of_one_that_was_killed_again() {
    let Some(server) = PostgresServer::start() else { return };
    let url = server.add_database("dynflare");
    let (killed, next) = (connect(&url), connect(&url));
    assert_eq!(stored_count(&killed, &[update("home", "198.18.0.1")]).await, 1);
    assert_eq!(claim(&killed, "killed").await.len(), 1);
    let busy = next.claim(&zone(), "next", LEASE).await.expect("the database works").state;
    assert_matches!(busy, ZoneClaimState::Busy);
    server.sql("dynflare", "UPDATE dynflare.zone SET held_until = now()");
    assert_matches!(&claim(&next, "next").await[..], [record] if record.is_recheck);
    assert!(!killed.renew(&zone(), "killed", LEASE).await.expect("the database works"));
}

#[dynflare_testkit::test]
#[ignore = "needs PostgreSQL"]
async fn a_database_that_hangs_does_not_store_an_old_update_later() {
    let Some(server) = PostgresServer::start() else { return };
    let url = server.add_database("dynflare");
    let (first, second) = (connect(&url), connect(&url));
    assert_eq!(stored_count(&first, &[update("home", "198.18.0.1")]).await, 1);
    let process =
        server.sql("dynflare", "SELECT pid FROM pg_stat_activity WHERE usename = 'dynflare'");
    server.run(&format!("kill -STOP {process}"), "");
    store(&first, &[update("home", "198.18.0.2")]).await.expect_err("the process does not respond");
    assert_eq!(stored_count(&second, &[update("home", "198.18.0.3")]).await, 1);
    server.run(&format!("kill -CONT {process}"), "");
    // It executes the statement, and then notices that the connection is closed.
    let is_running = format!("SELECT count(*) FROM pg_stat_activity WHERE pid = {process}");
    wait_for(&server, &is_running, "0").await;
    assert_eq!(server.sql("dynflare", "SELECT address FROM dynflare.record").trim(), "198.18.0.3");
}

#[dynflare_testkit::test]
#[ignore = "needs PostgreSQL"]
async fn statements_of_several_instances_never_block_each_other() {
    let Some(server) = PostgresServer::start() else { return };
    let url = server.add_database("dynflare");
    let first = connect(&url);
    let hosts: Vec<String> = (0..60).map(|number| format!("n{number}")).collect();
    let updates = |seed: usize| {
        let address = format!("198.18.0.{}", seed % 250);
        let mut updates: Vec<RequestedUpdate> =
            hosts.iter().map(|host| update(host, &address)).collect();
        updates.rotate_left(seed * 7 % hosts.len());
        if seed % 2 == 1 {
            updates.reverse();
        }
        updates
    };
    stored_count(&first, &updates(0)).await;
    let task = |index: usize| {
        let url = url.clone();
        async move {
            let database = connect(&url);
            let holder = format!("instance {index}");
            for round in 0..40 {
                let updates = updates(index * 100 + round);
                let keys: Vec<RrSetKey> = updates.iter().map(|update| update.key.clone()).collect();
                store(&database, &updates).await?;
                if let ZoneClaimState::Held(records) =
                    database.claim(&zone(), &holder, LEASE).await?.state
                {
                    let states: Vec<(RrSetKey, String)> =
                        keys.iter().map(|key| (key.clone(), round.to_string())).collect();
                    assert!(database.save_states(&zone(), &holder, &states).await?);
                    let finished: Vec<FinishedRecord> =
                        records.into_iter().map(finished_record).collect();
                    assert!(database.finish((&zone(), &holder), &finished, None).await?);
                }
                database.recheck(&zone(), &keys).await?;
                database.retry_now(&zone()).await?;
            }
            Ok::<(), DatabaseError>(())
        }
    };
    let (one, two, three, four) = tokio::join!(task(1), task(2), task(3), task(4));
    for result in [one, two, three, four] {
        assert_eq!(result, Ok(()));
    }
}

#[dynflare_testkit::test]
#[ignore = "needs PostgreSQL"]
async fn a_running_instance_stops_writing_when_it_can_no_longer_use_the_tables() {
    let Some(server) = PostgresServer::start() else { return };
    let url = server.add_database("dynflare");
    for (change, reason) in [
        ("UPDATE dynflare.settings SET least_version = 1000", "a newer version of Dynflare"),
        ("DELETE FROM dynflare.settings", "dynflare.settings is empty"),
    ] {
        server.sql("dynflare", "DROP SCHEMA IF EXISTS dynflare CASCADE");
        let database = connect(&url);
        assert_eq!(stored_count(&database, &[update("home", "198.18.0.1")]).await, 1);
        server.sql("dynflare", change);
        // The second error comes from a new connection.
        for _ in 0..2 {
            let error = store(&database, &[update("home", "198.18.0.2")])
                .await
                .expect_err("the tables are unusable");
            assert!(error.to_string().contains(reason), "{error}");
            assert!(database.current_error().is_some());
        }
        assert_eq!(
            server.sql("dynflare", "SELECT address FROM dynflare.record").trim(),
            "198.18.0.1"
        );
    }
}

#[dynflare_testkit::test]
#[ignore = "needs PostgreSQL"]
async fn connects_with_a_verified_certificate_or_over_a_unix_socket() {
    let Some(server) = PostgresServer::start() else { return };
    let authority = CertificateAuthority::new();
    server.use_certificate(&authority.loopback());
    let url = server.add_database("dynflare");
    let encrypted = format!("{url}?sslmode=verify-full&channel_binding=require");
    let trusting =
        Network::new(NetworkSettings::default()).with_ca_file(authority.file().to_owned());
    let updates = [update("home", "198.18.0.1")];
    let database = connect_over(&encrypted, trusting);
    assert_eq!(stored_count(&database, &updates).await, 1);
    let uses_tls =
        "SELECT ssl FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) WHERE usename = 'dynflare'";
    assert_eq!(server.sql("dynflare", uses_tls).trim(), "t");
    let error = store(&connect(&encrypted), &updates).await.expect_err("the authority is unknown");
    assert!(error.to_string().contains("set `ca_file`"), "{error}");

    let directory = server.data().display().to_string().replace('/', "%2F");
    let local = url.replace("127.0.0.1", &directory);
    assert_eq!(stored_count(&connect(&local), &updates).await, 1);
}

#[dynflare_testkit::test]
#[ignore = "needs PostgreSQL"]
async fn the_url_can_name_the_authority_and_a_client_certificate() {
    let Some(server) = PostgresServer::start() else { return };
    let authority = CertificateAuthority::new();
    let file = |name: &str, text: &str| {
        let path = server.data().join(name);
        std::fs::write(&path, text).expect("the directory can be written");
        path.display().to_string()
    };
    let (root, client) = (file("root.pem", authority.pem()), authority.loopback());
    server.sql("postgres", &format!("ALTER SYSTEM SET ssl_ca_file = '{root}'"));
    server.use_certificate(&authority.loopback());
    let (certificate, key) =
        (file("client.pem", &client.pem().certificate), file("client.key", &client.pem().key));
    let url = server.add_database("dynflare");
    let options = format!(
        "sslrootcert={root}&sslcert={certificate}&sslkey={key}&target_session_attrs=primary"
    );
    let database = connect(&format!("{url}?{options}"));
    assert_eq!(stored_count(&database, &[update("home", "198.18.0.1")]).await, 1);
    let query = "SELECT client_serial IS NOT NULL FROM pg_stat_ssl JOIN pg_stat_activity USING \
                 (pid) WHERE usename = 'dynflare'";
    assert_eq!(server.sql("dynflare", query).trim(), "t");
}

/// PostgreSQL 17 and newer close the connection otherwise. Older versions have no direct TLS.
#[dynflare_testkit::test]
async fn direct_tls_offers_the_protocol_of_postgresql() {
    let listener =
        tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("loopback has free ports");
    let address = listener.local_addr().expect("an address");
    let database =
        connect(&format!("postgres://dynflare@{address}/dynflare?sslnegotiation=direct"));
    let offered = async {
        let (stream, _) = listener.accept().await.expect("a connection");
        let handshake =
            tokio_rustls::LazyConfigAcceptor::new(rustls::server::Acceptor::default(), stream)
                .await;
        let handshake = handshake.expect("the connection begins with TLS");
        handshake
            .client_hello()
            .alpn()
            .into_iter()
            .flatten()
            .map(<[u8]>::to_vec)
            .collect::<Vec<_>>()
    };
    let (offered, _closed) = tokio::join!(offered, database.list_accounts());
    assert_eq!(offered, [b"postgresql"]);
}

#[dynflare_testkit::test]
#[ignore = "needs PostgreSQL"]
async fn an_update_that_waits_for_the_connection_is_not_stored_after_its_time_limit() {
    let Some(server) = PostgresServer::start() else { return };
    let url = server.add_database("dynflare");
    let (first, second) = (connect(&url), connect(&url));
    assert_eq!(stored_count(&first, &[update("home", "198.18.0.1")]).await, 1);
    let version = first.accounts().version.expect("the accounts were read");
    // A new connection reads this table.
    let lock = server.lock_table("dynflare", "dynflare.settings IN ACCESS EXCLUSIVE MODE");
    let (zone, old) = (zone(), [update("home", "198.18.0.2")]);
    let unlock = async {
        tokio::time::sleep(Duration::from_secs(6)).await;
        drop(lock);
    };
    let (stored, ()) = tokio::join!(second.store(&zone, &old, version, HOUR), unlock);
    stored.expect_err("the client may have sent a newer address");
    assert_eq!(server.sql("dynflare", "SELECT address FROM dynflare.record").trim(), "198.18.0.1");
}

#[dynflare_testkit::test]
#[ignore = "needs PostgreSQL"]
async fn uses_the_server_that_accepts_changes_and_follows_a_failover() {
    let (Some(first), Some(second)) = (PostgresServer::start(), PostgresServer::start()) else {
        return;
    };
    let url = first.add_database("dynflare");
    second.add_database("dynflare");
    let servers = format!("127.0.0.1:{},127.0.0.1:{}", first.port(), second.port());
    let database = connect(&url.replace(&format!("127.0.0.1:{}", first.port()), &servers));
    let set_read_only = async |server: &PostgresServer, is_read_only: &str| {
        server.sql(
            "postgres",
            &format!("ALTER SYSTEM SET default_transaction_read_only = {is_read_only}"),
        );
        server.sql("postgres", "SELECT pg_reload_conf()");
        wait_for(server, "SHOW default_transaction_read_only", is_read_only).await;
    };
    let updates = [update("home", "198.18.0.1")];
    for (primary, standby) in [(&first, &second), (&second, &first)] {
        set_read_only(standby, "on").await;
        set_read_only(primary, "off").await;
        // The first statement may reach the previous primary server.
        let stored = async { while store(&database, &updates).await.is_err() {} };
        tokio::time::timeout(TIMEOUT, stored).await.expect("the server is found");
        assert_eq!(
            primary.sql("dynflare", "SELECT address FROM dynflare.record").trim(),
            "198.18.0.1"
        );
    }
}

#[dynflare_testkit::test]
#[ignore = "needs PostgreSQL"]
async fn ten_thousand_accounts_are_loaded_and_changed_without_losing_one() {
    let Some(server) = PostgresServer::start() else { return };
    let database = connect(&server.add_database("dynflare"));
    let account = UpdateAccountOptions {
        names: vec!["home.dyn.example.org".parse().expect("a name")],
        types: vec![RecordType::A],
        token: Some(Secret::new(
            "sha256:2c26b46b68ffc68ff99b453c1d30413413422d706483bfa0f98a5e886266e7ae",
        )),
        password: None,
    };
    assert!(database.add_account("a0", &account).await.expect("the database works"));
    server.sql(
        "dynflare",
        "INSERT INTO dynflare.account SELECT 'a' || n, password, token, names, types
            FROM dynflare.account, generate_series(1, 9999) n",
    );
    database.refresh_accounts(-1).await.expect("the database works");
    assert_eq!(database.accounts().accounts.len(), 10_000);
    assert!(database.remove_account("a5000").await.expect("the database works"));
    database.refresh_accounts(-1).await.expect("the database works");
    assert_eq!(database.accounts().accounts.len(), 9999);
}
