//! Characters that web pages, chats and word processors put into copied text.

/// Opening quotes, each with the closing ones that languages use with it.
const QUOTES: &[(char, &str)] = &[
    ('"', "\"”“"),
    ('\'', "'’‘"),
    ('`', "`"),
    ('“', "”“\""),
    ('”', "”\""),
    ('„', "“”\""),
    ('‘', "’‘'"),
    ('’', "’'"),
    ('‚', "‘’'"),
    ('«', "»"),
    ('»', "«"),
];

/// Whether a character only controls line breaks or the direction of text. The joiners U+200C and
/// U+200D are not among them, because some scripts and emoji need them.
fn is_invisible(character: char) -> bool {
    matches!(
        character,
        '\u{ad}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' |
            '\u{2060}'..='\u{2069}' | '\u{feff}'
    )
}

/// The text without invisible characters. Joiners are removed too if it has only ASCII and
/// punctuation.
pub(crate) fn without_invisible(text: &str) -> String {
    let is_plain =
        text.chars().all(|c| matches!(c, '\0'..='\u{bf}' | '\u{2000}'..='\u{206f}' | '\u{feff}'));
    text.replace(|c| is_invisible(c) || (is_plain && matches!(c, '\u{200c}' | '\u{200d}')), "")
}

/// The text between its quotes, if it has any.
pub(crate) fn unquoted(text: &str) -> Option<&str> {
    let inside = |(opening, closing): &(char, &str)| {
        text.strip_prefix(*opening)?.strip_suffix(|c| closing.contains(c))
    };
    QUOTES.iter().find_map(inside)
}

/// Describes the first character that cannot be seen, or that looks like one on the keyboard.
pub(crate) fn describe_lookalike(text: &str) -> Option<String> {
    text.chars().find_map(|character| {
        let kind = match character {
            '\u{2010}'..='\u{2015}' | '\u{2212}' => "a typographic dash",
            '\u{2018}'..='\u{201f}' | '«' | '»' => "a typographic quote",
            '\u{a0}' | '\u{2000}'..='\u{200a}' | '\u{202f}' | '\u{3000}' => "a special space",
            '…' => "an ellipsis",
            _ if is_invisible(character) => "an invisible character",
            _ => return None,
        };
        Some(format!("{kind} (U+{:04X})", u32::from(character)))
    })
}

/// The hint for an invalid text that contains such a character.
pub(crate) fn lookalike_hint(text: &str) -> Option<String> {
    Some(format!(
        "the text contains {}; type it again instead of pasting it",
        describe_lookalike(text)?
    ))
}
