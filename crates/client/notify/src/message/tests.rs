//! Tests of the messages for all events, and of masked secrets.

use super::*;
use dynflare_core::Timestamp;
use dynflare_net::secret::Secret;
use dynflare_report::history_event::StoredBallot;
use std::time::Duration;

/// 2026-11-23 08:00 UTC.
const THEN: Timestamp = Timestamp::from_secs(1_795_420_800);

fn event(details: HistoryEventDetails) -> HistoryEvent {
    let record = RecordIdentity {
        account: "cloudflare".into(),
        name: "home.example.org".into(),
        rtype: "A".into(),
    };
    HistoryEvent::new(THEN.plus(Duration::from_hours(3)), record, details)
}

fn title_and_text(event: &HistoryEvent) -> [String; 2] {
    let message = NotificationMessage::of(event, &Cleaner::default());
    [message.title.clone(), message.sentences()]
}

fn changed(from: &[&str], to: &[&str]) -> HistoryEvent {
    let to_strings = |values: &[&str]| values.iter().map(|value| (*value).to_owned()).collect();
    event(HistoryEventDetails::Changed { from: Some(to_strings(from)), to: to_strings(to) })
}

#[test]
fn a_change_names_the_record_and_both_values() {
    assert_eq!(
        title_and_text(&changed(&["203.0.113.5"], &["203.0.113.7"])),
        [
            "home.example.org A changed",
            "home.example.org A at cloudflare is now 203.0.113.7; it was 203.0.113.5"
        ]
    );
    assert_eq!(
        title_and_text(&changed(&[], &["203.0.113.7", "203.0.113.8"])),
        [
            "home.example.org A changed",
            "home.example.org A at cloudflare is now 203.0.113.7 and 203.0.113.8 (newly added)"
        ]
    );
    assert_eq!(
        title_and_text(&changed(&["203.0.113.5"], &[])),
        [
            "home.example.org A changed",
            "home.example.org A at cloudflare was removed; it was 203.0.113.5"
        ]
    );
    // If a provider cannot show records, the previous value is unknown.
    let unknown_before =
        event(HistoryEventDetails::Changed { from: None, to: vec!["203.0.113.7".to_owned()] });
    assert_eq!(
        title_and_text(&unknown_before)[1],
        "home.example.org A at cloudflare is now 203.0.113.7"
    );
}

#[test]
fn a_failure_contains_its_start_and_cause() {
    let failing = |times| HistoryEventDetails::Failing {
        times,
        since: THEN,
        cause: "the token was rejected (HTTP 403, 9109 \"Invalid access token\")".to_owned(),
        hint: None,
    };
    assert_eq!(
        title_and_text(&event(failing(3))),
        [
            "cannot update home.example.org A",
            "updates of home.example.org A at cloudflare have failed since 2026-11-23 08:00 UTC: \
             the token was rejected (HTTP 403, 9109 \"Invalid access token\")\nhint: run \
             `dynflare status` to see whether the problem continues"
        ]
    );
    let program_event = HistoryEvent { record: None, ..event(failing(1)) };
    assert_eq!(
        title_and_text(&program_event),
        [
            "dynflare has a problem",
            "dynflare has had a problem since 2026-11-23 08:00 UTC: the token was rejected (HTTP \
             403, 9109 \"Invalid access token\")\nhint: run `dynflare status` to see whether the \
             problem continues"
        ]
    );
}

#[test]
fn a_refusal_asks_the_user_to_check_it() {
    let refused = HistoryEventDetails::Refused {
        cause: "it would remove 3 values, and the limit is 1".to_owned(),
        hint: None,
    };
    assert_eq!(
        title_and_text(&event(refused)),
        [
            "home.example.org A needs your attention",
            "home.example.org A at cloudflare was not updated and needs your attention: it would \
             remove 3 values, and the limit is 1\n\
             hint: run `dynflare plan` to see the pending changes"
        ]
    );
}

#[test]
fn a_record_whose_address_is_gone_is_not_called_up_to_date() {
    assert_eq!(
        title_and_text(&event(HistoryEventDetails::Recovered {
            since: THEN,
            skipped: true,
            left_alone: false
        })),
        [
            "no IPv4 address for home.example.org A",
            "there is no IPv4 address for home.example.org A at cloudflare now, so Dynflare skips \
             this record; updates had failed for 3 hours"
        ]
    );
}

#[test]
fn a_recovery_contains_the_duration_of_the_failure() {
    assert_eq!(
        title_and_text(&event(HistoryEventDetails::Recovered {
            since: THEN,
            skipped: false,
            left_alone: false
        })),
        [
            "home.example.org A is up to date again",
            "home.example.org A at cloudflare is up to date again after 3 hours"
        ]
    );
}

#[test]
fn a_configuration_error_says_that_the_old_one_stays_active() {
    let config = HistoryEvent {
        record: None,
        ..event(HistoryEventDetails::Config { cause: "unknown setting `pannel`".to_owned() })
    };
    assert_eq!(
        title_and_text(&config),
        [
            "dynflare's new configuration is invalid",
            "the new configuration is invalid, so Dynflare keeps using the previous one, and a \
             restart would fail: unknown setting `pannel`\n\
             hint: run `dynflare check` to see the errors"
        ]
    );
    let config_event = HistoryEvent { record: None, ..event(HistoryEventDetails::ConfigRight) };
    assert_eq!(
        title_and_text(&config_event),
        ["dynflare's configuration is valid again", "the configuration is valid again and active"]
    );
}

/// The event of another record of the same account, at the same time.
fn of_record(name: &str, rtype: &str, details: HistoryEventDetails) -> HistoryEvent {
    let record =
        RecordIdentity { account: "cloudflare".into(), name: name.into(), rtype: rtype.into() };
    HistoryEvent { record: Some(record), ..event(details) }
}

/// The titles and texts of the messages for people.
fn combined(events: &[HistoryEvent]) -> Vec<[String; 2]> {
    let events: Vec<&HistoryEvent> = events.iter().collect();
    let messages = NotificationMessage::for_causes(&events, &Cleaner::default());
    messages.into_iter().map(|message| [message.title, message.text]).collect()
}

const RECORDS: [(&str, &str); 4] = [
    ("home.example.org", "A"),
    ("home.example.org", "AAAA"),
    ("www.example.org", "A"),
    ("www.example.org", "AAAA"),
];

#[test]
fn records_that_fail_for_the_same_cause_share_a_message() {
    let denied = |times, since| HistoryEventDetails::Failing {
        times,
        since,
        cause: "the token was rejected (HTTP 403)".into(),
        hint: None,
    };
    let mut events: Vec<HistoryEvent> = RECORDS
        .into_iter()
        .map(|(name, rtype)| of_record(name, rtype, denied(3, THEN.plus(Duration::from_mins(1)))))
        .collect();
    let names = "home.example.org A, home.example.org AAAA, www.example.org A and www.example.org \
                 AAAA at cloudflare";
    assert_eq!(
        combined(&events),
        [[
            "cannot update 4 records".to_owned(),
            format!(
                "updates of {names} have failed since 2026-11-23 08:01 UTC: the token was \
                 rejected (HTTP 403)"
            )
        ]]
    );
    let unreachable = HistoryEventDetails::Failing {
        times: 3,
        since: THEN,
        cause: "no route".into(),
        hint: None,
    };
    events.push(of_record("vpn.example.org", "A", denied(1, THEN)));
    events.push(of_record("old.example.org", "A", unreachable));
    let names =
        "home.example.org A, home.example.org AAAA, www.example.org A and 2 more at cloudflare";
    assert_eq!(
        combined(&events),
        [
            [
                "cannot update 5 records".to_owned(),
                format!(
                    "updates of {names} have failed since 2026-11-23 08:00 UTC: the token was \
                     rejected (HTTP 403)"
                )
            ],
            [
                "cannot update old.example.org A".to_owned(),
                "updates of old.example.org A at cloudflare have failed since 2026-11-23 08:00 \
                 UTC: no route"
                    .to_owned()
            ]
        ]
    );
}

#[test]
fn records_that_recover_or_are_refused_together_share_a_message() {
    let of_two = |first: HistoryEventDetails, second: HistoryEventDetails| {
        let mut other = of_record("www.example.org", "A", second);
        other.record.as_mut().expect("it has a record").account = "work".into();
        combined(&[event(first), other])
    };
    let recovered =
        |since| HistoryEventDetails::Recovered { since, skipped: false, left_alone: false };
    assert_eq!(
        of_two(recovered(THEN), recovered(THEN.plus(Duration::from_secs(9)))),
        [[
            "2 records are up to date again",
            "home.example.org A at cloudflare and www.example.org A at work are up to date again \
             after 3 hours"
        ]]
    );
    assert!(
        of_two(recovered(THEN), recovered(THEN.plus(Duration::from_hours(2))))[0][1]
            .ends_with(" after up to 3 hours")
    );
    let refused = || HistoryEventDetails::Refused { cause: "the limit is 1".into(), hint: None };
    assert_eq!(
        of_two(refused(), refused()),
        [[
            "2 records need your attention",
            "home.example.org A at cloudflare and www.example.org A at work were not updated and \
             need your attention: the limit is 1"
        ]]
    );
}

#[test]
fn changed_records_share_a_message_with_a_line_for_each_address() {
    let changes = RECORDS.into_iter().map(|(name, rtype)| {
        let values = if rtype == "A" {
            ["203.0.113.5", "203.0.113.7"]
        } else {
            ["2001:db8::5", "2001:db8::7"]
        };
        let [from, to] = values.map(|value| vec![value.to_owned()]);
        of_record(name, rtype, HistoryEventDetails::Changed { from: Some(from), to })
    });
    assert_eq!(
        combined(&changes.collect::<Vec<_>>()),
        [[
            "4 records changed",
            "home.example.org A and www.example.org A at cloudflare are now 203.0.113.7; they were \
             203.0.113.5\n\
             home.example.org AAAA and www.example.org AAAA at cloudflare are now 2001:db8::7; \
             they were 2001:db8::5"
        ]]
    );
    let many = (0..100).map(|number| {
        let details =
            HistoryEventDetails::Changed { from: None, to: vec![format!("2001:db8::{number}")] };
        of_record(&format!("{number}.example.org"), "AAAA", details)
    });
    let messages = combined(&many.collect::<Vec<_>>());
    let lines: Vec<&str> = messages[0][1].lines().collect();
    assert_eq!((messages.len(), lines.len()), (1, 5));
    assert_eq!(
        (lines[0], lines[4]),
        ("0.example.org AAAA at cloudflare is now 2001:db8::0", "96 more records changed")
    );
}

#[test]
fn the_json_object_contains_the_event_and_the_message() {
    let mut event = changed(&["203.0.113.5"], &["203.0.113.7"]);
    event.ballots = vec![StoredBallot {
        source: "ipify".into(),
        operator: "ipify".into(),
        family: 4,
        said: "203.0.113.7".into(),
        took_ms: Some(84),
    }];
    let message = NotificationMessage::of(&event, &Cleaner::default());
    assert_eq!(
        message.to_json(),
        json!({
            "id": message.id,
            "at": THEN.plus(Duration::from_hours(3)),
            "kind": "changed",
            "title": "home.example.org A changed",
            "text": "home.example.org A at cloudflare is now 203.0.113.7; it was 203.0.113.5",
            "record": { "account": "cloudflare", "name": "home.example.org", "type": "A" },
            "from": ["203.0.113.5"],
            "to": ["203.0.113.7"],
            "ballots": [{
                "source": "ipify", "operator": "ipify", "family": 4, "said": "203.0.113.7",
                "took_ms": 84
            }],
        })
    );
    assert_eq!(message.id.len(), 32);
    let config_event =
        HistoryEvent { record: None, ..self::event(HistoryEventDetails::ConfigRight) };
    let config_event = NotificationMessage::of(&config_event, &Cleaner::default()).to_json();
    assert_eq!(
        (&config_event["kind"], &config_event["what"]),
        (&json!("config"), &json!("config-right"))
    );
    let test = NotificationMessage::test(THEN).to_json();
    assert_eq!(
        (&test["kind"], &test["at"], test.get("record")),
        (&json!("test"), &json!(THEN), None)
    );
}

#[test]
fn no_known_secret_is_in_a_message() {
    let cleaner = Cleaner::new(vec![Secret::new("s3cret-s3cret")]);
    let secret_text = || "the server said s3cret-s3cret\r\nBcc: x".to_owned();
    let mut failing = event(HistoryEventDetails::Failing {
        times: 3,
        since: THEN,
        cause: secret_text(),
        hint: None,
    });
    failing.ballots = vec![StoredBallot {
        source: "own".into(),
        operator: "own".into(),
        family: 4,
        said: secret_text(),
        took_ms: None,
    }];
    let message = NotificationMessage::of(&failing, &cleaner);
    let all = format!("{message:?} {} {}", message.sentences(), message.to_json());
    assert!(!all.contains("s3cret"), "{all}");
    assert!(message.text.ends_with("the server said *** Bcc: x"), "on one line: {}", message.text);
}

#[test]
fn warnings_with_a_command_for_each_name_share_a_message() {
    let outdated = |name: &str| {
        let hint = Some(format!("set {name}"));
        of_record(name, "AAAA", HistoryEventDetails::warning("no IPv6".into(), hint))
    };
    let events = [outdated("a.example.org"), outdated("b.example.org")];

    let messages = NotificationMessage::for_causes(&events.each_ref(), &Cleaner::default());
    let [message] = &messages[..] else { panic!("one message") };
    let hint = message.hint.as_deref();
    assert_eq!(hint, Some("set a.example.org; do the same for the other hostnames"));
}
