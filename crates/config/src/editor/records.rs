//! Changes the list `records`. An item is a text, or a table whose key `record` has the text.

use super::{ConfigEditor, text_of};
use toml_edit::{Array, ArrayOfTables, Item, Table, TableLike, Value};

const RECORDS: &str = "records";
const RECORD: &str = "record";

impl ConfigEditor {
    /// The texts of the records.
    pub fn records(&self) -> Vec<String> {
        let texts: Vec<Option<&str>> = match self.get(&[RECORDS]) {
            Some(Item::ArrayOfTables(tables)) => tables.iter().map(|table| text_in(table)).collect(),
            Some(Item::Value(Value::Array(list))) => list.iter().map(record_text).collect(),
            other => vec![other.and_then(Item::as_str)],
        };
        texts.into_iter().flatten().map(str::to_owned).collect()
    }

    /// Adds a record after the others.
    pub fn add_record(&mut self, text: &str) {
        match self.record_list() {
            Item::ArrayOfTables(tables) => tables.push(Table::from_iter([(RECORD, text)])),
            item => item.as_array_mut().into_iter().for_each(|list| push_item(list, text)),
        }
    }

    /// Replaces the text of each record for which `change` returns another one. If such a record is a table, it loses
    /// `replaced_keys`.
    pub fn change_records(&mut self, replaced_keys: &[&str], change: impl Fn(&str) -> Option<String>) {
        let change_text = |value: &mut Value| {
            let text = value.as_str().and_then(&change)?;
            let decor = value.decor().clone();
            *value = text.into();
            *value.decor_mut() = decor;
            Some(())
        };
        let change_table = |table: &mut dyn TableLike| {
            if table.get_mut(RECORD).and_then(Item::as_value_mut).and_then(change_text).is_some() {
                for key in replaced_keys {
                    table.remove(key);
                }
            }
        };
        match self.record_list() {
            Item::ArrayOfTables(tables) => tables.iter_mut().for_each(|table| change_table(table)),
            item => {
                for value in item.as_array_mut().into_iter().flat_map(Array::iter_mut) {
                    if let Some(table) = value.as_inline_table_mut() {
                        change_table(table);
                    } else {
                        change_text(value);
                    }
                }
            }
        }
    }

    /// Removes records, with the comments on their lines.
    pub fn remove_records(&mut self, is_removed: impl Fn(&str) -> bool) {
        match self.record_list() {
            Item::ArrayOfTables(tables) => tables.retain(|table| !text_in(table).is_some_and(&is_removed)),
            Item::Value(Value::Array(list)) => {
                for index in (0..list.len()).rev() {
                    if list.get(index).and_then(record_text).is_some_and(&is_removed) {
                        remove_item(list, index);
                    }
                }
            }
            Item::None | Item::Value(_) | Item::Table(_) => {}
        }
        // Without tables, the key would disappear, and the file would look like one whose records were forgotten.
        if self.get(&[RECORDS]).and_then(Item::as_array_of_tables).is_some_and(ArrayOfTables::is_empty) {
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

fn record_text(item: &Value) -> Option<&str> {
    item.as_inline_table().map_or_else(|| item.as_str(), |table| text_in(table))
}

/// Appends an item to a list, on a line of its own if the last one has one.
fn push_item(list: &mut Array, text: &str) {
    let mut item = Value::from(text);
    // The spaces and comments before the closing bracket.
    let mut end = text_of(Some(list.trailing())).to_owned();
    let has_comma = list.trailing_comma();
    let mut indent = None;
    if let Some(decor) = list.iter_mut().last().map(Value::decor_mut) {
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
