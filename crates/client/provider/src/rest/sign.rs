//! Signs requests. Each signature scheme has its own file, with the provider's published example as
//! a test.
//!
//! A scheme signs a request or a text. The provider's file determines what is signed.

pub(super) mod acs3;
pub(super) mod bce;
pub(super) mod exo2;
pub(super) mod hmac_sha1;
pub(super) mod oci;
pub(super) mod rsa;
pub(super) mod sdk_hmac;
pub(super) mod sigv4;
pub(super) mod tc3;
pub(super) mod totp;
pub(super) mod volcengine;

use crate::rest::request::ApiRequest;
use crate::rest::text::hex;
use dynflare_core::Timestamp;
use dynflare_net::BaseUrl;
use itertools::Itertools;
use ring::{digest, hmac};

/// HMAC-SHA-256 (RFC 2104).
pub(super) fn hmac_sha256(key: impl AsRef<[u8]>, text: impl AsRef<[u8]>) -> Vec<u8> {
    hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key.as_ref()), text.as_ref()).as_ref().to_vec()
}

/// Signs a text with a key that is derived from the secret and from each part of the scope, such as
/// `20260101/us-east-1/route53/aws4_request`.
fn scoped_signature(secret: &str, scope: &str, text: &str) -> String {
    let mut key = secret.as_bytes().to_vec();
    for part in scope.split('/') {
        key = hmac_sha256(&key, part);
    }
    hex(&hmac_sha256(&key, text))
}

/// SHA-256 in lower-case hexadecimal.
pub(super) fn sha256_hex(octets: &[u8]) -> String {
    hex(digest::digest(&digest::SHA256, octets).as_ref())
}

/// Formats a time in UTC with a `strftime` pattern.
pub(super) fn format_time(now: Timestamp, pattern: &str) -> String {
    let time = i64::try_from(now.as_secs())
        .ok()
        .and_then(|now| jiff::Timestamp::from_second(now).ok())
        .unwrap_or_default();
    time.strftime(pattern).to_string()
}

/// The query string that most schemes sign: sorted, with encoded keys and values.
pub(super) fn canonical_query(request: &ApiRequest) -> String {
    request.encoded_query().sorted().join("&")
}

/// The body as it is sent; empty if there is none.
pub(super) fn body_bytes(request: &ApiRequest) -> Vec<u8> {
    request.payload().map_or_default(|(_, body)| body)
}

/// The canonical request of AWS's signature scheme and those derived from it.
pub(super) struct CanonicalRequest {
    /// The SHA-256 hash of its text, in hexadecimal.
    pub(super) digest: String,
    /// The names of the signed headers, separated by semicolons.
    pub(super) headers: String,
}

/// All headers and the host, sorted, with names in lower case.
fn signed_headers(request: &ApiRequest, base: &BaseUrl) -> Vec<(String, String)> {
    let mut headers = vec![("host".to_owned(), base.authority())];
    for (name, value) in &request.headers {
        headers.push((name.to_ascii_lowercase(), value.trim().to_owned()));
    }
    headers.sort();
    headers
}

/// Creates the canonical request with all headers and the host.
pub(super) fn canonical_request(
    request: &ApiRequest,
    path: &str,
    base: &BaseUrl,
) -> CanonicalRequest {
    let headers = signed_headers(request, base);
    let names = headers.iter().map(|(name, _)| name).join(";");
    let lines = headers.iter().map(|(name, value)| format!("{name}:{value}\n")).join("");

    let query = canonical_query(request);
    let body = sha256_hex(&body_bytes(request));
    let text = format!("{}\n{path}\n{query}\n{lines}\n{names}\n{body}", request.method);
    CanonicalRequest { digest: sha256_hex(text.as_bytes()), headers: names }
}

/// A random value in hexadecimal, for a single use.
pub(super) fn nonce() -> String {
    let mut octets = [0; 16];
    // Without randomness, the octets stay zero, and the server rejects the second request with this
    // value.
    let _filled = getrandom::fill(&mut octets);
    hex(&octets)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_digests_and_queries_have_the_expected_format() {
        assert_eq!(
            format_time(Timestamp::from_secs(1_779_408_000), "%Y%m%dT%H%M%SZ"),
            "20260522T000000Z"
        );
        // FIPS 180-4, the empty message.
        assert_eq!(
            sha256_hex(b""),
            "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
        );
        // RFC 4231 §4.3.
        let hmac = hmac_sha256(b"Jefe", b"what do ya want for nothing?");
        assert_eq!(hex(&hmac), "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
        let request = ApiRequest::get("/").query("b", "1 2").query("a", "*");
        assert_eq!(canonical_query(&request), "a=%2A&b=1%202");
        assert_ne!(nonce(), nonce());
    }
}
