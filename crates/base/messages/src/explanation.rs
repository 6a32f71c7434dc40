//! Why something has failed, and what the user can do.

use crate::clean::Cleaner;
use crate::hint::Hint;
use crate::shell::without_commands;
use dynflare_core::failure::problem::ProblemText;
use dynflare_core::fault::Fault;
use dynflare_core::saved_state::RecordWarning;

/// The reason, with a suggestion.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Explanation {
    /// The reason in one line.
    pub cause: String,
    /// The same without technical details, such as HTTP codes, if it has any.
    pub short_cause: Option<String>,
    /// A suggestion for the user, as an imperative.
    pub hint: Option<Hint>,
}

impl Explanation {
    /// A reason without technical details.
    pub fn new(cause: impl Into<String>, hint: impl Into<Hint>) -> Self {
        Self { cause: cause.into(), short_cause: None, hint: Some(hint.into()) }
    }

    /// A reason of which only the sentences are known, for example from the saved state.
    pub fn of_texts(cause: &str, hint: Option<&str>) -> Self {
        Self { cause: cause.to_owned(), short_cause: None, hint: hint.map(Hint::from) }
    }

    /// The same without secrets and control characters.
    #[must_use]
    pub fn cleaned(self, cleaner: &Cleaner) -> Self {
        Self {
            cause: cleaner.clean(&self.cause),
            short_cause: self.short_cause.map(|cause| cleaner.clean(&cause)),
            hint: self.hint.map(|hint| hint.cleaned(cleaner)),
        }
    }

    /// A warning for the saved state, which only keeps the sentences.
    pub fn stored(self, differs: bool) -> RecordWarning {
        RecordWarning { cause: self.cause, hint: self.hint.map(String::from), differs }
    }
}

/// The saved state only keeps the sentences, and not the hint's action.
impl From<&Explanation> for ProblemText {
    fn from(Explanation { cause, short_cause, hint }: &Explanation) -> Self {
        Self {
            cause: cause.clone(),
            short_cause: short_cause.clone().filter(|short| short != cause),
            hint: hint.as_ref().map(|hint| hint.steps().to_owned()),
            hint_details: hint.as_ref().map_or_default(|hint| hint.details().to_owned()),
        }
    }
}

impl From<&ProblemText> for Explanation {
    fn from(ProblemText { cause, short_cause, hint, hint_details }: &ProblemText) -> Self {
        Self {
            cause: cause.clone(),
            short_cause: short_cause.clone(),
            hint: hint.as_deref().map(|steps| Hint::from(steps).with_detail(hint_details)),
        }
    }
}

/// Describes a fault. The text of the other side is quoted.
pub fn fault_cause(fault: &Fault, cleaner: &Cleaner) -> String {
    let cause = cleaner.clean(&fault.what);
    let status = fault.status.as_ref().map(|status| cleaner.clean(status));
    let response = fault.said.as_ref().map(|response| format!("\"{}\"", cleaner.reply(response)));
    let details: Vec<String> = status.into_iter().chain(response).collect();

    // The description and the status can contain values from the reply, too.
    let text = if details.is_empty() { cause } else { format!("{cause} ({})", details.join(" ")) };
    without_commands(&text)
}
