//! Docker and Podman: the labels of running containers, read from the Docker API
//! (<https://docs.docker.com/reference/api/engine/>).
//!
//! Only two requests are used, `GET /containers/json` and `GET /events`, so that a proxy in front of the socket can
//! forbid all others. Paths without a version work with every version of the server.

mod events;

use super::{POLL_INTERVAL, Service, ServiceGroup, ServicePlatform, labels, read_json};
use dynflare_net::streamed_response::ServerAddress;
use dynflare_net::{BoxFuture, Network};
use events::{ContainerEvents, EventNotice};
use serde::Deserialize;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// Events in quick succession, as from `docker compose up`, need only one new list. This is how long they may be apart, and
/// how long they are combined.
const QUIET: Duration = Duration::from_millis(100);
const LONGEST_BURST: Duration = Duration::from_secs(1);

/// The wait before the events are requested again after the server has ended them.
const RECONNECT: Duration = Duration::from_secs(1);

/// A container in the list.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Container {
    id: String,
    #[serde(default)]
    names: Option<Vec<String>>,
    state: String,
    #[serde(default)]
    labels: Option<BTreeMap<String, String>>,
}

/// The connection to the API.
pub(super) struct Docker {
    network: Network,
    server: ServerAddress,
    events: Option<ContainerEvents>,
    /// Whether the server allows events. Otherwise, it is asked for the containers regularly.
    has_events: bool,
    /// Whether any container has been listed.
    has_listed: bool,
    is_started: bool,
}

impl Docker {
    pub(super) fn new(network: Network, server: ServerAddress) -> Self {
        Self { network, server, events: None, has_events: true, has_listed: false, is_started: false }
    }

    async fn wait_for_change(&mut self, longest_wait: Duration) {
        let Some(events) = &mut self.events else { return sleep(POLL_INTERVAL.min(longest_wait)).await };
        match timeout(longest_wait, events.next()).await {
            Ok(EventNotice::Changed) => {
                let burst =
                    async { while let Ok(EventNotice::Changed) = timeout(QUIET, events.next()).await {} };
                let _ended = timeout(LONGEST_BURST, burst).await;
            }
            Ok(EventNotice::Ended) => {
                self.events = None;
                sleep(RECONNECT.min(longest_wait)).await;
            }
            Ok(EventNotice::Refused) => (self.events, self.has_events) = (None, false),
            Err(_) => {}
        }
    }

    async fn list(&mut self) -> Result<Vec<ServiceGroup>, String> {
        let containers = read_json(&self.network, &self.server, "/containers/json?all=true").await?;
        let containers: Vec<Container> = serde_json::from_value(containers)
            .map_err(|error| format!("{} sent an invalid list of containers: {error}", self.server))?;
        self.has_listed |= !containers.is_empty();
        let services =
            containers.iter().filter(|container| container.is_running()).filter_map(Container::service);
        let group = ServiceGroup { part: String::new(), services: services.collect() };
        Ok(self.has_listed.then_some(group).into_iter().collect())
    }
}

impl ServicePlatform for Docker {
    fn next(&mut self, longest_wait: Duration) -> BoxFuture<'_, Result<Vec<ServiceGroup>, String>> {
        Box::pin(async move {
            if std::mem::replace(&mut self.is_started, true) {
                self.wait_for_change(longest_wait).await;
            }
            if self.events.is_none() && self.has_events {
                // Before the list, so that no later change is missed.
                self.events = Some(ContainerEvents::subscribe(self.network.clone(), self.server.clone()));
            }
            self.list().await
        })
    }
}

impl Container {
    /// Whether the container runs, or will soon run again.
    fn is_running(&self) -> bool {
        matches!(self.state.as_str(), "running" | "restarting" | "paused")
    }

    fn service(&self) -> Option<Service> {
        let name =
            self.names.iter().flatten().next().map_or(self.id.as_str(), |name| name.trim_start_matches('/'));
        let labels = self.labels.iter().flatten().map(|(key, value)| (key.as_str(), value.as_str()));
        labels::read(format!("container {name}"), labels)
    }
}
