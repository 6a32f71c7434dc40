//! A user pastes a token that the provider only shows once, and then the provider fails. Secrets
//! are never sent to the browser, so the next form would have an empty field for the token.
//!
//! The server therefore keeps each secret whose field it shows again. That field gets a checkbox
//! with a random ID, which stands for the secret in the same session.

use crate::form::FormData;
use crate::sessions::random_text;
use dynflare_net::secret::Secret;
use parking_lot::Mutex;
use std::collections::VecDeque;
use std::sync::Arc;

/// The name of a checkbox is this, followed by the name of the secret's field.
pub(super) const CHECKBOX_PREFIX: &str = "kept.";

/// A further secret replaces the oldest.
const MAX_SECRETS: usize = 32;

/// The secrets of the forms that were shown again. Clones share them.
#[derive(Clone, Default)]
pub struct KeptSecrets(Arc<Mutex<VecDeque<Entry>>>);

struct Entry {
    id: String,
    /// The token of the session that may use it.
    session: String,
    secret: Secret,
}

impl KeptSecrets {
    /// Returns the ID for the checkbox.
    pub(super) fn keep(&self, session: &str, secret: &str) -> String {
        let mut entries = self.0.lock();
        let is_same = |entry: &&Entry| entry.session == session && entry.secret.expose() == secret;
        if let Some(entry) = entries.iter().find(is_same) {
            return entry.id.clone();
        }

        let id = random_text().expose().to_owned();
        let secret = Secret::new(secret);
        entries.push_front(Entry { id: id.clone(), session: session.to_owned(), secret });
        entries.truncate(MAX_SECRETS);
        id
    }

    /// Fills in each empty field whose checkbox is ticked.
    pub(super) fn restore(&self, session: &str, form: &mut FormData) {
        for entry in self.0.lock().iter().filter(|entry| entry.session == session) {
            let checkboxes = form.names_with_value(&entry.id);
            for field in checkboxes.iter().filter_map(|name| name.strip_prefix(CHECKBOX_PREFIX)) {
                if form.text(field).trim().is_empty() {
                    form.set(field, entry.secret.expose());
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_only_fills_an_empty_field_with_its_checkbox_in_the_same_session() {
        let secrets = KeptSecrets::default();
        let checkbox = format!("kept.token={}", secrets.keep("mine", "first"));

        for (session, fields, expected) in [
            ("mine", format!("token=&{checkbox}"), "first"),
            ("mine", format!("token=second&{checkbox}"), "second"),
            ("mine", "token=".to_owned(), ""),
            ("other", format!("token=&{checkbox}"), ""),
        ] {
            let mut form = FormData::parse(&fields);
            secrets.restore(session, &mut form);
            assert_eq!(form.text("token"), expected, "{session}: {fields}");
        }
    }
}
