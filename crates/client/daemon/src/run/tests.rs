//! Tests the loop next to other processes: those with the same state directory, and other replicas.

use crate::service::ServiceManager;
use crate::trigger::{Sentinel, SentinelAnswer, Trigger};
use crate::{
    self as daemon, ConfigLoadResult, ConfigLoader, DaemonActions, DaemonDependencies, DaemonHost,
    Replica, RoundEvent,
};
use dynflare_config::{self as config, ConfigArguments, Environment, SecretsToRead, Settings};
use dynflare_core::Timestamp;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_core::scheduler::lease::LeaseRole;
use dynflare_core::scheduler::{DetectionPath, RoundCause};
use dynflare_engine::confirm::ConfirmationSettings;
use dynflare_engine::round::{Round, RoundOutcome};
use dynflare_engine::state::StateHandle;
use dynflare_engine::state_file::{LoadedState, StateFile};
use dynflare_messages::clean::Cleaner;
use dynflare_net::BoxFuture;
use dynflare_report::event::{ApplyProgress, LogEvent, RecordEvent, RecordOutcome};
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::status::DaemonStatus;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::{Notify, mpsc, watch};

/// All records fail unless `is_up_to_date`, and the round at the end waits for a signal.
#[derive(Clone, Default)]
struct Actions {
    is_up_to_date: Arc<AtomicBool>,
    was_permitted_to_write: Arc<AtomicBool>,
    has_failed: Arc<Notify>,
    is_deleting: Arc<Notify>,
    may_end: Arc<Notify>,
}

fn outcome(round: &Round, is_up_to_date: bool) -> RoundOutcome {
    let outcome = if is_up_to_date {
        RecordOutcome::Unchanged(vec!["203.0.113.7".to_owned()])
    } else {
        let fault = Fault::new(FaultClass::Denied, "the token is wrong");
        RecordOutcome::Failed(fault, ApplyProgress::Nothing)
    };
    let event = |record: &dynflare_engine::round::ManagedRecord| {
        RecordEvent::new(record.account.clone(), record.template.key().clone(), outcome.clone())
    };
    RoundOutcome {
        started: round.now,
        records: round.records.iter().map(event).collect(),
        detections: Vec::new(),
        open_breakers: Vec::new(),
    }
}

impl DaemonActions for Actions {
    fn read_permissions(
        &self,
        _: dynflare_provider::Adapter,
    ) -> BoxFuture<'static, Option<dynflare_provider::CredentialPermissions>> {
        Box::pin(std::future::ready(None))
    }

    fn round(
        &self,
        round: Round,
        _: RoundCause,
        _: crate::LateResultSender,
    ) -> BoxFuture<'static, RoundOutcome> {
        self.has_failed.notify_one();
        let may_write = round.state.write_refusal().is_none();
        self.was_permitted_to_write.fetch_or(may_write, Ordering::SeqCst);
        Box::pin(std::future::ready(outcome(&round, self.is_up_to_date.load(Ordering::SeqCst))))
    }

    fn withdraw(&self, round: Round) -> BoxFuture<'static, RoundOutcome> {
        let actions = self.clone();
        Box::pin(async move {
            actions.is_deleting.notify_one();
            actions.may_end.notified().await;
            outcome(&round, false)
        })
    }

    fn ask(&self, _: Arc<Sentinel>, _: DetectionPath) -> BoxFuture<'static, SentinelAnswer> {
        Box::pin(std::future::ready(SentinelAnswer::NotAsked))
    }

    fn load(&self, _: ConfigLoader) -> BoxFuture<'static, ConfigLoadResult> {
        Box::pin(std::future::ready(Err("the configuration does not change".to_owned().into())))
    }
}

/// Keeps the events for the notifications.
#[derive(Default)]
struct Host(Vec<HistoryEvent>);

impl DaemonHost for Host {
    fn log_events(&self, _: &[LogEvent], _: &Cleaner) {}

    fn publish_events(&mut self, events: &[HistoryEvent], _: &Cleaner) {
        self.0.extend_from_slice(events);
    }

    fn reconfigure(&mut self, _: &Settings) {}

    fn notify_round(&mut self, _: &RoundEvent) {}

    fn complete_status(&mut self, _: &mut DaemonStatus) {}
}

fn dependencies(
    actions: &Actions,
    triggers: mpsc::Receiver<Trigger>,
    LoadedState { file, saved_state, .. }: LoadedState,
) -> DaemonDependencies {
    DaemonDependencies {
        actions: Box::new(actions.clone()),
        load_config: Arc::new(|| panic!("the configuration does not change")),
        host: Rc::new(RefCell::new(Host::default())),
        triggers,
        watcher_states: watch::channel(BTreeMap::new()).1,
        confirmation_settings: ConfirmationSettings::default(),
        service: ServiceManager::default(),
        replica: None,
        state: StateHandle::new(saved_state, file),
        wall_clock: || Timestamp::from_secs(1_800_000_000),
        seed: 1,
    }
}

fn settings(on_stop: &str) -> Settings {
    let environment = Environment::from([
        ("RECORDS", "cloudflare:example.org:A:home"),
        ("CLOUDFLARE_API_TOKEN", "tok-en_1"),
        ("DYNFLARE_ON_STOP", on_stop),
    ]);
    let settings = config::load(&environment, &ConfigArguments::default(), SecretsToRead::All);
    settings.expect("the configuration is valid").0
}

fn key(name: &str) -> AccountRrSetKey {
    let name = DomainName::parse(name).expect("a name");
    AccountRrSetKey {
        account: "cloudflare".to_owned(),
        key: RrSetKey { name, rtype: RecordType::A },
    }
}

/// Saves a published address like a single run.
fn publish(directory: &Path, name: &str) {
    let LoadedState { file, mut saved_state, .. } = StateFile::open(directory);
    saved_state.note_published(
        &key(name),
        &["203.0.113.7".to_owned()],
        Timestamp::from_secs(1_800_000_000),
    );
    assert!(file.expect("a file").save(&saved_state).is_none());
}

#[dynflare_testkit::test(start_paused)]
async fn the_last_round_keeps_changes_of_other_processes() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let settings = settings("delete");
    publish(directory.path(), "home.example.org");
    let (actions, (sender, triggers)) = (Actions::default(), mpsc::channel(4));
    let (daemon, _status) =
        daemon::run(settings, dependencies(&actions, triggers, StateFile::open(directory.path())));
    let others = async {
        actions.has_failed.notified().await;
        tokio::time::sleep(Duration::from_millis(100)).await;
        sender.send(Trigger::Stop).await.expect("the daemon runs");
        actions.is_deleting.notified().await;
        publish(directory.path(), "other.example.org");
        // The daemon reads the state again, because the user may have corrected the cause of the
        // failure.
        sender.send(Trigger::Kick).await.expect("the daemon still runs");
        tokio::time::sleep(Duration::from_millis(100)).await;
        actions.may_end.notify_one();
    };
    tokio::join!(daemon, others);
    let saved_state = StateFile::open(directory.path()).saved_state;
    for name in ["home.example.org", "other.example.org"] {
        assert_eq!(saved_state.managed_values(&key(name)), ["203.0.113.7"], "{name}");
    }
}

/// Runs a replica that has each of these roles for an hour, in which its record is up to date or
/// fails. Returns for each of its notifications whether it is a recovery.
async fn notifications(hours: &[(LeaseRole, bool)]) -> Vec<bool> {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let (actions, (sender, triggers)) = (Actions::default(), mpsc::channel(4));
    let (replica, set_role) = Replica::scripted();
    let host = Rc::new(RefCell::new(Host::default()));
    let dependencies = DaemonDependencies {
        replica: Some(replica),
        host: host.clone(),
        ..dependencies(&actions, triggers, StateFile::open(directory.path()))
    };
    let (daemon, _status) = daemon::run(settings("keep"), dependencies);

    let script = async {
        for (role, is_up_to_date) in hours {
            actions.is_up_to_date.store(*is_up_to_date, Ordering::SeqCst);
            set_role(*role, u64::from(*role == LeaseRole::Writer));
            tokio::time::sleep(Duration::from_secs(3_600)).await;
        }
        sender.send(Trigger::Stop).await.expect("the daemon runs");
    };
    tokio::join!(biased; script, daemon);

    let was_permitted = actions.was_permitted_to_write.load(Ordering::SeqCst);
    assert!(!was_permitted, "no script has a valid lease, also before the first term");
    let sent = host.take().0.into_iter().filter(|event| !event.details.is_only_for_history());
    sent.map(|event| event.details.is_recovered()).collect()
}

#[dynflare_testkit::test(start_paused)]
async fn a_replica_reports_the_end_of_an_alarm_that_it_has_sent_without_the_lease() {
    use LeaseRole::{Standby, Unknown, Writer};

    for next_role in [Standby, Writer] {
        let hours = [(Standby, true), (Unknown, false), (next_role, true)];
        assert_eq!(Box::pin(notifications(&hours)).await, [false, true], "{next_role:?}");
    }

    let hours = [(Unknown, false), (Standby, true), (Standby, false), (Standby, true)];
    assert_eq!(
        Box::pin(notifications(&hours)).await,
        [false, true],
        "the writer reports the second failure"
    );
}
