//! Runs the real service of nsupdate.info (`PyPI`: `nsupdate`), a public dyndns2 server, in front
//! of a real name server.
//!
//! `cargo xtask test` downloads it. The service is unchanged, except for the port of the name
//! server and the name of the TSIG key, which are otherwise fixed.

use crate::downloads;
use crate::folder::Folder;
use crate::nameserver::{KEYS, TestNameServer};
use crate::process::capture_output;
use crate::skipped::note_skipped;
use std::io;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// A running service. It ends when the value is dropped.
pub struct NsupdateInfo {
    child: Child,
    base: String,
    /// Dropped after the process has ended.
    _directory: Folder,
}

impl NsupdateInfo {
    /// Starts a service with one name and its password, which updates a name server.
    ///
    /// Returns `None` if it cannot run, which is an error in CI.
    pub fn start(name: &str, password: &str, server: &TestNameServer) -> Option<Self> {
        match Self::try_start(name, password, server) {
            Ok(service) => Some(service),
            Err(reason) => {
                note_skipped(&format!("cannot run the service of nsupdate.info: {reason}"));
                None
            }
        }
    }

    fn try_start(name: &str, password: &str, server: &TestNameServer) -> Result<Self, String> {
        let python = downloads::folder("nsupdate.info")?.join("bin/python");
        let text = |error: io::Error| error.to_string();
        let directory = Folder::new();
        let script = directory.file("serve.py", include_str!("nsupdate_info/serve.py"));
        let mut child = Command::new(python)
            .arg(script)
            .arg(directory.path())
            .args([name, password])
            .arg(server.v4().port().to_string())
            .args([KEYS[0].name, KEYS[0].secret])
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .map_err(text)?;
        let (lines, log) = capture_output(&mut child);
        let mut service = Self { child, base: String::new(), _directory: directory };
        let deadline = Instant::now() + Duration::from_secs(120);
        while let Ok(line) = lines.recv_timeout(deadline.saturating_duration_since(Instant::now()))
        {
            if let Some(port) = line.strip_prefix("port ") {
                service.base = format!("http://127.0.0.1:{port}");
                return Ok(service);
            }
        }
        let log = log.lock().map_or_default(|log| log.clone());
        Err(format!("it does not start: {log}"))
    }

    /// The base URL.
    pub fn base(&self) -> &str {
        &self.base
    }
}

impl Drop for NsupdateInfo {
    fn drop(&mut self) {
        // An error means that the process has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
