//! Parses the values that a definition has as texts: times, and what it was tested against.

use crate::info::ProviderTestEvidence;
use std::time::Duration;

/// Parses a time: a number followed by `s`, `m`, `h` or `d`.
pub(super) fn duration(text: &str) -> Result<Duration, String> {
    let expected = || format!("expected a time such as 30s, 10m, 2h or 25d, found `{text}`");
    let unit = text.chars().next_back().ok_or_else(expected)?;
    let number: u64 =
        text.strip_suffix(unit).and_then(|digits| digits.parse().ok()).ok_or_else(expected)?;

    let seconds = match unit {
        's' => 1,
        'm' => 60,
        'h' => 60 * 60,
        'd' => 24 * 60 * 60,
        _ => return Err(expected()),
    };
    number.checked_mul(seconds).map(Duration::from_secs).ok_or_else(expected)
}

/// Parses what a definition was tested against; `None` if the text has an unknown format.
pub(super) fn parse_evidence(text: &str) -> Option<ProviderTestEvidence> {
    match text {
        "documentation" => return Some(ProviderTestEvidence::Documentation),
        "hearsay" => return Some(ProviderTestEvidence::OtherClients),
        _ => {}
    }

    let (kind, description) = text.split_once(' ')?;
    // The rows of the registry have a static lifetime.
    let leak = |text: &str| &*text.to_owned().leak();
    match kind {
        "recorded" => Some(ProviderTestEvidence::Recorded(leak(description))),
        "server" => Some(ProviderTestEvidence::Servers(leak(description))),
        _ => None,
    }
}
