//! Confirms that a change has arrived: asks every authoritative server of the zone until all return
//! the new values.
//!
//! The system's resolvers find the servers (`servers`, `resolvers`, `resolver_queries`). They are
//! not asked for the values, because they may have cached the old ones (`ask`). Secondary servers
//! copy a change after the primary has notified them (RFC 1996), so each server is asked repeatedly
//! until the deadline.
//!
//! The result is logged and shown, and does not affect the health of the daemon. Records for which
//! the provider answers with its own addresses (proxied ones) cannot be confirmed this way; see
//! [`Confirmation::by_api`].
//!
//! `lookup` asks the same servers once, for the verdict about a record that has not just changed.

mod ask;
mod confirmation;
mod lookup;
mod origin;
mod resolution;
mod resolver_queries;
mod resolvers;
mod servers;
mod tally;

pub use lookup::{DnsQuestion, NameServers, ZoneResponse};
pub use resolution::ResolverAnswer;
pub use resolvers::Resolvers;

use ask::{ConfirmationProbe, ExpectedValues};
pub use confirmation::{Confirmation, ConfirmationState};
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSetKey;
use dynflare_net::Network;
use servers::{FallbackZones, RecentSearches, ServerSearchOutcome, ServerSearchScope};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tally::ServerConfirmations;
use tokio::sync::Semaphore;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, timeout_at};

/// The pause after the first query. Each following pause is twice as long.
const FIRST_DELAY: Duration = Duration::from_millis(100);

/// The longest pause between two queries.
const MAX_DELAY: Duration = Duration::from_secs(5);

/// How many changes are confirmed at the same time. Each needs a socket for every server.
const MAX_PARALLEL: usize = 16;

/// How long servers are asked at least if a change had to wait for others.
const MIN_TIME: Duration = Duration::from_secs(5);

/// How long the servers of a zone are used again. Many names of a zone change together, and
/// resolvers limit the number of queries.
const REUSE_TIME: Duration = Duration::from_secs(10);

/// How changes are confirmed.
#[derive(Clone, Debug)]
pub struct ConfirmationSettings {
    /// How long servers are asked, counted from the call of [`Confirmer::confirm`].
    pub deadline: Duration,
    /// The resolvers that find the servers of the zone.
    pub resolvers: Resolvers,
    /// The port of authoritative servers.
    pub port: u16,
}

impl Default for ConfirmationSettings {
    /// A minute, the system's resolvers, port 53.
    fn default() -> Self {
        Self { deadline: Duration::from_secs(60), resolvers: Resolvers::System, port: 53 }
    }
}

/// The state of a record that the servers must return.
#[derive(Debug)]
pub struct ConfirmationRequest {
    /// The zone, whose NS records name the servers.
    pub zone: DomainName,
    /// Name and type.
    pub key: RrSetKey,
    /// Values that must exist, in presentation form. Other values may exist as well, because other
    /// clients may manage them.
    pub values: Vec<String>,
    /// Values that must no longer exist. If this and `values` are both empty, the record must have
    /// no values at all.
    pub removed_values: Vec<String>,
    /// Servers that are asked in addition to those in the NS records of the zone, such as the
    /// server of an RFC 2136 account, which may be a hidden primary. A server that only answers
    /// signed queries is left out.
    pub extra_servers: Vec<SocketAddr>,
}

/// Confirms changes. Its clones share the limit of simultaneous confirmations, and the servers that
/// were found.
#[derive(Clone, Debug)]
pub struct Confirmer {
    network: Network,
    options: ConfirmationSettings,
    permits: Arc<Semaphore>,
    searches: RecentSearches,
    fallback_zones: FallbackZones,
    reuse_time: Duration,
}

/// A message from a task of a confirmation.
enum TaskMessage {
    Servers(ServerSearchOutcome),
    Answer(usize, ask::ConfirmationAnswer),
}

impl Confirmer {
    /// Creates a confirmer. Opens no connection.
    pub fn new(network: Network, options: ConfirmationSettings) -> Self {
        let permits = Arc::new(Semaphore::new(MAX_PARALLEL));
        Self {
            network,
            options,
            permits,
            searches: Arc::default(),
            fallback_zones: Arc::default(),
            reuse_time: REUSE_TIME,
        }
    }

    /// Uses the servers of a zone for this long before it searches them again.
    #[must_use]
    pub fn with_reuse_time(self, reuse_time: Duration) -> Self {
        Self { reuse_time, ..self }
    }

    /// Makes the next lookups search for the servers of their zones again.
    pub fn forget_servers(&self) {
        self.searches.lock().clear();
    }

    /// A clone with another network and deadline.
    #[must_use]
    pub fn with_network_and_deadline(&self, network: Network, deadline: Duration) -> Self {
        let mut confirmer = Self { network, ..self.clone() };
        confirmer.options.deadline = deadline;
        confirmer
    }

    /// Asks until every server returns the new values, or until the deadline. Times in the result
    /// count from the call, which should directly follow the write. `progress` receives every
    /// intermediate result. The final one is returned.
    ///
    /// The future can be dropped at any time.
    pub async fn confirm(
        &self,
        request: ConfirmationRequest,
        mut progress: impl FnMut(&Confirmation) + Send,
    ) -> Confirmation {
        let start = Instant::now();
        let _permit = if let Ok(permit) = self.permits.try_acquire() {
            Ok(permit)
        } else {
            progress(&ServerConfirmations::new(start).progress());
            self.permits.acquire().await
        };
        // Thousands of confirmations may be waiting, so the larger part of their memory is only
        // allocated now.
        Box::pin(self.ask_servers(request, start, progress)).await
    }

    async fn ask_servers(
        &self,
        request: ConfirmationRequest,
        start: Instant,
        mut progress: impl FnMut(&Confirmation) + Send,
    ) -> Confirmation {
        let ConfirmationRequest { zone, key, values, removed_values: removed, extra_servers } =
            request;
        let mut confirmations = ServerConfirmations::new(start);
        let limit = self.options.deadline;
        let deadline = (start + limit).max(Instant::now() + limit.min(MIN_TIME));
        let expected = match ExpectedValues::new(zone.clone(), key, &values, &removed) {
            Ok(expected) => Arc::new(expected),
            Err(reason) => {
                return confirmations.confirmation(ConfirmationState::NotPossible, Some(reason));
            }
        };
        let (sender, mut messages) = unbounded_channel();
        let mut tasks = JoinSet::new();
        let binding = self.network.socket_binding();
        let mut add_server =
            |confirmations: &mut ServerConfirmations, server, name: Option<String>| {
                let probe = ConfirmationProbe {
                    server,
                    extra: name.is_none(),
                    binding,
                    expected: Arc::clone(&expected),
                };
                if let Some(index) = confirmations.add_server(server, name) {
                    tasks.spawn(watch(probe, index, sender.clone()));
                }
            };
        for server in extra_servers {
            add_server(&mut confirmations, server, None);
        }
        // The search ends when this set is dropped.
        let _search = JoinSet::from_iter([search(self.clone(), zone, sender.clone())]);
        let mut reported = None;
        while !confirmations.is_complete() {
            let current = confirmations.progress();
            if reported.as_ref() != Some(&current) {
                progress(reported.insert(current));
            }
            match timeout_at(deadline, messages.recv()).await {
                Ok(Some(TaskMessage::Answer(index, answer))) => {
                    confirmations.note_answer(index, answer);
                }
                Ok(Some(TaskMessage::Servers(outcome))) => {
                    // With an incomplete list, a change would be confirmed before all servers have
                    // it.
                    if let ServerSearchOutcome::Found(servers) = &outcome {
                        for (server, name) in servers {
                            add_server(&mut confirmations, *server, Some(name.clone()));
                        }
                    }
                    confirmations.search = Some(outcome);
                }
                Ok(None) | Err(_) => break,
            }
        }
        confirmations.result()
    }
}

/// Asks one server until it returns the new values.
async fn watch(probe: ConfirmationProbe, index: usize, messages: UnboundedSender<TaskMessage>) {
    for pause in pauses() {
        let answer = probe.ask().await;
        let is_confirmed = answer == ask::ConfirmationAnswer::Confirmed;
        // Sending fails if the confirmation has ended.
        if messages.send(TaskMessage::Answer(index, answer)).is_err() || is_confirmed {
            return;
        }
        sleep(pause).await;
    }
}

/// Searches for the servers of the zone until a search succeeds, or finds that there are none.
async fn search(confirmer: Confirmer, zone: DomainName, messages: UnboundedSender<TaskMessage>) {
    for pause in pauses() {
        let outcome = confirmer.search(&zone, ServerSearchScope::Complete).await;
        let is_final = outcome.is_final();
        if messages.send(TaskMessage::Servers(outcome)).is_err() || is_final {
            return;
        }
        sleep(pause).await;
    }
}

/// Pauses that double up to [`MAX_DELAY`].
fn pauses() -> impl Iterator<Item = Duration> {
    std::iter::successors(Some(FIRST_DELAY), |pause| Some(MAX_DELAY.min(*pause * 2)))
}
