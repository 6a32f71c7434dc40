//! Tests of the messages that people get.

use super::*;
use crate::message::NotificationMessage;
use dynflare_core::Timestamp;
use dynflare_messages::clean::Cleaner;
use dynflare_report::status::{
    AddressMismatch, DaemonStatus, EndedFailure, FailureImpact, RecordState, RecordStatus,
};

const NAMES: [&str; 3] = ["example.org", "home.example.org", "nas.example.org"];
const LIST: &str = "example.org, home.example.org and nas.example.org";

fn record(name: &str, rtype: &str) -> RecordIdentity {
    RecordIdentity { account: "cloudflare".into(), name: name.into(), rtype: rtype.into() }
}

/// The same event for each hostname.
fn events(rtype: &str, details: &HistoryEventDetails) -> Vec<HistoryEvent> {
    NAMES
        .map(|name| {
            HistoryEvent::new(Timestamp::from_secs(120), record(name, rtype), details.clone())
        })
        .into()
}

fn changed(rtype: &str, from: &str, to: &str) -> Vec<HistoryEvent> {
    events(
        rtype,
        &HistoryEventDetails::Changed { from: Some(vec![from.into()]), to: vec![to.into()] },
    )
}

fn recovered() -> Vec<HistoryEvent> {
    events(
        "A",
        &HistoryEventDetails::Recovered {
            since: Timestamp::EPOCH,
            skipped: false,
            left_alone: false,
        },
    )
}

fn failing(rtype: &str, hint: &str) -> Vec<HistoryEvent> {
    let hint = Some(hint.to_owned());
    events(
        rtype,
        &HistoryEventDetails::Failing {
            times: 3,
            since: Timestamp::EPOCH,
            cause: "it is down".into(),
            hint,
        },
    )
}

fn working(has_same_values: bool) -> RecordStatus {
    RecordStatus {
        state: RecordState::Unchanged,
        right: true,
        ended_failure: Some(EndedFailure {
            cause: "it is down".into(),
            has_same_values,
            needs_no_update: false,
        }),
        ..RecordStatus::default()
    }
}

fn broken(hint: Option<&str>) -> RecordStatus {
    RecordStatus {
        state: RecordState::Failed,
        cause: Some("it is down".into()),
        hint: hint.map(str::to_owned),
        ..RecordStatus::default()
    }
}

/// The only message for these events, if each hostname has records with these types and states.
fn message(events: &[HistoryEvent], records: &[(&str, RecordStatus)]) -> String {
    let mut status = DaemonStatus::default();
    for (rtype, state) in records {
        let of_name = |name| RecordStatus { record: record(name, rtype), ..state.clone() };
        status.records.extend(NAMES.map(of_name));
    }

    let context = CheckContext::of(&status);
    let events: Vec<_> = events.iter().collect();
    let messages = NotificationMessage::for_people(&events, &context, &Cleaner::default());
    let [message] = &messages[..] else { panic!("{messages:?}") };
    message.chat_text()
}

#[test]
fn a_new_address_is_the_title_and_ipv6_adds_a_line() {
    let ipv4 = changed("A", "203.0.113.5", "203.0.113.7");
    let ipv6 = changed("AAAA", "2001:db8::5", "2001:db8::7");

    assert_eq!(
        message(&[ipv6, ipv4].concat(), &[]),
        format!(
            "New IP address: 203.0.113.7\nUpdated {LIST}. The previous address was 203.0.113.5.\n\
             New IPv6 address: 2001:db8::7 (was 2001:db8::5)."
        )
    );
}

#[test]
fn a_device_with_its_own_ipv6_address_gets_a_sentence() {
    let mut events = changed("AAAA", "2001:db8::1", "2001:db8:7::1");
    events[0] = changed("AAAA", "2001:db8::2", "2001:db8:7::2").remove(0);

    assert_eq!(
        message(&events, &[]),
        "New IPv6 address: 2001:db8:7::1\n\
         Updated home.example.org and nas.example.org. The previous address was 2001:db8::1.\n\
         example.org now has 2001:db8:7::2."
    );
}

#[test]
fn records_with_different_ipv4_addresses_keep_their_sentences() {
    let first = changed("A", "203.0.113.1", "203.0.113.2").remove(0);
    let second = changed("A", "198.51.100.1", "198.51.100.2").remove(1);

    assert_eq!(
        message(&[first, second], &[]),
        "2 hostnames changed\n\
         example.org A at cloudflare is now 203.0.113.2; it was 203.0.113.1\n\
         home.example.org A at cloudflare is now 198.51.100.2; it was 198.51.100.1"
    );
}

#[test]
fn a_recovery_says_what_is_known_about_the_address() {
    let with_change = [changed("A", "203.0.113.5", "203.0.113.7"), recovered()].concat();
    let new = format!("New IP address: 203.0.113.7 (was 203.0.113.5). {LIST} are up to date");

    for (events, is_same, expected) in [
        (with_change, false, new),
        (
            recovered(),
            true,
            format!("{LIST} are up to date, with the same IP address (203.0.113.7)"),
        ),
        // The change has had its own message.
        (recovered(), false, format!("{LIST} are up to date, with the IP address 203.0.113.7")),
    ] {
        let record = RecordStatus { values: Some(vec!["203.0.113.7".into()]), ..working(is_same) };
        assert_eq!(
            message(&events, &[("A", record)]),
            format!("Updates work again after 2 minutes\n{expected}. The error was: it is down.")
        );
    }
}

#[test]
fn a_hostname_that_keeps_a_lost_ipv6_address_is_not_called_up_to_date() {
    for (state, right) in
        [(RecordState::Absent, true), (RecordState::Grace, true), (RecordState::LeftOver, false)]
    {
        let values = Some(vec!["2001:db8::7".into()]);
        let lost = RecordStatus { state, right, values, ..RecordStatus::default() };
        assert_eq!(
            message(&recovered()[..1], &[("A", working(false)), ("AAAA", lost)]),
            "IPv4 updates work again after 2 minutes\n\
             example.org A at cloudflare is up to date. The error was: it is down."
        );
    }
}

#[test]
fn an_alarm_has_the_cause_the_advice_and_the_hostnames() {
    assert_eq!(
        message(&failing("A", "wait"), &[("A", broken(None))]),
        format!("Cannot update 3 hostnames\nIt is down. Dynflare keeps trying. Affected: {LIST}.")
    );

    let hint = "see https://example.org/tokens";
    assert_eq!(
        message(&failing("A", hint)[..1], &[("A", broken(Some(hint)))]),
        "Cannot update example.org\nIt is down. See https://example.org/tokens"
    );
}

#[test]
fn the_ip_version_is_named_if_only_one_of_both_is_concerned() {
    let records = [("A", working(false)), ("AAAA", broken(None))];

    let alarm = message(&failing("AAAA", "wait"), &records);
    assert!(alarm.starts_with("Cannot update the IPv6 address of 3 hostnames\n"), "{alarm}");
    assert_eq!(
        message(&recovered()[..1], &records),
        "IPv4 updates work again after 2 minutes\n\
         example.org A at cloudflare is up to date. The error was: it is down.\n\
         Still failing: home.example.org and nas.example.org."
    );
}

#[test]
fn a_partial_recovery_says_so_in_its_title() {
    let failing_hostnames = BTreeSet::from(["home.duckdns.org".to_owned()]).into();
    let context = CheckContext { failing_hostnames, ..CheckContext::default() };

    let (title, text) = title_and_text(&recovered(), None, &context);
    assert_eq!(title, "Some updates work again after 2 minutes");
    assert_eq!(text, format!("{LIST} are up to date.\nStill failing: home.duckdns.org."));
}

#[test]
fn a_restored_record_does_not_announce_a_new_address() {
    let known_addresses = BTreeSet::from([IpAddr::from([203, 0, 113, 7])]).into();
    let context = CheckContext { known_addresses, ..CheckContext::default() };

    let restored = changed("A", "198.51.100.9", "203.0.113.7");
    assert_eq!(title_and_text(&restored[..1], None, &context).0, "example.org changed");
}

#[test]
fn a_value_from_someone_else_is_not_called_the_previous_address() {
    let known_addresses = BTreeSet::from([IpAddr::from([203, 0, 113, 5])]).into();
    let context = CheckContext { known_addresses, ..CheckContext::default() };

    let own = changed("A", "203.0.113.5", "203.0.113.7").remove(0);
    let overwritten = changed("A", "198.51.100.9", "203.0.113.7").remove(1);
    assert_eq!(
        title_and_text(&[own, overwritten], None, &context).1,
        "Updated example.org. The previous address was 203.0.113.5.\n\
         home.example.org A at cloudflare is now 203.0.113.7; it was 198.51.100.9"
    );
}

#[test]
fn a_lan_address_is_not_announced_like_the_public_one() {
    let message = message(&changed("A", "192.168.1.2", "192.168.1.3")[..1], &[]);
    assert!(message.starts_with("example.org changed\n"), "{message}");
}

#[test]
fn an_alarm_says_whether_the_address_may_be_outdated() {
    for (impact, title, sentence) in [
        (
            FailureImpact::RightAddress,
            "Cannot update 3 hostnames",
            "Your IP address is the same as at the last update",
        ),
        (
            FailureImpact::Unknown,
            "Cannot update 3 hostnames",
            "Dynflare cannot tell whether 3 hostnames have the right IP address",
        ),
    ] {
        let mut alarms = failing("A", "log in");
        for alarm in &mut alarms {
            alarm.impact = Some(impact);
        }

        assert_eq!(
            message(&alarms, &[("A", broken(Some("log in")))]),
            format!("{title}\nIt is down. {sentence}. Log in. Affected: {LIST}.")
        );

        let for_program = NotificationMessage::of(&alarms[0], &Cleaner::default()).text;
        assert!(for_program.contains("it is down; ") && for_program.contains("IPv4 address"));
    }
}

fn outdated_alarms() -> Vec<HistoryEvent> {
    let mismatch =
        AddressMismatch { desired: vec!["203.0.113.8".into()], last: vec!["203.0.113.7".into()] };

    let mut alarms = failing("A", "log in");
    for alarm in &mut alarms {
        alarm.impact =
            Some(FailureImpact::WrongAddress { since: Timestamp::EPOCH, or_earlier: true });
        alarm.outdated = Some(mismatch.clone());
    }
    alarms
}

#[test]
fn an_alarm_about_outdated_records_opens_with_both_addresses() {
    assert_eq!(
        message(&outdated_alarms(), &[("A", broken(Some("log in")))]),
        format!(
            "Cannot publish your IP address for 3 hostnames\n3 hostnames should have 203.0.113.8, \
             but last had 203.0.113.7 (outdated for at least 2 minutes). It is down. Log in. \
             Affected: {LIST}."
        )
    );
}

#[test]
fn a_target_that_gets_no_changes_learns_no_address_from_an_alarm() {
    let records = NAMES.map(|name| (record(name, "A"), RecordContext::default())).into();
    let mut context = CheckContext { records, ..CheckContext::default() };
    context.hide_addresses(|_| true);

    let (_, text) = title_and_text(&outdated_alarms(), None, &context);
    assert!(text.starts_with("3 hostnames should have another IP address than they"), "{text}");
}

#[test]
fn a_reverted_edit_says_so_and_how_to_pause_the_hostname() {
    let address = IpAddr::from([203, 0, 113, 7]);
    let context = CheckContext {
        known_addresses: BTreeSet::from([address]).into(),
        published: BTreeSet::from([(record("example.org", "A"), address)]).into(),
        ..CheckContext::default()
    };
    let changes = changed("A", "198.51.100.9", "203.0.113.7");
    let by_check = |index: usize| HistoryEvent { had_ballots: true, ..changes[index].clone() };

    let (title, text) = title_and_text(&[by_check(0)], None, &context);
    assert_eq!(title, "Put your IP address back for example.org");
    let start = "example.org was set to 198.51.100.9 at your DNS provider, and Dynflare has put \
                 203.0.113.7 back. To keep such an edit, first pause";
    assert!(text.starts_with(start) && text.contains(" set example.org paused=true`"), "{text}");

    // Neither a new hostname nor the change of a task reverts anything.
    assert_eq!(title_and_text(&[by_check(1)], None, &context).0, "home.example.org changed");
    assert_eq!(title_and_text(&changes[..1], None, &context).0, "example.org changed");
}
