//! Formats the figures as Markdown, and writes the most important ones into the table of
//! `docs/performance.md`.

use crate::bench::child::DurationStats;
use crate::bench::probe::Probe;
use crate::bench::{
    BenchCase, BenchOutcome, BenchRecords, REMOTE_CASES, REQUEST_LIMIT, ROUND_TRIP,
};
use std::fmt::Write as _;
use std::path::Path;
use std::time::Duration;

/// The title of the row with the CPU time of a run.
const CPU_ROW: &str = "Single run, CPU time";

/// The title of the row with the size of the program.
const SIZE_ROW: &str = "Program size";

/// A result in the table of the page.
pub(super) struct PageRow {
    /// The first cell, which identifies the row.
    pub(super) title: String,
    /// The second cell, or several ones, separated by [`SEPARATOR`].
    pub(super) result: String,
}

/// What separates the cells of a row.
pub(super) const SEPARATOR: &str = " | ";

impl PageRow {
    pub(super) fn new(title: impl Into<String>, result: String) -> Self {
        Self { title: title.into(), result }
    }
}

/// The results of single runs for the page.
pub(super) fn rows(remote: &[BenchOutcome], local: &[BenchOutcome], size: u64) -> Vec<PageRow> {
    let listed = REMOTE_CASES.iter().zip(remote).filter(|(case, _)| is_on_page(case));
    let runs = listed.map(|(case, outcome)| {
        PageRow::new(run_row(case.title), milliseconds(outcome.wall().median))
    });
    let cpu = local.first().map(|outcome| PageRow::new(CPU_ROW, fine(outcome.cpu().median)));
    let megabytes = format!("{}.{} MB", size / 1_000_000, size / 100_000 % 10);

    runs.chain(cpu).chain([PageRow::new(SIZE_ROW, megabytes)]).collect()
}

/// Few users set `zone_id`, so these cases are only printed.
fn is_on_page(case: &BenchCase) -> bool {
    case.records != BenchRecords::OneWithZoneId
}

fn run_row(title: &str) -> String {
    format!("Single run, {title}")
}

pub(super) fn section(probe: &Probe, remote: &[BenchOutcome], local: &[BenchOutcome]) -> String {
    let mut text = format!("Measured on {}.\n\n", machine());
    let r = ROUND_TRIP.as_millis();
    line(&mut text, &format!("### Time, with every server {r} ms away\n"));
    line(
        &mut text,
        "| case | floor | target | median | least | 9 in 10 below | API requests | lookups | |",
    );
    line(&mut text, "|---|--:|--:|--:|--:|--:|--:|--:|---|");
    for outcome in remote {
        let wall = outcome.wall();
        let is_met = wall.median <= outcome.limit && outcome.requests <= REQUEST_LIMIT;
        let DurationStats { least, median, p90 } = wall;
        let cells =
            [outcome.floor, outcome.limit, median, least, p90].map(milliseconds).join(" | ");
        line(
            &mut text,
            &format!(
                "| {} | {cells} | {} | {} | {} |",
                outcome.title,
                outcome.requests,
                outcome.lookups,
                verdict(is_met)
            ),
        );
    }
    line(
        &mut text,
        "\nThe servers themselves, asked by bare requests from a process that already runs:\n",
    );
    line(&mut text, "| exchange | should be | median | least | 9 in 10 below |");
    line(&mut text, "|---|--:|--:|--:|--:|");
    for (title, floor, figures) in [
        ("one request on a new connection", ROUND_TRIP * 3, &probe.fresh),
        ("five requests at once on an open connection", ROUND_TRIP, &probe.together),
    ] {
        let cells =
            [floor, figures.median, figures.least, figures.p90].map(milliseconds).join(" | ");
        line(&mut text, &format!("| {title} | {cells} |"));
    }
    line(&mut text, "\n### CPU time, with every server on this machine\n");
    line(&mut text, "| case | median | least | 9 in 10 below |");
    line(&mut text, "|---|--:|--:|--:|");
    for outcome in local {
        let DurationStats { least, median, p90 } = outcome.cpu();
        let cells = [median, least, p90].map(fine).join(" | ");
        line(&mut text, &format!("| {} | {cells} |", outcome.title));
    }
    text
}

fn line(text: &mut String, line: &str) {
    writeln!(text, "{line}").expect("writing to a String");
}

pub(super) fn verdict(is_met: bool) -> &'static str {
    if is_met { "met" } else { "**missed**" }
}

pub(super) fn milliseconds(duration: Duration) -> String {
    format!("{:.0} ms", duration.as_secs_f64() * 1e3)
}

pub(super) fn fine(duration: Duration) -> String {
    format!("{:.1} ms", duration.as_secs_f64() * 1e3)
}

/// The processor, its cores, the system and its load. On a busy machine, the figures are worse.
pub(super) fn machine() -> String {
    let read = |path: &str| std::fs::read_to_string(path).unwrap_or_default();
    let processor = read("/proc/cpuinfo");
    let processor =
        processor.lines().find_map(|line| line.strip_prefix("model name")).unwrap_or(": unknown");
    let processor = processor.trim_start_matches([' ', '\t', ':']);
    let cores = std::thread::available_parallelism().map_or(1, usize::from);
    let release = read("/proc/sys/kernel/osrelease");
    let load = read("/proc/loadavg");
    let load = load.split(' ').next().unwrap_or("unknown");
    format!("{processor}, {cores} cores, Linux {}, load average {load} at the end", release.trim())
}

/// Writes results into their rows of the page.
pub(super) fn update(path: &Path, rows: &[PageRow]) -> Result<(), String> {
    let describe_error = |error| format!("{}: {error}", path.display());
    let mut page = std::fs::read_to_string(path).map_err(describe_error)?;
    for row in rows {
        page = with_result(&page, row)
            .ok_or_else(|| format!("{}: there is no row `{}`", path.display(), row.title))?;
    }
    std::fs::write(path, page).map_err(describe_error)
}

/// Replaces the result of one row. Returns `None` if there is no such row.
fn with_result(page: &str, row: &PageRow) -> Option<String> {
    let start = format!("\n| {} | ", row.title);
    let (before, rest) = page.split_once(&start)?;
    let count = row.result.split(SEPARATOR).count();
    let after = rest.splitn(count + 1, " |").nth(count)?;
    Some(format!("{before}{start}{} |{after}", row.result))
}

#[cfg(test)]
mod tests {
    use super::super::{REMOTE_CASES, home, reaction, root, traffic};
    use super::{CPU_ROW, PageRow, SIZE_ROW, is_on_page, run_row, with_result};

    #[test]
    fn the_page_has_a_row_for_every_result() {
        let path = root().expect("the repository has a root").join("docs/performance.md");
        let page = std::fs::read_to_string(path).expect("the page exists");
        let runs = REMOTE_CASES.iter().filter(|case| is_on_page(case));
        let runs = runs.map(|case| run_row(case.title));
        let others = [CPU_ROW, SIZE_ROW, home::ROW]
            .into_iter()
            .chain(traffic::CASES.map(|case| case.title))
            .chain(reaction::titles());
        for title in runs.chain(others.map(str::to_owned)) {
            let updated = with_result(&page, &PageRow::new(title.as_str(), "new".to_owned()));
            assert!(
                updated.is_some_and(|page| page.contains(&format!("\n| {title} | new | "))),
                "{title}"
            );
        }
    }
}
