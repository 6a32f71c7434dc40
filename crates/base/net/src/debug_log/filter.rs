//! Decides which parts of a request and its reply `--debug` shows. It does no I/O.
//!
//! Masking the configured secrets is not enough: a login returns a session ID, a signature is
//! derived from a key, and some replies list other credentials of the account. Hiding every value
//! would hide the error that the user wants to report. So a text is decoded, and then:
//!
//! 1. Configured secrets become `***`.
//! 2. Harmless values are shown everywhere: small numbers, IP addresses, record types and the
//!    user's hostnames.
//! 3. Words that do not look random are shown where a provider describes something: in keys, hosts
//!    and paths, in errors and text replies, and in the values of keys such as `message`.
//! 4. Everything else becomes a short hash, such as `<a9a9>`. Equal values get the same hash, so a
//!    reader can follow an ID from one request to the next.

mod body;
mod json;
mod long_lists;
mod names;
mod page;
#[cfg(test)]
mod tests;
mod url;
mod words;
mod xml;

pub(crate) use body::BodyKind;

use crate::secret::{Secret, SecretMasker};
use crate::text::encoding;
use dynflare_core::name::DomainName;
use names::KnownNames;
use ring::hmac;
use std::sync::LazyLock;

/// The maximum size of a filtered body or URL, in bytes.
const MAX_BODY: usize = 4096;

/// The maximum length of a filtered text, in characters.
const MAX_TEXT: usize = 500;

/// The headers that are shown. Others can contain credentials or cookies.
const SHOWN_HEADERS: [&str; 7] = [
    "content-type",
    "hestia-exit-code",
    "location",
    "retry-after",
    "x-acs-action",
    "x-amz-target",
    "x-tc-action",
];

/// The key is random, so that a reader cannot test guesses of a hidden value.
static HASH_KEY: LazyLock<hmac::Key> = LazyLock::new(|| {
    let mut key = [0; 32];
    getrandom::fill(&mut key).expect("the operating system provides random bytes");
    hmac::Key::new(hmac::HMAC_SHA256, &key)
});

/// Whether Dynflare knows which parts of an account's requests are secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecretKnowledge {
    /// The provider declares its secret fields.
    Complete,
    /// The user has written the requests, so a password can be anywhere in them, and the server may
    /// repeat it. Words are then only shown in keys and hosts.
    Partial,
}

/// What a value may show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Disclosure {
    /// Only values that are harmless everywhere.
    Harmless,
    /// Also words that do not look random.
    PlainWords,
}

/// The rule for the requests of one account. The default one knows no secrets and no names.
#[derive(Clone, Debug)]
pub struct DebugFilter {
    masker: SecretMasker,
    names: KnownNames,
    /// What paths, replies and the values of descriptive keys may show.
    descriptions: Disclosure,
    hash_key: hmac::Key,
}

impl Default for DebugFilter {
    fn default() -> Self {
        Self::new(&[], [], SecretKnowledge::Complete)
    }
}

impl DebugFilter {
    /// Creates the filter for an account with these secrets and hostnames.
    pub fn new<'n>(
        secrets: &[Secret],
        names: impl IntoIterator<Item = &'n DomainName>,
        knowledge: SecretKnowledge,
    ) -> Self {
        // A text reply can quote a part of a JSON request.
        let forms = |secret: &Secret| [secret.expose().to_owned(), encoding::json(secret.expose())];
        let secrets: Vec<String> = secrets.iter().flat_map(forms).collect();

        Self {
            masker: SecretMasker::new(&secrets),
            names: KnownNames::default().with(names),
            descriptions: match knowledge {
                SecretKnowledge::Complete => Disclosure::PlainWords,
                SecretKnowledge::Partial => Disclosure::Harmless,
            },
            hash_key: HASH_KEY.clone(),
        }
    }

    /// The same filter, which also shows these hostnames.
    pub(super) fn with_names<'n>(&self, names: impl IntoIterator<Item = &'n DomainName>) -> Self {
        let filter = self.clone();
        Self { names: filter.names.with(names), ..filter }
    }

    /// Filters a status or a network error.
    pub(crate) fn message(&self, text: &str) -> String {
        self.words(text, Disclosure::PlainWords)
    }

    /// Filters the value of a header. `None` if the header is not shown. `name` is in lower case.
    pub(crate) fn header(&self, name: &str, value: &str) -> Option<String> {
        if !SHOWN_HEADERS.contains(&name) {
            return None;
        }

        Some(match name {
            "location" => self.url(value),
            "content-type" => self.message(value),
            // As one word, a time of day has too many digits.
            "retry-after" => self.parts(value, ':', self.descriptions),
            // In `Lightsail_20161128.GetDomain`, only the first part has too many digits.
            _ => self.parts(value, '.', self.descriptions),
        })
    }

    /// Filters the name of a field, a parameter or an element.
    fn key(&self, key: &str) -> String {
        self.words(key, Disclosure::PlainWords)
    }

    /// What the value of this key may show. `around` applies to all values of its body.
    fn disclosure_of(&self, key: &str, around: Disclosure) -> Disclosure {
        if words::is_descriptive_key(key) { self.descriptions } else { around }
    }

    /// Filters a value. One that may not show words is hidden as a whole, because it can be a
    /// password with spaces.
    fn value(&self, text: &str, disclosure: Disclosure) -> String {
        if disclosure == Disclosure::PlainWords {
            return self.words(text, disclosure);
        }

        let text = self.decode(text);
        if text.split(words::is_separator).all(|word| self.is_harmless(word)) {
            self.decoded_words(&text, disclosure)
        } else {
            self.hash(&text)
        }
    }

    /// Filters each part between these separators as a value.
    fn parts(&self, text: &str, separator: char, disclosure: Disclosure) -> String {
        // A secret can contain the separator.
        let text = self.masker.mask_with_short_secrets(text);

        let mut shown = String::new();
        for (index, part) in text.split(separator).enumerate() {
            if shown.len() > MAX_BODY {
                break;
            }
            if index > 0 {
                shown.push(separator);
            }
            shown += &self.value(part, disclosure);
        }
        cut_body(shown)
    }

    /// Filters a text word by word.
    fn words(&self, text: &str, disclosure: Disclosure) -> String {
        self.decoded_words(&self.decode(text), disclosure)
    }

    fn decoded_words(&self, text: &str, disclosure: Disclosure) -> String {
        let mut shown = String::new();
        for piece in text.split_inclusive(words::is_separator) {
            // A character has at most four bytes, so the rest would be cut off.
            if shown.len() > 4 * MAX_TEXT {
                break;
            }

            let word = piece.strip_suffix(words::is_separator).unwrap_or(piece);
            let is_plain = disclosure == Disclosure::PlainWords && words::is_plain(word);
            if is_plain || self.is_harmless(word) {
                shown += word;
            } else {
                shown += &self.hash(word);
            }
            shown += words::printable(&piece[word.len()..]);
        }

        if let Some((end, _)) = shown.char_indices().nth(MAX_TEXT) {
            shown.replace_range(end.., "…");
        }
        shown
    }

    /// Decodes entities and percent signs. Secrets are masked before each step, because they can
    /// contain `&` or `%` themselves.
    fn decode(&self, text: &str) -> String {
        let mut text = self.masker.mask_with_short_secrets(text);
        if text.contains('&') {
            text = self.masker.mask_with_short_secrets(&page::decode_entities(&text));
        }
        if text.contains('%') {
            text = self.masker.mask_with_short_secrets(&encoding::from_percent(&text));
        }
        text
    }

    fn is_harmless(&self, word: &str) -> bool {
        let is_harmless = |word| words::is_harmless(word) || self.names.has_all_labels(word);
        // A word in a sentence can end with punctuation, but so can an IPv6 address.
        is_harmless(word) || is_harmless(word.strip_suffix(['.', ':', '!', '?']).unwrap_or(word))
    }

    fn hash(&self, text: &str) -> String {
        let tag = hmac::sign(&self.hash_key, text.as_bytes());
        format!("<{}>", encoding::hex(&tag.as_ref()[..2]))
    }
}

/// Cuts a filtered body or URL that is too long.
fn cut_body(mut shown: String) -> String {
    if shown.len() > MAX_BODY {
        let end = (0..=MAX_BODY).rfind(|end| shown.is_char_boundary(*end)).unwrap_or_default();
        shown.replace_range(end.., "…");
    }
    shown
}
