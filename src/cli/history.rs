//! `dynflare history`: past changes and problems, from the files of the daemon and of single runs.
//! It shows the same entries as the web UI, or with `-v` or a hostname, the event of each record.
//! Current failures follow at the end, because the history only contains them once they last.

use dynflare_cli_common::daemon_config::DaemonConfig;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::state_dirs::StateDirs;
use dynflare_cli_common::status;
use dynflare_cli_common::table::table;
use dynflare_config::{RecordSelector, Settings};
use dynflare_core::Timestamp;
use dynflare_messages::problem::Problem;
use dynflare_messages::record::RecordIdentity;
use dynflare_messages::shell::ADMINISTRATOR;
use dynflare_net::text::suggest::nearest;
use dynflare_report::history;
use dynflare_report::history_entries::{EntryScope, HistoryEntry, history_entries};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::human::DetailLevel;
use dynflare_report::status::DaemonStatus;
use dynflare_report::status::problem_text::record_problems;
use dynflare_report::time_format::TimeFormatter;
use std::collections::BTreeSet;
use std::io;
use std::path::Path;

/// The options of `dynflare history`.
#[derive(clap::Args, Debug, PartialEq, Eq)]
pub struct Args {
    /// Only show events for these hostnames
    #[arg(value_name = "NAME")]
    pub only: Vec<String>,
    /// Only show events since this time: 2h, 7d, 2026-11-23, "2026-11-23 05:49"
    #[arg(long, value_name = "TIME")]
    pub since: Option<String>,
    /// Only show events for this record: HOSTNAME or HOSTNAME:TYPE; may be repeated
    #[arg(long = "name", value_name = "NAME")]
    pub names: Vec<String>,
}

/// Prints the events, the oldest first. With `--json`, one object per line.
pub(super) async fn run(arguments: &Args, settings: &Settings, output: &Output) -> Exit {
    let since = match &arguments.since {
        Some(text) => TimeFormatter::local().parse_past(text, dynflare_engine::now()),
        None => Ok(Timestamp::EPOCH),
    };
    let since = match since {
        Ok(since) => since,
        Err(reason) => {
            return output
                .fail(&Problem::error("cannot use --since").with_cause(reason), Exit::Usage);
        }
    };

    let folders = StateDirs::of(&settings.state_dir);
    let Some(folder) = newest_folder(&folders) else {
        let hint = "set `state_dir` or the environment variable HOME";
        let problem = Problem::error("cannot show the history")
            .with_cause("no state directory is set")
            .with_hint(hint);
        return output.fail(&problem, Exit::Usage);
    };

    let shows_remarks = output.format == OutputFormat::Text && output.detail > DetailLevel::Quiet;
    let has_only_hidden_events =
        folders.hide_running_service() && matches!(last_event_time(folder), Ok(None));
    if has_only_hidden_events && shows_remarks {
        output.error(&format!(
            "the service is running, but only {ADMINISTRATOR} can read its history"
        ));
        folders.show_service_hint("history", output);
        return Exit::Success;
    }

    let names = arguments.only.iter().chain(&arguments.names);
    let filter =
        Filter { since, selectors: names.map(|name| RecordSelector::parse(name)).collect() };
    let has_entries = output.format == OutputFormat::Text
        && output.detail < DetailLevel::Verbose
        && filter.selectors.is_empty();
    let mut status = DaemonStatus::default();
    if has_entries || shows_remarks {
        status = status::current(&folders, folder, settings).await;
    }

    if let Err(error) = show(folder, &filter, has_entries.then_some(&status), output) {
        return output
            .fail(&Problem::error("cannot read the history").with_cause(error), Exit::Failed);
    }

    if shows_remarks {
        status
            .records
            .retain(|one| one.condition().is_failure() && filter.matches_record(&one.record));
        for problem in record_problems(&status, dynflare_engine::now(), output.detail) {
            output.error(&problem);
        }

        let daemon = DaemonConfig::find_in(&folders, settings.config_file()).await;
        if let Some((message, _)) = daemon.other_file_problem() {
            output.problem(&Problem::note(message));
        }
        folders.show_service_hint("history", output);
    }
    Exit::Success
}

/// The directory with the newest event: the system service may have continued where single runs
/// ended. The configured one counts if there is no newer event, or if it cannot be read.
fn newest_folder(folders: &StateDirs) -> Option<&Path> {
    let (configured, others) = folders.all.split_first()?;
    let mut newest = configured;
    for other in others {
        if let Ok(time @ Some(_)) = last_event_time(other)
            && last_event_time(newest).is_ok_and(|known| known < time)
        {
            newest = other;
        }
    }
    Some(newest)
}

fn last_event_time(folder: &Path) -> io::Result<Option<Timestamp>> {
    let mut last = None;
    history::read_each(folder, |event| last = Some(event.at))?;
    Ok(last)
}

struct Filter {
    since: Timestamp,
    selectors: Vec<RecordSelector>,
}

impl Filter {
    fn matches(&self, event: &HistoryEvent) -> bool {
        let matches_record = |record| self.matches_record(record);
        event.at >= self.since && (self.selectors.is_empty() || event.records().any(matches_record))
    }

    /// An entry that has begun earlier still counts if it has lasted until then. A brief problem is
    /// left to the errors at the end.
    fn matches_entry(&self, entry: &HistoryEntry<'_>) -> bool {
        match entry {
            HistoryEntry::Problem(problem) => !problem.is_brief && problem.time.end >= self.since,
            HistoryEntry::Gap(time) => time.end >= self.since,
            _ => entry.start() >= self.since,
        }
    }

    fn matches_record(&self, record: &RecordIdentity) -> bool {
        self.selectors.is_empty() || self.selectors.iter().any(|selector| selector.matches(record))
    }
}

/// Shows the entries for people if there is a `status`, and otherwise each event.
fn show(
    folder: &Path,
    filter: &Filter,
    status: Option<&DaemonStatus>,
    output: &Output,
) -> io::Result<()> {
    let mut printer = EventPrinter { output, formatter: TimeFormatter::local(), rows: Vec::new() };
    let mut has_events = false;
    let mut has_matches = false;
    let mut events = Vec::new();
    let skipped = history::read_each(folder, |event| {
        has_events = true;
        if status.is_some() {
            events.push(event.without_ballots());
        } else if filter.matches(&event) {
            has_matches = true;
            printer.print(&event);
        }
    })?;

    if let Some(status) = status {
        let entries = history_entries(&events, status, EntryScope::All, dynflare_engine::now());
        for entry in entries.iter().filter(|entry| filter.matches_entry(entry)) {
            has_matches = true;
            printer.print_line(entry.start(), &entry.sentence(|event| sentence(event, output)));
        }
    }
    printer.finish();
    if output.detail == DetailLevel::Quiet {
        return Ok(());
    }

    if skipped > 0 {
        let lines = dynflare_report::words::pluralize(skipped, "line");
        output.error(&format!("note: skipped {lines} of the history that could not be read"));
    }

    if output.format == OutputFormat::Text && !has_events {
        output.error(&format!("no events are recorded in {}", folder.display()));
        output.hint("changes will appear here; `dynflare status` shows the current state");
    } else if output.format == OutputFormat::Text && !has_matches {
        let hint = suggestion(folder, filter)
            .map_or_else(String::new, |name| format!("; did you mean `{name}`?"));
        output.error(&format!("no matching events are recorded in {}{hint}", folder.display()));
    }
    Ok(())
}

/// Prints each event at once, except for the brief table at a terminal, which needs all rows.
struct EventPrinter<'p> {
    output: &'p Output,
    formatter: TimeFormatter,
    rows: Vec<Vec<String>>,
}

impl EventPrinter<'_> {
    fn print(&mut self, event: &HistoryEvent) {
        let output = self.output;
        match output.format {
            OutputFormat::Json => {
                output
                    .json_line(&serde_json::to_value(event).expect("invariant: an event is JSON"));
            }
            OutputFormat::Text => {
                self.print_line(event.at, &sentence(event, output));
                if output.detail >= DetailLevel::Verbose {
                    print_ballots(event, output);
                }
            }
        }
    }

    fn print_line(&mut self, at: Timestamp, sentence: &str) {
        let sentence = self.output.cleaner.clean(sentence);
        if self.output.detail.is_brief() {
            self.rows.push(vec![self.formatter.format_minute(at), sentence]);
        } else {
            self.output.line(&format!("{}  {sentence}", self.formatter.format(at)));
        }
    }

    fn finish(self) {
        if !self.rows.is_empty() {
            self.output.line(&table(&[], self.rows));
        }
    }
}

/// Prints the answers of the services that led to an event.
fn print_ballots(event: &HistoryEvent, output: &Output) {
    for ballot in &event.ballots {
        let text = format!("{} (IPv{}): {}", ballot.source, ballot.family, ballot.said);
        output.line(&format!("  {}", output.cleaner.clean(&text)));
    }
}

/// An event in one line. At a terminal, it lacks its account and its number of attempts.
fn sentence(event: &HistoryEvent, output: &Output) -> String {
    if !output.detail.is_brief() {
        return event.sentence();
    }

    let text = match &event.details {
        HistoryEventDetails::Failing { cause, .. } => format!("failed: {cause}"),
        details => details.sentence(event.at),
    };
    let text = text + &HistoryEvent::outdated_clause([event], event.at);
    match &event.record {
        Some(record) => format!("{}: {text}", record.name_and_type()),
        None => text,
    }
}

/// The recorded name that is most similar to an unknown one.
fn suggestion(folder: &Path, filter: &Filter) -> Option<String> {
    let mut records = BTreeSet::new();
    history::read_each(folder, |event| records.extend(event.records().cloned())).ok()?;

    let unmatched = filter
        .selectors
        .iter()
        .find(|selector| !records.iter().any(|record| selector.matches(record)))?;
    let similar = nearest(&unmatched.name, records.iter().map(|record| record.name.as_str()))?;
    (similar != unmatched.name).then(|| similar.to_owned())
}
