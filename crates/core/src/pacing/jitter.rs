//! Varies regular intervals, so that clients that started together do not send their requests
//! together.

use crate::pacing::millis;
use crate::pacing::random::within;
use core::time::Duration;

/// By how many percent an interval can become longer or shorter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Jitter(u8);

impl Jitter {
    /// No variation.
    pub const NONE: Self = Self(0);

    /// A random delay of up to `max` after a scheduled time. Otherwise all clients with the same
    /// schedule would send their requests at the same moment.
    #[must_use]
    pub fn random_delay(max: Duration, random: u64) -> Duration {
        Duration::from_millis(within(random, 0..=millis(max)))
    }

    /// Varies by up to this many percent in both directions. Values above 50 count as 50.
    pub const fn percent(percent: u8) -> Self {
        Self(if percent > 50 { 50 } else { percent })
    }

    /// Varies an interval with a random number. The average is the interval itself.
    #[must_use]
    pub fn apply(self, interval: Duration, random: u64) -> Duration {
        let middle = millis(interval);
        let part = middle / 100 * u64::from(self.0) + middle % 100 * u64::from(self.0) / 100;
        Duration::from_millis(within(random, middle - part..=middle.saturating_add(part)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pacing::random::Random;

    #[test]
    fn varies_an_interval_within_its_limits() {
        let mut random = Random::new(3);
        let (mut sum, interval) = (0, Duration::from_secs(300));
        for _ in 0..10_000 {
            let spread = Jitter::percent(10).apply(interval, random.next_u64());
            assert!((270_000..=330_000).contains(&spread.as_millis()), "{spread:?}");
            sum += spread.as_millis();
        }
        assert!((299_000..301_000).contains(&(sum / 10_000)), "{sum}");
    }

    #[test]
    fn a_random_delay_is_never_negative_and_evenly_distributed() {
        let mut random = Random::new(9);
        let mut thirds = [0_u32; 3];
        for _ in 0..9_000 {
            let late = Jitter::random_delay(Duration::from_secs(30), random.next_u64());
            assert!(late <= Duration::from_secs(30), "{late:?}");
            thirds[usize::try_from(late.as_millis() / 10_001).expect("the number fits")] += 1;
        }
        assert!(thirds.iter().all(|times| (2_800..3_200).contains(times)), "{thirds:?}");
        assert_eq!(Jitter::random_delay(Duration::ZERO, random.next_u64()), Duration::ZERO);
    }

    #[test]
    fn no_jitter_keeps_the_interval_and_the_maximum_is_half() {
        let mut random = Random::new(4);
        for _ in 0..10_000 {
            let interval =
                Duration::from_millis(1 + random.below(1 << (1 + random.clone().below(63))));
            assert_eq!(Jitter::NONE.apply(interval, random.next_u64()), interval);
            let spread = Jitter::percent(u8::MAX).apply(interval, random.next_u64());
            assert!(spread >= interval / 2 && spread > Duration::ZERO, "{interval:?} {spread:?}");
        }
    }
}
