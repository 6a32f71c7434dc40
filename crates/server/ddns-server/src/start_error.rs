//! Why the server cannot start.

use dynflare_messages::problem::hint_line;
use std::fmt;

/// The error that prevents the start.
#[derive(Debug, PartialEq, Eq)]
pub struct ServerStartError {
    /// What has failed.
    pub title: String,
    /// Why, unless the title says it.
    pub cause: Option<String>,
    /// What the user can do.
    pub hint: Option<&'static str>,
    /// Whether another attempt may succeed without a change by the user.
    pub is_temporary: bool,
}

impl ServerStartError {
    pub(crate) fn with_cause(title: impl Into<String>, cause: impl fmt::Display) -> Self {
        Self { cause: Some(cause.to_string()), ..Self::from(title.into()) }
    }

    pub(crate) fn with_hint(title: impl Into<String>, hint: &'static str) -> Self {
        Self { hint: Some(hint), ..Self::from(title.into()) }
    }
}

impl From<String> for ServerStartError {
    fn from(title: String) -> Self {
        Self { title, cause: None, hint: None, is_temporary: true }
    }
}

/// The text for the log of a server that continues.
impl fmt::Display for ServerStartError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.title)?;
        if let Some(cause) = &self.cause {
            write!(formatter, "\n  cause: {cause}")?;
        }
        formatter.write_str(&hint_line(self.hint))
    }
}
