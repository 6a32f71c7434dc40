//! TLS handshakes of servers, with a configuration that is chosen for each of them. Loads a
//! certificate from two PEM files, and loads it again when they change, for example after a
//! renewal.

use crate::connection::tls::read_certificates;
use crate::error::os_error_text;
use crate::{BoxFuture, ByteStream};
use parking_lot::Mutex;
use rustls::pki_types::PrivateKeyDer;
use rustls::pki_types::pem::PemObject;
use rustls::server::{Acceptor, ClientHello, ResolvesServerCert};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{NamedGroup, ServerConfig};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::SystemTime;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;
use tokio_rustls::LazyConfigAcceptor;

/// Provides the certificate of the server for each handshake.
pub trait TlsIdentity: std::fmt::Debug + Send + Sync {
    /// Decides by the requested server name and the offered protocols.
    fn choose(&self, hello: &ClientHello<'_>) -> HandshakeAction;

    /// Performs the TLS handshake. Returns `None` if the connection ends after it.
    ///
    /// A method of this trait, so that a program without certificates does not contain the
    /// library's code for servers.
    fn accept(&self, stream: TcpStream) -> BoxFuture<'_, io::Result<Option<Box<dyn ByteStream>>>> {
        Box::pin(async move {
            let hello = LazyConfigAcceptor::new(Acceptor::default(), stream).await?;
            let action = self.choose(&hello.client_hello());
            match action {
                HandshakeAction::Serve(config) => {
                    Ok(Some(Box::new(hello.into_stream(config).await?) as _))
                }
                HandshakeAction::End(config) => {
                    hello.into_stream(config).await?.shutdown().await?;
                    Ok(None)
                }
            }
        })
    }
}

/// How to continue a handshake.
#[derive(Debug)]
pub enum HandshakeAction {
    /// Complete the handshake and accept requests.
    Serve(Arc<ServerConfig>),
    /// Complete the handshake and close the connection.
    End(Arc<ServerConfig>),
}

/// A certificate chain with its private key, loaded from two files.
#[derive(Debug)]
pub struct FileCertificate {
    chain: PathBuf,
    key: PathBuf,
    current: Mutex<(Option<SystemTime>, Arc<ServerConfig>)>,
}

impl FileCertificate {
    /// Loads both files. The error is the end of a sentence and never quotes the content of a file.
    pub fn load(chain: &Path, key: &Path) -> Result<Self, String> {
        let changed = changed(chain);
        let config = config(chain, key)?;
        Ok(Self {
            chain: chain.to_owned(),
            key: key.to_owned(),
            current: Mutex::new((changed, config)),
        })
    }
}

impl TlsIdentity for FileCertificate {
    /// If changed files are invalid, the previous certificate stays in use.
    fn choose(&self, _: &ClientHello<'_>) -> HandshakeAction {
        let mut current = self.current.lock();
        let changed = changed(&self.chain);
        if changed != current.0
            && let Ok(config) = config(&self.chain, &self.key)
        {
            *current = (changed, config);
        }
        HandshakeAction::Serve(Arc::clone(&current.1))
    }
}

fn changed(path: &Path) -> Option<SystemTime> {
    std::fs::metadata(path).and_then(|metadata| metadata.modified()).ok()
}

fn config(chain: &Path, key: &Path) -> Result<Arc<ServerConfig>, String> {
    let pair = load_certified_key(chain, key)?;
    Ok(Arc::new(server_config(Arc::new(SingleCertAndKey::from(pair)), HTTP)))
}

/// Reads a certificate chain and its private key. The error is as in [`FileCertificate::load`].
pub fn load_certified_key(chain: &Path, key: &Path) -> Result<CertifiedKey, String> {
    let error_text = |path: &Path, reason: String| format!("{}: {reason}", path.display());
    let certificates = read_certificates(chain).map_err(|reason| error_text(chain, reason))?;
    let private = std::fs::read(key).map_err(|error| error_text(key, os_error_text(&error)))?;
    let private = PrivateKeyDer::from_pem_slice(&private)
        .map_err(|_| error_text(key, "it contains no private key in PEM format".to_owned()))?;
    CertifiedKey::from_der(certificates, private, &dynflare_tls::crypto_provider())
        .map_err(|error| error_text(chain, error.to_string().to_lowercase()))
}

/// The ALPN protocol name of HTTP/1.1.
pub const HTTP: &[u8] = b"http/1.1";

/// A configuration for TLS 1.2 and 1.3 with one application protocol and this certificate resolver.
pub fn server_config(resolver: Arc<dyn ResolvesServerCert>, protocol: &[u8]) -> ServerConfig {
    let mut provider = dynflare_tls::crypto_provider();
    // rustls prefers P-384 to the X25519 key share that most clients without post-quantum key
    // exchange send, and asking for another key share costs a round trip. Every client of TLS 1.3
    // supports P-256 (RFC 8446 §9.1).
    provider.kx_groups.retain(|group| group.name() != NamedGroup::secp384r1);
    let mut config = ServerConfig::builder_with_provider(Arc::new(provider))
        .with_safe_default_protocol_versions()
        .expect("ring supports the default protocol versions")
        .with_no_client_auth()
        .with_cert_resolver(resolver);
    config.alpn_protocols = vec![protocol.to_vec()];
    config
}
