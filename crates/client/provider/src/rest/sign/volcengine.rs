//! HMAC-SHA256 of Volcengine: <https://www.volcengine.com/docs/6369/67269>.

use crate::rest::auth::SigningContext;
use crate::rest::request::ApiRequest;
use crate::rest::sign::{
    CanonicalRequest, body_bytes, canonical_request, format_time, scoped_signature, sha256_hex,
};

/// The region and the name of the DNS service.
const SERVICE: &str = "cn-north-1/DNS";

/// Signs the request, including its host and all headers.
pub(in crate::rest) fn sign(
    request: &mut ApiRequest,
    signing: &SigningContext<'_>,
    (id, secret): (&str, &str),
) {
    let date = format_time(signing.now, "%Y%m%dT%H%M%SZ");
    let digest = sha256_hex(&body_bytes(request));
    request.header("content-type", "application/json");
    request.header("x-content-sha256", digest);
    request.header("x-date", date.as_str());

    let CanonicalRequest { digest, headers } =
        canonical_request(request, &request.path, signing.base);
    let day = format_time(signing.now, "%Y%m%d");
    let scope = format!("{day}/{SERVICE}/request");
    let text = format!("HMAC-SHA256\n{date}\n{scope}\n{digest}");
    let signature = scoped_signature(secret, &scope, &text);

    let header = format!(
        "HMAC-SHA256 Credential={id}/{scope}, SignedHeaders={headers}, Signature={signature}"
    );
    request.header("authorization", header);
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::Timestamp;
    use dynflare_net::BaseUrl;
    use dynflare_net::http::Method;

    /// The provider publishes no example with a usable key. The expected signature was computed
    /// independently, according to the documentation.
    #[test]
    fn matches_an_independently_computed_signature() {
        let base: BaseUrl = "https://open.volcengineapi.com".parse().expect("a base");
        let mut request = ApiRequest::new(Method::GET, "/")
            .query("Version", "2018-08-01")
            .query("Action", "ListZones");
        let signing =
            SigningContext { now: Timestamp::from_secs(1_780_000_000), base: &base, session: None };
        sign(&mut request, &signing, ("AKLTexample", "secret"));
        let (_, header) = request.headers.last().expect("a header");
        assert_eq!(
            header,
            "HMAC-SHA256 Credential=AKLTexample/20260528/cn-north-1/DNS/request, \
             SignedHeaders=content-type;host;x-content-sha256;x-date, \
             Signature=84314b773844096350d5e91559e1e5271029fade27398df53d9b42e055cdcad1"
        );
    }
}
