//! Collects the lines of a running program, so that a full pipe does not stop it.

use rustix::fs::{Mode, OFlags};
use std::fs::File;
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::fd::{AsRawFd as _, OwnedFd};
use std::process::Child;
use std::sync::{Arc, Condvar, Mutex, MutexGuard};

#[derive(Clone, Copy, PartialEq)]
pub(super) enum OutputStream {
    Stdout,
    Stderr,
}

struct Line {
    stream: OutputStream,
    text: String,
    /// Whether a search has already passed this line.
    is_seen: bool,
}

#[derive(Default)]
struct State {
    lines: Vec<Line>,
    /// The pipes that the program has not closed yet.
    open: Vec<Arc<File>>,
    is_blocked: bool,
    blocked_readers: usize,
}

/// Both outputs of a program. A thread reads each of them.
#[derive(Default)]
pub(super) struct OutputPipes {
    state: Mutex<State>,
    changed: Condvar,
}

impl OutputPipes {
    pub(super) fn follow(child: &mut Child) -> Arc<Self> {
        let pipes = Arc::new(Self::default());
        for (stream, pipe) in [
            (OutputStream::Stdout, child.stdout.take().map(OwnedFd::from)),
            (OutputStream::Stderr, child.stderr.take().map(OwnedFd::from)),
        ] {
            let Some(pipe) = pipe else { continue };
            let pipe = Arc::new(File::from(pipe));
            pipes.state().open.push(Arc::clone(&pipe));

            let pipes = Arc::clone(&pipes);
            std::thread::spawn(move || pipes.read(stream, &pipe));
        }
        pipes
    }

    fn read(&self, stream: OutputStream, pipe: &Arc<File>) {
        let mut reader = BufReader::new(pipe.as_ref());
        let mut bytes = Vec::new();
        while reader.read_until(b'\n', &mut bytes).is_ok_and(|length| length > 0) {
            let text = String::from_utf8_lossy(&bytes).into_owned();
            bytes.clear();

            let mut state = self.state();
            state.lines.push(Line { stream, text, is_seen: false });
            if state.is_blocked {
                state.blocked_readers += 1;
                self.changed.notify_all();
                drop(self.changed.wait_while(state, |state| state.is_blocked));
            }
        }

        self.state().open.retain(|other| !Arc::ptr_eq(other, pipe));
        self.changed.notify_all();
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no reader panics")
    }

    /// Whether all lines have arrived.
    pub(super) fn are_closed(&self) -> bool {
        self.state().open.is_empty()
    }

    /// The lines of these streams so far.
    pub(super) fn text(&self, streams: &[OutputStream]) -> String {
        let state = self.state();
        let lines = state.lines.iter().filter(|line| streams.contains(&line.stream));
        lines.map(|line| line.text.as_str()).collect()
    }

    /// The next line of these streams that contains `wanted`, without its line break.
    pub(super) fn next_line(&self, streams: &[OutputStream], wanted: &str) -> Option<String> {
        let mut state = self.state();
        let is_new = |line: &&mut Line| !line.is_seen && streams.contains(&line.stream);
        for line in state.lines.iter_mut().filter(is_new) {
            line.is_seen = true;
            if line.text.contains(wanted) {
                return Some(line.text.trim_end_matches(['\r', '\n']).to_owned());
            }
        }
        None
    }

    /// Stops the readers, and fills the pipes with empty lines.
    pub(super) fn block(&self) {
        let mut state = self.state();
        state.is_blocked = true;

        // A reader only stops after its next line, which makes room in the pipe again.
        fill(&state.open);
        let is_reading = |state: &mut State| state.blocked_readers < state.open.len();
        let state = self.changed.wait_while(state, is_reading).expect("no reader panics");
        fill(&state.open);
    }

    pub(super) fn unblock(&self) {
        let mut state = self.state();
        state.is_blocked = false;
        state.blocked_readers = 0;
        self.changed.notify_all();
    }
}

fn fill(pipes: &[Arc<File>]) {
    for pipe in pipes {
        // Opening the pipe again gives a writing end with its own flags, so the writes of the
        // program still block.
        let path = format!("/proc/self/fd/{}", pipe.as_raw_fd());
        let flags = OFlags::WRONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let writer = rustix::fs::open(path, flags, Mode::empty()).expect("the test owns the pipe");

        let mut writer = File::from(writer);
        for lines in [&[b'\n'; 4096][..], b"\n"] {
            while writer.write(lines).is_ok() {}
        }
    }
}
