//! The documented limits: a file or a response above its limit is rejected before it fills the
//! memory, and one just below needs a reasonable amount. The kernel enforces the maximum memory of
//! the program.

use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::length::length;
use std::fmt::Write as _;
use std::fs::File;

const MIB: usize = 1024 * 1024;

/// The memory for an input that the program does not read completely.
const LITTLE: usize = 64;

/// Runs the program with this maximum of writable memory in MiB (`ulimit -d`).
async fn run_within(mebibytes: usize, folder: &Folder, arguments: &[&str]) -> TestOutput {
    let limit = (mebibytes * 1024).to_string();
    dynflare(arguments)
        .env("STATE_DIRECTORY", folder.path())
        .env("CLOUDFLARE_API_TOKEN", TOKEN)
        .behind(["sh", "-c", "ulimit -d \"$0\" && exec \"$@\"", &limit])
        .run()
        .await
}

/// Creates a file of zeros that uses no space on the disk.
fn sparse_file(folder: &Folder, name: &str, size: usize) -> String {
    let path = folder.path().join(name);
    let file = File::create(&path).expect("the file can be created");
    file.set_len(size as u64).expect("the file system supports sparse files");
    path.display().to_string()
}

/// How much of a file with 4 MiB is filled with records. In a usual run, the rest is a comment.
fn size_of_records() -> usize {
    length(MIB / 8, 4 * MIB)
}

fn filled_up(text: &str) -> String {
    format!("{text}{}", "#".repeat(4 * MIB - text.len()))
}

/// A configuration of 4 MiB.
fn largest_config() -> String {
    let (start, end) =
        ("version = 1\nrecords = [\n", "]\n[providers.cloudflare]\ntoken = \"example\"\n");
    let mut text = start.to_owned();
    for number in 0.. {
        let line = format!("\"cloudflare:example.org:A:host-{number}.lab\",\n");
        if text.len() + line.len() + end.len() > size_of_records() {
            break;
        }
        text += &line;
    }
    filled_up(&(text + end))
}

#[dynflare_testkit::test]
async fn configurations_may_have_4_mib() {
    let folder = Folder::new();
    let large = sparse_file(&folder, "large.toml", 4 * MIB + 1);
    let rejected = run_within(LITTLE, &folder, &["check", "--config", &large]).await.exits(2);
    assert!(rejected.stderr.contains("the file is larger than 4 MiB"), "{rejected:?}");
    let allowed = folder.file("allowed.toml", &largest_config()).display().to_string();
    let accepted =
        run_within(length(128, 512), &folder, &["check", "--config", &allowed]).await.exits(0);
    assert!(accepted.stdout.starts_with("the configuration is valid"), "{accepted:?}");
}

#[dynflare_testkit::test]
async fn imported_files_may_have_4_mib() {
    let folder = Folder::new();
    let large = sparse_file(&folder, "large.conf", 4 * MIB + 1);
    let rejected = run_within(LITTLE, &folder, &["import", &large]).await.exits(2);
    assert!(rejected.stderr.ends_with("it is larger than 4 MiB\n"), "{rejected:?}");
    let mut text = String::new();
    for number in 0.. {
        let line = format!("protocol=duckdns, password=secret-{number} host-{number}\n");
        if text.len() + line.len() > size_of_records() {
            break;
        }
        text += &line;
    }
    let allowed = folder.file("allowed.conf", &filled_up(&text)).display().to_string();
    let imported = run_within(length(192, 768), &folder, &["import", &allowed]).await.exits(0);
    assert!(imported.stdout.contains("duckdns:auto:A:host-0"), "{}", imported.stderr);
}

#[dynflare_testkit::test]
async fn the_saved_state_and_the_history_may_have_256_mib() {
    let folder = Folder::new();
    let config = folder.file("dynflare.toml", "version = 1\n").display().to_string();
    sparse_file(&folder, "memory.json", 256 * MIB + 1);
    let status = run_within(LITTLE, &folder, &["status", "--config", &config]).await.exits(0);
    assert!(status.stderr.contains("memory.json (larger than 256 MiB)"), "{status:?}");
    sparse_file(&folder, "history.jsonl", 256 * MIB + 1);
    let history = run_within(LITTLE, &folder, &["history", "--config", &config]).await.exits(1);
    assert!(history.stderr.contains("history.jsonl: it is larger than 256 MiB"), "{history:?}");
}

/// The records of a zone with a list of about this size.
fn fill(lab: &Lab, zone: &str, size: usize) {
    lab.cloudflare.add_zone(FakeZone::new(zone));
    // The list has pages of 5,000 records.
    let text = "x".repeat(6_000);
    for number in 0..size / text.len() {
        let name = format!("text-{number}.{zone}");
        lab.cloudflare.add_record(zone, FakeRecord::new("TXT", &name, &format!("\"{text}\"")));
    }
}

/// With three names in a zone, the program reads the whole zone.
#[dynflare_testkit::test]
async fn responses_of_a_provider_may_have_24_mib() {
    let lab = Lab::new().await;
    fill(&lab, "example.org", 25 * MIB);
    fill(&lab, "example.net", 22 * MIB);
    let run = async |zone: &str, memory: usize| {
        let mut records = String::new();
        for name in ["a", "b", "c"] {
            write!(records, "\"cloudflare:{zone}:A:{name}\", ").expect("writing to a String");
        }
        // On a busy machine, the fake server needs more than the usual time for such a response.
        let config = lab.config(&format!("records = [{records}]\ndeadline = \"2m\""));
        let config = lab.folder.file("dynflare.toml", &config).display().to_string();
        run_within(memory, &lab.folder, &["update", "--config", &config]).await
    };
    let rejected = run("example.org", 100).await.exits(75);
    assert!(rejected.stderr.contains("is larger than 24 MiB"), "{rejected:?}");
    run("example.net", 200).await.exits(0);
    assert_eq!(lab.cloudflare.contents("example.net", "a.example.net", "A"), ["203.0.113.7"]);
}
