//! Starts a daemon of the real binary in a lab and follows its output.

use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::harness::{TestCommand, TestOutput, TestProcess, wait_for, wait_until};
use dynflare_testkit::signal::Signal;
use std::path::{Path, PathBuf};

/// The records of a daemon, unless a test sets others.
const RECORD: &str = "records = [\"cloudflare:example.org:A:home\"]";

/// A running daemon.
pub(crate) struct Daemon {
    pub(crate) state: PathBuf,
    pub(crate) process: TestProcess,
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
        let process = begin(&lab, &state, start);
        Self { state, process, lab }
    }

    /// Returns the state directory of a daemon in this lab. [`Lab::run`] uses another one.
    pub(crate) fn state(lab: &Lab) -> PathBuf {
        lab.folder.path().join("daemon-state")
    }

    /// Starts another daemon in place of one that was killed.
    pub(crate) fn again(&mut self, arguments: &[&str]) {
        self.process = begin(&self.lab, &self.state, &Start { arguments, ..Start::default() });
    }

    /// Returns the next line of standard output that contains `wanted`.
    #[track_caller]
    pub(crate) fn says(&mut self, wanted: &str) -> impl Future<Output = String> {
        self.process.says(wanted)
    }

    /// Runs another command with the daemon's state directory.
    pub(crate) async fn asked(&self, arguments: &[&str]) -> TestOutput {
        dynflare(arguments).env("STATE_DIRECTORY", &self.state).run().await
    }

    /// The same with the configuration and the token of the daemon.
    pub(crate) async fn task(&self, arguments: &[&str]) -> TestOutput {
        with_settings(&self.lab, &self.state, arguments).run().await
    }

    /// Returns the output of `dynflare status` as soon as it contains `wanted`.
    pub(crate) async fn shows(&self, wanted: &str) -> String {
        wait_for(async || self.asked(&["status"]).await.stdout, |status| status.contains(wanted))
            .await
    }

    /// Waits for the request that follows the first successful check.
    pub(crate) async fn has_verified_token(&self) {
        wait_until("the daemon verifies its token", async || {
            self.lab.cloudflare.log().iter().any(|request| request.path.contains("/verify"))
        })
        .await;
    }

    pub(crate) fn signal(&self, signal: Signal) {
        self.process.signal(signal);
    }

    /// Stops the daemon and returns what it wrote to standard error.
    pub(crate) async fn stop(mut self) -> String {
        self.signal(Signal::TERM);
        let output = self.process.finish().await.exits(0);

        assert!(!self.state.join("control.sock").exists(), "the daemon removes its socket");
        assert!(self.state.is_dir(), "the daemon keeps its state directory");
        output.stderr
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

fn begin(lab: &Lab, state: &Path, start: &Start<'_>) -> TestProcess {
    let command = with_settings(lab, state, &["run"]).args(start.arguments);
    command.env("TZ", "UTC").envs(start.variables).behind(start.behind).spawn()
}

fn with_settings(lab: &Lab, state: &Path, arguments: &[&str]) -> TestCommand {
    dynflare(arguments)
        .arg("--config")
        .arg(lab.folder.path().join("dynflare.toml"))
        .env("CLOUDFLARE_API_TOKEN", TOKEN)
        .env("STATE_DIRECTORY", state)
}
