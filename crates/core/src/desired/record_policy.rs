//! Optional behaviour of a record: deleting it when its address disappears or the program stops,
//! and rewriting it before it expires.
//!
//! An [`Absence`] measures how long a name has certainly had no address. It counts observations,
//! not only time. A machine that was asleep, off, or had a wrong clock therefore does not mistake a
//! single observation for a long absence.

use crate::Timestamp;
use core::time::Duration;

/// What happens to values created by Dynflare that are no longer needed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum CleanupPolicy {
    /// They are kept.
    #[default]
    Keep,
    /// They are deleted. Other values are kept.
    Delete,
}

/// Whether a record needs an address of its family.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FamilyRequirement {
    /// Without an address, the record is skipped.
    IfPresent,
    /// Without an address, the record fails.
    Required,
}

/// How long there must be no address before records are deleted. This is enough for a
/// router to restart and for an interface to be reconfigured.
pub const DEFAULT_GRACE: Duration = Duration::from_mins(10);

/// The settings of one record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecordPolicy {
    /// What happens when a deterministic source reports that there is no address.
    pub on_no_address: CleanupPolicy,
    /// How long the source must report this first.
    pub grace: Duration,
    /// What happens when the program is stopped.
    pub on_stop: CleanupPolicy,
    /// The time after which unchanged values are written again. `None` disables this.
    pub refresh_after: Option<Duration>,
}

impl Default for RecordPolicy {
    fn default() -> Self {
        Self {
            on_no_address: CleanupPolicy::Keep,
            grace: DEFAULT_GRACE,
            on_stop: CleanupPolicy::Keep,
            refresh_after: None,
        }
    }
}

/// The time of an observation that does not count. No later one is after it, so no time lies in
/// between.
const NEVER: Timestamp = Timestamp::MAX;

/// How long it has been certain that there is no address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct Absence {
    /// When this was last observed. [`NEVER`] after an interruption.
    pub seen: Timestamp,
    /// The duration that counts up to then, in seconds.
    pub lasted: u64,
}

impl Absence {
    /// Starts with the first observation.
    pub fn begin(now: Timestamp) -> Self {
        Self { seen: now, lasted: 0 }
    }

    /// Adds another observation. The time since the last one counts for at most half of `grace`:
    /// nothing is known about the time in between, and the clock may have been set. At least three
    /// successive observations are therefore needed. An absence that has reached `grace` does not
    /// change.
    #[must_use]
    pub fn extended(self, now: Timestamp, grace: Duration) -> Self {
        if self.left(grace).is_zero() && !self.is_interrupted() {
            return self;
        }
        let elapsed = now.since(self.seen).as_secs().min(grace.as_secs().div_ceil(2));
        Self { seen: now, lasted: self.lasted.saturating_add(elapsed) }
    }

    /// Continues an `earlier` absence with another observation, or starts one.
    pub(crate) fn observed(earlier: Option<Self>, now: Timestamp, grace: Duration) -> Self {
        earlier.map_or(Self::begin(now), |earlier| earlier.extended(now, grace))
    }

    /// Notes that nothing is known from now until the next observation. This time does not count,
    /// and afterwards at least [`DEFAULT_GRACE`] is left, or all of `grace` if that is shorter:
    /// what was absent may be starting again.
    #[must_use]
    pub fn interrupted(self, grace: Duration) -> Self {
        Self { seen: NEVER, lasted: self.lasted.min(grace.saturating_sub(DEFAULT_GRACE).as_secs()) }
    }

    /// Whether nothing was observed since [`Self::interrupted`].
    pub fn is_interrupted(self) -> bool {
        self.seen == NEVER
    }

    /// How much time is missing until `grace`.
    pub fn left(&self, grace: Duration) -> Duration {
        grace.saturating_sub(Duration::from_secs(self.lasted))
    }
}

/// Whether an absence has lasted for its grace period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GraceState {
    /// It has not.
    NotYet,
    /// It has, since this observation.
    SinceNow,
    /// It already had before.
    Already,
}

#[cfg(test)]
mod tests {
    use super::*;

    const GRACE: Duration = Duration::from_mins(10);

    fn looks(offsets: &[u64], grace: Duration) -> Absence {
        let mut times = offsets.iter().copied().map(Timestamp::from_secs);
        let first = times.next().expect("at least one observation");
        times.fold(Absence::begin(first), |absence, now| absence.extended(now, grace))
    }

    #[test]
    fn frequent_observations_count_with_the_time_between_them() {
        assert_eq!(looks(&[100], GRACE).left(GRACE).as_secs(), 600);
        assert_eq!(looks(&[100, 160, 220], GRACE).left(GRACE).as_secs(), 480);
        assert_eq!(looks(&[0, 150, 300, 450, 600], GRACE).left(GRACE).as_secs(), 0);
    }

    #[test]
    fn a_single_long_gap_or_clock_change_is_not_enough() {
        let year = 365 * 24 * 60 * 60;
        assert_eq!(looks(&[0, year], GRACE).left(GRACE).as_secs(), 300);
        assert_eq!(looks(&[0, year, year + 1], GRACE).left(GRACE).as_secs(), 299);
        assert_eq!(
            looks(&[0, 3_600, 7_200], GRACE).left(GRACE).as_secs(),
            0,
            "an hourly cron job needs three runs"
        );
        assert_eq!(looks(&[year, 0], GRACE).left(GRACE).as_secs(), 600, "the clock was set back");
        assert_eq!(looks(&[year, 0, 60], GRACE).left(GRACE).as_secs(), 540);
    }

    #[test]
    fn after_an_interruption_enough_time_for_a_restart_is_left() {
        let interrupted = looks(&[0, 300, 599], GRACE).interrupted(GRACE);
        assert_eq!(
            interrupted.extended(Timestamp::from_secs(100_000), GRACE).left(GRACE).as_secs(),
            600,
            "the time in between does not count"
        );
        assert_eq!(
            interrupted
                .extended(Timestamp::from_secs(100_000), GRACE)
                .extended(Timestamp::from_secs(100_060), GRACE)
                .left(GRACE)
                .as_secs(),
            540
        );
        let day = Duration::from_hours(24);
        assert_eq!(looks(&[0, 43_200, 86_400], day).interrupted(day).left(day), DEFAULT_GRACE);
        assert_eq!(
            looks(&[0, 300], day).interrupted(day).left(day).as_secs(),
            86_400 - 300,
            "most of it is left anyway"
        );
    }

    #[test]
    fn without_a_grace_period_one_observation_is_enough() {
        assert_eq!(Absence::begin(Timestamp::from_secs(5)).left(Duration::ZERO), Duration::ZERO);
        let long = looks(&[0, 300, 600], GRACE);
        assert_eq!(long.extended(Timestamp::from_secs(10_000), GRACE), long);
    }
}
