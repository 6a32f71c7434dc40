//! The questions of a command that changes the configuration, and what happens without a terminal.

pub(crate) mod review;
mod zone_questions;

use crate::prompt::{self, PromptError};
use dynflare_cli_common::options::{Invocation, OutputFormat, StepMode};
use dynflare_cli_common::output::Output;
use dynflare_cli_common::progress;
use dynflare_config::Environment;
use dynflare_edit::add::{AddAudience, AddOptions};
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::review::Audience;
use dynflare_edit::signals::ignore_suspension;
use dynflare_edit::{EditError, transaction};
use dynflare_engine::config_lock::ConfigLock;
use dynflare_messages::container;
use dynflare_net::secret::Secret;
use dynflare_provider::registry::FieldLines;
use dynflare_round_setup::open_adapters::OpenAdapters;
use std::sync::Arc;
use tokio::sync::OnceCell;

/// The input and the output of a command.
#[derive(Clone)]
pub struct TerminalSession<'t> {
    pub(crate) invocation: &'t Invocation,
    pub(crate) environment: &'t Environment,
    pub(crate) output: &'t Output,
    /// Whether a user can answer questions.
    pub(crate) is_interactive: bool,
    /// Whether a person reads the questions. A script may have sent its answers to the terminal in
    /// advance, and a question that depends on the zone would then get the wrong one.
    pub(crate) has_person: bool,
    /// The sessions at the providers, which all steps of the command share.
    pub(crate) adapters: OpenAdapters,
    /// The secret on standard input, once it was read. A step can be repeated.
    pub(crate) standard_input: Arc<OnceCell<Result<Secret, String>>>,
}

impl From<PromptError> for EditError {
    fn from(error: PromptError) -> Self {
        match error {
            PromptError::Cancelled => Self::Cancelled,
            PromptError::Failed(reason) => {
                Self::failed("cannot read from this terminal", &reason.to_string(), None)
            }
        }
    }
}

impl<'t> TerminalSession<'t> {
    /// Asks questions if the program runs at a terminal.
    pub fn new(
        invocation: &'t Invocation,
        environment: &'t Environment,
        output: &'t Output,
    ) -> Self {
        let is_interactive = prompt::is_interactive();
        let has_person =
            is_interactive && prompt::has_whole_terminal() && !prompt::has_waiting_input();
        Self {
            invocation,
            environment,
            output,
            is_interactive,
            has_person,
            adapters: OpenAdapters::default(),
            standard_input: Arc::default(),
        }
    }

    /// Notes whether a person or a script runs the command. It `is_confirmed` by `--yes`.
    pub(crate) fn set_audience(&self, options: &mut AddOptions, is_confirmed: bool) {
        let is_person = self.audience(is_confirmed) == Audience::Person;
        options.audience = if is_person { AddAudience::Person } else { AddAudience::Script };
    }

    /// Who answers the questions of the command.
    pub(crate) fn audience(&self, is_confirmed: bool) -> Audience {
        if is_confirmed {
            Audience::Confirmed
        } else if !self.is_interactive {
            Audience::Unattended
        } else if self.has_person && self.output.format != OutputFormat::Json {
            Audience::Person
        } else {
            Audience::PipedAnswers
        }
    }

    /// Whether the command only shows its steps.
    pub(crate) fn is_dry_run(&self) -> bool {
        self.invocation.steps == StepMode::Show
    }

    /// Prints a message between the questions.
    pub(crate) fn say(&self, text: &str) {
        if !text.is_empty() {
            self.output.error(text);
        }
    }

    /// Shows what the program does while the user waits.
    pub(crate) async fn wait<T>(&self, message: &str, work: impl Future<Output = T>) -> T {
        progress::show_while(message, self.output, Box::pin(work)).await
    }

    /// Fails if no user can answer. `argument` answers in scripts.
    pub(crate) fn require_user(&self, subject: &str, argument: &str) -> Result<(), EditError> {
        if self.is_interactive {
            return Ok(());
        }
        let hint = if container::has_daemon() {
            format!("add `-it` after `exec`, or set it with `{argument}`")
        } else {
            format!("set it with `{argument}`")
        };
        let cause = "there is no terminal to ask for it";
        Err(EditError::usage(&format!("{subject} is missing"), cause, Some(&hint)))
    }

    /// Asks for a text that is not shown.
    pub(crate) async fn secret(&self, question: &str, argument: &str) -> Result<String, EditError> {
        self.require_user("an answer", argument)?;
        Ok(prompt::secret(question, FieldLines::One).await?.expose().trim().to_owned())
    }

    /// Waits until no check writes and no other task runs.
    pub(crate) async fn lock(&self, draft: &ConfigDraft) -> Result<ConfigLock, EditError> {
        ignore_suspension();
        self.wait("waiting for another change to finish", transaction::lock(draft)).await
    }
}

/// Cancels the command unless the user agrees.
pub(crate) async fn require_yes(question: &str) -> Result<(), EditError> {
    if prompt::confirm(question).await? { Ok(()) } else { Err(EditError::Cancelled) }
}

/// A function that asks a question, and returns whether the answer is yes. `None` without a
/// terminal.
pub fn consent_prompt() -> Option<impl AsyncFn(&str) -> bool> {
    prompt::is_interactive()
        .then_some(async |question: &str| prompt::confirm(question).await.unwrap_or(false))
}
