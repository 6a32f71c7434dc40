//! Provides the certificate for TLS handshakes, and the responses to the challenges of a pending
//! order.

use crate::acme::certificate::AcmeCertificate;
use dynflare_core::name::DomainName;
use dynflare_net::http_server::tls::{self, HandshakeAction, TlsIdentity};
use parking_lot::Mutex;
use rcgen::{CertificateParams, CustomExtension, DistinguishedName, KeyPair};
use rustls::ServerConfig;
use rustls::crypto::ring::sign::any_ecdsa_type;
use rustls::pki_types::{PrivateKeyDer, PrivatePkcs8KeyDer};
use rustls::server::{ClientHello, ResolvesServerCertUsingSni};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use std::sync::{Arc, LazyLock};

/// The ALPN protocol of TLS-ALPN-01 (RFC 8737 §6.2).
const CHALLENGE_PROTOCOL: &[u8] = b"acme-tls/1";

/// The current certificate and challenge responses. Clones share them.
#[derive(Clone, Debug, Default)]
pub(super) struct AcmeTlsIdentity(Arc<Mutex<TlsIdentityState>>);

#[derive(Debug, Default)]
struct TlsIdentityState {
    config: Option<Arc<ServerConfig>>,
    /// The server name that the authority sends for TLS-ALPN-01, and the certificate for it.
    handshake_challenge: Option<(String, Arc<ServerConfig>)>,
    /// The token of HTTP-01, and the response for it.
    file_challenge: Option<(String, String)>,
}

/// The response to a challenge. Dropping it removes the response.
pub(super) struct ChallengeProof(AcmeTlsIdentity);

impl AcmeTlsIdentity {
    /// Uses this certificate for new connections.
    pub(super) fn set_certificate(&self, certificate: &AcmeCertificate) {
        let resolver = SingleCertAndKey::from(Arc::clone(&certificate.certified_key));
        self.0.lock().config = Some(Arc::new(tls::server_config(Arc::new(resolver), tls::HTTP)));
    }

    /// Provides the certificate for a TLS-ALPN-01 challenge (RFC 8737 §3) with this digest of the
    /// key authorization.
    pub(super) fn prove_by_handshake(
        &self,
        name: &DomainName,
        digest: &[u8],
    ) -> Result<ChallengeProof, rcgen::Error> {
        let mut params = CertificateParams::new([name.to_string()])?;
        params.distinguished_name = DistinguishedName::new();
        params.custom_extensions = vec![CustomExtension::new_acme_identifier(digest)];
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)?;
        let certificate = params.self_signed(&key)?;
        let der = PrivateKeyDer::from(PrivatePkcs8KeyDer::from(key.serialize_der()));
        let key = any_ecdsa_type(&der).map_err(|_| rcgen::Error::KeyGenerationUnavailable)?;
        let pair = CertifiedKey::new(vec![certificate.der().clone()], key);
        let mut config =
            tls::server_config(Arc::new(SingleCertAndKey::from(pair)), CHALLENGE_PROTOCOL);
        // Disables session resumption, so that the authority sees the certificate in each
        // handshake.
        config.send_tls13_tickets = 0;
        config.session_storage = Arc::new(rustls::server::NoServerSessionStorage {});
        self.0.lock().handshake_challenge = Some((name.to_string(), Arc::new(config)));
        Ok(ChallengeProof(self.clone()))
    }

    /// Provides the response to an HTTP-01 challenge.
    pub(super) fn prove_by_file(&self, token: &str, authorization: &str) -> ChallengeProof {
        self.0.lock().file_challenge = Some((token.to_owned(), authorization.to_owned()));
        ChallengeProof(self.clone())
    }

    /// The response for a path if it belongs to a pending HTTP-01 challenge (RFC 8555 §8.3).
    pub(super) fn file_response(&self, path: &str) -> Option<String> {
        let (token, response) = self.0.lock().file_challenge.clone()?;
        (path.strip_prefix("/.well-known/acme-challenge/")? == token).then_some(response)
    }
}

impl Drop for ChallengeProof {
    fn drop(&mut self) {
        let mut state = self.0.0.lock();
        (state.handshake_challenge, state.file_challenge) = (None, None);
    }
}

impl TlsIdentity for AcmeTlsIdentity {
    fn choose(&self, hello: &ClientHello<'_>) -> HandshakeAction {
        let state = self.0.lock();
        // A validation offers only this protocol (RFC 8737 §3). A client that offers others too is
        // a normal client.
        let mut offered = hello.alpn().into_iter().flatten();
        if offered.next() == Some(CHALLENGE_PROTOCOL) && offered.next().is_none() {
            let asked = hello.server_name().unwrap_or_default();
            let challenge = state
                .handshake_challenge
                .clone()
                .filter(|(name, _)| name.eq_ignore_ascii_case(asked));
            return HandshakeAction::End(
                challenge.map_or_else(refusing_config, |(_, config)| config),
            );
        }
        state
            .config
            .clone()
            .map_or_else(|| HandshakeAction::End(refusing_config()), HandshakeAction::Serve)
    }
}

/// Ends a handshake with an alert, because there is no certificate yet or no challenge for the
/// name. A self-signed certificate would teach users to disable verification, and they would then
/// send their passwords to any server.
fn refusing_config() -> Arc<ServerConfig> {
    static REFUSAL: LazyLock<Arc<ServerConfig>> = LazyLock::new(|| {
        let no_certificates = ResolvesServerCertUsingSni::new();
        Arc::new(tls::server_config(Arc::new(no_certificates), tls::HTTP))
    });

    Arc::clone(&REFUSAL)
}
