//! Values that a file contains, or only refers to.

use crate::place::ImportPlace;
use dynflare_net::account_field::FieldVisibility;

/// A key of an account or of a notification target.
#[derive(Clone)]
pub(crate) struct DraftEntry {
    /// The key.
    pub(crate) key: String,
    /// Its value.
    pub(crate) value: DraftValue,
    /// Whether the value is secret.
    pub(crate) visibility: FieldVisibility,
    /// Where it was read.
    pub(crate) place: ImportPlace,
}

impl DraftEntry {
    /// An entry with a secret value.
    pub(crate) fn secret(key: &str, text: &str, place: ImportPlace) -> Self {
        let value = DraftValue::Literal(text.to_owned());
        Self { key: key.to_owned(), value, visibility: FieldVisibility::Secret, place }
    }

    /// An entry with a value that may be shown.
    pub(crate) fn plain(key: &str, text: &str, place: ImportPlace) -> Self {
        Self { visibility: FieldVisibility::Plain, ..Self::secret(key, text, place) }
    }
}

/// A value of an account or of a notification target.
#[derive(Clone, derive_more::Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum DraftValue {
    /// The value itself.
    Literal(#[debug(skip)] String),
    /// A reference to the value: `file:…`, `env:…`, `cmd:…`.
    Reference(#[debug(skip)] String),
    /// The file does not contain the value. This describes what is missing.
    Absent(#[debug(skip)] String),
}

impl DraftValue {
    /// The value of a text in which the names of unknown variables are between two marks, such as
    /// `{{` and `}}`. A reference is only possible if the variable is the whole text.
    pub(crate) fn of_template(text: &str, open: &str, close: &str) -> Self {
        let Some((before, rest)) = text.trim().split_once(open) else {
            return Self::Literal(text.to_owned());
        };
        let rest = rest.trim_start();
        let name = leading_name(rest);
        if before.is_empty() && rest[name.len()..].trim_start() == close {
            Self::Reference(format!("env:{name}"))
        } else {
            Self::Absent(format!("the whole value (with the variable `{name}` filled in)"))
        }
    }

    /// The value of a text in which the program replaces no variables. If the whole text is
    /// `${NAME}`, a tool such as `envsubst` replaces it before the program starts.
    pub(crate) fn literal_or_variable(text: &str) -> Self {
        match text.strip_prefix("${").and_then(|rest| rest.strip_suffix('}')) {
            Some(name) if is_name(name) => Self::Reference(format!("env:{name}")),
            _ => Self::Literal(text.to_owned()),
        }
    }

    /// The value itself, if it is known.
    pub(crate) fn literal(&self) -> Option<&str> {
        match self {
            Self::Literal(text) => Some(text),
            Self::Reference(_) | Self::Absent(_) => None,
        }
    }

    /// The remark for a value that is needed, but not known. Only a container gets values from
    /// another imported file.
    pub(crate) fn unknown_reason(&self, is_of_container: bool) -> String {
        let subject = match self {
            Self::Absent(description) => description.clone(),
            Self::Reference(reference) if reference.starts_with("env:") => {
                format!("the value of the variable `{}`", &reference[4..])
            }
            Self::Literal(_) | Self::Reference(_) => "the content of the file".to_owned(),
        };
        let step = if is_of_container {
            "set it yourself, or import the file that sets it as well, such as `.env`"
        } else {
            "write the value into a copy of this file, and import that"
        };
        format!("{subject} is not known: {step}")
    }
}

/// Replaces the placeholders of another program, in this order.
pub(crate) fn replace_placeholders(text: &str, placeholders: &[(&str, &str)]) -> String {
    placeholders.iter().fold(text.to_owned(), |text, (from, to)| text.replace(from, to))
}

/// The characters at the start of a text that can be part of the name of a variable.
pub(crate) fn leading_name(text: &str) -> &str {
    text.split(|c: char| !c.is_ascii_alphanumeric() && c != '_').next().unwrap_or_default()
}

/// Whether a text is a valid name of a variable.
pub(crate) fn is_name(text: &str) -> bool {
    !text.is_empty()
        && !text.starts_with(|c: char| c.is_ascii_digit())
        && leading_name(text) == text
}
