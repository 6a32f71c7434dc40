//! Detects the address with a request through a tunnel that ends at this machine. The edge server
//! of the tunnel forwards the client's address.
//!
//! A question starts a [`listener::TunnelListener`] on the loopback interface and, if configured,
//! the tunnel's program. It requests a random one-time path at the tunnel's public URL over the
//! requested family, and reads the forwarded client address when the request arrives. Only the
//! entry that the edge server added counts, because the client could have sent the entries to its
//! left. Requests without the one-time path are ignored.
//!
//! [`listener`] receives the requests, [`ngrok`] asks the ngrok agent for its tunnels, and
//! [`program`] runs a command and finds the URL in its output. Questions that run at the same time
//! share one listener.

mod listener;
mod ngrok;
mod program;
mod spec;

pub(super) use spec::{TunnelSpecError, parse_tunnel_source};

use crate::failure::{unavailable, unexpected};
use crate::family_endpoints::is_reachable_over;
use crate::retry_timer::RetryTimer;
use crate::text::require_family;
use crate::{Engine, SourceError, SourceQuestion};
use async_trait::async_trait;
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_core::quorum::Opinion;
use dynflare_net::connection::base_url::UrlScheme;
use dynflare_net::http::header::{HeaderName, HeaderValue};
use dynflare_net::http::{BaseUrl, Client, HttpRequest};
use dynflare_net::http_server::client_address::ForwardingMethod;
use dynflare_net::resource::Resource;
use listener::{ForwardedHops, TunnelListener};
use std::net::IpAddr;
use std::num::NonZeroUsize;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::Mutex;

/// How the public URL of the tunnel is found.
#[derive(Clone, Debug)]
enum TunnelUrlSource {
    /// The tunnel has this fixed URL.
    Fixed(BaseUrl),
    /// The ngrok agent at this URL knows it.
    Agent(BaseUrl),
    /// The command prints it. The URL must contain this text.
    CommandOutput(String),
}

/// The settings of a tunnel source.
#[derive(Clone, Debug)]
struct TunnelSettings {
    /// How the public URL is found.
    url_source: TunnelUrlSource,
    /// The local port that the tunnel forwards to. If `None`, the ngrok agent reports it, or a free
    /// port is passed to the command.
    port: Option<u16>,
    /// The command that opens the tunnel, with the placeholder `{port}`. It runs without a shell,
    /// and all of its child processes are ended with it.
    command: Option<Vec<String>>,
    /// Environment variables that are not passed to the command.
    hidden_variables: Vec<String>,
    /// How the edge server forwards the client's address.
    method: ForwardingMethod,
    /// How many of the last entries were added by the tunnel's own servers. The leftmost of these
    /// counts.
    hops: NonZeroUsize,
}

/// The tunnel source.
#[derive(Debug)]
struct TunnelEngine {
    settings: TunnelSettings,
    listener: Mutex<Weak<TunnelListener>>,
}

/// Request headers that disable the warning pages of some tunnel services.
const SKIP_PAGE_HEADERS: [&str; 2] = ["bypass-tunnel-reminder", "ngrok-skip-browser-warning"];

impl TunnelEngine {
    fn new(settings: TunnelSettings) -> Self {
        Self { settings, listener: Mutex::new(Weak::new()) }
    }

    /// Returns the open listener of a parallel question, or opens one.
    async fn listener(&self, question: &SourceQuestion<'_>) -> Result<Arc<TunnelListener>, Fault> {
        let mut listener_slot = self.listener.lock().await;
        if let Some(listener) = listener_slot.upgrade() {
            return Ok(listener);
        }
        let listener = Arc::new(TunnelListener::open(&self.settings, question).await?);
        *listener_slot = Arc::downgrade(&listener);
        Ok(listener)
    }

    async fn detect(&self, question: &SourceQuestion<'_>) -> Result<IpAddr, SourceError> {
        let mut timer = RetryTimer::start(question.timeout);
        let listener = self.listener(question).await?;
        let family = question.family;
        if !is_reachable_over(listener.url.host(), family) {
            let description = format!("the tunnel cannot be reached over {family}");
            return Err(Fault::invalid(description).into());
        }
        let client = Client::new(question.network, listener.url.clone(), question.route);
        // A new tunnel takes a moment until its edge server knows it.
        loop {
            let error = match self.ask_once(&client, &listener, timer.remaining()).await {
                Ok(received) => return Ok(self.read(&received, family)?),
                Err(error) => error,
            };
            if self.settings.command.is_none() || error.no_route {
                return Err(error);
            }
            if let Some(fault) = listener.program_failure() {
                return Err(fault.into());
            }
            if !timer.wait().await {
                return Err(error);
            }
        }
    }

    /// Sends one request through the tunnel and returns the hops that the listener has read from
    /// it.
    async fn ask_once(
        &self,
        client: &Client,
        listener: &TunnelListener,
        timeout: Duration,
    ) -> Result<ForwardedHops, SourceError> {
        let one_time_path = listener.expect()?;
        let headers = SKIP_PAGE_HEADERS
            .map(|name| (HeaderName::from_static(name), HeaderValue::from_static("1")));
        let request = HttpRequest::get(&one_time_path.path(), timeout, crate::LIMIT);
        let response = client.send(HttpRequest { headers: headers.to_vec(), ..request }).await;
        if let Some(received) = one_time_path.received_hops() {
            return Ok(received);
        }
        let fault = unavailable("the tunnel responds, but does not forward to Dynflare");
        Err(fault.with_status(format!("HTTP {}", response?.status)).into())
    }

    /// The client address that the edge server added.
    fn read(&self, received: &[Option<IpAddr>], family: Family) -> Result<IpAddr, Fault> {
        let header = self.settings.method.as_str();
        let hops = self.settings.hops;
        let Some(index) = received.len().checked_sub(hops.get()) else {
            return Err(unexpected(match received.len() {
                0 => format!("the tunnel does not send the client's address in `{header}`"),
                count => format!("too few addresses in `{header}`: {count}, but `hops` is {hops}"),
            })
            .with_hint(
                "set `client` and `hops` of this source to match what the tunnel service sends",
            ));
        };
        let Some(address) = received[index] else {
            return Err(unexpected(format!("the entry in `{header}` is not an address")));
        };
        require_family(address, family, "the tunnel reported")
    }
}

#[async_trait]
impl Engine for TunnelEngine {
    fn kind(&self) -> &'static str {
        "tunnel"
    }

    fn supports_family(&self, family: Family) -> bool {
        match &self.settings.url_source {
            TunnelUrlSource::Fixed(url) => is_reachable_over(url.host(), family),
            TunnelUrlSource::Agent(_) | TunnelUrlSource::CommandOutput(_) => true,
        }
    }

    /// Over plain HTTP, an attacker on the way can read the one-time path and request it first.
    fn is_trusted(&self) -> bool {
        let source = &self.settings.url_source;
        !matches!(source, TunnelUrlSource::Fixed(url) if url.scheme() == UrlScheme::Http)
    }

    fn resources(&self) -> Vec<Resource> {
        let edge = Resource::host("the server of the tunnel");
        let mut resources = match &self.settings.url_source {
            TunnelUrlSource::Fixed(url) => vec![Resource::host(url.host())],
            TunnelUrlSource::Agent(agent) => vec![Resource::host(agent.host()), edge],
            TunnelUrlSource::CommandOutput(_) => vec![edge],
        };
        resources.extend(self.settings.command.as_deref().map(Resource::program));
        resources.extend(self.settings.port.map(Resource::Port));
        resources
    }

    fn without_environment_variables(
        &self,
        names: &dyn Fn() -> Vec<String>,
    ) -> Option<Arc<dyn Engine>> {
        let hidden_variables = [self.settings.hidden_variables.clone(), names()].concat();
        Some(Arc::new(Self::new(TunnelSettings { hidden_variables, ..self.settings.clone() })))
    }

    async fn ask(&self, question: SourceQuestion<'_>) -> Result<Opinion, SourceError> {
        let result = question.network.timeout(question.timeout, self.detect(&question)).await;
        let late =
            |_| unavailable(format!("the tunnel was not open within {:?}", question.timeout));
        result.map_err(late)?.map(Opinion::Address)
    }
}
