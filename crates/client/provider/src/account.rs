//! Settings of a provider account: its fields by key, and an optional base URL of the API.

use crate::fingerprint::fingerprint;
use crate::info::ProviderInfo;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::BaseUrl;
use dynflare_net::account_field::FieldVisibility;
use dynflare_net::http::header::HeaderValue;
use dynflare_net::secret::Secret;
use std::collections::BTreeMap;

/// One account at a provider.
#[derive(Clone, Debug)]
pub struct ProviderAccount {
    /// The provider.
    pub provider: &'static ProviderInfo,
    /// The base URL of the API, if it differs from the provider's default.
    pub base: Option<BaseUrl>,
    /// The fields that the configuration contains.
    pub fields: BTreeMap<&'static str, Secret>,
}

impl ProviderAccount {
    /// The value of a field; empty if it is not set.
    pub fn value(&self, key: &str) -> &str {
        self.find_value(key).unwrap_or_default()
    }

    /// The value of a field, if it is set.
    pub(super) fn find_value(&self, key: &str) -> Option<&str> {
        self.fields.get(key).map(Secret::expose)
    }

    /// The values of all secret fields.
    pub fn secrets(&self) -> Vec<Secret> {
        let mut secrets = Vec::new();
        for (key, value) in &self.fields {
            if self.visibility(key) == FieldVisibility::Secret {
                secrets.push(value.clone());
            }
        }
        secrets
    }

    /// Whether messages may show a field. One that the provider does not declare is secret.
    pub(super) fn visibility(&self, key: &str) -> FieldVisibility {
        let field = self.provider.fields.iter().find(|field| field.key == key);
        field.map_or(FieldVisibility::Secret, |field| field.visibility)
    }

    /// Masks all secrets in `text`, both in plain and in URL-encoded form.
    pub(super) fn mask_text(&self, text: &str) -> String {
        mask(text, self.secrets().iter().map(Secret::expose))
    }

    /// Identifies the account without revealing its credentials. The digest depends on provider,
    /// base URL, fields and salt.
    pub(super) fn digest(&self, salt: &[u8]) -> [u8; 32] {
        let base = self.base.as_ref().map_or_default(ToString::to_string);
        let fields = self.fields.iter().flat_map(|(key, value)| [*key, value.expose()]);
        fingerprint([self.provider.id, &base].into_iter().chain(fields), salt)
    }
}

/// Replaces secrets in a provider's text, also where they are encoded as in a form.
pub(crate) fn mask<'s>(text: &str, secrets: impl IntoIterator<Item = &'s str>) -> String {
    let mut secrets: Vec<&str> = secrets.into_iter().filter(|secret| !secret.is_empty()).collect();
    // Longest first: one secret may contain another.
    secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));

    let mut masked = text.to_owned();
    for secret in secrets {
        let encoded: String = form_urlencoded::byte_serialize(secret.as_bytes()).collect();
        masked = masked.replace(secret, "***").replace(&encoded, "***");
    }
    masked
}

/// The value of a header that contains credentials. It is marked as sensitive.
pub(crate) fn credential_header(text: &str) -> Result<HeaderValue, Fault> {
    let mut value = HeaderValue::from_bytes(text.as_bytes()).map_err(|_| {
        Fault::new(FaultClass::Denied, "the credentials contain a character that cannot be sent")
            .with_hint("copy them again: they contain a line break or another invisible character")
    })?;
    value.set_sensitive(true);
    Ok(value)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_header_can_have_all_letters_but_no_line_break() {
        assert_eq!(credential_header("Büro§1").expect("a header"), "Büro§1");
        assert!(credential_header("one\r\ntwo").is_err());
    }

    fn account(fields: &[(&'static str, &str)]) -> ProviderAccount {
        let fields = fields.iter().map(|(key, value)| (*key, Secret::new(*value)));
        ProviderAccount { provider: &crate::exec::INFO, base: None, fields: fields.collect() }
    }

    #[test]
    fn credentials_are_removed_from_text_and_debug_output() {
        let account = account(&[("token", "s3cret/s3cret"), ("user", "s3cret")]);
        let text = "token s3cret/s3cret, as sent s3cret%2Fs3cret, user s3cret";
        assert_eq!(account.mask_text(text), "token ***, as sent ***, user ***");
        assert!(!format!("{account:?}").contains("s3cret"));
    }

    #[test]
    fn the_digest_depends_on_fields_base_url_and_salt() {
        let one = account(&[("token", "a"), ("user", "b")]);
        let elsewhere = ProviderAccount { base: "https://example.com".parse().ok(), ..one.clone() };
        assert_eq!(one.digest(b"x"), one.clone().digest(b"x"));
        for other in [account(&[("token", "b"), ("user", "a")]), elsewhere] {
            assert_ne!(one.digest(b"x"), other.digest(b"x"));
        }
        assert_ne!(one.digest(b"x"), one.digest(b"y"));
    }
}
