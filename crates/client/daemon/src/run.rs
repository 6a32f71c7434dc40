//! The loop of the daemon: waits for events, passes them to the scheduler and executes its actions.
//!
//! The loop makes no decisions. Rounds, confirmations, questions of the sentinel and loading the
//! configuration run in separate tasks, so that they never block it.

mod apps;
mod cgnat;
mod credentials;
mod first_screen;
mod forwarded_https;
mod gaps;
mod other_addresses;
mod problems;
mod regular_check;
mod reload;
mod replica;
mod results;
mod round_reports;
mod rounds;
mod shutdown;
#[cfg(test)]
mod tests;
mod triggers;
mod unlisted;

use crate::actions::ConfigLoadResult;
use crate::clock::DaemonClock;
use crate::confirmation::{ConfirmationResults, Confirmations};
use crate::dependencies::DaemonDependencies;
use crate::late_results::LateResultSender;
use crate::lease::{LeaseStateWriter, Replica};
use crate::sign_of_life::{self, SignOfLife};
use crate::trigger::{Sentinel, SentinelAnswer, Trigger, TriggerKind};
use apps::AppReports;
use dynflare_check::{IncidentNews, Recorder, problem_ends};
use dynflare_config::{RecordSettings, Settings};
use dynflare_core::Timestamp;
use dynflare_core::name::DomainName;
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::lease::LeaseRole;
use dynflare_core::scheduler::{
    CurrentTime, DaemonEvent, DetectionPath, RoundCause, RoundTrigger, SchedulerAction,
};
use dynflare_engine::config_lock::ConfigGuard;
use dynflare_engine::confirm::Confirmer;
use dynflare_engine::detection::DetectionReport;
use dynflare_engine::round::{Interrupt, ManagedRecord, RoundOutcome};
use dynflare_engine::state::StateHandle;
use dynflare_messages::clean::Cleaner;
use dynflare_net::files::file_versions::FileVersions;
use dynflare_provider::{CredentialPermissions, RequestBudgets};
use dynflare_report::event::{LogEvent, RecordEvent};
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::nat::CgnatNote;
use dynflare_report::status::{DaemonStatus, TriggerStatus};
use dynflare_report::words::pluralize;
use dynflare_round_setup::{self as round_setup, RoundSetup};
use dynflare_unlisted::UnlistedWorker;
use futures_util::future::OptionFuture;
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
    SentinelAnswered {
        path: DetectionPath,
        answer: SentinelAnswer,
        /// When the question was sent.
        asked: Timestamp,
    },
    /// The address, while there are no records.
    Detected(Box<DetectionReport>),
    Withdrawn(Vec<RecordEvent>),
    /// The answer about the credential of this account.
    PermissionsRead(String, Box<CredentialPermissions>),
    /// What the router has shown about the connection with this address.
    RouterAnswered {
        public: IpAddr,
        note: Option<CgnatNote>,
    },
    /// A platform may still not answer.
    OutageHasLasted {
        since: Timestamp,
    },
    /// The loop does not have to react.
    None,
}

/// What wakes the loop.
enum LoopEvent {
    RoundEnded(Result<RoundOutcome, JoinError>),
    /// A slow provider has answered.
    LateResults(Vec<RecordEvent>),
    Other(DaemonEvent),
}

/// Why the configuration is loaded again.
#[derive(Debug, Default)]
struct ReloadState {
    /// Whether the user has requested it and expects a message about the result.
    is_requested: bool,
    /// Whether the configuration has to be read. Otherwise, only the apps have changed.
    is_config_changed: bool,
    /// Whether the next round retries the stopped updates, because the user has requested a reload.
    lifts_suspensions: bool,
    /// The versions of the files when loading began.
    files: FileVersions,
    /// Their versions when a task last asked for a reload.
    task_files: Option<FileVersions>,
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
    triggers: BTreeMap<TriggerKind, TriggerStatus>,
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
    app_reports: AppReports,
    /// The problems with apps that have been reported.
    app_problems: BTreeSet<String>,
    /// The problems with their options that have been reported.
    option_problems: BTreeSet<String>,
    platform_outage: Option<problems::PlatformOutage>,
    /// `None` without a state directory.
    sign_of_life: Option<SignOfLife>,
    next_sign_of_life: Instant,
    logged_addresses: other_addresses::LoggedOtherAddresses,
    /// The domains whose note about forwarded HTTPS records has been logged.
    forwarded_domains: BTreeSet<DomainName>,
    /// When each account's credential is checked next.
    credential_checks: BTreeMap<String, Timestamp>,
    /// The public IPv4 address at which the router was last asked for its own.
    cgnat_question: Option<IpAddr>,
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
    unlisted: UnlistedWorker,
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
        apps::restore(&mut settings, &mut state.lock());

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
            sign_of_life: settings.state_dir.value.as_deref().map(SignOfLife::new),
            next_sign_of_life: Instant::now() + sign_of_life::INTERVAL,
            settings,
            setup,
            sentinel,
            budgets,
            clock,
            recorder,
            triggers: BTreeMap::new(),
            state,
            lease: None,
            was_standby: false,
            has_own_alarm: false,
            reload: ReloadState::default(),
            app_reports: AppReports::default(),
            app_problems: BTreeSet::new(),
            option_problems: BTreeSet::new(),
            platform_outage: None,
            logged_addresses: BTreeMap::new(),
            forwarded_domains: BTreeSet::new(),
            credential_checks: BTreeMap::new(),
            cgnat_question: None,
            running: None,
            round_report_due: false,
            unreported: Vec::new(),
            late_sender,
            late_results,
            withdrawing: Vec::new(),
            unconfirmed: Vec::new(),
            background: JoinSet::new(),
            unlisted: UnlistedWorker::default(),
            confirmations,
            name_servers,
            snapshot,
        };
        daemon.note_config_status();
        daemon.compare_state_with_config();
        daemon.show_unlisted_hostnames();
        daemon.snapshot.send_replace(daemon.recorder.status(daemon.clock.now()));
        (daemon, receiver)
    }

    /// Runs until the daemon is stopped.
    pub(super) async fn run(mut self) {
        self.log_start();
        self.detect_for_first_screen();

        let mut event = LoopEvent::Other(DaemonEvent::Tick);
        loop {
            for action in self.handle_event(event) {
                if action == SchedulerAction::End {
                    return self.finish().await;
                }
                self.perform(action);
            }

            self.publish_status();
            self.report_round_if_due();
            event = self.next().await;
        }
    }

    /// Processes an event, reports its consequences, and returns the next actions.
    fn handle_event(&mut self, event: LoopEvent) -> Vec<SchedulerAction> {
        self.give_sign_of_life_if_due();

        let mut actions = match event {
            LoopEvent::RoundEnded(result) => self.close_round(result),
            LoopEvent::LateResults(events) => self.close_late_results(events),
            LoopEvent::Other(event) => return self.handle_other_event(event),
        };

        actions.extend(self.reload_if_outdated(self.clock.now()));
        self.report_other_addresses();
        self.show_unlisted_hostnames();
        actions
    }

    /// Passes an event without results to the scheduler.
    fn handle_other_event(&mut self, event: DaemonEvent) -> Vec<SchedulerAction> {
        let is_kick = matches!(event, DaemonEvent::Noticed(RoundTrigger::Kick));
        let is_new_config = matches!(event, DaemonEvent::Loaded(Ok(_)));
        let is_tick = matches!(event, DaemonEvent::Tick);

        if is_kick {
            self.unlisted.request_listing();
        }
        // The user may have fixed a problem with a single run.
        if is_kick || (is_tick && self.recorder.scheduler.has_suspended_record()) {
            self.refresh_state();
        }

        let now = self.clock.now();
        let is_check = self.check_without_records_if_due(now) || is_kick;
        let mut actions = self.recorder.scheduler.handle_event(now, event);
        if is_check {
            actions.extend(self.reload_if_outdated(now));
        }

        if is_new_config {
            self.end_abandoned_problems(now.wall);
        }
        // The configuration may be invalid, or a round may hang.
        if actions.iter().any(|action| matches!(action, SchedulerAction::Tell(_))) {
            let news = self.recorder.note_incidents(&actions, &mut self.state.lock(), now);
            self.save_and_report(news, now);
        }

        if is_check || is_new_config {
            self.report_other_addresses();
            self.show_unlisted_hostnames();
        }
        actions
    }

    /// Ends the problems of the records that a new configuration has paused or removed.
    fn end_abandoned_problems(&self, now: Timestamp) {
        if self.role() != LeaseRole::Writer {
            return;
        }

        let ends = problem_ends::of_unchecked_records(&mut self.state.lock(), &self.settings, now);
        if !ends.is_empty() {
            self.publish_events(&ends);
            self.save_state_if_changed();
        }
    }

    /// Saves the state, and reports the outcomes of records and these incidents.
    fn save_and_report(&mut self, news: IncidentNews, now: CurrentTime) {
        self.publish_events(&news.ends);
        self.save_state_if_changed();
        self.share_results();

        let incidents = [news.events, news.outdated_alarms].concat();
        self.report_records();
        self.notify_incidents(&incidents);
        for end in self.recorder.take_problem_ends(&incidents, now.wall) {
            self.log_lifecycle(end);
        }
    }

    /// Waits for the next event.
    async fn next(&mut self) -> LoopEvent {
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
                Some(result) = OptionFuture::from(round) => return LoopEvent::RoundEnded(result),
                Some(events) = self.late_results.recv() => return LoopEvent::LateResults(events),
                event = self.unlisted.next() => {
                    self.handle_unlisted_event(event);
                    None
                }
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
                () = sleep_until(self.next_sign_of_life), if self.sign_of_life.is_some() => {
                    self.give_sign_of_life();
                    None
                }
            };
            if let Some(event) = event {
                return LoopEvent::Other(event);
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
            BackgroundOutcome::SentinelAnswered { path, answer, asked } => {
                match answer {
                    SentinelAnswer::Address(_) | SentinelAnswer::Unusable => {
                        self.recorder.note_reply(&path);
                    }
                    SentinelAnswer::Silence => self.recorder.note_silence(&path, asked),
                    SentinelAnswer::NotAsked => {}
                }
                Some(DaemonEvent::Sighted(path, answer.address()))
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
            BackgroundOutcome::RouterAnswered { public, note } => {
                self.note_cgnat(public, note);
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
            SchedulerAction::Round { records, cause } => self.start_round(records, cause),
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
        self.recorder.scheduler.sync_incidents(self.state.lock().incidents(), self.clock.now());
    }

    /// The state for a round with the current settings.
    fn guarded_state(&self) -> StateHandle {
        self.state.clone().with_guard(self.guard.clone())
    }

    fn ask_sentinel(&mut self, path: DetectionPath) {
        let answer = self.dependencies.actions.ask(Arc::clone(&self.sentinel), path.clone());
        let asked = self.clock.now().wall;
        self.background.spawn(async move {
            BackgroundOutcome::SentinelAnswered { path, answer: answer.await, asked }
        });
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

        self.publish_incidents(events);
    }

    fn log_events(&self, events: &[LogEvent]) {
        self.dependencies.host.borrow().log_events(events, &self.cleaner);
    }

    fn log_start(&self) {
        let names: BTreeSet<_> = self.settings.records.iter().map(RecordSettings::name).collect();
        let names = pluralize(names.len(), "hostname");
        let version = env!("CARGO_PKG_VERSION");
        self.log_lifecycle(format!("dynflare {version} started, managing {names}"));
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
        self.recorder.show_problems(&self.state.lock());
        self.recorder.daemon.problems = self.problems();
        self.recorder.daemon.triggers = self.triggers.values().cloned().collect();
        self.dependencies.host.borrow_mut().complete_status(&mut self.recorder.daemon);
        self.recorder.daemon.counters.requests = self.budgets.request_counts();
        self.update_lease_status();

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
