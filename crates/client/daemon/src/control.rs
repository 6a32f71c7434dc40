//! The control socket, through which commands reach the daemon that uses the same state directory.
//!
//! It is a Unix socket that only its owner can open, or a named pipe on Windows. A request is one
//! line (see [`ControlRequest`]), and the response is one line of JSON, after which the connection
//! ends. A client can read the status and request a check or a reload, but cannot change any
//! setting.

mod config_report;
#[cfg(windows)]
mod named_pipe;
#[cfg(unix)]
mod unix_socket;

#[cfg(windows)]
use named_pipe as transport;
#[cfg(unix)]
use unix_socket as transport;

pub use transport::{ControlSocket, NAME};

use crate::trigger::{self, ReloadCause, Trigger};
pub use config_report::ConfigReport;
use dynflare_config::{SERVICE_STATE_DIR, is_service_running};
use dynflare_net::http_server::accept::AcceptLimits;
use dynflare_report::status::DaemonStatus;
use serde_json::{Value, json};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use thiserror::Error;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

/// The longest request, in bytes.
const MAX_REQUEST_SIZE: u64 = 64;

/// The longest response that is read, in bytes: enough for the status of about ten thousand
/// records.
const MAX_RESPONSE_SIZE: u64 = 32 * 1024 * 1024;

/// The time limit of a connection.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Further connections wait in the kernel's queue.
const LIMITS: AcceptLimits = AcceptLimits { connections: 8, timeout: TIMEOUT };

/// How long the response to `reload` waits for the result. The client asks again if that takes
/// longer.
const RELOAD_WAIT: Duration = Duration::from_secs(3);

/// The minimum interval between failing attempts to create the socket.
const RETRY_INTERVAL: Duration = Duration::from_secs(30);

/// Why the control socket cannot be opened.
#[derive(Debug, Error)]
pub enum ControlSocketError {
    /// Another daemon uses this state directory. Both would write the same records.
    #[error(
        "already running{} with the state directory {}",
        pid.map_or_default(|pid| format!(" (pid {pid})")),
        folder.display()
    )]
    Running {
        /// Its process ID, if the system reports it.
        pid: Option<i32>,
        /// The state directory.
        folder: PathBuf,
    },
    /// The path is too long for a socket address (`sun_path`: 108 bytes on Linux, 104 elsewhere;
    /// unix(7)).
    #[error("the path {} is too long for a socket; set a shorter `state_dir`", path.display())]
    TooLong {
        /// The path.
        path: PathBuf,
    },
    /// A system call failed.
    #[error("{}: {error}", path.display())]
    System {
        /// The path.
        path: PathBuf,
        /// The error of the system.
        error: io::Error,
    },
}

impl ControlSocket {
    /// Keeps the socket available: creates it again if it is missing. Logs once if another daemon
    /// has taken its place. The check runs after a status change, so that it never wakes an idle
    /// daemon.
    pub async fn keep_available(
        mut control: Option<Self>,
        mut status_changes: watch::Receiver<Arc<DaemonStatus>>,
        start: impl Fn() -> Result<Self, ControlSocketError>,
        warn: impl Fn(String),
    ) {
        let (mut has_rival, mut last_attempt) = (false, Instant::now());
        while status_changes.changed().await.is_ok() {
            if control.as_ref().map_or(last_attempt.elapsed() < RETRY_INTERVAL, Self::exists) {
                continue;
            }

            last_attempt = Instant::now();
            let started = start();
            if let Err(error @ ControlSocketError::Running { .. }) = &started
                && !std::mem::replace(&mut has_rival, true)
            {
                warn(format!(
                    "{error}: both write the same records; stop one of them, or set a different \
                     `state_dir` for each"
                ));
            }
            control = started.ok();
            has_rival &= control.is_none();
        }
    }
}

/// Reads a request, and writes its response.
async fn respond(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    status: &watch::Receiver<Arc<DaemonStatus>>,
    triggers: &trigger::TriggerSender,
) -> io::Result<()> {
    let mut line = Vec::new();
    let mut reader = (&mut *stream).take(MAX_REQUEST_SIZE);
    while !line.ends_with(b"\n") {
        if reader.read_buf(&mut line).await? == 0 {
            break;
        }
    }
    let mut response = match line.trim_ascii() {
        b"status" => {
            let status = Arc::clone(&status.borrow());
            serde_json::to_vec(&status)
        }
        b"kick" => serde_json::to_vec(&kick(triggers)),
        b"config" => serde_json::to_vec(&ConfigReport::of(&status.borrow())),
        b"reload" => serde_json::to_vec(&reload(status.clone(), triggers).await),
        _ => serde_json::to_vec(
            &json!({ "error": "expected `status`, `kick`, `config` or `reload`" }),
        ),
    }?;
    response.push(b'\n');
    stream.write_all(&response).await
}

fn kick(triggers: &trigger::TriggerSender) -> Value {
    match triggers.try_send(Trigger::Kick) {
        // If the queue is full, a round will start anyway.
        Ok(()) | Err(mpsc::error::TrySendError::Full(_)) => json!({ "taken": true }),
        Err(mpsc::error::TrySendError::Closed(_)) => {
            json!({ "error": "the daemon is shutting down" })
        }
    }
}

async fn reload(
    mut status: watch::Receiver<Arc<DaemonStatus>>,
    triggers: &trigger::TriggerSender,
) -> ConfigReport {
    let is_current = |status: &Arc<DaemonStatus>| !status.config.files.have_changed();
    if !is_current(&status.borrow()) {
        // If the queue is full or the time is up, the report says that the files are not loaded
        // yet.
        triggers.try_send(Trigger::Reload(ReloadCause::Task)).ok();
        drop(tokio::time::timeout(RELOAD_WAIT, status.wait_for(is_current)).await);
    }
    ConfigReport::of(&status.borrow())
}

/// A request to the daemon.
#[derive(Clone, Copy, Debug, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub enum ControlRequest {
    /// The current status.
    Status,
    /// Start a check now.
    Kick,
    /// A [`ConfigReport`].
    Config,
    /// Load the configuration if its files have changed, and then send a [`ConfigReport`].
    Reload,
}

/// Why there is no response.
#[derive(Debug, Error)]
pub enum ControlRequestError {
    /// No daemon is listening.
    #[error("no daemon is running (state directory {})", folder.display())]
    NoDaemon {
        /// The state directory.
        folder: PathBuf,
    },
    /// The same in the directory of a service that systemd still runs.
    #[error("the service is running, but does not answer in {SERVICE_STATE_DIR}")]
    SilentService,
    /// This user may not open the socket.
    #[error("{}: permission denied; run this command as the daemon's user", path.display())]
    Forbidden {
        /// The path of the socket.
        path: PathBuf,
    },
    /// The path is too long for a socket address, so no daemon can listen there.
    #[error("the path {} is too long for a socket", path.display())]
    TooLong {
        /// The path.
        path: PathBuf,
    },
    /// The daemon did not respond in time.
    #[error("Dynflare did not respond within {} s", TIMEOUT.as_secs())]
    TimedOut,
    /// The daemon responded with an error.
    #[error("the daemon reported an error: {0}")]
    Refused(String),
    /// The connection ended early, or the response is invalid.
    #[error("invalid answer from the daemon: {0}")]
    InvalidResponse(String),
}

/// Sends a request to the daemon that uses this state directory. Needs a tokio runtime.
pub async fn ask(folder: &Path, request: ControlRequest) -> Result<Value, ControlRequestError> {
    let path = folder.join(NAME);
    #[cfg(unix)]
    if socket2::SockAddr::unix(&path).is_err() {
        return Err(ControlRequestError::TooLong { path });
    }

    let response = tokio::time::timeout(TIMEOUT, transport::exchange(folder, request)).await;
    let text = response.map_err(|_| ControlRequestError::TimedOut)?.map_err(|error| match error
        .kind()
    {
        _ if is_missing(&error)
            && folder == Path::new(SERVICE_STATE_DIR)
            && is_service_running() =>
        {
            ControlRequestError::SilentService
        }
        _ if is_missing(&error) => ControlRequestError::NoDaemon { folder: folder.to_owned() },
        ErrorKind::PermissionDenied => ControlRequestError::Forbidden { path: path.clone() },
        _ => ControlRequestError::InvalidResponse(error.to_string()),
    })?;
    let value: Value = serde_json::from_slice(&text)
        .map_err(|error| ControlRequestError::InvalidResponse(error.to_string()))?;
    match value.get("error").and_then(Value::as_str) {
        Some(error) => Err(ControlRequestError::Refused(error.to_owned())),
        None => Ok(value),
    }
}

/// Whether no process listens at the socket.
fn is_missing(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::NotFound | ErrorKind::ConnectionRefused | ErrorKind::NotADirectory
    )
}
