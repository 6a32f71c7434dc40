//! Tests the format of a line in the history, with every kind of event.

use super::*;
use dynflare_core::Timestamp;

fn record() -> RecordIdentity {
    RecordIdentity { account: "home".into(), name: "*.example.org".into(), rtype: "AAAA".into() }
}

fn complete() -> Vec<HistoryEvent> {
    let ballot = |source: &str, family, ballot: &str, took_ms| StoredBallot {
        source: source.into(),
        operator: "an operator".into(),
        family,
        said: ballot.into(),
        took_ms,
    };
    let ballots = vec![
        ballot("icanhazip", 4, "192.0.2.1", Some(u64::MAX)),
        ballot("ipify", 6, "none", Some(0)),
        ballot("ifconfig", 6, "HTTP 500 \"\\ \u{fc}\"", None),
    ];
    let cause = || "the token was rejected".to_owned();
    let record_event = |at, details| HistoryEvent::new(at, Some(record()), details);
    let program_event = |at, details| HistoryEvent::new(at, None, details);
    vec![
        HistoryEvent {
            ballots,
            ..record_event(
                Timestamp::EPOCH,
                HistoryEventDetails::Changed {
                    from: Some(vec!["2001:db8::1".into()]),
                    to: vec!["2001:db8::2".into(), "::".into()],
                },
            )
        },
        record_event(
            Timestamp::from_secs(1),
            HistoryEventDetails::Changed { from: Some(vec![]), to: vec![] },
        ),
        record_event(
            Timestamp::from_secs(2),
            HistoryEventDetails::Changed { from: None, to: vec!["2001:db8::1".into()] },
        ),
        record_event(
            Timestamp::from_secs(3),
            HistoryEventDetails::Failing {
                times: u32::MAX,
                since: Timestamp::from_secs(1),
                cause: cause(),
                hint: None,
            },
        ),
        record_event(
            Timestamp::from_secs(4),
            HistoryEventDetails::Refused { cause: cause(), hint: None },
        ),
        record_event(
            Timestamp::from_secs(5),
            HistoryEventDetails::Recovered {
                since: Timestamp::EPOCH,
                skipped: false,
                left_alone: false,
            },
        ),
        program_event(Timestamp::from_secs(6), HistoryEventDetails::Config { cause: cause() }),
        program_event(Timestamp::MAX, HistoryEventDetails::ConfigRight),
    ]
}

#[test]
fn every_kind_of_news_is_read_and_written_as_before() {
    let json = include_str!("complete.jsonl");
    let (_parent, folder) = missing_folder();
    fs::create_dir_all(&folder).expect("a folder");
    fs::write(folder.join(FILE_NAME), json).expect("the file");
    assert_eq!(
        read(&folder).expect("the history"),
        HistoryContents { events: complete(), skipped: 0 }
    );
    fs::remove_file(folder.join(FILE_NAME)).expect("the file");
    assert!(History::open(&folder).extend(complete()).is_none());
    assert_eq!(saved_text(&folder), json);
}
