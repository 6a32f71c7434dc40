//! The questions of a command that changes the configuration, and what happens without a terminal.

mod review;

use crate::edit::draft::ConfigDraft;
use crate::edit::{EditError, transaction};
use crate::prompt::{self, PromptError};
use dynflare_command::options::Invocation;
use dynflare_command::output::Output;
use dynflare_command::progress;
use dynflare_config::open_adapters::OpenAdapters;
use dynflare_config::{ConfigArguments, Environment};
use dynflare_engine::config_lock::ConfigLock;
use dynflare_engine::round::Interrupt;
use dynflare_net::secret::Secret;
pub(crate) use review::describe_long_ttls;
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

    /// Waits until no check writes and no other task runs.
    pub(crate) async fn lock(&self, draft: &ConfigDraft) -> Result<ConfigLock, EditError> {
        ignore_suspension();
        self.wait("waiting for another change", transaction::lock(draft)).await
    }
}

/// The lock for a command that only saves a configuration, which may be invalid or missing now. `arguments` select it.
pub(crate) async fn lock_for_saving(
    environment: &Environment,
    arguments: &ConfigArguments,
) -> Result<ConfigLock, EditError> {
    ignore_suspension();
    let (state_dir, _) = dynflare_config::state_dir(environment, arguments);
    Ok(ConfigLock::if_used(state_dir.value.as_deref()).await?)
}

/// Ignores Ctrl-Z from now on. A suspended command would keep the lock, and the daemon could not update any record.
fn ignore_suspension() {
    // The handler stays after its stream is dropped.
    #[cfg(unix)]
    tokio::signal::unix::signal(rustix::process::Signal::TSTP.as_raw().into()).ok();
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
