//! Limits the rate of requests for each client. No I/O, and the caller provides the time.
//!
//! Uses the generic cell rate algorithm (ITU-T I.371, annex A): for each key, it stores the time
//! until which the accepted requests have used up the rate. Rejected requests are added up
//! separately. A client that keeps sending them is blocked until that time has passed.

use dynflare_login::bounded_cache::bounded_cache;
use lru::LruCache;
use std::hash::Hash;
use std::time::Duration;

/// A rate limit: a burst of requests, then one request per interval.
#[derive(Clone, Copy, Debug)]
pub struct ClientRateLimit {
    /// The number of requests that are accepted at once. At least one.
    pub burst: u32,
    /// The interval after which another request is accepted.
    pub interval: Duration,
}

impl ClientRateLimit {
    /// This number of requests at once, and then in each minute.
    pub fn per_minute(count: u32) -> Self {
        Self { burst: count, interval: Duration::from_secs(60) / count.max(1) }
    }
}

/// A client is blocked after this many bursts of rejected requests.
const ABUSE_FACTOR: u32 = 20;

/// Whether a request is accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RateDecision {
    /// It is accepted.
    Accepted,
    /// It is rejected. The next one is accepted after this time.
    Rejected(Duration),
    /// The client is blocked for this time, because it ignored earlier rejections.
    Blocked(Duration),
}

#[derive(Clone, Copy, Debug, Default)]
struct KeyState {
    /// The accepted requests have used up the rate until this time.
    until: Duration,
    /// The same for rejected requests.
    debt: Duration,
}

/// The rate limiter for all keys.
#[derive(Debug)]
pub struct ClientRateLimiter<K: Hash + Eq> {
    pub(super) rate: ClientRateLimit,
    clients: LruCache<K, KeyState>,
}

impl<K: Hash + Eq> ClientRateLimiter<K> {
    /// Creates a limiter with the same limit for each key.
    pub fn new(rate: ClientRateLimit) -> Self {
        Self { rate, clients: bounded_cache() }
    }

    /// Checks a request at the time `now` of a monotonic clock.
    pub fn check(&mut self, key: K, now: Duration) -> RateDecision {
        let ClientRateLimit { burst, interval } = self.rate;
        let client = self.clients.get_or_insert_mut(key, KeyState::default);
        let allowance = interval.saturating_mul(burst.saturating_sub(1));
        let debt = client.debt.saturating_sub(now);
        let max_debt = interval.saturating_mul(burst.saturating_mul(ABUSE_FACTOR));
        if debt >= max_debt {
            return RateDecision::Blocked(debt);
        }
        let until = client.until.max(now);
        match until.saturating_sub(now).checked_sub(allowance).filter(|excess| !excess.is_zero()) {
            None => {
                client.until = until + interval;
                RateDecision::Accepted
            }
            Some(excess) => {
                client.debt = now + debt + interval;
                RateDecision::Rejected(excess)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::pacing::random::Random;
    use std::assert_matches;

    const RATE: ClientRateLimit = ClientRateLimit { burst: 5, interval: Duration::from_secs(2) };

    fn at(seconds: u64) -> Duration {
        Duration::from_secs(1000 + seconds)
    }

    #[test]
    fn accepts_a_burst_and_then_one_request_per_interval() {
        let mut limiter = ClientRateLimiter::new(RATE);
        for _ in 0..5 {
            assert_eq!(limiter.check("a", at(0)), RateDecision::Accepted);
        }
        assert_eq!(limiter.check("a", at(0)), RateDecision::Rejected(Duration::from_secs(2)));
        assert_eq!(limiter.check("b", at(0)), RateDecision::Accepted, "each key has its own limit");
        assert_eq!(limiter.check("a", at(1)), RateDecision::Rejected(Duration::from_secs(1)));
        assert_eq!(limiter.check("a", at(2)), RateDecision::Accepted);
        assert_eq!(limiter.check("a", at(2)), RateDecision::Rejected(Duration::from_secs(2)));
        for _ in 0..5 {
            assert_eq!(limiter.check("a", at(100)), RateDecision::Accepted);
        }
        assert_eq!(limiter.check("a", at(100)), RateDecision::Rejected(Duration::from_secs(2)));
    }

    #[test]
    fn a_client_that_ignores_rejections_is_blocked_for_a_while() {
        let mut limiter = ClientRateLimiter::new(RATE);
        let mut decisions = Vec::new();
        for _ in 0..200 {
            decisions.push(limiter.check("a", at(0)));
        }
        assert!(
            decisions[5..105].iter().all(|decision| matches!(decision, RateDecision::Rejected(_)))
        );
        assert!(
            decisions[105..]
                .iter()
                .all(|decision| *decision == RateDecision::Blocked(Duration::from_secs(200)))
        );
        assert_matches!(limiter.check("a", at(0)), RateDecision::Blocked(_));
        assert_eq!(
            limiter.check("a", at(10)),
            RateDecision::Accepted,
            "a client that has waited is accepted again"
        );
    }

    #[test]
    fn the_accepted_rate_never_exceeds_the_limit() {
        let mut limiter = ClientRateLimiter::new(RATE);
        let mut random = Random::new(1);
        let (mut now, mut passed) = (Duration::from_secs(5), 0_u32);
        for _ in 0..20_000 {
            now += Duration::from_millis(random.below(1_000));
            passed += u32::from(limiter.check(1, now) == RateDecision::Accepted);
        }
        let limit =
            now.saturating_sub(Duration::from_secs(5)).as_millis() / RATE.interval.as_millis() + 6;
        assert!(u128::from(passed) <= limit, "{passed} of {limit}");
    }
}
