//! `dynflare status`: the status of the daemon, or of the last run if none is running.

mod config_problem;

use crate::daemon_config::DaemonConfig;
use crate::exit::Exit;
use crate::options::OutputFormat;
use crate::output::Output;
use crate::reader_files;
use crate::state_dirs::StateDirs;
use dynflare_config::{
    self as config, Environment, RecordSelector, RecordSettings, SecretsToRead, Settings,
};
use dynflare_engine::state_file::{self, LoadedState, StateFileWarning};
use dynflare_messages::problem::Problem;
use dynflare_messages::record::RecordIdentity;
use dynflare_messages::shell::quote;
use dynflare_net::suggest::nearest;
use dynflare_notify::losses::MessageLosses;
use dynflare_report::address_notes::{self, AddressNote, AddressNoteKind, LookedUpRecords};
use dynflare_report::history;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::human::DetailLevel;
use dynflare_report::status::last_run::{ConfiguredRecords, LastRunRecords};
use dynflare_report::status::{DaemonProblem, DaemonStatus, text};
use dynflare_report::style::Style;
use dynflare_report::words::join_and;
use itertools::Itertools;
use serde_json::json;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// What to do if the service is installed but does not run.
pub const STOPPED_SERVICE_HINT: &str = "`sudo dynflare service logs` shows the reason, and `sudo \
                                        dynflare service install` starts it again";

const WITHOUT_DAEMON: &str = "without a daemon, records are only updated when you or a cron job \
                              run Dynflare";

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
    fn check_names(&self, known: &[RecordIdentity], output: &Output) -> Result<(), Exit> {
        for name in &self.names {
            let selector = RecordSelector::parse(name);
            if !known.iter().any(|record| selector.matches(record)) {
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
            "`dynflare status` lists your hostnames, and `dynflare add {}` adds this one",
            quote(&selector.name)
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
    let mut status =
        of_daemon(folders).await.unwrap_or_else(|| of_saved_records(last_run, settings));
    status.records.retain(|record| record.condition().is_failure());
    status
}

/// The status without the records that only the history has. They can be many, and none of them is
/// failing.
fn of_saved_records(folder: &Path, settings: &Settings) -> DaemonStatus {
    let state = state_file::load_read_only(folder).saved_state;
    let keys = state.entries().map(|(key, _)| key).chain(state.troubles.all().map(|(key, _)| key));
    let saved: BTreeSet<RecordIdentity> = keys.map(RecordIdentity::from).collect();

    let mut events = Vec::new();
    let keep = |event: HistoryEvent| {
        if event.records().any(|record| saved.contains(record)) {
            events.push(HistoryEvent { ballots: Vec::new(), ..event });
        }
    };
    history::read_each(folder, keep).ok();
    LastRunRecords::new(&state, events, Some(&records_of(settings))).status(None)
}

/// What the last run has saved in a state directory.
pub fn of_last_run(folder: &Path, settings: &Settings) -> DaemonStatus {
    LastRun::read(folder, Some(settings)).status()
}

/// Prints the status of the first daemon that answers. The configuration is only loaded without a
/// daemon.
pub async fn run(
    arguments: &Args,
    folders: &StateDirs,
    daemon_config: impl Future<Output = DaemonConfig>,
    config_arguments: &config::ConfigArguments,
    environment: &Environment,
    output: &Output,
) -> Exit {
    let reasons = match find_daemon(folders).await {
        Ok(_) if arguments.alive => return report_alive(Ok(()), output),
        Ok((status, folder)) => {
            let daemon_config = daemon_config.await;
            // The hints are about the daemon's file. Without an own file, nothing was compared.
            if matches!(daemon_config, DaemonConfig::OtherFile(_) | DaemonConfig::NoDaemon)
                && !arguments.check
                && let Some(file) = DaemonConfig::file_of(folder).await
            {
                reader_files::use_config(&file, environment);
            }

            if let Err(exit) = arguments.check_names(&identities(&status), output) {
                return exit;
            }
            return show(arguments, arguments.select(status), &daemon_config, folder, output);
        }
        Err(reasons) => reasons,
    };
    let no_directory =
        || "no state directory is set: set `state_dir` or the environment variable HOME".to_owned();
    let has_hidden_daemon = folders.hide_running_service();
    let reason = if has_hidden_daemon {
        "the service is running, but only root can read its status".to_owned()
    } else {
        reasons.first().cloned().unwrap_or_else(no_directory)
    };
    let show_hint = || folders.show_service_hint("status", output);
    if arguments.alive {
        let exit = report_alive(Err(&reason), output);
        show_hint();
        return exit;
    }
    if arguments.check {
        match output.format {
            OutputFormat::Text => {
                let state = if has_hidden_daemon { "unknown:" } else { "not healthy:" };
                output.line(&format!("{} {reason}", Style::Bad.paint(state)));
                folders.show_service_hint("status --check", output);
            }
            OutputFormat::Json => {
                output
                    .json(&json!({ "healthy": false, "why": reason, "exit": Exit::Failed.code() }));
            }
        }
        return Exit::Failed;
    }

    let (configured, errors) =
        match config::load(environment, config_arguments, SecretsToRead::None) {
            Ok((settings, _)) => (Some(settings), Vec::new()),
            Err(errors) => (None, errors),
        };
    let last_runs = folders.all.iter().zip(reasons);
    let last_runs =
        last_runs.map(|(folder, reason)| (LastRun::read(folder, configured.as_ref()), reason));
    // If there is none, the configured directory counts, which is the first one.
    let latest = last_runs.rev().max_by_key(|(last_run, _)| last_run.at);
    let (mut last_run, reason) = match latest {
        Some((last_run, _)) if has_hidden_daemon => (last_run, reason),
        Some(latest) => latest,
        None => (LastRun::default(), reason),
    };

    let missing_secret = |file: &Path| {
        config_problem::find_missing_secret(file, environment, config_arguments, last_run.at)
    };
    let problem = match (config::config_path(environment, config_arguments), &last_run.job_file) {
        _ if has_hidden_daemon => None,
        // The runs do not read this file.
        (Some(file), Some(of_job))
            if of_job.exists() && file.canonicalize().ok() != of_job.canonicalize().ok() =>
        {
            None
        }
        (Some(file), _) => {
            config_problem::find(&file, &errors, last_run.at).or_else(|| missing_secret(&file))
        }
        (None, Some(file)) => {
            reader_files::use_config(file, environment);
            missing_secret(file)
        }
        (None, None) => None,
    };
    let is_invalid = problem.as_ref().is_some_and(|problem| problem.is_failure);
    last_run.problems.splice(..0, problem);

    let check_names = || {
        if arguments.names.is_empty() {
            return Ok(());
        }
        // A configured name need not have had a run.
        let mut known = identities(&last_run.status());
        let records = configured.iter().flat_map(Settings::known_records);
        known.extend(records.map(RecordSettings::identity));
        arguments.check_names(&known.into_iter().unique().collect_vec(), output)
    };
    match output.format {
        OutputFormat::Text => {
            let now = dynflare_engine::now();
            // The last run may have succeeded before the service has stopped.
            if folders.have_installed_service() {
                output.problem(&Problem::error(silent_service()).with_hint(STOPPED_SERVICE_HINT));
            }
            // The service may be in order although a run of this user has failed.
            show_hint();
            if has_hidden_daemon && output.detail < DetailLevel::Verbose {
                return Exit::Success;
            }
            if let Err(exit) = check_names() {
                return exit;
            }

            let mut status = arguments.select(last_run.status());
            leave_removed_records_to_notes(&mut status, &last_run.records);
            if is_invalid {
                // Only the configuration could tell whether such a name is a corrected mistake.
                status.records.retain(|record| record.has_values() || record.changed.is_some());
            }

            let needs_no_daemon = last_run.has_ended
                && !status.records.is_empty()
                && !folders.have_installed_service()
                && output.detail < DetailLevel::Verbose;
            let last_line = if needs_no_daemon { WITHOUT_DAEMON } else { &reason };
            output.blocks(&text::last_run_blocks(&status, now, output.detail, last_line));

            let has_advice = is_invalid
                || folders.service_hint("status").is_some()
                || !folders.mistakes.is_empty();
            if last_run.at.is_none() && !has_advice {
                output.hint(first_step(configured.as_ref()));
            }
        }
        OutputFormat::Json => {
            // This user does not know the names of a hidden daemon.
            if !has_hidden_daemon && let Err(exit) = check_names() {
                return exit;
            }

            let mut value = json!({
                "running": has_hidden_daemon, "why": reason,
                "last_run": last_run.at, "records": last_run.records.to_json(arguments.filter()),
                "problems": last_run.problems,
                "exit": Exit::Success.code(),
            });

            let is_included = arguments.filter();
            let mut notes = last_run.other_addresses.clone();
            notes.retain(|note| is_included(&note.record));
            if !notes.is_empty() {
                value["other_addresses"] = json!(notes);
            }
            output.json(&value);
        }
    }
    if let Some(warning) = &last_run.warning {
        output.error(&format!("note: {warning}"));
    }
    // An error in the configuration may be the reason why the wrong state directory was used.
    if !is_invalid {
        for error in &folders.mistakes {
            output.error(&format!("note: {}", error.sentence()));
        }
    }
    Exit::Success
}

/// Takes the records out of the list that have the row of a note instead, or nothing to show.
fn leave_removed_records_to_notes(status: &mut DaemonStatus, known: &LastRunRecords) {
    let notes = status.other_addresses.iter().filter(|note| note.kind == AddressNoteKind::Removed);
    let removed: BTreeSet<&RecordIdentity> = notes.map(|note| &note.record).collect();
    status.records.retain(|record| !removed.contains(&record.record));
    status.records.retain(|record| !known.was_skipped_and_removed(&record.record));
}

/// What to do if Dynflare has never run. `settings` is `None` if the configuration is invalid.
fn first_step(settings: Option<&Settings>) -> &'static str {
    let has_file = settings.is_some_and(|settings| settings.config_file().is_some());
    match settings.and_then(|settings| records_of(settings).all) {
        Some(records) if !records.is_empty() => {
            "run `dynflare update` to update the records once, or `dynflare run` to keep them up \
             to date"
        }
        // `init` would offer to replace a file.
        Some(_) if !has_file => "run `dynflare init` to create a configuration",
        _ => "run `dynflare check` to find the errors in the configuration",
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
            output.blocks(&text::status_blocks(&status, now, output.detail));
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
#[cfg(unix)]
pub async fn query_status(folder: &Path) -> Result<DaemonStatus, String> {
    use dynflare_daemon::status_server::control::{ControlRequest, ask};
    let value = ask(folder, ControlRequest::Status).await.map_err(|error| error.to_string())?;
    let version_error = |error| {
        format!(
            "cannot read the status, because the daemon runs a different version of Dynflare: \
             {error}"
        )
    };
    serde_json::from_value(value).map_err(version_error)
}

/// Always fails.
#[cfg(not(unix))]
pub async fn query_status(_: &Path) -> Result<DaemonStatus, String> {
    std::future::ready(Err(
        "this system has no control socket; set `listen` and open the web UI instead".to_owned(),
    ))
    .await
}

/// A daemon removes its socket when it is stopped.
#[cfg(unix)]
fn may_have_daemon(folder: &Path) -> bool {
    folder.join(dynflare_daemon::status_server::control::NAME).exists()
}

/// Without a control socket, a daemon cannot be seen.
#[cfg(not(unix))]
fn may_have_daemon(_: &Path) -> bool {
    true
}

/// The state that the last run saved.
#[derive(Default)]
struct LastRun {
    /// The time of the last run, if it is known.
    at: Option<u64>,
    records: LastRunRecords,
    problems: Vec<DaemonProblem>,
    other_addresses: Vec<AddressNote>,
    /// The configuration file, if the saved records are all from one.
    job_file: Option<PathBuf>,
    /// Whether its process has ended properly, and neither hangs nor has crashed.
    has_ended: bool,
    /// Why the saved state cannot be read.
    warning: Option<StateFileWarning>,
}

impl LastRun {
    fn read(folder: &Path, settings: Option<&Settings>) -> Self {
        let LoadedState { mut saved_state, warning, .. } = state_file::load_read_only(folder);
        // `dynflare history` reports why a history cannot be read.
        let history = history::read(folder).unwrap_or_default();
        let now = dynflare_engine::now();
        let at = state_file::last_run(folder, &saved_state, now);
        let problems = MessageLosses::read(Some(folder)).warnings(now);
        let settings = settings.filter(|_| at.is_some());
        let configured = settings.map(records_of);

        // An empty list proves nothing: the records may be arguments in a crontab. But the record
        // of an ended app must not look up to date.
        let settings = settings.filter(|settings| {
            settings.all_records().next().is_some()
                || !settings.stranded_records(&saved_state).is_empty()
        });
        if let Some(settings) = settings {
            address_notes::saving::note_earlier_removals(&mut saved_state, settings, Some(folder));
        }

        let jobs = saved_state.entries().filter_map(|(key, _)| saved_state.job(key));
        let job_file = jobs.map(|job| job.file.as_deref()).all_equal_value().ok().flatten();
        Self {
            at,
            job_file: job_file.map(PathBuf::from),
            has_ended: !may_have_daemon(folder),
            records: LastRunRecords::new(&saved_state, history.events, configured.as_ref()),
            problems,
            other_addresses: address_notes::find(&saved_state, settings, &LookedUpRecords::new()),
            warning,
        }
    }

    fn status(&self) -> DaemonStatus {
        DaemonStatus {
            problems: self.problems.clone(),
            other_addresses: self.other_addresses.clone(),
            ..self.records.status(self.at)
        }
    }
}
