//! The servers for single runs: five echo sources of five operators and a fake Cloudflare, all with the same
//! simulated round trip.

use super::child::{self, RunMeasurement};
use super::{BenchCase, BenchRecords};
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::slow::{self, Latency};
use dynflare_testkit::tls::CertificateAuthority;
use std::fmt::Write as _;
use std::path::Path;
use std::time::Duration;

/// The content of the records before a run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum InitialRecords {
    /// The current address.
    Correct,
    /// An outdated address.
    Stale,
    /// The current address, as read by an earlier run, which has saved its state.
    Known,
}

const ADDRESS: &str = "203.0.113.7";
const STALE: &str = "203.0.113.200";
const TOKEN: &str = "cfut_loopbackTokenOfTheBenchmark0123456789abcdefghijk";
const ZONE: &str = "example.org";
const ZONES: [&str; 5] = ["a.example", "b.example", "c.example", "d.example", "e.example"];
/// Built-in sources of five operators that answer with the bare address.
const SOURCES: [&str; 5] = ["amazon", "desec", "hetzner", "ipify", "ipinfo"];

pub(super) struct BenchServers {
    cloudflare: FakeCloudflare,
    api: TestHttpServer,
    sources: Vec<FakeEcho>,
    authority: CertificateAuthority,
    zone_id: String,
    folder: Folder,
}

impl BenchServers {
    pub(super) async fn new(away: Duration) -> Self {
        let authority = CertificateAuthority::new();
        let identity = authority.loopback();
        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        let zone_id = cloudflare.add_zone(FakeZone::new(ZONE));
        for zone in ZONES {
            cloudflare.add_zone(FakeZone::new(zone));
        }
        let is_remote = !away.is_zero();
        let api = if is_remote {
            slow::https(&identity, Latency::exact(away), cloudflare.handler()).await
        } else {
            TestHttpServer::https(&identity, cloudflare.handler()).await
        };
        let mut sources = Vec::new();
        for _ in SOURCES {
            let answer = EchoAnswer::address(ADDRESS);
            sources.push(if is_remote {
                FakeEcho::slow(&identity, Latency::exact(away), answer).await
            } else {
                FakeEcho::https(&identity, answer).await
            });
        }
        Self { cloudflare, api, sources, authority, zone_id, folder: Folder::new() }
    }

    /// Resets the records, runs the program once, and also returns the number of API requests.
    pub(super) async fn run(
        &self,
        program: &Path,
        case: &BenchCase,
    ) -> Result<(RunMeasurement, usize), String> {
        self.restore(case.start);
        let config = self.folder.path().join("dynflare.toml");
        let state = self.folder.path().join("state");
        // Earlier cases have left saved state.
        let _absent = std::fs::remove_dir_all(&state);
        std::fs::write(&config, self.config(case.records))
            .map_err(|error| format!("cannot write {}: {error}", config.display()))?;
        let arguments = vec!["--config".to_owned(), config.display().to_string()];
        let variables = vec![
            ("CLOUDFLARE_API_TOKEN", TOKEN.to_owned()),
            ("SSL_CERT_FILE", self.authority.file().display().to_string()),
            ("STATE_DIRECTORY", state.display().to_string()),
        ];
        let run_program = async || {
            let (program, arguments, variables) = (program.to_owned(), arguments.clone(), variables.clone());
            tokio::task::spawn_blocking(move || child::run(&program, &arguments, &variables))
                .await
                .map_err(|error| error.to_string())?
        };
        if case.start == InitialRecords::Known {
            run_program().await?;
            self.cloudflare.clear_log();
        }
        let run = run_program().await?;
        self.check(case)?;
        Ok((run, self.cloudflare.log().len()))
    }

    fn restore(&self, start: InitialRecords) {
        let content = match start {
            InitialRecords::Correct | InitialRecords::Known => ADDRESS,
            InitialRecords::Stale => STALE,
        };
        for (zone, count) in zones() {
            for record in self.cloudflare.records(zone) {
                self.cloudflare.remove_record(&record.id);
            }
            for name in names(zone, count) {
                self.cloudflare.add_record(zone, FakeRecord::new("A", &name, content));
            }
        }
        self.cloudflare.clear_log();
    }

    /// Checks that the run has updated the records of the case.
    fn check(&self, case: &BenchCase) -> Result<(), String> {
        for (zone, count) in zones() {
            let asked = (zone == ZONE) != (case.records == BenchRecords::Hundred);
            for name in names(zone, count).filter(|_| asked) {
                let found = self.cloudflare.contents(zone, &name, "A");
                if found != [ADDRESS] {
                    return Err(format!("{name} is {found:?} after the run"));
                }
            }
        }
        Ok(())
    }

    fn config(&self, records: BenchRecords) -> String {
        let records: Vec<String> = match records {
            BenchRecords::One => vec![format!("cloudflare:{ZONE}:A:h0")],
            BenchRecords::OneWithZoneId => vec![format!("cloudflare:{ZONE}:A:h0?zone_id={}", self.zone_id)],
            BenchRecords::Hundred => {
                let of = |zone| (0..20).map(move |number| format!("cloudflare:{zone}:A:h{number}"));
                ZONES.into_iter().flat_map(of).collect()
            }
        };
        let mut text = format!(
            "version = 1\nrecords = {records:?}\npool = {SOURCES:?}\nallow = [\"203.0.113.0/24\"]\n\n\
             [providers.cloudflare]\nbase_url = \"{}/client/v4\"\n",
            named(self.api.base())
        );
        for (id, source) in SOURCES.iter().zip(&self.sources) {
            write!(text, "\n[sources.{id}]\nurl = \"{}\"\n", named(source.base()))
                .expect("writing to a String");
        }
        text
    }
}

/// A URL with a name instead of the address, because name resolution is part of every real run.
fn named(base: &str) -> String {
    base.replace("127.0.0.1", "localhost")
}

/// All zones with their number of records.
fn zones() -> impl Iterator<Item = (&'static str, u32)> {
    std::iter::once((ZONE, 1)).chain(ZONES.into_iter().map(|zone| (zone, 20)))
}

fn names(zone: &str, count: u32) -> impl Iterator<Item = String> {
    (0..count).map(move |number| format!("h{number}.{zone}"))
}
