//! What a command reads: its configuration, and the secrets that its arguments refer to.

use crate::cli::args::CliCommand;
use dynflare_cli_common::options::Invocation;
use dynflare_config::{self as config, Environment};
#[cfg(feature = "setup")]
use dynflare_terminal_ui::manage::{AddArgs, LoginArgs};
use std::path::PathBuf;

/// The configuration file of a command. `None` if the command loads none, or chooses its user
/// itself.
pub(super) fn config(
    command: &CliCommand,
    invocation: &Invocation,
    environment: &Environment,
) -> Option<PathBuf> {
    match command {
        #[cfg(unix)]
        CliCommand::Run(arguments) if arguments.user.is_some() => None,
        #[cfg(feature = "serve")]
        CliCommand::Demo(_) => None,
        #[cfg(feature = "serve")]
        CliCommand::Serve(arguments) if !arguments.needs_configuration() => None,
        // On Windows, these keep their account, and must not start the service's programs either.
        #[cfg(all(feature = "setup", not(windows)))]
        CliCommand::Generate(_) | CliCommand::Import(_) | CliCommand::Service { .. } => None,
        #[cfg(feature = "setup")]
        CliCommand::Init(_) => {
            let chosen = config::chosen_config_path(environment, &invocation.arguments);
            Some(chosen.unwrap_or_else(|| config::SERVICE_CONFIG.into()))
        }
        _ => config::config_path(environment, &invocation.arguments),
    }
}

/// The texts among the arguments that can refer to a secret.
pub(super) fn secret_references(command: &CliCommand, invocation: &Invocation) -> Vec<String> {
    let own: Vec<String> = match command {
        #[cfg(feature = "setup")]
        CliCommand::Add(AddArgs { credentials, .. })
        | CliCommand::Login(LoginArgs { credentials, .. })
        | CliCommand::Init(dynflare_terminal_ui::init::Args { credentials, .. }) => {
            credentials.references()
        }
        #[cfg(feature = "setup")]
        CliCommand::Page(page) => {
            page.password_file.iter().map(|path| format!("file:{}", path.display())).collect()
        }
        _ => Vec::new(),
    };
    invocation.arguments.credential_texts().chain(own).collect()
}

/// Whether a command ends by itself, and can need the programs, variables or groups of the service.
#[cfg(all(feature = "setup", target_os = "linux"))]
pub(super) fn uses_secrets_or_sources(command: &CliCommand) -> bool {
    use CliCommand::{
        Add, Check, Detect, Doctor, Init, Login, Notify, Plan, Reach, Records, Remove, Set, Update,
    };
    match command {
        // Without these options, it only adds names to the existing configuration.
        Init(arguments) => !arguments.force && !arguments.browser,
        _ => matches!(
            command,
            Add(_)
                | Check
                | Detect(_)
                | Doctor(_)
                | Login(_)
                | Notify { .. }
                | Plan
                | Reach(_)
                | Records
                | Remove(_)
                | Set(_)
                | Update(_)
        ),
    }
}

/// Whether the user runs a command for its output. The others change something, or answer with
/// their exit code.
pub(super) fn has_output_as_result(command: &CliCommand) -> bool {
    match command {
        CliCommand::Status(arguments) => !arguments.check && !arguments.alive,
        CliCommand::Config
        | CliCommand::Detect(_)
        | CliCommand::History(_)
        | CliCommand::Notify { command: crate::cli::args::NotifyCommand::List }
        | CliCommand::Plan
        | CliCommand::Providers { .. }
        | CliCommand::Records
        | CliCommand::Sources => true,
        #[cfg(feature = "setup")]
        CliCommand::Completions { .. }
        | CliCommand::Doctor(_)
        | CliCommand::Man
        | CliCommand::Reach(_) => true,
        #[cfg(feature = "setup")]
        CliCommand::Generate(arguments) => arguments.output.is_none(),
        #[cfg(feature = "setup")]
        CliCommand::Import(arguments) => arguments.output.is_none(),
        // These print passwords and keys that exist nowhere else.
        #[cfg(feature = "serve")]
        CliCommand::Serve(arguments) => arguments.command.is_some() || arguments.new_key.is_some(),
        _ => false,
    }
}
