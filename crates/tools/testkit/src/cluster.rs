//! The servers of the guide `docs/reference/several-servers.md`: PostgreSQL, two PowerDNS servers
//! with its database, and HAProxy. They are set up with the commands and configurations of the
//! guide, in which only addresses, ports, paths and passwords are replaced.
//!
//! If a program is not installed, the test is skipped, or fails in CI.

use crate::folder::Folder;
use crate::nameserver::clients_installed;
use crate::port;
use crate::postgres::{PASSWORD, PostgresServer, TableLock};
use crate::process::{RunningServer, command};
use crate::requirements::installed;
use crate::signal::{Signal, send_signal};
use std::fs::{self, Permissions};
use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::sync::{Mutex, MutexGuard};

/// The zone of the guide.
pub const ZONE: &str = "dyn.example.org";

/// The servers. They end when the value is dropped.
#[derive(Debug)]
pub struct ServerCluster {
    guide: String,
    /// The ports of both instances of `dynflare serve`: for updates, and for the status.
    ports: [[u16; 2]; 2],
    key: PathBuf,
    balancer: u16,
    name_servers: [u16; 2],
    name_server_processes: [Mutex<Option<RunningServer>>; 2],
    balancer_process: Option<RunningServer>,
    database: PostgresServer,
    directory: Folder,
}

/// Replaces a part of the guide, which must exist.
#[track_caller]
fn replace(text: &str, replacements: &[(&str, &str)]) -> String {
    replacements.iter().fold(text.to_owned(), |text, (from, to)| {
        assert!(text.contains(from), "the guide no longer contains {from:?}: {text}");
        text.replace(from, to)
    })
}

impl ServerCluster {
    /// Starts all servers. `guide` is the text of the page.
    pub fn start(guide: &str) -> Option<Self> {
        let schema = "/usr/share/pdns-backend-pgsql/schema/schema.pgsql.sql";
        if !installed(&[schema]) {
            return None;
        }
        if !clients_installed() || !installed(&["haproxy", "pdns_server", "pdnsutil", "setsid"]) {
            return None;
        }
        let directory = Folder::new();
        let free = || port::free().expect("loopback has free ports");
        let mut cluster = Self {
            guide: guide.to_owned(),
            ports: [[free(), free()], [free(), free()]],
            key: directory.path().join("dns.key"),
            balancer: free(),
            name_servers: [free(), free()],
            name_server_processes: Default::default(),
            balancer_process: None,
            database: PostgresServer::start()?,
            directory,
        };
        cluster.set_up_database();
        cluster.set_up_name_servers();
        cluster.set_up_balancer();
        Some(cluster)
    }

    /// The blocks in this language, in order.
    fn blocks(&self, language: &str) -> Vec<&str> {
        let start = format!("```{language}\n");
        self.guide.split(&start).skip(1).filter_map(|rest| rest.split("```").next()).collect()
    }

    fn set_up_database(&self) {
        let blocks = self.blocks("sh");
        // Each program reads only its own input.
        for line in blocks[0].lines() {
            self.database.run(line, &format!("{PASSWORD}\n{PASSWORD}\n"));
        }
        self.database.run(&replace(blocks[1], &[("--host db.example.org", "--quiet")]), "");
    }

    fn set_up_name_servers(&self) {
        let config = self.blocks("ini")[0];
        for (index, port) in self.name_servers.into_iter().enumerate() {
            let folder = self.directory.path().join(format!("pdns{index}"));
            fs::create_dir(&folder).expect("the directory is new");
            let host = format!("gpgsql-host=127.0.0.1\ngpgsql-port={}", self.database.port());
            let config =
                replace(config, &[("gpgsql-host=db.example.org", &host), ("PASSWORD", PASSWORD)]);
            let local = format!(
                "daemon=no\n\
                 guardian=no\n\
                 setuid=\n\
                 setgid=\n\
                 socket-dir={}\n\
                 local-address=127.0.0.1\n\
                 local-port={port}\n\
                 security-poll-suffix=\n",
                folder.display()
            );
            fs::write(folder.join("pdns.conf"), config + &local)
                .expect("the directory can be written");
        }
        let folder = self.directory.path().join("pdns0");
        let pdnsutil = format!(
            "pdnsutil() {{ command pdnsutil --config-dir={} \"$@\"; }}\n",
            folder.display()
        );
        let output = self.database.run(&(pdnsutil + self.blocks("sh")[2]), "");
        let secret = output.lines().last().and_then(|line| line.split_whitespace().last());
        let key =
            format!("hmac-sha256:dynflare:{}\n", secret.expect("the last command prints the key"));
        fs::write(&self.key, key).expect("the directory can be written");
        fs::set_permissions(&self.key, Permissions::from_mode(0o600)).expect("it is our own file");
        for index in [0, 1] {
            self.start_name_server(index);
        }
    }

    fn name_server_process(&self, index: usize) -> MutexGuard<'_, Option<RunningServer>> {
        self.name_server_processes[index].lock().expect("no panic")
    }

    /// Starts a PowerDNS server, 0 or 1, that is not running.
    pub fn start_name_server(&self, index: usize) {
        let mut server = command("pdns_server");
        server.arg(format!(
            "--config-dir={}",
            self.directory.path().join(format!("pdns{index}")).display()
        ));
        *self.name_server_process(index) =
            Some(RunningServer::start(server, self.name_servers[index]));
    }

    /// Kills a PowerDNS server.
    pub fn kill_name_server(&self, index: usize) {
        *self.name_server_process(index) = None;
    }

    /// Pauses a PowerDNS server during a function.
    pub fn with_paused_name_server(&self, index: usize, meanwhile: impl FnOnce()) {
        let pid = self.name_server_process(index).as_ref().expect("it is running").child.id();
        send_signal(pid, Signal::STOP);
        meanwhile();
        send_signal(pid, Signal::CONT);
    }

    /// Locks a table of the database `pdns` or `dynflare` against changes, as `CREATE INDEX` does.
    #[track_caller]
    pub fn lock_table(&self, database: &str, table: &str) -> TableLock {
        self.database.lock_table(database, &format!("{table} IN SHARE MODE"))
    }

    /// Updates the statistics of all tables. A running PostgreSQL does this itself after a while.
    pub fn analyze(&self) {
        for database in ["dynflare", "pdns"] {
            self.database.sql(database, "ANALYZE");
        }
    }

    fn set_up_balancer(&mut self) {
        let [[first, first_status], [second, second_status]] = self.ports;
        let config = replace(
            self.blocks("haproxy")[0],
            &[
                (
                    ":443 ssl crt /etc/haproxy/dyn.example.org.pem",
                    &format!("127.0.0.1:{}", self.balancer),
                ),
                (
                    "192.0.2.11:8080 check port 9354",
                    &format!("127.0.0.1:{first} check port {first_status}"),
                ),
                (
                    "192.0.2.12:8080 check port 9354",
                    &format!("127.0.0.1:{second} check port {second_status}"),
                ),
            ],
        );
        let path = self.directory.path().join("haproxy.cfg");
        fs::write(&path, config).expect("the directory can be written");
        let mut haproxy = command("haproxy");
        haproxy.arg("-db").arg("-f").arg(path);
        self.balancer_process = Some(RunningServer::start(haproxy, self.balancer));
    }

    /// The configuration of an instance of `dynflare serve`, 0 or 1. Requests and updates are not
    /// limited.
    pub fn serve_config(&self, instance: usize) -> String {
        let [web, status] = self.ports[instance];
        let config = replace(
            self.blocks("toml")[0],
            &[
                (
                    "version = 1",
                    "version = 1\nallow = [\"198.18.0.0/15\"]\nmax_changes_per_hour = 3600",
                ),
                (
                    "postgres://dynflare:PASSWORD@db.example.org/dynflare",
                    &format!(
                        "postgres://dynflare:{PASSWORD}@127.0.0.1:{}/dynflare",
                        self.database.port()
                    ),
                ),
                ("0.0.0.0:8080", &format!("127.0.0.1:{web}")),
                ("0.0.0.0:9354", &format!("127.0.0.1:{status}")),
                ("192.0.2.10", "127.0.0.1"),
                (
                    "server = \"127.0.0.1\"",
                    &format!("server = \"127.0.0.1:{}\"", self.name_servers[instance]),
                ),
                ("/etc/dynflare/tsig", &self.key.display().to_string()),
            ],
        );
        let no_limit = 1_000_000;
        format!(
            "{config}\n\
             [serve.limits]\n\
             updates_per_minute = {no_limit}\n\
             requests_per_minute = {no_limit}\n\
             connections_per_address = 1000\n"
        )
    }

    /// The address of the load balancer.
    pub fn balancer(&self) -> SocketAddr {
        SocketAddr::from((Ipv4Addr::LOCALHOST, self.balancer))
    }

    /// The address of a PowerDNS server, 0 or 1.
    pub fn name_server(&self, index: usize) -> SocketAddr {
        SocketAddr::from((Ipv4Addr::LOCALHOST, self.name_servers[index]))
    }

    /// Runs SQL statements in Dynflare's database as its administrator. Returns the rows without
    /// headings.
    #[track_caller]
    pub fn sql(&self, statements: &str) -> String {
        self.database.sql("dynflare", statements)
    }

    /// Stops PostgreSQL as in a crash.
    pub fn stop_database(&mut self) {
        self.database.stop();
    }

    /// Starts PostgreSQL again.
    pub fn start_database(&mut self) {
        self.database.restart();
    }
}
