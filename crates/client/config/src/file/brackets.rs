//! Finds the bracket that causes a syntax error.
//!
//! The parser only notices that a list is not closed where the next setting makes no sense as an
//! item, which can be many lines later. This module finds the place where the list begins.

use std::ops::Range;

/// The message and the hint of a mistake.
type Explanation = (&'static str, &'static str);

/// Finds the first mistake with brackets up to the position where the parser has noticed an error.
/// Also returns its range.
pub(super) fn find_bracket_error(
    text: &str,
    noticed: usize,
) -> Option<(Explanation, Range<usize>)> {
    // The brackets that are not closed yet, with their positions.
    let mut open: Vec<(char, usize)> = Vec::new();
    // The last character apart from spaces and comments.
    let mut previous = '\n';
    let mut position = 0;
    let mut is_line_start = true;

    while let Some(character) = text[position..].chars().next() {
        let rest = &text[position..];
        let line = || rest.lines().next().unwrap_or_default();
        if character.is_whitespace() {
            is_line_start |= character == '\n';
            position += character.len_utf8();
            continue;
        }
        if character == '#' {
            position += line().len();
            continue;
        }

        let mut length = character.len_utf8();
        let is_header = is_line_start && open.is_empty() && character == '[';
        if is_header {
            let header = line().split('#').next().unwrap_or_default().trim_end();
            if let Some(error) = check_header(header) {
                return Some((error, position..position + header.len()));
            }
            length = header.len();
        } else if is_line_start
            && let Some((bracket, start)) = open.last()
            && begins_setting(line(), *bracket, previous)
        {
            return Some((unclosed(*bracket), *start..start + 1));
        }

        match character {
            _ if is_header => {}
            '"' | '\'' => match string_length(rest) {
                Some(string) => length = string,
                None if rest.starts_with("\"\"\"") || rest.starts_with("'''") => {
                    let error =
                        ("the closing quotes are missing", "add three quotes after the text");
                    return Some((error, position..position + 3));
                }
                // A single missing quote is a different error.
                None => return None,
            },
            '[' | '{' => open.push((character, position)),
            ']' | '}' => {
                if let Err(error) = close(&mut open, character) {
                    return Some((error, position..position + 1));
                }
            }
            _ => {}
        }

        // Everything after the error may follow from it.
        if position + length > noticed {
            return None;
        }
        is_line_start = false;
        previous = character;
        position += length;
    }

    let (bracket, start) = open.pop()?;
    Some((unclosed(bracket), start..start + 1))
}

/// The length of the string at the start of this text, or `None` if it does not end.
pub(super) fn string_length(text: &str) -> Option<usize> {
    let quote = &text[..1];
    let quotes = quote.repeat(3);
    match text.strip_prefix(&quotes) {
        Some(content) => Some(3 + text_length(content, &quotes)?),
        None => Some(1 + text_length(&text[1..], quote)?),
    }
}

/// The error for a bracket that is never closed.
fn unclosed(bracket: char) -> Explanation {
    if bracket == '[' {
        ("the closing `]` of this list is missing", "add `]` after the last item")
    } else {
        ("the closing `}` of this table is missing", "add `}` after the last value")
    }
}

/// Closes the last open bracket, if this is the matching one.
fn close(open: &mut Vec<(char, usize)>, bracket: char) -> Result<(), Explanation> {
    let opening = if bracket == ']' { '[' } else { '{' };
    match open.pop() {
        Some((last, _)) if last == opening => Ok(()),
        None if bracket == ']' => Err((
            "the opening `[` of this list is missing",
            "add `[` before the first item, or remove `]`",
        )),
        None => Err((
            "the opening `{` of this table is missing",
            "add `{` before the first key, or remove `}`",
        )),
        Some(_) => Err(match (bracket, open.iter().any(|(other, _)| *other == opening)) {
            (']', true) => ("`}` is missing before this `]`", "add `}` after the last value"),
            (_, true) => ("`]` is missing before this `}`", "add `]` after the last item"),
            (']', false) => ("a table cannot end with `]`", "write `}` instead"),
            (_, false) => ("a list cannot end with `}`", "write `]` instead"),
        }),
    }
}

/// Checks whether the name of a table has as many closing as opening brackets.
fn check_header(header: &str) -> Option<Explanation> {
    let name = header.trim_start_matches('[');
    let opening = header.len() - name.len();
    let closing = name.len() - name.trim_end_matches(']').len();
    let is_name = name.starts_with(|character: char| character.is_ascii_alphabetic())
        && !name.contains(['"', '\'', ',', '=', '{']);
    if !is_name || opening == closing {
        return None;
    }

    // All other tables have a name of their own.
    let hint = if name.starts_with("records") { "write `[[records]]`" } else { "write `[NAME]`" };
    Some(("a bracket around the name of this table is missing", hint))
}

/// Whether a line inside this bracket is the next setting or table. `previous` is the last
/// character before it.
fn begins_setting(line: &str, bracket: char, previous: char) -> bool {
    let name = line.trim_start_matches('[');
    if name.len() < line.len() {
        return name.starts_with(|character: char| character.is_ascii_alphabetic());
    }
    let rest = name.trim_start_matches(|character: char| {
        character.is_ascii_alphanumeric() || matches!(character, '_' | '-' | '.')
    });
    let is_assignment = rest.len() < name.len() && rest.trim_start().starts_with('=');
    // The lines of a table in braces are assignments, too, but with commas between them.
    is_assignment && (bracket == '[' || !matches!(previous, ',' | '{'))
}

/// The length of a text up to the end of its closing quote. A backslash escapes the next character,
/// except between single quotes. Only a text between triple quotes can have several lines.
fn text_length(text: &str, end: &str) -> Option<usize> {
    let mut is_escaped = false;
    for (position, character) in text.char_indices() {
        if end.len() == 1 && matches!(character, '\n' | '\r') {
            return None;
        }
        if is_escaped {
            is_escaped = false;
        } else if character == '\\' && end.starts_with('"') {
            is_escaped = true;
        } else if text[position..].starts_with(end) {
            return Some(position + end.len());
        }
    }
    None
}
