//! TLS certificates that OpenSSL has created.

use crate::support::http_client::{client, get};
use dynflare_net::error::ServerCertificateError;
use dynflare_net::{NetError, Network, NetworkSettings, RequestEffect};
use dynflare_testkit::http_server::{Handler, TestHttpServer, handler, reply};
use dynflare_testkit::tls::{CertificateAuthority, TestCertificate};

fn ok() -> Handler {
    handler(|_| async { reply(200, "ok") })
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

#[dynflare_testkit::test]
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

#[dynflare_testkit::test]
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
