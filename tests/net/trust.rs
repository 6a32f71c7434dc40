//! Accepted and rejected TLS certificates, and the error messages.

use crate::support::http_client::{client, get, network};
use dynflare_core::fault::FaultClass;
use dynflare_net::error::ServerCertificateError;
use dynflare_net::{NetError, Network, NetworkSettings, RequestEffect};
use dynflare_testkit::http_server::{Handler, TestHttpServer, handler, reply};
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity, TestCertificate};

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

#[tokio::test]
async fn a_ca_file_extends_the_trusted_certificates() {
    let (one, other) = (CertificateAuthority::new(), CertificateAuthority::new());
    let ca_files = vec![one.file().to_owned(), other.file().to_owned()];
    let network = Network::new(NetworkSettings { ca_files, ..NetworkSettings::default() });
    for authority in [&one, &other] {
        let server = TestHttpServer::https(&authority.loopback(), ok()).await;
        client(&network, server.base()).send(get("/")).await.expect("the issuer is trusted");
    }
}

#[tokio::test]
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

/// The response or the error of a server with a self-signed certificate, which is in a CA file if
/// `is_trusted`.
async fn self_signed(
    arguments: &[&str],
    host: &str,
    is_trusted: bool,
) -> Option<Result<u16, String>> {
    let certificate = TestCertificate::from_openssl(arguments)?;
    let authority = CertificateAuthority::new();
    let file = authority.file().with_extension("self-signed");
    std::fs::write(&file, &certificate.pem().certificate)
        .expect("the temporary directory can be written");
    let ca_files = vec![if is_trusted { file.clone() } else { authority.file().to_owned() }];
    let network = Network::new(NetworkSettings { ca_files, ..NetworkSettings::default() });
    let server = TestHttpServer::https(&certificate, ok()).await;
    let base = format!("https://{host}:{}", server.address().port());
    let result = client(&network, &base).send(get("/")).await;
    std::fs::remove_file(&file).expect("the file exists");
    Some(result.map(|response| response.status).map_err(|error| error.to_string()))
}

#[tokio::test]
async fn accepts_a_self_signed_certificate_in_a_ca_file() {
    let alternative =
        ["-subj", "/CN=Home server", "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1"];
    let no_ca = ["-subj", "/CN=localhost", "-addext", "basicConstraints=critical,CA:FALSE"];
    for (arguments, host) in [
        (&["-subj", "/CN=localhost"][..], "localhost"),
        (&["-subj", "/CN=127.0.0.1"], "127.0.0.1"),
        (&alternative, "localhost"),
        (&alternative, "127.0.0.1"),
        (&no_ca, "localhost"),
    ] {
        let Some(result) = self_signed(arguments, host, true).await else { return };
        assert_eq!(result, Ok(200), "{arguments:?} {host}");
    }
    let other_name = self_signed(&["-subj", "/CN=nas.example.org"], "localhost", true).await;
    assert_eq!(
        other_name.expect("openssl was found").expect_err("the certificate is for another name"),
        "the certificate of localhost is for nas.example.org"
    );
    let unknown = self_signed(&["-subj", "/CN=localhost"], "localhost", false).await;
    assert_eq!(
        unknown.expect("openssl was found").expect_err("the certificate is not in the file"),
        "the certificate of localhost was issued by an authority that this machine does not trust"
    );
}

#[tokio::test]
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

#[tokio::test]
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

#[tokio::test]
async fn refuses_a_certificate_that_is_not_valid_yet_and_mentions_the_clock() {
    let error = refusal(&["127.0.0.1"], CertificateValidity::ToCome).await;
    assert!(error.to_string().contains("is not valid before 2100-01-01 00:00 UTC"), "{error}");
    let fault = error.into_fault(RequestEffect::Write);
    assert!(fault.class.policy().is_temporary());
    assert!(fault.hint.is_some_and(|hint| hint.contains("clock")));
}

#[tokio::test]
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

#[tokio::test]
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

#[tokio::test]
async fn a_certificate_without_the_address_leads_to_its_name() {
    let names = ["-addext", "subjectAltName=DNS:unifi.local,IP:192.0.2.1"];
    let arguments =
        [&["-subj", "/CN=unifi.local", "-addext", "basicConstraints=CA:FALSE"][..], &names]
            .concat();
    let Some(result) = self_signed(&arguments, "127.0.0.1", true).await else { return };
    assert_eq!(
        result.expect_err("the certificate lacks the address"),
        "the certificate of 127.0.0.1 is for unifi.local, 192.0.2.1"
    );

    let reason = ServerCertificateError::WrongName { presented: Vec::new() };
    let error = NetError::Certificate { name: "127.0.0.1".to_owned(), reason };
    let hint = error.into_fault(RequestEffect::Read).hint.expect("a hint");
    assert!(hint.starts_with("use a name from the certificate"), "{hint}");
}
