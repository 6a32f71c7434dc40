//! TC3-HMAC-SHA256 of Tencent Cloud: <https://www.tencentcloud.com/document/product/267/37447>.

use crate::rest::auth::SigningContext;
use crate::rest::request::ApiRequest;
use crate::rest::sign::{CanonicalRequest, canonical_request, format_time, scoped_signature};

/// The media type, which is part of the signature.
const JSON: &str = "application/json; charset=utf-8";

/// Signs the request. Headers such as `x-tc-action` must already be set.
pub(in crate::rest) fn sign(
    request: &mut ApiRequest,
    signing: &SigningContext<'_>,
    (id, secret): (&str, &str),
    service: &str,
) {
    let date = format_time(signing.now, "%Y-%m-%d");
    let action = request.headers.iter().find(|(name, _)| name == "x-tc-action");
    let action = action.map_or_default(|(_, action)| action.to_ascii_lowercase());

    // The signature only includes these two headers and the host.
    let mut signed = ApiRequest { headers: Vec::new(), ..request.clone() };
    signed.header("content-type", JSON);
    signed.header("x-tc-action", action);
    let CanonicalRequest { digest, headers } =
        canonical_request(&signed, &request.path, signing.base);

    let scope = format!("{date}/{service}/tc3_request");
    let text = format!("TC3-HMAC-SHA256\n{}\n{scope}\n{digest}", signing.now.as_secs());
    let signature = scoped_signature(&format!("TC3{secret}"), &scope, &text);

    request.header("content-type", JSON);
    request.header("x-tc-timestamp", signing.now.as_secs().to_string());
    let header = format!(
        "TC3-HMAC-SHA256 Credential={id}/{scope}, SignedHeaders={headers}, Signature={signature}"
    );
    request.header("authorization", header);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::rest::request::RequestBody;
    use dynflare_core::Timestamp;
    use dynflare_net::BaseUrl;
    use dynflare_net::http::Method;

    #[test]
    fn matches_the_example_in_the_documentation() {
        let base: BaseUrl = "https://cvm.tencentcloudapi.com".parse().expect("a base");
        let body = "{\"Limit\": 1, \"Filters\": [{\"Values\": [\"\\u672a\\u547d\\u540d\"], \
                    \"Name\": \"instance-name\"}]}";
        let mut request = ApiRequest::new(Method::POST, "/")
            .body(RequestBody::Text("application/json", body.to_owned()));
        request.header("x-tc-action", "DescribeInstances");
        let signing =
            SigningContext { now: Timestamp::from_secs(1_551_113_065), base: &base, session: None };
        // The signature in the documentation was computed with these asterisks.
        let stars = "*".repeat(32);
        sign(&mut request, &signing, (&format!("AKID{stars}"), &stars), "cvm");
        let (_, header) = request.headers.last().expect("a header");
        assert_eq!(
            *header,
            format!(
                "TC3-HMAC-SHA256 Credential=AKID{stars}/2019-02-25/cvm/tc3_request, \
                 SignedHeaders=content-type;host;x-tc-action, \
                 Signature=10b1a37a7301a02ca19a647ad722d5e43b4b3cff309d421d85b46093f6ab6c4f"
            )
        );
    }
}
