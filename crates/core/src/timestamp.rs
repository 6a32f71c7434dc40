//! A point in time on the system clock.

use core::fmt;
use core::time::Duration;

/// A time on the system clock, in whole seconds since 1970-01-01 UTC. It is stored as that number.
///
/// The clock can be set back, so a saved time may be in the future. That is why times cannot be
/// subtracted with `-`: choose between [`since`](Self::since) and [`distance`](Self::distance).
/// Fractions of a second are dropped from each duration that is added or subtracted.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize), serde(transparent))]
pub struct Timestamp(u64);

impl Timestamp {
    /// The earliest time, and the default: 1970-01-01 00:00 UTC.
    pub const EPOCH: Self = Self(0);

    /// The latest time, which is never reached.
    pub const MAX: Self = Self(u64::MAX);

    /// This many seconds after [`Self::EPOCH`].
    pub const fn from_secs(seconds: u64) -> Self {
        Self(seconds)
    }

    /// The seconds since [`Self::EPOCH`], for formatting and protocols.
    pub const fn as_secs(self) -> u64 {
        self.0
    }

    /// This much later, but not after [`Self::MAX`].
    #[must_use]
    pub const fn plus(self, duration: Duration) -> Self {
        Self(self.0.saturating_add(duration.as_secs()))
    }

    /// This much earlier, but not before [`Self::EPOCH`].
    #[must_use]
    pub const fn minus(self, duration: Duration) -> Self {
        Self(self.0.saturating_sub(duration.as_secs()))
    }

    /// The time since an earlier one; zero if it is later, because the clock has gone back.
    pub const fn since(self, earlier: Self) -> Duration {
        Duration::from_secs(self.0.saturating_sub(earlier.0))
    }

    /// The time since an earlier one; `None` if it is later.
    pub fn checked_since(self, earlier: Self) -> Option<Duration> {
        self.0.checked_sub(earlier.0).map(Duration::from_secs)
    }

    /// The duration between two times, in either order. A wait that is measured with this also ends
    /// if its start was saved while the clock was far ahead.
    pub const fn distance(self, other: Self) -> Duration {
        Duration::from_secs(self.0.abs_diff(other.0))
    }
}

/// Drops the fraction of a second from a duration that is compared with the difference of two
/// [`Timestamp`]s, which has none.
pub const fn whole_seconds(duration: Duration) -> Duration {
    Duration::from_secs(duration.as_secs())
}

/// Shows the same number as the stored files.
impl fmt::Debug for Timestamp {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.0, formatter)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const EARLY: Timestamp = Timestamp::from_secs(40);
    const LATE: Timestamp = Timestamp::from_secs(100);
    const MINUTE: Duration = Duration::from_mins(1);

    #[test]
    fn only_the_distance_counts_backwards() {
        assert_eq!((LATE.since(EARLY), EARLY.since(LATE)), (MINUTE, Duration::ZERO));
        assert_eq!((LATE.checked_since(EARLY), EARLY.checked_since(LATE)), (Some(MINUTE), None));
        assert_eq!((LATE.distance(EARLY), EARLY.distance(LATE)), (MINUTE, MINUTE));
    }

    #[test]
    fn fractions_of_a_second_are_dropped() {
        let duration = Duration::from_millis(60_999);

        assert_eq!((EARLY.plus(duration), LATE.minus(duration)), (LATE, EARLY));
        assert_eq!(whole_seconds(duration), MINUTE);
    }

    #[test]
    fn sums_and_differences_do_not_overflow() {
        assert_eq!((EARLY.plus(MINUTE), LATE.minus(MINUTE)), (LATE, EARLY));
        assert_eq!(
            (EARLY.plus(Duration::MAX), EARLY.minus(Duration::from_secs(41))),
            (Timestamp::MAX, Timestamp::EPOCH)
        );
    }
}
