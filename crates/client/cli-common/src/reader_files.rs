//! Which files the commands in hints must name: those that a bare command would not find.

use dynflare_config::{
    self as config, ConfigArguments, Environment, SERVICE_CONFIG, SERVICE_STATE_DIR,
};
use dynflare_messages::container;
use dynflare_messages::shell::{CommandPrivileges, CommandReader, ProgramNames, quote_path};
use std::path::{Path, PathBuf};

/// Lets later hints act on the files of a command with these arguments.
pub fn use_arguments(arguments: &ConfigArguments, environment: &Environment) {
    let file = config::config_path(environment, arguments);
    let state_dir = needed_state_dir(file.as_deref(), arguments, environment);

    let mut reader = CommandReader::clone(&CommandReader::current());
    reader.config.value = file.and_then(|file| needed_config(&file, environment));
    reader.state_dir.value = state_dir;
    reader.make_current();
}

/// Lets later hints act on another configuration with the same state.
pub fn use_config(file: &Path, environment: &Environment) {
    let mut reader = CommandReader::clone(&CommandReader::current());
    reader.config.value = needed_config(file, environment);
    reader.make_current();
}

/// Lets later hints act on the service, which the setup has just installed.
pub fn use_service(environment: &Environment) {
    let privileges = match CommandReader::current().privileges {
        CommandPrivileges::Root => CommandPrivileges::Root,
        CommandPrivileges::User | CommandPrivileges::Sudo => CommandPrivileges::Sudo,
    };
    let program = ProgramNames::detect(|name| environment.get(name));
    CommandReader { privileges, program, ..CommandReader::default() }.make_current();
}

fn needed_config(file: &Path, environment: &Environment) -> Option<String> {
    let found = config::config_path(&of_reader(environment), &ConfigArguments::default());
    quote_unless_found(file, found.as_deref())
}

fn needed_state_dir(
    file: Option<&Path>,
    arguments: &ConfigArguments,
    environment: &Environment,
) -> Option<String> {
    let in_shell = of_reader(environment);
    let is_chosen = arguments.values().any(|(key, _)| key == "state_dir")
        || ["DYNFLARE_STATE_DIR", "STATE_DIRECTORY"]
            .iter()
            .any(|name| environment.get(name) != in_shell.get(name));
    // A pipe can only be read once, and its path is useless for another command.
    let is_pipe = file.is_some_and(|file| file.exists() && !file.is_file());
    if !is_chosen || is_pipe {
        return None;
    }

    let used = config::state_dir(environment, arguments).0.value?;
    if used == Path::new(SERVICE_STATE_DIR) && file == Some(Path::new(SERVICE_CONFIG)) {
        return None;
    }

    let mut only_file = ConfigArguments::default();
    only_file.set_config(file.map(Path::to_owned));
    quote_unless_found(&used, config::state_dir(&in_shell, &only_file).0.value.as_deref())
}

/// The variables that the reader's shell certainly has. A crontab or a unit may have set the others,
/// but all commands in a container get the same ones.
fn of_reader(environment: &Environment) -> Environment {
    if container::current().is_some() {
        return environment.clone();
    }

    let in_shell = environment.clone().without("DYNFLARE_CONFIG").without("DYNFLARE_STATE_DIR");
    let is_unit = environment.get("INVOCATION_ID").is_some();
    if is_unit { in_shell.without("STATE_DIRECTORY") } else { in_shell }
}

/// The path is absolute, because the reader of a log is in another directory.
fn quote_unless_found(used: &Path, found: Option<&Path>) -> Option<String> {
    let used = absolute(used);
    found.is_none_or(|found| absolute(found) != used).then(|| quote_path(&used))
}

fn absolute(path: &Path) -> PathBuf {
    std::path::absolute(path).unwrap_or_else(|_| path.to_owned())
}
