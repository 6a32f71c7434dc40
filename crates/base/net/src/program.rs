//! Runs a program on this machine once, for a source, a notification or a provider.
//!
//! The program runs without a shell in its own process group. It is killed together with its child
//! processes if it takes too long, if it prints too much, or if the caller drops the future. The
//! caller interprets the result.

use crate::debug_log::DebugEntry;
use crate::error::os_error_text;
use crate::system::process_limits::{UNIT_INPUT_VARIABLE, check_may_start_program};
use dynflare_core::fault::{Fault, FaultClass};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWriteExt};
use tokio::process::{Child, Command};

/// The maximum size of the error output that is kept, in bytes.
const MAX_ERROR_OUTPUT: u64 = 4096;

/// How long child processes may keep the output open after the program has ended.
const OUTPUT_GRACE_PERIOD: Duration = Duration::from_millis(200);

/// The maximum length of an error message from the program, in characters.
const MAX_MESSAGE: usize = 200;

/// The program to run.
#[derive(Debug)]
pub struct ProgramCommand<'c> {
    /// The program and its arguments.
    pub argv: &'c [String],
    /// The environment variables that it does not get.
    pub excluded_variables: &'c [String],
    /// Additional environment variables.
    pub extra_variables: Vec<(&'static str, String)>,
    /// Its standard input.
    pub input: Option<String>,
    /// The maximum size of its output in bytes, or `None` if the output is not needed.
    pub limit: Option<usize>,
    /// The timeout.
    pub timeout: Duration,
}

/// The result of a program that has ended.
#[derive(Debug)]
pub struct ProgramOutput {
    /// How it has ended.
    pub status: ExitStatus,
    /// Its standard output.
    pub stdout: String,
    stderr: String,
}

/// The reason why the program did not end by itself.
#[derive(Debug)]
pub enum ProgramCommandError {
    /// It could not be started, for this reason.
    Start(String),
    /// It has exceeded the timeout.
    TimedOut,
    /// It has printed more than this number of bytes.
    OutputTooLarge(usize),
    /// Waiting for it failed, for this reason.
    WaitFailed(String),
}

impl ProgramOutput {
    /// The fault of the program `name`, which has ended without success.
    pub fn to_fault(&self, name: &str, class: FaultClass) -> Fault {
        let fault = Fault::new(class, format!("{name} failed"));
        Fault { said: self.last_error_line(), ..fault.with_status(self.status.to_string()) }
    }

    /// The last line of its error output, shortened if necessary.
    pub fn last_error_line(&self) -> Option<String> {
        let last = self.stderr.lines().rfind(|line| !line.trim().is_empty())?;
        Some(last.trim().chars().take(MAX_MESSAGE).collect())
    }
}

impl ProgramCommandError {
    /// The fault of this program. What a timeout means depends on whether the program has effects.
    pub fn to_fault(&self, command: &ProgramCommand<'_>, timeout_class: FaultClass) -> Fault {
        let class = match self {
            Self::Start(_) => FaultClass::Invalid,
            Self::TimedOut => timeout_class,
            Self::OutputTooLarge(_) | Self::WaitFailed(_) => FaultClass::Unexpected,
        };
        Fault::new(class, self.sentence(command))
    }

    /// The error message for this program.
    pub fn sentence(&self, command: &ProgramCommand<'_>) -> String {
        let name = command.name();
        match self {
            Self::Start(reason) => format!("cannot start {name}: {reason}"),
            Self::TimedOut => {
                format!(
                    "{name} did not end within {} s and was killed",
                    command.timeout.as_secs_f64()
                )
            }
            Self::OutputTooLarge(limit) => format!("{name} printed more than {limit} bytes"),
            Self::WaitFailed(reason) => format!("cannot wait for {name}: {reason}"),
        }
    }
}

impl ProgramCommand<'_> {
    /// The name of the program in messages. The arguments are left out, because they may contain a
    /// password.
    pub fn name(&self) -> &str {
        self.argv.first().map_or("the program", String::as_str)
    }

    /// Runs the program until it ends.
    pub async fn run(&self) -> Result<ProgramOutput, ProgramCommandError> {
        let entry = DebugEntry::for_path("RUN", self.name());
        let result = self.run_to_end().await;
        entry.finish(|| match &result {
            Ok(output) => output.status.to_string(),
            Err(error) => error.sentence(self),
        });
        result
    }

    async fn run_to_end(&self) -> Result<ProgramOutput, ProgramCommandError> {
        let mut process =
            self.spawn().map_err(|error| ProgramCommandError::Start(os_error_text(&error)))?;
        let output =
            tokio::time::timeout(self.timeout, process.end(self.input.as_deref(), self.limit))
                .await;
        output.unwrap_or(Err(ProgramCommandError::TimedOut))
    }

    fn spawn(&self) -> std::io::Result<ProcessGroup> {
        let mut command = Command::new(self.name());
        command
            .args(self.argv.iter().skip(1))
            .stdin(if self.input.is_some() { Stdio::piped() } else { Stdio::null() })
            .stdout(if self.limit.is_some() { Stdio::piped() } else { Stdio::null() })
            .stderr(Stdio::piped());
        for name in self.excluded_variables {
            command.env_remove(name);
        }
        command.envs(self.extra_variables.iter().map(|(name, value)| (*name, value)));
        ProcessGroup::spawn(&mut command)
    }
}

/// A running program. If it is dropped, it is killed with its process group.
#[derive(Debug)]
pub struct ProcessGroup(pub Child);

impl ProcessGroup {
    /// Starts a program in its own process group.
    pub fn spawn(command: &mut Command) -> std::io::Result<Self> {
        check_may_start_program()?;
        #[cfg(unix)]
        command.process_group(0);
        command.env_remove(UNIT_INPUT_VARIABLE).kill_on_drop(true).spawn().map(Self)
    }

    /// Whether the program has exited with an error. It keeps its process ID, so that dropping the
    /// group still ends its child processes.
    #[cfg(unix)]
    pub fn has_failed(&mut self) -> bool {
        use rustix::process::{Pid, WaitId, WaitIdOptions, waitid};
        let id = self.0.id().and_then(|id| i32::try_from(id).ok()).and_then(Pid::from_raw);
        let Some(id) = id else { return false };

        let options = WaitIdOptions::EXITED | WaitIdOptions::NOHANG | WaitIdOptions::NOWAIT;
        let status = waitid(WaitId::Pid(id), options).ok().flatten();
        status.is_some_and(|status| status.exit_status() != Some(0))
    }

    /// Whether the program has exited with an error.
    #[cfg(not(unix))]
    pub fn has_failed(&mut self) -> bool {
        self.0.try_wait().ok().flatten().is_some_and(|status| !status.success())
    }

    async fn end(
        &mut self,
        input: Option<&str>,
        limit: Option<usize>,
    ) -> Result<ProgramOutput, ProgramCommandError> {
        let (stdin, stdout, stderr) =
            (self.0.stdin.take(), self.0.stdout.take(), self.0.stderr.take());
        let write_input = async {
            if let (Some(mut stdin), Some(input)) = (stdin, input) {
                // A program need not read its input.
                let _ = stdin.write_all(input.as_bytes()).await;
            }
        };
        let (mut stdout_bytes, mut stderr_bytes) = (Vec::new(), Vec::new());
        let limit = limit.unwrap_or_default();
        let mut reading = Box::pin(async {
            let read_errors = async {
                read_stderr(stderr, &mut stderr_bytes).await;
                Ok(())
            };
            tokio::try_join!(read_stdout(stdout, limit, &mut stdout_bytes), read_errors).map(drop)
        });
        let mut is_read = false;
        let ((), status) = {
            let finished = async { tokio::join!(write_input, self.0.wait()) };
            tokio::pin!(finished);
            tokio::select! {
                ended = &mut finished => ended,
                all = &mut reading => {
                    all?;
                    is_read = true;
                    finished.await
                }
            }
        };
        if !is_read {
            // Child processes that are still running may keep the pipes open indefinitely.
            if let Ok(result) = tokio::time::timeout(OUTPUT_GRACE_PERIOD, &mut reading).await {
                result?;
            }
        }
        drop(reading);
        let status =
            status.map_err(|error| ProgramCommandError::WaitFailed(os_error_text(&error)))?;
        let text = |bytes: Vec<u8>| String::from_utf8_lossy(&bytes).into_owned();
        Ok(ProgramOutput { status, stdout: text(stdout_bytes), stderr: text(stderr_bytes) })
    }
}

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        // Without a process ID, the program has ended. Its remaining child processes are meant to
        // continue.
        #[cfg(unix)]
        {
            use rustix::process::{Pid, Signal, kill_process_group};
            let group = self.0.id().and_then(|id| i32::try_from(id).ok()).and_then(Pid::from_raw);
            if let Some(group) = group {
                // An error means that no process is left.
                let _ = kill_process_group(group, Signal::KILL);
            }
        }
    }
}

/// Reads the standard output.
async fn read_stdout(
    output: Option<impl AsyncRead + Unpin>,
    limit: usize,
    buffer: &mut Vec<u8>,
) -> Result<(), ProgramCommandError> {
    let Some(output) = output else { return Ok(()) };
    let result = output.take(limit as u64 + 1).read_to_end(buffer).await;
    result.map_err(|error| ProgramCommandError::WaitFailed(os_error_text(&error)))?;
    if buffer.len() > limit { Err(ProgramCommandError::OutputTooLarge(limit)) } else { Ok(()) }
}

/// Reads the beginning of the error output. The rest is discarded, so that the program never
/// blocks.
async fn read_stderr(output: Option<impl AsyncRead + Unpin>, buffer: &mut Vec<u8>) {
    let Some(output) = output else { return };
    let mut limited = output.take(MAX_ERROR_OUTPUT);
    // Errors are ignored, because the exit status shows whether the program was successful.
    let _ = limited.read_to_end(buffer).await;
    let _ = tokio::io::copy(&mut limited.into_inner(), &mut tokio::io::sink()).await;
}
