//! Sends example events to a notification target.

use dynflare_core::Timestamp;
use dynflare_core::fault::Fault;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::record::RecordIdentity;
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_notification_services::kinds;
use dynflare_notification_services::settings::{ChannelFieldValue, NotificationSettings};
use dynflare_notify::{DeliveryOutcome, Notifier};
use dynflare_report::history_event::{self, HistoryEvent};
use std::collections::BTreeMap;
use std::slice;

/// 2026-11-23 08:00 UTC.
pub(crate) const THEN: Timestamp = Timestamp::from_secs(1_795_420_800);

pub(crate) fn network() -> Network {
    Network::new(NetworkSettings {
        user_agent: "dynflare/test".to_owned(),
        ..NetworkSettings::default()
    })
}

pub(crate) fn of(kind: &str) -> NotificationSettings {
    NotificationSettings::new(kinds::find(kind).expect("a kind of this build"))
}

/// Sets the values of a target.
pub(crate) trait WithValue {
    fn with_value(self, key: &'static str, value: ChannelFieldValue) -> Self;
}

impl WithValue for NotificationSettings {
    fn with_value(mut self, key: &'static str, value: ChannelFieldValue) -> Self {
        self.values.insert(key, value);
        self
    }
}

pub(crate) fn text(text: impl Into<String>) -> ChannelFieldValue {
    ChannelFieldValue::Text(text.into())
}

pub(crate) fn secret(text: impl Into<String>) -> ChannelFieldValue {
    ChannelFieldValue::Secret(Secret::new(text))
}

pub(crate) fn event(details: history_event::HistoryEventDetails) -> HistoryEvent {
    let record = RecordIdentity {
        account: "cloudflare".into(),
        name: "home.example.org".into(),
        rtype: "A".into(),
    };
    HistoryEvent::new(THEN, Some(record), details)
}

pub(crate) fn changed() -> HistoryEvent {
    event(history_event::HistoryEventDetails::Changed {
        from: Some(vec!["203.0.113.5".into()]),
        to: vec!["203.0.113.7".into()],
    })
}

pub(crate) fn failing() -> HistoryEvent {
    let cause = "the token was rejected (HTTP 403, \"<no> & *never*\")".to_owned();
    event(history_event::HistoryEventDetails::Failing { times: 3, since: THEN, cause, hint: None })
}

pub(crate) fn target(settings: NotificationSettings) -> BTreeMap<String, NotificationSettings> {
    BTreeMap::from([("x".to_owned(), settings)])
}

/// Sends an event to a target and returns the result.
pub(crate) async fn deliver(
    settings: NotificationSettings,
    network: &Network,
    event: &HistoryEvent,
) -> Result<(), Fault> {
    let (notifier, mut outcomes) = Notifier::start(&target(settings), network, Cleaner::default());
    notifier.notify(slice::from_ref(event));
    // A message for people waits for others with the same cause, unless the process ends.
    tokio::join!(ended(&mut outcomes), notifier.finish()).0
}

pub(crate) async fn ended(
    outcomes: &mut tokio::sync::mpsc::Receiver<dynflare_notify::TargetDeliveryReport>,
) -> Result<(), Fault> {
    match outcomes.recv().await.expect("the target's task is running").outcome {
        DeliveryOutcome::Delivered(_) => Ok(()),
        DeliveryOutcome::Failed(fault) | DeliveryOutcome::StartPingFailed(fault) => Err(fault),
        DeliveryOutcome::Dropped(count) => panic!("{count} dropped"),
    }
}

/// Sends a test message to a target and returns the result.
pub(crate) async fn tested(settings: NotificationSettings, network: &Network) -> Result<(), Fault> {
    let mut results = dynflare_notify::test(&target(settings), network, THEN).await;
    results.pop().expect("one target").1
}
