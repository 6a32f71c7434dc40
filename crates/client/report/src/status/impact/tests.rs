//! What the status says about visitors while updates fail.

use super::*;
use crate::status::RecordState;
use dynflare_core::dns_finding::{DnsDifference, DnsFinding};
use dynflare_messages::record::RecordIdentity;

const RIGHT: FailureImpact = FailureImpact::RightAddress;

fn wrong(since: u64) -> FailureImpact {
    FailureImpact::WrongAddress { since, or_earlier: false }
}

fn failing(name: &str, rtype: &str, impact: impl Into<Option<FailureImpact>>) -> RecordStatus {
    let name = format!("{name}.example.org");
    RecordStatus {
        record: RecordIdentity { account: "cloudflare".into(), name, rtype: rtype.into() },
        state: RecordState::Failed,
        cause: Some("the token was rejected".into()),
        impact: impact.into(),
        ..RecordStatus::default()
    }
}

fn sentences(records: Vec<RecordStatus>) -> Vec<String> {
    let status = DaemonStatus { records, ..DaemonStatus::default() };
    ImpactGroup::all(&status).iter().map(|group| group.sentence(1_000)).collect()
}

#[test]
fn each_hostname_counts_with_its_worst_record_and_the_worst_come_first() {
    let records = vec![
        failing("a", "A", RIGHT),
        failing("b", "A", None),
        failing("c", "A", RIGHT),
        failing("c", "AAAA", wrong(400)),
        failing("d", "TXT", None),
    ];

    assert_eq!(
        sentences(records),
        [
            "visitors may not reach c.example.org: its IP address has been wrong for 10 minutes",
            "cannot tell whether b.example.org still has the right IP address",
            "a.example.org still has the right IP address, so its visitors are not affected",
        ]
    );
}

#[test]
fn the_duration_of_several_hostnames_is_true_for_each() {
    for (earliest, duration) in [(399, "for 10 minutes"), (100, "for at least 10 minutes")] {
        let records = vec![failing("a", "A", wrong(400)), failing("b", "A", wrong(earliest))];
        let expected = format!(
            "visitors may not reach 2 hostnames: their IP address has been wrong {duration}"
        );
        assert_eq!(sentences(records), [expected]);
    }
}

#[test]
fn an_address_that_was_just_found_to_be_wrong_has_no_duration() {
    let found = FailureImpact::WrongAddress { since: 1_000, or_earlier: true };

    assert_eq!(
        sentences(vec![failing("a", "A", found)]),
        ["visitors may not reach a.example.org: its IP address is wrong"]
    );
    assert_eq!(impact_label(found, 1_059), "wrong IP address");
    assert_eq!(impact_label(found, 1_060), "wrong IP address for at least 60 seconds");
}

#[test]
fn the_right_address_at_the_provider_is_not_enough() {
    let difference = DnsDifference { values: Vec::new(), since: 400, is_sent_again: false };
    let dns = Some(DnsFinding::Differs(difference));
    let not_in_dns = sentences(vec![RecordStatus { dns, ..failing("a", "A", RIGHT) }]);
    assert!(not_in_dns[0].contains("has been wrong for at least 10 minutes"));

    let lost = RecordStatus { state: RecordState::LeftOver, ..failing("a", "AAAA", None) };
    assert!(sentences(vec![failing("a", "A", RIGHT), lost])[0].starts_with("cannot tell"));
}
