//! Runs Stoplight Prism, which validates requests and responses with an `OpenAPI` document. It
//! works as a proxy, or returns the examples in the document.
//!
//! `cargo xtask test` downloads it. The documents are [`published`] ones, or are in
//! `$DYNFLARE_SPECS`. They are not part of this repository, because they belong to others. If Prism
//! or a published document is missing, the test is skipped, or fails in CI.

mod published;
mod tap;

pub use published::{PublishedSpec, excerpt};
pub use tap::{ExtraRoute, Tap, forward};

use crate::folder::Folder;
use crate::process::capture_output;
use crate::skipped::{note_optional, note_skipped};
use crate::{downloads, port};
use serde_json::Value;
use std::fs;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// A running Prism. It ends when the value is dropped.
pub struct Prism {
    child: Child,
    address: SocketAddr,
    /// Dropped after the process has ended.
    _directory: Folder,
}

impl Prism {
    /// Starts a proxy in front of `upstream`. It returns 422 for an invalid request and 500 for an
    /// invalid response.
    ///
    /// Returns `None` if it cannot run, which is an error in CI.
    pub fn start(document: &Value, upstream: &str) -> Option<Self> {
        Self::run(document, Some(upstream))
    }

    /// Starts a server that returns 422 for an invalid request, and otherwise the example in the
    /// document.
    ///
    /// Returns `None` if it cannot run, which is an error in CI.
    pub fn mock(document: &Value) -> Option<Self> {
        Self::run(document, None)
    }

    fn run(document: &Value, upstream: Option<&str>) -> Option<Self> {
        match Self::try_start(document, upstream) {
            Ok(prism) => Some(prism),
            Err(reason) => {
                note_skipped(&format!("cannot run Prism: {reason}"));
                None
            }
        }
    }

    fn try_start(document: &Value, upstream: Option<&str>) -> Result<Self, String> {
        let program = program()?;
        let text = |error: io::Error| error.to_string();
        let directory = Folder::new();
        let file = directory.path().join("document.json");
        fs::write(&file, document.to_string()).map_err(text)?;
        let port = port::free().map_err(text)?;
        let mut child = Command::new(downloads::node())
            .arg(program)
            .args([
                if upstream.is_some() { "proxy" } else { "mock" },
                "--errors",
                "-h",
                "127.0.0.1",
                "-p",
            ])
            .arg(port.to_string())
            .arg(&file)
            .args(upstream)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .map_err(text)?;
        let (lines, log) = capture_output(&mut child);
        let address = (Ipv4Addr::LOCALHOST, port).into();
        let prism = Self { child, address, _directory: directory };
        let deadline = Instant::now() + Duration::from_secs(120);
        while let Ok(line) = lines.recv_timeout(deadline.saturating_duration_since(Instant::now()))
        {
            if line.contains("Prism is listening") {
                return Ok(prism);
            }
        }
        let log = log.lock().map_or_default(|log| log.clone());
        Err(format!("it does not start: {log}"))
    }

    /// The address of the server. Paths do not contain the base path of the document.
    pub fn address(&self) -> SocketAddr {
        self.address
    }
}

impl Drop for Prism {
    fn drop(&mut self) {
        // An error means that the process has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Reads an `OpenAPI` document.
///
/// Returns `None` without the variable. No command can install it, so this is no error in CI.
#[expect(
    clippy::disallowed_methods,
    reason = "this variable is a setting of the tests, not of the program"
)]
pub fn document(name: &str) -> Option<Value> {
    let Some(directory) = std::env::var_os("DYNFLARE_SPECS") else {
        note_optional(&format!("set DYNFLARE_SPECS to the folder with {name}"));
        return None;
    };

    let text = fs::read(PathBuf::from(directory).join(name)).expect("the folder has the document");
    Some(serde_json::from_slice(&text).expect("the document is JSON"))
}

/// The directory of Prism's dependencies.
pub(crate) fn modules() -> Result<PathBuf, String> {
    Ok(downloads::folder("prism")?.join("node_modules"))
}

/// The path of Prism's program.
fn program() -> Result<PathBuf, String> {
    Ok(modules()?.join("@stoplight/prism-cli/dist/index.js"))
}
