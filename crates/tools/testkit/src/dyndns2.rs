//! A dyndns2 server with one user and a list of names. It follows the protocol or returns the
//! responses that a test sets.
//!
//! Written from the description of the protocol (<https://help.dyn.com/remote-access-api/>): Basic
//! authentication, several names separated by commas, a line for each, and `nochg` for an unchanged
//! address.

use crate::http_server::{Handler, TestHttpServer, handler, loopback, reply, serve_http};
use hyper::body::Bytes;
use hyper::header::{AUTHORIZATION, USER_AGENT};
use hyper::{Request, Response};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio::io::AsyncReadExt;

/// How the server answers the next requests.
#[derive(Clone, Debug, Default)]
pub enum Dyndns2Behaviour {
    /// It follows the protocol.
    #[default]
    Protocol,
    /// It returns this status and text.
    Reply(u16, String),
    /// It returns an error page that repeats the request with its headers.
    Repeat,
    /// It follows the protocol but sends no response.
    Mute,
    /// It closes the connection after reading the request.
    Cut,
    /// It ignores the request and sends no response.
    Nothing,
}

/// A recorded request.
#[derive(Clone, Debug)]
pub struct RecordedUpdate {
    /// Path and query, or path and form body.
    pub target: String,
    /// The `Authorization` header.
    pub authorization: String,
    /// The `User-Agent` header.
    pub agent: String,
}

#[derive(Debug, Default)]
struct Dyndns2State {
    authorization: String,
    names: BTreeMap<String, String>,
    with_other_keys: Vec<String>,
    behaviour: Dyndns2Behaviour,
    log: Vec<RecordedUpdate>,
}

/// A running server.
pub struct FakeDyndns2 {
    server: TestHttpServer,
    state: Arc<Mutex<Dyndns2State>>,
}

impl FakeDyndns2 {
    /// Starts a server that accepts this `Authorization` header and has these names.
    pub async fn start(authorization: &str, names: &[&str]) -> Self {
        let state = Dyndns2State {
            authorization: authorization.to_owned(),
            names: names.iter().map(|name| ((*name).to_owned(), String::new())).collect(),
            ..Dyndns2State::default()
        };
        let state = Arc::new(Mutex::new(state));
        let behaviour = behaviour(Arc::clone(&state));
        let shared = Arc::clone(&state);
        let server =
            TestHttpServer::with_connection_handler("http", loopback().await, move |mut tcp| {
                let (behaviour, state) = (Arc::clone(&behaviour), Arc::clone(&shared));
                async move {
                    if matches!(lock(&state).behaviour, Dyndns2Behaviour::Cut) {
                        let mut request = vec![0; 16 * 1024];
                        let length = tcp.read(&mut request).await.unwrap_or_default();
                        let head = String::from_utf8_lossy(&request[..length]).into_owned();
                        let target = head.split(' ').nth(1).unwrap_or_default().to_owned();
                        let seen = RecordedUpdate {
                            target,
                            authorization: String::new(),
                            agent: String::new(),
                        };
                        lock(&state).log.push(seen);
                        return;
                    }
                    serve_http(tcp, behaviour).await;
                }
            });
        Self { server, state }
    }

    /// The base URL.
    pub fn base(&self) -> &str {
        self.server.base()
    }

    /// Sets how the server answers from now on.
    pub fn set_behaviour(&self, behaviour: Dyndns2Behaviour) {
        lock(&self.state).behaviour = behaviour;
    }

    /// Sets the accepted `Authorization` header.
    pub fn admit(&self, authorization: &str) {
        authorization.clone_into(&mut lock(&self.state).authorization);
    }

    /// Adds a name to the account.
    pub fn add(&self, name: &str) {
        lock(&self.state).names.insert(name.to_owned(), String::new());
    }

    /// Answers `badauth` for a name, as a server does at which each name has its own key.
    pub fn require_other_key(&self, name: &str) {
        lock(&self.state).with_other_keys.push(name.to_owned());
    }

    /// The address of a name as it was sent, or an empty string.
    pub fn address(&self, name: &str) -> String {
        lock(&self.state).names.get(name).cloned().unwrap_or_default()
    }

    /// The requests since the last call.
    pub fn take_requests(&self) -> Vec<RecordedUpdate> {
        std::mem::take(&mut lock(&self.state).log)
    }
}

fn lock(state: &Mutex<Dyndns2State>) -> MutexGuard<'_, Dyndns2State> {
    state.lock()
}

fn behaviour(state: Arc<Mutex<Dyndns2State>>) -> Handler {
    handler(move |request: Request<Bytes>| {
        let behaviour = {
            let mut state = lock(&state);
            let header = |name| {
                let value = request.headers().get(name).and_then(|value| value.to_str().ok());
                value.unwrap_or_default().to_owned()
            };
            let body = String::from_utf8_lossy(request.body()).into_owned();
            let target = request.uri().path_and_query().map_or_default(ToString::to_string);
            let target = if body.is_empty() { target } else { format!("{target} {body}") };
            let seen = RecordedUpdate {
                target,
                authorization: header(AUTHORIZATION),
                agent: header(USER_AGENT),
            };
            state.log.push(seen);
            state.behaviour.clone()
        };
        let state = Arc::clone(&state);
        async move {
            match behaviour {
                Dyndns2Behaviour::Protocol => by_protocol(&state, &request),
                Dyndns2Behaviour::Reply(status, text) => reply(status, text),
                Dyndns2Behaviour::Repeat => {
                    reply(500, format!("<html>{} {:?}</html>", request.uri(), request.headers()))
                }
                Dyndns2Behaviour::Mute => {
                    by_protocol(&state, &request);
                    std::future::pending().await
                }
                Dyndns2Behaviour::Cut | Dyndns2Behaviour::Nothing => std::future::pending().await,
            }
        }
    })
}

fn by_protocol(state: &Mutex<Dyndns2State>, request: &Request<Bytes>) -> Response<Bytes> {
    let mut state = lock(state);
    let authorization = request.headers().get(AUTHORIZATION).and_then(|value| value.to_str().ok());
    if authorization != Some(state.authorization.as_str()) {
        return reply(401, "badauth");
    }
    let query = request.uri().query().unwrap_or_default();
    let value = |key: &str| {
        let mut pairs = query.split('&').filter_map(|pair| pair.split_once('='));
        pairs.find(|pair| pair.0 == key).map(|pair| pair.1.to_owned())
    };
    let (Some(names), Some(address)) = (value("hostname"), value("myip")) else {
        return reply(200, "notfqdn");
    };
    if state.with_other_keys.iter().any(|refused| names.split(',').any(|name| name == refused)) {
        return reply(401, "badauth");
    }
    let line = |name: &str| match state.names.get_mut(name) {
        None => "nohost".to_owned(),
        Some(current) if *current == address => format!("nochg {address}"),
        Some(current) => {
            current.clone_from(&address);
            format!("good {address}")
        }
    };
    let lines: Vec<String> = names.split(',').map(line).collect();
    reply(200, lines.join("\n"))
}
