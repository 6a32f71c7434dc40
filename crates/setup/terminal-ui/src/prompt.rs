//! Reads answers from the terminal. Secrets are not shown while they are typed, and the terminal's
//! settings are restored however the input ends.
//!
//! Answers can be edited with the arrow keys ([`editor`]) if the terminal supports that. Otherwise,
//! it reads whole lines. Questions are written to standard error, because standard output is
//! reserved for `--json`.
//!
//! The crates `dialoguer` and `inquire` lack the keys of a shell, such as Ctrl-U and Ctrl-W, and
//! `dialoguer` does not restore the terminal if Ctrl-C ends the program during a secret.

mod edited_line;
mod editor;
mod hidden_answer;
mod keys;
mod step;
#[cfg(any(windows, test))]
mod windows_console;

pub(crate) use editor::ListItem;
pub(crate) use step::{StepOutcome, run_step};

use dynflare_cli_common::terminal;
use dynflare_net::secret::Secret;
use dynflare_provider::registry::FieldLines;
use std::io::{self, BufRead, IsTerminal};
#[cfg(windows)]
use windows_console::HiddenInput;

/// The reason why there is no answer.
#[derive(Debug, derive_more::From)]
pub(crate) enum PromptError {
    /// The user cancelled: end of input, or Ctrl-C while typing a secret.
    Cancelled,
    /// The terminal cannot be used.
    Failed(io::Error),
}

/// Whether a user can answer questions at a terminal.
pub(crate) fn is_interactive() -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal()
}

/// Whether the output goes to the terminal too, and the program is in its foreground. In a script,
/// `timeout` puts it into the background, where it cannot read an answer.
pub(crate) fn has_whole_terminal() -> bool {
    #[cfg(unix)]
    if rustix::termios::tcgetpgrp(io::stdin())
        .is_ok_and(|group| group != rustix::process::getpgrp())
    {
        return false;
    }
    io::stdout().is_terminal()
}

/// Whether input is waiting to be read. Before the first question, it comes from a script.
#[cfg(unix)]
pub(crate) fn has_waiting_input() -> bool {
    rustix::io::ioctl_fionread(io::stdin()).is_ok_and(|bytes| bytes > 0)
}

/// On other systems, Dynflare cannot tell.
#[cfg(not(unix))]
pub(crate) fn has_waiting_input() -> bool {
    false
}

fn print(text: &str) {
    editor::print(&mut io::stderr(), text);
}

/// Asks for a line, and returns it without the spaces around it.
pub(crate) async fn line(prompt: &str) -> Result<String, PromptError> {
    if terminal::supports_cursor() {
        let prompt = prompt.to_owned();
        let edit = move || editor::edit_line(&prompt, &mut io::stdin().lock(), &mut io::stderr());
        return Ok(with_single_keys(edit).await?.trim().to_owned());
    }

    step::note_question();
    print(prompt);
    let line = tokio::task::spawn_blocking(|| io::stdin().lines().next())
        .await
        .map_err(io::Error::other)?;
    match line {
        Some(line) => Ok(line?.trim().to_owned()),
        None => Err(PromptError::Cancelled),
    }
}

/// Asks a question whose default answer is no.
pub(crate) async fn confirm(question: &str) -> Result<bool, PromptError> {
    let answer = line(&format!("{question} [y/N]: ")).await?;
    Ok(matches!(answer.trim().to_lowercase().as_str(), "y" | "yes"))
}

/// Asks a question whose default answer is yes.
pub(crate) async fn offer(question: &str) -> Result<bool, PromptError> {
    Ok(accepts_offer(&line(&format!("{question} [Y/n]: ")).await?))
}

/// Whether this is a yes, if yes is the default.
pub(crate) fn accepts_offer(answer: &str) -> bool {
    matches!(answer.trim().to_lowercase().as_str(), "" | "y" | "yes")
}

/// Asks for an item of a list, which the user can search. `preferred` is selected first, and
/// `no_match` is shown if the search finds nothing.
pub(crate) async fn choice(
    prompt: &'static str,
    items: Vec<ListItem>,
    preferred: &'static str,
    no_match: String,
) -> Result<&'static str, PromptError> {
    // Also erases the list if the question is interrupted by a signal.
    let _list = VisibleList;
    with_single_keys(move || {
        editor::choose(
            prompt,
            &items,
            preferred,
            &no_match,
            &mut io::stdin().lock(),
            &mut io::stderr(),
        )
    })
    .await
}

/// A list below the cursor, which is erased on drop.
struct VisibleList;

impl Drop for VisibleList {
    fn drop(&mut self) {
        print(editor::ERASE_BELOW);
    }
}

/// Asks for a secret without showing it.
pub(crate) async fn secret(prompt: &str, lines: FieldLines) -> Result<Secret, PromptError> {
    let prompt = prompt.to_owned();
    let result = with_single_keys(move || {
        print(&prompt);
        hidden_answer::read(&mut io::stdin().lock(), lines, is_paste_continuing, &mut io::stderr())
    })
    .await;
    print("\n");
    result
}

/// Asks a question while the terminal sends each key immediately and does not show it.
async fn with_single_keys<T: Send + 'static>(
    ask: impl FnOnce() -> Result<T, PromptError> + Send + 'static,
) -> Result<T, PromptError> {
    step::note_question();
    let _hidden = HiddenInput::begin()?;
    tokio::task::spawn_blocking(ask).await.map_err(io::Error::other)?
}

/// Whether more input arrives within 0.3 seconds.
#[cfg(unix)]
fn is_paste_continuing(input: &mut impl BufRead) -> io::Result<bool> {
    use rustix::termios::{OptionalActions, SpecialCodeIndex, tcgetattr, tcsetattr};
    let without_limit = tcgetattr(io::stdin())?;
    let mut with_limit = without_limit.clone();
    with_limit.special_codes[SpecialCodeIndex::VMIN] = 0;
    with_limit.special_codes[SpecialCodeIndex::VTIME] = 3;

    tcsetattr(io::stdin(), OptionalActions::Now, &with_limit)?;
    let has_input = input.fill_buf().map(|bytes| !bytes.is_empty());
    tcsetattr(io::stdin(), OptionalActions::Now, &without_limit)?;
    has_input
}

/// Windows cannot tell, so a key ends with its last line.
#[cfg(not(unix))]
#[expect(clippy::unnecessary_wraps, reason = "the signature is the same on all systems")]
fn is_paste_continuing(_: &mut impl BufRead) -> io::Result<bool> {
    Ok(false)
}

/// Hides the input of the terminal until it is dropped.
#[cfg(unix)]
struct HiddenInput(rustix::termios::Termios);

#[cfg(unix)]
impl HiddenInput {
    fn begin() -> io::Result<Self> {
        use rustix::termios::{
            LocalModes, OptionalActions, SpecialCodeIndex, tcgetattr, tcsetattr,
        };
        let before = tcgetattr(io::stdin())?;
        let mut hidden_mode = before.clone();
        hidden_mode
            .local_modes
            .remove(LocalModes::ECHO | LocalModes::ECHONL | LocalModes::ICANON | LocalModes::ISIG);
        hidden_mode.special_codes[SpecialCodeIndex::VMIN] = 1;
        hidden_mode.special_codes[SpecialCodeIndex::VTIME] = 0;
        tcsetattr(io::stdin(), OptionalActions::Now, &hidden_mode)?;
        Ok(Self(before))
    }
}

#[cfg(unix)]
impl Drop for HiddenInput {
    fn drop(&mut self) {
        use rustix::termios::{OptionalActions, tcsetattr};
        // Errors are ignored: the terminal may no longer exist.
        let _ignored = tcsetattr(io::stdin(), OptionalActions::Now, &self.0);
    }
}
