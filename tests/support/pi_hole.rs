//! A fake Pi-hole that counts its sessions.

use crate::support::lab::Lab;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use parking_lot::Mutex;
use serde_json::json;
use std::collections::BTreeSet;
use std::sync::Arc;

/// A Pi-hole that counts its sessions.
pub(crate) struct PiHole {
    pub(crate) server: TestHttpServer,
    pub(crate) state: Arc<Mutex<State>>,
}

#[derive(Default)]
pub(crate) struct State {
    pub(crate) started: usize,
    pub(crate) open: BTreeSet<String>,
    pub(crate) hosts: BTreeSet<String>,
}

impl PiHole {
    pub(crate) async fn new() -> Self {
        let state = Arc::new(Mutex::new(State::default()));
        let shared = Arc::clone(&state);
        let server = TestHttpServer::http(handler(move |request| {
            let mut state = shared.lock();
            let id = request
                .headers()
                .get("x-ftl-sid")
                .and_then(|id| id.to_str().ok())
                .unwrap_or_default();
            let response = match (request.method().as_str(), request.uri().path()) {
                ("POST", "/api/auth") => {
                    state.started += 1;
                    let id = format!("session-{}", state.started);
                    state.open.insert(id.clone());
                    reply(
                        200,
                        json!({ "session": { "valid": true, "sid": id, "validity": 1800 } })
                            .to_string(),
                    )
                }
                _ if !state.open.contains(id) => reply(401, "{}"),
                ("DELETE", "/api/auth") => {
                    state.open.remove(id);
                    reply(204, "")
                }
                ("GET", _) => {
                    reply(200, json!({ "config": { "dns": { "hosts": state.hosts } } }).to_string())
                }
                (_, path) => {
                    let entry = path.rsplit('/').next().unwrap_or_default().replace("%20", " ");
                    state.hosts.insert(entry);
                    reply(201, "{}")
                }
            };
            async move { response }
        }))
        .await;
        Self { server, state }
    }

    /// The settings of an account there.
    pub(crate) fn account(&self) -> String {
        format!("[providers.pihole]\nserver = \"{}\"\npassword = \"secret\"\n", self.server.base())
    }

    pub(crate) fn config(&self, lab: &Lab) -> String {
        format!("{}\n{}", lab.config("records = [\"pihole:example.org:A:home\"]"), self.account())
    }

    /// The numbers of sessions that were started and that are still open. Starts a new count.
    pub(crate) fn take_sessions(&self) -> (usize, usize) {
        let mut state = self.state.lock();
        (std::mem::take(&mut state.started), state.open.len())
    }
}
