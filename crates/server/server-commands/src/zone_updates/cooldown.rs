//! The cooldown of a zone or a name after failures.

use crate::zone_updates::outcome::RetryReason;
use dynflare_core::pacing::Backoff;
use std::time::Duration;
use tokio::time::Instant;

/// Starts with a short delay, because a restarting server is available again within seconds and the
/// client is waiting.
const BACKOFF: Backoff = Backoff { first: Duration::from_secs(2), cap: Duration::from_secs(300) };

/// How long to wait after this number of consecutive failures.
pub(super) fn retry_delay(failures: u32, reason: &RetryReason) -> Duration {
    BACKOFF.after(failures, dynflare_engine::seed()).max(reason.min_wait.unwrap_or_default())
}

/// The number of consecutive failures and the end of the cooldown.
#[derive(Debug, Default)]
pub(super) struct UpdateCooldown {
    failures: u32,
    until: Option<Instant>,
}

impl UpdateCooldown {
    /// A wait without a failure.
    pub(super) fn lasting(wait: Duration) -> Self {
        Self { failures: 0, until: Some(Instant::now() + wait) }
    }

    /// Notes a failure and extends the cooldown.
    pub(super) fn failed(&mut self, reason: &RetryReason) {
        self.failures = self.failures.saturating_add(1);
        self.until = Some(Instant::now() + retry_delay(self.failures, reason));
    }

    /// Ends the cooldown after a success or when there is a reason to retry immediately.
    pub(super) fn reset(&mut self) {
        *self = Self::default();
    }

    /// The end of the cooldown. `None` if it is over.
    pub(super) fn until(&self) -> Option<Instant> {
        self.until.filter(|until| *until > Instant::now())
    }
}
