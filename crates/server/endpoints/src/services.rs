//! Routes the requests of `serve` to its services, and decides which clients may connect without
//! TLS.
//!
//! The services can be replaced while listeners and connections stay open. A listener without TLS
//! only accepts updates from this machine or a trusted proxy. If there is also a listener with TLS,
//! the one without only redirects to it and serves the challenges of the certificate authority.

use crate::acme::ChallengeLookup;
use crate::echo::EchoService;
use crate::update::endpoint::UpdateEndpoint;
use arc_swap::ArcSwap;
use dynflare_net::http_server::{EventualResponse, HttpService, IncomingRequest, ServerResponse};
use hyper::header::{AUTHORIZATION, HOST, HeaderValue, LOCATION};
use std::net::SocketAddr;
use std::sync::Arc;

/// The current services.
#[derive(Default)]
pub struct HttpServices {
    /// Returns clients their address.
    pub echo: EchoService,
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

/// The services at one listener.
pub struct ServiceRouter {
    /// The services that all listeners share. New options replace them for all further requests.
    pub services: Arc<ArcSwap<HttpServices>>,
    /// Which clients it accepts.
    pub access: ListenerAccess,
}

impl ServiceRouter {
    async fn reply(&self, request: &IncomingRequest<'_>) -> ServerResponse {
        let services = self.services.load_full();
        let peer = request.peer.ip().to_canonical();
        match (self.access, &services.update) {
            (ListenerAccess::ProxiesOnly, _)
                if !peer.is_loopback() && !services.echo.is_proxy(request.peer) =>
            {
                ServerResponse::text(
                    403,
                    "use https:// instead: this port only accepts requests from the proxy",
                )
            }
            (ListenerAccess::RedirectToTls, _) => {
                match services.challenge_lookup.as_ref().and_then(|lookup| lookup(request.path)) {
                    Some(proof) => ServerResponse::new(200, "application/octet-stream", proof),
                    None => redirect(request),
                }
            }
            (_, Some(update)) if UpdateEndpoint::owns(request.path) => update.reply(request).await,
            _ => services.echo.reply(request).await,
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

impl HttpService for ServiceRouter {
    fn answer<'a>(&'a self, request: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        EventualResponse::Later(Box::pin(self.reply(request)))
    }

    fn begins_with_proxy_header(&self, peer: SocketAddr) -> bool {
        self.services.load().echo.begins_with_proxy_header(peer)
    }

    fn is_proxy(&self, peer: SocketAddr) -> bool {
        self.services.load().echo.is_proxy(peer)
    }

    fn max_form_size(&self, path: &str) -> Option<usize> {
        self.services.load().update.as_ref()?.max_form_size(path)
    }
}
