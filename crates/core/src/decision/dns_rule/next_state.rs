//! What a check leaves for the next one. Each function takes the earlier state, and returns a new
//! state or one of its fields.
//!
//! | field | meaning |
//! |---|---|
//! | `expected` | the values that the state is about; empty until a check has noted them |
//! | `previous` | the values before them, as long as DNS has never returned the record |
//! | `differs_since` | when the current difference was first seen |
//! | `last_look` | when a look was made that need not be repeated for an hour |
//! | `last_difference` | when DNS was last overdue; a day later, a warning is news again |

use crate::Timestamp;
use crate::decision::dns_rule::{DAY, DnsFacts, DnsObservation, DnsProvider, DnsVerdict};
use crate::saved_state::dns_finding::{DnsAnswers, DnsDifference, DnsFinding, DnsObstacle};
use crate::saved_state::dns_state::{DnsState, DnsWarningKind, HOUR};
use alloc::vec::Vec;

impl DnsFacts<'_> {
    /// The state of a record after a check.
    pub fn judge(&self, earlier: &DnsState, observation: DnsObservation) -> DnsState {
        let earlier = self.aged(earlier.clone());

        match observation {
            DnsObservation::Unchanged(looks) => self.after_unchanged(earlier, looks),
            DnsObservation::Changed => self.after_change(earlier),
            DnsObservation::Failed => {
                // The failed update may have been for a new address.
                let finding = earlier.finding.filter(|finding| *finding != DnsFinding::Agrees);
                DnsState { finding, ..earlier }
            }
            DnsObservation::NoValues => self.without_finding(earlier),
        }
    }

    /// The state with what follows from its age alone.
    fn aged(&self, mut state: DnsState) -> DnsState {
        // An earlier version has only saved the finding.
        if state.expected.is_empty() {
            state.is_proven |= state.is_agreement();
            state.notified_error = state.notified_error.or(state.error().map(|error| error.since));
        }

        // If DNS agrees and there was no alarm for a day, a warning is news again.
        if state.is_agreement() && !self.is_within(state.last_difference, DAY) {
            state.last_difference = None;
            state.is_warning_notified = false;
        }
        state
    }

    /// The provider already had the values, but they can be new to the state.
    fn after_unchanged(&self, earlier: DnsState, looks: &[DnsAnswers]) -> DnsState {
        let has_new_values = earlier.expected != self.values;
        let has_noted_values = !earlier.expected.is_empty();
        let state = if has_new_values && has_noted_values {
            self.after_change(earlier)
        } else {
            DnsState { expected: self.values.to_vec(), ..earlier }
        };
        if looks.is_empty() {
            return state;
        }

        // Values that this check has only found at the provider are saved with the current time.
        // They can be much older, so their age counts as unknown.
        let is_first_read = has_new_values
            && self.provider != DnsProvider::WriteOnly
            && self.written == Some(self.now);
        let written = if is_first_read { None } else { self.written };
        Self { written, ..*self }.after_looks(state, looks)
    }

    /// New values end an alarm. An obstacle outlasts them, except a proxy that is now off.
    fn after_change(&self, earlier: DnsState) -> DnsState {
        let finding = match earlier.finding {
            Some(DnsFinding::Unknown { reason: DnsObstacle::Proxy }) if !self.is_proxied => None,
            Some(DnsFinding::Unknown { reason }) => Some(reason.into()),
            Some(DnsFinding::Agrees | DnsFinding::Publishing { .. } | DnsFinding::Differs(_))
            | None => None,
        };

        // If DNS later returns the old values, that proves that the record is public.
        let keeps_old_values = !self.is_proven(&earlier) && earlier.expected != self.values;
        let previous = if keeps_old_values { &earlier.expected } else { &earlier.previous }.clone();

        let expected = self.values.to_vec();
        DnsState { finding, expected, previous, ..self.without_finding(earlier) }
    }

    fn without_finding(&self, earlier: DnsState) -> DnsState {
        let last_difference = self.end_of_alarm(&earlier);
        DnsState { finding: None, warning: None, differs_since: None, last_difference, ..earlier }
    }

    /// Each field follows from the verdict and the earlier state.
    fn after_looks(&self, earlier: DnsState, looks: &[DnsAnswers]) -> DnsState {
        use DnsVerdict::{Agrees, AsBefore, BehindProxy, CannotTell, Error, Recent, Warning};

        let verdict = self.verdict(&earlier, looks);
        let has_proof = self.has_proof(&earlier, looks);
        DnsState {
            finding: self.finding(verdict, &earlier, looks),
            warning: match verdict {
                Warning(kind) => Some(kind),
                AsBefore => earlier.warning,
                Agrees | BehindProxy | CannotTell(_) | Recent | Error => None,
            },
            differs_since: match verdict {
                Recent | Warning(_) | Error => earlier.differs_since.or(Some(self.now)),
                AsBefore => earlier.differs_since,
                Agrees | BehindProxy | CannotTell(_) => None,
            },
            last_difference: match verdict {
                // DNS is not overdue while the provider may still be publishing.
                Recent | Warning(DnsWarningKind::UnknownAge) => earlier.last_difference,
                Warning(_) | Error => self.renewed_hourly(earlier.last_difference),
                AsBefore => earlier.last_difference.or(Some(self.now)),
                Agrees | BehindProxy | CannotTell(_) => self.end_of_alarm(&earlier),
            },
            // `None` makes the next look due at once.
            last_look: match verdict {
                Recent | Warning(_) | Error => None,
                // At a write-only provider, only DNS shows that a record is lost.
                Agrees | BehindProxy if self.provider == DnsProvider::WriteOnly => None,
                CannotTell(DnsObstacle::NotAsked) => earlier.last_look,
                Agrees | BehindProxy | CannotTell(_) | AsBefore => {
                    self.renewed_hourly(earlier.last_look)
                }
            },
            is_proven: earlier.is_proven || has_proof,
            previous: if has_proof { Vec::new() } else { earlier.previous },
            ..earlier
        }
    }

    /// The verdict as reports show it.
    fn finding(
        &self,
        verdict: DnsVerdict,
        earlier: &DnsState,
        looks: &[DnsAnswers],
    ) -> Option<DnsFinding> {
        let wrong_values = self.wrong_answer(looks).map(|wrong| wrong.values.clone());

        Some(match verdict {
            DnsVerdict::Agrees => DnsFinding::Agrees,
            DnsVerdict::BehindProxy => DnsObstacle::Proxy.into(),
            DnsVerdict::CannotTell(obstacle) => obstacle.into(),
            DnsVerdict::AsBefore => earlier.finding.clone()?,
            DnsVerdict::Recent | DnsVerdict::Warning(_) => {
                DnsFinding::Publishing { values: wrong_values? }
            }
            DnsVerdict::Error => DnsFinding::Differs(DnsDifference {
                values: wrong_values?,
                since: earlier.error().map_or(self.now, |error| error.since),
                is_sent_again: self.provider == DnsProvider::WriteOnly,
            }),
        })
    }

    /// `last_difference` after a check without an alarm: now, if this check has ended one.
    fn end_of_alarm(&self, earlier: &DnsState) -> Option<Timestamp> {
        if earlier.is_overdue() { Some(self.now) } else { earlier.last_difference }
    }

    /// The current time, unless the saved one is less than an hour old. So the state need not be
    /// written after each check.
    fn renewed_hourly(&self, saved: Option<Timestamp>) -> Option<Timestamp> {
        if self.is_within(saved, HOUR) { saved } else { Some(self.now) }
    }
}
