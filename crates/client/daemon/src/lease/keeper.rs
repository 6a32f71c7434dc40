//! The task that reads, takes over and renews the lease.

use crate::kubernetes::ApiError;
use crate::lease::object::{LeaseObject, LeaseStore};
use crate::lease::{LeaseUpdate, Replica, SharedTenure, Tenure, now};
use dynflare_core::pacing::MonotonicTime;
use dynflare_core::scheduler::lease::{
    LeaseElection, LeaseRole, LeaseStep, RENEW_INTERVAL, RETRY_INTERVAL, WRITE_LIMIT,
};
use dynflare_report::status::LeaseStatus;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};

/// The time limit of a request to a fast server. A renewal can be repeated several times before the
/// lease expires.
pub(super) const TIMEOUT: Duration = Duration::from_secs(3);

/// The time between attempts if the server refuses them, for example because a permission is
/// missing. It is longer, because this rarely changes soon. An overloaded server (status 429 or 500
/// and higher) may answer the next request.
const REFUSED_INTERVAL: Duration = Duration::from_secs(5);

/// What the daemon's loop requests.
pub(super) enum LeaseRequest {
    /// Store this state for the next writer. Ignored if the term has ended. `done` is dropped once
    /// the state is stored or this replica may no longer write.
    Save { term: u64, state: String, done: watch::Sender<()> },
    /// End the task, and give up the lease if `releases`.
    Leave { releases: bool },
}

/// The state of the task.
pub(super) struct LeaseKeeper {
    store: LeaseStore,
    election: LeaseElection,
    /// The lease as last read or written. It is kept if someone deletes it, because of its state.
    object: Option<LeaseObject>,
    /// The state to store with the next renewal, and the requests that wait for it.
    unsaved: Option<String>,
    waiting: Vec<watch::Sender<()>>,
    /// The state at the beginning of the term.
    inherited: Option<String>,
    tenure: SharedTenure,
    requests: mpsc::UnboundedReceiver<LeaseRequest>,
    updates: watch::Sender<LeaseUpdate>,
    /// The state of the writer, as last read.
    writer_state: watch::Sender<Option<String>>,
}

impl LeaseKeeper {
    /// Starts the task. `identity` is the name of this replica in the lease.
    pub(super) fn start(store: LeaseStore, identity: String) -> Replica {
        let name = store.name.clone();
        let replica = replica_name(&identity);
        let since = dynflare_engine::now();
        let status = LeaseStatus { name, replica, since, ..LeaseStatus::default() };
        let current = LeaseUpdate { role: LeaseRole::Unknown, status, term: 0, inherited: None };
        let (sender, requests) = mpsc::unbounded_channel();
        let keeper = Self {
            store,
            election: LeaseElection::new(identity),
            object: None,
            unsaved: None,
            waiting: Vec::new(),
            inherited: None,
            tenure: SharedTenure::default(),
            requests,
            updates: watch::Sender::new(current.clone()),
            writer_state: watch::Sender::new(None),
        };
        Replica {
            requests: sender,
            updates: keeper.updates.subscribe(),
            current,
            adopted_term: 0,
            writer_state: keeper.writer_state.subscribe(),
            tenure: Arc::clone(&keeper.tenure),
            keeper: JoinSet::from_iter([keeper.run()]),
        }
    }

    /// Runs until this replica ends.
    async fn run(mut self) {
        let mut due = Instant::now();
        loop {
            let request = tokio::select! {
                biased;
                request = self.requests.recv() => request,
                () = sleep_until(due) => {
                    let began = Instant::now();
                    let result = self.step().await;
                    due = began + self.interval(&result);

                    let role = self.election.role(now());
                    if shows_speed_of_server(&result, role) {
                        self.store.server.timeout = timeout_after(began.elapsed());
                    }

                    self.publish(role, result.err());
                    if self.unsaved.is_none() || role != LeaseRole::Writer {
                        self.waiting.clear();
                    }
                    continue;
                }
            };
            match request {
                // Stored by a renewal as soon as there are no more requests. If that fails, the
                // next one repeats it.
                Some(LeaseRequest::Save { term, state, done }) => {
                    if term == self.election.term() && self.election.write_until().is_some() {
                        self.unsaved = Some(state);
                        self.waiting.push(done);
                        due = Instant::now();
                    }
                }
                Some(LeaseRequest::Leave { releases: true }) => return self.release().await,
                Some(LeaseRequest::Leave { releases: false }) | None => return,
            }
        }
    }

    fn interval(&self, result: &Result<(), ApiError>) -> Duration {
        match result {
            Ok(()) if self.is_holder() => RENEW_INTERVAL,
            Err(error) if matches!(error.status(), Some(400..=428 | 430..=499)) => REFUSED_INTERVAL,
            Ok(()) | Err(_) => RETRY_INTERVAL,
        }
    }

    fn is_holder(&self) -> bool {
        self.election.known().is_some_and(|lease| lease.holder == self.election.identity())
    }

    /// Renews the lease, or reads it and takes it over if possible.
    async fn step(&mut self) -> Result<(), ApiError> {
        if self.is_holder() {
            match self.renew().await {
                // Someone has changed or deleted it.
                Err(error) if is_outdated(&error) => {}
                result => return result,
            }
        }
        let object = self.store.read().await?;
        let step =
            self.election.note_read(object.as_ref().map(|object| object.lease.clone()), now());
        self.note_tenure();
        if self.election.write_until().is_none() {
            // The state of an ended term must not replace that of another replica.
            self.unsaved = None;
        }
        if let Some(object) = &object {
            self.object = Some(object.clone());
            self.writer_state.send_replace(object.state.clone());
        }
        let identity = self.election.identity();
        let began = now();
        let written = match (step, &object) {
            (LeaseStep::Renew, _) => return self.renew().await,
            (LeaseStep::TakeOver, Some(object)) => self.store.take_over(object, identity).await,
            (LeaseStep::Create, _) => {
                let state = self.object.as_ref().and_then(|object| object.state.as_deref());
                self.store.create(identity, state).await
            }
            (LeaseStep::Wait | LeaseStep::TakeOver, _) => return Ok(()),
        };
        match written {
            Ok(object) => self.note_written(object, began),
            // Another replica was faster.
            Err(error) if is_outdated(&error) => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Renews the lease of this replica.
    async fn renew(&mut self) -> Result<(), ApiError> {
        let Some(object) = &self.object else { return Ok(()) };
        let began = now();
        let object = self.store.renew(object, self.unsaved.as_deref()).await?;
        self.unsaved = None;
        self.note_written(object, began);
        Ok(())
    }

    fn note_written(&mut self, object: LeaseObject, began: MonotonicTime) {
        let term = self.election.term();
        self.election.note_written(object.lease.clone(), began);
        if self.election.term() != term {
            self.inherited.clone_from(&object.state);
        }
        self.object = Some(object);
        self.note_tenure();
    }

    fn note_tenure(&self) {
        *self.tenure.lock() =
            Tenure { term: self.election.term(), until: self.election.write_until() };
    }

    async fn release(&mut self) {
        let is_valid = self.election.role(now()) == LeaseRole::Writer;
        self.election.note_release();
        self.note_tenure();
        if let Some(object) = self.object.as_ref().filter(|_| is_valid) {
            // If this fails, the lease expires.
            let _released = self.store.release(object, self.unsaved.as_deref()).await;
        }
    }

    /// Reports the current role, if it has changed.
    fn publish(&self, role: LeaseRole, error: Option<ApiError>) {
        let term = self.election.term();
        let lease = self.election.known().filter(|_| role != LeaseRole::Unknown);
        let writer = lease.map(|lease| replica_name(&lease.holder));
        let cause = error.filter(|_| role == LeaseRole::Unknown).map(|error| error.to_string());
        self.updates.send_if_modified(|update| {
            let status = &mut update.status;
            if (update.role, update.term, &status.writer, &status.cause)
                == (role, term, &writer, &cause)
            {
                return false;
            }
            if update.role != role {
                status.since = dynflare_engine::now();
            }
            (status.writer, status.cause) = (writer, cause);
            (update.role, update.term) = (role, term);
            status.role = role.into();
            update.inherited.clone_from(&self.inherited);
            true
        });
    }
}

/// Whether the duration of a step shows how slow the server is. A request without an answer can
/// also mean a dead connection, so it only counts when the quick attempts have not helped.
fn shows_speed_of_server(result: &Result<(), ApiError>, role: LeaseRole) -> bool {
    match result {
        Err(ApiError::Net(error)) => error.may_have_been_sent() && role == LeaseRole::Unknown,
        other => other.is_ok(),
    }
}

/// The time limit after a step that took this long. With a fixed limit, a slow server would stay
/// out of reach after one late answer, because a new connection needs even more time.
fn timeout_after(step: Duration) -> Duration {
    WRITE_LIMIT.min(TIMEOUT + Duration::from_secs(step.as_secs()))
}

/// Whether the lease is no longer the one that was read.
fn is_outdated(error: &ApiError) -> bool {
    matches!(error.status(), Some(404 | 409))
}

/// The name of a replica without the part that distinguishes its processes.
fn replica_name(identity: &str) -> String {
    identity.rsplit_once('_').map_or(identity, |(name, _)| name).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_net::{NetError, RequestPhase};

    #[test]
    fn a_slow_server_gets_three_seconds_more_than_it_needed_and_at_most_ten() {
        let limits = [20, 2_400, 3_001, 9_001].map(Duration::from_millis).map(timeout_after);
        assert_eq!(limits, [3, 5, 6, 10].map(Duration::from_secs));
    }

    #[test]
    fn a_dead_connection_is_not_taken_for_a_slow_server() {
        let timed_out = |phase| {
            let to = "192.0.2.1:443".to_owned();
            Err(ApiError::Net(NetError::TimedOut { to, phase, after: TIMEOUT }))
        };
        for (result, role, expected) in [
            (Ok(()), LeaseRole::Writer, true),
            (timed_out(RequestPhase::Exchange), LeaseRole::Writer, false),
            (timed_out(RequestPhase::Exchange), LeaseRole::Standby, false),
            (timed_out(RequestPhase::Exchange), LeaseRole::Unknown, true),
            (timed_out(RequestPhase::Connect), LeaseRole::Unknown, false),
            (timed_out(RequestPhase::TlsHandshake), LeaseRole::Unknown, false),
        ] {
            assert_eq!(shows_speed_of_server(&result, role), expected, "{result:?} as {role:?}");
        }
    }
}
