//! The commands that change the configuration: `add`, `set`, `remove`, `login`, `notify` and
//! `page`.
//!
//! They ask the questions and print the results. The changes themselves are in [`dynflare_edit`].

mod arguments;
pub(crate) mod credentials;
mod invalid_config;
mod login;
pub(crate) mod names;
pub mod page;
mod removal;
mod unsaved_options;

use crate::prompt::{self, StepOutcome};
use crate::terminal::TerminalSession;
use crate::terminal::review::PLANNING;
pub(crate) use arguments::ignored_type;
pub use arguments::{AddArgs, EditCommand, LoginArgs, RemoveArgs, SetArgs};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::failure::print_notices;
use dynflare_cli_common::obsolete_units;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::other_instances;
use dynflare_config::record::RecordDefinition;
use dynflare_config::{self as config, ConfigNotice, Installation, InstallationKind, Settings};
use dynflare_edit::accounts::NewAccount;
use dynflare_edit::concerns::NameConcern;
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::draft::variables;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::removal::RemovalKind;
use dynflare_edit::review::{AgreedEdit, Review};
use dynflare_edit::signals::{until_set, watch_signals};
use dynflare_edit::transaction::{self, TaskContext, TaskResult};
use dynflare_edit::{EditError, notifications, options};
use dynflare_engine::round::Interrupt;
use dynflare_install::service;
use dynflare_messages::hint::Hint;
use dynflare_messages::problem::{Problem, ProblemLevel};
use dynflare_messages::shell::{adapt_commands, quote};
use dynflare_messages::step::HintStep;
use dynflare_net::text::suggest::quoted_list;
use dynflare_report::block::Block;
use dynflare_report::words::join_some;
use serde_json::json;
use std::collections::BTreeMap;

/// The last line of an error before anything was saved.
const NOT_CHANGED: &str = "the configuration was not changed";

/// What a command remembers when it starts again with other credentials.
#[derive(Default)]
struct EarlierAnswers {
    /// Whether a saved account has turned out to be unable to write a new name.
    needs_new_account: bool,
    /// Whether the options that are not saved have had their warning and their question.
    has_seen_options: bool,
    /// The names of `add`, with the user's corrections.
    records: Option<Vec<String>>,
    /// The account of `login`.
    account_name: Option<String>,
    /// Its values in the configuration, without the secrets.
    saved_values: BTreeMap<&'static str, String>,
    credentials: Option<NewAccount>,
}

/// The result of all questions.
enum PreparedChange {
    Agreed(Box<AgreedEdit>),
    /// It is only shown, so the user was not asked to agree.
    DryRun(Box<Review>),
}

/// Runs the command. After a signal, it completes the change or undoes it.
pub async fn run(command: EditCommand<'_>, terminal: &TerminalSession<'_>) -> Exit {
    if let Some(warning) = obsolete_units::warning() {
        terminal.output.problem(&warning);
    }

    let interrupt = watch_signals();
    let result = Box::pin(change_until_accepted(command, terminal, &interrupt)).await;

    transaction::until_signal(&interrupt, terminal.adapters.close()).await;
    match result {
        Ok(()) => Exit::Success,
        Err(error) => error.report(NOT_CHANGED, terminal.output),
    }
}

/// Some providers only reject credentials when a record is written, so the change is repeated with
/// other ones.
async fn change_until_accepted(
    command: EditCommand<'_>,
    terminal: &TerminalSession<'_>,
    interrupt: &Interrupt,
) -> Result<(), EditError> {
    unsaved_options::explain_source_option(command, terminal);

    let mut answers = EarlierAnswers::default();
    // A script can have a terminal too, so only a user who has answered a question is asked again.
    let mut has_user = false;
    loop {
        let attempt = Box::pin(change(command, &mut answers, terminal, interrupt));
        let StepOutcome { result, has_asked } = prompt::run_step(attempt).await;
        has_user |= has_asked;

        match (result, &mut answers.credentials) {
            (Err(error @ EditError::Denied(_)), Some(account))
                if has_user && command.asks_for_credentials() =>
            {
                let text = error.text(ProblemLevel::Error);
                terminal
                    .say(&format!("{text}\n\nEnter other credentials, or press Ctrl-C to cancel."));
                let ask = credentials::ask_again(account, &answers.saved_values, terminal);
                until_set(interrupt, ask).await?;
            }
            (Err(error @ EditError::NameNotAllowed(_)), _)
                if !answers.needs_new_account && command.can_add_account(terminal) =>
            {
                terminal.say(&format!(
                    "{}\n\nTo continue, enter credentials that may change this hostname.",
                    error.text(ProblemLevel::Note)
                ));
                answers.needs_new_account = true;
                answers.credentials = None;
            }
            (result, _) => return result,
        }
    }
}

async fn change(
    command: EditCommand<'_>,
    answers: &mut EarlierAnswers,
    terminal: &TerminalSession<'_>,
    interrupt: &Interrupt,
) -> Result<(), EditError> {
    let environment = terminal.environment;
    let arguments = &terminal.invocation.arguments;
    print_notices(config::service_notice(environment, arguments).as_slice(), terminal.output);

    if let EditCommand::Page(page) = command
        && let Some(invalid) = invalid_config::InvalidConfig::find(terminal)
    {
        let (edit, result) =
            until_set(interrupt, Box::pin(invalid.change_password(page, terminal))).await?;
        print_result(&edit, &result, &[], &edit.summary.to_string(), terminal);
        return Ok(());
    }

    let preparation = until_set(interrupt, Box::pin(prepare(command, answers, terminal)));
    let StepOutcome { result, has_asked } = prompt::run_step(preparation).await;
    let mut agreed = match result? {
        PreparedChange::Agreed(agreed) => agreed,
        PreparedChange::DryRun(review) => {
            print_dry_run(&review, terminal);
            return Ok(());
        }
    };

    let lock = until_set(interrupt, terminal.lock(&agreed.edit().draft)).await?;
    if agreed.edit().draft.check_unchanged().is_err() && !has_asked {
        // Another task was faster. The user must not be asked while checks wait for the lock,
        // so after a question, the transaction fails instead.
        let terminal = TerminalSession { is_interactive: false, ..terminal.clone() };
        let repeated = until_set(interrupt, Box::pin(prepare(command, answers, &terminal))).await?;
        if let PreparedChange::Agreed(repeated) = repeated {
            agreed = repeated;
        }
    }

    let edit = agreed.edit();
    let after_saving =
        &|written: &_| service::apply_saved_config(&edit.draft, written, terminal.output);
    let context = TaskContext { lock, interrupt: interrupt.clone(), after_saving };
    let result = terminal.wait("making the change", transaction::run(&agreed, context)).await?;

    if matches!(command, EditCommand::Page(page) if !page.off) {
        service::let_page_save(&edit.draft)?;
    }

    let end = if edit.draft.has_changes() {
        format!("{} ({})", edit.summary, edit.draft.path.display())
    } else if result.has_changed_config {
        edit.summary.to_string()
    } else {
        NOT_CHANGED.to_owned()
    };
    print_result(edit, &result, &agreed.planned().concerns, &end, terminal);
    Ok(())
}

fn print_dry_run(review: &Review, terminal: &TerminalSession<'_>) {
    let (edit, planned) = terminal.review_dry_run(review);
    let end = format!("{}\nnothing was changed", edit.draft.differences());
    let mut result = TaskResult { lines: planned.lines, ..TaskResult::default() };
    if edit.removes_records() && !edit.draft.has_changes() {
        // Only the notes describe a change of the saved state.
        result.notes.clone_from(&edit.notes);
    }
    print_result(&edit, &result, &planned.concerns, &end, terminal);
}

/// Asks all questions, and returns the change with what it will do to DNS.
async fn prepare(
    command: EditCommand<'_>,
    answers: &mut EarlierAnswers,
    terminal: &TerminalSession<'_>,
) -> Result<PreparedChange, EditError> {
    credentials::reject_arguments(&terminal.invocation.arguments)?;
    let open = match command {
        EditCommand::Set(_) | EditCommand::Remove(_) => ConfigDraft::open_any_format,
        _ => ConfigDraft::open,
    };
    let mut draft = open(terminal.environment, &terminal.invocation.arguments)?;
    draft.adapters = terminal.adapters.clone();
    draft.check_user()?;

    let edit = match command {
        EditCommand::Add(add) => prepare_addition(draft, add, answers, terminal).await?,
        EditCommand::Set(set) => {
            draft.check_no_replaced_client()?;
            let dropped = if set.keep_records {
                RemovalKind::KeepRecords
            } else {
                RemovalKind::DeleteRecords
            };
            options::set(draft, &set.name, &options::encode(&set.options)?, dropped)?
        }
        EditCommand::Remove(remove) => removal::prepare(draft, remove, terminal).await?,
        EditCommand::Login(login) => login::prepare(draft, login, answers, terminal).await?,
        EditCommand::AddNotification(url) => {
            draft.check_has_file(variables::NOTIFY_STEP)?;
            let url = if let Some(url) = url {
                url.to_owned()
            } else {
                draft.check_can_save_secret()?;
                terminal
                    .secret("Notification URL, such as ntfy://TOPIC (not shown): ", "URL")
                    .await?
            };
            add_notifications(PreparedEdit::new(draft), &url, terminal).await?
        }
        EditCommand::RemoveNotifications(names) => notifications::remove(draft, names)?,
        EditCommand::Page(page) => page::prepare(draft, page, terminal).await?,
    };

    edit.draft.check_writable()?;
    let mut review = terminal.start_review(edit, command.is_confirmed()).await?;
    if !std::mem::replace(&mut answers.has_seen_options, true) {
        let warning =
            Box::pin(unsaved_options::warn(command, review.edit(), review.planned(), terminal));
        let StepOutcome { result, has_asked } = prompt::run_step(warning).await;
        result?;

        // The records may have changed while the question was open.
        if has_asked {
            terminal.wait(PLANNING, review.refresh()).await?;
        }
    }

    if terminal.is_dry_run() {
        return Ok(PreparedChange::DryRun(Box::new(review)));
    }
    Ok(PreparedChange::Agreed(Box::new(terminal.review(review).await?)))
}

/// Asks for the account of the new hostnames if necessary, and then about their zones.
async fn prepare_addition(
    mut draft: ConfigDraft,
    add: &AddArgs,
    answers: &mut EarlierAnswers,
    terminal: &TerminalSession<'_>,
) -> Result<PreparedEdit, EditError> {
    if !draft.has_unused_account_of_daemon().await {
        draft.prefer_saved_credentials();
    }

    let mut options = add.to_options(&draft)?;
    terminal.set_audience(&mut options, add.yes);
    options.is_dry_run = terminal.is_dry_run();
    options.needs_new_account = answers.needs_new_account;
    options.account = answers.credentials.take();
    if let Some(records) = answers.records.take() {
        options.records = records;
    }

    let addition = names::add(draft, &mut options, &add.credentials, terminal).await?;
    answers.records = Some(options.records);
    answers.credentials = options.account;

    addition.draft().check_writable()?;
    terminal.ask_about_zone(addition).await
}

/// Adds the targets of notification URLs, and sends a test message to them.
pub(crate) async fn add_notifications(
    mut edit: PreparedEdit,
    urls: &str,
    terminal: &TerminalSession<'_>,
) -> Result<PreparedEdit, EditError> {
    let mut names = Vec::new();
    for table in notifications::parse_urls(urls)? {
        edit.note_all(table.remarks);
        names.push(notifications::add(&mut edit, table.kind, table.toml, "")?);
    }

    if !terminal.is_dry_run() {
        terminal.wait("sending a test message", notifications::test_new(&mut edit, &names)).await?;
    }
    edit.summary =
        format!("added the notification target {}", quoted_list(names.iter().map(String::as_str)))
            .into();
    Ok(edit)
}

/// The concerns were printed as warnings before the change, so only JSON repeats them.
fn print_result(
    edit: &PreparedEdit,
    TaskResult { lines, notes, has_changed_anything, .. }: &TaskResult,
    concerns: &[NameConcern],
    end: &str,
    terminal: &TerminalSession<'_>,
) {
    let draft = &edit.draft;
    let output = terminal.output;
    let all_notes: Vec<String> = concerns
        .iter()
        .map(NameConcern::sentence)
        .chain(edit.warnings.iter().map(Problem::sentence))
        .chain(notes.iter().map(Hint::to_string))
        .collect();
    let lines: Vec<String> = lines.iter().map(Block::plain).collect();

    match output.format {
        OutputFormat::Json => output.json(&json!({
            "file": draft.path.display().to_string(), "records": draft.file.records(),
            "changed": has_changed_anything, "changes": lines,
            "result": end, "notes": all_notes, "exit": Exit::Success.code(),
        })),
        OutputFormat::Text => {
            for line in &lines {
                output.line(&adapt_commands(line));
            }
            output.line(end);
            for note in notes {
                output.error(&format!("note: {note}"));
            }
        }
    }
}

/// The note after names on the command line were updated, unless the service keeps them up to date.
/// Without a service and a terminal, cron probably repeats the command.
pub fn reminder(settings: &Settings, is_at_terminal: bool) -> Option<ConfigNotice> {
    let kind = Installation::current().kind;
    let has_service = kind == InstallationKind::Service;
    let kept = if has_service { other_instances::service_names() } else { Vec::new() };
    let records =
        settings.records.iter().filter(|record| record.definition == RecordDefinition::NewName);
    let mut names: Vec<String> = records.map(|record| record.name().to_string()).collect();
    names.dedup();
    names.retain(|name| !kept.contains(name));

    if !has_service && !is_at_terminal {
        return None;
    }
    let first = names.first()?;
    let typed = &settings.records.iter().find(|record| record.name().as_str() == first)?.text;
    let command = match (kind, settings.config_file()) {
        // `init` would offer to replace the file.
        (InstallationKind::User, Some(_)) => "dynflare add",
        (InstallationKind::User, None) => "dynflare init",
        _ => "sudo dynflare add",
    };
    let message = format!("this command updates {} only once", join_some(&names));
    let list_origin = settings.unselected.first().map(|record| record.location.origin());
    let step = match list_origin {
        Some(origin @ config::Origin::Variable(_)) => {
            HintStep::Add(vec![typed.clone()]).words(&origin.record_list())
        }
        _ => format!("run `{command} {}`{}", quote(typed), settings.same_options_clause(false)),
    };
    let hint = format!("to keep it up to date, {step}");
    Some(ConfigNotice::new_note(message, None).with_hint(hint))
}
