//! EXO2-HMAC-SHA256 of Exoscale:
//! <https://openapi-v2.exoscale.com/topic/topic-api-request-signature>.

use crate::rest::auth::SigningContext;
use crate::rest::request::ApiRequest;
use crate::rest::sign::{body_bytes, hmac_sha256};
use crate::rest::text::base64;
use dynflare_core::Timestamp;
use itertools::Itertools;
use std::time::Duration;

/// How long a signed request is valid.
const LIFETIME: Duration = Duration::from_mins(10);

/// Signs the request.
pub(in crate::rest) fn sign(
    request: &mut ApiRequest,
    signing: &SigningContext<'_>,
    (id, secret): (&str, &str),
) {
    let expires = signing.now.plus(LIFETIME);
    let (text, names) = text_to_sign(request, signing.base.prefix(), expires);
    let signature = base64(hmac_sha256(secret, &text));

    let names = if names.is_empty() { names } else { format!("signed-query-args={names},") };
    let expires = expires.as_secs();
    let header =
        format!("EXO2-HMAC-SHA256 credential={id},{names}expires={expires},signature={signature}");
    request.header("authorization", header);
}

/// The text to sign, and the names of the query parameters in it.
fn text_to_sign(request: &ApiRequest, prefix: &str, expires: Timestamp) -> (Vec<u8>, String) {
    let query = request.query.iter().map(|(key, value)| (key.as_str(), value.as_str()));
    let (names, values): (Vec<&str>, Vec<&str>) = query.sorted().unzip();

    let mut text = format!("{} {prefix}{}\n", request.method, request.path).into_bytes();
    text.extend(body_bytes(request));
    // The empty line stands for signed headers, which are not used.
    text.extend(format!("\n{}\n\n{}", values.concat(), expires.as_secs()).into_bytes());
    (text, names.join(";"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rest::request::RequestBody;

    #[test]
    fn matches_the_texts_in_the_documentation() {
        let request = ApiRequest::get("/resource/a02baf5a-a3e4-49a0-857b-8a08d276c1c0")
            .query("p2", "v2")
            .query("p1", "v1");
        let (signed, names) = text_to_sign(&request, "/v2", Timestamp::from_secs(1_599_140_767));
        let expected =
            b"GET /v2/resource/a02baf5a-a3e4-49a0-857b-8a08d276c1c0\n\nv1v2\n\n1599140767";
        assert_eq!((signed.as_slice(), names.as_str()), (expected.as_slice(), "p1;p2"));
        let body = "{\"name\": \"my-security-group\"}".to_owned();
        let request = ApiRequest::new(dynflare_net::http::Method::POST, "/security-group")
            .body(RequestBody::Text("application/json", body));
        let (signed, names) = text_to_sign(&request, "/v2", Timestamp::from_secs(1_599_140_767));
        let expected =
            b"POST /v2/security-group\n{\"name\": \"my-security-group\"}\n\n\n1599140767";
        assert_eq!((signed.as_slice(), names.as_str()), (expected.as_slice(), ""));
    }
}
