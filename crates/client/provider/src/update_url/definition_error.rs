//! The errors in a definition. Each one names its key.

use crate::update_url::stored_values::duration;
use std::time::Duration;

/// An error in a definition.
#[derive(Debug, thiserror::Error)]
#[error("`{key}`: {message}")]
pub struct DefinitionError {
    /// The full key, such as `limits.cooldown`.
    pub key: String,
    /// What is wrong.
    pub message: String,
    /// The unknown word and the known ones, if the error is an unknown word.
    pub unknown_word: Option<(String, Vec<String>)>,
}

/// The errors found so far.
pub(super) struct DefinitionErrors(pub(super) Vec<DefinitionError>);

impl DefinitionErrors {
    pub(super) fn add(&mut self, key: impl Into<String>, description: impl Into<String>) {
        self.0.push(DefinitionError {
            key: key.into(),
            message: description.into(),
            unknown_word: None,
        });
    }

    /// Returns the value, or adds the error under this key.
    pub(super) fn ok_or_add<T>(&mut self, key: &str, result: Result<T, String>) -> Option<T> {
        result.map_err(|description| self.add(key, description)).ok()
    }

    /// Parses an optional time, or adds the error under this key.
    pub(super) fn parse_duration(&mut self, key: &str, text: Option<&str>) -> Option<Duration> {
        self.ok_or_add(key, duration(text?))
    }
}

/// Converts a parse error, with its key if it is known.
pub(super) fn unreadable(error: &toml::de::Error) -> Vec<DefinitionError> {
    let error_text = error.to_string();
    let message = error_text.trim();
    let missing_key =
        error.message().strip_prefix("missing field `").and_then(|rest| rest.strip_suffix('`'));

    // For a table that was parsed before, the message ends with the full key.
    let (description, key) = match (message.rsplit_once("\nin `"), missing_key) {
        (Some((description, keys)), _) => (description, keys.trim_end_matches('`')),
        (None, Some(key)) if error.span().is_none_or(|span| span.start == 0) => ("missing", key),
        (None, _) => (message, "definition"),
    };

    vec![DefinitionError {
        key: key.to_owned(),
        message: plain_words(description),
        unknown_word: unknown_word(error.message()),
    }]
}

/// Replaces serde's terms for types, such as `sequence` and `unit variant`.
fn plain_words(message: &str) -> String {
    let expected = match message.split_once(", expected ") {
        Some((found, expected)) if found.starts_with("invalid ") => expected,
        _ => return message.to_owned(),
    };
    let expected = match expected {
        "a boolean" => "true or false",
        "a sequence" => "a list",
        "a tuple of size 2" => "a pair such as [\"key\", \"value\"]",
        "string only" => "a string",
        "u16" | "usize" | "a nonzero usize" => "a positive number",
        other => other,
    };
    format!("expected {expected}")
}

/// The unknown word in a serde message, and the known words; `None` for other errors.
fn unknown_word(message: &str) -> Option<(String, Vec<String>)> {
    let (_, rest) = message
        .split_once("unknown field `")
        .or_else(|| message.split_once("unknown variant `"))?;
    let (word, known) = rest.split_once("`, expected ")?;

    // Every second part is between backticks.
    let known_words = known.split('`').skip(1).step_by(2).map(str::to_owned).collect();
    Some((word.to_owned(), known_words))
}
