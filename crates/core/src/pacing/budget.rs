//! Limits the number of requests of a credential.

use crate::pacing::MonotonicTime;
use alloc::collections::VecDeque;
use core::time::Duration;

/// The longest pause after a request by the other side: a day.
pub const LONGEST_REST: Duration = Duration::from_hours(24);

/// Permits a number of requests in any period of a certain length, and none during a pause.
///
/// It stores the time of each request in the last period, so that no period exceeds the limit. This
/// takes 8 bytes per request, and nothing if the daemon is idle.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestBudget {
    limit: usize,
    reserve: usize,
    window: Duration,
    sent: VecDeque<MonotonicTime>,
    paused_until: MonotonicTime,
}

impl RequestBudget {
    /// Permits at most `limit` requests (at least one) in any `window`.
    pub fn new(limit: usize, window: Duration) -> Self {
        Self {
            limit: limit.max(1),
            reserve: 0,
            window,
            sent: VecDeque::new(),
            paused_until: MonotonicTime::START,
        }
    }

    /// Reserves the last `reserve` requests for [`RequestBudget::take_reserved`], so that started
    /// operations can be finished. At least one request is not reserved.
    #[must_use]
    pub fn with_reserve(mut self, reserve: usize) -> Self {
        self.reserve = reserve.min(self.limit - 1);
        self
    }

    /// Takes a request, which must be sent now. If none is available, returns how long to wait.
    pub fn take(&mut self, now: MonotonicTime) -> Result<(), Duration> {
        self.take_up_to(self.limit - self.reserve, now)
    }

    /// Takes a request, including reserved ones.
    pub fn take_reserved(&mut self, now: MonotonicTime) -> Result<(), Duration> {
        self.take_up_to(self.limit, now)
    }

    fn take_up_to(&mut self, limit: usize, now: MonotonicTime) -> Result<(), Duration> {
        while self.sent.front().is_some_and(|sent| *sent + self.window <= now) {
            self.sent.pop_front();
        }
        if self.sent.is_empty() {
            // Frees the memory that a large number of requests needed.
            self.sent.shrink_to(32);
        }
        let free = match self.sent.len().checked_sub(limit) {
            None => MonotonicTime::START,
            // This many requests must leave the period first.
            Some(too_many) => self.sent[too_many] + self.window,
        };
        let from = free.max(self.paused_until);
        if from > now {
            return Err(now.until(from));
        }
        self.sent.push_back(now);
        Ok(())
    }

    /// Starts a pause that the other side requested (status 429 with `Retry-After`). The longest
    /// requested pause applies, up to [`LONGEST_REST`].
    pub fn start_cooldown(&mut self, until: MonotonicTime, now: MonotonicTime) {
        self.paused_until = self.paused_until.max(until.min(now + LONGEST_REST));
    }

    /// The remaining pause; `None` if there is none.
    pub fn cooldown_left(&self, now: MonotonicTime) -> Option<Duration> {
        (self.paused_until > now).then(|| now.until(self.paused_until))
    }

    /// The number of requests in the last period.
    pub fn spent(&self, now: MonotonicTime) -> usize {
        self.sent.iter().rev().take_while(|sent| now.since(**sent) < self.window).count()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pacing::random::Random;
    use alloc::vec::Vec;

    fn at(seconds: u64) -> MonotonicTime {
        MonotonicTime::from_millis(seconds * 1_000)
    }

    fn cloudflare() -> RequestBudget {
        RequestBudget::new(1_200, Duration::from_secs(300))
    }

    #[test]
    fn waits_when_the_limit_is_reached() {
        let mut budget = cloudflare();
        assert!((0..1_200).all(|_| budget.take(at(10)).is_ok()));
        assert_eq!(budget.take(at(10)), Err(Duration::from_secs(300)));
        assert_eq!(
            (budget.take(at(309)), budget.spent(at(309))),
            (Err(Duration::from_secs(1)), 1_200)
        );
        assert_eq!((budget.spent(at(310)), budget.take(at(310))), (0, Ok(())));
    }

    #[test]
    fn sends_nothing_during_a_pause() {
        let mut budget = cloudflare();
        budget.start_cooldown(at(37), at(0));
        assert_eq!(budget.take(at(0)), Err(Duration::from_secs(37)));
        // A shorter pause requested later does not shorten the first one.
        budget.start_cooldown(at(5), at(1));
        assert_eq!(budget.take(at(36)), Err(Duration::from_secs(1)));
        assert_eq!(
            (budget.cooldown_left(at(36)), budget.cooldown_left(at(37))),
            (Some(Duration::from_secs(1)), None)
        );
        assert_eq!(budget.take_reserved(at(36)), Err(Duration::from_secs(1)));
        assert_eq!(budget.take(at(37)), Ok(()));
    }

    #[test]
    fn limits_a_pause_to_a_day() {
        let mut budget = cloudflare();
        budget.start_cooldown(MonotonicTime::NEVER, at(100));
        assert_eq!(budget.take(at(100)), Err(LONGEST_REST));
        assert_eq!(budget.take(at(100) + LONGEST_REST), Ok(()));
    }

    #[test]
    fn reserved_requests_are_kept_for_started_operations() {
        let mut budget = RequestBudget::new(10, Duration::from_secs(60)).with_reserve(3);
        assert!((0..7).all(|_| budget.take(at(0)).is_ok()));
        assert!(budget.take(at(1)).is_err());
        assert!((0..3).all(|_| budget.take_reserved(at(1)).is_ok()));
        assert_eq!(budget.take_reserved(at(2)), Err(Duration::from_secs(58)));
        // Seven requests expire at 60 s and three at 61 s. Seven can be taken in total, but only
        // four at 60 s.
        assert_eq!((0..9).filter(|_| budget.take(at(60)).is_ok()).count(), 4);
        assert_eq!((0..9).filter(|_| budget.take(at(61)).is_ok()).count(), 3);
    }

    #[test]
    fn the_returned_wait_is_exact() {
        let mut random = Random::new(7);
        for _ in 0..300 {
            let limit = 1 + usize::try_from(random.below(20)).expect("the number fits");
            let window = 1 + random.below(3_000);
            let reserve = usize::try_from(random.below(30)).expect("the number fits");
            let mut budget =
                RequestBudget::new(limit, Duration::from_millis(window)).with_reserve(reserve);
            let mut now = MonotonicTime::START;
            let mut sent: Vec<MonotonicTime> = Vec::new();
            for _ in 0..500 {
                now = now
                    + Duration::from_millis(
                        random.below(window) / (1 + random.below(limit as u64)),
                    );
                if random.chance(1, 50) {
                    budget
                        .start_cooldown(now + Duration::from_millis(random.below(2 * window)), now);
                }
                let taken =
                    if random.chance(1, 4) { budget.take_reserved(now) } else { budget.take(now) };
                match taken {
                    Ok(()) => sent.push(now),
                    Err(wait) => {
                        let soon = now + wait.saturating_sub(Duration::from_millis(1));
                        assert!(wait > Duration::ZERO && budget.clone().take(soon).is_err());
                        assert!(budget.clone().take_reserved(now + wait).is_ok());
                    }
                }
                assert!(budget.spent(now) <= limit);
            }
            for pair in sent.windows(limit + 1) {
                assert!(
                    pair[limit].since(pair[0]) >= Duration::from_millis(window),
                    "{limit} {window}"
                );
            }
        }
    }
}
