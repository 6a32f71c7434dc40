//! What the user can do: a sentence for the terminal, and an action from which the page makes a
//! button.

use crate::clean::Cleaner;
use derive_more::{Deref, Display};
use serde::Serialize;
use std::fmt;

/// A task that both a command and the page can do.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum HintAction {
    /// Add these names or entries, which are separated by spaces.
    AddName(String),
    /// Start an update check.
    CheckNow,
    /// Choose a name, and check one of its ports.
    CheckPort,
    /// Run the checks of `doctor`.
    Diagnose,
    /// End the note about the removed records with this selector.
    DismissNote(String),
    /// Replace the credentials of this account.
    LogIn(String),
    /// Show the accounts, where an unused one can be removed.
    ShowAccounts,
    /// Show the answer of each source.
    ShowAnswers,
    /// Show the page of this hostname, which starts with its account.
    ShowHostname(String),
    /// Show the notification targets, where one can be tested.
    ShowNotifications,
    /// Give one or more hostnames the same options.
    SetOptions {
        /// The hostnames, which can start with their accounts.
        selectors: Vec<String>,
        /// The keys and their values.
        options: Vec<(&'static str, String)>,
    },
    /// Check now, including the records that wait after a failure.
    TryAgain,
}

impl HintAction {
    /// Sets one option of a name.
    pub fn set(selector: impl fmt::Display, key: &'static str, value: impl fmt::Display) -> Self {
        let selectors = vec![selector.to_string()];
        Self::SetOptions { selectors, options: vec![(key, value.to_string())] }
    }

    /// Adds the hostnames of another action if both set the same options. Returns whether this
    /// action then does all that the other one does.
    pub fn absorb(&mut self, other: &Self) -> bool {
        match (self, other) {
            (
                Self::SetOptions { selectors, options },
                Self::SetOptions { selectors: further, options: other_options },
            ) if options == other_options => {
                for selector in further {
                    if !selectors.contains(selector) {
                        selectors.push(selector.clone());
                    }
                }
                true
            }
            (own, _) => own == other,
        }
    }
}

/// Advice that starts with the one thing to do. As a string, it is the complete sentence, with the
/// details last.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Deref, Display, Serialize)]
#[display("{sentence}")]
#[serde(into = "String")]
pub struct Hint {
    #[deref(forward)]
    sentence: String,
    /// The clauses that say what to do.
    steps: String,
    /// Those of them that a button does not replace.
    advice: String,
    /// Less likely causes, and background.
    details: String,
    action: Option<HintAction>,
}

impl Hint {
    /// A clause that names the command for an action. A button replaces all of it, so it must not
    /// contain a warning.
    pub fn command(clause: impl Into<String>, action: HintAction) -> Self {
        Self { advice: String::new(), action: Some(action), ..Self::from(clause.into()) }
    }

    /// Adds clauses. Only the last action is kept.
    #[must_use]
    pub fn and(self, next: impl Into<Self>) -> Self {
        let next = next.into();
        let steps = join(&self.steps, &next.steps);
        let details = join(&self.details, &next.details);

        Self {
            sentence: join(&steps, &details),
            steps,
            advice: join(&self.advice, &next.advice),
            details,
            action: next.action.or(self.action),
        }
    }

    /// Adds a clause that a terminal only shows with `-v`, and the page under "Details".
    #[must_use]
    pub fn with_detail(self, clause: impl Into<String>) -> Self {
        self.and(Self { details: clause.into(), ..Self::default() })
    }

    /// The less likely causes, or an empty text.
    pub fn details(&self) -> &str {
        &self.details
    }

    /// The clauses that say what to do.
    pub fn steps(&self) -> &str {
        &self.steps
    }

    /// The steps alone. `None` if they are the complete sentence.
    pub fn without_details(&self) -> Option<String> {
        let has_both_parts = !self.steps.is_empty() && !self.details.is_empty();
        has_both_parts.then(|| self.steps.clone())
    }

    /// The same for a terminal without `-v`.
    #[must_use]
    pub fn shortened(self) -> Self {
        self.without_details().map_or(self, |steps| format!("{steps} (`-v` shows more)").into())
    }

    /// Adds a [command](Self::command).
    #[must_use]
    pub fn and_command(self, clause: impl Into<String>, action: HintAction) -> Self {
        self.and(Self::command(clause, action))
    }

    /// Replaces what the user reads next to the button, if the command has a condition.
    #[must_use]
    pub fn with_advice(self, advice: impl Into<String>) -> Self {
        Self { advice: advice.into(), ..self }
    }

    /// Gives the hint another button.
    #[must_use]
    pub fn with_action(self, action: HintAction) -> Self {
        Self { action: Some(action), ..self }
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
        Self {
            sentence: cleaner.clean(&self.sentence),
            steps: cleaner.clean(&self.steps),
            advice: cleaner.clean(&self.advice),
            details: cleaner.clean(&self.details),
            action: self.action,
        }
    }
}

/// A semicolon separates clauses. After a question, a new sentence begins.
fn join(first: &str, second: &str) -> String {
    let mut rest = second.chars();
    match rest.next() {
        Some(initial) if first.ends_with('?') => {
            format!("{first} {}{}", initial.to_ascii_uppercase(), rest.as_str())
        }
        Some(_) if !first.is_empty() => format!("{first}; {second}"),
        _ => format!("{first}{second}"),
    }
}

impl From<String> for Hint {
    fn from(sentence: String) -> Self {
        Self { steps: sentence.clone(), advice: sentence.clone(), sentence, ..Self::default() }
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

#[cfg(test)]
mod tests {
    use super::{Hint, HintAction};

    #[test]
    fn details_come_last_in_whatever_order_they_were_added() {
        let hint = Hint::from("create a token")
            .with_detail("it is in a file")
            .and_command("run `dynflare login`", HintAction::TryAgain);

        assert_eq!(&*hint, "create a token; run `dynflare login`; it is in a file");
        assert_eq!((hint.advice(), hint.details()), ("create a token", "it is in a file"));
        assert_eq!(&*hint.shortened(), "create a token; run `dynflare login` (`-v` shows more)");
        assert_eq!(&*Hint::from("wait").shortened(), "wait");
    }
}
