//! The trust store and the TLS handshake.
//!
//! The CA certificates of the system are trusted, or the bundled Mozilla set if the system has
//! none. On Windows, both are ([`SystemStore`]). Configured CA files are trusted in addition.
//!
//! The certificates are loaded in a separate thread during the first TCP handshake, and again after
//! a server with an unknown issuer.

use crate::error::{ServerCertificateError, os_error_text};
use crate::{ByteStream, NetError, RequestPhase};
use dynflare_core::Timestamp;
use parking_lot::Mutex;
use rustls::client::{Resumption, WebPkiServerVerifier};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::{CertificateError, CipherSuite, ClientConfig, InvalidMessage, RootCertStore};
use std::fs::File;
use std::io::BufReader;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use tokio::sync::watch;
use tokio_rustls::TlsConnector;
pub use tokio_rustls::client::TlsStream;
pub use webpki_roots::TLS_SERVER_ROOTS as BUNDLED_ROOTS;

mod bundle;
mod server_verifier;
use server_verifier::ServerVerifier;
#[cfg(all(unix, not(target_os = "macos")))]
mod system_certificate;
#[cfg(not(all(unix, not(target_os = "macos"))))]
mod system_certificate {
    /// This system does not keep its certificates in files.
    pub fn system_certificate_paths() -> Vec<std::path::PathBuf> {
        Vec::new()
    }

    /// Adds the system's certificates, if there are any.
    pub(crate) fn add_system(roots: &mut rustls::RootCertStore) {
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    }
}
use system_certificate::add_system;
pub use system_certificate::system_certificate_paths;

/// Application protocols to offer (RFC 7301), the preferred one first.
pub(crate) type Alpn = &'static [&'static [u8]];

/// The protocols that the HTTP client offers.
pub const HTTP: Alpn = &[b"h2", b"http/1.1"];

/// The number of TLS sessions that are stored for resumption. Each needs about a kilobyte in
/// advance, and only a few servers are used.
const MAX_SESSIONS: usize = 16;

/// The key exchanges that a client offers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum KeyExchange {
    /// ML-KEM and elliptic curves.
    #[default]
    PostQuantum,
    /// Only elliptic curves, for networks that drop a `ClientHello` of two packets. This is never
    /// an automatic fallback, because an attacker could force it.
    Classical,
}

/// What the system's store of CA certificates contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SystemStore {
    /// All certificates that the system or the user wants to trust.
    Complete,
    /// Only those that have been needed so far. Windows starts with a few, and only downloads the
    /// others for programs that use its own verifier.
    OnDemand,
}

impl SystemStore {
    /// The kind of this system's store.
    pub fn current() -> Self {
        if cfg!(windows) && !has_user_replaced_store() { Self::OnDemand } else { Self::Complete }
    }

    /// Whether the bundled certificates are trusted, if the store has so many.
    fn needs_bundled_roots(self, certificates: usize) -> bool {
        self == Self::OnDemand || certificates == 0
    }
}

/// Whether the library reads the user's certificates instead of the store of Windows.
#[expect(clippy::disallowed_methods, reason = "rustls-native-certs reads these variables itself")]
fn has_user_replaced_store() -> bool {
    let is_set = |name| std::env::var_os(name).is_some_and(|value| !value.is_empty());
    is_set("SSL_CERT_FILE") || is_set("SSL_CERT_DIR")
}

/// The CA certificates, loaded when they are first used, and the key exchange.
#[derive(Debug, Default)]
pub struct TrustStore {
    pub(crate) ca_files: Vec<PathBuf>,
    pub(crate) key_exchange: KeyExchange,
    loaded: Mutex<Option<watch::Receiver<Option<LoadResult>>>>,
}

type LoadResult = Result<Arc<ClientConfig>, NetError>;

impl TrustStore {
    /// Creates a store that trusts these PEM files in addition to the system's certificates.
    /// Nothing is loaded yet.
    pub fn new(ca_files: Vec<PathBuf>, key_exchange: KeyExchange) -> Self {
        Self { ca_files, key_exchange, loaded: Mutex::default() }
    }

    /// The phase of a request during its handshake.
    pub fn handshake_phase(&self) -> RequestPhase {
        match self.key_exchange {
            KeyExchange::PostQuantum => RequestPhase::PostQuantumHandshake,
            KeyExchange::Classical => RequestPhase::TlsHandshake,
        }
    }

    /// Starts to load the certificates, unless this has already happened. Needs a tokio runtime.
    pub(crate) fn start_loading(&self) -> watch::Receiver<Option<LoadResult>> {
        let start_loading = || {
            let (done, loaded) = watch::channel(None);
            let ca_files = self.ca_files.clone();
            let key_exchange = self.key_exchange;
            tokio::task::spawn_blocking(move || {
                done.send_replace(Some(load(&ca_files, key_exchange)))
            });
            loaded
        };
        self.loaded.lock().get_or_insert_with(start_loading).clone()
    }

    /// The TLS configuration that offers `alpn`. Fails if a CA file is invalid.
    pub async fn config(&self, alpn: Alpn) -> Result<Arc<ClientConfig>, NetError> {
        let mut loading = self.start_loading();
        let loaded = loading.wait_for(Option::is_some).await.ok().and_then(|loaded| loaded.clone());
        let Some(base) = loaded else {
            let reason = "reading the system's certificates was interrupted".to_owned();
            return Err(NetError::Tls { to: "any server".to_owned(), reason });
        };
        let mut config = Arc::unwrap_or_clone(base?);
        config.alpn_protocols = alpn.iter().map(|protocol| protocol.to_vec()).collect();
        Ok(Arc::new(config))
    }

    /// Performs the TLS handshake. The certificate must be valid for `host`, a name or an IP
    /// address.
    pub async fn handshake(
        &self,
        stream: Box<dyn ByteStream>,
        host: &str,
        alpn: Alpn,
    ) -> Result<TlsStream<Box<dyn ByteStream>>, NetError> {
        let config = self.config(alpn).await?;
        let name = host.strip_suffix('.').unwrap_or(host);
        let server = ServerName::try_from(name.to_owned()).map_err(|_| NetError::Tls {
            to: host.to_owned(),
            reason: "the server name is invalid".to_owned(),
        })?;
        let result = TlsConnector::from(config).connect(server, stream).await;
        result.map_err(|error| self.note_failed_handshake(name, &error))
    }

    /// Converts the error of a handshake with the server `name`. If its issuer is unknown, the next
    /// handshake reads the certificates again, because the user may have updated them by then.
    pub fn note_failed_handshake(&self, name: &str, error: &std::io::Error) -> NetError {
        let error = handshake_error(name, error);
        if let NetError::Certificate { reason: ServerCertificateError::UnknownIssuer, .. } = error {
            *self.loaded.lock() = None;
        }
        error
    }
}

fn load(ca_files: &[PathBuf], key_exchange: KeyExchange) -> LoadResult {
    let mut roots = RootCertStore::empty();
    let mut configured = Vec::new();
    for path in ca_files {
        let to_error = |reason| NetError::CaFile { path: path.display().to_string(), reason };
        configured.extend(add_ca_file(&mut roots, path).map_err(to_error)?);
    }

    let before = roots.len();
    add_system(&mut roots);
    if SystemStore::current().needs_bundled_roots(roots.len() - before) {
        roots.extend(BUNDLED_ROOTS.iter().cloned());
    }

    let mut provider = dynflare_tls::crypto_provider();
    if key_exchange == KeyExchange::Classical {
        dynflare_tls::remove_post_quantum(&mut provider);
    }
    // Prefer AES-128, as browsers do: its strength matches that of the certificates' signatures,
    // and its key schedule with SHA-256 needs half the time. Servers with a preference of their own
    // ignore the order.
    provider
        .cipher_suites
        .sort_by_key(|suite| suite.suite() != CipherSuite::TLS13_AES_128_GCM_SHA256);
    let provider = Arc::new(provider);
    let library =
        WebPkiServerVerifier::builder_with_provider(Arc::new(roots), Arc::clone(&provider))
            .build()
            .expect("there is at least one CA certificate, and no revocation list");
    let mut config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("ring supports the default protocol versions")
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(ServerVerifier { library, configured }))
        .with_no_client_auth();
    config.resumption = Resumption::in_memory_sessions(MAX_SESSIONS);
    Ok(Arc::new(config))
}

/// The number of CA certificates that the system trusts.
pub fn count_system_authorities() -> usize {
    let mut roots = RootCertStore::empty();
    add_system(&mut roots);
    roots.len()
}

/// Checks that a CA file has a usable certificate. The error is the end of a sentence.
pub fn check_ca_file(path: &Path) -> Result<(), String> {
    add_ca_file(&mut RootCertStore::empty(), path).map(drop)
}

/// Adds the usable certificates of a CA file, and returns them. The error is the end of a sentence.
fn add_ca_file(
    roots: &mut RootCertStore,
    path: &Path,
) -> Result<Vec<CertificateDer<'static>>, String> {
    let mut added = Vec::new();
    let add = |certificate: CertificateDer<'static>| {
        if roots.add(certificate.clone()).is_ok() {
            added.push(certificate);
        }
    };
    let read = File::open(path).and_then(|file| bundle::read_each(BufReader::new(file), add));
    read.map_err(|error| os_error_text(&error))?;

    if added.is_empty() {
        // This finds the cause, unless the entries are valid PEM with other contents.
        read_certificates(path)?;
        return Err("it contains no valid certificate".to_owned());
    }
    Ok(added)
}

/// Reads all certificates of a PEM file. The error is the end of a sentence.
pub(crate) fn read_certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    let text = std::fs::read(path).map_err(|error| os_error_text(&error))?;
    match CertificateDer::pem_slice_iter(&text).collect::<Result<Vec<_>, _>>() {
        Ok(certificates) if certificates.is_empty() => {
            Err("it contains no certificate in PEM format".to_owned())
        }
        Ok(certificates) => Ok(certificates),
        Err(_) => Err("it contains invalid PEM data".to_owned()),
    }
}

/// Converts the error of a TLS handshake with the server `name`.
fn handshake_error(name: &str, error: &std::io::Error) -> NetError {
    let to = name.to_owned();
    let reason = match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(rustls::Error::InvalidCertificate(flaw)) => {
            return NetError::Certificate { name: to, reason: certificate_error(flaw) };
        }
        Some(rustls::Error::InvalidMessage(InvalidMessage::InvalidContentType)) => {
            "it does not speak TLS on this port".to_owned()
        }
        Some(other) => other.to_string(),
        None if error.kind() == std::io::ErrorKind::UnexpectedEof => {
            "it closed the connection during the handshake".to_owned()
        }
        None => error.to_string(),
    };
    NetError::Tls { to, reason }
}

fn certificate_error(error: &CertificateError) -> ServerCertificateError {
    match error {
        CertificateError::UnknownIssuer => ServerCertificateError::UnknownIssuer,
        CertificateError::NotValidForName => {
            ServerCertificateError::WrongName { presented: Vec::new() }
        }
        CertificateError::NotValidForNameContext { presented, .. } => {
            ServerCertificateError::WrongName {
                presented: presented.iter().take(4).map(|name| plain(name)).collect(),
            }
        }
        CertificateError::ExpiredContext { time, not_after } => ServerCertificateError::Expired {
            end: Timestamp::from_secs(not_after.as_secs()),
            now: Timestamp::from_secs(time.as_secs()),
        },
        CertificateError::NotValidYetContext { time, not_before } => {
            ServerCertificateError::NotYetValid {
                begin: Timestamp::from_secs(not_before.as_secs()),
                now: Timestamp::from_secs(time.as_secs()),
            }
        }
        other => ServerCertificateError::Other(other.to_string()),
    }
}

/// Extracts `www.example.com` from the TLS library's `DnsName("www.example.com")`, and the address
/// from its `IpAddress(192.0.2.1)`.
fn plain(presented: &str) -> String {
    let inner = presented.split_once('(').and_then(|(_, rest)| rest.strip_suffix(')'));
    inner.unwrap_or(presented).trim_matches('"').to_owned()
}

#[cfg(test)]
mod tests;
