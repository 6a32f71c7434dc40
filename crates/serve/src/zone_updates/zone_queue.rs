//! The update queue of one zone, and the task that processes it in rounds.

use super::cooldown::UpdateCooldown;
use super::outcome::{RetryReason, RetryScope, WriteOutcome};
use super::pending_file::{self, PendingUpdatesFile, ResumableUpdates};
use super::round_log::RoundLog;
use super::shared_zone::SharedZone;
use super::up_to_date::UpToDateRecords;
use super::zone_round::{self, ZoneRoundRecord};
use super::{HostnameUpdate, UpToDateCheck, ZoneContext};
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_engine::state::StateHandle;
use dynflare_engine::state_file::{LoadedState, StateFile};
use dynflare_report::event::LogEvent;
use dynflare_server::update::account::HostnamePattern;
use dynflare_server::update::audit::AuditEntry;
use dynflare_server::update::handler::{
    DesiredAddress, UpdateAccountIdentity, UpdateOutcome, UpdateRefusal, ZoneQueueStatus,
};
use std::collections::{BTreeMap, HashMap, HashSet};
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use tokio::sync::{Notify, mpsc, oneshot};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep_until};

/// How often old changes are removed from memory. Only needed for zones whose state is not saved.
const CLEANUP_INTERVAL: Duration = Duration::from_secs(60);

/// How long a session at the provider stays open without a round. Some providers limit the number of sessions.
pub(super) const SESSION_IDLE_TIMEOUT: Duration = Duration::from_secs(60);

/// The maximum number of names below a wildcard, which protects the memory against mistakes and attacks.
const MAX_NAMES_BELOW: usize = 10_000;

/// The maximum number of records in one round. The others wait for the next one.
const MAX_UPDATES_PER_ROUND: usize = 1024;

/// The queue and the status of one zone.
pub(super) struct ZoneQueue {
    pub(super) zone: DomainName,
    context: Mutex<Arc<ZoneContext>>,
    queue: Mutex<Vec<QueuedUpdate>>,
    /// The records that are in the queue or pending. Lock `queue` first.
    pending_keys: Mutex<HashSet<RrSetKey>>,
    up_to_date: Mutex<UpToDateRecords>,
    pub(super) pending_count: AtomicU64,
    pub(super) rounds: AtomicU64,
    pub(super) fault: Mutex<Option<Fault>>,
    pub(super) wake_up: Notify,
    pub(super) reconfigured: AtomicBool,
    pub(super) ended: AtomicBool,
    worker: Mutex<Option<JoinHandle<()>>>,
}

/// A queued update of one record, whose client is waiting for the outcome.
pub(super) struct QueuedUpdate {
    pub(super) key: RrSetKey,
    pub(super) desired: DesiredAddress<IpAddr>,
    pub(super) identity: UpdateAccountIdentity,
    pub(super) sender: oneshot::Sender<UpdateOutcome>,
    pub(super) queued_at: Instant,
}

/// An update that is not written yet, as far as is known.
#[derive(Debug)]
pub(super) struct PendingUpdate {
    pub(super) desired: DesiredAddress<IpAddr>,
    pub(super) identity: UpdateAccountIdentity,
    cooldown: UpdateCooldown,
    fault: Option<Fault>,
    senders: Vec<oneshot::Sender<UpdateOutcome>>,
}

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl ZoneQueue {
    /// Starts the task, which first resumes the pending updates of earlier runs. Needs a tokio runtime.
    pub(super) fn start_worker(
        zone: DomainName,
        context: ZoneContext,
        folder: Option<PathBuf>,
        log_sender: mpsc::UnboundedSender<LogEvent>,
    ) -> Arc<Self> {
        // For a zone of the local name server, a successful write is durable, so no state is saved here.
        let folder = folder.filter(|_| matches!(context.up_to_date_check, UpToDateCheck::EarlierRounds));
        let queue = Arc::new(Self {
            zone,
            context: Mutex::new(Arc::new(context)),
            queue: Mutex::default(),
            pending_keys: Mutex::default(),
            up_to_date: Mutex::default(),
            pending_count: AtomicU64::new(0),
            rounds: AtomicU64::new(0),
            fault: Mutex::default(),
            wake_up: Notify::new(),
            reconfigured: AtomicBool::new(false),
            ended: AtomicBool::new(false),
            worker: Mutex::default(),
        });
        let database = queue.context().database.clone();
        let worker = match database {
            Some(database) => tokio::spawn(SharedZone::new(Arc::clone(&queue), database, log_sender).run()),
            None => tokio::spawn(Worker::open(Arc::clone(&queue), folder, log_sender).run()),
        };
        *lock(&queue.worker) = Some(worker);
        queue
    }

    /// Whether the updates are stored at the same place as with other settings.
    pub(super) fn has_database_of(&self, context: &ZoneContext) -> bool {
        match (&self.context().database, &context.database) {
            (Some(current), Some(new)) => Arc::ptr_eq(current, new),
            (None, None) => true,
            (Some(_), None) | (None, Some(_)) => false,
        }
    }

    /// Replaces the settings.
    pub(super) fn reconfigure(&self, context: ZoneContext) {
        *lock(&self.context) = Arc::new(context);
        lock(&self.up_to_date).clear();
        self.reconfigured.store(true, Ordering::Release);
        self.wake_up.notify_one();
    }

    /// Ends the task after the current round.
    pub(super) fn stop_worker(&self) {
        self.ended.store(true, Ordering::Release);
        self.wake_up.notify_one();
    }

    /// Waits until the task has ended.
    pub(super) async fn wait_for_worker(&self) {
        let worker = lock(&self.worker).take();
        if let Some(worker) = worker {
            // After a panic, nothing is left to wait for.
            let _ended = worker.await;
        }
    }

    /// Whether a record is known to have the wanted value. This is unknown while another update of the record
    /// is queued or pending.
    pub(super) fn is_record_up_to_date(&self, key: &RrSetKey, desired: DesiredAddress<IpAddr>) -> bool {
        let context = self.context();
        // Another instance may have changed a record in a shared database.
        if context.database.is_some() || lock(&self.pending_keys).contains(key) {
            return false;
        }
        match &context.up_to_date_check {
            UpToDateCheck::EarlierRounds => {
                lock(&self.up_to_date).is_up_to_date(key, desired, context.audit_interval)
            }
            UpToDateCheck::LocalZone(reader) => {
                let current = reader.addresses(key);
                match desired {
                    DesiredAddress::Address(address) => current == [address],
                    DesiredAddress::Offline => current.is_empty(),
                    DesiredAddress::Keep => true,
                }
            }
        }
    }

    /// Adds an update to the queue.
    pub(super) fn enqueue(
        &self,
        key: RrSetKey,
        desired: DesiredAddress<IpAddr>,
        update: &HostnameUpdate,
    ) -> oneshot::Receiver<UpdateOutcome> {
        let (sender, receiver) = oneshot::channel();
        let mut queue = lock(&self.queue);
        lock(&self.pending_keys).insert(key.clone());
        let identity = update.identity.clone();
        queue.push(QueuedUpdate { key, desired, identity, sender, queued_at: Instant::now() });
        drop(queue);
        self.wake_up.notify_one();
        receiver
    }

    /// Takes all updates from the queue, for a task that keeps pending updates elsewhere.
    pub(super) fn take_all(&self) -> Vec<QueuedUpdate> {
        let mut queue = lock(&self.queue);
        lock(&self.pending_keys).clear();
        std::mem::take(&mut *queue)
    }

    /// Updates the set of records that are queued or pending.
    fn update_pending_keys<'k>(&self, pending: impl Iterator<Item = &'k RrSetKey>) {
        let queue = lock(&self.queue);
        let queued = queue.iter().map(|ask| ask.key.clone());
        *lock(&self.pending_keys) = queued.chain(pending.cloned()).collect();
    }

    /// The status of the zone.
    pub(super) fn status(&self) -> ZoneQueueStatus {
        ZoneQueueStatus {
            pending_updates: self.pending_count.load(Ordering::Relaxed),
            rounds: self.rounds.load(Ordering::Relaxed),
            up_to_date_records: lock(&self.up_to_date).len(),
            fault: lock(&self.fault).clone(),
        }
    }

    pub(super) fn context(&self) -> Arc<ZoneContext> {
        Arc::clone(&lock(&self.context))
    }
}

/// The task that processes the queue.
struct Worker {
    queue: Arc<ZoneQueue>,
    pending: BTreeMap<RrSetKey, PendingUpdate>,
    cooldown: UpdateCooldown,
    /// The fault that caused the cooldown of the whole zone.
    fault: Option<Fault>,
    state: StateHandle,
    pending_file: Option<PendingUpdatesFile>,
    /// Outcomes that are sent to the clients after the state has been saved.
    answers: Vec<(oneshot::Sender<UpdateOutcome>, UpdateOutcome)>,
    log_sender: mpsc::UnboundedSender<LogEvent>,
    last_cleanup: Instant,
    /// The context of the last round, which may have left a session at the provider open, and when to end it.
    session: Option<(Arc<ZoneContext>, Instant)>,
}

impl Worker {
    fn open(
        queue: Arc<ZoneQueue>,
        folder: Option<PathBuf>,
        log_sender: mpsc::UnboundedSender<LogEvent>,
    ) -> Self {
        let mut worker = Self {
            queue,
            pending: BTreeMap::new(),
            cooldown: UpdateCooldown::default(),
            fault: None,
            state: StateHandle::default(),
            pending_file: None,
            answers: Vec::new(),
            log_sender,
            last_cleanup: Instant::now(),
            session: None,
        };
        let Some(folder) = folder else { return worker };
        let LoadedState { file, saved_state, warning } = StateFile::open(&folder);
        if let Some(warning) = warning {
            worker.notice(warning.to_string());
        }
        worker.state = StateHandle::new(saved_state, file);
        let (file, updates) = PendingUpdatesFile::open(&folder);
        worker.pending_file = Some(file);
        match updates {
            Ok(updates) => worker.resume(updates),
            Err(reason) => worker.notice(reason),
        }
        worker
    }

    fn resume(&mut self, updates: ResumableUpdates) {
        for (key, update) in updates {
            let pending = PendingUpdate {
                desired: update.desired,
                identity: update.identity,
                cooldown: UpdateCooldown::default(),
                fault: None,
                senders: Vec::new(),
            };
            self.pending.insert(key, pending);
        }
        self.queue.wake_up.notify_one();
    }

    fn notice(&self, text: String) {
        // The receiver is closed when the program ends.
        let _heard = self.log_sender.send(LogEvent::Notice(text));
    }

    async fn run(mut self) {
        loop {
            self.wait().await;
            if self.queue.ended.load(Ordering::Acquire) {
                // Updates that arrived during the last round continue after the next start.
                self.take_queued();
                self.save_and_answer().await;
                self.end_session().await;
                break;
            }
            if self.session.as_ref().is_some_and(|(_, end)| *end <= Instant::now()) {
                self.end_session().await;
            }
            if self.queue.reconfigured.swap(false, Ordering::AcqRel) {
                self.end_session().await;
                self.cooldown.reset();
                self.pending.values_mut().for_each(|pending| pending.cooldown.reset());
            }
            self.take_queued();
            self.drop_unpermitted();
            let due = self.due();
            self.save_and_answer().await;
            if due.is_empty() {
                continue;
            }
            let context = self.queue.context();
            let desired = due.iter().map(|key| (key.clone(), self.pending[key].desired)).collect();
            let round = zone_round::ZoneRound {
                zone: &self.queue.zone,
                context: &context,
                state: &self.state,
                now: dynflare_engine::now(),
            };
            let results = round.run(desired).await;
            self.session = Some((Arc::clone(&context), Instant::now() + SESSION_IDLE_TIMEOUT));
            if let Some(warning) = self.state.take_warning() {
                self.notice(warning.to_string());
            }
            self.queue.rounds.fetch_add(1, Ordering::Relaxed);
            if self.pending_file.is_none() && self.last_cleanup.elapsed() > CLEANUP_INTERVAL {
                zone_round::forget_old_changes(&mut self.state.lock(), dynflare_engine::now());
                self.last_cleanup = Instant::now();
            }
            self.apply_results(results);
            self.save_and_answer().await;
        }
    }

    /// Ends the session that the last round may have left open.
    async fn end_session(&mut self) {
        if let Some((context, _)) = self.session.take()
            && let Some(adapter) = context.accounts.get(&context.account)
        {
            adapter.close().await;
        }
    }

    /// Waits until an update is due, or until the session must end.
    async fn wait(&self) {
        if self.pending.values().any(|pending| pending.cooldown.until().is_none())
            && self.cooldown.until().is_none()
        {
            return;
        }
        let cooldowns = self.pending.values().filter_map(|pending| pending.cooldown.until());
        let next: Option<Instant> = match self.cooldown.until() {
            _ if self.pending.is_empty() => None,
            Some(until) => Some(until),
            None => cooldowns.min(),
        };
        let session_end = self.session.as_ref().map(|(_, end)| *end);
        let next = next.into_iter().chain(session_end).min();
        let wake_up = self.queue.wake_up.notified();
        match next {
            None => wake_up.await,
            Some(until) => tokio::select! {
                () = wake_up => {}
                () = sleep_until(until) => {}
            },
        }
    }

    /// Takes the updates from the queue. If there are several for one record, the last one counts, and all
    /// clients get its outcome.
    fn take_queued(&mut self) {
        let updates = std::mem::take(&mut *lock(&self.queue.queue));
        let context = self.queue.context();
        let mut capacity: HashMap<DomainName, usize> = HashMap::new();
        for QueuedUpdate { key, desired, identity, sender, queued_at: _ } in updates {
            if let Some(HostnamePattern::Subdomains { parent, .. }) =
                context.permissions.allow(&identity, &key)
                && !self.has_name(&context, &key.name)
            {
                let remaining =
                    capacity.entry(parent.clone()).or_insert_with(|| self.room_below(&context, parent));
                let Some(less) = remaining.checked_sub(1) else {
                    let reason = format!(
                        "there are already {MAX_NAMES_BELOW} names below {parent}, which is the limit"
                    );
                    self.answers.push((sender, UpdateOutcome::Refused(UpdateRefusal::Rejected(reason))));
                    continue;
                };
                *remaining = less;
            }
            let zone_fault = self.cooldown.until().and(self.fault.clone());
            let pending = self.pending.entry(key).or_insert_with(|| PendingUpdate {
                desired,
                identity: identity.clone(),
                cooldown: UpdateCooldown::default(),
                fault: None,
                senders: Vec::new(),
            });
            if pending.desired != desired {
                pending.desired = desired;
                pending.cooldown.reset();
            }
            pending.identity = identity;
            let record_fault = pending.cooldown.until().and(pending.fault.clone());
            match zone_fault.or(record_fault) {
                // During a cooldown, a repeated update gets the previous fault without an API call.
                Some(fault) => self.answers.push((sender, UpdateOutcome::Postponed(fault))),
                None => pending.senders.push(sender),
            }
        }
    }

    /// Whether a name exists in a local zone or has a pending update.
    fn has_name(&self, context: &ZoneContext, name: &DomainName) -> bool {
        Family::BOTH.into_iter().any(|family| {
            let key = RrSetKey { name: name.clone(), rtype: RecordType::from(family) };
            let exists = match &context.up_to_date_check {
                UpToDateCheck::LocalZone(reader) => !reader.addresses(&key).is_empty(),
                UpToDateCheck::EarlierRounds => false,
            };
            exists || self.pending.contains_key(&key)
        })
    }

    /// How many more names are allowed below a wildcard. Names at an external provider are not counted,
    /// because the provider has its own limit.
    fn room_below(&self, context: &ZoneContext, above: &DomainName) -> usize {
        let zone = &self.queue.zone;
        let existing = match &context.up_to_date_check {
            UpToDateCheck::LocalZone(reader) => {
                reader.count_names_below(if above.is_within(zone) { above } else { zone }, MAX_NAMES_BELOW)
            }
            UpToDateCheck::EarlierRounds => 0,
        };
        let pending: HashSet<&DomainName> = self.pending.keys().map(|key| &key.name).collect();
        let pending = pending.into_iter().filter(|name| name.is_within(above)).count();
        MAX_NAMES_BELOW.saturating_sub(existing + pending)
    }

    /// Drops updates that are no longer permitted: the account was removed, has other credentials or may not
    /// update the name.
    fn drop_unpermitted(&mut self) {
        let context = self.queue.context();
        let removed = self
            .pending
            .iter()
            .filter(|(key, pending)| context.permissions.allow(&pending.identity, key).is_none());
        let removed: Vec<RrSetKey> = removed.map(|(key, _)| key.clone()).collect();
        for key in removed {
            let reason = "the account was removed, has new credentials, or may no longer update this name";
            self.answer(&key, &UpdateOutcome::Refused(UpdateRefusal::Rejected(reason.to_owned())));
        }
    }

    /// The records to update now.
    fn due(&self) -> Vec<RrSetKey> {
        if self.cooldown.until().is_some() {
            return Vec::new();
        }
        let due = self.pending.iter().filter(|(_, pending)| pending.cooldown.until().is_none());
        due.take(MAX_UPDATES_PER_ROUND).map(|(key, _)| key.clone()).collect()
    }

    /// Processes the results of a round.
    fn apply_results(&mut self, results: Vec<ZoneRoundRecord>) {
        let mut zone_retry: Option<RetryReason> = None;
        let local = matches!(self.queue.context().up_to_date_check, UpToDateCheck::LocalZone(_));
        let log_sender = self.log_sender.clone();
        let queue = Arc::clone(&self.queue);
        let mut log = RoundLog::new(&queue.zone, &log_sender, !local);
        for ZoneRoundRecord { key, desired, outcome, event } in results {
            let is_done = matches!(outcome, WriteOutcome::Done(_));
            log.record(&outcome, event);
            let mut known = lock(&self.queue.up_to_date);
            if is_done && !local {
                known.note(key.clone(), desired);
            } else {
                known.forget(&key);
            }
            drop(known);
            match outcome {
                WriteOutcome::Done(answer) => self.answer(&key, &answer),
                WriteOutcome::Refused(reason) => self.answer(&key, &UpdateOutcome::Refused(reason)),
                WriteOutcome::Retry(retry) => {
                    if let Some(pending) = self.pending.get_mut(&key) {
                        pending.fault = Some(retry.fault.clone());
                        let answer = UpdateOutcome::Postponed(retry.fault.clone());
                        self.answers.extend(pending.senders.drain(..).map(|sender| (sender, answer.clone())));
                        if retry.scope == RetryScope::Name {
                            pending.cooldown.failed(&retry, dynflare_engine::seed());
                        } else {
                            zone_retry.get_or_insert(retry);
                        }
                    }
                }
            }
        }
        log.finish();
        match &zone_retry {
            Some(retry) => self.cooldown.failed(retry, dynflare_engine::seed()),
            None => self.cooldown.reset(),
        }
        self.fault = zone_retry.map(|retry| retry.fault);
    }

    /// Finishes an update. If all of its clients have disconnected, the outcome is added to the audit log.
    fn answer(&mut self, key: &RrSetKey, outcome: &UpdateOutcome) {
        let Some(pending) = self.pending.remove(key) else { return };
        if pending.senders.iter().all(oneshot::Sender::is_closed)
            && let Some(audit) = self.queue.context().audit_log.upgrade()
            && let Some(entry) =
                AuditEntry::for_postponed_update(&pending.identity, key, pending.desired, outcome)
        {
            audit.note(entry);
        }
        self.answers.extend(pending.senders.into_iter().map(|sender| (sender, outcome.clone())));
    }

    /// Saves the pending updates, then sends the outcomes to the clients.
    async fn save_and_answer(&mut self) {
        self.queue.pending_count.store(self.pending.len() as u64, Ordering::Relaxed);
        let first_fault = || self.pending.values().find_map(|pending| pending.fault.clone());
        *lock(&self.queue.fault) =
            self.fault.clone().filter(|_| !self.pending.is_empty()).or_else(first_fault);
        self.queue.update_pending_keys(self.pending.keys());
        if let Some(mut file) = self.pending_file.take() {
            let updates = pending_file::to_resumable_updates(&self.pending);
            let written = tokio::task::spawn_blocking(move || {
                let written = file.write(updates);
                (file, written)
            });
            match written.await {
                Ok((file, written)) => {
                    self.pending_file = Some(file);
                    if let Err(reason) = written {
                        self.notice(format!(
                            "{reason}; pending updates will be lost if the server stops now"
                        ));
                    }
                }
                Err(_) => self
                    .notice("pending updates are no longer saved, because of an internal error".to_owned()),
            }
        }
        for (sender, outcome) in self.answers.drain(..) {
            // The client may have disconnected.
            let _heard = sender.send(outcome);
        }
    }
}
