//! Creates certificate authorities and certificates for tests.

use crate::folder::Folder;
use crate::process::{command, run};
use crate::requirements::installed;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, KeyUsagePurpose,
    date_time_ymd,
};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer};
use rustls::{NamedGroup, ServerConfig};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// A certificate authority. Its certificate is also in a file, which is deleted when the value is
/// dropped.
pub struct CertificateAuthority {
    pem: String,
    issuer: Issuer<'static, KeyPair>,
    file: PathBuf,
    _folder: Folder,
}

/// A server's certificate and key, the HTTP versions it offers, and its key exchange.
#[derive(Clone)]
pub struct TestCertificate {
    chain: Vec<CertificateDer<'static>>,
    key: Vec<u8>,
    pem: PemPair,
    alpn: Vec<Vec<u8>>,
    x25519_only: bool,
}

/// A certificate and its key in PEM form, for servers that read them from files.
#[derive(Clone)]
pub struct PemPair {
    /// The certificate.
    pub certificate: String,
    /// Its key.
    pub key: String,
}

/// The period in which a certificate is valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CertificateValidity {
    /// Valid now.
    Current,
    /// Expired in 2001.
    Over,
    /// Not valid before 2100.
    ToCome,
}

impl CertificateAuthority {
    /// Creates an authority with an ECDSA P-256 key.
    pub fn new() -> Self {
        static COUNT: AtomicUsize = AtomicUsize::new(0);
        Self::named(&format!("Test authority {}", COUNT.fetch_add(1, Ordering::Relaxed)))
    }

    /// The same with this common name.
    pub fn named(name: &str) -> Self {
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("ring makes keys");
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::DigitalSignature];
        let pem = params.self_signed(&key).expect("parameters are complete").pem();

        let folder = Folder::new();
        let file = folder.file("ca.pem", &pem);
        Self { pem, issuer: Issuer::new(params, key), file, _folder: folder }
    }

    /// The certificate of the authority in PEM form.
    pub fn pem(&self) -> &str {
        &self.pem
    }

    /// The file with the authority's certificate, for `SSL_CERT_FILE` and `ca_file`.
    pub fn file(&self) -> &Path {
        &self.file
    }

    /// Issues a certificate for these names and addresses.
    pub fn issue(&self, names: &[&str], validity: CertificateValidity) -> TestCertificate {
        let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
        let mut params = CertificateParams::new(names).expect("names are ASCII");
        let (begin, end) = match validity {
            CertificateValidity::Current => (2000, 2200),
            CertificateValidity::Over => (2000, 2001),
            CertificateValidity::ToCome => (2100, 2200),
        };
        params.not_before = date_time_ymd(begin, 1, 1);
        params.not_after = date_time_ymd(end, 1, 1);
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("ring makes keys");
        let certificate = params.signed_by(&key, &self.issuer).expect("parameters are complete");
        let alpn = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        let pem = PemPair { certificate: certificate.pem(), key: key.serialize_pem() };
        TestCertificate {
            chain: vec![certificate.der().clone()],
            key: key.serialize_der(),
            pem,
            alpn,
            x25519_only: false,
        }
    }

    /// Issues a certificate for loopback: `localhost`, 127.0.0.1 and `::1`.
    pub fn loopback(&self) -> TestCertificate {
        self.issue(&["localhost", "127.0.0.1", "::1"], CertificateValidity::Current)
    }
}

impl Default for CertificateAuthority {
    fn default() -> Self {
        Self::new()
    }
}

impl TestCertificate {
    /// Creates a self-signed certificate with `openssl req -x509` and these additional arguments.
    /// Returns `None` if OpenSSL is not installed, which is an error in CI.
    pub fn from_openssl(arguments: &[&str]) -> Option<Self> {
        if !installed(&["openssl"]) {
            return None;
        }
        let directory = Folder::new();
        let mut openssl = command("openssl");
        openssl.args([
            "req",
            "-x509",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:prime256v1",
            "-nodes",
        ]);
        openssl
            .args(["-keyout", "key.pem", "-out", "cert.pem"])
            .args(arguments)
            .current_dir(directory.path());
        run(&mut openssl).expect("the arguments are valid");
        let read = |name| {
            std::fs::read_to_string(directory.path().join(name)).expect("openssl has written it")
        };
        let pem = PemPair { certificate: read("cert.pem"), key: read("key.pem") };
        let certificate = CertificateDer::from_pem_slice(pem.certificate.as_bytes());
        let key =
            PrivatePkcs8KeyDer::from_pem_slice(pem.key.as_bytes()).expect("PKCS #8 in PEM form");
        Some(Self {
            chain: vec![certificate.expect("a certificate in PEM form")],
            key: key.secret_pkcs8_der().to_vec(),
            pem,
            alpn: vec![b"http/1.1".to_vec()],
            x25519_only: false,
        })
    }

    /// Makes the server offer only HTTP/1.1.
    #[must_use]
    pub fn http1_only(mut self) -> Self {
        self.alpn = vec![b"http/1.1".to_vec()];
        self
    }

    /// Removes ALPN, for servers with other protocols than HTTP.
    #[must_use]
    pub fn without_alpn(mut self) -> Self {
        self.alpn = Vec::new();
        self
    }

    /// Makes the server support only X25519 for the key exchange, like servers without a
    /// post-quantum one.
    #[must_use]
    pub fn x25519_only(mut self) -> Self {
        self.x25519_only = true;
        self
    }

    /// The certificate and its key for a server that reads them from files.
    pub fn pem(&self) -> &PemPair {
        &self.pem
    }

    /// The configuration of a TLS 1.3 server with this certificate.
    pub fn server_config(&self) -> Arc<ServerConfig> {
        let key = PrivateKeyDer::Pkcs8(PrivatePkcs8KeyDer::from(self.key.clone()));
        let mut provider = dynflare_tls::crypto_provider();
        provider.kx_groups.retain(|group| !self.x25519_only || group.name() == NamedGroup::X25519);
        let mut config = ServerConfig::builder_with_provider(Arc::new(provider))
            .with_protocol_versions(&[&rustls::version::TLS13])
            .expect("ring supports TLS 1.3")
            .with_no_client_auth()
            .with_single_cert(self.chain.clone(), key)
            .expect("the key belongs to the certificate");
        config.alpn_protocols.clone_from(&self.alpn);
        Arc::new(config)
    }
}
