//! The control socket on Unix systems. If the state directory is not writable, Linux has a socket
//! without a file.

use crate::control::{
    ControlRequest, ControlSocketError, LIMITS, MAX_RESPONSE_SIZE, is_missing, respond,
};
use crate::trigger;
use dynflare_net::files::atomic_file;
use dynflare_net::http_server::accept::accept_connections;
use dynflare_report::status::DaemonStatus;
use socket2::{Domain, SockAddr, Socket, Type};
use std::fs;
use std::io::{self, ErrorKind};
use std::os::fd::OwnedFd;
use std::os::unix::fs::{FileTypeExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::unix::UCred;
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::watch;
use tokio::task::JoinSet;

/// The name of the socket in the state directory.
pub const NAME: &str = "control.sock";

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
        Ok(Self {
            file,
            path,
            _task: JoinSet::from_iter([accept_connections(listener, LIMITS, serve_client)]),
        })
    }

    /// Whether the socket file still exists. It may have been removed or replaced.
    pub(super) fn exists(&self) -> bool {
        self.file.is_none() || file_identity(&self.path) == self.file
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
    respond(&mut stream, status, triggers).await?;

    // Closing would not end the response while a starting child process has a copy of the socket.
    stream.shutdown().await
}

/// Sends a request to the daemon with this state directory, and returns its response.
pub(super) async fn exchange(folder: &Path, request: ControlRequest) -> io::Result<Vec<u8>> {
    match (exchange_at(&folder.join(NAME), request).await, abstract_path(folder)) {
        (Err(error), Some(abstract_path)) if is_missing(&error) => {
            exchange_at(&abstract_path, request).await.map_err(|_| error)
        }
        (response, _) => response,
    }
}

async fn exchange_at(path: &Path, request: ControlRequest) -> io::Result<Vec<u8>> {
    let mut stream = UnixStream::connect(path).await?;
    stream.write_all(format!("{request}\n").as_bytes()).await?;
    let mut response = Vec::new();
    stream.take(MAX_RESPONSE_SIZE).read_to_end(&mut response).await?;
    Ok(response)
}
