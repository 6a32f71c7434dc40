//! Creates and removes network namespaces, and runs commands and threads inside.

use crate::process::command;
use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};
use std::fs::{self, File};
use std::io::Write as _;
use std::os::fd::AsFd as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::thread;

/// The directory with the files of all namespaces. The last namespace deletes it.
const ETC_NETNS: &str = "/etc/netns";

/// The prefix of all namespaces that the testkit creates.
const PREFIX: &str = "dfl-";

/// A namespace managed by `ip netns`, and the directory with its own versions of files in `/etc`.
#[derive(Debug)]
pub(super) struct Namespace {
    name: String,
}

impl Namespace {
    /// Creates `dfl-<process>-<number>-<place>` with the loopback device up. Disables duplicate
    /// address detection, which would delay every IPv6 address by a second.
    pub(super) fn new(number: u32, host: &str) -> Result<Self, String> {
        let name = format!("{PREFIX}{}-{number}-{host}", std::process::id());
        run(command("ip").args(["netns", "add", &name]))?;
        let namespace = Self { name };
        namespace.batch("link set lo up")?;
        namespace.proc("net/ipv6/conf/default/accept_dad", "0")?;
        Ok(namespace)
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }

    /// Prepares a program that runs inside.
    pub(super) fn command(&self, program: &str) -> Command {
        let mut inside = command("ip");
        inside.args(["netns", "exec", &self.name]).arg(command(program).get_program());
        inside
    }

    /// Runs lines of `ip` commands without the word `ip`. Empty lines are ignored.
    pub(super) fn batch(&self, lines: &str) -> Result<(), String> {
        feed(command("ip").args(["-n", &self.name, "-batch", "-"]), lines)
    }

    /// Runs an `nft` script.
    pub(super) fn nft(&self, script: &str) -> Result<(), String> {
        feed(self.command("nft").args(["-f", "-"]), script)
    }

    /// Sets a value below `/proc/sys`.
    pub(super) fn proc(&self, file: &str, value: &str) -> Result<(), String> {
        let path = Path::new("/proc/sys").join(file);
        // Files below `net` belong to the namespace of the thread that opens them.
        self.enter(move || {
            fs::write(&path, value).map_err(|error| format!("{}: {error}", path.display()))
        })
    }

    /// Runs a closure on a thread inside. Sockets created there stay in the namespace, even if
    /// other threads use them later.
    pub(super) fn enter<T: Send>(&self, inside: impl FnOnce() -> T + Send) -> T {
        let handle =
            File::open(Path::new("/run/netns").join(&self.name)).expect("the namespace is there");
        let enter = || {
            move_into_link_name_space(handle.as_fd(), Some(LinkNameSpaceType::Network))
                .expect("root may enter a namespace");
            inside()
        };
        thread::scope(|scope| match scope.spawn(enter).join() {
            Ok(done) => done,
            Err(panic) => std::panic::resume_unwind(panic),
        })
    }

    /// Writes a file that programs inside see as `/etc/<file>`. Running programs see a change only
    /// if the file existed when they started.
    pub(super) fn etc(&self, file: &str, text: &str) -> Result<(), String> {
        let _lock = lock_etc();
        let folder = folder(&self.name);
        fs::create_dir_all(&folder)
            .and_then(|()| fs::write(folder.join(file), text))
            .map_err(|error| format!("{}: {error}", folder.display()))
    }
}

impl Drop for Namespace {
    fn drop(&mut self) {
        remove(&self.name);
    }
}

/// The directory whose files `ip netns exec` mounts over those in `/etc`.
fn folder(name: &str) -> PathBuf {
    Path::new(ETC_NETNS).join(name)
}

/// Keeps the tests of all processes from deleting [`ETC_NETNS`] while one of them creates it.
fn lock_etc() -> File {
    let shared = File::open(std::env::temp_dir()).expect("the temporary directory exists");
    shared.lock().expect("a directory can be locked");
    shared
}

fn remove(name: &str) {
    // If this fails, the next call of [`sweep`] tries again.
    let _gone = run(command("ip").args(["netns", "del", name]));
    let _gone = fs::remove_dir_all(folder(name));

    let _lock = lock_etc();
    let _still_in_use = fs::remove_dir(ETC_NETNS);
}

/// Removes the namespaces of test processes that were killed.
pub(super) fn sweep() {
    let entries = ["/run/netns", ETC_NETNS].into_iter().flat_map(fs::read_dir).flatten();
    for name in entries.flatten().filter_map(|entry| entry.file_name().into_string().ok()) {
        let maker =
            name.strip_prefix(PREFIX).and_then(|rest| rest.split('-').next()?.parse::<u32>().ok());
        if maker.is_some_and(|process| !Path::new("/proc").join(process.to_string()).exists()) {
            remove(&name);
        }
    }
}

/// Whether this machine allows the creation of namespaces.
pub(super) fn can_be_made() -> bool {
    let probe = format!("{PREFIX}{}-probe", std::process::id());
    let made = run(command("ip").args(["netns", "add", &probe])).is_ok();
    remove(&probe);
    made
}

fn run(command: &mut Command) -> Result<(), String> {
    let output =
        command.stdin(Stdio::null()).output().map_err(|error| format!("{command:?}: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    Err(format!("{command:?}: {}", String::from_utf8_lossy(&output.stderr)))
}

fn feed(command: &mut Command, text: &str) -> Result<(), String> {
    let fault = |error: &dyn std::fmt::Display| format!("{error}, fed with:\n{text}");
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .map_err(|error| fault(&error))?;
    if let Some(mut pipe) = child.stdin.take() {
        let lines = text.lines().map(str::trim_start).filter(|line| !line.is_empty());
        let text: String = lines.flat_map(|line| [line, "\n"]).collect();
        pipe.write_all(text.as_bytes()).map_err(|error| fault(&error))?;
    }
    let output = child.wait_with_output().map_err(|error| fault(&error))?;
    if output.status.success() {
        return Ok(());
    }
    Err(fault(&String::from_utf8_lossy(&output.stderr)))
}
