//! `dynflare`, `dynflare update`, `dynflare plan`: one round.

mod app_notes;

use crate::cli::notifications::Notifications;
use dynflare_command::exit::Exit;
use dynflare_command::kick::send_kick;
use dynflare_command::options::OutputFormat;
use dynflare_command::output::Output;
use dynflare_command::state_dirs::StateDirs;
use dynflare_command::terminal::colour;
use dynflare_command::{progress, status};
use dynflare_config::{ConfigNotice, RecordSettings, Settings};
use dynflare_core::dns_finding::DnsFinding;
use dynflare_core::saved_state::SavedState;
use dynflare_daemon::discovery::{self, ServiceProblems};
use dynflare_daemon::{self as daemon, SingleRunOutcome};
use dynflare_engine::config_lock::ConfigLock;
use dynflare_engine::round::{Round, RoundMode, RoundOutcome};
use dynflare_engine::state::StateHandle;
use dynflare_engine::state_file::LoadedState;
use dynflare_net::Network;
use dynflare_provider::RequestBudgets;
use dynflare_report::address_notes::{self, AddressNote, LookedUpRecords};
use dynflare_report::event::{OutcomeSeverity, RecordEvent};
use dynflare_report::history::History;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::human::DetailLevel;
use dynflare_report::round_text::{self, RoundResults};
use dynflare_report::status::{DaemonProblem, DaemonStatus};
use dynflare_report::words::join_some;
use dynflare_report::{breakers, forwarded_https, json};
use dynflare_round_setup::{self as round_setup, RoundSetup};
use itertools::Itertools;
use serde_json::{Value, json};
use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fmt::Display;
use std::io::{self, IsTerminal};
use std::sync::Arc;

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

/// What the command prints at its end.
struct CommandOutcome {
    round: RoundOutcome,
    /// The incidents that this round has ended.
    recovered: Vec<HistoryEvent>,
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
    // An update of the daemon can wait for the API server for seconds. It would then replace a
    // newer one of this run.
    let has_lease = settings.general.lease.value.is_some();
    if has_lease && command == RoundCommand::Update {
        ConfigLock::if_used(settings.state_dir.value.as_deref()).await.ok();
    }

    let LoadedState { file, mut saved_state, warning } = load_state(settings, command);
    let mut notes = announce_notices(notices, command, &mut saved_state, output);
    if let Some(warning) = warning {
        notes.push(note(warning));
    }

    let network = round_setup::network(settings);
    let (settings, problems) = add_services(settings, &network, &mut saved_state, output).await;
    for failure in &problems.failures {
        output.error(&failure.text(&output.cleaner));
    }

    release_waits(arguments, &settings, &mut saved_state);
    address_notes::saving::note_configuration(&mut saved_state, &settings);

    let setup = RoundSetup::with_network(network, &settings, &RequestBudgets::new());
    let state = StateHandle::new(saved_state, file)
        .for_single_run()
        .with_guard(dynflare_round_setup::guard(&settings));
    let mut round = setup.round(&settings, setup.records.clone(), state.clone(), command.mode());
    if arguments.force {
        round.skip_waiting_times();
        round.is_forced = true;
    }

    let mut notifications = start_notifications(command, &settings, &setup, &mut notes).await;
    let round = run_round(round, &settings, output).await;
    let exit = exit_code(command, &round.records, &problems.failures);
    let address_notes = find_address_notes(command, &round, &settings, &mut state.lock(), output);
    let is_interactive = is_interactive(command, output);
    notes.extend(app_notes::select(
        &problems,
        &round,
        &settings,
        &mut state.lock(),
        is_interactive,
    ));
    notes.extend(find_https_notes(command, &round, &settings, &state.lock()));
    let mut outcome = CommandOutcome { round, recovered: Vec::new(), notes, address_notes, exit };

    // Only an update saves its outcome and sends notifications.
    if let Some(notifications) = &mut notifications {
        let records = &outcome.round.records;
        // Only the daemon can pass a change to the other replicas.
        let has_news_for_replicas = has_lease
            && records.iter().any(|record| record.outcome.severity() == OutcomeSeverity::Updated);
        let has_news_for_daemon = has_news_for_replicas
            || records.iter().any(|record| changes_verdict(record, &state.lock()));
        if has_news_for_replicas {
            outcome.notes.push(note(
                "`update` does not use the lease; the other replicas only learn of this change if \
                 it ran in the pod that `dynflare status` names as the writer",
            ));
        }

        let evaluation = save(&mut outcome, &settings, &setup, &state, output);
        let events = evaluation.events.iter().chain(&evaluation.remembered_events);
        outcome.recovered = events.filter(|event| event.details.is_recovered()).cloned().collect();
        notify(notifications, evaluation, problems.failures, &state);

        if has_news_for_daemon && let Some(folder) = &settings.state_dir.value {
            // Usually, no daemon is running.
            send_kick(folder).await.ok();
        }
    }

    print(outcome, command, &settings, output);

    // All results are printed by now, so a slow notification service only delays the exit.
    if let Some(notifications) = notifications {
        finish_notifications(notifications, &settings, setup.network(), output).await;
    }
    setup.close().await;
    exit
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

/// Ends the waits that the options ask to end. The settings must have the records of services.
fn release_waits(arguments: Args, settings: &Settings, saved_state: &mut SavedState) {
    if arguments.retry_stopped {
        saved_state.lift_suspensions_in(&settings.release_scope());
    } else if arguments.force {
        saved_state.force_suspended_updates_in(&settings.release_scope(), dynflare_engine::now());
    }
}

/// Whether a user has asked for the output, in contrast to a mail from cron.
fn is_interactive(command: RoundCommand, output: &Output) -> bool {
    command != RoundCommand::Update
        || output.detail >= DetailLevel::Verbose
        || io::stderr().is_terminal()
}

/// Prints the notices that must precede the changes, and returns the others. An unattended update
/// omits those that an earlier run has shown.
fn announce_notices(
    notices: &[ConfigNotice],
    command: RoundCommand,
    saved_state: &mut SavedState,
    output: &Output,
) -> Vec<String> {
    let sentences =
        notices.iter().map(|notice| output.cleaner.mask_secrets(&notice.sentence())).collect_vec();
    let mut due = saved_state.notices.note_config_hints(&sentences, dynflare_engine::now());

    let mut notes = Vec::new();
    for (notice, sentence) in notices.iter().zip(&sentences) {
        let is_due = due.remove(sentence.as_str());
        if !is_due && !is_interactive(command, output) {
            continue;
        }

        let text = notice.render(colour(&io::stderr()));
        if notice.precedes_changes && output.detail > DetailLevel::Quiet {
            output.error(&text);
        } else {
            notes.push(text);
        }
    }
    notes
}

/// Adds the records that services request to the settings, if discovery is configured.
async fn add_services<'s>(
    settings: &'s Settings,
    network: &Network,
    saved_state: &mut SavedState,
    output: &Output,
) -> (Cow<'s, Settings>, ServiceProblems) {
    if settings.discovery.is_none() {
        return (Cow::Borrowed(settings), ServiceProblems::default());
    }

    let mut settings = settings.clone();
    let search =
        discovery::find_services(&mut settings, network, saved_state, dynflare_engine::now());
    let problems = progress::show_while("looking for apps", output, search).await;
    (Cow::Owned(settings), problems)
}

/// Starts the notifier and reports the start of the round. `None` if the command only shows the
/// changes.
async fn start_notifications(
    command: RoundCommand,
    settings: &Settings,
    setup: &RoundSetup,
    notes: &mut Vec<String>,
) -> Option<Notifications> {
    if command != RoundCommand::Update {
        return None;
    }
    let mut notifications = Notifications::new(settings, setup.network());

    // A success would end the monitor's alarm. A cron line may be the only job that pings.
    if notifications.sends_pings() && io::stderr().is_terminal() {
        let failing = find_other_failures(settings).await;
        if !failing.is_empty() {
            notifications.omit_pings();
            let records = join_some(&failing);
            notes.push(note(format!(
                "no ping is sent to your monitor, because of the failure of {records}"
            )));
        }
    }

    notifications.round_began();
    Some(notifications)
}

/// The failing records among those that the names on the command line leave out.
async fn find_other_failures(settings: &Settings) -> Vec<String> {
    let others: BTreeSet<_> = settings.unselected.iter().map(RecordSettings::identity).collect();
    let Some(folder) = settings.state_dir.value.as_deref().filter(|_| !others.is_empty()) else {
        return Vec::new();
    };

    let status = status::failures(&StateDirs::of(&settings.state_dir), folder, settings).await;
    let failing = status.records.iter().filter(|status| others.contains(&status.record));
    failing.map(|status| status.record.name_and_type()).collect()
}

/// Runs the round, and adds to the outcome of each record what has requested it.
async fn run_round(round: Round, settings: &Settings, output: &Output) -> RoundOutcome {
    let message = "detecting your IP address and reading the records";
    let mut outcome = progress::show_while(message, output, round.run()).await;

    for (event, record) in outcome.records.iter_mut().zip(&settings.records) {
        round_setup::note_requester(event, record);
    }
    outcome
}

/// The notes about other addresses. An update from cron prints none.
fn find_address_notes(
    command: RoundCommand,
    round: &RoundOutcome,
    settings: &Settings,
    state: &mut SavedState,
    output: &Output,
) -> Vec<AddressNote> {
    let is_shown = command != RoundCommand::Update
        || output.detail >= DetailLevel::All
        || output.format == OutputFormat::Json;
    if !is_shown {
        return Vec::new();
    }

    address_notes::saving::note_events(state, &round.records, settings, &output.cleaner);
    let state_dir = settings.state_dir.value.as_deref();
    address_notes::saving::note_earlier_removals(state, settings, state_dir);
    address_notes::find(state, Some(settings), &LookedUpRecords::new())
}

/// The notes about forwarded HTTPS records. An update only prints those about its new records.
fn find_https_notes(
    command: RoundCommand,
    round: &RoundOutcome,
    settings: &Settings,
    state: &SavedState,
) -> Vec<String> {
    let mut domains = forwarded_https::find(settings, &round.records, state);
    domains.retain(|domain| domain.is_new || command != RoundCommand::Update);
    forwarded_https::notes(&domains).into_iter().map(note).collect()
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

/// Evaluates an update, and writes the history and the state. Adds a note for each file that cannot
/// be written.
fn save(
    outcome: &mut CommandOutcome,
    settings: &Settings,
    setup: &RoundSetup,
    state: &StateHandle,
    output: &Output,
) -> SingleRunOutcome {
    let records = &outcome.round.records;
    let now = dynflare_engine::now();

    let mut saved_state = state.lock();
    let is_done = |record: usize| records.get(record).is_some_and(is_up_to_date);
    discovery::forget_deleted_names(settings, &mut saved_state, is_done);
    let mut evaluation = daemon::evaluate_single_run(
        settings,
        setup,
        records,
        &mut saved_state,
        now,
        &output.cleaner,
    );
    let detections = &outcome.round.detections;
    let stranded =
        address_notes::stranded::take_warnings(settings, &mut saved_state, detections, now);
    outcome.notes.extend(app_notes::warning_texts(&stranded));
    evaluation.remembered_events.extend(stranded);

    // The state contains which changes are in the history, so the history is written first.
    let state_dir = settings.state_dir.value.as_deref();
    let events = [evaluation.events.as_slice(), &evaluation.remembered_events].concat();
    let history_warning = state_dir.and_then(|folder| History::open(folder).extend(&events));
    drop(saved_state);
    let state_warning = state.finish_run(now);

    if let Some(warning) = state_warning {
        outcome.notes.push(note(warning));
    }
    if let Some(warning) = history_warning {
        outcome.notes.push(note(warning));
    }

    let is_new_failure = |record: &RecordEvent| {
        record.provider.is_write_only()
            && record.outcome.fault().is_some()
            && !record.retry.was_held
    };
    if !state.is_usable() && records.iter().any(is_new_failure) {
        outcome.notes.push(note(
            "without a state file, each run sends a failed update again, and providers ban \
             clients for that; make `state_dir` writable",
        ));
    }
    evaluation
}

/// Sends the notifications and pings of an update whose state has been saved, if that is possible.
fn notify(
    notifications: &mut Notifications,
    evaluation: SingleRunOutcome,
    platform_failures: Vec<DaemonProblem>,
    state: &StateHandle,
) {
    let SingleRunOutcome { mut events, remembered_events, status, has_urgent_failure } = evaluation;
    if state.is_usable() {
        events.extend(remembered_events);
    }
    notifications.note_check(&status);
    notifications.notify(&events);

    let can_wait = state.is_usable() && !has_urgent_failure && platform_failures.is_empty();
    let status = DaemonStatus { problems: platform_failures, ..Arc::unwrap_or_clone(status) };
    notifications.run_ended(&status, can_wait);
}

/// Whether an outcome starts a wait, ends a saved problem, or is the first to show a difference in
/// DNS. A daemon would otherwise report something else until its next check.
fn changes_verdict(record: &RecordEvent, saved: &SavedState) -> bool {
    if record.retry.wait.is_some() && !record.retry.was_held {
        return true;
    }

    let key = record.account_rrset_key();
    let was_wrong = saved.dns_finding(&key).and_then(DnsFinding::difference).is_some();
    let was_failing = saved.troubles.of(&key).is_some();
    is_up_to_date(record) && (was_failing || was_wrong != record.dns.error().is_some())
}

fn is_up_to_date(record: &RecordEvent) -> bool {
    matches!(record.outcome.severity(), OutcomeSeverity::UpToDate | OutcomeSeverity::Updated)
}

/// Waits until the notifications are sent, and prints the targets that could not be reached.
async fn finish_notifications(
    notifications: Notifications,
    settings: &Settings,
    network: &Network,
    output: &Output,
) {
    let delivery = notifications.finish(settings, network);
    let errors = progress::show_while("sending notifications", output, delivery).await;
    for error in errors {
        output.error(&error);
    }
}

fn print(mut outcome: CommandOutcome, command: RoundCommand, settings: &Settings, output: &Output) {
    if output.detail >= DetailLevel::All {
        for breaker in &outcome.round.open_breakers {
            outcome.notes.push(note(breakers::describe_open_breaker(breaker, &output.cleaner)));
        }
    }

    match output.format {
        OutputFormat::Json => print_json(&outcome, &settings.paused, output),
        OutputFormat::Text => print_text(&outcome, command, &settings.paused, output),
    }
}

fn print_text(
    outcome: &CommandOutcome,
    command: RoundCommand,
    paused: &[RecordSettings],
    output: &Output,
) {
    let paused = paused.iter().map(RecordSettings::identity).collect_vec();
    let results = RoundResults {
        records: &outcome.round.records,
        detections: &outcome.round.detections,
        paused: &paused,
        recovered: &outcome.recovered,
        notes: &outcome.notes,
        address_notes: &outcome.address_notes,
    };

    // The next step is not a complete command, because the update may need the same arguments and
    // variables.
    let plan_blocks =
        |next_step| round_text::plan_blocks(&results, next_step, output.detail, &output.cleaner);
    let blocks = match command {
        RoundCommand::Update => round_text::update_blocks(&results, output.detail, &output.cleaner),
        RoundCommand::DryRun => plan_blocks("leave out `--dry-run`"),
        RoundCommand::Plan => plan_blocks("run the same command with `update` instead of `plan`"),
    };
    output.blocks(&blocks);
}

fn print_json(outcome: &CommandOutcome, paused: &[RecordSettings], output: &Output) {
    let CommandOutcome { round, notes, address_notes, exit, .. } = outcome;
    let records = round.records.iter().map(|event| json::record(event, &output.cleaner));
    let paused = paused.iter().map(|record| {
        let mut value = json::paused_record(&record.identity());
        if let Some(service) = record.requester() {
            value["service"] = json!(output.cleaner.excerpt(service));
        }
        value
    });
    let detections = round.detections.iter().map(|report| json::detection(report, &output.cleaner));

    let mut value = json!({
        "records": records.chain(paused).collect::<Value>(),
        "detections": detections.collect::<Value>(),
        "exit": exit.code(),
    });
    if !address_notes.is_empty() {
        value["other_addresses"] = json!(address_notes);
    }
    output.json(&value);

    if output.detail > DetailLevel::Quiet {
        for note in notes {
            output.error(note);
        }
    }
}
