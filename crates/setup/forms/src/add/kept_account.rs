//! A user pastes a token that the provider only shows once, but has mistyped the domain. Secrets
//! are never sent to the browser, so the next form would have an empty field for the token.
//!
//! The server therefore keeps the credentials for the next attempt of the same session.

use crate::layout::FormPage;
use dynflare_edit::accounts::NewAccount;
use dynflare_edit::providers::asked_fields;
use dynflare_provider::registry::FieldVisibility;

/// Credentials that were not rejected, but cannot update one of the hostnames.
pub struct KeptAccount {
    /// The token of the session that has entered them.
    session: String,
    account: NewAccount,
}

impl KeptAccount {
    pub(super) fn new(account: NewAccount, page: &FormPage) -> Self {
        Self { session: page.frame.token.clone(), account }
    }

    /// The account, if the form has no new secret. All other fields must be unchanged, so that a
    /// secret never goes to another server.
    pub(super) fn reuse(self, page: &FormPage) -> Option<NewAccount> {
        let NewAccount { info, values } = &self.account;
        let is_unchanged = asked_fields(info).all(|field| {
            let entered = page.form.text(field.key).trim();
            match values.get(field.key) {
                Some(kept) if field.visibility != FieldVisibility::Secret => entered == kept,
                _ => entered.is_empty(),
            }
        });

        let is_same_form = page.frame.token == self.session
            && page.form.text("provider") == info.id
            && page.form.has("has_credentials");
        (is_same_form && is_unchanged).then_some(self.account)
    }
}
