//! Finds out whether a record still has the right address while its updates fail, and since when it
//! does not.

use dynflare_core::safety::SafetyRefusal;
use dynflare_report::event::{ApplyProgress, RecordEvent, RecordOutcome};
use dynflare_report::status::FailureImpact;

/// What the results of one record have shown.
#[derive(Debug, Default)]
pub(crate) struct ImpactTracker {
    /// The last result that could tell. An outage in between does not restart its time.
    last_known: Option<FailureImpact>,
    /// Whether that is the latest result.
    is_current: bool,
}

impl ImpactTracker {
    /// Continues with what an earlier process has saved, unless this one has a result of its own.
    pub(super) fn resume(&mut self, saved: Option<FailureImpact>) {
        self.last_known = self.last_known.or(saved);
    }

    /// Notes a result. `known_values` count if the record could not be read.
    pub(super) fn note(&mut self, event: &RecordEvent, known_values: &[String], now: u64) {
        let has_address = has_right_address(event, known_values);

        self.last_known = match (has_address, self.last_known) {
            (Some(true), _) => Some(FailureImpact::RightAddress),
            (None, last) | (Some(false), last @ Some(FailureImpact::WrongAddress { .. })) => last,
            (Some(false), _) => {
                Some(FailureImpact::WrongAddress { since: now, or_earlier: !self.is_current })
            }
        };
        self.is_current = has_address.is_some();
    }

    /// Notes that the public address which the record should have is unknown.
    pub(crate) fn note_unknown_address(&mut self) {
        self.is_current = false;
    }

    /// Notes that this address has changed. If a provider has asked for a pause, its records get no
    /// result until that ends, so the last one must not stand.
    pub(crate) fn note_new_address(&mut self, now: u64) {
        if self.last_known == Some(FailureImpact::RightAddress) {
            self.last_known =
                Some(FailureImpact::WrongAddress { since: now, or_earlier: !self.is_current });
            self.is_current = true;
        } else {
            // The old address may have returned.
            self.is_current = false;
        }
    }

    pub(super) fn impact(&self) -> FailureImpact {
        self.last_known.filter(|_| self.is_current).unwrap_or(FailureImpact::Unknown)
    }
}

/// Whether the record has the addresses that it should have. `None` if this result cannot tell.
fn has_right_address(event: &RecordEvent, known_values: &[String]) -> Option<bool> {
    let desired = event.desired.as_ref().filter(|desired| !desired.values.is_empty())?;
    match event.outcome {
        RecordOutcome::Unchanged(_) | RecordOutcome::Changed(..) => return Some(true),
        // The provider may have stored the new address.
        RecordOutcome::Unconfirmed(_) | RecordOutcome::Failed(_, ApplyProgress::Partial)
        // The detected address is not accepted as the right one.
        | RecordOutcome::Guarded(SafetyRefusal::Address { .. }) => return None,
        _ => {}
    }

    let values = event.existing.as_ref().map_or(known_values, |existing| &existing.values);
    if values.is_empty() {
        // A refused hostname may be an alias, which works without an address of its own.
        let is_missing = event.existing.is_some() && !event.outcome.is_refused();
        return is_missing.then_some(false);
    }

    match values.iter().filter(|value| desired.contains_value(value)).count() {
        0 => Some(false),
        right if right == values.len() => Some(true),
        // Some visitors get the right address, and the others may belong to a second server.
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record_tracker::tests::unchanged;
    use dynflare_core::address::Family;
    use dynflare_core::fault::{Fault, FaultClass};

    #[test]
    fn the_impact_follows_the_address_and_keeps_its_start_during_an_outage() {
        let fault = || Fault::new(FaultClass::Denied, "the token was rejected");
        let with = |outcome| RecordEvent { outcome, ..unchanged() };
        let failed = with(RecordOutcome::Failed(fault(), ApplyProgress::Nothing));
        let unclear = with(RecordOutcome::Unconfirmed(fault()));
        let offline = RecordEvent { desired: None, ..with(RecordOutcome::NotAgreed(Family::V4)) };
        let wrong = |since, or_earlier| FailureImpact::WrongAddress { since, or_earlier };

        let mut tracker = ImpactTracker::default();
        for (now, event, known, expected) in [
            (1, &failed, "", FailureImpact::Unknown),
            (2, &failed, "203.0.113.5", wrong(2, true)),
            (3, &failed, "203.0.113.7", FailureImpact::RightAddress),
            (4, &failed, "203.0.113.5", wrong(4, false)),
            (5, &offline, "203.0.113.5", FailureImpact::Unknown),
            (6, &failed, "203.0.113.5", wrong(4, false)),
            (7, &unclear, "203.0.113.5", FailureImpact::Unknown),
            (8, &failed, "203.0.113.5 203.0.113.7", FailureImpact::Unknown),
        ] {
            let known: Vec<_> = known.split_whitespace().map(str::to_owned).collect();
            tracker.note(event, &known, now);
            assert_eq!(tracker.impact(), expected, "at {now}");
        }

        tracker.note(&failed, &["203.0.113.7".to_owned()], 9);
        tracker.note_new_address(10);
        assert_eq!(tracker.impact(), wrong(10, false), "also without a check of the record");
    }
}
