//! Masks credentials in responses of a server, because an error page may repeat the request.

use crate::secret::Secret;
use crate::text::encoding;
use crate::text::encoding::to_base64;
use dynflare_core::fault::Fault;

/// Shorter credentials may occur inside any word, and masking them there would make a text
/// unreadable.
const MIN_LENGTH: usize = 4;

/// Masks credentials in all encodings in which they are sent.
#[derive(Clone, Debug)]
pub struct SecretMasker {
    /// The encodings of the credentials, the longest first.
    forms: Vec<Secret>,
    /// The credentials below [`MIN_LENGTH`].
    short_secrets: Vec<Secret>,
}

impl SecretMasker {
    /// `secrets` are the plain credentials, and other texts that contain them, such as user and
    /// password in one text.
    pub fn new(secrets: &[impl AsRef<str>]) -> Self {
        let mut forms: Vec<String> = Vec::new();
        let mut short_secrets = Vec::new();
        for secret in secrets.iter().map(AsRef::as_ref).filter(|secret| !secret.is_empty()) {
            if secret.len() < MIN_LENGTH {
                short_secrets.push(Secret::new(secret));
                continue;
            }

            let percent = encoding::percent(secret);
            // Forms encode a space as `+`, and some servers write `%2F` as `%2f`.
            let lowercase = lower_escapes(&percent);
            let plus_encoded = percent.replace("%20", "+");
            let base64 = to_base64(secret);
            let unpadded = base64.trim_end_matches('=').to_owned();
            forms.extend([secret.to_owned(), percent, lowercase, plus_encoded, base64, unpadded]);
        }
        forms.sort_by_key(|form| std::cmp::Reverse(form.len()));
        forms.dedup();
        Self { forms: forms.into_iter().map(Secret::new).collect(), short_secrets }
    }

    fn mask_complete(&self, text: &str) -> String {
        self.forms.iter().fold(text.to_owned(), |text, form| text.replace(form.expose(), "***"))
    }

    /// Masks complete credentials. Short ones are masked where they are a whole word.
    pub(crate) fn mask_with_short_secrets(&self, text: &str) -> String {
        let masked = self.mask_complete(text);
        self.short_secrets.iter().fold(masked, |text, secret| mask_word(&text, secret.expose()))
    }

    /// Masks complete credentials, and the beginning of one at the end of a text that was cut.
    pub(crate) fn mask_cut_text(&self, text: &str) -> String {
        let mut masked = self.mask_complete(text);
        let start =
            self.forms.iter().filter_map(|form| partial_secret_start(&masked, form.expose())).min();
        if let Some(start) = start {
            masked.replace_range(start.., "***");
        }
        masked
    }

    /// A copy of the fault with masked credentials.
    pub fn fault(&self, fault: &Fault) -> Fault {
        Fault {
            what: self.mask_cut_text(&fault.what),
            said: fault.said.as_deref().map(|text| self.mask_cut_text(text)),
            status: fault.status.as_deref().map(|status| self.mask_cut_text(status)),
            hint: fault.hint.as_deref().map(|hint| self.mask_cut_text(hint)),
            ..*fault
        }
    }
}

/// Masks `word` where no letter or digit is next to it.
fn mask_word(text: &str, word: &str) -> String {
    let mut masked = String::with_capacity(text.len());
    let mut end = 0;
    for (start, _) in text.match_indices(word) {
        let is_part_of_word = text[..start].ends_with(char::is_alphanumeric)
            || text[start + word.len()..].starts_with(char::is_alphanumeric);
        if !is_part_of_word {
            masked.extend([&text[end..start], "***"]);
            end = start + word.len();
        }
    }
    masked + &text[end..]
}

/// The start of an incomplete credential at the end of a text. Such a text was cut inside the
/// credential.
fn partial_secret_start(text: &str, credential: &str) -> Option<usize> {
    let prefixes = credential.char_indices().map(|(at, _)| &credential[..at]);
    let prefix = prefixes
        .rev()
        .take_while(|prefix| prefix.len() >= MIN_LENGTH)
        .find(|prefix| text.ends_with(prefix))?;
    Some(text.len() - prefix.len())
}

/// The values in the query of a URL, both encoded and decoded, because the user may have written a
/// credential into the URL without encoding it.
pub fn collect_query_values(target: &str) -> Vec<String> {
    let query = target.split_once('?').map_or_default(|(_, query)| query);
    let value = |part: &str| {
        // A query may be a single value without a key.
        let encoded = part.split_once('=').map_or(part, |(_, value)| value);
        [encoded.to_owned(), encoding::from_form(encoded)]
    };
    query.split('&').flat_map(value).collect()
}

/// Converts the digits of each `%XX` in a percent-encoded text to lower case.
fn lower_escapes(encoded: &str) -> String {
    let mut text = encoded.to_owned();
    for (at, _) in encoded.match_indices('%') {
        text[at..at + 3].make_ascii_lowercase();
    }

    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::fault::FaultClass;

    #[test]
    fn query_values_are_returned_encoded_and_decoded() {
        assert_eq!(
            collect_query_values("/set?key=a%2Fb/c==&word"),
            ["a%2Fb/c==", "a/b/c==", "word", "word"]
        );
        assert!(collect_query_values("/set").iter().all(String::is_empty));
    }

    #[test]
    fn credentials_are_masked_in_every_encoding() {
        let masker = SecretMasker::new(&["pass/word 1", "me:pass/word 1"]);
        let text = "pass/word 1, pass%2Fword%201, pass%2fword%201, pass%2Fword+1, \
                    Basic bWU6cGFzcy93b3JkIDE=, cGFzcy93b3JkIDE";
        let fault = masker.fault(&Fault::new(FaultClass::Denied, "no").with_reply(text));
        assert_eq!(fault.said.as_deref(), Some("***, ***, ***, ***, Basic ***, ***"));
        let truncated =
            masker.fault(&Fault::new(FaultClass::Denied, "no").with_reply("you sent pass%2Fwo"));
        assert_eq!(truncated.said.as_deref(), Some("you sent ***"));
    }
}
