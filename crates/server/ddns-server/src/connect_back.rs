//! Connects back to a client of the echo service, which learns from this whether its port is open
//! from outside.
//!
//! The server only connects to the sender of a signed request, and at a limited rate. It sends no
//! data, and reads none.

use crate::update::rate::{ClientRateLimit, ClientRateLimiter, RateDecision};
use dynflare_core::Timestamp;
use dynflare_net::connection::local_address::{for_both_families, is_in_local_network};
use dynflare_net::connection::port_probe::{PortProtocol, PortState, probe};
use dynflare_net::echo::connect_back::{ConnectBackKey, ConnectBackRequest};
use dynflare_net::echo::echo_signature::{EchoSigner, WINDOW};
use dynflare_net::http_server::ServerResponse;
use dynflare_net::time::clock::unix_now;
use parking_lot::Mutex;
use std::net::IpAddr;
use std::time::{Duration, Instant};

/// The limit for all clients together. One check needs a connection for each address family.
const RATE: ClientRateLimit = ClientRateLimit { burst: 10, interval: Duration::from_secs(5) };

/// The handler that connects back.
#[derive(Debug)]
pub struct ConnectBackHandler {
    key: ConnectBackKey,
    limiter: Mutex<ClientRateLimiter<()>>,
    /// The accepted requests that are still valid. The rate limits their number.
    accepted: Mutex<Vec<ConnectBackRequest>>,
    start: Instant,
}

impl ConnectBackHandler {
    /// Creates the handler. The error is the end of a sentence that begins with the setting that
    /// turns it on.
    pub fn new(signer: Option<&EchoSigner>) -> Result<Self, &'static str> {
        let key = signer.and_then(ConnectBackKey::of_server).ok_or(
            "requires a shared key, because clients must sign their requests; create one with \
             `dynflare serve --new-key hmac-sha256`",
        )?;
        let limiter = Mutex::new(ClientRateLimiter::new(RATE));
        Ok(Self { key, limiter, accepted: Mutex::default(), start: Instant::now() })
    }

    /// Responds to the request of a client.
    pub(crate) async fn reply(&self, query: &str, client: IpAddr) -> ServerResponse {
        let request = match self.accept(query, client, unix_now()) {
            Ok(request) => request,
            Err(refusal) => return refusal,
        };
        match probe(request.to, PortProtocol::Tcp).await {
            PortState::Unknown => {
                ServerResponse::text(503, format_args!("this server cannot connect to {client}"))
            }
            state => ServerResponse::text(200, request.answer(state == PortState::Open, &self.key)),
        }
    }

    /// The request, or the response that refuses it.
    fn accept(
        &self,
        query: &str,
        client: IpAddr,
        now: Timestamp,
    ) -> Result<ConnectBackRequest, ServerResponse> {
        let refuse = |reason: &str| ServerResponse::text(403, reason);
        let request = ConnectBackRequest::from_query(query, &self.key)
            .ok_or_else(|| refuse("the request is not signed with the key of this server"))?;
        if now.distance(request.time) > WINDOW {
            return Err(refuse(&format!(
                "the clocks of client and server differ by more than {} s",
                WINDOW.as_secs()
            )));
        }
        // Behind a proxy that is not declared, the sender would be a machine in the server's own
        // network.
        if is_in_own_network(client) {
            return Err(refuse("the request comes from the server's own network"));
        }
        if request.to.ip() != client {
            return Err(refuse(&format!(
                "this server only connects to the sender of the request, {client}"
            )));
        }

        let mut accepted = self.accepted.lock();
        accepted.retain(|earlier| now.distance(earlier.time) <= WINDOW);
        if accepted.contains(&request) {
            return Err(refuse("this request was already answered"));
        }
        if self.limiter.lock().check((), self.start.elapsed()) != RateDecision::Accepted {
            return Err(ServerResponse::text(429, "too many requests; try again later"));
        }
        accepted.push(request.clone());
        Ok(request)
    }
}

/// Whether an address is private, belongs to a VPN or carrier-grade NAT (100.64.0.0/10), or is that
/// of this machine.
fn is_in_own_network(address: IpAddr) -> bool {
    let is_shared =
        matches!(address, IpAddr::V4(address) if matches!(address.octets(), [100, 64..128, ..]));
    is_shared
        || is_in_local_network(address)
        || address.is_unspecified()
        || for_both_families().contains(&Some(address))
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_net::echo::echo_signature::{Nonce, SigningKeyKind, generate_key};

    const NOW: Timestamp = Timestamp::from_secs(1_700_000_000);
    const CLIENT: &str = "203.0.113.7";

    fn handler(kind: SigningKeyKind) -> Result<ConnectBackHandler, &'static str> {
        let key = generate_key(kind).expect("randomness").server;
        ConnectBackHandler::new(Some(&EchoSigner::parse(&key).expect("a key")))
    }

    fn query(handler: &ConnectBackHandler, to: &str, time: Timestamp) -> String {
        let to = (to.parse::<IpAddr>().expect("an address"), 443).into();
        let path = ConnectBackRequest { nonce: Nonce::fresh().expect("randomness"), to, time }
            .path(&handler.key);
        path.split_once('?').expect("a query").1.to_owned()
    }

    fn refusal(handler: &ConnectBackHandler, query: &str, client: &str) -> Option<String> {
        handler
            .accept(query, client.parse().expect("an address"), NOW)
            .err()
            .map(|response| response.body)
    }

    #[test]
    fn requires_a_shared_key() {
        assert!(
            handler(SigningKeyKind::Ed25519).is_err() && ConnectBackHandler::new(None).is_err()
        );
    }

    #[test]
    fn only_accepts_a_recent_signed_request_for_its_public_sender() {
        let [handler, other] =
            [SigningKeyKind::HmacSha256; 2].map(|kind| handler(kind).expect("a handler"));
        assert_eq!(refusal(&handler, &query(&handler, CLIENT, NOW.minus(WINDOW)), CLIENT), None);
        let own_network = ["127.0.0.1", "10.0.0.1", "100.64.5.5", "0.0.0.0", "::1", "fd00::1"]
            .map(|client| (query(&handler, client, NOW), client, "own network"));
        let others = [
            (String::new(), CLIENT, "not signed"),
            (query(&other, CLIENT, NOW), CLIENT, "not signed"),
            (query(&handler, CLIENT, NOW.minus(WINDOW + Duration::from_secs(1))), CLIENT, "clocks"),
            (query(&handler, CLIENT, NOW.plus(WINDOW + Duration::from_secs(1))), CLIENT, "clocks"),
            (query(&handler, "203.0.113.8", NOW), CLIENT, "only connects to the sender"),
        ];
        for (query, client, reason) in own_network.into_iter().chain(others) {
            let found = refusal(&handler, &query, client);
            assert!(
                found.as_ref().is_some_and(|found| found.contains(reason)),
                "{query}: {found:?}"
            );
        }
    }

    #[test]
    fn a_repeated_request_is_refused_and_does_not_use_up_the_limit() {
        let handler = handler(SigningKeyKind::HmacSha256).expect("a handler");
        let recorded = query(&handler, CLIENT, NOW);
        assert_eq!(refusal(&handler, &recorded, CLIENT), None);
        for _ in 0..100 {
            assert!(
                refusal(&handler, &recorded, CLIENT)
                    .is_some_and(|reason| reason.contains("already answered"))
            );
        }
        assert_eq!(refusal(&handler, &query(&handler, CLIENT, NOW), CLIENT), None);
    }

    #[test]
    fn limits_the_rate_and_does_not_count_requests_without_a_signature() {
        let handler = handler(SigningKeyKind::HmacSha256).expect("a handler");
        assert!((0..100).all(|_| refusal(&handler, "", CLIENT).is_some()));
        let refusals: Vec<_> =
            (0..100).map(|_| refusal(&handler, &query(&handler, CLIENT, NOW), CLIENT)).collect();
        assert!(refusals[..10].iter().all(Option::is_none), "{refusals:?}");
        assert!(
            refusals.iter().flatten().filter(|reason| reason.contains("too many")).count() > 50
        );
    }
}
