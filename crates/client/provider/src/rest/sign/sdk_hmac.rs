//! SDK-HMAC-SHA256 of Huawei Cloud:
//! <https://support.huaweicloud.com/intl/en-us/devg-apisign/api-sign-algorithm.html>.

use crate::rest::auth::SigningContext;
use crate::rest::request::ApiRequest;
use crate::rest::sign::{CanonicalRequest, canonical_request, format_time, hmac_sha256};
use crate::rest::text::hex;

/// Signs the request. The signed path always ends with a slash.
pub(in crate::rest) fn sign(
    request: &mut ApiRequest,
    signing: &SigningContext<'_>,
    (id, secret): (&str, &str),
) {
    let date = format_time(signing.now, "%Y%m%dT%H%M%SZ");
    request.header("x-sdk-date", date.as_str());

    let path = format!("{}{}/", signing.base.prefix(), request.path.trim_end_matches('/'));
    let CanonicalRequest { digest, headers } = canonical_request(request, &path, signing.base);
    let text = format!("SDK-HMAC-SHA256\n{date}\n{digest}");
    let signature = hex(&hmac_sha256(secret, text));

    let header =
        format!("SDK-HMAC-SHA256 Access={id}, SignedHeaders={headers}, Signature={signature}");
    request.header("authorization", header);
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::Timestamp;
    use dynflare_net::BaseUrl;

    #[test]
    fn matches_the_example_in_the_documentation() {
        let base: BaseUrl = "https://service.region.example.com".parse().expect("a base");
        let mut request = ApiRequest::get("/v1/77b6a44cba5143ab91d13ab9a8ff44fd/vpcs")
            .query("limit", 2)
            .query("marker", "13551d6b-755d-4757-b956-536f674975c0");
        request.header("content-type", "application/json");
        let signing =
            SigningContext { now: Timestamp::from_secs(1_573_789_015), base: &base, session: None };
        sign(
            &mut request,
            &signing,
            ("QTWAOYTTINDUT2QVKYUC", "MFyfvK41ba2giqM7Uio6PznpdUKGpownRZlmVmHc"),
        );
        let (_, header) = request.headers.last().expect("a header");
        assert_eq!(
            header,
            "SDK-HMAC-SHA256 Access=QTWAOYTTINDUT2QVKYUC, \
             SignedHeaders=content-type;host;x-sdk-date, \
             Signature=7be6668032f70418fcc22abc52071e57aff61b84a1d2381bb430d6870f4f6ebe"
        );
    }
}
