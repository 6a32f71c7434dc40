//! Describes the reader of a command's messages, so that the commands in them can be pasted.

use crate::cli::general_options::COMMAND_OPTIONS;
use dynflare_cli_common::reader_files;
use dynflare_config::{ConfigArguments, Environment, only_has_variables, record_list};
use dynflare_messages::shell::{CommandPrivileges, CommandReader, FileOption, ProgramNames};
use std::ffi::OsString;

/// Sets the reader for the `running` command, which is named as in [`COMMAND_OPTIONS`].
pub(super) fn describe(
    running: &str,
    program: ProgramNames,
    arguments: &ConfigArguments,
    environment: &Environment,
) {
    let privileges = CommandPrivileges::detect(|name| environment.get(name));
    let mut reader = CommandReader { privileges, program, ..for_command(running) };

    // The advice of an import is about its new file.
    if running != "import" {
        reader.hostnames = record_list(environment, arguments);
        reader.only_has_variables = only_has_variables(environment, arguments);
    }

    reader.make_current();
    reader_files::use_arguments(arguments, environment);
}

/// A reader with the default set-up, who has run this command.
pub fn for_command(running: &str) -> CommandReader {
    let option = |id| {
        let rows = COMMAND_OPTIONS.iter().filter(|row| row.uses(id));
        let commands = rows.flat_map(|row| row.commands).copied();
        let commands = commands.filter(|advised| has_same_files(running, advised));
        FileOption { value: None, commands: commands.map(str::to_owned).collect() }
    };
    CommandReader {
        config: option("config"),
        state_dir: option("state_dir"),
        ..CommandReader::default()
    }
}

/// The service has its own configuration, and so has a server.
fn has_same_files(running: &str, advised: &str) -> bool {
    let both = [running, advised];
    if both.iter().any(|command| command.starts_with("service ")) {
        return false;
    }
    !advised.starts_with("serve") || both.iter().all(|command| command.starts_with("serve account"))
}

/// The files that an invalid command line names. Its error can suggest another command.
pub(super) fn files_in(words: &[OsString]) -> ConfigArguments {
    let mut arguments = ConfigArguments::default();
    let mut words = words.iter().filter_map(|word| word.to_str()).peekable();
    while let Some(word) = words.next() {
        match word.split_once('=').or(words.peek().map(|next| (word, *next))) {
            Some(("--config" | "-c", path)) => arguments.set_config(Some(path.into())),
            Some(("--state-dir", path)) => {
                arguments.set_values("state_dir", "--state-dir", vec![path.to_owned()]);
            }
            _ => {}
        }
    }
    arguments
}
