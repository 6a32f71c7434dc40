//! Prepares text from external sources for output: at most 200 characters, without control
//! characters and known secrets.

use dynflare_net::secret::Secret;
use dynflare_net::text::html;
use itertools::Itertools;

/// The maximum number of characters of an external text.
pub const MAX_EXCERPT: usize = 200;

/// Shorter secrets are not masked, because they would match too much ordinary text.
const MIN_SECRET_LENGTH: usize = 6;

/// Removes known secrets and control characters from text.
#[derive(Clone, Debug, Default)]
pub struct Cleaner {
    secrets: Vec<Secret>,
}

impl Cleaner {
    /// Creates a cleaner for these secrets.
    pub fn new(mut secrets: Vec<Secret>) -> Self {
        secrets.retain(|secret| secret.expose().len() >= MIN_SECRET_LENGTH);
        // Longer secrets come first, so that one that contains another is masked completely.
        secrets.sort_by_key(|secret| std::cmp::Reverse(secret.expose().len()));
        Self { secrets }
    }

    /// Masks secrets. For messages of this program that may contain external text.
    pub fn mask_secrets(&self, text: &str) -> String {
        self.secrets
            .iter()
            .fold(text.to_owned(), |text, secret| text.replace(secret.expose(), "***"))
    }

    /// Cleans an external text and limits its length: masks secrets and returns one printable line.
    /// Backquotes become apostrophes, because the output would complete a command between them as
    /// if it were Dynflare's own advice.
    pub fn excerpt(&self, text: &str) -> String {
        self.shortened(text).replace('`', "'")
    }

    fn shortened(&self, text: &str) -> String {
        let line = self.clean(text);
        match line.char_indices().nth(MAX_EXCERPT) {
            Some((end, _)) => format!("{}…", &line[..end]),
            None => line,
        }
    }

    /// Like [`Self::excerpt`], for the reply of a server or a program. An HTML page is reduced to
    /// its title.
    pub fn reply(&self, text: &str) -> String {
        self.reply_for_programs(text).replace('`', "'")
    }

    /// The same with the backquotes of the reply, for a field of JSON.
    pub fn reply_for_programs(&self, text: &str) -> String {
        if !html::is_page(text) {
            return self.shortened(text);
        }

        // A secret with `<` or `>` would no longer be recognized in the title.
        let page = self.mask_secrets(text);
        self.shortened(html::title(&page).unwrap_or("an HTML page"))
    }

    /// Cleans a text without limiting its length, for values that must be complete and for messages
    /// that contain external text.
    pub fn clean(&self, text: &str) -> String {
        let masked = self.mask_secrets(text);
        let words = masked.split(|c: char| c.is_control() || c.is_whitespace());
        let mut line = words.filter(|word| !word.is_empty()).join(" ");
        let is_printable = |c: char| {
            !matches!(
                c, '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}'
            )
        };
        line.retain(is_printable);
        line
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_excerpt_is_one_printable_line() {
        let cleaner = Cleaner::default();
        assert_eq!(cleaner.excerpt("  bad\r\n\x1b[31mtoken\u{202e}x  "), "bad [31mtokenx");
    }

    #[test]
    fn a_long_text_is_cut_between_characters() {
        let excerpt = Cleaner::default().excerpt(&"ä".repeat(500));
        assert_eq!(excerpt.chars().count(), MAX_EXCERPT + 1);
        assert!(excerpt.ends_with('…'));
    }

    #[test]
    fn secrets_are_masked_within_longer_text_before_it_is_cut() {
        let cleaner = Cleaner::new(vec![Secret::new("hunter22"), Secret::new("hunter22-long")]);
        assert_eq!(cleaner.excerpt("got hunter22-long and hunter22."), "got *** and ***.");
        let boundary_text = format!("{}hunter22", "x".repeat(MAX_EXCERPT - 4));
        assert!(!cleaner.excerpt(&boundary_text).contains("hunt"));
    }
}
