//! Both sides of a command of root that continues in a unit with the settings of the service.

use crate::cli::args::CliCommand;
use crate::cli::command_inputs;
use crate::cli::setup::{MachineReport, machine_report};
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::Invocation;
use dynflare_cli_common::output::Output;
use dynflare_config::Environment;
use dynflare_install::service::unit_command::{CommandUnit, UnitInput};
use dynflare_messages::shell::CommandReader;
use std::ffi::OsString;

/// Runs root's command with the settings of the service's unit. `None` if that is not necessary or
/// not possible.
pub(super) fn run(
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
        reader: CommandReader::current().as_ref().clone(),
    };
    Some(unit.run(&input, reads_input, &Output::without_masking(invocation.output)))
}

/// The words, the variables and the report of root's command, if this process runs in such a unit.
pub(super) fn receive(
    words: &[OsString],
    environment: &Environment,
) -> Option<(Vec<OsString>, Environment, MachineReport)> {
    let input = UnitInput::receive(words, environment)?;
    input.reader.make_current();

    let words = input.words.into_iter().map(OsString::from).collect();
    Some((words, environment.clone().with_service_input(input.environment), input.machine))
}
