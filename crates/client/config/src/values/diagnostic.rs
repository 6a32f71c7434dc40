//! Errors and notes about the configuration: the problem, its location and a hint.
//!
//! A diagnostic is created where the problem is found, and rendered here as text or JSON. It
//! contains no secrets: the [`ConfigText`] it refers to was masked when it was read, and messages
//! mask what they quote.
//!
//! [`ConfigText`]: crate::values::origin::ConfigText

#[cfg_attr(feature = "setup", path = "diagnostic/snippet.rs")]
#[cfg_attr(not(feature = "setup"), path = "diagnostic/plain.rs")]
mod render;

use crate::values::origin::ConfigLocation;
use crate::values::secret_detection::mask_message;
use dynflare_messages::problem::{Problem, ProblemLevel, hint_line};
use dynflare_net::text::suggest;
use serde_json::{Value, json};
use std::fmt;

/// One error or note about the configuration.
#[derive(Clone, Debug, PartialEq, Eq, derive_more::Display)]
#[display("{}", self.render(ColourMode::Never))]
#[expect(clippy::struct_excessive_bools, reason = "the marks are independent of each other")]
pub struct Diagnostic {
    /// The message and its hint. An error stops the program.
    pub problem: Problem,
    /// The location.
    pub location: Option<ConfigLocation>,
    /// Whether the problem is that other users can read a secret.
    pub exposes_secret: bool,
    /// Whether the user must know about it before any record is changed.
    pub precedes_changes: bool,
    /// Whether `doctor` shows this note without `-v`.
    pub is_prominent: bool,
    /// Whether this note only confirms what the user expects.
    pub is_reminder: bool,
    /// Whether a run with other variables, options or rights may not have this error.
    pub depends_on_run: bool,
}

/// A diagnostic that does not stop the program.
pub type ConfigNotice = Diagnostic;

impl Diagnostic {
    /// An error with a location.
    pub fn error(message: impl fmt::Display, location: &ConfigLocation) -> Self {
        Self::without_location(message.to_string()).at(Some(location))
    }

    /// A note about the text at `location`.
    pub(crate) fn note(message: impl fmt::Display, location: &ConfigLocation) -> Self {
        Self::error(message, location).into_note()
    }

    /// An error without a location, for example a missing setting.
    pub fn without_location(message: impl Into<String>) -> Self {
        Self {
            problem: Problem::error(mask_message(&message.into())),
            location: None,
            exposes_secret: false,
            precedes_changes: false,
            is_prominent: false,
            is_reminder: false,
            depends_on_run: false,
        }
    }

    /// A note.
    pub fn new_note(message: impl Into<String>, location: Option<&ConfigLocation>) -> Self {
        Self::without_location(message).at(location).into_note()
    }

    /// The same as a note.
    #[must_use]
    pub fn into_note(mut self) -> Self {
        self.problem.level = ProblemLevel::Note;
        self
    }

    /// The same as a warning. That changes the exit code of `doctor`, so it is only for a part of
    /// the set-up that does not work.
    #[must_use]
    pub fn into_warning(mut self) -> Self {
        self.problem.level = ProblemLevel::Warning;
        self
    }

    /// Marks the note as one that only confirms what the user expects, and is not worth a mail from
    /// cron in each run.
    #[must_use]
    pub fn into_reminder(self) -> Self {
        Self { is_reminder: true, ..self }
    }

    /// Marks the note as one that `doctor` shows without `-v`.
    #[must_use]
    pub fn prominent(self) -> Self {
        Self { is_prominent: true, ..self }
    }

    /// The message, in lower case and without a final period.
    pub fn message(&self) -> &str {
        &self.problem.title
    }

    /// The hint, if there is one.
    pub fn hint(&self) -> Option<&str> {
        self.problem.hint().map(|hint| &**hint)
    }

    /// Replaces the message. It is not masked, so it must not contain a secret.
    #[must_use]
    pub fn with_message(mut self, message: String) -> Self {
        self.problem.title = message;
        self
    }

    /// Sets the location, if there is one.
    #[must_use]
    pub fn at(self, location: Option<&ConfigLocation>) -> Self {
        Self { location: location.cloned(), ..self }
    }

    /// Marks the diagnostic as a secret that other users can read.
    #[must_use]
    pub fn with_exposed_secret(self) -> Self {
        Self { exposes_secret: true, ..self }
    }

    /// Marks the diagnostic as one that the user must know before any record is changed.
    #[must_use]
    pub fn before_changes(self) -> Self {
        Self { precedes_changes: true, ..self }
    }

    /// Marks the error as one that other variables, options or rights can avoid.
    #[must_use]
    pub(crate) fn depending_on_run(self) -> Self {
        Self { depends_on_run: true, ..self }
    }

    /// Adds a hint.
    #[must_use]
    pub fn with_hint(self, hint: impl Into<String>) -> Self {
        Self { problem: self.problem.with_hint(hint.into()), ..self }
    }

    /// Adds a hint, if there is one.
    #[must_use]
    pub fn with_optional_hint(self, hint: Option<impl Into<String>>) -> Self {
        match hint {
            Some(hint) => self.with_hint(hint),
            None => self,
        }
    }

    /// Replaces the hint with the candidate that is most similar to a word, if the difference may
    /// be a typing error.
    #[must_use]
    pub fn with_suggestion<'c>(
        self,
        word: &str,
        candidates: impl IntoIterator<Item = &'c str>,
    ) -> Self {
        self.with_optional_hint(
            suggest::nearest(word, candidates).map(|word| format!("did you mean `{word}`?")),
        )
    }

    /// Starts the message with the key that it is about.
    #[must_use]
    pub(crate) fn with_key(self, key: &str) -> Self {
        let message = format!("`{key}`: {}", self.message());
        self.with_message(message)
    }

    /// Whether it stops the program.
    pub fn is_error(&self) -> bool {
        self.problem.level == ProblemLevel::Error
    }

    /// The diagnostic in one line, with its location, for logs and notifications.
    pub fn sentence(&self) -> String {
        match &self.location {
            Some(location) => format!("{}: {}", location.origin(), self.message()),
            None => self.message().to_owned(),
        }
    }

    /// The diagnostic as text with several lines. `colour` has no effect in builds that do not
    /// support colours.
    pub fn render(&self, colour: ColourMode) -> String {
        render::render(self, colour) + &hint_line(self.hint())
    }

    /// The diagnostic as JSON.
    pub fn to_json(&self) -> Value {
        let location = self.location.as_ref();
        json!({
            "severity": self.problem.level.to_string(),
            "message": self.message(),
            "origin": location.map(|location| location.origin().to_string()),
            "line": location.map(ConfigLocation::line),
            "column": location.map(ConfigLocation::column),
            "text": location.map(ConfigLocation::shown_text),
            "label": null,
            "hint": self.hint(),
        })
    }
}

/// The line of a variable or an argument with the location marked. A long line is shortened on both
/// sides.
fn excerpt(location: &ConfigLocation) -> String {
    let (text, range) = (location.config_text().shown(), location.shown_range());
    let start = text[..range.start].rfind('\n').map_or(0, |at| at + 1);
    let end = text[range.start..].find('\n').map_or(text.len(), |at| range.start + at);

    let before = &text[start..range.start];
    let marked = &text[range.start..range.end.min(end)];
    let after = &text[range.end.min(end)..end];

    let before = match before.char_indices().nth_back(CONTEXT_WIDTH) {
        Some((at, hidden)) => format!("…{}", &before[at + hidden.len_utf8()..]),
        None => before.to_owned(),
    };
    let after = match after.char_indices().nth(CONTEXT_WIDTH) {
        Some((at, _)) => format!("{}…", &after[..at]),
        None => after.to_owned(),
    };

    let line = format!("{before}{marked}{after}").replace(char::is_control, " ");
    let indent = before.chars().count();
    let underline = "^".repeat(marked.chars().count().max(1));
    format!("\n  --> {}\n   | {line}\n   | {:indent$}{underline}", location.origin(), "")
}

/// The number of characters shown on each side of a location outside files.
const CONTEXT_WIDTH: usize = 60;

/// Whether rendered text contains ANSI colours.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ColourMode {
    /// Plain text.
    Never,
    /// ANSI escape sequences.
    Ansi,
}
