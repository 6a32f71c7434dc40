//! Finds secrets in otherwise harmless texts: passwords in URLs, arguments of programs, and secrets
//! in the wrong place.

use crate::values::origin::replace_with_mask;
use dynflare_net::secret::Secret;
use itertools::Itertools;
use std::iter;
use std::ops::Range;

/// The secret ranges in the value of a harmless key, in order.
pub(crate) fn secret_ranges(text: &str) -> Vec<Range<usize>> {
    let mut ranges = url_secrets(text);
    ranges.extend(random_words(text));
    ranges.extend(program_arguments(text));
    merge_ranges(ranges.into_iter())
}

/// The arguments of a source that runs a program.
fn program_arguments(text: &str) -> Option<Range<usize>> {
    let start = ["command:", "tunnel:"].iter().filter_map(|kind| text.find(kind)).min()?;
    let (_, arguments) = text[start..].split_once(char::is_whitespace)?;
    Some(text.len() - arguments.len()..text.len())
}

/// Sorts the ranges, and merges those that touch each other.
fn merge_ranges(ranges: impl Iterator<Item = Range<usize>>) -> Vec<Range<usize>> {
    let sorted = ranges.filter(|range| !range.is_empty()).sorted_by_key(|range| range.start);
    let merged = sorted.coalesce(|last, next| {
        if next.start <= last.end {
            Ok(last.start..last.end.max(next.end))
        } else {
            Err((last, next))
        }
    });
    merged.collect()
}

/// The value of a harmless key, with its secrets masked.
pub(crate) fn mask_value(text: &str) -> String {
    replace_with_mask(text, &secret_ranges(text))
}

/// Masks the secrets in the values that a message quotes.
pub(crate) fn mask_message(message: &str) -> String {
    let mask_part = |part: &str| {
        let unquoted = part.trim_end_matches(['`', '"']);
        let ranges = merge_ranges(url_secrets(unquoted).into_iter().chain(random_words(unquoted)));
        replace_with_mask(part, &ranges)
    };

    let (mut masked_text, mut start) = (String::with_capacity(message.len()), 0);
    for (index, _) in message.match_indices(['`', '"']) {
        let (part, rest) = message[start..].split_at(index + 1 - start);
        // A password may contain a quote, so a URL continues as long as a later `@` may belong to
        // it.
        if !(part.contains("://") && rest.contains('@')) {
            masked_text.push_str(&mask_part(part));
            start = index + 1;
        }
    }
    masked_text + &mask_part(&message[start..])
}

/// The words of a text that look like secrets.
pub(crate) fn secret_like_words(text: &str) -> impl Iterator<Item = Secret> {
    random_words(text).into_iter().map(|range| Secret::new(&text[range]))
}

/// Whether the text after `file:` looks more like the secret itself than like a path. This also
/// finds the few tokens in a hundred that do not [look random](is_random).
pub(crate) fn is_secret_instead_of_path(text: &str) -> bool {
    let count = |is_counted: fn(&u8) -> bool| text.bytes().filter(is_counted).count();
    let has_mixed_case = count(u8::is_ascii_uppercase).min(count(u8::is_ascii_lowercase)) >= 6;
    let is_mixed = text.len() >= 20 && (has_mixed_case || count(u8::is_ascii_digit) >= 10);

    let starts_like_path = text.starts_with(['/', '~', '.']) || text.contains('\\');
    !starts_like_path && (is_mixed || !random_words(text).is_empty())
}

/// User and password of a URL, and its query.
fn url_secrets(text: &str) -> Vec<Range<usize>> {
    let Some(start) = text.find("://").map(|offset| offset + 3) else { return Vec::new() };
    let user = text[start..].rfind('@').map(|offset| start..start + offset);
    let query = text[start..].find('?').map(|offset| start + offset + 1..text.len());
    match (user, query) {
        // The `?` may be part of the password, or the `@` part of the query, so everything is
        // hidden.
        (Some(user), Some(query)) if query.start <= user.end => {
            iter::once(start..text.len()).collect()
        }
        (user, query) => user.into_iter().chain(query).collect(),
    }
}

/// Finds words that look random. Paths of files are ignored, because they may contain such names.
fn random_words(text: &str) -> Vec<Range<usize>> {
    let is_word = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '+');
    let is_path = |before: &str| {
        let path = before.rsplit(|c: char| !is_word(c) && !matches!(c, '/' | '.')).next();
        path.is_some_and(|path| path.starts_with('/')) && !before.contains("://")
    };

    let mut found = Vec::new();
    let mut position = 0;
    for part in text.split_inclusive(|c| !is_word(c)) {
        let word = part.trim_end_matches(|c| !is_word(c));
        if is_random(word) && !is_path(&text[..position]) {
            found.push(position..position + word.len());
        }
        position += part.len();
    }
    found
}

/// Whether a word is long and often changes between letters and digits, or from lower to upper
/// case.
fn is_random(word: &str) -> bool {
    let transitions = word.as_bytes().windows(2).filter(|pair| {
        let (first, second) = (pair[0], pair[1]);
        let is_digit_change = first.is_ascii_digit() != second.is_ascii_digit();
        let is_case_change = first.is_ascii_lowercase() && second.is_ascii_uppercase();
        first.is_ascii_alphanumeric()
            && second.is_ascii_alphanumeric()
            && (is_digit_change || is_case_change)
    });
    word.len() >= MIN_LENGTH && transitions.count() * 4 >= word.len()
}

/// The minimum length of a word that can look random.
const MIN_LENGTH: usize = 16;
