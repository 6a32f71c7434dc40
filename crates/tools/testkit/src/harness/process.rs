//! A program that runs in the background, such as a daemon.

use crate::harness::output::{TestOutput, exit_code};
use crate::harness::pipes::OutputStream::{Stderr, Stdout};
use crate::harness::pipes::{OutputPipes, OutputStream};
use crate::harness::wait::{PATIENCE, poll, poll_blocking};
use crate::signal::{Signal, send_signal};
use std::fmt;
use std::io::Write as _;
use std::panic::Location;
use std::process::{Child, Command};
use std::sync::Arc;
use std::time::Duration;

/// A running program. It is killed when the value is dropped, and a failed test then prints its
/// command and output.
///
/// The functions that wait for a line skip the lines before it, so a test expects lines in their
/// order.
pub struct TestProcess {
    command: String,
    child: Child,
    pipes: Arc<OutputPipes>,
    patience: Duration,
}

impl TestProcess {
    /// Starts a command of the standard library, and follows those outputs that are pipes.
    #[track_caller]
    pub fn start(mut command: Command) -> Self {
        let child = command.spawn();
        let command = format!("{command:?}");
        let mut child = child.unwrap_or_else(|error| panic!("cannot start {command}: {error}"));

        let pipes = OutputPipes::follow(&mut child);
        Self { command, child, pipes, patience: PATIENCE }
    }

    /// Changes how long the test waits for a line or for the end.
    #[must_use]
    pub fn with_patience(mut self, patience: Duration) -> Self {
        self.patience = patience;
        self
    }

    /// The process ID.
    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Sends a signal.
    #[track_caller]
    pub fn signal(&self, signal: Signal) {
        send_signal(self.id(), signal);
    }

    /// Writes to standard input, which must be a pipe.
    #[track_caller]
    pub fn type_in(&mut self, text: &str) {
        let input = self.child.stdin.as_mut().expect("standard input is a pipe");
        // A program may end without reading its input.
        let _unread = input.write_all(text.as_bytes());
    }

    /// Waits for a line of standard output that contains `wanted`, and returns it.
    #[track_caller]
    pub fn says(&self, wanted: &str) -> impl Future<Output = String> {
        self.wait_for_line(&[Stdout], wanted, Location::caller())
    }

    /// The same for standard error.
    #[track_caller]
    pub fn warns(&self, wanted: &str) -> impl Future<Output = String> {
        self.wait_for_line(&[Stderr], wanted, Location::caller())
    }

    /// The same for both outputs.
    #[track_caller]
    pub fn logs(&self, wanted: &str) -> impl Future<Output = String> {
        self.wait_for_line(&[Stdout, Stderr], wanted, Location::caller())
    }

    /// Waits for a line of either output that contains `wanted`, and returns it.
    #[track_caller]
    pub fn logs_blocking(&self, wanted: &str) -> String {
        let search = || self.next_line(&[Stdout, Stderr], wanted);
        let Some(line) = poll_blocking(self.patience, search, Option::is_some) else {
            panic!("no line contains {wanted:?}");
        };
        line
    }

    async fn wait_for_line(
        &self,
        streams: &[OutputStream],
        wanted: &str,
        caller: &Location<'_>,
    ) -> String {
        let search = async || self.next_line(streams, wanted);
        let line = poll(self.patience, search, Option::is_some).await;
        line.unwrap_or_else(|| panic!("timeout at {caller}: no line contains {wanted:?}"))
    }

    fn next_line(&self, streams: &[OutputStream], wanted: &str) -> Option<String> {
        let has_ended = self.pipes.are_closed();
        let line = self.pipes.next_line(streams, wanted);
        assert!(line.is_some() || !has_ended, "the program has ended without {wanted:?}");
        line
    }

    /// Both outputs so far.
    pub fn log(&self) -> String {
        self.pipes.text(&[Stdout, Stderr])
    }

    /// Makes each further write of the program block, as if nothing read its log.
    pub fn block_output(&self) {
        self.pipes.block();
    }

    /// Reads the output again after [`Self::block_output`].
    pub fn unblock_output(&self) {
        self.pipes.unblock();
    }

    /// Whether the program has not ended yet.
    pub fn is_running(&mut self) -> bool {
        self.child.try_wait().expect("the process is a child of the test").is_none()
    }

    /// Kills the program, and waits until it is gone.
    pub fn kill(&mut self) {
        // An error means that the process has already ended.
        let _ended = self.child.kill();
        let _ended = self.child.wait();
    }

    /// Closes standard input, and waits until the program ends.
    pub async fn finish(&mut self) -> TestOutput {
        self.child.stdin = None;
        let output = poll(self.patience, async || self.output(), Option::is_some).await;
        output.unwrap_or_else(|| panic!("the program does not end"))
    }

    /// Closes standard input, and waits until the program ends.
    pub fn finish_blocking(&mut self) -> TestOutput {
        self.child.stdin = None;
        let output = poll_blocking(self.patience, || self.output(), Option::is_some);
        output.unwrap_or_else(|| panic!("the program does not end"))
    }

    /// The result, if the program has ended and all of its output has arrived.
    fn output(&mut self) -> Option<TestOutput> {
        let status = self.child.try_wait().expect("the process is a child of the test")?;
        if !self.pipes.are_closed() {
            return None;
        }

        let output = TestOutput {
            command: self.command.clone(),
            code: exit_code(status),
            stdout: self.pipes.text(&[Stdout]),
            stderr: self.pipes.text(&[Stderr]),
        };
        output.keep_for_report();
        Some(output)
    }
}

impl fmt::Debug for TestProcess {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [stdout, stderr] = [Stdout, Stderr].map(|stream| self.pipes.text(&[stream]));
        write!(formatter, "$ {}\nstdout:\n{stdout}\nstderr:\n{stderr}", self.command)
    }
}

impl Drop for TestProcess {
    #[expect(clippy::print_stdout, reason = "this belongs to the report of a failed test")]
    fn drop(&mut self) {
        self.kill();
        if std::thread::panicking() {
            println!("{self:?}");
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::harness::{TestCommand, TestProcess};
    use std::process::Stdio;
    use std::time::Duration;

    fn shell(script: &str) -> TestProcess {
        TestCommand::new("sh").args(["-c", script]).stdin(Stdio::piped()).spawn()
    }

    #[dynflare_testkit::test]
    async fn finds_each_line_once_and_only_in_its_own_output() {
        let mut process = shell("echo line 1 >&2; echo line 2; echo line 3; exit 4");

        assert_eq!(process.says("line").await, "line 2");
        assert_eq!(process.says("line").await, "line 3");
        assert_eq!(process.warns("line").await, "line 1");
        process.finish().await.exits(4).says("line 2\nline 3\n").warns("line 1\n");
    }

    #[test]
    #[should_panic(expected = "the program has ended without \"two\"")]
    fn does_not_wait_for_a_line_of_a_program_that_has_ended() {
        shell("echo one").logs_blocking("two");
    }

    #[test]
    #[should_panic(expected = "no line contains \"two\"")]
    fn gives_up_on_a_silent_program() {
        shell("read line").with_patience(Duration::ZERO).logs_blocking("two");
    }

    #[test]
    fn a_blocked_output_stops_a_program_that_writes() {
        let mut process = shell("read line; echo $line");
        process.block_output();
        process.type_in("one\n");
        std::thread::sleep(Duration::from_millis(200));
        assert!(process.is_running());

        process.unblock_output();
        assert_eq!(process.finish_blocking().exits(0).stdout.trim(), "one");
    }
}
