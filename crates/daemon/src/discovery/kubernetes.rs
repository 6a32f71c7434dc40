//! Kubernetes: the hosts of Ingresses and of the routes of the Gateway API, and annotated Services.
//!
//! Each kind of objects is watched in its own task: first its list is read, and then the changes after it. If the server
//! no longer has the changes (status 410), the list is read again. A kind that the cluster does not have, or that cannot be
//! read, is missing in the answer, so that nothing happens to its records. The other kinds continue, except that
//! routes need the Gateways.

mod gateways;
mod objects;

use super::{Service, ServiceGroup, ServiceListing, ServicePlatform};
use crate::kubernetes::{ApiError, ApiServer};
use dynflare_config::ClusterSettings;
use dynflare_net::{BoxFuture, Network};
use objects::{ClusterObject, GATEWAYS, KINDS, ObjectKind};
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until, timeout};

/// The time limit of a request.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The number of objects in one page of a list.
const PAGE_SIZE: usize = 500;

/// After how many seconds the server ends a stream of changes. If it does not, the connection is dead. Until then, a deleted
/// object that exists again may count as missing, so this must be short compared to a grace period.
const STREAM_SECONDS: u64 = 30;
const STREAM_TIMEOUT: Duration = Duration::from_secs(STREAM_SECONDS + 10);

/// The shortest time between two requests for the same list or its changes.
const SHORTEST_INTERVAL: Duration = Duration::from_secs(1);

/// The wait before a kind is read again that the cluster does not have, or that must not be read. Both may change later.
const MISSING_INTERVAL: Duration = Duration::from_secs(60);

/// The wait after any other error.
const ERROR_INTERVAL: Duration = Duration::from_secs(5);

/// The objects of one kind that matter for names, by namespace and name.
type ClusterObjects = BTreeMap<String, ClusterObject>;

/// What is known about the objects of one kind.
#[derive(Debug)]
enum KindState {
    /// They have not been read yet.
    New,
    /// They have been read.
    Known(ClusterObjects),
    /// The cluster does not have this kind.
    Missing,
    /// They cannot be read, for example without the permission or if the server does not answer.
    Unreadable(String),
}

/// The watched kinds.
pub(super) struct Kubernetes {
    kinds: Vec<(&'static ObjectKind, watch::Receiver<KindState>)>,
    gateways: watch::Receiver<KindState>,
    /// Changes with the state of any kind.
    changes: watch::Receiver<()>,
    _tasks: JoinSet<()>,
}

impl Kubernetes {
    pub(super) fn new(network: &Network, cluster: &Result<ClusterSettings, String>) -> Result<Self, String> {
        let server = Arc::new(ApiServer::new(&cluster.clone()?, network)?);
        let ((changed, changes), mut tasks) = (watch::channel(()), JoinSet::new());
        let mut follow = |kind| {
            let (state, receiver) = watch::channel(KindState::New);
            tasks.spawn(
                KindFollower { server: Arc::clone(&server), kind, state, changed: changed.clone() }.run(),
            );
            receiver
        };
        let kinds = KINDS.iter().map(|kind| (kind, follow(kind))).collect();
        Ok(Self { kinds, gateways: follow(&GATEWAYS), changes, _tasks: tasks })
    }

    /// The groups of all kinds that are known. `None` if a kind was not read yet.
    fn groups(&self) -> Option<Result<Vec<ServiceGroup>, String>> {
        let (mut groups, mut problems) = (Vec::new(), Vec::new());
        let gateways = self.gateways.borrow();
        for (kind, state) in &self.kinds {
            let (part, state) = (kind.plural, state.borrow());
            let (objects, gateways) = match (&*state, &*gateways) {
                (KindState::New, _) | (_, KindState::New) => return None,
                (KindState::Missing, _) => continue,
                (KindState::Unreadable(reason), _) => {
                    problems.push(format!("cannot read {part}: {reason}"));
                    continue;
                }
                (KindState::Known(routes), KindState::Unreadable(reason))
                    if kind.is_route() && !routes.is_empty() =>
                {
                    problems.push(format!("cannot read the gateways of {part}: {reason}"));
                    continue;
                }
                (KindState::Known(objects), KindState::Known(gateways)) => (objects, Some(gateways)),
                (KindState::Known(objects), KindState::Missing | KindState::Unreadable(_)) => (objects, None),
            };
            let services = objects.values().flat_map(|object| gateways::services(kind, object, gateways));
            groups.push(ServiceGroup { part: part.to_owned(), services: services.collect() });
        }
        if groups.is_empty() && !problems.is_empty() {
            return Some(Err(problems.swap_remove(0)));
        }
        // A group of its own, because the services of these kinds are unknown.
        let service = Service { title: "Kubernetes".to_owned(), problems, ..Service::default() };
        groups.push(ServiceGroup { part: "problems".to_owned(), services: vec![service] });
        Some(Ok(groups))
    }
}

impl ServicePlatform for Kubernetes {
    fn list(&mut self) -> BoxFuture<'_, Result<ServiceListing, String>> {
        Box::pin(async move {
            loop {
                self.changes.mark_unchanged();
                if let Some(groups) = self.groups() {
                    return Ok(ServiceListing { groups: groups?, ..ServiceListing::default() });
                }
                self.changed().await;
            }
        })
    }

    fn changed(&mut self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            if self.changes.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        })
    }
}

/// Follows the objects of one kind.
struct KindFollower {
    server: Arc<ApiServer>,
    kind: &'static ObjectKind,
    state: watch::Sender<KindState>,
    changed: watch::Sender<()>,
}

impl KindFollower {
    async fn run(self) {
        let mut paths = self.kind.paths.iter().cycle().copied();
        let mut path = paths.next().unwrap_or_default();
        loop {
            let began = Instant::now();
            let error = self.follow(path).await;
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
                status => {
                    self.publish(KindState::Unreadable(error.to_string()));
                    if status == Some(403) { MISSING_INTERVAL } else { ERROR_INTERVAL }
                }
            };
            sleep_until(began + wait).await;
        }
    }

    fn publish(&self, state: KindState) {
        self.state.send_replace(state);
        self.changed.send_replace(());
    }

    /// Replaces an object. `None` if it was deleted, or does not matter any more.
    fn note_object(&self, key: String, object: Option<ClusterObject>) {
        let is_changed = self.state.send_if_modified(|state| {
            let KindState::Known(objects) = state else { return false };
            match object {
                None => objects.remove(&key).is_some(),
                Some(object) => objects.insert(key, object.clone()) != Some(object),
            }
        });
        if is_changed {
            self.changed.send_replace(());
        }
    }

    /// Reads the list and follows its changes, until the server no longer has them or an error occurs.
    async fn follow(&self, path: &str) -> ApiError {
        match self.list(path).await {
            Ok((objects, version)) => {
                self.publish(KindState::Known(objects));
                self.follow_changes(path, version).await
            }
            Err(error) => error,
        }
    }

    /// Follows the changes after this version.
    async fn follow_changes(&self, path: &str, mut version: String) -> ApiError {
        loop {
            let began = Instant::now();
            let query = format!(
                "{path}?watch=true&allowWatchBookmarks=true&timeoutSeconds={STREAM_SECONDS}&resourceVersion={version}"
            );
            let mut changes = match self.server.watch(&query, TIMEOUT).await {
                Ok(changes) => changes,
                Err(error) => return error,
            };
            let stream = async {
                while let Some(change) = changes.next().await? {
                    let object = &change["object"];
                    if change["type"] == "ERROR" {
                        let status = object["code"].as_u64().and_then(|code| u16::try_from(code).ok());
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
            // A connection that has died silently is replaced in the same way as one that the server has closed.
            if let Ok(Err(error)) = timeout(STREAM_TIMEOUT, stream).await
                && !matches!(error, ApiError::Net(_))
            {
                return error;
            }
            sleep_until(began + SHORTEST_INTERVAL).await;
        }
    }

    /// Reads all objects, and the version of the list.
    async fn list(&self, path: &str) -> Result<(ClusterObjects, String), ApiError> {
        let (mut objects, mut next) = (BTreeMap::new(), String::new());
        loop {
            let page = self.server.get(&format!("{path}?limit={PAGE_SIZE}{next}"), TIMEOUT).await?;
            let items = page["items"].as_array();
            let items = items.ok_or_else(|| {
                ApiError::Response(format!("the list of {} has no items", self.kind.plural))
            })?;
            objects.extend(items.iter().filter_map(|item| Some((objects::key(item), self.kind.read(item)?))));
            match page["metadata"]["continue"].as_str().filter(|token| !token.is_empty()) {
                Some(token) => next = format!("&continue={}", dynflare_net::encoding::percent(token)),
                None => return Ok((objects, version_of(&page)?)),
            }
        }
    }
}

/// The version of an object or a list.
fn version_of(object: &Value) -> Result<String, ApiError> {
    let version = object["metadata"]["resourceVersion"].as_str();
    version.map(str::to_owned).ok_or_else(|| ApiError::Response("an object has no version".to_owned()))
}
