//! A point in time on the system clock.

use core::fmt;

/// A time on the system clock, in whole seconds since 1970-01-01 UTC. It is stored as that number.
///
/// The clock can be set back, so a saved time may be in the future. That is why times cannot be
/// subtracted with `-`: choose between [`since`](Self::since) and [`distance`](Self::distance).
/// Durations are plain seconds.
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

    /// This many seconds later, but not after [`Self::MAX`].
    #[must_use]
    pub const fn plus(self, seconds: u64) -> Self {
        Self(self.0.saturating_add(seconds))
    }

    /// This many seconds earlier, but not before [`Self::EPOCH`].
    #[must_use]
    pub const fn minus(self, seconds: u64) -> Self {
        Self(self.0.saturating_sub(seconds))
    }

    /// The seconds since an earlier time; 0 if it is later, because the clock has gone back.
    pub const fn since(self, earlier: Self) -> u64 {
        self.0.saturating_sub(earlier.0)
    }

    /// The seconds since an earlier time; `None` if it is later.
    pub const fn checked_since(self, earlier: Self) -> Option<u64> {
        self.0.checked_sub(earlier.0)
    }

    /// The seconds between two times, in either order. A wait that is measured with this also ends
    /// if its start was saved while the clock was far ahead.
    pub const fn distance(self, other: Self) -> u64 {
        self.0.abs_diff(other.0)
    }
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

    #[test]
    fn only_the_distance_counts_backwards() {
        assert_eq!((LATE.since(EARLY), EARLY.since(LATE)), (60, 0));
        assert_eq!((LATE.checked_since(EARLY), EARLY.checked_since(LATE)), (Some(60), None));
        assert_eq!((LATE.distance(EARLY), EARLY.distance(LATE)), (60, 60));
    }

    #[test]
    fn sums_and_differences_do_not_overflow() {
        assert_eq!((EARLY.plus(60), LATE.minus(60)), (LATE, EARLY));
        assert_eq!((EARLY.plus(u64::MAX), EARLY.minus(41)), (Timestamp::MAX, Timestamp::EPOCH));
    }
}
