//! The questions of a command that changes the configuration, and what happens without a terminal.

use crate::edit::EditError;
use crate::edit::prepared::{DnsEffect, LongTtl, PreparedEdit};
use crate::findings::record::describe_long_ttl;
use crate::prompt::{self, PromptError};
use dynflare_command::options::{Invocation, StepMode};
use dynflare_command::output::Output;
use dynflare_command::progress;
use dynflare_config::Environment;
use dynflare_config::open_adapters::OpenAdapters;
use dynflare_daemon::page::capitalize;
use dynflare_engine::round::Interrupt;
use dynflare_net::secret::Secret;
use std::sync::Arc;
use tokio::sync::OnceCell;

/// The input and the output of a command.
#[derive(Clone, derive_more::Debug)]
#[debug("TerminalSession {{ .. }}")]
pub struct TerminalSession<'t> {
    pub(crate) invocation: &'t Invocation,
    pub(crate) environment: &'t Environment,
    pub(crate) output: &'t Output,
    /// Whether a user can answer questions.
    pub(crate) is_interactive: bool,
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
    pub fn new(invocation: &'t Invocation, environment: &'t Environment, output: &'t Output) -> Self {
        let is_interactive = prompt::is_interactive();
        Self {
            invocation,
            environment,
            output,
            is_interactive,
            adapters: OpenAdapters::default(),
            standard_input: Arc::default(),
        }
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
        let hint = format!("set it with `{argument}`");
        let cause = "there is no terminal to ask for it";
        Err(EditError::usage(&format!("{subject} is missing"), cause, Some(&hint)))
    }

    /// Asks for a text that is not shown.
    pub(crate) async fn secret(&self, question: &str, argument: &str) -> Result<String, EditError> {
        self.require_user("an answer", argument)?;
        Ok(prompt::secret(question).await?.expose().trim().to_owned())
    }

    /// Asks the providers what the change would do.
    pub(crate) async fn plan(&self, edit: &PreparedEdit) -> Result<DnsEffect, EditError> {
        self.wait("detecting the address and reading the records", edit.plan()).await
    }

    /// Tests a change, and asks before it redirects a record unless that `is_confirmed`. Then offers shorter TTLs.
    pub(crate) async fn review(
        &self,
        edit: &mut PreparedEdit,
        is_confirmed: bool,
    ) -> Result<DnsEffect, EditError> {
        let planned = self.plan(edit).await?;
        let may_ask = !is_confirmed && self.invocation.steps == StepMode::Apply;
        if may_ask {
            for consequence in &edit.consequences {
                self.confirm(consequence, &format!("{}. Continue?", capitalize(consequence))).await?;
            }
        }
        if may_ask && planned.is_destructive() {
            self.say(&planned.lines.join("\n"));
            if planned.replaces_address {
                let question = "This replaces the address of an existing record. Continue?";
                self.confirm("an existing record would get another address", question).await?;
            } else {
                self.confirm("a DNS record would be deleted", "This deletes a DNS record. Continue?").await?;
            }
        }

        let Some(ttl) = edit.long_ttls.first().map(|long| long.recommended) else { return Ok(planned) };
        if may_ask && self.is_interactive {
            self.say(&describe_long_ttls(edit).join("\n"));
            if prompt::confirm(&format!("Shorten this to {ttl} s (ttl={ttl})?")).await? {
                edit.shorten_ttls()?;
                return self.plan(edit).await;
            }
        } else {
            note_long_ttls(edit);
        }
        Ok(planned)
    }

    /// Fails unless the user agrees to a consequence.
    async fn confirm(&self, consequence: &str, question: &str) -> Result<(), EditError> {
        if !self.is_interactive {
            return Err(EditError::usage("cannot continue", consequence, Some("add `--yes` to allow it")));
        }
        if prompt::confirm(question).await? { Ok(()) } else { Err(EditError::Cancelled) }
    }

    /// Reviews a change that a daemon applies later. Scripts are not asked, and the user may ignore errors.
    pub(crate) async fn review_before_start(
        &self,
        edit: &mut PreparedEdit,
        is_confirmed: bool,
    ) -> Result<(), EditError> {
        if !self.is_interactive {
            note_long_ttls(edit);
            return Ok(());
        }
        match self.review(edit, is_confirmed).await {
            Ok(planned) if planned.is_destructive() && !is_confirmed => {}
            Ok(planned) => self.say(&planned.lines.join("\n")),
            Err(EditError::Cancelled) => return Err(EditError::Cancelled),
            Err(error) => {
                self.say(&error.text());
                if !prompt::confirm("The names cannot be updated now. Continue anyway?").await? {
                    return Err(EditError::Cancelled);
                }
            }
        }
        Ok(())
    }
}

/// Tells a user who is not asked how to shorten long TTLs.
fn note_long_ttls(edit: &mut PreparedEdit) {
    for (sentence, LongTtl { selector, recommended, .. }) in
        describe_long_ttls(edit).into_iter().zip(&edit.long_ttls)
    {
        edit.notes
            .push(format!("{sentence}; to shorten this, run `dynflare set {selector} ttl={recommended}`"));
    }
}

/// What a long TTL means, for each name that has one.
pub(crate) fn describe_long_ttls(edit: &PreparedEdit) -> Vec<String> {
    edit.long_ttls.iter().map(|long| describe_long_ttl(&long.selector, long.current)).collect()
}

/// Runs the questions until SIGINT, SIGTERM or SIGHUP. The handlers stay installed, so that these signals cannot
/// interrupt the changes that follow.
pub(crate) async fn until_interrupted<T>(
    work: impl Future<Output = Result<T, EditError>>,
) -> Result<T, EditError> {
    until_set(&watch_signals(), work).await
}

/// Runs the questions until a signal has set `interrupt`.
pub(crate) async fn until_set<T>(
    interrupt: &Interrupt,
    work: impl Future<Output = Result<T, EditError>>,
) -> Result<T, EditError> {
    tokio::select! {
        biased;
        () = interrupt.wait() => Err(EditError::Cancelled),
        result = work => result,
    }
}

/// Returns what SIGINT, SIGTERM and SIGHUP set from now on, instead of ending the process.
pub(crate) fn watch_signals() -> Interrupt {
    let (interrupt, signal) = (Interrupt::default(), wait_for_interrupt());
    let result = interrupt.clone();
    tokio::spawn(async move {
        signal.await;
        interrupt.set();
    });
    result
}

/// Completes on SIGINT, SIGTERM or SIGHUP. The handlers are installed by the call, not by the first poll, so
/// that Ctrl-C at the first question is not missed.
#[cfg(unix)]
pub(crate) fn wait_for_interrupt() -> impl Future<Output = ()> {
    use tokio::signal::unix::{SignalKind, signal};
    let streams = [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()].map(signal);
    async {
        let [Ok(mut interrupt), Ok(mut terminate), Ok(mut hangup)] = streams else {
            return std::future::pending().await;
        };
        tokio::select! {
            _ = interrupt.recv() => {}
            _ = terminate.recv() => {}
            _ = hangup.recv() => {}
        }
    }
}

#[cfg(not(unix))]
pub(crate) async fn wait_for_interrupt() {
    if tokio::signal::ctrl_c().await.is_err() {
        std::future::pending::<()>().await;
    }
}
