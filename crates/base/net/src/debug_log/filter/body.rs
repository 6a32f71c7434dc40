//! Recognizes the format of a body, and filters it accordingly. The content decides, because many
//! APIs declare a wrong media type.

use crate::debug_log::filter::{DebugFilter, Disclosure, cut_body, page};
use crate::text::html;
use itertools::Itertools;

const FORM_TYPE: &str = "application/x-www-form-urlencoded";

/// Who has sent a body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BodyKind {
    /// Dynflare.
    Request,
    /// The server, with a status below 400.
    Reply,
    /// The server, with any other status.
    ErrorReply,
}

impl DebugFilter {
    /// Filters a body. The result is one line.
    pub(crate) fn body(&self, body: &[u8], media_type: &str, kind: BodyKind) -> String {
        let Some(text) = as_text(body) else {
            return format!("(binary data, {} bytes)", body.len());
        };
        let content = text.trim_start_matches('\u{feff}').trim();
        let around = match kind {
            BodyKind::Request | BodyKind::Reply => Disclosure::Harmless,
            BodyKind::ErrorReply => self.descriptions,
        };

        let shown = if is_json(content) {
            self.json(content, around)
        } else if kind != BodyKind::Request && html::is_page(content) {
            self.page(content)
        } else if content.starts_with('<') {
            self.xml(content, around)
        } else if media_type.starts_with(FORM_TYPE) {
            self.form(content, around)
        } else if kind == BodyKind::Request {
            self.value(content, Disclosure::Harmless)
        } else {
            self.text_reply(content, around)
        };

        let byte_order_mark = if text.starts_with('\u{feff}') { "\\ufeff" } else { "" };
        cut_body(format!("{byte_order_mark}{shown}"))
    }

    fn page(&self, page: &str) -> String {
        // A secret can contain `<` and several spaces, so it is masked before they are removed.
        let text = page::visible_text(&self.masker.mask_with_short_secrets(page));
        let line = self.decode(&text).split_whitespace().join(" ");
        format!("(HTML page) {}", self.words(&line, self.descriptions))
    }

    /// A text can end with JSON, for example after a warning of PHP. Its values must not count as
    /// words of the text.
    fn text_reply(&self, text: &str, around: Disclosure) -> String {
        // A secret can contain `{`, and the server may have cut the reply inside a secret.
        let text = self.masker.mask_cut_text(text);
        match text.find('{') {
            Some(start) => {
                self.words(&text[..start], self.descriptions) + &self.json(&text[start..], around)
            }
            None => self.words(&text, self.descriptions),
        }
    }
}

/// Whether a text starts like a JSON object or array. `[OK] updated` does not.
pub(super) fn is_json(text: &str) -> bool {
    match text.strip_prefix('[') {
        Some(items) => !items.trim_start().starts_with(char::is_alphabetic),
        None => text.starts_with('{'),
    }
}

/// `None` if the body is not a text in UTF-8.
fn as_text(body: &[u8]) -> Option<&str> {
    // UTF-16 can be valid UTF-8, with zero bytes that would keep a secret from being recognized.
    let is_control = |byte: &&u8| byte.is_ascii_control() && !byte.is_ascii_whitespace();
    if body.iter().filter(is_control).count() > 2 + body.len() / 20 {
        return None;
    }

    std::str::from_utf8(body).ok()
}
