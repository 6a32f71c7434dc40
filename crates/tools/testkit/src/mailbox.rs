//! Runs a real mail server, aiosmtpd, which stores received mails: without encryption, with
//! STARTTLS or with TLS, and with a login.

use crate::folder::Folder;
use crate::process::capture_output;
use crate::requirements::installed;
use crate::tls::TestCertificate;
use std::fs;
use std::net::SocketAddr;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::Receiver;
use std::time::Duration;

/// The user name and password that the server accepts.
pub const LOGIN: (&str, &str) = ("me@example.org", "s3cret-of-the-mailbox");

/// The Python interpreter of Debian, which can use Debian's Python packages.
const PYTHON: &str = "/usr/bin/python3";

/// A file of Debian's package of the server.
const PACKAGE: &str = "/usr/lib/python3/dist-packages/aiosmtpd/smtp.py";

/// The encryption and login that the server requires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MailboxSecurity {
    /// No encryption and no login.
    Open,
    /// STARTTLS and a login.
    StartTls,
    /// TLS and a login.
    Tls,
}

/// A running mail server.
#[derive(Debug)]
pub struct Mailbox {
    address: SocketAddr,
    child: Child,
    lines: Receiver<String>,
    _directory: Folder,
}

impl Mailbox {
    /// Starts a server and waits until it listens. Returns `None` if it is not installed.
    pub fn start(security: MailboxSecurity, identity: &TestCertificate) -> Option<Self> {
        if !installed(&[PACKAGE, PYTHON]) {
            return None;
        }
        let directory = Folder::new();
        let files = [
            ("server.py", include_str!("mailbox/server.py")),
            ("cert.pem", &identity.pem().certificate),
            ("key.pem", &identity.pem().key),
        ];
        for (name, text) in files {
            fs::write(directory.path().join(name), text).expect("the file can be written");
        }
        let word = match security {
            MailboxSecurity::Open => "open",
            MailboxSecurity::StartTls => "starttls",
            MailboxSecurity::Tls => "tls",
        };
        let mut command = Command::new(PYTHON);
        command.args(["-u", "server.py", word, LOGIN.0, LOGIN.1]).current_dir(directory.path());
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().expect("python was found");
        let (lines, log) = capture_output(&mut child);
        let address = std::iter::from_fn(|| lines.recv_timeout(Duration::from_secs(30)).ok())
            .find_map(|line| line.strip_prefix("LISTENING ").map(str::to_owned));
        let Some(address) = address.and_then(|text| text.parse().ok()) else {
            panic!("aiosmtpd does not start: {}", log.lock().map_or_default(|log| log.clone()))
        };
        Some(Self { address, child, lines, _directory: directory })
    }

    /// The address of the server.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The next received mail as JSON with `from`, `to`, `login` (whether the client logged in),
    /// `tls` and `text`.
    pub fn mail(&self) -> Option<serde_json::Value> {
        let mut lines =
            std::iter::from_fn(|| self.lines.recv_timeout(Duration::from_secs(15)).ok());
        lines.find_map(|line| serde_json::from_str(line.strip_prefix("MAIL ")?).ok())
    }
}

impl Drop for Mailbox {
    fn drop(&mut self) {
        // An error means that the process has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
