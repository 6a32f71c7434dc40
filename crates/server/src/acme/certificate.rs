//! Parses a PEM text with a certificate and its private key, and extracts the fields that renewal needs.

use super::schedule::TimeRange;
use dynflare_core::name::DomainName;
use instant_acme::CertificateIdentifier;
use rustls::client::verify_server_name;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, Der, IpAddr, PrivateKeyDer, ServerName};
use rustls::server::ParsedCertificate;
use rustls::sign::CertifiedKey;
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use yasna::tags::{TAG_BOOLEAN, TAG_UTCTIME};
use yasna::{ASN1Result, BERReader, BERReaderSeq, Tag};

/// A valid certificate with its private key.
#[derive(Clone, Debug)]
pub(super) struct AcmeCertificate {
    pub(super) certified_key: Arc<CertifiedKey>,
    pub(super) validity: TimeRange,
    /// Identifies the certificate in requests for renewal information (RFC 9773 §4.1). Some certificates lack
    /// the necessary extension.
    pub(super) identifier: Option<CertificateIdentifier<'static>>,
    /// A number derived from the certificate's hash, which spreads renewals evenly over time.
    pub(super) jitter: u32,
}

impl AcmeCertificate {
    /// Parses a key and a certificate chain. The key may be anywhere, but the chain must be in order. The
    /// error is the end of a sentence.
    pub(super) fn parse(pem: &[u8]) -> Result<Self, String> {
        let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
        let chain = chain.map_err(|_| "it contains invalid PEM data".to_owned())?;
        let Some(leaf) = chain.first() else { return Err("it contains no certificate".to_owned()) };
        let key = PrivateKeyDer::from_pem_slice(pem).map_err(|_| "it contains no private key".to_owned())?;
        let fields = fields(leaf).map_err(|_| "the certificate is invalid".to_owned())?;
        let digest = ring::digest::digest(&ring::digest::SHA256, leaf);
        let jitter = digest.as_ref().first_chunk().map_or(0, |octets| u32::from_be_bytes(*octets));
        let identifier = fields.authority.as_deref().map(|authority| {
            CertificateIdentifier::new(Der::from_slice(authority), Der::from_slice(&fields.serial))
                .into_owned()
        });
        let pair = CertifiedKey::from_der(chain, key, &dynflare_tls::crypto_provider())
            .map_err(|error| format!("the key and the certificate cannot be used: {error}"))?;
        Ok(Self { certified_key: Arc::new(pair), validity: fields.validity, identifier, jitter })
    }

    /// Whether clients accept the certificate for this name.
    pub(super) fn covers(&self, name: &DomainName) -> bool {
        let leaf = self.certified_key.cert.first().and_then(|leaf| ParsedCertificate::try_from(leaf).ok());
        let name = ServerName::try_from(name.as_str()).ok();
        leaf.zip(name).is_some_and(|(leaf, name)| verify_server_name(&leaf, &name).is_ok())
    }
}

pub(super) struct CertificateFields {
    pub(super) serial: Vec<u8>,
    pub(super) validity: TimeRange,
    pub(super) authority: Option<Vec<u8>>,
}

/// Parses `Certificate` of RFC 5280 §4.1.
pub(super) fn fields(der: &[u8]) -> ASN1Result<CertificateFields> {
    yasna::parse_der(der, |certificate| {
        certificate.read_sequence(|parts| {
            let fields = parts.next().read_sequence(to_be_signed)?;
            // Skip the signature algorithm and the signature.
            parts.next().read_der()?;
            parts.next().read_der()?;
            Ok(fields)
        })
    })
}

#[expect(
    clippy::redundant_closure_for_method_calls,
    reason = "the methods are not generic over the lifetime that the closures need"
)]
fn to_be_signed(parts: &mut BERReaderSeq<'_, '_>) -> ASN1Result<CertificateFields> {
    let _version =
        parts.read_optional(|version| version.read_tagged(Tag::context(0), |version| version.read_u8()))?;
    let serial = parts.next().read_tagged_der()?.value().to_vec();
    // Skip the signature algorithm and the issuer.
    parts.next().read_der()?;
    parts.next().read_der()?;
    let validity = parts
        .next()
        .read_sequence(|times| Ok(TimeRange { start: time(times.next())?, end: time(times.next())? }))?;
    // Skip the subject and its public key.
    parts.next().read_der()?;
    parts.next().read_der()?;
    for unique_identifier in [1, 2] {
        let tag = Tag::context(unique_identifier);
        parts.read_optional(|one| one.read_tagged_implicit(tag, |bits| bits.read_bitvec_bytes()))?;
    }
    let mut authority = None;
    parts.read_optional(|extensions| {
        extensions.read_tagged(Tag::context(3), |extensions| {
            extensions.read_sequence_of(|extension| {
                extension.read_sequence(|extension| {
                    let kind = extension.next().read_oid()?;
                    if extension.next().lookahead_tag()? == TAG_BOOLEAN {
                        extension.next().read_bool()?;
                    }
                    let content = extension.next().read_bytes()?;
                    // authorityKeyIdentifier (RFC 5280 §4.2.1.1)
                    if kind.components().as_slice() == [2, 5, 29, 35] {
                        authority = key_identifier(&content)?;
                    }
                    Ok(())
                })
            })
        })
    })?;
    Ok(CertificateFields { serial, validity, authority })
}

fn key_identifier(content: &[u8]) -> ASN1Result<Option<Vec<u8>>> {
    yasna::parse_der(content, |identifier| {
        let mut key = None;
        identifier.read_sequence_of(|part| {
            let part = part.read_tagged_der()?;
            if part.tag() == Tag::context(0) {
                key = Some(part.value().to_vec());
            }
            Ok(())
        })?;
        Ok(key)
    })
}

fn time(reader: BERReader<'_, '_>) -> ASN1Result<SystemTime> {
    let seconds = if reader.lookahead_tag()? == TAG_UTCTIME {
        reader.read_utctime()?.datetime().unix_timestamp()
    } else {
        reader.read_generalized_time()?.datetime().unix_timestamp()
    };
    Ok(UNIX_EPOCH + Duration::from_secs(u64::try_from(seconds).unwrap_or(0)))
}
