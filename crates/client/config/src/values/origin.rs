//! The exact location of each value.
//!
//! Every value that a user wrote has a [`ConfigLocation`]: the text that contains it (the file, a
//! variable or an argument) and the range in this text. Once a value is accepted, only its
//! [`Origin`] is kept.

use dynflare_core::saved_state::RecordListKind;
use dynflare_messages::container;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

/// The origin of a setting's value.
#[derive(Clone, Debug, PartialEq, Eq, strum::Display)]
pub enum Origin {
    /// The built-in default.
    #[strum(to_string = "default")]
    Default,
    /// A line of the configuration file.
    #[strum(to_string = "{path}:{line}")]
    File {
        /// The path as it was given or found.
        path: Arc<str>,
        /// The line, counted from 1.
        line: usize,
    },
    /// An environment variable, by its name.
    #[strum(to_string = "${0}")]
    Variable(Arc<str>),
    /// A command-line argument, by its long name: `--panel`.
    #[strum(to_string = "{0}")]
    Argument(Arc<str>),
}

impl Origin {
    /// The list of hostnames that has a record with this origin.
    pub fn record_list(&self) -> RecordListKind {
        match self {
            Self::Default | Self::File { .. } => RecordListKind::File,
            Self::Variable(name) => RecordListKind::Variable(name.to_string()),
            Self::Argument(_) if container::is_home_assistant() => RecordListKind::ConfigurationTab,
            Self::Argument(_) => RecordListKind::Arguments,
        }
    }
}

/// The kinds of text that contain settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ConfigInput {
    /// A TOML file, by its path.
    File(Arc<str>),
    /// An environment variable, by its name.
    Variable(Arc<str>),
    /// An argument, by its long name.
    Argument(Arc<str>),
}

/// A text that contains values.
#[derive(Debug, PartialEq, Eq)]
pub struct ConfigText {
    /// The kind and the name of the text.
    pub input: ConfigInput,
    /// The text with its secrets replaced, see [`ConfigText::hiding`].
    masked: String,
    /// The replaced secrets, in order.
    secrets: Vec<MaskedRange>,
    /// The offsets in `masked` at which the lines start.
    line_starts: Vec<usize>,
}

/// A secret that was replaced with the mask.
#[derive(Debug, PartialEq, Eq)]
struct MaskedRange {
    /// The range in the original text.
    original: Range<usize>,
    /// The start of the mask in the masked text.
    mask_start: usize,
}

/// The text that replaces a secret in all output.
pub const MASK: &str = "***";

/// Replaces ranges of a text with the mask.
pub(crate) fn replace_with_mask(text: &str, hidden: &[Range<usize>]) -> String {
    let mut masked = String::with_capacity(text.len());
    let mut position = 0;
    for range in hidden {
        masked.push_str(&text[position..range.start]);
        masked.push_str(MASK);
        position = range.end;
    }
    masked + &text[position..]
}

impl ConfigText {
    /// A text without secrets.
    pub fn new(input: ConfigInput, text: &str) -> Arc<Self> {
        Self::hiding(input, text, Vec::new())
    }

    /// A text with secrets. Their ranges must be sorted, must not overlap, and must begin and end
    /// between characters. Only the masked text is kept.
    pub fn hiding(input: ConfigInput, text: &str, hidden: Vec<Range<usize>>) -> Arc<Self> {
        let masked = replace_with_mask(text, &hidden);

        let mut secrets = Vec::new();
        let mut removed = 0;
        for (index, original) in hidden.into_iter().enumerate() {
            let mask_start = original.start - removed + index * MASK.len();
            removed += original.len();
            secrets.push(MaskedRange { original, mask_start });
        }
        Arc::new(Self { input, line_starts: line_starts(&masked), masked, secrets })
    }

    /// The location of a text that is completely secret.
    pub fn secret_location(input: ConfigInput) -> ConfigLocation {
        let text = Self::new(input, MASK);
        ConfigLocation::indivisible(&text, 0..MASK.len())
    }

    /// The text with its secrets masked.
    pub fn shown(&self) -> &str {
        &self.masked
    }

    /// Converts a range of the original text to the shown text. A range inside a secret becomes the
    /// range of its mask.
    fn shown_range(&self, range: &Range<usize>) -> Range<usize> {
        let map_offset = |offset: usize, round_up: bool| {
            let next = self.secrets.partition_point(|secret| secret.original.end <= offset);
            match (self.secrets.get(next), next.checked_sub(1)) {
                (Some(secret), _) if secret.original.start < offset => {
                    secret.mask_start + if round_up { MASK.len() } else { 0 }
                }
                (_, Some(previous)) => {
                    let MaskedRange { original, mask_start } = &self.secrets[previous];
                    mask_start + MASK.len() + (offset - original.end)
                }
                (_, None) => offset,
            }
        };
        let start = map_offset(range.start, false);
        start..map_offset(range.end, true).max(start)
    }
}

/// The offsets at which the lines of a text start.
fn line_starts(text: &str) -> Vec<usize> {
    std::iter::once(0).chain(text.match_indices('\n').map(|(offset, _)| offset + 1)).collect()
}

/// A range of a text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigLocation {
    text: Arc<ConfigText>,
    range: Range<usize>,
    is_divisible: bool,
}

impl ConfigLocation {
    /// The location of a variable whose value is a secret.
    pub(crate) fn of_secret_variable(name: &str) -> Self {
        ConfigText::secret_location(ConfigInput::Variable(name.into()))
    }

    /// A range that contains a value literally. [`ConfigLocation::part`] can divide it.
    pub fn new(text: &Arc<ConfigText>, range: Range<usize>) -> Self {
        Self { text: Arc::clone(text), range, is_divisible: true }
    }

    /// A range whose text differs from its value, for example because of escapes. It cannot be
    /// divided.
    pub fn indivisible(text: &Arc<ConfigText>, range: Range<usize>) -> Self {
        Self::new(text, range).into_indivisible()
    }

    /// The location of a whole text without secrets.
    pub fn of_text(input: ConfigInput, text: &str) -> Self {
        Self::new(&ConfigText::new(input, text), 0..text.len())
    }

    /// The same location, which can no longer be divided.
    #[must_use]
    pub fn into_indivisible(self) -> Self {
        Self { is_divisible: false, ..self }
    }

    /// A part of this location. `range` is relative to its start.
    #[must_use]
    pub fn part(&self, range: Range<usize>) -> Self {
        if !self.is_divisible {
            return self.clone();
        }
        let start = (self.range.start + range.start).min(self.range.end);
        let end = (self.range.start + range.end).min(self.range.end);
        Self::new(&self.text, start..end.max(start))
    }

    /// The text that contains the location.
    pub fn config_text(&self) -> &ConfigText {
        &self.text
    }

    /// The path of the file that contains the location. `None` for a variable or an argument.
    pub fn file(&self) -> Option<&Path> {
        match &self.text.input {
            ConfigInput::File(path) => Some(Path::new(path.as_ref())),
            ConfigInput::Variable(_) | ConfigInput::Argument(_) => None,
        }
    }

    /// Whether the location is in a variable.
    pub(crate) fn is_variable(&self) -> bool {
        matches!(self.text.input, ConfigInput::Variable(_))
    }

    /// The text at the location, with its secrets masked.
    pub fn shown_text(&self) -> &str {
        &self.text.masked[self.shown_range()]
    }

    /// The range in [`ConfigText::shown`].
    pub fn shown_range(&self) -> Range<usize> {
        self.text.shown_range(&self.range)
    }

    /// The origin of a value at this location.
    pub fn origin(&self) -> Origin {
        match &self.text.input {
            ConfigInput::File(path) => Origin::File { path: Arc::clone(path), line: self.line() },
            ConfigInput::Variable(name) => Origin::Variable(Arc::clone(name)),
            ConfigInput::Argument(name) => Origin::Argument(Arc::clone(name)),
        }
    }

    /// The variable or argument, if it is not in the file and therefore has priority over it.
    pub fn overriding_origin(&self) -> Option<String> {
        self.file().is_none().then(|| self.origin().to_string())
    }

    /// The line, counted from 1.
    pub fn line(&self) -> usize {
        let start = self.shown_range().start;
        self.text.line_starts.partition_point(|line| *line <= start)
    }

    /// The column in characters, counted from 1.
    pub fn column(&self) -> usize {
        let before = self.text.line_starts[self.line() - 1]..self.shown_range().start;
        1 + self.text.masked.get(before).unwrap_or_default().chars().count()
    }

    /// The complete lines that contain the location, as a range in [`ConfigText::shown`].
    #[cfg(any(feature = "setup", test))]
    pub(crate) fn shown_lines(&self) -> Range<usize> {
        let (lines, shown) = (&self.text.line_starts, self.shown_range());
        let end = lines.partition_point(|line| *line < shown.end.max(shown.start + 1));
        lines[self.line() - 1]..lines.get(end).copied().unwrap_or(self.text.masked.len())
    }
}

/// A value with its origin.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Setting<T> {
    /// The value.
    pub value: T,
    /// Its origin.
    pub origin: Origin,
}

impl<T> Setting<T> {
    /// A built-in value.
    pub fn from_default(value: T) -> Self {
        Self { value, origin: Origin::Default }
    }

    /// A value that the user wrote.
    pub fn at(value: T, location: &ConfigLocation) -> Self {
        Self { value, origin: location.origin() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(text: &str, hidden: Vec<Range<usize>>) -> Arc<ConfigText> {
        ConfigText::hiding(ConfigInput::File("dynflare.toml".into()), text, hidden)
    }

    #[test]
    fn displays_an_origin_as_the_user_wrote_it() {
        let text = file("a = 1\nb = 2\n", vec![]);
        assert_eq!(ConfigLocation::new(&text, 10..11).origin().to_string(), "dynflare.toml:2");
        assert_eq!(Origin::Variable("DYNFLARE_PANEL".into()).to_string(), "$DYNFLARE_PANEL");
        assert_eq!(Origin::Argument("--panel".into()).to_string(), "--panel");
        assert_eq!(Origin::Default.to_string(), "default");
    }

    #[test]
    fn converts_ranges_to_the_masked_text() {
        // token = "abcdefgh" x = 1
        let text = file("token = \"abcdefgh\" x = 1", std::iter::once(9..17).collect());
        assert_eq!(text.shown(), "token = \"***\" x = 1");
        let text_at =
            |range| text.shown()[ConfigLocation::new(&text, range).shown_range()].to_owned();
        assert_eq!(text_at(0..5), "token");
        assert_eq!(text_at(8..18), "\"***\"");
        assert_eq!(text_at(9..17), "***");
        assert_eq!(text_at(11..13), "***");
        assert_eq!(text_at(19..20), "x");
    }

    #[test]
    fn finds_the_line_and_column_after_a_secret() {
        let text = file("a = \"secret\"\nü = 1, b = 2\n\nc = 3", std::iter::once(5..11).collect());
        let position = |text_part: &str| {
            // The mask is three bytes shorter than the secret.
            let start = text.shown().find(text_part).expect("the text contains it") + 3;
            let location = ConfigLocation::new(&text, start..start + text_part.len());
            (location.line(), location.column(), text.shown()[location.shown_lines()].to_owned())
        };
        assert_eq!(position("b = 2"), (2, 8, "ü = 1, b = 2\n".to_owned()));
        assert_eq!(position("2\n\nc"), (2, 12, "ü = 1, b = 2\n\nc = 3".to_owned()));
        assert_eq!(position("3"), (4, 5, "c = 3".to_owned()));
        assert_eq!(ConfigLocation::new(&text, 0..1).line(), 1);
    }

    #[test]
    fn a_part_does_not_exceed_its_location() {
        let text = file("abcdef", vec![]);
        let location = ConfigLocation::new(&text, 1..4);
        assert_eq!(location.part(1..2).shown_range(), 2..3);
        assert_eq!(location.part(2..9).shown_range(), 3..4);
        assert_eq!(ConfigLocation::indivisible(&text, 1..4).part(1..2).shown_range(), 1..4);
    }
}
