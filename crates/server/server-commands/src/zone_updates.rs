//! Applies the updates that the update endpoint receives: runs a round for each affected zone.
//!
//! Each zone has a [`zone_queue`]: a queue, a task that processes it, and a memory of records that
//! are up to date. Updates that arrive during a round are written together in the next one, and an
//! update without a change needs no API call. A round uses [`dynflare_engine::round`] with the
//! usual plans, safety checks, saved state and ownership. Only the address detection is skipped,
//! because the client sends its address. Updates that could not be written are saved by
//! [`pending_file`] and retried until they succeed or are replaced. If several instances share a
//! database, [`shared_zone`] replaces the memory and the files. Both check a record again after a
//! write with an unknown result ([`unsettled`]).
//!
//! The endpoint checks permissions ([`dynflare_ddns_server::update`]).

mod contexts;
mod cooldown;
pub mod local;
mod outcome;
mod pending_file;
mod round_log;
mod saved_answer;
mod session;
mod shared_state;
mod shared_zone;
mod unsettled;
mod up_to_date;
mod zone_queue;
mod zone_round;

#[cfg(test)]
mod tests;

use arc_swap::ArcSwap;
use dynflare_core::address::Family;
use dynflare_core::decision::safety::SafetyLimits;
use dynflare_core::desired::OwnerMark;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_ddns_server::database::{Database, RequestedUpdate};
use dynflare_ddns_server::update::audit::{AuditEntry, AuditLog};
use dynflare_ddns_server::update::handler::{
    DesiredAddress, HostnameUpdate, PATIENCE, UpdateHandler, UpdateOutcome, UpdateRefusal,
    ZoneQueueStatus, ZoneWriter,
};
use dynflare_ddns_server::update::permissions::UpdatePermissions;
use dynflare_engine::round::DetectionSetup;
use dynflare_net::BoxFuture;
use dynflare_provider::{Adapter, RequestBudgets};
use dynflare_report::event::LogEvent;
use outcome::WriteOutcome;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::{mpsc, oneshot};
use zone_queue::ZoneQueue;

/// The settings of a zone and the environment for its rounds.
pub struct ZoneContext {
    /// The provider accounts, by name.
    pub accounts: Arc<BTreeMap<String, Adapter>>,
    /// The permissions of the update accounts.
    pub permissions: UpdatePermissions,
    /// The database that several instances share, if there is one.
    pub database: Option<Arc<Database>>,
    /// The provider account with this zone.
    pub account: String,
    /// The provider's identifier of the zone, if configured.
    pub zone_id: Option<String>,
    /// The TTL of new records.
    pub ttl: Option<u32>,
    /// The ownership mark of managed records.
    pub owner: OwnerMark,
    /// The limits of the safety checks.
    pub limits: SafetyLimits,
    /// How long a record is considered up to date without checking it.
    pub audit_interval: Duration,
    /// A round requires these settings, although no address is detected.
    pub detection: DetectionSetup,
    /// The built-in name server, if it has the zone. Its records show whether an update changes
    /// anything. For other zones, the results of earlier rounds do.
    pub local_zone: Option<local::LocalProvider>,
    /// The audit log, for updates whose client has disconnected. The server closes it.
    pub audit_log: Weak<AuditLog>,
}

impl ZoneContext {
    /// The adapter of the zone's provider.
    fn adapter(&self) -> &Adapter {
        self.accounts
            .get(&self.account)
            .expect("invariant: the configuration has the account of each zone")
    }

    /// Adds the final outcome of an update to the audit log, after its client got another answer.
    fn note_late_outcome(&self, request: &RequestedUpdate, outcome: &WriteOutcome) {
        let RequestedUpdate { key, address, identity } = request;
        let desired = address.map_or(DesiredAddress::Offline, DesiredAddress::Address);
        if let Some(audit) = self.audit_log.upgrade()
            && let Some(entry) =
                AuditEntry::for_postponed_update(identity, key, desired, &outcome.answer())
        {
            audit.note(entry);
        }
    }
}

/// Distributes updates to the queues of their zones.
pub struct UpdateDispatcher {
    queues: ArcSwap<BTreeMap<DomainName, Arc<ZoneQueue>>>,
    folder: Option<PathBuf>,
    log_sender: mpsc::UnboundedSender<LogEvent>,
    /// The request limits of the providers, which also apply across new settings.
    budgets: RequestBudgets,
}

impl UpdateDispatcher {
    /// Creates a dispatcher without zones. `folder` is the directory for saved state. Without one,
    /// pending updates are lost when the process ends.
    pub fn new(folder: Option<PathBuf>, log_sender: mpsc::UnboundedSender<LogEvent>) -> Self {
        Self { queues: ArcSwap::default(), folder, log_sender, budgets: RequestBudgets::new() }
    }

    /// Replaces the zones and their settings. All records are checked again, and pending updates
    /// are retried immediately, including those of earlier runs. A zone that was removed finishes
    /// its current round. Needs a tokio runtime.
    pub fn reconfigure(&self, zones: BTreeMap<DomainName, ZoneContext>) {
        let previous = self.queues.load_full();
        let mut queues = BTreeMap::new();
        for (zone, context) in zones {
            let current = previous.get(&zone).filter(|queue| queue.has_database_of(&context));
            let queue = if let Some(queue) = current {
                queue.reconfigure(context);
                Arc::clone(queue)
            } else {
                let folder = self.folder.as_ref().map(|folder| folder.join(zone.as_str()));
                ZoneQueue::start_worker(zone.clone(), context, folder, self.log_sender.clone())
            };
            queues.insert(zone, queue);
        }

        for (zone, queue) in previous.iter() {
            if !queues.get(zone).is_some_and(|current| Arc::ptr_eq(current, queue)) {
                queue.stop_worker();
            }
        }
        self.queues.store(Arc::new(queues));
    }

    /// Starts an update. Returns a receiver for each record that may not be up to date, or `None`
    /// if there is no zone.
    fn start_update(
        &self,
        update: &HostnameUpdate,
    ) -> Option<Vec<oneshot::Receiver<UpdateOutcome>>> {
        let queues = self.queues.load_full();
        let mut zones = std::iter::successors(Some(update.name.clone()), DomainName::parent);
        let queue = zones.find_map(|zone| queues.get(&zone))?;

        let mut receivers = Vec::new();
        for family in Family::BOTH {
            let address = match update.for_family(family) {
                DesiredAddress::Keep => continue,
                DesiredAddress::Address(address) => Some(address),
                DesiredAddress::Offline => None,
            };
            let key = RrSetKey { name: update.name.clone(), rtype: RecordType::from(family) };
            if !queue.is_record_up_to_date(&key, address) {
                let identity = update.identity.clone();
                receivers.push(queue.enqueue(RequestedUpdate { key, address, identity }));
            }
        }
        Some(receivers)
    }
}

impl Drop for UpdateDispatcher {
    fn drop(&mut self) {
        for queue in self.queues.load().values() {
            queue.stop_worker();
        }
    }
}

impl UpdateHandler for UpdateDispatcher {
    fn set(&self, updates: Vec<HostnameUpdate>) -> BoxFuture<'_, Vec<UpdateOutcome>> {
        let started: Vec<_> = updates.iter().map(|update| self.start_update(update)).collect();
        Box::pin(async move {
            let until = tokio::time::Instant::now() + PATIENCE;
            let mut outcomes = Vec::with_capacity(started.len());
            for receivers in started {
                let mut worst = match receivers {
                    Some(_) => UpdateOutcome::Unchanged,
                    None => UpdateOutcome::Refused(UpdateRefusal::NoZone),
                };
                for receiver in receivers.into_iter().flatten() {
                    let outcome = match tokio::time::timeout_at(until, receiver).await {
                        Ok(Ok(outcome)) => outcome,
                        Ok(Err(_)) => later("this server no longer manages the zone"),
                        Err(_) => later(
                            "the provider has not responded yet, and the update is still pending",
                        ),
                    };
                    worst = outcome::worse(worst, outcome);
                }
                outcomes.push(worst);
            }
            outcomes
        })
    }
}

impl ZoneWriter for UpdateDispatcher {
    fn status(&self) -> Vec<(DomainName, ZoneQueueStatus)> {
        self.queues
            .load_full()
            .iter()
            .map(|(zone, queue)| (zone.clone(), queue.status.lock().clone()))
            .collect()
    }

    /// Also ends the sessions at the providers.
    fn finish(&self, timeout: Duration) -> BoxFuture<'_, ()> {
        let queues = self.queues.load_full();
        for queue in queues.values() {
            queue.stop_worker();
        }

        Box::pin(async move {
            let ended = async {
                for queue in queues.values() {
                    queue.wait_for_worker().await;
                }
            };
            let _all_or_late = tokio::time::timeout(timeout, ended).await;
        })
    }
}

fn later(what: &str) -> UpdateOutcome {
    UpdateOutcome::Postponed(Fault::new(FaultClass::Unavailable, what))
}
