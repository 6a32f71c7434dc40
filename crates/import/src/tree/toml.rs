//! Parses TOML with line numbers.

use super::{LineIndex, Node, NodeEntry, NodeValue, check_depth};
use crate::error::ImportError;
use ::toml::Spanned;
use ::toml::de::{DeTable, DeValue};

pub(super) fn read(text: &str) -> Result<Node, ImportError> {
    let lines = LineIndex::new(text);
    let table = DeTable::parse(text).map_err(|error| {
        let line = error.span().map_or(1, |span| lines.line(span.start));
        let message = error.message().lines().next().unwrap_or_default();
        ImportError::at_line(line, format!("invalid TOML: {message}"))
    })?;
    entries(&lines, table.get_ref(), 0).map(|entries| Node { line: 1, value: NodeValue::Map(entries) })
}

fn entries(lines: &LineIndex, table: &DeTable<'_>, depth: usize) -> Result<Vec<NodeEntry>, ImportError> {
    let mut entries = Vec::new();
    for (key, value) in table {
        let line = lines.line(key.span().start);
        let node = node(lines, value, depth + 1)?;
        entries.push(NodeEntry { key: key.get_ref().to_string(), line, node });
    }
    entries.sort_by_key(|entry| entry.line);
    Ok(entries)
}

fn node(lines: &LineIndex, value: &Spanned<DeValue<'_>>, depth: usize) -> Result<Node, ImportError> {
    let line = lines.line(value.span().start);
    check_depth("TOML", depth, line)?;
    let value = match value.get_ref() {
        DeValue::String(text) => NodeValue::Text(text.to_string()),
        DeValue::Integer(number) => NodeValue::Number(number.to_string()),
        DeValue::Float(number) => NodeValue::Number(number.to_string()),
        DeValue::Boolean(flag) => NodeValue::Flag(*flag),
        DeValue::Datetime(time) => NodeValue::Text(time.to_string()),
        DeValue::Array(items) => {
            NodeValue::List(items.iter().map(|item| node(lines, item, depth + 1)).collect::<Result<_, _>>()?)
        }
        DeValue::Table(table) => NodeValue::Map(entries(lines, table, depth)?),
    };
    Ok(Node { line, value })
}
