//! Clients of the echo service: signed responses over plain HTTP, and invalid signatures.

use crate::serve::ask;
use crate::support::echo_server::serve;
use dynflare_core::address::Family;
use dynflare_core::quorum::VotingRight;
use dynflare_net::echo::echo_signature::{
    EchoKeyPair, EchoSigner, EchoVerifier, SigningKeyKind, generate_key,
};
use dynflare_net::http_server::client_address::ForwardingMethod;
use dynflare_net::http_server::listen::HttpServer;
use dynflare_net::secret::Secret;
use dynflare_source::{Source, SourceSettings};
use dynflare_testkit::http_server::{TestHttpServer as Fake, handler, reply};

fn source(server: &HttpServer, verifier: Option<EchoVerifier>) -> Source {
    let settings = SourceSettings { verifier, ..SourceSettings::default() };
    Source::parse_with(&format!("echo:http://{}", server.address()), &settings).expect("a source")
}

fn keys(scheme: SigningKeyKind) -> (EchoSigner, EchoVerifier, Secret) {
    let EchoKeyPair { server, client } = generate_key(scheme).expect("randomness");
    let verifier = match scheme {
        SigningKeyKind::HmacSha256 => EchoVerifier::from_shared_secret(&client),
        SigningKeyKind::Ed25519 => EchoVerifier::from_public_key(client.expose()),
    };
    (EchoSigner::parse(&server).expect("a key"), verifier.expect("a key"), client)
}

#[dynflare_testkit::test]
async fn accepts_a_signed_answer_over_plain_http_as_a_vote() {
    for scheme in [SigningKeyKind::HmacSha256, SigningKeyKind::Ed25519] {
        let (signer, verifier, _) = keys(scheme);
        let server = serve(Some(signer), &[], ForwardingMethod::default()).await;
        let source = source(&server, Some(verifier));
        assert_eq!(ask(&source, Family::V4).await, Ok("127.0.0.1".to_owned()));
        assert_eq!((source.vote, source.supports_family(Family::V6)), (VotingRight::Full, false));
    }
}

#[dynflare_testkit::test]
async fn an_unsigned_server_over_plain_http_is_only_a_witness() {
    let server = serve(None, &[], ForwardingMethod::default()).await;
    let unsigned = source(&server, None);
    assert_eq!(ask(&unsigned, Family::V4).await, Ok("127.0.0.1".to_owned()));
    assert_eq!(unsigned.vote, VotingRight::Witness);
    assert_eq!(
        Source::parse_spec("echo:https://vps.example.org").expect("a source").vote,
        VotingRight::Full
    );
}

#[dynflare_testkit::test]
async fn accepts_a_public_key_in_the_source_specification() {
    let (signer, _, public) = keys(SigningKeyKind::Ed25519);
    let server = serve(Some(signer), &[], ForwardingMethod::default()).await;
    let spec = format!("echo:http://{}#ed25519={}", server.address(), public.expose());
    let source = Source::parse_spec(&spec).expect("a source");
    assert_eq!(ask(&source, Family::V4).await, Ok("127.0.0.1".to_owned()));
}

#[dynflare_testkit::test]
async fn rejects_an_answer_with_a_wrong_or_missing_signature() {
    let (_, verifier, _) = keys(SigningKeyKind::Ed25519);
    let other =
        serve(Some(keys(SigningKeyKind::Ed25519).0), &[], ForwardingMethod::default()).await;
    let refused =
        ask(&source(&other, Some(verifier.clone())), Family::V4).await.expect_err("refused");
    assert_eq!(refused, "the signature of the answer does not match the key");
    for signer in [None, Some(keys(SigningKeyKind::HmacSha256).0)] {
        let server = serve(signer, &[], ForwardingMethod::default()).await;
        let refused =
            ask(&source(&server, Some(verifier.clone())), Family::V4).await.expect_err("refused");
        assert_eq!(refused, "the answer has no signature of the expected kind");
    }
}

#[dynflare_testkit::test]
async fn rejects_a_replayed_answer() {
    let (signer, verifier, _) = keys(SigningKeyKind::HmacSha256);
    let server = serve(Some(signer), &[], ForwardingMethod::default()).await;
    let nonce = "ab".repeat(32);
    let old =
        crate::support::echo_server::get(server.address(), &format!("/json?nonce={nonce}"), "")
            .await;
    let old = crate::support::echo_server::body(&old).to_owned();
    assert!(old.contains("hmac-sha256"), "{old}");
    let fake = Fake::http(handler(move |_| {
        let old = old.clone();
        async move { reply(200, old) }
    }))
    .await;
    let settings = SourceSettings { verifier: Some(verifier), ..SourceSettings::default() };
    let source = Source::parse_with(&format!("echo:{}", fake.base()), &settings).expect("a source");
    let refused = ask(&source, Family::V4).await.expect_err("refused");
    assert_eq!(refused, "the signature of the answer does not match the key");
}

#[test]
fn rejects_a_secret_in_the_source_specification() {
    for spec in
        ["echo:https://vps.example.org/?key=hidden", "echo:https://me:hidden@vps.example.org"]
    {
        let refused = Source::parse_spec(spec).expect_err("refused").to_string();
        assert!(!refused.contains("hidden"), "{refused}");
    }
}
