//! Time limit and retry interval for sources whose remote end takes a while to start. All such
//! sources share this limit on how often they retry.

use std::time::Duration;
use tokio::time::Instant;

/// The minimum time between the starts of two attempts.
const INTERVAL: Duration = Duration::from_millis(300);

/// The remaining time of one question, and when the next attempt may start.
pub(super) struct RetryTimer {
    end: Instant,
    next: Instant,
}

impl RetryTimer {
    /// Starts the timer of a question.
    pub(super) fn start(timeout: Duration) -> Self {
        let now = Instant::now();
        Self { end: now + timeout, next: now + INTERVAL }
    }

    /// The time left for the question.
    pub(super) fn remaining(&self) -> Duration {
        self.end.saturating_duration_since(Instant::now())
    }

    /// Waits until the next attempt is due. Returns false immediately if no time would be left for
    /// it.
    pub(super) async fn wait(&mut self) -> bool {
        let due = self.next.max(Instant::now());
        if due >= self.end {
            return false;
        }
        tokio::time::sleep_until(due).await;
        self.next = due + INTERVAL;
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[dynflare_testkit::test(start_paused)]
    async fn attempts_keep_their_interval_and_stop_when_the_time_is_up() {
        let started = Instant::now();
        let mut timer =
            RetryTimer { end: started + Duration::from_secs(1), next: started + INTERVAL };
        let mut attempts = Vec::new();
        while timer.wait().await {
            attempts.push(started.elapsed().as_millis());
            // The second attempt takes longer than the interval.
            if attempts.len() == 2 {
                tokio::time::advance(Duration::from_millis(350)).await;
            }
        }
        assert_eq!(attempts, [300, 600, 950]);
        assert_eq!(timer.remaining(), Duration::from_millis(50));
    }
}
