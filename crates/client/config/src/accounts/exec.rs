//! An account that runs a program of the user.

use crate::accounts::program_variables::all_credential_variables;
use crate::accounts::{AccountFormat, AccountReader, FIELDS, REFRESH_AFTER, TYPE};
use crate::keys::key::declare_keys;
use crate::values::diagnostic::Diagnostic;
use crate::values::origin::ConfigLocation;
use crate::values::relative_path::relative_path_notice;
use crate::values::value::LocatedValue;
use dynflare_provider::AccountSettings;
use dynflare_provider::exec::{ExecProviderSettings, INFO};
use std::path::Path;
use std::time::Duration;

declare_keys! {
    pub(super) const KEYS;
    struct ExecTable;
    fn read(table, reader);

    command: Vec<String> {
        parse: parse_command,
        visibility: Secret,
        variables: ["EXEC_COMMAND"],
        noun: "the command",
        description: "program and its arguments, as a list of strings; runs without a shell",
    }
    timeout: Duration {
        parse: |value| value.duration(Duration::from_secs(1)..=Duration::from_secs(300)),
        default: "30s",
        description: "maximum run time, 1s to 5m (default: {default})",
    }
}

/// An example for hints.
const COMMAND_EXAMPLE: &str =
    "`command = [\"/usr/local/bin/my-dns\", \"--zone-file\", \"/etc/zone\"]`";

pub(super) const FORMAT: AccountFormat = AccountFormat {
    provider: INFO.id,
    keys: KEYS,
    common_keys: &[REFRESH_AFTER, TYPE],
    secret_tables: Some(&[]),
    read,
    ..FIELDS
};

fn read(account: &mut AccountReader<'_, '_>) -> Option<AccountSettings> {
    let ExecTable { command, timeout } = ExecTable::read(account.table, account.reader);
    if !account.is_used {
        return None;
    }

    let command = if let Some(reference) = account.variable("command") {
        let text = account.read_value(reference)?;
        account.reader.report(parse_command_text(text.expose(), &reference.location))?
    } else if let Some(value) = account.table.get("command") {
        let command = command?;
        // A name without a slash is searched in `PATH`.
        if let Some(program) = command.first().map(Path::new)
            && program.components().count() > 1
        {
            account.reader.add_all(relative_path_notice("command", program, &value.location));
        }
        command
    } else {
        let name = account.name;
        let hint = if account.is_built_in() {
            format!(
                "set EXEC_COMMAND, or `command` in `[providers.exec]`, for example \
                 {COMMAND_EXAMPLE}"
            )
        } else {
            format!("add `command` to `[providers.{name}]`, for example {COMMAND_EXAMPLE}")
        };
        return account.refuse(format!("the account `{name}` has no `command`"), hint);
    };

    let excluded_variables = all_credential_variables(account.reader.layers);
    Some(AccountSettings::Exec(ExecProviderSettings {
        command,
        timeout: timeout.value,
        excluded_variables,
    }))
}

/// Parses a list of strings. A single string is a program without arguments.
fn parse_command(value: &LocatedValue) -> Result<Vec<String>, Diagnostic> {
    check_command(value.list(|item| item.text().map(str::to_owned))?, &value.location)
}

/// Parses the value of a variable: a JSON array of strings, or words.
fn parse_command_text(text: &str, location: &ConfigLocation) -> Result<Vec<String>, Diagnostic> {
    let text = text.trim();
    let command = if text.starts_with('[') {
        let message = "expected a JSON array of strings, or words separated by spaces";
        serde_json::from_str(text).map_err(|_| Diagnostic::error(message, location))?
    } else {
        text.split_whitespace().map(str::to_owned).collect()
    };
    check_command(command, location)
}

fn check_command(
    command: Vec<String>,
    location: &ConfigLocation,
) -> Result<Vec<String>, Diagnostic> {
    let program = command.first().map_or("", String::as_str);
    let message = if program.is_empty() {
        "the command is empty"
    } else if command.len() == 1 && program.contains(char::is_whitespace) {
        "a command with arguments must be a list of strings"
    } else {
        return Ok(command);
    };
    Err(Diagnostic::error(message, location).with_hint(format!("write it like {COMMAND_EXAMPLE}")))
}
