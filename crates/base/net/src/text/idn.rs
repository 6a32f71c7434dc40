//! Converts names in any script to DNS names: UTS #46, non-transitional (`ß` stays `ß`), to
//! A-labels.
//!
//! ASCII names are not changed, because DNS allows more than UTS #46 does (`_acme-challenge`,
//! `r3---x`, `*`).

use idna::uts46::{AsciiDenyList, DnsLength, Hyphens, Uts46};
use std::borrow::Cow;

/// The name in ASCII, or `None` if it has characters that an internationalised name cannot contain.
pub fn to_ascii(text: &str) -> Option<Cow<'_, str>> {
    if text.is_ascii() {
        return Some(Cow::Borrowed(text));
    }
    Uts46::new()
        .to_ascii(text.as_bytes(), AsciiDenyList::EMPTY, Hyphens::Allow, DnsLength::Ignore)
        .ok()
}

/// The name as people write it. Any other text stays as it is.
pub fn to_unicode(text: &str) -> Cow<'_, str> {
    match Uts46::new().to_unicode(text.as_bytes(), AsciiDenyList::EMPTY, Hyphens::Allow) {
        (name, Ok(())) if text.contains("xn--") => name,
        _ => Cow::Borrowed(text),
    }
}
