//! Docker and Podman: the labels of running containers, read from the Docker API
//! (<https://docs.docker.com/reference/api/engine/>).
//!
//! Only three requests are used, `GET /_ping`, `GET /containers/json` and `GET /events`, so that a
//! proxy in front of the socket can forbid all others. None of them shows when Docker was started.
//! But a restart ends the stream of events, and usually replaces the socket.

mod events;

use crate::discovery::{
    App, AppGroup, AppListing, AppPlatform, POLL_INTERVAL, PlatformApi, labels,
};
use async_trait::async_trait;
use dynflare_core::desired::apps::PlatformProcess;
use dynflare_net::http::streamed_response::ServerAddress;
use events::{ContainerEvents, EventNotice};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::time::{Duration, UNIX_EPOCH};
use tokio::time::sleep;

/// The wait before the events are requested again after the server has ended them.
const RECONNECT: Duration = Duration::from_secs(1);

/// A container in the list.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Container {
    id: String,
    names: Option<Vec<String>>,
    state: String,
    labels: Option<BTreeMap<String, String>>,
}

/// The connection to the API.
pub(super) struct Docker {
    api: PlatformApi,
    /// The beginning of all paths, once the server was asked for its version.
    prefix: Option<String>,
    events: Option<ContainerEvents>,
    /// Whether the server allows events. Otherwise, it is asked for the containers regularly.
    has_events: bool,
    /// Whether the stream of events has ended since the last list.
    was_interrupted: bool,
}

impl Docker {
    pub(super) fn new(api: PlatformApi) -> Self {
        Self { api, prefix: None, events: None, has_events: true, was_interrupted: false }
    }

    /// The server's own version as the beginning of paths. Paths without one are deprecated, and no
    /// fixed version works with all servers. Empty if a proxy hides the version.
    async fn prefix(&mut self) -> Result<String, String> {
        if self.prefix.is_none() {
            let headers = self.api.get("/_ping").await?.headers;
            let version = headers.get("api-version").and_then(|version| version.to_str().ok());
            self.prefix = Some(version.map_or_default(|version| format!("/v{version}")));
        }
        Ok(self.prefix.clone().unwrap_or_default())
    }

    /// When the socket was created.
    fn start(&self) -> Option<String> {
        let ServerAddress::Socket(path) = &self.api.server else { return None };
        let created = path.metadata().ok()?.modified().ok()?.duration_since(UNIX_EPOCH).ok()?;
        Some(created.as_millis().to_string())
    }
}

#[async_trait]
impl AppPlatform for Docker {
    async fn list(&mut self) -> Result<AppListing, String> {
        let prefix = self.prefix().await?;
        if self.events.is_none() && self.has_events {
            // Before the list, so that no later change is missed.
            self.events = Some(ContainerEvents::subscribe(self.api.clone(), &prefix));
        }
        let containers: Vec<Container> =
            self.api.read(&format!("{prefix}/containers/json?all=true")).await?;
        let apps =
            containers.iter().filter(|container| container.is_running()).filter_map(Container::app);
        let group = AppGroup { part: String::new(), apps: apps.collect() };
        let groups = if containers.is_empty() { Vec::new() } else { vec![group] };
        let may_have_restarted = std::mem::take(&mut self.was_interrupted);
        Ok(AppListing::complete(
            groups,
            PlatformProcess { start: self.start(), may_have_restarted },
        ))
    }

    async fn changed(&mut self) {
        let Some(events) = &mut self.events else { return sleep(POLL_INTERVAL).await };
        match events.next().await {
            EventNotice::Changed => {}
            EventNotice::Ended => {
                (self.events, self.was_interrupted) = (None, true);
                sleep(RECONNECT).await;
            }
            EventNotice::Refused => (self.events, self.has_events) = (None, false),
        }
    }
}

impl Container {
    /// Whether the container runs, or will soon run again.
    fn is_running(&self) -> bool {
        matches!(self.state.as_str(), "running" | "restarting" | "paused")
    }

    fn app(&self) -> Option<App> {
        let name = self
            .names
            .iter()
            .flatten()
            .next()
            .map_or(self.id.as_str(), |name| name.trim_start_matches('/'));
        let labels =
            self.labels.iter().flatten().map(|(key, value)| (key.as_str(), value.as_str()));
        labels::read(&format!("container {name}"), labels)
    }
}
