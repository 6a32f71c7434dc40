//! Combines events in quick succession.

use crate::pacing::MonotonicTime;
use core::time::Duration;

/// Waits until there has been no event for a while, but not forever.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Debounce {
    quiet: Duration,
    longest: Duration,
    /// The first and the last of the combined events.
    burst: Option<(MonotonicTime, MonotonicTime)>,
}

impl Debounce {
    /// The events end after `quiet` without another one, or `longest` after the first one. A value
    /// of `longest` below `quiet` counts as `quiet`.
    pub const fn new(quiet: Duration, longest: Duration) -> Self {
        Self { quiet, longest, burst: None }
    }

    /// Notes an event.
    pub fn note(&mut self, now: MonotonicTime) {
        let first = self.burst.map_or(now, |(first, _)| first);
        self.burst = Some((first, now));
    }

    /// When the events will have ended if there are no more; `None` if there were none.
    pub fn due(&self) -> Option<MonotonicTime> {
        let (first, last) = self.burst?;
        Some((last + self.quiet).min(first + self.longest.max(self.quiet)))
    }

    /// Whether the events have ended. Returns true only once for them.
    pub fn take(&mut self, now: MonotonicTime) -> bool {
        let is_due = self.due().is_some_and(|due| due <= now);
        if is_due {
            self.burst = None;
        }
        is_due
    }

    /// Discards the events, because their effect has already been started.
    pub fn clear(&mut self) {
        self.burst = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::pacing::random::Random;

    fn at(millis: u64) -> MonotonicTime {
        MonotonicTime::from_millis(millis)
    }

    fn debounce() -> Debounce {
        Debounce::new(Duration::from_millis(200), Duration::from_secs(1))
    }

    #[test]
    fn a_single_event_is_reported_once_after_the_quiet_time() {
        let mut debounce = debounce();
        assert_eq!((debounce.due(), debounce.take(at(0))), (None, false));
        debounce.note(at(50));
        assert_eq!((debounce.due(), debounce.take(at(249))), (Some(at(250)), false));
        assert!(debounce.take(at(250)));
        assert_eq!((debounce.due(), debounce.take(at(9_999))), (None, false));
    }

    #[test]
    fn continuous_events_are_reported_after_the_longest_wait() {
        let mut debounce = debounce();
        let notified = (0..=3_000).step_by(100).filter(|now| {
            debounce.note(at(*now));
            debounce.take(at(*now))
        });
        // Each report comes 1,000 ms after the first event. The event at that time belongs to the
        // reported ones.
        assert!(notified.eq([1_000, 2_100]));
    }

    #[test]
    fn discarded_events_are_not_reported() {
        let mut debounce = debounce();
        debounce.note(at(0));
        debounce.clear();
        assert!(!debounce.take(at(1_000)));
    }

    #[test]
    fn each_event_is_reported_once_within_the_longest_wait() {
        let mut random = Random::new(6);
        for _ in 0..200 {
            let (mut debounce, mut waiting) = (debounce(), None);
            for now in 0..5_000 {
                if random.chance(1, 300) {
                    debounce.note(at(now));
                    waiting = waiting.or(Some(now));
                }
                let is_ready = debounce.take(at(now));
                assert!(!is_ready || waiting.is_some());
                waiting = waiting.filter(|_| !is_ready);
                assert!(waiting.is_none_or(|since| now - since < 1_000));
            }
        }
    }
}
