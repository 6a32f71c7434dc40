//! Kubernetes: the hosts of Ingresses and of the routes of the Gateway API, and annotated Services.
//!
//! Each kind of objects is watched in its own task: first its list is read, and then the changes after it. If the server
//! no longer has the changes (status 410), the list is read again. A kind that the cluster does not have, or that cannot be
//! read, is missing in the answer, so that nothing happens to its records. The other kinds continue.

mod objects;

use super::{Service, ServiceGroup, ServicePlatform};
use crate::kubernetes::{ApiError, ApiServer};
use dynflare_config::ClusterSettings;
use dynflare_net::{BoxFuture, Network};
use objects::{KINDS, ObjectKind};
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

/// Changes in quick succession, as from a new deployment, are combined.
const QUIET: Duration = Duration::from_millis(100);
const LONGEST_BURST: Duration = Duration::from_secs(1);

/// What is known about the objects of one kind.
#[derive(Debug)]
enum KindState {
    /// They have not been read yet.
    New,
    /// All objects that request names, by namespace and name.
    Known(BTreeMap<String, Vec<Service>>),
    /// The cluster does not have this kind.
    Missing,
    /// They cannot be read, for example without the permission or if the server does not answer.
    Unreadable(String),
}

/// The watched kinds.
pub(super) struct Kubernetes {
    /// Why the API server cannot be used.
    error: Option<String>,
    kinds: Vec<(&'static str, watch::Receiver<KindState>)>,
    /// Changes with the state of any kind.
    changes: watch::Receiver<()>,
    has_answered: bool,
    _tasks: JoinSet<()>,
}

impl Kubernetes {
    pub(super) fn new(network: &Network, cluster: &Result<ClusterSettings, String>) -> Self {
        let (changed, changes) = watch::channel(());
        let (mut kinds, mut tasks, mut error) = (Vec::new(), JoinSet::new(), None);
        match cluster.as_ref().map_err(Clone::clone).and_then(|cluster| ApiServer::new(cluster, network)) {
            Ok(server) => {
                let server = Arc::new(server);
                for kind in KINDS {
                    let (state, receiver) = watch::channel(KindState::New);
                    kinds.push((kind.plural, receiver));
                    let follower =
                        KindFollower { server: Arc::clone(&server), kind, state, changed: changed.clone() };
                    tasks.spawn(follower.run());
                }
            }
            Err(reason) => error = Some(reason),
        }
        Self { error, kinds, changes, has_answered: false, _tasks: tasks }
    }

    /// The groups of all kinds that are known. `None` if a kind was not read yet.
    fn groups(&self) -> Option<Result<Vec<ServiceGroup>, String>> {
        let (mut groups, mut problems) = (Vec::new(), Vec::new());
        for (part, state) in &self.kinds {
            match &*state.borrow() {
                KindState::New => return None,
                KindState::Known(objects) => {
                    let services = objects.values().flatten().cloned().collect();
                    groups.push(ServiceGroup { part: (*part).to_owned(), services });
                }
                KindState::Missing => {}
                KindState::Unreadable(reason) => problems.push(format!("cannot read {part}: {reason}")),
            }
        }
        if groups.is_empty() && !problems.is_empty() {
            return Some(Err(problems.swap_remove(0)));
        }
        // A group of its own, because the services of these kinds are unknown.
        let service = Service { title: "Kubernetes".to_owned(), problems, ..Service::default() };
        groups.push(ServiceGroup { part: "problems".to_owned(), services: vec![service] });
        Some(Ok(groups))
    }

    async fn wait_for_change(&mut self) {
        if self.changes.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

impl ServicePlatform for Kubernetes {
    fn next(&mut self, longest_wait: Duration) -> BoxFuture<'_, Result<Vec<ServiceGroup>, String>> {
        Box::pin(async move {
            if let Some(reason) = &self.error {
                return Err(reason.clone());
            }
            if self.has_answered && timeout(longest_wait, self.wait_for_change()).await.is_ok() {
                let burst = async { while timeout(QUIET, self.wait_for_change()).await.is_ok() {} };
                let _ended = timeout(LONGEST_BURST, burst).await;
            }
            self.has_answered = true;
            loop {
                if let Some(groups) = self.groups() {
                    return groups;
                }
                self.wait_for_change().await;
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

    /// Changes the services of an object. None remain if it was deleted.
    fn note_services(&self, key: String, services: Vec<Service>) {
        let is_changed = self.state.send_if_modified(|state| {
            let KindState::Known(objects) = state else { return false };
            if services.is_empty() {
                objects.remove(&key).is_some()
            } else {
                objects.insert(key, services.clone()) != Some(services)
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
                        Some("DELETED") => self.note_services(objects::key(object), Vec::new()),
                        _ => self.note_services(objects::key(object), self.kind.services(object)),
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
    async fn list(&self, path: &str) -> Result<(BTreeMap<String, Vec<Service>>, String), ApiError> {
        let (mut objects, mut next) = (BTreeMap::new(), String::new());
        loop {
            let page = self.server.get(&format!("{path}?limit={PAGE_SIZE}{next}"), TIMEOUT).await?;
            let items = page["items"].as_array();
            let items = items.ok_or_else(|| {
                ApiError::Response(format!("the list of {} has no items", self.kind.plural))
            })?;
            for object in items {
                let services = self.kind.services(object);
                if !services.is_empty() {
                    objects.insert(objects::key(object), services);
                }
            }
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
