//! Runs real name servers for tests: BIND 9, Knot and PowerDNS, each with its own process and
//! directory.
//!
//! A server listens on one port of 127.0.0.1 and `::1` over UDP and TCP. It has the zones
//! `example.org` and `b.example.org`, which is delegated from the first. The keys in [`KEYS`] may
//! change everything in both zones, [`HOME_ONLY`] only the address records of `home.example.org`.
//! The process ends and its directory is deleted when the value is dropped.
//!
//! If a server is not installed, the test is skipped, or fails in CI. The modules `bind`, `knot`
//! and `pdns` contain the configuration of each server.

use crate::folder::Folder;
use crate::port;
use crate::process::{capture_output, command, run, start_with_retries};
use crate::requirements::{installed, ipv6_loopback};
use crate::tls::TestCertificate;
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex, mpsc::Receiver, mpsc::RecvTimeoutError};
use std::time::{Duration, Instant};

pub(crate) mod bind;
pub(crate) mod client;
mod knot;
mod pdns;
mod secondary;
mod zone;

pub use bind::SecurePorts;
pub use client::{dig, installed as clients_installed, nsupdate, read};
pub use pdns::PdnsHttpApi;
pub use secondary::PrimaryZone;

/// The zone of every server.
pub const ZONE: &str = "example.org";

/// The subzone on the same server.
pub const SUBZONE: &str = "b.example.org";

/// Knot (A, AAAA) and PowerDNS (TXT) answer queries for this name with the client's address. In
/// Knot it is a separate zone, in PowerDNS a name in [`ZONE`].
pub const WHOAMI: &str = "whoami.example.org";

/// A TSIG key of the servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TestTsigKey {
    /// The name without the trailing dot.
    pub name: &'static str,
    /// The algorithm, such as `hmac-sha256`.
    pub algorithm: &'static str,
    /// The shared secret in Base64.
    pub secret: &'static str,
}

/// The keys with all permissions, one per algorithm.
pub const KEYS: [TestTsigKey; 4] = [
    TestTsigKey {
        name: "k256",
        algorithm: "hmac-sha256",
        secret: "MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE=",
    },
    TestTsigKey {
        name: "k384",
        algorithm: "hmac-sha384",
        secret: "MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDEyMzQ1Njc4OTAxMjM0NTY3",
    },
    TestTsigKey {
        name: "k512",
        algorithm: "hmac-sha512",
        secret: "MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nz\
            g5MDEyMw==",
    },
    TestTsigKey { name: "k1", algorithm: "hmac-sha1", secret: "MDEyMzQ1Njc4OTAxMjM0NTY3ODk=" },
];

/// The key that may change only the A and AAAA records of `home.example.org`.
pub const HOME_ONLY: TestTsigKey = TestTsigKey {
    name: "home-only",
    algorithm: "hmac-sha256",
    secret: "aG9tZWhvbWVob21laG9tZWhvbWVob21laG9tZWhvbWU=",
};

/// The available name servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NameServerKind {
    /// ISC BIND 9.
    Bind,
    /// CZ.NIC Knot DNS.
    Knot,
    /// PowerDNS Authoritative Server with SQLite.
    PowerDns,
}

impl NameServerKind {
    /// All name servers.
    pub const ALL: [Self; 3] = [Self::Bind, Self::Knot, Self::PowerDns];

    /// The required programs. The first one is the server.
    fn programs(self) -> &'static [&'static str] {
        match self {
            Self::Bind => bind::PROGRAMS,
            Self::Knot => knot::PROGRAMS,
            Self::PowerDns => pdns::PROGRAMS,
        }
    }
}

/// How a server is started after its files were written.
pub(crate) struct Launch {
    pub(crate) command: Command,
    /// A part of the line that reports that the server is ready.
    pub(crate) ready: &'static str,
}

/// A running server.
#[derive(Debug)]
pub struct TestNameServer {
    kind: NameServerKind,
    port: u16,
    child: Child,
    log: Arc<Mutex<String>>,
    /// Dropped after the process has ended.
    _directory: Folder,
}

impl TestNameServer {
    /// Starts a server and waits until it answers.
    ///
    /// Returns `None` if it is not installed, which is an error in CI.
    pub fn start(kind: NameServerKind) -> Option<Self> {
        if !ipv6_loopback() || !client::installed() || !installed(kind.programs()) {
            return None;
        }
        Some(start_with_retries(|| Self::try_start(kind)))
    }

    /// Starts BIND with DNS over TLS and HTTPS on additional ports. See [`SecurePorts`].
    pub fn start_secured(identity: &TestCertificate) -> Option<(Self, SecurePorts)> {
        if !ipv6_loopback() || !client::installed() || !installed(bind::PROGRAMS) {
            return None;
        }
        let prepare = |path: &Path, port| bind::prepare_secured(path, port, identity);
        Some(start_with_retries(|| Self::try_start_with(NameServerKind::Bind, prepare)))
    }

    fn try_start(kind: NameServerKind) -> Result<Self, String> {
        let prepare = |path: &Path, port| {
            let launch = match kind {
                NameServerKind::Bind => bind::prepare(path, port),
                NameServerKind::Knot => knot::prepare(path, port),
                NameServerKind::PowerDns => pdns::prepare(path, port),
            };
            launch.map(|launch| (launch, ()))
        };
        Self::try_start_with(kind, prepare).map(|(server, ())| server)
    }

    fn try_start_with<T>(
        kind: NameServerKind,
        prepare: impl Fn(&Path, u16) -> io::Result<(Launch, T)>,
    ) -> Result<(Self, T), String> {
        let directory = Folder::new();
        let port = port::free().map_err(|error| format!("no free port: {error}"))?;
        let (launch, more) = prepare(directory.path(), port).map_err(|error| error.to_string())?;
        let server = Self::launch(kind, directory, port, launch)?;
        // If BIND cannot listen on an address, it continues and only logs the error.
        TcpStream::connect(server.v4()).map_err(|error| format!("{error}: {}", server.log()))?;
        Ok((server, more))
    }

    fn launch(
        kind: NameServerKind,
        directory: Folder,
        port: u16,
        launch: Launch,
    ) -> Result<Self, String> {
        let Launch { mut command, ready } = launch;
        command
            .current_dir(directory.path())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = command.spawn().map_err(|error| error.to_string())?;
        let (lines, log) = capture_output(&mut child);
        let server = Self { kind, port, child, log, _directory: directory };
        server.wait(&lines, ready).map(|()| server)
    }

    fn wait(&self, lines: &Receiver<String>, ready: &str) -> Result<(), String> {
        let deadline = Instant::now() + Duration::from_secs(15);
        loop {
            match lines.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
                Ok(line) if line.contains(ready) => return Ok(()),
                Ok(_) => {}
                // The server has ended, probably because its port was in use.
                Err(RecvTimeoutError::Disconnected) => return Err(self.log()),
                Err(RecvTimeoutError::Timeout) => {
                    panic!("{:?} never printed {ready:?}: {}", self.kind, self.log())
                }
            }
        }
    }

    /// Which name server it is.
    pub fn kind(&self) -> NameServerKind {
        self.kind
    }

    /// The IPv4 address for UDP and TCP.
    pub fn v4(&self) -> SocketAddr {
        SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), self.port)
    }

    /// The IPv6 address for UDP and TCP.
    pub fn v6(&self) -> SocketAddr {
        SocketAddr::new(IpAddr::V6(Ipv6Addr::LOCALHOST), self.port)
    }

    /// The log of the server so far.
    pub fn log(&self) -> String {
        self.log.lock().map_or_default(|log| log.clone())
    }

    /// The sorted data of the records with this name and type, in the format of `dig`.
    pub fn read(&self, name: &str, rtype: &str) -> Vec<String> {
        read(self.v4(), name, rtype).into_iter().map(|(_, data)| data).collect()
    }

    /// The TTL of the records with this name and type, or `None` if there are none.
    pub fn ttl(&self, name: &str, rtype: &str) -> Option<u32> {
        read(self.v4(), name, rtype).first().map(|(ttl, _)| *ttl)
    }

    /// Changes the zone like another client. `commands` are lines for `nsupdate` without `server`
    /// and `send`.
    pub fn change(&self, commands: &str) {
        let output = nsupdate(self.v4(), Some(KEYS[0]), &format!("zone {ZONE}\n{commands}"));
        assert!(output.is_empty(), "nsupdate: {output}");
    }
}

impl Drop for TestNameServer {
    fn drop(&mut self) {
        // An error means that the process has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
