//! Reads the credentials of a request from the `Authorization` header, or from the query for
//! clients that only support that.

use crate::update::request::Dyndns2Request;
use dynflare_net::secret::Secret;
use dynflare_net::text::encoding::from_base64;
use hyper::HeaderMap;
use hyper::header::AUTHORIZATION;
use itertools::Itertools;

/// The credentials of a client.
#[derive(Debug)]
pub enum ClientCredential {
    /// A user name and a password (RFC 7617).
    Password {
        /// The user name, which is the name of an account.
        user: String,
        /// The password.
        secret: Secret,
    },
    /// A bearer token (RFC 6750).
    Token(Secret),
}

/// Where the credentials were found.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HttpCredentialLocation {
    /// In the header: the client supports HTTP authentication and understands status 401.
    Header,
    /// In the query or the form: the client fills in a URL and only reads the response body.
    Query,
}

/// Reads the credentials and their location. The header takes precedence. `None` if they are
/// missing or invalid.
pub fn read_request_credential(
    headers: &HeaderMap,
    form: &mut Dyndns2Request,
) -> Option<(ClientCredential, HttpCredentialLocation)> {
    if let Ok(line) = headers.get_all(AUTHORIZATION).iter().exactly_one() {
        return line
            .to_str()
            .ok()
            .and_then(parse_header)
            .map(|credential| (credential, HttpCredentialLocation::Header));
    }
    let found = match (form.token.take(), form.user.take(), form.password.take()) {
        (Some(token), _, _) => ClientCredential::Token(token),
        (None, Some(user), Some(secret)) => ClientCredential::Password { user, secret },
        (None, _, _) => return None,
    };
    Some((found, HttpCredentialLocation::Query))
}

fn parse_header(line: &str) -> Option<ClientCredential> {
    let (scheme, rest) = line.split_once(' ')?;
    let rest = rest.trim();
    if scheme.eq_ignore_ascii_case("bearer") || scheme.eq_ignore_ascii_case("token") {
        return (!rest.is_empty()).then(|| ClientCredential::Token(Secret::new(rest)));
    }
    if !scheme.eq_ignore_ascii_case("basic") {
        return None;
    }
    let octets = from_base64(rest)?;
    let text = String::from_utf8(octets).ok()?;
    let (user, secret) = text.split_once(':')?;
    Some(ClientCredential::Password { user: user.to_owned(), secret: Secret::new(secret) })
}

/// Entry point of the fuzz target. It checks that no input causes a panic.
pub fn fuzz(octets: &[u8]) {
    if let Some(ClientCredential::Password { user, .. }) =
        std::str::from_utf8(octets).ok().and_then(parse_header)
    {
        assert!(!user.contains(':'), "the first colon ends the user");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::header::HeaderValue;

    fn of(line: Option<&'static str>, query: &str) -> Option<(String, HttpCredentialLocation)> {
        let mut headers = HeaderMap::new();
        if let Some(line) = line {
            headers.insert(AUTHORIZATION, HeaderValue::from_static(line));
        }
        let (credential, location) =
            read_request_credential(&headers, &mut Dyndns2Request::read(Some(query), b""))?;
        let text = match credential {
            ClientCredential::Password { user, secret } => format!("{user}/{}", secret.expose()),
            ClientCredential::Token(token) => token.expose().to_owned(),
        };
        Some((text, location))
    }

    #[test]
    fn the_header_supports_three_schemes_and_takes_precedence() {
        // RFC 7617 §2.
        let example = of(Some("Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ=="), "user=a&pass=b");
        assert_eq!(example, Some(("Aladdin/open sesame".into(), HttpCredentialLocation::Header)));
        assert_eq!(
            of(Some("basic YTpiOmM="), ""),
            Some(("a/b:c".into(), HttpCredentialLocation::Header))
        );
        assert_eq!(
            of(Some("Bearer abc"), ""),
            Some(("abc".into(), HttpCredentialLocation::Header))
        );
        assert_eq!(of(Some("Token abc"), ""), Some(("abc".into(), HttpCredentialLocation::Header)));
        for wrong in ["Basic", "Basic !!!!", "Basic YWJj", "Digest a=b", "Bearer "] {
            assert_eq!(of(Some(wrong), "user=a&pass=b"), None, "{wrong}");
        }
    }

    #[test]
    fn reads_credentials_from_the_query() {
        assert_eq!(
            of(None, "username=a&password=b"),
            Some(("a/b".into(), HttpCredentialLocation::Query))
        );
        assert_eq!(
            of(None, "user=a&passwd=b"),
            Some(("a/b".into(), HttpCredentialLocation::Query))
        );
        assert_eq!(of(None, "token=t&user=a"), Some(("t".into(), HttpCredentialLocation::Query)));
        assert_eq!(of(None, "user=a"), None);
        assert_eq!(of(None, "hostname=home.example.org"), None);
    }
}
