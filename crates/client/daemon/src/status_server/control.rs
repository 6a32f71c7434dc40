//! The control socket, through which commands reach the daemon that uses the same state directory.
//!
//! It is a Unix socket that only its owner can open. A request is one line (see
//! [`ControlRequest`]), and the response is one line of JSON, after which the connection ends. A
//! client can read the status and request a check or a reload, but cannot change any setting. If
//! the state directory is not writable, Linux has a socket without a file.

use crate::status_server::ConfigReport;
use crate::trigger::{self, ReloadCause, Trigger};
use dynflare_config::{SERVICE_STATE_DIR, is_service_running};
use dynflare_net::accept::{AcceptLimits, accept_connections};
use dynflare_net::atomic_file;
use dynflare_report::status::DaemonStatus;
use serde_json::{Value, json};
use socket2::{Domain, SockAddr, Socket, Type};
use std::fs;
use std::io::{self, ErrorKind};
use std::os::fd::OwnedFd;
use std::os::unix::fs::{FileTypeExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use thiserror::Error;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::unix::UCred;
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::Instant;

/// The name of the socket in the state directory.
pub const NAME: &str = "control.sock";

/// The longest request, in bytes.
const MAX_REQUEST_SIZE: u64 = 64;

/// The longest response that is read, in bytes: enough for the status of about ten thousand
/// records.
const MAX_RESPONSE_SIZE: u64 = 32 * 1024 * 1024;

/// Simultaneous connections. Further ones wait in the kernel's queue.
const MAX_CONNECTIONS: usize = 8;

/// The time limit of a connection.
const TIMEOUT: Duration = Duration::from_secs(5);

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
        pid.map(|pid| format!(" (pid {pid})")).unwrap_or_default(),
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

/// The daemon's end of the socket. Dropping it removes the socket file.
#[derive(Debug)]
pub struct ControlSocket {
    path: PathBuf,
    /// Device and inode of the socket file, if there is one.
    file: Option<(u64, u64)>,
    _task: JoinSet<()>,
}

impl ControlSocket {
    /// Creates the socket in the state directory. Needs a tokio runtime.
    pub fn start(
        folder: &Path,
        status: watch::Receiver<Arc<DaemonStatus>>,
        triggers: trigger::TriggerSender,
    ) -> Result<Self, ControlSocketError> {
        let mut path = folder.join(NAME);
        // The lock prevents that two daemons that start at the same time both find the directory
        // unused.
        let _alone = atomic_file::lock_directory(folder);
        let abstract_path = abstract_path(folder);
        // The directory may have become writable since the other daemon started.
        abstract_path.iter().try_for_each(|path| require_no_daemon(path, folder))?;
        let system = |error| ControlSocketError::System { path: path.clone(), error };
        let mut listener =
            remove_stale_socket(&path, folder).and_then(|()| listen(&path).map_err(system));
        // If another kind of file has the name, the user has to decide.
        if let (Err(ControlSocketError::System { error, .. }), Some(abstract_path)) =
            (&listener, abstract_path)
            && error.kind() != ErrorKind::AlreadyExists
        {
            match listen(&abstract_path) {
                Ok(other) => (listener, path) = (Ok(other), abstract_path),
                // Another daemon may have started at the same time, because a read-only directory
                // has no lock.
                Err(_) => require_no_daemon(&abstract_path, folder)?,
            }
        }
        let listener = listener?;
        let file = file_identity(&path);
        let serve_client = move |stream, _| {
            let (status, triggers) = (status.clone(), triggers.clone());
            async move {
                // An error only concerns this client.
                let _ended = serve(stream, &status, &triggers).await;
            }
        };
        let limits = AcceptLimits { connections: MAX_CONNECTIONS, timeout: TIMEOUT };
        Ok(Self {
            file,
            path,
            _task: JoinSet::from_iter([accept_connections(listener, limits, serve_client)]),
        })
    }

    /// Whether the socket file still exists. It may have been removed or replaced.
    fn exists(&self) -> bool {
        self.file.is_none() || file_identity(&self.path) == self.file
    }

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

impl Drop for ControlSocket {
    fn drop(&mut self) {
        // Only remove the socket of this daemon: the directory may have been moved, and another
        // daemon may have started.
        if self.file.is_some() && self.exists() {
            fs::remove_file(&self.path).ok();
        }
    }
}

/// The device and the inode of a file.
fn file_identity(path: &Path) -> Option<(u64, u64)> {
    fs::symlink_metadata(path).ok().map(|metadata| (metadata.dev(), metadata.ino()))
}

/// The address of a socket without a file (unix(7), "abstract"). It contains the identity of the
/// root directory, because containers with the same state directory can share a network namespace.
#[cfg(target_os = "linux")]
fn abstract_path(folder: &Path) -> Option<PathBuf> {
    use std::os::unix::ffi::OsStringExt;
    let root = fs::metadata("/").ok()?;
    let name = format!("\0dynflare {} {} {}", root.dev(), root.ino(), folder.display());
    Some(std::ffi::OsString::from_vec(name.into_bytes()).into())
}

/// Only Linux has such sockets.
#[cfg(not(target_os = "linux"))]
fn abstract_path(_: &Path) -> Option<PathBuf> {
    None
}

fn is_abstract(path: &Path) -> bool {
    path.as_os_str().as_encoded_bytes().starts_with(b"\0")
}

/// Checks that no daemon listens at an abstract address.
fn require_no_daemon(path: &Path, folder: &Path) -> Result<(), ControlSocketError> {
    match SockAddr::unix(path).and_then(|address| listening_process(&address)) {
        // Every user can listen at this address, but must not be able to prevent the start.
        Ok(Some(peer)) if is_trusted_user(peer.uid()) => {
            Err(ControlSocketError::Running { pid: peer.pid(), folder: folder.to_owned() })
        }
        _ => Ok(()),
    }
}

/// Whether a process with this user ID may be a daemon or a client of this user.
fn is_trusted_user(user: u32) -> bool {
    user == 0 || user == rustix::process::geteuid().as_raw()
}

/// Checks that no daemon listens at the path, and removes a stale socket file.
fn remove_stale_socket(path: &Path, folder: &Path) -> Result<(), ControlSocketError> {
    let system = |error| ControlSocketError::System { path: path.to_owned(), error };
    let address =
        SockAddr::unix(path).map_err(|_| ControlSocketError::TooLong { path: path.to_owned() })?;
    let running = |pid| ControlSocketError::Running { pid, folder: folder.to_owned() };
    match listening_process(&address) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        // The daemon has ended and left its socket file. Connecting to any other kind of file fails
        // in the same way.
        Err(error) if error.kind() == ErrorKind::ConnectionRefused => {
            let metadata = fs::symlink_metadata(path).map_err(system)?;
            if !metadata.file_type().is_socket() {
                return Err(system(ErrorKind::AlreadyExists.into()));
            }
            fs::remove_file(path).map_err(system)
        }
        Err(error) if error.kind() == ErrorKind::WouldBlock => Err(running(None)),
        Err(error) => Err(system(error)),
        Ok(peer) => Err(running(peer.and_then(|peer| peer.pid()).filter(|pid| *pid > 0))),
    }
}

/// Connects to a socket, and returns the process that listens there if the system reports it.
fn listening_process(address: &SockAddr) -> io::Result<Option<UCred>> {
    let socket = Socket::new(Domain::UNIX, Type::STREAM, None)?;
    // A busy or suspended daemon has a full queue. Connecting must not block then.
    socket.set_nonblocking(true)?;
    socket.connect(address)?;
    Ok(UnixStream::from_std(OwnedFd::from(socket).into())
        .and_then(|stream| stream.peer_cred())
        .ok())
}

/// Sets the permissions between `bind` and `listen`, when no client can connect yet.
fn listen(path: &Path) -> io::Result<UnixListener> {
    let address = SockAddr::unix(path)?;
    let socket = Socket::new(Domain::UNIX, Type::STREAM, None)?;
    socket.set_nonblocking(true)?;
    socket.bind(&address)?;
    if !is_abstract(path) {
        fs::set_permissions(path, fs::Permissions::from_mode(0o600))?;
        // If root starts a daemon in the directory of the service, the service must notice it.
        if let Some((user, group)) = atomic_file::foreign_owner(path) {
            std::os::unix::fs::lchown(path, Some(user), Some(group)).ok();
        }
    }
    socket.listen(64)?;
    UnixListener::from_std(OwnedFd::from(socket).into())
}

async fn serve(
    mut stream: UnixStream,
    status: &watch::Receiver<Arc<DaemonStatus>>,
    triggers: &trigger::TriggerSender,
) -> io::Result<()> {
    // A socket without a file has no permissions.
    if !is_trusted_user(stream.peer_cred()?.uid()) {
        return Ok(());
    }
    let mut line = Vec::new();
    let (reader, mut writer) = stream.split();
    let mut reader = reader.take(MAX_REQUEST_SIZE);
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
    writer.write_all(&response).await?;

    // Closing would not end the response while a starting child process has a copy of the socket.
    writer.shutdown().await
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
        triggers.try_send(Trigger::Reload(ReloadCause::File)).ok();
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
    if SockAddr::unix(&path).is_err() {
        return Err(ControlRequestError::TooLong { path });
    }
    let exchange = async {
        match (exchange(&path, request).await, abstract_path(folder)) {
            (Err(error), Some(abstract_path)) if is_missing(&error) => {
                exchange(&abstract_path, request).await.map_err(|_| error)
            }
            (response, _) => response,
        }
    };
    let response = tokio::time::timeout(TIMEOUT, exchange).await;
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

async fn exchange(path: &Path, request: ControlRequest) -> io::Result<Vec<u8>> {
    let mut stream = UnixStream::connect(path).await?;
    stream.write_all(format!("{request}\n").as_bytes()).await?;
    let mut response = Vec::new();
    stream.take(MAX_RESPONSE_SIZE).read_to_end(&mut response).await?;
    Ok(response)
}
