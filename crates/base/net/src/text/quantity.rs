//! Formats counts and sizes, and converts the durations of the configuration from and to text.

use std::time::Duration;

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

/// Parses numbers with units, such as `90s`, `1h30m`, `1.5h` or `2 weeks`.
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
    use super::format_size;

    #[test]
    fn a_size_has_a_prefix_if_it_is_exact() {
        assert_eq!(
            [4096, 24 << 20, (24 << 20) + 1].map(format_size),
            ["4096 bytes", "24 MiB", "25165825 bytes"]
        );
    }
}
