//! Decides which parts of a configuration may be shown.
//!
//! A diagnostic quotes a line, which may contain a secret: as the value of a known or a misspelled
//! key, next to another value, or in a file that is not TOML. Therefore this module does not rely
//! on the parser. It scans the text by the rules of TOML, tolerates all errors, and only shows what
//! is known to be harmless: names, punctuation, and the values of some keys, without the secrets
//! that even these may contain ([`crate::values::secret_detection`]). Everything else is hidden, including
//! comments.

use crate::file::known_keys::KNOWN_KEYS;
use crate::values::secret_detection::{is_secret_instead_of_path, secret_ranges};
use std::iter;
use std::ops::Range;

/// Whether the value of a key may be shown.
pub(crate) fn is_harmless(key: &str) -> bool {
    KNOWN_KEYS.is_harmless(key)
}

/// Whether the value of a known key is hidden.
pub(crate) fn is_secret(key: &str) -> bool {
    KNOWN_KEYS.is_secret(key)
}

/// Whether the value of a key is read as plain text. The values of `body` and `command` are still
/// hidden, because a request or a command line may contain a password.
pub(crate) fn is_text_key(key: &str) -> bool {
    is_harmless(key) || matches!(key, "body" | "command")
}

/// Whether a table with this name contains secrets under any key.
pub(crate) fn is_secret_table(key: &str) -> bool {
    matches!(key, "credentials" | "headers" | "secrets")
}

/// Whether the text only refers to a secret. `cmd:` is not included, because a command line may
/// contain a secret itself.
pub(crate) fn is_reference(text: &str) -> bool {
    match text.strip_prefix("file:") {
        Some(path) => !is_secret_instead_of_path(path.trim()),
        None => text.starts_with("env:") || text.starts_with("credential:"),
    }
}

/// The ranges of `text` that must be hidden, in order. No range includes a line break, so that line
/// numbers do not change.
pub(crate) fn hidden_ranges(text: &str) -> Vec<Range<usize>> {
    let mut scanner =
        Scanner { text, position: 0, depth: 0, in_secret_table: false, visible: Vec::new() };
    while scanner.position < text.len() {
        scanner.statement();
    }

    // Everything between the visible ranges is hidden.
    let mut hidden = Vec::new();
    let mut position = 0;
    for visible in scanner.visible.into_iter().chain(iter::once(text.len()..text.len())) {
        for line in text[position..visible.start].split_inclusive('\n') {
            let start = position + line.len() - line.trim_start().len();
            let end = start + line.trim().len();
            if start < end {
                hidden.push(start..end);
            }
            position += line.len();
        }
        position = visible.end;
    }
    hidden
}

/// The maximum nesting of brackets. The rest of a text with deeper nesting is hidden.
const MAX_DEPTH: usize = 64;

struct Scanner<'t> {
    text: &'t str,
    position: usize,
    depth: usize,
    /// Whether the current position is inside a table with secrets.
    in_secret_table: bool,
    /// The ranges that may be shown, in order.
    visible: Vec<Range<usize>>,
}

impl<'t> Scanner<'t> {
    fn remaining(&self) -> &'t str {
        &self.text[self.position..]
    }

    fn next(&self) -> Option<char> {
        self.remaining().chars().next()
    }

    fn skip(&mut self, mut is_skipped: impl FnMut(char) -> bool) {
        self.position +=
            self.remaining().find(|c| !is_skipped(c)).unwrap_or(self.remaining().len());
    }

    fn skip_blanks(&mut self) {
        self.skip(|c| matches!(c, ' ' | '\t'));
    }

    /// Shows a range unless it is empty.
    fn show(&mut self, range: Range<usize>) {
        if !range.is_empty() {
            self.visible.push(range);
        }
    }

    /// Shows a range without the secrets that it contains.
    fn show_text(&mut self, range: Range<usize>) {
        let mut position = range.start;
        for hidden in secret_ranges(&self.text[range.clone()]) {
            self.show(position..range.start + hidden.start);
            position = range.start + hidden.end;
        }
        self.show(position..range.end);
    }

    /// Skips and shows a character, if it is the next one.
    fn accept(&mut self, character: char) -> bool {
        let is_next = self.next() == Some(character);
        if is_next {
            self.show(self.position..self.position + character.len_utf8());
            self.position += character.len_utf8();
        }
        is_next
    }

    /// Reads the header of a table, or a key and its value. The rest of the line is hidden.
    fn statement(&mut self) {
        self.skip(char::is_whitespace);
        if self.accept('[') {
            self.accept('[');
            // Strings in brackets are a list without its key.
            let is_list = matches!(self.next(), Some('"' | '\''));
            self.in_secret_table = if is_list {
                false
            } else {
                let (_, is_secret) = self.name();
                is_secret
            };
            while self.accept(']') {}
        } else if let Some(key) = self.key() {
            self.value(&key);
            self.skip_blanks();
            // A bracket without its counterpart.
            while self.accept(']') || self.accept('}') {}
        }
        self.skip(|c| !matches!(c, '\n' | '#'));
        self.comment();
    }

    /// Skips and hides a comment: it may contain a disabled setting or a private note.
    fn comment(&mut self) {
        if self.accept('#') {
            self.skip(|c| c != '\n');
        }
    }

    /// Reads a dotted name. Returns its last part, and whether any part is the name of a table with
    /// secrets.
    fn name(&mut self) -> (String, bool) {
        let mut in_secret_table = false;
        loop {
            self.skip_blanks();
            let start = self.position;
            match self.next() {
                Some(quote @ ('"' | '\'')) => self.skip_string(quote),
                _ => {
                    self.skip(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-'));
                }
            }
            self.show_text(start..self.position);
            let part = self.text[start..self.position].trim_matches(['"', '\'']);
            in_secret_table |= is_secret_table(part);
            self.skip_blanks();
            if !self.accept('.') {
                return (part.to_owned(), in_secret_table);
            }
        }
    }

    /// Reads a key, including the `=` or, as in other formats, the `:` after it. Text without
    /// either is not a key, and neither is an unknown name before a `:`. In these cases, at most a
    /// known name is shown.
    fn key(&mut self) -> Option<String> {
        let previous_length = self.visible.len();
        let (name, in_secret_table) = self.name();
        if self.next() != Some('=') && !is_harmless(&name) && !is_secret(&name) {
            self.visible.truncate(previous_length);
            return None;
        }

        let start = self.position;
        self.skip(|c| matches!(c, '=' | ':' | ' ' | '\t'));
        self.show(start..self.position);
        if !self.text[start..self.position].contains(['=', ':']) {
            return None;
        }
        Some(if in_secret_table { "secrets".to_owned() } else { name })
    }

    fn value(&mut self, key: &str) {
        let is_visible = !self.in_secret_table && is_harmless(key);
        let start = self.position;
        match self.next() {
            Some(quote @ ('"' | '\'')) => {
                self.skip_string(quote);
                let end = self.position - 1;
                let is_closed = start < end && self.text[..self.position].ends_with(quote);
                // The quotes are shown, so that the structure of the line stays visible.
                self.show(start..start + 1);
                if is_closed {
                    let content = &self.text[start + 1..end];
                    // After an error, a string over several lines may include lines that do not
                    // belong to it.
                    if (is_visible || is_reference(content)) && !content.contains('\n') {
                        self.show_text(start + 1..end);
                    }
                    self.show(end..self.position);
                }
            }
            Some('[') => self.items('[', ']', |scanner| scanner.value(key)),
            Some('{') => {
                let previous = self.in_secret_table;
                self.in_secret_table = previous || is_secret_table(key);
                self.items('{', '}', |scanner| match scanner.key() {
                    Some(key) => scanner.value(&key),
                    None => scanner.skip(|c| !matches!(c, ',' | '}' | '\n')),
                });
                self.in_secret_table = previous;
            }
            _ => {
                self.skip(|c| !c.is_whitespace() && !matches!(c, ',' | ']' | '}' | '#'));
                if is_visible || matches!(&self.text[start..self.position], "true" | "false") {
                    self.show_text(start..self.position);
                }
            }
        }
    }

    /// Reads the items between brackets, which may span several lines.
    fn items(&mut self, opening: char, closing: char, mut item: impl FnMut(&mut Self)) {
        if self.depth == MAX_DEPTH {
            self.position = self.text.len();
            return;
        }

        self.accept(opening);
        self.depth += 1;
        loop {
            let end = self.position;
            self.skip(char::is_whitespace);
            let Some(next) = self.next() else { break };
            if self.starts_statement(closing) {
                self.position = end;
                break;
            }

            let start = self.position;
            match next {
                '#' => self.comment(),
                _ if self.accept(closing) => break,
                // A separator, or the wrong bracket.
                ',' | ']' | '}' => {
                    self.accept(next);
                }
                _ => item(self),
            }
            if self.position == start {
                self.position += next.len_utf8();
            }
        }
        self.depth -= 1;
    }

    /// Whether the next item is really the header of a table or a key. In this case, a bracket was
    /// not closed, and a new statement begins.
    fn starts_statement(&mut self, closing: char) -> bool {
        let name = self.remaining().trim_start_matches('[');
        if name.len() < self.remaining().len() {
            let is_line_start =
                self.text[..self.position].trim_end_matches([' ', '\t']).ends_with('\n');
            return is_line_start && name.starts_with(|c: char| c.is_ascii_alphabetic());
        }

        let (position, visible) = (self.position, self.visible.len());
        let is_key = closing == ']' && self.key().is_some();
        self.position = position;
        self.visible.truncate(visible);
        is_key
    }

    /// Skips a string of any of TOML's four kinds. If it is not closed, it ends with its line, or
    /// with the text.
    fn skip_string(&mut self, quote: char) {
        let triple_quote: String = [quote; 3].iter().collect();
        let (delimiter, is_multiline) = if self.remaining().starts_with(&triple_quote) {
            (triple_quote, true)
        } else {
            (quote.to_string(), false)
        };
        self.position += delimiter.len();

        while let Some(c) = self.next() {
            if self.remaining().starts_with(&delimiter) {
                self.position += delimiter.len();
                return;
            }
            if c == '\n' && !is_multiline {
                return;
            }
            self.position += c.len_utf8();
            if c == '\\'
                && quote == '"'
                && let Some(escaped) = self.next()
                && escaped != '\n'
            {
                self.position += escaped.len_utf8();
            }
        }
    }
}

#[cfg(test)]
mod tests;
