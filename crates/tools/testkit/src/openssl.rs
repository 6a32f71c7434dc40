//! Runs TLS servers with a recent version of OpenSSL. The system's version may not support
//! post-quantum key exchange.
//!
//! `cargo xtask test` downloads pyOpenSSL with its own OpenSSL.

use crate::downloads;
use crate::folder::Folder;
use crate::process::capture_output;
use crate::skipped::note_skipped;
use crate::tls::TestCertificate;
use std::io;
use std::net::SocketAddr;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// The server returns the key exchange group and the TLS version of the connection to every HTTP
/// request. It restricts the groups with a function of the library, because pyOpenSSL has none for
/// that.
const SERVER: &str = r#"
import socket, sys, threading
from OpenSSL import SSL
from cryptography.hazmat.bindings.openssl.binding import Binding
certificate, key, groups, version = sys.argv[1:]
context = SSL.Context(SSL.TLS_SERVER_METHOD)
context.use_certificate_file(certificate)
context.use_privatekey_file(key)
context.set_max_proto_version({"1.2": SSL.TLS1_2_VERSION, "1.3": SSL.TLS1_3_VERSION}[version])
assert Binding().lib.SSL_CTX_set1_curves_list(context._context, groups.encode()) == 1
def serve(tcp):
    tls = SSL.Connection(context, tcp)
    tls.set_accept_state()
    try:
        while True:
            request = b""
            while b"\r\n\r\n" not in request:
                request += tls.recv(4096)
            body = f"{tls.get_group_name()} {tls.get_protocol_version_name()}".encode()
            tls.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))
    except SSL.Error:
        tcp.close()
listener = socket.create_server(("127.0.0.1", 0))
print("port", listener.getsockname()[1], flush=True)
while True:
    threading.Thread(target=serve, args=(listener.accept()[0],), daemon=True).start()
"#;

/// A running server on 127.0.0.1. It ends when the value is dropped.
pub struct OpenSsl {
    child: Child,
    address: SocketAddr,
    /// Contains the server's files. It is deleted on drop, after the process has ended.
    _directory: Folder,
}

impl OpenSsl {
    /// Starts a server with these key exchange groups, separated by colons, and `1.2` or `1.3` as
    /// its newest version.
    ///
    /// Returns `None` if it cannot run, which is an error in CI.
    pub fn start(identity: &TestCertificate, groups: &str, version: &str) -> Option<Self> {
        match Self::try_start(identity, groups, version) {
            Ok(server) => Some(server),
            Err(reason) => {
                note_skipped(&format!("OpenSSL cannot run: {reason}"));
                None
            }
        }
    }

    fn try_start(identity: &TestCertificate, groups: &str, version: &str) -> Result<Self, String> {
        let home = downloads::folder("openssl")?;
        let text = |error: io::Error| error.to_string();
        let directory = Folder::new();
        let certificate =
            directory.file("certificate.pem", &identity.pem().certificate).display().to_string();
        let key = directory.file("key.pem", &identity.pem().key).display().to_string();
        let mut child = Command::new(home.join("bin/python"))
            .args(["-c", SERVER, &certificate, &key, groups, version])
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .map_err(text)?;
        let (lines, log) = capture_output(&mut child);
        let mut server = Self { child, address: ([127, 0, 0, 1], 0).into(), _directory: directory };
        let deadline = Instant::now() + Duration::from_secs(60);
        while let Ok(line) = lines.recv_timeout(deadline.saturating_duration_since(Instant::now()))
        {
            if let Some(port) = line.strip_prefix("port ").and_then(|port| port.parse().ok()) {
                server.address.set_port(port);
                return Ok(server);
            }
        }
        let log = log.lock().map_or_default(|log| log.clone());
        Err(format!("it does not start: {log}"))
    }

    /// The address on which it listens.
    pub fn address(&self) -> SocketAddr {
        self.address
    }
}

impl Drop for OpenSsl {
    fn drop(&mut self) {
        // This only fails if the process has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
