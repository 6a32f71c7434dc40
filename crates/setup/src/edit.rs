//! Changes to the configuration. The commands and the pages in the browser share them, and only ask the questions.
//!
//! A change has four steps, and only the last two have an effect:
//!
//! 1. A function of [`add`] or [`tasks`] changes a [`ConfigDraft`], and returns a [`PreparedEdit`].
//! 2. [`PreparedEdit::plan`] asks the provider what the change does to DNS.
//! 3. [`PreparedEdit::update_dns`] applies that. It is the only proof that the credentials may write.
//! 4. [`ConfigDraft::save`] writes the files. A daemon thus never reads a configuration that has not worked, and does not
//!    create the same record at the same time.

pub(crate) mod add;
pub(crate) mod draft;
pub(crate) mod file_edit;
pub(crate) mod lookup;
mod nat_warning;
pub(crate) mod prepared;
pub(crate) mod request;
pub(crate) mod tasks;

use dynflare_command::exit::Exit;
use dynflare_command::failure::report_errors;
use dynflare_command::output::Output;
use dynflare_config::{ColourMode, Diagnostic};
use dynflare_report::human::error_text;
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
            Self::Failed(text, _) => text.clone(),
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
        }
    }
}
