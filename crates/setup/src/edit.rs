//! Changes to the configuration. The commands and the pages in the browser share them, and only ask the questions.
//!
//! A task has three steps, and only the last one has an effect:
//!
//! 1. A function of [`add`], [`options`], [`removal`], [`login`] or [`notifications`] changes a [`ConfigDraft`], and returns
//!    a [`PreparedEdit`]. It acts on the records that the configuration resolves to, and not on their texts ([`entries`]).
//! 2. [`PreparedEdit::plan`] asks the providers what the change does to DNS, and finds the [`concerns`] about each whole name.
//! 3. [`transaction`] changes DNS, the files and the daemon, or none of them.

pub(crate) mod accounts;
pub(crate) mod add;
pub(crate) mod concerns;
mod deletion;
mod dns_change;
pub(crate) mod draft;
pub(crate) mod entries;
pub(crate) mod entry_parts;
pub(crate) mod file_edit;
pub(crate) mod login;
pub(crate) mod lookup;
pub(crate) mod name_answer;
mod name_change;
mod nat_warning;
pub(crate) mod notifications;
mod option_notes;
pub(crate) mod options;
pub(crate) mod plan;
pub(crate) mod prepared;
pub(crate) mod removal;
pub(crate) mod transaction;
mod write_test;

use dynflare_command::exit::Exit;
use dynflare_command::failure::report_errors;
use dynflare_command::output::Output;
use dynflare_command::output_file::FileError;
use dynflare_config::{ColourMode, Diagnostic, Settings};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::error::os_error_text;
use dynflare_report::clean::Cleaner;
use dynflare_report::human::{error_text, fault_block};
use itertools::Itertools as _;

#[cfg(doc)]
use {draft::ConfigDraft, prepared::PreparedEdit};

/// Why a change was not made.
#[derive(Clone, Debug)]
pub(crate) enum EditError {
    /// The user has cancelled it.
    Cancelled,
    /// The configuration has these errors, or would have them.
    Invalid(Vec<Diagnostic>),
    /// A complete message without secrets, and the exit code.
    Failed(String, Exit),
    /// The provider has rejected the credentials. Contains a complete message.
    Denied(String),
    /// A saved account has the zone of a new name, but may not write it. Contains a complete message.
    NameNotAllowed(String),
    /// The change has failed after the files were saved, and they stay. Contains a complete message, which says so.
    Incomplete(String),
}

impl From<FileError> for EditError {
    fn from(FileError { path, error }: FileError) -> Self {
        Self::failed(&format!("cannot write {}", path.display()), &os_error_text(&error), None)
    }
}

impl EditError {
    /// An error in what the user has asked for.
    pub(crate) fn usage(head: &str, cause: &str, hint: Option<&str>) -> Self {
        Self::Failed(error_text(head, cause, hint, ""), Exit::Usage)
    }

    /// An error in the value of an argument or a field.
    pub(crate) fn in_argument(name: &str, cause: &str) -> Self {
        Self::usage(&format!("cannot use `{name}`"), cause, None)
    }

    /// An error of the provider or the system.
    pub(crate) fn failed(head: &str, cause: &str, hint: Option<&str>) -> Self {
        Self::Failed(error_text(head, cause, hint, ""), Exit::Failed)
    }

    /// The fault of a request to a provider, without the secrets of these settings.
    pub(crate) fn of_fault(head: &str, fault: &Fault, settings: &Settings) -> Self {
        let text = fault_block(head, fault, &Cleaner::new(settings.secrets()));
        match fault.class {
            FaultClass::Denied => Self::Denied(text),
            class if class.policy().is_temporary() => Self::Failed(text, Exit::TemporaryFailure),
            _ => Self::Failed(text, Exit::Failed),
        }
    }

    /// The errors in a draft. They lose their locations, because the file does not have these lines.
    pub(crate) fn in_draft(errors: Vec<Diagnostic>) -> Self {
        let without_location = |error| Diagnostic { location: None, ..error };
        Self::Invalid(errors.into_iter().map(without_location).collect())
    }

    /// The message.
    pub(crate) fn text(&self) -> String {
        match self {
            Self::Cancelled => "cancelled".to_owned(),
            Self::Invalid(errors) => errors.iter().map(|error| error.render(ColourMode::Never)).join("\n"),
            Self::Failed(text, _)
            | Self::Denied(text)
            | Self::NameNotAllowed(text)
            | Self::Incomplete(text) => text.clone(),
        }
    }

    /// Adds lines to the message.
    pub(crate) fn with_lines(self, lines: &[String]) -> Self {
        let text = [&[self.text()], lines].concat().join("\n");
        match self {
            _ if lines.is_empty() => self,
            Self::Cancelled => Self::Failed(text, Exit::Failed),
            Self::Invalid(_) => Self::Failed(text, Exit::Usage),
            Self::Failed(_, exit) => Self::Failed(text, exit),
            Self::Denied(_) => Self::Denied(text),
            Self::NameNotAllowed(_) => Self::NameNotAllowed(text),
            Self::Incomplete(_) => Self::Incomplete(text),
        }
    }

    /// Prints the error, and returns the exit code. `end` says what the command has left as it was.
    pub(crate) fn report(&self, end: &str, output: &Output) -> Exit {
        match self {
            Self::Cancelled => output.fail(&format!("\ncancelled; {end}"), Exit::Failed),
            Self::Invalid(errors) => {
                let exit = report_errors(errors, output.format);
                output.error(end);
                exit
            }
            Self::Failed(text, exit) => output.fail(&format!("{text}\n{end}"), *exit),
            Self::Denied(text) | Self::NameNotAllowed(text) => {
                output.fail(&format!("{text}\n{end}"), Exit::Failed)
            }
            Self::Incomplete(text) => output.fail(text, Exit::Failed),
        }
    }
}
