//! Splits `ddclient.conf` into lines of settings and hosts.

use crate::error::{ImportError, check_readable};
use crate::place::ImportPlace;
use crate::tree::NamedScalar;
use dynflare_net::text::encoding::UNREADABLE;

/// The end of the name of settings whose value can contain commas.
const PASSWORD: &str = "password";

/// The parts of a line.
#[derive(Default)]
pub(super) struct DdclientLine {
    pub(super) settings: Vec<NamedScalar>,
    pub(super) hosts: Vec<NamedScalar>,
    /// The words after the hosts.
    pub(super) words: Vec<NamedScalar>,
}

/// A line of settings, which can extend over several lines of the file.
#[derive(Default)]
struct LogicalLine {
    text: String,
    /// The offset at which each line of the file begins, with its place.
    lines: Vec<(usize, ImportPlace)>,
}

impl LogicalLine {
    /// The place of an offset in the text.
    fn place(&self, offset: usize) -> ImportPlace {
        let after = self.lines.partition_point(|(start, _)| *start <= offset);
        self.lines.get(after.saturating_sub(1)).map_or_default(|(_, place)| *place)
    }
}

/// Reads all lines, each with its settings and its hosts.
pub(super) fn lines(text: &str, start: ImportPlace) -> Result<Vec<DdclientLine>, ImportError> {
    let read = |line: LogicalLine| {
        let unreadable = line.text.find(UNREADABLE).unwrap_or_default();
        check_readable(&line.text, line.place(unreadable))?;
        settings_and_hosts(&line)
    };
    logical_lines(text, start).into_iter().map(read).collect()
}

/// Joins lines that end with a backslash and removes comments.
fn logical_lines(text: &str, start: ImportPlace) -> Vec<LogicalLine> {
    let mut lines = Vec::new();
    let mut open = LogicalLine::default();
    for (raw, place) in text.lines().zip(start.onwards()) {
        let bare = without_comment(raw);
        let continued = bare.trim_end().strip_suffix('\\');
        open.lines.push((open.text.len(), place));
        open.text.extend([" ", continued.unwrap_or(bare)]);
        if continued.is_none() {
            lines.push(std::mem::take(&mut open));
        }
    }
    lines.push(open);
    lines.retain(|line| !line.text.trim().is_empty());
    lines
}

/// Removes a comment. `#` begins a comment at the start of a word and outside quotes. A comma ends
/// every word except a password.
fn without_comment(line: &str) -> &str {
    let mut quote = None;
    let mut in_password = false;
    let mut before = ' ';
    for (at, c) in line.char_indices() {
        match quote {
            Some(open) if c == open => quote = None,
            None if matches!(c, '\'' | '"') && before == '=' => {
                quote = Some(c);
                in_password = false;
            }
            None if c == '#' && (before.is_whitespace() || (before == ',' && !in_password)) => {
                return &line[..at];
            }
            None if c == '=' => in_password |= line[..at].ends_with(PASSWORD),
            None if c.is_whitespace() => in_password = false,
            _ => {}
        }
        before = c;
    }
    line
}

/// Splits a line into settings and hosts: `NAME=VALUE, … HOST, HOST LOGIN PASSWORD`. The setting
/// `host` contains a host as well.
fn settings_and_hosts(line: &LogicalLine) -> Result<DdclientLine, ImportError> {
    let text = line.text.as_str();
    let mut parts = DdclientLine::default();
    let mut hosts = Vec::new();

    let mut rest = text.trim_start_matches(is_separator);
    while !rest.is_empty() {
        let offset = text.len() - rest.len();
        let place = line.place(offset);
        // Commas separate hosts. A word after a space without a comma is not a host.
        let may_be_host = hosts.is_empty() || text[..offset].trim_end().ends_with(',');

        let remaining = if let Some((key, after_key)) = split_off_key(rest) {
            let Some((value, remaining)) = split_off_value(&key, after_key) else {
                let message = format!("the quote after `{key}=` is not closed");
                return Err(ImportError::at(place, message));
            };
            let list = if key == "host" { &mut parts.hosts } else { &mut parts.settings };
            list.push(NamedScalar::new(&key, place, value));
            remaining
        } else {
            let (word, remaining) =
                if may_be_host { split_off_word(rest) } else { split_off_password(rest) };
            let list = if may_be_host { &mut hosts } else { &mut parts.words };
            list.push(NamedScalar::new("host", place, word.trim_matches(['\'', '"'])));
            remaining
        };
        rest = remaining.trim_start_matches(is_separator);
    }

    parts.hosts.extend(hosts);
    parts.hosts.retain(|host| !host.text.is_empty());
    Ok(parts)
}

fn is_separator(c: char) -> bool {
    c.is_whitespace() || c == ','
}

/// Splits off `NAME=`, and returns the name in lower case. `None` if no setting begins here.
fn split_off_key(text: &str) -> Option<(String, &str)> {
    let rest =
        text.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_'));
    let key = &text[..text.len() - rest.len()];
    if key.is_empty() {
        return None;
    }
    let rest = rest.trim_start().strip_prefix('=')?;
    Some((key.to_ascii_lowercase(), rest.trim_start_matches([' ', '\t'])))
}

/// Splits off the value of a setting. `None` if its quote is not closed.
fn split_off_value<'t>(key: &str, text: &'t str) -> Option<(&'t str, &'t str)> {
    match text.chars().next() {
        Some(quote @ ('\'' | '"')) => text[1..].split_once(quote),
        _ if key.ends_with(PASSWORD) => Some(split_off_password(text)),
        _ => Some(split_off_word(text)),
    }
}

fn split_off_word(text: &str) -> (&str, &str) {
    text.split_at(text.find(is_separator).unwrap_or(text.len()))
}

/// Splits off a word that extends to the next space and can contain commas. A comma at its end is a
/// separator, as in ddclient's own examples.
fn split_off_password(text: &str) -> (&str, &str) {
    let (word, rest) = text.split_at(text.find(char::is_whitespace).unwrap_or(text.len()));
    (word.trim_end_matches(','), rest)
}
