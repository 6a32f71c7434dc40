//! Keeps comments in their places when keys and tables are removed or added.
//!
//! The parser attaches all comments to the key or table that follows them, also those that belong
//! to the lines above.

use crate::editor::text_of;
use std::collections::BTreeMap;
use toml_edit::visit_mut::{self, VisitMut};
use toml_edit::{DocumentMut, Item, Table, TableLike};

/// Removes a key, and returns its item. The comments above and behind it move to its neighbour.
pub(super) fn remove_key(table: &mut dyn TableLike, key: &str) -> Option<Item> {
    let keys: Vec<String> =
        table.get_values().iter().map(|(path, _)| path[0].get().to_owned()).collect();
    let above = text_of(table.key(key)?.leaf_decor().prefix()).to_owned();
    let removed = table.remove(key)?;

    let behind = removed.as_value().map_or_default(|value| text_of(value.decor().suffix()).trim());
    let lines = format!("{above}{behind}");
    let lines = lines.trim_end();
    if lines.is_empty() {
        return Some(removed);
    }
    let Some(position) = keys.iter().position(|other| other == key) else { return Some(removed) };

    if let Some(mut next) = keys.get(position + 1).and_then(|next| table.key_mut(next)) {
        let prefix = format!("{lines}\n{}", text_of(next.leaf_decor().prefix()));
        next.leaf_decor_mut().set_prefix(prefix);
    } else if let Some(previous) =
        keys[..position].last().and_then(|key| table.get_mut(key)?.as_value_mut())
    {
        let suffix = format!("{}\n{lines}", text_of(previous.decor().suffix()));
        previous.decor_mut().set_suffix(suffix);
    }
    Some(removed)
}

/// Keeps the comments above tables that were removed, except for a paragraph directly above a
/// header, which describes it.
pub(super) fn keep_above_tables(document: &mut DocumentMut, removed: &[Table]) {
    let positions = header_positions(document);
    let mut moved: BTreeMap<Option<isize>, String> = BTreeMap::new();
    for table in removed {
        let prefix = text_of(table.decor().prefix());
        let comments = match prefix.rfind("\n\n") {
            Some(end) => &prefix[..=end],
            None if prefix.starts_with('\n') => "",
            None => prefix,
        };
        if !comments.trim().is_empty() {
            moved.entry(next_header(&positions, table.position())).or_default().push_str(comments);
        }
    }

    change_prefixes(document, |position, prefix| {
        Some(format!("{}{prefix}", moved.get(&position)?))
    });
}

/// Takes the comments that directly follow the table at a position, unless they are directly above
/// the next one.
pub(super) fn take_below_table(document: &mut DocumentMut, position: Option<isize>) -> String {
    let next = next_header(&header_positions(document), position);
    let mut taken = String::new();
    change_prefixes(document, |position, prefix| {
        let begins_with_comment = prefix.trim_start_matches([' ', '\t']).starts_with('#');
        if position != next || !begins_with_comment {
            return None;
        }

        let end = match prefix.find("\n\n") {
            Some(empty_line) => empty_line + 1,
            None if next.is_none() => prefix.len(),
            None => return None,
        };
        taken = format!("{}\n", prefix[..end].trim_end());
        Some(prefix[end..].to_owned())
    });
    taken
}

/// The positions of all headers, sorted.
fn header_positions(document: &mut DocumentMut) -> Vec<isize> {
    let mut positions = Vec::new();
    HeaderVisitor(|table: &mut Table| positions.extend(table.position()))
        .visit_item_mut(document.as_item_mut());
    positions.sort_unstable();
    positions
}

/// The position of the next header. `None` stands for the end of the file.
fn next_header(positions: &[isize], position: Option<isize>) -> Option<isize> {
    positions.get(positions.partition_point(|other| Some(*other) <= position)).copied()
}

/// Replaces the texts above headers, and with the position `None` the one at the end of the file.
fn change_prefixes(
    document: &mut DocumentMut,
    mut change: impl FnMut(Option<isize>, &str) -> Option<String>,
) {
    let change_header = |table: &mut Table| {
        let prefix = table
            .position()
            .and_then(|position| change(Some(position), text_of(table.decor().prefix())));
        if let Some(prefix) = prefix {
            table.decor_mut().set_prefix(prefix);
        }
    };
    HeaderVisitor(change_header).visit_item_mut(document.as_item_mut());

    if let Some(trailing) = change(None, text_of(Some(document.trailing()))) {
        document.set_trailing(trailing);
    }
}

/// Calls a function for each table that is written with a header.
struct HeaderVisitor<F>(F);

impl<F: FnMut(&mut Table)> VisitMut for HeaderVisitor<F> {
    fn visit_table_mut(&mut self, table: &mut Table) {
        if !table.is_implicit() && !table.is_dotted() {
            self.0(table);
        }
        visit_mut::visit_table_mut(self, table);
    }
}
