//! What the reader of a message must type, so that its command has the promised effect.

use crate::container;
use crate::shell::code_spans::code_spans;
use crate::shell::program::NAME;
use crate::shell::{CommandPrivileges, ProgramNames};
use dynflare_core::saved_state::RecordListKind;
use itertools::Itertools;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Each command replaces it, because a program that uses the library can run several.
static CURRENT: Mutex<Option<Arc<CommandReader>>> = Mutex::new(None);

/// How the reader of the messages runs commands.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct CommandReader {
    /// Whether they need `sudo`.
    pub privileges: CommandPrivileges,
    /// How they start this program.
    pub program: ProgramNames,
    /// `--config`.
    pub config: FileOption,
    /// `--state-dir`.
    pub state_dir: FileOption,
    /// Where they list their hostnames.
    #[serde(default)]
    pub hostnames: RecordListKind,
    /// Whether they have a container without a file of their own, and so only change its variables.
    #[serde(default)]
    pub only_has_variables: bool,
}

/// An option that selects the files of a command.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct FileOption {
    /// The quoted path. `None` if a command finds it without the option.
    pub value: Option<String>,
    /// The commands that get the option, such as `notify test`.
    pub commands: Vec<String>,
}

impl FileOption {
    fn value_for(&self, arguments: &str) -> Option<&str> {
        let is_called = |command: &String| {
            let rest = arguments.strip_prefix(command.as_str());
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
        };
        self.value.as_deref().filter(|_| self.commands.iter().any(is_called))
    }
}

impl CommandReader {
    /// The reader of this process's messages.
    pub fn current() -> Arc<Self> {
        Arc::clone(CURRENT.lock().get_or_insert_default())
    }

    /// Makes this the reader of all later messages.
    pub fn make_current(self) {
        *CURRENT.lock() = Some(Arc::new(self));
    }

    /// Completes the commands in a message. The result stays the same if this is repeated.
    pub fn adapt(&self, message: &str) -> String {
        if cfg!(windows) {
            return self.adapt_code_spans(&self.with_administrator_hints(message));
        }
        self.adapt_code_spans(message)
    }

    /// Tells a reader on Windows which commands need an administrator, because they lose their
    /// `sudo`.
    fn with_administrator_hints(&self, message: &str) -> String {
        let mut hinted = message.to_owned();
        for span in code_spans(message).into_iter().rev() {
            let needs_rights = message[span.clone()].starts_with("sudo ");
            if needs_rights && self.privileges != CommandPrivileges::Root {
                hinted.insert_str(span.end + 1, " as administrator");
            }
        }
        hinted.replace("with `sudo`", "as administrator")
    }

    fn adapt_code_spans(&self, message: &str) -> String {
        let mut adapted = String::with_capacity(message.len());
        let mut end = 0;
        for span in code_spans(message) {
            adapted.push_str(&message[end..span.start]);
            end = span.end;

            let mut pipeline = message[span].split(" | ").enumerate().map(|(position, part)| {
                let command = self.command_line(part);
                self.on_host(&command, position > 0).unwrap_or(command)
            });
            adapted.push_str(&pipeline.join(" | "));
        }
        adapted + &message[end..]
    }

    /// The same command for the host of Dynflare's container. `None` if it needs no change.
    fn on_host(&self, command: &str, reads_pipe: bool) -> Option<String> {
        let host = container::host()?;
        let (program, arguments) = command.split_once(' ')?;
        let is_own = program == NAME || program == self.program.path;
        host.command_line(arguments, reads_pipe).filter(|_| is_own)
    }

    /// Completes a single command, which has no backquotes.
    pub fn command_line(&self, written: &str) -> String {
        let omits_sudo = self.privileges == CommandPrivileges::Root || cfg!(windows);
        let Some(after_sudo) = written.strip_prefix("sudo ") else {
            return match split_at_program(written) {
                Some(("", arguments)) => self.for_own_files(arguments),
                _ => written.to_owned(),
            };
        };

        match split_at_program(after_sudo) {
            Some((variables, arguments)) if omits_sudo => {
                // With the bare name, a second pass would take it for a command on the own files.
                let is_ambiguous = self.with_files(arguments) != arguments;
                let program =
                    if is_ambiguous { &self.program.path } else { &self.program.in_shell };
                format!("{variables}{program} {arguments}")
            }
            Some((variables, arguments)) => {
                format!("sudo {variables}{} {arguments}", self.program.after_sudo)
            }
            None if omits_sudo => after_sudo.to_owned(),
            None => written.to_owned(),
        }
    }

    fn for_own_files(&self, arguments: &str) -> String {
        let arguments = self.with_files(arguments);
        if self.privileges == CommandPrivileges::Sudo {
            format!("sudo {} {arguments}", self.program.after_sudo)
        } else {
            format!("{} {arguments}", self.program.in_shell)
        }
    }

    /// Adds the options for the files to the words after the program, unless they name their own.
    pub fn with_files(&self, arguments: &str) -> String {
        let has_option = |name| arguments.split(' ').contains(&name);
        let mut completed = arguments.to_owned();
        if has_option("--config") {
            return completed;
        }

        for (name, option) in [("--config", &self.config), ("--state-dir", &self.state_dir)] {
            if let Some(value) = option.value_for(arguments)
                && !has_option(name)
            {
                completed.extend([" ", name, " ", value]);
            }
        }
        completed
    }
}

/// The variables before the name of this program, and the arguments after it. `None` for another
/// program.
fn split_at_program(command: &str) -> Option<(&str, &str)> {
    let variables = command.split_inclusive(' ').take_while(|word| word.contains('='));
    let (variables, rest) = command.split_at(variables.map(str::len).sum());
    Some((variables, rest.strip_prefix(NAME)?.strip_prefix(' ')?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use CommandPrivileges::{Root, Sudo, User};

    #[track_caller]
    fn check(reader: &CommandReader, written: &str, expected: &str) {
        let adapted = reader.adapt(&format!("run `{written}` now"));
        assert_eq!(adapted, format!("run `{expected}` now"));
        assert_eq!(reader.adapt(&adapted), adapted, "the log adapts a message twice");
    }

    #[test]
    fn a_command_has_sudo_and_the_path_where_its_reader_needs_them() {
        for (privileges, written, expected) in [
            (User, "dynflare plan", "dynflare plan"),
            (User, "sudo dynflare plan", "sudo /opt/dynflare plan"),
            (User, "sudo A=b dynflare plan", "sudo A=b /opt/dynflare plan"),
            (User, "sudo chown dynflare x", "sudo chown dynflare x"),
            (Sudo, "dynflare plan", "sudo /opt/dynflare plan"),
            (Sudo, "dynflare", "dynflare"),
            (Sudo, "cat x | dynflare import -", "cat x | sudo /opt/dynflare import -"),
            (Root, "sudo dynflare plan", "dynflare plan"),
            (Root, "sudo chmod 600 x", "chmod 600 x"),
        ] {
            let mut reader = CommandReader { privileges, ..CommandReader::default() };
            reader.program.after_sudo = "/opt/dynflare".into();
            check(&reader, written, expected);
        }
    }

    #[test]
    fn a_reader_on_windows_learns_which_commands_need_an_administrator() {
        let message = "run `dynflare plan` with `sudo`, or `sudo dynflare kick`.";
        let hinted = |privileges| {
            CommandReader { privileges, ..CommandReader::default() }
                .with_administrator_hints(message)
        };
        assert_eq!(
            hinted(User),
            "run `dynflare plan` as administrator, or `sudo dynflare kick` as administrator."
        );
        assert_eq!(hinted(Root), "run `dynflare plan` as administrator, or `sudo dynflare kick`.");
    }

    #[test]
    fn only_a_command_on_the_own_files_gets_their_options() {
        let option =
            |value: &str| FileOption { value: Some(value.into()), commands: vec!["plan".into()] };
        for (privileges, written, expected) in [
            (User, "dynflare plan -v", "dynflare plan -v --config /c --state-dir /s"),
            (Sudo, "dynflare plan", "sudo dynflare plan --config /c --state-dir /s"),
            (User, "dynflare plan --config x", "dynflare plan --config x"),
            (User, "dynflare plan --state-dir x", "dynflare plan --state-dir x --config /c"),
            (User, "dynflare providers", "dynflare providers"),
            (User, "sudo dynflare plan", "sudo dynflare plan"),
            (Root, "sudo dynflare plan", "/usr/bin/dynflare plan"),
        ] {
            let reader = CommandReader {
                privileges,
                program: ProgramNames::default(),
                config: option("/c"),
                state_dir: option("/s"),
                hostnames: RecordListKind::File,
                only_has_variables: false,
            };
            check(&reader, written, expected);
        }
    }
}
