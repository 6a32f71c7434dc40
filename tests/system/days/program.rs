//! The program under test, its files, and how it starts with the stepped clock.

use super::clock::{ClockLibrary, SteppedProcess, Time, format_time};
use super::{transcript, variable};
use crate::support::program::BINARY;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestCommand;
use dynflare_testkit::lab::{LabHost, NetworkLab};
use serde_json::Value;
use std::cell::{Cell, RefCell};
use std::fs::{self, File, Permissions};
use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::rc::Rc;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Operation {
    Daemon,
    Cron,
}

impl Operation {
    pub(super) const ALL: [Self; 2] = [Self::Daemon, Self::Cron];
}

/// A configuration and its state, with the output of its processes.
pub(super) struct Installation {
    folder: Folder,
    /// Contains the state directory. Several configurations can share it.
    state: Rc<Folder>,
    is_state_read_only: Cell<bool>,
    /// The time and the arguments of each process. Its position is the name of its files.
    processes: RefCell<Vec<String>>,
    /// For a transcript, the stored files at the start of each process.
    stored_files: RefCell<Vec<String>>,
}

impl Installation {
    pub(super) fn new(config: &str, state: Rc<Folder>) -> Self {
        let installation = Self {
            folder: Folder::new(),
            state,
            is_state_read_only: Cell::new(false),
            processes: RefCell::default(),
            stored_files: RefCell::default(),
        };
        installation.write_config(config);
        installation
    }

    /// Another configuration with the same state directory.
    pub(super) fn with_same_state(&self, config: &str) -> Self {
        Self::new(config, Rc::clone(&self.state))
    }

    pub(super) fn write_config(&self, config: &str) {
        let file = self.folder.file("dynflare.toml", config);
        fs::set_permissions(file, Permissions::from_mode(0o600)).expect("an own file");
    }

    pub(super) fn config(&self) -> String {
        self.read("dynflare.toml")
    }

    /// Returns the path of a new private file with this secret.
    pub(super) fn write_secret(&self, secret: &str) -> String {
        let file = self.folder.file("new-secret", secret);
        fs::set_permissions(&file, Permissions::from_mode(0o600)).expect("an own file");
        file.display().to_string()
    }

    /// The text of `memory.json`.
    pub(super) fn saved_state(&self) -> String {
        self.read_state("memory.json")
    }

    /// Creates `memory.json`, as if an earlier process had saved it. As in a transcript, `CONFIG`
    /// stands for the folder of the configuration.
    pub(super) fn write_state(&self, text: &str) {
        let text = text.replace("CONFIG", &self.folder.path().to_string_lossy());
        let directory = self.state_directory();
        fs::create_dir_all(&directory).expect("an own folder");
        fs::write(directory.join("memory.json"), text).expect("an own folder");
    }

    pub(super) fn state_directory(&self) -> PathBuf {
        self.state.path().join("state")
    }

    /// The file with the errors of the process that has started last. For a daemon, that is its log.
    pub(super) fn error_file(&self) -> PathBuf {
        self.folder.path().join(format!("{}.errors", self.processes.borrow().len()))
    }

    /// Applies to the processes that start later.
    pub(super) fn make_state_read_only(&self) {
        self.is_state_read_only.set(true);
    }

    pub(super) fn is_state_read_only(&self) -> bool {
        self.is_state_read_only.get()
    }

    /// That of the process that has started last.
    pub(super) fn output(&self) -> String {
        self.read(&format!("{}.output", self.processes.borrow().len()))
    }

    /// Those of the process that has started last.
    pub(super) fn errors(&self) -> String {
        self.read(&format!("{}.errors", self.processes.borrow().len()))
    }

    /// The lines of `history.jsonl`.
    pub(super) fn history(&self) -> String {
        self.read_state("history.jsonl")
    }

    /// The output of all processes and the stored files, without the names of temporary folders.
    /// Logs are sorted, because accounts work at the same time.
    pub(super) fn transcript(&self) -> String {
        let (processes, stored_files) = (self.processes.borrow(), self.stored_files.borrow());

        let mut parts = Vec::new();
        let mut previous = "";
        for ((number, process), files) in (1..).zip(processes.iter()).zip(stored_files.iter()) {
            if std::mem::replace(&mut previous, files) != files {
                parts.push(files.clone());
            }

            let output = self.read(&format!("{number}.output"));
            let errors = sort_lines(&self.read(&format!("{number}.errors")));
            parts.push(format!("# {process}\n{output}{errors}"));
        }
        parts.push(format!("# dynflare.toml\n{}", self.read("dynflare.toml")));
        parts.push(self.describe_stored_files());

        let text = parts.join("\n");
        let text = text.replace(&*self.folder.path().to_string_lossy(), "CONFIG");
        text.replace(&*self.state.path().to_string_lossy(), "STATE")
    }

    fn describe_stored_files(&self) -> String {
        let state = remove_fingerprints(&self.saved_state());
        format!("# memory.json\n{state}\n# history.jsonl\n{}", sort_lines(&self.history()))
    }

    fn read(&self, file: &str) -> String {
        fs::read_to_string(self.folder.path().join(file)).expect("the file was created")
    }

    fn read_state(&self, file: &str) -> String {
        fs::read_to_string(self.state_directory().join(file)).unwrap_or_default()
    }

    /// Returns the files for the output and the errors of a new process.
    fn note_process(&self, arguments: &[&str], now: Time) -> [File; 2] {
        if transcript::is_wanted() {
            self.stored_files.borrow_mut().push(self.describe_stored_files());
        }

        let mut processes = self.processes.borrow_mut();
        processes.push(format!("{} dynflare {}", format_time(now), arguments.join(" ")));

        ["output", "errors"].map(|stream| {
            let path = self.folder.path().join(format!("{}.{stream}", processes.len()));
            File::create(path).expect("the file can be created")
        })
    }
}

/// Removes the salts and digests of the settings. They are random.
fn remove_fingerprints(state: &str) -> String {
    let mut kept = Vec::new();
    let mut lines = state.lines();
    while let Some(line) = lines.next() {
        if line.contains("\"mark\": [") {
            lines.find(|line| line.contains(']'));
        } else if !line.contains("\"salt\":") {
            kept.push(line);
        }
    }
    kept.join("\n")
}

fn sort_lines(text: &str) -> String {
    let mut lines: Vec<&str> = text.split_inclusive('\n').collect();
    lines.sort_unstable();
    lines.concat()
}

pub(super) struct TestedProgram {
    path: String,
    clock: ClockLibrary,
}

impl TestedProgram {
    /// This build, or `DYNFLARE_TEST_PROGRAM`. `None` if the clock cannot be compiled.
    pub(super) fn new() -> Option<Self> {
        let path = variable("DYNFLARE_TEST_PROGRAM").unwrap_or_else(|| BINARY.to_owned());
        Some(Self { path, clock: ClockLibrary::new()? })
    }

    pub(super) fn start(
        &self,
        lab: &NetworkLab,
        installation: &Installation,
        arguments: &[&str],
        now: Time,
        seed: u64,
    ) -> SteppedProcess {
        let Installation { folder, state, .. } = installation;
        let [output, errors] = installation.note_process(arguments, now);

        let mut command = TestCommand::new(&self.path)
            .args(arguments)
            .envs(&self.clock.variables(now, seed))
            .env("DYNFLARE_CONFIG", folder.path().join("dynflare.toml"))
            .env("STATE_DIRECTORY", state.path().join("state"));
        if installation.is_state_read_only() {
            // Permissions do not stop root.
            let script = "mount --bind -o ro \"$0\" \"$0\" && exec \"$@\"";
            let state = state.path().to_str().expect("UTF-8");
            command = command.behind(["unshare", "--mount", "sh", "-c", script, state]);
        }

        let mut command = command.behind(lab.wrapper(LabHost::HOME)).into_command();
        command.stdout(output).stderr(errors);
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

/// Reads the response to a request for `/status`.
pub(super) fn read_status(mut stream: TcpStream) -> Value {
    let mut response = String::new();
    stream.read_to_string(&mut response).expect("the daemon answers");
    let (_, body) = response.split_once("\r\n\r\n").expect("a response");
    let mut report: Value = serde_json::from_str(body).unwrap_or_else(|_| panic!("{response}"));
    report.get_mut("status").map(Value::take).unwrap_or(report)
}
