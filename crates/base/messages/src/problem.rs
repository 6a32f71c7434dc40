//! An error, a warning or a note as a value. The terminal, JSON and the page each show its parts in
//! their own way.

use crate::clean::Cleaner;
use crate::duration::format_wait;
use crate::explanation::{Explanation, fault_cause};
use crate::hint::Hint;
use dynflare_core::fault::Fault;
use std::fmt;

/// How serious a problem is, in ascending order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub enum ProblemLevel {
    /// A check has found no problem.
    Ok,
    /// It is useful to know.
    Note,
    /// It works, but the user should act.
    Warning,
    /// Something does not work, or was not done.
    #[default]
    Error,
}

/// A problem. It is displayed as the text for a terminal.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Problem {
    /// How serious it is.
    pub level: ProblemLevel,
    /// What has failed.
    pub title: String,
    /// Why, and what the user can do. The cause is empty if the title says all.
    pub explanation: Box<Explanation>,
    /// What follows, such as the state that remains.
    pub lines: Vec<ProblemLine>,
}

/// A further line of a problem.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ProblemLine {
    /// A sentence.
    Sentence(String),
    /// Text that keeps its layout, such as a part of a file or a log.
    Listing(String),
}

impl ProblemLine {
    /// Its text.
    pub fn as_str(&self) -> &str {
        let (Self::Sentence(text) | Self::Listing(text)) = self;
        text
    }
}

impl Problem {
    /// An error.
    pub fn error(title: impl Into<String>) -> Self {
        Self { title: title.into(), ..Self::default() }
    }

    /// A warning.
    pub fn warning(title: impl Into<String>) -> Self {
        Self { level: ProblemLevel::Warning, ..Self::error(title) }
    }

    /// A note.
    pub fn note(title: impl Into<String>) -> Self {
        Self { level: ProblemLevel::Note, ..Self::error(title) }
    }

    /// The error of a failed request.
    pub fn of_fault(title: impl Into<String>, fault: &Fault, cleaner: &Cleaner) -> Self {
        let problem = Self::error(title).with_explanation(Explanation {
            cause: fault_cause(fault, cleaner),
            short_cause: Some(cleaner.clean(&fault.what)),
            hint: fault.hint.as_ref().map(|hint| cleaner.clean(hint).into()),
        });

        match fault.retry_after {
            Some(wait) => problem.with_line(format!("try again in {}", format_wait(wait))),
            None => problem,
        }
    }

    /// Sets the cause and the hint.
    #[must_use]
    pub fn with_explanation(self, explanation: Explanation) -> Self {
        Self { explanation: Box::new(explanation), ..self }
    }

    /// Sets the cause.
    #[must_use]
    pub fn with_cause(mut self, cause: impl fmt::Display) -> Self {
        self.explanation.cause = cause.to_string();
        self
    }

    /// Sets the hint.
    #[must_use]
    pub fn with_hint(self, hint: impl Into<Hint>) -> Self {
        self.with_optional_hint(Some(hint))
    }

    /// Sets the hint, if there is one.
    #[must_use]
    pub fn with_optional_hint(mut self, hint: Option<impl Into<Hint>>) -> Self {
        self.explanation.hint = hint.map(Into::into);
        self
    }

    /// Adds a sentence.
    #[must_use]
    pub fn with_line(mut self, sentence: impl Into<String>) -> Self {
        self.lines.push(ProblemLine::Sentence(sentence.into()));
        self
    }

    /// Adds a listing, unless it is empty.
    #[must_use]
    pub fn with_listing(mut self, listing: String) -> Self {
        if !listing.is_empty() {
            self.lines.push(ProblemLine::Listing(listing));
        }
        self
    }

    /// What the user can do.
    pub fn hint(&self) -> Option<&Hint> {
        self.explanation.hint.as_ref()
    }

    /// Everything except the level and the hint, in one line.
    pub fn sentence(&self) -> String {
        let mut sentence = self.title.clone();
        if !self.explanation.cause.is_empty() {
            sentence.extend([": ", &self.explanation.cause]);
        }
        for line in self.lines.iter().flat_map(|line| line.as_str().lines()) {
            sentence.extend(["; ", line.trim()]);
        }
        sentence
    }

    /// The same without the details of its hint.
    #[must_use]
    pub fn shortened(mut self) -> Self {
        self.explanation.hint = self.explanation.hint.map(Hint::shortened);
        self
    }

    /// The same with its secrets masked.
    #[must_use]
    pub fn masked(mut self, cleaner: &Cleaner) -> Self {
        self.title = cleaner.mask_secrets(&self.title);
        *self.explanation = self.explanation.cleaned(cleaner);
        for ProblemLine::Sentence(text) | ProblemLine::Listing(text) in &mut self.lines {
            *text = cleaner.mask_secrets(text);
        }
        self
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Explanation { cause, hint, .. } = &*self.explanation;

        write!(formatter, "{}: {}", self.level, self.title)?;
        if !cause.is_empty() {
            write!(formatter, "\n  cause: {cause}")?;
        }
        formatter.write_str(&hint_line(hint.as_ref()))?;
        self.lines.iter().try_for_each(|line| write!(formatter, "\n{}", line.as_str()))
    }
}

/// A hint with its label.
pub fn hint_text(hint: impl fmt::Display) -> String {
    format!("hint: {hint}")
}

/// The line with a hint below a message, including its line break. Empty without a hint.
pub fn hint_line(hint: Option<impl fmt::Display>) -> String {
    hint.map_or_default(|hint| format!("\n  {}", hint_text(hint)))
}
