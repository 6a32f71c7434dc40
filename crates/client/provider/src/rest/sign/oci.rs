//! HTTP signatures (draft-cavage-http-signatures-08) for Oracle Cloud Infrastructure:
//! <https://docs.oracle.com/en-us/iaas/Content/API/Concepts/signingrequests.htm>.

use crate::rest::auth::SigningContext;
use crate::rest::request::ApiRequest;
use crate::rest::sign::{body_bytes, format_time, rsa};
use crate::rest::text::base64;
use ring::digest;
use ring::signature::RsaKeyPair;

/// Signs the request. `id` consists of tenancy, user and fingerprint.
pub(in crate::rest) fn sign(
    request: &mut ApiRequest,
    signing: &SigningContext<'_>,
    key: &RsaKeyPair,
    id: &str,
) {
    let text = text_to_sign(request, signing);
    let names: Vec<&str> =
        text.lines().filter_map(|line| line.split_once(": ")).map(|(name, _)| name).collect();
    let signature = base64(rsa::sign(key, rsa::RsaScheme::Pkcs1Sha256, text.as_bytes()));

    let header = format!(
        "Signature \
         version=\"1\",keyId=\"{id}\",algorithm=\"rsa-sha256\",headers=\"{}\",\
         signature=\"{signature}\"",
        names.join(" ")
    );
    request.header("authorization", header);
}

/// The text to sign. The headers in it are added to the request.
fn text_to_sign(request: &mut ApiRequest, signing: &SigningContext<'_>) -> String {
    let date = format_time(signing.now, "%a, %d %b %Y %H:%M:%S GMT");
    let target = format!("{}{}", signing.base.prefix(), request.target());
    let method = request.method.as_str().to_ascii_lowercase();
    let text = format!(
        "date: {date}\n(request-target): {method} {target}\nhost: {}",
        signing.base.authority()
    );
    request.header("date", date);

    // The body is only signed for methods that have one.
    if !matches!(method.as_str(), "put" | "post" | "patch") {
        return text;
    }

    let body = body_bytes(request);
    let digest = base64(digest::digest(&digest::SHA256, &body).as_ref());
    let length = body.len();
    request.header("x-content-sha256", &digest);
    request.header("content-type", "application/json");
    format!(
        "{text}\ncontent-length: {length}\ncontent-type: application/json\n\
         x-content-sha256: {digest}"
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::Timestamp;
    use dynflare_net::BaseUrl;
    use serde_json::json;

    /// The requests are those in the documentation. Its key is too short for current libraries, so
    /// only the text is compared. The tests of [`rsa`] check the signature itself.
    #[test]
    fn matches_the_texts_in_the_documentation() {
        let base: BaseUrl = "https://iaas.us-phoenix-1.oraclecloud.com".parse().expect("a base");
        let signing =
            SigningContext { now: Timestamp::from_secs(1_388_957_500), base: &base, session: None };
        let mut request =
            ApiRequest::get("/20160918/instances").query("displayName", "TeamXInstances");
        assert_eq!(
            text_to_sign(&mut request, &signing),
            "date: Sun, 05 Jan 2014 21:31:40 GMT\n\
             (request-target): get /20160918/instances?displayName=TeamXInstances\n\
             host: iaas.us-phoenix-1.oraclecloud.com"
        );
        let mut request = ApiRequest::post("/20160918/volumeAttachments", json!({}));
        assert_eq!(
            text_to_sign(&mut request, &signing),
            "date: Sun, 05 Jan 2014 21:31:40 GMT\n\
             (request-target): post /20160918/volumeAttachments\n\
             host: iaas.us-phoenix-1.oraclecloud.com\n\
             content-length: 2\n\
             content-type: application/json\n\
             x-content-sha256: RBNvo1WzZ4oRRq0W9+hknpT7T8If536DEMBg9hyq/4o="
        );
    }
}
