//! Ends a loop that waits in vain, so that a failure cannot become a hang.

use std::time::{Duration, Instant};

/// Long enough for a busy machine.
const LIMIT: Duration = Duration::from_secs(180);

/// The end of a loop, in real time. It also comes if a test has paused the clock of its runtime.
#[derive(Clone, Copy, Debug)]
pub struct LoopDeadline(Instant);

impl LoopDeadline {
    /// Starts the time.
    pub fn start() -> Self {
        Self(Instant::now() + LIMIT)
    }

    /// Fails the test if the time is over.
    #[track_caller]
    pub fn check(self) {
        assert!(Instant::now() < self.0, "this loop has not ended within {LIMIT:?}");
    }
}
