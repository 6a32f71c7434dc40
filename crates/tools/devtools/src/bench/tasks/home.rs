//! A daemon with its web UI and the servers that it uses, all with the same simulated round trip.

use crate::bench::child::{self, RunEnd};
use crate::bench::lookup_services::{BenchLookupServices, Reachable};
use crate::bench::name_servers::{BenchZones, OWN_ADDRESS};
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::slow::{self, Latency};
use dynflare_testkit::tls::CertificateAuthority;
use serde_json::Value;
use std::fs::{self, Permissions};
use std::io::{self, Write as _};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};
use tokio::runtime::Runtime;

pub(super) const ZONES: [&str; 6] =
    ["a.example", "b.example", "c.example", "d.example", "e.example", "f.example"];

/// The provider does not have this zone.
const FAILING_RECORD: &str = "cloudflare:missing.example:A:home";

const WEB_UI: &str = "127.0.0.1:9153";
const PASSWORD: &str = "password-of-the-benchmark";
const IDLE_TIMEOUT: Duration = Duration::from_secs(120);

/// What one action has cost.
#[derive(Clone, Copy)]
pub(super) struct TaskCost {
    pub(super) wall: Duration,
    /// That of the command, or for the web UI that of the daemon, in steps of 10 ms.
    pub(super) cpu: Duration,
    /// The requests to the provider in that time, including those of the daemon.
    pub(super) requests: usize,
}

pub(super) struct TaskHome<'p> {
    program: &'p Path,
    daemon: Option<Child>,
    cookie: String,
    form_token: String,
    cloudflare: FakeCloudflare,
    authority: CertificateAuthority,
    folder: Folder,
    _servers: (TestHttpServer, BenchLookupServices),
}

impl<'p> TaskHome<'p> {
    /// Starts the servers and the daemon, and logs in.
    pub(super) fn start(
        runtime: &Runtime,
        program: &'p Path,
        hostnames: u32,
        round_trip: Duration,
    ) -> Result<Self, String> {
        let cloudflare = FakeCloudflare::new();
        for zone in ZONES {
            cloudflare.add_zone(FakeZone::new(zone));
        }
        let mut records = vec![FAILING_RECORD.to_owned()];
        for (number, zone) in (0..hostnames).zip(ZONES.iter().cycle()) {
            let name = format!("h{number}.{zone}");
            let record = FakeRecord::new("A", &name, &OWN_ADDRESS.to_string());
            cloudflare.add_record(zone, record.comment("dynflare"));
            records.push(format!("cloudflare:{zone}:A:h{number}"));
        }

        let authority = CertificateAuthority::new();
        let servers = runtime.block_on(start_servers(&cloudflare, &authority, round_trip))?;

        let config = format!(
            "version = 1\nrecords = {records:?}\nallow = [\"203.0.113.0/24\"]\n\
             listen = \"{WEB_UI}\"\n\n\
             [providers.cloudflare]\nbase_url = \"{}/client/v4\"\ntoken = \"file:token99\"\n",
            servers.0.base()
        );
        let folder = Folder::new();
        folder.file("dynflare.toml", &config);

        let mut home = Self {
            program,
            daemon: None,
            cookie: String::new(),
            form_token: String::new(),
            cloudflare,
            authority,
            folder,
            _servers: servers,
        };
        home.new_token(99);
        home.start_daemon()?;
        home.log_in()?;
        Ok(home)
    }

    /// Creates a token at the provider. Returns the path of a file with it, and the token.
    pub(super) fn new_token(&self, number: usize) -> (String, String) {
        let token = format!("cfut_loopbackTokenOfTheBenchmark0123456789abcdefghi{number:02}");
        self.cloudflare.add_token(&token, FakePermissions::all());

        let file = self.folder.file(&format!("token{number}"), &token);
        fs::set_permissions(&file, Permissions::from_mode(0o600)).expect("a new file");
        (file.display().to_string(), token)
    }

    fn variables(&self) -> Vec<(&'static str, String)> {
        let path = |name| self.folder.path().join(name).display().to_string();
        vec![
            ("DYNFLARE_CONFIG", path("dynflare.toml")),
            ("DYNFLARE_PAGE_PASSWORD", PASSWORD.to_owned()),
            ("SSL_CERT_FILE", self.authority.file().display().to_string()),
            ("STATE_DIRECTORY", path("state")),
        ]
    }

    fn start_daemon(&mut self) -> Result<(), String> {
        let mut command = Command::new(self.program);
        command.arg("run").env_clear().envs(self.variables());
        let daemon = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn();
        self.daemon = Some(daemon.map_err(|error| format!("cannot start the daemon: {error}"))?);
        self.wait_until_idle()
    }

    fn log_in(&mut self) -> Result<(), String> {
        let response = self.request("/login", Some(&format!("password={PASSWORD}")))?;
        between(&response, "set-cookie: ", ';').ok_or("no session")?.clone_into(&mut self.cookie);

        let page = self.request("/", None)?;
        let token = between(&page, "name=\"form_token\" value=\"", '"');
        token.ok_or("the web UI has no form")?.clone_into(&mut self.form_token);
        Ok(())
    }

    /// Waits until the daemon has made a check, and is not making one.
    pub(super) fn wait_until_idle(&self) -> Result<(), String> {
        let start = Instant::now();
        while start.elapsed() < IDLE_TIMEOUT {
            let response = self.request("/status", None).unwrap_or_default();
            let (_, body) = response.split_once("\r\n\r\n").unwrap_or_default();
            let status: Value = serde_json::from_str(body).unwrap_or_default();
            if status["counters"]["rounds"].as_u64() > Some(0) && status["in_round"] == false {
                return Ok(());
            }
            std::thread::sleep(Duration::from_millis(100));
        }
        Err("the daemon does not finish its check".to_owned())
    }

    /// Runs a command line without quotes.
    pub(super) fn run(&self, line: &str, end: RunEnd) -> Result<TaskCost, String> {
        self.cloudflare.clear_log();
        let arguments: Vec<String> = line.split(' ').map(str::to_owned).collect();
        let run = child::run_until(self.program, &arguments, &self.variables(), end)?;
        Ok(TaskCost { wall: run.wall, cpu: run.cpu, requests: self.cloudflare.log().len() })
    }

    /// Opens a page or sends a form, and fails unless the resulting page has the `expected` text.
    pub(super) fn browse(
        &self,
        path: &str,
        fields: Option<&str>,
        expected: &str,
    ) -> Result<TaskCost, String> {
        self.cloudflare.clear_log();
        let earlier_cpu = self.daemon_cpu_time()?;
        let start = Instant::now();

        let form = fields.map(|fields| format!("form_token={}&{fields}", self.form_token));
        let mut response = self.request(path, form.as_deref())?;
        if let Some(address) = between(&response, "\r\nlocation: ", '\r') {
            response = self.request(&format!("/{}", address.trim_start_matches("./")), None)?;
        }
        let wall = start.elapsed();

        let page = response.rsplit("</script>").next().unwrap_or_default();
        if !page.contains(expected) {
            return Err(format!("the page lacks `{expected}`: {page}"));
        }
        let cpu = self.daemon_cpu_time()?.saturating_sub(earlier_cpu);
        Ok(TaskCost { wall, cpu, requests: self.cloudflare.log().len() })
    }

    /// The whole response, with its head.
    fn request(&self, path: &str, form: Option<&str>) -> Result<String, String> {
        let method = if form.is_some() { "POST" } else { "GET" };
        let body = form.unwrap_or_default();
        let request = format!(
            "{method} {path} HTTP/1.0\r\nHost: {WEB_UI}\r\nCookie: {}\r\n\
             Content-Length: {}\r\n\r\n{body}",
            self.cookie,
            body.len()
        );

        let exchange = || {
            let mut stream = TcpStream::connect(WEB_UI)?;
            stream.write_all(request.as_bytes())?;
            io::read_to_string(stream)
        };
        exchange().map_err(|error| format!("cannot request {path}: {error}"))
    }

    /// The fields 14 and 15 of `proc_pid_stat(5)`, which count steps of 10 ms.
    fn daemon_cpu_time(&self) -> Result<Duration, String> {
        let path = format!("/proc/{}/stat", self.daemon.as_ref().map_or(0, Child::id));
        let text = fs::read_to_string(&path).map_err(|error| format!("{path}: {error}"))?;

        let after_name = text.rsplit(") ").next().unwrap_or_default();
        let times = after_name.split(' ').skip(11).take(2);
        let steps: u32 = times.filter_map(|time| time.parse::<u32>().ok()).sum();
        Ok(Duration::from_millis(10) * steps)
    }
}

impl Drop for TaskHome<'_> {
    fn drop(&mut self) {
        if let Some(daemon) = &mut self.daemon {
            daemon.kill().ok();
            daemon.wait().ok();
        }
    }
}

async fn start_servers(
    cloudflare: &FakeCloudflare,
    authority: &CertificateAuthority,
    round_trip: Duration,
) -> Result<(TestHttpServer, BenchLookupServices), String> {
    let identity = authority.loopback();
    let api = if round_trip.is_zero() {
        TestHttpServer::https(&identity, cloudflare.handler()).await
    } else {
        slow::https(&identity, Latency::exact(round_trip), cloudflare.handler()).await
    };

    let sources = BenchLookupServices::start(authority, round_trip, Reachable::All).await?;
    sources.reset(&OWN_ADDRESS.to_string());
    BenchZones { names: ZONES.into(), cloudflare: cloudflare.clone() }.serve(round_trip).await?;
    Ok((api, sources))
}

fn between<'t>(text: &'t str, start: &str, end: char) -> Option<&'t str> {
    text.split_once(start)?.1.split(end).next()
}
