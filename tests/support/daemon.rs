//! Starts a daemon of the real binary in a lab and follows its output.

use crate::support::lab::{Lab, Ran, TOKEN, program};
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::signal::{Signal, send_signal};
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader, Lines};
use tokio::process::{Child, ChildStdout, Command};

/// The records of a daemon, unless a test sets others.
const RECORD: &str = "records = [\"cloudflare:example.org:A:home\"]";

/// How long to wait for an expected message on a busy machine.
const MESSAGE_TIMEOUT: Duration = Duration::from_secs(60);

/// A running daemon.
pub(crate) struct Daemon {
    pub(crate) state: PathBuf,
    pub(crate) child: Child,
    lines: Lines<BufReader<ChildStdout>>,
    // The last field, so that the daemon is killed before its files are deleted.
    pub(crate) lab: Lab,
}

impl Daemon {
    /// Starts a daemon that manages one record at the fake Cloudflare.
    pub(crate) async fn start(arguments: &[&str]) -> Self {
        let lab = Lab::new().await;
        lab.cloudflare.add_zone(FakeZone::new("example.org"));
        let config = lab.config(RECORD);
        Self::start_in(lab, &Start { config: &config, arguments, ..Start::default() })
    }

    pub(crate) fn start_in(lab: Lab, start: &Start<'_>) -> Self {
        let state = Self::state(&lab);
        lab.folder.file("dynflare.toml", start.config);
        let (child, lines) = begin(&lab, &state, start);
        Self { state, child, lines, lab }
    }

    /// Returns the state directory of a daemon in this lab. [`Lab::run`] uses another one.
    pub(crate) fn state(lab: &Lab) -> PathBuf {
        lab.folder.path().join("daemon-state")
    }

    /// Starts another daemon in place of one that was killed.
    pub(crate) fn again(&mut self, arguments: &[&str]) {
        (self.child, self.lines) =
            begin(&self.lab, &self.state, &Start { arguments, ..Start::default() });
    }

    /// Returns the next line of standard output that contains `wanted`. Fails after a minute
    /// without it.
    pub(crate) async fn says(&mut self, wanted: &str) -> String {
        let mut others = String::new();
        let matching = async {
            loop {
                let line =
                    self.lines.next_line().await.expect("text").expect("the program continues");
                if line.contains(wanted) {
                    return line;
                }
                others.push_str(&line);
                others.push('\n');
            }
        };
        let found = tokio::time::timeout(MESSAGE_TIMEOUT, matching).await;
        found.unwrap_or_else(|_| panic!("no line contains {wanted:?}:\n{others}"))
    }

    /// Runs another command with the daemon's state directory.
    pub(crate) async fn asked(&self, arguments: &[&str]) -> Ran {
        let all = arguments.iter().map(|word| (*word).to_owned()).collect();
        program(all, vec![("STATE_DIRECTORY".to_owned(), self.state.display().to_string())]).await
    }

    /// The same with the configuration and the token of the daemon.
    pub(crate) async fn task(&self, arguments: &[&str]) -> Ran {
        let config = self.lab.folder.path().join("dynflare.toml").display().to_string();
        let all = [arguments, &["--config", &config]].concat();
        let variables = vec![
            ("CLOUDFLARE_API_TOKEN".to_owned(), TOKEN.to_owned()),
            ("STATE_DIRECTORY".to_owned(), self.state.display().to_string()),
        ];
        program(all.into_iter().map(str::to_owned).collect(), variables).await
    }

    /// Returns the output of `dynflare status` as soon as it contains `wanted`. Fails after a
    /// minute without it.
    pub(crate) async fn shows(&self, wanted: &str) -> String {
        let end = tokio::time::Instant::now() + MESSAGE_TIMEOUT;
        loop {
            let status = self.asked(&["status"]).await.stdout;
            if status.contains(wanted) {
                return status;
            }
            assert!(
                tokio::time::Instant::now() < end,
                "the status does not contain {wanted:?}:\n{status}"
            );
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    }

    /// Waits for the request that follows the first successful check. Fails after a minute without
    /// it.
    pub(crate) async fn has_verified_token(&self) {
        let wait = async {
            while !self.lab.cloudflare.log().iter().any(|request| request.path.contains("/verify"))
            {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        tokio::time::timeout(MESSAGE_TIMEOUT, wait).await.expect("the daemon verifies its token");
    }

    /// The reading end of the daemon's standard output.
    #[cfg(target_os = "linux")]
    pub(crate) fn stdout(&mut self) -> &ChildStdout {
        self.lines.get_mut().get_ref()
    }

    pub(crate) fn signal(&self, signal: Signal) {
        send_signal(self.child.id(), signal);
    }

    /// Stops the daemon and returns what it wrote to standard error.
    pub(crate) async fn stop(mut self) -> String {
        self.signal(Signal::TERM);
        let mut output = String::new();
        let mut error = self.child.stderr.take().expect("a pipe");
        error.read_to_string(&mut output).await.expect("text");
        let status = self.child.wait().await.expect("the process ends");
        assert_eq!(status.code(), Some(0), "{output}");
        assert!(!self.state.join("control.sock").exists(), "the daemon removes its socket");
        assert!(self.state.is_dir(), "the daemon keeps its state directory");
        output
    }
}

/// How a daemon is started.
#[derive(Default)]
pub(crate) struct Start<'a> {
    pub(crate) config: &'a str,
    pub(crate) arguments: &'a [&'a str],
    pub(crate) variables: &'a [(&'a str, String)],
    /// A command line that executes the program, if it is not started directly.
    pub(crate) behind: &'a [&'a str],
}

fn begin(lab: &Lab, state: &Path, start: &Start<'_>) -> (Child, Lines<BufReader<ChildStdout>>) {
    let mut argv = start.behind.iter().copied().chain([env!("CARGO_BIN_EXE_dynflare")]);
    let mut child = Command::new(argv.next().expect("the command line contains the program"))
        .args(argv)
        .args(["run", "--config"])
        .arg(lab.folder.path().join("dynflare.toml"))
        .args(start.arguments)
        .env_clear()
        .env("CLOUDFLARE_API_TOKEN", TOKEN)
        .env("STATE_DIRECTORY", state)
        .env("TZ", "UTC")
        .envs(start.variables.iter().map(|(name, value)| (name, value)))
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .expect("the program starts");
    let lines = BufReader::new(child.stdout.take().expect("a pipe")).lines();
    (child, lines)
}
