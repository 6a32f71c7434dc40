//! The commands of the feature `serve`.

use crate::cli::args::CliCommand;
use crate::cli::context::{CommandContext, run_until_stopped};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::runtime::block_on;
use dynflare_config::{SecretsToRead, Settings};
use dynflare_daemon::trigger::install_early_handlers;
use dynflare_server_commands::{command as serve, demo};

/// Runs `serve` or `demo`.
pub(super) fn run(command: &CliCommand, context: &CommandContext<'_>) -> Exit {
    let CommandContext { invocation, environment, .. } = *context;
    let format = invocation.output;
    let plain = context.plain_output();

    match command {
        CliCommand::Demo(demo) => block_on(format, demo::run(demo, &plain)),
        CliCommand::Serve(arguments) if !arguments.needs_configuration() => block_on(
            format,
            serve::run_without_configuration((arguments, invocation), environment, &plain),
        ),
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
        _ => unreachable!("invariant: the dispatch runs all other commands"),
    }
}
