//! Single values as the user wrote them, and their conversion to numbers, durations, prefixes and
//! other types.
//!
//! Values in the file have a type. Values from variables, arguments and record options are plain
//! text, and are converted to the type that the setting needs. A conversion returns the value, or
//! an error with the expected type and the location.

use crate::values::diagnostic::Diagnostic;
use crate::values::origin::{ConfigInput, ConfigLocation, ConfigText};
use crate::values::pasted;
use crate::values::secret_detection::secret_ranges;
use dynflare_net::secret::Secret;
use dynflare_net::text::quantity::{parse_duration, show_duration};
use dynflare_net::text::suggest;
use std::fmt::Display;
use std::ops::RangeInclusive;
use std::str::FromStr;
use std::time::Duration;

/// A value as the user wrote it.
#[derive(Clone, Debug)]
pub(crate) enum ConfigValue {
    /// Text without a type: a variable, an argument, an option inside a record string.
    Untyped(String),
    /// A string in the file.
    Text(String),
    /// A whole number in the file.
    Integer(i64),
    /// `true` or `false` in the file.
    Boolean(bool),
    /// An array, or the items of a comma-separated text.
    List(Vec<LocatedValue>),
    /// A table: keys and values in the order of the file.
    Table(Vec<TableEntry>),
    /// The value of a key that is not known to be harmless.
    Secret(Secret),
    /// Any other type, by its name in messages: "a date".
    Unsupported(&'static str),
}

impl ConfigValue {
    fn type_name(&self) -> &'static str {
        match self {
            Self::Untyped(_) | Self::Text(_) | Self::Secret(_) => "a string",
            Self::Integer(_) => "a number",
            Self::Boolean(_) => "`true` or `false`",
            Self::List(_) => "an array",
            Self::Table(_) => "a table",
            Self::Unsupported(name) => name,
        }
    }
}

/// A value with its location.
#[derive(Clone, Debug)]
pub(crate) struct LocatedValue {
    /// The value.
    pub value: ConfigValue,
    /// Its location.
    pub location: ConfigLocation,
}

/// A key with its value.
#[derive(Clone, Debug)]
pub(crate) struct TableEntry {
    pub key: String,
    pub key_location: ConfigLocation,
    pub value: LocatedValue,
}

impl LocatedValue {
    /// Untyped text.
    pub(crate) fn new_untyped(text: impl Into<String>, location: ConfigLocation) -> Self {
        Self { value: ConfigValue::Untyped(text.into()), location }
    }

    /// The value of a variable or an argument.
    pub(crate) fn from_input(input: ConfigInput, text: &str) -> Self {
        let text = pasted::without_invisible(text);
        let masked = ConfigText::hiding(input, &text, secret_ranges(&text));
        let location = ConfigLocation::new(&masked, 0..text.len());
        Self::new_untyped(text, location)
    }

    /// The value of an argument.
    pub(crate) fn from_argument(argument: &str, text: &str) -> Self {
        Self::from_input(ConfigInput::Argument(argument.into()), text)
    }

    /// An error about this value.
    pub(crate) fn error(&self, message: impl Display) -> Diagnostic {
        Diagnostic::error(message, &self.location)
    }

    fn type_error(&self, expected: &str) -> Diagnostic {
        self.error(format!("expected {expected}, found {}", self.value.type_name()))
    }

    /// The text.
    pub(crate) fn text(&self) -> Result<&str, Diagnostic> {
        match &self.value {
            ConfigValue::Untyped(text) | ConfigValue::Text(text) => Ok(text),
            _ => Err(self.type_error("a string")),
        }
    }

    /// The text without the spaces around it.
    pub(crate) fn trimmed_text(&self) -> Result<&str, Diagnostic> {
        self.text().map(str::trim)
    }

    /// A whole number within `range`.
    pub(crate) fn integer<T: TryFrom<i64> + PartialOrd + Display>(
        &self,
        range: RangeInclusive<T>,
    ) -> Result<T, Diagnostic> {
        let number = match &self.value {
            ConfigValue::Untyped(text) => text.trim().parse::<i64>().map_err(|_| {
                self.error(format!("expected a whole number, found `{}`", text.trim()))
            })?,
            ConfigValue::Integer(number) => *number,
            _ => return Err(self.type_error("a whole number")),
        };
        if let Ok(converted) = T::try_from(number)
            && range.contains(&converted)
        {
            return Ok(converted);
        }

        let message =
            format!("expected a number from {} to {}, found {number}", range.start(), range.end());
        Err(self.error(message))
    }

    /// `true` or `false`.
    pub(crate) fn boolean(&self) -> Result<bool, Diagnostic> {
        match &self.value {
            ConfigValue::Boolean(value) => Ok(*value),
            ConfigValue::Untyped(text) => match text.trim().to_ascii_lowercase().as_str() {
                "true" | "yes" | "on" | "1" => Ok(true),
                "false" | "no" | "off" | "0" => Ok(false),
                other => Err(self.error(format!("expected `true` or `false`, found `{other}`"))),
            },
            _ => Err(self.type_error("`true` or `false`")),
        }
    }

    /// A duration such as `10s`, `500ms` or `1h30m`, within `range`.
    pub(crate) fn duration(&self, range: RangeInclusive<Duration>) -> Result<Duration, Diagnostic> {
        let text = match &self.value {
            ConfigValue::Untyped(text) | ConfigValue::Text(text) => text.trim(),
            ConfigValue::Integer(number) => {
                let message =
                    format!("expected a duration such as \"10s\", found the number {number}");
                return Err(self
                    .error(message)
                    .with_hint(format!("write the unit: \"{number}s\"")));
            }
            _ => return Err(self.type_error("a duration such as \"10s\"")),
        };

        let Some(duration) = parse_duration(text) else {
            let message =
                format!("expected a duration such as `10s`, `500ms` or `2m`, found `{text}`");
            let hint = text.parse::<u64>().is_ok().then(|| format!("write the unit: `{text}s`"));
            return Err(self.error(message).with_optional_hint(hint));
        };
        if range.contains(&duration) {
            return Ok(duration);
        }

        let (min, max) = (show_duration(*range.start()), show_duration(*range.end()));
        let message =
            format!("expected a duration from {min} to {max}, found {}", show_duration(duration));
        Err(self.error(message))
    }

    /// Parses a type that implements `FromStr`. Its error becomes the message.
    pub(crate) fn parse<T: FromStr<Err: Display>>(&self) -> Result<T, Diagnostic> {
        self.trimmed_text()?.parse().map_err(|error| self.error(error))
    }

    /// Parses the items of a list.
    pub(crate) fn list<T>(
        &self,
        parse: impl Fn(&Self) -> Result<T, Diagnostic>,
    ) -> Result<Vec<T>, Diagnostic> {
        self.items()?.iter().map(parse).collect()
    }

    /// Parses the items of a list, which must have at least one.
    pub(crate) fn non_empty_list<T>(
        &self,
        parse: impl Fn(&Self) -> Result<T, Diagnostic>,
    ) -> Result<Vec<T>, Diagnostic> {
        let items = self.list(parse)?;
        if items.is_empty() { Err(self.error("the list is empty")) } else { Ok(items) }
    }

    /// The entries of a table whose keys the user chooses. The error contains the example.
    pub(crate) fn entries(&self, example: &str) -> Result<Vec<TableEntry>, Diagnostic> {
        match &self.value {
            ConfigValue::Table(entries) => Ok(entries.clone()),
            _ => Err(self.error(format!("expected a table, such as `{example}`"))),
        }
    }

    /// One of several words.
    pub(crate) fn one_of<T: Clone>(&self, words: &[(&str, T)]) -> Result<T, Diagnostic> {
        let text = self.trimmed_text()?;
        if let Some((_, value)) = words.iter().find(|(word, _)| *word == text) {
            return Ok(value.clone());
        }
        let names = || words.iter().map(|(word, _)| *word);
        let message = format!("expected {}, found `{text}`", suggest::quoted_alternatives(names()));
        Err(self.error(message).with_suggestion(text, names()))
    }

    /// The items of an array or of a comma-separated text. A single string in the file is a list
    /// with one item.
    pub(crate) fn items(&self) -> Result<Vec<Self>, Diagnostic> {
        match &self.value {
            ConfigValue::List(items) => Ok(items.clone()),
            ConfigValue::Text(_) => Ok(vec![self.clone()]),
            ConfigValue::Untyped(text) => Ok(split_list(text, &self.location)),
            _ => Err(self.type_error("an array of strings")),
        }
    }
}

/// Splits a text at commas and line breaks. Empty items are left out.
pub(crate) fn split_list(text: &str, location: &ConfigLocation) -> Vec<LocatedValue> {
    let mut items = Vec::new();
    let mut offset = 0;
    for item in text.split([',', '\n']) {
        let trimmed = item.trim();
        if !trimmed.is_empty() {
            let begin = offset + (item.len() - item.trim_start().len());
            items.push(LocatedValue::new_untyped(
                trimmed,
                location.part(begin..begin + trimmed.len()),
            ));
        }
        offset += item.len() + 1;
    }
    items
}
