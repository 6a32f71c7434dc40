//! The daemon's status pages: `/healthz` for health checks, `/metrics` for Prometheus, `/status` for other
//! programs, and `/` for browsers.
//!
//! They show the current status and cannot change anything. The login and the pages for changes belong to
//! [`PageTasks`], which sees each request first. To prevent DNS rebinding, a request is only accepted if its
//! `Host` is an IP address, `localhost` or a name from the configuration.

use crate::status_server::metrics;
use dynflare_config::Settings;
use dynflare_net::http_server::host_header::{host_name, is_address_or_localhost};
use dynflare_net::http_server::listen::{HttpServer, HttpServerLimits};
use dynflare_net::http_server::metrics::MetricsFormat;
use dynflare_net::http_server::{
    EventualResponse, HttpService, IncomingRequest, ServerResponse, header_values,
};
use dynflare_report::status::DaemonStatus;
use maud::Markup;
use parking_lot::RwLock;
use serde_json::json;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, watch};

/// The data that the pages show.
#[derive(Clone, Debug)]
pub struct StatusPageData {
    /// The daemon's status.
    pub status: watch::Receiver<Arc<DaemonStatus>>,
    /// The recent events.
    pub recent_events: Arc<crate::page::RecentEvents>,
    /// The accepted host names besides `localhost`.
    pub allowed_hosts: AllowedHostHeaders,
    /// The pages for changes, if this program has them.
    pub tasks: Option<Arc<dyn PageTasks>>,
}

/// The limits for pages with forms, whose response can wait for a detection and several requests to a provider.
pub fn form_limits() -> HttpServerLimits {
    let (response_timeout, connection_timeout) = (Duration::from_secs(150), Duration::from_secs(180));
    HttpServerLimits { response_timeout, connection_timeout, ..HttpServerLimits::for_status_pages() }
}

/// The login, and the pages that change the configuration.
pub trait PageTasks: std::fmt::Debug + Send + Sync {
    /// Applies new settings.
    fn reconfigure(&self, settings: &Settings);

    /// Like [`HttpService::max_form_size`].
    fn max_form_size(&self, path: &str) -> Option<usize>;

    /// Decides who answers a request whose host name is accepted.
    fn route<'a>(&'a self, request: &'a IncomingRequest<'a>) -> PageRoute<'a>;
}

/// Who answers a request.
pub enum PageRoute<'a> {
    /// [`PageTasks`], with this response.
    Answer(EventualResponse<'a>),
    /// The status pages. A user who is logged in also sees these links to the tasks.
    Status(Option<Markup>),
}

/// The host names that a listener accepts. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct AllowedHostHeaders(Arc<RwLock<Vec<String>>>);

impl AllowedHostHeaders {
    /// Replaces the names. They must be in lower case and without a trailing dot.
    pub fn set(&self, names: &[String]) {
        names.clone_into(&mut self.0.write());
    }

    fn contains(&self, host: &str) -> bool {
        self.0.read().contains(&host_name(host))
    }
}

impl From<watch::Receiver<Arc<DaemonStatus>>> for StatusPageData {
    fn from(status: watch::Receiver<Arc<DaemonStatus>>) -> Self {
        Self {
            status,
            recent_events: Arc::default(),
            allowed_hosts: AllowedHostHeaders::default(),
            tasks: None,
        }
    }
}

/// The service for the status pages.
#[derive(Debug)]
pub struct StatusPageService {
    data: StatusPageData,
    /// At most half of the connections may wait for events, so that other requests are always accepted.
    watchers: Arc<Semaphore>,
}

/// Opens a listener and serves the pages. Needs a tokio runtime.
pub async fn bind(address: SocketAddr, data: impl Into<StatusPageData>) -> io::Result<HttpServer> {
    serve_on_listener(TcpListener::bind(address).await?, data)
}

/// Serves the pages at an open listener, such as one from socket activation. Needs a tokio runtime.
pub fn serve_on_listener(listener: TcpListener, data: impl Into<StatusPageData>) -> io::Result<HttpServer> {
    let limits = form_limits();
    let watchers = Arc::new(Semaphore::new(limits.connections / 2));
    HttpServer::start(listener, None, limits, Arc::new(StatusPageService { data: data.into(), watchers }))
}

const UNKNOWN_HOST: &str =
    "unknown host name: use the IP address or localhost, or add the name to `listen_names`";
const NOT_FOUND: &str = "not found; available paths: /, /healthz, /metrics and /status";

impl StatusPageService {
    fn reply(&self, request: &IncomingRequest<'_>, toolbar: Option<&Markup>) -> ServerResponse {
        let status = Arc::clone(&self.data.status.borrow());
        let now = dynflare_engine::now();
        match request.path {
            "/" => status_page(&self.data, &status, toolbar, now),
            "/healthz" => health(&status, now),
            "/status" => {
                let text =
                    serde_json::to_string(&*status).expect("invariant: the status can always be serialized");
                json_reply(200, text)
            }
            "/metrics" => {
                let is_open_metrics = |accept: &str| accept.contains("application/openmetrics-text");
                let format = if header_values(request.headers, "accept").any(is_open_metrics) {
                    MetricsFormat::OpenMetrics
                } else {
                    MetricsFormat::Prometheus
                };
                ServerResponse::new(200, format.media_type(), metrics::page(&status, now, format))
            }
            _ => ServerResponse::text(404, NOT_FOUND),
        }
    }
}

impl HttpService for StatusPageService {
    fn answer<'a>(&'a self, request: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        let is_allowed = |host: &str| is_address_or_localhost(host) || self.data.allowed_hosts.contains(host);
        if !header_values(request.headers, "host").all(is_allowed) {
            return ServerResponse::text(421, UNKNOWN_HOST).into();
        }
        let toolbar = match self.data.tasks.as_ref().map(|tasks| tasks.route(request)) {
            Some(PageRoute::Answer(response)) => return response,
            Some(PageRoute::Status(toolbar)) => toolbar,
            None => None,
        };
        if request.path == crate::page::EVENTS {
            return super::page_events::answer(request, &self.data.status, &self.watchers);
        }
        self.reply(request, toolbar.as_ref()).into()
    }

    fn max_form_size(&self, path: &str) -> Option<usize> {
        self.data.tasks.as_ref()?.max_form_size(path)
    }
}

/// The page for browsers. Its headers forbid scripts of other sites, and prevent other sites from embedding
/// it.
fn status_page(
    data: &StatusPageData,
    status: &DaemonStatus,
    toolbar: Option<&Markup>,
    now: u64,
) -> ServerResponse {
    use crate::page::{POLICY, PageContent, TimeFormatter, document};
    use hyper::header::{CONTENT_SECURITY_POLICY, HeaderName, HeaderValue, REFERRER_POLICY};
    let events = data.recent_events.to_vec();
    let mut status = status.clone();
    status.add_earlier_changes(&events);
    let page = PageContent { status: &status, events: &events, now, clock: &TimeFormatter::local() };
    let text = document(page, toolbar);
    let policy = toolbar
        .map_or_else(|| POLICY.clone(), |_| POLICY.replace("form-action 'none'", "form-action 'self'"));
    let policy = HeaderValue::from_str(&policy).expect("invariant: the policy is ASCII");
    let same_origin = HeaderValue::from_static("same-origin");
    ServerResponse::new(200, "text/html; charset=utf-8", text)
        .with_header(CONTENT_SECURITY_POLICY, policy)
        .with_header(REFERRER_POLICY, HeaderValue::from_static("no-referrer"))
        .with_header(HeaderName::from_static("cross-origin-opener-policy"), same_origin.clone())
        .with_header(HeaderName::from_static("cross-origin-resource-policy"), same_origin)
}

fn health(status: &DaemonStatus, now: u64) -> ServerResponse {
    let health = status.health(now);
    let code = if health.is_ok() { 200 } else { 503 };
    let body = json!({
        "healthy": health.is_ok(),
        "why": health.err(),
        "at": status.at,
        "fine": status.fine,
        "healthy_until": status.healthy_until,
        "version": status.version,
    });
    json_reply(code, body.to_string())
}

fn json_reply(status: u16, text: String) -> ServerResponse {
    ServerResponse::new(status, "application/json", text + "\n")
}
