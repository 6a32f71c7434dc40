//! Two instances with a shared database: a real PostgreSQL server.

use super::*;
use dynflare_testkit::postgres::PostgresServer;
use std::assert_matches;
use std::time::Duration;

struct Instance {
    dispatcher: Arc<UpdateDispatcher>,
    _log_events: mpsc::UnboundedReceiver<LogEvent>,
}

impl Instance {
    /// Starts an instance whose connection has this name in the database.
    fn start(provider: &Arc<Held>, url: &str, application: &str) -> Self {
        let url = Secret::new(format!("{url}?application_name={application}"));
        let network = Network::new(NetworkSettings::default());
        let database =
            Database::new(&url, network, Vec::new(), Arc::new(|_| {})).expect("a valid URL");
        let mut context = context(provider);
        context.database = Some(Arc::new(database));
        context.limits.flap_window = Duration::ZERO;
        let (log_sender, log_events) = mpsc::unbounded_channel();
        let dispatcher = UpdateDispatcher::new(None, log_sender);
        dispatcher.reconfigure(BTreeMap::from([(name("example.org"), context)]));
        Self { dispatcher: Arc::new(dispatcher), _log_events: log_events }
    }

    /// Sends an update, and returns when the server has received it.
    async fn begin(&self, host: &str, last: u8) -> tokio::task::JoinHandle<Vec<UpdateOutcome>> {
        let (dispatcher, update) = (Arc::clone(&self.dispatcher), update(host, address(last)));
        let task = tokio::spawn(async move { dispatcher.set(vec![update]).await });
        // All tasks share this thread.
        for _ in 0..100 {
            tokio::task::yield_now().await;
        }
        task
    }

    async fn set(&self, host: &str, last: u8) -> UpdateOutcome {
        self.begin(host, last).await.await.expect("no panic").remove(0)
    }
}

#[dynflare_testkit::test]
#[ignore = "needs PostgreSQL"]
async fn an_update_that_waited_for_the_database_does_not_replace_a_newer_one() {
    let Some(server) = PostgresServer::start() else { return };
    let url = server.add_database("dynflare");
    let provider = Arc::new(Held::default());
    let [first, second] = ["first", "second"].map(|name| Instance::start(&provider, &url, name));
    assert_eq!(first.set("home.example.org", 7).await, UpdateOutcome::Changed);
    let process =
        server.sql("dynflare", "SELECT pid FROM pg_stat_activity WHERE application_name = 'first'");
    server.run(&format!("kill -STOP {process}"), "");

    let stuck = first.begin("other.example.org", 7).await;
    // The client of this update gives up, and sends a newer address to the other instance.
    first.begin("home.example.org", 8).await.abort();
    assert_eq!(second.set("home.example.org", 9).await, UpdateOutcome::Changed);
    let answer = stuck.await.expect("no panic").remove(0);
    assert_matches!(answer, UpdateOutcome::Postponed(_));
    server.run(&format!("kill -CONT {process}"), "");

    // The first instance continues over a new connection, in the order of the requests.
    assert_eq!(first.set("other.example.org", 10).await, UpdateOutcome::Changed);
    let key = RrSetKey { name: name("home.example.org"), rtype: RecordType::A };
    assert_eq!(provider.sets.lock().expect("no panic")[&key], ["203.0.113.9"]);
}

#[dynflare_testkit::test]
#[ignore = "needs PostgreSQL"]
async fn another_instance_undoes_a_late_write() {
    let Some(server) = PostgresServer::start() else { return };
    let url = server.add_database("dynflare");
    let provider = Arc::new(Held::default());
    let first = Instance::start(&provider, &url, "first");
    provider.stalled_writes.store(1, Ordering::SeqCst);
    for last in [7, 8] {
        assert_eq!(first.set("home.example.org", last).await, UpdateOutcome::Changed);
    }
    first.dispatcher.finish(Duration::from_secs(60)).await;
    let key = RrSetKey { name: name("home.example.org"), rtype: RecordType::A };
    provider
        .sets
        .lock()
        .expect("no panic")
        .entry(key.clone())
        .or_default()
        .push("203.0.113.7".to_owned());
    let _second = Instance::start(&provider, &url, "second");
    let undone = async {
        while provider.sets.lock().expect("no panic")[&key] != ["203.0.113.8"] {
            pass(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(120), undone)
        .await
        .expect("the record is checked again");
}

#[dynflare_testkit::test]
#[ignore = "needs PostgreSQL"]
async fn a_wrong_key_only_pauses_its_instance_but_a_rate_limit_pauses_all() {
    let Some(server) = PostgresServer::start() else { return };
    let url = server.add_database("dynflare");
    let providers: [Arc<Held>; 2] = Default::default();
    let wait_for_failure = async |instance: &Instance| {
        let deadline = LoopDeadline::start();
        while instance.dispatcher.status()[0].1.fault.is_none() {
            deadline.check();
            pass(Duration::from_millis(20)).await;
        }
    };
    *providers[0].fault.lock().expect("no panic") =
        Some(Fault::new(FaultClass::Denied, "a wrong key"));
    let denied = Instance::start(&providers[0], &url, "denied");
    denied.begin("home.example.org", 7).await.abort();
    wait_for_failure(&denied).await;
    let is_paused =
        || server.sql("dynflare", "SELECT coalesce(retry > now(), false) FROM dynflare.zone");
    let working = Instance::start(&providers[1], &url, "working");
    let deadline = LoopDeadline::start();
    while providers[1].writes.load(Ordering::SeqCst) == 0 {
        deadline.check();
        pass(Duration::from_millis(20)).await;
    }
    assert_eq!(denied.set("home.example.org", 8).await, UpdateOutcome::Changed);
    assert_eq!(providers[0].reads.load(Ordering::SeqCst), 1, "it waits for other settings");

    let limit = Fault::new(FaultClass::RateLimited, "too many")
        .with_retry_after(Some(Duration::from_secs(600)));
    *providers[1].fault.lock().expect("no panic") = Some(limit);
    assert_matches!(working.set("home.example.org", 9).await, UpdateOutcome::Postponed(_));
    assert_eq!(is_paused().trim(), "t");
}

#[dynflare_testkit::test]
#[ignore = "needs PostgreSQL"]
async fn a_write_that_one_name_server_denies_is_left_to_another_instance() {
    let Some(server) = PostgresServer::start() else { return };
    let url = server.add_database("dynflare");
    let providers: [Arc<Held>; 2] = Default::default();
    *providers[0].denied_type.lock().expect("no panic") = Some(RecordType::A);
    let denied = Instance::start(&providers[0], &url, "denied");
    let waiting = denied.begin("home.example.org", 7).await;
    let deadline = LoopDeadline::start();
    while providers[0].writes.load(Ordering::SeqCst) == 0 {
        deadline.check();
        pass(Duration::from_millis(20)).await;
    }
    let deadline = LoopDeadline::start();
    // A new instance ends all delays, so the delay is checked here.
    while server.sql("dynflare", "SELECT failures FROM dynflare.record").trim() != "1" {
        deadline.check();
        pass(Duration::from_millis(20)).await;
    }
    assert_eq!(server.sql("dynflare", "SELECT retry <= now() FROM dynflare.record").trim(), "t");
    let _working = Instance::start(&providers[1], &url, "working");
    assert_eq!(waiting.await.expect("no panic"), [UpdateOutcome::Changed]);
}
