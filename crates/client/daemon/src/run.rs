//! The loop of the daemon: waits for events, passes them to the scheduler and executes its actions.
//!
//! The loop makes no decisions. Rounds, confirmations, questions of the sentinel and loading the
//! configuration run in separate tasks, so that they never block it.

mod credentials;
mod first_screen;
mod forwarded_https;
mod other_addresses;
mod problems;
mod regular_check;
mod reload;
mod replica;
mod round_reports;
mod services;
mod shutdown;
#[cfg(test)]
mod tests;
mod triggers;

use crate::actions::ConfigLoadResult;
use crate::clock::DaemonClock;
use crate::confirmation::{ConfirmationResults, Confirmations};
use crate::dependencies::{DaemonDependencies, RoundEvent};
use crate::late_results::LateResultSender;
use crate::lease::{LeaseStateWriter, Replica};
use crate::record_tracker::SavedWrite;
use crate::recorder::{RecordNews, Recorder};
use crate::translate;
use crate::trigger::{Sentinel, Trigger};
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::lease::LeaseRole;
use dynflare_core::name::DomainName;
use dynflare_core::pacing::millis;
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::{
    AttemptOutcome, DaemonEvent, DetectionPath, ReadPolicy, RoundCause, RoundReport, RoundTrigger,
    Scheduler, SchedulerAction,
};
use dynflare_engine::config_lock::ConfigGuard;
use dynflare_engine::confirm::Confirmer;
use dynflare_engine::detection::DetectionReport;
use dynflare_engine::round::{Interrupt, ManagedRecord, RoundOutcome};
use dynflare_engine::state::StateHandle;
use dynflare_messages::clean::Cleaner;
use dynflare_net::file_versions::FileVersions;
use dynflare_provider::{CredentialPermissions, RequestBudgets};
use dynflare_report::address_notes;
use dynflare_report::breakers::describe_open_breaker;
use dynflare_report::event::{LogEvent, RecordEvent, RecordOutcome};
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::status::{DaemonStatus, RecordState, RoundStatus};
use dynflare_report::words::pluralize;
use dynflare_round_setup::note_requester;
use dynflare_round_setup::{self as round_setup, RoundSetup};
use futures_util::future::OptionFuture;
use services::ServiceReports;
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;
use tokio::sync::{mpsc, watch};
use tokio::task::{JoinError, JoinHandle, JoinSet};
use tokio::time::{Instant, sleep_until};

/// A running round.
struct RoundTask {
    task: JoinHandle<RoundOutcome>,
    /// Interrupts the address detection. Records without an agreed address then do not count as
    /// failed.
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
    /// The address, while there are no records.
    Detected(Box<DetectionReport>),
    Withdrawn(Vec<RecordEvent>),
    /// The answer about the credential of this account.
    PermissionsRead(String, Box<CredentialPermissions>),
    /// A platform may still not answer.
    OutageHasLasted {
        since: u64,
    },
    /// The loop does not have to react.
    None,
}

/// Why the configuration is loaded again.
#[derive(Debug, Default)]
struct ReloadState {
    /// Whether the user has requested it and expects a message about the result.
    is_requested: bool,
    /// Whether the configuration has to be read. Otherwise, only the services have changed.
    is_config_changed: bool,
    /// Whether the next round retries the stopped updates, because the user has requested a reload.
    lifts_suspensions: bool,
    /// The versions of the files when loading began.
    files: FileVersions,
}

/// The state of the daemon.
pub(super) struct Daemon {
    dependencies: DaemonDependencies,
    settings: Settings,
    /// Stops the writes of rounds once the settings are replaced.
    guard: ConfigGuard,
    cleaner: Cleaner,
    setup: RoundSetup,
    sentinel: Arc<Sentinel>,
    budgets: RequestBudgets,
    clock: DaemonClock,
    recorder: Recorder,
    state: StateHandle,
    /// Stores the state for other replicas during the current term.
    lease: Option<LeaseStateWriter>,
    /// Whether the last writer that this replica has seen is another one. That stays true while the
    /// lease cannot be used.
    was_standby: bool,
    /// Whether an incident lasts that this replica has reported while no writer was known. No other
    /// replica has learned of that alarm, so this one must report its end.
    has_own_alarm: bool,
    reload: ReloadState,
    service_reports: ServiceReports,
    /// The problems with services that have been reported.
    service_problems: BTreeSet<String>,
    /// The problems with their options that have been reported.
    option_problems: BTreeSet<String>,
    platform_outage: Option<problems::PlatformOutage>,
    logged_addresses: other_addresses::LoggedAddresses,
    /// The domains whose note about forwarded HTTPS records has been logged.
    forwarded_domains: BTreeSet<DomainName>,
    /// When each account's credential is checked next, in seconds since 1970-01-01 UTC.
    credential_checks: BTreeMap<String, u64>,
    running: Option<RoundTask>,
    /// Whether a new status must be sent to the receiver of round events.
    round_report_due: bool,
    /// Outcomes of records that are logged once the time of the next attempt is known.
    unreported: Vec<(usize, LogEvent)>,
    /// Receives the outcomes of slow providers after the round has ended.
    late_sender: LateResultSender,
    late_results: mpsc::UnboundedReceiver<Vec<RecordEvent>>,
    /// The records that are being deleted at shutdown.
    withdrawing: Vec<ManagedRecord>,
    /// The records that were being written when their round was cancelled.
    unconfirmed: Vec<ManagedRecord>,
    background: JoinSet<BackgroundOutcome>,
    confirmations: Confirmations,
    /// For the rounds. It remembers the servers of each zone.
    name_servers: Confirmer,
    snapshot: watch::Sender<Arc<DaemonStatus>>,
}

impl Daemon {
    /// Creates the daemon without sending any requests.
    pub(super) fn new(
        mut settings: Settings,
        dependencies: DaemonDependencies,
    ) -> (Self, watch::Receiver<Arc<DaemonStatus>>) {
        let mut state = dependencies.state.clone();
        if let Some(replica) = &dependencies.replica {
            state = state.with_store(Arc::new(replica.state_writer()));
        }
        services::restore(&mut settings, &mut state.lock());

        let budgets = RequestBudgets::new();
        let setup = RoundSetup::new(&settings, &budgets);
        let sentinel = Arc::new(sentinel(&settings, &setup));
        let clock = DaemonClock::start(dependencies.wall_clock);
        let recorder =
            Recorder::new(&settings, &setup, &state.lock(), clock.now(), dependencies.seed);
        let (late_sender, late_results) = mpsc::unbounded_channel();
        let (snapshot, receiver) = watch::channel(Arc::default());
        let confirmer =
            || Confirmer::new(setup.network().clone(), dependencies.confirmation_settings.clone());
        let confirmations = Confirmations::new(confirmer());
        let name_servers = confirmer().with_reuse_time(regular_check::SERVER_REUSE_TIME);
        let mut daemon = Self {
            dependencies,
            guard: dynflare_round_setup::guard(&settings),
            cleaner: settings.cleaner(),
            settings,
            setup,
            sentinel,
            budgets,
            clock,
            recorder,
            state,
            lease: None,
            was_standby: false,
            has_own_alarm: false,
            reload: ReloadState::default(),
            service_reports: ServiceReports::default(),
            service_problems: BTreeSet::new(),
            option_problems: BTreeSet::new(),
            platform_outage: None,
            logged_addresses: BTreeMap::new(),
            forwarded_domains: BTreeSet::new(),
            credential_checks: BTreeMap::new(),
            running: None,
            round_report_due: false,
            unreported: Vec::new(),
            late_sender,
            late_results,
            withdrawing: Vec::new(),
            unconfirmed: Vec::new(),
            background: JoinSet::new(),
            confirmations,
            name_servers,
            snapshot,
        };
        daemon.note_config_status();
        daemon.compare_state_with_config();
        daemon.snapshot.send_replace(daemon.recorder.status(daemon.clock.now()));
        (daemon, receiver)
    }

    /// Runs until the daemon is stopped.
    pub(super) async fn run(mut self) {
        let mut event = DaemonEvent::Tick;
        let names: BTreeSet<_> = self.settings.records.iter().map(RecordSettings::name).collect();
        let (version, names) = (env!("CARGO_PKG_VERSION"), pluralize(names.len(), "hostname"));
        self.log_lifecycle(format!("dynflare {version} started, managing {names}"));
        self.detect_for_first_screen();
        loop {
            let reported = matches!(event, DaemonEvent::RoundEnded(_) | DaemonEvent::Answered(_));
            // The user may have fixed a problem and reported that to a single run of another
            // process.
            let is_kick = matches!(event, DaemonEvent::Noticed(RoundTrigger::Kick));
            let is_tick = matches!(event, DaemonEvent::Tick);
            let is_new_config = matches!(event, DaemonEvent::Loaded(Ok(_)));
            if is_kick || (is_tick && self.recorder.scheduler.has_suspended_record()) {
                self.refresh_state();
            }
            let now = self.clock.now();
            // Without records, no round starts. But monitoring services wait for their ping.
            let is_due =
                || self.recorder.scheduler.next_round().is_some_and(|(due, _)| due <= now.at);
            let is_empty_check = self.setup.records.is_empty() && is_due();
            self.round_report_due |= is_empty_check;
            if is_empty_check {
                self.detect_for_first_screen();
            }

            let mut actions = self.recorder.scheduler.handle_event(now, event);
            // Not every change of a file causes an event, and no round can write until it is
            // loaded. The secrets of a rejected configuration are not watched at all.
            if (reported || is_kick || is_empty_check)
                && (self.guard.is_outdated() || self.recorder.daemon.config_mistake.is_some())
            {
                self.reload.is_config_changed = true;
                actions
                    .extend(self.recorder.scheduler.handle_event(now, DaemonEvent::ConfigChanged));
            }
            let incidents = self.recorder.incident_events(&actions, now);
            if reported || !incidents.is_empty() {
                self.recorder.update_saved_incidents(&mut self.state.lock().troubles, now.wall);
                self.save_state_if_changed();
                self.share_results();
            }
            self.report_records();
            self.notify_incidents(&incidents);
            for end in self.recorder.take_problem_ends(&incidents, now.wall) {
                self.log_lifecycle(end);
            }
            if reported || is_kick || is_new_config || is_empty_check {
                self.report_other_addresses();
            }
            for action in actions {
                if action == SchedulerAction::End {
                    let has_open_writes = self.report_unfinished();
                    self.save_with_lease();
                    self.write_state_file();
                    self.leave(has_open_writes).await;
                    self.setup.close().await;
                    return;
                }
                self.perform(action);
            }
            self.publish_status();
            self.report_round_if_due();
            event = self.next().await;
        }
    }

    /// Waits for the next event.
    async fn next(&mut self) -> DaemonEvent {
        loop {
            let due = self
                .recorder
                .scheduler
                .next_wake_up()
                .map(|due| sleep_until(self.clock.instant_of(due)));
            let report = self.next_report().map(sleep_until);
            let round = self.running.as_mut().map(|running| &mut running.task);
            let replica = self.dependencies.replica.as_mut().map(Replica::changed);
            // A missing or closed source disables its branch. A branch without an event for the
            // scheduler returns `None`.
            let event = tokio::select! {
                biased;
                () = self.dependencies.service.wait_for_watchdog() => {
                    self.dependencies.service.alive();
                    None
                }
                trigger = self.dependencies.triggers.recv() => {
                    // If no trigger can arrive any more, the daemon could not be stopped.
                    Some(self.triggered(trigger.unwrap_or(Trigger::Stop)))
                }
                // A task that has panicked has no result.
                Some(ended) = self.background.join_next() => {
                    ended.ok().and_then(|ended| self.task_ended(ended))
                }
                results = self.confirmations.next_results(self.setup.records.len()) => {
                    self.note_confirmations(results);
                    None
                }
                // A late outcome of a round must be processed after the end of the round.
                Some(result) = OptionFuture::from(round) => {
                    Some(DaemonEvent::RoundEnded(self.round_ended(result)))
                }
                Some(events) = self.late_results.recv() => Some(self.note_late_results(events)),
                Ok(()) = self.dependencies.watcher_states.changed() => {
                    self.note_watcher_states();
                    self.round_report_due.then_some(DaemonEvent::Tick)
                }
                Some(Ok(())) = OptionFuture::from(replica) => self.note_replica_change(),
                Some(()) = OptionFuture::from(due) => Some(DaemonEvent::Tick),
                Some(()) = OptionFuture::from(report) => {
                    self.round_report_due = true;
                    Some(DaemonEvent::Tick)
                }
            };
            if let Some(event) = event {
                return event;
            }
        }
    }

    fn task_ended(&mut self, outcome: BackgroundOutcome) -> Option<DaemonEvent> {
        match outcome {
            // If a configuration is no longer expected, the daemon is already stopping.
            BackgroundOutcome::Loaded(config) => self
                .recorder
                .scheduler
                .is_loading_config()
                .then(|| self.apply_loaded_config(*config)),
            BackgroundOutcome::SentinelAnswered(path, address) => {
                Some(DaemonEvent::Sighted(path, address))
            }
            BackgroundOutcome::Detected(report) => {
                self.show_on_first_screen(&report);
                None
            }
            BackgroundOutcome::Withdrawn(events) => {
                self.finish_withdrawal(events);
                Some(DaemonEvent::Withdrawn)
            }
            BackgroundOutcome::PermissionsRead(account, permissions) => {
                self.report_permissions(&account, &permissions);
                self.publish_status();
                None
            }
            BackgroundOutcome::OutageHasLasted { since } => {
                self.report_platform_outage(since);
                None
            }
            BackgroundOutcome::None => None,
        }
    }

    fn perform(&mut self, action: SchedulerAction) {
        match action {
            SchedulerAction::Round { records, cause } => self.start(records, cause),
            SchedulerAction::StopAsking => {
                self.running.iter().for_each(|running| running.interrupt.set());
            }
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
        self.state.refresh();
        self.recorder.scheduler.sync_incidents(&self.state.lock().troubles, self.clock.now());
    }

    fn start(&mut self, records: Vec<(usize, ReadPolicy)>, cause: RoundCause) {
        self.unconfirmed.clear();
        self.refresh_state();
        let now = self.clock.now();
        let managed = records.iter().map(|(record, policy)| {
            let mut managed = self.setup.records[*record].clone();
            let key = managed.account_rrset_key();
            self.recorder.release_if_due(*record, &key, cause, now);
            // While its account waits, a record only fails if it needs other values.
            let is_not_read = *policy == ReadPolicy::IfChanged
                || self.recorder.failures.is_waiting(&key, now.wall);

            let tracker = &self.recorder.records[*record];
            // Another process may have written the record in the meantime, or found that it is not
            // up to date.
            let is_known = is_not_read
                && self.recorder.scheduler.incident(*record).is_none()
                && tracker.saved == SavedWrite::of(&self.state.lock(), &key);
            managed.up_to_date_rrset = tracker.known_values(&managed).filter(|_| is_known);
            managed
        });
        let managed = managed.collect();
        let records: Vec<usize> = records.into_iter().map(|(record, _)| record).collect();

        if std::mem::take(&mut self.reload.lifts_suspensions) {
            self.state.lock().lift_suspensions_in(&self.settings.release_scope());
        }
        self.adopt_writer_state();
        let mut round =
            self.setup.round(&self.settings, managed, self.guarded_state(), self.round_mode());
        round.failures = self.recorder.failures.clone();
        if cause == RoundCause::Schedule {
            round.regular_check = Some(self.regular_check(&records));
        }
        if self.recorder.scheduler.expects_new_address(cause) {
            round.detection.scope = round.detection.scope.for_expected_change();
        }
        if self.may_have_other_name_servers(cause) {
            self.name_servers.forget_servers();
        }
        if let Some(dns) = &mut round.dns {
            dns.name_servers = Arc::new(self.name_servers.clone());
        }

        if !self.was_standby {
            self.dependencies.host.borrow_mut().notify_round(&RoundEvent::Began);
        }
        let interrupt = round.interrupt.clone();
        let task =
            tokio::spawn(self.dependencies.actions.round(round, cause, self.late_sender.clone()));
        self.running = Some(RoundTask { task, interrupt, records, cause, started: Instant::now() });
    }

    /// The state for a round with the current settings.
    fn guarded_state(&self) -> StateHandle {
        self.state.clone().with_guard(self.guard.clone())
    }

    fn round_ended(&mut self, result: Result<RoundOutcome, JoinError>) -> RoundReport {
        let Some(running) = self.running.take() else { return RoundReport::default() };
        let now = self.clock.now().wall;
        self.round_report_due = true;
        let mut report = RoundReport::default();
        // A round that panicked reports nothing, which the scheduler handles.
        let Ok(round) = result else { return report };
        for detection in &round.detections {
            self.recorder.note_detection(detection, now, &self.cleaner);
            report.agreed.extend(translate::agreed_opinion(detection));
        }
        for breaker in &round.open_breakers {
            self.log_notice(describe_open_breaker(breaker, &self.cleaner));
        }
        let was_interrupted = running.interrupt.is_set();
        let mut endings = self.note_results(round.records, |_, _| was_interrupted);
        for record in running.records {
            if let Entry::Vacant(ending) = endings.entry(record) {
                ending.insert(AttemptOutcome::Unanswered);
                self.recorder.records[record].status.unanswered = Some(now);
            }
        }
        report.endings = endings.clone().into_iter().collect();
        self.forget_deleted_services(&endings);
        self.report_stranded_records(&round.detections);
        if was_interrupted && endings.values().any(|outcome| *outcome == AttemptOutcome::NotAgreed)
        {
            // Another round or the shutdown follows immediately.
            self.round_report_due = false;
            return report;
        }
        let took_ms = millis(running.started.elapsed());
        let status = &mut self.recorder.daemon;
        let cause = running.cause.as_str().to_owned();
        status.counters.rounds += 1;
        status.counters.add_round(took_ms);
        status.round = Some(RoundStatus { at: now, took_ms, cause, fine: true });
        if endings
            .values()
            .any(|outcome| !outcome.is_up_to_date() && *outcome != AttemptOutcome::Unanswered)
        {
            self.recorder.note_round_failure();
        }
        report
    }

    /// Stores the outcomes of slow providers.
    fn note_late_results(&mut self, events: Vec<RecordEvent>) -> DaemonEvent {
        self.round_report_due = true;
        // If a later round has skipped a record, "not agreed" is outdated, and another round
        // follows.
        let endings = self.note_results(events, Scheduler::has_been_skipped);
        for (record, outcome) in &endings {
            let is_old = *outcome == AttemptOutcome::NotAgreed
                && self.recorder.scheduler.has_been_skipped(*record);
            if !outcome.is_up_to_date() && !is_old {
                self.recorder.note_round_failure();
            }
        }
        DaemonEvent::Answered(endings.into_iter().collect())
    }

    /// Stores the outcomes of records, whether they are late or not, and reports changes. If the
    /// address detection of a record `was_interrupted`, a missing agreement does not count as a
    /// failure.
    fn note_results(
        &mut self,
        events: Vec<RecordEvent>,
        was_interrupted: impl Fn(&Scheduler, usize) -> bool,
    ) -> BTreeMap<usize, AttemptOutcome> {
        let now = self.clock.now().wall;
        let mut endings = BTreeMap::new();
        let mut news = Vec::new();
        for mut event in events {
            // The record may have been removed from the configuration.
            let Some(&record) = self.recorder.positions.get(&event.account_rrset_key()) else {
                continue;
            };
            // Like an interrupted detection, this is no failure. A round with the new configuration
            // follows.
            if event.write.is_superseded {
                endings.insert(record, AttemptOutcome::NotAgreed);
                continue;
            }

            self.check_writer(&mut event);
            note_requester(&mut event, &self.settings.records[record]);
            self.recorder.note_wait(record, &mut event, now);
            let outcome = self.recorder.records[record].note_attempt(&event);
            endings.insert(record, outcome);
            if outcome == AttemptOutcome::NotAgreed
                && was_interrupted(&self.recorder.scheduler, record)
            {
                continue;
            }
            if matches!(event.outcome, RecordOutcome::Unchanged(_) | RecordOutcome::Changed(..)) {
                self.check_credential(record);
            }

            address_notes::saving::note_event(
                &mut self.state.lock(),
                &event,
                &self.settings.records[record],
                &self.settings,
                &self.cleaner,
            );
            let had_result = self.recorder.records[record].status.state != RecordState::New;
            let RecordNews { is_new, changes, mut warnings, dns, outdated } = self
                .recorder
                .note_result(record, &event, &mut self.state.lock(), now, &self.cleaner);
            warnings.extend(dns);
            if !changes.is_empty()
                && self.setup.records[record].is_compared_with_dns
                && self.setup.is_in_dns(&self.setup.records[record])
                && let Some(result) =
                    self.confirmations.start(&self.settings, self.setup.network(), &event)
            {
                self.recorder.note_confirmation(&event.account_rrset_key(), result);
            }
            // The outcome does not show a new address that the provider already had. Before the
            // first result, the log has no previous one to correct.
            if event.outcome.is_unchanged() && had_result {
                let log_event = |change| (record, LogEvent::Incident(Box::new(change)));
                self.unreported.extend(changes.iter().cloned().map(log_event));
            }
            news.extend(changes.into_iter().chain(warnings.iter().cloned()));
            news.extend(outdated);
            // The replica that makes a pending change logs it.
            if outcome != AttemptOutcome::LeftToWriter {
                let log_event = if is_new { LogEvent::Record } else { LogEvent::RepeatedProblem };
                self.unreported.push((record, log_event(Box::new(event))));
            }
            // Otherwise, the error already says the same.
            if outcome.is_up_to_date() {
                let log_event = |warning| (record, LogEvent::Incident(Box::new(warning)));
                self.unreported.extend(warnings.into_iter().map(log_event));
            }
        }
        // Together, so that the history is only written once.
        self.publish_events(&news);
        endings
    }

    fn ask_sentinel(&mut self, path: DetectionPath) {
        let answer = self.dependencies.actions.ask(Arc::clone(&self.sentinel), path.clone());
        self.background
            .spawn(async move { BackgroundOutcome::SentinelAnswered(path, answer.await) });
    }

    fn note_confirmations(&mut self, results: ConfirmationResults) {
        for (record_key, confirmation) in results {
            self.recorder.note_confirmation(&record_key, confirmation);
        }
        self.publish_status();
    }

    /// Logs the notifications of the scheduler and forwards them together, because they may have
    /// the same cause.
    fn notify_incidents(&mut self, events: &[HistoryEvent]) {
        if events.is_empty() {
            return;
        }
        let log_events: Vec<LogEvent> =
            events.iter().map(|event| LogEvent::Incident(Box::new(event.clone()))).collect();
        self.log_events(&log_events);

        self.has_own_alarm |= self.role() == LeaseRole::Unknown;
        if self.has_own_alarm || !self.is_standby() {
            self.dependencies.host.borrow_mut().publish_events(events, &self.cleaner);
        }
        self.has_own_alarm &= self.state.lock().troubles.all().next().is_some();
    }

    fn log_events(&self, events: &[LogEvent]) {
        self.dependencies.host.borrow().log_events(events, &self.cleaner);
    }

    fn report_records(&mut self) {
        let now = self.clock.now();
        let mut log_events = Vec::new();
        for (record, mut log_event) in std::mem::take(&mut self.unreported) {
            if let LogEvent::Record(event) | LogEvent::RepeatedProblem(event) = &mut log_event {
                let next = self.recorder.next_try(record, now);
                event.retry.next_try = next.map(|at| at.saturating_sub(now.wall).max(1));
            }
            log_events.push(log_event);
        }
        self.log_events(&log_events);
        self.report_forwarded_https(&log_events);
    }

    fn log_lifecycle(&self, text: String) {
        self.log_events(&[LogEvent::Lifecycle(text)]);
    }

    fn log_notice(&self, text: String) {
        self.log_events(&[LogEvent::Notice(text)]);
    }

    fn publish_events(&self, events: &[HistoryEvent]) {
        if !self.is_standby() {
            self.dependencies.host.borrow_mut().publish_events(events, &self.cleaner);
        }
    }

    /// Saves the state. The file is only written if its content would lead a later process to
    /// different decisions.
    fn save_state_if_changed(&self) {
        self.save_with_lease();
        if self.state.is_file_outdated() {
            self.write_state_file();
        }
    }

    fn write_state_file(&self) {
        if let Some(warning) = self.state.save_file() {
            self.log_notice(warning.to_string());
        }
    }

    /// Publishes the current status.
    fn publish_status(&mut self) {
        self.note_platform_outage();
        self.recorder.daemon.problems = self.problems();
        self.dependencies.host.borrow_mut().complete_status(&mut self.recorder.daemon);
        self.recorder.daemon.counters.requests = self.budgets.request_counts();
        if let Some(warning) = self.lease.as_ref().and_then(LeaseStateWriter::take_warning) {
            self.log_notice(warning);
        }
        self.recorder.daemon.lease = self.replica().map(Replica::status);
        let status = self.recorder.status(self.clock.now());
        self.dependencies.service.update(&status);
        self.snapshot.send_replace(status);
    }
}

/// Creates the sentinel, which checks the address between rounds.
fn sentinel(settings: &Settings, setup: &RoundSetup) -> Sentinel {
    let detection = round_setup::detection_setup(settings, setup.network(), &SavedState::default());
    Sentinel::for_pool(&settings.pool, settings.general.privacy.value, detection)
}
