//! Reads the CA certificates of a system that keeps them in files.
//!
//! Each run reads more than a hundred. The TLS library's decoder would need half of the run's CPU
//! time for them, because it is made for private keys and takes the same time for any content.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rustls::RootCertStore;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};

/// Files in which systems store all CA certificates (the same paths as in OpenSSL and Go). Reading
/// one file is five times faster than reading the directory with the same certificates.
pub(super) const BUNDLES: [&str; 8] = [
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/pki/tls/certs/ca-bundle.crt",
    "/etc/ssl/ca-bundle.pem",
    "/etc/pki/tls/cacert.pem",
    "/etc/ssl/cert.pem",
    "/opt/etc/ssl/certs/ca-certificates.crt",
    "/usr/local/etc/ssl/cert.pem",
];

/// Directories with one file for each certificate.
const DIRECTORIES: [&str; 3] = ["/etc/ssl/certs", "/etc/pki/tls/certs", "/usr/local/share/certs"];

/// The files and directories from which the system's certificates may be read. Each can be a link.
pub fn system_certificate_paths() -> Vec<PathBuf> {
    let mut paths: Vec<PathBuf> =
        BUNDLES.into_iter().chain(DIRECTORIES).map(PathBuf::from).collect();
    if !BUNDLES
        .iter()
        .any(|bundle| std::fs::metadata(bundle).is_ok_and(|metadata| metadata.len() > 0))
    {
        let entries = DIRECTORIES.iter().flat_map(std::fs::read_dir).flatten().flatten();
        paths.extend(entries.map(|entry| entry.path()));
    }
    paths
}

/// Adds the system's certificates, if there are any.
pub(super) fn add_system(roots: &mut RootCertStore) {
    let before = roots.len();
    for bundle in BUNDLES {
        let Ok(file) = std::fs::File::open(bundle) else { continue };
        if add_bundle(roots, BufReader::new(file)).is_ok() && roots.len() > before {
            return;
        }
    }
    for directory in DIRECTORIES {
        // With an explicit path, the library does not let SSL_CERT_FILE replace the system's
        // certificates.
        let loaded = rustls_native_certs::load_certs_from_paths(None, Some(Path::new(directory)));
        roots.add_parsable_certificates(loaded.certs);
        if roots.len() > before {
            return;
        }
    }
}

/// Adds the certificates of a PEM file, and skips invalid entries.
pub(super) fn add_bundle(roots: &mut RootCertStore, mut bundle: impl BufRead) -> io::Result<()> {
    let mut text = Vec::new();
    loop {
        let length = text.len();
        let is_end = bundle.read_until(b'\n', &mut text)? == 0;
        // Decodes each entry separately: the library would merge an entry without an end line with
        // the next one.
        if is_end || text[length..].starts_with(b"-----BEGIN ") {
            if let Some(certificate) = decode(&text[..length]) {
                // A certificate that the library rejects could not verify any server.
                let _ = roots.add(certificate);
            }
            text.drain(..length);
        }
        if is_end {
            return Ok(());
        }
    }
}

/// Decodes the certificate at the beginning of a PEM text. `None` if it is invalid.
fn decode(pem: &[u8]) -> Option<CertificateDer<'static>> {
    // The library accepts all other forms, for example with line breaks of Windows.
    decode_usual_form(pem).or_else(|| CertificateDer::from_pem_slice(pem).ok())
}

fn decode_usual_form(pem: &[u8]) -> Option<CertificateDer<'static>> {
    let text = str::from_utf8(pem).ok()?.strip_prefix("-----BEGIN CERTIFICATE-----\n")?;
    let (lines, _) = text.split_once("\n-----END CERTIFICATE-----")?;
    STANDARD.decode(lines.replace('\n', "")).ok().map(CertificateDer::from)
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_testkit::tls::CertificateAuthority;

    #[test]
    fn both_decoders_return_the_same_certificate() {
        let pem = CertificateAuthority::new().pem().replace("\r\n", "\n");
        let expected = CertificateDer::from_pem_slice(pem.as_bytes()).expect("a certificate");
        assert_eq!(decode_usual_form(pem.as_bytes()), Some(expected.clone()));

        let other_form = pem.replace('\n', "\r\n");
        assert_eq!(decode_usual_form(other_form.as_bytes()), None);
        assert_eq!(decode(other_form.as_bytes()), Some(expected));
        assert_eq!(decode(pem.replace("END", "BEGIN").as_bytes()), None);
    }
}
