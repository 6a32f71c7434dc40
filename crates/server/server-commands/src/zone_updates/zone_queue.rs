//! The update queue of one zone, and the task that processes it in rounds.

use crate::zone_updates::ZoneContext;
use crate::zone_updates::cooldown::UpdateCooldown;
use crate::zone_updates::outcome::{RetryScope, WriteOutcome};
use crate::zone_updates::pending_file::PendingUpdatesFile;
use crate::zone_updates::round_log::log_round;
use crate::zone_updates::session::ZoneSession;
use crate::zone_updates::shared_zone::SharedZone;
use crate::zone_updates::unsettled::UnsettledWrites;
use crate::zone_updates::up_to_date::UpToDateRecords;
use crate::zone_updates::zone_round::{self, OpenUpdate, ZoneRound, ZoneRoundRecord};
use arc_swap::ArcSwap;
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_ddns_server::database::RequestedUpdate;
use dynflare_ddns_server::update::handler::{UpdateOutcome, UpdateRefusal, ZoneQueueStatus};
use dynflare_engine::state::StateHandle;
use dynflare_engine::state_file::{LoadedState, StateFile};
use dynflare_net::system::worker::essential;
use dynflare_report::event::LogEvent;
use dynflare_server_settings::NamePattern;
use parking_lot::Mutex;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::{Notify, mpsc, oneshot};
use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::{Instant, sleep_until};

/// How often old changes are removed from memory. Only needed for zones whose state is not saved.
const CLEANUP_INTERVAL: Duration = Duration::from_secs(60);

/// The maximum number of names below a wildcard, which protects the memory against mistakes and
/// attacks.
const MAX_NAMES_BELOW: usize = 10_000;

/// The maximum number of records in one round. The others wait for the next one.
const MAX_UPDATES_PER_ROUND: usize = 1024;

/// The queue and the status of one zone.
pub(super) struct ZoneQueue {
    pub(super) zone: DomainName,
    context: ArcSwap<ZoneContext>,
    records: Mutex<QueueRecords>,
    pub(super) status: Mutex<ZoneQueueStatus>,
    log_sender: mpsc::UnboundedSender<LogEvent>,
    pub(super) wake_up: Notify,
    pub(super) reconfigured: AtomicBool,
    pub(super) ended: AtomicBool,
    worker: Mutex<Option<JoinHandle<()>>>,
}

/// What clients and the task both need to know about the records.
#[derive(Default)]
struct QueueRecords {
    queued: Vec<QueuedUpdate>,
    /// The records that are queued or pending.
    pending_keys: HashSet<RrSetKey>,
    up_to_date: UpToDateRecords,
}

/// A queued update of one record, whose client is waiting for the outcome.
pub(super) struct QueuedUpdate {
    pub(super) request: RequestedUpdate,
    pub(super) sender: oneshot::Sender<UpdateOutcome>,
    pub(super) queued_at: Instant,
}

/// An update that is not written yet, as far as is known, or whose record must be checked again.
struct PendingUpdate {
    update: OpenUpdate,
    /// Whether it only waits for the next check.
    is_written: bool,
    cooldown: UpdateCooldown,
    fault: Option<Fault>,
    senders: Vec<oneshot::Sender<UpdateOutcome>>,
}

impl PendingUpdate {
    fn new(update: OpenUpdate) -> Self {
        Self {
            update,
            is_written: false,
            cooldown: UpdateCooldown::default(),
            fault: None,
            senders: Vec::new(),
        }
    }
}

impl ZoneQueue {
    /// Starts the task, which first resumes the pending updates of earlier runs. Needs a tokio
    /// runtime.
    pub(super) fn start_worker(
        zone: DomainName,
        context: ZoneContext,
        folder: Option<PathBuf>,
        log_sender: mpsc::UnboundedSender<LogEvent>,
    ) -> Arc<Self> {
        // For a zone of the local name server, a successful write is durable, so no state is saved
        // here.
        let folder = if context.local_zone.is_some() { None } else { folder };
        let queue = Arc::new(Self {
            zone,
            context: ArcSwap::from_pointee(context),
            records: Mutex::default(),
            status: Mutex::default(),
            log_sender,
            wake_up: Notify::new(),
            reconfigured: AtomicBool::new(false),
            ended: AtomicBool::new(false),
            worker: Mutex::default(),
        });

        let worker = match queue.context().database.clone() {
            Some(database) => {
                tokio::spawn(essential(SharedZone::new(Arc::clone(&queue), database).run()))
            }
            None => tokio::spawn(essential(Worker::open(Arc::clone(&queue), folder).run())),
        };
        *queue.worker.lock() = Some(worker);
        queue
    }

    /// Whether the updates are stored at the same place as with other settings.
    pub(super) fn has_database_of(&self, context: &ZoneContext) -> bool {
        self.context().database.as_ref().map(Arc::as_ptr)
            == context.database.as_ref().map(Arc::as_ptr)
    }

    /// Replaces the settings.
    pub(super) fn reconfigure(&self, context: ZoneContext) {
        self.context.store(Arc::new(context));
        self.records.lock().up_to_date = UpToDateRecords::default();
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
        let worker = self.worker.lock().take();
        if let Some(worker) = worker {
            // It only fails if the runtime is ending.
            let _ended = worker.await;
        }
    }

    /// Whether a record is known to have the wanted value. This is unknown while another update of
    /// the record is queued or pending.
    pub(super) fn is_record_up_to_date(&self, key: &RrSetKey, address: Option<IpAddr>) -> bool {
        let context = self.context();
        let records = self.records.lock();
        // Another instance may have changed a record in a shared database.
        if context.database.is_some() || records.pending_keys.contains(key) {
            return false;
        }
        match &context.local_zone {
            Some(reader) => reader.addresses(key) == address.as_slice(),
            None => records.up_to_date.is_up_to_date(key, address, context.audit_interval),
        }
    }

    /// Adds an update to the queue.
    pub(super) fn enqueue(&self, request: RequestedUpdate) -> oneshot::Receiver<UpdateOutcome> {
        let (sender, receiver) = oneshot::channel();
        let mut records = self.records.lock();
        records.pending_keys.insert(request.key.clone());
        records.queued.push(QueuedUpdate { request, sender, queued_at: Instant::now() });
        self.wake_up.notify_one();
        receiver
    }

    /// Takes all updates from the queue, for a task that keeps pending updates elsewhere.
    pub(super) fn take_all(&self) -> Vec<QueuedUpdate> {
        std::mem::take(&mut *self.records.lock()).queued
    }

    /// Updates the set of records that are queued or pending.
    fn update_pending_keys<'k>(&self, pending: impl Iterator<Item = &'k RrSetKey>) {
        let records = &mut *self.records.lock();
        let queued = records.queued.iter().map(|update| update.request.key.clone());
        records.pending_keys = queued.chain(pending.cloned()).collect();
    }

    pub(super) fn context(&self) -> Arc<ZoneContext> {
        self.context.load_full()
    }

    pub(super) fn log(&self, event: LogEvent) {
        // The receiver is closed when the program ends.
        let _heard = self.log_sender.send(event);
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
    last_cleanup: Instant,
    session: ZoneSession,
}

impl Worker {
    fn open(queue: Arc<ZoneQueue>, folder: Option<PathBuf>) -> Self {
        let mut worker = Self {
            queue,
            pending: BTreeMap::new(),
            cooldown: UpdateCooldown::default(),
            fault: None,
            state: StateHandle::default(),
            pending_file: None,
            answers: Vec::new(),
            last_cleanup: Instant::now(),
            session: ZoneSession::default(),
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

    fn resume(&mut self, updates: Vec<OpenUpdate>) {
        for mut update in updates {
            // The last process may have ended during a write.
            update.unsettled.get_or_insert(UnsettledWrites::new(dynflare_engine::now()));
            self.pending.insert(update.request.key.clone(), PendingUpdate::new(update));
        }
        self.queue.wake_up.notify_one();
    }

    fn notice(&self, text: String) {
        self.queue.log(LogEvent::Notice(text));
    }

    async fn run(mut self) {
        loop {
            self.wait().await;
            if self.queue.ended.load(Ordering::Acquire) {
                // Updates that arrived during the last round continue after the next start.
                self.take_queued();
                self.save_and_answer().await;
                self.session.end().await;
                break;
            }

            if self.session.is_idle() {
                self.session.end().await;
            }
            if self.queue.reconfigured.swap(false, Ordering::AcqRel) {
                self.session.end().await;
                self.cooldown.reset();
                for pending in self.pending.values_mut() {
                    pending.cooldown.reset();
                }
            }

            self.take_queued();
            self.drop_unpermitted();
            let due = self.due();
            self.save_and_answer().await;
            if due.is_empty() {
                continue;
            }

            let context = self.queue.context();
            let now = dynflare_engine::now();
            let round =
                ZoneRound { zone: &self.queue.zone, context: &context, state: &self.state, now };
            let results = round.run(due).await;
            self.session.extend(&context);
            if let Some(warning) = self.state.take_warning() {
                self.notice(warning.to_string());
            }
            self.queue.status.lock().rounds += 1;

            if self.pending_file.is_none() && self.last_cleanup.elapsed() > CLEANUP_INTERVAL {
                zone_round::forget_old_changes(&mut self.state.lock(), dynflare_engine::now());
                self.last_cleanup = Instant::now();
            }

            self.apply_results(results);
            self.save_and_answer().await;
        }
    }

    /// Waits until an update is due, or until the session must end.
    async fn wait(&self) {
        // Each cooldown is only looked at once, because it can end in between.
        let earliest = self.pending.values().map(|pending| pending.cooldown.until()).min();
        let next: Option<Instant> = match (earliest, self.cooldown.until()) {
            (None, _) => None,
            (Some(_), Some(until)) | (Some(Some(until)), None) => Some(until),
            (Some(None), None) => return,
        };
        let next = next.into_iter().chain(self.session.deadline()).min();
        tokio::select! {
            () = self.queue.wake_up.notified() => {}
            () = sleep_until(next.unwrap_or_else(Instant::now)), if next.is_some() => {}
        }
    }

    /// Takes the updates from the queue. If there are several for one record, the last one counts,
    /// and all clients get its outcome.
    fn take_queued(&mut self) {
        let updates = std::mem::take(&mut self.queue.records.lock().queued);
        let context = self.queue.context();
        let mut capacity: HashMap<DomainName, usize> = HashMap::new();
        for QueuedUpdate { request, sender, queued_at: _ } in updates {
            if let Some(NamePattern::Subdomains(parent)) =
                context.permissions.allow(&request.identity, &request.key)
                && !self.has_name(&context, &request.key.name)
            {
                let remaining = capacity
                    .entry(parent.clone())
                    .or_insert_with(|| self.room_below(&context, parent));
                let Some(less) = remaining.checked_sub(1) else {
                    let reason = format!(
                        "there are already {MAX_NAMES_BELOW} hostnames below {parent}, which is \
                         the limit"
                    );
                    self.answers
                        .push((sender, UpdateOutcome::Refused(UpdateRefusal::Rejected(reason))));
                    continue;
                };
                *remaining = less;
            }

            let zone_fault = self.cooldown.until().and(self.fault.clone());
            let new =
                || PendingUpdate::new(OpenUpdate { request: request.clone(), unsettled: None });
            let pending = self.pending.entry(request.key.clone()).or_insert_with(new);
            if std::mem::take(&mut pending.is_written)
                || pending.update.request.address != request.address
            {
                pending.cooldown.reset();
            }
            pending.update.request = request;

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
            let exists = context
                .local_zone
                .as_ref()
                .is_some_and(|reader| !reader.addresses(&key).is_empty());
            exists || self.pending.contains_key(&key)
        })
    }

    /// How many more names are allowed below a wildcard. Names at an external provider are not
    /// counted, because the provider has its own limit.
    fn room_below(&self, context: &ZoneContext, above: &DomainName) -> usize {
        let parent = if above.is_within(&self.queue.zone) { above } else { &self.queue.zone };
        let existing = context
            .local_zone
            .as_ref()
            .map_or(0, |reader| reader.count_names_below(parent, MAX_NAMES_BELOW));
        let pending: HashSet<&DomainName> = self.pending.keys().map(|key| &key.name).collect();
        let pending = pending.into_iter().filter(|name| name.is_within(above)).count();
        MAX_NAMES_BELOW.saturating_sub(existing + pending)
    }

    /// Drops updates that are no longer permitted: the account was removed, has other credentials
    /// or may not update the name.
    fn drop_unpermitted(&mut self) {
        let context = self.queue.context();
        let removed = self.pending.iter().filter(|(key, pending)| {
            context.permissions.allow(&pending.update.request.identity, key).is_none()
        });
        let removed: Vec<RrSetKey> = removed.map(|(key, _)| key.clone()).collect();
        for key in removed {
            self.finish(&key, &WriteOutcome::no_permission());
        }
    }

    /// The records to update now.
    fn due(&self) -> Vec<OpenUpdate> {
        if self.cooldown.until().is_some() {
            return Vec::new();
        }
        let due = self.pending.values().filter(|pending| pending.cooldown.until().is_none());
        due.take(MAX_UPDATES_PER_ROUND).map(|pending| pending.update.clone()).collect()
    }

    /// Processes the results of a round.
    fn apply_results(&mut self, results: Vec<ZoneRoundRecord>) {
        let is_local = self.queue.context().local_zone.is_some();
        log_round(&self.queue, &results, !is_local);

        let zone_fault = zone_round::zone_fault(&results).map(|(reason, _)| reason);
        match &zone_fault {
            Some(reason) => self.cooldown.failed(reason),
            None => self.cooldown.reset(),
        }
        self.fault = zone_fault.map(|reason| reason.fault);

        for ZoneRoundRecord { update, outcome, .. } in results {
            let key = update.request.key.clone();
            if matches!(outcome, WriteOutcome::Done(_)) && !is_local {
                self.queue.records.lock().up_to_date.note(key.clone(), update.request.address);
            } else {
                self.queue.records.lock().up_to_date.forget(&key);
            }

            if let WriteOutcome::Retry(reason) = &outcome
                && let Some(pending) = self.pending.get_mut(&key)
            {
                pending.update = update;
                pending.fault = Some(reason.fault.clone());
                self.answers
                    .extend(pending.senders.drain(..).map(|sender| (sender, outcome.answer())));
                if reason.scope == RetryScope::Name {
                    pending.cooldown.failed(reason);
                }
                continue;
            }

            self.finish(&key, &outcome);
            if let Some(writes) = &update.unsettled {
                let cooldown = UpdateCooldown::lasting(writes.next_check(dynflare_engine::now()));
                self.pending.insert(
                    key,
                    PendingUpdate { is_written: true, cooldown, ..PendingUpdate::new(update) },
                );
            }
        }
    }

    /// Finishes an update. If all of its clients have disconnected, the outcome is added to the
    /// audit log.
    fn finish(&mut self, key: &RrSetKey, outcome: &WriteOutcome) {
        let Some(pending) = self.pending.remove(key) else { return };
        if pending.senders.iter().all(oneshot::Sender::is_closed) {
            self.queue.context().note_late_outcome(&pending.update.request, outcome);
        }
        self.answers.extend(pending.senders.into_iter().map(|sender| (sender, outcome.answer())));
    }

    /// Why updates are pending: the fault of the zone, or else the first one of a record.
    fn pending_fault(&self) -> Option<Fault> {
        if self.pending.is_empty() {
            return None;
        }
        self.fault
            .clone()
            .or_else(|| self.pending.values().find_map(|pending| pending.fault.clone()))
    }

    /// Saves the pending updates, then sends the outcomes to the clients.
    async fn save_and_answer(&mut self) {
        let unwritten = self.pending.values().filter(|pending| !pending.is_written);
        self.queue.status.lock().pending_updates = unwritten.count() as u64;
        self.queue.status.lock().fault = self.pending_fault();
        self.queue.update_pending_keys(self.pending.keys());

        if let Some(mut file) = self.pending_file.take() {
            let updates = self.pending.values().map(|pending| pending.update.clone()).collect();
            let write = move || {
                let written = file.write(updates);
                (written, file)
            };
            if let Ok((written, file)) = spawn_blocking(write).await {
                self.pending_file = Some(file);
                if let Err(reason) = written {
                    self.notice(format!(
                        "{reason}; pending updates will be lost if the server stops now"
                    ));
                }
            } else {
                self.notice(
                    "pending updates are no longer saved, because of an internal error".to_owned(),
                );
            }
        }

        for (sender, outcome) in self.answers.drain(..) {
            // The client may have disconnected.
            let _heard = sender.send(outcome);
        }
    }
}
