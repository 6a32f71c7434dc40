//! Tests the format of `memory.json`, version 1, with every field.

use super::super::{StateFileParseError, parse, render};
use super::incidents;
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::desired::record_policy::Absence;
use dynflare_core::failure::incident::{self, IncidentEntry};
use dynflare_core::failure::suspension::{Suspension, SuspensionScope};
use dynflare_core::fault::FaultClass;
use dynflare_core::name::DomainName;
use dynflare_core::quorum::breaker::SourceBreaker;
use dynflare_core::quorum::uplink::UplinkObservation;
use dynflare_core::record::zone::ZoneQuery;
use dynflare_core::record::{AccountRrSetKey, RecordType, RrSetKey};
use dynflare_core::saved_state::known_zones::KnownZone;
use dynflare_core::saved_state::{
    LastPush, PastChange, PushCertainty, PushRepeats, SavedRrSetState, SavedState,
    SettingsFingerprint,
};
use std::assert_matches;

fn place(account: &str, name: &str, rtype: RecordType) -> AccountRrSetKey {
    let name = DomainName::parse(name).expect("a name");
    AccountRrSetKey { account: account.to_owned(), key: RrSetKey { name, rtype } }
}

fn strings(values: &[&str]) -> Vec<String> {
    values.iter().map(ToString::to_string).collect()
}

fn full_entry() -> SavedRrSetState {
    SavedRrSetState {
        published: strings(&["192.0.2.1", "\"quoted\" \\ \u{fc} \u{1f600}\n"]),
        intended: strings(&["192.0.2.2", ""]),
        written: Some(Timestamp::MAX),
        changes: vec![
            PastChange { at: Timestamp::EPOCH, from: vec![], to: strings(&["192.0.2.1"]) },
            PastChange {
                at: Timestamp::MAX,
                from: strings(&["192.0.2.1", "192.0.2.2"]),
                to: vec![],
            },
        ],
        absence: Some(Absence { seen: Timestamp::from_secs(1_800_000_300), lasted: 300 }),
        left_over: Some(Absence { seen: Timestamp::MAX, lasted: 0 }),
        left_over_since: None,
        sent: Some(LastPush {
            at: Timestamp::from_secs(1_800_000_005),
            outcome: PushCertainty::No,
        }),
        repeats: PushRepeats {
            is_due: true,
            last: Some(Timestamp::from_secs(1_800_000_004)),
            without_effect: 2,
            is_never_listed: false,
        },
        taken_by: Some(SettingsFingerprint { salt: u64::MAX, mark: [0, 127, 255] }),
        taken_over: true,
        created: vec![],
        unreported: 1,
    }
}

/// A state in which every field is set, with every possible keyword.
fn complete() -> SavedState {
    let mut saved_state = SavedState::default();
    saved_state.restore(place("home", "www.example.org", RecordType::A), full_entry());
    let answered = SavedRrSetState {
        written: Some(Timestamp::EPOCH),
        sent: Some(LastPush { at: Timestamp::EPOCH, outcome: PushCertainty::Yes }),
        taken_by: Some(SettingsFingerprint { salt: 0, mark: [0; 3] }),
        ..SavedRrSetState::default()
    };
    saved_state.restore(place("home", "*.example.org", RecordType::Aaaa), answered);
    for rtype in RecordType::all() {
        saved_state
            .restore(place("types", "_25._tcp.example.org", rtype), SavedRrSetState::default());
    }

    let v6 = "2001:db8::1".parse().expect("an address");
    saved_state.uplinks.restore(
        "fibre".to_owned(),
        Family::V4,
        UplinkObservation {
            last: Timestamp::MAX,
            since: Some(Timestamp::from_secs(1_800_000_000)),
            address: [192, 0, 2, 1].into(),
        },
    );
    saved_state.uplinks.restore(
        "fibre".to_owned(),
        Family::V6,
        UplinkObservation { last: Timestamp::EPOCH, since: None, address: v6 },
    );
    saved_state.uplinks.note_selected("fibre,copper", Family::V4, "copper");
    saved_state.uplinks.note_selected("fibre,copper", Family::V6, "fibre");

    let breaker = SourceBreaker {
        asked: Some(Timestamp::from_secs(1_800_000_000)),
        answered: Some(Timestamp::EPOCH),
        failures: u32::MAX,
        until: Some(Timestamp::MAX),
        dissents: 7,
    };
    saved_state.breakers.restore("icanhazip".to_owned(), Family::V4, breaker);
    saved_state.breakers.restore("icanhazip".to_owned(), Family::V6, SourceBreaker::default());

    for (count, class) in (0_u8..).zip(FaultClass::ALL) {
        let suspension = Suspension {
            class,
            what: format!("it is {class}"),
            said: (count % 2 == 0).then(|| "nohost".to_owned()),
            since: Timestamp::from_secs(1_800_000_010),
            until: (count % 3 == 0).then_some(Timestamp::MAX),
            salt: u64::MAX,
            mark: [count, 0, 255],
        };
        let name = DomainName::parse(&format!("{class}.example.org")).expect("a name");
        saved_state.suspensions.put(
            SuspensionScope { account: "noip".to_owned(), name: Some(name) },
            suspension.clone(),
        );
        saved_state
            .suspensions
            .put(SuspensionScope { account: format!("all-{class}"), name: None }, suspension);
    }

    let examples = [
        ("nothing", incident::SentNotification::Nothing),
        ("failing", incident::SentNotification::Failing),
        ("refused", incident::SentNotification::Refused),
    ];
    for (word, is_known) in examples {
        let error = IncidentEntry {
            since: Timestamp::from_secs(1_800_000_020),
            last: Timestamp::from_secs(1_800_000_080),
            times: u32::MAX,
            known: is_known,
            cause: format!("told {word}"),
            ..IncidentEntry::default()
        };
        incidents(&mut saved_state)
            .put(place("home", &format!("{word}.example.org"), RecordType::A), error);
    }

    saved_state
        .notices
        .put("everybody can read it".to_owned(), Timestamp::from_secs(1_800_000_000));
    saved_state.notices.put(String::new(), Timestamp::MAX);
    let name = |name: &str| DomainName::parse(name).expect("a name");
    saved_state.zones.note(
        ZoneQuery::new("home", &name("www.example.org")),
        KnownZone {
            zone: name("example.org"),
            id: "023e105f".to_owned(),
            found: Timestamp::from_secs(1_800_000_000),
        },
    );
    saved_state
}

#[test]
fn every_field_is_read_and_written_as_before() {
    let json = include_str!("complete.json");
    assert_eq!(parse(json.as_bytes()).expect("a memory"), complete());
    assert_eq!(String::from_utf8(render(&complete())).expect("UTF-8"), json);
}

/// Version 0.1.0 does not list created values. Where it replaces whole sets, it notes which values
/// it has taken over. At Cloudflare it does not, so a record there may have existed before.
#[test]
fn a_file_of_version_0_1_0_proves_only_what_that_version_kept_track_of() {
    let saved_state = parse(include_bytes!("version-0.1.0.json")).expect("a state");
    let created =
        |name: &str| saved_state.known_rrset_values(&place("rfc2136", name, RecordType::A)).created;
    assert_eq!(created("created.example.org"), ["203.0.113.7"]);
    assert_eq!(created("taken-over.example.org"), Vec::<String>::new());
    let at = place("cloudflare", "home.example.org", RecordType::A);
    assert_eq!(saved_state.managed_values(&at), ["203.0.113.7"]);
    assert_eq!(saved_state.known_values(&at).created, Vec::<String>::new());
}

#[test]
fn an_empty_memory_is_read_and_written_as_before() {
    let json = "{\n  \"version\": 1,\n  \"places\": []\n}\n";
    assert_eq!(parse(json.as_bytes()).expect("a memory"), SavedState::default());
    assert_eq!(String::from_utf8(render(&SavedState::default())).expect("UTF-8"), json);
}

/// `null`, a missing field and an empty list are equivalent. Fields of a later version are ignored.
#[test]
fn absent_values_are_read_in_every_form() {
    let json = include_str!("absent.json");
    let mut expected = SavedState::default();
    let sent = Some(LastPush { at: Timestamp::from_secs(5), outcome: PushCertainty::Yes });
    expected.restore(
        place("home", "null.example.org", RecordType::A),
        SavedRrSetState { sent, ..SavedRrSetState::default() },
    );
    expected
        .restore(place("home", "missing.example.org", RecordType::Txt), SavedRrSetState::default());
    let observation = |last, since, address| UplinkObservation { last, since, address };
    let (first, second) = ([192, 0, 2, 1].into(), [192, 0, 2, 2].into());
    expected.uplinks.restore(
        "without-last".to_owned(),
        Family::V4,
        observation(Timestamp::from_secs(9), Some(Timestamp::from_secs(9)), first),
    );
    expected.uplinks.restore(
        "without-times".to_owned(),
        Family::V4,
        observation(Timestamp::EPOCH, None, second),
    );
    expected.breakers.restore("null".to_owned(), Family::V6, SourceBreaker::default());
    expected.breakers.restore("missing".to_owned(), Family::V4, SourceBreaker::default());
    let suspension = Suspension {
        class: FaultClass::Denied,
        what: "refused".to_owned(),
        said: None,
        since: Timestamp::from_secs(1),
        until: None,
        salt: 2,
        mark: [3, 4, 5],
    };
    expected
        .suspensions
        .put(SuspensionScope { account: "null".to_owned(), name: None }, suspension.clone());
    expected
        .suspensions
        .put(SuspensionScope { account: "missing".to_owned(), name: None }, suspension);
    let error = IncidentEntry {
        since: Timestamp::from_secs(1),
        last: Timestamp::from_secs(3),
        times: 2,
        ..IncidentEntry::default()
    };
    incidents(&mut expected).put(place("home", "null.example.org", RecordType::A), error);
    assert_eq!(parse(json.as_bytes()).expect("a memory"), expected);
}

/// If there are several entries for one record, the last one is used. Names and record types are
/// case-insensitive.
#[test]
fn a_repeated_place_is_read_once() {
    let json = r#"{"version": 1, "places": [
        {"account": "home", "name": "www.example.org", "type": "A", "written": 1},
        {"account": "home", "name": "WWW.Example.org.", "type": "a", "written": 2}
    ]}"#;
    let mut expected = SavedState::default();
    let entry =
        SavedRrSetState { written: Some(Timestamp::from_secs(2)), ..SavedRrSetState::default() };
    expected.restore(place("home", "www.example.org", RecordType::A), entry);
    assert_eq!(parse(json.as_bytes()).expect("a memory"), expected);
}

#[test]
fn an_invalid_value_is_quoted() {
    let suspension = r#""what": "", "since": 1, "salt": 1, "mark": [1, 2, 3]"#;
    let error = r#""since": 1, "last": 1, "times": 1, "cause": """#;
    for (part, reason) in [
        (
            r#""places": [{"account": "home", "name": "a..b", "type": "A"}]"#.to_owned(),
            r#""a..b" is not a valid name"#,
        ),
        (
            r#""places": [{"account": "home", "name": "example.org", "type": "B"}]"#.to_owned(),
            r#""B" is not a valid record type"#,
        ),
        (
            r#""places": [], "followed": [{"list": "a,b", "family": 5, "uplink": "a"}]"#.to_owned(),
            "5 is not a valid address family",
        ),
        (
            r#""places": [], "sources": [{"source": "a", "family": 0}]"#.to_owned(),
            "0 is not a valid address family",
        ),
        (
            format!(r#""places": [], "stops": [{{"account": "a", "class": "odd", {suspension}}}]"#),
            r#""odd" is not a valid fault class"#,
        ),
        (
            format!(
                r#""places": [], "stops": [{{"account": "a", "name": "", "class": "denied", {suspension}}}]"#
            ),
            r#""" is not a valid name"#,
        ),
        (
            format!(
                r#""places": [], "troubles": [{{"account": "a", "name": "b", "type": "no \"type\"", {error}}}]"#
            ),
            r#""no \"type\"" is not a valid record type"#,
        ),
    ] {
        let json = format!("{{\"version\": 1, {part}}}");
        assert_eq!(parse(json.as_bytes()).expect_err("a flaw").to_string(), reason, "{json}");
    }
}

#[test]
fn an_invalid_structure_is_reported_with_its_position() {
    for (json, reason) in [
        ("{\"version\": 1}", "missing field `places` at line 1 column 14"),
        (
            "{\"version\": 1,\n\"places\": {}}",
            "invalid type: map, expected a sequence at line 2 column 10",
        ),
        ("{\"version\": 1, \"places\": [", "EOF while parsing a list at line 1 column 26"),
    ] {
        let error = parse(json.as_bytes()).expect_err("a flaw");
        assert_matches!(error, StateFileParseError::Syntax(_));
        assert_eq!(error.to_string(), reason);
    }
}
