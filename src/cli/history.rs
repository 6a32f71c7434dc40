//! `dynflare history`: past changes and problems, from the files of the daemon and of single runs. Current failures
//! follow at the end, because the history only contains them once they last.

use dynflare_command::exit::Exit;
use dynflare_command::options::{OutputFormat, Verbosity};
use dynflare_command::output::Output;
use dynflare_command::state_dirs::StateDirs;
use dynflare_command::table::table;
use dynflare_command::{status, terminal};
use dynflare_config::{RecordSelector, Settings};
use dynflare_net::suggest::nearest;
use dynflare_report::clean::Cleaner;
use dynflare_report::history::{self, HistoryContents};
use dynflare_report::history_event::{HistoryEvent, RecordIdentity};
use dynflare_report::problem::Problem;
use dynflare_report::status::text::record_problems;
use dynflare_report::time_format::TimeFormatter;
use std::cmp::Reverse;
use std::path::Path;

/// The options of `dynflare history`.
#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
pub struct Args {
    /// Only show events of these names
    #[arg(value_name = "NAME")]
    pub only: Vec<String>,
    /// Only show events since this time: 2h, 7d, 2026-11-23, "2026-11-23 05:49"
    #[arg(long, value_name = "TIME")]
    pub since: Option<String>,
    /// Only show events of this record: NAME or NAME:TYPE; may be repeated
    #[arg(long = "name", value_name = "NAME")]
    pub names: Vec<String>,
}

/// Prints the events, the oldest first. With `--json`, one object per line.
pub(super) async fn run(
    arguments: &Args,
    verbosity: Verbosity,
    settings: &Settings,
    output: &Output,
) -> Exit {
    let since = match &arguments.since {
        Some(text) => TimeFormatter::local().parse_past(text, dynflare_engine::now()),
        None => Ok(0),
    };
    let since = match since {
        Ok(since) => since,
        Err(reason) => {
            return output.fail(&Problem::error("cannot use --since").with_cause(reason), Exit::Usage);
        }
    };

    let folders = StateDirs::of(&settings.state_dir);
    let Some(folder) = folders.all.first() else {
        let hint = "set `state_dir` or the variable HOME";
        let problem =
            Problem::error("cannot show the history").with_cause("no state directory is set").with_hint(hint);
        return output.fail(&problem, Exit::Usage);
    };
    let history = match history::read(folder) {
        Ok(history) => history,
        Err(error) => {
            let problem = Problem::error("cannot read the history").with_cause(error);
            return output.fail(&problem, Exit::Failed);
        }
    };

    let others = folders.all.iter().skip(1);
    let others = others.filter_map(|folder| Some((folder, history::read(folder).ok()?)));
    // The system service may have continued where single runs ended.
    let mut histories: Vec<_> = std::iter::once((folder, history)).chain(others).collect();
    // The sort is stable: without events, the configured directory counts.
    histories.sort_by_key(|(_, history)| Reverse(history.events.last().map(|event| event.at)));
    let (folder, history) = &histories[0];

    let names = arguments.only.iter().chain(&arguments.names);
    let filter = Filter { since, selectors: names.map(|name| RecordSelector::parse(name)).collect() };
    show(history, &filter, verbosity, folder, output);

    if output.format == OutputFormat::Text && verbosity > Verbosity::Quiet {
        let mut status = status::current(&folders, folder, settings).await;
        status
            .records
            .retain(|record| record.condition().is_failure() && filter.matches_record(&record.record));
        for problem in record_problems(&status, dynflare_engine::now(), output.detail) {
            output.error(&problem);
        }
        folders.show_service_hint("history", output);
    }
    Exit::Success
}

struct Filter {
    since: u64,
    selectors: Vec<RecordSelector>,
}

impl Filter {
    fn matches(&self, event: &HistoryEvent) -> bool {
        let matches_record = |record| self.matches_record(record);
        event.at >= self.since && (self.selectors.is_empty() || event.records().any(matches_record))
    }

    fn matches_record(&self, record: &RecordIdentity) -> bool {
        self.selectors.is_empty() || self.selectors.iter().any(|selector| selector.matches(record))
    }
}

fn show(history: &HistoryContents, filter: &Filter, verbosity: Verbosity, folder: &Path, output: &Output) {
    let events: Vec<&HistoryEvent> = history.events.iter().filter(|event| filter.matches(event)).collect();
    print_events(&events, verbosity, output);
    if verbosity == Verbosity::Quiet {
        return;
    }

    if history.skipped > 0 {
        let lines = dynflare_report::words::pluralize(history.skipped, "line");
        output.error(&format!("note: skipped {lines} of the history that could not be read"));
    }

    if output.format == OutputFormat::Text && history.events.is_empty() {
        output.error(&format!("no events are recorded in {}", folder.display()));
        output.error("hint: changes will appear here; `dynflare status` shows the current state");
    } else if output.format == OutputFormat::Text && events.is_empty() {
        let hint =
            suggestion(history, filter).map_or_else(String::new, |name| format!("; did you mean `{name}`?"));
        output.error(&format!("no matching events are recorded in {}{hint}", folder.display()));
    }
}

fn print_events(events: &[&HistoryEvent], verbosity: Verbosity, output: &Output) {
    let formatter = TimeFormatter::local();
    let ballots = |event: &HistoryEvent| ballot_lines(event, verbosity, &output.cleaner);

    match output.format {
        OutputFormat::Json => {
            for event in events {
                output
                    .json_line(&serde_json::to_value(event).expect("invariant: the event can be serialized"));
            }
        }
        OutputFormat::Text if events.is_empty() => {}
        OutputFormat::Text if terminal::is_terminal() => {
            let rows = events.iter().flat_map(|event| {
                let row = row(event, &formatter, &output.cleaner);
                let continuation_row = |ballot| vec![String::new(), String::new(), String::new(), ballot];
                std::iter::once(row).chain(ballots(event).into_iter().map(continuation_row))
            });
            output.line(&table(&["time", "name", "type", "event"], rows.collect()));
        }
        OutputFormat::Text => {
            for event in events {
                let sentence = output.cleaner.clean(&event.sentence());
                output.line(&format!("{}  {sentence}", formatter.format(event.at)));
                for ballot in ballots(event) {
                    output.line(&format!("  {ballot}"));
                }
            }
        }
    }
}

/// The answers of the services that led to an event. They are only shown with `-v`.
fn ballot_lines(event: &HistoryEvent, verbosity: Verbosity, cleaner: &Cleaner) -> Vec<String> {
    if verbosity < Verbosity::Verbose {
        return Vec::new();
    }

    let texts = event
        .ballots
        .iter()
        .map(|ballot| format!("{} (IPv{}): {}", ballot.source, ballot.family, ballot.said));
    texts.map(|text| cleaner.clean(&text)).collect()
}

/// Formats an event as a table row.
fn row(event: &HistoryEvent, formatter: &TimeFormatter, cleaner: &Cleaner) -> Vec<String> {
    let record = event.record.clone().unwrap_or_default();
    let cells = [record.name, record.rtype, event.details.sentence(event.at)];
    std::iter::once(formatter.format(event.at)).chain(cells.iter().map(|cell| cleaner.clean(cell))).collect()
}

/// The recorded name that is most similar to an unknown one.
fn suggestion<'p>(history: &'p HistoryContents, filter: &Filter) -> Option<&'p str> {
    let records = || history.events.iter().flat_map(HistoryEvent::records);
    let unmatched =
        filter.selectors.iter().find(|selector| !records().any(|record| selector.matches(record)))?;
    nearest(&unmatched.name, records().map(|record| record.name.as_str()))
        .filter(|name| *name != unmatched.name)
}
