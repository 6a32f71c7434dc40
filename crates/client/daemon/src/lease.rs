//! One of several replicas writes the records: the one that holds a Kubernetes lease.
//!
//! `keeper` reads and renews the lease in its own task, as `dynflare_core::scheduler::lease`
//! decides. The daemon's loop learns about changes from [`Replica`]. A replica without the lease
//! runs rounds that change nothing, so that it notices problems and knows the address when it
//! becomes the writer.
//!
//! Each write needs a [`LeasePermit`] of the current term. It is checked with a clock that counts
//! suspend, so a machine that wakes up cannot write with its old lease. A virtual machine whose
//! host has stopped all of its clocks cannot notice that.
//!
//! The replicas have separate state directories. What the next writer must know is therefore stored
//! with the lease (`shared`): which records Dynflare has created, recent changes, and sent
//! notifications.
//!
//! At write-only providers and those without comments, only the state shows what Dynflare has
//! written. An update there waits until the API server has stored that state.

mod keeper;
mod object;
mod shared;
mod state_text;

use crate::kubernetes::ApiServer;
use crate::trigger::clock::ClockReadings;
use dynflare_config::ClusterSettings;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::pacing::MonotonicTime;
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::lease::LeaseRole;
use dynflare_net::Network;
use dynflare_report::status::LeaseStatus;
use keeper::{LeaseKeeper, LeaseRequest};
use object::LeaseStore;
use parking_lot::Mutex;
pub(super) use shared::LeaseStateWriter;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::timeout;

/// How long the start waits for the first answer. After that, the daemon starts without the lease.
const START_TIMEOUT: Duration = Duration::from_secs(2);

/// How long the shutdown waits for the last change of the lease.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(1);

/// The current time on a clock that counts suspend.
fn now() -> MonotonicTime {
    let clocks = ClockReadings::now();
    let time = clocks.with_suspend.unwrap_or(clocks.without_suspend);
    MonotonicTime::from_millis(u64::try_from(time).unwrap_or(0))
}

/// Until when this replica may write, and in which term.
#[derive(Clone, Copy, Debug, Default)]
struct Tenure {
    term: u64,
    until: Option<MonotonicTime>,
}

type SharedTenure = Arc<Mutex<Tenure>>;

/// The permission to write in one term.
#[derive(Clone)]
struct LeasePermit {
    tenure: SharedTenure,
    term: u64,
}

impl LeasePermit {
    /// Why nothing may be written now. `None` if writing is permitted.
    fn refusal(&self) -> Option<Fault> {
        let tenure = *self.tenure.lock();
        let is_valid = tenure.term == self.term && tenure.until.is_some_and(|until| now() < until);
        (!is_valid).then(|| lease_fault("it has expired"))
    }
}

/// The fault of a record that this replica must not write.
fn lease_fault(cause: &str) -> Fault {
    Fault::new(
        FaultClass::Unavailable,
        format!("this replica has no valid Kubernetes lease: {cause}"),
    )
    .with_hint(
        "check the connection to the Kubernetes API server and the Role for the lease, unless \
         another replica writes the record",
    )
}

/// What the keeper reports after each change.
#[derive(Clone, Debug)]
struct LeaseUpdate {
    role: LeaseRole,
    status: LeaseStatus,
    term: u64,
    /// The state of the previous writer at the beginning of the term, as stored.
    inherited: Option<String>,
}

/// This process as one of several replicas.
pub struct Replica {
    requests: mpsc::UnboundedSender<LeaseRequest>,
    updates: watch::Receiver<LeaseUpdate>,
    /// The last update that the loop has processed.
    current: LeaseUpdate,
    /// The last term for which the loop has adopted the state of the previous writer.
    adopted_term: u64,
    /// The state of the writer, as stored.
    writer_state: watch::Receiver<Option<String>>,
    tenure: SharedTenure,
    keeper: JoinSet<()>,
}

/// A change that affects the loop.
pub(super) struct ReplicaChange {
    /// The text for the log.
    pub(super) text: String,
    /// Whether all records must be checked again.
    pub(super) needs_round: bool,
    /// Stores the state, if a new term has begun. Contains that of the previous writer.
    pub(super) new_term: Option<LeaseStateWriter>,
}

impl Replica {
    /// Starts to compete for the lease `name`. Waits shortly for the first answer, so that the
    /// first round of a single replica already writes.
    pub async fn start(
        name: &str,
        cluster: &ClusterSettings,
        network: &Network,
    ) -> Result<Self, String> {
        let server = ApiServer::new(cluster, network, keeper::TIMEOUT)?;
        let store = LeaseStore::new(server, &cluster.namespace, name);
        let random = getrandom::u32().unwrap_or_else(|_| std::process::id());
        let mut replica = LeaseKeeper::start(store, format!("{}_{random:08x}", cluster.pod));
        if let Ok(Ok(())) = timeout(START_TIMEOUT, replica.changed()).await {
            // The loop processes it like any later update.
            replica.updates.mark_changed();
        }
        Ok(replica)
    }

    /// Waits for the next change. Fails if the keeper has ended.
    pub(super) async fn changed(&mut self) -> Result<(), watch::error::RecvError> {
        self.updates.changed().await
    }

    /// Adopts the latest update. Returns what the loop must do.
    pub(super) fn adopt_update(&mut self) -> Option<ReplicaChange> {
        let update = self.updates.borrow_and_update().clone();
        let previous = std::mem::replace(&mut self.current, update);
        let LeaseUpdate { role, status, term, .. } = &self.current;
        // A term can begin with another role, if the lease has expired before the loop learns about
        // it.
        let is_new_term = self.adopted_term != *term && *role == LeaseRole::Writer;
        if is_new_term {
            self.adopted_term = *term;
        }
        let shown = |role: LeaseRole, status: &LeaseStatus| {
            (role, status.writer.clone(), status.cause.is_some())
        };
        let is_same = shown(previous.role, &previous.status) == shown(*role, status);
        if is_same && !is_new_term {
            return None;
        }
        let name = &status.name;
        let text = match role {
            LeaseRole::Writer => format!("this replica writes the records now (lease `{name}`)"),
            LeaseRole::Standby => {
                let writer = status.writer.as_deref().unwrap_or("another replica");
                format!("standby: `{writer}` writes the records (lease `{name}`)")
            }
            LeaseRole::Unknown => {
                let cause = status.cause.as_deref().unwrap_or("it is changing its owner");
                format!(
                    "this replica changes no records, because it cannot use the lease `{name}`: \
                     {cause}"
                )
            }
        };
        let new_term = is_new_term.then(|| self.state_writer());
        Some(ReplicaChange { text, needs_round: is_new_term || previous.role != *role, new_term })
    }

    /// The store of the current term. Before the first one, it permits no writes.
    pub(super) fn state_writer(&self) -> LeaseStateWriter {
        let permit = LeasePermit { tenure: Arc::clone(&self.tenure), term: self.current.term };
        LeaseStateWriter::new(self.requests.clone(), permit, self.current.inherited.as_deref())
    }

    /// What this replica may do.
    pub(super) fn role(&self) -> LeaseRole {
        self.current.role
    }

    /// The state of the replica that writes, as last read.
    pub(super) fn writer_state(&self) -> Option<SavedState> {
        state_text::decode(self.writer_state.borrow().as_ref()?).ok()
    }

    /// The fault of a record that needs an update while the writer is unknown.
    pub(super) fn unknown_writer_fault(&self) -> Fault {
        lease_fault(
            self.current
                .status
                .cause
                .as_deref()
                .unwrap_or("the Kubernetes API server has not answered"),
        )
    }

    /// The status for reports.
    pub(super) fn status(&self) -> LeaseStatus {
        self.current.status.clone()
    }

    /// Ends the work of this replica after its last state was stored. `releases` means that another
    /// replica can take over the lease at once, because all writes have ended.
    pub(super) async fn leave(mut self, releases: bool) {
        self.requests.send(LeaseRequest::Leave { releases }).ok();
        // If this takes longer, the lease expires.
        timeout(LEAVE_TIMEOUT, self.keeper.join_next()).await.ok();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    impl Replica {
        /// A replica without an API server, and a function that sets its role and term. The other
        /// replica has an empty state.
        pub(crate) fn scripted() -> (Self, impl Fn(LeaseRole, u64)) {
            let state = || Some(state_text::encode(&SavedState::default()));
            let update = move |role, term| LeaseUpdate {
                role,
                term,
                status: LeaseStatus::default(),
                inherited: state(),
            };
            let first = update(LeaseRole::Unknown, 0);
            let (sender, updates) = watch::channel(first.clone());
            let replica = Self {
                requests: mpsc::unbounded_channel().0,
                updates,
                current: first,
                adopted_term: 0,
                writer_state: watch::channel(state()).1,
                tenure: SharedTenure::default(),
                keeper: JoinSet::new(),
            };
            (replica, move |role, term| drop(sender.send_replace(update(role, term))))
        }
    }

    #[test]
    fn each_term_adopts_the_state_of_the_previous_writer_once() {
        let (mut replica, set_role) = Replica::scripted();
        for (role, term, expected) in [
            (LeaseRole::Writer, 1, true),
            (LeaseRole::Unknown, 1, false),
            (LeaseRole::Writer, 1, false),
            // The lease has expired before the loop has learned that the term began.
            (LeaseRole::Unknown, 2, false),
            (LeaseRole::Writer, 2, true),
            (LeaseRole::Writer, 3, true),
        ] {
            set_role(role, term);
            let change = replica.adopt_update();
            let adopts = change.is_some_and(|change| change.new_term.is_some());
            assert_eq!(adopts, expected, "{role:?} in term {term}");
        }
    }

    #[test]
    fn a_permit_ends_with_the_lease_and_is_not_valid_in_a_later_term() {
        let tenure = SharedTenure::default();
        let permit = LeasePermit { tenure: Arc::clone(&tenure), term: 1 };
        let is_valid = |term, until| {
            *tenure.lock() = Tenure { term, until };
            permit.refusal().is_none()
        };
        let (past, future) = (now(), now() + Duration::from_secs(60));
        assert!(is_valid(1, Some(future)));
        assert!(!is_valid(1, Some(past)), "the lease has expired");
        assert!(!is_valid(1, None), "it was released");
        assert!(!is_valid(2, Some(future)), "another replica may have written in between");
    }
}
