//! `cargo xtask tasks`: measures each task and report in the terminal and in the web UI. A daemon
//! is running, and one further hostname fails all the time.
//!
//! Everything runs with and without latency. The difference gives the sequential round trips.

mod home;

use crate::bench::child::{DurationStats, RunEnd};
use crate::bench::page::verdict;
use crate::bench::{ROUND_TRIP, runtime};
use home::{TaskCost, TaskHome, ZONES};
use itertools::Itertools as _;
use std::path::Path;
use std::time::Duration;

/// The numbers of hostnames.
pub(super) const SIZES: [u32; 3] = [3, 60, 600];

/// The target for each case with up to [`TARGET_SIZE`] hostnames, at the usual round trip.
const TARGET: Duration = Duration::from_millis(1500);
const TARGET_SIZE: u32 = 60;

const RUNS: usize = 3;

/// What the user does. `{run}` stands for the number of the run, and `{new}` for a new hostname in
/// each zone.
#[derive(Clone, Copy)]
enum Action {
    Task(&'static str),
    Report(&'static str),
    Page(&'static str),
    /// The path, the fields, and a text of the resulting page.
    Form(&'static str, &'static str, &'static str),
}

/// Together, they leave the same hostnames as they have found.
const CASES: [(&str, Action); 25] = [
    ("`add`", Action::Task("add cloudflare:a.example:A:one --yes")),
    ("`remove --delete-records`", Action::Task("remove one.a.example --delete-records --yes")),
    ("`add` in six zones", Action::Task("add {new} --type A --yes")),
    ("`remove --delete-records` in six zones", Action::Task("remove {new} --delete-records --yes")),
    ("`set ttl`", Action::Task("set h0.a.example ttl=12{run}")),
    ("`set paused=true`", Action::Task("set h0.a.example paused=true")),
    ("`set paused=false`", Action::Task("set h0.a.example paused=false")),
    ("`login`", Action::Task("login cloudflare --token-file {token} --yes")),
    ("`doctor`", Action::Report("doctor")),
    ("`records`", Action::Report("records")),
    ("`status`", Action::Report("status")),
    ("`history`", Action::Report("history")),
    ("web UI: status", Action::Page("/")),
    ("web UI: history", Action::Page("/history")),
    ("web UI: diagnosis", Action::Page("/diagnosis")),
    ("web UI: hostname", Action::Page("/name?name=h0.a.example")),
    ("web UI: accounts", Action::Page("/credentials")),
    ("web UI: unlisted hostnames", Action::Page("/unlisted")),
    ("web UI: add", Action::Form("/add", "names=web{run}.a.example&types=A", "Added")),
    ("web UI: remove", Action::Form("/name", "name=web{run}.a.example&task=keep", "Removed")),
    ("web UI: TTL", Action::Form("/name", "name=h0.a.example&ttl=30{run}", "The TTL is")),
    ("web UI: pause", Action::Form("/name", "name=h0.a.example&task=pause", "are paused")),
    ("web UI: resume", Action::Form("/name", "name=h0.a.example&task=resume", "on again")),
    (
        "web UI: credentials",
        Action::Form("/credentials", "account=cloudflare&0.token={secret}", "Replaced"),
    ),
    ("web UI: look for problems", Action::Form("/doctor", "", "Diagnosis: ")),
];

/// Measures all cases, and returns the table.
pub(super) fn section(
    program: &Path,
    hostnames: u32,
    round_trip: Duration,
) -> Result<String, String> {
    let local = measure(program, hostnames, Duration::ZERO)?;
    let remote = measure(program, hostnames, round_trip)?;
    let median = |costs: &[TaskCost], value: fn(&TaskCost) -> Duration| {
        DurationStats::of(costs.iter().map(value)).median
    };

    let mut lines = vec![
        format!("### {hostnames} hostnames, with every server {round_trip:?} away\n"),
        "| case | median | round trips | without latency | CPU time | API requests | |".to_owned(),
        "|---|--:|--:|--:|--:|--:|---|".to_owned(),
    ];
    for (((title, _), local), remote) in CASES.iter().zip(&local).zip(&remote) {
        let time = median(remote, |cost| cost.wall);
        let own_time = median(local, |cost| cost.wall);
        let round_trips = time.saturating_sub(own_time).div_duration_f64(round_trip);
        let requests = remote.iter().map(|cost| cost.requests).max().unwrap_or_default();

        let has_target = round_trip == ROUND_TRIP && hostnames <= TARGET_SIZE;
        lines.push(format!(
            "| {title} | {} ms | {round_trips:.0} | {} ms | {} ms | {requests} | {} |",
            time.as_millis(),
            own_time.as_millis(),
            median(local, |cost| cost.cpu).as_millis(),
            if has_target { verdict(time <= TARGET) } else { "" }
        ));
    }
    Ok(lines.join("\n"))
}

/// The costs of each case in all runs.
fn measure(
    program: &Path,
    hostnames: u32,
    round_trip: Duration,
) -> Result<Vec<Vec<TaskCost>>, String> {
    let runtime = runtime()?;
    let home = TaskHome::start(&runtime, program, hostnames, round_trip)?;

    let mut costs = vec![Vec::new(); CASES.len()];
    for run in 0..RUNS {
        let new_names = ZONES.iter().map(|zone| format!("new.{zone}")).join(" ");
        let (token_file, _) = home.new_token(2 * run);
        let (_, secret) = home.new_token(2 * run + 1);
        let fill = |text: &str| {
            let text = text.replace("{run}", &run.to_string()).replace("{new}", &new_names);
            text.replace("{token}", &token_file).replace("{secret}", &secret)
        };

        for ((title, action), costs) in CASES.iter().zip(&mut costs) {
            home.wait_until_idle()?;
            let cost = match *action {
                Action::Task(line) => home.run(&fill(line), RunEnd::Exit),
                Action::Report(line) => home.run(line, RunEnd::Report),
                Action::Page(path) => home.browse(path, None, "Log out"),
                Action::Form(path, fields, text) => home.browse(path, Some(&fill(fields)), text),
            };
            costs.push(cost.map_err(|error| format!("{title}: {error}"))?);
        }
    }
    Ok(costs)
}
