//! Tells ordinary words and harmless values from those that could be secrets.

use domain::base::Rtype;
use std::net::{IpAddr, SocketAddr};

/// A key that contains one of these describes something, so its value is no credential.
const DESCRIPTIVE_PARTS: [&str; 13] = [
    "action", "cmd", "command", "err", "message", "method", "msg", "page", "reason", "status",
    "total", "ttl", "type",
];

/// The same for whole keys. As a part, `code` would also match `auth_code`.
const DESCRIPTIVE_KEYS: [&str; 6] = ["code", "detail", "details", "info", "result", "state"];

/// Values with a fixed meaning. `***` is a masked secret, and `@` is the apex of a zone.
const CONSTANTS: [&str; 8] = ["", "***", "@", "true", "false", "null", "alias", "aname"];

/// Enough for a TTL or an error code, but not for a one-time password.
const MAX_DIGITS: usize = 5;

const MAX_LETTERS_IN_A_ROW: usize = 40;

/// How often any plain word may change its case, or between letters and digits.
const MAX_CHANGES: usize = 3;

/// A word without digits, such as `InvalidClientTokenId`, may have one change in this length.
const CHARACTERS_PER_CHANGE: usize = 5;

/// Whether the value of this key may show plain words.
pub(super) fn is_descriptive_key(key: &str) -> bool {
    let key = key.to_ascii_lowercase();
    DESCRIPTIVE_KEYS.contains(&key.as_str())
        || DESCRIPTIVE_PARTS.iter().any(|part| key.contains(part))
}

/// Whether this character ends a word.
pub(super) fn is_separator(character: char) -> bool {
    character.is_whitespace() || is_invisible(character) || "\"'`()[]{}<>&=,;|".contains(character)
}

/// Control characters could move the cursor, and the others change the direction of the text.
fn is_invisible(character: char) -> bool {
    character.is_control()
        || matches!(
            character,
            '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{feff}'
        )
}

/// How a separator is printed, so that an entry's line stays one line.
pub(super) fn printable(separator: &str) -> &str {
    match separator {
        "\n" => "\\n",
        "\r" => "",
        // A byte order mark can be the reason why a reply is not understood.
        "\u{feff}" => "\\ufeff",
        _ if separator.contains(is_invisible) => " ",
        _ => separator,
    }
}

/// Whether a word may be shown anywhere.
pub(super) fn is_harmless(word: &str) -> bool {
    CONSTANTS.iter().any(|constant| constant.eq_ignore_ascii_case(word))
        || is_small_number(word)
        || is_address(word)
        || Rtype::from_mnemonic(word.as_bytes()).is_some()
}

fn is_small_number(word: &str) -> bool {
    let digits = word.bytes().filter(u8::is_ascii_digit).count();
    (1..=3).contains(&digits)
        && word.strip_prefix('-').unwrap_or(word).replacen('.', "", 1).len() == digits
}

/// Whether a word is an IP address, also with a port, a prefix length or a URL scheme.
fn is_address(word: &str) -> bool {
    let schemes = ["http://", "https://", "socks5://", "socks5h://"];
    let word = schemes.iter().find_map(|scheme| word.strip_prefix(scheme)).unwrap_or(word);
    let address = match word.split_once('/') {
        Some((address, length)) if is_small_number(length) => address,
        _ => word,
    };
    address.parse::<IpAddr>().is_ok() || address.parse::<SocketAddr>().is_ok()
}

/// Whether a word looks like language or an identifier in a program, and not like a token or an
/// e-mail address.
pub(super) fn is_plain(word: &str) -> bool {
    let digits = word.bytes().filter(u8::is_ascii_digit).count();
    let mut letter_runs = word.split(|character: char| !character.is_ascii_alphabetic());
    let has_long_run = letter_runs.any(|letters| letters.len() > MAX_LETTERS_IN_A_ROW);
    if word.contains('@') || digits > MAX_DIGITS || has_long_run {
        return false;
    }

    let changes = count_changes(word.as_bytes());
    changes <= MAX_CHANGES || (digits == 0 && changes <= word.len() / CHARACTERS_PER_CHANGE)
}

/// Counts the changes between upper case, lower case and digits. The one after the first letter of
/// a capitalized word does not count.
fn count_changes(word: &[u8]) -> usize {
    let is_change = |rest: &[u8]| match rest {
        [b'A'..=b'Z', b'a'..=b'z', b'a'..=b'z', ..] => false,
        [b'A'..=b'Z', b'a'..=b'z' | b'0'..=b'9', ..]
        | [b'a'..=b'z', b'A'..=b'Z' | b'0'..=b'9', ..]
        | [b'0'..=b'9', b'A'..=b'Z' | b'a'..=b'z', ..] => true,
        _ => false,
    };
    (0..word.len()).filter(|start| is_change(&word[*start..])).count()
}
