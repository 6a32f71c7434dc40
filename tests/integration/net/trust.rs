//! Accepted and rejected TLS certificates, and the error messages.

use crate::support::http_client::{client, get, network};
use dynflare_core::fault::FaultClass;
use dynflare_net::error::ServerCertificateError;
use dynflare_net::{NetError, Network, NetworkSettings, RequestEffect};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::{Handler, TestHttpServer, handler, reply};
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};

fn ok() -> Handler {
    handler(|_| async { reply(200, "ok") })
}

/// The error of a request to a server with this certificate.
async fn refusal(names: &[&str], validity: CertificateValidity) -> NetError {
    let authority = CertificateAuthority::new();
    let server = TestHttpServer::https(&authority.issue(names, validity), ok()).await;
    client(&network(&authority), server.base())
        .send(get("/"))
        .await
        .expect_err("the certificate is no good")
}

#[dynflare_testkit::test]
async fn a_ca_file_extends_the_trusted_certificates() {
    let (one, other) = (CertificateAuthority::new(), CertificateAuthority::new());
    let ca_files = vec![one.file().to_owned(), other.file().to_owned()];
    let network = Network::new(NetworkSettings { ca_files, ..NetworkSettings::default() });
    for authority in [&one, &other] {
        let server = TestHttpServer::https(&authority.loopback(), ok()).await;
        client(&network, server.base()).send(get("/")).await.expect("the issuer is trusted");
    }
}

#[dynflare_testkit::test]
async fn checks_the_certificate_for_host_names_and_ipv4_addresses() {
    let authority = CertificateAuthority::new();
    let server =
        TestHttpServer::https(&authority.issue(&["localhost"], CertificateValidity::Current), ok())
            .await;
    let network = network(&authority);
    let by_name = format!("https://localhost:{}", server.address().port());
    client(&network, &by_name).send(get("/")).await.expect("the certificate is for localhost");
    let error =
        client(&network, server.base()).send(get("/")).await.expect_err("not for 127.0.0.1");
    assert_eq!(error.to_string(), "the certificate of 127.0.0.1 is for localhost");
}

#[dynflare_testkit::test]
async fn refuses_an_unknown_issuer_and_suggests_ca_file() {
    let server = TestHttpServer::https(&CertificateAuthority::new().loopback(), ok()).await;
    let error = client(&network(&CertificateAuthority::new()), server.base()).send(get("/")).await;
    let error = error.expect_err("the issuer is unknown");
    assert_eq!(
        error.to_string(),
        "the certificate of 127.0.0.1 was issued by an authority that this machine does not trust"
    );
    let fault = error.into_fault(RequestEffect::Write);
    assert_eq!(fault.class, FaultClass::Unavailable);
    assert!(fault.hint.is_some_and(|hint| hint.contains("`ca_file`")));
}

#[dynflare_testkit::test]
async fn refuses_an_expired_certificate_and_mentions_the_clock() {
    let error = refusal(&["127.0.0.1"], CertificateValidity::Over).await;
    let NetError::Certificate { reason: ServerCertificateError::Expired { end, now }, .. } = &error
    else {
        panic!("{error}")
    };
    assert!(now > end);
    assert!(
        error.to_string().contains("expired on 2001-01-01 00:00 UTC; this machine's clock says "),
        "{error}"
    );
}

#[dynflare_testkit::test]
async fn refuses_a_certificate_that_is_not_valid_yet_and_mentions_the_clock() {
    let error = refusal(&["127.0.0.1"], CertificateValidity::ToCome).await;
    assert!(error.to_string().contains("is not valid before 2100-01-01 00:00 UTC"), "{error}");
    let fault = error.into_fault(RequestEffect::Write);
    assert!(fault.class.policy().is_temporary());
    assert!(fault.hint.is_some_and(|hint| hint.contains("clock")));
}

#[dynflare_testkit::test]
async fn reports_a_server_without_tls() {
    let server = TestHttpServer::http(ok()).await;
    let base = server.base().replace("http:", "https:");
    let error = client(&network(&CertificateAuthority::new()), &base)
        .send(get("/"))
        .await
        .expect_err("the server does not speak TLS");
    assert_eq!(
        error.to_string(),
        "cannot set up TLS with 127.0.0.1: it does not speak TLS on this port"
    );
    assert_eq!(error.into_fault(RequestEffect::Write).class, FaultClass::Unavailable);
}

#[dynflare_testkit::test]
async fn names_an_unusable_ca_file() {
    let authority = CertificateAuthority::new();
    let server = TestHttpServer::https(&authority.loopback(), ok()).await;
    let empty = authority.file().with_extension("empty");
    std::fs::write(&empty, "no certificate\n").expect("the temporary directory can be written");
    let missing = authority.file().with_extension("missing");
    for (file, reason) in [
        (&empty, "it contains no certificate in PEM format"),
        (&missing, "no such file or directory"),
    ] {
        let ca_files = vec![authority.file().to_owned(), file.clone()];
        let network = Network::new(NetworkSettings { ca_files, ..NetworkSettings::default() });
        let error =
            client(&network, server.base()).send(get("/")).await.expect_err("the file is no good");
        assert_eq!(
            error.to_string(),
            format!("cannot use the CA file {}: {reason}", file.display())
        );
        assert_eq!(error.into_fault(RequestEffect::Write).class, FaultClass::Invalid);
    }
    std::fs::remove_file(&empty).expect("the file exists");
}

#[dynflare_testkit::test]
async fn skips_the_broken_certificates_of_a_ca_file() {
    let authority = CertificateAuthority::new();
    let server = TestHttpServer::https(&authority.loopback(), ok()).await;
    let folder = Folder::new();
    let send = async |text: &str| {
        let ca_files = vec![folder.file("bundle.pem", text)];
        let network = Network::new(NetworkSettings { ca_files, ..NetworkSettings::default() });
        client(&network, server.base()).send(get("/")).await
    };

    for content in ["bm8gY2VydGlmaWNhdGU=", "no Base64!"] {
        let broken = format!("-----BEGIN CERTIFICATE-----\n{content}\n-----END CERTIFICATE-----\n");
        send(&format!("{broken}{}", authority.pem())).await.expect("the issuer is trusted");

        let error = send(&broken).await.expect_err("no certificate is left");
        assert!(error.to_string().starts_with("cannot use the CA file"), "{error}");
    }
}
