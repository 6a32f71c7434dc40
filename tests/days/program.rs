//! The program under test, its files, and how it starts with the stepped clock.

use super::clock::{ClockLibrary, SteppedProcess, Time};
use super::variable;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::lab::{Lab, LabHost};
use std::fs::{self, File, Permissions};
use std::io::Write as _;
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt as _;
use std::rc::Rc;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operation {
    Daemon,
    Cron,
}

impl Operation {
    pub(super) const ALL: [Self; 2] = [Self::Daemon, Self::Cron];
}

/// A configuration and its state, with the output of the process that has started last.
pub(super) struct Installation {
    folder: Folder,
    /// Contains the state directory. Several configurations can share it.
    state: Rc<Folder>,
}

impl Installation {
    pub(super) fn new(config: &str, state: Rc<Folder>) -> Self {
        let folder = Folder::new();
        let file = folder.file("dynflare.toml", config);
        fs::set_permissions(file, Permissions::from_mode(0o600)).expect("a new file");
        Self { folder, state }
    }

    pub(super) fn output(&self) -> String {
        self.read("output")
    }

    pub(super) fn errors(&self) -> String {
        self.read("errors")
    }

    /// The lines of `history.jsonl`.
    pub(super) fn history(&self) -> String {
        fs::read_to_string(self.state.path().join("state/history.jsonl")).unwrap_or_default()
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.folder.path().join(file)).expect("the file was created")
    }

    /// Replaces a file. A process that still runs keeps the previous one.
    fn create(&self, file: &str) -> File {
        let path = self.folder.path().join(file);
        fs::remove_file(&path).ok();
        File::create(path).expect("the file can be created")
    }
}

pub(super) struct TestedProgram {
    path: String,
    clock: ClockLibrary,
}

impl TestedProgram {
    /// This build, or `DYNFLARE_TEST_PROGRAM`. `None` if the clock cannot be compiled.
    pub(super) fn new() -> Option<Self> {
        let path = variable("DYNFLARE_TEST_PROGRAM")
            .unwrap_or_else(|| env!("CARGO_BIN_EXE_dynflare").to_owned());
        Some(Self { path, clock: ClockLibrary::new()? })
    }

    pub(super) fn start(
        &self,
        lab: &Lab,
        installation: &Installation,
        arguments: &[&str],
        now: Time,
        seed: u64,
    ) -> SteppedProcess {
        let Installation { folder, state } = installation;

        let mut command = lab.command_in(LabHost::HOME, "env");
        command.arg("-i").args(self.clock.variables(now, seed));
        command.arg(format!("DYNFLARE_CONFIG={}/dynflare.toml", folder.path().display()));
        command.arg(format!("STATE_DIRECTORY={}/state", state.path().display()));
        command.arg(&self.path).args(arguments);
        command.stdout(installation.create("output")).stderr(installation.create("errors"));
        SteppedProcess::start(command)
    }
}

/// Sends a request to a daemon. It only answers while it is allowed to work.
pub(super) fn send_get(address: &str, path: &str) -> TcpStream {
    let mut stream = TcpStream::connect(address).expect("the daemon listens");
    let request = format!("GET {path} HTTP/1.0\r\nhost: {address}\r\n\r\n");
    stream.write_all(request.as_bytes()).expect("the daemon gets the request");
    stream
}
