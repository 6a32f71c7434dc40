//! `dynflare status`: the status of the daemon, or of the last run if none is running.

mod config_problem;
mod last_run;
mod saved_status;
mod unlisted;

use crate::daemon_config::DaemonConfig;
use crate::exit::Exit;
use crate::options::OutputFormat;
use crate::output::Output;
use crate::reader_files;
use crate::state_dirs::StateDirs;
use dynflare_check::last_run::{ConfiguredRecords, LastRunRecords};
use dynflare_config::{self as config, Environment, RecordSelector, RecordSettings, Settings};
use dynflare_daemon::control::{ControlRequest, ask};
use dynflare_engine::state_file;
use dynflare_messages::problem::Problem;
use dynflare_messages::record::RecordIdentity;
use dynflare_messages::shell::ADMINISTRATOR;
use dynflare_messages::step::HintStep;
use dynflare_net::text::suggest::nearest;
use dynflare_report::history;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::human::DetailLevel;
use dynflare_report::status::{DaemonStatus, text};
use dynflare_report::style::Style;
use dynflare_report::words::join_and;
use last_run::LastRun;
use saved_status::SavedStatus;
use serde_json::json;
use std::collections::BTreeSet;
use std::path::Path;
use unlisted::UnlistedNames;

/// What to do if the service is installed but does not run.
pub const STOPPED_SERVICE_HINT: &str = "`sudo dynflare service logs` shows the reason, and `sudo \
                                        dynflare service install` starts it again";

const NO_DIRECTORY: &str =
    "no state directory is set: set `state_dir` or the environment variable HOME";

/// The options of `dynflare status`.
#[derive(clap::Args, Debug, Default, PartialEq, Eq)]
pub struct Args {
    /// Only show these hostnames
    #[arg(value_name = "NAME", conflicts_with_all = ["check", "alive"])]
    pub names: Vec<String>,
    /// Only report whether Dynflare is healthy (exit code 0) or not (1)
    #[arg(long)]
    pub check: bool,
    /// Only report whether Dynflare is running (exit code 0) or not (1), even if updates fail
    #[arg(long, conflicts_with = "check")]
    pub alive: bool,
}

impl Args {
    /// Returns whether a record is one of the requested ones.
    fn filter(&self) -> impl Fn(&RecordIdentity) -> bool {
        let selectors: Vec<RecordSelector> =
            self.names.iter().map(|name| RecordSelector::parse(name)).collect();
        move |record| {
            selectors.is_empty() || selectors.iter().any(|selector| selector.matches(record))
        }
    }

    /// Reports a requested name that none of these records has. The error is the exit code.
    fn check_names(
        &self,
        known: &[RecordIdentity],
        unlisted: &UnlistedNames,
        output: &Output,
    ) -> Result<(), Exit> {
        for name in &self.names {
            let selector = RecordSelector::parse(name);
            if !known.iter().any(|record| selector.matches(record)) && !unlisted.contains(&selector)
            {
                let hint = missing_name_hint(&selector, known.iter());
                return Err(output.fail(
                    &Problem::error(format!("Dynflare does not update {name}")).with_hint(hint),
                    Exit::Usage,
                ));
            }
        }
        Ok(())
    }

    /// The status with only the requested names.
    fn select(&self, mut status: DaemonStatus) -> DaemonStatus {
        let is_included = self.filter();
        status.records.retain(|record| is_included(&record.record));
        status.other_addresses.retain(|note| is_included(&note.record));
        if !self.names.is_empty() {
            status.left_behind = None;
        }
        status
    }
}

fn identities(status: &DaemonStatus) -> Vec<RecordIdentity> {
    status.records.iter().map(|record| record.record.clone()).collect()
}

/// What the user may have meant by a selector that matches none of these records.
pub fn missing_name_hint<'r>(
    selector: &RecordSelector,
    records: impl Iterator<Item = &'r RecordIdentity>,
) -> String {
    let (same, others): (Vec<_>, Vec<_>) = records.partition(|record| record.name == selector.name);
    if !same.is_empty() {
        return format!("the records of this hostname are {}", join_and(&same));
    }
    match nearest(&selector.name, others.iter().map(|record| record.name.as_str())) {
        Some(name) => format!("did you mean `{name}`?"),
        None if !selector.name.contains('.') => {
            "`dynflare status` lists the full hostnames".to_owned()
        }
        None => format!(
            "`dynflare status` lists your hostnames; to add this one, {}",
            HintStep::Add(vec![selector.name.clone()]).current_words()
        ),
    }
}

fn records_of(settings: &Settings) -> ConfiguredRecords {
    let records = || settings.known_records();
    let has_accounts = records().all(|record| !record.account.is_empty());
    ConfiguredRecords {
        all: has_accounts.then(|| records().map(RecordSettings::identity).collect()),
        paused: records().filter(|record| record.is_paused).map(RecordSettings::identity).collect(),
    }
}

/// The failing records of the first daemon that answers, or those that the last run has saved in
/// `last_run`.
pub async fn failures(folders: &StateDirs, last_run: &Path, settings: &Settings) -> DaemonStatus {
    let mut status = current(folders, last_run, settings).await;
    status.records.retain(|record| record.condition().is_failure());
    status
}

/// The same with all records that the daemon or the saved state has.
pub async fn current(folders: &StateDirs, last_run: &Path, settings: &Settings) -> DaemonStatus {
    of_daemon(folders).await.unwrap_or_else(|| of_saved_records(last_run, settings))
}

/// The status without the records that only the history has. They can be many, and none of them is
/// failing.
fn of_saved_records(folder: &Path, settings: &Settings) -> DaemonStatus {
    let state = state_file::load_read_only(folder).saved_state;
    let keys =
        state.entries().map(|(key, _)| key).chain(state.incidents().all().map(|(key, _)| key));
    let saved: BTreeSet<RecordIdentity> = keys.map(RecordIdentity::from).collect();

    let mut events = Vec::new();
    let keep = |event: HistoryEvent| {
        if event.records().any(|record| saved.contains(record)) {
            events.push(HistoryEvent { ballots: Vec::new(), ..event });
        }
    };
    history::read_each(folder, keep).ok();

    let last_run = state_file::last_run(folder, &state, dynflare_engine::now());
    LastRunRecords::new(&state, events, Some(&records_of(settings))).status(last_run)
}

/// What the last run has saved in a state directory.
pub fn of_last_run(folder: &Path, settings: &Settings) -> DaemonStatus {
    LastRun::read(folder, Some(settings)).status()
}

/// The result of looking for a daemon.
enum DaemonSearch<'a> {
    Answered {
        status: Box<DaemonStatus>,
        folder: &'a Path,
    },
    /// The service is running, but this user may not ask it.
    Hidden,
    /// No daemon answers. There is a reason for each state directory.
    NotFound {
        reasons: Vec<String>,
    },
}

/// The inputs of `dynflare status`.
#[derive(Clone, Copy)]
struct StatusCommand<'a> {
    arguments: &'a Args,
    folders: &'a StateDirs,
    config_arguments: &'a config::ConfigArguments,
    environment: &'a Environment,
    output: &'a Output,
}

/// Prints the status of the first daemon that answers, or else that of the last run.
pub async fn run(
    arguments: &Args,
    folders: &StateDirs,
    daemon_config: impl Future<Output = DaemonConfig>,
    config_arguments: &config::ConfigArguments,
    environment: &Environment,
    output: &Output,
) -> Exit {
    let command = StatusCommand { arguments, folders, config_arguments, environment, output };

    match search(folders).await {
        DaemonSearch::Answered { .. } if arguments.alive => report_alive(Ok(()), output),
        DaemonSearch::Answered { status, folder } => {
            command.show_daemon(*status, folder, daemon_config.await).await
        }
        DaemonSearch::Hidden => command.show_hidden_daemon(),
        DaemonSearch::NotFound { reasons } => command.show_without_daemon(&reasons),
    }
}

async fn search(folders: &StateDirs) -> DaemonSearch<'_> {
    match find_daemon(folders).await {
        Ok((status, folder)) => DaemonSearch::Answered { status: Box::new(status), folder },
        Err(_) if folders.hide_running_service() => DaemonSearch::Hidden,
        Err(reasons) => DaemonSearch::NotFound { reasons },
    }
}

impl StatusCommand<'_> {
    async fn show_daemon(self, status: DaemonStatus, folder: &Path, config: DaemonConfig) -> Exit {
        let Self { arguments, environment, output, .. } = self;

        // The commands in the hints must name the daemon's file, if the user has another or none.
        if matches!(config, DaemonConfig::OtherFile(_) | DaemonConfig::NoDaemon)
            && !arguments.check
            && let Some(file) = DaemonConfig::file_of(folder).await
        {
            reader_files::use_config(&file, environment);
        }

        let unlisted = UnlistedNames::find(&arguments.names, &status, Some(folder));
        if let Err(exit) = arguments.check_names(&identities(&status), &unlisted, output) {
            return exit;
        }
        show(arguments, arguments.select(status), &unlisted, &config, folder, output)
    }

    /// Refers the user to root. The user's own last run only appears with `--verbose` and in JSON.
    fn show_hidden_daemon(self) -> Exit {
        let reason =
            format!("the service is running, but only {ADMINISTRATOR} can read its status");
        if self.arguments.alive || self.arguments.check {
            return self.fail_probe("unknown:", &reason);
        }

        let saved = SavedStatus::read(self);
        if self.output.format == OutputFormat::Json {
            // This user does not know the daemon's hostnames, so any name is accepted.
            return saved.print_json(json!({ "running": true, "why": reason }));
        }

        self.describe_service();
        if self.output.detail < DetailLevel::Verbose {
            return Exit::Success;
        }
        if let Err(exit) = saved.check_names() {
            return exit;
        }
        saved.print_text(&reason)
    }

    /// Shows what the last run has saved.
    fn show_without_daemon(self, reasons: &[String]) -> Exit {
        if self.arguments.alive || self.arguments.check {
            let reason = reasons.first().map_or(NO_DIRECTORY, String::as_str);
            return self.fail_probe("not healthy:", reason);
        }

        let saved = SavedStatus::read(self).with_config_problem();
        let reason = reasons.get(saved.folder_index).map_or(NO_DIRECTORY, String::as_str);
        if self.output.format == OutputFormat::Text {
            self.describe_service();
        }
        if let Err(exit) = saved.check_names() {
            return exit;
        }

        match self.output.format {
            OutputFormat::Text => saved.print_text(reason),
            OutputFormat::Json => saved.print_json(json!({ "running": false, "why": reason })),
        }
    }

    /// Answers `--alive` or `--check` if no daemon can be asked.
    fn fail_probe(self, health: &str, reason: &str) -> Exit {
        let Self { arguments, folders, output, .. } = self;

        if arguments.alive {
            report_alive(Err(reason), output);
            folders.show_service_hint("status", output);
        } else if output.format == OutputFormat::Json {
            output.json(&json!({ "healthy": false, "why": reason, "exit": Exit::Failed.code() }));
        } else {
            output.line(&format!("{} {reason}", Style::Bad.paint(health)));
            folders.show_service_hint("status --check", output);
        }
        Exit::Failed
    }

    /// Mentions an installed service, because the last run does not show whether that works.
    fn describe_service(self) {
        if self.folders.have_installed_service() {
            self.output.problem(&Problem::error(silent_service()).with_hint(STOPPED_SERVICE_HINT));
        }
        self.folders.show_service_hint("status", self.output);
    }
}

fn report_alive(result: Result<(), &str>, output: &Output) -> Exit {
    let exit = Exit::success_if(result.is_ok());
    match (output.format, result) {
        (OutputFormat::Json, result) => {
            output.json(
                &json!({ "alive": result.is_ok(), "why": result.err(), "exit": exit.code() }),
            );
        }
        (OutputFormat::Text, Ok(())) => output.line("alive"),
        (OutputFormat::Text, Err(reason)) => output.line(&format!("not alive: {reason}")),
    }
    exit
}

fn show(
    arguments: &Args,
    mut status: DaemonStatus,
    unlisted: &UnlistedNames,
    config: &DaemonConfig,
    folder: &Path,
    output: &Output,
) -> Exit {
    let now = dynflare_engine::now();
    let health = status.health(now);
    let exit = if arguments.check && health.is_err() { Exit::Failed } else { Exit::Success };
    match (output.format, arguments.check) {
        (OutputFormat::Text, true) => {
            output.line(&status.health_text(now));
            config.warn(output);
        }
        (OutputFormat::Text, false) => {
            // This user may not be able to read the history.
            status.add_earlier_changes(&history::read(folder).unwrap_or_default().events);
            let listed = text::status_blocks(&status, now, output.detail);
            output.blocks(&unlisted.add_to_text(listed, &status, now));
            // The status itself contains these problems.
            if !matches!(config, DaemonConfig::Rejected { .. }) && !config.needs_restart() {
                config.warn(output);
            }
        }
        (OutputFormat::Json, check) => {
            let mut value = json!({
                "running": true, "healthy": health.is_ok(), "why": health.err(),
                "exit": exit.code(),
                "config_problem": config.problem().map(|(message, _)| message),
            });
            if !check {
                value["status"] = json!(status);
            }
            unlisted.add_to_json(&mut value);
            output.json(&value);
        }
    }
    exit
}

/// What it means that the installed service does not answer.
pub fn silent_service() -> &'static str {
    if dynflare_config::is_service_running() {
        "the service is running, but does not answer in its state directory"
    } else {
        "the service is not running"
    }
}

/// The status of the first daemon that answers in one of these directories.
pub async fn of_daemon(folders: &StateDirs) -> Option<DaemonStatus> {
    find_daemon(folders).await.ok().map(|(status, _)| status)
}

/// The status and the directory of the first daemon that answers. The error has a reason for each
/// directory.
async fn find_daemon(folders: &StateDirs) -> Result<(DaemonStatus, &Path), Vec<String>> {
    let mut reasons = Vec::new();
    for folder in &folders.all {
        match query_status(folder).await {
            Ok(status) => return Ok((status, folder)),
            Err(reason) => reasons.push(reason),
        }
    }
    Err(reasons)
}

/// The status of the daemon with this state directory, or why there is none.
pub async fn query_status(folder: &Path) -> Result<DaemonStatus, String> {
    let value = ask(folder, ControlRequest::Status).await.map_err(|error| error.to_string())?;
    let version_error = |error| {
        format!(
            "cannot read the status, because the daemon runs a different version of Dynflare: \
             {error}"
        )
    };
    serde_json::from_value(value).map_err(version_error)
}
