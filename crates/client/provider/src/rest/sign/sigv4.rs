//! AWS Signature Version 4:
//! <https://docs.aws.amazon.com/IAM/latest/UserGuide/reference_sigv-create-signed-request.html>.

use crate::ProviderAccount;
use crate::rest::auth::SigningContext;
use crate::rest::request::ApiRequest;
use crate::rest::sign::{CanonicalRequest, canonical_request, format_time, scoped_signature};

/// Signs a request with the fields that all accounts at AWS have. Its path must already be encoded.
pub(in crate::rest) fn sign(
    request: &mut ApiRequest,
    signing: &SigningContext<'_>,
    account: &ProviderAccount,
    (region, service): (&str, &str),
) {
    let id = account.value("access_key_id");
    let secret = account.value("secret_access_key");

    let time = format_time(signing.now, "%Y%m%dT%H%M%SZ");
    request.header("x-amz-date", time.clone());
    if let Some(token) = account.find_value("session_token") {
        request.header("x-amz-security-token", token);
    }

    let path = format!("{}{}", signing.base.prefix(), request.path);
    let CanonicalRequest { digest, headers } = canonical_request(request, &path, signing.base);

    let day = &time[..8];
    let credential = format!("{day}/{region}/{service}/aws4_request");
    let text = format!("AWS4-HMAC-SHA256\n{time}\n{credential}\n{digest}");
    let signature = scoped_signature(&format!("AWS4{secret}"), &credential, &text);

    let header = format!(
        "AWS4-HMAC-SHA256 Credential={id}/{credential}, SignedHeaders={headers}, \
         Signature={signature}"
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
    use dynflare_net::secret::Secret;

    /// 2015-08-30 12:36:00 UTC, as in the published test suite.
    const TIME: Timestamp = Timestamp::from_secs(1_440_938_160);

    fn signature(mut request: ApiRequest, token: Option<&str>) -> String {
        let base: BaseUrl = "https://example.amazonaws.com".parse().expect("a base");
        let secret = "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY";
        let mut fields = vec![("access_key_id", "AKIDEXAMPLE"), ("secret_access_key", secret)];
        fields.extend(token.map(|token| ("session_token", token)));
        let fields = fields.into_iter().map(|(key, value)| (key, Secret::new(value))).collect();
        let account = ProviderAccount { provider: crate::rest::ROWS[0].info, base: None, fields };
        let signing = SigningContext { now: TIME, base: &base, session: None };
        sign(&mut request, &signing, &account, ("us-east-1", "service"));
        let (_, value) = request.headers.pop().expect("the last header");
        let (before, signature) =
            value.rsplit_once("Signature=").expect("it ends with the signature");
        assert!(before.starts_with(
            "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/service/aws4_request, \
             SignedHeaders="
        ));
        signature.to_owned()
    }

    #[test]
    fn matches_the_published_test_suite() {
        let root = || ApiRequest::get("/");
        // get-vanilla, get-vanilla-query-order-key-case, get-vanilla-query-unreserved,
        // post-vanilla, post-x-www-form-urlencoded, post-sts-header-before
        let unreserved = "-._~0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
        let mut form = ApiRequest::new(Method::POST, "/")
            .body(RequestBody::Form(vec![("Param1".into(), "value1".into())]));
        form.header("content-type", "application/x-www-form-urlencoded");
        for (request, desired) in [
            (root(), "5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31"),
            (
                root().query("Param2", "value2").query("Param1", "value1"),
                "b97d918cfa904a5beff61c982a1b6f458b799221646efd99d3219ec94cdf2500",
            ),
            (
                root().query(unreserved, unreserved),
                "9c3e54bfcdf0b19771a7f523ee5669cdf59bc7cc0884027167c21bb143a40197",
            ),
            (
                ApiRequest::new(Method::POST, "/"),
                "5da7c1a2acd57cee7505fc6676e4e544621c30862966e37dddb68e92efbe5d6b",
            ),
            (form, "ff11897932ad3f4e8b18135d722051e5ac45fc38421b1da7b9d196a0fe09473a"),
        ] {
            assert_eq!(signature(request.clone(), None), desired, "{}", request.target());
        }
        let token = "AQoDYXdzEPT//////////wEXAMPLEtc764bNrC9SAPBSM22wDOk4x4HIZ8j4FZTwdQWLWsKWHGBuFq\
            wAeMicRXmxfpSPfIeoIYRqTflfKD8YUuwthAx7mSEI/qkPpKPi/kMcGdQrmGdeehM4IC1NtBmUpp2wUE8phUZam\
            pKsburEDy0KPkyQDYwT7WZ0wq5VSXDvp75YU9HFvlRd8Tx6q6fE8YQcHNVXAkiY9q6d+xo0rKwT38xVqr7ZD0u0\
            iPPkUL64lIZbqBAz+scqKmlzm8FDrypNC9Yjc8fPOLn9FX9KSYvKTr4rvx3iSIlTJabIQwj2ICCR/oLxBA==";
        let signed = signature(ApiRequest::new(Method::POST, "/"), Some(token));
        assert_eq!(signed, "85d96828115b5dc0cfc3bd16ad9e210dd772bbebba041836c64533a82be05ead");
    }
}
