//! Decides whether and when a failed message is sent again. The target's task does the waiting.

use dynflare_core::fault::{Fault, FaultClass, RetryCondition};
use dynflare_core::pacing::millis;
use std::time::Duration;

/// The maximum number of attempts.
pub const MAX_ATTEMPTS: u32 = 5;

/// The first delay. Each further delay is four times as long: 2 s, 8 s, 32 s, 128 s. All are
/// shortened at random by up to a half, so that several targets on one server do not retry at the
/// same time.
const FIRST_DELAY: Duration = Duration::from_secs(2);

/// The maximum delay that a server can request. A message is outdated after an hour, and the queue
/// is short.
pub const MAX_DELAY: Duration = Duration::from_secs(3600);

/// The delay after the `attempt`-th failure, counted from 1, or `None` to give up. `random` is a
/// random number.
///
/// A message that may have arrived is not sent again if this could cause a duplicate, because each
/// incident is reported only once. A delay that the server requests is respected. If it is longer
/// than [`MAX_DELAY`], the message is given up.
pub(super) fn retry_delay(
    attempt: u32,
    fault: &Fault,
    is_idempotent: bool,
    random: u64,
) -> Option<Duration> {
    let would_duplicate = fault.class == FaultClass::Unconfirmed && !is_idempotent;
    let is_retryable = fault.class.policy().again == RetryCondition::Later && !would_duplicate;
    if !is_retryable || attempt >= MAX_ATTEMPTS {
        return None;
    }
    let delay = FIRST_DELAY * 4_u32.pow(attempt.saturating_sub(1));
    let half = millis(delay / 2).max(1);
    let delay = delay.saturating_sub(Duration::from_millis(random % half));
    let delay = delay.max(fault.retry_after.unwrap_or_default());
    (delay <= MAX_DELAY).then_some(delay)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fault(class: FaultClass) -> Fault {
        Fault::new(class, "it failed")
    }

    fn seconds(next: Option<Duration>) -> Option<u64> {
        next.map(|wait| wait.as_secs())
    }

    #[test]
    fn delays_grow_until_the_last_attempt() {
        let waits: Vec<_> = (1..=5)
            .map(|attempt| seconds(retry_delay(attempt, &fault(FaultClass::Unavailable), false, 0)))
            .collect();
        assert_eq!(waits, [Some(2), Some(8), Some(32), Some(128), None]);
    }

    #[test]
    fn a_delay_is_shortened_at_random_by_at_most_half() {
        for random in [1, 999, 1000, 15_999, 16_000, u64::MAX] {
            let Some(wait) = retry_delay(3, &fault(FaultClass::Unavailable), false, random) else {
                panic!("the third attempt is not the last")
            };
            assert!((16..=32).contains(&wait.as_secs()), "{wait:?}");
        }
    }

    #[test]
    fn respects_a_requested_delay() {
        let rate_limited = |seconds| {
            fault(FaultClass::RateLimited).with_retry_after(Some(Duration::from_secs(seconds)))
        };
        assert_eq!(seconds(retry_delay(1, &rate_limited(37), false, 0)), Some(37));
        assert_eq!(
            seconds(retry_delay(1, &rate_limited(0), false, 0)),
            Some(2),
            "there is always a delay"
        );
        assert_eq!(seconds(retry_delay(1, &rate_limited(3601), false, 0)), None);
    }

    #[test]
    fn does_not_repeat_permanent_failures() {
        for class in
            [FaultClass::Denied, FaultClass::Invalid, FaultClass::Barred, FaultClass::NoSuchName]
        {
            assert_eq!(retry_delay(1, &fault(class), true, 0), None, "{class}");
        }
    }

    #[test]
    fn does_not_repeat_a_message_that_may_have_arrived() {
        let unconfirmed = fault(FaultClass::Unconfirmed);
        assert_eq!(retry_delay(1, &unconfirmed, false, 0), None);
        assert_eq!(seconds(retry_delay(1, &unconfirmed, true, 0)), Some(2));
    }
}
