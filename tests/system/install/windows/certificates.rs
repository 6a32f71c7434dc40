//! A new PC has some CA certificates, but not the one that a provider needs.
//!
//! No test can get a certificate from one of the bundled authorities. So a copy of the binary gets
//! the name and the key of a test authority in the place of a bundled one.

use super::assert_contains;
use super::wine::{DOWNLOAD, WindowsPc};
use dynflare_net::connection::tls::BUNDLED_ROOTS;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::tls::CertificateAuthority;
use rustls::RootCertStore;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, TrustAnchor};
use std::fs;

const PATCHED: &str = r"C:\patched.exe";

/// How many bytes a subject has besides its common name.
const SUBJECT_OVERHEAD: usize = 11;

pub(super) async fn trust_a_root_that_the_store_lacks(pc: &WindowsPc) {
    let authority = bundle_test_authority(pc);
    let answer = handler(|_| async { reply(200, "203.0.113.7") });
    let server = TestHttpServer::https(&authority.loopback(), answer).await;
    let options =
        format!("--source url:{}/ --quorum 1 --panel 1 --allow 203.0.113.0/24", server.base());

    let detected = pc.cmd(&format!("{PATCHED} detect {options}")).await.exits(0);
    assert_contains(&detected.stdout, "IPv4: 203.0.113.7");

    // The authority is not in the store.
    let refused = pc.cmd(&format!(r#""{DOWNLOAD}" detect {options}"#)).await.text();
    assert_contains(&refused, "an authority that this machine does not trust");
    assert!(!refused.contains("ca-certificates"), "{refused}");

    // Certificates that the user has chosen are the only ones.
    fs::write(pc.path(r"C:\own.pem"), CertificateAuthority::new().pem()).expect("a new file");
    let lines = format!("set SSL_CERT_FILE=C:\\own.pem\r\n{PATCHED} detect {options}");
    assert_contains(&pc.cmd(&lines).await.text(), "an authority that this machine does not trust");
}

/// Checks that the test above does not only pass because the store is empty.
pub(super) async fn count_the_store(pc: &WindowsPc) {
    let findings = pc.dynflare(&["doctor", "--verbose"]).await.text();
    let (_, rest) = findings.split_once("using the built-in and ").expect(&findings);

    let count = rest.split(' ').next().and_then(|count| count.parse::<usize>().ok());
    assert!(count.is_some_and(|count| count > 0), "{findings}");
}

/// Creates an authority, and saves a binary that has it among its bundled ones.
fn bundle_test_authority(pc: &WindowsPc) -> CertificateAuthority {
    let key_length = trust_anchor(&CertificateAuthority::new()).subject_public_key_info.len();
    let has_same_size = |root: &&TrustAnchor<'_>| {
        root.subject_public_key_info.len() == key_length
            && root.subject.len() < 128
            && root.name_constraints.is_none()
    };
    let bundled = BUNDLED_ROOTS.iter().find(has_same_size).expect("an authority with P-256");

    let name = "x".repeat(bundled.subject.len() - SUBJECT_OVERHEAD);
    let authority = CertificateAuthority::named(&name);
    let own = trust_anchor(&authority);

    let mut binary = fs::read(pc.path(DOWNLOAD)).expect("the binary");
    overwrite(&mut binary, &bundled.subject, &own.subject);
    overwrite(&mut binary, &bundled.subject_public_key_info, &own.subject_public_key_info);
    fs::write(pc.path(PATCHED), binary).expect("a new file");
    authority
}

fn trust_anchor(authority: &CertificateAuthority) -> TrustAnchor<'static> {
    let certificate = CertificateDer::from_pem_slice(authority.pem().as_bytes());
    let mut store = RootCertStore::empty();
    store.add(certificate.expect("a certificate")).expect("it is valid");
    store.roots.remove(0)
}

fn overwrite(binary: &mut [u8], old: &[u8], new: &[u8]) {
    let start = binary.windows(old.len()).position(|bytes| bytes == old).expect("it is bundled");
    binary[start..start + old.len()].copy_from_slice(new);
}
