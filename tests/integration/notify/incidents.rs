//! Which messages about an incident are combined or cancelled before they reach people.

use crate::support::lab::Lab;
use crate::support::notifications::{
    THEN, WithValue, changed, event, failing, network, of, secret, target, text,
};
use dynflare_messages::clean::Cleaner;
use dynflare_notification_services::settings::{NewsKind, NotificationSettings};
use dynflare_notify::Notifier;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::status::{DaemonStatus, RecordStatus};
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use serde_json::Value;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::sleep;

/// A notifier with one target.
struct Phone {
    notifier: Notifier,
    is_broken: Arc<AtomicBool>,
    titles: mpsc::UnboundedReceiver<Value>,
    server: TestHttpServer,
}

impl Phone {
    async fn start(settings: impl FnOnce(&str) -> NotificationSettings) -> Self {
        let (sender, titles) = mpsc::unbounded_channel();
        let is_broken = Arc::new(AtomicBool::new(false));
        let fails = Arc::clone(&is_broken);
        let server = TestHttpServer::http(handler(move |request| {
            let status = if fails.load(Ordering::SeqCst) { 503 } else { 200 };
            if status == 200 {
                let body: Value = serde_json::from_slice(request.body()).expect("JSON");
                sender.send(body["title"].clone()).ok();
            }
            async move { reply(status, "{}") }
        }))
        .await;

        let targets = target(settings(server.base()));
        let (notifier, _) = Notifier::start(&targets, &network(), Cleaner::default());
        Self { notifier, is_broken, titles, server }
    }

    /// Returns the titles that arrive within these seconds after the events.
    async fn send(&mut self, events: &[HistoryEvent], seconds: u64) -> Vec<Value> {
        self.notifier.notify(events);
        sleep(Duration::from_secs(seconds)).await;
        std::iter::from_fn(|| self.titles.try_recv().ok()).collect()
    }

    /// Leaves the message about these events waiting for a retry.
    async fn miss(&mut self, events: &[HistoryEvent]) {
        self.is_broken.store(true, Ordering::SeqCst);
        self.send(events, 20).await;
        self.is_broken.store(false, Ordering::SeqCst);
    }
}

fn ntfy(base: &str) -> NotificationSettings {
    of("ntfy").with_value("base_url", text(base)).with_value("topic", secret("t"))
}

fn recovered() -> HistoryEvent {
    event(HistoryEventDetails::Recovered {
        since: THEN.minus(Duration::from_mins(2)),
        skipped: false,
        left_alone: false,
    })
}

fn of_nas(mut event: HistoryEvent) -> HistoryEvent {
    event.record.as_mut().expect("a record").name = "nas.example.org".into();
    event
}

fn slow_check() -> DaemonStatus {
    let record = RecordStatus { unanswered: Some(THEN), ..RecordStatus::default() };
    DaemonStatus { records: vec![record], ..DaemonStatus::default() }
}

#[dynflare_testkit::test(start_paused)]
async fn the_changes_and_recoveries_of_a_slow_check_share_a_message() {
    let mut phone = Phone::start(ntfy).await;
    phone.notifier.notify(&[changed()]);
    phone.notifier.note_check(&slow_check());
    assert_eq!(phone.send(&[recovered()], 40).await, [""; 0]);

    phone.notifier.notify(&[of_nas(changed())]);
    phone.notifier.note_check(&DaemonStatus::default());
    assert_eq!(
        phone.send(&[of_nas(recovered())], 10).await,
        ["Updates work again after 2 minutes"]
    );
}

#[dynflare_testkit::test(start_paused)]
async fn an_alarm_does_not_wait_for_a_slow_check() {
    let mut phone = Phone::start(ntfy).await;
    phone.notifier.note_check(&slow_check());

    let titles = phone.send(&[changed(), of_nas(failing())], 8).await;
    assert_eq!(titles, ["New IP address: 203.0.113.7", "Cannot update nas.example.org"]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_recovery_that_is_not_sent_still_cancels_the_alarm_of_its_own_record() {
    let only_alarms =
        |base: &str| NotificationSettings { event_kinds: vec![NewsKind::Failing], ..ntfy(base) };
    let mut phone = Phone::start(only_alarms).await;

    phone.miss(&[failing(), of_nas(failing())]).await;
    assert_eq!(phone.send(&[recovered()], 200).await, ["Cannot update nas.example.org"]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_newer_alarm_replaces_a_recovery_that_has_not_arrived() {
    let mut phone = Phone::start(ntfy).await;

    phone.miss(&[recovered()]).await;
    assert_eq!(phone.send(&[failing()], 200).await, ["Cannot update home.example.org"]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_webhook_gets_every_kind_of_event_even_without_single_records() {
    let webhook = |base: &str| {
        let body = text(r#"{"title":"{kind}"}"#);
        of("webhook").with_value("webhook_url", secret(base)).with_value("body", body)
    };
    let mut phone = Phone::start(webhook).await;

    phone.miss(&[failing()]).await;
    assert_eq!(
        phone.send(&[changed(), recovered()], 200).await,
        ["failing", "changed", "recovered"]
    );
}

#[dynflare_testkit::test]
async fn a_fixed_address_is_not_announced_as_the_new_ip_address() {
    let mut phone = Phone::start(ntfy).await;
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.cloudflare.add_record("example.org", FakeRecord::new("A", "example.org", "198.51.100.1"));

    for (options, title) in
        [("?source=198.51.100.2", "example.org changed"), ("", "New IP address: 203.0.113.7")]
    {
        let config = format!(
            "records = ['cloudflare:example.org:A:@{options}']\n\
             notify.ntfy = {{ base_url = '{}', topic = 's3cret-topic' }}",
            phone.server.base()
        );
        lab.run(&config, &["update"]).await.exits(0);
        assert_eq!(phone.titles.try_recv().expect("a message"), title);
    }
}
