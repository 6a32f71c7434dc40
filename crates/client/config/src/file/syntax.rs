//! Errors of the TOML parser in words for people who do not know TOML.

use crate::file::brackets::{find_bracket_error, string_length};
use crate::values::diagnostic::Diagnostic;
use crate::values::origin::ConfigLocation;
use crate::values::pasted;
use std::ops::Range;

/// The beginning of the parser's message if the items of a list are not separated.
const MISSING_COMMA: &str = "missing comma between array elements";
const LIST_HINT: &str = "separate the items of a list with commas";

/// The beginning of the parser's message, our message, and what to do.
const SYNTAX_ERRORS: &[(&str, &str, &str)] = &[
    (
        "duplicate key",
        "duplicate key",
        "each setting and table can only appear once; remove one of them",
    ),
    ("invalid string, expected `\"`", "the closing quote is missing", "add `\"` after the text"),
    ("invalid string, expected `'`", "the closing quote is missing", "add `'` after the text"),
    (MISSING_COMMA, "a comma is missing before this item", LIST_HINT),
    (
        "missing comma between key-value pairs",
        "a comma is missing before this key",
        "separate the keys in braces with commas",
    ),
    (
        "missing opening quote",
        "the opening quote is missing",
        "put the text in quotes, as in `\"text\"`",
    ),
    (
        "unexpected key or value",
        "unexpected text after the value",
        "write each setting on its own line",
    ),
    (
        "missing escaped value",
        "unknown character after `\\`",
        "write `\\\\` for a single backslash",
    ),
    ("key with no value", "`=` is missing", "write `NAME = VALUE`"),
];

/// The parser's messages about a text without quotes. It guesses the type of the value from its
/// first character.
const UNQUOTED: &[&str] = &[
    "string values must be quoted",
    "invalid boolean",
    "invalid date",
    "invalid exponent",
    "invalid float",
    "invalid fraction",
    "invalid integer",
    "invalid mantissa",
    "invalid time",
];

/// The parser's messages about what follows a backslash.
const ESCAPE_ERRORS: &[&str] = &["missing escaped value", "too few unicode value digits"];

const GENERAL_HINT: &str = "check the quotes, brackets and commas in this line and the one above";

/// Converts an error of the parser at this position of the text. `to_location` returns the location
/// of a range.
pub(super) fn to_diagnostic(
    parser_message: &str,
    text: &str,
    position: Range<usize>,
    to_location: impl Fn(Range<usize>) -> ConfigLocation,
) -> Diagnostic {
    let line_start = text[..position.start].rfind('\n').map_or(0, |at| at + 1);
    let line = text[line_start..].lines().next().unwrap_or_default();
    let to_error = |message: &str, range| {
        Diagnostic::error(format!("invalid syntax: {message}"), &to_location(range))
    };

    if line.trim_start().starts_with("```") || line.trim_start().starts_with("~~~") {
        let error =
            to_error("this line is a Markdown code fence", line_start..line_start + line.len());
        return error.with_hint("remove the lines with ``` or ~~~, which only mark an example");
    }

    // The parser only notices the missing quote where the rest of the text makes no sense.
    let open_text = unclosed_text(text).filter(|open| open.start <= position.start);
    if open_text.is_none()
        && let Some(((message, hint), range)) = find_bracket_error(text, position.start)
    {
        return to_error(message, range).with_hint(hint);
    }

    let (line, range) = match &open_text {
        Some(open) => (&text[open.clone()], open.clone()),
        None => (line, position),
    };
    // Users need not know the kinds of strings in TOML.
    let parser_message =
        parser_message.replace("basic string", "string").replace("literal string", "string");
    let (message, hint) =
        if open_text.is_some() { missing_quote(line) } else { explain(&parser_message, line) };
    let error = to_error(message, range);

    // Word processors and web pages replace straight quotes.
    if line.contains(['“', '”', '„', '‘', '’']) {
        return error.with_hint("replace the curly quotes in this line with straight ones (`\"`)");
    }
    let before_comment = line.split('#').next().unwrap_or_default();
    error.with_hint(hint).with_optional_hint(pasted::lookalike_hint(before_comment))
}

/// The message and the hint for an error of the parser in this line.
fn explain<'m>(parser_message: &'m str, line: &str) -> (&'m str, &'static str) {
    if UNQUOTED.iter().any(|start| parser_message.starts_with(start)) {
        return match line.split_once('=').map(|(_, value)| value.trim()) {
            Some("") => ("the value is missing", "write `NAME = VALUE`"),
            Some("True" | "TRUE" | "False" | "FALSE") => {
                ("the value has capital letters", "write `true` or `false`")
            }
            _ => ("this text is not in quotes", "put it in quotes, as in `\"text\"`"),
        };
    }
    if parser_message.starts_with(MISSING_COMMA)
        && let Some(open) = unclosed_text(line)
    {
        // The next text in the same line begins where this one should end.
        return missing_quote(&line[open]);
    }

    if ESCAPE_ERRORS.iter().any(|start| parser_message.starts_with(start)) && has_drive(line) {
        return (
            "a backslash in double quotes starts an escape sequence",
            "put a Windows path in apostrophes, as in `'C:\\Users\\ada'`",
        );
    }

    match SYNTAX_ERRORS.iter().find(|(start, ..)| parser_message.starts_with(start)) {
        Some((_, message, hint)) => (message, hint),
        None => (parser_message, GENERAL_HINT),
    }
}

/// Whether a line contains the beginning of a Windows path, such as `C:\`.
fn has_drive(line: &str) -> bool {
    line.as_bytes().windows(4).any(|bytes| {
        !bytes[0].is_ascii_alphanumeric()
            && bytes[1].is_ascii_alphabetic()
            && bytes.ends_with(b":\\")
    })
}

/// The message and the hint for a text without its closing quote.
fn missing_quote(open_text: &str) -> (&'static str, &'static str) {
    let hint = if open_text.starts_with('\'') {
        "add `'` after the text"
    } else {
        "add `\"` after the text"
    };
    ("the closing quote is missing", hint)
}

/// The range of the first text in quotes that does not end in its line.
fn unclosed_text(text: &str) -> Option<Range<usize>> {
    let mut position = 0;
    while let Some(found) = text[position..].find(['"', '\'', '#']) {
        let start = position + found;
        let rest = &text[start..];
        let line_length = || rest.find(['\n', '\r']).unwrap_or(rest.len());
        if rest.starts_with('#') {
            position = start + line_length();
            continue;
        }

        let length = match string_length(rest) {
            Some(length) => length,
            // This text can have several lines. If it never ends, the parser reports that.
            None if rest.starts_with("\"\"\"") || rest.starts_with("'''") => return None,
            None => return Some(start..start + rest[..line_length()].trim_end().len()),
        };
        position = start + length;
    }
    None
}
