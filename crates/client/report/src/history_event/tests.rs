//! Tests events as sentences and as stored in the history.

use super::ballots::{MAX_FAILURES, shorten};
use super::*;

#[test]
fn every_kind_of_event_is_one_sentence() {
    let subject = RecordIdentity {
        account: "cloudflare".into(),
        name: "home.example.org".into(),
        rtype: "A".into(),
    };
    let sentence = |details| {
        HistoryEvent::new(Timestamp::from_secs(10_000), Some(subject.clone()), details).sentence()
    };
    let values =
        |values: &[&str]| values.iter().map(|value| (*value).to_owned()).collect::<Vec<_>>();
    let changed = |from: &[&str], to: &[&str]| {
        let text =
            sentence(HistoryEventDetails::Changed { from: Some(values(from)), to: values(to) });
        text.strip_prefix("home.example.org A at cloudflare: ")
            .expect("the record comes first")
            .to_owned()
    };
    assert_eq!(changed(&["192.0.2.1"], &["203.0.113.7"]), "192.0.2.1 -> 203.0.113.7");
    assert_eq!(changed(&[], &["203.0.113.7"]), "created 203.0.113.7");
    assert_eq!(changed(&["192.0.2.1", "192.0.2.2"], &[]), "deleted 192.0.2.1 and 192.0.2.2");
    assert_eq!(changed(&[], &[]), "corrected");
    let unknown_before =
        sentence(HistoryEventDetails::Changed { from: None, to: values(&["203.0.113.7"]) });
    assert_eq!(unknown_before, "home.example.org A at cloudflare: set to 203.0.113.7");
    let cause = "the token was rejected".to_owned();
    assert_eq!(
        sentence(HistoryEventDetails::Failing {
            times: 3,
            since: Timestamp::from_secs(9_280),
            cause: cause.clone(),
            hint: None
        }),
        "home.example.org A at cloudflare: failing for 12 minutes (3 times in a row): the token \
         was rejected"
    );
    assert_eq!(
        sentence(HistoryEventDetails::Failing {
            times: 1,
            since: Timestamp::from_secs(9_999),
            cause: cause.clone(),
            hint: None
        }),
        "home.example.org A at cloudflare: failed: the token was rejected"
    );
    assert_eq!(
        sentence(HistoryEventDetails::Recovered {
            since: Timestamp::from_secs(2_500),
            skipped: false,
            left_alone: false
        }),
        "home.example.org A at cloudflare: up to date again after 2 hours"
    );
    let program =
        HistoryEvent::new(Timestamp::from_secs(1), None, HistoryEventDetails::Config { cause });
    assert_eq!(
        program.sentence(),
        "the new configuration is invalid; the previous one stays active until a restart: \
         the token was rejected"
    );
}

#[test]
fn events_can_be_serialized_and_parsed() {
    for details in [
        HistoryEventDetails::Changed { from: Some(Vec::new()), to: vec!["2001:db8::1".into()] },
        HistoryEventDetails::Changed { from: None, to: vec!["2001:db8::1".into()] },
        HistoryEventDetails::Failing {
            times: 3,
            since: Timestamp::from_secs(5),
            cause: "why".into(),
            hint: None,
        },
        HistoryEventDetails::Refused { cause: "why".into(), hint: None },
        HistoryEventDetails::Recovered {
            since: Timestamp::from_secs(5),
            skipped: false,
            left_alone: false,
        },
        HistoryEventDetails::Config { cause: "why".into() },
        HistoryEventDetails::ConfigRight,
    ] {
        let ballot = StoredBallot {
            source: "s".into(),
            operator: "o".into(),
            family: 6,
            said: "2001:db8::1".into(),
            took_ms: Some(84),
        };
        let event = HistoryEvent {
            ballots: vec![ballot],
            ..HistoryEvent::new(Timestamp::from_secs(7), None, details)
        };
        let text = serde_json::to_string(&event).expect("the event can be serialized");
        assert_eq!(
            serde_json::from_str::<HistoryEvent>(&text).expect("the event can be parsed"),
            event,
            "{text}"
        );
    }
}

#[test]
fn keeps_all_opinions_but_only_some_failures() {
    let ballot = |ballot: &str| StoredBallot {
        source: "s".into(),
        operator: "o".into(),
        family: 4,
        said: ballot.into(),
        took_ms: None,
    };
    let mut ballots = vec![ballot("cannot be reached"); 100];
    ballots.extend(["203.0.113.7", "none"].map(ballot));
    shorten(&mut ballots);
    assert_eq!(ballots.len(), MAX_FAILURES + 2);
    assert!(ballots.ends_with(&["203.0.113.7", "none"].map(ballot)), "{ballots:?}");
}
