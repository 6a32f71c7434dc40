//! The dispatch from arguments to an exit code, and most commands of the client, one file each.
//!
//! Only commands print, through `dynflare_command::output`. Only `main` ends the process.

pub mod args;
mod command_inputs;
#[cfg(feature = "setup")]
pub mod completions;
mod container_start;
mod daemon_listeners;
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
mod run_services;
mod sources;
mod update;

use args::{CliCommand, EarlyExit, NotifyCommand, ParsedArguments};
use dynflare_command::daemon_config::DaemonConfig;
pub use dynflare_command::exit;
use dynflare_command::failure::{print_notices, report_errors};
use dynflare_command::options::{Invocation, OutputFormat, StepMode};
use dynflare_command::output::{Output, take_write_error};
#[cfg(unix)]
use dynflare_command::privileges::daemon_user::switch_user;
use dynflare_command::privileges::sandbox::{SandboxPolicy, SandboxUse};
use dynflare_command::privileges::service_identity::{IdentityScope, with_rights_for};
use dynflare_command::runtime::block_on;
use dynflare_command::state_dirs::StateDirs;
use dynflare_command::terminal::{self, colour};
use dynflare_command::{check, privileges::sandbox, status};
use dynflare_config::{
    self as config, ConfigNotice, Diagnostic, Environment, Installation, SecretsToRead, Settings,
};
use dynflare_daemon::trigger::install_early_handlers;
#[cfg(feature = "setup")]
use dynflare_diagnose::{doctor, reach};
#[cfg(feature = "setup")]
pub use dynflare_dialogues::import;
#[cfg(feature = "setup")]
use dynflare_dialogues::manage::{self, EditCommand};
#[cfg(feature = "setup")]
use dynflare_dialogues::terminal::{TerminalSession, consent_prompt};
#[cfg(feature = "setup")]
use dynflare_dialogues::{init, service_setup};
#[cfg(all(feature = "setup", target_os = "linux"))]
use dynflare_install::service::unit_command::{CommandUnit, UnitInput};
#[cfg(feature = "setup")]
use dynflare_install::{generate, service};
use dynflare_messages::container;
use dynflare_messages::problem::Problem;
use dynflare_messages::shell::ProgramNames;
use dynflare_report::human::DetailLevel;
#[cfg(feature = "serve")]
use dynflare_server_commands::{command as serve, demo};
use exit::Exit;
use std::ffi::OsString;
use std::io;
use update::RoundCommand;

/// The program to which the process belongs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ProcessOwner {
    Dynflare,
    /// It continues after the command, so its rights must not change.
    Caller,
}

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
    run_for(ProcessOwner::Dynflare, &Vec::from_iter(words), environment)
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

fn run_for(owner: ProcessOwner, words: &[OsString], environment: &Environment) -> Exit {
    #[cfg(feature = "setup")]
    let environment = &environment.clone().with_converters(dynflare_import::CONVERTERS);

    #[cfg(all(feature = "setup", target_os = "linux"))]
    if let Some(input) = UnitInput::receive(words, environment) {
        return continue_in_unit(input, environment);
    }

    read_surroundings(environment);

    #[cfg(feature = "setup")]
    if let Some(candidates) = completions::candidates(words, environment) {
        Output::without_masking(OutputFormat::Text).line(&candidates);
        return Exit::Success;
    }

    let program = match owner {
        ProcessOwner::Dynflare => ProgramNames::detect(|name| environment.get(name)),
        ProcessOwner::Caller => ProgramNames::default(),
    };
    let format = args::requested_format(words);
    match args::parse(words.to_vec()) {
        Ok(ParsedArguments { command, name, invocation }) => {
            reader::describe(name, program, &invocation.arguments, environment);
            for note in &invocation.ignored_words {
                invocation.note_ignored_word(note);
            }

            let is_result = command_inputs::has_output_as_result(&command);
            #[cfg(all(feature = "setup", target_os = "linux"))]
            if owner == ProcessOwner::Dynflare
                && let Some(exit) = run_in_unit(words, &command, &invocation, environment)
            {
                return check_output(exit, is_result);
            }
            let exit = start(owner, &command, &invocation, environment);
            check_output(exit, is_result)
        }
        Err(early_exit) => {
            reader::describe("update", program, &reader::files_in(words), environment);
            check_output(report_early_exit(&early_exit, format), true)
        }
    }
}

/// Reports output that could not be written. The command has then failed, if the output is its
/// result.
fn check_output(exit: Exit, is_result: bool) -> Exit {
    let Some(cause) = take_write_error().filter(|_| is_result) else { return exit };
    let problem = Problem::error("cannot write the output").with_cause(cause);
    Output::without_masking(OutputFormat::Text).problem(&problem);

    if matches!(exit, Exit::Success | Exit::Pending | Exit::Warnings) { Exit::Failed } else { exit }
}

/// Finds out once what all commands need to know about the terminal and the installation.
fn read_surroundings(environment: &Environment) {
    terminal::read_environment(environment);
    container::detect(|name| environment.get(name));
    Installation::detect();
}

/// Runs root's command with the settings of the service's unit. `None` if that is not necessary or
/// not possible.
#[cfg(all(feature = "setup", target_os = "linux"))]
fn run_in_unit(
    words: &[OsString],
    command: &CliCommand,
    invocation: &Invocation,
    environment: &Environment,
) -> Option<Exit> {
    if !command_inputs::uses_secrets_or_sources(command) {
        return None;
    }
    let unit =
        CommandUnit::find(&command_inputs::config(command, invocation, environment)?, invocation)?;

    let references = command_inputs::secret_references(command, invocation);
    let reads_input =
        references.iter().any(|reference| matches!(reference.as_str(), "-" | "file:-" | "stdin"));
    let input = UnitInput {
        words: words.iter().map(|word| word.to_string_lossy().into_owned()).collect(),
        environment: environment.for_service(&references).to_service_input(),
        machine: machine_report(command, invocation),
        reader: dynflare_messages::shell::CommandReader::current().as_ref().clone(),
    };
    Some(unit.run(&input, reads_input, &Output::without_masking(invocation.output)))
}

/// The other side of [`run_in_unit`].
#[cfg(all(feature = "setup", target_os = "linux"))]
fn continue_in_unit(input: UnitInput, environment: &Environment) -> Exit {
    let environment = &environment.clone().with_service_input(input.environment);
    read_surroundings(environment);
    input.reader.make_current();

    match args::parse(input.words.into_iter().map(OsString::from)) {
        Ok(ParsedArguments { command, ref invocation, .. }) => dispatch(
            &command,
            &CommandContext {
                owner: ProcessOwner::Dynflare,
                invocation,
                environment,
                machine: input.machine,
            },
        ),
        Err(early_exit) => report_early_exit(&early_exit, OutputFormat::Text),
    }
}

#[cfg(feature = "setup")]
fn machine_report(command: &CliCommand, invocation: &Invocation) -> doctor::MachineReport {
    if let CliCommand::Doctor(_) = command {
        doctor::MachineReport::new(invocation)
    } else {
        doctor::MachineReport::default()
    }
}

/// Prints the help, the version, or why the command line is invalid.
fn report_early_exit(early_exit: &EarlyExit, format: OutputFormat) -> Exit {
    let output = Output::without_masking(OutputFormat::Text);
    if !early_exit.is_mistake() {
        output.line(early_exit.text(colour(&io::stdout())).trim_end());
        return Exit::Success;
    }

    if format == OutputFormat::Json {
        let error = Diagnostic::without_location(early_exit.sentence()).with_hint("try `--help`");
        return report_errors(&[error], OutputFormat::Json);
    }
    output.error(early_exit.text(colour(&io::stderr())).trim_end());
    Exit::Usage
}

/// Runs the command with the rights that its configuration may use.
fn start(
    owner: ProcessOwner,
    command: &CliCommand,
    invocation: &Invocation,
    environment: &Environment,
) -> Exit {
    #[cfg(feature = "setup")]
    let machine = machine_report(command, invocation);
    let run = |environment: &Environment| {
        let context = CommandContext {
            owner,
            invocation,
            environment,
            #[cfg(feature = "setup")]
            machine,
        };
        dispatch(command, &context)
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

fn dispatch(command: &CliCommand, context: &CommandContext<'_>) -> Exit {
    let CommandContext { invocation, environment, .. } = *context;
    let format = invocation.output;
    let plain = Output::without_masking(format);
    let detailed = Output { detail: invocation.detail, ..plain.clone() };
    let update_command = match invocation.steps {
        StepMode::Apply => RoundCommand::Update,
        StepMode::Show => RoundCommand::DryRun,
    };
    // A task has no shorter output, but `-v` completes its hints.
    #[cfg(feature = "setup")]
    let of_task = if invocation.detail == DetailLevel::Verbose { &detailed } else { &plain };
    #[cfg(feature = "setup")]
    let edit = |command| {
        service::upgrade_before_task(invocation, environment);
        block_on(
            format,
            manage::run(command, &TerminalSession::new(invocation, environment, of_task)),
        )
    };

    match command {
        #[cfg(feature = "setup")]
        CliCommand::Add(arguments) => edit(EditCommand::Add(arguments)),
        #[cfg(feature = "setup")]
        CliCommand::Set(arguments) => edit(EditCommand::Set(arguments)),
        #[cfg(feature = "setup")]
        CliCommand::Remove(arguments) => edit(EditCommand::Remove(arguments)),
        #[cfg(feature = "setup")]
        CliCommand::Login(arguments) => edit(EditCommand::Login(arguments)),
        #[cfg(feature = "setup")]
        CliCommand::Page(arguments) => edit(EditCommand::Page(arguments)),
        CliCommand::Notify { command } => match command {
            #[cfg(feature = "setup")]
            NotifyCommand::Add { url } => edit(EditCommand::AddNotification(url.as_deref())),
            #[cfg(feature = "setup")]
            NotifyCommand::Remove { names } => edit(EditCommand::RemoveNotifications(names)),
            NotifyCommand::List => list_notification_targets(context),
            NotifyCommand::Test { names } => {
                let test = async |settings: &Settings, output: &Output| {
                    notify::test(names, settings, output).await
                };
                context.run_confined(
                    SandboxUse::NotificationTest,
                    SecretsToRead::Notifications,
                    test,
                )
            }
        },
        CliCommand::Update(arguments) => context.run_round(update_command, *arguments),
        CliCommand::Plan => context.run_round(RoundCommand::Plan, update::Args::default()),
        CliCommand::Records => context.run(SecretsToRead::ReadRecords, records::run),
        CliCommand::Check => check_config(context, &plain),
        CliCommand::Detect(arguments) => context
            .run(SecretsToRead::Sources, async |settings, output| {
                detect::run(settings, *arguments, output).await
            }),
        #[cfg(feature = "setup")]
        CliCommand::Doctor(arguments) => {
            let confine =
                |settings: &Settings| drop(context.confine(settings, SandboxUse::Inspection));
            block_on(
                format,
                doctor::run(
                    *arguments,
                    invocation,
                    environment,
                    &context.machine,
                    confine,
                    consent_prompt(),
                ),
            )
        }
        #[cfg(feature = "setup")]
        CliCommand::Reach(target) => context
            .run(SecretsToRead::Sources, async |settings, output| {
                reach::run(target, settings, output).await
            }),
        CliCommand::Sources => context.run_blocking(SecretsToRead::None, sources::run),
        CliCommand::Config => context.run_blocking(SecretsToRead::None, check::print_settings),
        CliCommand::Providers { id } => providers::run(id.as_deref(), &plain),
        CliCommand::History(arguments) => context
            .run(SecretsToRead::None, async |settings, output| {
                history::run(arguments, settings, output).await
            }),
        CliCommand::Run(arguments) => run_daemon(arguments, context, &plain),
        #[cfg(feature = "setup")]
        CliCommand::Import(arguments) => import::run(arguments, invocation, environment, &plain),
        #[cfg(feature = "setup")]
        CliCommand::Init(arguments) => {
            block_on(format, init::run(arguments, invocation, environment, of_task))
        }
        CliCommand::Status(arguments) => show_status(arguments, context, &detailed),
        CliCommand::Kick => {
            let state_dirs = StateDirs::find(environment, &invocation.arguments);
            let config_file = config::config_path(environment, &invocation.arguments);
            block_on(format, kick::run(&state_dirs, config_file.as_deref(), &plain))
        }
        #[cfg(feature = "serve")]
        CliCommand::Serve(arguments) if !arguments.needs_configuration() => block_on(
            format,
            serve::run_without_configuration((arguments, invocation), environment, &plain),
        ),
        #[cfg(feature = "serve")]
        CliCommand::Serve(arguments) => {
            install_early_handlers();
            let serve = async |settings: &Settings, output: &Output| {
                serve::run((arguments, invocation), environment, settings, output).await
            };
            match arguments.command {
                Some(_) => context.run_blocking(SecretsToRead::Serve, |settings, output| {
                    block_on(format, serve(settings, output))
                }),
                None => {
                    context.with_settings(SecretsToRead::Serve, &|settings, notices, output| {
                        run_until_stopped(&notices, output, async |output| {
                            serve(settings, output).await
                        })
                    })
                }
            }
        }
        #[cfg(feature = "setup")]
        CliCommand::Service { command } => {
            let change_config = |is_confirmed| {
                service_setup::change_config(is_confirmed, invocation, environment, &detailed)
            };
            service::run(command, invocation, environment, &detailed, &change_config)
        }
        #[cfg(feature = "setup")]
        CliCommand::Generate(arguments) => {
            generate::run(arguments, invocation, environment, &plain)
        }
        #[cfg(feature = "setup")]
        CliCommand::Completions { shell } => text(&plain, "script", &completions::script(*shell)),
        #[cfg(feature = "setup")]
        CliCommand::Man => text(&plain, "page", &man::page()),
        #[cfg(feature = "serve")]
        CliCommand::Demo(demo) => block_on(format, demo::run(demo, &plain)),
    }
}

/// `dynflare notify list`.
fn list_notification_targets(context: &CommandContext<'_>) -> Exit {
    let CommandContext { invocation, environment, .. } = *context;

    // A target whose secret is lost must be found, so that it can be removed.
    let (secrets, errors) =
        match config::load(environment, &invocation.arguments, SecretsToRead::Notifications) {
            Ok(_) => (SecretsToRead::Notifications, Vec::new()),
            Err(errors) => (SecretsToRead::None, errors),
        };

    context.run_blocking(secrets, |settings, output| {
        for error in &errors {
            output.error(&format!("warning: {}", error.sentence()));
        }
        notify::list(settings, output)
    })
}

/// `dynflare check`.
fn check_config(context: &CommandContext<'_>, plain: &Output) -> Exit {
    let CommandContext { invocation, environment, .. } = *context;

    let exit = context.run_blocking(SecretsToRead::All, |settings, output| {
        // The files that this opens are not among those of a confined command.
        let exit = check::run(settings, environment, output);
        context.confine(settings, SandboxUse::Inspection).ok();
        block_on(invocation.output, async {
            DaemonConfig::find(environment, &invocation.arguments).await.warn(output);
            exit
        })
    });

    StateDirs::find(environment, &invocation.arguments).show_service_hint("check", plain);
    exit
}

/// `dynflare status`. It also works with an invalid configuration.
fn show_status(arguments: &status::Args, context: &CommandContext<'_>, output: &Output) -> Exit {
    let CommandContext { invocation, environment, .. } = *context;

    let state_dirs = StateDirs::find(environment, &invocation.arguments);
    let config_file = config::config_path(environment, &invocation.arguments);
    // This only runs if a daemon has answered.
    let daemon_config = async {
        if invocation.arguments.values().any(|(key, _)| key == "records") {
            let note = Problem::note("`--record` has no effect on the status of a daemon");
            invocation
                .note_ignored_word(&note.with_hint("to select a name, write it after `status`"));
        }
        DaemonConfig::find_in(&state_dirs, config_file.as_deref()).await
    };

    if let Ok((settings, _)) = config::load(environment, &invocation.arguments, SecretsToRead::None)
    {
        context.confine(&settings, SandboxUse::Inspection).ok();
    }

    block_on(
        invocation.output,
        status::run(
            arguments,
            &state_dirs,
            daemon_config,
            &invocation.arguments,
            environment,
            output,
        ),
    )
}

/// `dynflare run`: prepares the process, and then runs the daemon.
fn run_daemon(arguments: &run::Args, context: &CommandContext<'_>, plain: &Output) -> Exit {
    let CommandContext { invocation, environment, .. } = *context;

    // The new program would not know of a signal that a handler has received.
    #[cfg(unix)]
    if let Some(user) = &arguments.user
        && let Some(exit) = switch_user(user, &invocation.arguments, environment, plain)
    {
        return exit;
    }
    install_early_handlers();

    container_start::warn(&invocation.arguments, environment, plain);
    #[cfg(feature = "setup")]
    if let Some(exit) = init::prepare_first_start(invocation, environment, plain) {
        return exit;
    }

    context.with_settings(SecretsToRead::Run, &|settings, mut notices, output| {
        let sandbox = match context.confine(settings, SandboxUse::Daemon) {
            Ok(sandbox) => sandbox,
            Err(notice) => {
                notices.push(*notice);
                None
            }
        };

        run_until_stopped(&notices, output, async |output| {
            run::run(arguments, invocation, environment, settings, sandbox, output).await
        })
    })
}

#[cfg(feature = "setup")]
fn text(output: &Output, name: &str, text: &str) -> Exit {
    match output.format {
        OutputFormat::Text => output.line(text.trim_end()),
        OutputFormat::Json => output.json(&serde_json::json!({ name: text, "exit": 0 })),
    }
    Exit::Success
}

/// Runs a command until it is stopped. Its notices therefore come first.
fn run_until_stopped(
    notices: &[ConfigNotice],
    output: &Output,
    command: impl AsyncFnOnce(&Output) -> Exit,
) -> Exit {
    let output = output.in_background();
    print_notices(notices, &output);
    let exit = block_on(output.format, command(&output));
    output.finish();
    exit
}

/// Runs the commands that need the configuration. If that is invalid, its errors are printed
/// instead.
struct CommandContext<'c> {
    owner: ProcessOwner,
    invocation: &'c Invocation,
    environment: &'c Environment,
    /// What `doctor` has found out while it had all rights.
    #[cfg(feature = "setup")]
    machine: doctor::MachineReport,
}

impl CommandContext<'_> {
    /// Confines the process, unless it belongs to another program. Call it before the runtime
    /// starts threads.
    fn confine(
        &self,
        settings: &Settings,
        usage: SandboxUse,
    ) -> Result<Option<SandboxPolicy>, Box<ConfigNotice>> {
        match self.owner {
            ProcessOwner::Dynflare => sandbox::confine(settings, self.environment, usage),
            ProcessOwner::Caller => Ok(None),
        }
    }

    /// Runs a command, and then prints the notices about the configuration.
    fn run_blocking(
        &self,
        secrets: SecretsToRead,
        command: impl Fn(&Settings, &Output) -> Exit,
    ) -> Exit {
        self.with_settings(secrets, &|settings, notices, output| {
            let exit = command(settings, output);
            print_notices(&notices, output);
            exit
        })
    }

    /// The same for an asynchronous command that only reads.
    fn run(
        &self,
        secrets: SecretsToRead,
        command: impl AsyncFn(&Settings, &Output) -> Exit,
    ) -> Exit {
        self.run_confined(SandboxUse::Inspection, secrets, command)
    }

    fn run_confined(
        &self,
        usage: SandboxUse,
        secrets: SecretsToRead,
        command: impl AsyncFn(&Settings, &Output) -> Exit,
    ) -> Exit {
        self.run_blocking(secrets, move |settings, output| {
            if let Err(notice) = self.confine(settings, usage) {
                print_notices(&[*notice], output);
            }
            block_on(output.format, command(settings, output))
        })
    }

    /// Runs one round. It prints the notices itself because it omits those that an earlier run has
    /// printed.
    fn run_round(&self, command: RoundCommand, arguments: update::Args) -> Exit {
        let is_update = command == RoundCommand::Update;
        let secrets = if is_update { SecretsToRead::Update } else { SecretsToRead::ReadRecords };

        self.with_settings(secrets, &|settings, mut notices, output| {
            // Tells a user who has typed a name that nothing keeps it up to date.
            #[cfg(feature = "setup")]
            if is_update
                && self.invocation.detail > DetailLevel::Quiet
                && self.invocation.arguments.values().any(|(key, _)| key == "records")
            {
                notices
                    .extend(manage::reminder(settings, io::IsTerminal::is_terminal(&io::stderr())));
            }

            let usage = if is_update { SandboxUse::Update } else { SandboxUse::Plan };
            if let Err(notice) = self.confine(settings, usage) {
                notices.push(*notice);
            }

            block_on(output.format, update::run(settings, command, arguments, &notices, output))
        })
    }

    fn with_settings(
        &self,
        secrets: SecretsToRead,
        command: &dyn Fn(&Settings, Vec<ConfigNotice>, &Output) -> Exit,
    ) -> Exit {
        let Invocation { ref arguments, output: format, detail, .. } = *self.invocation;
        let (settings, mut notices) = match config::load(self.environment, arguments, secrets) {
            Ok(loaded) => loaded,
            Err(errors) => return report_errors(&errors, format),
        };

        let cleaner = settings.cleaner();
        let output = Output { detail, format, cleaner, writer: None };
        if detail == DetailLevel::Quiet {
            notices.clear();
        }

        let serves_only = secrets == SecretsToRead::All && settings.serve.is_some();
        let may_wait = secrets == SecretsToRead::Run && !settings.has_nothing_to_run();
        if settings.is_without_records() && secrets.requires_records() && !serves_only && !may_wait
        {
            print_notices(&notices, &output);
            return report_errors(&[settings.no_records()], format);
        }

        if secrets.requires_records() {
            for note in ignored_words::for_settings(arguments, &settings) {
                self.invocation.note_ignored_word(&note);
            }
        }
        command(&settings, notices, &output)
    }
}
