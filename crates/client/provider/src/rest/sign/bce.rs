//! bce-auth-v1 of Baidu AI Cloud: <https://cloud.baidu.com/doc/Reference/s/Njwvz1wot>.

use crate::rest::auth::SigningContext;
use crate::rest::request::ApiRequest;
use crate::rest::sign::{canonical_query, format_time, hmac_sha256, signed_headers};
use crate::rest::text::{hex, percent_encode};
use itertools::Itertools;
use std::time::Duration;

/// How long a signed request is valid.
const LIFETIME: Duration = Duration::from_mins(30);

/// Signs the request, including its host and all headers that are already set.
pub(in crate::rest) fn sign(
    request: &mut ApiRequest,
    signing: &SigningContext<'_>,
    (id, secret): (&str, &str),
) {
    let date = format_time(signing.now, "%Y-%m-%dT%H:%M:%SZ");
    request.header("x-bce-date", date.as_str());

    let headers = signed_headers(request, signing.base);
    let names = headers.iter().map(|(name, _)| name).join(";");
    let lines = headers
        .iter()
        .map(|(name, value)| format!("{}:{}", percent_encode(name), percent_encode(value)));

    let path = format!("{}{}", signing.base.prefix(), request.path);
    let text = format!(
        "{}\n{path}\n{}\n{}",
        request.method,
        canonical_query(request),
        lines.sorted().join("\n")
    );

    let scope = format!("bce-auth-v1/{id}/{date}/{}", LIFETIME.as_secs());
    let key = hex(&hmac_sha256(secret, &scope));
    let signature = hex(&hmac_sha256(key, text));
    request.header("authorization", format!("{scope}/{names}/{signature}"));
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::Timestamp;
    use dynflare_net::BaseUrl;
    use dynflare_net::http::Method;

    #[test]
    fn matches_the_example_in_the_documentation() {
        let base: BaseUrl = "https://bj.bcebos.com".parse().expect("a base");
        let mut request = ApiRequest::new(Method::PUT, "/v1/test/myfolder/readme.txt")
            .query("partNumber", 9)
            .query("uploadId", "a44cc9bab11cbd156984767aad637851");
        for (name, value) in [
            ("Content-Type", "text/plain"),
            ("Content-Length", "8"),
            ("Content-Md5", "NFzcPqhviddjRNnSOGo4rw=="),
        ] {
            request.header(name, value);
        }
        let signing =
            SigningContext { now: Timestamp::from_secs(1_430_123_029), base: &base, session: None };
        let (id, secret) = ("a".repeat(32), "b".repeat(32));
        sign(&mut request, &signing, (&id, &secret));
        let (_, header) = request.headers.last().expect("a header");
        assert_eq!(
            *header,
            format!(
                "bce-auth-v1/{id}/2015-04-27T08:23:49Z/1800/\
                 content-length;content-md5;content-type;host;x-bce-date/\
                 d74a04362e6a848f5b39b15421cb449427f419c95a480fd6b8cf9fc783e2999e"
            )
        );
    }
}
