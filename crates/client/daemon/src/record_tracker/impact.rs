//! Decides whether a record is outdated while its updates fail, and since when.
//!
//! A revoked token does no harm until the IP address changes. Alarms, health checks, pings and the
//! status all treat that change differently from the failure itself, and all take it from here.
//! The verdict needs no request: it compares the address with the record's last known values, which
//! the user may have changed in the provider's dashboard since.

use dynflare_core::fault::FaultClass;
use dynflare_core::incident::SavedImpact;
use dynflare_core::safety::SafetyRefusal;
use dynflare_report::event::{ApplyProgress, RecordEvent, RecordOutcome};
use dynflare_report::status::FailureImpact;

/// How the last known values of a record compare with those that it should have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Verdict {
    /// They are the same.
    Same,
    /// Nothing is missing, but there is more to it, such as the address of a second server.
    NothingMissing,
    /// The record has none of the values that it should have.
    Outdated,
    /// The same, but that may not be so any more, or may not matter. For example, the provider may
    /// have stored the new address without confirming it.
    ProbablyOutdated,
    /// The address is unknown, for example while the machine is offline, or the values are.
    #[default]
    Unknown,
}

impl Verdict {
    /// `known_values` count if the record could not be read.
    fn of(event: &RecordEvent, known_values: Option<&[String]>) -> Self {
        let Some(desired) = &event.desired else { return Self::Unknown };
        if event.outcome.is_unchanged() || event.outcome.is_changed() {
            return Self::Same;
        }

        let existing = event.existing.as_ref().map(|existing| existing.values.as_slice());
        let Some(values) = existing.or(known_values) else { return Self::Unknown };
        let matching = values.iter().filter(|value| desired.contains_value(value)).count();

        if desired.values.is_empty() {
            Self::NothingMissing
        } else if matching == 0 && is_conclusive(event, values) {
            Self::Outdated
        } else if matching == 0 {
            Self::ProbablyOutdated
        } else if matching < desired.values.len() {
            Self::Unknown
        } else if matching == values.len() && is_conclusive(event, values) {
            Self::Same
        } else {
            Self::NothingMissing
        }
    }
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

/// The time for which a record has been outdated. An outage in between does not end it.
#[derive(Clone, Copy, Debug)]
struct OutdatedPeriod {
    /// In seconds since 1970-01-01 UTC.
    since: u64,
    /// Whether it may have begun earlier, for example between two runs from cron.
    or_earlier: bool,
    /// Whether the last result that could compare the values has left no doubt.
    is_certain: bool,
}

impl OutdatedPeriod {
    fn wrong_address(self) -> FailureImpact {
        FailureImpact::WrongAddress { since: self.since, or_earlier: self.or_earlier }
    }
}

/// What the results of one record have shown.
#[derive(Debug, Default)]
pub(crate) struct ImpactTracker {
    /// The verdict on the latest result.
    verdict: Verdict,
    outdated: Option<OutdatedPeriod>,
    /// When the record first became outdated in its current failure. The old address may have
    /// returned since, but only a successful check makes the daemon healthy again.
    first_outdated: Option<u64>,
}

impl ImpactTracker {
    /// Continues with what an earlier process has saved, unless this one knows better.
    pub(super) fn resume(&mut self, saved: SavedImpact) {
        if self.outdated.is_some() || self.verdict == Verdict::Same {
            return;
        }

        self.outdated = match saved.impact {
            Some(FailureImpact::WrongAddress { since, or_earlier }) => {
                Some(OutdatedPeriod { since, or_earlier, is_certain: true })
            }
            _ => saved.probably_outdated_since.map(|since| OutdatedPeriod {
                since,
                or_earlier: true,
                is_certain: false,
            }),
        };
    }

    /// Notes a result. `known_values` count if the record could not be read.
    pub(super) fn note(&mut self, event: &RecordEvent, known_values: Option<&[String]>, now: u64) {
        self.note_verdict(Verdict::of(event, known_values), now);
        self.first_outdated = self.first_outdated.or(self.outdated.map(|period| period.since));
    }

    fn note_verdict(&mut self, verdict: Verdict, now: u64) {
        let or_earlier = self.verdict != Verdict::Same;
        self.verdict = verdict;

        match verdict {
            Verdict::Same => self.outdated = None,
            Verdict::Outdated | Verdict::ProbablyOutdated => {
                let new = OutdatedPeriod { since: now, or_earlier, is_certain: false };
                self.outdated.get_or_insert(new).is_certain = verdict == Verdict::Outdated;
            }
            Verdict::NothingMissing => {
                if let Some(period) = &mut self.outdated {
                    period.is_certain = false;
                }
            }
            Verdict::Unknown => {}
        }
    }

    /// Notes that the last result was no failure.
    pub(super) fn note_end_of_failure(&mut self) {
        self.outdated = None;
        self.first_outdated = None;
    }

    /// Notes that the public address which the record should have is unknown.
    pub(crate) fn note_unknown_address(&mut self) {
        self.verdict = Verdict::Unknown;
    }

    /// Notes that this address has changed. While a provider does not answer, its records get no
    /// result, so the last one must not stand.
    pub(crate) fn note_new_address(&mut self, now: u64) {
        if self.verdict == Verdict::Same {
            self.note_verdict(Verdict::Outdated, now);
        } else {
            // The old address may have returned.
            self.note_unknown_address();
        }
    }

    /// Whether the record is known to have all values that it should have.
    pub(super) fn has_all_values(&self) -> bool {
        matches!(self.verdict, Verdict::Same | Verdict::NothingMissing)
    }

    /// Since when the record has been outdated, if the latest result has found it so, certainly or
    /// not.
    pub(crate) fn outdated_since(&self) -> Option<u64> {
        let is_outdated = matches!(self.verdict, Verdict::Outdated | Verdict::ProbablyOutdated);
        self.outdated.filter(|_| is_outdated).map(|period| period.since)
    }

    /// When the record first became outdated in its current failure.
    pub(super) fn first_outdated(&self) -> Option<u64> {
        self.first_outdated
    }

    /// What the reports say. They only state what is certain.
    pub(crate) fn impact(&self) -> FailureImpact {
        match (self.verdict, self.outdated) {
            (Verdict::Same, _) => FailureImpact::RightAddress,
            (Verdict::Outdated, Some(period)) => period.wrong_address(),
            _ => FailureImpact::Unknown,
        }
    }

    /// What the next process needs. `shown` is the impact in the status, which only a failing A or
    /// AAAA record has. A run that is offline has published nothing, so a wrong address stays.
    pub(crate) fn to_saved(&self, shown: Option<FailureImpact>) -> SavedImpact {
        match self.outdated {
            Some(period) if period.is_certain && shown.is_some() => {
                SavedImpact { impact: Some(period.wrong_address()), probably_outdated_since: None }
            }
            period => SavedImpact {
                impact: shown,
                probably_outdated_since: period.map(|period| period.since),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record_tracker::tests::unchanged;
    use dynflare_core::address::Family;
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

    fn wrong(since: u64, or_earlier: bool) -> FailureImpact {
        FailureImpact::WrongAddress { since, or_earlier }
    }

    fn note(tracker: &mut ImpactTracker, event: &RecordEvent, known: &str, now: u64) {
        let known: Vec<_> = known.split_whitespace().map(str::to_owned).collect();
        tracker.note(event, (!known.is_empty()).then_some(&known), now);
    }

    #[test]
    fn the_impact_follows_the_address_and_keeps_its_start_during_an_outage() {
        let denied = failed(FaultClass::Denied);

        let mut tracker = ImpactTracker::default();
        for (now, event, known, expected) in [
            (1, &denied, "", FailureImpact::Unknown),
            (2, &denied, OLD, wrong(2, true)),
            (3, &denied, CURRENT, FailureImpact::RightAddress),
            (4, &denied, OLD, wrong(4, false)),
            (5, &offline(), OLD, FailureImpact::Unknown),
            (6, &denied, OLD, wrong(4, false)),
            (7, &unclear(), OLD, FailureImpact::Unknown),
            (8, &denied, "203.0.113.5 203.0.113.7", FailureImpact::Unknown),
            (9, &failed(FaultClass::NoSuchZone), CURRENT, FailureImpact::Unknown),
            (10, &failed(FaultClass::NoSuchZone), OLD, FailureImpact::Unknown),
        ] {
            note(&mut tracker, event, known, now);
            assert_eq!(tracker.impact(), expected, "at {now}");
        }

        note(&mut tracker, &denied, CURRENT, 11);
        tracker.note_new_address(12);
        assert_eq!(tracker.impact(), wrong(12, false), "also without a check of the record");
        assert_eq!(tracker.first_outdated(), Some(2));
    }

    #[test]
    fn an_unclear_write_makes_a_record_outdated_but_being_offline_does_not() {
        for (event, first_outdated) in [(unclear(), Some(1)), (offline(), None)] {
            let mut tracker = ImpactTracker::default();
            note(&mut tracker, &event, OLD, 1);

            assert_eq!(tracker.impact(), FailureImpact::Unknown);
            assert_eq!(tracker.first_outdated(), first_outdated);
        }
    }

    #[test]
    fn each_process_continues_the_time_of_the_previous_one() {
        let denied = failed(FaultClass::Denied);

        let mut saved = SavedImpact::default();
        for (now, event, known, expected, first_outdated) in [
            (1, &denied, CURRENT, FailureImpact::RightAddress, None),
            (2, &offline(), CURRENT, FailureImpact::Unknown, None),
            (3, &denied, OLD, wrong(3, true), Some(3)),
            (4, &offline(), OLD, wrong(3, true), Some(3)),
            (5, &unclear(), OLD, FailureImpact::Unknown, Some(3)),
            (6, &denied, OLD, wrong(3, true), Some(3)),
        ] {
            let mut tracker = ImpactTracker::default();
            tracker.resume(saved);
            note(&mut tracker, event, known, now);
            saved = tracker.to_saved(Some(tracker.impact()));

            assert_eq!(saved.impact, Some(expected), "at {now}");
            assert_eq!(tracker.first_outdated(), first_outdated, "at {now}");
        }
    }
}
