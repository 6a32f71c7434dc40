//! Formats and parses times: in the local time zone, or relative to now.

use dynflare_core::Timestamp;
use dynflare_messages::duration::format_rounded_duration;
use dynflare_net::text::quantity::parse_duration;
use jiff::civil::DateTime;
use jiff::fmt::strtime;
use jiff::tz::TimeZone;
use std::time::Duration;

/// A time zone for formatting and parsing.
#[derive(Debug)]
pub struct TimeFormatter(TimeZone);

impl TimeFormatter {
    /// The local time zone, or UTC if it is unknown.
    pub fn local() -> Self {
        Self(TimeZone::try_system().unwrap_or(TimeZone::UTC))
    }

    /// Coordinated Universal Time.
    pub fn utc() -> Self {
        Self(TimeZone::UTC)
    }

    /// Formats a time as `2026-11-23 05:49:08+00:00`.
    pub fn format(&self, at: Timestamp) -> String {
        let Ok(timestamp) =
            jiff::Timestamp::from_second(i64::try_from(at.as_secs()).unwrap_or(i64::MAX))
        else {
            return format!("{} s after 1970", at.as_secs());
        };
        let zoned = timestamp.to_zoned_datetime(self.0.clone());
        strtime::format("%Y-%m-%d %H:%M:%S%:z", &zoned).unwrap_or_else(|_| timestamp.to_string())
    }

    /// Formats a time without seconds and offset: `2026-11-23 05:49`.
    pub fn format_minute(&self, at: Timestamp) -> String {
        self.format(at).chars().take("2026-11-23 05:49".len()).collect()
    }

    /// Formats a time as a date: `2026-11-23`.
    pub fn format_date(&self, at: Timestamp) -> String {
        self.format(at).chars().take("2026-11-23".len()).collect()
    }

    /// Formats a time without date and offset: `05:49:08`.
    pub fn format_time_of_day(&self, at: Timestamp) -> String {
        self.format(at).chars().skip("2026-11-23 ".len()).take("05:49:08".len()).collect()
    }

    /// The time zone at this time: `UTC` or `UTC+01:00`.
    pub fn format_zone(&self, at: Timestamp) -> String {
        let offset: String = self.format(at).chars().skip("2026-11-23 05:49:08".len()).collect();
        if offset == "+00:00" { "UTC".to_owned() } else { format!("UTC{offset}") }
    }

    /// Formats a time for programs: `2026-11-23T05:49:08Z` (RFC 3339).
    pub fn format_rfc3339(at: Timestamp) -> String {
        let timestamp =
            jiff::Timestamp::from_second(i64::try_from(at.as_secs()).unwrap_or(i64::MAX));
        timestamp.map_or_else(|_| String::new(), |timestamp| timestamp.to_string())
    }

    /// Parses a past time: `2h` or `7d` before `now`, `2026-11-23`,
    /// `2026-11-23 05:49` or `2026-11-23T05:49:08Z`. The error is the end of a sentence.
    pub fn parse_past(&self, text: &str, now: Timestamp) -> Result<Timestamp, String> {
        let text = text.trim();
        if let Some(duration) = parse_duration(text) {
            return Ok(now.minus(duration));
        }
        // A date alone stands for its beginning.
        let local = |_| self.0.to_timestamp(text.parse::<DateTime>()?);
        let at = text.parse::<jiff::Timestamp>().or_else(local).ok();
        let seconds = at.and_then(|at| u64::try_from(at.as_second()).ok());
        seconds.map(Timestamp::from_secs).ok_or_else(|| {
            format!(
                "expected a time such as `2h`, `7d`, `2026-11-23` or `2026-11-23 05:49`, found \
                 `{text}`"
            )
        })
    }
}

/// Formats a past time: `3 minutes ago`, or `just now` if it is not in the past.
pub fn format_ago(at: Timestamp, now: Timestamp) -> String {
    match now.since(at) {
        Duration::ZERO => "just now".to_owned(),
        elapsed => format!("{} ago", format_rounded_duration(elapsed)),
    }
}

/// Formats a future time: `in 3 minutes`. `None` if it is not in the future.
pub fn format_until(at: Timestamp, now: Timestamp) -> Option<String> {
    (at > now).then(|| format!("in {}", format_rounded_duration(at.since(now))))
}

#[cfg(test)]
mod tests {
    use super::*;
    use jiff::tz::offset;

    const AT: Timestamp = Timestamp::from_secs(1_795_384_148);

    #[test]
    fn formats_a_time_in_its_time_zone() {
        assert_eq!(TimeFormatter::utc().format(AT), "2026-11-22 21:49:08+00:00");
        assert_eq!(TimeFormatter(offset(1).to_time_zone()).format(AT), "2026-11-22 22:49:08+01:00");
        assert_eq!(
            TimeFormatter::utc().format(Timestamp::MAX),
            "18446744073709551615 s after 1970"
        );
        assert_eq!(TimeFormatter::utc().format_minute(AT), "2026-11-22 21:49");
        assert_eq!(TimeFormatter::utc().format_time_of_day(AT), "21:49:08");
        assert_eq!(TimeFormatter::format_rfc3339(AT), "2026-11-22T21:49:08Z");
    }

    #[test]
    fn parses_relative_and_absolute_times() {
        let parse = |text| TimeFormatter::utc().parse_past(text, AT);
        assert_eq!(parse("2h"), Ok(AT.minus(Duration::from_hours(2))));
        assert_eq!(parse(" 7d "), Ok(AT.minus(Duration::from_hours(7 * 24))));
        assert_eq!(parse("90 min"), Ok(AT.minus(Duration::from_mins(90))));
        assert_eq!(parse("2026-11-22"), Ok(AT.minus(Duration::from_secs(AT.as_secs() % 86_400))));
        assert_eq!(parse("2026-11-22 21:49"), Ok(AT.minus(Duration::from_secs(8))));
        assert_eq!(parse("2026-11-22T21:49:08Z"), Ok(AT));
        assert_eq!(
            TimeFormatter(offset(1).to_time_zone()).parse_past("2026-11-22T22:49:08", AT),
            Ok(AT)
        );
        assert_eq!(parse("99999999w"), Ok(Timestamp::EPOCH));
        for invalid in
            ["", "2", "yesterday", "2026-13-01", "-2h", "1969-01-01", "99999999999999999999d"]
        {
            assert!(parse(invalid).is_err(), "{invalid}");
        }
    }

    #[test]
    fn formats_past_and_future_times_in_the_largest_unit() {
        assert_eq!(format_ago(AT.minus(Duration::from_secs(200)), AT), "3 minutes ago");
        assert_eq!(format_ago(AT.plus(Duration::from_secs(5)), AT), "just now");
        assert_eq!(
            format_until(AT.plus(Duration::from_mins(5000)), AT).as_deref(),
            Some("in 3 days")
        );
        assert_eq!(
            (format_until(AT, AT), format_until(AT.minus(Duration::from_secs(1)), AT)),
            (None, None)
        );
    }
}
