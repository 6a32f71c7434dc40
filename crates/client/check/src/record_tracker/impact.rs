//! Translates the result of a round into a verdict on the record's values. The core's
//! `ImpactTracker` decides what follows from the verdicts.

use dynflare_core::decision::safety::SafetyRefusal;
use dynflare_core::failure::incident::impact::ValueVerdict;
use dynflare_core::fault::FaultClass;
use dynflare_report::event::{ApplyProgress, RecordEvent, RecordOutcome};

/// The verdict on a result. `known_values` count if the record could not be read.
pub(super) fn verdict(event: &RecordEvent, known_values: Option<&[String]>) -> ValueVerdict {
    let Some(desired) = &event.desired else { return ValueVerdict::Unknown };
    if event.outcome.is_unchanged() || event.outcome.is_changed() {
        return ValueVerdict::Same;
    }

    let existing = event.existing.as_ref().map(|existing| existing.values.as_slice());
    let Some(values) = existing.or(known_values) else { return ValueVerdict::Unknown };
    ValueVerdict::compare(desired, values, is_conclusive(event, values))
}

/// Whether these values of a record still say what Dynflare has published.
fn is_conclusive(event: &RecordEvent, values: &[String]) -> bool {
    match &event.outcome {
        // The provider may have stored the new address.
        RecordOutcome::Unconfirmed(_) | RecordOutcome::Failed(_, ApplyProgress::Partial)
        // The detected address is not accepted as the right one.
        | RecordOutcome::Guarded(SafetyRefusal::Address { .. }) => false,
        // The zone may have been deleted, or have moved to another account with all its records.
        RecordOutcome::Failed(fault, _) if fault.class == FaultClass::NoSuchZone => false,
        // A refused hostname may be an alias, which works without an address of its own.
        outcome if values.is_empty() => event.existing.is_some() && !outcome.is_refused(),
        _ => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record_tracker::tests::unchanged;
    use dynflare_core::Timestamp;
    use dynflare_core::address::Family;
    use dynflare_core::failure::incident::impact::{FailureImpact, ImpactTracker};
    use dynflare_core::failure::incident::{Incident, Incidents};
    use dynflare_core::fault::Fault;

    const OLD: &str = "203.0.113.5";
    const CURRENT: &str = "203.0.113.7";

    fn failed(class: FaultClass) -> RecordEvent {
        let outcome = RecordOutcome::Failed(Fault::new(class, "refused"), ApplyProgress::Nothing);
        RecordEvent { outcome, ..unchanged() }
    }

    fn unclear() -> RecordEvent {
        let outcome = RecordOutcome::Unconfirmed(Fault::new(FaultClass::Unconfirmed, "no answer"));
        RecordEvent { outcome, ..unchanged() }
    }

    fn offline() -> RecordEvent {
        RecordEvent { desired: None, outcome: RecordOutcome::NotAgreed(Family::V4), ..unchanged() }
    }

    fn wrong(since: Timestamp, or_earlier: bool) -> FailureImpact {
        FailureImpact::WrongAddress { since, or_earlier }
    }

    fn note(tracker: &mut ImpactTracker, event: &RecordEvent, known: &str, now: Timestamp) {
        let known: Vec<_> = known.split_whitespace().map(str::to_owned).collect();
        tracker.note(verdict(event, (!known.is_empty()).then_some(&known)), now);
    }

    #[test]
    fn the_impact_follows_the_address_and_keeps_its_start_during_an_outage() {
        let denied = failed(FaultClass::Denied);

        let mut tracker = ImpactTracker::default();
        for (now, event, known, expected) in [
            (1, &denied, "", FailureImpact::Unknown),
            (2, &denied, OLD, wrong(Timestamp::from_secs(2), true)),
            (3, &denied, CURRENT, FailureImpact::RightAddress),
            (4, &denied, OLD, wrong(Timestamp::from_secs(4), false)),
            (5, &offline(), OLD, FailureImpact::Unknown),
            (6, &denied, OLD, wrong(Timestamp::from_secs(4), false)),
            (7, &unclear(), OLD, FailureImpact::Unknown),
            (8, &denied, "203.0.113.5 203.0.113.7", FailureImpact::Unknown),
            (9, &failed(FaultClass::NoSuchZone), CURRENT, FailureImpact::Unknown),
            (10, &failed(FaultClass::NoSuchZone), OLD, FailureImpact::Unknown),
        ] {
            note(&mut tracker, event, known, Timestamp::from_secs(now));
            assert_eq!(tracker.impact(), expected, "at {now}");
        }

        note(&mut tracker, &denied, CURRENT, Timestamp::from_secs(11));
        tracker.note_new_address(Timestamp::from_secs(12));
        assert_eq!(
            tracker.impact(),
            wrong(Timestamp::from_secs(12), false),
            "also without a check of the record"
        );
        assert_eq!(tracker.first_outdated(), Some(Timestamp::from_secs(2)));
    }

    #[test]
    fn an_unclear_write_makes_a_record_outdated_but_being_offline_does_not() {
        for (event, first_outdated) in [(unclear(), Some(1)), (offline(), None)] {
            let mut tracker = ImpactTracker::default();
            note(&mut tracker, &event, OLD, Timestamp::from_secs(1));

            assert_eq!(tracker.impact(), FailureImpact::Unknown);
            assert_eq!(tracker.first_outdated(), first_outdated.map(Timestamp::from_secs));
        }
    }

    #[test]
    fn each_process_continues_the_time_of_the_previous_one() {
        let denied = failed(FaultClass::Denied);

        let key = denied.account_rrset_key();
        let mut saved = Incidents::default();
        saved.note(
            &key,
            Incident::begin(Timestamp::from_secs(1)),
            "refused",
            Timestamp::from_secs(1),
        );
        for (now, event, known, expected, first_outdated) in [
            (1, &denied, CURRENT, FailureImpact::RightAddress, None),
            (2, &offline(), CURRENT, FailureImpact::Unknown, None),
            (3, &denied, OLD, wrong(Timestamp::from_secs(3), true), Some(3)),
            (4, &offline(), OLD, wrong(Timestamp::from_secs(3), true), Some(3)),
            (5, &unclear(), OLD, FailureImpact::Unknown, Some(3)),
            (6, &denied, OLD, wrong(Timestamp::from_secs(3), true), Some(3)),
        ] {
            let mut tracker = ImpactTracker::default();
            tracker.resume(saved.of(&key));
            note(&mut tracker, event, known, Timestamp::from_secs(now));
            saved.note_values(&key, &tracker, Some(tracker.impact()));

            assert_eq!(saved.of(&key).and_then(|entry| entry.impact), Some(expected), "at {now}");
            assert_eq!(
                tracker.first_outdated(),
                first_outdated.map(Timestamp::from_secs),
                "at {now}"
            );
        }
    }
}
