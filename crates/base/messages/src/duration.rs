//! Formats durations in one form: a number and a word.

use dynflare_net::text::quantity::pluralize;
use std::time::Duration;

/// Rounds down to a suitable unit: `42 seconds`, `3 minutes`, `2 hours`, `5 days`.
pub fn format_rounded_duration(duration: Duration) -> String {
    let seconds = duration.as_secs();
    let (length, unit) = suitable_unit(seconds);
    count(seconds / length, unit)
}

/// Rounds the whole seconds up, so that a user who waits for this time is not too early.
pub fn format_wait(wait: Duration) -> String {
    let seconds = wait.as_secs();
    let (length, unit) = suitable_unit(seconds);
    count(seconds.div_ceil(length), unit)
}

/// The largest unit that fits twice, after its length in seconds.
fn suitable_unit(seconds: u64) -> (u64, &'static str) {
    match seconds {
        0..120 => (1, "second"),
        120..7200 => (60, "minute"),
        7200..172_800 => (3600, "hour"),
        _ => (86_400, "day"),
    }
}

fn count(number: u64, unit: &str) -> String {
    pluralize(usize::try_from(number).unwrap_or(usize::MAX), unit)
}

#[cfg(test)]
mod tests {
    use super::{format_rounded_duration, format_wait};
    use std::time::Duration;

    #[test]
    fn durations_and_waits_only_differ_in_their_rounding() {
        for (seconds, duration, wait) in [
            (1, "1 second", "1 second"),
            (119, "119 seconds", "119 seconds"),
            (121, "2 minutes", "3 minutes"),
            (7200, "2 hours", "2 hours"),
            (172_801, "2 days", "3 days"),
        ] {
            let time = Duration::from_secs(seconds);
            assert_eq!([format_rounded_duration(time), format_wait(time)], [duration, wait]);
        }
    }
}
