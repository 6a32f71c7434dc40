//! What the status says about the address while updates fail.

use super::*;
use crate::status::RecordState;
use dynflare_core::Timestamp;
use dynflare_core::saved_state::dns_finding::{DnsDifference, DnsFinding};
use dynflare_messages::record::RecordIdentity;

const RIGHT: FailureImpact = FailureImpact::RightAddress;

fn wrong(since: Timestamp) -> FailureImpact {
    FailureImpact::WrongAddress { since, or_earlier: false }
}

fn failing(name: &str, rtype: &str, impact: impl Into<Option<FailureImpact>>) -> RecordStatus {
    let name = format!("{name}.example.org");
    RecordStatus {
        record: RecordIdentity { account: "cloudflare".into(), name, rtype: rtype.into() },
        state: RecordState::Failed,
        cause: Some("the token was rejected".into()),
        values: Some(vec![format!("old {rtype}")]),
        desired: vec![format!("new {rtype}")],
        impact: impact.into(),
        ..RecordStatus::default()
    }
}

fn sentences(records: Vec<RecordStatus>) -> Vec<String> {
    let status = DaemonStatus { records, ..DaemonStatus::default() };
    ImpactGroup::all(&status)
        .iter()
        .map(|group| group.sentence(Timestamp::from_secs(1_000)))
        .collect()
}

#[test]
fn each_hostname_counts_with_its_worst_record_and_the_worst_come_first() {
    let records = vec![
        failing("a", "A", RIGHT),
        failing("b", "A", None),
        failing("c", "A", RIGHT),
        failing("c", "AAAA", wrong(Timestamp::from_secs(400))),
        failing("d", "TXT", None),
    ];

    assert_eq!(
        sentences(records),
        [
            "c.example.org should have new AAAA, but last had old AAAA (outdated for 10 minutes)",
            "Dynflare cannot tell whether b.example.org has the right IPv4 address",
            "for a.example.org, your IPv4 address is the same as at the last update",
        ]
    );
}

#[test]
fn the_duration_of_several_hostnames_is_true_for_each() {
    for (earliest, duration) in [(399, "for 10 minutes"), (100, "for at least 10 minutes")] {
        let records = vec![
            failing("a", "A", wrong(Timestamp::from_secs(400))),
            failing("b", "A", wrong(Timestamp::from_secs(earliest))),
        ];
        let expected =
            format!("2 hostnames should have new A, but last had old A (outdated {duration})");
        assert_eq!(sentences(records), [expected]);
    }
}

#[test]
fn an_address_that_was_just_found_to_be_wrong_has_no_duration() {
    let found =
        FailureImpact::WrongAddress { since: Timestamp::from_secs(1_000), or_earlier: true };

    assert_eq!(
        sentences(vec![failing("a", "A", found)]),
        ["a.example.org should have new A, but last had old A"]
    );

    let record = failing("a", "A", found);
    let group = ImpactGroup::of_hostname(&[&record], IpVersions::OnlyIpv4).expect("it fails");
    assert_eq!(group.label(Timestamp::from_secs(1_059)), "IP address not published");
    assert_eq!(
        group.label(Timestamp::from_secs(1_060)),
        "IP address not published for at least 60 seconds"
    );
}

#[test]
fn only_the_addresses_of_the_affected_ip_versions_are_named() {
    let both = vec![
        failing("a", "A", wrong(Timestamp::from_secs(1_000))),
        failing("a", "AAAA", wrong(Timestamp::from_secs(1_000))),
    ];
    assert_eq!(
        sentences(both),
        ["a.example.org should have new A and new AAAA, but last had old A and old AAAA"]
    );

    let ipv4 =
        vec![failing("a", "A", wrong(Timestamp::from_secs(1_000))), failing("a", "AAAA", RIGHT)];
    assert_eq!(sentences(ipv4), ["a.example.org should have new A, but last had old A"]);
}

#[test]
fn hostnames_that_need_different_addresses_are_named_with_their_own() {
    let host = |number: u8| RecordStatus {
        desired: vec![format!("::{number}")],
        ..failing(&format!("h{number}"), "AAAA", wrong(Timestamp::from_secs(1_000)))
    };

    assert_eq!(
        sentences(vec![host(1), host(2)]),
        ["h1.example.org should have ::1, but last had old AAAA; h2.example.org should have ::2, \
          but last had old AAAA"]
    );
    let many = sentences((1..=8).map(host).collect());
    assert!(many[0].ends_with("has the addresses of 3 more hostnames"), "{many:?}");
}

#[test]
fn an_outdated_record_without_a_saved_address_is_still_called_outdated() {
    let record = RecordStatus {
        desired: Vec::new(),
        ..failing("a", "A", wrong(Timestamp::from_secs(1_000)))
    };
    assert_eq!(
        sentences(vec![record]),
        ["a.example.org should have another IP address than it last had"]
    );
}

#[test]
fn broken_ipv6_without_an_aaaa_record_leaves_no_doubt() {
    let ipv6 = RecordStatus { values: None, ..failing("a", "AAAA", FailureImpact::Unknown) };
    let up_to_date = RecordStatus {
        state: RecordState::Unchanged,
        right: true,
        cause: None,
        ..failing("a", "A", None)
    };

    for ipv4 in [up_to_date, failing("a", "A", RIGHT)] {
        let expected = "your IPv4 address is the same as at the last update";
        assert_eq!(sentences(vec![ipv4, ipv6.clone()]), [expected]);
    }
    assert!(sentences(vec![ipv6])[0].contains("cannot tell"));
}

#[test]
fn the_right_address_at_the_provider_is_not_enough() {
    let difference = DnsDifference {
        values: Vec::new(),
        since: Timestamp::from_secs(400),
        is_sent_again: false,
    };
    let dns = Some(DnsFinding::Differs(difference));
    let not_in_dns = sentences(vec![RecordStatus { dns, ..failing("a", "A", RIGHT) }]);
    assert_eq!(
        not_in_dns,
        ["a.example.org should have old A, but last had no address (outdated for at least 10 \
          minutes)"]
    );

    let lost = RecordStatus { state: RecordState::LeftOver, ..failing("a", "AAAA", None) };
    assert!(sentences(vec![failing("a", "A", RIGHT), lost])[0].contains("cannot tell"));
}

#[test]
fn the_sentence_names_the_hostname_if_others_do_not_fail() {
    let other = RecordStatus {
        state: RecordState::Paused,
        cause: None,
        right: true,
        ..failing("b", "AAAA", None)
    };

    assert_eq!(
        sentences(vec![failing("a", "A", RIGHT), other]),
        ["for a.example.org, your IP address is the same as at the last update"]
    );
}
