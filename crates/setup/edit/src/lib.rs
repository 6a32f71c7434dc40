//! Changes to the configuration. The commands and the pages in the browser share them, and only ask
//! the questions.
//!
//! A task has three steps, and only the last one has an effect:
//!
//! 1. A function of [`add`], [`options`], [`removal`], [`login`] or [`notifications`] changes a
//!    [`ConfigDraft`], and returns a [`PreparedEdit`]. It acts on the records that the
//!    configuration resolves to, and not on their texts ([`entries`]).
//! 2. [`PreparedEdit::plan`] asks the providers what the change does to DNS, and finds the
//!    [`concerns`] about each whole name.
//! 3. [`transaction`] changes DNS, the files and the daemon, or none of them.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

pub mod accounts;
pub mod add;
mod address_visibility;
mod broken_aliases;
pub mod concerns;
pub mod config_keys;
mod deletion;
mod dns_change;
pub mod draft;
mod dropped_families;
pub mod entries;
mod entry_parts;
pub mod file_edit;
pub mod follow_setting;
mod forgetting;
mod further_zones;
pub mod later_checks;
pub mod login;
pub mod long_ttl;
pub mod lookup;
pub mod name_answer;
mod name_change;
mod nat_warning;
pub mod notifications;
pub mod options;
mod own_addresses;
pub mod plan;
mod planned_zones;
pub mod prepared;
pub mod preview;
pub mod providers;
pub mod removal;
mod returning_names;
pub mod review;
pub mod signals;
pub mod summary;
pub mod transaction;
pub mod unconfigured;
pub mod unlisted_names;
mod write_test;

use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::failure::report_errors;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::output_file::FileError;
use dynflare_config::{Diagnostic, Settings};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_messages::problem::{Problem, ProblemLevel, ProblemLine};
use dynflare_net::error::os_error_text;
use itertools::Itertools as _;

#[cfg(doc)]
use {draft::ConfigDraft, prepared::PreparedEdit};

/// Why a change was not made.
#[derive(Clone, Debug)]
pub enum EditError {
    /// The user has cancelled it.
    Cancelled,
    /// The configuration has these errors, or would have them.
    Invalid(Vec<Diagnostic>),
    /// The problems, without secrets, and the exit code.
    Failed(Vec<Problem>, Exit),
    /// The provider has rejected the credentials.
    Denied(Vec<Problem>),
    /// A saved account has the zone of a new name, but may not write it.
    NameNotAllowed(Vec<Problem>),
    /// The change has failed after the files were saved, and they stay. The problems say so.
    Incomplete(Vec<Problem>),
}

impl From<FileError> for EditError {
    fn from(FileError { path, error }: FileError) -> Self {
        Self::failed(&format!("cannot write {}", path.display()), &os_error_text(&error), None)
    }
}

impl EditError {
    /// An error in what the user has asked for.
    pub fn usage(head: &str, cause: &str, hint: Option<&str>) -> Self {
        Self::Failed(
            vec![Problem::error(head).with_cause(cause).with_optional_hint(hint)],
            Exit::Usage,
        )
    }

    /// An error in the value of an argument or a field.
    pub fn in_argument(name: &str, cause: &str) -> Self {
        Self::usage(&format!("cannot use `{name}`"), cause, None)
    }

    /// An error of the provider or the system.
    pub fn failed(head: &str, cause: &str, hint: Option<&str>) -> Self {
        Self::Failed(
            vec![Problem::error(head).with_cause(cause).with_optional_hint(hint)],
            Exit::Failed,
        )
    }

    /// The fault of a request to a provider, without the secrets of these settings.
    pub fn of_fault(head: &str, fault: &Fault, settings: &Settings) -> Self {
        let mut problem = Problem::of_fault(head, fault, &settings.cleaner());
        if fault.class == FaultClass::Unavailable && fault.retry_after.is_none() {
            problem.explanation.hint.get_or_insert_with(|| fault.class.remedy().into());
        }

        let problems = vec![problem];
        match fault.class {
            FaultClass::Denied => Self::Denied(problems),
            class if class.policy().is_temporary() => {
                Self::Failed(problems, Exit::TemporaryFailure)
            }
            _ => Self::Failed(problems, Exit::Failed),
        }
    }

    /// The errors in a draft. They lose their locations, because the file does not have these
    /// lines.
    pub fn in_draft(errors: Vec<Diagnostic>) -> Self {
        let without_location = |error| Diagnostic { location: None, ..error };
        Self::Invalid(errors.into_iter().map(without_location).collect())
    }

    /// What is wrong.
    pub fn problems(&self) -> Vec<Problem> {
        let of_error =
            |error: &Diagnostic| Problem::error(error.sentence()).with_optional_hint(error.hint());
        match self {
            Self::Cancelled => vec![Problem::error("cancelled")],
            Self::Invalid(errors) => errors.iter().map(of_error).collect(),
            Self::Failed(problems, _)
            | Self::Denied(problems)
            | Self::NameNotAllowed(problems)
            | Self::Incomplete(problems) => problems.clone(),
        }
    }

    /// The text for a terminal. If the command continues in another way, the error is only a note.
    pub fn text(&self, level: ProblemLevel) -> String {
        self.problems().into_iter().map(|problem| Problem { level, ..problem }).join("\n")
    }

    /// Adds a sentence about the state that remains.
    #[must_use]
    pub fn with_line(self, sentence: &str) -> Self {
        self.ending_with(ProblemLine::Sentence(sentence.to_owned()))
    }

    /// Adds lines that keep their layout.
    #[must_use]
    pub fn with_listing(self, lines: &[String]) -> Self {
        self.ending_with(ProblemLine::Listing(lines.join("\n")))
    }

    fn ending_with(self, line: ProblemLine) -> Self {
        self.change_last_problem(|problem| problem.lines.push(line))
    }

    fn change_last_problem(self, change: impl FnOnce(&mut Problem)) -> Self {
        let mut problems = self.problems();
        if let Some(last) = problems.last_mut() {
            change(last);
        }

        match self {
            Self::Cancelled | Self::Invalid(_) | Self::Failed(..) => {
                Self::Failed(problems, self.exit())
            }
            Self::Denied(_) => Self::Denied(problems),
            Self::NameNotAllowed(_) => Self::NameNotAllowed(problems),
            Self::Incomplete(_) => Self::Incomplete(problems),
        }
    }

    fn exit(&self) -> Exit {
        match self {
            Self::Invalid(_) => Exit::Usage,
            Self::Failed(_, exit) => *exit,
            Self::Cancelled | Self::Denied(_) | Self::NameNotAllowed(_) | Self::Incomplete(_) => {
                Exit::Failed
            }
        }
    }

    /// Prints the error, and returns the exit code. `end` says what the command has left as it was.
    pub fn report(&self, end: &str, output: &Output) -> Exit {
        match self {
            Self::Cancelled => output.cancelled(end),
            Self::Invalid(errors) => {
                let exit = report_errors(errors, output.format);
                output.error(end);
                exit
            }
            Self::Incomplete(problems) => output.fail_with_all(problems, self.exit()),
            Self::Failed(..) | Self::Denied(_) | Self::NameNotAllowed(_) => {
                output.fail_with_all(&self.clone().with_line(end).problems(), self.exit())
            }
        }
    }
}
