//! Decides when to renew a certificate and when to repeat a failed attempt. No I/O, and the caller
//! provides the time.
//!
//! Renewal is due at two thirds of the lifetime, or at a time within the window that the authority
//! suggests (RFC 9773 §4.2). The exact time is derived from the certificate, so it stays the same
//! after a restart and differs between servers.

use crate::acme::error::AcmeErrorKind;
use dynflare_core::Timestamp;
use dynflare_net::time::clock::unix_time;
use serde::{Deserialize, Serialize};
use std::time::{Duration, SystemTime};

/// The wait after the first failure. It doubles after each further one.
const FIRST_WAIT: Duration = Duration::from_secs(120);

/// The longest wait between attempts.
const MAX_WAIT: Duration = Duration::from_hours(6);

/// The longest wait while the authority cannot be reached. Such attempts do not count toward its
/// limits.
const MAX_WAIT_UNCOUNTED: Duration = Duration::from_mins(30);

/// After this many failures within [`FAILURE_WINDOW`], the next attempt waits until the span is
/// over, even after a restart. (Let's Encrypt allows five failed validations of a name per hour.)
const MAX_FAILURES: usize = 4;

/// The time span for [`MAX_FAILURES`].
const FAILURE_WINDOW: Duration = Duration::from_secs(3600);

/// The minimum time between a new certificate and its renewal.
const MAX_RENEWAL_DELAY: Duration = Duration::from_hours(12);

/// The longest wait that an authority can request.
const MAX_REQUESTED_WAIT: Duration = Duration::from_hours(7 * 24);

/// A time span. `start` is before `end`.
#[derive(Clone, Copy, Debug)]
pub(super) struct TimeRange {
    pub(super) start: SystemTime,
    pub(super) end: SystemTime,
}

impl TimeRange {
    fn length(self) -> Duration {
        self.end.duration_since(self.start).unwrap_or_default()
    }

    fn at(self, numerator: u32, denominator: u32) -> SystemTime {
        self.start + self.length() / denominator * numerator
    }
}

/// When to renew a certificate with this validity. `jitter` is a number that is evenly distributed
/// over all values.
pub(super) fn renewal(
    validity: TimeRange,
    suggested: Option<TimeRange>,
    jitter: u32,
) -> SystemTime {
    // The usual window starts one fiftieth of the lifetime before two thirds: about two days for a
    // certificate of ninety days.
    let usual = TimeRange { start: validity.at(32, 50), end: validity.at(100, 150) };
    let window = suggested.unwrap_or(usual);
    let time = window.start + window.length().mul_f64(f64::from(jitter) / f64::from(u32::MAX));
    // If the suggested window is too late, the certificate would expire first.
    time.min(validity.at(9, 10))
}

/// The earliest renewal of a new certificate, even if the clock or the authority demands an earlier
/// one. This prevents an endless series of orders if one of them is wrong.
pub(super) fn earliest_allowed_renewal(validity: TimeRange, now: SystemTime) -> SystemTime {
    now + (validity.length() / 3).min(MAX_RENEWAL_DELAY)
}

/// The failed attempts since the last success, with times. This is also their saved form.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct AcmeFailures {
    /// The times of the last failures, at most [`MAX_FAILURES`], the oldest first.
    pub(super) recent: Vec<Timestamp>,
    /// The number of failures.
    pub(super) count: u32,
    /// The earliest time for another attempt, if the authority requested one.
    pub(super) not_before: Option<Timestamp>,
}

impl AcmeFailures {
    /// Adds a failure and returns the earliest time for the next attempt. `jitter` is as for
    /// [`renewal`].
    pub(super) fn add(
        &mut self,
        now: SystemTime,
        kind: AcmeErrorKind,
        requested: Option<Duration>,
        jitter: u32,
    ) -> SystemTime {
        let longest = if kind.is_counted() { MAX_WAIT } else { MAX_WAIT_UNCOUNTED };
        let wait = FIRST_WAIT.saturating_mul(1 << self.count.min(12)).min(longest);
        // Adds up to a quarter, so that clients that failed at the same time do not retry at the
        // same time.
        let wait = wait + (wait / 4).mul_f64(f64::from(jitter) / f64::from(u32::MAX));
        self.count = self.count.saturating_add(1);
        if kind.is_counted() {
            self.recent.push(unix_time(now));
            let excess = self.recent.len().saturating_sub(MAX_FAILURES);
            self.recent.drain(..excess);
        }
        let requested = requested.map(|requested| now + requested.min(MAX_REQUESTED_WAIT));
        self.not_before = requested.map(unix_time);
        (now + wait).max(requested.unwrap_or(now)).max(self.earliest_attempt(now))
    }

    /// The earliest time for an attempt after a restart or at the user's request.
    pub(super) fn earliest_attempt(&self, now: SystemTime) -> SystemTime {
        let time =
            |at: Timestamp| SystemTime::UNIX_EPOCH.checked_add(Duration::from_secs(at.as_secs()));
        let oldest = self
            .recent
            .first()
            .copied()
            .filter(|_| self.recent.len() >= MAX_FAILURES)
            .and_then(time);
        // A time in the future comes from a clock that was wrong.
        let by_count =
            oldest.filter(|oldest| *oldest <= now).map_or(now, |oldest| oldest + FAILURE_WINDOW);
        let requested =
            self.not_before.and_then(time).filter(|until| *until <= now + MAX_REQUESTED_WAIT);
        now.max(by_count).max(requested.unwrap_or(now))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::UNIX_EPOCH;

    const DAY: u64 = 86_400;

    fn at(seconds: u64) -> SystemTime {
        UNIX_EPOCH + Duration::from_secs(seconds)
    }

    fn ninety_days() -> TimeRange {
        TimeRange { start: at(0), end: at(90 * DAY) }
    }

    #[test]
    fn renewal_is_due_at_two_thirds_of_the_lifetime_or_slightly_before() {
        assert_eq!(renewal(ninety_days(), None, u32::MAX), at(60 * DAY));
        let earliest = renewal(ninety_days(), None, 0);
        assert_eq!(earliest, at(90 * DAY / 50 * 32));
        let middle = renewal(ninety_days(), None, u32::MAX / 2);
        assert!(middle > earliest && middle < at(60 * DAY));
    }

    #[test]
    fn the_suggested_window_is_used_but_never_after_the_expiry() {
        let window = |start, end| Some(TimeRange { start: at(start), end: at(end) });
        let chosen = renewal(ninety_days(), window(30 * DAY, 31 * DAY), u32::MAX / 4);
        assert!(chosen > at(30 * DAY) && chosen < at(31 * DAY));
        // A window in the past means "now", as after a revocation.
        assert_eq!(renewal(ninety_days(), window(0, 1), 0), at(0));
        assert_eq!(renewal(ninety_days(), window(100 * DAY, 120 * DAY), 7), at(81 * DAY));
        // A window that ends before it starts has no length.
        assert_eq!(renewal(ninety_days(), window(31 * DAY, 30 * DAY), u32::MAX), at(31 * DAY));
    }

    #[test]
    fn a_new_certificate_is_not_renewed_for_half_a_day_or_a_third_of_its_lifetime() {
        let now = at(1_000_000_000);
        assert_eq!(earliest_allowed_renewal(ninety_days(), now), now + MAX_RENEWAL_DELAY);
        assert_eq!(
            earliest_allowed_renewal(TimeRange { start: at(0), end: at(60) }, now),
            now + Duration::from_secs(20)
        );
    }

    #[test]
    fn waits_double_up_to_six_hours() {
        let mut failures = AcmeFailures::default();
        let mut now = at(1_000_000);
        let mut waits = Vec::new();
        for _ in 0..12 {
            let next = failures.add(now, AcmeErrorKind::Refused, None, 0);
            waits.push(next.duration_since(now).expect("the next attempt is later").as_secs());
            now = next;
        }
        assert_eq!(waits[..3], [120, 240, 480]);
        assert_eq!(waits[11], 6 * 3600);
        assert!(waits.windows(2).all(|pair| pair[0] <= pair[1] || pair[0] > 2000), "{waits:?}");
    }

    #[test]
    fn at_most_five_counted_attempts_per_hour_even_with_restarts() {
        let mut failures = AcmeFailures::default();
        let mut now = at(1_000_000);
        let mut attempts = Vec::new();
        for _ in 0..20 {
            now = failures.earliest_attempt(now);
            attempts.push(now);
            failures.add(now, AcmeErrorKind::Refused, None, 0);
            now += Duration::from_secs(1);
        }
        for (index, first) in attempts.iter().enumerate() {
            let count =
                attempts[index..].iter().filter(|one| **one < *first + FAILURE_WINDOW).count();
            assert!(count <= 5, "{count} attempts within an hour");
        }
    }

    #[test]
    fn an_unreachable_authority_is_retried_every_half_hour_without_counting() {
        let mut failures = AcmeFailures::default();
        let now = at(1_000_000);
        for _ in 0..40 {
            failures.add(now, AcmeErrorKind::Unanswered, None, u32::MAX);
        }
        let next = failures.add(now, AcmeErrorKind::Unanswered, None, 0);
        assert_eq!(next, now + MAX_WAIT_UNCOUNTED);
        assert_eq!(failures.earliest_attempt(now), now);
    }

    #[test]
    fn a_wait_requested_by_the_authority_survives_a_restart() {
        let mut failures = AcmeFailures::default();
        let now = at(1_000_000);
        let day = Duration::from_secs(DAY);
        assert_eq!(failures.add(now, AcmeErrorKind::Refused, Some(day), 0), now + day);
        assert_eq!(failures.earliest_attempt(now + Duration::from_secs(5)), now + day);
        // An excessive request is limited.
        let next = failures.add(now, AcmeErrorKind::Refused, Some(day * 365), 0);
        assert_eq!(next, now + MAX_REQUESTED_WAIT);
    }

    #[test]
    fn times_in_the_future_do_not_delay_attempts() {
        let future = Timestamp::from_secs(9_000_000_000);
        let failures = AcmeFailures { recent: vec![future; 4], count: 4, not_before: Some(future) };
        assert_eq!(failures.earliest_attempt(at(1_000_000)), at(1_000_000));
    }
}
