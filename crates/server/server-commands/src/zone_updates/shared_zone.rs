//! The updates of one zone in a database that several instances share.
//! [`dynflare_ddns_server::database`] explains the guarantees.
//!
//! One task stores the requested values, so that a slow provider does not delay unchanged ones.
//! Another one writes all values that are due, whichever instance has stored them, and then answers
//! the clients of this instance.
//!
//! If the cause of a failure may be on this machine, only this instance pauses. It still stores
//! updates, but leaves the writing to the others until it can read a record at the provider again.

use crate::zone_updates::cooldown::retry_delay;
use crate::zone_updates::outcome::{RetryScope, WriteOutcome};
use crate::zone_updates::round_log::log_round;
use crate::zone_updates::saved_answer::SavedAnswer;
use crate::zone_updates::session::ZoneSession;
use crate::zone_updates::shared_state::{SharedStateStore, read_state, write_states};
use crate::zone_updates::zone_queue::{QueuedUpdate, ZoneQueue};
use crate::zone_updates::zone_round::{OpenUpdate, ZoneRound, ZoneRoundRecord, zone_fault};
use crate::zone_updates::{ZoneContext, later};
use dynflare_core::Timestamp;
use dynflare_core::fault::FaultClass;
use dynflare_core::name::DomainName;
use dynflare_core::record::RrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_ddns_server::database::{
    Database, DatabaseError, FinishedRecord, MAX_LEASE, OpenRecord, RequestedUpdate, StoreOutcome,
    ZoneClaimState,
};
use dynflare_ddns_server::update::handler::{PATIENCE, UpdateOutcome};
use dynflare_ddns_server::update::permissions::UpdatePermissions;
use dynflare_engine::state::StateHandle;
use parking_lot::Mutex;
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::{Notify, oneshot};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};

/// How often this instance looks for updates that another one has left, and for those whose delay
/// is over.
const IDLE_INTERVAL: Duration = Duration::from_secs(5);

/// The same while updates are pending.
const PENDING_INTERVAL: Duration = Duration::from_secs(1);

/// How often it looks for the results of another instance while clients are waiting.
const WAITING_INTERVAL: Duration = Duration::from_millis(25);

/// How long the right to write the zone lasts without renewal. If the instance is killed, the zone
/// waits for this time. After a round that took too long, the time doubles, so that a slow database
/// does not stop all updates.
const MIN_LEASE: Duration = Duration::from_secs(4);

/// How often the right is renewed.
const RENEWAL_INTERVAL: Duration = Duration::from_secs(1);

/// It stops writing this long before the right ends.
const LEASE_MARGIN: Duration = Duration::from_secs(1);

/// How long an update can wait in the memory of this instance. When the database is available
/// again, the client may have sent a newer value to another instance.
const MAX_QUEUE_TIME: Duration = Duration::from_secs(3);

/// How often an instance that cannot reach the provider tries to read a record.
const PROBE_INTERVAL: Duration = Duration::from_secs(3);

/// How long an update waits for an instance that permits it. During a reload, instances can have
/// different accounts.
const UNPERMITTED_TIMEOUT: Duration = Duration::from_mins(10);

type UpdateSender = oneshot::Sender<UpdateOutcome>;

/// One zone.
pub(super) struct SharedZone {
    queue: Arc<ZoneQueue>,
    database: Arc<Database>,
    /// Identifies this task in the database.
    holder: String,
    /// The clients that wait for a stored update, with the number of its value.
    waiting: Mutex<HashMap<RrSetKey, (i64, Vec<UpdateSender>)>>,
    /// Wakes the task that writes.
    stored: Notify,
}

/// The state of the task that writes.
#[derive(Default)]
struct WriterState {
    saved_state: SavedState,
    session: ZoneSession,
    lease: Duration,
    /// Contains a task as long as this instance leaves the writing to the others.
    outage: JoinSet<()>,
}

/// The right of this instance to write the zone.
#[derive(Clone, Copy)]
struct WriteTurn {
    /// When this instance has asked for it.
    claimed: Instant,
    /// How long it lasts without renewal.
    lease: Duration,
    /// The time of the database.
    now: Timestamp,
    /// How often writing the zone has failed before.
    failures: u32,
}

/// What to do after trying to write.
enum NextStep {
    /// There may be more to write.
    Continue,
    /// Another instance is writing, or is expected to.
    Watch,
    Pause,
}

impl SharedZone {
    pub(super) fn new(queue: Arc<ZoneQueue>, database: Arc<Database>) -> Self {
        let holder = format!("{:016x}", dynflare_engine::seed());
        Self { queue, database, holder, waiting: Mutex::default(), stored: Notify::new() }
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

    /// Stores updates, and answers those that change nothing. If there are several for one record,
    /// the last one counts.
    async fn store(&self, queued: Vec<QueuedUpdate>) {
        let mut senders: HashMap<RrSetKey, Vec<UpdateSender>> = HashMap::new();
        let mut updates: HashMap<RrSetKey, (RequestedUpdate, Instant)> = HashMap::new();
        for QueuedUpdate { request, sender, queued_at } in queued {
            senders.entry(request.key.clone()).or_default().push(sender);
            updates.insert(request.key.clone(), (request, queued_at));
        }

        let stored = loop {
            let (context, permissions) = self.context();
            updates.retain(|key, (update, queued_at)| {
                let refusal = match permissions.allow(&update.identity, key) {
                    None => WriteOutcome::no_permission().answer(),
                    Some(_) if queued_at.elapsed() > MAX_QUEUE_TIME => {
                        later("the database is too slow")
                    }
                    Some(_) => return true,
                };
                answer(senders.remove(key).unwrap_or_default(), &refusal);
                false
            });

            let updates: Vec<RequestedUpdate> =
                updates.values().map(|(update, _)| update.clone()).collect();
            if updates.is_empty() {
                return;
            }

            let version = self.database.accounts().version.unwrap_or(-1);
            let audit = context.audit_interval;
            match self.database.store(&self.queue.zone, &updates, version, audit).await {
                Ok(StoreOutcome::Stored(stored)) => break Ok(stored),
                Ok(StoreOutcome::AccountsChanged(version)) => {
                    if let Err(error) = self.database.refresh_accounts(version).await {
                        break Err(error);
                    }
                }
                Err(error) => break Err(error),
            }
        };

        let mut waiting = self.waiting.lock();
        for (key, senders) in senders {
            match stored.as_ref().map(|stored| stored.get(&key)) {
                Err(error) => answer(senders, &later(&error.to_string())),
                Ok(None) => answer(senders, &UpdateOutcome::Unchanged),
                Ok(Some(&sequence)) => {
                    let entry = waiting.entry(key).or_default();
                    entry.0 = entry.0.max(sequence);
                    entry.1.extend(senders);
                }
            }
        }
    }

    async fn write_updates(&self) {
        let mut writer = WriterState { lease: MIN_LEASE, ..WriterState::default() };
        let mut is_new = true;
        while !self.has_ended() {
            is_new |= self.queue.reconfigured.swap(false, Ordering::AcqRel);
            if is_new || writer.session.is_idle() {
                writer.session.end().await;
            }

            let result = async {
                if is_new {
                    writer.outage.shutdown().await;
                    self.database.retry_now(&self.queue.zone).await?;
                    is_new = false;
                }
                let next = self.write_due(&mut writer).await?;
                self.answer_finished().await?;
                Ok(next)
            };
            let next = result.await.unwrap_or_else(|error: DatabaseError| {
                self.answer_all(&later(&error.to_string()));
                NextStep::Pause
            });

            let pause = match next {
                NextStep::Continue => continue,
                NextStep::Watch if !self.waiting.lock().is_empty() => WAITING_INTERVAL,
                _ if self.queue.status.lock().pending_updates > 0 => PENDING_INTERVAL,
                NextStep::Watch | NextStep::Pause => IDLE_INTERVAL,
            };
            tokio::select! {
                Some(_) = writer.outage.join_next() => {}
                () = self.stored.notified() => {}
                () = sleep(pause) => {}
            }
        }
        writer.session.end().await;
    }

    /// Writes the updates that are due, if no other instance is writing the zone.
    async fn write_due(&self, writer: &mut WriterState) -> Result<NextStep, DatabaseError> {
        let may_write = writer.outage.is_empty();
        if may_write {
            self.queue.status.lock().is_unreachable = false;
        }

        let claimed = Instant::now();
        let lease = if may_write { writer.lease } else { Duration::ZERO };
        let claim = self.database.claim(&self.queue.zone, &self.holder, lease).await?;
        self.queue.status.lock().pending_updates = claim.pending_count;

        match claim.state {
            ZoneClaimState::Idle => {
                if may_write {
                    self.queue.status.lock().fault = None;
                }
                Ok(NextStep::Pause)
            }
            ZoneClaimState::Busy => {
                // Another instance has failed after this one, so the clients would wait in vain.
                let has_other_failed = !may_write && claim.failures > 1;
                let fault = self.queue.status.lock().fault.clone();
                if has_other_failed && let Some(fault) = fault {
                    self.answer_all(&UpdateOutcome::Postponed(fault));
                }
                Ok(NextStep::Watch)
            }
            ZoneClaimState::Paused(fault) => {
                let fault = SavedAnswer::read_fault(&fault);
                self.queue.status.lock().fault = Some(fault.clone());
                self.answer_all(&UpdateOutcome::Postponed(fault));
                Ok(NextStep::Pause)
            }
            ZoneClaimState::Held(records) => {
                self.database.refresh_accounts(claim.accounts_version).await?;
                let turn = WriteTurn { claimed, lease, now: claim.now, failures: claim.failures };
                self.write_records(writer, records, turn).await
            }
        }
    }

    /// Writes the permitted records, and stores their results in the database.
    async fn write_records(
        &self,
        writer: &mut WriterState,
        records: Vec<OpenRecord>,
        turn: WriteTurn,
    ) -> Result<NextStep, DatabaseError> {
        let zone = &self.queue.zone;
        let (context, permissions) = self.context();
        let is_permitted = |record: &OpenRecord| {
            permissions.allow(&record.update.identity, &record.update.key).is_some()
        };
        let (records, unpermitted): (Vec<_>, Vec<_>) = records.into_iter().partition(is_permitted);
        let mut finished = refuse_expired(&unpermitted);
        if records.is_empty() {
            self.database.finish((zone, &self.holder), &finished, None).await?;
            return Ok(NextStep::Pause);
        }

        let keys: Vec<RrSetKey> = records.iter().map(|record| record.update.key.clone()).collect();
        let Some(mut results) = self.run_round(writer, &context, &records, turn).await else {
            writer.lease = (turn.lease * 2).min(MAX_LEASE);
            self.database.recheck(zone, &keys).await?;
            return Ok(NextStep::Continue);
        };
        writer.lease = MIN_LEASE;
        self.queue.status.lock().rounds += 1;
        log_round(&self.queue, &results, true);

        pass_on_denied(&records, &mut results);
        let pause = self.note_zone_fault(writer, &context, &results, turn.failures);
        finished.extend(finish_written(
            &writer.saved_state,
            &context,
            &records,
            &results,
            turn.now,
        ));

        let pause = pause.as_ref().map(|(fault, wait)| (fault.as_str(), *wait));
        if !self.database.finish((zone, &self.holder), &finished, pause).await? {
            self.database.recheck(zone, &keys).await?;
        }
        Ok(NextStep::Continue)
    }

    /// Runs a round that saves its state in the database. Returns `None` if the right to write has
    /// ended before it.
    async fn run_round(
        &self,
        writer: &mut WriterState,
        context: &Arc<ZoneContext>,
        records: &[OpenRecord],
        turn: WriteTurn,
    ) -> Option<Vec<ZoneRoundRecord>> {
        let zone = &self.queue.zone;
        let updates = read_state(&mut writer.saved_state, &context.account, records, turn.now);
        let store = SharedStateStore {
            database: Arc::clone(&self.database),
            zone: zone.clone(),
            holder: self.holder.clone(),
            provider: context.account.clone(),
            saved: Mutex::new(write_states(&writer.saved_state, &context.account, &updates)),
            updates: updates.clone(),
        };
        let handle = StateHandle::new(std::mem::take(&mut writer.saved_state), None)
            .with_store(Arc::new(store));

        let round = ZoneRound { zone, context, state: &handle, now: turn.now };
        writer.session.extend(context);
        let results = self.while_held(turn, round.run(updates)).await?;

        writer.saved_state = std::mem::take(&mut handle.lock());
        Some(results)
    }

    /// Notes whether a round has failed for the whole zone, after this number of earlier failures.
    /// Returns the saved form of the fault, and how long all instances have to wait.
    fn note_zone_fault(
        &self,
        writer: &mut WriterState,
        context: &Arc<ZoneContext>,
        results: &[ZoneRoundRecord],
        failures: u32,
    ) -> Option<(String, Duration)> {
        let failure = zone_fault(results);
        self.queue.status.lock().fault = failure.as_ref().map(|(reason, _)| reason.fault.clone());
        let (reason, update) = failure?;

        let mut wait = retry_delay(failures + 1, &reason);
        if reason.may_be_local() {
            self.queue.status.lock().is_unreachable = reason.fault.class == FaultClass::Unavailable;
            let zone = self.queue.zone.clone();
            // Only this instance waits.
            let own_wait = std::mem::take(&mut wait);
            writer.outage.spawn(wait_for_provider(
                zone,
                Arc::clone(context),
                update.clone(),
                own_wait,
            ));
        }
        Some((SavedAnswer::of(&WriteOutcome::Retry(reason)), wait))
    }

    /// Does the work as long as this instance may write the zone, and renews this right. Returns
    /// `None` if it has ended.
    async fn while_held<T>(&self, turn: WriteTurn, work: impl Future<Output = T>) -> Option<T> {
        let WriteTurn { claimed, lease, .. } = turn;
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

    /// Answers the clients whose updates are finished, by this or another instance, or delayed by a
    /// failure.
    async fn answer_finished(&self) -> Result<(), DatabaseError> {
        let keys: Vec<RrSetKey> = self.waiting.lock().keys().cloned().collect();
        if keys.is_empty() {
            return Ok(());
        }

        let answers = self.database.answers(&self.queue.zone, &keys).await?;
        self.waiting.lock().retain(|key, (sequence, senders)| {
            senders.retain(|sender| !sender.is_closed());
            let Some(saved) = answers.get(key) else { return !senders.is_empty() };
            if saved.done >= *sequence || saved.is_waiting {
                let refused = || WriteOutcome::no_permission().answer();
                answer(
                    senders.drain(..),
                    &saved.answer.as_deref().map_or_else(refused, SavedAnswer::read),
                );
            }
            !senders.is_empty()
        });
        Ok(())
    }

    /// Answers all waiting clients. Their updates are stored, and will be written later.
    fn answer_all(&self, outcome: &UpdateOutcome) {
        answer(self.waiting.lock().drain().flat_map(|(_, (_, senders))| senders), outcome);
    }
}

fn answer(senders: impl IntoIterator<Item = UpdateSender>, outcome: &UpdateOutcome) {
    for sender in senders {
        // The client may have disconnected.
        let _heard = sender.send(outcome.clone());
    }
}

/// Leaves a record to another instance before its long delay begins, because only the key or the
/// name server of this one may refuse the update.
fn pass_on_denied(records: &[OpenRecord], results: &mut [ZoneRoundRecord]) {
    for (record, result) in records.iter().zip(results) {
        if let WriteOutcome::Retry(reason) = &mut result.outcome
            && reason.fault.class == FaultClass::Denied
            && reason.scope == RetryScope::Name
            && record.failures == 0
        {
            reason.scope = RetryScope::Zone;
            reason.min_wait = Some(2 * IDLE_INTERVAL);
        }
    }
}

/// Waits for this time, and then until the record of an update can be read. Other instances write
/// the zone meanwhile.
async fn wait_for_provider(
    zone: DomainName,
    context: Arc<ZoneContext>,
    update: OpenUpdate,
    wait: Duration,
) {
    sleep(wait).await;
    let state = StateHandle::default();
    let round =
        ZoneRound { zone: &zone, context: &context, state: &state, now: dynflare_engine::now() };
    while !round.is_reachable(&update).await {
        sleep(PROBE_INTERVAL).await;
    }
}

/// Refuses the updates that no instance has permitted in time.
fn refuse_expired(unpermitted: &[OpenRecord]) -> Vec<FinishedRecord> {
    let refused = WriteOutcome::no_permission();
    let expired = unpermitted.iter().filter(|record| record.age > UNPERMITTED_TIMEOUT);
    expired.map(|record| finished_record(record, &refused, record.state.clone(), None)).collect()
}

/// Converts the results of a round for the database, and notes those for which the client has
/// stopped waiting.
fn finish_written(
    saved_state: &SavedState,
    context: &ZoneContext,
    records: &[OpenRecord],
    results: &[ZoneRoundRecord],
    now: Timestamp,
) -> Vec<FinishedRecord> {
    let updates = results.iter().map(|result| &result.update);
    let mut states = write_states(saved_state, &context.account, updates);

    let mut finished = Vec::new();
    for (record, ZoneRoundRecord { update, outcome, .. }) in records.iter().zip(results) {
        let recheck = update.unsettled.as_ref().map(|writes| writes.next_check(now));
        finished.push(finished_record(record, outcome, states.remove(&record.update.key), recheck));
        if record.age > PATIENCE && !matches!(outcome, WriteOutcome::Retry(_)) {
            context.note_late_outcome(&record.update, outcome);
        }
    }
    finished
}

fn finished_record(
    record: &OpenRecord,
    outcome: &WriteOutcome,
    state: Option<String>,
    recheck: Option<Duration>,
) -> FinishedRecord {
    let wait = match outcome {
        WriteOutcome::Done(_) | WriteOutcome::Refused(_) => None,
        // The zone or this instance has a delay of its own.
        WriteOutcome::Retry(reason) if reason.scope == RetryScope::Zone => Some(Duration::ZERO),
        WriteOutcome::Retry(reason) => Some(retry_delay(record.failures + 1, reason)),
    };
    FinishedRecord {
        key: record.update.key.clone(),
        sequence: record.sequence,
        is_recheck: record.is_recheck,
        is_current: matches!(outcome, WriteOutcome::Done(_)) && recheck.is_none(),
        answer: SavedAnswer::of(outcome),
        wait,
        recheck,
        state,
    }
}
