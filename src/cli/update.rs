//! `dynflare`, `dynflare update`, `dynflare plan`: one round.

use crate::cli::notifications::Notifications;
use dynflare_command::exit::Exit;
use dynflare_command::options::OutputFormat;
use dynflare_command::output::Output;
use dynflare_command::progress;
use dynflare_config::round_setup::{self, RoundSetup};
use dynflare_config::{ConfigNotice, RecordSettings, Settings};
use dynflare_daemon::discovery;
use dynflare_daemon::{self as daemon, SingleRunOutcome};
use dynflare_engine::round::{RoundMode, RoundOutcome};
use dynflare_engine::state::StateHandle;
use dynflare_engine::state_file::LoadedState;
use dynflare_provider::RequestBudgets;
use dynflare_report::event::{OutcomeSeverity, RecordEvent};
use dynflare_report::history::History;
use dynflare_report::history_event::{HistoryEventDetails, RecordIdentity};
use dynflare_report::human::DetailLevel;
use dynflare_report::round_text::{self, RoundResults};
use dynflare_report::status::DaemonStatus;
use dynflare_report::{breakers, json};
use serde_json::{Value, json};
use std::borrow::Cow;
use std::fmt::Display;
use std::io::{self, IsTerminal};
use std::sync::Arc;

/// The options of `dynflare update`.
#[derive(clap::Args, Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Args {
    /// Retry updates that were stopped, once you have fixed the cause at the provider
    #[arg(long)]
    pub retry_stopped: bool,
    /// Update now, even if the address has changed too often; the services must still agree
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

/// Runs one round and prints the outcome of each record.
pub(super) async fn run(
    settings: &Settings,
    command: RoundCommand,
    arguments: Args,
    notices: &[ConfigNotice],
    output: &Output,
) -> Exit {
    let load = match command {
        RoundCommand::Update => round_setup::load_saved_state,
        RoundCommand::DryRun | RoundCommand::Plan => round_setup::read_saved_state,
    };
    let LoadedState { file, mut saved_state, warning } = load(settings);
    if arguments.retry_stopped || arguments.force {
        saved_state.lift_suspensions();
    }
    let is_interactive = command != RoundCommand::Update
        || output.detail >= DetailLevel::Verbose
        || io::stderr().is_terminal();
    let mut notes = Vec::new();
    for notice in notices {
        let text = output.cleaner.mask_secrets(&notice.sentence());
        if saved_state.notices.note_shown(&text, dynflare_engine::now()) || is_interactive {
            let text = notice.render(dynflare_command::terminal::colour(&io::stderr()));
            if notice.precedes_changes && output.detail > DetailLevel::Quiet {
                output.error(&text);
            } else {
                notes.push(text);
            }
        }
    }
    let note = |text: &dyn Display| format!("note: {text}");
    notes.extend(warning.iter().map(|warning| note(warning)));
    let mode = command.mode();
    let (network, mut settings) = (round_setup::network(settings), Cow::Borrowed(settings));
    let mut failures = Vec::new();
    if settings.discovery.is_some() {
        let problems =
            discovery::find_services(settings.to_mut(), &network, &mut saved_state, dynflare_engine::now());
        let problems = progress::show_while("asking for services", output, problems).await;
        notes.extend(problems.notes.iter().map(|problem| note(&output.cleaner.clean(problem))));
        failures = problems.failures;
    }
    for failure in &failures {
        output.error(&failure.text(&output.cleaner));
    }
    let settings = &*settings;
    let setup = RoundSetup::with_network(network, settings, &RequestBudgets::new());
    let state = StateHandle::new(saved_state, file).for_single_run().with_guard(settings.guard());
    let mut round = setup.round(settings, setup.records.clone(), state.clone(), mode);
    if arguments.force {
        round.skip_waiting_times();
    }
    let notifications =
        (command == RoundCommand::Update).then(|| Notifications::new(settings, setup.network()));
    notifications.iter().for_each(Notifications::round_began);
    let message = "detecting the address and reading the records";
    let mut outcome = progress::show_while(message, output, round.run()).await;
    for (event, record) in outcome.records.iter_mut().zip(&settings.records) {
        event.service.clone_from(&record.service);
    }
    let mut recovered = Vec::new();
    if let Some(notifications) = &notifications {
        let is_done = |record: usize| outcome.records.get(record).is_some_and(is_up_to_date);
        let (now, mut saved_state) = (dynflare_engine::now(), state.lock());
        discovery::forget_deleted_names(settings, &mut saved_state, is_done);
        let records = &outcome.records;
        let cleaner = &output.cleaner;
        let SingleRunOutcome { events, status } =
            daemon::evaluate_single_run(settings, &setup, records, &mut saved_state, now, cleaner);
        // The state contains which changes are in the history, so the history is written first.
        let history_warning =
            settings.state_dir.value.as_deref().and_then(|folder| History::open(folder).extend(&events));
        drop(saved_state);
        let warning = state.finish_run(now);
        notes.extend(warning.iter().map(|warning| note(warning)));
        notes.extend(history_warning.iter().map(|warning| note(warning)));
        notifications.notify(&events);
        notifications
            .round_ended(&DaemonStatus { problems: failures.clone(), ..Arc::unwrap_or_clone(status) });
        recovered.extend(
            events.into_iter().filter(|event| matches!(event.details, HistoryEventDetails::Recovered { .. })),
        );
    }
    let exit = match command {
        RoundCommand::Update | RoundCommand::DryRun => Exit::for_round(&outcome.records),
        RoundCommand::Plan => Exit::for_plan(&outcome.records),
    };
    let is_incomplete = !failures.is_empty() && matches!(exit, Exit::Success | Exit::Pending);
    let exit = if is_incomplete { Exit::TemporaryFailure } else { exit };

    if output.detail >= DetailLevel::All {
        for breaker in &outcome.open_breakers {
            notes.push(note(&breakers::describe_open_breaker(breaker, &output.cleaner)));
        }
    }
    let paused: Vec<RecordIdentity> =
        settings.paused.iter().map(|record| RecordIdentity::from(&record.account_rrset_key())).collect();
    if output.format == OutputFormat::Json {
        output.json(&value(&outcome, &settings.paused, exit, output));
        notes.iter().filter(|_| output.detail > DetailLevel::Quiet).for_each(|note| output.error(note));
    } else {
        let report = RoundResults {
            records: &outcome.records,
            detections: &outcome.detections,
            paused: &paused,
            recovered: &recovered,
            notes: &notes,
        };
        output.blocks(&match mode {
            RoundMode::Plan => {
                // The command may have arguments and variables that are also necessary for the update.
                let next_step = if command == RoundCommand::DryRun {
                    "leave out `--dry-run`"
                } else {
                    "run the same command with `update` instead of `plan`"
                };
                round_text::plan_blocks(&report, next_step, output.detail, &output.cleaner)
            }
            RoundMode::Apply => round_text::update_blocks(&report, output.detail, &output.cleaner),
        });
    }
    if let Some(notifications) = notifications {
        // All results are printed by now, so a slow notification service only delays the exit.
        let delivery = notifications.finish(output);
        let failures = progress::show_while("sending notifications", output, delivery).await;
        for error in failures {
            output.error(&error);
        }
    }
    setup.close().await;
    exit
}

fn is_up_to_date(record: &RecordEvent) -> bool {
    matches!(record.outcome.severity(), OutcomeSeverity::UpToDate | OutcomeSeverity::Updated)
}

fn value(outcome: &RoundOutcome, paused: &[RecordSettings], exit: Exit, output: &Output) -> Value {
    let records = outcome.records.iter().map(|event| json::record(event, &output.cleaner));
    let paused = paused.iter().map(|record| {
        let mut value = json::paused_record(&RecordIdentity::from(&record.account_rrset_key()));
        if let Some(request) = &record.service {
            value["service"] = json!(output.cleaner.excerpt(&request.service));
        }
        value
    });
    json!({
        "records": records.chain(paused).collect::<Vec<_>>(),
        "detections": outcome.detections.iter().map(|one| json::detection(one, &output.cleaner)).collect::<Vec<_>>(),
        "exit": exit.code(),
    })
}
