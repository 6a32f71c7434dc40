//! Parses JSON, TOML and YAML into a common tree in which every value has its place.

mod json;
mod toml;
mod yaml;

use crate::error::{ImportError, check_readable};
use crate::place::ImportPlace;
use crate::value::DraftValue;
pub(crate) use json::closing_quote;
pub(crate) use yaml::RESET;

/// The deepest permitted nesting.
const MAX_DEPTH: usize = 64;

/// Fails if a document in this syntax is nested too deeply.
fn check_depth(syntax: &str, depth: usize, place: ImportPlace) -> Result<(), ImportError> {
    if depth <= MAX_DEPTH {
        return Ok(());
    }
    Err(ImportError::at(place, format!("the {syntax} is nested more than {MAX_DEPTH} levels deep")))
}

/// A value and its place.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    /// Where it is.
    pub(crate) place: ImportPlace,
    /// The value.
    pub(crate) value: NodeValue,
}

/// The value of a node.
#[derive(Clone, Debug)]
pub(crate) enum NodeValue {
    /// `null`, or a key without a value.
    Null,
    /// `true` or `false`.
    Flag(bool),
    /// A number as written.
    Number(String),
    /// A string.
    Text(String),
    /// A value that is not in the file, such as that of an unknown variable.
    Indirect(DraftValue),
    /// A list.
    List(Vec<Node>),
    /// A table, in the order of the document.
    Map(Vec<NodeEntry>),
}

/// An entry of a table.
#[derive(Clone, Debug)]
pub(crate) struct NodeEntry {
    /// Its name.
    pub(crate) key: String,
    /// The place of the name.
    pub(crate) place: ImportPlace,
    /// The value.
    pub(crate) node: Node,
}

impl NodeEntry {
    /// An entry with a single value.
    pub(crate) fn new(key: &str, place: ImportPlace, value: DraftValue) -> Self {
        Self { key: key.to_owned(), place, node: Node { place, value: value.into() } }
    }
}

impl From<NamedScalar> for NodeEntry {
    fn from(scalar: NamedScalar) -> Self {
        Self::new(&scalar.key, scalar.place, DraftValue::Literal(scalar.text))
    }
}

impl From<DraftValue> for NodeValue {
    fn from(value: DraftValue) -> Self {
        match value {
            DraftValue::Literal(text) => Self::Text(text),
            DraftValue::Reference(_) | DraftValue::Absent(_) => Self::Indirect(value),
        }
    }
}

/// The syntax of a document.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Syntax {
    /// JSON (RFC 8259).
    Json,
    /// TOML 1.0.
    Toml,
    /// YAML 1.2.
    Yaml,
}

impl Syntax {
    /// Whether a document is JSON or YAML.
    pub(crate) fn of(text: &str) -> Self {
        // JSON is valid YAML, too, but only the JSON parser names the line of every error.
        if json::is_json(text) { Self::Json } else { Self::Yaml }
    }

    /// Parses a document that begins at `start`.
    pub(crate) fn read(self, text: &str, start: ImportPlace) -> Result<Node, ImportError> {
        let node = match self {
            Self::Json => json::read(text, start),
            Self::Toml => toml::read(text, start),
            Self::Yaml => yaml::read(text, start),
        }?;
        node.check_readable()?;
        Ok(node)
    }
}

impl Node {
    fn check_readable(&self) -> Result<(), ImportError> {
        match &self.value {
            NodeValue::Text(text) => check_readable(text, self.place),
            NodeValue::List(items) => items.iter().try_for_each(Self::check_readable),
            NodeValue::Map(entries) => entries.iter().try_for_each(|entry| {
                check_readable(&entry.key, entry.place)?;
                entry.node.check_readable()
            }),
            NodeValue::Null
            | NodeValue::Flag(_)
            | NodeValue::Number(_)
            | NodeValue::Indirect(_) => Ok(()),
        }
    }

    /// Replaces each string by its value in the syntax of a program.
    pub(crate) fn convert(&mut self, value_of: &impl Fn(&str) -> DraftValue) {
        match &mut self.value {
            NodeValue::List(items) => items.iter_mut().for_each(|item| item.convert(value_of)),
            NodeValue::Map(entries) => {
                for entry in entries {
                    entry.node.convert(value_of);
                }
            }
            NodeValue::Text(text) => self.value = value_of(text).into(),
            NodeValue::Null
            | NodeValue::Flag(_)
            | NodeValue::Number(_)
            | NodeValue::Indirect(_) => {}
        }
    }

    /// About the number of bytes that the value has as text.
    pub(crate) fn text_size(&self) -> usize {
        1 + match &self.value {
            NodeValue::List(items) => items.iter().map(Self::text_size).sum(),
            NodeValue::Map(entries) => {
                entries.iter().map(|entry| entry.key.len() + entry.node.text_size()).sum()
            }
            NodeValue::Number(text) | NodeValue::Text(text) => text.len(),
            NodeValue::Null | NodeValue::Flag(_) | NodeValue::Indirect(_) => 0,
        }
    }

    /// A string, number or flag as text; `None` for other values.
    pub(crate) fn scalar(&self) -> Option<String> {
        match &self.value {
            NodeValue::Flag(flag) => Some(flag.to_string()),
            NodeValue::Number(text) | NodeValue::Text(text) => Some(text.clone()),
            NodeValue::Null | NodeValue::Indirect(_) | NodeValue::List(_) | NodeValue::Map(_) => {
                None
            }
        }
    }

    /// Whether the value is null, an empty string, or an empty list or table.
    pub(crate) fn is_empty(&self) -> bool {
        match &self.value {
            NodeValue::Null => true,
            NodeValue::Text(text) => text.trim().is_empty(),
            NodeValue::List(items) => items.is_empty(),
            NodeValue::Map(entries) => entries.is_empty(),
            NodeValue::Flag(_) | NodeValue::Number(_) | NodeValue::Indirect(_) => false,
        }
    }

    /// The document as JSON.
    pub(crate) fn to_json(&self) -> serde_json::Value {
        match &self.value {
            NodeValue::Null | NodeValue::Indirect(_) => serde_json::Value::Null,
            NodeValue::Flag(flag) => (*flag).into(),
            NodeValue::Number(text) => {
                serde_json::from_str(text).unwrap_or_else(|_| text.clone().into())
            }
            NodeValue::Text(text) => text.clone().into(),
            NodeValue::List(items) => items.iter().map(Self::to_json).collect(),
            NodeValue::Map(entries) => {
                entries.iter().map(|entry| (&entry.key, entry.node.to_json())).collect()
            }
        }
    }

    /// The kind of value, as a noun for messages.
    pub(crate) fn noun(&self) -> &'static str {
        match self.value {
            NodeValue::Null => "an empty value",
            NodeValue::Flag(_) => "true or false",
            NodeValue::Number(_) => "a number",
            NodeValue::Text(_) | NodeValue::Indirect(_) => "text",
            NodeValue::List(_) => "a list",
            NodeValue::Map(_) => "a table",
        }
    }

    /// Whether this is a table with this key, regardless of case.
    pub(crate) fn has(&self, key: &str) -> bool {
        self.find(key).is_some()
    }

    /// The value of this key in a table, regardless of case.
    pub(crate) fn find(&self, key: &str) -> Option<&Self> {
        self.entries()
            .iter()
            .rfind(|entry| entry.key.eq_ignore_ascii_case(key))
            .map(|entry| &entry.node)
    }

    /// The entries of a table. Other values have none.
    pub(crate) fn entries(&self) -> &[NodeEntry] {
        if let NodeValue::Map(entries) = &self.value { entries } else { &[] }
    }

    /// The items of a list. Any other value counts as a list of one item.
    pub(crate) fn items(&self) -> &[Self] {
        match &self.value {
            NodeValue::List(items) => items,
            NodeValue::Null => &[],
            _ => std::slice::from_ref(self),
        }
    }
}

/// A scalar with its name and place.
#[derive(Clone, Default)]
pub(crate) struct NamedScalar {
    /// The name, as written.
    pub(crate) key: String,
    /// Where it is.
    pub(crate) place: ImportPlace,
    /// The value.
    pub(crate) text: String,
}

impl NamedScalar {
    pub(crate) fn new(key: &str, place: ImportPlace, text: &str) -> Self {
        Self { key: key.to_owned(), place, text: text.to_owned() }
    }

    /// Another value with the same name and place.
    pub(crate) fn with_text(&self, text: &str) -> Self {
        Self::new(&self.key, self.place, text)
    }

    /// The parts of the value between these separators, without empty ones.
    pub(crate) fn split(&self, separators: &[char]) -> Vec<Self> {
        let parts = self.text.split(separators).map(str::trim).filter(|part| !part.is_empty());
        parts.map(|part| self.with_text(part)).collect()
    }

    /// Interprets `true`, `yes`, `on`, `1` and their opposites; `None` for other texts.
    pub(crate) fn as_bool(&self) -> Option<bool> {
        match self.text.trim().to_ascii_lowercase().as_str() {
            "true" | "yes" | "on" | "1" | "t" | "y" => Some(true),
            "false" | "no" | "off" | "0" | "f" | "n" | "" => Some(false),
            _ => None,
        }
    }

    /// The value without the quotes that Compose keeps in a list such as `- ZONE="example.org"`.
    /// Empty quotes stay, because an empty name would silently become the zone itself.
    pub(crate) fn unquoted(&self) -> Self {
        let inside = |quote| self.text.strip_prefix(quote)?.strip_suffix(quote);
        let unquoted = ['"', '\''].into_iter().find_map(inside).filter(|text| !text.is_empty());
        self.with_text(unquoted.unwrap_or(&self.text))
    }
}

/// Converts offsets in a text to places.
struct LineIndex {
    start: ImportPlace,
    /// The offsets of the line breaks.
    breaks: Vec<usize>,
}

impl LineIndex {
    fn new(text: &str, start: ImportPlace) -> Self {
        Self { start, breaks: text.match_indices('\n').map(|(at, _)| at).collect() }
    }

    fn place(&self, offset: usize) -> ImportPlace {
        self.start.down(self.breaks.partition_point(|&end| end < offset))
    }
}
