//! Colours for the states in a text, such as `up to date`. They are part of the text as ANSI escape
//! sequences, and the output removes them where colours are not wanted.

use itertools::Itertools;
use std::fmt::Display;

/// The meaning of a coloured text.
#[derive(Clone, Copy, Debug)]
pub enum Style {
    /// Everything is in order.
    Good,
    /// An error.
    Bad,
    /// Something that the user should know.
    Warning,
    /// What the user can do.
    Hint,
    /// A heading.
    Strong,
}

const START: &str = "\u{1b}[";

impl Style {
    fn code(self) -> &'static str {
        match self {
            Self::Good => "32",
            Self::Bad => "1;31",
            Self::Warning => "33",
            Self::Hint => "36",
            Self::Strong => "1",
        }
    }

    /// Colours a text. Each word has its own colour, so that a line can be wrapped between two
    /// words.
    pub fn paint(self, text: impl Display) -> String {
        let paint = |word: &str| match word {
            "" => String::new(),
            word => format!("{START}{}m{word}{START}0m", self.code()),
        };
        text.to_string().split(' ').map(paint).join(" ")
    }
}

/// The text without colours.
pub fn plain(text: &str) -> String {
    let mut pieces = text.split(START);
    let first = pieces.next().unwrap_or_default().to_owned();
    pieces.fold(first, |text, piece| text + piece.split_once('m').map_or(piece, |(_, rest)| rest))
}

/// The number of visible characters.
pub fn width(text: &str) -> usize {
    if text.contains(START) { plain(text).chars().count() } else { text.chars().count() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_coloured_text_can_be_split_between_words_and_converted_back() {
        let text = format!("home.example.org A: {}", Style::Good.paint("up to date"));
        assert_eq!(text.split(' ').nth(2), Some("\u{1b}[32mup\u{1b}[0m"));
        assert_eq!(plain(&text), "home.example.org A: up to date");
        assert_eq!(width(&text), 30);
        assert_eq!(plain("no colours"), "no colours");
    }
}
