//! Limits how often events can start something, so that many events only start a few rounds.

use crate::pacing::{MonotonicTime, millis};
use core::time::Duration;

/// A token bucket that is full at first: a burst can start at once, and then one for each new
/// token.
///
/// It only stores the time at which the bucket will be full again (the "virtual scheduling" form of
/// ITU-T I.371 annex A), so no timer has to add tokens.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TokenBucket {
    burst: u32,
    /// Milliseconds per token.
    every: u64,
    full_at: MonotonicTime,
}

impl TokenBucket {
    /// Permits up to `burst` at once (at least one), and in the long run one per `every` (at least
    /// a millisecond).
    pub fn new(burst: u32, every: Duration) -> Self {
        Self { burst: burst.max(1), every: millis(every).max(1), full_at: MonotonicTime::START }
    }

    /// Takes a token. If there is none, returns how long to wait.
    pub fn take(&mut self, now: MonotonicTime) -> Result<(), Duration> {
        let ready = self.ready();
        if now < ready {
            return Err(now.until(ready));
        }
        self.full_at = self.full_at.max(now) + Duration::from_millis(self.every);
        Ok(())
    }

    /// When the next token is available.
    pub fn ready(&self) -> MonotonicTime {
        let most = self.every.saturating_mul(u64::from(self.burst - 1));
        MonotonicTime::from_millis(self.full_at.millis().saturating_sub(most))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pacing::random::Random;
    use alloc::vec::Vec;

    #[test]
    fn permits_a_burst_and_then_one_per_token() {
        let mut pace = TokenBucket::new(3, Duration::from_secs(10));
        let now = MonotonicTime::from_millis(1_000);
        assert!((0..3).all(|_| pace.take(now).is_ok()));
        assert_eq!(pace.take(now), Err(Duration::from_secs(10)));
        assert_eq!(pace.ready(), MonotonicTime::from_millis(11_000));
        assert_eq!(pace.take(MonotonicTime::from_millis(11_000)), Ok(()));
        assert_eq!(
            pace.take(MonotonicTime::from_millis(11_001)),
            Err(Duration::from_millis(9_999))
        );
        // After a long pause the bucket is full, but not more than that.
        let later = MonotonicTime::from_millis(1_000_000);
        assert_eq!((0..9).filter(|_| pace.take(later).is_ok()).count(), 3);
    }

    #[test]
    fn never_exceeds_the_burst_and_the_tokens_of_a_period() {
        let mut random = Random::new(5);
        for _ in 0..300 {
            let (burst, every) = (1 + random.below(8), 1 + random.below(2_000));
            let mut pace = TokenBucket::new(
                u32::try_from(burst).expect("the number fits"),
                Duration::from_millis(every),
            );
            let (mut now, mut begun) = (0, Vec::new());
            for _ in 0..400 {
                now += random.below(2 * every) * random.below(2) / (1 + random.below(9));
                match pace.take(MonotonicTime::from_millis(now)) {
                    Ok(()) => begun.push(now),
                    Err(wait) => {
                        assert!(wait > Duration::ZERO);
                        assert_eq!(MonotonicTime::from_millis(now) + wait, pace.ready());
                    }
                }
            }
            for (index, first) in begun.iter().enumerate() {
                for (more, last) in begun[index..].iter().enumerate() {
                    assert!((more as u64) < burst + (last - first) / every, "{burst} {every}");
                }
            }
        }
    }
}
