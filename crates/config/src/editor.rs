//! Creates and changes the text of a configuration file. Comments and layout are kept, and all values are escaped.
//!
//! A path consists of the keys from the top of the file, such as `["providers", "cloudflare", "token"]`. The editor does
//! not check the settings: callers load the result before they save it.

use super::record::full_name;
use dynflare_core::record_notation::{RecordNotation, split_options};
use std::fmt;
use toml_edit::visit_mut::{self, VisitMut};
use toml_edit::{Array, Decor, DocumentMut, Item, RawString, Table, TableLike, Value};

/// The indentation of the items of a new list.
const INDENT: &str = "  ";

/// A configuration file. The default is empty.
#[derive(Clone, Debug, Default)]
pub struct ConfigEditor {
    document: DocumentMut,
    /// Whether lines end with CR LF.
    has_carriage_returns: bool,
    /// A position after all tables.
    end: isize,
}

impl ConfigEditor {
    /// Reads a file. `None` if it is not valid TOML.
    pub fn parse(text: &str) -> Option<Self> {
        Some(Self {
            document: text.replace("\r\n", "\n").parse().ok()?,
            has_carriage_returns: text.contains("\r\n"),
            end: isize::try_from(text.len()).ok()?,
        })
    }

    /// The value or table at a path.
    pub fn get(&self, path: &[&str]) -> Option<&Item> {
        path.iter().try_fold(self.document.as_item(), |item, key| item.get(*key))
    }

    /// The keys of a table.
    pub fn keys(&self, path: &[&str]) -> Vec<&str> {
        let table = self.get(path).and_then(Item::as_table_like);
        table.into_iter().flat_map(TableLike::iter).map(|(key, _)| key).collect()
    }

    /// Sets a value. A new key is the last of its table.
    pub fn set(&mut self, path: &[&str], value: impl Into<Value>) {
        let mut value = value.into();
        if let Some(previous) = self.get(path).and_then(Item::as_value) {
            *value.decor_mut() = previous.decor().clone();
        }
        self.insert(path, Item::Value(value));
    }

    /// Sets a list with a line for each item.
    pub fn set_lines(&mut self, path: &[&str], items: &[String]) {
        let line = |item: &String| Value::from(item).decorated(format!("\n{INDENT}"), "");
        let mut list: Array = items.iter().map(line).collect();
        list.set_trailing_comma(true);
        list.set_trailing("\n");
        self.set(path, list);
    }

    /// Adds an empty table at the end of the file.
    pub fn add_table(&mut self, path: &[&str]) {
        self.append_table(path, Table::new());
    }

    /// Adds a table of another file at the end, with the comments in it. Nothing changes if there is no such table.
    pub fn copy_table(&mut self, other: &Self, path: &[&str]) {
        if let Some(Ok(table)) = other.get(path).cloned().map(Item::into_table) {
            self.append_table(path, table);
        }
    }

    /// Adds a comment directly above a key or a table.
    pub fn comment(&mut self, path: &[&str], text: &str) {
        let lines: Vec<String> = text.lines().map(|line| format!("# {line}\n")).collect();
        self.add_above(path, &lines.concat());
    }

    /// Adds an empty line and a comment above a key.
    pub fn begin_paragraph(&mut self, path: &[&str], text: &str) {
        self.add_above(path, "\n");
        self.comment(path, text);
    }

    /// Adds the records whose names the file does not have, and the options of the others. Returns the records that have
    /// changed the file. `None` if `records` has the wrong type.
    pub fn add_records(&mut self, records: &[String]) -> Option<Vec<String>> {
        let mut list = match self.get(&["records"]) {
            None => Array::new(),
            Some(Item::Value(Value::Array(list))) => list.clone(),
            Some(record) => Array::from_iter([record.as_str()?]),
        };
        let names: Vec<String> = list.iter().filter_map(Value::as_str).map(full_name).collect();
        let mut added = Vec::new();
        for record in records {
            let is_changed = match split_options(record) {
                (_, "") => names.contains(&full_name(record)).then_some(false),
                _ => set_options(&mut list, record),
            };
            if is_changed.is_none() {
                push_item(&mut list, record);
            }
            if is_changed != Some(false) {
                added.push(record.clone());
            }
        }
        if !added.is_empty() {
            self.set(&["records"], list);
        }
        Some(added)
    }

    /// Replaces the strings for which the function returns another one.
    pub fn replace_strings(&mut self, replace: impl Fn(&str) -> Option<String>) {
        StringReplacer(replace).visit_document_mut(&mut self.document);
    }

    fn append_table(&mut self, path: &[&str], mut table: Table) {
        // Comments at the end of the file belong to the lines above them.
        let comments = text_of(Some(self.document.trailing())).trim_end();
        let prefix = match (comments, self.document.is_empty()) {
            ("", true) => String::new(),
            ("", false) => "\n".to_owned(),
            (comments, _) => format!("{comments}\n\n"),
        };
        self.document.set_trailing("");
        table.decor_mut().set_prefix(prefix);
        table.set_dotted(false);
        table.set_implicit(false);
        self.move_to_end(&mut table);
        self.insert(path, Item::Table(table));
    }

    fn move_to_end(&mut self, table: &mut Table) {
        self.end += 1;
        table.set_position(Some(self.end));
        for subtable in table.iter_mut().filter_map(|(_, item)| item.as_table_mut()) {
            self.move_to_end(subtable);
        }
    }

    fn insert(&mut self, path: &[&str], item: Item) {
        let Some((table, key)) = self.parent(path) else { return };
        match table.get_mut(key) {
            // Keeps the comments above the key.
            Some(previous) if previous.is_value() && item.is_value() => *previous = item,
            Some(_) | None => drop(table.insert(key, item)),
        }
    }

    fn add_above(&mut self, path: &[&str], lines: &str) {
        let add = |decor: &mut Decor| decor.set_prefix(format!("{}{lines}", text_of(decor.prefix())));
        match self.parent(path).and_then(|(table, key)| table.get_key_value_mut(key)) {
            Some((_, Item::Table(table))) => add(table.decor_mut()),
            Some((mut key, _)) => add(key.leaf_decor_mut()),
            None => {}
        }
    }

    /// The table that contains a path, and the last key. Tables are created where the path has none.
    fn parent<'p>(&mut self, path: &[&'p str]) -> Option<(&mut dyn TableLike, &'p str)> {
        let (last, keys) = path.split_last()?;
        let mut table: &mut dyn TableLike = self.document.as_table_mut();
        for key in keys {
            if !table.get(key).is_some_and(Item::is_table_like) {
                let mut new = Table::new();
                new.set_implicit(true);
                table.insert(key, Item::Table(new));
            }
            table = table.get_mut(key)?.as_table_like_mut()?;
        }
        Some((table, last))
    }
}

impl fmt::Display for ConfigEditor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = self.document.to_string();
        f.write_str(&if self.has_carriage_returns { text.replace('\n', "\r\n") } else { text })
    }
}

/// Sets the options of a record in the items that stand for the same records. Returns whether one has changed, or `None`
/// if there is no such item.
fn set_options(list: &mut Array, record: &str) -> Option<bool> {
    let ((head, options), name) = (split_options(record), full_name(record));
    let types = |text: &str| Some(RecordNotation::parse(text)?.zone_and_types?.1.text.to_ascii_uppercase());
    // A name without a type stands for its address records.
    let has_addresses =
        |text: &str| types(text).is_none_or(|types| types.split('+').all(|one| matches!(one, "A" | "AAAA")));
    let is_same = |text: &str| {
        split_options(text).0 == head
            || (types(record).is_none() && full_name(text) == name && has_addresses(text))
    };
    let key = |option: &str| option.split('=').next().unwrap_or_default().to_owned();
    let keys: Vec<String> = options.split('&').map(key).collect();
    let mut is_changed = None;
    for item in list.iter_mut() {
        let Some(text) = item.as_str().filter(|text| is_same(text)) else { continue };
        let (item_head, previous) = split_options(text);
        let kept = previous.split('&').filter(|option| !option.is_empty() && !keys.contains(&key(option)));
        let new = format!("{item_head}?{}", kept.chain([options]).collect::<Vec<_>>().join("&"));
        is_changed = is_changed.max(Some(new != text));
        let decor = item.decor().clone();
        *item = new.into();
        *item.decor_mut() = decor;
    }
    is_changed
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

fn text_of(raw: Option<&RawString>) -> &str {
    raw.and_then(RawString::as_str).unwrap_or_default()
}

struct StringReplacer<F>(F);

impl<F: Fn(&str) -> Option<String>> VisitMut for StringReplacer<F> {
    fn visit_value_mut(&mut self, value: &mut Value) {
        if let Some(text) = value.as_str().and_then(&self.0) {
            let decor = value.decor().clone();
            *value = text.into();
            *value.decor_mut() = decor;
        }
        visit_mut::visit_value_mut(self, value);
    }
}

#[cfg(test)]
mod tests;
