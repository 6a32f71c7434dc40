//! Reads the system clock.

use dynflare_core::Timestamp;
use std::time::{SystemTime, UNIX_EPOCH};

/// Rounds a time down to whole seconds. A time before 1970 becomes [`Timestamp::EPOCH`].
pub fn unix_time(time: SystemTime) -> Timestamp {
    Timestamp::from_secs(time.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs())
}

/// The current time.
pub fn unix_now() -> Timestamp {
    unix_time(SystemTime::now())
}
