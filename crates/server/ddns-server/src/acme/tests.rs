//! Tests what needs no certificate authority: parsing, storage and messages.

use super::certificate::{AcmeCertificate, identifier, validity};
use super::renewer::failure_event;
use super::store::AcmeStore;
use crate::event::ServerEvent;
use dynflare_core::name::DomainName;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The example of RFC 9773, appendix A. It is valid in the year 1.
const EXAMPLE: &str = "-----BEGIN CERTIFICATE-----
MIIBQzCB66ADAgECAgUAh2VDITAKBggqhkjOPQQDAjAVMRMwEQYDVQQDEwpFeGFt
cGxlIENBMCIYDzAwMDEwMTAxMDAwMDAwWhgPMDAwMTAxMDEwMDAwMDBaMBYxFDAS
BgNVBAMTC2V4YW1wbGUuY29tMFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEeBZu
7cbpAYNXZLbbh8rNIzuOoqOOtmxA1v7cRm//AwyMwWxyHz4zfwmBhcSrf47NUAFf
qzLQ2PPQxdTXREYEnKMjMCEwHwYDVR0jBBgwFoAUaYhba4dGQEHhs3uEe6CuLN4B
yNQwCgYIKoZIzj0EAwIDRwAwRAIge09+S5TZAlw5tgtiVvuERV6cT4mfutXIlwTb
+FYN/8oCIClDsqBklhB9KAelFiYt9+6FDj3z4KGVelYM5MdsO3pK
-----END CERTIFICATE-----
";

fn issued() -> (String, String) {
    let key =
        rcgen::KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("ring generates a key");
    let names = ["ddns.example.org".to_owned(), "192.0.2.1".to_owned()];
    let mut params = rcgen::CertificateParams::new(names).expect("names are ASCII");
    params.not_before = rcgen::date_time_ymd(2026, 1, 1);
    params.not_after = rcgen::date_time_ymd(2060, 1, 1);
    (params.self_signed(&key).expect("parameters are complete").pem(), key.serialize_pem())
}

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

#[test]
fn a_certificate_has_the_identifier_of_the_example_in_rfc_9773() {
    let der = CertificateDer::from_pem_slice(EXAMPLE.as_bytes()).expect("the example is PEM");
    let (_, fields) =
        x509_parser::parse_x509_certificate(&der).expect("the example is a certificate");
    let identifier = identifier(&fields).expect("the example has an authority key identifier");
    assert_eq!(identifier.to_string(), "aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE");
    assert_eq!(validity(&fields).end, UNIX_EPOCH, "times before 1970 are mapped to 1970");
}

#[test]
fn parses_a_certificate_and_its_key_in_any_order() {
    let (certificate, key) = issued();
    for text in [format!("{key}{certificate}"), format!("{certificate}\n{key}")] {
        let read =
            AcmeCertificate::parse(text.as_bytes()).expect("the text has a certificate and a key");
        let seconds =
            |time: SystemTime| time.duration_since(UNIX_EPOCH).expect("after 1970").as_secs();
        // The time format changes in 2050 (RFC 5280 §4.1.2.5).
        assert_eq!(seconds(read.validity.start), 1_767_225_600);
        assert_eq!(seconds(read.validity.end), 2_840_140_800);
        assert!(read.covers(&name("ddns.example.org")) && !read.covers(&name("a.example.org")));
    }
}

#[test]
fn rejects_a_mismatched_or_incomplete_certificate() {
    let ((certificate, key), (_, other)) = (issued(), issued());
    let half = &certificate[..certificate.len() / 2];
    for (text, reason) in [
        (format!("{certificate}{other}"), "cannot be used"),
        (certificate.clone(), "no private key"),
        (key.clone(), "no certificate"),
        (format!("{key}{half}"), "it contains"),
        (String::new(), "no certificate"),
    ] {
        let refused = AcmeCertificate::parse(text.as_bytes()).expect_err(reason);
        assert!(refused.contains(reason), "{refused}");
    }
}

#[test]
fn an_invalid_state_file_is_renamed_and_an_invalid_certificate_is_reported() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    for text in ["{", r#"{"version": "x"}"#, r#"{"version": 1, "accounts": []}"#] {
        std::fs::write(folder.path().join("acme.json"), text)
            .expect("the test directory is writable");
        let (store, warning) = AcmeStore::open(folder.path()).expect("the directory can be used");
        assert!(warning.is_some_and(|warning| warning.contains("acme.json.bad")), "{text}");
        assert!(store.state.accounts.is_empty());
        assert_eq!(
            std::fs::read_to_string(folder.path().join("acme.json.bad")).ok().as_deref(),
            Some(text)
        );
    }
    let (store, warning) = AcmeStore::open(folder.path()).expect("the directory can be used");
    assert!(warning.is_none() && store.certificate().is_ok_and(|found| found.is_none()));
    std::fs::write(folder.path().join("certificate.pem"), "nothing")
        .expect("the test directory is writable");
    assert!(store.certificate().is_err_and(|reason| reason.contains("it contains no certificate")));
    let lock = store.lock().expect("the lock file can be opened");
    assert!(lock.is_some() && store.lock().is_ok_and(|second| cfg!(not(unix)) || second.is_none()));
    drop(lock);
    assert!(store.lock().is_ok_and(|again| again.is_some()));
}

/// The files are from a server with version 0.1.0.
#[dynflare_testkit::test]
async fn reads_every_value_that_an_earlier_version_has_saved() {
    let state = include_str!("../../../../../tests/system/serve/released/acme.json");
    let certificate = include_str!("../../../../../tests/system/serve/released/certificate.pem");
    let folder = tempfile::tempdir().expect("a temporary folder");
    std::fs::write(folder.path().join("acme.json"), state).expect("the test directory is writable");
    std::fs::write(folder.path().join("certificate.pem"), certificate)
        .expect("the test directory is writable");
    let (store, warning) = AcmeStore::open(folder.path()).expect("the directory can be used");
    assert_eq!(warning, None);
    let found =
        store.certificate().expect("the certificate is valid").expect("the certificate exists");
    assert!(found.covers(&name("ns.dyn.example.org")));
    store.save().await.expect("the test directory is writable");
    let saved =
        std::fs::read_to_string(folder.path().join("acme.json")).expect("the state was saved");
    let value = |text: &str| serde_json::from_str::<serde_json::Value>(text).expect("JSON");
    assert_eq!(value(&saved), value(state));
}

#[dynflare_testkit::test]
async fn a_state_file_of_a_newer_version_is_never_changed() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    for text in [
        r#"{"version": 2}"#,
        r#"{"version": 99, "accounts": ["another format"], "issued_by": "https://ca.example"}"#,
        r#"{"version": 5000000000}"#,
    ] {
        std::fs::write(folder.path().join("acme.json"), text)
            .expect("the test directory is writable");
        let (mut store, warning) =
            AcmeStore::open(folder.path()).expect("the directory can be used");
        assert!(
            warning.is_some_and(|warning| warning.contains("a newer version of Dynflare")),
            "{text}"
        );
        assert!(store.version_error().is_some());
        store.reload();
        store.save().await.expect("nothing is written");
        assert_eq!(
            std::fs::read_to_string(folder.path().join("acme.json")).ok().as_deref(),
            Some(text)
        );
        assert!(!folder.path().join("acme.json.bad").exists());
    }
}

#[test]
fn events_are_sentences_with_readable_durations() {
    let seconds = Duration::from_secs;
    let reason = "the certificate authority has not finished yet";
    let failed =
        failure_event(&name("ddns.example.org"), reason, seconds(120), Some(seconds(20 * 86_400)));
    let ServerEvent::Problem(text) = failed else { panic!("a failure is a problem: {failed:?}") };
    assert_eq!(
        text,
        "cannot get a certificate for ddns.example.org: the certificate authority has not finished \
         yet; next attempt in 2 minutes; the current one is valid for 20 days"
    );
}
