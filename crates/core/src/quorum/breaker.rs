//! Circuit breakers for sources: sources that keep failing or were asked recently are asked last.
//!
//! A breaker only changes the order in which sources are asked. It never removes a source from the
//! pool and never lowers the number of required answers. If all sources have failed, they are asked
//! as usual. A failure only counts if other sources answered in the same round, so a machine that
//! is offline does not open any breaker.

use crate::Timestamp;
use crate::address::Family;
#[cfg(feature = "serde")]
use crate::serialization::{is_default, rows};
use alloc::borrow::ToOwned;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::string::String;
use alloc::vec::Vec;
use core::time::Duration;

/// How many successive failures open a breaker.
pub const PATIENCE: u32 = 3;

/// How long a breaker is open at first. Each further failure doubles the time.
pub const FIRST_WAIT: Duration = Duration::from_mins(5);

/// The longest time that a breaker is open. Also limits `Retry-After`.
pub const LONGEST_WAIT: Duration = Duration::from_hours(24);

/// How long an operator is avoided after a request if others are available. Equals the
/// default interval.
pub const INTERVAL: Duration = Duration::from_mins(5);

/// The priority of a source when the panel is selected.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SourcePriority {
    /// In random order.
    #[default]
    Drawn,
    /// After the others, because its operator was asked less than an [`INTERVAL`] ago.
    Rested,
    /// Last, because its breaker is open.
    Last,
}

/// The state of a breaker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BreakerState {
    /// The source is asked normally.
    Closed,
    /// The source is avoided until this time.
    Open(Timestamp),
    /// The breaker was open. The next answer decides whether it closes.
    OnTrial,
}

impl BreakerState {
    /// The name for reports.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Closed => "closed",
            Self::Open(_) => "open",
            Self::OnTrial => "on trial",
        }
    }
}

/// The history of one source for one family.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(default))]
pub struct SourceBreaker {
    /// When it was last asked.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub asked: Option<Timestamp>,
    /// When it last answered.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub answered: Option<Timestamp>,
    /// The number of successive failures since then.
    pub failures: u32,
    /// Until when it should not be asked if others are available.
    #[cfg_attr(feature = "serde", serde(skip_serializing_if = "is_default"))]
    pub until: Option<Timestamp>,
    /// How often its answer differed from the accepted address.
    pub dissents: u32,
}

/// The result of asking a source.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SourceRequestOutcome {
    /// It reported the accepted address, or no address was accepted.
    Answered,
    /// It reported a different address.
    Dissented,
    /// It failed, while others answered.
    Failed,
    /// The vote was decided before it answered.
    Unheard,
    /// It asked for a pause of this length (`Retry-After` with status 429 or 503).
    AskedForRest(Duration),
}

impl SourceBreaker {
    /// Notes the result of a request.
    pub fn note(&mut self, event: SourceRequestOutcome, now: Timestamp) {
        self.asked = Some(now);
        match event {
            SourceRequestOutcome::Answered | SourceRequestOutcome::Dissented => {
                self.answered = Some(now);
                self.failures = 0;
                self.until = None;
                self.dissents = self
                    .dissents
                    .saturating_add(u32::from(event == SourceRequestOutcome::Dissented));
            }
            SourceRequestOutcome::Unheard => {}
            SourceRequestOutcome::Failed => self.fail(now, Duration::ZERO),
            SourceRequestOutcome::AskedForRest(pause) => {
                self.fail(now, pause.min(LONGEST_WAIT));
            }
        }
    }

    fn fail(&mut self, now: Timestamp, pause: Duration) {
        self.failures = self.failures.saturating_add(1);
        let wait = self.failures.checked_sub(PATIENCE).map_or(Duration::ZERO, |doublings| {
            FIRST_WAIT.saturating_mul(1 << doublings.min(31)).min(LONGEST_WAIT)
        });
        let wait = wait.max(pause);
        self.until = (!wait.is_zero()).then(|| now.plus(wait));
    }

    /// The state of its breaker.
    pub fn state(&self, now: Timestamp) -> BreakerState {
        match self.until {
            // A longer remaining time is impossible, so the clock has been set back.
            Some(until) if until > now && until.since(now) <= LONGEST_WAIT => {
                BreakerState::Open(until)
            }
            Some(_) => BreakerState::OnTrial,
            None => BreakerState::Closed,
        }
    }

    /// The priority of the source, without regard to others of its operator.
    pub fn priority(&self, now: Timestamp) -> SourcePriority {
        match self.state(now) {
            BreakerState::Open(_) => SourcePriority::Last,
            BreakerState::Closed | BreakerState::OnTrial if self.was_asked_lately(now) => {
                SourcePriority::Rested
            }
            BreakerState::Closed | BreakerState::OnTrial => SourcePriority::Drawn,
        }
    }

    /// Whether it was asked less than an [`INTERVAL`] ago.
    fn was_asked_lately(&self, now: Timestamp) -> bool {
        self.asked.is_some_and(|asked| now.distance(asked) < INTERVAL)
    }
}

/// The history of all sources.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct SourceBreakers(
    #[cfg_attr(feature = "serde", serde(with = "rows"))] BTreeMap<SourceKey, SourceBreaker>,
);

/// A source, and an address family.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct SourceKey {
    source: String,
    family: Family,
}

impl SourceKey {
    fn new(source: &str, family: Family) -> Self {
        Self { source: source.to_owned(), family }
    }
}

impl SourceBreakers {
    /// The history of a source.
    pub fn of(&self, source: &str, family: Family) -> SourceBreaker {
        self.0.get(&SourceKey::new(source, family)).copied().unwrap_or_default()
    }

    /// The priorities of these sources, each given with its operator, in the same order. If one
    /// source of an operator was asked recently, the others also get a lower priority.
    pub fn priorities(
        &self,
        sources: &[(&str, &str)],
        family: Family,
        now: Timestamp,
    ) -> Vec<SourcePriority> {
        let breaker = |source: &str| self.of(source, family);
        let asked = sources.iter().filter(|(source, _)| breaker(source).was_asked_lately(now));
        let asked: BTreeSet<&str> = asked.map(|(_, operator)| *operator).collect();
        let priority = |(source, operator): &(&str, &str)| match breaker(source).priority(now) {
            SourcePriority::Drawn if asked.contains(operator) => SourcePriority::Rested,
            priority => priority,
        };
        sources.iter().map(priority).collect()
    }

    /// Notes the result of a request to a source.
    pub fn note(
        &mut self,
        source: &str,
        family: Family,
        event: SourceRequestOutcome,
        now: Timestamp,
    ) {
        self.0.entry(SourceKey::new(source, family)).or_default().note(event, now);
    }

    /// All entries in order, for saving.
    pub fn all(&self) -> impl Iterator<Item = (&str, Family, &SourceBreaker)> {
        self.0.iter().map(|(key, breaker)| (key.source.as_str(), key.family, breaker))
    }

    /// Restores a saved entry.
    pub fn restore(&mut self, source: String, family: Family, breaker: SourceBreaker) {
        self.0.insert(SourceKey { source, family }, breaker);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(events: &[(SourceRequestOutcome, Timestamp)]) -> SourceBreaker {
        let mut breaker = SourceBreaker::default();
        for (event, at) in events {
            breaker.note(*event, *at);
        }
        breaker
    }

    #[test]
    fn the_third_failure_opens_the_breaker_and_an_answer_closes_it() {
        let two = after(&[
            (SourceRequestOutcome::Failed, Timestamp::EPOCH),
            (SourceRequestOutcome::Failed, Timestamp::from_secs(1_000)),
        ]);
        assert_eq!(two.state(Timestamp::from_secs(1_000)), BreakerState::Closed);
        let three = after(&[
            (SourceRequestOutcome::Failed, Timestamp::EPOCH),
            (SourceRequestOutcome::Failed, Timestamp::from_secs(1_000)),
            (SourceRequestOutcome::Failed, Timestamp::from_secs(2_000)),
        ]);
        assert_eq!(
            (three.state(Timestamp::from_secs(2_000)), three.priority(Timestamp::from_secs(2_000))),
            (BreakerState::Open(Timestamp::from_secs(2_300)), SourcePriority::Last)
        );
        assert_eq!(
            (three.state(Timestamp::from_secs(2_300)), three.priority(Timestamp::from_secs(2_300))),
            (BreakerState::OnTrial, SourcePriority::Drawn)
        );
        let mut answered = three;
        answered.note(SourceRequestOutcome::Answered, Timestamp::from_secs(2_400));
        assert_eq!(
            (answered.state(Timestamp::from_secs(2_400)), answered.failures),
            (BreakerState::Closed, 0)
        );
    }

    #[test]
    fn the_wait_doubles_up_to_a_day() {
        let mut breaker = SourceBreaker::default();
        let mut last = Duration::ZERO;
        for failure in 1..200 {
            breaker.note(SourceRequestOutcome::Failed, Timestamp::EPOCH);
            let wait = breaker.until.unwrap_or_default().since(Timestamp::EPOCH);
            assert!(wait >= last && wait <= LONGEST_WAIT, "{failure}: {wait:?}");
            last = wait;
        }
        assert_eq!(last, LONGEST_WAIT);
    }

    #[test]
    fn respects_retry_after_up_to_a_day() {
        assert_eq!(
            after(&[(
                SourceRequestOutcome::AskedForRest(Duration::from_mins(10)),
                Timestamp::from_secs(100)
            )])
            .state(Timestamp::from_secs(100)),
            BreakerState::Open(Timestamp::from_secs(700))
        );
        assert_eq!(
            after(&[(SourceRequestOutcome::AskedForRest(Duration::MAX), Timestamp::EPOCH)])
                .state(Timestamp::EPOCH),
            BreakerState::Open(Timestamp::EPOCH.plus(LONGEST_WAIT))
        );
        assert_eq!(
            after(&[(SourceRequestOutcome::AskedForRest(Duration::ZERO), Timestamp::EPOCH)])
                .state(Timestamp::EPOCH),
            BreakerState::Closed
        );
    }

    #[test]
    fn a_source_has_lower_priority_for_an_interval_after_a_request() {
        let breaker = after(&[(SourceRequestOutcome::Answered, Timestamp::from_secs(1_000))]);
        assert_eq!(
            breaker.priority(Timestamp::from_secs(1_000 + INTERVAL.as_secs() - 1)),
            SourcePriority::Rested
        );
        assert_eq!(
            breaker.priority(Timestamp::from_secs(1_000 + INTERVAL.as_secs())),
            SourcePriority::Drawn
        );
        assert_eq!(
            breaker.priority(Timestamp::EPOCH),
            SourcePriority::Drawn,
            "the clock was set back"
        );
    }

    #[test]
    fn all_sources_of_a_recently_asked_operator_have_lower_priority() {
        let sources = [("a1", "a"), ("a2", "a"), ("b1", "b"), ("b2", "b"), ("c1", "c")];
        let mut breakers = SourceBreakers::default();
        breakers.note(
            "a1",
            Family::V4,
            SourceRequestOutcome::Answered,
            Timestamp::from_secs(1_000),
        );
        breakers.note(
            "b2",
            Family::V4,
            SourceRequestOutcome::AskedForRest(Duration::from_mins(10)),
            Timestamp::from_secs(1_000),
        );
        breakers.note("c1", Family::V4, SourceRequestOutcome::Unheard, Timestamp::from_secs(1_000));
        let priorities = |family, now| breakers.priorities(&sources, family, now);
        assert_eq!(
            priorities(Family::V4, Timestamp::from_secs(1_001)),
            [
                SourcePriority::Rested,
                SourcePriority::Rested,
                SourcePriority::Rested,
                SourcePriority::Last,
                SourcePriority::Rested
            ]
        );
        let later = 1_000 + INTERVAL.as_secs();
        assert_eq!(
            priorities(Family::V4, Timestamp::from_secs(later)),
            [
                SourcePriority::Drawn,
                SourcePriority::Drawn,
                SourcePriority::Drawn,
                SourcePriority::Last,
                SourcePriority::Drawn
            ]
        );
        assert_eq!(priorities(Family::V6, Timestamp::from_secs(1_001)), [SourcePriority::Drawn; 5]);
    }

    #[test]
    fn a_clock_set_back_does_not_keep_a_breaker_open() {
        let breaker = after(&[(
            SourceRequestOutcome::AskedForRest(Duration::from_mins(10)),
            Timestamp::from_secs(10_000_000),
        )]);
        assert_eq!(breaker.state(Timestamp::from_secs(100)), BreakerState::OnTrial);
    }

    #[test]
    fn a_differing_answer_is_counted_but_is_no_failure() {
        let breaker = after(&[
            (SourceRequestOutcome::Dissented, Timestamp::from_secs(1)),
            (SourceRequestOutcome::Answered, Timestamp::from_secs(2)),
            (SourceRequestOutcome::Dissented, Timestamp::from_secs(3)),
        ]);
        assert_eq!(
            (breaker.dissents, breaker.failures, breaker.answered),
            (2, 0, Some(Timestamp::from_secs(3)))
        );
    }
}
