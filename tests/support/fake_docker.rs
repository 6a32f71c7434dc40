//! Docker's API behind a proxy, for what a real one cannot be made to do: answer slowly, restart at
//! once, or refuse paths without a version (<https://docs.docker.com/reference/api/engine/>).

use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use serde_json::{Map, Value, json};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;

#[derive(Clone, Default)]
pub(crate) struct State {
    pub(crate) containers: Vec<Value>,
    pub(crate) delay: Duration,
    pub(crate) is_down: bool,
}

/// The server.
pub(crate) struct FakeDocker {
    pub(crate) server: TestHttpServer,
    pub(crate) state: watch::Sender<State>,
    /// Ends the stream of events with this text.
    pub(crate) events: Arc<watch::Sender<&'static str>>,
    /// The method and the path of each request so far.
    pub(crate) requests: watch::Receiver<BTreeSet<(String, String)>>,
}

impl FakeDocker {
    pub(crate) async fn start() -> Self {
        let (state, current) = watch::channel(State::default());
        let events = Arc::new(watch::Sender::new(""));
        let sender = Arc::clone(&events);
        let (request_log, requests) = watch::channel(BTreeSet::new());
        let server = TestHttpServer::http(handler(move |request| {
            request_log.send_modify(|requests| {
                requests.insert((request.method().to_string(), request.uri().path().to_owned()));
            });
            let (state, mut events) = (current.borrow().clone(), sender.subscribe());
            async move {
                let mut response = match request.uri().path() {
                    _ if state.is_down => return reply(503, "no server is available"),
                    "/_ping" => reply(200, "OK"),
                    "/v1.52/containers/json" => {
                        tokio::time::sleep(state.delay).await;
                        reply(200, json!(state.containers).to_string())
                    }
                    "/v1.52/events" => {
                        let _ended = events.changed().await;
                        reply(200, *events.borrow())
                    }
                    _ => reply(404, "page not found"),
                };
                response.headers_mut().insert("Api-Version", "1.52".parse().expect("a header"));
                response
            }
        }))
        .await;
        Self { server, state, events, requests }
    }

    /// The line for `[discovery]`.
    pub(crate) fn setting(&self) -> String {
        format!("docker = \"{}\"\n", self.server.base())
    }

    /// Sets how long the list of containers takes.
    pub(crate) fn set_delay(&self, delay: Duration) {
        self.state.send_modify(|state| state.delay = delay);
    }

    pub(crate) fn set_down(&self, is_down: bool) {
        self.state.send_modify(|state| state.is_down = is_down);
    }

    /// Starts a container.
    pub(crate) fn run(&self, name: &str, labels: &[(&str, &str)]) {
        let labels: Map<_, _> =
            labels.iter().map(|(key, value)| ((*key).to_owned(), json!(value))).collect();
        let container = json!({
            "Id": name, "Names": [format!("/{name}")], "State": "running", "Labels": labels
        });
        self.state.send_modify(|state| state.containers.push(container));
        self.events.send_replace("{\"Type\":\"container\",\"Action\":\"start\"}\n");
    }

    /// Stops a container without an event.
    pub(crate) fn stop(&self, name: &str) {
        self.state.send_modify(|state| {
            let containers =
                state.containers.iter_mut().filter(|container| container["Id"] == name);
            containers.for_each(|container| container["State"] = json!("exited"));
        });
    }

    /// Restarts so quickly that only the stream of events ends. This container is missing
    /// afterwards.
    pub(crate) fn restart_without(&self, name: &str) {
        self.state
            .send_modify(|state| state.containers.retain(|container| container["Id"] != name));
        self.events.send_replace("");
    }
}
