//! PostgreSQL with an empty data directory.
//!
//! If it is not installed, the test is skipped, or fails in CI.

use crate::folder::Folder;
use crate::port;
use crate::process::{RunningServer, command, run};
use crate::requirements::find;
use crate::signal::{Signal, try_signal};
use crate::skipped::{assert_system_test, note_skipped};
use crate::tls::{PemPair, TestCertificate};
use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::fs::{PermissionsExt as _, chown};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::OnceLock;
use std::time::{Duration, Instant};

/// The password of all users except the administrator, who needs none.
pub const PASSWORD: &str = "pass-of-the-tests";

/// How long the server may take until it accepts connections.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The server. It ends when the value is dropped.
#[derive(Debug)]
pub struct PostgresServer {
    programs: PathBuf,
    user: Option<(u32, u32)>,
    port: u16,
    server: Option<RunningServer>,
    directory: Folder,
}

/// A transaction that locks a table. It ends when the value is dropped.
#[derive(Debug)]
pub struct TableLock(Child);

impl Drop for TableLock {
    fn drop(&mut self) {
        // This closes the input of `psql`, which then ends.
        let _ended = self.0.wait();
    }
}

impl PostgresServer {
    /// Starts a server without databases.
    pub fn start() -> Option<Self> {
        assert_system_test();
        let Some(programs) = find_programs() else {
            note_skipped("PostgreSQL is not installed (apt-get install postgresql)");
            return None;
        };
        let directory = Folder::new();
        // PostgreSQL refuses to run as root.
        let user = rustix::process::getuid().is_root().then(|| user_id("postgres"));
        let port = port::free().expect("loopback has free ports");
        let mut postgres = Self { programs, user, port, server: None, directory };
        let data = postgres.data();
        fs::create_dir(&data).expect("the directory is new");
        if let Some((user, group)) = user {
            chown(&data, Some(user), Some(group)).expect("root can change the owner");
        }
        postgres.create_data();
        let rules = "host all postgres 127.0.0.1/32 trust\n\
                     host all all 127.0.0.1/32 scram-sha-256\n\
                     local all all scram-sha-256\n";
        fs::write(data.join("pg_hba.conf"), rules).expect("the file can be replaced");
        postgres.restart();
        Some(postgres)
    }

    /// Fills the data directory. `initdb` is slow, so later servers get a copy of its files.
    fn create_data(&self) {
        static ARCHIVE: OnceLock<Vec<u8>> = OnceLock::new();

        let archive = ARCHIVE.get_or_init(|| {
            let mut initdb = self.command("initdb");
            initdb.args(["--auth=trust", "--username=postgres", "--no-sync", "-D"]);
            run(initdb.arg(self.data())).expect("initdb succeeds");

            let packed = command("tar").args(["-c", "."]).current_dir(self.data()).output();
            packed.expect("tar is installed").stdout
        });

        let mut tar = command("tar");
        tar.arg("-x").current_dir(self.data()).stdin(Stdio::piped());
        let mut tar = tar.spawn().expect("tar is installed");
        tar.stdin.take().expect("a pipe").write_all(archive).expect("tar reads the archive");
        assert!(tar.wait().expect("tar ends").success());
    }

    /// The directory with the data, and with the Unix socket.
    pub fn data(&self) -> PathBuf {
        self.directory.path().join("data")
    }

    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(self.programs.join(program));
        if let Some((user, group)) = self.user {
            command.uid(user).gid(group);
        }
        command.current_dir(self.data());
        command
    }

    /// The port on 127.0.0.1.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// Adds a database with an owner of the same name. Returns its URL.
    #[track_caller]
    pub fn add_database(&self, name: &str) -> String {
        self.sql("postgres", &format!("CREATE USER {name} PASSWORD '{PASSWORD}'"));
        self.sql("postgres", &format!("CREATE DATABASE {name} OWNER {name}"));
        format!("postgres://{name}:{PASSWORD}@127.0.0.1:{}/{name}", self.port)
    }

    /// Runs commands as the administrator. The programs of PostgreSQL connect to this server.
    /// Returns the output.
    #[track_caller]
    pub fn run(&self, commands: &str, input: &str) -> String {
        let path = format!("{}:/usr/bin:/bin:/usr/sbin:/sbin", self.programs.display());
        // Without a terminal, `createuser` reads the password from its input.
        let mut shell = command("setsid");
        shell.args(["--wait", "sh", "-e", "-c", commands]).env_clear().env("PATH", path);
        shell.envs([("PGHOST", "127.0.0.1"), ("PGUSER", "postgres"), ("PGPASSWORD", PASSWORD)]);
        shell.env("PGPORT", self.port.to_string());
        shell.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = shell.spawn().expect("there is a shell");
        // The commands may not read everything.
        let _ = child.stdin.take().expect("a pipe").write_all(input.as_bytes());
        let output = child.wait_with_output().expect("the process ends");
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{commands}\n{errors}");
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    /// Runs SQL statements as the administrator. Returns the rows without headings.
    #[track_caller]
    pub fn sql(&self, database: &str, statements: &str) -> String {
        let options = "--no-psqlrc --quiet --tuples-only --no-align --set ON_ERROR_STOP=1";
        self.run(&format!("psql {options} {database}"), statements)
    }

    /// Locks a table, such as `records IN SHARE MODE`.
    #[track_caller]
    pub fn lock_table(&self, database: &str, table: &str) -> TableLock {
        let mut psql = self.command("psql");
        psql.args([
            "--no-psqlrc",
            "--quiet",
            "--set",
            "ON_ERROR_STOP=1",
            "-h",
            "127.0.0.1",
            "-U",
            "postgres",
        ]);
        psql.args(["-p", &self.port.to_string(), database])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        let mut lock = TableLock(psql.spawn().expect("an installed program starts"));
        let (input, output) =
            (lock.0.stdin.as_mut().expect("a pipe"), lock.0.stdout.as_mut().expect("a pipe"));
        writeln!(input, "BEGIN; LOCK TABLE {table};\n\\echo locked").expect("psql reads its input");
        let mut line = String::new();
        BufReader::new(output).read_line(&mut line).expect("a pipe");
        assert_eq!(line, "locked\n", "{table}");
        lock
    }

    /// Allows connections with TLS and this certificate.
    pub fn use_certificate(&self, certificate: &TestCertificate) {
        let PemPair { certificate, key } = certificate.pem();
        for (name, text) in [("server.crt", certificate), ("server.key", key)] {
            let path = self.data().join(name);
            fs::write(&path, text).expect("the directory can be written");
            fs::set_permissions(&path, fs::Permissions::from_mode(0o600))
                .expect("it is our own file");
            if let Some((user, group)) = self.user {
                chown(&path, Some(user), Some(group)).expect("root can change the owner");
            }
        }
        self.sql("postgres", "ALTER SYSTEM SET ssl = on");
        self.sql("postgres", "SELECT pg_reload_conf()");
        while self.sql("postgres", "SHOW ssl").trim() != "on" {}
    }

    /// Starts the server again after [`Self::stop`].
    pub fn restart(&mut self) {
        let mut server = self.command("postgres");
        server.arg("-D").arg(self.data()).arg("-k").arg(self.data());
        server.args(["-h", "127.0.0.1", "-p", &self.port.to_string()]);
        // The files of a test need not survive a power failure.
        server.args(["-c", "fsync=off"]);
        self.server = Some(RunningServer::start(server, self.port));
        // It listens before it accepts connections.
        let until = Instant::now() + TIMEOUT;
        let port = self.port.to_string();
        while !self
            .command("pg_isready")
            .args(["-q", "-h", "127.0.0.1", "-p", &port])
            .status()
            .is_ok_and(|status| status.success())
        {
            assert!(Instant::now() < until, "PostgreSQL does not accept connections");
            std::thread::sleep(Duration::from_millis(50));
        }
    }

    /// Stops the server as in a crash.
    pub fn stop(&mut self) {
        if let Some(mut server) = self.server.take() {
            // The immediate shutdown, which is like a crash. SIGKILL would leave its other
            // processes.
            try_signal(server.child.id(), Signal::QUIT);
            let _ended = server.child.wait();
        }
    }
}

impl Drop for PostgresServer {
    fn drop(&mut self) {
        self.stop();
    }
}

/// The user and group of a system account.
fn user_id(name: &str) -> (u32, u32) {
    let accounts = fs::read_to_string("/etc/passwd").expect("the file exists");
    let line = accounts
        .lines()
        .find(|line| line.starts_with(&format!("{name}:")))
        .expect("its package is installed");
    let number =
        |field| line.split(':').nth(field).and_then(|text| text.parse().ok()).expect("a number");
    (number(2), number(3))
}

/// The directory with the server programs of PostgreSQL, which is not in the search path on Debian.
fn find_programs() -> Option<PathBuf> {
    let versions = fs::read_dir("/usr/lib/postgresql").into_iter().flatten().flatten();
    let found = versions
        .map(|version| version.path().join("bin"))
        .filter(|path| path.join("initdb").is_file());
    found.max().or_else(|| find("initdb")?.parent().map(Path::to_owned))
}
