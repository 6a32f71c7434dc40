//! Determines how long to wait, how often to start a round, and how many requests to send.
//!
//! * [`MonotonicTime`]: the unit of time for all of these.
//! * [`Backoff`], [`jitter`]: the delay until the next attempt, after a failure and after a
//!   success.
//! * [`Debounce`], [`TokenBucket`]: how soon and how often events can start a round.
//! * [`RequestBudget`]: how many requests a credential can send.
//!
//! These types do no I/O. The caller passes the time and random numbers, and the daemon does the
//! waiting.

mod backoff;
mod budget;
mod debounce;
pub mod jitter;
mod moment;
pub mod random;
mod token_bucket;

pub use backoff::Backoff;
pub use budget::{LONGEST_REST, RequestBudget};
pub use debounce::Debounce;
pub use moment::MonotonicTime;
pub use token_bucket::TokenBucket;

use core::time::Duration;

/// Converts a duration to whole milliseconds, limited to `u64::MAX`.
pub fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}
