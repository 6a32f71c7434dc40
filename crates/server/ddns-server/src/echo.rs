//! The echo service, which returns the client's address and signs it if there is a key.
//!
//! `GET /` and `/ip` return the address alone, `/trace` returns lines of `key=value` like
//! Cloudflare's `/cdn-cgi/trace`, and `/json` returns a JSON document. With `/json?nonce=…` (64
//! lowercase hexadecimal digits), the document also contains the server's time and a signature over
//! the nonce, the address and the time. `/connect-back` belongs to [`crate::connect_back`].

use crate::connect_back::ConnectBackHandler;
use crate::options::DEFAULT_LISTEN;
use crate::sockets::{InheritedSockets, open_each};
use crate::start_error::ServerStartError;
use dynflare_net::echo::connect_back;
use dynflare_net::echo::echo_signature::{EchoSigner, EchoStatement, Nonce};
use dynflare_net::http_server::client_address::{ForwardingMethod, TrustedProxies, UNKNOWN_CLIENT};
use dynflare_net::http_server::listen::{HttpServer, HttpServerLimits};
use dynflare_net::http_server::tls::TlsIdentity;
use dynflare_net::http_server::{EventualResponse, HttpHandler, IncomingRequest, ServerResponse};
use dynflare_net::time::clock::unix_now;
use serde_json::json;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::UNIX_EPOCH;
use tokio::net::TcpListener;

/// Answers the requests to the echo service.
#[derive(Debug, Default)]
pub struct EchoHandler {
    /// The proxies whose forwarded addresses are accepted.
    pub trusted_proxies: TrustedProxies,
    /// The key that signs the responses.
    pub signer: Option<EchoSigner>,
    /// Connects back to clients, if the owner has turned this on.
    pub connect_back: Option<ConnectBackHandler>,
}

/// Serves only echo requests, at these addresses or at the default ones. Needs a tokio runtime.
pub fn start(
    addresses: Option<&[SocketAddr]>,
    identity: Option<&Arc<dyn TlsIdentity>>,
    handler: EchoHandler,
) -> Result<Vec<HttpServer>, ServerStartError> {
    let handler = Arc::new(handler);
    let distinct = dynflare_datagram::distinct_addresses(addresses.unwrap_or(&DEFAULT_LISTEN));
    let servers = open_each(&distinct, addresses.is_none(), |address| {
        let listener =
            TcpListener::from_std(InheritedSockets::default().inherit_or_open_tcp(address)?)?;
        HttpServer::start(listener, identity.cloned(), HttpServerLimits::default(), handler.clone())
    })?;
    Ok(servers.into_iter().map(|(_, server)| server).collect())
}

impl EchoHandler {
    /// Responds to a request.
    pub(crate) async fn reply(&self, request: &IncomingRequest<'_>) -> ServerResponse {
        let connect_back = match (request.path, &self.connect_back) {
            ("/" | "/ip" | "/json" | "/trace" | "/cdn-cgi/trace", _) => None,
            (connect_back::PATH, Some(handler)) => Some(handler),
            (connect_back::PATH, None) => {
                let text = "this is off; turn it on with --connect-back or connect_back = true";
                return ServerResponse::text(404, text);
            }
            _ => {
                return ServerResponse::text(
                    404,
                    "not found; available paths: /, /ip, /json and /trace",
                );
            }
        };
        let Some(address) = self.trusted_proxies.client(request) else {
            return ServerResponse::text(400, UNKNOWN_CLIENT);
        };
        if let Some(handler) = connect_back {
            return handler.reply(request.query.unwrap_or_default(), address).await;
        }
        if request.path.ends_with("/trace") {
            let time = UNIX_EPOCH.elapsed().unwrap_or_default();
            let (seconds, milliseconds) = (time.as_secs(), time.subsec_millis());
            return ServerResponse::text(
                200,
                format_args!("ip={address}\nts={seconds}.{milliseconds:03}"),
            );
        }
        if request.path != "/json" {
            return ServerResponse::text(200, address);
        }
        let family = if address.is_ipv4() { 4 } else { 6 };
        let mut document = json!({ "ip": address.to_string(), "family": family });
        if let Some(text) = request.query.and_then(nonce) {
            let Some(nonce) = Nonce::parse(text) else {
                return ServerResponse::text(
                    400,
                    "the nonce must have 64 lower-case hexadecimal digits",
                );
            };
            let time = unix_now();
            document["time"] = time.as_secs().into();
            document["nonce"] = nonce.as_str().into();
            if let Some(signer) = &self.signer {
                let signature = signer.sign(&EchoStatement { nonce: &nonce, address, time });
                document[signer.key_kind().to_string()] = signature.into();
            }
        }
        ServerResponse::new(200, "application/json", format!("{document}\n"))
    }
}

impl HttpHandler for EchoHandler {
    fn answer<'a>(&'a self, request: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        EventualResponse::Later(Box::pin(self.reply(request)))
    }

    fn is_proxy(&self, peer: SocketAddr) -> bool {
        self.trusted_proxies.is_trusted(peer.ip())
    }

    fn begins_with_proxy_header(&self, peer: SocketAddr) -> bool {
        self.trusted_proxies.method == ForwardingMethod::ProxyProtocol && self.is_proxy(peer)
    }
}

fn nonce(query: &str) -> Option<&str> {
    query.split('&').find_map(|pair| pair.strip_prefix("nonce="))
}
