//! The randomness of the system.

use std::time::{SystemTime, UNIX_EPOCH};

/// A random number for purposes where a predictable one still works, such as drawing a panel.
/// Without a source of randomness, it is the fraction of the current second.
pub fn seed() -> u64 {
    getrandom::u64().unwrap_or_else(|_| {
        SystemTime::now()
            .duration_since(UNIX_EPOCH)
            .map_or(0, |elapsed| u64::from(elapsed.subsec_nanos()))
    })
}
