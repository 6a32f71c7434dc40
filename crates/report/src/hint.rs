//! What the user can do: a sentence for the terminal, and an action from which the page makes a button.

use super::clean::Cleaner;
use serde::{Serialize, Serializer};
use std::fmt;
use std::ops::Deref;

/// A task that both a command and the page can do.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum HintAction {
    /// Add this name.
    AddName(String),
    /// Choose a name, and check one of its ports.
    CheckPort,
    /// Run the checks of `doctor`.
    Diagnose,
    /// Replace the credentials of this account.
    LogIn(String),
    /// Show the accounts, where an unused one can be removed.
    ShowAccounts,
    /// Show the answer of each source.
    ShowAnswers,
    /// Set options of a name.
    SetOptions {
        /// The name, which can start with its account.
        selector: String,
        /// The keys and their values.
        options: Vec<(&'static str, String)>,
    },
    /// Check now, including the records that wait after a failure.
    TryAgain,
}

impl HintAction {
    /// Sets one option of a name.
    pub fn set(selector: impl fmt::Display, key: &'static str, value: impl fmt::Display) -> Self {
        Self::SetOptions { selector: selector.to_string(), options: vec![(key, value.to_string())] }
    }
}

/// Advice in one or more clauses. As a string, it is the complete sentence.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Hint {
    sentence: String,
    /// The clauses that a button does not replace.
    advice: String,
    action: Option<HintAction>,
}

impl Hint {
    /// A clause that names the command for an action. A button replaces all of it, so it must not contain a warning.
    pub fn command(clause: impl Into<String>, action: HintAction) -> Self {
        Self { sentence: clause.into(), advice: String::new(), action: Some(action) }
    }

    /// Adds clauses. Only the last action is kept.
    #[must_use]
    pub fn and(self, next: impl Into<Self>) -> Self {
        let next = next.into();
        Self {
            sentence: join(&self.sentence, &next.sentence),
            advice: join(&self.advice, &next.advice),
            action: next.action.or(self.action),
        }
    }

    /// Adds a [command](Self::command).
    #[must_use]
    pub fn and_command(self, clause: impl Into<String>, action: HintAction) -> Self {
        self.and(Self::command(clause, action))
    }

    /// What the user must still read next to the button.
    pub fn advice(&self) -> &str {
        &self.advice
    }

    /// What the button does.
    pub fn action(&self) -> Option<&HintAction> {
        self.action.as_ref()
    }

    /// The same without secrets and control characters.
    #[must_use]
    pub fn cleaned(self, cleaner: &Cleaner) -> Self {
        Self { sentence: cleaner.clean(&self.sentence), advice: cleaner.clean(&self.advice), ..self }
    }
}

fn join(first: &str, second: &str) -> String {
    let separator = if first.is_empty() || second.is_empty() { "" } else { "; " };
    format!("{first}{separator}{second}")
}

impl From<String> for Hint {
    fn from(sentence: String) -> Self {
        Self { advice: sentence.clone(), sentence, action: None }
    }
}

impl From<&str> for Hint {
    fn from(sentence: &str) -> Self {
        sentence.to_owned().into()
    }
}

impl From<Hint> for String {
    fn from(hint: Hint) -> Self {
        hint.sentence
    }
}

impl Deref for Hint {
    type Target = str;

    fn deref(&self) -> &str {
        &self.sentence
    }
}

impl fmt::Display for Hint {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.sentence)
    }
}

impl Serialize for Hint {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.sentence)
    }
}
