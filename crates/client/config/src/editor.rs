//! Creates and changes the text of a configuration file. Comments and layout are kept, and all
//! values are escaped.
//!
//! A path consists of the keys from the top of the file, such as
//! `["providers", "cloudflare", "token"]`. The editor does not check the settings: callers load the
//! result before they save it.

mod comments;
mod records;
#[cfg(feature = "setup")]
pub(crate) mod separate_secrets;

use dynflare_net::text::encoding::decode_text;
use itertools::Itertools;
use std::fmt;
use toml_edit::visit::Visit;
use toml_edit::visit_mut::{self, VisitMut};
use toml_edit::{Decor, DocumentMut, Formatted, Item, RawString, Table, TableLike, Value};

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

    /// Reads a file in any encoding that a configuration can have.
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let text = decode_text(bytes);
        // Outside of comments and texts, TOML allows no non-breaking spaces.
        Self::parse(&text).or_else(|| Self::parse(&text.replace('\u{a0}', " ")))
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
        if let Some((table, key)) = self.parent(path) {
            set_value(table, key, value.into());
        }
    }

    /// Adds an empty table at the end of the file.
    pub fn add_table(&mut self, path: &[&str]) {
        self.append_table(path, Table::new());
    }

    /// Adds a table of another file at the end, with the comments in it. Nothing changes if there
    /// is no such table.
    pub fn copy_table(&mut self, other: &Self, path: &[&str]) {
        self.copy_table_to(other, path, path);
    }

    /// The same with another path in this file.
    pub fn copy_table_to(&mut self, other: &Self, from: &[&str], to: &[&str]) {
        if let Some(Ok(table)) = other.get(from).cloned().map(Item::into_table) {
            self.append_table(to, table);
        }
    }

    /// Removes a value or a table. The comments around a value stay, and so do those that are not
    /// directly above a table.
    pub fn remove(&mut self, path: &[&str]) {
        if self.get(path).is_none() {
            return;
        }
        let removed = self.parent(path).and_then(|(table, key)| comments::remove_key(table, key));
        if let Some(Item::Table(table)) = removed {
            comments::keep_above_tables(&mut self.document, &[table]);
        }
    }

    /// Gives a file without settings its first one. Its comments stay at the top.
    pub fn begin(&mut self, key: &str, value: impl Into<Value>) {
        let comments = text_of(Some(self.document.trailing()))
            .lines()
            .map(|line| format!("{line}\n"))
            .join("");
        self.document.set_trailing("");
        self.set(&[key], value);
        self.add_above(&[key], &comments);
    }

    /// Adds a comment directly above a key or a table.
    pub fn comment(&mut self, path: &[&str], text: &str) {
        let lines = text.lines().map(|line| format!("# {line}\n")).join("");
        self.add_above(path, &lines);
    }

    /// Adds an empty line and a comment above a key.
    pub fn begin_paragraph(&mut self, path: &[&str], text: &str) {
        self.add_above(path, "\n");
        self.comment(path, text);
    }

    /// All values that are strings.
    pub fn strings(&self) -> Vec<String> {
        let mut strings = StringCollector(Vec::new());
        strings.visit_document(&self.document);
        strings.0
    }

    /// Replaces the strings for which the function returns another one.
    pub fn replace_strings(&mut self, replace: impl Fn(&str) -> Option<String>) {
        StringReplacer(replace).visit_document_mut(&mut self.document);
    }

    /// The same for the value at a path.
    pub fn replace_strings_in(&mut self, path: &[&str], replace: impl Fn(&str) -> Option<String>) {
        if self.get(path).is_some()
            && let Some(item) = self.parent(path).and_then(|(table, key)| table.get_mut(key))
        {
            StringReplacer(replace).visit_item_mut(item);
        }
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
        if let Some((parent, key)) = self.parent(path) {
            parent.insert(key, Item::Table(table));
        }
    }

    fn move_to_end(&mut self, table: &mut Table) {
        self.end += 1;
        table.set_position(Some(self.end));
        for subtable in table.iter_mut().filter_map(|(_, item)| item.as_table_mut()) {
            self.move_to_end(subtable);
        }
    }

    fn add_above(&mut self, path: &[&str], lines: &str) {
        // Before TOML 1.1, an inline table cannot contain line breaks.
        let is_inline = |length| self.get(&path[..length]).is_some_and(Item::is_inline_table);
        if (1..path.len()).any(is_inline) {
            return;
        }

        let add =
            |decor: &mut Decor| decor.set_prefix(format!("{}{lines}", text_of(decor.prefix())));
        match self.parent(path).and_then(|(table, key)| table.get_key_value_mut(key)) {
            Some((_, Item::Table(table))) => add(table.decor_mut()),
            Some((mut key, _)) => add(key.leaf_decor_mut()),
            None => {}
        }
    }

    /// The table that contains a path, and the last key. Tables are created where the path has
    /// none.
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

fn text_of(raw: Option<&RawString>) -> &str {
    raw.and_then(RawString::as_str).unwrap_or_default()
}

/// Sets the value of a key. The comments above the key and around a previous value stay.
fn set_value(table: &mut dyn TableLike, key: &str, new: Value) {
    if let Some(value) = table.get_mut(key).and_then(Item::as_value_mut) {
        replace_value(value, new);
    } else {
        table.insert(key, Item::Value(new));
    }
}

fn replace_value(value: &mut Value, mut new: Value) {
    *new.decor_mut() = value.decor().clone();
    *value = new;
}

struct StringCollector(Vec<String>);

impl Visit<'_> for StringCollector {
    fn visit_string(&mut self, text: &Formatted<String>) {
        self.0.push(text.value().clone());
    }
}

struct StringReplacer<F>(F);

impl<F: Fn(&str) -> Option<String>> VisitMut for StringReplacer<F> {
    fn visit_value_mut(&mut self, value: &mut Value) {
        if let Some(text) = value.as_str().and_then(&self.0) {
            replace_value(value, text.into());
        }
        visit_mut::visit_value_mut(self, value);
    }
}

#[cfg(test)]
mod tests;
