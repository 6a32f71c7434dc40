//! The time of a day, and a process that runs in this time. Its clock only moves while it has
//! nothing to do, so a busy machine causes no timeouts, and a wait takes no real time.

use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::requirements::installed;
use dynflare_testkit::signal::{Signal, send_signal};
use std::fs;
use std::io::{ErrorKind, Read as _, Write as _};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

/// Milliseconds since the start of the day, or between two such times.
pub(super) type Time = u64;

pub(super) const SECOND: Time = 1000;
pub(super) const MINUTE: Time = 60 * SECOND;
pub(super) const HOUR: Time = 60 * MINUTE;

/// The start of the day, in milliseconds since 1970.
pub(super) const START: u64 = 1_800_000_000 * SECOND;

/// A generous time limit for busy machines.
pub(super) const PATIENCE: Duration = Duration::from_secs(90);

pub(super) fn format_time(time: Time) -> String {
    format!("{}:{:02}:{:02}", time / HOUR, time % HOUR / MINUTE, time % MINUTE / SECOND)
}

/// The compiled `clock.cc`.
pub(super) struct ClockLibrary(&'static Path);

impl ClockLibrary {
    /// `None` without a compiler.
    pub(super) fn new() -> Option<Self> {
        static FILE: LazyLock<PathBuf> = LazyLock::new(compile_clock);

        if !installed(&["c++", "env"]) {
            return None;
        }
        Some(Self(&FILE))
    }

    /// The arguments of `env` that give a program this clock.
    pub(super) fn variables(&self, now: Time, seed: u64) -> [(&'static str, String); 3] {
        [
            ("LD_PRELOAD", self.0.display().to_string()),
            ("CLOCK_START", (START + now).to_string()),
            ("CLOCK_SEED", seed.to_string()),
        ]
    }
}

/// Replaces the file in one step, because another run of the tests may be using it.
fn compile_clock() -> PathBuf {
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/system/days/clock.cc");
    let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join("clock.so");
    let new_file = file.with_extension(std::process::id().to_string());

    TestOutput::of(Command::new("c++").args(["-shared", "-fPIC", source, "-o"]).arg(&new_file))
        .exits(0);
    fs::rename(new_file, &file).expect("the file was created");
    file
}

/// What a process says instead of waiting.
struct WaitReport {
    next_timer: Time,
    /// Whether it has done anything since its previous report.
    has_worked: bool,
}

/// A process with that clock. It is killed when the value is dropped.
pub(super) struct SteppedProcess {
    child: Child,
    socket: UnixStream,
    work_count: u64,
}

impl SteppedProcess {
    pub(super) fn start(mut command: Command) -> Self {
        let (socket, input) = UnixStream::pair().expect("sockets can be created");
        socket.set_read_timeout(Some(PATIENCE)).expect("a socket can be set up");
        let child = command.stdin(OwnedFd::from(input)).spawn().expect("the program starts");
        // It has a copy of the input, which would hide the end of the process.
        drop(command);

        let mut process = Self { child, socket, work_count: 0 };
        process.read_report();
        process
    }

    /// Lets the process work at this time until neither it nor the servers have anything to do.
    /// `serve` returns whether they have done something. The result is the time of the process's
    /// next timer, or `None` if it has ended.
    pub(super) fn work(&mut self, now: Time, mut serve: impl FnMut() -> bool) -> Option<Time> {
        let end = Instant::now() + PATIENCE;
        loop {
            let has_busy_thread = self.has_busy_thread();
            let has_served = serve();
            self.socket.write_all(&(START + now).to_ne_bytes()).ok()?;
            let report = self.read_report()?;
            self.work_count += u64::from(report.has_worked);

            if !has_served && !report.has_worked {
                if !has_busy_thread {
                    return Some(report.next_timer);
                }
                std::thread::sleep(Duration::from_micros(200));
            }
            assert!(Instant::now() < end, "the program never rests at {}", format_time(now));
        }
    }

    /// How often it has had something to do. Its work can give another process work, too.
    pub(super) fn work_count(&self) -> u64 {
        self.work_count
    }

    /// Asks it to end, as a service manager does.
    pub(super) fn terminate(&self) {
        send_signal(self.child.id(), Signal::TERM);
    }

    /// Asks it to read its configuration again.
    pub(super) fn reload(&self) {
        send_signal(self.child.id(), Signal::HUP);
    }

    pub(super) fn exit_status(mut self) -> ExitStatus {
        self.child.wait().expect("the process was started")
    }

    fn read_report(&mut self) -> Option<WaitReport> {
        let mut report = [0; 16];
        if let Err(error) = self.socket.read_exact(&mut report) {
            assert_ne!(error.kind(), ErrorKind::WouldBlock, "the program hangs");
            return None;
        }

        let [next_timer, has_worked] = [&report[..8], &report[8..]]
            .map(|octets| u64::from_ne_bytes(octets.try_into().expect("eight octets")));
        Some(WaitReport { next_timer: next_timer - START, has_worked: has_worked != 0 })
    }

    /// Whether another thread than the first one is working, for example to save a file.
    fn has_busy_thread(&self) -> bool {
        let id = self.child.id().to_string();
        let threads = fs::read_dir(format!("/proc/{id}/task")).into_iter().flatten().flatten();
        threads.filter(|thread| thread.file_name() != *id).any(|thread| {
            !fs::read_to_string(thread.path().join("stat")).is_ok_and(|stat| stat.contains(") S "))
        })
    }
}

impl Drop for SteppedProcess {
    fn drop(&mut self) {
        // An error means that the process has already ended.
        let _ended = self.child.kill();
        let _ended = self.child.wait();
    }
}
