//! The clock of the daemon. The scheduler receives the time from here and reads no clock itself.

use dynflare_core::Timestamp;
use dynflare_core::pacing::{MonotonicTime, millis};
use dynflare_core::scheduler::CurrentTime;
use std::time::Duration;
use tokio::time::Instant;

/// A monotonic clock and the system time.
#[derive(Clone, Copy, Debug)]
pub(super) struct DaemonClock {
    start: Instant,
    wall: fn() -> Timestamp,
}

impl DaemonClock {
    /// Starts the clock. `wall` reads the system clock.
    pub(super) fn start(wall: fn() -> Timestamp) -> Self {
        Self { start: Instant::now(), wall }
    }

    pub(super) fn now(&self) -> CurrentTime {
        let at = MonotonicTime::from_millis(millis(self.start.elapsed()));
        CurrentTime { at, wall: (self.wall)() }
    }

    /// Converts a moment of the scheduler to a timer. Distant moments are limited to some decades.
    pub(super) fn instant_of(&self, moment: MonotonicTime) -> Instant {
        const DECADES: Duration = Duration::from_hours(30 * 365 * 24);
        // Timers have a resolution of one millisecond and must not fire too early.
        let after = Duration::from_millis(moment.millis()).min(DECADES) + Duration::from_millis(1);
        self.start + after
    }
}
