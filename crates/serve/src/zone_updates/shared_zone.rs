//! The updates of one zone in a database that several instances share. [`dynflare_server::database`] explains the
//! guarantees.
//!
//! One task stores the requested values, so that a slow provider does not delay unchanged ones. Another one writes all
//! values that are due, whichever instance has stored them, and then answers the clients of this instance.

use super::ZoneContext;
use super::cooldown::retry_delay;
use super::outcome::{RetryReason, RetryScope, WriteOutcome};
use super::round_log::RoundLog;
use super::saved_answer::SavedAnswer;
use super::shared_state::{SharedStateStore, read_state, write_states};
use super::zone_queue::{QueuedUpdate, ZoneQueue, lock};
use super::zone_round::{ZoneRound, ZoneRoundRecord};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::record::RrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_engine::state::StateHandle;
use dynflare_report::event::LogEvent;
use dynflare_server::database::{
    Database, DatabaseError, FinishedRecord, MAX_LEASE, OpenRecord, RequestedUpdate, StoreOutcome,
    ZoneClaimState,
};
use dynflare_server::update::audit::AuditEntry;
use dynflare_server::update::handler::{DesiredAddress, PATIENCE, UpdateOutcome, UpdateRefusal};
use dynflare_server::update::permissions::UpdatePermissions;
use std::collections::HashMap;
use std::future::Future;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::{Notify, mpsc, oneshot};
use tokio::time::{Instant, sleep, sleep_until, timeout};

/// How often this instance looks for updates that another one has left, and for those whose delay is over.
const IDLE_INTERVAL: Duration = Duration::from_secs(5);

/// The same while updates are pending.
const PENDING_INTERVAL: Duration = Duration::from_secs(1);

/// How often it looks for the results of another instance while clients are waiting.
const WAITING_INTERVAL: Duration = Duration::from_millis(25);

/// How long the right to write the zone lasts without renewal. If the instance is killed, the zone waits for this time.
/// After a round that took too long, the time doubles, so that a slow database does not stop all updates.
const MIN_LEASE: Duration = Duration::from_secs(4);

/// How often the right is renewed.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(1);

/// It stops writing this long before the right ends.
const LEASE_MARGIN: Duration = Duration::from_secs(1);

/// How long an update can wait in the memory of this instance after its client has disconnected. When the database is
/// available again, the client may have sent a newer value to another instance.
const MAX_QUEUE_TIME: Duration = Duration::from_secs(2);

/// How long an update waits for an instance that permits it. During a reload, instances can have different accounts.
const UNPERMITTED_TIMEOUT: Duration = Duration::from_secs(10 * 60);

type UpdateSender = oneshot::Sender<UpdateOutcome>;

/// One zone.
pub(super) struct SharedZone {
    queue: Arc<ZoneQueue>,
    database: Arc<Database>,
    log_sender: mpsc::UnboundedSender<LogEvent>,
    /// Identifies this task in the database.
    holder: String,
    /// The clients that wait for a stored update, with the number of its value.
    waiting: Mutex<HashMap<RrSetKey, (i64, Vec<UpdateSender>)>>,
    /// Wakes the task that writes.
    stored: Notify,
}

/// What to do after trying to write.
enum NextStep {
    /// There may be more to write.
    Continue,
    /// Another instance is writing.
    Watch,
    Pause,
}

impl SharedZone {
    pub(super) fn new(
        queue: Arc<ZoneQueue>,
        database: Arc<Database>,
        log_sender: mpsc::UnboundedSender<LogEvent>,
    ) -> Self {
        let holder = format!("{:016x}", dynflare_engine::seed());
        Self { queue, database, log_sender, holder, waiting: Mutex::default(), stored: Notify::new() }
    }

    /// Runs both tasks until the queue has ended.
    pub(super) async fn run(self) {
        tokio::join!(self.store_updates(), self.write_updates());
    }

    fn has_ended(&self) -> bool {
        self.queue.ended.load(Ordering::Acquire)
    }

    /// The current settings, with the accounts in the database.
    fn context(&self) -> (Arc<ZoneContext>, UpdatePermissions) {
        let context = self.queue.context();
        let permissions = context.permissions.with(&self.database.accounts().permissions);
        (context, permissions)
    }

    async fn store_updates(&self) {
        loop {
            let updates = self.queue.take_all();
            if !updates.is_empty() {
                self.store(updates).await;
            } else if self.has_ended() {
                break;
            } else {
                self.queue.wake_up.notified().await;
            }
            // Also for new settings.
            self.stored.notify_one();
        }
        self.stored.notify_one();
    }

    /// Stores updates, and answers those that change nothing. If there are several for one record, the last one counts.
    async fn store(&self, queued: Vec<QueuedUpdate>) {
        let mut senders: HashMap<RrSetKey, Vec<UpdateSender>> = HashMap::new();
        let mut updates: HashMap<RrSetKey, RequestedUpdate> = HashMap::new();
        let is_outdated =
            |update: &QueuedUpdate| update.sender.is_closed() && update.queued_at.elapsed() > MAX_QUEUE_TIME;
        for update in queued.into_iter().filter(|update| !is_outdated(update)) {
            let QueuedUpdate { key, desired, identity, sender, queued_at: _ } = update;
            let address = match desired {
                DesiredAddress::Address(address) => Some(address),
                DesiredAddress::Offline | DesiredAddress::Keep => None,
            };
            senders.entry(key.clone()).or_default().push(sender);
            updates.insert(key.clone(), RequestedUpdate { key, address, identity });
        }
        let mut updates: Vec<RequestedUpdate> = updates.into_values().collect();
        if updates.is_empty() {
            return;
        }
        let stored = loop {
            let (context, permissions) = self.context();
            updates.retain(|update| {
                let is_permitted = permissions.allow(&update.identity, &update.key).is_some();
                if !is_permitted {
                    answer(senders.remove(&update.key), &no_permission());
                }
                is_permitted
            });
            let version = self.database.accounts().version.unwrap_or(-1);
            let audit = context.audit_interval;
            match self.database.store(&self.queue.zone, &updates, version, audit).await {
                Ok(StoreOutcome::Stored(stored)) => break Ok(stored),
                Ok(StoreOutcome::AccountsChanged(version)) => {
                    if let Err(error) = self.database.accounts_of(version).await {
                        break Err(error);
                    }
                }
                Err(error) => break Err(error),
            }
        };
        match stored {
            Ok(mut stored) => {
                let mut waiting = lock(&self.waiting);
                for (key, senders) in senders {
                    match stored.remove(&key) {
                        None => answer(Some(senders), &UpdateOutcome::Unchanged),
                        Some(sequence) => {
                            let entry = waiting.entry(key).or_default();
                            entry.0 = entry.0.max(sequence);
                            entry.1.extend(senders);
                        }
                    }
                }
            }
            Err(error) => {
                let outcome = UpdateOutcome::Postponed(database_fault(&error));
                for senders in senders.into_values() {
                    answer(Some(senders), &outcome);
                }
            }
        }
    }

    async fn write_updates(&self) {
        let mut state = SavedState::default();
        let mut is_new = true;
        let mut session: Option<(Arc<ZoneContext>, Instant)> = None;
        let mut lease = MIN_LEASE;
        while !self.has_ended() {
            is_new |= self.queue.reconfigured.swap(false, Ordering::AcqRel);
            if is_new || session.as_ref().is_some_and(|(_, end)| *end <= Instant::now()) {
                end_session(session.take()).await;
            }
            let result = async {
                if is_new {
                    self.database.retry_now(&self.queue.zone).await?;
                    is_new = false;
                }
                let next = self.write_due(&mut state, &mut session, &mut lease).await?;
                self.answer_finished().await?;
                Ok(next)
            };
            let next = result.await.unwrap_or_else(|error: DatabaseError| {
                self.answer_all(&database_fault(&error));
                NextStep::Pause
            });
            let pause = match next {
                NextStep::Continue => continue,
                NextStep::Watch if !lock(&self.waiting).is_empty() => WAITING_INTERVAL,
                _ if self.queue.pending_count.load(Ordering::Relaxed) > 0 => PENDING_INTERVAL,
                NextStep::Watch | NextStep::Pause => IDLE_INTERVAL,
            };
            let _stored_or_late = timeout(pause, self.stored.notified()).await;
        }
        end_session(session).await;
    }

    /// Writes the updates that are due, if no other instance is writing the zone.
    async fn write_due(
        &self,
        state: &mut SavedState,
        session: &mut Option<(Arc<ZoneContext>, Instant)>,
        lease: &mut Duration,
    ) -> Result<NextStep, DatabaseError> {
        let zone = &self.queue.zone;
        let claimed = Instant::now();
        let claim = self.database.claim(zone, &self.holder, *lease).await?;
        self.queue.pending_count.store(claim.pending_count, Ordering::Relaxed);
        let records = match claim.state {
            ZoneClaimState::Idle => {
                *lock(&self.queue.fault) = None;
                return Ok(NextStep::Pause);
            }
            ZoneClaimState::Busy => return Ok(NextStep::Watch),
            ZoneClaimState::Paused(fault) => {
                let fault = SavedAnswer::read_fault(&fault);
                *lock(&self.queue.fault) = Some(fault.clone());
                self.answer_all(&fault);
                return Ok(NextStep::Pause);
            }
            ZoneClaimState::Held(records) => records,
        };
        self.database.accounts_of(claim.accounts_version).await?;
        let (context, permissions) = self.context();
        let is_permitted =
            |record: &OpenRecord| permissions.allow(&record.update.identity, &record.update.key).is_some();
        let (records, unpermitted): (Vec<_>, Vec<_>) = records.into_iter().partition(is_permitted);
        let expired = unpermitted.into_iter().filter(|record| record.age > UNPERMITTED_TIMEOUT);
        let refused = WriteOutcome::Refused(UpdateRefusal::Rejected(NO_PERMISSION.to_owned()));
        let mut finished: Vec<FinishedRecord> =
            expired.map(|record| finished_record(&record, &refused, record.state.clone())).collect();
        if records.is_empty() {
            self.database.finish((zone, &self.holder), &finished, None).await?;
            return Ok(NextStep::Pause);
        }
        read_state(state, &context.account, &records);
        let store = SharedStateStore::new((&self.database, zone, &self.holder), state);
        let handle = StateHandle::new(std::mem::take(state), None).with_store(Arc::new(store));
        let round = ZoneRound { zone, context: &context, state: &handle, now: claim.now };
        let desired = records.iter().map(|record| (record.update.key.clone(), desired(record))).collect();
        *session = Some((Arc::clone(&context), Instant::now() + super::zone_queue::SESSION_IDLE_TIMEOUT));
        let Some(mut results) = self.while_held((claimed, *lease), round.run(desired)).await else {
            *lease = (*lease * 2).min(MAX_LEASE);
            let keys: Vec<RrSetKey> = records.into_iter().map(|record| record.update.key).collect();
            self.database.recheck(zone, &keys).await?;
            return Ok(NextStep::Continue);
        };
        *lease = MIN_LEASE;
        *state = std::mem::take(&mut handle.lock());
        self.queue.rounds.fetch_add(1, Ordering::Relaxed);
        limit_delays(&mut results);
        let fault = zone_fault(&results);
        *lock(&self.queue.fault) = fault.map(|reason| reason.fault.clone());
        let fault = fault.map(|reason| {
            (
                SavedAnswer::fault(&reason.fault),
                retry_delay(claim.failures + 1, reason, dynflare_engine::seed()),
            )
        });
        let mut states = write_states(state);
        let mut records: HashMap<RrSetKey, OpenRecord> =
            records.into_iter().map(|record| (record.update.key.clone(), record)).collect();
        let mut log = RoundLog::new(zone, &self.log_sender, true);
        for ZoneRoundRecord { key, outcome, event, .. } in results {
            if let Some(record) = records.remove(&key) {
                finished.push(finished_record(&record, &outcome, states.remove(&key)));
                note_late_outcome(&context, &record, &outcome);
            }
            log.record(&outcome, event);
        }
        log.finish();
        let fault = fault.as_ref().map(|(fault, wait)| (fault.as_str(), *wait));
        if !self.database.finish((zone, &self.holder), &finished, fault).await? {
            let keys: Vec<RrSetKey> = finished.into_iter().map(|record| record.key).collect();
            self.database.recheck(zone, &keys).await?;
        }
        Ok(NextStep::Continue)
    }

    /// Does the work as long as this instance may write the zone, and renews this right. Returns `None` if it has ended.
    async fn while_held<T>(
        &self,
        (claimed, lease): (Instant, Duration),
        work: impl Future<Output = T>,
    ) -> Option<T> {
        let mut end = claimed + lease - LEASE_MARGIN;
        let mut work = std::pin::pin!(work);
        loop {
            let renew = async {
                sleep(RENEWAL_INTERVAL).await;
                let at = Instant::now();
                (at, self.database.renew(&self.queue.zone, &self.holder, lease).await)
            };
            tokio::select! {
                // After a pause of the whole process, the end comes first.
                biased;
                () = sleep_until(end) => return None,
                result = &mut work => return Some(result),
                (at, renewed) = renew => match renewed {
                    Ok(true) => end = at + lease - LEASE_MARGIN,
                    Ok(false) => return None,
                    // The database may be available again before the right ends.
                    Err(_) => {}
                },
            }
        }
    }

    /// Answers the clients whose updates are finished, by this or another instance, or delayed by a failure.
    async fn answer_finished(&self) -> Result<(), DatabaseError> {
        let keys: Vec<RrSetKey> = lock(&self.waiting).keys().cloned().collect();
        if keys.is_empty() {
            return Ok(());
        }
        let answers = self.database.answers(&self.queue.zone, &keys).await?;
        lock(&self.waiting).retain(|key, (sequence, senders)| {
            senders.retain(|sender| !sender.is_closed());
            let Some(saved) = answers.get(key) else { return !senders.is_empty() };
            if saved.done >= *sequence || saved.is_waiting {
                let outcome = saved.answer.as_deref().map_or_else(no_permission, SavedAnswer::read);
                answer(Some(std::mem::take(senders)), &outcome);
            }
            !senders.is_empty()
        });
        Ok(())
    }

    /// Answers all waiting clients. Their updates are stored, and will be written later.
    fn answer_all(&self, fault: &Fault) {
        let outcome = UpdateOutcome::Postponed(fault.clone());
        for (_, (_, senders)) in lock(&self.waiting).drain() {
            answer(Some(senders), &outcome);
        }
    }
}

const NO_PERMISSION: &str = "the account was removed, has new credentials, or may no longer update this name";

fn no_permission() -> UpdateOutcome {
    UpdateOutcome::Refused(UpdateRefusal::Rejected(NO_PERMISSION.to_owned()))
}

fn database_fault(error: &DatabaseError) -> Fault {
    Fault::new(FaultClass::Unavailable, error.to_string())
}

fn answer(senders: Option<Vec<UpdateSender>>, outcome: &UpdateOutcome) {
    for sender in senders.into_iter().flatten() {
        // The client may have disconnected.
        let _heard = sender.send(outcome.clone());
    }
}

async fn end_session(session: Option<(Arc<ZoneContext>, Instant)>) {
    if let Some((context, _)) = session
        && let Some(adapter) = context.accounts.get(&context.account)
    {
        adapter.close().await;
    }
}

fn desired(record: &OpenRecord) -> DesiredAddress<std::net::IpAddr> {
    record.update.address.map_or(DesiredAddress::Offline, DesiredAddress::Address)
}

/// A provider that is available for some records does not delay the whole zone. A name server may have dropped a few of
/// many queries.
fn limit_delays(results: &mut [ZoneRoundRecord]) {
    if results.iter().any(|result| matches!(result.outcome, WriteOutcome::Done(_))) {
        for result in results {
            if let WriteOutcome::Retry(reason) = &mut result.outcome
                && reason.fault.class == FaultClass::Unavailable
            {
                reason.scope = RetryScope::Name;
            }
        }
    }
}

/// The reason why the whole zone has to wait.
fn zone_fault(results: &[ZoneRoundRecord]) -> Option<&RetryReason> {
    results.iter().find_map(|result| match &result.outcome {
        WriteOutcome::Retry(reason) if reason.scope == RetryScope::Zone => Some(reason),
        WriteOutcome::Done(_) | WriteOutcome::Refused(_) | WriteOutcome::Retry(_) => None,
    })
}

fn finished_record(record: &OpenRecord, outcome: &WriteOutcome, state: Option<String>) -> FinishedRecord {
    let wait = match outcome {
        WriteOutcome::Done(_) | WriteOutcome::Refused(_) => None,
        // The zone has a delay of its own.
        WriteOutcome::Retry(reason) if reason.scope == RetryScope::Zone => Some(Duration::ZERO),
        WriteOutcome::Retry(reason) => {
            Some(retry_delay(record.failures + 1, reason, dynflare_engine::seed()))
        }
    };
    FinishedRecord {
        key: record.update.key.clone(),
        sequence: record.sequence,
        is_recheck: record.is_recheck,
        is_current: matches!(outcome, WriteOutcome::Done(_)),
        answer: SavedAnswer::of(outcome),
        wait,
        state,
    }
}

/// Adds the outcome to the audit log if the client got another answer before.
fn note_late_outcome(context: &ZoneContext, record: &OpenRecord, outcome: &WriteOutcome) {
    let outcome = match outcome {
        WriteOutcome::Done(outcome) => outcome.clone(),
        WriteOutcome::Refused(refusal) => UpdateOutcome::Refused(refusal.clone()),
        WriteOutcome::Retry(_) => return,
    };
    let RequestedUpdate { key, identity, .. } = &record.update;
    if record.age > PATIENCE
        && let Some(audit) = context.audit_log.upgrade()
        && let Some(entry) = AuditEntry::for_postponed_update(identity, key, desired(record), &outcome)
    {
        audit.note(entry);
    }
}
