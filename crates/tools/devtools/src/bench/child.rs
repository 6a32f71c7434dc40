//! Runs the program once and measures it, with the figures of the kernel (wait4).

use dynflare_testkit::signal::{Signal, try_signal};
use std::io::{BufRead as _, BufReader, Read as _};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use wait4::Wait4;

/// The duration, the CPU time and the memory of a run.
#[derive(Clone, Copy, Debug)]
pub(super) struct RunMeasurement {
    /// From before the start to after the end.
    pub(super) wall: Duration,
    /// User and system time of all threads.
    pub(super) cpu: Duration,
    /// The maximum memory in bytes. It is at least the memory of the process that started the run,
    /// so only [`run_apart`] measures it correctly.
    pub(super) memory: u64,
}

impl RunMeasurement {
    /// The text for another process.
    pub(super) fn figures(self) -> String {
        format!("{} {} {}", self.wall.as_micros(), self.cpu.as_micros(), self.memory)
    }
}

/// What ends a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RunEnd {
    /// The program ends by itself.
    Exit,
    /// The same, and its exit code may report a finding.
    Report,
    /// The program is a server. It is stopped as soon as it prints its address.
    Started,
}

/// The argument of [`measure_for_parent`] that selects [`RunEnd::Started`].
const UNTIL_STARTED: &str = "until-started";
/// The argument of [`measure_for_parent`] that selects [`RunEnd::Exit`].
const UNTIL_EXIT: &str = "until-exit";

/// Statistics of several durations.
pub(super) struct DurationStats {
    pub(super) least: Duration,
    pub(super) median: Duration,
    /// The 90th percentile.
    pub(super) p90: Duration,
}

impl DurationStats {
    /// The statistics of at least one duration.
    pub(super) fn of(durations: impl Iterator<Item = Duration>) -> Self {
        let mut sorted: Vec<Duration> = durations.collect();
        sorted.sort_unstable();
        let at =
            |part: usize| sorted.get((sorted.len() * part / 100).min(sorted.len() - 1)).copied();
        let at = |part| at(part).unwrap_or_default();
        Self { least: at(0), median: at(50), p90: at(90) }
    }
}

/// Runs the program until it ends.
pub(super) fn run(
    program: &Path,
    arguments: &[String],
    variables: &[(&str, String)],
) -> Result<RunMeasurement, String> {
    run_until(program, arguments, variables, RunEnd::Exit)
}

pub(super) fn run_until(
    program: &Path,
    arguments: &[String],
    variables: &[(&str, String)],
    end: RunEnd,
) -> Result<RunMeasurement, String> {
    let failed = |error: std::io::Error| format!("cannot run {}: {error}", program.display());
    let began = Instant::now();
    let mut child = Command::new(program)
        .args(arguments)
        .env_clear()
        .envs(variables.iter().map(|(name, value)| (name, value)))
        .stdin(Stdio::null())
        .stdout(if end == RunEnd::Started { Stdio::piped() } else { Stdio::null() })
        .stderr(Stdio::piped())
        .spawn()
        .map_err(failed)?;
    // The pipe stays open until the server has ended, because it may print more.
    let mut output = child.stdout.take().map(|output| BufReader::new(output).lines());
    if let Some(Ok(_address)) = output.as_mut().and_then(Iterator::next)
        && !try_signal(child.id(), Signal::TERM)
    {
        return Err("cannot stop the server".to_owned());
    }
    let mut errors = String::new();
    if let Some(mut stderr) = child.stderr.take() {
        stderr.read_to_string(&mut errors).map_err(failed)?;
    }
    let used = child.wait4().map_err(failed)?;
    let wall = began.elapsed();
    // The exit code 2 stands for a wrong command or configuration.
    let has_finding = end == RunEnd::Report && used.status.code().is_some_and(|code| code != 2);
    if !used.status.success() && !has_finding {
        return Err(format!("{}: {}\n{errors}", program.display(), used.status));
    }
    Ok(RunMeasurement {
        wall,
        cpu: used.rusage.utime + used.rusage.stime,
        memory: used.rusage.maxrss,
    })
}

/// Runs the program from a separate small process, without environment variables. The kernel counts
/// the memory of the process that starts a program as the program's own, and this process contains
/// the test servers.
pub(super) fn run_apart(
    program: &Path,
    arguments: &[&str],
    end: RunEnd,
) -> Result<RunMeasurement, String> {
    let failed = |error: std::io::Error| format!("cannot measure {}: {error}", program.display());
    let until = if end == RunEnd::Started { UNTIL_STARTED } else { UNTIL_EXIT };
    let mut command = Command::new(std::env::current_exe().map_err(failed)?);
    read_figures(command.args(["measure", until]).arg(program).args(arguments))
}

/// Runs a command that prints [`RunMeasurement::figures`].
pub(super) fn read_figures(command: &mut Command) -> Result<RunMeasurement, String> {
    let output = command
        .output()
        .map_err(|error| format!("cannot run {}: {error}", command.get_program().display()))?;
    let text = String::from_utf8_lossy(&output.stdout);
    let figures: Vec<u64> =
        text.split_whitespace().filter_map(|figure| figure.parse().ok()).collect();
    match figures.as_slice() {
        [wall, cpu, memory] if output.status.success() => Ok(RunMeasurement {
            wall: Duration::from_micros(*wall),
            cpu: Duration::from_micros(*cpu),
            memory: *memory,
        }),
        _ => Err(String::from_utf8_lossy(&output.stderr).into_owned()),
    }
}

/// The other side of [`run_apart`]: runs the program and returns the figures as text.
pub(crate) fn measure_for_parent(
    until: &str,
    program: &str,
    arguments: &[&str],
) -> Result<String, String> {
    let end = if until == UNTIL_STARTED { RunEnd::Started } else { RunEnd::Exit };
    let arguments: Vec<String> = arguments.iter().map(|argument| (*argument).to_owned()).collect();
    Ok(run_until(Path::new(program), &arguments, &[], end)?.figures())
}
