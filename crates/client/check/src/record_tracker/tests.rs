//! The status of a record after a series of results.

use super::*;
use crate::saved_health::health;
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_core::decision::dns_rule::{DnsFacts, DnsObservation, DnsProvider};
use dynflare_core::desired::{OwnerMark, RecordTemplate};
use dynflare_core::failure::problem::ProblemKey;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSet, RrSetKey};
use dynflare_core::saved_state::RecordListKind;
use dynflare_core::saved_state::dns_finding::{DnsAnswers, DnsObstacle};
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::record::Ipv6Remedy;
use dynflare_messages::step::HintStep;
use dynflare_report::event::ApplyProgress;
use dynflare_report::event::DnsKnowledge;
use dynflare_report::status::{
    Confirmation, ConfirmationState, DaemonStatus, ProblemStatus, RecordCondition,
};
use std::assert_matches;

pub(crate) fn unchanged() -> RecordEvent {
    let key =
        RrSetKey { name: DomainName::parse("example.org").expect("a name"), rtype: RecordType::A };
    let template = RecordTemplate::new(key.clone(), OwnerMark::unnamed(), Vec::new());
    let mut desired = template.expect("an address record").empty_rrset();
    desired.values.push("203.0.113.7".to_owned());

    let outcome = RecordOutcome::Unchanged(desired.values.clone());
    RecordEvent { desired: Some(desired), ..RecordEvent::new("account", key, outcome) }
}

/// The event of an unchanged record at Cloudflare after these looks.
pub(crate) fn after_looks(state: &SavedState, looks: &[DnsAnswers]) -> RecordEvent {
    after_looks_at(Timestamp::from_secs(1_000), state, looks)
}

/// The same while the provider still has time to publish the record.
pub(crate) fn just_after_update(state: &SavedState, looks: &[DnsAnswers]) -> RecordEvent {
    after_looks_at(Timestamp::from_secs(1), state, looks)
}

/// `now` is the number of seconds since the update.
fn after_looks_at(now: Timestamp, state: &SavedState, looks: &[DnsAnswers]) -> RecordEvent {
    let event = unchanged();
    let facts = DnsFacts {
        values: &["203.0.113.7".to_owned()],
        provider: DnsProvider::Cloudflare,
        is_proxied: false,
        has_routing_lines: false,
        has_working_ipv4: false,
        publication_time: None,
        written: Some(Timestamp::EPOCH),
        now,
    };

    let dns =
        facts.judge(&state.dns_state(&event.account_rrset_key()), DnsObservation::Unchanged(looks));
    let dns = if looks.iter().any(Result::is_ok) {
        DnsKnowledge::Answered { state: dns, ttl: None }
    } else {
        DnsKnowledge::Inferred(dns)
    };
    RecordEvent { dns, ..event }
}

/// Three looks, in which each server returns one of these addresses.
pub(crate) fn answers(addresses: &[&str]) -> Vec<DnsAnswers> {
    let answer = |address: &&str| RrSet {
        key: unchanged().key,
        ttl: None,
        values: vec![(*address).to_owned()],
    };
    vec![Ok(addresses.iter().map(answer).collect()); 3]
}

fn note(
    tracker: &mut RecordTracker,
    state: &mut SavedState,
    event: &RecordEvent,
) -> Option<HistoryEventDetails> {
    tracker.note_outcome(event, Timestamp::from_secs(100), &Cleaner::default());
    tracker.note_details(event, state, Timestamp::from_secs(100), &Cleaner::default());
    tracker
        .note_dns(event, state, Timestamp::from_secs(100), &Cleaner::default())
        .map(|event| event.details)
}

#[test]
fn a_difference_is_notified_once_and_lasts_until_a_server_is_right() {
    let mut state = SavedState::default();
    // Each run is another process.
    let mut run = |looks: &[DnsAnswers]| {
        let mut tracker = RecordTracker::default();
        let event = after_looks(&state, looks);
        let news = note(&mut tracker, &mut state, &event);
        let status = tracker.complete_status();
        (status.condition(), status.right, status.warnings.len(), news)
    };
    let wrong = answers(&["198.51.100.4"]);
    let partly_wrong = answers(&["198.51.100.4", "203.0.113.7"]);

    assert_matches!(
        run(&wrong),
        (RecordCondition::WrongInDns, false, 1, Some(HistoryEventDetails::Warning { .. }))
    );
    for looks in [wrong, Vec::new(), vec![Err(DnsObstacle::Silence)]] {
        assert_eq!(run(&looks), (RecordCondition::WrongInDns, false, 1, None));
    }

    assert_matches!(
        run(&partly_wrong),
        (RecordCondition::AwaitsDns, true, 1, Some(HistoryEventDetails::Warning { .. }))
    );
    assert_eq!(run(&partly_wrong), (RecordCondition::AwaitsDns, true, 1, None));

    let recovery = HistoryEventDetails::Recovered {
        since: Timestamp::from_secs(1_000),
        skipped: false,
        left_alone: false,
    };
    assert_eq!(
        run(&answers(&["203.0.113.7"])),
        (RecordCondition::UpToDate, true, 0, Some(recovery))
    );
}

#[test]
fn an_incident_that_ends_with_the_address_is_no_success() {
    for (state, skipped) in [
        (RecordState::Changed, false),
        (RecordState::Unchanged, false),
        (RecordState::Absent, true),
        (RecordState::LeftOver, true),
        (RecordState::Grace, true),
    ] {
        let mut tracker = RecordTracker::default();
        tracker.status.state = state;

        let expected = HistoryEventDetails::Recovered {
            since: Timestamp::from_secs(5),
            skipped,
            left_alone: false,
        };
        assert_eq!(
            tracker.recovery_event(Timestamp::from_secs(9), Timestamp::from_secs(5)).details,
            expected
        );
    }
}

#[test]
fn a_failed_confirmation_ends_when_the_name_servers_have_the_values() {
    let mut tracker = RecordTracker::default();
    tracker.status.confirmation =
        Some(Confirmation { state: ConfirmationState::Partly, ..Confirmation::default() });
    note(&mut tracker, &mut SavedState::default(), &unchanged());
    assert_eq!(tracker.complete_status().condition(), RecordCondition::AwaitsDns);

    note(
        &mut tracker,
        &mut SavedState::default(),
        &after_looks(&SavedState::default(), &answers(&["203.0.113.7"])),
    );
    assert_eq!(tracker.complete_status().confirmation, None);
}

#[test]
fn a_confirmation_ends_when_the_user_turns_it_off() {
    let mut tracker = RecordTracker::default();
    tracker.status.confirmation =
        Some(Confirmation { state: ConfirmationState::Confirmed, ..Confirmation::default() });

    let mut state = SavedState::default();
    let event = after_looks(&state, &[Err(DnsObstacle::NotAsked)]);
    note(&mut tracker, &mut state, &event);
    assert_eq!(tracker.complete_status().confirmation, None);
}

#[test]
fn a_failure_ends_the_health_after_five_minutes_only_if_the_record_has_an_old_address() {
    let fault = Fault::new(FaultClass::Unavailable, "no answer");
    let failure = RecordEvent {
        outcome: RecordOutcome::Failed(fault, ApplyProgress::Nothing),
        ..unchanged()
    };

    for (published, healthy_until) in [("203.0.113.7", None), ("203.0.113.6", Some(400))] {
        let mut state = SavedState::default();
        state.note_published(
            &failure.account_rrset_key(),
            &[published.to_owned()],
            Timestamp::EPOCH,
        );
        let mut tracker = RecordTracker::default();

        note(&mut tracker, &mut state, &failure);
        assert_eq!(tracker.healthy_until(), healthy_until.map(Timestamp::from_secs));
        assert_eq!(tracker.delays_address, healthy_until.is_some());
        note(&mut tracker, &mut state, &unchanged());
        assert_eq!(tracker.healthy_until(), None);
    }
}

#[test]
fn a_warning_is_shown_again_once_a_slow_provider_has_answered() {
    let event = unchanged();
    let mut state = SavedState::default();
    let warning = RecordWarning { cause: "the TTL differs".to_owned(), hint: None, differs: true };
    state.details_mut(&event.account_rrset_key()).warnings = vec![warning.clone()];

    let mut tracker = RecordTracker::default();
    tracker.status.unanswered = Some(Timestamp::from_secs(90));
    note(&mut tracker, &mut state, &event);
    assert_eq!(tracker.complete_status().warnings, [warning]);
}

#[test]
fn a_problem_keeps_the_action_of_its_hint_while_another_one_is_found() {
    let (mut tracker, mut state) = (RecordTracker::default(), SavedState::default());
    let action = HintAction::LogIn("account".to_owned());
    let hint = Hint::from("log in").with_action(action.clone());
    let token = Explanation::new("the token is dead", hint);

    let key = ProblemKey::Fault { account: "account".to_owned(), class: FaultClass::Denied };
    let problems = &mut health(&mut state).problems;
    problems.join(&unchanged().account_rrset_key(), &key, (&token).into(), Timestamp::EPOCH);
    problems.note_reported(&key);
    tracker.status.explanations.push(token);

    let fault = Fault::new(FaultClass::Unavailable, "no connection");
    let outcome = RecordOutcome::Failed(fault, ApplyProgress::Nothing);
    for _ in 0..2 {
        note(&mut tracker, &mut state, &RecordEvent { outcome: outcome.clone(), ..unchanged() });
    }

    let problem_keys = vec![ProblemKey::Connection { uplink: None }, key.clone()];
    let status = DaemonStatus {
        records: vec![RecordStatus { problem_keys, ..tracker.complete_status() }],
        open_problems: ProblemStatus::list(state.problems()),
        ..DaemonStatus::default()
    };
    let shown = status.current_problems().into_iter().find(|one| one.key == Some(&key));
    let hint = shown.and_then(|mut one| one.causes.remove(0).explanation.hint);
    assert_eq!(hint.as_ref().and_then(Hint::action), Some(&action));
}

#[test]
fn behind_cgnat_no_hint_advises_publishing_only_ipv4() {
    let kept = RecordOutcome::LeftOver(Family::V6, vec!["2001:db8::1".into()], GraceState::Already);

    for outcome in [kept, RecordOutcome::NotAgreed(Family::V6)] {
        for is_behind_cgnat in [false, true] {
            let mut event = RecordEvent { outcome: outcome.clone(), desired: None, ..unchanged() };
            let step = HintStep::set("example.org", "type", "A+AAAA");
            event.entry.ipv6_remedy = Some(Ipv6Remedy::JoinEntries(step));
            event.entry.list = Some(RecordListKind::File);
            event.entry.is_behind_cgnat = is_behind_cgnat;

            let mut tracker = RecordTracker::default();
            note(&mut tracker, &mut SavedState::default(), &event);
            let hint = tracker.status.hint.expect("a hint");
            assert_eq!(hint.contains("type=A"), !is_behind_cgnat, "{hint}");
        }
    }
}
