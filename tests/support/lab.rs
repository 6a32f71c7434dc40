//! The test environment for the real binary: echo sources on loopback, a fake Cloudflare, and only
//! the environment variables that a test sets.

use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions};
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestCommand, TestOutput};
use dynflare_testkit::http_server::TestHttpServer;
use std::fmt::Write as _;
use tokio::sync::watch;

/// A token with all permissions.
pub(crate) const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

/// The built-in sources whose URLs the lab replaces. Each has a different operator.
pub(crate) const OPERATED: [&str; 5] = ["akamai", "amazon", "hetzner", "ipify", "mullvad"];

/// The test servers and a directory for files.
pub(crate) struct Lab {
    pub(crate) cloudflare: FakeCloudflare,
    pub(crate) sources: Vec<FakeEcho>,
    pub(crate) folder: Folder,
    api: TestHttpServer,
}

impl Lab {
    /// Starts five sources that report 203.0.113.7, and a fake Cloudflare without zones.
    pub(crate) async fn new() -> Self {
        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        let api = TestHttpServer::http(cloudflare.handler()).await;
        let mut sources = Vec::new();
        for id in OPERATED {
            sources.push(FakeEcho::http(said(id, "203.0.113.7")).await);
        }
        Self { cloudflare, sources, folder: Folder::new(), api }
    }

    /// The base URL of the fake Cloudflare, without the path of its API.
    #[cfg(unix)]
    pub(crate) fn api(&self) -> &str {
        self.api.base()
    }

    /// Makes a source report an address in its own response format.
    pub(crate) fn say(&self, source: usize, address: &str) {
        self.sources[source].set_answer(said(OPERATED[source], address));
    }

    /// The same, but the source only answers after the test has dropped the returned value.
    #[must_use]
    pub(crate) fn say_later(&self, source: usize, address: &str) -> watch::Sender<()> {
        let (answer, hold) = said(OPERATED[source], address).held();
        self.sources[source].set_answer(answer);
        hold
    }

    /// The configuration for the test servers, with `more` at the top.
    pub(crate) fn config(&self, more: &str) -> String {
        self.config_at(more, self.api.base())
    }

    /// The same configuration with another base URL for Cloudflare.
    pub(crate) fn config_at(&self, more: &str, api: &str) -> String {
        let pool: Vec<String> = OPERATED.iter().map(|id| format!("{id:?}")).collect();
        // Without a closed network, the real name servers of example.org would contradict the fake
        // Cloudflare.
        let confirm = if more.contains("confirm =") { "" } else { "confirm = false" };
        let mut text = format!(
            "version = 1\n\
             {more}\n\
             pool = [{}]\n\
             allow = [\"203.0.113.0/24\", \"198.51.100.0/24\", \"2001:db8::/32\"]\n\
             {confirm}\n\
             [providers.cloudflare]\n\
             base_url = \"{}/client/v4\"\n",
            pool.join(", "),
            api
        );
        for (id, source) in OPERATED.iter().zip(&self.sources) {
            write!(text, "\n[sources.{id}]\nurl = \"{}\"\n", source.base())
                .expect("writing to a String");
        }
        text
    }

    /// The program with this complete configuration, the token, and a state directory.
    pub(crate) fn command(&self, config: &str, arguments: &[&str]) -> TestCommand {
        dynflare(["--config"])
            .arg(self.folder.file("dynflare.toml", config))
            .args(arguments)
            .env("CLOUDFLARE_API_TOKEN", TOKEN)
            .env("STATE_DIRECTORY", self.folder.path().join("state"))
    }

    /// Runs the program with `more` at the top of the configuration.
    pub(crate) async fn run(&self, more: &str, arguments: &[&str]) -> TestOutput {
        self.command(&self.config(more), arguments).run().await
    }

    /// Runs the program for these records.
    pub(crate) async fn update(&self, records: &[&str], arguments: &[&str]) -> TestOutput {
        let list: Vec<String> = records.iter().map(|record| format!("{record:?}")).collect();
        self.run(&format!("records = [{}]", list.join(", ")), arguments).await
    }
}

fn said(id: &str, address: &str) -> EchoAnswer {
    match id {
        "mullvad" => {
            EchoAnswer::Text(format!("{{\"ip\":\"{address}\",\"mullvad_exit_ip\":false}}"))
        }
        _ => EchoAnswer::address(address),
    }
}
