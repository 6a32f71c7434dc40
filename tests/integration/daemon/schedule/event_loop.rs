//! Runs a scenario with the daemon's event loop. The simulated clock advances only while all tasks
//! are waiting. The script replaces the network. It ends each round, question and configuration
//! load at the time given in the scenario, and checks what the loop does and when.

use crate::daemon::schedule::round_results::{ended, finished, words};
use crate::daemon::schedule::script::{Scenario, ScenarioSettings, Step, letter};
use dynflare::config::{self, Environment, SecretsToRead, Settings};
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::fault::FaultClass;
use dynflare_core::record::RrSetKey;
use dynflare_core::saved_state::SavedState;
use dynflare_core::scheduler::{DetectionPath, RoundCause};
use dynflare_daemon::service::ServiceManager;
use dynflare_daemon::trigger::{ReloadCause as Reason, Sentinel, SentinelAnswer, Trigger};
use dynflare_daemon::{
    ConfigLoadResult, ConfigLoader, DaemonActions, DaemonDependencies, DaemonHost,
    LateResultSender, RoundEvent,
};
use dynflare_engine::confirm;
use dynflare_engine::round::{ManagedRecord, Round, RoundOutcome};
use dynflare_engine::state::StateHandle;
use dynflare_messages::clean::Cleaner;
use dynflare_net::BoxFuture;
use dynflare_report::event::{LogEvent, OutcomeSeverity, RecordEvent, RecordOutcome};
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::status::{DaemonStatus, RecordState};
use dynflare_testkit::folder::Folder;
use parking_lot::{Mutex, MutexGuard};
use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::future::Future;
use std::net::IpAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};

thread_local! {
    /// The system time in seconds at the start, plus all jumps. Thread-local, because a paused
    /// runtime has one thread.
    static WALL: Cell<i64> = const { Cell::new(0) };
    static START: Cell<Option<Instant>> = const { Cell::new(None) };
}

fn wall() -> Timestamp {
    let passed = START.get().map_or(0, |start| start.elapsed().as_secs());
    Timestamp::from_secs(u64::try_from(WALL.get().saturating_add_unsigned(passed)).unwrap_or(0))
}

/// How late the loop may act: timers are rounded up to whole milliseconds.
const LATE: Duration = Duration::from_millis(20);

/// Longer than any schedule of a scenario.
const FOR_EVER: Duration = Duration::from_hours(10 * 365 * 24);

/// What the loop has started and the script has not ended yet.
#[derive(Default)]
struct ScriptedState {
    done: Vec<String>,
    round: Option<(Vec<ManagedRecord>, LateResultSender, oneshot::Sender<RoundOutcome>)>,
    asking: Vec<oneshot::Sender<SentinelAnswer>>,
    /// Records whose round ended before their provider answered, by their letter.
    unanswered: BTreeMap<String, (ManagedRecord, LateResultSender)>,
    loading: Option<(ConfigLoader, oneshot::Sender<ConfigLoadResult>)>,
    /// The number of records to be deleted on shutdown.
    withdrawing: Option<(usize, oneshot::Sender<RoundOutcome>)>,
    /// The last saved state.
    memory: SavedState,
    /// The detection of the last round was interrupted.
    interrupted: bool,
    /// It was interrupted before the address was known.
    cut_off: bool,
    /// The last reported outcome of each record, or the class of its fault.
    said: BTreeMap<RrSetKey, &'static str>,
    notices: Vec<String>,
    /// The user has requested a reload of the configuration.
    asked: bool,
}

/// Replaces the daemon's actions with the script.
#[derive(Clone, Default)]
struct Scripted(Arc<Mutex<ScriptedState>>);

impl Scripted {
    fn world(&self) -> MutexGuard<'_, ScriptedState> {
        self.0.lock()
    }

    fn note(&self, done: impl Into<String>) {
        self.world().done.push(done.into());
    }

    /// Checks that a persistent problem is reported once, and an interrupted detection never.
    fn hears(&self, record: &RecordEvent) {
        let kind = match &record.outcome {
            RecordOutcome::Failed(fault, _) | RecordOutcome::Unconfirmed(fault) => {
                fault.class.as_str()
            }
            outcome => outcome.as_str(),
        };
        let mut world = self.world();
        assert!(
            !world.cut_off || kind != "not-agreed",
            "an interrupted round is followed by another one and not reported: {record:?}"
        );
        let fine = matches!(
            record.outcome.severity(),
            OutcomeSeverity::UpToDate | OutcomeSeverity::Updated
        );
        let before = world.said.insert(record.key.clone(), kind);
        assert!(fine || before != Some(kind), "the same problem is reported twice: {record:?}");
    }

    /// Checks that the loop has reported every record that was not deleted in time, and every
    /// unanswered update.
    fn ends(&self) {
        let world = self.world();
        let unclear =
            world.said.values().filter(|kind| **kind == FaultClass::Unconfirmed.as_str()).count();
        let left = world.withdrawing.as_ref().map_or(0, |(records, _)| *records);
        assert!(unclear >= left, "{:?}", world.said);
        let open =
            world.unanswered.len() + world.round.as_ref().map_or(0, |(managed, ..)| managed.len());
        let doubts = world
            .notices
            .iter()
            .filter(|text| text.contains("could not confirm the last update"))
            .count();
        assert!(unclear + doubts >= left + open, "{:?}, {:?}", world.said, world.notices);
    }

    /// Checks that a round starts with the last saved state, and saves an intended value.
    #[expect(clippy::disallowed_methods, reason = "the test stands in for the crate `check`")]
    fn intends(&self, round: &Round) -> impl Future<Output = ()> + Send + 'static {
        let mut world = self.world();
        let mut state = round.state.lock();
        // Incidents, problems and details are managed by the loop itself.
        world.memory.merge_details(&SavedState::default(), &state);
        world.memory.health_mut().clone_from(state.health_mut());
        assert_eq!(*state, world.memory, "the round has the last saved state");
        let place = round.records[0].account_rrset_key();
        let value = format!("203.0.113.{}", 100 + world.memory.managed_values(&place).len());
        world.memory.note_intended(&place, &[value]);
        state.clone_from(&world.memory);
        let handle = round.state.clone();
        async move { handle.save().await }
    }
}

/// The letter of a record in the scenario.
fn initial(managed: &ManagedRecord) -> String {
    managed.template.key().name.to_string().split('.').next().unwrap_or_default().to_owned()
}

/// Waits until the script ends the task. If the script never does, the task never ends.
async fn told<T>(end: oneshot::Receiver<T>) -> T {
    match end.await {
        Ok(told) => told,
        Err(_) => std::future::pending().await,
    }
}

/// Notes that a round was cancelled if it is dropped before its end.
struct Whole {
    scripted: Scripted,
    ended: bool,
}

impl Whole {
    fn end(mut self) {
        self.ended = true;
    }
}

impl Drop for Whole {
    fn drop(&mut self) {
        if !self.ended {
            self.scripted.note("drop round");
        }
    }
}

impl DaemonActions for Scripted {
    fn read_permissions(
        &self,
        _: dynflare_provider::Adapter,
    ) -> BoxFuture<'static, Option<dynflare_provider::CredentialPermissions>> {
        Box::pin(std::future::ready(None))
    }

    fn round(
        &self,
        round: Round,
        cause: RoundCause,
        late: LateResultSender,
    ) -> BoxFuture<'static, RoundOutcome> {
        let place = |managed: &ManagedRecord| {
            let look = if managed.up_to_date_rrset.is_some() { "" } else { "!" };
            format!(" {}{look}", initial(managed))
        };
        let places: String = round.records.iter().map(place).collect();
        let intends = self.intends(&round);
        let (end, ended) = oneshot::channel();
        let mut world = self.world();
        world.done.push(format!("round {}{places}", cause.as_str()));
        world.interrupted = false;
        world.round = Some((round.records, late, end));
        let (whole, interrupt) = (Whole { scripted: self.clone(), ended: false }, round.interrupt);
        let interrupted = self.clone();
        Box::pin(async move {
            intends.await;
            let stop = async {
                interrupt.wait().await;
                interrupted.note("stop asking");
                interrupted.world().interrupted = true;
                std::future::pending::<()>().await;
            };
            let finished = tokio::select! {
                finished = told(ended) => finished,
                () = stop => unreachable!("waiting for an interrupt never returns"),
            };
            whole.end();
            finished
        })
    }

    fn withdraw(&self, round: Round) -> BoxFuture<'static, RoundOutcome> {
        assert!(!round.records.is_empty(), "there is a record to delete");
        let intends = self.intends(&round);
        let (end, ended) = oneshot::channel();
        let mut world = self.world();
        world.done.push("withdraw".to_owned());
        world.withdrawing = Some((round.records.len(), end));
        Box::pin(async move {
            intends.await;
            told(ended).await
        })
    }

    fn ask(&self, _: Arc<Sentinel>, line: DetectionPath) -> BoxFuture<'static, SentinelAnswer> {
        assert_eq!(line, DetectionPath { family: Family::V4, uplink: None });
        let (end, ended) = oneshot::channel();
        let mut world = self.world();
        world.done.push("ask".to_owned());
        world.asking.push(end);
        Box::pin(told(ended))
    }

    fn load(&self, load: ConfigLoader) -> BoxFuture<'static, ConfigLoadResult> {
        let (end, ended) = oneshot::channel();
        let mut world = self.world();
        world.done.push("load".to_owned());
        world.loading = Some((load, end));
        Box::pin(told(ended))
    }
}

/// Loads the configuration of a scenario in the same way as any other configuration.
fn settings(setup: &ScenarioSettings, name: &str, folder: &Folder) -> Settings {
    let record = |(number, account): (usize, &String)| {
        format!("\"{account}:example.org:A:{}\"", letter(number))
    };
    let records: Vec<String> = setup.accounts.iter().enumerate().map(record).collect();
    let schedule = match setup.interval {
        0 => "schedule = \"on events only\"".to_owned(),
        seconds => format!("interval = \"{seconds}s\""),
    };
    let sentinel =
        if setup.sentinel == 0 { "off".to_owned() } else { format!("{}s", setup.sentinel) };
    let on_stop = if setup.delete_on_stop { "delete" } else { "keep" };
    let text = format!(
        "version = 1\n\
         records = [{}]\n\
         {schedule}\n\
         sentinel = \"{sentinel}\"\n\
         audit_interval = \"{}s\"\n\
         on_stop = \"{on_stop}\"\n\
         confirm = {}\n\
         quorum = 1\n\
         pool = [\"static:203.0.113.7\"]\n\
         allow = [\"203.0.113.0/24\"]\n\
         [providers.one]\n\
         type = \"cloudflare\"\n\
         token = \"{TOKEN}\"\n\
         [providers.other]\n\
         type = \"cloudflare\"\n\
         token = \"{TOKEN}\"\n",
        records.join(", "),
        setup.audit,
        setup.confirm,
    );
    let file = folder.file("dynflare.toml", &text);
    let mut arguments = config::ConfigArguments::default();
    arguments.set_config(Some(file));
    let loaded = config::load(&Environment::from_os([]), &arguments, SecretsToRead::All);
    loaded.unwrap_or_else(|mistakes| panic!("{name}: {mistakes:?}")).0
}

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

impl DaemonHost for Scripted {
    fn log_events(&self, events: &[LogEvent], _: &Cleaner) {
        for event in events {
            match event {
                LogEvent::Incident(news) => self.note(words(news)),
                LogEvent::Record(record) => self.hears(record),
                LogEvent::Notice(text) | LogEvent::Lifecycle(text) => {
                    self.world().notices.push(text.clone());
                }
                LogEvent::RepeatedProblem(_) => {}
            }
        }
    }

    fn publish_events(&mut self, _: &[HistoryEvent], _: &Cleaner) {}

    fn reconfigure(&mut self, _: &Settings) {}

    fn notify_round(&mut self, event: &RoundEvent) {
        if let RoundEvent::Ended(status) = event {
            assert!(
                !self.world().cut_off,
                "an interrupted round is followed by another one and has no status"
            );
            let unseen = status.records.iter().find(|record| record.state == RecordState::New);
            assert!(unseen.is_none(), "a record without a state: {unseen:?}");
        }
    }

    fn complete_status(&mut self, _: &mut DaemonStatus) {}
}

fn parts(
    scripted: &Scripted,
    triggers: mpsc::Receiver<Trigger>,
    load_config: ConfigLoader,
    seed: u64,
) -> DaemonDependencies {
    let (_, watcher_states) = watch::channel(BTreeMap::new());
    DaemonDependencies {
        actions: Box::new(scripted.clone()),
        load_config,
        host: Rc::new(RefCell::new(scripted.clone())),
        triggers,
        watcher_states,
        // No server listens at this address.
        confirmation_settings: confirm::ConfirmationSettings {
            resolvers: confirm::Resolvers::Addresses(vec![([127, 0, 0, 1], 9).into()]),
            ..confirm::ConfirmationSettings::default()
        },
        service: ServiceManager::default(),
        replica: None,
        state: StateHandle::default(),
        wall_clock: wall,
        seed,
    }
}

/// The running event loop, and the position in the script.
struct Player<'a> {
    scenario: &'a Scenario,
    scripted: Scripted,
    triggers: mpsc::Sender<Trigger>,
    /// A new status after each turn of the loop.
    snapshots: watch::Receiver<Arc<DaemonStatus>>,
    start: Instant,
    place: String,
}

impl Player<'_> {
    /// Triggers an event of the scenario.
    async fn happens(&self, event: &str) {
        let words: Vec<&str> = event.split_whitespace().collect();
        let ip = |text: &str| -> IpAddr {
            text.parse().unwrap_or_else(|_| panic!("invalid address `{text}`"))
        };
        let trigger = match words[..] {
            ["tick"] => None,
            ["kick"] => Some(Trigger::Kick),
            ["interfaces"] => Some(Trigger::Interfaces),
            ["router"] => Some(Trigger::Router(None)),
            ["router", told] => Some(Trigger::Router(Some(ip(told)))),
            ["resumed"] => Some(Trigger::Resumed),
            ["clock", "set"] => Some(Trigger::ClockSet),
            ["config", "changed"] => Some(Trigger::Reload(Reason::File)),
            ["config", "asked"] => {
                self.scripted.world().asked = true;
                Some(Trigger::Reload(Reason::Requested))
            }
            ["stop"] => Some(Trigger::Stop),
            ["saw", told] => {
                let asked = self
                    .scripted
                    .world()
                    .asking
                    .pop()
                    .unwrap_or_else(|| panic!("{}: no question is open", self.place));
                let answer = match told {
                    "nothing" => SentinelAnswer::Silence,
                    address => SentinelAnswer::Address(ip(address)),
                };
                let _gone = asked.send(answer);
                None
            }
            ["loaded", ref wrong @ ..] => {
                let (load, asked) = self
                    .scripted
                    .world()
                    .loading
                    .take()
                    .expect("the configuration is being loaded");
                let loading = if wrong.is_empty() { load() } else { Err(wrong.join(" ").into()) };
                // After a new configuration, problems may be reported again.
                self.scripted.world().said.clear();
                let _gone = asked.send(loading);
                None
            }
            ["withdrawn"] => {
                let mut world = self.scripted.world();
                let (_, asked) = world.withdrawing.take().expect("the records are being deleted");
                let _gone = asked.send(finished(Vec::new(), None));
                None
            }
            ["answered", place, word] => {
                let (managed, late) = self
                    .scripted
                    .world()
                    .unanswered
                    .remove(place)
                    .expect("the record has no answer yet");
                late.send(vec![ended(&managed, word)]).expect("the loop listens");
                None
            }
            ["ended", ref endings @ .., "agreed", told] => {
                self.ends(endings, Some(ip(told)));
                None
            }
            ["ended", ref endings @ ..] => {
                self.ends(endings, None);
                None
            }
            _ => panic!("{}: unknown event `{event}`", self.place),
        };
        if let Some(trigger) = trigger {
            self.triggers.send(trigger).await.expect("the loop listens");
        }
    }

    fn ends(&self, endings: &[&str], agreed: Option<IpAddr>) {
        let mut world = self.scripted.world();
        let (managed, late, end) = world.round.take().expect("a round is running");
        world.cut_off = world.interrupted && endings.contains(&"not-agreed");
        assert_eq!(endings.len(), managed.len(), "{}: one ending for each record", self.place);
        let (rest, records): (Vec<_>, Vec<_>) =
            managed.into_iter().zip(endings).partition(|(_, word)| **word == "unanswered");
        let rest =
            rest.into_iter().map(|(managed, _)| (initial(&managed), (managed, late.clone())));
        world.unanswered.extend(rest);
        let records = records.iter().map(|(managed, word)| ended(managed, word)).collect();
        let _gone = end.send(finished(records, agreed));
    }

    /// Returns the actions since the last call.
    fn done(&self) -> Vec<String> {
        std::mem::take(&mut self.scripted.world().done)
    }

    /// Advances the clock to the time of the step, or to the next action of the loop.
    async fn comes(&self, step: &Step, due: Option<[f64; 2]>) {
        if let Some(at) = step.at {
            sleep_until(self.start + Duration::from_secs_f64(at)).await;
            assert_eq!(self.done(), Vec::<String>::new(), "{}: done before {at} s", self.place);
            return;
        }
        let something = async {
            let mut turns = self.snapshots.clone();
            while self.scripted.world().done.is_empty() {
                if turns.changed().await.is_err() {
                    // The loop has ended. The script learns this after a short delay.
                    sleep(Duration::from_millis(1)).await;
                }
            }
        };
        assert!(
            timeout(FOR_EVER, something).await.is_ok(),
            "{}: the loop takes no action",
            self.place
        );
        let at = self.start.elapsed();
        if let Some([from, to]) = due {
            let (from, to) =
                (Duration::from_secs_f64(from), Duration::from_secs_f64(to) + 2 * LATE);
            assert!((from..=to).contains(&at), "{}: done at {at:?}", self.place);
        }
    }

    async fn play(&self) {
        let mut due = None;
        for (number, step) in self.scenario.step.iter().enumerate() {
            let player = Player {
                scenario: self.scenario,
                scripted: self.scripted.clone(),
                triggers: self.triggers.clone(),
                snapshots: self.snapshots.clone(),
                start: self.start,
                place: format!("{}, step {}", self.place, number + 1),
            };
            if number > 0 {
                player.comes(step, due).await;
            }
            WALL.set(WALL.get() + step.wall);
            player.happens(&step.event).await;
            // The clock advances only while all tasks are waiting.
            sleep(Duration::from_millis(1)).await;
            // The order of simultaneous actions is decided by the scheduler and tested with it.
            let (mut done, mut then) = (player.done(), step.then.clone());
            if let Some(wrong) = step.event.strip_prefix("loaded ") {
                let mut world = self.scripted.world();
                let is_said =
                    world.notices.iter().any(|text| text.ends_with(wrong)) || !done.is_empty();
                assert!(
                    !std::mem::take(&mut world.asked) || is_said,
                    "{}: the configuration error is not reported",
                    player.place
                );
            }
            done.sort();
            then.sort();
            assert_eq!(
                done,
                then,
                "{}: {} at {:?}",
                player.place,
                step.event,
                self.start.elapsed()
            );
            due = step.due;
        }
    }
}

/// Runs a scenario with the event loop and several seeds.
pub(crate) fn play(scenario: &Scenario, name: &str) {
    for seed in 0..5 {
        play_with(scenario, seed, name);
    }
}

/// Runs a scenario once and returns the last status.
pub(crate) fn play_with(scenario: &Scenario, seed: u64, name: &str) -> Arc<DaemonStatus> {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build();
    runtime.expect("a runtime can be made").block_on(played(scenario, seed, name))
}

async fn played(scenario: &Scenario, seed: u64, name: &str) -> Arc<DaemonStatus> {
    let start = Instant::now();
    START.set(Some(start));
    // The system time may be wrong from the start.
    WALL.set(1_800_000_000);
    let folder = Folder::new();
    let settings = settings(&scenario.setup, name, &folder);
    let scripted = Scripted::default();
    let (triggers, noticed) = mpsc::channel(8);
    let load: ConfigLoader = {
        let settings = settings.clone();
        Arc::new(move || Ok((settings.clone(), Vec::new())))
    };
    let first = scenario.step.first().map_or(0, |step| step.wall);
    WALL.set(WALL.get() + first);
    let (daemon, snapshots) = dynflare_daemon::run(settings, parts(&scripted, noticed, load, seed));
    WALL.set(WALL.get() - first);
    let ending = scripted.clone();
    let daemon = async move {
        Box::pin(daemon).await;
        ending.ends();
        ending.note("end");
        std::future::pending::<()>().await;
    };
    let player = Player {
        scenario,
        scripted,
        triggers,
        snapshots,
        start,
        place: format!("{name} on the loop, seed {seed}"),
    };
    tokio::select! {
        () = player.play() => {}
        () = daemon => unreachable!("the daemon task never returns"),
    }
    player.snapshots.borrow().clone()
}
