//! Parses JSON with line numbers. Each value is kept as a slice of the document, so that its
//! position is known.
//!
//! Comments and trailing commas are accepted, as by some of the programs, although RFC 8259 does
//! not permit them.

use crate::error::ImportError;
use crate::place::ImportPlace;
use crate::tree::{LineIndex, Node, NodeEntry, NodeValue, check_depth};
use serde::de::{Deserializer as _, MapAccess, Visitor};
use serde_json::value::RawValue;
use std::fmt;

/// Whether the first character outside comments begins an object or a list of objects.
pub(super) fn is_json(text: &str) -> bool {
    let strict = to_strict(text);
    let begins_value = |rest: &str| rest.trim_start().starts_with(['{', '[', ']', '"']);
    let begin = strict.trim_start();
    begin.starts_with('{') || begin == "[" || begin.strip_prefix('[').is_some_and(begins_value)
}

/// Replaces comments and trailing commas by spaces, so that all positions stay the same.
fn to_strict(text: &str) -> String {
    let mut bytes = text.as_bytes().to_vec();
    // The position of a comma that only spaces and comments have followed so far.
    let mut last_comma = None;
    let mut at = 0;
    while let Some(&byte) = bytes.get(at) {
        if let Some(end) = comment_end(&bytes, at) {
            for byte in bytes[at..end].iter_mut().filter(|byte| **byte != b'\n') {
                *byte = b' ';
            }
            at = end;
            continue;
        }

        match byte {
            b',' => last_comma = Some(at),
            b'}' | b']' => {
                if let Some(comma) = last_comma.take() {
                    bytes[comma] = b' ';
                }
            }
            b'"' => {
                last_comma = None;
                at = closing_quote(&bytes, at);
            }
            byte if byte.is_ascii_whitespace() => {}
            _ => last_comma = None,
        }
        at += 1;
    }
    String::from_utf8(bytes).expect("invariant: only whole characters were replaced")
}

/// The position after a comment, if one begins at `start`.
fn comment_end(bytes: &[u8], start: usize) -> Option<usize> {
    let find = |from: usize, marker: &[u8]| {
        let distance = bytes[from..].windows(marker.len()).position(|window| window == marker)?;
        Some(from + distance)
    };
    match bytes[start..] {
        [b'#', ..] | [b'/', b'/', ..] => Some(find(start, b"\n").unwrap_or(bytes.len())),
        [b'/', b'*', ..] => Some(find(start + 2, b"*/").map_or(bytes.len(), |marker| marker + 2)),
        _ => None,
    }
}

/// The position of the quote that ends the string at `start`. Without one, it is after the text.
pub(crate) fn closing_quote(bytes: &[u8], start: usize) -> usize {
    let mut at = start + 1;
    while bytes.get(at).is_some_and(|byte| *byte != b'"') {
        at += if bytes[at] == b'\\' { 2 } else { 1 };
    }
    at
}

pub(super) fn read(text: &str, start: ImportPlace) -> Result<Node, ImportError> {
    let text = &to_strict(text);
    let document: &RawValue = serde_json::from_str(text).map_err(|error| {
        let found = syntax_error(&error, start);
        // If the document is incomplete, the error is reported in its last line, not after it.
        let last = start.down(text.trim_end().lines().count().saturating_sub(1));
        ImportError { place: found.place.map(|place| place.min(last)), ..found }
    })?;
    Reader { text, lines: LineIndex::new(text, start) }.node(document, 0)
}

fn syntax_error(error: &serde_json::Error, start: ImportPlace) -> ImportError {
    // The message of `serde_json` ends with the position, which is stored separately.
    let message = error.to_string();
    let message = message.split(" at line ").next().unwrap_or_default();
    let place = start.down(error.line().saturating_sub(1));
    if error.is_eof() {
        ImportError::at(place, "the JSON is incomplete")
    } else {
        ImportError::at(place, format!("invalid JSON: {message}"))
    }
}

struct Reader<'t> {
    text: &'t str,
    lines: LineIndex,
}

impl Reader<'_> {
    fn node(&self, raw: &RawValue, depth: usize) -> Result<Node, ImportError> {
        // `piece` is a slice of `text`, so its offset is the difference of the pointers.
        let piece = raw.get();
        let offset = (piece.as_ptr() as usize).wrapping_sub(self.text.as_ptr() as usize);
        let place = self.lines.place(offset);
        check_depth("JSON", depth, place)?;

        let failed = |error: serde_json::Error| syntax_error(&error, place);
        let value = match piece.bytes().next() {
            Some(b'{') => {
                let mut parser = serde_json::Deserializer::from_str(piece);
                let pairs = parser.deserialize_map(PairsVisitor).map_err(failed)?;
                let mut entries = Vec::new();
                for (key, raw) in pairs {
                    let node = self.node(raw, depth + 1)?;
                    entries.push(NodeEntry { key, place: node.place, node });
                }
                NodeValue::Map(entries)
            }
            Some(b'[') => {
                let items: Vec<&RawValue> = serde_json::from_str(piece).map_err(failed)?;
                let nodes = items.into_iter().map(|item| self.node(item, depth + 1));
                NodeValue::List(nodes.collect::<Result<_, _>>()?)
            }
            Some(b'"') => NodeValue::Text(serde_json::from_str(piece).map_err(failed)?),
            Some(b't') => NodeValue::Flag(true),
            Some(b'f') => NodeValue::Flag(false),
            Some(b'n') | None => NodeValue::Null,
            Some(_) => NodeValue::Number(piece.to_owned()),
        };
        Ok(Node { place, value })
    }
}

/// Reads the entries of an object in their order, including duplicate keys.
struct PairsVisitor;

impl<'de> Visitor<'de> for PairsVisitor {
    type Value = Vec<(String, &'de RawValue)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<M: MapAccess<'de>>(self, mut map: M) -> Result<Self::Value, M::Error> {
        let mut pairs = Vec::new();
        while let Some(pair) = map.next_entry()? {
            pairs.push(pair);
        }
        Ok(pairs)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn accepts_comments_and_trailing_commas() {
        let text = "// é\n{ # x\n \"a // b\": [1, /* 2,\n */ 3 , ], \"c\\\"#\": 4,\n}\n";
        let node = read(text, ImportPlace::start_of(0)).expect("the document is valid");
        let NodeValue::Map(entries) = node.value else { panic!("{node:?}") };
        let keys: Vec<(&str, usize)> =
            entries.iter().map(|entry| (entry.key.as_str(), entry.place.line)).collect();
        assert_eq!(keys, [("a // b", 3), ("c\"#", 4)]);
        assert_eq!(entries[0].node.items().len(), 2);
        assert!(
            is_json(text) && is_json("[{}]") && !is_json("[Service]") && !is_json("# {\na: {}")
        );
        assert!(read("{\"a\": 1, , }", ImportPlace::start_of(0)).is_err());
    }
}
