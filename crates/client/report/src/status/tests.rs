//! Tests health, counters, wording and the JSON format of the status report.

use super::*;
use crate::block::Block;
use crate::human::DetailLevel;
use crate::status::confirmation_text;
use dynflare_core::Timestamp;
use serde::de::DeserializeOwned;
use std::fmt::Debug;

fn status() -> DaemonStatus {
    let next = Some(NextRound { at: Timestamp::from_secs(1_300), cause: "schedule".into() });
    DaemonStatus {
        started: Timestamp::from_secs(500),
        at: Timestamp::from_secs(1_000),
        fine: Some(Timestamp::from_secs(1_000)),
        healthy_until: Timestamp::from_secs(2_000),
        next,
        ..DaemonStatus::default()
    }
}

#[test]
fn health_needs_a_running_loop_and_a_recent_successful_round() {
    let healthy = status();
    assert_eq!(healthy.health(Timestamp::from_secs(1_000)), Ok(()));
    assert_eq!(healthy.health(Timestamp::from_secs(1_300 + MAX_ROUND_DELAY.as_secs())), Ok(()));
    let reason = "Dynflare does not respond, its last activity was 7 minutes ago";
    assert_eq!(
        healthy.health(Timestamp::from_secs(1_301 + MAX_ROUND_DELAY.as_secs())),
        Err(reason.to_owned())
    );
    assert_eq!(
        healthy.health(Timestamp::from_secs(5)),
        Ok(()),
        "a clock that was set back does no harm"
    );
    let in_round = DaemonStatus { in_round: true, healthy_until: Timestamp::MAX, ..status() };
    assert_eq!(in_round.health(Timestamp::from_secs(1_000 + MAX_ROUND_DURATION.as_secs())), Ok(()));
    assert!(in_round.health(Timestamp::from_secs(1_001 + MAX_ROUND_DURATION.as_secs())).is_err());
    let event_driven = DaemonStatus { next: None, healthy_until: Timestamp::MAX, ..status() };
    assert_eq!(event_driven.health(Timestamp::from_secs(1_000_000)), Ok(()));
}

#[test]
fn a_record_that_fails_for_long_makes_the_daemon_unhealthy() {
    let next = Some(NextRound { at: Timestamp::from_secs(2_100), cause: "retry".into() });
    let records =
        vec![RecordStatus::default(), RecordStatus { right: true, ..RecordStatus::default() }];
    let mut unhealthy = DaemonStatus { at: Timestamp::from_secs(2_001), next, records, ..status() };
    let reason = "last successful check 16 minutes ago; 1 hostname failing";
    assert_eq!(unhealthy.health(Timestamp::from_secs(2_001)), Err(reason.to_owned()));
    unhealthy.fine = None;
    let reason = "no successful check since the start 25 minutes ago; 1 hostname failing";
    assert_eq!(unhealthy.health(Timestamp::from_secs(2_001)), Err(reason.to_owned()));
}

#[test]
fn a_daemon_without_a_successful_check_is_starting() {
    let starting = DaemonStatus {
        fine: None,
        started: Timestamp::from_secs(1_000),
        healthy_until: Timestamp::MAX,
        ..status()
    };
    let text = crate::style::plain(&starting.health_text(Timestamp::from_secs(1_008)));
    assert_eq!(text, "healthy: starting, no successful check yet (up 8 seconds)");
}

#[test]
fn health_does_not_depend_on_the_name_servers() {
    let confirmation =
        Confirmation { servers: 4, state: ConfirmationState::Partly, ..Confirmation::default() };
    let record =
        RecordStatus { right: true, confirmation: Some(confirmation), ..RecordStatus::default() };
    assert_eq!(
        DaemonStatus { records: vec![record], ..status() }.health(Timestamp::from_secs(1_100)),
        Ok(())
    );
}

#[test]
fn every_round_is_counted_under_exactly_one_bound() {
    let mut counters = DaemonCounters::default();
    for took in [0, 50, 51, 300_000, 300_001] {
        counters.add_round(took);
    }
    let buckets: Vec<(u64, u64)> = counters.round_ms.into_iter().collect();
    assert_eq!(buckets, [(50, 2), (100, 1), (300_000, 1), (u64::MAX, 1)]);
    assert_eq!(counters.round_ms_sum, 600_102);
}

#[test]
fn a_status_report_can_be_serialized_and_parsed() {
    let mut status = status();
    status.counters.add_round(70);
    status.counters.failures.insert("denied".into(), 2);
    status.addresses.push(AddressStatus {
        family: 4,
        address: "192.0.2.1".parse().ok(),
        ..AddressStatus::default()
    });
    status.records.push(RecordStatus::default());
    let text = serde_json::to_string(&status).expect("the report can be serialized");
    assert_eq!(
        serde_json::from_str::<DaemonStatus>(&text).expect("the report can be parsed"),
        status
    );
}

/// Checks that a value is written as this text, and read from it.
fn assert_json_name<T: Serialize + DeserializeOwned + PartialEq + Debug>(value: &T, name: &str) {
    assert_eq!(serde_json::to_value(value).expect("the value can be serialized"), name);
    assert_eq!(&serde_json::from_value::<T>(name.into()).expect("the name can be parsed"), value);
}

#[test]
fn states_keep_their_names_in_json() {
    assert_json_name(&RecordState::New, "new");
    assert_json_name(&RecordState::Paused, "paused");
    assert_json_name(&RecordState::NotConfigured, "not-configured");
    assert_json_name(&RecordState::Unchanged, "unchanged");
    assert_json_name(&RecordState::Changed, "changed");
    assert_json_name(&RecordState::Pending, "pending");
    assert_json_name(&RecordState::Absent, "absent");
    assert_json_name(&RecordState::LeftOver, "left-over");
    assert_json_name(&RecordState::Grace, "grace");
    assert_json_name(&RecordState::NotAgreed, "not-agreed");
    assert_json_name(&RecordState::Refused, "refused");
    assert_json_name(&RecordState::Guarded, "guarded");
    assert_json_name(&RecordState::Failed, "failed");
    assert_json_name(&RecordState::Unconfirmed, "unconfirmed");

    assert_json_name(&AddressVerdict::Agreed, "agreed");
    assert_json_name(&AddressVerdict::NoAddress, "none");
    assert_json_name(&AddressVerdict::Split, "split");
    assert_json_name(&AddressVerdict::TooFew, "too few");
    assert_json_name(&AddressVerdict::Unknown, "unknown");
    assert_json_name(&AddressVerdict::Detour, "detour");

    assert_json_name(&ReplicaRole::Writer, "writer");
    assert_json_name(&ReplicaRole::Standby, "standby");
    assert_json_name(&ReplicaRole::Unknown, "unknown");

    assert_json_name(&ConfirmationState::Waiting, "waiting");
    assert_json_name(&ConfirmationState::Partly, "partly");
    assert_json_name(&ConfirmationState::Confirmed, "confirmed");
    assert_json_name(&ConfirmationState::ByApi, "by-api");
    assert_json_name(&ConfirmationState::NotPossible, "not-possible");
}

#[test]
fn states_of_another_version_are_kept() {
    let name = "new-in-2.0";
    assert_json_name(&RecordState::Other(name.to_owned()), name);
    assert_json_name(&AddressVerdict::Other(name.to_owned()), name);
    assert_json_name(&ReplicaRole::Other(name.to_owned()), name);
    assert_json_name(&ConfirmationState::Other(name.to_owned()), name);
}

#[test]
fn formats_a_confirmation_as_a_clause() {
    let clause = |state: ConfirmationState,
                  (confirmed, servers): (u32, u32),
                  took_ms: Option<u64>,
                  reason: Option<&str>| {
        let reason = reason.map(ToOwned::to_owned);
        confirmation_text(&Confirmation { servers, right: confirmed, took_ms, state, why: reason })
    };
    for (text, expected) in [
        (
            clause(ConfirmationState::Confirmed, (4, 4), Some(800), None),
            "confirmed by 4 of 4 name servers in 0.8 s",
        ),
        (
            clause(ConfirmationState::Confirmed, (1, 1), Some(3), None),
            "confirmed by 1 of 1 name servers in 0.1 s",
        ),
        (
            clause(ConfirmationState::Confirmed, (2, 2), Some(12_001), None),
            "confirmed by 2 of 2 name servers in 12.1 s",
        ),
        (clause(ConfirmationState::Waiting, (0, 0), None, None), "not confirmed yet"),
        (
            clause(ConfirmationState::Waiting, (1, 4), None, None),
            "confirmed by 1 of 4 name servers so far",
        ),
        (
            clause(
                ConfirmationState::Partly,
                (3, 4),
                None,
                Some("ns4.example.org (192.0.2.4) does not return the new values"),
            ),
            "confirmed by 3 of 4 name servers: ns4.example.org (192.0.2.4) does not return the new \
             values",
        ),
        (
            clause(ConfirmationState::NotPossible, (0, 0), None, Some("no resolver")),
            "could not be confirmed: no resolver",
        ),
    ] {
        assert_eq!(text, expected);
    }
    assert_eq!(
        confirmation_text(&Confirmation::by_api()),
        "confirmed by the provider's API only (the record is proxied)"
    );
}

/// A report with a record that is up to date and one that fails, an address with and one without
/// agreement, and triggers.
fn everything() -> DaemonStatus {
    use crate::history_event::StoredBallot;
    use dynflare_messages::record::RecordIdentity;
    let subject = |name: &str| RecordIdentity {
        account: "cloudflare".into(),
        name: name.into(),
        rtype: "A".into(),
    };
    let confirmation = Confirmation {
        servers: 4,
        right: 4,
        took_ms: Some(800),
        state: ConfirmationState::Confirmed,
        why: None,
    };
    let up_to_date = RecordStatus {
        record: subject("home.example.org"),
        values: Some(vec!["203.0.113.7".into()]),
        state: RecordState::Unchanged,
        right: true,
        since: Timestamp::from_secs(100),
        changed: Some(Timestamp::from_secs(940)),
        confirmation: Some(confirmation),
        ..RecordStatus::default()
    };
    let failing = RecordStatus {
        record: subject("www.example.org"),
        state: RecordState::Failed,
        since: Timestamp::from_secs(400),
        failures: 3,
        next_try: Some(Timestamp::from_secs(1_060)),
        cause: Some("the token was rejected \u{1b}[2J".into()),
        hint: Some("give the token Zone.DNS:Edit".into()),
        ..RecordStatus::default()
    };
    let ballot = |operator: &str, ballot: &str| StoredBallot {
        source: operator.to_lowercase(),
        operator: operator.into(),
        family: 4,
        said: ballot.into(),
        took_ms: None,
    };
    let v4 = AddressStatus {
        family: 4,
        address: "203.0.113.7".parse().ok(),
        since: Some(Timestamp::from_secs(100)),
        agreed_at: Some(Timestamp::from_secs(1_000)),
        verdict: AddressVerdict::Agreed,
        ballots: vec![
            ballot("Two", "203.0.113.7"),
            ballot("Liar", "192.0.2.1"),
            ballot("One", "203.0.113.7"),
        ],
        ..AddressStatus::default()
    };
    let v6 = AddressStatus {
        family: 6,
        verdict: AddressVerdict::NoAddress,
        uplink: Some("fibre".into()),
        ..AddressStatus::default()
    };
    let router = TriggerStatus {
        name: "router".into(),
        why: Some("it does not answer".into()),
        ..TriggerStatus::default()
    };
    let kick = TriggerStatus {
        name: "kick".into(),
        watching: true,
        fired: 2,
        last: Some(Timestamp::from_secs(970)),
        ..TriggerStatus::default()
    };
    DaemonStatus {
        version: "0.1.0".into(),
        pid: 7,
        records: vec![up_to_date, failing],
        addresses: vec![v4, v6],
        triggers: vec![kick, router],
        round: Some(RoundStatus { at: Timestamp::from_secs(990), ..RoundStatus::default() }),
        ..status()
    }
}

fn text(status: &DaemonStatus, detail: DetailLevel) -> String {
    text::status_blocks(status, Timestamp::from_secs(1_000), detail)
        .iter()
        .map(Block::plain)
        .collect::<Vec<_>>()
        .join("\n")
}

#[test]
fn the_text_begins_with_the_result_and_lists_errors_before_the_records() {
    let expected = "1 of 2 hostnames failing · last checked 10 seconds ago, next check in 5 minutes
Dynflare cannot tell whether www.example.org has the right IP address
error: cannot \
         update www.example.org A at cloudflare
  cause: the token was rejected [2J
  hint: give \
         the token Zone.DNS:Edit
  next attempt in 60 seconds

  home.example.org | A | 203.0.113.7 | \
         changed 60 seconds ago
  www.example.org | A |  | failing for 10 minutes
IPv4 203.0.113.7 · no \
         IPv6 over fibre";
    assert_eq!(text(&everything(), DetailLevel::All), expected);
}

#[test]
fn only_the_verbose_status_names_the_lookups_between_the_checks_if_there_are_any() {
    let line = "\nbetween checks, Dynflare watches your IP address every 30 seconds";
    for (sentinel_interval, interval, is_named) in
        [(Some(30), 300, true), (Some(30), 30, false), (None, 300, false)]
    {
        let status = DaemonStatus { sentinel_interval, interval: Some(interval), ..everything() };
        let json = serde_json::to_string(&status).expect("the report can be serialized");
        let received = serde_json::from_str(&json).expect("the report can be parsed");
        assert_eq!(text(&received, DetailLevel::Verbose).ends_with(line), is_named);
        assert!(!text(&received, DetailLevel::All).contains(line));
    }
}

#[test]
fn says_in_the_first_line_that_all_records_are_up_to_date() {
    let mut status = everything();
    status.records.pop();
    let shown = text(&status, DetailLevel::All);
    assert!(shown.starts_with("up to date: 1 hostname · last checked 10 seconds ago, "), "{shown}");
    status.records.push(RecordStatus {
        state: RecordState::Absent,
        right: true,
        ..RecordStatus::default()
    });
    let shown = text(&status, DetailLevel::All);
    assert!(shown.starts_with("up to date: 1 hostname, 1 skipped · "), "{shown}");
    let up_to_date = status.records.remove(0);
    assert!(text(&status, DetailLevel::All).starts_with("1 hostname skipped · "));
    let outdated = RecordStatus {
        state: RecordState::LeftOver,
        cause: Some("x".into()),
        ..RecordStatus::default()
    };
    status.records.extend([outdated, RecordStatus { state: RecordState::Grace, ..up_to_date }]);
    let shown = text(&status, DetailLevel::All);
    assert!(shown.starts_with("1 of 2 hostnames not up to date · "), "{shown}");
    status.round = None;
    assert!(text(&status, DetailLevel::All).starts_with("starting · next check in 5 minutes"));
}

#[test]
fn counts_names_and_says_once_that_there_is_no_ipv6() {
    let mut status = everything();
    (status.records[1].values, status.records[1].proxied) =
        (Some(vec!["198.51.100.4".into()]), true);
    for record in status.records.clone() {
        let record = RecordIdentity { rtype: "AAAA".into(), ..record.record };
        status.records.push(RecordStatus {
            record,
            state: RecordState::Absent,
            right: true,
            ..RecordStatus::default()
        });
    }
    let shown = text(&status, DetailLevel::All);
    assert!(shown.starts_with("1 of 2 hostnames failing · "), "{shown}");
    assert!(
        shown.contains("  www.example.org | A | 198.51.100.4 (proxied) | failing for 10 minutes\n"),
        "{shown}"
    );
    assert!(!shown.contains("AAAA") && shown.matches("no IPv6").count() == 1, "{shown}");
}

#[test]
fn a_difference_is_not_up_to_date_but_no_failure() {
    let mut status = everything();
    status.records.pop();
    let warning =
        |differs| RecordWarning { cause: "why".into(), hint: Some("how".into()), differs };
    for (differs, headline) in
        [(true, "1 hostname not up to date · "), (false, "updated with a warning: 1 hostname · ")]
    {
        let warnings = vec![warning(differs)];
        let record = RecordStatus { right: !differs, warnings, ..status.records[0].clone() };
        assert!(!record.condition().is_failure());
        let shown =
            text(&DaemonStatus { records: vec![record], ..status.clone() }, DetailLevel::All);
        assert!(shown.starts_with(headline), "{shown}");
        assert!(
            shown.contains("\nwarning: home.example.org A at cloudflare: why\n  hint: how\n"),
            "{shown}"
        );
    }
}

#[test]
fn an_attempt_that_is_due_is_in_progress() {
    let mut status = everything();
    status.records[1].next_try = Some(Timestamp::from_secs(1_000));
    status.next = status.next.map(|next| NextRound { at: Timestamp::from_secs(999), ..next });
    let shown = text(&status, DetailLevel::All);
    assert!(
        shown.starts_with("1 of 2 hostnames failing · last checked 10 seconds ago, checking now\n"),
        "{shown}"
    );
    assert!(shown.contains("\n  next attempt is due\n"), "{shown}");
}

#[test]
fn records_that_fail_for_the_same_reason_share_one_error() {
    let mut status = everything();
    let failing = status.records[1].clone();
    for (number, since) in [(1, 300), (2, 600)] {
        let record =
            RecordIdentity { name: format!("host{number}.example.org"), ..failing.record.clone() };
        status.records.push(RecordStatus {
            record,
            since: Timestamp::from_secs(since),
            ..failing.clone()
        });
    }
    let shown = text(&status, DetailLevel::All);
    let names = "www.example.org A, host1.example.org A and host2.example.org A";
    assert!(
        shown.contains(&format!("\nerror: cannot update 3 records at cloudflare: {names}\n")),
        "{shown}"
    );
    assert!(shown.contains("\n  next attempt in 60 seconds\n"), "{shown}");
    assert_eq!(shown.matches("error: ").count(), 1, "{shown}");
}

#[test]
fn an_invalid_configuration_is_an_error_although_the_records_are_up_to_date() {
    let mut status = everything();
    status.records.pop();
    status.config_mistake = Some("dynflare.toml:3: unknown setting `pannel`".into());
    let shown = text(&status, DetailLevel::All);
    let error = "error: the new configuration is invalid\n  cause: dynflare.toml:3: unknown \
                 setting `pannel`\n";
    assert!(shown.contains(error) && !shown.contains("healthy"), "{shown}");
    assert!(
        shown.contains("  hint: correct the file; `dynflare check` shows all errors; the"),
        "{shown}"
    );
    // `dynflare check` cannot know which files only the service cannot read.
    status.config_hint = Some("run `sudo dynflare service install`".into());
    let shown = text(&status, DetailLevel::All);
    assert!(
        shown.contains("`pannel`\n  hint: run `sudo dynflare service install`; the"),
        "{shown}"
    );
}

#[test]
fn a_record_without_address_or_response_is_not_called_up_to_date() {
    let up_to_date = everything().records.swap_remove(0);
    assert_eq!(text::state_text(&up_to_date, Timestamp::from_secs(1_000)), None);
    let gone = RecordStatus { state: RecordState::Absent, ..up_to_date.clone() };
    assert_eq!(
        text::state_text(&gone, Timestamp::from_secs(1_000)).as_deref(),
        Some("IP address is gone")
    );
    let absent = RecordStatus { values: Some(Vec::new()), ..gone };
    assert_eq!(
        text::state_text(&absent, Timestamp::from_secs(1_000)).as_deref(),
        Some("skipped, no IP address")
    );
    let unanswered = RecordStatus { unanswered: Some(Timestamp::from_secs(978)), ..up_to_date };
    assert_eq!(
        text::state_text(&unanswered, Timestamp::from_secs(1_000)).as_deref(),
        Some("waiting for the provider for 22 seconds")
    );
}

#[test]
fn verbose_output_contains_complete_tables() {
    let shown = text(&everything(), DetailLevel::Verbose);
    for line in [
        "hostname | type | account | value | state | changed | confirmed by | next attempt",
        "home.example.org | A | cloudflare | 203.0.113.7 | up to date | 60 seconds ago | 4 of 4 \
         name servers in 0.8 s | ",
        "www.example.org | A | cloudflare |  | failing for 10 minutes |  |  | in 60 seconds",
        "IPv4 | liar | Liar |  | 192.0.2.1",
        "manual request (kick) | active | 2 | 30 seconds ago",
        "message from the router | inactive: it does not answer | 0 | ",
        "dynflare 0.1.0, running for 8 minutes (process 7): 0 checks, 0 with errors, 0 changes",
    ] {
        assert!(shown.lines().any(|other| other == line), "{line}\n{shown}");
    }
}

#[test]
fn a_replica_names_the_one_that_writes_its_pending_records() {
    let pending =
        RecordStatus { state: RecordState::Pending, right: false, ..RecordStatus::default() };
    let lease = LeaseStatus {
        name: "dynflare".into(),
        role: ReplicaRole::Standby,
        writer: Some("pod-1".into()),
        ..LeaseStatus::default()
    };
    let mut status =
        DaemonStatus { records: vec![pending], lease: Some(lease.clone()), ..status() };
    let shown = text(&status, DetailLevel::All);
    assert!(shown.contains("\nstandby: pod-1 writes the records (lease dynflare)\n"), "{shown}");
    assert!(shown.contains("waiting for the replica that writes"), "{shown}");
    assert!(!shown.contains("error") && !shown.contains("warning"), "{shown}");
    let cause = Some("no answer".into());
    status.lease = Some(LeaseStatus { role: ReplicaRole::Unknown, writer: None, cause, ..lease });
    let shown = text(&status, DetailLevel::All);
    let error = "error: this replica cannot update the records\n  cause: it cannot use the lease \
                 dynflare: no answer";
    assert!(shown.contains(error), "{shown}");
}

#[test]
fn a_write_does_not_count_as_a_read() {
    let round = Some(RoundStatus {
        at: Timestamp::from_secs(1_000),
        cause: "schedule".into(),
        ..RoundStatus::default()
    });
    let status = DaemonStatus { round, ..status() };
    let evidence = |changed| {
        let record = RecordStatus {
            right: true,
            read: Some(Timestamp::from_secs(970)),
            changed,
            ..RecordStatus::default()
        };
        text::evidence_text(&status, &record, Timestamp::from_secs(1_000))
    };

    assert_eq!(
        evidence(Some(Timestamp::from_secs(970))).as_deref(),
        Some("not verified since the change")
    );
    assert_eq!(
        evidence(Some(Timestamp::from_secs(900))).as_deref(),
        Some("last verified 30 seconds ago")
    );
}

#[test]
fn a_healthy_name_takes_one_row_and_the_proxy_is_explained_once() {
    let record = |name: &str, rtype: &str, value: &str| RecordStatus {
        record: RecordIdentity {
            account: "cloudflare".into(),
            name: name.into(),
            rtype: rtype.into(),
        },
        values: Some(vec![value.into()]),
        state: RecordState::Unchanged,
        right: true,
        proxied: true,
        dns: Some(dynflare_core::saved_state::dns_finding::DnsObstacle::Proxy.into()),
        ..RecordStatus::default()
    };
    let address = |family, text: &str| AddressStatus {
        family,
        address: text.parse().ok(),
        ..AddressStatus::default()
    };
    let records = vec![
        record("a.example.org", "A", "203.0.113.7"),
        record("a.example.org", "AAAA", "2001:db8::7"),
        record("b.example.org", "A", "203.0.113.7"),
        record("b.example.org", "AAAA", "2001:db8::8"),
    ];
    let addresses = vec![address(4, "203.0.113.7"), address(6, "2001:db8::7")];

    let shown = text(&DaemonStatus { addresses, records, ..status() }, DetailLevel::All);
    assert!(shown.contains("a.example.org | A+AAAA | 203.0.113.7 + IPv6 (proxied)"), "{shown}");
    assert_eq!(shown.matches("a.example.org").count(), 1, "{shown}");
    assert_eq!(shown.matches("b.example.org").count(), 2, "another address is shown: {shown}");
    assert_eq!(shown.matches("DNS only shows the proxy").count(), 1, "{shown}");
    assert!(!shown.contains("cannot be verified in DNS"), "{shown}");
}

#[test]
fn a_paused_record_without_a_value_is_only_listed_if_it_has_had_one() {
    for (changed, rows) in [(None, 1), (Some(1_800_000_000), 2)] {
        let paused = RecordStatus {
            state: RecordState::Paused,
            right: true,
            changed: changed.map(Timestamp::from_secs),
            ..RecordStatus::default()
        };
        let status = DaemonStatus {
            records: vec![RecordStatus::default(), paused],
            ..DaemonStatus::default()
        };
        assert_eq!(status.shown_records().len(), rows);
    }
}
