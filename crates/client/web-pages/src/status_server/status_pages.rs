//! The daemon's status pages: `/healthz` for health checks, `/metrics` for Prometheus, `/status`
//! for other programs, and `/`, `/history` and `/diagnosis` for browsers.
//!
//! They show the current status and cannot change anything. The login and the pages for changes
//! belong to [`PageTasks`], which sees each request first. To prevent DNS rebinding, a request is
//! only accepted if its `Host` is an IP address, a name that public DNS cannot serve, or a name
//! from the configuration.

use crate::page::{
    PageBody, PageContent, PageFrame, PageRoute, PageViewer, RecentEvents, TimeFormatter,
    diagnosis_page, history_page, status_page, text,
};
use crate::status_server::metrics;
use crate::status_server::page_thread::PageThread;
use dynflare_config::Settings;
use dynflare_core::Timestamp;
use dynflare_net::http_server::host_header::{host_name, is_local_host};
use dynflare_net::http_server::listen::{HttpServer, HttpServerLimits};
use dynflare_net::http_server::metrics::MetricsFormat;
use dynflare_net::http_server::{
    EventualResponse, HttpHandler, IncomingRequest, ServerResponse, header_values,
};
use dynflare_report::status::DaemonStatus;
use maud::html;
use parking_lot::RwLock;
use serde_json::json;
use std::io;
use std::net::IpAddr;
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
    pub recent_events: Arc<RecentEvents>,
    /// The accepted host names besides `localhost`.
    pub allowed_hosts: AllowedHostHeaders,
    /// The pages for changes, if this program has them.
    pub tasks: Option<Arc<dyn PageTasks>>,
}

impl StatusPageData {
    /// Passes the current content to `render`. This can read files.
    pub fn with_content<T>(
        &self,
        frame: &PageFrame,
        render: impl FnOnce(PageContent<'_>) -> T,
    ) -> T {
        let events = self.recent_events.read();
        let current = Arc::clone(&self.status.borrow());
        let mut status = if frame.is_for_owner() {
            DaemonStatus::clone(&current)
        } else {
            current.without_hidden_addresses().into_owned()
        };
        status.add_earlier_changes(&events);

        let (now, clock) = (dynflare_engine::now(), &TimeFormatter::local());
        render(PageContent { status: &status, events: &events, now, clock, frame })
    }
}

/// The limits for pages with forms, whose response can wait for a detection and several requests to
/// a provider.
pub fn form_limits() -> HttpServerLimits {
    HttpServerLimits {
        response_timeout: Duration::from_secs(150),
        connection_timeout: Duration::from_secs(180),
        ..HttpServerLimits::for_status_pages()
    }
}

/// The login, and the pages that change the configuration.
pub trait PageTasks: std::fmt::Debug + Send + Sync {
    /// Applies new settings.
    fn reconfigure(&self, settings: &Settings);

    /// Whether a task is running.
    fn is_busy(&self) -> bool;

    /// Like [`HttpHandler::max_form_size`].
    fn max_form_size(&self, path: &str) -> Option<usize>;

    /// Decides which part answers a request whose host name is accepted. `listener` is the address
    /// of the socket that has received it, such as `0.0.0.0`.
    fn route<'a>(
        &'a self,
        request: &'a IncomingRequest<'a>,
        listener: IpAddr,
        data: &StatusPageData,
    ) -> RoutingOutcome<'a>;
}

/// The part that answers a request.
pub enum RoutingOutcome<'a> {
    /// [`PageTasks`], with this response.
    Answer(EventualResponse<'a>),
    /// The status pages, in this frame.
    Status(PageFrame),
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

/// The handler for the status pages.
#[derive(Debug)]
pub struct StatusPageHandler {
    data: StatusPageData,
    /// The address that it listens on.
    address: IpAddr,
    /// At most half of the connections may wait for events, so that other requests are always
    /// accepted.
    watchers: Arc<Semaphore>,
    thread: PageThread,
}

/// Serves the pages at an open listener, such as one from socket activation. Needs a tokio runtime.
pub fn serve_on_listener(
    listener: std::net::TcpListener,
    data: StatusPageData,
) -> io::Result<HttpServer> {
    listener.set_nonblocking(true)?;
    let listener = TcpListener::from_std(listener)?;
    let address = listener.local_addr()?.ip();

    let limits = form_limits();
    let watchers = Arc::new(Semaphore::new(limits.connections / 2));
    HttpServer::start(
        listener,
        None,
        limits,
        Arc::new(StatusPageHandler { data, address, watchers, thread: PageThread::default() }),
    )
}

const NOT_FOUND: &str = "not found; available paths: /, /healthz, /metrics and /status";

impl StatusPageHandler {
    /// A page for browsers. It is created in another thread, because that can read the history.
    fn page(
        &self,
        frame: PageFrame,
        body: fn(PageContent<'_>) -> PageBody,
    ) -> EventualResponse<'_> {
        let data = self.data.clone();
        let respond = move || frame.respond(200, &data.with_content(&frame, body));

        EventualResponse::Later(Box::pin(async {
            let response = self.thread.run(respond).await;
            response.unwrap_or_else(|| ServerResponse::text(500, "internal error"))
        }))
    }

    fn reply_to_program(&self, request: &IncomingRequest<'_>) -> ServerResponse {
        let status = Arc::clone(&self.data.status.borrow());
        let now = dynflare_engine::now();
        match PageRoute::of(request.path) {
            PageRoute::Health => health(&status, now),
            PageRoute::Status => {
                let text = serde_json::to_string(&status.without_hidden_addresses())
                    .expect("invariant: the status can always be serialized");
                json_reply(200, text)
            }
            PageRoute::Metrics => {
                let is_open_metrics =
                    |accept: &str| accept.contains("application/openmetrics-text");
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

impl HttpHandler for StatusPageHandler {
    fn answer<'a>(&'a self, request: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        let is_unknown =
            |host: &&str| !is_local_host(host) && !self.data.allowed_hosts.contains(host);
        if let Some(host) = header_values(request.headers, "host").find(is_unknown) {
            return unknown_host(host).into();
        }

        let tasks = self.data.tasks.as_ref();
        let frame = match tasks.map(|tasks| tasks.route(request, self.address, &self.data)) {
            Some(RoutingOutcome::Answer(response)) => return response,
            Some(RoutingOutcome::Status(frame)) => frame,
            None => PageFrame::for_request(PageViewer::Reader, request),
        };
        match PageRoute::of(request.path) {
            PageRoute::Home => self.page(frame, status_page),
            PageRoute::History => self.page(frame, history_page),
            PageRoute::Diagnosis => self.page(frame, diagnosis_page),
            PageRoute::Events => crate::status_server::page_events::answer(
                request,
                &self.data.status,
                &self.watchers,
            ),
            _ => self.reply_to_program(request).into(),
        }
    }

    fn max_form_size(&self, path: &str) -> Option<usize> {
        self.data.tasks.as_ref()?.max_form_size(path)
    }
}

/// The response to a request with this `Host`, which is not accepted.
pub fn unknown_host(host: &str) -> ServerResponse {
    let name = text(&host_name(host));
    let content = html! {
        p { "The web UI is not set up for the hostname " b { (name) } ". It refuses unknown \
             hostnames, because a malicious website could use one to reach it." }
        p { "Open the web UI with the machine's IP address. Or, if this hostname is yours, add \
             this line at the top of the configuration file:" }
        pre { "listen_names = [\"" (name) "\"]" }
        p { "With Docker Compose, add this environment variable instead, and recreate the \
             container:" }
        pre { "DYNFLARE_LISTEN_NAMES: " (name) }
    };
    PageFrame::new(PageViewer::Outsider, PageRoute::Unknown).message(
        421,
        "Unknown hostname",
        &content,
    )
}

fn health(status: &DaemonStatus, now: Timestamp) -> ServerResponse {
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
