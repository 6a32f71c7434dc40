//! `dynflare`, `dynflare update`, `dynflare plan`: one round.

mod app_notes;
mod notes;
mod notifying;
mod printing;
mod replicas;
mod saving;

use crate::cli::notifications::Notifications;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::kick::send_kick;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::progress;
use dynflare_config::{ConfigNotice, Settings};
use dynflare_core::saved_state::SavedState;
use dynflare_daemon::discovery::{self, AppProblems};
use dynflare_engine::round::{Round, RoundMode, RoundOutcome};
use dynflare_engine::state::StateHandle;
use dynflare_engine::state_file::LoadedState;
use dynflare_net::Network;
use dynflare_provider::RequestBudgets;
use dynflare_report::address_notes::{self, AddressNote};
use dynflare_report::event::RecordEvent;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::human::DetailLevel;
use dynflare_report::line_state::LineReports;
use dynflare_report::status::DaemonProblem;
use dynflare_round_setup::{self as round_setup, RoundSetup};
use dynflare_unlisted::{CheckOrigin, UnlistedContext, UnlistedOutcome, follow};
use std::borrow::Cow;
use std::fmt::Display;
use std::io::{self, IsTerminal as _};

/// The options of `dynflare update`.
#[derive(clap::Args, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Args {
    /// Retry updates that Dynflare stopped after an error; fix the cause at your DNS provider first
    #[arg(long)]
    pub retry_stopped: bool,
    /// Update now, even if Dynflare would wait because of frequent address changes or an earlier
    /// failure. This option repeats a failed update at most once an hour
    #[arg(long)]
    pub force: bool,
}

/// The command that runs the round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RoundCommand {
    /// Applies the changes.
    Update,
    /// Shows the changes (`--dry-run`).
    DryRun,
    /// Shows the changes, and has a separate exit code for pending ones.
    Plan,
}

impl RoundCommand {
    fn mode(self) -> RoundMode {
        match self {
            Self::Update => RoundMode::Apply,
            Self::DryRun | Self::Plan => RoundMode::Plan,
        }
    }
}

/// What the steps of a single run share.
struct SingleRun<'a> {
    command: RoundCommand,
    origin: CheckOrigin,
    /// The settings, including the records of apps.
    settings: Cow<'a, Settings>,
    app_problems: AppProblems,
    /// The notices that are only printed if a record changes.
    reminders: Vec<String>,
    setup: RoundSetup,
    state: StateHandle,
    output: &'a Output,
}

/// What the command prints at its end.
struct CommandOutcome {
    round: RoundOutcome,
    /// The incidents that this round has ended.
    recovered: Vec<HistoryEvent>,
    /// The changes of records that are not configured, and have followed the address.
    followed: Vec<HistoryEvent>,
    /// The notices and warnings that follow the records.
    notes: Vec<String>,
    address_notes: Vec<AddressNote>,
    exit: Exit,
}

/// Runs one round and prints the outcome of each record.
pub(super) async fn run(
    settings: &Settings,
    command: RoundCommand,
    arguments: Args,
    notices: &[ConfigNotice],
    output: &Output,
) -> Exit {
    let (run, mut notes) = load(settings, command, arguments, notices, output).await;

    let round = prepare_round(&run, arguments);
    let mut notifications = notifying::start(&run, &mut notes).await;
    let round = run_round(round, &run).await;
    let mut outcome = summarize(&run, round, notes);

    // A plan has no notifications, and saves nothing.
    if let Some(notifications) = &mut notifications {
        save_and_notify(&run, &mut outcome, notifications).await;
    }

    let exit = outcome.exit;
    printing::print(outcome, command, &run.settings, output);

    // All results are printed by now, so a slow notification service only delays the exit.
    if let Some(notifications) = notifications {
        notifying::finish(notifications, &run.settings, run.setup.network(), output).await;
    }
    run.setup.close().await;
    exit
}

/// Loads the state, and finds the apps. Also returns the notes that this has produced.
async fn load<'a>(
    settings: &'a Settings,
    command: RoundCommand,
    arguments: Args,
    notices: &[ConfigNotice],
    output: &'a Output,
) -> (SingleRun<'a>, Vec<String>) {
    replicas::wait_for_daemon(settings, command).await;

    let LoadedState { file, mut saved_state, warning } = load_state(settings, command);
    let notes::LaterNotices { always: mut notes, with_change: reminders } =
        notes::announce_notices(notices, command, &mut saved_state, output);
    if let Some(warning) = warning {
        notes.push(note(warning));
    }

    let network = round_setup::network(settings);
    let (settings, app_problems) = add_apps(settings, &network, &mut saved_state, output).await;
    release_waits(arguments, &settings, &mut saved_state);
    address_notes::saving::note_configuration(&mut saved_state, &settings);

    let setup = RoundSetup::with_network(network, &settings, &RequestBudgets::new());
    let state = StateHandle::new(saved_state, file)
        .for_single_run()
        .with_guard(round_setup::guard(&settings));
    let is_by_hand = arguments.force || io::stderr().is_terminal();
    let origin = if is_by_hand { CheckOrigin::User } else { CheckOrigin::Automatic };
    (SingleRun { command, origin, settings, app_problems, reminders, setup, state, output }, notes)
}

fn prepare_round(run: &SingleRun, arguments: Args) -> Round {
    let records = run.setup.records.to_vec();
    let mut round = run.setup.round(&run.settings, records, run.state.clone(), run.command.mode());
    if arguments.force {
        round.skip_waiting_times();
        round.is_forced = true;
    }
    round
}

/// Adds the exit code and the notes to the outcome of the round.
fn summarize(run: &SingleRun, round: RoundOutcome, mut notes: Vec<String>) -> CommandOutcome {
    let exit = exit_code(run.command, &round.records, &run.app_problems.failures);
    if run.command != RoundCommand::Update {
        follow::note_plan(&round.records, &run.settings, &mut run.state.lock());
    }

    let address_notes = notes::find_address_notes(
        run.command,
        &round,
        &run.settings,
        &mut run.state.lock(),
        run.output,
    );
    notes.extend(notes::about_round(run, &round));
    CommandOutcome {
        round,
        recovered: Vec::new(),
        followed: Vec::new(),
        notes,
        address_notes,
        exit,
    }
}

/// Saves the outcome of an update, and passes it to the notification targets and to a daemon.
async fn save_and_notify(
    run: &SingleRun<'_>,
    outcome: &mut CommandOutcome,
    notifications: &mut Notifications,
) {
    let SingleRun { settings, state, .. } = run;

    // This compares the outcome with the previous state, so it must precede the saving.
    let has_news = saving::has_news_for_daemon(run, &outcome.round.records);
    outcome.notes.extend(replicas::note_about_change(settings, &outcome.round.records));

    let warnings = handle_unlisted(run, outcome).await;
    let mut evaluation = saving::save(run, outcome, warnings);
    let events = evaluation.events.iter().chain(&evaluation.remembered_events);
    outcome.recovered = events.filter(|event| event.details.is_recovered()).cloned().collect();
    evaluation.events.extend_from_slice(&outcome.followed);
    notifying::notify(notifications, evaluation, run.app_problems.failures.clone(), state);

    if has_news && let Some(folder) = &settings.state_dir.value {
        // Usually, no daemon is running.
        send_kick(folder).await.ok();
    }
}

/// Looks after the hostnames that the configuration does not list. Returns the warnings about those
/// that are held back or were left behind.
async fn handle_unlisted(run: &SingleRun<'_>, outcome: &mut CommandOutcome) -> Vec<HistoryEvent> {
    let SingleRun { settings, setup, state, output, .. } = run;
    let work = dynflare_unlisted::after_single_run(
        UnlistedContext { settings, setup, state },
        &outcome.round,
        run.origin,
    );
    let message = "looking for hostnames with your old IP address";
    let UnlistedOutcome { changes, failures, notes, mut warnings, announcement } =
        progress::show_while(message, output, Box::pin(work)).await;

    outcome.followed = changes;
    outcome.notes.extend(notes.iter().map(ToString::to_string));

    // Cron would mail each attempt. It gets one note if the hostnames are still outdated later.
    if output.detail >= DetailLevel::All {
        outcome.notes.extend(failures.into_iter().map(note));
    }

    outcome.notes.extend(announcement.note.map(|note| note.problem().to_string()));
    warnings.extend(announcement.warnings);
    warnings
}

fn note(text: impl Display) -> String {
    format!("note: {text}")
}

/// Reads the state of earlier runs. Only an update may write it back.
fn load_state(settings: &Settings, command: RoundCommand) -> LoadedState {
    match command {
        RoundCommand::Update => round_setup::load_saved_state(settings),
        RoundCommand::DryRun | RoundCommand::Plan => round_setup::read_saved_state(settings),
    }
}

/// Ends the waits that the options ask to end. The settings must have the records of apps.
fn release_waits(arguments: Args, settings: &Settings, saved_state: &mut SavedState) {
    if arguments.retry_stopped {
        saved_state.lift_suspensions_in(&settings.release_scope());
    } else if arguments.force {
        saved_state.force_suspended_updates_in(&settings.release_scope(), dynflare_engine::now());
    }
}

/// Adds the records that apps request to the settings, if discovery is configured.
async fn add_apps<'s>(
    settings: &'s Settings,
    network: &Network,
    saved_state: &mut SavedState,
    output: &Output,
) -> (Cow<'s, Settings>, AppProblems) {
    if settings.discovery.is_none() {
        return (Cow::Borrowed(settings), AppProblems::default());
    }

    let mut settings = settings.clone();
    let search = discovery::find_apps(&mut settings, network, saved_state, dynflare_engine::now());
    let problems = progress::show_while("looking for apps", output, search).await;
    for failure in &problems.failures {
        output.error(&failure.text(&output.cleaner));
    }
    (Cow::Owned(settings), problems)
}

/// Runs the round, and adds to the outcome of each record what has requested it, and whether the
/// connection is down.
async fn run_round(round: Round, run: &SingleRun<'_>) -> RoundOutcome {
    let SingleRun { settings, state, output, .. } = run;
    let message = "detecting your IP address and reading the records";
    let mut outcome = progress::show_while(message, output, round.run()).await;

    let mut lines = LineReports::default();
    lines.note(&outcome.detections, &state.lock());
    for (event, record) in outcome.records.iter_mut().zip(&settings.records) {
        lines.add_evidence(event);
        round_setup::note_requester(event, record);
    }
    outcome
}

/// The exit code. If a platform did not answer, records may be missing, so the command has not
/// succeeded.
fn exit_code(
    command: RoundCommand,
    records: &[RecordEvent],
    platform_failures: &[DaemonProblem],
) -> Exit {
    let exit = match command {
        RoundCommand::Update | RoundCommand::DryRun => Exit::for_round(records),
        RoundCommand::Plan => Exit::for_plan(records),
    };

    let is_incomplete =
        !platform_failures.is_empty() && matches!(exit, Exit::Success | Exit::Pending);
    let is_wrong_in_dns =
        exit == Exit::Success && records.iter().any(|record| record.dns.error().is_some());
    if is_incomplete || is_wrong_in_dns { Exit::TemporaryFailure } else { exit }
}
