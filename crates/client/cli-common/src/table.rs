//! Tables as text: columns two spaces apart, without borders. On a terminal, cells are wrapped to
//! fit its width. Lines only break between words. A word that is too long for the terminal is not
//! broken, and neither is a command in backquotes.

use crate::terminal;
use dynflare_messages::shell::unbroken_words;
use dynflare_report::human::StandardStream;
use dynflare_report::style::{self, Style};
use itertools::Itertools;
use std::iter;

/// The minimum width. The text would be unreadable on a narrower terminal.
const MIN_WIDTH: usize = 40;

/// The number of spaces between two columns.
const GAP: usize = 2;

/// The minimum width of a column whose cells are wrapped.
const MIN_COLUMN: usize = 16;

/// Formats rows under their headings, for the width of the terminal.
pub fn table(headings: &[&str], rows: Vec<Vec<String>>) -> String {
    layout(headings, rows, terminal::width(StandardStream::Out))
}

/// Wraps a sentence to the width of the terminal.
pub fn wrap_text_to_terminal(text: &str) -> String {
    wrap_text(text, terminal::width(StandardStream::Out))
}

/// Wraps a help text to the width of the terminal.
pub fn wrap_help_to_terminal(help: &str) -> String {
    match terminal::width(StandardStream::Out) {
        Some(width) => wrap_help(help, width.max(MIN_WIDTH)),
        None => help.to_owned(),
    }
}

/// In a line such as `--json  Print JSON`, the description follows a gap. It continues in its own
/// column, unless that would be too narrow.
fn wrap_help(help: &str, width: usize) -> String {
    let wrap_line = |line: &str| {
        let description = line.rsplit("  ").next().unwrap_or(line);
        let name = &line[..line.len() - description.len()];
        let column = style::width(name);
        if column + MIN_COLUMN > width {
            return wrap(line, width, GAP).join("\n");
        }

        let line_break = format!("\n{:column$}", "");
        format!("{name}{}", wrap(description, width - column, 0).join(&line_break))
    };
    help.split('\n').map(wrap_line).join("\n")
}

/// Formats rows for the given width, or without a limit.
fn layout(headings: &[&str], mut rows: Vec<Vec<String>>, width: Option<usize>) -> String {
    let width = width.map_or(usize::MAX, |width| width.max(MIN_WIDTH));
    let headings = headings.iter().map(|heading| heading.to_uppercase()).collect_vec();
    let has_headings = !headings.is_empty();
    if has_headings {
        rows.insert(0, headings);
    }

    if !has_headings || total_width(&widths(&rows, style::width)) > width {
        // Empty columns are removed first.
        let lengths = widths(&rows[usize::from(has_headings)..], str::len);
        let is_visible =
            |column| column == 0 || lengths.get(column).is_some_and(|length| *length > 0);
        for row in &mut rows {
            let cells = row.drain(..).enumerate().filter(|(column, _)| is_visible(*column));
            *row = cells.map(|(_, cell)| cell).collect();
        }
    }
    let natural = widths(&rows, style::width);
    let longest_words = widths(&rows, longest_word);
    let limited = |limit: usize| -> Vec<usize> {
        natural
            .iter()
            .zip(&longest_words)
            .map(|(natural, word)| (*natural).min(limit.max(*word)))
            .collect()
    };
    let widths = if total_width(&natural) <= width {
        Some(natural.clone())
    } else {
        (MIN_COLUMN..width).rev().map(limited).find(|widths| total_width(widths) <= width)
    };
    let joined = |row: &[String]| row.iter().filter(|cell| !cell.is_empty()).join("  ");
    let mut lines = match widths {
        Some(widths) => rows.iter().flat_map(|row| align(row, &widths)).collect(),
        None if has_headings => blocks(&rows[0], &rows[1..], width),
        None => rows.iter().flat_map(|row| wrap(&joined(row), width, 4)).collect(),
    };
    if let Some(heading) = lines.first_mut().filter(|_| has_headings) {
        *heading = Style::Strong.paint(&heading);
    }
    lines.join("\n")
}

/// The width of each column: the maximum of its cells.
fn widths(rows: &[Vec<String>], width_of: fn(&str) -> usize) -> Vec<usize> {
    let columns = rows.iter().map(Vec::len).max().unwrap_or(0);
    let width = |column: usize| {
        rows.iter().filter_map(|row| row.get(column)).map(|cell| width_of(cell)).max()
    };
    (0..columns).map(|column| width(column).unwrap_or(0)).collect()
}

fn total_width(widths: &[usize]) -> usize {
    widths.iter().sum::<usize>() + GAP * widths.len().saturating_sub(1)
}

/// The longest word of a cell, including the indentation.
fn longest_word(cell: &str) -> usize {
    let indent = indentation(cell);
    unbroken_words(cell).into_iter().map(style::width).max().unwrap_or(0) + indent
}

/// The lines of a row. Each cell is wrapped to the width of its column.
fn align(row: &[String], widths: &[usize]) -> Vec<String> {
    let cells: Vec<Vec<String>> =
        row.iter().zip(widths).map(|(cell, width)| wrap(cell, *width, 0)).collect();
    let height = cells.iter().map(Vec::len).max().unwrap_or(0);
    let line = |number: usize| {
        let mut line = String::new();
        for (cell, width) in cells.iter().zip(widths) {
            let piece = cell.get(number).map_or("", String::as_str);
            line.push_str(piece);
            line.extend(iter::repeat_n(' ', (width + GAP).saturating_sub(style::width(piece))));
        }
        line.trim_end().to_owned()
    };
    (0..height).map(line).collect()
}

/// Formats each row as a block: the first cell, and below it the other non-empty cells with their
/// headings.
fn blocks(headings: &[String], rows: &[Vec<String>], width: usize) -> Vec<String> {
    let label_width =
        headings.iter().skip(1).map(|heading| heading.chars().count()).max().unwrap_or(0);
    let mut lines = vec![headings.first().cloned().unwrap_or_default()];
    for row in rows {
        let mut cells = headings.iter().zip(row);
        lines.extend(
            cells.next().filter(|(_, cell)| !cell.is_empty()).map(|(_, cell)| cell.clone()),
        );
        for (heading, cell) in cells.filter(|(_, cell)| !cell.is_empty()) {
            for (index, line) in
                wrap(cell, width.saturating_sub(label_width + 6), 0).into_iter().enumerate()
            {
                let name = if index == 0 { heading.to_lowercase() } else { String::new() };
                lines.push(format!("    {name:label_width$}  {line}"));
            }
        }
    }
    lines
}

/// Wraps each line of a text at the width of a terminal. Continuation lines are indented.
pub(crate) fn wrap_text(text: &str, width: Option<usize>) -> String {
    let Some(width) = width.map(|width| width.max(MIN_WIDTH)) else { return text.to_owned() };
    text.split('\n').flat_map(|line| wrap(line, width, 2)).join("\n")
}

/// Breaks a line between words, so that each piece has at most `width` characters. All pieces have
/// the indentation of the line, and those after the first one `hanging` more spaces.
fn wrap(line: &str, width: usize, hanging: usize) -> Vec<String> {
    let indent = indentation(line);
    let mut lines: Vec<String> = Vec::new();
    let mut length = 0;
    for word in unbroken_words(&line[indent..]) {
        let word_length = style::width(word);
        match lines.last_mut() {
            Some(last) if length + 1 + word_length <= width => {
                last.push(' ');
                last.push_str(word);
                length += 1 + word_length;
            }
            _ => {
                let indent = indent + if lines.is_empty() { 0 } else { hanging };
                lines.push(format!("{:indent$}{word}", ""));
                length = indent + word_length;
            }
        }
    }
    // Two words may be separated by several blanks.
    lines.iter().map(|line| line.trim_end().to_owned()).collect()
}

fn indentation(line: &str) -> usize {
    line.len() - line.trim_start_matches(' ').len()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows() -> Vec<Vec<String>> {
        let row = |cells: [&str; 4]| cells.map(str::to_owned).to_vec();
        vec![
            row([
                "ipify",
                "ipify",
                "",
                "the server did not answer in time, and no reason is known",
            ]),
            row(["akamai", "Akamai", "", "203.0.113.7"]),
        ]
    }

    const HEADINGS: [&str; 4] = ["service", "operator", "note", "answer"];

    fn plain_layout(headings: &[&str], rows: Vec<Vec<String>>, width: Option<usize>) -> String {
        style::plain(&layout(headings, rows, width))
    }

    #[test]
    fn columns_are_aligned_and_lines_have_no_trailing_blanks() {
        let rows = vec![
            vec!["a".to_owned(), "long one".to_owned()],
            vec!["bbbb".to_owned(), String::new()],
        ];
        assert_eq!(
            plain_layout(&["id", "what"], rows.clone(), None),
            "ID    WHAT\na     long one\nbbbb"
        );
        assert_eq!(plain_layout(&[], rows, Some(80)), "a     long one\nbbbb");
    }

    #[test]
    fn wraps_cells_between_words_and_removes_empty_columns() {
        for width in [40, 60, 79] {
            let text = plain_layout(&HEADINGS, rows(), Some(width));
            assert!(text.lines().all(|line| line.chars().count() <= width), "{width}:\n{text}");
            assert!(!text.contains("NOTE"), "an empty column is removed:\n{text}");
            for word in ["ipify", "Akamai", "203.0.113.7", "server", "known"] {
                assert!(
                    text.split_whitespace().any(|other| other == word),
                    "{word} at {width}:\n{text}"
                );
            }
        }
        assert!(plain_layout(&HEADINGS, rows(), Some(200)).contains("NOTE"));
    }

    #[test]
    fn shows_rows_as_blocks_if_the_columns_do_not_fit() {
        let headings =
            ["  source", "operator", "kind", "country", "votes", "family", "last success"];
        let cells =
            ["  dns:o-o.myaddr.l.google.com", "Google", "dns", "US", "no", "IPv4", "3 min ago"];
        let text = plain_layout(&headings, vec![cells.map(str::to_owned).to_vec()], Some(60));
        let expected = "  SOURCE\n  dns:o-o.myaddr.l.google.com\n    operator      Google\n    \
                        kind          dns\n    country       US\n    votes         no\n    \
                        family        IPv4\n    last success  3 min ago";
        assert_eq!(text, expected);
    }

    #[test]
    fn rows_without_headings_are_wrapped_like_text_if_they_do_not_fit() {
        let cells = [
            "  a-very-long-name.of-a-host.example.org",
            "AAAA",
            "2001:db8:1234:5678:9abc:def0:1234:5678",
        ];
        let text = plain_layout(&[], vec![cells.map(str::to_owned).to_vec()], Some(50));
        assert_eq!(text, format!("{}  AAAA\n      {}", cells[0], cells[2]));
    }

    #[test]
    fn a_description_in_the_help_continues_in_its_column() {
        let help = "Options:\n\n      --json  Print JSON instead of text, for scripts\n  -q  Quiet";
        let expected = "Options:\n\n      --json  Print JSON instead of\n              text, for \
                        scripts\n  -q  Quiet";
        assert_eq!(wrap_help(help, 40), expected);
        assert_eq!(wrap_help(help, 80), help);
    }

    #[test]
    fn wraps_text_between_words_with_indented_continuation_lines() {
        let text = "error: cannot update the record\n  hint: create a token: \
                    https://dash.example.com/profile/api-tokens";
        let expected = "error: cannot update the record\n  hint: create a token:\n    \
                        https://dash.example.com/profile/api-tokens";
        assert_eq!(wrap_text(text, Some(40)), expected);
        assert_eq!(
            wrap_text(text, Some(10)),
            expected,
            "a narrower terminal is treated as 40 columns wide"
        );
        assert_eq!(wrap_text(text, None), text);
        let painted = format!("x: {}", Style::Good.paint("a b c d"));
        assert_eq!(wrap(&painted, 10, 0), [painted], "colours have no width");
    }
}
