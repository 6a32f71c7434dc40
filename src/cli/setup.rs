//! The commands of the feature `setup`, and what it adds to the others.

use crate::cli::args::{CliCommand, NotifyCommand};
pub(super) use crate::cli::completions::candidates as completion_candidates;
use crate::cli::context::CommandContext;
use crate::cli::{completions, man};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::{Invocation, OutputFormat};
use dynflare_cli_common::output::Output;
use dynflare_cli_common::privileges::sandbox::SandboxUse;
use dynflare_cli_common::runtime::block_on;
use dynflare_config::{Environment, Settings};
pub(super) use dynflare_diagnose::doctor::MachineReport;
use dynflare_diagnose::{doctor, reach};
use dynflare_install::{generate, service};
use dynflare_report::human::DetailLevel;
pub(super) use dynflare_terminal_ui::init::prepare_first_start;
pub(super) use dynflare_terminal_ui::manage::reminder;
use dynflare_terminal_ui::manage::{self, EditCommand};
use dynflare_terminal_ui::terminal::{TerminalSession, consent_prompt};
use dynflare_terminal_ui::{import, init, service_setup};

/// Lets the configuration use the formats of other programs.
pub(super) fn with_converters(environment: &Environment) -> Environment {
    environment.clone().with_converters(dynflare_import::CONVERTERS)
}

/// What `doctor` must find out while it has all rights.
pub(super) fn machine_report(command: &CliCommand, invocation: &Invocation) -> MachineReport {
    if let CliCommand::Doctor(_) = command {
        MachineReport::new(invocation)
    } else {
        MachineReport::default()
    }
}

/// Runs a command that belongs neither to the client nor to the server.
pub(super) fn run(
    command: &CliCommand,
    context: &CommandContext<'_>,
    machine: &MachineReport,
) -> Exit {
    let CommandContext { invocation, environment, .. } = *context;
    let format = invocation.output;
    let plain = context.plain_output();
    let detailed = context.detailed_output();

    // A task has no shorter output, but `-v` completes its hints.
    let of_task = if invocation.detail == DetailLevel::Verbose { &detailed } else { &plain };
    let edit = |command| {
        block_on(
            format,
            manage::run(command, &TerminalSession::new(invocation, environment, of_task)),
        )
    };

    match command {
        CliCommand::Add(arguments) => edit(EditCommand::Add(arguments)),
        CliCommand::Set(arguments) => edit(EditCommand::Set(arguments)),
        CliCommand::Remove(arguments) => edit(EditCommand::Remove(arguments)),
        CliCommand::Login(arguments) => edit(EditCommand::Login(arguments)),
        CliCommand::Page(arguments) => edit(EditCommand::Page(arguments)),
        CliCommand::Notify { command: NotifyCommand::Add { url } } => {
            edit(EditCommand::AddNotification(url.as_deref()))
        }
        CliCommand::Notify { command: NotifyCommand::Remove { names } } => {
            edit(EditCommand::RemoveNotifications(names))
        }
        CliCommand::Doctor(arguments) => {
            let confine =
                |settings: &Settings| drop(context.confine(settings, SandboxUse::Inspection));
            block_on(
                format,
                doctor::run(
                    *arguments,
                    invocation,
                    environment,
                    machine,
                    confine,
                    consent_prompt(),
                ),
            )
        }
        CliCommand::Reach(target) => {
            context.run_with_optional_accounts(async |settings, output| {
                reach::run(target, settings, output).await
            })
        }
        CliCommand::Import(arguments) => import::run(arguments, invocation, environment, &plain),
        CliCommand::Init(arguments) => {
            block_on(format, init::run(arguments, invocation, environment, of_task))
        }
        CliCommand::Service { command } => {
            let change_config = |is_confirmed| {
                service_setup::change_config(is_confirmed, invocation, environment, &detailed)
            };
            service::run(command, invocation, environment, &detailed, &change_config)
        }
        CliCommand::Generate(arguments) => {
            generate::run(arguments, invocation, environment, &plain)
        }
        CliCommand::Completions { shell } => text(&plain, "script", &completions::script(*shell)),
        CliCommand::Man => text(&plain, "page", &man::page()),
        _ => unreachable!("invariant: the dispatch runs all other commands"),
    }
}

fn text(output: &Output, name: &str, text: &str) -> Exit {
    match output.format {
        OutputFormat::Text => output.line(text.trim_end()),
        OutputFormat::Json => output.json(&serde_json::json!({ name: text, "exit": 0 })),
    }
    Exit::Success
}
