//! Verifies the certificates of servers.
//!
//! The library's verifier rejects a CA certificate as that of a server, and it ignores the common
//! name. But `openssl req -x509` creates such certificates by default, and many home servers use
//! them. If exactly this certificate is in a configured CA file, it is accepted, as OpenSSL does.

use itertools::Itertools;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{WebPkiServerVerifier, verify_server_name};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, SignatureScheme};
use std::sync::Arc;

/// The attribute type "common name" (RFC 5280, appendix A.1) with its length and tag.
const COMMON_NAME: [u8; 5] = [0x06, 0x03, 0x55, 0x04, 0x03];

/// Accepts what the library accepts, and the configured certificates themselves.
#[derive(Debug)]
pub(super) struct ServerVerifier {
    pub(super) library: Arc<WebPkiServerVerifier>,
    /// The certificates in the configured CA files.
    pub(super) configured: Vec<CertificateDer<'static>>,
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        match self.library.verify_server_cert(certificate, intermediates, name, ocsp_response, now)
        {
            Err(Error::InvalidCertificate(error))
                if self.configured.contains(certificate) && is_about_role_or_name(&error) =>
            {
                if is_for(certificate, name) {
                    Ok(ServerCertVerified::assertion())
                } else {
                    Err(Error::InvalidCertificate(wrong_name(error, certificate, name)))
                }
            }
            // The certificate is self-signed.
            Err(Error::InvalidCertificate(error)) if is_about_role(&error) => {
                Err(Error::InvalidCertificate(CertificateError::UnknownIssuer))
            }
            result => result,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.library.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.library.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.library.supported_verify_schemes()
    }
}

/// Whether the only problem is that the certificate is a CA certificate or for another name. The
/// library has checked the validity period before.
fn is_about_role_or_name(error: &CertificateError) -> bool {
    let is_about_name = matches!(
        error,
        CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. }
    );
    is_about_name || is_about_role(error)
}

/// Whether a CA certificate is used as that of a server. The library has no variant for this.
fn is_about_role(error: &CertificateError) -> bool {
    matches!(
        error, CertificateError::Other(other) if other.to_string().contains("CaUsedAsEndEntity")
    )
}

/// Whether a certificate is for this name: by its alternative names, or by its common name.
fn is_for(certificate: &CertificateDer<'_>, name: &ServerName<'_>) -> bool {
    let alternative =
        ParsedCertificate::try_from(certificate).map(|parsed| verify_server_name(&parsed, name));
    matches!(alternative, Ok(Ok(())))
        || common_names(certificate).any(|own| own.eq_ignore_ascii_case(&name.to_str()))
}

/// The error for a certificate with another name. For a CA certificate, the library has not checked
/// the name.
fn wrong_name(
    error: CertificateError,
    certificate: &CertificateDer<'_>,
    name: &ServerName<'_>,
) -> CertificateError {
    if !is_about_role(&error) {
        return error;
    }
    let mut presented: Vec<String> = common_names(certificate).map(str::to_owned).collect();
    presented.dedup();
    CertificateError::NotValidForNameContext { expected: name.to_owned(), presented }
}

/// The common names of the issuer and the subject, which are the same in a self-signed certificate.
fn common_names<'c>(certificate: &'c CertificateDer<'_>) -> impl Iterator<Item = &'c str> {
    let positions = certificate.windows(COMMON_NAME.len()).positions(|part| part == COMMON_NAME);
    positions.filter_map(|position| {
        // The value is a string with its tag and, in one byte, its length.
        let value = certificate.get(position + COMMON_NAME.len()..)?;
        let length = usize::from(*value.get(1)?);
        std::str::from_utf8(value.get(2..2 + length)?).ok()
    })
}
