//! bce-auth-v1 of Baidu AI Cloud: <https://cloud.baidu.com/doc/Reference/s/Njwvz1wot>.

use super::{canonical_query, format_time, hmac_sha256};
use crate::rest::auth::SigningContext;
use crate::rest::request::ApiRequest;
use crate::rest::text::{hex, percent_encode};

/// How long a signed request is valid, in seconds.
const LIFETIME: u64 = 1800;

/// Signs the request, including its host and all headers that are already set.
pub(in crate::rest) fn sign(
    api_request: &mut ApiRequest,
    signing: &SigningContext<'_>,
    (id, secret): (&str, &str),
) {
    let date = format_time(signing.now, "%Y-%m-%dT%H:%M:%SZ");
    api_request.header("x-bce-date", date.as_str());
    let host = signing.base.authority();
    let mut headers: Vec<(String, &str)> =
        api_request.headers.iter().map(|(name, value)| (name.to_ascii_lowercase(), value.as_str())).collect();
    headers.push(("host".to_owned(), &host));
    let mut lines: Vec<String> = headers
        .iter()
        .map(|(name, value)| format!("{}:{}", percent_encode(name), percent_encode(value.trim())))
        .collect();
    lines.sort();
    let mut names: Vec<String> = headers.iter().map(|(name, _)| name.clone()).collect();
    names.sort();
    let path = format!("{}{}", signing.base.prefix(), api_request.path);
    let request =
        format!("{}\n{path}\n{}\n{}", api_request.method, canonical_query(api_request), lines.join("\n"));
    let scope = format!("bce-auth-v1/{id}/{date}/{LIFETIME}");
    let key = hex(&hmac_sha256(secret.as_bytes(), scope.as_bytes()));
    let signature = hex(&hmac_sha256(key.as_bytes(), request.as_bytes()));
    api_request.header("authorization", format!("{scope}/{}/{signature}", names.join(";")));
}

#[cfg(test)]
mod tests {
    use super::*;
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
        let signing = SigningContext { now: 1_430_123_029, base: &base, session: None };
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
