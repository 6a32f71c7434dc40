//! The control socket on Windows, which is a named pipe.
//!
//! All users share the names of pipes, so another one could take a fixed name before the daemon
//! starts. The pipe therefore has a random name, which is in a file in the state directory. The
//! daemon keeps that file open, which stops a second daemon, and Windows deletes the file when the
//! process ends.
//!
//! With the default access list of a pipe, only its creator, administrators and the system can
//! write to it, and so send a request ("Named Pipe Security and Access Rights").

use crate::control::{ControlRequest, ControlSocketError, LIMITS, MAX_RESPONSE_SIZE, respond};
use crate::trigger;
use dynflare_net::files::atomic_file::read_at_most;
use dynflare_net::http_server::accept::{ConnectionListener, accept_connections};
use dynflare_report::status::DaemonStatus;
use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind, Write as _};
use std::os::windows::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::windows::named_pipe::{ClientOptions, NamedPipeServer, ServerOptions};
use tokio::sync::{Mutex, watch};
use tokio::task::JoinSet;

pub use ControlPipe as ControlSocket;

/// The file in the state directory that identifies the pipe.
pub const NAME: &str = "control.pipe";

const FILE_SHARE_READ: u32 = 0x1;
const FILE_FLAG_DELETE_ON_CLOSE: u32 = 0x400_0000;
const ERROR_SHARING_VIOLATION: i32 = 32;
const ERROR_PIPE_BUSY: i32 = 231;

/// How long a client waits before it tries a busy pipe again.
const BUSY_DELAY: Duration = Duration::from_millis(20);

/// The daemon's end of the pipe. Dropping it removes the file.
#[derive(Debug)]
pub struct ControlPipe {
    path: PathBuf,
    _file: File,
    _task: JoinSet<()>,
}

impl ControlPipe {
    /// Creates the pipe, and its file in the state directory. Needs a tokio runtime.
    pub fn start(
        folder: &Path,
        status: watch::Receiver<Arc<DaemonStatus>>,
        triggers: trigger::TriggerSender,
    ) -> Result<Self, ControlSocketError> {
        let path = folder.join(NAME);
        let system = |error| ControlSocketError::System { path: path.clone(), error };
        let mut file = match create_exclusively(&path) {
            Err(error) if error.raw_os_error() == Some(ERROR_SHARING_VIOLATION) => {
                let pid = PipeId::read(folder).ok().map(|id| id.process.cast_signed());
                return Err(ControlSocketError::Running { pid, folder: folder.to_owned() });
            }
            created => created.map_err(system)?,
        };

        let id = PipeId { process: std::process::id(), random: dynflare_engine::seed() };
        let listener = PipeListener::bind(id.pipe_name()).map_err(system)?;
        file.write_all(format!("{} {}\n", id.process, id.random).as_bytes()).map_err(system)?;

        let serve_client = move |mut pipe: NamedPipeServer, ()| {
            let (status, triggers) = (status.clone(), triggers.clone());
            async move {
                // The response is written in the background, so the client closes the pipe first.
                if respond(&mut pipe, &status, &triggers).await.is_ok() {
                    let _closed = pipe.read_u8().await;
                }
            }
        };
        let task = JoinSet::from_iter([accept_connections(listener, LIMITS, serve_client)]);
        Ok(Self { path, _file: file, _task: task })
    }

    /// Whether the file still exists.
    pub(super) fn exists(&self) -> bool {
        self.path.exists()
    }
}

/// Opens a file that no other process can write or delete, until this one closes it.
fn create_exclusively(path: &Path) -> io::Result<File> {
    OpenOptions::new()
        .write(true)
        .create(true)
        .truncate(true)
        .share_mode(FILE_SHARE_READ)
        .custom_flags(FILE_FLAG_DELETE_ON_CLOSE)
        .open(path)
}

/// The numbers in the name of a pipe. The file has only these, so it cannot send a client to any
/// other path.
struct PipeId {
    process: u32,
    random: u64,
}

impl PipeId {
    fn read(folder: &Path) -> io::Result<Self> {
        let bytes = read_at_most(File::open(folder.join(NAME))?, 64)?;
        // The file is empty while the daemon starts.
        Self::parse(&String::from_utf8_lossy(&bytes)).ok_or_else(|| ErrorKind::NotFound.into())
    }

    fn parse(text: &str) -> Option<Self> {
        let (process, random) = text.trim().split_once(' ')?;
        Some(Self { process: process.parse().ok()?, random: random.parse().ok()? })
    }

    fn pipe_name(&self) -> String {
        format!(r"\\.\pipe\dynflare-{}-{}", self.process, self.random)
    }
}

/// Each instance of a pipe serves one client, so a new one takes the place of a connected one.
struct PipeListener {
    name: String,
    waiting: Mutex<NamedPipeServer>,
}

impl PipeListener {
    fn bind(name: String) -> io::Result<Self> {
        let first = ServerOptions::new().first_pipe_instance(true).create(&name)?;
        Ok(Self { name, waiting: Mutex::new(first) })
    }
}

impl ConnectionListener for PipeListener {
    type Stream = NamedPipeServer;
    type Peer = ();

    async fn next(&self) -> io::Result<(NamedPipeServer, ())> {
        let mut waiting = self.waiting.lock().await;
        let connected = waiting.connect().await;

        let pipe = std::mem::replace(&mut *waiting, ServerOptions::new().create(&self.name)?);
        connected.map(|()| (pipe, ()))
    }
}

/// Sends a request to the daemon with this state directory, and returns its response. The caller
/// limits the time.
pub(super) async fn exchange(folder: &Path, request: ControlRequest) -> io::Result<Vec<u8>> {
    let name = PipeId::read(folder)?.pipe_name();
    let mut pipe = loop {
        match ClientOptions::new().open(&name) {
            Err(error) if error.raw_os_error() == Some(ERROR_PIPE_BUSY) => {
                tokio::time::sleep(BUSY_DELAY).await;
            }
            opened => break opened?,
        }
    };

    pipe.write_all(format!("{request}\n").as_bytes()).await?;
    let mut response = Vec::new();
    BufReader::new(pipe.take(MAX_RESPONSE_SIZE)).read_until(b'\n', &mut response).await?;
    Ok(response)
}
