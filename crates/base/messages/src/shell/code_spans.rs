//! Finds the parts of a message that are in backquotes.

use std::ops::Range;

/// The ranges between the backquotes, in order. A span starts at the beginning of a word and ends
/// in the same line, so that a stray backquote in a provider's reply hides no command.
pub(super) fn code_spans(text: &str) -> Vec<Range<usize>> {
    let mut spans = Vec::new();
    let mut start = None;
    for (at, mark) in text.match_indices(['`', '\n']) {
        if mark == "\n" {
            start = None;
        } else if at == 0 || text[..at].ends_with([' ', '(', '\n']) {
            start = Some(at + 1);
        } else if let Some(start) = start.take() {
            spans.push(start..at);
        }
    }
    spans
}

/// Splits a line at the spaces where it may be broken, which are those outside of backquotes.
pub fn unbroken_words(line: &str) -> Vec<&str> {
    let mut spans = code_spans(line).into_iter().peekable();
    let mut words = Vec::new();
    let mut start = 0;
    for (at, _) in line.match_indices(' ') {
        while spans.next_if(|span| span.end < at).is_some() {}
        if spans.peek().is_none_or(|span| !span.contains(&at)) {
            words.push(&line[start..at]);
            start = at + 1;
        }
    }
    words.push(&line[start..]);
    words
}

#[cfg(test)]
mod tests {
    use super::unbroken_words;

    #[test]
    fn a_command_is_one_word_even_after_a_stray_backquote() {
        for (line, expected) in [
            ("run `a b`, or (`c d`)", "run|`a b`,|or|(`c d`)"),
            ("bad `key'; run `a b`", "bad|`key';|run|`a b`"),
            ("don`t run `a b`", "don`t|run|`a b`"),
            ("a  `b c", "a||`b|c"),
        ] {
            assert_eq!(unbroken_words(line).join("|"), expected);
        }
    }
}
