//! MQTT notifications with a real mosquitto: without a login, with a login, and with TLS.

use crate::notify::trusting;
use crate::support::lab::Lab;
use crate::support::notifications::{
    WithValue, changed, deliver, event, failing, network, of, secret, target, tested, text,
};
use dynflare_core::fault::FaultClass;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::record::RecordIdentity;
use dynflare_notification_services::settings::NotificationSettings;
use dynflare_notify::{Notifier, RecordHealth};
use dynflare_report::history_event::HistoryEventDetails;
use dynflare_testkit::broker::{Broker, BrokerAccess, BrokerMessage, LOGIN, MqttSubscriber};
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::tls::CertificateAuthority;
use serde_json::{Value, json};
use std::time::Duration;

fn at(broker: &Broker) -> NotificationSettings {
    of("mqtt").with_value("server", text(broker.address().to_string()))
}

fn with_login(settings: NotificationSettings) -> NotificationSettings {
    settings.with_value("username", text(LOGIN.0)).with_value("password", secret(LOGIN.1))
}

fn json(payload: &str) -> Value {
    serde_json::from_str(payload).unwrap_or_else(|error| panic!("{error}: {payload}"))
}

const TOPIC: &str = "dynflare/cloudflare/home.example.org/A";

#[dynflare_testkit::test]
async fn publishes_events_and_retains_the_state_of_records_for_home_assistant() {
    let Some(broker) = Broker::start(BrokerAccess::Open, None) else { return };
    let before = broker.listen(BrokerAccess::Open, None);
    deliver(at(&broker), &network(), &changed()).await.expect("delivered");
    let sent = before.messages(6);
    let topics: Vec<&str> = sent.iter().map(|message| message.topic.as_str()).collect();
    let id = "dynflare_cloudflare_home_example_org_A";
    assert_eq!(
        topics,
        [
            "dynflare/news",
            &format!("homeassistant/sensor/{id}/config"),
            &format!("homeassistant/binary_sensor/{id}_problem/config"),
            &format!("{TOPIC}/value"),
            &format!("{TOPIC}/problem"),
            "dynflare/status",
        ]
    );
    assert_eq!(json(&sent[0].payload)["kind"], "changed");
    let kept = broker.listen(BrokerAccess::Open, None).messages(5);
    assert!(kept.iter().all(|message| message.retained), "{kept:?}");
    let value = kept.iter().find(|message| message.topic.ends_with("/value")).expect("retained");
    assert_eq!(value.payload, "203.0.113.7");
    let sensor = kept.iter().find(|message| message.topic.contains("/sensor/")).expect("retained");
    assert_eq!(json(&sensor.payload)["state_topic"], json!(format!("{TOPIC}/value")));
}

#[dynflare_testkit::test]
async fn publishes_the_start_and_end_of_a_problem_and_no_unchanged_state() {
    let Some(broker) = Broker::start(BrokerAccess::Open, None) else { return };
    let listener = broker.listen(BrokerAccess::Open, None);
    let settings = at(&broker)
        .with_value("discovery_prefix", text(""))
        .with_value("topic_prefix", text("home/dns"));
    let (notifier, mut outcomes) =
        Notifier::start(&target(settings), &network(), Cleaner::default());
    let record = RecordIdentity {
        account: "cloudflare".into(),
        name: "home.example.org".into(),
        rtype: "A".into(),
    };
    let stands = |has_problem| RecordHealth {
        record: record.clone(),
        values: Some(vec!["203.0.113.7".into()]),
        has_problem,
    };
    let expect = |count| {
        let of = |BrokerMessage { topic, payload, .. }| {
            let payload =
                if topic.ends_with("news") { json(&payload)["kind"].to_string() } else { payload };
            format!("{} {payload}", topic.trim_start_matches("home/dns/"))
        };
        listener.messages(count).into_iter().map(of).collect::<Vec<_>>()
    };
    notifier.notify_record_health(&[stands(false)]);
    crate::support::notifications::ended(&mut outcomes).await.expect("delivered");
    let below = "cloudflare/home.example.org/A";
    let online = "status online".to_owned();
    assert_eq!(
        expect(3),
        [format!("{below}/value 203.0.113.7"), format!("{below}/problem OFF"), online]
    );
    notifier.notify(&[failing()]);
    crate::support::notifications::ended(&mut outcomes).await.expect("delivered");
    assert_eq!(expect(2), ["news \"failing\"".to_owned(), format!("{below}/problem ON")]);
    notifier.notify_record_health(&[stands(true)]);
    crate::support::notifications::ended(&mut outcomes)
        .await
        .expect("an unchanged state needs no message");
    notifier.notify(&[event(HistoryEventDetails::Recovered {
        since: crate::support::notifications::THEN,
        skipped: false,
        left_alone: false,
    })]);
    crate::support::notifications::ended(&mut outcomes).await.expect("delivered");
    assert_eq!(expect(2), ["news \"recovered\"".to_owned(), format!("{below}/problem OFF")]);
    notifier.stop().await;
}

fn healthy(name: &str) -> RecordHealth {
    let record =
        RecordIdentity { account: "cloudflare".into(), name: name.into(), rtype: "A".into() };
    RecordHealth { record, values: Some(vec!["203.0.113.7".into()]), has_problem: false }
}

/// The retained topics below `dynflare`, sorted. A marker shows where they end.
fn retained(broker: &Broker) -> Vec<String> {
    let listener = broker.listen(BrokerAccess::Open, None);
    let mut topics = Vec::new();
    broker.publish("end", "of the retained messages");
    while let Some(BrokerMessage { topic, .. }) =
        listener.messages(1).pop().filter(|one| one.topic != "end")
    {
        topics.push(topic);
    }
    topics.sort();
    topics
}

const ENTITY: &str = "dynflare_cloudflare_home_example_org_A";

fn topics_of_home() -> Vec<String> {
    vec![
        format!("{TOPIC}/problem"),
        format!("{TOPIC}/value"),
        "dynflare/status".to_owned(),
        format!("homeassistant/binary_sensor/{ENTITY}_problem/config"),
        format!("homeassistant/sensor/{ENTITY}/config"),
    ]
}

#[dynflare_testkit::test]
async fn publishes_all_states_again_after_a_restart_of_the_broker() {
    let Some(mut broker) = Broker::start(BrokerAccess::Open, None) else { return };
    let (notifier, mut outcomes) =
        Notifier::start(&target(at(&broker)), &network(), Cleaner::default());
    let records = [healthy("home.example.org")];
    notifier.notify_record_health(&records);
    crate::support::notifications::ended(&mut outcomes).await.expect("delivered");
    assert_eq!(retained(&broker), topics_of_home());
    broker.restart();
    assert_eq!(retained(&broker), [""; 0]);
    notifier.notify_record_health(&records);
    crate::support::notifications::ended(&mut outcomes).await.expect("delivered");
    assert_eq!(retained(&broker), topics_of_home());
    notifier.stop().await;
}

#[dynflare_testkit::test]
async fn deletes_the_topics_of_a_record_that_is_no_longer_configured() {
    let Some(broker) = Broker::start(BrokerAccess::Open, None) else { return };
    let targets = target(at(&broker));
    let (mut notifier, mut outcomes) = Notifier::start(&targets, &network(), Cleaner::default());
    notifier.notify_record_health(&[healthy("home.example.org"), healthy("old.example.org")]);
    crate::support::notifications::ended(&mut outcomes).await.expect("delivered");
    assert_eq!(retained(&broker).len(), 9);
    notifier.reconfigure(&targets, &network(), Cleaner::default());
    notifier.notify_record_health(&[healthy("home.example.org")]);
    crate::support::notifications::ended(&mut outcomes).await.expect("delivered");
    assert_eq!(retained(&broker), topics_of_home());
    notifier.stop().await;
}

#[dynflare_testkit::test]
async fn the_retained_address_of_a_record_that_no_longer_exists_becomes_none() {
    let Some(broker) = Broker::start(BrokerAccess::Open, None) else { return };
    let mut earlier = changed();
    earlier.record.as_mut().expect("a record").rtype = "AAAA".into();
    let settings = at(&broker).with_value("discovery_prefix", text(""));
    deliver(settings, &network(), &earlier).await.expect("delivered");

    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let config = format!(
        "records = ['cloudflare:example.org:A+AAAA:home?source=static:203.0.113.7']\n\
         notify.mqtt = {{ server = '{}', discovery_prefix = '' }}",
        broker.address()
    );
    lab.run(&config, &[]).await.exits(0);

    let kept = broker.listen(BrokerAccess::Open, None).messages(5);
    let value = kept.iter().find(|message| message.topic.ends_with("/AAAA/value"));
    assert_eq!(value.expect("retained").payload, "none");
}

/// The next message on the topic of the status.
fn next_status(listener: &MqttSubscriber) -> String {
    let mut messages = std::iter::from_fn(|| listener.messages(1).pop());
    messages.find(|message| message.topic == "dynflare/status").expect("a status").payload
}

#[dynflare_testkit::test]
async fn home_assistant_sees_that_the_daemon_has_stopped_or_crashed() {
    for is_crash in [false, true] {
        let Some(broker) = Broker::start(BrokerAccess::Open, None) else { return };
        let listener = broker.listen(BrokerAccess::Open, None);
        let (notifier, mut outcomes) =
            Notifier::start(&target(at(&broker)), &network(), Cleaner::default());
        notifier.notify_record_health(&[healthy("home.example.org")]);
        crate::support::notifications::ended(&mut outcomes).await.expect("delivered");
        assert_eq!(next_status(&listener), "online");
        if is_crash {
            drop(notifier);
        } else {
            notifier.stop().await;
        }
        assert!(outcomes.recv().await.is_none(), "the task has ended");
        assert_eq!(next_status(&listener), "offline");
        assert_eq!(
            next_status(&broker.listen(BrokerAccess::Open, None)),
            "offline",
            "it is retained"
        );
    }
}

#[dynflare_testkit::test]
async fn a_reload_a_test_and_the_end_of_a_single_run_do_not_look_like_a_stop() {
    let Some(broker) = Broker::start(BrokerAccess::Open, None) else { return };
    let listener = broker.listen(BrokerAccess::Open, None);
    let targets = target(at(&broker));
    let (mut notifier, mut outcomes) = Notifier::start(&targets, &network(), Cleaner::default());
    for _ in 0..2 {
        notifier.reconfigure(&targets, &network(), Cleaner::default());
        notifier.notify_record_health(&[healthy("home.example.org")]);
        crate::support::notifications::ended(&mut outcomes).await.expect("delivered");
        assert_eq!(next_status(&listener), "online");
    }
    tested(at(&broker), &network()).await.expect("delivered");
    assert!(notifier.finish().await.is_empty());
    broker.publish("dynflare/status", "nothing else");
    assert_eq!(next_status(&listener), "nothing else");
}

#[dynflare_testkit::test]
async fn an_idle_daemon_repeats_that_it_is_online() {
    let Some(broker) = Broker::start(BrokerAccess::Open, None) else { return };
    let listener = broker.listen(BrokerAccess::Open, None);
    let (notifier, mut outcomes) =
        Notifier::start(&target(at(&broker)), &network(), Cleaner::default());
    notifier.notify_record_health(&[healthy("home.example.org")]);
    crate::support::notifications::ended(&mut outcomes).await.expect("delivered");
    assert_eq!(next_status(&listener), "online");
    tokio::time::pause();
    tokio::time::advance(Duration::from_secs(61)).await;
    tokio::time::resume();
    let status = tokio::task::spawn_blocking(move || next_status(&listener)).await;
    assert_eq!(status.expect("a status"), "online");
    notifier.stop().await;
}

#[dynflare_testkit::test]
async fn logs_in_with_a_user_name_and_no_password() {
    let Some(broker) = Broker::start(BrokerAccess::Open, None) else { return };
    tested(at(&broker).with_value("username", text("sensor")), &network())
        .await
        .expect("delivered");
    broker.wait_until_logged("u'sensor'").expect("the broker logs the user name");
}

#[dynflare_testkit::test]
async fn accepts_a_login_over_tls_and_reports_a_wrong_one() {
    let authority = CertificateAuthority::new();
    let identity = authority.loopback().without_alpn();
    let Some(broker) = Broker::start(BrokerAccess::Login, Some(&identity)) else { return };
    let listener = broker.listen(BrokerAccess::Login, Some(authority.file()));
    let secure = || at(&broker).with_value("security", text("tls"));
    tested(with_login(secure()), &trusting(&authority)).await.expect("delivered");
    assert_eq!(json(&listener.messages(1)[0].payload)["kind"], "test");
    let wrong = secure()
        .with_value("username", text(LOGIN.0))
        .with_value("password", secret("wr0ng-s3cret"));
    let fault = tested(wrong, &trusting(&authority)).await.expect_err("refused");
    assert_eq!(
        fault.to_string(),
        "the broker rejected the connection: wrong user name or password"
    );
    assert_eq!(
        (fault.class, fault.hint.as_deref()),
        (FaultClass::Denied, Some("check `username` and `password`"))
    );
    let fault = tested(secure(), &trusting(&authority)).await.expect_err("no login");
    assert_eq!(fault.class, FaultClass::Denied);
    let fault =
        tested(with_login(secure()), &network()).await.expect_err("the issuer is not trusted");
    assert_eq!(
        fault.what,
        "the certificate of 127.0.0.1 was issued by an authority that this machine does not trust"
    );
    let fault =
        tested(with_login(at(&broker)), &network()).await.expect_err("the broker requires TLS");
    assert!(
        fault.what.ends_with("closed the connection before the answer was complete"),
        "{fault}"
    );
    assert!(!format!("{fault:?}").contains(LOGIN.1));
}

#[dynflare_testkit::test]
async fn accepts_a_login_without_tls() {
    let Some(broker) = Broker::start(BrokerAccess::Login, None) else { return };
    tested(with_login(at(&broker)), &network()).await.expect("delivered");
}
