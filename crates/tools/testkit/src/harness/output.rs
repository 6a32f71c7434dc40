//! The result of a program that has ended.

use std::fmt;
use std::io;
use std::os::unix::process::ExitStatusExt as _;
use std::process::{Command, ExitStatus, Output};

/// The exit code and both outputs of a command.
#[derive(Clone)]
pub struct TestOutput {
    /// The command line with its variables.
    pub command: String,
    /// The exit code, or the negative number of the signal that has ended the program.
    pub code: i32,
    /// The standard output.
    pub stdout: String,
    /// The standard error.
    pub stderr: String,
}

#[expect(clippy::return_self_not_must_use, reason = "any check can be the last one of a chain")]
impl TestOutput {
    /// Runs a command of the standard library to its end.
    #[track_caller]
    pub fn of(command: &mut Command) -> Self {
        let output = command.output();
        Self::from_result(command, output)
    }

    #[track_caller]
    pub(super) fn from_result(command: &Command, output: io::Result<Output>) -> Self {
        let command = format!("{command:?}");
        let output = output.unwrap_or_else(|error| panic!("cannot start {command}: {error}"));

        let [stdout, stderr] = [output.stdout, output.stderr]
            .map(|bytes| String::from_utf8_lossy(&bytes).into_owned());
        Self { command, code: exit_code(output.status), stdout, stderr }
    }

    /// Checks the exit code.
    #[track_caller]
    pub fn exits(self, code: i32) -> Self {
        assert!(self.code == code, "expected the exit code {code}\n{self:?}");
        self
    }

    /// Checks that standard output equals `text`.
    #[track_caller]
    pub fn says(self, text: &str) -> Self {
        assert_eq!(self.stdout, text, "\n{self:?}");
        self
    }

    /// Checks that standard error equals `text`.
    #[track_caller]
    pub fn warns(self, text: &str) -> Self {
        assert_eq!(self.stderr, text, "\n{self:?}");
        self
    }

    /// Standard output, followed by standard error.
    pub fn text(&self) -> String {
        format!("{}{}", self.stdout, self.stderr)
    }

    #[expect(clippy::print_stdout, reason = "Cargo only shows this if the test fails")]
    pub(super) fn keep_for_report(&self) {
        println!("{self:?}");
    }
}

impl fmt::Debug for TestOutput {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { command, code, stdout, stderr } = self;
        write!(formatter, "$ {command}\nexit code: {code}\nstdout:\n{stdout}\nstderr:\n{stderr}")
    }
}

pub(super) fn exit_code(status: ExitStatus) -> i32 {
    status.code().unwrap_or_else(|| -status.signal().expect("an exit code or a signal"))
}
