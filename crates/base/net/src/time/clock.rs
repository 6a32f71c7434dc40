//! Times in whole seconds since 1970.

use std::time::{SystemTime, UNIX_EPOCH};

/// A time in seconds since 1970. An earlier time is 0.
pub fn unix_time(time: SystemTime) -> u64 {
    time.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs()
}

/// The current time in seconds since 1970.
pub fn unix_now() -> u64 {
    unix_time(SystemTime::now())
}
