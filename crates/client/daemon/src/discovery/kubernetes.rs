//! Kubernetes: the hosts of Ingresses and of the routes of the Gateway API, and annotated Services.
//!
//! Each kind of objects is watched in its own task: first its list is read, and then the changes
//! after it. If the server no longer has the changes (status 410), the list is read again. A kind
//! that the cluster does not have, or that cannot be read, is missing in the answer, so that
//! nothing happens to its records. The other kinds continue, except that routes need the Gateways.
//! With a role that does not include these, routes get their own hosts.

mod gateways;
mod objects;
#[cfg(test)]
mod tests;

use crate::discovery::{App, AppGroup, AppListing, AppPlatform};
use crate::kubernetes::{ApiError, ApiServer};
use async_trait::async_trait;
use dynflare_config::ClusterSettings;
use dynflare_net::Network;
use objects::{ClusterObject, GATEWAYS, KINDS, ObjectKind};
use serde_json::Value;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until, timeout};

/// The time limit of a request.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The number of objects in one page of a list.
const PAGE_SIZE: usize = 500;

/// The time after which the server ends a stream of changes. If it does not, the connection is
/// dead. Until then, a deleted object that exists again may count as missing, so this must be short
/// compared to a grace period.
const STREAM_TIME: Duration = Duration::from_secs(30);
const STREAM_TIMEOUT: Duration = STREAM_TIME.saturating_add(Duration::from_secs(10));

/// The shortest time between two requests for the same list or its changes.
const SHORTEST_INTERVAL: Duration = Duration::from_secs(1);

/// The wait before a kind is read again that the cluster does not have, or that must not be read.
/// Both may change later.
const MISSING_INTERVAL: Duration = Duration::from_secs(60);

/// The wait after any other error.
const ERROR_INTERVAL: Duration = Duration::from_secs(5);

/// The objects of one kind that matter for names, by namespace and name.
type ClusterObjects = BTreeMap<String, ClusterObject>;

/// What is known about the objects of one kind.
#[derive(Debug)]
enum KindState {
    /// They have been read.
    Known(ClusterObjects),
    /// The cluster does not have this kind.
    Missing,
    /// The role does not allow reading them.
    Forbidden(String),
    /// They cannot be read, for example if the server does not answer.
    Unreadable(String),
}

/// The state of each kind, by the name of its list. A kind is missing until it has been read.
type KindStates = BTreeMap<&'static str, KindState>;

/// The watched kinds.
pub(super) struct Kubernetes {
    states: watch::Receiver<KindStates>,
    /// Whether names may have come from Gateways. They must not end if the permission is lost.
    has_read_gateways: bool,
    _tasks: JoinSet<()>,
}

impl Kubernetes {
    pub(super) fn new(
        network: &Network,
        cluster: &Result<ClusterSettings, String>,
    ) -> Result<Self, String> {
        let server = Arc::new(ApiServer::new(&cluster.clone()?, network, TIMEOUT)?);
        let (sender, states) = watch::channel(KindStates::new());
        let follow =
            |kind| KindFollower { server: Arc::clone(&server), kind, states: sender.clone() }.run();
        let tasks = KINDS.iter().chain([&GATEWAYS]).map(follow).collect();
        Ok(Self { states, has_read_gateways: false, _tasks: tasks })
    }

    /// The groups of all kinds that are known. `None` if a kind was not read yet.
    fn groups(&mut self) -> Option<Result<Vec<AppGroup>, String>> {
        let (mut groups, mut problems) = (Vec::new(), Vec::new());
        let states = self.states.borrow_and_update();
        let gateways = states.get(GATEWAYS.plural)?;
        let known = if let KindState::Known(known) = gateways { Some(known) } else { None };
        self.has_read_gateways |= known.is_some();

        for kind in KINDS {
            let part = kind.plural;
            let objects = match states.get(part)? {
                KindState::Known(objects) => objects,
                KindState::Missing => continue,
                KindState::Forbidden(reason) | KindState::Unreadable(reason) => {
                    problems.push(format!("cannot read {part}: {reason}"));
                    continue;
                }
            };

            let apps = match gateways {
                KindState::Forbidden(_) if kind.is_route() && !self.has_read_gateways => {
                    objects.values().flat_map(|route| gateways::own_apps(kind, route)).collect()
                }
                KindState::Forbidden(reason) | KindState::Unreadable(reason)
                    if kind.is_route() && !objects.is_empty() =>
                {
                    problems.push(format!("cannot read the gateways of {part}: {reason}"));
                    continue;
                }
                _ => objects
                    .values()
                    .flat_map(|object| gateways::apps(kind, object, known))
                    .collect(),
            };
            groups.push(AppGroup { part: part.to_owned(), apps });
        }
        if groups.is_empty() && !problems.is_empty() {
            return Some(Err(problems.swap_remove(0)));
        }
        // A group of its own, because the apps of these kinds are unknown.
        let app = App { title: "Kubernetes".to_owned(), problems, ..App::default() };
        groups.push(AppGroup { part: "problems".to_owned(), apps: vec![app] });
        Some(Ok(groups))
    }
}

#[async_trait]
impl AppPlatform for Kubernetes {
    async fn list(&mut self) -> Result<AppListing, String> {
        loop {
            if let Some(groups) = self.groups() {
                return Ok(AppListing { groups: groups?, ..AppListing::default() });
            }
            self.changed().await;
        }
    }

    async fn changed(&mut self) {
        if self.states.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

/// Follows the objects of one kind.
struct KindFollower {
    server: Arc<ApiServer>,
    kind: &'static ObjectKind,
    states: watch::Sender<KindStates>,
}

impl KindFollower {
    async fn run(self) {
        let mut paths = self.kind.paths.iter().cycle().copied();
        let mut path = paths.next().unwrap_or_default();
        loop {
            let began = Instant::now();
            let Err(error) = self.follow(path).await;
            let wait = match error.status() {
                // The changes after the last version are no longer available.
                Some(410) => SHORTEST_INTERVAL,
                Some(404) => {
                    path = paths.next().unwrap_or_default();
                    if path != self.kind.paths[0] {
                        continue;
                    }
                    self.publish(KindState::Missing);
                    MISSING_INTERVAL
                }
                Some(403) => {
                    self.publish(KindState::Forbidden(error.to_string()));
                    MISSING_INTERVAL
                }
                _ => {
                    self.publish(KindState::Unreadable(error.to_string()));
                    ERROR_INTERVAL
                }
            };
            sleep_until(began + wait).await;
        }
    }

    fn publish(&self, state: KindState) {
        self.states.send_modify(|states| drop(states.insert(self.kind.plural, state)));
    }

    /// Replaces an object. `None` if it was deleted, or does not matter any more.
    fn note_object(&self, key: String, object: Option<ClusterObject>) {
        self.states.send_if_modified(|states| {
            let Some(KindState::Known(objects)) = states.get_mut(self.kind.plural) else {
                return false;
            };
            match object {
                None => objects.remove(&key).is_some(),
                Some(object) => objects.insert(key, object.clone()) != Some(object),
            }
        });
    }

    /// Reads the list and follows its changes, until the server no longer has them or an error
    /// occurs.
    async fn follow(&self, path: &str) -> Result<Infallible, ApiError> {
        let (objects, mut version) = self.list(path).await?;
        self.publish(KindState::Known(objects));
        loop {
            let began = Instant::now();
            let query = format!(
                "{path}?watch=true&allowWatchBookmarks=true&timeoutSeconds={}\
                 &resourceVersion={version}",
                STREAM_TIME.as_secs()
            );
            let mut changes = self.server.watch(&query).await?;
            let stream = async {
                while let Some(change) = changes.next().await? {
                    let object = &change["object"];
                    if change["type"] == "ERROR" {
                        let status =
                            object["code"].as_u64().and_then(|code| u16::try_from(code).ok());
                        let message = object["message"].as_str().unwrap_or_default().to_owned();
                        return Err(ApiError::Refused { status: status.unwrap_or(500), message });
                    }
                    version = version_of(object)?;
                    match change["type"].as_str() {
                        Some("BOOKMARK") => {}
                        Some("DELETED") => self.note_object(objects::key(object), None),
                        _ => self.note_object(objects::key(object), self.kind.read(object)),
                    }
                }
                Ok(())
            };
            // A connection that has died silently is replaced in the same way as one that the
            // server has closed.
            if let Ok(Err(error)) = timeout(STREAM_TIMEOUT, stream).await
                && !matches!(error, ApiError::Net(_))
            {
                return Err(error);
            }
            sleep_until(began + SHORTEST_INTERVAL).await;
        }
    }

    /// Reads all objects, and the version of the list.
    async fn list(&self, path: &str) -> Result<(ClusterObjects, String), ApiError> {
        let (mut objects, mut next) = (BTreeMap::new(), String::new());
        loop {
            let page = self.server.get(&format!("{path}?limit={PAGE_SIZE}{next}")).await?;
            let missing =
                || ApiError::Response(format!("the list of {} has no items", self.kind.plural));
            let items = page["items"].as_array().ok_or_else(missing)?;
            objects.extend(
                items.iter().filter_map(|item| Some((objects::key(item), self.kind.read(item)?))),
            );
            match page["metadata"]["continue"].as_str().filter(|token| !token.is_empty()) {
                Some(token) => {
                    next = format!("&continue={}", dynflare_net::text::encoding::percent(token));
                }
                None => return Ok((objects, version_of(&page)?)),
            }
        }
    }
}

/// The version of an object or a list.
fn version_of(object: &Value) -> Result<String, ApiError> {
    let version = object["metadata"]["resourceVersion"].as_str();
    version
        .map(str::to_owned)
        .ok_or_else(|| ApiError::Response("an object has no version".to_owned()))
}
