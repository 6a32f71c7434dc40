//! The servers for single runs: the built-in IP lookup services, a fake Cloudflare and DNS for
//! its zones, all with the same simulated round trip.

use crate::bench::child::{self, RunMeasurement};
use crate::bench::lookup_services::{BenchLookupServices, Reachable};
use crate::bench::name_servers::BenchZones;
use crate::bench::{BenchCase, BenchRecords};
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::slow::{self, Latency};
use dynflare_testkit::tls::CertificateAuthority;
use serde_json::Value;
use std::path::Path;
use std::time::Duration;

/// The content of the records before a run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum InitialRecords {
    /// The current address.
    Correct,
    /// An outdated address.
    Stale,
    /// The current address, as in a cron job: earlier runs have read it, seen it in DNS, and saved
    /// their state.
    Known,
    /// The same, but the address has changed since those runs.
    KnownStale,
}

const CONFIG_FILE: &str = "dynflare.toml";
const STATE_FOLDER: &str = "state";
const ADDRESS: &str = "203.0.113.7";
const STALE: &str = "203.0.113.200";
const TOKEN: &str = "cfut_loopbackTokenOfTheBenchmark0123456789abcdefghijk";
const ZONE: &str = "example.org";
const ZONES: [&str; 5] = ["a.example", "b.example", "c.example", "d.example", "e.example"];

/// How many runs precede a repeated one. A run that changes a record may leave the look at DNS to
/// the next one.
const EARLIER_RUNS: usize = 2;

pub(super) struct BenchServers {
    cloudflare: FakeCloudflare,
    api: TestHttpServer,
    pub(super) sources: BenchLookupServices,
    authority: CertificateAuthority,
    zone_id: String,
    folder: Folder,
}

impl BenchServers {
    pub(super) async fn new(away: Duration, reachable: Reachable) -> Result<Self, String> {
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
        let sources = BenchLookupServices::start(&authority, away, reachable).await?;

        let names = zones().map(|(zone, _)| zone).collect();
        BenchZones { names, cloudflare: cloudflare.clone() }.serve(away).await?;
        Ok(Self { cloudflare, api, sources, authority, zone_id, folder: Folder::new() })
    }

    /// Checks that the program finds its records in DNS. Returns `false` for an old version that
    /// does not look there.
    pub(super) async fn check_name_servers(&self, program: &Path) -> Result<bool, String> {
        self.prepare(InitialRecords::Correct, BenchRecords::Hundred)?;
        self.has_dns_agreement(program, "plan").await
    }

    /// Resets the records, runs the program once, and also returns the number of API requests.
    pub(super) async fn run(
        &self,
        program: &Path,
        case: &BenchCase,
        looks_at_dns: bool,
    ) -> Result<(RunMeasurement, usize), String> {
        self.prepare(case.start, case.records)?;
        if matches!(case.start, InitialRecords::Known | InitialRecords::KnownStale) {
            let mut has_agreement = false;
            for _ in 0..EARLIER_RUNS {
                has_agreement |= self.has_dns_agreement(program, "update").await?;
            }
            if looks_at_dns && !has_agreement {
                return Err("the earlier runs have not looked at DNS".to_owned());
            }
            self.cloudflare.clear_log();
            self.sources.reset(ADDRESS);
        }

        let (program, arguments, variables) =
            (program.to_owned(), self.arguments(), self.variables());
        let run = tokio::task::spawn_blocking(move || child::run(&program, &arguments, &variables));
        let run = run.await.map_err(|error| error.to_string())??;

        self.check(case)?;
        Ok((run, self.cloudflare.log().len()))
    }

    /// Runs a command, and returns whether DNS has agreed with a record. Any other finding is an
    /// error.
    async fn has_dns_agreement(&self, program: &Path, command: &str) -> Result<bool, String> {
        let mut process = tokio::process::Command::new(program);
        process.args([command, "--json"]).args(self.arguments()).env_clear().envs(self.variables());
        let output = process
            .output()
            .await
            .map_err(|error| format!("cannot run {}: {error}", program.display()))?;

        let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
        let records = report["records"].as_array();
        let records = records.ok_or_else(|| {
            format!("`{command}` failed: {}", String::from_utf8_lossy(&output.stderr))
        })?;

        let findings: Vec<&Value> =
            records.iter().map(|record| &record["dns"]).filter(|dns| !dns.is_null()).collect();
        match findings.iter().find(|finding| finding["result"] != "agrees") {
            Some(finding) => {
                Err(format!("the name servers do not agree in `{command}`: {finding}"))
            }
            None => Ok(!findings.is_empty()),
        }
    }

    /// Resets the records, deletes the saved state, and writes the configuration.
    fn prepare(&self, start: InitialRecords, records: BenchRecords) -> Result<(), String> {
        self.restore(start);
        let _absent = std::fs::remove_dir_all(self.folder.path().join(STATE_FOLDER));

        let config = self.folder.path().join(CONFIG_FILE);
        std::fs::write(&config, self.config(records))
            .map_err(|error| format!("cannot write {}: {error}", config.display()))
    }

    fn arguments(&self) -> Vec<String> {
        vec!["--config".to_owned(), self.folder.path().join(CONFIG_FILE).display().to_string()]
    }

    fn variables(&self) -> Vec<(&'static str, String)> {
        vec![
            ("CLOUDFLARE_API_TOKEN", TOKEN.to_owned()),
            ("SSL_CERT_FILE", self.authority.file().display().to_string()),
            ("STATE_DIRECTORY", self.folder.path().join(STATE_FOLDER).display().to_string()),
        ]
    }

    fn restore(&self, start: InitialRecords) {
        let (content, reported) = match start {
            InitialRecords::Correct | InitialRecords::Known => (ADDRESS, ADDRESS),
            InitialRecords::Stale => (STALE, ADDRESS),
            InitialRecords::KnownStale => (STALE, STALE),
        };
        self.sources.reset(reported);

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
            BenchRecords::OneWithZoneId => {
                vec![format!("cloudflare:{ZONE}:A:h0?zone_id={}", self.zone_id)]
            }
            BenchRecords::Hundred => {
                let of = |zone| (0..20).map(move |number| format!("cloudflare:{zone}:A:h{number}"));
                ZONES.into_iter().flat_map(of).collect()
            }
        };
        format!(
            "version = 1\n\
             records = {records:?}\n\
             allow = [\"203.0.113.0/24\"]\n\
             \n\
             [providers.cloudflare]\n\
             base_url = \"{}/client/v4\"\n",
            named(self.api.base())
        )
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
