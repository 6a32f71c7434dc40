//! Tests the client configuration, and CA files with invalid entries.

use super::*;
use rustls::NamedGroup;

#[test]
fn clients_prefer_post_quantum_key_exchange() {
    let config = load(&[], KeyExchange::default()).expect("there are no files to read");
    let groups: Vec<NamedGroup> =
        config.crypto_provider().kx_groups.iter().map(|group| group.name()).collect();
    // The client must also offer a key share for the second group, which servers without the first
    // one use.
    assert_eq!(groups[..2], [NamedGroup::X25519MLKEM768, NamedGroup::X25519]);
}

#[test]
fn only_the_store_of_windows_needs_the_bundled_roots_although_it_is_not_empty() {
    assert!(SystemStore::OnDemand.needs_bundled_roots(20));
    assert!(!SystemStore::Complete.needs_bundled_roots(20));
    assert!(SystemStore::Complete.needs_bundled_roots(0));

    #[cfg(unix)]
    assert_eq!(SystemStore::current(), SystemStore::Complete);
}

#[cfg(all(unix, not(target_os = "macos")))]
mod bundles {
    use super::*;
    use crate::connection::tls::system_certificate::{BUNDLES, add_bundle};
    use dynflare_testkit::tls::CertificateAuthority;

    /// The number of trusted certificates in a CA file.
    fn count(bundle: &str) -> usize {
        let mut roots = RootCertStore::empty();
        add_bundle(&mut roots, bundle.as_bytes()).expect("memory can be read");
        roots.len()
    }

    #[test]
    fn a_broken_entry_is_skipped_and_the_next_one_is_read() {
        let good = CertificateAuthority::new().pem().replace("\r\n", "\n");
        let (begin, body) = good.split_once('\n').expect("a first line");
        let cut = &good[..good.len() / 2];
        for broken in [
            format!("{begin}\n-----END CERTIFICATE-----\n"),
            format!("{begin}\nZm9vY\n-----END CERTIFICATE-----\n"),
            format!("{begin}\nZm9v!\n-----END CERTIFICATE-----\n"),
            format!("{begin}\nZm9v\n-----END CERTIFICATE-----\n"),
            format!("{begin}\n"),
            format!("{cut}\n"),
            good.replace("END", "ENDE"),
            format!(" {begin}\n{body}"),
            "-----BEGIN CERTIFICATE\n".to_owned(),
            "-----BEGIN PRIVATE KEY-----\nZm9v\n-----END PRIVATE KEY-----\n".to_owned(),
            "# - a remark -----BEGIN CERTIFICATE----- -\n".to_owned(),
        ] {
            assert_eq!(count(&broken), 0, "{broken}");
            assert_eq!(count(&format!("{broken}{good}")), 1, "{broken}");
            assert_eq!(count(&format!("{good}{broken}{good}{broken}")), 2, "{broken}");
        }
    }

    #[test]
    fn lines_of_any_length_and_both_line_ends_are_read() {
        let good = CertificateAuthority::new().pem().replace("\r\n", "\n");
        let (begin, rest) = good.split_once('\n').expect("a first line");
        let (body, end) = rest.split_once("\n-----END").expect("a last line");
        let one_line = format!("{begin}\n{}\n-----END{end}", body.replace('\n', ""));
        for text in [good.replace('\n', "\r\n"), one_line, good.trim_end().to_owned()] {
            assert_eq!(count(&text), 1, "{text}");
        }
    }

    #[test]
    fn every_entry_of_the_systems_bundle_is_read() {
        for path in BUNDLES {
            let Ok(text) = std::fs::read(path) else { continue };
            let mut expected = RootCertStore::empty();
            expected.add_parsable_certificates(CertificateDer::pem_slice_iter(&text).flatten());
            let mut roots = RootCertStore::empty();
            add_bundle(&mut roots, text.as_slice()).expect("memory can be read");
            assert_eq!(roots.roots, expected.roots, "{path}");
        }
    }
}
