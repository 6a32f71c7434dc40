//! Filters JSON. The members of an object are sorted by their keys.

use crate::debug_log::filter::long_lists::shorten;
use crate::debug_log::filter::names::Mention;
use crate::debug_log::filter::{DebugFilter, Disclosure, MAX_BODY};
use serde_json::Value;

/// An item of an array, or a member of an object with its key.
type Item<'v> = (Option<&'v str>, &'v Value);

impl DebugFilter {
    /// Filters a JSON text. An invalid one only gets a placeholder, because it is unknown which of
    /// its parts are values. The parser also rejects deep nesting.
    pub(super) fn json(&self, text: &str, around: Disclosure) -> String {
        match serde_json::from_str(text) {
            Ok(value) => {
                let mut writer = JsonWriter { filter: self, around, shown: String::new() };
                writer.write(&value, around);
                writer.shown
            }
            Err(error) => format!("(invalid JSON, {} bytes: {error})", text.len()),
        }
    }
}

struct JsonWriter<'f> {
    filter: &'f DebugFilter,
    /// What all values of this body may show.
    around: Disclosure,
    shown: String,
}

impl JsonWriter<'_> {
    /// `disclosure` is that of the nearest key.
    fn write(&mut self, value: &Value, disclosure: Disclosure) {
        match value {
            Value::Null | Value::Bool(_) => self.shown += &value.to_string(),
            Value::Number(number) => {
                self.shown += &self.filter.value(&number.to_string(), disclosure);
            }
            Value::String(text) => self.shown += &quote(&self.filter.value(text, disclosure)),
            Value::Array(items) => {
                let items = items.iter().map(|item| (None, item)).collect();
                let (items, omitted) = shorten(items, |item| self.mention_in(*item));
                self.write_items(['[', ']'], &items, omitted, disclosure);
            }
            Value::Object(members) => {
                let items = members.iter().map(|(key, item)| (Some(key.as_str()), item)).collect();
                // Some APIs return their records as an object, with the IDs as its keys.
                let (items, omitted) = if members.values().all(Value::is_object) {
                    shorten(items, |item| self.mention_in(*item))
                } else {
                    (items, 0)
                };
                self.write_items(['{', '}'], &items, omitted, disclosure);
            }
        }
    }

    fn write_items(
        &mut self,
        [opening, closing]: [char; 2],
        items: &[Item<'_>],
        omitted: usize,
        mut disclosure: Disclosure,
    ) {
        self.shown.push(opening);
        for (index, (key, value)) in items.iter().enumerate() {
            if self.shown.len() > MAX_BODY {
                return;
            }
            if index > 0 {
                self.shown.push(',');
            }
            if let Some(key) = key {
                self.shown.extend([&quote(&self.filter.key(key)), ":"]);
                disclosure = self.filter.disclosure_of(key, self.around);
            }
            self.write(value, disclosure);
        }

        if omitted > 0 {
            self.shown.extend([",(", &omitted.to_string(), " more)"]);
        }
        self.shown.push(closing);
    }

    fn mention_in(&self, (key, value): Item<'_>) -> Mention {
        let names = &self.filter.names;
        let in_value = match value {
            Value::String(text) => Some(names.mention_in(text)),
            Value::Array(items) => items.iter().map(|item| self.mention_in((None, item))).max(),
            Value::Object(members) => {
                members.values().map(|item| self.mention_in((None, item))).max()
            }
            Value::Null | Value::Bool(_) | Value::Number(_) => None,
        };
        in_value.max(key.map(|key| names.mention_in(key))).unwrap_or_default()
    }
}

fn quote(text: &str) -> String {
    format!("\"{}\"", text.replace('"', "\\\""))
}
