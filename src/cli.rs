//! The dispatch from arguments to an exit code, and most commands of the client, one file each.
//!
//! Only commands print, through `dynflare_cli_common::output`. Only `main` ends the process.

pub mod args;
mod client;
mod command_inputs;
#[cfg(feature = "setup")]
pub mod completions;
mod container_start;
mod context;
mod daemon_listeners;
mod daemon_parts;
mod detect;
pub mod general_options;
mod help;
mod history;
mod ignored_words;
mod kick;
#[cfg(feature = "setup")]
pub mod man;
mod notifications;
mod notify;
mod providers;
pub mod reader;
mod records;
mod reload;
mod run;
#[cfg(feature = "serve")]
mod server;
#[cfg_attr(not(feature = "setup"), path = "cli/without_setup.rs")]
mod setup;
mod sources;
#[cfg_attr(not(all(feature = "setup", target_os = "linux")), path = "cli/without_unit.rs")]
mod unit;
mod update;
#[cfg(windows)]
mod windows;

use args::{CliCommand, EarlyExit, NotifyCommand, ParsedArguments};
use context::{CommandContext, ProcessOwner};
pub use dynflare_cli_common::exit;
use dynflare_cli_common::failure::report_errors;
use dynflare_cli_common::options::{OutputFormat, StepMode};
use dynflare_cli_common::output::{Output, take_write_error};
use dynflare_cli_common::privileges::sandbox::{self, SandboxUse};
use dynflare_cli_common::privileges::service_identity::{IdentityScope, with_rights_for};
use dynflare_cli_common::runtime::block_on;
use dynflare_cli_common::state_dirs::StateDirs;
use dynflare_cli_common::table::wrap_help_to_terminal;
use dynflare_cli_common::terminal::{self, colour};
use dynflare_cli_common::{check, debug_output};
use dynflare_config::{
    self as config, Diagnostic, Environment, Installation, SecretsToRead, Settings,
};
use dynflare_messages::container;
use dynflare_messages::problem::Problem;
use dynflare_messages::shell::ProgramNames;
use dynflare_net::debug_log;
use dynflare_report::human::DetailLevel;
#[cfg(feature = "setup")]
pub use dynflare_terminal_ui::import;
use exit::Exit;
use setup::MachineReport;
use std::ffi::OsString;
use std::io;
use update::RoundCommand;

/// Runs the command line and returns the exit code. `words` are the arguments, including the
/// program name. The process is not confined.
pub fn run(words: impl IntoIterator<Item = OsString>, environment: &Environment) -> Exit {
    run_for(ProcessOwner::Caller, &Vec::from_iter(words), environment)
}

/// Like [`run`], but protects the memory of the process, and confines it if the command allows
/// that. That cannot be undone.
#[doc(hidden)]
pub fn run_as_program(
    words: impl IntoIterator<Item = OsString>,
    environment: &Environment,
) -> Exit {
    sandbox::protect_memory();
    log_panics_of_tasks();
    let words = Vec::from_iter(words);

    cfg_select! {
        windows => windows::run(&words, environment),
        _ => run_for(ProcessOwner::Dynflare, &words, environment),
    }
}

fn run_for(owner: ProcessOwner, words: &[OsString], environment: &Environment) -> Exit {
    let environment = &setup::with_converters(environment);
    if let Some((words, environment, machine)) = unit::receive(words, environment) {
        return continue_in_unit(words, &environment, &machine);
    }

    read_surroundings(environment);
    if let Some(candidates) = setup::completion_candidates(words, environment) {
        Output::without_masking(OutputFormat::Text).line(&candidates);
        return Exit::Success;
    }

    let program = match owner {
        ProcessOwner::Dynflare => ProgramNames::detect(|name| environment.get(name)),
        ProcessOwner::Caller => ProgramNames::default(),
    };
    let ParsedArguments { command, name, invocation } = match args::parse(words.to_vec()) {
        Ok(parsed) => parsed,
        Err(early_exit) => {
            reader::describe("update", program, &reader::files_in(words), environment);
            return check_output(
                report_early_exit(&early_exit, args::requested_format(words)),
                true,
            );
        }
    };

    reader::describe(name, program, &invocation.arguments, environment);
    for note in &invocation.ignored_words {
        invocation.note_ignored_word(note);
    }

    let context = CommandContext { owner, invocation: &invocation, environment };
    let exit = run_with_rights(words, &command, &context);
    check_output(exit, command_inputs::has_output_as_result(&command))
}

/// Runs the command with the rights that its configuration may use.
fn run_with_rights(words: &[OsString], command: &CliCommand, context: &CommandContext<'_>) -> Exit {
    let CommandContext { owner, invocation, environment } = *context;
    if owner == ProcessOwner::Dynflare
        && let Some(exit) = unit::run(words, command, invocation, environment)
    {
        return exit;
    }

    let machine = setup::machine_report(command, invocation);
    let run = |environment: &Environment| {
        dispatch(command, &CommandContext { owner, invocation, environment }, &machine)
    };
    let Some(config) = command_inputs::config(command, invocation, environment) else {
        return run(environment);
    };

    let references = command_inputs::secret_references(command, invocation);
    let scope = if owner == ProcessOwner::Dynflare {
        IdentityScope::Process
    } else {
        IdentityScope::Thread
    };
    with_rights_for(&config, (environment, &references), scope, run).unwrap_or_else(|problem| {
        Output::without_masking(invocation.output).fail(&problem, Exit::Failed)
    })
}

/// Runs the command that root has passed to the unit of this process.
fn continue_in_unit(
    words: Vec<OsString>,
    environment: &Environment,
    machine: &MachineReport,
) -> Exit {
    read_surroundings(environment);
    match args::parse(words) {
        Ok(ParsedArguments { command, ref invocation, .. }) => {
            let context = CommandContext { owner: ProcessOwner::Dynflare, invocation, environment };
            dispatch(&command, &context, machine)
        }
        Err(early_exit) => report_early_exit(&early_exit, OutputFormat::Text),
    }
}

fn dispatch(command: &CliCommand, context: &CommandContext<'_>, machine: &MachineReport) -> Exit {
    let CommandContext { invocation, environment, .. } = *context;
    debug_output::start(invocation.shows_requests || environment.is_debug_on());
    debug_log::set_verbose(invocation.detail == DetailLevel::Verbose);

    let plain = context.plain_output();
    let update_command = match invocation.steps {
        StepMode::Apply => RoundCommand::Update,
        StepMode::Show => RoundCommand::DryRun,
    };

    match command {
        CliCommand::Update(arguments) => client::run_round(update_command, *arguments, context),
        CliCommand::Plan => client::run_round(RoundCommand::Plan, update::Args::default(), context),
        CliCommand::Run(arguments) => client::run_daemon(arguments, context, &plain),
        CliCommand::Status(arguments) => {
            client::show_status(arguments, context, &context.detailed_output())
        }
        CliCommand::Records => context.run(SecretsToRead::ReadRecords, records::run),
        CliCommand::Check => client::check_config(context, &plain),
        CliCommand::Detect(arguments) => context
            .run(SecretsToRead::Sources, async |settings, output| {
                detect::run(settings, *arguments, output).await
            }),
        CliCommand::Sources => context.run_blocking(SecretsToRead::None, sources::run),
        CliCommand::Config => context.run_blocking(SecretsToRead::None, check::print_settings),
        CliCommand::Providers { id } => providers::run(id.as_deref(), &plain),
        CliCommand::History(arguments) => client::show_history(arguments, context),
        CliCommand::Kick => {
            let state_dirs = StateDirs::find(environment, &invocation.arguments);
            let config_file = config::config_path(environment, &invocation.arguments);
            block_on(plain.format, kick::run(&state_dirs, config_file.as_deref(), &plain))
        }
        CliCommand::Notify { command: NotifyCommand::List } => {
            client::list_notification_targets(context)
        }
        CliCommand::Notify { command: NotifyCommand::Test { names } } => {
            let test = async |settings: &Settings, output: &Output| {
                notify::test(names, settings, output).await
            };
            context.run_confined(SandboxUse::NotificationTest, SecretsToRead::Notifications, test)
        }
        #[cfg(feature = "serve")]
        CliCommand::Serve(_) | CliCommand::Demo(_) => server::run(command, context),
        #[allow(unreachable_patterns, reason = "only the feature `setup` has further commands")]
        _ => setup::run(command, context, machine),
    }
}

/// Finds out once what all commands need to know about the terminal and the installation.
fn read_surroundings(environment: &Environment) {
    terminal::read_environment(environment);
    container::detect(|name| environment.get(name));
    Installation::detect();
}

/// Prints the help, the version, or why the command line is invalid.
fn report_early_exit(early_exit: &EarlyExit, format: OutputFormat) -> Exit {
    let output = Output::without_masking(OutputFormat::Text);
    if !early_exit.is_mistake() {
        output.line(&wrap_help_to_terminal(early_exit.text(colour(&io::stdout())).trim_end()));
        return Exit::Success;
    }

    if format == OutputFormat::Json {
        let error = Diagnostic::without_location(early_exit.sentence()).with_hint("try `--help`");
        return report_errors(&[error], OutputFormat::Json);
    }
    output.error(early_exit.text(colour(&io::stderr())).trim_end());
    Exit::Usage
}

/// Reports output that could not be written. The command has then failed, if the output is its
/// result.
fn check_output(exit: Exit, is_result: bool) -> Exit {
    let Some(cause) = take_write_error().filter(|_| is_result) else { return exit };
    let problem = Problem::error("cannot write the output").with_cause(cause);
    Output::without_masking(OutputFormat::Text).problem(&problem);

    if matches!(exit, Exit::Success | Exit::Pending | Exit::Warnings) { Exit::Failed } else { exit }
}

/// Logs where a task has panicked, but not the message: tasks handle texts with secrets, and those
/// that catch a panic show it masked.
fn log_panics_of_tasks() {
    let default_hook = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| match (tokio::task::try_id(), panic.location()) {
        (Some(_), Some(location)) => {
            let problem = Problem::error(format!("internal error at {location}"))
                .with_hint("please report this as a bug");
            Output::without_masking(OutputFormat::Text).problem(&problem);
        }
        _ => default_hook(panic),
    }));
}
