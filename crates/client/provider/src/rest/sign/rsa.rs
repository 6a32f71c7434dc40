//! RSA signatures, and JSON Web Tokens signed with them (RFC 7515, RFC 7518 §3.3 and §3.5).

use dynflare_net::text::encoding::to_base64_url;
use ring::rand::SystemRandom;
use ring::signature::{
    RSA_PKCS1_SHA256, RSA_PKCS1_SHA512, RSA_PSS_SHA256, RsaEncoding, RsaKeyPair,
};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{PrivatePkcs1KeyDer, PrivatePkcs8KeyDer};
use serde_json::Value;

/// A signature algorithm.
#[derive(Clone, Copy)]
pub(in crate::rest) enum RsaScheme {
    /// PKCS #1 v1.5 with SHA-256; RS256.
    Pkcs1Sha256,
    /// PKCS #1 v1.5 with SHA-512.
    Pkcs1Sha512,
    /// PSS with SHA-256; PS256.
    PssSha256,
}

impl RsaScheme {
    fn encoding(self) -> &'static dyn RsaEncoding {
        match self {
            Self::Pkcs1Sha256 => &RSA_PKCS1_SHA256,
            Self::Pkcs1Sha512 => &RSA_PKCS1_SHA512,
            Self::PssSha256 => &RSA_PSS_SHA256,
        }
    }

    /// The name of the algorithm in the header of a token.
    fn alg(self) -> &'static str {
        match self {
            Self::Pkcs1Sha256 => "RS256",
            Self::Pkcs1Sha512 => "RS512",
            Self::PssSha256 => "PS256",
        }
    }
}

/// Parses a private key in PEM format (PKCS #8 or PKCS #1) with at least 2048 bits. Line breaks may
/// be written as `\n`, or be missing: a browser's field for a password removes them.
pub(in crate::rest) fn parse_private_key(pem: &str) -> Option<RsaKeyPair> {
    let pem = pem.replace("\\n", "\n");
    let pem = pem.replace("-----BEGIN ", "\n-----BEGIN ").replace("-----END ", "\n-----END ");
    let pem = pem.replace(" KEY-----", " KEY-----\n");

    let pkcs8 = || {
        let der = PrivatePkcs8KeyDer::from_pem_slice(pem.as_bytes()).ok()?;
        RsaKeyPair::from_pkcs8(der.secret_pkcs8_der()).ok()
    };
    let pkcs1 = || {
        let der = PrivatePkcs1KeyDer::from_pem_slice(pem.as_bytes()).ok()?;
        RsaKeyPair::from_der(der.secret_pkcs1_der()).ok()
    };
    pkcs8().or_else(pkcs1)
}

/// Signs a text. The signature is empty if the operating system provides no randomness.
pub(in crate::rest) fn sign(key: &RsaKeyPair, scheme: RsaScheme, text: &[u8]) -> Vec<u8> {
    let mut signature = vec![0; key.public().modulus_len()];
    let signed = key.sign(scheme.encoding(), &SystemRandom::new(), text, &mut signature);
    if signed.is_ok() { signature } else { Vec::new() }
}

/// A signed token with these claims. `header` contains its header fields except `alg`.
pub(in crate::rest) fn jwt(
    key: &RsaKeyPair,
    scheme: RsaScheme,
    mut header: Value,
    claims: &Value,
) -> String {
    header["alg"] = scheme.alg().into();
    let text = format!(
        "{}.{}",
        to_base64_url(header.to_string().as_bytes()),
        to_base64_url(claims.to_string().as_bytes())
    );
    let signature = to_base64_url(sign(key, scheme, text.as_bytes()));
    format!("{text}.{signature}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use ring::signature::{RSA_PSS_2048_8192_SHA256, UnparsedPublicKey};
    use serde_json::json;

    /// The key of RFC 7515, appendix A.2.
    const PKCS8: &str = include_str!("../../../../../../tests/rest_providers/keys/rfc7515-a2.pem");
    const PKCS1: &str =
        include_str!("../../../../../../tests/rest_providers/keys/rfc7515-a2-pkcs1.pem");

    #[test]
    fn matches_the_signature_in_rfc_7515() {
        let text = "eyJhbGciOiJSUzI1NiJ9.eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly\
            9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlfQ";
        let expected = "cC4hiUPoj9Eetdgtv3hF80EGrhuB__dzERat0XF9g2VtQgr9PJbu3XOiZj5RZmh7AAuHIm4Bh-0\
            Qc_lF5YKt_O8W2Fp5jujGbds9uJdbF9CUAr7t1dnZcAcQjbKBYNX4BAynRFdiuB--f_nZLgrnbyTyWzO75vRK5h\
            6xBArLIARNPvkSjtQBMHlb1L07Qe7K0GarZRmB_eSN9383LcOLn6_dO--xi12jzDwusC-eOkHWEsqtFZESc6BfI\
            7noOPqvhJ1phCnvWh6IeYI2w9QOYEUipUTI8np6LbgGY9Fs98rqVt5AXLIhWkWywlVmtVrBp0igcN_IoypG\
            lUPQGe77Rw";
        for pem in [PKCS8, PKCS1, &PKCS8.replace('\n', "\\n")] {
            let key = parse_private_key(pem).expect("a key");
            assert_eq!(
                to_base64_url(sign(&key, RsaScheme::Pkcs1Sha256, text.as_bytes())),
                expected
            );
        }
        assert!(
            parse_private_key("-----BEGIN PRIVATE KEY-----\nnone\n-----END PRIVATE KEY-----")
                .is_none()
        );
    }

    #[test]
    fn a_token_is_signed_with_the_algorithm_in_its_header() {
        let key = parse_private_key(PKCS8).expect("a key");
        let token =
            jwt(&key, RsaScheme::PssSha256, json!({ "kid": "k" }), &json!({ "iss": "joe" }));
        let parts: Vec<&str> = token.split('.').collect();
        assert_eq!(parts[0], to_base64_url(br#"{"alg":"PS256","kid":"k"}"#));
        let signed = format!("{}.{}", parts[0], parts[1]);
        let standard = parts[2].replace('-', "+").replace('_', "/");
        let padded = format!("{standard}{}", "=".repeat((4 - standard.len() % 4) % 4));
        let signature: Vec<u8> = domain::utils::base64::decode(&padded).expect("Base64");
        let public = UnparsedPublicKey::new(&RSA_PSS_2048_8192_SHA256, key.public().as_ref());
        public.verify(signed.as_bytes(), &signature).expect("the signature is valid");
    }
}
