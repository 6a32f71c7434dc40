//! The status of a record after a series of results.

use super::*;
use dynflare_core::desired::{OwnerMark, RecordTemplate};
use dynflare_core::dns_finding::{DnsDifference, DnsObstacle};
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_report::event::ApplyProgress;
use dynflare_report::status::{Confirmation, ConfirmationState, RecordCondition};

fn unchanged(dns: Option<DnsFinding>) -> RecordEvent {
    let key = RrSetKey { name: DomainName::parse("example.org").expect("a name"), rtype: RecordType::A };
    let template = RecordTemplate::new(key.clone(), OwnerMark::unnamed(), Vec::new());
    let mut desired = template.expect("an address record").empty_rrset();
    desired.values.push("203.0.113.7".to_owned());

    let outcome = RecordOutcome::Unchanged(desired.values.clone());
    RecordEvent { dns, desired: Some(desired), ..RecordEvent::new("account", key, outcome) }
}

fn note(
    tracker: &mut RecordTracker,
    state: &mut SavedState,
    event: &RecordEvent,
) -> Option<HistoryEventDetails> {
    tracker.note_outcome(event, 100, &Cleaner::default());
    tracker.note_details(event, state, 100, &Cleaner::default());
    tracker.note_dns(event, state, 100, &Cleaner::default()).map(|event| event.details)
}

#[test]
fn a_difference_is_reported_once_and_lasts_until_the_next_look() {
    let mut state = SavedState::default();
    // Each run is another process.
    let mut run = |dns| {
        let mut tracker = RecordTracker::default();
        let news = note(&mut tracker, &mut state, &unchanged(dns));
        (tracker.complete_status().condition(), news)
    };
    let missing = DnsFinding::Differs(DnsDifference { values: Vec::new(), since: 90, is_sent_again: true });

    assert!(matches!(
        run(Some(missing.clone())),
        (RecordCondition::WrongInDns, Some(HistoryEventDetails::Warning { .. }))
    ));
    assert_eq!(run(Some(missing)), (RecordCondition::WrongInDns, None));
    assert_eq!(run(None), (RecordCondition::WrongInDns, None));

    let recovery = HistoryEventDetails::Recovered { since: 90 };
    assert_eq!(run(Some(DnsFinding::Agrees)), (RecordCondition::UpToDate, Some(recovery)));
    assert_eq!(run(Some(DnsObstacle::Silence.into())), (RecordCondition::UpToDate, None));
}

#[test]
fn a_failed_confirmation_ends_when_the_name_servers_have_the_values() {
    let mut tracker = RecordTracker::default();
    tracker.status.confirmation =
        Some(Confirmation { state: ConfirmationState::Partly, ..Confirmation::default() });
    note(&mut tracker, &mut SavedState::default(), &unchanged(None));
    assert_eq!(tracker.complete_status().condition(), RecordCondition::AwaitsDns);

    note(&mut tracker, &mut SavedState::default(), &unchanged(Some(DnsFinding::Agrees)));
    assert_eq!(tracker.complete_status().confirmation, None);
}

#[test]
fn a_failure_ends_the_health_after_five_minutes_only_if_the_record_has_an_old_address() {
    let fault = Fault::new(FaultClass::Unavailable, "no answer");
    let failure =
        RecordEvent { outcome: RecordOutcome::Failed(fault, ApplyProgress::Nothing), ..unchanged(None) };

    for (published, healthy_until) in [("203.0.113.7", None), ("203.0.113.6", Some(400))] {
        let mut state = SavedState::default();
        state.note_published(&failure.account_rrset_key(), &[published.to_owned()], 0);
        let mut tracker = RecordTracker::default();

        note(&mut tracker, &mut state, &failure);
        assert_eq!(tracker.healthy_until(), healthy_until);
        note(&mut tracker, &mut state, &unchanged(None));
        assert_eq!(tracker.healthy_until(), None);
    }
}

#[test]
fn a_warning_is_shown_again_once_a_slow_provider_has_answered() {
    let event = unchanged(None);
    let mut state = SavedState::default();
    let warning = RecordWarning { cause: "the TTL differs".to_owned(), hint: None, differs: true };
    state.details_mut(&event.account_rrset_key()).warnings = vec![warning.clone()];

    let mut tracker = RecordTracker::default();
    tracker.status.unanswered = Some(90);
    note(&mut tracker, &mut state, &event);
    assert_eq!(tracker.complete_status().warnings, [warning]);
}
