//! Routes the requests of `serve` to its handlers, and decides which clients may connect without
//! TLS.
//!
//! The handlers can be replaced while listeners and connections stay open. A listener without TLS
//! only accepts updates from this machine or a trusted proxy. If there is also a listener with TLS,
//! the one without only redirects to it and serves the challenges of the certificate authority.

use crate::acme::ChallengeLookup;
use crate::echo::EchoHandler;
use crate::update::endpoint::UpdateEndpoint;
use arc_swap::ArcSwap;
use dynflare_net::http_server::{EventualResponse, HttpHandler, IncomingRequest, ServerResponse};
use hyper::header::{AUTHORIZATION, HOST, HeaderValue, LOCATION};
use std::net::SocketAddr;
use std::sync::Arc;

/// The current handlers.
#[derive(Default)]
pub struct HttpHandlers {
    /// Returns clients their address.
    pub echo: EchoHandler,
    /// Accepts updates, at its own paths.
    pub update: Option<Arc<UpdateEndpoint>>,
    /// Finds the response to a challenge of the certificate authority.
    pub challenge_lookup: Option<ChallengeLookup>,
}

/// Which clients a listener accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListenerAccess {
    /// Connections are encrypted or local: all clients are accepted.
    All,
    /// Without TLS: only trusted proxies and this machine are accepted.
    ProxiesOnly,
    /// Without TLS: requests are redirected to the listener with TLS.
    RedirectToTls,
}

/// The handlers at one listener.
pub struct RoutingHandler {
    /// The handlers that all listeners share. New options replace them for all further requests.
    pub handlers: Arc<ArcSwap<HttpHandlers>>,
    /// Which clients it accepts.
    pub access: ListenerAccess,
}

impl RoutingHandler {
    async fn reply(&self, request: &IncomingRequest<'_>) -> ServerResponse {
        let handlers = self.handlers.load_full();
        let peer = request.peer.ip().to_canonical();
        match (self.access, &handlers.update) {
            (ListenerAccess::ProxiesOnly, _)
                if !peer.is_loopback() && !handlers.echo.is_proxy(request.peer) =>
            {
                ServerResponse::text(
                    403,
                    "use https:// instead: this port only accepts requests from the proxy",
                )
            }
            (ListenerAccess::RedirectToTls, _) => {
                match handlers.challenge_lookup.as_ref().and_then(|lookup| lookup(request.path)) {
                    Some(proof) => ServerResponse::new(200, "application/octet-stream", proof),
                    None => redirect(request),
                }
            }
            (_, Some(update)) if UpdateEndpoint::owns(request.path) => update.reply(request).await,
            _ => handlers.echo.reply(request).await,
        }
    }
}

/// Redirects to the same path over TLS. Requests with credentials are rejected instead: a redirect
/// would work, and the user would not notice that the password is sent unencrypted.
fn redirect(request: &IncomingRequest<'_>) -> ServerResponse {
    let message = "use https:// instead";
    let has_credentials = request.headers.contains_key(AUTHORIZATION) || request.query.is_some();

    let host = request.headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
    let host = host.strip_suffix(":80").unwrap_or(host);
    let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '[' | ']' | ':');
    let is_valid_host = !host.is_empty() && host.chars().all(plain);

    match HeaderValue::from_bytes(format!("https://{host}{}", request.path).as_bytes()) {
        Ok(location) if is_valid_host && !has_credentials => {
            ServerResponse::text(308, message).with_header(LOCATION, location)
        }
        _ => ServerResponse::text(403, message),
    }
}

impl HttpHandler for RoutingHandler {
    fn answer<'a>(&'a self, request: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        EventualResponse::Later(Box::pin(self.reply(request)))
    }

    fn begins_with_proxy_header(&self, peer: SocketAddr) -> bool {
        self.handlers.load().echo.begins_with_proxy_header(peer)
    }

    fn is_proxy(&self, peer: SocketAddr) -> bool {
        self.handlers.load().echo.is_proxy(peer)
    }

    fn max_form_size(&self, path: &str) -> Option<usize> {
        self.handlers.load().update.as_ref()?.max_form_size(path)
    }
}
