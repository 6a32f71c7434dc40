//! Tests updates with a fake provider that counts its calls, on a paused clock.

mod late_writes;
#[cfg(unix)]
mod shared;

use super::*;
use async_trait::async_trait;
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::quorum::QuorumRules;
use dynflare_core::record::RrSet;
use dynflare_ddns_server::update::account::UpdateAccount;
use dynflare_engine::round::DetectionSetup;
use dynflare_login::password::HashedToken;
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::{ProviderZone, RrSetAdapter};
use dynflare_testkit::deadline::LoopDeadline;
use std::assert_matches;
use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use tempfile::TempDir;

#[derive(Default)]
struct Held {
    sets: Mutex<HashMap<RrSetKey, Vec<String>>>,
    fault: Mutex<Option<Fault>>,
    /// How many of the next writes get no response and have no effect.
    stalled_writes: AtomicUsize,
    /// The type whose records may not be written.
    denied_type: Mutex<Option<RecordType>>,
    reads: AtomicUsize,
    writes: AtomicUsize,
    ended_sessions: AtomicUsize,
    /// Write-locked to block reading.
    lock: tokio::sync::RwLock<()>,
}

struct Fake(Arc<Held>);

#[async_trait]
impl RrSetAdapter for Fake {
    async fn find_zone(
        &self,
        zone: Option<&DomainName>,
        _: &DomainName,
    ) -> Result<ProviderZone, Fault> {
        let name = zone.expect("the zone is given").clone();
        Ok(ProviderZone { id: name.to_string(), name })
    }

    async fn get(&self, _: &ProviderZone, key: &RrSetKey) -> Result<RrSet, Fault> {
        self.0.reads.fetch_add(1, Ordering::SeqCst);
        let _open = self.0.lock.read().await;
        if let Some(fault) = self.0.fault.lock().expect("no panic").clone() {
            return Err(fault);
        }
        let values = self.0.sets.lock().expect("no panic").get(key).cloned().unwrap_or_default();
        Ok(RrSet { key: key.clone(), ttl: (!values.is_empty()).then_some(60), values })
    }

    async fn replace(&self, _: &ProviderZone, step: &RrSetReplacement) -> Result<(), Fault> {
        self.0.writes.fetch_add(1, Ordering::SeqCst);
        if *self.0.denied_type.lock().expect("no panic") == Some(step.expect.key.rtype) {
            return Err(Fault::new(FaultClass::Denied, "the server refused the update"));
        }
        if self
            .0
            .stalled_writes
            .try_update(Ordering::SeqCst, Ordering::SeqCst, |left| left.checked_sub(1))
            .is_ok()
        {
            return Err(Fault::new(FaultClass::Unconfirmed, "no response"));
        }
        self.0.sets.lock().expect("no panic").insert(step.expect.key.clone(), step.values.clone());
        Ok(())
    }

    async fn close(&self) {
        self.0.ended_sessions.fetch_add(1, Ordering::SeqCst);
    }
}

struct Stage {
    provider: Arc<Held>,
    dispatcher: Arc<UpdateDispatcher>,
    log_events: mpsc::UnboundedReceiver<LogEvent>,
    folder: TempDir,
}

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a literal name")
}

/// The account that sends the updates, with this token.
fn account(names: &[&str], token: &str) -> UpdateAccount {
    UpdateAccount {
        name: "box".into(),
        password: None,
        token: Some(HashedToken::from_token(&Secret::new(token))),
        names: names.iter().map(|text| text.parse().expect("a pattern")).collect(),
        reserved_names: Arc::default(),
        families: Family::BOTH.to_vec(),
    }
}

fn context(provider: &Arc<Held>) -> ZoneContext {
    let mut accounts = BTreeMap::new();
    accounts.insert("fake".to_owned(), Adapter::RrSets(Arc::new(Fake(Arc::clone(provider)))));
    let network =
        Network::new(NetworkSettings { ca_files: Vec::new(), user_agent: "test".to_owned() });
    ZoneContext {
        accounts: Arc::new(accounts),
        permissions: UpdatePermissions::of(&[account(&["*.example.org"], "token")]),
        database: None,
        account: "fake".to_owned(),
        zone_id: None,
        ttl: Some(60),
        owner: OwnerMark::unnamed(),
        limits: SafetyLimits {
            allow: vec!["203.0.113.0/24".parse().expect("a prefix")],
            flap_window: Duration::from_mins(1),
            ..SafetyLimits::default()
        },
        audit_interval: Duration::from_secs(3600),
        detection: DetectionSetup {
            sources: Vec::new().into(),
            rules: QuorumRules::default(),
            filters: dynflare_source::AddressFilters::default(),
            network,
            uplinks: BTreeMap::new(),
            seed: 1,
            scope: dynflare_engine::round::VoteScope::Panel,
            review: dynflare_engine::round::ReviewSetup::default(),
        },
        local_zone: None,
        audit_log: Weak::new(),
    }
}

fn start(
    context: ZoneContext,
    folder: &std::path::Path,
) -> (Arc<UpdateDispatcher>, mpsc::UnboundedReceiver<LogEvent>) {
    let (log_sender, log_events) = mpsc::unbounded_channel();
    let dispatcher = UpdateDispatcher::new(Some(folder.to_owned()), log_sender);
    dispatcher.reconfigure(BTreeMap::from([(name("example.org"), context)]));
    (Arc::new(dispatcher), log_events)
}

fn stage() -> Stage {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let provider = Arc::new(Held::default());
    let (dispatcher, log_events) = start(context(&provider), folder.path());
    Stage { provider, dispatcher, log_events, folder }
}

impl Stage {
    async fn set(&self, host: &str, desired: DesiredAddress<std::net::Ipv4Addr>) -> UpdateOutcome {
        self.dispatcher.set(vec![update(host, desired)]).await.remove(0)
    }

    fn begin(
        &self,
        host: &str,
        desired: DesiredAddress<std::net::Ipv4Addr>,
    ) -> tokio::task::JoinHandle<Vec<UpdateOutcome>> {
        let (dispatcher, update) = (Arc::clone(&self.dispatcher), update(host, desired));
        tokio::spawn(async move { dispatcher.set(vec![update]).await })
    }

    fn values(&self, host: &str) -> Vec<String> {
        let key = RrSetKey { name: name(host), rtype: RecordType::A };
        self.provider.sets.lock().expect("no panic").get(&key).cloned().unwrap_or_default()
    }

    fn calls(&self) -> (usize, usize) {
        (self.provider.reads.load(Ordering::SeqCst), self.provider.writes.load(Ordering::SeqCst))
    }

    fn set_fault(&self, fault: Option<Fault>) {
        *self.provider.fault.lock().expect("no panic") = fault;
    }
}

fn update(host: &str, v4: DesiredAddress<std::net::Ipv4Addr>) -> HostnameUpdate {
    let identity = account(&[], "token").identity();
    HostnameUpdate {
        identity,
        name: name(host),
        v4,
        v6: DesiredAddress::Keep,
        client_address: IpAddr::from([203, 0, 113, 1]),
    }
}

fn address(last: u8) -> DesiredAddress<std::net::Ipv4Addr> {
    DesiredAddress::Address([203, 0, 113, last].into())
}

/// Advances the paused clock.
async fn pass(time: Duration) {
    tokio::time::sleep(time).await;
}

#[dynflare_testkit::test]
async fn an_unchanged_record_needs_no_call_and_offline_removes_it() {
    let stage = stage();
    assert_eq!(stage.set("home.example.org", address(7)).await, UpdateOutcome::Changed);
    assert_eq!(stage.values("home.example.org"), ["203.0.113.7"]);
    let calls = stage.calls();
    for _ in 0..50 {
        assert_eq!(stage.set("home.example.org", address(7)).await, UpdateOutcome::Unchanged);
    }
    assert_eq!(stage.calls(), calls);
    assert_eq!(
        stage.set("home.example.org", DesiredAddress::Offline).await,
        UpdateOutcome::Changed
    );
    assert_eq!(stage.values("home.example.org"), [""; 0]);
    assert_eq!(
        stage.set("home.example.org", DesiredAddress::Offline).await,
        UpdateOutcome::Unchanged
    );
    assert_eq!(
        stage.set("home.example.com", address(7)).await,
        UpdateOutcome::Refused(UpdateRefusal::NoZone)
    );
}

#[dynflare_testkit::test]
async fn an_existing_address_is_replaced_and_not_kept_as_a_second_one() {
    let stage = stage();
    let key = RrSetKey { name: name("home.example.org"), rtype: RecordType::A };
    stage.provider.sets.lock().expect("no panic").insert(key, vec!["203.0.113.99".to_owned()]);
    assert_eq!(stage.set("home.example.org", address(7)).await, UpdateOutcome::Changed);
    assert_eq!(stage.values("home.example.org"), ["203.0.113.7"]);
}

#[dynflare_testkit::test]
async fn offline_keeps_an_address_that_existed_before_and_logs_the_reason() {
    let mut stage = stage();
    let key = RrSetKey { name: name("home.example.org"), rtype: RecordType::A };
    stage.provider.sets.lock().expect("no panic").insert(key, vec!["203.0.113.99".to_owned()]);
    assert_eq!(stage.set("home.example.org", address(7)).await, UpdateOutcome::Changed);
    let outcome = stage.set("home.example.org", DesiredAddress::Offline).await;
    assert_matches!(outcome, UpdateOutcome::Refused(_));
    assert_eq!(stage.values("home.example.org"), ["203.0.113.7"]);
    let mut notices = Vec::new();
    while let Ok(event) = stage.log_events.try_recv() {
        if let LogEvent::Notice(text) = event {
            notices.push(text);
        }
    }
    assert!(matches!(notices.as_slice(), [text] if text.contains("203.0.113.7")), "{notices:?}");
}

#[dynflare_testkit::test]
async fn updates_that_arrive_during_a_round_share_the_next_one() {
    let stage = stage();
    let lock = stage.provider.lock.write().await;
    let first = stage.begin("first.example.org", address(1));
    let hosts: Vec<String> = (2..60).map(|number| format!("h{number}.example.org")).collect();
    let mut waiting = vec![first];
    let deadline = LoopDeadline::start();
    // The first round has started when it reads a record.
    while stage.calls().0 == 0 {
        deadline.check();
        tokio::task::yield_now().await;
    }
    waiting.extend(hosts.iter().map(|host| stage.begin(host, address(2))));
    tokio::task::yield_now().await;
    drop(lock);
    for task in waiting {
        assert_eq!(task.await.expect("no panic"), [UpdateOutcome::Changed]);
    }
    assert_eq!(stage.dispatcher.status()[0].1.rounds, 2);
}

#[dynflare_testkit::test]
async fn the_later_of_two_updates_for_one_name_wins() {
    let stage = stage();
    let lock = stage.provider.lock.write().await;
    let first = stage.begin("a.example.org", address(1));
    let deadline = LoopDeadline::start();
    while stage.calls().0 == 0 {
        deadline.check();
        tokio::task::yield_now().await;
    }
    let both = [2, 3].map(|last| stage.begin("b.example.org", address(last)));
    tokio::task::yield_now().await;
    drop(lock);
    assert_eq!(first.await.expect("no panic"), [UpdateOutcome::Changed]);
    for task in both {
        assert_eq!(task.await.expect("no panic"), [UpdateOutcome::Changed]);
    }
    assert_eq!(stage.values("b.example.org"), ["203.0.113.3"]);
}

#[dynflare_testkit::test]
async fn a_record_is_not_reported_as_unchanged_while_another_update_is_pending() {
    let stage = stage();
    assert_eq!(stage.set("home.example.org", address(1)).await, UpdateOutcome::Changed);
    let lock = stage.provider.lock.write().await;
    let reads = stage.calls().0;
    let second = stage.begin("home.example.org", address(2));
    let deadline = LoopDeadline::start();
    while stage.calls().0 == reads {
        deadline.check();
        tokio::task::yield_now().await;
    }
    let third = stage.begin("home.example.org", address(1));
    tokio::task::yield_now().await;
    drop(lock);
    assert_eq!(second.await.expect("no panic"), [UpdateOutcome::Changed]);
    // The safety check against flapping delays the update, but it is not lost.
    let outcomes = third.await.expect("no panic");
    assert!(matches!(outcomes.as_slice(), [UpdateOutcome::Postponed(_)]), "{outcomes:?}");
    assert_eq!(stage.dispatcher.status()[0].1.pending_updates, 1);
}

#[dynflare_testkit::test(start_paused)]
async fn an_outage_is_retried_rarely_and_heals_automatically() {
    let stage = stage();
    stage.set_fault(Some(Fault::new(FaultClass::Unavailable, "no answer")));
    let outcome = stage.set("home.example.org", address(7)).await;
    assert_matches!(&outcome, UpdateOutcome::Postponed(fault) if fault.what == "no answer");
    let calls = stage.calls();
    for _ in 0..20 {
        assert_matches!(
            stage.set("home.example.org", address(7)).await,
            UpdateOutcome::Postponed(_)
        );
    }
    assert_eq!(stage.calls(), calls, "a repeated update causes no call during the cooldown");
    // An update with another address during the outage replaces the first one.
    assert_matches!(stage.set("home.example.org", address(8)).await, UpdateOutcome::Postponed(_));
    pass(Duration::from_secs(600)).await;
    let tried = stage.calls().0 - calls.0;
    assert!((2..40).contains(&tried), "{tried} calls in ten minutes");
    stage.set_fault(None);
    pass(Duration::from_secs(301)).await;
    assert_eq!(stage.values("home.example.org"), ["203.0.113.8"]);
    assert_eq!(stage.set("home.example.org", address(8)).await, UpdateOutcome::Unchanged);
    let status = &stage.dispatcher.status()[0].1;
    assert_eq!((status.pending_updates, &status.fault), (0, &None));
}

#[dynflare_testkit::test]
async fn a_saved_update_is_written_after_a_restart() {
    let mut stage = stage();
    stage.set_fault(Some(Fault::new(FaultClass::Unavailable, "no answer")));
    assert_matches!(stage.set("home.example.org", address(7)).await, UpdateOutcome::Postponed(_));
    let saved = std::fs::read_to_string(stage.folder.path().join("example.org/wishes.json"))
        .expect("the update is saved");
    assert!(saved.contains("203.0.113.7"), "{saved}");
    stage.set_fault(None);
    let (dispatcher, log_events) = start(context(&stage.provider), stage.folder.path());
    (stage.dispatcher, stage.log_events) = (dispatcher, log_events);
    let deadline = LoopDeadline::start();
    while stage.values("home.example.org").is_empty() {
        deadline.check();
        tokio::task::yield_now().await;
    }
    assert_eq!(stage.values("home.example.org"), ["203.0.113.7"]);
    let deadline = LoopDeadline::start();
    while stage.dispatcher.status()[0].1.pending_updates > 0 {
        deadline.check();
        tokio::task::yield_now().await;
    }
}

#[dynflare_testkit::test]
async fn a_saved_update_is_dropped_if_the_credentials_have_changed() {
    let mut stage = stage();
    stage.set_fault(Some(Fault::new(FaultClass::Unavailable, "no answer")));
    assert_matches!(stage.set("home.example.org", address(7)).await, UpdateOutcome::Postponed(_));
    stage.set_fault(None);
    let permissions = UpdatePermissions::of(&[account(&["*.example.org"], "another token")]);
    let (dispatcher, log_events) =
        start(ZoneContext { permissions, ..context(&stage.provider) }, stage.folder.path());
    (stage.dispatcher, stage.log_events) = (dispatcher, log_events);
    let saved = || {
        std::fs::read_to_string(stage.folder.path().join("example.org/wishes.json"))
            .expect("the file exists")
    };
    let deadline = LoopDeadline::start();
    while saved().contains("203.0.113.7") {
        deadline.check();
        tokio::task::yield_now().await;
    }
    assert_eq!(stage.values("home.example.org"), [""; 0]);
}

#[dynflare_testkit::test(start_paused)]
async fn an_update_whose_client_has_disconnected_is_in_the_audit_log() {
    let stage = stage();
    let audit = AuditLog::open(stage.folder.path(), Arc::default(), |error| panic!("{error}"))
        .expect("a thread");
    let audit = Arc::new(audit);
    let context = ZoneContext { audit_log: Arc::downgrade(&audit), ..context(&stage.provider) };
    let dispatcher = UpdateDispatcher::new(None, mpsc::unbounded_channel().0);
    dispatcher.reconfigure(BTreeMap::from([(name("example.org"), context)]));
    stage.set_fault(Some(Fault::new(FaultClass::Unavailable, "no answer")));
    assert_matches!(
        dispatcher.set(vec![update("home.example.org", address(7))]).await[..],
        [UpdateOutcome::Postponed(_)]
    );
    stage.set_fault(None);
    pass(Duration::from_secs(60)).await;
    // The endpoint logs outcomes that a client receives.
    assert_eq!(
        dispatcher.set(vec![update("home.example.org", address(8))]).await,
        [UpdateOutcome::Changed]
    );
    drop(audit);
    let log = std::fs::read_to_string(stage.folder.path().join("audit.jsonl")).expect("a log");
    let line = r#""account":"box","answer":"good","name":"home.example.org","ipv4":"203.0.113.7"}"#;
    assert!(log.lines().count() == 1 && log.trim_end().ends_with(line), "{log}");
}

#[dynflare_testkit::test(start_paused)]
async fn a_session_at_the_provider_ends_when_idle_and_with_the_server() {
    let stage = stage();
    let ended_sessions = || stage.provider.ended_sessions.load(Ordering::SeqCst);
    assert_eq!(stage.set("home.example.org", address(7)).await, UpdateOutcome::Changed);
    pass(Duration::from_secs(50)).await;
    assert_eq!(stage.set("home.example.org", address(8)).await, UpdateOutcome::Changed);
    pass(Duration::from_secs(50)).await;
    assert_eq!(ended_sessions(), 0, "it is still used");
    pass(Duration::from_secs(3600)).await;
    assert_eq!(ended_sessions(), 1);
    stage.dispatcher.reconfigure(BTreeMap::from([(name("example.org"), context(&stage.provider))]));
    assert_eq!(stage.set("home.example.org", address(9)).await, UpdateOutcome::Changed);
    stage.dispatcher.reconfigure(BTreeMap::from([(name("example.org"), context(&stage.provider))]));
    pass(Duration::from_secs(1)).await;
    assert_eq!(ended_sessions(), 2, "the new settings may belong to another account");
    assert_eq!(stage.set("home.example.org", address(10)).await, UpdateOutcome::Changed);
    stage.dispatcher.finish(Duration::from_secs(3)).await;
    assert_eq!(ended_sessions(), 3);
}

#[dynflare_testkit::test]
async fn a_state_that_cannot_be_saved_is_logged_once() {
    let mut stage = stage();
    // A directory in place of the temporary file, which cannot be replaced because it is not empty.
    let blocker =
        stage.folder.path().join(format!("example.org/.memory.json.{}/inside", std::process::id()));
    std::fs::create_dir_all(blocker).expect("made");
    for last in [7, 8] {
        assert_eq!(stage.set("home.example.org", address(last)).await, UpdateOutcome::Changed);
    }
    let mut count = 0;
    while let Ok(event) = stage.log_events.try_recv() {
        count += usize::from(
            matches!(event, LogEvent::Notice(text) if text.starts_with("cannot save the state ")),
        );
    }
    assert_eq!(count, 1);
}

#[dynflare_testkit::test]
async fn updates_that_arrive_during_the_last_round_are_saved() {
    let stage = stage();
    let lock = stage.provider.lock.write().await;
    let first = stage.begin("first.example.org", address(1));
    let deadline = LoopDeadline::start();
    while stage.calls().0 == 0 {
        deadline.check();
        tokio::task::yield_now().await;
    }
    let second = stage.dispatcher.set(vec![update("second.example.org", address(2))]);
    let finish = stage.dispatcher.finish(Duration::from_secs(60));
    tokio::join!(finish, async { drop(lock) });
    assert_eq!(first.await.expect("no panic"), [UpdateOutcome::Changed]);
    assert_matches!(second.await[..], [UpdateOutcome::Postponed(_)]);
    let saved = std::fs::read_to_string(stage.folder.path().join("example.org/wishes.json"))
        .expect("the update is saved");
    assert!(
        saved.contains("second.example.org") && !saved.contains("first.example.org"),
        "{saved}"
    );
}

#[dynflare_testkit::test(start_paused)]
async fn a_flapping_address_is_delayed_by_the_safety_check() {
    let stage = stage();
    assert_eq!(stage.set("home.example.org", address(7)).await, UpdateOutcome::Changed);
    assert_eq!(stage.set("home.example.org", address(8)).await, UpdateOutcome::Changed);
    let delayed = stage.set("home.example.org", address(7)).await;
    let wait = |outcome: &UpdateOutcome| match outcome {
        UpdateOutcome::Postponed(fault) => fault.retry_after,
        UpdateOutcome::Changed | UpdateOutcome::Unchanged | UpdateOutcome::Refused(_) => None,
    };
    assert!(wait(&delayed).is_some_and(|wait| wait <= Duration::from_secs(60)), "{delayed:?}");
    assert_eq!(stage.values("home.example.org"), ["203.0.113.8"]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_wildcard_covers_a_limited_number_of_names() {
    let stage = stage();
    stage.set_fault(Some(Fault::new(FaultClass::Unavailable, "no answer")));
    let updates =
        (0..=10_000).map(|number| update(&format!("h{number}.example.org"), address(1))).collect();
    let outcomes = stage.dispatcher.set(updates).await;
    let refused: Vec<usize> = (0..outcomes.len())
        .filter(|index| {
            matches!(outcomes[*index], UpdateOutcome::Refused(UpdateRefusal::Rejected(_)))
        })
        .collect();
    assert_eq!(refused, [10_000]);
    assert_eq!(stage.dispatcher.status()[0].1.pending_updates, 10_000);
}

#[dynflare_testkit::test]
async fn a_full_wildcard_still_allows_existing_and_explicitly_listed_names() {
    use dynflare_authoritative_dns::{
        NameServer, NameServerSettings, ServedZoneSettings, StorageLocation,
    };
    let stage = stage();
    let mut zone = ServedZoneSettings::new(name("example.org"), name("ns.example.org"));
    let rrset = |number| RrSet {
        key: RrSetKey { name: name(&format!("h{number}.lab.example.org")), rtype: RecordType::A },
        ttl: Some(60),
        values: vec!["203.0.113.1".to_owned()],
    };
    zone.initial = (0..10_000).map(rrset).collect();
    let settings =
        NameServerSettings { zones: vec![zone], keys: Vec::new(), store: StorageLocation::Memory };
    let server = NameServer::open(settings).expect("a zone");
    let local = local::LocalProvider(Arc::new(arc_swap::ArcSwap::from_pointee(server)));
    let adapter = Adapter::RrSets(Arc::new(local.clone()));
    let context = ZoneContext {
        accounts: Arc::new(BTreeMap::from([("fake".to_owned(), adapter)])),
        permissions: UpdatePermissions::of(&[account(
            &["*.lab.example.org", "nas.lab.example.org"],
            "token",
        )]),
        local_zone: Some(local),
        ..context(&stage.provider)
    };
    let (dispatcher, _said) = start(context, stage.folder.path());
    let updates =
        ["new", "h7", "nas"].map(|host| update(&format!("{host}.lab.example.org"), address(2)));
    let outcomes = dispatcher.set(updates.to_vec()).await;
    assert!(
        matches!(
            outcomes[..],
            [
                UpdateOutcome::Refused(UpdateRefusal::Rejected(_)),
                UpdateOutcome::Changed,
                UpdateOutcome::Changed
            ]
        ),
        "{outcomes:?}"
    );
}

#[dynflare_testkit::test]
async fn an_address_that_is_not_public_is_refused_permanently() {
    let stage = stage();
    let private = DesiredAddress::Address([10, 0, 0, 1].into());
    assert_matches!(
        stage.set("home.example.org", private).await,
        UpdateOutcome::Refused(UpdateRefusal::Rejected(_))
    );
    assert_eq!(stage.dispatcher.status()[0].1.pending_updates, 0);
}

#[dynflare_testkit::test(start_paused)]
async fn new_settings_end_the_cooldown_and_cause_a_new_check() {
    let stage = stage();
    assert_eq!(stage.set("a.example.org", address(1)).await, UpdateOutcome::Changed);
    stage.set_fault(Some(Fault::new(FaultClass::Denied, "the token is wrong")));
    assert_matches!(stage.set("b.example.org", address(2)).await, UpdateOutcome::Postponed(_));
    let calls = stage.calls();
    pass(Duration::from_secs(600)).await;
    assert_eq!(stage.calls(), calls, "a fault that needs a change is not retried soon");
    stage.set_fault(None);
    stage.dispatcher.reconfigure(BTreeMap::from([(name("example.org"), context(&stage.provider))]));
    let deadline = LoopDeadline::start();
    while stage.values("b.example.org").is_empty() {
        deadline.check();
        pass(Duration::from_millis(10)).await;
    }
    let before = stage.calls().0;
    assert_eq!(stage.set("a.example.org", address(1)).await, UpdateOutcome::Unchanged);
    assert!(stage.calls().0 > before, "the record was checked again");
}

#[dynflare_testkit::test(start_paused)]
async fn a_family_that_the_provider_denies_does_not_delay_the_other() {
    let stage = stage();
    *stage.provider.denied_type.lock().expect("no panic") = Some(RecordType::Aaaa);
    let mut context = context(&stage.provider);
    context.limits.allow.push("2001:db8::/32".parse().expect("a prefix"));
    stage.dispatcher.reconfigure(BTreeMap::from([(name("example.org"), context)]));
    let v6 = DesiredAddress::Address("2001:db8::7".parse().expect("an address"));
    for last in [7, 8] {
        let outcomes = stage
            .dispatcher
            .set(vec![HostnameUpdate { v6, ..update("home.example.org", address(last)) }])
            .await;
        assert_matches!(
            &outcomes[..], [
                UpdateOutcome::Postponed(fault)
            ] if fault.class == FaultClass::Denied
        );
        assert_eq!(stage.values("home.example.org"), [format!("203.0.113.{last}")]);
    }
    assert_eq!(stage.calls().1, 3, "the denied record is not tried again soon");
}
