//! Runs coturn, a real STUN server, on loopback over UDP, TCP and TLS.

use crate::folder::Folder;
use crate::port;
use crate::process::{capture_output, command};
use crate::requirements::{installed, ipv6_loopback};
use crate::tls::TestCertificate;
use std::fs;
use std::net::TcpStream;
use std::process::{Child, Stdio};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// A running server on 127.0.0.1 and `::1`. It ends when the value is dropped.
#[derive(Debug)]
pub struct Coturn {
    /// The port for UDP and TCP.
    pub port: u16,
    /// The port for TLS.
    pub tls: u16,
    child: Child,
    log: Arc<Mutex<String>>,
    /// Dropped after the process has ended.
    _directory: Folder,
}

impl Coturn {
    /// Starts a server and waits until it listens.
    ///
    /// Returns `None` if it is not installed, which is an error in CI.
    pub fn start(identity: &TestCertificate) -> Option<Self> {
        if !ipv6_loopback() || !installed(&["turnserver"]) {
            return None;
        }
        // Several attempts, because another process may use the port before the server starts.
        let mut last = String::new();
        for _ in 0..5 {
            match Self::try_start(identity) {
                Ok(server) => return Some(server),
                Err(error) => last = error,
            }
        }
        panic!("coturn does not start: {last}")
    }

    fn try_start(identity: &TestCertificate) -> Result<Self, String> {
        let words = |error: std::io::Error| error.to_string();
        let directory = Folder::new();
        let [certificate, key, pid, users] =
            ["certificate.pem", "key.pem", "turnserver.pid", "users.db"]
                .map(|name| directory.path().join(name));
        fs::write(&certificate, &identity.pem().certificate).map_err(words)?;
        fs::write(&key, &identity.pem().key).map_err(words)?;
        let (port, tls) = (port::free().map_err(words)?, port::free().map_err(words)?);
        let mut turnserver = command("turnserver");
        turnserver.args([
            "-n",
            "--stun-only",
            "--no-cli",
            "--no-dtls",
            "--no-rfc5780",
            "--log-file",
            "stdout",
        ]);
        turnserver.args(["--listening-ip", "127.0.0.1", "--listening-ip", "::1"]);
        turnserver.arg("--listening-port").arg(port.to_string());
        turnserver.arg("--tls-listening-port").arg(tls.to_string());
        turnserver.arg("--cert").arg(certificate).arg("--pkey").arg(key);
        turnserver.arg("--pidfile").arg(pid).arg("--userdb").arg(users);
        turnserver.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = turnserver.spawn().map_err(words)?;
        let (lines, log) = capture_output(&mut child);
        let server = Self { port, tls, child, log, _directory: directory };
        let deadline = Instant::now() + Duration::from_secs(15);
        loop {
            match lines.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
                Ok(line) if line.contains("Total General servers") => break,
                Ok(_) => {}
                Err(_) => return Err(server.log()),
            }
        }
        // coturn prints this message before all of its sockets listen.
        let listens = |address: (&str, u16)| TcpStream::connect(address).is_ok();
        while ![("127.0.0.1", port), ("::1", port), ("127.0.0.1", tls), ("::1", tls)]
            .into_iter()
            .all(listens)
        {
            if Instant::now() > deadline {
                return Err(server.log());
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(server)
    }

    /// The log of the server so far.
    pub fn log(&self) -> String {
        self.log.lock().map_or_default(|log| log.clone())
    }
}

impl Drop for Coturn {
    fn drop(&mut self) {
        // An error means that the process has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
