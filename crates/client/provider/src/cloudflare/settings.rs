//! Settings of a Cloudflare account: base URL and credential.

use crate::account::{credential_header, mask};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::http::BaseUrl;
use dynflare_net::http::header::{AUTHORIZATION, HeaderName, HeaderValue};
use dynflare_net::secret::Secret;

/// The public base URL of the API.
pub const DEFAULT_BASE: &str = "https://api.cloudflare.com/client/v4";

/// One account at Cloudflare.
#[derive(Clone, Debug)]
pub struct CloudflareSettings {
    /// The base URL of the API.
    pub base: BaseUrl,
    /// The credential for all requests.
    pub credential: CloudflareCredential,
}

impl CloudflareSettings {
    /// An account at the public API.
    pub fn new(credential: CloudflareCredential) -> Self {
        let base = DEFAULT_BASE.parse().expect("invariant: the published address is a URL");
        Self { base, credential }
    }
}

/// A credential of one of the two kinds that the API supports.
#[derive(Clone, derive_more::Debug)]
pub enum CloudflareCredential {
    /// An API token of a user or an account, sent as a bearer token.
    Token(Secret),
    /// The global API key together with the e-mail address of its user.
    #[debug("GlobalKey({key:?})")]
    GlobalKey {
        /// The user's e-mail address.
        email: String,
        /// The key.
        key: Secret,
    },
}

impl CloudflareCredential {
    /// The word for it in messages.
    pub(super) fn noun(&self) -> &'static str {
        match self {
            Self::Token(_) => "token",
            Self::GlobalKey { .. } => "global API key",
        }
    }

    /// The start of a hint that ends with a permission. A global API key always has all permissions
    /// of its user.
    pub(super) fn permission_hint_prefix(&self) -> &'static str {
        match self {
            Self::Token(_) => "give the token",
            Self::GlobalKey { .. } => "use a token with",
        }
    }

    /// The page where its owner creates and edits tokens. Those of an account are not among those
    /// of a user.
    pub(super) fn token_page(&self) -> &'static str {
        match self {
            Self::Token(token) if token.expose().starts_with("cfat_") => {
                "https://dash.cloudflare.com/?to=/:account/api-tokens"
            }
            Self::Token(_) | Self::GlobalKey { .. } => {
                "https://dash.cloudflare.com/profile/api-tokens"
            }
        }
    }

    /// What to do if it is rejected for an unknown reason.
    pub fn replacement_hint(&self) -> String {
        format!("create a token with Zone.DNS:Edit for your domain ({})", self.token_page())
    }

    /// The headers that contain the credential.
    pub(super) fn headers(&self) -> Result<Vec<(HeaderName, HeaderValue)>, Fault> {
        match self {
            Self::Token(token) => {
                Ok(vec![(AUTHORIZATION, self.header_value(&format!("Bearer {}", token.expose()))?)])
            }
            Self::GlobalKey { email, key } => Ok(vec![
                (HeaderName::from_static("x-auth-email"), self.header_value(email)?),
                (HeaderName::from_static("x-auth-key"), self.header_value(key.expose())?),
            ]),
        }
    }

    fn header_value(&self, text: &str) -> Result<HeaderValue, Fault> {
        credential_header(text).map_err(|_| {
            let description =
                format!("the {} contains a character that cannot be sent", self.noun());
            Fault::new(FaultClass::Denied, description)
                .with_hint("copy it again: it contains a line break or another invisible character")
        })
    }

    /// Masks the credential in `text`.
    pub(super) fn mask_text(&self, text: &str) -> String {
        match self {
            Self::Token(token) => mask(text, [token.expose()]),
            Self::GlobalKey { email, key } => mask(text, [key.expose(), email]),
        }
    }

    /// A hint if the credential looks like one of the other kind. It is only used after a
    /// rejection: formats change, so a check in advance could reject valid credentials.
    ///
    /// Formats: <https://developers.cloudflare.com/fundamentals/api/get-started/token-formats/>.
    pub(super) fn wrong_kind_hint(&self) -> Option<&'static str> {
        match self {
            Self::Token(token) if is_global_key(token.expose()) => Some(
                "this looks like a global API key, not a token: create a token with Zone.DNS:Edit \
                 (https://dash.cloudflare.com/profile/api-tokens), or set the e-mail address of \
                 its user, too",
            ),
            Self::GlobalKey { key, .. } if is_token(key.expose()) => Some(
                "this looks like an API token, not a global API key: set it as the token, without \
                 an e-mail address",
            ),
            Self::Token(_) | Self::GlobalKey { .. } => None,
        }
    }
}

/// Whether a credential is certainly a global API key
/// (<https://developers.cloudflare.com/fundamentals/api/get-started/token-formats/>).
pub fn is_global_key(text: &str) -> bool {
    text.starts_with("cfk_") || (text.len() == 37 && text.bytes().all(|b| b.is_ascii_hexdigit()))
}

fn is_token(text: &str) -> bool {
    text.starts_with("cfut_")
        || text.starts_with("cfat_")
        || (text.len() == 40 && text.bytes().any(|b| !b.is_ascii_hexdigit()))
}

#[cfg(test)]
mod tests {
    use super::{CloudflareCredential, Secret};

    fn token(text: &str) -> CloudflareCredential {
        CloudflareCredential::Token(Secret::new(text))
    }

    fn key(text: &str) -> CloudflareCredential {
        CloudflareCredential::GlobalKey {
            email: "someone@example.org".to_owned(),
            key: Secret::new(text),
        }
    }

    #[test]
    fn accepts_every_token_format_before_the_first_request() {
        for text in [
            "Sn3lZJTBX6kkg7OdcBUAxOO963GEIyGQ-_TOFYY1",
            "cfut_Sn3lZJTBX6kkg7OdcBUAxOO963GEIyGQqnFTOFYY12345678",
            "cfat_Sn3lZJTBX6kkg7OdcBUAxOO963GEIyGQqnFTOFYY12345678",
        ] {
            assert!(token(text).headers().is_ok(), "{text}");
            assert_eq!(token(text).wrong_kind_hint(), None, "{text}");
        }
    }

    #[test]
    fn detects_a_global_key_in_place_of_a_token_and_vice_versa() {
        let hex = "0123456789abcdef0123456789abcdef01234";
        assert!(token(hex).wrong_kind_hint().is_some_and(|hint| hint.contains("global API key")));
        assert!(
            token("cfk_abc").wrong_kind_hint().is_some_and(|hint| hint.contains("global API key"))
        );
        assert!(key("cfut_abc").wrong_kind_hint().is_some_and(|hint| hint.contains("API token")));
        assert_eq!(key(hex).wrong_kind_hint(), None);
    }

    #[test]
    fn debug_output_headers_and_messages_do_not_show_the_credential() {
        for credential in [token("token-very-secret"), key("key-very-secret")] {
            let headers = credential.headers().expect("plain text");
            let shown = format!("{credential:?} {headers:?}");
            assert!(!shown.contains("very-secret") && !shown.contains("someone@"), "{shown}");
        }
        assert_eq!(token("very-secret").mask_text("no very-secret here"), "no *** here");
        assert_eq!(key("very-secret").mask_text("someone@example.org: very-secret"), "***: ***");
    }

    #[test]
    fn a_credential_with_a_line_break_has_a_clear_error() {
        let fault = token("two\nlines").headers().expect_err("a line break cannot be sent");
        assert_eq!(fault.to_string(), "the token contains a character that cannot be sent");
    }
}
