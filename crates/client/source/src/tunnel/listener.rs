//! The local end of a tunnel: a listener on the loopback interface that waits for one-time paths
//! and stores the client address that the edge server forwarded.

use crate::SourceQuestion;
use crate::failure::unavailable;
use crate::tunnel::program::TunnelProcess;
use crate::tunnel::{TunnelSettings, TunnelUrlSource, ngrok};
use dynflare_core::fault::Fault;
use dynflare_net::echo::echo_signature::Nonce;
use dynflare_net::error::os_error_text;
use dynflare_net::http::BaseUrl;
use dynflare_net::http_server::client_address::ForwardingMethod;
use dynflare_net::http_server::listen::{HttpServer, HttpServerLimits};
use dynflare_net::http_server::{EventualResponse, HttpHandler, IncomingRequest, ServerResponse};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;

/// An open listener. When dropped, it stops listening and ends the tunnel's program.
#[derive(Debug)]
pub(super) struct TunnelListener {
    /// The public URL of the tunnel.
    pub(super) url: BaseUrl,
    expected: ExpectedPaths,
    // Declared before the server, so that the program ends before the listener closes.
    program: Option<Mutex<TunnelProcess>>,
    _server: HttpServer,
}

/// The addresses that a request has passed, as the tunnel reports them. The edge server adds its
/// entry on the right.
pub(super) type ForwardedHops = Vec<Option<IpAddr>>;

/// The expected one-time paths, and the hops of the requests that arrived for them.
type ExpectedPaths = Arc<Mutex<BTreeMap<String, Option<ForwardedHops>>>>;

/// An expected path. Dropping it removes the path.
pub(super) struct OneTimePath {
    nonce: Nonce,
    expected: ExpectedPaths,
}

impl OneTimePath {
    /// The path to request.
    pub(super) fn path(&self) -> String {
        format!("/{}", self.nonce.as_str())
    }

    /// The hops of the request, if it has arrived.
    pub(super) fn received_hops(&self) -> Option<ForwardedHops> {
        self.expected.lock().get(self.nonce.as_str()).cloned().flatten()
    }
}

impl Drop for OneTimePath {
    fn drop(&mut self) {
        self.expected.lock().remove(self.nonce.as_str());
    }
}

struct OneTimePathHandler {
    expected: ExpectedPaths,
    method: ForwardingMethod,
}

impl HttpHandler for OneTimePathHandler {
    fn answer<'a>(&'a self, request: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        let mut expected = self.expected.lock();
        // Some edge servers keep a path prefix of the tunnel's URL, others remove it.
        match request.path.rsplit('/').next().and_then(|nonce| expected.get_mut(nonce)) {
            // Only the first request for a path counts. Later ones cannot change the result.
            Some(slot @ None) => {
                *slot = Some(self.method.hops(request));
                ServerResponse::text(200, "seen").into()
            }
            Some(Some(_)) | None => ServerResponse::text(404, "not found").into(),
        }
    }

    fn begins_with_proxy_header(&self, _peer: SocketAddr) -> bool {
        self.method == ForwardingMethod::ProxyProtocol
    }
}

/// Few connections are needed: one for each question, and some for health checks of the tunnel's
/// program.
const LIMITS: HttpServerLimits = HttpServerLimits {
    connections: 16,
    per_address: 16,
    requests: 1,
    step_timeout: Duration::from_secs(2),
    response_timeout: Duration::from_secs(2),
    connection_timeout: Duration::from_secs(5),
};

/// How often to let the runtime run before a port is considered in use by another program.
const MAX_BIND_ATTEMPTS: usize = 20;

impl TunnelListener {
    /// Starts the listener, and finds or opens the tunnel.
    pub(super) async fn open(
        settings: &TunnelSettings,
        question: &SourceQuestion<'_>,
    ) -> Result<Self, Fault> {
        let (port, known_url) = match &settings.url_source {
            TunnelUrlSource::Agent(base) => {
                let found = ngrok::find(base, settings.port, question).await?;
                (found.port, Some(found.url))
            }
            TunnelUrlSource::Fixed(url) => (settings.port.unwrap_or(0), Some(url.clone())),
            TunnelUrlSource::CommandOutput(_) => (settings.port.unwrap_or(0), None),
        };
        let expected = ExpectedPaths::default();
        let handler = OneTimePathHandler { expected: expected.clone(), method: settings.method };
        let listening = async {
            let mut bound = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await;
            // A listener that was just dropped releases its port only after the runtime has run its
            // task.
            for _ in 0..MAX_BIND_ATTEMPTS {
                if bound.is_ok() {
                    break;
                }
                tokio::task::yield_now().await;
                bound = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await;
            }
            HttpServer::start(bound?, None, LIMITS, Arc::new(handler))
        };
        let server = listening.await.map_err(|error| {
            let reason = os_error_text(&error);
            unavailable(format!("cannot listen on 127.0.0.1:{port}: {reason}"))
                .with_hint("keep the local port of the tunnel free for Dynflare")
        })?;

        let program = TunnelProcess::start(settings, server.address().port()).await?;
        let url = known_url
            .or_else(|| program.as_ref()?.url.clone())
            .ok_or_else(|| Fault::invalid("a tunnel needs a URL or a command"))?;
        Ok(Self { url, expected, program: program.map(Mutex::new), _server: server })
    }

    /// Why there is no tunnel, if its program has exited with an error.
    pub(super) fn program_failure(&self) -> Option<Fault> {
        self.program.as_ref()?.lock().failure()
    }

    /// Registers a new one-time path.
    pub(super) fn expect(&self) -> Result<OneTimePath, Fault> {
        let nonce = Nonce::fresh()?;
        self.expected.lock().insert(nonce.as_str().to_owned(), None);
        Ok(OneTimePath { nonce, expected: self.expected.clone() })
    }
}
