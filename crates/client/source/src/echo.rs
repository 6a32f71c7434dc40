//! The user's own echo server (`dynflare serve --echo`), which signs its answers.
//!
//! Each request contains a fresh nonce. An answer is accepted if the server signed that nonce, the
//! address and its time, if the address is of the requested family, and if the two clocks differ by
//! at most five minutes. Without a key, the answer is accepted like that of any web service.
//!
//! With a shared key, the server can also be asked to connect back.

use crate::failure::{unavailable, unexpected};
use crate::family_endpoints::{FamilyEndpoints, is_reachable_over};
use crate::http::check_status;
use crate::table::operator_of;
use crate::{Engine, LIMIT, Source, SourceError, SourceQuestion, excerpt, one_address};
use async_trait::async_trait;
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_core::quorum::Opinion;
use dynflare_net::connection::base_url::UrlScheme;
use dynflare_net::echo::connect_back::{ConnectBackKey, ConnectBackRequest};
use dynflare_net::echo::echo_signature::{
    EchoStatement, EchoVerifier, Nonce, SigningKeyKind, WINDOW,
};
use dynflare_net::http::{BaseUrl, Client, HttpRequest};
use dynflare_net::resource::Resource;
use dynflare_net::time::clock::unix_now;
use dynflare_net::{ConnectionRoute, Network, RequestEffect};
use serde::Deserialize;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// The URLs of the server, and the key that verifies its answers.
#[derive(Debug)]
struct EchoEngine {
    urls: FamilyEndpoints<BaseUrl>,
    verifier: Option<EchoVerifier>,
}

impl Source {
    /// The user's own echo server. It is only a witness if its answers are neither signed nor sent
    /// over TLS. A URL whose host is an IP address only serves the family of that address.
    pub fn echo(v4: BaseUrl, v6: BaseUrl, verifier: Option<EchoVerifier>) -> Self {
        let operator = operator_of(v4.host()).unwrap_or(v4.host()).to_owned();
        let id = format!("echo:{}{}", v4.authority(), v4.prefix());
        let urls = FamilyEndpoints::new([Some(v4), Some(v6)], |base, family| {
            is_reachable_over(base.host(), family)
        });
        Self::new(id, EchoEngine { urls, verifier }).with_operator(operator)
    }
}

/// The server's JSON document. Other fields are ignored.
#[derive(Deserialize)]
struct Document {
    ip: String,
    time: Option<Timestamp>,
    #[serde(rename = "hmac-sha256")]
    hmac_sha256: Option<String>,
    ed25519: Option<String>,
}

#[async_trait]
impl Engine for EchoEngine {
    fn kind(&self) -> &'static str {
        "echo"
    }

    fn supports_family(&self, family: Family) -> bool {
        self.urls.get(family).is_ok()
    }

    fn is_trusted(&self) -> bool {
        let is_plain = self.urls.all().any(|base| base.scheme() == UrlScheme::Http);
        !is_plain || self.verifier.is_some()
    }

    fn resources(&self) -> Vec<Resource> {
        self.urls.all().map(|url| Resource::host(url.host())).collect()
    }

    async fn ask(&self, question: SourceQuestion<'_>) -> Result<Opinion, SourceError> {
        let SourceQuestion { family, route, network, timeout, .. } = question;
        let client = Client::new(network, self.urls.get(family)?.clone(), route);
        let nonce = Nonce::fresh()?;
        let request = HttpRequest::get(&format!("/json?nonce={}", nonce.as_str()), timeout, LIMIT);
        let response = client.send(request).await?;
        check_status(&response)?;
        Ok(Opinion::Address(read(
            &response.body,
            family,
            &nonce,
            self.verifier.as_ref(),
            unix_now(),
        )?))
    }

    fn connect_back_server(&self, family: Family) -> Option<ConnectBackServer> {
        let key = ConnectBackKey::of_client(self.verifier.as_ref()?)?;
        Some(ConnectBackServer { url: self.urls.get(family).ok()?.clone(), key })
    }
}

/// An echo server that can be asked to connect back.
#[derive(Debug)]
pub struct ConnectBackServer {
    url: BaseUrl,
    key: ConnectBackKey,
}

impl ConnectBackServer {
    /// Whether the server can open a TCP connection to this public address, which must be that of
    /// the request.
    pub async fn ask(
        &self,
        to: SocketAddr,
        network: &Network,
        timeout: Duration,
    ) -> Result<bool, Fault> {
        // The system would prefer a temporary IPv6 address to the published one.
        let source_address = to.is_ipv6().then_some(to.ip());
        let route =
            ConnectionRoute { source_address, ..ConnectionRoute::for_family(Family::of(to.ip())) };
        let request = ConnectBackRequest { nonce: Nonce::fresh()?, to, time: unix_now() };
        let client = Client::new(network, self.url.clone(), route);
        let response =
            client.send(HttpRequest::get(&request.path(&self.key), timeout, LIMIT)).await;
        let response = response.map_err(|error| error.into_fault(RequestEffect::Read))?;
        let answer = String::from_utf8_lossy(&response.body);
        request.read_answer(&answer, &self.key).ok_or_else(|| {
            unexpected("the server returned no signed result")
                .with_status(format!("HTTP {}", response.status))
                .with_reply(excerpt(answer.trim()))
        })
    }
}

/// Reads the address from the answer to a request with this nonce. `now` is this machine's time.
fn read(
    body: &[u8],
    family: Family,
    nonce: &Nonce,
    verifier: Option<&EchoVerifier>,
    now: Timestamp,
) -> Result<IpAddr, Fault> {
    let document: Document = serde_json::from_slice(body).map_err(|_| {
        unexpected("the answer is not from an echo server")
            .with_reply(excerpt(&String::from_utf8_lossy(body)))
    })?;
    let address = one_address(&document.ip, family)?;
    let Some(verifier) = verifier else { return Ok(address) };
    let signature = match verifier.key_kind() {
        SigningKeyKind::HmacSha256 => document.hmac_sha256,
        SigningKeyKind::Ed25519 => document.ed25519,
    };
    let (Some(signature), Some(time)) = (signature, document.time) else {
        return Err(unexpected("the answer has no signature of the expected kind").with_hint(
            "start the server with `--key`, and use keys of the same kind on both sides",
        ));
    };
    if !verifier.is_signed(&EchoStatement { nonce, address, time }, &signature) {
        return Err(unexpected("the signature of the answer does not match the key").with_hint(
            "check that the keys on both sides belong together; if they do, the answer was changed \
             in transit",
        ));
    }
    let difference = now.distance(time);
    if difference > WINDOW {
        let description = format!(
            "this machine's clock and the server's differ by {} s; the limit is {} s",
            difference.as_secs(),
            WINDOW.as_secs()
        );
        return Err(
            unavailable(description).with_hint("check both clocks and their time synchronisation")
        );
    }
    Ok(address)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random_input::below;
    use dynflare_core::pacing::random::Random;
    use dynflare_net::echo::echo_signature::{EchoKeyPair, EchoSigner, generate_key};

    const NOW: Timestamp = Timestamp::from_secs(1_700_000_000);

    struct Pair {
        signer: EchoSigner,
        verifier: EchoVerifier,
        scheme: SigningKeyKind,
    }

    fn pairs() -> Vec<Pair> {
        let pair = |scheme| {
            let EchoKeyPair { server, client } = generate_key(scheme).expect("randomness");
            let verifier = match scheme {
                SigningKeyKind::HmacSha256 => EchoVerifier::from_shared_secret(&client),
                SigningKeyKind::Ed25519 => EchoVerifier::from_public_key(client.expose()),
            };
            Pair {
                signer: EchoSigner::parse(&server).expect("a key"),
                verifier: verifier.expect("a key"),
                scheme,
            }
        };
        vec![pair(SigningKeyKind::HmacSha256), pair(SigningKeyKind::Ed25519)]
    }

    impl Pair {
        fn answer(&self, nonce: &Nonce, address: &str, time: Timestamp) -> String {
            let parsed = address.parse().expect("an address");
            let name =
                if self.scheme == SigningKeyKind::Ed25519 { "ed25519" } else { "hmac-sha256" };
            let signature = self.signer.sign(&EchoStatement { nonce, address: parsed, time });
            let time = time.as_secs();
            format!(
                "{{\"ip\":\"{address}\",\"family\":4,\"time\":{time},\"{name}\":\"{signature}\"}}"
            )
        }

        fn read(&self, body: &str, nonce: &Nonce) -> Result<String, String> {
            let read = read(body.as_bytes(), Family::V4, nonce, Some(&self.verifier), NOW);
            read.map(|address| address.to_string()).map_err(|fault| fault.what)
        }
    }

    #[test]
    fn accepts_signed_answers_within_the_time_window() {
        let nonce = Nonce::fresh().expect("randomness");
        for pair in pairs() {
            for time in [NOW, NOW.minus(WINDOW), NOW.plus(WINDOW)] {
                assert_eq!(
                    pair.read(&pair.answer(&nonce, "203.0.113.7", time), &nonce),
                    Ok("203.0.113.7".to_owned())
                );
            }
            for time in [
                NOW.minus(WINDOW + Duration::from_secs(1)),
                NOW.plus(WINDOW + Duration::from_secs(1)),
                Timestamp::EPOCH,
                Timestamp::MAX,
            ] {
                let refused = pair
                    .read(&pair.answer(&nonce, "203.0.113.7", time), &nonce)
                    .expect_err("refused");
                assert!(
                    refused.starts_with("this machine's clock and the server's differ by "),
                    "{refused}"
                );
            }
        }
    }

    #[test]
    fn rejects_replayed_modified_unsigned_and_foreign_answers() {
        let (nonce, old) =
            (Nonce::fresh().expect("randomness"), Nonce::fresh().expect("randomness"));
        let pairs = pairs();
        for (index, pair) in pairs.iter().enumerate() {
            let good = pair.answer(&nonce, "203.0.113.7", NOW);
            let foreign = pairs[1 - index].answer(&nonce, "203.0.113.7", NOW);
            for body in [
                pair.answer(&old, "203.0.113.7", NOW),
                good.replace("203.0.113.7", "203.0.113.8"),
                good.replace(
                    &NOW.as_secs().to_string(),
                    &NOW.plus(Duration::from_secs(1)).as_secs().to_string(),
                ),
                "{\"ip\":\"203.0.113.7\",\"time\":1700000000}".to_owned(),
                "{\"ip\":\"203.0.113.7\"}".to_owned(),
                foreign,
                pair.answer(&nonce, "2001:db8::7", NOW),
                "203.0.113.7".to_owned(),
                "<html>".to_owned(),
                String::new(),
            ] {
                assert!(pair.read(&body, &nonce).is_err(), "{body}");
            }
        }
    }

    #[test]
    fn mutated_answers_never_yield_another_address() {
        let mut random = Random::new(3);
        let characters = b"0123456789abcdef\"{}:,. ";
        let nonce = Nonce::fresh().expect("randomness");
        let pair = pairs().remove(0);
        let good = pair.answer(&nonce, "203.0.113.7", NOW);
        for _ in 0..30_000 {
            let mut body = good.clone().into_bytes();
            for _ in 0..=random.below(3) {
                let index = below(&mut random, body.len());
                body[index] = characters[below(&mut random, characters.len())];
            }
            if let Ok(address) = read(&body, Family::V4, &nonce, Some(&pair.verifier), NOW) {
                assert_eq!(
                    address.to_string(),
                    "203.0.113.7",
                    "{}",
                    String::from_utf8_lossy(&body)
                );
            }
        }
    }
}
