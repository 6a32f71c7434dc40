//! The delay after a failure.

use crate::pacing::millis;
use crate::pacing::random::within;
use core::time::Duration;

/// Exponential back-off with full jitter. The longest delay doubles with each failure up to a
/// limit, and the actual delay is random up to that. Clients that failed together therefore do not
/// retry together (AWS Architecture Blog, 2015, "Exponential Backoff And Jitter", which found that
/// full jitter causes the least work).
///
/// Unlike in that article, the delay is at least half of `first`, so that it is never close to
/// zero.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Backoff {
    /// The longest delay after the first failure.
    pub first: Duration,
    /// The longest delay after any number of failures. A value below `first` counts as `first`.
    pub cap: Duration,
}

impl Backoff {
    /// The delay after this number of successive failures (at least one), for a random number. It
    /// is between [`Backoff::shortest`] and [`Backoff::longest`].
    #[must_use]
    pub fn after(self, failures: u32, random: u64) -> Duration {
        Duration::from_millis(within(
            random,
            millis(self.shortest())..=millis(self.longest(failures)),
        ))
    }

    /// The shortest delay: half of `first`, but at least a millisecond.
    #[must_use]
    pub fn shortest(self) -> Duration {
        Duration::from_millis((millis(self.first) / 2).max(1))
    }

    /// The longest delay after this number of successive failures.
    #[must_use]
    pub fn longest(self, failures: u32) -> Duration {
        let doubled = 1_u64.checked_shl(failures.saturating_sub(1)).unwrap_or(u64::MAX);
        let (first, cap) = (millis(self.first).max(1), millis(self.cap));
        Duration::from_millis(first.saturating_mul(doubled).min(cap.max(first)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pacing::random::Random;

    const QUICK: Backoff = Backoff { first: Duration::from_secs(5), cap: Duration::from_secs(300) };

    #[test]
    fn the_longest_delay_doubles_up_to_the_limit() {
        let longest =
            [1, 2, 3, 6, 7, 8, 64, 65, u32::MAX].map(|failures| QUICK.longest(failures).as_secs());
        assert_eq!(longest, [5, 10, 20, 160, 300, 300, 300, 300, 300]);
        assert_eq!(QUICK.longest(0), QUICK.longest(1));
    }

    #[test]
    fn a_delay_is_positive_and_within_its_limits() {
        let mut random = Random::new(1);
        for _ in 0..100_000 {
            let first = Duration::from_millis(random.below(1 << (1 + random.clone().below(40))));
            let cap = Duration::from_millis(random.below(1 << (1 + random.clone().below(60))));
            let backoff = Backoff { first, cap };
            let failures = u32::try_from(random.below(100)).expect("the number fits");
            let wait = backoff.after(failures, random.next_u64());
            assert!(wait > Duration::ZERO, "{backoff:?} {failures}");
            assert!(
                (backoff.shortest()..=backoff.longest(failures)).contains(&wait),
                "{backoff:?}"
            );
            assert!(
                backoff.longest(failures) <= backoff.longest(failures + 1),
                "{backoff:?} {failures}"
            );
        }
        let odd = Backoff { first: Duration::MAX, cap: Duration::MAX };
        assert!(odd.after(u32::MAX, u64::MAX) > Duration::ZERO);
    }

    #[test]
    fn delays_are_evenly_distributed() {
        let mut random = Random::new(2);
        let mut tenths = [0_u32; 10];
        for _ in 0..10_000 {
            // The range from 2.5 s to 300 s in ten parts of 29.75 s.
            let wait = QUICK.after(20, random.next_u64()).as_millis() - 2_500;
            tenths[usize::try_from(wait / 29_751).expect("the part is below ten")] += 1;
        }
        assert!(tenths.iter().all(|times| (850..1_150).contains(times)), "{tenths:?}");
    }
}
