//! A user with a working configuration, who changes it with commands.

use crate::support::lab::Lab;
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::harness::{TestOutput, TestProcess, wait_for};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

pub(crate) const ORG_TOKEN: &str = "cfut_forTheZoneExampleOrg0123456789abcdefghijklmnopq";
pub(crate) const NET_TOKEN: &str = "cfut_forTheZoneExampleNet0123456789abcdefghijklmnopq";
pub(crate) const NEW_TOKEN: &str = "cfut_alsoForTheZoneExampleOrg0123456789abcdefghijklm";

/// The address that the sources report.
pub(crate) const ADDRESS: &str = "203.0.113.7";

/// A user whose token is for one of two zones, and whose configuration has one name.
pub(crate) struct ConfiguredUser {
    pub(crate) lab: Lab,
}

impl ConfiguredUser {
    pub(crate) async fn new() -> Self {
        let lab = Lab::new().await;
        for (zone, token) in [("example.org", ORG_TOKEN), ("example.net", NET_TOKEN)] {
            lab.cloudflare.add_zone(FakeZone::new(zone));
            lab.cloudflare.add_token(token, FakePermissions::on([zone]));
        }
        lab.cloudflare.add_token(NEW_TOKEN, FakePermissions::on(["example.org"]));
        lab.cloudflare
            .add_record("example.org", FakeRecord::new("A", "www.example.org", "198.51.100.4"));
        let text =
            lab.config("confirm = false\nrecords = [\n  \"home.example.org\", # my router\n]");
        let table = "[providers.cloudflare]\n";
        lab.folder.file(
            "dynflare.toml",
            &text.replace(table, &format!("{table}token = \"file:token\"\n")),
        );
        let token = lab.folder.file("token", ORG_TOKEN);
        fs::set_permissions(token, fs::Permissions::from_mode(0o600)).expect("a file");
        let home = Self { lab };
        home.run(&["update"]).await;
        assert_eq!(home.addresses("home.example.org"), [ADDRESS]);
        home
    }

    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.lab.folder.path().join(name)
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap_or_default()
    }

    /// The words with the options that select the configuration and the state.
    pub(crate) fn words(&self, words: &[&str]) -> Vec<String> {
        let [config, state] =
            ["dynflare.toml", "state"].map(|name| self.path(name).display().to_string());
        [words, &["--config", &config, "--state-dir", &state]]
            .concat()
            .into_iter()
            .map(str::to_owned)
            .collect()
    }

    pub(crate) async fn run(&self, words: &[&str]) -> TestOutput {
        self.run_with(words, &[]).await
    }

    pub(crate) async fn run_with(&self, words: &[&str], variables: &[(&str, &str)]) -> TestOutput {
        let ran = dynflare(self.words(words)).envs(variables).run().await;
        assert!(!ran.stdout.contains("cfut_") && !ran.stderr.contains("cfut_"), "{ran:?}");
        ran
    }

    pub(crate) fn record(&self, name: &str) -> Option<FakeRecord> {
        let zone = name.split_once('.').expect("a name").1;
        self.lab.cloudflare.records(zone).into_iter().find(|record| record.name == name)
    }

    pub(crate) fn addresses(&self, name: &str) -> Vec<String> {
        self.lab.cloudflare.contents(name.split_once('.').expect("a name").1, name, "A")
    }

    /// The files next to the configuration with their contents, and the number of writes at the
    /// provider.
    pub(crate) fn everything(&self) -> (Vec<(String, String)>, usize) {
        let entries = fs::read_dir(self.lab.folder.path()).expect("a folder").flatten();
        let names = entries.map(|entry| entry.file_name().to_string_lossy().into_owned());
        let mut files: Vec<_> = names.map(|name| (self.read(&name), name)).collect();
        files.sort();
        (files, self.lab.cloudflare.writes().len())
    }
}

/// An ntfy server that refuses the first message, and the number of messages that it has received.
pub(crate) async fn ntfy() -> (TestHttpServer, Arc<AtomicUsize>) {
    let count = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&count);
    let server = TestHttpServer::http(handler(move |_| {
        let status = if counter.fetch_add(1, Ordering::Relaxed) == 0 { 403 } else { 200 };
        async move { reply(status, "{}") }
    }));
    (server.await, count)
}

pub(crate) const HOME: &str = "home.example.org";

impl ConfiguredUser {
    /// Runs a command line without quotes.
    pub(crate) async fn type_in(&self, line: &str) -> TestOutput {
        self.run(&line.split(' ').collect::<Vec<_>>()).await
    }

    pub(crate) fn edit(&self, old: &str, new: &str) {
        let text = self.read("dynflare.toml");
        assert!(text.contains(old), "{text}");
        self.lab.folder.file("dynflare.toml", &text.replacen(old, new, 1));
    }

    pub(crate) fn append(&self, text: &str) {
        self.lab.folder.file("dynflare.toml", &format!("{}\n{text}", self.read("dynflare.toml")));
    }

    /// The option that gives a command this token.
    pub(crate) fn token_option(&self, token: &str) -> String {
        format!("--token-file={}", self.lab.folder.file("given", token).display())
    }

    /// Starts a command behind another one, such as `unshare`.
    pub(crate) fn spawn(
        &self,
        behind: &[&str],
        line: &str,
        variables: &[(&str, &str)],
    ) -> TestProcess {
        let command = dynflare(self.words(&line.split(' ').collect::<Vec<_>>()));
        command.env("PATH", "/usr/bin:/bin").envs(variables).behind(behind).spawn()
    }

    /// Starts a daemon, and waits until it answers.
    pub(crate) async fn start_daemon(&self, variables: &[(&str, &str)]) -> TestProcess {
        let daemon = self.spawn(&[], "run", variables);
        wait_for(async || self.type_in("status --alive").await, |status| status.code == 0).await;
        daemon
    }
}

#[track_caller]
pub(crate) fn assert_says(ran: &TestOutput, expected: &str) {
    assert!(
        ran.stdout.contains(expected) || ran.stderr.contains(expected),
        "{expected:?} is missing in {ran:#?}"
    );
}
