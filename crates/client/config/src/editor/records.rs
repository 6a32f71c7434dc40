//! Changes the list `records`. An item is a text, or a table whose key `record` has the text.

use crate::editor::{ConfigEditor, comments, replace_value, set_value, text_of};
use crate::records::record::{option_pairs, removes_option, with_options};
use dynflare_net::text::encoding::from_form;
use itertools::Itertools;
use toml_edit::{Array, ArrayOfTables, InlineTable, Item, Table, TableLike, Value};

const RECORDS: &str = "records";
const RECORD: &str = "record";

/// The maximum length of a list of records on one line, in bytes.
const MAX_LINE: usize = 100;

impl ConfigEditor {
    /// The texts of the records.
    pub fn records(&self) -> Vec<String> {
        let texts: Vec<Option<&str>> = match self.get(&[RECORDS]) {
            Some(Item::ArrayOfTables(tables)) => {
                tables.iter().map(|table| text_in(table)).collect()
            }
            Some(Item::Value(Value::Array(list))) => list.iter().map(record_text).collect(),
            other => vec![other.and_then(Item::as_str)],
        };
        texts.into_iter().flatten().map(str::to_owned).collect()
    }

    /// Adds a record after the others.
    pub fn add_record(&mut self, text: &str) {
        let last_position = match self.record_list() {
            Item::ArrayOfTables(tables) => tables.iter().last().and_then(Table::position),
            item => {
                if let Some(list) = item.as_array_mut() {
                    push_item(list, text);
                }
                return;
            }
        };

        // A table without a position was added before, and has the comments already.
        let below = match last_position {
            Some(_) => comments::take_below_table(&mut self.document, last_position),
            None => String::new(),
        };
        let mut table = Table::from_iter([(RECORD, text)]);
        table.decor_mut().set_prefix(format!("{below}\n"));
        if let Item::ArrayOfTables(tables) = self.record_list() {
            tables.push(table);
        }
    }

    /// Adds a copy of each record for which `text_of_copy` returns a text. A copy of a table has its
    /// keys.
    pub fn copy_records(&mut self, text_of_copy: impl Fn(&str) -> Option<String>) {
        let mut copies = Vec::new();
        self.visit_records(|text, table| {
            let text = text_of_copy(text)?;
            let mut keys = InlineTable::from_iter([(RECORD, text.as_str())]);
            for (key, item) in table.iter().flat_map(|table| table.iter()) {
                keys.entry(key).or_insert(item.as_value()?.clone());
            }
            keys.fmt();
            copies.push((text, keys));
            None
        });

        for (text, keys) in copies.into_iter().unique_by(|(text, _)| text.clone()) {
            self.add_record(&text);
            match self.record_list() {
                Item::ArrayOfTables(tables) => {
                    tables
                        .get_mut(tables.len() - 1)
                        .expect("invariant: it was just added")
                        .extend(keys);
                }
                Item::Value(Value::Array(list)) if keys.len() > 1 => {
                    list.replace(list.len() - 1, keys);
                }
                _ => {}
            }
        }
    }

    /// Replaces the text of each record for which `change` returns another one.
    pub fn change_records(&mut self, change: impl Fn(&str) -> Option<String>) {
        self.visit_records(|text, _| change(text));
    }

    /// Sets the options that `options_for` returns for the text of a record. They are written as in
    /// a record. Each stays where it is, and a new one becomes a key if the record is a table.
    pub fn set_record_options<'o>(&mut self, options_for: impl Fn(&str) -> Option<&'o str>) {
        self.visit_records(|text, table| {
            let options = options_for(text)?;
            let Some(table) = table else { return Some(with_options(text, options)) };

            let mut text = text.to_owned();
            for (key, values) in option_pairs(options).into_group_map().into_iter().sorted() {
                let is_in_text =
                    text.split(['?', '&']).any(|option| option.starts_with(&format!("{key}=")));
                if is_in_text {
                    let option = values.iter().map(|value| format!("{key}={value}")).join("&");
                    text = with_options(&text, &option);
                } else {
                    set_key(table, key, &values);
                }
            }
            Some(text)
        });
    }

    /// Calls `visit` with the text of each record, and with its table if it is one. A returned text
    /// replaces the old one.
    fn visit_records<V>(&mut self, mut visit: V)
    where
        V: FnMut(&str, Option<&mut dyn TableLike>) -> Option<String>,
    {
        let visit_table = |table: &mut dyn TableLike, visit: &mut V| {
            let text = text_in(table)?.to_owned();
            let new = visit(&text, Some(table))?;
            replace_text(table.get_mut(RECORD)?.as_value_mut()?, new);
            Some(())
        };

        match self.record_list() {
            Item::ArrayOfTables(tables) => {
                for table in tables.iter_mut() {
                    visit_table(table, &mut visit);
                }
            }
            item => {
                for value in item.as_array_mut().into_iter().flat_map(Array::iter_mut) {
                    if let Some(table) = value.as_inline_table_mut() {
                        visit_table(table, &mut visit);
                    } else if let Some(new) = value.as_str().and_then(|text| visit(text, None)) {
                        replace_text(value, new);
                    }
                }
            }
        }
    }

    /// Removes records, with the comments on their lines.
    pub fn remove_records(&mut self, is_removed: impl Fn(&str) -> bool) {
        match self.record_list() {
            Item::ArrayOfTables(tables) => {
                let is_removed = |table: &Table| text_in(table).is_some_and(&is_removed);
                let removed =
                    tables.iter().filter(|table| is_removed(table)).cloned().collect_vec();
                tables.retain(|table| !is_removed(table));
                comments::keep_above_tables(&mut self.document, &removed);
            }
            Item::Value(Value::Array(list)) => {
                for index in (0..list.len()).rev() {
                    if list.get(index).and_then(record_text).is_some_and(&is_removed) {
                        remove_item(list, index);
                    }
                }
            }
            Item::None | Item::Value(_) | Item::Table(_) => {}
        }

        // Without tables, the key would disappear, and the file would look like one whose records
        // were forgotten.
        let tables = self.get(&[RECORDS]).and_then(Item::as_array_of_tables);
        if tables.is_some_and(ArrayOfTables::is_empty) {
            self.remove(&[RECORDS]);
            self.set(&[RECORDS], Array::new());
        }
    }

    /// The value of `records`. A missing one and a single text become a list.
    fn record_list(&mut self) -> &mut Item {
        if self.get(&[RECORDS]).is_none_or(Item::is_str) {
            self.set(&[RECORDS], Array::from_iter(self.records()));
        }
        &mut self.document[RECORDS]
    }
}

fn text_in(table: &dyn TableLike) -> Option<&str> {
    table.get(RECORD)?.as_str()
}

/// Replaces a text, and keeps the comments around it. An equal text also keeps its quotes.
fn replace_text(value: &mut Value, text: String) {
    if value.as_str() != Some(&text) {
        replace_value(value, text.into());
    }
}

/// Sets or removes an option in the table of a record. Its values are written as in a record.
fn set_key(table: &mut dyn TableLike, key: &str, values: &[&str]) {
    if values.iter().all(|value| removes_option((key, value))) {
        comments::remove_key(table, key);
        return;
    }

    let is_list = matches!(key, "host_id" | "tags" | "uplink");
    let items =
        values.iter().flat_map(|value| value.split(move |character| is_list && character == ','));
    let items = items.map(from_form).collect_vec();
    let new = match (key, items.as_slice()) {
        ("confirm" | "enforce" | "paused" | "proxied", [text]) => {
            text.parse::<bool>().map_or_else(|_| text.into(), Value::from)
        }
        ("prefix_len" | "ttl", [text]) => {
            text.parse::<i64>().map_or_else(|_| text.into(), Value::from)
        }
        (_, [text]) => text.into(),
        (_, items) => items.iter().collect(),
    };

    set_value(table, key, new);
}

fn record_text(item: &Value) -> Option<&str> {
    item.as_inline_table().map_or_else(|| item.as_str(), |table| text_in(table))
}

/// Gives each item its own line if the list is on one line, and the new text would make that too
/// long.
fn break_long_line(list: &mut Array, text: &str) {
    let begins_line = |item: &Value| text_of(item.decor().prefix()).contains('\n');
    if list.iter().any(begins_line) {
        return;
    }
    let line = list.iter().join(",") + text_of(Some(list.trailing()));
    if list.is_empty() || line.contains('\n') || line.len() + text.len() <= MAX_LINE {
        return;
    }

    for item in list.iter_mut() {
        item.decor_mut().set_prefix("\n  ");
        item.decor_mut().set_suffix("");
    }
    list.set_trailing("\n");
}

/// Appends an item to a list, on a line of its own if the last one has one.
fn push_item(list: &mut Array, text: &str) {
    break_long_line(list, text);

    let mut item = Value::from(text);
    // The spaces and comments before the closing bracket.
    let mut end = text_of(Some(list.trailing())).to_owned();
    let has_comma = list.trailing_comma();
    let mut indent = None;
    if let Some(decor) = list.get_mut(list.len().saturating_sub(1)).map(Value::decor_mut) {
        indent = text_of(decor.prefix()).rsplit_once('\n').map(|(_, indent)| indent.to_owned());
        if !has_comma {
            end.insert_str(0, text_of(decor.suffix()));
            decor.set_suffix("");
        }
    }

    if let (Some(indent), Some(line_end)) = (indent, end.find('\n')) {
        // A comment behind the last item stays there.
        let comment: String = end.drain(..line_end).collect();
        item.decor_mut().set_prefix(format!("{comment}\n{indent}"));
        list.set_trailing_comma(true);
    }
    list.push_formatted(item);
    list.set_trailing(end);
}

/// Removes an item of a list. The comment behind an item is part of the text before the next one.
fn remove_item(list: &mut Array, index: usize) {
    let removed = list.remove(index);
    let before = text_of(removed.decor().prefix());
    let join = |after: &str| match (before.rfind('\n'), after.find('\n')) {
        (Some(line_start), Some(line_end)) => {
            Some(format!("{}{}", &before[..line_start], &after[line_end..]))
        }
        (Some(_), None) => Some(before.to_owned()),
        (None, Some(_)) => Some(after.to_owned()),
        (None, None) => None,
    };
    if let Some(next) = list.get_mut(index) {
        let prefix = join(text_of(next.decor().prefix())).unwrap_or_else(|| before.to_owned());
        next.decor_mut().set_prefix(prefix);
    } else {
        let after = [text_of(removed.decor().suffix()), text_of(Some(list.trailing()))].concat();
        list.set_trailing(join(&after).unwrap_or(after));
    }
}
