//! Measures the minimal client with the original crontab line, and compares it with a first run of
//! the full program.
//!
//! The client only trusts its bundled authorities. So a copy of its binary gets the name and the key
//! of the test's authority in place of one of them, which changes neither its size nor its code.

use crate::bench::child::{self, DurationStats, RunMeasurement};
use crate::bench::lookup_services::{BenchLookupServices, CLOUDFLARE_API, Reachable};
use crate::bench::page::{milliseconds, verdict};
use crate::bench::{ROUND_TRIP, runtime, size};
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::slow::{self, Latency};
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};
use rustls::RootCertStore;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, TrustAnchor};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::net::TcpListener;

const RUNS: usize = 25;

const ZONE: &str = "example.com";
const HOSTNAME: &str = "example-subdomain.example.com";
const ARGUMENTS: [&str; 2] = ["-r", "cloudflare:example.com:A:example-subdomain"];
const EMAIL: &str = "me@example.com";
const KEY: &str = "0123456789abcdef0123456789abcdef01234";

/// The client refuses addresses for documentation. Nothing is sent to this one.
const ADDRESS: &str = "11.22.33.44";

const MAX_SIZE: u64 = 2_000_000;
const MAX_MEMORY: u64 = 5 << 20;

/// The target for its time, as a multiple of the full program's.
const MAX_TIME: f64 = 1.1;

/// The target for the delay that a silent service causes.
const MAX_DELAY: Duration = Duration::from_secs(1);

/// Measures the client, and returns the figures as Markdown. `first_update` is the time of the full
/// program.
pub(super) fn section(client: &Path, first_update: Duration) -> Result<String, String> {
    let folder = Folder::new();
    let (authority, copy) = copy_with_test_authority(client, &folder)?;

    let usual = runtime()?.block_on(measure(&copy, &authority, Reachable::All))?;
    let silent = runtime()?.block_on(measure(&copy, &authority, Reachable::AllButSilentOne))?;

    let median =
        |runs: &[RunMeasurement]| DurationStats::of(runs.iter().map(|run| run.wall)).median;
    let time = median(&usual);
    let max_time = first_update.mul_f64(MAX_TIME);
    let delay = median(&silent).saturating_sub(time);
    let memory = usual.iter().map(|run| run.memory).max().unwrap_or_default();
    let size = size(client)?;

    let rows = [
        ("median time", milliseconds(time), milliseconds(max_time), time <= max_time),
        (
            "delay by a silent service",
            milliseconds(delay),
            milliseconds(MAX_DELAY),
            delay < MAX_DELAY,
        ),
        ("most memory in bytes", memory.to_string(), MAX_MEMORY.to_string(), memory < MAX_MEMORY),
        ("size in bytes", size.to_string(), MAX_SIZE.to_string(), size < MAX_SIZE),
    ];
    let rows = rows.map(|(what, result, target, is_met)| {
        format!("| {what} | {result} | {target} | {} |", verdict(is_met))
    });
    Ok(format!(
        "### The minimal client, one record, change, {RUNS} runs\n\n\
         | what | result | target | |\n\
         |---|--:|--:|---|\n\
         {}",
        rows.join("\n")
    ))
}

async fn measure(
    client: &Path,
    authority: &CertificateAuthority,
    reachable: Reachable,
) -> Result<Vec<RunMeasurement>, String> {
    let services = BenchLookupServices::start(authority, ROUND_TRIP, reachable).await?;
    services.reset(ADDRESS);

    let cloudflare = FakeCloudflare::new();
    cloudflare.global_key(EMAIL, KEY, FakePermissions::all());
    cloudflare.add_zone(FakeZone::new(ZONE));

    let (name, address) = CLOUDFLARE_API;
    let listener = TcpListener::bind((address, 443)).await;
    let listener = listener.map_err(|error| format!("cannot listen at {address}: {error}"))?;
    let identity = authority.issue(&[name], CertificateValidity::Current);
    let _api =
        slow::https_on(listener, &identity, Latency::exact(ROUND_TRIP), cloudflare.handler());

    let mut runs = Vec::new();
    for _ in 0..RUNS {
        let id = cloudflare.add_record(ZONE, FakeRecord::new("A", HOSTNAME, "203.0.113.200"));

        let client = client.to_owned();
        let run = tokio::task::spawn_blocking(move || run_once(&client));
        runs.push(run.await.map_err(|error| error.to_string())??);

        let found = cloudflare.contents(ZONE, HOSTNAME, "A");
        if found != [ADDRESS] {
            return Err(format!("{HOSTNAME} is {found:?} after a run of the minimal client"));
        }
        cloudflare.remove_record(&id);
    }
    Ok(runs)
}

/// The kernel counts the memory of the starting process as the client's, and even
/// [`child::run_apart`] needs more than the client. So GNU time starts it, and reports its memory.
fn run_once(client: &Path) -> Result<RunMeasurement, String> {
    let report = client.with_extension("memory");
    let options = ["--format=%M".to_owned(), format!("--output={}", report.display())];
    let arguments = [&options[..], &[client.display().to_string()], &ARGUMENTS.map(str::to_owned)];
    let variables = [("CLOUDFLARE_API_KEY", EMAIL.into()), ("CLOUDFLARE_API_SECRET", KEY.into())];
    let run = child::run(Path::new("/usr/bin/time"), &arguments.concat(), &variables)?;

    let text = fs::read_to_string(report).map_err(|error| format!("GNU time: {error}"))?;
    let kibibytes: u64 = text.trim().parse().map_err(|_| format!("GNU time reports `{text}`"))?;
    Ok(RunMeasurement { memory: kibibytes << 10, ..run })
}

/// Returns a new authority, and a copy of the client that trusts it.
fn copy_with_test_authority(
    client: &Path,
    folder: &Folder,
) -> Result<(CertificateAuthority, PathBuf), String> {
    let failed = |error: std::io::Error| format!("cannot copy {}: {error}", client.display());
    let mut binary = fs::read(client).map_err(failed)?;

    let (authority, bundled) = authority_like_a_bundled_one()?;
    let own = trust_anchor(&authority);
    replace(&mut binary, &bundled.subject, &own.subject)?;
    replace(&mut binary, &bundled.subject_public_key_info, &own.subject_public_key_info)?;

    // Copying keeps the permissions.
    let copy = folder.path().join("dynflare-minimal");
    fs::copy(client, &copy).and_then(|_| fs::write(&copy, binary)).map_err(failed)?;
    Ok((authority, copy))
}

/// A new authority, and a bundled one whose name and key have the same lengths.
fn authority_like_a_bundled_one()
-> Result<(CertificateAuthority, &'static TrustAnchor<'static>), String> {
    let lengths = |one: &TrustAnchor| (one.subject.len(), one.subject_public_key_info.len());

    for length in 1..100 {
        let authority = CertificateAuthority::named(&"x".repeat(length));
        let own = lengths(&trust_anchor(&authority));
        if let Some(bundled) = webpki_roots::TLS_SERVER_ROOTS.iter().find(|one| lengths(one) == own)
        {
            return Ok((authority, bundled));
        }
    }
    Err("no bundled authority has a key of the same type as the test's".to_owned())
}

fn trust_anchor(authority: &CertificateAuthority) -> TrustAnchor<'static> {
    let certificate = CertificateDer::from_pem_slice(authority.pem().as_bytes());

    let mut store = RootCertStore::empty();
    store.add(certificate.expect("it is valid PEM")).expect("it is an authority");
    store.roots.remove(0)
}

fn replace(binary: &mut [u8], old: &[u8], new: &[u8]) -> Result<(), String> {
    let start = binary.windows(old.len()).position(|part| part == old);
    let start = start.ok_or("the minimal client bundles other authorities than the benchmark")?;

    binary[start..start + old.len()].copy_from_slice(new);
    Ok(())
}
