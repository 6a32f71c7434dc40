//! Splits texts, and searches lists of words.

/// Splits a text at the first separator. Without one, the second part is empty.
pub(crate) fn split_pair(text: &str, separator: char) -> (&str, &str) {
    text.split_once(separator).unwrap_or((text, ""))
}

/// The part before the first separator, or the whole text if it has none.
pub(crate) fn text_before(text: &str, separator: char) -> &str {
    split_pair(text, separator).0
}

/// Whether a list that is separated by white space contains this word.
pub(crate) fn has_word(list: &str, word: &str) -> bool {
    list.split_whitespace().any(|other| other == word)
}
