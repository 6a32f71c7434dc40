//! A command that gets nothing from the environment of the test.

use crate::harness::time_limit::{time_limit, with_limit};
use crate::harness::{TestOutput, TestProcess};
use crate::signal::{Signal, send_signal};
use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Instant;

/// The folders in which a wrapper is searched for. They are also its `PATH`.
const WRAPPER_FOLDERS: [&str; 4] = ["/usr/sbin", "/usr/bin", "/sbin", "/bin"];

/// A program with its arguments. It only has the variables that the test sets, and no input.
#[derive(Debug, Default)]
#[must_use]
pub struct TestCommand {
    /// The program, followed by its arguments.
    words: Vec<OsString>,
    variables: Vec<(OsString, OsString)>,
    wrapper: Vec<OsString>,
    directory: Option<PathBuf>,
    stdin: Option<Stdio>,
    stdout: Option<Stdio>,
}

impl TestCommand {
    /// A program without arguments. For Dynflare itself, the tests have the function `dynflare`.
    pub fn new(program: impl AsRef<OsStr>) -> Self {
        Self::default().arg(program)
    }

    /// Adds an argument.
    pub fn arg(self, argument: impl AsRef<OsStr>) -> Self {
        self.args([argument])
    }

    /// Adds arguments.
    pub fn args(mut self, arguments: impl IntoIterator<Item: AsRef<OsStr>>) -> Self {
        self.words.extend(arguments.into_iter().map(|word| word.as_ref().to_owned()));
        self
    }

    /// Sets an environment variable.
    pub fn env(mut self, name: impl AsRef<OsStr>, value: impl AsRef<OsStr>) -> Self {
        self.variables.push((name.as_ref().to_owned(), value.as_ref().to_owned()));
        self
    }

    /// Sets environment variables.
    pub fn envs(self, variables: &[(impl AsRef<OsStr>, impl AsRef<OsStr>)]) -> Self {
        variables.iter().fold(self, |command, (name, value)| command.env(name, value))
    }

    /// Sets the working directory.
    pub fn current_dir(mut self, directory: impl AsRef<Path>) -> Self {
        self.directory = Some(directory.as_ref().to_owned());
        self
    }

    /// Sets the standard input. With [`Stdio::piped`], the test can use [`TestProcess::type_in`].
    pub fn stdin(mut self, input: impl Into<Stdio>) -> Self {
        self.stdin = Some(input.into());
        self
    }

    /// Redirects the standard output, which the test then does not see.
    pub fn stdout(mut self, output: impl Into<Stdio>) -> Self {
        self.stdout = Some(output.into());
        self
    }

    /// Lets another command start this one, such as `unshare --net`. The wrapper gets the command
    /// as its last arguments. It does not get the variables, so `LD_PRELOAD` does not affect it.
    pub fn behind(mut self, wrapper: impl IntoIterator<Item: AsRef<OsStr>>) -> Self {
        self.wrapper.splice(..0, wrapper.into_iter().map(|word| word.as_ref().to_owned()));
        self
    }

    /// Runs the program to its end.
    pub async fn run(self) -> TestOutput {
        let output = tokio::task::spawn_blocking(|| self.run_blocking()).await;
        output.expect("the program has run")
    }

    /// Runs the program to its end. A signal that ends it fails the test.
    #[track_caller]
    pub fn run_blocking(self) -> TestOutput {
        // Shorter than the limit of the whole test, so that the failure shows the output.
        let limit = time_limit() / 2;
        let start = Instant::now();

        let mut command = self.into_command();
        let output = command.spawn().and_then(|child| {
            let id = child.id();
            with_limit(limit, move || send_signal(id, Signal::KILL), || child.wait_with_output())
        });

        let output = TestOutput::from_result(&command, output);
        assert!(start.elapsed() < limit, "the program has not ended within {limit:?}\n{output:?}");
        assert!(output.code >= 0, "a signal has ended the program\n{output:?}");

        output.keep_for_report();
        output
    }

    /// Starts the program in the background.
    #[track_caller]
    pub fn spawn(self) -> TestProcess {
        TestProcess::start(self.into_command())
    }

    /// The same, but standard error goes to standard output, which keeps the order of all lines.
    #[track_caller]
    pub fn spawn_with_one_output(self) -> TestProcess {
        self.behind(["sh", "-c", "exec \"$@\" 2>&1", "sh"]).spawn()
    }

    /// The command of the standard library, for a test that needs one of its other settings.
    pub fn into_command(self) -> Command {
        let mut command;
        if let Some((wrapper, arguments)) = self.wrapper.split_first() {
            command = Command::new(find_wrapper(wrapper));
            command.env_clear().env("PATH", WRAPPER_FOLDERS.join(":"));
            command.args(arguments).args(["env", "-i"]);
            for (name, value) in self.variables {
                command.arg([name, value].join(OsStr::new("=")));
            }
            command.args(self.words);
        } else {
            command = Command::new(&self.words[0]);
            command.env_clear().envs(self.variables).args(&self.words[1..]);
        }

        if let Some(directory) = self.directory {
            command.current_dir(directory);
        }
        command.stdin(self.stdin.unwrap_or_else(Stdio::null));
        command.stdout(self.stdout.unwrap_or_else(Stdio::piped)).stderr(Stdio::piped());
        command
    }
}

/// To search another `PATH` than its own, the standard library would fork the whole test program.
/// That is slow, and the simulations start thousands of commands.
fn find_wrapper(name: &OsStr) -> PathBuf {
    let candidates = WRAPPER_FOLDERS.map(|folder| Path::new(folder).join(name));
    candidates.into_iter().find(|file| file.is_file()).unwrap_or_else(|| name.into())
}

#[cfg(test)]
mod tests {
    use super::TestCommand;

    #[test]
    fn a_program_only_gets_the_variables_of_the_test() {
        let command = || TestCommand::new("env").env("NAME", "a b");
        let wrapper = ["sh", "-c", "echo \"wrapper:$NAME\"; exec \"$@\"", "sh"];

        command().run_blocking().exits(0).says("NAME=a b\n");
        command().behind(wrapper).run_blocking().exits(0).says("wrapper:\nNAME=a b\n");
    }

    #[test]
    #[should_panic(expected = "exit 3\"\nexit code: 3\nstdout:\none\n\nstderr:\ntwo\n")]
    fn a_failure_shows_the_command_and_both_outputs() {
        let script = "echo one; echo two >&2; exit 3";
        TestCommand::new("sh").args(["-c", script]).run_blocking().exits(0);
    }

    #[test]
    #[should_panic(expected = "a signal has ended the program")]
    fn a_crash_fails_the_test() {
        TestCommand::new("sh").args(["-c", "kill $$"]).run_blocking();
    }
}
