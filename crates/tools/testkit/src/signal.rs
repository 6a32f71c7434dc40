//! Sends signals without the program `kill`, which a bare machine lacks.

pub use rustix::process::Signal;
use rustix::process::{Pid, kill_process, test_kill_process};

/// Sends a signal to a process that must be running. Tokio has no ID for a child that has ended.
#[track_caller]
pub fn send_signal(process: impl Into<Option<u32>>, signal: Signal) {
    let is_sent = process.into().is_some_and(|process| try_signal(process, signal));
    assert!(is_sent, "the process has ended before {signal:?}");
}

/// Sends a signal to a process that may have ended. Returns whether it was sent.
pub fn try_signal(process: u32, signal: Signal) -> bool {
    pid(process).is_some_and(|pid| kill_process(pid, signal).is_ok())
}

/// Whether a process exists.
pub fn is_running(process: u32) -> bool {
    pid(process).is_some_and(|pid| test_kill_process(pid).is_ok())
}

/// Whether the child of a killed program still runs. In a container without an init process, it
/// remains as a zombie after its end.
pub fn is_orphan_running(process: u32) -> bool {
    let status = std::fs::read_to_string(format!("/proc/{process}/stat"));
    status.is_ok_and(|status| !status.contains(") Z "))
}

fn pid(process: u32) -> Option<Pid> {
    Pid::from_raw(process.try_into().ok()?)
}
