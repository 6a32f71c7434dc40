//! ACS3-HMAC-SHA256 of Alibaba Cloud:
//! <https://www.alibabacloud.com/help/en/sdk/product-overview/v3-request-structure-and-signature>.

use crate::rest::auth::SigningContext;
use crate::rest::request::ApiRequest;
use crate::rest::sign::{
    CanonicalRequest, body_bytes, canonical_request, format_time, hmac_sha256, sha256_hex,
};
use crate::rest::text::hex;

/// Signs the request. Headers such as `x-acs-action` must already be set.
pub(in crate::rest) fn sign(
    request: &mut ApiRequest,
    signing: &SigningContext<'_>,
    (id, secret): (&str, &str),
    nonce: &str,
) {
    let digest = sha256_hex(&body_bytes(request));
    request.header("x-acs-content-sha256", digest);
    request.header("x-acs-date", format_time(signing.now, "%Y-%m-%dT%H:%M:%SZ"));
    request.header("x-acs-signature-nonce", nonce);

    let CanonicalRequest { digest, headers } =
        canonical_request(request, &request.path, signing.base);
    let text = format!("ACS3-HMAC-SHA256\n{digest}");
    let signature = hex(&hmac_sha256(secret, text));

    let header =
        format!("ACS3-HMAC-SHA256 Credential={id},SignedHeaders={headers},Signature={signature}");
    request.header("authorization", header);
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::Timestamp;
    use dynflare_net::BaseUrl;
    use dynflare_net::http::Method;

    #[test]
    fn matches_the_example_in_the_documentation() {
        let base: BaseUrl = "https://ecs.cn-shanghai.aliyuncs.com".parse().expect("a base");
        let mut request = ApiRequest::new(Method::POST, "/")
            .query("ImageId", "win2019_1809_x64_dtc_zh-cn_40G_alibase_20230811.vhd")
            .query("RegionId", "cn-shanghai");
        request.header("x-acs-action", "RunInstances");
        request.header("x-acs-version", "2014-05-26");
        let signing =
            SigningContext { now: Timestamp::from_secs(1_698_315_752), base: &base, session: None };
        let key = ("YourAccessKeyId", "YourAccessKeySecret");
        sign(&mut request, &signing, key, "3156853299f313e23d1673dc12e1703d");
        let (_, header) = request.headers.last().expect("a header");
        assert_eq!(
            header,
            "ACS3-HMAC-SHA256 \
             Credential=YourAccessKeyId,SignedHeaders=host;x-acs-action;x-acs-content-sha256;\
             x-acs-date;x-acs-signature-nonce;x-acs-version,\
             Signature=06563a9e1b43f5dfe96b81484da74bceab24a1d853912eee15083a6f0f3283c0"
        );
    }
}
