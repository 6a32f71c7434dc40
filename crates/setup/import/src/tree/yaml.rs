//! Parses YAML with line numbers. Aliases are replaced by the values of their anchors, and `<<`
//! merges the entries of another table.

use crate::error::ImportError;
use crate::files::EXPANSION_LIMIT;
use crate::place::ImportPlace;
use crate::tree::{NamedScalar, Node, NodeEntry, NodeValue, check_depth};
use saphyr_parser::{Event, Marker, Parser, ScalarStyle};
use std::collections::{BTreeMap, BTreeSet};

/// The key of an additional entry in front of one with Compose's tag `!override`, or instead of one
/// with `!reset`. Its value is the key whose earlier values no longer apply.
pub(crate) const RESET: &str = "!reset";

/// The parser's number for the anchor of a node that has none.
const NO_ANCHOR: usize = 0;

/// Parses a file with one document.
pub(super) fn read(text: &str, start: ImportPlace) -> Result<Node, ImportError> {
    let place_of = |marker: &Marker| start.down(marker.line().saturating_sub(1));
    let mut reader = Reader::default();
    let mut parser = Parser::new_from_str(text);
    while let Some(event) = parser.next_event() {
        let (event, span) = event.map_err(|error| {
            ImportError::at(place_of(error.marker()), format!("invalid YAML: {}", error.info()))
        })?;
        reader.read_event(event, place_of(&span.start))?;
    }
    Ok(reader.root.unwrap_or(Node { place: start, value: NodeValue::Null }))
}

#[derive(Default)]
struct Reader {
    open: Vec<OpenNode>,
    anchors: BTreeMap<usize, Node>,
    copied_bytes: usize,
    root: Option<Node>,
}

/// A list or table whose end has not been reached.
struct OpenNode {
    place: ImportPlace,
    anchor: usize,
    kind: Kind,
}

enum Kind {
    List(Vec<Node>),
    Map(OpenTable),
}

#[derive(Default)]
struct OpenTable {
    entries: Vec<NodeEntry>,
    /// The entries of other tables that `<<` adds.
    merged: Vec<NodeEntry>,
    /// A key whose value has not been read yet, and its place.
    waiting: Option<(String, ImportPlace)>,
    /// Whether that value has the tag `!reset`.
    is_reset: bool,
}

impl OpenTable {
    /// Notes the tag `!reset` or `!override` of the next value.
    fn note_tag(&mut self, tag: &str, place: ImportPlace) {
        if matches!(tag, "reset" | "override")
            && let Some((key, _)) = &self.waiting
        {
            self.entries.push(NamedScalar::new(RESET, place, key).into());
            self.is_reset = tag == "reset";
        }
    }

    /// Adds the next node. Keys and values alternate.
    fn add(&mut self, node: Node) -> Result<(), ImportError> {
        let Some((key, place)) = self.waiting.take() else {
            self.waiting = Some((key_text(&node)?, node.place));
            return Ok(());
        };

        if self.is_reset {
            self.is_reset = false;
        } else if key == "<<" && node.items().iter().all(|table| !table.entries().is_empty()) {
            self.merged.extend(node.items().iter().flat_map(Node::entries).cloned());
        } else {
            self.entries.push(NodeEntry { key, place, node });
        }
        Ok(())
    }

    /// Its own entries, followed by the merged ones with other keys
    /// (<https://yaml.org/type/merge.html>).
    fn into_entries(self) -> Vec<NodeEntry> {
        let mut entries = self.entries;
        let mut keys: BTreeSet<String> = entries.iter().map(|entry| entry.key.clone()).collect();
        for entry in self.merged {
            if keys.insert(entry.key.clone()) {
                entries.push(entry);
            }
        }
        entries
    }
}

impl Reader {
    fn read_event(&mut self, event: Event<'_>, place: ImportPlace) -> Result<(), ImportError> {
        if let Event::Scalar(.., Some(tag))
        | Event::SequenceStart(_, Some(tag))
        | Event::MappingStart(_, Some(tag)) = &event
            && let Some(OpenNode { kind: Kind::Map(table), .. }) = self.open.last_mut()
        {
            table.note_tag(&tag.suffix, place);
        }

        match event {
            Event::Alias(anchor) => self.add_alias(anchor, place),
            Event::Scalar(text, style, anchor, _) => {
                self.add_node(Node { place, value: scalar(&text, style) }, anchor)
            }
            Event::SequenceStart(anchor, _) => {
                self.begin_node(place, anchor, Kind::List(Vec::new()))
            }
            Event::MappingStart(anchor, _) => {
                self.begin_node(place, anchor, Kind::Map(OpenTable::default()))
            }
            Event::SequenceEnd | Event::MappingEnd => self.end_node(),
            // The limits of the stream and of its documents.
            _ => Ok(()),
        }
    }

    fn add_alias(&mut self, anchor: usize, place: ImportPlace) -> Result<(), ImportError> {
        let Some(node) = self.anchors.get(&anchor).cloned() else {
            return Err(ImportError::at(place, "an alias is used before its anchor"));
        };
        self.count_copy(&node, place)?;
        self.add_node(Node { place, ..node }, NO_ANCHOR)
    }

    /// Counts the memory for an anchor or an alias. Without a limit, a few lines could expand to
    /// gigabytes.
    fn count_copy(&mut self, node: &Node, place: ImportPlace) -> Result<(), ImportError> {
        self.copied_bytes += node.text_size() + value_count(node) * size_of::<NodeEntry>();
        if self.copied_bytes > EXPANSION_LIMIT {
            return Err(ImportError::at(
                place,
                "the aliases of the YAML expand to more than 16 MiB",
            ));
        }
        Ok(())
    }

    fn begin_node(
        &mut self,
        place: ImportPlace,
        anchor: usize,
        kind: Kind,
    ) -> Result<(), ImportError> {
        check_depth("YAML", self.open.len() + 1, place)?;
        self.open.push(OpenNode { place, anchor, kind });
        Ok(())
    }

    fn end_node(&mut self) -> Result<(), ImportError> {
        let Some(OpenNode { place, anchor, kind }) = self.open.pop() else { return Ok(()) };
        let value = match kind {
            Kind::List(items) => NodeValue::List(items),
            Kind::Map(table) => NodeValue::Map(table.into_entries()),
        };
        self.add_node(Node { place, value }, anchor)
    }

    /// Adds a complete node to the innermost open list or table, or makes it the root.
    fn add_node(&mut self, node: Node, anchor: usize) -> Result<(), ImportError> {
        if anchor != NO_ANCHOR {
            self.count_copy(&node, node.place)?;
            self.anchors.insert(anchor, node.clone());
        }

        match self.open.last_mut().map(|open| &mut open.kind) {
            None if node.is_empty() => {}
            None if self.root.is_some() => {
                let error = ImportError::at(node.place, "a second YAML document begins here");
                return Err(error.with_hint("save each document in a file of its own"));
            }
            None => self.root = Some(node),
            Some(Kind::List(items)) => items.push(node),
            Some(Kind::Map(table)) => table.add(node)?,
        }
        Ok(())
    }
}

fn key_text(node: &Node) -> Result<String, ImportError> {
    if let NodeValue::List(_) | NodeValue::Map(_) = node.value {
        let message = format!("a key must be text, not {}", node.noun());
        return Err(ImportError::at(node.place, message));
    }
    Ok(node.scalar().unwrap_or_default())
}

fn value_count(node: &Node) -> usize {
    1 + match &node.value {
        NodeValue::List(items) => items.iter().map(value_count).sum::<usize>(),
        _ => node.entries().iter().map(|entry| value_count(&entry.node)).sum(),
    }
}

/// The value of an unquoted scalar in the core schema (YAML 1.2.2 §10.3.2).
fn scalar(text: &str, style: ScalarStyle) -> NodeValue {
    if style != ScalarStyle::Plain {
        return NodeValue::Text(text.to_owned());
    }
    match text {
        "" | "~" | "null" | "Null" | "NULL" => NodeValue::Null,
        "true" | "True" | "TRUE" => NodeValue::Flag(true),
        "false" | "False" | "FALSE" => NodeValue::Flag(false),
        _ if text.parse::<f64>().is_ok()
            && text.starts_with(|c: char| c.is_ascii_digit() || c == '-') =>
        {
            NodeValue::Number(text.to_owned())
        }
        _ => NodeValue::Text(text.to_owned()),
    }
}
