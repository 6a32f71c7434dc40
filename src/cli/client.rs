//! Starts the commands of the client that need more than their settings.

use crate::cli::context::{CommandContext, run_until_stopped};
use crate::cli::update::{self, RoundCommand};
use crate::cli::{container_start, history, notify, run, setup};
use dynflare_cli_common::daemon_config::DaemonConfig;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::failure::print_notices;
use dynflare_cli_common::output::Output;
#[cfg(unix)]
use dynflare_cli_common::privileges::daemon_user::switch_user;
use dynflare_cli_common::privileges::sandbox::SandboxUse;
use dynflare_cli_common::runtime::block_on;
use dynflare_cli_common::state_dirs::StateDirs;
use dynflare_cli_common::{check, status};
use dynflare_config::{self as config, SecretsToRead};
use dynflare_daemon::trigger::install_early_handlers;
use dynflare_messages::problem::Problem;
use dynflare_report::human::DetailLevel;
use std::io::{self, IsTerminal};

/// Runs one round. It prints the notices itself because it omits those that an earlier run has
/// printed.
pub(super) fn run_round(
    command: RoundCommand,
    arguments: update::Args,
    context: &CommandContext<'_>,
) -> Exit {
    let is_update = command == RoundCommand::Update;
    let secrets = if is_update { SecretsToRead::Update } else { SecretsToRead::ReadRecords };

    context.with_settings(secrets, &|settings, mut notices, output| {
        // Tells a user who has typed a name that nothing keeps it up to date.
        if is_update
            && context.invocation.detail > DetailLevel::Quiet
            && context.invocation.arguments.values().any(|(key, _)| key == "records")
        {
            notices.extend(setup::reminder(settings, io::stderr().is_terminal()));
        }

        let usage = if is_update { SandboxUse::Update } else { SandboxUse::Plan };
        if let Err(notice) = context.confine(settings, usage) {
            notices.push(*notice);
        }

        block_on(output.format, update::run(settings, command, arguments, &notices, output))
    })
}

/// `dynflare notify list`.
pub(super) fn list_notification_targets(context: &CommandContext<'_>) -> Exit {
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
pub(super) fn check_config(context: &CommandContext<'_>, plain: &Output) -> Exit {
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

/// `dynflare history`. It changes no record, so it leaves out the notes that must precede a change,
/// such as the one about another client's variables.
pub(super) fn show_history(arguments: &history::Args, context: &CommandContext<'_>) -> Exit {
    context.with_settings(SecretsToRead::None, &|settings, mut notices, output| {
        notices.retain(|notice| !notice.precedes_changes);

        let show = async |settings: &_, output: &_| history::run(arguments, settings, output).await;
        let exit = context.block_confined(SandboxUse::Inspection, settings, output, &show);
        print_notices(&notices, output);
        exit
    })
}

/// `dynflare status`. It also works with an invalid configuration.
pub(super) fn show_status(
    arguments: &status::Args,
    context: &CommandContext<'_>,
    output: &Output,
) -> Exit {
    let CommandContext { invocation, environment, .. } = *context;

    let state_dirs = StateDirs::find(environment, &invocation.arguments);
    let config_file = config::config_path(environment, &invocation.arguments);
    // This only runs if a daemon has answered.
    let daemon_config = async {
        if invocation.arguments.values().any(|(key, _)| key == "records") {
            let note = Problem::note("`--record` has no effect on the status of a daemon");
            invocation.note_ignored_word(
                &note.with_hint("to select a hostname, write it after `status`"),
            );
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
pub(super) fn run_daemon(
    arguments: &run::Args,
    context: &CommandContext<'_>,
    plain: &Output,
) -> Exit {
    let CommandContext { invocation, environment, .. } = *context;

    let client_variables = config::client_variables(environment, &invocation.arguments);
    let has_client_variables = client_variables.is_some();
    let converted = client_variables.and_then(|variables| variables.conversion.ok());
    if converted.is_some_and(|converted| converted.runs_once) {
        return run_round(RoundCommand::Update, update::Args::default(), context);
    }

    // The new program would not know of a signal that a handler has received.
    #[cfg(unix)]
    if let Some(user) = &arguments.user
        && let Some(exit) = switch_user(user, &invocation.arguments, environment, plain)
    {
        return exit;
    }
    install_early_handlers();

    // The note about another client's variables already names `PUID` and `PGID`.
    if !has_client_variables {
        container_start::warn_about_ids(environment, plain);
    }
    container_start::warn_about_volume(&invocation.arguments, environment, plain);
    if let Some(exit) = setup::prepare_first_start(invocation, environment, plain) {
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
