//! Days of healthy set-ups in which DNS has other addresses for a name: on purpose, behind a proxy,
//! or until slow name servers catch up. The program may describe these addresses in its log and its
//! status, but must do nothing else because of them.
//!
//! In `wanted/samples`, `NAME.toml` is a set-up. `NAME.daemon.txt` and `NAME.cron.txt` have what
//! the released program did in its day: requests, notifications, pings, history, output from cron,
//! exit codes, health and notes. `DYNFLARE_WRITE_SAMPLES=1` writes them again, with this build or
//! with `DYNFLARE_TEST_PROGRAM`.
//!
//! The usual run ends after the first period of each day. The program's random numbers come from
//! the first of `DYNFLARE_TEST_SEEDS`, and must make no difference.

mod day;
mod setup;
mod summary;

use super::clock::{HOUR, MINUTE, Time};
use super::labs::DayLabs;
use super::program::{Operation, TestedProgram};
use super::suite::Day;
use super::{seeds, variable};
use day::run_day;
use dynflare_testkit::length::length;
use setup::WantedSetup;
use std::fs;
use std::path::{Path, PathBuf};

/// The ends of the periods, each of which has its own summary. The first one includes a new
/// address, the hourly read after it, and a restart.
const PERIODS: [Time; 2] = [2 * HOUR + 10 * MINUTE, 24 * HOUR];

struct Sample {
    setup_file: PathBuf,
    operation: Operation,
}

impl Sample {
    fn summary_file(&self) -> PathBuf {
        self.setup_file.with_extension(match self.operation {
            Operation::Daemon => "daemon.txt",
            Operation::Cron => "cron.txt",
        })
    }
}

#[test]
fn wanted_addresses_change_nothing_in_a_day() {
    let Some(labs) = DayLabs::new() else { return };
    let Some(program) = &TestedProgram::new() else { return };

    let is_writing = variable("DYNFLARE_WRITE_SAMPLES").is_some();
    let periods = if is_writing { &PERIODS[..] } else { length(&PERIODS[..1], &PERIODS[..]) };
    let samples = samples();
    let outcomes = labs.run_all(&samples, |sample, lab| {
        let setup = sample.setup_file.file_stem().expect("a file").display();
        let name = format!("wanted-{setup}");
        let day = Day { program, lab, seed: seeds().start, operation: sample.operation, name };
        run_day(&day, &WantedSetup::read(&sample.setup_file), periods)
    });

    let mut differences = Vec::new();
    for (sample, summaries) in outcomes {
        let file = sample.summary_file();
        if is_writing {
            fs::write(&file, summaries.join("\n")).expect("a file of the checkout");
        }

        let text = fs::read_to_string(&file).unwrap_or_else(|_| panic!("{}", file.display()));
        let expected: Vec<&str> = text.split("\n\n").collect();
        assert_eq!(expected.len(), PERIODS.len(), "{}", file.display());
        for (expected, found) in expected.into_iter().zip(summaries) {
            if !expected.lines().eq(found.lines()) {
                let difference = describe_difference(expected, &found);
                differences.push(format!("{}:\n{difference}", file.display()));
            }
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n\n"));
}

fn samples() -> Vec<Sample> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/system/days/wanted/samples");
    let entries = fs::read_dir(folder).expect("a folder of the checkout");
    let mut files: Vec<PathBuf> = entries.map(|entry| entry.expect("an entry").path()).collect();
    files.retain(|file| file.extension().is_some_and(|extension| extension == "toml"));
    files.sort();
    assert!(files.len() >= 11, "{files:?}");

    let both = |file: &PathBuf| {
        Operation::ALL.map(|operation| Sample { setup_file: file.clone(), operation })
    };
    files.iter().flat_map(both).collect()
}

/// The lines that were found, with `+` before the unexpected ones, and then the missing ones.
fn describe_difference(expected: &str, found: &str) -> String {
    let mut missing: Vec<&str> = expected.lines().collect();
    let mut lines = Vec::new();
    for line in found.lines() {
        if let Some(index) = missing.iter().position(|other| *other == line) {
            missing.remove(index);
            lines.push(format!("  {line}"));
        } else {
            lines.push(format!("+ {line}"));
        }
    }

    lines.extend(missing.iter().map(|line| format!("- {line}")));
    lines.join("\n")
}
