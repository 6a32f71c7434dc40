//! Routes the requests of `serve` to its services, and decides which clients may connect without TLS.
//!
//! The services can be replaced while listeners and connections stay open. A listener without TLS only
//! accepts updates from this machine or a trusted proxy. If there is also a listener with TLS, the one
//! without only redirects to it and serves the challenges of the certificate authority.

use super::echo::EchoService;
use super::update::endpoint::UpdateEndpoint;
use crate::acme::ChallengeLookup;
use arc_swap::ArcSwap;
use dynflare_net::connect_back;
use dynflare_net::http_server::{EventualResponse, HttpService, IncomingRequest, ServerResponse};
use hyper::header::{AUTHORIZATION, HOST, HeaderValue, LOCATION};
use std::net::SocketAddr;
use std::sync::Arc;

/// The current services.
pub struct HttpServices {
    /// Returns clients their address.
    pub echo: EchoService,
    /// Accepts updates, at its own paths.
    pub update: Option<Arc<dyn HttpService>>,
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
    /// A redirect or rejection, if the request does not reach the services.
    fn early_response(
        &self,
        services: &HttpServices,
        request: &IncomingRequest<'_>,
    ) -> Option<ServerResponse> {
        let peer = request.peer.ip().to_canonical();
        match self.access {
            ListenerAccess::All => None,
            ListenerAccess::ProxiesOnly
                if peer.is_loopback() || services.echo.trusted_proxies.is_trusted(peer) =>
            {
                None
            }
            ListenerAccess::ProxiesOnly => Some(ServerResponse::text(
                403,
                "use https:// instead: this port only accepts requests from the proxy",
            )),
            ListenerAccess::RedirectToTls => {
                let response = services
                    .challenge_lookup
                    .as_ref()
                    .and_then(|challenge_lookup| challenge_lookup(request.path));
                Some(response.map_or_else(
                    || redirect(request),
                    |response| ServerResponse::new(200, "application/octet-stream", response),
                ))
            }
        }
    }
}

/// Redirects to the same path over TLS. Requests with credentials are rejected instead: a redirect would
/// work, and the user would not notice that the password is sent unencrypted.
fn redirect(request: &IncomingRequest<'_>) -> ServerResponse {
    let message = "use https:// instead";
    if request.headers.contains_key(AUTHORIZATION) || request.query.is_some() {
        return ServerResponse::text(403, message);
    }
    let host = request.headers.get(HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
    let host = host.strip_suffix(":80").unwrap_or(host);
    let plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '-' | '[' | ']' | ':');
    if host.is_empty() || !host.chars().all(plain) {
        return ServerResponse::text(403, message);
    }
    match HeaderValue::try_from(format!("https://{host}{}", request.path)) {
        Ok(location) => ServerResponse::text(308, message).with_header(LOCATION, location),
        Err(_) => ServerResponse::text(403, message),
    }
}

impl HttpService for ServiceRouter {
    fn answer<'a>(&'a self, request: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        let services = self.services.load_full();
        if let Some(response) = self.early_response(&services, request) {
            return EventualResponse::Now(response);
        }
        if request.path == connect_back::PATH {
            return EventualResponse::Later(Box::pin(
                async move { services.echo.connect_back(request).await },
            ));
        }
        let is_update = UpdateEndpoint::owns(request.path);
        match services.update.as_ref().filter(|_| is_update).map(Arc::clone) {
            None => EventualResponse::Now(services.echo.reply(request)),
            Some(update) => EventualResponse::Later(Box::pin(async move {
                match update.answer(request) {
                    EventualResponse::Now(response) => response,
                    EventualResponse::Later(response) => response.await,
                }
            })),
        }
    }

    fn begins_with_proxy_header(&self, peer: SocketAddr) -> bool {
        self.services.load().echo.begins_with_proxy_header(peer)
    }

    fn is_proxy(&self, peer: SocketAddr) -> bool {
        self.services.load().echo.is_proxy(peer)
    }

    fn max_form_size(&self, path: &str) -> Option<usize> {
        let services = self.services.load();
        services.update.as_ref().filter(|_| UpdateEndpoint::owns(path))?.max_form_size(path)
    }
}
