//! Formats counts and durations for people, and parses durations.

use alloc::format;
use alloc::string::String;
use core::time::Duration;

/// Formats a count: `1 record`, `2 records`.
pub fn pluralize(number: usize, noun: &str) -> String {
    if number == 1 { format!("{number} {noun}") } else { format!("{number} {noun}s") }
}

/// Formats a size limit: `4096 bytes`, `24 MiB`.
pub fn format_size(bytes: u64) -> String {
    const MIB: u64 = 1024 * 1024;
    if bytes >= MIB && bytes.is_multiple_of(MIB) {
        format!("{} MiB", bytes / MIB)
    } else {
        format!("{bytes} bytes")
    }
}

/// Formats a waiting time: `37 s`, `15 min`, `2 h`.
pub fn format_wait(seconds: u64) -> String {
    match seconds {
        0..=119 => format!("{seconds} s"),
        120..=7199 => format!("{} min", seconds.div_ceil(60)),
        _ => format!("{} h", seconds.div_ceil(3600)),
    }
}

/// Formats a duration with its two largest units: `37 s`, `15 min`, `2 h 5 min`, `3 d 4 h`.
pub fn format_duration(seconds: u64) -> String {
    let join = |many: u64, unit: &str, few: u64, part: &str| match few {
        0 => format!("{many} {unit}"),
        few => format!("{many} {unit} {few} {part}"),
    };
    match seconds {
        0..=59 => format!("{seconds} s"),
        60..=3599 => join(seconds / 60, "min", seconds % 60, "s"),
        3600..=86_399 => join(seconds / 3600, "h", seconds % 3600 / 60, "min"),
        _ => join(seconds / 86_400, "d", seconds % 86_400 / 3600, "h"),
    }
}

/// Formats a duration in its largest suitable unit: `42 s`, `3 minutes`, `2 hours`, `5 days`.
pub fn format_rounded_duration(seconds: u64) -> String {
    let count =
        |number: u64, unit: &str| pluralize(usize::try_from(number).unwrap_or(usize::MAX), unit);
    match seconds {
        0..=119 => format!("{seconds} s"),
        120..=7199 => count(seconds / 60, "minute"),
        7200..=172_799 => count(seconds / 3600, "hour"),
        _ => count(seconds / 86_400, "day"),
    }
}

/// Parses numbers with units, such as `90s`, `1h30m`, `1.5h` or `2 weeks`.
#[doc(hidden)]
pub fn parse_duration(text: &str) -> Option<Duration> {
    let (mut rest, mut duration) = (text.trim(), Duration::ZERO);
    loop {
        let (number, after) = rest.split_at(rest.find(|c: char| !c.is_ascii_digit() && c != '.')?);
        let after = after.trim_start();
        let (unit, after) =
            after.split_at(after.find(|c: char| !c.is_alphabetic()).unwrap_or(after.len()));
        let seconds = match unit {
            "ms" => 0.001,
            "s" | "sec" | "second" | "seconds" => 1.0,
            "m" | "min" | "minute" | "minutes" => 60.0,
            "h" | "hour" | "hours" => 3600.0,
            "d" | "day" | "days" => 86_400.0,
            "w" | "week" | "weeks" => 604_800.0,
            _ => return None,
        };
        let part = Duration::try_from_secs_f64(number.parse::<f64>().ok()? * seconds).ok()?;
        (rest, duration) = (after.trim_start(), duration.checked_add(part)?);
        if rest.is_empty() {
            return Some(duration);
        }
    }
}

/// Formats a duration as in the configuration.
#[doc(hidden)]
pub fn show_duration(duration: Duration) -> String {
    let milliseconds = duration.as_millis();
    if milliseconds == 0 {
        return "0s".into();
    }

    for (unit, length) in [("d", 86_400_000), ("h", 3_600_000), ("m", 60_000), ("s", 1_000)] {
        if milliseconds.is_multiple_of(length) {
            return format!("{}{unit}", milliseconds / length);
        }
    }
    format!("{milliseconds}ms")
}

#[cfg(test)]
mod tests {
    use super::{format_rounded_duration, format_size};

    #[test]
    fn a_size_has_a_prefix_if_it_is_exact() {
        assert_eq!(
            [4096, 24 << 20, (24 << 20) + 1].map(format_size),
            ["4096 bytes", "24 MiB", "25165825 bytes"]
        );
    }

    #[test]
    fn a_rounded_time_has_one_unit() {
        for (seconds, expected) in [
            (0, "0 s"),
            (119, "119 s"),
            (120, "2 minutes"),
            (7199, "119 minutes"),
            (172_799, "47 hours"),
            (172_800, "2 days"),
        ] {
            assert_eq!(format_rounded_duration(seconds), expected);
        }
    }
}
