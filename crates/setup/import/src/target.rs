//! The notification targets of the new configuration.

use crate::place::ImportPlace;
use crate::toml_text::TomlValues;
use crate::value::DraftEntry;
use toml_edit::Value;

/// A notification target.
#[derive(Clone, Default)]
pub(crate) struct DraftTarget {
    /// Its type.
    pub(crate) kind: &'static str,
    /// The keys that are written first, and as they are.
    pub(crate) values: TomlValues,
    /// The keys whose values can be secrets or references.
    pub(crate) entries: Vec<DraftEntry>,
    /// Where it was read.
    pub(crate) place: ImportPlace,
    /// Whether its topic is an example from the manual.
    pub(crate) has_example_topic: bool,
}

impl DraftTarget {
    pub(crate) fn new(kind: &'static str) -> Self {
        Self { kind, ..Self::default() }
    }

    /// Adds a text, if there is one.
    pub(crate) fn with_plain<'t>(mut self, key: &str, text: impl Into<Option<&'t str>>) -> Self {
        self.entries.extend(text.into().map(|text| DraftEntry::plain(key, text, self.place)));
        self
    }

    /// Adds a secret, if there is one.
    pub(crate) fn with_secret<'t>(mut self, key: &str, text: impl Into<Option<&'t str>>) -> Self {
        self.entries.extend(text.into().map(|text| DraftEntry::secret(key, text, self.place)));
        self
    }

    /// Adds a number, if there is one.
    pub(crate) fn with_number(mut self, key: &'static str, number: Option<i32>) -> Self {
        self.values.extend(number.map(|number| (key, i64::from(number).into())));
        self
    }

    /// Adds a list of texts.
    pub(crate) fn with_list(
        mut self,
        key: &'static str,
        items: impl IntoIterator<Item: Into<Value>>,
    ) -> Self {
        self.values.push((key, Value::from_iter(items)));
        self
    }
}
