//! Runs daemons with servers on this machine: sources of four operators over TLS, and a fake
//! Cloudflare.

use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeZone};
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::nameserver::{KEYS, TestNameServer, ZONE};
use dynflare_testkit::signal::{Signal, try_signal};
use dynflare_testkit::tls::CertificateAuthority;
use std::fmt::Write as _;
use std::io::{BufRead as _, BufReader, Lines};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

/// Built-in sources that return only an address. Local servers replace them.
pub(super) const OPERATORS: [&str; 4] = ["akamai", "amazon", "hetzner", "ipify"];

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

/// Servers on loopback, and a folder for the daemons, which run one after another.
pub(super) struct DaemonEnvironment {
    pub(super) runtime: tokio::runtime::Runtime,
    sources: Vec<FakeEcho>,
    _api: TestHttpServer,
    api: String,
    folder: Folder,
}

impl DaemonEnvironment {
    pub(super) fn new() -> Result<Self, String> {
        let runtime =
            tokio::runtime::Runtime::new().map_err(|error| format!("cannot start: {error}"))?;
        let authority = CertificateAuthority::new();
        let identity = authority.loopback();
        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        cloudflare.add_zone(FakeZone::new(ZONE));
        let (sources, server) = runtime.block_on(async {
            let mut sources = Vec::new();
            for _ in OPERATORS {
                sources.push(FakeEcho::https(&identity, EchoAnswer::address("203.0.113.7")).await);
            }
            (sources, TestHttpServer::https(&identity, cloudflare.handler()).await)
        });
        let folder = Folder::new();
        let api = format!("{}/client/v4", server.base());
        // In a separate folder, because the daemon watches the folders of all files in its
        // configuration.
        let file = folder.path().join("ca.pem");
        std::fs::write(&file, authority.pem())
            .map_err(|error| format!("{}: {error}", file.display()))?;
        Ok(Self { runtime, sources, _api: server, api, folder })
    }

    /// Starts a daemon that manages this record, with additional configuration lines and variables.
    pub(super) fn daemon(
        &self,
        program: &Path,
        record: &str,
        more: &str,
        variables: &[(&str, String)],
    ) -> Result<BenchDaemon, String> {
        let mut text = format!(
            "version = 1\n\
             records = [\"{record}\"]\n\
             pool = {OPERATORS:?}\n\
             allow = [\"203.0.113.0/24\"]\n\
             ca_file = \"{}\"\n\
             state_dir = \"{}\"\n\
             confirm = false\n\
             router_events = \"off\"\n\
             {more}\n\
             [providers.cloudflare]\n\
             token = \"{TOKEN}\"\n\
             base_url = \"{}\"\n",
            self.folder.path().join("ca.pem").display(),
            self.folder.path().join("state").display(),
            self.api
        );
        for (name, source) in OPERATORS.iter().zip(&self.sources) {
            writeln!(text, "[sources.{name}]\nurl = \"{}/\"", source.base())
                .expect("writing to a String");
        }
        let file = self.folder.path().join("dynflare.toml");
        std::fs::write(&file, text).map_err(|error| format!("{}: {error}", file.display()))?;
        let mut child = Command::new(program)
            .args(["run", "-v", "--config"])
            .arg(file)
            .env_clear()
            .envs(variables.iter().map(|(name, value)| (name, value)))
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .spawn()
            .map_err(|error| format!("cannot start {}: {error}", program.display()))?;
        let lines =
            BufReader::new(child.stdout.take().ok_or("the daemon has no standard output")?).lines();
        Ok(BenchDaemon { child, lines })
    }
}

/// The environment variables with which a daemon can update this name server.
pub(super) fn signed(server: &TestNameServer) -> [(&'static str, String); 2] {
    let key = &KEYS[0];
    [
        ("RFC2136_SERVER", server.v4().to_string()),
        ("RFC2136_KEY", format!("{}:{}:{}", key.algorithm, key.name, key.secret)),
    ]
}

/// A running daemon. It is killed on drop.
pub(super) struct BenchDaemon {
    child: Child,
    lines: Lines<BufReader<ChildStdout>>,
}

impl BenchDaemon {
    /// Waits for an output line that contains `expected`.
    pub(super) fn says(&mut self, expected: &str) -> Result<(), String> {
        loop {
            match self.lines.next() {
                Some(Ok(line)) if line.contains(expected) => return Ok(()),
                Some(Ok(_)) => {}
                Some(Err(error)) => {
                    return Err(format!("cannot read the output of the daemon: {error}"));
                }
                None => return Err(format!("the daemon ended without printing {expected:?}")),
            }
        }
    }

    /// Runs `count` rounds that change nothing.
    pub(super) fn rounds(&mut self, count: u32) -> Result<(), String> {
        for _ in 0..count {
            if !try_signal(self.id(), Signal::USR1) {
                return Err("cannot send SIGUSR1 to the daemon".to_owned());
            }
            self.says("up to date")?;
        }
        Ok(())
    }

    /// The process ID.
    pub(super) fn id(&self) -> u32 {
        self.child.id()
    }
}

impl Drop for BenchDaemon {
    fn drop(&mut self) {
        let _ended = self.child.kill();
        let _ended = self.child.wait();
    }
}
