//! Parses a PEM text with a certificate and its private key, and extracts the fields that renewal
//! needs.

use crate::acme::schedule::TimeRange;
use dynflare_core::name::DomainName;
use instant_acme::CertificateIdentifier;
use rustls::client::verify_server_name;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, Der, PrivateKeyDer, ServerName};
use rustls::server::ParsedCertificate;
use rustls::sign::CertifiedKey;
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};
use x509_parser::prelude::{ASN1Time, ParsedExtension, X509Certificate, parse_x509_certificate};

/// A valid certificate with its private key.
#[derive(Debug)]
pub(super) struct AcmeCertificate {
    pub(super) certified_key: Arc<CertifiedKey>,
    pub(super) validity: TimeRange,
    /// Identifies the certificate in requests for renewal information (RFC 9773 §4.1). Some
    /// certificates lack the necessary extension.
    pub(super) identifier: Option<CertificateIdentifier<'static>>,
    /// A number derived from the certificate's hash, which spreads renewals evenly over time.
    pub(super) jitter: u32,
}

impl AcmeCertificate {
    /// Parses a key and a certificate chain. The key may be anywhere, but the chain must be in
    /// order. The error is the end of a sentence.
    pub(super) fn parse(pem: &[u8]) -> Result<Self, String> {
        let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
        let chain = chain.map_err(|_| "it contains invalid PEM data")?;
        let Some(leaf) = chain.first() else { return Err("it contains no certificate".to_owned()) };
        let key = PrivateKeyDer::from_pem_slice(pem).map_err(|_| "it contains no private key")?;
        let (_, fields) = parse_x509_certificate(leaf).map_err(|_| "the certificate is invalid")?;
        let digest = ring::digest::digest(&ring::digest::SHA256, leaf);
        let jitter = digest.as_ref().first_chunk().map_or(0, |octets| u32::from_be_bytes(*octets));
        let (validity, identifier) = (validity(&fields), identifier(&fields));
        let pair = CertifiedKey::from_der(chain, key, &dynflare_tls::crypto_provider())
            .map_err(|error| format!("the key and the certificate cannot be used: {error}"))?;
        Ok(Self { certified_key: Arc::new(pair), validity, identifier, jitter })
    }

    /// Whether clients accept the certificate for this name.
    pub(super) fn covers(&self, name: &DomainName) -> bool {
        let leaf =
            self.certified_key.cert.first().and_then(|leaf| ParsedCertificate::try_from(leaf).ok());
        let name = ServerName::try_from(name.as_str()).ok();
        leaf.zip(name).is_some_and(|(leaf, name)| verify_server_name(&leaf, &name).is_ok())
    }
}

/// The validity of a certificate. Times before 1970 are mapped to 1970.
pub(super) fn validity(certificate: &X509Certificate<'_>) -> TimeRange {
    let time = |time: ASN1Time| {
        UNIX_EPOCH + Duration::from_secs(u64::try_from(time.timestamp()).unwrap_or(0))
    };
    TimeRange {
        start: time(certificate.validity().not_before),
        end: time(certificate.validity().not_after),
    }
}

/// The key identifier of the authority (RFC 5280 §4.2.1.1) and the serial number.
pub(super) fn identifier(
    certificate: &X509Certificate<'_>,
) -> Option<CertificateIdentifier<'static>> {
    let authority =
        certificate.iter_extensions().find_map(|extension| match extension.parsed_extension() {
            ParsedExtension::AuthorityKeyIdentifier(authority) => authority.key_identifier.as_ref(),
            _ => None,
        })?;
    let serial = Der::from_slice(certificate.raw_serial());
    Some(CertificateIdentifier::new(Der::from_slice(authority.0), serial).into_owned())
}
