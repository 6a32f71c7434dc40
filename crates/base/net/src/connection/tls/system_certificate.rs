//! Reads the CA certificates of a system that keeps them in files.

use crate::connection::tls::bundle;
use rustls::RootCertStore;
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
pub(super) fn add_bundle(roots: &mut RootCertStore, file: impl BufRead) -> io::Result<()> {
    // A certificate that the library rejects could not verify any server.
    bundle::read_each(file, |certificate| drop(roots.add(certificate)))
}
