//! The loop of the daemon: waits for events, passes them to the scheduler and executes its actions.
//!
//! The loop makes no decisions. Rounds, confirmations, questions of the sentinel and loading the
//! configuration run in separate tasks, so that they never block it.

mod reload;
mod replica;
mod services;
mod shutdown;
mod triggers;

use super::actions::ConfigLoadResult;
use super::clock::DaemonClock;
use super::confirmation::{ConfirmationResults, Confirmations};
use super::dependencies::{DaemonDependencies, RoundEvent};
use super::last_attempts::LastAttempts;
use super::lease::Replica;
use super::recorder::{self, RecordNews};
use super::shared_state::SharedState;
use super::status_tracker::StatusTracker;
use super::translate;
use super::trigger::{self, Sentinel};
use dynflare_config::Settings;
use dynflare_config::round_setup::{self, RoundSetup};
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::{
    AttemptOutcome, DaemonEvent, DetectionPath, ReadPolicy, RoundCause, RoundReport, RoundTrigger, Scheduler,
    SchedulerAction,
};
use dynflare_engine::confirm::Confirmer;
use dynflare_engine::round::{Interrupt, LateResultSender, ManagedRecord, RoundOutcome};
use dynflare_engine::state_file::StateFileWarning;
use dynflare_provider::RequestBudgets;
use dynflare_report::clean::Cleaner;
use dynflare_report::event::{LogEvent, RecordEvent, RecordOutcome};
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::status::{DaemonStatus, RoundStatus};
use dynflare_report::words::pluralize;
use services::{ServiceProblems, ServiceReports};
use std::net::IpAddr;
use std::slice;
use std::sync::Arc;
use tokio::sync::{mpsc, watch};
use tokio::task::{JoinError, JoinHandle, JoinSet};
use tokio::time::{Instant, sleep_until};

/// A running round.
struct RoundTask {
    task: JoinHandle<RoundOutcome>,
    /// Interrupts the address detection. Records without an agreed address then do not count as failed.
    interrupt: Interrupt,
    /// The indexes of the records, in the order of the round.
    records: Vec<usize>,
    cause: RoundCause,
    started: Instant,
}

/// The results of the background tasks.
enum BackgroundOutcome {
    Loaded(Box<ConfigLoadResult>),
    SentinelAnswered(DetectionPath, Option<IpAddr>),
    Withdrawn(Option<Box<RoundOutcome>>),
    /// The loop does not have to react.
    None,
}

/// What ended the wait of the loop.
enum WakeUp {
    Event(DaemonEvent),
    RoundEnded(Box<Result<RoundOutcome, JoinError>>),
    LateResults(Vec<RecordEvent>),
    Background(BackgroundOutcome),
    Confirmed(ConfirmationResults),
    ReplicaChanged,
    WatchersChanged,
    Watchdog,
}

/// Why the configuration is loaded again.
#[derive(Clone, Copy, Debug, Default)]
struct ReloadState {
    /// Whether the user has requested it and expects a message about the result.
    is_requested: bool,
    /// Whether the configuration has to be read. Otherwise, only the services have changed.
    is_config_changed: bool,
}

/// The state of the daemon.
pub(super) struct Daemon {
    pub(super) dependencies: DaemonDependencies,
    pub(super) settings: Settings,
    pub(super) cleaner: Cleaner,
    setup: RoundSetup,
    sentinel: Arc<Sentinel>,
    budgets: RequestBudgets,
    scheduler: Scheduler,
    clock: DaemonClock,
    tracker: StatusTracker,
    state: SharedState,
    last_attempts: LastAttempts,
    lift_suspensions: bool,
    reload: ReloadState,
    service_reports: ServiceReports,
    /// The problems with services that have been reported.
    service_problems: ServiceProblems,
    running: Option<RoundTask>,
    /// Whether a new status must be sent to the receiver of round events.
    round_report_due: bool,
    /// Outcomes of records that are logged once the time of the next attempt is known.
    unreported: Vec<(usize, LogEvent)>,
    /// The changes of the current round that are not in the history yet.
    unpublished: Vec<HistoryEvent>,
    /// Receives the outcomes of slow providers after the round has ended.
    late_sender: LateResultSender,
    late_results: mpsc::UnboundedReceiver<Vec<RecordEvent>>,
    /// The records that are being deleted at shutdown.
    withdrawing: Vec<ManagedRecord>,
    /// The records that were being written when their round was cancelled.
    unconfirmed: Vec<ManagedRecord>,
    background: JoinSet<BackgroundOutcome>,
    confirmations: Confirmations,
    snapshot: watch::Sender<Arc<DaemonStatus>>,
}

impl Daemon {
    /// Creates the daemon without sending any requests.
    pub(super) fn new(
        mut settings: Settings,
        dependencies: DaemonDependencies,
    ) -> (Self, watch::Receiver<Arc<DaemonStatus>>) {
        let state = SharedState::new(dependencies.state.clone());
        services::restore(&mut settings, &mut state.get());
        let budgets = RequestBudgets::new();
        let setup = RoundSetup::new(&settings, &budgets);
        let sentinel = Arc::new(sentinel(&settings, &setup));
        let clock = DaemonClock::start(dependencies.wall_clock);
        let now = clock.now();
        let scheduler =
            Scheduler::new(translate::scheduler_settings(&settings, &setup), now, dependencies.seed)
                .with_incidents(&state.get().troubles, now);
        let mut tracker = StatusTracker::new(now.wall);
        tracker.configure(&settings, &setup.records, &state.get(), now.wall);
        let (late_sender, late_results) = mpsc::unbounded_channel();
        let status = tracker.status(&scheduler, now);
        let (snapshot, receiver) = watch::channel(status);
        let confirmer = Confirmer::new(setup.network().clone(), dependencies.confirmation_settings.clone());
        let daemon = Self {
            dependencies,
            cleaner: Cleaner::new(settings.secrets()),
            settings,
            setup,
            sentinel,
            budgets,
            scheduler,
            clock,
            tracker,
            state,
            last_attempts: LastAttempts::default(),
            lift_suspensions: false,
            reload: ReloadState::default(),
            service_reports: ServiceReports::default(),
            service_problems: ServiceProblems::default(),
            running: None,
            round_report_due: false,
            unreported: Vec::new(),
            unpublished: Vec::new(),
            late_sender,
            late_results,
            withdrawing: Vec::new(),
            unconfirmed: Vec::new(),
            background: JoinSet::new(),
            confirmations: Confirmations::new(confirmer),
            snapshot,
        };
        (daemon, receiver)
    }

    /// Runs until the daemon is stopped.
    pub(super) async fn run(mut self) {
        let mut event = DaemonEvent::Tick;
        let (version, records) = (env!("CARGO_PKG_VERSION"), pluralize(self.setup.records.len(), "record"));
        self.report(&LogEvent::Lifecycle(format!("dynflare {version} started, managing {records}")));
        loop {
            let reported = matches!(event, DaemonEvent::RoundEnded(_) | DaemonEvent::Answered(_));
            // The user may have fixed a problem and reported that to a single run of another process.
            let is_check = matches!(event, DaemonEvent::Tick | DaemonEvent::Noticed(RoundTrigger::Kick));
            if is_check && self.scheduler.has_suspended_record() {
                self.refresh_state();
            }
            let now = self.clock.now();
            let actions = self.scheduler.handle_event(now, event);
            if reported || actions.iter().any(|action| matches!(action, SchedulerAction::Tell(_))) {
                self.tracker.update_saved_incidents(
                    &self.scheduler,
                    &mut self.state.get().troubles,
                    now.wall,
                );
                self.warn(self.state.save_if_changed());
            }
            self.report_records();
            self.notify_incidents(&actions);
            for action in actions {
                if action == SchedulerAction::End {
                    let has_open_writes = self.report_unfinished();
                    self.warn(self.state.save());
                    self.leave(has_open_writes).await;
                    self.setup.close().await;
                    return;
                }
                self.perform(action);
            }
            self.publish_status();
            if std::mem::take(&mut self.round_report_due) && self.tracker.is_complete() {
                let status = self.snapshot.borrow().clone();
                self.notify_round(&RoundEvent::Ended(status));
            }
            event = self.next().await;
        }
    }

    /// Waits for the next event.
    async fn next(&mut self) -> DaemonEvent {
        loop {
            let due = self.scheduler.next_wake_up().map(|due| self.clock.instant_of(due));
            let wake_up = tokio::select! {
                biased;
                () = self.dependencies.service.wait_for_watchdog() => WakeUp::Watchdog,
                trigger = self.dependencies.triggers.recv() => WakeUp::Event(self.triggered(trigger.as_ref())),
                Some(ended) = self.background.join_next() => {
                    // A task that has panicked has no result.
                    WakeUp::Background(ended.unwrap_or(BackgroundOutcome::None))
                }
                results = self.confirmations.next_results(self.setup.records.len()) => WakeUp::Confirmed(results),
                // A late outcome of a round must be processed after the end of the round.
                result = round_result(&mut self.running) => WakeUp::RoundEnded(Box::new(result)),
                Some(events) = self.late_results.recv() => WakeUp::LateResults(events),
                () = watch_results_changed(&mut self.dependencies.watcher_states) => WakeUp::WatchersChanged,
                () = replica_changed(&mut self.dependencies.replica) => WakeUp::ReplicaChanged,
                () = wait_until(due) => WakeUp::Event(DaemonEvent::Tick),
            };
            match wake_up {
                WakeUp::Event(event) => return event,
                WakeUp::RoundEnded(result) => return DaemonEvent::RoundEnded(self.round_ended(*result)),
                WakeUp::LateResults(events) => return self.note_late_results(events),
                WakeUp::Background(BackgroundOutcome::Loaded(config))
                    if self.scheduler.is_loading_config() =>
                {
                    return self.apply_loaded_config(*config);
                }
                // If a configuration is no longer expected, the daemon is already stopping.
                WakeUp::Background(BackgroundOutcome::Loaded(_) | BackgroundOutcome::None) => {}
                WakeUp::Background(BackgroundOutcome::SentinelAnswered(path, address)) => {
                    return DaemonEvent::Sighted(path, address);
                }
                WakeUp::Background(BackgroundOutcome::Withdrawn(outcome)) => {
                    self.finish_withdrawal(outcome);
                    return DaemonEvent::Withdrawn;
                }
                WakeUp::Confirmed(results) => {
                    for (record_key, confirmation) in results {
                        self.tracker.note_confirmation(&record_key, confirmation);
                    }
                    self.publish_status();
                }
                WakeUp::ReplicaChanged => {
                    if let Some(event) = self.note_replica_change() {
                        return event;
                    }
                    self.publish_status();
                }
                WakeUp::Watchdog => self.dependencies.service.alive(),
                WakeUp::WatchersChanged => {
                    self.note_watcher_states();
                    self.publish_status();
                }
            }
        }
    }

    fn perform(&mut self, action: SchedulerAction) {
        match action {
            SchedulerAction::Round { records, cause } => self.start(records, cause),
            SchedulerAction::StopAsking => self.running.iter().for_each(|running| running.interrupt.set()),
            SchedulerAction::DropRound => self.drop_round(),
            SchedulerAction::Ask(path) => self.ask_sentinel(path),
            SchedulerAction::Load => self.load(),
            SchedulerAction::Withdraw => self.withdraw(),
            // The loop has reported them together.
            SchedulerAction::Tell(_) | SchedulerAction::End => {}
        }
    }

    /// Adopts the state and incidents that other processes have saved.
    fn refresh_state(&mut self) {
        self.state.handle.refresh();
        self.scheduler.sync_incidents(&self.state.get().troubles, self.clock.now());
    }

    fn start(&mut self, records: Vec<(usize, ReadPolicy)>, cause: RoundCause) {
        self.unconfirmed.clear();
        self.refresh_state();
        let managed = records.iter().map(|(record, policy)| {
            let mut managed = self.setup.records[*record].clone();
            // Another process may have found in the meantime that the record is not up to date.
            let is_known = *policy == ReadPolicy::IfChanged && self.scheduler.incident(*record).is_none();
            let values = self.tracker.up_to_date_values(*record);
            let values = values.or_else(|| self.last_attempts.values_without_address(&managed));
            managed.up_to_date_rrset = values.filter(|_| is_known);
            managed
        });
        let managed = managed.collect();
        if std::mem::take(&mut self.lift_suspensions) {
            self.state.get().lift_suspensions();
        }
        self.adopt_writer_state();
        let mut round =
            self.setup.round(&self.settings, managed, self.state.handle.clone(), self.round_mode());
        self.notify_round(&RoundEvent::Began);
        let interrupt = round.interrupt.clone();
        round.late_results = Some(self.late_sender.clone());
        let task = tokio::spawn(self.dependencies.actions.round(round, cause));
        let records = records.into_iter().map(|(record, _)| record).collect();
        self.running = Some(RoundTask { task, interrupt, records, cause, started: Instant::now() });
    }

    fn round_ended(&mut self, result: Result<RoundOutcome, JoinError>) -> RoundReport {
        let Some(running) = self.running.take() else { return RoundReport::default() };
        let now = self.clock.now().wall;
        self.round_report_due = true;
        // A round that panicked reports nothing, which the scheduler handles.
        let Ok(round) = result else { return RoundReport::default() };
        let mut report = RoundReport::default();
        for detection in &round.detections {
            self.tracker.note_detection(detection, now, &self.cleaner);
            report.agreed.extend(translate::agreed_opinion(detection));
        }
        for breaker in &round.open_breakers {
            let text = dynflare_report::breakers::describe_open_breaker(breaker, &self.cleaner);
            self.report(&LogEvent::Notice(text));
        }
        let mut events = round.records.into_iter().peekable();
        for record in running.records {
            let event = events.next_if(|event| self.tracker.is_event_of_record(record, event));
            let note = |event| self.note_record(record, event, running.interrupt.is_set());
            let outcome = event.map_or(AttemptOutcome::Unanswered, note);
            if outcome == AttemptOutcome::Unanswered {
                self.tracker.note_awaiting_provider(record, now);
            }
            // Another round or the shutdown follows immediately.
            self.round_report_due &= !(running.interrupt.is_set() && outcome == AttemptOutcome::NotAgreed);
            report.endings.push((record, outcome));
        }
        self.forget_deleted_services(&report);
        self.publish_changes();
        if !self.round_report_due {
            return report;
        }
        let is_success =
            |outcome: AttemptOutcome| outcome.is_up_to_date() || outcome == AttemptOutcome::Unanswered;
        let succeeded = report.endings.iter().all(|(_, outcome)| is_success(*outcome));
        let took_ms = u64::try_from(running.started.elapsed().as_millis()).unwrap_or(u64::MAX);
        let cause = running.cause.as_str().to_owned();
        self.tracker.counters.rounds += 1;
        self.tracker.counters.add_round(took_ms);
        self.tracker.counters.rounds_failed += u64::from(!succeeded);
        self.tracker.round = Some(RoundStatus { at: now, took_ms, cause, fine: succeeded });
        report
    }

    /// Stores the outcome of a record, and reports changes. If the address detection was interrupted, a
    /// record without an agreed address does not count as failed.
    fn note_record(&mut self, record: usize, mut event: RecordEvent, stopped_asking: bool) -> AttemptOutcome {
        self.check_writer(&mut event);
        event.service = self.settings.records.get(record).and_then(|record| record.service.clone());
        let outcome = self.last_attempts.note(&event);
        if stopped_asking && outcome == AttemptOutcome::NotAgreed {
            return outcome;
        }
        let now = self.clock.now().wall;
        let RecordNews { is_new, changes, warnings } =
            recorder::record(&mut self.tracker, &mut self.state.get(), record, &event, now, &self.cleaner);
        if !changes.is_empty() && matches!(event.outcome, RecordOutcome::Changed(..)) {
            self.confirm(&event);
        }
        self.unpublished.extend(changes.into_iter().chain(warnings.iter().cloned()));
        // The replica that makes a pending change logs it.
        if outcome != AttemptOutcome::LeftToWriter {
            let event = Box::new(event);
            self.unreported.push((
                record,
                if is_new { LogEvent::Record(event) } else { LogEvent::RepeatedProblem(event) },
            ));
        }
        // Otherwise, the error already says the same.
        if outcome.is_up_to_date() {
            let log_event = |warning| (record, LogEvent::Incident(Box::new(warning)));
            self.unreported.extend(warnings.into_iter().map(log_event));
        }
        outcome
    }

    /// Stores the outcomes of slow providers.
    fn note_late_results(&mut self, events: Vec<RecordEvent>) -> DaemonEvent {
        self.round_report_due = true;
        let mut outcomes = Vec::new();
        for event in events {
            // The record may have been removed from the configuration.
            if let Some(record) = self.tracker.record_of_event(&event) {
                // If a later round has skipped the record, "not agreed" is outdated, and another round
                // follows.
                let was_skipped = self.scheduler.has_been_skipped(record);
                let outcome = self.note_record(record, event, was_skipped);
                let is_old = was_skipped && outcome == AttemptOutcome::NotAgreed;
                if !outcome.is_up_to_date() && !is_old {
                    self.tracker.note_round_failure();
                }
                outcomes.push((record, outcome));
            }
        }
        self.publish_changes();
        DaemonEvent::Answered(outcomes)
    }

    fn ask_sentinel(&mut self, path: DetectionPath) {
        let answer = self.dependencies.actions.ask(Arc::clone(&self.sentinel), path.clone());
        self.background.spawn(async move { BackgroundOutcome::SentinelAnswered(path, answer.await) });
    }

    fn confirm(&mut self, event: &RecordEvent) {
        if let Some(confirmation) = self.confirmations.start(&self.settings, self.setup.network(), event) {
            self.tracker.note_confirmation(&event.account_rrset_key(), confirmation);
        }
    }

    /// Forwards the start or the end of a round, unless another replica does.
    fn notify_round(&mut self, event: &RoundEvent) {
        if !self.is_standby() {
            (self.dependencies.notify_round)(event);
        }
    }

    /// Logs the notifications of the scheduler and forwards them together, because they may have the same cause.
    fn notify_incidents(&mut self, actions: &[SchedulerAction]) {
        let now = self.clock.now().wall;
        let event = |action: &SchedulerAction| match action {
            SchedulerAction::Tell(notification) => Some(self.tracker.create_history_event(notification, now)),
            _ => None,
        };
        let events: Vec<HistoryEvent> = actions.iter().filter_map(event).collect();
        if events.is_empty() {
            return;
        }
        let log_events: Vec<LogEvent> =
            events.iter().map(|event| LogEvent::Incident(Box::new(event.clone()))).collect();
        (self.dependencies.log_events)(&log_events, &self.cleaner);
        self.publish_events(&events);
    }

    fn report(&self, event: &LogEvent) {
        (self.dependencies.log_events)(slice::from_ref(event), &self.cleaner);
    }

    fn report_records(&mut self) {
        let now = self.clock.now();
        let mut log_events = Vec::new();
        for (record, mut log_event) in std::mem::take(&mut self.unreported) {
            if let LogEvent::Record(event) | LogEvent::RepeatedProblem(event) = &mut log_event {
                let next = self.scheduler.next_try(record);
                event.next_try = next.map(|moment| now.at.until(moment).as_secs().max(1));
            }
            log_events.push(log_event);
        }
        (self.dependencies.log_events)(&log_events, &self.cleaner);
    }

    fn report_record(&self, event: RecordEvent) {
        self.report(&LogEvent::Record(Box::new(event)));
    }

    /// Publishes the changes of a round together, so that the history waits for the disk only once.
    fn publish_changes(&mut self) {
        let changes = std::mem::take(&mut self.unpublished);
        self.publish_events(&changes);
    }

    fn publish_events(&mut self, events: &[HistoryEvent]) {
        if !self.is_standby() {
            (self.dependencies.publish_events)(events, &self.cleaner);
        }
    }

    fn warn(&self, warning: Option<StateFileWarning>) {
        if let Some(warning) = warning {
            self.report(&LogEvent::Notice(warning.to_string()));
        }
    }

    /// Publishes the current status.
    fn publish_status(&mut self) {
        self.tracker.counters.notifications = (self.dependencies.delivery_counts)();
        self.tracker.counters.requests = self.budgets.request_counts();
        self.report_lease_warning();
        self.tracker.lease = self.dependencies.replica.as_ref().map(Replica::status);
        let status = self.tracker.status(&self.scheduler, self.clock.now());
        self.dependencies.service.update(&status);
        self.snapshot.send_replace(status);
    }
}

/// Waits for the end of the running round. Never completes if there is none.
async fn round_result(running: &mut Option<RoundTask>) -> Result<RoundOutcome, JoinError> {
    match running {
        Some(running) => (&mut running.task).await,
        None => std::future::pending().await,
    }
}

/// Waits until the status of a trigger changes. Never completes after the triggers have ended.
async fn watch_results_changed(results: &mut watch::Receiver<super::trigger::WatcherStates>) {
    if results.changed().await.is_err() {
        std::future::pending::<()>().await;
    }
}

/// Waits until another replica becomes the writer, or this one.
async fn replica_changed(replica: &mut Option<Replica>) {
    match replica {
        Some(replica) => replica.changed().await,
        None => std::future::pending().await,
    }
}

async fn wait_until(due: Option<Instant>) {
    match due {
        Some(due) => sleep_until(due).await,
        None => std::future::pending().await,
    }
}

/// Creates the sentinel, which checks the address between rounds.
fn sentinel(settings: &Settings, setup: &RoundSetup) -> Sentinel {
    let mut detection = round_setup::detection_setup(settings, setup.network(), &SavedState::default());
    detection.sources = trigger::sentinel::sources(&settings.pool, settings.general.privacy.value).into();
    Sentinel::new(&detection)
}
