//! Questions at a terminal that supports cursor movement (ECMA-48): a line that can be edited, and
//! a list with a search.

use crate::prompt::PromptError;
use crate::prompt::edited_line::EditedLine;
use crate::prompt::keys::{Key, read_key};
use dynflare_cli_common::terminal;
use dynflare_report::human::StandardStream;
use std::cmp::Reverse;
use std::io::{BufRead, Write};

/// The number of items that are visible at once.
const VISIBLE_ITEMS: usize = 8;

/// The answer starts on a new line if fewer columns are left after the question.
const MIN_COLUMNS: usize = 12;

/// Erases everything from the cursor to the end of the screen.
pub(super) const ERASE_BELOW: &str = "\u{1b}[J";

/// An item of a list.
#[derive(Clone)]
pub(crate) struct ListItem {
    /// The answer if the item is chosen.
    pub(crate) id: &'static str,
    pub(crate) name: String,
}

/// The columns for the answer.
struct AnswerArea {
    start: usize,
    columns: usize,
}

impl AnswerArea {
    /// Prints a question, and returns the area after it.
    fn after(question: &str, output: &mut impl Write) -> Self {
        print(output, question);
        let width = terminal_width();
        match question.chars().count() % width {
            start @ 1.. if width - start >= MIN_COLUMNS => Self { start, columns: width - start },
            _ => {
                print(output, "\n");
                Self { start: 0, columns: width }
            }
        }
    }

    /// The sequence that shows the line.
    fn show(&self, line: &EditedLine) -> String {
        // The last column stays free, because the cursor could move to the next line there.
        let (text, cursor) = line.visible(self.columns - 1);
        format!("{}\u{1b}[K{text}{}", self.move_to(0), self.move_to(cursor))
    }

    /// The sequence that moves the cursor to a column of this area.
    fn move_to(&self, column: usize) -> String {
        format!("\u{1b}[{}G", self.start + column + 1)
    }
}

pub(super) fn print(output: &mut impl Write, text: &str) {
    // Errors are ignored: there is no other place to report them.
    let _ignored = output.write_all(text.as_bytes()).and_then(|()| output.flush());
}

fn terminal_width() -> usize {
    terminal::width(StandardStream::Err).unwrap_or(80).max(MIN_COLUMNS)
}

/// Reads a key that edits the answer or ends it.
fn next_key(input: &mut impl BufRead, line: &EditedLine) -> Result<Key, PromptError> {
    match read_key(input)? {
        None | Some(Key::Cancel) => Err(PromptError::Cancelled),
        Some(Key::EndOfInput) if line.is_empty() => Err(PromptError::Cancelled),
        Some(key) => Ok(key),
    }
}

/// Asks for a line.
pub(super) fn edit_line(
    question: &str,
    input: &mut impl BufRead,
    output: &mut impl Write,
) -> Result<String, PromptError> {
    let area = AnswerArea::after(question, output);
    let mut line = EditedLine::default();
    loop {
        match next_key(input, &line)? {
            Key::Enter => {
                print(output, "\n");
                return Ok(line.text());
            }
            key => line.apply(key),
        }
        print(output, &area.show(&line));
    }
}

/// Asks for an item of a list. `preferred` is selected first, and `no_match` is shown if the search
/// finds nothing.
pub(super) fn choose(
    question: &str,
    items: &[ListItem],
    preferred: &str,
    no_match: &str,
    input: &mut impl BufRead,
    output: &mut impl Write,
) -> Result<&'static str, PromptError> {
    let area = AnswerArea::after(question, output);
    let mut search = ListSearch::new(items, preferred);
    loop {
        let rows = search.rows(no_match);
        print(output, &format!("{}{}", show_below(&rows), area.show(&search.line)));

        let key = next_key(input, &search.line)?;
        if key != Key::Enter {
            search.apply(key);
        } else if let Some(item) = search.matches.get(search.selected) {
            print(output, &format!("{}{ERASE_BELOW}{}\n", area.move_to(0), item.id));
            return Ok(item.id);
        }
    }
}

/// The sequence that shows rows below the cursor, and returns to the cursor's line.
fn show_below(rows: &[String]) -> String {
    let width = terminal_width() - 1;
    let mut screen = String::new();
    for row in rows {
        screen.push_str("\n\u{1b}[K");
        screen.extend(row.chars().take(width));
    }
    format!("{screen}\u{1b}[{}A", rows.len())
}

/// A list, the search text and the selected item.
struct ListSearch<'i> {
    items: &'i [ListItem],
    line: EditedLine,
    matches: Vec<ListItem>,
    selected: usize,
}

impl<'i> ListSearch<'i> {
    fn new(items: &'i [ListItem], preferred: &str) -> Self {
        let selected = items.iter().position(|item| item.id == preferred).unwrap_or_default();
        Self { items, line: EditedLine::default(), matches: items.to_vec(), selected }
    }

    fn apply(&mut self, key: Key) {
        let last = self.matches.len().saturating_sub(1);
        match key {
            Key::Up => self.selected = self.selected.saturating_sub(1),
            Key::Down => self.selected = (self.selected + 1).min(last),
            Key::PageUp => self.selected = self.selected.saturating_sub(VISIBLE_ITEMS),
            Key::PageDown => self.selected = (self.selected + VISIBLE_ITEMS).min(last),
            _ => {
                let before = self.line.text();
                self.line.apply(key);
                if self.line.text() != before {
                    self.search();
                }
            }
        }
    }

    /// Finds the items that contain all words of the search text, the best matches first.
    fn search(&mut self) {
        let text = self.line.text().trim().to_lowercase();
        let rank = |item: &ListItem| {
            let name = item.name.to_lowercase();
            let is_exact = item.id == text || name == text;
            // An exact match comes first, then those that begin with the text.
            Reverse((is_exact, item.id.starts_with(&text) || name.starts_with(&text)))
        };
        let is_match = |item: &&ListItem| {
            let name = item.name.to_lowercase();
            text.split_whitespace().all(|word| item.id.contains(word) || name.contains(word))
        };

        self.matches = self.items.iter().filter(is_match).cloned().collect();
        self.matches.sort_by_key(rank);
        self.selected = 0;
    }

    /// The lines below the question. Their number is always the same.
    fn rows(&self, no_match: &str) -> Vec<String> {
        let width = self.matches.iter().map(|item| item.id.len()).max().unwrap_or_default();
        let first = self.selected / VISIBLE_ITEMS * VISIBLE_ITEMS;
        let row = |(index, item): (usize, &ListItem)| {
            let marker = if index == self.selected { '>' } else { ' ' };
            format!("{marker} {:width$}  {}", item.id, item.name)
        };
        let mut rows: Vec<String> =
            self.matches.iter().enumerate().skip(first).take(VISIBLE_ITEMS).map(row).collect();
        if rows.is_empty() {
            rows.extend(no_match.lines().map(|line| format!("  {line}")));
        }

        rows.resize(VISIBLE_ITEMS, String::new());
        rows.push(format!(
            "{} of {}: type a part of the name, or use the arrow keys; Enter selects",
            self.matches.len(),
            self.items.len()
        ));
        rows
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Cursor;

    const ITEMS: [(&str, &str); 5] = [
        ("cloudflare", "Cloudflare"),
        ("dyn", "Oracle Dyn"),
        ("he", "Hurricane Electric"),
        ("hetzner-cloud", "Hetzner Cloud"),
        ("schlundtech", "SchlundTech"),
    ];

    fn chosen(keys: &str) -> Option<&'static str> {
        let items = ITEMS.map(|(id, name)| ListItem { id, name: name.to_owned() });
        let mut input = Cursor::new(keys.as_bytes());
        choose("Provider: ", &items, "dyn", "no match", &mut input, &mut Vec::new()).ok()
    }

    #[test]
    fn finds_items_by_parts_of_their_names() {
        assert_eq!(chosen("\r"), Some("dyn"));
        assert_eq!(chosen("cloud\r"), Some("cloudflare"));
        assert_eq!(chosen("Cloud HETZ\r"), Some("hetzner-cloud"));
        assert_eq!(chosen("electric\r"), Some("he"));
        // An exact match comes before longer names.
        assert_eq!(chosen("he\r"), Some("he"));
        assert_eq!(chosen("h\x1b[B\r"), Some("hetzner-cloud"));
    }

    #[test]
    fn the_selection_stays_in_the_list_and_enter_needs_a_match() {
        assert_eq!(chosen("\x1b[A\x1b[A\x1b[A\r"), Some("cloudflare"));
        assert_eq!(chosen("\x1b[6~\x1b[B\r"), Some("schlundtech"));
        assert_eq!(chosen("xyz\r\x15cloud\r"), Some("cloudflare"));
        assert_eq!(chosen("xyz\r"), None);
        assert_eq!(chosen("\x04"), None);
        assert_eq!(chosen("cloud\x03"), None);
    }

    #[test]
    fn a_line_can_be_edited() {
        let answer = |keys: &str| {
            let mut screen = Vec::new();
            let answer =
                edit_line("Name: ", &mut Cursor::new(keys.as_bytes()), &mut screen).ok()?;
            // The last keys have shown the whole line.
            let shown = String::from_utf8(screen).expect("text");
            assert!(shown.starts_with("Name: ") && shown.contains(&answer), "{shown}");
            Some(answer)
        };
        assert_eq!(answer("hme\x1b[D\x1b[Do\r").as_deref(), Some("home"));
        assert_eq!(answer("wrong\x15home\x04\r").as_deref(), Some("home"));
        assert_eq!(answer("home"), None);
    }
}
