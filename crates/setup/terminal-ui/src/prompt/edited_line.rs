//! A line of text with a cursor.

use crate::prompt::keys::Key;

/// The text on both sides of the cursor.
#[derive(Debug, Default)]
pub(super) struct EditedLine {
    before: String,
    after: String,
}

impl EditedLine {
    pub(super) fn is_empty(&self) -> bool {
        self.before.is_empty() && self.after.is_empty()
    }

    pub(super) fn text(&self) -> String {
        format!("{}{}", self.before, self.after)
    }

    /// Applies a key. Keys that do not edit a line have no effect.
    pub(super) fn apply(&mut self, key: Key) {
        match key {
            Key::Character(character) => self.before.push(character),
            Key::Left => {
                if let Some(character) = self.before.pop() {
                    self.after.insert(0, character);
                }
            }
            Key::Right => {
                let next = self.take_next();
                self.before.extend(next);
            }
            Key::LineStart => self.after.insert_str(0, &std::mem::take(&mut self.before)),
            Key::LineEnd => self.before.push_str(&std::mem::take(&mut self.after)),
            Key::Backspace => drop(self.before.pop()),
            Key::Delete | Key::EndOfInput => drop(self.take_next()),
            Key::DeleteWord => {
                let words = self.before.trim_end();
                let word = words.rsplit(char::is_whitespace).next().unwrap_or_default();
                self.before.truncate(words.len() - word.len());
            }
            Key::DeleteBefore => self.before.clear(),
            Key::DeleteAfter => self.after.clear(),
            Key::Up
            | Key::Down
            | Key::PageUp
            | Key::PageDown
            | Key::Enter
            | Key::Cancel
            | Key::Other => {}
        }
    }

    /// Removes the character after the cursor.
    fn take_next(&mut self) -> Option<char> {
        if self.after.is_empty() { None } else { Some(self.after.remove(0)) }
    }

    /// The part around the cursor that fits into this number of columns, and the column of the
    /// cursor in it.
    pub(super) fn visible(&self, columns: usize) -> (String, usize) {
        let length = self.before.chars().count();
        let hidden = (length + 1).saturating_sub(columns);
        let text =
            self.before.chars().chain(self.after.chars()).skip(hidden).take(columns).collect();
        (text, length - hidden)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(text: &str, keys: &[Key]) -> EditedLine {
        let mut line = EditedLine::default();
        text.chars()
            .map(Key::Character)
            .chain(keys.iter().copied())
            .for_each(|key| line.apply(key));
        line
    }

    #[test]
    fn edits_at_the_cursor() {
        let character = Key::Character('ü');
        for (keys, expected) in [
            (&[Key::Left, Key::Left, character][..], "home exapüle"),
            (&[Key::LineStart, Key::Delete, character], "üome exaple"),
            (
                &[Key::LineStart, Key::Backspace, Key::Left, Key::Right, Key::Backspace],
                "ome exaple",
            ),
            (&[Key::DeleteWord], "home "),
            (&[Key::DeleteWord, Key::DeleteWord], ""),
            (&[Key::Left, Key::Left, Key::DeleteBefore], "le"),
            (&[Key::Left, Key::Left, Key::DeleteAfter, Key::LineEnd, character], "home exapü"),
            (&[Key::Right, Key::Delete, Key::Up, Key::Other], "home exaple"),
        ] {
            assert_eq!(line("home exaple", keys).text(), expected, "{keys:?}");
        }
    }

    #[test]
    fn the_cursor_is_always_visible() {
        assert_eq!(line("abcdef", &[]).visible(10), ("abcdef".to_owned(), 6));
        assert_eq!(line("abcdef", &[]).visible(4), ("def".to_owned(), 3));
        assert_eq!(line("abcdef", &[Key::Left; 2]).visible(4), ("bcde".to_owned(), 3));
        assert_eq!(line("abcdef", &[Key::LineStart]).visible(4), ("abcd".to_owned(), 0));
        assert_eq!(line("", &[]).visible(4), (String::new(), 0));
    }
}
